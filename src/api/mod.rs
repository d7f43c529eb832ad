//! The API: the four kinds as types, their schemas and defaults, and all public names.
//!
//! Validation is in `rules`. Each kind has a module with the typed `…Spec` and `…Status` from which the schema is
//! generated, and `effective`, a lenient view of a raw object with defaults applied, which rules and controllers read.

pub mod cel;
pub mod conditions;
pub mod crd;
pub mod kind;
pub mod message;
pub mod names;
pub mod phases;
pub mod postgresql_database;
pub mod postgresql_instance;
pub mod postgresql_tenant;
pub mod raw;
pub mod refs;
pub mod secret_contract;
pub mod texts;
pub(crate) mod words;

pub use kind::Kind;
pub use message::Message;
pub use postgresql_database::PostgreSQLDatabase;
pub use postgresql_instance::PostgreSQLInstance;
pub use postgresql_tenant::PostgreSQLTenant;
pub use secret_contract::SecretContract;
