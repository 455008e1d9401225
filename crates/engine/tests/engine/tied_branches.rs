//! A branch that sets off the events of another is done again together with that.

use crate::derived_values::IDLE;
use crate::one_account::Family;

const SCRIPT: &str = "<scriptTask id=\"sc\"><extensionElements><zeebe:script \
    expression=\"= amount &gt; 500\" resultVariable=\"big\"/></extensionElements></scriptTask>
    flow sc -> j";
const SIGNAL: &str =
    "xor sc -> th [= amount > 500], q default\nthrow th signal=big here -> q\nxor q -> j";
const CFO: &str = "user a who=cfo +guarded=amount -> k";

#[test]
fn a_change_sets_off_the_event_of_a_task_that_is_done() {
    for (tells, event) in [(SCRIPT, "condition==big=true"), (SIGNAL, "signal=big")] {
        for (amount, wanted) in [(900, "j, a"), (200, "pay")] {
            let process = format!(
                "start s -> f\nand f -> sc, b\n{tells}\nuser b who=bob -> k
                boundary x on=b {event} -> a\n{CFO}\nxor k -> j\nand j -> pay
                job pay pays=true -> e\nend e"
            );
            let mut family = Family::start(&process, IDLE);
            family.caller(&format!("complete b user=bob $amount={amount}"));
            assert_eq!(family.state(), wanted, "{event} {amount}");
        }
    }
}

#[test]
fn a_gateway_listens_again_before_its_signal_is_thrown() {
    let process = "start s -> f\nand f -> ev, m\nuser m who=mia -> g
        xor g -> t1 [= amount > 500], t2 default
        throw t1 signal=big here -> e1\nthrow t2 signal=small here -> e1\nend e1 outcome=e1
        events ev -> c1, c2\ncatch c1 signal=big -> a\ncatch c2 signal=small -> d
        user a who=cfo +guarded=amount -> d\nuser d who=dan -> e\nend e outcome=ok";
    let mut family = Family::start(process, IDLE);
    family.caller("complete m user=mia; complete d user=dan $amount=900; complete m user=mia");
    assert_eq!(family.state(), "a");
}

#[test]
fn a_branch_that_was_moved_into_its_fork_returns_with_all_others() {
    let process = "start s -> f\nand f -> a, b\nuser a assignee=ann back.outOfParallel=true -> j
        user b assignee=bob -> j\nand j -> pay\njob pay -> e\nend e";
    let mut family = Family::start(process, IDLE);
    family.caller(
        "complete a user=ann; reroute from=b to=a siblings=keep user=root groups=admin reason=r",
    );
    let printed = family.caller("return a user=ann to=initiator siblings=keep");
    assert!(printed.contains("SIBLINGS_ENDED") && !printed.contains("offer jobs"), "{printed}");
    family.caller("complete s user=ines");
    assert_eq!(family.state(), "a, b");
}
