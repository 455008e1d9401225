//! Whoever the present values call for is asked before the payment, or the request stops.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;

const PAY: &str = "job pay pays=true -> e\nend e outcome=e";
const REWORK: &str =
    "user m who=max +guarded=* -> g\nxor g -> fix [= decision = \"reject\"], pay default
    user fix assignee=ines -> m";

fn start(process: &str) -> Family {
    let mut family = Family::start(&format!("{process}\n{PAY}"), IDLE);
    family.members[0].may_stop = true;
    family
}

fn after(process: &str, acts: &str) -> String {
    let mut family = start(process);
    family.caller(acts);
    family.state()
}

fn script(id: &str, name: &str, formula: &str, next: &str) -> String {
    format!(
        "<scriptTask id=\"{id}\"><extensionElements><zeebe:script expression='= {formula}' resultVariable=\"{name}\"/>\
         </extensionElements></scriptTask>\nflow {id} -> {next}"
    )
}

#[test]
fn the_last_check_sees_what_its_own_step_has_undone() {
    for goal in ["pay", "e"] {
        let process = format!(
            "start s -> k\n{}\nxor x -> b [= urgent != true], {goal} default
            user b who=bob +guarded=total -> c\nuser c who=carl -> pay",
            script("k", "total", "amount * 2", "x")
        );
        let state =
            after(&process, "complete b user=bob; complete c user=carl $amount=90000 $urgent=true");
        says(&state, "only a change of urgent has left it out");
    }
}

#[test]
fn a_guarded_change_brings_in_an_approver_who_guards_something_else() {
    for rules in ["+guarded=amount", ""] {
        let process = format!(
            "start s -> d\nuser d assignee=ines -> x\nxor x -> c [= kind = \"it\"], m default
            user c who=cio {rules} -> m\n{REWORK}"
        );
        let acts = "complete d user=ines $kind=desk; complete m user=max decision=reject";
        assert_eq!(after(&process, &format!("{acts}; complete fix user=ines $kind=it")), "c");
        assert_eq!(after(&process, &format!("{acts}; complete fix user=ines $kind=lamp")), "m");
    }
}

#[test]
fn the_old_total_of_a_worker_leaves_out_no_guard_of_it() {
    let mut family = start(&format!(
        "start s -> w\njob w -> x\nxor x -> c [= total > 1000], m default\nuser c who=cfo +guarded=total -> m\n{REWORK}"
    ));
    family.caller("complete-job w $total=119; complete m user=max decision=reject");
    says(&family.caller("complete fix user=ines $amount=90000"), "FIELD_NOT_ALLOWED");
}

#[test]
fn a_star_guards_all_that_people_have_entered_unless_the_file_leaves_it_out() {
    let star = "+guarded=* +unguarded=note,score";
    let process = format!(
        "start s -> q\nuser q who=buyer -> m\nuser m who=max {star} -> c\nuser c who=cfo {star} -> k
        user k who=clerk -> pay"
    );
    let acts = "complete q user=buyer $price=2000 $iban=DE1 $note=a; complete m user=max $note=b $score=1; \
                complete c user=cfo $note=c $score=2 $bonus=5";
    for (change, wanted) in [
        ("$price=90000", "m"),
        ("$price=many", "m"),
        ("$iban=DE2", "m"),
        ("$bonus=50", "c"),
        ("$note=d $score=3 $receipt=17", "pay"),
    ] {
        assert_eq!(after(&process, &format!("{acts}; complete k user=clerk {change}")), wanted);
    }
}

#[test]
fn a_star_guards_a_value_whoever_wrote_it_first_and_last() {
    let behind = "user m who=max +guarded=* -> k\nuser k who=clerk +guarded=iban -> pay";
    for (first, acts) in [
        ("start s -> m", "complete m user=max $price=2000"),
        ("start s -> w\njob w -> m", "complete-job w $price=2000; complete m user=max"),
    ] {
        let acts = format!("{acts}; complete k user=clerk $price=90000");
        assert_eq!(after(&format!("{first}\n{behind}"), &acts), "m", "{first}");
    }
}

#[test]
fn a_lower_discount_spares_no_guard_of_the_total() {
    let process = format!(
        "start s -> d\nuser d assignee=ines -> k\n{}\nxor x -> b [= discount > 0], c default
        user b who=bob +guarded=total -> c\nuser c who=carl -> pay",
        script("k", "total", "amount - discount", "x")
    );
    let acts = "complete d user=ines $discount=90; complete b user=bob; complete c user=carl $discount=0; complete c user=carl";
    says(&after(&process, acts), "only a change of discount");
}

#[test]
fn a_lower_amount_needs_no_guard_of_its_total() {
    let process = format!(
        "start s -> k\n{}\nxor x -> b [= amount > 50], pay default\nuser b who=bob +guarded=total -> c\nuser c who=carl -> pay",
        script("k", "total", "amount * 2", "x")
    );
    assert_eq!(after(&process, "complete b user=bob; complete c user=carl $amount=5"), "pay");
}

#[test]
fn a_star_guards_what_the_initiator_adds_in_a_drawn_rework() {
    let process = format!("start s -> a\nuser a who=cfo +guarded=* -> m\n{REWORK}");
    let acts = "complete a user=cfo; complete m user=max decision=reject; complete fix user=ines $extra=90000";
    assert_eq!(after(&process, acts), "a");
}

#[test]
fn a_missing_answer_leaves_out_no_approver_of_a_payment() {
    let process = "start s -> a\nuser a who=ann -> x\nboundary t on=a duration=PT1H -> x
        xor x -> b [= decisions.a = \"approve\"], pay default\nuser b who=cfo -> pay";
    says(&after(process, "wait 3600000"), "has no answer");
}

#[test]
fn a_chain_asks_its_first_level_although_it_collects_comments() {
    let process = format!(
        "start s -> d\nuser d assignee=ines -> i\n{}\nuser a assignee==who +guarded=amount -> c\n{}\n{}
        xor x -> i [= n < 2], b default\nuser b who=bob -> pay",
        script("i", "who", "[\"l1\", \"l2\"][n + 1]", "a"),
        script("c", "notes", "notes + note", "k"),
        script("k", "n", "n + 1", "x")
    );
    let mut family = start(&process);
    family.caller("complete d user=ines $n=0 $notes=x; complete a user=l1 $note=a; complete a user=l2 $note=b");
    family.caller("complete b user=bob $amount=90000; complete a user=l1");
    assert_eq!(family.state(), "a");
}

#[test]
fn a_chain_keeps_its_levels_although_its_worker_says_more() {
    let mut family = start(
        "start s -> w\njob w -> x\nxor x -> pay [= next = \"none\"], a default\nuser a assignee==next +guarded=amount -> w",
    );
    family.caller(
        "complete-job w $next=l1 $mail=m1; complete a user=l1; complete-job w $next=l2 $mail=m2",
    );
    says(&family.caller("complete a user=l2 $amount=90000"), "FIELD_NOT_ALLOWED");
}

#[test]
fn a_reopening_behind_a_limit_waives_it_for_that_value() {
    let mut family = start(
        "start s -> x\nxor x -> no [= amount > 50], a default\nend no outcome=no rejected
        user a who=cfo +guarded=amount -> pay",
    );
    says(&family.caller("reopen a user=root groups=admin reason=fine"), "the lines of x refuse");
    says(&family.caller("complete a user=cfo $amount=9000"), "FIELD_NOT_ALLOWED");
    family.caller("complete a user=cfo $amount=40");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_timer_that_hands_a_task_on_drops_no_temporary_step_before_a_payment() {
    let mut family = start(
        "start s -> m\nuser m who=max -> g\nuser g who=cfo -> pay\nboundary t on=g duration=PT1H -> d\nuser d who=deputy -> pay",
    );
    family.caller("insert after=g user=max who=law; complete m user=max; wait 3600000; complete d user=deputy");
    says(&family.state(), "law");
    family.caller(&format!("resolve #{}", family.incident()));
    family.caller("complete g user=cfo; complete g user=law");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_guarded_change_asks_whom_any_threshold_before_a_payment_would_choose() {
    let is_high = "amount~>~1000";
    for threshold in [
        "xor a -> b [= amount > 1000], z default\nuser b who=cfo -> z".to_owned(),
        "xor a -> b [= amount > 1000], z default\nuser b assignee=cfo -> z".to_owned(),
        "xor a -> b\nuser b who=cfo +autoSkip==amount~<=~1000 -> z".to_owned(),
        format!(
            "{}\nxor x -> b [= big], z default\nuser b who=cfo -> z",
            script("a", "big", "amount > 1000", "x")
        ),
        format!("xor a -> b\nuser b assignee==if~{is_high}~then~\"cfo\"~else~\"lead\" -> z"),
    ] {
        for (member, amount) in [(0, 9000), (1, 9000), (0, 200), (1, 200)] {
            let own = format!("start s -> a\n{threshold}\nxor z");
            let first = if member == 0 { own.as_str() } else { "start s -> c\nCALL\nflow c" };
            let mut family = Family::start(
                &format!("{first} -> m\nuser m who=max +guarded=amount -> pay\n{PAY}"),
                &format!("{own} -> e\nend e"),
            );
            if threshold.contains("lead") {
                family.run(member, "complete b user=lead");
            }
            family.caller(&format!("complete m user=max $amount={amount}"));
            let case = format!("{threshold} {member} {amount}");
            if amount == 9000 {
                assert_eq!(family.state(), ["b", "c"][member], "{case}");
                family.run(member * 2, "complete b user=cfo");
                assert!(["m", "pay"].contains(&family.state().as_str()), "{case}");
            } else if member == 0 || !threshold.contains("big") {
                assert_eq!(family.state(), "pay", "{case}");
            }
        }
    }
}

#[test]
fn a_star_in_a_called_process_covers_what_it_would_in_the_caller() {
    let form = "<extensionElements><form:fields xmlns:form='https://quorate.dev/form'>\
        <form:field name='amount' type='number'/></form:fields></extensionElements>\n";
    for form in ["", form] {
        for (change, wanted) in [("$price=90000", "c"), ("$note=b", "pay")] {
            let mut family = Family::start(
                &format!(
                    "start s -> q\nuser q who=buyer -> c\nCALL\nflow c -> k\nuser k who=clerk -> pay\n{PAY}"
                ),
                &format!(
                    "{form}start s -> a\nuser a who=cfo +guarded=* +unguarded=note -> e\nend e"
                ),
            );
            family.caller("complete q user=buyer $price=5 $note=a");
            family.child("complete a user=cfo");
            family.caller(&format!("complete k user=clerk {change}"));
            assert_eq!(family.state(), wanted, "{form} {change}");
        }
    }
}

#[test]
fn a_star_remembers_its_own_value_behind_many_votes() {
    let people = Vec::from_iter((0..25).map(|it| format!("u{it}")));
    let process = format!(
        "start s -> a\nuser a who=cfo +guarded=* -> b\nuser b who={} +mode=all -> k\nuser k who=clerk -> pay",
        people.join(",")
    );
    let votes = Vec::from_iter(people.iter().map(|it| format!("complete b user={it}"))).join("; ");
    let acts = format!("complete a user=cfo $price=5; {votes}; complete k user=clerk $price=90000");
    assert_eq!(after(&process, &acts), "a");
}

#[test]
fn a_star_guards_what_the_file_makes_of_decisions_only_against_people() {
    let task = |id: &str, grant: u32, next: &str| {
        format!(
            "<userTask id='{id}' quorate:assignee='{id}'><extensionElements><quorate:approval guarded='*'/><zeebe:ioMapping>\
             <zeebe:output source='= {grant}' target='grant'/></zeebe:ioMapping></extensionElements></userTask>\nflow {id} -> {next}"
        )
    };
    let process = format!(
        "start s -> a\n{}\n{}\nuser k who=clerk -> pay",
        task("a", 1, "b"),
        task("b", 2, "k")
    );
    let acts = "complete a user=a; complete b user=b; complete k user=clerk";
    assert_eq!(after(&process, acts), "pay");
    assert_eq!(after(&process, &format!("{acts} $grant=90000")), "a");
}

#[test]
fn a_note_under_a_star_answers_no_refusal() {
    let process = "start s -> d\nuser d who=bob -> a\nuser a who=ann,bo,cal +mode=vote +passAt=2 +veto=cal +guarded=* -> x
        xor x -> d [= decision = \"reject\"], pay default";
    for (clerk, voter, wanted) in
        [("$note=b", "", "a"), ("", "$note=b", "a"), ("$amount=5", "", "pay")]
    {
        let acts = format!(
            "complete d user=bob $note=a; complete a user=cal decision=reject; complete d user=bob {clerk}; \
             complete a user=ann {voter}; complete a user=bo"
        );
        assert_eq!(after(process, &acts), wanted, "{clerk} {voter}");
    }
}

#[test]
fn a_status_that_a_line_reads_answers_no_refusal_but_a_price_does() {
    let process = "start s -> d\nuser d who=bob -> y\nxor y -> e [= status = \"drop\" or price = 0], a default
        user a who=ann +guarded=* deadline=PT1H/pass -> x\nxor x -> d [= decision = \"reject\"], pay default";
    for (change, pays) in [("$status=again", false), ("$price=500", true)] {
        let acts = format!(
            "complete d user=bob $status=new $price=900; complete a user=ann decision=reject; \
             complete d user=bob {change}; wait 3600000"
        );
        assert_eq!(after(process, &acts) == "pay", pays, "{change}");
    }
}

#[test]
fn a_call_is_made_again_only_if_it_would_ask_somebody_new() {
    let line = |read: &str| format!("xor x -> b [= {read} > 1000], e default");
    let by_script = format!("{}\n{}", script("t", "gross", "amount * 2", "x"), line("gross"));
    let by_line = format!("task t -> x\n{}", line("amount"));
    let cfo = "user b who=cfo -> e";
    for (threshold, high, first, then, wanted) in [
        (by_script.as_str(), cfo, 400, 490, "pay"),
        (&by_script, cfo, 400, 510, "c"),
        (&by_line, cfo, 1500, 900, "pay"),
        (&by_line, "task b -> e", 900, 1500, "pay"),
        ("task t -> b", "user b who=cfo +autoSkip==amount~<~1000 -> e", 1500, 900, "pay"),
    ] {
        let mut family = Family::start(
            &format!(
                "start s -> q\nuser q who=buyer -> c\nCALL\nflow c -> m\nuser m who=max +guarded=amount -> pay\n{PAY}"
            ),
            &format!("start s -> l\nuser l who=lead -> t\n{threshold}\n{high}\nend e"),
        );
        family.caller(&format!("complete q user=buyer $amount={first}"));
        family.child("complete l user=lead");
        if first > 1000 {
            family.child("complete b user=cfo");
        }
        family.caller(&format!("complete m user=max $amount={then}"));
        assert_eq!(family.state(), wanted, "{threshold} {high} {then}");
    }
}

#[test]
fn a_level_that_a_threshold_sets_chooses_its_people_again() {
    let levels = format!(
        "start s -> x\nxor x -> hi [= amount > 1000], lo default\n{}\n{}",
        script("hi", "level", "2", "y"),
        script("lo", "level", "1", "y")
    );
    for chosen in [
        "xor y -> b [= level > 1], z default\nuser b who=cfo -> z",
        "xor y -> b\nuser b who=cfo +autoSkip==level~<~2 -> z",
    ] {
        for (member, amount, wanted) in
            [(0, 9000, "b"), (1, 9000, "c"), (0, 200, "pay"), (1, 200, "pay")]
        {
            let own = format!("{levels}\n{chosen}\nxor z");
            let first = if member == 0 { own.as_str() } else { "start s -> c\nCALL\nflow c" };
            let mut family = Family::start(
                &format!("{first} -> m\nuser m who=max +guarded=amount -> pay\n{PAY}"),
                &format!("{own} -> e\nend e"),
            );
            family.caller(&format!("complete m user=max $amount={amount}"));
            assert_eq!(family.state(), wanted, "{chosen} {member}");
        }
    }
}

#[test]
fn a_worker_has_not_priced_what_a_guard_that_it_spared_gets_later() {
    let process = |guarded: &str| {
        format!(
            "start s -> w\njob w -> x\nxor x -> c [= eur > 1000], m default
            user c who=cfo +guarded={guarded} -> m\nuser m who=max +guarded=amount,freight -> pay"
        )
    };
    let acts = "complete-job w $eur=100; complete m user=max $freight=9000";
    says(&start(&process("amount,freight")).caller(acts), "FIELD_NOT_ALLOWED");
    assert_eq!(after(&process("amount"), acts), "pay");
    let quoted =
        "start s -> w\njob w -> x\nxor x -> e [= in_stock], b default\nuser b who=buyer -> y
        xor y -> c [= price > 1000], pay default\nuser c who=cfo +guarded=price -> pay";
    assert_eq!(
        after(quoted, "complete-job w $in_stock=false; complete b user=buyer $price=700"),
        "pay"
    );
}

#[test]
fn a_lower_value_goes_on_if_the_job_that_it_would_spare_chooses_nobody() {
    let process = "start s -> q\nuser q who=buyer -> x\nxor x -> w [= amount > 1000], m default\njob w -> m
        user m who=max +guarded=amount -> y\nxor y -> b [= foreign], pay default\nuser b assignee==boss -> pay";
    let acts = "complete q user=buyer $amount=2000 $foreign=false $boss=law; complete-job w; complete m user=max $amount=900";
    assert_eq!(after(process, acts), "pay");
}

#[test]
fn a_check_that_a_higher_value_needs_may_raise_the_level_of_a_call() {
    let mut family = Family::start(
        &format!(
            "start s -> q\nuser q who=buyer -> c\nCALL\nflow c -> m\nuser m who=max +guarded=amount -> pay\n{PAY}"
        ),
        "start s -> x\nxor x -> w [= amount > 1000], y default\njob w -> y
        xor y -> b [= level > 1], e default\nuser b who=cfo -> e\nend e",
    );
    family.caller("complete q user=buyer $level=1");
    says(&family.caller("complete m user=max $amount=9000"), "amount");
    assert_ne!(family.state(), "pay");
}
