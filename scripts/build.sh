#!/usr/bin/env bash
# Builds the contracts, the explorer and the main workspace.
set -euo pipefail
cd "$(dirname "$0")/.."
scripts/setup.sh
# shellcheck source=scripts/env.sh
. scripts/env.sh
scripts/build-contracts.sh
scripts/build-explorer.sh
# The tests start all of these. scripts/run.sh builds only the node.
cargo build --workspace --bins --examples
