# test: json
cat > "${TMPDIR:-/tmp}/people.json" <<'END'
{
  "departments": [
    { "id": "company", "name": "The company", "leader": "dora" },
    { "id": "sales", "name": "Sales", "parent": "company", "leader": "bob" }
  ],
  "people": [
    { "id": "dora", "name": "Dora", "title": "director", "department": "company", "groups": ["board"] },
    { "id": "bob", "name": "Bob", "department": "sales", "leader": "dora", "posts": ["head"] },
    { "id": "ann", "name": "Ann", "department": "sales", "roles": ["clerk"],
      "absences": [
        { "substitute": "bob", "from_ms": 1798066800000, "until_ms": 1798758000000 }
      ] }
  ]
}
END
quorate directory import "${TMPDIR:-/tmp}/people.json"
test "$(quorate directory import "${TMPDIR:-/tmp}/people.json" --get written)" = 0
test "$(quorate directory show ann --get department)" = sales

# test: csv
cat > "${TMPDIR:-/tmp}/people.csv" <<'END'
kind,id,name,roles,department,leader,title,parent,disabled
department,support,Support,,,carl,,company,
person,carl,"Carl, C.",,support,dora,head,,
person,eve,Eve,clerk;first-aider,support,,,,
person,old,Old,,,,,,true
END
quorate directory import "${TMPDIR:-/tmp}/people.csv"
test "$(quorate directory show eve --get roles.1)" = first-aider
test "$(quorate directory show ann --get absences.0.substitute)" = bob

# test: findings
printf 'id,disabled\nann,maybe\nbob,\nbob,true\n' > "${TMPDIR:-/tmp}/wrong.csv"
! quorate directory import "${TMPDIR:-/tmp}/wrong.csv" 2> "${TMPDIR:-/tmp}/findings.txt"
grep 'wrong.csv:2:1: directory-entry: disabled is `maybe`' "${TMPDIR:-/tmp}/findings.txt"
grep 'wrong.csv:4:1: directory-entry: person bob is there already, on line 3' "${TMPDIR:-/tmp}/findings.txt"

# test: calendar
cat > "${TMPDIR:-/tmp}/calendar.json" <<'END'
{
  "calendar": {
    "time_zone": "Asia/Shanghai",
    "weekdays": ["mon", "tue", "wed", "thu", "fri"],
    "holidays": ["2026-10-01", "2026-10-02", "2026-10-05", "2026-10-06", "2026-10-07"],
    "workdays": ["2026-10-10"]
  }
}
END
quorate directory import "${TMPDIR:-/tmp}/calendar.json"
test "$(quorate directory list --get calendar.workdays.0)" = 2026-10-10

# test: away
quorate directory away eve --substitute carl --from 2026-12-24T00:00:00Z --until 2027-01-02T00:00:00Z
test "$(quorate directory show eve --get absences.0.substitute)" = carl
quorate directory away eve
quorate directory remove old
quorate directory remove old
quorate directory list --limit 3
curl -fsS -X PUT -H 'content-type: application/json' "$QUORATE_ENDPOINT/v1/directory/people/eve/absences" \
  -d '{"absences": [{"substitute": "carl", "from_ms": 1798066800000, "until_ms": 1798758000000, "keeps_access": true}]}'
curl -fsS "$QUORATE_ENDPOINT/v1/directory/people/eve" | grep -q '"keeps_access":true'
