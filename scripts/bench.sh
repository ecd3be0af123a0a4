#!/usr/bin/env bash
# Runs the benchmarks on this machine, with the packages' profile, `dist`. Each step writes its own file. A later run skips the steps
# whose files are of the same build and machine, so it continues after a failure or an interruption.
#
#   bench.sh         renews docs/assurance/BENCHMARKS.md and the README's figures
#   bench.sh long    the steps with up to a million records; changes no document
#   QUICK=1          a short smoke test of the default steps; changes no document
#   STEPS="a b"      measures these steps again, and no others
set -euo pipefail
cd "$(dirname "$0")/.."
suite="${1:-standard}"
[ "${QUICK:-0}" = 0 ] || suite=quick
case "$suite" in
standard | long | quick) ;;
*)
  echo "bench: expected no argument or 'long', not '$suite'" >&2
  exit 2
  ;;
esac
scripts/setup.sh chaos bench python
# shellcheck source=scripts/env.sh
. scripts/env.sh

scripts/build.sh --profile dist --bin precinto --bin precinto-load --bin precinto-news --bin precinto-bench-report
[ "$suite" = long ] || cargo bench --profile dist --workspace --bench '*' --no-run
python="$(scripts/python.sh --venv | tail -n 1)/bin/python"

bin="$CARGO_TARGET_DIR/dist"
results="$CARGO_TARGET_DIR/bench/$suite"
# The networks must be stored on a disk, and /tmp may be in memory.
export TMPDIR="$CARGO_TARGET_DIR/bench/tmp" CRITERION_HOME="$results/criterion"
rm -rf "$TMPDIR"
mkdir -p "$results" "$TMPDIR"

# Each of these functions takes the result's file as its last argument.
load() { "$bin/precinto-load" "${@:1:$#-1}" --out "${!#}"; }
single_steps() {
  rm -rf "$CRITERION_HOME"
  # The report uses only the median, so criterion's confidence intervals need few resamples.
  cargo bench --profile dist --workspace --bench '*' -- --noplot --nresamples 2000 "${@:1:$#-1}" && load machine "${!#}"
}
training_set() {
  PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=sdk/python/src "$python" sdk/python/tests/measure_library.py \
    --images "$1" --program "$bin/precinto" --out "$TMPDIR/training-set.json" &&
    load adopt "$TMPDIR/training-set.json" "$2"
}
kept_scale() {
  rm -rf "$results/network"
  load scale --keep "$results/network" "$@"
}

names=() failed=() start=$SECONDS
# step NAME COMMAND...
step() {
  local name="$1" file="$results/$1.json" began=$SECONDS
  shift
  names+=("$name")
  if [ -n "${STEPS:-}" ]; then
    [[ " $STEPS " == *" $name "* ]] || return 0
  elif "$bin/precinto-load" current "$file" 2>/dev/null; then
    echo "bench: $name is measured already"
    return 0
  fi
  echo "bench: measuring $name"
  rm -f "$file"
  "$@" "$file" || failed+=("$name")
  echo "bench: $name took $((SECONDS - began)) s"
}

step machine load machine
case "$suite" in
standard)
  step network load network
  step endorsement load endorsement
  step scale load scale --results 100000
  step feed load feed --authorizations 30000 --results 10000
  step explorer load explorer --records 10000
  step growth-10000 load growth --records 10000
  step growth-100000 load growth --records 100000
  step analytics load analytics --results 10000
  step screening load screening --results 100000
  step members load members
  step overload load overload
  step etcd load etcd
  step links load links --round-trip-ms 200 --mbit 2,20 --seconds 5
  step import load import --rows 50000
  step exchange load exchange --records 5000
  step training-set training_set 1000
  step steps single_steps
  ;;
long)
  step growth-10000 load growth --records 10000
  step growth-1000000 load growth --records 1000000
  step scale kept_scale --results 1000000
  step lag load lag --records 500000
  step import load import --rows 1000000
  step feed load feed --authorizations 100000 --results 100000
  step explorer load explorer --records 100000
  step analytics load analytics --results 100000
  step recall load recall
  step links load links
  step exchange load exchange --records 20000
  step training-set training_set 10000
  ;;
quick)
  for name in network endorsement members overload etcd; do
    step "$name" load "$name" --quick
  done
  step scale load scale --results 20000
  step feed load feed --authorizations 1000 --results 1000
  step explorer load explorer --records 4000
  step growth-2000 load growth --records 2000 --quick
  step analytics load analytics --results 10000
  step screening load screening --results 4000
  step links load links --round-trip-ms 50 --mbit 20 --seconds 2
  step import load import --rows 5000
  step exchange load exchange --records 500
  step training-set training_set 400
  step steps single_steps --quick
  ;;
esac

missing=()
for name in ${STEPS:-}; do
  [[ " ${names[*]} " == *" $name "* ]] || failed+=("$name (there is no such step)")
done
for name in "${names[@]}"; do
  [ -e "$results/$name.json" ] || missing+=("$name")
done
report() { "$bin/precinto-bench-report" --results "$results" --criterion "$CRITERION_HOME" "$@"; }
report --to "$results/BENCHMARKS.md"
echo "bench: measured for $(((SECONDS - start) / 60)) min; the figures and their targets are in $results/REPORT.md"
if [ ${#failed[@]} -gt 0 ]; then
  echo "bench: no document was changed, because these steps failed: ${failed[*]}. The same command continues with them." >&2
  exit 1
elif [ ${#missing[@]} -gt 0 ]; then
  echo "bench: no document was changed, because these steps are not measured: ${missing[*]}"
elif [ "$suite" = standard ]; then
  report
  report --document README.md
  echo "bench: renewed docs/assurance/BENCHMARKS.md and README.md"
fi
