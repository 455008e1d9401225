//! Nobody who is owed drops out of a vote, and no rule speaks for them.

use crate::support::{Driver, model, script};

/// What the last command has printed, on a task `a` with these rules.
fn last(rules: &str, commands: &str) -> String {
    after(&format!("start s -> a\nuser a {rules} -> e\nend e"), commands)
}

pub(crate) fn after(process: &str, commands: &str) -> String {
    let (mut driver, mut printed) = (Driver::new(model(process)), String::new());
    for line in commands.split("; ") {
        assert!(!printed.starts_with('!'), "before {line}: {printed}");
        if let Some(user) = line.strip_prefix("forget ") {
            let directory = std::sync::Arc::make_mut(&mut driver.library.directory);
            directory.people.remove(user);
            directory.removed.insert(user.to_owned(), 1);
            continue;
        }
        let words: Vec<&str> = line.split_whitespace().collect();
        printed = script::carry_out(&mut driver, &words).unwrap();
    }
    printed
}

#[track_caller]
pub(crate) fn says(printed: &str, wanted: &str) {
    assert!(printed.contains(wanted), "{printed}");
}

#[test]
fn an_approver_whom_a_lead_adds_has_to_decide() {
    let added = "start; add a user=lea who=x";
    says(&last("who=lea!lead", &format!("{added}; complete a user=lea")), "= a");
    let both = format!("{added}; complete a user=lea; complete a user=x");
    says(&last("who=lea!lead", &both), "finished Completed");
    let refused = format!("{added}; complete a user=x decision=reject");
    says(&last("who=lea!lead", &refused), "finished Rejected");
}

#[test]
fn a_lead_waits_for_an_approver_whom_a_voter_has_added() {
    let acts = "start; add a user=u1 who=x at=before; complete a user=lea";
    says(&last("who=u1,lea!lead", acts), "= a");
    says(&last("who=u1,lea!lead", &format!("{acts}; complete a user=x")), "finished Completed");
}

#[test]
fn a_veto_holds_however_its_person_came_to_the_vote() {
    let rules = "who=u1,u2,u3 +mode=vote +passAt=2 +veto=x";
    let acts = "start; transfer a user=u1 to=x; complete a user=x decision=reject";
    says(&last(rules, acts), "finished Rejected");
    says(&last(rules, "start; complete a user=u1 decision=reject"), "= a");
}

#[test]
fn enough_rejects_end_a_vote_that_waits_for_an_added_approver() {
    let acts = "start; add a user=u1 who=x; complete a user=u1; complete a user=u2; \
                complete a user=x decision=reject";
    says(&last("who=u1,u2,u3 +mode=vote +passAt=2 +rejectAt=1", acts), "finished Rejected");
}

#[test]
fn a_deadline_does_not_approve_for_somebody_who_is_gone() {
    for (rules, wanted) in [
        ("who=u1", "NO_PARTICIPANT"),
        ("who=u1,u2 +mode=all", "NO_PARTICIPANT"),
        ("who=stranger", "NO_PARTICIPANT"),
        ("who=u1,u2", "finished Completed"),
    ] {
        let acts = "person u1; person u2; start; person u1 off; wait 3600000";
        says(&last(&format!("{rules} deadline=PT1H/pass"), acts), wanted);
    }
}

#[test]
fn a_deadline_does_not_approve_over_a_return() {
    let rules = "who=u1,u2 +mode=all back.strategy=last_submitter deadline=PT1H/pass";
    let acts = "start by=ines; return a user=u1 to=initiator; wait 3600000";
    says(&last(rules, acts), "NO_PARTICIPANT");
}

#[test]
fn one_word_for_yes_asks_for_a_signature_under_all() {
    for act in ["complete a user=u1", "complete a user=u1 decision=ok"] {
        says(&last("who=u1 +signatureFor=同意", &format!("start; {act}")), "SIGNATURE_REQUIRED");
    }
    let rules = "who=u1 +signatureFor=approved deadline=PT1H/pass";
    says(&last(rules, "start; wait 3600000"), "needs a signature");
}

#[test]
fn a_node_whose_approver_was_removed_does_not_pass_when_it_is_asked_again() {
    let process = "start s -> a\nuser a who.roles=cfo +guarded=amount +onEmpty=pass -> b
        user b assignee=bob -> e\nend e";
    let acts = "person bob; person u1 roles=cfo; start $amount=100; complete a user=u1; forget u1; \
                complete b user=bob $amount=90000";
    says(&after(process, acts), "NO_PARTICIPANT");
}

#[test]
fn nobody_passes_for_want_of_a_leader_in_a_department_that_is_not_known() {
    let acts = "department sales; person ines dept=seles; start by=ines";
    says(&last("who.leader=1 +onEmpty=pass", acts), "NO_PARTICIPANT");
}

#[test]
fn only_a_plain_yes_counts_for_a_later_task() {
    let process =
        "start s -> a\nuser a who=u1 +words=abstain -> b\nuser b who=u1 +dedupe=all -> e\nend e";
    says(&after(process, "start; complete a user=u1 decision=abstain"), "= b");
    says(&after(process, "start; complete a user=u1 decision=ok"), "finished Completed");
}

/// A task `a` with these rules and this participant, before these lines.
fn task(rules: &str, participants: &[&str], then: &str) -> String {
    let participants: String =
        participants.iter().flat_map(|it| ["<quorate:participant ", it, "/>"]).collect();
    format!(
        "start s -> a\n<userTask id=\"a\"><extensionElements><quorate:approval {rules}>{participants}\
         </quorate:approval></extensionElements></userTask>\nflow a -> {then}"
    )
}

const END: &str = "e\nend e";
const BUY: &str = "b\nuser b assignee=bob -> pay\njob pay -> e\nend e";

#[test]
fn a_leaver_does_not_leave_the_initiator_alone_with_her_request() {
    let people = "person ines groups=finance; person fin groups=finance off; start by=ines";
    for mode in ["any", "all"] {
        let rules = format!("onSelf=\"skip\" mode=\"{mode}\"");
        says(&after(&task(&rules, &["groups=\"finance\""], END), people), "NO_PARTICIPANT");
    }
    let process = task("onSelf=\"skip\"", &["leader=\"1\" of=\"bob\""], END);
    let people = "person ines; person mia leader=ines off; person bob leader=mia; start by=ines";
    says(&after(&process, people), "NO_PARTICIPANT");
}

#[test]
fn who_decides_in_the_place_of_another_has_their_veto() {
    let voters = ["leader=\"1\"", "users=\"u1, u2\""];
    let process = task("mode=\"vote\" passAt=\"2\" veto=\"mia\"", &voters, END);
    let people = "person u1; person u2; person dora; person mia leader=dora off; \
                  person ines leader=mia; start by=ines; complete a user=dora decision=reject";
    says(&after(&process, people), "finished Rejected");
    let rules = "mode=\"vote\" passAt=\"2\" veto=\"ines\" onSelf=\"superior\"";
    let people = "person u1; person u2; person dora; person ines leader=dora; start by=ines; \
                  complete a user=dora decision=reject";
    says(&after(&task(rules, &["users=\"ines, u1, u2\""], END), people), "finished Rejected");
}

#[test]
fn a_chain_that_ends_before_its_title_says_so() {
    let process = task("mode=\"all\"", &["leadersUpTo=\"top\" title=\"director\""], END);
    let people = "person mia; person ines leader=mia; start by=ines";
    says(&after(&process, people), "PARTICIPANT_MISSING: mia has no leader");
}

#[test]
fn a_new_value_is_for_those_whom_the_rules_mean() {
    let process = task("guarded=\"amount\"", &["users=\"cfo\""], BUY);
    let acts = "start $amount=100; transfer a user=cfo to=bob; complete a user=bob; \
                complete b user=bob $amount=90000";
    says(&after(&process, &format!("{acts}; complete a user=bob")), "! ");
    says(&after(&process, &format!("{acts}; complete a user=cfo")), "= pay");
}

#[test]
fn a_star_guards_what_the_initiator_has_entered_before_the_node() {
    let process = format!(
        "start s -> d\nuser d assignee=ines -> a\nuser a who=cfo +guarded=* -> r
        user r assignee=ines -> {BUY}"
    );
    let acts = "start by=ines; complete d user=ines $amount=100; complete a user=cfo; \
                complete r user=ines $receipt=1";
    says(&after(&process, acts), "= b");
    says(&after(&process, &format!("{acts}; complete b user=bob $receipt=2")), "= pay");
    let raised = format!("{acts}; complete b user=bob $amount=90000");
    says(&after(&process, &raised), "VOTES_ASKED_AGAIN");
}

#[test]
fn an_approval_does_not_count_again_for_what_was_hidden_from_it() {
    let process = "start s -> a\n<userTask id=\"a\" quorate:assignee=\"mia\"><extensionElements>\
        <quorate:field name=\"salary\" access=\"hidden\"/></extensionElements></userTask>
        flow a -> c\nuser c who=mia +dedupe=all +guarded=salary -> e\nend e";
    says(&after(process, "start $salary=9000; complete a user=mia"), "= c");
    says(&after(process, "start; complete a user=mia"), "finished Completed");
}

#[test]
fn a_waiver_is_for_the_values_of_its_time() {
    let process =
        format!("start s -> d\nuser d assignee=ines -> a\nuser a who=cfo +guarded=amount -> {BUY}")
            .replace("=bob", "=bob back.resubmit=straight_back");
    let waived = "start by=ines $amount=100; complete d user=ines; \
                  reroute to=b user=root groups=admin reason=r";
    says(&after(&process, &format!("{waived}; complete b user=bob $note=1")), "= pay");
    let raised = format!("{waived}; complete b user=bob $amount=90000");
    says(&after(&process, &raised), "! FIELD_NOT_ALLOWED");
    for (amount, wanted) in [(100, "= b"), (90_000, "= a")] {
        let again = format!("return b to=d user=bob; complete d user=ines $amount={amount}");
        says(&after(&process, &format!("{waived}; {again}")), wanted);
    }
}

const ROOT: &str = "user=root groups=admin reason=r";

/// A task `a` with these rules. Its reject leads straight to it again.
fn asked_until_it_approves(rules: &str) -> String {
    format!(
        "start s -> a\nuser a {rules} -> x\nxor x -> a [= decision = \"reject\"], pay default
        job pay -> e\nend e"
    )
}

/// After these acts, the request is paid only once the last of these people has approved at `a`.
#[track_caller]
fn is_paid_after(process: &str, acts: &str, people: &[&str]) {
    let mut acts = acts.to_owned();
    for person in people {
        says(&after(process, &acts), "= a");
        acts = format!("{acts}; complete a user={person}");
    }
    says(&after(process, &acts), "= pay");
}

#[test]
fn an_added_approver_stays_when_an_administrator_opens_the_task_again() {
    for (at, order) in
        [("before", ["x", "ann"]), ("after", ["ann", "x"]), ("parallel", ["ann", "x"])]
    {
        for (rules, moved) in [("assignee=ann", "reroute to="), ("who=ann,u2", "correct ")] {
            let process = format!(
                "start s -> a\nuser a {rules} -> pay\njob pay -> b\nuser b assignee=bob -> e\nend e"
            );
            let acts =
                format!("start; add a user=ann who=x at={at}; {moved}b {ROOT}; {moved}a {ROOT}");
            is_paid_after(&process, &acts, &order);
        }
    }
}

#[test]
fn an_administrator_asks_an_added_approver_who_has_approved_only_about_a_new_value() {
    let process =
        "start s -> a\nuser a who=ann +guarded=amount -> b\nuser b assignee=bob -> e\nend e";
    let approved =
        "start $amount=100; add a user=ann who=x; complete a user=ann; complete a user=x";
    for (amount, wanted) in [(100, "= b"), (90_000, "= a")] {
        let acts = format!("{approved}; reroute to=a $amount={amount} {ROOT}; complete a user=ann");
        says(&after(process, &acts), wanted);
    }
}

#[test]
fn an_added_approver_stays_when_a_line_leads_back_to_the_task() {
    let process = asked_until_it_approves("assignee=ann");
    let refused = "start; add a user=ann who=x at=before; complete a user=x decision=reject";
    is_paid_after(&process, refused, &["x", "ann"]);
    let again = format!("{refused}; complete a user=x decision=reject");
    is_paid_after(&process, &again, &["x", "ann"]);
    says(&after(&process, &format!("{refused}; remove a who=x user=ann")), "SIGN_NOT_REMOVABLE");
    let outlasted = format!("{refused}; complete a user=x; complete a user=ann decision=reject");
    let removed =
        format!("{outlasted}; remove a who=x user=ann; complete a user=ann decision=reject");
    is_paid_after(&process, &removed, &["ann"]);
}

#[test]
fn an_added_approver_who_has_rejected_goes_when_the_initiator_changes_the_request() {
    let process = "start s -> d\nuser d assignee=ines -> a\nuser a assignee=ann -> x
        xor x -> d [= decision = \"reject\"], pay default\njob pay -> e\nend e";
    let acts = "start by=ines; complete d user=ines; add a user=ann who=x at=before; \
                complete a user=x decision=reject; complete d user=ines";
    is_paid_after(process, acts, &["x", "ann"]);
    is_paid_after(process, &format!("{acts} $amount=5"), &["ann"]);
}

#[test]
fn an_added_approver_stays_when_other_people_are_chosen() {
    let process = "start s -> a\nuser a assignee==boss +guarded=boss -> pay\njob pay -> e\nend e";
    let acts = "start $boss=\"ann\"; add a user=ann who=x at=after; set $boss=\"cfo\"";
    is_paid_after(process, acts, &["cfo", "x"]);
}

#[test]
fn an_added_approver_is_asked_where_the_rules_would_pass_the_task_now() {
    let process = "start s -> a\nuser a who.roles=cfo +onEmpty=pass -> pay\njob pay -> b
        user b assignee=bob -> e\nend e";
    let acts = format!(
        "person bob; person x; person ann roles=cfo; start; add a user=ann who=x; person ann; \
         reroute to=b {ROOT}; reroute to=a {ROOT}"
    );
    is_paid_after(process, &acts, &["x"]);
}

#[test]
fn an_added_approver_is_not_asked_in_the_next_run() {
    let process = "start s -> a\n<userTask id=\"a\" quorate:assignee=\"ann\">\
        <multiInstanceLoopCharacteristics isSequential=\"true\"><loopCardinality>2</loopCardinality>\
        </multiInstanceLoopCharacteristics></userTask>\nflow a -> pay\njob pay -> e\nend e";
    is_paid_after(process, "start; add a user=ann who=x at=before", &["x", "ann", "ann"]);
}

#[test]
fn a_stand_in_who_has_added_an_approver_is_not_asked_about_a_new_value() {
    let process = task("guarded=\"amount\"", &["users=\"cfo\""], BUY);
    let acts = "start $amount=100; transfer a user=cfo to=bob; add a user=bob who=x at=after; \
                complete a user=bob; complete a user=x; complete b user=bob $amount=90000";
    says(&after(&process, &format!("{acts}; complete a user=bob")), "! ");
    is_paid_after(&process, acts, &["cfo", "x"]);
}

#[test]
fn a_removed_approver_is_asked_about_a_new_value() {
    let process = task("mode=\"all\" guarded=\"amount\"", &["users=\"ann, u2, cfo\""], BUY);
    let removed = format!("start $amount=100; remove a who=cfo {ROOT}; complete a user=ann");
    let passed = format!("{removed}; complete a user=u2");
    says(&after(&process, &format!("{passed}; complete b user=bob $note=1")), "= pay");
    let later = format!("{passed}; complete b user=bob $amount=90000");
    is_paid_after(&process, &later, &["ann", "u2", "cfo"]);

    let process = process.replace(BUY, "pay\njob pay -> e\nend e");
    let while_open = format!("{removed}; complete a user=u2 $amount=90000");
    is_paid_after(&process, &while_open, &["ann", "u2", "cfo"]);
    let by_the_last = format!(
        "start $amount=100; remove a who=cfo {ROOT}; remove a who=u2 {ROOT}; \
         complete a user=ann $amount=90000"
    );
    is_paid_after(&process, &by_the_last, &["ann", "u2", "cfo"]);
}

#[test]
fn an_added_approver_comes_back_for_a_new_value_only_if_an_administrator_has_removed_them() {
    let process = task("guarded=\"amount\"", &["users=\"ann\""], BUY);
    for (by, people) in [(ROOT, &["ann", "x"][..]), ("user=ann", &["ann"])] {
        let acts = format!(
            "start $amount=100; add a user=ann who=x at=after; remove a who=x {by}; \
             complete a user=ann; complete b user=bob $amount=90000"
        );
        is_paid_after(&process, &acts, people);
    }
}

#[test]
fn an_added_approver_does_not_overrule_a_return() {
    let process = |people: &str| {
        format!(
            "start s -> a\nuser a {people} back.strategy=last_submitter -> pay\njob pay -> e\nend e"
        )
    };
    let (added, back) =
        ("start by=ines; add a user=ann who=x at=parallel", "return a to=initiator");
    for people in ["assignee=ann", "who=ann +mode=all"] {
        is_paid_after(&process(people), &format!("{added}; {back} user=ann"), &["x", "ann"]);
    }
    let two = process("who=ann,u2 +mode=all");
    is_paid_after(&two, &format!("{added}; complete a user=u2; {back} user=ann"), &["x", "ann"]);
    is_paid_after(&two, &format!("{added}; {back} user=ann"), &["u2", "x"]);
}

#[test]
fn a_temporary_step_of_an_earlier_round_is_asked_about_a_new_value() {
    let process =
        "start s -> d\nuser d assignee=ines -> a\nuser a assignee=ann +guarded=amount -> x
        xor x -> d [= decision = \"reject\"], pay default\njob pay -> e\nend e";
    let acts = format!(
        "start by=ines $amount=100; insert before=a who=cy {ROOT}; complete d user=ines; \
         complete a user=cy; complete a user=ann decision=reject; complete d user=ines"
    );
    is_paid_after(process, &acts, &["ann"]);
    is_paid_after(process, &format!("{acts}; complete a user=ann $amount=900"), &["cy", "ann"]);
}

#[test]
fn a_draft_that_somebody_writes_for_the_initiator_is_not_their_approval() {
    let process = "start s -> d\nuser d assignee=ines -> m\nuser m assignee=mia -> a
        user a who=bob +dedupe=all -> pay\njob pay -> e\nend e";
    let transferred = "start by=ines; transfer d user=ines to=bob; complete d user=bob";
    let returned = format!("{transferred}; return m user=mia to=d; complete d user=bob");
    let away = "person bob; person mia; person ines away=bob:0:60000; start by=ines; \
                complete d user=bob";
    for acts in [transferred, &returned, away] {
        is_paid_after(process, &format!("{acts}; complete m user=mia"), &["bob"]);
    }
}

const ANN: &str = "user a who=ann +guarded=amount";
const RAISED: &str = "complete b user=bob $amount=90000";

fn in_sequence(runs: u32) -> String {
    format!(
        "<multiInstanceLoopCharacteristics isSequential='true'><loopCardinality>{runs}</loopCardinality>\
         </multiInstanceLoopCharacteristics>"
    )
}

fn repeated_task(runs: u32) -> String {
    format!(
        "<userTask id='a' quorate:assignee='ann'><extensionElements><quorate:approval guarded='amount'/>\
         </extensionElements>{}</userTask>",
        in_sequence(runs)
    )
}

#[test]
fn an_added_approver_is_asked_when_the_engine_does_a_fork_or_a_sub_process_again() {
    let fork = format!("start s -> k\nand k -> a, j\n{ANN} -> j\nand j -> {BUY}");
    let sub = format!(
        "start s -> p\nsub p -> g {{\nstart ps -> a\n{ANN} -> pe\nend pe\n}}\nxor g -> {BUY}"
    );
    let acts = format!(
        "start $amount=100; add a user=ann who=x at=after; complete a user=ann; complete a user=x; {RAISED}"
    );
    for process in [fork, sub] {
        let again = format!("{acts}; complete a user=ann");
        says(&after(&process, &again), "= a");
        says(&after(&process, &format!("{again}; complete a user=x")), "= b");
    }
}

#[test]
fn an_added_approver_is_asked_in_the_same_run_when_the_engine_does_the_runs_again() {
    let task = format!("start s -> a\n{}\nflow a -> {BUY}", repeated_task(2));
    let sub = format!(
        "start s -> p\n<subProcess id='p'>{}\nstart ps -> a\n{ANN} -> pe\nend pe\n</subProcess>\nflow p -> {BUY}",
        in_sequence(2)
    );
    let (ann, x) = ("complete a user=ann", "complete a user=x");
    let acts = format!("start $amount=100; {ann}; add a user=ann who=x at=after; {ann}; {x}");
    for process in [task, sub] {
        let again = format!("{acts}; {RAISED}; {ann}; {ann}");
        says(&after(&process, &again), "= a");
        says(&after(&process, &format!("{again}; {x}")), "= b");
    }
}

#[test]
fn an_added_approver_whom_a_move_has_left_out_is_asked_about_a_later_change() {
    let process = format!("start s -> a\n{ANN} -> {BUY}");
    let moved = format!(
        "start $amount=100; add a user=ann who=x at=after; complete a user=ann; complete a user=x; \
         reroute to=a {ROOT}"
    );
    let passed = format!("{moved}; complete a user=ann");
    says(&after(&process, &format!("{passed}; complete b user=bob")), "= pay");
    for again in ["return b user=bob to=a".to_owned(), format!("reroute to=a {ROOT}")] {
        let again = format!("{passed}; {again}; complete a user=ann");
        says(&after(&process, &again), "= b");
        is_paid_after(&process, &format!("{again}; {RAISED}"), &["ann", "x"]);
    }
    is_paid_after(&process, &format!("{passed}; {RAISED}"), &["ann", "x"]);
    let while_open = format!("{moved}; set $amount=90000; complete a user=ann");
    says(&after(&process, &while_open), "= a");
    says(&after(&process, &format!("{while_open}; complete a user=x")), "= b");
}

#[test]
fn a_temporary_step_at_a_repeated_task_is_asked_about_a_new_value_in_a_later_round() {
    let process = format!(
        "start s -> d\nuser d assignee=ines -> a\n{}\nflow a -> b\nuser b assignee=bob -> x
        xor x -> d [= decision = \"reject\"], pay default\njob pay -> e\nend e",
        repeated_task(2)
    );
    let acts = format!(
        "start by=ines $amount=100; insert before=a who=cy {ROOT}; complete d user=ines; complete a user=cy; \
         complete a user=ann; complete a user=ann; complete b user=bob decision=reject; complete d user=ines"
    );
    says(&after(&process, &format!("{acts}; complete a user=ann; complete a user=ann")), "= b");
    let raised = format!("{acts}; complete a user=ann $amount=900");
    says(&after(&process, &format!("{raised}; complete a user=ann")), "! NOT_AUTHORIZED");
    says(&after(&process, &format!("{raised}; complete a user=cy")), "= a");

    // Without a run, the step is the only one to ask.
    let process = process.replace(">2<", ">=runs<");
    let acts = acts.replace("$amount=100", "$amount=100 $runs=2");
    let acts = acts.replace("decision=reject", "decision=reject $runs=0");
    let raised = format!("{acts}; {RAISED}");
    says(&after(&process, &raised), "= a");
    assert!(!after(&process, &format!("{raised}; complete a user=cy")).starts_with('!'));
}

#[test]
fn a_group_in_which_only_the_initiator_remains_does_not_pass() {
    for on_self in ["skip", "superior"] {
        let rules = format!("who.groups=fin +onSelf={on_self} +onEmpty=pass");
        let printed = last(
            &rules,
            "person ines groups=fin; person fay groups=fin leader=ines off; start by=ines",
        );
        assert!(printed.contains("fay has left, and onEmpty does not approve"), "{printed}");
    }
}

#[test]
fn the_vote_of_a_superior_who_is_not_found_is_owed() {
    let acts = |people: &str| format!("person cfo; person x; {people}; start by=ines");
    let approved = |people: &str| format!("{}; complete a user=cfo", acts(people));
    for lost in ["person m", "person ines", "person ines leader=m; person m off"] {
        for rules in ["who=ines,cfo +mode=all", "who=ines!lead,cfo"] {
            says(&last(&format!("{rules} +onSelf=superior"), &acts(lost)), "NO_PARTICIPANT");
        }
        let rules = "who=ines,cfo +mode=all +onSelf=superior +onEmpty=users(x)";
        says(&last(rules, &approved(lost)), "= a");
        says(&last("who=ines,cfo +onSelf=superior", &approved(lost)), "finished Completed");
    }
    let head = approved("person ines; person m leader=ines");
    says(&last("who=ines,cfo +mode=all +onSelf=superior", &head), "finished Completed");
}

#[test]
fn somebody_who_is_named_twice_keeps_their_greater_say() {
    let people =
        "person ann groups=fin; person cfo groups=fin; person ines leader=cfo; start by=ines";
    for (first, second, act, wanted) in [
        ("who.groups=fin", "who=cfo!lead", "user=ann", "= a"),
        ("who.groups=fin", "who=ines!lead +onSelf=superior", "user=ann", "= a"),
        ("who.groups=fin/part:assist", "who=cfo,bob +mode=all", "user=bob", "= a"),
        ("who.groups=fin/part:assist", "who=cfo,bob", "user=cfo decision=reject", "Rejected"),
        ("who.groups=fin", "who=cfo*5 +mode=vote +passAt=weight~5", "user=cfo", "Completed"),
        (
            "who.groups=fin/part:assist",
            "who.users=cfo,bob/asOne",
            "user=cfo decision=reject",
            "Rejected",
        ),
        (
            "who=ann,cfo",
            "who.groups=fin/asOne/part:lead",
            "user=cfo groups=fin decision=reject",
            "Rejected",
        ),
        ("who=ann,cfo", "who.groups=law/part:lead +onEmpty=superior,pass", "user=ann", "= a"),
        (
            "who=ann,bob +veto=ann",
            "who.groups=fin/asOne/part:lead",
            "user=ann decision=reject",
            "Rejected",
        ),
        ("who=cfo!assist", "who.groups=law +onEmpty=users(cfo),pass", "user=cfo", "Completed"),
    ] {
        for rules in [format!("{first} {second}"), format!("{second} {first}")] {
            says(&last(&rules, &format!("{people}; complete a {act}")), wanted);
        }
    }
}

#[test]
fn the_last_submitter_overrules_no_signer_and_no_voided_reject() {
    let all = "who=ann,bob,cy +mode=all +waitAll=true +guarded=amount back.strategy=last_submitter";
    let (start, back) = ("start by=ines $amount=100", "return a user=ann to=initiator");
    says(&last(all, &format!("{start}; {back}")), "= a");
    says(&last(&format!("{all} +signatureFor=approve"), &format!("{start}; {back}")), "= s");
    let voided = "complete a user=ann decision=reject; complete a user=bob $amount=9000";
    says(&last(all, &format!("{start}; {voided}; {back}")), "= s");
}
