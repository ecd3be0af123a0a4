#!/usr/bin/env bash
# Runs all tests, or the stages that the arguments name: see scripts/stages.sh.
#
#   CHANGED=1    skip each stage whose inputs are the same as at its last pass: see scripts/inputs.sh
set -euo pipefail
cd "$(dirname "$0")/.."
echo "test: on two 2.0 GHz cores, all stages take about 50 minutes. The first build adds 45 minutes, or 15 after 'make run'"
# shellcheck source=scripts/progress.sh
. scripts/progress.sh
scripts/setup.sh chaos ops postgresql python tests training typescript
# shellcheck source=scripts/env.sh
. scripts/env.sh
# shellcheck source=scripts/skips.sh
. scripts/skips.sh
# shellcheck source=scripts/stages.sh
. scripts/stages.sh

refuse() {
  echo "test: $*" >&2
  exit 2
}

# The longest first, so that no long stage runs alone at the end.
[ $# -gt 0 ] || set -- cluster explorer python rust manual training generated_requests compatibility simulation chaos typescript house doctests
for stage in "$@"; do
  declare -F "stage_$stage" >/dev/null ||
    refuse "there is no stage '$stage'; the stages are: $(compgen -A function stage_ | cut -c7- | xargs)"
done

unchanged=()
case "${CHANGED:-0}" in
0) stages=("$@") ;;
1)
  files="$(list_files)" || refuse "CHANGED=1 needs a git checkout"
  stages=()
  for stage in "$@"; do
    if is_unchanged "$stage" "$files"; then unchanged+=("$stage"); else stages+=("$stage"); fi
  done
  ;;
*) refuse "CHANGED must be 0 or 1, not '$CHANGED'" ;;
esac

if [ ${#stages[@]} -gt 0 ]; then
  echo "test: stages to run: ${stages[*]}"
  echo "test: PROPTEST_RNG_SEED=${PROPTEST_RNG_SEED:-$(sed -n 's/^PROPTEST_RNG_SEED = "\(.*\)"/\1/p' .cargo/config.toml)}"
  # On two cores, a third stage would keep more networks waiting, and a waiting network uses processor time too.
  run_stages $(($(nproc) > 2 ? 3 : 2)) "${stages[@]}"
  report_skips
fi
[ ${#unchanged[@]} -eq 0 ] || echo "test: NOT RUN, because their inputs are unchanged since they passed: ${unchanged[*]}"
