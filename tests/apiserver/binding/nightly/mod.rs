//! Long tests of binding.

mod concurrent_writers;
