//! The format of Slack's incoming webhooks, which many tools can send: the Slack receivers of Alertmanager and Grafana,
//! Uptime Kuma, and any script that posts `{"text": "…"}`.

mod blocks;
mod builder;
mod emoji;
mod markup;
mod monitors;
mod parts;

use jiff::Timestamp;

use self::builder::NoticeBuilder;
use super::payload::{first, list, scalar, text};
use super::text::{and_more, link};
use crate::limits;
use crate::model::Notice;
use crate::protocol::json::Json;

/// Converts a message into a notice.
///
/// # Errors
/// Fails if the message has no content.
pub fn read(json: Json<'_>) -> Result<Notice<'static>, String> {
    let attachments = list(json, "attachments").take(limits::SLACK_ATTACHMENTS_MAX);
    // Slack also accepts the fields of an attachment at the top level.
    let all = std::iter::once(json).chain(attachments.clone());
    let has_title = |part: &Json<'_>| !scalar(*part, "title").trim().is_empty();
    // The title of one attachment among several does not describe the whole message.
    let has_one_title = all.clone().filter(has_title).count() <= 1;
    let has_blocks = all.clone().any(|part| list(part, "blocks").next().is_some());
    let mut builder = NoticeBuilder::new(link(all.clone().map(|part| text(part, "title_link"))));
    attachment(&mut builder, json, !has_blocks, true);
    for part in attachments {
        if builder.parts.is_exceeded() {
            break;
        }
        attachment(&mut builder, part, true, has_one_title);
    }
    if has_blocks {
        builder.prepend_unless_repeated(&scalar(json, "text"));
    }
    if builder.size() == 0 && !builder.parts.is_exceeded() {
        return Err("no text in `text`, `blocks` or `attachments`: expected a Slack webhook payload".to_string());
    }
    let more = and_more(list(json, "attachments").count().saturating_sub(limits::SLACK_ATTACHMENTS_MAX));
    builder.add_collected(&more.map(|more| more + " attachments").unwrap_or_default());
    let is_alarm = all.into_iter().any(|part| is_red(text(part, "color")));
    let mut notice = builder.notice(text(json, "username"), if is_alarm { 4 } else { Notice::DEFAULT_PRIORITY });
    if let Some(state) = monitors::recognize(json) {
        state.apply(&mut notice);
    }
    Ok(notice)
}

/// Appends an attachment, in the order in which Slack displays its parts.
fn attachment(builder: &mut NoticeBuilder, json: Json<'_>, has_text: bool, can_be_title: bool) {
    let before = builder.size();
    for block in builder.parts.of(json.get("blocks")) {
        blocks::block(builder, block);
    }
    builder.add_text(&scalar(json, "pretext"));
    builder.add_linked(&scalar(json, "author_name"), text(json, "author_link"));
    let (title, body) = (scalar(json, "title"), if has_text { scalar(json, "text") } else { String::new() });
    let title = builder.linked(&title, text(json, "title_link"));
    if can_be_title && builder.set_title(&title) {
        builder.add_text(&body);
    } else {
        builder.add_field(&title, &body);
    }
    for field in builder.parts.of(json.get("fields")) {
        let value = field.get("value");
        let is_nested = value.is_array() || value.is_object();
        let value = if is_nested { serde_json::to_string(&value).unwrap_or_default().into() } else { value.to_text() };
        builder.add_field(&scalar(field, "title"), &value);
    }
    // Slack shows the fallback only in notifications, so it is needed only if there is no other text.
    if builder.size() == before
        && (has_text || text(json, "text").is_empty())
        && list(json, "attachments").next().is_none()
    {
        builder.add_text(text(json, "fallback"));
    }
    builder.add_image("", first(json, &["image_url", "thumb_url"]));
    for button in builder.parts.of(json.get("actions")) {
        builder.add_button(text(button, "text"), text(button, "url"));
    }
    let seconds = json.get("ts").as_f64().or_else(|| text(json, "ts").parse().ok());
    let time = seconds.and_then(|seconds| Timestamp::from_second(seconds as i64).ok());
    let footer = scalar(json, "footer");
    match time.filter(|_| builder.size() > before).map(|time| time.strftime("%F %T UTC").to_string()) {
        Some(time) if !footer.is_empty() => builder.add_text(&format!("{footer}, {time}")),
        time => builder.add_text(&time.unwrap_or(footer)),
    }
}

/// Returns true if a color indicates a problem: `danger`, or any shade of red.
fn is_red(color: &str) -> bool {
    let part = |at: usize| color.strip_prefix('#')?.get(at..at + 2).and_then(|part| u16::from_str_radix(part, 16).ok());
    let is_red = |red: u16, green: u16, blue: u16| red > 2 * green && red > 2 * blue;
    color == "danger" || matches!((part(0), part(2), part(4)), (Some(r), Some(g), Some(b)) if is_red(r, g, b))
}
