#!/usr/bin/env bash
# Builds the mover in a copy, with its own tests. Then moves instances from the real Flowable, Activiti and Camunda 7
# into QUORATE_BIN, and follows the manual's page.
#
#   test.sh [NAME…]    only these: flowable, activiti, camunda, postgresql, mariadb, page
#   test.sh fetch      only gets the plugins and dependencies
#
# QUORATE_RANDOM_CASES=N gives each database N instances from a new seed, and QUORATE_MOVER_SEED repeats a seed.
# QUORATE_MOVER_FILES names an empty folder in which the exports and the answers of the imports stay.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# These JVMs are short-lived, and spend much of their time on loading classes.
quick=(-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xms256m)
quick+=(-XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote)
export MAVEN_OPTS="${quick[*]} ${MAVEN_OPTS:-}"

if ! command -v mvn >/dev/null || ! command -v javac >/dev/null; then
    echo "skipped: the mover needs mvn and javac"
    [[ -z ${QUORATE_SKIP_NOTHING:-} ]]
    exit
fi
[[ ${1:-} == fetch ]] || QUORATE_BIN=$(realpath "${QUORATE_BIN:-${CARGO_TARGET_DIR:-$here/../../target}/debug/quorate}")
export QUORATE_BIN
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
root=$scratch/checkout built=$scratch/checkout/tools/mover
mkdir -p "$built" "$root/docs/operate"
tar -C "$here" --exclude=target -cf - . | tar -C "$built" -xf -

# maven FOLDER ARGUMENT…: shows the log only after a failure.
maven() {
    (cd "$1" && mvn --batch-mode --no-transfer-progress "${@:2}") >"$scratch/log" 2>&1 ||
        { cat "$scratch/log" && return 1; }
}

maven "$built/engines" -Dmdep.outputFile="$scratch/jars" \
    org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath
maven "$built" -Dmaven.compiler.failOnWarning "-DargLine=${quick[*]}" package
[[ ${1:-} != fetch ]] || exit 0
sed -En 's/.*Tests run: ([0-9]+), Failures: 0, Errors: 0, Skipped: 0$/test result: ok. \1 passed; 0 failed;/p' "$scratch/log"

cp "$here/../../docs/operate/move-in.md" "$root/docs/operate/"
path=$scratch/classes:$(<"$scratch/jars")
javac "${quick[@]/#/-J}" -Xlint:all,-path,-classfile -Werror -proc:none -encoding UTF-8 -classpath "$path" \
    -d "$scratch/classes" "$built"/engines/test/moving/*.java
java "${quick[@]}" -Dfile.encoding=UTF-8 -Droot="$root" -Dfiles="${QUORATE_MOVER_FILES:-$scratch/files}" \
    -classpath "$path" moving.Tests "$@"
