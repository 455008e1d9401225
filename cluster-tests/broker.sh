#!/usr/bin/env bash
# Runs a real broker on loopback until its standard input ends.
#
#   broker.sh rabbitmq|kafka FOLDER PORT PORT PORT    clients use the first port
#   broker.sh store-queues FOLDER PORT                has RabbitMQ write its queues to disk; the port is its third
#   broker.sh lacks rabbitmq|kafka                    prints what is missing, if anything is
#   broker.sh fetch-kafka                             gets Kafka with Maven, unless it is there
set -euo pipefail

kafka_version=4.1.1
jars=${QUORATE_CACHE:-$HOME/.cache/quorate}/kafka-$kafka_version
rabbitmq=/usr/lib/rabbitmq/bin/rabbitmq-server
folder=${2:-}

fetch_kafka() {
    mkdir -p "$jars.new"
    cat >"$jars.new/pom.xml" <<POM
<project><modelVersion>4.0.0</modelVersion><groupId>quorate</groupId><artifactId>kafka</artifactId><version>1</version>
<dependencies><dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>$kafka_version</version></dependency></dependencies></project>
POM
    mvn --batch-mode --quiet --file "$jars.new/pom.xml" -DoutputDirectory=. org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies
    mv "$jars.new" "$jars"
}

lacks_rabbitmq() { [[ -x $rabbitmq ]] || echo rabbitmq-server; }

lacks_kafka() {
    if ! command -v java >/dev/null; then echo java
    elif [[ ! -d $jars ]]; then echo "Kafka $kafka_version"
    fi
}

run_rabbitmq() {
    export HOME=$folder ERL_EPMD_PORT=$3 ERL_EPMD_ADDRESS=127.0.0.1
    export RABBITMQ_NODENAME=test@localhost RABBITMQ_NODE_IP_ADDRESS=127.0.0.1 RABBITMQ_NODE_PORT=$1 RABBITMQ_DIST_PORT=$2
    export RABBITMQ_MNESIA_BASE=$folder RABBITMQ_LOG_BASE=$folder RABBITMQ_CONFIG_FILE=$folder/none RABBITMQ_ENABLED_PLUGINS_FILE=$folder/plugins
    export RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS='-start_epmd false -kernel inet_dist_use_interface {127,0,0,1}'
    epmd &
    # On a busy machine, a step of its start may time out.
    for _ in 1 2 3; do "$rabbitmq" && break; done
}

store_queues() {
    HOME=$folder ERL_EPMD_PORT=$1 erl -noshell -sname store@localhost -start_epmd false -dist_listen false \
        -eval "dumped = rpc:call(test@localhost, mnesia, dump_log, []), halt()."
}

run_kafka() {
    cat >"$folder/kafka.properties" <<PROPERTIES
node.id=1
process.roles=broker,controller
listeners=PLAINTEXT://127.0.0.1:$1,CONTROLLER://127.0.0.1:$2
controller.listener.names=CONTROLLER
controller.quorum.voters=1@127.0.0.1:$2
log.dirs=$folder/data
num.partitions=3
offsets.topic.replication.factor=1
offsets.topic.num.partitions=1
PROPERTIES
    local java=(java -Xmx512m -XX:TieredStopAtLevel=1 -cp "$jars/*")
    "${java[@]}" kafka.tools.StorageTool format --ignore-formatted --cluster-id quorate-tests-0000000A --config "$folder/kafka.properties"
    "${java[@]}" kafka.Kafka "$folder/kafka.properties"
}

case $1 in
lacks) "lacks_$2" ;;
fetch-kafka) [[ -d $jars ]] || fetch_kafka ;;
store-queues) store_queues "$3" ;;
rabbitmq | kafka)
    # The broker and its children get a process group of their own, which is killed as a whole.
    set -m
    "run_$1" "${@:3}" >>"$folder/broker.log" 2>&1 </dev/null &
    trap 'kill -KILL -- "-$!"' EXIT
    cat >/dev/null
    ;;
*) echo "broker.sh: unknown command $1" >&2; exit 2 ;;
esac
