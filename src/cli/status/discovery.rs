//! Finds the servers of a cluster and queries them in parallel: first the given addresses, and then those that the
//! response with the newest membership advertises. Behind port mapping, the advertised addresses may not work from here,
//! so a server is remembered at the first address in that order at which it responded.

use std::collections::BTreeMap;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::{Duration, Instant};

use super::exchange::{
    Endpoint, QueryError, StatusClient, StatusResponse, query_cluster_id, query_status_and_history, with_answer,
};
use super::outsiders::{Identity, not_a_member, several_clusters};
use super::rows::{ServerRow, Survey, is_unreachable};
use crate::client::resolver;
use crate::client::tcp::duration;
use crate::limits;
use crate::model::{ClusterHistory, Problem};
use crate::types::{ClusterId, FeatureLevel, ServerId, Span};
use crate::util::dns::Answer;

/// How much longer than its timeout a query thread is waited for.
const THREAD_SLACK: Duration = Duration::from_millis(200);

type Reply = (StatusResponse, Option<ClusterHistory>);
pub(super) type Histories = BTreeMap<ServerId, ClusterHistory>;

/// Implements [`survey`](super::query::survey). With `history_since_ms`, also returns the servers' histories.
pub(super) fn discover(
    addresses: &[String],
    history_since_ms: Option<u64>,
    timeout: Span,
    client: &StatusClient,
) -> (Survey, Histories) {
    let (sender, receiver) = channel();
    let (targets, responses, identities, histories) = Default::default();
    let mut discovery =
        Discovery { history_since_ms, timeout, client, sender, targets, responses, identities, histories };
    addresses.iter().for_each(|address| discovery.add(address, true));
    discovery.collect(&receiver);
    if discovery.has_unreachable_server() {
        discovery.confirm();
    }
    (discovery.finish(), discovery.histories)
}

/// A `host:port` to query. Its host may resolve to several servers.
struct Target {
    address: String,
    is_given: bool,
    endpoints: Vec<Endpoint>,
    /// The number of threads that have not reported yet.
    pending: usize,
    has_responded: bool,
    errors: Vec<QueryError>,
}

/// The result of a thread.
enum Progress {
    Resolved(Answer),
    Responded(Endpoint, Box<Reply>),
    /// The server did not accept our credentials, which may be those of another cluster.
    Denied(QueryError, Option<ClusterId>),
}

/// The index of a target, and what happened there.
type Report = (usize, Result<Progress, QueryError>);

struct Discovery<'a> {
    history_since_ms: Option<u64>,
    timeout: Span,
    client: &'a StatusClient,
    sender: Sender<Report>,
    targets: Vec<Target>,
    /// The responses from the cluster that responded first, with the indexes of their targets.
    responses: Vec<(usize, Endpoint, StatusResponse)>,
    /// Those of all servers that responded.
    identities: Vec<Identity>,
    histories: Histories,
}

impl Discovery<'_> {
    fn add(&mut self, address: &str, is_given: bool) {
        if self.targets.iter().any(|target| target.address == address) {
            return;
        }
        let address = address.to_string();
        let target = Target {
            address: address.clone(),
            is_given,
            endpoints: vec![],
            pending: 0,
            has_responded: false,
            errors: vec![],
        };
        self.targets.push(target);
        let (trust, timeout) = (self.client.trust.clone(), self.client.timeouts(self.timeout).connect);
        self.spawn(self.targets.len() - 1, move || {
            Ok(Progress::Resolved(resolver::resolve(&address, &trust, timeout)?))
        });
    }

    fn spawn(&mut self, at: usize, job: impl FnOnce() -> Result<Progress, QueryError> + Send + 'static) {
        let (target, sender) = (&mut self.targets[at], self.sender.clone());
        let thread = std::thread::Builder::new().name("query".to_string());
        // The receiver is gone if the job took too long.
        match thread.spawn(move || drop(sender.send((at, job())))) {
            Ok(_) => target.pending += 1,
            Err(error) => target.errors.push(QueryError::Unreachable(format!("cannot spawn thread: {error}"))),
        }
    }

    fn collect(&mut self, receiver: &Receiver<Report>) {
        let wait =
            self.client.timeouts(self.timeout).limit(duration(Span(u64::MAX))).unwrap_or_default() + THREAD_SLACK;
        let mut since = Instant::now();
        while self.targets.iter().any(|target| target.pending > 0 && self.is_needed(target)) {
            let deadline = since + if self.have_all_running_responded() { self.short_wait() } else { wait };
            let Ok((at, result)) = receiver.recv_timeout(deadline.saturating_duration_since(Instant::now())) else {
                return;
            };
            self.targets[at].pending -= 1;
            match result {
                Ok(Progress::Resolved(answer)) => self.query(at, &answer),
                Ok(Progress::Responded(endpoint, response)) => {
                    let (is_first, known) = (self.responses.is_empty(), self.targets.len());
                    self.record(at, endpoint, *response);
                    if is_first || self.targets.len() > known || self.have_all_running_responded() {
                        since = Instant::now();
                    }
                }
                Ok(Progress::Denied(error, id)) => {
                    self.identities.push(Identity { address: self.targets[at].address.clone(), names: None, id });
                    self.targets[at].errors.push(error);
                }
                Err(error) => self.targets[at].errors.push(error),
            }
        }
    }

    /// Returns how long to wait for a silent address once the servers that were expected have responded.
    fn short_wait(&self) -> Duration {
        Duration::from_micros(self.timeout.0 / limits::SILENT_ADDRESS_TIMEOUT_DIVISOR)
    }

    fn has_unreachable_server(&self) -> bool {
        let rows = self.finish().rows;
        rows.iter().any(|row| is_unreachable(&rows, row))
    }

    /// Queries the servers again, because one that seems unreachable may have failed or recovered during the first queries.
    /// Where a query fails, the first result stands.
    fn confirm(&mut self) {
        std::thread::sleep(duration(limits::UNREACHABLE_CONFIRMATION_DELAY));
        let is_silent =
            |target: &Target| !target.has_responded && !target.errors.iter().any(QueryError::is_from_a_server);
        let silent = self.targets.iter().enumerate().filter(|(_, target)| is_silent(target));
        let silent = silent.flat_map(|(at, target)| target.endpoints.iter().map(move |it| (at, it.clone(), false)));
        let known = self.responses.iter().map(|(at, endpoint, _)| (*at, endpoint.clone(), true));
        let ((sender, receiver), mut awaited) = (channel(), 0);
        for (at, endpoint, is_known) in known.chain(silent) {
            let (since_ms, timeout, client, sender) =
                (self.history_since_ms, self.timeout, self.client.clone(), sender.clone());
            let thread = std::thread::Builder::new().spawn(move || {
                let result = query_status_and_history(&endpoint, since_ms, timeout, &client);
                drop(sender.send((at, endpoint, is_known, result)));
            });
            awaited += usize::from(is_known && thread.is_ok());
        }
        drop(sender);
        while awaited > 0 || self.has_unreachable_server() {
            let report = if awaited > 0 { receiver.recv().ok() } else { receiver.recv_timeout(self.short_wait()).ok() };
            let Some((at, endpoint, is_known, result)) = report else { return };
            awaited -= usize::from(is_known);
            match result {
                Ok(reply) if is_known => self.update(&endpoint, reply),
                Ok(reply) => self.record(at, endpoint, reply),
                Err(_) => {}
            }
        }
    }

    /// Replaces a response with a later one, unless that describes other members. A peer counts as running only if both say so.
    fn update(&mut self, endpoint: &Endpoint, (mut new, history): Reply) {
        let Some((.., old)) = self.responses.iter_mut().find(|(_, at, _)| at == endpoint) else { return };
        old.row.health.running.retain(|id| new.row.health.running.contains(id));
        if old.row.id == new.row.id && old.servers == new.servers {
            new.row.health.running = std::mem::take(&mut old.row.health.running);
            new.row.health.cluster = old.row.health.cluster;
            self.histories.extend(history.map(|history| (new.row.id, history)));
            *old = new;
        }
    }

    fn query(&mut self, at: usize, answer: &Answer) {
        for &socket in answer.addresses.iter().take(limits::STATUS_ADDRESSES_PER_NAME_MAX) {
            let endpoint = Endpoint { address: self.targets[at].address.clone(), socket: Some(socket) };
            self.targets[at].endpoints.push(endpoint.clone());
            let (timeout, client, answer) = (self.timeout, self.client.clone(), answer.clone());
            let since_ms = self.history_since_ms;
            self.spawn(at, move || {
                let cluster_id = || query_cluster_id(&endpoint, timeout, &client);
                let result = query_status_and_history(&endpoint, since_ms, timeout, &client);
                let (mut response, history) = match with_answer(&answer, &client, result) {
                    Err(error) if error.denial().is_some() => return Ok(Progress::Denied(error, cluster_id())),
                    result => result?,
                };
                if response.row.health.quorum.is_none() && response.row.supports >= FeatureLevel::MEMBERSHIP {
                    response.row.health.cluster = cluster_id();
                }
                Ok(Progress::Responded(endpoint, Box::new((response, history))))
            });
        }
    }

    fn record(&mut self, at: usize, endpoint: Endpoint, (response, history): Reply) {
        self.targets[at].has_responded = true;
        let identity = Identity::of(&endpoint.address, &response);
        let mut is_foreign =
            self.responses.iter().any(|(_, at, known)| Identity::of(&at.address, known).contradicts(&identity));
        // Of several clusters, describe one that works. The remedies for another would make things worse.
        if is_foreign && response.row.serves && !self.responses.iter().any(|(.., known)| known.row.serves) {
            (self.responses, self.histories, is_foreign) = (Vec::new(), Histories::new(), false);
        }
        self.identities.push(identity);
        match self.newest() {
            _ if is_foreign => return,
            Some(newest) if recency(newest) >= recency(&response) => {}
            _ => {
                let discovered = self.targets.iter().filter(|target| !target.is_given).count();
                let others = response.servers.iter().filter(|server| server.id != response.row.id);
                let others = others.take(limits::CLIENT_SERVERS_MAX.saturating_sub(discovered));
                others.for_each(|server| self.add(&server.address, false));
            }
        }
        self.histories.extend(history.map(|history| (response.row.id, history)));
        self.responses.push((at, endpoint, response));
    }

    /// Returns the first of the responses with the newest membership.
    fn newest(&self) -> Option<&StatusResponse> {
        self.responses.iter().rev().map(|(.., response)| response).max_by_key(|response| recency(response))
    }

    /// Returns whether the members have changed and none has this address, which may be that of a removed server.
    fn is_obsolete(&self, address: &str) -> bool {
        self.newest().is_some_and(|newest| {
            !newest.row.health.membership.roles.is_empty() && newest.servers.iter().all(|it| it.address != address)
        })
    }

    fn response_of(&self, id: ServerId) -> Option<&(usize, Endpoint, StatusResponse)> {
        self.responses.iter().filter(|(.., response)| response.row.id == id).min_by_key(|(at, ..)| *at)
    }

    /// Returns whether the outcome at a target matters. An advertised address does not once its server has responded.
    fn is_needed(&self, target: &Target) -> bool {
        let servers = self.newest().into_iter().flat_map(|newest| &newest.servers);
        let mut silent = servers.filter(|server| self.response_of(server.id).is_none());
        target.is_given || silent.any(|server| server.address == target.address)
    }

    /// Returns whether a server with a quorum has responded, and so have all that it hears from.
    fn have_all_running_responded(&self) -> bool {
        let mut serving = self.responses.iter().map(|(.., response)| &response.row).filter(|row| row.serves);
        // The first releases do not report which servers are running.
        serving.any(|row| {
            row.supports >= FeatureLevel::MEMBERSHIP
                && row.health.running.iter().all(|id| self.response_of(*id).is_some())
        })
    }

    /// Lists the problems of the servers that responded, but have no row.
    fn outsider_problems(&self, newest: &StatusResponse) -> Vec<Problem> {
        let mut problems = Vec::from_iter(several_clusters(&self.identities));
        for (_, endpoint, StatusResponse { row, .. }) in &self.responses {
            if newest.servers.iter().all(|server| server.id != row.id) {
                problems.extend((!row.health.is_joining()).then(|| not_a_member(&endpoint.address, row.id)));
                problems.extend(row.health.problems.iter().cloned());
            }
        }
        problems
    }

    fn failures(&self) -> Vec<(String, QueryError)> {
        let mut failures = Vec::new();
        for target in self.targets.iter().filter(|target| self.is_needed(target)) {
            let timeout = (target.pending > 0).then_some(&QueryError::Timeout);
            // A name often has addresses without a listener, such as the IPv6 address of `localhost`.
            let is_relevant = |error: &&QueryError| !target.has_responded || error.is_from_a_server();
            for error in target.errors.iter().chain(timeout).filter(is_relevant) {
                let failure = (target.address.clone(), error.clone());
                if !failures.contains(&failure) {
                    failures.push(failure);
                }
            }
        }
        failures
    }

    fn finish(&self) -> Survey {
        let mut failures = self.failures();
        let Some(newest) = self.newest() else {
            let rows = self.targets.iter().map(|target| ServerRow::unknown(&target.address));
            return Survey { cluster: None, rows: rows.collect(), failures };
        };
        let row = |server| {
            let known = ServerRow::known(server, None);
            let Some((_, endpoint, response)) = self.response_of(server.id) else { return known };
            ServerRow { answer: Some(response.row.clone()), reached_at: Some(endpoint.clone()), ..known }
        };
        let mut rows: Vec<ServerRow> = newest.servers.iter().map(row).collect();
        rows.sort_by_key(|row| row.ring);
        // A survey is a released struct and gains no field. It does not matter which row reports a problem.
        if let Some(status) = rows.iter_mut().find_map(|row| row.answer.as_mut()) {
            status.health.problems.extend(self.outsider_problems(newest));
        }
        // The address may also be that of a running member behind port mapping.
        if !rows.iter().any(|row| is_unreachable(&rows, row)) {
            failures.retain(|(address, error)| error.is_from_a_server() || !self.is_obsolete(address));
        }
        Survey { cluster: Some(newest.cluster.clone()), rows, failures }
    }
}

fn recency(response: &StatusResponse) -> impl Ord {
    // A server without data knows only the servers in its file.
    (response.row.health.membership.recency(), response.row.commit > 0)
}
