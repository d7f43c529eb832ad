//! Tests Covenant's ValidatingAdmissionPolicies on a real API server. They decide, for example, who may create a contract,
//! who may set or remove a Database's `tenantRef`, and when its reclaim policy may change.

mod contract_author;
mod database;
mod required_keys;
mod rotation_policy;
mod tenant_delivery;
mod tenant_grants;
mod use_policy;
