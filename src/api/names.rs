//! Every name that other tools, people and later versions rely on: groups, finalizers, labels, annotations, Leases.
//!
//! Only constants live here. A name once released is never changed.

/// API group of `SecretContract`.
pub const SECRETS_GROUP: &str = "secrets.codepop.tech";
/// API group of the three PostgreSQL kinds.
pub const DATABASE_GROUP: &str = "database.ayatori.ddupan.top";
/// The version that all four kinds are served and stored in.
pub const VERSION: &str = "v1alpha1";

/// Field manager of everything that Covenant writes, and the name of the controller's election Lease.
pub const CONTROLLER: &str = "covenant-controller";
/// Name of the webhook's Deployment, Service and service account.
pub const WEBHOOK: &str = "covenant-webhook";
/// Namespace that Covenant is installed in unless a flag says otherwise.
pub const NAMESPACE: &str = "covenant-system";

/// Covenant sets it on a `PostgreSQLTenant`. It delays deletion until the delivered Secret is removed and the database
/// is released.
pub const TENANT_FINALIZER: &str = "database.ayatori.ddupan.top/tenant-release";
/// Covenant sets it on a `PostgreSQLDatabase`. It delays deletion while the database is in use and, with reclaimPolicy
/// Delete, until the database is dropped.
pub const DATABASE_FINALIZER: &str = "database.ayatori.ddupan.top/database-protection";
/// Covenant sets it on a `PostgreSQLInstance`. It delays deletion while a Database or an unbound Tenant refers to the
/// Instance.
pub const INSTANCE_FINALIZER: &str = "database.ayatori.ddupan.top/instance-protection";

/// Lease that elects the controller's leader.
pub const ELECTION_LEASE: &str = CONTROLLER;
/// Start of the name of a Lease that claims a physical database or role. The first 40 hexadecimal digits of the
/// SHA-256 of `v1\0<database|role>\0<Instance UID>\0<name>` follow.
pub const CLAIM_LEASE_PREFIX: &str = "covenant-claim-";
/// Covenant sets it on the Leases that reserve a database or role name on an Instance. The value is [`CLAIM_DATABASE`]
/// or [`CLAIM_ROLE`].
pub const CLAIM_LABEL: &str = "database.ayatori.ddupan.top/claim";
/// Value of [`CLAIM_LABEL`] on the claim of a database.
pub const CLAIM_DATABASE: &str = "database";
/// Value of [`CLAIM_LABEL`] on the claim of a role.
pub const CLAIM_ROLE: &str = "role";
/// Covenant sets it on claim Leases and stored credentials: the name of the `PostgreSQLDatabase` that they belong to.
/// It is used for lookup only; ownership is decided by UID.
pub const DATABASE_NAME_ANNOTATION: &str = "database.ayatori.ddupan.top/database-name";

/// An administrator sets it on a `PostgreSQLInstance` to accept a different server at the endpoint (reason
/// InstanceIdentityChanged). The value is the new server's system identifier.
pub const CONFIRMED_SERVER_ANNOTATION: &str = "database.ayatori.ddupan.top/confirmed-system-identifier";

/// An administrator sets it on a `PostgreSQLDatabase` after its `PostgreSQLInstance` was deleted and recreated, to confirm
/// that the new Instance is the database's server. The value is the new Instance's UID.
pub const CONFIRMED_INSTANCE_ANNOTATION: &str = "database.ayatori.ddupan.top/confirmed-instance-uid";

/// You set it to request a new password. Any value that differs from the last one carried out is a request, also an older
/// value. On a `PostgreSQLTenant` it needs `spec.rotation`, and the old login keeps working during the overlap.
/// On a `PostgreSQLDatabase` the old password stops working at once.
pub const ROTATE_ANNOTATION: &str = "database.ayatori.ddupan.top/rotate";

/// You set it on a `PostgreSQLTenant` or `PostgreSQLDatabase` when a password has leaked. Any value that differs from the
/// last one carried out replaces the password at once and ends all sessions.
pub const REVOKE_ANNOTATION: &str = "database.ayatori.ddupan.top/revoke";

/// An administrator sets it on a recreated `PostgreSQLDatabase`, for example after a restore from backup, to take over the
/// database and role of an earlier one. The value is the earlier Database's UID, which is in the comment on the role and in
/// the Conflict message.
pub const FORMER_UID_ANNOTATION: &str = "database.ayatori.ddupan.top/former-uid";

/// An administrator sets it on a `PostgreSQLDatabase` whose drop is blocked or whose server is gone for good, so that
/// deletion can finish without the drop. It needs the verb `reopen`. Any value counts, so a typo cannot cause a drop.
pub const ABANDON_ANNOTATION: &str = "database.ayatori.ddupan.top/abandon";

/// An administrator sets it on a Released `PostgreSQLDatabase` to give a team its data back after its Tenant was deleted and
/// created again. The new Tenant must have the same namespace and name, and gets the database with its password. It needs the
/// verb `reopen`. Any value counts, and Covenant removes the annotation.
pub const HAND_BACK_ANNOTATION: &str = "database.ayatori.ddupan.top/hand-back";

/// An administrator sets it on an imported `PostgreSQLDatabase` to accept a database that was recreated on the server, for
/// example from a dump. The value is the new database's OID.
pub const CONFIRMED_DATABASE_ANNOTATION: &str = "database.ayatori.ddupan.top/confirm-database";

/// The namespace that keeps the credentials of all databases.
pub const CREDENTIALS_NAMESPACE: &str = "covenant-credentials";

/// Covenant sets it to [`MANAGED_BY`] on objects that it creates, such as Secrets, Leases and Databases.
pub const MANAGED_BY_LABEL: &str = "app.kubernetes.io/managed-by";
/// Value of [`MANAGED_BY_LABEL`].
pub const MANAGED_BY: &str = "covenant";
/// The annotations that keep Argo CD and Flux from deleting an object.
pub(crate) const NO_PRUNE_ANNOTATIONS: [(&str, &str); 2] = [
    ("argocd.argoproj.io/sync-options", "Prune=false,Delete=false"),
    ("kustomize.toolkit.fluxcd.io/prune", "disabled"),
];
/// Covenant sets it on a Database that it creates for a Tenant, and on the delivered Secret or ExternalSecret: the
/// Tenant's UID.
pub const TENANT_UID_LABEL: &str = "database.ayatori.ddupan.top/tenant-uid";
/// Covenant sets it on delivered Secrets and stored credentials: the UID of the `PostgreSQLDatabase`.
pub const DATABASE_UID_LABEL: &str = "database.ayatori.ddupan.top/database-uid";
/// Covenant sets it on a delivered Secret. It lists the labels and annotations that came from `spec.delivery`, so that
/// Covenant can remove them later.
pub const DELIVERED_METADATA_ANNOTATION: &str = "database.ayatori.ddupan.top/delivered-metadata";

/// Name prefix of a `PostgreSQLDatabase` created for a Tenant; the Tenant's UID follows.
pub const TENANT_DATABASE_PREFIX: &str = "tenant-";
/// End of the name of the `ExternalSecret` delivered to a tenant: `<instance>-<tenant>-postgresql`.
pub const DELIVERY_SUFFIX: &str = "postgresql";

/// You or your rotation tool set it on a Secret: the RFC 3339 time of the last rotation. A contract's `rotation.maxAge`
/// counts from it, unless the contract names another annotation. Covenant sets it on the Secrets that it delivers.
pub const ROTATED_AT_ANNOTATION: &str = "secrets.codepop.tech/rotated-at";
/// Covenant sets it on a delivered Secret to the time when the previous password stopped working, after `revoke`, or `rotate`
/// on a Database. Running Pods can no longer log in then, so a contract with `restartOnChange` restarts them without its usual
/// delay.
pub const REVOKED_AT_ANNOTATION: &str = "secrets.codepop.tech/revoked-at";
/// Covenant sets it on a pod template to restart the workload (`rotation.restartOnChange`). The value is the time when
/// the Secret changed.
pub const SECRET_CHANGED_ANNOTATION: &str = "secrets.codepop.tech/secret-changed-at";
/// You set it to `"true"` on a pod template to inject the variables of the contracts in [`CONTRACTS_ANNOTATION`].
/// `"false"` turns injection off; with any other value the Pods are rejected.
pub const INJECT_LABEL: &str = "secrets.codepop.tech/inject";
/// You set it on a pod template, together with the label [`INJECT_LABEL`]: a comma-separated list of the contracts
/// whose variables are injected.
pub const CONTRACTS_ANNOTATION: &str = "secrets.codepop.tech/contracts";
/// Secret with the HMAC key for the fingerprints in contracts' status.
pub const FINGERPRINT_SECRET: &str = "covenant-fingerprint";

/// Virtual verb on `postgresqldatabases`: may write `spec.tenantRef` where there is none.
#[deprecated(note = "the admission policies check this verb; write \"bind\"")]
pub const BIND_VERB: &str = "bind";
/// Virtual verb on `postgresqldatabases`: may remove `spec.tenantRef` from a released database.
#[deprecated(note = "the admission policies check this verb; write \"reopen\"")]
pub const REOPEN_VERB: &str = "reopen";

/// Covenant sets it on a stored credential: the system identifier of the database's server.
pub const SYSTEM_IDENTIFIER_ANNOTATION: &str = "database.ayatori.ddupan.top/system-identifier";
/// Covenant sets it on a stored credential: the OID of the database.
pub const DATABASE_OID_ANNOTATION: &str = "database.ayatori.ddupan.top/database-oid";
/// Covenant sets it on a stored credential: the OID of the login role.
pub const ROLE_OID_ANNOTATION: &str = "database.ayatori.ddupan.top/role-oid";
/// Covenant sets it on a stored credential: the latest request for a new password, whether complete or in progress.
pub const ROTATION_REQUEST_ANNOTATION: &str = "database.ayatori.ddupan.top/rotation-request";
/// Covenant sets it on a stored credential: its internal rotation state, as JSON.
pub const ROTATION_STATE_ANNOTATION: &str = "database.ayatori.ddupan.top/rotation-state";

/// Secret with the CA that signs the webhook's certificate, if the controller manages that certificate.
pub const AUTHORITY_SECRET: &str = "covenant-webhook-ca";
/// Secret that holds the webhook's certificate and key.
pub const WEBHOOK_SECRET: &str = "covenant-webhook-tls";
/// Name of the `ValidatingWebhookConfiguration`, and of the `MutatingWebhookConfiguration` for injection.
pub const WEBHOOK_CONFIGURATION: &str = "covenant";
/// Webhook entry that validates creates and updates of contracts.
pub const CONTRACT_ENTRY: &str = "contract.secrets.codepop.tech";
/// Webhook entry that validates creates and updates of the PostgreSQL kinds.
pub const CLAIM_ENTRY: &str = "claim.database.ayatori.ddupan.top";
/// Webhook entry that validates deletions of Instances and Databases.
pub const PROTECT_ENTRY: &str = "protect.database.ayatori.ddupan.top";
/// All entries of the validating webhook configuration, in manifest order.
pub const WEBHOOK_ENTRIES: [&str; 3] = [CONTRACT_ENTRY, CLAIM_ENTRY, PROTECT_ENTRY];
/// The one entry of the `MutatingWebhookConfiguration`: creation of labelled Pods.
pub const INJECT_ENTRY: &str = "inject.secrets.codepop.tech";

/// The DNS name of the webhook's Service in `namespace`. The serving certificate must cover it.
pub fn webhook_host(namespace: &str) -> String {
    format!("{WEBHOOK}.{namespace}.svc")
}
