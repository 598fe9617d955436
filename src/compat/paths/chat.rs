//! Backward-compatible re-exports for the paths that earlier releases had under `syncnet::chat`.

pub use crate::chat::{
    EventLocation as Placed, EventLocations as Items, OperationStatus as ActFate, OperationStatus as Verdict,
    Reply as Answer, SnapshotBuilder as Builder, SnapshotError as ImageError, SnapshotRow as Row,
};
pub use crate::compat::first_release::{content, origin};

pub mod accounts {
    pub use crate::chat::accounts::AccountKey as Key;
}

pub mod bans {
    pub use crate::chat::accounts::bans::{Ban, Bans};
}

pub mod codes {}

pub mod command {
    pub use crate::chat::command::{Actor as By, OpenCommand as Open};
    pub use crate::model::{
        ErrorCode as Code, EventKind as Content, IdempotencyKey as DedupKey, OperationHeader as Head, Outcome,
        RoomEvent as Item,
    };
}

pub mod content {
    pub use crate::compat::first_release::{content, head, origin, user};
}

pub mod dedup {
    pub use crate::chat::messages::dedup::{
        IdempotencyKeys, IdempotencyKeys as Keys, PostedMessage, PostedMessage as Posted, ScopedKey, ScopedKey as Key,
    };
}

pub mod groups {
    pub use crate::chat::rooms::groups::Group;
}

pub mod image {
    pub use crate::chat::snapshot::StoredOutcome;
    pub use crate::chat::{SnapshotBuilder as Builder, SnapshotError as ImageError, SnapshotRow as Row};
}

pub mod marks {
    pub use crate::chat::operation::mentions::mentioned_names as names;
    pub use crate::chat::unread::read_markers::ReadMarkers as Marks;
}

pub mod names {
    pub use crate::chat::sessions::names::Names;
}

pub mod read_markers {
    pub use crate::chat::operation::mentions::mentioned_names;
    pub use crate::chat::unread::read_markers::ReadMarkers;
}

pub mod recent {
    pub use crate::chat::messages::recent::{
        RecentMessage, RecentMessage as Said, RecentMessages, RecentMessages as Recent,
    };
}

pub mod reminders {
    pub use crate::chat::messages::reminders::{Reminder, Reminders};
}

pub mod rights {
    pub use crate::chat::accounts::Principal as Person;
    pub use crate::chat::authorization::{
        AUDIT_ROOM as RECORD, Permission as Wish, RoomRef as Place, authorize as may,
    };
}

pub mod state {
    pub use crate::chat::{OperationStatus as Verdict, Reply as Answer};
}
