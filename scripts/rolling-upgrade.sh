#!/usr/bin/env bash
# Upgrades the stored network of the first release from OLD_BINARY to the debug build, node by node and under load.
# See tests/compat/README.md.
set -euo pipefail
if [ $# -ne 1 ] || [ ! -x "$1" ]; then
  echo "usage: $0 OLD_BINARY   (a precinto binary of a release without governance)" >&2
  exit 2
fi
old="$(realpath "$1")"
cd "$(dirname "$0")/.."
# shellcheck source=scripts/env.sh
. scripts/env.sh

new="$CARGO_TARGET_DIR/debug/precinto"
if [ ! -x "$new" ]; then
  echo "rolling-upgrade: $new does not exist: run scripts/build.sh first" >&2
  exit 1
fi

venv="$(scripts/python.sh --venv | tail -n 1)"
export PYTHONDONTWRITEBYTECODE=1 COMPAT_MODULES="$CARGO_TARGET_DIR/test-modules"
export COMPAT_PATIENCE_S="${COMPAT_PATIENCE_S:-180}"
exec "$venv/bin/python" tests/compat/rolling.py tests/compat/8103445 "$old" "$new" "$CARGO_TARGET_DIR/contracts"
