//! A call ends before its caller has heard which instance it has started.

use crate::one_account::Family;
use crate::support::model;

const CALLER: &str = "start s -> a\nuser a -> c\nCALL\nflow c -> b\nuser b -> e\nend e";
const PAYS: &str = "start s -> pay\njob pay -> e
    boundary u on=pay compensate=refund\njob refund undoes\nend e";

#[test]
fn an_instance_that_pays_and_finishes_before_its_cancel_refunds_if_the_file_says_so() {
    for (policy, open) in [("all", vec!["refund"]), ("reject", vec![])] {
        let mut family = Family::start(&format!("policy compensate={policy}\n{CALLER}"), PAYS);
        // The caller knows the file that it calls before any instance of it has started.
        family.members[0].library.next = Some(model(PAYS));
        family.delivers = false;
        family.caller("complete a; withdraw user=ines");
        assert!(family.deliver());
        family.child("activate pay; complete-job pay");
        assert_eq!(family.members[1].outcome(), Some("e"));
        while family.deliver() {}
        assert_eq!(family.members[1].nodes(), open, "compensate={policy}");
    }
}
