#!/usr/bin/env bash
# Every test of both workspaces.
set -euo pipefail
cd "$(dirname "$0")/.."
scripts/setup.sh chaos ops package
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

# Cluster tests start the real programs, which `cargo test` alone would not build.
stage "contracts and programs built" scripts/build.sh
# A test more at a time than there are cores: those on real processes wait most of the time.
stage "main workspace" env RUST_TEST_THREADS=$(($(nproc) + 1)) cargo test --workspace
stage "contracts workspace" cargo test --workspace --manifest-path contracts/Cargo.toml
stage "generated requests" tests/security/schemathesis.sh
stage "compatibility with earlier releases" scripts/compat.sh
stage "Python" scripts/python.sh
stage "TypeScript" scripts/typescript.sh
stage "explorer" npm --prefix explorer test --silent
report_skips
