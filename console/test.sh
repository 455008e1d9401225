#!/usr/bin/env bash
# Tests the console that is packed into the program: its types, then its pages in a real browser.
# `make test` calls it. What can't run on this machine gets a line that begins with "skipped:".
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

skip() {
    if [[ -n ${QUORATE_SKIP_NOTHING:-} ]]; then
        echo "QUORATE_SKIP_NOTHING is set, but $1" >&2
        exit 1
    fi
    echo "skipped: $1" >&2
}

found=$(node --version 2>/dev/null || echo none)
if ! [[ $found =~ ^v([0-9]+) ]] || ((BASH_REMATCH[1] < 26)); then
    skip "Node 26 or newer is missing for all tests of the console (found: $found); get it from https://nodejs.org"
    exit 0
fi

status=0
npm run --silent check || status=1

files=(tests/*.test.js)
if ! command -v "${CHROMIUM:-chromium}" >/dev/null; then
    files=(tests/designer-{draft,file,merge}.test.js tests/{shipped-models,stand-ins}.test.js)
    skip 'Chromium is missing for the tests of the pages; `.ci/setup --all` installs it, or CHROMIUM names it'
fi
# Each file has its own servers and its own browser.
node --test --test-concurrency=2 --test-timeout=600000 --test-reporter=spec "${files[@]}" || status=1
exit "$status"
