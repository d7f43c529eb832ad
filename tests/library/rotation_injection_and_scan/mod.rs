//! Rotation, delivery, injection and the scan, as released at `54e7fb5`.

mod api;
mod rules;
mod scan;

/// Checks the signatures of functions that use generics or `impl Trait`. Such a function cannot be assigned directly to a
/// function pointer here, so each is wrapped in a closure.
fn generic_functions<'a>() {
    use covenant::api::postgresql_tenant::{EffectiveTenant, delivery};
    use covenant::rules::facts::{Lookup, SecretSource, VolumeSource};
    use covenant::rules::injection::Contract;
    use covenant::rules::scan::makers::{self, Maker, Makers};
    use covenant::rules::text;
    use serde_json::Value;

    let _: fn() -> Option<&'static str> = || delivery::placeholders().next();
    let _: fn(&EffectiveTenant<'a>) -> Option<&'a str> = |it| it.secret_keys().next();
    let _: fn(&VolumeSource) -> Option<&SecretSource> = |it| it.secrets().next();
    let _: fn(&Contract) -> Option<(&str, &str)> = |it| it.workloads().next();
    let _: fn(&Value) -> Option<(Option<&str>, &str)> = |it| makers::tls_secrets(it).next();
    let _: fn(&Makers) -> Option<&Maker> = |it| it.iter().next();
    let _: fn(Vec<String>, usize) -> String = |items, most| text::first_of(items.into_iter(), most);
    signatures! { fn(Lookup<u8>, fn(u8) -> Lookup<u16>) -> Lookup<u16> = Lookup::and_then }
}
