//! The table of destinations. A destination is a cursor into its account's inbox, with the results of its deliveries.
//! From feature level 9 on, alerts bypass the cursor: each has a page, which calls destinations until they accept it.
//! The order of variants and fields is part of the log and checkpoint formats.

pub(crate) mod calls;
pub(crate) mod changes;
pub(super) mod coverage;
pub(crate) mod due_items;
mod missed;
pub(crate) mod pages;
pub(crate) mod receipts;
pub(crate) mod removed;
pub(crate) mod slots;
mod snapshot;
pub(crate) mod storm;
pub(crate) mod take_links;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use self::calls::PageInputs;
use self::coverage::Coverage;
use self::pages::Pages;
use self::receipts::{PageProgress, Receipt};
use self::removed::RemovedDestination;
use self::slots::SlotSet;
use self::storm::StormLimit;
use crate::chat::actor::KeyId;
use crate::chat::env::Env;
use crate::limits;
use crate::model::{Attempt, DestinationId, DestinationOptions, TakeLinkKey, Target, VapidKey};
use crate::types::{AccountId, FeatureLevel, Lamport, RoomId, ServerId};

/// A change that an account makes to its own destinations.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum DestinationChange {
    Add(Target, u8),
    Remove(DestinationId),
    Test(DestinationId),
    /// Like `Add`, but limited to the account's duty. Requires feature level 9.
    AddForDuty(Target, u8),
    /// Requires feature level 10, as does the next.
    AddWithOptions(Target, DestinationOptions),
    TestEmergency(DestinationId),
}

impl DestinationChange {
    pub(crate) fn level(&self) -> FeatureLevel {
        match self {
            _ if matches!(self.addition(), Some((Target::NtfyApp(_), _))) => FeatureLevel::TAKE_LINKS,
            DestinationChange::Add(..) | DestinationChange::Remove(_) | DestinationChange::Test(_) => {
                FeatureLevel::DELIVERY
            }
            DestinationChange::AddForDuty(..) => FeatureLevel::PAGING,
            DestinationChange::AddWithOptions(..) | DestinationChange::TestEmergency(_) => {
                FeatureLevel::PAGING_POLICIES
            }
        }
    }

    /// Returns the destination that it adds or changes.
    pub(crate) fn addition(&self) -> Option<(&Target, DestinationOptions)> {
        match self {
            DestinationChange::Add(target, priority) => Some((target, DestinationOptions::new(*priority, false))),
            DestinationChange::AddForDuty(target, priority) => Some((target, DestinationOptions::new(*priority, true))),
            DestinationChange::AddWithOptions(target, options) => Some((target, *options)),
            DestinationChange::Remove(_) | DestinationChange::Test(_) | DestinationChange::TestEmergency(_) => None,
        }
    }

    /// Returns the text of the audit entry, which leaves out the recipient. It must not change.
    pub(super) fn audit_text(&self) -> String {
        match self {
            DestinationChange::Add(target, _)
            | DestinationChange::AddForDuty(target, _)
            | DestinationChange::AddWithOptions(target, _) => match target {
                Target::Endpoint { name, .. } => format!("attached their inbox to the endpoint {name}"),
                Target::Push(push) => format!("turned on Web Push for \"{}\"", push.label),
                Target::NtfyApp(token) => {
                    format!("made the ntfy app with the token {} a destination", KeyId(*token).short())
                }
            },
            DestinationChange::Remove(id) => format!("removed their destination {id}"),
            DestinationChange::Test(id) | DestinationChange::TestEmergency(id) => {
                format!("tested their destination {id}")
            }
        }
    }
}

/// What a sending server records. Repeating a command changes nothing.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum DeliveryCommand {
    Progress(ServerId, Vec<(DestinationId, Progress)>),
    /// Makes this server the sender of these destinations.
    HandOver(ServerId, Vec<DestinationId>),
    /// Sets the VAPID key, unless there is one.
    Key(Arc<VapidKey>),
    /// The outage endpoint has accepted the health alerts up to this notice. Requires feature level 9.
    ProblemsReported(Lamport),
    /// Sets cursors back to where they were before a restore. Only a takeover writes it. Requires feature level 9.
    Rewind(Vec<(DestinationId, Lamport)>),
    /// Requires feature level 9.
    PageProgress(Vec<(DestinationId, PageProgress)>),
    /// Requires feature level 9.
    Receipts(Vec<(Receipt, SlotSet)>),
    /// The part of `PageProgress` that requires feature level 10.
    WarningStorms(Vec<(DestinationId, WarningStorm)>),
    /// A removed destination has no more pages to withdraw. Requires feature level 10.
    PagesWithdrawn(DestinationId),
    /// Sets the key for take links, unless there is one. Requires feature level 10.
    TakeLinkKey(TakeLinkKey),
}

/// How often a destination has been sent resolutions, and alerts below their threshold.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct WarningStorm(pub(crate) StormLimit);

impl DeliveryCommand {
    pub(crate) fn level(&self) -> FeatureLevel {
        match self {
            DeliveryCommand::Progress(..) | DeliveryCommand::HandOver(..) | DeliveryCommand::Key(_) => {
                FeatureLevel::DELIVERY
            }
            DeliveryCommand::ProblemsReported(_) => FeatureLevel::HEALTH_ALERTS,
            DeliveryCommand::Rewind(_) => FeatureLevel::TAKEOVER,
            DeliveryCommand::PageProgress(_) | DeliveryCommand::Receipts(_) => FeatureLevel::PAGING,
            DeliveryCommand::WarningStorms(_) | DeliveryCommand::PagesWithdrawn(_) => FeatureLevel::PAGING_POLICIES,
            DeliveryCommand::TakeLinkKey(_) => FeatureLevel::TAKE_LINKS,
        }
    }
}

/// How far a destination has come. Two servers may send at once, so any two values can be merged, in any order.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Progress {
    /// Every item up to this id was delivered, given up, or not due.
    pub cursor: Lamport,
    /// The latest test that was sent.
    pub tested: Lamport,
    /// The number of notifications that were given up.
    pub missed: u64,
    /// The highest id that the inbox has dropped before the cursor reached it, and that was counted as missed.
    pub dropped: Lamport,
    pub status: Status,
}

/// The result of the latest attempt. The higher value is the later one.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Status {
    /// Whether the push service has ended the subscription. Nothing is sent to it any more.
    pub is_expired: bool,
    pub attempts: u64,
    pub last: Option<Attempt>,
}

impl Progress {
    pub(crate) fn merge(&mut self, other: &Progress) {
        (self.cursor, self.tested) = (self.cursor.max(other.cursor), self.tested.max(other.tested));
        (self.missed, self.dropped) = (self.missed.max(other.missed), self.dropped.max(other.dropped));
        if other.status > self.status {
            self.status = other.status.clone();
        }
    }

    pub(crate) fn error(&self) -> Option<&str> {
        self.status.last.as_ref()?.error.as_deref()
    }

    pub(super) fn is_valid(&self) -> bool {
        self.error().is_none_or(|error| error.len() <= limits::DELIVERY_ERROR_BYTES_MAX)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Destination {
    pub account: AccountId,
    /// The key that added it, with which it ends. `None` for an endpoint whose login has logged out.
    pub key: Option<KeyId>,
    pub target: Target,
    /// The lowest priority that is sent.
    pub priority: u8,
    /// The Lamport time and the Unix time of the latest request for a test.
    pub test: (Lamport, u64),
    /// The server that sends instead of the leader, and the log age at which its lease ends.
    pub sender: Option<(ServerId, u64)>,
    pub progress: Progress,
    /// Empty below feature level 9. It has its own checkpoint record.
    #[serde(skip)]
    pub paging: DestinationPaging,
    /// Empty below feature level 10. It has its own checkpoint record.
    #[serde(skip)]
    pub details: DestinationDetails,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct DestinationDetails {
    pub gets_resolutions: bool,
    /// Whether the latest test is to ring like an emergency.
    pub tests_emergency: bool,
    /// The number of pages that were evicted before it had accepted them.
    pub lost_pages: u64,
    pub can_take: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct DestinationPaging {
    /// Its bit in the receipts of pages.
    pub slot: u16,
    /// It gets the calls after this id.
    pub since: Lamport,
    /// Whether it gets only personal calls, `@oncall` and the fallback of an escalation.
    pub is_for_duty: bool,
    pub progress: PageProgress,
}

impl Destination {
    pub fn is_push(&self) -> bool {
        matches!(self.target, Target::Push(_))
    }

    /// Returns the token whose streams are the destination, if it is the ntfy app.
    pub fn app_token(&self) -> Option<KeyId> {
        if let Target::NtfyApp(token) = self.target { Some(KeyId(token)) } else { None }
    }

    /// Returns the keys with which it ends.
    pub fn keys(&self) -> impl Iterator<Item = KeyId> {
        self.key.into_iter().chain(self.app_token())
    }

    fn options(&self) -> DestinationOptions {
        let DestinationDetails { gets_resolutions, can_take, .. } = self.details;
        DestinationOptions { priority: self.priority, is_for_duty: self.paging.is_for_duty, gets_resolutions, can_take }
    }

    /// Returns the number of notifications that it will never get.
    pub fn missed(&self) -> u64 {
        self.progress.missed.saturating_add(self.details.lost_pages)
    }

    /// Returns the lowest priority with which it pages its account as a mere reader, if it does.
    fn reader_priority(&self, env: &Env) -> Option<u8> {
        (env.has_paging() && !self.paging.is_for_duty).then_some(self.priority)
    }

    pub(super) fn is_valid(&self) -> bool {
        let fits = match &self.target {
            Target::Endpoint { name, recipient } => {
                name.len() <= limits::DESTINATION_NAME_BYTES_MAX && recipient.len() <= limits::RECIPIENT_BYTES_MAX
            }
            Target::Push(push) => {
                push.endpoint.0.len().max(push.base_url.len()) <= limits::PUSH_URL_BYTES_MAX
                    && push.p256dh.len().max(push.auth.0.len()) <= limits::RECIPIENT_BYTES_MAX
                    && push.label.len() <= limits::DESTINATION_NAME_BYTES_MAX
            }
            Target::NtfyApp(_) => true,
        };
        fits && (1..=5).contains(&self.priority) && self.progress.is_valid()
    }
}

/// What the table has besides its destinations.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct DeliveryState {
    pub last_id: DestinationId,
    pub key: Option<Arc<VapidKey>>,
    /// For each table of the inbox, the highest id that eviction or retention has removed while there were destinations.
    pub dropped: [Lamport; 3],
    /// The log age at which the last lease of a sender ends.
    pub leases_end_ms: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Destinations {
    table: BTreeMap<DestinationId, Destination>,
    by_account: BTreeSet<(AccountId, DestinationId)>,
    shared: DeliveryState,
    /// Empty below feature level 9, as are the following fields.
    by_slot: BTreeMap<u16, DestinationId>,
    pages: Pages,
    /// For each room, the earliest deadline of a page that was evicted.
    evicted_deadlines: BTreeMap<RoomId, u64>,
    /// The Lamport time and the Unix time of the latest notice about missed pages.
    last_missed: (Lamport, u64),
    coverage: Coverage,
    /// Empty below feature level 10, as is the next.
    removed: BTreeMap<DestinationId, RemovedDestination>,
    take_link_key: Option<TakeLinkKey>,
}

impl Destinations {
    pub fn len(&self) -> usize {
        self.table.len()
    }

    pub fn is_empty(&self) -> bool {
        self.table.is_empty()
    }

    pub fn get(&self, id: DestinationId) -> Option<&Destination> {
        self.table.get(&id)
    }

    pub(super) fn get_mut(&mut self, id: DestinationId) -> Option<&mut Destination> {
        self.table.get_mut(&id)
    }

    pub fn all(&self) -> impl Iterator<Item = (DestinationId, &Destination)> {
        self.starting_at(DestinationId(0))
    }

    pub(super) fn all_mut(&mut self) -> impl Iterator<Item = &mut Destination> {
        self.table.values_mut()
    }

    pub fn starting_at(&self, id: DestinationId) -> impl Iterator<Item = (DestinationId, &Destination)> {
        self.table.range(id..).map(|(id, destination)| (*id, destination))
    }

    pub fn of(&self, account: AccountId) -> impl Iterator<Item = (DestinationId, &Destination)> {
        let ids = self.by_account.range((account, DestinationId(0))..=(account, DestinationId(u64::MAX)));
        ids.filter_map(|(_, id)| Some((*id, self.table.get(id)?)))
    }

    pub(super) fn insert(&mut self, id: DestinationId, destination: Destination) {
        self.by_account.insert((destination.account, id));
        self.table.insert(id, destination);
    }

    pub(super) fn remove(&mut self, inputs: PageInputs<'_>, id: DestinationId) {
        let env = inputs.access.env;
        if let Some(destination) = self.table.remove(&id) {
            self.by_account.remove(&(destination.account, id));
            self.by_slot.remove(&destination.paging.slot);
            if let Some(priority) = destination.reader_priority(env) {
                self.coverage.lose_destination(env, destination.account, priority);
            }
            self.remember_open_pages(inputs, id, &destination);
        }
    }

    /// Keeps those of an account's destinations for which `keep` returns true.
    pub(super) fn retain(
        &mut self,
        inputs: PageInputs<'_>,
        account: AccountId,
        mut keep: impl FnMut(&mut Destination) -> bool,
    ) {
        for id in self.of(account).map(|(id, _)| id).collect::<Vec<_>>() {
            if !self.table.get_mut(&id).is_some_and(&mut keep) {
                self.remove(inputs, id);
            }
        }
    }

    pub(super) fn lease(&mut self, id: DestinationId, sender: ServerId, end_ms: u64) {
        if let Some(destination) = self.table.get_mut(&id) {
            (destination.sender, self.shared.leases_end_ms) = (Some((sender, end_ms)), end_ms);
        }
    }

    /// Records that a table of the inbox has lost the item with this id.
    pub(super) fn note_dropped(&mut self, (table, id): (usize, Lamport)) {
        if !self.is_empty() {
            self.shared.dropped[table] = self.shared.dropped[table].max(id);
        }
    }

    /// Returns the times that came from a wall clock.
    pub(super) fn times_mut(&mut self) -> impl Iterator<Item = &mut u64> {
        let of_destinations =
            self.table.values_mut().flat_map(|Destination { test, progress: Progress { status, .. }, .. }| {
                [&mut test.1].into_iter().chain(status.last.as_mut().map(|it| &mut it.time))
            });
        of_destinations.chain([&mut self.last_missed.1])
    }

    pub fn pages(&self) -> &Pages {
        &self.pages
    }

    pub fn last_missed(&self) -> (Lamport, u64) {
        self.last_missed
    }

    pub fn shared(&self) -> &DeliveryState {
        &self.shared
    }
}
