//! Tests that user text stays text in a webhook. `tests/system/foreign/delivery.rs` checks signatures with the standard's library.

use std::path::Path;

use super::super::sample::about;
use super::*;
use crate::config::Secret;
use crate::util::rng::Rng;

fn endpoint(settings: &str) -> Endpoint {
    let text = format!("{}\n[[endpoint]]\nname = 'a'\n{settings}", include_str!("../../../../../conf/cluster.toml"));
    let mut endpoint = crate::config::parse(&text, Path::new("")).unwrap().config.delivery().endpoints[0].clone();
    (endpoint.secrets, endpoint.credential) =
        (vec![Secret(vec![1; 32]), Secret(vec![2; 32])], Some(Secret(b"k/1".into())));
    endpoint
}

fn header<'a>(post: &'a Post, name: &str) -> &'a str {
    &post.headers.iter().find(|(other, _)| other == name).unwrap().1
}

#[test]
fn any_text_arrives_as_one_value_in_every_place() {
    let common =
        "secret_file = 's'\nurl = 'https://a.test/x/{{text}}/y?to={{recipient}}'\nheaders.Title = '{{text}}'\n";
    let json = endpoint(&format!(r#"{common}body = '{{"to": "{{{{recipient}}}}", "n": {{"text": "{{{{text}}}}"}}}}'"#));
    let form = endpoint(&format!("{common}format = 'form'\nbody = 'To={{{{recipient}}}}&Body={{{{text}}}}'"));
    let pieces = [
        "a",
        "\"",
        "\\",
        "\r\n",
        "&To=",
        "/",
        "..",
        ".",
        "#",
        "?",
        "%2e",
        "+",
        "é",
        "\u{2028}",
        "{{credential}}",
        "=?",
        "\0",
    ];
    let mut rng = Rng::new(7);
    for _ in 0..3000 {
        let text: String = (0..rng.between(1, 5)).map(|_| *rng.pick(&pieces).unwrap()).collect();
        let post = signed(&json, &text, &about("", &text), 0);
        assert_eq!(serde_json::from_slice::<Value>(&post.body).unwrap(), json!({"to": text, "n": {"text": text}}));
        let uri: ureq::http::Uri = post.url.parse().unwrap();
        let segments: Vec<_> = uri.path().split('/').collect();
        assert!(matches!(segments[..], ["", "x", value, "y"] if value != "." && value != ".."), "{uri}");
        assert_eq!(form_urlencoded::parse(uri.query().unwrap().as_bytes()).count(), 1, "{uri}");
        assert!(header(&post, "title").bytes().all(|byte| (b' '..=b'~').contains(&byte)), "{text:?}");
        let fields: Vec<_> =
            form_urlencoded::parse(&signed(&form, &text, &about("", &text), 0).body).into_owned().collect();
        assert_eq!(fields, [("To".to_string(), text.clone()), ("Body".to_string(), text)]);
    }
    assert_eq!(header(&signed(&json, "", &about("", "é\nb"), 0), "title"), "=?UTF-8?B?w6kgYg==?=");
}

#[test]
fn the_default_body_describes_the_item_and_each_secret_signs_it() {
    let settings = "secret_file = 's'\nurl = 'http://a.test/{{credential}}'\ncredential_file = 'c'";
    let post = signed(&endpoint(settings), "+1555", &about("Disk", "full"), 17);
    let body: Value = serde_json::from_slice(&post.body).unwrap();
    assert_eq!([&body["type"], &body["timestamp"]], ["alert", "2027-01-15T08:00:00Z"]);
    let data = ["title", "text", "recipient", "url"].map(|field| body["data"][field].as_str().unwrap());
    assert_eq!(data, ["Disk (ann in ann & bob)", "full", "+1555", "https://chat.example.org/#ann%20%26%20bob/7"]);
    assert_eq!(
        [&*post.url, header(&post, "webhook-id"), header(&post, "webhook-timestamp")],
        ["http://a.test/k/1", "c-1-9", "17"]
    );
    assert_eq!(header(&post, "webhook-signature").split(' ').filter(|it| it.starts_with("v1,")).count(), 2);
}

#[test]
fn the_relay_gets_only_a_hash_and_an_id() {
    let post = relayed(&endpoint("kind = 'ntfy_relay'\nurl = 'https://relay.test/'"), "abc", &about("Disk", "full"));
    assert_eq!(post.url, "https://relay.test/ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
    assert_eq!((post.headers, post.body), (vec![("x-poll-id".into(), "000000000009-i".into())], Vec::new()));
}

#[test]
fn the_id_of_a_relayed_summary_counts_the_other_items() {
    let mut summary = about("Disk", "full");
    let Subject::Items { count, .. } = &mut summary.subject else { unreachable!() };
    *count = 8;
    let post = relayed(&endpoint("kind = 'ntfy_relay'\nurl = 'https://relay.test/'"), "abc", &summary);
    assert_eq!(header(&post, "x-poll-id"), "000000000009-i-7");
}
