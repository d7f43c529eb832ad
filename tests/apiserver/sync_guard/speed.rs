//! Measures what the guard adds to the write of a Secret, for `docs/figures.md`.

use std::time::Instant;

use harness::cluster;
use serde_json::json;

use super::{OPERATOR, Team};

/// The median time of a sync, divided by that of a ConfigMap's update. The two alternate, so the machine's load cancels out.
fn relative_time(team: &Team) -> f64 {
    let mut times = [Vec::new(), Vec::new()];
    for round in 0..501 {
        for (plural, times) in ["secrets", "configmaps"].iter().zip(&mut times) {
            let path =
                format!("/api/v1/namespaces/{}/{plural}/web?fieldManager={OPERATOR}/web", team.namespace);
            let start = Instant::now();
            cluster().patch_path(&path, &json!({"data": {"token": format!("{round:04}")}})).success(plural);
            times.push(start.elapsed());
        }
    }
    let [secret, config_map] = times.map(|mut times| *times.select_nth_unstable(250).1);
    secret.div_duration_f64(config_map)
}

#[test]
#[ignore = "slow"]
#[expect(clippy::print_stderr, reason = "the figures are for a person to read")]
fn a_write_among_500_unlabelled_contracts_is_not_slowed() {
    let teams = [Team::new(), Team::new()];
    let [unguarded, guarded] = &teams;
    for team in &teams {
        team.secret("web", json!({}));
        cluster().create(&team.object("v1", "ConfigMap", "web", json!({})));
    }

    guarded.contract("web", &json!([{"name": "token"}]));
    for number in 0..500 {
        let spec = json!({"spec": {"secretRef": {"name": "web"}}});
        cluster().create(&unguarded.object(
            "secrets.codepop.tech/v1alpha1",
            "SecretContract",
            &format!("web-{number}"),
            spec,
        ));
    }

    let before = teams.each_ref().map(relative_time);
    cluster().apply_folder("sync-guard");
    guarded.until_guarded("web");
    let unlabelled = relative_time(unguarded) / before[0];
    let labelled = relative_time(guarded) / before[1];

    eprintln!(
        "with the guard, a sync takes {unlabelled:.2} times as long; {labelled:.2} times with a labelled contract"
    );
    assert!(unlabelled < 1.25);
}
