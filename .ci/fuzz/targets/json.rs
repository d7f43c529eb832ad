//! Checks that `json::is_valid` accepts every input that `serde_json` can parse.
#![no_main]

use covenant::format::json;
use libfuzzer_sys::fuzz_target;

fuzz_target!(|value: &[u8]| {
    let built = serde_json::from_slice::<serde_json::Value>(value).is_ok();
    assert!(json::is_valid(value) || !built);
});
