//! Typed views of stored objects, through which the commands read them.

mod object;
mod target;
#[cfg(test)]
mod tests;

pub(crate) use self::object::{DatabaseView, TenantView, View, status_of};
pub(crate) use self::target::Target;
