//! A correction of guarded data is either approved and paid, or refused. Going back does not lose it.

use crate::computed_values::computes;
use crate::derived_values::{IDLE, mapping};
use crate::one_account::Family;
use crate::owed_people::says;

const PAY: &str = "job pay pays=true";
const STAYS: &str = "the copy sum in p has changed, and its source has not";

fn amount(family: &Family) -> String {
    family.members[0].instance.variables()["amount"].to_json().to_string()
}

/// The CFO guards only the total, which a script makes of the amount.
fn guards_total(behind: &str) -> Family {
    let total = computes("k", "total", "amount * 2");
    let head = format!("start s -> k\n{total}\nflow k -> g\nuser g who=cfo +guarded=total -> b");
    let mut family = Family::start(&format!("{head}\n{behind}\n{PAY} -> e\nend e"), IDLE);
    family.caller("complete g user=cfo");
    family
}

#[test]
fn a_source_that_a_mapping_has_corrected_stays_corrected() {
    let out = mapping("output", "if lower = null then amount else lower", "amount");
    let mut family = guards_total(&format!("<userTask id=\"b\">{out}</userTask>\nflow b -> pay"));
    says(&family.caller("complete b user=bob $lower=50"), "amount has changed since k was passed");
    assert_eq!((family.state(), amount(&family)), ("g".into(), "50".into()));
    family.caller("complete g user=cfo; complete b user=bob");
    assert_eq!((family.state(), amount(&family)), ("pay".into(), "50".into()));
}

#[test]
fn a_retry_asks_about_the_source_that_a_script_has_corrected() {
    let script = computes("set", "amount", "lower");
    let mut family = guards_total(&format!("user b who=bob -> set\n{script}\nflow set -> pay"));
    family.member(0).may_stop = true;
    family.caller("complete b user=bob $lower=50");
    family.caller(&format!("resolve #{}", family.incident()));
    family.caller("complete g user=cfo; complete b user=bob $lower=50");
    assert_eq!((family.state(), amount(&family)), ("pay".into(), "50".into()));
}

/// A sub-process gets the amount as `copy`, which Ann guards. `before` leads to it, and `behind` follows her in it.
fn with_copy(before: &str, copy: &str, comes_back: bool, behind: &str) -> Family {
    let out = format!("<zeebe:output source=\"= {copy}\" target=\"amount\"/></zeebe:ioMapping>");
    let mut maps = mapping("input", "amount", copy);
    if comes_back {
        maps = maps.replace("</zeebe:ioMapping>", &out);
    }
    let inside = format!("start ps -> a\nuser a who=ann +guarded={copy} -> {behind}\nend pe");
    let process =
        format!("{before} -> p\nsub p -> last {{\n{maps}\n{inside}\n}}\njob last -> e\nend e");
    Family::start(&process, IDLE)
}

const CFO: &str = "start s -> g\nuser g who=cfo +guarded=amount";

#[test]
fn a_copy_that_is_mapped_out_can_be_lowered_under_any_name() {
    for (copy, before) in [("amount", "start s"), ("amount", CFO), ("sum", "start s"), ("sum", CFO)]
    {
        let mut family = with_copy(before, copy, true, "pe");
        let mut asked_about_50 = Vec::new();
        for _ in 0..5 {
            let node = family.state();
            if node == "g" {
                asked_about_50.push(amount(&family) == "50");
                family.caller("complete g user=cfo");
            } else if node == "a" {
                family.caller(&format!("complete a user=ann ${copy}=50"));
            }
        }
        assert_eq!((family.state(), amount(&family)), ("last".into(), "50".into()), "{copy}");
        assert_eq!(asked_about_50, if before == CFO { vec![false, true] } else { vec![] });
    }
}

#[test]
fn a_guarded_copy_that_stays_in_its_sub_process_is_not_changed() {
    for copy in ["amount", "sum"] {
        let mut family = with_copy("start s", copy, false, "pe");
        says(&family.caller(&format!("complete a user=ann ${copy}=50")), "map it out");
        assert_eq!(family.state(), "a");
    }
}

#[test]
fn a_guard_of_the_copy_does_not_replace_the_guard_of_its_source() {
    let pays_inside = format!("pay\n{PAY} -> pe");
    for (copy, comes_back) in [("amount", false), ("amount", true), ("sum", false), ("sum", true)] {
        let mut family = with_copy(CFO, copy, comes_back, &pays_inside);
        family.caller("complete g user=cfo");
        says(&family.caller(&format!("complete a user=ann ${copy}=9000")), "would go out here");
        assert_eq!(family.state(), "a");
    }
    let mut family = with_copy("start s", "sum", false, &pays_inside);
    family.caller("complete a user=ann $sum=9000");
    assert_eq!(family.state(), "pay");
}

/// Goes on although the last check may stop the instance, and gives its state.
fn after(mut family: Family, acts: &str) -> String {
    family.member(0).may_stop = true;
    let printed = family.caller(acts);
    assert!(!printed.starts_with('!'), "{printed}");
    family.state()
}

#[test]
fn a_copy_of_an_approved_value_that_has_changed_in_any_way_is_not_paid() {
    for copy in ["amount", "sum"] {
        let maps_out =
            format!("<userTask id=\"b\">{}</userTask>\nflow b", mapping("output", "new", copy));
        for (step, act) in [
            (maps_out, "complete b user=bob $new=VALUE".to_owned()),
            ("job b".to_owned(), format!("complete-job b ${copy}=VALUE")),
            (
                "user b who=bob".to_owned(),
                format!("set in=p local ${copy}=VALUE; complete b user=bob"),
            ),
        ] {
            let inside = format!("start ps -> b\n{step} -> pay\n{PAY} -> pe\nend pe");
            let maps = mapping("input", "amount", copy);
            let process = format!("{CFO} -> p\nsub p -> e {{\n{maps}\n{inside}\n}}\nend e");
            let with = |value| {
                let acts = format!("complete g user=cfo; {}", act.replace("VALUE", value));
                after(Family::start(&process, IDLE), &acts)
            };
            says(&with("9000"), if copy == "sum" { STAYS } else { "amount has changed since p" });
            assert_eq!(with("100"), "pay", "{act}");
        }
    }
}

#[test]
fn a_script_computes_a_working_copy_but_does_not_hide_an_approved_value() {
    for (copy, wanted) in [("sum", "pay"), ("amount", "amount has changed since p was passed")] {
        let inside = format!(
            "start ps -> k\n{}\nflow k -> pay\n{PAY} -> pe\nend pe",
            computes("k", copy, "9000")
        );
        let maps = mapping("input", "amount", copy);
        let process = format!("{CFO} -> p\nsub p -> e {{\n{maps}\n{inside}\n}}\nend e");
        says(&after(Family::start(&process, IDLE), "complete g user=cfo"), wanted);
    }
}

#[test]
fn the_old_value_does_not_come_back_once_a_lower_copy_is_approved() {
    for (copy, guarded) in [("amount", "amount"), ("amount", "*"), ("sum", "sum")] {
        let out =
            format!("<zeebe:output source=\"= {copy}\" target=\"amount\"/></zeebe:ioMapping>");
        let maps = mapping("input", "amount", copy).replace("</zeebe:ioMapping>", &out);
        let inside = format!(
            "start ps -> a\nuser a who=ann +guarded={guarded} -> w\nuser w who=wu -> pe\nend pe"
        );
        for last in [format!("pay\n{PAY} -> e"), "e".to_owned()] {
            let process = format!(
                "start s -> p\nsub p -> b {{\n{maps}\n{inside}\n}}\nboundary t on=p duration=PT1H -> b\n\
                 user b who=bob -> {last}\nend e"
            );
            let state = |acts: &str| {
                after(
                    Family::start(&process, IDLE),
                    &format!("complete a user=ann ${copy}=50; {acts}"),
                )
            };
            assert_eq!(state("complete w user=wu; complete b user=bob $amount=100"), "a");
            says(&state("wait 3600001; complete b user=bob"), "the approval is not earned");
            let wanted = if last == "e" { "completed" } else { "pay" };
            assert!(state("complete w user=wu; complete b user=bob").starts_with(wanted));
        }
    }
}

#[test]
fn a_lowered_copy_is_paid_inside_and_mapped_out_without_another_question() {
    let family = with_copy("start s", "amount", true, &format!("pay\n{PAY} -> pe"));
    assert_eq!(after(family, "complete a user=ann $amount=50; complete-job pay"), "last");
}

#[test]
fn the_first_value_is_a_change_once_the_guard_has_approved_another() {
    for copy in ["amount", "sum"] {
        let out =
            format!("<zeebe:output source=\"= {copy}\" target=\"amount\"/></zeebe:ioMapping>");
        let maps = mapping("input", "amount", copy).replace("</zeebe:ioMapping>", &out);
        let inside = format!(
            "start ps -> a\nuser a who=ann +guarded={copy} -> w\nuser w who=wu -> pe\nend pe"
        );
        let process = format!(
            "start s -> p\nsub p -> b {{\n{maps}\n{inside}\n}}\nuser b who=bob -> e\nend e"
        );
        let lowered =
            format!("complete a user=ann; complete w user=wu ${copy}=50; complete a user=ann");
        let acts = format!("{lowered}; complete b user=bob $amount=100");
        assert_eq!(after(Family::start(&process, IDLE), &acts), "a", "{copy}");
    }
}

/// A sub-process that has the amount as `sum`, and calls a process.
fn calls_with_copy(before: &str, called: &'static str) -> Family {
    let maps = mapping("input", "amount", "sum");
    let inside = "start ps -> c\nCALL\nflow c -> pe\nend pe";
    Family::start(
        &format!("{before} -> p\nsub p -> pay {{\n{maps}\n{inside}\n}}\n{PAY} -> e\nend e"),
        called,
    )
}

#[test]
fn a_called_process_does_not_pay_a_changed_copy_of_an_approved_value() {
    let called = "start s -> b\nuser b who=bob -> pay\njob pay pays=true -> e\nend e";
    let mut family = calls_with_copy(CFO, called);
    family.caller("complete g user=cfo");
    says(&family.child("complete b user=bob $sum=9000"), "FIELD_NOT_ALLOWED");
}

#[test]
fn the_source_is_not_paid_if_a_called_process_has_approved_a_lower_copy() {
    for (sum, wanted) in [(50, STAYS), (100, "pay")] {
        let called = "start s -> a\nuser a who=ann +guarded=sum -> e\nend e";
        let mut family = calls_with_copy("start s", called);
        family.member(0).may_stop = true;
        family.child(&format!("complete a user=ann $sum={sum}"));
        says(&family.state(), wanted);
    }
}

#[test]
fn a_mapping_that_adds_to_an_approved_copy_stops_instead_of_adding_again() {
    let out = "<zeebe:output source=\"= sum + 20\" target=\"amount\"/></zeebe:ioMapping>";
    let maps = mapping("input", "amount", "sum").replace("</zeebe:ioMapping>", out);
    let inside = "start ps -> a\nuser a who=ann +guarded=sum -> pe\nend pe";
    let process = format!("start s -> p\nsub p -> pay {{\n{maps}\n{inside}\n}}\n{PAY} -> e\nend e");
    says(&after(Family::start(&process, IDLE), "complete a user=ann"), "amount has changed");
}

#[test]
fn a_corrected_copy_lets_no_other_value_be_mapped_to_its_source() {
    let out = "<zeebe:output source=\"= if other = null then sum else other\" target=\"amount\"/></zeebe:ioMapping>";
    let maps = mapping("input", "amount", "sum").replace("</zeebe:ioMapping>", out);
    let inside = "start ps -> a\nuser a who=ann +guarded=sum -> b\nuser b who=bob -> pe\nend pe";
    let process = format!("start s -> p\nsub p -> pay {{\n{maps}\n{inside}\n}}\n{PAY} -> e\nend e");
    let state = |other: u32| {
        let acts = format!("complete a user=ann $sum=50; complete b user=bob $other={other}");
        after(Family::start(&process, IDLE), &acts)
    };
    assert_eq!(state(9000), "a");
    says(&state(100), STAYS);
    assert_eq!(
        after(Family::start(&process, IDLE), "complete a user=ann; complete b user=bob"),
        "pay"
    );
}

#[test]
fn a_correction_in_a_later_sub_process_is_what_an_earlier_one_is_asked_about() {
    let maps_in = mapping("input", "amount", "amount");
    let out = "<zeebe:output source=\"= amount\" target=\"amount\"/></zeebe:ioMapping>";
    let maps_both = maps_in.replace("</zeebe:ioMapping>", out);
    let process = format!(
        "start s -> p\nsub p -> q {{\n{maps_in}\nstart ps -> g\nuser g who=cfo +guarded=amount -> pe\nend pe\n}}
        sub q -> e {{\n{maps_both}\nstart qs -> b\nuser b who=bob -> qe\nend qe\n}}\nend e"
    );
    let mut family = Family::start(&process, IDLE);
    family.caller("complete g user=cfo; complete b user=bob $amount=50");
    assert_eq!((family.state(), amount(&family)), ("g".into(), "50".into()));
}

#[test]
fn a_worker_does_not_lower_a_copy_past_the_guard_of_what_is_paid() {
    let maps = mapping("input", "amount", "sum");
    let inside = "start ps -> w\njob w -> x\nxor x -> g [= sum > 60], pe default
        user g who=cfo +guarded=sum -> pe\nend pe";
    let process = format!("start s -> p\nsub p -> pay {{\n{maps}\n{inside}\n}}\n{PAY} -> e\nend e");
    says(&after(Family::start(&process, IDLE), "complete-job w $sum=50"), STAYS);
}

#[test]
fn a_call_hands_back_only_the_amount_that_its_guard_has_seen_or_granted() {
    let call = "<callActivity id=\"c\" calledElement=\"child\"><extensionElements>\
        <camunda:in source=\"amount\" target=\"amount\"/><camunda:out source=\"granted\" target=\"amount\"/>\
        </extensionElements></callActivity>";
    let caller = format!("start s -> c\n{call}\nflow c -> pay\n{PAY} -> e\nend e");
    let called = "start s -> g\nuser g who=cfo +guarded=amount -> b\nuser b who=bob -> e\nend e";
    for (by_guard, by_clerk, wanted) in [
        (" $granted=50", "", "pay"),
        ("", " $granted=100", "pay"),
        (" $granted=50", " $granted=9000", "amount was approved with another value"),
    ] {
        let mut family = Family::start(&caller, called);
        family.member(0).may_stop = true;
        family.child(&format!("complete g user=cfo{by_guard}; complete b user=bob{by_clerk}"));
        says(&family.state(), wanted);
    }
}

#[test]
fn a_fee_that_a_sub_process_has_computed_and_approved_is_added_once() {
    let out = "<zeebe:output source=\"= gross\" target=\"amount\"/></zeebe:ioMapping>";
    let maps = mapping("input", "amount", "net").replace("</zeebe:ioMapping>", out);
    let script = computes("k", "gross", "net + 20");
    let inside = format!(
        "start ps -> k\n{script}\nflow k -> a\nuser a who=ann +guarded=gross -> pe\nend pe"
    );
    let process = format!("start s -> p\nsub p -> pay {{\n{maps}\n{inside}\n}}\n{PAY} -> e\nend e");
    let mut family = Family::start(&process, IDLE);
    family.caller("complete a user=ann");
    assert_eq!((family.state(), amount(&family)), ("pay".into(), "120".into()));
}

#[test]
fn a_second_change_is_followed_through_a_mapping_that_was_made_again() {
    let maps = mapping("output", "amount * 2", "total");
    let process = format!(
        "start s -> m\n<userTask id=\"m\">{maps}</userTask>\nflow m -> g\nuser g who=cfo +guarded=total -> b
        user b who=bob -> z\nuser z who=zed -> pay\n{PAY} -> e\nend e"
    );
    let approved = "complete m user=mia; complete g user=cfo";
    let acts = format!(
        "{approved}; complete b user=bob $amount=200; {approved}; complete z user=zed $amount=9000"
    );
    assert_eq!(after(Family::start(&process, IDLE), &acts), "m");
}

#[test]
fn a_return_to_the_caller_says_that_its_changes_are_not_taken() {
    let caller =
        format!("start s -> a\nuser a who=ann -> c\nCALL\nflow c -> pay\n{PAY} -> e\nend e");
    for (sent, is_told) in [(50, true), (100, false)] {
        let mut family = Family::start(&caller, "start s -> x\nuser x who=xi -> e\nend e");
        family.caller("complete a user=ann");
        let printed = family.child(&format!("return x user=xi to=a $amount={sent}"));
        assert_eq!(printed.contains("VARIABLES_IGNORED"), is_told, "{printed}");
        assert_eq!((family.state(), amount(&family)), ("a".into(), "100".into()));
    }
}

#[test]
fn the_word_of_an_earlier_round_does_not_spare_the_guard_of_a_corrected_amount() {
    let caller = "start s -> a\nuser a who=ann -> c\nCALL\nflow c -> b\nuser b who=bob -> e\nend e";
    let called = "start s -> x\nuser x who=xi -> g\nxor g -> e [= decision = \"final\"], y default
        user y who=cfo +guarded=amount -> e\nend e";
    for back in ["to=x $amount=9000", "to=a; complete a user=ann $amount=9000"] {
        let mut family = Family::start(caller, called);
        family.caller("complete a user=ann");
        family.child("complete x user=xi decision=final");
        family.caller(&format!("return b user=bob {back}"));
        family.child("complete x user=xi");
        assert_eq!(family.members.last().unwrap().nodes(), ["y"], "{back}");
    }
}

#[test]
fn a_guard_of_everything_covers_what_others_enter_in_the_task_of_the_initiator() {
    let (zoe, ines) = ("complete d user=zoe $cost=5", "complete d user=ines");
    for (people, acts) in [
        ("", format!("add d user=ines who=zoe at=before; {zoe}; {ines}")),
        ("", format!("add d user=ines who=zoe at=after; {ines}; {zoe}")),
        ("who=zoe!assist", format!("{zoe}; {ines}")),
        ("who=zoe", zoe.to_owned()),
    ] {
        let draft = format!("start s -> d\nuser d who.initiator=true {people} -> a");
        let rest = format!("user a who=cfo +guarded=* -> b\nuser b who=bob -> pay\n{PAY} -> e");
        let mut family = Family::start(&format!("{draft}\n{rest}\nend e"), IDLE);
        family.caller(&format!("{acts}; complete a user=cfo; complete b user=bob $cost=900"));
        assert_eq!(family.state(), "a", "{people} {acts}");
    }
}

#[test]
fn a_guard_of_everything_covers_her_offered_task_and_what_is_mapped_out_of_it() {
    let out = mapping("output", "entered", "cost");
    let inside = "start ps -> d\nuser d who.initiator=true -> pe\nend pe";
    for (draft, act) in [
        (format!("p\nsub p -> a {{\n{out}\n{inside}\n}}"), "user=ines $entered=5"),
        ("d\nuser d users=ines,zoe -> a".to_owned(), "user=zoe $cost=5"),
    ] {
        let rest = format!("user a who=cfo +guarded=* -> b\nuser b who=bob -> pay\n{PAY} -> e");
        let family = Family::start(&format!("start s -> {draft}\n{rest}\nend e"), IDLE);
        let acts = format!("complete d {act}; complete a user=cfo; complete b user=bob $cost=900");
        assert_eq!(after(family, &acts), "a", "{act}");
    }
}

#[test]
fn a_guard_of_all_covers_what_the_initiator_has_confirmed_or_left_empty() {
    let behind =
        "user a who=cfo +guarded=* -> b\nuser b who=bob -> pay\njob pay pays=true -> e\nend e";
    for (field, prefilled, sent, wanted) in [
        ("", "$iban=DE1", "$iban=DE1", "a"),
        ("field=iban:required", "$iban=DE1", "", "a"),
        ("field=iban:write", "", "", "a"),
        ("field=iban:read", "$iban=DE1", "", "a"),
        ("field=iban:read", "", "", "pay"),
    ] {
        let hers = format!("user d assignee=ines {field}");
        for (step, member) in
            [(format!("{hers} -> a\nflow m -> d"), 0), ("CALL\nflow m -> c\nflow c -> a".into(), 1)]
        {
            let caller = format!("start s -> m\nuser m who=mia\n{step}\n{behind}");
            let mut family = Family::start(&caller, &format!("start s -> d\n{hers} -> e\nend e"));
            family.caller(&format!("complete m user=mia {prefilled}"));
            family.run(member, &format!("complete d user=ines {sent}"));
            family.caller("complete a user=cfo; complete b user=bob $iban=DE2");
            assert_eq!(family.state(), wanted, "{field} {sent} {member}");
        }
    }
}
