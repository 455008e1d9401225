//! A change is followed through any mix of scripts, calculated fields, gateways and calls.

use crate::derived_values::{IDLE, mapping};
use crate::guarded_results::{CFO, script, value};
use crate::one_account::Family;
use crate::owed_people::says;

const TOTAL: &str = "<form:field name=\"total\" type=\"number\" calculate=\"= amount * rate\"/>";
const RATE: &str = "if abroad = true then 70 else 1";
const CALL: &str = "<callActivity id=\"c\"><extensionElements><zeebe:calledElement processId=\"child\"/></extensionElements></callActivity>";
const PAYS: &str = "user b who=bob -> pay\njob pay pays=true -> e\nend e";

/// A form with `amount`, `abroad`, the result `rate` and these fields.
fn form(fields: &str, rule: &str) -> String {
    format!(
        "<extensionElements><form:fields xmlns:form=\"https://quorate.dev/form\">\
        <form:field name=\"amount\" type=\"number\"/><form:field name=\"abroad\" type=\"yesno\"/>\
        <form:field name=\"rate\" type=\"number\" later=\"true\"/>{fields}</form:fields>{rule}</extensionElements>"
    )
}

fn threshold(next: &str) -> String {
    format!("xor x -> g [= total > 1000], {next} default\n{CFO} -> {next}")
}

fn started(process: &str, called: &str, values: &str) -> Family {
    let mut family = Family::of(&process.replace("CALL", CALL), called);
    family.caller(&format!("start by=ines $amount=100 $abroad=false {values}"));
    family
}

#[test]
fn a_script_feeds_a_guarded_field() {
    let shown = "<form:field name=\"rebate\" type=\"number\" show=\"= rate != 70\"/>\
        <form:field name=\"total\" type=\"number\" calculate=\"= if rebate = null then 7000 else amount\"/>";
    for (fields, values) in [(TOTAL, ""), (shown, "$rebate=5")] {
        let (form, rate) = (form(fields, ""), script("k", "rate", RATE, "x"));
        let process = format!("{form}\nstart s -> k\n{rate}\n{}\n{PAYS}", threshold("b"));
        for (change, next) in [("$abroad=true", "g"), ("$abroad=false", "pay")] {
            let mut family = started(&process, IDLE, values);
            family.caller(&format!("complete b user=bob {change}"));
            assert_eq!(family.state(), next, "{fields}");
        }
    }
}

#[test]
fn a_script_feeds_a_field_that_a_call_guards() {
    let (form, rate) = (form(TOTAL, ""), script("k", "rate", RATE, "c"));
    let process = format!("{form}\nstart s -> k\n{rate}\nCALL\nflow c -> b\n{PAYS}");
    let mut family = started(&process, &format!("start s -> x\n{}\nend e", threshold("e")), "");
    family.caller("complete b user=bob $abroad=true");
    family.child("complete g user=cfo");
    assert_eq!(family.state(), "b");
}

#[test]
fn a_script_feeds_a_field_that_a_rule_reads() {
    let rule = "<quorate:rule id=\"r\" kind=\"approval\" people=\"cfo\" when=\"= total > 1000\"/>";
    let (form, rate) = (form(TOTAL, rule), script("k", "rate", RATE, "b"));
    let mut family = started(&format!("{form}\nstart s -> k\n{rate}\n{PAYS}"), IDLE, "");
    family.members[0].may_stop = true;
    family.caller("complete b user=bob $abroad=true");
    let stop = family.members[0].instance.incidents().values().next().expect("it has stopped");
    says(&stop.message, "lacks the approval of cfo");
}

#[test]
fn a_gateway_chooses_a_field_that_names_the_guard() {
    let form = form("<form:field name=\"level\" type=\"text\" later=\"true\"/>", "");
    let (high, low) =
        (script("h", "level", "string(1)", "g"), script("l", "level", "string(0)", "g"));
    let process = format!(
        "{form}\nstart s -> x\nxor x -> h [= amount > 500], l default\n{high}\n{low}
        user g who.users==level +guarded=amount -> b\n{PAYS}"
    );
    let mut family = started(&process, IDLE, "");
    family.caller("complete g user=0; complete b user=bob $amount=900; complete g user=1");
    assert_eq!(family.state(), "b");
}

#[test]
fn a_call_computes_a_guarded_result_anew_for_each_change() {
    let by_script = format!("start s -> k\n{}\nend e", script("k", "total", "amount * rate", "e"));
    let (high, low) = (script("h", "rate", "70", "c"), script("l", "rate", "1", "c"));
    let process = format!(
        "start s -> y\nxor y -> h [= abroad], l default\n{high}\n{low}\nCALL\nflow c -> m
        <userTask id=\"m\">{}</userTask>\nflow m -> g\n{CFO} -> b\n{PAYS}",
        mapping("input", "total", "total")
    );
    for called in [
        by_script,
        format!("{}\nstart s -> e\nend e", form(TOTAL, "").replace(" later=\"true\"", "")),
    ] {
        let mut family = started(&process, &called, "");
        for change in ["$abroad=true", "$amount=200", "$amount=300"] {
            family.caller(&format!(
                "complete m user=max; complete g user=cfo; complete b user=bob {change}"
            ));
            assert_eq!(family.state(), "m", "{change}, {called}");
        }
        family.caller("complete m user=max; complete g user=cfo; complete b user=bob");
        assert_eq!(family.state(), "pay");
    }
}

#[test]
fn a_result_whose_guard_is_left_out_is_not_made_anew_behind_its_payment() {
    let process = format!(
        "start s -> k\n{}\n{}\njob pay pays=true -> b\nuser b who=bob -> e\nend e",
        script("k", "total", "amount * 2", "x"),
        threshold("pay")
    );
    let mut family = started(&process, IDLE, "");
    family.caller("complete-job pay; complete b user=bob $amount=9");
    assert_eq!(family.state(), "completed e");
}

#[test]
fn a_change_is_followed_in_the_second_round_of_a_drawn_rework() {
    for (first, values) in [("k", ""), ("m", "$total=200")] {
        for back in
            ["decision = \"reject\"", "again"].into_iter().take(if first == "k" { 2 } else { 1 })
        {
            let process = format!(
                "start s -> {first}\n{}\nuser m who=max +guarded=total -> y\nxor y -> fix [= {back}], x default
                user fix who=ines -> k\n{}\n{PAYS}",
                script("k", "total", "amount * 2", "m"),
                threshold("b")
            );
            let word = if back == "again" { "$again=true" } else { "decision=reject" };
            let mut family = started(&process, IDLE, values);
            family.caller(&format!("complete m user=max {word}; complete fix user=ines"));
            family.caller("complete m user=max $again=false $amount=6000; complete m user=max");
            assert_eq!(family.state(), "g", "{first}, {back}");
        }
    }
}

#[test]
fn a_result_is_true_once_a_worker_has_repeated_its_correction() {
    let process = format!(
        "start s -> k\n{}\njob w -> g\n{CFO} +autoSkip==total~<~100 -> pay\njob pay pays=true -> e\nend e",
        script("k", "total", "amount * 2", "w")
    );
    let mut family = started(&process, IDLE, "");
    family.members[0].may_stop = true;
    family.caller("complete-job w $amount=9; complete g user=cfo");
    family.caller(&format!("resolve #{}; complete-job w $amount=9", family.incident()));
    assert_eq!((family.state(), value(&family, "total")), ("pay".into(), "18".into()));
}

#[test]
fn a_sub_process_that_comes_to_its_end_leaves_nobody_behind() {
    let process = format!(
        "start s -> p\n<subProcess id=\"p\">{}\nstart ps -> a\nuser a who=ann -> pe\nend pe\n</subProcess>
        flow p -> k\n{}\n{}\n{PAYS}",
        mapping("output", "entered", "rate"),
        script("k", "total", "amount * rate", "x"),
        threshold("b")
    );
    let mut family = started(&process, IDLE, "");
    family.caller("complete a user=ann $entered=2; complete b user=bob");
    assert_eq!(family.state(), "pay");
}
