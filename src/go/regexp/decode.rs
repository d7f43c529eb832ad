//! Decodes bytes to code points like Go's `utf8.DecodeRune`. A Secret value need not be valid UTF-8. It is decoded in place,
//! so that no copy of it is left in memory.

/// The replacement for an invalid byte.
const REPLACEMENT: u32 = 0xFFFD;

/// Iterates over the code points of `bytes`. As in Go, every invalid byte becomes one U+FFFD, so a broken two-byte sequence
/// yields two.
pub(super) fn code_points(bytes: &[u8]) -> impl Iterator<Item = u32> {
    bytes.utf8_chunks().flat_map(|chunk| {
        let invalid = std::iter::repeat_n(REPLACEMENT, chunk.invalid().len());
        chunk.valid().chars().map(u32::from).chain(invalid)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn all(bytes: &[u8]) -> Vec<u32> {
        code_points(bytes).collect()
    }

    #[test]
    fn every_scalar_value_round_trips() {
        for character in '\0'..=char::MAX {
            let mut buffer = [0; 4];
            let bytes = character.encode_utf8(&mut buffer).as_bytes();
            assert_eq!(all(bytes), [u32::from(character)]);
        }
    }

    #[test]
    fn broken_sequences_count_byte_by_byte() {
        let broken: &[&[u8]] = &[
            b"\x80",
            b"\xFF",
            b"\xC0\xAF",
            b"\xC1\xBF",
            b"\xC2",
            b"\xE2\x82",
            b"\xE0\x9F\xBF",
            b"\xED\xA0\x80",
            b"\xED\xBF\xBF",
            b"\xF0\x8F\xBF\xBF",
            b"\xF4\x90\x80\x80",
            b"\xF5\x80\x80\x80",
            b"\xF0\x9F\x98",
        ];
        for bytes in broken {
            assert_eq!(all(bytes), vec![REPLACEMENT; bytes.len()], "{bytes:x?}");
        }

        assert_eq!(all(b"\xC2a"), [REPLACEMENT, 0x61]);
        assert_eq!(all(b"\xE2\x82\xC3\xA9"), [REPLACEMENT, REPLACEMENT, 0xE9]);
    }

    proptest! {
        #[test]
        fn valid_text_decodes_as_itself(text in any::<String>()) {
            prop_assert_eq!(all(text.as_bytes()), text.chars().map(u32::from).collect::<Vec<_>>());
        }

        #[test]
        fn every_byte_is_read_once(bytes in prop::collection::vec(any::<u8>(), 0..40)) {
            let mut rest = bytes.as_slice();
            for point in all(&bytes) {
                let encoded = char::from_u32(point).unwrap().to_string();
                let behind = rest.strip_prefix(encoded.as_bytes());
                prop_assert!(behind.is_some() || point == REPLACEMENT);
                rest = behind.unwrap_or(&rest[1..]);
            }
            prop_assert!(rest.is_empty());
        }
    }
}
