//! Tests of Web Push. `tests/page/destinations.mjs` and `push.mjs` send to other implementations.

use ring::signature::{ECDSA_P256_SHA256_FIXED, UnparsedPublicKey};
use serde_json::Value;

use super::super::sample::{about, job_report};
use super::super::vapid::generate_key;
use super::*;
use crate::config::DeliveryConfig;
use crate::model::SecretString;
use crate::types::{RoomId, Seq};

fn decode(text: &str) -> Vec<u8> {
    URL_SAFE_NO_PAD.decode(text).unwrap()
}

/// The receiver of RFC 8291, section 5.
fn receiver() -> PushSubscription {
    PushSubscription {
        endpoint: SecretString("https://push.example.net:8443/a?b".into()),
        p256dh: "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4".into(),
        auth: SecretString("BTBZMqHH6r4Tts7J_aSIgg".into()),
        ..PushSubscription::default()
    }
}

#[test]
#[allow(deprecated, reason = "ring has no other way to fix an ephemeral key")]
fn encrypts_the_example_of_rfc_8291() {
    let (private, salt) = (decode("yfWPiYE-n46HLnH0KqZOF1fJJU3MYrct3AELtAQ-oRw"), decode("DGv6ra1nlYgDCS1FRnbzlw"));
    let random = ring::test::rand::FixedSliceSequenceRandom { bytes: &[&private, &salt], current: 0.into() };
    let message = encrypt(&receiver(), b"When I grow up, I want to be a watermelon", &random).unwrap();
    let expected = "DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK\
                    6PBru3jl7A_yl95bQpu6cVPTpK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN";
    assert_eq!(URL_SAFE_NO_PAD.encode(message), expected);
}

#[test]
fn a_request_has_a_token_for_its_origin_and_goes_only_to_a_listed_host() {
    let (web_push, push_hosts) = (Some("mailto:ops@example.org".into()), vec!["push.example.net:8443".into()]);
    let config = DeliveryConfig { web_push, push_hosts: Some(push_hosts), ..DeliveryConfig::default() };
    let client = Client::new(config.clone());
    let key = generate_key(&SystemRandom::new()).unwrap();
    let post = request(&client, (&receiver(), &key), &about("t", "x"), 1000).unwrap();
    assert_eq!(post.url, "https://push.example.net:8443/a?b");
    let header = |name: &str| &*post.headers.iter().find(|(other, _)| other == name).unwrap().1;
    assert_eq!([header("ttl"), header("urgency")], ["86400", "high"]);
    let (token, public) = header("authorization").strip_prefix("vapid t=").unwrap().split_once(", k=").unwrap();
    let (signed, signature) = token.rsplit_once('.').unwrap();
    UnparsedPublicKey::new(&ECDSA_P256_SHA256_FIXED, decode(public))
        .verify(signed.as_bytes(), &decode(signature))
        .unwrap();
    let claims: Value = serde_json::from_slice(&decode(signed.split_once('.').unwrap().1)).unwrap();
    assert_eq!(claims, json!({"aud": "https://push.example.net:8443", "exp": 44_200, "sub": "mailto:ops@example.org"}));

    let later = |seconds| request(&client, (&receiver(), &key), &about("t", "x"), seconds).unwrap().headers;
    assert!(
        later(1000 + 3600) == post.headers && later(1000 + 7200) != post.headers,
        "a token is reused for two hours"
    );

    let off_curve = PushSubscription { p256dh: format!("B{}", "A".repeat(86)), ..receiver() };
    assert!(matches!(request(&client, (&off_curve, &key), &about("t", "x"), 0), Err(DeliveryError::Invalid(_))));
    let unlisted = DeliveryConfig { push_hosts: Some(vec!["push.example.net".into()]), ..config };
    assert!(request(&Client::new(unlisted), (&receiver(), &key), &about("t", "x"), 0).is_err());
}

#[test]
fn all_pages_of_one_alert_have_one_tag_and_topic() {
    let page = |first, id: &str| {
        let mut page = Notification { id: id.into(), ..about(id, id) };
        page.incident.alerts.push((RoomId(3), Seq(first)));
        (tag(&page), topic(&receiver(), &page))
    };
    let [opening, escalation, other] = [page(5, "a"), page(5, "b"), page(6, "a")];
    assert!(opening == escalation && opening.0 != other.0 && opening.1 != other.1);
    assert_eq!((&*opening.0, opening.1.len()), ("https://chat.example.org/3:alert:5", 32));
}

#[test]
fn any_text_fits_into_one_push_message() {
    for piece in ["a", "\u{1}", "\"", "😀"] {
        let text = piece.repeat(4096);
        let payload = payload(&about(&text, &text));
        assert!(payload.len() <= limits::PUSH_PAYLOAD_BYTES_MAX, "{piece:?}: {}", payload.len());
        let shown = &serde_json::from_str::<Value>(&payload).unwrap()["notification"];
        assert!(shown["body"].as_str().unwrap().starts_with(&piece.repeat(16)));
        assert_eq!(shown["navigate"], "https://chat.example.org/#ann%20%26%20bob/7");
    }
}

#[test]
fn a_shortened_job_report_keeps_its_status_and_its_error() {
    let payload: Value = serde_json::from_str(&payload(&job_report())).unwrap();
    let body = payload["notification"]["body"].as_str().unwrap();
    assert!(body.starts_with("The job exited with 1") && body.ends_with("\nERROR: no space left on device"), "{body}");
}
