//! Which work waits for a rule.

use super::{CFO, PAY, before_start, cases, last_check, place, run, started};

const COMPANY: &str = "company id=cfo kind=approval when=amount~>~50000 roles=CFO";

#[test]
fn work_that_goes_out_waits_unless_it_is_said_to_be_free() {
    let file = |rule: &str, first: &str| {
        format!("{rule}\nstart s -> b\n{first} -> a\nuser a who=fay -> e\nend e")
    };
    for (rule, first, wanted) in [
        (CFO.to_owned(), "job b", "b: cfo broken"),
        (CFO.to_owned(), "throw b message=paid", "b: cfo broken"),
        (CFO.to_owned(), "eval b do==1", "a"),
        (CFO.to_owned(), "job b pays=false", "b"),
        (format!("{CFO} free=budget"), "job b type=budget", "b"),
        (format!("{CFO} free=b"), "job b type=pay", "b: cfo broken"),
        (format!("{CFO} payments=pay"), "job b type=pay pays=false", "b: cfo broken"),
        (CFO.to_owned(), "user b who=cas", "b"),
        (CFO.to_owned(), "user b who=cas pays=true", "b: cfo broken"),
    ] {
        assert_eq!(place(&started(&file(&rule, first))), wanted, "{rule} {first}");
    }
    // A file can't free its work from a rule of the company.
    for (rule, wanted) in
        [(COMPANY.to_owned(), "b: cfo broken"), (format!("{COMPANY} free=budget"), "b")]
    {
        let mut driver = before_start(&file("", "job b type=budget pays=false"));
        assert_eq!(run(&mut driver, &format!("{rule}; start by=ines $amount=90000")), wanted);
    }
}

#[test]
fn a_failed_attempt_leaves_the_next_no_other_value_than_a_rule_has_read() {
    let mut driver = before_start(&format!("{CFO}\nstart s -> pay\n{PAY}"));
    run(&mut driver, "start by=ines $amount=100; fail-job pay $amount=90000 $tried=1");
    let jobs = driver.instance.activities().keys().filter_map(|it| driver.instance.job(*it));
    let own = Vec::from_iter(jobs.flat_map(|it| it.own.keys()).map(ToString::to_string));
    assert_eq!(own, ["tried"]);
}

#[test]
fn a_rule_of_the_company_leaves_a_process_alone_that_neither_has_its_variable_nor_pays() {
    let leave = "start s -> mail\njob mail -> e\nend e";
    let pays = leave.replace("job mail", "job mail pays=true");
    for (file, rule, variables, wanted) in [
        (leave, "", "$days=3", "mail"),
        (leave, "", "$amount=90000", "mail: cfo broken"),
        (leave, " except=test", "$amount=90000", "mail"),
        (leave, " processes=other", "$amount=90000", "mail"),
        (leave, " processes=test", "$days=3", "mail: cfo unknown"),
        (&pays, "", "$total=90000", "mail: cfo unknown"),
    ] {
        let commands = format!("{COMPANY}{rule}; start by=ines {variables}");
        assert_eq!(run(&mut before_start(file), &commands), wanted, "{commands}");
    }
}

#[test]
fn a_payment_beside_law_goes_on_by_itself_and_a_request_that_pays_nothing_needs_no_law() {
    let law = "rule id=law kind=approval_before_payment groups=law";
    let file = format!(
        "{law}\nstart s -> f\nand f -> pay, a\njob pay -> j\nuser a who=lia -> j\nand j -> e\nend e"
    );
    let mut driver = started(&file);
    assert_eq!(place(&driver), "pay: law broken");
    assert_eq!(run(&mut driver, "complete a user=lia; complete-job pay"), "completed");
    let driver = started(&format!("{law}\nstart s -> e\nend e"));
    assert_eq!(
        (place(&driver), last_check(&driver)),
        ("completed".into(), vec!["law not_applicable".into()])
    );
}

#[test]
fn a_way_that_is_drawn_for_a_refusal_stays_free() {
    let file = |refused: &str| {
        format!(
            "{CFO}\nstart s -> a\nuser a who=fay -> x\nxor x -> mail [= decision = \"reject\"], pay default\n{refused}\n{PAY}"
        )
    };
    let reject = "complete a user=fay decision=reject";
    for (refused, wanted) in [
        ("job mail -> no\nend no outcome=no rejected", "rejected"),
        ("job mail -> over\nend over outcome=over", "completed"),
        ("job mail -> a", "a"),
        // The end of an approval is never drawn for a refusal.
        ("job mail -> e", "e: cfo broken"),
    ] {
        let file = file(refused).replace("end e", "end e outcome=e");
        cases(&file, &[(&format!("{reject}; complete-job mail"), wanted)]);
    }
    let pays = file("job mail pays=true -> no\nend no outcome=no rejected")
        .replace("end e", "end e outcome=e");
    cases(&pays, &[(reject, "mail: cfo broken")]);
}

#[test]
fn a_step_that_sees_another_value_than_the_request_needs_an_approval_of_both() {
    let pay = "<serviceTask id=\"pay\" quorate:jobType=\"pay\"><extensionElements><zeebe:ioMapping>\
        <zeebe:input source=\"= amount * FACTOR\" target=\"amount\"/></zeebe:ioMapping></extensionElements></serviceTask>";
    let file = |factor| {
        format!(
            "{CFO}\nstart s -> a\nuser a users=fay,ann -> pay\n{}\nflow pay -> e\nend e",
            pay.replace("FACTOR", factor)
        )
    };
    cases(
        &file("10"),
        &[
            ("complete a user=fay", "pay: cfo broken"),
            ("complete a user=ann $amount=9000", "pay: cfo broken"),
        ],
    );
    cases(
        &file("0.1"),
        &[("complete a user=fay", "pay"), ("complete a user=ann", "pay: cfo broken")],
    );
}

#[test]
fn a_listener_that_a_rule_calls_a_payment_waits() {
    let file = |moment: &str| {
        format!(
            "start s -> z\nuser z who=zed -> a\n<userTask id=\"a\" quorate:candidateUsers=\"ann,fay\"><extensionElements>\
            <camunda:executionListener event=\"{moment}\" class=\"Pay\"/></extensionElements></userTask>\nflow a -> e\nend e"
        )
    };
    let rule = format!("{COMPANY} payments=class:Pay");
    let stopped = "a: cfo broken";
    for (moment, commands, wanted) in [
        ("start", "RULE; complete z user=zed", stopped),
        ("start", "complete z user=zed; RULE; activate a", stopped),
        (
            "start",
            "RULE; complete z user=zed; set $amount=5; complete-job a; complete a user=ann",
            "completed",
        ),
        ("end", "RULE; complete z user=zed; complete a user=ann", stopped),
        ("end", "RULE; complete z user=zed; complete a user=ann; resolve INCIDENT", stopped),
        (
            "end",
            "RULE; complete z user=zed; complete a user=ann; set $amount=5; complete-job a",
            "completed",
        ),
        ("end", "RULE; complete z user=zed; complete a user=fay; complete-job a", "completed"),
        ("end", "RULE; complete z user=zed; complete a user=fay; set $amount=95000", stopped),
        (
            "end",
            "RULE; complete z user=zed; complete a user=fay; set $amount=95000; set $amount=90000; complete-job a",
            "completed",
        ),
    ] {
        cases(&file(moment), &[(&commands.replace("RULE", &rule), wanted)]);
    }
}

#[test]
fn a_payment_is_known_by_a_computed_job_type_and_by_its_endpoint() {
    let computed = "start s -> b\njob b type==kind -> e\nend e";
    let refused = computed.replace("end e", "end e outcome=no rejected");
    for (file, variables, wanted) in [
        (computed, "$kind=erp $total=90000", "b: cfo unknown"),
        (computed, "$kind=mail $total=90000; complete-job b", "completed"),
        (&refused, "$kind=erp $amount=90000", "b: cfo broken"),
        (&refused.replace("=kind", "endpoint:erp"), "$amount=90000", "b: cfo broken"),
    ] {
        let commands = format!("{COMPANY} payments=erp; start by=ines {variables}");
        assert_eq!(run(&mut before_start(file), &commands), wanted, "{commands}\n{file}");
    }
}

#[test]
fn the_old_result_of_a_script_frees_no_request() {
    let file = format!(
        "rule id=cfo kind=approval when=gross~>~50000 roles=CFO\nstart s -> k\n{}\nuser a who=ann -> pay\n{PAY}",
        crate::guarded_results::script("k", "gross", "amount * 2", "a")
    );
    for (amount, wanted) in [(200, "pay"), (90_000, "pay: cfo broken")] {
        let mut driver = before_start(&file);
        let acts = format!("start by=ines $amount=100; complete a user=ann $amount={amount}");
        assert_eq!(run(&mut driver, &acts), wanted);
        if wanted != "pay" {
            let asked = "insert before=pay who=fay ADMIN; complete pay user=fay";
            assert_eq!(run(&mut driver, asked), "pay");
        }
    }
}
