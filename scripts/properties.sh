#!/usr/bin/env bash
# Runs the test targets that have property tests, once for each of several seeds.
#
#   properties.sh [ROUNDS [SEED]]    by default ten rounds, from a seed drawn from the clock
set -euo pipefail
cd "$(dirname "$0")/.."
scripts/build.sh
# shellcheck source=scripts/env.sh
. scripts/env.sh

first="${2:-$(date +%s)}"
for ((seed = first; seed < first + ${1:-10}; seed++)); do
  echo "properties: PROPTEST_RNG_SEED=$seed (to repeat: make properties ROUNDS=1 SEED=$seed)"
  export PROPTEST_RNG_SEED=$seed
  cargo test --quiet --workspace --lib --test={reading,layouts,replica,execution,vm,checkpoint,commitment,core,log,state}
  cargo test --quiet --workspace --test contracts model::
  cargo test --quiet --workspace --test cluster documents::goods_under_a_carnet
done
