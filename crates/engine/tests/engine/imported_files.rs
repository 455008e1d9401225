//! Files of other engines run as they do there.

use crate::owed_people::{after, says};

const HOUSE: &str = "department house leader=ceo; department sales parent=house leader=sam; \
    department team parent=sales leader=tina; person ceo; person sam; person tina dept=team leader=mia; \
    person mia; person ines dept=team leader=mia";

fn task(attributes: &str, inside: &str) -> String {
    format!("start s -> a\n<userTask id='a' {attributes}>{inside}</userTask>\nflow a -> e\nend e")
}

fn heads(strategy: u32, level: u32, more: &str) -> String {
    let people =
        format!("flowable:candidateStrategy='{strategy}' flowable:candidateParam='{level}'");
    task(&format!("{people} flowable:assignEmptyHandlerType='1' {more}"), "")
}

#[test]
fn yudao_asks_the_heads_of_departments() {
    for (level, head) in [(1, "tina"), (2, "sam"), (3, "ceo"), (9, "ceo")] {
        let acts = format!("{HOUSE}; start by=ines; complete a user={head}");
        says(&after(&heads(37, level, ""), &acts), "finished Completed");
    }
    let chain = heads(38, 9, "flowable:approveMethod='4'");
    let acts = format!("{HOUSE}; start by=ines; complete a user=tina; complete a user=sam");
    says(&after(&chain, &acts), "= a");
    says(&after(&chain, &format!("{acts}; complete a user=ceo")), "finished Completed");
}

#[test]
fn the_head_above_decides_for_a_head_who_has_left_or_has_started() {
    let acts = format!("{HOUSE}; person tina off; start by=ines; complete a user=sam");
    says(&after(&heads(37, 1, ""), &acts), "finished Completed");
    let own = heads(37, 1, "flowable:assignStartUserHandlerType='3'");
    let acts = format!("{HOUSE}; start by=tina; complete a user=sam");
    says(&after(&own, &acts), "finished Completed");
}

#[test]
fn nobody_passes_for_want_of_a_department() {
    let printed = after(&heads(37, 1, ""), &format!("{HOUSE}; start by=mia"));
    says(&printed, "NO_PARTICIPANT");
    says(&printed, "the department of mia");
}

#[test]
fn a_task_that_a_designer_marks_is_the_initiators() {
    let mark = "<extensionElements><m:activiti-idm-initiator xmlns:m='http://flowable.org/modeler'>\
        true</m:activiti-idm-initiator></extensionElements>";
    for (process, id) in [
        (task("", mark), "a"),
        (task("flowable:dataType='INITIATOR'", ""), "a"),
        ("start s -> StartUserNode\nuser StartUserNode -> e\nend e".to_owned(), "StartUserNode"),
    ] {
        let by = |user| after(&process, &format!("start by=ines; complete {id} user={user}"));
        assert!(by("bob").starts_with('!'), "{process}");
        says(&by("ines"), "finished Completed");
    }
}

/// A sub-process with a conditional boundary event.
fn watched(runs: &str, event: &str) -> String {
    format!(
        "start s -> p\nsub p -> n {{\n{runs}\nstart ps -> a\nuser a -> pe\nend pe\n}}\n\
         boundary b on=p {event} condition==x>5 -> c\nuser c -> e\nuser n -> e\nend e"
    )
}

#[test]
fn the_last_step_of_a_sub_process_fires_its_conditional_boundary_event() {
    says(&after(&watched("", ""), "start; complete a $x=1"), "= n");
    says(&after(&watched("", ""), "start; complete a $x=6"), "= c");
    says(&after(&watched("", ""), "start; complete a $x=6; complete c"), "finished Completed");
    let runs = "<multiInstanceLoopCharacteristics><loopCardinality>1</loopCardinality></multiInstanceLoopCharacteristics>";
    says(&after(&watched(runs, ""), "start; complete a $x=6"), "= c");
    let both = "start; complete a $x=6; complete c; complete n";
    says(&after(&watched("", "keep"), both), "finished Completed");
}

#[test]
fn the_last_step_of_a_scope_starts_its_conditional_event_sub_process() {
    for kind in ["", "keep"] {
        let scope = format!(
            "start ps -> a\nuser a -> pe\nend pe\n\
             sub h event {{\nstart hs {kind} condition==x>5 -> hu\nuser hu -> he\nend he\n}}"
        );
        for process in [format!("start s -> p\nsub p -> e {{\n{scope}\n}}\nend e"), scope] {
            says(&after(&process, "start; complete a $x=6"), "= hu");
            says(&after(&process, "start; complete a $x=6; complete hu"), "finished Completed");
        }
    }
}

#[test]
fn a_condition_at_the_end_does_not_carry_a_reject_away() {
    let process = "start s -> a\nuser a assignee=ann -> x\nxor x -> no [= decision = \"reject\"], yes default\n\
        end yes\nend no rejected\nsub h event {\nstart hs condition==x>5 -> he\nend he\n}";
    says(&after(process, "start; complete a user=ann decision=reject $x=6"), "finished Rejected");
}

#[test]
fn a_verdict_that_two_tasks_share_is_no_divergence() {
    let bound = |id| {
        format!(
            "<userTask id='{id}' flowable:assignee='ann'><extensionElements><quorate:verdict \
             variable='pass'/></extensionElements></userTask>"
        )
    };
    let process = format!(
        "start s -> a\n{}\nflow a -> x\nxor x -> b [${{pass}}], no default\n{}\nflow b -> y\n\
         xor y -> e [${{pass}}], tell default\nuser tell -> no\nend e\nend no rejected",
        bound("a"),
        bound("b")
    );
    let printed = after(&process, "start; complete a user=ann; complete b user=ann $pass=false");
    says(&printed, "= tell");
    assert!(!printed.contains("ROUTE_DIVERGENCE"), "{printed}");
}

#[test]
fn an_incident_says_what_has_found_nobody() {
    says(&after(&task("flowable:assignee='${boss}'", ""), "start $boss=null"), "`${boss}`");
}
