//! Backward-compatible re-exports for the paths that earlier releases had under `syncnet::chat`.

pub use crate::chat::{
    EventLocation as Placed, EventLocations as Items, OperationStatus as ActFate, OperationStatus as Verdict,
    Reply as Answer, SnapshotBuilder as Builder, SnapshotError as ImageError, SnapshotRow as Row,
};
pub use crate::compat::first_release::{content, origin};

pub mod accounts {
    pub use crate::chat::accounts::AccountKey as Key;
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
    pub use crate::chat::dedup::{IdempotencyKeys as Keys, PostedMessage as Posted, ScopedKey as Key};
}

pub mod image {
    pub use crate::chat::snapshot::StoredOutcome;
    pub use crate::chat::{SnapshotBuilder as Builder, SnapshotError as ImageError, SnapshotRow as Row};
}

pub mod marks {
    pub use crate::chat::read_markers::{ReadMarkers as Marks, mentioned_names as names};
}

pub mod recent {
    pub use crate::chat::recent::{RecentMessage as Said, RecentMessages as Recent};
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
