#!/usr/bin/env bash
# Checks, tests and builds what is written in TypeScript: sdk/typescript, with the verifying page in a browser.
# What it installs and builds is beside the sources, in folders that git ignores.
set -euo pipefail
cd "$(dirname "$0")/.."

scripts/setup.sh typescript
cd sdk/typescript

# Exactly what the lock file lists, without running anything of it; made anew when that changes.
install_packages() {
  local wanted
  wanted="$(node --version) $(sha256sum <package-lock.json)"
  [ "$(cat node_modules/made-of 2>/dev/null)" != "$wanted" ] || return 0
  echo "typescript: installing the packages of sdk/typescript/package-lock.json" >&2
  npm ci --ignore-scripts --no-audit --no-fund --loglevel=error && printf '%s\n' "$wanted" >node_modules/made-of
}

if ! install_packages; then
  echo "typescript: failed to install the packages (see above)" >&2
  exit 1
fi
npm test --silent
