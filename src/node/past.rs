//! What this server remembers of its cluster: who led, who was away, how much was written. It is kept in memory, within limits. Other servers
//! may remember it otherwise, for each saw it from where it stands.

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

/// How often it looks at the others while the leader stays the same.
const LOOK: Span = Span::from_ms(100);
/// Whoever is back so soon was hardly away: a link broke, and was made again.
const FLICKER: Span = Span::from_ms(300);
/// A leader may be replaced before it is noticed that it is gone, but not by more than this.
const NOTICED_LATE: Span = Span::from_ms(5_000);

/// How the cluster is, as this server sees it now.
struct View {
    me: ServerId,
    /// What this server does when it doesn't lead.
    own: Doing,
    leader: Option<ServerId>,
    commit: LogIndex,
    others: Vec<Sight>,
    /// Whether the leader before has just handed over.
    was_handed_over: bool,
    /// The places on the ring.
    ring: BTreeMap<ServerId, RingPosition>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Memory {
    since_ms: u64,
    looked_at: Option<Tick>,
    leader: Option<ServerId>,
    /// The last server that led, also while nobody does.
    last_leader: Option<ServerId>,
    /// When there was another leader, or none any more.
    turned_at: Tick,
    servers: BTreeMap<ServerId, Seen>,
    changes: VecDeque<Shift>,
    events: VecDeque<Event>,
    samples: VecDeque<Sample>,
    /// Who wanted that server to lead, and when.
    wanted: Option<(ServerId, String, Tick)>,
    /// The write that is being timed.
    writing: Option<(AppendId, Tick)>,
    /// Since the last sample.
    writes: u64,
    write_time: Span,
    sampled_at: Tick,
    /// Messages that were acknowledged then.
    acknowledged: u64,
}

#[derive(Clone, Copy, Debug)]
struct Seen {
    does: Doing,
    /// Since when nothing is heard of it.
    gone_at: Option<Tick>,
    /// The entry with which it has all that it had missed.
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
        /// It had said that it would stop.
        was_stopped: bool,
        led: bool,
        /// Who leads in its place, and how long nobody did.
        heir: Option<(ServerId, Span)>,
        /// How many servers more there were than a majority.
        spare: i64,
    },
    Back {
        away: Span,
        missed: u64,
        has_all: bool,
    },
    /// Another leads, though this one is still there.
    Passed {
        to: ServerId,
        /// It has handed over, for this reason if that is known.
        why: Option<String>,
        pause: Span,
    },
}

impl Memory {
    /// Whether it is time to look at the others.
    fn is_due(&self, now: Tick, leader: Option<ServerId>) -> bool {
        leader != self.leader || self.looked_at.is_none_or(|at| now.since(at) >= LOOK)
    }

    /// An append goes to the disk.
    pub fn writes(&mut self, now: Tick, id: AppendId) {
        self.writing.get_or_insert((id, now));
    }

    /// All appends up to this one are on the disk.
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

    /// Notices whether another server has come, gone, or caught up.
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
                // What is on its way to every follower isn't missing.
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

    /// A server is gone.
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

    /// There is another leader, or none any more.
    fn turn(&mut self, now: Now, view: &View) {
        let pause = if self.leader.is_none() { now.tick.since(self.turned_at) } else { Span(0) };
        (self.leader, self.turned_at) = (view.leader, now.tick);
        let Some(leader) = view.leader else { return };
        let Some(old) = self.last_leader.replace(leader).filter(|old| *old != leader) else { return };
        let of_old = self.events.iter_mut().rev().find(|event| event.server == old);
        if let Some(Event { what: What::Gone { led: true, heir, .. }, .. }) = of_old {
            // Who took over from an heir that went, too, is told of the heir.
            heir.get_or_insert((leader, pause));
            return;
        }
        let is_stopping = view.others.iter().any(|other| other.server == old && other.is_stopping);
        let is_fresh = |at: Tick| now.tick.since(at) < NOTICED_LATE;
        let wanted = self.wanted.take().filter(|(to, _, at)| *to == leader && is_fresh(*at));
        let why = match wanted {
            Some((_, who, _)) => format!(" because {who} asked"),
            None if is_stopping => " because it stops".to_string(),
            None if !view.was_handed_over => String::new(),
            None if view.ring.get(&leader) > view.ring.get(&old) => ", which is higher on the ring".to_string(),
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

    /// Notes what a server does, if that is new.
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

    /// The changes since a time, and before them that of each server which was in force then.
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

    /// Measures what was done since the last time, if that is long enough ago.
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
    /// Looks at what has changed around this server.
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

    /// What this server remembers since a time.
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

    /// Lets another server lead, because somebody wants it.
    pub(super) fn hand_over(&mut self, conn: ConnId, id: u64, to: ServerId) {
        if let Err(code) = self.may(conn, Wish::Steer) {
            return self.refuse(conn, id, code);
        }
        // Older servers don't know that somebody may choose.
        if self.state.level() < ACCOUNTS {
            let text = self.held_back(ACCOUNTS);
            return self.reply(conn, Answer::Refused { id, code: Code::NotYet, text });
        }
        let text = match self.cluster.leader() {
            Some(leader) if leader != self.me => format!("{leader} leads: ask it"),
            _ if self.now.tick.since(self.memory.turned_at) < limits::HAND_OVER_REST => {
                format!("the lead has just changed; try again in {} seconds", limits::HAND_OVER_REST.as_ms() / 1000)
            }
            _ => {
                let who = match self.person(conn) {
                    Person::Account(account, _) => account.name.shown.to_string(),
                    Person::Operator => "an operator".to_string(),
                    Person::Agent | Person::Guest => "somebody".to_string(),
                };
                if self.cluster.hand_over(self.now, to, &format!("{who} asked")) {
                    self.memory.wanted = Some((to, who, self.now.tick));
                    return self.reply(conn, Answer::Done { id });
                }
                format!(
                    "{to} can't take over now: it must be there, have all entries and reach the others, and nobody else may be taking over"
                )
            }
        };
        self.reply(conn, Answer::Refused { id, code: Code::Busy, text });
    }
}

impl std::fmt::Display for What {
    /// In a sentence or two, without the server's name.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            What::Started => f.write_str("Was started. It doesn’t know what happened before."),
            What::Gone { was_stopped, led, heir, spare } => {
                f.write_str(if *was_stopped { "Was stopped. " } else { "Went silent. " })?;
                match heir {
                    Some((heir, pause)) => write!(f, "{heir} leads, after {} without a leader. ", took(*pause))?,
                    None if *led => f.write_str("It led, and nobody does since. ")?,
                    None if *spare >= 0 => f.write_str("It only followed, so nothing changed. ")?,
                    None => {}
                }
                match spare {
                    ..0 => f.write_str("Nothing new is stored until another server is back."),
                    0 => f.write_str("No other server may fail."),
                    1 => f.write_str("One more may fail."),
                    more => write!(f, "{more} more may fail."),
                }
            }
            What::Back { away, missed: 0, .. } => write!(f, "Came back after {}. It had missed nothing.", took(*away)),
            What::Back { away, missed, has_all } => {
                let entries = if *missed == 1 { "the entry".to_string() } else { format!("the {missed} entries") };
                let (verb, had) = if *has_all { ("fetched", "had ") } else { ("fetches", "") };
                write!(f, "Came back after {} and {verb} {entries} that it {had}missed.", took(*away))
            }
            What::Passed { to, why, pause } => {
                match why {
                    None => write!(f, "Leads no more: {to} does."),
                    Some(why) => write!(f, "Handed the lead to {to}{why}."),
                }?;
                write!(f, " The pause was {}.", took(*pause))
            }
        }
    }
}

/// A time in the largest unit that tells something.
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
