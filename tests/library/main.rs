//! Lists every public function, constant, field and variant of the released library, with its type. This module stops
//! compiling if one is removed or changes its type. Add the new items at each release, and never change existing entries.
#![cfg(feature = "cli")]
#![allow(
    missing_docs,
    dead_code,
    clippy::type_complexity,
    clippy::too_many_lines,
    clippy::extra_unused_lifetimes,
    reason = "the functions are lists of types, and only have to compile"
)]

macro_rules! signatures {
    ($type:ty = $($function:path),+ $(,)?) => { $(let _: $type = $function;)+ };
}

macro_rules! constants {
    ($type:ty => $($constant:path),+ $(,)?) => { $(let _: Option<$type> = Some($constant);)+ };
}

// Fails to compile unless each field has exactly the given type. Uses raw pointers because references coerce: a `&str` check
// would also accept a `String` field.
macro_rules! fields {
    ($owner:ty => $($name:ident: $type:ty),+ $(,)?) => {
        let _ = |it: &$owner| { $(let _: *const $type = &raw const it.$name;)+ };
    };
}

macro_rules! variants {
    ($owner:ty => $($name:ident $(($($item:ty),+))? $({ $($field:ident: $type:ty),+ })?),+ $(,)?) => {
        $(variants!(@one $owner, $name $(($($item),+))? $({ $($field: $type),+ })?);)+
    };
    (@one $owner:ty, $name:ident) => { let _: $owner = <$owner>::$name; };
    (@one $owner:ty, $name:ident ($($item:ty),+)) => { let _: fn($($item),+) -> $owner = <$owner>::$name; };
    (@one $owner:ty, $name:ident { $($field:ident: $type:ty),+ }) => {{
        type Owner<'a> = $owner;
        let _ = |it: &$owner| if let Owner::$name { $($field,)+ .. } = it { $(let _: *const $type = $field;)+ };
    }};
}

/// Checks at compile time that an enum of condition types, reasons or phases still has the methods below and the constant
/// `ALL`.
macro_rules! closed_words {
    ($words:ident) => {
        signatures! { fn($words) -> &'static str = $words::as_str, $words::explain, $words::next_step }
        signatures! { fn(&str) -> Option<$words> = $words::from_word }
        constants! { &[$words] => $words::ALL }
    };
}

/// What every enum has that keeps unknown values.
macro_rules! open_words {
    ($words:ident) => {
        signatures! { fn(&'static str) -> $words<'static> = $words::from_word }
        signatures! { fn($words<'static>) -> &'static str = $words::as_str }
        signatures! { fn($words<'static>) -> bool = $words::is_known }
        constants! { &[&str] => $words::VALUES }
    };
}

mod api;
mod controller;
mod deprecated;
mod grants;
mod health_and_tallies;
mod kinds;
mod parsers;
mod restart_blocks;
mod rotation_injection_and_scan;
mod rules;
