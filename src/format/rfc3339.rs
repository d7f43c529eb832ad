//! Parses RFC 3339 timestamps strictly. Checks of a timestamp's age, or of clock skew, are in `rules`.

use jiff::Timestamp;
use jiff::civil::{DateTime, Time};
use jiff::tz::Offset;

/// Parses a timestamp such as `2026-01-31T23:59:59.5+01:00`.
///
/// `T` and `Z` must be upper case. The year has four digits, and every other field has two. Leap seconds, offsets above
/// 23:59 and surrounding text are rejected. The fraction may have any length, and is truncated to nanoseconds. Times at the
/// very end of the year 9999 do not fit in a [`Timestamp`], and are returned as [`Timestamp::MAX`].
pub fn parse(text: &str) -> Option<Timestamp> {
    // jiff accepts many formats besides RFC 3339. So check the layout here, and let jiff only validate the date and time.
    let (civil, rest) = text.split_at_checked(19)?;
    if !has_form(civil, "9999-19-39T29:59:59") {
        return None;
    }
    let (fraction, zone) = rest.split_at(rest.find(['Z', '+', '-'])?);
    let digits = if fraction.is_empty() { "0" } else { fraction.strip_prefix('.')? };
    if digits.is_empty() || !digits.bytes().all(|digit| digit.is_ascii_digit()) {
        return None;
    }
    let civil: DateTime = format!("{civil}.{digits:.9}").parse().ok()?;
    Some(offset(zone)?.to_timestamp(civil).unwrap_or(Timestamp::MAX))
}

fn offset(zone: &str) -> Option<Offset> {
    if zone == "Z" {
        return Some(Offset::UTC);
    }
    let time: Time = zone.strip_prefix(['+', '-']).filter(|time| has_form(time, "29:59"))?.parse().ok()?;
    let offset = Offset::try_from(time.duration_since(Time::midnight())).ok()?;
    Some(if zone.starts_with('-') { -offset } else { offset })
}

/// Whether `text` matches the template `form`. Each digit in `form` is the highest digit allowed at that position, so
/// `29:59` matches `23:45` but not `30:00`. All other characters must match exactly.
fn has_form(text: &str, form: &str) -> bool {
    let fits = |(byte, wanted): (u8, u8)| {
        byte == wanted || wanted.is_ascii_digit() && (b'0'..wanted).contains(&byte)
    };
    text.len() == form.len() && text.bytes().zip(form.bytes()).all(fits)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const VALID: &[(&str, &str)] = &[
        ("1985-04-12T23:20:50.52Z", "1985-04-12T23:20:50.52Z"),
        ("1996-12-19T16:39:57-08:00", "1996-12-20T00:39:57Z"),
        ("1937-01-01T12:00:27.87+00:20", "1937-01-01T11:40:27.87Z"),
        ("2024-02-29T00:00:00-00:00", "2024-02-29T00:00:00Z"),
        ("2026-01-01T00:00:00+23:59", "2025-12-31T00:01:00Z"),
        ("2026-01-01T00:00:00.123456789999999999999999999999Z", "2026-01-01T00:00:00.123456789Z"),
        ("2026-01-01T00:00:00.000000000000Z", "2026-01-01T00:00:00Z"),
        ("9999-12-30T00:00:00Z", "9999-12-30T00:00:00Z"),
    ];

    const INVALID: &[&str] = &[
        "",
        "2026-01-01",
        "2026-01-01T00:00:00",
        "2026-01-01T00:00Z",
        "2026-01-01t00:00:00Z",
        "2026-01-01T00:00:00z",
        "2026-01-01 00:00:00Z",
        " 2026-01-01T00:00:00Z",
        "2026-01-01T00:00:00Z ",
        "2026-01-01T00:00:00Z\n",
        "2026-1-01T00:00:00Z",
        "2026-01-1T00:00:00Z",
        "26-01-01T00:00:00Z",
        "02026-01-01T00:00:00Z",
        "+2026-01-01T00:00:00Z",
        "2026-01-01T0:00:00Z",
        "2026-01-01T00:00:0Z",
        "2026-00-01T00:00:00Z",
        "2026-13-01T00:00:00Z",
        "2026-01-00T00:00:00Z",
        "2026-02-29T00:00:00Z",
        "2026-04-31T00:00:00Z",
        "2026-01-01T24:00:00Z",
        "2026-01-01T00:60:00Z",
        "2026-12-31T23:59:60Z",
        "2026-01-01T00:00:00.Z",
        "2026-01-01T00:00:00,5Z",
        "2026-01-01T00:00:00.5",
        "2026-01-01T00:00:00+24:00",
        "2026-01-01T00:00:00+00:60",
        "2026-01-01T00:00:00+0000",
        "2026-01-01T00:00:00+00",
        "2026-01-01T00:00:00+0:00",
        "2026-01-01T00:00:00\u{2212}08:00",
        "2026-01-01T00:00:00Z[UTC]",
        "20260101T000000Z",
        "2026-W01-1T00:00:00Z",
        "\u{662}026-01-01T00:00:00Z",
        "2026-01-01T00:00:-1Z",
    ];

    #[test]
    fn reads_the_strict_grammar() {
        for (text, instant) in VALID {
            assert_eq!(parse(text), Some(instant.parse().unwrap()), "{text}");
        }
        for text in INVALID {
            assert_eq!(parse(text), None, "{text:?}");
        }
    }

    #[test]
    fn parses_years_0000_and_9999() {
        assert_eq!(parse("9999-12-31T23:59:59Z"), Some(Timestamp::MAX));
        assert_eq!(parse("9999-12-31T23:59:59.999999999-23:59"), Some(Timestamp::MAX));
        assert!(parse("0000-01-01T00:00:00+23:59").is_some_and(|instant| instant < Timestamp::UNIX_EPOCH));
    }

    proptest! {
        #[test]
        fn arbitrary_text_does_not_panic(text in "[-+:.TZ0-9]{0,30}|.{0,30}") {
            parse(&text);
        }

        #[test]
        fn jiff_output_round_trips(second in -60_000_000_000_i64..250_000_000_000, nanosecond in 0..1_000_000_000_i32) {
            let instant = Timestamp::new(second, nanosecond).unwrap();
            prop_assert_eq!(parse(&instant.to_string()), Some(instant));
        }
    }
}
