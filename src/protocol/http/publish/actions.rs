//! Reads ntfy's actions, each as a button for ntfy clients and as a link for all others. A link has only the label and
//! the URL, because headers and a body may hold credentials. An action that ntfy would reject becomes no button, and one
//! without a web URL becomes no link.

use super::lenient_json::{self, field};
use crate::limits;
use crate::model::{Button, ButtonKind};
use crate::protocol::json::Json;

/// An action that has an HTTP or HTTPS URL.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Link {
    pub label: String,
    pub url: String,
    /// Whether the action opens a page (`view`), as opposed to sending a request (`http`).
    pub is_view: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Actions {
    pub links: Vec<Link>,
    pub buttons: Vec<Button>,
    /// Whether a link has no button, so that ntfy clients need the links too.
    pub lacks_button: bool,
}

impl Actions {
    /// Adds an action of the given type. `is_intact` is false if a part of it could not be read.
    fn add(&mut self, kind: &str, button: Button, is_intact: bool) {
        let kind = match &*kind.to_ascii_lowercase() {
            "view" => ButtonKind::View,
            "http" => ButtonKind::Http,
            "broadcast" => ButtonKind::Broadcast,
            "copy" => ButtonKind::Copy,
            _ => return,
        };
        let button = Button { kind, method: button.method.to_ascii_uppercase(), ..button };
        let url = web_url(&button.url).filter(|_| matches!(kind, ButtonKind::View | ButtonKind::Http));
        let is_button = is_intact && is_valid(&button) && self.buttons.len() < limits::PUBLISH_ACTIONS_MAX;
        self.lacks_button |= url.is_some() && !is_button;
        self.links.extend(url.map(|url| Link { label: button.label.clone(), url, is_view: kind == ButtonKind::View }));
        self.buttons.extend(is_button.then_some(button));
    }
}

fn is_valid(button: &Button) -> bool {
    let is_complete = match button.kind {
        ButtonKind::View => !button.url.is_empty(),
        ButtonKind::Http => {
            !button.url.is_empty() && (button.body.is_empty() || !matches!(&*button.method, "GET" | "HEAD"))
        }
        ButtonKind::Broadcast => true,
        ButtonKind::Copy => !button.value.is_empty(),
    };
    is_complete && !button.label.is_empty()
}

/// Parses one of ntfy's spellings of a boolean.
pub fn boolean(text: &str) -> Option<bool> {
    match &*text.trim().to_ascii_lowercase() {
        "1" | "yes" | "true" => Some(true),
        "0" | "no" | "false" => Some(false),
        _ => None,
    }
}

/// Returns `url` in a form that can be shown as a link: without a user name and password, and with spaces escaped.
/// Returns `None` unless it is an HTTP or HTTPS URL.
pub fn web_url(url: &str) -> Option<String> {
    let (scheme, rest) = url.trim().split_once("://")?;
    let scheme = ["http", "https"].into_iter().find(|known| scheme.eq_ignore_ascii_case(known))?;
    let (authority, path) = rest.split_at(rest.find(['/', '?', '#']).unwrap_or(rest.len()));
    let host = authority.rsplit('@').next().unwrap_or_default();
    let is_valid = !host.is_empty() && !rest.contains(char::is_control);
    is_valid.then(|| format!("{scheme}://{host}{path}").replace(' ', "%20"))
}

/// Parses the `Actions` parameter: a JSON array, or the short format, `view, LABEL, URL; http, LABEL, url=URL`.
pub fn parse(text: &str) -> Actions {
    // Only a string in a JSON message can be longer than a header.
    let mut rest = if text.len() > limits::HTTP_HEAD_BYTES_MAX { "" } else { text.trim() };
    if rest.starts_with(['[', '{']) {
        return lenient_json::parse(rest.as_bytes()).map(|document| from_json(document.root())).unwrap_or_default();
    }
    let mut actions = Actions::default();
    while !rest.is_empty() && actions.links.len() < limits::PUBLISH_ACTIONS_MAX {
        // After a quoting error, it is unknown which parts are headers or a body.
        let Some(after) = short_action(rest, &mut actions) else { break };
        rest = after;
    }
    actions
}

/// Reads an array of actions, or a single one.
pub fn from_json(list: Json<'_>) -> Actions {
    let mut actions = Actions::default();
    // More pairs than this exceed the size limit of a presentation anyway.
    let mut pairs_left = limits::PRESENTATION_BYTES_MAX / 4;
    for action in list.elements().take(limits::PUBLISH_ACTIONS_MAX).chain([list]) {
        let [kind, label, url, method, body, intent, value] =
            ["action", "label", "url", "method", "body", "intent", "value"].map(|name| field(action, name));
        let [headers, extras] = ["headers", "extras"].map(|name| field(action, name));
        // A button without its body or a header would send another request than the intended one.
        let is_intact = [headers, extras].iter().all(|pairs| pairs.is_null() || pairs.is_object())
            && (headers.members().chain(extras.members()).map(|(_, value)| value).chain([body]))
                .all(|value| !value.is_array() && !value.is_object());
        let [kind, label, url] = [kind, label, url].map(|text| text.as_str().unwrap_or_default().to_string());
        let [method, body, intent, value] = [method, body, intent, value].map(|text| text.to_text().into_owned());
        let is_intact = is_intact && pairs_left >= headers.members().count() + extras.members().count();
        let [headers, extras] = [headers, extras].map(|pairs| {
            let pairs = pairs.members().filter(|_| is_intact);
            Vec::from_iter(pairs.map(|(name, value)| (name.to_string(), value.to_text().into())))
        });
        pairs_left -= headers.len() + extras.len();
        let clear = boolean(&field(action, "clear").to_text()).unwrap_or_default();
        let button = Button { label, clear, url, method, headers, body, intent, extras, value, ..Button::default() };
        actions.add(&kind, button, is_intact);
    }
    actions
}

/// Adds one action in the short format, and returns the text after it. Returns `None` after a quoting error.
fn short_action<'a>(mut rest: &'a str, actions: &mut Actions) -> Option<&'a str> {
    const KEYS: [&str; 3] = ["action", "label", "url"];
    const URL: usize = 2;
    let (mut values, mut button): ([String; 3], Button) = Default::default();
    let (mut previous, mut has_private_value, mut is_intact) = (None, false, true);
    for position in 0.. {
        let (key, value, after) = short_field(rest)?;
        let index = match key {
            Some(key) => KEYS.iter().position(|known| key.eq_ignore_ascii_case(known)),
            // This may be the rest of an unquoted header or body that contains a comma.
            None if has_private_value => None,
            None => (position < KEYS.len()).then_some(position),
        };
        has_private_value |= key.is_some() && index.is_none();
        // An unquoted URL continues after a comma that is followed by neither a space nor a key.
        let continues_url = previous == Some(URL) && key.is_none() && !rest.starts_with(char::is_whitespace);
        match (index, key) {
            (Some(URL), None) if values[0].eq_ignore_ascii_case("copy") => button.value = value,
            (Some(index), _) => values[index] = value,
            (None, Some(key)) => is_intact &= set_option(&mut button, key, value),
            (None, None) if value.is_empty() => {}
            (None, None) if continues_url && !values[URL].is_empty() => values[URL].extend([",", &value]),
            (None, None) => is_intact = false,
        }
        previous = index.or(continues_url.then_some(URL));
        rest = after.get(1..).unwrap_or_default();
        if !after.starts_with(',') {
            break;
        }
    }
    let [kind, label, url] = values;
    actions.add(&kind, Button { label, url, ..button }, is_intact);
    Some(rest)
}

/// Sets a field that the short format names with a key. Returns false if the key or the value is invalid.
fn set_option(button: &mut Button, key: &str, value: String) -> bool {
    match (key.split_once('.'), &*key.to_ascii_lowercase()) {
        (Some(("headers", name)), _) => button.headers.push((name.to_string(), value)),
        (Some(("extras", name)), _) => button.extras.push((name.to_string(), value)),
        (_, "clear") if let Some(clear) = boolean(&value) => button.clear = clear,
        (_, "method") => button.method = value,
        (_, "body") => button.body = value,
        (_, "intent") => button.intent = value,
        (_, "value") => button.value = value,
        _ => return false,
    }
    true
}

/// Parses `VALUE` or `KEY=VALUE`, where the value may be quoted. Returns the key, the value, and the remaining text,
/// which is empty or starts with a separator.
fn short_field(text: &str) -> Option<(Option<&str>, String, &str)> {
    const SEPARATORS: [char; 2] = [',', ';'];
    let text = text.trim_start();
    let after_key = text.trim_start_matches(|c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '.' | '_'));
    let (key, text) = match after_key.trim_start().strip_prefix('=') {
        Some(value) if after_key.len() < text.len() => (text.strip_suffix(after_key), value.trim_start()),
        _ => (None, text),
    };
    let Some(quote @ ("\"" | "'")) = text.get(..1) else {
        let (value, rest) = text.split_at(text.find(SEPARATORS).unwrap_or(text.len()));
        return Some((key, value.trim_end().to_string(), rest));
    };
    let quoted = &text[1..];
    let (end, _) = quoted.match_indices(quote).find(|&(at, _)| !quoted[..at].ends_with('\\'))?;
    let rest = quoted[end + 1..].trim_start();
    let value = quoted[..end].replace(&format!("\\{quote}"), quote);
    (rest.is_empty() || rest.starts_with(SEPARATORS)).then_some((key, value, rest))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::util::rng::Rng;

    fn links(text: &str) -> Vec<String> {
        parse(text).links.into_iter().map(|action| format!("{}>{}", action.label, action.url)).collect()
    }

    #[test]
    fn reads_the_short_format() {
        for (text, expected) in [
            ("view, Open db1, http://db1/", &["Open db1>http://db1/"][..]),
            ("VIEW,Open,HTTPS://db1/?a=1,clear=true;", &["Open>https://db1/?a=1"]),
            ("url = http://db1/, action=view, Label=Open", &["Open>http://db1/"]),
            (r#"view, "a, \"b\"; c", 'http://db1/a;b' "#, &[r#"a, "b"; c>http://db1/a;b"#]),
            ("view, Map, http://db1/@1,2,3z, clear=true", &["Map>http://db1/@1,2,3z"]),
            ("broadcast, Photo, extras.a=b; http, Stop, http://db1/stop, method=PUT", &["Stop>http://db1/stop"]),
            ("view, A, http://a/; view, 'B, http://b/", &["A>http://a/"]),
            ("view, Run, javascript:alert(1); view, Mail, mailto:a@example.org; view, Empty, https://", &[]),
            ("yes", &[]),
            ("[{", &[]),
        ] {
            assert_eq!(links(text), expected, "{text}");
        }
    }

    #[test]
    fn the_number_of_actions_is_limited() {
        let action = json!({"action": "view", "url": "http://a/"});
        for text in ["view, A, http://a/;".repeat(99), json!(vec![action; 99]).to_string()] {
            assert_eq!(parse(&text).links.len(), limits::PUBLISH_ACTIONS_MAX);
        }
        assert_eq!(parse(&"copy, A, b;".repeat(99)).buttons.len(), limits::PUBLISH_ACTIONS_MAX);
    }

    #[test]
    fn an_action_that_cannot_be_read_completely_is_only_a_link() {
        for text in [
            "http, A, http://a/, body=one,two",
            "http, A, http://a/, method=get, body=b",
            "http, A, http://a/, bodi=b",
            "view, A, http://a/, clear=maybe",
            "view, , http://a/",
            r#"{"action":"http","label":"A","url":"http://a/","body":{"b":1}}"#,
            r#"{"action":"http","label":"A","url":"http://a/","headers":"b: c"}"#,
        ] {
            let actions = parse(text);
            assert_eq!((actions.links.len(), actions.buttons.len(), actions.lacks_button), (1, 0, true), "{text}");
        }
    }

    #[test]
    fn credentials_are_never_part_of_a_link() {
        assert_eq!(links("view, A, http://ann:p@ss@db1/a b?c=d@e"), ["A>http://db1/a%20b?c=d@e"]);
        assert_eq!(links("body=ann,secret, action=http, url=http://db1/"), [">http://db1/"]);
        assert_eq!(links("http, A, http://db1/,body=ann,secret"), ["A>http://db1/"]);
        assert_eq!(links("http, A, http://db1/, headers.Cookie=a=1; b=2, secret, http://secret/"), ["A>http://db1/"]);
    }

    /// Writes random actions in both formats, with headers and bodies that look like actions themselves.
    #[test]
    fn both_formats_yield_whole_buttons_and_links_with_only_label_and_url() {
        let pieces = ["a", "é", " ", ",", ";", "=", "'", "\"", "url=http://secret/", "; view, x, http://secret/"];
        for seed in 0..2000 {
            let mut rng = Rng::new(seed);
            let (mut short, mut long, mut expected) = (String::new(), Vec::new(), Actions::default());
            for n in 0..rng.below(4) {
                let [label, header, body] =
                    [(); 3].map(|()| (0..rng.below(5)).map(|_| *rng.pick(&pieces).unwrap()).collect::<String>());
                let kinds =
                    [("view", ButtonKind::View), ("http", ButtonKind::Http), ("broadcast", ButtonKind::Broadcast)];
                let ((name, kind), url) = (*rng.pick(&kinds).unwrap(), format!("http://db/{n}"));
                let quote = *rng.pick(&["'", "\""]).unwrap();
                let quoted = |text: &str| format!("{quote}{}{quote}", text.replace(quote, &format!("\\{quote}")));
                let [label_key, url_key] = *rng.pick(&[["", ""], ["label=", "url = "]]).unwrap();
                let (a, b, c) = (quoted(&label), quoted(&header), quoted(&body));
                short += &format!("{name}, {label_key}{a},{url_key}{url}, headers.X-Key={b}, body={c};");
                long.push(
                    json!({"action": name, "label": label, "url": url, "headers": {"X-Key": header}, "body": body}),
                );
                let link = Link { label: label.clone(), url: url.clone(), is_view: name == "view" };
                expected.links.extend((name != "broadcast").then_some(link));
                expected.lacks_button |= name != "broadcast" && label.is_empty();
                let button =
                    Button { kind, label, url, headers: vec![("X-Key".into(), header)], body, ..Button::default() };
                expected.buttons.extend((!button.label.is_empty()).then_some(button));
            }
            assert_eq!(parse(&short), expected, "seed {seed}: {short}");
            assert_eq!(parse(&json!(long).to_string()), expected, "seed {seed}");
            // Truncation loses actions, but never turns other text into a link.
            let cut: String = short.chars().take(rng.below(short.len() as u64 + 1) as usize).collect();
            assert!(
                parse(&cut)
                    .links
                    .iter()
                    .all(|action| "http://db/".starts_with(action.url.trim_end_matches(char::is_numeric)))
            );
        }
    }
}
