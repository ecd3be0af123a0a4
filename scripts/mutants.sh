#!/usr/bin/env bash
# Checks that the tests notice small changes of the deciding code: see mutants.py, which takes the options.
set -euo pipefail
cd "$(dirname "$0")/.."
scripts/setup.sh python mutants
# shellcheck source=scripts/env.sh
. scripts/env.sh
scripts/build-contracts.sh >/dev/null
exec python3 -B scripts/mutants.py "$CARGO_TARGET_DIR/mutant-runs" "$@"
