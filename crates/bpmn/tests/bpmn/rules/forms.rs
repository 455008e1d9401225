//! Forms: our own, and those of other engines.

use bpmn::{ElementKind, FieldAccess, FieldType};

use super::Expected;
use crate::common::{definition, through};

const FORM: &str = "xmlns='https://quorate.dev/form'";

fn form(fields: &str) -> String {
    let form = format!("<extensionElements><fields {FORM}>{fields}</fields></extensionElements>");
    through("<task id='x'/>").replace("<startEvent", &format!("{form}<startEvent"))
}

fn task(extensions: &str) -> String {
    through(&format!(
        "<userTask id='x'><extensionElements>{extensions}</extensionElements></userTask>"
    ))
}

#[rustfmt::skip]
pub(crate) fn rows() -> Vec<(Expected, String)> {
    const ATTRIBUTE: Expected = &[("form-attribute-not-allowed", "p")];
    let many: String = (0..301).map(|n| format!("<field name='f{n}' type='text'/>")).collect();
    vec![
        (&[], form("<field name='金额' type='money' currency='CNY'/><field name='t' type='table' columns='a, b'/>")),
        (&[("form-element-unknown", "p")], form("<field name='a' type='text'><option value='b'/></field>")),
        (&[("form-element-unknown", "x")], task(&format!("<fields {FORM}/>"))),
        (ATTRIBUTE, form("<field name='a' type='text' requierd='true'/>")),
        (ATTRIBUTE, form("<field name='a' type='text' currency='CNY'/>")),
        (ATTRIBUTE, form("<field name='a' type='text' required='true' later='true'/>")),
        (ATTRIBUTE, form("<field name='a' type='number' check='a > 0'/>")),
        (ATTRIBUTE, form("<field name='a' type='date' default='= today()'/>")),
        (&[("form-type-unknown", "p")], form("<field name='a' type='string'/>")),
        (&[("form-type-unknown", "p")], form("<field name='a' type='table'><field name='b' type='table'/></field>")),
        (&[("form-name-invalid", "p")], form("<field name='a.b' type='text'/>")),
        (&[("form-name-invalid", "p")], form("<field name='initiator' type='text'/>")),
        (&[("form-name-duplicate", "p")], form("<field name='a' type='text'/><field name='a' type='date'/>")),
        (&[("form-option-invalid", "p")], form("<field name='a' type='choice' options='b'><option value='b'/></field>")),
        (&[("form-count-invalid", "p")], form("<field name='a' type='choice'/>")),
        (&[("form-count-invalid", "p")], form(&many)),
        (&[("list-unclear", "p")], form("<field name='a' type='choice' options='甲，乙, 丙'/>")),
        (&[("pause-without-retries", "x")], task("<q:handler events='task.before_submit' jobType='j' pause='PT0.5S'/>")),
        (&[], task("<q:handler events='task.before_submit' jobType='j' pause='PT0.5S' retries='1'/>")),
        (&[], task("<q:handler events='task.submitted' jobType='j' pause='PT1S'/>")),
        (&[], form("<field name='a' type='table' show='= true'><field name='b' type='percent' later='true'/></field>")),
        (ATTRIBUTE, form("<field name='a' type='table'><field name='b' type='text' show='= true'/></field>")),
        (&[("form-not-obeyed", "x")], task("<f:formProperty id='a' type='myType'/>")),
        (&[("form-not-obeyed", "x")], task("<f:formProperty id='a' type='long'/><f:formProperty id='a'/>")),
        (&[("form-not-obeyed", "x")], task("<z:formDefinition formKey='camunda-forms:bpmn:gone'/>")),
        (&[("form-not-deployed", "x")], task("<z:formDefinition formId='ask'/>")),
        (&[("form-not-deployed", "x")], through("<userTask id='x' c:formRef='ask' c:formRefBinding='latest'/>")),
        (&[("form-not-deployed", "x")], through("<userTask id='x' c:formKey='camunda-forms:deployment:a.form'/>")),
        (&[("form-not-obeyed", "x")], through("<userTask id='x' c:formKey='embedded:app:forms/a.html'/>")),
    ]
}

#[test]
fn forms_of_other_engines_become_fields_and_rights() {
    let embedded = r#"<extensionElements><z:userTaskForm id='u'>{"components": [{"type": "group", "components": [
        {"key": "tags", "type": "taglist", "values": [{"value": "a", "label": "A"}], "validate": {"required": true}}]}]}
        </z:userTaskForm></extensionElements>
        <startEvent id="s"><extensionElements><c:formData>
          <c:formField id='days' label='Days' type='long' defaultValue='1'><c:validation>
            <c:constraint name='required'/><c:constraint name='max' config='30'/></c:validation></c:formField>
        </c:formData></extensionElements></startEvent>"#;
    let xml = task(
        "<a:formProperty id='fine' variable='ok' type='boolean' writable='false'/>
         <z:formDefinition formKey='camunda-forms:bpmn:u'/>",
    );
    let found = definition(&xml.replace(r#"<startEvent id="s"/>"#, embedded));
    let fields = found.form.iter().map(|it| (it.name.as_str(), it.kind, it.required, it.later));
    let expected =
        [("days", FieldType::Number, true, false), ("ok", FieldType::YesNo, false, true)];
    assert_eq!(Vec::from_iter(fields), expected);
    let tags = &found.node_forms[0].fields[0].field;
    assert_eq!(
        (&*found.node_forms[0].node, &*tags.name, tags.kind),
        ("x", "tags", FieldType::Choice)
    );
    let days = &found.form[0];
    assert_eq!(days.check.as_ref().unwrap().source, "`days` = floor(`days`) and `days` <= 30");
    assert_eq!(days.default.as_deref(), Some("1"));
    let ElementKind::UserTask(task) = &found.element(found.find("x").unwrap()).kind else {
        panic!()
    };
    let rights = ["tags", "ok", "days"].map(|name| task.fields().access(name));
    assert_eq!(rights, [FieldAccess::Required, FieldAccess::Read, FieldAccess::Write]);
    assert_eq!(task.approval, None, "a form gives a task no rules of approval");
}
