//! Cluster history as this server observed it: leaders, outages and write activity. It is kept in memory and is
//! bounded. Other servers may have observed a different history.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::Node;
use super::identity::ACCOUNTS;
use crate::chat::accounts::Person;
use crate::chat::rights::Wish;
use crate::cluster::{ReplicaRole, Sight};
use crate::config::LeaderMode;
use crate::limits;
use crate::talk::{Answer, Code, Doing, Happening, Past, Sample, Shift};
use crate::types::{AppendId, ConnId, LogIndex, Now, RingPosition, ServerId, Span, Tick};

/// How often peer status is polled while the leader stays the same.
const LOOK: Span = Span::from_ms(100);
/// An absence shorter than this is just a reconnect of the link, and is not recorded.
const FLICKER: Span = Span::from_ms(300);
/// A leader may be replaced before its failure is detected, but by no more than this.
const NOTICED_LATE: Span = Span::from_ms(5_000);

/// This server's current view of the cluster.
struct View {
    me: ServerId,
    /// This server's activity when it is not the leader.
    own: Doing,
    leader: Option<ServerId>,
    commit: LogIndex,
    others: Vec<Sight>,
    /// Whether the previous leader has just transferred leadership.
    was_handed_over: bool,
    /// The ring position of each server.
    ring: BTreeMap<ServerId, RingPosition>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Memory {
    since_ms: u64,
    looked_at: Option<Tick>,
    leader: Option<ServerId>,
    /// The most recent leader. Unlike `leader`, it stays set while there is none.
    last_leader: Option<ServerId>,
    /// When the leader last changed or was lost.
    turned_at: Tick,
    servers: BTreeMap<ServerId, Seen>,
    changes: VecDeque<Shift>,
    events: VecDeque<Event>,
    samples: VecDeque<Sample>,
    /// The last requested leadership transfer: target, requester and time.
    wanted: Option<(ServerId, String, Tick)>,
    /// The write that is being timed.
    writing: Option<(AppendId, Tick)>,
    /// The number of timed writes since the last sample.
    writes: u64,
    write_time: Span,
    sampled_at: Tick,
    /// The number of acknowledged messages at the last sample.
    acknowledged: u64,
}

#[derive(Clone, Copy, Debug)]
struct Seen {
    does: Doing,
    /// Since when the server has been unreachable.
    gone_at: Option<Tick>,
    /// The index that it must reach to have caught up.
    wants: Option<LogIndex>,
}

#[derive(Clone, Debug)]
struct Event {
    at: Now,
    server: ServerId,
    what: What,
}

#[derive(Clone, Debug)]
enum What {
    Started,
    Gone {
        /// Whether it announced its shutdown.
        was_stopped: bool,
        led: bool,
        /// Its successor as leader, and how long there was no leader.
        heir: Option<(ServerId, Span)>,
        /// How many more servers were reachable than a majority needs.
        spare: i64,
    },
    Back {
        away: Span,
        missed: u64,
        has_all: bool,
    },
    /// Another server became the leader while this one was still reachable.
    Passed {
        to: ServerId,
        /// Set if leadership was transferred. Contains the reason, if that is known.
        why: Option<String>,
        pause: Span,
    },
}

impl Memory {
    /// Returns whether it is time to poll peer status.
    fn is_due(&self, now: Tick, leader: Option<ServerId>) -> bool {
        leader != self.leader || self.looked_at.is_none_or(|at| now.since(at) >= LOOK)
    }

    /// Starts timing an append, unless one is already being timed.
    pub fn writes(&mut self, now: Tick, id: AppendId) {
        self.writing.get_or_insert((id, now));
    }

    /// Records that all appends up to `id` are durable.
    pub fn wrote(&mut self, now: Tick, id: AppendId) {
        if let Some((_, since)) = self.writing.take_if(|(timed, _)| *timed <= id) {
            self.writes += 1;
            self.write_time = Span(self.write_time.0 + now.since(since).0);
        }
    }

    fn look(&mut self, now: Now, view: &View) {
        if self.looked_at.is_none() {
            self.since_ms = now.wall_ms;
            self.push(now, view.me, What::Started);
        }
        self.looked_at = Some(now.tick);
        let here = 1 + view.others.iter().filter(|other| other.is_here).count() as i64;
        let spare = here - (view.others.len() as i64 + 1) / 2 - 1;
        for other in &view.others {
            self.look_at(now, view, other, spare);
        }
        if view.leader != self.leader {
            self.turn(now, view);
        }
        let leads = |server, otherwise| if view.leader == Some(server) { Doing::Leads } else { otherwise };
        self.does(now, view.me, leads(view.me, view.own));
        for other in &view.others {
            let Some(seen) = self.servers.get(&other.server) else { continue };
            let otherwise = match seen {
                Seen { gone_at: Some(_), .. } => Doing::Silent,
                Seen { wants: Some(_), .. } => Doing::CatchesUp,
                _ => Doing::Follows,
            };
            self.does(
                now,
                other.server,
                if seen.gone_at.is_some() { otherwise } else { leads(other.server, otherwise) },
            );
        }
    }

    /// Records whether a peer has disappeared, returned or caught up.
    fn look_at(&mut self, now: Now, view: &View, other: &Sight, spare: i64) {
        let server = other.server;
        let first = Seen { does: Doing::Silent, gone_at: Some(now.tick), wants: None };
        let is_new = !self.servers.contains_key(&server);
        let seen = self.servers.entry(server).or_insert(first);
        match (seen.gone_at, other.last) {
            (None, _) if !other.is_here => {
                seen.gone_at = Some(now.tick);
                seen.wants = None;
                self.lose(now, other, spare);
            }
            (Some(gone_at), Some((last, said_at))) if other.is_here && (is_new || said_at > gone_at) => {
                seen.gone_at = None;
                // Entries that are still in flight to every follower do not count as missed.
                let missed = view.commit.0.saturating_sub(last.0);
                let is_behind = missed > limits::CAUGHT_UP_ENTRIES || (missed > 0 && !is_new);
                seen.wants = is_behind.then_some(view.commit);
                let before = self.events.iter().rposition(|event| event.server == server);
                let was_told = before.is_some_and(|at| matches!(self.events[at].what, What::Gone { .. }));
                let away = now.tick.since(gone_at);
                match before {
                    Some(at) if was_told && away < FLICKER && self.last_leader != Some(server) => {
                        self.events.remove(at);
                    }
                    _ if was_told => self.push(now, server, What::Back { away, missed, has_all: !is_behind }),
                    _ => {}
                }
            }
            (None, Some((last, _))) if seen.wants.is_some_and(|wants| last >= wants) => {
                seen.wants = None;
                let event = self.events.iter_mut().rev().find(|event| event.server == server);
                if let Some(Event { what: What::Back { has_all, .. }, .. }) = event {
                    *has_all = true;
                }
            }
            _ => {}
        }
    }

    /// Records that a server has disappeared.
    fn lose(&mut self, now: Now, other: &Sight, spare: i64) {
        let (server, was_stopped) = (other.server, other.is_stopping);
        let before = self.events.iter_mut().rev().find(|event| event.server == server);
        if let Some(Event { at, what, .. }) = before
            && let What::Passed { to, why, pause } = what
            && why.is_none()
            && now.tick.since(at.tick) < NOTICED_LATE
        {
            *what = What::Gone { was_stopped, led: true, heir: Some((*to, *pause)), spare };
            return;
        }
        let led = self.last_leader == Some(server);
        self.push(now, server, What::Gone { was_stopped, led, heir: None, spare });
    }

    /// Records that the leader has changed or was lost.
    fn turn(&mut self, now: Now, view: &View) {
        let pause = if self.leader.is_none() { now.tick.since(self.turned_at) } else { Span(0) };
        (self.leader, self.turned_at) = (view.leader, now.tick);
        let Some(leader) = view.leader else { return };
        let Some(old) = self.last_leader.replace(leader).filter(|old| *old != leader) else { return };
        let of_old = self.events.iter_mut().rev().find(|event| event.server == old);
        if let Some(Event { what: What::Gone { led: true, heir, .. }, .. }) = of_old {
            // Keep the first successor. If that one fails too, its own event names the next.
            heir.get_or_insert((leader, pause));
            return;
        }
        let is_stopping = view.others.iter().any(|other| other.server == old && other.is_stopping);
        let is_fresh = |at: Tick| now.tick.since(at) < NOTICED_LATE;
        let wanted = self.wanted.take().filter(|(to, _, at)| *to == leader && is_fresh(*at));
        let why = match wanted {
            Some((_, who, _)) => format!(" at the request of {who}"),
            None if is_stopping => " before shutting down".to_string(),
            None if !view.was_handed_over => String::new(),
            None if view.ring.get(&leader) > view.ring.get(&old) => ", which has a higher ring position".to_string(),
            None => String::new(),
        };
        let why = (!why.is_empty() || view.was_handed_over).then_some(why);
        self.push(now, old, What::Passed { to: leader, why, pause });
    }

    fn push(&mut self, at: Now, server: ServerId, what: What) {
        if self.events.len() >= limits::PAST_EVENTS_MAX {
            self.events.pop_front();
        }
        self.events.push_back(Event { at, server, what });
    }

    /// Records a server's activity if it has changed.
    fn does(&mut self, now: Now, server: ServerId, does: Doing) {
        let is_known = self.changes.iter().any(|change| change.server == server);
        let seen = self.servers.entry(server).or_insert(Seen { does, gone_at: None, wants: None });
        if seen.does == does && is_known {
            return;
        }
        seen.does = does;
        self.changes.push_back(Shift { at_ms: now.wall_ms, server, does });
        self.changes = self.changes_since(now.wall_ms.saturating_sub(limits::PAST_TIME.as_ms()));
        while self.changes.len() > limits::PAST_CHANGES_MAX {
            self.changes.pop_front();
        }
    }

    /// Returns the changes since a time, preceded by the last earlier change of each server.
    fn changes_since(&self, since_ms: u64) -> VecDeque<Shift> {
        let mut older = BTreeSet::new();
        let mut changes = VecDeque::new();
        for change in self.changes.iter().rev() {
            if change.at_ms > since_ms || older.insert(change.server) {
                changes.push_front(*change);
            }
        }
        changes
    }

    /// Takes a sample of throughput and write latency, if one is due.
    fn sample(&mut self, now: Now, acknowledged: u64) {
        let passed = now.tick.since(self.sampled_at);
        if passed < limits::PAST_SAMPLE {
            return;
        }
        let messages = (acknowledged - self.acknowledged).saturating_mul(60_000) / passed.as_ms().max(1);
        let write_us = self.write_time.0.checked_div(self.writes).unwrap_or(0);
        let narrow = |number: u64| u32::try_from(number).unwrap_or(u32::MAX);
        if self.samples.len() as u64 >= limits::PAST_TIME.0 / limits::PAST_SAMPLE.0 {
            self.samples.pop_front();
        }
        self.samples.push_back(Sample {
            at_ms: now.wall_ms,
            messages_a_minute: narrow(messages),
            write_us: narrow(write_us),
        });
        (self.sampled_at, self.acknowledged, self.writes, self.write_time) = (now.tick, acknowledged, 0, Span(0));
    }
}

impl Node {
    /// Updates the cluster history.
    pub(super) fn remember(&mut self) {
        let leader = self.cluster.leader();
        if !self.memory.is_due(self.now.tick, leader) {
            return;
        }
        let is_learner = self.cluster.role() == ReplicaRole::Learner;
        let view = View {
            me: self.me,
            own: if is_learner { Doing::CatchesUp } else { Doing::Follows },
            leader,
            commit: self.cluster.commit(),
            others: self.cluster.sights().collect(),
            was_handed_over: self.cluster.was_handed_over(),
            ring: self.config.servers.iter().map(|server| (server.id, server.ring)).collect(),
        };
        self.memory.look(self.now, &view);
        self.memory.sample(self.now, self.counted.acknowledged());
    }

    /// Returns the cluster history since a time.
    #[must_use]
    pub fn past(&self, asked_ms: u64) -> Past {
        let Memory { since_ms, samples, events, .. } = &self.memory;
        let happening =
            |event: &Event| Happening { at_ms: event.at.wall_ms, server: event.server, text: event.what.to_string() };
        Past {
            now_ms: self.now.wall_ms,
            since_ms: *since_ms,
            changes: self.memory.changes_since(asked_ms).into(),
            samples: samples.iter().filter(|sample| sample.at_ms > asked_ms).copied().collect(),
            events: events.iter().filter(|event| event.at.wall_ms > asked_ms).map(happening).collect(),
            people: self.connections.people() as u64,
            disk: self.keeping.room().map_or((0, 0), |space| (space.free, space.all)),
            heirs: self.cluster.heirs(),
            goes_back: self.config.leader == LeaderMode::Preferred,
        }
    }

    /// Handles a request to transfer leadership.
    pub(super) fn hand_over(&mut self, conn: ConnId, id: u64, to: ServerId) {
        if let Err(code) = self.may(conn, Wish::Steer) {
            return self.refuse(conn, id, code);
        }
        // Older servers do not support choosing the leader.
        if self.state.level() < ACCOUNTS {
            let text = self.held_back(ACCOUNTS);
            return self.reply(conn, Answer::Refused { id, code: Code::NotYet, text });
        }
        let text = match self.cluster.leader() {
            Some(leader) if leader != self.me => format!("this server is not the leader; send the request to {leader}"),
            _ if self.now.tick.since(self.memory.turned_at) < limits::HAND_OVER_REST => {
                format!("the leader has just changed; try again in {} seconds", limits::HAND_OVER_REST.as_ms() / 1000)
            }
            _ => {
                let who = match self.person(conn) {
                    Person::Account(account, _) => account.name.shown.to_string(),
                    Person::Operator => "an operator".to_string(),
                    Person::Agent | Person::Guest => "a user".to_string(),
                };
                if self.cluster.hand_over(self.now, to, &format!("requested by {who}")) {
                    self.memory.wanted = Some((to, who, self.now.tick));
                    return self.reply(conn, Answer::Done { id });
                }
                format!(
                    "cannot transfer leadership to {to}: it must be reachable, up to date and connected to \
                         the other servers, and no other transfer may be in progress"
                )
            }
        };
        self.reply(conn, Answer::Refused { id, code: Code::Busy, text });
    }
}

impl std::fmt::Display for What {
    /// Describes the event in a few sentences, without the server's name.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            What::Started => f.write_str("Started. Earlier history is not available."),
            What::Gone { was_stopped, led, heir, spare } => {
                f.write_str(if *was_stopped { "Shut down. " } else { "Became unreachable. " })?;
                match heir {
                    Some((heir, pause)) => write!(f, "{heir} became the leader after {} without one. ", took(*pause))?,
                    None if *led => f.write_str("It was the leader, and no new leader has been elected. ")?,
                    None if *spare >= 0 => f.write_str("It was a follower, so service was not affected. ")?,
                    None => {}
                }
                match spare {
                    ..0 => f.write_str("No new messages can be stored until another server is back."),
                    0 => f.write_str("The cluster cannot tolerate another failure."),
                    1 => f.write_str("The cluster can tolerate 1 more failure."),
                    more => write!(f, "The cluster can tolerate {more} more failures."),
                }
            }
            What::Back { away, missed: 0, .. } => write!(f, "Reconnected after {}. It missed no entries.", took(*away)),
            What::Back { away, missed, has_all } => {
                let entries = if *missed == 1 { "the entry".to_string() } else { format!("the {missed} entries") };
                let (verb, had) = if *has_all { ("fetched", "had ") } else { ("is fetching", "") };
                write!(f, "Reconnected after {} and {verb} {entries} that it {had}missed.", took(*away))
            }
            What::Passed { to, why, pause } => {
                match why {
                    None => write!(f, "Lost leadership to {to}."),
                    Some(why) => write!(f, "Transferred leadership to {to}{why}."),
                }?;
                write!(f, " Time without a leader: {}.", took(*pause))
            }
        }
    }
}

/// Formats a duration in the largest unit that is still informative.
fn took(span: Span) -> String {
    match span.as_ms() {
        0 => "less than 1 ms".to_string(),
        ms @ ..1_000 => format!("{ms} ms"),
        ms @ ..120_000 => format!("{} s", ms / 1_000),
        ms @ ..7_200_000 => format!("{} min", ms / 60_000),
        ms @ ..172_800_000 => format!("{} h", ms / 3_600_000),
        ms => format!("{} days", ms / 86_400_000),
    }
}

#[cfg(test)]
mod tests;
