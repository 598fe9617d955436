//! Writes the privileged and destructive operations of sessions to the audit log. Every account command has its own entry.
//!
//! Administrators must learn nothing about a private room, whose history records these operations for its members. Only its
//! deletion is audited, without its name, because no history is left.

use super::State;
use crate::chat::alerts::announcements::Announcement;
use crate::chat::operation::OperationContext;
use crate::model::{AlertChange, Amendment, MonitorChange, Operation, Privacy, RoomChange, wrapper};
use crate::types::{FeatureLevel, RoomId};

/// The entry for an operation that is about to be applied. Afterwards, its room may have another name, or be gone.
pub(super) struct AuditEntry {
    room: RoomId,
    user: String,
    /// What the user does. `None` if only the end of the room would be audited.
    action: Option<String>,
}

impl AuditEntry {
    #[inline]
    pub fn prepare(state: &State, cx: &OperationContext<'_>) -> Option<AuditEntry> {
        match *cx.operation.act {
            Operation::Place { room, .. }
            | Operation::Change { room, .. }
            | Operation::SetEscalation { room, .. }
            | Operation::ConfigureAlerts { room, .. }
            | Operation::Amend { room, amendment: Amendment::Text(_) | Amendment::Deleted, .. } => {
                AuditEntry::for_room(state, cx, room)
            }
            // Any reader or writer may do these, and they destroy nothing.
            Operation::Post { .. }
            | Operation::Notify { .. }
            | Operation::Report { .. }
            | Operation::ReserveFile { .. }
            | Operation::PostFile { .. }
            | Operation::CancelFile { .. }
            | Operation::Ping { .. }
            | Operation::Amend { .. }
            | Operation::Create { .. }
            | Operation::Gather { .. }
            | Operation::Join { .. }
            | Operation::Leave { .. }
            | Operation::Topic { .. }
            | Operation::Rename { .. }
            | Operation::Close
            | Operation::SetNotificationLevel { .. }
            | Operation::Personal { .. }
            | wrapper!() => None,
        }
    }

    fn for_room(state: &State, cx: &OperationContext<'_>, id: RoomId) -> Option<AuditEntry> {
        let room = state.rooms.get(id).filter(|_| state.env.level >= FeatureLevel::ROOM_AUDIT)?;
        // A session in an open cluster can have another name than its account.
        let account = state.access().principal_of(cx.session).ok()?.account_id().and_then(|id| state.accounts.get(id));
        let user = account.map_or_else(|| format!("the guest {}", cx.operation.user), |it| it.name.shown.to_string());
        let action = (room.privacy() == Privacy::Everybody).then(|| describe(state, cx, &room.name.shown)).flatten();
        Some(AuditEntry { room: id, user, action })
    }

    /// Queues the entry if the operation has changed anything.
    pub fn write(self, state: &mut State, cx: &OperationContext<'_>) {
        let is_deleted = state.rooms.get(self.room).is_none();
        let action = match self.action {
            Some(action) if is_deleted || !cx.events.is_empty() => action,
            None if is_deleted => "deleted a private room".to_string(),
            _ => return,
        };
        state.alerts.audit(access!(state), Announcement::plain(format!("{} {action}", self.user)));
    }
}

/// Returns what an operation does to a public room, if that needs a moderator or is destructive.
fn describe(state: &State, cx: &OperationContext<'_>, name: &str) -> Option<String> {
    let operation = cx.operation.act;
    Some(match operation {
        Operation::Change { change, .. } => match change {
            RoomChange::Name(new) => format!("renamed the room {name} to {}", new.shown),
            RoomChange::Archived(true) => format!("archived the room {name}"),
            RoomChange::Archived(false) => format!("unarchived the room {name}"),
            RoomChange::Deleted => format!("deleted the room {name}"),
        },
        Operation::Place { person, standing: Some(role), .. } => {
            format!("set the role of {} in the room {name} to {}", person.shown, role.name())
        }
        Operation::Place { person, .. } => format!("removed the role of {} in the room {name}", person.shown),
        Operation::Amend { room, seq, amendment } => {
            let target = cx.operation.recall.and_then(|recall| recall.target.as_ref());
            state.messages.is_moderation(state.access(), cx.session, room.at(*seq), amendment, target).then_some(())?;
            let verb = if *amendment == Amendment::Deleted { "deleted" } else { "edited" };
            format!("{verb} the message {seq} in the room {name} as a moderator")
        }
        _ => {
            let removes_monitor = matches!(operation, Operation::ConfigureAlerts { change, .. }
                if matches!(**change, AlertChange::Monitor(_, MonitorChange::Remove)));
            (removes_monitor || operation.sets_alert_policy()).then_some(())?;
            format!("changed the room {name}: {}", operation.event_kind().text()?)
        }
    })
}
