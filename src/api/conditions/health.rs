//! What each reason of Ready means to a deployment tool. The health checks in `manifests/recipes` are generated from it.

/// Whether a tool that waits for an object should go on, keep waiting, or fail. The names are Argo CD's.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Health {
    /// The condition is True.
    Healthy,
    /// May resolve without intervention: a controller is working on it, a server may come back, or a missing object may be
    /// applied later.
    Progressing,
    /// Needs a person to change something.
    Degraded,
}

/// Like `closed_words!`, for the reasons that Ready can have. Each one declares its [`Health`] after a colon.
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
            /// Whether a deployment tool should go on, keep waiting, or fail.
            pub const fn health(self) -> $crate::api::conditions::Health {
                match self {
                    $(Self::$variant => $crate::api::conditions::Health::$health,)+
                }
            }
        }
    };
}

pub(super) use ready_reasons;
