//! Tests of signatures and claims. `tests/system/processes/sso` tests whole logins.

use serde_json::{Value, from_value, json};

use super::claims::{Claims, check_issuer};
use super::signature::KeySet;
use crate::config::OidcConfig;
use crate::node::interface::ProviderReport;
use crate::util::rng::Rng;

fn config(lines: &str) -> OidcConfig {
    let text = format!(
        "cluster.name = 'x'\nchat.auth = 'closed'\n\
         server = [{{ id = 'a', ring_position = 0, host = '::1', client_port = 1, heartbeat_port = 2, peer_port = 3 }}]\n\
         [oidc]\nissuer = 'https://accounts.google.com'\nclient_id = 'chat'\nclient_secret_file = 's'\n{lines}"
    );
    crate::config::parse(&text, "".as_ref()).unwrap().config.local.oidc.unwrap()
}

#[test]
fn every_algorithm_accepts_its_token_and_no_altered_one() {
    let mut cases: Value = serde_json::from_str(include_str!("../../../../tests/cases/id_tokens.json")).unwrap();
    let (keys, mut rng) = (KeySet::parse(&cases).unwrap(), Rng::new(1));
    for (algorithm, token) in cases["tokens"].as_object().unwrap() {
        let token = token.as_str().unwrap();
        assert!(keys.verify(token).is_ok(), "{algorithm}");
        for at in 0..token.len() {
            let altered =
                [&token[..at], rng.pick(&["A", "z", "0", ".", "=", "é", ""]).unwrap(), &token[at + 1..]].concat();
            assert_eq!(keys.verify(&altered).is_ok(), altered == token, "{altered}");
            assert!(keys.verify(&token[..at]).is_err(), "{algorithm} cut at {at}");
        }
    }
    cases["keys"][0]["use"] = "enc".into();
    assert!(KeySet::parse(&cases).unwrap().verify(cases["tokens"]["RS256"].as_str().unwrap()).is_err());
}

#[test]
fn a_rule_matches_whole_values_of_the_token_or_else_of_user_info() {
    let verified = |email| json!({"email": email, "email_verified": true});
    for (rule, mut token, mut info, is_allowed) in [
        ("hd = 'example.org'", json!({"hd": "example.org"}), json!({"hd": "other"}), true),
        ("hd = 'example.org'", json!({"hd": "example.org.test"}), json!({"hd": "example.org"}), false),
        ("'realm_access.roles' = ['a', 'b']", json!({}), json!({"realm_access": {"roles": ["c", "b"]}}), true),
        ("'https://example.org/roles' = 'a'", json!({"https://example.org/roles": ["a"]}), json!({}), true),
        ("roles = 'staff'", json!({"roles": {"staff": {"1": "example.org"}}}), json!({}), true),
        ("roles = 'staff'", json!({"roles": {"staff": false, "guest": {"staff": 1}}}), json!({}), false),
        ("staff = 'true'", json!({"staff": true}), json!({}), true),
        ("email = 'a@x'", json!({}), verified("a@x"), true),
        ("email = 'a@x'", json!({"email": "a@x"}), verified("a@x"), true),
        ("email = 'a@x'", json!({"email": "a@x"}), verified("b@x"), false),
        ("email = 'a@x'", json!({"email_verified": true}), json!({"email": "a@x"}), false),
    ] {
        (token["sub"], info["sub"]) = ("1".into(), "1".into());
        let mut claims: Claims = from_value(token.clone()).unwrap();
        claims.add_user_info(from_value(info.clone()).unwrap()).unwrap();
        let report = claims.judge(&config(&format!("allow = {{ {rule} }}"))).unwrap();
        assert_eq!(matches!(report, ProviderReport::User(_)), is_allowed, "{rule} {token} {info}");
    }
}

#[test]
fn entra_ids_object_id_and_googles_second_issuer_are_accepted() {
    let config = config("allow = { roles = 'chat' }\nsubject_claim = 'oid'");
    let user = |oid: Value| {
        from_value::<Claims>(json!({"sub": "pairwise", "oid": oid, "roles": ["chat"]})).unwrap().judge(&config)
    };
    assert!(
        matches!(user("1".into()), Ok(ProviderReport::User(it)) if it.subject == "1" && it.is_administrator.is_none())
    );
    assert!(user(Value::Null).unwrap_err().1.contains("subject_claim"));
    assert_eq!(["accounts.google.com", "google.com"].map(|iss| check_issuer(&config, "", iss).is_ok()), [true, false]);
}
