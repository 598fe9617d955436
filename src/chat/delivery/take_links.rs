//! Decides what a take link may do. Nothing is stored per link: a server checks its signature, and the state says whether it
//! still works. The order of the fields is part of the log format and of the links.

use serde::{Deserialize, Serialize};

use super::calls::PageInputs;
use super::pages::PageId;
use super::{Destination, Destinations};
use crate::chat::access::Access;
use crate::chat::accounts::{Account, Principal};
use crate::chat::alerts::paging::Phase;
use crate::chat::alerts::table::Alert;
use crate::chat::authorization::{Permission, authorize};
use crate::limits;
use crate::model::{DestinationId, ErrorCode, TakeLinkKey, TokenScope};
use crate::types::{MessageRef, RoomId, Seq};

/// What a link names: one round of one alert, as it has paged one destination.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct TakeLink {
    pub destination: DestinationId,
    pub page: PageId,
}

/// The use of a link whose signature a server has checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct LinkedTake {
    pub link: TakeLink,
    /// The alert's latest message, which the event names.
    pub seq: Seq,
    pub snooze_ms: Option<u64>,
}

impl LinkedTake {
    pub(crate) fn message(&self) -> MessageRef {
        let ((room, _), _) = self.link.page;
        room.at(self.seq)
    }
}

/// The alert of a link that works, and the account as which it acts.
#[derive(Clone, Copy)]
pub(crate) struct LinkedAlert<'a> {
    pub account: &'a Account,
    pub alert: &'a Alert,
}

impl LinkedAlert<'_> {
    pub fn is_own(self) -> bool {
        self.alert.assignee_account() == Some(self.account.id)
    }

    /// Returns whether a use of the link would change the alert. A snooze can follow the account's own take, but nothing
    /// follows a snooze, so that a repeat changes nothing.
    pub fn accepts(self, snooze_ms: Option<u64>) -> bool {
        self.alert.is_unanswered() || (self.is_own() && snooze_ms.is_some() && self.alert.snoozed_until().is_none())
    }
}

impl Destinations {
    pub fn take_link_key(&self) -> Option<&TakeLinkKey> {
        self.take_link_key.as_ref()
    }

    /// Checks that a link is neither revoked nor expired. Its alert may have been taken.
    pub fn check_link<'a>(
        &self,
        PageInputs { access, alerts, .. }: PageInputs<'a>,
        TakeLink { destination, page: id @ (alert @ (room, _), _) }: TakeLink,
    ) -> Result<LinkedAlert<'a>, ErrorCode> {
        if access.rooms.get(room).is_none_or(|room| room.is_archived()) {
            return Err(ErrorCode::NoOpenAlert);
        }
        let destination = self.get(destination).filter(|it| may_take(access, it, room));
        let account = destination.and_then(|it| access.accounts.get(it.account)).ok_or(ErrorCode::TakeLinkRevoked)?;
        let (latest, page) = self.pages.of(alert).ok_or(ErrorCode::TakeLinkExpired)?;
        if page.details.closure.is_some() {
            return Err(ErrorCode::NoOpenAlert);
        }
        let called_ms = page.calls.last().map_or(0, |call| call.age_ms);
        let is_recent = access.env.clock.age_ms.saturating_sub(called_ms) < limits::TAKE_LINK_LIFETIME.as_ms();
        let is_current = latest == id && is_recent && matches!(page.phase, Phase::Unanswered | Phase::Taken);
        let alert = alerts.table().get(alert).filter(|it| is_current && it.state().is_some());
        Ok(LinkedAlert { account, alert: alert.ok_or(ErrorCode::TakeLinkExpired)? })
    }
}

/// Returns whether a destination gets links, and the key that added it may take the alerts of a room. Web Push needs no option,
/// because only its browser can decrypt it.
fn may_take(Access { env, accounts, rooms, .. }: Access<'_>, destination: &Destination, room: RoomId) -> bool {
    let (Some(account), Some(room)) = (accounts.get(destination.account), rooms.get(room)) else { return false };
    let of_login = TokenScope::default();
    let principal = match &destination.key {
        Some(key) => accounts.principal(key, env.clock.time_ms),
        None => Principal::Account(account, &of_login),
    };
    let permission =
        if rooms.health_room() == Some(room.id) { Permission::Administer } else { Permission::Write(room.into()) };
    (destination.details.can_take || destination.is_push())
        && principal.account_id() == Some(account.id)
        && authorize(env.auth, principal, permission).is_ok()
}
