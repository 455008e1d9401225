//! A participant who is not found never makes a task easier to pass in silence.

use crate::owed_people::{after, says};

/// A company of which the rules below find nobody.
const COMPANY: &str = "person cfo; person ines; ";

fn started(rules: &str, commands: &str) -> String {
    after(&format!("start s -> a\nuser a {rules} -> e\nend e"), commands)
}

/// Beside the CFO, the participant is owed, and a fallback can take the place.
#[track_caller]
fn is_owed(participant: &str, commands: &str) {
    let rules = format!("who=cfo {participant} +mode=all");
    says(&started(&rules, commands), "NO_PARTICIPANT");
    let (rules, alone) =
        (format!("{rules} +onEmpty=users(bob)"), format!("{commands}; complete a user=cfo"));
    says(&started(&rules, &alone), "= a");
    says(&started(&rules, &format!("{alone}; complete a user=bob")), "finished Completed");
}

#[test]
fn an_empty_directory_knows_nobodys_manager() {
    for leader in ["who.leader=1", "who.leadersUpTo=2", "who.leadersUpTo=top", "who.leadersOf=it"] {
        is_owed(leader, "start by=ines");
        is_owed(leader, "start");
        says(&started(&format!("{leader} +onEmpty=pass"), "start by=ines"), "NO_PARTICIPANT");
        says(&started(&format!("who=cfo {leader}"), "start by=ines"), "PARTICIPANT_MISSING");
    }
}

#[test]
fn an_empty_directory_knows_no_superior() {
    for rules in [
        "who=ines,cfo +mode=all +onSelf=superior",
        "who=ines +onSelf=superior +onEmpty=pass",
        "who==~[] +onEmpty=superior,pass",
    ] {
        says(&started(rules, "start by=ines"), "NO_PARTICIPANT");
    }
}

#[test]
fn a_chain_of_managers_does_not_end_at_one_whose_manager_is_not_known() {
    for up_to in ["who.leadersUpTo=2", "who.leadersUpTo=top"] {
        let rules = format!("{up_to} +mode=all");
        for unknown in ["", "department sales; person mia dept=seles; "] {
            let acts = format!("{unknown}person ines leader=mia; start by=ines");
            says(&started(&rules, &acts), "NO_PARTICIPANT");
        }
        let acts = "person mia; person ines leader=mia; start by=ines; complete a user=mia";
        says(&started(&rules, acts), "finished Completed");
    }
}

#[test]
fn an_expression_without_a_value_is_owed_whatever_it_names() {
    for rule in ["users", "groups", "roles", "posts", "departments", "leadersOf"] {
        let participant = format!("who.{rule}==~named");
        for company in ["", COMPANY] {
            for nothing in ["null", "\"\"", "[\"\"]"] {
                is_owed(&participant, &format!("{company}start by=ines $named={nothing}"));
            }
            let acts = format!("{company}start by=ines $named=[]; complete a user=cfo");
            says(&started(&format!("who=cfo {participant} +mode=all"), &acts), "Completed");
        }
    }
}

#[test]
fn a_blank_participant_does_not_stop_a_task_where_one_is_enough() {
    for (rule, nothing) in [("users", "\"\""), ("groups", "null"), ("groups", "\"\"")] {
        let acts = format!("{COMPANY}start $named={nothing}; complete a user=cfo");
        says(&started(&format!("who=cfo who.{rule}==~named"), &acts), "finished Completed");
    }
}

#[test]
fn a_lead_group_of_the_initiator_alone_is_no_lead() {
    let rules = "who.groups=own/asOne/part:lead who=ann,bob +mode=all +onSelf=superior";
    let acts =
        "person ceo groups=own; person bob leader=ceo off; start by=ceo; complete a user=ann";
    says(&started(rules, acts), "NO_PARTICIPANT");
}

#[test]
fn no_fallback_behind_reject_lets_the_others_decide() {
    let rules = "who=cfo who.groups=law +mode=all +onEmpty=reject,pass";
    says(&started(rules, &format!("{COMPANY}start")), "NO_PARTICIPANT");
}

#[test]
fn resolvers_are_asked_again_if_a_guarded_value_changes_while_one_is_at_work() {
    let process = "start s -> f\nand f -> a, b
        user a who.resolver=hr who.resolver=it +mode=all +guarded=amount -> j
        user b who=bob -> j\nand j -> e\nend e";
    let answer = |name: &str| format!("complete-job a attempt=1 $participants=[\"{name}\"]");
    let (ann, cfo) = (answer("ann"), answer("cfo"));
    let raised = "complete b user=bob $amount=9000";
    for before in [String::new(), format!("activate a; {ann}; ")] {
        let acts = format!("start $amount=1; {before}activate a; {raised}; {ann}");
        says(&after(process, &acts), "resolver:hr");
        let again = format!("{acts}; activate a; {cfo}; activate a; {cfo}; complete a user=cfo");
        says(&after(process, &again), "finished Completed");
    }
    says(&after(process, &format!("start; activate a; {}", answer(""))), "NO_PARTICIPANT");
}

#[test]
fn the_initiator_is_owed_in_an_instance_that_has_none() {
    is_owed("who.initiator=true", "start");
    says(&started("who.initiator=true +onEmpty=pass", "start"), "finished Completed");
}

#[test]
fn a_task_warns_if_it_goes_without_the_handler_of_one_that_was_skipped() {
    let process = "start s -> a\nuser a who=ann +autoSkip==true -> b
        user b who=cfo who.handlerOf=a +mode=all -> e\nend e";
    says(&after(process, "start by=ines"), "PARTICIPANT_MISSING");
}

#[test]
fn what_a_half_filled_directory_lacks_is_not_known() {
    let (only_people, no_parent) =
        ("person ines dept=sales; ", "department sales parent=co; person ines dept=sales; ");
    for (directory, participant) in [
        (only_people, "who.leader=1"),
        (COMPANY, "who.leader=1"),
        ("person ines leader=ines; ", "who.leader=1"),
        (no_parent, "who.leader=1"),
        (no_parent, "who.leadersUpTo=top"),
        (no_parent, "who.leadersOf=sales"),
        (no_parent, "who.departments=law"),
        ("department it; ", "who.groups=finance"),
    ] {
        let acts = format!("{directory}start by=ines");
        is_owed(participant, &acts);
        says(&started(&format!("{participant} +onEmpty=pass"), &acts), "NO_PARTICIPANT");
    }
}

#[test]
fn a_company_without_departments_has_a_head() {
    let people = "person ceo dept=board; person ines dept=sales leader=ceo";
    let rules = "who.leadersUpTo=top +mode=all +onEmpty=pass";
    says(&started(rules, &format!("{people}; start by=ceo")), "finished Completed");
    let acts = format!("{people}; start by=ines; complete a user=ceo");
    says(&started(rules, &acts), "finished Completed");
}

#[test]
fn nobody_passes_for_want_of_an_initiator_whose_manager_is_meant() {
    let rules = "who.leader=1/of:$INITIATOR +onEmpty=pass";
    says(&started(rules, &format!("{COMPANY}start")), "NO_PARTICIPANT");
}

#[test]
fn approvals_without_a_question_do_not_lower_a_threshold() {
    let people = "person ines; person ann groups=board; person bob groups=board off; start by=ines";
    for (at, wanted) in
        [("2", "NO_PARTICIPANT"), ("weight~2", "NO_PARTICIPANT"), ("1", "finished Completed")]
    {
        let process = format!(
            "start s -> a\nuser a who=ann -> b
            user b who.groups=board +mode=vote +passAt={at} +dedupe=all -> e\nend e"
        );
        says(&after(&process, &format!("{people}; complete a user=ann")), wanted);
    }
    for others in ["", "who=bob", "who.leader=1"] {
        let rules = format!("who=ines {others} +mode=vote +passAt=2 +onSelf=skip");
        says(&started(&rules, people), "NO_PARTICIPANT");
    }
}

#[test]
fn the_initiator_does_not_approve_alone_because_somebody_is_missing() {
    let people = "person ines; person bob off; start by=ines";
    says(&started("who.users=ines,bob/asOne +mode=all +onSelf=skip", people), "NO_PARTICIPANT");
    says(&started("who=ines who.groups=law +onSelf=skip +onEmpty=admins", people), "= a");
}

#[test]
fn a_deadline_does_not_approve_for_a_group_whose_members_have_left() {
    let left = "person ann groups=finance; start; person ann groups=finance off";
    for group in ["who.groups=finance/asOne", "groups=finance"] {
        let rules = format!("{group} deadline=PT1H/pass");
        says(&started(&rules, &format!("{left}; wait 3600000")), "NO_PARTICIPANT");
        let acts = format!("person bob groups=finance; {left}; wait 3600000");
        says(&started(&rules, &acts), "finished Completed");
    }
}

#[test]
fn a_named_approver_is_not_replaced_for_being_a_manager_too() {
    let acts = "person ines leader=bob; person bob leader=cfo; person cfo leader=ceo; person ceo; \
                start by=ines; person cfo leader=ceo off; complete a user=bob; complete a user=ceo";
    for rules in ["who.leader=1 who=cfo,ceo", "who.leadersUpTo=3 who=cfo"] {
        says(&started(&format!("{rules} +mode=all +order=sequential"), acts), "NO_PARTICIPANT");
    }
    says(&started("who.leadersUpTo=3 +mode=all +order=sequential", acts), "finished Completed");
}

#[test]
fn the_only_lead_stays_owed_after_leaving_before_their_turn() {
    let acts = "person ann; person cfo leader=ann; person ines leader=cfo; start by=ines; \
                person cfo leader=ann off; complete a user=ann";
    for lead in ["who=cfo!lead", "who.leader=1/part:lead"] {
        let rules = format!("who=ann {lead} +order=sequential");
        says(&started(&rules, acts), "NO_PARTICIPANT");
    }
}

#[test]
fn voters_do_not_decide_for_a_lead_who_has_left_during_a_return() {
    let acts = "person ann; person cfo; person ines; start by=ines; return a user=cfo to=initiator \
                resubmit=straight_back; person cfo off; complete s user=ines";
    says(&started("who=ann,cfo!lead", acts), "NO_PARTICIPANT");
}

#[test]
fn voters_count_as_they_do_alone_if_no_lead_is_found() {
    let acts =
        "person ceo; person ines leader=ceo; person bob off; start by=ines; complete a user=ann";
    for lead in ["who.leader=2/part:lead", "who==~[]!lead", "who=ines!lead +onSelf=skip"] {
        says(&started(&format!("{lead} who=ann,bob +mode=all"), acts), "NO_PARTICIPANT");
    }
}

#[test]
fn the_initiator_does_not_stand_for_those_who_shared_her_place() {
    let people = "person ines groups=heads; person bob groups=heads off; start by=ines $boss=null";
    for rules in [
        "who.groups=heads/part:lead who=ann +onSelf=skip",
        "who.groups=heads/part:lead who=ann +onSelf=superior",
        "who=ann who.users=ines,bob/asOne +mode=all +onSelf=skip",
        "users=ines,=boss +onSelf=skip",
        "who.groups=heads/asOne +onSelf=superior +onEmpty=pass",
        "who.groups=heads/asOne who=ann +mode=all +onSelf=superior",
        "who.groups=heads/asOne/part:lead who=ann +onSelf=superior",
    ] {
        says(&started(rules, people), "NO_PARTICIPANT");
    }
    let above = "department it leader=bob; person bob leader=ines off; person ines; start by=ines";
    says(&started("who.leadersOf=it who=ann +mode=all +onSelf=skip", above), "NO_PARTICIPANT");
}

#[test]
fn a_missing_place_in_a_vote_gets_one_vote_of_its_own() {
    let rules = "who=ann who.groups=law/asOne +mode=vote +passAt=51% +onEmpty=users";
    let acts = format!("{COMPANY}start");
    let two_places = format!("{rules}(cfo) who.groups=tax/asOne");
    says(&started(&two_places, &acts), "NO_PARTICIPANT");
    let listed = "who=ann who.groups=law,tax +mode=vote +passAt=50% +onEmpty=admins";
    says(&started(listed, &format!("{acts}; complete a user=ann")), "= a");
    let refused = format!("{acts}; complete a user=ann decision=reject");
    says(&started(&format!("{rules}(cfo,ines)"), &refused), "finished Rejected");
}

#[test]
fn somebody_without_a_manager_is_the_head_only_if_they_lead() {
    let company = "department co leader=ceo; department new; person ceo dept=co; person bob; \
                   person ann dept=new";
    for (by, wanted) in
        [("ceo", "finished Completed"), ("bob", "NO_PARTICIPANT"), ("ann", "NO_PARTICIPANT")]
    {
        says(&started("who.leader=1 +onEmpty=pass", &format!("{company}; start by={by}")), wanted);
    }
}

#[test]
fn an_assistant_who_has_left_stops_nothing() {
    for rules in ["who=ines +onSelf=skip", "who.leader=1 +onEmpty=pass"] {
        let acts = "person ines; person bob leader=ines off; start by=ines";
        says(&started(&format!("{rules} who=bob!assist"), acts), "finished Completed");
    }
}

#[test]
fn a_manager_who_only_assists_does_not_stand_for_one_who_has_left() {
    let rules = "who=ann who.leader=1 who=ceo!assist +mode=all +order=sequential";
    let acts = "person ann; person ceo; person cfo leader=ceo; person ines leader=cfo; \
                start by=ines; person cfo leader=ceo off; complete a user=ann";
    says(&started(rules, acts), "NO_PARTICIPANT");
}

#[test]
fn nobody_is_chosen_by_comparing_a_missing_value() {
    for rules in [
        r#"who==if~amount>1000~then~"cfo"~else~"bob""#,
        r#"who==if~amount~in~[0..1000]~then~"bob"~else~"cfo""#,
        r#"who.users=${amount>1000?'cfo':'bob'}"#,
        r#"who.users==[{id:"cfo",from:1000},{id:"bob",from:0}][from<amount].id +onEmpty=pass"#,
        r#"who.leader=1/of:=if~amount>1000~then~"ann"~else~"ines""#,
        "who=cfo +autoSkip==if~amount>1000~then~false~else~true",
        "who=cfo +autoSkip=${!(amount>1000)}",
    ] {
        let start = "person ines leader=bob; person bob; start by=ines";
        for amount in ["", " $amount=null"] {
            says(&started(rules, &format!("{start}{amount}")), "EXPRESSION_FAILED");
        }
        let printed = started(rules, &format!("{start} $amount=5"));
        assert!(!printed.contains("EXPRESSION_FAILED"), "{rules}: {printed}");
    }
}

#[test]
fn a_file_can_say_what_a_missing_value_means() {
    for rules in [
        r#"who.users==if~amount!=null~and~amount>1000~then~"cfo"~else~"bob""#,
        r#"who.users==if~amount>1000~and~amount!=null~then~"cfo"~else~"bob""#,
        r#"who.users==if~get~or~else(amount>1000,false)~then~"cfo"~else~"bob""#,
        r#"who.users==if~amount=1000~or~urgent~then~"cfo"~else~"bob""#,
        r#"who.users=${amount!=null&&amount>1000?'cfo':'bob'}"#,
        "who=bob who.users==[][from<5].id",
        "who=bob +autoSkip=${amount<1000}",
        r#"assignee==if~amount>1000~then~"cfo"~else~"bob""#,
    ] {
        says(&started(rules, "start $amount=null; complete a user=bob"), "finished Completed");
    }
}

#[test]
fn a_task_that_opens_again_keeps_nobody_for_a_value_that_is_gone() {
    let process = r#"start s -> a
        user a who==if~amount>1000~then~"cfo"~else~"bob" +guarded=amount -> b
        user b who=zed -> e
        end e"#;
    let acts = "start $amount=5; complete a user=bob; complete b user=zed $amount=null";
    says(&after(process, acts), "EXPRESSION_FAILED");
}

#[test]
fn a_chain_of_managers_that_ends_in_a_circle_is_not_complete() {
    let departments = "department team parent=unit leader=m1; department unit parent=all leader=m2; \
                       department all leader=ceo; person ines dept=team; person m1 dept=team; person ceo";
    for circle in [
        "person ines leader=m1; person m1 leader=m2; person m2 leader=m1",
        "person ines leader=m1; person m1 leader=ines",
        &format!("{departments}; person m2 dept=team"),
    ] {
        for rules in ["who.leadersUpTo=top +mode=all", "who.leadersUpTo=3 +mode=all"] {
            says(&started(rules, &format!("{circle}; start by=ines")), "form a circle");
        }
    }
    let head = "department office leader=sec; person ines leader=ceo; person sec leader=ceo; \
                person ceo leader=ceo dept=office; start by=ines; complete a user=ceo; complete a user=sec";
    says(&started("who.leadersUpTo=top +mode=all", head), "finished Completed");
}

#[test]
fn nobody_knows_the_managers_above_one_who_was_removed() {
    let company = "department team leader=carl; person carl; person m2 leader=carl; person m1 leader=m2; \
                   person ines leader=m1 dept=team; forget m1; start by=ines";
    for rules in ["who.leadersUpTo=top", "who.leadersUpTo=2", "who.leader=2"] {
        says(&started(&format!("{rules} +mode=all"), company), "NO_PARTICIPANT");
    }
    let by_departments = "department team parent=all leader=m1; department all leader=carl; person carl; \
                          person ines dept=team; forget m1; start by=ines";
    for (rules, company) in [("who.leader=1", company), ("who.leadersUpTo=top", by_departments)] {
        let acts = format!("{company}; complete a user=carl");
        says(&started(&format!("{rules} +mode=all"), &acts), "finished Completed");
    }
}

#[test]
fn only_the_head_of_the_company_ends_a_chain() {
    let company =
        "department all leader=ceo; department team parent=all leader=bob; person ines dept=team";
    let member = format!("{company}; person bob dept=team; person ceo dept=team; start by=ines");
    let acts = format!("{member}; complete a user=bob; complete a user=ceo");
    says(&started("who.leadersUpTo=top +mode=all", &acts), "finished Completed");
    let two_tops = format!(
        "{company}; person bob dept=team leader=bob; person ceo dept=all; person zed; person yan leader=zed; start by=ines"
    );
    says(&started("who.leader=3 +onEmpty=pass", &two_tops), "NO_PARTICIPANT");
}
