# Sourced by every script: where builds go and which RocksDB is linked.
# shellcheck shell=bash

# Outside the clone, so that every clone on the machine shares the compiled dependencies.
export CARGO_TARGET_DIR="${CARGO_TARGET_DIR:-${XDG_CACHE_HOME:-$HOME/.cache}/precinto/target}"

# The built contracts, which node/cli/build.rs embeds in the binary.
export PRECINTO_CONTRACTS="$CARGO_TARGET_DIR/contracts"
mkdir -p "$PRECINTO_CONTRACTS"

# Programs that scripts/setup.sh installs for the checks.
export PRECINTO_TOOLS="${XDG_CACHE_HOME:-$HOME/.cache}/precinto/tools"
# Its Node.js comes first, because the script installs one only if the system's is too old.
export PATH="$PRECINTO_TOOLS/node/bin:$PATH:$PRECINTO_TOOLS/bin"

# Test networks reserve gigabytes of disk space, which a /tmp in memory lacks. Debian 13 and Fedora have such a /tmp.
if [ -z "${TMPDIR:-}" ] && [ "$(stat --file-system --format=%T /tmp 2>/dev/null)" = tmpfs ]; then
  export TMPDIR=/var/tmp
fi

# The major versions of RocksDB that the node links, as a pattern. Debian 12 has 7, Ubuntu 24.04 has 8, and Debian 13 has 9.
# Without one of them, the crate compiles its bundled C++, which takes over 40 CPU-minutes the first time.
ROCKSDB_MAJOR='[789]'
# The bindings come from the crate's bundled header. The linker needs only the functions that the node calls.
if [ -z "${ROCKSDB_LIB_DIR:-}" ] && grep -qsx "#define ROCKSDB_MAJOR $ROCKSDB_MAJOR" /usr/include/rocksdb/version.h; then
  for dir in "/usr/lib/$(uname -m)-linux-gnu" /usr/lib64 /usr/lib; do
    if [ -e "$dir/librocksdb.so" ]; then
      export ROCKSDB_LIB_DIR="$dir"
      break
    fi
  done
fi
if [ -z "${ROCKSDB_LIB_DIR:-}" ]; then
  # RocksDB 7.9 relies on an indirect include of <cstdint>, which GCC 13 and later no longer provide.
  export CXXFLAGS="${CXXFLAGS:-} -include cstdint"
fi

# Cargo reuses another clone's build if it is newer than the sources here, and does not notice when a system upgrade
# replaces RocksDB. If the clone or RocksDB changes, rebuild our own crates, but keep the dependencies.
precinto_clone="$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
built_from="$precinto_clone $(readlink -f "${ROCKSDB_LIB_DIR:-}/librocksdb.so")"
if [ "$(cat "$CARGO_TARGET_DIR/clone" 2>/dev/null)" != "$built_from" ]; then
  find "$CARGO_TARGET_DIR" -type d -path '*/build/precinto*/fingerprint' -prune -exec rm -rf {} +
  printf '%s\n' "$built_from" >"$CARGO_TARGET_DIR/clone"
fi

export RUSTC_WRAPPER="${RUSTC_WRAPPER:-$precinto_clone/scripts/unoptimized-tests.sh}"

PRECINTO_COMMIT="$("$precinto_clone/scripts/commit.sh")"
export PRECINTO_COMMIT
unset precinto_clone built_from
