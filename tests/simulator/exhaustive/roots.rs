//! Start states for searches. Each is built from the initial state using the model's own actions. A search that starts
//! there reaches interesting states in a few steps instead of about forty.

use std::path::Path;

use syncnet::config::{Config, Election, parse};
use syncnet::consensus::message::{AppendResult, ClusterMessage};
use syncnet::model::MemberChange;
use syncnet::types::LogIndex;

use super::membership::{CHANGES, change};
use super::model::Model;
use super::server::{Disk, id};
use super::state::{Action, Bounds, DIRECTIONS, PAIRS, State, direction_index};

/// A start state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Root {
    /// All servers are running, connected and aware of each other. The first election is starting.
    Gathered,
    /// `s3` is the established leader, and all logs are complete.
    Settled,
    /// Continues from `Settled`: an entry is committed, but `s2` does not have it because its link to `s3` is broken.
    Committed,
    /// Continues from `Settled`: `s3` has synced a new entry and announced that. The append and the announcement have
    /// reached `s1`, which commits the entry with its next sync. They are in flight to `s2`.
    Announced,
    /// Continues from `Announced`: `s1` has committed the entry, and `s3` has crashed without knowing. `s2` lacks the entry.
    Orphaned,
    /// `s3` crashed as leader with an unreplicated entry. `s2` now leads and has a different unreplicated entry at that
    /// index. `s3` has restarted.
    Divergent,
    /// The scenario from figure 8 of the Raft paper. It starts like `Divergent`, then `s2` is isolated and `s3` is
    /// reelected. `s1` has synced the old entry from `s3`, so a majority has that entry, and the response from `s1` is
    /// in flight. No entry from the new term has reached a majority.
    Figure8,
    /// `s3` is the only voter and the established leader. `s1` and `s2` are learners that have caught up.
    OneVoter,
    /// Continues from `OneVoter`: `s3` has proposed to promote the others. `s3` and `s1` have synced the entry.
    Growing,
    /// Continues from `Settled`: `s3` has proposed to remove itself and `s2`. All three have synced the entry, and the
    /// responses are in flight.
    Shrinking,
}

/// Returns a parsed configuration for three servers.
pub fn config(election: Election) -> Config {
    let election = match election {
        Election::Highest => "highest",
        Election::Lcr => "lcr",
    };
    let mut text = format!("[cluster]\nname = \"small\"\nelection = \"{election}\"\nleader = \"sticky\"\n");
    for at in 0..3 {
        let (name, port) = (at + 1, 8000 + at);
        text.push_str(&format!(
            "[[server]]\nid = \"s{name}\"\nring_position = {at}\nhost = \"127.0.0.1\"\nclient_port = {port}\n\
             http_port = {}\nheartbeat_port = {}\npeer_port = {}\n",
            port + 10,
            port + 20,
            port + 30
        ));
    }
    parse(&text, Path::new("small.toml")).expect("a valid configuration").config
}

/// Drives the model through a fixed sequence of actions.
struct Script<'a> {
    model: &'a mut Model,
    state: State,
}

impl Script<'_> {
    /// Applies an action. Returns false if it has no effect.
    fn apply(&mut self, action: Action) -> bool {
        match self.model.next(&self.state, action) {
            Ok(Some((next, _))) => {
                self.state = next;
                true
            }
            Ok(None) => false,
            Err(text) => panic!("violation while building the root state: {text}"),
        }
    }

    /// Applies an action if it is enabled. Returns whether it had an effect.
    fn try_apply(&mut self, action: Action) -> bool {
        self.model.actions(&self.state).contains(&action) && self.apply(action)
    }

    fn must_apply(&mut self, action: Action) {
        assert!(self.try_apply(action), "{action:?} should be possible while building the root state");
    }

    /// Syncs disks and delivers messages among `servers` until nothing is left to do or `done` holds.
    fn settle(&mut self, servers: &[usize], heartbeats: bool, done: impl Fn(&Model, &State) -> bool) {
        for _ in 0..1000 {
            let within = |direction: u8| {
                let (from, to) = DIRECTIONS[usize::from(direction)];
                servers.contains(&from) && servers.contains(&to)
            };
            let wanted = |action: &Action| match *action {
                Action::Persist(at) => servers.contains(&usize::from(at)),
                Action::Deliver(direction) | Action::Token(direction) => within(direction),
                Action::Heartbeat(direction) => heartbeats && within(direction),
                _ => false,
            };
            if done(self.model, &self.state) {
                return;
            }
            let mut actions = self.model.actions(&self.state);
            actions.sort_by_key(|action| !matches!(action, Action::Persist(_)));
            // Skip actions without effect, which would otherwise be chosen forever.
            if !actions.into_iter().filter(wanted).any(|action| self.apply(action)) {
                return;
            }
        }
        panic!("the model did not settle");
    }

    fn leader(&self) -> Option<usize> {
        self.model.leaders(&self.state).last().map(|&(_, at)| at)
    }

    fn crash(&mut self, at: usize) {
        self.must_apply(Action::Crash(at as u8, 0));
        for (number, &(from, _)) in DIRECTIONS.iter().enumerate() {
            if from == at {
                self.must_apply(Action::DetectReset(number as u8));
            }
        }
    }

    fn cut(&mut self, a: usize, b: usize) {
        let number = PAIRS.iter().position(|&pair| pair == (a, b)).expect("a pair") as u8;
        self.must_apply(Action::Reset(number));
        for (number, &direction) in DIRECTIONS.iter().enumerate() {
            if direction == (a, b) || direction == (b, a) {
                self.must_apply(Action::DetectReset(number as u8));
            }
        }
    }

    /// Asks `s3` for a membership change.
    fn change(&mut self, wanted: &MemberChange) {
        let number = (0..CHANGES).find(|&number| change(number).as_ref() == Some(wanted)).expect("a listed change");
        self.must_apply(Action::Change(2, number));
    }

    /// Delivers the frames of `s3` to a server, which syncs them.
    fn replicate_to(&mut self, at: usize) {
        while self.try_apply(Action::Deliver(direction_index(2, at) as u8)) {}
        self.must_apply(Action::Persist(at as u8));
    }

    /// Gets server `at` elected with the vote of server `with`.
    fn elect(&mut self, at: usize, with: usize) {
        for _ in 0..10 {
            let won = move |model: &Model, state: &State| model.leaders(state).iter().any(|&(_, leader)| leader == at);
            self.settle(&[at, with], false, won);
            if won(self.model, &self.state) {
                return;
            }
            self.try_apply(Action::Timeout(at as u8));
        }
        panic!("server {at} was not elected");
    }
}

/// Returns true if the next frame from `s1` to `s3` reports entry 3 as durable.
fn has_old_entry(model: &Model, state: &State) -> bool {
    let durable = AppendResult::Matched { received: LogIndex(3), durable: LogIndex(3) };
    matches!(model.next_frame(state, 0, 2), Some(ClusterMessage::AppendAnswer { result, .. }) if *result == durable)
}

/// Builds the state for a root.
pub fn build(model: &mut Model, root: Root) -> State {
    let (bounds, sabotage) = (model.bounds, model.sabotage.take());
    let many = u8::MAX;
    model.bounds = Bounds {
        crashes: many,
        resets: many,
        timeouts: many,
        timers: many,
        proposals: many,
        reads: 0,
        stops: 0,
        changes: many,
        heartbeats: many,
    };
    let has_one_voter = matches!(root, Root::OneVoter | Root::Growing);
    let state = model.initial_state(if has_one_voter { Disk::with_one_voter } else { Disk::formed });
    let mut script = Script { model, state };
    for at in 0..3 {
        script.must_apply(Action::Start(at));
    }
    for pair in 0..3 {
        script.must_apply(Action::Connect(pair));
    }
    if root == Root::Gathered {
        // Deliver the startup heartbeats. The last one starts the election.
        for direction in 0..6 {
            script.must_apply(Action::Heartbeat(direction));
        }
    } else {
        script.settle(&[0, 1, 2], true, |_, _| false);
        assert_eq!(script.leader(), Some(2), "the highest ring position leads first");
    }
    if root == Root::Growing {
        script.change(&MemberChange::Promote(vec![id(0), id(1)]));
        script.must_apply(Action::Persist(2));
        script.replicate_to(0);
    }
    if root == Root::Shrinking {
        script.change(&MemberChange::Remove(vec![id(1), id(2)]));
        script.must_apply(Action::Persist(2));
        script.replicate_to(0);
        script.replicate_to(1);
    }
    if matches!(root, Root::Announced | Root::Orphaned) {
        script.must_apply(Action::Propose(2));
        script.must_apply(Action::Persist(2));
        while script.try_apply(Action::Deliver(direction_index(2, 0) as u8)) {}
    }
    if root == Root::Orphaned {
        script.must_apply(Action::Persist(0));
        script.crash(2);
    }
    if root == Root::Committed {
        script.cut(1, 2);
        script.must_apply(Action::Propose(2));
        script.settle(&[0, 1, 2], false, |_, _| false);
        assert_eq!(script.leader(), Some(2), "s2 alone must not depose the leader");
    }
    if matches!(root, Root::Divergent | Root::Figure8) {
        script.must_apply(Action::Propose(2));
        script.must_apply(Action::Persist(2));
        script.crash(2);
        script.elect(1, 0);
        script.must_apply(Action::Persist(1));
        script.must_apply(Action::Start(2));
    }
    if root == Root::Divergent {
        script.must_apply(Action::Connect(1));
        script.must_apply(Action::Connect(2));
    }
    if root == Root::Figure8 {
        script.cut(0, 1);
        script.must_apply(Action::Connect(1));
        script.elect(2, 0);
        script.settle(&[0, 2], false, has_old_entry);
        assert!(has_old_entry(script.model, &script.state), "the response should be in flight");
    }
    let mut state = script.state;
    model.bounds = bounds;
    model.sabotage = sabotage;
    state.make_root();
    state
}
