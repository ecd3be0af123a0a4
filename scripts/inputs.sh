# Sourced by stages.sh: the files that each stage reads, and whether they changed since the stage last passed.
# shellcheck shell=bash

# Every stage depends on every file, except on these. A new kind of file therefore runs all stages.
readonly DOCS='docs/.*|.*\.md' WEB='explorer/.*|sdk/typescript/.*' PYTHON='sdk/python/.*|examples/.*'
readonly OTHER_PYTHON='tests/(ageing|clients|compat|deployment|failover|plain|security)/.*'
readonly OPTIONAL_INPUTS="$DOCS|$WEB|$PYTHON|$OTHER_PYTHON"

# The optional inputs of each stage, as regular expressions for whole paths.
declare -rA STAGE_INPUTS=(
  [cluster]='docs/operating/METRICS.md|examples/(contract/.*|korean-declarations/mapping.toml|webhook-receiver/.*)'
  [compatibility]='tests/compat/.*|sdk/python/(src/.*|requirements-dev.txt)'
  [explorer]="$WEB|docs/README.md|docs/guides/.*|docs/integrating/ERRORS.md|docs/reference/IMPORTS.md|docs/using/IMPORT.md"
  [generated_requests]='tests/security/.*|docs/assurance/ROLES.md'
  [house]='.*'
  [lint]='.*'
  [manual]="$PYTHON|README.md|docs/TOUR.md|docs/using/AEO.md|docs/internals/CONTRACTS.md|docs/integrating/.*"
  [python]="$PYTHON|docs/integrating/FEED.md|docs/using/OWN-MODELS.md|tests/compat/75f83027/.*|sdk/typescript/src/.*|explorer/package-lock.json"
  [python_without_network]="$PYTHON"
  [rust]='examples/contract/.*|tests/compat/.*/network.tar.xz|README.md|docs/assurance/BENCHMARKS.md|docs/integrating/ERRORS.md|docs/reference/API.md|docs/operating/(CONFIGURATION|OPERATIONS).md|docs/using/(CLI|IMPORT|RECORDS).md'
  [training]='sdk/python/.*'
  [typescript]='sdk/typescript/.*'
)

# The digest of each stage's inputs at its last pass.
readonly PASSED="$CARGO_TARGET_DIR/passed"

# Prints the SHA-256 and the path of each file that git does not ignore. Fails outside a git checkout.
list_files() {
  [ -e .git ] || return 1
  git ls-files -z --cached --others --exclude-standard | LC_ALL=C sort -zu |
    while IFS= read -rd '' file; do [ ! -f "$file" ] || printf '%s\0' "$file"; done |
    xargs -0 sha256sum -- | tr -s ' '
}

# inputs_digest STAGE FILES
# Prints the digest of the stage's inputs among FILES, the output of list_files.
inputs_digest() {
  {
    echo "${PROPTEST_RNG_SEED:-} ${PRECINTO_DATA:-}"
    sed -En "\#^\S+ (${STAGE_INPUTS[$1]:-})\$#{p;d}; \#^\S+ ($OPTIONAL_INPUTS)\$#!p" <<<"$2"
  } | sha256sum
}

# is_unchanged STAGE FILES
is_unchanged() { [ "$(cat "$PASSED/$1" 2>/dev/null)" = "$(inputs_digest "$@")" ]; }

# record_pass STAGE FILES
# FILES is from before the build. An input that changed since then leaves no record, because the stage may have read either version.
record_pass() {
  local now digest
  now="$(list_files)" || return 0
  digest="$(inputs_digest "$@")"
  [ "$digest" = "$(inputs_digest "$1" "$now")" ] || return 0
  mkdir -p "$PASSED"
  echo "$digest" >"$PASSED/$1"
}
