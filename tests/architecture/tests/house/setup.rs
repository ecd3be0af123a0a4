//! The set-up says what to install where it cannot, and CI and the releases use the versions that
//! the scripts name.

use std::{fs, process::Output};

use crate::{cargo::root, scripts::run};

/// Defines `fake NAME OUTPUT`, and leaves only a few basic programs and Rust on the path.
const BARE_SYSTEM: &str = r#"mkdir bin
for it in bash chmod cut dirname env find grep id ln mkdir readlink rm sort stat uname xargs echo cat; do ln -s "$(type -P $it)" bin; done
fake() { printf '#!/bin/sh\necho "%s"\n' "$2" >"bin/$1" && chmod +x "bin/$1"; }
PATH=$PWD/bin
fake cargo ''; fake rustc 'rustc 1.100.0'; fake rustup wasm32v1-none"#;

/// Adds all that the build needs.
const BUILD_TOOLS: &str = "for it in cc c++ make protoc npm curl ss; do fake $it ''; done
fake node 26.0.0; fake python3 3.11.2; export LIBCLANG_PATH=. ROCKSDB_LIB_DIR=.";

/// Runs the real set-up for `parts` on a bare system that `system` has prepared.
fn set_up(system: &str, parts: &str) -> Output {
    let script = root().join("scripts/setup.sh");
    run(&format!("cp {script:?} scripts\n{BARE_SYSTEM}\n{system}\nscripts/setup.sh {parts}"))
}

fn assert_fails(output: &Output, advice: &str) {
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && said.contains(advice), "{said}");
}

#[test]
fn a_system_without_apt_gets_the_command_that_installs_what_it_lacks() {
    let output = set_up(&format!("{BUILD_TOOLS}; rm bin/c++"), "typescript");
    assert_fails(&output, "sudo dnf install gcc gcc-c++ make chromium\n");
}

#[test]
fn a_distribution_whose_chromium_is_a_snap_gets_the_commands_that_install_chrome() {
    let ubuntu = "fake apt-get ''; fake sudo ''; fake apt-cache 'Candidate: (none)'
        fake chromium-browser /snap/bin/chromium";
    let output = set_up(&format!("{BUILD_TOOLS}; {ubuntu}"), "typescript");
    assert_fails(&output, "sudo apt-get install /tmp/google-chrome-stable");
    let output = set_up(&format!("{BUILD_TOOLS}; {ubuntu}; fake google-chrome ''"), "typescript");
    assert!(output.status.success(), "{output:?}");
}

#[test]
fn the_set_up_accepts_the_oldest_versions_and_none_before_them() {
    let output = set_up(BUILD_TOOLS, "python");
    assert!(output.status.success(), "{output:?}");
    for (older, advice) in [
        ("fake node 24.9.1", "Node.js 24.9.1 is too old: install 26 or newer"),
        ("fake python3 3.10.12", "Python 3.10.12 is too old: install 3.11.2 or newer"),
        ("fake rustc 'rustc 1.99.0'", "rustc 1.99.0 is too old: 1.100 or newer"),
    ] {
        assert_fails(&set_up(&format!("{BUILD_TOOLS}; {older}"), "python"), advice);
    }
}

#[test]
fn the_set_up_replaces_an_old_node_from_either_registry() {
    // Each installer puts a newer Node.js where the real one would.
    for (installer, directory) in [("micromamba", "$4/bin"), ("npm", "$3/node_modules/.bin")] {
        let system = format!(
            "{BUILD_TOOLS}; fake newer 26.1.0; fake node 18.20.4; fake {installer} ''
            echo \"mkdir -p \\{directory}; ln -s $PWD/bin/newer \\{directory}/node\" >>bin/{installer}"
        );
        let output = set_up(&system, "");
        assert!(output.status.success(), "{output:?}");
    }
}

#[test]
fn ci_refuses_to_test_with_a_newer_python_than_the_oldest() {
    let ci = |change: &str| run(&format!("{BARE_SYSTEM}\n{BUILD_TOOLS}; {change}; .ci/run"));
    let behind_a_newer_python = "mkdir later; ln bin/python3 later; rm bin/python3; fake python3 3.11.7; PATH=$PATH:$PWD/later";
    let output = ci(behind_a_newer_python);
    let printed = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{output:?}");
    assert!(printed.starts_with("ci: testing with Python 3.11.2\n"), "{printed}");
    assert_fails(&ci("fake python3 3.11.7"), "Python 3.11.2 is needed");
}

#[test]
fn a_proposal_is_verified_with_a_word_about_the_compiler() {
    let said = |compiler: &str| {
        let output = run(&format!(
            "echo true >scripts/build.sh; mkdir -p target/wasm target/debug; ln -s /bin/true target/debug/precinto
            . scripts/versions.sh; echo \"{compiler}\" >target/wasm/compiler; scripts/verify-proposal.sh 1"
        ));
        assert!(output.status.success(), "{output:?}");
        String::from_utf8_lossy(&output.stderr).into_owned()
    };
    assert!(
        said("$RELEASE_COMPILER")
            .contains("this build used the release's compiler, rustup's rustc")
    );
    let other = said("Debian's rustc 1.96.0");
    assert!(other.contains("but this build used Debian's rustc 1.96.0"), "{other}");
}

#[test]
fn the_workflow_and_the_manifest_have_the_compilers_that_the_scripts_name() {
    let output = run(". scripts/versions.sh; echo $OLDEST_RUST ${RELEASE_COMPILER##* }");
    let printed = String::from_utf8_lossy(&output.stdout);
    let (oldest, release) = printed.trim().split_once(' ').expect("two versions");
    assert_eq!(oldest, env!("CARGO_PKG_RUST_VERSION"));
    let workflow = fs::read_to_string(root().join(".github/workflows/ci.yml")).expect("a file");
    assert!(workflow.contains(&format!("container: rust:{release}-bookworm\n")), "{release}");
}
