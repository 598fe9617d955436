//! Tells clients when the open alerts or their inbox may have changed.
//!
//! A request with `watch` registers its connection for one [`Response::Changed`], after which the client asks again. A
//! slow client therefore needs no queue, and every response is authorized anew.

use std::collections::{BTreeMap, BTreeSet};

use super::context::Context;
use super::view::View;
use crate::chat::command::{Command, LeaderCommand, ServerCommand, Stamp};
use crate::chat::delivery::DeliveryCommand;
use crate::chat::unread::inbox::Audience;
use crate::chat::{EventLocation, Room};
use crate::model::{Amendment, Operation, PersonalChange, Privacy, Response, SequencedOperation, Watched};
use crate::types::{AccountId, ConnId, LogIndex, RoomId};

/// The connections that watch one thing, and the changes that they have not been told about.
#[derive(Clone, Debug, Default)]
pub(super) struct WatchList {
    accounts: BTreeMap<ConnId, Option<AccountId>>,
    by_account: BTreeSet<(Option<AccountId>, ConnId)>,
    changed_accounts: BTreeSet<AccountId>,
    /// Rooms with a change for all of their readers.
    changed_rooms: BTreeSet<RoomId>,
    is_all_changed: bool,
}

impl WatchList {
    fn add(&mut self, conn: ConnId, account: Option<AccountId>) {
        self.remove(conn);
        self.accounts.insert(conn, account);
        self.by_account.insert((account, conn));
    }

    fn remove(&mut self, conn: ConnId) {
        if let Some(account) = self.accounts.remove(&conn) {
            self.by_account.remove(&(account, conn));
        }
    }

    fn is_empty(&self) -> bool {
        self.accounts.is_empty()
    }

    /// Removes and returns the connections that the changes concern.
    fn take_affected<'a>(&mut self, room: impl Fn(RoomId) -> Option<&'a Room>) -> Vec<ConnId> {
        let mut accounts = std::mem::take(&mut self.changed_accounts);
        let mut is_all = std::mem::take(&mut self.is_all_changed);
        for room in std::mem::take(&mut self.changed_rooms).into_iter().filter_map(room) {
            is_all |= room.privacy() == Privacy::Everybody;
            accounts.extend(room.private_members());
        }
        let of_account =
            |account| self.by_account.range((Some(account), ConnId(0))..=(Some(account), ConnId(u64::MAX)));
        let affected: Vec<ConnId> = if is_all {
            self.accounts.keys().copied().collect()
        } else {
            accounts.into_iter().flat_map(of_account).map(|(_, conn)| *conn).collect()
        };
        affected.iter().for_each(|conn| self.remove(*conn));
        affected
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Watchers {
    alerts: WatchList,
    inbox: WatchList,
    /// The number of displaced alerts and the trim point. Both change alerts without an event in their rooms.
    removals: (u64, LogIndex),
}

impl Watchers {
    fn list(&mut self, watched: Watched) -> &mut WatchList {
        match watched {
            Watched::Alerts => &mut self.alerts,
            Watched::Inbox => &mut self.inbox,
        }
    }

    pub fn forget(&mut self, conn: ConnId) {
        self.alerts.remove(conn);
        self.inbox.remove(conn);
    }

    /// Makes all watchers ask again, because permissions or the whole state have changed.
    pub fn invalidate(&mut self) {
        self.alerts.is_all_changed = true;
        self.inbox.is_all_changed = true;
    }

    pub fn watch(&mut self, cx: &mut Context<'_>, conn: ConnId, watched: Watched) {
        let account = cx.account_on(conn);
        self.list(watched).add(conn, account);
        cx.watch_key(conn);
    }

    /// Records what an applied event has changed for the watchers. Returns whether it has entered an inbox, so
    /// that a watcher may be about to ask for its text.
    pub fn record_change(
        &mut self,
        view: &View,
        command: &Command<'_>,
        stamp: &Stamp,
        location: EventLocation,
    ) -> bool {
        let room = location.0;
        if !self.alerts.is_empty() && may_change_alerts(command) {
            self.alerts.changed_rooms.insert(room);
        }
        if self.inbox.is_empty() {
            return false;
        }
        let seq = if let Some(Operation::Amend { seq, .. }) = command.operation().map(|operation| &operation.act) {
            *seq
        } else {
            location.2
        };
        let (inbox, mut is_added) = (&mut self.inbox, false);
        for audience in view.state.unread().inbox().added_by(stamp.lamport, room, seq) {
            is_added = true;
            match audience {
                Audience::Account(account) => inbox.changed_accounts.extend([account]),
                Audience::Readers => inbox.changed_rooms.extend([room]),
                Audience::Followers if view.state.unread().inbox().has_resolution(room, seq) => {
                    inbox.changed_rooms.extend([room])
                }
                Audience::Followers => inbox.changed_accounts.extend(view.state.unread().levels().followers(room)),
            }
        }
        is_added
    }

    /// Tells an account's inbox watchers if a command has marked its replies in threads as read, which its read marker does
    /// not show. `reply_count` is from before the command.
    pub fn record_read_replies(&mut self, view: &View, command: &Command<'_>, reply_count: usize) {
        if let Command::Server(ServerCommand::Seen { marks }) = command
            && view.state.read_markers().reply_count() < reply_count
        {
            self.inbox.changed_accounts.extend(marks.iter().map(|(account, ..)| *account));
        } else if let Some(SequencedOperation { head, act: Operation::Personal { change }, .. }) = command.operation()
            && let PersonalChange::ReadReplies { .. } = **change
        {
            self.inbox.changed_accounts.extend(view.state.access().authorship(head.session).account);
        }
    }

    /// Tells the watchers of alerts if a command has recorded who was paged.
    pub fn record_receipts(&mut self, command: &Command<'_>) {
        if let Command::Server(ServerCommand::Delivery(DeliveryCommand::Receipts(receipts))) = command {
            self.alerts.changed_rooms.extend(receipts.iter().map(|(receipt, _)| receipt.page.0.0));
        }
    }

    pub fn notify(&mut self, cx: &mut Context<'_>) {
        let removals = (cx.state.alerts().table().displaced.count, cx.state.trimmed());
        self.alerts.is_all_changed |= std::mem::replace(&mut self.removals, removals) != removals;
        for watched in [Watched::Alerts, Watched::Inbox] {
            for conn in self.list(watched).take_affected(|room| cx.state.room(room)) {
                cx.reply(conn, Response::Changed(watched));
            }
        }
    }
}

fn may_change_alerts(command: &Command<'_>) -> bool {
    match command.operation().map(|operation| operation.act.bare()) {
        Some(
            Operation::Notify { notice, .. } | Operation::Report { notice, .. } | Operation::PostFile { notice, .. },
        ) => !notice.key.is_empty() || notice.is_firing(),
        Some(Operation::Amend { amendment, .. }) => {
            !matches!(amendment, Amendment::Reaction(..) | Amendment::Pinned(_))
        }
        Some(Operation::ConfigureAlerts { .. }) => true,
        Some(_) => false,
        None => matches!(
            command.bare(),
            Command::Leader(
                LeaderCommand::Escalate { .. } | LeaderCommand::Notice(_) | LeaderCommand::ReleaseAlert { .. }
            )
        ),
    }
}
