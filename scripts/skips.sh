# Sourced by test.sh and lint.sh: collects the checks that this machine cannot run, and lists them at the end.
# A check reports a skip as a line "SUITE:NAME<tab>REASON" in the file $PRECINTO_SKIPS.
# shellcheck shell=bash

PRECINTO_SKIPS="$(mktemp)"
export PRECINTO_SKIPS
trap 'rm -f "$PRECINTO_SKIPS"' EXIT

skip() { printf '%s\t%s\n' "$1" "$2" >>"$PRECINTO_SKIPS"; }

# Prints the skips. Where CI is set, fails for each one that no pattern of .ci/allowed-skips matches.
report_skips() {
  local name reason status=0
  printf 'skipped checks: %s\n' "$(sort -u "$PRECINTO_SKIPS" | wc -l)"
  while IFS=$'\t' read -r name reason; do
    printf '  SKIPPED %s: %s\n' "$name" "$reason"
    if [ -n "${CI:-}" ] && ! grep -qxEf <(grep -Ev '^(#|$)' .ci/allowed-skips) <<<"$name"; then
      printf 'CI does not allow skipping %s\n' "$name" >&2
      status=1
    fi
  done < <(sort -u "$PRECINTO_SKIPS")
  return $status
}
