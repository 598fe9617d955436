//! Tests of whole publish requests. `tests/system/ntfy/mod.rs` compares many more with a real ntfy server.

use serde_json::{Value, json};

use super::*;
use crate::chat::admission::check_notice;
use crate::limits;
use crate::util::rng::Rng;

fn request(headers: &[(&str, &str)], query: &[(&str, &str)], body: &str) -> HttpRequest {
    HttpRequest {
        headers: headers.iter().map(|(name, value)| (name.to_string(), value.as_bytes().to_vec())).collect(),
        query: query.iter().map(|(name, value)| (name.to_string(), value.to_string())).collect(),
        body: body.as_bytes().to_vec(),
        ..HttpRequest::default()
    }
}

fn read(request: &HttpRequest, room: &str, key: Option<&str>) -> Result<ProxyMessage, HttpError> {
    super::read(request, room, key, limits::MESSAGE_BYTES_DEFAULT).map(|(posted, _)| posted.message)
}

fn read_json(request: &HttpRequest) -> Result<ProxyMessage, HttpError> {
    super::read_json(request).map(|posted| posted.message)
}

#[test]
fn a_text_file_is_included_if_it_fits_the_configured_limit() {
    let file = "a".repeat(100_000);
    let request = request(&[("Filename", "a.log"), ("Message", "failed")], &[], &file);
    let has_file = |bytes_max| super::read(&request, "ops", None, bytes_max).unwrap().0.notice.text.ends_with(&file);
    assert_eq!([limits::MESSAGE_BYTES_DEFAULT, limits::MESSAGE_BYTES_CEILING].map(has_file), [false, true]);
}

#[test]
fn headers_query_and_json_are_equivalent() {
    let wanted = Notice {
        title: "Füll".into(),
        text: "disk\nfull".into(),
        link: "http://db1/".into(),
        tags: "warning,db".into(),
        key: "k".into(),
        priority: 5,
    };
    let headers = [
        ("X-Title", "=?UTF-8?B?RsO8bGw=?="),
        ("Prio", "urgent"),
        ("Tags", "warning,db"),
        ("Click", "http://db1/"),
        ("SID", "k"),
    ];
    let posted = read(&request(&headers, &[], "disk\r\nfull\n"), "ops", None).unwrap();
    assert_eq!((posted.room.as_str(), &posted.notice), ("ops", &wanted));
    let query =
        [("title", "Füll"), ("p", "5"), ("ta", "warning,db"), ("click", "http://db1/"), ("message", "disk\\nfull")];
    assert_eq!(read(&request(&[], &query, ""), "ops", Some("k")).unwrap().notice, wanted);
    let json = r#"{"topic":"ops","title":"Füll","message":"disk\nfull","priority":5,"tags":["warning","db"],
        "click":"http://db1/","sequence_id":"k","icon":"http://x/","actions":[],"delay":""}"#;
    assert_eq!(read_json(&request(&[], &[], json)).unwrap(), posted);
    // Apprise sends some parameters as headers.
    let json = r#"{"topic":"ops","title":"Füll","message":"disk\nfull","click":"http://db1/"}"#;
    let headers = [("X-Priority", "5"), ("X-Tags", "warning,db"), ("X-Sequence-ID", "k")];
    assert_eq!(read_json(&request(&headers, &[], json)).unwrap(), posted);
}

#[test]
fn an_empty_message_becomes_triggered() {
    assert_eq!(read(&request(&[], &[], " \n"), "ops", None).unwrap().notice.text, "triggered");
    assert_eq!(read(&request(&[("Title", "x")], &[], ""), "ops", None).unwrap().notice.text, "");
}

#[test]
fn the_idempotency_key_covers_room_and_content() {
    let key =
        |room: &str, text: &str| read(&request(&[("Idempotency-Key", "backup")], &[], text), room, None).unwrap().dedup;
    assert_eq!(key("ops", "done"), key("ops", "done"));
    assert!(key("ops", "done") != key("ops", "failed") && key("ops", "done") != key("dev", "done"));
}

fn post(headers: &[(&str, &str)], body: &[u8]) -> Result<Notice<'static>, HttpError> {
    let request = HttpRequest { body: body.to_vec(), ..request(headers, &[], "") };
    read(&request, "ops", None).map(|posted| posted.notice)
}

fn post_json(mut message: Value) -> Result<Notice<'static>, HttpError> {
    message["topic"] = "ops".into();
    read_json(&request(&[], &[], &message.to_string())).map(|posted| posted.notice)
}

#[test]
fn rejects_unsupported_and_invalid_parameters() {
    let code = |headers: &[(&str, &str)]| post(headers, b"x").unwrap_err().code;
    for header in ["Email", "X-Call", "In", "Template"] {
        assert_eq!(code(&[(header, "yes")]), "not_offered", "{header}");
    }
    for field in ["email", "Call", "delay"] {
        assert_eq!(post_json(json!({field: "1h"})).unwrap_err().code, "not_offered", "{field}");
    }
    assert_eq!(code(&[("Priority", "soon")]), "bad_priority");
    assert_eq!(code(&[("SID", &"k".repeat(limits::NOTICE_KEY_BYTES_MAX + 1))]), "text_too_long");
    assert_eq!(read(&request(&[], &[], "x"), "a,b", None).unwrap_err().code, "bad_room_name");
    assert!(post(&[], b"\xef\xf0\xe8\xe2\xe5\xf2").unwrap_err().text.contains("not valid UTF-8"));
    for bytes in [limits::MESSAGE_BYTES_CEILING + 1, limits::HTTP_BODY_BYTES_MAX] {
        assert_eq!(post(&[("Title", "a")], &vec![b'x'; bytes]).unwrap_err().status, 413);
    }
    let json = |body: &str| read_json(&request(&[], &[], body)).unwrap_err();
    assert!(json(r#"{"message":"x"}"#).text.contains("`topic` is missing"));
    assert!(json("hello").text.contains("post to /ROOM"));
}

#[test]
fn only_a_string_or_a_number_names_a_room() {
    let room =
        |topic: &str| read_json(&request(&[], &[], &format!(r#"{{"topic":{topic}}}"#))).map(|posted| posted.room);
    for topic in ["{}", r#"{"name":"ops"}"#, "[{}]", r#"["a","b"]"#, "true"] {
        assert_eq!(room(topic).unwrap_err().code, "bad_json", "{topic}");
    }
    assert_eq!([r#""{}""#, "42", r#"["ops"]"#].map(|topic| room(topic).unwrap()), ["{}", "42", "ops"]);
}

#[test]
fn json_wins_over_headers_and_headers_over_the_query() {
    let headers = [("Title", "header"), ("Tags", "header"), ("Priority", "u=4, i")];
    let query = [("title", "query"), ("tags", "query"), ("priority", "5")];
    let body = r#"{"Topic":"ops","TITLE":"json","Message":"x","priority":0,"at":"noon","t":1,"action":"opened"}"#;
    let notice = read_json(&request(&headers, &query, body)).unwrap().notice;
    assert_eq!((notice.texts(), notice.priority), (["json", "x", "", "header"], 5));
}

#[test]
fn json_with_the_usual_mistakes_of_scripts_is_read() {
    let body = b"{\"topic\":\"ops\",\"title\":\"B\xfcro\",\"message\":\"raw\ncut \\ud83d\"}".to_vec();
    let notice = read_json(&HttpRequest { body, ..HttpRequest::default() }).unwrap().notice;
    assert_eq!((&*notice.title, &*notice.text), ("Büro", "raw\ncut \u{FFFD}"));
}

#[test]
fn buttons_and_attachments_become_links() {
    let view = json!({"action": "view", "label": "Open", "url": "http://db1/"});
    let http = json!({"action": "http", "label": "Stop", "url": "http://db1/stop", "headers": {"a": "b"}, "body": "c"});
    for (message, text, link) in [
        (json!({"message": "down", "actions": [view]}), "down", "http://db1/"),
        (json!({"message": "down", "actions": [view], "click": "http://db1/"}), "down", "http://db1/"),
        (json!({"message": "down", "actions": [view], "click": "geo:0,0"}), "down\nOpen: http://db1/", "geo:0,0"),
        (json!({"message": "down", "actions": [http]}), "down\nStop: http://db1/stop", ""),
        (
            json!({"message": "down", "actions": [http, view]}),
            "down\nStop: http://db1/stop\nOpen: http://db1/",
            "http://db1/",
        ),
        (json!({"message": "down", "actions": "view, Open, http://db1/"}), "down", "http://db1/"),
        (json!({"message": "down", "actions": [7, {"action": "broadcast"}], "attach": "file:///a"}), "down", ""),
        (json!({"message": "down", "attach": "http://db1/a.png"}), "down", "http://db1/a.png"),
        (json!({"attach": "http://db1/a.png?b=c/d"}), "File: a.png", "http://db1/a.png?b=c/d"),
        (json!({"title": "a", "attach": "http://db1", "click": "http://a/"}), "attachment: http://db1", "http://a/"),
    ] {
        let notice = post_json(message.clone()).unwrap();
        assert_eq!((&*notice.text, &*notice.link), (text, link), "{message}");
    }
}

#[test]
fn the_message_beside_a_file_stays() {
    let (name, message) = (("Filename", "a.log"), ("Message", "backup FAILED"));
    let note = |bytes: usize| format!("[The attached file \"a.log\" ({bytes} bytes) was not stored.]");
    let text = |headers: &[(&str, &str)], body: &[u8]| post(headers, body).unwrap().text;
    assert_eq!(text(&[name, message], b"no space\n"), format!("backup FAILED\n{}\nno space", note(9)));
    assert_eq!(text(&[name, message], b""), format!("backup FAILED\n{}", note(0)));
    for file in [vec![0xFF, 0xD8, 0], vec![b'x'; limits::MESSAGE_BYTES_DEFAULT], vec![b'x'; 1 << 20]] {
        assert_eq!(text(&[name, message], &file), format!("backup FAILED\n{}", note(file.len())));
        assert_eq!(text(&[name], &file), note(file.len()));
    }
    assert_eq!(text(&[name], b"a long message"), "a long message");
    assert_eq!(text(&[message], b"no space"), "backup FAILED\nno space");
    assert_eq!(text(&[message], b"backup FAILED\n"), "backup FAILED");
    assert_eq!(text(&[("Title", "door")], b"\xff\xd8\0"), "[The attached file (3 bytes) was not stored.]");
    assert_eq!(text(&[name, ("Attach", "http://db1/a")], b"see the log"), "see the log");
}

#[test]
fn bodies_are_normalized_to_plain_text() {
    assert_eq!(post(&[], b"\xEF\xBB\xBF\x1b[31mred\x1b[0m\r\n").unwrap().text, "red");
    assert_eq!(post(&[], b"gr\xfc\xdfe\r10%\x08\x0c").unwrap().text, "grüße\n10%");
}

#[test]
fn any_decoration_yields_a_valid_notice_that_keeps_every_word() {
    let fillers = [" ", ",", "\n", "\r", "\t", "\u{8}", "\u{85}", "\u{7f}", "\x1b[0m", "é", "😀"];
    for seed in 0..300 {
        let mut rng = Rng::new(seed);
        let mut words = Vec::new();
        let [title, message, tags, click, label] = [(); 5].map(|()| {
            let mut text = String::new();
            for _ in 0..*rng.pick(&[0, 1, 5, 150, 700]).unwrap() {
                words.push(format!("<{}>", words.len()));
                text.extend([words.last().unwrap(), *rng.pick(&fillers).unwrap()]);
            }
            text
        });
        let actions = json!([{"action": "http", "label": label, "url": "http://db1/"}]);
        let message = json!({"title": title, "message": message, "tags": tags, "click": click, "actions": actions});
        let notice = post_json(message).unwrap();
        assert_eq!(check_notice(&notice, limits::MESSAGE_BYTES_DEFAULT), Ok(()), "seed {seed}");
        let all = notice.texts().concat();
        let shown: std::collections::BTreeSet<&str> = all.split(['<', '>']).collect();
        assert!(words.iter().all(|word| shown.contains(word.trim_matches(['<', '>']))), "seed {seed}");
    }
}

fn present_json(mut message: Value, stores_presentations: bool) -> Result<Submission, HttpError> {
    message["topic"] = "ops".into();
    super::read_json(&HttpRequest { stores_presentations, ..request(&[], &[], &message.to_string()) })
}

#[test]
fn a_presentation_leaves_the_notice_unchanged_and_marks_what_the_sender_wrote() {
    let view = json!({"action": "view", "label": "Open", "url": "http://db1/"});
    let http = json!({"action": "http", "label": "Stop", "url": "http://db1/stop", "body": "secret"});
    let copy = json!({"action": "copy", "label": "Copy", "value": "secret"});
    let mut rng = Rng::new(1);
    for _ in 0..500 {
        let actions = Vec::from_iter([&view, &http, &copy].into_iter().filter(|_| rng.chance(50)));
        let text = *rng.pick(&["é", "a\n\nb", "a\nOpen: http://db1/", ""]).unwrap();
        let [click, attach] = [(); 2].map(|()| *rng.pick(&["", "http://db1/", "http://db1/a.png"]).unwrap());
        let message = json!({"title": "t", "message": text, "click": click, "attach": attach, "actions": actions, "markdown": true});
        let [old, new] = [false, true].map(|stores| present_json(message.clone(), stores).unwrap());
        assert_eq!((&old.message, &old.presentation), (&new.message, &None));
        assert!(!new.notice.texts().concat().contains("secret"), "{message}");
        let presentation = new.presentation.as_deref().unwrap();
        let link = if presentation.replaces_link { "" } else { &new.notice.link };
        let sent = (presentation.own_text(&new.notice.text), link, presentation.buttons.len());
        assert_eq!(sent, (text, click, actions.len()), "{message}");
    }
}

#[test]
fn a_link_without_a_button_stays_for_ntfy_clients() {
    let posted = present_json(json!({"message": "a", "actions": "view, , http://b/; copy, C, d"}), true).unwrap();
    let presentation = posted.presentation.as_deref().unwrap();
    assert_eq!((presentation.buttons.len(), presentation.replaces_link, &*posted.notice.link), (1, false, "http://b/"));
}

#[test]
fn the_size_of_a_presentation_is_limited_as_json() {
    let limit = limits::PRESENTATION_BYTES_MAX;
    let message = |value: String| json!({"actions": [{"action": "copy", "label": "a", "value": value}]});
    assert!(present_json(message("a".repeat(limit - 500)), true).unwrap().presentation.is_some());
    for value in ["a".repeat(limit), "\u{1}".repeat(limit / 6)] {
        let error = present_json(message(value.clone()), true).unwrap_err();
        assert!(error.status == 413 && error.text.contains(&format!("limit of {limit}")), "{error:?}");
        assert!(present_json(message(value), false).is_ok(), "before the upgrade, the action is dropped");
    }
    let longest = json!({"message": "a".repeat(limits::MESSAGE_BYTES_CEILING), "markdown": true});
    assert_eq!(present_json(longest, true).unwrap().presentation, None);
}
