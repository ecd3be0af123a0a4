# Sourced by the scripts that check or install the tools of the build.
# shellcheck shell=bash disable=SC2034 # The sourcing scripts use the values.

# The oldest versions that setup.sh accepts. Rust's is `rust-version` in Cargo.toml. CI tests with Debian 12's Python.
readonly OLDEST_RUST=1.100 OLDEST_PYTHON=3.11.2 OLDEST_NODE=26

# The compiler of the released contracts, as build-contracts.sh names it. A module's hash depends on its compiler.
readonly RELEASE_COMPILER="rustup's rustc 1.100.1"

# is_at_least VERSION OLDEST
is_at_least() { printf '%s\n' "$2" "$1" | sort --check=quiet --version-sort; }

# Each prints nothing if the program is missing.
python_version() { python3 -c 'import platform; print(platform.python_version())' 2>/dev/null || true; }
node_version() { node --print process.versions.node 2>/dev/null || true; }
