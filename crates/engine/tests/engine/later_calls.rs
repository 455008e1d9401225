//! A call that is made again leaves out the guard of a changed value only as a first call would.

use engine::Instance;

use crate::one_account::Family;
use crate::owed_people::says;
use crate::support::model;

const SPARED: &str = "amount has changed since an earlier call";
const ADMIN: &str = "user=root groups=admin reason=so";
const GUARD: &str = "user g who=cfo +guarded=amount";
const FLAG: &str = "eval t do==true result=done";

fn call(key: &str, mappings: &str) -> String {
    format!(
        "<callActivity id=\"c\"><extensionElements><zeebe:calledElement processId=\"{key}\" \
        propagateAllChildVariables=\"true\"/><zeebe:ioMapping>{mappings}</zeebe:ioMapping>\
        </extensionElements></callActivity>"
    )
}

/// Rev can send the request from behind `call` to Bob, from whom `back` leads on.
fn reviewed(call: &str, back: &str) -> String {
    format!(
        "start s -> c\n{call}\nflow c -> r\nuser r who=rev -> x
        xor x -> fix [= decision = \"reject\"], pay default\nuser fix who=bob,ines -> {back}
        job pay pays=true -> e\nend e"
    )
}

/// The guard decides if a condition holds, and then sets a flag.
fn asks_if(condition: &str) -> String {
    format!("start s -> y\nxor y -> g [= {condition}], e default\n{GUARD} -> t\n{FLAG} -> e\nend e")
}

/// The CFO has approved 5000, and Rev has sent the request back.
fn sent_back(caller: &str, called: &str, inner: &str) -> Family {
    let mut family = Family::of(caller, called);
    family.members[0].may_stop = true;
    family.members[0].library.inner = Some(model(inner));
    family.caller("deploy inner=1; start by=ines $amount=5000 $kind=it $sent=false");
    family.child("complete g user=cfo");
    family.caller("complete r user=rev decision=reject");
    family
}

fn stops(family: &Family) -> String {
    let incidents = family.members.iter().flat_map(|it| it.instance.incidents().values());
    incidents.map(|it| it.message.as_str()).collect()
}

/// Either the request is back at Rev, or it has stopped.
#[track_caller]
fn goes_on(family: &Family, is_right: bool) {
    says(&stops(family), if is_right { "" } else { SPARED });
    assert_eq!(family.state() == "r", is_right, "{}", stops(family));
}

const NOBODY: &str = "start s -> e\nend e";

#[test]
fn a_flag_spares_no_guard_however_the_flow_comes_back() {
    let (plain, flagged) = (call("child", ""), asks_if("done != true"));
    let nested = format!("start s -> c\n{}\nflow c -> e\nend e", call("inner", ""));
    for (back, called) in [("c", &flagged), ("c rework", &flagged), ("c", &nested)] {
        for amount in [5000, 90_000] {
            let mut family = sent_back(&reviewed(&plain, back), called, &flagged);
            family.caller(&format!("complete fix user=ines $amount={amount}"));
            goes_on(&family, amount == 5000);
        }
    }
}

#[test]
fn a_flag_is_followed_through_scripts_and_mappings() {
    let need = "amount &gt; 1000 and done != true";
    let computed = asks_if("need").replace("start s -> y", "start s -> n")
        + "\neval n do==amount>1000~and~done!=true result=need -> y";
    for (mapping, called) in [
        (String::new(), computed),
        (format!("<zeebe:input source=\"= {need}\" target=\"need\"/>"), asks_if("need")),
    ] {
        for amount in [500, 90_000] {
            let mut family = sent_back(&reviewed(&call("child", &mapping), "c"), &called, NOBODY);
            family.caller(&format!("complete fix user=bob $amount={amount}"));
            goes_on(&family, amount == 500);
        }
    }
    let copy = call("child", "<zeebe:output source=\"= amount\" target=\"approved\"/>");
    let mut family = sent_back(&reviewed(&copy, "c"), &asks_if("approved = null"), NOBODY);
    family.caller("complete fix user=bob $amount=90000");
    goes_on(&family, false);
}

#[test]
fn only_the_initiator_changes_the_request_on_the_line_back() {
    let caller = reviewed(&call("child", ""), "mail\njob mail -> c");
    for (person, change, answer, is_right) in [
        ("ines", "$kind=office", "", true),
        ("bob", "$kind=office", "", false),
        ("ines", "", "$sent=true", false),
    ] {
        let mut family = sent_back(&caller, &asks_if("kind = \"it\" and not(sent)"), NOBODY);
        family.caller(&format!("complete fix user={person} $amount=90000 {change}"));
        family.caller(&format!("complete-job mail {answer}"));
        goes_on(&family, is_right);
    }
}

#[test]
fn the_new_amount_may_spare_the_guard_in_any_way() {
    let by_level = asks_if("level = 2").replace("start s -> y", "start s -> w")
        + "\nxor w -> two [= amount > 1000], one default
        eval two do==2 result=level -> y\neval one do==1 result=level -> y";
    let skipped = format!("start s -> g\n{GUARD} +autoSkip==amount<1000 -> e\nend e");
    let chosen = "= if amount &lt; 1000 then &quot;inner&quot; else &quot;child&quot;";
    for (key, called) in [("child", by_level), ("child", skipped), (chosen, asks_if("true"))] {
        let mut family = sent_back(&reviewed(&call(key, ""), "c"), &called, NOBODY);
        family.caller("complete fix user=bob $amount=500");
        goes_on(&family, true);
    }
}

#[test]
fn a_flag_does_not_choose_a_process_without_the_guard() {
    let chosen = call("= if done = true then &quot;inner&quot; else &quot;child&quot;", "");
    for at_once in [true, false] {
        let mut family = sent_back(&reviewed(&chosen, "c"), &asks_if("true"), NOBODY);
        if at_once {
            family.caller("complete fix user=bob $amount=90000");
        } else {
            family.caller("complete fix user=bob; complete r user=rev $amount=90000");
        }
        goes_on(&family, false);
    }
}

#[test]
fn the_called_process_does_not_pay_before_the_stop_and_an_administrator_can_end_it() {
    let called = asks_if("done != true").replace("end e", "job e -> z\nend z");
    for asks in [true, false] {
        let mut family = Family::of(&reviewed(&call("child", ""), "c"), &called);
        family.members[0].may_stop = true;
        family.caller("start by=ines $amount=5000");
        family.child("complete g user=cfo; complete-job e");
        family.caller("complete r user=rev decision=reject; complete fix user=bob $amount=90000");
        says(&stops(&family), SPARED);
        let incident = family.members[2].instance.incidents().keys().next().unwrap().0;
        family.child(&match asks {
            true => format!("reroute from=e to=g {ADMIN}; complete g user=cfo"),
            false => format!("mend #{incident} skip {ADMIN}"),
        });
        family.child("complete-job e");
        family.caller("complete r user=rev decision=reject; complete fix user=bob");
        assert_eq!(stops(&family), "", "the amount has been approved or waived");
    }
}

#[test]
fn each_item_of_a_loop_is_a_request_of_its_own() {
    let caller = format!(
        "start s -> a\neval a do==amounts[i] result=amount -> k\neval k do==kinds[i] result=kind -> c
        {}\nflow c -> n\neval n do==i+1 result=i -> x\nxor x -> a [= i < 3], r default
        user r who=rev -> e\nend e",
        call("child", "")
    );
    for (guarded, condition, is_right) in
        [("amount", "kind = 1", true), ("*", "kind = 1", true), ("amount", "done != true", false)]
    {
        let called = asks_if(condition).replace("guarded=amount", &format!("guarded={guarded}"));
        let mut family = Family::of(&caller, &called);
        family.members[0].may_stop = true;
        family.caller("start by=ines $i=1 $amounts=[100,900] $kinds=[1,2]");
        family.child("complete g user=cfo");
        goes_on(&family, is_right);
    }
}

#[test]
fn an_error_event_answers_an_end_that_is_rejected_too() {
    let caller = format!(
        "start s -> c\n{}\nflow c -> pay\nboundary b on=c error=NO -> fix\nuser fix who=ines -> c
        job pay pays=true -> e\nend e",
        call("child", "")
    );
    let called = format!(
        "start s -> g\n{GUARD} -> y\nxor y -> no [= decision = \"reject\"], e default
        end e outcome=ok\nend no outcome=no rejected error=NO"
    );
    let mut family = Family::of(&caller, &called);
    family.caller("start by=ines $amount=5000");
    family.child("complete g user=cfo decision=reject");
    family.caller("complete fix user=ines $amount=500");
    family.child("complete g user=cfo");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_count_a_status_or_a_decision_that_comes_before_the_call_spares_no_guard() {
    let mapped = "<zeebe:input source=\"= decisions.r != null\" target=\"again\"/>";
    let counted = "eval z do==0 result=n -> i\neval i do==n+1 result=n -> c";
    for (first, back, mapping, guarded, skip) in [
        (counted, "i", "", "amount", "n>1"),
        (counted, "i rework", "", "amount", "n>1"),
        ("task z -> c", "c", mapped, "amount", "again"),
        ("task z -> c", "i\neval i do==\"back\" result=kind -> c", "", "*", "kind=\"back\""),
    ] {
        let caller =
            reviewed(&call("child", mapping), back).replacen("c\n", &format!("z\n{first}\n"), 1);
        let called = format!(
            "start s -> g\nuser g who=cfo +guarded={guarded} +autoSkip=={skip} -> e\nend e"
        );
        let mut family = sent_back(&caller, &called, NOBODY);
        family.caller("complete fix user=ines $amount=90000");
        says(&stops(&family), "since an earlier call");
    }
}

#[test]
fn an_answer_that_repeats_its_value_is_no_flag() {
    for (step, answer) in [("job w", "complete-job w"), ("user w who=max", "complete w user=max")] {
        let called = asks_if("eur > 1000").replace("start s -> y", "start s -> w")
            + &format!("\n{step} -> n\neval n do==amount*rate result=eur -> y");
        let mut family = Family::of(&reviewed(&call("child", ""), "c"), &called);
        family.caller("start by=ines $amount=5000");
        family.child(&format!("{answer} $rate=1; complete g user=cfo"));
        family.caller("complete r user=rev decision=reject; complete fix user=ines $amount=400");
        family.child(&format!("{answer} $rate=1"));
        family.caller("complete r user=rev");
        assert_eq!(family.state(), "pay", "{step}");
    }
}

#[test]
fn a_later_stage_does_not_change_what_an_earlier_one_guards() {
    let caller = format!(
        "start s -> t\neval t do==(if~stage=null~then~0~else~stage)+1 result=stage -> c\n{}
        flow c -> x\nxor x -> t [= stage < 2], r default\nuser r who=rev -> e\nend e",
        call("child", "")
    );
    let called = format!(
        "start s -> x\nxor x -> g [= stage = 1], b default\n{GUARD} -> e\nuser b who=bob -> e\nend e"
    );
    for amount in [5000, 90_000] {
        let mut family = Family::of(&caller, &called);
        family.members[0].may_stop = true;
        family.caller("start by=ines $amount=5000");
        family.child("complete g user=cfo");
        family.child(&format!("complete b user=bob $amount={amount}"));
        goes_on(&family, amount == 5000);
    }
}

#[test]
fn a_status_that_the_guard_has_set_is_a_flag_although_all_is_guarded() {
    let called = "start s -> g\nuser g who=cfo +guarded=* +autoSkip==status=\"ok\" -> e\nend e";
    for given in ["", "$status=new"] {
        let mut family = Family::of(&reviewed(&call("child", ""), "c"), called);
        family.members[0].may_stop = true;
        family.caller(&format!("start by=ines $amount=5000 {given}"));
        family.child("complete g user=cfo $status=ok");
        family.caller("complete r user=rev decision=reject; complete fix user=ines $amount=90000");
        goes_on(&family, false);
    }
}

#[test]
fn the_invoice_that_a_worker_fetches_behind_a_payment_is_a_new_request() {
    let caller = format!(
        "start s -> c\n{}\nflow c -> pay\njob pay pays=true paysFor=kind -> next\njob next -> x
        xor x -> c [= more], e default\nend e",
        call("child", "")
    );
    let mut family = Family::of(&caller, &asks_if("kind = \"it\"").replace(FLAG, "task t"));
    family.caller("start by=ines $amount=5000 $kind=it");
    family.child("complete g user=cfo");
    family.caller("complete-job pay; complete-job next $more=true $amount=700 $kind=rent");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_flag_spares_no_guard_although_that_guards_it_or_a_worker_repeats_it() {
    for (guarded, skip, approval, review, answer) in [
        ("*", "level=1", "$level=1", "", ""),
        ("*", "kind=\"back\"", "", "$kind=back", ""),
        ("amount,kind", "kind=\"ok\"", "$kind=ok", "", ""),
        ("amount", "done=true", "$done=true", "", "$done=true"),
    ] {
        let called = format!(
            "start s -> w\njob w -> g\nuser g who=cfo +guarded={guarded} +autoSkip=={skip} -> e\nend e"
        );
        let mut family = Family::of(&reviewed(&call("child", ""), "c"), &called);
        family.members[0].may_stop = true;
        family.caller("start by=ines $amount=5000 $kind=it");
        family.child(&format!("complete-job w; complete g user=cfo {approval}"));
        family.caller(&format!("complete r user=rev decision=reject {review}"));
        family.caller("complete fix user=ines $amount=90000");
        family.child(&format!("complete-job w {answer}"));
        says(&stops(&family), "since an earlier call");
    }
}

#[test]
fn a_flag_spares_no_guard_if_the_earlier_instance_is_gone() {
    let mut family =
        sent_back(&reviewed(&call("child", ""), "c"), &asks_if("done != true"), NOBODY);
    family.members[1].instance = Instance::unborn(family.members[1].instance.key());
    family.caller("complete fix user=ines $amount=90000");
    goes_on(&family, false);
}

#[test]
fn whoever_was_added_to_a_temporary_step_is_owed_in_the_next_call() {
    let called = "start s -> a\nuser a who=ann -> g\nuser g who=cfo +guarded=amount -> e\nend e";
    let mut family = Family::start("start s -> c\nCALL\nflow c -> e\nend e", called);
    family.child("insert before=g who=tom user=ann; complete a user=ann");
    family.child("add g user=tom who=law at=before");
    family.caller("set $amount=9000");
    family.child("complete a user=ann; complete g user=tom; complete g user=cfo");
    assert_eq!(family.state(), "c");
    family.child("complete g user=law");
    assert_eq!(family.state(), "completed e");
}

#[test]
fn a_later_call_pays_no_other_value_than_an_earlier_one_has_approved_and_kept() {
    let called = "start s -> x\nxor x -> g [= stage = 1], u default
        user g who=cfo +guarded=amount,iban -> e\nuser u who=clerk -> pay\njob pay pays=true -> e\nend e";
    let call = |id: &str, stage: u32| {
        format!(
            "<callActivity id=\"{id}\" calledElement=\"child\"><extensionElements><camunda:in variables=\"all\"/>\
            <camunda:in sourceExpression=\"${{{stage}}}\" target=\"stage\"/></extensionElements></callActivity>"
        )
    };
    let caller = format!(
        "start s -> k\n{}\nflow k -> c\n{}\nflow c -> e\nend e",
        call("k", 1),
        call("c", 2)
    );
    for (iban, is_paid) in [("a", true), ("z", false)] {
        let mut family = Family::start(&caller, called);
        family.child("complete g user=cfo $iban=a");
        family.members[2].may_stop = true;
        let told = family.child(&format!("complete u user=clerk $iban={iban}"));
        assert_eq!(told.contains("offer jobs pay"), is_paid, "{told}");
    }
}

#[test]
fn an_added_approver_who_has_rejected_is_in_the_next_call_unless_the_initiator_has_changed_it() {
    for (to, acts, is_asked) in [
        ("a", "", true),
        ("d", "complete d user=ines; ", true),
        ("d", "complete d user=ines $amount=5; ", false),
    ] {
        let line = format!("x\nxor x -> {to} [= calledOutcomeClass = \"rejected\"], e default");
        let on_reject = if to == "a" { "+onReject=previous" } else { "+onReject=initiator" };
        for (behind, rule) in [(line.as_str(), ""), ("e", on_reject)] {
            let mut family = Family::start(
                &format!(
                    "start s -> d\nuser d assignee=ines -> a\nuser a who=ann -> c\nCALL\nflow c -> {behind}\nend e"
                ),
                &format!("start s -> k\nuser k who=kim {rule} -> e\nend e"),
            );
            family.caller("complete d user=ines; complete a user=ann");
            family.child("add k user=kim who=law at=parallel; complete k user=law decision=reject");
            family.caller(&format!("{acts}complete a user=ann"));
            family.child("complete k user=kim");
            assert_eq!(
                family.state(),
                if is_asked { "c" } else { "completed e" },
                "{behind}{rule}"
            );
        }
    }
}

#[test]
fn a_call_that_an_incident_repeats_keeps_its_steps_and_added_approvers() {
    let called = "start s -> a\nuser a who=ann -> b\nuser b who=bob -> e\nend e";
    for adds in ["insert before=b user=ann who=zed", "add a user=ann who=zed at=after"] {
        let mut family = Family::start("start s -> c\nCALL\nflow c -> e\nend e", called);
        family.child(&format!("{adds}; complete a user=ann; terminate {ADMIN}"));
        family.caller(&format!("resolve #{}", family.incident()));
        family.child("complete a user=ann");
        assert!(family.child("complete b user=bob").starts_with('!'), "{adds}");
    }
}

#[test]
fn a_local_flag_of_an_earlier_round_spares_no_guard() {
    let caller = format!(
        "start s -> p\nsub p -> e {{\n<extensionElements><zeebe:ioMapping>\
        <zeebe:input source=\"=false\" target=\"done\"/></zeebe:ioMapping></extensionElements>
        start ps -> c\nCALL\nflow c -> b\nuser b who=bob -> z\nxor z -> f [= decision = \"reject\"], pe default
        user f assignee=ines -> t\n{FLAG} -> c\nend pe\n}}\nend e"
    );
    let called = format!("start s -> x\nxor x -> e [= done], g default\n{GUARD} -> e\nend e");
    for (amount, is_stopped) in [(9000, true), (100, false)] {
        let mut family = Family::start(&caller, &called);
        family.members[0].may_stop = is_stopped;
        family.child("complete g user=cfo");
        family.caller(&format!(
            "complete b user=bob decision=reject; complete f user=ines $amount={amount}"
        ));
        let mut stops = family.members[2].instance.incidents().values();
        assert_eq!(stops.any(|it| it.message.contains(SPARED)), is_stopped);
    }
}
