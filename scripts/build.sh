#!/usr/bin/env bash
# Builds the contracts, the explorer and the main workspace.
set -euo pipefail
cd "$(dirname "$0")/.."
scripts/setup.sh
# shellcheck source=scripts/env.sh
. scripts/env.sh
scripts/build-contracts.sh
scripts/build-explorer.sh
# All programs and examples, as the tests need them: a part of them alone would be built with other features of
# shared dependencies, and whoever runs the network after the tests would compile wasmtime once more.
cargo build --workspace --bins --examples
