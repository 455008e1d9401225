//! Neither an added approver nor a deadline takes a place that the rules have given to somebody else.

use crate::owed_people::{after, says};

/// A task `a` with these rules. Carl comes next, whatever is decided there.
fn before_carl(rules: &str, commands: &str) -> String {
    let process =
        format!("start s -> a\nuser a {rules} +onReject=line -> c\nuser c who=carl -> e\nend e");
    after(&process, &format!("start by=ines $amount=100; {commands}"))
}

#[test]
fn a_task_that_opens_again_asks_the_named_approver_who_had_not_decided() {
    let (raised, returned) = ("complete c user=carl $amount=900", "return c user=carl to=a");
    for (deadline, ended, again, then) in [
        ("", "complete a user=xan decision=reject", returned, "= c"),
        ("deadline=PT1M/reject", "complete a user=xan; wait 60000", returned, "= c"),
        ("deadline=PT1M/pass", "complete a user=xan; wait 60000", raised, "Completed"),
    ] {
        let rules = format!("who=cfo +guarded=amount {deadline}");
        let acts = format!("add a user=cfo who=xan; {ended}; {again}; complete a user=xan");
        says(&before_carl(&rules, &acts), "= a");
        says(&before_carl(&rules, &format!("{acts}; complete a user=cfo")), then);
    }
}

#[test]
fn an_added_approver_does_not_decide_alone_when_the_named_one_has_left() {
    let acts = "add a user=cfo who=xan; complete a user=xan; complete a user=cfo; person cfo off";
    for named in ["who=cfo", "assignee=cfo", "who=cfo!lead,ann"] {
        for again in ["complete c user=carl $amount=900", "return c user=carl to=a"] {
            let rules = format!("{named} +guarded=amount");
            says(&before_carl(&rules, &format!("{acts}; {again}")), "NO_PARTICIPANT");
        }
    }
}

#[test]
fn an_added_approver_does_not_make_up_for_voters_who_have_left() {
    let rules = "who=ann,bob,cy +mode=vote +passAt=2 +order=sequential";
    let acts = "add a user=ann who=xan; person bob off; person cy off; complete a user=ann; \
                complete a user=xan";
    says(&before_carl(rules, acts), "NO_PARTICIPANT");
}

#[test]
fn somebody_who_was_added_behind_a_return_is_still_asked() {
    let rules = "who=ann,bob +mode=all back.strategy=last_submitter";
    let acts =
        "add a user=ann who=xan at=after; return a user=ann to=initiator; complete a user=bob";
    says(&before_carl(rules, acts), "= a");
    says(&before_carl(rules, &format!("{acts}; complete a user=ann; complete a user=xan")), "= c");
}

#[test]
fn an_added_approver_whom_the_rules_name_too_stays_owed() {
    let rules = "who=ann,cfo back.participant=compete";
    let acts = "transfer a user=cfo to=dee; add a user=ann who=cfo; complete a user=ann; \
                complete a user=cfo; return c user=carl to=a; complete a user=ann";
    says(&before_carl(rules, acts), "= a");
    says(&before_carl(rules, &format!("{acts}; complete a user=cfo")), "= c");
}

#[test]
fn a_named_place_stays_if_its_person_has_got_another() {
    let acts = "add a user=ann who=xan at=before; complete a user=xan decision=reject; \
                transfer a user=bob to=ann; retract a user=xan; complete a user=ann; \
                complete a user=xan";
    says(&before_carl("who=ann,bob +mode=all +waitAll=true", acts), "NO_PARTICIPANT");
}

#[test]
fn a_date_does_not_pass_for_those_whose_turn_has_not_come() {
    let rules = "who=ann,bob +mode=all +order=sequential deadline=2026-01-31T10:01:00Z/pass";
    says(&before_carl(rules, "wait 60000"), "NO_PARTICIPANT");
    says(&before_carl(rules, "complete a user=ann; wait 60000"), "= c");
}

#[test]
fn delegated_work_escalates_to_the_manager_of_its_owner() {
    let acts = "person ceo; person tom; person cfo leader=ceo; person xan leader=tom; \
                delegate a user=cfo to=xan; wait 60000; complete a user=ceo";
    says(&before_carl("who=cfo deadline=PT1M/escalate", acts), "= c");
}

#[test]
fn a_deadline_casts_no_vote_for_somebody_who_has_left() {
    let rules = "who=ann,bob,cy +mode=vote +passAt=2 +order=sequential deadline=PT1M/pass";
    for acts in ["person ann off", "complete a user=ann; person bob off"] {
        says(&before_carl(rules, &format!("{acts}; wait 60000")), "NO_PARTICIPANT");
    }
}

#[test]
fn a_deadline_casts_the_vote_of_the_owner_of_delegated_work() {
    let rules = "who=ann,bob,cy +mode=vote +passAt=2 +order=sequential deadline=PT1M/pass";
    let acts = "delegate a user=ann to=hal; wait 60000; transfer a user=bob to=ann";
    says(&before_carl(rules, acts), "DUPLICATE_APPROVER");
}

#[test]
fn the_next_manager_does_not_stand_for_a_leaver_by_helping() {
    let process = "start s -> a\nuser a who=ann who.leader=1 +mode=all -> e\nend e";
    let acts = "person ann; person xan; person ceo; person tom leader=ceo; person ines leader=tom; \
                start by=ines; add a user=tom who=xan at=before; delegate a user=ann to=ceo; \
                person tom leader=ceo off; complete a user=xan; give-back a user=ceo; \
                complete a user=ann";
    says(&after(process, acts), "NO_PARTICIPANT");
}

/// Ann adds Xan and returns the request. The initiator then sets these variables.
fn named_anew(rules: &str, variables: &str, commands: &str) -> String {
    let acts = format!(
        "start by=ines $x=[] $y=\"ann\"; add a user=ann who=xan; \
         return a user=ann to=initiator resubmit=straight_back; complete s user=ines {variables}"
    );
    after(&format!("start s -> a\nuser a {rules} -> e\nend e"), &format!("{acts}; {commands}"))
}

#[test]
fn an_added_approver_keeps_their_say_whatever_part_the_rules_give_them_later() {
    let (xan, ann) = ("$x=\"xan\"", "complete a user=ann");
    for rules in
        ["who=ann,=x!assist", "who=ann,=x!assist +mode=all", "who=ann!lead,=x!lead +mode=all"]
    {
        says(&named_anew(rules, xan, ann), "= a");
        says(&named_anew(rules, xan, "complete a user=xan decision=reject"), "finished Rejected");
    }
}

#[test]
fn nobody_removes_the_only_lead_for_having_added_them_before() {
    let (rules, swapped) = ("who==y!lead,=x", "$y=\"xan\" $x=\"ann\"");
    says(&named_anew(rules, swapped, "remove a user=ann who=xan"), "SIGN_NOT_REMOVABLE");
}

#[test]
fn a_named_place_stays_when_its_task_opens_again_with_its_person_in_another() {
    let process = "start s -> a\nuser a who=ann,bob,cy +mode=all +waitAll=true -> e\nend e";
    let acts = "start by=ines; add a user=ann who=xan at=before; complete a user=xan decision=reject; \
                transfer a user=bob to=ann; complete a user=ann; \
                return a user=cy to=initiator resubmit=straight_back; complete s user=ines; \
                retract a user=xan; complete a user=xan; complete a user=cy";
    says(&after(process, acts), "NO_PARTICIPANT");
}

#[test]
fn the_word_of_a_deadline_does_not_approve_for_a_vacant_place() {
    let process =
        "start s -> a\nuser a who=ann,bob +mode=all deadline=PT1M/line/approve -> e\nend e";
    says(&after(process, "person ann; person bob off; start; wait 60000"), "NO_PARTICIPANT");
    says(&after(process, "person ann; person bob; start; wait 60000"), "finished Completed");
}

#[test]
fn somebody_whom_the_lead_has_added_can_reject_although_the_rules_make_them_a_voter() {
    let refused =
        named_anew("who=ann!lead,=x", "$x=\"xan\"", "complete a user=xan decision=reject");
    says(&refused, "finished Rejected");
}

#[test]
fn an_added_approver_stays_while_helping_somebody_else() {
    let acts = "add a user=ann who=xan at=after; complete a user=ann decision=reject; \
                delegate a user=bob to=xan; retract a user=ann; give-back a user=xan; \
                complete a user=ann; complete a user=bob";
    says(&before_carl("who=ann,bob +mode=all +waitAll=true", acts), "= a");
}

#[test]
fn somebody_whom_a_voter_has_added_beside_a_lead_stays_owed_after_leaving() {
    let acts =
        "add a user=ann who=xan at=after; person xan off; complete a user=ann; complete a user=lea";
    says(&before_carl("who=lea!lead,ann", acts), "NO_PARTICIPANT");
}

#[test]
fn a_substitute_does_not_settle_a_named_place_and_an_added_one_at_once() {
    let process = |rules: &str| {
        format!("start s -> a\nuser a {rules} +guarded=amount -> c\nuser c who=carl -> e\nend e")
    };
    let away = |to: &str| format!("person bob away={to}:0:100000000");
    let raised = "complete c user=carl $amount=900; complete a user=dora";
    let signed = format!(
        "{}; start $amount=100; add a user=dora who=bob at=after; complete a user=dora; \
         complete a user=bob; {raised}",
        away("dora")
    );
    says(&after(&process("who=bob"), &signed), "= a");
    let changed = format!(
        "person dora; {}; start $amount=100; add a user=eve who=dora; complete a user=eve; \
         complete a user=dora; {}; {raised}",
        away("eve"),
        away("dora")
    );
    says(&after(&process("who=bob +mode=all"), &changed), "= a");
    let swapped = format!(
        "person dora away=eve:0:100000000; start $amount=100; person dora; {}; \
         add a user=eve who=bob; complete a user=eve; complete a user=dora; person bob; {raised}",
        away("dora")
    );
    says(&after(&process("who=dora"), &swapped), "= a");
}

#[test]
fn an_assistant_who_has_left_does_not_stop_a_deadline() {
    let rules = "who=ann,bob,asi!assist +mode=all +order=sequential deadline=PT1M/pass";
    says(
        &before_carl(rules, "person ann; person bob; person asi off; wait 60000; wait 60000"),
        "= c",
    );
}

#[test]
fn a_deadline_does_not_approve_for_a_leaver_whom_a_voter_has_added_beside_a_lead() {
    let acts = "add a user=bob who=xan; person xan off; complete a user=ann; wait 60000";
    says(&before_carl("who=ann!lead,bob deadline=PT1M/pass", acts), "NO_PARTICIPANT");
}

#[test]
fn a_return_asks_the_next_manager_for_one_who_has_left() {
    let process =
        "start s -> a\nuser a who.leadersUpTo=2 +mode=all -> c\nuser c who=carl -> e\nend e";
    let acts = "person ceo; person cfo leader=ceo; person tom leader=cfo; person ines leader=tom; \
                start by=ines; complete a user=tom; complete a user=cfo; person cfo leader=ceo off; \
                return c user=carl to=a; complete a user=tom";
    says(&after(process, acts), "= a");
    says(&after(process, &format!("{acts}; complete a user=ceo")), "= c");
    let lower = acts.replace("person cfo leader=ceo off", "person tom leader=cfo off");
    says(
        &after(process, &lower.replace("to=a; complete a user=tom", "to=a; complete a user=cfo")),
        "= c",
    );
}

#[test]
fn a_return_does_not_merge_the_place_of_a_manager_with_that_of_somebody_else() {
    let process =
        "start s -> a\nuser a who=cfo who.leader=1 +mode=all -> c\nuser c who=carl -> e\nend e";
    let people = "person ceo; person tom leader=ceo; person ines leader=tom";
    for handed in [
        "person cfo away=ceo:0:100000000; start by=ines",
        "person cfo; start by=ines; transfer a user=cfo to=ceo",
    ] {
        let acts = format!(
            "{people}; {handed}; complete a user=tom; complete a user=ceo; \
             person tom leader=ceo off; return c user=carl to=a; complete a user=ceo"
        );
        says(&after(process, &acts), "NO_PARTICIPANT");
    }
}

/// Ines drafts, `a` has these rules, and Zed comes last. Her managers are m1, m2 and m3.
fn below_three(rules: &str, commands: &str) -> String {
    let process = format!(
        "start s -> d\nuser d who=ines -> a\nuser a {rules} -> b\nuser b who=zed -> e\nend e"
    );
    let people = "person ines leader=m1; person m1 leader=m2; person m2 leader=m3; person m3";
    after(&process, &format!("{people}; {}", commands.replace("begin", BEGIN)))
}

const BEGIN: &str = "start by=ines; complete d user=ines";
const M1_LEAVES: &str = "person m1 leader=m2 off";

#[test]
fn the_next_manager_does_not_approve_once_for_a_manager_and_a_third_person() {
    let rules = "who=cfo who.leader=1 +mode=all +order=sequential";
    for got in ["person cfo away=m2:0:999999; begin", "begin; transfer a user=cfo to=m2"] {
        let acts = format!("{got}; {M1_LEAVES}; complete a user=m2");
        says(&below_three(rules, &acts), "a needs the decision of m1");
    }
    let rules = "who=cfo who.leadersUpTo=2 +mode=all +order=sequential";
    let acts = format!(
        "begin; transfer a user=cfo to=m3; {M1_LEAVES}; person m2 leader=m3 off; complete a user=m3"
    );
    says(&below_three(rules, &acts), "a needs the decision of m2");
}

#[test]
fn a_second_place_becomes_vacant_beside_the_first() {
    let acts = "person bob off; begin; complete a user=ann; \
                return a user=carl to=d resubmit=straight_back; person carl off; \
                complete d user=ines; remove a who=bob user=root groups=admin";
    says(&below_three("who=ann,bob,carl +mode=all", acts), "a needs the decision of carl");
}

#[test]
fn the_next_manager_inherits_a_veto_with_the_place() {
    let rules = "who=ann who.leadersUpTo=2 who=bob,cy +mode=vote +passAt=2 +veto=m1";
    let back = "return a user=ann to=d resubmit=straight_back";
    let acts = format!("begin; {back}; {M1_LEAVES}; complete d user=ines");
    let reject = "complete a user=m2 decision=reject";
    says(&below_three(rules, &format!("{acts}; {reject}")), "finished Rejected");
    let acts = format!("begin; {M1_LEAVES}; complete a user=ann; {reject}");
    says(&below_three(&format!("{rules} +order=sequential"), &acts), "finished Rejected");
}

#[test]
fn the_substitute_of_the_next_manager_stands_for_both_places() {
    let acts = format!(
        "begin; return a user=m1 to=d resubmit=straight_back; {M1_LEAVES}; \
         person m2 leader=m3 away=sub:0:999999; complete d user=ines; complete a user=sub; \
         complete b user=zed"
    );
    says(&below_three("who.leadersUpTo=2 +mode=all", &acts), "finished Completed");
}

#[test]
fn work_goes_back_to_the_person_whose_substitute_has_left() {
    let (away, leaves) = ("person cfo away=sub:0:999999; begin", "person sub off; person cfo");
    let both = "complete a user=ann; complete a user=cfo";
    let again =
        format!("complete a user=ann; complete a user=sub; {leaves}; return b user=zed to=a");
    for (order, acts) in [("", again.as_str()), ("+order=sequential", leaves)] {
        let rules = format!("who=ann,cfo +mode=all {order}");
        says(&below_three(&rules, &format!("{away}; {acts}; {both}")), "= b");
    }
}

#[test]
fn a_shared_vote_is_offered_again_if_its_decider_has_left() {
    let acts = "person ann groups=g; person bob groups=g; begin; complete a user=ann groups=g; \
                complete a user=cfo; person ann groups=g off; return b user=zed to=a; \
                complete a user=cfo; complete a user=bob groups=g";
    says(&below_three("who.groups=g/asOne who=cfo +mode=all", acts), "= b");
}

#[test]
fn an_assistant_does_not_keep_the_rules_from_choosing_anew() {
    let acts = format!(
        "begin; complete a user=m2; return a user=m1 to=d resubmit=straight_back; {M1_LEAVES}; \
         complete d user=ines; complete a user=m2; complete b user=zed"
    );
    says(&below_three("who.leadersUpTo=2 who=x!assist +mode=all", &acts), "finished Completed");
}

#[test]
fn only_somebody_who_is_known_to_be_the_head_needs_no_manager() {
    let (second_top, circle) = ("person lee leader=kim; person kim", "person m3 leader=m2");
    for rules in ["who.leader=4 +onEmpty=pass", "who.leadersUpTo=top/title:boss +mode=all"] {
        for (directory, stops) in [
            ("person kim", false),
            (second_top, true),
            (circle, true),
            (&format!("{second_top}; person m3 leader=m3"), false),
        ] {
            let printed = below_three(rules, &format!("{directory}; begin"));
            assert_eq!(
                printed.contains("NO_PARTICIPANT"),
                stops,
                "{rules}, {directory}: {printed}"
            );
        }
    }
}

#[test]
fn an_initiator_who_is_skipped_is_not_owed_when_the_task_opens_again() {
    let acts = "begin; complete a user=ann; return b user=zed to=a; complete a user=ann; \
                complete b user=zed";
    says(&below_three("who=ines,ann +mode=all +onSelf=skip", acts), "finished Completed");
}

#[test]
fn the_next_manager_replaces_a_superior_who_has_left() {
    let acts = format!(
        "begin; complete a user=ann; complete a user=m1; {M1_LEAVES}; return b user=zed to=a; \
         complete a user=ann; complete a user=m2"
    );
    says(&below_three("who=ines,ann +mode=all +onSelf=superior", &acts), "= b");
}

#[test]
fn the_only_lead_is_not_removed_while_voters_are_missing() {
    let rules = "who=boss!lead,ann,bob +mode=all";
    let removed = "begin; remove a who=boss user=root groups=admin";
    says(&below_three(rules, &format!("person bob off; {removed}")), "voters are missing");
    says(&below_three(rules, &format!("person boss; {removed}; complete a user=ann")), "= a");
}

#[test]
fn a_removed_lead_does_not_count_as_a_removed_voter() {
    let acts = "person bob off; begin; remove a who=l1 user=root groups=admin; \
                remove a who=l2 user=root groups=admin";
    says(&below_three("who=l1!lead,l2!lead,ann,bob +mode=all", acts), "voters are missing");
}

#[test]
fn no_voter_is_owed_beside_a_lead_who_was_added() {
    let acts = "person x; begin; add a user=l1 who=x; remove a who=l1 user=root groups=admin; complete a user=x; \
                person bob off; return b user=zed to=a; complete a user=x; complete b user=zed";
    says(&below_three("who=l1!lead,ann,bob +mode=all", acts), "finished Completed");
}

#[test]
fn a_veto_moves_up_if_a_manager_and_the_substitute_have_left() {
    let acts = format!(
        "person m1 leader=m2 away=sub:0:999999; begin; return a user=ann to=d resubmit=straight_back; \
         {M1_LEAVES}; person sub off; complete d user=ines; complete a user=m2 decision=reject"
    );
    let rules = "who=ann,bob who.leader=1 +mode=vote +passAt=2 +veto=m1";
    says(&below_three(rules, &acts), "finished Rejected");
}

#[test]
fn a_new_value_is_for_those_who_could_fill_their_own_places() {
    let people = "person f groups=fin; person dep groups=fin; person l groups=law";
    let both = "who.groups=fin/asOne who.groups=law/asOne";
    let approve = "complete a user=f groups=fin; complete a user=l groups=law";
    for (who, first, wanted) in [
        (
            "who=cfo who.groups=fin/asOne",
            "person cfo away=dep:0:1000; start; complete a user=f groups=fin; complete a user=dep; wait 5000",
            "cfo",
        ),
        (
            both,
            "start; complete a user=f groups=fin; claim a user=l groups=law; transfer a user=l to=dep; \
             complete a user=dep",
            "law",
        ),
        (both, &format!("start; {approve}; person l groups=sales"), "NO_PARTICIPANT"),
        ("who=f who.groups=law", &format!("start; {approve}; person new groups=law"), " new"),
    ] {
        let process = format!(
            "start s -> a\nuser a {who} +mode=all +guarded=amount -> c\nuser c who=carl -> e\nend e"
        );
        let first = first.replace("start", "start by=ines $amount=100");
        let acts = format!("{people}; {first}; complete c user=carl $amount=900");
        says(&after(&process, &acts), wanted);
        let owner = match wanted {
            "NO_PARTICIPANT" => continue,
            "law" => "l groups=law",
            person => person.trim(),
        };
        says(&after(&process, &format!("{acts}; complete a user={owner}")), "= a");
        let others = format!("{acts}; complete a user=f groups=fin; complete a user=dep");
        assert!(after(&process, &others).starts_with('!'), "{who}");
    }
}

#[test]
fn who_only_helped_at_a_task_does_not_confirm_it_alone() {
    for (who, acts, helper) in [
        ("who=cfo!lead,sec!assist", "complete a user=sec", "sec"),
        ("who=cfo", "add a user=cfo who=law at=before; complete a user=law", "law"),
    ] {
        let process =
            format!("start s -> a\nuser a {who} -> c\nuser c who.handlerOf=a -> e\nend e");
        let acts = format!("start by=ines; {acts}; complete a user=cfo");
        says(&after(&process, &format!("{acts}; complete c user={helper}")), "NOT_AUTHORIZED");
        says(&after(&process, &format!("{acts}; complete c user=cfo")), "Completed");
    }
}

#[test]
fn all_who_have_returned_see_the_request_that_comes_straight_back() {
    let rules = "who=ann,cy +mode=all back.strategy=last_submitter back.resubmit=straight_back";
    let acts = "return a user=ann to=initiator; return a user=cy to=initiator; complete s user=ines; \
        complete a user=cy";
    says(&before_carl(rules, acts), "= a");
    says(&before_carl(rules, &format!("{acts}; complete a user=ann")), "= c");
}

#[test]
fn a_return_with_a_new_value_does_not_go_to_a_former_substitute() {
    let process = "start s -> a\nuser a who=max +guarded=amount -> c\nuser c who=carl -> e\nend e";
    let acts =
        "person sub; person max away=sub:0:1000; start by=ines $amount=1; complete a user=sub";
    for (wait, person) in [(1, "sub"), (5000, "max")] {
        let again = format!("wait {wait}; return c user=carl to=a $amount=900");
        says(&after(process, &format!("{acts}; {again}; complete a user={person}")), "= c");
    }
}

#[test]
fn a_waiver_does_not_pass_the_task_of_its_handler() {
    let process = "start s -> a\nuser a who=max -> b\nuser b who=bob -> c
        user c who.handlerOf=a +onEmpty=pass -> e\nend e";
    let acts = "start by=ines; reroute to=b user=root groups=admin reason=so; complete b user=bob";
    says(&after(process, acts), "NO_PARTICIPANT");
}

#[test]
fn a_second_rework_does_not_bring_back_the_approvals_of_the_first_round() {
    let process =
        "start s -> y\nuser y who=yan -> w\nxor w -> d [= decision = \"reject\"] rework, z default
        user z who=zed -> x\nxor x -> d [= decision = \"reject\"] rework, e default
        user d who=ines -> y\nend e";
    let acts = "start by=ines; complete y user=yan; complete z user=zed decision=reject; \
        complete d user=ines; complete y user=yan decision=reject";
    for back in ["retract z user=zed", "return d user=ines to=z"] {
        let printed = after(process, &format!("{acts}; {back}"));
        assert!(printed.starts_with('!'), "{back}: {printed}");
    }
    let third = "complete d user=ines; complete y user=yan; complete z user=zed";
    says(&after(process, &format!("{acts}; {third}")), "Completed");
}

#[test]
fn nobody_removes_their_added_approver_after_a_reject_of_an_earlier_round() {
    let rules = "who=ann,bob +mode=vote +passAt=2";
    let acts = "add a user=ann who=xan; complete a user=xan decision=reject; complete a user=ann; \
                complete a user=bob; return c user=carl to=a; remove a who=xan";
    says(&before_carl(rules, &format!("{acts} user=ann")), "! SIGN_NOT_REMOVABLE");
    says(&before_carl(rules, &format!("{acts} user=root groups=admin")), "WAIVED");
}

#[test]
fn nor_once_the_place_has_changed_hands() {
    let rules = "who=ann,bob +mode=vote +passAt=2";
    for (word, wanted) in [("reject", "! SIGN_NOT_REMOVABLE"), ("approve", "= a")] {
        let acts = format!(
            "add a user=ann who=xan; complete a user=xan decision={word}; complete a user=ann; \
             complete a user=bob; return c user=carl to=a; transfer a user=xan to=uma; \
             transfer a user=uma to=vic; remove a who=vic user=ann"
        );
        says(&before_carl(rules, &acts), wanted);
    }
}

#[test]
fn somebody_added_in_a_temporary_step_is_not_outvoted_later() {
    let process = "start s -> z\nuser z who=zed -> a\nuser a who=ann,bob +mode=vote +passAt=1 +guarded=amount -> c
        user c who=carl -> e\nend e";
    let acts = "start $amount=1; insert before=a user=zed who=tim; complete z user=zed; add a user=tim who=uma; \
                complete a user=uma; complete a user=tim; complete a user=ann; complete c user=carl $amount=9; \
                complete a user=tim; complete a user=uma decision=reject";
    says(&after(process, acts), "Rejected");
}

#[test]
fn an_added_approver_stays_when_a_repeated_task_opens_again() {
    let process = r#"start s -> a
        <userTask id="a" quorate:assignee="= p"><multiInstanceLoopCharacteristics quorate:collection="= people" quorate:elementVariable="p"/></userTask>
        flow a -> x
        xor x -> a [= decision = "reject"], c default
        user c who=carl -> e
        end e"#;
    for round in [
        "complete a user=xan decision=reject",
        "complete a user=xan; complete a user=ann; return c user=carl to=a",
    ] {
        let acts = format!(
            "start $people=[\"ann\"]; add a user=ann who=xan; {round}; complete a user=ann"
        );
        says(&after(process, &acts), "= a");
        says(&after(process, &format!("{acts}; complete a user=xan")), "= c");
    }
}

#[test]
fn an_added_approver_whom_the_rules_name_too_is_still_owed() {
    let acts = |more: &str| {
        format!(
            "start $amount=1; complete g user=gus; add a user=ann who=cy; set $amount=9; \
             complete g user=gus; {more}"
        )
    };
    for mode in ["+mode=vote +passAt=2", "+mode=all"] {
        let process = format!(
            "start s -> g\nuser g who=gus +guarded=amount -> a
            user a who=ann,bob who==if~amount>5~then~\"cy\"~else~[] {mode} +guarded=amount -> e\nend e"
        );
        for before in ["", "set $amount=2; complete g user=gus; "] {
            let named = acts(&format!("{before}complete a user=ann; complete a user=bob"));
            says(&after(&process, &named), "= a");
            says(&after(&process, &format!("{named}; complete a user=cy")), "finished Completed");
        }
    }
}
