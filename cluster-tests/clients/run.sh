#!/usr/bin/env bash
# Runs programs that use the real clients of Zeebe. LANGUAGE is python, node, java or go;
# or s3, which is Python with a server of S3; or otlp, which is Python with the protocol of OpenTelemetry;
# or java8, java7, node7 or python7, which have the REST clients of Camunda 8 and 7;
# or node_apps or java_apps, which have the SDKs of Feishu, DingTalk and WeCom.
#
#   run.sh fetch LANGUAGE        gets its client, unless it is there
#   run.sh lacks LANGUAGE        prints what is missing, if the language or its client is
#   run.sh path LANGUAGE         prints the folder of its client
#   run.sh run LANGUAGE FILE …   runs a program
set -euo pipefail

language=$2
case $language in
python) tool=python3 packages='pyzeebe==4.7.0 aiosmtpd==1.4.6' client='the Python package pyzeebe (with aiosmtpd)' ;;
s3) tool=python3 packages='moto[server]==5.2.7' client='the Python package moto' ;;
otlp) tool=python3 packages='opentelemetry-proto==1.46.2 grpcio==1.86.1' client='the Python package opentelemetry-proto (with grpcio)' ;;
node) tool=npm packages='@camunda8/sdk@8.8.13 tsx@4.23.18 oidc-provider@9.17.0' client='the npm package @camunda8/sdk (with tsx and oidc-provider)' ;;
java) tool=mvn packages='io.camunda:zeebe-client-java:8.7.26' client='the Java library zeebe-client-java' ;;
java8) tool=mvn packages='io.camunda:camunda-client-java:8.9.0' client='the Java library camunda-client-java' ;;
java7) tool=mvn packages='org.camunda.bpm:camunda-external-task-client:7.24.0 jakarta.xml.bind:jakarta.xml.bind-api:4.0.6' client='the Java library camunda-external-task-client' ;;
node7) tool=npm packages='camunda-external-task-client-js@3.1.0' client='the npm package camunda-external-task-client-js' ;;
python7) tool=python3 packages='camunda-external-task-client-python3==4.5.0 pydantic==2.14.4' client='the Python package camunda-external-task-client-python3 (with pydantic)' ;;
node_apps) tool=npm packages='@larksuiteoapi/node-sdk@1.78.0 @wecom/crypto@1.0.1' client='the npm package @larksuiteoapi/node-sdk (with @wecom/crypto)' ;;
java_apps) tool=mvn packages='com.aliyun:dingtalk:2.2.43 com.aliyun:alibaba-dingtalk-service-sdk:2.0.0 com.github.binarywang:weixin-java-cp:4.7.7-20250904.091948' client='the Java libraries of DingTalk (with weixin-java-cp)' ;;
go) tool=go packages='github.com/camunda/zeebe/clients/go/v8/pkg/zbc@v8.3.0' client='the Go module of the Zeebe client' ;;
*) echo "run.sh: unknown language $language" >&2; exit 2 ;;
esac
home=${QUORATE_CACHE:-$HOME/.cache/quorate}/$language-$(cksum <<<"$packages" | cut -d' ' -f1)

fetch_python() { python3 -m venv . && bin/pip install --quiet --disable-pip-version-check $packages; }
fetch_s3() { fetch_python; }
fetch_otlp() { fetch_python; }
fetch_node() { npm install --prefix . --silent --ignore-scripts --no-audit --no-fund $packages; }
fetch_go() { echo 'module clients' >go.mod && go get "$packages" && go build "${packages%@*}"; }
fetch_java() {
    local dependencies
    dependencies=$(sed -E 's|([^: ]+):([^: ]+):([^: ]+)|<dependency><groupId>\1</groupId><artifactId>\2</artifactId><version>\3</version></dependency>|g' <<<"$packages")
    cat >pom.xml <<POM
<project><modelVersion>4.0.0</modelVersion><groupId>quorate</groupId><artifactId>clients</artifactId><version>1</version>
<dependencies>$dependencies</dependencies></project>
POM
    mvn --batch-mode --quiet -DoutputDirectory=. org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies
}

# Each ends in exec, so that whoever kills this process kills the program.
run_python() { exec "$home/bin/python" -u "$@"; }
run_s3() { run_python "$@"; }
run_otlp() { run_python "$@"; }
run_node() {
    [[ $language == node7 ]] || set -- --require "$home/node_modules/tsx/dist/cjs/index.cjs" "$@"
    NODE_PATH=$home/node_modules exec node "$@"
}
run_java() { exec java -XX:TieredStopAtLevel=1 -cp "$home/*" "$@"; }
run_go() {
    local source program
    source=$(realpath "$1") program=$home/$(basename "$1" .go)
    (cd "$home" && go build -o "$program" "$source")
    exec "$program" "${@:2}"
}

case $1 in
lacks)
    if ! command -v "$tool" >/dev/null; then echo "$tool"
    elif [[ ! -f $home/complete ]]; then echo "$client"
    fi
    ;;
fetch)
    [[ ! -f $home/complete ]] || exit 0
    mkdir -p "$home" && cd "$home"
    "fetch_${language%%[78_]*}"
    touch complete
    ;;
path) echo "$home" ;;
run) "run_${language%%[78_]*}" "${@:3}" ;;
*) echo "run.sh: unknown command $1" >&2; exit 2 ;;
esac
