//! Tests the explanations of a missing Secret. The files are named like those in `src/scan/checks/missing`.

mod left_out;
mod namespace;
mod no_maker;
mod similar;
mod swapped;
