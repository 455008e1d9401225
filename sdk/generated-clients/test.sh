#!/usr/bin/env bash
# Generates a client in each language from the program's OpenAPI document, with the public generators and
# their defaults. Then it compiles the client as it comes, and runs an approval with it.
#
#   test.sh          QUORATE_BIN names the program
#   test.sh fetch    only gets the generators, and what their clients need
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

generator=org.openapitools:openapi-generator-cli:7.27.0
# What the generated pom.xml and requirements.txt name.
jars='com.squareup.okhttp3:logging-interceptor:4.12.0 com.google.code.gson:gson:2.10.1 io.gsonfire:gson-fire:1.9.0
      com.google.code.findbugs:jsr305:3.0.2 jakarta.annotation:jakarta.annotation-api:1.3.5
      org.apache.commons:commons-lang3:3.18.0 org.openapitools:jackson-databind-nullable:0.2.13
      jakarta.ws.rs:jakarta.ws.rs-api:2.1.6'
wheels='pydantic==2.14.4 urllib3==2.8.1 python-dateutil==4.0.0'
modules='openapi-typescript@7.13.0 openapi-fetch@0.17.0 typescript@5.9.3 @typescript/native@npm:typescript@7.1.2 @types/node@26.6.13'
home=${QUORATE_CACHE:-$HOME/.cache/quorate}/generated-clients-$(cksum <<<"$generator $jars $wheels $modules" | cut -d' ' -f1)
quick=(-XX:TieredStopAtLevel=1 -XX:+UseSerialGC)
declare -A tools=([java]='mvn javac' [python]='mvn python3' [typescript]=npm)

maven() { MAVEN_OPTS=${quick[*]} mvn --batch-mode --quiet -DoutputDirectory=. "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:$1" "${@:2}"; }
fetch_generator() { maven copy -Dartifact=$generator; }
fetch_java() {
    {
        echo '<project><modelVersion>4.0.0</modelVersion><groupId>quorate</groupId><artifactId>clients</artifactId><version>1</version><dependencies>'
        printf '<dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version></dependency>\n' ${jars//:/ }
        echo '</dependencies></project>'
    } >pom.xml
    maven copy-dependencies
}
fetch_python() { python3 -m venv . && bin/pip install --quiet --disable-pip-version-check $wheels; }
fetch_typescript() { npm install --prefix . --silent --ignore-scripts --no-audit --no-fund $modules; }
fetch() {
    [[ $1 != java && $1 != python ]] || fetch generator
    [[ ! -f $home/$1/complete ]] || return 0
    mkdir -p "$home/$1"
    (cd "$home/$1" && "fetch_$1")
    touch "$home/$1/complete"
}

generate() {
    java "${quick[@]}" -jar "$home"/generator/*.jar generate --generator-name "$1" --input-spec ../openapi.json \
        --global-property apiTests=false,modelTests=false,apiDocs=false,modelDocs=false >log 2>&1 || { tail -n 30 log; return 1; }
}
run_java() {
    generate java
    find src/main/java -name '*.java' >sources
    javac "${quick[@]/#/-J}" -nowarn -proc:none -encoding UTF-8 -d classes -cp "$home/java/*" @sources "$here/tests/Approval.java"
    java "${quick[@]}" -cp "classes:$home/java/*" Approval "$@"
}
run_python() {
    generate python
    PYTHONPATH=. "$home/python/bin/python" "$here/tests/approval.py" "$@"
}
run_typescript() {
    ln -s "$home/typescript/node_modules" .
    cp "$here/tests/approval.mts" .
    node_modules/.bin/openapi-typescript ../openapi.json --output schema.d.mts >/dev/null
    node_modules/@typescript/native/bin/tsc --strict --module nodenext --target es2026 --types node approval.mts
    node approval.mjs "$@"
}

languages=()
for language in java python typescript; do
    missing=$(for tool in ${tools[$language]}; do command -v "$tool" >/dev/null || echo "$tool"; done | xargs)
    if [[ -z $missing ]]; then
        fetch "$language"
        languages+=("$language")
    else
        echo "skipped: the generated client in $language needs $missing"
        [[ -z ${QUORATE_SKIP_NOTHING:-} ]]
    fi
done
[[ ${1:-} != fetch ]] || exit 0

scratch=$(mktemp -d)
mkfifo "$scratch/greeting"
"${QUORATE_BIN:?name the program quorate}" dev --empty --port 0 --data "$scratch/data" >"$scratch/greeting" &
node=$!
trap 'kill "$node" && wait "$node"; rm -rf "$scratch"' EXIT
exec 3<"$scratch/greeting"
endpoint=$(sed -En '/^REST/ { s|^REST +(http://[^/]+).*|\1|p; q; }' <&3)
curl --silent --show-error --fail --noproxy '*' "$endpoint/v1/openapi.json" >"$scratch/openapi.json"

failed=0
for language in "${languages[@]}"; do
    mkdir "$scratch/$language"
    # Inside a condition, a failing command would not end the subshell.
    set +e
    (set -e && cd "$scratch/$language"; "run_$language" "$endpoint" "$here/tests/approval.bpmn")
    status=$?
    set -e
    ((status == 0)) || { echo "FAILED: the generated client in $language"; failed=$((failed + 1)); }
done
echo "test result: $( ((failed)) && echo FAILED || echo ok). $((${#languages[@]} - failed)) passed; $failed failed;"
((failed == 0))
