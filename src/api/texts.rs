//! The validation messages of the PostgreSQL kinds. The CRDs' CEL rules, the webhook and the CLI share them, so that an
//! error reads the same wherever it is found.

use super::Message;

/// The pattern for database and role names.
pub const IDENTIFIER: &str = "^[a-z][a-z0-9_]{0,62}$";
/// The built-in databases of every server.
pub const RESERVED_DATABASES: &[&str] = &["postgres", "template0", "template1"];
/// Reserved role names, in addition to all that begin with `pg_`.
pub const RESERVED_ROLES: &[&str] = &["none", "public"];

/// Both sources of a Tenant are set.
pub const NOT_BOTH_SOURCES: Message = Message::new(
    "may not be set together with provision",
    "keep provision for a new database, or databaseRef for an existing one",
);
/// No source of a Tenant is set.
pub const ONE_SOURCE: &str = "must have provision for a new database, or databaseRef for an existing one";
/// The names of Instance and Tenant are too long together.
pub const DELIVERED_NAME: &str = "must have at most 241 characters together with the name of the Tenant, because the delivered object is named '<instance>-<tenant>-postgresql'; use a shorter name for one of them";
/// A text is not the name of a locale.
pub const LOCALE_NAME: &str =
    "must be the name of a locale: letters, digits, '_', '.', '@' and '-' (e.g. 'C', 'en_US.UTF-8')";
/// An import has a setting that only applies to a database that Covenant creates.
pub const IMPORT_FORBIDS_SETTINGS: Message = Message::new(
    "may not be set with source Import, because Covenant does not change an imported database",
    "remove it",
);
/// An extension name is invalid.
pub const EXTENSION_NAME: &str = "must be the name of an extension: letters, digits and '_', with single '-' between them (e.g. 'pg_trgm', 'uuid-ossp')";
/// An import has no credential.
pub const IMPORT_NEEDS_A_CREDENTIAL: &str =
    "source Import needs the location of the existing credential: set mount and path";
/// `credentialRef` is set with source Provision.
pub const PROVISION_FORBIDS_A_CREDENTIAL: Message = Message::new(
    "may not be set with source Provision, which creates its own credential",
    "remove it, or use source Import for a database that exists",
);
/// A mount or path has an empty, `.` or `..` segment.
pub const PLAIN_SEGMENTS: &str = "must not begin or end with '/', nor hold an empty segment, '.' or '..'";
/// A mount or path holds characters that mean something in a URL.
pub const PLAIN_CHARACTERS: &str = "must not hold '%', '?', '#', a backslash or a control character: it is written as it is, without escapes";
/// A path begins with the store's own prefix.
pub const LOGICAL_PATH: &str = "must be the path inside the mount as people write it, without the store's own 'data/' or 'metadata/' in front";
/// `host` is not a DNS name.
pub const HOST_IS_A_DNS_NAME: &str = "must be a DNS name in lower case: labels of at most 63 letters, digits and '-', joined by '.', without a dot at the end (e.g. 'db.example.com')";
/// A host is an address.
pub const HOST_IS_NOT_AN_ADDRESS: &str = "must be a DNS name whose last label is not all digits; an address belongs in hostaddr, or needs addressPolicy Resolve";
/// An endpoint with the policy Pinned has no address.
pub const PINNED_NEEDS_HOSTADDR: &str =
    "set the server's IP address, or set addressPolicy to Resolve to look up host at each connection";
/// An endpoint with the policy Resolve has an address.
pub const RESOLVE_FORBIDS_HOSTADDR: Message =
    Message::new("may not be set with addressPolicy Resolve, which looks up host", "remove one of them");
/// `hostaddr` is not an IP address.
pub const HOSTADDR_IS_AN_ADDRESS: &str =
    "must be one IPv4 or IPv6 address, without brackets, port or zone (e.g. '192.0.2.10' or '2001:db8::10')";
/// A database name is too long for PostgreSQL, or contains a NUL.
pub const FITS_THE_SERVER: &str = "must have at most 63 bytes, none of them zero";
/// A namespace name is invalid.
pub const NAMESPACE_NAME: &str = "must be the name of a namespace: lower-case letters, digits and '-', beginning and ending with a letter or digit";
/// A Secret key is invalid.
pub const SECRET_KEY: &str =
    "must be a key of a Secret: letters, digits, '-', '_' and '.', neither '.' nor beginning with '..'";

/// An update would move a Tenant to another database.
pub const FROZEN_TARGET: Message = Message::new(
    "cannot be changed once binding has begun: a Tenant never moves to another database",
    "create a new Tenant instead",
);
/// An update would rename a Tenant's Secret.
pub const FROZEN_SECRET_NAME: Message = Message::new(
    "cannot be changed once binding has begun: workloads would lose the Secret",
    "create a new Tenant instead",
);
/// An update removes installed extensions; their list follows.
pub const EXTENSIONS_STAY: &str = "extensions that are installed cannot be removed; put back";
/// An update would move a Database to another Instance.
pub const INSTANCE_IS_IMMUTABLE: Message =
    Message::new("is immutable: a Database never moves to another Instance", "");
/// An update changes a binding.
pub const TENANT_COMES_AND_GOES_WHOLE: &str =
    "may be set where there is none and removed as a whole, but never changed";
/// An update would point a Database at another database.
pub const FROZEN_DATABASE: Message = Message::new(
    "cannot be changed once the database was observed on its server or bound",
    "create a new PostgreSQLDatabase for another database",
);
/// An update changes an immutable field of an observed or bound Database.
pub const FROZEN_FIELD: Message =
    Message::new("cannot be changed once the database was observed on its server or bound", "");
/// An update would move the credential.
pub const FROZEN_CREDENTIAL: Message = Message::new(
    "cannot be changed once the database was observed on its server or bound",
    "rotate the credential in its place",
);
/// An update changes the reclaim policy too late.
pub const FROZEN_POLICY: Message =
    Message::new("cannot be changed while the database is being released", "it can be once it was re-opened");
/// A database on the server belongs to another claim. This and the next ones are short enough for a warning with its field.
pub const DATABASE_IS_TAKEN: Message =
    Message::new("is taken on this Instance by another claim", "choose another name");
/// A role on the server belongs to another claim.
pub const ROLE_IS_TAKEN: Message =
    Message::new("is taken on this Instance by another claim", "choose another role");
/// A database on the server is still held for a deleted or terminating claim.
pub const DATABASE_IS_STILL_HELD: Message =
    Message::new("is still held by a former claim", "choose another name or have that one deleted");
/// A role on the server is still held for a deleted or terminating claim.
pub const ROLE_IS_STILL_HELD: Message =
    Message::new("is still held by a former claim", "choose another role or have that one deleted");
/// A name on the server belongs to the database of a former Tenant with the same namespace and name.
pub const KEPT_FROM_FORMER_TENANT: Message = Message::new(
    "belongs to the PostgreSQLDatabase of a former tenant of this name",
    "the tenant's status will show how to get the database back or to free the name",
);
/// A credential's location belongs to another claim.
pub const CREDENTIAL_IS_TAKEN: Message =
    Message::new("is the location of another Database's credential", "each needs its own");
/// A Secret is delivered to another Tenant.
pub const SECRET_IS_TAKEN: Message =
    Message::new("is delivered to another Tenant in this namespace", "set another secretName");
/// Another Instance and Tenant pair produces the same `<instance>-<tenant>-postgresql` name.
pub const DELIVERY_IS_TAKEN: Message =
    Message::new("is taken in this namespace by another Tenant", "rename this one");
/// The database that an Instance is to connect to belongs to a claim.
pub const OWN_DATABASE_IS_TAKEN: Message =
    Message::new("is the database of a claim on this Instance", "connect to another one");
/// A name is the database that the administrator connects to.
pub const INSTANCE_OWN_DATABASE: &str =
    "must not be the database that the Instance itself connects to (its endpoint.database)";

/// A Database is missing, unverified, bound or released: one text for all, so that names cannot be probed.
pub const CANNOT_BE_BOUND: Message =
    Message::new("cannot be bound now: it does not exist, is not verified, or is not free", "");

/// A database or role name is invalid; a suggestion may follow.
pub fn identifier() -> String {
    format!("must match {IDENTIFIER}")
}

/// The Tenant's name is not valid as the default database or role name; a suggestion may follow.
pub fn default_name() -> String {
    format!(
        "the default, the name of the Tenant, cannot be used; set a name that matches {IDENTIFIER} and is not reserved"
    )
}

/// The name of a referenced object of `kind` is invalid.
pub fn dns_subdomain(kind: &str) -> String {
    format!(
        "must be the name of a {kind}: lower-case letters, digits, '-' and '.', beginning and ending with a letter or \
         digit"
    )
}

/// A database's name is one of [`RESERVED_DATABASES`].
pub fn database_not_reserved() -> String {
    format!("must not be a database that the server has for itself: {}", quoted(RESERVED_DATABASES))
}

/// A role's name is reserved.
pub fn role_not_reserved() -> String {
    format!(
        "must not be a role name that PostgreSQL keeps for itself: {}, or one that begins with 'pg_'",
        quoted(RESERVED_ROLES)
    )
}

/// Quotes the words and joins them with commas.
fn quoted(words: &[&str]) -> String {
    format!("'{}'", words.join("', '"))
}
