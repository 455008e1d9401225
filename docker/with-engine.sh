#!/usr/bin/env bash
# with-engine.sh COMMAND… runs a command that needs a container engine. It ends with 77 if there is none.
#
# Root gets an engine of its own: in new namespaces, with its data in a temporary folder. So the
# network of the machine stays as it is, and no container outlives the command.
set -euo pipefail
no_engine() { echo "no container engine: $*" >&2 && exit 77; }

if [[ ${1:-} == --inside ]]; then
    folder=$2
    ip link set lo up
    # Each engine has its own runtime, even if the machine runs another one.
    mount -t tmpfs tmpfs /run
    echo '{}' >"$folder/daemon.json"
    export DOCKER_HOST=unix:///run/docker.sock
    dockerd --config-file "$folder/daemon.json" --data-root "$folder/data" >"$folder/log" 2>&1 &
    engine=$!
    until docker info >/dev/null 2>&1; do
        kill -0 $engine 2>/dev/null && ((SECONDS < 120)) || no_engine "dockerd does not start: $(tail -n 1 "$folder/log")"
        sleep 0.2
    done
    trap 'kill $engine; wait $engine' EXIT
    "${@:3}"
    exit
fi

own=(unshare --net --mount --pid --fork --kill-child --mount-proc)
PATH=$PATH:/usr/sbin:/sbin
if [[ $(id -u) -eq 0 ]] && command -v dockerd >/dev/null && "${own[@]}" true 2>/dev/null; then
    folder=$(mktemp -d)
    trap 'rm -rf "$folder"' EXIT
    "${own[@]}" "${BASH_SOURCE[0]}" --inside "$folder" "$@"
else
    docker info >/dev/null 2>&1 || no_engine "none answers, and to start one needs dockerd, root and namespaces"
    "$@"
fi
