//! Looks at a server: whether it can be used, which one it is, and what has changed on it.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Instant;

use super::access::{Access, Refused};
use super::memory::{DatabaseSeen, Server, about};
use super::{LOOK, RETRY, Servers};
use crate::api::conditions::InstanceReason;
use crate::binding::{Instance, InstanceObservation, Observation, Proof, Resource, tenant_key};
use crate::postgres::{Fault, FaultKind};
use crate::provision::{Survey, server_faults, server_notes};

impl Servers {
    /// Looks at the server of an Instance, and wakes the databases that this is news for.
    pub(in crate::controller) async fn look(&self, instance: &Instance) {
        let name = &instance.metadata.name;
        let server = self.server(name);
        let (access, survey) = match Access::read(&self.client, &self.namespace, instance).await {
            Ok(access) => {
                let access = Arc::new(access);
                let survey = survey(&server, &access).await;
                (Some(access), survey)
            }
            Err(refused) => (None, Err(refused)),
        };
        let known: BTreeSet<String> =
            self.memory().databases.values().map(|database| database.uid.clone()).collect();
        let mut seen = server.lock();
        let could_be_used = seen.fault().is_none();
        let before = seen.access.take();
        seen.about = about(instance);
        seen.access = access.or_else(|| before.clone());
        // What was delivered names the endpoint.
        let has_moved = match (&before, &seen.access) {
            (Some(before), Some(access)) => before.endpoint != access.endpoint,
            _ => false,
        };
        match &survey {
            Err((reason, message)) => {
                seen.observation = InstanceObservation::Failed { reason: *reason, message: message.clone() };
                seen.next = Some(Instant::now() + RETRY);
            }
            Ok(survey) => {
                let notes = server_notes(survey, &known, &seen.markers);
                seen.markers = survey.roles.iter().map(|role| role.comment.clone()).collect();
                seen.observation = InstanceObservation::Ready {
                    generation: instance.metadata.generation,
                    version: survey.version.clone(),
                    system_identifier: survey.server.clone(),
                    extensions: survey.extensions.clone(),
                    note: (!notes.is_empty()).then(|| notes.join("; ")),
                };
                seen.next = Some(Instant::now() + LOOK);
            }
        }
        let has_turned = has_moved || seen.fault().is_none() != could_be_used;
        drop(seen);
        self.tell(name, has_turned, survey.as_ref().ok());
    }

    /// Wakes the databases on a server: all of them when it has moved or can be used again or no more, else those that are not as they
    /// were seen.
    /// The Tenants say whether their server answers, so they are woken with it too.
    fn tell(&self, instance: &str, has_turned: bool, survey: Option<&Survey>) {
        let mut memory = self.memory();
        for (name, seen) in memory.databases.iter_mut().filter(|(_, seen)| seen.instance == instance) {
            let is_due = survey.is_some_and(|survey| has_turned || !agrees(survey, seen));
            if is_due {
                seen.next = None;
            }
            if has_turned || is_due {
                self.wake(Resource::Database.key(name));
            }
            if has_turned && let Some(tenant) = &seen.tenant {
                self.wake(tenant_key(tenant));
            }
        }
    }
}

/// Whether a database still is what it was when it was proved. One that was not proved yet waits for its own next try.
fn agrees(survey: &Survey, seen: &DatabaseSeen) -> bool {
    match &seen.observation {
        Observation::NotYet => false,
        Observation::Verified { proof: Proof { identity: Some(identity), .. }, .. } => {
            identity.system_identifier == survey.server
                && survey.databases.get(&seen.database).copied().map(i64::from) == Some(identity.database_oid)
        }
        _ => true,
    }
}

async fn survey(server: &Server, access: &Arc<Access>) -> Result<Survey, Refused> {
    let mut turn = server.connections.turn(|| Ok(access.clone())).await.map_err(refused)?;
    let session = turn.administrator().await.map_err(refused)?;
    let survey = session.survey().await.map_err(refused)?;
    let faults = server_faults(&survey);
    let Some(&(reason, _)) = faults.first() else { return Ok(survey) };
    // A session keeps the settings that it began with.
    turn.close().await;
    let texts: Vec<String> = faults.into_iter().map(|(_, text)| text).collect();
    Err((reason, format!("The server cannot be used: {}.", texts.join("; "))))
}

/// Why the administrator's session could not be had, with what to do.
fn refused(fault: Fault) -> Refused {
    let (reason, remedy) = match fault.kind {
        FaultKind::Certificate => (
            InstanceReason::ConnectionNotSecure,
            "put the authority that signs the server's certificate into ca.crt of the administrator's Secret, and see that \
             the certificate covers spec.endpoint.host and hostaddr",
        ),
        FaultKind::NoTls => (
            InstanceReason::ConnectionNotSecure,
            "switch TLS on at the server (ssl = on), or set spec.endpoint.sslMode to disable where the network is trusted",
        ),
        FaultKind::ClearPassword => (
            InstanceReason::ConnectionNotSecure,
            "set password_encryption = scram-sha-256, set the role's password anew, and use scram-sha-256 in pg_hba.conf",
        ),
        FaultKind::PasswordRefused => (
            InstanceReason::CredentialRefused,
            "correct name and password in the Secret that spec.adminCredentialRef names; look for a line break at their end",
        ),
        FaultKind::LoginNotAllowed => (
            InstanceReason::CredentialRefused,
            "give the role LOGIN, and let it in from the cluster's addresses in pg_hba.conf",
        ),
        FaultKind::Missing => (InstanceReason::ServerUnreachable, "correct spec.endpoint.database"),
        FaultKind::ReadOnly => (InstanceReason::ServerReadOnly, "spec.endpoint must name the primary"),
        FaultKind::NotPermitted => (
            InstanceReason::RightsMissing,
            "let the administrator connect to spec.endpoint.database and read the catalogues",
        ),
        FaultKind::Starting => (InstanceReason::ServerUnreachable, "it is tried again by itself"),
        FaultKind::Full => {
            (InstanceReason::ServerUnreachable, "raise max_connections, or end sessions; two are needed")
        }
        _ => (
            InstanceReason::ServerUnreachable,
            "correct spec.endpoint.hostaddr and port, and see that the server runs and the network lets the controller reach it",
        ),
    };
    (reason, format!("{}: {remedy}.", fault.message))
}
