//! The options of `syncnet send` that describe its messages, and hints about text that looks like a mistake.

use std::ffi::OsString;
use std::os::unix::ffi::OsStrExt;

use super::{Matches, Table, UsageError};
use crate::limits;
use crate::model::messages::decoration;
use crate::model::{Notice, Ping, RESOLVED_TAG, with_reply_tag};
use crate::types::Seq;
use crate::util::plain_text::{InvalidText, repair_line};
use crate::util::text::charset;
use crate::util::text::truncate::keep_ends;

/// The priority of the message about a failed job, which is that of a monitor's alert.
const JOB_FAILED_PRIORITY: u8 = 4;

/// What all messages of one `syncnet send` have in common.
#[derive(Clone, Debug, Default)]
pub(crate) struct MessageOptions {
    /// The title, priority, tags and link. Its text is whatever did not fit those fields.
    template: Notice<'static>,
    has_priority: bool,
    /// The message that they reply to.
    pub parent: Option<Seq>,
    /// Whether all of stdin is one message.
    pub is_multiline: bool,
    /// Whether to copy stdin to stdout.
    pub is_tee: bool,
    /// The command to run and report.
    pub job: Option<Vec<OsString>>,
    /// Whether to print the job's output only if it fails.
    pub is_quiet: bool,
    /// Whether the ping is the result of `--exit-code`.
    pub has_exit_code: bool,
    /// The ping to send instead of messages.
    pub ping: Option<Ping>,
    /// Warnings about the command line.
    pub hints: Vec<String>,
}

impl MessageOptions {
    /// Parses the options. Afterwards, the positional arguments are the room and the text.
    pub(super) fn parse(
        table: &Table,
        matches: &mut Matches,
        parent: Option<Seq>,
    ) -> Result<MessageOptions, UsageError> {
        let job = super::job::take_command(table, matches)?;
        let text = matches.positional.get(usize::from(!matches.flag("to"))..).unwrap_or_default();
        let (is_multiline, is_tee) = (matches.flag("multiline"), matches.flag("tee"));
        if is_multiline && (!text.is_empty() || matches.flag("file")) {
            return Err(table.usage_error("--multiline posts stdin, so it takes no TEXT and no --file; use --title"));
        }
        if is_tee && matches.flag("json") {
            return Err(table.usage_error("--tee and --json both write to stdout; use one of them"));
        }
        let template = parse_template(table, matches, parent)?;
        let mut hints = super::late_options::check(table, matches)?;
        let ping = super::ping::parse(table, matches, &mut hints)?;
        let has_exit_code = matches.flag("exit-code");
        if ping.is_some() && !has_exit_code && text.iter().any(|word| !word.is_empty()) {
            if super::job::text_is_command(matches) {
                return Err(
                    table.usage_error("the command was not run, and nothing was reported; add --run before ROOM")
                );
            }
            hints.push(
                "warning: the text is ignored without --exit-code; to run it as a command, add --run".to_string(),
            );
        } else if text == ["-"] {
            hints.push("\"-\" is sent as text; to send stdin, omit it".to_string());
        }
        if template.has_tag(RESOLVED_TAG) && !matches.flag("replace") {
            hints.push("no alert is resolved: give the alert and this message the same --replace KEY".to_string());
        }
        if matches.last("replace").is_some_and(|key| key.len() > limits::NOTICE_KEY_BYTES_MAX) {
            hints.push(format!("the --replace KEY is longer than {} bytes", limits::NOTICE_KEY_BYTES_MAX));
        }
        // The text is often a command's output.
        let rooms = matches.positional.len() - text.len();
        matches.positional.iter_mut().skip(rooms).for_each(|word| *word = decode(word).into());
        Ok(MessageOptions {
            template,
            has_priority: matches.flag("priority"),
            parent,
            is_multiline,
            is_tee,
            job,
            is_quiet: matches.flag("quiet"),
            has_exit_code,
            ping,
            hints,
        })
    }

    pub fn has_title(&self) -> bool {
        !self.template.title.is_empty()
    }

    /// Returns whether a message would open or resolve an alert.
    pub fn is_alert(&self) -> bool {
        self.template.is_firing() || self.is_resolution()
    }

    pub fn is_resolution(&self) -> bool {
        self.template.has_tag(RESOLVED_TAG)
    }

    /// Returns whether a message with a key is probably meant to end an alert, by its tag or by its lower priority.
    pub fn may_resolve(&self) -> bool {
        self.is_resolution() || (self.has_priority && !self.template.is_firing())
    }

    /// Returns the options for the result of the program `name`. Only a failure has the chosen priority and tags.
    pub fn for_job(mut self, name: &str, is_success: bool) -> MessageOptions {
        if !self.has_title() {
            let title = format!("{name} has {}", if is_success { "succeeded" } else { "failed" });
            self.template.title = decoration::title(&title, &mut String::new()).into();
        }
        if is_success {
            (self.template.priority, self.template.tags) = (Notice::DEFAULT_PRIORITY, "".into());
        } else if !self.has_priority {
            self.template.priority = JOB_FAILED_PRIORITY;
        }
        MessageOptions { has_priority: false, ..self }
    }

    /// Makes later messages ordinary ones instead of replies.
    pub fn forget_parent(&mut self) {
        (self.parent, self.template.tags) = (None, self.template.other_tags().to_string().into());
    }

    /// Builds a message with the replacement key `key`. An alert or a resolution is cut to `bytes_max`. Another message is
    /// rejected only if it would not fit in a frame.
    pub fn notice(
        &self,
        mut text: String,
        key: Option<&str>,
        bytes_max: usize,
    ) -> Result<Notice<'static>, InvalidText> {
        decoration::add_line(&mut text, &[&self.template.text]);
        let key = key.unwrap_or_default().to_string().into();
        let mut notice = Notice { text: text.into(), key, ..self.template.clone() }.replying_to(self.parent);
        if notice.is_empty() && self.is_resolution() {
            notice.text = RESOLVED_TAG.into();
        }
        if notice.len() > bytes_max && self.is_alert() {
            // The server may lengthen the key.
            let others = notice.len() - notice.text.len() + limits::NOTICE_KEY_BYTES_MAX;
            notice.text = keep_ends(&notice.text, bytes_max.saturating_sub(others)).into();
        }
        if notice.len() > limits::MESSAGE_BYTES_CEILING { Err(InvalidText::TooLong) } else { Ok(notice) }
    }
}

fn decode(argument: &OsString) -> String {
    argument.to_str().map_or_else(|| charset::decode(argument.as_bytes()).into_owned(), str::to_string)
}

fn parse_template(table: &Table, matches: &Matches, parent: Option<Seq>) -> Result<Notice<'static>, UsageError> {
    let value = |name| table.option_text(matches, name);
    let priority = value("priority")?.map_or(Ok(Notice::DEFAULT_PRIORITY), |text| decoration::priority(&text));
    let priority = priority.map_err(|error| table.usage_error(error))?;
    let mut text = String::new();
    let title = decoration::title(&matches.last("title").map(decode).unwrap_or_default(), &mut text).into();
    let mut link = repair_line(&value("link")?.unwrap_or_default()).into_owned();
    if link.len() > limits::NOTICE_LINK_BYTES_MAX {
        decoration::add_line(&mut text, &[&std::mem::take(&mut link)]);
    }
    let lists = matches.all("tag").map(|tag| table.text("tag", tag)).collect::<Result<Vec<_>, _>>()?.join(",");
    let tags = lists.split(',').map(str::trim).filter(|tag| !tag.is_empty()).collect::<Vec<_>>().join(",");
    let tags = with_reply_tag(parent, decoration::tags(&tags, &mut text)).into();
    Ok(Notice { title, text: text.into(), link: link.into(), tags, priority, ..Notice::default() })
}
