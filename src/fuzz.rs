//! Fuzzes a reader with mutated samples, from an ordinary unit test. The tests are in the modules `fuzz_tests`.
//!
//! A case's number is its seed, so every run has the same cases. `COVENANT_TEST_MUTATIONS=FIRST-LAST` chooses others.

use std::ops::{Range, RangeInclusive};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::{env, fs, thread};

use fastrand::Rng;

const VARIABLE: &str = "COVENANT_TEST_MUTATIONS";

/// Text that has a meaning in YAML, JSON or a patch, or that is at the edge of a range.
#[rustfmt::skip]
const TOKENS: &[&str] = &[
    "", " ", "\t", "\n", "\r", "\r\n", "\n\t\n", "\n---\n", "\n...\n", "\n%YAML 1.1\n", "- ", "-", ": ", ":", "? ", "?", ",", " #",
    "[", "]", "{", "}", "[]", "{}", "\"", "'", "\"\"", "\\", "\\'", "\\ud800", "|", "|+\n", "\n|\n", ">2\n", "&a ", "*a", "<<: ",
    "!!binary ", "!!int ", "${a}", "{{", "/", "..", "~1", "$patch", "null", "true", "no", "0", "-1", "1e999", "0.5",
    "2147483648", "-9223372036854775808", "18446744073709551616", "é", "😀", "\u{feff}", "\u{a0}", "\u{85}", "\u{2028}",
];

/// Calls `read` with `cases` mutated samples. `read` asserts its properties, and returns whether the input was accepted.
pub(crate) fn check(cases: u64, samples: &[Vec<u8>], read: impl Fn(&[u8]) -> bool) {
    let chosen = chosen_cases();
    let mut accepted = 0;
    for case in chosen.clone().unwrap_or(1..=cases) {
        let mut random = Rng::with_seed(case);
        let mut input = random.choice(samples).unwrap().clone();
        for _ in 0..random.choice([1, 1, 2, 3, 8]).unwrap() {
            let other = random.choice(samples).unwrap();
            mutate(&mut input, other, &mut random);
        }

        let Ok(is_accepted) = catch_unwind(AssertUnwindSafe(|| read(&input))) else {
            panic!(
                "the input was b\"{}\"\nto replay it: {VARIABLE}={case} cargo test --lib -- {}",
                input.escape_ascii(),
                thread::current().name().unwrap_or("fuzz_tests")
            );
        };
        accepted += u64::from(is_accepted);
    }

    // Inputs that are all refused at once would test little.
    assert!(
        chosen.is_some() || (cases / 50..cases).contains(&accepted),
        "{accepted} of {cases} were accepted"
    );
}

/// Runs `test` with the 8 MiB stack of the main thread, on which the tool reads its files. A test's thread has 2 MiB, which
/// unoptimised code uses up before it reaches the limit on YAML's depth.
pub(crate) fn with_main_stack(test: impl FnOnce() + Send) {
    let name = thread::current().name().unwrap_or("fuzz_tests").to_owned();
    thread::scope(|scope| {
        thread::Builder::new().name(name).stack_size(8 * 1024 * 1024).spawn_scoped(scope, test).unwrap();
    });
}

fn chosen_cases() -> Option<RangeInclusive<u64>> {
    let text = env::var(VARIABLE).ok()?;
    let (first, last) = text.split_once('-').unwrap_or((&text, &text));
    Some(first.parse().expect(VARIABLE)..=last.parse().expect(VARIABLE))
}

/// The files at or below `path`, which is relative to the repository, in the order of their names.
pub(crate) fn samples(path: impl AsRef<Path>) -> Vec<Vec<u8>> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(path);
    let Ok(entries) = fs::read_dir(&path) else { return vec![fs::read(&path).unwrap()] };
    let mut paths: Vec<_> = entries.map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    paths.into_iter().flat_map(samples).collect()
}

/// Makes one change. Exchanging whole words, values and lines often keeps the syntax valid, and so reaches deeper code.
fn mutate(input: &mut Vec<u8>, other: &[u8], random: &mut Rng) {
    const WORD: &[u8] = b" \n,:/[]{}\"";
    const VALUE: &[u8] = b" \n,:[]{}";
    const LINE: &[u8] = b"\n";

    let at = random.usize(..=input.len());
    let byte = at..input.len().min(at + 1);
    let delimiters = random.choice([WORD, VALUE, LINE]).unwrap();
    let part = part_of(input, delimiters, random);

    let (range, new) = match random.usize(..12) {
        0 => (byte, vec![random.u8(..)]),
        1 => (byte.clone(), input[byte].iter().map(|old| old ^ (1_u8 << random.usize(..8))).collect()),
        2 => (byte, Vec::new()),
        3 => (at..input.len(), Vec::new()),
        4 | 5 => (at..at, random.choice(TOKENS).unwrap().as_bytes().to_vec()),
        6 | 7 => (part, random.choice(TOKENS).unwrap().as_bytes().to_vec()),
        8 => (part, Vec::new()),
        9 => {
            let with_delimiter = &input[part.start..input.len().min(part.end + 1)];
            let times = if with_delimiter.len() < 20 { random.choice([1, 300]).unwrap() } else { 1 };
            (part.start..part.start, with_delimiter.repeat(times))
        }
        _ => (part, other[part_of(other, delimiters, random)].to_vec()),
    };
    input.splice(range, new);
}

/// A random range of `bytes` between two delimiters.
fn part_of(bytes: &[u8], delimiters: &[u8], random: &mut Rng) -> Range<usize> {
    let at = random.usize(..=bytes.len());
    let is_inside = |byte: &&u8| !delimiters.contains(byte);
    let before = bytes[..at].iter().rev().take_while(is_inside).count();
    let after = bytes[at..].iter().take_while(is_inside).count();
    at - before..at + after
}
