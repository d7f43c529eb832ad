//! Finds the shell commands and SQL statements in a message, as a person would who copies them.

pub const SHELL: [&str; 2] = ["kubectl ", "covenant "];
pub const SQL: [&str; 10] = [
    "ALTER ",
    "COMMENT ON ",
    "CREATE ",
    "DO ",
    "DROP ",
    "GRANT ",
    "REASSIGN ",
    "REVOKE ",
    "ROLLBACK ",
    "SELECT ",
];
/// The words that introduce a command. Without them, a message only mentions it, as in "a DROP DATABASE was interrupted".
const INTRODUCTIONS: [&str; 3] = [": ", "runs ", "with "];
/// The ways in which the prose resumes after a command.
const ENDINGS: [&str; 7] = [". ", "; ", " (needs ", " Note: ", " in the database ", ", or ", ", and "];

/// The only shell command in `message`, which must contain `part`.
#[track_caller]
pub fn shell<'a>(message: &'a str, part: &str) -> &'a str {
    assert!(is_simple(message), "more than one plain command in: {message}");
    find(message, &SHELL, part)
}

/// Whether `message` has at most one shell command, and that is neither a script nor a JSON patch.
pub fn is_simple(message: &str) -> bool {
    match commands(message, &SHELL)[..] {
        [] => !message.contains("&& kubectl"),
        [command] => !["&&", "|", "$(", "--type=json", "…"].iter().any(|part| command.contains(part)),
        _ => false,
    }
}

/// The first sequence of SQL statements in `message` that contains `part`.
#[track_caller]
pub fn sql<'a>(message: &'a str, part: &str) -> &'a str {
    find(message, &SQL, part)
}

/// All shell commands and SQL statements in `message`.
pub fn all(message: &str) -> Vec<&str> {
    [commands(message, &SHELL), commands(message, &SQL)].concat()
}

#[track_caller]
fn find<'a>(message: &'a str, keywords: &[&str], part: &str) -> &'a str {
    let found = commands(message, keywords).into_iter().find(|command| command.contains(part));
    let Some(command) = found else { panic!("no command with {part:?} in: {message}") };
    command
}

fn starts_with_any(text: &str, starts: &[&str]) -> bool {
    starts.iter().any(|start| text.starts_with(start))
}

pub fn commands<'a>(mut message: &'a str, keywords: &[&str]) -> Vec<&'a str> {
    let mut commands = Vec::new();
    while let Some((_, rest)) = splits(message).find(|(before, rest)| {
        starts_with_any(rest, keywords) && INTRODUCTIONS.iter().any(|words| before.ends_with(words))
    }) {
        let command;
        (command, message) = split_off_command(rest, keywords);
        commands.push(command);
    }
    commands
}

/// Splits `text` before each of its characters.
fn splits(text: &str) -> impl Iterator<Item = (&str, &str)> {
    text.char_indices().map(|(at, _)| text.split_at(at))
}

/// Splits `text` after the command that it starts with. Quoted text never ends a command.
fn split_off_command<'a>(text: &'a str, keywords: &[&str]) -> (&'a str, &'a str) {
    let mut open = None;
    for (command, rest) in splits(text) {
        let quote = ["'", "\"", "$$"].into_iter().find(|quote| rest.starts_with(quote));
        let continues = rest.strip_prefix("; ").is_some_and(|next| starts_with_any(next, keywords));
        match open {
            Some(_) if quote == open => open = None,
            Some(_) => {}
            None if rest == "." || (starts_with_any(rest, &ENDINGS) && !continues) => return (command, rest),
            None => open = quote,
        }
    }
    (text, "")
}
