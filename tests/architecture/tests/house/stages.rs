//! `make test` runs every test once, fails with any stage, and skips a stage only on request and
//! without a changed input.

use crate::{cargo::root, scripts::run, sources};

/// Replaces the build, the stages' scripts, `cargo`, `npm`, `python3` and `precinto` with scripts
/// that append their command to the file `calls`, and fail if that command matches `$FAILING`.
/// `cargo metadata` lists three test targets.
const RECORD_CALLS: &str = r#"mkdir -p bin target/debug && PATH=$PWD/bin:$PATH
for it in bin/{cargo,npm,python3} target/debug/precinto scripts/{build,compat,lint,python,typescript}.sh tests/security/schemathesis.sh; do
  cat >$it <<'END' && chmod +x $it
#!/bin/bash
echo "${0##*/} $*" >>calls
[ "$1" != node ] || [[ "precinto $*" == $FAILING ]] || echo opened the ledger
target() { echo "{\"kind\": [\"test\"], \"name\": \"$1\"}"; }
[ "$1" != metadata ] || echo "{\"packages\": [{\"targets\": [$(target api), $(target cluster), $(target new)]}]}"
[[ "${0##*/} $*" != $FAILING ]]
END
done"#;

#[test]
fn a_failure_in_any_concurrent_stage_fails_the_tests() {
    for (script, failing) in [
        ("test", "python.sh -m *"),
        ("test", "python.sh tests/test_manual.py"),
        ("test", "python.sh --training"),
        ("test", "typescript.sh *"),
        ("test", "compat.sh *"),
        ("test", "schemathesis.sh *"),
        ("test", "npm *"),
        ("test", "python3 *"),
        ("test", "cargo metadata *"),
        ("test", "cargo * --lib *"),
        ("test", "cargo * --doc"),
        ("test", "cargo * cluster"),
        ("test", "cargo * house"),
        ("test", "cargo * rounds"),
        ("test", "cargo * worlds"),
        ("test", "build.sh *"),
        ("test", "precinto node run *"),
        ("test", "nothing"),
        ("check", "lint.sh *"),
        ("check", "cargo * --lib *"),
        ("check", "nothing"),
    ] {
        let output = run(&format!("{RECORD_CALLS}\nFAILING='{failing}' scripts/{script}.sh"));
        assert_eq!(output.status.success(), failing == "nothing", "{script}: {failing}");
    }
}

#[test]
fn every_rust_test_target_runs_in_one_stage() {
    let output = run(&format!("{RECORD_CALLS}\nscripts/test.sh >/dev/null && cat calls"));
    let calls = String::from_utf8_lossy(&output.stdout).replace("--test=", "--test ");
    for target in ["api", "cluster", "new"] {
        assert_eq!(calls.matches(&format!("--test {target}")).count(), 1, "{target}: {calls}");
    }
}

/// Makes the copy a checkout in which all stages have passed. The function `changed` prints the
/// stages that `CHANGED=1` runs.
const ALL_PASSED: &str = r#"git init --quiet && printf 'calls\ntarget\n' >.gitignore && scripts/test.sh >/dev/null
changed() { echo "[$(CHANGED=1 scripts/test.sh | sed -n 's/^test: \(.*\): started/\1/p' | sort | xargs)]"; }
edit() { mkdir -p "$(dirname "$1")" && echo more >>"$1"; }"#;

const ALL: &str = "chaos cluster compatibility doctests explorer generated_requests house manual python rust simulation \
                   training typescript";

/// Runs the steps one after the other in one checkout, and compares the stages that `CHANGED=1`
/// runs after each.
fn assert_stages_after(steps: &[(&str, &str)]) {
    let commands: String = steps.iter().map(|it| format!("{}; changed\n", it.0)).collect();
    let output = run(&format!("{RECORD_CALLS}\n{ALL_PASSED}\n{commands}"));
    let printed = String::from_utf8_lossy(&output.stdout);
    let found: Vec<_> =
        steps.iter().map(|it| it.0).zip(printed.lines().map(str::to_owned)).collect();
    let expected: Vec<_> = steps.iter().map(|it| (it.0, format!("[{}]", it.1))).collect();
    assert_eq!(found, expected, "{}", String::from_utf8_lossy(&output.stderr));
}

#[test]
fn a_change_runs_the_stages_that_read_the_file() {
    assert_stages_after(&[
        ("true", ""),
        ("edit docs/CONCEPTS.md", "house"),
        ("git add docs", ""),
        ("rm docs/CONCEPTS.md", "house"),
        ("edit docs/TOUR.md", "house manual"),
        ("edit 'explorer/src/a page.tsx'", "explorer house"),
        ("edit sdk/python/tests/test_a.py", "house manual python training"),
        ("edit sdk/python/src/a.py", "compatibility house manual python training"),
        ("edit unknown/file", ALL),
    ]);
}

#[test]
fn only_a_pass_with_steady_inputs_counts() {
    assert_stages_after(&[
        ("FAILING='npm *' scripts/test.sh explorer >/dev/null", "explorer"),
        // The first run changes the page after the stage has begun, and the page then returns to
        // its first text.
        (
            "edit notes.md; echo 'echo other >notes.md' >bin/once; cp notes.md bin; echo bin/ >>.git/info/exclude; \
             scripts/test.sh >/dev/null; (cargo() { . bin/once; }; export -f cargo; scripts/test.sh house >/dev/null); \
             cp bin/notes.md .",
            "house",
        ),
    ]);
}

#[test]
fn the_whole_run_and_ci_skip_no_stage() {
    let ci = "echo true >.ci/oldest.sh; make() { [ $1 = lint ] || scripts/test.sh ${STAGES:-}; }; export -f make; CHANGED=1 STAGES=house .ci/run";
    for command in ["scripts/test.sh", ci] {
        let output = run(&format!("{RECORD_CALLS}\n{ALL_PASSED}\n{command}"));
        let started = String::from_utf8_lossy(&output.stdout).matches(": started").count();
        assert_eq!(started, ALL.split(' ').count(), "{command}");
    }
}

/// A test that reads a page must run again when the page changes.
#[test]
fn every_page_that_a_test_reads_is_an_input_of_a_stage() {
    let mut pages = Vec::new();
    for source in sources::of_every_language() {
        let is_house = source.path.starts_with("tests/architecture");
        let is_outside =
            ["tests/deployment", "fuzz", "scripts"].iter().any(|it| source.path.starts_with(it));
        let texts = source.text.split('"').filter(|_| !is_house && !is_outside);
        let paths = texts.map(|it| it.trim_start_matches(['.', '/']));
        let is_page = |it: &&str| it.starts_with("docs/") && root().join(it).is_file();
        pages.extend(paths.filter(is_page).map(str::to_owned));
    }
    assert!(pages.len() >= 10, "the sources are not read right: {pages:?}");
    let unlisted = r#"for page in $pages; do
        for stage in "${!STAGE_INPUTS[@]}"; do
          [[ ${STAGE_INPUTS[$stage]} = '.*' || ! $page =~ ^(${STAGE_INPUTS[$stage]})$ ]] || continue 2
        done
        echo "$page"
      done"#;
    let output = run(&format!(". scripts/inputs.sh; pages='{}'; {unlisted}", pages.join(" ")));
    assert!(output.status.success());
    assert_eq!(String::from_utf8_lossy(&output.stdout), "", "add these pages to scripts/inputs.sh");
}

#[test]
fn a_silent_stage_is_named_while_it_runs() {
    let silent = "printf '#!/bin/sh\\nuntil grep -q \"running: compatibility\" log; do sleep 0.1; done' >scripts/compat.sh";
    let command = "PROGRESS_SECONDS=0.1 timeout 120 scripts/test.sh compatibility >log";
    let output = run(&format!("{RECORD_CALLS}\n{silent}\n{command} && head -n 1 log"));
    assert!(String::from_utf8_lossy(&output.stdout).contains(" minutes"), "{output:?}");
}
