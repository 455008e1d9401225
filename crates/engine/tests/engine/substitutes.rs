//! Work that is asked for again goes to whoever would get it now, and not to a former substitute.

use crate::owed_people::{after, says};

/// Sam stands in for the CFO during the first minute.
const COVERED: &str = "person sam; person ann; person carl; person cfo away=sam:0:60000";

#[test]
fn a_substitute_is_not_asked_again_once_the_absence_is_over() {
    let (alone, both) = ("who=cfo", "who=cfo,ann +mode=all +guarded=amount");
    for away in [COVERED.to_owned(), format!("{COVERED}:keeps")] {
        for (rules, again) in [
            (alone, "retract a user=sam"),
            (alone, "return c user=carl to=a"),
            (both, "retract a user=sam"),
            (both, "complete a user=ann $amount=900"),
        ] {
            let process = format!("start s -> a\nuser a {rules} -> c\nuser c who=carl -> e\nend e");
            let by = |user: &str, wait: u32| {
                let acts = format!("complete a user=sam; wait {wait}; {again}");
                after(&process, &format!("{away}; start $amount=1; {acts}; complete a user={user}"))
            };
            says(&by("sam", 1), "\n= ");
            says(&by("sam", 60_000), "! NOT_AUTHORIZED");
            says(&by("cfo", 60_000), "\n= ");
        }
    }
}

#[test]
fn a_turn_is_for_whoever_is_back_by_then() {
    let process = "start s -> a\nuser a who=ann,cfo +mode=all +order=sequential -> e\nend e";
    let acts = format!("{COVERED}; start; wait 60000; complete a user=ann");
    says(&after(process, &format!("{acts}; complete a user=sam")), "! NOT_AUTHORIZED");
    says(&after(process, &format!("{acts}; complete a user=cfo")), "Completed");
}

/// What the last of some commands prints once Sam has got the task `a` with these rules.
fn covered(rules: &str, acts: &str) -> String {
    let process = format!("start s -> a\nuser a {rules} -> c\nuser c who=carl -> e\nend e");
    after(&process, &format!("{COVERED}; start by=ines $amount=1; {acts}"))
}

#[test]
fn the_work_goes_to_the_substitute_of_today() {
    let other = "person tim; person cfo away=tim:0:60000";
    for again in ["retract a user=sam", "return c user=carl to=a"] {
        let acts = format!("complete a user=sam; {other}; {again}");
        says(&covered("who=cfo", &format!("{acts}; complete a user=sam")), "! NOT_AUTHORIZED");
        says(&covered("who=cfo", &format!("{acts}; complete a user=tim")), "= c");
    }
}

#[test]
fn the_work_goes_back_past_a_second_substitute() {
    let back = "return c user=carl to=a";
    let acts = format!(
        "complete a user=sam; person tim; person sam away=tim:0:60000; {back}; complete a user=tim; \
         wait 60000; {back}; complete a user=cfo"
    );
    says(&covered("who=cfo", &acts), "= c");
}

#[test]
fn a_substitute_does_not_inherit_from_somebody_who_has_left() {
    let acts = "complete a user=sam; complete a user=ann; person cfo off; complete c user=carl $amount=9; \
                complete a user=ann";
    says(&covered("who=cfo,ann +mode=all +guarded=amount", acts), "NO_PARTICIPANT");
}

#[test]
fn a_substitute_keeps_no_place_by_adding_its_person() {
    let acts = "wait 60000; add a user=sam who=cfo at=after; complete a user=sam; complete a user=cfo; \
                return c user=carl to=a; complete a user=sam";
    says(&covered("who=cfo", acts), "! NOT_AUTHORIZED");
}

#[test]
fn whoever_was_given_the_work_is_no_substitute() {
    let by_admin = "reassign a to=ann user=root groups=admin reason=so";
    for given in ["transfer a user=sam to=ann", by_admin] {
        let round = "complete a user=ann; return c user=carl to=a";
        says(&covered("who=cfo", &format!("{given}; wait 60000; {round}; {round}")), "= a");
    }
}

#[test]
fn an_absent_helper_gets_no_place() {
    let acts = "delegate a user=ann to=cfo; give-back a user=sam; complete a user=ann; wait 60000; \
                retract a user=ann; complete a user=ann; complete a user=carl; \
                return c user=carl to=a; complete a user=ann";
    says(&covered("who=ann,carl +mode=all", acts), "= a");
}

#[test]
fn the_reject_of_a_substitute_keeps_an_added_approver() {
    let acts = "add a user=ann who=cfo; complete a user=sam decision=reject; wait 60000; \
                complete a user=carl $amount=9; remove a user=ann who=cfo";
    let rules = "who=ann,carl +mode=all +waitAll=true +guarded=amount";
    says(&covered(rules, acts), "! SIGN_NOT_REMOVABLE");
}

#[test]
fn the_work_of_a_substitute_escalates_to_the_manager_of_the_absent_person() {
    let acts = "person sam leader=ann; person cfo leader=carl; wait 60000; complete a user=carl";
    says(&covered("who=cfo deadline=PT1M/escalate", acts), "= c");
}

#[test]
fn a_substitute_who_adds_the_absent_person_still_has_a_turn() {
    let acts = "add a user=sam who=cfo at=before; complete a user=cfo; complete a user=sam";
    says(&covered("who=cfo", acts), "= c");
}

#[test]
fn it_escalates_past_a_manager_who_is_the_substitute() {
    let acts = "person sam leader=ann; person cfo leader=sam; wait 60000; complete a user=ann";
    says(&covered("who=cfo deadline=PT1M/escalate", acts), "= c");
}

#[test]
fn a_transfer_does_not_leave_the_only_named_approver_alone() {
    use crate::owed_people::{after, says};
    let process = "start s -> g\nuser g who=gus +guarded=amount -> a
        user a who.users==if~amount=9~then~\"dan\"~else~\"ann\" +guarded=amount -> e\nend e";
    for (transfers, other) in [("to=dan", "cy"), ("to=eve; transfer a user=eve to=dan", "eve")] {
        let acts = format!(
            "start $amount=1; complete g user=gus; add a user=ann who=cy; transfer a user=cy {transfers}; \
             set $amount=9; complete g user=gus; complete a user=dan"
        );
        says(&after(process, &acts), "= a");
        says(&after(process, &format!("{acts}; complete a user={other}")), "finished Completed");
    }
}
