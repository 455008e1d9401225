//! A way that is walked again does not lose a node because somebody has changed an unguarded value behind it.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;
use crate::support::model;

const BY_KIND: &str =
    "xor g -> a [= kind = \"it\"], m default\nuser a who=cfo +guarded=amount -> m";
const PAY: &str = "job pay pays=true -> e\nend e outcome=ok";
const LEFT_OUT: &str = "a was to be asked again, and only a change of kind has left it out";
const LOST: &str = "amount has changed since an earlier call";
const ADMIN: &str = "user=root groups=admin reason=so";

fn started(caller: &str, called: &str) -> Family {
    let mut family = Family::of(caller, called);
    family.members[0].may_stop = true;
    family.caller("start by=ines $amount=100 $kind=it");
    family
}

fn stops(family: &Family) -> String {
    let incidents = family.members.iter().flat_map(|it| it.instance.incidents().values());
    incidents.map(|it| it.message.as_str()).collect()
}

#[test]
fn a_guard_is_not_left_out_on_the_second_way() {
    let inner = format!("start ps -> g\n{BY_KIND}\nend m");
    let skips = "and p -> a, t\nuser a who=cfo +guarded=amount +autoSkip==kind!=\"it\" -> j
        task t -> j\nand j -> z";
    let call = "<callActivity id=\"p\"><extensionElements><zeebe:calledElement processId=\"child\"/>\
        </extensionElements></callActivity>\nflow p -> z";
    for part in [&format!("sub p -> z {{\n{inner}\n}}"), skips, call] {
        for (changes, wanted) in [("$kind=office", ""), ("$kind=office $amount=900", LEFT_OUT)] {
            let caller = format!("start s -> p\n{part}\nuser z who=zed -> pay\n{PAY}");
            let mut family = started(&caller, &inner);
            family.child("complete a user=cfo");
            family.caller(&format!("complete z user=zed {changes}"));
            if family.state() == "z" {
                family.caller("complete z user=zed");
            }
            says(&stops(&family), wanted);
            assert_eq!(family.state() == "pay", wanted.is_empty(), "{part} {changes}");
        }
    }
}

#[test]
fn a_guarded_or_submitted_choice_may_leave_the_guard_out() {
    for (guarded, changes, is_paid) in [
        ("amount", "complete z user=zed", false),
        ("amount,kind", "complete z user=zed", true),
        ("amount", "return z user=zed to=initiator; complete s user=ines", true),
    ] {
        let caller = format!(
            "start s -> k\nuser k who=kim +guarded={guarded} -> g\n{BY_KIND}
            xor m -> z\nuser z who=zed -> pay\n{PAY}"
        );
        let mut family = started(&caller, IDLE);
        family.caller("complete k user=kim; complete a user=cfo");
        family.caller(&format!("{changes} $kind=office $amount=900"));
        family.caller("complete k user=kim; complete z user=zed");
        assert_eq!(family.state() == "pay", is_paid, "{guarded} {changes}");
        if !is_paid {
            family.caller(&format!("reroute from=pay to=a {ADMIN}"));
            family.caller("complete a user=cfo; complete z user=zed");
            assert_eq!(family.state(), "pay");
        }
    }
}

#[test]
fn a_reject_is_not_left_out_on_the_second_way() {
    let caller = format!(
        "start s -> k\nuser k who=kim +guarded=amount -> g\nor g -> a [= kind = \"it\"], l [= true]
        user a who=law -> j\nuser l who=lou -> j\nor j -> x
        xor x -> no [= decision = \"reject\"], pay default\nend no outcome=no rejected\n{PAY}"
    );
    for (word, wanted) in [("reject", LEFT_OUT), ("approve", "pay")] {
        let mut family = started(&caller, IDLE);
        family.caller(&format!("complete k user=kim; complete a user=law decision={word}"));
        family.caller("complete l user=lou $amount=101 $kind=office");
        family.caller("complete k user=kim; complete l user=lou");
        says(&family.state(), wanted);
    }
}

#[test]
fn an_ad_hoc_sub_process_that_begins_anew_owes_its_guard() {
    let caller = format!(
        "start s -> h\n<adHocSubProcess id=\"h\">\nuser a who=cfo +guarded=amount\nuser l who=law
        </adHocSubProcess>\nflow h -> z\nuser z who=zed -> pay\n{PAY}"
    );
    for (node, person, wanted) in [("l", "law", "a lacks the approval"), ("a", "cfo", "pay")] {
        let mut family = started(&caller, IDLE);
        family.caller("ad-hoc h start=a; complete a user=cfo; complete z user=zed $amount=900");
        family.caller(&format!("ad-hoc h start={node}; complete {node} user={person}"));
        family.caller("complete z user=zed");
        says(&family.state(), wanted);
    }
}

/// Runs a sub-process for each of `items`, one after the other, before Zed decides.
fn for_each_item(inside: &str) -> Family {
    let caller = format!(
        "start s -> p\n<subProcess id=\"p\"><multiInstanceLoopCharacteristics isSequential=\"true\">\
        <extensionElements><zeebe:loopCharacteristics inputCollection=\"= items\" inputElement=\"it\"/>\
        </extensionElements></multiInstanceLoopCharacteristics>
        start ps -> b\n{inside}\nend pe\n</subProcess>\nflow p -> z\nuser z who=zed -> pay\n{PAY}"
    );
    let mut family = Family::of(&caller, IDLE);
    family.caller("start by=ines $rate=1 $items=[100,200]");
    family
}

#[test]
fn a_skip_that_has_read_the_item_of_an_ended_run_is_judged_again() {
    for (rate, wanted) in [(1, "pay"), (2, "z"), (200, "b")] {
        let mut family = for_each_item("user b who=cfo +guarded=rate +autoSkip==it*rate<500 -> pe");
        family.caller(&format!("complete z user=zed $rate={rate}"));
        assert_eq!(family.state(), wanted, "{rate}");
        if wanted == "z" {
            family.caller("complete z user=zed");
            assert_eq!(family.state(), "pay");
        }
    }
}

#[test]
fn the_item_of_a_later_run_does_not_outdate_the_choice_of_an_earlier_one() {
    for (item, person) in [(300, None), (900, Some("cfo"))] {
        let mut family =
            for_each_item("xor b -> g [= it > 500], pe default\nuser g who=cfo +guarded=it -> pe");
        family.caller("return z user=zed to=initiator");
        family.caller(&format!("complete s user=ines $items=[100,{item}]"));
        if let Some(person) = person {
            family.caller(&format!("complete g user={person}"));
        }
        family.caller("complete z user=zed");
        assert_eq!(family.state(), "pay", "{item}");
    }
}

#[test]
fn a_guard_is_missed_after_many_decisions_and_two_calls_down() {
    let call = |key: &str| {
        format!(
            "<callActivity id=\"p\"><extensionElements><zeebe:calledElement processId=\"{key}\"/>\
            </extensionElements></callActivity>\nflow p -> z"
        )
    };
    let last = format!("user z who=zed -> pay\n{PAY}");
    let change = "complete z user=zed $kind=office $amount=900";
    let mut family = Family::of(
        &format!("start s -> p\n{}\n{last}", call("child")),
        &format!("start s -> p\n{}\nend z", call("inner")),
    );
    family.members[0].may_stop = true;
    family.members[0].library.inner = Some(model(&format!("start s -> g\n{BY_KIND}\nend m")));
    family.caller("deploy inner=1; start by=ines $amount=100 $kind=it");
    family.child("complete a user=cfo");
    family.caller(change);
    says(&stops(&family), LEFT_OUT);

    let board = Vec::from_iter((0..21).map(|it| format!("u{it}")));
    let caller = format!(
        "start s -> p\nand p -> a, b\nuser a who=cfo +guarded=amount +autoSkip==kind!=\"it\" -> j
        user b who={} +mode=all -> j\nand j -> z\n{last}",
        board.join(",")
    );
    let mut family = started(&caller, IDLE);
    let votes = Vec::from_iter(board.iter().map(|it| format!("complete b user={it}"))).join("; ");
    family.caller(&format!("complete a user=cfo; {votes}; {change}"));
    family.caller(&format!("{votes}; complete z user=zed"));
    says(&stops(&family), LEFT_OUT);
}

#[test]
fn a_move_to_an_earlier_task_names_the_added_approver_that_it_drops() {
    for (to, is_named) in [("m", true), ("a", false)] {
        let caller = format!("start s -> m\nuser m who=max -> a\nuser a who=cfo -> pay\n{PAY}");
        let mut family = started(&caller, IDLE);
        family.caller("complete m user=max; add a user=cfo who=tax");
        let printed = family.caller(&format!("reroute from=a to={to} {ADMIN}"));
        assert_eq!(printed.contains("WAIVED"), is_named, "{printed}");
    }
}

/// The CFO may ask Law, whose reject leads past a clerk to a rejected end. `LINE` is the condition for Law.
const REFERRED: &str =
    "start ks -> z\nuser z who=cfo +guarded=amount -> x\nxor x -> l [= LINE], ke default
    user l who=law -> y\nxor y -> n [= decision = \"reject\"], ke default\nuser n who=clerk -> no
    end ke outcome=ok\nend no outcome=no rejected";

#[test]
fn only_the_new_value_leaves_out_a_node_that_has_rejected() {
    for (line, refers, is_paid) in [
        ("decision = \"legal\"", "decision=legal", false),
        ("kind = \"law\"", "$kind=law", false),
        ("decision = \"legal\" or amount > 5000", "decision=legal", false),
        ("amount > 50", "", true),
    ] {
        let inner = REFERRED.replace("LINE", line);
        let call = "<callActivity id=\"k\"><extensionElements><zeebe:calledElement processId=\"child\"/>\
            </extensionElements></callActivity>\nflow k -> j";
        for part in [&format!("sub k -> j {{\n{inner}\n}}"), call] {
            let caller = format!(
                "start s -> f\nand f -> k, b\n{part}\nuser b who=bob -> j\nand j -> pay\n{PAY}"
            );
            let mut family = started(&caller, &inner);
            family.child(&format!(
                "complete z user=cfo {refers}; complete l user=law decision=reject"
            ));
            family.caller("complete b user=bob $amount=9");
            if family.state().contains('n') {
                family.caller("complete n user=clerk");
            }
            family.child("complete z user=cfo $kind=it");
            let is_stopped = !stops(&family).is_empty();
            assert_eq!((family.state() == "pay", is_stopped), (is_paid, !is_paid), "{line} {part}");
        }
    }
}

/// Bob and Bea can change the amount while `inner` runs as a called process.
fn beside_two(inner: &str) -> Family {
    let caller = format!(
        "start s -> f\nand f -> k, b\n<callActivity id=\"k\"><extensionElements>\
        <zeebe:calledElement processId=\"child\"/></extensionElements></callActivity>\nflow k -> j
        user b who=bob -> c\nuser c who=bea -> j\nand j -> pay\n{PAY}"
    );
    started(&caller, inner)
}

#[test]
fn the_last_word_of_a_node_is_owed_in_every_later_call() {
    let inner = REFERRED.replace("LINE", "decision = \"legal\"");
    let (refers, rejects) =
        ("complete z user=cfo decision=legal", "complete l user=law decision=reject");
    for (who, then, is_owed) in [
        ("who=law", "", true),
        ("who=law,lou +mode=all +waitAll=true", "; complete l user=lou", true),
        ("who=law", "; retract l user=law", false),
    ] {
        let mut family = beside_two(&inner.replace("who=law", who));
        family.child(&format!("{refers}; {rejects}{then}"));
        family.caller("complete b user=bob $amount=900; complete c user=bea $amount=950");
        family.child("complete z user=cfo");
        assert_eq!(stops(&family).contains("l lacks the approval"), is_owed, "{who}{then}");
    }
}

#[test]
fn a_reject_that_a_drawn_round_has_settled_is_not_owed_again() {
    for (line, refers) in [("decision = \"legal\"", "decision=legal"), ("amount > 50", "")] {
        let inner = REFERRED.replace("LINE", line).replace("who=clerk -> no", "who=clerk -> z");
        let mut family = beside_two(inner.trim_end_matches("end no outcome=no rejected"));
        family.child(&format!("complete z user=cfo {refers}; complete l user=law decision=reject"));
        family.child("complete n user=clerk $amount=9; complete z user=cfo");
        family.caller("complete b user=bob $amount=10; complete c user=bea");
        family.child("complete z user=cfo");
        assert_eq!(family.state(), "pay", "{line}");
    }
}

#[test]
fn a_second_call_may_leave_out_the_guard_that_rejected_a_higher_amount() {
    let caller = format!(
        "start s -> k\n<callActivity id=\"k\"><extensionElements><zeebe:calledElement processId=\"child\"/>\
        </extensionElements></callActivity>\nflow k -> x\nuser d who=ines -> t
        eval t do==amount*2 result=twice -> k
        xor x -> d [= calledOutcomeClass = \"rejected\"], b default\nuser b who=bob -> pay\n{PAY}"
    );
    let called = "start s -> x\nxor x -> a [= amount > 50], f default
        user a who=cfo +guarded=amount,twice -> e\nuser f who=fin -> e\nend e";
    for (amount, is_paid) in [(9, true), (100, false)] {
        let mut family = started(&caller, called);
        family.child("complete a user=cfo decision=reject");
        family.caller("complete d user=ines $amount=9");
        family.child("complete f user=fin");
        family.caller(&format!("complete b user=bob $amount={amount}"));
        assert_eq!(family.state() == "pay", is_paid, "{}", family.state());
    }
}

const THRESHOLD: &str = "start s -> x\nxor x -> a [= amount > 50], f default
    user a who=cfo +guarded=amount -> y\nuser f who=fin -> y
    xor y -> no [= decision = \"reject\"], e default\nend e outcome=ok\nend no outcome=no error=NO";
const CALL_K: &str = "<callActivity id=\"k\"><extensionElements><zeebe:calledElement processId=\"child\" \
    propagateAllChildVariables=\"true\"/></extensionElements></callActivity>";

#[test]
fn the_error_of_a_refused_call_comes_before_a_new_call_for_its_changed_value() {
    for end in ["error=NO", "rejected error=NO"] {
        let caller = format!(
            "start s -> k\n{CALL_K}\nflow k -> pay\nboundary b on=k error=NO -> no
            end no outcome=no rejected\n{PAY}"
        );
        let mut family = started(&caller, &THRESHOLD.replace("error=NO", end));
        family.child("complete a user=cfo decision=reject $amount=9");
        assert_eq!((family.state(), family.members.len()), ("rejected no".into(), 2), "{end}");
    }
}

#[test]
fn a_fork_with_a_call_is_not_done_again_after_a_second_round() {
    let caller = format!(
        "start s -> d\nuser d who=ines -> f\nand f -> k, l\n{CALL_K}\nflow k -> j
        user l who=law +guarded=amount -> j\nand j -> x
        xor x -> d [= decision = \"reject\"], pay default\n{PAY}"
    );
    let mut family = started(&caller, THRESHOLD);
    family.caller("complete d user=ines; complete l user=law decision=reject");
    family.child("complete a user=cfo");
    family.caller("complete d user=ines $amount=9; complete l user=law");
    family.child("complete f user=fin");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_later_call_does_not_leave_out_the_guard_of_a_changed_value() {
    let caller = format!(
        "start s -> k\n{CALL_K}\nflow k -> r\nuser r who=rev -> x
        xor x -> mail [= decision = \"rework\"], pay default\njob mail -> k\n{PAY}"
    );
    let (flag, threshold) =
        (("seen = true", "eval t do==true result=seen"), ("amount < 50", "task t"));
    for ((spares, step), amount, is_paid) in
        [(flag, 900, false), (flag, 100, true), (threshold, 9, true)]
    {
        let called = format!(
            "start s -> m\nuser m who=max -> x\nxor x -> e [= {spares}], a default\nuser a who=cfo +guarded=amount -> t
            {step} -> e\nend e"
        );
        let mut family = started(&caller, &called);
        family.child("complete m user=max; complete a user=cfo");
        family.caller(&format!("complete r user=rev decision=rework $amount={amount}"));
        family.caller("complete-job mail");
        family.child("complete m user=max");
        family.caller("complete r user=rev decision=approve");
        says(&stops(&family), if is_paid { "" } else { LOST });
        assert_eq!(family.state() == "pay", is_paid, "{spares} {amount}");
    }
}

#[test]
fn a_guard_of_a_call_that_was_refused_is_not_left_out_either() {
    let caller = format!(
        "start s -> k\n{CALL_K}\nflow k -> x\nboundary b on=k error=NO -> r\nuser r who=rev -> k
        xor x -> r [= calledOutcomeClass = \"rejected\"], pay default\n{PAY}"
    );
    for (end, change) in [
        ("rejected", "complete r user=rev $amount=900 $kind=office"),
        ("error=NO", "complete r user=rev $amount=900 $kind=office"),
        ("rejected", "set $amount=900; complete r user=rev $kind=office"),
    ] {
        let called = format!(
            "start s -> g\n{BY_KIND}\nuser m who=law -> y
            xor y -> no [= decision = \"reject\"], e default\nend e outcome=ok\nend no outcome=no {end}"
        );
        let mut family = started(&caller, &called);
        family.child("complete a user=cfo; complete m user=law decision=reject");
        family.caller(change);
        family.child("complete m user=law");
        says(&stops(&family), LOST);
    }
}

#[test]
fn a_job_that_a_line_has_repeated_does_not_stop_the_second_call() {
    let caller = format!(
        "start s -> q\njob q -> k\n{CALL_K}\nflow k -> x\nuser d who=ines -> q
        xor x -> d [= calledOutcomeClass = \"rejected\"], pay default\n{PAY}"
    );
    let mut family = started(&caller, "start s -> a\nuser a who=cfo +guarded=amount -> e\nend e");
    family.caller("complete-job q $left=5");
    family.child("complete a user=cfo decision=reject");
    family.caller("complete d user=ines $amount=9; complete-job q $left=5");
    family.child("complete a user=cfo");
    assert_eq!(family.state(), "pay");
}

#[test]
fn an_overwritten_total_does_not_hide_a_change_of_its_source() {
    let guard = "user a who=cfo +guarded=total,amount";
    for part in [
        format!("xor x -> a [= total > 1000], c default\n{guard} -> c"),
        format!("task x -> a\n{guard} +autoSkip==total<1000 -> c"),
    ] {
        let caller = format!(
            "start s -> t\neval t do==amount*2 result=total -> x\n{part}\nuser c who=bob -> pay\n{PAY}"
        );
        for (amount, wanted) in [(101, "pay"), (9000, "a")] {
            let mut family = started(&caller, IDLE);
            family.caller(&format!("complete c user=bob $amount={amount} $total=2"));
            if family.state() == "c" {
                family.caller("complete c user=bob");
            }
            assert_eq!(family.state(), wanted, "{part}");
        }
    }
}

#[test]
fn a_large_value_leaves_out_a_node_that_has_rejected_only_if_nothing_else_could() {
    let long = "x".repeat(70_000);
    for (line, refers, is_paid) in [
        ("decision = \"legal\" or note = \"law\"", "decision=legal", false),
        ("note != \"short\"", "", true),
    ] {
        let inner = REFERRED.replace("LINE", line).replace("guarded=amount", "guarded=note");
        let caller = format!(
            "start s -> f\nand f -> k, b\nsub k -> j {{\n{inner}\n}}\nuser b who=bob -> j\nand j -> pay\n{PAY}"
        );
        let mut family = Family::of(&caller, IDLE);
        family.members[0].may_stop = true;
        family.caller(&format!("start by=ines $note={long}; complete z user=cfo {refers}"));
        family.caller("complete l user=law decision=reject; complete b user=bob $note=short");
        family.caller("complete n user=clerk; complete z user=cfo");
        assert_eq!(
            (family.state() == "pay", stops(&family).is_empty()),
            (is_paid, is_paid),
            "{line}"
        );
    }
}

#[test]
fn a_value_that_only_a_script_reads_has_left_nobody_out() {
    let text = format!(
        "start s -> k\n{}\nuser m who=mia +guarded=risk -> l
        user l who=law +guarded=risk +autoSkip==risk<2 -> b\nuser b who=fin +guarded=risk -> pay\n{PAY}",
        crate::guarded_results::script("k", "gross", "amount * 2", "m")
    );
    let mut family = Family::of(&text, IDLE);
    family.caller("start by=ines $amount=100 $risk=2; complete m user=mia");
    family.caller("complete l user=law $amount=80; complete b user=fin $risk=1");
    family.caller("complete m user=mia; complete b user=fin");
    assert_eq!(family.state(), "pay");
}
