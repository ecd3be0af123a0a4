# Sourced by .ci/run: puts the oldest Python that scripts/setup.sh accepts first on the path.
# shellcheck shell=bash

# shellcheck source=scripts/versions.sh
. scripts/versions.sh

oldest="${XDG_CACHE_HOME:-$HOME/.cache}/precinto/oldest-python"
mkdir -p "$oldest"
rm -f "$oldest/python3"

# Debian 12 has the oldest Python, but the path may have a newer one before it.
for python in $(type -aP python3); do
  [[ $("$python" --version) != *"$OLDEST_PYTHON" ]] || ln -sf "$python" "$oldest/python3"
done
PATH="$oldest:$PATH"
scripts/setup.sh python

echo "ci: testing with Python $(python_version)"
if [[ $(python_version) != "$OLDEST_PYTHON" ]]; then
  echo "ci: Python $OLDEST_PYTHON is needed: use Debian 12" >&2
  exit 1
fi
