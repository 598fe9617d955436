//! Decides which alerts a command refers to.

use crate::cli::commands::timeline::Message;
use crate::model::{AlertState, Amendment, OpenAlert};
use crate::types::{RoomId, Seq};

/// A `/take`, `/release` or `/done` that is waiting for the list of open alerts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct AlertAction {
    pub amendment: Amendment<'static>,
    /// The duration of a take that is a snooze.
    pub snooze_ms: Option<u64>,
    pub selector: Selector,
    /// The current room when the command was typed.
    pub room: Option<RoomId>,
    /// The displayed message that the command selected when it was typed. It is the target if no alert is.
    pub message: Option<Box<Message>>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Selector {
    /// An alert of the last list, by its room and first message.
    Listed((RoomId, Seq)),
    /// Lowercase words.
    Words(String),
    Nothing,
}

/// Returns the text in which words select an alert, in lower case.
pub(super) fn searched_text(alert: &OpenAlert) -> String {
    format!("{} {}: {}", alert.room, alert.title, alert.text).to_lowercase()
}

impl AlertAction {
    pub fn selects(&self, alert: &OpenAlert, own_name: &str) -> bool {
        match &self.selector {
            Selector::Listed(id) => *id == (alert.room_id, alert.first_seq),
            Selector::Words(words) => {
                let text = searched_text(alert);
                words.split_whitespace().all(|word| text.contains(word)) || self.selects_message_of(alert)
            }
            Selector::Nothing if self.amendment == Amendment::Released => {
                alert.state == AlertState::Taken && alert.assignee.as_deref() == Some(own_name)
            }
            Selector::Nothing => self.selects_message_of(alert),
        }
    }

    fn selects_message_of(&self, alert: &OpenAlert) -> bool {
        self.message.as_ref().is_some_and(|message| {
            message.item.room == alert.room_id && (message.first == alert.first_seq || message.item.seq == alert.seq)
        })
    }
}

/// A `/done-all` in progress. Each alert gets an ordinary amendment, which every client and the history can show.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct ClosingAlerts {
    pub room: RoomId,
    pub name: String,
    /// The messages whose amendments are not submitted yet, newest first.
    pub unsent: Vec<Seq>,
    pub total: usize,
    pub closed: usize,
    /// Why it has stopped early.
    pub failure: Option<String>,
}
