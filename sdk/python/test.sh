#!/usr/bin/env bash
# Builds the wheel, installs it outside the checkout, and tests it there against QUORATE_BIN.
#
#   test.sh [ARGUMENT OF PYTEST…]
#   test.sh fetch    only gets the tools
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
packages=('httpcore[asyncio]==1.0.9' flit_core==4.2.0 pytest==9.2.0 uvicorn==0.59.1)
tools=${QUORATE_CACHE:-$HOME/.cache/quorate}/sdk-python-$(cksum <<<"${packages[*]} $(python3 --version)" | cut -d' ' -f1)

if ! python3 -c 'import sys, ensurepip; assert sys.version_info >= (3, 15)' 2>/dev/null; then
    echo "skipped: the Python library needs Python 3.15 or newer, with venv"
    [[ -z ${QUORATE_SKIP_NOTHING:-} ]]
    exit
fi
if [[ ! -f $tools/complete ]]; then
    python3 -m venv "$tools"
    "$tools/bin/pip" install --quiet --disable-pip-version-check "${packages[@]}"
    touch "$tools/complete"
fi
[[ ${1:-} != fetch ]] || exit 0

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
installed=${QUORATE_PLAYERS:-$scratch}/python.d
pip() { "$tools/bin/pip" --quiet --disable-pip-version-check --no-cache-dir "$@" --no-index --no-deps; }
export PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$installed
pip wheel --no-build-isolation --wheel-dir "$scratch" "$here"
pip install --target "$installed" "$scratch"/quorate-*.whl

if [[ -n ${QUORATE_PLAYERS:-} ]]; then
    for mode in sync async; do
        printf '#!/usr/bin/env bash\nPYTHONPATH=%q exec %q %q %s\n' \
            "$installed" "$tools/bin/python" "$here/tests/player.py" $mode >"$QUORATE_PLAYERS/python-$mode"
        chmod +x "$QUORATE_PLAYERS/python-$mode"
    done
fi

cd "$scratch"
status=0
"$tools/bin/pytest" --quiet -p no:cacheprovider -p no:anyio "$here/tests" "$@" | tee said || status=$?
count() { tail -n 1 said | grep -Eo "[0-9]+ ($1)" | awk '{ sum += $1 } END { print sum + 0 }' || true; }
echo "test result: Python. $(count passed) passed; $(count 'failed|error') failed;"
exit "$status"
