#!/usr/bin/env bash
# Follows the README as an ordinary user, in a minimal Debian that has only Rust, make and sudo. Needs root.
#
#   run.sh RELEASE               run tests/plain/newcomer.sh in a new container of Debian 12 or 13
#   run.sh RELEASE COMMAND...    run a command in the last container of that release, with the current sources
#   COLD=1                       start without the crates that earlier containers downloaded and compiled
#   STAGES="rust compatibility"  the stages of `make test`; default: all
#
# The container has this machine's Rust toolchain, certificate authorities and network, so the ports of `make run` must be free.
set -euo pipefail
cd "$(dirname "$0")/../.."
fail() {
  echo "plain: $*" >&2
  exit 2
}
case "${1:-}" in
12) suite=bookworm ;;
13) suite=trixie ;;
*) fail "name the release of Debian: 12 or 13" ;;
esac
[ "$(id -u)" -eq 0 ] || fail "containers need root: run with sudo"
readonly SYSTEM="${XDG_CACHE_HOME:-$HOME/.cache}/precinto/plain-$1"
readonly ROOT="$SYSTEM/root" CRATES="$SYSTEM/crates" USER_HOME=/home/newcomer
readonly CHECKOUT="$USER_HOME/precinto"
shift

# A user gets Rust from rustup, whose installer needs the certificate authorities too.
create() {
  local toolchain
  toolchain="$(rustc --print sysroot)"
  rm -rf "$ROOT"
  [ "${COLD:-0}" = 0 ] || rm -rf "$CRATES"
  mkdir -p "$CRATES"/{registry,target}
  mmdebstrap --quiet --variant=apt --include=make,sudo,passwd,ca-certificates "$suite" "$ROOT"
  cp /etc/ssl/certs/ca-certificates.crt "$ROOT/usr/local/share/ca-certificates/host.crt"
  chroot "$ROOT" sh -ec 'update-ca-certificates >/dev/null 2>&1; useradd --create-home --shell /bin/bash newcomer'
  echo 'newcomer ALL=(ALL) NOPASSWD: ALL' >"$ROOT/etc/sudoers.d/newcomer"
  printf '127.0.0.1 localhost plain\n::1 localhost\n' >"$ROOT/etc/hosts"

  local home="$ROOT$USER_HOME"
  mkdir -p "$home"/{.cargo/{bin,registry},.rustup/toolchains,.cache/precinto/target} "$ROOT$CHECKOUT"
  cp -a "$toolchain" "$home/.rustup/toolchains/"
  cp "$(command -v rustup)" "$home/.cargo/bin/"
  for program in cargo cargo-clippy cargo-fmt clippy-driver rustc rustdoc rustfmt; do
    ln -s rustup "$home/.cargo/bin/$program"
  done
  printf 'version = "12"\ndefault_toolchain = "%s"\n' "${toolchain##*/}" >"$home/.rustup/settings.toml"
  chown -R --reference="$home" "$home" "$CRATES"
}

# Copies the files that git does not ignore. Only changed files get a new time, so that Cargo recompiles no others.
copy_sources() {
  local sources="$SYSTEM/sources"
  rm -rf "$sources"
  mkdir "$sources"
  git ls-files -z --cached --others --exclude-standard |
    tar --create --null --files-from=- --ignore-failed-read --warning=none | tar --extract --directory="$sources"
  rsync --recursive --links --perms --checksum --delete --filter=':- .gitignore' "$sources/" "$ROOT$CHECKOUT/"
  chown -R --reference="$ROOT$USER_HOME" "$ROOT$CHECKOUT"
}

scripts/setup.sh containers
if [ $# -eq 0 ]; then
  create
  set -- tests/plain/newcomer.sh
fi
[ -d "$ROOT$CHECKOUT" ] || fail "there is no container yet: run this script without a command first"
copy_sources

# systemd-analyze needs /run/systemd, which a booted system has.
# npm and pip otherwise trust only the certificate authorities that they bring.
readonly AUTHORITIES=/etc/ssl/certs/ca-certificates.crt
exec systemd-nspawn --quiet --register=no --keep-unit --as-pid2 --console=pipe --link-journal=no \
  --resolv-conf=copy-host --timezone=off --tmpfs=/run/systemd \
  --directory="$ROOT" --hostname=plain --user=newcomer --chdir="$CHECKOUT" \
  --bind="$CRATES/registry:$USER_HOME/.cargo/registry" --bind="$CRATES/target:$USER_HOME/.cache/precinto/target" \
  --setenv=PATH="$USER_HOME/.cargo/bin:/usr/local/bin:/usr/bin:/bin" --setenv=STAGES="${STAGES:-}" \
  --setenv=NODE_EXTRA_CA_CERTS=$AUTHORITIES --setenv=PIP_CERT=$AUTHORITIES -- /usr/bin/env "$@"
