//! The former items of `binding`.

pub use crate::controller::database::objects::{
    Database, Instance, Metadata, ObjectKey, Resource, Target, Tenant, tenant_key,
};
