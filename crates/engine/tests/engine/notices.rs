//! Notices about names that mean nothing, and about a reject that ends as completed.

use engine::Limits;

use crate::support::model;

const FORM: &str = "<extensionElements><fields xmlns='https://quorate.dev/form'>\
    <field name='amount' type='number'/><field name='salary' type='number'/>\
    <field name='items' type='table' columns='price'/></fields></extensionElements>\n";

/// The notices of one rule, each with its element, message and hint.
fn notices(rule: &str, text: &str) -> Vec<String> {
    let found = model(text).doubts(&Limits::default()).into_iter().filter(|it| it.rule == rule);
    found.map(|it| format!("{}: {}. {}", it.element.unwrap(), it.message, it.hint)).collect()
}

fn with_rules(form: &str, inside: &str) -> String {
    format!(
        "{form}start s -> a\n<userTask id='a'><extensionElements>{inside}</extensionElements></userTask>\n\
         flow a -> x\nxor x -> e [= budget > 5], e default\nend e"
    )
}

#[test]
fn a_name_that_is_no_field_gets_a_notice() {
    let voters = "<quorate:participant users='ann, bob'/></quorate:approval>";
    for (inside, expected) in [
        (
            "<quorate:approval guarded='amout'/>",
            "guarded names amout, which is no field or variable of this file. Write amount,",
        ),
        ("<quorate:approval guarded='total'/>", "guarded names total"),
        ("<quorate:approval guarded='amount salary'/>", "Write amount,salary,"),
        ("<quorate:approval requires='Amount'/>", "Write amount,"),
        ("<quorate:approval signatureFor='aprove'/>", "Write approve,"),
        ("<quorate:field name='Salary' access='hidden'/>", "Write salary,"),
        ("<quorate:field name='Salary' access='required'/>", "Write salary,"),
        ("<quorate:approval guarded='items.prize'/>", "Write items.price,"),
        ("<quorate:approval guarded='price'/>", "Write items.price,"),
        ("<quorate:approval requires='items.price'/>", "Write items,"),
        (
            "<quorate:handler events='task.submitted' jobType='j' variables='items.prize'/>",
            "Write items.price,",
        ),
        (&format!("<quorate:approval veto='Bob'>{voters}"), "Write bob,"),
        (&format!("<quorate:approval veto='cy'>{voters}"), "veto names cy"),
    ] {
        let found = notices("name-unknown", &with_rules(FORM, inside));
        assert!(matches!(&found[..], [only] if only.contains(expected)), "{inside}: {found:?}");
    }
    let right = "<quorate:approval guarded='*, amount, budget' requires='note' opinionFor='reject, later'/>\
        <quorate:field name='items.price, salary' access='hidden'/><quorate:field name='note' access='write'/>";
    assert_eq!(notices("name-unknown", &with_rules(FORM, right)), [""; 0]);
}

#[test]
fn without_a_form_only_a_near_miss_gets_a_notice() {
    let found =
        notices("name-unknown", &with_rules("", "<quorate:approval guarded='total, budgte'/>"));
    assert!(matches!(&found[..], [only] if only.contains("Write budget,")), "{found:?}");
}

#[test]
fn a_decision_of_no_task_gets_a_notice() {
    let file = |read: &str| {
        format!(
            "start s -> legal\nuser legal assignee=a -> x\nxor x -> e [{read}], e default\nend e"
        )
    };
    for read in ["= decisions.Legal = \"approve\"", "${decisions.legal2 == 'approve'}"] {
        assert_eq!(notices("name-unknown", &file(read)).len(), 1, "{read}");
    }
    assert_eq!(notices("name-unknown", &file("= decisions.legal = \"approve\"")), [""; 0]);
}

#[test]
fn an_unknown_field_of_an_http_task_gets_a_notice() {
    let file = "start s -> h\n<serviceTask id='h' flowable:type='http'><extensionElements>\
        <flowable:field name='requestUrl' stringValue='${url}'/><flowable:field name='failStatusCode' stringValue='5XX'/>\
        </extensionElements></serviceTask>\nflow h -> e\nend e";
    let found = notices("name-unknown", file);
    assert!(matches!(&found[..], [only] if only.contains("Write failStatusCodes,")), "{found:?}");
}

#[test]
fn the_end_of_the_line_for_a_reject_gets_a_notice_unless_it_refuses() {
    let ends = |lines: &str, end: &str| {
        let file = format!(
            "start s -> a\nuser a assignee=ann -> b\nuser b assignee=bob -> x\nxor x -> {lines}\n\
             job tell type=mail -> no\nend yes outcome=yes\nend no outcome=no {end}"
        );
        let found = notices("reject-ends-completed", &file);
        found.iter().map(|it| it.split(':').next().unwrap().to_owned()).collect::<Vec<_>>()
    };
    for lines in [
        "tell [= decision = \"reject\"], yes default",
        "yes [= decision = \"approve\"], tell default",
        "yes [${decision != 'reject'}], tell default",
        "tell [= upper case(decisions.a) = \"REJECT\"], yes default",
        "tell [= decision = \"reject\" and amount > 5], yes default",
    ] {
        assert_eq!(ends(lines, ""), ["no"], "{lines}");
        assert_eq!(ends(lines, "rejected"), [""; 0], "{lines}");
    }
    assert_eq!(ends("tell [${!pass}], yes [${pass}]", ""), ["no"]);
    assert_eq!(ends("yes [${auditResult == 1}], tell default", ""), ["no"]);
    assert_eq!(ends("tell [= amount > 5], yes default", ""), [""; 0]);
    assert_eq!(ends("tell [= note = \"reject\"], yes default", ""), ["no"]);
    assert_eq!(ends("a [= decision = \"reject\"], tell [= amount > 5], yes default", ""), [""; 0]);
}

#[test]
fn a_verdict_in_a_variable_gets_its_binding() {
    let file = |lines: &str| {
        format!("start s -> a\nuser a assignee=ann -> x\nxor x -> {lines}\nend yes\nend no")
    };
    for (lines, binding) in [
        ("no [${!pass}], yes [${pass}]", r#""pass" approve="true" reject="false""#),
        ("no [${rejected}], yes default", r#""rejected" approve="false" reject="true""#),
        ("yes [${hrPass == 'true'}], no default", r#""hrPass" approve="'true'" reject="'false'""#),
        ("yes [${msg == '同意'}], no [${msg == '驳回'}]", r#""msg" approve="同意" reject="驳回""#),
        ("yes [${auditResult == 1}], no default", r#""auditResult" approve="1" reject="0""#),
    ] {
        let found = notices("verdict-not-bound", &file(lines));
        assert!(matches!(&found[..], [only] if only.contains(binding)), "{lines}: {found:?}");
    }
    let of_call = "no [${calledOutcomeClass == 'rejected'}], yes default";
    for lines in ["no [${urgent}], yes default", "no [${days > 0}], yes default", of_call] {
        assert_eq!(notices("verdict-not-bound", &file(lines)), [""; 0], "{lines}");
    }
}

#[test]
fn a_reject_that_ends_the_instance_gets_a_notice_only_if_a_way_is_drawn_for_it() {
    let count = |behind: &str| {
        let file = format!("start s -> a\nuser a assignee=ann -> {behind}\nend yes outcome=yes");
        notices("reject-ends-instance", &file).len()
    };
    let (no, read) = ("end no outcome=no rejected", "[= decision = \"reject\"], yes default");
    assert_eq!(count("yes"), 0);
    assert_eq!(count(&format!("x\nxor x -> no {read}\n{no}")), 0);
    assert_eq!(count(&format!("x\nxor x -> no [= score < 5], yes default\n{no}")), 1);
    assert_eq!(count(&format!("x\nxor x -> y [= big], yes default\nxor y -> no {read}\n{no}")), 1);
}

#[test]
fn a_call_of_a_bean_gets_a_notice_or_is_refused_where_nothing_can_wait() {
    let file = "start s -> x\nxor x -> e [${risk.isLow(order)}], e default\nend e";
    let found = notices("bean-call-becomes-job", file);
    assert!(matches!(&found[..], [only] if only.contains("expression:${risk.isLow(order)}")));
    let file = crate::support::notation::to_xml(
        "start s -> c\n<intermediateCatchEvent id='c'><conditionalEventDefinition>\
         <condition>${stock.has(item)}</condition></conditionalEventDefinition></intermediateCatchEvent>\n\
         flow c -> e\nend e",
    );
    let mut read = bpmn::import(file.as_bytes(), &bpmn::Limits::default()).unwrap();
    let problems = engine::Model::new(read.definitions.remove(0), &Limits::default()).unwrap_err();
    assert_eq!(problems[0].rule, "expression-invalid");
}

#[test]
fn a_variable_that_parallel_runs_share_gets_a_notice() {
    let found = |outside: &str, runs: &str, sets: &str| {
        let file = format!(
            "{outside}\nstart s -> p\nsub p -> e {{\n\
             <multiInstanceLoopCharacteristics {runs}><loopCardinality>2</loopCardinality></multiInstanceLoopCharacteristics>\n\
             start ps -> set\neval set {sets} -> u\nuser u assignee=${{owner}} -> pe\nend pe\n}}\nend e"
        );
        notices("runs-share-variable", &file).concat()
    };
    let declared = "<dataObject id='d' name='owner'/>";
    let (plain, built) = ("do=${item} result=owner", "do=${owner.boss+1} result=owner");
    assert!(found(declared, "", plain).contains("read owner, which is one variable"));
    assert!(found("", "", built).contains("each run builds on its value"));
    assert_eq!(found("", "", plain), "", "each run keeps its own");
    assert_eq!(found("", "", "do=${sum+1} result=sum"), "", "nothing else reads the sum");
    assert_eq!(found(declared, "isSequential='true'", plain), "");
}

#[test]
fn a_date_field_that_is_used_as_a_date_gets_a_notice() {
    let form = FORM.replace("name='salary' type='number'", "name='day' type='date'");
    let found = |condition: &str| {
        let text = format!("{form}start s -> x\nxor x -> e [= {condition}], e default\nend e");
        notices("date-is-text", &text)
    };
    for wrong in
        ["day > today()", "day.year = 2027", "(day - day).days > 1", "day of week(day) = 1"]
    {
        assert!(
            found(wrong)[0].ends_with("a date field holds a text. Write date(day)."),
            "{wrong}"
        );
    }
    for right in ["date(day) > today()", "day > \"2027-01-01\"", "day != null", "other > today()"] {
        assert_eq!(found(right), [""; 0], "{right}");
    }
}

#[test]
fn a_condition_that_is_never_true_or_false_is_refused() {
    let refusal = |condition: &str| {
        let text = format!(
            "start s -> x\nuser x -> e\n<sequenceFlow id='f' sourceRef='x' targetRef='e'>\
             <conditionExpression>{condition}</conditionExpression></sequenceFlow>\nend e"
        );
        let stored = engine::Model::new(model(&text).definition().clone(), &Limits::default());
        stored.unwrap().with_sound_conditions().err().map(|it| (it[0].rule, it[0].is_notice()))
    };
    for wrong in ["${days > 3} and ${paid}", "${days} > 3", "= days + 1", "= if a then 1 else 0"] {
        assert_eq!(refusal(wrong), Some(("condition-never-boolean", false)), "{wrong}");
    }
    for right in ["${days > 3 and paid}", "= paid", "= is-paid", "= if a then b else 0"] {
        assert_eq!(refusal(right), None, "{right}");
    }
}

#[test]
fn an_expression_of_a_camunda_form_that_has_no_effect_gets_a_notice() {
    let form = r#"<extensionElements><zeebe:userTaskForm id='f'>{"components": [
        <!---->{"type": "textfield", "key": "a", "conditional": {"hide": "=1 +"}, "validate": {"pattern": "("}},
        <!---->{"type": "number", "key": "b", "validate": {"max": "=salary"}}]}</zeebe:userTaskForm></extensionElements>
        "#;
    let link = "<zeebe:formDefinition formKey='camunda-forms:bpmn:f'/><quorate:field name='salary' access='hidden'/>";
    let found = notices("form-not-obeyed", &with_rules(form, link)).join("\n");
    for expected in ["`1 +` of a", "its pattern can't be read", "it reads salary, which is hidden"]
    {
        assert!(found.contains(expected), "{found}");
    }
}
