//! Converts Slack's markup to plain text.

use std::borrow::Cow;

use super::parts::PartBudget;
use crate::protocol::json::Json;
use crate::protocol::webhooks::payload::{first, scalar, text};
use crate::protocol::webhooks::text::link;

/// Converts Slack markup to plain text. If `main_link` is empty, it receives the URL of the first link that has a
/// label, and only the label is kept in the text.
pub fn plain(markup: &str, main_link: &mut String) -> String {
    let mut plain = String::with_capacity(markup.len());
    let mut rest = markup;
    while let Some((before, tail)) = rest.split_once('<') {
        plain.push_str(before);
        let Some((inside, tail)) = tail.split_once('>') else {
            plain.push('<');
            rest = tail;
            break;
        };
        // A reference (`<…>`) cannot contain `<`, so everything before the last `<` is literal text.
        let inside = match inside.rsplit_once('<') {
            Some((text, inside)) => {
                plain.push('<');
                plain.push_str(text);
                inside
            }
            None => inside,
        };
        match inside.split('|').next() {
            Some("!channel" | "!everyone" | "!group") => append_mention("@all", &mut plain, tail),
            Some("!here") => append_mention("@here", &mut plain, tail),
            _ => append_reference(inside, &mut plain, main_link),
        }
        rest = tail;
    }
    plain.push_str(rest);
    super::emoji::replace(&unescaped(&plain))
}

/// Appends a mention, apart from adjacent words. Unlike Slack's brackets, a mention inside a word notifies no one.
fn append_mention(mention: &str, plain: &mut String, following: &str) {
    if plain.ends_with(|c: char| !c.is_whitespace() && !"([*_~\"'".contains(c)) {
        plain.push(' ');
    }
    plain.push_str(mention);
    if following.trim_prefix(['-', '_', '.']).starts_with(char::is_alphanumeric) {
        plain.push(' ');
    }
}

/// Appends the plain text of a reference, which is the part between `<` and `>`.
fn append_reference(inside: &str, plain: &mut String, main_link: &mut String) {
    let (target, name) = inside.split_once('|').unwrap_or((inside, ""));
    let is_address = ["http://", "https://", "mailto:", "tel:"].iter().any(|scheme| target.starts_with(scheme));
    match target.chars().next() {
        _ if is_address && (name.is_empty() || target.ends_with(name)) => {
            plain.push_str(target.trim_start_matches("mailto:").trim_start_matches("tel:"));
        }
        _ if is_address => {
            plain.push_str(name);
            let address = unescaped(target);
            if main_link.is_empty() {
                *main_link = link([&*address]).to_string();
            }
            if *main_link != address {
                plain.extend([" (", target, ")"]);
            }
        }
        // `<@U1>`, `<#C1|ops>`, `<!subteam^S1|@ops>`, `<!date^…|today>`.
        Some(sign @ ('@' | '#' | '!')) => {
            let label = if name.is_empty() { &target[1..] } else { name };
            let sign = if sign == '!' { '@' } else { sign };
            if !label.starts_with(sign) && !target.starts_with("!date") {
                plain.push(sign);
            }
            plain.push_str(label);
        }
        // Not a reference: the sender did not escape its angle brackets.
        _ => plain.extend(["<", inside, ">"]),
    }
}

/// Turns plain text into markup.
fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

fn unescaped(text: &str) -> Cow<'_, str> {
    if !text.contains('&') {
        return text.into();
    }
    text.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&").into()
}

/// Appends the markup of a `rich_text` block or element. The JSON parser's depth limit bounds the recursion.
pub fn rich(part: Json<'_>, parts: &PartBudget, markup: &mut String) {
    match text(part, "type") {
        "text" | "raw_text" | "raw_number" => markup.push_str(&escaped(&scalar(part, "text"))),
        "link" => markup.push_str(&format!("<{}|{}>", text(part, "url"), text(part, "text"))),
        "emoji" => markup.push_str(&format!(":{}:", text(part, "name"))),
        "broadcast" => markup.push_str(&format!("<!{}>", text(part, "range"))),
        "date" => markup.push_str(text(part, "fallback")),
        "user" | "usergroup" => markup.push_str(&format!("<@{}>", first(part, &["user_id", "usergroup_id"]))),
        "channel" => markup.push_str(&format!("<#{}>", text(part, "channel_id"))),
        kind => {
            for element in parts.of(part.get("elements")) {
                markup.push_str(if kind == "rich_text_list" { "• " } else { "" });
                rich(element, parts, markup);
                if kind == "rich_text_list" || kind == "rich_text" && !markup.ends_with('\n') {
                    markup.push('\n');
                }
            }
        }
    }
}
