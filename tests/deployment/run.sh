#!/usr/bin/env bash
# Follows docs/operating/DEPLOYMENT.md on three Debian containers, with the package in dist/ (make package) or the given one. Needs root.
set -euo pipefail
cd "$(dirname "$0")/../.."
[ "$(id -u)" -eq 0 ] || { echo "deployment: containers need root: run with sudo" >&2; exit 2; }
package="${1:-$(compgen -G 'dist/precinto_*.deb' | tail -n 1 || true)}"
[ -f "$package" ] || { echo "deployment: there is no package: run make package" >&2; exit 2; }
package="$(realpath "$package")"
scripts/setup.sh python typescript deployment
# shellcheck source=scripts/npm.sh
. scripts/npm.sh
install_packages explorer

# A minimal Debian 12. The package's dependencies are only downloaded, because the containers have no route to a mirror.
system="${XDG_CACHE_HOME:-$HOME/.cache}/precinto/debian-12"
if [ ! -d "$system" ]; then
  rm -rf "$system.unfinished"
  mmdebstrap --quiet --variant=apt --include=systemd,systemd-sysv,dbus,sudo,curl,iproute2 \
    --skip=cleanup/apt/lists bookworm "$system.unfinished"
  mv "$system.unfinished" "$system"
fi
cp "$package" "$system/package.deb"
chroot "$system" sh -c 'apt-get -qq update && apt-get -qq install --download-only /package.deb age'
rm "$system/package.deb"

exec unshare --net --mount python3 -B tests/deployment/story.py "$package" "$system"
