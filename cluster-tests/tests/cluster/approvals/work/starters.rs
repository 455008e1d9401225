//! Who may start what, and starting again after a withdrawal.

use super::*;

/// `open` for everybody, and `closed` for the users u1 and u3 and the groups g1, g3 and g4.
fn deploy_both() {
    good(deploy(&serial("open", &["n1"])));
    let starters = "<extensionElements><flowable:potentialStarter><resourceAssignmentExpression><formalExpression>\
        user(u3), group(g3), g4</formalExpression></resourceAssignmentExpression></flowable:potentialStarter></extensionElements>";
    let file = String::from_utf8(serial("closed", &["n1"]).node(starters).file().1).unwrap();
    let file = file.replace(
        "<process ",
        r#"<process flowable:candidateStarterUsers="u1" flowable:candidateStarterGroups="g1" "#,
    );
    good(
        rest::post_bytes(
            &format!("{}/v1/definitions?resource=closed.bpmn", base()),
            "application/xml",
            file.as_bytes(),
        )
        .unwrap(),
    );
    good(post(
        "/v1/directory",
        &json!({"people": [{"id": "member", "groups": ["g4"]}, {"id": "left", "groups": ["g4"], "disabled": true}]}),
    ));
}

fn start(definition: &str, user: &str, group: &str) -> rest::Answer {
    post(
        "/v1/instances",
        &json!({"definition_key": definition, "initiator": user, "groups": [group]}),
    )
}

#[test]
fn s3_33_s3_34_s3_35_s3_40_only_starters_start_unless_the_check_is_off() {
    for is_enforced in [true, false] {
        let _own = own_cluster(Settings::quick(1).with("engine", "enforce_starters", is_enforced));
        deploy_both();
        good(start("open", "u9", "x"));
        for (user, group) in
            [("u1", "x"), ("u3", "x"), ("u9", "g1"), ("u9", "g3"), ("u9", "g4"), ("member", "x")]
        {
            good(start("closed", user, group));
        }
        for (user, group) in [("u9", "x"), ("g4", "u3"), ("", "g1"), ("left", "x")] {
            assert_eq!(
                start("closed", user, group).json["code"].as_str(),
                is_enforced.then_some("NOT_AUTHORIZED_TO_START")
            );
        }
    }
}

#[test]
fn s3_36_s3_37_s3_38_s3_39_starters_can_be_asked_for() {
    let _own = own_cluster(Settings::quick(1));
    deploy_both();
    let startable =
        |query: &str| good(get(&format!("/v1/startable?{query}")))["definitions"].take();
    assert_eq!(each(&startable("user=u9"), "key"), ["open"]);
    for query in ["user=u3", "user=member", "user=u9&groups=g1"] {
        let found = startable(query);
        assert_eq!(each(&found, "key"), ["open", "closed"]);
        assert_eq!([&found[0]["unrestricted"], &found[1]["unrestricted"]], [true, false]);
    }
    let links = good(get("/v1/definitions/closed/starters"));
    assert_eq!(
        (&links["users"], &links["groups"]),
        (&json!(["u1", "u3"]), &json!(["g1", "g3", "g4"]))
    );
    assert_eq!(
        good(get("/v1/definitions/closed/starters?expand=true"))["users"],
        json!(["member", "u1", "u3"])
    );
}

#[test]
fn after_a_withdrawal_the_same_key_starts_again_with_other_data() {
    good(deploy(&serial("again", &["n1"])));
    for amount in 1..=2 {
        let reply = good(post(
            "/v1/instances",
            &json!({"definition_key": "again", "business_key": "again-1", "initiator": "ines", "variables": {"amount": amount}}),
        ));
        let case = Case { instance: text(&reply["instance_key"]).to_owned() };
        assert_eq!([&reply["standing"]["generation"], &case.variables()["amount"]], [amount; 2]);
        good(case.govern("ines", "withdraw", json!({})));
    }
    assert_eq!(list("instances", "business_key=again-1&state=withdrawn").len(), 2);
}
