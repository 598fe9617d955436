//! Which members count toward the quorum. Status, metrics, the web UI and the guard on membership changes share this
//! rule. The order of fields is part of the native and the peer protocol.

use serde::{Deserialize, Serialize};

use crate::model::{ChangeError, Member, Membership, Problem, Severity};
use crate::types::ServerId;

/// Whether a member stores the log, and if not, why.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(from = "u8", into = "u8")]
pub(crate) enum Condition {
    /// It is connected with the listed data directory, and makes durable progress.
    #[default]
    Working,
    Disconnected,
    /// Its data directory is not the one that the membership lists.
    NotAdmitted,
    /// It makes progress, but lacks entries that are older than the stall timeout.
    CatchingUp,
    /// It makes no progress, and has not said why.
    Stalled,
    DiskFull,
    DiskStalled,
    /// It has unreadable entries, so it cannot acknowledge later ones.
    Corrupt,
}

impl From<u8> for Condition {
    fn from(number: u8) -> Condition {
        use Condition::{CatchingUp, Corrupt, Disconnected, DiskFull, DiskStalled, NotAdmitted, Stalled, Working};
        let known = [Working, Disconnected, NotAdmitted, CatchingUp, Stalled, DiskFull, DiskStalled, Corrupt];
        // A condition of a later release must not pass for working.
        known.into_iter().find(|condition| *condition as u8 == number).unwrap_or(Stalled)
    }
}

impl From<Condition> for u8 {
    fn from(condition: Condition) -> u8 {
        condition as u8
    }
}

impl Condition {
    /// Returns the name in JSON, which is also the code of its problem.
    pub fn name(self) -> &'static str {
        match self {
            Condition::Working => "working",
            Condition::Disconnected => "disconnected",
            Condition::NotAdmitted => "not_admitted",
            Condition::CatchingUp => "catching_up",
            Condition::Stalled => "stalled",
            Condition::DiskFull => "disk_full",
            Condition::DiskStalled => "disk_stalled",
            Condition::Corrupt => "corrupt",
        }
    }

    /// Returns whether every restart or disk replacement passes through this condition.
    pub fn is_routine(self) -> bool {
        matches!(self, Condition::Disconnected | Condition::NotAdmitted | Condition::CatchingUp)
    }

    pub fn is_disk_fault(self) -> bool {
        matches!(self, Condition::DiskFull | Condition::DiskStalled)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct MemberHealth {
    pub id: ServerId,
    pub is_voter: bool,
    pub condition: Condition,
}

impl MemberHealth {
    /// Returns whether the member counts toward the quorum.
    pub fn counts(&self) -> bool {
        self.is_voter && self.condition == Condition::Working
    }

    pub fn problem(&self) -> Option<Problem> {
        let id = self.id;
        let (cause, remedy) = match self.condition {
            Condition::Working => return None,
            Condition::Disconnected => (
                format!("{id} is not connected"),
                format!("start or restart {id}, or check its network, its firewall and its cluster secret"),
            ),
            Condition::NotAdmitted => (
                format!("the data directory of {id} is not admitted yet"),
                format!("wait until {id} has caught up, which needs a majority of the other voters"),
            ),
            Condition::CatchingUp => {
                (format!("{id} is catching up"), format!("wait; if it lasts, check the disk and the network of {id}"))
            }
            Condition::Stalled => {
                (format!("{id} stores no new entries"), format!("check the disk of {id}, and read its log"))
            }
            Condition::DiskFull => (
                format!("the disk of {id} is full"),
                format!("free space on {id} or enlarge its volume; do not delete its data files"),
            ),
            Condition::DiskStalled => {
                (format!("the disk of {id} does not respond"), format!("check the disk and the kernel log of {id}"))
            }
            Condition::Corrupt => (
                format!("the log of {id} has unreadable entries"),
                "start all servers, which repair each other; if none has the entries, see docs/operate/recovery.md"
                    .to_string(),
            ),
        };
        Some(Problem::new(self.condition.name(), Severity::Warning, [id], cause, remedy))
    }
}

/// The members as the leader sees them. A server that has no word from a leader reports what it sees itself.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct QuorumStatus {
    pub members: Vec<MemberHealth>,
    /// Whether entries have waited for the stall timeout without any being committed, whatever the cause.
    pub is_commit_stalled: bool,
    /// The summary of a membership change that is not committed yet.
    pub pending_change: Option<String>,
}

impl QuorumStatus {
    pub fn of(members: impl IntoIterator<Item = MemberHealth>) -> QuorumStatus {
        QuorumStatus { members: members.into_iter().collect(), ..QuorumStatus::default() }
    }

    pub fn member(&self, id: ServerId) -> Option<&MemberHealth> {
        self.members.iter().find(|member| member.id == id)
    }

    pub fn voters(&self) -> usize {
        self.members.iter().filter(|member| member.is_voter).count()
    }

    pub fn counting(&self) -> usize {
        self.members.iter().filter(|member| member.counts()).count()
    }

    pub fn needed(&self) -> usize {
        self.voters() / 2 + 1
    }

    /// Returns whether a leader can commit entries.
    pub fn can_commit(&self) -> bool {
        !self.is_commit_stalled && self.counting() >= self.needed()
    }

    /// Returns how many more servers can fail, whichever they are. Two servers without a link cannot be relied on together.
    pub fn tolerated_failures(&self, missing_links: impl IntoIterator<Item = (ServerId, ServerId)>) -> usize {
        let mut linked: Vec<ServerId> = self.members.iter().filter(|it| it.counts()).map(|it| it.id).collect();
        for (one, other) in missing_links {
            if linked.contains(&other) {
                linked.retain(|id| *id != one);
            }
        }
        if self.can_commit() { linked.len().saturating_sub(self.needed()) } else { 0 }
    }

    /// Checks that the cluster can commit a change of its voters, and can still commit afterwards.
    pub fn check_change(&self, next: &Membership) -> Result<(), ChangeError> {
        let after = QuorumStatus::of(next.voters().map(|&Member { id, .. }| {
            let condition = self.member(id).map_or(Condition::Disconnected, |member| member.condition);
            MemberHealth { id, is_voter: true, condition }
        }));
        let is_new = |voter: &&MemberHealth| !self.member(voter.id).is_some_and(|member| member.is_voter);
        let mut promoted = after.members.iter().filter(is_new).peekable();
        if promoted.peek().is_none() && after.voters() == self.voters() {
            return Ok(());
        }
        if let Some((voter, problem)) = promoted.find_map(|voter| Some((voter, voter.problem()?))) {
            let reason = format!("{} cannot become a voter: {}", voter.id, problem.cause);
            let is_temporary = voter.condition.is_routine();
            return Err(if is_temporary { ChangeError::CatchingUp(voter.id) } else { ChangeError::Rejected(reason) });
        }
        let lacking = [
            (self, "the cluster has no working quorum: it needs"),
            (&after, "the cluster would lose its quorum: it would need"),
        ];
        let Some((status, text)) = lacking.into_iter().find(|(it, _)| it.counting() < it.needed()) else {
            return Ok(());
        };
        let voters = || status.members.iter().filter(|member| member.is_voter);
        if let Some(voter) = voters().find(|voter| voter.condition == Condition::CatchingUp) {
            return Err(ChangeError::CatchingUp(voter.id));
        }
        let ids: Vec<_> = voters().map(|voter| voter.id.as_str()).collect();
        let causes: Vec<_> = voters().filter_map(|voter| Some(voter.problem()?.cause)).collect();
        let (needed, ids, causes) = (status.needed(), ids.join(", "), causes.join(", and "));
        Err(ChangeError::Rejected(format!("{text} {needed} of {ids}, but {causes}")))
    }

    /// Explains why a cluster with a leader accepts no writes, if that is so.
    pub fn outage(&self) -> Option<Problem> {
        let (counting, voters, needed) = (self.counting(), self.voters(), self.needed());
        let cause = match &self.pending_change {
            _ if self.can_commit() => return None,
            _ if counting < needed => format!("only {counting} of {voters} voters store writes, {needed} are needed"),
            Some(change) => format!("writes wait for a membership change ({change})"),
            None => "the leader commits no writes".to_string(),
        };
        let remedy = "repair the servers that are named, or else read the leader's log; acknowledged messages are safe";
        Some(Problem::new("no_commits", Severity::Critical, [], cause, remedy))
    }
}

/// A [`QuorumStatus`] in the JSON of every interface.
#[derive(Debug, Serialize)]
pub(crate) struct QuorumJson {
    voters: usize,
    needed: usize,
    counting: Vec<ServerId>,
    tolerated_failures: usize,
    #[serde(skip_serializing_if = "Option::is_none")]
    pending_change: Option<String>,
}

impl QuorumJson {
    pub fn new(status: &QuorumStatus, tolerated_failures: usize) -> QuorumJson {
        QuorumJson {
            voters: status.voters(),
            needed: status.needed(),
            counting: status.members.iter().filter(|it| it.counts()).map(|it| it.id).collect(),
            tolerated_failures,
            pending_change: status.pending_change.clone(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn id(n: usize) -> ServerId {
        ServerId::new(&format!("s{n}")).unwrap()
    }

    #[test]
    fn an_unknown_condition_does_not_count() {
        assert!((0..8).all(|number| u8::from(Condition::from(number)) == number));
        assert!((8..=255).all(|number| Condition::from(number) == Condition::Stalled));
    }

    /// Tries every set of missing links between five voters, and every set of failures that is said to be tolerated.
    #[test]
    fn after_the_tolerated_failures_a_server_still_has_links_to_a_majority() {
        let voter = |n| MemberHealth { id: id(n), is_voter: true, condition: Condition::Working };
        let status = QuorumStatus::of((0..5).map(voter));
        assert_eq!(status.tolerated_failures([]), 2);
        let pairs: Vec<_> = (0..5).flat_map(|a| (a + 1..5).map(move |b| (a, b))).collect();
        for mask in 0..1 << pairs.len() {
            let missing: Vec<_> = (0..pairs.len()).filter(|at| mask >> at & 1 == 1).map(|at| pairs[at]).collect();
            let tolerated = status.tolerated_failures(missing.iter().map(|&(a, b)| (id(a), id(b))));
            for failed in (1..32u32).filter(|failed| failed.count_ones() as usize <= tolerated) {
                let alive = || (0..5).filter(|n| failed >> n & 1 == 0);
                let reached = |a: usize| alive().filter(|&b| !missing.contains(&(a.min(b), a.max(b)))).count();
                assert!(alive().any(|a| reached(a) >= 3), "{missing:?} after {failed:05b}");
            }
        }
    }
}
