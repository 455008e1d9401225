//! The rules of a request hold whatever the diagram, a return or an administrator does.

mod people;
mod moves;
mod steps;
mod calls;
mod deployment;

pub(crate) use calls::paid_by_a_call;

use crate::support::{Driver, model, rules, script};

const CFO: &str = "rule id=cfo kind=approval when=amount~>~50000 roles=CFO";
const PAY: &str = "job pay -> e\nend e";
const ADMIN: &str = "user=root groups=admin reason=so";
const STAFF: &str = "person fay roles=CFO; person lia groups=law; person ann; person bob; person zed; \
    person ines; person cas groups=cash; person cy groups=cash";

/// A request of 90,000 by ines, before its start.
fn before_start(file: &str) -> Driver {
    let mut driver = Driver::new(model(file));
    run(&mut driver, STAFF);
    driver
}

fn started(file: &str) -> Driver {
    let mut driver = before_start(file);
    run(&mut driver, "start by=ines $amount=90000");
    driver
}

/// Carries out commands, and says where the request is. Only the last may be refused; then its code comes first.
fn run(driver: &mut Driver, commands: &str) -> String {
    let mut printed = String::new();
    for line in commands.split("; ") {
        assert!(!printed.starts_with('!'), "before {line}: {printed}");
        let incident = driver.instance.incidents().keys().next().map_or(0, |it| it.0);
        let line = line.replace("ADMIN", ADMIN).replace("INCIDENT", &format!("#{incident}"));
        printed = script::carry_out(driver, &Vec::from_iter(line.split_whitespace())).unwrap();
    }
    let refusal = printed.strip_prefix("! ").and_then(|it| it.split_once(':'));
    refusal.map_or(String::new(), |it| format!("{} ", it.0)) + &place(driver)
}

/// The outcome, or the rules that stop it, or its nodes.
fn place(driver: &Driver) -> String {
    let stops = driver.instance.incidents().values().map(|it| {
        let node = &driver.model.definition().element(it.element).id;
        let found: Vec<String> = driver.instance.rules_stopping(node).map(rules::result).collect();
        format!("{node}: {}", if found.is_empty() { it.message.clone() } else { found.join(", ") })
    });
    let stops: Vec<String> = stops.collect();
    match driver.instance.outcome() {
        Some(it) => it.class.as_str().to_owned(),
        None if stops.is_empty() => driver.nodes().join(", "),
        None => stops.join("; "),
    }
}

/// Each case is commands after the start, and where they lead.
fn cases(file: &str, all: &[(&str, &str)]) {
    for (commands, wanted) in all {
        assert_eq!(run(&mut started(file), commands), *wanted, "{commands}\n{file}");
    }
}

/// The results of the newest check.
fn last_check(driver: &Driver) -> Vec<String> {
    driver.instance.rule_checks().next_back().unwrap().results.iter().map(rules::result).collect()
}

#[test]
fn the_five_sentences_hold_for_a_sound_request_and_the_end_records_them() {
    let mut driver = started(&format!(
        "{CFO}\nrule id=own kind=not_initiator\nrule id=two kind=different_people
        rule id=duties kind=approver_does_not_pay\nrule id=law kind=approval_before_payment groups=law
        rule id=huge kind=approval when=amount~>~1000000 people=zed
        start s -> a\nuser a assignee=lia -> b\nuser b assignee=fay -> pay\nuser pay groups=cash pays=true -> e\nend e"
    ));
    let commands = "complete a user=lia; complete b user=fay; complete pay user=cas groups=cash";
    assert_eq!(run(&mut driver, commands), "completed");
    let wanted = [
        "cfo held +fay",
        "own held +lia +fay",
        "two held +lia +fay",
        "duties held +lia +fay",
        "law held +lia",
        "huge not_applicable",
    ];
    assert_eq!(last_check(&driver), wanted);
    assert!(driver.instance.rule_checks().next_back().unwrap().is_end);
}

#[test]
fn a_request_without_rules_has_no_fact_about_them() {
    let mut driver = started(&format!("start s -> a\nuser a assignee=ann -> pay\n{PAY}"));
    assert_eq!(run(&mut driver, "complete a user=ann; complete-job pay"), "completed");
    assert!(driver.events.iter().all(|it| it.level() == 1));
}

#[test]
fn a_condition_that_is_neither_true_nor_false_stops_the_request() {
    let file = format!("{CFO}\nstart s -> a\nuser a assignee=ann -> e\nend e");
    cases(
        &file,
        &[
            ("complete a user=ann $amount=50000", "completed"),
            ("complete a user=ann $amount=50000.01", "e: cfo broken"),
            ("complete a user=ann $amount=null", "e: cfo unknown"),
            ("complete a user=ann $amount=\"7\"", "e: cfo unknown"),
            ("complete a user=ann $amount=null; resolve INCIDENT $amount=7", "completed"),
        ],
    );
    let misspelt = file.replace("amount~>~50000", "contry~=~\"US\"");
    cases(&misspelt, &[("complete a user=ann $country=US", "e: cfo unknown")]);
}

#[test]
fn a_rule_follows_a_renamed_copy() {
    let file = |inside: &str, behind: &str| {
        format!(
            "{CFO}\nstart s -> p\nsub p -> {behind} {{\n<extensionElements><zeebe:ioMapping>\
             <zeebe:input source=\"=amount\" target=\"sum\"/>\
             <zeebe:output source=\"=sum\" target=\"amount\"/></zeebe:ioMapping></extensionElements>\n\
             start ps -> a\nuser a users=fay,ann -> {inside}\nend pe\n}}\n{PAY}"
        )
    };
    let mut driver = before_start(&file("early\njob early -> pe", "pay"));
    let raised = "start by=ines $amount=100; complete a user=ann $sum=90000";
    assert_eq!(run(&mut driver, raised), "early: cfo broken");
    assert_eq!(run(&mut started(&file("pe", "pay")), "complete a user=fay $sum=80000"), "pay");
}

#[test]
fn the_initiator_approves_neither_by_adding_somebody_nor_by_a_skip() {
    let file =
        |tasks: &str| format!("rule id=own kind=not_initiator\nstart s -> a\n{tasks}\n{PAY}");
    let added = "add a user=ines who=bob at=before; complete a user=bob; complete a user=ann";
    assert_eq!(
        run(&mut started(&file("user a who=ines,ann -> pay")), added),
        "pay: own broken +ann -bob"
    );
    assert_eq!(
        place(&started(&file("user a who=ines +onSelf=skip -> pay"))),
        "pay: own broken -ines"
    );
    let with_ann = file("user a who=ines +onSelf=skip -> b\nuser b who=ann -> pay");
    assert_eq!(run(&mut started(&with_ann), "complete b user=ann"), "pay");
    let with_mail = file("user a who=ines +onSelf=skip -> m\njob m -> b\nuser b who=ann -> pay");
    assert_eq!(place(&started(&with_mail)), "m");
    let chosen = "reassign a to=bob user=ines groups=admin reason=so; complete a user=bob";
    assert_eq!(run(&mut started(&file("user a who=ann -> pay")), chosen), "pay: own broken -bob");
}

#[test]
fn closing_a_task_does_not_take_back_a_refusal() {
    let file = format!(
        "{CFO}\nstart s -> a\nuser a who=fay +onReject=line -> b\nuser b who=fay -> pay\n{PAY}"
    );
    cases(
        &file,
        &[
            ("complete a user=fay decision=reject; complete b user=fay", "pay: cfo broken"),
            ("complete a user=fay decision=reject; complete b user=fay decision=approve", "pay"),
        ],
    );
}

#[test]
fn a_refusal_ends_the_approval_of_a_stand_in() {
    let file = format!(
        "{CFO} standIns=true\nstart s -> a\nuser a who=fay -> b\nuser b who=fay +onReject=line -> pay\n{PAY}"
    );
    let mut driver = before_start(&file);
    run(
        &mut driver,
        "person fay roles=CFO away=ann:0:1000; start by=ines $amount=90000; wait 2000; complete a user=ann",
    );
    assert_eq!(run(&mut driver, "complete b user=fay decision=reject"), "pay: cfo broken");
}

#[test]
fn a_deadline_passes_no_payment_that_a_rule_stops() {
    let file = "rule id=two kind=approver_does_not_pay\nstart s -> a\nuser a who=ann -> p\n\
                user p who=ann pays=true deadline=PT1H/pass -> e\nend e";
    let stops = run(&mut started(file), "complete a user=ann; wait 3600001");
    assert!(stops.starts_with("p: two broken"), "{stops}");
}

#[test]
fn others_do_not_bring_back_the_approval_of_somebody_who_has_refused() {
    let file = format!(
        "{CFO}\nstart s -> a\nuser a who=fay -> m\nuser m who=bob -> r\nuser r who=fay,ann -> x\n\
         xor x -> m [= decision = \"reject\"], pay default\n{PAY}"
    );
    let again = "complete a user=fay; complete m user=bob; complete r user=fay decision=reject; \
                 complete m user=bob";
    cases(&file, &[(&format!("{again}; complete r user=fay"), "pay")]);
    cases(&file, &[(&format!("{again}; complete r user=ann"), "pay: cfo broken")]);
}
