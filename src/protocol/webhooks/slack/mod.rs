//! The format of Slack's incoming webhooks, which many tools can send: the Slack receivers of Alertmanager and Grafana,
//! Uptime Kuma, and any script that posts `{"text": "…"}`.

mod markup;

use super::payload::{list, text};
use super::text::{line, lines, link};
use crate::limits;
use crate::model::Notice;
use crate::protocol::json::Json;

/// Maximum text parts processed per message. Slack itself allows fifty blocks.
const PARTS_MAX: usize = 100;

/// Converts a message into a notice.
///
/// # Errors
/// Fails if the message has no text.
pub fn read(json: Json<'_>) -> Result<Notice<'static>, String> {
    let attachments = list(json, "attachments").take(limits::SLACK_ATTACHMENTS_MAX);
    let mut builder = NoticeBuilder {
        link: link(attachments.clone().map(|part| text(part, "title_link"))).to_string(),
        ..NoticeBuilder::default()
    };
    for block in list(json, "blocks") {
        builder.block(block);
    }
    // If there are blocks, `text` is only a fallback for notifications and repeats their content.
    if builder.paragraphs.is_empty() && builder.title.is_empty() {
        builder.add_text(text(json, "text"));
    }
    for attachment in attachments {
        builder.attachment(attachment);
    }
    if builder.paragraphs.is_empty() && builder.title.is_empty() {
        return Err("no text in `text`, `blocks` or `attachments`: expected a Slack webhook payload".to_string());
    }
    Ok(builder.notice(text(json, "username")))
}

#[derive(Default)]
struct NoticeBuilder {
    title: String,
    /// The paragraphs of the body. Each is limited to the maximum message size.
    paragraphs: Vec<String>,
    parts: usize,
    link: String,
    is_alarm: bool,
}

impl NoticeBuilder {
    /// Converts Slack markup to plain text and appends it, unless it duplicates earlier text. Some senders include the
    /// same text several times, for different kinds of Slack client.
    fn add_text(&mut self, markup: &str) {
        if markup.trim().is_empty() || self.parts == PARTS_MAX {
            return;
        }
        self.parts += 1;
        let plain = lines(&markup::plain(markup, &mut self.link), limits::MESSAGE_BYTES_CEILING);
        // Stop adding text at the maximum message size, since the rest would be truncated anyway.
        let is_full = self.paragraphs.iter().map(String::len).sum::<usize>() >= limits::MESSAGE_BYTES_CEILING;
        let framed = format!("\n{plain}\n");
        let (first, last) = (&framed[1..], &framed[..framed.len() - 1]);
        let is_duplicate =
            |body: &String| *body == plain || body.starts_with(first) || body.ends_with(last) || body.contains(&framed);
        if !is_full && !plain.is_empty() && plain != self.title && !self.paragraphs.iter().any(is_duplicate) {
            self.paragraphs.push(plain);
        }
    }

    /// Uses the first title as the notice's title, and appends later ones to the body.
    fn add_title(&mut self, markup: &str) {
        if self.title.is_empty() {
            self.title = line(&markup::plain(markup, &mut self.link), 1024);
        } else {
            self.add_text(markup);
        }
    }

    /// Appends a name-value field.
    fn field(&mut self, name: &str, value: &str) {
        let parts = self.paragraphs.len();
        self.add_text(value);
        // Add the name only if the value was not dropped.
        if self.paragraphs.len() > parts && !name.trim().is_empty() {
            let name = line(name, 80);
            let value = &mut self.paragraphs[parts];
            *value = format!("{}: {value}", name.trim_matches(['*', ':', ' ']));
        }
    }

    fn block(&mut self, block: Json<'_>) {
        match text(block, "type") {
            "header" => self.add_title(text(block, "text.text")),
            "section" => {
                self.section(text(block, "text.text"));
                for field in list(block, "fields") {
                    self.section(text(field, "text"));
                }
                self.button(block.get("accessory"));
            }
            "context" => {
                for element in list(block, "elements") {
                    self.add_text(text(element, "text"));
                }
            }
            "rich_text" => {
                let mut markup = String::new();
                markup::rich(block, &mut markup);
                self.add_text(&markup);
            }
            "markdown" => self.add_text(text(block, "text")),
            "actions" => list(block, "elements").for_each(|element| self.button(element)),
            // Ignore other blocks, such as images and dividers.
            _ => {}
        }
    }

    /// Appends a section. If its first line is bold, as in `*Status*` followed by `down`, it is treated as a name-value
    /// field.
    fn section(&mut self, markup: &str) {
        match markup.split_once('\n') {
            Some((name, value)) if name.len() > 2 && name.starts_with('*') && name.trim_end().ends_with('*') => {
                self.field(name, value);
            }
            _ => self.add_text(markup),
        }
    }

    fn button(&mut self, button: Json<'_>) {
        if self.link.is_empty() {
            self.link = link([text(button, "url")]).to_string();
        }
    }

    fn attachment(&mut self, attachment: Json<'_>) {
        self.is_alarm |= is_red(text(attachment, "color"));
        let before = (self.title.len(), self.paragraphs.len());
        for block in list(attachment, "blocks") {
            self.block(block);
        }
        self.add_text(text(attachment, "pretext"));
        self.add_title(text(attachment, "title"));
        self.add_text(text(attachment, "text"));
        for field in list(attachment, "fields") {
            self.field(text(field, "title"), text(field, "value"));
        }
        if before == (self.title.len(), self.paragraphs.len()) {
            self.add_text(text(attachment, "fallback"));
        }
    }

    fn notice(self, username: &str) -> Notice<'static> {
        let body = self.paragraphs.join("\n");
        // All Slack-format notices have the author `slack`, so without a title, show the payload's username to identify
        // the sender.
        let title = if self.title.is_empty() { line(username, 80) } else { self.title };
        let body = body.strip_prefix(&title).filter(|rest| rest.starts_with('\n')).unwrap_or(&body).to_string();
        let priority = if self.is_alarm { 4 } else { Notice::DEFAULT_PRIORITY };
        Notice { title: title.into(), text: body.into(), link: self.link.into(), priority, ..Notice::default() }
    }
}

/// Returns true if a color indicates a problem: `danger`, or any shade of red.
fn is_red(color: &str) -> bool {
    let part = |at: usize| color.strip_prefix('#')?.get(at..at + 2).and_then(|part| u16::from_str_radix(part, 16).ok());
    let is_red = |red: u16, green: u16, blue: u16| red > 2 * green && red > 2 * blue;
    color == "danger" || matches!((part(0), part(2), part(4)), (Some(r), Some(g), Some(b)) if is_red(r, g, b))
}
