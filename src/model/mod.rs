//! The data model of the chat: requests, operations, responses and events as plain values, without I/O.
//!
//! This module numbers operations and error codes, but encodes nothing. Each protocol converts between bytes and these
//! values, the log and the checkpoints have their own formats, and the chat rules are in [`chat`](crate::chat). It
//! depends only on the utility modules.
//!
//! Start with [`Request`] and [`Response`], which a client and a server send to each other, and with [`Operation`], a replicated
//! change that is sent as one kind of request. The directories group their contents by topic. Import every type from this module.

pub(crate) mod accounts;
pub(crate) mod alerts;
mod bot;
pub(crate) mod cluster;
mod duration;
mod error_code;
pub(crate) mod messages;
mod name;
pub(crate) mod notifications;
mod operation;
pub(crate) mod period;
pub(crate) mod proxy;
mod reply;
mod request;
mod response;
mod secret_string;
mod warnings;

pub use accounts::account::{
    AccountChange, AccountInfo, AccountRequest, AccountResponse, AccountRole, AdminRequest, AuthMode, BanInfo,
    InvitationInfo, KeyInfo, KeySecret, KeySpec, Scope, TokenScope,
};
pub(crate) use accounts::identity::{
    CheckResult, IdentityRequest, IdentityResponse, LinkOffer, LinkedAccount, ProviderCheck, SignOnPolicy, SsoCallback,
    SyncAction, list_accounts,
};
pub(crate) use accounts::ownership::{
    Departure, Dependent, DependentEffect, DependentKind, IntegrationToken, OwnershipRequest, OwnershipResponse,
    PlannedChange, TokenState,
};
pub(crate) use accounts::personal::PersonalChange;
pub(crate) use alerts::alert::{
    AlertChunks, FIRING_TAG, HandledAlert, MARKED_DONE_TAG, PageResult, PagedUser, Paging, RESOLVED_TAG, TakeStatus,
};
pub use alerts::alert::{AlertState, OpenAlert};
pub(crate) use alerts::alert_settings::{
    AlertChange, AlertSettings, MonitorCursor, ON_CALL_NAME, PagingPolicy, describe_steps, is_take_duration,
};
pub(crate) use alerts::handovers::{HandoverCalendar, Handovers};
pub(crate) use alerts::monitor::{
    CronInfo, MonitorChange, MonitorInfo, MonitorState, Ping, PingDetails, PingSignal, RunId, end_of_output,
};
pub use alerts::report::{AlertGroup, GroupMember, Report};
pub(crate) use alerts::rotation::{OverridePlan, RotationInfo, RotationPlan, ShiftInfo};
pub(crate) use alerts::schedule::{CronSchedule, NextRun};
pub(crate) use alerts::urgency::{PageCause, PageUrgency, Threshold};
pub(crate) use bot::{POST_SCOPE, bot_label, bot_name, is_bot, split_names};
pub use cluster::backup::{BackupHead, BackupRequest, BackupResponse};
pub(crate) use cluster::continuity::KeyPins;
pub use cluster::continuity::{ClusterInfo, EventMark, EventTime, HistoryCheck, ServerInfo};
pub use cluster::file_health::FileHealth;
pub(crate) use cluster::file_health::{count_files, list_files};
pub use cluster::health::{CertificateStatus, CertificateValidity, ServerHealth};
pub(crate) use cluster::health::{LinkStatus, format_date, missing_link_problem};
pub(crate) use cluster::history::OUTAGE_EVENT;
pub use cluster::history::{ActivityChange, ClusterEvent, ClusterHistory, Sample, ServerActivity};
pub(crate) use cluster::homes::HomesJson;
pub use cluster::homes::{
    Abort, AbortCause, HomeStatus, RoomHome, RoomOrdering, RoomRequest, ServerRooms, TransactionCounts,
};
pub use cluster::member_list::{MemberList, MemberState, MembershipStatus};
pub(crate) use cluster::membership::CHANGE_WAITING;
pub use cluster::membership::{ChangeError, ChangeRecord, Member, MemberAddress, MemberChange, MemberRole, Membership};
pub(crate) use cluster::operator_report::{BackupJob, BackupJobKind, BackupResult, OperatorReport, ReportContent};
pub(crate) use cluster::problem::{
    HALTED, LEVEL_HELD, LEVEL_HOLD_LATE, MAX_LEVEL_VARIABLE, Problem, Severity, UNDECODABLE_ENTRY,
};
pub(crate) use cluster::quorum::{Condition, MemberHealth, QuorumJson, QuorumStatus};
pub use cluster::settings::{ConfigIssue, ConfigIssueKind, SettingInfo};
pub(crate) use cluster::succession::{
    AWAITS_MEMBERS, CHOOSE_A_CLUSTER, Consent, Fork, Introduction, RUNNING_ALONE, Standing, StandingReply,
    SuccessionStatus, Takeover, TakeoverDetails, TakeoverRecord,
};
pub(crate) use duration::{duration_warning, format_period, parse_duration};
pub use error_code::ErrorCode;
pub(crate) use error_code::INVALID_TOKEN;
pub use messages::event::{EventKind, RoomEvent};
pub use messages::file::{Attachment, FileContent, FileHash, FileLimits, FileMessage, FileRequest, FileResponse};
pub(crate) use messages::file::{FILES_PATH, format_bytes};
pub use messages::notice::Notice;
pub(crate) use messages::own_files::{FileCursor, OwnFile, OwnFiles};
pub(crate) use messages::presentation::{Button, ButtonKind, EventDetails, ExternalFile, Presentation, ThreadPlace};
pub(crate) use messages::replacement::{Folding, Identities, Slot};
pub use messages::room::{Amendment, Privacy, RoomChange, RoomRole};
pub(crate) use messages::room::{DIRECT_SEPARATOR, direct_participants, is_direct_name, participants_of};
pub use messages::search::{Hit, Hits, Search};
pub(crate) use messages::selection::{HistoryAnchor, HistoryInfo, HistoryRange};
pub use messages::selection::{MessagePage, MessageQuery, Selection, UserInfo};
pub use name::Name;
pub(crate) use notifications::delivery_error::{DeliveryError, FailedReply, FailureKind};
pub(crate) use notifications::destination::{
    Attempt, DEFAULT_DESTINATION_PRIORITY, DestinationId, DestinationInfo, DestinationKind, DestinationList,
    DestinationOptions, DestinationRequest, EndpointInfo, NTFY_APP, NewDestination, PushSubscription, Target,
};
pub(crate) use notifications::followed_threads::{FollowedThread, ThreadPage};
pub use notifications::inbox::{
    Escalation, InboxItem, InboxPage, InboxReason, NotificationLevel, NotificationSettings,
};
pub(crate) use notifications::inbox::{INBOX_TOPIC_PREFIX, format_delay};
pub(crate) use notifications::notification::{
    Address, DeliveryJob, DeliveryReport, Incident, IncidentEvent, Notification, ProblemSummary, Resolution, Subject,
    VapidKey,
};
pub(crate) use notifications::take_link::{TAKE_PATH, TakeLinkKey, TakeOutcome};
pub(crate) use notifications::unread::{InboxFilter, UnreadPage, UnreadQuery, UnreadRoom, UnreadThread};
pub(crate) use operation::extensions::Extensions;
pub(crate) use operation::wrappers::{OperationExtras, wrapper};
pub use operation::{IdempotencyKey, Operation, OperationHeader, SequencedOperation};
pub(crate) use operation::{OperationKind, RoomUse, Weight};
pub(crate) use proxy::{NewFile, ProxyMessage, ProxyOperation, Submission, UploadStep};
pub(crate) use reply::with_reply_tag;
pub(crate) use request::FirstPostRequest;
pub use request::{Request, StartAt, StopAt};
pub(crate) use response::{ACCESS_CHANGED, OwnMessages};
pub use response::{Ack, Outcome, Response, Role, RoomInfo, ServerAddress, StatusRow, Watched};
pub use secret_string::SecretString;
