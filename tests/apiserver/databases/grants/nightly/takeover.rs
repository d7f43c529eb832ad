//! Follows the manual's page on taking over a database, with the roles as other tools leave them.
//! `tests/postgresql/takeover.rs` has the script's refusals.

use harness::Finished as _;
use harness::installation::add_webhook;
use harness::lab::{DATABASE, INSTANCE, TENANT};
use harness::world::people::{People, Step, steps_of};
use harness::world::team::rotation;
use harness::world::{World, majors, on_each, server};
use serde_json::{Value, json};

use crate::databases::grants::{
    READ, READER, WRITE, blocks, create_guest, recheck, set_grants, until_admitted,
};

const PAGE: &str = include_str!("../../../../../docs/databases/take-over.md");
/// The names in the page's Tenant.
const NAMES: &str = "database: orders, loginRole: orders";

/// The page's steps, and the people who follow them.
struct Page<'a> {
    world: &'a World,
    people: People<'a>,
    create: Step,
    await_conflict: Step,
    mark: Step,
    replace_password: Step,
}

impl<'a> Page<'a> {
    /// The administrator is a superuser in `psql`. Both people's `kubectl` contexts have a wrong namespace.
    fn new(world: &'a World) -> Self {
        let (server, people) = (&world.server, People::new(&world.lab));
        std::os::unix::fs::symlink(
            concat!(env!("CARGO_MANIFEST_DIR"), "/manifests"),
            people.folder.join("manifests"),
        )
        .unwrap();
        for person in ["team", "administrator"] {
            people.follow(&Step::new(person, "kubectl config set-context --current --namespace=sales"));
        }
        let psql =
            format!("PATH='{}':$PATH PGHOST=127.0.0.1 PGPORT={}", server.programs().display(), server.port);
        people.follow(&Step::new("administrator", &psql));
        let [create] = steps_of(PAGE, "2. Create the Tenant");
        let [await_conflict] = steps_of(PAGE, "3. Wait for the conflict");
        let [mark] = steps_of(PAGE, "4. Mark the role");
        let [replace_password] = steps_of(PAGE, "5. Replace the password");
        let mark = mark.with("platform_admin", &format!("{} $OPTIONS", server.administrator));
        let page = Self { world, people, create, await_conflict, mark, replace_password };
        page.log_in_as("postgres", &server.superuser_password);
        page
    }

    fn log_in_as(&self, user: &str, password: &str) {
        self.people.follow(&Step::new("administrator", &format!("PGUSER={user} PGPASSWORD='{password}'")));
    }

    fn set_group(&self, group: &str) {
        self.people.follow(&Step::new("administrator", &format!("OPTIONS='-v group={group}'")));
    }

    /// Creates the page's Tenant, with `typed` in place of `written`.
    fn create_tenant(&self, written: &str, typed: &str) {
        let manifest = PAGE.split("```").find_map(|block| block.strip_prefix("yaml\n")).unwrap();
        assert!(manifest.contains(written), "no {written:?} in {manifest}");
        let manifest = manifest.replace("shop", &self.people.shop).replace(written, typed);
        std::fs::write(self.people.folder.join("orders.yaml"), manifest).unwrap();
        self.people.follow(&self.create);
    }

    /// Runs the script, which must refuse. Returns its output.
    fn refusal(&self) -> String {
        let result = self.people.paste(&self.mark);
        assert_ne!(result.code, 0, "{}", result.out);
        assert!(result.out.is_empty(), "{}", result.out);
        result.err
    }

    /// Deletes the Tenant and its Database. Returns the step that is only for a marked role.
    fn start_again(&self) -> Step {
        let [set_policy, delete_tenant, delete_database, unmark] = steps_of(PAGE, "Start again");
        for step in [set_policy, delete_tenant, delete_database] {
            self.people.follow(&step);
        }
        unmark
    }

    /// Follows the page until the script refuses, and starts again. Returns the script's output.
    fn refused(&self, names: &str) -> String {
        self.create_tenant(NAMES, names);
        self.people.follow(&self.await_conflict);
        let refusal = self.refusal();
        self.start_again();
        refusal
    }

    /// Follows the whole page, and checks that the password of `login` has ended.
    fn take_over(&self, names: &str, login: &Value) {
        let (world, people) = (self.world, &self.people);
        assert!(world.logs_in(login));
        self.create_tenant(NAMES, names);
        people.follow(&self.await_conflict);
        let printed = people.follow(&self.mark);
        assert!(printed.contains(&format!("The Tenant {}/orders gets the data", people.shop)), "{printed}");
        people.follow(&self.replace_password);
        assert!(!world.logs_in(login));
        assert!(world.lab.cluster().find("secret", &people.sales, "main-orders-postgresql").is_none());
        assert_eq!(world.lab.get(DATABASE, &world.database_of("orders"))["spec"]["reclaimPolicy"], "Retain");
        world.patch_spec(TENANT, "orders", &json!({"rotation": {"minOverlap": "0s"}}));
    }
}

/// Runs `scenario` with the policy `Delete` as the default, so that only the page keeps the data.
fn with_delete_by_default(id: &str, scenario: impl Fn(&World)) {
    on_each(id, |world| {
        let defaults = json!({"spec": {"defaults": {"reclaimPolicy": "Delete"}}});
        world.lab.patch(INSTANCE, "main", &defaults).unwrap();
        scenario(world);
    });
}

fn old_login(user: &str) -> Value {
    json!({"username": user, "password": "old", "database": "orders"})
}

/// Offers the database as the import `imported`, with the policy `Delete`.
fn import(world: &World, login: &Value) {
    world.store_credential("imported", login);
    let spec = json!({"instanceRef": {"name": "main"}, "database": "orders", "loginRole": "orders", "source": "Import",
        "credentialRef": {"mount": "kubernetes", "path": "imported"}, "reclaimPolicy": "Delete"});
    world.lab.create(DATABASE, "imported", &spec);
}

fn create_items(world: &World, login: &Value) {
    world.sql_as(login, &format!("CREATE TABLE items (id serial); {WRITE}"));
}

/// Creates the table `new_<round>` with the Tenant's Secret. Then alters and writes to that table, those of earlier rounds
/// and `items`, and checks that each has all its rows.
fn use_tables(world: &World, round: usize) {
    let secret = world.secret("orders");
    world.sql_as(&secret, &format!("CREATE TABLE new_{round} (id serial)"));
    let new_tables = (0..=round).map(|since| (format!("new_{since}"), round - since + 1));
    for (table, rows) in new_tables.chain([("items".to_owned(), round + 2)]) {
        let sql = format!(
            "ALTER TABLE {table} ADD note_{round} text; INSERT INTO {table} DEFAULT VALUES; SELECT count(*) FROM {table}"
        );
        assert_eq!(world.sql_as(&secret, &sql), rows.to_string(), "{table} in round {round}");
    }
}

/// Uses the tables before and after each of two rotations. `unblock` runs once the first is requested.
fn rotate_twice(world: &World, unblock: impl Fn()) {
    use_tables(world, 0);
    for round in 1..=2 {
        let before = world.secret("orders");
        world.annotate(TENANT, "orders", "rotate", &round.to_string());
        if round == 1 {
            unblock();
        }
        world.until_rotated("orders", &round.to_string());
        assert!(!world.logs_in(&before));
        use_tables(world, round);
    }
}

/// The operator gives everything to a group. A login has a random suffix, and acts as its group. On a managed service, the
/// operator's role is no superuser.
#[test]
#[ignore = "slow"]
fn a_movetokube_database_is_taken_over_and_rotated_without_a_superuser() {
    with_delete_by_default("takeover-movetokube", |world| {
        let server = &world.server;
        let as_operator = |sql: &str| {
            server.psql_as(&server.administrator, &server.administrator_password, "postgres", sql).success();
        };
        as_operator(
            r#"CREATE ROLE "orders-group"; CREATE ROLE "orders-reader";
               CREATE ROLE "orders-x7Kq2p" LOGIN PASSWORD 'old' IN ROLE "orders-group";
               CREATE ROLE analyst LOGIN PASSWORD 'old' IN ROLE "orders-reader""#,
        );
        world.sql(
            "postgres",
            r#"CREATE DATABASE orders OWNER "orders-group"; ALTER ROLE "orders-x7Kq2p" SET role = "orders-group""#,
        );
        let application = old_login("orders-x7Kq2p");
        world.sql_as(
            &application,
            r#"ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT SELECT ON TABLES TO "orders-reader";
               GRANT CONNECT ON DATABASE orders TO "orders-reader""#,
        );
        create_items(world, &application);

        as_operator(r#"ALTER ROLE "orders-x7Kq2p" RENAME TO orders"#);
        let page = Page::new(world);
        page.log_in_as(&server.administrator, &server.administrator_password);
        page.set_group("orders-group");
        page.take_over(NAMES, &old_login("orders"));
        rotate_twice(world, || ());
        assert_eq!(world.sql_as(&old_login("analyst"), READ), "4");
        let new_table = server.psql_as("analyst", "old", "orders", "TABLE new_0");
        assert!(new_table.stderr.contains("42501"), "{}", new_table.stderr);
    });
}

/// A prepared database and its schema each belong to a role without LOGIN. The login is a member, with a `search_path`.
#[test]
#[ignore = "slow"]
fn a_zalando_database_is_taken_over_and_rotated() {
    with_delete_by_default("takeover-zalando", |world| {
        world.sql(
            "postgres",
            r#"CREATE ROLE admin CREATEDB; CREATE ROLE orders_owner ADMIN admin;
               CREATE ROLE orders_reader ADMIN orders_owner; CREATE ROLE orders_data_owner ADMIN orders_owner;
               CREATE ROLE orders_writer IN ROLE orders_reader ADMIN orders_owner;
               CREATE ROLE orders_owner_user LOGIN PASSWORD 'old' IN ROLE orders_owner ADMIN admin;
               ALTER ROLE orders_owner_user SET search_path = "$user", data;
               CREATE DATABASE orders OWNER orders_owner"#,
        );
        world.sql("orders", "CREATE SCHEMA data AUTHORIZATION orders_data_owner");
        let application = old_login("orders_owner_user");
        world
            .sql_as(&application, &format!("SET ROLE orders_owner; CREATE TABLE items (id serial); {WRITE}"));

        let page = Page::new(world);
        let refusal = page.refused("database: orders, loginRole: orders_owner");
        assert!(refusal.contains("set the variable group to 'orders_owner'"), "{refusal}");
        page.set_group("orders_owner");
        page.take_over("database: orders, loginRole: orders_owner_user", &application);
        rotate_twice(world, || {
            let tenant = world.until_rotation("orders", "RotationBlocked", "search_path");
            let condition = rotation(&tenant);
            let (_, advice) = condition["message"].as_str().unwrap().split_once("run: ").unwrap();
            world.sql_as(&world.secret("orders"), advice);
            recheck(world);
        });
        assert_eq!(world.sql("orders", "SELECT count(*) FROM pg_tables WHERE schemaname = 'data'"), "4");
    });
}

/// The chart's user has CREATEDB, and owns the database and the schema `public`.
#[test]
#[ignore = "slow"]
fn an_imported_bitnami_database_is_taken_over_rotated_and_shared() {
    with_delete_by_default("takeover-bitnami", |world| {
        world.sql(
            "postgres",
            "CREATE ROLE orders LOGIN CREATEDB PASSWORD 'old'; CREATE ROLE bystander LOGIN PASSWORD 'old';
             CREATE DATABASE orders; GRANT ALL ON DATABASE orders TO orders; ALTER DATABASE orders OWNER TO orders",
        );
        world.sql("orders", "ALTER SCHEMA public OWNER TO orders");
        let [protect_schema] = blocks("If a grant waits");
        world.sql("orders", protect_schema);
        create_items(world, &old_login("orders"));
        assert!(world.logs_in(&old_login("bystander")));

        import(world, &old_login("orders"));
        world.tenant("orders", &json!({"databaseRef": {"name": "imported"}}));
        let page = Page::new(world);
        page.start_again();
        page.take_over(NAMES, &old_login("orders"));
        assert!(!world.logs_in(&old_login("bystander")));
        assert_eq!(world.sql("postgres", "SELECT rolcreatedb FROM pg_roles WHERE rolname = 'orders'"), "f");
        rotate_twice(world, || ());
        create_guest(world, "reports");
        set_grants(world, &[READER]);
        assert_eq!(world.sql_as(&until_admitted(world, "reports"), READ), "4");
    });
}

#[test]
#[ignore = "slow"]
fn a_wrong_name_is_refused_and_a_login_stops_acting_as_its_group() {
    with_delete_by_default("takeover-again", |world| {
        world.sql(
            "postgres",
            "CREATE ROLE owners; CREATE ROLE shop LOGIN PASSWORD 'old' IN ROLE owners; ALTER ROLE shop SET role = owners;
             CREATE DATABASE orders OWNER shop",
        );
        world.sql("orders", "GRANT CREATE ON SCHEMA public TO owners");
        create_items(world, &old_login("shop"));

        let page = Page::new(world);
        let refusal = page.refused("database: shop, loginRole: shop");
        assert!(refusal.contains("spec.database 'shop', but psql is connected to orders"), "{refusal}");
        assert_eq!(world.databases_and_roles("shop"), (0, 1));
        page.take_over("database: orders, loginRole: shop", &old_login("shop"));
        rotate_twice(world, || ());
    });
}

#[test]
#[ignore = "slow"]
fn a_wrong_instance_is_refused_and_a_marked_role_can_start_again() {
    with_delete_by_default("takeover-slips", |world| {
        add_webhook(world.lab.cluster());
        world.sql("postgres", "CREATE ROLE orders LOGIN PASSWORD 'old'");
        world.sql("postgres", "CREATE DATABASE orders OWNER orders");
        create_items(world, &old_login("orders"));
        let other = server(*majors().last().unwrap());
        world.instance("other", &other);
        let page = Page::new(world);
        let people = &page.people;

        // The administrator goes on after each failure.
        page.create_tenant("name: main", "name: other");
        world.lab.until_reason(TENANT, "orders", "Ready");
        // The script reads the Database's status, which may be written after the Tenant's.
        world.lab.until_reason(DATABASE, &world.database_of("orders"), "Bound");
        let empty = world.secret("orders");
        assert_ne!(people.paste_without_waiting(&page.await_conflict).code, 0);
        let refusal = page.refusal();
        assert!(refusal.contains("Bound instead of Conflict"), "{refusal}");
        assert!(refusal.contains("'other'"), "{refusal}");
        let skipped = people.paste_without_waiting(&page.replace_password);
        assert_ne!(skipped.code, 0, "{}", skipped.out);
        assert!(skipped.out.is_empty(), "{}", skipped.out);
        assert_eq!(world.secret("orders"), empty);
        page.start_again();

        // A marked role gives the Tenant nothing yet, so it is not too late to start again.
        page.create_tenant(NAMES, NAMES);
        people.follow(&page.await_conflict);
        people.follow(&page.mark);
        world.lab.until_reason(DATABASE, &world.database_of("orders"), "CredentialLost");
        people.follow(&page.mark);
        assert!(world.lab.cluster().find("secret", &people.shop, "main-orders-postgresql").is_none());
        people.follow(&page.start_again());

        page.take_over(NAMES, &old_login("orders"));
        use_tables(world, 0);
    });
}

#[test]
#[ignore = "slow"]
fn a_role_without_a_database_is_taken_over_once_it_has_one() {
    let world = World::new("takeover-role");
    world.sql("postgres", "CREATE ROLE orders LOGIN PASSWORD 'old'");
    let advised = PAGE.split('`').find(|code| code.starts_with("CREATE DATABASE")).unwrap();

    world.sql("postgres", advised);

    Page::new(&world).take_over(NAMES, &old_login("orders"));
}
