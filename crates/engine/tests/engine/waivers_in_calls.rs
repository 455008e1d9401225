//! An administrator who acts in a called process does not speak for the approvers of its caller, and the standing
//! of a caller shows what its calls owe.

use engine::{DebtKind, owed};

use crate::between_rounds::{CALL, HOUR, START, family};
use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;
use crate::support::model;

const ROOT: &str = "user=root groups=admin reason=x";
const CFO: &str = "start s -> cfo\nuser cfo who=cy +guarded=amount -> k";
const CLERKS: &str = "start s -> a\nuser a who=ann -> b\nuser b who=bob";
const PAYS: &str = "job out pays=true -> e\nend e";
const MAPS: &str =
    "<zeebe:ioMapping><zeebe:input source='=9000' target='amount'/></zeebe:ioMapping>";
const NOT_APPROVED: &str = "amount is not what a calling process has approved";

fn approved(called: &str) -> Family {
    let text = format!("{CFO}\n{CALL}\nflow k -> pay").replace("=amount", "=amount,budget");
    family(&text, called, &format!("{START} $budget=500; complete cfo user=cy"))
}

fn stop(family: &Family) -> (u32, &str) {
    let (id, incident) = family
        .members
        .last()
        .unwrap()
        .instance
        .incidents()
        .first_key_value()
        .expect("it has stopped");
    (id.0, &incident.message)
}

fn debts(family: &mut Family) -> Vec<(DebtKind, String)> {
    let it = family.member(0);
    owed(&it.model, &it.library, &it.instance).into_iter().map(|it| (it.kind, it.node)).collect()
}

#[test]
fn a_move_in_a_call_brings_no_new_value_to_its_payment() {
    for act in ["reroute to=b", "correct out", "correct b"] {
        let mut family = approved(&format!("{CLERKS} -> out\n{PAYS}"));
        says(&family.child(&format!("{act} {ROOT} $amount=9000")), "reroute the caller");
        assert_eq!(family.members[1].nodes(), ["a"]);
        let moved = family.child(&format!("{act} {ROOT} $amount=100 $note=x"));
        assert!(!moved.starts_with('!'), "{moved}");
    }
}

#[test]
fn the_caller_asks_about_a_moved_value_if_nothing_goes_out_before() {
    let mut family = approved(&format!("{CLERKS} -> e\nend e"));
    family.child(&format!("reroute to=b {ROOT} $amount=9000; complete b user=bob"));
    assert_eq!(family.state(), "cfo");

    let mut family =
        approved("start s -> a\nuser a who=ann -> m\njob m -> b\nuser b who=bob -> e\nend e");
    family.child(&format!("reroute to=b {ROOT} $amount=9000; complete b user=bob"));
    assert_eq!(family.state(), "cfo");
}

#[test]
fn an_incident_is_resolved_only_with_the_value_of_the_caller() {
    let mut family = approved(&format!("start s -> w\njob w -> out\n{PAYS}"));
    family.child("complete-job w $amount=900");
    let mend = format!("mend #{} {ROOT}", stop(&family).0);
    says(&family.child(&format!("{mend} $amount=500")), "reroute the caller");
    family.child(&format!("{mend} $amount=100"));
    assert!(family.members[1].instance.incidents().is_empty());
}

#[test]
fn a_skip_at_other_work_frees_no_payment() {
    let mapped = format!(
        "<serviceTask id='out' quorate:pays='true'><extensionElements><zeebe:taskDefinition type='out'/>\
        {MAPS}</extensionElements></serviceTask>\nflow out -> e\nend e"
    );
    for (out, skip) in [(PAYS, "skip"), (PAYS, "skip $amount=9000"), (&mapped, "skip")] {
        let mut family = approved(&format!("start s -> w\njob w -> m\njob m -> out\n{out}"));
        family.child("complete-job w $amount=101");
        family.child(&format!("mend #{} {skip} {ROOT}; complete-job m", stop(&family).0));
        says(stop(&family).1, NOT_APPROVED);
        family.child(&format!("mend #{} skip {ROOT}", stop(&family).0));
        assert!(family.members[1].instance.incidents().is_empty());
    }
}

#[test]
fn a_called_process_may_go_back_from_a_waived_value_to_that_of_its_caller() {
    let mut family =
        approved(&format!("start s -> w\njob w -> m\njob m -> b\nuser b who=bob -> out\n{PAYS}"));
    family.child("complete-job w $amount=900");
    family.child(&format!("mend #{} skip {ROOT}; complete-job m", stop(&family).0));
    family.child("complete b user=bob $amount=100");
    assert_eq!(family.members[1].nodes(), ["out"]);
    assert!(family.members[1].instance.incidents().is_empty());
}

/// A caller whose call hands everything on to a further process.
fn nested(caller: &str, inner: &str) -> Family {
    let called = format!("start s -> k\n{}\nflow k -> e\nend e", CALL.replace("child", "inner"));
    let mut family = Family::of(caller, &called);
    family.members[0].may_stop = true;
    family.members[0].library.inner = Some(model(inner));
    family.caller(&format!("deploy child=1 inner=1; {START}"));
    family
}

#[test]
fn what_a_call_maps_is_not_paid_further_down_unless_it_is_approved_there() {
    let call = CALL.replace("</ext", &format!("{MAPS}</ext"));
    let caller = format!("{CFO}\n{call}\nflow k -> e\nend e");
    let mut family = nested(&caller, &format!("start s -> out\n{PAYS}"));
    family.caller("complete cfo user=cy");
    says(stop(&family).1, NOT_APPROVED);
    family.child(&format!("mend #{} skip {ROOT}; complete-job out", stop(&family).0));
    assert_eq!(family.state(), "completed e");

    let mut family = nested(&caller, &format!("start s -> out\n{PAYS}"));
    family.caller("complete cfo user=cy");
    family.child(&format!("mend #{} {ROOT} $amount=100; complete-job out", stop(&family).0));
    assert_eq!(family.state(), "completed e");

    let setting = caller.replace("=amount", "=*").replace("'amount'", "'channel'");
    let mut family = nested(&setting, &format!("start s -> out\n{PAYS}"));
    family.caller("complete cfo user=cy");
    assert!(family.members[2].instance.incidents().is_empty());

    let guarded = format!("start s -> a\nuser a who=ann +guarded=amount -> out\n{PAYS}");
    let mut family = nested(&caller, &guarded);
    family.caller("complete cfo user=cy");
    family.child("complete a user=ann");
    assert!(family.members[2].instance.incidents().is_empty());
}

#[test]
fn a_value_that_is_lowered_beside_a_call_is_not_paid_further_down() {
    let caller = format!(
        "start s -> f\nand f -> cfo, k\nuser cfo who=cy +guarded=amount -> j\n{CALL}\nflow k -> j
        and j -> e\nend e"
    );
    let mut family = nested(&caller, &format!("start s -> a\nuser a who=ann -> out\n{PAYS}"));
    family.caller("complete cfo user=cy $amount=50");
    family.child("complete a user=ann");
    says(stop(&family).1, NOT_APPROVED);
}

#[test]
fn a_step_that_is_cut_off_is_owed_until_it_is_waived() {
    let tasks = "start s -> c\nuser c who=cy -> a\nuser a who=ann";
    let insert = "insert after=a user=cy who=tom; complete c user=cy";
    let late = |host| format!("boundary t on={host} duration=PT1H -> d\nuser d who=dep -> pay");

    let text = format!("start s -> k\n{CALL}\nflow k -> pay\n{}", late("k"));
    let mut calls = family(&text, &format!("{tasks} -> e\nend e"), START);
    calls.child(insert);
    let text = format!("{tasks} -> pay\n{}", late("a"));
    let flat = family(&text, IDLE, &format!("{START}; {insert}"));

    for (mut family, kind, node) in [(calls, DebtKind::Decision, "k"), (flat, DebtKind::Step, "a")]
    {
        for act in [HOUR, "complete d user=dep"] {
            family.caller(act);
            assert_eq!(debts(&mut family), [(kind, node.to_owned())], "{act}");
        }
        family.caller(&format!("mend #{} skip {ROOT}", family.incident()));
        assert_eq!((family.state(), debts(&mut family)), ("pay".to_owned(), Vec::new()));
    }
}
