//! Keeps the product and its tests away from what only old callers need. A wrapper fixes some inputs, so a test that goes
//! through it says nothing about the others.
//!
//! The text of a file does not show whose method it calls, but the compiler knows. So every wrapper is deprecated, CI fails
//! at any warning, and only the files in `MAY_CALL` may silence that one.

use std::path::Path;

use super::{Source, code, paths_in, sources, sources_in};

const COMPAT: &str = "controller/database/compat";

/// The files and folders that may call a deprecated function.
const MAY_CALL: &[&str] = &[
    "src/controller/database/compat",
    // The default of `Backend::fulfil` calls the released methods of that trait.
    "src/controller/database/backend/mod.rs",
    // This calls a deprecated function of a dependency.
    "src/webhook/certificates.rs",
    // The tests of released paths.
    "src/controller/contract/restart/tests/deprecated.rs",
    "src/controller/database/binding/tests/compat.rs",
    "src/controller/database/duties/tests/compat.rs",
    "tests/library",
    "tests/postgresql/deprecated.rs",
    // Outside the crate, only `Remains::of_provisioned` leads to the report of a blocked drop.
    "tests/postgresql/blocked_drops.rs",
];

/// A public function or method in `compat`.
struct Wrapper {
    name: String,
    is_method: bool,
    is_deprecated: bool,
}

fn wrappers() -> Vec<Wrapper> {
    let mut found = Vec::new();
    for source in sources().iter().filter(|source| source.is_in(&[COMPAT])) {
        let mut is_deprecated = false;
        for (_, line) in code(source) {
            let item = line.trim_start();
            if item.starts_with("pub ")
                && let Some((_, signature)) = item.split_once(" fn ")
            {
                let name = signature.split(['(', '<']).next().unwrap().to_owned();
                found.push(Wrapper { name, is_method: line.starts_with(' '), is_deprecated });
            }
            // An attribute belongs to the next item, and an empty line or a brace shows that this has passed.
            if item.is_empty() || item.ends_with(['{', '}']) {
                is_deprecated = false;
            }
            is_deprecated |= item.starts_with("#[deprecated");
        }
    }
    assert!(found.len() > 10, "the wrappers were not found");
    found
}

/// The lints that `text` allows or expects.
fn silenced_lints(text: &str) -> Vec<&str> {
    let attributes =
        ["[allow(", "[expect(", " allow(", " expect("].iter().flat_map(|start| text.split(start).skip(1));
    attributes.flat_map(|rest| rest.split([')', '"']).next().unwrap().split(',')).map(str::trim).collect()
}

/// How `source` reaches a deprecated function: by the path of one, or by silencing the warning.
fn offences(source: &Source, wrappers: &[Wrapper]) -> Vec<String> {
    let is_wrapper = |path: &String| {
        let Some((module, name)) = path.rsplit_once("::") else { return false };
        matches!(module.rsplit("::").next(), Some("binding" | "provision"))
            && wrappers.iter().any(|wrapper| !wrapper.is_method && wrapper.name == name)
    };
    let mut found = Vec::new();
    // Reading the paths of every file would take seconds.
    if wrappers.iter().any(|wrapper| !wrapper.is_method && source.text.contains(&wrapper.name)) {
        found.extend(paths_in(&source.text).into_iter().filter(is_wrapper));
    }
    if silenced_lints(&source.text).contains(&"deprecated") {
        found.push("silences the lint `deprecated`".to_owned());
    }
    found
}

#[test]
fn every_function_in_compat_is_deprecated() {
    let plain = wrappers().into_iter().filter(|wrapper| !wrapper.is_deprecated);
    let names: Vec<String> = plain.map(|wrapper| wrapper.name).collect();
    assert!(names.is_empty(), "add #[deprecated], so that the compiler finds the callers of {names:?}");
}

#[test]
fn only_the_tests_of_released_paths_call_a_wrapper() {
    let wrappers = wrappers();
    let mut wrong = Vec::new();
    for folder in ["src", "tests"] {
        for source in sources_in(folder) {
            let path = Path::new(folder).join(&source.path);
            // This file has offences as examples.
            if path == Path::new(file!()) || MAY_CALL.iter().any(|allowed| path.starts_with(allowed)) {
                continue;
            }
            wrong.extend(
                offences(&source, &wrappers).iter().map(|what| format!("{}: {what}", path.display())),
            );
        }
    }

    assert!(wrong.is_empty(), "call what the controller calls instead:\n{}", wrong.join("\n"));
}

#[test]
fn a_wrapper_is_found_by_its_path_or_by_the_silenced_warning() {
    let wrappers = wrappers();
    for (text, expected) in [
        ("use crate::controller::database::binding::{Graph, plan_tenant};", 1),
        ("let step = binding::plan_instance(&instance);", 1),
        ("use covenant::provision::lost_marker as lost;", 1),
        ("#[expect(deprecated, reason = \"short\")] backend.provision(job);", 1),
        ("#![allow(\n    unused,\n    deprecated\n)]", 1),
        ("use super::world::plan_tenant; binding::tenant::plan(tenant);", 0),
        ("#[expect(unused, reason = \"not deprecated, deprecated\")]", 0),
    ] {
        let source = Source { path: "a.rs".into(), module: String::new(), text: text.to_owned() };
        assert_eq!(offences(&source, &wrappers).len(), expected, "{text}");
    }
}
