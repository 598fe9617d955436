//! Has the log record that a token was rejected. The sender may never try again, so the server does.

use std::collections::BTreeMap;

use super::RETRY_INTERVAL;
use crate::chat::command::{Command, KeyId, ServerCommand};
use crate::chat::operation::OperationView;
use crate::limits;
use crate::model::ErrorCode;
use crate::node::{Context, View};
use crate::types::{ConnId, Tick};

/// The tokens to report, each with whether a room has rejected it, and the time of its next attempt.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::node) struct RejectedTokens(BTreeMap<(KeyId, bool), Tick>);

impl RejectedTokens {
    /// Notes that a client has used a key, if that is a disabled token.
    pub fn check(&mut self, view: &View, key: KeyId) {
        self.note(view, (key, false));
    }

    /// Notes that a connection's room is missing or rejects it, if it posts with a team token.
    pub fn check_room(&mut self, view: &View, conn: ConnId) {
        // An HTTP connection only reads. Its posts go through a proxy session.
        if let Some(key) = view.key_of(conn).filter(|_| !view.is_http_client(conn)) {
            self.note(view, (key, true));
        }
    }

    /// Notes what the rejection of an operation says about its token.
    pub fn check_operation(
        &mut self,
        view: &View,
        conn: ConnId,
        operation: Option<OperationView<'_>>,
        code: ErrorCode,
    ) {
        match code {
            ErrorCode::Suspended | ErrorCode::LoginNeeded => {
                view.key_of(conn).into_iter().for_each(|key| self.check(view, key))
            }
            // The sender looks the name up again.
            ErrorCode::NoSuchRoom if operation.is_none_or(|it| it.room_name.is_some()) => {}
            ErrorCode::NoSuchRoom
            | ErrorCode::NotPermitted
            | ErrorCode::Muted
            | ErrorCode::Archived
            | ErrorCode::NotSender => self.check_room(view, conn),
            _ => {}
        }
    }

    fn note(&mut self, view: &View, rejection: (KeyId, bool)) {
        if view.state.env().has_ownership()
            && is_unreported(view, rejection)
            && self.0.len() < limits::DISABLED_TOKENS_MAX
        {
            self.0.entry(rejection).or_insert(view.now.tick);
        }
    }

    pub fn deadline(&self) -> Option<Tick> {
        self.0.values().min().copied()
    }

    pub fn report(&mut self, cx: &mut Context<'_>) {
        let now = cx.now;
        self.0.retain(|rejection, _| is_unreported(cx, *rejection));
        for ((key, _), due) in self.0.iter_mut().filter(|(_, due)| **due <= now.tick) {
            *due = now.tick.after(RETRY_INTERVAL);
            cx.output.push_command(&Command::Server(ServerCommand::TokenRejected(*key)));
        }
    }
}

fn is_unreported(view: &View, (key, is_by_room): (KeyId, bool)) -> bool {
    let (accounts, now_ms) = (view.state.accounts(), view.now.wall_ms);
    if is_by_room { accounts.is_unreported_by_rooms(&key, now_ms) } else { accounts.is_unreported(&key, now_ms) }
}
