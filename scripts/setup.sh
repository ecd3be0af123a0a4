#!/usr/bin/env bash
# Installs what the machine lacks to build Precinto, or says exactly what to install.
# Idempotent, and done in well under a second when nothing is missing.
#
#   setup.sh [python] [training] [postgresql] [chaos] [bench] [typescript] [ops] [package] [deployment] [lint]    the same, and what the named parts need
set -euo pipefail
# shellcheck source=scripts/env.sh
. "$(dirname "$0")/env.sh"

# The oldest compiler that builds the workspace (rust-version in Cargo.toml).
readonly RUST_MAJOR=1 RUST_MINOR=95
# Fetching the wasm target from a server that does not answer must not hold up the set-up.
readonly RUSTUP_SECONDS=60
readonly SLOW_ROCKSDB="RocksDB 7 library not found: the first build compiles it from source (40 CPU-minutes)"

say() { printf 'setup: %s\n' "$*"; }
fail() {
  printf 'setup: %s\n' "$@" >&2
  exit 1
}
have() { command -v "$1" >/dev/null 2>&1; }

check_rust() {
  local hint="install it from https://rustup.rs, then run: rustup toolchain install stable"
  have cargo && have rustc || fail "Rust is missing: $hint"
  local version major minor
  version="$(rustc --version | cut -d' ' -f2)"
  IFS=. read -r major minor _ <<<"$version"
  if [ "$major" -lt $RUST_MAJOR ] || { [ "$major" -eq $RUST_MAJOR ] && [ "$minor" -lt $RUST_MINOR ]; }; then
    fail "rustc $version is too old: $RUST_MAJOR.$RUST_MINOR or newer is needed" \
      "  rustup update stable    (or $hint)"
  fi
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

have_venv() { python3 -c 'import ensurepip, venv, sys; sys.exit(sys.version_info < (3, 11))' 2>/dev/null; }
have_node() { node -e 'process.exit(process.versions.node.localeCompare("18.19", "en", { numeric: true }) < 0 ? 1 : 0)' 2>/dev/null; }
have_browser() { have chromium-headless-shell || have chromium || have chromium-browser || have google-chrome; }
have_torch() { /usr/bin/python3 -c 'import importlib.util as it, sys; sys.exit(not it.find_spec("torchvision"))' 2>/dev/null; }
have_postgresql() { compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || have initdb; }

# A fresh machine or container has no package lists.
ensure_package_lists() { compgen -G '/var/lib/apt/lists/*_Packages*' >/dev/null || apt update; }

# offers PACKAGE [VERSION PREFIX]: whether the distribution has the package.
offers() {
  ensure_package_lists
  # Not into `grep -q`: it closes the pipe at the first match, and apt-cache fails for that.
  [[ "$(LC_ALL=C apt-cache policy "$1" 2>/dev/null)" == *'Candidate: '${2:-[0-9]}* ]]
}

# Whether the distribution has a CPU build of PyTorch; PyPI's build needs gigabytes of CUDA libraries.
offers_torch() {
  have apt-get || return 1
  offers python3-torchvision
}

have_rustup_target() {
  have rustup && rustup target list --installed 2>/dev/null | grep -qx wasm32v1-none
}

# Debian's own compiler with the sources of the standard library: scripts/build-contracts.sh.
have_debian_wasm() {
  have wasm-ld && [ -x /usr/bin/rustc ] &&
    [ -e "$(/usr/bin/rustc --print sysroot)/lib/rustlib/src/rust/library/core/Cargo.toml" ]
}

# Rustup's own target where it can be fetched; false otherwise.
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
    # The crate builds against RocksDB 7 only: see scripts/env.sh.
    if offers librocksdb-dev 7.; then missing+=(librocksdb-dev); else say "$SLOW_ROCKSDB"; fi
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

explain() {
  fail "missing dependencies: $*" \
    "  a C compiler and make    Debian: build-essential; Fedora: gcc make; macOS: xcode-select --install" \
    "  libclang                 Debian: libclang-dev; Fedora: clang-devel" \
    "  protoc                   Debian: protobuf-compiler; Fedora: protobuf-compiler; macOS: brew install protobuf" \
    "  the wasm target          rustup target add wasm32v1-none" \
    "  python3-venv             Debian: python3-venv; elsewhere: Python 3.11 or newer" \
    "  postgresql               Debian, Fedora, macOS: postgresql" \
    "  nodejs, npm              Debian, Fedora: nodejs npm; macOS: brew install node; 18 or newer" \
    "  openssl, age, dpkg-dev   the packages of these names" \
    "  patchelf, help2man       the packages of these names" \
    "Install them with the system's package manager, then run this script again."
}

main() {
  check_rust
  local -a missing=()
  { have cc && have c++ && have make; } || missing+=(build-essential)
  have_libclang || missing+=(libclang-dev)
  have protoc || missing+=(protobuf-compiler)
  have_node || missing+=(nodejs)
  have npm || missing+=(npm)
  local part
  for part in "$@"; do
    case "$part" in
    python)
      have_venv || missing+=(python3-venv)
      # The commands of the README and the tour use these.
      have curl || missing+=(curl)
      have ss || missing+=(iproute2)
      ;;
    # With the default BLAS, the tests of training take several times as long.
    training) ! have_torch && offers_torch && missing+=(python3-torch python3-torchvision libopenblas0-openmp) ;;
    postgresql) have_postgresql || missing+=(postgresql) ;;
    # Where they cannot be had, faults of links and disks are left out.
    chaos) have apt-get && ! { have ip && have nsenter; } && missing+=(iproute2 util-linux) ;;
    bench)
      have apt-get || continue
      have setpriv || missing+=(util-linux)
      have etcd || unpack /usr/bin/etcd etcd-server
      ;;
    typescript)
      # The tests of the explorer and of the verifier page need a browser.
      have apt-get && ! have_browser || continue
      if offers chromium-headless-shell; then
        missing+=(chromium-headless-shell)
      else
        offers chromium || fail "this distribution has no package chromium: install Chromium or Google Chrome"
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
    deployment)
      have systemd-nspawn || missing+=(systemd-container)
      have mmdebstrap || missing+=(mmdebstrap)
      have ip || missing+=(iproute2)
      have age || missing+=(age)
      ;;
    lint) have cargo-deny || install_cargo_deny ;;
    *) fail "unknown part $part; expected one of: python, training, postgresql, chaos, bench, typescript, ops, package, deployment, lint" ;;
    esac
  done
  local wasm=yes
  have_rustup_target || have_debian_wasm || add_rustup_target || wasm=no

  if have apt-get; then
    if [ $wasm = no ]; then
      offers rustc-web || fail "the WASM target is missing: run: rustup target add wasm32v1-none"
      missing+=(rustc-web rust-web-src lld)
    fi
    install_on_debian "${missing[@]}"
    have_node || fail "Node.js $(node --version) is too old: install 18.19 or newer from https://nodejs.org"
    return
  fi
  [ $wasm = yes ] || missing+=("the wasm target")
  [ ${#missing[@]} -eq 0 ] || explain "${missing[*]}"
  [ -n "${ROCKSDB_LIB_DIR:-}" ] || say "$SLOW_ROCKSDB"
}

main "$@"
