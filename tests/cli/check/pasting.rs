//! Checks that input cannot inject commands into the output. Suggested shell commands must quote file names. Text from the
//! input must never form a GitHub workflow command at the start of a line.

use std::path::Path;

use harness::environment::Command;

use super::harness::{Folder, GOOD, check_input, contract, run};

#[test]
fn a_pasted_command_gets_the_folder_as_one_argument() {
    let long = "applications/storefront/overlays/production europe west/".repeat(3) + "end";
    for name in ["prod (old)", "$(touch ran)", "`touch ran`;x", "it's", "two\nlines", &long] {
        let folder = Folder::new("pasting");
        folder.file(&format!("{name}/kustomization.yaml"), "patches: [{path: patch.yaml}]");
        folder.file(&format!("{name}/patch.yaml"), GOOD);
        let out = folder.check(&[&format!("./{name}/patch.yaml")]).out;
        let command = out.lines().find_map(|line| line.get(line.find("kubectl kustomize")?..));
        let script =
            format!("kubectl() {{ printf '<%s>' \"$@\"; }}; covenant() {{ cat; }}; {}", command.unwrap());
        let pasted = Command::new("bash").args(["-c", &script]).current_dir(&folder.path).output().unwrap();
        assert_eq!(String::from_utf8(pasted.stdout).unwrap(), format!("<kustomize><./{name}>"), "{out}");
        assert!(!folder.path.join("ran").exists());
    }
}

#[test]
fn no_line_begins_with_a_workflow_command_from_the_input() {
    let words = "::error::made up ".repeat(12);
    let input = [
        GOOD.replace("SecretContract", "\"::error::made up\""),
        contract("a", &format!("{{secretRef: {{name: web}}, \"{words}\": 1}}")),
        contract(
            "b",
            &format!(
                "{{secretRef: {{name: web}}, requiredKeys: [{{name: a, pattern: \"({words}\\n{words}\"}}]}}"
            ),
        ),
        contract("\"\\n::error::made up\"", "{secretRef: {name: web}}"),
    ]
    .join("---\n");

    let folder = Folder::new("workflow-commands");
    folder.file("::error::made up.yaml", &input);

    for format in ["text", "github", "junit", "json", "sarif"] {
        for run in [
            check_input(&["-o", format, "-"], &input),
            folder.check(&["-o", format, "::error::made up.yaml"]),
        ] {
            assert_eq!(run.code, 1, "{}", run.err);
            let is_injected = |line: &str| line.trim_start().starts_with("::error::made");
            assert!(!run.out.lines().chain(run.err.lines()).any(is_injected), "{format}: {}", run.out);
        }
    }
}

#[test]
fn no_line_of_a_scan_begins_with_a_workflow_command_from_the_input() {
    let text = "::error::made up ".repeat(12);
    let variable = format!("{{name: A, valueFrom: {{secretKeyRef: {{name: '{text}', key: '{text}'}}}}}}");
    let metadata = format!("metadata: {{name: '{text}', namespace: '{text}'}}");
    let input = format!(
        "apiVersion: v1\nkind: Pod\n{metadata}\nspec: {{containers: [{{name: a, env: [{variable}]}}]}}\n---\n\
         apiVersion: v1\nkind: Secret\n{metadata}\nstringData: {{other: x}}\n"
    );
    for format in ["text", "github", "junit", "markdown"] {
        let scan = run(&["scan", "-o", format, "-"], Path::new("."), &input);
        assert_eq!(scan.code, 1, "{}", scan.err);
        assert!(!scan.out.lines().any(|line| line.trim_start().starts_with("::error::made")), "{}", scan.out);
    }
}
