#!/usr/bin/env bash
# Sends generated valid and invalid requests to a real network, with a token of each role. Fails on a server error, or
# on a response whose status, content type or schema is not in the OpenAPI document. Needs the binaries and contracts
# (scripts/test.sh builds them).
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=scripts/env.sh
. scripts/env.sh

# With this limit, all roles together take about a minute.
readonly SECONDS_PER_ROLE=12
# This address avoids the development network, and the cluster tests, which use 127.<pid>.
readonly ADDRESS=127.254.254.1
readonly API="http://$ADDRESS:8701"
readonly READY_SECONDS=300
# A step that hangs must fail the stage with its log.
readonly STEP_SECONDS=300
readonly CHECKS=not_a_server_error,status_code_conformance,content_type_conformance,response_schema_conformance
readonly SEED="${PROPTEST_RNG_SEED:-1}"
readonly ROLES=(officer analyst supervisor auditor admin)

requirements=tests/security/requirements.txt
venv="${XDG_CACHE_HOME:-$HOME/.cache}/precinto/schemathesis-$(sha256sum <"$requirements" | cut -c1-16)"

scripts/setup.sh python
if [ ! -e "$venv/complete" ]; then
  rm -rf "$venv"
  python3 -m venv "$venv"
  "$venv/bin/pip" --quiet --disable-pip-version-check install --no-deps --requirement "$requirements"
  touch "$venv/complete"
fi

work="$(mktemp -d)"
network_pid=
finish() {
  local status=$?
  if [ -n "$network_pid" ]; then
    kill "$network_pid" 2>/dev/null && wait "$network_pid" || true
  fi
  if [ $status -eq 0 ]; then rm -rf "$work"; else echo "schemathesis: network and reports are kept in $work" >&2; fi
}
trap finish EXIT

sed "s/127\.0\.0\.1/$ADDRESS/" network-configs/dev.toml >"$work/network.toml"
export PRECINTO_TEST_MODULES="$CARGO_TARGET_DIR/test-modules"
"$CARGO_TARGET_DIR/debug/precinto" network run --config "$work/network.toml" \
  --contracts "$CARGO_TARGET_DIR/contracts" --dir "$work/network" \
  --samples >"$work/network.log" 2>&1 &
network_pid=$!
token() { cat "$work/network/nodes/1/tokens/$1"; }
for ((waited = 0; ; waited++)); do
  grep -q '^The network is running' "$work/network.log" && break
  if [ $waited -ge $READY_SECONDS ] || ! kill -0 "$network_pid" 2>/dev/null; then
    cat "$work/network.log" >&2
    exit 1
  fi
  sleep 1
done

# Check the table of roles and the audit trail first, because generated requests change the accounts.
for script in roles trail; do
  timeout --verbose $STEP_SECONDS python3 -B "tests/security/$script.py" "$API" "$work/network/nodes/1"
done

# Use the document that the node serves, not the copy in schemas/. The event stream is excluded, because it never ends.
curl --silent --show-error --fail --max-time $STEP_SECONDS -H "Authorization: Bearer $(token officer)" \
  "$API/v1/openapi.json" >"$work/openapi.json"
# During an election a node answers 503, as documented.
cat >"$work/schemathesis.toml" <<'TOML'
[checks.not_a_server_error]
expected-statuses = ["2xx", "3xx", "4xx", "503"]
TOML
# Python 3.11.2 can deadlock while it finalizes the threads of Hypothesis (CPython issue 102126), so the process exits
# without finalizing. Debian's build of that version has the fix.
readonly PROGRAM='
import os, sys
from schemathesis.cli import schemathesis
try:
    schemathesis()
except SystemExit as ended:
    sys.stdout.flush()
    os._exit(1 if ended.code else 0)
'
for role in "${ROLES[@]}"; do
  printf 'schemathesis: as %s, seed %s\n' "$role" "$SEED"
  if ! (cd "$work" && timeout --verbose $STEP_SECONDS "$venv/bin/python" -c "$PROGRAM" run openapi.json --url "$API" \
    --header "Authorization: Bearer $(token "$role")" --exclude-operation-id follow_events \
    --checks "$CHECKS" --phases examples,coverage,fuzzing --max-examples 50 --seed "$SEED" \
    --max-time "$SECONDS_PER_ROLE" --warnings off --no-color >"$work/$role.log" 2>&1); then
    cat "$work/$role.log" >&2
    exit 1
  fi
  grep -E 'generated|Tested' "$work/$role.log"
done
# Check that no request has stopped a node, or damaged its accounts or its audit trail.
curl --silent --show-error --fail --max-time 60 --retry "$READY_SECONDS" --retry-max-time "$READY_SECONDS" --retry-delay 1 \
  "$API/readyz" >/dev/null
"$CARGO_TARGET_DIR/debug/precinto" audit verify "$work"/network/nodes/1/audit/trail-*.jsonl
