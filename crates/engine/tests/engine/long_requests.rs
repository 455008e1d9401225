//! What comes of a request does not depend on the decisions that are made beside it, however many they are.

use engine::{BackEvent, Event, Instance, Standing};

use crate::one_account::Family;
use crate::support::{Driver, model, script};

const PAY: &str = "job pay pays=true -> e\nend e outcome=e";
const MAX: &str = "start s -> m\nuser m who=max +guarded=amount";
const IDLE: &str = "start s -> e\nend e";
const PAID_BEFORE: &str = "pay may have paid before";
const LEFT_OUT: &str = "has refused and was left out";
const HOUR: &str = "wait 3600001";

/// A vote of all these people, and its decisions.
fn board(node: &str, people: usize) -> (String, String) {
    let people = Vec::from_iter((0..people).map(|it| format!("p{it}")));
    let votes = Vec::from_iter(people.iter().map(|it| format!("complete {node} user={it}")));
    (format!("user {node} who={} +mode=all", people.join(",")), votes.join("; "))
}

/// The same beside the flow, once a signal has come.
fn aside(people: usize) -> (String, String) {
    let (task, votes) = board("other", people);
    let events = format!(
        "sub aside event {{\nstart ask signal=ask keep -> other\n{task} -> asked\nend asked outcome=asked\n}}"
    );
    (events, format!("signal ask; {votes}"))
}

/// Where a request is, with the codes and messages of its incidents.
fn told(driver: &Driver) -> String {
    let stops = driver.instance.incidents().values();
    let stops = String::from_iter(stops.map(|it| format!("{:?}: {}", it.code, it.message)));
    match driver.instance.outcome() {
        Some(it) => it.class.as_str().to_owned(),
        None if stops.is_empty() => format!("at {}.", driver.nodes().join(", ")),
        None => stops,
    }
}

/// Plays the commands as they are, and with the approvals of 1 and of 25 others before each of them.
fn always(file: &str, commands: &str, wanted: &str) {
    let commands = Vec::from_iter(commands.split("; "));
    let places = (0..commands.len()).flat_map(|at| [(Some(at), 1), (Some(at), 25)]);
    for (place, people) in places.chain([(None, 1)]) {
        let (events, votes) = aside(people);
        let mut family = Family::of(&format!("{file}\n{events}"), IDLE);
        family.members[0].may_stop = true;
        let mut all = commands.clone();
        place.into_iter().for_each(|at| all.insert(at, &votes));
        family.caller(&format!("start by=ines $amount=100; {}", all.join("; ")));
        let told = told(&family.members[0]);
        assert!(told.contains(wanted), "{people} others before {place:?}: {told}\n{file}");
    }
}

#[test]
fn a_cashier_does_not_pay_twice() {
    let paid =
        "start s -> a\nuser a who=cfo +guarded=amount -> pay\nuser pay assignee=kim pays=true -> b";
    always(
        &format!(
            "{paid}\nuser b who=bob -> x\nxor x -> a [= decision = \"reject\"], e default\nend e outcome=e"
        ),
        "complete a user=cfo; complete pay user=kim; complete b user=bob decision=reject; complete a user=cfo",
        PAID_BEFORE,
    );
    always(
        &format!("{paid}\nuser b who=bob back.resubmit=straight_back -> e\nend e outcome=e"),
        "complete a user=cfo; complete pay user=kim; return b user=bob to=a; \
         complete a user=cfo $amount=900; complete b user=bob",
        "amount has changed since pay paid",
    );
}

#[test]
fn nor_does_one_in_a_call() {
    let (task, votes) = board("z", 25);
    let called =
        format!("start s -> pay\nuser pay assignee=kim pays=true -> z\n{task} -> e\nend e");
    let mut family = Family::start(
        &format!("{MAX} -> c\nCALL\nflow c -> b\nuser b who=bob -> e\nend e"),
        &called,
    );
    family.members[0].may_stop = true;
    family.caller("complete m user=max");
    family.child(&format!("complete pay user=kim; {votes}"));
    family.caller("return b user=bob to=m; complete m user=max");
    let told = told(family.members.last().unwrap());
    assert!(told.contains(PAID_BEFORE), "{told}");
}

#[test]
fn silence_answers_no_objection() {
    always(
        &format!(
            "start s -> v\nuser v who=ann deadline=PT1H/pass -> x
            xor x -> fix [= decision = \"reject\"], pay default\nuser fix assignee=ines -> v rework\n{PAY}"
        ),
        &format!("complete v user=ann decision=reject; complete fix user=ines; {HOUR}"),
        "NoParticipant",
    );
    always(
        &format!(
            "start s -> a\nuser a who=ann +words=escalate deadline=PT1H/pass -> x
            xor x -> c [= decision = \"escalate\"], pay default\nuser c who=cfo -> pay\n{PAY}"
        ),
        &format!("complete a user=ann decision=escalate; return c user=cfo to=a; {HOUR}"),
        "NoParticipant",
    );
    always(
        &format!(
            "start s -> v\nuser v who=ann,bob,cy +mode=vote +passAt=2 +guarded=amount -> pay
            boundary t on=v duration=PT1H -> pay\n{PAY}"
        ),
        &format!("complete v user=ann decision=reject; {HOUR}"),
        "an event has ended a vote that has a reject",
    );
}

#[test]
fn nor_do_colleagues() {
    always(
        &format!(
            "{MAX} -> a\nuser a who=ann,bob,vic +mode=vote +passAt=2 +veto=vic +onReject=m -> pay\n{PAY}"
        ),
        "complete m user=max; complete a user=vic decision=reject; complete m user=max; \
         complete a user=ann; complete a user=bob",
        "at a.",
    );
    always(
        &format!(
            "{MAX} -> f\nand f -> l, b\nuser l who=lea,leo -> j\nuser b who=bob -> j\nand j -> y
            xor y -> no [= decisions.l = \"reject\"], pay default\nend no outcome=no rejected\n{PAY}"
        ),
        "complete m user=max; complete l user=lea decision=reject; complete b user=bob $amount=99; \
         complete m user=max; complete b user=bob; complete l user=leo",
        "at l, j.",
    );
}

#[test]
fn whoever_has_refused_is_not_left_out() {
    always(
        &format!(
            "{MAX} -> x\nxor x -> c [= amount > 50], pay default
            user c who=cfo,ceo +mode=all +waitAll=true +guarded=amount -> pay\n{PAY}"
        ),
        "complete m user=max; complete c user=cfo decision=reject $amount=40; complete m user=max",
        LEFT_OUT,
    );
    always(
        &format!(
            "start s -> j\njob j -> x\nxor x -> v [= risky], pay default
            user v who=ann +guarded=amount +onReject=initiator -> pay\n{PAY}"
        ),
        "complete-job j $risky=true; complete v user=ann decision=reject; complete s user=ines; \
         complete-job j $risky=false",
        LEFT_OUT,
    );
}

#[test]
fn the_first_task_of_the_initiator_is_no_approval() {
    let (file, commands) =
        ("user d who=ines -> m\nuser m who=max", "complete d user=ines; complete m user=max");
    let deduped = format!("{file} -> w\nuser w who=ines +dedupe=all -> pay\n{PAY}");
    always(&format!("start s -> d\n{deduped}"), commands, "at w.");
    let ruled = format!("rule id=r kind=approval people=ines\n{file}");
    always(&format!("start s -> d\n{ruled} -> pay\n{PAY}"), commands, "RuleBroken");
    always(
        &format!(
            "start s -> f\nand f -> d, o\nuser o who=olga -> j\n{ruled} -> j\nand j -> pay\n{PAY}"
        ),
        &format!("complete o user=olga; {commands}"),
        "RuleBroken",
    );
}

#[test]
fn nor_is_a_task_without_a_word_behind_a_reject_of_its_person() {
    always(
        &format!(
            "rule id=r kind=approval people=ann\nstart s -> a\nuser a who=ann -> x
            xor x -> n [= decision = \"reject\"], pay default\nuser n assignee=ann -> b
            user b who=bob -> pay\n{PAY}"
        ),
        "complete a user=ann decision=reject; complete n user=ann; complete b user=bob",
        "RuleBroken",
    );
}

#[test]
fn whoever_has_got_a_request_back_can_make_it_a_new_one() {
    always(
        &format!(
            "{MAX} -> v\nuser v who=ann +guarded=amount deadline=PT1H/pass -> y
            xor y -> m [= decision = \"reject\"], pay default\n{PAY}"
        ),
        &format!(
            "complete m user=max; complete v user=ann decision=reject; complete m user=max $amount=40; {HOUR}"
        ),
        "at pay.",
    );
}

/// Plays the commands with `beside` at each place among the first ones, behind a parallel and an inclusive fork `f`.
fn in_any_order(file: &str, beside: &str, (first, then): (&str, &str), wanted: &str) {
    let first = Vec::from_iter(first.split("; "));
    for gateway in ["and", "or"] {
        for place in 0..=first.len() {
            let mut driver = Driver::new(model(&file.replace("FORK", gateway)));
            driver.may_stop = true;
            let mut all = first.clone();
            all.insert(place, beside);
            all.extend(then.split_terminator("; "));
            run(&mut driver, &format!("start by=ines $amount=100; {}", all.join("; ")));
            let told = told(&driver);
            assert!(told.contains(wanted), "{gateway}, {all:?}: {told}");
        }
    }
}

const OLGA: &str = "complete o user=olga";

#[test]
fn the_order_of_branches_makes_no_approval_of_a_draft_or_a_note() {
    let fork = "start s -> f\nFORK f -> a, o\nuser o who=olga -> j";
    in_any_order(
        &format!(
            "rule id=r kind=approval people=ines\n{fork}\nuser a who=ines -> m\nuser m who=max -> j\nFORK j -> pay\n{PAY}"
        ),
        OLGA,
        ("complete a user=ines; complete m user=max", ""),
        "RuleBroken",
    );
    in_any_order(
        &format!(
            "rule id=r kind=approval people=ann\n{fork}\nuser a who=ann -> j\nFORK j -> x
            xor x -> n [= decisions.a = \"reject\"], pay default\nuser n assignee=ann -> b
            user b who=bob -> pay\n{PAY}"
        ),
        OLGA,
        ("complete a user=ann decision=reject", "complete n user=ann; complete b user=bob"),
        "RuleBroken",
    );
}

#[test]
fn a_last_task_of_the_initiator_is_no_draft_once_another_branch_has_decided() {
    let fork = "start s -> f\nand f -> i, o\nuser o who=olga -> j\nand j -> pay";
    for (rule, task, wanted) in [
        ("kind=not_initiator", "user i", "RuleBroken"),
        ("kind=approval people=ines", "user i who=ines", "at pay."),
    ] {
        let mut driver =
            Driver::new(model(&format!("rule id=r {rule}\n{fork}\n{task} -> j\n{PAY}")));
        run(&mut driver, &format!("start by=ines; {OLGA}; complete i user=ines"));
        assert!(told(&driver).contains(wanted), "{rule}: {}", told(&driver));
    }
}

#[test]
fn an_approver_who_comes_anyway_has_not_got_a_refused_request_back() {
    let review = |other: &str, behind: &str| {
        format!(
            "start s -> g\nxor g -> f\nFORK f -> o, v\nuser o {other} -> j
            user v who=ann +guarded=amount deadline=PT1H/pass -> j\nFORK j -> {behind}
            xor y -> g [= decisions.v = \"reject\"], pay default\n{PAY}"
        )
    };
    let reject = "complete v user=ann decision=reject";
    in_any_order(
        &review("who=olga", "c\nuser c who=cy +guarded=amount -> y"),
        OLGA,
        (reject, &format!("complete c user=cy $amount=900; {OLGA}; {HOUR}")),
        "NoParticipant",
    );
    in_any_order(
        &review("who=olga +guarded=amount", "y"),
        OLGA,
        (reject, &format!("{OLGA} $amount=40; {HOUR}")),
        "at pay.",
    );
}

#[test]
fn an_approver_in_another_branch_stands_in_for_nobody() {
    for (gateway, lines) in
        [("and", "b, x\nxor x -> l [= risky], j default"), ("or", "b, l [= risky]")]
    {
        let file = format!(
            "start s -> r\njob r -> f\n{gateway} f -> {lines}\nuser b who=bob -> j
            user l who=lea +guarded=amount +onReject=initiator back.outOfParallel=true -> j\nor j -> pay\n{PAY}"
        );
        let mut driver = Driver::new(model(&file));
        driver.may_stop = true;
        run(
            &mut driver,
            "start by=ines $amount=100; complete-job r $risky=true; complete l user=lea decision=reject; \
             complete s user=ines; complete-job r $risky=false; complete b user=bob",
        );
        assert!(told(&driver).contains(LEFT_OUT), "{gateway}: {}", told(&driver));
    }
}

fn run(driver: &mut Driver, commands: &str) {
    for line in commands.split("; ") {
        let printed = script::carry_out(driver, &Vec::from_iter(line.split_whitespace())).unwrap();
        assert!(!printed.starts_with('!'), "{line}: {printed}");
    }
}

/// 25 people approve at `a`, and three at `b`. With `drops_b`, a migration follows. Then `z` returns to before all.
fn returned(drops_b: bool) -> Driver {
    let ((first, many), (second, few)) = (board("a", 25), board("b", 3));
    let last = "user z who=zed back.resubmit=straight_back -> e\nend e";
    let mut driver =
        Driver::new(model(&format!("start s -> a\n{first} -> b\n{second} -> z\n{last}")));
    run(&mut driver, &format!("start by=ines; {many}; {few}"));
    if drops_b {
        driver.migrate(model(&format!("start s -> a\n{first} -> z\n{last}"))).unwrap();
    }
    run(&mut driver, "return z user=zed to=initiator");
    driver
}

#[test]
fn a_standing_shows_the_newest_decisions_and_says_when_older_ones_have_changed() {
    let driver = returned(false);
    let standing = Standing::of(&driver.model, &driver.instance);
    assert_eq!((standing.decisions.len(), driver.instance.decisions().iter().count()), (20, 28));
    assert_eq!(standing.decisions[19].operator, "p2");
    assert_eq!(standing.decisions_gap, standing.decisions[19].changed);
}

/// The number of undone decisions if the facts leave out the older ones, as those of 0.1.0 do.
fn undone_in_replay(driver: &Driver) -> usize {
    let mut replayed = Instance::unborn(driver.instance.key());
    for mut event in driver.events.clone() {
        if let Event::Back(BackEvent::DecisionsUndone(told)) = &mut event {
            for named in [&mut told.undone, &mut told.again] {
                named.drain(..named.len().min(8));
            }
            told.is_older = true;
        }
        replayed.apply(&event);
    }
    assert_eq!(replayed.decisions(), driver.instance.decisions());
    replayed.decisions().iter().filter(|it| it.undone.is_some()).count()
}

#[test]
fn a_fact_that_names_only_the_newest_decisions_undoes_and_restores_all() {
    assert_eq!(undone_in_replay(&returned(true)), 25);
    let mut driver = returned(false);
    assert_eq!(undone_in_replay(&driver), 28);
    run(&mut driver, "complete s user=ines");
    assert_eq!(undone_in_replay(&driver), 0);
}

#[test]
fn a_reject_at_a_node_that_a_migration_has_dropped_still_keeps_its_person_from_being_skipped() {
    let first = "start s -> a\nuser a who=ann";
    let last = "c\nuser c who=cy -> d\nuser d who=dan -> z\nuser z who=ann +dedupe=all -> e\nend e";
    for (word, wanted) in [("reject", "at z."), ("approve", "completed")] {
        let mut driver =
            Driver::new(model(&format!("{first} -> b\nuser b who=ann +onReject=line -> {last}")));
        run(&mut driver, "start by=ines; complete a user=ann");
        run(&mut driver, &format!("complete b user=ann decision={word}; complete c user=cy"));
        driver.migrate(model(&format!("{first} -> {last}"))).unwrap();
        run(&mut driver, "complete d user=dan");
        assert_eq!(told(&driver), wanted);
    }
}

#[test]
fn nobody_is_skipped_behind_a_call_that_cannot_be_read() {
    let caller = "start s -> a\nuser a who=ann -> c\nCALL\nflow c -> d\nuser d who=dan -> z
        user z who=ann +dedupe=all -> y\nuser y who=yan -> e\nend e";
    for (members, wanted) in [(2, "y"), (1, "z")] {
        let mut family = Family::start(caller, IDLE);
        family.caller("complete a user=ann");
        family.members.truncate(members);
        family.caller("complete d user=dan");
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn nor_behind_one_that_a_return_has_undone() {
    let caller = "start s -> a\nuser a who=ann -> d\nuser d who=dan -> x
        xor x -> c [= checks], z default\nCALL\nflow c -> r\nuser r who=rita -> z
        user z who=ann +dedupe=all -> y\nuser y who=yan -> e\nend e";
    for (members, wanted) in [(2, "y"), (1, "z")] {
        let mut family = Family::start(caller, IDLE);
        family.caller("complete a user=ann; complete d user=dan $checks=true");
        family.caller("return r user=rita to=d");
        family.members.truncate(members);
        family.caller("complete d user=dan $checks=false");
        assert_eq!(family.state(), wanted);
    }
}
