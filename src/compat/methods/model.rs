//! Backward-compatible aliases for renamed methods, associated constants and unit variants in `model`.

use crate::model::{ErrorCode, EventKind, KeySecret, Notice, Operation, RoomEvent, RoomRole};

#[doc(hidden)]
impl ErrorCode {
    pub fn released(self) -> ErrorCode {
        self.to_legacy()
    }

    pub fn wants_another_name(self) -> bool {
        self.is_name_conflict()
    }

    pub const fn words(self) -> &'static str {
        self.message()
    }
}

#[doc(hidden)]
impl KeySecret {
    pub fn of_token(text: &str) -> Option<KeySecret> {
        Self::from_token(text)
    }
}

#[doc(hidden)]
impl Notice<'_> {
    pub const ORDINARY: u8 = Self::DEFAULT_PRIORITY;
}

#[doc(hidden)]
impl Operation<'_> {
    pub fn said(&self) -> Option<&str> {
        self.message_text()
    }

    pub fn what(&self) -> EventKind<'_> {
        self.event_kind()
    }
}

#[doc(hidden)]
impl RoomEvent<'_> {
    pub fn withdrawn(self) -> Self {
        self.redacted()
    }
}

#[doc(hidden)]
impl RoomRole {
    pub fn named(name: &str) -> Option<RoomRole> {
        Self::from_name(name)
    }
}
