# Sourced by .ci/run: puts the oldest Python and Node.js that scripts/setup.sh accepts first on the path.
# shellcheck shell=bash

# shellcheck source=scripts/versions.sh
. scripts/versions.sh

oldest="${XDG_CACHE_HOME:-$HOME/.cache}/precinto/oldest-node-$OLDEST_NODE"
mkdir -p "$oldest/first"
rm -f "$oldest/first/python3"

# Debian 12 has the oldest Python, but the path may have a newer one before it.
for python in $(type -aP python3); do
  [[ $("$python" --version) != *"$OLDEST_PYTHON" ]] || ln -sf "$python" "$oldest/first/python3"
done
# Debian 12's Node.js is a later release of the oldest major version, which suffices without micromamba.
if command -v micromamba >/dev/null && [ ! -e "$oldest/first/node" ]; then
  micromamba create --quiet --yes --prefix "$oldest/conda" --channel conda-forge "nodejs=$OLDEST_NODE"
  # The environment's other programs, such as openssl, must not replace the system's.
  ln -sf ../conda/bin/{npm,npx,node} "$oldest/first/"
fi
PATH="$oldest/first:$PATH"
scripts/setup.sh python

echo "ci: testing with Python $(python_version) and Node.js $(node_version)"
if [[ $(python_version) != "$OLDEST_PYTHON" || $(node_version) != "${OLDEST_NODE%%.*}".* ]]; then
  echo "ci: Python $OLDEST_PYTHON and Node.js ${OLDEST_NODE%%.*} are needed: use Debian 12, with its Node.js or with micromamba" >&2
  exit 1
fi
