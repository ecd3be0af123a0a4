# Sourced by .ci/run: puts the oldest Python and Node.js that scripts/setup.sh accepts first on the path.
# shellcheck shell=bash

# shellcheck source=scripts/versions.sh
. scripts/versions.sh

if command -v micromamba >/dev/null; then
  oldest="${XDG_CACHE_HOME:-$HOME/.cache}/precinto/python-$OLDEST_PYTHON-node-$OLDEST_NODE"
  if [ ! -d "$oldest/first" ]; then
    micromamba create --quiet --yes --prefix "$oldest" --channel conda-forge "python=$OLDEST_PYTHON" "nodejs=$OLDEST_NODE"
    # The environment's other programs, such as openssl, must not replace the system's.
    mkdir "$oldest/first"
    ln -s ../bin/{python3,node,npm,npx} "$oldest/first"
  fi
  PATH="$oldest/first:$PATH"
else
  # Debian 12 has the oldest Python, and a later release of the oldest major version of Node.js.
  scripts/setup.sh python
fi

echo "ci: testing with Python $(python_version) and Node.js $(node_version)"
if [[ $(python_version) != "$OLDEST_PYTHON" || $(node_version) != "${OLDEST_NODE%%.*}".* ]]; then
  echo "ci: Python $OLDEST_PYTHON and Node.js ${OLDEST_NODE%%.*} are needed: use those of Debian 12, or install micromamba" >&2
  exit 1
fi
