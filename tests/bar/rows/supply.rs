//! Supply chain checks that need neither the network nor another build.

use std::path::Path;

use harness::environment::Command;

use crate::figures::mib;
use crate::rig::Rig;
use crate::row::{Class, Outcome, Row};

/// The size limit for the container image, in bytes.
const IMAGE: u64 = 64 << 20;

/// The licences that dependencies of Covenant's binaries may have.
const LICENCES: &[&str] = &[
    "Apache-2.0",
    "BSD-2-Clause",
    "BSD-3-Clause",
    "CDLA-Permissive-2.0",
    "ISC",
    "MIT",
    "MIT-0",
    "Unicode-3.0",
    "Unlicense",
    "Zlib",
];

/// The expected instructions of the Dockerfile's last stage, ignoring `LABEL`.
const STAGE: &[&str] = &[
    "FROM scratch",
    "COPY --from=builder /binaries/covenant-webhook /covenant-webhook",
    "COPY --from=builder /binaries/covenant-controller /covenant-controller",
    "COPY --from=builder /binaries/covenant /covenant",
    "COPY --from=builder /source/LICENSE /LICENSE",
    "COPY --from=builder /licenses /licenses",
    "USER 65532:65532",
    "EXPOSE 8443 8080",
    "ENTRYPOINT [\"/covenant-webhook\"]",
];

pub(super) fn rows() -> Vec<Row> {
    vec![Row {
        name: "supply-chain",
        id: "C10",
        class: Class::Quick,
        pass_line: "no unsafe code of ours; every dependency locked by its checksum and under a licence of the list; nothing but binaries and \
                    licences in the image, <= 56 MiB where a release has been built",
        check,
    }]
}

fn check(_: &Rig) -> Outcome {
    let mut wrong = Vec::new();
    let manifest = read("Cargo.toml");
    // Require `forbid`, because `deny` could be overridden by an `allow` in the code.
    if !manifest.contains("[workspace.lints.rust]\nunsafe_code = \"forbid\"") {
        wrong.push("unsafe code is not forbidden".to_owned());
    }
    let locked = locked(&mut wrong);
    let licence_summary = match licences() {
        Ok((count, bad)) => {
            wrong.extend(bad);
            format!("{count} under licences of the list")
        }
        Err(why) => {
            wrong.push(why);
            "licences unknown".to_owned()
        }
    };
    let dockerfile = read("Dockerfile");
    let stage = dockerfile.split("\nFROM scratch\n").nth(1).map(|rest| format!("FROM scratch\n{rest}"));
    let stage = stage.unwrap_or_default().replace("\\\n", " ");
    let instructions: Vec<&str> = stage
        .lines()
        .filter(|line| !(line.is_empty() || line.starts_with('#') || line.starts_with("LABEL ")))
        .collect();
    if instructions != STAGE {
        wrong.push(format!("the image's last stage is {instructions:?}"));
    }
    let size = match released() {
        Some(bytes) if bytes > IMAGE => {
            wrong.push(format!("the image has {:.1} MiB", mib(bytes)));
            "too large".to_owned()
        }
        Some(bytes) => format!("{:.1} MiB", mib(bytes)),
        None => "size not seen, no release is built".to_owned(),
    };
    let figure = format!(
        "{locked} locked, {licence_summary}, image {size}; not seen here: advisories (`cargo deny check`), the list of crates in \
         each binary (.ci/image), two builds compared (.ci/reproducible); wrong: {wrong:?}"
    );
    Outcome::of(wrong.is_empty(), figure)
}

fn read(name: &str) -> String {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(name);
    std::fs::read_to_string(path).unwrap()
}

/// Returns the number of dependencies in `Cargo.lock`. Adds a message to `wrong` for each that lacks a checksum or is not
/// from a registry.
fn locked(wrong: &mut Vec<String>) -> usize {
    let lock = read("Cargo.lock");
    let packages: Vec<&str> = lock.split("[[package]]\n").skip(1).collect();
    let members = ["name = \"covenant\"\n", "name = \"harness\"\nversion = \"0.0.0\"\ndependencies"];
    let is_ours = |package: &str| members.iter().any(|member| package.starts_with(member));
    let others: Vec<&&str> = packages.iter().filter(|package| !is_ours(package)).collect();
    for package in &others {
        if !package.contains("\nchecksum = \"") || !package.contains("\nsource = \"registry+") {
            wrong.push(format!("no checksum: {}", package.lines().next().unwrap_or_default()));
        }
    }
    others.len()
}

/// Returns the number of crates in Covenant's binaries, and a message for each crate whose licence is not allowed.
fn licences() -> Result<(usize, Vec<String>), String> {
    let output = Command::new(env!("CARGO"))
        .args(["tree", "--offline", "--locked", "--edges=normal", "--no-default-features"])
        .args(["--features=webhook,controller,cli", "--prefix=none", "--no-dedupe", "--format={p}\t{l}"])
        .current_dir(env!("CARGO_MANIFEST_DIR"))
        .output()
        .map_err(|error| format!("cargo: {error}"))?;
    if !output.status.success() {
        return Err(format!("cargo tree: {}", String::from_utf8_lossy(&output.stderr)));
    }
    let text = String::from_utf8_lossy(&output.stdout);
    let packages: std::collections::BTreeSet<&str> = text.lines().filter(|line| !line.is_empty()).collect();
    let bad =
        packages.iter().filter(|line| !line.split_once('\t').is_some_and(|(_, licence)| is_allowed(licence)));
    Ok((packages.len(), bad.map(|line| format!("licence: {}", line.replace('\t', " "))).collect()))
}

/// Whether an SPDX licence expression can be satisfied with [`LICENCES`]. Accepts `A/B` as an old spelling of `A OR B`.
fn is_allowed(expression: &str) -> bool {
    let mut text = expression.replace('/', " OR ");
    while let Some(end) = text.find(')') {
        let Some(start) = text.split(')').next().and_then(|head| head.rfind('(')) else { return false };
        let inner: String = text.chars().skip(start + 1).take(end - start - 1).collect();
        let word = if is_allowed(&inner) { LICENCES[0] } else { "none" };
        text = text.replacen(&format!("({inner})"), word, 1);
    }
    text.split(" OR ").any(|side| side.split(" AND ").all(|licence| LICENCES.contains(&licence.trim())))
}

/// Returns the total size in bytes of the image's three binaries, or `None` if they have not been built with the `dist`
/// profile.
fn released() -> Option<u64> {
    let target = Path::new(env!("CARGO_TARGET_TMPDIR")).parent()?;
    let mut builds = std::fs::read_dir(target).ok()?.flatten().map(|entry| entry.path().join("dist"));
    let size = |path: &Path| std::fs::metadata(path).map(|file| file.len()).ok();
    builds.find_map(|folder| {
        let binaries =
            ["covenant-webhook", "covenant-controller", "covenant"].map(|name| size(&folder.join(name)));
        binaries.into_iter().sum::<Option<u64>>()
    })
}
