//! The client workload: post in bursts, subscribe from any position, read history, create and leave rooms, compete for
//! names, close sessions and reconnect.

use syncnet::client::core::calls::{Call, Input, Query, room_name, user_name};
use syncnet::internals::first_post;
use syncnet::model::{ErrorCode, IdempotencyKey, Notice, Operation, StartAt, StopAt};
use syncnet::types::{Position, RoomId, Seq, Span};

use super::clients::{PendingRequest, Subscription};
use super::world::{SimEvent, World};

/// How long a message with an idempotency key may be resent. Short enough that the key cannot have expired.
const REPEAT_WITHIN: Span = Span::from_ms(30_000);

impl World {
    // --- Client actions -------------------------------------------------------------------------

    pub fn next_client_action(&mut self, at: usize) {
        if !self.faults_active {
            return;
        }
        let plan = self.plan.workload.clone();
        let interval = plan.interval.draw(&mut self.clients[at].rng);
        self.schedule_after(interval, SimEvent::ClientAction { client: at });
        if self.clients[at].closed {
            return self.restart_client(at);
        }
        if plan.files > 0 && !self.is_first_release(at) && self.clients[at].rng.chance(plan.files) {
            self.file_action(at);
            return self.step_client(at, Input::Timer);
        }
        if self.operator.at.is_some() && self.clients[at].rng.chance(15) {
            self.private_room_action(at);
            return self.step_client(at, Input::Timer);
        }
        let roll = self.clients[at].rng.below(100);
        let (reads, follows) = (plan.reads, plan.reads + plan.follows);
        let (closes, rare) = (follows + plan.closes, follows + plan.closes + plan.rare);
        if roll < reads {
            self.read_or_look_up(at);
        } else if roll < follows {
            self.follow(at);
        } else if roll < closes {
            self.clients[at].closing = true;
            self.clients[at].call(Call::Close);
        } else if roll < rare {
            self.do_rare_action(at);
        } else {
            let burst = self.clients[at].rng.between(1, plan.burst);
            for _ in 0..burst {
                if self.clients[at].core.has_outbox_capacity() {
                    self.post(at);
                }
            }
        }
        self.step_client(at, Input::Timer);
    }

    fn random_room(&mut self, at: usize) -> (String, RoomId) {
        let rooms: Vec<_> = self.oracle.known_rooms.iter().map(|(name, &room)| (name.clone(), room)).collect();
        let lobby = ("lobby".to_string(), RoomId::LOBBY);
        self.clients[at].rng.pick(&rooms).cloned().unwrap_or(lobby)
    }

    pub(super) fn post(&mut self, at: usize) {
        let (_, room) = self.random_room(at);
        let client = &mut self.clients[at];
        client.messages += 1;
        let padding = client.rng.below(self.plan.workload.text_max) as usize;
        let text = format!("{at}/{}/{} {}", client.incarnation, client.messages, "x".repeat(padding));
        if client.rng.chance(self.plan.workload.keyed) {
            return self.post_with_key(at, room, text);
        }
        self.post_in(at, room, text, None);
    }

    /// Submits the message with which a restarted client opens its session.
    pub(super) fn submit_first_post(&mut self, at: usize) {
        let (name, room) = self.random_room(at);
        let client = &mut self.clients[at];
        client.messages += 1;
        let text = format!("{at}/{}/{} first", client.incarnation, client.messages);
        self.submit(at, PendingRequest::FirstPost { room, text: text.clone() }, first_post(&name, text));
    }

    /// Posts a new message with an idempotency key, or resends an earlier message whether or not it succeeded.
    fn post_with_key(&mut self, at: usize, room: RoomId, text: String) {
        let now = self.now;
        let client = &mut self.clients[at];
        client.keyed.retain(|(since, ..)| now.since(*since) < REPEAT_WITHIN);
        let keyed = client.keyed.make_contiguous();
        let (room, text, key) = match client.rng.pick(keyed).cloned() {
            Some((_, room, text, key)) if client.rng.chance(50) => {
                self.coverage.increment("messages resent with their keys");
                (room, text, key)
            }
            _ => {
                let mut key = [0; 16];
                key[..8].copy_from_slice(&client.rng.draw().to_le_bytes());
                client.keyed.push_back((now, room, text.clone(), IdempotencyKey(key)));
                (room, text, IdempotencyKey(key))
            }
        };
        self.submit_post(at, room, text, None, Some(key));
    }

    /// Submits a message.
    pub fn post_in(&mut self, at: usize, room: RoomId, text: String, rejection: Option<ErrorCode>) {
        self.submit_post(at, room, text, rejection, None);
    }

    fn submit_post(
        &mut self,
        at: usize,
        room: RoomId,
        text: String,
        rejection: Option<ErrorCode>,
        dedup: Option<IdempotencyKey>,
    ) {
        self.coverage.increment("messages submitted");
        let client = &mut self.clients[at];
        let seen = client.core.lamport();
        let is_notice =
            !client.scripted && dedup.is_none() && rejection.is_none() && client.messages % 8 == 1 && text.len() < 100;
        let keyed = dedup.is_some();
        let ticket = client.ticket(PendingRequest::Post { text: text.clone(), seen, rejection, keyed, is_notice });
        let text = text.into();
        let operation = if is_notice {
            Operation::Notify { room, notice: Notice { text, key: "x".into(), ..Notice::default() }.into(), dedup }
        } else {
            Operation::Post { room, text, dedup }
        };
        client.call(Call::Submit { ticket, act: operation, deadline: None });
    }

    /// Creates a room. With `or_find`, an existing room of that name is accepted.
    pub fn create_room(&mut self, at: usize, room: &str, or_find: bool) {
        let pending = PendingRequest::Room(room.to_string());
        let operation = Operation::Create { room: room_name(room), or_find };
        self.submit(at, pending, operation);
    }

    pub(super) fn submit(&mut self, at: usize, pending: PendingRequest, operation: Operation<'static>) {
        let client = &mut self.clients[at];
        let ticket = client.ticket(pending);
        client.call(Call::Submit { ticket, act: operation, deadline: None });
    }

    /// Submits an operation whose result is not checked.
    pub fn submit_operation(&mut self, at: usize, operation: Operation<'static>) {
        self.submit(at, PendingRequest::Other, operation);
    }

    /// Reads a room up to its latest event. The result must include every message acknowledged before the read started.
    pub fn read_now(&mut self, at: usize, room: RoomId, from: StartAt) {
        let acked = self.oracle.acked.get(&room).copied().unwrap_or_default();
        let client = &mut self.clients[at];
        client.subscriptions.insert(room, Subscription { from, next: None, acked: Some(acked) });
        client.call(Call::Subscribe { room, from, until: StopAt::Now, stale: false });
    }

    /// Subscribes to a room.
    pub fn follow_from(&mut self, at: usize, room: RoomId, from: StartAt) {
        let client = &mut self.clients[at];
        client.subscriptions.insert(room, Subscription { from, next: None, acked: None });
        client.call(Call::Subscribe { room, from, until: StopAt::Forever, stale: false });
    }

    fn read_or_look_up(&mut self, at: usize) {
        let (name, room) = self.random_room(at);
        if self.clients[at].rng.chance(30) {
            let ticket = self.clients[at].ticket(PendingRequest::Lookup { name: name.clone(), known: Some(room) });
            return self.clients[at].call(Call::Ask { ticket, question: Query::Lookup { name, fresh: true } });
        }
        if self.clients[at].subscriptions.get(&room).is_some_and(|reading| reading.acked.is_some()) {
            return;
        }
        let from = self.random_start(at, room);
        self.read_now(at, room, from);
    }

    fn random_start(&mut self, at: usize, room: RoomId) -> StartAt {
        let acked = self.oracle.acked.get(&room).copied().unwrap_or_default();
        let rng = &mut self.clients[at].rng;
        match rng.below(4) {
            0 => StartAt::AfterSeq(Seq(0)),
            1 => {
                let position = Position(rng.between(1, acked.0.max(1)));
                // Start after the preceding event's Lamport time. Clients of the first release do not support this.
                let before = self.oracle.lamport_at(room, position.previous()).filter(|_| at.is_multiple_of(2));
                before.filter(|_| position.0.is_multiple_of(4)).map_or(StartAt::Position(position), StartAt::After)
            }
            2 => StartAt::Last(rng.between(1, 20) as u32),
            _ => StartAt::Position(Position(1)),
        }
    }

    fn follow(&mut self, at: usize) {
        let (_, room) = self.random_room(at);
        let reading = self.clients[at].subscriptions.get(&room);
        if reading.is_some_and(|reading| reading.acked.is_some()) {
            return;
        }
        if reading.is_some() && self.clients[at].rng.chance(60) {
            self.clients[at].subscriptions.remove(&room);
            return self.clients[at].call(Call::Unsubscribe(room));
        }
        let from = self.random_start(at, room);
        self.follow_from(at, room, from);
    }

    fn do_rare_action(&mut self, at: usize) {
        let (name, room) = self.random_room(at);
        let client = &mut self.clients[at];
        client.messages += 1;
        let text = format!("{at}/{}/{} odd", client.incarnation, client.messages);
        match client.rng.below(8) {
            0 => self.post_in(at, RoomId(u64::MAX), text, Some(ErrorCode::NoSuchRoom)),
            1 => self.post_in(at, room, String::new(), Some(ErrorCode::EmptyText)),
            2 | 3 => self.submit(at, PendingRequest::Other, Operation::Join { room: room_name(&name) }),
            4 => self.submit(at, PendingRequest::Other, Operation::Leave { room }),
            5 => self.submit(at, PendingRequest::Other, Operation::Topic { room, text: text.into() }),
            6 => {
                // Clients compete for these names.
                let name = format!("someone{}", client.rng.below(2));
                self.submit(at, PendingRequest::Other, Operation::Rename { name: user_name(&name) });
            }
            _ => self.submit(at, PendingRequest::Other, Operation::Create { room: room_name(&name), or_find: false }),
        }
    }

    /// Creates the plan's clients and schedules their first actions.
    pub fn start_clients(&mut self) {
        let servers = self.in_service();
        for client in 0..self.plan.workload.count {
            let mut known = servers.clone();
            self.rng.shuffle(&mut known);
            known.truncate(self.rng.between(1, servers.len() as u64) as usize);
            let name = format!("person{client}");
            let at = self.add_client_with_random_key(&name, &known, false);
            if at == 0 {
                for room in 1..self.plan.workload.rooms {
                    self.create_room(at, &format!("room{room}"), true);
                }
            }
            let soon = Span(self.rng.between(0, 500_000));
            self.schedule_after(soon, SimEvent::ClientAction { client: at });
        }
    }
}
