//! The record of a finished request: what it says, and what a reader's copy withholds.

use std::collections::BTreeMap;

use engine::{Key, Operator, Shown, Sight, Work, audit_record, seal_record};
use serde_json::{Value, json};

use crate::one_account::Family;
use crate::support::{Driver, model, script};
use crate::transfer::cases::half_signed;

const STAFF: &str = "person fay roles=CFO; person ann; person bob; person zed; person ines";
const TWO: &str = "start s -> a\nuser a who=fay -> z\nuser z who=zed -> e\nend e";
const TABLE: &str = r#"<extensionElements><fields xmlns="https://quorate.dev/form"><field name="rows" type="table" columns="what, cost"/><field name="pay" type="text"/></fields></extensionElements>"#;

fn run(driver: &mut Driver, commands: &str) {
    for line in commands.replace("ADMIN", "user=root groups=admin").split("; ") {
        let printed = script::carry_out(driver, &Vec::from_iter(line.split_whitespace())).unwrap();
        assert!(!printed.starts_with('!'), "{line}: {printed}");
    }
}

fn driven(file: &str, commands: &str) -> Driver {
    let mut driver = Driver::new(model(file));
    run(&mut driver, &format!("{STAFF}; {commands}"));
    driver
}

/// The record before it is sealed.
fn record_of(members: &mut [Driver]) -> Value {
    let models = members.iter().map(|it| (it.model.clone(), it.instance.clone())).collect();
    members[0].library.family = models;
    let steps = Vec::from_iter(members.iter().map(|it| [(it.now, it.events.clone())]));
    let keys = members.iter().map(|it| it.instance.key());
    let family = Vec::from_iter(keys.zip(steps.iter().map(|it| &it[..])));
    audit_record(&family, &members[0].library).unwrap()
}

/// The entries of an instance in short, without its start.
fn told(instance: &Value) -> String {
    let entry = |it: &Value| {
        let paths = "/by /what /node/id /why /how /class /in_place_of/how /in_place_of/person /debts/0/node/id \
            /rules/0/verdict /reason /undone/how";
        let words = paths.split(' ').filter_map(|path| it.pointer(path)?.as_str());
        let values = it["values"].as_array().into_iter().flatten();
        let values = values.map(|it| format!(" {}={}", it["name"].as_str().unwrap(), it["value"]));
        Vec::from_iter(words).join(" ") + &String::from_iter(values)
    };
    Vec::from_iter(instance["history"].as_array().unwrap()[1..].iter().map(entry)).join("; ")
}

#[test]
fn it_says_who_decided_on_what_and_what_happened_without_them() {
    let deadline = TWO.replace("who=fay", "who=fay deadline=PT1H/pass");
    let mapped = r#"start s -> b
        <userTask id="b" quorate:assignee="bob"><extensionElements><zeebe:ioMapping><zeebe:output source="=n * 2" target="n"/></zeebe:ioMapping></extensionElements></userTask>
        flow b -> e
        end e"#;
    let end = "complete z user=zed";
    for (file, commands, wanted) in [
        (
            TWO,
            "start by=ines $n=1.10; complete a user=fay $n=2.50; complete z user=zed $n=3",
            "fay approved a n=2.50; zed approved z n=3; ended completed",
        ),
        (
            mapped,
            "start by=ines $n=1; complete b user=bob $n=4",
            "bob approved b n=4; ended completed",
        ),
        (
            &TWO.replace("who=fay", "who=fay field=pay:hidden"),
            &format!("start by=ines $pay=7; complete a user=fay; {end}"),
            "fay approved a; zed approved z pay=7; ended completed",
        ),
        (
            TWO,
            &format!("person fay away=bob:0:60000; start by=ines; complete a user=bob; {end}"),
            "bob approved a substituted fay; zed approved z; ended completed",
        ),
        (
            TWO,
            &format!("start by=ines; transfer a user=fay to=bob; complete a user=bob; {end}"),
            "fay handed a transferred; bob approved a transferred fay; zed approved z; ended completed",
        ),
        (
            TWO,
            &format!(
                "start by=ines $n=1; complete a user=fay; return z user=zed to=initiator reason=less; \
                 complete s user=ines $n=2; complete a user=fay; {end}"
            ),
            "fay approved a return n=1; zed moved z return less; ines submitted s n=2; fay approved a n=2; \
             zed approved z n=2; ended completed",
        ),
        (
            &deadline,
            &format!("start by=ines; wait 3600000; {end}"),
            "passed a deadline; zed approved z; ended completed",
        ),
        (
            TWO,
            &format!("start by=ines; reroute to=z ADMIN reason=away; {end}"),
            "root moved a reroute away; root waived_debts a away; zed approved z; ended completed",
        ),
        (
            &format!("policy revokeDays=30\n{TWO}"),
            &format!("start by=ines; complete a user=fay; {end}; revoke user=ines reason=oops"),
            "fay approved a; zed approved z; ended completed; ines ended revoked oops",
        ),
    ] {
        assert_eq!(
            told(&record_of(&mut [driven(file, commands)])["request"]),
            wanted,
            "{commands}"
        );
    }
}

#[test]
fn a_rule_stands_there_as_it_was_with_its_waiver() {
    let file =
        format!("rule id=cfo kind=approval when=n~>~5 roles=CFO\n{TWO}").replace("fay", "ann");
    let commands = "start by=ines $n=9; complete a user=ann; complete z user=zed; waive cfo user=bob reason=phone";
    let request = record_of(&mut [driven(&file, commands)])["request"].take();
    let wanted =
        "checked e broken; bob waived_rule e broken phone; checked e waived; ended completed";
    assert!(told(&request).ends_with(wanted), "{}", told(&request));
    let rule = json!({"id": "cfo", "kind": "approval", "when": "n > 5", "roles": ["CFO"]});
    assert_eq!(
        [&request["rules"][0]["rule"], &request["rules"][0]["verdict"]],
        [&rule, &json!("waived")]
    );
}

#[test]
fn a_decision_that_the_standing_no_longer_shows_is_undone_too() {
    let people = Vec::from_iter((0..25).map(|it| format!("p{it}")));
    let file = TWO.replace("who=fay", &format!("who={} +mode=all", people.join(",")));
    let votes = String::from_iter(people.iter().map(|it| format!("complete a user={it}; ")));
    let staff = String::from_iter(people.iter().map(|it| format!("person {it}; ")));
    let commands =
        format!("{staff}start by=ines; {votes}return z user=zed to=initiator; withdraw user=ines");
    let told = told(&record_of(&mut [driven(&file, &commands)])["request"]);
    assert_eq!(told.matches("approved a return").count(), 25, "{told}");
}

#[test]
fn an_imported_decision_is_marked_and_approves_only_with_a_word() {
    let mut driver = half_signed();
    run(&mut driver, "terminate ADMIN reason=so");
    let request = record_of(&mut [driver])["request"].take();
    let all = request["history"].as_array().unwrap();
    let of = |what: &str| all.iter().find(|it| it["what"] == what).unwrap();
    assert_eq!(
        [&of("approved")["by"], &of("approved")["imported"]],
        [&json!("carol"), &json!(true)]
    );
    assert_eq!(all.iter().filter(|it| it["what"] == "approved").count(), 1, "{request:#}");
    assert!(of("ended").get("imported").is_none());
}

#[test]
fn a_called_instance_is_part_of_it_for_those_who_see_it() {
    let mut family = Family::start(
        "start s -> c\nCALL\nflow c -> e\nend e",
        "start s -> b\nuser b assignee=bob -> e\nend e",
    );
    family.child("complete b user=bob");
    let record = record_of(&mut family.members);
    assert_eq!(told(&record["called"][0]), "bob approved b amount=100; ended completed");
    let root = family.members[0].instance.key();
    let copy = seal_record(record, &[1; 32], &BTreeMap::from([(root, None)]));
    assert_eq!((copy.withheld, copy.copy.to_string().contains("bob")), (1, false));
}

#[test]
fn a_call_that_was_broken_off_says_so() {
    for (commands, dropped) in [("", Value::Null), ("wait 3600000", json!(true))] {
        let mut family = Family::start(
            "start s -> c\nCALL\nflow c -> e\nboundary t on=c duration=PT1H -> e\nend e",
            "start s -> a\nuser a assignee=fay -> z\nuser z assignee=zed -> e\nend e",
        );
        family.child("complete a user=fay");
        match commands {
            "" => family.child("complete z user=zed"),
            wait => family.caller(wait),
        };
        assert_eq!(record_of(&mut family.members)["called"][0]["caller"]["dropped"], dropped);
    }
}

fn sight_of(driver: &Driver, user: &str) -> BTreeMap<Key, Option<Sight>> {
    let mut work = Work::default();
    driver.events.iter().for_each(|it| work.note(&driver.model, it.clone()));
    let open = [Shown::by, Shown::writable].map(|it| Shown::in_all_forms(&driver.model, it));
    let person = Operator { user: user.into(), groups: Vec::new() };
    let sight = Sight::of_person(&driver.model, &driver.instance, &work, open, &person);
    BTreeMap::from([(driver.instance.key(), Some(sight))])
}

#[test]
fn every_copy_has_one_signed_text_and_nothing_that_its_reader_may_not_see() {
    let file = format!(
        "policy title==pay\nrule id=cfo kind=approval when=pay~!=~\"x\" roles=CFO\n{TABLE}\n{}",
        TWO.replace("who=zed", "who=zed field=pay:hidden,rows.cost:hidden")
    );
    let long = "y".repeat(600);
    let commands = format!(
        r#"start by=ines $pay=SECRET $long={long} $rows=[{{"what":"pen","cost":"SECRET"}}]; complete a user=fay opinion=SECRET; complete z user=zed opinion=fine"#
    );
    let mut driver = [driven(&file, &commands)];
    let (record, [driver]) = (record_of(&mut driver), &driver);
    let sealed = |sights| seal_record(record.clone(), &[1; 32], &sights);
    let whole = sealed(BTreeMap::from([(driver.instance.key(), None)]));
    let [fay, zed] = ["fay", "zed"].map(|it| sealed(sight_of(driver, it)));
    assert_eq!((whole.withheld, &fay.copy), (0, &whole.copy));
    assert_eq!(whole.copy["request"]["title"]["text"], "SECRET");
    assert_eq!(whole.copy.to_string().matches(&long).count(), 1, "a large value is written once");
    assert_eq!(zed.signed, whole.signed);
    let copy = zed.copy.to_string();
    assert!(copy.contains(r#"[{"what":"pen"}]"#) && !copy.contains("SECRET"), "{copy}");
    let salt = whole.copy["request"]["title"]["salt"].as_str().unwrap();
    assert!(!copy.contains(salt) && !whole.signed.contains("SECRET"));
    assert_ne!(seal_record(record.clone(), &[2; 32], &sight_of(driver, "zed")).signed, zed.signed);
}

/// A digest that was printed must fit the record that a later release makes of the same facts.
#[test]
fn the_format_is_frozen() {
    let commands = "start by=ines $n=1.10; complete a user=fay opinion=fine; complete z user=zed decision=reject";
    let mut driver = [driven(TWO, commands)];
    let sealed = seal_record(record_of(&mut driver), &[1; 32], &BTreeMap::new());
    assert_eq!(sealed.signed, include_str!("audit_record.json").trim());
}
