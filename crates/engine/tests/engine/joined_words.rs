//! What the lines behind a join read does not depend on who has answered last.

use crate::derived_values::IDLE;
use crate::one_account::Family;

/// Where a request is after two parallel tasks with these extensions have got their words, in either order.
fn after(extensions: &str, lines: &str, words: [&str; 2]) -> String {
    let task = |id: &str| {
        format!(
            "<userTask id=\"{id}\" quorate:assignee=\"{id}\"><extensionElements>{extensions}\
            </extensionElements></userTask>\nflow {id} -> j"
        )
    };
    let text = format!(
        "start s -> m\nxor m -> f\nand f -> a, b\n{}\n{}\nand j -> x\n{lines}\nuser mend who=ines -> m
        job pay -> e\nend e outcome=ok\nend no outcome=no rejected",
        task("a"),
        task("b")
    );
    let [first, second] = [[0, 1], [1, 0]].map(|order| {
        let mut family = Family::of(&text, IDLE);
        family.caller("start by=ines $amount=5");
        for (node, word) in order.map(|at| (["a", "b"][at], words[at])) {
            family.caller(&format!("complete {node} user={node} decision={word}"));
        }
        // Either task may give its name to the rejection.
        family.state().replace("rejected b", "rejected a")
    });
    assert_eq!(first, second, "{lines}");
    first
}

#[test]
fn a_word_that_holds_the_request_back_wins() {
    let lines = "xor x -> no [= decision = \"fraud\"], mend [= decision = \"rework\"], \
        pay [= decision = \"urgent\"], pay default";
    assert_eq!(after("", lines, ["fraud", "urgent"]), "rejected no");
    assert_eq!(after("", lines, ["rework", "urgent"]), "mend");
    assert_eq!(after("", lines, ["approve", "urgent"]), "pay");
}

#[test]
fn a_listed_word_counts_by_its_way_even_if_no_line_names_it() {
    let words = "<quorate:approval words=\"rework,urgent\"/>";
    let lines = "xor x -> pay [= decision = \"approve\" or decision = \"urgent\"], mend default";
    assert_eq!(after(words, lines, ["rework", "urgent"]), "mend");
    let by_word = "c [= decision = \"escalate\"], pay [= decision = \"urgent\"], pay default";
    for (lines, first, second, wanted) in [
        ("pay [= decision = \"approve\"], mend default", "approve", "rework", "mend"),
        ("mend [= decision != \"approve\"], pay default", "rework", "rework", "mend"),
        (by_word, "urgent", "escalate", "c"),
        (by_word, "escalate", "urgent", "c"),
        (by_word, "rework", "approve", "pay"),
    ] {
        let text = format!(
            "start s -> a\nuser a who=p,q +mode=all +words=rework,urgent,escalate -> x\nxor x -> {lines}
            user c who=ceo -> pay\nuser mend who=ines -> a\njob pay -> e\nend e"
        );
        let mut family = Family::of(&text, IDLE);
        family.caller(&format!("start by=ines; complete a user=p decision={first}"));
        family.caller(&format!("complete a user=q decision={second}"));
        assert_eq!(family.state(), wanted, "{lines}");
    }
}

#[test]
fn a_final_refusal_wins_over_an_appeal_and_an_approval_over_a_shortcut() {
    let lines = "xor x -> no [= decision = \"cancel\"], c [= decision = \"reject\"], pay default
        user c who=cfo -> pay";
    assert_eq!(after("", lines, ["cancel", "reject"]), "rejected no");
    let lines = "xor x -> pay [= decision = \"fast\"], c default\nuser c who=cfo -> pay";
    assert_eq!(after("", lines, ["fast", "approve"]), "c");
    assert_eq!(after("", lines, ["fast", "fast"]), "pay");
    let lines = "xor x -> c [= decision = \"disagree\"], pay default\nuser c who=cfo -> pay";
    assert!(after("", lines, ["reject", "disagree"]).starts_with("rejected"));
}

#[test]
fn words_that_pass_over_each_others_people_stop_the_request() {
    let people =
        "user c who=cfo -> pay\nuser l who=law -> pay\nuser u who=law -> pay\nend off outcome=off";
    let lines = "xor x -> off [= decision = \"fast\"], l [= decision = \"legal\"], \
        u [= decision = \"audit\"], c default";
    let vote = "start s -> a\nuser a who=p,q +mode=all +words=fast,legal,audit -> x";
    let fork = "start s -> f\nand f -> a, b\nuser a who=p -> j\nuser b who=q -> j\nand j -> x";
    for (start, second) in [(vote, "a"), (fork, "b")] {
        for (words, stops) in [
            (["fast", "approve"], true),
            (["legal", "approve"], false),
            (["legal", "audit"], true),
            (["fast", "fast"], false),
        ] {
            let text = format!("{start}\n{lines}\n{people}\njob pay -> e\nend e outcome=ok");
            let mut family = Family::of(&text, IDLE);
            family.members[0].may_stop = true;
            family.caller(&format!("start by=ines; complete a user=p decision={}", words[0]));
            family.caller(&format!("complete {second} user=q decision={}", words[1]));
            if let node @ ("l" | "u") = &*family.state() {
                family.caller(&format!("complete {node} user=law"));
            }
            assert_eq!(family.state().contains("lead different ways"), stops, "{}", family.state());
            if stops {
                family.caller(&format!(
                    "mend #{} skip user=root groups=admin reason=so",
                    family.incident()
                ));
                assert!(["pay", "completed off"].contains(&&*family.state()), "{}", family.state());
            }
        }
    }
}

#[test]
fn a_deadline_gives_way_only_to_a_stricter_word() {
    let text = "start s -> a
        user a who=p,q,r +mode=vote +passAt=2 +words=fraud,urgent deadline=PT1H/line/late -> x
        xor x -> no [= decision = \"fraud\"], pay [= decision != \"late\"], off default
        job pay -> e\nend e outcome=ok\nend no outcome=no rejected\nend off outcome=off";
    for (word, wanted) in
        [("fraud", "rejected no"), ("urgent", "completed off"), ("approve", "completed off")]
    {
        let mut family = Family::of(text, IDLE);
        family.caller(&format!("start by=ines; complete a user=p decision={word}; wait 3600000"));
        assert_eq!(family.state(), wanted, "{word}");
    }
}

#[test]
fn the_word_of_a_call_is_weighed_with_those_of_other_branches() {
    let caller = "start s -> f\nand f -> c, b\nCALL\nflow c -> j\nuser b who=bob -> j\nand j -> x
        xor x -> up [= decision = \"escalate\"], pay default\nuser up who=cfo -> pay\njob pay -> e\nend e";
    let called = "start s -> z\nuser z who=zed +words=escalate -> e\nend e";
    for (bob, zed) in [("escalate", "approve"), ("approve", "escalate")] {
        let acts =
            [(0, format!("b user=bob decision={bob}")), (1, format!("z user=zed decision={zed}"))];
        for order in [[0, 1], [1, 0]] {
            let mut family = Family::start(caller, called);
            for (at, act) in order.map(|it| &acts[it]) {
                family.run(*at, &format!("complete {act}"));
            }
            assert_eq!(family.state(), "up", "{bob} {zed} {order:?}");
        }
    }
}

#[test]
fn a_call_and_a_branch_that_ask_for_different_people_stop_the_request() {
    let caller = "start s -> f\nand f -> c, b\nCALL\nflow c -> j\nuser b who=bob -> j\nand j -> x
        xor x -> l [= decision = \"legal\"], u [= decision = \"audit\"], pay default
        user l who=law -> pay\nuser u who=law -> pay\njob pay -> e\nend e";
    let called = "start s -> z\nuser z who=zed +words=legal,audit -> e\nend e";
    for (bob, zed, stops) in
        [("legal", "audit", true), ("audit", "legal", true), ("legal", "legal", false)]
    {
        let acts =
            [(0, format!("b user=bob decision={bob}")), (1, format!("z user=zed decision={zed}"))];
        for order in [[0, 1], [1, 0]] {
            let mut family = Family::start(caller, called);
            family.members[0].may_stop = true;
            for (at, act) in order.map(|it| &acts[it]) {
                family.run(*at, &format!("complete {act}"));
            }
            family.caller(&format!("complete {} user=law", family.state()));
            assert_eq!(
                family.state().contains("lead different ways"),
                stops,
                "{bob} {zed} {order:?}"
            );
        }
    }
}

#[test]
fn a_called_process_stops_if_its_branches_ask_for_different_people_of_the_caller() {
    let caller = "start s -> c\nCALL\nflow c -> x
        xor x -> l [= decision = \"legal\"], u [= decision = \"audit\"], pay default
        user l who=law -> pay\nuser u who=law -> pay\njob pay -> e\nend e";
    let called = "start s -> f\nand f -> a, b\nuser a who=p +words=legal,audit -> j
        user b who=q +words=legal,audit -> j\nand j -> e\nend e";
    let without_join = called.replace("-> j", "-> e").replace("and j -> e\n", "");
    for (called, second, wanted) in [
        (called, "audit", "c"),
        (&without_join, "audit", "c"),
        (called, "legal", "l"),
        (&without_join, "approve", "l"),
    ] {
        let mut family = Family::start(caller, called);
        family.members[1].may_stop = true;
        family.child(&format!(
            "complete a user=p decision=legal; complete b user=q decision={second}"
        ));
        assert_eq!(family.state(), wanted, "{second}");
        assert_eq!(family.members[1].instance.incidents().len(), usize::from(wanted == "c"));
    }
}

#[test]
fn the_word_of_a_call_counts_however_it_comes_back_and_meets_others() {
    let call = |id: &str, more: &str| {
        format!(
            "<callActivity id=\"{id}\" calledElement=\"child\"><extensionElements><camunda:out \
            source=\"decision\" target=\"decision\"/></extensionElements>{more}</callActivity>"
        )
    };
    let runs = "<multiInstanceLoopCharacteristics><loopCardinality>2</loopCardinality>\
        </multiInstanceLoopCharacteristics>";
    let (c, d) = (call("c", ""), call("d", ""));
    for calls in [
        format!("start s -> f\nand f -> c, d\n{c}\n{d}\nflow c -> j\nflow d -> j\nand j -> x"),
        format!("start s -> c\n{}\nflow c -> x", call("c", runs)),
    ] {
        let caller = format!(
            "{calls}\nxor x -> l [= decision = \"legal\"], pay default\nuser l who=law -> pay
            job pay -> e\nend e"
        );
        for words in [["legal", "approve"], ["approve", "legal"]] {
            let mut family =
                Family::start(&caller, "start s -> z\nuser z who=zed +words=legal -> e\nend e");
            for (at, word) in (1..).zip(words) {
                family.run(at, &format!("complete z user=zed decision={word}"));
            }
            assert_eq!(family.state(), "l", "{calls} {words:?}");
        }
    }
}

#[test]
fn a_call_neither_hides_a_word_nor_loses_its_own() {
    let caller = "start s -> m\nuser m who=mia -> f\nand f -> a, c\nuser a who=ann -> j\nCALL
        flow c -> j\nand j -> x\nuser mend who=ines -> m\njob pay -> e\nend e outcome=ok
        xor x -> mend [= decision = \"rework\"], pay [= decision = \"approve\"], no default
        end no outcome=no rejected";
    let by_name = "<callActivity id=\"c\" calledElement=\"child\"><extensionElements><camunda:out \
        source=\"decision\" target=\"decision\"/></extensionElements></callActivity>";
    let (job, task) = ("job z -> e", "user z who=zed +onReject=line -> e");
    for (ann, called, act, wanted) in [
        ("rework", job, "complete-job z", "mend"),
        ("approve", job, "complete-job z", "pay"),
        ("approve", task, "complete z user=zed decision=reject", "rejected no"),
        ("approve", task, "complete z user=zed decision=ok", "pay"),
        ("ok", task, "complete z user=zed", "pay"),
    ] {
        let acts = [(0, format!("complete a user=ann decision={ann}")), (1, act.to_owned())];
        for (call, order) in
            [("CALL", [0, 1]), ("CALL", [1, 0]), (by_name, [0, 1]), (by_name, [1, 0])]
        {
            let mut family = Family::start(
                &caller.replace("CALL", call),
                &format!("start s -> z\n{called}\nend e"),
            );
            family.caller("complete m user=mia decision=approve");
            for (at, act) in order.map(|it| &acts[it]) {
                family.run(*at, act);
            }
            assert_eq!(family.state(), wanted, "{ann} {act} {call} {order:?}");
        }
    }
}

#[test]
fn each_branch_reads_its_own_word_beside_a_call() {
    let behind = "and j -> pay\njob k -> x\nxor x -> l [= decision = \"legal\"], g default
        user l who=law -> g\nxor g -> j\njob pay -> e\nend e";
    for (lines, ann, zed, wanted) in [
        (["j", "k"], "approve", "legal", "l"),
        (["j", "k"], "legal", "approve", "pay"),
        (["k", "j"], "legal", "approve", "l"),
        (["k", "j"], "approve", "legal", "pay"),
    ] {
        let [of_task, of_call] = lines;
        let caller = format!(
            "start s -> f\nand f -> a, c\nuser a who=ann +words=legal -> {of_task}\nCALL
            flow c -> {of_call}\n{behind}"
        );
        let acts =
            [(0, format!("a user=ann decision={ann}")), (1, format!("z user=zed decision={zed}"))];
        for order in [[0, 1], [1, 0]] {
            let mut family =
                Family::start(&caller, "start s -> z\nuser z who=zed +words=legal -> e\nend e");
            for (at, act) in order.map(|it| &acts[it]) {
                family.run(*at, &format!("complete {act}"));
            }
            family.caller("complete-job k");
            assert!(family.state().split(", ").any(|it| it == wanted), "{}", family.state());
        }
    }
}

#[test]
fn the_next_task_reads_the_word_of_a_call() {
    let caller = "start s -> c\nCALL\nflow c -> a
        user a who=law +autoSkip==decision!=\"legal\" -> pay\njob pay -> e\nend e";
    for (word, wanted) in [("legal", "a"), ("approve", "pay")] {
        let mut family =
            Family::start(caller, "start s -> z\nuser z who=zed +words=legal -> e\nend e");
        family.child(&format!("complete z user=zed decision={word}"));
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn the_lines_of_a_caller_weigh_the_words_in_a_called_process() {
    let caller =
        "start s -> c\nCALL\nflow c -> x\nxor x -> no [= decision = \"fraud\"], pay default
        job pay -> e\nend e outcome=ok\nend no outcome=no rejected";
    let vote = "start s -> a\nuser a who=p,q +mode=all +words=fraud,noted -> e\nend e";
    let fork = "start s -> f\nand f -> a, b\nuser a who=p +words=fraud -> j\nuser b who=q +words=noted -> j
        and j -> e\nend e";
    for (called, second) in [(vote, "a"), (fork, "b")] {
        let mut family = Family::start(caller, called);
        family.child(&format!(
            "complete a user=p decision=fraud; complete {second} user=q decision=noted"
        ));
        assert_eq!(family.state(), "rejected no", "{called}");
    }
}

#[test]
fn a_verdict_variable_has_the_verdict_that_counts_for_all() {
    let (flag, lines) =
        ("<quorate:verdict variable=\"pass\"/>", "xor x -> pay [${pass}], mend [${!pass}]");
    assert_eq!(after(flag, lines, ["reject", "approve"]), "mend");
    assert_eq!(after(flag, lines, ["approve", "approve"]), "pay");
    let text = "<quorate:verdict variable=\"said\" approve=\"ok\" reject=\"no\"/>";
    let lines = "xor x -> pay [${said == 'ok'}], mend [${said == 'rework'}], no default";
    assert_eq!(after(text, lines, ["rework", "approve"]), "mend");
    assert_eq!(after(text, lines, ["rework", "reject"]), "rejected no");
}

#[test]
fn a_line_back_to_the_fork_keeps_a_reject_off_the_way_of_an_approval() {
    let lines = "or x -> mend [= decision = \"reject\"], pay [= amount > 0]";
    assert_eq!(after("", lines, ["reject", "approve"]), "mend");
}

#[test]
fn a_task_without_rules_leaves_the_variable_that_a_call_has_set() {
    let behind = "xor x -> off [= decision = \"auto\"], up default\nuser up assignee=cfo -> off\nend off outcome=off";
    for before in [
        "start s -> c\nCALL\nflow c -> b\nuser b assignee=bob -> x",
        "start s -> f\nand f -> c, b\nCALL\nflow c -> j\nuser b assignee=bob -> j\nand j -> x",
    ] {
        let mut family =
            Family::start(&format!("{before}\n{behind}"), "start s -> z\njob z -> e\nend e");
        family.child("complete-job z $decision=\"auto\"");
        family.caller("complete b user=bob");
        assert_eq!(family.state(), "completed off", "{before}");
    }
}

/// Either of Ann and Bob is enough, and Dan decides behind the lines.
fn behind_complex_join(acts: &str) -> Family {
    let text = "start s -> m\nxor m -> f\nand f -> a, b\nuser a who=ann +words=escalate,rework,urgent -> j
        user b who=bob +words=escalate,rework,urgent -> j\ncomplex j after=activationCount~>=~1 -> x
        xor x -> v [= decision = \"escalate\"], mend [= decision = \"rework\"], d [= decision = \"urgent\"], d default
        user mend assignee=ines -> m\nuser v who=vp -> d\nuser d who=dan -> pay\njob pay pays=true -> e\nend e";
    let mut family = Family::start(text, IDLE);
    family.members[0].may_stop = true;
    family.caller(acts);
    family
}

#[test]
fn a_word_that_comes_after_a_complex_join_stops_the_request_unless_the_first_has_done_as_much() {
    for (first, late, between, stops) in [
        ("approve", "escalate", "", true),
        ("approve", "rework", "", true),
        ("escalate", "rework", "complete v user=vp; ", true),
        ("approve", "urgent", "", false),
        ("approve", "approve", "", false),
        ("escalate", "escalate", "complete v user=vp; ", false),
        ("rework", "escalate", "complete mend user=ines; complete a user=ann; ", false),
    ] {
        let family = behind_complex_join(&format!(
            "complete a user=ann decision={first}; complete b user=bob decision={late}; {between}complete d user=dan"
        ));
        let state = family.state();
        assert!(stops || state.contains("pay"), "{first}, {late}: {state}");
        assert_eq!(
            state.contains("but j had gone on without it"),
            stops,
            "{first}, {late}: {state}"
        );
    }
}

#[test]
fn a_late_word_is_settled_by_the_people_for_whom_it_asks() {
    let mut family = behind_complex_join(
        "complete a user=ann; complete b user=bob decision=escalate; complete d user=dan",
    );
    family.caller("reroute from=pay to=v groups=admin reason=so");
    family.caller("complete v user=vp; complete d user=dan");
    assert_eq!(family.state(), "pay");
}
