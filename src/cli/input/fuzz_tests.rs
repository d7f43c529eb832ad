//! Fuzzes the reading of YAML and JSON, from a file's bytes to its objects.

use super::yaml::{self, Dialect};
use super::{object, source};
use crate::fuzz::{check, samples, with_main_stack};

#[test]
fn mutated_yaml_is_read_or_refused_with_a_line() {
    let mut files = [samples("manifests/samples"), samples("tests/cli/terminal/input")].concat();
    files.extend(samples("tests/corpus/secret-contract/plausible-tls"));
    let first = yaml::documents(str::from_utf8(&files[0]).unwrap()).next().unwrap().root.unwrap().value;
    files.push(format!("{first:#}\n{first}").into_bytes());
    let is_read = |bytes: &[u8]| {
        let Ok((text, _)) = source::text(Ok(bytes.to_vec())) else { return false };
        assert_next_document_is_read(&text);
        [Dialect::Kubectl, Dialect::Kustomize].map(|dialect| read(&text, dialect)) == [true, true]
    };
    with_main_stack(|| check(1_000, &files, is_read));
}

fn read(text: &str, dialect: Dialect) -> bool {
    // The parser may report the end of the text on a line of its own.
    let lines = 1..=yaml::line_breaks(text) + 2;
    let mut is_valid = true;
    for (number, tree) in yaml::trees_as(text, Some("a.yaml".into()), dialect) {
        match tree {
            Ok(tree) => {
                assert!(lines.contains(&tree.node.line));
                assert_eq!(tree.node.origin().unwrap().document, number);
                let place = object::Place::of(&tree.node);
                object::split(tree, &mut |part| drop(part.into_item(|_| place.clone())));
            }
            Err(error) => {
                assert!(lines.contains(&error.line), "{error:?}");
                is_valid = false;
            }
        }
    }
    is_valid
}

/// Nothing may hide a later document without an error.
fn assert_next_document_is_read(text: &str) {
    let longer = format!("{text}\n---\nlast: true\n");
    let (_, last) = yaml::trees(&longer, None).last().unwrap();
    if let Ok(tree) = last {
        assert_eq!(tree.node.to_value(), serde_json::json!({"last": true}));
        assert_eq!(tree.node.line, yaml::line_breaks(&longer));
    }
}
