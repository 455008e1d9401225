//! A refusal that the engine undoes by itself is put to its person again. Nobody answers in their place.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::{after, says};

/// Lea has refused at `l`, and Bob's new amount has had the whole fork done again.
fn after_second_walk(law: &str, called: &str, refuse: impl Fn(&mut Family)) -> Family {
    let text = format!(
        "start s -> m\nuser m who=mia +guarded=amount -> f\nand f -> {law}\nuser b who=bob -> j\nand j -> y
        xor y -> no [= decision = \"reject\" or calledOutcomeClass = \"rejected\"], pay default
        job pay pays=true -> e\nend e outcome=ok\nend no outcome=no rejected"
    );
    let mut family = Family::start(&text, called);
    family.caller("complete m user=mia");
    refuse(&mut family);
    family.caller("complete b user=bob $amount=99; complete m user=mia; complete b user=bob");
    family
}

fn lea_has_refused(people: &str) -> Family {
    after_second_walk(&format!("l, b\nuser l {people} -> j"), IDLE, |family| {
        family.caller("complete l user=lea groups=law decision=reject");
    })
}

#[test]
fn where_one_is_enough_only_whoever_refused_is_asked() {
    for people in
        ["who=lea,leo", "who.groups=law", "groups=law", "users=lea,leo", "who=lea!lead,leo!lead"]
    {
        for (word, wanted) in [("approve", "pay"), ("reject", "rejected no")] {
            let mut family = lea_has_refused(people);
            let answer = family.caller("complete l user=leo groups=law");
            assert!(answer.starts_with('!'), "{people}: {answer}");
            family.caller(&format!("complete l user=lea decision={word}"));
            assert_eq!(family.state(), wanted, "{people}");
        }
    }
}

#[test]
fn so_it_is_in_a_call_that_is_made_again() {
    let called = "start s -> l\nuser l who=lea,leo -> e\nend e";
    let mut family = after_second_walk("c, b\nCALL\nflow c -> j", called, |family| {
        family.child("complete l user=lea decision=reject");
    });
    assert!(family.child("complete l user=leo").starts_with('!'));
    family.child("complete l user=lea");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_vote_waits_for_whoever_has_used_their_veto() {
    for (word, wanted) in [("approve", "pay"), ("reject", "rejected no")] {
        let mut family = lea_has_refused("who=lea,leo,lou +mode=vote +passAt=2 +veto=lea");
        family.caller("complete l user=leo; complete l user=lou");
        says(&family.state(), "l, j");
        family.caller(&format!("complete l user=lea decision={word}"));
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn an_assistant_has_a_veto_only_by_name() {
    for (veto, wanted) in [("law", "rejected a"), ("everybody", "a")] {
        let text = format!("start s -> a\nuser a who=ann!lead,law!assist +veto={veto} -> e\nend e");
        let mut family = Family::start(&text, IDLE);
        family.caller("complete a user=law decision=reject");
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn an_empty_group_does_not_pass_what_its_member_has_refused() {
    let law = "l, b\nuser l who.groups=law +onEmpty=pass -> j";
    let family = after_second_walk(law, IDLE, |family| {
        family.caller("person mia; person bob; person lea groups=law");
        family.caller("complete l user=lea groups=law decision=reject; person lea");
    });
    let incident = family.members[0].instance.incidents().values().next().unwrap();
    says(&incident.message, "somebody has refused");
}

/// `duplicate` leads to a rejected end, and `escalate` to the CFO.
fn with_words(people: &str) -> Family {
    let text = format!(
        "start s -> a\nuser a {people} +guarded=amount +words=duplicate,escalate,abstain deadline=PT1H/pass -> x
        xor x -> no [= decision = \"duplicate\"], c [= decision = \"escalate\"], f default
        user c who=cfo +guarded=amount -> f\nuser f who=fay -> pay
        job pay pays=true -> e\nend e outcome=ok\nend no outcome=no rejected"
    );
    Family::start(&text, IDLE)
}

#[test]
fn silence_does_not_replace_a_word_that_held_the_request_back() {
    for (people, acts) in [
        (
            "who=ann,bob +mode=all",
            "complete a user=ann decision=duplicate; complete a user=bob $amount=900",
        ),
        (
            "who=ann",
            "complete a user=ann decision=escalate; complete c user=cfo; complete f user=fay $amount=900",
        ),
        ("who=ann", "complete a user=ann decision=escalate; return c user=cfo to=a"),
    ] {
        let mut family = with_words(people);
        family.caller(&format!("{acts}; wait 7200000"));
        assert_eq!(family.state(), "a", "{acts}");
        let incident = family.members[0].instance.incidents().values().next().unwrap();
        says(&incident.message, "has not decided again (");
    }
}

#[test]
fn a_vote_waits_for_whoever_has_lost_such_a_word() {
    for (word, wanted) in [("approve", "f"), ("duplicate", "rejected no")] {
        let mut family = with_words("who=ann,bob,cy +mode=vote +passAt=2");
        family.caller("complete a user=cy decision=duplicate; complete a user=ann $amount=900");
        family.caller("complete a user=bob");
        assert_eq!(family.state(), "a");
        family.caller(&format!("complete a user=cy decision={word}"));
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn abstentions_pass_no_vote() {
    let mut family = with_words("who=ann,bob,cy +mode=vote +passAt=2");
    says(&family.caller("complete a user=ann decision=abstain"), "would count as an approval");
}

/// Somebody has refused at `l`, and Bob's new amount has had the whole fork done again.
fn asked_again(rules: &str, refusal: &str, then: &str) -> String {
    asked_again_in("person ann", rules, refusal, then)
}

/// The same with one more entry in the directory.
fn asked_again_in(entry: &str, rules: &str, refusal: &str, then: &str) -> String {
    let process = format!(
        "start s -> m\nuser m who=mia +guarded=amount -> f\nand f -> l, b\nuser l {rules} -> j
        user b who=bob -> j\nand j -> y\nxor y -> no [= decision = \"reject\"], e default
        end e outcome=ok\nend no outcome=no rejected"
    );
    let acts = format!(
        "person lea groups=law; person leo groups=law; person lu groups=law; person kim; {entry}; start $amount=1; \
         complete m user=mia; {refusal}; complete b user=bob $amount=99; complete m user=mia; \
         complete b user=bob; {then}"
    );
    after(&process, &acts)
}

#[test]
fn the_place_of_somebody_who_refused_and_has_left_waits_for_an_administrator() {
    let refusal = "complete l user=lea decision=reject; person lea groups=law off";
    let reassigned = "reassign l to=lu user=root groups=admin reason=left; complete l user=lu";
    for rules in ["who=lea,leo", "who.groups=law", "who=lea!lead,leo!lead"] {
        says(&asked_again(rules, refusal, "complete l user=leo"), "! NOT_AUTHORIZED");
        says(&asked_again(rules, refusal, reassigned), "finished Completed");
    }
    let others = "complete l user=leo; complete l user=lu";
    for rules in ["who.groups=law +mode=all", "who=lea,leo,lu +mode=vote +passAt=2 +rejectAt=1"] {
        says(&asked_again(rules, refusal, others), "needs the decision of lea");
        let removed = format!("{others}; remove l who=lea user=root groups=admin");
        says(&asked_again(rules, refusal, &removed), "finished Completed");
    }
    // Her reject would not have decided this vote.
    says(
        &asked_again("who=lea,leo,lu +mode=vote +passAt=2", refusal, others),
        "finished Completed",
    );
}

#[test]
fn a_refusal_of_a_substitute_goes_back_to_the_person_who_was_away() {
    let refusal = "complete l user=kim decision=reject; person ann";
    let acts = |then| asked_again_in("person ann away=kim:0:1000", "who=ann,leo", refusal, then);
    says(&acts("complete l user=leo"), "! NOT_AUTHORIZED");
    says(&acts("complete l user=ann"), "finished Completed");
}

#[test]
fn a_vote_does_not_wait_for_a_veto_whose_place_has_decided() {
    let acts = "complete l user=leo; complete l user=lu; add l user=lea who=kim at=before; \
                complete l user=kim decision=reject";
    let rules = "who=lea,leo,lu +mode=vote +passAt=2 +veto=lea";
    says(&asked_again(rules, "complete l user=lea decision=reject", acts), "finished Completed");
}

#[test]
fn a_veto_against_the_same_request_outlasts_its_person() {
    let process = |rules: &str| {
        format!(
            "start s -> d\nuser d assignee=ines -> a
            user a who=ann,bob,vic +mode=vote +passAt=2 +veto=vic +guarded=amount +onReject=d {rules} -> e\nend e"
        )
    };
    let acts = |amount: u32| {
        format!(
            "start by=ines $amount=9; complete d user=ines; complete a user=vic decision=reject; \
             person vic off; complete d user=ines $amount={amount}; complete a user=ann; complete a user=bob"
        )
    };
    for rules in ["", "back.resubmit=straight_back", "back.participant=compete"] {
        says(&after(&process(rules), &acts(9)), "needs the decision of vic");
        says(&after(&process(rules), &acts(5)), "finished Completed");
    }
}

#[test]
fn a_refusal_after_a_transfer_goes_back_to_the_place_that_was_transferred() {
    for transfers in ["to=kim", "to=max; transfer l user=max to=kim"] {
        let refusal = format!(
            "person max; claim l user=lea groups=law; transfer l user=lea {transfers}; \
             complete l user=kim decision=reject"
        );
        for rules in ["who=lea,leo", "who.groups=law", "groups=law", "users=lea,leo"] {
            let of = |user| format!("complete l user={user} groups=law");
            says(&asked_again(rules, &refusal, &of("leo")), "! ");
            says(&asked_again(rules, &refusal, &of("lea")), "finished Completed");
        }
    }
    let rules = "who=leo,lu,lea +mode=vote +passAt=2 +rejectAt=1";
    let refusal = "transfer l user=lea to=kim; complete l user=kim decision=reject";
    let others = "complete l user=leo; complete l user=lu";
    says(&asked_again(rules, refusal, others), "= l");
    let all = format!("{others}; complete l user=lea");
    says(&asked_again(rules, refusal, &all), "finished Completed");
}

#[test]
fn so_does_a_shared_place_and_that_of_somebody_whose_groups_are_gone() {
    let reassigned = "reassign l to=lu user=root groups=admin reason=left; complete l user=lu";
    for leaves in ["person lea groups=law off", "person lea off", "forget lea"] {
        let refusal = format!("complete l user=lea groups=law decision=reject; {leaves}");
        for rules in ["groups=law", "users=lea,leo", "who.groups=law"] {
            let leo = "complete l user=leo groups=law";
            says(&asked_again(rules, &refusal, leo), "! NOT_AUTHORIZED");
            says(&asked_again(rules, &refusal, reassigned), "finished Completed");
        }
    }
    let approval = "complete l user=lea groups=law; person lea off";
    says(
        &asked_again("groups=law", approval, "complete l user=leo groups=law"),
        "finished Completed",
    );
}

#[test]
fn nobody_is_missed_who_has_left_after_a_transfer_to_a_successor() {
    let refusal = "person kim groups=law; transfer l user=lea to=kim; person lea groups=law off; \
                   complete l user=kim decision=reject";
    let all = "complete l user=kim; complete l user=leo; complete l user=lu";
    says(&asked_again("who.groups=law +mode=all", refusal, all), "finished Completed");
}

#[test]
fn a_refusal_goes_back_to_its_place_however_its_person_got_the_work() {
    let claim = "claim l user=lea groups=law";
    let admin = "user=root groups=admin reason=busy";
    let ways = [
        ("", format!("{claim}; reassign l to=kim {admin}")),
        ("", format!("{claim}; handover from=lea to=kim {admin}")),
        ("deadline=PT1H/transfer/kim", format!("{claim}; wait 3600000")),
    ];
    for (deadline, way) in ways {
        for rules in ["groups=law", "users=lea,leo"] {
            let refusal = format!("{way}; complete l user=kim decision=reject");
            let of = |user| {
                let then = format!("complete l user={user} groups=law");
                asked_again(&format!("{rules} {deadline}"), &refusal, &then)
            };
            says(&of("leo"), "! ");
            says(&of("lea"), "finished Completed");
        }
    }
    let refusal = &format!("handover from=lea to=kim {admin}; complete l user=kim decision=reject");
    for rules in ["users=lea,leo", "who=lea,leo"] {
        says(&asked_again(rules, refusal, "complete l user=leo"), "! ");
    }
}
