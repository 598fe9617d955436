//! Where `syncnet send` posts, and how it words the cluster's responses.

use std::time::Duration;

use crate::chat::admission::fold_room;
use crate::cli::commands::{self, print_error, render};
use crate::client::core::calls::{room_name, user_name};
use crate::model::{ErrorCode, INVALID_TOKEN, Operation};

pub(in crate::cli::commands) const POSTED_ELSEWHERE: &str =
    "this line was already posted to another room with the same --id; use a different --id";

/// Options of `syncnet send`.
#[derive(Clone, Debug)]
pub struct SendOptions {
    /// The room name or, for a direct message, the unparsed value of `--to`.
    pub room: String,
    /// Recipients of a direct message; empty when posting to a room.
    pub to: Vec<String>,
    /// The message; if `None`, each line of stdin is a message.
    pub text: Option<String>,
    /// The value of `--id`. Each line's idempotency key is derived from it and the line number.
    pub id: Option<String>,
    /// If set, each line replaces the sender's previous message with this key.
    pub replace: Option<String>,
    /// Whether to create a missing room.
    pub create: bool,
    /// Print the result for each line as a JSON object.
    pub json: bool,
    /// How long each line may wait for its acknowledgment; `None` waits forever.
    pub timeout: Option<Duration>,
}

impl SendOptions {
    /// Tells the user if [`SendOptions::room_operation`] has created a room that everybody can read.
    pub(in crate::cli::commands) fn report_new_room(&self, created: bool) {
        if created && self.to.is_empty() {
            print_error(&format!("created the public room {}", render::sanitize(&self.room)));
        }
    }

    /// Returns the message for a rejection.
    pub(in crate::cli::commands) fn explain(&self, code: ErrorCode) -> String {
        match code {
            ErrorCode::LoginNeeded if commands::connection::uses_token() => INVALID_TOKEN.to_string(),
            ErrorCode::LoginNeeded if !self.to.is_empty() => {
                format!("{code}, or add --new to create an account, which direct messages need")
            }
            ErrorCode::NoSuchMonitor => {
                "no such monitor in that room; check the name, or add --every to create it (--schedule needs feature \
                 level 9)"
                    .into()
            }
            ErrorCode::NoSuchAccount if !self.to.is_empty() => commands::account_rejection(code, &self.to),
            ErrorCode::NoSuchRoom if !self.create && !self.room.starts_with('@') => {
                format!("{code} (`syncnet send ROOM` creates it, unless --no-create is given)")
            }
            _ => code.message_for_room(&render::sanitize(&self.room)),
        }
    }

    /// Returns whether a lookup finds the same room as [`SendOptions::room_operation`], if it exists.
    pub(super) fn can_look_up_first(&self) -> bool {
        self.create && self.to.is_empty() && fold_room(&self.room).is_ok()
    }

    /// Returns the operation that finds or creates the room or the direct conversation.
    pub(in crate::cli::commands) fn room_operation(&self) -> Operation<'static> {
        match self.to.is_empty() {
            true => Operation::Create { room: room_name(&self.room), or_find: true },
            false => Operation::Gather { name: None, people: self.to.iter().map(|name| user_name(name)).collect() },
        }
    }
}
