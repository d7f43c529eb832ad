//! Decides the Ready condition of a bound Tenant.
//!
//! Ready is not what remains when no fault is known. Each part needs a *verdict*, which changes only by an answer of the
//! server, a read of the Secret, or Covenant's own ending of the login. So a failure to look cannot make a Tenant Ready.

use crate::api::conditions::{ConditionStatus, READY, TenantReason};
use crate::objects::Tenant;

/// What is known about one part of a Tenant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum ReadyVerdict {
    Holds,
    Fails(TenantReason, String),
    /// The stored status reports this failure, and nothing newer is known.
    StillFails(TenantReason),
}

/// The verdicts on all parts. `None` means that nothing is known.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct ReadyVerdicts {
    /// Whether the server accepts the login for the Tenant's own database.
    pub(super) login: Option<ReadyVerdict>,
    /// Whether the Secret has that login, and all that the Tenant's present generation asks for.
    pub(super) secret: Option<ReadyVerdict>,
    /// Whether the extensions are installed.
    pub(super) extensions: Option<ReadyVerdict>,
    /// Whether the login can connect to the database in `spec.delivery.database`.
    pub(super) shared_database: Option<ReadyVerdict>,
}

impl ReadyVerdicts {
    /// Combines the four verdicts into the one for the Ready condition: the first failure, or `Holds` if all pass. Returns
    /// `None` if a needed verdict is unknown. The login and the Secret are evaluated before the extensions and the shared
    /// database.
    pub(super) fn ready(&self) -> Option<&ReadyVerdict> {
        // Within a pair, a failure wins over an unknown verdict. The second pair counts only once the first has passed, so
        // `Self::stored` can infer from a reported extension failure that the login and the Secret were fine.
        for pair in [[&self.login, &self.secret], [&self.extensions, &self.shared_database]] {
            if let Some(failure) = pair.into_iter().flatten().find(|verdict| **verdict != ReadyVerdict::Holds)
            {
                return Some(failure);
            }
            if pair.contains(&&None) {
                return None;
            }
        }
        Some(&ReadyVerdict::Holds)
    }

    /// Reconstructs the verdict on each part from the reason of the stored Ready condition. They are the fallback until this
    /// process has results of its own, as after a restart. For example, ExtensionPending implies that the login and the
    /// Secret had passed.
    ///
    /// `secret` is `Holds` even after an edit of the Tenant, so the caller must also check the Secret against the spec.
    ///
    /// `Holds` is a pass, `StillFails` is a failure whose message is in the stored condition, and `None` is unknown.
    pub(super) fn stored(tenant: &Tenant) -> Self {
        let condition = tenant.status.conditions.iter().find(|condition| condition.type_ == READY);
        let Some((condition, reason)) = condition.zip(tenant.reason()) else { return Self::default() };

        let is_current = condition.observed_generation == Some(tenant.metadata.generation);
        // A verdict that depends on the spec becomes unknown when the Tenant is edited.
        let for_this_spec = |verdict| is_current.then_some(verdict);
        let delivered =
            Self { login: Some(ReadyVerdict::Holds), secret: Some(ReadyVerdict::Holds), ..Self::default() };
        match reason {
            TenantReason::DatabaseLost | TenantReason::CredentialRefused => {
                Self { login: Some(ReadyVerdict::StillFails(reason)), ..Self::default() }
            }
            TenantReason::DeliveryPending
            | TenantReason::DeliveryFailed
            | TenantReason::SecretNameTaken
            | TenantReason::ConnectionNotSecure => {
                Self { secret: for_this_spec(ReadyVerdict::StillFails(reason)), ..Self::default() }
            }
            // No installation was attempted yet, so there is no failure to remember.
            TenantReason::ExtensionPending => delivered,
            TenantReason::ExtensionNotAvailable => {
                Self { extensions: for_this_spec(ReadyVerdict::StillFails(reason)), ..delivered }
            }
            TenantReason::DatabaseNotAccessible => {
                Self { shared_database: for_this_spec(ReadyVerdict::StillFails(reason)), ..delivered }
            }
            TenantReason::Ready if condition.status != ConditionStatus::True => Self::default(),
            // A silent server has disproved nothing.
            TenantReason::Ready | TenantReason::ServerNotAnswering => {
                Self { shared_database: for_this_spec(ReadyVerdict::Holds), ..delivered }
            }
            _ => Self::default(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reads one letter for each part: `y` holds, `n` fails, `s` still fails, `?` is unknown.
    fn verdicts(letters: [char; 4]) -> ReadyVerdicts {
        let verdict = |letter, reason| match letter {
            'y' => Some(ReadyVerdict::Holds),
            'n' => Some(ReadyVerdict::Fails(reason, "why".to_owned())),
            's' => Some(ReadyVerdict::StillFails(reason)),
            _ => None,
        };
        ReadyVerdicts {
            login: verdict(letters[0], TenantReason::DatabaseLost),
            secret: verdict(letters[1], TenantReason::DeliveryFailed),
            extensions: verdict(letters[2], TenantReason::ExtensionPending),
            shared_database: verdict(letters[3], TenantReason::DatabaseNotAccessible),
        }
    }

    #[test]
    fn every_combination_of_verdicts_has_its_row() {
        const ANY: &str = "yns?";
        let table = [
            (["ns", ANY, ANY, ANY], Some(TenantReason::DatabaseLost)),
            (["y?", "ns", ANY, ANY], Some(TenantReason::DeliveryFailed)),
            (["?", "y?", ANY, ANY], None),
            (["y", "?", ANY, ANY], None),
            (["y", "y", "ns", ANY], Some(TenantReason::ExtensionPending)),
            (["y", "y", "y?", "ns"], Some(TenantReason::DatabaseNotAccessible)),
            (["y", "y", "?", "y?"], None),
            (["y", "y", "y", "?"], None),
            (["y", "y", "y", "y"], Some(TenantReason::Ready)),
        ];

        for number in 0..256 {
            let letters = [1, 4, 16, 64].map(|place| ANY.chars().nth(number / place % 4).unwrap());
            let matches =
                |row: &[&str; 4]| row.iter().zip(letters).all(|(allowed, letter)| allowed.contains(letter));
            let expected: Vec<_> =
                table.iter().filter(|(row, _)| matches(row)).map(|(_, reason)| *reason).collect();

            let found = verdicts(letters).ready().map(|verdict| match verdict {
                ReadyVerdict::Holds => TenantReason::Ready,
                ReadyVerdict::Fails(reason, _) | ReadyVerdict::StillFails(reason) => *reason,
            });
            assert_eq!(expected, [found], "{letters:?}");
        }
    }
}
