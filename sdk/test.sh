#!/usr/bin/env bash
# Tests the libraries against the real program: the generated files, each language, and then the scenario.
#
#   test.sh          runs all of it, also after a part has failed; QUORATE_BIN is the debug build by default
#   test.sh fetch    only gets the tools and dependencies of each language
set -euo pipefail
shopt -s nullglob
sdk=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

# One after another, because several of them write to Maven's repository.
if [[ ${1:-} == fetch ]]; then
    for script in "$sdk"/*/test.sh; do "$script" fetch; done
    exit
fi

QUORATE_BIN=$(realpath "${QUORATE_BIN:-${CARGO_TARGET_DIR:-$sdk/../target}/debug/quorate}")
[[ -x $QUORATE_BIN ]] || { echo "sdk/test.sh: $QUORATE_BIN is missing; build it, or set QUORATE_BIN" >&2; exit 1; }
if ! command -v python3 >/dev/null; then
    echo "skipped: the tests of the libraries need python3"
    [[ -z ${QUORATE_SKIP_NOTHING:-} ]]
    exit
fi
scratch=$(mktemp -d) status=0 started=()
trap 'rm -rf "$scratch"' EXIT
export QUORATE_BIN QUORATE_PLAYERS=$scratch/players PYTHONDONTWRITEBYTECODE=1
mkdir "$QUORATE_PLAYERS"
part() { timeout --foreground --verbose --kill-after=30s 20m "$@" || { echo "FAILED: $*"; return 1; }; }

part python3 "$sdk/generate" --check || status=1
# The folders run side by side, and their outputs are shown one after another.
for script in "$sdk"/*/test.sh; do
    part "$script" >"$scratch/${#started[@]}.log" 2>&1 &
    started+=($!)
done
for job in "${started[@]}"; do wait "$job" || status=1; done
for number in "${!started[@]}"; do cat "$scratch/$number.log"; done
mapfile -t players < <(find -L "$QUORATE_PLAYERS" -maxdepth 1 -type f -executable | sort)
((${#players[@]} == 0)) || part python3 "$sdk/tests/drive.py" "${players[@]}" || status=1
exit "$status"
