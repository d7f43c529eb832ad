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

/// Finalizer on a `PostgreSQLTenant`: its delivery is removed and its database released before it goes.
pub const TENANT_FINALIZER: &str = "database.ayatori.ddupan.top/tenant-release";
/// Finalizer on a `PostgreSQLDatabase`: a database in use is not forgotten, and Delete is carried out.
pub const DATABASE_FINALIZER: &str = "database.ayatori.ddupan.top/database-protection";
/// Finalizer on a `PostgreSQLInstance`: it stays while a database or an unbound tenant refers to it.
pub const INSTANCE_FINALIZER: &str = "database.ayatori.ddupan.top/instance-protection";

/// Lease that elects the controller's leader.
pub const ELECTION_LEASE: &str = CONTROLLER;
/// Start of the name of a Lease that claims a physical database or role. The first 40 hexadecimal digits of the
/// SHA-256 of `v1\0<database|role>\0<Instance UID>\0<name>` follow.
pub const CLAIM_LEASE_PREFIX: &str = "covenant-claim-";
/// Label on a claim Lease: [`CLAIM_DATABASE`] or [`CLAIM_ROLE`].
pub const CLAIM_LABEL: &str = "database.ayatori.ddupan.top/claim";
/// Value of [`CLAIM_LABEL`] on the claim of a database.
pub const CLAIM_DATABASE: &str = "database";
/// Value of [`CLAIM_LABEL`] on the claim of a role.
pub const CLAIM_ROLE: &str = "role";
/// Annotation on a claim Lease and on a credential: the name of the `PostgreSQLDatabase` that it is for. A name only
/// locates; the Database is identified by its UID.
pub const DATABASE_NAME_ANNOTATION: &str = "database.ayatori.ddupan.top/database-name";

/// Annotation on a `PostgreSQLInstance` by which an administrator confirms that another server than the one on record may be
/// trusted: that server's system identifier.
pub const CONFIRMED_SERVER_ANNOTATION: &str = "database.ayatori.ddupan.top/confirmed-system-identifier";

/// Annotation on a `PostgreSQLDatabase` by which an administrator confirms that a `PostgreSQLInstance` that was deleted and
/// created again stands for the server that the database is on: that Instance's UID.
pub const CONFIRMED_INSTANCE_ANNOTATION: &str = "database.ayatori.ddupan.top/confirmed-instance-uid";

/// Annotation that asks for a new password, by any value that it did not have before. On a `PostgreSQLDatabase` the old one stops
/// working at once. On a `PostgreSQLTenant` with `spec.rotation` it works as long as it is needed.
pub const ROTATE_ANNOTATION: &str = "database.ayatori.ddupan.top/rotate";

/// Annotation on a `PostgreSQLTenant` or a `PostgreSQLDatabase` for a leaked password: any new value ends all sessions, and
/// replaces the password at once.
pub const REVOKE_ANNOTATION: &str = "database.ayatori.ddupan.top/revoke";

/// Annotation on a `PostgreSQLDatabase` by which an administrator says which database on the server it stands for, after the
/// cluster was restored from a backup or the database was: the UID that the comment on the role has.
pub const FORMER_UID_ANNOTATION: &str = "database.ayatori.ddupan.top/former-uid";

/// Annotation on a `PostgreSQLDatabase` that is to be dropped on a server that will not come back: the database is left where it
/// is. Any value counts, so that a mistyped one never costs data.
pub const ABANDON_ANNOTATION: &str = "database.ayatori.ddupan.top/abandon";

/// Annotation on a Released `PostgreSQLDatabase` that gives it to the waiting Tenant with the namespace and name of its former
/// one. Any value counts. The controller removes it.
pub const HAND_BACK_ANNOTATION: &str = "database.ayatori.ddupan.top/hand-back";

/// Annotation on an imported `PostgreSQLDatabase` whose database was created again, as when a dump is restored: the OID of the
/// new database.
pub const CONFIRMED_DATABASE_ANNOTATION: &str = "database.ayatori.ddupan.top/confirm-database";

/// The namespace that keeps the credentials of all databases.
pub const CREDENTIALS_NAMESPACE: &str = "covenant-credentials";

/// Label on every object that Covenant creates.
pub const MANAGED_BY_LABEL: &str = "app.kubernetes.io/managed-by";
/// Value of [`MANAGED_BY_LABEL`].
pub const MANAGED_BY: &str = "covenant";
/// The annotations that keep Argo CD and Flux from deleting an object.
pub(crate) const NO_PRUNE_ANNOTATIONS: [(&str, &str); 2] = [
    ("argocd.argoproj.io/sync-options", "Prune=false,Delete=false"),
    ("kustomize.toolkit.fluxcd.io/prune", "disabled"),
];
/// Label on a database made for a tenant, and on what is delivered to it: the tenant's UID.
pub const TENANT_UID_LABEL: &str = "database.ayatori.ddupan.top/tenant-uid";
/// Label on what is delivered to a tenant: the UID of its `PostgreSQLDatabase`.
pub const DATABASE_UID_LABEL: &str = "database.ayatori.ddupan.top/database-uid";
/// On a delivered Secret: the labels and annotations that came from `spec.delivery`, so that they can be removed again.
pub const DELIVERED_METADATA_ANNOTATION: &str = "database.ayatori.ddupan.top/delivered-metadata";

/// Start of the name of a `PostgreSQLDatabase` that is made for a tenant; the tenant's UID follows.
pub const TENANT_DATABASE_PREFIX: &str = "tenant-";
/// End of the name of the `ExternalSecret` delivered to a tenant: `<instance>-<tenant>-postgresql`.
pub const DELIVERY_SUFFIX: &str = "postgresql";

/// Annotation on a Secret that says when its content was last rotated, where a contract names no other.
pub const ROTATED_AT_ANNOTATION: &str = "secrets.codepop.tech/rotated-at";
/// Annotation on a delivered Secret whose password replaced one that stopped working at once: when that was.
pub const REVOKED_AT_ANNOTATION: &str = "secrets.codepop.tech/revoked-at";
/// Annotation on a pod template by which the controller restarts a workload: when the Secret changed.
pub const SECRET_CHANGED_ANNOTATION: &str = "secrets.codepop.tech/secret-changed-at";
/// Label on a pod template that turns injection on: `"true"`.
pub const INJECT_LABEL: &str = "secrets.codepop.tech/inject";
/// Annotation on a pod template: the contracts whose variables are injected, separated by commas.
pub const CONTRACTS_ANNOTATION: &str = "secrets.codepop.tech/contracts";
/// Secret that holds the key of the fingerprints in the status of contracts.
pub const FINGERPRINT_SECRET: &str = "covenant-fingerprint";

/// Virtual verb on `postgresqldatabases`: may write `spec.tenantRef` where there is none.
#[deprecated(note = "the admission policies check this verb; write \"bind\"")]
pub const BIND_VERB: &str = "bind";
/// Virtual verb on `postgresqldatabases`: may remove `spec.tenantRef` from a released database.
#[deprecated(note = "the admission policies check this verb; write \"reopen\"")]
pub const REOPEN_VERB: &str = "reopen";

/// Annotation on a database's credential: the system identifier of the server that the database is on.
pub const SYSTEM_IDENTIFIER_ANNOTATION: &str = "database.ayatori.ddupan.top/system-identifier";
/// Annotation on a database's credential: the OID of the database.
pub const DATABASE_OID_ANNOTATION: &str = "database.ayatori.ddupan.top/database-oid";
/// Annotation on a database's credential: the OID of the login role.
pub const ROLE_OID_ANNOTATION: &str = "database.ayatori.ddupan.top/role-oid";
/// Annotation on a database's credential: the request for a new password that was answered last, or is being answered.
pub const ROTATION_REQUEST_ANNOTATION: &str = "database.ayatori.ddupan.top/rotation-request";
/// Annotation on a database's credential: the rest of what is known about its rotations, as JSON.
pub const ROTATION_STATE_ANNOTATION: &str = "database.ayatori.ddupan.top/rotation-state";

/// Secret that holds the authority of the webhook's certificate, where the controller is that authority.
pub const AUTHORITY_SECRET: &str = "covenant-webhook-ca";
/// Secret that holds the webhook's certificate and key.
pub const WEBHOOK_SECRET: &str = "covenant-webhook-tls";
/// Name of the `ValidatingWebhookConfiguration`, and of the `MutatingWebhookConfiguration` for injection.
pub const WEBHOOK_CONFIGURATION: &str = "covenant";
/// Entry of the configuration: creation and change of contracts.
pub const CONTRACT_ENTRY: &str = "contract.secrets.codepop.tech";
/// Entry of the configuration: creation and change of the PostgreSQL kinds.
pub const CLAIM_ENTRY: &str = "claim.database.ayatori.ddupan.top";
/// Entry of the configuration: deletion of Instances and Databases.
pub const PROTECT_ENTRY: &str = "protect.database.ayatori.ddupan.top";
/// Every entry of the webhook configuration that leads to the webhook, in the order of shipping.
pub const WEBHOOK_ENTRIES: [&str; 3] = [CONTRACT_ENTRY, CLAIM_ENTRY, PROTECT_ENTRY];
/// The one entry of the `MutatingWebhookConfiguration`: creation of labelled Pods.
pub const INJECT_ENTRY: &str = "inject.secrets.codepop.tech";

/// The name that API servers ask for when they call the webhook's Service in `namespace`. Its certificate must cover it.
pub fn webhook_host(namespace: &str) -> String {
    format!("{WEBHOOK}.{namespace}.svc")
}
