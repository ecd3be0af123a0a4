#!/usr/bin/env bash
# Builds an optimized node and runs the development network until Ctrl-C.
set -euo pipefail
cd "$(dirname "$0")/.."
scripts/setup.sh
# shellcheck source=scripts/env.sh
. scripts/env.sh
scripts/build-contracts.sh
scripts/build-explorer.sh
# With --package instead of --workspace, the dependencies would get other features than in the tests, and compile twice.
cargo build --config .cargo/run.toml --workspace --bin precinto

# The next test build replaces debug/precinto. The rename leaves a running copy intact.
bin="$CARGO_TARGET_DIR/run"
if ! cmp --silent "$CARGO_TARGET_DIR/debug/precinto" "$bin/precinto"; then
  install -D "$CARGO_TARGET_DIR/debug/precinto" "$bin/precinto.$$"
  mv "$bin/precinto.$$" "$bin/precinto"
fi
PATH="$bin:$PATH"
exec precinto network run --config network-configs/dev.toml --dir "${PRECINTO_DIR:-network}" --samples
