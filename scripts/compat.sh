#!/usr/bin/env bash
# Checks the debug build against the recorded kit of every earlier release: see tests/compat/README.md.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/env.sh
. scripts/env.sh

binary="$CARGO_TARGET_DIR/debug/precinto"
if [ ! -x "$binary" ]; then
  echo "compat: $binary does not exist: run scripts/build.sh first" >&2
  exit 1
fi

venv="$(scripts/python.sh --venv | tail -n 1)"
export PYTHONDONTWRITEBYTECODE=1 COMPAT_MODULES="$CARGO_TARGET_DIR/test-modules"
# The first check of a kit compiles its contracts, which can take minutes on slow cores beside other stages.
export COMPAT_PATIENCE_S="${COMPAT_PATIENCE_S:-300}"

status=0
# Without any kit, the unexpanded pattern fails the check.
for plan in tests/compat/*/expected.json; do
  kit="${plan%/*}"
  echo "compat: $kit: stored data"
  "$venv/bin/python" tests/compat/check.py "$kit" "$binary" || status=1
done
echo "compat: commands, routes and Python names of all releases"
"$venv/bin/python" tests/compat/check.py --surface tests/compat/surface "$binary" . || status=1
# The two scenarios mostly wait, and their kits have different ports, so they run concurrently.
echo "compat: enabling governance on the first release's network"
"$venv/bin/python" tests/compat/govern.py tests/compat/8103445 "$binary" "$CARGO_TARGET_DIR/contracts" &
governing=$!
echo "compat: upgrading the contracts of the second release's network"
"$venv/bin/python" tests/compat/upgrade.py tests/compat/f60a54c1 "$binary" "$CARGO_TARGET_DIR/contracts" || status=1
wait "$governing" || status=1
exit $status
