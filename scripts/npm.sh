# Sourced by the scripts that use npm.
# shellcheck shell=bash

# Installs exactly the packages in the lock file of a directory, without running their scripts.
install_packages() {
  local wanted
  wanted="$(node --version) $(sha256sum <"$1/package-lock.json")"
  [ "$(cat "$1/node_modules/made-of" 2>/dev/null)" != "$wanted" ] || return 0
  echo "npm: installing the packages of $1/package-lock.json" >&2
  if ! npm ci --prefix "$1" --ignore-scripts --prefer-offline --no-audit --no-fund --loglevel=error; then
    echo "npm: failed to install the packages of $1 (see above)" >&2
    exit 1
  fi
  printf '%s\n' "$wanted" >"$1/node_modules/made-of"
}
