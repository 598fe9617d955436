//! Has the log record that a disabled token was used. The sender may never try again, so the server does.

use std::collections::BTreeMap;

use super::RETRY_INTERVAL;
use crate::chat::command::{Command, KeyId, ServerCommand};
use crate::limits;
use crate::node::context::Context;
use crate::node::view::View;
use crate::types::Tick;

/// The tokens to report, each with the time of its next attempt.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::node) struct RejectedTokens(BTreeMap<KeyId, Tick>);

impl RejectedTokens {
    /// Notes that a client has used a key, if that is a disabled token.
    pub fn check(&mut self, view: &View, key: KeyId) {
        let is_unreported =
            view.state.env().has_ownership() && view.state.accounts().is_unreported(&key, view.now.wall_ms);
        if is_unreported && self.0.len() < limits::DISABLED_TOKENS_MAX {
            self.0.entry(key).or_insert(view.now.tick);
        }
    }

    pub fn deadline(&self) -> Option<Tick> {
        self.0.values().min().copied()
    }

    pub fn report(&mut self, cx: &mut Context<'_>) {
        let now = cx.now;
        self.0.retain(|key, _| cx.state.accounts().is_unreported(key, now.wall_ms));
        for (key, due) in self.0.iter_mut().filter(|(_, due)| **due <= now.tick) {
            *due = now.tick.after(RETRY_INTERVAL);
            cx.output.push_command(&Command::Server(ServerCommand::TokenRejected(*key)));
        }
    }
}
