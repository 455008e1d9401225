//! A value that changes in a call or behind it meets the guards and rules that a first call with it would meet.

use crate::one_account::Family;
use crate::owed_people::says;

const PAY: &str = "job pay pays=true -> e\nend e";
const ABOVE: &str =
    "xor x -> f [= amount > 1000], e default\nuser f who=cfo +guarded=amount -> e\nend e";

/// A call `c` with these input and output mappings, each a source and its target.
fn call(inputs: &[(&str, &str)], outputs: &[(&str, &str)]) -> String {
    let tags = |tag: &str, all: &[(&str, &str)]| {
        String::from_iter(
            all.iter()
                .map(|(from, to)| format!("<zeebe:{tag} source=\"= {from}\" target=\"{to}\"/>")),
        )
    };
    format!(
        "<callActivity id=\"c\"><extensionElements><zeebe:calledElement processId=\"child\" \
        propagateAllChildVariables=\"false\" propagateAllParentVariables=\"false\"/><zeebe:ioMapping>{}{}\
        </zeebe:ioMapping></extensionElements></callActivity>",
        tags("input", inputs),
        tags("output", outputs)
    )
}

fn started(caller: &str, called: &str, values: &str) -> Family {
    let mut family = Family::of(caller, called);
    family.members[0].may_stop = true;
    family.caller(&format!("start by=ines {values}"));
    family
}

#[test]
fn a_computed_input_follows_a_source_that_is_mapped_back() {
    let called = format!("start s -> m\nuser m who=max +guarded=amount -> x\n{ABOVE}");
    let called = called.replace("amount > 1000", "level = 2");
    for name in ["amount", "price"] {
        let level = format!("if {name} &gt; 1000 then 2 else 1");
        let call = call(&[(name, "amount"), (&level, "level")], &[("amount", name)]);
        for (amount, wanted) in [(50, "pay"), (5000, "c")] {
            let caller = format!("start s -> c\n{call}\nflow c -> pay\n{PAY}");
            let mut family = started(&caller, &called, &format!("${name}=5"));
            family.child(&format!("complete m user=max $amount={amount}"));
            assert_eq!(family.state(), wanted);
            if wanted == "c" {
                family.child("complete m user=max; complete f user=cfo");
                assert_eq!(family.state(), "pay");
            }
        }
    }
}

#[test]
fn a_call_that_has_thrown_instead_of_asking_is_made_again_for_another_value() {
    for thrown in ["error=SMALL", "escalation=SMALL"] {
        let caller = format!(
            "start s -> c\nCALL\nflow c -> b\nboundary t on=c {thrown} -> b\nuser b who=bob -> pay\n{PAY}"
        );
        let called = format!("start s -> x\n{ABOVE} outcome=ok\nend small outcome=small {thrown}");
        for (change, wanted) in [("", "pay"), ("$amount=5000", "c")] {
            let mut family = Family::start(&caller, &called.replace("e default", "small default"));
            family.caller(&format!("complete b user=bob {change}"));
            assert_eq!(family.state(), wanted);
        }
    }
}

#[test]
fn no_command_lowers_a_copy_past_the_guard_of_a_call() {
    let caller =
        format!("start s -> c\n{}\nflow c -> pay\n{PAY}", call(&[("amount", "amount")], &[]));
    let called = format!("start s -> m\nuser m who=max -> x\n{ABOVE}");
    for lowered in ["complete m user=max; return f user=cfo to=m $amount=5", "set $amount=5"] {
        let mut family = started(&caller, &called, "$amount=5000");
        family.child(&format!("{lowered}; complete m user=max"));
        says(&family.state(), "amount was approved with another value");
    }
}

#[test]
fn a_change_of_what_the_rule_of_a_called_process_reads_calls_it_again() {
    let called = &format!("{RULE}\nstart s -> m\nuser m who=max -> e\nend e");
    let caller = format!("start s -> c\nCALL\nflow c -> b\nuser b who=bob -> pay\n{PAY}");
    for (change, wanted) in [("$note=1", "pay"), ("$amount=9000", "c")] {
        let mut family = Family::start(&caller, called);
        family.child("complete m user=max");
        family.caller(&format!("complete b user=bob {change}"));
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn the_rule_of_a_caller_follows_a_value_under_another_name() {
    let caller = format!(
        "rule id=cfo kind=approval when==~price~>~1000 people=cfo\nstart s -> c\n{}\nflow c -> pay\n{PAY}",
        call(&[("price", "amount")], &[("amount", "price")])
    );
    let called = "start s -> f\nuser f who=cfo -> m\nuser m who=max -> e\nend e";
    for (change, is_broken) in [("", false), ("$amount=90000", true)] {
        let mut family = started(&caller, called, "$price=90000");
        family.child(&format!("complete f user=cfo $amount=2000; complete m user=max {change}"));
        let mut incidents = family.members[0].instance.incidents().values();
        assert_eq!(incidents.any(|it| it.code == engine::IncidentCode::RuleBroken), is_broken);
        assert_eq!(family.state(), "pay");
    }
}

const RULE: &str = "rule id=cfo kind=approval when==~amount~>~1000 people=cfo";

#[test]
fn an_error_end_does_not_drop_the_value_that_its_guard_has_approved() {
    let call = call(&[("amount", "amount")], &[("amount", "amount")]);
    let caller =
        format!("start s -> c\n{call}\nflow c -> pay\nboundary t on=c error=X -> pay\n{PAY}");
    let called = "start s -> f\nuser f who=cfo +guarded=amount -> e\nend e error=X";
    for (change, wanted) in [("", "pay"), ("$amount=6000", "approved with another value")] {
        let mut family = started(&format!("{RULE}\n{caller}"), called, "$amount=90000");
        family.child(&format!("complete f user=cfo {change}"));
        says(&family.state(), wanted);
        assert_eq!(family.members[0].instance.incidents().is_empty(), change.is_empty());
    }
}

#[test]
fn a_value_that_was_entered_in_a_call_is_guarded_behind_it() {
    let call = r#"<callActivity id="c" calledElement="child"><extensionElements><camunda:out variables="all"/></extensionElements></callActivity>"#;
    let caller = format!("start s -> c\n{call}\nflow c -> b\nuser b who=bob -> pay\n{PAY}");
    for (change, wanted) in [("$note=2", "pay"), ("$amount=90000", "c")] {
        let called = "start s -> f\nuser f who=cfo +guarded=amount -> e\nend e";
        let mut family = started(&caller, called, "");
        family.child("complete f user=cfo $amount=6000 $note=1");
        family.caller(&format!("complete b user=bob {change}"));
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn a_lowered_copy_does_not_get_past_the_rule_of_a_called_process() {
    let caller =
        format!("start s -> c\n{}\nflow c -> pay\n{PAY}", call(&[("amount", "amount")], &[]));
    let called = format!("{RULE}\nstart s -> m\nuser m who=max -> e\nend e");
    let mut family = started(&caller, &called, "$amount=90000");
    family.child("complete m user=max $amount=100");
    says(&family.state(), "approved with another value");
}

#[test]
fn a_call_is_not_made_again_for_an_input_that_changes_no_choice() {
    let call = call(&[("amount", "amount"), ("amount * 2", "gross")], &[("amount", "amount")]);
    let called = format!("start s -> m\nuser m who=max +guarded=amount -> x\n{ABOVE}");
    let caller = format!("start s -> c\n{call}\nflow c -> pay\n{PAY}");
    let mut family = started(&caller, &called.replace("amount >", "gross >"), "$amount=100");
    family.child("complete m user=max $amount=80");
    assert_eq!(family.state(), "pay");
}

#[test]
fn an_input_does_not_stay_old_if_a_person_writes_over_a_result() {
    let caller = "start s -> c\n<callActivity id=\"c\"><extensionElements>\
        <zeebe:calledElement processId=\"child\"/><zeebe:ioMapping>\
        <zeebe:input source=\"=amount &gt; 1000\" target=\"large\"/>\
        <zeebe:output source=\"=amount\" target=\"amount\"/></zeebe:ioMapping>\
        </extensionElements></callActivity>\nflow c -> pay\njob pay -> e\nend e";
    let called = "start s -> k\neval k do==amount-1 result=amount -> m\n\
        user m who=tom +guarded=amount -> x\nxor x -> f [= large], e default\n\
        user f who=cfo +guarded=amount -> e\nend e";
    for (change, wanted) in
        [("", "pay"), (" $amount=5000", "what the call had made of it stayed old")]
    {
        let mut family = Family::of(caller, called);
        family.members[0].may_stop = true;
        family.caller("start by=ines $amount=100");
        family.child(&format!("complete m user=tom{change}"));
        assert!(family.state().contains(wanted), "{}", family.state());
    }
}

#[test]
fn a_call_pays_to_no_account_that_is_entered_behind_its_guard() {
    let mut family = Family::start(
        "start s -> a\nuser a who=cfo +guarded=amount,iban -> c\nCALL\nflow c -> e\nend e",
        "start s -> k\nuser k who=acc -> pay\njob pay -> e\nend e",
    );
    family.caller("complete a user=cfo");
    let printed = family.child("complete k user=acc $iban=7");
    assert!(printed.starts_with("! FIELD_NOT_ALLOWED"), "{printed}");
}

#[test]
fn a_guard_holds_however_deep_the_calls_are_nested() {
    let caller = "start s -> a\nuser a who=cfo +guarded=amount -> c\nCALL\nflow c -> e\nend e";
    let called = "start s -> n\neval n do==depth+1 result=depth -> x
        xor x -> c [= depth < 20], b default
        <callActivity id=\"c\"><extensionElements><zeebe:calledElement processId=\"child\"/></extensionElements></callActivity>
        flow c -> e
        user b assignee=bob -> pay\njob pay pays=true -> e\nend e";
    let mut family = Family::start(caller, called);
    family.caller("set $depth=0; complete a user=cfo");
    assert_eq!(family.members.len(), 21);
    let printed = family.run(20, "complete b user=bob $amount=900");
    assert!(printed.contains("a calling process rests on it"), "{printed}");
}

#[test]
fn the_word_of_a_call_counts_however_many_forks_lie_around_it() {
    let forks = String::from_iter(
        (1..=40).map(|it| format!("and k{it} -> k{}, j{it}\nand j{it} -> j{}\n", it + 1, it - 1)),
    );
    let calls = |id: &str| call(&[], &[("decision", "decision")]).replace("\"c\"", id);
    let caller = format!(
        "start s -> k0\nand k0 -> k1, b\n{}\nflow b -> j0\n{forks}{}\nflow k41 -> j40\nand j0 -> x
        xor x -> f [= decision = \"escalate\"], pay default\nuser f who=cfo -> pay\n{PAY}",
        calls("\"b\""),
        calls("\"k41\"")
    );
    let called = "start s -> l\nuser l who=law +words=escalate -> e\nend e";
    for (first, second) in [(1, 2), (2, 1)] {
        let mut family = started(&caller, called, "$amount=100");
        family.run(first, "complete l user=law decision=escalate");
        family.run(second, "complete l user=law decision=approve");
        assert_eq!(family.state(), "f");
    }
}

#[test]
fn an_entry_of_an_object_passes_no_threshold_of_the_caller() {
    let caller = format!(
        "start s -> x\n{}\n{}\nflow c -> e",
        ABOVE.replace("e default", "c default").replace("-> e", "-> c"),
        call(&[("amount", "bill.sum")], &[])
    );
    let long = "x".repeat(70_000);
    for (sum, note, is_paid) in
        [(9000, "a", false), (900, "a", true), (100, "a", true), (9000, &*long, false)]
    {
        let called = format!("start s -> b\nuser b who=bob -> pay\n{PAY}");
        let mut family = started(&caller, &called, "$amount=100");
        let told =
            family.child(&format!(r#"complete b user=bob $bill={{"sum":{sum},"note":"{note}"}}"#));
        says(&told, if is_paid { "offer jobs pay" } else { "FIELD_NOT_ALLOWED" });
    }
}
