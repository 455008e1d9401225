# Asks the command line and REST, and prints one line of JSON for each answer. `answers.jsonl` is what
# it printed with the program of this release. A step marked `chosen` has another meaning today.
set -uo pipefail
mark=beside
say() { printf '{"step":"%s","mark":"%s","status":%s,"answer":%s}\n' "${1//[\"\\]/\'}" "$mark" "$2" "${3:-null}" | tr -d '\n' | sed 's/  */ /g'; echo; }
q() { local answer status=0; answer=$(quorate "$@" -o json 2>"$TMPDIR/said") || status=$?; say "$*" $status "${answer:-$(sed -n '/^{/,$p' "$TMPDIR/said")}"; }
get() { local answer status=0; answer=$(quorate "${@:2}" --get "$1") || status=$?; say "${*:2} --get $1" $status "\"$(echo "$answer" | xargs)\""; }
r() {
    local answer
    answer=$(curl -s -w '\n%{http_code}' -X "$1" ${3:+--json "$3"} "$QUORATE_ENDPOINT/v1/$2")
    say "$1 $2" "${answer##*$'\n'}" "${answer%$'\n'*}"
}
chosen() { mark=chosen "$@"; }
task() { quorate task inbox --user "$1" --get tasks.0.key; }
admin=(--user root --group admin) root='"operator":{"user":"root","groups":["admin"]}'

q deploy demo/contract.bpmn demo/expense.bpmn demo/order.bpmn demo/discount.dmn talk/models.bpmn
test -n "$(quorate start -V)"
say 'start -V' $?
q definition list contract
q definition get contract
q definition lines expense amount-gate -v amount=5
q decision list
q decision show discount
q decision evaluate discount -v amount=1200
r POST 'decisions/discount/evaluate?version=1' '{"variables":{"amount":5}}'
r GET 'process/definition?key=order'

r POST directory '{"departments":[{"id":"hr"},{"id":"it","leader":"bob"}],"people":[{"id":"bob","department":"it"},
  {"id":"ann"},{"id":"ines"},{"id":"lea"},{"id":"fin"},{"id":"dora"},{"id":"hal"},{"id":"kim"},{"id":"mia"},{"id":"max"},{"id":"moe"},{"id":"zoe"},
  {"id":"eve","absences":[{"substitute":"bob","from_ms":4000000000000,"until_ms":253402300799999}]}]}'
r GET directory
r PUT directory/people/eve/absences '{"absences":[{"substitute":"bob","from_ms":4000000000001,"until_ms":4100000000000}]}'
r GET directory/people/eve
q directory list
q directory show eve
q directory department it
q directory remove --department hr
q directory department hr

q start expense --business-key e-1 --initiator ann -v amount=1800 -v answer_within=P1D
e=$(quorate instance list --business-key e-1 --definition expense --get instances.0.key)
q instance get "$e"
q instance current "$e"
q instance variables "$e"
q instance graph "$e"
get key,version,current_nodes.0.kind,current_nodes.0.waits_for.job_type instance get "$e"
get tasks.0.instance_version task inbox --user mia --group managers
chosen q task inbox --user mia --group managers
r GET 'inbox?user=mia&group=managers&group=finance&sort=opened&order=asc'
r GET 'inbox?user=mia&group=managers&sort=priority&order=desc'
r GET 'inbox?user=mia&group=managers&order=up'
r GET 'inbox/count?user=mia&group=managers'
review=$(quorate task inbox --user mia --group managers --get tasks.0.key)
chosen q task get "$review"
get key,node,variables.amount task get "$review"
q task claim "$review" --user mia --group managers
q task claim "$review" --user max --group managers
chosen r GET 'inbox?user=mia'
r GET "tasks/$review"
q instance trace "$e"
r GET "instances/$e/trace"
q task read "$review" --user mia --reason unused
q task draft "$review" --user mia --opinion soon --reason unused
q task delegate "$review" --user mia --to hal
q task resolve "$(task hal)" --user hal --opinion right --reason unused
q instance comment "$e" --user mia --text hello --reason unused
q instance copy "$e" --user mia --to kim --reason unused
q instance read-copy "$e" --user kim --reason=unused
q instance acknowledge "$e" --user ann --reason unused
q list copies --user kim
q list counts --user mia
q handover mia moe "${admin[@]}" --reason left
r POST handover "{$root,\"request_id\":\"0194a000-0000-7000-8000-000000000001\",\"from\":\"moe\",\"to\":\"max\",\"reason\":\"left\"}"
r POST tasks/batch-complete "{\"operator\":{\"user\":\"max\"},\"items\":[{\"task_key\":\"$(task max)\",\"decision\":\"approve\"},{\"task_key\":\"$review\"}]}"
q list done --user max
q list initiated --user ann
r GET "instances/$e"

c=$(quorate start contract --business-key c-1 --initiator ines --get instance.key)
q instance preview "$c" draft --decision submit
get closed.#,opened.#,instance.current_count task complete "$(task ines)" --user ines --decision submit
q task returnable "$(task lea)"
get plan.dry_run,plan.path.0.node,instance.current_nodes.0.node task return "$(task lea)" --user lea --to draft --reason again --dry-run
q task return "$(task lea)" --user lea --to signature --reason ahead
q task complete "$(task lea)" --user lea --decision approve
q task complete "$(task fin)" --user fin --decision approve
q task add-approver "$(task mia)" --user mia --approver zoe --position parallel
q task remove-approver "$(task mia)" --user mia --approver zoe --reason unused
q instance suspend "$c" "${admin[@]}" --reason audit
q instance list --running --definition contract
q instance terminate "$c" "${admin[@]}" --reason twice
q instance list --finished
q instance list --running --definition nowhere
chosen q instance list --definition nowhere
r GET 'instances?status=finished'
r GET 'instances?status=running&definition_key=expense'
r GET 'instances?status=any&definition_key=contract'
r GET 'instances?status=any&definition_key=nowhere'
chosen r GET 'instances?definition_key=nowhere'

for _ in 1 2 3; do quorate start wide >/dev/null; done
job() { quorate job activate pack --wait 30s --get "$1"; }
chosen r POST "jobs/$(job jobs.0.key)/complete" '{}'
chosen get instance.current_nodes.# job complete "$(job jobs.0.key)"
get jobs.0.headers.box job activate pack --wait 30s
quorate start wide >/dev/null
chosen q job activate pack --wait 30s

quorate job activate type:http --wait 1ms >/dev/null 2>&1
quorate start fetching >/dev/null
q job complete "$(quorate job activate type:http --wait 30s --get jobs.0.key)"

q message publish paid --ttl 1m
q signal broadcast nothing
get partitions.0.replicas.0.voter cluster status
test -n "$(quorate cluster status --get partitions.0.replicas.0.matched_index)"
say 'matched_index of the command line' $?
curl -s "$QUORATE_ENDPOINT/v1/cluster/status" | grep -c '"matched_index":[0-9]' >/dev/null
say 'matched_index of REST' $?
get entries.0.kind,entries.0.opinion,entries.0.lines feed --partition 0
