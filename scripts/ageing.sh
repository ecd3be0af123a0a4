#!/usr/bin/env bash
# Ages a network of real processes: see tests/ageing/age.py, which takes the options.
set -euo pipefail
cd "$(dirname "$0")/.."
scripts/build.sh --bin precinto
# shellcheck source=scripts/env.sh
. scripts/env.sh
venv="$(scripts/python.sh --venv | tail -n 1)"
exec "$venv/bin/python" -B tests/ageing/age.py "$CARGO_TARGET_DIR/debug/precinto" "$@"
