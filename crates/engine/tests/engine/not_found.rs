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
            for nothing in ["null", "\"\""] {
                is_owed(&participant, &format!("{company}start by=ines $named={nothing}"));
            }
            let acts = format!("{company}start by=ines $named=[]; complete a user=cfo");
            says(&started(&format!("who=cfo {participant} +mode=all"), &acts), "Completed");
        }
    }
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
