#!/usr/bin/env bash
# Builds the contracts, the explorer and the main workspace.
#
#   build.sh [OPTION...]    the options go to `cargo build`; the default selects all binaries that the tests start
set -euo pipefail
cd "$(dirname "$0")/.."
[ $# -gt 0 ] || set -- --bins --examples
echo "build: step 1 of 3: checking the system's packages"
scripts/setup.sh
# shellcheck source=scripts/env.sh
. scripts/env.sh

# Replaces Cargo's line for each crate with at most one line a minute. Warnings and errors pass through.
progress() {
  local line count=0 start=$SECONDS minutes=0
  while IFS= read -r line; do
    if [[ "$line" =~ ^\ +Compiling\ ([^ ]+) ]]; then
      count=$((count + 1))
      [ $(((SECONDS - start) / 60)) -gt $minutes ] || continue
      minutes=$(((SECONDS - start) / 60))
      printf 'build:   after %s min: crate %s, %s\n' $minutes $count "${BASH_REMATCH[1]}"
    elif ! [[ "$line" =~ ^\ +(Downloading|Downloaded|Finished|Updating)\  ]]; then
      printf '%s\n' "$line" >&2
    fi
  done
}
export CARGO_TERM_COLOR=never

echo "build: step 2 of 3: compiling the contracts and the explorer"
# Each build uses one core. A pipeline runs them concurrently; unlike a background job, it stops at Ctrl-C.
(scripts/build-explorer.sh >&2) | scripts/build-contracts.sh 2>&1 >/dev/null | progress
echo "build: step 3 of 3: compiling the node"
# With --package instead of --workspace, the dependencies would get other features than in the tests, and compile twice.
cargo build --workspace "$@" 2>&1 | progress
