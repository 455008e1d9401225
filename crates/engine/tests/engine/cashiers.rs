//! A task with `pays="true"` is held up, taken back and kept from a second run as a job is.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;
use crate::rework_loops::{CASHIER, CFO, state_after};

/// A cashier and a job, each with the act that pays.
const PAYMENTS: [(&str, &str); 2] = [
    (CASHIER, "complete c user=hal"),
    ("<serviceTask id='c' quorate:jobType='c' quorate:pays='true'/>", "complete-job c"),
];

/// The cashier in one branch, and in another the CFO and these nodes, from `b` to the join `j`.
fn beside_a_cashier(other: &str) -> String {
    format!(
        "start s -> k\nand k -> z, a\nuser z assignee=zed -> c\n{CASHIER}\nflow c -> j
        {CFO} -> b\n{other}\nand j -> e\nend e outcome=e"
    )
}

#[test]
fn a_cashier_waits_while_another_branch_asks_its_guard_again() {
    let process = beside_a_cashier("user b assignee=bob -> j");
    let raised = "complete b user=bob $amount=90000";
    for acts in [format!("complete z user=zed; {raised}"), format!("{raised}; complete z user=zed")]
    {
        let mut family = Family::start(&process, IDLE);
        family.caller(&format!("complete a user=cfo; {acts}"));
        assert!(family.caller("complete c user=hal").starts_with('!'), "{acts}");
        family.caller("complete a user=cfo; complete b user=bob; complete c user=hal");
        assert_eq!(family.state(), "completed e", "{acts}");
    }
}

#[test]
fn a_cashier_does_not_begin_beside_a_refusal() {
    let lines = "user b assignee=bob -> n\nuser n assignee=nia -> x
        xor x -> no [= decisions.b = \"reject\"], j default\nend no outcome=no rejected";
    for (word, pays) in [("approve", true), ("reject", false)] {
        let mut family = Family::start(&beside_a_cashier(lines), IDLE);
        family.caller(&format!(
            "complete a user=cfo; complete b user=bob decision={word}; complete z user=zed"
        ));
        assert_eq!(!family.caller("complete c user=hal").starts_with('!'), pays, "{word}");
    }
}

#[test]
fn a_cashier_is_not_left_with_an_amount_that_the_lines_lead_away_from() {
    let process = format!(
        "start s -> a\n{CFO} -> x\nxor x -> c [= amount < 500], wire default\n{CASHIER}\nflow c -> e
        job wire -> e\nend e"
    );
    let acts = "complete a user=cfo; set $amount=90000; complete a user=cfo";
    assert_eq!(state_after(&process, acts), "wire");
}

/// Bob's reject passes Nia before it comes to its end, or back to him.
fn refusal_by(way: &str) -> String {
    beside_a_cashier(&format!(
        "user b assignee=bob -> x\nxor x -> n [= decision = \"reject\"], j default\nuser n assignee=nia -> {way}"
    ))
}

#[test]
fn a_refusal_takes_back_a_payment_that_nobody_has_made() {
    let (refuses, opens) = ("complete b user=bob decision=reject", "complete z user=zed");
    for way in ["no\nend no outcome=no rejected", "b"] {
        for (node, pays) in PAYMENTS {
            for acts in [format!("{opens}; {refuses}"), format!("{refuses}; {opens}")] {
                let mut family = Family::start(&refusal_by(way).replace(CASHIER, node), IDLE);
                family.caller(&format!("complete a user=cfo; {acts}"));
                assert!(family.caller(pays).starts_with('!'), "{way} {node} {acts}");
                family.caller(&format!("retract b user=bob; complete b user=bob; {pays}"));
                assert_eq!(family.state(), "completed e", "{way} {node} {acts}");
            }
        }
    }
}

const ADDS: &str = "complete a user=cfo; complete z user=zed; add c user=hal who=dan at=after";

#[test]
fn a_task_that_was_taken_back_keeps_its_added_approver() {
    let mut family = Family::start(&beside_a_cashier("user b assignee=bob -> j"), IDLE);
    family.caller(&format!("{ADDS}; complete b user=bob $amount=900; complete a user=cfo"));
    family.caller("complete b user=bob; complete c user=hal");
    assert_eq!(family.state(), "c, j");
    family.caller("complete c user=dan");
    assert_eq!(family.state(), "completed e");
}

#[test]
fn the_people_of_a_task_that_was_taken_back_get_no_other_task() {
    let behind = "flow c -> m\nuser w assignee=wes -> j\nflow m -> w
        <userTask id='m' quorate:assignee='mia'><multiInstanceLoopCharacteristics>\
        <loopCardinality>1</loopCardinality></multiInstanceLoopCharacteristics></userTask>";
    let process = beside_a_cashier("user b assignee=bob -> j").replace("flow c -> j", behind);
    let mut family = Family::start(&process, IDLE);
    family.caller(&format!("{ADDS}; complete b user=bob $amount=900"));
    family.caller("reroute from=c to=m user=root groups=admin reason=r; complete m user=mia");
    assert!(family.caller("complete w user=hal").starts_with('!'));
    says(&family.caller("complete w user=wes"), "by wes");
}

#[test]
fn a_change_does_not_make_a_cashier_pay_twice() {
    let process = format!(
        "start s -> a\n{CFO} -> k\nand k -> c, b\n{CASHIER}\nflow c -> j\nuser b assignee=bob -> j\nand j -> e\nend e"
    );
    let lowers = "complete b user=bob $amount=50";
    assert_eq!(state_after(&process, &format!("complete a user=cfo; {lowers}")), "a");
    let acts = format!("complete a user=cfo; complete c user=hal; {lowers}");
    says(&Family::start(&process, IDLE).caller(&acts), "! FIELD_NOT_ALLOWED");
}

/// Runs Zed's approval, which leads to a payment, before and after the acts of another branch.
fn in_both_orders(rest: &str, acts: &str, check: impl Fn(Family, &str)) {
    for (node, pays) in PAYMENTS {
        let process =
            format!("start s -> k\nand k -> z, b\nuser z assignee=zed -> c\n{node}\n{rest}");
        for acts in [format!("complete z user=zed; {acts}"), format!("{acts}; complete z user=zed")]
        {
            let mut family = Family::start(&process, IDLE);
            family.members[0].may_stop = true;
            assert!(!family.caller(&acts).starts_with('!'), "{acts}");
            check(family, pays);
        }
    }
}

#[test]
fn nothing_is_paid_once_a_branch_has_come_to_a_rejected_end() {
    let rest = "flow c -> e\nuser b assignee=bob -> x\nend e outcome=e\nend no outcome=no rejected
        xor x -> no [= decision = \"reject\" or amount > 1000], e default";
    for acts in ["complete b user=bob decision=reject", "complete b user=bob $amount=90000"] {
        in_both_orders(rest, acts, |family, _| assert_eq!(family.state(), "rejected no", "{acts}"));
    }
    in_both_orders(rest, "complete b user=bob", |mut family, pays| {
        family.caller(pays);
        assert_eq!(family.state(), "completed e");
    });
}

#[test]
fn a_payment_before_the_line_of_a_refusal_stops_until_that_is_settled() {
    let rest = "flow c -> j\nuser b assignee=bob -> j\nand j -> x\nend e outcome=e\nend no outcome=no rejected
        xor x -> no [= decisions.b = \"reject\"], e default";
    in_both_orders(rest, "complete b user=bob decision=reject", |mut family, pays| {
        says(&family.state(), "the refusal of bob at b stands");
        assert!(family.caller(pays).starts_with('!'));
        family.caller(&format!("resolve #{}; complete b user=bob; {pays}", family.incident()));
        assert_eq!(family.state(), "completed e");
    });
}

#[test]
fn a_payment_that_an_approval_has_set_off_waits_once_that_is_undone() {
    let process = "start s -> f\nand f -> a, w\nuser a who=cfo +guarded=amount -> t
        throw t signal=S here -> b\nuser b who=bob -> e
        catch w signal=S here -> z\nuser z who=zed -> pay\njob pay pays=true -> e\nend e";
    let has_job = |family: &Family| {
        let instance = &family.members[0].instance;
        instance.activities().keys().any(|it| instance.job(*it).is_some())
    };
    for acts in [
        "return b user=bob to=a $amount=9000; complete z user=zed",
        "return b user=bob to=a; complete z user=zed",
        "complete z user=zed; return b user=bob to=a",
    ] {
        let mut family = Family::start(process, IDLE);
        family.caller(&format!("complete a user=cfo; {acts}"));
        assert!(!has_job(&family), "{acts}");
        family.caller("complete a user=cfo; complete b user=bob");
        assert!(has_job(&family), "{acts}");
    }
}

#[test]
fn each_run_of_a_sequence_pays_its_own_price() {
    let text = "start s -> p\nsub p -> k {
        <multiInstanceLoopCharacteristics isSequential=\"true\"><loopCardinality>2</loopCardinality>\
        </multiInstanceLoopCharacteristics>
        start ps -> b\nuser b who=bob -> z\nuser z who=cfo +guarded=price -> pay
        job pay pays=true -> pe\nend pe\n}\nuser k who=kim -> e\nend e outcome=ok";
    let mut family = Family::of(text, IDLE);
    family.caller("start by=ines");
    for price in [1, 2] {
        family.caller(&format!("complete b user=bob $price={price}; complete z user=cfo"));
        family.caller("complete-job pay");
    }
    let refusal = family.caller("complete k user=kim $price=900");
    assert!(refusal.starts_with("! FIELD_NOT_ALLOWED"), "{refusal}");
    family.caller("complete k user=kim");
    assert_eq!(family.state(), "completed ok");
}

#[test]
fn a_move_says_that_the_payment_of_a_person_stays() {
    let process = "start s -> a\nuser a who=ann -> pay\nuser pay assignee=fay pays=true -> b
        user b assignee=bob -> c\nuser c assignee=cy -> e\nend e";
    let paid = "start by=ines; complete a user=ann; complete pay user=fay; complete b user=bob";
    for (act, warns) in [
        ("return c user=cy to=a", true),
        ("withdraw user=ines", true),
        ("return c user=cy to=b", false),
        ("complete c user=cy", false),
    ] {
        let printed = crate::owed_people::after(process, &format!("{paid}; {act}"));
        assert_eq!(printed.contains("EFFECT_STAYS: the payment at pay"), warns, "{printed}");
    }
}

#[test]
fn no_colleague_pays_again_while_a_task_waits_for_an_added_approver() {
    let process = "start s -> c\nuser c who=hal,ida pays=true -> e\nend e";
    for (place, first, second) in [
        ("at=after", "hal", "ida"),
        ("", "hal", "ida"),
        ("at=after", "ida", "hal"),
        ("at=before", "ida", "hal"),
    ] {
        let mut family = Family::start(process, IDLE);
        family.caller(&format!("add c user=hal who=aud {place}; complete c user={first}"));
        says(&family.caller(&format!("complete c user={second}")), "! NOT_YOUR_TURN");
        family.caller("complete c user=aud");
        assert_eq!(family.state(), "completed e", "{place} {first}");
    }
}
