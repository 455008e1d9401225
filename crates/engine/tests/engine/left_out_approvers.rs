//! Whoever the present values call for is asked before the payment, or the request stops.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;

const PAY: &str = "job pay pays=true -> e\nend e outcome=e";
const REWORK: &str =
    "user m who=max +guarded=* -> g\nxor g -> fix [= decision = \"reject\"], pay default
    user fix assignee=ines -> m";

fn start(process: &str) -> Family {
    let mut family = Family::start(&format!("{process}\n{PAY}"), IDLE);
    family.members[0].may_stop = true;
    family
}

fn after(process: &str, acts: &str) -> String {
    let mut family = start(process);
    family.caller(acts);
    family.state()
}

fn script(id: &str, name: &str, formula: &str, next: &str) -> String {
    format!(
        "<scriptTask id=\"{id}\"><extensionElements><zeebe:script expression='= {formula}' resultVariable=\"{name}\"/>\
         </extensionElements></scriptTask>\nflow {id} -> {next}"
    )
}

#[test]
fn the_last_check_sees_what_its_own_step_has_undone() {
    for goal in ["pay", "e"] {
        let process = format!(
            "start s -> k\n{}\nxor x -> b [= urgent != true], {goal} default
            user b who=bob +guarded=total -> c\nuser c who=carl -> pay",
            script("k", "total", "amount * 2", "x")
        );
        let state =
            after(&process, "complete b user=bob; complete c user=carl $amount=90000 $urgent=true");
        says(&state, "only a change of urgent has left it out");
    }
}

#[test]
fn a_guarded_change_brings_in_an_approver_who_guards_something_else() {
    for rules in ["+guarded=amount", ""] {
        let process = format!(
            "start s -> d\nuser d assignee=ines -> x\nxor x -> c [= kind = \"it\"], m default
            user c who=cio {rules} -> m\n{REWORK}"
        );
        let acts = "complete d user=ines $kind=desk; complete m user=max decision=reject";
        assert_eq!(after(&process, &format!("{acts}; complete fix user=ines $kind=it")), "c");
        assert_eq!(after(&process, &format!("{acts}; complete fix user=ines $kind=lamp")), "m");
    }
}

#[test]
fn the_old_total_of_a_worker_leaves_out_no_guard_of_it() {
    let mut family = start(&format!(
        "start s -> w\njob w -> x\nxor x -> c [= total > 1000], m default\nuser c who=cfo +guarded=total -> m\n{REWORK}"
    ));
    family.caller("complete-job w $total=119; complete m user=max decision=reject");
    says(&family.caller("complete fix user=ines $amount=90000"), "FIELD_NOT_ALLOWED");
}

#[test]
fn a_star_guards_all_that_people_have_entered_unless_the_file_leaves_it_out() {
    let star = "+guarded=* +unguarded=note,score";
    let process = format!(
        "start s -> q\nuser q who=buyer -> m\nuser m who=max {star} -> c\nuser c who=cfo {star} -> k
        user k who=clerk -> pay"
    );
    let acts = "complete q user=buyer $price=2000 $iban=DE1 $note=a; complete m user=max $note=b $score=1; \
                complete c user=cfo $note=c $score=2 $bonus=5";
    for (change, wanted) in [
        ("$price=90000", "m"),
        ("$price=many", "m"),
        ("$iban=DE2", "m"),
        ("$bonus=50", "c"),
        ("$note=d $score=3 $receipt=17", "pay"),
    ] {
        assert_eq!(after(&process, &format!("{acts}; complete k user=clerk {change}")), wanted);
    }
}

#[test]
fn a_star_guards_a_value_whoever_wrote_it_first_and_last() {
    let behind = "user m who=max +guarded=* -> k\nuser k who=clerk +guarded=iban -> pay";
    for (first, acts) in [
        ("start s -> m", "complete m user=max $price=2000"),
        ("start s -> w\njob w -> m", "complete-job w $price=2000; complete m user=max"),
    ] {
        let acts = format!("{acts}; complete k user=clerk $price=90000");
        assert_eq!(after(&format!("{first}\n{behind}"), &acts), "m", "{first}");
    }
}

#[test]
fn a_lower_discount_spares_no_guard_of_the_total() {
    let process = format!(
        "start s -> d\nuser d assignee=ines -> k\n{}\nxor x -> b [= discount > 0], c default
        user b who=bob +guarded=total -> c\nuser c who=carl -> pay",
        script("k", "total", "amount - discount", "x")
    );
    let acts = "complete d user=ines $discount=90; complete b user=bob; complete c user=carl $discount=0; complete c user=carl";
    says(&after(&process, acts), "only a change of discount");
}

#[test]
fn a_lower_amount_needs_no_guard_of_its_total() {
    let process = format!(
        "start s -> k\n{}\nxor x -> b [= amount > 50], pay default\nuser b who=bob +guarded=total -> c\nuser c who=carl -> pay",
        script("k", "total", "amount * 2", "x")
    );
    assert_eq!(after(&process, "complete b user=bob; complete c user=carl $amount=5"), "pay");
}

#[test]
fn a_star_guards_what_the_initiator_adds_in_a_drawn_rework() {
    let process = format!("start s -> a\nuser a who=cfo +guarded=* -> m\n{REWORK}");
    let acts = "complete a user=cfo; complete m user=max decision=reject; complete fix user=ines $extra=90000";
    assert_eq!(after(&process, acts), "a");
}

#[test]
fn a_missing_answer_leaves_out_no_approver_of_a_payment() {
    let process = "start s -> a\nuser a who=ann -> x\nboundary t on=a duration=PT1H -> x
        xor x -> b [= decisions.a = \"approve\"], pay default\nuser b who=cfo -> pay";
    says(&after(process, "wait 3600000"), "has no answer");
}

#[test]
fn a_chain_asks_its_first_level_although_it_collects_comments() {
    let process = format!(
        "start s -> d\nuser d assignee=ines -> i\n{}\nuser a assignee==who +guarded=amount -> c\n{}\n{}
        xor x -> i [= n < 2], b default\nuser b who=bob -> pay",
        script("i", "who", "[\"l1\", \"l2\"][n + 1]", "a"),
        script("c", "notes", "notes + note", "k"),
        script("k", "n", "n + 1", "x")
    );
    let mut family = start(&process);
    family.caller("complete d user=ines $n=0 $notes=x; complete a user=l1 $note=a; complete a user=l2 $note=b");
    family.caller("complete b user=bob $amount=90000; complete a user=l1");
    assert_eq!(family.state(), "a");
}

#[test]
fn a_chain_keeps_its_levels_although_its_worker_says_more() {
    let mut family = start(
        "start s -> w\njob w -> x\nxor x -> pay [= next = \"none\"], a default\nuser a assignee==next +guarded=amount -> w",
    );
    family.caller(
        "complete-job w $next=l1 $mail=m1; complete a user=l1; complete-job w $next=l2 $mail=m2",
    );
    says(&family.caller("complete a user=l2 $amount=90000"), "FIELD_NOT_ALLOWED");
}

#[test]
fn a_reopening_behind_a_limit_waives_it_for_that_value() {
    let mut family = start(
        "start s -> x\nxor x -> no [= amount > 50], a default\nend no outcome=no rejected
        user a who=cfo +guarded=amount -> pay",
    );
    says(&family.caller("reopen a user=root groups=admin reason=fine"), "the lines of x refuse");
    says(&family.caller("complete a user=cfo $amount=9000"), "FIELD_NOT_ALLOWED");
    family.caller("complete a user=cfo $amount=40");
    assert_eq!(family.state(), "pay");
}
