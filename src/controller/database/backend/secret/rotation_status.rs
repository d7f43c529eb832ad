//! Describes the delivered login for the Tenant's status.

use crate::api::postgresql_tenant::rotation::{LoginStatus, Requests};
use crate::controller::database::credentials::Credential;
use crate::controller::database::duties::{ClusterView, Scope};
use crate::controller::database::rotation::Method;
use crate::objects::{Database, Tenant};
use crate::process::clock;
use crate::rules::conditions::time;

/// Computes two parts of the Tenant's status. The first says which `rotate` and `revoke` requests on the Database are done.
/// The second is `status.login`.
pub(super) fn rotation_status(
    tenant: &Tenant,
    database: &Database,
    credential: &Credential,
) -> (Requests, Option<Box<LoginStatus>>) {
    // The stored rotation state, without the requests of a former Tenant.
    let rotation = ClusterView::new(database, Some(tenant), Scope::Access, clock::now())
        .rotation(Some(&credential.rotation));
    let is_resetting = credential.next.is_some() && matches!(rotation.method, Method::Reset { .. });
    let (done_on_database, done_on_tenant) = if is_resetting {
        // The stored credential marks a request as done when the password reset begins, which is too early to report it.
        // So repeat what the Tenant's status already says.
        (tenant.status.answered_of_database(), tenant.status.answered())
    } else {
        let done_in_database_status = database.status.answered();
        (rotation.database.or(&done_in_database_status), rotation.tenant.clone())
    };

    let overlap = rotation.overlap.as_ref();
    // Covenant never changes the password of an imported database.
    let policy = if database.is_import() { None } else { tenant.rotation };
    let due = policy.and_then(|policy| policy.due_time(credential.changed_at));
    let login = LoginStatus {
        username: credential.username.clone(),
        previous_username: overlap.map(|overlap| overlap.previous.clone()),
        delivered_time: overlap.and_then(|overlap| overlap.delivered_at).map(time),
        next_rotation_time: due.map(time),
        request: done_on_tenant.rotate,
        revoked: done_on_tenant.revoke,
    };

    // Without `spec.rotation`, omit `status.login` if it would only repeat the owner role's name.
    let plain = LoginStatus { username: database.login_role.clone(), ..LoginStatus::default() };
    if tenant.rotation.is_none() && login == plain {
        return (done_on_database, None);
    }
    (done_on_database, Some(Box::new(login)))
}
