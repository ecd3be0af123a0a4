#!/usr/bin/env bash
# Fails over between a member's nodes behind HAProxy: see failover.py, which takes the options.
set -euo pipefail
cd "$(dirname "$0")/../.."
if ! command -v haproxy >/dev/null; then
  echo "failover: HAProxy is not installed: apt-get install haproxy" >&2
  exit 1
fi
scripts/setup.sh postgresql
scripts/build.sh --bin precinto
# shellcheck source=scripts/env.sh
. scripts/env.sh
venv="$(scripts/python.sh --venv | tail -n 1)"
export PRECINTO_TEST_MODULES="$CARGO_TARGET_DIR/test-modules"
exec "$venv/bin/python" -B tests/failover/failover.py "$CARGO_TARGET_DIR/debug/precinto" "$@"
