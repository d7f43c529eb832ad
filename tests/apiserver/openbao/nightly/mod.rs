//! Long tests with Vault.

mod crashes;
mod tenants;
