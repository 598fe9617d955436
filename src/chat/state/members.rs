//! Audits membership changes. The entries that make them belong to the consensus core, and the state skips them.

use serde::{Deserialize, Serialize};

use super::{EventLocations, State};
use crate::limits;
use crate::types::{LogIndex, ServerId};

/// What the state remembers about membership changes. The order of fields is part of the checkpoint format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct MemberAudit {
    /// The index of the last membership entry that was posted to the audit log.
    pub(crate) audited: LogIndex,
    /// The ids in the audited entries, most recently listed last. They tell a removed member from a mistyped id.
    pub(crate) known: Vec<ServerId>,
}

impl MemberAudit {
    pub(in crate::chat) fn is_valid(&self, applied: LogIndex) -> bool {
        LogIndex(0) < self.audited && self.audited < applied && self.known.len() <= limits::KNOWN_MEMBERS_MAX
    }
}

impl State {
    pub(crate) fn member_audit(&self) -> &MemberAudit {
        &self.member_audit
    }

    /// Posts the change of the membership entry at `entry` to the audit log, unless that was already done.
    pub(super) fn audit_members(&mut self, entry: LogIndex, members: &[ServerId], events: &mut EventLocations) {
        let MemberAudit { audited, known } = &mut self.member_audit;
        if entry <= *audited || entry >= self.applied {
            return;
        }
        *audited = entry;
        known.retain(|id| !members.contains(id));
        known.extend(members);
        known.drain(..known.len().saturating_sub(limits::KNOWN_MEMBERS_MAX));
        self.append_audit_entry(self.applied, events);
    }
}
