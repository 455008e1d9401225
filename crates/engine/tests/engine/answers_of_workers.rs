//! What a worker has answered spares no guard once it is undone or overwritten.

use crate::derived_values::IDLE;
use crate::guarded_results::script;
use crate::one_account::Family;
use crate::owed_people::says;

const STOPS: &str = "the request has passed x only because";
const REST: &str = "user g who=cfo +guarded=amount -> pay\njob pay pays=true -> e\nend e outcome=e";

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

#[test]
fn an_undone_answer_counts_until_somebody_gives_it_again() {
    let left_out = "y\nxor y -> k [= amount < 1000], b default\njob k -> b";
    let kept = "y\nxor y -> k [= risk = null], b default\njob k -> b";
    let stand_in = "k\njob k -> b\nboundary t on=k error=DOWN -> m\nuser m who=max -> b";
    let mapped = "k\n<serviceTask id=\"k\" quorate:jobType=\"k\"><extensionElements><zeebe:ioMapping>\
        <zeebe:output source=\"= risk\" target=\"risk\"/></zeebe:ioMapping></extensionElements></serviceTask>\nflow k -> b";
    let optional = "k\njob k -> y\nboundary t on=k error=DOWN -> y\nxor y -> m [= amount > 1000], b default\nuser m who=max -> b";
    let default = format!("i\n{}", script("i", "risk", "\"high\"", stand_in));
    let again = "return b user=bob to=initiator; complete s user=ines";
    for (check, acts, wanted) in [
        (left_out, "$amount=9000".to_owned(), STOPS),
        (left_out, "$amount=9000 $risk=low".to_owned(), STOPS),
        (left_out, "$amount=900; complete-job k".to_owned(), STOPS),
        (left_out, "$amount=100; complete-job k".to_owned(), "pay"),
        (left_out, format!("$amount=900; complete-job k $risk=low; {again} $amount=9000"), STOPS),
        (
            left_out,
            format!("$amount=900; complete-job k $risk=low; {again}; complete-job k"),
            "pay",
        ),
        (kept, "$amount=9000".to_owned(), "pay"),
        (mapped, "$amount=9000; complete-job k $risk=low".to_owned(), "pay"),
        (
            optional,
            "$amount=9000; error k code=DOWN; complete m user=max $risk=low".to_owned(),
            STOPS,
        ),
        (stand_in, "$amount=9000; error k code=DOWN; complete m user=max".to_owned(), STOPS),
        (&default, "$amount=9000; error k code=DOWN; complete m user=max".to_owned(), "g"),
    ] {
        let text = format!(
            "start s -> {check}\nuser b who=bob -> x\nxor x -> pay [= risk = \"low\"], g default\n{REST}"
        );
        let mut family = Family::start(&text, IDLE);
        family.members[0].may_stop = wanted == STOPS;
        family.caller(&format!("complete-job k $risk=low; {again} {acts}; complete b user=bob"));
        says(&family.state(), wanted);
    }
}

#[test]
fn a_message_of_an_earlier_round_spares_no_guard() {
    let text = format!(
        "start s -> w\nevents w -> m, t\ncatch m message=m key==1 -> b\ncatch t duration=PT1H -> b
        user b who=bob -> x\nxor x -> pay [= risk = \"low\"], g default\n{REST}"
    );
    let says_low = "message m key=1 $risk=low";
    for (second, wanted) in [("wait 3600000", STOPS), (says_low, "pay")] {
        let mut family = Family::start(&text, IDLE);
        family.members[0].may_stop = wanted == STOPS;
        family.caller(&format!("{says_low}; return b user=bob to=initiator"));
        family.caller(&format!("complete s user=ines $amount=9000; {second}; complete b user=bob"));
        says(&family.state(), wanted);
    }
}

#[test]
fn an_answer_for_an_old_amount_chooses_no_guard() {
    let text = "start s -> k\njob k -> g\nboundary t on=k error=DOWN -> g
        user g who==if~risk=\"low\"~then~\"lea\"~else~\"cfo\" +guarded=amount -> pay\njob pay pays=true -> e\nend e";
    let mut family = Family::start(text, IDLE);
    family.members[0].may_stop = true;
    family.caller("complete-job k $risk=low; return g user=lea to=initiator");
    family.caller("complete s user=ines $amount=9000; error k code=DOWN; complete g user=lea");
    says(&family.state(), "the request has passed g only because risk");
    family.caller(&format!("resolve #{}", family.incident()));
    family.caller("complete g user=cfo");
    assert_eq!(family.state(), "pay");
}

#[test]
fn an_overwritten_rate_hides_no_amount_whatever_the_guard_names() {
    let form = "<extensionElements><form:fields xmlns:form=\"https://quorate.dev/form\">\
        <form:field name=\"amount\" type=\"number\"/></form:fields></extensionElements>";
    let (formula, job) =
        (script("k", "rate", "if currency = null then 2 else 1", "a"), "job k -> a");
    let (low, high) = ("$rate=0.001", "$amount=90000");
    for (step, guarded, first, second) in [
        (formula.as_str(), "amount", String::new(), format!("{low} {high}")),
        (job, "amount", low.to_owned(), high.to_owned()),
        (job, "amount,rate", low.to_owned(), high.to_owned()),
    ] {
        let text = format!(
            "{form}\nstart s -> k\n{step}\nuser a who=ann -> x\nxor x -> g [= amount * rate > 1000], b default
            user g who=cfo +guarded={guarded} -> b\nuser b who=bob -> pay\njob pay pays=true -> e\nend e"
        );
        let mut family = Family::start(&text, IDLE);
        family.members[0].may_stop = true;
        if step == job {
            family.caller("complete-job k $rate=2");
        }
        family.caller(&format!("complete a user=ann {first}; complete b user=bob {second}"));
        says(&family.state(), "only because rate was overwritten");
    }
}

#[test]
fn an_approver_who_is_looked_up_only_once_stays() {
    let text = "start s -> y\nxor y -> k [= approver = null], g default\njob k -> g
        user g who==approver +guarded=amount -> pay\njob pay pays=true -> e\nend e";
    let mut family = Family::start(text, IDLE);
    family.caller("complete-job k $approver=lea; return g user=lea to=initiator");
    family.caller("complete s user=ines $amount=90; complete g user=lea");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_message_beside_an_undone_task_spares_no_guard() {
    let text = format!(
        "start s -> b\nboundary m on=b message=m key==1 keep -> z\nend z outcome=z
        user b who=bob -> x\nxor x -> pay [= risk = \"low\"], g default\n{REST}"
    );
    let mut family = Family::start(&text, IDLE);
    family.members[0].may_stop = true;
    family.caller("message m $risk=low; return b user=bob to=initiator");
    family.caller("complete s user=ines $amount=9000; complete b user=bob");
    says(&family.state(), STOPS);
}

#[test]
fn nobody_writes_over_an_answer_that_refuses_the_request() {
    let form = "<extensionElements><form:fields xmlns:form=\"https://quorate.dev/form\">\
        <form:field name=\"amount\" type=\"number\"/></form:fields></extensionElements>";
    for step in ["job k -> b".to_owned(), script("k", "blocked", "amount = 100", "b")] {
        let text = format!(
            "{form}\nstart s -> k\n{step}\nuser b who=bob -> x\nxor x -> no [= blocked], pay default
            end no outcome=no rejected\njob pay pays=true -> e\nend e outcome=e"
        );
        let mut family = Family::start(&text, IDLE);
        family.members[0].may_stop = true;
        if family.state() == "k" {
            family.caller("complete-job k $blocked=true");
        }
        family.caller("complete b user=bob $blocked=false");
        says(&family.state(), STOPS);
        family.caller(&format!("resolve #{}", family.incident()));
        assert_eq!(family.state(), "rejected no");
    }
}

#[test]
fn what_a_clerk_enters_for_a_failed_worker_is_for_the_values_of_that_time() {
    let text = format!(
        "start s -> k\njob k -> x\nboundary t on=k error=DOWN -> m\nuser m who=clerk -> x
        xor x -> g [= eur > 1000], b default\nuser b who=bob -> pay\n{REST}"
    );
    for (sent, wanted) in [("$amount=9000", "k"), ("$note=1", "pay")] {
        let mut family = Family::start(&text, IDLE);
        family.caller("error k code=DOWN; complete m user=clerk $eur=90");
        family.caller(&format!("complete b user=bob {sent}"));
        assert_eq!(family.state(), wanted);
    }
}

/// What the guard `m` brings about with a change behind the check `k`, which has answered `eur`.
fn is_refused_behind_check(between: &str, last: &str, sent: &str) -> bool {
    let text = format!(
        "start s -> k\njob k -> x\n{between}\nuser m who=max +guarded=amount -> z\n{last}\nend e"
    );
    let mut family = Family::start(&text, IDLE);
    family.caller("complete-job k $eur=90");
    family.caller(&format!("complete m user=max {sent}")).contains("FIELD_NOT_ALLOWED")
}

#[test]
fn an_answer_for_an_old_amount_spares_no_approver_of_a_payment_nor_its_own_guard() {
    let (pays, ends) = ("job z pays=true -> e", "task z -> e");
    for (read, task, last, is_refused) in [
        ("eur", "who=cfo", pays, true),
        ("eur", "who=cfo +guarded=eur", ends, true),
        ("eur", "who=cfo", ends, false),
        ("eur", "assignee=clerk", pays, false),
        ("never", "who=cfo", pays, false),
    ] {
        let between = format!(
            "xor x -> g [= {read} != null and {read} > 1000], m default\nuser g {task} -> m"
        );
        assert_eq!(
            is_refused_behind_check(&between, last, "$amount=9000"),
            is_refused,
            "{between}"
        );
        assert!(!is_refused_behind_check(&between, last, "$note=1"));
    }
    let skipped = "user x who=cfo +autoSkip==eur<1000 -> m";
    assert!(is_refused_behind_check(skipped, pays, "$amount=9000"));
}

#[test]
fn a_worker_that_looks_up_an_approver_who_guards_nothing_keeps_no_value_from_changing() {
    let text =
        "start s -> k\njob k -> g\nuser g who==head -> m\nuser m who=max +guarded=amount -> pay
        job pay pays=true -> e\nend e";
    let mut family = Family::start(text, IDLE);
    family.caller("complete-job k $head=lea; complete g user=lea $amount=90");
    family.caller("complete m user=max $amount=80");
    assert_eq!(family.state(), "pay");
}

#[test]
fn an_answer_spares_no_guard_of_a_value_that_is_first_entered_behind_it() {
    let behind = "xor x -> g [= eur > 1000], b default\nuser g who=cfo +guarded=freight -> b\nuser b who=bob -> m";
    let before = "user x who=bob -> y\nxor y -> g [= eur > 1000], m default\nuser g who=cfo +guarded=freight -> m";
    for (between, task, work, is_refused) in [
        (behind, "b", "pays=true", true),
        (before, "x", "pays=true", false),
        (behind, "b", "", false),
    ] {
        let text = format!(
            "start s -> k\njob k -> x\n{between}\nuser m who=max +guarded=freight -> w\njob w {work} -> e\nend e"
        );
        let mut family = Family::start(&text, IDLE);
        family.caller("complete-job k $eur=90");
        let told = family.caller(&format!("complete {task} user=bob $freight=9000"));
        assert_eq!(told.contains("FIELD_NOT_ALLOWED"), is_refused, "{told}");
    }
}

#[test]
fn a_worker_that_sends_the_request_back_does_not_answer_for_another() {
    let check = "k\njob k -> l\nboundary t on=k error=DOWN -> l\njob l -> b";
    let text = format!(
        "start s -> {check}\nuser b who=bob -> x\nxor x -> pay [= risk = \"low\"], g default\n{REST}"
    );
    let (down, all) = ("error k code=DOWN", "$risk=low $amount=9000");
    for (first, second, wanted) in [
        (down, all, STOPS),
        (down, "$risk=low", "pay"),
        (&format!("complete-job k {all}"), all, "pay"),
    ] {
        let mut family = Family::start(&text, IDLE);
        family.members[0].may_stop = wanted == STOPS;
        family.caller("complete-job k $risk=low; complete-job l; return b user=bob to=initiator");
        family.caller(&format!("complete s user=ines $amount=9000; {first}"));
        family.caller(&format!("complete-job l {second}; complete b user=bob"));
        says(&family.state(), wanted);
    }
}

#[test]
fn an_answer_of_an_earlier_call_spares_no_guard_unless_it_is_given_again() {
    let caller = format!(
        "start s -> c\nCALL\nflow c -> b\nuser b who=bob -> z\nxor z -> f [= decision = \"reject\"], x default
        user f assignee=ines -> c\nxor x -> pay [= risk = \"low\"], g default\n{REST}"
    );
    let called = "start s -> y\nxor y -> k [= amount < 1000], e default\njob k -> e\nend e";
    for (amount, wanted) in [(9000, "amount has changed since c"), (900, "pay")] {
        let mut family = Family::start(&caller, called);
        family.members[0].may_stop = amount == 9000;
        family.child("complete-job k $risk=low");
        family.caller(&format!(
            "complete b user=bob decision=reject; complete f user=ines $amount={amount}"
        ));
        if amount == 900 {
            family.child("complete-job k $risk=low");
        }
        family.caller("complete b user=bob");
        says(&family.state(), wanted);
    }
}

#[test]
fn a_guard_corrects_the_amount_behind_an_answer_that_has_left_out_nobody() {
    let guard = "user c who=cfo +guarded=amount";
    let called = format!("start s -> c\n{guard} -> e\nend e");
    for (node, test) in [
        (format!("{guard} -> y"), "decision = \"reject\""),
        ("CALL\nflow c -> y".to_owned(), "calledOutcomeClass = \"rejected\""),
    ] {
        let text = format!(
            "start s -> k\njob k -> x\nxor x -> c [= risk > 5], pay default\n{node}
            xor y -> fix [= {test}], pay default\nuser fix assignee=ines -> k\njob pay pays=true -> e\nend e"
        );
        let answered = |called: &str| {
            let mut family = Family::start(&text, called);
            family.caller("complete-job k $risk=9");
            family
        };
        let mut family = answered(&called);
        family.child("complete c user=cfo $amount=90");
        assert_eq!(family.state(), "pay", "{node}");
        let mut family = answered(&called);
        family.child("complete c user=cfo decision=reject");
        family.caller("complete fix user=ines $amount=90");
        assert_eq!(family.state(), if node.starts_with("CALL") { "c" } else { "k" });
        if node.starts_with("CALL") {
            let mut family = answered(&called.replace("-> e", "-> book\njob book -> e"));
            says(&family.child("complete c user=cfo $amount=90"), "FIELD_NOT_ALLOWED");
        }
    }
}

#[test]
fn a_payment_is_not_tried_again_above_the_limit_of_its_gateway() {
    let text = "start s -> pay\nboundary failed on=pay error=E -> x\nxor x -> r [= amount < 1000], e default
        user r who=rob +guarded=amount -> y\nxor y -> e [= decision = \"reject\"], pay default
        job pay pays=true -> e\nend e";
    for (amount, wanted) in [(900, "pay"), (9000, "completed e")] {
        let mut family = Family::start(text, IDLE);
        family.caller(&format!("error pay code=E; complete r user=rob $amount={amount}"));
        assert_eq!(family.state(), wanted);
    }
}
