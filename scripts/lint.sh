#!/usr/bin/env bash
# Formatting, linters and type checks of all languages, and the licences and advisories of dependencies.
set -euo pipefail
cd "$(dirname "$0")/.."
scripts/setup.sh lint tests
# shellcheck source=scripts/env.sh
. scripts/env.sh
# shellcheck source=scripts/skips.sh
. scripts/skips.sh
# shellcheck source=scripts/npm.sh
. scripts/npm.sh
install_packages sdk/typescript
install_packages explorer

lint_rust() {
  for manifest in Cargo.toml contracts/Cargo.toml; do
    cargo fmt --all --check --manifest-path "$manifest"
    cargo clippy --quiet --workspace --all-targets --manifest-path "$manifest" -- -D warnings
  done
}

lint_the_rest() {
  scripts/python.sh --lint

  # The golden vectors against the programs that wrote them from docs/assurance/FORMATS.md.
  venv="$(scripts/python.sh --venv | tail -n 1)"
  for generator in generate_log_state generate_core generate_notation; do
    "$venv/bin/python" -B "schemas/vectors/$generator.py" --check
  done
  "$venv/bin/python" -B scripts/labels.py --check

  "$venv/bin/ruff" format --quiet --no-cache --check tests/clients
  "$venv/bin/ruff" check --quiet --no-cache tests/clients
  "$venv/bin/mypy" --strict --cache-dir "$venv/mypy-clients" scripts/{integration_api,mutants,older_libstdcxx,packed_statements,sbom}.py tests/clients

  npm --prefix explorer run --silent lint
  npm --prefix sdk/typescript run --silent lint
  # The SDK's compiler has no API for ESLint, so the SDK uses the explorer's installation and rules.
  (cd sdk/typescript && ../../explorer/node_modules/.bin/eslint --config ../../explorer/eslint.config.js .)

  # The package's licence texts, with one example of each source: a crate, a bundled C library, an npm package, a font.
  "$venv/bin/python" -B scripts/licences.py "$CARGO_TARGET_DIR/licences"
  for expected in 'crate libp2p v' 'jemalloc/COPYING' 'npm react v' 'SIL OPEN FONT LICENSE'; do
    if ! grep -qF "$expected" "$CARGO_TARGET_DIR/licences/third-party.txt"; then
      echo "lint: the third-party licence texts lack '$expected'" >&2
      exit 1
    fi
  done

  scripts/lint-docker.sh

  cargo-deny --all-features check licenses bans sources
  if timeout 60 cargo-deny fetch db >/dev/null 2>&1; then
    cargo-deny --all-features check advisories
  else
    skip lint:advisories "the RustSec advisory database cannot be fetched"
  fi
}

# Clippy often leaves a core idle. The pipeline runs both concurrently; unlike a background job, it stops at Ctrl-C.
(lint_rust >&2) | lint_the_rest
report_skips
