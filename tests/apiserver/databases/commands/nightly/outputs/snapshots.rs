//! Compares what a command prints with a file, and checks that no result depends on the words of a message.

use harness::lab::{DATABASE, INSTANCE, TENANT};
use harness::world::World;
use harness::{Finished as _, repository, wait_until_or};
use regex::Regex;
use serde_json::{Value, json};

use crate::databases::commands::user::User;

const FOLDER: &str = "tests/apiserver/databases/commands/nightly/outputs";

pub struct Snapshots<'a> {
    world: &'a World,
    /// The runs of `status` since the last rewording.
    shown: Vec<(&'a User, String)>,
}

impl<'a> Snapshots<'a> {
    pub fn new(world: &'a World) -> Self {
        Self { world, shown: Vec::new() }
    }

    /// Waits until `covenant LINE` prints the snapshot `name`. In both, the test's namespace is `sales`.
    #[track_caller]
    pub fn check(&mut self, name: &str, user: &'a User, line: &str) {
        let line = line.replace("-n sales", &format!("-n {}", self.world.lab.namespace));
        let file = repository().join(format!("{FOLDER}/{name}.txt"));
        let printed = || {
            let run = user.output(&line);
            self.steady(&format!("$ covenant {line}\n{}{}exit code {}\n", run.err, run.out, run.code))
        };

        if std::env::var_os("COVENANT_UPDATE").is_some() {
            std::thread::sleep(std::time::Duration::from_secs(2));
            std::fs::write(&file, printed()).unwrap();
        }
        let expected = std::fs::read_to_string(file).unwrap();
        // The length of the namespace's name moves the line breaks.
        let matches = || printed().split_whitespace().eq(expected.split_whitespace());
        wait_until_or(name, matches, || format!("\n{}", printed()));

        if line.starts_with("status ") && expected.ends_with("exit code 1\n") {
            self.shown.push((user, line));
        }
    }

    /// Replaces what differs from run to run, and leaves out the Events.
    fn steady(&self, output: &str) -> String {
        let mut text = output
            .replace(&self.world.lab.namespace, "sales")
            .replace(&self.world.server.port.to_string(), "5432");
        for (pattern, replacement) in [
            (r"(?m)^  (Events|Warnings).*\n(    .*\n)*", ""),
            (r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "0b5c3e1a-7d42-4f6e-9a10-3c8d2e5f7b91"),
            (r"\d{4}-\d\d-\d\dT[\d:.]+Z", "2027-01-09T09:00:00Z"),
            (r"version: \d+\.\d+", "version: 18.6"),
            (r"\b\d+[sm](,| ago|\)| {2,}|\n)", "5s$1"),
        ] {
            text = Regex::new(pattern).unwrap().replace_all(&text, replacement).into_owned();
        }
        text
    }

    /// Rewords every message of every status, and asserts that the tool reports the same facts. No controller may run.
    pub fn assert_words_decide_nothing(&mut self) {
        let shown = std::mem::take(&mut self.shown);
        let facts = || shown.iter().map(|(user, line)| self.facts(user, line)).collect::<Vec<_>>();
        let lab = &self.world.lab;
        let mut objects = [INSTANCE, DATABASE, TENANT].map(|kind| lab.all(kind)).concat();
        objects.extend(lab.cluster().list("sctr", &lab.namespace));
        let before = facts();

        for object in &objects {
            self.store(object, &reworded(&object["status"]));
        }
        for (after, before) in facts().iter().zip(&before) {
            assert_eq!(after, before);
        }

        for object in &objects {
            self.store(object, &object["status"]);
        }
    }

    /// The exit code, the lines that warn or sum up, and the JSON without the controller's texts.
    fn facts(&self, user: &User, line: &str) -> Value {
        let text = user.output(line);
        let steady = self.steady(&text.out);
        let headlines: Vec<_> = steady.lines().filter(|line| !line.starts_with(' ')).collect();
        let mut results = user.output(&format!("{line} -o json")).json()["results"].take();
        for result in results.as_array_mut().unwrap() {
            result["notes"].take();
            for problem in result["problems"].as_array_mut().unwrap() {
                problem["faults"].take();
            }
        }
        json!([line, text.code, text.err, headlines, results])
    }

    fn store(&self, object: &Value, status: &Value) {
        let lab = &self.world.lab;
        let [kind, name] = [&object["kind"], &object["metadata"]["name"]].map(|it| it.as_str().unwrap());
        if kind == "SecretContract" {
            let patch = json!({"status": status}).to_string();
            let namespace = lab.namespace.as_str();
            let arguments = ["patch", "sctr", name, "-n", namespace, "--subresource=status", "--type=merge"];
            lab.cluster().kubectl(&[&arguments[..], &["-p", &patch]].concat()).success();
        } else {
            lab.patch_status(kind, name, status);
        }
    }
}

fn reworded(value: &Value) -> Value {
    match value {
        Value::Array(items) => items.iter().map(reworded).collect(),
        Value::Object(fields) => fields
            .iter()
            .map(|(name, value)| {
                (name, if name == "message" { json!("Other words.") } else { reworded(value) })
            })
            .collect(),
        other => other.clone(),
    }
}
