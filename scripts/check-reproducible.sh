#!/usr/bin/env bash
# Builds a contract (default: governance) here, and again from a copy of the sources with another target directory and
# another path of CARGO_HOME. Fails if the two modules differ.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/env.sh
. scripts/env.sh

contract="${1:-governance}"
scripts/build-contracts.sh "$contract"

copy="$(mktemp -d)"
trap 'rm -rf "$copy"' EXIT
mkdir "$copy/sources"
# The Rust sources, the contracts' revisions, and the manifests that Cargo reads to load both workspaces.
find . \( -name node_modules -o -name target -o -name '.?*' \) -prune -o \
  \( -name '*.rs' -o -name '*.toml' -o -name Cargo.lock -o -name revisions.txt -o -name '*.sh' \) -type f -print0 |
  xargs -0 cp --parents --target-directory "$copy/sources"
ln -s "${CARGO_HOME:-$HOME/.cargo}" "$copy/cargo-home"
CARGO_HOME="$copy/cargo-home" CARGO_TARGET_DIR="$copy/target" "$copy/sources/scripts/build-contracts.sh" "$contract"

if ! cmp "$CARGO_TARGET_DIR/contracts/$contract.wasm" "$copy/target/contracts/$contract.wasm"; then
  echo "check-reproducible: $contract.wasm depends on the directory in which it is built" >&2
  exit 1
fi
echo "check-reproducible: both builds of $contract.wasm are identical"
