//! The event loop. The server's correctness depends on the order of steps within an iteration:
//!
//! - Heartbeats and peer messages are read before the failure detector runs.
//! - Peers are served before clients, and file links last.
//! - All of the node's effects are collected before anything is sent.

mod loop_stats;
mod metrics;
mod shutdown;
mod watchdog;

pub(crate) use watchdog::Watchdog;

use std::io::ErrorKind;
use std::sync::Arc;
use std::time::Duration;

use mio::{Events, Poll, Token};

use super::acceptor::Acceptor;
use super::clients::{Clients, LocalRequest, SendBudget};
use super::clock::Clock;
use super::http_settings::HttpSettings;
use super::joining::Joiner;
use super::local_problems::LocalProblems;
use super::membership::MembershipRecorder;
use super::peer_network::PeerNetwork;
use super::signals::{SignalAction, Signals};
use super::succession::SuccessionWatcher;
use super::timers::Timers;
use super::workers::delivery::DeliveryWorkers;
use super::workers::files::FileWorker;
use super::workers::hashing::HashWorker;
use super::workers::logging::Logging;
use super::workers::oidc::ProviderWorkers;
use super::workers::secrets::{ReloadedSecrets, SecretReloader};
use super::workers::storage::{StorageResult, StorageWorkers};
use super::{ConnIdAllocator, ListenerKind, LoopContext, ServerError, TimerKey, proxy_sessions};
use crate::client::core::proxy_pool::ProxyPool;
use crate::limits;
use crate::model::Response;
use crate::node::{Effect, Input, Node};
use crate::protocol::http;
use crate::storage::log::data_directory::DataDir;
use crate::storage::log::data_loss::{DataLoss, WorstLoss};
use crate::types::{ConnId, LogLevel, Now, Tick, Usage};
use crate::util::machine;
use loop_stats::LoopStats;
use shutdown::ShutdownStage;

/// The poll token of the native client listener. Connections get tokens above [`LAST_FIXED_TOKEN`].
pub const CLIENT_LISTENER: Token = Token(0);
/// The peer listener.
pub const PEER_LISTENER: Token = Token(1);
/// The heartbeat socket.
pub const DATAGRAMS: Token = Token(2);
/// The waker used by worker threads.
pub const WAKER: Token = Token(3);
/// The signal source.
pub const SIGNALS: Token = Token(4);
/// The HTTP listener.
pub const HTTP_LISTENER: Token = Token(5);
/// The highest token reserved for fixed sources.
pub const LAST_FIXED_TOKEN: Token = Token(15);

/// Size of the shared read buffer.
const SCRATCH_BYTES: usize = 256 * 1024;
/// Maximum number of rounds of applying effects and sending output per iteration. Sending can produce new effects, such
/// as a log read or a disconnect. Leftover effects are handled in the next iteration, whose poll does not block.
const SETTLE_ROUNDS: usize = 4;
/// How long to wait for the worker threads at shutdown.
const WORKER_STOP_TIMEOUT: Duration = Duration::from_millis(700);

/// Why the event loop exited without an error.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ExitReason {
    /// A shutdown was requested.
    Stopped,
    /// The data directory must be quarantined for the given reason, and the server restarted with an empty one.
    Renounced(String),
}

/// Why a server must open its data directory again.
#[derive(Debug)]
pub(crate) struct Restart {
    pub reason: String,
    /// What was lost, if files were deleted or replaced while the server ran.
    pub loss: Option<DataLoss>,
}

impl Restart {
    /// Returns why the data must be quarantined first, or `None` if recovery can judge whether it is usable.
    pub(super) fn quarantine_reason(&self) -> Option<&str> {
        (self.loss != Some(DataLoss::OtherFile)).then_some(&self.reason)
    }
}

/// A running server.
pub struct Server {
    poll: Poll,
    clock: Clock,
    now: Now,
    timers: Timers<TimerKey>,
    ids: ConnIdAllocator,
    node: Node,
    disk: StorageWorkers,
    worst_loss: WorstLoss,
    hashing: HashWorker,
    delivery: DeliveryWorkers,
    provider: ProviderWorkers,
    files: FileWorker,
    acceptor: Acceptor,
    clients: Clients,
    proxy_sessions: ProxyPool,
    http: HttpSettings,
    network: PeerNetwork,
    signals: Signals,
    secrets: SecretReloader,
    logging: Logging,
    membership: MembershipRecorder,
    joiner: Joiner,
    local_problems: LocalProblems,
    succession: SuccessionWatcher,
    /// Holds the data directory lock while the server runs.
    data: DataDir,
    scratch: Vec<u8>,
    loop_stats: LoopStats,
    stage: ShutdownStage,
    /// Whether storage results may be left over for the next iteration.
    has_storage_results: bool,
    /// Whether the current outage has ended the live HTTP subscriptions.
    has_ended_streams: bool,
    /// The reason why the data directory must be quarantined. `None` unless the node has reported one.
    quarantine_reason: Option<String>,
}

impl std::fmt::Debug for Server {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Server").field("now", &self.now).field("stage", &self.stage).finish_non_exhaustive()
    }
}

/// The components of a [`Server`], created by [`startup`](super::startup).
pub(super) struct ServerParts {
    pub(super) poll: Poll,
    pub(super) clock: Clock,
    pub(super) node: Node,
    pub(super) disk: StorageWorkers,
    pub(super) worst_loss: WorstLoss,
    pub(super) hashing: HashWorker,
    pub(super) delivery: DeliveryWorkers,
    pub(super) provider: ProviderWorkers,
    pub(super) files: FileWorker,
    pub(super) acceptor: Acceptor,
    pub(super) clients: Clients,
    pub(super) proxy_sessions: ProxyPool,
    pub(super) http: HttpSettings,
    pub(super) network: PeerNetwork,
    pub(super) signals: Signals,
    pub(super) secrets: SecretReloader,
    pub(super) logging: Logging,
    pub(super) membership: MembershipRecorder,
    pub(super) joiner: Joiner,
    pub(super) local_problems: LocalProblems,
    pub(super) succession: SuccessionWatcher,
    pub(super) data: DataDir,
}

/// Builds a [`LoopContext`] from individual fields. A method would borrow the whole server.
macro_rules! context {
    ($server:ident) => {
        context!($server, $server.node.sender())
    };
    ($server:ident, $sender:expr) => {
        &mut LoopContext {
            now: $server.now,
            sender: $sender,
            timers: &mut $server.timers,
            registry: $server.poll.registry(),
            ids: &mut $server.ids,
        }
    };
}

impl Server {
    pub(super) fn new(parts: ServerParts) -> Server {
        Server {
            now: parts.clock.now(),
            poll: parts.poll,
            clock: parts.clock,
            timers: Timers::default(),
            ids: ConnIdAllocator::after(LAST_FIXED_TOKEN.0 as u64),
            node: parts.node,
            disk: parts.disk,
            worst_loss: parts.worst_loss,
            hashing: parts.hashing,
            delivery: parts.delivery,
            provider: parts.provider,
            files: parts.files,
            acceptor: parts.acceptor,
            clients: parts.clients,
            proxy_sessions: parts.proxy_sessions,
            http: parts.http,
            network: parts.network,
            signals: parts.signals,
            secrets: parts.secrets,
            logging: parts.logging,
            membership: parts.membership,
            joiner: parts.joiner,
            local_problems: parts.local_problems,
            succession: parts.succession,
            data: parts.data,
            scratch: vec![0; SCRATCH_BYTES],
            loop_stats: LoopStats::new(),
            stage: ShutdownStage::Running,
            has_storage_results: false,
            has_ended_streams: false,
            quarantine_reason: None,
        }
    }

    /// Runs the event loop until shutdown or a fatal error. Returns a reason if the server must be started again.
    ///
    /// # Errors
    /// Returns the fatal error. The process must then exit without attempting further writes.
    pub(crate) fn serve(mut self, watchdog: &Watchdog) -> Result<Option<Restart>, ServerError> {
        let error = watchdog.supervise(|| self.run_loop(watchdog)).err();
        self.files.stop(WORKER_STOP_TIMEOUT);
        // A reader may stumble over deleted files first, so let the writer finish its last check.
        let last_error = self.disk.stop(WORKER_STOP_TIMEOUT).map(ServerError::Failed);
        if let Some(lost) = self.worst_loss.get() {
            let reason = format!("{lost} (in {})", self.data.path().display());
            if self.membership.has_other_voters() && self.stage == ShutdownStage::Running {
                log::error!("{reason}; this server has stopped acknowledging");
                return Ok(Some(Restart { reason, loss: Some(lost.kind) }));
            }
            let advice = "the server has stopped acknowledging: put the files back, and start it again";
            return Err(ServerError::Damaged(format!("{reason}; {advice}")));
        }
        match error.or(last_error) {
            Some(error) => Err(error),
            None => Ok(self.quarantine_reason.map(|reason| Restart { reason, loss: None })),
        }
    }

    fn run_loop(&mut self, watchdog: &Watchdog) -> Result<(), ServerError> {
        let mut events = Events::with_capacity(limits::EVENTS_PER_ITERATION);
        self.timers.set(TimerKey::Keepalive, self.now.tick.after(limits::KEEPALIVE_TICK));
        // The node first reports the members, if they differ from the file.
        self.settle()?;
        self.network.links.dial_all(context!(self));
        while self.run_iteration(&mut events)? {
            watchdog.record_progress();
        }
        Ok(())
    }

    /// Runs one iteration. Returns false if the loop should exit.
    fn run_iteration(&mut self, events: &mut Events) -> Result<bool, ServerError> {
        let wake = self.wake_at();
        self.wait(events, wake)?;
        let keep_running = self.handle_signals();
        self.collect_worker_results()?;
        self.read_peers();
        if self.is_late(wake) {
            self.catch_up(events)?;
        }
        // This must follow the peers, which may have shown that another cluster has replaced this one.
        self.succession.advance(self.now, &mut self.node, &self.network.links)?;
        while let Some(timer) = self.timers.due(self.now.tick) {
            self.on_timer(timer);
        }
        if self.node.deadline().is_some_and(|deadline| deadline <= self.now.tick) {
            self.node.step(self.now, Input::Timer);
        }
        self.sync_http_auth();
        let sender = self.node.sender();
        self.acceptor.accept(
            &mut self.network.links,
            &mut self.clients,
            &self.http,
            &mut self.node,
            context!(self, sender),
        );
        if !self.disk.is_behind() {
            let sender = self.node.sender();
            self.clients.read(&mut self.node, &mut self.scratch, context!(self, sender));
        }
        self.network.links.read_files(&mut self.scratch, context!(self));
        self.network.forward_inputs(&mut self.node, self.now);
        self.settle()?;
        let sender = self.node.sender();
        self.network.flush_files(&mut self.node, context!(self, sender));
        self.membership.observe(&self.node);
        let is_done = || self.stage.is_done(&self.clients, &self.network.links, &self.disk);
        Ok(keep_running && self.quarantine_reason.is_none() && !is_done())
    }

    /// Returns the latest time at which the next iteration must start.
    fn wake_at(&self) -> Option<Tick> {
        [self.timers.next(), self.node.deadline(), self.proxy_sessions.deadline()].into_iter().flatten().min()
    }

    fn is_busy(&self) -> bool {
        self.network.is_busy()
            || self.network.links.files.is_busy()
            || self.has_storage_results
            || self.clients.has_unsent()
            || self.acceptor.is_busy()
            || (!self.disk.is_behind() && self.clients.has_unread(&self.node))
    }

    /// Waits for readiness events or until `wake`. The poll timeout is rounded up, so the deadline has passed when the
    /// wait times out.
    fn wait(&mut self, events: &mut Events, wake: Option<Tick>) -> Result<(), ServerError> {
        let now = self.clock.now().tick;
        self.loop_stats.record(self.now.tick, now);
        let timeout = if self.is_busy() {
            Some(Duration::ZERO)
        } else {
            wake.map(|wake| Duration::from_micros(wake.since(now).0))
        };
        self.poll_events(events, timeout)
    }

    fn poll_events(&mut self, events: &mut Events, timeout: Option<Duration>) -> Result<(), ServerError> {
        match self.poll.poll(events, timeout) {
            Ok(()) => {}
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(error) => return Err(ServerError::Failed(format!("cannot poll sockets: {error}"))),
        }
        self.now = self.clock.now();
        for event in events.iter() {
            match event.token() {
                CLIENT_LISTENER => self.acceptor.set_ready(ListenerKind::Client),
                HTTP_LISTENER => self.acceptor.set_ready(ListenerKind::Web),
                PEER_LISTENER => self.acceptor.set_ready(ListenerKind::Peer),
                DATAGRAMS => self.network.datagrams.ready = true,
                SIGNALS => self.signals.set_ready(),
                // Worker results are checked in every iteration anyway.
                WAKER => {}
                Token(id) => {
                    let id = ConnId(id as u64);
                    // Errors and EOF are detected by reading.
                    let has_hung_up = event.is_read_closed() || event.is_error();
                    let readable = event.is_readable() || has_hung_up;
                    let writable = event.is_writable() || event.is_error();
                    if self.clients.ready(id, readable, writable) {
                        self.clients.record_hangup(id, has_hung_up);
                    } else {
                        self.network.links.ready(id, readable, writable);
                        self.network.links.record_hangup(id, has_hung_up);
                    }
                }
            }
        }
        Ok(())
    }

    /// Returns whether this iteration started well after its deadline, because the previous one was slow or the process
    /// was suspended.
    fn is_late(&self, wake: Option<Tick>) -> bool {
        wake.is_some_and(|wake| self.now.tick.since(wake) > limits::LATE_WAKE)
    }

    /// Reads the heartbeats and messages that arrived while this process was stalled, so that healthy peers are not
    /// suspected of having failed.
    fn catch_up(&mut self, events: &mut Events) -> Result<(), ServerError> {
        for _ in 0..limits::CATCH_UP_ROUNDS {
            self.poll_events(events, Some(Duration::ZERO))?;
            self.collect_worker_results()?;
            if events.is_empty() && !self.network.is_busy() {
                return Ok(());
            }
            self.read_peers();
        }
        Ok(())
    }

    fn read_peers(&mut self) {
        let sender = self.node.sender();
        self.network.read(&mut self.node, &mut self.scratch, context!(self, sender));
    }

    /// Reconfigures the HTTP connections if the node's effective authentication mode has changed.
    fn sync_http_auth(&mut self) {
        if self.http.applied_auth() != self.node.auth() {
            self.reconfigure_http();
        }
    }

    /// Ends the live HTTP subscriptions once per outage. New ones are rejected when they are dispatched.
    fn watch_outage(&mut self) {
        let outage = self.node.live_stream_outage();
        if !std::mem::replace(&mut self.has_ended_streams, outage.is_some())
            && let Some(reason) = outage
        {
            self.clients.end_live_streams(reason, context!(self));
        }
    }

    fn reconfigure_http(&mut self) {
        self.http.apply(self.node.auth(), &mut self.clients, context!(self));
    }

    fn collect_worker_results(&mut self) -> Result<(), ServerError> {
        // Limit the number of read results per iteration. Otherwise, clients that are catching up on history could
        // produce an endless stream of them and starve all other clients.
        let mut reads = 0;
        while reads < limits::LOG_RESPONSES_MAX
            && let Some(result) = self.disk.next_result(self.now.tick)
        {
            reads += usize::from(matches!(result, StorageResult::Read(_)));
            match result {
                StorageResult::Persisted(id) => self.node.step(self.now, Input::Persisted(id)),
                StorageResult::Read(result) => self.node.step(self.now, Input::Read(result)),
                StorageResult::Kept(kept) => self.node.step(self.now, Input::Kept(kept)),
                // Nothing written since the last successful sync can be trusted. The next start recovers from disk.
                StorageResult::Failed { what } => return Err(ServerError::Failed(what)),
            }
        }
        self.has_storage_results = reads == limits::LOG_RESPONSES_MAX;
        self.node.set_disk_full(self.disk.is_disk_full());
        self.node.set_output_congested(self.clients.is_congested());
        self.files.reports()?.into_iter().for_each(|report| self.node.step(self.now, Input::File(report)));
        while let Some((ticket, hashed)) = self.hashing.next_result() {
            self.node.step(self.now, Input::Hashed(ticket, hashed));
        }
        while let Some((job, report)) = self.provider.next_report() {
            self.node.step(self.now, Input::Provider(job, report.into()));
        }
        while let Some(report) = self.delivery.next_report() {
            self.node.step(self.now, Input::Delivery(report));
        }
        if let Some(certificate) = self.clients.certificates.take_status() {
            self.http.set_client_tls(certificate.identity.client_tls());
            self.reconfigure_http();
            self.node.set_certificate(certificate.status, certificate.identity.pins(), certificate.is_rejected);
        }
        while let Some(reloaded) = self.secrets.next_reload() {
            let file = reloaded.map(|(file, local_clients)| {
                self.acceptor.set_local_clients(local_clients);
                self.apply_secrets(ReloadedSecrets { secrets: file.secrets.clone(), tokens: file.http.tokens.clone() });
                Arc::new(file)
            });
            self.node.step(self.now, Input::Reload(file));
        }
        if let Some(found) = self.local_problems.take_change(self.clients.is_full()) {
            if self.http.set_shared_name(&found.shared_name) {
                self.reconfigure_http();
            }
            self.node.set_surroundings(found.problems, found.shared_name);
        }
        self.network.collect_lookups(context!(self));
        let sender = self.node.sender();
        self.joiner.advance((&mut self.node, &mut self.network.links), &mut self.membership, context!(self, sender))
    }

    /// Applies reloaded secrets and tokens. Peer links stay up, but streams that depend on a removed token are closed.
    fn apply_secrets(&mut self, ReloadedSecrets { secrets, tokens }: ReloadedSecrets) {
        log::info!("reloaded {} cluster secret(s) and {} token(s)", secrets.len(), tokens.len());
        self.http.set_tokens(http::Tokens(tokens));
        self.reconfigure_http();
        self.network.set_secrets(&secrets);
        self.node.step(self.now, Input::Secrets(secrets));
    }

    fn on_timer(&mut self, timer: TimerKey) {
        match timer {
            TimerKey::Hello(id) => self.clients.hello_timeout(id, context!(self)),
            TimerKey::Linger(id) => {
                let sender = self.node.sender();
                self.clients.remove(id, &mut self.node, context!(self, sender));
            }
            TimerKey::Shake(id) => self.network.links.handshake_timeout(id, context!(self)),
            TimerKey::Silence(id) => self.network.links.check_idle(id, context!(self)),
            TimerKey::Dial(server) => self.network.links.dial(server, context!(self)),
            TimerKey::FileLink(server) => self.network.links.files.on_timer(server, context!(self)),
            TimerKey::RateLimit => self.clients.resume_throttled(),
            TimerKey::Keepalive => {
                self.clients.keepalive(self.node.cluster_time(self.now));
                self.clients.close_banned(&self.node, context!(self));
                self.timers.set(TimerKey::Keepalive, self.now.tick.after(limits::KEEPALIVE_TICK));
            }
            TimerKey::Accept(kind) => self.acceptor.resume(kind),
            TimerKey::AbandonClients => self.stage.abandon_clients(),
            TimerKey::Stop => self.stage.time_out(),
        }
    }

    /// Applies the node's effects and sends output until no work is left, for at most [`SETTLE_ROUNDS`] rounds.
    fn settle(&mut self) -> Result<(), ServerError> {
        let mut budget = SendBudget::default();
        for _ in 0..SETTLE_ROUNDS {
            let mut idle = true;
            while let Some(effect) = self.node.poll() {
                idle = false;
                self.apply_effect(effect)?;
            }
            self.sync_http_auth();
            self.watch_outage();
            self.clients.wake_subscribers(&self.node);
            self.disk.submit_queued();
            self.files.submit_waiting();
            self.network.links.flush(context!(self));
            let sender = self.node.sender();
            self.clients.flush(&mut self.node, &mut budget, context!(self, sender));
            idle &= !self.network.forward_inputs(&mut self.node, self.now) && !self.run_local_requests();
            if idle {
                break;
            }
        }
        Ok(())
    }

    /// Handles the clients' [`LocalRequest`]s and then runs the proxy sessions. Returns whether any proxy session
    /// produced output.
    fn run_local_requests(&mut self) -> bool {
        for (requester, local_request) in std::mem::take(&mut self.clients.errands) {
            let submission = match local_request {
                LocalRequest::Post(message) => (*message).into(),
                LocalRequest::Submit(submission) => *submission,
                LocalRequest::Metrics => {
                    let page = metrics::render(self.now, &self.node, &self.disk, &self.loop_stats, &self.clients);
                    self.clients.send_metrics(requester, &page);
                    continue;
                }
            };
            proxy_sessions::post(&mut self.proxy_sessions, self.now.tick, requester, submission, &self.node);
        }
        proxy_sessions::run(&mut self.proxy_sessions, self.now, &mut self.node, &mut self.clients, &mut self.ids)
    }

    fn apply_effect(&mut self, effect: Effect) -> Result<(), ServerError> {
        match effect {
            Effect::Append(append) => self.disk.append(append, self.now.tick),
            Effect::Index(events) => self.disk.index(events),
            Effect::Read(request) => self.disk.read(request),
            Effect::Peer(server, message) => self.network.links.send(server, &message, context!(self)),
            Effect::Datagram(datagram) => self.network.datagrams.send(datagram, self.node.sender(), self.now.tick),
            Effect::Reply(conn, response) => {
                if let Some(response) = self.proxy_sessions.on_response(self.now.tick, conn, response) {
                    self.clients.reply_from_node(conn, &response, &self.node);
                }
            }
            Effect::Usage(conn, id) => {
                let (turn_most_us, turn_longest_us) = self.loop_stats.p999_and_max();
                let usage = Usage { turn_most_us, turn_longest_us, ..machine::usage() };
                self.clients.reply(conn, &Response::Usage { id, usage });
            }
            Effect::Deliver(conns) => conns.into_iter().for_each(|conn| self.clients.deliver(conn)),
            Effect::Close(conn) => self.clients.close_after_flush(conn, context!(self)),
            Effect::Event(event) => {
                let level = match event.level {
                    LogLevel::Error => log::Level::Error,
                    LogLevel::Warn => log::Level::Warn,
                    LogLevel::Info => log::Level::Info,
                    LogLevel::Debug => log::Level::Debug,
                };
                log::log!(level, "{}", event.text);
            }
            Effect::Stopped => self.stage.on_node_stopped(self.disk.last_sync_requested(), context!(self)),
            Effect::Seed(rooms) => self.disk.seed(rooms),
            Effect::Trim(index) => self.disk.trim(index),
            Effect::Keep(job) => self.disk.maintain(job),
            Effect::File(job) => self.files.push(job),
            Effect::Hash(ticket, job) => self.hashing.push(ticket, job),
            Effect::Delivery(job) => self.delivery.push(job, self.node.cluster_time(self.now).wall_ms),
            Effect::Provider(id, job) => self.provider.push(id, *job, self.node.cluster_time(self.now).wall_ms),
            Effect::Renounce(reason) => {
                log::error!("{reason}");
                self.quarantine_reason.get_or_insert(reason);
            }
            Effect::Config(config) => self.on_config(&config),
            Effect::Removed(text) => {
                log::info!("{text}");
                if self.stage == ShutdownStage::Running {
                    self.stop();
                }
            }
            Effect::Misconfigured(text) => return Err(ServerError::Misconfigured(text)),
        }
        Ok(())
    }

    /// Applies a change of the effective configuration.
    fn on_config(&mut self, config: &Arc<crate::config::Config>) {
        self.local_problems.set_config(config);
        self.network.set_members(&config.servers, context!(self));
        self.http.set_config(config, self.network.unadvertised());
        self.clients.reconfigure(config);
        self.delivery.set_config(config.delivery());
        self.provider.set_config(config);
        self.network.links.set_timing(config.timing);
        self.reconfigure_http();
    }

    /// Handles pending signals. Returns false to exit immediately.
    fn handle_signals(&mut self) -> bool {
        for action in self.signals.take() {
            match (action, self.stage) {
                (SignalAction::Reopen, _) => {
                    self.logging.reopen();
                    log::info!("reopened the log file");
                    self.clients.certificates.request_reload();
                    self.secrets.request_reload();
                }
                (SignalAction::Stop, ShutdownStage::Running) => self.stop(),
                (SignalAction::Stop, _) => {
                    log::warn!("received a second stop signal; exiting immediately");
                    return false;
                }
            }
        }
        true
    }

    /// Starts a graceful shutdown: stops accepting clients, transfers leadership, then flushes appends and output.
    fn stop(&mut self) {
        self.stage.start(context!(self));
        // With the listeners closed, clients fail over to other servers immediately.
        self.acceptor.close_to_clients();
        self.node.step(self.now, Input::Stop);
    }
}
