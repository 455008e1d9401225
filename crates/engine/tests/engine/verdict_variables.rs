//! A variable that stands for a decision says what was decided on the way, whoever has written it last.

use crate::one_account::Family;

const LINES: &str = "xor x -> pay [= ok = true], no default\njob pay pays=true -> e\n\
                     end e outcome=paid\nend no outcome=refused rejected";
const HOUR: &str = "wait 3600000";
const LINE: &str = "<quorate:approval onReject=\"line\"/>";

/// A task that binds `ok`, with more of its extensions.
fn bound(id: &str, user: &str, more: &str) -> String {
    format!(
        "<userTask id=\"{id}\" camunda:assignee=\"{user}\"><extensionElements>\
         <quorate:verdict variable=\"ok\"/>{more}</extensionElements></userTask>"
    )
}

fn runs(is_sequential: bool) -> String {
    format!(
        "<multiInstanceLoopCharacteristics isSequential=\"{is_sequential}\" \
         quorate:collection=\"= people\" quorate:elementVariable=\"who\"/>"
    )
}

/// Ann or Bob decides, and a refusal only sends a mail.
fn with_mail(user: &str) -> String {
    format!(
        "start ps -> a\n{}\nflow a -> y\nxor y -> mail [= ok = false], pe default\n\
         job mail -> pe\nend pe",
        bound("a", user, "")
    )
}

fn started(process: &str, called: &str) -> Family {
    let mut family = Family::of(process, called);
    family.caller("start by=ines $people=[\"ann\",\"bob\"]");
    family
}

fn ends(process: &str, acts: &str) -> String {
    let mut family = started(process, "start s -> e\nend e");
    family.caller(acts);
    family.state()
}

#[test]
fn an_event_that_ends_a_task_leaves_no_earlier_approval() {
    let late = format!(
        "{}\nflow b -> x\nboundary t on=b duration=PT1H -> x\n{LINES}",
        bound("b", "bob", "")
    );
    let behind_ann = format!("start s -> a\n{}\nflow a -> b\n{late}", bound("a", "ann", ""));
    assert_eq!(ends(&behind_ann, &format!("complete a user=ann; {HOUR}")), "rejected refused");
    assert_eq!(ends(&behind_ann, "complete a user=ann; complete b user=bob"), "pay");

    let mut family = Family::of(&format!("start s -> b\n{late}"), "start s -> e\nend e");
    family.caller(&format!("start by=ines $ok=true; {HOUR}"));
    assert_eq!(family.state(), "rejected refused");

    let by_default = format!("start s -> k\neval k do==true result=ok -> b\n{late}");
    assert_eq!(ends(&by_default, HOUR), "pay");
}

#[test]
fn a_run_does_not_read_the_verdict_of_another() {
    let process = format!(
        "start s -> p\nsub p -> e {{\n{}\nstart ps -> g\nxor g -> a [= who = \"ann\"], x default\n\
         {}\nflow a -> x\nxor x -> pay [= ok = true], more default\njob pay pays=true -> pe\n\
         user more who=cfo -> pe\nend pe\n}}\nend e",
        runs(true),
        bound("a", "ann", "")
    );
    assert_eq!(ends(&process, "complete a user=ann; complete-job pay"), "more");
}

#[test]
fn one_refusal_counts_for_all_runs_of_a_sub_process() {
    let process = format!(
        "start s -> p\nsub p -> x {{\n{}\n{}\n}}\n{LINES}",
        runs(true),
        with_mail("${who}")
    );
    let refused = "complete a user=ann decision=reject; complete-job mail; complete a user=bob";
    assert_eq!(ends(&process, refused), "rejected refused");
    assert_eq!(ends(&process, "complete a user=ann; complete a user=bob"), "pay");
}

#[test]
fn one_refusal_counts_for_all_calls() {
    let call = |id: &str, more: &str| {
        format!(
            "<callActivity id=\"{id}\" calledElement=\"child\"><extensionElements>\
             <camunda:out source=\"ok\" target=\"ok\"/></extensionElements>{more}</callActivity>"
        )
    };
    let (c, d) = (call("c", ""), call("d", ""));
    let beside =
        format!("start s -> f\nand f -> c, d\n{c}\n{d}\nflow c -> j\nflow d -> j\nand j -> x");
    let repeated = format!("start s -> c\n{}\nflow c -> x", call("c", &runs(false)));
    let computed = repeated.replace("source=\"ok\"", "sourceExpression=\"${ok == true}\"");
    for caller in [beside, repeated, computed] {
        for (first, wanted) in
            [("", "pay"), (" decision=reject; complete-job mail", "rejected refused")]
        {
            let mut family = started(&format!("{caller}\n{LINES}"), &with_mail("ann"));
            family.run(1, &format!("complete a user=ann{first}"));
            family.run(2, "complete a user=ann");
            assert_eq!(family.state(), wanted, "{caller}");
        }
    }
}

#[test]
fn each_run_of_a_task_collects_its_own_verdict() {
    let process = "start s -> a\n<userTask id=\"a\"><extensionElements>\
        <zeebe:assignmentDefinition assignee=\"=who\"/><quorate:verdict variable=\"ok\"/>\
        <quorate:approval onReject=\"line\"/></extensionElements>\
        <multiInstanceLoopCharacteristics isSequential=\"true\"><extensionElements>\
        <zeebe:loopCharacteristics inputCollection=\"=people\" inputElement=\"who\" \
        outputCollection=\"votes\" outputElement=\"=ok\"/></extensionElements>\
        </multiInstanceLoopCharacteristics></userTask>\nflow a -> x\n\
        xor x -> split [= list contains(votes, true) and ok = false], e default\n\
        user split who=cfo -> e\nend e";
    assert_eq!(ends(process, "complete a user=ann decision=reject; complete a user=bob"), "split");
}

#[test]
fn a_listener_can_hold_an_approval_back_but_lifts_no_refusal() {
    for listener in ["taskListener event=\"complete\"", "executionListener event=\"end\""] {
        let task = bound("a", "ann", &format!("<camunda:{listener} class=\"x.Limit\"/>"));
        let process = format!("start s -> a\n{task}\nflow a -> x\n{LINES}");
        assert_eq!(ends(&process, "complete a user=ann; complete-job a"), "pay");
        for (word, answer) in [("approve", false), ("reject", true)] {
            let acts = format!("complete a user=ann decision={word}; complete-job a $ok={answer}");
            assert!(ends(&process, &acts).starts_with("rejected"), "{acts}");
        }
    }
}

#[test]
fn nobody_writes_over_a_word_before_its_line() {
    let task = bound("a", "ann", "").replace("\"ok\"", "\"ok\" approve=\"Y\" reject=\"N\"");
    let process = format!(
        "start s -> a\n{task}\nflow a -> b\nuser b assignee=ines -> x\n\
         xor x -> amend [= ok = \"R\"], pay [= ok = \"Y\"]\nuser amend assignee=ines -> a\n\
         job pay -> e\nend e"
    );
    assert_eq!(
        ends(&process, "complete a user=ann $ok=\"R\"; complete b user=ines $ok=\"Y\""),
        "amend"
    );
}

/// Ann at `a` and Bob at `b` decide side by side.
fn beside(of_ann: &str, more: &str) -> String {
    let (a, b) = (bound("a", "ann", of_ann), bound("b", "bob", ""));
    format!("start s -> f\nand f -> a, b\n{a}\n{b}\nflow a -> j\nflow b -> j\nand j -> x\n{more}")
}

#[test]
fn what_a_listener_holds_back_counts_for_all() {
    let process = beside("<camunda:taskListener event=\"complete\" class=\"x.Limit\"/>", LINES);
    for (answer, wanted) in [("", "pay"), (" $ok=false", "rejected refused")] {
        let acts = format!("complete a user=ann; complete-job a{answer}; complete b user=bob");
        assert_eq!(ends(&process, &acts), wanted);
    }
}

#[test]
fn a_line_behind_a_join_reads_a_refusal_that_came_first() {
    let process =
        beside("", "xor x -> more [= ok = false], e default\nuser more who=cfo -> e\nend e");
    assert_eq!(ends(&process, "complete a user=ann decision=reject; complete b user=bob"), "more");
}

#[test]
fn an_event_hides_no_approval_of_another_branch_or_of_a_deputy() {
    let optional = beside("", &format!("boundary t on=b duration=PT1H -> m\nxor m -> j\n{LINES}"))
        .replace("flow b -> j", "flow b -> m");
    assert_eq!(ends(&optional, &format!("{HOUR}; complete a user=ann")), "pay");

    let (a, b) = (bound("a", "ann", ""), bound("b", "bob", ""));
    for (deputy, wanted) in [("dora", "pay"), ("ines", "rejected refused")] {
        let process = format!(
            "start s -> a\n{a}\nflow a -> b\n{b}\nflow b -> x\nboundary t on=b duration=PT1H -> d\n\
             user d assignee={deputy} -> x\n{LINES}"
        );
        let acts = format!("complete a user=ann; {HOUR}; complete d user={deputy} $ok=true");
        assert_eq!(ends(&process, &acts), wanted);
    }
}

#[test]
fn a_call_that_is_broken_off_leaves_no_earlier_approval() {
    let process = format!(
        "start s -> a\n{}\nflow a -> c\n<callActivity id=\"c\" calledElement=\"child\">\
         <extensionElements><camunda:out source=\"ok\" target=\"ok\"/></extensionElements>\
         </callActivity>\nflow c -> x\nboundary t on=c duration=PT1H -> x\n{LINES}",
        bound("a", "ann", "")
    );
    let mut family = started(&process, &with_mail("bob"));
    family.caller(&format!("complete a user=ann; {HOUR}"));
    assert_eq!(family.state(), "rejected refused");
}

#[test]
fn an_empty_answer_does_not_approve() {
    let field =
        "<flowable:formProperty id=\"yes\" variable=\"ok\" type=\"boolean\" required=\"true\"/>";
    for (more, sent) in [("", "$ok=null"), ("", "$ok=\"\""), (field, "$yes=false")] {
        let process = format!("start s -> a\n{}\nflow a -> x\n{LINES}", bound("a", "ann", more));
        let mut family = started(&process, "start s -> e\nend e");
        let printed = family.caller(&format!("complete a user=ann {sent}"));
        assert!(printed.contains("there is no decision, and ok is empty"), "{printed}");
        family.caller("complete a user=ann decision=approve $ok=null");
        assert_eq!(family.state(), "pay");
    }
}

#[test]
fn a_call_whose_task_was_not_decided_leaves_no_approval_of_another() {
    let call = |id: &str, more: &str| {
        format!(
            "<callActivity id=\"{id}\" calledElement=\"child\"><extensionElements>\
             <camunda:out variables=\"all\"/></extensionElements>{more}</callActivity>"
        )
    };
    let called = format!(
        "start s -> a\n{}\nflow a -> e\nboundary t on=a duration=PT1H -> e\nend e",
        bound("a", "ann", "")
    );
    let in_turn =
        format!("start s -> c\n{}\nflow c -> d\n{}\nflow d -> x", call("c", ""), call("d", ""));
    let repeated = format!("start s -> c\n{}\nflow c -> x", call("c", &runs(true)));
    for caller in [in_turn, repeated] {
        let mut family = started(&format!("{caller}\n{LINES}"), &called);
        family.child("complete a user=ann");
        family.child(HOUR);
        assert_eq!(family.state(), "rejected refused", "{caller}");
    }
}

#[test]
fn a_guard_that_is_asked_again_sets_its_verdict_anew() {
    let (a, b) =
        (bound("a", "ann", "<quorate:approval guarded=\"amount\"/>"), bound("b", "bob", ""));
    let process = format!(
        "start s -> a\n{a}\nflow a -> y\nxor y -> no [= ok = false], b default\n{b}\nflow b -> z\n\
         xor z -> amend [= ok = false], pay default\nuser amend assignee=ines -> b\n\
         job pay -> e\nend e outcome=paid\nend no outcome=refused rejected"
    );
    let changed = "complete a user=ann; complete b user=bob decision=reject; complete amend user=ines $amount=900";
    let mut family = Family::start(&process, "start s -> e\nend e");
    family.caller(&format!("{changed}; complete a user=ann decision=reject"));
    assert_eq!(family.state(), "rejected refused");

    let plain = format!("start s -> a\n{a}\nflow a -> x\n{}", LINES.replace("-> pay [", "-> b ["));
    let mut family =
        Family::start(&format!("{plain}\nuser b assignee=bob -> pay"), "start s -> e\nend e");
    family.caller("complete a user=ann; complete b user=bob $amount=900; complete a user=ann");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_temporary_step_takes_the_variable_for_its_decision() {
    let process = format!(
        "start s -> m\nuser m who=tom -> a\n{}\nflow a -> x\n{LINES}",
        bound("a", "ann", "")
    );
    for (sent, wanted) in [(true, "a"), (false, "rejected refused")] {
        let acts = format!(
            "insert before=a who=law user=tom; complete m user=tom; complete a user=law $ok={sent}"
        );
        assert_eq!(ends(&process, &acts), wanted);
    }
}

#[test]
fn whatever_ends_a_sub_process_leaves_no_earlier_approval() {
    let (a, b) = (bound("a", "ann", ""), bound("b", "bob", ""));
    let event = "sub ev event {\nstart es duration=PT1H -> ee\nend ee\n}";
    let race = "and f -> k, t\ntimer t duration=PT1H -> te\nend te terminate";
    for (first, inside, outside) in
        [("k", event, ""), ("f", race, ""), ("k", "", "boundary t on=p duration=PT1H -> x")]
    {
        let process = format!(
            "start s -> a\n{a}\nflow a -> p\nsub p -> x {{\nstart ps -> {first}\njob k -> b\n{b}
             flow b -> pe\nend pe terminate\n{inside}\n}}\n{outside}\n{LINES}"
        );
        let ends = |acts: &str| ends(&process, &format!("complete a user=ann; {acts}"));
        assert_eq!(ends(HOUR), "rejected refused", "{process}");
        assert_eq!(ends(&format!("complete-job k; {HOUR}")), "rejected refused", "{process}");
        assert_eq!(ends("complete-job k; complete b user=bob"), "pay", "{process}");
    }
}

#[test]
fn a_run_whose_task_a_timer_has_ended_has_not_approved() {
    let process = format!(
        "start s -> p\nsub p -> x {{\n{}\nstart ps -> a\n{}\nflow a -> pe
         boundary t on=a duration=PT1H -> pe\nend pe\n}}\n{LINES}",
        runs(true),
        bound("a", "${who}", "")
    );
    assert_eq!(ends(&process, &format!("complete a user=ann; {HOUR}")), "rejected refused");
    assert_eq!(ends(&process, "complete a user=ann; complete a user=bob"), "pay");
    let deputy = process.replace("PT1H -> pe", "PT1H -> d\nuser d assignee=dora -> pe");
    assert_eq!(ends(&deputy, &format!("complete a user=ann; {HOUR}; complete d user=dora")), "pay");
}

#[test]
fn an_early_end_of_a_call_or_of_the_flow_leaves_no_earlier_approval() {
    let (a, b) = (bound("a", "ann", ""), bound("b", "bob", ""));
    let caller = format!(
        "start s -> a\n{a}\nflow a -> c\n<callActivity id=\"c\" calledElement=\"child\">\
         <extensionElements><camunda:out source=\"ok\" target=\"ok\"/></extensionElements>\
         </callActivity>\nflow c -> x\nboundary t on=c error=E -> x\n{LINES}"
    );
    let called = format!(
        "start s -> f\nand f -> k, b\njob k -> te\nend te terminate\n{b}\nflow b -> e\nend e
         sub ev event {{\nstart es duration=PT1H -> ee\nend ee\n}}"
    );
    for act in [HOUR, "complete-job k", "error k code=E"] {
        let mut family = started(&caller, &called);
        family.caller("complete a user=ann");
        family.child(act);
        assert_eq!(family.state(), "rejected refused", "{act}");
    }
    let replaced = format!(
        "start s -> a\n{a}\nflow a -> b\n{b}\nflow b -> z\nend z outcome=done
         sub ev event {{\nstart es duration=PT1H -> x\n{LINES}\n}}"
    );
    assert_eq!(ends(&replaced, &format!("complete a user=ann; {HOUR}")), "rejected refused");
}

#[test]
fn an_early_end_hides_no_approval_that_stands_in_or_was_enough() {
    let (a, b, d) = (bound("a", "ann", ""), bound("b", "bob", ""), bound("d", "dora", ""));
    let deputy =
        format!("sub ev event {{\nstart es duration=PT1H -> d\n{d}\nflow d -> ee\nend ee\n}}");
    let script = "and f -> b, t\ntimer t duration=PT1H -> u\neval u do==true result=ok -> te\nend te terminate";
    let late = "boundary t on=p duration=PT1H -> x";
    for (first, inside, outside, act) in [
        ("b", deputy.as_str(), "", "; complete d user=dora"),
        ("f", script, "", ""),
        ("w", "catch w signal=object -> b", late, ""),
        ("k", "job k -> y\nxor y -> b [= count(people) > 5], pe default", late, ""),
    ] {
        let process = format!(
            "start s -> a\n{a}\nflow a -> p\nsub p -> x {{\nstart ps -> {first}\n{b}
             flow b -> pe\nend pe\n{inside}\n}}\n{outside}\n{LINES}"
        );
        assert_eq!(
            ends(&process, &format!("complete a user=ann; {HOUR}{act}")),
            "pay",
            "{process}"
        );
    }
}

#[test]
fn a_call_that_ends_early_hands_back_what_stands_in_and_nothing_older() {
    let caller = format!(
        "start s -> c\n<callActivity id=\"c\"><extensionElements><zeebe:calledElement processId=\"child\" \
         propagateAllChildVariables=\"true\"/></extensionElements></callActivity>
         flow c -> x\nboundary t on=c error=E -> x\n{LINES}"
    );
    let (a, b, d) = (bound("a", "ann", ""), bound("b", "bob", ""), bound("d", "dora", ""));
    let called = |event: &str| {
        format!(
            "start s -> a\n{a}\nflow a -> k\njob k -> b\n{b}\nflow b -> e\nend e
             sub ev event {{\nstart es duration=PT1H -> d\n{event}\nend ee\n}}"
        )
    };
    let deputy = format!("{d}\nflow d -> ee");
    for (event, acts, wanted) in [
        (deputy.as_str(), format!("{HOUR}; complete d user=dora"), "pay"),
        ("eval d do==true result=ok -> ee", format!("complete-job k; {HOUR}"), "pay"),
        ("xor d -> ee", HOUR.to_owned(), "rejected refused"),
        ("xor d -> ee", "error k code=E".to_owned(), "rejected refused"),
    ] {
        let mut family = started(&caller, &called(event));
        family.child(&format!("complete a user=ann; {acts}"));
        assert_eq!(family.state(), wanted, "{event}: {acts}");
    }
}

#[test]
fn a_handler_that_pays_nothing_reads_the_verdict_of_an_earlier_stage() {
    let process = format!(
        "start s -> a\n{}\nflow a -> b\n{}\nflow b -> z\nend z outcome=done
         sub ev event {{\nstart es duration=PT1H -> y\nxor y -> undo [= ok = true], ee default
         job undo -> ee\nend ee outcome=cancelled\n}}",
        bound("a", "ann", ""),
        bound("b", "bob", "")
    );
    assert_eq!(ends(&process, &format!("complete a user=ann; {HOUR}")), "undo");
}

#[test]
fn a_loop_on_the_variable_that_runs_out_of_rounds_keeps_its_refusal() {
    let process = format!(
        "start s -> p\nsub p -> pay {{\n<standardLoopCharacteristics loopMaximum=\"1\">\
         <loopCondition>= ok = false</loopCondition></standardLoopCharacteristics>
         start ps -> a\n{}\nflow a -> y\nxor y -> pe [= ok = true], fix default
         user fix assignee=ines -> pe\nend pe\n}}\njob pay pays=true -> e\nend e",
        bound("a", "ann", "")
    );
    let acts = "complete a user=ann decision=reject; complete fix user=ines";
    assert_eq!(ends(&process, acts), "rejected a");
}

#[test]
fn each_run_counts_with_the_say_that_has_won_it() {
    let (a, b) = (bound("a", "ann", LINE), bound("b", "bob", LINE));
    let race = format!(
        "start ps -> f\nand f -> a, b, t\n{a}\nflow a -> te\n{b}\nflow b -> te
         timer t duration=PT1H -> te\nend te terminate"
    );
    let inside = format!("start s -> p\nsub p -> x {{\n{}\n{race}\n}}\n{LINES}", runs(true));
    let call = format!(
        "start s -> c\n<callActivity id=\"c\" calledElement=\"child\"><extensionElements>\
         <camunda:out source=\"ok\" target=\"ok\"/></extensionElements>{}</callActivity>\nflow c -> x\n{LINES}",
        runs(true)
    );
    let (yes, no) = ("complete a user=ann", "complete b user=bob decision=reject");
    for process in [inside, call] {
        for (acts, wanted) in [
            ([yes, yes, yes], "pay"),
            ([no, yes, yes], "rejected refused"),
            ([HOUR, yes, yes], "rejected refused"),
            ([no, HOUR, yes], "rejected refused"),
        ] {
            let mut family = Family::of(&process, &race);
            family.caller("start by=ines $people=[1,2,3]");
            for act in acts {
                family.child(act);
            }
            assert_eq!(family.state(), wanted, "{process}: {acts:?}");
        }
    }
}

#[test]
fn a_retry_reads_the_verdict_that_it_has_read_before() {
    let process = format!(
        "start s -> a\n{}\nflow a -> y\nxor y -> p [= ok = true], no default
         sub p -> x {{\nstart ps -> k\njob k -> b\n{}\nflow b -> pe\nend pe\n}}
         boundary t on=p error=E -> y\n{LINES}",
        bound("a", "ann", ""),
        bound("b", "bob", "")
    );
    assert_eq!(ends(&process, "complete a user=ann; error k code=E"), "k");
}

#[test]
fn a_completion_condition_says_how_many_approvals_are_enough() {
    let runs = runs(false).replace(
        "/>",
        "><completionCondition>${nrOfCompletedInstances >= 1}</completionCondition></multiInstanceLoopCharacteristics>",
    );
    let task = bound("a", "${who}", "").replace("</userTask>", &format!("{runs}</userTask>"));
    let process = format!("start s -> a\n{task}\nflow a -> x\n{LINES}");
    assert_eq!(ends(&process, "complete #7 user=ann"), "pay");
}

#[test]
fn the_approval_of_a_parallel_run_pays_no_item_whose_time_is_over() {
    let process = format!(
        "start s -> p\nsub p -> e {{\n{}\nstart ps -> a\n{}\nflow a -> y\nboundary t on=a duration=PT1H -> y
         xor y -> pay [= ok = true], pe default\njob pay pays=true -> pe\nend pe\n}}\nend e",
        runs(false),
        bound("a", "${who}", "")
    );
    assert_eq!(
        ends(&process, &format!("complete #10 user=ann; complete-job pay; {HOUR}")),
        "completed e"
    );
}

#[test]
fn what_an_operator_sets_for_an_open_task_outvotes_no_refusal() {
    let (a, b) = (bound("a", "ann", ""), bound("b", "bob", ""));
    let late = "flow b -> x\nboundary t on=b duration=PT1H -> x";
    let appeal = format!(
        "start s -> a\n{a}\nflow a -> y\nxor y -> b [= ok = false], x default\n{b}\n{late}\n{LINES}"
    );
    let either = format!(
        "start s -> a\n{}\nflow a -> b\n{b}\n{late}\n{}",
        a.replace("\"ok\"", "\"first\""),
        LINES.replace("ok = true", "first = true or ok = true")
    );
    for process in [&appeal, &either] {
        let mut family = started(process, "start s -> e\nend e");
        family.members[0].may_stop = true;
        family.caller(&format!("complete a user=ann decision=reject; set $ok=true; {HOUR}"));
        crate::unread_answers::assert_stops(&mut family, "outvotes a refusal", "rejected refused");
    }
    assert_eq!(ends(&either, &format!("complete a user=ann; set $ok=true; {HOUR}")), "pay");
}
