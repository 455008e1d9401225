//! No script, skip, deputy or bystander lends a task an answer that its people have not given.

use crate::unread_answers::{ASKS, LATER, PAYS, assert_stops, bound, started};

/// A task `law` whose timer leads to the same place as its decision.
fn law_before(next: &str) -> String {
    format!("{}\nflow law -> {next}\nboundary t on=law duration=PT1H -> {next}", bound("law"))
}

#[test]
fn a_script_leaves_out_no_guard_for_a_missing_answer_or_another_yes() {
    for (answer, act, reason) in [
        ("lawOk=true", LATER, "lawOk has no answer"),
        ("decisions.law=\"approve\"", LATER, "law has no answer"),
        ("decision=\"approved\"", "complete law user=law", "another word for yes than `approve`"),
    ] {
        let process = |limit: u32| {
            format!(
                "start s -> law\n{}\neval n do=={answer} result=yes -> m
                eval m do==yes~and~amount>{limit} result=large -> x
                xor x -> cfo [= large], pay [= not(large)]\n{PAYS}",
                law_before("n")
            )
        };
        let mut family = started(&process(10), ASKS);
        family.caller(act);
        assert_stops(&mut family, reason, "cfo");

        let mut family = started(&process(1000), ASKS);
        family.caller(act);
        assert_eq!(family.state(), "pay");
    }
}

#[test]
fn a_skip_leaves_out_no_guard_for_them() {
    let process = |skip: &str| {
        let cfo = PAYS.replace("+guarded=amount", &format!("+guarded=amount +autoSkip=={skip}"));
        format!("start s -> law\n{}\n{cfo}", law_before("cfo"))
    };
    let mut family = started(&process("lawOk!=true~or~amount<10"), ASKS);
    family.caller(LATER);
    assert_stops(&mut family, "have skipped it only because lawOk has no answer", "cfo");

    let mut family = started(&process("decision!=\"approved\""), ASKS);
    family.caller("complete law user=law");
    assert_stops(&mut family, "another word for yes than `approve`", "cfo");

    for meant in ["lawOk=null", "lawOk!=true~or~amount<1000", "lawOk!=false"] {
        let mut family = started(&process(meant), ASKS);
        family.caller(LATER);
        assert_eq!(family.state(), "pay", "{meant}");
    }
}

#[test]
fn a_deputy_of_an_earlier_round_outvotes_no_refusal() {
    for choice in [
        "xor g -> fin [= lawOk = true or depOk = true], no default",
        "xor g -> fin [= decisions.law = \"approve\" or decisions.dep = \"approve\"], no default",
        "eval g do==lawOk=true~or~depOk=true result=ok -> h\nxor h -> fin [= ok], no default",
    ] {
        let process = format!(
            "start s -> law\n{}\nflow law -> g\nboundary t on=law duration=PT1H -> dep\n{}\nflow dep -> g
            {choice}\n{}\nflow fin -> y\nxor y -> pay [= finOk], law default
            job pay pays=true -> e\nend e outcome=paid\nend no outcome=no rejected",
            bound("law"),
            bound("dep"),
            bound("fin")
        );
        let second_round = |word: &str| {
            let mut family = started(&process, ASKS);
            family.caller(&format!(
                "{LATER}; complete dep user=dep; complete fin user=fin decision=reject"
            ));
            family.caller(&format!("complete law user=law decision={word}; complete fin user=fin"));
            family
        };
        assert_stops(&mut second_round("reject"), "stood in for an earlier round", "rejected no");
        assert_eq!(second_round("approve").state(), "pay");
    }
}

#[test]
fn an_approval_that_its_task_has_not_given_outvotes_no_refusal() {
    let process = format!(
        "start s -> law\n{}\nflow law -> x\nboundary t on=law duration=PT1H -> dep\n{}\nflow dep -> x
        xor x -> cfo [= lawOk = true or depOk = true], no default\n{PAYS}",
        bound("law"),
        bound("dep")
    );
    let rejects = "complete law user=law decision=reject";
    for acts in [
        format!("delegate law user=law to=kim; give-back law user=kim $depOk=true; {rejects}"),
        format!("return law user=law to=initiator; complete s user=ines $depOk=true; {rejects}"),
        "complete law user=law; return cfo user=cfo to=law; reroute to=dep user=root groups=admin reason=so; \
         complete dep user=dep decision=reject"
            .to_owned(),
    ] {
        let mut family = started(&process, ASKS);
        family.caller(&format!("{acts}; complete cfo user=cfo"));
        assert_stops(&mut family, "is from no decision of its task that stands", "rejected no");
    }
}

#[test]
fn the_initiator_spares_no_guard_with_the_verdict_of_a_task_that_was_left_out() {
    let process = format!(
        "start s -> d\nuser d assignee=ines -> k\nxor k -> law [= amount > 1000], x default\n{}\nflow law -> x
        xor x -> pay [= lawOk = true], cfo default\n{PAYS}",
        bound("law")
    );
    let mut family = started(&process, ASKS);
    family.caller("complete d user=ines $lawOk=true");
    assert_stops(&mut family, "and has left out cfo", "cfo");
}

#[test]
fn a_mapped_approval_does_not_answer_for_a_later_round_unless_it_is_the_default() {
    let process = |default: &str| {
        format!(
            "start s -> n\neval n do=={default} result=ok -> law\nflow law -> x
            <userTask id=\"law\" quorate:assignee=\"law\"><extensionElements><zeebe:ioMapping>\
            <zeebe:output source=\"=decision=&quot;approve&quot;\" target=\"ok\"/></zeebe:ioMapping></extensionElements></userTask>
            boundary t on=law duration=PT1H -> x\nxor x -> fin [= ok], no default\n{}\nflow fin -> y
            xor y -> pay [= finOk], law default\njob pay pays=true -> e\nend e outcome=paid\nend no outcome=no rejected",
            bound("fin")
        )
    };
    let [mut silence_refuses, silence_approves] = ["false", "true"].map(|default| {
        let mut family = started(&process(default), ASKS);
        family.caller("complete law user=law; complete fin user=fin decision=reject");
        family.caller(&format!("{LATER}; complete fin user=fin"));
        family
    });
    assert_stops(&mut silence_refuses, "has timed out since it approved", "rejected no");
    assert_eq!(silence_approves.state(), "pay");
}

#[test]
fn a_raise_behind_such_a_skip_stops_too() {
    let process = format!(
        "start s -> law\n{}\nuser cfo who=cfo +guarded=amount +autoSkip==lawOk!=true~or~amount<1000 -> fin
        user fin assignee=fin -> pay\njob pay pays=true -> e\nend e",
        law_before("cfo")
    );
    let mut family = started(&process, ASKS);
    family.caller(&format!("{LATER}; complete fin user=fin $amount=9000"));
    assert_stops(&mut family, "lawOk has no answer", "cfo");
}

#[test]
fn a_skip_is_free_on_the_way_of_a_refusal_and_for_a_deputy() {
    let skipped = |skip: &str, next: &str| {
        format!("user cfo who=cfo +guarded=amount +autoSkip=={skip} -> {next}")
    };
    let ends = "job pay pays=true -> e\nend e outcome=paid\nend z outcome=declined";
    let declined = format!(
        "start s -> law\n{}\n{}\nxor x -> pay [= lawOk = true], mail default\njob mail -> z\n{ends}",
        law_before("cfo"),
        skipped("lawOk!=true", "x")
    );
    let mut family = started(&declined, ASKS);
    family.caller(LATER);
    assert_eq!(family.state(), "mail");

    let with_deputy = format!(
        "start s -> law\n{}\nflow law -> cfo\nboundary t on=law duration=PT1H -> dep\n{}\nflow dep -> cfo\n{}\n{ends}",
        bound("law"),
        bound("dep"),
        skipped("lawOk!=true~and~depOk=true", "pay")
    );
    let mut family = started(&with_deputy, ASKS);
    family.caller(&format!("{LATER}; complete dep user=dep"));
    assert_eq!(family.state(), "pay");
}

#[test]
fn nobody_writes_the_approval_of_a_task_that_times_out() {
    let process = format!(
        "start s -> a\nuser a who=tom -> law\n{}\nxor x -> pay [= lawOk = true], cfo default\n{PAYS}",
        law_before("x")
    );
    for acts in [
        "complete a user=tom $lawOk=true",
        "complete a user=tom; delegate law user=law to=kim; give-back law user=kim $lawOk=true",
        "return a user=tom to=initiator; complete s user=ines $lawOk=true; complete a user=tom",
    ] {
        let mut family = started(&process, ASKS);
        family.caller(&format!("{acts}; {LATER}"));
        assert_eq!(family.state(), "cfo", "{acts}");
    }
}

#[test]
fn the_refusal_that_a_timer_writes_outlasts_an_approval_beside_it() {
    let process = format!(
        "start s -> f\nand f -> law, fin\n{}\nflow law -> m\nboundary t on=law duration=PT1H -> n
        eval n do==false result=lawOk -> m\nxor m -> j\n{}\nflow fin -> j\nand j -> x
        xor x -> pay [= lawOk], no default\njob pay pays=true -> e\nend e outcome=paid\nend no outcome=no rejected",
        bound("law"),
        bound("fin").replace("finOk", "lawOk")
    );
    let fin = "complete fin user=fin";
    for (acts, state) in [
        (format!("{LATER}; {fin}"), "rejected no"),
        (format!("{fin}; {LATER}"), "rejected no"),
        (format!("complete law user=law; {fin}"), "pay"),
    ] {
        let mut family = started(&process, ASKS);
        family.caller(&acts);
        assert_eq!(family.state(), state);
    }
}

#[test]
fn a_call_keeps_back_no_word_that_the_lines_ask_for() {
    let process = "start s -> d\nuser d assignee=ines -> c\nflow c -> x
        <callActivity id=\"c\" calledElement=\"child\"/>
        xor x -> d [= decision = \"rework\"], pay default\njob pay pays=true -> e\nend e";
    let after = |word: &str| {
        let mut family = started(process, "start s -> a\nuser a who=tom +words=rework -> e\nend e");
        family.caller("complete d user=ines");
        family.child(&format!("complete a user=tom decision={word}"));
        family
    };
    assert_stops(&mut after("rework"), "c has not handed back `rework`", "d");
    assert_eq!(after("approve").state(), "pay");
}

#[test]
fn a_count_of_others_beside_a_verdict_makes_no_line_read_its_refusal() {
    let process = |line: &str| {
        format!(
            "start s -> law\n{}\nflow law -> fin\n{}\nflow fin -> hr\n{}\nflow hr -> n
            eval n do=${{(finOk?1:0)+(hrOk?1:0)}} result=count -> x
            xor x -> pay [${{{line}}}], no default\njob pay pays=true -> e\nend e outcome=paid\nend no outcome=no rejected",
            bound("law"),
            bound("fin"),
            bound("hr")
        )
    };
    for (line, is_paid) in
        [("(lawOk || amount < 1000) && count > 1", false), ("lawOk || count > 1", true)]
    {
        let mut family = started(&process(line), ASKS);
        family.caller(
            "complete law user=law decision=reject; complete fin user=fin; complete hr user=hr",
        );
        assert_eq!(family.state() == "pay", is_paid, "{line}");
    }
}

const EITHER: &str =
    "xor x -> z [= lawOk = true or depOk = true], no default\nuser z assignee=z -> pay
    job pay pays=true -> e\nend e outcome=paid\nend no outcome=no rejected";

fn with_rules(id: &str, rules: &str) -> String {
    bound(id).replace("<quorate:verdict", &format!("<quorate:approval {rules}/><quorate:verdict"))
}

#[test]
fn an_approval_that_is_given_again_outvotes_as_before() {
    let law = with_rules("law", "guarded=\"amount\"");
    let process = format!(
        "start s -> law\n{law}\nflow law -> dep\n{}\nflow dep -> x\n{EITHER}",
        bound("dep")
    );
    let mut family = started(&process, ASKS);
    family.caller("complete law user=law; complete dep user=dep decision=reject");
    family.caller("complete z user=z $amount=90; complete law user=law");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_skipped_task_outvotes_no_refusal() {
    let deputy = with_rules("dep", "autoSkip=\"=lawOk!=null\"");
    let mut family = started(
        &format!("start s -> law\n{}\n{deputy}\nflow dep -> x\n{EITHER}", law_before("dep")),
        ASKS,
    );
    family.caller("complete law user=law decision=reject; complete z user=z");
    assert_stops(&mut family, "the approval in depOk is a skip", "rejected no");
}

#[test]
fn an_undone_approval_in_a_call_outvotes_no_refusal() {
    let [law, deputy] = ["law", "dep"].map(|it| with_rules(it, "onReject=\"line\""));
    let called = format!(
        "start s -> law\n{law}\nflow law -> e\nboundary t on=law duration=PT1H -> dep\n{deputy}\nflow dep -> e\nend e"
    );
    let process = format!(
        "start s -> c\nflow c -> x\n{EITHER}\n<callActivity id=\"c\"><extensionElements>\
         <zeebe:calledElement processId=\"child\" propagateAllChildVariables=\"true\"/></extensionElements></callActivity>"
    );
    let mut family = started(&process, &called);
    family.child("complete law user=law");
    family.caller("return z user=z to=previous");
    family.child(&format!("{LATER}; complete dep user=dep decision=reject"));
    family.caller("complete z user=z");
    assert_stops(&mut family, "is from no decision of its task that stands", "rejected no");
}

#[test]
fn a_skip_expression_leaves_a_shared_verdict_alone() {
    let second = bound("fin").replace("finOk", "lawOk");
    let second = second.replacen('>', " flowable:skipExpression=\"${amount&lt;500}\">", 1);
    let process = format!(
        "start s -> law\n{}\nflow law -> fin\n{second}\nflow fin -> x\n{EITHER}",
        bound("law")
    );
    let mut family = started(&process, ASKS);
    family.caller("complete law user=law $_FLOWABLE_SKIP_EXPRESSION_ENABLED=true");
    assert_eq!(family.state(), "z");
}

#[test]
fn a_skip_outvotes_through_a_script_but_not_as_a_precondition() {
    let after_reject = |formula: &str| {
        let process = format!(
            "start s -> law\n{}\nflow law -> hr\n{}\nflow hr -> fin\n{}\nflow fin -> n
            eval n do=={formula} result=ok -> x\n{}",
            with_rules("law", "autoSkip=\"=amount&lt;500\""),
            bound("hr"),
            bound("fin"),
            EITHER.replace("lawOk = true or depOk = true", "ok")
        );
        let mut family = started(&process, ASKS);
        family.caller(
            "complete hr user=hr; complete fin user=fin decision=reject; complete z user=z",
        );
        family
    };
    assert_stops(
        &mut after_reject("(lawOk~and~hrOk)~or~(hrOk~and~finOk)"),
        "is a skip",
        "rejected no",
    );
    assert_eq!(after_reject("lawOk~and~(finOk~or~hrOk)").state(), "pay");
}

#[test]
fn the_initiator_spares_no_task_with_its_own_verdict() {
    let [law, fin] = ["law", "fin"].map(|it| {
        bound(it).replacen('>', &format!(" flowable:skipExpression=\"${{{it}Ok}}\">"), 1)
    });
    let process = format!(
        "start s -> n\neval n do==false result=lawOk -> m\neval m do==false result=finOk -> d
        user d assignee=ines -> law\n{law}\nflow law -> fin\n{fin}\nflow fin -> x
        xor x -> pay [= lawOk and finOk], d default\njob pay pays=true -> e\nend e"
    );
    let [forged, mut honest] = ["$finOk=true", "$note=1"].map(|sent| {
        let mut family = started(&process, ASKS);
        family.caller(
            "complete d user=ines $_FLOWABLE_SKIP_EXPRESSION_ENABLED=true; complete law user=law; complete fin user=fin decision=reject",
        );
        family.caller(&format!("complete d user=ines {sent}"));
        family
    });
    assert!(forged.state().contains("and has skipped fin"), "{}", forged.state());
    honest.caller("complete fin user=fin");
    assert_eq!(honest.state(), "pay");
}
