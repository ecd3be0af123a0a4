# Sourced first by test.sh and check.sh: prints the current activities at a fixed interval, until the script ends.
# shellcheck shell=bash

# The stages' logs. The directory `running` has a file for each current activity.
logs="$(mktemp -d)"
mkdir "$logs/running"
touch "$logs/running/set-up"

# The process waits on an empty pipe, which closes when the script ends. A `sleep` would outlast the script.
# shellcheck disable=SC2034 # The descriptor only has to stay open.
exec {progress}> >(
  trap 'rm -rf "$logs"' EXIT
  while read -rt "${PROGRESS_SECONDS:-60}" || { [ $? -gt 128 ] && kill -0 $$ 2>/dev/null; }; do
    printf 'test: after %s min, running: %s\n' $((SECONDS / 60)) "$(ls "$logs/running" | xargs)"
  done
)
