//! One iteration of a simulated poll loop: passes pending input to the node, and checks the invariants.

use syncnet::model::Request;
use syncnet::node::{Input, Node};
use syncnet::protocol::wire::command::decode_operation;
use syncnet::protocol::wire::peer::PeerMessage;
use syncnet::types::{ConnId, Span, Tick};

use super::read_entries;
use super::schedule::ITERATIONS_MAX;
use crate::sim::plan::server_id;
use crate::sim::world::{SimEvent, World};

impl World {
    /// Schedules an iteration of the server's poll loop.
    pub fn wake_server(&mut self, at: usize) {
        let busy = self.plan.iteration.draw(&mut self.servers[at].rng);
        self.schedule_iteration(at, self.now.after(busy));
    }

    fn schedule_iteration(&mut self, at: usize, when: Tick) {
        let server = &mut self.servers[at];
        if server.process.is_some() && server.schedule.request(when) {
            let incarnation = server.incarnation;
            self.schedule_at(when, SimEvent::Iteration { server: at, incarnation });
        }
    }

    pub fn run_iteration(&mut self, at: usize, incarnation: u64) {
        let server = &mut self.servers[at];
        if server.incarnation != incarnation || !server.schedule.begin(self.now) {
            return;
        }
        if server.schedule.is_busy_loop() {
            return self.fail(format!("{} is in a busy loop: {ITERATIONS_MAX} iterations in 100 ms", server_id(at)));
        }
        self.servers[at].applied_before_iteration = self.applied(at);
        for _ in 0..self.servers[at].inbox.len() {
            let Some(arrival) = self.servers[at].inbox.pop_front() else {
                break;
            };
            for input in self.read_socket(at, arrival) {
                self.step(at, input);
            }
        }
        self.read_workload(at);
        let held_back = self.take_requests(at);
        let (now, due) = {
            let server = &self.servers[at];
            let now = server.now(self.now);
            let deadline = server.node().and_then(Node::deadline);
            (now, deadline.is_some_and(|deadline| deadline <= now.tick))
        };
        if due {
            self.step(at, Input::Timer);
        }
        self.drain(at);
        self.drive_proxy_sessions(at);
        self.pump(at);
        self.drain(at);
        self.drive_proxy_sessions(at);
        self.observe(at);
        let Some(process) = &self.servers[at].process else {
            return;
        };
        let deadline = [process.node.deadline(), process.proxy_sessions.deadline()].into_iter().flatten().min();
        if let Some(deadline) = deadline {
            let soonest = self.now.after(self.plan.iteration.draw(&mut self.rng));
            // Rounded up, like a poll timeout.
            let when =
                if deadline <= now.tick { soonest } else { self.servers[at].clock.world_time(deadline).max(soonest) };
            self.schedule_iteration(at, when);
        }
        if held_back {
            self.schedule_iteration(at, self.now.after(Span::from_ms(1)));
        }
    }

    pub fn step(&mut self, at: usize, input: Input) {
        let now = self.servers[at].now(self.now);
        self.trace_input(at, &input);
        match &input {
            Input::Peer(_, PeerMessage::Home(message)) => {
                self.oracle.homes.on_received(server_id(at), message, &mut self.coverage)
            }
            &Input::Peer(from, PeerMessage::ConfiguredAuth(auth)) => {
                self.authorization.iter_mut().for_each(|it| it.on_auth_announced(at, from, auth))
            }
            Input::Client(_, Request::Act(operation)) => {
                self.oracle.homes.on_client_operation(server_id(at), &operation.head)
            }
            _ => {}
        }
        let result = self.quorums.on_input(at, &input);
        self.check(result);
        let Some(process) = &mut self.servers[at].process else {
            return;
        };
        process.node.step(now, input);
        if self.plan.drain_each {
            self.drain(at);
        }
    }

    /// Passes an encoded client operation to the node.
    pub fn submit_encoded_operation(&mut self, at: usize, conn: u64, bytes: &[u8]) {
        let now = self.servers[at].now(self.now);
        self.log_trace(|| format!("{} < operation from {conn}: {:?}", server_id(at), decode_operation(bytes)));
        let Some(process) = &mut self.servers[at].process else { return };
        match decode_operation(bytes) {
            Ok(operation) => {
                self.oracle.homes.on_client_operation(server_id(at), &operation.head);
                process.node.submit_operation(now, ConnId(conn), operation, bytes)
            }
            Err(error) => {
                return self.fail(format!("cannot decode an operation that the protocol layer accepted: {error}"));
            }
        }
        if self.plan.drain_each {
            self.drain(at);
        }
    }

    pub fn drain(&mut self, at: usize) {
        while let Some(process) = &mut self.servers[at].process
            && let Some(effect) = process.node.poll()
        {
            self.effect(at, effect);
        }
    }

    fn trace_input(&self, at: usize, input: &Input) {
        self.log_trace(|| {
            let mut text = format!("{input:?}");
            text.truncate(text.char_indices().nth(220).map_or(text.len(), |(end, _)| end));
            format!("{} < {text}", server_id(at))
        });
    }

    /// Runs the invariant checks after an iteration.
    pub fn observe(&mut self, at: usize) {
        let Some(process) = &mut self.servers[at].process else {
            return;
        };
        let leads = process.node.cluster().role() == syncnet::consensus::ReplicaRole::Leader;
        let in_flight = leads && self.clients.iter().any(|client| client.core.unacknowledged() > 0);
        let membership_index = self.oracle.members.current_index();
        let reader = &mut process.reader;
        let mut read_older = |from, to| read_entries(reader, from, to);
        let result = self.oracle.observe(at, &process.node, in_flight, &mut self.coverage, &mut read_older);
        let counted = self.quorums.observe(at, process.node.cluster(), &mut self.coverage);
        let authorized = self.check_authorization();
        self.check(authorized.and(result).and(counted).and(self.check_timestamps()));
        if self.servers[0].incarnation <= self.plan.held_incarnations
            && self.oracle.model().level() > self.plan.held_level
        {
            self.fail("the feature level rose while it was held".to_string());
        }
        let has_membership_changed = self.oracle.members.current_index() != membership_index;
        self.check_committed_files(has_membership_changed);
        if has_membership_changed {
            self.aim_fault_at_commit(at);
        }
    }
}
