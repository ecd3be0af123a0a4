#!/usr/bin/env bash
# Formatting, linters and type checks of all languages, and the licences and advisories of dependencies.
set -euo pipefail
cd "$(dirname "$0")/.."
scripts/setup.sh lint
# shellcheck source=scripts/env.sh
. scripts/env.sh
# shellcheck source=scripts/skips.sh
. scripts/skips.sh

for manifest in Cargo.toml contracts/Cargo.toml; do
  cargo fmt --all --check --manifest-path "$manifest"
  cargo clippy --quiet --workspace --all-targets --manifest-path "$manifest" -- -D warnings
done

scripts/python.sh --lint

# The golden vectors against the programs that wrote them from docs/FORMATS.md.
venv="$(scripts/python.sh --venv | tail -n 1)"
for generator in generate_log_state generate_core; do
  "$venv/bin/python" -B "schemas/vectors/$generator.py" --check
done

# shellcheck source=scripts/npm.sh
. scripts/npm.sh
install_packages sdk/typescript
install_packages explorer
npm --prefix explorer run --silent lint

scripts/lint-docker.sh

cargo-deny --all-features check licenses bans sources
if timeout 60 cargo-deny fetch db >/dev/null 2>&1; then
  cargo-deny --all-features check advisories
else
  skip lint:advisories "the RustSec advisory database cannot be fetched"
fi
report_skips
