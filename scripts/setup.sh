#!/usr/bin/env bash
# Installs the missing dependencies for building Precinto, or prints exactly what to install.
# Idempotent, and done in well under a second when nothing is missing.
#
#   setup.sh [PART...]    also installs the dependencies of the named parts; PARTS below lists them
set -euo pipefail
# shellcheck source=scripts/env.sh
. "$(dirname "$0")/env.sh"
# shellcheck source=scripts/versions.sh
. "$(dirname "$0")/versions.sh"

readonly PARTS="tests, python, training, postgresql, chaos, bench, typescript, ops, package, containers, deployment, lint, mutants"
# Fetching the wasm target from a server that does not answer must not hold up the set-up.
readonly RUSTUP_SECONDS=60
readonly SLOW_ROCKSDB="the system has no RocksDB 7, 8 or 9: the first build compiles RocksDB from source (40 CPU-minutes)"

# Package names on other systems, where they differ from Debian's. On macOS, an empty name means that Xcode's tools
# provide the package.
declare -rA FEDORA=(
  [build-essential]="gcc gcc-c++ make" [libclang-dev]=clang-devel [protobuf-compiler]="protobuf-compiler protobuf-devel"
  [python3-venv]=python3 [iproute2]=iproute [postgresql]=postgresql-server [xz-utils]=xz
)
declare -rA HOMEBREW=(
  [build-essential]="" [libclang-dev]="" [protobuf-compiler]=protobuf [nodejs]=node [npm]="" [python3-venv]=python
  [iproute2]=iproute2mac [xz-utils]=xz [chromium]=google-chrome [dpkg-dev]=dpkg
)

say() { printf 'setup: %s\n' "$*"; }
fail() {
  printf 'setup: %s\n' "$@" >&2
  exit 1
}
have() { command -v "$1" >/dev/null 2>&1; }

check_rust() {
  local hint="install it from https://rustup.rs, then run: rustup toolchain install stable"
  have cargo && have rustc || fail "Rust is missing: $hint"
  local version
  version="$(rustc --version | cut -d' ' -f2)"
  is_at_least "$version" $OLDEST_RUST ||
    fail "rustc $version is too old: $OLDEST_RUST or newer is needed" "  rustup update stable    (or $hint)"
}

# check_version PROGRAM VERSION OLDEST SOURCE
check_version() {
  is_at_least "$2" "$3" ||
    fail "$1 ${2:-(unknown version)} is too old: install $3 or newer from $4, and put it first on the PATH"
}

# bindgen (for RocksDB) loads libclang when it builds: libclang.so or libclang-14.so, but not the
# libclang-cpp.so that other packages bring.
have_libclang() {
  [ -n "${LIBCLANG_PATH:-}" ] && return
  local dir name
  for dir in '/usr/lib/llvm-*/lib' '/usr/lib*' "/usr/lib/$(uname -m)-linux-gnu"; do
    for name in 'libclang.so*' 'libclang-[0-9]*.so*'; do
      compgen -G "$dir/$name" >/dev/null && return
    done
  done
  compgen -G '/Library/Developer/CommandLineTools/usr/lib/libclang.dylib' >/dev/null
}

have_venv() { python3 -c 'import ensurepip, venv' 2>/dev/null; }

# Ubuntu's Chromium is a snap, which cannot read the tests' files in /tmp.
have_browser() {
  local name path
  for name in chromium-headless-shell google-chrome chromium chromium-browser; do
    path="$(command -v "$name")" || continue
    [[ $path == /snap/* ]] || grep -qsI /snap/bin "$path" || return 0
  done
  return 1
}

have_torch() { /usr/bin/python3 -c 'import importlib.util as it, sys; sys.exit(not it.find_spec("torchvision"))' 2>/dev/null; }
have_postgresql() { compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || have initdb; }

# A fresh machine or container has no package lists.
ensure_package_lists() { compgen -G '/var/lib/apt/lists/*_Packages*' >/dev/null || apt update; }

# offers PACKAGE [PATTERN OF THE VERSION'S START]: whether the distribution has the package.
offers() {
  ensure_package_lists
  # Avoid `grep -q`: it closes the pipe at the first match, which makes apt-cache fail.
  [[ "$(LC_ALL=C apt-cache policy "$1" 2>/dev/null)" == *'Candidate: '${2:-[0-9]}* ]]
}

# Whether the distribution has a CPU build of PyTorch; PyPI's build needs gigabytes of CUDA libraries.
offers_torch() {
  have apt-get || return 1
  offers python3-torchvision
}

have_rustup_target() {
  have rustup && grep -qx wasm32v1-none < <(rustup target list --installed 2>/dev/null)
}

# Whether Debian's compiler and the sources of its standard library are installed: see scripts/build-contracts.sh.
have_debian_wasm() {
  have wasm-ld && [ -x /usr/bin/rustc ] &&
    [ -e "$(/usr/bin/rustc --print sysroot)/lib/rustlib/src/rust/library/core/Cargo.toml" ]
}

# Installs the WASM target with rustup. Fails if the target cannot be downloaded.
add_rustup_target() {
  have rustup || return 1
  say "adding the Rust target wasm32v1-none (at most ${RUSTUP_SECONDS} s)"
  timeout "$RUSTUP_SECONDS" rustup target add wasm32v1-none >/dev/null 2>&1 && have_rustup_target
}

apt() {
  local -a as_root=()
  [ "$(id -u)" -eq 0 ] || as_root=(sudo)
  "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -qq -o Dpkg::Use-Pty=0 "$@"
}

install_packages() {
  local hint="as root, run: apt-get install $*"
  [ "$(id -u)" -eq 0 ] || have sudo || fail "packages are missing and sudo is not installed: $hint"
  say "installing: $*"
  apt update || say "apt-get update failed; continuing with the existing package lists"
  apt install -y --no-install-recommends "$@" >/dev/null || fail "apt-get failed: $hint"
}

install_on_debian() {
  local -a missing=("$@")
  if [ -z "${ROCKSDB_LIB_DIR:-}" ]; then
    if offers librocksdb-dev "$ROCKSDB_MAJOR."; then missing+=(librocksdb-dev); else say "$SLOW_ROCKSDB"; fi
  fi
  [ ${#missing[@]} -eq 0 ] || install_packages "${missing[@]}"
}

# unpack PATH PACKAGE [OTHER PACKAGE]
# Copies one program out of a Debian package whose installation would start a server.
unpack() {
  local work program="${1##*/}"
  say "unpacking $program into $PRECINTO_TOOLS"
  work="$(mktemp -d)"
  ensure_package_lists
  (cd "$work" && { apt-get -qq download "$2" 2>/dev/null || apt-get -qq download "${3:-$2}"; } && dpkg -x ./*.deb .)
  install -D "$work$1" "$PRECINTO_TOOLS/bin/$program"
  rm -rf "$work"
}

# conda-forge's build takes seconds; compiling cargo-deny takes minutes.
install_cargo_deny() {
  say "installing cargo-deny into $PRECINTO_TOOLS"
  if have micromamba && micromamba create -qy -p "$PRECINTO_TOOLS/cargo-deny" -c conda-forge cargo-deny; then
    mkdir -p "$PRECINTO_TOOLS/bin"
    ln -sf ../cargo-deny/bin/cargo-deny "$PRECINTO_TOOLS/bin/"
  else
    cargo install --quiet --locked --root "$PRECINTO_TOOLS" cargo-deny
  fi
}

# No stable release of Debian or Ubuntu has a recent Node.js. Without conda-forge, the old npm fetches the package
# node-linux-ARCH, which repackages the official binary.
install_node() {
  local prefix="$PRECINTO_TOOLS/node"
  say "installing Node.js $OLDEST_NODE into $prefix"
  rm -rf "$prefix"
  mkdir -p "$prefix/bin"
  if have micromamba && micromamba create -qy -p "$prefix/conda" -c conda-forge "nodejs=$OLDEST_NODE"; then
    # The environment's other programs, such as openssl, must not replace the system's.
    ln -s ../conda/bin/{node,npm,npx} "$prefix/bin/"
  elif npm install --prefix "$prefix" --ignore-scripts --no-audit --no-fund --loglevel=error \
    "node-linux-$(node --print process.arch)@$OLDEST_NODE" npm@11; then
    ln -s ../node_modules/.bin/{node,npm,npx} "$prefix/bin/"
  fi
  hash -r
}

# The version determines the set of mutants. Versions 26 and 27 add mutants of struct fields that ignore the filters, so
# a draw could not select among them.
install_cargo_mutants() {
  say "installing cargo-mutants into $PRECINTO_TOOLS"
  cargo install --quiet --locked --debug --version 25.3.1 --root "$PRECINTO_TOOLS" cargo-mutants
}

# explain PACKAGE...: fails with the commands that install these Debian packages' programs on a system without apt.
explain() {
  local package fedora=() homebrew=()
  for package in "$@"; do
    fedora+=("${FEDORA[$package]-$package}")
    homebrew+=("${HOMEBREW[$package]-$package}")
  done
  fail "packages are missing; Debian names them: $*" \
    "  on Fedora, run: sudo dnf install ${fedora[*]}" \
    "  on macOS, run: xcode-select --install; brew install $(xargs <<<"${homebrew[*]}")" \
    "Then run this command again."
}

explain_browser() {
  local package=google-chrome-stable_current_amd64.deb
  fail "the tests need a browser, and this distribution has Chromium at most as a snap, which cannot read their files" \
    "To install Google Chrome, run:" \
    "  wget -P /tmp https://dl.google.com/linux/direct/$package && sudo apt-get install /tmp/$package" \
    "Then run this command again."
}

main() {
  check_rust
  local -a missing=()
  { have cc && have c++ && have make; } || missing+=(build-essential)
  have_libclang || missing+=(libclang-dev)
  have protoc || missing+=(protobuf-compiler)
  have node || missing+=(nodejs)
  have npm || missing+=(npm)
  # The README's commands use this.
  have curl || missing+=(curl)
  local part needs_python=no
  for part in "$@"; do
    case "$part" in
    tests)
      have git || missing+=(git)
      have xz || missing+=(xz-utils)
      ;;
    python)
      needs_python=yes
      have_venv || missing+=(python3-venv)
      # The commands of the tour use this.
      have ss || missing+=(iproute2)
      ;;
    # With the default BLAS, the tests of training take several times as long.
    training) ! have_torch && offers_torch && missing+=(python3-torch python3-torchvision libopenblas0-openmp) ;;
    postgresql) have_postgresql || missing+=(postgresql) ;;
    # Without these tools, the chaos tests skip the network and disk faults.
    chaos) have apt-get && ! { have ip && have nsenter; } && missing+=(iproute2 util-linux) ;;
    bench)
      have apt-get || continue
      have setpriv || missing+=(util-linux)
      have etcd || unpack /usr/bin/etcd etcd-server
      ;;
    typescript)
      # The tests of the explorer and of the verifier page need a browser.
      ! have_browser || continue
      if have apt-get && offers chromium-headless-shell; then
        missing+=(chromium-headless-shell)
      else
        ! have apt-get || offers chromium || explain_browser
        missing+=(chromium)
      fi
      ;;
    ops)
      have openssl || missing+=(openssl)
      have age || missing+=(age)
      have apt-get || continue
      have softhsm2-util || missing+=(softhsm2)
      have systemd-analyze || missing+=(systemd)
      have docker-compose || missing+=(docker-compose)
      have promtool || unpack /usr/bin/promtool promtool prometheus
      have nginx || unpack /usr/sbin/nginx nginx
      ;;
    package)
      { have dpkg-shlibdeps && have strip; } || missing+=(dpkg-dev binutils)
      have patchelf || missing+=(patchelf)
      have help2man || missing+=(help2man)
      have python3 || missing+=(python3)
      ;;
    containers)
      have systemd-nspawn || missing+=(systemd-container)
      have mmdebstrap || missing+=(mmdebstrap)
      have rsync || missing+=(rsync)
      ;;
    deployment)
      have ip || missing+=(iproute2)
      have age || missing+=(age)
      ;;
    lint) have cargo-deny || install_cargo_deny ;;
    mutants) have cargo-mutants || install_cargo_mutants ;;
    *) fail "unknown part $part; expected one of: $PARTS" ;;
    esac
  done
  if ! { have_rustup_target || have_debian_wasm || add_rustup_target; }; then
    have apt-get && offers rustc-web ||
      fail "the WASM target is missing: install Rust from https://rustup.rs, and run: rustup target add wasm32v1-none"
    missing+=(rustc-web rust-web-src lld)
  fi

  if have apt-get; then
    install_on_debian "${missing[@]}"
  else
    [ ${#missing[@]} -eq 0 ] || explain "${missing[@]}"
    [ -n "${ROCKSDB_LIB_DIR:-}" ] || say "$SLOW_ROCKSDB"
  fi
  is_at_least "$(node_version)" $OLDEST_NODE || install_node
  check_version Node.js "$(node_version)" $OLDEST_NODE https://nodejs.org
  [ $needs_python = no ] || check_version Python "$(python_version)" $OLDEST_PYTHON https://www.python.org
}

main "$@"
