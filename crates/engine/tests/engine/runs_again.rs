//! A repeated activity that is asked again has the runs and the objections that it had.

use crate::derived_values::IDLE;
use crate::one_account::Family;

/// A run for each of `items`, behind Mia's task. A reject leads to a rejected end.
fn started(people: &str, items: &str) -> Family {
    let process = format!(
        "start s -> m\nuser m who=mia +guarded=iban -> a
        <userTask id=\"a\"><extensionElements><quorate:approval guarded=\"amount\"><quorate:participant {people}=\"= it\"/>\
        </quorate:approval></extensionElements>\
        <multiInstanceLoopCharacteristics quorate:collection=\"= items\" quorate:elementVariable=\"it\"/></userTask>
        flow a -> x\nxor x -> no [= decision = \"reject\"], pay default
        job pay pays=true -> e\nend e outcome=paid\nend no outcome=no rejected"
    );
    let mut family = Family::of(&process, IDLE);
    family.caller("person lea groups=law; person lou groups=law; person ian groups=it; person fay groups=fin; person mia");
    family
        .caller(&format!("start by=ines $amount=100 $iban=1 $items={items}; complete m user=mia"));
    family
}

/// Gives commands, each with the open work item of its person in the place of the node `a`. Whoever has none does nothing.
fn play(family: &mut Family, acts: &str) {
    for act in acts.split("; ") {
        let person = act.split(' ').find_map(|it| it.strip_prefix("user="));
        let instance = &family.members[0].instance;
        let tasks = instance.activities().keys().filter_map(|it| instance.task(*it));
        let own = tasks
            .flat_map(|it| &it.items)
            .find(|it| it.1.is_open() && it.1.data.assignee.as_deref() == person);
        match own.map(|it| it.0.0) {
            None if act.contains(" a ") => {}
            item => drop(family.caller(&act.replace(" a ", &format!(" #{} ", item.unwrap_or(0))))),
        }
    }
}

#[test]
fn an_added_run_comes_again_in_the_same_round() {
    for (acts, wanted) in [
        ("complete a user=fay; complete a user=ian $amount=9000", "a"),
        (
            "complete a user=lea decision=reject; complete a user=fay; complete a user=ian $amount=9000",
            "a",
        ),
        ("complete a user=ian $iban=2; complete m user=mia", "a"),
        ("retract m user=mia; complete m user=mia", "a"),
        ("return a user=ian to=initiator; complete s user=ines; complete m user=mia", "pay"),
    ] {
        let mut family = started("users", r#"["ian","fay"]"#);
        play(
            &mut family,
            &format!(
                "add-run #5 item=\"lea\" user=ian; {acts}; complete a user=ian; complete a user=fay"
            ),
        );
        assert_eq!(family.state(), wanted, "{acts}");
        play(&mut family, "complete a user=lea");
        assert_eq!(family.state(), "pay", "{acts}");
    }
}

#[test]
fn no_colleague_answers_for_the_undone_reject_of_a_run() {
    for change in [
        "complete a user=fay; complete a user=ian $amount=9000",
        "complete a user=ian $iban=2; complete m user=mia",
    ] {
        let mut family = started("groups", r#"["law","fin","it"]"#);
        play(&mut family, &format!("complete a user=lea decision=reject; {change}"));
        play(&mut family, "complete a user=lou; complete a user=fay; complete a user=ian");
        assert_eq!(family.state(), "a", "{change}");
        play(&mut family, "complete a user=lea");
        assert_eq!(family.state(), "pay", "{change}");
    }
}

#[test]
fn an_added_approver_follows_the_item_and_not_its_place() {
    let process = "start s -> m\nuser m who=mia -> p\nsub p -> z {
        <multiInstanceLoopCharacteristics quorate:collection=\"= items\" quorate:elementVariable=\"it\"/>
        start ps -> a\nuser a who==it.who +guarded=it +mode=all +waitAll=true -> pe\nend pe\n}
        user z who=zed -> e\nend e";
    let list = |items: &str| {
        let item = |it: &str| format!("{{\"who\":\"{}\",\"sum\":{}}}", &it[..3], &it[3..]);
        format!("$items=[{}]", Vec::from_iter(items.split(' ').map(item)).join(","))
    };
    for (items, wanted) in [
        ("bob2 ann1", "bob"),
        ("eve5 ann1 bob2", "bob"),
        ("bob3 ann1", "bob"),
        ("ann1 bob3", "bob"),
        ("bob3 ann7", "bob ann"),
        ("eve5 ann1 bob3", "eve bob"),
    ] {
        let mut family = Family::of(process, IDLE);
        family.caller(&format!("start by=ines {}; complete m user=mia", list("ann1 bob2")));
        play(&mut family, "add a user=bob who=cy; complete a user=cy decision=reject");
        family.caller(&format!("set {}", list(items)));
        let instance = &family.members[0].instance;
        let tasks = instance.activities().keys().filter_map(|it| instance.task(*it));
        let people = tasks.map(|it| {
            Vec::from_iter(it.items.values().filter_map(|it| it.data.assignee.as_deref()))
        });
        let with_cy = Vec::from_iter(people.filter(|it| it.contains(&"cy")).map(|it| it[0]));
        assert_eq!(with_cy.join(" "), wanted, "{items}");
    }
}

#[test]
fn a_move_names_the_added_run_that_it_drops() {
    let refused = "; complete a user=lea decision=reject; complete a user=fay; complete a user=ian";
    for (acts, moved, again) in [
        ("", "reroute to=m", "complete m user=mia; "),
        ("", "reroute to=a", ""),
        (refused, "reopen m", "complete m user=mia; "),
        (refused, "reopen a", ""),
    ] {
        let mut family = started("users", r#"["ian","fay"]"#);
        play(&mut family, &format!("add-run #5 item=\"lea\" user=ian{acts}"));
        let printed = family.caller(&format!("{moved} user=root groups=admin reason=r"));
        let is_named = printed.contains("waived: the run that ian added at a");
        assert_eq!(is_named, !again.is_empty(), "{moved}: {printed}");
        play(&mut family, &format!("{again}complete a user=ian; complete a user=fay"));
        assert_eq!(family.state(), if is_named { "pay" } else { "a" }, "{moved}");
    }
}

/// Three people vote, each in a run, until a condition holds.
fn voting(condition: &str, votes: &str) -> Family {
    let process = format!(
        "start s -> a
        <userTask id=\"a\"><extensionElements><quorate:verdict variable=\"approved\"/><quorate:approval guarded=\"amount\">\
        <quorate:participant users=\"= it\"/></quorate:approval></extensionElements>\
        <multiInstanceLoopCharacteristics quorate:collection=\"= people\" quorate:elementVariable=\"it\" \
        quorate:outputCollection=\"votes\" quorate:outputElement=\"= approved\">\
        <completionCondition>= {condition}</completionCondition></multiInstanceLoopCharacteristics></userTask>
        flow a -> b\nuser b who=bob -> pay\njob pay pays=true -> e\nend e"
    );
    let mut family = Family::of(&process, IDLE);
    family.caller(&format!(
        r#"start by=ines $amount=100 $people=["ian","fay","lea"] $votes={votes}"#
    ));
    family
}

#[test]
fn a_completion_condition_counts_no_run_that_has_not_ended() {
    for (condition, needed) in [
        ("count(votes) = count(people)", 3),
        ("every it in votes satisfies it = true", 3),
        ("count(votes[item != false]) &gt;= 2", 2),
        ("count(votes[item != null]) &gt;= 2", 2),
    ] {
        let mut family = voting(condition, "[]");
        for person in &["lea", "ian", "fay"][..needed] {
            assert_eq!(family.state(), "a", "{condition}");
            play(&mut family, &format!("complete a user={person}"));
        }
        assert_eq!(family.state(), "b", "{condition}");
    }
}

#[test]
fn a_completion_condition_reads_the_results_of_its_own_pass() {
    let mut family = voting("count(votes[item = true]) &gt;= 2", "[true,true]");
    for (act, wanted) in [
        ("complete a user=ian", "a"),
        ("complete a user=lea", "b"),
        ("complete b user=bob $amount=900; complete a user=fay", "a"),
        ("complete a user=ian", "b"),
    ] {
        play(&mut family, act);
        assert_eq!(family.state(), wanted, "{act}");
    }
}

#[test]
fn a_completion_condition_waits_for_an_added_run_and_does_not_count_it() {
    for condition in ["nrOfCompletedInstances &gt;= 2", "count(votes[item = true]) &gt;= 2"] {
        for people in [["ian", "fay", "xan"], ["xan", "ian", "fay"], ["ian", "xan", "lea"]] {
            let mut family = voting(condition, "[]");
            family.caller("add-run a item=\"xan\" user=ian");
            for person in people {
                assert_eq!(family.state(), "a", "{condition}, before {person}");
                play(&mut family, &format!("complete a user={person}"));
            }
            assert_eq!(family.state(), "b", "{condition}");
        }
    }
}

#[test]
fn an_added_run_does_not_write_over_a_no_in_a_variable() {
    for condition in ["ok = false", "nrOfCompletedInstances &gt;= 1"] {
        let process = format!(
            "start s -> a\n<userTask id=\"a\" quorate:assignee=\"= it\">\
            <multiInstanceLoopCharacteristics quorate:collection=\"= people\" quorate:elementVariable=\"it\">\
            <completionCondition>= {condition}</completionCondition></multiInstanceLoopCharacteristics></userTask>
            flow a -> x\nxor x -> no [= ok = false], e default\nend e outcome=e\nend no outcome=no rejected"
        );
        let mut family = Family::of(&process, IDLE);
        family.caller(r#"start by=ines $people=["ian","fay"]; add-run a item="xan" user=ian"#);
        play(&mut family, "complete a user=ian $ok=false");
        assert_eq!(family.state(), "rejected no", "{condition}");
    }
}

const SUBMIT: &str = "complete s user=ines";
const HOUR: &str = "wait 3600000";
const DEADLINE: &str = "<quorate:deadline after='PT1H' action='pass'/>";
const TIMER: &str = "boundary t on=a duration=PT1H -> pay";

/// A run for each of `items`, one after the other, and then a payment. A reject goes to the initiator.
fn in_turns([rules, people, deadline, more]: [&str; 4], items: &str, acts: &str) -> Family {
    let process = format!(
        "start s -> a
        <userTask id='a'><extensionElements><quorate:approval onReject='initiator' {rules}><quorate:participant {people}/>\
        </quorate:approval>{deadline}</extensionElements>\
        <multiInstanceLoopCharacteristics isSequential='true' quorate:collection='= items' quorate:elementVariable='it'/></userTask>
        flow a -> pay\njob pay pays=true -> e\nend e\n{more}"
    );
    let mut family = Family::of(&process, IDLE);
    family.members[0].may_stop = true;
    family.caller("person ines leader=boss; person boss; person ian groups=it; person law");
    family.caller("person lea groups=law; person lou groups=law; person fay groups=fin");
    family.caller(&format!("start by=ines $amount=100 $urgent=false $items={items}; {acts}"));
    family
}

fn is_paid(family: &Family) -> bool {
    family.state() == "pay"
}

#[test]
fn only_its_own_place_answers_the_reject_of_a_run() {
    let refused = format!(
        "complete a user=ian; complete a user=lea decision=reject; {SUBMIT}; complete a user=ian"
    );
    for (deadline, timer, answer, pays) in [
        (DEADLINE, "", "", false),
        ("", TIMER, "", false),
        ("", TIMER, "complete a user=lea; ", true),
        ("", TIMER, "complete a user=lou; ", true),
    ] {
        let file = ["guarded='amount'", "groups='= it'", deadline, timer];
        let family = in_turns(file, r#"["it","law","fin"]"#, &format!("{refused}; {answer}{HOUR}"));
        assert_eq!(is_paid(&family), pays, "{timer} {answer}: {}", family.state());
    }
}

#[test]
fn a_run_that_has_refused_is_not_skipped_for_the_same_request() {
    let file = ["guarded='amount' autoSkip='= it = \"lea\" and urgent'", "users='= it'", "", ""];
    for (change, wanted) in [("", "a"), ("$amount=5", "pay")] {
        let acts = format!(
            "complete a user=ian; complete a user=lea decision=reject; {SUBMIT} {change}; complete a user=ian $urgent=true"
        );
        assert_eq!(in_turns(file, r#"["ian","lea"]"#, &acts).state(), wanted);
    }
}

#[test]
fn a_refused_item_stays_refused_whatever_becomes_of_the_others() {
    let refused = format!("complete a user=ian; complete a user=ian decision=reject; {SUBMIT}");
    for (deadline, timer, then, pays) in [
        (DEADLINE, "", " $items=[9000]", false),
        (DEADLINE, "", " $items=[20,9000]; complete a user=ian", false),
        (DEADLINE, "", "; complete a user=ian", false),
        (DEADLINE, "", " $items=[8000]", true),
        (DEADLINE, "", " $items=[9000,20]; complete a user=ian", true),
        ("", TIMER, "; complete a user=ian", false),
        ("", TIMER, " $items=[10,8000]; complete a user=ian", true),
    ] {
        let file = ["guarded='it'", "users='ian'", deadline, timer];
        let family = in_turns(file, "[10,9000]", &format!("{refused}{then}; {HOUR}"));
        assert_eq!(is_paid(&family), pays, "{timer} {then}: {}", family.state());
    }
}

#[test]
fn an_added_approver_follows_the_item_that_they_have_refused() {
    let acts = format!(
        "complete a user=ian; add a user=ian who=law; complete a user=law decision=reject; \
        {SUBMIT} $items=[20,9000]; complete a user=ian; complete a user=ian"
    );
    let mut family = in_turns(["guarded='it'", "users='ian'", "", ""], "[10,9000]", &acts);
    assert_eq!(family.state(), "a");
    family.caller("complete a user=law");
    assert!(is_paid(&family));
}

#[test]
fn the_skipped_run_of_the_initiator_is_only_for_her_values() {
    for items in [r#"["ines","ian"]"#, r#"[["ines","fay"],"ian"]"#] {
        let fay = if items.contains("fay") { "complete a user=fay; " } else { "" };
        let file = ["guarded='amount' onSelf='skip' mode='all'", "users='= it'", "", ""];
        let mut family = in_turns(file, items, &format!("{fay}complete a user=ian $amount=900"));
        family.caller(&format!("{fay}complete a user=boss; complete a user=ian"));
        assert!(is_paid(&family), "{items}: {}", family.state());
    }
}
