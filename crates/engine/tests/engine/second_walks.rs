//! A payment that an approval has set off beside the flow waits for the whole second walk.

use crate::derived_values::IDLE;
use crate::guarded_results::script;
use crate::one_account::Family;
use crate::owed_people::says;

/// Ann's approval has led to `k`, which has set off Zoe's task. Zoe has raised the amount.
fn raised(behind_ann: &str) -> Family {
    let process = format!(
        "start s -> f\nand f -> a, w\nuser a who=ann +guarded=amount -> x\n{behind_ann}\n{}\nend ok outcome=e
        <intermediateCatchEvent id=\"w\"><conditionalEventDefinition><condition>= ok = true</condition></conditionalEventDefinition></intermediateCatchEvent>
        flow w -> z\nuser z who=zoe -> pay\njob pay pays=true -> e\nend e outcome=e",
        script("k", "ok", "true", "ok")
    );
    let mut family = Family::start(&process, IDLE);
    family.members[0].may_stop = true;
    family.caller("complete a user=ann; complete z user=zoe $amount=900");
    family
}

#[test]
fn it_waits_for_whoever_the_new_value_or_a_refusal_leads_to() {
    for (condition, word, rules) in
        [("amount > 500", "approve", "+guarded=amount"), ("decision = \"reject\"", "reject", "")]
    {
        let mut family =
            raised(&format!("xor x -> b [= {condition}], k default\nuser b who=cfo {rules} -> k"));
        let printed = family.caller(&format!("complete a user=ann decision={word}"));
        assert!(!printed.contains("offer jobs pay"), "{printed}");
        says(&family.caller("complete b user=cfo"), "offer jobs pay");
    }
}

#[test]
fn it_stops_if_an_event_cuts_the_guard_off() {
    let mut family =
        raised("xor x -> k\nboundary t on=a duration=PT1H -> late\nend late outcome=late");
    family.caller("wait 3600000");
    says(&family.state(), "a lacks the approval");
}

#[test]
fn a_lower_source_leaves_out_the_guard_of_its_result() {
    let process = format!(
        "start s -> k\n{}\nxor x -> g [= total > 150], b default\nuser g who=cfo +guarded=total -> b
        user b who=bob -> pay\njob pay pays=true -> e\nend e",
        script("k", "total", "amount * 2", "x")
    );
    let mut family = Family::start(&process, IDLE);
    family.caller("complete g user=cfo; complete b user=bob $amount=10; complete b user=bob");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_payment_that_the_second_walk_comes_to_itself_waits_for_nobody_beside_it() {
    let process = "start s -> a\nuser a who=ann +guarded=amount -> b\nuser b who=bob -> f\nand f -> pay, g
        job pay pays=true -> e\nend e outcome=e\nuser g who=gus +guarded=amount -> t\nend t terminate outcome=e";
    let mut family = Family::start(process, IDLE);
    family.caller("complete a user=ann; return b user=bob to=a; complete a user=ann $amount=900");
    says(&family.caller("complete b user=bob"), "offer jobs pay");
}

#[test]
fn a_star_guards_what_the_initiator_changes_whoever_gave_the_first_value() {
    let process = "start s -> d\nuser d who.initiator=true -> m\nuser m who=max +guarded=* -> b
        user b who=bob back.resubmit=straight_back -> pay\njob pay pays=true -> e\nend e";
    let mut family = Family::start(process, IDLE);
    family.caller("complete d user=ines; complete m user=max; return b user=bob to=d $bonus=2");
    family.caller("complete d user=ines $bonus=9000");
    assert_eq!(family.state(), "m");
}

#[test]
fn a_flag_that_is_switched_off_and_on_again_spares_no_guard() {
    let process =
        "start s -> a\nuser a who=ann +guarded=amount -> x\nxor x -> b [= foreign], t default
        user b who=bob +guarded=iban -> t\nuser t who=tom -> pay\njob pay pays=true -> e\nend e";
    let mut family = Family::start(process, IDLE);
    family.members[0].may_stop = true;
    family.caller("complete a user=ann $foreign=true $iban=1; complete b user=bob");
    family.caller("complete t user=tom $foreign=false $iban=2 $amount=101; complete a user=ann");
    family.caller("complete t user=tom $foreign=true");
    says(&family.state(), "only a change of foreign has left it out");
}

#[test]
fn a_flag_that_was_set_back_before_the_second_walk_stops_nothing() {
    let process = "start s -> a\nuser a who=ann +guarded=amount -> x
        xor x -> b [= amount > 50 or urgent], t default\nuser b who=bob +guarded=amount -> t
        user t who=tom -> u\nuser u who=uma -> pay\njob pay pays=true -> e\nend e";
    let mut family = Family::start(process, IDLE);
    family.caller("complete a user=ann $urgent=false; complete b user=bob");
    family.caller("complete t user=tom $urgent=true; complete u user=uma $urgent=false $amount=10");
    family.caller("complete a user=ann; complete t user=tom; complete u user=uma");
    assert_eq!(family.state(), "pay");
}
