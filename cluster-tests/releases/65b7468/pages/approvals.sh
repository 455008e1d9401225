# test: start
: "${QUORATE_ENDPOINT:=http://127.0.0.1:7400}"
ask() { curl --silent --show-error --json "$2" "$QUORATE_ENDPOINT/v1/$1"; }
see() { curl --silent --show-error "$QUORATE_ENDPOINT/v1/$1"; }
task() { quorate task inbox --user "$1" --get tasks.0.key; }
quorate deploy demo/contract.bpmn
new() { quorate start contract --business-key "$1" --initiator ines --get instance.key; }
i=$(new c-1)
quorate task complete "$(task ines)" --user ines --decision submit

# test: returnable
see "tasks/$(task fin)/returnable" | grep -q '"refused"'
see "tasks/$(task lea)/returnable" | grep -q '"node":"draft"'

# test: return
law=$(task lea)
ask "tasks/$law/return" '{"operator":{"user":"lea"},"to":"node","node":"draft","reason":"clause 4 is missing","dry_run":true}' | grep -q '"dry_run":true'
ask "tasks/$law/return" '{"operator":{"user":"lea"},"to":"node","node":"draft","reason":"clause 4 is missing"}' | grep -q '"is_target":true'
test "$(quorate instance current "$i" --get nodes.#)" = 1

# test: retract
quorate task complete "$(task ines)" --user ines --decision submit
quorate task complete "$(task lea)" --user lea --decision approve
ask "instances/$i/retract" '{"operator":{"user":"lea"},"node":"law"}' | grep -q '"assignee":"lea"'
quorate task complete "$(task lea)" --user lea --decision approve
quorate task complete "$(task fin)" --user fin --decision approve
ask "instances/$i/retract" '{"operator":{"user":"lea"},"node":"law"}' | grep -q RETRACT_NOT_POSSIBLE

# test: vote
ask "tasks/$(task mia)/complete" '{"operator":{"user":"mia"},"decision":"reject"}' | grep -q OPINION_REQUIRED

# test: form
board=$(task mia)
quorate task get "$board" --get fields | grep -q write
sum=$(quorate task form "$board" --user mia --decision approve --get sha256)
ask "tasks/$board/complete" '{"operator":{"user":"mia"},"decision":"approve","opinion":"fine","dry_run":true,
  "signature":{"kind":"certificate","reference":"cms:4711","form_sha256":"'"$sum"'"}}' | grep -q '"dry_run":true'
ask "tasks/$board/complete" '{"operator":{"user":"mia"},"decision":"reject","opinion":"no","dry_run":true,
  "signature":{"kind":"certificate","reference":"cms:4711","form_sha256":"'"$sum"'"}}' | grep -q SIGNATURE_MISMATCH

# test: approvers
ask "tasks/$(task mia)/add-approver" '{"operator":{"user":"mia"},"users":["zoe"],"position":"parallel","reason":"she knows the supplier"}' | grep -q '"assignee":"zoe"'
ask "tasks/$(task mia)/add-approver" '{"operator":{"user":"mia"},"users":["zoe"],"position":"parallel"}' | grep -q DUPLICATE_APPROVER
ask "tasks/$(task mia)/add-approver" '{"operator":{"user":"mia"},"users":["yan"],"position":"before"}' | grep -q '"assignee":"yan"'
ask "tasks/$(task yan)/complete" '{"operator":{"user":"yan"},"decision":"approve","opinion":"checked"}' | grep -q '"assignee":"mia"'
ask "tasks/$(task mia)/remove-approver" '{"operator":{"user":"mia"},"user":"zoe"}' | grep -q '"closed_keys":\["'

# test: ahead
ask "instances/$i/preview" '{"node":"board","decision":"approve"}' | grep -q '"way":{"steps":\[{'
see "instances/$i/graph?ahead=true" | grep -q '"node":"board","name":"The board decides","state":"current"'
quorate instance graph "$i" --ahead | grep -q board

# test: transfer
ask "tasks/$(task max)/transfer" '{"operator":{"user":"max"},"to":"moe","reason":"I am the supplier'"'"'s neighbour"}' | grep -q '"assignee":"moe"'

# test: delegate
ask "tasks/$(task moe)/delegate" '{"operator":{"user":"moe"},"to":"hal","reason":"please check the sums"}' | grep -q '"assignee":"hal"'
ask "tasks/$(task hal)/complete" '{"operator":{"user":"hal"},"decision":"approve"}' | grep -q TASK_DELEGATED
ask "tasks/$(task hal)/resolve" '{"operator":{"user":"hal"},"opinion":"the sums are right"}' | grep -q '"assignee":"moe"'

# test: reassign
admin='"operator":{"user":"root","groups":["admin"]}'
ask "tasks/$(task moe)/reassign" "{$admin,\"to\":\"max\",\"reason\":\"moe is ill\"}" | grep -q '"assignee":"max"'
ask "instances/$i/handover" "{$admin,\"from\":\"max\",\"to\":\"moe\",\"reason\":\"max has left\"}" | grep -q '"assignee":"moe"'

# test: draft
ask "tasks/$(task mia)/draft" '{"operator":{"user":"mia"},"decision":"approve","opinion":"I think so"}' | grep -q '"standing"'
ask "tasks/$(task mia)/read" '{"operator":{"user":"mia"}}' | grep -q '"standing"'
ask "instances/$i/remind" '{"operator":{"user":"ines"}}' | grep -q '"standing"'
ask "instances/$i/remind" '{"operator":{"user":"ines"}}' | grep -q REMINDED_ALREADY

# test: comments
ask "instances/$i/comments" '{"operator":{"user":"mia"},"text":"see the offer","attachments":[{"name":"offer.pdf","reference":"s3://contracts/offer.pdf"}]}' | grep -q '"standing"'
ask "instances/$i/copies" '{"operator":{"user":"mia"},"users":["kim"],"circulate":true,"text":"for your files"}' | grep -q '"standing"'
ask "instances/$i/copies/read" '{"operator":{"user":"kim"},"opinion":"noted"}' | grep -q '"standing"'
see "copies?user=kim" | grep -q '"instance_key"'

# test: steps
ask "instances/$i/steps" "{$admin,\"node\":\"signature\",\"before\":true,\"users\":[\"cfo\"],\"reason\":\"above a million\"}" | grep -q '"standing"'
ask "tasks/$(task mia)/complete" '{"operator":{"user":"mia"},"decision":"approve"}' >/dev/null
ask "tasks/$(task moe)/complete" '{"operator":{"user":"moe"},"decision":"approve"}' | grep -q '"assignee":"cfo"'
ask "tasks/$(task cfo)/complete" '{"operator":{"user":"cfo"},"decision":"approve"}' | grep -q '"assignee":"dora"'

# test: reroute
ask "instances/$i/reroute" "{$admin,\"to\":\"law\",\"reason\":\"the law has changed\",\"dry_run\":true}" | grep -q '"node":"signature"'

# test: correct
version=$(quorate instance get "$i" --get version)
ask "instances/$i/correct" "{$admin,\"to\":\"board\",\"reason\":\"the board has met again\",\"expected_version\":$version}" | grep -q '"node":"board"'
ask "instances/$i/correct" "{$admin,\"to\":\"signature\",\"reason\":\"late\",\"expected_version\":$version}" | grep -q VERSION_CONFLICT

# test: suspend
ask "instances/$i/suspend" "{$admin,\"reason\":\"an audit\"}" | grep -q '"suspension":{'
ask "tasks/$(task mia)/complete" '{"operator":{"user":"mia"},"decision":"approve"}' | grep -q INSTANCE_SUSPENDED
ask "instances/$i/resume" "{$admin}" | grep -q '"suspension":null'

# test: withdraw
other=$(new c-2)
ask "instances/$other/withdraw" '{"operator":{"user":"ines"},"reason":"not needed any more"}' | grep -q '"class":"withdrawn"'

# test: terminate
third=$(new c-3)
ask "instances/$third/terminate" "{$admin,\"reason\":\"sent twice\"}" | grep -q '"class":"terminated"'

# test: void
ask "instances/$third/void" "{$admin,\"reason\":\"a forgery\"}" | grep -q '"class":"voided"'

# test: revoke
ask "tasks/$(task mia)/complete" '{"operator":{"user":"mia"},"decision":"approve"}' >/dev/null
ask "tasks/$(task max)/complete" '{"operator":{"user":"max"},"decision":"approve"}' >/dev/null
ask "tasks/$(task dora)/complete" '{"operator":{"user":"dora"},"decision":"approve"}' | grep -q '"code":"signed"'
ask "instances/$i/revoke" '{"operator":{"user":"ines"},"reason":"the supplier is broke"}' | grep -q '"path":\[{"node":"signature"'
see "instances/$i" | grep -q '"class":"revoked"'

# test: reopen
ask "instances/$i/reopen" "{$admin,\"node\":\"signature\",\"reason\":\"the supplier was saved\"}" | grep -q '"generation":2'

# test: agree
ask "instances/$i/route-check" '{"variables":{"amount":5}}' | grep -q '"divergences":\['
see "feed?partition=$(quorate instance get "$i" --get position.partition)&after=0&limit=5" | grep -q '"kind":"process.started"'

# test: lists
see "done?user=mia" | grep -q '"node":"board"'
see "initiated?user=ines" | grep -q "\"$i\""
see "inbox/count?user=dora" | grep -q '"assigned":1'
