# test: deploy
quorate deploy demo/expense.bpmn
test "$(quorate deploy demo/expense.bpmn --get definitions.0.created)" = false

# test: start
start() { quorate start expense --business-key trip-17 --initiator ann -v amount=1200 -v answer_within=PT1H "$@"; }
instance=$(start --get instance.key)
test "$(start --get created)" = false
test "$(start --get instance.key)" = "$instance"

# test: look
quorate instance current "$instance"
quorate instance lines "$instance" amount-gate
quorate instance get "$instance" --get variables.amount

# test: tasks
task=$(quorate task inbox --user mia --group managers --get tasks.0.key)
quorate task claim "$task" --user mia --group managers
quorate task complete "$task" --user mia --decision approve --opinion "fine with me"
quorate task complete --instance "$instance" --node finance-objection --user fin --group finance

# test: jobs
job=$(quorate job activate check-receipts --worker desk --lease 30s --get jobs.0.key)
quorate job complete "$job" --attempt 1 -v receipts_ok=true

# test: finish
quorate task complete --instance "$instance" --node director-approval --user dora --group directors --decision approve
test "$(quorate instance get "$instance" --get outcome.code)" = approved
quorate instance trace "$instance"

# test: messages
quorate deploy demo/order.bpmn demo/discount.dmn
quorate decision evaluate discount -v amount=1200
order=$(quorate start order --business-key o-1 -v amount=1200 -v pay_within=PT1H -v 'lines=["pen","ink"]' --get instance.key)
test "$(quorate instance get "$order" --get variables.discount)" = 10
quorate message publish paid --key o-1 --ttl 1m -v paid=1080
for _ in $(seq 100); do
    [[ $(quorate task inbox --user wim --group warehouse --get tasks.#) -lt 2 ]] || break
    sleep 0.1
done
for task in $(quorate task inbox --user wim --group warehouse --get 'tasks.*.key'); do
    quorate task complete "$task" --user wim --group warehouse
done
test "$(quorate instance get "$order" --get outcome.code)" = delivered

# test: rest
: "${QUORATE_ENDPOINT:=http://127.0.0.1:7400}"
curl --fail --silent --data-binary @demo/expense.bpmn --header 'Content-Type: application/xml' \
    "$QUORATE_ENDPOINT/v1/definitions?resource=expense.bpmn"
start='{"definition_key": "expense", "business_key": "trip-18", "variables": {"amount": 80, "answer_within": "PT1H"}}'
curl --fail --silent --json "$start" "$QUORATE_ENDPOINT/v1/instances" | grep -q '"created":true'
curl --fail --silent --json "$start" "$QUORATE_ENDPOINT/v1/instances" | grep -q '"created":false'
curl --fail --silent "$QUORATE_ENDPOINT/v1/inbox?user=mia&group=managers" | grep -q '"business_key":"trip-18"'

# test: problem
curl --silent "$QUORATE_ENDPOINT/v1/tasks/1" | grep -q '"code":"INVALID_ARGUMENT"'
