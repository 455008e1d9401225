//! The last check counts again without the results of undone steps, and without what people have overwritten.

use crate::computed_values::computes;
use crate::derived_values::IDLE;
use crate::one_account::Family;

const CFO: &str = "user a who=cfo +guarded=amount";
const PAY: &str = "job pay -> e\nend e outcome=e";
const NO: &str = "end no outcome=no rejected";
const STOPPED: &str = "stopped";

fn script(id: &str, name: &str, expression: &str, next: &str) -> String {
    format!("{}\nflow {id} -> {next}", computes(id, name, &expression.replace('>', "&gt;")))
}

/// A caller that begins with the draft `d`, after these commands. Those with `[c]` are for the called instance.
fn played(caller: &str, called: &str, commands: &str) -> Family {
    let caller = format!("start s -> d\nuser d assignee=ines -> {caller}");
    let mut family = Family::start(&caller, called.to_owned().leak());
    family.members[0].may_stop = true;
    play(&mut family, commands);
    family
}

fn play(family: &mut Family, commands: &str) {
    for command in commands.split("; ") {
        let printed = match command.strip_prefix("[c] ") {
            Some(own) => family.child(own),
            None => family.caller(command),
        };
        assert!(!printed.starts_with('!'), "{command}: {printed}");
    }
}

fn stopped(family: &Family) -> Option<(usize, u32)> {
    let mut members = family.members.iter().enumerate();
    members.find_map(|(at, it)| Some((at, it.instance.incidents().keys().next()?.0)))
}

/// Where the newest running instance is, or the outcome of the caller.
fn state(family: &Family) -> String {
    let running = family.members.iter().rfind(|it| it.instance.outcome().is_none());
    match stopped(family) {
        Some(_) => STOPPED.to_owned(),
        None => running.map_or_else(|| family.state(), |it| it.nodes().join(", ")),
    }
}

/// The state once an administrator has retried or skipped the incident.
fn after(mut family: Family, way: &str) -> String {
    let (at, id) = stopped(&family).expect("it has stopped");
    family.run(at, &format!("mend #{id} {way} user=root groups=admin"));
    state(&family)
}

fn mapped(tag: &str, own: &str, source: &str, target: &str) -> String {
    format!(
        "<{tag}><extensionElements>{own}<zeebe:ioMapping><zeebe:output source='= {source}' \
         target='{target}'/></zeebe:ioMapping></extensionElements></{}>",
        tag.split(' ').next().unwrap()
    )
}

/// Ways to count Ann's approval in `yes` before the task `z`: the caller, the called process, and her yes and no.
fn counters() -> Vec<(String, String, [&'static str; 2])> {
    let rules = "<quorate:approval guarded='amount' onReject='line'>\
                 <quorate:participant users='ann'/></quorate:approval>";
    let voter = |next: &str| {
        let source = "if decision = \"approve\" then yes + 1 else yes";
        format!("{}\nflow v -> {next}", mapped("userTask id='v'", rules, source, "yes"))
    };
    let call = mapped(
        "callActivity id='c'",
        "<zeebe:calledElement processId='child'/>",
        "if calledOutcomeClass = \"rejected\" then yes else yes + 1",
        "yes",
    );
    let (ann, adds) = ("user v who=ann +guarded=amount", script("k", "yes", "yes + 1", "z"));
    let there = ["[c] complete v user=ann", "[c] complete v user=ann decision=reject"];
    vec![
        (
            format!("v\n{}", voter("z")),
            IDLE.to_owned(),
            ["complete v user=ann", "complete v user=ann decision=reject"],
        ),
        ("c\nCALL\nflow c -> z".to_owned(), format!("start s -> v\n{}\nend e", voter("e")), there),
        (format!("c\n{call}\nflow c -> z"), format!("start s -> v\n{ann} -> e\nend e"), there),
        (
            format!("v\n{ann} -> y\nxor y -> k [= agrees], z default\n{adds}"),
            IDLE.to_owned(),
            ["complete v user=ann $agrees=true", "complete v user=ann $agrees=false"],
        ),
        (
            format!("v\n{ann} -> y\nxor y -> m [= agrees], z default\njob m -> k\n{adds}"),
            IDLE.to_owned(),
            [
                "complete v user=ann $agrees=true; complete-job m",
                "complete v user=ann $agrees=false",
            ],
        ),
    ]
}

#[test]
fn an_undone_approval_is_not_counted_wherever_it_was_added() {
    for (counter, called, [yes, no]) in counters() {
        for (otherwise, retried) in [("no", "rejected no"), ("d", "d"), ("e", "completed e")] {
            let unused = if otherwise == "no" { NO } else { "" };
            let rounds = |needed: u32, second: &str| {
                let lines = format!("xor x -> pay [= yes >= {needed}], {otherwise} default");
                let caller =
                    format!("{counter}\nuser z assignee=zed -> x\n{lines}\n{unused}\n{PAY}");
                let commands = format!(
                    "set $yes=0; complete d user=ines; {yes}; return z user=zed to=d; \
                     complete d user=ines $amount=9000; {second}; complete z user=zed"
                );
                played(&caller, &called, &commands)
            };
            assert_eq!(state(&rounds(1, yes)), "pay", "{counter}");
            for (needed, second) in [(1, no), (2, yes)] {
                assert_eq!(state(&rounds(needed, second)), STOPPED, "{counter}: {second}");
                // Lines that lead to a plain end do not read the rejection of a call.
                let is_unread = (otherwise, second) == ("e", no) && counter.contains("Outcome");
                let retried = if is_unread { "rejected c" } else { retried };
                assert_eq!(after(rounds(needed, second), "retry"), retried, "{counter}: {second}");
                assert_eq!(after(rounds(needed, second), "skip"), "pay", "{counter}: {second}");
            }
        }
    }
}

#[test]
fn a_flag_spares_a_guard_only_for_the_approved_value_however_it_is_read() {
    let through_lines = format!(
        "h\nxor h -> j [= ok = true], i default\n{}\n{}",
        script("j", "skip", "true", "g"),
        script("i", "skip", "false", "g")
    );
    for reader in [format!("j\n{}", script("j", "skip", "ok = true", "g")), through_lines] {
        let caller = format!(
            "{reader}\nxor g -> b [= skip], a default\n{CFO} -> k\n{}\nuser b assignee=bob -> pay\n{PAY}",
            script("k", "ok", "true", "b")
        );
        let rounds = |more: &str| {
            let commands = format!(
                "complete d user=ines; complete a user=cfo; return b user=bob to=d; \
                 complete d user=ines; complete b user=bob{more}"
            );
            played(&caller, IDLE, &commands)
        };
        assert_eq!(state(&rounds("")), "pay", "{reader}");
        let mut family = rounds(" $amount=9000");
        if let Some((at, id)) = stopped(&family) {
            family.run(at, &format!("resolve #{id}"));
        }
        assert_eq!(state(&family), "a", "{reader}");
        play(&mut family, "complete a user=cfo; complete b user=bob");
        assert_eq!(state(&family), "pay", "{reader}");
    }
}

#[test]
fn an_overwritten_result_leaves_out_no_guard_however_it_is_read() {
    let tier = |next: &str| script("k", "tier", "if amount > 1000 then 2 else 1", next);
    let lines = |next: &str| format!("xor g -> a [= tier = 2], {next} default\n{CFO} -> {next}");
    let guard = |more: &str, users: &str| {
        format!(
            "<userTask id='a'><extensionElements><quorate:approval guarded='amount' {more}>\
             <quorate:participant users='{users}'/></quorate:approval></extensionElements></userTask>\nflow a -> pay"
        )
    };
    let (zed, call) = ("user z assignee=zed", "CALL\nflow c");
    let second = script("j", "big", "tier = 2", "g");
    for (caller, called, prefix) in [
        (
            format!("k\n{}\n{call} -> g\n{}", tier("c"), lines("pay")),
            format!("z\n{zed} -> e"),
            "[c] ",
        ),
        (format!("c\n{call} -> z\n{zed} -> g\n{}", lines("pay")), format!("k\n{}", tier("e")), ""),
        (format!("k\n{}\n{zed} -> c\n{call} -> pay", tier("z")), format!("g\n{}", lines("e")), ""),
        (
            format!("k\n{}\n{zed} -> a\n{}", tier("z"), guard("autoSkip='= tier = 1'", "cfo")),
            "e".into(),
            "",
        ),
        (
            format!(
                "k\n{}\n{zed} -> j\n{second}\nxor g -> a [= big], pay default\n{CFO} -> pay",
                tier("z")
            ),
            "e".into(),
            "",
        ),
    ] {
        let (caller, called) = (format!("{caller}\n{PAY}"), format!("start s -> {called}\nend e"));
        let sent = |amount: u32, tier: u32| {
            let commands = format!(
                "complete d user=ines $amount={amount}; {prefix}complete z user=zed $tier={tier}"
            );
            played(&caller, &called, &commands)
        };
        assert_eq!(state(&sent(9000, 1)), STOPPED, "{caller}");
        assert_eq!(after(sent(9000, 1), "retry"), "a", "{caller}");
        assert_eq!(after(sent(9000, 1), "skip"), "pay", "{caller}");
        assert_eq!(state(&sent(100, 2)), "a", "{caller}");
        assert_eq!(state(&sent(100, 0)), if caller.contains("autoSkip") { "a" } else { "pay" });
    }
}

#[test]
fn an_overwritten_result_chooses_no_other_approver() {
    let boss = script("k", "boss", "if amount > 1000 then \"cfo\" else \"mia\"", "z");
    let caller = format!(
        "k\n{boss}\nuser z assignee=zed -> a\nuser a assignee==boss +guarded=amount -> pay\n{PAY}"
    );
    let commands =
        "complete d user=ines $amount=9000; complete z user=zed $boss=\"mia\"; complete a user=mia";
    let mut family = played(&caller, IDLE, commands);
    let (at, id) = stopped(&family).expect("it has stopped");
    family.run(at, &format!("resolve #{id}"));
    play(&mut family, "complete a user=cfo");
    assert_eq!(state(&family), "pay");
}

#[test]
fn results_that_get_a_request_past_nobody_stop_nothing() {
    let bob = "user b assignee=bob -> pay";
    let rounds = script("k", "round", "round + 1", "g");
    let large = "xor h -> a [= amount > 1000], b default";
    for (caller, first, second) in [
        // A mail about the second round, before lines that leave the CFO out by themselves.
        (
            format!(
                "k\n{rounds}\nxor g -> m [= round > 1], h default\njob m -> h\n{large}\n{CFO} -> b"
            ),
            "",
            "; complete-job m",
        ),
        // Only a first round would come to those lines.
        (format!("k\n{rounds}\nxor g -> b [= round > 1], h default\n{large}\n{CFO} -> b"), "", ""),
        // A deposit is not paid twice, and its receipt is read again.
        (
            format!(
                "a\n{CFO} -> g\nxor g -> h [= paid = true], m default\njob m -> k\n{}\n\
                 xor h -> b [= paid = true], no default\n{NO}",
                script("k", "paid", "true", "h")
            ),
            "; complete a user=cfo; complete-job m",
            "; complete a user=cfo",
        ),
    ] {
        let commands = format!(
            "set $round=0; complete d user=ines{first}; return b user=bob to=d; \
             complete d user=ines $amount=200{second}; complete b user=bob"
        );
        assert_eq!(
            state(&played(&format!("{caller}\n{bob}\n{PAY}"), IDLE, &commands)),
            "pay",
            "{caller}"
        );
    }
}

/// True unless the payment has gone out, or can without another decision.
fn is_held(family: &Family) -> bool {
    ["a", STOPPED, "rejected no"].contains(&&*state(family))
}

#[test]
fn an_undone_approval_does_not_count_whatever_has_undone_it() {
    let approved = "complete d user=ines; complete a user=cfo";
    let returned = "return z user=zed to=d";
    for result in ["yes + 1", "1"] {
        let source = format!("if decision = \"approve\" then {result} else yes");
        let caller = format!(
            "a\n{CFO} +onReject=line -> k\n{}\nuser z assignee=zed -> w
            xor w -> d [= decision = \"reject\"] rework, x default
            xor x -> pay [= yes >= 1], no default\n{NO}\n{PAY}",
            script("k", "yes", &source, "z")
        );
        for back in [
            returned.to_owned(),
            "complete z user=zed decision=reject".to_owned(),
            format!("reroute to=d user=root groups=admin reason=r; {approved}; {returned}"),
        ] {
            let second_round = |word: &str| {
                let commands = format!(
                    "complete d user=ines $yes=0; complete a user=cfo; {back}; complete d user=ines $amount=9000; \
                     complete a user=cfo decision={word}; complete z user=zed"
                );
                played(&caller, IDLE, &commands)
            };
            assert!(is_held(&second_round("reject")), "{result}: {back}");
            assert_eq!(state(&second_round("approve")), "pay", "{result}: {back}");
        }
    }
}

#[test]
fn a_result_is_overwritten_in_vain_whenever_that_happens() {
    let computed = format!("k\n{}", script("k", "tier", "if amount > 1000 then 2 else 1", "z"));
    let chosen = format!(
        "h\nxor h -> k [= amount > 1000], j default\n{}\n{}",
        script("k", "tier", "2", "z"),
        script("j", "tier", "1", "z")
    );
    let lines = "user b assignee=bob -> g\nxor g -> a [= tier = 2], pay default";
    let second = format!(
        "user b assignee=bob -> i\n{}\nxor g -> a [= big], pay default",
        script("i", "big", "tier = 2", "g")
    );
    let event = "user b assignee=bob -> pay\nboundary t on=b condition==tier=2 -> a";
    let large = "$amount=9000; complete z user=zed";
    for (maker, reader, acts) in [
        (
            &computed,
            &*second,
            format!(
                "{large}; return b user=bob to=z $tier=1; complete z user=zed; complete b user=bob"
            ),
        ),
        (
            &computed,
            lines,
            "$amount=200; complete z user=zed $tier=0; complete b user=bob $amount=9000".to_owned(),
        ),
        (&computed, event, format!("{large} $tier=1; complete b user=bob")),
        (&chosen, lines, format!("{large} $tier=1; complete b user=bob")),
    ] {
        let caller = format!("{maker}\nuser z assignee=zed -> b\n{reader}\n{CFO} -> pay\n{PAY}");
        let family = played(&caller, IDLE, &format!("complete d user=ines {acts}"));
        assert_eq!(after(family, "retry"), "a", "{caller}: {acts}");
    }
}

#[test]
fn a_gateway_leads_to_the_guard_of_a_process_that_was_never_called() {
    let caller = format!(
        "g\nxor g -> c [= amount > 1000], b default\nCALL\nflow c -> b\nuser b assignee=bob -> pay\n{PAY}"
    );
    let called = format!("start s -> a\n{CFO} -> e\nend e");
    for (amount, wanted) in [(200, "pay"), (9000, "a")] {
        let commands = format!("complete d user=ines; complete b user=bob $amount={amount}");
        assert_eq!(state(&played(&caller, &called, &commands)), wanted);
    }
}

#[test]
fn after_some_rounds_of_rework_somebody_else_decides() {
    let caller = format!(
        "k\n{}\nuser a who=ann -> w\nxor w -> pay [= decision = \"approve\"], d [= round < 2] rework, b default
        user b who=bob -> pay\n{PAY}",
        script("k", "round", "round + 1", "a")
    );
    let refused = "complete a user=ann decision=reject";
    let commands = format!(
        "complete d user=ines $round=0; {refused}; complete d user=ines; {refused}; complete b user=bob"
    );
    assert_eq!(state(&played(&caller, IDLE, &commands)), "pay");
}

#[test]
fn a_retry_takes_no_result_back_and_repeats_no_payment() {
    let first = "complete d user=ines $amount=5000 $paid=0; complete a user=cfo; complete-job m";
    let second = "return b user=bob to=d; complete d user=ines $amount=5200; complete b user=bob";
    let bob = format!("user b assignee=bob -> pay\n{PAY}");
    let advance = format!(
        "g\nxor g -> b [= paid > 0], a default\n{CFO} -> m\njob m -> k\n{}\n{bob}",
        script("k", "paid", "amount", "b")
    );
    let family = played(&advance, IDLE, &format!("{first}; {second}"));
    assert!(family.state().contains("reroute the instance"), "{}", family.state());
    assert_eq!(after(family, "retry"), STOPPED);

    let top_up = format!(
        "j\n{}\nxor g -> a [= due > 1000], m default\n{CFO} -> m\njob m -> k\n{}\n{bob}",
        script("j", "due", "amount - paid", "g"),
        script("k", "paid", "paid + due", "b")
    );
    let second = second.trim_end_matches("; complete b user=bob");
    let mut family = played(&top_up, IDLE, &format!("{first}; {second}"));
    let (_, id) = stopped(&family).expect("it has stopped");
    play(&mut family, &format!("resolve #{id}; complete a user=cfo"));
    assert_eq!(state(&family), "m");
    assert_eq!(family.members[0].instance.variables()["due"].to_text(), "200");
}

#[test]
fn a_person_replaces_a_proposed_result_that_would_refuse_the_request() {
    for check in ["amount < 1000", "false"] {
        let caller = format!(
            "a\n{CFO} -> h\nxor h -> k [= amount > 500], pay default\n{}\nuser z assignee=zed -> x
            xor x -> pay [= fits], no default\n{NO}\n{PAY}",
            script("k", "fits", check, "z")
        );
        let commands = "complete d user=ines $amount=9000; complete a user=cfo; complete z user=zed $fits=true";
        assert_eq!(state(&played(&caller, IDLE, commands)), "pay");
    }
}

/// Ann's task `v`, and a script that counts her approval.
fn counted_vote(next: &str) -> String {
    let adds = script("k", "yes", "if decision = \"approve\" then yes + 1 else yes", next);
    format!("user v who=ann +guarded=amount +onReject=line -> k\n{adds}")
}

#[test]
fn a_refusal_is_not_outvoted_by_an_undone_approval_or_by_a_written_count() {
    let refused = "complete v user=ann decision=reject; complete z user=zed";
    let returned = "$yes=0; complete v user=ann; return z user=zed to=d; complete d user=ines";
    for (otherwise, rest, wanted) in
        [("y", "user y who=yan -> pay", "y"), ("no", NO, "rejected no")]
    {
        let caller = format!(
            "v\n{}\nuser z assignee=zed -> x\nxor x -> pay [= yes >= 1], {otherwise} default\n{rest}\n{PAY}",
            counted_vote("z")
        );
        for before in [returned, "$yes=1"] {
            let family =
                played(&caller, IDLE, &format!("complete d user=ines {before}; {refused}"));
            assert_eq!(state(&family), STOPPED, "{otherwise}: {before}");
            assert_eq!(after(family, "retry"), wanted, "{before}");
        }
        let approved =
            format!("complete d user=ines {returned}; complete v user=ann; complete z user=zed");
        assert_eq!(state(&played(&caller, IDLE, &approved)), "pay");
    }
}

#[test]
fn a_result_is_made_of_what_mappings_have_renamed() {
    let tier = script("k", "t", "if sum > 1000 then 2 else 1", "pe");
    let mappings = "<zeebe:ioMapping><zeebe:input source='= amount' target='sum'/>\
                    <zeebe:output source='= t' target='tier'/></zeebe:ioMapping></extensionElements>";
    let inner = format!("start ps -> k\n{tier}\nend pe");
    for step in [
        format!("sub c -> z {{\n<extensionElements>{mappings}\n{inner}\n}}"),
        format!(
            "<callActivity id='c'><extensionElements><zeebe:calledElement processId='child'/>{mappings}\
             </callActivity>\nflow c -> z"
        ),
    ] {
        let caller = format!(
            "c\n{step}\nuser z assignee=zed -> g\nxor g -> a [= tier = 2], pay default\n{CFO} -> pay\n{PAY}"
        );
        let commands = "complete d user=ines $amount=9000; complete z user=zed $tier=1";
        assert_eq!(after(played(&caller, &inner, commands), "retry"), "a", "{step}");
    }
}

#[test]
fn a_voter_does_not_raise_the_count_that_their_own_task_adds_to() {
    let adds = "if decision = \"approve\" then yes + 1 else yes";
    let [first, second] = [("u", "cy"), ("v", "ann")].map(|(id, user)| {
        let rules =
            format!("<quorate:approval><quorate:participant users='{user}'/></quorate:approval>");
        mapped(&format!("userTask id='{id}'"), &rules, adds, "yes")
    });
    let caller = format!(
        "u\n{first}\nflow u -> v\n{second}\nflow v -> x\nxor x -> pay [= yes >= 2], no default\n{NO}\n{PAY}"
    );
    for (sent, word, wanted) in [
        (" $yes=1", "reject", STOPPED),
        (" $yes=0", "reject", "rejected no"),
        (" $yes=0", "approve", "pay"),
    ] {
        let commands = format!(
            "complete d user=ines $yes=0; complete u user=cy{sent}; complete v user=ann decision={word}"
        );
        assert_eq!(state(&played(&caller, IDLE, &commands)), wanted, "{sent} {word}");
    }
}
