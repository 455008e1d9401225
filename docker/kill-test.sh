#!/usr/bin/env bash
# kill-test.sh PROGRAM builds the image, starts compose.yaml, and kills its containers while a client
# starts instances. Every start that was acknowledged must be there afterwards, and only once.
set -euo pipefail
program=$(realpath "${1:?usage: kill-test.sh PROGRAM}")
cd "$(dirname "${BASH_SOURCE[0]}")"
export COMPOSE_PROJECT_NAME=quorate-kill-test-$$ QUORATE_IMAGE=quorate:kill-test-$$ COMPOSE_HTTP_TIMEOUT=300
export QUORATE_ENDPOINT=http://127.0.0.1:7410,http://127.0.0.1:7420,http://127.0.0.1:7430
notes=$(mktemp -d) client=

quorate() { "$program" "$@"; }
if command -v docker-compose >/dev/null; then compose() { docker-compose "$@"; }; else compose() { docker compose "$@"; }; fi
fail() { echo "kill test: $*" >&2 && exit 1; }
clean_up() {
    [[ $? -eq 0 ]] || compose logs --tail 20 >&2 || true
    [[ -z $client ]] || kill "$client"
    compose down --volumes --timeout 0 2>/dev/null || true
    docker image rm "$QUORATE_IMAGE" >/dev/null || true
    rm -rf "$notes"
}
trap clean_up EXIT

# wait_until WHAT COMMAND…
wait_until() {
    local end=$((SECONDS + 120))
    until "${@:2}"; do
        ((SECONDS < end)) || fail "not within two minutes: $1"
        sleep 0.1
    done
}
acknowledged() { wc -l <"$notes/acknowledged"; }
has_at_least() { (($(acknowledged) >= $1)); }
work_goes_on() { wait_until "$1" has_at_least $(($(acknowledged) + 10)); }
is_healthy() { [[ $(docker inspect --format '{{.State.Health.Status}}' "$1") == healthy ]]; }
caught_up() { quorate cluster wait --caught-up --timeout 120s >/dev/null; }
start_instances() {
    for ((n = 1; ; n++)); do
        [[ ! -e $notes/enough ]] || return 0
        if quorate start expense -k "k-$n" --initiator ann -v amount=90 -v answer_within=P1D >/dev/null 2>&1; then
            echo "k-$n" >>"$notes/acknowledged"
        fi
        sleep 0.02
    done
}
kept_keys() {
    local cursor=
    while
        quorate instance list --limit 1000 ${cursor:+--cursor "$cursor"} --output json >"$notes/page"
        grep -o '"k-[0-9]*"' "$notes/page" | tr -d '"'
        cursor=$(sed -n 's/.*"next_cursor": *"\([^"]*\)".*/\1/p' "$notes/page")
        [[ -n $cursor ]]
    do :; done
}

./build.sh "$program" "$QUORATE_IMAGE"
compose up --detach
mapfile -t nodes < <(compose ps --quiet)
[[ ${#nodes[@]} -eq 3 ]] || fail "there are ${#nodes[@]} containers"
caught_up
[[ $(docker inspect --format '{{.HostConfig.ReadonlyRootfs}}' "${nodes[0]}") == true ]] || fail "the root of a container can be written"
[[ $(docker image inspect --format '{{len .Config.Volumes}}' "$QUORATE_IMAGE") -eq 1 ]] || fail "the image must have one volume"
[[ $(docker exec "${nodes[0]}" stat --format=%u /proc/1) -eq 10001 ]] || fail "the node does not run as user 10001"

quorate deploy ../tools/demo/expense.bpmn >/dev/null
: >"$notes/acknowledged"
start_instances &
client=$!
work_goes_on "the first starts"
for node in "${nodes[@]}"; do
    docker kill "$node" >/dev/null
    work_goes_on "two nodes work without the third"
    docker start "$node" >/dev/null
    caught_up
done
for node in "${nodes[@]}"; do wait_until "a container is healthy" is_healthy "$node"; done

# All at once, and new containers: only the volumes are left.
docker kill "${nodes[@]}" >/dev/null
docker rm "${nodes[@]}" >/dev/null
compose up --detach
work_goes_on "new containers work with the old volumes"
touch "$notes/enough"
wait "$client"
client=
caught_up

kept_keys | sort >"$notes/kept"
lost=$(sort "$notes/acknowledged" | comm -23 - "$notes/kept") doubled=$(uniq -d "$notes/kept")
[[ -z $lost$doubled ]] || fail "lost: ${lost:-none}; doubled: ${doubled:-none}"

mapfile -t nodes < <(compose ps --quiet)
docker stop --time 60 "${nodes[0]}" >/dev/null
[[ $(docker inspect --format '{{.State.ExitCode}}' "${nodes[0]}") -eq 0 ]] || fail "a node does not stop in order"
echo "kill test: ok: 6 kills, $(acknowledged) starts acknowledged, none lost or doubled"
