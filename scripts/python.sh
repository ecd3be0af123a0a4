#!/usr/bin/env bash
# Checks and tests what is written in Python: sdk/python, and examples that use it. Real networks are
# started from the built program.
#
#   python.sh              everything; arguments go to pytest
#   python.sh --venv       only makes the environment and prints where it is
#   python.sh --measure    measures a list of 10,000 authorizations instead
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/env.sh
. scripts/env.sh

readonly REQUIREMENTS=sdk/python/requirements-dev.txt

venv="${XDG_CACHE_HOME:-$HOME/.cache}/precinto/python"

# Outside the clone, from exact versions; made anew when these change.
make_venv() {
  local wanted
  wanted="$(python3 --version) $(sha256sum <"$REQUIREMENTS")"
  [ "$(cat "$venv/made-of" 2>/dev/null)" != "$wanted" ] || return 0
  echo "python: installing the packages of $REQUIREMENTS into $venv" >&2
  # Some ask for a newer Python than they need; what is listed is tested with the oldest that we support.
  python3 -m venv --clear "$venv" &&
    "$venv/bin/pip" install --quiet --disable-pip-version-check --no-deps --ignore-requires-python \
      --requirement "$REQUIREMENTS" &&
    printf '%s\n' "$wanted" >"$venv/made-of"
}

scripts/setup.sh python
if ! make_venv; then
  echo "python: failed to install the packages in $venv (see above)" >&2
  exit 1
fi
if [ "${1:-}" = --venv ]; then
  echo "$venv"
  exit
fi

scripts/build.sh
# Nothing is left in the clone.
export PYTHONDONTWRITEBYTECODE=1 RUFF_NO_CACHE=true
cd sdk/python
if [ "${1:-}" = --measure ]; then
  tests=../../examples/postgres-mirror/tests
  PYTHONPATH="src:tests:$tests" exec "$venv/bin/python" "$tests/measure.py"
fi
paths=(. ../../examples/{directory-drop,distributed-training,korean-declarations,postgres-mirror})
"$venv/bin/ruff" format --quiet --check "${paths[@]}"
"$venv/bin/ruff" check --quiet "${paths[@]}"
"$venv/bin/mypy" --cache-dir "$venv/mypy"
# The package as it would be published: whole, and with its types.
built="$(mktemp -d)"
trap 'rm -rf "$built"' EXIT
"$venv/bin/python" -m hatchling build --target wheel --directory "$built" >/dev/null
# Not into `grep -q`: it closes the pipe at the first match, and the list fails for that.
[[ "$("$venv/bin/python" -m zipfile --list "$built"/*.whl)" == *precinto/py.typed* ]]
"$venv/bin/python" -m pytest -q -c pyproject.toml -p no:cacheprovider "$@"
