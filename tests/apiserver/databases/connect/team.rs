//! A member of a team, with a shell and a home folder.

use std::collections::BTreeMap;
use std::os::unix::fs::symlink;
use std::path::PathBuf;
use std::{env, fs, process};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use harness::environment::Command;
use harness::lab::GROUP;
use harness::program::{Run, run};
use harness::world::World;
use harness::{binary, wait_until};
use serde_json::{Map, Value, json};

use super::SECRET;

pub struct Team<'a> {
    pub world: &'a World,
    /// The home folder, in which the commands run. It also holds the cache and the temporary folder.
    pub home: PathBuf,
    kubeconfig: PathBuf,
}

impl<'a> Team<'a> {
    /// A user who has the role `edit` in the world's namespace, which is that of the kubeconfig's context.
    pub fn new(world: &'a World) -> Self {
        Self::with_role(world, "edit")
    }

    pub fn with_role(world: &'a World, role: &str) -> Self {
        let cluster = world.lab.cluster();
        let namespace = &world.lab.namespace;
        let metadata = json!({"name": role, "namespace": namespace});
        cluster.create(&json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata}));
        cluster.create(&json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding",
            "metadata": metadata, "roleRef": {"kind": "ClusterRole", "name": role},
            "subjects": [{"kind": "ServiceAccount", "name": role, "namespace": namespace}]}));
        let user = format!("system:serviceaccount:{namespace}:{role}");
        let read =
            json!({"group": GROUP, "resource": "postgresqltenants", "verb": "get", "namespace": namespace});
        wait_until("the role applies", || cluster.allows(&user, &read));

        let home = world.server.data().with_file_name(role);
        for folder in ["bin", "tmp", ".postgresql"] {
            fs::create_dir_all(home.join(folder)).unwrap();
        }
        symlink(binary("covenant"), home.join("bin/covenant")).unwrap();
        symlink(binary("covenant"), home.join("bin/kubectl-covenant")).unwrap();
        symlink(cluster.kubectl_binary(), home.join("bin/kubectl")).unwrap();

        let team = Self { world, home, kubeconfig: cluster.kubeconfig_of(namespace, role) };
        team.output(&format!("kubectl config set-context --current --namespace {namespace}"));
        team
    }

    pub fn command(&self, program: &str) -> process::Command {
        let own = [self.home.join("bin"), self.world.server.programs().to_owned()];
        let inherited = env::var_os("PATH").unwrap();
        let path = env::join_paths(own.into_iter().chain(env::split_paths(&inherited))).unwrap();

        let mut command = Command::new(program);
        command.env_clear().env("PATH", path).env("KUBECONFIG", &self.kubeconfig).current_dir(&self.home);
        command.env("HOME", &self.home).env("XDG_CACHE_HOME", self.home.join("cache"));
        command.env("TMPDIR", self.home.join("tmp"));
        command
    }

    pub fn shell(&self, script: &str) -> Run {
        run(self.command("bash").args(["-ec", script]), "")
    }

    /// The output of a script that must succeed.
    #[track_caller]
    pub fn output(&self, script: &str) -> String {
        let Run { code, out, err } = self.shell(script);
        assert_eq!(code, 0, "{script}\n{err}");
        out.trim().to_owned()
    }

    /// Runs `sql` in the database of `tenant`.
    #[track_caller]
    pub fn query(&self, tenant: &str, sql: &str) -> String {
        self.output(&format!("covenant connect pgt/{tenant} -- psql -qAtc \"{sql}\""))
    }

    /// The variables that a program gets for `orders`, if the user's shell has `settings`.
    #[track_caller]
    pub fn variables(&self, settings: &str) -> BTreeMap<String, String> {
        let output = self.output(&format!("{settings} covenant connect pgt/orders -- env"));
        let pairs = output.lines().filter_map(|line| line.split_once('='));
        pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
    }

    /// Asserts that `covenant connect` exits with 2, starts no program, and says `part`. Returns its message.
    #[track_caller]
    pub fn assert_refused(&self, arguments: &str, part: &str) -> String {
        let Run { code, out, err } = self.shell(&format!("covenant connect {arguments} -- echo started"));
        assert_eq!(out, "", "{part}");
        assert_eq!(code, 2, "{err}");
        assert!(err.contains(part), "no {part:?} in {err}");
        err
    }

    /// Runs `check` while the Secret of `orders` has these values. Null removes a key.
    pub fn with_keys(&self, keys: &Value, check: impl FnOnce()) {
        let cluster = self.world.lab.cluster();
        let namespace = &self.world.lab.namespace;
        let before = cluster.get("secret", namespace, SECRET);
        let mut edit = Map::new();
        let mut undo = Map::new();
        for (key, value) in keys.as_object().unwrap() {
            edit.insert(key.clone(), json!(value.as_str().map(|text| STANDARD.encode(text))));
            undo.insert(key.clone(), before["data"][key].clone());
        }

        cluster.patch("secret", namespace, SECRET, &json!({"data": edit}));
        check();
        cluster.patch("secret", namespace, SECRET, &json!({"data": undo}));
    }
}
