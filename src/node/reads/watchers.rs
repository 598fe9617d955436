//! Tells clients when the open alerts, their inbox or their unread state may have changed.
//!
//! A request with `watch` registers its connection for one [`Response::Changed`], after which the client asks again. A
//! slow client therefore needs no queue, and every response is authorized anew.

use std::collections::{BTreeMap, BTreeSet};

use super::unread::{UnreadChanges, list_unread};
use crate::chat::command::{Change, Command, LeaderCommand, ServerCommand, Stamp};
use crate::chat::delivery::DeliveryCommand;
use crate::chat::operation::OperationView;
use crate::chat::unread::inbox::Audience;
use crate::chat::{EventLocation, Room};
use crate::model::{Amendment, Operation, PersonalChange, Privacy, Response, UnreadQuery, Watched};
use crate::node::{Context, View};
use crate::types::{AccountId, ConnId, Lamport, LogIndex, RoomId};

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
pub(in crate::node) struct Watchers {
    alerts: WatchList,
    inbox: WatchList,
    unread: WatchList,
    unread_changes: UnreadChanges,
    /// The number of displaced alerts and the trim point. Both change alerts without an event in their rooms.
    removals: (u64, LogIndex),
    /// The latest change of a page that the ntfy apps know of, or `None` if a destination has changed since.
    paged: Option<Lamport>,
}

impl Watchers {
    fn list(&mut self, watched: Watched) -> &mut WatchList {
        match watched {
            Watched::Alerts => &mut self.alerts,
            Watched::Inbox => &mut self.inbox,
            Watched::Unread => &mut self.unread,
        }
    }

    pub fn forget(&mut self, conn: ConnId) {
        self.alerts.remove(conn);
        self.inbox.remove(conn);
        self.unread.remove(conn);
    }

    /// Makes all watchers ask again, because permissions or the whole state have changed.
    pub fn invalidate(&mut self) {
        self.alerts.is_all_changed = true;
        self.inbox.is_all_changed = true;
        self.unread.is_all_changed = true;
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
        let seq = if let Some(Operation::Amend { seq, .. }) = command.act() { *seq } else { location.2 };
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
        } else if let Some(OperationView { head, act: Operation::Personal { change }, .. }) = command.view()
            && let PersonalChange::ReadReplies { .. } = **change
        {
            self.inbox.changed_accounts.extend(view.state.access().authorship(head.session).account);
        }
    }

    pub fn list_unread(&mut self, cx: &mut Context<'_>, (conn, id): (ConnId, u64), query: UnreadQuery, fresh: bool) {
        if list_unread(cx, &mut self.unread_changes, (conn, id), query, fresh) {
            self.watch(cx, conn, Watched::Unread);
        }
    }

    /// Makes the watchers get all their unread rooms, because the state was replaced.
    pub fn reset_unread(&mut self) {
        (self.unread_changes, self.unread.is_all_changed) = (UnreadChanges::default(), true);
    }

    /// Records whose unread state an applied command may have changed.
    #[inline]
    pub fn record_unread(&mut self, view: &View, command: &Command<'_>, events: &[EventLocation]) {
        if self.unread_changes.is_recording() {
            for (account, room) in unread_changes(view, command, events) {
                self.change_unread(account, room, view.state.applied());
            }
        }
    }

    /// Records that messages of a room have expired. A watcher may already have the cursor of the last entry.
    pub fn record_expiry(&mut self, view: &View, room: RoomId) {
        if self.unread_changes.is_recording() {
            self.change_unread(None, room, view.state.applied().next());
        }
    }

    fn change_unread(&mut self, account: Option<AccountId>, room: RoomId, index: LogIndex) {
        self.unread_changes.record(account, room, index);
        match account {
            Some(account) => self.unread.changed_accounts.insert(account),
            None => self.unread.changed_rooms.insert(room),
        };
    }

    /// Tells the watchers of alerts if a command has changed their paging without an event in their room.
    pub fn record_paging(&mut self, command: &Command<'_>) {
        match command {
            Command::Server(ServerCommand::Delivery(DeliveryCommand::Receipts(receipts))) => {
                self.alerts.changed_rooms.extend(receipts.iter().map(|(receipt, _)| receipt.page.0.0))
            }
            Command::Leader(LeaderCommand::EndTake { room, .. }) => self.alerts.changed_rooms.extend([*room]),
            Command::Account(it) if matches!(it.change, Change::Destination(_)) => self.paged = None,
            // Level 10 gives the existing takes an end.
            Command::Leader(LeaderCommand::Raise { .. }) => self.alerts.is_all_changed = true,
            _ => {}
        }
    }

    pub fn notify(&mut self, cx: &mut Context<'_>) {
        let removals = (cx.state.alerts().table().displaced.count, cx.state.trimmed());
        self.alerts.is_all_changed |= std::mem::replace(&mut self.removals, removals) != removals;
        // The app also gets the calls and tests that add no inbox item.
        let (destinations, paged) = (cx.state.destinations(), cx.state.destinations().pages().last_change());
        if self.paged.replace(paged) != Some(paged) && !self.inbox.is_empty() {
            let apps = destinations.all().filter(|(_, it)| it.app_token().is_some());
            self.inbox.changed_accounts.extend(apps.map(|(_, it)| it.account));
        }
        for watched in [Watched::Alerts, Watched::Inbox, Watched::Unread] {
            for conn in self.list(watched).take_affected(|room| cx.state.room(room)) {
                cx.reply(conn, Response::Changed(watched));
            }
        }
    }
}

/// Returns the rooms that a command may have changed for one account, or for all readers.
fn unread_changes(
    view: &View,
    command: &Command<'_>,
    events: &[EventLocation],
) -> impl Iterator<Item = (Option<AccountId>, RoomId)> {
    let markers = match command {
        Command::Server(ServerCommand::Seen { marks } | ServerCommand::SeenInTimeline { marks }) => &marks[..],
        _ => &[],
    };
    let own = command.view().and_then(|operation| {
        let room = match operation.act {
            Operation::Personal { change } => change.room()?,
            Operation::SetNotificationLevel { room, .. } => *room,
            _ => return None,
        };
        Some((Some(view.state.access().authorship(operation.head.session).account?), view.state.room(room)?.id))
    });
    let is_presence =
        matches!(command.act(), Some(Operation::Join { .. } | Operation::Leave { .. } | Operation::Close));
    let shared = events.iter().filter(move |_| !is_presence).map(|(room, ..)| (None, *room));
    markers.iter().map(|(account, room, _)| (Some(*account), *room)).chain(own).chain(shared)
}

fn may_change_alerts(command: &Command<'_>) -> bool {
    match command.act() {
        Some(
            Operation::Notify { notice, .. } | Operation::Report { notice, .. } | Operation::PostFile { notice, .. },
        ) => !notice.key.is_empty() || notice.is_firing(),
        Some(Operation::Amend { amendment, .. }) => {
            !matches!(amendment, Amendment::Reaction(..) | Amendment::Pinned(_))
        }
        Some(Operation::ConfigureAlerts { .. }) => true,
        Some(_) => false,
        None => {
            matches!(command.bare(), Command::Leader(LeaderCommand::Escalate { .. } | LeaderCommand::Notice(_)))
                || command.amended_alert().is_some()
        }
    }
}
