//! Looks at a server: whether it can be used, which one it is, and what has changed on it.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Instant;

use super::access::{Access, Refused};
use super::memory::about;
use super::{LOOK, RETRY, Servers};
use crate::api::conditions::InstanceReason;
use crate::controller::database::binding::{
    Instance, InstanceObservation, Observation, Verification, tenant_key,
};
use crate::controller::database::postgres::{PgError, PgErrorKind};
use crate::controller::database::provision::{ServerInfo, server_faults, server_notes};
use crate::controller::database::reconcile::Shared;

impl Servers {
    /// Looks at the server of an Instance, and wakes the databases that this is news for.
    pub(crate) async fn look(&self, shared: &Shared, instance: &Instance) {
        let name = &instance.metadata.name;
        let access = Access::read(&self.client, &self.namespace, instance).await.map(Arc::new);
        let survey = match &access {
            Ok(access) => self.survey(name, access).await,
            Err(refused) => Err(refused.clone()),
        };
        let (graph, mut memory) = (shared.graph(), self.memory());
        let seen = memory.server(name);
        let could_be_used = seen.fault().is_none();
        seen.about = about(instance);
        // What was delivered names the endpoint.
        let has_moved =
            matches!((&seen.access, &access), (Some(before), Ok(now)) if before.endpoint != now.endpoint);
        seen.access = access.ok().or(seen.access.take());
        match &survey {
            Err((reason, message)) => {
                seen.observation = InstanceObservation::Failed { reason: *reason, message: message.clone() };
                seen.next = Some(Instant::now() + RETRY);
            }
            Ok(survey) => {
                let known: BTreeSet<String> =
                    graph.databases().map(|database| database.metadata.uid.clone()).collect();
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
        // When the server has moved, or can be used again or no more, that is news for all databases on it, and for their
        // Tenants, which say whether it answers. Else it is for those that are not as they were seen.
        for database in graph.databases().filter(|database| database.instance == *name) {
            let seen = memory.database(database);
            let differs = |survey| !agrees(survey, &database.database, seen.observation());
            let is_due = survey.as_ref().is_ok_and(|survey| has_turned || differs(survey));
            if is_due {
                seen.next = None;
            }
            if has_turned || is_due {
                shared.wake(database.metadata.key());
            }
            if has_turned && let Some(tenant) = &database.tenant_ref {
                shared.wake(tenant_key(tenant));
            }
        }
    }

    async fn survey(&self, instance: &str, access: &Arc<Access>) -> Result<ServerInfo, Refused> {
        let connections = self.memory().server(instance).connections.clone();
        let mut turn = connections.turn(|| Ok(access.clone())).await.map_err(refused)?;
        let session = turn.administrator().await.map_err(refused)?;
        let survey = session.server_info().await.map_err(refused)?;
        let faults = server_faults(&survey);
        let Some(&(reason, _)) = faults.first() else { return Ok(survey) };
        // A session keeps the settings that it began with.
        turn.close().await;
        let texts: Vec<String> = faults.into_iter().map(|(_, text)| text).collect();
        Err((reason, format!("The server cannot be used: {}.", texts.join("; "))))
    }
}

/// Whether a database still is what it was when it was proved. One that was not proved yet waits for its own next try.
fn agrees(survey: &ServerInfo, database: &str, observation: &Observation) -> bool {
    match observation {
        Observation::NotYet => false,
        Observation::Verified { proof: Verification { identity: Some(identity), .. }, .. } => {
            identity.system_identifier == survey.server
                && survey.databases.get(database) == Some(&identity.database_oid)
        }
        _ => true,
    }
}

/// Why the administrator's session could not be had, with what to do.
fn refused(fault: PgError) -> Refused {
    let (reason, remedy) = match fault.kind {
        PgErrorKind::Certificate => (
            InstanceReason::ConnectionNotSecure,
            "put the authority that signs the server's certificate into ca.crt of the administrator's Secret, and see that \
             the certificate covers spec.endpoint.host and hostaddr",
        ),
        PgErrorKind::NoTls => (
            InstanceReason::ConnectionNotSecure,
            "switch TLS on at the server (ssl = on), or set spec.endpoint.sslMode to disable where the network is trusted",
        ),
        PgErrorKind::ClearPassword => (
            InstanceReason::ConnectionNotSecure,
            "set password_encryption = scram-sha-256, set the role's password anew, and use scram-sha-256 in pg_hba.conf",
        ),
        PgErrorKind::PasswordRefused => (
            InstanceReason::CredentialRefused,
            "correct name and password in the Secret that spec.adminCredentialRef names; look for a line break at their end",
        ),
        PgErrorKind::LoginNotAllowed => (
            InstanceReason::CredentialRefused,
            "give the role LOGIN, and let it in from the cluster's addresses in pg_hba.conf",
        ),
        PgErrorKind::Missing => (InstanceReason::ServerUnreachable, "correct spec.endpoint.database"),
        PgErrorKind::ReadOnly => (InstanceReason::ServerReadOnly, "spec.endpoint must name the primary"),
        PgErrorKind::NotPermitted => (
            InstanceReason::RightsMissing,
            "let the administrator connect to spec.endpoint.database and read the catalogues",
        ),
        PgErrorKind::Starting => (InstanceReason::ServerUnreachable, "it is tried again by itself"),
        PgErrorKind::Full => {
            (InstanceReason::ServerUnreachable, "raise max_connections, or end sessions; two are needed")
        }
        _ => (
            InstanceReason::ServerUnreachable,
            "correct spec.endpoint.hostaddr and port, and see that the server runs and the network lets the controller reach it",
        ),
    };
    (reason, format!("{}: {remedy}.", fault.message))
}
