#!/usr/bin/env bash
# Builds the node and runs the development network until Ctrl-C.
#
#   RELEASE=1    use the release profile, as speed trials need; the default is the build that the tests use
set -euo pipefail
cd "$(dirname "$0")/.."
case "${RELEASE:-0}" in
0) profile=dev output=debug minutes="about 30" ;;
1) profile=release output=release minutes="well over 30" ;;
*)
  echo "run: RELEASE must be 0 or 1, not '$RELEASE'" >&2
  exit 2
  ;;
esac
echo "run: the first build takes $minutes minutes on two 2.0 GHz cores; later builds compile only what changed"
scripts/build.sh --profile "$profile" --bin precinto
# shellcheck source=scripts/env.sh
. scripts/env.sh

# The network runs from a copy, which later builds do not replace. The rename leaves a running copy intact.
built="$CARGO_TARGET_DIR/$output/precinto"
bin="$CARGO_TARGET_DIR/run"
if ! cmp --silent "$built" "$bin/precinto"; then
  install -D "$built" "$bin/precinto.$$"
  mv "$bin/precinto.$$" "$bin/precinto"
fi
PATH="$bin:$PATH"
echo "run: starting the network with the $profile build"
exec precinto network run --config network-configs/dev.toml --dir "${PRECINTO_DIR:-network}" --samples
