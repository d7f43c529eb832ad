//! Reads the code blocks of the manual, and saves its manifests as a reader would.

use regex::Regex;

/// The language and the text of each code block of `page`, without the indentation of a list.
pub fn blocks(page: &str) -> Vec<(&str, String)> {
    let block = Regex::new(r"(?ms)^( *)```(\w+)\n(.*?)^ *```").unwrap();
    let mut blocks = Vec::new();
    for (_, [indentation, language, text]) in block.captures_iter(page).map(|found| found.extract()) {
        let lines = text.split_inclusive('\n').map(|line| line.strip_prefix(indentation).unwrap_or(line));
        blocks.push((language, lines.collect()));
    }
    blocks
}

/// The name of the file that `block` belongs in, and the shell command that puts it there.
///
/// A block that begins with `# web.yaml` is that file. One that begins with `# Add to the spec in web.yaml` is appended, so
/// that file must end with its `spec`.
pub fn save(block: &str) -> Option<(&str, String)> {
    let first_line = Regex::new(r"\A# (Add to the spec in )?(\S+\.yaml)\n").unwrap();
    let found = first_line.captures(block)?;
    let file = found.get(2)?.as_str();

    if found.get(1).is_some() {
        let rest = block.strip_prefix(&found[0])?;
        let fields = rest.strip_prefix("spec:\n").expect("fields of spec");
        return Some((file, format!("cat >>{file} <<'EOF'\n{fields}EOF\n")));
    }
    Some((file, format!("cat >{file} <<'EOF'\n{block}EOF\n")))
}
