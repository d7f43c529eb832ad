//! Tests the errors that writing a Tenant's Secret can return, and that the next attempt recovers.

use std::sync::Arc;

use covenant::controller::database::credentials::{CredentialStore, StoreError};
use covenant::controller::database::delivery::{DeliveryError, check_guard, sync};
use harness::fault::{Fault, Request};
use harness::user::User;
use harness::world::fixtures::credential;
use harness::{Finished as _, advice, cluster, eventually};
use serde_json::json;

use super::{Delivered, Team};

fn creates(write: &Request) -> bool {
    write.method == "POST" && write.resource() == ["secrets"]
}

#[test]
#[ignore = "slow"]
fn transient_errors_are_distinguished_from_permanent_ones() {
    let team = Team::new("undelivered");
    let login = credential("first");
    let deliver_with = |fault: Fault| {
        team.proxy.on_writes(1, fault, creates);
        team.deliver(&login).unwrap_err()
    };
    for transient in [Fault::FailBefore, Fault::Answer(503), Fault::Answer(429)] {
        let error = deliver_with(transient);
        assert!(matches!(error, DeliveryError::Unavailable(_)), "{error:?}");
    }
    let quota = deliver_with(Fault::Say(403, "exceeded quota: few".to_owned()));
    assert!(
        matches!(&quota, DeliveryError::Refused(why) if why.ends_with("exceeded quota: few")),
        "{quota:?}"
    );
    // Simulate a webhook that mutates the Secret. The controller must report an error instead of rewriting the Secret
    // forever.
    let error = deliver_with(Fault::Change(Arc::new(|body| body["data"]["added"] = json!("eA=="))));
    assert!(matches!(&error, DeliveryError::Refused(why) if why.contains("admission webhook")), "{error:?}");
    assert_eq!(team.deliver(&login), Ok(Delivered::Written));

    team.proxy.on_reads(1, Fault::Answer(500), |read| read.resource().first() == Some(&"secrets"));
    let error = team.deliver(&login).unwrap_err();
    assert!(matches!(error, DeliveryError::Unavailable(_)), "{error:?}");
}

#[test]
#[ignore = "slow"]
fn a_lost_answer_does_no_harm() {
    let team = Team::new("lost-answer");
    let login = credential("first");
    team.proxy.on_writes(1, Fault::LoseReply, creates);
    let error = team.deliver(&login).unwrap_err();
    assert!(matches!(error, DeliveryError::Unavailable(_)), "{error:?}");
    assert_eq!(team.deliver(&login), Ok(Delivered::Unchanged));
}

#[test]
#[ignore = "slow"]
fn concurrently_created_secret_is_not_overwritten() {
    let team = Team::new("faster");
    let login = credential("first");
    let namespace = team.namespace.clone();
    let theirs = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": super::SECRET, "namespace": namespace}});
    let cluster = cluster();
    let create = Arc::new(move || drop(cluster.create(&theirs)));
    team.proxy.on_writes(1, Fault::First(create), creates);
    let error = team.deliver(&login).unwrap_err();
    assert!(matches!(error, DeliveryError::Unavailable(_)), "{error:?}");
    let error = team.deliver(&login).unwrap_err();
    assert!(matches!(error, DeliveryError::NameTaken(_)), "{error:?}");
}

/// With a service account that has no role bindings, the errors must name the ClusterRole to bind.
#[test]
#[ignore = "slow"]
fn missing_permissions_name_the_role_to_bind() {
    let team = Team::new("unbound");
    let client = team.account("covenant-controller");
    let login = credential("first");
    let role = "ask a cluster administrator to give the controller access: kubectl create rolebinding \
        covenant-controller-delivery";
    let deliver = || team.runtime.block_on(sync(&client, &team.delivery(&login), true));
    let undelivered = deliver().unwrap_err();
    assert!(matches!(&undelivered, DeliveryError::Refused(why) if why.contains(role)), "{undelivered:?}");
    // `check_guard` probes the admission policy by creating a namespace in a dry run. Without RBAC permission for that, it
    // must report that it cannot tell whether the policy is active.
    let error = team.runtime.block_on(check_guard(&client)).unwrap_err();
    assert!(
        matches!(&error, DeliveryError::Refused(why) if why.contains("cannot determine whether")),
        "{error:?}"
    );

    // Now imitate an installation that grants access to Secrets per namespace. Reading the credential store must fail until
    // the RoleBindings exist.
    let account = format!("{}:covenant-controller", team.namespace);
    let _ = User::new(&format!("system:serviceaccount:{account}")).with_cluster_role("covenant-controller");
    let store = CredentialStore::new(client.clone());
    let read = || team.runtime.block_on(store.read("nobody"));
    let error = read().unwrap_err();
    assert!(matches!(&error, StoreError::Refused(why) if why.contains(role)), "{error:?}");
    for message in [undelivered.to_string(), error.to_string()] {
        // The controller of this test has its service account in the team's namespace.
        let command = advice::shell(&message, "rolebinding").replace("covenant-system", &team.namespace);
        cluster().kubectl(&command.split(' ').skip(1).collect::<Vec<_>>()).success();
    }
    eventually("the store can be read", || read().ok());
    eventually("the Secret is delivered", || deliver().ok());
}
