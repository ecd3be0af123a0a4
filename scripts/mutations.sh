#!/usr/bin/env bash
# Injects deliberate bugs into simulated nodes, one at a time, and prints the seed and the checker that found each.
# MUTATION=name tests a single bug. Fails if a bug is not found within its seeds.
set -euo pipefail
cd "$(dirname "$0")/.."
scripts/setup.sh
# shellcheck source=scripts/env.sh
. scripts/env.sh
scripts/build-contracts.sh
# With --package instead of --workspace, the dependencies would get other features and be compiled again.
exec cargo test --workspace --features precinto-simulation/mutations --test mutations -- --nocapture
