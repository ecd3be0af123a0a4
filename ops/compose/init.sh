#!/bin/sh
# Creates the network of compose.yaml once. VOLUMES/N becomes the network directory of node N, with the keys of that
# node and its member only.
#
#   init.sh NETWORK_FILE VOLUMES
set -eu
config="$1" volumes="$2"

for node in 1 2 3; do
  if [ -e "$volumes/$node/genesis.cbor" ]; then
    echo "init: the network already exists"
    exit 0
  fi
done
for node in 1 2 3; do
  if [ -n "$(ls -A "$volumes/$node")" ]; then
    echo "init: the volume of node $node has files but no genesis; 'docker compose down --volumes' deletes all volumes" >&2
    exit 1
  fi
done

work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT
precinto network init --config "$config" --dir "$work/network" >/dev/null
cd "$work/network"
for pair in 1:uy-dna 2:br-rfb 3:pe-sunat; do
  node="${pair%:*}" member="${pair#*:}"
  cp -a --parents code "nodes/$node" "members/$member" "$volumes/$node"
done
# The genesis is copied last, because it marks a volume as complete.
for node in 1 2 3; do
  cp genesis.cbor "$volumes/$node"
done
echo "init: created the network"
