#!/usr/bin/env bash
# Names the compiler of the released contracts, and says whether the last build of the contracts used another one.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/env.sh
. scripts/env.sh
# shellcheck source=scripts/versions.sh
. scripts/versions.sh

used="$(<"$CARGO_TARGET_DIR/wasm/compiler")"
if [ "$used" = "$RELEASE_COMPILER" ]; then
  echo "contracts: this build used the release's compiler, $RELEASE_COMPILER"
  exit
fi
version="${RELEASE_COMPILER##* }"
cat <<END
contracts: the release's compiler is $RELEASE_COMPILER, but this build used $used
contracts: the same sources then give other hashes than the release's modules have. To use the release's compiler, run:
  rustup toolchain install $version --target wasm32v1-none
  export RUSTUP_TOOLCHAIN=$version
END
