#!/usr/bin/env bash
# Tests the package and the archive of `make package` on Debian containers. Needs root.
#
#   run.sh [archive] [image] [story] [recovery]    only the named tests; the last two follow the manual
#   DIST=directory                                 where the files are; default: dist
set -euo pipefail
fail() {
  echo "deployment: $*" >&2
  exit 2
}
dist="${DIST:+$(realpath -m "$DIST")}"
cd "$(dirname "$0")/../.."
dist="${dist:-$PWD/dist}"
[ "$(id -u)" -eq 0 ] || fail "containers need root: run with sudo"
[ $# -gt 0 ] || set -- archive image story recovery
package="$(compgen -G "$dist/precinto_*.deb")" || fail "there is no package in $dist: run make package"
archive="$(compgen -G "$dist/precinto-*.tar.gz")" || fail "there is no archive in $dist: run make package"
(cd "$dist" && sha256sum --check --quiet SHA256SUMS)
scripts/setup.sh python typescript containers deployment
# shellcheck source=scripts/env.sh
. scripts/env.sh
# shellcheck source=scripts/npm.sh
. scripts/npm.sh
install_packages explorer

systems="${XDG_CACHE_HOME:-$HOME/.cache}/precinto"
# bootstrap NAME SUITE [OPTIONS]: creates a minimal Debian once.
bootstrap() {
  local system="$systems/$1"
  [ ! -d "$system" ] || return 0
  mkdir -p "$systems"
  rm -rf "$system.unfinished"
  mmdebstrap --quiet --variant=apt "${@:3}" "$2" "$system.unfinished"
  mv "$system.unfinished" "$system"
}
readonly HOST=systemd,systemd-sysv,dbus,sudo,curl,iproute2
bootstrap debian-12 bookworm --include=$HOST --skip=cleanup/apt/lists
bootstrap debian-13 trixie --include=$HOST,ca-certificates,passwd

for test in "$@"; do
  case "$test" in
  archive) unshare --net --mount python3 -B tests/deployment/archive.py "$archive" "$systems"/debian-{12,13} ;;
  image)
    bootstrap debian-12-slim bookworm
    # The image's build installs packages, so this test creates its network namespace later.
    unshare --mount python3 -B tests/deployment/image.py "$archive" "$systems/debian-12-slim"
    ;;
  story | recovery)
    # The package's dependencies are only downloaded, because the containers have no route to a mirror.
    cp "$package" "$systems/debian-12/package.deb"
    chroot "$systems/debian-12" sh -c 'apt-get -qq update && apt-get -qq install --download-only /package.deb age'
    rm "$systems/debian-12/package.deb"
    unshare --net --mount python3 -B "tests/deployment/$test.py" "$package" "$archive" "$systems"
    ;;
  *) fail "unknown test $test; expected one of: archive, image, story, recovery" ;;
  esac
done
