# Sourced by test.sh and check.sh: the stages of the tests, and the queue that runs them.
# shellcheck shell=bash

# Rust test targets that are stages of their own, because they take minutes.
readonly LONG_TARGETS='cluster|rounds|worlds'

# Each stage is a function with the prefix `stage_`.
stage_cluster() { RUST_TEST_THREADS=$(($(nproc) + 1)) cargo test --quiet --workspace --test cluster; }
stage_chaos() { cargo test --quiet --workspace --test rounds; }
stage_simulation() { cargo test --quiet --workspace --test worlds; }
stage_rust() {
  local targets
  targets="$(cargo metadata --no-deps --format-version 1 | node -p '
    JSON.parse(fs.readFileSync(0)).packages.flatMap((it) => it.targets)
      .filter((it) => it.kind.includes("test")).map((it) => "--test=" + it.name).join("\n")')"
  # shellcheck disable=SC2046 # One word for each target.
  cargo test --no-fail-fast --workspace --lib --bins $(grep -vxE -- "--test=($LONG_TARGETS)" <<<"$targets")
}
stage_doctests() { cargo test --quiet --workspace --doc; }
stage_python() { scripts/python.sh; }
stage_python_without_network() { scripts/python.sh -m 'not network'; }
stage_training() { scripts/python.sh --training; }
stage_typescript() { scripts/typescript.sh; }
stage_explorer() { npm --prefix explorer test --silent; }
stage_generated_requests() { tests/security/schemathesis.sh; }
stage_compatibility() { scripts/compat.sh; }
stage_lint() { scripts/lint.sh; }

# Builds all that the stages need. Cluster tests start the real binaries, which `cargo test` alone would not build.
build_tests() {
  local TIMEFORMAT='test: built in %0R s, with %0U s of user and %0S s of system CPU time'
  time {
    scripts/build.sh --bins --examples --tests
    scripts/python.sh --venv >/dev/null
  }
}

# run_stages WORKERS STAGE...
# Runs the stages in their order, WORKERS at a time, and prints the output of each when it ends. Fails if any stage fails.
run_stages() {
  local workers="$1" logs stage status=0
  shift
  logs="$(mktemp -d)"
  # Background jobs ignore Ctrl-C.
  trap 'trap "" TERM; kill 0; rm -rf "$logs"; exit 130' INT
  for stage in "$@"; do
    while [ "$(jobs -rp | wc -l)" -ge "$workers" ]; do wait -n || true; done
    echo "test: $stage: started"
    run_stage "$stage" "$logs/$stage" &
  done
  wait
  trap - INT
  for stage in "$@"; do
    if [ -e "$logs/$stage.passed" ]; then
      printf 'test: %s: passed in %s\n' "$stage" "$(tail -n 1 "$logs/$stage")"
    else
      printf 'test: %s: FAILED; its output is above\n' "$stage"
      status=1
    fi
  done
  # Whoever sees only the end of a long log must still learn what failed.
  for stage in "$@"; do
    [ -e "$logs/$stage.passed" ] || tail -n 16 "$logs/$stage" | sed "/^\s*$/d; s/^/test: $stage: /"
  done
  rm -r "$logs"
  return $status
}

# run_stage STAGE LOG
run_stage() {
  local TIMEFORMAT='%0R s, with %0U s of user and %0S s of system CPU time'
  # The subshell is not a condition, because a condition would turn off `set -e` inside the stage.
  set +e
  { time (
    set -e
    "stage_$1"
    touch "$2.passed"
  ); } >"$2" 2>&1
  flock "${2%/*}" sed "1i test: $1: output" "$2"
}
