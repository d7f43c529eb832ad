//! Rehearses a release: publishes it, and then installs it on a node with the commands in its notes.

use std::env;

use super::{Release, VERSION};
use crate::steps::{on_node, sh, start_postgresql, try_sh, wait_until_enforced};
use crate::team;

/// Publishes the node's image and the tool that `.ci/image` has left beside it, with fakes for the other platforms. Without
/// that image, it publishes Cargo's binaries. Afterwards only the registry and the download server have Covenant.
fn publish() -> Release {
    let release = Release::new();
    release.build_fakes();
    let (native, other) = if cfg!(target_arch = "aarch64") { ("arm64", "amd64") } else { ("amd64", "arm64") };
    let archive = sh("realpath ${COVENANT_TEST_IMAGE:-$COVENANT_NODE/covenant.tar}");
    eprintln!("publishing {archive}");
    if env::var_os("COVENANT_TEST_IMAGE").is_some() {
        release
            .sh(&format!("cp \"$(dirname '{archive}')\"/tool/covenant-$VERSION-linux-{native}.tar.gz built"));
    } else {
        release
            .sh(&format!("fake_tool linux-{native} '{}'", sh("realpath $COVENANT_NODE/covenant/covenant")));
    }
    release.sh(&format!(
        "ln -sf '{archive}' built/image-{native}.tar
         {} --platforms linux/{native},linux/{other},darwin/arm64
         rm -r built checkout fake-tool",
        release.command()
    ));
    let address = release.downloads.strip_prefix("http://").unwrap();
    release.serve("downloads", &["busybox", "httpd", "-f", "-p", address, "-h", "release"], address);

    // The node starts with this image, which would hide a wrong name. containerd knows it by its name and by its ID.
    sh("images() { ctr --namespace k8s.io images \"$@\"; }
        digest=$(images list | awk '$1 ~ /covenant/ { print $3 }')
        images remove --sync $(images list | awk -v digest=$digest '$3 == digest { print $1 }')
        test -z \"$(images list | grep -F $digest)\"");
    release
}

/// Runs the block of the notes that begins with `program`, in a folder of the user's and with the checkout hidden. Fails as
/// soon as the node cannot pull an image, since the commands would wait for minutes.
fn follow(release: &Release, program: &str) -> Result<String, String> {
    let notes = release.sh("cat release/notes.md");
    let block = notes.split("```sh\n").find(|block| block.starts_with(program)).expect(&notes);
    as_user(release, block.split_once("```").unwrap().0)
}

fn as_user(release: &Release, commands: &str) -> Result<String, String> {
    release.write("commands", commands);
    let folder = release.processes.folder().display();
    let checkout = env!("CARGO_MANIFEST_DIR");
    let path = env::var("PATH").unwrap();
    try_sh(&format!(
        r#"mkdir -p '{folder}/user'
           cd '{folder}/user'
           HOME=$PWD PATH='{path}' unshare --mount --pid --mount-proc --kill-child \
               sh -c 'mount -t tmpfs empty "$0" && bash -euo pipefail ../commands' '{checkout}' &
           while kill -0 $! 2>/dev/null; do
               states=$(kubectl get pods -A -o jsonpath='{{range ..containerStatuses[*]}}{{.state.waiting.reason}} {{.image}}{{"\n"}}{{end}}')
               if grep -E '^(ErrImagePull|ImagePullBackOff) ' <<<"$states"; then kill -KILL $!; exit 1; fi
               sleep 1
           done
           wait $!"#
    ))
}

/// Asserts that the installation runs the published image, refuses an invalid contract and serves a Tenant.
fn assert_works(release: &Release) {
    let images = sh("kubectl -n covenant-system get pods -o jsonpath={..spec.containers[*].image}");
    assert_eq!(images, vec![release.image(); 3].join(" "));
    sh(&format!(
        "kubectl -n covenant-system events | grep 'Successfully pulled image \"{}\"'",
        release.image()
    ));
    wait_until_enforced();
    team::move_in(&start_postgresql(), "covenant-system");
}

#[test]
#[ignore = "slow"]
fn the_notes_install_it_with_kubectl_and_unpack_the_tool() {
    on_node(|| {
        let release = publish();
        follow(&release, "kubectl").unwrap();
        assert_works(&release);

        let output = follow(&release, "curl").unwrap();
        assert!(output.contains(".tar.gz: OK"), "{output}");
        assert!(output.contains(&format!("covenant {VERSION}")), "{output}");
        release.write(
            "user/shop.yaml",
            "
apiVersion: v1
kind: Secret
metadata: {name: mail}
stringData: {token: value}
---
apiVersion: v1
kind: Pod
metadata: {name: web}
spec: {containers: [{name: app, env: [{name: LOGIN, valueFrom: {secretKeyRef: {name: mail, key: login}}}]}]}",
        );
        let output = as_user(&release, "./covenant scan shop.yaml").unwrap_err();
        assert!(output.contains("[KeyNotMade]"), "{output}");

        // Only a name makes the tool use the system's resolver, and the node's kubeconfig has an address.
        let output = as_user(
            &release,
            "kubectl config view --raw >by-name
             kubectl --kubeconfig by-name config set-cluster node --server https://localhost:6443
             ./covenant status --kubeconfig by-name pgi/main",
        );
        assert!(output.unwrap().contains("PostgreSQLInstance main is Ready"));
    });
}

#[test]
#[ignore = "slow"]
fn the_notes_install_it_with_helm() {
    on_node(|| {
        let release = publish();
        follow(&release, "helm").unwrap();
        assert_works(&release);
    });
}

#[test]
#[ignore = "slow"]
fn it_fails_if_the_chart_or_the_file_names_an_image_that_was_not_pushed() {
    on_node(|| {
        let release = publish();
        release.sh(
            r#"sed -i "s|/covenant:$VERSION|/covenant:only-in-the-file|" release/covenant-$VERSION.yaml
            mkdir chart
            tar -xzf release/covenant-$VERSION.tgz -C chart
            helm package chart/covenant --app-version only-in-the-chart
            helm push covenant-$VERSION.tgz oci://$HOST/team/charts --plain-http"#,
        );

        let output = follow(&release, "helm").unwrap_err();
        assert!(output.contains("/team/covenant:only-in-the-chart"), "{output}");
        sh("kubectl -n covenant-system delete deployments --all --cascade=foreground");
        let output = follow(&release, "kubectl").unwrap_err();
        assert!(output.contains("/team/covenant:only-in-the-file"), "{output}");
    });
}
