//! The compact global state, the possible actions, their bounds, and the sabotages.

use syncnet::consensus::message::{AppendResult, ClusterMessage, PreVoteRejection};
use syncnet::types::{Boot, LogIndex, Term};
use syncnet::util::rng::mix;

use super::server::{SERVERS, ServedRead};

/// The ordered pairs of servers: (from, to).
pub const DIRECTIONS: [(usize, usize); 6] = [(0, 1), (0, 2), (1, 0), (1, 2), (2, 0), (2, 1)];
/// Unordered pairs.
pub const PAIRS: [(usize, usize); 3] = [(0, 1), (0, 2), (1, 2)];

pub fn direction_index(from: usize, to: usize) -> usize {
    DIRECTIONS.iter().position(|&direction| direction == (from, to)).expect("two servers")
}

pub fn pair(a: usize, b: usize) -> usize {
    PAIRS.iter().position(|&pair| pair == (a.min(b), a.max(b))).expect("two servers")
}

/// Limits on the actions that could otherwise repeat forever.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Bounds {
    pub crashes: u8,
    pub resets: u8,
    pub timeouts: u8,
    /// The number of individual timer expirations, such as those for heartbeats and token retransmissions.
    pub timers: u8,
    pub proposals: u8,
    pub reads: u8,
    pub stops: u8,
    /// The number of membership changes.
    pub changes: u8,
    /// The number of heartbeats delivered.
    pub heartbeats: u8,
}

impl Bounds {
    /// Parses bounds such as `crashes=2,timeouts=1`. Omitted bounds are zero.
    pub fn parse(text: &str) -> Result<Bounds, String> {
        let mut bounds = Bounds::default();
        for part in text.split(',') {
            let bad = || format!("invalid bound {part}: expected a list such as crashes=2,timeouts=1");
            let (name, times) = part.split_once('=').ok_or_else(bad)?;
            let bound = match name.trim() {
                "crashes" => &mut bounds.crashes,
                "resets" => &mut bounds.resets,
                "timeouts" => &mut bounds.timeouts,
                "timers" => &mut bounds.timers,
                "proposals" => &mut bounds.proposals,
                "reads" => &mut bounds.reads,
                "stops" => &mut bounds.stops,
                "changes" => &mut bounds.changes,
                "heartbeats" => &mut bounds.heartbeats,
                _ => return Err(bad()),
            };
            *bound = times.trim().parse().map_err(|_| bad())?;
        }
        Ok(bounds)
    }
}

/// A transition. Its argument is the index of a server, a direction or a pair.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    Persist(u8),
    Timeout(u8),
    Timer(u8),
    Propose(u8),
    /// A client of a server starts a read.
    Read(u8),
    Stop(u8),
    /// A leader is asked for the change with the given number (see `membership::change`).
    Change(u8, u8),
    /// A process crashes, and the given number of its unsynced records survive.
    Crash(u8, u8),
    Start(u8),
    /// The oldest frame in one direction arrives.
    Deliver(u8),
    Heartbeat(u8),
    Token(u8),
    /// A link breaks. Frames in flight may still arrive until the receiver detects the break.
    Reset(u8),
    /// The receiving server in the given direction detects that the link is broken.
    DetectReset(u8),
    Connect(u8),
}

/// A deliberate bug in the model's environment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sabotage {
    /// Rejected votes arrive as granted.
    ForgedVotes,
    /// A follower's response claims that one more entry is durable than the follower has received, provided that the
    /// leader has that entry.
    ForgedDurable,
    /// A candidate's log appears more up to date than any other.
    ForgedLogs,
    /// A crash also loses the last sync.
    LyingDisks,
}

/// A global state, made of interned values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct State {
    pub servers: [u32; SERVERS],
    /// The frame queue of each direction, oldest first. 0 is the empty queue.
    pub queues: [u32; 6],
    /// For each direction, the interned number of the latest undelivered heartbeat plus one, or 0 if there is none.
    /// Older heartbeats are lost.
    pub heartbeats: [u32; 6],
    pub tokens: [u32; 6],
    pub history: u32,
    /// Whether each pair's link is up.
    pub links: [bool; 3],
    /// Whether the receiver of each direction believes that the link is up.
    pub believed_up: [bool; 6],
    pub used: Bounds,
}

impl State {
    /// Turns this state into a start state: resets the counters in `used` and drops the datagrams in flight.
    pub fn make_root(&mut self) {
        self.used = Bounds::default();
        self.heartbeats = [0; 6];
        self.tokens = [0; 6];
    }

    /// Returns a 128-bit hash that identifies the state.
    pub fn fingerprint(&self) -> u128 {
        let used = self.used;
        let bits = |bits: &[bool]| bits.iter().fold(0u32, |sum, &bit| sum << 1 | u32::from(bit));
        let words = self.servers.iter().chain(&self.queues).chain(&self.heartbeats).chain(&self.tokens);
        let rest = [
            self.history,
            u32::from(used.reads) << 16 | bits(&self.links) << 8 | bits(&self.believed_up),
            u32::from_le_bytes([used.crashes, used.resets, used.timeouts, used.timers]),
            u32::from_le_bytes([used.proposals, used.stops, used.heartbeats, used.changes]),
        ];
        let (mut one, mut two) = (0x9E37_79B9_7F4A_7C15_u64, 0xD1B5_4A32_D192_ED03_u64);
        for &word in words.chain(&rest) {
            one = mix(one ^ u64::from(word));
            two = mix(two.wrapping_add(u64::from(word)).rotate_left(17));
        }
        u128::from(one) << 64 | u128::from(two)
    }
}

/// The coverage flags of a transition.
#[derive(Clone, Copy, Debug, Default)]
pub struct StepCoverage {
    pub elected: bool,
    /// A leader was elected after a proposed entry had been committed.
    pub elected_after_commit: bool,
    pub committed: bool,
    /// A follower was the first to commit an entry.
    pub committed_by_follower: bool,
    /// A read was served that had started while a follower was ahead of the leader's commit index.
    pub read_ahead_of_leader: bool,
    pub truncated: bool,
    pub lost: bool,
    pub rejected_vote: bool,
    pub mismatch: bool,
    pub transferred: bool,
    /// A membership entry was committed.
    pub changed: bool,
    /// A leader was elected while its log had a membership entry that it did not know to be committed.
    pub elected_during_change: bool,
}

/// The history needed by the invariants.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct History {
    /// The leader of each term, with its boot number.
    pub leaders: Vec<(Term, usize, Boot)>,
    /// Every committed entry, with the term in which it was committed.
    pub committed: Vec<(u32, Term)>,
}

/// The parts of a server's state that the global model needs.
#[derive(Debug)]
pub struct Facts {
    pub is_up: bool,
    pub boot: Boot,
    pub leads: Option<Term>,
    pub term: Term,
    pub commit: usize,
    pub waiting: usize,
    pub log: u32,
    pub disk: Vec<u32>,
}

/// A memoized step: the resulting server state and its output.
pub struct Step {
    pub server: u32,
    pub sends: Vec<(u8, u32)>,
    pub heartbeat: Option<u32>,
    pub tokens: Vec<(u8, u32)>,
    pub reads: Vec<ServedRead>,
    pub truncated: bool,
    pub has_lost: bool,
}

/// Returns the forged replacement for a message, if any, given the receiver's term and last index.
pub fn forge(sabotage: Sabotage, message: &ClusterMessage, receiver: Term, last: LogIndex) -> Option<ClusterMessage> {
    match (sabotage, message) {
        (Sabotage::ForgedVotes, &ClusterMessage::VoteAnswer { group, term, .. }) => {
            Some(ClusterMessage::VoteAnswer { group, term, granted: true })
        }
        (Sabotage::ForgedVotes, &ClusterMessage::PreVoteAnswer { group, .. }) => Some(ClusterMessage::PreVoteAnswer {
            group,
            term: receiver.next(),
            granted: true,
            refusal: PreVoteRejection::None,
        }),
        (
            Sabotage::ForgedDurable,
            &ClusterMessage::AppendAnswer { group, term, round, result: AppendResult::Matched { received, .. } },
        ) if received < last => Some(ClusterMessage::AppendAnswer {
            group,
            term,
            round,
            result: AppendResult::Matched { received: received.next(), durable: received.next() },
        }),
        (Sabotage::ForgedLogs, ClusterMessage::PreVote { .. } | ClusterMessage::Vote { .. }) => {
            let mut forged = message.clone();
            if let ClusterMessage::PreVote { last, .. } | ClusterMessage::Vote { last, .. } = &mut forged {
                last.term = Term(last.term.0 + 1000);
            }
            Some(forged)
        }
        _ => None,
    }
}
