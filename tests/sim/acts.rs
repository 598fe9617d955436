//! The client workload: post in bursts, subscribe from any position, read history, create and leave rooms, compete for
//! names, close sessions and reconnect.

use syncnet::agent::calls::{Call, Input, Question, room_name, user_name};
use syncnet::talk::{Act, Begin, Code, DedupKey, Notice, Until};
use syncnet::types::{Position, RoomId, Seq, Span};

use super::people::{Errand, Reading};
use super::world::{Happening, World};

/// How long a message with an idempotency key may be resent. Short enough that the key cannot have expired.
const REPEAT_WITHIN: Span = Span::from_ms(30_000);

impl World {
    // --- Client actions -------------------------------------------------------------------------

    pub fn act(&mut self, at: usize) {
        if !self.storm {
            return;
        }
        let plan = self.plan.people.clone();
        let pace = plan.pace.draw(&mut self.people[at].rng);
        self.later(pace, Happening::Act { person: at });
        if self.people[at].closed {
            return self.restart_person(at);
        }
        if self.operator.at.is_some() && self.people[at].rng.chance(15) {
            self.private_life(at);
            return self.tell_person(at, Input::Timer);
        }
        let dice = self.people[at].rng.below(100);
        let (asks, follows) = (plan.asks, plan.asks + plan.follows);
        let (closes, odd) = (follows + plan.closes, follows + plan.closes + plan.odd);
        if dice < asks {
            self.ask(at);
        } else if dice < follows {
            self.follow(at);
        } else if dice < closes {
            self.people[at].closing = true;
            self.people[at].call(Call::Close);
        } else if dice < odd {
            self.do_something_odd(at);
        } else {
            let burst = self.people[at].rng.between(1, plan.burst);
            for _ in 0..burst {
                if self.people[at].core.room_in_outbox() {
                    self.post(at);
                }
            }
        }
        self.tell_person(at, Input::Timer);
    }

    fn some_room(&mut self, at: usize) -> (String, RoomId) {
        let rooms: Vec<_> = self.oracle.known_rooms.iter().map(|(name, &room)| (name.clone(), room)).collect();
        let lobby = ("lobby".to_string(), RoomId::LOBBY);
        self.people[at].rng.pick(&rooms).cloned().unwrap_or(lobby)
    }

    pub(super) fn post(&mut self, at: usize) {
        let (_, room) = self.some_room(at);
        let person = &mut self.people[at];
        person.messages += 1;
        let filling = person.rng.below(self.plan.people.text_max) as usize;
        let text = format!("{at}/{}/{} {}", person.incarnation, person.messages, "x".repeat(filling));
        // Skip the draw if the plan uses no idempotency keys, so that older seeds keep their random sequence.
        let keyed = self.plan.people.keyed;
        if keyed > 0 && person.rng.chance(keyed) {
            return self.post_with_key(at, room, text);
        }
        self.say_in(at, room, text, None);
    }

    /// Posts a new message with an idempotency key, or resends an earlier one regardless of its result.
    fn post_with_key(&mut self, at: usize, room: RoomId, text: String) {
        let now = self.now;
        let person = &mut self.people[at];
        person.keyed.retain(|(since, ..)| now.since(*since) < REPEAT_WITHIN);
        let keyed = person.keyed.make_contiguous();
        let (room, text, key) = match person.rng.pick(keyed).cloned() {
            Some((_, room, text, key)) if person.rng.chance(50) => {
                self.counts.one("messages sent again with their keys");
                (room, text, key)
            }
            _ => {
                let mut key = [0; 16];
                key[..8].copy_from_slice(&person.rng.draw().to_le_bytes());
                person.keyed.push_back((now, room, text.clone(), DedupKey(key)));
                (room, text, DedupKey(key))
            }
        };
        self.submit_post(at, room, text, None, Some(key));
    }

    /// Submits a message.
    pub fn say_in(&mut self, at: usize, room: RoomId, text: String, refusal: Option<Code>) {
        self.submit_post(at, room, text, refusal, None);
    }

    fn submit_post(&mut self, at: usize, room: RoomId, text: String, refusal: Option<Code>, dedup: Option<DedupKey>) {
        self.counts.one("messages submitted");
        let person = &mut self.people[at];
        let seen = person.core.lamport();
        // Chosen without a random draw, so that older seeds keep their random sequence.
        let noted =
            !person.scripted && dedup.is_none() && refusal.is_none() && person.messages % 8 == 1 && text.len() < 100;
        let keyed = dedup.is_some();
        let ticket = person.ticket(Errand::Post { text: text.clone(), seen, refusal, keyed, noted });
        let text = text.into();
        let act = if noted {
            Act::Notify { room, notice: Notice { text, key: "x".into(), ..Notice::default() }.into(), dedup }
        } else {
            Act::Post { room, text, dedup }
        };
        person.call(Call::Submit { ticket, act, deadline: None });
    }

    /// Creates a room. With `or_find`, an existing room of that name is accepted.
    pub fn create(&mut self, at: usize, room: &str, or_find: bool) {
        let errand = Errand::Room(room.to_string());
        let act = Act::Create { room: room_name(room), or_find };
        self.submit(at, errand, act);
    }

    fn submit(&mut self, at: usize, errand: Errand, act: Act<'static>) {
        let person = &mut self.people[at];
        let ticket = person.ticket(errand);
        person.call(Call::Submit { ticket, act, deadline: None });
    }

    /// Submits an operation whose result is not checked.
    pub fn submit_action(&mut self, at: usize, act: Act<'static>) {
        self.submit(at, Errand::Other, act);
    }

    /// Reads a room up to the present. The read must include everything acknowledged before it.
    pub fn read_now(&mut self, at: usize, room: RoomId, from: Begin) {
        let acked = self.oracle.acked.get(&room).copied().unwrap_or_default();
        let person = &mut self.people[at];
        person.readings.insert(room, Reading { from, next: None, acked: Some(acked) });
        person.call(Call::Subscribe { room, from, until: Until::Now, stale: false });
    }

    /// Subscribes to a room.
    pub fn follow_from(&mut self, at: usize, room: RoomId, from: Begin) {
        let person = &mut self.people[at];
        person.readings.insert(room, Reading { from, next: None, acked: None });
        person.call(Call::Subscribe { room, from, until: Until::Forever, stale: false });
    }

    fn ask(&mut self, at: usize) {
        let (name, room) = self.some_room(at);
        if self.people[at].rng.chance(30) {
            let ticket = self.people[at].ticket(Errand::Lookup { name: name.clone(), known: Some(room) });
            return self.people[at].call(Call::Ask { ticket, question: Question::Lookup { name, fresh: true } });
        }
        if self.people[at].readings.get(&room).is_some_and(|reading| reading.acked.is_some()) {
            return;
        }
        let from = self.some_place(at, room);
        self.read_now(at, room, from);
    }

    fn some_place(&mut self, at: usize, room: RoomId) -> Begin {
        let acked = self.oracle.acked.get(&room).copied().unwrap_or_default();
        let rng = &mut self.people[at].rng;
        match rng.below(4) {
            0 => Begin::AfterSeq(Seq(0)),
            1 => {
                let position = Position(rng.between(1, acked.0.max(1)));
                // Start after the preceding event's Lamport time. Clients of the first release do not support this.
                let before = self.oracle.lamport_at(room, position.previous()).filter(|_| at.is_multiple_of(2));
                before.filter(|_| position.0.is_multiple_of(4)).map_or(Begin::Position(position), Begin::After)
            }
            2 => Begin::Last(rng.between(1, 20) as u32),
            _ => Begin::Position(Position(1)),
        }
    }

    fn follow(&mut self, at: usize) {
        let (_, room) = self.some_room(at);
        let reading = self.people[at].readings.get(&room);
        if reading.is_some_and(|reading| reading.acked.is_some()) {
            return;
        }
        if reading.is_some() && self.people[at].rng.chance(60) {
            self.people[at].readings.remove(&room);
            return self.people[at].call(Call::Unsubscribe(room));
        }
        let from = self.some_place(at, room);
        self.follow_from(at, room, from);
    }

    fn do_something_odd(&mut self, at: usize) {
        let (name, room) = self.some_room(at);
        let person = &mut self.people[at];
        person.messages += 1;
        let text = format!("{at}/{}/{} odd", person.incarnation, person.messages);
        match person.rng.below(8) {
            0 => self.say_in(at, RoomId(u64::MAX), text, Some(Code::NoSuchRoom)),
            1 => self.say_in(at, room, String::new(), Some(Code::EmptyText)),
            2 | 3 => self.submit(at, Errand::Other, Act::Join { room: room_name(&name) }),
            4 => self.submit(at, Errand::Other, Act::Leave { room }),
            5 => self.submit(at, Errand::Other, Act::Topic { room, text: text.into() }),
            6 => {
                // Clients compete for these names.
                let name = format!("someone{}", person.rng.below(2));
                self.submit(at, Errand::Other, Act::Rename { name: user_name(&name) });
            }
            _ => self.submit(at, Errand::Other, Act::Create { room: room_name(&name), or_find: false }),
        }
    }

    /// Creates the plan's clients and schedules their first actions.
    pub fn people_arrive(&mut self) {
        let servers: Vec<usize> = (0..self.servers.len()).collect();
        for person in 0..self.plan.people.count {
            let mut known = servers.clone();
            self.rng.shuffle(&mut known);
            known.truncate(self.rng.between(1, servers.len() as u64) as usize);
            let name = format!("person{person}");
            let at = self.add_person(&name, &known, false);
            if at == 0 {
                for room in 1..self.plan.people.rooms {
                    self.create(at, &format!("room{room}"), true);
                }
            }
            let soon = Span(self.rng.between(0, 500_000));
            self.later(soon, Happening::Act { person: at });
        }
    }
}
