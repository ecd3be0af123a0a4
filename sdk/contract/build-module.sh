#!/usr/bin/env bash
# Builds the contract in the current directory, and writes NAME.wasm and NAME.toml. NAME is the package's name.
#
#   build-module.sh [DIRECTORY]    the default is dist
#
# The same sources, Cargo.lock, release of Precinto and compiler give the same bytes in any directory.
set -euo pipefail
if [[ $# -gt 1 || "${1:-}" == -* || ! -f Cargo.toml || ! -f manifest.toml ]]; then
  echo "usage: build-module.sh [DIRECTORY], in a directory with Cargo.toml and manifest.toml" >&2
  exit 2
fi
out_dir="${1:-dist}"
build_dir="${CARGO_TARGET_DIR:-target}"
# shellcheck source=sdk/contract/toolchain.sh
. "$(dirname "$(realpath "$0")")/toolchain.sh"

if ! package="$(cargo tree --locked --target "$TARGET" --edges normal --depth 0 --format '{lib} {p}')"; then
  echo "build-module: cannot read the package; after a change of Cargo.toml, 'cargo test' updates Cargo.lock" >&2
  exit 1
fi
read -r library name _ <<<"$package"
cargo rustc "${options[@]}" --target-dir "$build_dir"

mkdir -p "$out_dir"
cp "$build_dir/$TARGET/release/$library.wasm" "$out_dir/$name.wasm"
cp manifest.toml "$out_dir/$name.toml"
echo "Built $out_dir/$name.wasm with $compiler"
echo "SHA-256: $(sha256sum <"$out_dir/$name.wasm" | cut -d' ' -f1)"
