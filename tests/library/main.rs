//! Lists the public functions, constants, fields and variants of the released library, with their types. This suite stops
//! compiling if one is removed or changes its type, or if a type gains a field or a variant: either would break a caller. Add
//! the new items at each release, and never change existing entries.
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

/// Lists all fields of a struct. Builds the struct as a caller may, so any further field is an error, even a private one.
macro_rules! fields {
    ($owner:ident $(<$parameter:tt>)? => $($name:ident: $type:ty),+ $(,)?) => {
        let _ = |$($name: $type),+| -> $owner $(<$parameter>)? { $owner { $($name),+ } };
        public_fields! { $owner $(<$parameter>)? => $($name: $type),+ }
    };
}

/// Lists the public fields of a struct that was released with private ones. No caller can build it, so it may gain fields.
///
/// Uses raw pointers because references coerce: a `&str` check would also accept a `String` field.
macro_rules! public_fields {
    ($owner:ty => $($name:ident: $type:ty),+ $(,)?) => {
        let _ = |it: &$owner| { $(let _: *const $type = &raw const it.$name;)+ };
    };
}

/// Lists all variants of an enum, with all their fields. Matches without a wildcard, so any further variant is an error.
macro_rules! variants {
    ($owner:ty => $($name:ident $(($($item:ty),+))? $({ $($field:ident: $type:ty),+ })?),+ $(,)?) => {{
        // A pattern cannot begin with a macro's type.
        type Enum<'a> = $owner;
        let _ = |it: &$owner| match it { $(Enum::$name { .. } => ()),+ };
        $(variants!(@one $owner, $name $(($($item),+))? $({ $($field: $type),+ })?);)+
    }};
    (@one $owner:ty, $name:ident) => { let _: $owner = <$owner>::$name; };
    (@one $owner:ty, $name:ident ($($item:ty),+)) => { let _: fn($($item),+) -> $owner = <$owner>::$name; };
    (@one $owner:ty, $name:ident { $($field:ident: $type:ty),+ }) => {
        let _ = |it: &$owner| if let Enum::$name { $($field),+ } = it { $(let _: *const $type = $field;)+ };
    };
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
mod cli;
mod conditions;
mod contracts;
mod controller;
mod databases;
mod deprecated;
mod evaluation;
mod parsers;
mod rules;
mod scan;
