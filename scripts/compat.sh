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

# check TITLE SCRIPT ARGUMENT...
# Prints the output in one piece, because checks run concurrently.
check() {
  local output status=0
  output="$("$venv/bin/python" "tests/compat/$2" "${@:3}" 2>&1)" || status=1
  printf 'compat: %s\n%s\n' "$1" "$output"
  return $status
}

# check_kit DIRECTORY
# The genesis fixes a kit's ports, so the checks of one kit run in turn.
check_kit() {
  local status=0 contracts="$CARGO_TARGET_DIR/contracts"
  check "$1: stored data" check.py "$1" "$binary" || status=1
  case "$1" in
  */8103445) check "$1: enabling governance" govern.py "$1" "$binary" "$contracts" || status=1 ;;
  */f60a54c1) check "$1: upgrading the contracts" upgrade.py "$1" "$binary" "$contracts" || status=1 ;;
  esac
  return $status
}

status=0
check "commands, routes and Python names of all releases" check.py --surface tests/compat/surface "$binary" . || status=1
export -f check check_kit
export venv binary
# The checks mostly wait, so two kits run at a time. Without any kit, the unexpanded pattern fails its check.
dirname tests/compat/*/expected.json | xargs -P 2 -n 1 bash -c 'check_kit "$1"' check_kit || status=1
exit $status
