//! Explains which part of a value fails `format: URI`. The texts are fixed, so they quote nothing of the value.

use zeroize::Zeroizing;

use crate::format::uri::is_valid;
use crate::rules::plausibility::wrapping;

/// The part of a value that keeps it from being a URI.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Part {
    Wrapping,
    Scheme,
    /// Nothing follows the scheme.
    Remainder,
    Credentials,
    Host,
    /// The path, the query or the fragment.
    Path,
}

impl Part {
    /// The first part that fails in `value`, which is not a valid URI.
    pub(super) fn failing_in(value: &[u8]) -> Self {
        if wrapping::strip(value.trim_ascii()).len() < value.len() {
            return Self::Wrapping;
        }
        let (scheme, rest) = split_before(value, b":");
        if rest.is_empty() || !is_valid_together(&[scheme, b":x"]) {
            return Self::Scheme;
        }
        if matches!(rest, b":" | b"://") {
            return Self::Remainder;
        }
        let Some(rest) = rest.strip_prefix(b"://") else {
            // In `app:password@tcp(db)/app`, the user name only looks like a scheme.
            return if rest.contains(&b'@') { Self::Credentials } else { Self::Path };
        };
        let (authority, tail) = split_before(rest, b"/?#");
        let is_valid_authority = |authority: &[u8]| is_valid_together(&[scheme, b"://", authority, b"/"]);

        // A `/`, `?` or `#` in a password ends the authority early, and moves the real `@host` into the tail. But after a
        // complete authority, an `@` that follows a `=` more likely belongs to a parameter.
        let (before_at, from_at) = split_before(tail, b"@");
        let is_complete = authority.contains(&b'@') || is_valid_authority(authority);
        let is_in_parameter = is_complete && before_at.contains(&b'=');
        if authority.contains(&b':') && !from_at.is_empty() && !is_in_parameter {
            return Self::Credentials;
        }
        if is_valid_authority(authority) {
            return Self::Path;
        }
        let host = authority.rsplit(|byte| *byte == b'@').next().unwrap_or_default();
        if is_valid_authority(host) { Self::Credentials } else { Self::Host }
    }

    pub(super) const fn problem(self) -> &'static str {
        match self {
            Self::Wrapping => "is not an absolute URI: it has quotes or white space around it",
            Self::Scheme => "is not an absolute URI: it has no valid scheme",
            Self::Remainder => "is not an absolute URI: it has only a scheme",
            // The password is only the likeliest cause, so the remedy alone names it.
            Self::Credentials => "is not an absolute URI",
            Self::Host => "is not an absolute URI: its host or port is invalid",
            Self::Path => "is not an absolute URI: its path or query has a character that is not allowed",
        }
    }

    pub(super) const fn remedy(self) -> &'static str {
        match self {
            Self::Wrapping => "remove the quotes or the white space, or correct this rule",
            Self::Scheme => "write it as SCHEME://HOST/PATH, or correct this rule",
            Self::Remainder => "set the whole URI, or check the tool that should have completed it",
            Self::Credentials => {
                "percent-encode / ? # % @ and spaces in its user name and password (%2F, %3F), or correct this rule"
            }
            Self::Host => "correct the host and the port, or this rule",
            Self::Path => "percent-encode such characters, for example a space as %20, or correct this rule",
        }
    }
}

fn is_valid_together(parts: &[&[u8]]) -> bool {
    is_valid(&Zeroizing::new(parts.concat()))
}

/// Splits `value` before the first of `delimiters`. The second half is empty if there is none.
fn split_before<'a>(value: &'a [u8], delimiters: &[u8]) -> (&'a [u8], &'a [u8]) {
    value.split_at(value.iter().position(|byte| delimiters.contains(byte)).unwrap_or(value.len()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_failing_part_is_named() {
        for (value, part) in [
            ("\"postgres://app:pw@db/app\"", Part::Wrapping),
            ("'https://example.com'", Part::Wrapping),
            (" https://example.com", Part::Wrapping),
            ("https://example.com\t", Part::Wrapping),
            ("example.com", Part::Scheme),
            ("example.com/a:b", Part::Scheme),
            ("://example.com", Part::Scheme),
            ("Error from server: not found", Part::Scheme),
            ("https:", Part::Remainder),
            ("https://", Part::Remainder),
            ("postgres://app:a^b@db/app", Part::Credentials),
            ("postgres://app:p@ss@db/app", Part::Credentials),
            ("postgres://app:a/b@db/app", Part::Credentials),
            ("postgres://app:a?b=c@db/app", Part::Credentials),
            ("postgres://app:12/a^b@db/app", Part::Credentials),
            ("postgres://app:p@ss#a#b@db/app", Part::Credentials),
            ("mongodb://app:a b@one:1,two:2/app", Part::Credentials),
            ("app:a^b@tcp(db:3306)/app", Part::Credentials),
            ("postgres://app:pw@db:port/app", Part::Host),
            ("postgres://app:pw@db:%!s(float64=5432)/app", Part::Host),
            ("postgres://app:pw@db:port/app?user=me@example.com", Part::Host),
            ("https://exa mple.com", Part::Host),
            ("https://one:443,two:443/", Part::Host),
            ("postgres://app:pw@db:5432/my app", Part::Path),
            ("https://example.com:8443/a b?to=me@example.com", Part::Path),
            ("https://example.com/@me/a|b", Part::Path),
            ("jdbc:postgresql://db/app?options=-c a", Part::Path),
        ] {
            assert!(!is_valid(value.as_bytes()), "{value}");
            assert_eq!(Part::failing_in(value.as_bytes()), part, "{value}");
        }
    }
}
