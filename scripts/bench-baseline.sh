#!/usr/bin/env bash
# Builds the release that `precinto-load compare` measures against, with optimization, into $CARGO_TARGET_DIR/baseline:
# the binary `precinto`, `contracts/` and `network-configs/`. Does nothing if that directory is complete.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/env.sh
. scripts/env.sh

readonly COMMIT=810344573ecde765b98057514ef48e30a5faa413
baseline="$CARGO_TARGET_DIR/baseline"
work="$CARGO_TARGET_DIR/baseline-build"

if [ -x "$baseline/precinto" ] && [ -f "$baseline/contracts/aeo.wasm" ] && [ -f "$baseline/network-configs/dev.toml" ]; then
  echo "bench-baseline: $baseline is complete"
  exit 0
fi
if ! git cat-file -e "$COMMIT^{commit}" 2>/dev/null; then
  echo "bench-baseline: commit ${COMMIT:0:7} is not available. Use a git clone; in a shallow clone, run: git fetch --unshallow" >&2
  exit 1
fi

echo "bench-baseline: building commit ${COMMIT:0:7} in $work"
# An interrupted build resumes from its target directory.
rm -rf "$work/source" "$work/result"
mkdir -p "$work/source" "$work/result"
git archive "$COMMIT" | tar -x -C "$work/source"
# Both commits use most dependencies with the same version and features. Those are copied, not compiled again.
if [ ! -d "$work/target/release" ] && [ -d "$CARGO_TARGET_DIR/release/.fingerprint" ]; then
  # The copy is renamed at the end, because Cargo would trust a file that an interruption has truncated.
  mkdir -p "$work/target/copy"
  tar -c -C "$CARGO_TARGET_DIR/release" --format=posix --exclude='*precinto*' .fingerprint build deps |
    tar -x -C "$work/target/copy"
  mv "$work/target/copy" "$work/target/release"
fi
(
  cd "$work/source"
  # The crates of both commits have the same names, so the baseline needs its own target directory.
  export CARGO_TARGET_DIR="$work/target"
  scripts/build-contracts.sh
  cargo build --release --locked --package precinto-server --bin precinto
)
cp -r "$work/target/release/precinto" "$work/target/contracts" "$work/source/network-configs" "$work/result/"
rm -rf "$baseline"
mv "$work/result" "$baseline"
rm -rf "$work"
echo "bench-baseline: built $baseline"
