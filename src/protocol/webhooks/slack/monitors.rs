//! Recognizes the default messages of monitoring tools that post in Slack's format.

use crate::protocol::json::Json;
use crate::protocol::webhooks::monitor::MonitorState;
use crate::protocol::webhooks::payload::{list, text};

/// Returns the state of the monitor that a message is about.
pub fn recognize(message: Json<'_>) -> Option<MonitorState> {
    let mut attachments = list(message, "attachments");
    let attachment = attachments.next();
    // None of these tools sends several attachments, and the recovery of one says nothing about the others.
    if attachments.next().is_some() {
        return None;
    }
    let by_attachment = |it| healthchecks(it).or_else(|| gatus(it)).or_else(|| alertmanager(it));
    attachment.and_then(by_attachment).or_else(|| uptime_kuma(message, attachment))
}

fn healthchecks(attachment: Json<'_>) -> Option<MonitorState> {
    let is_down = match text(attachment, "color") {
        "danger" => true,
        "good" => false,
        _ => return None,
    };
    MonitorState::of_healthchecks(text(attachment, "title_link"), is_down)
}

fn gatus(attachment: Json<'_>) -> Option<MonitorState> {
    let rest = text(attachment, "text").strip_prefix("An alert for *")?;
    let (name, is_down) = split_at_state(rest, "* has been triggered due to ", "* has been resolved after ")?;
    Some(MonitorState::new(&["gatus", name], is_down))
}

/// Reads `[FIRING:2] LABEL VALUES | URL/#/alerts?receiver=NAME` from the fallback, because users often replace the title
/// with one that is the same for all groups. The values in parentheses, which the group's alerts happen to share, are
/// part of the identity: nothing else distinguishes two routes with the same receiver and `group_by`.
fn alertmanager(attachment: Json<'_>) -> Option<MonitorState> {
    let (state, group) = text(attachment, "fallback").strip_prefix('[')?.split_once("] ")?;
    let (labels, url) = group.rsplit_once(" | ")?;
    let is_down = state.strip_prefix("FIRING:").is_some_and(|count| count.parse::<u64>().is_ok());
    let is_default = (is_down || state == "RESOLVED") && url.contains("/#/alerts?receiver=");
    (is_default && !labels.trim().is_empty()).then(|| MonitorState::new(&["alertmanager", group], is_down))
}

/// Reads `[NAME] [🔴 Down] REASON`. It is a field of a rich message. In a plain one, it follows a heading, and the
/// monitor's group if there is one.
fn uptime_kuma(message: Json<'_>, attachment: Option<Json<'_>>) -> Option<MonitorState> {
    let blocks = attachment.into_iter().flat_map(|attachment| list(attachment, "blocks"));
    let mut fields = blocks.clone().flat_map(|block| list(block, "fields"));
    let field = fields.find_map(|field| text(field, "text").strip_prefix("*Message*\n"));
    let lines: Vec<&str> = field.unwrap_or_else(|| text(message, "text")).lines().take(3).collect();
    let (at, (name, is_down)) = lines
        .iter()
        .enumerate()
        .find_map(|(at, line)| Some((at, split_at_state(line.strip_prefix('[')?, "] [🔴 Down]", "] [✅ Up]")?)))?;
    let mut contexts = blocks.filter(|block| text(*block, "type") == "context").flat_map(|it| list(it, "elements"));
    let group = match lines[..at] {
        [] => contexts.next().map_or("", |context| text(context, "text")),
        [_] => "",
        [group, heading] if heading == name => group,
        _ => return None,
    };
    Some(MonitorState::new(&["uptime-kuma", group, name], is_down))
}

/// Returns the text before the first of two phrases, and whether that is `down`. What follows can quote the monitored
/// service, so it must not decide.
fn split_at_state<'a>(text: &'a str, down: &str, up: &str) -> Option<(&'a str, bool)> {
    let found = [(down, true), (up, false)].map(|(phrase, is_down)| Some((text.find(phrase)?, is_down)));
    found.into_iter().flatten().min().map(|(at, is_down)| (&text[..at], is_down))
}
