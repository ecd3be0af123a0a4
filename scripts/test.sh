#!/usr/bin/env bash
# Every test of both workspaces.
set -euo pipefail
cd "$(dirname "$0")/.."
scripts/setup.sh chaos ops python typescript
# shellcheck source=scripts/env.sh
. scripts/env.sh
# shellcheck source=scripts/skips.sh
. scripts/skips.sh
echo "test: PROPTEST_RNG_SEED=${PROPTEST_RNG_SEED:-$(sed -n 's/^PROPTEST_RNG_SEED = "\(.*\)"/\1/p' .cargo/config.toml)}"

stage() {
  local name="$1" start=$SECONDS
  shift
  "$@"
  printf 'test: %s: %s s\n' "$name" $((SECONDS - start))
}

# Runs two functions at once, because tests on real processes wait most of the time. The output of the second follows that
# of the first. Fails if either fails.
together() {
  local log first second status=0
  log="$(mktemp)"
  "$1" &
  first=$!
  "$2" >"$log" 2>&1 &
  second=$!
  # Background jobs ignore Ctrl-C.
  trap 'trap "" TERM; kill 0; exit 130' INT
  wait $first || status=$?
  wait $second || status=$?
  trap - INT
  cat "$log"
  rm "$log"
  return $status
}

rust_and_typescript() {
  stage "main workspace" env RUST_TEST_THREADS=$(($(nproc) + 1)) cargo test --workspace
  stage "TypeScript" scripts/typescript.sh
}
python_packages() { stage "Python" scripts/python.sh; }
explorer() { stage "explorer" npm --prefix explorer test --silent; }
interfaces() {
  stage "generated requests" tests/security/schemathesis.sh
  stage "compatibility with earlier releases" scripts/compat.sh
}

# Cluster tests start the real programs, which `cargo test` alone would not build.
stage "contracts and programs built" scripts/build.sh
stage "tests built" cargo test --workspace --no-run
together rust_and_typescript python_packages
together explorer interfaces
report_skips
