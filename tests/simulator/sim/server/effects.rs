//! Executes a node's effects on the simulated disk and network.

use syncnet::model::Response;
use syncnet::node::{Effect, HashJob, HashResult, Input};
use syncnet::protocol::wire::datagram::{DatagramEnvelope, encode_datagram};
use syncnet::protocol::wire::peer::PeerMessage;
use syncnet::storage::log::reader::queue::ReaderJob;
use syncnet::types::{ConnId, LogLevel, ServerId};

use super::password_hash;
use crate::sim::authorization::identities::call_provider;
use crate::sim::plan::server_id;
use crate::sim::world::{SimEvent, World};

impl World {
    pub(super) fn effect(&mut self, at: usize, effect: Effect) {
        self.log_trace(|| {
            let mut text = format!("{effect:?}");
            text.truncate(text.char_indices().nth(220).map_or(text.len(), |(end, _)| end));
            format!("{} > {text}", server_id(at))
        });
        match effect {
            Effect::Append(append) => self.write(at, append),
            Effect::Index(items) => self.reader_job(at, ReaderJob::Index(items)),
            Effect::Read(request) => self.reader_job(at, ReaderJob::Read(request)),
            Effect::Peer(to, message @ PeerMessage::File(_)) => self.send_on_file_link(at, to, &message),
            Effect::Peer(to, message) => self.send_peer_message(at, to, message),
            Effect::Datagram(datagram) => {
                self.servers[at].durability.on_datagram(&datagram);
                let Some(process) = &mut self.servers[at].process else {
                    return;
                };
                process.datagrams += 1;
                let sealed = DatagramEnvelope { sender: process.node.sender(), sequence: process.datagrams, datagram };
                let bytes = encode_datagram(&sealed, self.plan.config.secrets.first());
                self.multicast(at, &bytes);
            }
            Effect::Reply(conn, response) => self.route_reply(at, conn, response),
            Effect::Usage(..) => self.fail("unexpected request for system resource usage".to_string()),
            Effect::Deliver(conns) => {
                if let Some(process) = &mut self.servers[at].process {
                    process.ready.extend(conns.iter().map(|conn| conn.0));
                }
            }
            Effect::Close(conn) => {
                self.close_workload(conn);
                if let Some(conn) = self.conns.get_mut(&conn.0) {
                    conn.closing = true;
                    let id = conn.id;
                    self.flush(id);
                }
            }
            Effect::Event(event) => self.check_log_line(at, event.level, event.text),
            Effect::Stopped => {
                // Run the checks before the process ends, because its last effects may include acknowledgments.
                self.observe(at);
                if let Some(process) = &mut self.servers[at].process {
                    let _ = process.log.flush();
                    let _ = process.log.close();
                    self.coverage.increment("clean shutdowns");
                    self.log_trace(|| format!("{} has stopped", server_id(at)));
                    self.end_process(at, true);
                }
            }
            Effect::Seed(rooms) => self.reader_job(at, ReaderJob::Seed(rooms)),
            Effect::Trim(index) => self.reader_job(at, ReaderJob::Trim(index)),
            Effect::Keep(job) => self.maintenance_job(at, job),
            Effect::File(job) => self.file_job(at, job),
            Effect::Hash(job, work) => match self.authorization.as_mut().map(|it| it.hash_delay()) {
                Some(delay) => {
                    let incarnation = self.servers[at].incarnation;
                    self.schedule_after(
                        delay,
                        SimEvent::Hashed { server: at, incarnation, job, result: fake_hash(work) },
                    );
                }
                None => self.step(at, Input::Hashed(job, fake_hash(work))),
            },
            Effect::Provider(job, work) => {
                let delay = self.authorization.as_mut().expect("the identity mix").hash_delay();
                let (incarnation, report) = (self.servers[at].incarnation, call_provider(*work).into());
                self.schedule_after(delay, SimEvent::Provider { server: at, incarnation, job, report });
            }
            Effect::Delivery(job) => self.delivery_job(at, job),
            Effect::Renounce(reason) => self.renounce(at, &reason),
            Effect::Config(config) => self.on_config(at, config),
            Effect::Removed(_) => self.on_removed(at),
            Effect::Misconfigured(text) => self.fail(format!("{}: misconfigured: {text}", server_id(at))),
        }
    }

    fn send_peer_message(&mut self, at: usize, to: ServerId, message: PeerMessage) {
        self.watch_votes(at, to, &message);
        let result = self.oracle.on_send(at, to, &message);
        self.check(result);
        if let Some(process) = &self.servers[at].process {
            let result = self.quorums.on_send(at, to, &message, process.node.cluster());
            self.check(result);
        }
        if !self.drops_message(at, to, &message) {
            self.send_to_peer(at, to, &message);
        }
    }

    fn route_reply(&mut self, at: usize, conn: ConnId, response: Response) {
        let now = self.servers[at].now(self.now).tick;
        let Some(process) = &mut self.servers[at].process else { return };
        let Some(response) = process.proxy_sessions.on_response(now, conn, response) else { return };
        self.answer_workload(conn, &response);
        self.queue_response(at, conn, &response);
        self.route_member_response(conn, &response);
        self.route_file_response(conn, &response);
        self.homes.on_response(conn, &response);
        match &response {
            Response::Redirect { .. } => self.coverage.increment("redirects"),
            Response::Resend { .. } => self.coverage.increment("resends requested"),
            _ => {}
        }
        if let Some(conn) = self.conns.get_mut(&conn.0) {
            conn.conversation.write_response(&response, &mut conn.output);
            let id = conn.id;
            self.flush(id);
        }
    }

    fn check_log_line(&mut self, at: usize, level: LogLevel, line: String) {
        self.log_trace(|| format!("{} logs ({level:?}): {line}", server_id(at)));
        // Errors are expected while a disk is corrupt, but servers must never disagree.
        let any_corrupt = self.servers.iter().any(|server| server.corrupted);
        let is_disagreement = [
            "differs from ours",
            "our log differs",
            "different configuration",
            "different sets of servers",
            "also claims",
        ]
        .iter()
        .any(|text| line.contains(text));
        let is_injected = self.servers[at].process.as_ref().is_some_and(|it| it.files.explains(&line));
        if level == LogLevel::Error && (is_disagreement || !(any_corrupt || is_injected)) {
            self.fail(format!("{} logged an error: {line}", server_id(at)));
        }
        if self.keep_log_lines {
            self.log_lines.push((self.now, at, line));
        }
    }
}

/// A cheap stand-in for password hashing.
fn fake_hash(job: HashJob) -> HashResult {
    let is_right = job.check.is_none_or(|(password, wanted)| wanted == Some(password_hash(&password)));
    HashResult { is_right, made: job.make.as_ref().filter(|_| is_right).map(password_hash) }
}
