#!/usr/bin/env bash
# Prints the commit that `precinto --version` names, with "-dirty" if tracked files differ from it.
# Sources without git (an archive, a Docker context) take the commit from PRECINTO_COMMIT.
set -euo pipefail
cd "$(dirname "$0")/.."
if [ -e .git ] && commit="$(git rev-parse --short=12 HEAD 2>/dev/null)"; then
  [ -z "$(git --no-optional-locks status --porcelain --untracked-files=no)" ] || commit+=-dirty
  echo "$commit"
else
  echo "${PRECINTO_COMMIT:-unknown}"
fi
