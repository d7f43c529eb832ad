//! Typed views of stored objects, through which the commands read them.

mod database;
mod object;
mod target;
mod tenant;
#[cfg(test)]
mod tests;

pub(crate) use self::database::DatabaseView;
pub(crate) use self::object::{View, status_of};
pub(crate) use self::target::Target;
pub(crate) use self::tenant::TenantView;
