//! Private items that this repository's tests and benchmarks need. Only the unsupported `internals` feature compiles this
//! module, and no release freezes it.

use std::ffi::OsString;
use std::sync::{Arc, LazyLock};

use crate::chat::State;
use crate::chat::command::Command;
use crate::chat::unread::following;
use crate::chat::unread::inbox::Audience;
use crate::cli::args;
use crate::cli::commands::chat::paste::PasteFilter;
use crate::client::core::calls::room_name;
use crate::client::core::proxy_pool::ProxyPool;
use crate::config::Endpoint;
use crate::consensus::{Cluster, JoinPlan, JoinStage};
use crate::limits;
use crate::model::messages::presentation::{Button, ExternalFile, Presentation};
use crate::model::proxy::{NewFile, ProxyMessage, ProxyOperation, Submission, UploadStep};
use crate::model::{
    AuthMode, BackupJob, BackupJobKind, Extensions, FailedReply, FailureKind, FirstPostRequest, InboxItem, Membership,
    MessagePage, Operation, OperationExtras, OperationHeader, ReportContent, Request, RoomEvent, SecretString,
    SequencedOperation,
};
use crate::node::{JoinEvent, Node, Setup};
pub use crate::protocol::wire::clocks::ClockMessage;
use crate::protocol::wire::links::Slot;
use crate::server::workers::delivery::Reply;
use crate::storage::files::{FileJob, FileReport, FileStore};
use crate::storage::log::disk::Disk;
use crate::storage::log::{FoundEvent, FoundTarget, FoundThread};
use crate::types::{AccountId, Blob, ConnId, FeatureLevel, LogIndex, Now, RoomId, Seq, ServerId, Span, Tick};

pub use crate::chat::accounts::identities::ExternalId;
pub use crate::chat::accounts::identity_change::IdentityChange;
pub use crate::chat::alerts::cluster_notice::ClusterNotice;
pub use crate::chat::cluster::retention::RetentionCommand;
pub use crate::chat::delivery::take_links::{LinkedTake, TakeLink};
pub use crate::chat::delivery::{DeliveryCommand, DestinationChange, Progress};
pub use crate::chat::operation::recall::Sought;
pub use crate::chat::ownership::OwnershipChange;
pub use crate::cli::commands::send::lines::LineSplitter;
pub use crate::cli::commands::timeline::backlog::{Backlog, replaces};
pub use crate::model::accounts::identity::{IdentityRequest, IdentityResponse, SsoCallback, SyncAction};
pub use crate::model::accounts::ownership::{
    Departure, Dependent, DependentEffect, DependentKind, IntegrationToken, OwnershipRequest, OwnershipResponse,
    PlannedChange, TokenState,
};
pub use crate::model::accounts::personal::PersonalChange;
pub use crate::model::alerts::alert_settings::{AlertChange, AlertSettings};
pub use crate::model::alerts::monitor::{MonitorChange, MonitorState, Ping, PingSignal, RunId};
pub use crate::model::alerts::rotation::{OverridePlan, RotationPlan};
pub use crate::model::alerts::schedule::{CronSchedule, NextRun};
pub use crate::model::cluster::operator_report::{BackupResult, OperatorReport};
pub use crate::model::messages::selection::{HistoryAnchor, HistoryInfo, HistoryRange};
pub use crate::model::notifications::delivery_error::DeliveryError;
pub use crate::model::notifications::destination::{
    DestinationId, DestinationList, DestinationOptions, DestinationRequest, PushSubscription, Target,
};
pub use crate::model::notifications::followed_threads::ThreadPage;
pub use crate::model::notifications::notification::{
    Address, DeliveryJob, DeliveryReport, Notification, Subject, VapidKey,
};
pub use crate::model::notifications::take_link::{TakeLinkKey, TakeOutcome};
pub use crate::model::notifications::unread::{InboxFilter, UnreadPage, UnreadQuery, UnreadRoom};
pub use crate::node::interface::{Flow, ProviderError, ProviderJob, ProviderReport, ProviderUser, RefusedUser};
pub use crate::storage::log::link_query::{LinkQuery, LinkResult};
pub use crate::util::marks::take_marks;
pub use crate::util::table_size::shrink_tables;

pub const REPORT_MEMBERS_MAX: usize = limits::REPORT_MEMBERS_MAX;

/// Returns the mentions of any of `names`, which must be case-folded.
pub fn find_mentions(text: &str, names: &[&str]) -> Vec<String> {
    crate::chat::operation::mentions::find(text, |name| names.contains(&name)).known
}

pub fn format_period(ms: u64) -> String {
    crate::model::format_period(ms)
}

/// Creates the node of a server that is started with `--join`. `told` is what a member has reported at startup.
///
/// # Errors
/// Fails like [`Node::joining`].
pub fn start_with_join(setup: Setup, told: Option<(LogIndex, Membership)>, now: Now) -> Result<Node, String> {
    Node::start(setup, JoinPlan { told, requests: true, ..JoinPlan::default() }, None, now)
}

pub fn is_requesting_join(node: &Node) -> bool {
    node.cluster().join_stage() == JoinStage::Requesting
}

pub fn accept_join(node: &mut Node, now: Now, told: (LogIndex, Membership), auth: AuthMode) {
    node.on_join_event(now, JoinEvent::Accepted(told, auth));
}

pub fn encode_websocket_event(event: &RoomEvent<'_>, out: &mut Vec<u8>) {
    crate::protocol::websocket::responses::encode_presented(event, Default::default(), out);
}

/// Passes the arguments to the parsers of all three programs.
pub fn any_program_accepts(arguments: &[OsString]) -> bool {
    let accepted = [
        args::syncnetd::parse_line(arguments.to_vec(), |_| None).is_ok(),
        args::syncnet::parse_line(arguments.to_vec()).is_ok(),
        args::syncnetctl::parse_invocation(arguments.to_vec()).is_ok(),
    ];
    accepted.contains(&true)
}

/// Returns what the line editor reads if the terminal sends `input` in reads of `read_bytes`.
pub fn filter_terminal_input(input: &[u8], read_bytes: usize) -> Vec<u8> {
    let mut filter = PasteFilter::default();
    input.chunks(read_bytes).flat_map(|read| filter.feed(read)).collect()
}

pub fn randomize_message_ids(node: &mut Node, random: u64) {
    node.randomize_message_ids(random);
}

/// Returns the lines of an `addresses` file that count, as the file would be written again.
pub fn normalize_addresses(text: &str) -> String {
    crate::util::dns::Remembered::parse(text).to_text()
}

pub fn notification_text(notification: &Notification) -> String {
    notification.text()
}

/// Reads a body as each preset's reply with the statuses 200 and 400, and returns the errors.
#[must_use]
pub fn reply_errors(body: &[u8], recipient: &str) -> Vec<String> {
    const PRESETS: &str = r#"
        cluster.name = "x"
        endpoint = [
            { name = "a", preset = "pagerduty" },
            { name = "b", preset = "pushover", credential_file = "c" },
            { name = "c", preset = "twilio", credential_file = "c", sender = "+15550100" },
            { name = "d", preset = "telegram", credential_file = "c" },
        ]
        server = [{ id = "x", ring_position = 0, host = "localhost", client_port = 1, heartbeat_port = 2, peer_port = 3 }]
    "#;
    static ENDPOINTS: LazyLock<Vec<Endpoint>> = LazyLock::new(|| {
        let parsed = crate::config::parse(PRESETS, "".as_ref());
        parsed.map(|parsed| parsed.config.delivery().endpoints.clone()).unwrap_or_default()
    });
    let replies = [200, 400].map(|status| Reply { status, retry_after: None, body: body.to_vec() });
    let results = ENDPOINTS.iter().flat_map(|endpoint| replies.iter().map(|it| it.by_rules(endpoint, recipient)));
    results.filter_map(|result| Some(result.err()?.to_string())).collect()
}

/// Returns what the timeouts of the link to a peer grow by.
pub fn link_allowance(node: &Node, peer: ServerId) -> Span {
    node.cluster().allowance(peer)
}

/// Returns whether this leader delays the return of leadership to an unstable server.
pub fn defers_leader(node: &Node) -> bool {
    node.cluster().deferred_leader().is_some()
}

pub fn enable_batching(node: &mut Node) {
    node.enable_batching();
}

pub fn hold_level(node: &mut Node, level: FeatureLevel) {
    node.hold_level(level);
}

pub fn set_disk_full(node: &mut Node, is_full: bool) {
    node.set_disk_full(is_full);
}

/// Submits an HTTP client's message as the event loop does.
pub fn submit_http_post(pool: &mut ProxyPool, now: Tick, requester: ConnId, message: ProxyMessage, node: &Node) {
    crate::server::proxy_sessions::post(pool, now, requester, message.into(), node);
}

/// Like [`submit_http_post`], for another operation.
pub fn submit_http_operation(pool: &mut ProxyPool, now: Tick, requester: ConnId, it: Submission, node: &Node) {
    crate::server::proxy_sessions::post(pool, now, requester, it, node);
}

/// Returns an operation without the check of its room's name.
pub fn unnamed<'a, 'b>(operation: &'a Operation<'b>) -> &'a Operation<'b> {
    if let Operation::Named { post, .. } = operation { post } else { operation }
}

/// Submits an HTTP client's ping. The message names the room and the credential.
pub fn submit_http_ping(pool: &mut ProxyPool, now: Tick, requester: ConnId, message: ProxyMessage, ping: Ping) {
    pool.post_as(now, requester, Submission::of_operation(message, ProxyOperation::Ping(ping)), None);
}

/// Returns the first run of a cron schedule after a Unix time in milliseconds.
pub fn next_cron_run(expression: &str, zone: &str, after_ms: u64) -> Option<u64> {
    crate::util::cron::Calendar::new(expression, zone).ok()?.next_after(after_ms)
}

/// Parses a text as the schedule of a rotation, as the times of an override, and as the token of a take link.
pub fn parse_on_call_input(text: &str, now_ms: u64) {
    let mut rotation = RotationPlan::new(Vec::new(), text, "America/Havana");
    if let (Ok(()), Some(handovers)) = (rotation.resolve(None, now_ms), rotation.handovers) {
        assert!(handovers.is_valid() && handovers.calendar().turn_at(now_ms).end_ms > now_ms);
    }
    let (from, to) = text.split_once(" to ").unwrap_or((text, ""));
    OverridePlan::new(Vec::new(), from, to).resolve("Pacific/Apia", now_ms);
    assert_eq!(crate::protocol::wire::take_link::verify(&TakeLinkKey([0; 32]), text), None);
}

/// Reserves a file of one byte for an HTTP client.
pub fn start_http_upload(pool: &mut ProxyPool, now: Tick, requester: ConnId, message: ProxyMessage) {
    let file = NewFile { name: "a".into(), size: Some(1) };
    pool.upload(now, requester, UploadStep::Start(Box::new(message.into()), file), None);
}

/// Returns a presentation for ntfy clients that has each of its parts.
pub fn presentation() -> Arc<Presentation> {
    let (url, headers) = ("http://a/".to_string(), vec![("b".to_string(), "c".to_string())]);
    Arc::new(Presentation {
        buttons: vec![Button { label: "d".into(), url: url.clone(), headers, ..Button::default() }],
        attachment: Some(ExternalFile { name: "e".into(), url: url.clone() }),
        icon: url,
        is_markdown: true,
        text_bytes: Some(1),
        replaces_link: true,
        thread: None,
    })
}

/// Posts a message with [`presentation`] for an HTTP client.
pub fn post_presented(pool: &mut ProxyPool, now: Tick, requester: ConnId, message: ProxyMessage) {
    pool.post_as(now, requester, Submission { presentation: Some(presentation()), ..message.into() }, None);
}

/// Sends that byte, and posts the file.
pub fn finish_http_upload(pool: &mut ProxyPool, now: Tick, requester: ConnId) {
    pool.upload(now, requester, UploadStep::Write(Blob::new(b"x")), None);
    pool.upload(now, requester, UploadStep::Finish, None);
}

/// Keeps a reply out of its room's timeline.
pub fn thread_only(reply: Operation<'static>) -> Operation<'static> {
    reply.with_thread_only(true)
}

/// Returns the first message of a reply's thread, and whether the reply stays out of the timeline.
pub fn thread_place(reply: &Operation<'_>) -> Option<(Seq, bool)> {
    let place = crate::model::ThreadPlace::of(reply.reply_to()?, reply.wrapped_presentation().map(|it| &**it));
    Some((place.root, place.is_thread_only))
}

/// Returns the accounts for which an event has added a personal inbox item, or an unread reply in a thread.
pub fn notified_accounts(state: &State, event: &RoomEvent<'_>) -> Vec<AccountId> {
    let audiences = state.unread().inbox().added_by(event.lamport, event.room, event.seq);
    let addressed = Vec::from_iter(audiences.filter_map(Audience::account));
    let (unread, env, messages, reply) =
        (state.unread(), state.env(), state.message_tables(), event.room.at(event.seq));
    let has_reply = |it: &AccountId| {
        unread.is_read_in_thread(env, messages, *it, reply) && unread.is_unread(env, messages, *it, reply)
    };
    let all = state.accounts().after("").map(|account| account.id);
    all.filter(|account| addressed.contains(account) || has_reply(account)).collect()
}

/// Returns whether the current entry has put a thread into an account's list, or has moved it to the top.
pub fn has_listed_thread(state: &State, account: AccountId, room: RoomId, root: Seq) -> bool {
    state.message_tables().listed_at(account, room.at(root)) == Some(state.applied())
}

/// Returns whether an account's read marker leaves a message unread, even if it is past that message.
pub fn marker_leaves_unread(state: &State, account: AccountId, room: RoomId, seq: Seq) -> bool {
    state.read_markers().leaves_unread(account, room.at(seq))
}

/// Returns the thread of a message, if the state still knows it.
pub fn known_thread(state: &State, room: RoomId, seq: Seq) -> Option<Seq> {
    state.message_tables().thread_root(room, seq)
}

/// Returns the thread that taking a message follows.
pub fn taken_thread(state: &State, room: RoomId, seq: Seq) -> Seq {
    following::thread_of_taken(state.env(), state.message_tables(), state.alerts(), room, seq)
}

/// Returns the account that has taken the alert of a thread.
pub fn thread_assignee(state: &State, room: RoomId, root: Seq) -> Option<AccountId> {
    following::latest_version(state.env(), state.message_tables(), state.alerts(), room.at(root)).1
}

/// Returns what the log reader finds for a message that has no other versions or quotes.
pub fn single_target(message: FoundEvent) -> Box<FoundTarget> {
    Box::new(FoundTarget {
        author: None,
        family: Slot::default(),
        latest: (message.seq, message.entry.index),
        oldest: None,
        versions: vec![message.seq],
        quotes: Vec::new(),
        is_partial: false,
        message: Some(message),
        expired: None,
        remnants: Vec::new(),
    })
}

/// Returns what the log reader finds for a thread without writers.
pub fn new_thread(first: Seq) -> LinkResult {
    LinkResult::Thread(FoundThread { first, span: None, writers: Vec::new() })
}

pub fn history_info(page: &MessagePage) -> Option<&HistoryInfo> {
    page.history.as_deref()
}

/// Returns the log age from which an alert escalates, if it has become worse since it was taken.
#[must_use]
pub fn worsened_at(state: &State, room: RoomId, first: Seq) -> Option<u64> {
    state.alerts().table().get((room, first)).filter(|it| it.has_worsened()).map(|it| it.untaken_at)
}

/// Returns whether an open alert's latest message has notified the room's readers.
#[must_use]
pub fn has_latest_notified(state: &State, room: RoomId, first: Seq) -> bool {
    state.alerts().table().get((room, first)).is_some_and(|it| it.has_latest_notified())
}

/// Returns the operation that takes an alert for a stated time.
#[must_use]
pub fn snooze(room: RoomId, seq: Seq, ms: u64) -> Operation<'static> {
    Operation::take(room, seq, Some(ms))
}

/// Marks an alert as having no known severity.
#[must_use]
pub fn unrated(post: Operation<'static>) -> Operation<'static> {
    let extensions = Extensions { is_unrated: true, ..Extensions::default() };
    post.wrap(OperationExtras { extensions, ..OperationExtras::default() })
}

/// Returns the duration of a snooze.
#[must_use]
pub fn snooze_ms(operation: &Operation<'_>) -> Option<u64> {
    operation.wrapped_extensions().snooze_ms
}

#[must_use]
pub fn is_unrated(operation: &Operation<'_>) -> bool {
    operation.wrapped_extensions().is_unrated
}

#[must_use]
pub fn unextended<'a, 'b>(operation: &'a Operation<'b>) -> &'a Operation<'b> {
    if let Operation::Extended { operation, .. } = operation { operation } else { operation }
}

/// The values of [`DestinationOptions`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OptionValues {
    pub priority: u8,
    pub is_for_duty: bool,
    pub gets_resolutions: bool,
    pub can_take: bool,
}

impl OptionValues {
    /// Returns the oldest kind of request that adds a destination with these options.
    #[must_use]
    pub fn add_request(self, target: Target) -> DestinationRequest {
        let OptionValues { priority, is_for_duty, gets_resolutions, can_take } = self;
        DestinationRequest::add(target, DestinationOptions { priority, is_for_duty, gets_resolutions, can_take })
    }
}

#[must_use]
pub fn added_destination(change: &DestinationChange) -> Option<(&Target, OptionValues)> {
    let (target, DestinationOptions { priority, is_for_duty, gets_resolutions, can_take }) = change.addition()?;
    Some((target, OptionValues { priority, is_for_duty, gets_resolutions, can_take }))
}

/// What an inbox item has only for the ntfy app.
pub struct AppItem<'a> {
    /// The first message of the alert that it pages for.
    pub alert: Option<Seq>,
    pub take_token: Option<&'a SecretString>,
    /// Whether it is a page that the inbox lacks.
    pub is_extra: bool,
}

#[must_use]
pub fn app_item(item: &InboxItem) -> AppItem<'_> {
    AppItem { alert: item.alert, take_token: item.take_token.as_ref(), is_extra: item.is_extra }
}

#[must_use]
pub fn users_on_call(state: &State, room: RoomId) -> &[AccountId] {
    state.alerts().on_call(room)
}

/// Returns how many of a destination's pages were evicted before it had accepted them.
#[must_use]
pub fn lost_pages(state: &State, id: DestinationId) -> u64 {
    state.destinations().get(id).map_or(0, |destination| destination.details.lost_pages)
}

/// Returns a service's reply that it does not know the recipient.
#[must_use]
pub fn rejection() -> DeliveryError {
    DeliveryError::Reply(FailedReply { status: 400, kind: FailureKind::Rejected, reason: "unknown recipient".into() })
}

/// Returns the alerts that are listed as not paged.
#[must_use]
pub fn missed_alerts(state: &State) -> Vec<(RoomId, Seq)> {
    state.destinations().pages().missed().map(|(alert, _)| alert).collect()
}

pub fn submitted_message(submission: Submission) -> ProxyMessage {
    submission.message
}

/// Clears the time at which an alert's take ends. That is estimated anew for each request, from a log age.
pub fn clear_take_time(alert: &mut crate::model::OpenAlert) {
    alert.paging.iter_mut().flat_map(|paging| &mut paging.take).flat_map(|take| &mut take.until).for_each(|ms| *ms = 0);
}

/// Returns the latest message and the assignee of the open alert whose first message is `first`.
pub fn open_alert(state: &State, room: RoomId, first: Seq) -> Option<(Seq, Option<String>)> {
    state
        .alerts()
        .table()
        .open_after((room, first.previous()))
        .next()
        .filter(|(id, _)| *id == (room, first))
        .map(|(_, it)| (it.seq, it.assignee.clone()))
}

/// Returns a command without the identity that feature level 9 adds to an escalation or to the post of a reminder.
#[must_use]
pub fn bare<'a>(command: &'a Command<'a>) -> &'a Command<'a> {
    command.bare()
}

/// Returns whether a command has a form that records identities, which requires feature level 9.
#[must_use]
pub fn is_identified(command: &Command<'_>) -> bool {
    command.identity().is_some() || matches!(command, Command::Recalled(recalled) if recalled.2.details.is_some())
}

/// Returns the root of the thread that admission has read from the log, and the last applied entry at that time.
#[must_use]
pub fn recalled_thread(command: &Command<'_>) -> Option<(Seq, LogIndex)> {
    let Command::Recalled(recalled) = command else { return None };
    recalled.2.thread.as_ref().map(|thread| (thread.root, thread.read_at))
}

/// Returns the latest version of a thread's first message, whether it is an alert, and whether more can follow.
#[must_use]
pub fn thread_span(state: &State, root: (RoomId, Seq)) -> Option<(Seq, bool, bool)> {
    state
        .message_tables()
        .thread_spans()
        .get(state.env(), root.0.at(root.1))
        .map(|it| (it.latest.0, it.is_alert, it.is_open))
}

pub fn counted_trim(node: &Node) -> LogIndex {
    node.counted_trim()
}

/// Returns the identity by which a subscriber folds the event of a command.
#[must_use]
pub fn event_identity(command: &Command<'_>, event: &RoomEvent<'_>) -> Option<u128> {
    event.identity(command.event_details().identity).map(|slot| slot.bits())
}

/// Returns whether a subscriber is told that the event of a command resolves an alert.
#[must_use]
pub fn event_resolves(command: &Command<'_>) -> bool {
    command.event_details().resolves
}

/// Returns the same for an event of a page.
#[must_use]
pub fn page_resolves(page: &MessagePage, event: &RoomEvent<'_>) -> bool {
    page.identities.resolves(event)
}

/// Returns the identity by which a client folds an event of a page.
#[must_use]
pub fn page_identity(page: &MessagePage, event: &RoomEvent<'_>) -> Option<u128> {
    page.identities.of(event).map(|slot| slot.bits())
}

/// Returns whether `syncnetctl user sync` accepts this file.
#[must_use]
pub fn is_directory_export(text: &str) -> bool {
    crate::cli::commands::accounts::sync_plan::Directory::parse(text).is_ok()
}

/// Returns whether a key of the set has signed the ID token.
#[must_use]
pub fn is_signed_token(keys: &serde_json::Value, token: &str) -> bool {
    crate::server::workers::oidc::signature::KeySet::parse(keys).is_ok_and(|keys| keys.verify(token).is_ok())
}

/// Returns the report of a scheduled backup on `host`.
pub fn backup_report(host: &str, failure: Option<&str>) -> OperatorReport {
    let job = BackupJob { kind: BackupJobKind::Create, host: host.to_string() };
    OperatorReport(ReportContent::Backup(BackupResult { job, failure: failure.map(str::to_string) }))
}

pub fn host_of_backup(result: &BackupResult) -> &str {
    &result.job.host
}

/// Returns the post as one that accompanies the opening of a session. The client core declines it with `NotYet` if it cannot.
pub fn first_post(room: &str, text: String) -> Operation<'static> {
    let post = Operation::Post { room: RoomId::BY_NAME, text: text.into(), dedup: None };
    post.wrap(OperationExtras { room_name: Some(room_name(room)), ..OperationExtras::default() })
}

/// Returns the request that brings such a post to a server, for a session that is opened with `name` and `secret`.
pub fn first_post_request(
    id: u64,
    (name, is_guess): (&str, bool),
    secret: [u8; 16],
    post: Operation<'static>,
) -> Request {
    let operation = SequencedOperation { head: OperationHeader::default(), user: name.to_string().into(), act: post };
    Request::FirstPost { id, post: FirstPostRequest { secret, is_guess, requires_account: false, operation }.into() }
}

/// Runs jobs as the file thread does when they are all waiting.
pub fn run_file_jobs<D: Disk>(store: &mut FileStore<D>, jobs: Vec<FileJob>) -> Vec<FileReport> {
    let mut reports = Vec::new();
    store.run_batch(jobs, |new| reports.extend(new));
    reports
}

/// Treats the current link to a peer as one of version 10 or later.
pub fn enable_follower_commit(cluster: &mut Cluster, server: ServerId) {
    cluster.enable_follower_commit(server);
}
