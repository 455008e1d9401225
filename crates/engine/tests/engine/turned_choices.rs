//! A new value of a guarded variable goes to the people whom the request names by then, also by unguarded ones.

use crate::derived_values::IDLE;
use crate::guarded_results::script;
use crate::one_account::Family;

const BY_CENTRE: &str = "user v who==if~cc=\"it\"~then~\"cio\"~else~\"lead\" +guarded=amount";
const BOB: &str = "user b who=bob -> z\nuser z who=zed -> pay\njob pay pays=true -> e\nend e";
const BOTH: &str = "$amount=9000 $cc=it";

fn started(process: &str) -> Family {
    let mut family = Family::of(process, IDLE);
    family.caller("start by=ines $amount=100 $cc=hr");
    family
}

/// The people who have open work.
fn asked(family: &Family) -> String {
    let instance = &family.members[0].instance;
    let tasks = instance.activities().keys().filter_map(|it| instance.task(*it));
    let items = tasks.flat_map(|it| it.open_items());
    Vec::from_iter(items.filter_map(|it| it.1.data.assignee.as_deref())).join(" ")
}

#[test]
fn a_guard_who_was_left_out_is_asked_if_both_change() {
    let flag = script("k", "it", "cc = \"it\"", "x");
    let name = script("k", "who", "if cc = \"it\" then \"cio\" else null", "x");
    for before in [
        "user k who==if~cc=\"it\"~then~\"cio\"~else~null +onEmpty=pass +guarded=amount -> b",
        &format!("{flag}\nxor x -> v [= it], b default\nuser v who=cio +guarded=amount -> b"),
        &format!("{flag}\nuser x who=cio +guarded=amount +autoSkip==not(it) -> b"),
        &format!("{name}\nuser x who==who +onEmpty=pass +guarded=amount -> b"),
    ] {
        for (acts, wanted) in [
            (BOTH, "cio"),
            ("$cc=it; complete z user=zed $amount=9000", "cio"),
            ("$cc=it", "zed"),
            ("$amount=9000", "zed"),
        ] {
            let mut family = started(&format!("start s -> k\n{before}\n{BOB}"));
            family.caller(&format!("complete b user=bob {acts}"));
            assert_eq!(asked(&family), wanted, "{before}: {acts}");
        }
    }
}

#[test]
fn an_open_task_gets_the_people_for_the_new_values() {
    for acts in ["complete v user=lead", "complete v user=lead; return b user=bob to=v"] {
        let mut family = started(&format!("start s -> v\n{BY_CENTRE} -> b\n{BOB}"));
        family.caller(&format!("{acts} {BOTH}"));
        assert_eq!(asked(&family), "cio", "{acts}");
    }
    let mut family = started(&format!(
        "start s -> f\nand f -> v, p\n{BY_CENTRE} -> j\nuser p who=pia -> j\nand j -> b\n{BOB}"
    ));
    family.caller(&format!("complete p user=pia {BOTH}"));
    assert_eq!(asked(&family), "cio");
}

#[test]
fn a_name_for_a_later_stage_asks_nobody_again() {
    let mut family = started(&format!("start s -> v\n{BY_CENTRE} -> b\n{BOB}"));
    family.caller("complete v user=lead $amount=9000; complete b user=bob $cc=it");
    assert_eq!(asked(&family), "zed");
}

#[test]
fn a_group_that_was_empty_is_asked_about_a_new_submit() {
    let mut family = Family::of(
        &format!("start s -> v\nuser v who.groups=fin +onEmpty=pass +guarded=amount -> b\n{BOB}"),
        IDLE,
    );
    family.caller("person ines; person bob; start by=ines $amount=100; person cfo groups=fin");
    family.caller("return b user=bob to=initiator resubmit=straight_back");
    family.caller("complete s user=ines $amount=9000");
    assert_eq!(family.state(), "v");
}

#[test]
fn a_variable_that_names_the_next_approver_says_nothing_about_the_last() {
    let chain = "user v who==next +guarded=amount +onEmpty=pass -> x
        xor x -> v [= next != null], b default";
    let stages = "user v who==next +guarded=amount -> w\nuser w who==next -> b";
    for (process, acts, wanted) in [
        (chain, "complete v user=ann $next=null; complete b user=bob $amount=9000", "ann"),
        (chain, "complete v user=ann $next=null $amount=90", "bob"),
        (stages, "complete v user=ann $next=cy $amount=90; complete w user=cy", "bob"),
        (
            stages,
            "complete v user=ann; complete w user=ann; complete b user=bob $amount=9 $next=null",
            "ann",
        ),
    ] {
        let mut family = Family::of(&format!("start s -> v\n{process}\n{BOB}"), IDLE);
        family.caller(&format!("start by=ines $amount=100 $next=ann; {acts}"));
        assert_eq!(asked(&family), wanted, "{acts}");
    }
}

#[test]
fn a_guard_is_not_lost_to_a_change_that_names_nobody() {
    let name = script("k", "who", "if cc = \"it\" then null else \"lead\"", "v");
    let mut family = started(&format!(
        "start s -> k\n{name}\nuser v who==who +onEmpty=pass +guarded=amount -> b\n{BOB}"
    ));
    family.members[0].may_stop = true;
    family.caller(&format!("complete v user=lead; complete b user=bob {BOTH}"));
    family.caller("complete b user=bob; complete z user=zed");
    assert!(family.state().contains("v was to be asked again"), "{}", family.state());
}

#[test]
fn a_new_value_that_is_escalated_again_goes_up_again() {
    let mut family = started(&format!(
        "start s -> v\nuser v who=ann +words=escalate +guarded=amount -> x
        xor x -> d [= decision = \"escalate\"], b default\nuser d who=cfo -> b\n{BOB}"
    ));
    let escalates = "complete v user=ann decision=escalate";
    family.caller(&format!("{escalates}; complete d user=cfo; complete b user=bob $amount=9000"));
    family.caller(escalates);
    assert_eq!(asked(&family), "cfo");
}

#[test]
fn what_people_change_in_a_call_counts_as_theirs() {
    let clerk = "start s -> k\nuser k who=kim -> e\nend e";
    let empty = "user v who==if~cc=\"it\"~then~\"cio\"~else~null +onEmpty=pass +guarded=amount";
    let mut family =
        Family::start(&format!("start s -> v\n{empty} -> c\nCALL\nflow c -> b\n{BOB}"), clerk);
    family.child(&format!("complete k user=kim {BOTH}"));
    assert_eq!(asked(&family), "cio");

    let process = "start s -> p\nsub p -> c {\nstart ps -> x\nxor x -> v [= cc != \"it\"], pe default
        user v who=law +guarded=amount -> pe\nend pe\n}\nCALL\nflow c -> pay\njob pay pays=true -> e\nend e";
    let mut family = Family::start(process, clerk);
    family.members[0].may_stop = true;
    family.caller("complete v user=law $cc=hr");
    family.child(&format!("complete k user=kim {BOTH}"));
    family.child("complete k user=kim");
    assert!(family.state().contains("only a change of cc"), "{}", family.state());
}
