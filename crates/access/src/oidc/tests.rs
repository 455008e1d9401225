//! What the documents of Okta, Entra ID and Keycloak say that they send and take.

use serde_json::json;

use super::*;

fn provider(change: fn(&mut OidcConfig)) -> Provider {
    let mut config = OidcConfig {
        issuer: "https://provider.test".into(),
        audience: "quorate".into(),
        client_id: "console".into(),
        ..OidcConfig::default()
    };
    change(&mut config);
    Provider::new(&config).unwrap().unwrap()
}

#[test]
fn the_client_names_itself_in_one_way() {
    let public = provider(|_| ());
    assert_eq!(public.credentials(&json!({})), (None, vec![("client_id", "console")]));
    let client = Provider { client_secret: Some("s".into()), ..public };
    let with =
        |ways: Value| client.credentials(&json!({"token_endpoint_auth_methods_supported": ways}));
    let basic = (Some("Basic Y29uc29sZTpz".to_owned()), Vec::new());
    assert_eq!(with(Value::Null), basic);
    assert_eq!(with(json!(["client_secret_post", "client_secret_basic"])), basic);
    let fields = vec![("client_id", "console"), ("client_secret", "s")];
    assert_eq!(with(json!(["client_secret_post"])), (None, fields));
}

#[test]
fn an_address_is_a_name_if_the_token_or_the_operator_vouches_for_it() {
    let careful = provider(|it| it.user_claim = "email".into());
    let trusting = provider(|it| (it.user_claim, it.trust_email) = ("email".into(), true));
    for (mut token, wanted) in [
        (json!({"email_verified": true}), [true, true]),
        (json!({"xms_edov": true}), [true, true]),
        (json!({}), [false, true]),
        (json!({"email_verified": false}), [false, false]),
        (json!({"xms_edov": false}), [false, false]),
    ] {
        token["email"] = "ann@example.com".into();
        assert_eq!([&careful, &trusting].map(|it| it.claims(&token).is_ok()), wanted, "{token}");
    }
}

#[test]
fn groups_that_were_left_out_are_told_from_no_groups() {
    let tokens =
        [json!({"_claim_names": {"groups": "src1"}}), json!({"hasgroups": true}), json!({})];
    let provider = provider(|_| ());
    assert_eq!(tokens.map(|it| provider.lacks_many_groups(&it)), [true, true, false]);
}

#[test]
fn a_thin_token_is_completed_only_for_its_own_person_and_address() {
    let mut token = json!({"sub": "1", "email": "a"});
    add_claims(&mut token, json!({"sub": "2", "groups": ["other"]})).unwrap_err();
    let more = json!({"sub": "1", "email": "b", "email_verified": true, "groups": ["own"]});
    add_claims(&mut token, more).unwrap();
    assert_eq!(token, json!({"sub": "1", "email": "a", "groups": ["own"]}));
}

#[test]
fn only_its_session_reads_a_sealed_token() {
    let sealed = secret::seal("session", "token");
    assert_eq!(secret::unseal("other", sealed.clone()), None);
    assert_eq!(secret::unseal("session", sealed).as_deref(), Some("token"));
}
