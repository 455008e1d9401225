//! Handlers whose receiver is a worker, and the listeners of other tools.

use super::*;

#[test]
fn a_listener_of_camunda_8_denies_a_completion() {
    let case = behind_n1(
        "denies",
        r#"<zeebe:taskListeners><zeebe:taskListener eventType="completing" type="denies"/></zeebe:taskListeners>"#,
    );
    let [(denied, first), (passed, second)] =
        [json!({"denied": true, "deniedReason": "too much"}), json!({})].map(|answer| {
            std::thread::scope(|scope| {
                let submit = scope.spawn(|| case.submit(json!({"variables": {"amount": 9}})));
                let job = wait_for("the job", || lease("denies", 1).pop());
                good(finish(&job, answer));
                (submit.join().unwrap(), job)
            })
        });
    assert!(refused(&denied) == "STRONG_BLOCKED" && denied.text.contains("too much"));
    assert_eq!(each(&good(passed)["standing"]["current_nodes"], "node"), ["n3"]);
    assert!(
        first["variables"]["amount"] == 9 && first["idempotency_key"] == second["idempotency_key"]
    );
}

#[test]
fn a_pre_event_without_a_worker_fails_in_time() {
    let case = behind_n1(
        "lonely",
        r#"<quorate:handler jobType="lonely" events="task.before_submit" timeout="PT0.2S"/>"#,
    );
    assert!(case.submit(json!({})).text.contains("no worker for jobs of type lonely"));
}

#[test]
fn listeners_of_lines_tasks_and_the_process_become_jobs_in_order() {
    let listener = |kind: &str, event: &str, inside: &str| {
        format!(
            r#"<camunda:{kind}Listener event="{event}" class="Audit">{inside}</camunda:{kind}Listener>"#
        )
    };
    let timer = "<timerEventDefinition><timeDuration>PT0.1S</timeDuration></timerEventDefinition>";
    let of_task = [("update", ""), ("delete", ""), ("timeout", timer)]
        .map(|(event, inside)| listener("task", event, inside));
    let line = format!(
        r#"<sequenceFlow sourceRef="start" targetRef="n1"><extensionElements>{}</extensionElements></sequenceFlow>"#,
        listener("execution", "take", "")
    );
    let draft = Draft::new("listens")
        .node(&person("n1", "${who}", &of_task.concat()))
        .node(&line)
        .end("done")
        .path("n1 -> done");
    let case = Case::start(&having(
        draft,
        &["start", "end"].map(|event| listener("execution", event, "")).concat(),
    ));
    let next = |variables| {
        let job = wait_for("a job", || lease("class:Audit", 9).pop());
        good(finish(&job, variables));
        text(&job["variables"]["event"]["event"]).to_owned()
    };
    next(json!({"who": "ann"}));
    assert_eq!([(); 2].map(|()| next(json!({}))), ["line.taken", "task.deadline_passed"]);
    good(case.work("n1", "ann", "transfer", json!({"to": "bob"})));
    good(case.govern("ines", "withdraw", json!({})));
    assert_eq!(
        [(); 3].map(|()| next(json!({}))),
        ["task.updated", "task.cancelled", "process.ended"]
    );
}
