#!/usr/bin/env bash
# Three nodes on this machine: an expense approval by several people, a killed leader, and a contract that
# goes back, is taken back, gets one more approver and is corrected. Then a purchase, for which the engine calls an ERP,
# and one that is returned after its payment, and refunded.
# Then a fourth node joins, and the first one leaves; the cluster is saved, and restored into a new one.
# That one grows to five nodes and gets more partitions while approvals run.
#
#   tools/demo/run.sh              the demo
#   tools/demo/run.sh MODEL        the same, and drives the processes of this BPMN file to their ends
#
# QUORATE      the program, with example-handler in its folder; by default the one that `make demo` built
# MODEL_ARGS   more arguments for starting the processes of MODEL, such as '-v amount=1200'
#
# Every line that begins with $ is a command you can repeat in a terminal of your own.
set -euo pipefail

model=${1:-}
[[ -z $model || -r $model ]] || { echo "demo: cannot read $model" >&2; exit 2; }
[[ -z $model ]] || model=$(realpath -- "$model")
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
program=${QUORATE:-${CARGO_TARGET_DIR:-target}/debug/quorate}
[[ -x $program ]] || { echo "demo: $program is not there; run: make demo" >&2; exit 2; }
program=$(realpath -- "$program")

seconds_max=180
folder=$(mktemp -d "${TMPDIR:-/tmp}/quorate-demo.XXXXXX")
pids=(0 0 0 0)
# shellcheck source=tools/demo/lib.sh
. tools/demo/lib.sh
trap clean_up EXIT
trap 'is_fault=no failure=interrupted; exit 130' INT TERM

step "making an authority, a certificate for each node, and the root token"
run quorate cert authority --dir "$folder/certs"
for node in 1 2 3; do run quorate cert node "$node" --cluster demo --dir "$folder/certs"; done
head -c 32 /dev/urandom | base64 >"$folder/root-token"
export QUORATE_AUTHORITY=$folder/certs/authority.pem QUORATE_TOKEN=$(<"$folder/root-token")

step "starting three nodes with TLS between them, data in $folder"
choose_ports
for node in 1 2 3; do write_config "$node"; start_node "$node"; done
export QUORATE_ENDPOINT=https://127.0.0.1:${client_port[1]},https://127.0.0.1:${client_port[2]},https://127.0.0.1:${client_port[3]}
say "export QUORATE_ENDPOINT=$QUORATE_ENDPOINT"
run quorate cluster wait --timeout 30s

step "deploying the expense approval"
run quorate deploy tools/demo/expense.bpmn
check "the same file again is the same version" "$(quorate deploy tools/demo/expense.bpmn --get definitions.0.created)" false
if [[ -n $model ]]; then
    step "deploying $model"
    run quorate deploy "$model" || give_up "$model was refused; see the findings above"
fi

step "starting instances; a business key gives one instance, for ever"
start_main=(quorate start expense --business-key trip-1 --initiator ann -v amount=1800 -v answer_within=PT10M)
run "${start_main[@]}"
main=$("${start_main[@]}" --get standing.instance_key)
check "a repeated start creates nothing" "$("${start_main[@]}" --get created)" false
instance[1]=$main
start_expense 2 120 PT2S   # finance will not answer this one in time
start_expense 3 300 PT10M  # the manager will refuse this one
start_expense 4 90 PT10M

step "mia, a manager, looks at her inbox, takes the large expense and approves it"
run quorate task inbox --user mia --group managers
task=$(task_of "$main" manager-review)
run quorate task claim "$task" --user mia --group managers
said "another manager can't take it as well" 4 quorate task claim "$task" --user max --group managers
said "someone outside the group may not touch it" 1 quorate task complete --instance "${instance[3]}" --node manager-review --user eve --group visitors
run quorate task complete "$task" --user mia --group managers --decision approve --opinion "a good trip"

step "leo, a deputy, decides the small ones"
run quorate task complete --instance "${instance[2]}" --node manager-review --user leo --group deputies --decision approve
run quorate task complete --instance "${instance[3]}" --node manager-review --user leo --group deputies --decision reject --opinion "no receipt"
run quorate task complete --instance "${instance[4]}" --node manager-review --user leo --group deputies --decision approve
for number in 3 4; do
    run quorate task complete --instance "${instance[number]}" --node finance-objection --user fin --group finance
done

step "a worker checks the receipts"
run quorate job activate check-receipts --max 10 --worker desk --lease 60s --get jobs.\*.key,jobs.\*.attempt >"$folder/jobs"
cat "$folder/jobs"
# A request answers as soon as there are some jobs, so ask until every one has come.
for _ in 1 2 3 4 5 6 7 8; do
    [[ $(wc -l <"$folder/jobs") -lt 4 ]] || break
    quorate job activate check-receipts --max 10 --worker desk --lease 60s --wait 1s --get jobs.\*.key,jobs.\*.attempt >>"$folder/jobs"
done
check "every instance has its job" "$(wc -l <"$folder/jobs")" 4
while read -r job attempt; do
    run quorate job complete "$job" --attempt "$attempt" -v receipts_ok=true
done <"$folder/jobs"

partition=$(quorate instance get "$main" --get position.partition)
leader=$(quorate cluster status --get "partitions.$partition.leader")
step "killing node $leader, the leader of partition $partition, which holds instance $main"
say "kill -KILL ${pids[leader]}"
kill_node "$leader"

step "going on at once; the client finds the new leader by itself"
run quorate task complete --instance "$main" --node finance-objection --user fin --group finance
start_expense 5 40 PT10M
start_expense 6 60 PT10M
run quorate task complete --instance "$main" --node director-approval --user dora --group directors --decision approve --opinion "agreed"

step "the timer of trip-2 fires without finance"
wait_for_end "${instance[2]}" 20
run quorate instance get "${instance[2]}"

step "finishing the instances that were started without the killed node"
for number in 5 6; do
    run quorate task complete --instance "${instance[number]}" --node manager-review --user leo --group deputies --decision approve
    run quorate task complete --instance "${instance[number]}" --node finance-objection --user fin --group finance
done
complete_jobs check-receipts 2

step "what happened to instance $main"
run quorate instance trace "$main"

step "checking that nothing was lost"
check "instances that are listed" "$(quorate instance list --definition expense --get instances.#)" 6
for number in 1 2 3 4 5 6; do
    key=$(quorate instance list --definition expense --business-key "trip-$number" --get instances.\*.key)
    check "business key trip-$number leads to its one instance" "$key" "${instance[number]}"
    wanted=approved
    [[ $number != 3 ]] || wanted=rejected
    check "outcome of trip-$number" "$(quorate instance get "$key" --get standing.outcome.code)" "$wanted"
done
check "the start of trip-1 again, after the failure" "$("${start_main[@]}" --get created,standing.instance_key)" "false"$'\t'"$main"
quorate instance trace "$main" --get entries.\*.kind,entries.\*.operator >"$folder/trace"
check "who completed tasks of trip-1" "$(awk '$1 == "task.completed" { print $2 }' "$folder/trace" | xargs)" "mia fin dora"
check "jobs completed in trip-1" "$(grep -c '^job.completed' "$folder/trace")" 1

if [[ -n $model ]]; then
    step "driving the processes of $model to their ends"
    for definition in $(quorate deploy "$model" --get definitions.\*.key 2>/dev/null); do drive "$definition"; done
fi

step "starting node $leader again and waiting until it has caught up"
start_node "$leader"
run quorate cluster wait --caught-up --timeout 30s
alone=https://127.0.0.1:${client_port[leader]}
check "node $leader knows the end of trip-1" "$(quorate instance get "$main" --endpoint "$alone" --get standing.outcome.code)" approved

step "a contract: ines drafts it, law and finance check it side by side"
run quorate deploy tools/demo/contract.bpmn
contract=$(quorate start contract --business-key c-1 --initiator ines --get standing.instance_key)
run quorate task complete --instance "$contract" --node draft --user ines --decision submit
run quorate task returnable "$(task_of "$contract" law)"

step "lea sends it back to the author: out of the parallel region, first as a plan"
run quorate task return --instance "$contract" --node law --user lea --to draft --reason "clause 4 is missing" --dry-run
run quorate task return --instance "$contract" --node law --user lea --to draft --reason "clause 4 is missing"
check "what is open now" "$(quorate instance current "$contract" --get nodes.\*)" draft
run quorate task complete --instance "$contract" --node draft --user ines --decision submit

step "lea approves, takes it back while finance still checks, and approves again"
run quorate task complete --instance "$contract" --node law --user lea --decision approve
run quorate instance retract "$contract" --node law --user lea --reason "one more look"
run quorate task complete --instance "$contract" --node law --user lea --decision approve
run quorate task complete --instance "$contract" --node finance --user fin --decision approve

step "the board decides together; mia asks zoe to decide as well"
run quorate task add-approver "$(quorate task inbox --user mia --get tasks.0.key)" --user mia --approver zoe --position parallel --reason "she knows the supplier"
for member in mia max zoe; do
    run quorate task complete "$(quorate task inbox --user "$member" --get tasks.0.key)" --user "$member" --decision approve
done
check "what is open once all three have approved" "$(quorate instance current "$contract" --get nodes.\*)" signature

step "the business says the board has to meet again: an administrator corrects the engine"
version=$(quorate instance get "$contract" --get standing.version)
run quorate instance correct "$contract" --to board --user root --group admin --reason "a member was absent" --expected-version "$version"
said "nobody else may" 1 quorate instance correct "$contract" --to signature --user mia --reason "done already"
for member in mia max; do
    run quorate task complete "$(quorate task inbox --user "$member" --get tasks.0.key)" --user "$member" --decision approve
done
run quorate task complete --instance "$contract" --node signature --user dora --decision approve
check "outcome of the contract" "$(quorate instance get "$contract" --get standing.outcome.code)" signed
quorate instance trace "$contract" --get entries.\*.kind >"$folder/contract"
for kind in task.returned task.retracted task.approver_added process.corrected join.fired; do
    check "$kind in its trace" "$(grep -c "^$kind" "$folder/contract")" 1
done

step "mia signs in as herself and calls herself an administrator: refused, and recorded"
mia=$(run quorate token create --for mia --expires 1h)
QUORATE_TOKEN=$mia said "her word does not make her one" 1 quorate instance void "$contract" --group admin --reason "not signed by me"
run quorate audit | tail -n 1 | tee "$folder/audit"
check "her refusals in the audit" "$(grep VoidInstance "$folder/audit" | grep '"user":"mia"' | grep -c NOT_AUTHORIZED)" 1

step "a purchase: the ERP is asked before mia approves. A strong block refuses"
start_erp
run quorate deploy tools/demo/purchase.bpmn
purchase=$(quorate start purchase --business-key p-1 --initiator ann -v amount=50000 --get instance_key)
approve=(quorate task complete --instance "$purchase" --node approve --user mia --decision approve)
said "there is no budget" 4 "${approve[@]}"

step "a weak block warns; mia gives up, and what the ERP has reserved is cancelled"
said "the ERP warns" 4 "${approve[@]}" -v amount=4000
soon "its books" '{"reserved":4000}' books
run quorate dispatch give-up "$purchase" --user mia
soon "its books" '{}' books

step "she goes on after another warning, and the engine calls the service task itself"
token=$({ "${approve[@]}" -v amount=2000 2>&1 || true; } | sed -n 's/.*--ack-token //p')
run "${approve[@]}" -v amount=2000 --ack-token "$token"
soon "what is open after the payment" receive quorate instance current "$purchase" --get nodes.\*
soon "dispatches that are open" 0 quorate dispatch list --receiver erp --get dispatches.#
soon "its books" '{"booked":2000,"paid":2000}' books

step "the ERP is down when the purchase ends; the post-event waits, and arrives once"
say "kill -KILL ${pids[0]}"
kill_node 0
run quorate task complete --instance "$purchase" --node receive --user ann
soon "the post-event" paused quorate dispatch list --receiver erp --get dispatches.\*.state
run quorate dispatch list --receiver erp
start_erp
soon "dispatches that are open" 0 quorate dispatch list --receiver erp --get dispatches.#
soon "its books" '{"booked":2000,"noted":2000,"paid":2000}' books
run quorate dispatch list --instance "$purchase"

step "another purchase is paid, and then ann sends it back; the plan says that the payment is undone"
purchase=$(quorate start purchase --business-key p-2 --initiator ann -v amount=800 --get instance_key)
run quorate task complete --instance "$purchase" --node approve --user mia --decision approve
soon "what is open after the payment" receive quorate instance current "$purchase" --get nodes.\*
soon "its books" '{"booked":2800,"noted":2000,"paid":2800}' books
send_back=(quorate task return --instance "$purchase" --node receive --user ann --to approve --reason "we need fewer")
run "${send_back[@]}" --dry-run
check "the warning of the plan" "$("${send_back[@]}" --dry-run --get warnings.\*.code,warnings.\*.node)" "EFFECT_UNDONE"$'\t'pay

step "the ERP refunds the 800 that it has paid; mia approves again, and 600 are paid"
run "${send_back[@]}"
soon "what is open after the refund" approve quorate instance current "$purchase" --get nodes.\*
check "its books" "$(books)" '{"booked":2800,"noted":2000,"paid":2800,"refunded":800}'
run quorate task complete --instance "$purchase" --node approve --user mia --decision approve -v amount=600
soon "its books" '{"booked":3400,"noted":2000,"paid":3400,"refunded":800}' books
run quorate dispatch list --instance "$purchase"

step "a fourth node joins: it gets the data as a learner, and then votes"
run quorate cert node 4 --cluster demo --dir "$folder/certs"
write_config 4
start_node 4
run quorate cluster add 4 --address "127.0.0.1:${peer_port[4]}"
check "node 4 knows the end of trip-1" "$(quorate instance get "$main" --endpoint "https://127.0.0.1:${client_port[4]}" --get standing.outcome.code)" approved

step "the first node leaves, and ends by itself; its number is never used again"
export QUORATE_ENDPOINT=https://127.0.0.1:${client_port[2]},https://127.0.0.1:${client_port[3]},https://127.0.0.1:${client_port[4]}
say "export QUORATE_ENDPOINT=$QUORATE_ENDPOINT"
run quorate cluster remove 1
node_ends 1 78
tail -n 1 "$folder/node-1.log"
said "a second node 1" 4 quorate cluster add 1 --address "127.0.0.1:${peer_port[1]}"
run quorate cluster status
check "the members" "$(quorate cluster status --get nodes.\*.node_id | xargs)" "2 3 4"

step "a backup of the running cluster, while an expense waits for its director"
start_expense 7 2500 PT10M
run quorate task complete --instance "${instance[7]}" --node manager-review --user mia --group managers --decision approve
run quorate task complete --instance "${instance[7]}" --node finance-objection --user fin --group finance
complete_jobs check-receipts 1
task=$(task_of "${instance[7]}" director-approval)
run quorate backup create "$folder/backup"

step "stopping everything, and deleting the data of all nodes"
for node in 2 3 4; do stop_node "$node"; done
run rm -r "$folder"/data-[1-4]
run quorate backup verify "$folder/backup"

step "restoring the backup into a new cluster: the nodes 5, 6 and 7, of generation 2"
founders=(5 6 7) generation=2
for node in 5 6 7; do
    run quorate cert node "$node" --cluster demo --dir "$folder/certs"
    write_config "$node"
    run quorate backup restore "$folder/backup" --config "$folder/node-$node.toml"
done
said "a folder that is not empty" 73 quorate backup restore "$folder/backup" --config "$folder/node-5.toml"
for node in 5 6 7; do start_node "$node"; done
export QUORATE_ENDPOINT=https://127.0.0.1:${client_port[5]},https://127.0.0.1:${client_port[6]},https://127.0.0.1:${client_port[7]}
say "export QUORATE_ENDPOINT=$QUORATE_ENDPOINT"
run quorate cluster wait --timeout 30s

step "the same approval goes on: dora completes the task that was open before"
run quorate task complete "$task" --user dora --group directors --decision approve
check "outcome of trip-7" "$(quorate instance get "${instance[7]}" --get standing.outcome.code)" approved
check "the start of trip-1 again, after the restore" "$("${start_main[@]}" --get created,standing.instance_key)" "false"$'\t'"$main"
check "the token of mia still counts" "$(QUORATE_TOKEN=$mia quorate whoami --get user)" mia

step "thirty expenses wait for mia; each of the three nodes holds all of them"
say "quorate start expense --business-key batch-1 ...   # up to batch-30"
start_batch 1 30 >"$folder/batch"
run quorate cluster wait --caught-up --timeout 30s >/dev/null
run quorate storage --endpoint "https://127.0.0.1:${client_port[5]}"
before=()
for node in 5 6 7; do before[node]=$(holds "$node"); done

step "while she approves them, two nodes join and two partitions are added"
approve_all "$folder/batch" >"$folder/approved" &
pids[10]=$!
run quorate cluster replicas 3 >/dev/null
for node in 8 9; do
    run quorate cert node "$node" --cluster demo --dir "$folder/certs"
    write_config "$node"
    start_node "$node"
    run quorate cluster add "$node" --address "127.0.0.1:${peer_port[node]}" >/dev/null
done
run quorate cluster partitions 10 >/dev/null
printf 'approvals while the cluster grew: %s\n' "$(wc -l <"$folder/approved")"
touch "$folder/grown"
wait "${pids[10]}" || fail "an approval has failed while the cluster grew"
pids[10]=0
run quorate cluster wait --caught-up --timeout 30s

step "checking that no approval was lost, and that each of the first three nodes holds less"
check "approvals that were acknowledged" "$(wc -l <"$folder/approved")" 30
batch=(quorate instance list --definition expense --business-key-prefix batch- --limit 1000 --endpoint "https://127.0.0.1:${client_port[9]}")
check "expenses that node 9 lists" "$("${batch[@]}" --get instances.#)" 30
check "those that still wait for mia" "$("${batch[@]}" --node manager-review --get instances.#)" 0
run quorate storage --endpoint "https://127.0.0.1:${client_port[5]}"
for node in 5 6 7; do
    read -r had_partitions had_expenses <<<"${before[node]}"
    read -r partitions expenses <<<"$(holds "$node")"
    less="node $node holds $partitions partitions and $expenses expenses, and held $had_partitions and $had_expenses"
    [[ $partitions -lt $had_partitions && $expenses -lt $had_expenses ]] || fail "$less"
    printf 'ok: %s\n' "$less"
done

step "old business keys keep their instances, and new ones also go to the new partitions"
check "the start of trip-1 again, after the growth" "$("${start_main[@]}" --get created,standing.instance_key)" "false"$'\t'"$main"
check "the first 4 of the batch, started again, that are new" "$(start_batch 1 4 | grep -cvxFf "$folder/batch")" 0
check "new partitions that get some of 8 new expenses" "$(start_batch 31 38 | awk '$2 >= 8 { print $2 }' | sort -u | xargs)" "8 9"

step "stopping the nodes"
for node in 5 6 7 8 9; do stop_node "$node"; done
echo "demo: ok"
