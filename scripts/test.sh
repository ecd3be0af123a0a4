#!/usr/bin/env bash
# Runs all tests, or the stages that the arguments name: see scripts/stages.sh.
set -euo pipefail
cd "$(dirname "$0")/.."
scripts/setup.sh chaos ops postgresql python training typescript
# shellcheck source=scripts/env.sh
. scripts/env.sh
# shellcheck source=scripts/skips.sh
. scripts/skips.sh
# shellcheck source=scripts/stages.sh
. scripts/stages.sh
echo "test: PROPTEST_RNG_SEED=${PROPTEST_RNG_SEED:-$(sed -n 's/^PROPTEST_RNG_SEED = "\(.*\)"/\1/p' .cargo/config.toml)}"

# The longest first, so that no long stage runs alone at the end.
[ $# -gt 0 ] || set -- cluster python explorer rust training generated_requests compatibility simulation chaos typescript doctests
for stage in "$@"; do
  if ! declare -F "stage_$stage" >/dev/null; then
    echo "test: there is no stage '$stage'; the stages are: $(compgen -A function stage_ | cut -c7- | xargs)" >&2
    exit 2
  fi
done
build_tests
# Tests on real processes wait much of the time, so two cores carry three stages.
run_stages 3 "$@"
report_skips
