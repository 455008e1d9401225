//! What the extensions of RuoYi-Flowable compile to.

use bpmn::{ElementKind, Limits, Mode, Text, Who, import_of_first_release};

use crate::common::{definition, notices, through, user_task};

fn ids(ids: &[&str]) -> Vec<Text> {
    ids.iter().map(|it| Text::Literal((*it).into())).collect()
}

fn task(kind: &str, people: &str, inside: &str) -> String {
    format!("<userTask id='x' f:dataType='{kind}' f:text='names' {people}>{inside}</userTask>")
}

#[test]
fn groups_are_roles_or_departments() {
    for (kind, groups, who) in [
        ("ROLES", "ROLE2,ROLE3", Who::Roles(ids(&["2", "3"]))),
        ("ROLES", "ROLE_HR,hr", Who::Roles(ids(&["ROLE_HR", "hr"]))),
        ("DEPTS", "DEPT102", Who::Departments(ids(&["102"]))),
    ] {
        let written = task(kind, &format!("f:candidateGroups='{groups}'"), "");
        let only = user_task(&written).rules().participants[0].clone();
        assert_eq!((only.who, only.as_one), (who, true));
        let file = through(&written);
        assert_eq!(notices(&file), [""; 0]);
        let stored = import_of_first_release(file.as_bytes(), &Limits::default()).unwrap();
        let has_groups = |it: &bpmn::Element| matches!(&it.kind, ElementKind::UserTask(task) if !task.candidate_groups.is_empty());
        assert!(stored.definitions[0].elements.iter().any(has_groups));
    }
}

#[test]
fn only_a_kind_that_is_not_obeyed_gets_a_notice() {
    let found = |kind, people| notices(&through(&task(kind, people, "")));
    assert_eq!(found("USERS", "f:assignee='1'"), [""; 0]);
    assert_eq!(found("INITIATOR", "f:assignee='${initiator}'"), [""; 0]);
    assert_eq!(found("USERS", ""), ["people-not-read"]);
    assert_eq!(found("ROLES", "f:candidateGroups='${roles}'"), ["extension-not-executed"]);
}

#[test]
fn runs_for_the_candidates_are_one_vote() {
    let runs = "<multiInstanceLoopCharacteristics isSequential='true' f:elementVariable='assignee' \
        f:collection='${multiInstanceHandler.getUserIds(execution)}'><completionCondition>\
        ${nrOfCompletedInstances >= nrOfInstances}</completionCondition></multiInstanceLoopCharacteristics>";
    for (kind, people, who) in [
        ("ROLES", "f:candidateGroups='ROLE2'", Who::Roles(ids(&["2"]))),
        ("USERS", "f:candidateUsers='4,7'", Who::Users(ids(&["4", "7"]))),
    ] {
        let written = task(kind, &format!("f:assignee='${{assignee}}' {people}"), runs);
        let rules = user_task(&written).rules().clone();
        assert_eq!((rules.mode, rules.sequential), (Mode::All, true));
        assert_eq!((&rules.participants[0].who, rules.participants[0].as_one), (&who, false));
        let elements = definition(&through(&written)).elements;
        assert!(elements.iter().all(|it| it.extras().repeat.is_none()));
    }
}
