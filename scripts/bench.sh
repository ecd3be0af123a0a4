#!/usr/bin/env bash
# Measures everything that docs/assurance/BENCHMARKS.md shows, on this machine, built with optimization.
#
#   BENCH_SIZES="10000 100000"   records of the growth runs; by default also 1000000
#   QUICK=1                      a short form that shows that it works; docs/assurance/BENCHMARKS.md stays as it is
set -euo pipefail
cd "$(dirname "$0")/.."
scripts/setup.sh chaos bench
# shellcheck source=scripts/env.sh
. scripts/env.sh

quick=() links=() given=20000 pooled=100000 lagged=500000 scaled=1000000
if [ "${QUICK:-0}" != 0 ]; then
  quick=(--quick) links=(--round-trip-ms 50 --mbit 20 --seconds 2) given=500 pooled=4000 lagged=10000 scaled=20000
fi
sizes="${BENCH_SIZES:-10000 100000 1000000}"
[ ${#quick[@]} -eq 0 ] || sizes=2000

bench="$CARGO_TARGET_DIR/bench"
results="$bench/results"
criterion="$CARGO_TARGET_DIR/criterion"

scripts/build-contracts.sh
scripts/build-explorer.sh
# Of the whole workspace, here and below: with some of its packages, dependencies have other features and
# are compiled again.
cargo build --release --workspace --bin precinto --bin precinto-load --bin precinto-news --bin precinto-bench-report

# Figures of an earlier run must not stand beside those of this one.
rm -rf "$results" "$bench/tmp" "$criterion"
mkdir -p "$results" "$bench/tmp"
# Networks belong on a disk; /tmp may be memory.
export TMPDIR="$bench/tmp"
load() { "$CARGO_TARGET_DIR/release/precinto-load" "$@"; }

load machine --out "$results/machine.json"
cat "$results/machine.json"
echo
if [ -d benches/steps ]; then
  cargo bench --workspace --bench '*' -- "${quick[@]}"
fi
load network "${quick[@]}" --out "$results/network.json"
load endorsement "${quick[@]}" --out "$results/endorsement.json"
load overload "${quick[@]}" --out "$results/overload.json"
load members "${quick[@]}" --out "$results/members.json"
# This measurement needs etcd. The other tables do not depend on it.
load etcd "${quick[@]}" --out "$results/etcd.json" || echo "bench: etcd was NOT measured" >&2
# This measurement needs user namespaces. The other tables do not depend on it.
load links "${links[@]}" --out "$results/links.json" || echo "bench: slow links were NOT measured" >&2
load import --rows "$((pooled * 10))" --out "$results/import.json"
load exchange --records "$given" --out "$results/exchange.json"
load analytics --results "$pooled" --out "$results/analytics.json"
load explorer --records "$pooled" --out "$results/explorer.json"
load feed --authorizations "$pooled" --results "$pooled" --out "$results/feed.json"
PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=sdk/python/src "$(scripts/python.sh --venv | tail -n 1)/bin/python" \
  sdk/python/tests/measure_library.py --images "$((pooled / 10))" \
  --program "$CARGO_TARGET_DIR/release/precinto" --out "$results/training-set.json"
for records in $sizes; do
  load growth --records "$records" "${quick[@]}" --out "$results/growth-$records.json"
done
load lag --records "$lagged" --out "$results/lag.json"
load scale --results "$scaled" --out "$results/scale.json"

to=docs/assurance/BENCHMARKS.md
[ ${#quick[@]} -eq 0 ] || to="$results/BENCHMARKS.md"
"$CARGO_TARGET_DIR/release/precinto-bench-report" --results "$results" --criterion "$criterion" --to "$to"
echo "bench: the tables are in $to"
