# Sourced by test.sh and check.sh: the stages of the tests, and the queue that runs them.
# shellcheck shell=bash disable=SC2154 # progress.sh sets $logs.

# shellcheck source=scripts/inputs.sh
. scripts/inputs.sh

# Rust test targets that are stages of their own, because they take minutes or have other inputs.
readonly OWN_STAGES='cluster|house|rounds|worlds'

# Each stage is a function with the prefix `stage_`.
stage_cluster() { RUST_TEST_THREADS=$(($(nproc) + 1)) cargo test --quiet --workspace --test cluster; }
stage_chaos() { cargo test --quiet --workspace --test rounds; }
stage_simulation() { cargo test --quiet --workspace --test worlds; }
stage_house() {
  cargo test --quiet --workspace --test house &&
    npm --prefix explorer run --silent test:manual &&
    python3 -B tests/clients/test_document.py
}
stage_rust() {
  local targets
  targets="$(cargo metadata --no-deps --format-version 1 | node -p '
    JSON.parse(fs.readFileSync(0)).packages.flatMap((it) => it.targets)
      .filter((it) => it.kind.includes("test")).map((it) => "--test=" + it.name).join("\n")')"
  # shellcheck disable=SC2046 # One word for each target.
  cargo test --no-fail-fast --workspace --lib --bins $(grep -vxE -- "--test=($OWN_STAGES)" <<<"$targets")
}
stage_doctests() { cargo test --quiet --workspace --doc; }
stage_python() { scripts/python.sh -m 'not manual'; }
stage_manual() { scripts/python.sh tests/test_manual.py; }
stage_python_without_network() { scripts/python.sh -m 'not network'; }
stage_training() { scripts/python.sh --training; }
stage_typescript() { scripts/typescript.sh; }
stage_explorer() { npm --prefix explorer test --silent; }
stage_generated_requests() { tests/security/schemathesis.sh; }
stage_compatibility() { scripts/compat.sh; }
stage_lint() { scripts/lint.sh; }

# Fills the tests' cache of compiled contracts. The nodes of the first tests would otherwise all compile them concurrently.
# A node compiles them before it opens its ledger; this one has an address of its own and no peer.
compile_contracts() {
  local precinto="$CARGO_TARGET_DIR/debug/precinto" node
  sed "s/127\.0\.0\.1/127.$(($$ >> 8 & 255)).$(($$ & 255)).254/" network-configs/dev.toml >"$logs/network.toml"
  "$precinto" network init --config "$logs/network.toml" --dir "$logs/network" >"$logs/node" 2>&1 &&
    PRECINTO_TEST_MODULES="$CARGO_TARGET_DIR/test-modules" exec timeout 600 "$precinto" node run "$logs/network/nodes/1" >>"$logs/node" 2>&1 &
  node=$!
  while kill -0 $node 2>/dev/null && ! grep -qs 'opened the ledger' "$logs/node"; do sleep 0.1; done
  kill $node 2>/dev/null || true
  wait $node || true
  grep -q 'opened the ledger' "$logs/node" && return
  echo "test: a node failed to start: $(cat "$logs/node")" >&2
  return 1
}

# Builds all that the stages need. Cluster tests start the real binaries, which `cargo test` alone would not build.
build_tests() {
  local TIMEFORMAT='test: built in %0R s, with %0U s of user and %0S s of system CPU time'
  mv "$logs/running/set-up" "$logs/running/build"
  time {
    scripts/build.sh --bins --examples --tests
    scripts/python.sh --venv >/dev/null
    compile_contracts
  }
  rm "$logs/running/build"
}

# run_stages WORKERS STAGE...
# Builds, runs the stages in their order, WORKERS at a time, and prints the output of each when it ends. Fails if any stage fails.
run_stages() {
  local workers="$1" files stage status=0
  shift
  files="$(list_files)" || files=
  build_tests
  # Background jobs ignore Ctrl-C.
  trap 'trap "" TERM; kill 0; exit 130' INT
  local -a started=()
  for stage in "$@"; do
    while [ "$(jobs -rp | wc -l)" -ge "$workers" ]; do wait -n || true; done
    echo "test: $stage: started"
    run_stage "$stage" "$files" &
    started+=($!)
  done
  # A bare `wait` would also wait for the process of progress.sh.
  wait "${started[@]}" 2>/dev/null || true
  trap - INT
  for stage in "$@"; do
    if [ -e "$logs/$stage.passed" ]; then
      printf 'test: %s: passed in %s\n' "$stage" "$(tail -n 1 "$logs/$stage")"
    else
      printf 'test: %s: FAILED; its output is above\n' "$stage"
      status=1
    fi
  done
  # Repeat the failures, so that they are visible at the end of a long log.
  for stage in "$@"; do
    [ -e "$logs/$stage.passed" ] || summarize_failure "$logs/$stage" | sed "/^\s*$/d; s/^/test: $stage: /"
  done
  return $status
}

# summarize_failure LOG
# Prints the end of a log, and then the first failed assertions of Rust tests, which the nodes' logs would hide.
summarize_failure() {
  tail -n 16 "$1"
  sed -n '/^thread .* panicked at /{N;p}' "$1" | sed -n 1,8p | cut -c-300
}

# run_stage STAGE FILES
run_stage() {
  local TIMEFORMAT='%0R s, with %0U s of user and %0S s of system CPU time' log="$logs/$1"
  touch "$logs/running/$1"
  rm -f "$PASSED/$1"
  # The subshell is not a condition, because a condition would turn off `set -e` inside the stage.
  set +e
  { time (
    set -e
    "stage_$1"
    touch "$log.passed"
  ); } >"$log" 2>&1
  [ ! -e "$log.passed" ] || record_pass "$@"
  flock "$logs" sed "1i test: $1: output" "$log"
  rm "$logs/running/$1"
}
