//! A call that is running pays only what its callers have approved, and nothing while they decide again.

use crate::one_account::Family;
use crate::owed_people::says;
use crate::support::model;

const ADMIN: &str = "user=root groups=admin reason=r";

/// Mia has approved. Pat prepares the payment in a called process, beside the task of Zed.
fn beside_call(behind_zed: &str) -> Family {
    let caller = format!(
        "start s -> m\nuser m who=mia +guarded=amount -> f\nand f -> c, z\nCALL\nflow c -> j
        user z who=zed back.outOfParallel=true -> {behind_zed}\nand j -> e\nend e"
    );
    let called = "start s -> p\nuser p who=pat -> pay\njob pay pays=true -> e\nend e";
    let mut family = Family::start(&caller, called);
    family.members[0].may_stop = true;
    family.caller("complete m user=mia");
    family
}

/// Pat is done, and the payment has stopped. Returns the command that mends the incident.
fn stopped(family: &mut Family) -> String {
    says(&family.child("complete p user=pat"), "a calling process has");
    format!("mend #{} {ADMIN}", family.members[1].instance.incidents().keys().next().unwrap())
}

fn pays(printed: &str) -> bool {
    printed.contains("offer jobs pay")
}

#[test]
fn a_payment_goes_out_only_when_the_undone_approval_is_given_again() {
    let mut family = beside_call("j");
    family.caller("return z user=zed to=m siblings=keep");
    let mend = stopped(&mut family);
    let printed = family.child(&mend);
    assert!(!pays(&printed));
    says(&printed, "(test, now at m)");
    family.caller("complete m user=mia; complete z user=zed");
    let incident = *family.members[1].instance.incidents().keys().next().unwrap();
    assert!(pays(&family.child(&format!("mend #{incident} {ADMIN}"))));
}

#[test]
fn an_administrator_can_waive_that() {
    let mut family = beside_call("j");
    family.caller("return z user=zed to=initiator siblings=keep");
    let mend = stopped(&mut family);
    assert!(pays(&family.child(&format!("{mend} skip"))));
}

#[test]
fn a_refusal_that_is_being_mended_stops_the_payment_too() {
    let mut family = beside_call(
        "x\nxor x -> d [= decision = \"reject\"], j default\nuser d assignee=ines -> z",
    );
    family.caller("complete z user=zed decision=reject");
    stopped(&mut family);
}

#[test]
fn a_first_decision_beside_the_call_is_not_waited_for() {
    assert!(pays(&beside_call("j").child("complete p user=pat")));
}

#[test]
fn it_pays_no_first_value_that_an_earlier_call_has_guarded() {
    let caller = "start s -> c\nCALL\nflow c -> i\nflow i -> e\nend e
        <callActivity id='i'><extensionElements><zeebe:calledElement processId='inner'/>\
        </extensionElements></callActivity>";
    let mut family =
        Family::start(caller, "start s -> m\nuser m who=mia +guarded=iban -> e\nend e");
    let paying = model("start s -> p\nuser p who=pat -> pay\njob pay pays=true -> e\nend e");
    family.members[0].library.inner = Some(paying);
    family.caller("deploy inner=1");
    family.child("complete m user=mia");
    says(&family.child("complete p user=pat $iban=B"), "FIELD_NOT_ALLOWED");
    assert!(pays(&family.child("complete p user=pat $note=B")));
}

#[test]
fn a_waiver_does_not_hold_for_a_later_payment() {
    let caller =
        "start s -> m\nuser m who=mia +guarded=amount -> f\nand f -> c, z\nCALL\nflow c -> j
        user z who=zed back.outOfParallel=true -> j\nand j -> e\nend e";
    let called = "start s -> p\nuser p who=pat -> first\njob first pays=true -> f\nand f -> pay, q
        job pay pays=true -> j\nuser q who=pat -> j\nand j -> e\nend e";
    let mut family = Family::start(caller, called);
    family.members[0].may_stop = true;
    family.caller("complete m user=mia; return z user=zed to=m siblings=keep");
    let mend = stopped(&mut family);
    let printed = family.child(&format!("{mend} skip; complete-job first"));
    assert!(!pays(&printed));
    says(&printed, "a calling process has");
}

#[test]
fn a_condition_that_interrupts_comes_before_the_payment() {
    let (call, limit) = ("CALL\nflow c -> z\nend z outcome=z", "condition==amount>1000");
    let guard = "user g who=cfo +guarded=amount -> ge\nend ge outcome=z";
    for process in [
        format!(
            "start s -> b\nuser b who=bob -> c\n{call}\nsub p event {{\nstart t {limit} -> g\n{guard}\n}}"
        ),
        format!("start s -> b\nuser b who=bob -> c\n{call}\nboundary t on=c {limit} -> g\n{guard}"),
        format!(
            "start s -> p\nsub p -> e {{\nstart ps -> b\nuser b who=bob -> c\n{call}\n}}\nend e outcome=z\nboundary t on=p {limit} -> g\n{guard}"
        ),
    ] {
        for (amount, wanted) in [(9000, ("g", 1)), (900, ("c", 2))] {
            let mut family =
                Family::start(&process, "start s -> pay\njob pay pays=true -> e\nend e");
            family.caller(&format!("complete b user=bob $amount={amount}"));
            assert_eq!((family.state().as_str(), family.members.len()), wanted, "{process}");
        }
    }
}

#[test]
fn a_call_that_a_condition_spares_still_sets_off_its_other_events() {
    let process = "start s -> c\nCALL\nflow c -> z\nend z outcome=z
        boundary n on=c condition==amount>10 keep -> a\nuser a who=audit +guarded=amount -> z
        boundary t on=c condition==amount>50 -> g\nuser g who=cfo +guarded=amount -> z";
    let family = Family::start(process, "start s -> pay\njob pay pays=true -> e\nend e");
    assert_eq!((family.state().as_str(), family.members.len()), ("g, a", 1));
}

const GUARD_THEN_KIM: &str =
    "start s -> g\nuser g who=cfo +guarded=amount -> k\nuser k who=kim -> e\nend e";

#[test]
fn a_payment_beside_a_call_waits_while_its_guard_has_another_value_or_none() {
    let process = "start s -> f\nand f -> c, w\nuser w who=wes -> pay\njob pay pays=true -> j
        CALL\nflow c -> j\nand j -> e\nend e";
    for (acts, waits) in [
        ("complete g user=cfo", false),
        ("complete g user=cfo $amount=5", true),
        ("complete g user=cfo; return k user=kim to=g", true),
        ("complete g user=cfo; retract g user=cfo", true),
        ("complete g user=cfo; complete k user=kim $amount=5", true),
    ] {
        let mut family = Family::start(process, GUARD_THEN_KIM);
        family.child(acts);
        let told = family.caller("complete w user=wes");
        assert_eq!(!told.contains("offer jobs pay"), waits, "{acts}: {told}");
        if waits && family.members[1].nodes() == ["g"] {
            family.child("complete g user=cfo");
        }
        family.child("complete k user=kim");
        assert!(!family.caller("complete-job pay").starts_with('!'), "{acts}");
        assert_eq!(family.state(), "completed e");
    }
}

#[test]
fn a_flow_that_replaces_a_call_pays_only_what_its_guard_has_approved() {
    let process = "start s -> c\nCALL\nflow c -> e\nend e outcome=e
        sub p event {\nstart t duration=PT1H -> pay\njob pay pays=true -> pe\nend pe outcome=e\n}";
    for (amount, wanted) in [(100, "pay"), (5, "amount was approved with another value")] {
        let mut family = Family::start(process, GUARD_THEN_KIM);
        family.members[0].may_stop = true;
        family.child(&format!("complete g user=cfo $amount={amount}"));
        family.caller("wait 3600000");
        assert!(family.state().contains(wanted), "{}", family.state());
        if amount == 5 {
            family.caller(&format!("resolve #{} $amount=5", family.incident()));
        }
        family.caller("complete-job pay");
        assert_eq!(family.state(), "completed e");
    }
}

#[test]
fn calls_that_each_approve_and_pay_do_not_stop_each_other() {
    let call = |id: &str| {
        format!(
            "<callActivity id=\"{id}\" calledElement=\"child\"><extensionElements><camunda:in source=\"{id}\" target=\"amount\"/>\
            <camunda:out source=\"amount\" target=\"{id}\"/></extensionElements></callActivity>"
        )
    };
    let called = "start s -> x\nxor x -> g [= amount > 50], pay default\nuser g who=cfo +guarded=amount -> pay
        job pay pays=true -> e\nend e";
    let calls = format!("{}\n{}\nend e", call("one"), call("two"));

    let mut family =
        Family::of(&format!("start s -> one\nflow one -> two\nflow two -> e\n{calls}"), called);
    family.caller("start by=ines $one=70 $two=30");
    family.child("complete g user=cfo; complete-job pay");
    family.child("complete-job pay");
    assert_eq!(family.state(), "completed e");

    let fork = "start s -> f\nand f -> one, two\nflow one -> j\nflow two -> j\nand j -> e";
    let mut family = Family::of(&format!("{fork}\n{calls}"), called);
    family.caller("start by=ines $one=100 $two=100");
    for act in ["complete g user=cfo $amount=80", "complete-job pay"] {
        family.run(1, act);
        family.run(2, act);
    }
    assert_eq!(family.state(), "completed e");
}

#[test]
fn a_value_that_was_approved_two_calls_down_outlasts_a_timer() {
    let process = "start s -> c
        <callActivity id=\"c\"><extensionElements><zeebe:calledElement processId=\"child\"/></extensionElements></callActivity>
        flow c -> pay\nboundary t on=c duration=PT1H -> pay\njob pay pays=true -> e\nend e";
    let middle = "start s -> w\nuser w who=wes -> c
        <callActivity id=\"c\"><extensionElements><zeebe:calledElement processId=\"inner\"/></extensionElements></callActivity>
        flow c -> e\nend e";
    for (amount, wanted) in [(100, "pay"), (5, "amount was approved with another value")] {
        let mut family = Family::of(process, middle);
        family.members[0].may_stop = true;
        family.members[0].library.inner = Some(crate::support::model(GUARD_THEN_KIM));
        family.caller("deploy inner=1; start by=ines $amount=100");
        family.child("complete w user=wes");
        family.child(&format!("complete g user=cfo $amount={amount}"));
        family.caller("wait 3600000");
        assert!(family.state().contains(wanted), "{}", family.state());
    }
}

#[test]
fn a_call_pays_no_value_that_a_guard_in_a_call_beside_it_has_replaced() {
    let process = "start s -> f\nand f -> c, d\nCALL\nflow c -> j\nflow d -> j\nand j -> e\nend e
        <callActivity id=\"d\"><extensionElements><zeebe:calledElement processId=\"inner\"/></extensionElements></callActivity>"
        .replace("CALL", "<callActivity id=\"c\"><extensionElements><zeebe:calledElement processId=\"child\"/></extensionElements></callActivity>");
    for amount in [100, 80] {
        let mut family = Family::of(&process, GUARD_THEN_KIM);
        let inner = model("start s -> b\nuser b who=bob -> pay\njob pay pays=true -> e\nend e");
        family.members[0].may_stop = true;
        family.members[0].library.inner = Some(inner);
        family.caller("deploy inner=1; start by=ines $amount=100");
        family.run(1, &format!("complete g user=cfo $amount={amount}"));
        assert_eq!(pays(&family.child("complete b user=bob")), amount == 100);
        if let Some(id) = family.members[2].instance.incidents().keys().next().copied() {
            assert!(pays(&family.child(&format!("resolve #{id} $amount=80"))));
        }
    }
}

#[test]
fn no_payment_passes_a_condition_that_a_total_would_meet_by_now() {
    let pays = "start ps -> b\nuser b who=bob -> pay\njob pay pays=true -> pe\nend pe";
    for work in ["CALL\nflow c -> e".to_owned(), format!("sub c -> e {{\n{pays}\n}}")] {
        let caller = format!(
            "start s -> n\neval n do==amount*2 result=total -> c\n{work}\nboundary t on=c condition==total>1000 -> g
            user g who=cfo +guarded=total -> z\nend z outcome=z\nend e outcome=e"
        );
        for (amount, is_paid) in [(9000, false), (200, true)] {
            let mut family = Family::start(&caller, pays);
            family.child(&format!("complete b user=bob $amount={amount}"));
            let is_open = family.members.iter().any(|it| it.nodes().iter().any(|it| *it == "pay"));
            assert_eq!(is_open, is_paid, "{work}");
        }
    }
}

#[test]
fn a_call_pays_no_value_for_which_an_event_beside_it_would_ask_a_guard() {
    let (limit, guard) = ("condition==amount>1000 keep -> g", "user g who=cfo +guarded=amount");
    let boundary = format!("boundary t on=c {limit}");
    for (event, is_free) in [
        (format!("{boundary}\n{guard} -> z\nend z outcome=z"), false),
        (format!("sub p event {{\nstart t {limit}\n{guard} -> z\nend z outcome=z\n}}"), false),
        (format!("{boundary}\nend g outcome=no rejected"), false),
        (format!("{boundary}\njob g -> z\nend z outcome=z"), true),
    ] {
        let caller = format!(
            "start s -> c\nCALL\nflow c -> a\nuser a who=audit +guarded=amount -> mail
            job mail -> e\nend e outcome=e\n{event}"
        );
        for (step, act) in [("user b who=bob", "complete b user=bob"), ("job b", "complete-job b")]
        {
            for amount in [9000, 900] {
                let called = format!("start s -> b\n{step} -> pay\njob pay pays=true -> e\nend e");
                let mut family = Family::start(&caller, &called);
                family.members[1].may_stop = true;
                let told = family.child(&format!("{act} $amount={amount}"));
                assert_eq!(pays(&told), is_free || amount == 900, "{event}: {told}");
            }
        }
    }
}
