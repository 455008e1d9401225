//! A migration names each decision that it forgets, and each task that it keeps from being asked.

use engine::{ActOnInstance, BackEvent, Command, Event, InstanceAction, Migration, Operator, Step};

use crate::support::{Driver, model, script};

const ROW: &str =
    "start s -> a\nuser a who=ann -> b\nuser b who=bob -> c\nuser c who=carl -> e\nend e";
const AT_B: &str = "start by=ines $amount=5\ncomplete a user=ann";
const HAS_BEGUN: &str =
    "has begun under other rules than the new version has for it, and does not begin anew";

/// How the warning ends that only names a difference between the files.
const MAY_SPARE: &str = "which may spare an approval or a refusal";

/// The debts that a migration is known to waive.
fn waived(old: &str, commands: &str, new: &str) -> Vec<String> {
    warned(old, commands, new).into_iter().filter(|it| !it.ends_with(MAY_SPARE)).collect()
}

/// The other nodes that it names, because the files differ there.
fn differing(old: &str, commands: &str, new: &str) -> Vec<String> {
    let all = warned(old, commands, new).into_iter().filter(|it| it.ends_with(MAY_SPARE));
    all.map(|it| it.split(':').next().unwrap().to_owned()).collect()
}

/// The warnings `WAIVED` of a migration, as `node: message`. Its plan must give the same, and its
/// facts must name as many debts.
fn warned(old: &str, commands: &str, new: &str) -> Vec<String> {
    let mut driver = after(old, commands);
    driver.library.next = Some(model(new));
    let planned = Command::Govern(ActOnInstance {
        operator: Operator { user: "root".into(), groups: vec![engine::ADMIN_GROUP.into()] },
        action: InstanceAction::Migrate(Migration { version: 2, mapping: Default::default() }),
        reason: Some("a new version".into()),
        expected_version: None,
        dry_run: true,
    });
    let Driver { model: file, library, instance, now, limits, .. } = &driver;
    let plan = engine::step(file, library, instance, &planned, *now, limits).expect("a plan");
    let Step { warnings, events, .. } = driver.migrate(model(new)).expect("it is migrated");
    assert_eq!(plan.warnings, warnings);
    let waived = warnings.into_iter().filter(|it| it.code == "WAIVED");
    let debts = events.iter().map(|event| match event {
        Event::Back(BackEvent::DebtsWaived(it)) => it.debts.len(),
        _ => 0,
    });
    assert_eq!(debts.sum::<usize>(), waived.clone().count());
    waived.map(|it| format!("{}: {}", it.node.expect("it names a node"), it.message)).collect()
}

#[test]
fn a_new_task_that_is_still_to_come_waives_nothing() {
    let new = ROW.replace("bob -> c", "bob -> cfo\nuser cfo who=cfo -> c");
    assert_eq!(warned(ROW, AT_B, &new), [""; 0]);
}

#[test]
fn a_task_that_was_still_to_come_is_named() {
    let new = ROW.replace("c\nuser c who=carl -> ", "");
    assert_eq!(waived(ROW, AT_B, &new), ["c: c was still to come, and is not asked any more"]);
}

#[test]
fn a_forgotten_decision_and_a_new_task_in_its_place_are_named() {
    let new = ROW.replace("-> a\nuser a who=ann", "-> law\nuser law who=lea");
    let told = [
        "a: the decision of ann at a is forgotten",
        "law: the instance has passed the place of law, which is not asked",
    ];
    assert_eq!(waived(ROW, AT_B, &new), told);
}

#[test]
fn a_task_that_moves_behind_the_instance_is_named_once_with_its_temporary_step() {
    let new = "start s -> a\nuser a who=ann -> c\nuser c who=carl -> b\nuser b who=bob -> e\nend e";
    let commands = format!("{AT_B}\ninsert before=c who=cfo user=bob");
    let told = [
        "c: c was still to come, and is not asked any more",
        "c: the temporary step of cfo at c is not reached any more",
    ];
    assert_eq!(waived(ROW, &commands, new), told);
}

#[test]
fn a_new_task_is_named_only_on_the_way_that_was_taken() {
    let old =
        "start s -> x\nxor x -> big [= amount > 100], b default\nuser big -> b\nuser b -> e\nend e";
    let start = "start by=ines $amount=5";
    let not_taken = old.replace(
        "x -> big [= amount > 100], b default",
        "x -> cfo [= amount > 100], b default\nuser cfo -> big",
    );
    assert_eq!(waived(old, start, &not_taken), [""; 0]);
    let taken = old.replace("b default", "cfo default\nuser cfo -> b");
    assert_eq!(waived(old, start, &taken).len(), 1);
    let lower = not_taken.replace("100", "1");
    assert_eq!(waived(old, start, &lower).len(), 2, "the new condition may lead to both");
}

#[test]
fn a_line_back_does_not_hide_a_passed_task() {
    let old =
        ROW.replace("carl -> e", "carl -> g\nxor g -> a [= decision = \"reject\"], e default");
    let new = old.replace("ann -> b", "ann -> law\nuser law who=lea -> b");
    let told = ["law: the instance has passed the place of law, which is not asked"];
    assert_eq!(waived(&old, AT_B, &new), told);
    let second_round = format!("{AT_B}\ncomplete b user=bob\ncomplete c user=carl decision=reject");
    assert_eq!(waived(&old, &second_round, &new), [""; 0], "it comes by there again");
}

#[test]
fn a_new_task_in_a_branch_that_waits_at_its_join_is_named() {
    let old = "start s -> f\nand f -> law, fin\nuser law -> seal\nuser seal -> j\nuser fin -> j\nand j -> e\nend e";
    let new = old.replace("law -> seal", "law -> cfo\nuser cfo -> seal");
    assert_eq!(waived(old, "start\ncomplete law\ncomplete seal", &new).len(), 1);
    assert_eq!(waived(old, "start\ncomplete fin", &new), [""; 0]);
}

#[test]
fn a_guard_is_named_if_the_new_version_lacks_what_has_left_it_out() {
    let rest = "user a who=cfo +guarded=amount -> b\nuser b who=bob -> e\nend e";
    let flagged = |id: &str| {
        let script = crate::computed_values::computes(id, "big", "amount > 1000");
        format!("start s -> {id}\n{script}\nflow {id} -> x\nxor x -> a [= big], b default\n{rest}")
    };
    let start = "start by=ines $amount=5";
    let told =
        ["a: the new version lacks what has left out a, so a change can't lead there any more"];
    assert_eq!(waived(&flagged("t"), start, &flagged("t")), [""; 0]);
    let renamed = waived(&flagged("t"), start, &flagged("renamed"));
    assert!(renamed[0].starts_with("t: ") && renamed[1].starts_with("renamed: "), "{renamed:?}");
    assert_eq!(renamed[2..], told);
    let skipped =
        format!("start s -> a\n{}", rest.replace("+guarded", "+autoSkip==amount~<~1000 +guarded"));
    let gated = format!("start s -> x\nxor x -> a [= amount > 1000], b default\n{rest}");
    assert_eq!(waived(&skipped, start, &gated), told);
    let labelled = flagged("t").replace("[= big]", "[= amount > 1000]");
    assert_eq!(waived(&labelled, start, &gated), [""; 0]);
}

#[test]
fn a_guard_is_named_if_the_new_version_lacks_what_has_cut_it_off() {
    let rest = "user a who=cfo +guarded=amount -> b\nuser b who=bob -> e\nend e";
    let told =
        ["a: the new version lacks what has left out a, so a change can't lead there any more"];
    let late = "start by=ines $amount=5\nwait 3600001";
    for (first, host) in [("start s -> a", "a"), ("start s -> m\nuser m -> a", "m")] {
        let plain = format!("{first}\n{rest}");
        let timed = format!("{plain}\nboundary t on={host} duration=PT1H -> b");
        assert_eq!(waived(&timed, late, &timed), [""; 0]);
        assert_eq!(waived(&timed, late, &plain), told, "{timed}");
    }
}

#[test]
fn a_new_threshold_waives_its_guard_only_if_the_request_is_above_it() {
    let above = |limit: u32| {
        format!(
            "start s -> x\nxor x -> cfo [= amount > {limit}], b default
            user cfo who=cfo +guarded=amount -> b\nuser b who=bob -> c\nuser c who=carl -> e\nend e"
        )
    };
    let start = "start by=ines $amount=100";
    assert_eq!(waived(&above(1000), start, &above(50)).len(), 1);
    for limit in [500, 2000] {
        assert_eq!(waived(&above(1000), start, &above(limit)), [""; 0]);
        for (amount, node) in [(limit, "c"), (limit + 1, "cfo")] {
            let mut driver = after(&above(1000), start);
            driver.migrate(model(&above(limit))).expect("it is migrated");
            act(&mut driver, &format!("complete b user=bob $amount={amount}"));
            assert_eq!(driver.nodes(), [node], "{amount} under {limit}");
        }
    }
}

fn after(process: &str, commands: &str) -> Driver {
    script::run(&format!("{process}\n---\n{commands}\n"), |_, _| {}).expect("it runs")
}

/// What the engine prints for a command.
fn act(driver: &mut Driver, command: &str) -> String {
    script::carry_out(driver, &Vec::from_iter(command.split(' '))).expect("it is a command")
}

#[test]
fn a_guarded_value_stays_if_the_new_version_has_the_decided_tasks_in_another_order() {
    let row = |first: &str, second: &str| {
        format!(
            "start s -> {first}\nuser {first} +guarded=amount -> {second}
            user {second} +guarded=amount -> c\nuser c -> e\nend e"
        )
    };
    let fork =
        "start s -> f\nand f -> g, h\nuser g +guarded=amount -> j\nuser h +guarded=amount -> j
        and j -> c\nuser c -> e\nend e";
    let at_c = "start by=ines $amount=100\ncomplete g\ncomplete h";
    assert_eq!(waived(&row("g", "h"), at_c, &row("g", "h")), [""; 0]);
    for new in [&row("h", "g"), fork] {
        assert_eq!(waived(&row("g", "h"), at_c, new).len(), 2, "{new}");
        let mut driver = after(&row("g", "h"), at_c);
        driver.migrate(model(new)).expect("it is migrated");
        assert!(act(&mut driver, "complete c $amount=900").contains("FIELD_NOT_ALLOWED"));
        act(&mut driver, "complete c");
        assert!(driver.instance.outcome().is_some());
    }
}

#[test]
fn a_change_stops_the_request_if_the_script_that_a_guard_rests_on_is_new() {
    let file = |id: &str| {
        let script = crate::computed_values::computes(id, "total", "amount * 2");
        format!(
            "start s -> {id}\n{script}\nflow {id} -> g\nuser g +guarded=total -> b\nuser b -> e\nend e"
        )
    };
    let mut driver = after(&file("t"), "start by=ines $amount=100\ncomplete g");
    driver.migrate(model(&file("renamed"))).expect("it is migrated");
    driver.may_stop = true;
    act(&mut driver, "complete b $amount=900");
    let codes = Vec::from_iter(driver.instance.incidents().values().map(|it| it.code));
    assert_eq!(codes, [engine::IncidentCode::NotEarned]);
}

#[test]
fn a_limit_that_the_instance_has_not_been_held_against_is_named() {
    let file = |id: &str| {
        format!(
            "start s -> {id}\nxor {id} -> r [= amount > 500], b default\nuser b -> e
            end e outcome=paid\nend r outcome=no rejected"
        )
    };
    let told = waived(&file("x"), "start $amount=100", &file("y"));
    assert!(matches!(&told[..], [it] if it.starts_with("y: ")), "{told:?}");
}

#[test]
fn a_task_that_is_asked_again_gets_the_people_whom_the_new_version_adds() {
    let file = |who: &str| {
        format!("start s -> g\nuser g who={who} +mode=all +guarded=amount -> b\nuser b -> e\nend e")
    };
    for back in ["complete b $amount=900", "return b to=g"] {
        let mut driver = after(&file("ann"), "start by=ines $amount=100\ncomplete g user=ann");
        driver.migrate(model(&file("ann,cfo"))).expect("it is migrated");
        act(&mut driver, back);
        act(&mut driver, "complete g user=ann");
        assert_eq!(driver.nodes(), ["g"], "{back}");
        act(&mut driver, "complete g user=cfo");
        assert_eq!(driver.nodes(), ["b"], "{back}");
    }
}

#[test]
fn a_task_that_has_begun_under_other_rules_is_named() {
    let file = |rules: &str| format!("start s -> v\nuser v {rules} -> b\nuser b -> e\nend e");
    let told = [format!("v: v {HAS_BEGUN}")];
    let (open, decided) = ("start by=ann $amount=1", "start by=ann $amount=1\ncomplete v user=ann");
    let again = format!("{decided}\nreturn b to=v");
    for (old, new) in [
        ("who=ann,bob", "who=ann,bob +mode=all"),
        ("who=ann,bob +mode=all", "who=ann,bob +mode=all +signatureFor=approve"),
        ("who=ann,bob", "who=ann,bob +onSelf=skip"),
        ("who=ann,bob", "who=ann,cfo"),
        ("assignee=ann", "assignee=cfo"),
        ("who=ann +guarded=amount", "who=ann"),
    ] {
        let points =
            if old.contains("all") { &[open, decided][..] } else { &[open, decided, &again] };
        for commands in points {
            assert_eq!(waived(&file(old), commands, &file(new)), told, "{new}: {commands}");
            let moved = format!("<!-- all positions move -->\n{}", file(old));
            assert_eq!(waived(&file(old), commands, &moved), [""; 0], "{old}: {commands}");
        }
    }
    assert_eq!(waived(&file("who=ann,bob +mode=all"), open, &file("who=ann,bob")), told);
    assert_eq!(waived(&file("who=ann"), decided, &file("who=ann +guarded=amount")), [""; 0]);
}

#[test]
fn a_step_that_has_computed_a_value_in_another_way_is_named() {
    let file = |first: &str, rest: &str| {
        format!("start s -> {first}\n{rest}\nuser g +guarded=total -> b\nuser b -> e\nend e")
    };
    let script = |formula: &str| {
        file(
            "k",
            &format!("{}\nflow k -> g", crate::computed_values::computes("k", "total", formula)),
        )
    };
    let (old, at_b) = (script("amount + freight"), "start $amount=100 $freight=1\ncomplete g");
    assert_eq!(waived(&old, at_b, &format!("<!-- all positions move -->\n{old}")), [""; 0]);
    for new in [script("amount"), file("k", "job k -> g")] {
        assert_eq!(waived(&old, at_b, &new), [format!("k: k {HAS_BEGUN}")], "{new}");
    }
    let told = ["k: the new version lacks k, so its result no longer follows a change"];
    assert_eq!(waived(&old, at_b, &file("g", "")), told);
}

#[test]
fn an_open_task_that_a_new_event_ends_at_once_is_named() {
    let new = format!("{ROW}\nboundary t on=b condition==~amount~<~1000 -> c");
    let told = ["b: b would have been asked about this request, and is not any more"];
    assert_eq!(waived(ROW, AT_B, &new), told);
    assert_eq!(waived(ROW, AT_B, &new.replace("1000", "1")), [""; 0]);
    assert_eq!(differing(ROW, AT_B, &new.replace("1000", "1")), ["b"]);
}

#[test]
fn rules_and_lines_ahead_that_may_spare_somebody_are_named() {
    let old =
        "start s -> a\nuser a -> f\nand f -> law, cfo\nuser law who=lea -> j\nuser cfo who=cfo -> j
        and j -> pay\njob pay pays=true -> e\nend e outcome=paid";
    let with = |from: &str, to: &str| old.replace(from, to);
    let and = |more: &str| format!("{old}\n{more}");
    let timed = |time: &str| and(&format!("boundary t on=a duration={time} -> pay"));
    let event = "sub v event {\nstart vs message=go -> ve\nend ve outcome=ve\n}";
    for (old, new, node) in [
        (old, with("who=cfo", "who=bob"), "cfo"),
        (old, with("who=cfo", "who=cfo +onReject=line"), "cfo"),
        (old, with("who=cfo", "who=cfo deadline=PT1H/pass"), "cfo"),
        (old, with("who=cfo", "who=cfo deadline=PT1H/escalate"), "cfo"),
        (old, with("who=cfo", "who=cfo back.strategy=last_submitter"), "cfo"),
        (old, and("policy merge=discriminator"), "cfo"),
        (old, with(" pays=true", ""), "pay"),
        (old, with("and j", "complex j after=activationCount~>=~1"), "cfo"),
        (old, with("a -> f", "a -> early\njob early pays=true -> f"), "a"),
        (
            old,
            with("a -> f", "a -> pay")
                .replace("true -> e", "true -> f")
                .replace("j -> pay", "j -> e"),
            "a",
        ),
        (old, and("boundary t on=a condition==~amount~<~1000 -> pay"), "a"),
        (old, and(event), "vs"),
        (old, and("boundary t on=a duration=PT1H keep -> deputy\nuser deputy -> pay"), "a"),
        (
            old,
            and("boundary t on=cfo duration=PT1H keep -> all\nend all terminate outcome=all"),
            "cfo",
        ),
        (old, and(&event.replace("go -> ve", "go keep -> p\njob p pays=true -> ve")), "vs"),
        (&timed("PT9H"), timed("PT1H"), "t"),
        (
            &with("who=cfo", "who=cfo +guarded=*"),
            with("who=cfo", "who=cfo +guarded=* +unguarded=amount"),
            "cfo",
        ),
    ] {
        let told = warned(old, "start $amount=5000", &new);
        assert!(told.iter().any(|it| it.starts_with(&format!("{node}: "))), "{new}: {told:?}");
    }
    for new in [
        with("j -> pay", "j -> mail\njob mail -> pay"),
        with("job pay", "job pay type=erp retries=9"),
        with("who=cfo", "who=cfo +guarded=amount deadline=PT1H/remind"),
        with("j -> pay", "j -> x\nxor x -> ceo [= amount > 1], pay default\nuser ceo -> pay"),
        and(
            "boundary t on=cfo duration=PT1H keep -> note\njob note -> noted\nend noted outcome=noted",
        ),
        and(&event.replace("go", "go keep")),
    ] {
        assert_eq!(warned(old, "start $amount=5000", &new), [""; 0], "{new}");
    }
}

#[test]
fn a_task_that_one_person_has_passed_after_a_migration_asks_all_the_next_time() {
    let file = |mode: &str| {
        format!("start s -> v\nuser v who=ann,bob +guarded=amount {mode} -> b\nuser b -> e\nend e")
    };
    let mut driver = after(&file(""), "start $amount=100\ncomplete v user=ann\nreturn b to=v");
    driver.migrate(model(&file("+mode=all"))).expect("it is migrated");
    for command in ["complete v user=ann", "complete b $amount=900", "complete v user=ann"] {
        act(&mut driver, command);
    }
    assert_eq!(driver.nodes(), ["v"]);
}

#[test]
fn a_node_that_has_rejected_is_not_skipped_on_the_way_back() {
    let file = |rules: &str| {
        format!(
            "start s -> g\nuser g {rules} -> x\nxor x -> a [= decision = \"reject\"], e default
            user a -> g\nend e"
        )
    };
    let mut driver = after(&file(""), "start $amount=100\ncomplete g decision=reject");
    let refused = driver.migrate(model(&file("+autoSkip==amount~<~500"))).expect_err("it stays");
    assert!(refused.to_string().contains("g has not approved"), "{refused}");
}

#[test]
fn a_request_that_its_values_would_have_refused_is_named() {
    let (first, ends) =
        ("start s -> a\nuser a ->", "end e outcome=paid\nend r outcome=no rejected");
    let file = |flag: &str| {
        format!("{first} b\nuser b -> x\nxor x -> r [= {flag} = false], e default\n{ends}")
    };
    let moved = format!("{first} x\nuser b -> e\nxor x -> r [= ok = false], b default\n{ends}");
    let told = "b: the request would have been refused behind b, and may be approved now";
    for new in [&file("fine"), &moved] {
        assert!(
            waived(&file("ok"), "start\ncomplete a $ok=false", new).contains(&told.into()),
            "{new}"
        );
        assert!(
            !waived(&file("ok"), "start\ncomplete a $ok=true", new).contains(&told.into()),
            "{new}"
        );
    }
    assert_eq!(waived(&file("ok"), "start\ncomplete a $ok=false", &file("ok")), [""; 0]);
}

#[test]
fn a_task_ahead_that_the_same_values_no_longer_lead_to_is_named() {
    let file = |condition: &str| {
        format!(
            "start s -> a\nuser a -> x\nxor x -> cfo [= {condition}], e default\nuser cfo -> e\nend e"
        )
    };
    let (old, told) = (
        file("amount > 1000"),
        ["cfo: cfo would have been asked about this request, and is not any more"],
    );
    for new in ["amount > 5000", "sum = 2000"] {
        assert_eq!(waived(&old, "start $amount=2000", &file(new)), told);
        assert_eq!(waived(&old, "start $amount=10", &file(new)), [""; 0]);
    }
    assert_eq!(waived(&old, "start $amount=2000", &file("amount > 1500")), [""; 0]);
}

#[test]
fn a_passed_step_whose_result_the_request_lacks_is_named() {
    let script = |name: &str| {
        let script = crate::computed_values::computes("t", name, "amount > 1000");
        format!(
            "start s -> t\n{script}\nflow t -> a\nuser a -> x\nxor x -> cfo [= {name} = true], e default
            user cfo +guarded=amount -> e\nend e"
        )
    };
    let told = waived(&script("big"), "start $amount=10", &script("large"));
    assert!(matches!(&told[..], [it] if it.starts_with("t: ")), "{told:?}");
    let worker = |id: &str| {
        format!(
            "start s -> {id}\njob {id} -> a\nuser a -> x\nxor x -> cfo [= over = true], e default
            user cfo -> e\nend e"
        )
    };
    let told = waived(&worker("w"), "start\ncomplete-job w $over=false", &worker("check"));
    assert!(matches!(&told[..], [it] if it.starts_with("check: ")), "{told:?}");
}

#[test]
fn an_open_task_that_the_payment_no_longer_waits_for_is_named() {
    let old = "start s -> f\nor f -> law, cfo\nuser law -> j\nor j -> pay\njob pay -> e\nuser cfo -> j\nend e";
    let beside = old.replace("cfo -> j", "cfo -> e");
    assert_eq!(waived(old, "start", old), [""; 0]);
    assert_eq!(
        waived(old, "start", &beside),
        ["cfo: a part of the flow goes on without waiting for cfo"]
    );
}

#[test]
fn changed_lines_are_named_if_the_way_ahead_does_not_get_to_them() {
    let file = |first: &str, limit: u32, most: u32| {
        format!(
            "start s -> w\njob w retries=1 -> y\n{first}
            xor x -> r [= amount > {most}], cfo [= amount > {limit}], e default
            user cfo -> e\nend e outcome=paid\nend r outcome=no rejected"
        )
    };
    let (plain, budget) = ("xor y -> x", "xor y -> x [= enough = true], r default");
    let start = "start $amount=5000";
    let (suspended, failed) = (
        format!("{start}\nsuspend user=root groups=admin reason=audit"),
        format!("{start}\nfail-job w"),
    );
    for (first, commands) in [(plain, &*suspended), (plain, &failed), (budget, start)] {
        let old = file(first, 1000, 9000);
        assert_eq!(warned(&old, commands, &old), [""; 0], "{commands}");
        assert_eq!(differing(&old, commands, &file(first, 6000, 9000)), ["x"], "{commands}");
        assert_eq!(differing(&file(first, 1000, 4000), commands, &old), ["x"], "{commands}");
    }
}

#[test]
fn lines_that_only_a_refusal_or_a_second_round_would_take_are_named() {
    let ends = "end e outcome=paid\nend r outcome=no rejected";
    let read = |word: &str| {
        format!(
            "start s -> law\nuser law -> fin\nuser fin -> x
            xor x -> e [= decisions.law = \"approve\" {word} decisions.fin = \"approve\"], r default\n{ends}"
        )
    };
    assert_eq!(differing(&read("and"), "start", &read("or")), ["x"]);
    let unread = "start s -> law\nuser law -> fin\nuser fin -> e\nend e outcome=paid";
    assert!(differing(unread, "start", &read("or")).contains(&"fin".to_owned()));
    let above = |limit: u32, rules: &str| {
        format!(
            "start s -> x\nxor x -> cfo [= amount > {limit}], b default
            user cfo {rules} -> b\nuser b -> e\nend e"
        )
    };
    assert_eq!(differing(&above(50, ""), "start $amount=100", &above(5000, "")), ["x"]);
    assert_eq!(differing(&above(50, "who=cfo"), "start $amount=1", &above(50, "who=bob")), ["cfo"]);
}

/// Why the request stays in the old version after this word of `a`. None if it is migrated.
fn why_it_stays(old: &str, word: &str, new: &str) -> Option<String> {
    let ends = "user b who=bob -> x2\njob pay -> e\nend e outcome=paid\nend r outcome=no rejected";
    let file = |part: &str| format!("start s -> a\n{part}\n{ends}");
    let commands = format!("start by=ines $amount=5\ncomplete a user=ann decision={word}");
    after(&file(old), &commands).migrate(model(&file(new))).err().map(|it| it.to_string())
}

#[test]
fn a_task_on_the_way_to_a_rejected_end_does_not_move_onto_the_way_that_pays() {
    for rules in ["", "+onReject=line"] {
        let a = format!("user a who=ann {rules} -> x");
        let old = format!("{a}\nxor x -> b [= decision = \"reject\"], pay default\nxor x2 -> r");
        let new = format!("{a}\nxor x -> r [= decision = \"reject\"], b default\nxor x2 -> pay");
        let why = why_it_stays(&old, "reject", &new).expect("it stays");
        assert!(why.contains("b leads only to a rejected end"), "{why}");
        assert_eq!(why_it_stays(&old, "reject", &old), None);
    }
}

#[test]
fn a_word_that_a_line_is_still_to_read_keeps_its_meaning() {
    let file = |rules: &str, condition: &str| {
        format!("user a who=ann {rules} -> b\nxor x2 -> r [= {condition}], pay default")
    };
    let (rejects, holds) = ("decisions.a = \"reject\"", "decisions.a = \"hold\"");
    let never = "amount > 9000";
    for (word, old, new) in [
        ("reject", file("", rejects), file("+onReject=line", never)),
        ("reject", file("+onReject=line", rejects), file("+onReject=line", never)),
        ("hold", file("+words=hold", holds), file("", never)),
        ("hold", file("+words=hold", holds), file("+words=hold", never)),
        ("hold", file("", holds), file("", &holds.replace("hold", "wait"))),
    ] {
        let why = why_it_stays(&old, word, &new).expect("it stays");
        assert!(why.contains("a has not approved"), "{why}");
        assert_eq!(why_it_stays(&old, word, &old), None);
        assert_eq!(why_it_stays(&old, "approve", &new), None);
    }
}

#[test]
fn an_undone_refusal_at_a_task_that_is_gone_is_named() {
    let old = ROW.replace("who=bob", "who=bob +onReject=initiator");
    let new = old.replace("-> b\nuser b", "-> law\nuser law");
    let told = waived(&old, &format!("{AT_B}\ncomplete b user=bob decision=reject"), &new);
    assert!(told.contains(&"b: the refusal at b is forgotten".to_owned()), "{told:?}");
}
