//! Detects likely mistakes in how a container uses the Secret. They are reported as notes, which do not affect the
//! condition's status.

use std::collections::HashMap;

use super::Declared;
use super::files::secrets;
use super::message::NAMES;
use super::start::Variables;
use crate::go::quote::quote_bounded;
use crate::rules::facts::{Container, EnvFromSource, EnvSource, PodTemplate, SecretFacts, Volume};
use crate::rules::text::listed;

/// The file mode bits for read access by group and others. Without them, only root can read a mounted file.
const READABLE: i64 = 0o044;

/// Warns about non-UTF-8 values that are used as environment variables. Some kubelet releases then fail to start the
/// container.
pub(super) fn not_utf_8(variables: &Variables<'_>, secret: &SecretFacts) -> Option<String> {
    let is_text = |key: &str| secret.value(key).is_none_or(|value| std::str::from_utf8(value).is_ok());
    let mut keys: Vec<&str> = variables.set.values().flatten().copied().filter(|key| !is_text(key)).collect();
    if keys.is_empty() {
        return None;
    }
    keys.sort_unstable();
    keys.dedup();
    Some(format!(
        "the value of {} is not UTF-8 text, and as a variable it keeps the container from starting on nodes with \
         Kubernetes 1.34.0 to 1.34.8, 1.35.0 to 1.35.5 and 1.36.0 to 1.36.1 (kubernetes issue 139132)",
        listed(keys.into_iter(), NAMES)
    ))
}

/// Warns if a non-root container mounts Secret files that only root may read.
pub(super) fn unreadable_files(
    container: &Container,
    pod: &PodTemplate,
    declared: &Declared<'_>,
) -> Option<String> {
    unreadable_volume(container, pod, declared.secret).map(|volume| {
        let volume = quote_bounded(&volume.name);
        format!("only root may read the files of volume {volume}, but the container does not run as root: set fsGroup, or the file mode 0444")
    })
}

/// The first volume that a non-root container mounts, and in which only root may read files of `secret`.
pub(crate) fn unreadable_volume<'a>(
    container: &Container,
    pod: &'a PodTemplate,
    secret: &str,
) -> Option<&'a Volume> {
    if !container.non_root || pod.fs_group {
        return None;
    }
    let is_root_only = |mode: Option<i64>| mode.is_some_and(|mode| mode & READABLE == 0);
    let volumes = container.volume_mounts.iter().filter_map(|mount| pod.volume(&mount.name));
    volumes.into_iter().find(|volume| {
        secrets(&volume.source, secret).any(|source| match source.items.as_slice() {
            [] => is_root_only(source.mode),
            items => items.iter().any(|item| is_root_only(item.mode.or(source.mode))),
        })
    })
}

/// Warns about two mistakes with `$(NAME)` in `env` values: using a Secret's variable before it is defined, and putting a
/// value into a URI without percent-encoding.
pub(super) fn literals(container: &Container, declared: &Declared<'_>) -> Vec<String> {
    let mut first: HashMap<&str, usize> = HashMap::new();
    let mut of_secret: HashMap<&str, (usize, &str)> = HashMap::new();
    for (index, variable) in container.env.iter().enumerate() {
        first.entry(&variable.name).or_insert(index);
        if let EnvSource::SecretKey { name, key, .. } = &variable.source
            && name == declared.secret
        {
            of_secret.insert(&variable.name, (index, key));
        }
    }

    let mut notes = Vec::new();
    for (index, variable) in container.env.iter().enumerate() {
        let uses = variable.uses.iter().filter_map(|used| Some((used, *of_secret.get(used.name.as_str())?)));
        let mut early = Vec::new();
        let mut raw = Vec::new();

        for (used, (set, key)) in uses {
            let name = used.name.as_str();
            let is_set = first.get(name).is_some_and(|first| *first < index);
            if set > index && !is_set && !may_be_in_a_source(container, declared, name) {
                early.push(name);
            }
            if used.in_user_info
                && declared.content.and_then(|secret| secret.value(key)).is_some_and(needs_percent_encoding)
            {
                raw.push(key);
            }
        }

        let name = quote_bounded(&variable.name);
        if !early.is_empty() {
            let names = listed(early.into_iter(), NAMES);
            notes.push(format!(
                "environment variable {name} uses {names} before its definition in env, so $(…) is left unexpanded"
            ));
        }
        if !raw.is_empty() {
            let keys = listed(raw.into_iter(), NAMES);
            notes.push(format!(
                "environment variable {name} puts the value of {keys} into a URI, where some of its characters must be \
                 percent-encoded"
            ));
        }
    }
    notes
}

/// Whether one of the container's `envFrom` entries might set the variable `name`.
fn may_be_in_a_source(container: &Container, declared: &Declared<'_>, name: &str) -> bool {
    container.env_from.iter().any(|source| {
        let is_own = matches!(&source.source, EnvFromSource::Secret(secret) if secret == declared.secret);
        name.strip_prefix(source.prefix.as_str()).is_some_and(|key| !is_own || !declared.lacks(key))
    })
}

/// Whether a value has characters that are not allowed in a URI's userinfo (RFC 3986, section 3.2.1).
fn needs_percent_encoding(value: &[u8]) -> bool {
    !value.iter().all(|byte| byte.is_ascii_alphanumeric() || b"-._~!$&'()*+,;=:%".contains(byte))
}
