#!/usr/bin/env bash
# Builds explorer/dist with the manual, which the binary embeds. Unchanged sources are not built again, so that Cargo does not recompile.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/npm.sh
. scripts/npm.sh
install_packages sdk/typescript
install_packages explorer

readonly STAMP=explorer/node_modules/built-from
sources=(explorer/{build.ts,locales,manual,package-lock.json,public,src} sdk/typescript/{package-lock.json,page,src} schemas/{codes,declaration,records})
mapfile -t -O ${#sources[@]} sources <explorer/manual/sources.txt
wanted="$(find "${sources[@]}" -type f ! -name schema.d.ts -print0 | sort -z | xargs -0 sha256sum | sha256sum)"
[ ! -e explorer/dist/index.html ] || [ "$(cat "$STAMP" 2>/dev/null)" != "$wanted" ] || exit 0
npm --prefix sdk/typescript run --silent build
npm --prefix explorer run --silent build
printf '%s\n' "$wanted" >"$STAMP"
