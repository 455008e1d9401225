#!/usr/bin/env bash
# Packs the library, installs it outside the checkout, and runs its tests, its example and the code of its page there.
#
#   test.sh          needs QUORATE_BIN; leaves a player of the scenario in QUORATE_PLAYERS, if that is set
#   test.sh fetch    only gets the compiler, and Express for the tests
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
export QUORATE_ROOT=$here/../..

if ! command -v npm >/dev/null || ! command -v openssl >/dev/null ||
    ! node -e 'process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)'; then
    echo "skipped: the tests of the TypeScript library need Node 26 or newer, npm and openssl"
    [[ -z ${QUORATE_SKIP_NOTHING:-} ]]
    exit
fi
quietly=(--silent --ignore-scripts --no-audit --no-fund)
tools=${QUORATE_CACHE:-$HOME/.cache/quorate}/typescript-$(cksum <"$here/package-lock.json" | cut -d' ' -f1)
if [[ ! -f $tools/complete ]]; then
    mkdir -p "$tools" && cp "$here"/package{,-lock}.json "$tools/"
    (cd "$tools" && npm ci "${quietly[@]}" && touch complete)
fi
[[ ${1:-} != fetch ]] || exit 0

QUORATE_BIN=$(realpath "${QUORATE_BIN:?name the program quorate}")
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
# Both folders find the tools here, above them.
ln -s "$tools/node_modules" "$scratch/node_modules"
PATH=$tools/node_modules/.bin:$PATH
mkdir -p "$scratch/sdk/typescript" "$scratch/user"

cp -r "$here"/{src,package.json,tsconfig.json,README.md} "$scratch/sdk/typescript/"
cp "$QUORATE_ROOT/LICENSE" "$scratch/"
cd "$scratch/sdk/typescript"
npm pack --loglevel=error --pack-destination "$scratch"

cd "$scratch/user"
echo '{"private": true}' >package.json
npm install "${quietly[@]}" --offline "$scratch"/quorate-*.tgz
cp -r "$here/tests" "$here"/example/* .
# Each block of the page names its file in its first line.
awk '/^```/ { inside = $0 == "```ts"; file = ""; next } inside { if (!file) file = $2; print >file }' \
    "$QUORATE_ROOT/sdk/typescript/README.md"
tsc --strict --module nodenext --target es2026 --lib es2026 --types node --skipLibCheck ./*.mts tests/types.?ts

if [[ -n ${QUORATE_PLAYERS:-} ]]; then
    mkdir "$QUORATE_PLAYERS/typescript.d" && cp -r node_modules tests/player.mjs "$QUORATE_PLAYERS/typescript.d/"
    printf '#!/bin/sh\nexec node "$0.d/player.mjs"\n' >"$QUORATE_PLAYERS/typescript"
    chmod +x "$QUORATE_PLAYERS/typescript"
fi
export QUORATE_BIN HANDLER_SECRET='a secret of both'
node --test --test-reporter=spec expense.test.mjs tests/*.test.mjs
