//! Checks that a parsed duration can be printed and parsed again without changing its value.
#![no_main]

use covenant::go::duration;
use libfuzzer_sys::fuzz_target;

fuzz_target!(|text: &str| {
    match duration::parse(text) {
        Ok(parsed) => assert_eq!(duration::parse(&parsed.to_string()), Ok(parsed)),
        Err(error) => assert!(error.to_string().starts_with("time: ")),
    }
});
