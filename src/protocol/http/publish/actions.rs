//! Extracts the links from ntfy's action buttons. Only an action's type, label and URL are read, because its headers and
//! body may hold credentials. An action that is malformed or has no web URL is skipped.

use super::lenient_json::{self, field};
use crate::limits;
use crate::protocol::json::Json;

/// A button that has an HTTP or HTTPS URL.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Action {
    pub label: String,
    pub url: String,
    /// Whether the button opens a page (`view`), as opposed to sending a request (`http`).
    pub is_view: bool,
}

impl Action {
    fn new(kind: &str, label: &str, url: &str) -> Option<Action> {
        let is_view = kind.eq_ignore_ascii_case("view");
        let url = (is_view || kind.eq_ignore_ascii_case("http")).then(|| web_url(url))??;
        Some(Action { label: label.to_string(), url, is_view })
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
pub fn parse(text: &str) -> Vec<Action> {
    // Only a string in a JSON message can be longer than a header.
    let mut rest = if text.len() > limits::HTTP_HEAD_BYTES_MAX { "" } else { text.trim() };
    if rest.starts_with(['[', '{']) {
        return lenient_json::parse(rest.as_bytes()).map(|document| from_json(document.root())).unwrap_or_default();
    }
    let mut actions = Vec::new();
    while !rest.is_empty() && actions.len() < limits::PUBLISH_ACTIONS_MAX {
        // After a quoting error, it is unknown which parts are headers or a body.
        let Some((action, after)) = short_action(rest) else { break };
        actions.extend(action);
        rest = after;
    }
    actions
}

/// Reads an array of actions, or a single one.
pub fn from_json(actions: Json<'_>) -> Vec<Action> {
    let read = |action: Json<'_>| {
        let text = |name: &str| field(action, name).as_str().unwrap_or_default();
        Action::new(text("action"), text("label"), text("url"))
    };
    actions.elements().take(limits::PUBLISH_ACTIONS_MAX).chain([actions]).filter_map(read).collect()
}

/// Parses one action in the short format, and returns it with the text after it. Returns `None` after a quoting error.
fn short_action(mut rest: &str) -> Option<(Option<Action>, &str)> {
    const KEYS: [&str; 3] = ["action", "label", "url"];
    const URL: usize = 2;
    let mut values: [String; 3] = Default::default();
    let (mut previous, mut has_private_value) = (None, false);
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
        if let Some(index) = index {
            values[index] = value;
        } else if continues_url && !value.is_empty() {
            values[URL].extend([",", &value]);
        }
        previous = index.or(continues_url.then_some(URL));
        rest = after.get(1..).unwrap_or_default();
        if !after.starts_with(',') {
            break;
        }
    }
    let [kind, label, url] = values;
    Some((Action::new(&kind, &label, &url), rest))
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
        parse(text).into_iter().map(|action| format!("{}>{}", action.label, action.url)).collect()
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
            assert_eq!(parse(&text).len(), limits::PUBLISH_ACTIONS_MAX);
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
    fn both_formats_yield_the_labels_and_urls_and_nothing_else() {
        let pieces = ["a", "é", " ", ",", ";", "=", "'", "\"", "url=http://secret/", "; view, x, http://secret/"];
        for seed in 0..2000 {
            let mut rng = Rng::new(seed);
            let (mut short, mut long, mut expected) = (String::new(), Vec::new(), Vec::new());
            for n in 0..rng.below(4) {
                let [label, header, body] =
                    [(); 3].map(|()| (0..rng.below(5)).map(|_| *rng.pick(&pieces).unwrap()).collect::<String>());
                let (kind, url) = (*rng.pick(&["view", "http", "broadcast"]).unwrap(), format!("http://db/{n}"));
                let quote = *rng.pick(&["'", "\""]).unwrap();
                let quoted = |text: &str| format!("{quote}{}{quote}", text.replace(quote, &format!("\\{quote}")));
                let [label_key, url_key] = *rng.pick(&[["", ""], ["label=", "url = "]]).unwrap();
                let (a, b, c) = (quoted(&label), quoted(&header), quoted(&body));
                short += &format!("{kind}, {label_key}{a},{url_key}{url}, headers.X-Key={b}, body={c};");
                long.push(json!({"action": kind, "label": label, "url": url, "headers": {"a": header}, "body": body}));
                expected.extend((kind != "broadcast").then(|| Action { label, url, is_view: kind == "view" }));
            }
            assert_eq!(parse(&short), expected, "seed {seed}: {short}");
            assert_eq!(parse(&json!(long).to_string()), expected, "seed {seed}");
            // Truncation loses actions, but never turns other text into a link.
            let cut: String = short.chars().take(rng.below(short.len() as u64 + 1) as usize).collect();
            assert!(
                parse(&cut)
                    .iter()
                    .all(|action| "http://db/".starts_with(action.url.trim_end_matches(char::is_numeric)))
            );
        }
    }
}
