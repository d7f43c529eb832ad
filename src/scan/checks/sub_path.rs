//! `SubPathNotFound`: a container mounts a file that its volume does not have. The kubelet then mounts an empty folder.

use super::Scope;
use crate::go::quote::quote_bounded;
use crate::rules::text::first_of;
use crate::scan::collect::paths::UnlistedSubPath;
use crate::scan::collect::row::row_of;
use crate::scan::{Finding, ScanReason, User, redact};

/// The maximum number of files listed in one message.
const MAX_LISTED: usize = 6;

pub(super) fn check(&Scope { facts, rows, .. }: &Scope<'_>) -> Vec<Finding> {
    let finding =
        |user: &User, UnlistedSubPath { container, path, secret, listed, whole }: &UnlistedSubPath| {
            let mut files: Vec<_> = listed.iter().map(|file| quote_bounded(file)).collect();
            for secret in whole {
                let keys = row_of(rows, secret).filter(|row| row.lacks(path))?.keys.as_ref()?;
                files.extend(keys.iter().map(|key| quote_bounded(redact::key(key))));
            }

            let summary = format!(
                "in {}, container {} mounts the subPath {} of a volume with {secret}, whose files are only {}. It gets an \
             empty folder instead",
                user.object,
                quote_bounded(container),
                quote_bounded(path),
                first_of(files.into_iter(), MAX_LISTED),
            );
            let remedy = "set subPath to one of those files; with items, that is the path, not the key";
            Some(
                Finding::warning(ScanReason::SubPathNotFound, &user.object, summary, remedy)
                    .about(secret, None),
            )
        };

    let pods = facts.users.with_pod_details();
    pods.flat_map(|(user, pod)| pod.sub_paths.iter().filter_map(move |path| finding(user, path))).collect()
}
