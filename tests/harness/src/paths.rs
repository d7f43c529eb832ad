//! Where the repository and the programs under test are. Cargo tells that at compile time only to the package under test.

use std::path::{Path, PathBuf};

/// The root of the repository.
pub fn repository() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).expect("the harness is in tests/harness")
}

/// One of Covenant's programs, as Cargo has built it for this test.
pub fn binary(name: &str) -> PathBuf {
    // The variables of the other programs have a hyphen in their names, so a shell that starts the test may drop them.
    let tool =
        std::env::var_os("CARGO_BIN_EXE_covenant").expect("CARGO_BIN_EXE_covenant, which `cargo test` sets");
    Path::new(&tool).with_file_name(name)
}

/// A folder in `target` for files that later runs can use again.
pub fn temporary_folder() -> PathBuf {
    binary("covenant").ancestors().nth(2).expect("the folder target").join("tmp")
}
