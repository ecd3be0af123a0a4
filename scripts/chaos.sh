#!/usr/bin/env bash
# Injects rounds of faults into networks of real processes under load: docs/internals/CHAOS.md.
#
#   chaos.sh [ROUNDS [SEED]]    by default ten rounds, with a seed taken from the clock
set -euo pipefail
cd "$(dirname "$0")/.."
scripts/setup.sh chaos
# shellcheck source=scripts/env.sh
. scripts/env.sh
scripts/build.sh
exec "$CARGO_TARGET_DIR/debug/precinto-chaos" --rounds "${1:-10}" ${2:+--seed "$2"}
