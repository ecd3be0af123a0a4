#!/usr/bin/env bash
# The RUSTC_WRAPPER of toolchain.sh. It makes a module independent of the directories in which it is built.
#
# Cargo hashes the absolute path of a dependency outside the workspace into `-C metadata`, which decides symbol names
# and thereby the order of functions. Panic locations also contain the path of each package.
set -euo pipefail

# Build scripts, procedural macros and Cargo's queries contribute no code to a module.
if [[ " $* " != *" --target wasm32"* || -z "${CARGO_PKG_NAME:-}" ]]; then
  exec "$@"
fi

package="$CARGO_PKG_NAME-$CARGO_PKG_VERSION"
arguments=()
for argument in "$@"; do
  case "$argument" in
    # One build links each version of a package once, so the name and the version identify the crate.
    metadata=*) arguments+=("metadata=$package") ;;
    *) arguments+=("$argument") ;;
  esac
done
exec "${arguments[@]}" "--remap-path-prefix=$CARGO_MANIFEST_DIR=$package"
