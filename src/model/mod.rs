//! The data model of the chat: requests, operations, responses and events as plain values, without I/O.
//!
//! This module numbers operations and error codes, but encodes nothing. Each protocol converts between bytes and these
//! values, the log and the checkpoints have their own formats, and the chat rules are in [`chat`](crate::chat). It
//! depends only on the utility modules.
//!
//! - [`Request`] and [`Response`]: what a client and a server send to each other.
//! - [`Operation`]: a replicated operation in a session, sent as one kind of request.
//! - [`RoomEvent`]: an event in a room's history.
//! - [`Notice`]: a structured message.
//! - [`Attachment`] and [`FileRequest`]: a file in a message, and its transfer.
//! - [`OpenAlert`] and [`InboxItem`]: what needs a user's attention.
//! - [`ErrorCode`]: why a request was rejected.
//! - [`AccountRequest`]: account management.
//! - [`Search`]: a message search query.
//! - [`MessageQuery`]: a thread, or the pinned messages.
//! - [`ClusterHistory`]: a server's recent cluster history.
//! - [`Membership`]: the servers of the cluster.
//! - [`RoomHome`] and [`HomeStatus`]: which server orders a room.
//! - [`ClusterInfo`] and [`EventMark`]: how a client notices new servers and a replaced history.

mod account;
mod alert;
pub(crate) mod alert_settings;
mod backup;
mod bot;
mod continuity;
pub(crate) mod decoration;
pub(crate) mod destination;
mod duration;
mod error_code;
mod event;
mod file;
mod file_health;
mod health;
mod history;
pub(crate) mod history_page;
mod homes;
pub(crate) mod identity;
mod inbox;
mod member_list;
mod membership;
pub(crate) mod monitor;
mod name;
mod notice;
pub(crate) mod notification;
mod operation;
pub(crate) mod operator_report;
mod own_files;
pub(crate) mod ownership;
pub(crate) mod personal;
pub(crate) mod presentation;
mod problem;
pub(crate) mod proxy;
mod quorum;
pub(crate) mod replacement;
mod reply;
mod report;
mod request;
mod response;
mod room;
pub(crate) mod schedule;
mod search;
mod secret_string;
pub(crate) mod selection;
mod settings;
mod succession;
pub(crate) mod unread;
mod warnings;

pub use account::{
    AccountChange, AccountInfo, AccountRequest, AccountResponse, AccountRole, AdminRequest, AuthMode, BanInfo,
    InvitationInfo, KeyInfo, KeySecret, KeySpec, Scope, TokenScope,
};
pub(crate) use alert::{AlertChunks, FIRING_TAG, MARKED_DONE_TAG, PageResult, PagedUser, Paging, RESOLVED_TAG};
pub use alert::{AlertState, OpenAlert};
pub(crate) use alert_settings::{AlertChange, AlertSettings, MonitorCursor, ON_CALL_NAME, describe_steps};
pub use backup::{BackupHead, BackupRequest, BackupResponse};
pub(crate) use bot::{POST_SCOPE, bot_label, bot_name, is_bot, split_names};
pub(crate) use continuity::KeyPins;
pub use continuity::{ClusterInfo, EventMark, EventTime, HistoryCheck, ServerInfo};
pub(crate) use destination::{
    Attempt, DEFAULT_DESTINATION_PRIORITY, DestinationId, DestinationInfo, DestinationKind, DestinationList,
    DestinationRequest, EndpointInfo, NewDestination, PushSubscription, Target,
};
pub(crate) use duration::{duration_warning, format_period, parse_duration};
pub use error_code::ErrorCode;
pub(crate) use error_code::INVALID_TOKEN;
pub use event::{EventKind, RoomEvent};
pub use file::{Attachment, FileContent, FileHash, FileLimits, FileMessage, FileRequest, FileResponse};
pub(crate) use file::{FILES_PATH, format_bytes};
pub use file_health::FileHealth;
pub(crate) use file_health::{count_files, list_files};
pub use health::{CertificateStatus, CertificateValidity, ServerHealth};
pub(crate) use health::{LinkStatus, format_date, missing_link_problem};
pub use history::{ActivityChange, ClusterEvent, ClusterHistory, Sample, ServerActivity};
pub(crate) use homes::HomesJson;
pub use homes::{Abort, AbortCause, HomeStatus, RoomHome, RoomOrdering, RoomRequest, ServerRooms, TransactionCounts};
pub(crate) use identity::{
    CheckResult, IdentityRequest, IdentityResponse, LinkedAccount, ProviderCheck, SsoCallback, SyncAction,
};
pub use inbox::{Escalation, InboxItem, InboxPage, InboxReason, NotificationLevel, NotificationSettings};
pub(crate) use inbox::{INBOX_TOPIC_PREFIX, format_delay};
pub use member_list::{MemberList, MemberState, MembershipStatus};
pub(crate) use membership::CHANGE_WAITING;
pub use membership::{ChangeError, ChangeRecord, Member, MemberAddress, MemberChange, MemberRole, Membership};
pub(crate) use monitor::{
    CronInfo, MonitorChange, MonitorInfo, MonitorState, Ping, PingDetails, PingSignal, RunId, end_of_output,
};
pub use name::Name;
pub use notice::Notice;
pub(crate) use notification::{
    Address, DeliveryError, DeliveryJob, DeliveryReport, Incident, IncidentEvent, Notification, ProblemSummary,
    Subject, VapidKey,
};
pub use operation::{IdempotencyKey, Operation, OperationHeader, SequencedOperation};
pub(crate) use operation::{OperationKind, RoomUse, Weight};
pub(crate) use operator_report::{BackupJob, BackupJobKind, BackupResult, OperatorReport, ReportContent};
pub(crate) use own_files::{FileCursor, OwnFile, OwnFiles};
pub(crate) use ownership::{
    Departure, Dependent, DependentEffect, DependentKind, IntegrationToken, OwnershipRequest, OwnershipResponse,
    PlannedChange, TokenState,
};
pub(crate) use personal::PersonalChange;
pub(crate) use presentation::ThreadPlace;
pub(crate) use problem::{
    HALTED, LEVEL_HELD, LEVEL_HOLD_LATE, MAX_LEVEL_VARIABLE, Problem, Severity, UNDECODABLE_ENTRY,
};
pub(crate) use quorum::{Condition, MemberHealth, QuorumJson, QuorumStatus};
pub(crate) use reply::with_reply_tag;
pub use report::{AlertGroup, GroupMember, Report};
pub use request::{Request, StartAt, StopAt};
pub(crate) use response::{ACCESS_CHANGED, OwnMessages};
pub use response::{Ack, Outcome, Response, Role, RoomInfo, ServerAddress, StatusRow, Watched};
pub use room::{Amendment, Privacy, RoomChange, RoomRole};
pub(crate) use room::{DIRECT_SEPARATOR, direct_participants, is_direct_name, participants_of};
pub(crate) use schedule::{CronSchedule, NextRun};
pub use search::{Hit, Hits, Search};
pub use secret_string::SecretString;
pub(crate) use selection::{HistoryAnchor, HistoryInfo, HistoryRange};
pub use selection::{MessagePage, MessageQuery, Selection, UserInfo};
pub use settings::{ConfigIssue, ConfigIssueKind, SettingInfo};
pub(crate) use succession::{
    AWAITS_MEMBERS, CHOOSE_A_CLUSTER, Consent, Fork, Introduction, RUNNING_ALONE, Standing, StandingReply,
    SuccessionStatus, Takeover, TakeoverDetails, TakeoverRecord,
};
pub(crate) use unread::{InboxFilter, UnreadPage, UnreadQuery, UnreadRoom, UnreadThread};
