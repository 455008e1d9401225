#!/usr/bin/env bash
# Tests the console that is packed into the program: its types, then its pages in a real browser.
# `make test` calls it. What can't run on this machine says "skipped".
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

skip() {
    echo "skipped: $1; \`.ci/setup --all\` installs it" >&2
    [[ -z ${QUORATE_SKIP_NOTHING:-} ]] || exit 1
    exit 0
}

(($(node -p 'parseInt(process.versions.node)' 2>/dev/null || echo 0) >= 20)) || skip 'the tests of the console need Node 20'
npm run --silent check
command -v "${CHROMIUM:-chromium}" >/dev/null || skip 'the tests of the pages need Chromium'
node --test --test-concurrency=1 --test-timeout=300000 --test-reporter=spec tests/*.test.js
