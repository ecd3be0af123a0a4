#!/usr/bin/env bash
# Builds and tests what is written in TypeScript: sdk/typescript, with the verifying page in a browser.
# What it installs and builds is beside the sources, in folders that git ignores.
set -euo pipefail
cd "$(dirname "$0")/.."

scripts/setup.sh typescript
# shellcheck source=scripts/npm.sh
. scripts/npm.sh
install_packages sdk/typescript
npm --prefix sdk/typescript test --silent
