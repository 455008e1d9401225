//! Whoever is owed a say keeps it when the task, the call or the list is another one.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::{after, says};

const ADMIN: &str = "user=root groups=admin reason=r";
const PAY: &str = "job pay pays=true -> e\nend e outcome=ok";

fn call(id: &str, more: &str, next: &str) -> String {
    format!(
        "<callActivity id='{id}'><extensionElements><zeebe:calledElement processId='child'/>\
         </extensionElements>{more}</callActivity>\nflow {id} -> {next}"
    )
}

/// The people who have open work in a member of a family.
fn asked(family: &Family, at: usize) -> String {
    let instance = &family.members[at].instance;
    let tasks = instance.activities().keys().filter_map(|it| instance.task(*it));
    let items = tasks.flat_map(|it| it.open_items());
    Vec::from_iter(items.map(|it| it.1.data.assignee.as_deref().unwrap_or("anybody"))).join(" ")
}

#[test]
fn a_group_in_which_all_count_keeps_the_place_of_a_member_who_has_rejected_and_left() {
    let leaves = "person vic groups=board off";
    let own = format!("complete a user=vic decision=reject; {leaves}");
    let of_successor =
        format!("handover from=vic to=kim {ADMIN}; {leaves}; complete a user=kim decision=reject");
    let of_colleague = format!("complete a user=ann decision=reject; {leaves}");
    let run = |mode: &str, refusal: &str, change: &str| {
        let process = format!(
            "start s -> a\nuser a who.groups=board {mode} +guarded=amount +onReject=initiator -> e\nend e"
        );
        let acts = format!(
            "person ines; person kim; person ann groups=board; person vic groups=board; \
             start by=ines $amount=100; {refusal}; complete s user=ines {change}; complete a user=ann"
        );
        after(&process, &acts)
    };
    for refusal in [&own, &of_successor] {
        says(&run("+mode=all", refusal, ""), "needs the decision of vic");
        says(&run("+mode=all", refusal, "$amount=5"), "finished Completed");
        says(&run("", refusal, ""), "finished Completed");
    }
    says(&run("+mode=all", &of_colleague, ""), "finished Completed");
}

/// Kim has got the work at `l` and decided it, and Bob's new amount has had the whole fork done again.
fn after_kim(people: &str, way: &str, word: &str) -> Family {
    let process = format!(
        "start s -> m\nuser m who=mia +guarded=amount -> f\nand f -> l, b\nuser l {people} -> j
        user b who=bob -> j\nand j -> y\nxor y -> no [= decision = \"reject\"], pay default
        {PAY}\nend no outcome=no rejected"
    );
    let mut family = Family::start(&process, IDLE);
    family.caller("person lea groups=law; person leo groups=law; person kim");
    family.caller(&format!(
        "complete m user=mia; {way}; complete l user=kim decision={word}; complete b user=bob $amount=99; \
         complete m user=mia; complete b user=bob"
    ));
    family
}

#[test]
fn whoever_was_given_unclaimed_work_and_has_rejected_is_asked_beside_its_candidates() {
    let reassign = format!("reassign l to=kim {ADMIN}");
    let (lea, kim) = ("complete l user=lea groups=law", "complete l user=kim");
    for people in ["users=lea,leo", "groups=law", "who.users=lea,leo/asOne"] {
        let people = format!("{people} deadline=PT1H/transfer/kim");
        for way in [&reassign, "wait 3600000"] {
            for (first, second) in [(lea, kim), (kim, lea)] {
                let mut family = after_kim(&people, way, "reject");
                family.caller(first);
                assert_eq!(family.state(), "l, j", "{people}, {way}, {first}");
                family.caller(second);
                assert_eq!(family.state(), "pay");
            }
            let mut family = after_kim(&people, way, "reject");
            family.caller(&format!("{lea}; {kim} decision=reject"));
            assert_eq!(family.state(), "rejected no");

            let mut family = after_kim(&people, way, "approve");
            family.caller(lea);
            assert_eq!(family.state(), "pay");
        }
    }
}

#[test]
fn a_candidate_who_was_given_the_work_gets_it_back_alone() {
    let mut family = after_kim("users=lea,kim", &format!("reassign l to=kim {ADMIN}"), "reject");
    assert_eq!(asked(&family, 0), "kim");
    family.caller("complete l user=kim");
    assert_eq!(family.state(), "pay");
}

/// The first call has been rejected, and Ines has sent the request on to another call of the same process.
fn in_second_call(refusal: &str, change: &str) -> Family {
    let input =
        "<zeebe:ioMapping><zeebe:input source='=second' target='amount'/></zeebe:ioMapping>";
    let caller = format!(
        "start s -> c\n{}\nxor x -> r [= calledOutcomeClass = \"rejected\"], pay default
        user r who.initiator=true -> d\n{}\n{PAY}",
        call("c", "", "x"),
        call("d", "", "pay").replace("</ext", &format!("{input}</ext"))
    );
    let called = "start s -> q\nuser q who=cal -> a\nuser a who==boss +guarded=amount -> e\nend e";
    let mut family = Family::of(&caller, called);
    family.caller("start by=ines $amount=100 $second=100 $boss=mia");
    family.child(refusal);
    family.caller(&format!("complete r user=ines {change}"));
    family.child("complete q user=cal");
    family
}

#[test]
fn another_call_activity_asks_the_added_approver_or_step_that_has_rejected_its_request() {
    let added = "complete q user=cal; add a user=mia who=law";
    let step = "insert after=a who=law user=cal; complete q user=cal";
    for asks in [added, step] {
        let refusal = format!("{asks}; complete a user=mia; complete a user=law decision=reject");
        for change in ["", "$note=x"] {
            let mut family = in_second_call(&refusal, change);
            family.child("complete a user=mia");
            assert_eq!(asked(&family, 2), "law", "{asks} {change}");
            family.child("complete a user=law");
            assert_eq!(family.state(), "pay");
        }
        let of_boss = format!("{asks}; complete a user=mia decision=reject");
        for (refusal, change, boss) in
            [(&refusal, "$second=5", "mia"), (&refusal, "$boss=cfo", "cfo"), (&of_boss, "", "mia")]
        {
            let mut family = in_second_call(refusal, change);
            family.child(&format!("complete a user={boss}"));
            let outcome = family.members[2].instance.outcome().map(|it| it.class.as_str());
            assert_eq!(outcome, Some("completed"), "{refusal} {change}");
        }
    }
}

#[test]
fn a_reopening_asks_the_people_of_its_own_stage() {
    let script = |id: &str, person: &str, next: &str| {
        format!(
            "<scriptTask id='{id}'><extensionElements><zeebe:script resultVariable='who' \
             expression='= &quot;{person}&quot;'/></extensionElements></scriptTask>\nflow {id} -> {next}"
        )
    };
    let process = format!(
        "start s -> t\n{}\nuser a who==who +guarded=amount -> u\n{}\nuser b who==who +guarded=amount -> e\nend e",
        script("t", "ann", "a"),
        script("u", "bob", "b")
    );
    for (target, wanted) in [("a", "ann"), ("b", "bob"), ("a $who=cy", "cy")] {
        let mut family = Family::start(&process, IDLE);
        family.caller("complete a user=ann; complete b user=bob decision=reject");
        family.caller(&format!("reopen {target} {ADMIN}"));
        assert_eq!(asked(&family, 0), wanted);
        if wanted != "bob" {
            family.caller(&format!("complete a user={wanted}"));
            assert_eq!(asked(&family, 0), "bob");
        }
    }
}

/// Who decides at `u` in each run for a new list, after Bob has asked Cy in the second run of the old one.
fn asked_in_runs(asks: &str, old: &str, new: &str) -> Vec<String> {
    let runs = "<multiInstanceLoopCharacteristics><extensionElements><zeebe:loopCharacteristics \
                inputCollection='=people' inputElement='p'/></extensionElements></multiInstanceLoopCharacteristics>";
    let caller = format!(
        "start s -> g\nuser g who=gus +guarded=people -> a\n{}\nend e",
        call("a", runs, "e")
    );
    let mut family =
        Family::of(&caller, "start s -> t\nuser t who=bob -> u\nuser u who=uma -> e\nend e");
    family.caller(&format!("start $people={old}; complete g user=gus"));
    family.run(2, asks);
    family.caller(&format!("set $people={new}; complete g user=gus"));
    let people = (3..family.members.len()).map(|at| {
        family.run(at, "complete t user=bob");
        asked(&family, at)
    });
    people.collect()
}

const STEP: &str = "insert before=u who=cy user=bob";

#[test]
fn a_temporary_step_of_a_repeated_call_follows_its_item() {
    for (new, wanted) in [
        ("[2,1]", &["cy", "uma"][..]),
        ("[2]", &["cy"]),
        ("[3,1,2]", &["uma", "uma", "cy"]),
        ("[1,2,3]", &["uma", "cy", "uma"]),
        ("[5,1]", &["cy", "uma"]),
    ] {
        assert_eq!(asked_in_runs(STEP, "[1,2]", new), wanted, "{new}");
    }
}

#[test]
fn every_run_asks_them_if_the_old_list_was_too_large_to_keep() {
    let added = "complete t user=bob; add u user=uma who=cy";
    for (size, of_step, of_added) in [(70_000, "cy", "uma cy"), (600, "uma", "uma")] {
        let item = format!("\"{}\"", "x".repeat(size));
        let (old, new) = (format!("[{item},2]"), format!("[2,{item}]"));
        assert_eq!(asked_in_runs(STEP, &old, &new), ["cy", of_step]);
        assert_eq!(asked_in_runs(added, &old, &new), ["uma cy", of_added]);
    }
}
