//! The aging mix: every evicting table holds only a few entries, so that a minute under faults has the effect of years.
//! Each read is compared with a reference model that has no limits.
//!
//! | module | job |
//! |---|---|
//! | `principals`, `workload`, `sequences` | who the users are, and what they send |
//! | `writers`, `readers` | send operations until they are acknowledged, and queries once |
//! | `model`, `tables`, `room`, `spans`, `timeline` | follow the committed log: permissions, versions and deletions, what a client shows |
//! | `alerts`, `inboxes`, `keys`, `markers`, `replies`, `unread`, `threads`, `following` | the tables whose eviction users can see |
//! | `reads`, `pages` | compare responses with the model |

mod alerts;
mod following;
mod inboxes;
mod keys;
mod markers;
mod model;
mod pages;
mod principals;
mod readers;
mod reads;
mod replies;
mod room;
mod seen;
mod sequences;
mod spans;
mod tables;
mod thread_lists;
mod threads;
mod timeline;
mod unread;
mod workload;
mod writers;

use syncnet::internals::{UnreadQuery, counted_trim};
use syncnet::model::{Operation, Request};
use syncnet::types::{LogIndex, RoomId, Seq, Span};
use syncnet::util::rng::Rng;

use super::alerts::connection::Connection;
use super::world::{SimEvent, World};
use model::Model;
use principals::PRINCIPALS;
use readers::Readers;
use writers::Writer;

const EDIT_WINDOW_MS: u64 = 3_000;
/// For each phase, its duration and the mean time between steps, in milliseconds. Every third seed runs all phases, so
/// that its reminders fire. The others run the first.
const PHASES: [(u64, u64); 3] = [(15_000, 20), (49_000, 1_000), (10_000, 30)];
/// How long the clients may wait for responses after the last fault.
const SETTLE_TIMEOUT: Span = Span::from_ms(30_000);
/// The number of steps in which the final state is read.
const FINAL_STEPS: usize = 100;
const NEWCOMERS: u8 = 2;

struct Aging {
    rng: Rng,
    model: Model,
    writers: Vec<Writer>,
    readers: Readers,
}

/// Runs one seed.
pub fn run(world: &mut World) {
    let result = Aging::set_up(world).and_then(|mut aging| aging.run(world));
    world.check(result);
}

impl Aging {
    fn set_up(world: &mut World) -> Result<Aging, String> {
        world.responses = Some(Vec::new());
        (0..world.servers.len()).for_each(|at| world.start(at));
        world.run_for(Span::from_ms(6_000));
        principals::set_up(world)?;
        let mut aging = Aging {
            rng: Rng::new(world.plan.seed ^ 0xA61E_6000),
            model: Model::new(world.plan.table_entries.ok_or("the plan does not shrink the tables")?),
            writers: PRINCIPALS.iter().map(Writer::new).collect(),
            readers: Readers::default(),
        };
        workload::room_creations().for_each(|operation| aging.writers[0].push(operation));
        aging.settle(world)?;
        aging.writers[0].push(workload::escalation(&aging.model));
        aging.settle(world)?;
        aging.model.set_up_at = LogIndex(world.oracle.entries().len() as u64);
        Ok(aging)
    }

    fn run(&mut self, world: &mut World) -> Result<(), String> {
        world.faults_active = true;
        world.schedule_after(Span::from_ms(2_000), SimEvent::Fault);
        for &(duration, pace) in if world.plan.seed.is_multiple_of(3) { &PHASES[..] } else { &PHASES[..1] } {
            let end = world.now.after(Span::from_ms(duration));
            while world.now < end {
                // Operations of the same instant race to enter the log.
                for _ in 0..if self.rng.chance(15) { 4 } else { 1 } {
                    let writer = &mut self.writers[self.rng.below(PRINCIPALS.len() as u64) as usize];
                    if writer.is_ready() {
                        writer.push(workload::operation(&mut self.model, writer.principal, &mut self.rng));
                    }
                }
                self.readers.send(world, &self.model, &mut self.rng);
                self.step(world, pace)?;
            }
        }
        world.heal_all();
        self.settle(world)?;

        // After a restart, a server has only its checkpoint, its log and its indexes.
        for at in 0..world.servers.len() {
            world.kill(at);
            world.start(at);
        }
        world.await_convergence(SETTLE_TIMEOUT).map_err(|text| format!("the cluster did not recover: {text}"))?;
        self.readers.give_up_markers();
        for _ in 0..FINAL_STEPS {
            self.readers.send(world, &self.model, &mut self.rng);
            self.step(world, 20)?;
        }
        self.settle(world)?;
        self.add_newcomers(world)?;
        self.read_all_rooms(world)?;
        self.await_expired_counts(world)?;
        sequences::replace_an_ended_incident(self, world)?;
        sequences::reuse_an_expired_key(self, world)?;
        world.coverage.increment("worlds");
        Ok(())
    }

    /// Checks that accounts which have opened no room count the messages since their creation.
    fn add_newcomers(&mut self, world: &mut World) -> Result<(), String> {
        let (first, mut keys) = (self.model.tables(self.model.now()).unread.accounts, Vec::new());
        for n in 0..NEWCOMERS {
            keys.push(principals::add_newcomer(world, n)?);
            for _ in 0..3 {
                let room = self.model.rooms[self.rng.below(3) as usize].id;
                let text = format!("welcome {}", self.model.sent_keys.len());
                self.model.sent_keys.insert(text.clone(), String::new());
                self.writers[0].push(Operation::Post { room, text: text.into(), dedup: None });
            }
            self.settle(world)?;
        }
        let others = PRINCIPALS[..principals::ACCOUNTS.len()].iter().map(|it| it.secret()).enumerate();
        for (account, key) in (first..).zip(keys).chain(others) {
            self.readers.ask(world, (0, account, key), Request::Rooms { id: 1, after: RoomId(0) });
            self.readers.ask(world, (0, account, key), Request::Unread { id: 1, query: UnreadQuery::default() });
        }
        self.settle(world)
    }

    /// Checks that new read markers are stored although their table is full. During faults, one can be lost with its server.
    fn read_all_rooms(&mut self, world: &mut World) -> Result<(), String> {
        let ends: Vec<_> = self.model.rooms.iter().map(|room| (room.id, Seq(room.messages.len() as u64))).collect();
        let connection = Connection::open(world, 0, PRINCIPALS[0].secret());
        ends.iter().for_each(|&(room, seq)| connection.send(world, Request::Seen { room, seq }));
        connection.close(world);
        let deadline = world.now.after(SETTLE_TIMEOUT);
        for (room, seq) in ends {
            while self.model.tables(self.model.now()).markers.last_read(0, self.model.room(room)) < Some(seq) {
                ensure!(world.now < deadline, "a read marker was not stored in room {room}");
                self.step(world, 50)?;
            }
        }
        Ok(())
    }

    /// Checks that every server stops counting the expired messages as unread.
    fn await_expired_counts(&mut self, world: &mut World) -> Result<(), String> {
        let (trimmed, deadline) = (self.model.now().trimmed, world.now.after(SETTLE_TIMEOUT));
        while world.servers.iter().filter_map(|server| server.node()).any(|node| counted_trim(node) < trimmed) {
            ensure!(world.now < deadline, "a server has not counted the expired messages");
            self.step(world, 50)?;
        }
        Ok(())
    }

    /// Lets the writers send, runs the world for about `pace_ms`, and checks what has happened.
    fn step(&mut self, world: &mut World, pace_ms: u64) -> Result<(), String> {
        self.writers.iter_mut().for_each(|writer| writer.step(world, &mut self.rng));
        ensure!(world.run_for(Span(self.rng.below(2_000 * pace_ms))), "an invariant was violated");
        for entry in &world.oracle.entries()[self.model.index.0 as usize..] {
            self.model.apply(entry, &mut world.coverage, world.trace)?;
        }
        for received in world.take_responses() {
            self.writers.iter_mut().try_for_each(|writer| writer.receive(world, &self.model, &received))?;
            self.readers.receive(world, &self.model, &received)?;
        }
        self.readers.forget_closed(world);
        self.readers.forget_stored_markers(&self.model);
        Ok(())
    }

    /// Runs until every operation and query has a response.
    fn settle(&mut self, world: &mut World) -> Result<(), String> {
        let deadline = world.now.after(SETTLE_TIMEOUT);
        while !self.writers.iter().all(Writer::is_idle) || !self.readers.is_idle() {
            let waiting = self.writers.iter().find(|writer| !writer.is_idle());
            ensure!(world.now < deadline, "a request has no response; {waiting:?}, {:?}", self.readers);
            self.step(world, 50)?;
        }
        Ok(())
    }
}
