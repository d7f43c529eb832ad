//! Mutates AdmissionReviews at random, first as a JSON tree and then byte by byte. The same random seed always produces the
//! same review.

use super::tree::{Node, quoted};

/// The webhook must copy the request's uid into its response. The fuzzer checks this only if the uid is within this many
/// bytes of the start of the request body.
const UID_WINDOW: usize = 4096;

/// When a mutation duplicates a list item, the copies may add at most this many bytes.
const MOST: usize = 48 * 1024;

/// A mutated review, ready to send.
pub(super) struct Mutant {
    pub(super) path: &'static str,
    pub(super) body: Vec<u8>,
    /// The uid that the webhook's response must contain. `None` if the uid cannot be predicted, for example because a
    /// mutation may have damaged it.
    pub(super) uid: Option<String>,
}

/// An unmodified review that the mutations start from.
pub(super) struct Seed {
    pub(super) path: &'static str,
    pub(super) review: Node,
}

/// Picks one of `seeds` and mutates it. `number` seeds the random generator.
pub(super) fn mutant(seeds: &[Seed], number: u64) -> Mutant {
    let mut dice = Dice(fastrand::Rng::with_seed(number));
    let seed = dice.one_of(seeds);
    let donor = &dice.one_of(seeds).review;
    let mut review = seed.review.clone();
    for _ in 0..dice.below(5) {
        let mut place = dice.below(review.count());
        if let Some(node) = review.at_mut(&mut place) {
            change(node, &mut dice, donor);
        }
    }
    let (text, uid) = review.write();
    let mut body = text.into_bytes();
    let mut untouched = body.len();
    if dice.below(3) == 0 {
        let other = donor.write().0;
        for _ in 0..=dice.below(4) {
            untouched = untouched.min(edit(&mut body, &mut dice, other.as_bytes()));
        }
    }
    let uid = uid.filter(|uid| uid.end <= untouched.min(UID_WINDOW)).map(|uid| uid.value);
    let elsewhere = dice.below(50) == 0;
    let path = if elsewhere { *dice.one_of(&["/validate", "/protect"]) } else { seed.path };
    Mutant { path, body, uid }
}

/// Applies one random mutation to `node`. Some mutations copy a subtree from `donor`, which is another review.
fn change(node: &mut Node, dice: &mut Dice, donor: &Node) {
    match (dice.below(12), node) {
        (0..=1, node) => *node = Node::Scalar(token(dice)),
        (2, node) => *node = part(donor, dice),
        (3, node) => {
            let depth = *dice.one_of(&[1, 2, 5, 50, 120, 126, 127, 128, 129, 200, 5_000]);
            let (open, close) = *dice.one_of(&[("[", "]"), ("{\"a\":", "}")]);
            *node = Node::Scalar(format!("{}{}{}", open.repeat(depth), node.write().0, close.repeat(depth)));
        }
        (_, Node::Scalar(text)) => *text = altered(text, dice),
        (4..=5, Node::List(items)) if !items.is_empty() => {
            items.remove(dice.below(items.len()));
        }
        (4..=5, Node::Fields(fields)) if !fields.is_empty() => {
            fields.remove(dice.below(fields.len()));
        }
        (6..=7, Node::List(items)) if !items.is_empty() => {
            let item = dice.one_of(items).clone();
            let most = MOST / item.write().0.len().max(1);
            let copies = *dice.one_of(&[1, 1, 1, 2, 10, 70, 260, 1_000]);
            items.extend(std::iter::repeat_n(item, copies.min(most)));
        }
        (6, Node::Fields(fields)) if !fields.is_empty() => {
            let field = dice.one_of(fields).clone();
            fields.insert(dice.below(fields.len() + 1), field);
        }
        (7..=8, Node::Fields(fields)) if !fields.is_empty() => {
            let place = dice.below(fields.len());
            fields[place].0 = named(&fields[place].0, dice);
        }
        (8..=9, Node::List(items)) => items.insert(dice.below(items.len() + 1), part(donor, dice)),
        (9, Node::Fields(fields)) => {
            let field = (quoted(&dice.below(1_000).to_string()), part(donor, dice));
            fields.insert(dice.below(fields.len() + 1), field);
        }
        (_, Node::List(items)) if !items.is_empty() => {
            let (one, other) = (dice.below(items.len()), dice.below(items.len()));
            items.swap(one, other);
        }
        (_, Node::Fields(fields)) if !fields.is_empty() => {
            let (one, other) = (dice.below(fields.len()), dice.below(fields.len()));
            fields.swap(one, other);
        }
        (_, node) => *node = Node::Scalar(token(dice)),
    }
}

/// Returns a copy of a random subtree of `donor`.
fn part(donor: &Node, dice: &mut Dice) -> Node {
    let mut place = dice.below(donor.count());
    donor.at(&mut place).unwrap_or(donor).clone()
}

/// Mutates a field name. Either picks another name from `NAMES`, or writes the first letter as a `\u` escape.
fn named(name: &str, dice: &mut Dice) -> String {
    const NAMES: &[&str] = &[
        "uid",
        "request",
        "object",
        "oldObject",
        "operation",
        "kind",
        "spec",
        "metadata",
        "name",
        "namespace",
        "apiVersion",
        "group",
        "subResource",
        "requiredKeys",
        "envName",
        "pattern",
        "",
        "\u{0}",
        "a.b/c",
    ];
    let mut characters = name.trim_matches('"').chars();
    match (dice.below(3), characters.next()) {
        (0, Some(first)) if first.is_ascii_alphabetic() => {
            format!("\"\\u{:04x}{}\"", u32::from(first), characters.as_str())
        }
        _ => quoted(NAMES[dice.below(NAMES.len())]),
    }
}

/// Mutates a scalar: inserts odd characters into a string, or picks a nearby number.
fn altered(scalar: &str, dice: &mut Dice) -> String {
    if let Some(text) = scalar.strip_prefix('"').and_then(|rest| rest.strip_suffix('"')) {
        let mut characters: Vec<char> = text.chars().collect();
        let place = dice.below(characters.len() + 1);
        // Never insert between a backslash and the character that it escapes. Doing so could end the JSON string early, and
        // the test could then no longer predict which uid the webhook reads.
        let slashes = characters[..place].iter().rev().take_while(|character| **character == '\\').count();
        let place = place - slashes % 2;
        let odd = dice.one_of(ODD).repeat(*dice.one_of(&[1, 1, 1, 2, 64, 300]));
        characters.splice(place..place, odd.chars());
        return format!("\"{}\"", characters.into_iter().collect::<String>());
    }
    match scalar.parse::<i64>() {
        Ok(number) => {
            let change = *dice.one_of(&[-1, 1, i64::MAX, i64::MIN, 1 << 31, 1 << 53]);
            number.wrapping_add(change).to_string()
        }
        Err(_) => token(dice),
    }
}

/// Fragments to insert into strings, already JSON-escaped: regex syntax, control characters, surrogates and other edge
/// cases.
const ODD: &[&str] = &[
    "a",
    "0",
    "-",
    ".",
    "/",
    ":",
    "=",
    "%",
    "%q",
    "(",
    ")",
    "[",
    "]",
    "{",
    "}",
    "*",
    "+",
    "?",
    "|",
    "^",
    "$",
    "<",
    " ",
    "(?i)",
    "(?P<a>",
    "[[:alpha:]]",
    "\\\\p{Greek}",
    "\\\\C",
    "\\\\",
    "{1000}",
    "((a{30}){30})",
    "1h",
    "ns",
    "\\\"",
    "\\n",
    "\\t",
    "\\u0000",
    "\\u001b[31m",
    "\\u202e",
    "\\ud83d\\ude00",
    "\\ud800",
    "\\udc00",
    "\\uFFFF",
    "\u{e9}",
    "\u{130}",
    "\u{2028}",
    "\u{1f600}",
    "\u{feff}",
    "A",
    "_",
    "kubernetes.io/",
    "system:",
];

/// Returns the text of a random JSON value, such as a boundary number, a malformed literal or the name of a Covenant kind.
fn token(dice: &mut Dice) -> String {
    const SCALARS: &[&str] = &[
        "null",
        "true",
        "false",
        "0",
        "-0",
        "-1",
        "1",
        "1.0",
        "1e1",
        "1.5",
        "1e400",
        "-1e400",
        "1e-400",
        "2147483648",
        "4294967296",
        "9007199254740993",
        "9223372036854775807",
        "9223372036854775808",
        "-9223372036854775809",
        "18446744073709551616",
        "99999999999999999999999999",
        "01",
        "+1",
        ".5",
        "1.",
        "-",
        "NaN",
        "tru",
        "",
        "[]",
        "{}",
        "\"\"",
        "\"\\ud800\"",
        "\"CREATE\"",
        "\"UPDATE\"",
        "\"DELETE\"",
        "\"CONNECT\"",
        "\"SecretContract\"",
        "\"PostgreSQLTenant\"",
        "\"PostgreSQLDatabase\"",
        "\"PostgreSQLInstance\"",
        "\"secrets.codepop.tech\"",
        "\"database.ayatori.ddupan.top\"",
        "\"admission.k8s.io/v1\"",
        "\"admission.k8s.io/v1beta1\"",
        "\"status\"",
        "\"JSON\"",
        "\"Provision\"",
        "\"Import\"",
        "\"Retain\"",
        "\"Delete\"",
        "\"720h\"",
        "\"30d\"",
        "\"9BAD\"",
        "\"(\"",
        "\"2026-10-10T08:30:00Z\"",
        "\"((((((((((a{9}){9}){9}){9}){9}){9}){9}){9}){9}){9}\"",
    ];
    match dice.below(10) {
        0 => quoted(&"x".repeat(*dice.one_of(&[63, 64, 253, 254, 1_024, 1_025, 9_000]))),
        1 => "9".repeat(*dice.one_of(&[19, 20, 40, 400, 5_000])),
        _ => (*dice.one_of(SCALARS)).to_owned(),
    }
}

/// Applies one random byte-level mutation to `body`. Returns how many leading bytes are certain to be unchanged.
fn edit(body: &mut Vec<u8>, dice: &mut Dice, other: &[u8]) -> usize {
    let at = dice.below(body.len() + 1);
    let most = *dice.one_of(&[2, 8, 64, 4_096]);
    let to = (at + dice.below(most)).min(body.len());
    match dice.below(7) {
        0 if at < body.len() => body[at] ^= 1 << dice.below(8),
        1 if at < body.len() => body[at] = u8::try_from(dice.below(256)).unwrap_or_default(),
        2 => drop(body.drain(at..to)),
        3 => {
            let again = body[at..to].to_vec();
            body.splice(at..at, again);
        }
        4 => body.truncate(at),
        5 => {
            let from = dice.below(other.len());
            let end = (from + (to - at)).min(other.len());
            body.splice(at..to, other[from..end].iter().copied());
        }
        _ => drop(body.splice(at..at, token(dice).into_bytes())),
    }
    at
}

/// A seeded pseudo-random generator.
pub(super) struct Dice(fastrand::Rng);

impl Dice {
    /// Returns a random number below `end`, or 0 if `end` is 0.
    fn below(&mut self, end: usize) -> usize {
        self.0.usize(..end.max(1))
    }

    fn one_of<'a, T>(&mut self, all: &'a [T]) -> &'a T {
        &all[self.below(all.len())]
    }
}
