//! The options of `syncnet send` that describe its messages, and hints about text that looks like a mistake.

use std::ffi::OsString;

use super::{LEADING_OPTIONS, Matches, Table, UsageError};
use crate::limits;
use crate::model::{Notice, Ping, RESOLVED_TAG, decoration, with_reply_tag};
use crate::types::Seq;
use crate::util::plain_text::{InvalidText, repair_line};

/// What all messages of one `syncnet send` have in common.
#[derive(Clone, Debug, Default)]
pub(crate) struct MessageOptions {
    /// The title, priority, tags and link. Its text is whatever did not fit those fields.
    template: Notice<'static>,
    /// The message that they reply to.
    pub parent: Option<Seq>,
    /// Whether all of stdin is one message.
    pub is_multiline: bool,
    /// The ping to send instead of messages.
    pub ping: Option<Ping>,
    /// Warnings about the command line.
    pub hints: Vec<String>,
}

impl MessageOptions {
    pub fn replying_to(parent: Option<Seq>) -> MessageOptions {
        MessageOptions { parent, ..MessageOptions::default() }
    }

    /// Parses the options. `text` is the TEXT argument.
    pub(super) fn parse(
        table: &Table,
        matches: &Matches,
        text: Option<&str>,
        parent: Option<Seq>,
    ) -> Result<MessageOptions, UsageError> {
        let is_multiline = matches.flag("multiline");
        if is_multiline && (text.is_some() || matches.flag("file")) {
            return Err(table.usage_error("--multiline posts stdin, so it takes no TEXT and no --file; use --title"));
        }
        let template = parse_template(table, matches, parent)?;
        let mut hints: Vec<String> = matches.dashed_text.iter().filter_map(misplaced_option).collect();
        if text == Some("-") {
            hints.push("\"-\" is sent as text; to send stdin, omit it".to_string());
        }
        if template.has_tag(RESOLVED_TAG) && !matches.flag("replace") {
            hints.push("no alert is resolved: give the alert and this message the same --replace KEY".to_string());
        }
        let ping = super::ping::parse(table, matches)?;
        // As text, `--exit-code 1` would report a failed job as a success.
        if ping.is_some() && matches.dashed_text.iter().any(|word| misplaced_option(word).is_some()) {
            return Err(table.usage_error("with --monitor, all options must precede ROOM"));
        }
        Ok(MessageOptions { template, parent, is_multiline, ping, hints })
    }

    pub fn has_title(&self) -> bool {
        !self.template.title.is_empty()
    }

    /// Returns whether a message would open or resolve an alert.
    pub fn is_alert(&self) -> bool {
        self.template.is_firing() || self.template.has_tag(RESOLVED_TAG)
    }

    /// Makes later messages ordinary ones instead of replies.
    pub fn forget_parent(&mut self) {
        (self.parent, self.template.tags) = (None, self.template.other_tags().to_string().into());
    }

    /// Builds a message with the replacement key `key`. Fails if it would not fit in a frame.
    pub fn notice(&self, mut text: String, key: Option<&str>) -> Result<Notice<'static>, InvalidText> {
        decoration::add_line(&mut text, &[&self.template.text]);
        let key = key.unwrap_or_default().to_string().into();
        let notice = Notice { text: text.into(), key, ..self.template.clone() }.replying_to(self.parent);
        if notice.len() > limits::MESSAGE_BYTES_CEILING { Err(InvalidText::TooLong) } else { Ok(notice) }
    }
}

fn parse_template(table: &Table, matches: &Matches, parent: Option<Seq>) -> Result<Notice<'static>, UsageError> {
    let value = |name| matches.last(name).map(|value| table.text(name, value)).transpose();
    let priority = value("priority")?.map_or(Ok(Notice::DEFAULT_PRIORITY), |text| decoration::priority(&text));
    let priority = priority.map_err(|error| table.usage_error(error))?;
    let mut text = String::new();
    let title = decoration::title(&value("title")?.unwrap_or_default(), &mut text).into();
    let mut link = repair_line(&value("link")?.unwrap_or_default()).into_owned();
    if link.len() > limits::NOTICE_LINK_BYTES_MAX {
        decoration::add_line(&mut text, &[&std::mem::take(&mut link)]);
    }
    let lists = matches.all("tag").map(|tag| table.text("tag", tag)).collect::<Result<Vec<_>, _>>()?.join(",");
    let tags = lists.split(',').map(str::trim).filter(|tag| !tag.is_empty()).collect::<Vec<_>>().join(",");
    let tags = with_reply_tag(parent, decoration::tags(&tags, &mut text)).into();
    Ok(Notice { title, text: text.into(), link: link.into(), tags, priority, ..Notice::default() })
}

fn misplaced_option(word: &OsString) -> Option<String> {
    let name = word.to_str()?.strip_prefix("--")?.split([' ', '=']).next()?;
    let purpose = if name == "file" { "to attach a file" } else { "to apply it" };
    LEADING_OPTIONS
        .contains(&name)
        .then(|| format!("--{name} is sent as text here; {purpose}, put the option before ROOM"))
}
