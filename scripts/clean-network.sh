#!/usr/bin/env bash
# Deletes the development network's data: keys, ledgers, everything. Refuses any other directory.
set -euo pipefail
cd "$(dirname "$0")/.."
dir="${PRECINTO_DIR:-network}"
if [ ! -e "$dir" ]; then
  echo "clean-network: $dir does not exist"
elif [ -e "$dir/genesis.cbor" ]; then
  rm -rf -- "$dir"
  echo "clean-network: deleted $dir"
else
  echo "clean-network: not deleting $dir: it has no genesis.cbor, so it is not a development network" >&2
  exit 1
fi
