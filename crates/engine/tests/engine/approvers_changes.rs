//! No approver speaks for somebody who has rejected, so their changes make no new request. Nor does the approval of
//! another level answer a reject.

use crate::computed_values::computes;
use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;

const PAY: &str = "job pay pays=true -> e\nend e";
const VETO: &str = "user m who=ann,cfo +veto=cfo +guarded=amount +onReject=initiator";
const CALL: &str = "<callActivity id='c'><extensionElements><zeebe:calledElement processId='child'/></extensionElements></callActivity>";
const REJECTS: &str = "complete m user=cfo decision=reject";
const HOUR: &str = "wait 3600000";

fn start(process: &str, called: &str) -> Family {
    let process = format!("start s -> {process}\n{PAY}").replace("CALL", CALL);
    let mut family = Family::of(&process, called);
    family.members[0].may_stop = true;
    family.caller("start by=ines $amount=100 $n=1");
    family
}

fn after(process: &str, acts: &str) -> String {
    let mut family = start(process, IDLE);
    family.caller(acts);
    family.state()
}

#[test]
fn a_colleagues_return_or_delegate_lifts_no_veto() {
    let process = format!("m\n{VETO} -> pay");
    for (acts, wanted) in [
        ("return m user=ann to=initiator $amount=900; complete s user=ines", "m"),
        ("delegate m user=ann to=hal; give-back m user=hal $amount=900", "m"),
        ("return m user=ann to=initiator; complete s user=ines $amount=900", "pay"),
    ] {
        let acts = format!("{REJECTS}; complete s user=ines; {acts}; complete m user=ann");
        assert_eq!(after(&process, &acts), wanted, "{acts}");
    }
}

#[test]
fn only_the_initiator_or_a_clerk_brings_a_new_request_at_an_earlier_task() {
    let total = format!("t\n{}\nflow t -> m", computes("t", "total", "amount * 2"));
    for (way, guarded) in [("m", "amount"), (&total, "total")] {
        for (first, hers, theirs, wanted) in [
            ("who=mgr", "", "$amount=900", "m"),
            ("who=mgr", "$amount=50", "", "pay"),
            ("who=mgr", "$amount=50", "$amount=60", "pay"),
            ("assignee=mgr", "", "$amount=900", "pay"),
        ] {
            let veto = VETO.replace("amount", guarded);
            let process = format!("q\nuser q {first} -> {way}\n{veto} -> pay");
            let acts = format!(
                "complete q user=mgr; {REJECTS}; complete s user=ines {hers}; complete q user=mgr {theirs}; complete m user=ann"
            );
            assert_eq!(after(&process, &acts), wanted, "{process}\n{acts}");
        }
    }
}

#[test]
fn a_worker_makes_no_new_request_of_an_approvers_change() {
    let process = format!("q\nuser q who=mgr -> w\njob w -> m\n{VETO} -> pay");
    for (hers, theirs, wanted) in
        [("", "$count=9", "m"), ("", "", "pay"), ("$count=9", "$note=x", "pay")]
    {
        let acts = format!(
            "complete q user=mgr; complete-job w; {REJECTS}; complete s user=ines {hers}; \
             complete q user=mgr {theirs}; complete-job w $amount=900; complete m user=ann"
        );
        assert_eq!(after(&process, &acts), wanted);
    }
}

#[test]
fn an_approver_on_the_line_back_lifts_no_veto() {
    let process = "m\nuser m who=ann,cfo +veto=cfo +guarded=amount -> x
        xor x -> r [= decision = \"reject\"], pay default\nuser r assignee=ines -> q\nuser q who=mgr -> m";
    for (hers, theirs, wanted) in [("", "$amount=900", "m"), ("$amount=50", "", "pay")] {
        let acts = format!(
            "{REJECTS}; complete r user=ines {hers}; complete q user=mgr {theirs}; complete m user=ann"
        );
        assert_eq!(after(process, &acts), wanted);
    }
}

#[test]
fn an_earlier_approver_in_a_call_lifts_no_veto() {
    let mut family = start(
        &format!("c\nCALL\nflow c -> m\n{VETO} -> pay"),
        "start s -> q\nuser q who=mgr +guarded=amount -> e\nend e",
    );
    family.child("complete q user=mgr");
    family.caller(&format!("{REJECTS}; complete s user=ines"));
    family.child("complete q user=mgr $amount=900");
    family.caller("complete m user=ann");
    assert_eq!(family.state(), "m");
}

#[test]
fn an_approver_of_the_caller_lifts_no_veto() {
    for (hers, theirs, wanted) in [("", "$amount=900", "c"), ("$amount=50", "", "pay")] {
        let mut family = start(
            "q\nuser q who=mgr -> c\nCALL\nflow c -> pay",
            &format!("start s -> m\n{VETO} -> e\nend e"),
        );
        family.caller("complete q user=mgr");
        family.child(REJECTS);
        family.caller(&format!("complete s user=ines {hers}; complete q user=mgr {theirs}"));
        family.child("complete m user=ann");
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn a_colleague_in_a_call_lifts_no_veto() {
    let mut family = start("c\nCALL\nflow c -> pay", &format!("start s -> m\n{VETO} -> e\nend e"));
    family.child(REJECTS);
    family.caller("complete s user=ines");
    family.child("complete m user=ann $amount=900");
    assert_eq!(family.state(), "c");
    family.child("complete m user=cfo");
    assert_eq!(family.state(), "pay");
}

#[test]
fn an_earlier_approver_drops_no_added_approver_who_has_rejected() {
    let process =
        "q\nuser q who=mgr -> m\nuser m who=fin +guarded=amount +onReject=initiator -> pay";
    let acts = "complete q user=mgr; add m user=fin who=law; complete m user=law decision=reject; \
                complete s user=ines; complete q user=mgr $amount=900; complete m user=fin";
    assert_eq!(after(process, acts), "m");
    assert_eq!(after(process, &format!("{acts}; complete m user=law")), "pay");
}

#[test]
fn a_change_with_a_reject_spares_its_person_only_if_the_lines_read_it() {
    let process = |condition: &str| {
        format!(
            "m\nuser m who=mgr -> x\nxor x -> d [= {condition}], pay default
            user d who=dir +guarded=amount +onReject=initiator -> pay"
        )
    };
    let acts = |word: &str| {
        format!(
            "complete m user=mgr {word}; complete d user=dir decision=reject $amount=5; complete s user=ines; complete m user=mgr"
        )
    };
    let escalated = after(&process("decision = \"escalate\""), &acts("decision=escalate"));
    says(&escalated, "d lacks the approval");
    assert_eq!(after(&process("amount > 10"), &acts("")), "pay");
}

#[test]
fn no_deadline_approves_an_item_whose_reject_has_changed_something_else() {
    let runs = "m\n<userTask id='m'><extensionElements><quorate:approval guarded='it,cc' onReject='initiator'>\
        <quorate:participant users='ann'/></quorate:approval><quorate:deadline after='PT1H' action='pass'/>\
        </extensionElements><multiInstanceLoopCharacteristics isSequential='true'><extensionElements>\
        <zeebe:loopCharacteristics inputCollection='=items' inputElement='it'/></extensionElements>\
        </multiInstanceLoopCharacteristics></userTask>\nflow m -> pay";
    for (items, is_paid) in [("[9000]", false), ("[20]", true)] {
        let acts = format!(
            "complete d user=ines $cc=a $items=[10,9000]; complete m user=ann; complete m user=ann decision=reject $cc=b; \
             complete d user=ines $items={items}; {HOUR}"
        );
        let state = after(&format!("d\nuser d assignee=ines -> {runs}"), &acts);
        assert_eq!(state == "pay", is_paid, "{state}");
    }
}

#[test]
fn no_deadline_approves_for_the_level_that_has_refused() {
    let task = "user m who==levels[n] +guarded=amount +onReject=initiator deadline=PT1H/pass";
    let chain = |first: &str, level: &str| {
        format!(
            "d\nuser d assignee=ines -> {first}\n{level}\n{}\nflow t -> x\nxor x -> {first} [= n <= 2], pay default",
            computes("t", "n", "n + 1")
        )
    };
    let with_task = chain("m", &format!("{task} -> k\nuser k assignee=clerk -> t"));
    let with_calls = chain("c", "CALL\nflow c -> t");
    for (process, is_called) in [(with_task, false), (with_calls, true)] {
        for (change, is_passed) in [("", false), ("$amount=5", true)] {
            let mut family = start(&process, &format!("start s -> m\n{task} -> e\nend e"));
            let first_level = |family: &mut Family| match is_called {
                true => family.child("complete m user=ann"),
                false => family.caller("complete m user=ann; complete k user=clerk"),
            };
            family.caller("complete d user=ines $levels=[\"ann\",\"bob\"]");
            first_level(&mut family);
            family.child("complete m user=bob decision=reject");
            family.caller(&format!("complete d user=ines {change}"));
            first_level(&mut family);
            family.child(HOUR);
            let wanted = [["m", "k"], ["c", "pay"]][usize::from(is_called)][usize::from(is_passed)];
            assert_eq!(family.state(), wanted, "{process}");
        }
    }
}

#[test]
fn nor_for_a_level_that_a_worker_has_named() {
    let process = "w\njob w -> m\nuser m who==next +guarded=amount +onReject=initiator deadline=PT1H/pass -> k
        user k assignee=clerk -> x\nxor x -> w [= next = \"ann\"], pay default";
    let first = "complete-job w $next=ann; complete m user=ann; complete k user=clerk; complete-job w $next=bob";
    for (change, wanted) in [("", "m"), ("$amount=5", "k")] {
        let acts = format!(
            "{first}; complete m user=bob decision=reject; complete s user=ines {change}; {first}; {HOUR}"
        );
        assert_eq!(after(process, &acts), wanted);
    }
}
