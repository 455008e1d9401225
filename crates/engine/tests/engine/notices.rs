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
        ("<quorate:approval requires='Amount'/>", "Write amount,"),
        ("<quorate:approval signatureFor='aprove'/>", "Write approve,"),
        ("<quorate:field name='Salary' access='hidden'/>", "Write salary,"),
        ("<quorate:field name='Salary' access='required'/>", "Write salary,"),
        ("<quorate:approval guarded='items.price'/>", "Write items,"),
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
    assert_eq!(ends("tell [= note = \"reject\"], yes default", ""), [""; 0]);
    assert_eq!(ends("a [= decision = \"reject\"], tell [= amount > 5], yes default", ""), [""; 0]);
}
