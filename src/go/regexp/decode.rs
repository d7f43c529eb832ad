//! Code points out of raw bytes, as Go's `utf8.DecodeRune` finds them. Values are bytes and need not be text; decoding
//! in place keeps a Secret from being copied.

/// The replacement for an invalid byte.
const REPLACEMENT: u32 = 0xFFFD;

/// Each byte that is in no valid UTF-8 sequence is one U+FFFD, so a broken sequence of two bytes gives two of them.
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
    fn every_scalar_value_comes_back() {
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
