//! Tests what the script writes, how it treats bad input, and what it does in a second run. These tests need no cluster.

use super::{PASSWORD, Release, VERSION};

/// Lists the registry's files with their times, so that a push shows even if it changes no content.
fn stored(release: &Release) -> String {
    release.sh("find storage -type f -printf '%P %T@\n' | sort")
}

/// Asserts that `command` exits with `code`, reports exactly one error for each of `errors`, and pushes nothing.
#[track_caller]
fn assert_stops(release: &Release, command: &str, code: i32, errors: &[&str]) {
    let before = stored(release);
    let output = release.run(command);
    assert_eq!(output.code, Some(code), "{}", output.stderr);
    let lines: Vec<_> = output.stderr.lines().filter(|line| line.starts_with("publish: ")).collect();
    assert_eq!(lines.len(), errors.len() + 1, "{}", output.stderr);
    for (line, expected) in lines.iter().zip(errors.iter().chain(&["nothing was pushed"])) {
        assert!(line.contains(expected), "no {expected:?} in:\n{}", output.stderr);
    }
    assert_eq!(stored(release), before);
}

fn log_in(release: &Release, program: &str) {
    release.sh(&format!("{program} $HOST --username publisher --password-stdin <<<{PASSWORD}"));
}

#[test]
#[ignore = "slow"]
fn a_release_has_all_platforms_and_notes_that_link_to_its_tag() {
    let release = Release::new();
    release.build_fakes();
    release.sh(&release.command());

    let platforms = release.sh(&format!(
        "skopeo inspect --raw --tls-verify=false docker://{} | jq -r '.manifests[].platform | .os + \"/\" + .architecture'",
        release.image()
    ));
    assert_eq!(platforms, "linux/amd64\nlinux/arm64");

    // The workflow attests this digest, so it must name the index of both platforms.
    release.sh("inspect() { skopeo inspect --raw --tls-verify=false docker://$HOST/team/covenant$1; }
         by_digest=$(inspect @$(cat release/image-digest))
         test \"$by_digest\" = \"$(inspect :$VERSION)\"");

    let checked = release.sh("cd release; sha256sum --check SHA256SUMS");
    let files = ["-darwin-arm64.tar.gz", "-linux-amd64.tar.gz", "-linux-arm64.tar.gz", ".tgz", ".yaml"];
    assert_eq!(checked, files.map(|end| format!("covenant-{VERSION}{end}: OK")).join("\n"));
    release.sh(
        r#"kubectl kustomize checkout/manifests/overlays/self-managed | sed "s|image: covenant:|image: $HOST/team/covenant:|" |
           diff - release/covenant-$VERSION.yaml"#,
    );

    let notes = release.sh("cat release/notes.md");
    assert!(notes.starts_with("## Install\n\nYou need Kubernetes 1.34 or newer."), "{notes}");
    assert!(notes.split_once("```sh\n").unwrap().1.starts_with("kubectl apply -f "), "{notes}");
    let glibc = release.sh("objdump -T /bin/true | grep -oP 'GLIBC_\\K[0-9.]+' | sort -V | tail -n 1");
    assert!(notes.contains(&format!("needs glibc {glibc} or newer")), "{notes}");
    let (install, changes) = notes.split_once("\n## Changes\n").unwrap();
    let sources = format!("https://sources.invalid/v{VERSION}/");
    assert!(install.contains(&format!("]({sources}docs/README.md)")), "{notes}");
    assert!(!changes.trim().is_empty());
    for rest in notes.split("](").skip(1) {
        assert!(rest.starts_with("https://"), "a relative link: {rest}");
        if let Some(link) = rest.strip_prefix(&sources) {
            let file = link.split(['#', ')']).next().unwrap();
            assert!(std::fs::exists(file).unwrap(), "{file}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn bad_arguments_are_named_together_and_not_repeated() {
    let release = Release::new();
    release.build_fakes();
    let command = release.command();
    let refuses =
        |options: &str, errors: &[&str]| assert_stops(&release, &format!("{command} {options}"), 2, errors);

    refuses("--tag $VERSION", &["--tag must be v"]);
    refuses("--tag v999.0.0", &["--tag must be v"]);
    for registry in ["$HOST/Team", "$HOST/team/", "$HOST/team:latest", "\"$HOST/a b\""] {
        refuses(&format!("--registry {registry}"), &["--registry must"]);
    }
    refuses("--downloads \"http://$HOST/a;b\"", &["--downloads must"]);
    refuses("--platforms linux/amd64,", &["--platforms must be a list"]);
    refuses("--platforms linux/amd64,linux/arm64,darwin/arm64,linux/arm64", &["linux/arm64 twice"]);
    refuses("--input absent --output registry.yaml", &["--input must", "--output must"]);
    refuses(&format!("--password={PASSWORD}"), &["argument 16 is not an option"]);
    refuses(
        &format!(
            "--tag 1 --registry publisher:{PASSWORD}@$HOST --sources https://publisher:{PASSWORD}@$HOST"
        ),
        &["--tag must", "--registry must", "--plain-http is only for", "--sources must"],
    );

    // Variables are no substitute for arguments.
    let errors = ["--tag must", "--registry must", "--downloads must", "--sources must", "--platforms must"];
    assert_stops(&release, "REGISTRY=$HOST registry=$HOST checkout/.ci/publish --tag", 2, &errors);
    // This lacks the other arguments too, so that it cannot reach a default registry if the check breaks.
    assert_stops(&release, "checkout/.ci/publish --registry team/covenant", 2, &errors);
    let mut errors = errors;
    errors[1] = "--registry cannot be on Docker Hub";
    assert_stops(&release, "checkout/.ci/publish --registry docker.io/team", 2, &errors);

    let secure = command.strip_suffix(" --plain-http").unwrap();
    assert_stops(&release, secure, 2, &["--downloads must be an https://"]);
    assert_stops(&release, &format!("{secure} --downloads https://$HOST"), 1, &["cannot tell whether"]);
}

#[test]
#[ignore = "slow"]
fn missing_programs_and_bad_files_stop_it_before_a_push() {
    let release = Release::new();
    release.build_fakes();
    release.sh("mkdir good; cp -R built checkout good");
    let command = release.command();
    let refuses = |damage: &str, errors: &[&str]| {
        release.sh(&format!("rm -rf built checkout release; cp -R good/* .; {damage}"));
        assert_stops(&release, &command, 2, errors);
    };

    release.sh(
        "mkdir bin; ln -s $(type -P awk bash diff dirname grep gzip jq kubectl mkdir readelf readlink sed sha256sum tar) bin",
    );
    assert_stops(&release, &format!("PATH=$PWD/bin {command}"), 2, &["helm is not on", "skopeo is not on"]);

    refuses(
        "rm built/*darwin* built/image-arm64.tar",
        &["darwin-arm64.tar.gz is missing", "image-arm64.tar is missing"],
    );
    refuses(
        "fake_tool darwin-amd64; mkdir release; touch release/covenant-0.0.1.yaml",
        &["add its platform to --platforms", "covenant-0.0.1.yaml is no part of this release"],
    );
    refuses(
        "truncate --size=-20 built/*linux-amd64.tar.gz; tar -czf built/*darwin* fake
         truncate --size=1000 built/image-amd64.tar; cp good/built/image-amd64.tar built/image-arm64.tar",
        &[
            "linux-amd64.tar.gz must be a complete archive",
            "darwin-arm64.tar.gz must be a complete archive with the program",
            "image-amd64.tar must be a complete archive",
            "image-arm64.tar is for linux/amd64",
        ],
    );
    refuses(
        "echo 'int main() { return 0; }' | cc -x c -static-pie -o static -; fake_tool linux-arm64 static
         tar -czf built/*darwin* -C fake-tool covenant",
        &[
            "linux-arm64.tar.gz must be linked dynamically",
            "darwin-arm64.tar.gz lacks the third-party licences",
        ],
    );
    refuses("fake_image image-arm64.tar arm64 0.0.1 first", &["is for linux/arm64, version 0.0.1"]);
    refuses(
        "sed -i 's/^version: .*/version: 0.0.1/' checkout/manifests/chart/Chart.yaml; : >checkout/CHANGELOG.md",
        &["Chart.yaml must have the version", "CHANGELOG.md must list the changes"],
    );
    refuses(
        "sed -i 's/newTag: .*/newTag: 0.0.1/' checkout/manifests/overlays/self-managed/kustomization.yaml
         sed -i 's/^  repository: .*/  repository: covenant/' checkout/manifests/chart/values.yaml",
        &[".yaml would name the images", "the chart would name the images [covenant:"],
    );
}

#[test]
#[ignore = "slow"]
fn a_second_run_skips_the_same_content_and_stops_at_other_content() {
    let release = Release::with_password();
    release.build_fakes();
    let command = release.command();
    assert_stops(&release, &command, 1, &["cannot tell whether"]);

    // Without Helm's login, the run fails between the image and the chart.
    log_in(&release, "skopeo login --tls-verify=false");
    let output = release.run(&command);
    assert_eq!(output.code, Some(1));
    assert!(output.stdout.contains("pushed"), "{output:?}");
    assert!(output.stderr.contains("Helm's login"), "{output:?}");
    assert_eq!(release.sh("ls release"), "");
    log_in(&release, "helm registry login --plain-http");

    // The chart is not published beside another build's image, even if only the last platform differs.
    release.sh("cp built/image-arm64.tar .; fake_image image-arm64.tar arm64 $VERSION second");
    let other_image = format!("{} is published with different content", release.image());
    assert_stops(&release, &command, 1, &[&other_image]);
    release.sh("mv image-arm64.tar built");

    // Both are pushed now, but only the publisher can pull them, so there is nothing to announce.
    let output = release.run(&command);
    assert!(output.stdout.contains(&format!("skipped {}", release.image())), "{output:?}");
    assert!(output.stdout.contains(&format!("pushed {}/team/charts/covenant", release.host)), "{output:?}");
    assert_eq!(output.stderr.matches("cannot be pulled without a login").count(), 2, "{output:?}");
    assert_eq!((output.code, release.sh("ls release").as_str()), (Some(1), ""));
    release.make_public();
    release.sh(&command);

    // A second later, the package of the same chart has other times in it.
    let before = (stored(&release), release.sh("sha256sum release/*"));
    release.sh(&format!("sleep 1; {command}"));
    assert_eq!((stored(&release), release.sh("sha256sum release/*")), before);

    release.sh("mkdir fewer; cp built/*amd64* fewer");
    assert_stops(
        &release,
        &format!("{command} --platforms linux/amd64 --input fewer --output less"),
        1,
        &[&other_image],
    );

    release.sh("echo '# changed' >>checkout/manifests/chart/values.yaml");
    assert_stops(&release, &command, 1, &[&format!("charts/covenant:{VERSION} is published with different")]);
}

/// Harbor has its own words for a missing tag. A fake `skopeo` puts them in place of those of Debian's registry.
#[test]
#[ignore = "slow"]
fn only_the_registry_can_say_that_a_version_is_missing() {
    let release = Release::new();
    release.build_fakes();
    let skopeo = release.sh("type -P skopeo");
    release.sh("mkdir fakes");
    release.write(
        "fakes/skopeo",
        &format!(
            r#"#!/bin/bash
            set -o pipefail
            {{ {skopeo} "$@" 2>&1 >&3 | sed "s|manifest unknown.*|$ANSWER|" >&2; }} 3>&1"#
        ),
    );
    release.sh("chmod +x fakes/skopeo");
    let with_answer = |answer: &str| format!("ANSWER='{answer}' PATH=$PWD/fakes:$PATH {}", release.command());

    assert_stops(&release, &with_answer("404 page not found"), 1, &["cannot tell whether"]);
    let output = release.sh(&with_answer("unknown: artifact team/covenant:0.1.0 not found"));
    assert_eq!(output.matches("publish: pushed").count(), 2, "{output}");
}
