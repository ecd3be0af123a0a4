#!/usr/bin/env bash
# Builds the Debian package, the relocatable archive, the Python wheel, the list of dependencies and their SHA256SUMS.
#
#   package.sh [deb] [archive] [wheel] [sbom]    only the named files
#
#   BINARY=path              package this binary instead of building a release
#   DIST=directory           where the files go; default: dist
#   DEBFULLNAME, DEBEMAIL    the maintainer that the package names
# shellcheck disable=SC2034 # The fields of the templates are read by name.
set -euo pipefail
fail() {
  echo "package: $*" >&2
  exit 1
}
binary="${BINARY:+$(realpath -e "$BINARY")}"
dist="${DIST:+$(realpath -m "$DIST")}"
cd "$(dirname "$0")/.."
dist="${dist:-$PWD/dist}"
[ $# -gt 0 ] || set -- deb archive wheel sbom
for format in "$@"; do
  [[ $format =~ ^(deb|archive|wheel|sbom)$ ]] || fail "unknown format $format; expected one of: deb, archive, wheel, sbom"
done
scripts/setup.sh package
# shellcheck source=scripts/env.sh
. scripts/env.sh

if [ -z "$binary" ]; then
  scripts/build-contracts.sh
  scripts/contract-compiler.sh >&2
  scripts/build-explorer.sh
  # With the features of the whole workspace, like the binary that the tests run.
  cargo build --profile dist --locked --workspace --bin precinto
  binary="$CARGO_TARGET_DIR/dist/precinto"
fi
# The files are named after the binary's commit. With BINARY, that can differ from the checkout's commit.
read -r name release _ commit _ <<<"$("$binary" --version)"
commit="${commit%;}"
[ "$name" = precinto ] || fail "$binary is not a precinto binary"

# The commit's time orders the versions; a count of commits would be wrong in a shallow clone.
if [ -z "${SOURCE_DATE_EPOCH:-}" ]; then
  SOURCE_DATE_EPOCH="$({ [ -e .git ] && git log -1 --format=%ct; } || date +%s)"
fi
export SOURCE_DATE_EPOCH
version="$release+git$(date -u -d "@$SOURCE_DATE_EPOCH" +%Y%m%d%H%M%S).${commit//[^0-9A-Za-z]/.}"
architecture="$(dpkg --print-architecture)"
maintainer="${DEBFULLNAME:-Precinto contributors} <${DEBEMAIL:-packages@precinto.invalid}>"

umask 022
work="$(realpath "$(mktemp -d)")"
trap 'rm -rf "$work"' EXIT
# The files that the package and the archive have in common.
common="$work/common"
mkdir -p "$common/bin" "$work/dist"

# fill TEMPLATE VARIABLE...: prints the template with the value of each variable in place of ${variable}.
fill() {
  local text field
  text="$(<"$1")"
  for field in "${@:2}"; do
    text="${text//"\${$field}"/"${!field}"}"
  done
  printf '%s\n' "$text"
}

# generate FILE COMMAND...: runs without the environment, because the binary's help shows the values of its variables.
generate() {
  mkdir -p "$(dirname "$1")"
  env -i PATH="$common/bin:$PATH" SOURCE_DATE_EPOCH="$SOURCE_DATE_EPOCH" "${@:2}" >"$1"
}

collect_common() {
  local share="$common/share" directory
  strip --remove-section=.comment -o "$common/bin/precinto" "$binary"
  chmod 755 "$common/bin/precinto"
  local templates=(ops/haproxy ops/nginx ops/prometheus ops/grafana network-configs)
  # The manual keeps its directories, so that its links work, except those to the source code.
  mkdir -p "$share/doc/precinto"
  find README.md CHANGELOG.md ARCHITECTURE.md LICENSE docs examples schemas sdk/{python,typescript}/README.md "${templates[@]}" \
    \( -name tests -o -name target -o -name __pycache__ -o -name '.*' \) -prune -o -type f -exec cp --parents -t "$share/doc/precinto" {} +
  chmod -R go+rX "$share/doc"
  for directory in "${templates[@]}"; do
    install -D -m 644 -t "$share/precinto/${directory#ops/}" "$directory"/*.*
  done
  # shellcheck source=scripts/npm.sh
  . scripts/npm.sh
  install_packages sdk/typescript
  install_packages explorer
  # Avoid share/doc, where minimal systems drop every file except `copyright`.
  python3 -B scripts/licences.py "$share/precinto/licences"
  generate "$share/bash-completion/completions/precinto" precinto completions bash
  generate "$share/zsh/vendor-completions/_precinto" precinto completions zsh
  generate "$share/fish/vendor_completions.d/precinto.fish" precinto completions fish
  generate "$share/man/man1/precinto.1" help2man --no-info --version-string="$release" --include=ops/man/precinto.h2m precinto
  gzip -9n "$share/man/man1/precinto.1"
}

build_deb() {
  local root="$work/debian/precinto" libraries size system
  # The package depends on the libraries of the system that builds it, so its name and description say which one that is.
  system="$(. /etc/os-release && echo "${ID^} ${VERSION_ID:-unstable}")"
  local version="$version+$(tr -d ' ' <<<"${system,,}")"
  mkdir -p "$root/DEBIAN"
  cp -a "$common" "$root/usr"
  install -D -m 644 -t "$root/lib/systemd/system" ops/systemd/*
  install -m 644 -t "$root/usr/share/doc/precinto" ops/debian/copyright
  printf 'precinto (%s) unstable; urgency=medium\n\n  * See CHANGELOG.md.\n\n -- %s  %s\n' \
    "$version" "$maintainer" "$(date -uR -d "@$SOURCE_DATE_EPOCH")" | gzip -9n >"$root/usr/share/doc/precinto/changelog.gz"

  # dpkg-shlibdeps expects the layout of a source package.
  printf 'Source: precinto\n\nPackage: precinto\nArchitecture: any\n' >"$work/debian/control"
  libraries="$(cd "$work" && dpkg-shlibdeps -O debian/precinto/usr/bin/precinto)"
  libraries="${libraries#shlibs:Depends=}"
  size="$(du -sk --apparent-size "$root" | cut -f1)"
  fill ops/debian/control version architecture maintainer size libraries system >"$root/DEBIAN/control"
  install -m 755 -t "$root/DEBIAN" ops/debian/{postinst,prerm,postrm}
  (cd "$root" && find lib usr -type f -print0 | LC_ALL=C sort -z | xargs -0 md5sum >DEBIAN/md5sums)
  dpkg-deb --root-owner-group -Zgzip -z6 --build "$root" "$work/dist" >/dev/null
}

# Prints the path of each shared library that a binary loads, directly or indirectly.
loaded_libraries() { env -u LD_LIBRARY_PATH -u LD_PRELOAD ldd "$1" | sed -n 's/.* => \(.*\) (0x.*/\1/p'; }

# Prints the installed package that owns a file. With a merged /usr, dpkg knows only one of the file's two paths.
owner() {
  local file found
  file="$(realpath "$1")"
  found="$(dpkg-query --search "$file" 2>/dev/null || dpkg-query --search "${file#/usr}" 2>/dev/null)" ||
    fail "cannot determine the licence of $1: the file belongs to no Debian package"
  echo "${found%%: *}"
}

# Whether a Debian package has the C or C++ runtime, which the archive takes from the system.
is_runtime() { [[ ${1%:*} =~ ^(libc6|libgcc-s1|libstdc\+\+6)$ ]]; }

# Prints the newest glibc version whose symbols the ELF files need.
least_glibc() {
  # Packed relocations have a version name without a number; they need glibc 2.36.
  LC_ALL=C readelf --version-info --wide "$@" | sed 's/GLIBC_ABI_DT_RELR/GLIBC_2.36/' |
    sed -n 's/.*Name: GLIBC_\([0-9.]*\) .*/\1/p' | sort --version-sort | tail -n 1
}

build_archive() {
  local top="precinto-$version-$architecture" library package unit glibc
  local root="$work/$top" packages=()
  cp -a "$common" "$root"
  # Use a subdirectory: in /usr/local/lib itself, these libraries would replace the system's for every application.
  mkdir -p "$root/lib/precinto" "$root/lib/systemd/system"
  while read -r library; do
    package="$(owner "$library")"
    ! is_runtime "$package" || continue
    install -m 644 -t "$root/lib/precinto" "$library"
    packages+=("${library##*/}=$package")
  done < <(loaded_libraries "$binary")
  for library in "$root"/lib/precinto/*; do
    python3 -B scripts/older_libstdcxx.py "$library"
  done
  # Unlike RUNPATH, RPATH also applies to the libraries' own dependencies.
  # shellcheck disable=SC2016 # The dynamic loader expands $ORIGIN.
  patchelf --force-rpath --set-rpath '$ORIGIN/../lib/precinto' "$root/bin/precinto"
  while read -r library; do
    [[ $library == "$root"/* ]] || is_runtime "$(owner "$library")" || fail "the archive's binary loads the system's $library"
  done < <(loaded_libraries "$root/bin/precinto")
  python3 -B scripts/licences.py --libraries "$root/share/precinto/licences" "${packages[@]}"
  install -m 644 LICENSE "$root/share/precinto/licences/precinto.txt"

  for unit in ops/systemd/*; do
    sed 's|/usr/bin/precinto|/usr/local/bin/precinto|' "$unit" >"$root/lib/systemd/system/${unit##*/}"
  done
  glibc="$(least_glibc "$root/bin/precinto" "$root"/lib/precinto/*)"
  [ -n "$glibc" ] || fail "cannot determine the glibc version that $binary needs"
  fill ops/archive/INSTALL version architecture glibc >"$root/share/doc/precinto/INSTALL"
  tar --create --directory "$work" --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$SOURCE_DATE_EPOCH" "$top" |
    gzip -6n >"$work/dist/$top.tar.gz"
  echo "package: the archive needs glibc $glibc or newer"
}

build_wheel() {
  local venv
  venv="$(scripts/python.sh --venv | tail -n 1)"
  (cd sdk/python && PYTHONDONTWRITEBYTECODE=1 "$venv/bin/python" -m hatchling build --target wheel --directory "$work/dist" >/dev/null)
}

build_sbom() {
  local library package packages=()
  while read -r library; do
    package="$(owner "$library")"
    is_runtime "$package" || packages+=("$package")
  done < <(loaded_libraries "$binary")
  python3 -B scripts/sbom.py "$version" "${packages[@]}" >"$work/dist/precinto-$version.cdx.json"
}

collect_common
for format in "$@"; do
  "build_$format"
done
(cd "$work/dist" && sha256sum -- precinto* >SHA256SUMS)

# Only the new version remains, so that `apt install ./dist/precinto_*.deb` names one file.
mkdir -p "$dist"
rm -f "$dist"/precinto_*.deb "$dist"/precinto-*.{tar.gz,whl,cdx.json}
mv "$work"/dist/* "$dist"
echo "package: created in $dist:"
cat "$dist/SHA256SUMS"
