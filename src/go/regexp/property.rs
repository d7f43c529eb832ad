//! Resolves the Unicode property names that Go accepts in `\p{…}`: general categories, their aliases, and scripts.
//!
//! The code points come from the tables of `regex-syntax`. The names are listed here, because that crate accepts many more
//! than Go.

use std::collections::HashMap;
use std::sync::{LazyLock, OnceLock};

use super::class;
use crate::go::unicode::{self, Ranges};

/// Returns the code points of the Unicode property `name`, such as `Greek`, or `None` if Go does not know the name. If
/// `fold` is set, the other case of each letter is included.
///
/// As in Go 1.25 and later, the lookup ignores case, spaces, `_` and `-`. Results are cached, because one contract's
/// patterns can use `\p` about 100,000 times.
pub(super) fn find(name: &str, fold: bool) -> Option<&'static [(u32, u32)]> {
    static PROPERTIES: LazyLock<HashMap<String, Property>> = LazyLock::new(properties);
    let property = PROPERTIES.get(&key_of(name))?;
    let plain = property.plain.get_or_init(|| property.source.ranges());
    // Go does not apply case folding to the category LC (Cased_Letter).
    let folds = fold && !matches!(property.source, Source::Category("LC"));
    Some(if folds { property.folded.get_or_init(|| class::folded(plain)) } else { plain })
}

/// Normalizes a property name for lookup: converts it to lower case, and removes `_`, `-` and spaces.
fn key_of(name: &str) -> String {
    name.chars()
        .filter(|character| !matches!(character, '_' | '-' | ' '))
        .map(|character| character.to_ascii_lowercase())
        .collect()
}

/// A Unicode property. Its code points, with and without case folding, are computed on first use.
struct Property {
    source: Source,
    plain: OnceLock<Ranges>,
    folded: OnceLock<Ranges>,
}

/// Where a property's code points come from.
#[derive(Clone, Copy)]
enum Source {
    Any,
    Ascii,
    Assigned,
    Category(&'static str),
    Script(&'static str),
}

impl Source {
    fn ranges(self) -> Ranges {
        // The tables of `regex-syntax` omit the surrogates, but Go includes them in the categories Cs and C.
        let surrogates = (0xD800, 0xDFFF);
        match self {
            Self::Any => class::ANY.to_vec(),
            Self::Ascii => vec![(0x00, 0x7F)],
            Self::Assigned => class::negated(&unicode::ranges_of(r"\p{gc=Cn}")),
            Self::Category("Cs") => vec![surrogates],
            Self::Category("C") => {
                let mut ranges = unicode::ranges_of(r"\p{gc=C}");
                ranges.push(surrogates);
                class::normalized(ranges)
            }
            Self::Category(short) => unicode::ranges_of(&format!(r"\p{{gc={short}}}")),
            Self::Script(name) => unicode::ranges_of(&format!(r"\p{{sc={name}}}")),
        }
    }
}

/// Builds the lookup table from normalized name to property. Each alias gets a separate entry.
fn properties() -> HashMap<String, Property> {
    let special = [("Any", Source::Any), ("ASCII", Source::Ascii), ("Assigned", Source::Assigned)];
    let categories = CATEGORIES
        .iter()
        .flat_map(|(short, long)| [(*short, Source::Category(short)), (*long, Source::Category(short))]);
    let scripts = SCRIPTS.split_ascii_whitespace().map(|name| (name, Source::Script(name)));
    let named = categories.chain(scripts).chain(special);
    named
        .map(|(name, source)| {
            let property = Property { source, plain: OnceLock::new(), folded: OnceLock::new() };
            (key_of(name), property)
        })
        .collect()
}

/// The Unicode general categories as (short name, alias). A category with several aliases appears several times.
const CATEGORIES: &[(&str, &str)] = &[
    ("C", "Other"),
    ("Cc", "Control"),
    ("Cc", "cntrl"),
    ("Cf", "Format"),
    ("Cn", "Unassigned"),
    ("Co", "Private_Use"),
    ("Cs", "Surrogate"),
    ("L", "Letter"),
    ("LC", "Cased_Letter"),
    ("Ll", "Lowercase_Letter"),
    ("Lm", "Modifier_Letter"),
    ("Lo", "Other_Letter"),
    ("Lt", "Titlecase_Letter"),
    ("Lu", "Uppercase_Letter"),
    ("M", "Mark"),
    ("M", "Combining_Mark"),
    ("Mc", "Spacing_Mark"),
    ("Me", "Enclosing_Mark"),
    ("Mn", "Nonspacing_Mark"),
    ("N", "Number"),
    ("Nd", "Decimal_Number"),
    ("Nd", "digit"),
    ("Nl", "Letter_Number"),
    ("No", "Other_Number"),
    ("P", "Punctuation"),
    ("P", "punct"),
    ("Pc", "Connector_Punctuation"),
    ("Pd", "Dash_Punctuation"),
    ("Pe", "Close_Punctuation"),
    ("Pf", "Final_Punctuation"),
    ("Pi", "Initial_Punctuation"),
    ("Po", "Other_Punctuation"),
    ("Ps", "Open_Punctuation"),
    ("S", "Symbol"),
    ("Sc", "Currency_Symbol"),
    ("Sk", "Modifier_Symbol"),
    ("Sm", "Math_Symbol"),
    ("So", "Other_Symbol"),
    ("Z", "Separator"),
    ("Zl", "Line_Separator"),
    ("Zp", "Paragraph_Separator"),
    ("Zs", "Space_Separator"),
];

/// The scripts of Unicode 16 by their long names. Go 1.27 has four more, from Unicode 17.
const SCRIPTS: &str = "\
    Adlam Ahom Anatolian_Hieroglyphs Arabic Armenian Avestan Balinese Bamum Bassa_Vah Batak Bengali Bhaiksuki \
    Bopomofo Brahmi Braille Buginese Buhid Canadian_Aboriginal Carian Caucasian_Albanian Chakma Cham Cherokee \
    Chorasmian Common Coptic Cuneiform Cypriot Cypro_Minoan Cyrillic Deseret Devanagari Dives_Akuru Dogra Duployan \
    Egyptian_Hieroglyphs Elbasan Elymaic Ethiopic Garay Georgian Glagolitic Gothic Grantha Greek Gujarati \
    Gunjala_Gondi Gurmukhi Gurung_Khema Han Hangul Hanifi_Rohingya Hanunoo Hatran Hebrew Hiragana Imperial_Aramaic \
    Inherited Inscriptional_Pahlavi Inscriptional_Parthian Javanese Kaithi Kannada Katakana Kawi Kayah_Li Kharoshthi \
    Khitan_Small_Script Khmer Khojki Khudawadi Kirat_Rai Lao Latin Lepcha Limbu Linear_A Linear_B Lisu Lycian Lydian \
    Mahajani Makasar Malayalam Mandaic Manichaean Marchen Masaram_Gondi Medefaidrin Meetei_Mayek Mende_Kikakui \
    Meroitic_Cursive Meroitic_Hieroglyphs Miao Modi Mongolian Mro Multani Myanmar Nabataean Nag_Mundari Nandinagari \
    New_Tai_Lue Newa Nko Nushu Nyiakeng_Puachue_Hmong Ogham Ol_Chiki Ol_Onal Old_Hungarian Old_Italic \
    Old_North_Arabian Old_Permic Old_Persian Old_Sogdian Old_South_Arabian Old_Turkic Old_Uyghur Oriya Osage Osmanya \
    Pahawh_Hmong Palmyrene Pau_Cin_Hau Phags_Pa Phoenician Psalter_Pahlavi Rejang Runic Samaritan Saurashtra Sharada \
    Shavian Siddham SignWriting Sinhala Sogdian Sora_Sompeng Soyombo Sundanese Sunuwar Syloti_Nagri Syriac Tagalog \
    Tagbanwa Tai_Le Tai_Tham Tai_Viet Takri Tamil Tangsa Tangut Telugu Thaana Thai Tibetan Tifinagh Tirhuta Todhri \
    Toto Tulu_Tigalari Ugaritic Vai Vithkuqi Wancho Warang_Citi Yezidi Yi Zanabazar_Square";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_listed_name_has_code_points() {
        for name in SCRIPTS.split_ascii_whitespace() {
            assert!(find(name, false).is_some_and(|ranges| !ranges.is_empty()), "{name}");
        }
        for (short, long) in CATEGORIES {
            assert!(find(short, false).is_some_and(|ranges| !ranges.is_empty()), "{short}");
            assert_eq!(find(short, true), find(long, true), "{short} {long}");
        }
        assert_eq!(SCRIPTS.split_ascii_whitespace().count(), 170);
    }

    #[test]
    fn major_categories_partition_all_code_points() {
        let parts: Ranges = ["L", "M", "N", "P", "S", "Z", "C"]
            .iter()
            .flat_map(|name| find(name, false).unwrap_or_default().to_vec())
            .collect();
        let held: u32 = parts.iter().map(|(low, high)| high - low + 1).sum();
        assert_eq!(held, class::MAX_CODE_POINT + 1);
        assert_eq!(class::normalized(parts), class::ANY);
    }

    #[test]
    fn only_go_names_are_accepted_ignoring_case_and_separators() {
        for name in [
            "Greek",
            "greek",
            "GREEK",
            " gr-e_ek ",
            "Lu",
            "lu",
            "L U",
            "Uppercase_Letter",
            "uppercase letter",
        ] {
            assert!(find(name, false).is_some(), "{name}");
        }
        for name in
            ["Old_Italic", "olditalic", "OLD-ITALIC", "Signwriting", "any", "ASCII", "Assigned", "lc", "Cn"]
        {
            assert!(find(name, false).is_some(), "{name}");
        }

        let unknown =
            ["", "^", "Grek", "IsGreek", "gc=Lu", "sc=Greek", "Alphabetic", "Emoji", "Unknown", "Zzzz", "é"];
        for name in unknown {
            assert_eq!(find(name, false), None, "{name}");
        }
    }

    #[test]
    fn folding_adds_something_exactly_where_it_does_in_go() {
        let folding = ["ASCII", "L", "Ll", "Lt", "Lu", "M", "Mn", "Common", "Greek", "Inherited"];
        let names = CATEGORIES.iter().map(|(short, _)| *short);
        for name in names.chain(SCRIPTS.split_ascii_whitespace()).chain(["Any", "ASCII", "Assigned"]) {
            assert_eq!(find(name, true) != find(name, false), folding.contains(&name), "{name}");
        }
    }

    #[test]
    fn surrogates_and_unassigned_belong_to_other() {
        assert_eq!(find("Cs", false), Some(&[(0xD800, 0xDFFF)][..]));
        let other = find("C", false).unwrap_or_default();
        assert!(unicode::contains(other, 0xD900));
        assert!(unicode::contains(other, 0x378));
        assert!(unicode::contains(other, 0));
        let assigned = find("Assigned", false).unwrap_or_default();
        assert!(!unicode::contains(assigned, 0x378));
        assert!(unicode::contains(assigned, 0x41));
    }
}
