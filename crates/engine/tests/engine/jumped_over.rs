//! What a script has made of a guarded value is not paid if the flow has jumped over that script after a change.

use crate::computed_values::computes;
use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;

const NET: (&str, &str) = ("net", "amount * 0.8");

fn script(id: &str, (name, formula): (&str, &str), next: &str) -> String {
    format!("{}\nflow {id} -> {next}", computes(id, name, formula))
}

/// The worker of a mail changes something, and the CFO approves again.
fn changed(scripts: &str, answer: &str) -> Family {
    let process = format!(
        "start s -> a\nuser a who=cfo +guarded=amount,iban -> k\n{scripts}
        job mail -> pay\njob pay pays=true -> e\nend e"
    );
    let mut family = Family::start(&process, IDLE);
    family.members[0].may_stop = true;
    family.caller(&format!("complete a user=cfo; complete-job mail {answer}; complete a user=cfo"));
    family
}

#[test]
fn each_old_result_stops_the_payment_until_it_has_its_value() {
    let mut family = changed(
        &[script("k", NET, "l"), script("l", ("due", "net + 5"), "mail")].join("\n"),
        "$amount=10",
    );
    for (wanted, values) in
        [("k has made net", ""), ("k has made net", "$net=8"), ("l has made due", "$due=13")]
    {
        says(&family.state(), wanted);
        says(&family.state(), "resolve this incident with the new result");
        family.caller(&format!("resolve #{} {values}", family.incident()));
    }
    assert_eq!(family.state(), "pay");
}

#[test]
fn one_in_a_sub_process_stops_it_too_and_can_be_waived() {
    let inside =
        &format!("sub k -> mail {{\nstart ks -> l\n{}\nend ke\n}}", script("l", NET, "ke"));
    let mut family = changed(inside, "$amount=10");
    says(&family.state(), "l has made net of an earlier value of amount");
    let incident = family.incident();
    family.caller(&format!("mend #{incident} skip user=root groups=admin; complete-job pay"));
    assert_eq!(family.state(), "completed e");
}

#[test]
fn a_result_that_is_the_same_or_was_set_since_is_paid() {
    for (result, answer) in
        [(NET, "$iban=7"), (NET, "$amount=10 $net=9"), (("large", "amount > 1000"), "$amount=10")]
    {
        assert_eq!(changed(&script("k", result, "mail"), answer).state(), "pay", "{answer}");
    }
}
