//! Snapshot records for the tables that were added in feature level 6 and later.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::super::accounts::{FormerKey, Issuer};
use super::super::alerts::{Alert, AlertId, Details, Displacements, GroupDetails};
use super::super::command::KeyId;
use super::super::destinations::{DeliveryState, Destination};
use super::super::files::{FileRecord, FileStage, Receiver};
use super::super::grants::{Grant, waiting_name};
use super::super::health_alerts::HealthAlert;
use super::super::homes::{Lease, Outcomes, Transaction};
use super::super::inbox::{Audience, Reference};
use super::super::monitors::{Monitor, MonitorDetails, MonitorId};
use super::super::notification_settings::EscalationPolicy;
use super::super::recent::RecentMessage;
use super::super::reminders::Creator;
use super::super::retention::RetentionState;
use super::super::shares::{Entry, Owner};
use super::super::state::{LastBackup, MemberAudit, State};
use super::super::time_resets::TimeReset;
use super::super::versions::{Forgotten, Slot, Tenure, Version};
use super::threads::ThreadRecord;
use super::unread::UnreadRecord;
use super::{SnapshotError, chunks};
use crate::config::Capacity;
use crate::limits;
use crate::model::{DestinationId, FileLimits, NotificationLevel, RoomOrdering};
use crate::types::{AccountId, FeatureLevel, FileId, Lamport, LogIndex, Position, RoomId, Seq, ServerId, SessionId};

/// A batch of table entries in a checkpoint. Its contents are not part of the library's API.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Records(Vec<Record>);

/// The order of variants and fields is part of the checkpoint format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
enum Record {
    Grant(KeyId, Grant),
    AccountOwner(AccountId, Owner),
    RoomOwner(RoomId, Owner),
    SessionOwner(SessionId, Owner),
    IdempotencyKeyOwner(Owner, u32),
    UnconfirmedName(AccountId, RoomId),
    FormerName((AccountId, Arc<str>), Entry<RoomId>),
    Editable(Lamport, RecentMessage),
    Deleted((RoomId, Seq), Entry<Option<Slot>>),
    Edited((RoomId, Seq), Entry<Position>),
    Version((RoomId, Seq), Entry<Version>),
    Tenure(Arc<str>, Entry<Tenure>),
    ReminderCreator((RoomId, Seq), Creator),
    VacatedName(Arc<str>, Entry<()>),
    FormerKey(KeyId, Entry<FormerKey>),
    Renamed(RoomId, LogIndex),
    ContestedName(AccountId, Arc<str>),
    Alert(AlertId, Box<Alert>),
    AlertOverflow(u64),
    KeyVersion((RoomId, Slot), Entry<u64>),
    InboxItem(Audience, Lamport, Entry<Reference>),
    TopicSeed(u64),
    NotificationLevel(AccountId, RoomId, NotificationLevel),
    /// A policy with one step, and without a repeat.
    Escalation(RoomId, (u64, Vec<AccountId>)),
    LastBackup(LogIndex, u64),
    MemberAudit(MemberAudit),
    FileLimits(FileLimits),
    File(FileId, Box<FileRecord>),
    Ordering(RoomOrdering),
    Home(RoomId, ServerId),
    Lease(ServerId, Lease),
    Transaction(Box<Transaction>),
    TransactionOutcomes(Outcomes),
    Pin((RoomId, Seq), Entry<()>),
    TimeReset(TimeReset),
    AbortTime(u64),
    Retention(RetentionState),
    UploadReceiver(FileId, Receiver),
    Issuer(KeyId, Issuer),
    RoomNames(RoomId, Vec<Arc<str>>),
    AlertSource(AlertId, LogIndex, Option<KeyId>),
    DisplacedAlerts(Displacements),
    DeletedNumbers(RoomId, Vec<Seq>),
    ForgottenVersions(RoomId, Forgotten),
    FollowedVersion((RoomId, Seq), Version),
    Unread(UnreadRecord),
    AlertDetails(AlertId, Box<(Details, GroupDetails)>),
    EscalationSteps(RoomId, EscalationPolicy),
    OnCall(RoomId, Vec<AccountId>),
    Monitor(MonitorId, Box<Monitor>),
    TitleMention((RoomId, Seq), Entry<()>),
    LateMention(AccountId, RoomId, Seq),
    LateMentionOfEveryone((RoomId, Seq), Entry<Option<AccountId>>),
    LateMentionsRead((RoomId, AccountId), LogIndex),
    ResolvedNotifications((RoomId, Seq), Entry<Vec<Seq>>),
    Delivery(DeliveryState),
    Destination(DestinationId, Box<Destination>),
    Thread(ThreadRecord),
    FullName(AccountId, Arc<str>),
    DetailedMonitor(MonitorId, Box<(Monitor, MonitorDetails)>),
    HealthAlert(String, Box<HealthAlert>),
}

impl Records {
    pub(super) fn of(state: &State) -> impl Iterator<Item = Records> {
        fn each<K, V>(table: impl Iterator<Item = (K, V)>, record: fn(K, V) -> Record) -> impl Iterator<Item = Record> {
            table.map(move |(key, value)| record(key, value))
        }
        let (settings, late) = (&state.notification_settings, &state.read_markers.late_mentions);
        let (backup, homes) = (state.last_backup, &state.homes);
        let outcomes = Some(homes.transactions.outcomes.clone()).filter(|it| *it != Outcomes::default());
        let creators = state.reminders.creators.iter().map(|(message, creator)| (*message, *creator));
        let records = each(state.accounts.grants.iter(), Record::Grant)
            .chain(each(state.accounts.owners.iter(), Record::AccountOwner))
            .chain(each(state.rooms.owners.iter(), Record::RoomOwner))
            .chain(each(state.sessions.owners.iter(), Record::SessionOwner))
            .chain(each(state.idempotency_keys.owners(), Record::IdempotencyKeyOwner))
            .chain(each(state.rooms.private.unconfirmed.iter().copied(), Record::UnconfirmedName))
            .chain(each(state.rooms.private.former.iter(), Record::FormerName))
            .chain(each(state.editable.iter(), Record::Editable))
            .chain(each(state.deleted.table().iter(), Record::Deleted))
            .chain(state.deleted.numbers.by_room().flat_map(|(room, numbers)| {
                chunks(numbers, limits::SNAPSHOT_DELETIONS_MAX).map(move |it| Record::DeletedNumbers(room, it))
            }))
            .chain(state.versions.forgotten.iter().map(|(room, it)| Record::ForgottenVersions(*room, *it)))
            .chain(each(state.versions.followed(), Record::FollowedVersion))
            .chain(each(state.edited.iter(), Record::Edited))
            .chain(each(state.versions.table().iter(), Record::Version))
            .chain(each(state.versions.tenures.iter(), Record::Tenure))
            .chain(each(creators, Record::ReminderCreator))
            .chain(each(state.rooms.private.vacated.iter(), Record::VacatedName))
            .chain(each(state.accounts.former_keys.iter(), Record::FormerKey))
            .chain(state.rooms.renamed.iter().map(|(room, index)| Record::Renamed(*room, *index)))
            .chain(each(state.rooms.private.contested.iter().cloned(), Record::ContestedName))
            .chain(state.alerts.overflow_ms.map(Record::AlertOverflow))
            .chain(Some(state.alerts.displaced).filter(|it| it.count > 0).map(Record::DisplacedAlerts))
            .chain((backup.index > LogIndex(0)).then_some(Record::LastBackup(backup.index, backup.time_ms)))
            .chain(each(state.alerts.key_versions.iter(), Record::KeyVersion))
            .chain(state.inbox.all().map(|(audience, id, entry)| Record::InboxItem(audience, id, entry)))
            .chain(Some(state.inbox.topic_seed).filter(|seed| *seed != 0).map(Record::TopicSeed))
            .chain(settings.all_levels().map(|(account, room, level)| Record::NotificationLevel(account, room, level)))
            .chain(settings.escalations.iter().map(|(room, policy)| match (&policy.steps[..], policy.repeat_ms) {
                ([step], None) => Record::Escalation(*room, step.clone()),
                _ => Record::EscalationSteps(*room, policy.clone()),
            }));
        // A single chain would exceed the compiler's limit for nested types.
        let later = settings
            .on_call
            .iter()
            .map(|(room, accounts)| Record::OnCall(*room, accounts.clone()))
            .chain(each(state.inbox.title_mentions.iter(), Record::TitleMention))
            .chain(each(state.inbox.resolved.iter(), Record::ResolvedNotifications))
            .chain(late.by_name.iter().map(|&(account, room, seq)| Record::LateMention(account, room, seq)))
            .chain(each(late.of_everyone.iter(), Record::LateMentionOfEveryone))
            .chain(late.last_read.iter().map(|(reader, index)| Record::LateMentionsRead(*reader, *index)))
            .chain((state.member_audit.audited > LogIndex(0)).then(|| Record::MemberAudit(state.member_audit.clone())))
            .chain(Some(state.files.limits()).filter(|it| *it != FileLimits::default()).map(Record::FileLimits))
            .chain(state.files.after(FileId(0)).map(|(id, record)| Record::File(id, record.clone().into())))
            .chain(state.files.receivers().iter().map(|(id, receiver)| Record::UploadReceiver(*id, *receiver)))
            .chain(homes.is_on().then_some(Record::Ordering(homes.ordering())))
            .chain(state.time_resets.all().map(Record::TimeReset))
            .chain(homes.transactions.last_abort_ms.map(Record::AbortTime))
            .chain(UnreadRecord::all(state).map(Record::Unread))
            .chain(each(homes.all(), Record::Home))
            .chain(each(homes.leases(), Record::Lease))
            .chain(homes.transactions.all().map(|transaction| Record::Transaction(transaction.clone().into())))
            .chain(outcomes.map(Record::TransactionOutcomes))
            .chain(Some(state.retention.clone()).filter(|it| *it != RetentionState::default()).map(Record::Retention))
            .chain(state.accounts.issuers.iter().map(|(code, issuer)| Record::Issuer(*code, *issuer)))
            .chain(state.rooms.former_names.iter().map(|(room, names)| Record::RoomNames(*room, names.clone())))
            .chain(
                Some(state.destinations.shared.clone())
                    .filter(|it| *it != DeliveryState::default())
                    .map(Record::Delivery),
            )
            .chain(each(state.pins.iter(), Record::Pin))
            .chain(ThreadRecord::small(state).map(Record::Thread))
            .chain(state.full_names.iter().map(|(account, name)| Record::FullName(*account, name.clone())));
        // An alert, a monitor, a destination or a thread can be much larger than the other records, so each has its own row.
        let alerts = state.alerts.all().map(|(id, alert)| {
            let source = (alert.index > LogIndex(0)).then_some(Record::AlertSource(id, alert.index, alert.author));
            let mut alert = Alert { index: LogIndex(0), author: None, ..alert.clone() };
            let details = Some(alert.take_details()).filter(|details| *details != Default::default());
            let details = details.map(|details| Record::AlertDetails(id, details.into()));
            [Record::Alert(id, alert.into())].into_iter().chain(source).chain(details).collect()
        });
        let monitors = state.monitors.all().map(|(id, monitor)| {
            let mut monitor = monitor.clone();
            vec![match std::mem::take(&mut monitor.details) {
                details if details == MonitorDetails::default() => Record::Monitor(id.clone(), monitor.into()),
                details => Record::DetailedMonitor(id.clone(), (monitor, details).into()),
            }]
        });
        let destinations = state.destinations.all().map(|(id, it)| vec![Record::Destination(id, it.clone().into())]);
        let threads = ThreadRecord::large(state).map(|it| vec![Record::Thread(it)]);
        let problems =
            state.health_alerts.all().map(|(key, it)| vec![Record::HealthAlert(key.into(), it.clone().into())]);
        let rows = chunks(records.chain(later).take_while(|_| state.is_hardened()), limits::SNAPSHOT_RECORDS_MAX);
        rows.chain(alerts).chain(monitors).chain(destinations).chain(threads).chain(problems).map(Records)
    }

    /// Adds the records to a state in which all other rows have been restored.
    pub(super) fn restore(self, state: &mut State) -> Result<(), SnapshotError> {
        if !state.is_hardened() || !(1..=limits::SNAPSHOT_RECORDS_MAX).contains(&self.0.len()) {
            return Err(SnapshotError::Bounds("feature level 6 records per row"));
        }
        let restored = self.0.into_iter().try_for_each(|record| record.restore(state));
        restored.ok_or(SnapshotError::Contradiction("record exceeds a limit or refers to a missing entry"))
    }
}

impl Record {
    /// Returns `None` if the record is invalid.
    fn restore(self, state: &mut State) -> Option<()> {
        let exists = |(room, seq)| state.rooms.get(room).is_some_and(|room| seq <= room.seq);
        let is_room_name = |name: &Arc<str>| name.len() <= limits::ROOM_NAME_BYTES_MAX;
        match self {
            Record::Grant(id, grant) => {
                let issued = &state.accounts.key(&id)?.reach;
                let is_valid = (grant.scope.scope, grant.scope.rooms.len()) == (issued.scope, issued.rooms.len());
                (is_valid
                    && grant.scope.rooms.iter().all(|room| is_room_name(&waiting_name(room).unwrap_or(room).into())))
                .then(|| state.accounts.grants.insert(id, grant))
            }
            Record::AccountOwner(id, owner) => {
                state.accounts.get(id).is_some().then(|| state.accounts.owners.charge(id, owner))
            }
            Record::RoomOwner(id, owner) => state.rooms.get(id).is_some().then(|| state.rooms.owners.charge(id, owner)),
            Record::SessionOwner(id, owner) => {
                state.sessions.get(id).is_some().then(|| state.sessions.owners.charge(id, owner))
            }
            Record::IdempotencyKeyOwner(owner, count) => state.idempotency_keys.charge(owner, count).then_some(()),
            Record::UnconfirmedName(account, room) => {
                state.rooms.get(room)?.group.as_ref()?.role(account)?;
                state.rooms.private.unconfirmed.insert((account, room)).then_some(())
            }
            Record::FormerName(name, entry) => is_room_name(&name.1)
                .then(|| state.rooms.private.former.insert_evicting(name, entry, limits::FORMER_NAMES_MAX)),
            Record::Editable(lamport, message) => {
                (message.time_ms <= state.clock.time_ms).then(|| state.editable.push(lamport, message))
            }
            Record::Deleted(message, entry) => (exists(message)
                && (state.recalls() || state.deleted.table().len() < limits::DELETED_MAX))
                .then(|| state.deleted.insert(message, entry)),
            Record::DeletedNumbers(room, numbers) => (state.recalls()
                && numbers.iter().all(|seq| exists((room, *seq))))
            .then(|| numbers.into_iter().for_each(|seq| state.deleted.numbers.add(room, seq))),
            Record::ForgottenVersions(room, forgotten) => {
                let is_valid = state.recalls() && exists((room, forgotten.evicted.max(forgotten.compacted)));
                (is_valid && state.versions.forgotten.insert(room, forgotten).is_none()).then_some(())
            }
            Record::FollowedVersion(message, version) => {
                (state.recalls() && exists(message)).then(|| state.versions.insert_followed(message, version))
            }
            Record::Edited(message, entry) => {
                exists(message).then(|| state.edited.insert_evicting(message, entry, limits::EDITED_MAX))
            }
            Record::Pin(message, entry) => {
                let fits = state.pins.len() < Capacity::Pins.ceiling()
                    && state.pinned(message.0).count() < Capacity::PinsPerRoom.ceiling();
                (exists(message) && fits).then(|| state.pins.insert(message, entry))
            }
            Record::Version(message, entry) => exists(message).then(|| state.versions.insert(message, entry)),
            Record::Tenure(name, entry) => (name.len() <= limits::NAME_BYTES_MAX)
                .then(|| state.versions.tenures.insert_evicting(name, entry, limits::AUTHOR_NAMES_MAX)),
            Record::VacatedName(name, entry) => is_room_name(&name)
                .then(|| state.rooms.private.vacated.insert_evicting(name, entry, limits::VACATED_NAMES_MAX)),
            Record::FormerKey(key, entry) => state
                .accounts
                .key(&key)
                .is_none()
                .then(|| state.accounts.former_keys.insert_evicting(key, entry, limits::REVOKED_KEYS_MAX)),
            Record::Renamed(room, index) => {
                (state.rooms.get(room).is_some() && state.rooms.renamed.insert(room, index).is_none()).then_some(())
            }
            Record::ContestedName(account, name) => {
                state.rooms.private.rooms(account, &name, true).next()?;
                state.rooms.private.contested.insert((account, name)).then_some(())
            }
            Record::Alert(id, alert) => {
                // A due escalation without a policy would never be proposed.
                let can_escalate =
                    alert.escalate_at.is_none() || state.notification_settings.escalation(id.0).is_some();
                let fits = alert.closed_at().is_some() || state.alerts.open_count() < limits::LISTED_ALERTS_MAX;
                (exists((id.0, alert.seq)) && alert.is_valid() && can_escalate && fits)
                    .then(|| state.alerts.insert(id, *alert))
            }
            Record::AlertSource(id, index, author) => {
                (index <= state.applied && state.alerts.set_source(id, index, author)).then_some(())
            }
            Record::DisplacedAlerts(displaced) => {
                (std::mem::replace(&mut state.alerts.displaced, displaced).count == 0).then_some(())
            }
            Record::AlertOverflow(time_ms) => state.alerts.overflow_ms.replace(time_ms).is_none().then_some(()),
            Record::LastBackup(index, time_ms) => (state.last_backup.index < index && index < state.applied)
                .then(|| state.last_backup = LastBackup { index, time_ms }),
            Record::KeyVersion(key, entry) => {
                state.alerts.key_versions.insert_evicting(key, entry, limits::KEY_VERSIONS_MAX);
                Some(())
            }
            Record::InboxItem(audience, id, entry) => {
                (id <= state.clock.lamport).then(|| _ = state.inbox.add(audience, id, entry))
            }
            Record::MemberAudit(audit) => (audit.is_valid(state.applied) && state.member_audit.audited == LogIndex(0))
                .then(|| state.member_audit = audit),
            Record::FileLimits(limits) => {
                (std::mem::replace(&mut state.files.limits, limits) == FileLimits::default()).then_some(())
            }
            Record::File(id, record) => restore_file(state, id, *record),
            Record::UploadReceiver(id, receiver) => state.files.bind(id, receiver).then_some(()),
            Record::Ordering(ordering) => {
                (ordering != state.homes.ordering() && !state.homes.is_on()).then(|| state.homes.set_ordering(ordering))
            }
            Record::Home(room, home) => {
                let room = state.rooms.get(room).filter(|room| state.homes.home(room.id).is_none())?;
                state.homes.set_home(room, Some(home));
                Some(())
            }
            Record::Lease(server, lease) => {
                (lease.epoch <= state.applied && state.homes.add_lease(server, lease)).then_some(())
            }
            Record::Transaction(transaction) => {
                // The participants are the leaseholders, the coordinator and the new home.
                let fits = transaction.id <= state.applied && transaction.awaited.len() <= limits::SERVERS_MAX + 2;
                (fits && state.homes.transactions.begin(*transaction)).then_some(())
            }
            Record::TransactionOutcomes(outcomes) => {
                (std::mem::replace(&mut state.homes.transactions.outcomes, outcomes) == Outcomes::default())
                    .then_some(())
            }
            Record::TimeReset(reset) => (state.level >= FeatureLevel::TIME_RESET
                && reset.from.lamport <= state.clock.lamport)
                .then(|| state.time_resets.add(reset)),
            Record::AbortTime(time_ms) => {
                state.homes.transactions.last_abort_ms.replace(time_ms).is_none().then_some(())
            }
            Record::Retention(retention) => (state.level >= FeatureLevel::TIMED_RETENTION
                && retention.is_valid(state.applied, state.clock.age_ms)
                && state.retention == RetentionState::default())
            .then(|| state.retention = retention),
            Record::Issuer(code, issuer) => (state.accounts.has_invitation(&code)
                && state.accounts.issuers.insert(code, issuer).is_none())
            .then_some(()),
            Record::RoomNames(room, names) => {
                let fits = names.len() <= limits::FORMER_NAMES_PER_ROOM && names.iter().all(is_room_name);
                (fits && exists((room, Seq(0))) && state.rooms.former_names.insert(room, names).is_none()).then_some(())
            }
            Record::Unread(record) => record.restore(state),
            Record::Thread(record) => record.restore(state),
            Record::FullName(account, name) => {
                let is_valid =
                    state.level >= FeatureLevel::THREADS && (1..=limits::FULL_NAME_BYTES_MAX).contains(&name.len());
                (is_valid && state.full_names.insert(state.accounts.get(account)?.id, name).is_none()).then_some(())
            }
            Record::TopicSeed(seed) => (std::mem::replace(&mut state.inbox.topic_seed, seed) == 0).then_some(()),
            Record::NotificationLevel(account, room, level) => {
                let fits = state.notification_settings.level_count() < Capacity::NotificationLevels.ceiling();
                (fits && exists((room, Seq(0))) && state.accounts.get(account).is_some())
                    .then(|| state.notification_settings.set_level(account, room, Some(level)))
            }
            Record::Escalation(room, step) => {
                Record::EscalationSteps(room, EscalationPolicy { steps: vec![step], repeat_ms: None }).restore(state)
            }
            Record::EscalationSteps(room, policy) => (exists((room, Seq(0))) && policy.is_valid())
                .then(|| drop(state.notification_settings.escalations.insert(room, policy))),
            Record::OnCall(room, accounts) => (exists((room, Seq(0)))
                && accounts.len() <= limits::ESCALATION_USERS_MAX)
                .then(|| state.notification_settings.set_on_call(room, accounts)),
            Record::AlertDetails(id, details) => state.alerts.set_details(id, *details),
            Record::Monitor(id, monitor) => {
                let fits = state.monitors.len() < limits::MONITORS_MAX && id.1.len() <= limits::MONITOR_NAME_BYTES_MAX;
                (fits && exists((id.0, Seq(0))) && monitor.is_valid()).then(|| state.monitors.insert(id, *monitor))
            }
            Record::DetailedMonitor(id, parts) => {
                let (mut monitor, details) = Some(*parts).filter(|_| state.level >= FeatureLevel::SCHEDULES)?;
                monitor.details = details;
                Record::Monitor(id, monitor.into()).restore(state)
            }
            Record::Delivery(shared) => (state.level >= FeatureLevel::DELIVERY
                && shared.key.as_ref().is_none_or(|key| key.is_valid()))
            .then(|| state.destinations.shared = shared),
            Record::Destination(id, destination) => {
                let (table, account) = (&state.destinations, state.accounts.get(destination.account)?.id);
                let fits = table.len() < limits::DESTINATIONS_MAX
                    && table.of(account).count() < limits::DESTINATIONS_PER_ACCOUNT_MAX
                    && destination
                        .key
                        .is_none_or(|key| state.accounts.key(&key).is_some_and(|it| it.account == account));
                (fits && id <= table.shared.last_id && destination.is_valid())
                    .then(|| state.destinations.insert(id, *destination))
            }
            Record::HealthAlert(key, alert) => {
                let is_new = state.level >= FeatureLevel::HEALTH_ALERTS && state.health_alerts.get(&key).is_none();
                (is_new && state.health_alerts.insert(&key, *alert, state.clock.age_ms)).then_some(())
            }
            Record::TitleMention(message, entry) => {
                state.inbox.title_mentions.insert_evicting(message, entry, limits::TITLE_MENTIONS_MAX);
                Some(())
            }
            Record::LateMention(account, room, seq) => {
                let is_mention = state.read_markers.mentions_in(account, room).any(|other| other == seq);
                (is_mention && state.read_markers.late_mentions.by_name.insert((account, room, seq))).then_some(())
            }
            Record::LateMentionOfEveryone(message, entry) => {
                state.read_markers.late_mentions.add_for_everyone(message, entry);
                Some(())
            }
            Record::LateMentionsRead(reader, index) => {
                state.read_markers.late_mentions.last_read.insert(reader, index).is_none().then_some(())
            }
            Record::ResolvedNotifications(resolution, entry) => (entry.value.len() <= limits::ALERT_NOTIFICATIONS_MAX)
                .then(|| state.inbox.add_resolved(resolution, entry)),
            Record::ReminderCreator(message, creator) => {
                let is_set = state.reminders.all().any(|(_, room, seq, _)| (room, seq) == message);
                (is_set && state.reminders.creators.insert(message, creator).is_none()).then_some(())
            }
        }
    }
}

fn restore_file(state: &mut State, id: FileId, record: FileRecord) -> Option<()> {
    let (files, room) = (&state.files, state.rooms.get(record.room));
    let fits = match &record.stage {
        FileStage::Uploading(upload) => {
            room.is_some()
                && state.sessions.get(upload.session).is_some_and(|session| session.key == upload.key)
                && upload.active_ms <= state.clock.age_ms
                && upload.lost_at <= state.applied
                && files.uploads().count() < limits::FILE_UPLOADS_MAX
        }
        FileStage::Posted(post) => {
            room.is_none_or(|room| post.seq <= room.seq)
                && post.age_ms <= state.clock.age_ms
                && post.index <= state.applied
        }
    };
    let is_next = (1..=state.clock.lamport.0).contains(&id.0) && files.after(id.previous()).next().is_none();
    let has_space = files.len() < limits::FILES_CEILING && files.bytes().checked_add(record.size()).is_some();
    (state.level >= FeatureLevel::FILES && fits && is_next && has_space && record.is_valid())
        .then(|| state.files.restore(id, record))
}
