//! What scripts compute from a decision or from a guarded value is followed to the choices that read it.

use crate::support::{Driver, model, script};

/// A script `id` that sets a variable.
pub(crate) fn computes(id: &str, name: &str, expression: &str) -> String {
    let expression = expression.replace('"', "&quot;").replace('<', "&lt;");
    format!(
        "<scriptTask id=\"{id}\"><extensionElements><zeebe:script expression=\"= {expression}\" \
         resultVariable=\"{name}\"/></extensionElements></scriptTask>"
    )
}

/// The class of the outcome after these commands, or where the instance is.
fn state_after(process: &str, commands: &str) -> String {
    let mut driver = Driver::new(model(process));
    for line in commands.split("; ") {
        let words: Vec<&str> = line.split_whitespace().collect();
        let printed = script::carry_out(&mut driver, &words).unwrap();
        assert!(!printed.starts_with('!'), "{line}: {printed}");
    }
    let outcome = driver.instance.outcome().map(|it| it.class.as_str().to_owned());
    outcome.unwrap_or_else(|| driver.nodes().join(", "))
}

#[test]
fn a_line_reads_a_refusal_only_if_the_computed_value_tells_it_from_an_approval() {
    for (expression, condition, wanted) in [
        ("decision", "flag = \"reject\"", "other"),
        ("decisions.a", "flag != \"approve\"", "other"),
        ("decision = \"reject\"", "flag", "other"),
        ("decision = \"reject\" and amount < 1000", "flag", "other"),
        ("decision = \"approve\"", "flag", "pay"),
        ("decision", "flag = \"urgent\"", "rejected"),
        ("decisions.a = \"urgent\"", "flag", "rejected"),
        ("decision = \"reject\" and amount > 1000", "flag", "rejected"),
        ("decision = \"reject\"", "flag and amount > 1000", "rejected"),
        ("decision = \"approve\"", "flag and amount < 1000", "rejected"),
    ] {
        let process = format!(
            "start s -> a\nuser a -> k\n{}\nflow k -> g\nxor g -> other [= {condition}], pay default
            user other -> e\njob pay -> e\nend e",
            computes("k", "flag", expression)
        );
        let state = state_after(&process, "start $amount=100; complete a decision=reject");
        assert_eq!(state, wanted, "{expression}; {condition}");
    }
}

#[test]
fn a_refusal_is_followed_through_several_scripts() {
    for (word, wanted) in [("reject", "other"), ("urgent", "rejected")] {
        let process = format!(
            "start s -> a\nuser a -> k\n{}\nflow k -> l\n{}\nflow l -> g
            xor g -> other [= flag], pay default\nuser other -> e\njob pay -> e\nend e",
            computes("k", "word", "decision"),
            computes("l", "flag", &format!("word = \"{word}\""))
        );
        assert_eq!(state_after(&process, "start; complete a decision=reject"), wanted);
    }
}

#[test]
fn a_skip_by_a_computed_value_holds_only_while_its_source_does() {
    let process = format!(
        "start s -> k\n{}\nflow k -> a\nuser a who=cfo +guarded=amount +autoSkip==~small -> b
        user b assignee=bob -> pay\njob pay -> e\nend e",
        computes("k", "small", "amount < 1000")
    );
    for (amount, wanted) in [(200, "pay"), (90_000, "a")] {
        let commands = format!("start $amount=100; complete b user=bob $amount={amount}");
        assert_eq!(state_after(&process, &commands), wanted);
    }
}

#[test]
fn people_from_a_computed_value_are_chosen_anew() {
    let process = format!(
        "start s -> k\n{}\nflow k -> b\nuser b assignee=bob -> a
        user a assignee==~approver +guarded=amount -> pay\njob pay -> e\nend e",
        computes("k", "approver", "if amount < 1000 then \"lea\" else \"cfo\"")
    );
    for (commands, wanted) in [
        ("complete b user=bob $amount=200; complete a user=lea", "pay"),
        ("complete b user=bob; complete a user=lea $amount=90000", "b"),
        ("complete b user=bob $amount=90000; complete b user=bob; complete a user=cfo", "pay"),
    ] {
        assert_eq!(state_after(&process, &format!("start $amount=100; {commands}")), wanted);
    }
}

#[test]
fn a_flag_that_does_not_hold_the_refusal_any_more_has_not_told_of_it() {
    let lines = "xor g -> pay [= ok], other default\nuser other -> e\njob pay -> e\nend e";
    let with_worker = format!(
        "start s -> a\nuser a -> k\n{}\nflow k -> j\njob j -> g\n{lines}",
        computes("k", "ok", "decision = \"approve\"")
    );
    for (written, wanted) in [("", "other"), ("$ok=true", "rejected")] {
        let commands = format!("start; complete a decision=reject; complete-job j {written}");
        assert_eq!(state_after(&with_worker, &commands), wanted);
    }
    let counting = format!(
        "start s -> a\nuser a -> k\n{}\nflow k -> g\nxor g -> other [= n > 2], pay default
        user other -> e\njob pay -> e\nend e",
        computes("k", "n", "if decision = \"reject\" then n + 1 else n")
    );
    for (count, wanted) in [(0, "rejected"), (2, "other")] {
        let commands = format!("start $n={count}; complete a decision=reject");
        assert_eq!(state_after(&counting, &commands), wanted);
    }
}

#[test]
fn a_line_on_a_calculated_field_does_not_leave_out_who_guards_its_source() {
    let process = "<extensionElements><fields xmlns='https://quorate.dev/form'>\
        <field name='amount' type='number'/><field name='big' type='yesno' calculate='= amount &gt; 1000'/>\
        </fields></extensionElements>
        start s -> g\nxor g -> a [= big], b default\nuser a who=cfo +guarded=amount -> b
        user b assignee=bob -> pay\njob pay -> e\nend e";
    for (amount, wanted) in [(200, "pay"), (90_000, "a")] {
        let commands = format!("start $amount=100; complete b user=bob $amount={amount}");
        assert_eq!(state_after(process, &commands), wanted);
    }
}

/// True if the last check has stopped the request after these commands.
fn stops(process: &str, commands: &str) -> bool {
    let mut driver = Driver::new(model(&format!("{process}\njob pay pays=true -> e\nend e")));
    driver.may_stop = true;
    for line in commands.split("; ") {
        let printed = script::carry_out(&mut driver, &Vec::from_iter(line.split(' '))).unwrap();
        assert!(!printed.starts_with('!'), "{line}: {printed}");
    }
    assert_eq!(driver.nodes(), ["pay"], "{process}");
    driver.instance.incidents().values().any(|it| it.code == engine::IncidentCode::NotEarned)
}

#[test]
fn a_script_that_overwrites_a_source_outdates_what_was_decided_on_its_results() {
    let gated = "xor x -> a [= total > 1000], b default\nuser a +guarded=amount -> b";
    for (choice, first) in [
        (gated, ""),
        ("user x +guarded=total -> b", "complete x; "),
        ("user x +guarded=amount +autoSkip==total<1000 -> b", ""),
    ] {
        for (formula, is_stopped) in [("final", true), ("amount*100", true), ("amount", false)] {
            let process = format!(
                "start s -> k\neval k do==amount*2 result=total -> x\n{choice}
                user b -> up\neval up do=={formula} result=amount -> pay"
            );
            let commands = format!("start $amount=100; {first}complete b $final=9000");
            assert_eq!(stops(&process, &commands), is_stopped, "{process}");
        }
    }
    let late = "start s -> k\neval k do==amount*2 result=total -> b\nuser b -> up
        eval up do==final result=amount -> x\nxor x -> a [= total > 1000], pay default
        user a +guarded=amount -> pay";
    assert!(stops(late, "start $amount=100; complete b $final=9000"));
}

#[test]
fn a_script_may_go_on_with_a_computation_before_anything_is_decided_on_it() {
    let process = "start s -> draft\nuser draft -> k\neval k do==total*0.1 result=tax -> clerk
        user clerk -> up\neval up do==total+tax result=total -> a\nuser a +guarded=tax,total -> pay";
    assert!(!stops(
        process,
        "start $total=1; complete draft $total=100; complete clerk; complete a"
    ));
}
