//! Generates the reference page for annotations, labels and finalizers from the doc comments of their constants.

use regex::Regex;

use super::{Page, code, files, read};

const NAMES: &str = "src/api/names.rs";

#[test]
fn annotations_and_labels() {
    let source = read(NAMES);
    let constant =
        Regex::new(r#"((?:///.*\n)+)(?:#\[cfg.*\n)?pub(?:\(crate\))? const (\w+): &str =\s+"([^"]*)";"#)
            .unwrap();
    let constants: Vec<[&str; 3]> = constant.captures_iter(&source).map(|found| found.extract().1).collect();

    // Replace each doc link to another constant with that constant's value.
    let plain = |doc: &str| {
        let resolve =
            |text: String, [_, name, value]: &[&str; 3]| text.replace(&format!("[`{name}`]"), &code(value));
        constants.iter().fold(doc.replace("///", ""), resolve)
    };

    let mut page = Page::new(
        "Annotations, labels and finalizers",
        "Each entry says who sets it. Leave those that Covenant sets alone.",
    );
    for (heading, suffix) in
        [("Annotations", "_ANNOTATION"), ("Labels", "_LABEL"), ("Finalizers", "_FINALIZER")]
    {
        let named = constants.iter().filter(|[_, name, _]| name.ends_with(suffix));
        page.block(&format!("## {heading}"));
        page.table(["Name", "Meaning"], named.map(|[doc, _, value]| [code(value), plain(doc)]));
    }

    page.block(include_str!("requests.md"));
    page.assert_current("annotations.md");
}

#[test]
fn every_annotation_and_label_has_a_constant() {
    let names = read(NAMES);
    let qualified =
        Regex::new(r#""((?:database\.ayatori\.ddupan\.top|secrets\.codepop\.tech)/[a-z-]+)""#).unwrap();
    for file in files("src") {
        let source = read(&file);
        let product = source.split("#[cfg(test)]").next().unwrap();
        for found in qualified.captures_iter(product).filter(|_| !file.to_string_lossy().contains("tests")) {
            assert!(names.contains(&found[0]), "{}: define {} in {NAMES}", file.display(), &found[1]);
        }
    }
}
