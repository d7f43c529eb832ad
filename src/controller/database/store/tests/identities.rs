//! A cached result counts only for the very object that it is about.

use super::*;
use crate::objects::SecretVersion;

#[test]
fn a_recreated_object_gets_no_result_of_its_predecessor() {
    let mut fixture = Fixture::ready();
    fixture.tenant.metadata.uid = "recreated".into();
    assert_eq!(fixture.delivery(), Delivery::Due);
    fixture.job.instance.metadata.uid = "recreated".into();
    assert_eq!(fixture.store.inspection(&fixture.job.instance, fixture.now), InstanceObservation::Due);
    fixture.job.database.metadata.uid = "recreated".into();
    assert!(fixture.store.state_of(&fixture.job.database).is_none());
}

#[test]
fn an_echo_has_the_uid_and_the_version_of_the_write() {
    let version =
        |uid: &str, number: &str| SecretVersion { uid: uid.into(), resource_version: number.into() };
    for (reported, is_echo) in
        [(version("s", "1"), true), (version("other", "1"), false), (version("s", "2"), false)]
    {
        let Fixture { mut store, job, .. } = Fixture::ready();
        store.end_delivery(&job.database, Some(version("s", "1")));
        assert_eq!(store.record_secret("shop", &reported).is_empty(), is_echo, "{reported:?}");
    }
}

#[test]
fn a_change_of_any_part_of_the_endpoint_is_delivered() {
    let same = || Endpoint {
        host: "db".into(),
        address: None,
        port: 5432,
        ssl_mode: SslMode::Disable,
        authorities: None,
    };

    for endpoint in [
        same(),
        Endpoint { host: "other".into(), ..same() },
        Endpoint { address: Some([192, 0, 2, 1].into()), ..same() },
        Endpoint { port: 5433, ..same() },
        Endpoint { ssl_mode: SslMode::Require, ..same() },
        Endpoint { authorities: Some("CA".into()), ..same() },
    ] {
        let mut fixture = Fixture::ready();
        let inspection =
            Inspection { endpoint: Some(endpoint.clone()), result: Ok(server_with(1)), is_full: false };
        fixture.store.record_inspection(&fixture.job.instance, inspection, fixture.now);
        assert_eq!(fixture.delivery() == Delivery::Due, endpoint != same(), "{endpoint:?}");
    }
}
