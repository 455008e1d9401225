#!/usr/bin/env bash
# Hands in the Rust player of the scenario. Cargo builds it with the tests, and runs the client's own tests.
set -euo pipefail
[[ ${1:-} != fetch && -n ${QUORATE_PLAYERS:-} ]] || exit 0

for folder in "${QUORATE_BIN%/*}" "${CARGO_TARGET_DIR:-$(dirname "${BASH_SOURCE[0]}")/../../target}/debug"; do
    [[ ! -x $folder/rust-player ]] || exec ln -s "$(realpath "$folder/rust-player")" "$QUORATE_PLAYERS/rust"
done
echo "skipped: the scenario in Rust needs \`cargo build --workspace --bin rust-player\`"
[[ -z ${QUORATE_SKIP_NOTHING:-} ]]
