//! `format` and `go`.

fn format_env_name() {
    use covenant::format::env_name;

    signatures! { fn(&str) -> bool = env_name::is_portable }
    signatures! { fn(&str) -> Vec<String> = env_name::messages }
    constants! { &str => env_name::GRAMMAR }
}

fn format_json() {
    use covenant::format::json;

    signatures! { fn(&[u8]) -> bool = json::is_valid }
}

fn format_name() {
    use covenant::format::name;

    signatures! { fn(&str) -> Vec<String> =
        name::dns_subdomain, name::dns_label, name::secret_key, name::qualified_name,
    }
    constants! { usize => name::MAX_NAME_BYTES, name::MAX_LABEL_BYTES }
}

fn format_pem() {
    use covenant::format::pem;

    signatures! { fn(&[u8]) -> bool = pem::is_valid }
}

fn format_rfc3339() {
    use covenant::format::rfc3339;
    use jiff::Timestamp;

    signatures! { fn(&str) -> Option<Timestamp> = rfc3339::parse }
}

fn format_uri() {
    use covenant::format::uri;
    use zeroize::Zeroizing;

    signatures! { fn(&[u8]) -> bool = uri::is_valid }
    signatures! { fn(&str) -> Zeroizing<String> = uri::escape }
}

fn go_duration() {
    use covenant::go::duration::{self, DurationError, GoDuration};

    signatures! { fn(i64) -> GoDuration = GoDuration::from_nanoseconds }
    signatures! { fn(i32) -> GoDuration = GoDuration::from_hours }
    signatures! { fn(GoDuration) -> i64 = GoDuration::nanoseconds }
    signatures! { fn(GoDuration) -> Option<std::time::Duration> = GoDuration::to_std }
    signatures! { fn(&str) -> Result<GoDuration, DurationError> = duration::parse }
    constants! { GoDuration => GoDuration::ZERO }
    variants! { DurationError =>
        Invalid { text: String }, MissingUnit { text: String }, UnknownUnit { unit: String, text: String },
    }
}

fn go_quote() {
    use covenant::go::quote;
    use std::borrow::Cow;

    signatures! { fn(&str) -> String =
        quote::quote, quote::quote_bounded, quote::json_string, quote::visible,
    }
    signatures! { fn(&str) -> Cow<'_, str> = quote::visible_json }
    signatures! { fn(char) -> bool = quote::is_print }
    constants! { usize => quote::QUOTED_CHARACTERS }
}

fn go_regexp() {
    use covenant::go::regexp::{self, Budget, Cache, PatternCode, PatternError, Program, StepsExceeded};
    use std::sync::Arc;

    signatures! { fn(u64) -> Budget = Budget::new }
    signatures! { fn(&Budget) -> u64 = Budget::left }
    signatures! { fn(usize) -> Cache = Cache::new }
    signatures! { fn(&mut Cache, &str) -> Result<Arc<Program>, PatternError> = Cache::program }
    signatures! { fn(&Cache) -> usize = Cache::size_bytes }
    signatures! { fn(PatternCode) -> &'static str = PatternCode::as_str }
    signatures! { fn(&PatternError) -> PatternCode = PatternError::code }
    signatures! { fn(&PatternError) -> &str = PatternError::expression }
    signatures! { fn(&str) -> Result<Program, PatternError> = Program::compile }
    signatures! { fn(&str) -> Result<(), PatternError> = Program::check }
    signatures! { fn(&Program, &[u8], &mut Budget) -> Result<bool, StepsExceeded> = Program::is_match }
    signatures! { fn(&Program) -> usize = Program::instructions, Program::size_bytes }
    constants! { u64 => regexp::STEPS_PER_VALUE, regexp::STEPS_PER_SECRET }
    constants! { usize => regexp::CACHE_BYTES, regexp::MAX_PATTERN_BYTES, regexp::MAX_INSTRUCTIONS }
    constants! { u32 => regexp::MAX_NESTING }
    variants! { PatternCode =>
        InvalidEscape, InvalidClassRange, MissingBracket, MissingParenthesis, UnexpectedParenthesis,
        MissingRepeatArgument, NestedRepeat, InvalidRepeatCount, InvalidNamedCapture, UnsupportedPerlSyntax,
        TrailingBackslash, NestsTooDeeply, TooLarge, TooLong,
    }
}
