//! A chain of approvers that is drawn as a loop passes no level.

use crate::derived_values::IDLE;
use crate::guarded_results::{script, value};
use crate::one_account::Family;
use crate::owed_people::says;

const CALL: &str = "<callActivity id='c'><extensionElements><zeebe:calledElement processId='child'/>\
    </extensionElements></callActivity>";

/// Max approves up to 1,000, Dora up to 10,000, and the CEO the rest.
fn chain(amount: u32) -> Family {
    let text = format!(
        "start s -> a\nuser a who.users==~[\"max\",\"dora\",\"ceo\"][level] +guarded=amount -> x
        xor x -> n [= (level = 1 and amount > 1000) or (level = 2 and amount > 10000)], f default\n{}
        user f who=fay -> pay\njob pay pays=true -> e\nend e",
        script("n", "level", "level + 1", "a")
    );
    let mut family = Family::of(&text, IDLE);
    family.caller(&format!("start by=ines $level=1 $amount={amount}"));
    family
}

#[test]
fn a_retract_takes_the_level_back() {
    let mut family = chain(50_000);
    family.caller("complete a user=max; retract a user=max; complete a user=max");
    family.caller("complete a user=dora; retract a user=dora; complete a user=dora");
    family.caller("complete a user=ceo");
    assert_eq!(family.state(), "f");
}

#[test]
fn a_new_submit_begins_at_the_first_level() {
    let mut family = chain(5000);
    family.caller("complete a user=max; return a user=dora to=initiator; complete s user=ines");
    family.caller("complete a user=max; complete a user=dora");
    assert_eq!(family.state(), "f");
}

#[test]
fn an_amount_that_needs_fewer_levels_is_approved_too() {
    let mut family = chain(5000);
    family.caller("complete a user=max; complete a user=dora");
    says(&family.caller("complete f user=fay $amount=500"), "VOTES_ASKED_AGAIN");
    assert_eq!(family.state(), "a");
}

#[test]
fn a_new_amount_goes_through_all_levels() {
    let mut family = chain(50_000);
    family.caller("complete a user=max; complete a user=dora $amount=60000; complete a user=ceo");
    family.caller("complete a user=max; complete a user=dora; complete a user=ceo");
    family.caller("complete f user=fay $amount=70000; complete a user=max; complete a user=dora");
    family.caller("complete a user=ceo; complete f user=fay");
    assert_eq!(family.state(), "pay");
}

#[test]
fn so_it_does_with_a_call_for_each() {
    let caller = format!(
        "start s -> c\n{CALL}\nflow c -> n\n{}\nxor x -> c [= level < 3], f default
        user f who=fay -> pay\njob pay pays=true -> e\nend e",
        script("n", "level", "level + 1", "x")
    );
    let called =
        "start s -> a\nuser a who.users==~[\"max\",\"dora\"][level] +guarded=amount -> e\nend e";
    let mut family = Family::of(&caller, called);
    family.caller("start by=ines $level=1 $amount=100");
    for then in ["complete f user=fay $amount=900", "complete f user=fay"] {
        family.child("complete a user=max");
        family.child("complete a user=dora");
        family.caller(then);
    }
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_list_that_shrinks_gets_back_whoever_has_retracted() {
    let text = format!(
        "start s -> a\nuser a who.users==rest[1] -> n\n{}
        xor x -> a [= count(rest) > 0], f default\nuser f who=fay -> e\nend e",
        script("n", "rest", "remove(rest, 1)", "x")
    );
    let mut family = Family::of(&text, IDLE);
    family.caller("start by=ines $rest=[\"ann\",\"bob\",\"cy\"]; complete a user=ann");
    family.caller("complete a user=bob; complete a user=cy; retract a user=cy; retract a user=bob");
    family.caller("complete a user=bob; complete a user=cy");
    assert_eq!(family.state(), "f");
}

#[test]
fn a_worker_that_names_the_next_level_begins_anew_after_a_return() {
    let text = "start s -> w\njob w -> x\nxor x -> a [= next != \"none\"], e default
        user a who.users==next +guarded=amount +onReject=initiator -> w\nend e";
    let mut family = Family::start(text, IDLE);
    family.caller("complete-job w $next=ann; complete a user=ann");
    family.caller("complete-job w $next=bob; complete a user=bob decision=reject");
    assert_eq!(family.members[0].instance.variables().get("next"), None);
}

/// `level` counts from 1, and `a` leads to `next`.
fn two_levels(next: &str, more: &str) -> String {
    format!(
        "start s -> a\nuser a who.users==~[\"max\",\"dora\"][level] +guarded=amount -> {next}\n{more}\n{}
        xor x -> a [= level < 3], pay default\njob pay pays=true -> e\nend e",
        script("n", "level", "level + 1", "x")
    )
}

/// Max has approved at the first of them.
fn of_two(next: &str, more: &str) -> Family {
    let mut family = Family::of(&two_levels(next, more), IDLE);
    family.caller("start by=ines $level=1 $amount=100 $total=0; complete a user=max");
    family
}

#[test]
fn a_correction_for_a_later_level_goes_to_the_earlier_ones_too() {
    let mend = "xor y -> k [= decision = \"reject\"], n default\nuser k who=clerk -> a";
    for change in [
        "complete a user=dora decision=reject; complete k user=clerk $amount=900",
        "set $amount=900",
    ] {
        let mut family = of_two("y", mend);
        family.caller(&format!("{change}; complete a user=dora"));
        assert_eq!(family.state(), "a");
        family.caller("complete a user=max; complete a user=dora");
        assert_eq!(family.state(), "pay");
    }
}

#[test]
fn a_value_that_each_round_adds_up_belongs_to_its_round() {
    let mut family = of_two("t", &script("t", "total", "total + amount", "n"));
    family.caller("complete a user=dora $amount=200");
    assert_eq!(family.state(), "pay");
    assert_eq!(value(&family, "total"), "300");
}

#[test]
fn the_index_of_a_loop_outdates_none_of_its_rounds() {
    let text = format!(
        "start s -> g\n{}\nuser a who=cfo +guarded=amount -> n\n{}\nxor x -> g [= i <= 2], pay default
        job pay pays=true -> e\nend e",
        script("g", "amount", "items[i]", "a"),
        script("n", "i", "i + 1", "x")
    );
    let mut family = Family::of(&text, IDLE);
    family.caller("start by=ines $i=1 $items=[100,200]; complete a user=cfo; complete a user=cfo");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_retract_takes_back_the_item_with_its_index_and_total() {
    let text = format!(
        "start s -> g\n{}\nuser a who=cfo +guarded=amount -> t\n{}\n{}\nxor x -> g [= i <= 3], e default\nend e",
        script("g", "amount", "items[i]", "a"),
        script("t", "total", "total + amount", "n"),
        script("n", "i", "i + 1", "x")
    );
    let mut family = Family::of(&text, IDLE);
    family.caller("start by=ines $i=1 $total=0 $items=[100,200,300]; complete a user=cfo");
    family.caller("complete a user=cfo; retract a user=cfo");
    assert_eq!(["i", "amount", "total"].map(|it| value(&family, it)), ["2", "200", "100"]);
}

#[test]
fn a_value_that_is_entered_for_the_work_of_each_round_belongs_to_its_round() {
    let mut family = of_two("book", "user book who=acc -> d\nuser d who=ines -> n");
    family.caller("complete book user=acc; complete d user=ines $amount=200; complete a user=dora");
    assert_eq!(family.state(), "book");
}

#[test]
fn somebody_who_signs_at_every_level_does_not_end_the_chain() {
    let mut family = chain(5000);
    family.caller("add a user=max who=zed; complete a user=max; complete a user=zed");
    family.caller("complete a user=dora; complete a user=zed; complete f user=fay $amount=6000");
    family.caller("complete a user=max");
    assert_eq!(family.state(), "a");
}

#[test]
fn a_return_passes_no_level_that_has_its_own_task() {
    let text = format!(
        "start s -> y\nxor y -> a [= level = 1], b default\nuser a who=max +guarded=amount -> n
        user b who=dora +guarded=amount -> n\n{}\nxor x -> y [= level < 3], e default\nend e",
        script("n", "level", "level + 1", "x")
    );
    let mut family = Family::of(&text, IDLE);
    family.caller("start by=ines $level=1 $amount=100; complete a user=max");
    family.caller("return b user=dora to=a; complete a user=max");
    assert_eq!(family.state(), "b");
}

#[test]
fn a_loop_that_adds_up_other_values_is_not_walked_again() {
    let more = format!("{}\nuser d who=ines -> n", script("t", "total", "total + line", "d"));
    let mut family = Family::of(&two_levels("t", &more), IDLE);
    family.caller("start by=ines $level=1 $amount=100 $total=0 $line=1; complete a user=max");
    family.caller("complete d user=ines $line=2; complete a user=dora $amount=200");
    family.caller("complete d user=ines");
    assert_eq!([family.state(), value(&family, "total")], ["pay", "3"]);
}

#[test]
fn a_count_of_rejects_stays_when_the_chain_begins_again() {
    let count = script("k", "total", "total + 1", "a");
    let mut family =
        of_two("y", &format!("xor y -> k [= decision = \"reject\"], n default\n{count}"));
    family.caller("complete a user=dora decision=reject; complete a user=dora $amount=900");
    family.caller("complete a user=max");
    assert_eq!(value(&family, "total"), "1");
}

#[test]
fn a_fork_that_is_done_again_does_not_fall_back_into_its_earlier_rounds() {
    let text = "start s -> d\nuser d assignee=ines -> k\nand k -> a, l\nuser l who=law +guarded=amount -> j
        user a who=ann +guarded=amount -> j\nand j -> x\nxor x -> d [= decisions.a = \"again\"], f default
        user f who=fay -> e\nend e";
    let mut family = Family::start(text, IDLE);
    family.caller("complete d user=ines; complete a user=ann decision=again; complete l user=law");
    family.caller("complete d user=ines; complete a user=ann; complete l user=law");
    family.caller("complete f user=fay $amount=900; complete a user=ann; complete l user=law");
    assert_eq!(family.state(), "f");
}

#[test]
fn a_log_of_the_levels_does_not_end_the_chain() {
    for entry in ["level", "decision", "decisions.a"] {
        let log = script("t", "log", &format!("append(log, {entry})"), "n");
        let mut family = Family::of(&two_levels("t", &log), IDLE);
        family.caller("start by=ines $level=1 $amount=100 $log=[]; complete a user=max");
        family.caller("complete a user=dora $amount=900; complete a user=max");
        family.caller("complete a user=dora");
        assert_eq!(family.state(), "pay", "{entry}");
    }
}

#[test]
fn a_task_of_the_initiator_between_the_levels_hides_none_of_them() {
    let text = format!(
        "start s -> d\nuser d who=ines -> x\nxor x -> a [= level = 1], b [= level = 2], e default
        user a who=max +guarded=amount -> n\nuser b who=dora +guarded=amount -> n\n{}\nend e",
        script("n", "level", "level + 1", "d")
    );
    let mut family = Family::of(&text, IDLE);
    family.caller("start by=ines $level=1 $amount=100; complete d user=ines; complete a user=max");
    family.caller("complete d user=ines; return b user=dora to=a; complete a user=max");
    family.caller("complete d user=ines");
    assert_eq!(family.state(), "b");
}

#[test]
fn a_flag_or_a_limit_of_each_level_does_not_end_the_chain() {
    for (name, formula) in [("more", "level + 1 != 3"), ("limit", "[10, 1000][level]")] {
        let mut family = of_two("t", &script("t", name, formula, "n"));
        family.caller("complete a user=dora $amount=900; complete a user=max");
        family.caller("complete a user=dora");
        assert_eq!(family.state(), "pay", "{name}");
    }
}

#[test]
fn nobody_passes_a_level_by_writing_its_number() {
    for acts in
        ["complete a user=max $level=3", "complete a user=max $level=2; complete a user=ceo"]
    {
        let mut family = chain(50_000);
        family.members[0].may_stop = true;
        family.caller(&format!("{acts}; complete f user=fay"));
        says(&family.state(), "level was overwritten");
    }
}

#[test]
fn a_correction_may_begin_the_chain_again() {
    let mend = "xor y -> k [= decision = \"reject\"], n default\nuser k who=clerk -> a";
    let mut family = of_two("y", mend);
    family.caller("complete a user=dora decision=reject; complete k user=clerk $level=1");
    family.caller("complete a user=max; complete a user=dora");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_level_that_is_set_back_passes_nobody() {
    let text = format!(
        "start s -> a\nuser a who.users==~[\"max\",\"dora\",\"ceo\"][level] +guarded=amount -> n\n{}
        xor x -> a [= level < 4], pay default\njob pay pays=true -> e\nend e",
        script("n", "level", "level + 1", "x")
    );
    let mut family = Family::of(&text, IDLE);
    family.caller("start by=ines $level=1 $amount=100; complete a user=max; complete a user=dora");
    family.caller("complete a user=ceo $level=2; complete a user=ceo");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_chain_that_a_call_counts_pays_nothing_that_a_level_has_not_seen() {
    let caller = format!(
        "start s -> c\n{CALL}\nflow c -> x\nxor x -> c [= level <= 2], pay default\njob pay pays=true -> e\nend e"
    );
    let called = format!(
        "start s -> a\nuser a who.users==[\"max\",\"dora\"][level] +guarded=amount -> k\n{}\nend e",
        script("k", "level", "level + 1", "e")
    );
    for (change, wanted) in [("", "pay"), (" $amount=900", "since max approved at c")] {
        let mut family = Family::of(&caller, &called);
        family.members[0].may_stop = true;
        family.caller("start by=ines $amount=100 $level=1");
        family.child("complete a user=max");
        family.child(&format!("complete a user=dora{change}"));
        says(&family.state(), wanted);
    }
}

#[test]
fn a_log_of_what_stays_the_same_does_not_end_the_chain() {
    let log = script("t", "log", "append(log, title)", "n");
    let mut family = Family::of(&two_levels("t", &log), IDLE);
    family.caller("start by=ines $level=1 $amount=100 $log=[] $title=desk; complete a user=max");
    family.caller("complete a user=dora $amount=900");
    assert_eq!(family.state(), "a");
    family.caller("complete a user=max; complete a user=dora");
    assert_eq!(family.state(), "pay");
}

/// A level for each of two people.
fn chain_of(rules: &str, people: &str) -> Family {
    let text = format!(
        "start s -> a\nuser a who.users==people[level] +guarded=amount {rules} -> n\n{}
        xor x -> a [= level <= 2], pay default\njob pay pays=true -> e\nend e",
        script("n", "level", "level + 1", "x")
    );
    let mut family = Family::of(&text, IDLE);
    family.members[0].may_stop = true;
    family.caller("person ines leader=boss; person boss; person max; person dora");
    family.caller(&format!("start by=ines $level=1 $amount=100 $people={people}"));
    family
}

#[test]
fn the_yes_of_one_level_lets_no_deadline_approve_for_another_that_has_refused() {
    for (change, is_paid) in [("", false), ("$amount=5", true)] {
        let mut family = chain_of("+onReject=initiator deadline=PT1H/pass", r#"["max","dora"]"#);
        family.caller("complete a user=max; complete a user=dora decision=reject");
        family.caller(&format!("complete s user=ines {change}; complete a user=max; wait 3600000"));
        assert_eq!(family.state() == "pay", is_paid, "{change}");
    }
}

#[test]
fn the_skipped_level_of_the_initiator_is_only_for_her_values() {
    let mut family = chain_of("+onSelf=skip", r#"["ines","dora"]"#);
    says(&family.caller("complete a user=dora $amount=900"), "VOTES_ASKED_AGAIN");
    family.caller("complete a user=boss; complete a user=dora");
    assert_eq!(family.state(), "pay");
}

#[test]
fn her_skipped_place_in_a_level_goes_to_her_manager_when_its_other_voter_changes_the_value() {
    let mut family = chain_of("+onSelf=skip +mode=all", r#"[["ines","max"],"dora"]"#);
    family.caller("complete a user=max $amount=900; complete a user=dora");
    family.caller("complete a user=max; complete a user=boss; complete a user=dora");
    assert_eq!(family.state(), "pay");
}
