//! Structured messages, as sent by monitoring systems and scripts.

use std::borrow::Cow;

/// A message with a title, priority or link, or one that replaces an earlier message. Empty fields are unset.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Notice<'a> {
    pub title: Cow<'a, str>,
    pub text: Cow<'a, str>,
    /// A URL with more information.
    pub link: Cow<'a, str>,
    /// Comma-separated tags.
    pub tags: Cow<'a, str>,
    /// The replacement key, chosen by the author. A later message in the room with the same author and key replaces
    /// this one, and history shows only the latest.
    pub key: Cow<'a, str>,
    /// From 1 (not urgent) to 5 (worth waking someone up). The default is 3.
    pub priority: u8,
}

impl Default for Notice<'_> {
    fn default() -> Self {
        let [title, text, link, tags, key] = Default::default();
        Notice { title, text, link, tags, key, priority: Notice::DEFAULT_PRIORITY }
    }
}

impl Notice<'_> {
    /// The default priority.
    pub const DEFAULT_PRIORITY: u8 = 3;

    /// Returns a copy that borrows the strings.
    #[must_use]
    pub fn by_ref(&self) -> Notice<'_> {
        let Notice { title, text, link, tags, key, priority } = self;
        Notice {
            title: title.as_ref().into(),
            text: text.as_ref().into(),
            link: link.as_ref().into(),
            tags: tags.as_ref().into(),
            key: key.as_ref().into(),
            priority: *priority,
        }
    }

    /// Converts the notice to one that owns its strings.
    #[must_use]
    pub fn into_owned(self) -> Notice<'static> {
        let Notice { title, text, link, tags, key, priority } = self;
        let [title, text, link, tags, key] = [title, text, link, tags, key].map(|text| Cow::Owned(text.into_owned()));
        Notice { title, text, link, tags, key, priority }
    }

    /// Returns all text fields except the key.
    #[must_use]
    pub fn texts(&self) -> [&str; 4] {
        [&self.title, &self.text, &self.link, &self.tags]
    }

    /// Returns the total size of the text fields in bytes, including the key.
    #[must_use]
    pub fn len(&self) -> usize {
        self.texts().into_iter().chain([&*self.key]).map(str::len).sum()
    }

    /// Returns whether both the title and the text are blank.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.title.trim().is_empty() && self.text.trim().is_empty()
    }

    /// Renders the title, text and link as plain text, for clients that do not support notices.
    #[must_use]
    pub fn plain(&self) -> String {
        let colon = if self.title.is_empty() || self.text.is_empty() { "" } else { ": " };
        let space = if self.link.is_empty() { "" } else { " " };
        format!("{}{colon}{}{space}{}", self.title, self.text, self.link)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plain_text_joins_title_text_and_link() {
        let notice = |title: &'static str, text: &'static str, link: &'static str| {
            Notice { title: title.into(), text: text.into(), link: link.into(), ..Notice::default() }.plain()
        };
        assert_eq!(notice("disk full", "on db1", "http://db1/"), "disk full: on db1 http://db1/");
        assert_eq!(notice("disk full", "", ""), "disk full");
        assert_eq!(notice("", "on db1", ""), "on db1");
    }
}
