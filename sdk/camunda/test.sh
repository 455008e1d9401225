#!/usr/bin/env bash
# Tests the routes of Camunda 8 and 7 against the program in QUORATE_BIN, with Camunda's own clients.
#
#   test.sh [NAME…]   runs all tests, or those of these modules or classes
#   test.sh fetch     only gets the clients
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
clients=$here/../../cluster-tests/clients/run.sh

if [[ ${1:-} == fetch ]]; then
    for language in java8 node java7 node7 python7; do "$clients" fetch "$language"; done
    exit
fi
if ! command -v python3 >/dev/null; then
    echo "skipped: the tests of Camunda's routes need python3"
    [[ -z ${QUORATE_SKIP_NOTHING:-} ]]
    exit
fi
QUORATE_BIN=$(realpath "${QUORATE_BIN:?name the program to test}")
export QUORATE_BIN PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$here/../tests
exec python3 "$here/tests/main.py" "$@"
