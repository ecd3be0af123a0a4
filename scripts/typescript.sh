#!/usr/bin/env bash
# Builds and tests sdk/typescript, including the verifier page in a browser. Packages and build output go beside the
# sources, into directories that git ignores.
set -euo pipefail
cd "$(dirname "$0")/.."

scripts/setup.sh typescript
# shellcheck source=scripts/env.sh
. scripts/env.sh
# shellcheck source=scripts/npm.sh
. scripts/npm.sh
install_packages sdk/typescript
npm --prefix sdk/typescript test --silent
