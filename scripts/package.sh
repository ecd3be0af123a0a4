#!/usr/bin/env bash
# Builds the Debian package, the Python wheel and their SHA256SUMS.
#
#   BINARY=path              package this binary instead of building a release
#   DIST=directory           where the files go; default: dist
#   DEBFULLNAME, DEBEMAIL    the maintainer that the package names
# shellcheck disable=SC2034 # The fields of ops/debian/control are read by name.
set -euo pipefail
binary="${BINARY:+$(realpath -e "$BINARY")}"
dist="${DIST:+$(realpath -m "$DIST")}"
cd "$(dirname "$0")/.."
dist="${dist:-$PWD/dist}"
scripts/setup.sh python package
# shellcheck source=scripts/env.sh
. scripts/env.sh

if [ -z "$binary" ]; then
  scripts/build-contracts.sh
  scripts/build-explorer.sh
  # With the features of the whole workspace, like the binary that the tests run.
  cargo build --profile dist --locked --workspace --bin precinto
  binary="$CARGO_TARGET_DIR/dist/precinto"
fi
read -r name release _ <<<"$("$binary" --version)"
if [ "$name" != precinto ]; then
  echo "package: $binary is not a precinto binary" >&2
  exit 1
fi
venv="$(scripts/python.sh --venv | tail -n 1)"

# The commit's time orders the versions; a count of commits would be wrong in a shallow clone.
if [ -z "${SOURCE_DATE_EPOCH:-}" ]; then
  SOURCE_DATE_EPOCH="$({ [ -e .git ] && git log -1 --format=%ct; } || date +%s)"
fi
export SOURCE_DATE_EPOCH
version="$release+git$(date -u -d "@$SOURCE_DATE_EPOCH" +%Y%m%d%H%M%S).${PRECINTO_COMMIT//[^0-9A-Za-z]/.}"
architecture="$(dpkg --print-architecture)"
maintainer="${DEBFULLNAME:-Precinto contributors} <${DEBEMAIL:-packages@precinto.invalid}>"

umask 022
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT
root="$work/debian/precinto"
share="$root/usr/share"
mkdir -p "$root/DEBIAN" "$root/usr/bin" "$work/dist"

strip --remove-section=.comment -o "$root/usr/bin/precinto" "$binary"
chmod 755 "$root/usr/bin/precinto"
install -D -m 644 -t "$root/lib/systemd/system" ops/systemd/precinto@.service
install -D -m 644 -t "$share/doc/precinto" README.md CHANGELOG.md ops/debian/copyright
# The manual keeps its directories, so that the links between its pages work.
find docs -type f -exec install -D -m 644 {} "$share/doc/precinto/{}" \;
for directory in ops/nginx ops/prometheus ops/grafana network-configs; do
  install -D -m 644 -t "$share/precinto/${directory#ops/}" "$directory"/*.*
done
# Not in /usr/share/doc, from which minimal systems drop everything but `copyright`.
# shellcheck source=scripts/npm.sh
. scripts/npm.sh
install_packages sdk/typescript
install_packages explorer
"$venv/bin/python" -B scripts/licences.py "$share/precinto/licences"
completions() {
  mkdir -p "$(dirname "$2")"
  "$binary" completions "$1" >"$2"
}
completions bash "$share/bash-completion/completions/precinto"
completions zsh "$share/zsh/vendor-completions/_precinto"
completions fish "$share/fish/vendor_completions.d/precinto.fish"
printf 'precinto (%s) unstable; urgency=medium\n\n  * See CHANGELOG.md.\n\n -- %s  %s\n' \
  "$version" "$maintainer" "$(date -uR -d "@$SOURCE_DATE_EPOCH")" | gzip -9n >"$share/doc/precinto/changelog.gz"

# dpkg-shlibdeps expects the layout of a source package.
printf 'Source: precinto\n\nPackage: precinto\nArchitecture: any\n' >"$work/debian/control"
libraries="$(cd "$work" && dpkg-shlibdeps -O debian/precinto/usr/bin/precinto)"
libraries="${libraries#shlibs:Depends=}"
size="$(du -sk --apparent-size "$root" | cut -f1)"
control="$(<ops/debian/control)"
for field in version architecture maintainer size libraries; do
  control="${control//"\${$field}"/"${!field}"}"
done
printf '%s\n' "$control" >"$root/DEBIAN/control"
install -m 755 -t "$root/DEBIAN" ops/debian/{postinst,prerm,postrm}
(cd "$root" && find lib usr -type f -print0 | LC_ALL=C sort -z | xargs -0 md5sum >DEBIAN/md5sums)
dpkg-deb --root-owner-group -Zgzip -z6 --build "$root" "$work/dist" >/dev/null

(cd sdk/python && PYTHONDONTWRITEBYTECODE=1 "$venv/bin/python" -m hatchling build --target wheel --directory "$work/dist" >/dev/null)
(cd "$work/dist" && sha256sum -- *.deb *.whl >SHA256SUMS)

# Only the new version remains, so that `apt install ./dist/precinto_*.deb` names one file.
mkdir -p "$dist"
rm -f "$dist"/precinto_*.deb "$dist"/precinto-*.whl
mv "$work"/dist/* "$dist"
echo "package: created in $dist:"
cat "$dist/SHA256SUMS"
