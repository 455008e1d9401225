//! A payment that the flow comes round to is made once, or once for each value of `paysFor`.

use engine::Measure;

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;
use crate::setbacks::PAID;

const BACK: &str = "user b who=bob -> x\nxor x -> a [= more], e default\nend e";

/// A request for the first item that Mia has approved.
fn approved(rest: &str, called: &str) -> Family {
    let mut family = Family::start(&format!("start s -> a\nuser a who=mia -> {rest}"), called);
    family.members[0].may_stop = true;
    family.caller("complete a user=mia $n=1 $urgent=false");
    family
}

fn next_round(values: &str) -> String {
    format!("complete b user=bob $more=true {values}; complete a user=mia")
}

#[test]
fn no_way_back_pays_again() {
    for (back, acts) in [
        (BACK, "complete b user=bob $more=true"),
        ("user b who=bob -> e\nboundary t on=b duration=PT1H -> a\nend e", "wait 3600000"),
        ("user b who=bob -> e\nboundary t on=b message=m -> a\nend e", "message t"),
        (
            "user b who=bob -> x\nxor x -> a [= decision = \"query\"], e default\nend e",
            "complete b user=bob decision=query",
        ),
    ] {
        for (step, pays) in
            [("job pay", "complete-job pay"), ("user pay who=tom", "complete pay user=tom")]
        {
            for marks in ["pays=true", "pays=true paysFor=n"] {
                let mut family = approved(&format!("pay\n{step} {marks} -> b\n{back}"), IDLE);
                family.caller(&format!("{pays}; {acts}; complete a user=mia"));
                says(&family.state(), PAID);
            }
        }
    }
}

#[test]
fn each_item_is_paid_once() {
    for (step, pays) in [
        ("job pay", "complete-job pay"),
        ("user pay who=tom +guarded=amount", "complete pay user=tom"),
    ] {
        for (third, is_paid) in [("3", true), ("1", false), ("2.0", false), ("null", false)] {
            let mut family =
                approved(&format!("pay\n{step} pays=true paysFor=n -> b\n{BACK}"), IDLE);
            family.caller(&format!("{pays}; {}; {pays}", next_round("$n=2")));
            family.caller(&next_round(&format!("$n={third}")));
            assert_eq!(family.state() == "pay", is_paid, "{step}, {third}");
        }
    }
}

#[test]
fn the_stop_says_what_is_wrong_with_the_item() {
    for (n, told) in [
        ("\"a2\"", "paysFor, which names n, shows no new item"),
        ("null", "n, which says what is paid, has no value"),
    ] {
        let mut family = approved(&format!("pay\njob pay pays=true paysFor=n -> b\n{BACK}"), IDLE);
        family.caller(&format!("complete-job pay; {}; complete-job pay", next_round("$n=\"A2\"")));
        family.caller(&next_round(&format!("$n={n}")));
        says(&family.state(), told);
    }
}

#[test]
fn an_item_can_be_a_member() {
    let process = format!("b\njob pay pays=true paysFor=bill.number -> b\n{BACK}")
        .replace("x -> a [", "x -> pay [");
    let bill = |number: u32, note: u32| {
        format!("complete b user=bob $more=true $bill={{\"number\":{number},\"note\":{note}}}")
    };
    let mut family = approved(&process, IDLE);
    family.caller(&format!("{}; complete-job pay; {}; complete-job pay", bill(1, 1), bill(2, 1)));
    family.caller(&bill(2, 2));
    says(&family.state(), PAID);
}

#[test]
fn another_step_does_not_pay_the_same_item() {
    let process = format!(
        "y\nxor y -> bank [= urgent], pay default\njob bank pays=true -> b\njob pay pays=true paysFor=n -> b\n{BACK}"
    );
    for (n, is_paid) in [("1", false), ("null", false), ("2", true)] {
        let values = format!("$urgent=true $n={n}");
        let mut family = approved(&process, IDLE);
        family.caller(&format!("complete-job pay; {}", next_round(&values)));
        assert_eq!(family.state() == "bank", is_paid, "{values}");
    }
}

#[test]
fn a_skip_frees_one_payment() {
    let process = format!("pay\njob pay pays=true -> fee\njob fee pays=true -> b\n{BACK}");
    let mut family = approved(&process, IDLE);
    family.caller(&format!("complete-job pay; complete-job fee; {}", next_round("")));
    for step in ["pay", "fee"] {
        says(&family.state(), PAID);
        family.caller(&format!("mend #{} skip user=root groups=admin", family.incident()));
        family.caller(&format!("complete-job {step}"));
    }
    assert_eq!(family.state(), "b");
}

#[test]
fn a_call_pays_each_item_once() {
    let called = "start s -> pay\njob pay pays=true paysFor=n -> e\nend e";
    for (values, stops) in [("$n=2", false), ("", true)] {
        let mut family = approved(&format!("c\nCALL\nflow c -> b\n{BACK}"), called);
        family.child("complete-job pay");
        family.caller(&next_round(values));
        assert_eq!(family.members[2].instance.incidents().len(), usize::from(stops), "{values}");
    }
}

#[test]
fn a_second_token_or_event_finds_the_open_payment() {
    for (process, acts) in [
        ("f\nand f -> pay, b\nuser b who=bob -> pay", "complete b user=bob"),
        ("b\nuser b who=bob -> e\nboundary m on=b message=m keep -> pay", "message m; message m"),
    ] {
        let mut family = approved(&format!("{process}\njob pay pays=true -> e\nend e"), IDLE);
        family.caller(acts);
        says(&family.state(), PAID);
        assert_eq!(family.members[0].instance.activities().sum(Measure::Jobs), 1);
    }
}

#[test]
fn a_loop_before_or_beside_a_payment_stops_no_other() {
    let process = "f\nand f -> pay, b\njob pay pays=true -> j\nuser b who=bob -> x
        xor x -> b [= more], j default\nand j -> rest\njob rest pays=true -> e\nend e";
    let mut family = approved(process, IDLE);
    family.caller(
        "complete-job pay; complete b user=bob $more=true; complete b user=bob $more=false",
    );
    assert_eq!(family.state(), "rest");
}

#[test]
fn two_steps_pay_for_each_item() {
    let steps = "job pay pays=true paysFor=n -> fee\njob fee pays=true paysFor=n";
    for body in [
        format!("pay\n{steps} -> b"),
        format!("p\nsub p -> b {{\nstart ps -> pay\n{steps} -> pe\nend pe\n}}"),
    ] {
        let mut family = approved(&format!("{body}\n{BACK}"), IDLE);
        for n in 2..5 {
            family.caller(&format!(
                "complete-job pay; complete-job fee; {}",
                next_round(&format!("$n={n}"))
            ));
        }
        family.caller(&format!("complete-job pay; complete-job fee; {}", next_round("")));
        says(&family.state(), PAID);
    }
}

#[test]
fn an_item_that_a_list_has_twice_is_paid_once() {
    for (list, sequential, stops) in
        [("[1,2]", true, 0), ("[1,\"1\"]", true, 1), ("[1,2]", false, 0), ("[2,2]", false, 1)]
    {
        let process = format!(
            "b\nuser b who=bob -> pay\n<serviceTask id=\"pay\" quorate:jobType=\"pay\" quorate:pays=\"true\" quorate:paysFor=\"bill\">\
            <multiInstanceLoopCharacteristics isSequential=\"{sequential}\" camunda:collection=\"bills\" \
            camunda:elementVariable=\"bill\"/></serviceTask>\nflow pay -> e\nend e"
        );
        let mut family = approved(&process, IDLE);
        family.caller(&format!("complete b user=bob $bills={list}; complete-job pay"));
        assert_eq!(family.members[0].instance.incidents().len(), stops, "{list}");
    }
}

#[test]
fn an_event_of_a_payment_leads_to_no_second_one() {
    let confirmed = "p\nsub p -> e {\nstart ps -> pay\njob pay pays=true KEY -> w\nuser w who=wil -> pe\nend pe\n}
        boundary t on=p duration=PT1H -> hand";
    let open =
        "pay\nuser pay who=tom pays=true KEY -> e\nboundary t on=pay duration=PT1H keep -> hand";
    for (process, acts) in [(confirmed, "complete-job pay; wait 3600000"), (open, "wait 3600000")] {
        for (first, second, stops) in [
            ("", "", 1),
            ("paysFor=n", "paysFor=n", 1),
            ("paysFor=n", "", 1),
            ("", "paysFor=urgent", 1),
            ("paysFor=n", "paysFor=urgent", 0),
            ("", "paysPart=fee", 0),
        ] {
            let process = process.replace("KEY", first);
            let mut family = approved(
                &format!("{process}\nuser hand who=tim pays=true {second} -> e\nend e"),
                IDLE,
            );
            family.caller(acts);
            assert_eq!(family.members[0].instance.incidents().len(), stops, "{process}, {second}");
        }
    }
}

#[test]
fn a_call_finds_the_open_payment_of_another() {
    let called = "start s -> pay\nuser pay who=tom pays=true paysFor=n -> e\nend e";
    let process =
        "w\nuser w who=wil -> e\nboundary m on=w message=m keep -> c\nCALL\nflow c -> e\nend e";
    for (next, stops) in [("", 1), ("$n=2", 0)] {
        let mut family = approved(process, called);
        family.caller(&format!("message m; message m {next}"));
        assert_eq!(family.members[2].instance.incidents().len(), stops, "{next}");
    }
}

#[test]
fn two_runs_do_not_pay_one_item_in_two_ways() {
    let process = "b\nuser b who=bob -> p\nsub p -> e {
        <multiInstanceLoopCharacteristics camunda:collection=\"bills\" camunda:elementVariable=\"bill\"/>
        start ps -> x\nxor x -> bank [= loopCounter = 1], hand default
        job bank pays=true paysFor=bill -> pe\njob hand pays=true paysFor=bill -> pe\nend pe\n}\nend e";
    for (list, stops) in [("[1,2]", 0), ("[1,1]", 1)] {
        let mut family = approved(process, IDLE);
        family.caller(&format!("complete b user=bob $bills={list}"));
        assert_eq!(family.members[0].instance.incidents().len(), stops, "{list}");
    }
}

#[test]
fn a_payment_behind_a_loop_names_an_item_of_its_own() {
    for (key, is_paid) in [("paysFor=urgent", true), ("", false)] {
        let process = format!(
            "x\nxor x -> pay [= n != null], fee default\njob pay pays=true paysFor=n -> x\njob fee pays=true {key} -> e\nend e"
        );
        let mut family = approved(&process, IDLE);
        family.caller("complete-job pay $n=2; complete-job pay $n=null");
        assert_eq!(family.state() == "fee", is_paid, "{key}");
    }
}

#[test]
fn a_worker_fetches_invoices_until_there_is_none() {
    let process = "start s -> f\njob f -> x\nxor x -> a [= more], e default
        user a who=cfo +guarded=amount -> pay\njob pay pays=true paysFor=n -> f\nend e";
    let mut family = Family::start(process, IDLE);
    for n in 1..4 {
        family.caller(&format!(
            "complete-job f $more=true $n={n} $amount={n}; complete a user=cfo; complete-job pay"
        ));
    }
    family.caller("complete-job f $more=false");
    assert_eq!(family.state(), "completed e");
}

#[test]
fn nobody_removes_the_only_cashier_beside_an_added_approver() {
    let mut family = approved("pay\nuser pay who=tom pays=true -> e\nend e", IDLE);
    let acts = "add pay user=tom who=law at=parallel; remove pay user=root groups=admin who=tom";
    says(&family.caller(acts), "reassign the work");
}

const INVOICES: &str =
    "start s -> w\nuser w who=wil -> e\nend e\nboundary m on=w message=m keep -> x
    xor x -> g [= amount > 100], pay default\nuser g who=cfo +guarded=amount -> pay";

#[test]
fn an_open_payment_pays_nothing_for_the_next_invoice() {
    for (step, next, told) in [
        ("job pay", "$amount=900", "amount has changed"),
        ("job pay pays=true", "$amount=900", "amount has changed"),
        ("user pay who=tom pays=true", "$amount=900", "amount has changed"),
        ("job pay pays=true paysFor=n", "$n=2", "n, which says what is paid, has changed"),
    ] {
        let mut family = Family::start(&format!("{INVOICES}\n{step} -> e"), IDLE);
        family.members[0].may_stop = true;
        family.caller(&format!("message m $n=1; message m {next}"));
        says(&family.state(), told);
    }
}

#[test]
fn a_call_that_an_incident_repeats_does_not_pay_again() {
    let called = "start s -> pay\njob pay pays=true -> b\nuser b who=bob -> e\nend e";
    let mut family = approved("c\nCALL\nflow c -> e\nend e", called);
    family.child("complete-job pay; terminate user=root groups=admin reason=r");
    family.caller(&format!("resolve #{}", family.incident()));
    says(&family.members[2].instance.incidents().values().next().unwrap().message, PAID);
}

#[test]
fn two_calls_of_one_process_pay_an_item_once() {
    let call = |id: &str, of: &str| {
        format!(
            "<callActivity id='{id}'><extensionElements><zeebe:calledElement processId='{of}'/></extensionElements></callActivity>"
        )
    };
    for (key, second, values, stops) in [
        ("paysFor=n", "child", "", 1),
        ("paysFor=n", "child", "$n=2", 0),
        ("paysFor=n", "inner", "", 0),
        ("", "child", "", 0),
    ] {
        let called = format!("start s -> pay\njob pay pays=true {key} -> e\nend e");
        let (c, d) = (call("c", "child"), call("d", second));
        let process = format!("c\n{c}\nflow c -> b\nuser b who=bob -> d\n{d}\nflow d -> e\nend e");
        let mut family = approved(&process, &called);
        family.members[0].library.inner = Some(crate::support::model(&called));
        family.caller("deploy inner=1");
        family.child("complete-job pay");
        family.caller(&format!("complete b user=bob {values}"));
        assert_eq!(family.members[2].instance.incidents().len(), stops, "{key} {second} {values}");
    }
}

#[test]
fn an_item_that_a_cashier_corrects_counts_with_both_values() {
    for guard in ["", "+guarded=amount"] {
        for (next, is_paid) in [("", false), ("$n=1", false), ("$n=3", true)] {
            let process = format!("pay\nuser pay who=tom {guard} pays=true paysFor=n -> b\n{BACK}");
            let mut family = approved(&process, IDLE);
            family.caller(&format!("complete pay user=tom $n=2; {}", next_round(next)));
            assert_eq!(family.state() == "pay", is_paid, "{guard} {next}");
        }
    }
    let counts = "<userTask id='pay' quorate:assignee='tom' quorate:pays='true' quorate:paysFor='n'><extensionElements>\
        <zeebe:ioMapping><zeebe:output source='= n + 1' target='n'/></zeebe:ioMapping></extensionElements></userTask>";
    let mut family = approved(&format!("pay\n{counts}\nflow pay -> b\n{BACK}"), IDLE);
    family.caller(&format!("complete pay user=tom; {}", next_round("")));
    assert_eq!(family.state(), "pay");
}
