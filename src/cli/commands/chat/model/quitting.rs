//! Ends the chat, but not without saying what would be lost.

use super::{ChatModel, Effect};
use crate::cli::commands;
use crate::cli::commands::render::{count, excerpt};

impl ChatModel {
    /// Quits at once.
    pub fn quit(&mut self) {
        self.effects.push_back(Effect::Quit(commands::EXIT_OK));
    }

    /// Handles the user's request to quit. If lines are stuck, the first request only lists them.
    pub(crate) fn request_quit(&mut self) {
        let is_stuck = self.must_queue() || self.requests.has_slow_message();
        if !self.has_prompt || !is_stuck || self.is_quit_announced || self.pending() + self.pending_changes() == 0 {
            return self.quit();
        }
        self.is_quit_announced = true;
        let texts = self.requests.message_texts().chain(self.deferred.messages());
        let mut unsent = Vec::from_iter(texts.map(|text| format!("\"{}\"", excerpt(text))));
        let commands = self.pending_changes();
        let pronoun = if unsent.len() + commands == 1 { "it" } else { "them" };
        unsent.extend((commands > 0).then(|| count(commands as u64, "command", "commands")));
        self.note(&format!("not sent yet: {}; /quit again discards {pronoun}", unsent.join(", ")));
    }

    /// Returns whether the user has confirmed quitting while nothing can be sent.
    pub(crate) fn discards_unsent(&self) -> bool {
        self.is_quit_announced && self.must_queue()
    }

    /// Returns true if a `Quit` is among the queued effects.
    #[must_use]
    pub fn is_quitting(&self) -> bool {
        self.effects.iter().any(|effect| matches!(effect, Effect::Quit(_)))
    }

    /// Returns the exit code for quitting while messages are still pending.
    #[must_use]
    pub fn abort_code(&self) -> u8 {
        if self.session.is_some() && self.requests.posts() > 0 {
            commands::EXIT_UNKNOWN
        } else if self.connection.server().is_some() || !self.connection.has_quorum() {
            commands::EXIT_NO_QUORUM
        } else {
            commands::EXIT_UNREACHABLE
        }
    }
}
