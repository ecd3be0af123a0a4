#!/usr/bin/env bash
# Checks that the tests notice small changes of the deciding code: see mutants.py, which takes the options.
set -euo pipefail
cd "$(dirname "$0")/.."
scripts/setup.sh python mutants
# shellcheck source=scripts/env.sh
. scripts/env.sh
scripts/build-contracts.sh >/dev/null
runs="$CARGO_TARGET_DIR/mutant-runs"
# The mutants get their own build directory. It starts with the dependencies that `make test` has compiled.
mkdir -p "$runs/target"
ln -sfn "$PRECINTO_CONTRACTS" "$runs/target/contracts"
if [ ! -d "$runs/target/debug" ] && [ -d "$CARGO_TARGET_DIR/debug/build" ]; then
  (cd "$CARGO_TARGET_DIR" && tar -c --format=posix --exclude='*precinto*' debug/build) | tar -x -C "$runs/target"
fi
# A failing property need not find its smallest case.
export PROPTEST_MAX_SHRINK_ITERS=0
CARGO_TARGET_DIR="$runs/target" exec python3 -B scripts/mutants.py "$runs" "$@"
