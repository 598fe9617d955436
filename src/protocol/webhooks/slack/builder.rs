//! Collects the title, text and link of a Slack message.

use std::collections::BTreeSet;

use super::markup;
use super::parts::PartBudget;
use crate::limits::{MESSAGE_BYTES_CEILING, WEBHOOK_TITLE_BYTES_MAX};
use crate::model::Notice;
use crate::protocol::webhooks::text::{TRUNCATED, line, lines, link};

/// All `markup` arguments are in Slack's format. Repeated texts are kept, because each belongs to another part.
#[derive(Default)]
pub struct NoticeBuilder {
    title: String,
    /// The lines of the text, each followed by a line break.
    body: String,
    link: String,
    pub parts: PartBudget,
}

impl NoticeBuilder {
    pub fn new(link: &str) -> NoticeBuilder {
        NoticeBuilder { link: link.to_string(), ..NoticeBuilder::default() }
    }

    /// Returns the number of bytes of content so far.
    pub fn size(&self) -> usize {
        self.title.len() + self.body.len()
    }

    /// Counts a text as a part, and converts it.
    fn plain(&mut self, markup: &str) -> String {
        if markup.is_empty() || !self.parts.admit() { String::new() } else { self.convert(markup) }
    }

    /// Converts markup to plain text. Returns nothing once the body is so long that it will be truncated anyway.
    fn convert(&mut self, markup: &str) -> String {
        if markup.is_empty() || self.body.len() > MESSAGE_BYTES_CEILING {
            return String::new();
        }
        // Sanitize first, because color sequences can be inside a reference or next to a shortcode.
        let markup = lines(markup, 2 * MESSAGE_BYTES_CEILING);
        markup::plain(&markup, &mut self.link).trim().to_string()
    }

    fn push(&mut self, plain: &str) {
        if !plain.is_empty() {
            self.body.push_str(plain);
            self.body.push('\n');
        }
    }

    pub fn add_text(&mut self, markup: &str) {
        let plain = self.plain(markup);
        self.push(&plain);
    }

    /// Appends markup whose parts have been counted.
    pub fn add_collected(&mut self, markup: &str) {
        let plain = self.convert(markup);
        self.push(&plain);
    }

    /// Sets the title. Returns false if there already is one.
    pub fn set_title(&mut self, markup: &str) -> bool {
        let is_first = self.title.is_empty();
        if is_first {
            self.title = self.plain(markup);
        }
        is_first
    }

    /// Appends `name: value`. Either may be empty.
    pub fn add_field(&mut self, name: &str, value: &str) {
        let (name, value) = (self.plain(name), self.plain(value));
        let name = name.trim_matches('*').trim_end_matches([':', ' ']);
        let colon = if name.is_empty() || value.is_empty() { "" } else { ": " };
        self.push(&format!("{name}{colon}{value}"));
    }

    /// Returns a label followed by its URL, unless the URL is the notice's link.
    pub fn linked(&self, label: &str, url: &str) -> String {
        let is_shown = !label.is_empty() && url != self.link && !link([url]).is_empty();
        if is_shown { format!("{label} ({url})") } else { label.to_string() }
    }

    pub fn add_linked(&mut self, label: &str, url: &str) {
        self.add_text(&self.linked(label, url));
    }

    /// Makes the first button the notice's link, and appends the others. A button without a URL needs a Slack app.
    pub fn add_button(&mut self, label: &str, url: &str) {
        if self.link.is_empty() {
            self.link = link([url]).to_string();
        }
        if !url.is_empty() && url != self.link {
            self.add_field(label, url);
        }
    }

    pub fn add_image(&mut self, description: &str, url: &str) {
        if !description.is_empty() || !url.is_empty() {
            self.add_field(if description.is_empty() { "image" } else { description }, url);
        }
    }

    /// Prepends the `text` of a message with blocks, unless it only repeats them as a fallback for notifications.
    pub fn prepend_unless_repeated(&mut self, markup: &str) {
        fn words(text: &str) -> impl Iterator<Item = &str> {
            text.split_whitespace().map(|word| word.trim_matches(['*', '_', '`', ':', ',', '.']))
        }
        let plain = self.convert(markup);
        let mut missing: BTreeSet<&str> = words(&plain).collect();
        for word in words(&self.title).chain(words(&self.body)) {
            missing.remove(word);
        }
        if !missing.is_empty() {
            self.body = format!("{plain}\n{}", self.body);
        }
    }

    /// Builds the notice. Its author is `slack` or an account, so it shows `username` to identify the sender.
    pub fn notice(mut self, username: &str, priority: u8) -> Notice<'static> {
        if self.parts.is_exceeded() {
            self.push(TRUNCATED.trim_start());
        }
        let username = line(username, WEBHOOK_TITLE_BYTES_MAX);
        if self.title.is_empty() {
            self.title = username;
        } else if !username.is_empty() && !self.title.contains(&username) && !self.body.contains(&username) {
            self.push(&format!("from {username}"));
        }
        Notice {
            title: self.title.into(),
            text: self.body.into(),
            link: self.link.into(),
            priority,
            ..Notice::default()
        }
    }
}
