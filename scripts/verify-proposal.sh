#!/usr/bin/env bash
# Builds the contracts from this clone and compares them with the modules of a proposal.
# Usage: verify-proposal.sh PROPOSAL [options that select the node, such as --url]
set -euo pipefail
cd "$(dirname "$0")/.."
if [[ ! "${1:-}" =~ ^[0-9]+$ ]]; then
  echo 'verify-proposal: name the proposal by its number: make verify-proposal PROPOSAL=7 [ARGS="--url ..."]' >&2
  exit 2
fi
scripts/build.sh --bin precinto
scripts/contract-compiler.sh >&2
# shellcheck source=scripts/env.sh
. scripts/env.sh
exec "$CARGO_TARGET_DIR/debug/precinto" contract check "$@" --contracts "$CARGO_TARGET_DIR/contracts"
