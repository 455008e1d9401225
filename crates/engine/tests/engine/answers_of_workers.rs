//! What a worker has answered spares no guard once it is undone or overwritten.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;

const STOPS: &str = "the request has passed x only because";
const REST: &str = "user g who=cfo +guarded=amount -> pay\njob pay pays=true -> e\nend e";

#[test]
fn nobody_writes_over_an_answer_that_the_form_does_not_offer() {
    let form = |more: &str| {
        format!(
            "<extensionElements><form:fields xmlns:form=\"https://quorate.dev/form\">\
            <form:field name=\"amount\" type=\"number\"/>{more}</form:fields></extensionElements>"
        )
    };
    let offered = form("<form:field name=\"left\" type=\"number\" later=\"true\"/>");
    for (head, sent, wanted) in [
        (form(""), "$left=9000", STOPS),
        (form(""), "$left=60", "g"),
        (form(""), "$note=1", "g"),
        (offered, "$left=9000", "pay"),
        (String::new(), "$left=9000", "pay"),
    ] {
        let text = format!(
            "{head}\nstart s -> k\njob k -> b\nuser b who=bob -> x\nxor x -> g [= amount > left], pay default\n{REST}"
        );
        let mut family = Family::start(&text, IDLE);
        family.members[0].may_stop = wanted == STOPS;
        family.caller(&format!("complete-job k $left=50; complete b user=bob {sent}"));
        says(&family.state(), wanted);
        if wanted == STOPS {
            family.caller(&format!("resolve #{}", family.incident()));
            assert_eq!(family.state(), "g");
        }
    }
}

#[test]
fn the_answer_for_an_old_amount_spares_no_guard_of_the_new_one() {
    let text = format!(
        "start s -> k\njob k -> b\nboundary t on=k error=DOWN -> b\nuser b who=bob -> x
        xor x -> pay [= eur != null and eur < 1000], g default\n{REST}"
    );
    for (amount, answer, wanted) in [
        (9000, "error k code=DOWN", STOPS),
        (9000, "complete-job k $eur=8100", "g"),
        (101, "complete-job k $eur=90", "pay"),
        (100, "error k code=DOWN", "pay"),
    ] {
        let mut family = Family::start(&text, IDLE);
        family.members[0].may_stop = wanted == STOPS;
        family.caller("complete-job k $eur=90; return b user=bob to=initiator");
        family.caller(&format!(
            "complete s user=ines $amount={amount}; {answer}; complete b user=bob"
        ));
        says(&family.state(), wanted);
        if wanted == STOPS {
            family.caller(&format!("resolve #{}", family.incident()));
            assert_eq!(family.state(), "g");
        }
    }
}

#[test]
fn whoever_stands_in_for_a_job_may_give_its_old_answer() {
    let text = format!(
        "start s -> k\njob k -> b\nboundary t on=k error=DOWN -> m\nuser m who=max -> b\nuser b who=bob -> x
        xor x -> pay [= risk = \"low\"], g default\n{REST}"
    );
    let mut family = Family::start(&text, IDLE);
    family.caller(
        "complete-job k $risk=low; return b user=bob to=initiator; complete s user=ines $amount=90",
    );
    family.caller("error k code=DOWN; complete m user=max $risk=low; complete b user=bob");
    assert_eq!(family.state(), "pay");
}

/// The check `k` has answered for an amount of 100, and the request is submitted again.
fn resubmitted(check: &str, called: &str, amount: u32) -> Family {
    let text = format!(
        "start s -> {check}\nuser b who=bob -> x\nxor x -> pay [= risk = \"low\"], g default\n{REST}"
    );
    let mut family = Family::start(&text, called);
    family.members[0].may_stop = true;
    family.child("complete-job k $risk=low");
    family
        .caller(&format!("return b user=bob to=initiator; complete s user=ines $amount={amount}"));
    family
}

#[test]
fn the_same_holds_wherever_an_event_ends_the_job() {
    let (inside, call) =
        ("p\nsub p -> b {\nstart ps -> k\njob k -> pe\nend pe", "c\nCALL\nflow c -> b");
    let (down, late) = ("error k code=DOWN", "wait 3600000");
    let job = "start s -> k\njob k -> e\nend e";
    let hidden =
        "k\njob k -> b\nboundary t on=k error=DOWN -> m\nuser m who=max field=risk:hidden -> b";
    for (check, called, ends) in [
        (format!("{inside}\n}}\nboundary t on=p duration=PT1H -> b"), IDLE.to_owned(), late),
        (
            format!("{inside}\nsub v event {{\nstart t error=DOWN -> ve\nend ve\n}}\n}}"),
            IDLE.to_owned(),
            down,
        ),
        (call.to_owned(), format!("{job}\nboundary t on=k error=DOWN -> e"), down),
        (format!("{call}\nboundary t on=c duration=PT1H -> b"), job.to_owned(), late),
        (hidden.to_owned(), IDLE.to_owned(), "error k code=DOWN; complete m user=max"),
    ] {
        for (amount, ends, wanted) in
            [(9000, ends, STOPS), (9000, "complete-job k $risk=low", "pay"), (100, ends, "pay")]
        {
            let mut family = resubmitted(&check, &called, amount);
            let at = if ends == late { 0 } else { family.members.len() - 1 };
            family.run(at, ends);
            family.caller("complete b user=bob");
            says(&family.state(), wanted);
        }
    }
}

#[test]
fn an_answer_for_an_old_amount_spares_no_rejected_end() {
    let text = "start s -> k\njob k -> m\nboundary t on=k error=DOWN -> m\nuser m who=max +guarded=amount -> x
        xor x -> pay [= budget = \"ok\"], no default\njob pay pays=true -> e\nend e outcome=e
        end no outcome=no rejected";
    for (amount, wanted) in [(9000, STOPS), (100, "pay")] {
        let mut family = Family::start(text, IDLE);
        family.members[0].may_stop = wanted == STOPS;
        family.caller("complete-job k $budget=ok; return m user=max to=initiator");
        family.caller(&format!("complete s user=ines $amount={amount}; error k code=DOWN"));
        family.caller("complete m user=max");
        says(&family.state(), wanted);
    }
}

#[test]
fn an_answer_that_is_given_again_outlasts_the_end_of_its_sub_process() {
    let check = "p\nsub p -> b {\nstart ps -> k\njob k -> l\njob l -> pe\nend pe\n}
        boundary t on=p duration=PT1H -> b";
    let text = format!(
        "start s -> {check}\nuser b who=bob -> x\nxor x -> pay [= risk = \"low\"], g default\n{REST}"
    );
    let mut family = Family::start(&text, IDLE);
    family.caller("complete-job k $risk=low; complete-job l; return b user=bob to=initiator");
    family.caller("complete s user=ines $amount=900; complete-job k $risk=low; wait 3600000");
    family.caller("complete b user=bob");
    assert_eq!(family.state(), "pay");
}
