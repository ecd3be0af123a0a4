#!/usr/bin/env bash
# Checks ops/docker/Dockerfile without a Docker engine. Every copied source must exist, and every directory with
# workspace members must be copied. Only scripts/setup.sh may install build dependencies. The packages of the runtime
# image must exist in Debian 12.
set -euo pipefail
cd "$(dirname "$0")/.."
readonly FILE=ops/docker/Dockerfile
failed=0
complain() {
  printf 'lint-docker: %s\n' "$*" >&2
  failed=1
}

# Prints the Dockerfile's instructions, with continuation lines joined and comments removed.
instructions() { sed -e '/^ *#/d' "$FILE" | sed -e ':a' -e '/\\$/N; s/\\\n//; ta'; }

copied=()
while read -r _ arguments; do
  case "$arguments" in --from=*) continue ;; esac
  read -ra words <<<"$arguments"
  for source in "${words[@]:0:${#words[@]}-1}"; do
    [ -e "$source" ] || complain "copies $source, which does not exist"
    copied+=("$source")
  done
done < <(instructions | grep '^COPY ')

for member in $(sed -n '/^members = \[/,/^\]/s/^ *"\([^/"]*\).*/\1/p' Cargo.toml | sort -u) contracts scripts; do
  grep -qx "$member" < <(printf '%s\n' "${copied[@]}") || complain "does not copy $member"
done

# Every copied path must be tracked by git, or a clean clone would lack it.
for source in "${copied[@]}"; do
  [ -n "$(git ls-files -- "$source" | head -n 1)" ] || complain "copies $source, which is not committed"
done

build="$(instructions | sed '/^FROM debian/,$d')"
grep -q 'apt-get' <<<"$build" && complain "the build stage installs packages directly: list them in scripts/setup.sh"
grep -q '^RUN scripts/setup.sh' <<<"$build" || complain "the build stage does not run scripts/setup.sh"

rust="$(sed -n 's/^rust-version = "\(.*\)"/\1/p' Cargo.toml)"
grep -q "^FROM rust:$rust-" "$FILE" || complain "does not build with rust $rust, which Cargo.toml requires"

# Check the packages that the runtime image installs.
for package in $(instructions | sed '1,/^FROM debian/d' | grep -o 'apt-get install[^&]*' | tr ' ' '\n' | grep -Ev '^(apt-get|install|-.*|)$'); do
  policy="$(apt-cache policy "$package" 2>/dev/null || true)"
  if grep -q 'Candidate: [0-9]' <<<"$policy"; then continue; fi
  if grep -qs '^VERSION_ID="12"' /etc/os-release && compgen -G '/var/lib/apt/lists/*_Packages*' >/dev/null; then
    complain "installs $package, which Debian 12 does not have"
  fi
done

for needed in '^USER ' '^HEALTHCHECK ' '^STOPSIGNAL SIGTERM' ' ca-certificates ' '^ENV PRECINTO_HEALTH=.*/livez$'; do
  grep -Eq "$needed" < <(instructions | sed '1,/^FROM debian/d') || complain "the image lacks $needed"
done
[ "$failed" -eq 0 ] && echo "lint-docker: $FILE is consistent with the repository"
exit "$failed"
