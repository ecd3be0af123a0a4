#!/usr/bin/env bash
# Runs `make run`, the README's commands against that network, and `make test`, and prints how long each took.
set -euo pipefail
cd "$(dirname "$0")/../.."
readonly RUN_SECONDS=7200
fail() {
  echo "plain: $*" >&2
  exit 1
}

log="$(mktemp)"
start=$SECONDS
# With job control, the network gets its own process group, and reacts to SIGINT as it does to Ctrl-C.
set -m
make run > >(tee "$log") 2>&1 &
run=$!
set +m
until alias="$(grep -o 'alias precinto=.*' "$log")"; do
  kill -0 $run 2>/dev/null || fail "make run ended before the network was ready"
  [ $((SECONDS - start)) -lt $RUN_SECONDS ] || fail "the network was not ready after $RUN_SECONDS s"
  sleep 1
done
ready=$((SECONDS - start))
echo "plain: make run was ready after $ready s"

commands="$(sed -n '/try this example/,/^```$/p' README.md | sed -n 's/^\$ //p; /^    /p')"
grep -q '^precinto ' <<<"$commands" || fail "the README has no commands after 'try this example'"
bash -O expand_aliases -evo pipefail <<<"$alias"$'\n'"$commands" || fail "a command of the README failed"
echo
kill -INT -- -$run
wait $run || true

start=$SECONDS
make test
echo "plain: make run was ready after $ready s, the README's commands passed, and make test passed in $((SECONDS - start)) s"
