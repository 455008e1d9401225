//! No guard is left out for the way in which an answer has come, and no approver for a changed copy.

use crate::one_account::Family;

pub(crate) const ASKS: &str =
    "start s -> a\nuser a who=tom +guarded=amount -> e\nend e outcome=approved";
pub(crate) const PAYS: &str = "user cfo who=cfo +guarded=amount -> pay\njob pay pays=true -> e
    end e outcome=paid\nend no outcome=no rejected";
const VERDICT: &str = "<userTask id=\"a\" quorate:assignee=\"tom\"><extensionElements>\
    <quorate:approval onReject=\"line\"/><quorate:verdict variable=\"ok\"/></extensionElements></userTask>";
pub(crate) const LATER: &str = "wait 3700000";

pub(crate) fn started(process: &str, called: &str) -> Family {
    let mut family = Family::of(process, called);
    family.members[0].may_stop = true;
    family.caller("start by=ines $amount=100 $owner=\"ann\"");
    family
}

/// The request has stopped for this reason, and goes on to there once the incident is resolved.
#[track_caller]
pub(crate) fn assert_stops(family: &mut Family, reason: &str, then: &str) {
    assert!(family.state().contains(reason), "{}", family.state());
    let incident = family.incident();
    family.caller(&format!("mend #{incident} user=root groups=admin reason=so"));
    assert_eq!(family.state(), then);
}

fn call(mapping: &str, more: &str) -> String {
    format!(
        "<callActivity id=\"c\" calledElement=\"child\"><extensionElements>\
         <flowable:in source=\"amount\" target=\"amount\"/>{mapping}</extensionElements>{more}</callActivity>"
    )
}

#[test]
fn another_word_for_yes_leaves_out_no_guard() {
    for read in ["decision", "decisions.a"] {
        let process = |limit: u32| {
            format!(
                "start s -> a\nuser a who=tom -> x
                xor x -> cfo [= {read} = \"approved\" and amount > {limit}], pay default\n{PAYS}"
            )
        };
        for word in ["", "decision=approve", "decision=同意"] {
            let mut family = started(&process(10), ASKS);
            family.caller(&format!("complete a user=tom {word}"));
            assert_stops(&mut family, "they ask for another word for yes", "cfo");
            family.caller("complete cfo user=cfo");
            assert_eq!(family.state(), "pay");

            let mut family = started(&process(1000), ASKS);
            family.caller(&format!("complete a user=tom {word}"));
            assert_eq!(family.state(), "pay");
        }
    }
}

#[test]
fn lines_that_name_both_words_tell_them_apart() {
    let lines = "xor x -> cfo [= decision = \"sign\"], pay [= decision = \"approve\"], no default";
    let mut family = started(&format!("start s -> a\nuser a who=tom -> x\n{lines}\n{PAYS}"), ASKS);
    family.caller("complete a user=tom decision=approve");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_status_is_no_word_of_a_decision() {
    let lines = "xor x -> cfo [= status = \"signed\"], pay default";
    let mut family = started(&format!("start s -> a\nuser a who=tom -> x\n{lines}\n{PAYS}"), ASKS);
    family.caller("complete a user=tom $status=\"done\"");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_word_that_goes_through_a_call_leaves_out_no_guard() {
    let out = call("<flowable:out source=\"decision\" target=\"said\"/>", "");
    let lines = "xor x -> cfo [= said = \"approve\"], pay default";
    let mut family = started(&format!("start s -> c\n{out}\nflow c -> x\n{lines}\n{PAYS}"), ASKS);
    family.child("complete a user=tom");
    assert_stops(&mut family, "only because said has no answer", "cfo");

    let caller = "start s -> a\nuser a who=tom -> c\nflow c -> e\nend e
        <callActivity id=\"c\"><extensionElements><zeebe:calledElement processId=\"child\"/><zeebe:ioMapping>\
        <zeebe:input source=\"= decision\" target=\"said\"/></zeebe:ioMapping></extensionElements></callActivity>";
    let mut family = started(caller, &format!("start s -> x\n{lines}\n{PAYS}"));
    family.caller("complete a user=tom decision=approved");
    let incident = family.members[1].instance.incidents().values().next().unwrap();
    assert!(incident.message.contains("another word for yes than `approved`"), "{incident:?}");
}

#[test]
fn a_missing_answer_leaves_out_no_guard() {
    for yes in ["ok = true", "decision = \"approve\"", "decisions.a = \"approve\""] {
        let process = |rest: &str| {
            format!(
                "start s -> a\n{VERDICT}\nflow a -> x\nboundary t on=a duration=PT1H -> x
                xor x -> cfo [= {yes}], {rest}\n{PAYS}"
            )
        };
        let mut family = started(&process("pay default"), ASKS);
        family.caller(LATER);
        assert_stops(&mut family, "has no answer", "cfo");

        // The file may draw a line for that, or have somebody stand in.
        let mut family = started(&process(&format!("pay [= not({yes})]")), ASKS);
        family.caller(LATER);
        assert_eq!(family.state(), "pay");
        let mut family = started(&process("d default\nuser d who=dep -> pay"), ASKS);
        family.caller(&format!("{LATER}; complete d user=dep"));
        assert_eq!(family.state(), "pay");
    }
}

#[test]
fn a_round_without_an_answer_does_not_wipe_out_a_refusal() {
    let again = "<standardLoopCharacteristics loopMaximum=\"2\">\
        <loopCondition>= ok != true</loopCondition></standardLoopCharacteristics>";
    let call = call("<flowable:out source=\"ok\" target=\"ok\"/>", again);
    let process = format!(
        "start s -> c\n{call}\nflow c -> x\nxor x -> no [= ok = false], cfo [= amount > 1000], pay default\n{PAYS}"
    );
    let called =
        format!("start s -> a\n{VERDICT}\nflow a -> e\nboundary t on=a duration=PT1H -> e\nend e");
    let mut family = started(&process, &called);
    family.child("complete a user=tom decision=reject");
    family.child(LATER);
    assert_stops(&mut family, "ok has had no answer since a refusal", "rejected no");

    let mut family = started(&process, &called);
    family.child("complete a user=tom decision=reject");
    family.child("complete a user=tom");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_loop_at_its_maximum_does_not_take_rework_for_an_approval() {
    let process = "start s -> a\n<userTask id=\"a\" quorate:assignee=\"tom\"><extensionElements>\
        <quorate:approval words=\"rework\"/></extensionElements><standardLoopCharacteristics loopMaximum=\"2\">\
        <loopCondition>= decision = \"rework\"</loopCondition></standardLoopCharacteristics></userTask>
        flow a -> pay\njob pay pays=true -> e\nend e";
    let rework = "complete a user=tom decision=rework";
    let mut family = started(process, ASKS);
    family.caller(&format!("{rework}; {rework}"));
    assert_stops(&mut family, "a has reached its maximum", "a");
    family.caller(&format!("{rework}; complete a user=tom"));
    assert_eq!(family.state(), "pay");
}

#[test]
fn the_outcome_of_an_undone_call_does_not_speak_for_one_that_is_broken_off() {
    let process = format!(
        "start s -> c\n{}\nflow c -> x\nboundary t on=c duration=PT1H -> x
        xor x -> b [= calledOutcome = \"approved\"], no default\nuser b who=bob -> pay
        job pay pays=true -> e\nend e outcome=paid\nend no outcome=no rejected",
        call("", "")
    );
    let mut family = started(&process, ASKS);
    family.child("complete a user=tom");
    family.caller("return b user=bob to=initiator; complete s user=ines $amount=900");
    family.caller(&format!("{LATER}; complete b user=bob"));
    assert_stops(&mut family, "the outcome of an earlier call", "rejected no");
}

#[test]
fn a_copy_that_stays_in_a_call_chooses_no_other_approver() {
    let process = format!(
        "start s -> g\nuser g who=boss +guarded=owner -> c\n{}\nflow c -> pay\njob pay pays=true -> e\nend e",
        call("<flowable:in source=\"owner\" target=\"owner\"/>", "")
    );
    let by_name = "user k assignee=clerk -> a\nuser a who.users==owner -> e";
    let by_lines = "user k assignee=clerk -> x\nxor x -> b [= owner = \"ann\"], a default
        user b who=ann +guarded=amount -> e\nuser a who=ben -> e";
    for tasks in [by_name, by_lines] {
        let mut family = started(&process, &format!("start s -> k\n{tasks}\nend e"));
        family.caller("complete g user=boss");
        family.child("complete k user=clerk $owner=\"ben\"; complete a user=ben");
        assert_stops(&mut family, "owner was approved with another value", "c");
    }
    let mut family = started(&process, &format!("start s -> k\n{by_name}\nend e"));
    family.caller("complete g user=boss");
    family.child("complete k user=clerk; complete a user=ann $owner=\"ben\"");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_deadline_that_leads_to_other_people_owes_nobody_whose_turn_had_not_come() {
    let process = |limit: u32| {
        format!(
            "start s -> a\nuser a who=fay,fred +mode=all +order=sequential deadline=PT1H/line/late -> x
            xor x -> y [= decision = \"late\"], pay default
            xor y -> cfo [= amount > {limit}], pay default\n{PAYS}"
        )
    };
    let mut family = started(&process(10), ASKS);
    family.caller(&format!("{LATER}; complete cfo user=cfo"));
    assert_eq!(family.state(), "pay");

    let mut family = started(&process(1000), ASKS);
    family.caller(LATER);
    assert!(family.state().contains("a lacks the approval of fred"), "{}", family.state());
}

#[test]
fn a_routine_task_does_not_stand_in_for_a_guard_that_an_early_end_cuts_off() {
    for (post, wanted) in [
        ("assignee=dan", "g lacks the approval"),
        ("assignee=dan deadline=P1D/remind field=amount:read", "g lacks the approval"),
        ("who=dan", "g lacks the approval"),
        ("who=dan +guarded=iban", "g lacks the approval"),
        ("who=dan +guarded=amount", "pay"),
    ] {
        let process = format!(
            "start s -> p\nsub p -> post {{\nstart ps -> f\nand f -> g, side
            user g who=cfo +guarded=amount -> h\nuser h assignee=clerk -> pe\nend pe
            user side assignee=bob -> early\nend early terminate\n}}
            user post {post} -> pay\njob pay pays=true -> e\nend e"
        );
        let mut family = started(&process, ASKS);
        family.caller(
            "complete g user=cfo; complete side user=bob $amount=900; complete post user=dan",
        );
        assert!(family.state().contains(wanted), "{}", family.state());
    }
}

#[test]
fn a_paying_task_has_no_incident_while_somebody_may_pay() {
    for (mode, incidents) in [("any", 0), ("all", 1)] {
        let process = format!(
            "rule id=np kind=approver_does_not_pay\nstart s -> a\nuser a who=fay -> p
            user p who=fay,fred +mode={mode} pays=true -> e\nend e"
        );
        let mut family = started(&process, ASKS);
        family.caller("complete a user=fay");
        assert_eq!(family.members[0].instance.incidents().len(), incidents);
        assert!(family.caller("complete p user=fay").starts_with('!'));
    }
}

/// A task whose decision is in `{id}Ok`.
pub(crate) fn bound(id: &str) -> String {
    format!(
        "<userTask id=\"{id}\" quorate:assignee=\"{id}\"><extensionElements>\
         <quorate:verdict variable=\"{id}Ok\"/></extensionElements></userTask>"
    )
}

#[test]
fn a_second_verdict_does_not_make_lines_read_a_refusal() {
    let (law, boss) = (bound("law"), bound("boss"));
    for (condition, wanted) in [
        ("bossOk and (amount <= 1000 or lawOk)", "rejected law"),
        ("decision = \"approve\" and (amount <= 1000 or lawOk)", "rejected law"),
        ("decisions.boss = \"approve\" and (amount <= 1000 or lawOk)", "rejected law"),
        ("bossOk and lawOk", "rejected no"),
        ("bossOk or lawOk", "pay"),
    ] {
        let process = format!(
            "start s -> law\n{law}\nflow law -> boss\n{boss}\nflow boss -> x
            xor x -> pay [= {condition}], cfo [= amount > 9000], no default\n{PAYS}"
        );
        let mut family = started(&process, ASKS);
        family.caller("complete law user=law decision=reject; complete boss user=boss");
        assert_eq!(family.state(), wanted, "{condition}");
    }
}

#[test]
fn a_task_that_times_out_in_a_second_round_keeps_no_approval_of_the_first() {
    let (law, boss) = (bound("law"), bound("boss"));
    let in_call = format!(
        "start s -> boss\n{boss}\nflow boss -> e\nboundary t on=boss duration=PT1H -> e\nend e"
    );
    let own = format!("{boss}\nflow boss -> x\nboundary t on=boss duration=PT1H -> x");
    let call = "<callActivity id=\"boss\"><extensionElements><zeebe:calledElement processId=\"child\" \
        propagateAllChildVariables=\"true\"/></extensionElements></callActivity>\nflow boss -> x";
    for first in [own.as_str(), call] {
        let process = format!(
            "start s -> boss\n{first}\nxor x -> law [= bossOk = true], no default\n{law}\nflow law -> y
            xor y -> cfo [= lawOk], boss default\n{PAYS}"
        );
        let mut family = started(&process, &in_call);
        family.child("complete boss user=boss");
        family.caller("complete law user=law decision=reject");
        family.child(LATER);
        assert_eq!(family.state(), "rejected no");
    }
}

#[test]
fn honest_requests_meet_none_of_these_stops() {
    let yes = "[= decision = \"approved\"], pay default";
    for (process, acts) in [
        // Both words are offered.
        (
            format!("user a who=tom +words=approve,approved -> x\nxor x -> cfo {yes}"),
            "complete a user=tom",
        ),
        // The other line would spare the guard too.
        (
            format!(
                "user a who=tom -> x\nxor x -> y {yes}\nxor y -> cfo [= amount > 1000], pay default"
            ),
            "complete a user=tom",
        ),
        // Nobody was asked.
        (format!("user a who=tom +autoSkip==amount=100 -> x\nxor x -> cfo {yes}"), "wait 1"),
    ] {
        let mut family = started(&format!("start s -> a\n{process}\n{PAYS}"), ASKS);
        family.caller(acts);
        assert_eq!(family.state(), "pay", "{process}");
    }
}

#[test]
fn lines_that_have_read_a_refusal_among_other_results_go_on() {
    let tasks = ["a", "b", "c"].map(bound).join("\n");
    let all =
        "complete a user=a decision=reject; complete b user=b decision=reject; complete c user=c";
    let process = format!(
        "start s -> a\n{tasks}\nflow a -> b\nflow b -> c\nflow c -> x
        xor x -> pay [= cOk or (aOk and bOk)], cfo [= amount > 9000], no default\n{PAYS}"
    );
    let mut family = started(&process, ASKS);
    family.caller(all);
    assert_eq!(family.state(), "pay");

    // The second round needs no answer of b.
    let process = format!(
        "start s -> a\n{tasks}\nflow a -> y\nxor y -> b [= amount > 50], c default\nflow b -> c\nflow c -> x
        xor x -> pay [= aOk and cOk and (amount <= 50 or bOk)], fix default
        user fix assignee=ines -> a\njob pay pays=true -> e\nend e"
    );
    let mut family = started(&process, ASKS);
    family.caller("complete a user=a; complete b user=b decision=reject; complete c user=c");
    family.caller("complete fix user=ines $amount=5; complete a user=a; complete c user=c");
    assert_eq!(family.state(), "pay");
}

const MAPPED: &str = "<userTask id=\"a\" quorate:assignee=\"tom\"><extensionElements><quorate:approval guarded=\"amount\"/>\
    <zeebe:ioMapping><zeebe:output source=\"= decision\" target=\"said\"/></zeebe:ioMapping></extensionElements></userTask>";

#[test]
fn the_result_of_a_retracted_approval_does_not_answer_after_a_timer() {
    let in_fork =
        "start s -> f\nand f -> a, law\nuser law who=law -> j\nflow a -> m\nxor m -> j\nand j -> x
        xor x -> pay [= said = \"approve\"], no default\nend no outcome=no rejected";
    let before_other_guard =
        "start s -> a\nflow a -> m\nxor m -> law [= said = \"approve\"], fix default
        user fix assignee=ines -> a\nuser law who=law +guarded=owner -> pay";
    for way in [in_fork, before_other_guard] {
        let process = format!(
            "{way}\n{MAPPED}\nboundary t on=a duration=PT1H -> m\njob pay pays=true -> e\nend e outcome=paid"
        );
        let mut family = started(&process, ASKS);
        family.caller(&format!(
            "complete a user=tom; retract a user=tom; {LATER}; complete law user=law"
        ));
        assert!(family.state().contains("is left from an undone round"), "{}", family.state());
    }
}

#[test]
fn tasks_that_share_a_verdict_pay_what_all_have_approved() {
    let process = format!(
        "start s -> a\n{}\nflow a -> x\nxor x -> y [= ok = true], no default
        xor y -> b [= amount > 50], pay default\n{}\nflow b -> z\nxor z -> pay [= ok = true], no default
        job pay pays=true -> e\nend e outcome=paid\nend no outcome=no rejected",
        guard("a", "ok"),
        guard("b", "ok")
    );
    for acts in [
        "complete b user=b $amount=90; complete a user=a",
        "complete b user=b $amount=5; complete a user=a",
        "return b user=b to=a resubmit=straight_back; complete a user=a; complete b user=b",
    ] {
        for (last, wanted) in [("", "pay"), (" decision=reject", "rejected no")] {
            let mut family = started(&process, ASKS);
            family.caller(&format!("complete a user=a; {acts}{last}"));
            assert_eq!(family.state(), wanted, "{acts}");
        }
    }
}

/// A task that guards the amount, and whose decision is in a variable.
fn guard(id: &str, variable: &str) -> String {
    bound(id).replace(
        &format!("{id}Ok\"/>"),
        &format!("{variable}\"/><quorate:approval guarded=\"amount\"/>"),
    )
}

#[test]
fn a_task_that_follows_anyway_does_not_answer_for_one_that_has_timed_out() {
    let process = format!(
        "start s -> a\n{}\nflow a -> b\n{}\nflow b -> k\nboundary t on=b duration=PT1H -> k
        user k assignee=bob -> x\nxor x -> cfo [= ok = true], no default\n{PAYS}",
        guard("a", "ok"),
        guard("b", "ok")
    );
    for (act, wanted) in [(LATER, "rejected no"), ("complete b user=b", "cfo")] {
        let mut family = started(&process, ASKS);
        family.caller(&format!("complete a user=a; {act}; complete k user=bob"));
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn a_later_refusal_in_a_shared_verdict_reopens_no_earlier_gateway() {
    let process = format!(
        "start s -> a\n{}\nflow a -> x\nxor x -> b [= ok = true], no default\n{}\nflow b -> y
        xor y -> k [= ok = true], cfo default\nuser k assignee=bob -> pay\n{PAYS}",
        bound("a").replace("aOk", "ok"),
        guard("b", "ok")
    );
    let mut family = started(&process, ASKS);
    family.caller("complete a user=a; complete b user=b; complete k user=bob $amount=900");
    family.caller("complete b user=b decision=reject");
    assert_eq!(family.state(), "cfo");
}

#[test]
fn a_verdict_on_an_earlier_amount_outvotes_no_refusal() {
    let process = format!(
        "start s -> a\n{}\nflow a -> y\nxor y -> b [= amount > 50], x default\n{}\nflow b -> x
        xor x -> k [= aOk = true or bOk = true], fix default\nuser fix assignee=ines -> a\nuser k who=law -> z
        xor z -> fix [= decision = \"reject\"], pay default\njob pay pays=true -> e\nend e",
        guard("a", "aOk"),
        guard("b", "bOk")
    );
    for (word, wanted) in [("reject", "outvotes a refusal"), ("approve", "pay")] {
        let mut family = started(&process, ASKS);
        family.caller("complete a user=a; complete b user=b; complete k user=law decision=reject");
        family.caller(&format!(
            "complete fix user=ines $amount=5; complete a user=a decision={word}"
        ));
        family.caller("complete k user=law");
        assert!(family.state().contains(wanted), "{}", family.state());
    }
}

#[test]
fn a_script_has_read_a_refusal_with_the_values_of_its_time() {
    let process = format!(
        "start s -> y\nxor y -> b [= amount > 50], t default\n{}\nflow b -> t
        eval t do==amount<=50~or~ok result=fine -> x\nxor x -> pay [= fine], fix default
        user fix assignee=ines -> y\njob pay pays=true -> e\nend e",
        guard("b", "ok")
    );
    let mut family = started(&process, ASKS);
    family.caller("complete b user=b decision=reject; complete fix user=ines $amount=5");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_task_that_times_out_leaves_the_default_of_the_file_in_every_round() {
    for (first, start) in [("eval d do==false result=aOk -> a", ""), ("xor d -> a", " $aOk=false")]
    {
        let process = format!(
            "start s -> d\n{first}\n{}\nflow a -> x\nboundary t on=a duration=PT1H -> x
            xor x -> no [= aOk = false], k [= aOk = true], pay default\nuser k who=law -> y
            xor y -> a [= decision = \"reject\"], cfo default\n{PAYS}",
            bound("a")
        );
        let mut family = Family::of(&process, ASKS);
        family.caller(&format!("start by=ines $amount=100{start}; complete a user=a"));
        family.caller(&format!("complete k user=law decision=reject; {LATER}"));
        assert_eq!(family.state(), "rejected no");
    }
}

#[test]
fn a_retracted_approval_spares_no_deputy() {
    let process = format!(
        "start s -> a\n{MAPPED}\nflow a -> x\nboundary t on=a duration=PT1H -> x
        xor x -> k [= said = \"approve\"], cfo default\nuser k assignee=bob -> pay\n{PAYS}"
    );
    let mut family = started(&process, ASKS);
    family
        .caller(&format!("complete a user=tom; retract a user=tom; {LATER}; complete k user=bob"));
    assert_stops(&mut family, "is left from an undone round", "cfo");
}

#[test]
fn a_script_that_needs_all_verdicts_has_read_each_refusal() {
    let process = format!(
        "start s -> y\nxor y -> a [= amount > 50], b default\n{}\nflow a -> b\n{}\nflow b -> t
        eval t do==(amount<=50~or~aOk=true)~and~bOk=true result=fine -> x\nxor x -> pay [= fine], fix default
        user fix assignee=ines -> y\njob pay pays=true -> e\nend e",
        guard("a", "aOk"),
        bound("b")
    );
    for first in ["approve", "reject"] {
        let mut family = started(&process, ASKS);
        family.caller(&format!(
            "complete a user=a decision=reject; complete b user=b decision={first}"
        ));
        family.caller("complete fix user=ines $amount=5; complete b user=b");
        assert_eq!(family.state(), "pay");
    }
}

#[test]
fn a_line_that_reads_a_later_refusal_in_the_same_variable_has_not_read_the_earlier() {
    let shared = format!("{}\nflow a -> b\n{}\nflow b -> x", guard("a", "ok"), guard("b", "ok"));
    let copied = format!(
        "{}\nflow a -> t\neval t do==aOk result=ok -> b\n{}\nflow b -> u\neval u do==bOk result=ok -> x",
        bound("a"),
        bound("b")
    );
    for tasks in [shared, copied] {
        for (back, again, wanted) in [("b", "", "rejected a"), ("a", "complete a user=a; ", "pay")]
        {
            let process = format!(
                "start s -> a\n{tasks}\nxor x -> pay [= ok], fix default\nuser fix assignee=ines -> {back}
                job pay pays=true -> e\nend e"
            );
            let mut family = started(&process, ASKS);
            family.caller("complete a user=a decision=reject; complete b user=b decision=reject");
            if family.state() == "fix" {
                family.caller(&format!("complete fix user=ines; {again}complete b user=b"));
            }
            assert_eq!(family.state(), wanted, "{process}");
        }
    }
}
