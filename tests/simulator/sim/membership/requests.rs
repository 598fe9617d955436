//! Membership requests of operators and joining servers. Each request goes to a random server, on a new connection that
//! has proved the cluster secret, and is repeated until it has a result. Some also arrive again much later.

use syncnet::model::{ChangeError, ErrorCode, MemberChange, MemberList, Request, Response};
use syncnet::node::Input;
use syncnet::protocol::{Codec, native};
use syncnet::types::{ConnId, LogIndex, Origin, Span};

use super::MembershipEvent;
use crate::sim::plan::{Delay, server_id};
use crate::sim::server::Arrival;
use crate::sim::world::{SimEvent, World};

/// How long a requester waits for a response. It can be shorter than a change takes.
const RESPONSE_TIMEOUT: Delay = Delay::new(100_000, 1_500_000);
/// The pause before a requester retries.
const RETRY_DELAY: Delay = Delay::new(1_000, 200_000);
/// The pause before an operator's next change.
const OPERATOR_PAUSE: Delay = Delay::new(1_000, 1_200_000);
/// The percentage of changes that arrive twice, and the delay of the second copy.
const DUPLICATES: (u64, Delay) = (40, Delay { low: 1_000, high: 2_000_000, slow: 30 });
/// How many times an operator sends a change before it gives up.
const ATTEMPTS_MAX: u32 = 12;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Requester {
    Operator(u64),
    /// The server with this index, while it asks to be added.
    Joiner(usize),
}

/// What a requester is doing.
#[derive(Debug, Default)]
pub struct Task {
    pub goal: Option<MemberChange>,
    attempts: u32,
    /// The connection on which it expects a response.
    conn: Option<ConnId>,
    /// Identifies the wakeup that it waits for.
    generation: u64,
}

impl World {
    fn task(&mut self, requester: Requester) -> &mut Task {
        self.membership.tasks.entry(requester).or_default()
    }

    pub(super) fn set_goal(&mut self, requester: Requester, change: MemberChange) {
        *self.task(requester) = Task { goal: Some(change), ..Task::default() };
        self.wake_after(requester, Delay::new(0, 0));
    }

    pub(super) fn clear_goal(&mut self, operator: Requester) {
        *self.task(operator) = Task::default();
        self.wake_later(operator);
    }

    pub(super) fn wake_later(&mut self, requester: Requester) {
        let delay = if self.task(requester).goal.is_some() { RETRY_DELAY } else { OPERATOR_PAUSE };
        self.wake_after(requester, delay);
    }

    fn wake_after(&mut self, requester: Requester, delay: Delay) {
        let (generation, delay) = (self.membership.rng.draw(), delay.draw(&mut self.membership.rng));
        self.task(requester).generation = generation;
        self.schedule_after(delay, SimEvent::Membership(MembershipEvent::Wake { requester, generation }));
    }

    pub(super) fn wake_requester(&mut self, requester: Requester, generation: u64) {
        let Some(task) = self.membership.tasks.get(&requester).filter(|task| task.generation == generation) else {
            return;
        };
        if let (Requester::Joiner(at), Some(join)) = (requester, task.goal.clone()) {
            if !self.is_joining(at) {
                return self.cancel_join(at);
            }
            return self.send_change(requester, LogIndex(0), join);
        }
        if task.attempts >= ATTEMPTS_MAX {
            self.coverage.increment("membership changes abandoned");
            return self.clear_goal(requester);
        }
        self.maintain_machines();
        if !self.faults_active {
            self.restart_stranded_clients();
        }
        self.send_and_wait(requester, Request::Members { id: 1 });
    }

    pub(super) fn send_change(&mut self, requester: Requester, base: LogIndex, change: MemberChange) {
        self.log_trace(|| format!("{requester:?} requests {change:?} after membership entry {base}"));
        self.oracle.members.requested(base, &change);
        let task = self.task(requester);
        (task.goal, task.attempts) = (Some(change.clone()), task.attempts + 1);
        let request = Request::ChangeMembers { id: 1, base, change: Box::new(change) };
        if self.membership.rng.chance(DUPLICATES.0) {
            let delay = DUPLICATES.1.draw(&mut self.membership.rng);
            self.schedule_after(delay, SimEvent::Membership(MembershipEvent::Duplicate(Box::new(request.clone()))));
        }
        self.send_and_wait(requester, request);
    }

    pub(super) fn send_duplicate(&mut self, request: Request) {
        if self.faults_active && self.send_to_any_server(request, None).is_some() {
            self.coverage.increment("membership requests duplicated");
        }
    }

    fn send_and_wait(&mut self, requester: Requester, request: Request) {
        let from = if let Requester::Joiner(at) = requester { Some(at) } else { None };
        let conn = self.send_to_any_server(request, from);
        self.task(requester).conn = conn;
        self.wake_after(requester, RESPONSE_TIMEOUT);
    }

    /// Sends a request to a server that is reachable from machine `from`, if there is one.
    fn send_to_any_server(&mut self, request: Request, from: Option<usize>) -> Option<ConnId> {
        let is_cut = |to| from.is_some_and(|from| from == to || self.net.is_cut(from, to) || self.net.is_cut(to, from));
        let reachable = (0..self.servers.len()).filter(|&to| self.servers[to].process.is_some() && !is_cut(to));
        let reachable: Vec<usize> = reachable.collect();
        let to = *self.membership.rng.pick(&reachable)?;
        self.conn_count += 1;
        let conn = ConnId(self.conn_count);
        self.membership.pending.insert(conn, (to, request.clone()));
        let came = Input::ClientCame(conn, Codec::Native(native::VERSIONS.1), Origin(0));
        for input in [came, Input::SecretProved(conn), Input::Client(conn, request)] {
            self.arrive(to, Arrival::Input(input));
        }
        Some(conn)
    }

    /// Sends a server's response on its way, if it belongs to a membership request.
    pub fn route_member_response(&mut self, conn: ConnId, response: &Response) {
        let is_result =
            matches!(response, Response::Members { .. } | Response::MembersChanged { .. } | Response::Refused { .. });
        if is_result && self.membership.pending.contains_key(&conn) {
            let delay = Span(1 + self.plan.client.draw(&mut self.membership.rng).0);
            let response = Box::new(response.clone());
            self.schedule_after(delay, SimEvent::Membership(MembershipEvent::Response { conn, response }));
        }
    }

    pub(super) fn on_member_response(&mut self, conn: ConnId, response: Response) {
        let Some((server, request)) = self.membership.pending.remove(&conn) else { return };
        self.arrive(server, Arrival::Input(Input::ClientGone(conn)));
        self.log_trace(|| format!("{} responds to {request:?} with {response:?}", server_id(server)));
        let change = if let Request::ChangeMembers { change, .. } = &request { Some(&**change) } else { None };
        let result = self.check_member_response(change, &response);
        self.check(result.map_err(|text| format!("response from {}: {text}", server_id(server))));
        let Some((&requester, _)) = self.membership.tasks.iter().find(|(_, task)| task.conn == Some(conn)) else {
            return;
        };
        self.wake_later(requester);
        match (response, change) {
            (Response::Members { list, .. }, _) => self.on_member_list(requester, &list),
            (Response::MembersChanged { result, .. }, Some(change)) => self.on_change_result(requester, change, result),
            _ => {}
        }
    }

    fn check_member_response(&mut self, change: Option<&MemberChange>, response: &Response) -> Result<(), String> {
        match response {
            Response::Members { list, .. } | Response::MembersChanged { result: Ok(list), .. } => {
                return self.oracle.members.check_reported((list.index, &list.membership), change);
            }
            Response::MembersChanged { result: Err(error), .. } => self.coverage.increment(match error {
                ChangeError::Outdated => "outdated membership changes rejected",
                ChangeError::Rejected(reason) if reason.contains("quorum") => "changes without a quorum rejected",
                ChangeError::Rejected(_) => "invalid membership changes rejected",
                _ => "membership changes deferred",
            }),
            Response::Refused { code: ErrorCode::NotPermitted | ErrorCode::LoginNeeded, text, .. } => {
                return Err(format!("the operator was rejected: {text}"));
            }
            _ => {}
        }
        Ok(())
    }

    fn on_change_result(
        &mut self,
        requester: Requester,
        change: &MemberChange,
        result: Result<Box<MemberList>, ChangeError>,
    ) {
        match (requester, result) {
            (Requester::Joiner(at), Ok(list)) => self.on_joined(at, (list.index, list.membership)),
            // The server exits. A supervisor restarts a member, and an operator gives up on any other machine.
            (Requester::Joiner(at), Err(ChangeError::Rejected(_))) if !self.is_member(at) => self.switch_off(at),
            (Requester::Operator(_), Ok(list)) => self.on_change_made(requester, change, &list.membership),
            (Requester::Operator(_), Err(ChangeError::Rejected(reason))) => {
                self.membership.last_rejection = reason;
                self.clear_goal(requester);
            }
            (_, Err(_)) => {}
        }
    }
}
