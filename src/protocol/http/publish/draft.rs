//! Converts the parts of an ntfy message to a notice. Whatever does not fit the notice's title, tags or single link
//! moves to its text.

use super::actions::{self, Actions, Link};
use crate::limits;
use crate::model::messages::decoration::{self, add_line, tags, title};
use crate::model::{Notice, with_reply_tag};
use crate::protocol::http::HttpError;
use crate::types::Seq;
use crate::util::plain_text::{InvalidText, repair, repair_line};

/// The text that is substituted for an empty message, as in ntfy.
const TRIGGERED: &str = "triggered";

/// A message as the sender wrote it. Empty fields are unset.
#[derive(Clone, Debug)]
pub struct Draft {
    pub title: String,
    pub message: String,
    pub priority: String,
    pub tags: String,
    pub click: String,
    /// The replacement key.
    pub key: String,
    /// The number of the message that this one replies to. Any other value, such as an email address, is ignored.
    pub reply_to: String,
    pub actions: Actions,
    /// The URL of an icon.
    pub icon: String,
    /// Whether the text is Markdown, as one of ntfy's booleans.
    pub markdown: String,
    /// The URL of an attachment.
    pub attach: String,
    pub filename: String,
    /// Whether the body is stored as a file, in which case the message may be empty.
    pub has_file: bool,
}

impl Draft {
    /// Returns the size of everything that the notice will show, in bytes.
    fn len(&self) -> usize {
        let fields = [&self.title, &self.message, &self.tags, &self.click, &self.key, &self.attach, &self.filename];
        let actions = self.actions.links.iter().flat_map(|action| [&action.label, &action.url]);
        fields.into_iter().chain(actions).map(String::len).sum()
    }

    /// Returns true if the message can grow by `bytes` and still be within the size limit `bytes_max`.
    pub fn has_room_for(&self, bytes: usize, bytes_max: usize) -> bool {
        self.len() + bytes + limits::PUBLISH_MARGIN_BYTES <= bytes_max
    }

    /// Builds a notice that the cluster accepts, if it is within the configured size limit.
    ///
    /// # Errors
    /// Fails if the priority is invalid, or if the key or the whole message is too long.
    pub fn to_notice(&self) -> Result<Notice<'static>, HttpError> {
        if self.len() > limits::PUBLISH_TEXT_BYTES_MAX {
            return Err(rejection(InvalidText::TooLong));
        }
        let (key, key_max) = (self.key.trim(), limits::NOTICE_KEY_BYTES_MAX);
        if key.len() > key_max {
            let text = format!("`key` is {} bytes long, which exceeds the limit of {key_max}", key.len());
            return Err(HttpError::new(413, "text_too_long", &text));
        }
        let mut text = String::new();
        let title = title(&self.title, &mut text);
        add_line(&mut text, &[&repair(&self.message)]);
        if title.is_empty() && text.is_empty() && !self.has_file {
            text = self.attachment_text().unwrap_or(TRIGGERED.to_string());
        }
        let link = self.link(&mut text);
        let parent = self.reply_to.trim().parse().ok().filter(|parent| *parent > 0).map(Seq);
        let tags = with_reply_tag(parent, tags(&self.tags, &mut text));
        let notice = Notice {
            title: title.into(),
            text: text.into(),
            link: link.into(),
            tags: tags.into(),
            key: key.to_string().into(),
            priority: priority(&self.priority)?,
        };
        // A longer message would not fit in a frame. The node applies the configured limit.
        if notice.len() > limits::MESSAGE_BYTES_CEILING {
            return Err(rejection(InvalidText::TooLong));
        }
        Ok(notice)
    }

    /// Returns the text of a message that has only an attachment.
    pub fn attachment_text(&self) -> Option<String> {
        self.attachment().map(|file| format!("File: {}", file.label))
    }

    /// Returns the attachment as a link that is labeled with the file name.
    pub fn attachment(&self) -> Option<Link> {
        let url = actions::web_url(&self.attach)?;
        let path = url.split(['?', '#']).next().unwrap_or_default();
        let names = [&*self.filename, path.split('/').skip(3).last().unwrap_or_default()].map(repair_line);
        let label = names.into_iter().find(|name| !name.is_empty()).unwrap_or("attachment".into()).into_owned();
        Some(Link { label, url, is_view: true })
    }

    /// Returns the notice's link: the click URL, or else the first page that a button or the attachment opens. If that
    /// leaves out any URL, lists the buttons and the attachment in `text`.
    fn link(&self, text: &mut String) -> String {
        let attachment = self.attachment();
        let buttons = self.actions.links.iter().chain(&attachment);
        let click = repair_line(&self.click).into_owned();
        // The URL of an `http` action is never the link, because opening a notification must not trigger the action.
        let pages = buttons.clone().filter(|button| button.is_view).map(|button| &button.url);
        let fits = |url: &&String| (1..=limits::NOTICE_LINK_BYTES_MAX).contains(&url.len());
        let link = [&click].into_iter().chain(pages).find(fits).cloned().unwrap_or_default();
        if click != link {
            add_line(text, &[&click]);
        }
        add_line(text, &[&self.listed_links(&link)]);
        link
    }

    /// Returns a line for each button and the attachment, unless `link` is their only URL.
    pub fn listed_links(&self, link: &str) -> String {
        let (attachment, mut lines) = (self.attachment(), String::new());
        let buttons = self.actions.links.iter().chain(&attachment);
        if buttons.clone().any(|button| button.url != link) {
            for button in buttons {
                let label = repair_line(&button.label);
                add_line(&mut lines, &[&label, if label.is_empty() { "" } else { ": " }, &button.url]);
            }
        }
        lines
    }
}

pub fn priority(text: &str) -> Result<u8, HttpError> {
    match text.trim() {
        "" | "0" => Ok(Notice::DEFAULT_PRIORITY),
        _ => decoration::priority(text).map_err(|text| HttpError::new(400, "bad_priority", &text)),
    }
}

pub fn rejection(invalid: InvalidText) -> HttpError {
    HttpError::from_code(invalid.code(), &invalid.to_string())
}
