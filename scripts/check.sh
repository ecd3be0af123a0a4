#!/usr/bin/env bash
# The quick check before a commit: formatting, lint, and the tests that start no network of nodes.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/progress.sh
. scripts/progress.sh
scripts/setup.sh lint ops python tests typescript
# shellcheck source=scripts/env.sh
. scripts/env.sh
# shellcheck source=scripts/skips.sh
. scripts/skips.sh
# shellcheck source=scripts/stages.sh
. scripts/stages.sh

run_stages 2 rust lint python_without_network typescript house doctests
report_skips
