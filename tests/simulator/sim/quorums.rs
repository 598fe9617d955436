//! Quorum invariants, checked only from disk writes and link traffic, never from a server's own bookkeeping. The
//! checker tracks each data directory's log, vote and membership entries. Every leader, commit and read must be backed
//! by a majority of the voters' directories, in both memberships while a change is pending. A leader proposes one
//! change at a time, after a commit in its own term, and only if it is connected to a majority of the new voters. A
//! server must not acknowledge an entry that it cannot read, and must not become a candidate while its log has one.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use syncnet::consensus::members::decode_membership;
use syncnet::consensus::message::{AppendResult, ClusterMessage, Entry, EntryKind, Record, Recovered};
use syncnet::consensus::{Cluster, ReplicaRole};
use syncnet::model::{Member, Membership};
use syncnet::node::Input;
use syncnet::protocol::wire::peer::PeerMessage;
use syncnet::storage::log::Append;
use syncnet::types::{AppendId, DirectoryId, LogIndex, ServerId, Term};

use super::coverage::Coverage;
use super::plan::server_id;

/// An index beyond the end of any log.
const LOG_END: LogIndex = LogIndex(u64::MAX);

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
    members: BTreeMap<LogIndex, Membership>,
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
            && let Some(members) = decode_membership(&entry.payload)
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

    /// Returns the memberships that must agree if the log is committed up to `commit` and ends at `last`: the last
    /// one and, while that is pending, its predecessor. Earlier ones were superseded before the last was proposed.
    fn quorum(&self, commit: LogIndex, last: LogIndex) -> Quorum<'_> {
        let mut newest_first = self.members.range(..=last).rev();
        let Some((&index, newest)) = newest_first.next() else { return Quorum(Vec::new()) };
        let previous = newest_first.next().filter(|_| index > commit).map(|(_, membership)| membership);
        Quorum(previous.into_iter().chain([newest]).collect())
    }

    fn last_membership_index(&self) -> LogIndex {
        self.members.last_key_value().map_or(LogIndex(0), |(&index, _)| index)
    }
}

/// Returns true if more than half of the voters satisfy the condition.
pub fn is_majority(membership: &Membership, condition: impl Fn(&Member) -> bool) -> bool {
    2 * membership.voters().filter(|member| condition(member)).count() > membership.voters().count()
}

/// The memberships of which a decision needs a majority each, oldest first.
struct Quorum<'a>(Vec<&'a Membership>);

impl Quorum<'_> {
    /// While a member's data directory is being replaced, neither the old nor the new one counts.
    fn is_met(&self, agrees: impl Fn(ServerId, DirectoryId) -> bool) -> bool {
        let counts = |member: &Member| {
            let mut listed = self.0.iter().filter_map(|membership| membership.member(member.id));
            listed.all(|other| other.directory == member.directory) && agrees(member.id, member.directory)
        };
        !self.0.is_empty() && self.0.iter().all(|membership| is_majority(membership, counts))
    }

    fn voters(&self) -> Vec<Vec<ServerId>> {
        self.0.iter().map(|membership| membership.voters().map(|member| member.id).collect()).collect()
    }

    /// Returns true if the voters differ between the memberships.
    fn is_joint(&self) -> bool {
        matches!(self.0[..], [old, new] if !old.voters().map(|voter| voter.id).eq(new.voters().map(|voter| voter.id)))
    }
}

/// A server's last observed state, and the messages that its current process has received.
#[derive(Debug, Default)]
struct ServerView {
    directory: DirectoryId,
    term: Term,
    commit: LogIndex,
    /// The last membership entry that its log had after the previous iteration.
    last_membership: LogIndex,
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
    /// The links that were up at any time during the current iteration.
    recent_links: Vec<(ServerId, DirectoryId)>,
    /// The number of inputs so far.
    inputs: u64,
    /// The input number of each peer's last append response.
    append_responses: BTreeMap<(ServerId, DirectoryId), u64>,
    /// The read index requests that peers have sent to this server, by (peer, request id).
    unconfirmed_reads: BTreeMap<(ServerId, u64), ReceivedRead>,
}

/// The moment at which a read index request arrived.
#[derive(Debug)]
struct ReceivedRead {
    input: u64,
    /// The index of the last membership entry in the log.
    last_membership: LogIndex,
}

/// Checks the quorum invariants.
#[derive(Debug, Default)]
pub struct QuorumChecker {
    directories: BTreeMap<DirectoryId, Directory>,
    servers: Vec<ServerView>,
    /// The highest commit index that any server has reached.
    committed: LogIndex,
    /// The number of reads that needed two majorities.
    pub joint_reads: u64,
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
            term: recovered.state.term,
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
        let last_membership = self.directory(at).map_or(LogIndex(0), Directory::last_membership_index);
        let view = &mut self.servers[at];
        view.inputs += 1;
        match input {
            Input::Peer(from, PeerMessage::Cluster(ClusterMessage::AppendAnswer { .. })) => {
                view.append_responses.extend(view.links.get(from).map(|&directory| ((*from, directory), view.inputs)));
            }
            Input::Peer(from, PeerMessage::Cluster(ClusterMessage::ReadIndex { id, .. })) => {
                // A peer that has restarted reuses its ids, and the response may be for the earlier request.
                let read = ReceivedRead { input: view.inputs, last_membership };
                view.unconfirmed_reads.entry((*from, *id)).or_insert(read);
            }
            Input::LinkUp { server, directory, .. } => {
                view.recent_links.push((*server, *directory));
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
            ClusterMessage::ReadIndexAnswer { id, index: Some(_), .. } => self.check_read(at, (to, *id), cluster)?,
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
            self.check_election(at, cluster, coverage)?;
            self.servers[at].led = term;
            if self.servers.iter().any(|view| view.has_holes) {
                coverage.increment("elections while a log has holes");
            }
        }
        // The first entry is committed without a quorum.
        if cluster.role() == ReplicaRole::Leader || commit > LogIndex(1) {
            self.check_commit(at, cluster, coverage)?;
        }
        let holes = cluster.holes() > 0;
        let last_membership = self.directory(at).map(|directory| directory.last_membership_index());
        let view = &mut self.servers[at];
        view.last_membership = last_membership.unwrap_or_default();
        (view.term, view.commit, view.has_holes) = (term, commit, holes);
        view.recent_links.clear();
        view.recent_links.extend(view.links.iter().map(|(&server, &directory)| (server, directory)));
        self.committed = self.committed.max(commit);
        Ok(())
    }

    /// Checks that a new leader has the votes of a majority of member directories. The leader's own vote counts only if
    /// it is durable.
    fn check_election(&self, at: usize, cluster: &Cluster, coverage: &mut Coverage) -> Result<(), String> {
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
        let quorums = [view.commit, cluster.commit()].map(|commit| directory.quorum(commit, LOG_END));
        let Some(quorum) = quorums.iter().find(|quorum| quorum.is_met(|id, held| votes.contains(&(id, held)))) else {
            let voters = quorums[0].voters();
            return Err(format!("{me} leads term {term} without a majority: votes {votes:?}, voters {voters:?}"));
        };
        coverage.add("elections by two majorities", u64::from(quorum.is_joint()));
        Ok(())
    }

    /// Checks a leader or follower that may have advanced the global commit index. The entry must be from its term and
    /// durable on a majority. While a membership change is pending, that takes a majority of both memberships.
    fn check_commit(&mut self, at: usize, cluster: &Cluster, coverage: &mut Coverage) -> Result<(), String> {
        let (me, term, commit) = (server_id(at), cluster.term(), cluster.commit());
        let Some(directory) = self.directory(at).filter(|_| commit > self.committed) else {
            return Ok(());
        };
        let Some(&last) = directory.log.get(&commit) else {
            return Err(format!("{me} committed entry {commit}, which is not in its log"));
        };
        // A server that does not lead may have left the entry's term later in this iteration.
        let first_term = if cluster.role() == ReplicaRole::Leader { term } else { self.servers[at].term };
        if !(first_term..=term).contains(&last) {
            return Err(format!(
                "{me} is in term {term}, but committed entry {commit} of term {last} by counting replicas"
            ));
        }
        coverage.add("commits by a follower", u64::from(cluster.role() == ReplicaRole::Follower));
        // A follower can commit, and receive a later membership entry in the same iteration. That entry has no bearing on
        // the commit: a candidate that has it also has the committed entries, and any other needs the old majority.
        let is_leader = cluster.role() == ReplicaRole::Leader;
        let log_end = if is_leader { LOG_END } else { self.servers[at].last_membership.max(commit) };
        let changes = directory.members.range(self.committed.next()..commit).map(|(&index, _)| index);
        for index in changes.chain([commit]) {
            let of = directory.log.get(&index).copied().unwrap_or_default();
            let holds = |held| self.directories.get(&held).is_some_and(|other| other.has_held(index, of));
            let quorum = directory.quorum(index.previous(), log_end);
            if !quorum.is_met(|_, held| holds(held)) {
                let members = quorum.0.iter().flat_map(|membership| &membership.members);
                let holders: BTreeSet<_> = members.filter(|it| holds(it.directory)).map(|it| it.id).collect();
                return Err(format!(
                    "{me} committed entry {index} without a majority: on the disks of {holders:?}, voters {:?}",
                    quorum.voters()
                ));
            }
            coverage.add("commits by two majorities", u64::from(quorum.is_joint()));
        }
        self.committed = commit;
        Ok(())
    }

    /// Checks a leader's response to a read index request. A majority must have responded since the request arrived.
    fn check_read(&mut self, at: usize, request: (ServerId, u64), cluster: &Cluster) -> Result<(), String> {
        let Some(read) = self.servers[at].unconfirmed_reads.remove(&request) else { return Ok(()) };
        let (me, view) = (server_id(at), &self.servers[at]);
        let Some(directory) = self.directory(at) else { return Ok(()) };
        // A change that was proposed after the request may also have been proposed after the response was decided.
        let quorum = directory.quorum(cluster.commit(), read.last_membership.max(cluster.commit()));
        let responded = view.append_responses.iter().filter(|(_, number)| **number > read.input);
        let responded: Vec<_> = responded.map(|(peer, _)| *peer).chain([(me, view.directory)]).collect();
        ensure!(
            quorum.is_met(|id, held| responded.contains(&(id, held))),
            "{me} served a read without a majority: responses from {responded:?}, voters {:?}",
            quorum.voters()
        );
        self.joint_reads += u64::from(quorum.is_joint());
        Ok(())
    }

    /// Checks a membership entry that a leader has just created, before its append is recorded.
    pub fn check_proposal(
        &mut self,
        at: usize,
        (index, proposed): (LogIndex, &Membership),
        cluster: &Cluster,
        coverage: &mut Coverage,
    ) -> Result<(), String> {
        // The entry has no bearing on what the leader committed earlier in this iteration.
        self.check_commit(at, cluster, coverage)?;
        let (me, view, commit) = (server_id(at), &self.servers[at], cluster.commit());
        let Some(directory) = self.directory(at) else { return Ok(()) };
        let Some((&previous, before)) = directory.members.last_key_value() else { return Ok(()) };
        ensure!(
            directory.log.get(&commit) == Some(&cluster.term()),
            "{me} proposed membership entry {index} before it committed an entry of its own term"
        );
        ensure!(previous <= commit, "{me} proposed membership entry {index} while entry {previous} is pending");
        let is_live = |member: &Member| member.id == me || view.recent_links.contains(&(member.id, member.directory));
        ensure!(
            !Quorum(vec![before, proposed]).is_joint() || is_majority(proposed, is_live),
            "{me} proposed membership entry {index} without a live majority: links {:?}, {proposed:?}",
            view.recent_links
        );
        Ok(())
    }
}
