//! A guard on a computed result holds for its sources, unless the result is known to stay the same.

use crate::computed_values::computes;
use crate::derived_values::{IDLE, mapping};
use crate::one_account::Family;
use crate::owed_people::says;

pub(crate) const CFO: &str = "user g who=cfo +guarded=total";
const BUY: &str = "user b who=bob -> c\nuser c who=cy -> pay\njob pay pays=true -> e\nend e";

pub(crate) fn script(id: &str, name: &str, expression: &str, next: &str) -> String {
    format!("{}\nflow {id} -> {next}", computes(id, name, expression))
}

/// The steps `before` begin at `k` and lead to the CFO at `g`, who has approved.
fn approved(before: &str, commands: &str) -> Family {
    let mut family = Family::of(&format!("start s -> k\n{before}\n{CFO} -> b\n{BUY}"), IDLE);
    family.caller(&format!("start by=ines $amount=100 $qty=2; {commands}complete g user=cfo"));
    family
}

pub(crate) fn value(family: &Family, name: &str) -> String {
    family.members[0].instance.variables()[name].to_json().to_string()
}

#[test]
fn a_change_is_refused_if_the_script_would_fail_with_it() {
    let mut family = approved(&script("k", "total", "amount / qty", "g"), "");
    says(&family.caller("complete b user=bob $amount=90000 $qty=0"), "SERVICE_FAILED");
    assert_eq!((family.state(), value(&family, "amount")), ("b".into(), "100".into()));
}

#[test]
fn sources_that_were_set_back_are_still_followed() {
    for (amount, wanted) in [("$amount=9000", "g"), ("$amount=100 $note=1", "pay")] {
        let mut family = approved(&script("k", "total", "amount * qty", "g"), "");
        family.caller("complete b user=bob $amount=200 $qty=1; set $amount=100 $qty=2");
        family.caller(&format!("complete c user=cy {amount}"));
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn a_rate_of_a_worker_does_not_hide_the_amount() {
    let before = format!("job k -> m\n{}", script("m", "total", "amount * rate", "g"));
    let mut family = approved(&before, "complete-job k $rate=2; ");
    says(&family.caller("complete b user=bob $amount=90000"), "FIELD_NOT_ALLOWED");
    family.caller("complete b user=bob $note=1; complete c user=cy");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_gateway_that_would_choose_another_script_is_passed_again() {
    let scripts =
        [script("high", "total", "500", "g"), script("low", "total", "5", "g")].join("\n");
    let before = format!("xor k -> high [= amount > 1000], low default\n{scripts}");
    for (amount, wanted, total) in [(200, "c", "5"), (9_000, "g", "500")] {
        let mut family = approved(&before, "");
        family.caller(&format!("complete b user=bob $amount={amount}"));
        assert_eq!((family.state(), value(&family, "total")), (wanted.into(), total.into()));
    }
}

#[test]
fn a_task_guards_the_result_of_its_own_mapping() {
    let rules = "<extensionElements><quorate:approval guarded=\"total\"/>";
    let own = mapping("output", "amount * 2", "total").replace("<extensionElements>", rules);
    let process = format!("start s -> g\n<userTask id=\"g\">{own}</userTask>\nflow g -> b\n{BUY}");
    for (sent, wanted) in [("$note=1", "c"), ("$amount=9000", "g")] {
        let mut family = Family::start(&process, IDLE);
        family.caller(&format!("complete g; complete b user=bob {sent}"));
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn a_called_process_guards_a_result_of_its_caller() {
    let total = script("k", "total", "amount * 2", "call");
    let caller = format!("start s -> k\n{total}\nCALL\nflow call -> b\n{BUY}");
    let call = "<callActivity id=\"call\" calledElement=\"child\"><extensionElements>\
                <camunda:in variables=\"all\"/></extensionElements></callActivity>";
    let mut family =
        Family::of(&caller.replace("CALL", call), &format!("start s -> g\n{CFO} -> e\nend e"));
    family.caller("start by=ines $amount=100");
    family.child("complete g user=cfo");
    family.caller("complete b user=bob $amount=9000");
    assert_eq!((family.state(), value(&family, "total")), ("call".into(), "18000".into()));
}

#[test]
fn an_amount_that_a_call_has_mapped_back_is_still_followed() {
    let both = "<zeebe:input source=\"= amount\" target=\"amount\"/><zeebe:output";
    let maps = mapping("output", "amount", "amount").replace("<zeebe:output", both).replace(
        "<extensionElements>",
        "<extensionElements><zeebe:calledElement processId=\"child\"/>",
    );
    let total = script("m", "total", "amount * 2", "g");
    let before = format!("<callActivity id=\"k\">{maps}</callActivity>\nflow k -> m\n{total}");
    let process = format!("start s -> k\n{before}\n{CFO} -> b\n{BUY}");
    let mut family = Family::start(&process, "start s -> j\njob j -> e\nend e");
    family.child("complete-job j $amount=4000");
    family.caller("complete g user=cfo; complete b user=bob $amount=9000");
    assert_eq!((family.state(), value(&family, "total")), ("g".into(), "18000".into()));
}

#[test]
fn an_approved_result_may_be_written_back_to_its_source() {
    let (fee, back) =
        (script("k", "total", "amount + 50", "g"), script("w", "amount", "total", "b"));
    let by_scripts = format!("start s -> k\n{fee}\n{CFO} -> w\n{back}\n{BUY}");
    let both = "<zeebe:input source=\"= amount + 50\" target=\"total\"/><zeebe:output";
    let maps = mapping("output", "total", "amount").replace("<zeebe:output", both);
    let by_mappings = format!(
        "start s -> p\nsub p -> b {{\n{maps}\nstart ps -> g\n{CFO} -> pe\nend pe\n}}\n{BUY}"
    );
    for process in [by_scripts, by_mappings] {
        let mut family = Family::start(&process, IDLE);
        family.caller("complete g user=cfo; complete b user=bob; complete c user=cy");
        assert_eq!((family.state(), value(&family, "amount")), ("pay".into(), "150".into()));

        let mut family = Family::start(&process, IDLE);
        family.caller("complete g user=cfo; complete b user=bob $amount=9000");
        assert_eq!(family.state(), "g");
    }
}

#[test]
fn a_correction_below_a_threshold_is_no_result_of_a_later_task() {
    let both = "<zeebe:input source=\"= amount\" target=\"granted\"/><zeebe:output";
    let maps = mapping("output", "granted", "amount").replace("<zeebe:output", both);
    let process = format!(
        "start s -> k\n{}\nxor x -> g [= total > 100], z default\n{CFO} -> z\n\
         <userTask id=\"z\">{maps}</userTask>\nflow z -> pay\njob pay pays=true -> e\nend e",
        script("k", "total", "amount * 2", "x")
    );
    let mut family = Family::start(&process, IDLE);
    family.caller("complete g user=cfo $amount=10; complete z");
    assert_eq!((family.state(), value(&family, "total")), ("pay".into(), "20".into()));
}

#[test]
fn a_waiver_ends_for_a_job_beside_its_node_too() {
    let mut family = Family::start(
        &format!(
            "start s -> d\nuser d who=ines -> f\nand f -> a, k\njob k -> j
             user a who=ann +guarded=amount -> j\nand j -> b\n{BUY}"
        ),
        IDLE,
    );
    family.caller(
        "complete d user=ines; complete-job k; reroute to=b user=root groups=admin reason=so",
    );
    family.caller("return b user=bob to=d; complete d user=ines $amount=200");
    assert_eq!(family.state(), "a, k");
}

/// A mapping of the amount to a copy under the same name, which may be mapped back.
fn copied(comes_back: bool) -> String {
    let back = "<zeebe:output source=\"= amount\" target=\"amount\"/></zeebe:ioMapping>";
    let maps = mapping("input", "amount", "amount");
    if comes_back { maps.replace("</zeebe:ioMapping>", back) } else { maps }
}

#[test]
fn the_input_mapping_of_a_payment_hides_no_change() {
    let process = format!(
        "start s -> k\n{}\n{CFO} -> j\njob j -> pay
         <serviceTask id=\"pay\" quorate:jobType=\"pay\">{}</serviceTask>\nflow pay -> e\nend e",
        script("k", "total", "amount * 2", "g"),
        copied(false)
    );
    for (sent, is_paid) in [("$note=1", true), ("$amount=9000", false)] {
        let mut family = Family::start(&process, IDLE);
        family.member(0).may_stop = true;
        family.caller(&format!("complete g user=cfo; complete-job j {sent}"));
        assert_eq!(family.state() == "pay", is_paid, "{}", family.state());
    }
}

#[test]
fn a_copy_is_not_paid_if_its_source_would_have_met_a_guard() {
    let process = format!(
        "start s -> x\nxor x -> g [= amount > 1000], p default\nuser g who=cfo +guarded=amount -> p
         sub p -> e {{\n{}\nstart ps -> j\njob j -> pay\njob pay pays=true -> pe\nend pe\n}}\nend e",
        copied(true)
    );
    for (amount, is_paid) in [(200, true), (9_000, false)] {
        let mut family = Family::start(&process, IDLE);
        family.member(0).may_stop = true;
        family.caller(&format!("complete-job j $amount={amount}"));
        assert_eq!(family.state() == "pay", is_paid, "{}", family.state());
    }
}

#[test]
fn a_retract_waives_nothing() {
    let called = format!(
        "start s -> p\nsub p -> z {{\n{}\nstart ps -> a\nuser a who=ann -> pe\nend pe\n}}
         user z who=zed -> pay\njob pay pays=true -> e\nend e",
        copied(true)
    );
    let caller = format!(
        "start s -> k\n{}\n{CFO} -> c\n<callActivity id=\"c\"><extensionElements>\
         <zeebe:calledElement processId=\"child\"/></extensionElements></callActivity>\nflow c -> e\nend e",
        script("k", "total", "amount * 2", "g")
    );
    let mut family = Family::of(&caller, &called);
    family.member(0).may_stop = true;
    family.caller("start by=ines $amount=100; complete g user=cfo");
    let printed = family.child("complete a user=ann $amount=9000; retract a user=ann");
    assert!(!printed.contains("WAIVED"), "{printed}");
    family.child("complete a user=ann $amount=9000; complete z user=zed");
    assert_eq!(family.members[1].instance.incidents().len(), 1);
}

#[test]
fn a_copy_that_is_gone_has_not_changed() {
    let back = "<zeebe:output source=\"= sum\" target=\"amount\"/></zeebe:ioMapping>";
    let maps = mapping("input", "amount", "sum").replace("</zeebe:ioMapping>", back);
    let process = format!(
        "start s -> p\nsub p -> b {{\n{maps}\nstart ps -> x\nxor x -> g [= sum > 1000], k default
         user g who=cfo +guarded=sum -> pe\n{}\nend pe\n}}\n{BUY}",
        script("k", "sum", "sum", "pe")
    );
    let mut family = Family::start(&process, IDLE);
    family.caller("complete b user=bob; complete c user=cy");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_call_without_people_is_not_made_again_and_again() {
    let call = "<callActivity id=\"call\" calledElement=\"child\"><extensionElements>\
                <camunda:out source=\"drawn\" target=\"amount\"/></extensionElements></callActivity>";
    let total = script("k", "total", "amount * 2", "call");
    let caller = format!("start s -> k\n{total}\n{call}\nflow call -> g\n{CFO} -> b\n{BUY}");
    let drawn = script("d", "drawn", "random number()", "e");
    let mut family = Family::of(&caller, &format!("start s -> d\n{drawn}\nend e"));
    family.member(0).may_stop = true;
    family.caller("start by=ines $amount=100");
    assert_eq!((family.state(), family.members.len()), ("g".into(), 3));
    family.caller("complete g user=cfo");
    assert_ne!(family.state(), "pay");
}

#[test]
fn a_gateway_of_a_called_process_chooses_the_script() {
    let scripts =
        [script("high", "total", "500", "e"), script("low", "total", "5", "e")].join("\n");
    let called =
        format!("start s -> x\nxor x -> high [= amount > 1000], low default\n{scripts}\nend e");
    let call = "<callActivity id=\"k\"><extensionElements><zeebe:calledElement processId=\"child\"/>\
                </extensionElements></callActivity>\nflow k -> g";
    for (amount, wanted, total) in [(200, "c", "5"), (9_000, "g", "500")] {
        let mut family = Family::of(&format!("start s -> k\n{call}\n{CFO} -> b\n{BUY}"), &called);
        family.caller("start by=ines $amount=100; complete g user=cfo");
        family.caller(&format!("complete b user=bob $amount={amount}"));
        assert_eq!((family.state(), value(&family, "total")), (wanted.into(), total.into()));
    }
}

#[test]
fn the_own_lines_of_a_task_are_not_passed_with_an_amount_that_a_worker_has_raised() {
    let process = "start s -> h\nuser h who=hal -> g [= amount > 1000], j default
        user g who=cfo +guarded=amount -> j\njob j -> pay\njob pay pays=true -> e\nend e";
    let mut family = Family::start(process, IDLE);
    family.member(0).may_stop = true;
    family.caller("complete h user=hal; complete-job j $amount=9000");
    says(&family.state(), "amount has changed since h was decided");
    family.caller(&format!("resolve #{}; complete h user=hal", family.incident()));
    assert_eq!(family.state(), "g");
}

#[test]
fn a_result_follows_a_copy_that_has_changed_in_its_sub_process() {
    let inside = format!(
        "start ps -> k\n{}\nuser a who=ann -> pe\nend pe",
        script("k", "total", "amount * 2", "a")
    );
    let process =
        format!("start s -> p\nsub p -> g {{\n{}\n{inside}\n}}\n{CFO} -> b\n{BUY}", copied(true));
    for (sent, wanted, total) in [("$note=1", "g", "200"), ("$amount=9000", "a", "18000")] {
        let mut family = Family::start(&process, IDLE);
        family.caller(&format!("complete a user=ann {sent}"));
        assert_eq!((family.state(), value(&family, "total")), (wanted.into(), total.into()));
    }
}

#[test]
fn the_lines_of_a_task_are_still_judged_after_going_straight_back() {
    let process = format!(
        "start s -> h\nuser h who=hal -> g [= amount > 1000], b default
         user g who=cfo +guarded=amount -> b\n{BUY}"
    );
    let round = "return b user=bob to=h resubmit=straight_back; complete h user=hal";
    for rounds in 1..=2 {
        let mut family = Family::start(&process, IDLE);
        family.caller(&format!("complete h user=hal; {}", vec![round; rounds].join("; ")));
        family.caller("complete b user=bob $amount=9000; complete h user=hal");
        assert_eq!(family.state(), "g");
    }
}

#[test]
fn nobody_changes_the_item_of_an_approved_sum() {
    let runs = "<multiInstanceLoopCharacteristics quorate:collection=\"= items\" \
        quorate:elementVariable=\"item\"/>";
    let inside = "start ps -> k\nuser k who=kim -> pay\njob pay pays=true -> pe\nend pe";
    let sub_process = format!("<subProcess id=\"p\">{runs}\n{inside}\n</subProcess>");
    let call = format!(
        "<callActivity id=\"p\"><extensionElements><zeebe:calledElement processId=\"child\"/>\
        </extensionElements>{runs}</callActivity>"
    );
    for part in [sub_process, call] {
        let caller = format!(
            "start s -> t\neval t do==sum(items) result=total -> a\nuser a who=cfo +guarded=total -> p
            {part}\nflow p -> e\nend e"
        );
        let mut family = Family::of(&caller, inside);
        family.caller("start by=ines $items=[10]; complete a user=cfo");
        let printed = family.child("complete k user=kim $item=9000");
        assert!(printed.starts_with("! FIELD_NOT_ALLOWED"), "{printed}");
        assert!(family.child("complete k user=kim $note=1").contains("= pay"));
    }
}

#[test]
fn a_guarded_running_total_is_not_added_up_twice() {
    let text = format!(
        "start s -> k\n{}\nsub p -> x {{\n<multiInstanceLoopCharacteristics isSequential=\"true\" \
        quorate:collection=\"= items\" quorate:elementVariable=\"item\"/>\nstart ps -> t\n{}\nend pe\n}}
        xor x -> g [= total > 1000], b default\n{CFO} -> b\n{BUY}",
        script("k", "total", "0", "p"),
        script("t", "total", "total + item", "pe")
    );
    let mut family = Family::of(&text, IDLE);
    family.caller("start by=ines $items=[-4500,100]; complete b user=bob $items=[5000,100]");
    assert_eq!((family.state(), value(&family, "total")), ("g".into(), "5100".into()));
}

#[test]
fn a_call_may_hand_a_result_back_into_the_object_that_it_has_read() {
    let called = "start s -> z\nuser z who=zed +guarded=amount -> e\nend e";
    for (source, target, is_paid) in
        [("note", "note", true), ("amount", "amount", true), ("note", "amount", false)]
    {
        let caller = format!(
            "start s -> c\n<callActivity id='c'><extensionElements><zeebe:calledElement processId='child' \
            propagateAllChildVariables='false'/><zeebe:ioMapping><zeebe:input source='= order.amount' \
            target='amount'/><zeebe:output source='= {source}' target='order.{target}'/>\
            </zeebe:ioMapping></extensionElements></callActivity>\nflow c -> pay\njob pay -> e\nend e"
        );
        let mut family = Family::of(&caller, called);
        family.members[0].may_stop = true;
        family.caller("start by=ines $order={\"amount\":5} $note=900");
        family.child(&format!(
            "complete z user=zed $amount={}",
            if source == "amount" { 4 } else { 5 }
        ));
        assert_eq!(family.state() == "pay", is_paid, "{source} {target}: {}", family.state());
    }
}

#[test]
fn a_member_that_was_computed_from_others_follows_their_change() {
    let text = format!(
        "start s -> k\n<userTask id='k'>{}</userTask>\nflow k -> x
        xor x -> g [= order.eur > 1000], b default\nuser g who=cfo +guarded=order -> b\n{BUY}",
        mapping("output", "order.amount * 2", "order.eur")
    );
    for (sent, wanted) in
        [("{\"amount\":9000,\"eur\":20}", "k"), ("{\"amount\":10,\"eur\":20,\"n\":1}", "c")]
    {
        let mut family = Family::of(&text, IDLE);
        family.caller("start by=ines $order={\"amount\":10}; complete k");
        family.caller(&format!("complete b user=bob $order={sent}"));
        assert_eq!(family.state(), wanted);
        if wanted == "k" {
            family.caller("complete k");
            assert_eq!(family.state(), "g");
        }
    }
}

#[test]
fn a_correction_of_an_instalment_keeps_the_total_that_was_paid() {
    let text = format!(
        "start s -> k\n{}\nuser r who=bob -> t\n{}\nuser m who=max +guarded=part -> x
        xor x -> g [= total > 1000], pay default\n{CFO} -> pay\njob pay pays=true paysFor=total -> y
        xor y -> r [= total < 1500], e default\nend e",
        script("k", "total", "0", "r"),
        script("t", "total", "total + part", "m")
    );
    for (acts, wanted) in [
        ("complete m user=max", "pay"),
        ("complete m user=max $part=900; complete m user=max", "g"),
        ("return m user=max to=r; complete r user=bob $part=900; complete m user=max", "g"),
    ] {
        let mut family = Family::of(&text, IDLE);
        family.caller("start by=ines; complete r user=bob $part=600; complete m user=max");
        family.caller(&format!("complete-job pay; complete r user=bob $part=300; {acts}"));
        assert_eq!(family.state(), wanted, "{acts}");
    }
}

#[test]
fn the_next_instalment_is_no_change_of_the_last() {
    let text = format!(
        "start s -> r\nuser r who=bob -> t\n{}\nxor x -> g [= paid > 1000], pay default
        user g who=cfo +guarded=part -> pay\njob pay pays=true paysFor=paid -> y\nxor y -> r [= paid < 1100], e default\nend e",
        script("t", "paid", "paid + part", "x")
    );
    let mut family = Family::of(&text, IDLE);
    family.caller("start by=ines $paid=0; complete r user=bob $part=600; complete-job pay");
    family.caller("complete r user=bob $part=300; complete-job pay; complete r user=bob $part=200");
    assert_eq!(family.state(), "g");
    family.caller("complete g user=cfo; complete-job pay");
    assert_eq!((family.state(), value(&family, "paid")), ("completed e".into(), "1100".into()));
}

#[test]
fn a_raised_item_comes_to_the_guard_of_the_total() {
    let text = "<extensionElements><form:fields xmlns:form=\"https://quorate.dev/form\">\
        <form:field name=\"items\" type=\"table\"><form:field name=\"price\" type=\"number\"/></form:field>\
        <form:field name=\"amount\" type=\"number\" calculate=\"= sum(items.price)\"/>\
        </form:fields></extensionElements>
        start s -> c\nsub c -> b {
        <multiInstanceLoopCharacteristics camunda:collection=\"${items}\" camunda:elementVariable=\"item\"/>
        start cs -> x\nxor x -> g [= item.price > 100], ce default
        user g who=cfo +guarded=amount -> ce\nend ce\n}\nuser b who=bob -> pay\njob pay -> e\nend e";
    for (price, wanted) in [(7000, "g"), (8, "pay")] {
        let mut family = Family::of(text, IDLE);
        family.caller(r#"start by=ines $items=[{"price":5},{"price":7}]"#);
        family
            .caller(&format!(r#"complete b user=bob $items=[{{"price":5}},{{"price":{price}}}]"#));
        if family.state() == "b" {
            family.caller("complete b user=bob");
        }
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn the_first_value_of_a_source_is_a_change() {
    let total = script("k", "total", SUM, "g");
    for (sent, wanted) in [("$fee=9000", "g"), ("$fee=0", "c"), ("$note=1", "c")] {
        let mut family = approved(&total, "");
        family.caller(&format!("complete b user=bob {sent}"));
        assert_eq!(family.state(), wanted, "{sent}");
    }
}

pub(crate) const SUM: &str = "amount + (if fee = null then 0 else fee)";

#[test]
fn a_branch_that_was_kept_reads_what_the_second_round_has_computed() {
    let process = format!(
        "start s -> d\nuser d who.initiator=true -> k\n{}\nand f -> b, x\nuser b who=bob back.outOfParallel=true -> j
        xor x -> g [= total > 1000], y default\nuser g who=cfo +guarded=amount -> y\nxor y -> j\nand j -> e\nend e",
        script("k", "total", "amount * 2", "f")
    );
    for (amount, wanted) in [(900, "g, j"), (200, "completed e")] {
        let mut family = Family::start(&process, IDLE);
        family.caller("complete d user=ines; return b user=bob to=d siblings=keep");
        family.caller(&format!("complete d user=ines $amount={amount}; complete b user=bob"));
        assert_eq!(family.state().replace("j, g", "g, j"), wanted);
    }
}

#[test]
fn kept_branches_begin_anew_if_they_rest_on_an_old_result() {
    let boss = script("k", "boss", "if amount = 900 then \"ceo\" else \"mia\"", "f");
    let sum = format!(
        "{}\n{}",
        script("k", "total", "amount * 2", "f"),
        script("x", "total", "total + 300", "g")
    );
    for (steps, who, last) in [(format!("{boss}\nxor x -> g"), "=boss", "ceo"), (sum, "mia", "mia")]
    {
        let process = format!(
            "start s -> d\nuser d who.initiator=true -> k\n{steps}\nand f -> b, x\nuser b who=bob back.outOfParallel=true -> j
            user g who={who} +guarded=iban -> j\nand j -> e\nend e"
        );
        let mut family = Family::start(&process, IDLE);
        family.caller(
            "complete d user=ines; complete g user=mia; return b user=bob to=d siblings=keep",
        );
        family.caller("complete d user=ines $amount=900; complete b user=bob");
        assert_eq!(family.state().replace("j, g", "g, j"), "g, j", "{steps}");
        family.caller(&format!("complete g user={last}"));
        assert_eq!(family.state(), "completed e");
    }
}

#[test]
fn kept_branches_stay_if_a_new_beginning_would_lose_or_repeat_something() {
    for (acts, wanted) in [
        ("complete g user=mia; complete g user=max; complete-job w", "completed e"),
        ("add g user=mia who=xen at=after; complete g user=mia; complete g user=max", "g"),
        ("complete g user=mia decision=reject", "g"),
    ] {
        let process = format!(
            "start s -> d\nuser d who.initiator=true -> k\n{}\nand f -> b, x\nuser b who=bob back.outOfParallel=true -> j
            xor x -> g [= total > 10], w default\nuser g who=mia,max +mode=all +waitAll=true +guarded=iban -> w
            job w -> j\nand j -> e\nend e",
            script("k", "total", "amount * 2", "f")
        );
        let mut family = Family::start(&process, IDLE);
        family.caller(&format!("complete d user=ines; {acts}"));
        let open = |family: &Family| {
            Vec::from_iter(family.members[0].instance.activities().keys().copied())
        };
        family.caller("return b user=bob to=d siblings=keep");
        let before = open(&family);
        family.caller("complete d user=ines $amount=900; complete b user=bob");
        assert!(family.state().contains(wanted), "{acts}: {}", family.state());
        assert!(open(&family).iter().all(|it| before.contains(it)), "{acts}");
    }
}

#[test]
fn kept_branches_that_cannot_begin_anew_stop_the_payment_for_an_old_result() {
    let boss = script("k", "boss", "if amount = 900 then \"ceo\" else \"mia\"", "f");
    let total = [script("k", "total", "amount * 2", "f"), script("x", "gross", "total + 1", "w")]
        .join("\n");
    for (steps, who, amount, anew) in [
        (format!("{boss}\nxor x -> w"), "=boss", 900, Some("ceo")),
        (format!("{boss}\nxor x -> w"), "=boss", 200, None),
        (total.clone(), "mia", 900, Some("mia")),
        (total, "mia", 100, None),
    ] {
        let process = format!(
            "start s -> d\nuser d who.initiator=true -> k\n{steps}\nand f -> b, x\njob w -> g
            user b who=bob back.outOfParallel=true -> j\nuser g who={who} +guarded=iban -> j
            and j -> pay\njob pay pays=true -> e\nend e"
        );
        let mut family = Family::start(&process, IDLE);
        family.members[0].may_stop = true;
        family.caller("complete d user=ines; complete-job w; complete g user=mia");
        family.caller("return b user=bob to=d siblings=keep");
        family.caller(&format!("complete d user=ines $amount={amount}; complete b user=bob"));
        if let Some(approver) = anew {
            family.caller(&format!("resolve #{}; complete-job w", family.incident()));
            family.caller(&format!("complete g user={approver}; complete b user=bob"));
        }
        assert_eq!(family.state(), "pay", "{steps}");
        assert!(family.members[0].instance.incidents().is_empty());
    }
}
