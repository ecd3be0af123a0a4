#!/usr/bin/env bash
# Lints and tests the Python code: sdk/python, and the examples that use it. The tests start real networks from the
# built binary.
#
#   python.sh              runs all tests except those of training; arguments go to pytest
#   python.sh --training   only tests the extras `training` and `federation`; further arguments go to pytest
#   python.sh --lint       only checks formatting, style, types and the wheel
#   python.sh --venv       only creates the virtual environment and prints its path
#   python.sh --measure    measures a list of 10,000 authorizations instead
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/env.sh
. scripts/env.sh

venv="${XDG_CACHE_HOME:-$HOME/.cache}/precinto/python"

# make_venv DIRECTORY REQUIREMENTS PYTHON [OPTIONS OF VENV]
# Creates a virtual environment outside the clone from pinned versions, and recreates it when they change. The pip of
# $venv installs the packages of both environments.
make_venv() {
  local directory="$1" requirements="$2" python="$3" wanted
  wanted="$("$python" --version) $(sha256sum <"$requirements")"
  [ "$(cat "$directory/made-of" 2>/dev/null)" != "$wanted" ] || return 0
  echo "python: installing the packages of $requirements into $directory" >&2
  # Some packages declare a newer Python than they need. The pinned versions are tested with the oldest supported one.
  if ! { "$python" -m venv --clear "${@:4}" "$directory" &&
    "$venv/bin/pip" --python "$directory/bin/python" install --quiet --disable-pip-version-check \
      --no-deps --ignore-requires-python --requirement "$requirements"; }; then
    echo "python: failed to install the packages in $directory (see above)" >&2
    exit 1
  fi
  printf '%s\n' "$wanted" >"$directory/made-of"
}

# Runs in sdk/python, with the distribution's PyTorch, which belongs to the distribution's Python.
test_training() {
  ../../scripts/setup.sh training
  if ! /usr/bin/python3 -c 'import importlib.util as it, sys; sys.exit(not it.find_spec("torchvision"))'; then
    printf 'python:training\tskipped: the system lacks python3-torch and python3-torchvision\n' |
      tee -a "${PRECINTO_SKIPS:-/dev/null}" >&2
    return
  fi
  make_venv "$venv-training" requirements-training.txt /usr/bin/python3 --system-site-packages --without-pip
  # Ignore the pytest plugins of system packages. The test images are too small to benefit from several threads.
  PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 OMP_NUM_THREADS=1 "$venv-training/bin/python" -m pytest -q \
    -c pyproject.toml -p no:cacheprovider tests/test_training.py tests/test_federation.py "$@"
}

# Runs in sdk/python.
lint() {
  local paths=(. ../../examples/{directory-drop,distributed-training,korean-declarations,postgres-mirror} ../../tests/{ageing,compat,deployment,failover,security} ../../scripts)
  "$venv/bin/ruff" format --quiet --check "${paths[@]}"
  "$venv/bin/ruff" check --quiet "${paths[@]}"
  "$venv/bin/mypy" --cache-dir "$venv/mypy"
  "$venv/bin/mypy" --strict --cache-dir "$venv/mypy" ../../tests/failover/*.py
  # Check that the wheel builds, and includes its type information.
  built="$(mktemp -d)"
  trap 'rm -rf "$built"' EXIT
  "$venv/bin/python" -m hatchling build --target wheel --directory "$built" >/dev/null
  # Avoid `grep -q`: it closes the pipe at the first match, which makes the listing fail.
  [[ "$("$venv/bin/python" -m zipfile --list "$built"/*.whl)" == *precinto/py.typed* ]]
}

scripts/setup.sh python
make_venv "$venv" sdk/python/requirements-dev.txt python3
if [ "${1:-}" = --venv ]; then
  echo "$venv"
  exit
fi

[ "${1:-}" = --lint ] || scripts/build.sh
# Write no cache files into the clone.
export PYTHONDONTWRITEBYTECODE=1 RUFF_NO_CACHE=true
cd sdk/python
case "${1:-}" in
--measure)
  tests=../../examples/postgres-mirror/tests
  PYTHONPATH="src:tests:$tests" exec "$venv/bin/python" "$tests/measure.py"
  ;;
--training) test_training "${@:2}" ;;
--lint) lint ;;
*) "$venv/bin/python" -m pytest -q -c pyproject.toml -p no:cacheprovider "$@" ;;
esac
