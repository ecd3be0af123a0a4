#!/usr/bin/env bash
# Runs one simulation for each seed. Arguments go to the simulator: `--seeds 0..1000`, or `--seed 7 --verbose` to
# inspect one run.
set -euo pipefail
cd "$(dirname "$0")/.."
scripts/setup.sh
# shellcheck source=scripts/env.sh
. scripts/env.sh
scripts/build.sh
exec "$CARGO_TARGET_DIR/debug/precinto-simulation" "$@"
