#!/usr/bin/env bash
# Builds the contracts to $CARGO_TARGET_DIR/contracts/<name>.wasm, with their manifests beside them as
# <name>.toml. Arguments name the contracts to build; the default is all of them.
#
# The same sources and compiler give the same bytes in any directory (scripts/check-reproducible.sh).
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/env.sh
. scripts/env.sh

readonly EXAMPLE=example-quota
# Every directory with a manifest, the contract that only tests use, and examples/contract.
CONTRACTS=(probe "$EXAMPLE")
for manifest in contracts/*/manifest.toml; do
  CONTRACTS+=("$(basename "$(dirname "$manifest")")")
done
for contract in "$@"; do
  if [[ " ${CONTRACTS[*]} " != *" $contract "* ]]; then
    echo "build-contracts: there is no contract '$contract'; the contracts are: ${CONTRACTS[*]}" >&2
    exit 2
  fi
done
if [ $# -gt 0 ]; then
  CONTRACTS=("$@")
fi

build_dir="$(realpath "$CARGO_TARGET_DIR")/wasm"
out_dir="$(realpath "$CARGO_TARGET_DIR")/contracts"

# shellcheck source=sdk/contract/toolchain.sh
. sdk/contract/toolchain.sh
echo "build-contracts: compiling with $compiler"
mkdir -p "$build_dir"
echo "$compiler" >"$build_dir/compiler"

# Prints the custom section that states a contract's revision, if contracts/revisions.txt lists the contract. The
# section has the id 0, its size, the length of its name, the name, and the revision as text.
revision_section() {
  local name=precinto-revision
  local revision
  revision="$(sed -n "s/^$1 //p" contracts/revisions.txt)"
  [ -n "$revision" ] || return 0
  if [[ ! "$revision" =~ ^([1-9][0-9]{0,8}|own)$ ]]; then
    echo "build-contracts: contracts/revisions.txt must have one positive number or 'own' for $1" >&2
    exit 1
  fi
  printf '%b%s' "$(printf '\\x%02x' 0 $((1 + ${#name} + ${#revision})) ${#name})" "$name$revision"
}

mkdir -p "$out_dir"
for contract in "${CONTRACTS[@]}"; do
  if [ "$contract" = "$EXAMPLE" ]; then
    # The example shares the compiled dependencies of the other contracts.
    (cd examples/contract && CARGO_TARGET_DIR="$build_dir" ../../sdk/contract/build-module.sh "$out_dir")
    continue
  fi
  cargo rustc "${options[@]}" --manifest-path contracts/Cargo.toml --target-dir "$build_dir" --package "precinto-$contract"
  built="$build_dir/$contract.$$.wasm"
  # Cargo names files after the library, which has no hyphens.
  cp "$build_dir/$TARGET/release/${contract//-/_}.wasm" "$built"
  revision_section "$contract" >>"$built"
  # Unchanged files keep their time, so that the binary that embeds them is not rebuilt.
  cmp --silent "$built" "$out_dir/$contract.wasm" || cp "$built" "$out_dir/$contract.wasm"
  rm "$built"
  # The test contract is not part of any network, and has no manifest.
  if [ -e "contracts/$contract/manifest.toml" ]; then
    cmp --silent "contracts/$contract/manifest.toml" "$out_dir/$contract.toml" ||
      cp "contracts/$contract/manifest.toml" "$out_dir/$contract.toml"
  fi
  printf 'build-contracts: %s.wasm, %s bytes, sha256 %s\n' "$contract" \
    "$(stat -c %s "$out_dir/$contract.wasm")" "$(sha256sum <"$out_dir/$contract.wasm" | cut -c1-16)"
done
