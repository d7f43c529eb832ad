//! Maps each reason of the Ready condition to a health status for deployment tools such as Argo CD. The health checks in
//! `manifests/recipes` are generated from this mapping.

/// Tells a deployment tool that waits for an object whether to continue, keep waiting, or fail. The variants are named as in
/// Argo CD.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Health {
    /// The condition is True.
    Healthy,
    /// The problem may resolve without intervention: a controller is working on it, a server may come back, or a missing
    /// object may be applied later.
    Progressing,
    /// The problem will not resolve until a person changes something.
    Degraded,
}

/// Defines an enum of reasons for a Ready condition, with a `health` method. Write each variant as `Name: Health =>
/// "remedy"`; the remedy is optional. The `closed_words!` macro generates the enum itself and its string conversions.
macro_rules! ready_reasons {
    ($(#[$attribute:meta])* $vis:vis enum $name:ident {
        $($(#[doc = $doc:literal])+ $variant:ident: $health:ident $(=> $next_step:literal)?,)+
    }) => {
        $crate::api::words::closed_words! {
            $(#[$attribute])*
            $vis enum $name {
                $($(#[doc = $doc])+ $variant $(=> $next_step)?,)+
            }
        }

        impl $name {
            /// Whether a deployment tool that sees this reason should continue, keep waiting, or fail.
            pub const fn health(self) -> $crate::api::conditions::Health {
                match self {
                    $(Self::$variant => $crate::api::conditions::Health::$health,)+
                }
            }
        }
    };
}

pub(super) use ready_reasons;
