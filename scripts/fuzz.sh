#!/usr/bin/env bash
# Fuzz one target, or all targets in sequence, for MINUTES each (docs/internals/FUZZING.md):
#   scripts/fuzz.sh TARGET MINUTES
#   scripts/fuzz.sh --all MINUTES
# Failing inputs are saved in fuzz/artifacts/<target>/. New inputs are stored outside the clone;
# --keep TARGET adds the smallest set of them with the same coverage to the corpus.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/env.sh
. scripts/env.sh

usage() {
  sed -n '2,6s/^# \?//p' "$0" >&2
  echo "targets: $(targets | tr '\n' ' ')" >&2
  exit 2
}

targets() { for file in fuzz/fuzz_targets/*.rs; do basename "$file" .rs; done; }

if ! cargo fuzz --version >/dev/null 2>&1 || ! grep -q '^nightly' < <(rustup toolchain list); then
  cat >&2 <<'EOF'
fuzz: cargo-fuzz and the nightly compiler are needed:
  cargo install cargo-fuzz
  rustup toolchain install nightly --profile minimal
EOF
  exit 1
fi

# New inputs are stored beside the builds. Only --keep adds them to the corpus in the clone.
found="$CARGO_TARGET_DIR/fuzz"
# Instrumented code has its own build directory, but uses the normal WASM modules to compare the contracts with.
contracts="$CARGO_TARGET_DIR/contracts"
instrumented="$CARGO_TARGET_DIR/instrumented"

# No sanitizer is used: the project has almost no unsafe code, and wasmtime handles signals itself.
fuzz() {
  local command="$1" target="$2"
  shift 2
  CARGO_TARGET_DIR="$instrumented" nice -n 19 cargo +nightly fuzz "$command" --sanitizer none "$target" "$@"
}

prepare() {
  scripts/build-contracts.sh
  mkdir -p "$instrumented"
  ln -sfn "$contracts" "$instrumented/contracts"
}

run() {
  local target="$1" minutes="$2"
  mkdir -p "$found/$target"
  printf 'fuzz: %s for %s minutes\n' "$target" "$minutes"
  local corpora=("$found/$target") growth=100
  # A target that generates another target's inputs has no corpus. libFuzzer would start with inputs that are too short
  # to be useful, and allow longer ones only after thousands of slow runs.
  if [ -d "fuzz/corpus/$target" ]; then corpora+=("fuzz/corpus/$target"); else growth=0; fi
  fuzz run "$target" "${corpora[@]}" -- -len_control="$growth" \
    -max_total_time=$((minutes * 60)) -timeout=20 -rss_limit_mb=3072 -max_len=16384 \
    -print_final_stats=1
}

keep() {
  local target="$1"
  fuzz run "$target" "fuzz/corpus/$target" "$found/$target" -- -merge=1 -max_len=4096
}

case "${1:-}" in
  --all)
    [ $# -eq 2 ] || usage
    prepare
    failed=()
    for target in $(targets); do run "$target" "$2" || failed+=("$target"); done
    [ ${#failed[@]} -eq 0 ] || { echo "fuzz: failed targets: ${failed[*]}" >&2; exit 1; }
    ;;
  --keep)
    [ $# -eq 2 ] || usage
    prepare
    keep "$2"
    ;;
  *)
    [ $# -eq 2 ] && [ -e "fuzz/fuzz_targets/$1.rs" ] || usage
    prepare
    run "$1" "$2"
    ;;
esac
