//! A rejected end takes a branch that a parallel join waits for. That is a refusal, and no fault of the file.

use engine::IncidentCode;

use crate::derived_values::IDLE;
use crate::one_account::Family;

const REVIEW: &str =
    "and f -> a, b, k\nuser a who=ann -> x\nxor x -> no [= decision = \"reject\"], j default
    user b who=bob -> j\nuser k who=kim -> j\nend no outcome=no rejected";
const PAY: &str = "job pay pays=true -> e\nend e outcome=e";
const ACTS: [&str; 3] =
    ["complete a user=ann decision=reject", "complete b user=bob", "complete k user=kim"];

fn inside(next: &str) -> String {
    format!(
        "start s -> p\nsub p -> {next} {{\nstart ps -> f\n{REVIEW}\nand j -> pe\nend pe\n}}\n{PAY}"
    )
}

#[test]
fn the_request_is_rejected_once_the_others_have_decided() {
    for process in [format!("start s -> f\n{REVIEW}\nand j -> pay\n{PAY}"), inside("pay")] {
        for order in [[0, 1, 2], [1, 0, 2], [1, 2, 0]] {
            let mut family = Family::start(&process, IDLE);
            for at in order {
                let instance = &family.members[0].instance;
                assert!(instance.outcome().is_none() && instance.incidents().is_empty());
                family.caller(ACTS[at]);
            }
            assert_eq!(family.state(), "rejected no");
        }
    }
}

#[test]
fn a_line_behind_the_sub_process_can_lead_back() {
    let process = format!(
        "{}\nxor y -> r [= decisions.a = \"reject\"], pay default\nuser r assignee=ines -> p",
        inside("y")
    );
    let mut family = Family::start(&process, IDLE);
    family.caller(&ACTS.join("; "));
    assert_eq!(family.state(), "r");
    family.caller(
        "complete r user=ines; complete a user=ann; complete b user=bob; complete k user=kim",
    );
    assert_eq!(family.state(), "pay");
}

#[test]
fn no_appeal_leaves_out_a_guard_behind_the_join() {
    let process = inside("y")
        .replace("and j -> pe", "and j -> g\nuser g who=cfo +guarded=amount -> pe")
        + "\nxor y -> boss [= decisions.a = \"reject\"], pay default\nuser boss who=bo -> pay";
    let mut family = Family::start(&process, IDLE);
    family.caller(&ACTS.join("; "));
    let incidents = family.members[0].instance.incidents();
    assert_eq!(Vec::from_iter(incidents.values().map(|it| it.code)), [IncidentCode::StuckJoin]);
}
