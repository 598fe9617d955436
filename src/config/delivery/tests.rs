//! Tests of the delivery settings. Nothing here is sent.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use super::*;
use crate::util::rng::Rng;

const SHIPPED: &str = include_str!("../../../conf/cluster.toml");

fn parse(settings: &str) -> Result<DeliveryConfig, String> {
    let parsed = crate::config::parse(&format!("{SHIPPED}\n{settings}"), Path::new(""));
    parsed.map(|parsed| parsed.config.delivery().clone()).map_err(|error| error.text)
}

#[test]
fn nothing_is_enabled_by_default() {
    let config = parse("").unwrap();
    assert!(config.endpoints.is_empty() && config.outage_endpoint.is_none() && config.heartbeat_endpoint.is_none());
    assert!(config.push_url("https://fcm.googleapis.com/a").unwrap_err().contains("not enabled"));
}

#[test]
fn a_subscription_must_be_https_at_a_listed_host() {
    let config =
        parse("[delivery]\nweb_push = 'a@b.test'\npush_hosts = ['Push.test', '*.wild.test', 'port.test:8443']")
            .unwrap();
    for (url, origin) in [
        ("https://push.test/a", "https://push.test"),
        ("HTTPS://PUSH.TEST:443?a", "https://push.test"),
        ("https://a.b.wild.test/@x.test", "https://a.b.wild.test"),
        ("https://port.test:8443/", "https://port.test:8443"),
    ] {
        assert_eq!(config.push_url(url).map(|(origin, _)| origin).as_deref(), Ok(origin));
    }
    for url in [
        "http://push.test/a",
        "https://push.test:8443/",
        "https://port.test/",
        "https://wild.test/",
        "https://xwild.test/",
        "https://push.test.x.test/",
        "https://push.test@x.test/",
        "https://x.test#.wild.test/",
        "https://x.test\\.wild.test/",
        "https://x.test/.wild.test",
        "https://x.test?.wild.test",
        "https://push.test/a b",
        "https://push.test/a\r\nHost: x",
        "push.test/https://",
        "",
    ] {
        assert!(config.push_url(url).is_err(), "{url}");
    }
}

#[test]
fn the_http_client_reads_every_accepted_url_as_a_listed_host() {
    let config = parse("[delivery]\nweb_push = 'a@b.test'\npush_hosts = ['push.test', '*.wild.test']").unwrap();
    let pieces =
        ["push.test", ".wild.test", "x", "/", "?", "@", ":", ":443", "\\", "#", ".", "%2f", "[", "]", " ", "é", "://"];
    let (mut rng, mut accepted) = (Rng::new(3), 0);
    for _ in 0..50_000 {
        let url: String = (0..rng.between(1, 6)).map(|_| *rng.pick(&pieces).unwrap()).collect();
        let url = format!("https://{url}");
        let Some(uri) =
            config.push_url(&url).ok().and_then(|(origin, rest)| (origin + rest).parse::<ureq::http::Uri>().ok())
        else {
            continue;
        };
        let is_listed = uri.host().is_some_and(|host| host == "push.test" || host.ends_with(".wild.test"));
        assert!(is_listed && uri.port().is_none() && uri.scheme_str() == Some("https"), "{url}");
        accepted += 1;
    }
    assert!(accepted > 500, "{accepted}");
}

#[test]
fn a_contact_is_accepted_as_people_type_it() {
    let contact =
        |text: &str| parse(&format!("[delivery]\nweb_push = '{text}'")).map(|config| config.web_push.unwrap());
    for text in ["ops@example.org", " mailto:ops@example.org", "MAILTO:ops@example.org"] {
        assert_eq!(contact(text).as_deref(), Ok("mailto:ops@example.org"));
    }
    assert_eq!(contact("https://Example.org").as_deref(), Ok("https://example.org/"));
    for text in ["", "true", "ops@localhost", "https://localhost", "http://example.org", "Ops <ops@example.org>"] {
        assert!(contact(text).unwrap_err().contains("public email address"), "{text}");
    }
}

#[test]
fn a_wrong_endpoint_is_rejected_with_the_cause() {
    let valid = "[[endpoint]]\nname = 'a'\nurl = 'https://a.test/'\nsecret_file = 's'\n";
    for (text, cause) in [
        (valid.replace("'a'", "'a b'"), "name must be"),
        (valid.replace("https://a.test/", "a.test"), "must start with http"),
        (valid.replace("a.test", "{{recipient}}.test"), "endpoint a: url"),
        (valid.replace("a.test", "ann:secret@a.test"), "user name or a password"),
        (valid.replace("secret_file = 's'", ""), "secret_file is missing"),
        (valid.replace("[[endpoint]]", "[endpoint]"), "double brackets"),
        (format!("{valid}users = ['ann, bob']"), "needs its own quotes"),
        ("[delivery]\noutage_recipient = '1'".to_string(), "has no effect without"),
        (valid.repeat(2), "two endpoints"),
        (valid.replace("url = 'https://a.test/'", ""), "url is missing"),
        (format!("{valid}preset = 'pager'"), "use one of pagerduty, pushover, twilio, telegram"),
        (format!("{valid}preset = ' Pushover'"), "credential_file is missing"),
        (format!("{valid}preset = 'twilio'"), "sender is missing"),
        (format!("{valid}preset = 'pagerduty'\ncredential_file = 'c'"), "takes no credential_file"),
        (format!("{valid}headers.A = '{{{{text:1k}}}}'"), "8 or more bytes"),
        (format!("{valid}headers.A = '{{{{level}}}}'"), "needs levels"),
        (format!("{valid}on_taken.path = '.b.test/'"), "on_taken.path must start with /"),
        (format!("{valid}on_resolved.body = 'x'"), "on_resolved.body is not JSON"),
        (format!("{valid}body = '{{\"a\": {{{{text}}}}}}'"), "put placeholders in quotes"),
        (format!("{valid}body = '\"{{{{txet}}}}\"'"), "unknown placeholder \"txet\""),
        (format!("{valid}replies = [{{ status = '4x', result = 'retry' }}]"), "rule 1: status \"4x\" must be"),
        (format!("{valid}replies = [{{ status = 600, result = 'retry' }}]"), "from 200 to 599"),
        (format!("{valid}replies = [{{ status = 400, result = 'fail' }}]"), "too_long"),
        (format!("{valid}replies = [{{ status = 400, result = 'rejected', delay = '1s' }}]"), "delay has no effect"),
        (format!("{valid}error_fields = ['errors.0']"), "must be a JSON pointer"),
        (format!("{valid}retry_min = '2m'"), "at most 60 seconds"),
        (format!("{valid}concurrency = 0"), "1 or more"),
        (format!("{valid}headers.Host = 'b'"), "is set by the server"),
        (format!("{valid}headers.A = '{{{{credential}}}}'"), "must be used together"),
        (format!("{valid}kind = 'ntfy_relay'"), "a relay sends no text"),
        (format!("[delivery]\noutage_endpoint = 'b'\n{valid}"), "is not the name of"),
        (format!("[delivery]\noutage_endpoint = 'a'\n{valid}body = '\"{{{{recipient}}}}\"'"), "outage_recipient"),
        ("[delivery]\npush_hosts = ['https://a.test']".to_string(), "is not a host"),
        ("[delivery]\nproxy = 'http://p.test'\nno_proxy = ['10.0.0.0/8']".to_string(), "only hosts are supported"),
    ] {
        let error = parse(&text).unwrap_err();
        assert!(error.contains(cause), "{text}: {error}");
    }
}

#[test]
fn a_preset_supplies_its_limits_without_adding_keys_that_the_previous_release_rejects() {
    let presets = "[[endpoint]]\nname = 'a'\npreset = 'pushover'\ncredential_file = 'c'\n\
                   [[endpoint]]\nname = 'b'\npreset = 'twilio'\ncredential_file = 'c'\nsender = '1'\n";
    let config = parse(presets).unwrap();
    assert_eq!(
        ["https://api.pushover.net", "https://api.twilio.com"].map(|it| config.concurrency(it)),
        [Some(2), None]
    );
    assert_eq!(config.endpoints[0].rules().retry_min.map(|min| min.as_ms()), Some(5000));
    assert!(config.unreleased_keys().is_empty());
    let own = parse(&format!("{presets}replies = []\nbody = 'Body={{{{sms}}}}'")).unwrap();
    assert_eq!(Vec::from_iter(own.unreleased_keys()), ["replies", "{{sms}}"]);
}

#[test]
fn secret_files_are_read_as_people_save_them() {
    let directory = tempfile::tempdir().unwrap();
    let load = |secret: &str, credential: &str| {
        let [s, c] = [("s", secret), ("c", credential)].map(|(name, text)| {
            let path = directory.path().join(name);
            fs::write(&path, text).unwrap();
            fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).unwrap();
            path
        });
        let url = "url = 'https://a.test/{{credential}}'";
        let mut config =
            parse(&format!("[[endpoint]]\nname = 'a'\n{url}\nsecret_file = {s:?}\ncredential_file = {c:?}"))?;
        config.load_files(&[Secret(vec![0x11; 32])]).map_err(|error| error.text)?;
        let Endpoint { secrets, credential, .. } = config.endpoints.remove(0);
        Ok::<_, String>((Vec::from_iter(secrets.into_iter().map(|it| it.0)), credential.unwrap().0))
    };
    let (zeros, ones) = ("A".repeat(43), "/".repeat(32));
    let loaded = load(&format!("\u{FEFF}whsec_{zeros}=\r\n{ones}\r\n"), "\u{FEFF}Key 1\r\n");
    assert_eq!(loaded, Ok((vec![vec![0; 32], vec![255; 24]], b"Key 1".to_vec())));
    assert!(load("c2hvcnQ=", "k").unwrap_err().contains("24 or more bytes"));
    assert!(load(&"11".repeat(32), "k").unwrap_err().contains("has the cluster secret"));
    assert!(load(&ones, "a\nb").unwrap_err().contains("one line"));
}
