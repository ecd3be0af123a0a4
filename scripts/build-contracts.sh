#!/usr/bin/env bash
# Builds the contracts to $CARGO_TARGET_DIR/contracts/<name>.wasm, with their manifests beside them as
# <name>.toml. Arguments name the contracts to build; the default is all of them.
#
# The same sources and compiler give the same bytes in any directory (scripts/check-reproducible.sh).
#
# The target is wasm32v1-none: WASM 1.0, which is exactly what the engine admits. The standard library of
# wasm32-unknown-unknown uses later features. The script uses rustup's target if it is installed, and otherwise Debian's
# compiler with the sources of the standard library.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/env.sh
. scripts/env.sh

readonly TARGET=wasm32v1-none
# Every directory with a manifest, and the contract that only tests use.
CONTRACTS=(probe)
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
# The size of a contract's stack, in bytes. It is many times what a contract uses, but only a small part of the memory
# that an instance must clear between calls.
readonly STACK_BYTES=131072

build_dir="$CARGO_TARGET_DIR/wasm"
out_dir="$CARGO_TARGET_DIR/contracts"

has_rustup_target() {
  command -v rustup >/dev/null && rustup target list --installed 2>/dev/null | grep -qx "$TARGET"
}

# Debian: rustc-web, rust-web-src, lld.
debian_rustc=/usr/bin/rustc
debian_src() { printf '%s/lib/rustlib/src/rust/library' "$("$debian_rustc" --print sysroot)"; }
has_debian_recipe() {
  [ -x "$debian_rustc" ] && [ -e "$(debian_src)/core/Cargo.toml" ] && command -v wasm-ld >/dev/null
}

export RUSTC_WRAPPER="$PWD/scripts/reproducible-rustc.sh"
flags=(
  -Ctarget-cpu=mvp
  "-Clink-arg=-zstack-size=$STACK_BYTES"
  # Cargo rebuilds when a flag changes, but not when the wrapper does.
  "--cfg=wrapper_$(sha256sum <"$RUSTC_WRAPPER" | cut -c1-16)"
)
options=(--release --locked --lib --target "$TARGET" --manifest-path contracts/Cargo.toml)
if has_rustup_target; then
  compiler="rustup's $(rustc --version | cut -d' ' -f1,2)"
  # If rust-src is installed, the compiler embeds its path in place of the standard library's usual one.
  commit="$(rustc --version --verbose | sed -n 's/^commit-hash: //p')"
  flags+=("--remap-path-prefix=$(rustc --print sysroot)/lib/rustlib/src/rust=/rustc/$commit")
elif has_debian_recipe; then
  compiler="Debian's $("$debian_rustc" --version | cut -d' ' -f1,2)"
  export RUSTC="$debian_rustc" RUSTC_BOOTSTRAP=1
  # Debian's compiler lacks the linker that rustup bundles, so name wasm-ld explicitly.
  flags+=(-Clinker=wasm-ld "--remap-path-prefix=$(debian_src)=library")
  options+=(-Zbuild-std=core,alloc)
else
  cat >&2 <<EOF
build-contracts: no WASM compiler found. Install one of:
  rustup target add $TARGET
  apt-get install rustc-web rust-web-src lld   (Debian)
EOF
  exit 1
fi

echo "build-contracts: compiling with $compiler"
mkdir -p "$build_dir"
echo "$compiler" >"$build_dir/compiler"
CARGO_ENCODED_RUSTFLAGS="$(IFS=$'\x1f'; echo "${flags[*]}")"
export CARGO_ENCODED_RUSTFLAGS
# Incremental builds produce different bytes, and members compare modules by their hashes.
export CARGO_INCREMENTAL=0
# The crate type cdylib is set here, not in the manifests. Otherwise a contract's library would have the same file name
# in both workspaces, and their builds would overwrite each other.
for contract in "${CONTRACTS[@]}"; do
  cargo rustc "${options[@]}" --crate-type cdylib --target-dir "$build_dir" --package "precinto-$contract"
done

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
