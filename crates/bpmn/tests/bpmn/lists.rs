//! Lists with Chinese separators, and the name that Flowable's modeler gives the initiator.

use bpmn::{Approval, FieldAccess, FormField, OnEmpty, Veto, Who};

use crate::common::{definition, notices, of, process, shorts, through, user_task};

fn task(inside: &str) -> String {
    format!(
        "<userTask id='x' q:assignee='a'><extensionElements>{inside}</extensionElements></userTask>"
    )
}

fn rules(inside: &str) -> Approval {
    user_task(&task(inside)).rules().clone()
}

fn form(field: &str) -> String {
    process(&format!(
        "<extensionElements><fields xmlns='https://quorate.dev/form'><field name='a' type='choice' {field}/></fields></extensionElements>
        <startEvent id='s'/><sequenceFlow sourceRef='s' targetRef='e'/><endEvent id='e'/>"
    ))
}

fn values(field: &FormField) -> Vec<&str> {
    field.options.iter().map(|it| it.value.as_str()).collect()
}

#[test]
fn chinese_separators_split_the_lists_of_rules() {
    let found = rules(
        "<q:approval guarded='amount，supplier' requires='a；b' veto='bob，cy' onEmpty='users(a、b)，admins'>
        <q:participant users='bob、${boss}'/></q:approval><q:field name='salary，bonus' access='hidden'/>",
    );
    assert_eq!(found.guarded, ["amount", "supplier"]);
    assert_eq!(found.requires, ["a", "b"]);
    assert_eq!(found.veto, Veto::Users(vec!["bob".into(), "cy".into()]));
    assert_eq!(found.on_empty, [OnEmpty::Users(vec!["a".into(), "b".into()]), OnEmpty::Admins]);
    assert!(matches!(&found.participants[0].who, Who::Users(users) if users.len() == 2));
    assert_eq!(found.fields.access("salary"), FieldAccess::Hidden);
    assert_eq!(found.fields.access("bonus"), FieldAccess::Hidden);
    let task = user_task("<userTask id='x' f:candidateGroups='财务、法务'/>");
    assert_eq!(shorts(&task.candidate_groups), ["财务", "法务"]);
}

#[test]
fn chinese_separators_split_options_and_their_default() {
    let xml = form("options='事假，病假、年假' multiple='true' default='事假，年假'");
    let field = &definition(&xml).form[0];
    assert_eq!(values(field), ["事假", "病假", "年假"]);
    assert_eq!(field.default.as_deref(), Some(r#"["事假","年假"]"#));
    assert!(notices(&xml).is_empty());
}

/// A stored file is imported again, so splitting must not make an error of it.
#[test]
fn a_list_that_is_wrong_once_it_is_split_gets_a_notice() {
    for (field, options) in [
        ("options='是，很好, 是，一般'", &["是，很好", "是，一般"][..]),
        ("options='是，是'", &["是，是"]),
        ("options='是，同意' default='是，同意'", &["是，同意"]),
    ] {
        assert_eq!(values(&definition(&form(field)).form[0]), options);
        assert_eq!(notices(&form(field)), ["list-unclear"], "{field}");
    }
    let twice = "<q:field name='a，b' access='hidden'/><q:field name='a' access='read'/>";
    assert_eq!(notices(&through(&task(twice))), ["list-unclear"]);
    let fields = rules(twice).fields;
    assert_eq!([fields.access("a"), fields.access("b")], [FieldAccess::Read, FieldAccess::Hidden]);
    let to_a_node = process(&format!(
        "<startEvent id='s'/><sequenceFlow sourceRef='s' targetRef='初审、复核'/><userTask id='初审、复核' q:assignee='a'/>
        <sequenceFlow sourceRef='初审、复核' targetRef='x'/>{}<sequenceFlow sourceRef='x' targetRef='e'/><endEvent id='e'/>",
        task("<q:return to='初审、复核'/>")
    ));
    assert!(notices(&to_a_node).is_empty());
}

#[test]
fn the_initiator_of_flowables_modeler_is_the_initiator() {
    let initiator = of(&user_task("<userTask id='x' q:assignee='= initiator'/>").assignee);
    let task =
        user_task("<userTask id='x' f:assignee='$INITIATOR' f:candidateUsers='$INITIATOR'/>");
    assert_eq!(of(&task.assignee), initiator);
    assert_eq!(shorts(&task.candidate_users), [initiator]);
}
