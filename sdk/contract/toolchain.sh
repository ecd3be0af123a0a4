# Sourced by the scripts that build modules. Selects the compiler and its flags, and sets $TARGET, $compiler and the
# $options of `cargo rustc`.
#
# The target is wasm32v1-none: WASM 1.0, which is exactly what the engine admits. The standard library of
# wasm32-unknown-unknown uses later features. The script uses rustup's target if it is installed, and otherwise Debian's
# compiler with the sources of the standard library.
# shellcheck shell=bash disable=SC2034 # The sourcing script uses the variables.

readonly TARGET=wasm32v1-none
# The size of a contract's stack, in bytes. It is many times what a contract uses, but only a small part of the memory
# that an instance must clear between calls.
readonly STACK_BYTES=131072

has_rustup_target() {
  command -v rustup >/dev/null && grep -qx "$TARGET" < <(rustup target list --installed 2>/dev/null)
}

# Debian: rustc-web, rust-web-src, lld.
debian_rustc=/usr/bin/rustc
debian_src() { printf '%s/lib/rustlib/src/rust/library' "$("$debian_rustc" --print sysroot)"; }
has_debian_recipe() {
  [ -x "$debian_rustc" ] && [ -e "$(debian_src)/core/Cargo.toml" ] && command -v wasm-ld >/dev/null
}

RUSTC_WRAPPER="$(realpath "$(dirname "${BASH_SOURCE[0]}")")/reproducible-rustc.sh"
export RUSTC_WRAPPER
flags=(
  -Ctarget-cpu=mvp
  # The flag overrides every profile, also that of a dependency.
  -Coverflow-checks=on
  "-Clink-arg=-zstack-size=$STACK_BYTES"
  # Cargo rebuilds when a flag changes, but not when the wrapper does.
  "--cfg=wrapper_$(sha256sum <"$RUSTC_WRAPPER" | cut -c1-16)"
)
# The crate type cdylib is set here, not in the manifests. Otherwise a contract's library would have the same file name
# in two workspaces, and their builds would overwrite each other.
options=(--release --locked --lib --target "$TARGET" --crate-type cdylib)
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
error: no WASM compiler found. Install one of:
  rustup target add $TARGET
  apt-get install rustc-web rust-web-src lld   (Debian)
EOF
  exit 1
fi

CARGO_ENCODED_RUSTFLAGS="$(IFS=$'\x1f'; echo "${flags[*]}")"
export CARGO_ENCODED_RUSTFLAGS
# Incremental builds produce different bytes, and members compare modules by their hashes.
export CARGO_INCREMENTAL=0
