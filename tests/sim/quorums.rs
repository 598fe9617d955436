//! Quorum invariants, checked only from disk writes and link traffic, never from a server's own bookkeeping. The
//! checker tracks each data directory's log, vote and membership entries. Every leader, commit and read must be backed
//! by a majority of the member directories. A server must not acknowledge an entry that it cannot read, and must not
//! become a candidate while its log has such an entry.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use syncnet::consensus::members::decode_members;
use syncnet::consensus::message::{
    AppendResult, ClusterMember, ClusterMembers, ClusterMessage, Entry, EntryKind, Record, Recovered,
};
use syncnet::consensus::{Cluster, ReplicaRole};
use syncnet::node::Input;
use syncnet::protocol::wire::peer::PeerMessage;
use syncnet::storage::log::Append;
use syncnet::types::{AppendId, DirectoryId, LogIndex, ServerId, Term};

use super::coverage::Coverage;
use super::plan::server_id;

/// A term and the vote cast in it: the candidate and its data directory.
type Vote = (Term, Option<(ServerId, DirectoryId)>);

/// The state of a data directory, whether or not a server is currently using it.
#[derive(Debug, Default)]
struct Directory {
    /// The term of each log entry, including entries that are not synced yet.
    log: BTreeMap<LogIndex, Term>,
    /// The term of the last synced entry at each index, including entries truncated since.
    durable: BTreeMap<LogIndex, Term>,
    /// Entries up to this index are covered by a checkpoint.
    base: LogIndex,
    /// The log's membership entries.
    members: BTreeMap<LogIndex, ClusterMembers>,
    /// The durable vote.
    vote: Vote,
    /// Appends waiting for a sync.
    waiting: VecDeque<(AppendId, Vec<PendingWrite>)>,
}

/// The effect of a record once it is synced.
#[derive(Debug)]
enum PendingWrite {
    Entry(LogIndex, Term),
    Vote(Vote),
}

impl Directory {
    fn recovered(recovered: &Recovered) -> Directory {
        let mut directory = Directory {
            base: recovered.base.index,
            vote: (recovered.state.term, recovered.state.vote),
            ..Directory::default()
        };
        for (at, &(first, term)) in recovered.terms.iter().enumerate() {
            let end = recovered.terms.get(at + 1).map_or(recovered.last.index.next(), |next| next.0);
            directory.log.extend((first.0..end.0).map(|index| (LogIndex(index), term)));
        }
        for entry in &recovered.members {
            directory.learn_members(entry);
        }
        directory
    }

    fn learn_members(&mut self, entry: &Entry) {
        if entry.kind == EntryKind::Members
            && let Some(members) = decode_members(&entry.payload)
        {
            self.members.insert(entry.index, members);
        }
    }

    fn write(&mut self, append: &Append) {
        let mut pending = Vec::new();
        for record in &append.records {
            match record {
                Record::State { state, .. } => pending.push(PendingWrite::Vote((state.term, state.vote))),
                Record::Entry { entry, .. } => {
                    self.log.split_off(&entry.index);
                    self.log.insert(entry.index, entry.term);
                    self.members.split_off(&entry.index);
                    self.learn_members(entry);
                    pending.push(PendingWrite::Entry(entry.index, entry.term));
                }
                Record::Fill { entry, .. } => {
                    self.log.insert(entry.index, entry.term);
                    self.learn_members(entry);
                    pending.push(PendingWrite::Entry(entry.index, entry.term));
                }
                Record::Base { at, members, .. } => {
                    self.log = BTreeMap::from([(at.index, at.term)]);
                    self.base = at.index;
                    self.members.clear();
                    self.learn_members(members);
                    pending.push(PendingWrite::Entry(at.index, at.term));
                }
            }
        }
        self.waiting.push_back((append.id, pending));
    }

    fn synced(&mut self, id: AppendId) {
        while self.waiting.front().is_some_and(|&(waiting, _)| waiting <= id) {
            for write in self.waiting.pop_front().map_or(Vec::new(), |(_, pending)| pending) {
                match write {
                    PendingWrite::Entry(index, term) => {
                        self.durable.insert(index, term);
                    }
                    PendingWrite::Vote(vote) => self.vote = vote,
                }
            }
        }
    }

    /// Returns true if this exact entry was ever durable here.
    fn has_held(&self, index: LogIndex, term: Term) -> bool {
        index <= self.base || self.durable.get(&index) == Some(&term)
    }

    /// Returns the voters as of `commit`, and the total number of members. The voters are the members listed in the
    /// last committed membership entry, excluding any member whose data directory is changed by a later entry.
    fn voters(&self, commit: LogIndex) -> (Vec<ClusterMember>, usize) {
        let committed = self.members.range(..=commit).next_back();
        let Some((&at, members)) = committed.or(self.members.first_key_value()) else {
            return (Vec::new(), 0);
        };
        let same = |member: &ClusterMember, later: &ClusterMembers| {
            let found = later.members.iter().find(|other| other.id == member.id);
            found.is_some_and(|other| other.directory == member.directory)
        };
        let certain = |member: &&ClusterMember| self.members.range(at..).all(|(_, later)| same(member, later));
        let eligible = members.members.iter().filter(certain).copied().collect();
        (eligible, members.members.len())
    }
}

/// A server's last observed state, and the messages that its current process has received.
#[derive(Debug, Default)]
struct ServerView {
    directory: DirectoryId,
    commit: LogIndex,
    /// Whether its log has unreadable entries.
    has_holes: bool,
    /// The last term in which the server was leader.
    led: Term,
    /// The peer's directory on each link.
    links: BTreeMap<ServerId, DirectoryId>,
    /// The votes that it received in a term.
    votes: (Term, BTreeSet<(ServerId, DirectoryId)>),
    /// The server's pending read index requests. Maps (peer, request id) to the global commit index at the time the
    /// request was sent.
    read_requests: BTreeMap<(ServerId, u64), LogIndex>,
}

/// Checks the quorum invariants.
#[derive(Debug, Default)]
pub struct QuorumChecker {
    directories: BTreeMap<DirectoryId, Directory>,
    servers: Vec<ServerView>,
    /// The highest commit index that any server has reached.
    committed: LogIndex,
}

impl QuorumChecker {
    pub fn new(servers: usize) -> QuorumChecker {
        QuorumChecker { servers: (0..servers).map(|_| ServerView::default()).collect(), ..QuorumChecker::default() }
    }

    /// Records a process start. Everything that recovery found is durable.
    pub fn started(&mut self, at: usize, directory: DirectoryId, recovered: &Recovered) {
        let mut found = Directory::recovered(recovered);
        if let Some(before) = self.directories.remove(&directory) {
            found.durable = before.durable;
        }
        found.durable.extend(&found.log);
        self.directories.insert(directory, found);
        self.servers[at] = ServerView {
            directory,
            commit: recovered.state.commit,
            has_holes: !recovered.holes.is_empty(),
            ..ServerView::default()
        };
    }

    /// Records an append sent to a server's disk.
    pub fn on_write(&mut self, at: usize, append: &Append) {
        self.directory_mut(at).write(append);
    }

    /// Records that appends up to `id` are synced.
    pub fn synced(&mut self, at: usize, id: AppendId) {
        self.directory_mut(at).synced(id);
    }

    fn directory_mut(&mut self, at: usize) -> &mut Directory {
        self.directories.entry(self.servers[at].directory).or_default()
    }

    fn directory(&self, at: usize) -> Option<&Directory> {
        self.directories.get(&self.servers[at].directory)
    }

    /// Returns true if the server's log has an uncommitted membership change.
    pub fn has_pending_admission(&self, at: usize) -> bool {
        let last = self.directory(at).and_then(|directory| directory.members.last_key_value());
        last.is_some_and(|(&index, _)| index.0 > 1 && index > self.committed)
    }

    /// Returns true if `directory` is the data directory of member `server`. Uses the latest membership entry found on
    /// any disk, whether or not that entry is committed.
    pub fn is_member(&self, server: ServerId, directory: DirectoryId) -> bool {
        let last = self.directories.values().filter_map(|held| held.members.last_key_value());
        let last = last.max_by_key(|(index, _)| **index);
        last.is_some_and(|(_, members)| {
            let mut members = members.members.iter();
            members.any(|member| member.id == server && member.directory == directory)
        })
    }

    /// Checks and records an input before the server processes it.
    pub fn on_input(&mut self, at: usize, input: &Input) -> Result<(), String> {
        let view = &mut self.servers[at];
        match input {
            Input::LinkUp { server, directory, .. } => {
                view.links.insert(*server, *directory);
                view.read_requests.retain(|(to, _), _| to != server);
            }
            Input::LinkDown { server } => {
                view.links.remove(server);
            }
            Input::Peer(from, PeerMessage::Cluster(ClusterMessage::VoteAnswer { term, granted: true, .. })) => {
                if view.votes.0 < *term {
                    view.votes = (*term, BTreeSet::new());
                }
                if let Some(&directory) = view.links.get(from).filter(|_| view.votes.0 == *term) {
                    view.votes.1.insert((*from, directory));
                }
            }
            Input::Peer(from, PeerMessage::Cluster(ClusterMessage::ReadIndexAnswer { id, index: Some(index), .. })) => {
                if let Some(commit_at_request) =
                    view.read_requests.remove(&(*from, *id)).filter(|commit_at_request| commit_at_request > index)
                {
                    return Err(format!(
                        "{} requested a read index when {commit_at_request} was committed, but {from} returned {index}",
                        server_id(at)
                    ));
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// Checks and records an outgoing peer message.
    pub fn on_send(&mut self, at: usize, to: ServerId, message: &PeerMessage, cluster: &Cluster) -> Result<(), String> {
        let PeerMessage::Cluster(message) = message else {
            return Ok(());
        };
        let name = server_id(at);
        match message {
            ClusterMessage::ReadIndex { id, .. } => {
                let committed = self.committed;
                self.servers[at].read_requests.insert((to, *id), committed);
            }
            ClusterMessage::PreVote { .. } | ClusterMessage::Vote { .. } if self.servers[at].has_holes => {
                if let Some(hole) = cluster.first_hole() {
                    return Err(format!("{name} became a candidate, but cannot read entry {hole}"));
                }
            }
            ClusterMessage::VoteAnswer { term, granted: true, .. } => {
                let vote = self.directory(at).map(|directory| directory.vote);
                if !vote.is_some_and(|(of, vote)| of == *term && vote.is_some_and(|(voted, _)| voted == to)) {
                    return Err(format!("{name} voted for {to} in term {term}, but its durable vote is {vote:?}"));
                }
            }
            ClusterMessage::AppendAnswer { result: AppendResult::Matched { durable, .. }, .. } => {
                if let Some(hole) = cluster.first_hole().filter(|hole| hole <= durable) {
                    return Err(format!("{name} acknowledged the log up to {durable}, but cannot read entry {hole}"));
                }
                let held = |directory: &Directory| match directory.log.get(durable) {
                    Some(&term) => directory.has_held(*durable, term),
                    None => *durable <= directory.base,
                };
                if !self.directory(at).is_none_or(held) {
                    return Err(format!("{name} reported entry {durable} as durable, but it is not on disk"));
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// Checks a server after a loop iteration.
    pub fn observe(&mut self, at: usize, cluster: &Cluster, coverage: &mut Coverage) -> Result<(), String> {
        let (term, commit) = (cluster.term(), cluster.commit());
        if cluster.role() == ReplicaRole::Leader && self.servers[at].led < term {
            self.check_election(at, cluster)?;
            self.servers[at].led = term;
            if self.servers.iter().any(|view| view.has_holes) {
                coverage.increment("elections while a log has holes");
            }
        }
        if cluster.role() == ReplicaRole::Leader && commit > self.committed {
            self.check_commit(at, term, commit)?;
        }
        let holes = cluster.holes() > 0;
        let view = &mut self.servers[at];
        (view.commit, view.has_holes) = (commit, holes);
        self.committed = self.committed.max(commit);
        Ok(())
    }

    /// Checks that a new leader has the votes of a majority of member directories. The leader's own vote counts only if
    /// it is durable.
    fn check_election(&self, at: usize, cluster: &Cluster) -> Result<(), String> {
        let (me, term, view) = (server_id(at), cluster.term(), &self.servers[at]);
        let Some(directory) = self.directory(at) else {
            return Ok(());
        };
        if let Some(hole) = cluster.first_hole().filter(|_| view.has_holes) {
            return Err(format!("{me} leads term {term}, but cannot read entry {hole}"));
        }
        let mut votes = BTreeSet::new();
        if directory.vote == (term, Some((me, view.directory))) {
            votes.insert((me, view.directory));
        }
        if view.votes.0 == term {
            votes.extend(&view.votes.1);
        }
        // Try both the previous and the current commit index, because the leader may have learned during this iteration
        // that a membership change was committed.
        let elected = [view.commit, cluster.commit()].into_iter().any(|commit| {
            let (eligible, members) = directory.voters(commit);
            let voted = eligible.iter().filter(|member| votes.contains(&(member.id, member.directory)));
            2 * voted.count() > members
        });
        if elected {
            return Ok(());
        }
        let (eligible, members) = directory.voters(view.commit);
        Err(format!(
            "{me} leads term {term} without a majority: votes {votes:?}, {members} members, voters {eligible:?}"
        ))
    }

    /// Checks a leader that advances the global commit index. The entry must be from the leader's term and durable on a
    /// majority. A membership change needs a majority of the previous membership.
    fn check_commit(&self, at: usize, term: Term, commit: LogIndex) -> Result<(), String> {
        let (me, view) = (server_id(at), &self.servers[at]);
        let Some(directory) = self.directory(at) else {
            return Ok(());
        };
        let Some(&last) = directory.log.get(&commit) else {
            return Err(format!("{me} committed entry {commit}, which is not in its log"));
        };
        if last != term {
            return Err(format!(
                "{me} leads term {term}, but committed entry {commit} of term {last} by counting replicas"
            ));
        }
        let before = view.commit.max(self.committed);
        let changes = directory.members.range(before.next()..commit).map(|(&index, _)| index);
        for index in changes.chain([commit]) {
            let of = directory.log.get(&index).copied().unwrap_or_default();
            let (eligible, members) = directory.voters(index.previous());
            let holds = |member: &&ClusterMember| {
                let other = self.directories.get(&member.directory);
                other.is_some_and(|other| other.has_held(index, of))
            };
            let holders: Vec<_> = eligible.iter().filter(holds).map(|member| member.id).collect();
            if 2 * holders.len() <= members {
                return Err(format!(
                    "{me} committed entry {index}, but of {members} members only {holders:?} have it on disk"
                ));
            }
        }
        Ok(())
    }
}
