//! Tells a new password from the differences between two renders that lock nobody out.

/// How a PEM block begins once it is encoded as base64, as in a kubeconfig.
const ENCODED_PEM: &str = "LS0tLS1CRUdJTi";
const BCRYPT_PREFIXES: [&str; 3] = ["$2a$", "$2b$", "$2y$"];
const BCRYPT_LENGTH: usize = 60;
/// The number of digits of a Unix time in seconds.
const UNIX_TIME_DIGITS: usize = 10;
const MAX_SECONDS_BETWEEN_RENDERS: u64 = 10_000;

/// Whether two renders of a value are equal, apart from PEM blocks, bcrypt hashes, timestamps and the order of their bytes.
///
/// A new certificate comes with its new CA, and a hash has a new salt even for the same password. Go iterates over a map in
/// random order.
pub(crate) fn is_same_value(first: &[u8], second: &[u8]) -> bool {
    if first == second {
        return true;
    }
    let [first, second] = [first, second].map(|value| without_generated(&String::from_utf8_lossy(value)));
    sorted(&first) == sorted(&second) || differ_only_in_time(&first, &second)
}

fn without_generated(mut text: &str) -> Vec<u8> {
    let mut kept = String::new();
    loop {
        if let Some(rest) = after_generated(text) {
            text = rest;
            continue;
        }
        let mut letters = text.chars();
        let Some(letter) = letters.next() else { return kept.into_bytes() };
        kept.push(letter);
        text = letters.as_str();
    }
}

/// The rest of `text`, if it starts with a PEM block or a bcrypt hash.
fn after_generated(text: &str) -> Option<&str> {
    if text.starts_with("-----BEGIN ") {
        return Some(text.split_once("-----END ").map_or("", |(_, rest)| rest));
    }
    if text.starts_with(ENCODED_PEM) {
        return Some(text.trim_start_matches(|it: char| it.is_ascii_alphanumeric() || "+/=".contains(it)));
    }
    if BCRYPT_PREFIXES.iter().any(|prefix| text.starts_with(prefix)) {
        return text.get(BCRYPT_LENGTH..);
    }
    None
}

fn sorted(value: &[u8]) -> Vec<u8> {
    let mut bytes = value.to_vec();
    bytes.sort_unstable();
    bytes
}

/// A chart can give a time any format, so this compares the numbers of two otherwise equal texts.
fn differ_only_in_time(first: &[u8], second: &[u8]) -> bool {
    let [first, second] = [first, second]
        .map(|value| value.chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit()).collect::<Vec<_>>());
    if first.len() != second.len() {
        return false;
    }

    let mut follows_number = false;
    for (index, (one, other)) in first.into_iter().zip(second).enumerate() {
        if one != other && !may_be_times(one, other, follows_number) {
            return false;
        }
        // Numbers and other text alternate, so only the first text has no number before it.
        follows_number = index > 0 && matches!(one, b"." | b"-" | b"_" | b"T" | b" ");
    }
    true
}

/// `follows_number` says that the two continue a date or a time, as in `20270104-121500` or `12:15:00.25`.
fn may_be_times(one: &[u8], other: &[u8], follows_number: bool) -> bool {
    if !one.iter().chain(other).all(u8::is_ascii_digit) {
        return false;
    }
    let is_field_of_clock = one.len() <= 2 && other.len() <= 2;
    if is_field_of_clock || follows_number {
        return true;
    }

    // Further digits are fractions of a second, or the minutes and seconds of `20270104121500`.
    let seconds = |digits: &[u8]| str::from_utf8(digits.get(..UNIX_TIME_DIGITS)?).ok()?.parse::<u64>().ok();
    let times = seconds(one).zip(seconds(other));
    times.is_some_and(|(one, other)| one.abs_diff(other) <= MAX_SECONDS_BETWEEN_RENDERS)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pem(body: &str) -> String {
        format!("-----BEGIN CERTIFICATE-----\n{body}\n-----END CERTIFICATE-----\n")
    }

    fn bcrypt(letter: &str) -> String {
        format!("admin:$2a$10${}", letter.repeat(53))
    }

    #[test]
    fn times_in_any_format_are_the_same_value() {
        for (first, second) in [
            ("2027-01-04T12:59:59Z", "2027-01-04T13:00:01Z"),
            ("2027-01-04 12:15:00.12 +0000 UTC m=+0.051", "2027-01-04 12:15:01.987654 +0000 UTC m=+0.07"),
            ("built: Mon Jan 4 9:59:59 2027\n", "built: Mon Jan 4 10:00:00 2027\n"),
            ("20270104-125959", "20270104-130001"),
            ("20270104125959", "20270104130001"),
            ("1799064899", "1799064901"),
            ("1799064899123456789", "1799064901987654320"),
        ] {
            assert!(is_same_value(first.as_bytes(), second.as_bytes()), "{first}");
        }
    }

    #[test]
    fn certificates_hashes_and_order_do_not_count() {
        for (first, second) in [
            (pem("one") + &pem("two"), pem("three") + &pem("four")),
            (format!("key: {ENCODED_PEM}Bone=\n"), format!("key: {ENCODED_PEM}B+two\n")),
            (bcrypt("a"), bcrypt("b")),
            ("a=1,bc=2".to_owned(), "bc=2,a=1".to_owned()),
        ] {
            assert!(is_same_value(first.as_bytes(), second.as_bytes()), "{first}");
        }
    }

    #[test]
    fn a_password_counts_whatever_stands_beside_it() {
        for beside in [String::new(), pem("one"), bcrypt("a"), "2027-01-04T12:15:00Z\n".to_owned()] {
            for passwords in [["hT4x", "Qb7z"], ["481516", "234290"], ["1799064899", "1234567890"]] {
                let [first, second] = passwords.map(|password| format!("{beside} password={password}"));
                assert!(!is_same_value(first.as_bytes(), second.as_bytes()), "{first}");
            }
        }
    }
}
