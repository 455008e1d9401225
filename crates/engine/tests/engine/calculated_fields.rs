//! A calculated field is true in every process of a family, and changes of its sources count together.

use engine::IncidentCode;

use crate::derived_values::{IDLE, mapping};
use crate::guarded_results::{CFO, SUM, script, value};
use crate::one_account::Family;
use crate::owed_people::says;
use crate::support::model;

const RULE: &str = "<quorate:rule id=\"r\" kind=\"approval_before_payment\" people=\"cfo\" when=\"= total > 1000\"/>";
const PAYS: &str = "start s -> b\nuser b who=bob -> pay\njob pay pays=true -> e\nend e";

/// The settings of a process whose form calculates `total`.
fn form(rule: &str) -> String {
    format!(
        "<extensionElements><form:fields xmlns:form=\"https://quorate.dev/form\">\
        <form:field name=\"amount\" type=\"number\"/><form:field name=\"fee\" type=\"number\" later=\"true\"/>\
        <form:field name=\"total\" type=\"number\" calculate=\"= {SUM}\"/></form:fields>{rule}</extensionElements>"
    )
}

#[test]
fn a_call_pays_no_new_source_of_a_result_that_its_caller_guards() {
    let by_form = format!("{}\nstart s -> g", form(""));
    for head in [by_form, format!("start s -> k\n{}", script("k", "total", SUM, "g"))] {
        for (sent, is_paid) in [("$amount=9000", false), ("$fee=9000", false), ("$fee=0", true)] {
            let mut family =
                Family::start(&format!("{head}\n{CFO} -> c\nCALL\nflow c -> e\nend e"), PAYS);
            family.caller("complete g user=cfo");
            let told = family.child(&format!("complete b user=bob {sent}"));
            assert_eq!(told.contains("FIELD_NOT_ALLOWED"), !is_paid, "{sent}: {told}");
            assert_eq!(family.members[1].nodes(), [if is_paid { "pay" } else { "b" }]);
        }
    }
}

#[test]
fn a_rule_reads_a_calculated_field_with_the_sources_that_a_call_has() {
    for (sent, is_stopped) in [("$amount=9000", true), ("$fee=9000", true), ("$amount=90", false)] {
        let mut family =
            Family::start(&format!("{}\nstart s -> c\nCALL\nflow c -> e\nend e", form(RULE)), PAYS);
        family.child(&format!("complete b user=bob {sent}"));
        let mut incidents = family.members[1].instance.incidents().values();
        assert_eq!(incidents.any(|it| it.code == IncidentCode::RuleBroken), is_stopped, "{sent}");
    }
}

#[test]
fn the_first_value_of_a_source_makes_a_call_again() {
    let by_script = format!("start s -> k\n{}\n{CFO} -> e\nend e", script("k", "total", SUM, "g"));
    let by_form = format!("{}\nstart s -> g\n{CFO} -> e\nend e", form(""));
    let by_rule = format!("{}\nstart s -> g\nuser g who=max -> e\nend e", form(RULE));
    for (called, user) in [(by_script, "cfo"), (by_form, "cfo"), (by_rule, "max")] {
        for (sent, is_paid) in [("$fee=9000", false), ("$note=1", true)] {
            let caller = "start s -> c\nCALL\nflow c -> b\nuser b who=bob -> pay\njob pay pays=true -> e\nend e";
            let mut family = Family::start(caller, &called);
            family.child(&format!("complete g user={user}"));
            family.caller(&format!("complete b user=bob {sent}"));
            assert_eq!(family.state(), if is_paid { "pay" } else { "c" }, "{called} {sent}");
        }
    }
}

#[test]
fn a_local_copy_of_a_source_is_not_paid_past_a_guard_or_a_rule() {
    let inside = "<subProcess id=\"p\"><extensionElements><zeebe:ioMapping>\
        <zeebe:input source=\"= amount\" target=\"amount\"/></zeebe:ioMapping></extensionElements>
        start ps -> b\nuser b who=bob -> pay\njob pay pays=true -> pe\nend pe\n</subProcess>\nflow p -> e\nend e";
    for (rule, task) in [("", CFO), (RULE, "user g who=max")] {
        for (sent, is_paid) in [("$amount=9000", false), ("$amount=100", true)] {
            let mut family = Family::start(
                &format!("{}\nstart s -> g\n{task} -> p\n{inside}", form(rule)),
                IDLE,
            );
            family.members[0].may_stop = true;
            family.caller(&format!(
                "complete g user={}",
                if rule.is_empty() { "cfo" } else { "max" }
            ));
            let told = family.caller(&format!("complete b user=bob {sent}"));
            let has_incident = family.members[0].instance.incidents().values().next().is_some();
            assert_eq!(
                told.contains("FIELD_NOT_ALLOWED") || has_incident,
                !is_paid,
                "{rule} {sent}: {told}"
            );
        }
    }
}

const CALLS: &str = "start s -> c\nCALL\nflow c -> e\nend e";

/// A clerk works on the request, and the CFO is asked above 1,000.
fn by_threshold(name: &str, clerk: &str) -> String {
    format!(
        "start s -> b\nuser b who=bob {clerk} -> x\nxor x -> g [= {name} > 1000], pay default
        user g who=cfo +guarded={name} -> pay\njob pay pays=true -> e\nend e"
    )
}

fn in_call(family: &Family, name: &str) -> (String, String) {
    let last = family.members.last().expect("it was called");
    (last.nodes().join(", "), last.instance.variables()[name].to_json().to_string())
}

#[test]
fn a_called_process_reads_the_present_result() {
    for (sent, node, total) in [
        ("$amount=9000", "g", "9000"),
        ("$amount=9000 $total=100", "g", "9000"),
        ("$fee=9000 $total=null", "g", "9100"),
        ("$fee=5 $total=105", "pay", "105"),
    ] {
        let mut family =
            Family::start(&format!("{}\n{CALLS}", form("")), &by_threshold("total", ""));
        family.child(&format!("complete b user=bob {sent}"));
        assert_eq!(in_call(&family, "total"), (node.into(), total.into()), "{sent}");
        let approves = if node == "g" { "complete g user=cfo; " } else { "" };
        family.child(&format!("{approves}complete-job pay"));
        assert_eq!((family.state(), value(&family, "total")), ("completed e".into(), total.into()));
    }
}

#[test]
fn nobody_in_a_called_process_writes_over_the_result_unless_the_file_asks_for_it() {
    let caller = format!("{}\n{CALLS}", form(""));
    for sent in ["$total=50", "$amount=9000 $total=50"] {
        let mut family = Family::start(&caller, &by_threshold("total", ""));
        says(
            &family.child(&format!("complete b user=bob {sent}")),
            "a calling process calculates it",
        );
    }
    let mut family = Family::start(&caller, &by_threshold("total", "field=total:write"));
    family.child("complete b user=bob $total=50");
    assert_eq!(in_call(&family, "total"), ("pay".into(), "50".into()));
}

#[test]
fn the_result_of_a_worker_stays_under_the_same_name() {
    let called = "start s -> k\njob k -> b\nuser b who=bob -> z\nuser z -> e\nend e";
    let mut family = Family::start(&format!("{}\n{CALLS}", form("")), called);
    family.child("complete-job k $total=7; complete b user=bob $amount=200");
    assert_eq!(in_call(&family, "total"), ("z".into(), "7".into()));
}

fn mapped(process: &str, mappings: &[(&str, &str, &str)]) -> String {
    let each = mappings
        .iter()
        .map(|(way, from, to)| format!("<camunda:{way} source=\"{from}\" target=\"{to}\"/>"));
    let call = format!(
        "<callActivity id=\"c\" calledElement=\"{process}\"><extensionElements>{}</extensionElements></callActivity>",
        String::from_iter(each)
    );
    CALLS.replace("CALL", &call)
}

#[test]
fn a_result_follows_through_named_mappings_and_further_calls() {
    let shared = [
        ("in", "amount", "amount"),
        ("in", "total", "total"),
        ("out", "amount", "amount"),
        ("out", "fee", "fee"),
    ];
    for (sent, total) in [("$amount=9000", "9000"), ("$fee=9000", "9100")] {
        let caller = format!("{}\n{}", form(""), mapped("child", &shared));
        let mut family = Family::of(&caller, &mapped("inner", &shared));
        family.members[0].library.inner = Some(model(&by_threshold("total", "")));
        family.caller("start by=ines $amount=100");
        family.child(&format!("complete b user=bob {sent}"));
        assert_eq!(in_call(&family, "total"), ("g".into(), total.into()), "{sent}");
    }
}

#[test]
fn a_working_copy_of_a_source_lowers_no_result() {
    let call = mapped("child", &[("in", "amount", "amount"), ("in", "total", "total")]);
    let called = by_threshold("total", "").replace(
        "start s -> b",
        &format!("start s -> k\n{}", script("k", "amount", "amount / 10", "b")),
    );
    let mut family = Family::of(&format!("{}\n{call}", form("")), &called);
    family.caller("start by=ines $amount=9000");
    family.child("complete b user=bob");
    assert_eq!(in_call(&family, "total"), ("g".into(), "9000".into()));
}

#[test]
fn a_result_under_another_name_is_a_proposal() {
    let call = mapped("child", &[("in", "total", "granted"), ("out", "granted", "granted")]);
    let mut family = Family::of(&format!("{}\n{call}", form("")), PAYS);
    family.caller("start by=ines $amount=9000");
    family.child("complete b user=bob $granted=5000");
    assert_eq!(in_call(&family, "granted"), ("pay".into(), "5000".into()));
}

#[test]
fn a_guard_of_everything_in_a_call_hears_of_a_new_source() {
    let called = "start s -> g\nuser g who=cfo +guarded=* -> b\nuser b who=bob -> pay\njob pay pays=true -> e\nend e";
    let mut family = Family::start(&format!("{}\n{CALLS}", form("")), called);
    family.child("complete g user=cfo; complete b user=bob $fee=9000");
    assert_eq!(in_call(&family, "total"), ("g".into(), "9100".into()));
}

const BY_PRODUCT: &str = "start s -> x\nxor x -> g [= amount * qty > 1000], c default\nuser g who=cfo +guarded=amount,qty -> c";

#[test]
fn changes_in_a_call_pass_no_threshold_together() {
    for (sent, is_paid) in [("$amount=900 $qty=90", false), ("$amount=90 $qty=9", true)] {
        let call = "<callActivity id=\"c\"><extensionElements><zeebe:calledElement processId=\"child\"/>\
            </extensionElements></callActivity>";
        let mut family = Family::of(&format!("{BY_PRODUCT}\n{call}\nflow c -> e\nend e"), PAYS);
        family.caller("start by=ines $amount=10 $qty=1");
        let told = family.child(&format!("complete b user=bob {sent}"));
        assert_eq!(told.contains("FIELD_NOT_ALLOWED"), !is_paid, "{told}");
        assert_eq!(family.members[1].nodes(), [if is_paid { "pay" } else { "b" }]);
    }
}

#[test]
fn changed_copies_pass_no_threshold_together() {
    let inside = "<subProcess id=\"c\"><extensionElements><zeebe:ioMapping>\
        <zeebe:input source=\"= amount\" target=\"amount\"/><zeebe:input source=\"= qty\" target=\"qty\"/>\
        </zeebe:ioMapping></extensionElements>
        start cs -> k\njob k -> pay\njob pay pays=true -> ce\nend ce\n</subProcess>\nflow c -> e\nend e";
    for (sent, wanted) in
        [("$amount=900 $qty=90", "amount, qty has changed"), ("$amount=90 $qty=9", "pay")]
    {
        let mut family = Family::of(&format!("{BY_PRODUCT}\n{inside}"), IDLE);
        family.members[0].may_stop = wanted != "pay";
        family.caller(&format!("start by=ines $amount=10 $qty=1; complete-job k {sent}"));
        says(&family.state(), wanted);
    }
}

#[test]
fn a_rule_on_a_list_holds_for_what_it_reads_of_an_item() {
    let text = "rule id=r kind=approval_before_payment people=cfo when==~sum(items.price)>1000
        start s -> c\nsub c -> e {
        <multiInstanceLoopCharacteristics camunda:collection=\"${items}\" camunda:elementVariable=\"item\"/>
        start cs -> b\nuser b who=bob -> k\njob k pays=false -> pay\njob pay pays=true -> ce\nend ce\n}\nend e";
    for (item, is_paid) in [(r#"{"price":5000}"#, false), (r#"{"price":5,"item":7}"#, true)] {
        let mut family = Family::of(text, IDLE);
        family.members[0].may_stop = !is_paid;
        family.caller(r#"start by=ines $items=[{"price":5}]"#);
        let told = family.caller(&format!("complete b user=bob $item={item}"));
        assert_eq!(told.contains("FIELD_NOT_ALLOWED"), !is_paid, "{told}");
        if !is_paid {
            family.caller("complete b user=bob");
        }
        family.caller(&format!("complete-job k $item={item}"));
        says(&family.state(), if is_paid { "pay" } else { "the copy item in c has changed" });
    }
}

#[test]
fn a_rule_reads_both_a_changed_copy_of_a_result_and_those_of_its_sources() {
    let inside = "start s -> p\n<subProcess id=\"p\"><extensionElements><zeebe:ioMapping>\
        <zeebe:input source=\"= amount\" target=\"amount\"/><zeebe:input source=\"= total\" target=\"total\"/>\
        </zeebe:ioMapping></extensionElements>
        start ps -> k\njob k -> pay\njob pay pays=true -> pe\nend pe\n</subProcess>\nflow p -> e\nend e";
    for (amount, total, is_stopped) in [(9000, 101, true), (101, 9000, true), (101, 102, false)] {
        let mut family = Family::start(&format!("{}\n{inside}", form(RULE)), IDLE);
        family.caller(&format!("complete-job k $amount={amount} $total={total}"));
        let mut incidents = family.members[0].instance.incidents().values();
        assert_eq!(incidents.any(|it| it.code == IncidentCode::RuleBroken), is_stopped, "{amount}");
    }
}

#[test]
fn a_source_does_not_change_behind_what_a_called_process_has_made_of_the_result() {
    let with_tax = format!("start s -> k\n{}", script("k", "total", "total * 1.19", "b"));
    let called = by_threshold("total", "").replace("start s -> b", &with_tax);
    let mut family = Family::start(&format!("{}\n{CALLS}", form("")), &called);
    says(&family.child("complete b user=bob $amount=9000"), "FIELD_NOT_ALLOWED");
    family.child("complete b user=bob $note=1");
    assert_eq!(in_call(&family, "total"), ("pay".into(), "119.00".into()));
}

#[test]
fn several_changes_count_together_however_deep_the_call() {
    let call = "<callActivity id=\"c\"><extensionElements><zeebe:calledElement processId=\"child\"/>\
        <zeebe:ioMapping><zeebe:input source=\"= depth + 1\" target=\"depth\"/></zeebe:ioMapping>\
        </extensionElements></callActivity>\nflow c -> e";
    let nested = format!("start s -> x\nxor x -> c [= depth < 16], b default\n{call}");
    for (sent, is_paid) in [("$amount=900 $qty=90", false), ("$amount=90 $qty=9", true)] {
        let mut family = Family::of(
            &format!("{BY_PRODUCT}\n{call}\nend e"),
            &PAYS.replace("start s -> b", &nested),
        );
        family.caller("start by=ines $amount=10 $qty=1 $note=1 $depth=0");
        family.child(&format!("complete b user=bob $note=2 {sent}"));
        assert_eq!(family.members[16].nodes(), [if is_paid { "pay" } else { "b" }]);
    }
}

#[test]
fn a_lower_source_of_what_it_guards_frees_a_request_of_a_refusal() {
    let text = format!(
        "{}\nstart s -> m\nuser m who=max +guarded=total -> x\nxor x -> v [= total > 1000], pay default
        user v who=cfo +guarded=total -> y\nxor y -> n [= decision = \"reject\"], pay default
        user n assignee=ines -> x\njob pay pays=true -> e\nend e",
        form("")
    );
    let mut family = Family::of(&text, IDLE);
    family.caller(
        "start by=ines $amount=5000; complete m user=max; complete v user=cfo decision=reject",
    );
    family.caller("complete n user=ines $amount=5; complete m user=max");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_caller_pays_no_other_value_than_the_called_form_has_calculated_for_its_guard() {
    let law = "start s -> l\nuser l who=law +guarded=total -> e\nend e";
    let caller =
        format!("{}\nstart s -> c\nCALL\nflow c -> pay\njob pay pays=true -> e\nend e", form(""));
    for (formula, is_paid) in [(SUM, true), ("amount / 8", false)] {
        let mut family =
            Family::start(&caller, &format!("{}\n{law}", form("").replace(SUM, formula)));
        family.members[0].may_stop = true;
        family.child("complete l user=law");
        says(
            &family.state(),
            if is_paid { "pay" } else { "total was approved with another value" },
        );
    }
}

#[test]
fn a_source_that_a_mapping_has_written_stays_when_its_result_sends_the_flow_back() {
    let process = format!(
        "{}\nstart s -> a\nuser a who=ann +guarded=total -> x\nxor x -> g [= total > 1000], b default\n{CFO} -> b
        <userTask id=\"b\">{}</userTask>\nflow b -> pay\njob pay pays=true -> e\nend e",
        form(""),
        mapping("output", "entered", "amount")
    );
    let mut family = Family::start(&process, IDLE);
    family.caller("complete a user=ann; complete b user=bob $entered=9000; complete a user=ann");
    assert_eq!(family.state(), "g");
    family.caller("complete g user=cfo; complete b user=bob $entered=9000");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_caller_pays_no_result_that_a_worker_has_hidden_from_a_called_guard() {
    let caller =
        format!("{}\nstart s -> c\nCALL\nflow c -> pay\njob pay pays=true -> e\nend e", form(""));
    let called = format!(
        "start s -> k\njob k -> x\nxor x -> g [= total > 50], e default\n{CFO} -> e\nend e"
    );
    let stop = "total was approved with another value";
    for (acts, wanted) in [
        ("$total=7", stop),
        ("$total=70; complete g user=cfo", stop),
        ("$total=100; complete g user=cfo", "pay"),
        ("$amount=7", "pay"),
    ] {
        let mut family = Family::start(&caller, &called);
        family.members[0].may_stop = wanted == stop;
        family.child(&format!("complete-job k {acts}"));
        says(&family.state(), wanted);
    }
}

#[test]
fn a_call_pays_no_guarded_result_that_a_worker_has_written_over() {
    let caller = format!(
        "{}\nstart s -> x\nxor x -> g [= total > 1000], c default\n{CFO} -> c\nCALL\nflow c -> e\nend e",
        form("")
    );
    let called = "start s -> k\njob k -> pay\njob pay pays=true -> e\nend e";
    for (sent, is_stopped) in [("$total=9000", true), ("$total=100", false), ("$amount=7", false)] {
        let mut family = Family::start(&caller, called);
        family.members[1].may_stop = is_stopped;
        family.child(&format!("complete-job k {sent}"));
        assert_eq!(!family.members[1].instance.incidents().is_empty(), is_stopped, "{sent}");
    }
}

#[test]
fn a_call_pays_no_copy_of_a_result_past_a_threshold_of_its_caller() {
    let renamed = mapped("child", &[("in", "total", "granted")]).replace("start s -> c\n", "");
    let computes = format!("start s -> k\n{}", script("k", "total", SUM, "b"));
    let as_it_is = "CALL\nflow c -> e\nend e";
    for guarded in ["total", "amount,fee"] {
        for (call, called, name) in [
            (renamed.as_str(), PAYS.to_owned(), "granted"),
            (as_it_is, PAYS.replace("start s -> b", &computes), "total"),
        ] {
            let caller = format!(
                "{}\nstart s -> x\nxor x -> g [= total > 1000], c default
                user g who=cfo +guarded={guarded} -> c\n{call}",
                form("")
            );
            for (sent, wanted) in [(9000, "FIELD_NOT_ALLOWED"), (50, "offer jobs pay")] {
                let mut family = Family::start(&caller, &called);
                says(&family.child(&format!("complete b user=bob ${name}={sent}")), wanted);
            }
        }
    }
}

#[test]
fn a_call_pays_no_result_of_guarded_sources_that_a_worker_has_written_over() {
    let caller = format!(
        "{}\nstart s -> g\nuser g who=cfo +guarded=amount,fee -> c\nCALL\nflow c -> e\nend e",
        form("")
    );
    for (sent, is_paid) in [("$total=9000", false), ("$total=100", true)] {
        let mut family = Family::start(&caller, &PAYS.replace("user b who=bob", "job b"));
        family.caller("complete g user=cfo");
        family.members[1].may_stop = !is_paid;
        let told = family.child(&format!("complete-job b {sent}"));
        assert_eq!(told.contains("offer jobs pay"), is_paid, "{told}");
    }
}
