//! Snapshot records for the tables that were added in feature level 6 and later.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::chat::accounts::disabled_tokens::DisabledToken;
use crate::chat::accounts::grants::Grant;
use crate::chat::accounts::identities::{IdentityLink, LinkDetails};
use crate::chat::accounts::integrations::TeamToken;
use crate::chat::accounts::single_use_links::SingleUseLink;
use crate::chat::accounts::sponsors::{DeletedLink, Sponsor};
use crate::chat::accounts::{FormerKey, Issuer};
use crate::chat::actor::{KeyId, SecretHash};
use crate::chat::alerts::announcements::Announcement;
use crate::chat::alerts::arrivals::Arrivals;
use crate::chat::alerts::escalations::EscalationPolicy;
use crate::chat::alerts::group::GroupDetails;
use crate::chat::alerts::health::HealthAlert;
use crate::chat::alerts::monitors::{Monitor, MonitorDetails, MonitorId};
use crate::chat::alerts::paging_state::{AlertPaging, PagingDetails};
use crate::chat::alerts::rotations::Rotation;
use crate::chat::alerts::table::{Alert, AlertId, Details, Displacements};
use crate::chat::cluster::MemberAudit;
use crate::chat::cluster::retention::RetentionState;
use crate::chat::cluster::time_resets::TimeReset;
use crate::chat::delivery::coverage::{Loss, RoomCoverage};
use crate::chat::delivery::pages::{CallDetails, Page, PageDetails, PageId};
use crate::chat::delivery::removed::RemovedDestination;
use crate::chat::delivery::storm::StormLimit;
use crate::chat::delivery::{DeliveryState, Destination, DestinationDetails, DestinationPaging};
use crate::chat::env::{Entry, Owner};
use crate::chat::files::{FileRecord, Receiver};
use crate::chat::homes::{Lease, Outcomes, Transaction};
use crate::chat::messages::recent::RecentMessage;
use crate::chat::messages::reminders::Creator;
use crate::chat::messages::thread_lists::{LatestReply, ListedThread};
use crate::chat::messages::threads::{Choice, ThreadRole};
use crate::chat::messages::versions::{Forgotten, Tenure, Version};
use crate::chat::operation::ThreadSpan;
use crate::chat::unread::inbox::{Audience, Reference, Routing};
use crate::chat::unread::own_messages::Run;
use crate::chat::unread::thread_replies::ReplyKey;
use crate::chat::unread::unread_replies::{Reader, Reply};
use crate::model::{DestinationId, FileLimits, NotificationLevel, PagingPolicy, RoomOrdering, Slot, TakeLinkKey};
use crate::types::{AccountId, FileId, Lamport, LogIndex, MessageRef, Position, RoomId, Seq, ServerId, SessionId};

/// A batch of table entries in a checkpoint. Its contents are not part of the library's API.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Records(pub(in crate::chat) Vec<Record>);

/// The order of variants and fields is part of the checkpoint format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in crate::chat) enum Record {
    Grant(KeyId, Grant),
    AccountOwner(AccountId, Owner),
    RoomOwner(RoomId, Owner),
    SessionOwner(SessionId, Owner),
    IdempotencyKeyOwner(Owner, u32),
    UnconfirmedName(AccountId, RoomId),
    FormerName((AccountId, Arc<str>), Entry<RoomId>),
    Editable(Lamport, RecentMessage),
    Deleted(MessageRef, Entry<Option<Slot>>),
    Edited(MessageRef, Entry<Position>),
    Version(MessageRef, Entry<Version>),
    Tenure(Arc<str>, Entry<Tenure>),
    ReminderCreator(MessageRef, Creator),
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
    Pin(MessageRef, Entry<()>),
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
    FollowedVersion(MessageRef, Version),
    Unread(UnreadRecord),
    AlertDetails(AlertId, Box<(Details, GroupDetails)>),
    EscalationSteps(RoomId, EscalationPolicy),
    OnCall(RoomId, Vec<AccountId>),
    Monitor(MonitorId, Box<Monitor>),
    TitleMention(MessageRef, Entry<()>),
    LateMention(AccountId, RoomId, Seq),
    LateMentionOfEveryone(MessageRef, Entry<Option<AccountId>>),
    LateMentionsRead((RoomId, AccountId), LogIndex),
    ResolvedNotifications(MessageRef, Entry<Vec<Seq>>),
    Delivery(DeliveryState),
    Destination(DestinationId, Box<Destination>),
    Thread(ThreadRecord),
    FullName(AccountId, Arc<str>),
    DetailedMonitor(MonitorId, Box<(Monitor, MonitorDetails)>),
    HealthAlert(String, Box<HealthAlert>),
    AlertPaging(AlertId, AlertPaging),
    RoutedInboxItem(Audience, Lamport, Box<(Entry<Reference>, Routing)>),
    Paging(PagingRecord),
    ForwardedName(Arc<str>, RoomId),
    TeamToken(KeyId, TeamToken),
    FormerOwner(AccountId, AccountId),
    DisabledToken(KeyId, Entry<DisabledToken>),
    ResetLink(AccountId, SingleUseLink),
    Announcement((RoomId, Lamport), Announcement),
    Lineage(KeyId, u64),
    Identity(AccountId, IdentityLink),
    Pairing(AccountId, SingleUseLink),
    MonitorWithHosts(MonitorId, Box<(Monitor, MonitorDetails)>, Vec<Option<Arc<str>>>),
    FailedBackup(crate::model::BackupJob, crate::chat::cluster::failed_backups::Failure),
    /// With the log age of the alert's next escalation. Requires feature level 10, as do the rest.
    AlertPagingDetails(AlertId, Box<PagingDetails>, Option<u64>),
    FirstNewRoom(RoomId),
    /// With whether the room has yet to be told of its threshold.
    PagingPolicy(RoomId, PagingPolicy, bool),
    /// An item that tells a user of the start of their shift.
    ShiftInboxItem(Audience, Lamport, Box<(Entry<Reference>, Routing)>),
    GroupArrivals(AlertId, Box<Arrivals>),
    Rotation(RoomId, Box<Rotation>),
    LinkDetails(AccountId, Box<LinkDetails>),
    EmergencyAccount(AccountId),
    Sponsors(AccountId, Vec<Sponsor>),
    DeletedLink(DeletedLink),
    FirstPostSession(SessionId),
    /// With whether the session began with a first post.
    EndedSession(SecretHash, Entry<bool>),
}

/// The part of the state that writes and validates a record.
pub(in crate::chat) enum Part {
    Cluster,
    Accounts,
    Rooms,
    Sessions,
    Messages,
    Files,
    Homes,
    Alerts,
    Unread,
    Delivery,
}

impl Record {
    /// Returns the sort order of this kind of record within a snapshot, and the part that it belongs to.
    pub(in crate::chat) fn section(&self) -> (u8, Part) {
        match self {
            Record::Grant(..) => (0, Part::Accounts),
            Record::AccountOwner(..) => (1, Part::Accounts),
            Record::RoomOwner(..) => (2, Part::Rooms),
            Record::SessionOwner(..) => (3, Part::Sessions),
            Record::IdempotencyKeyOwner(..) => (4, Part::Messages),
            Record::UnconfirmedName(..) => (5, Part::Rooms),
            Record::FormerName(..) => (6, Part::Rooms),
            Record::Editable(..) => (7, Part::Messages),
            Record::Deleted(..) => (8, Part::Messages),
            Record::DeletedNumbers(..) => (9, Part::Messages),
            Record::ForgottenVersions(..) => (10, Part::Messages),
            Record::FollowedVersion(..) => (11, Part::Messages),
            Record::Edited(..) => (12, Part::Messages),
            Record::Version(..) => (13, Part::Messages),
            Record::Tenure(..) => (14, Part::Messages),
            Record::ReminderCreator(..) => (15, Part::Messages),
            Record::VacatedName(..) => (16, Part::Rooms),
            Record::FormerKey(..) => (17, Part::Accounts),
            Record::Renamed(..) => (18, Part::Rooms),
            Record::ContestedName(..) => (19, Part::Rooms),
            Record::AlertOverflow(..) => (20, Part::Alerts),
            Record::DisplacedAlerts(..) => (21, Part::Alerts),
            Record::LastBackup(..) => (22, Part::Cluster),
            Record::KeyVersion(..) => (23, Part::Alerts),
            Record::InboxItem(..) | Record::RoutedInboxItem(..) | Record::ShiftInboxItem(..) => (24, Part::Unread),
            Record::TopicSeed(..) => (25, Part::Unread),
            Record::NotificationLevel(..) => (26, Part::Unread),
            Record::Escalation(..) | Record::EscalationSteps(..) => (27, Part::Alerts),
            Record::OnCall(..) => (28, Part::Alerts),
            Record::TitleMention(..) => (29, Part::Unread),
            Record::ResolvedNotifications(..) => (30, Part::Unread),
            Record::LateMention(..) => (31, Part::Unread),
            Record::LateMentionOfEveryone(..) => (32, Part::Unread),
            Record::LateMentionsRead(..) => (33, Part::Unread),
            Record::MemberAudit(..) => (34, Part::Cluster),
            Record::FileLimits(..) => (35, Part::Files),
            Record::File(..) => (36, Part::Files),
            Record::UploadReceiver(..) => (37, Part::Files),
            Record::Ordering(..) => (38, Part::Homes),
            Record::TimeReset(..) => (39, Part::Cluster),
            Record::AbortTime(..) => (40, Part::Homes),
            Record::Unread(UnreadRecord::LastPost(..)) => (41, Part::Rooms),
            Record::Unread(..) => (42, Part::Unread),
            Record::Home(..) => (43, Part::Homes),
            Record::Lease(..) => (44, Part::Homes),
            Record::Transaction(..) => (45, Part::Homes),
            Record::TransactionOutcomes(..) => (46, Part::Homes),
            Record::Retention(..) => (47, Part::Cluster),
            Record::Issuer(..) => (48, Part::Accounts),
            Record::RoomNames(..) => (49, Part::Rooms),
            Record::Delivery(..) => (50, Part::Delivery),
            Record::Pin(..) => (51, Part::Messages),
            Record::Alert(..)
            | Record::AlertSource(..)
            | Record::AlertDetails(..)
            | Record::AlertPaging(..)
            | Record::AlertPagingDetails(..)
            | Record::GroupArrivals(..) => (52, Part::Alerts),
            Record::Monitor(..) | Record::DetailedMonitor(..) | Record::MonitorWithHosts(..) => (53, Part::Alerts),
            Record::Destination(..) => (54, Part::Delivery),
            Record::Thread(..) => (55, Part::Messages),
            Record::FullName(..) => (56, Part::Accounts),
            Record::HealthAlert(..) => (57, Part::Alerts),
            Record::Paging(..) => (58, Part::Delivery),
            Record::ForwardedName(..) => (59, Part::Rooms),
            Record::TeamToken(..)
            | Record::FormerOwner(..)
            | Record::DisabledToken(..)
            | Record::ResetLink(..)
            | Record::Lineage(..)
            | Record::Identity(..)
            | Record::Pairing(..) => (60, Part::Accounts),
            Record::Announcement(..) => (61, Part::Alerts),
            Record::FailedBackup(..) => (62, Part::Cluster),
            Record::FirstNewRoom(..) | Record::PagingPolicy(..) => (63, Part::Alerts),
            Record::Rotation(..) => (64, Part::Alerts),
            Record::LinkDetails(..) | Record::EmergencyAccount(..) | Record::Sponsors(..) | Record::DeletedLink(..) => {
                (65, Part::Accounts)
            }
            Record::FirstPostSession(..) => (66, Part::Sessions),
            Record::EndedSession(..) => (67, Part::Sessions),
        }
    }
}

/// The order of variants and fields is part of the checkpoint format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in crate::chat) enum PagingRecord {
    Destination(DestinationId, Box<DestinationPaging>),
    Page(PageId, Box<Page>),
    EvictedDeadline(RoomId, u64),
    LastMissed((Lamport, u64)),
    Loss(AccountId, Loss),
    Coverage(RoomId, RoomCoverage),
    /// With the details of each call. Requires feature level 10, as do the rest.
    PageDetails(PageId, Box<PageDetails>, Vec<CallDetails>),
    DestinationDetails(DestinationId, Box<(DestinationDetails, StormLimit)>),
    RemovedDestination(DestinationId, Box<RemovedDestination>),
    TakeLinkKey(TakeLinkKey),
}

impl From<PagingRecord> for Record {
    fn from(record: PagingRecord) -> Record {
        Record::Paging(record)
    }
}

/// The order of variants and fields is part of the checkpoint format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in crate::chat) enum ThreadRecord {
    Evicted(LogIndex),
    Message(MessageRef, Entry<ThreadRole>),
    Choice(Choice, u64),
    ThreadOnly(RoomId, Vec<Seq>),
    /// Requires feature level 9.
    Span(MessageRef, Owner, ThreadSpan),
    /// Requires feature level 10, like the next.
    LatestReplies(MessageRef, Entry<Vec<LatestReply>>),
    /// With its rank.
    Listed(ListedThread, u64),
}

/// The order of variants and fields is part of the checkpoint format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in crate::chat) enum UnreadRecord {
    LastPost(RoomId, LogIndex),
    EvictedMarker(RoomId, Seq),
    EvictedAccount(AccountId),
    OwnMessages((RoomId, AccountId), Entry<Vec<Run>>),
    /// Whether the reply is unread, and its rank.
    ThreadReply(ReplyKey, bool, u64),
    /// Requires feature level 9, like the next.
    Baselines(RoomId, Vec<(AccountId, Seq)>),
    Replies(Reader, Vec<Reply>),
    /// Requires feature level 10, like the next.
    Seen(Reader, Vec<Seq>),
    Stars(AccountId, Vec<RoomId>),
}
