//! What `status` and the requests print when something has gone wrong. Each output must name the cause and the next step.
//! `COVENANT_UPDATE=1` rewrites the snapshots.

mod snapshots;

use harness::controller::Controller;
use harness::lab::{DATABASE, INSTANCE, TENANT};
use harness::world::team::rotating_database;
use harness::world::{World, guest_of, new_database};
use serde_json::{Value, json};

use self::snapshots::Snapshots;
use crate::databases::commands::user::User;

struct Users {
    team: User,
    viewer: User,
    admin: User,
}

#[test]
#[ignore = "slow"]
fn twenty_outputs_match_their_snapshots_and_no_fact_in_them_depends_on_a_message() {
    let world = World::new("day");
    let [team, viewer, admin] =
        ["edit", "covenant-tenant-viewer", "cluster-admin"].map(|role| User::new(&world, role));
    let account = format!("--serviceaccount={}:edit", world.lab.namespace);
    world.kubectl_in_namespace(&[
        "create",
        "rolebinding",
        "team",
        "--clusterrole=covenant-contract-editor",
        &account,
    ]);
    let users = Users { team, viewer, admin };
    let mut snapshots = Snapshots::new(&world);
    world.kill();

    for phase in [contracts, new_tenants, passwords, former_teams, outage] {
        let flags = ["--leader-elect=false", "--restart-delay=1h"];
        let controller = Controller::start_as(world.lab.cluster(), "covenant-controller", "outputs", &flags);
        phase(&world, &users, &mut snapshots);
        controller.kill();
        snapshots.assert_words_decide_nothing();
    }
}

fn contracts<'a>(world: &World, Users { team, .. }: &'a Users, snapshots: &mut Snapshots<'a>) {
    let (cluster, namespace) = (world.lab.cluster(), &world.lab.namespace);
    let metadata = json!({"name": "web", "namespace": namespace});
    let set_secret = |data: Value| {
        cluster
            .apply(&json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": data}));
    };
    let labels = json!({"app": "web"});
    let container = json!({"name": "web", "image": "web:1", "envFrom": [{"secretRef": {"name": "web"}}]});
    cluster.create(&json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": {
        "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": {"containers": [container]}}}}));
    cluster.create(&json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
        "metadata": metadata, "spec": {
            "secretRef": {"name": "web"}, "requiredKeys": [{"name": "TOKEN", "minLength": 8}],
            "workloadRefs": [{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}],
            "rotation": {"restartOnChange": true}}}));
    snapshots.check("secret-missing", team, "status sctr/web -n sales");

    set_secret(json!({"token": "long enough"}));
    snapshots.check("key-missing", team, "status sctr/web -n sales");

    set_secret(json!({"TOKEN": "long enough"}));
    cluster.wait_for("sctr", namespace, "web", harness::world::evidence::is_ready);
    set_secret(json!({"TOKEN": "short"}));
    snapshots.check("restart-blocked", team, "status -n sales");
}

fn new_tenants<'a>(world: &World, Users { team, .. }: &'a Users, snapshots: &mut Snapshots<'a>) {
    let lab = &world.lab;
    lab.create(TENANT, "blog", &json!({"provision": {"instanceRef": {"name": "mian"}}}));
    snapshots.check("instance-misspelt", team, "status pgt/blog -n sales");

    world.kubectl_in_namespace(&[
        "create",
        "secret",
        "generic",
        "main-cart-postgresql",
        "--from-literal=a=b",
    ]);
    lab.create(TENANT, "cart", &new_database());
    snapshots.check("secret-name-taken", team, "status pgt/cart -n sales");

    world.sql("postgres", "CREATE DATABASE wiki");
    lab.create(TENANT, "wiki", &new_database());
    snapshots.check("database-name-taken", team, "status pgt/wiki -n sales");

    world.restrict_public_schema();
    world.tenant("shop", &rotating_database());
    lab.create(TENANT, "reports", &guest_of("shop"));
    snapshots.check("guest-without-grant", team, "status pgt/reports -n sales");

    snapshots.check("namespace-misspelt", team, "status -n slaes");
    world.tenant("news", &new_database());
    world.tenant("polls", &new_database());
    world.sql("postgres", "ALTER ROLE news PASSWORD 'another'");
    world.sql("postgres", "DROP DATABASE polls WITH (FORCE)");
}

fn passwords<'a>(world: &World, Users { team, viewer, .. }: &'a Users, snapshots: &mut Snapshots<'a>) {
    world.lab.until_reason(TENANT, "news", "CredentialRefused");
    world.lab.until_reason(TENANT, "polls", "DatabaseLost");
    snapshots.check("password-refused", team, "status pgt/news -n sales");
    snapshots.check("database-lost", team, "status pgt/polls -n sales");
    snapshots.check("rotation-forbidden", viewer, "rotate pgt/shop -n sales --yes");

    world.begin_rotation_held_by_pod("web", "1");
    snapshots.check("rotation-waits-for-a-pod", team, "status pgt/shop -n sales");
}

fn former_teams<'a>(world: &World, Users { admin, .. }: &'a Users, snapshots: &mut Snapshots<'a>) {
    world.tenant("invoices", &new_database());
    world.sql(
        "postgres",
        "CREATE ROLE invoices_cdc LOGIN; GRANT CONNECT ON DATABASE invoices TO invoices_cdc",
    );
    let database = world.release("invoices");
    snapshots.check("released", admin, "status pgdb/invoices");
    snapshots.check("drop-by-the-wrong-name", admin, "drop pgdb/invoices --dry-run");

    world.lab.tenant_for("billing", &database);
    let reopen = format!("reopen pgdb/{database} --for {}/billing --yes", world.lab.namespace);
    admin.run(&reopen, 1, "is held");
    snapshots.check("reopening-held", admin, &reopen);

    world.tenant("stock", &new_database());
    let database = world.release("stock");
    admin.run(&format!("drop pgdb/{database} --yes --timeout 0s"), 1, "The drop is unfinished");
    world.lab.until_reason(DATABASE, &database, "Available");
    snapshots.check("drop-unfinished", admin, "status pgdb/stock");

    world.tenant("forum", &new_database());
    world.tenant("mail", &new_database());
}

fn outage<'a>(world: &World, Users { team, admin, .. }: &'a Users, snapshots: &mut Snapshots<'a>) {
    world.set_admin_secret("wrong", &world.server.authority);
    world.lab.until_reason(INSTANCE, "main", "CredentialRefused");
    snapshots.check("admin-password-wrong", admin, "status pgi/main");
    world.repair_admin_secret();
    world.lab.until_reason(INSTANCE, "main", "Ready");

    world.server.stop().unwrap();
    world.annotate(TENANT, "mail", "revoke", "1");
    world.lab.until_reason(INSTANCE, "main", "ServerUnreachable");
    snapshots.check("server-down", admin, "status pgi/main");
    world.until_message(TENANT, "mail", "the revocation is not done");
    snapshots.check("revocation-unfinished", team, "status pgt/mail -n sales");

    let database = world.drop_tenant("forum");
    world.until_message(DATABASE, &database, "The drop is waiting");
    snapshots.check("drop-pending", admin, "status pgdb/forum");
}
