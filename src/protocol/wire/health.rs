//! What servers tell each other about their health. Consensus does not depend on it.

use serde::{Deserialize, Serialize};

use crate::model::{Condition, Problem, QuorumStatus};
use crate::types::Term;

/// The first version in which servers send a [`HealthMessage`].
pub(crate) const ANNOUNCES_HEALTH: u16 = 8;

/// Sent on every new link, and again when it changes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct HealthMessage {
    /// The state of the sender's own disk and log.
    pub(crate) storage: Condition,
    /// The members as the sender sees them, if it is the leader of that term.
    pub(crate) quorum: Option<(Term, QuorumStatus)>,
    /// The fingerprints of the secrets that the sender would use for a new link.
    pub(crate) secrets: Vec<[u8; 8]>,
}

/// The first version in which servers send a [`ProblemReport`].
pub(crate) const REPORTS_PROBLEMS: u16 = 9;

/// The sender's warnings and critical problems, including the conditions of members. Each says whether it has lasted long enough
/// for an alert. Sent on every new link, and again when it changes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ProblemReport(pub(crate) Vec<(Problem, bool)>);

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::MemberHealth;
    use crate::protocol::wire::encode;
    use crate::types::ServerId;

    #[test]
    fn golden_bytes_of_a_problem_report() {
        let problem = Problem::new("c", crate::model::Severity::Critical, ServerId::new("a"), "x", "y");
        let mut out = Vec::new();
        encode(&ProblemReport(vec![(problem, true)]), &mut out);
        assert_eq!(hex::encode(out), "01 0163 02 01 0161 0178 0179 01".replace(' ', ""));
    }

    #[test]
    fn golden_bytes() {
        let member = MemberHealth { id: ServerId::new("a").unwrap(), is_voter: true, condition: Condition::Stalled };
        let status = QuorumStatus { members: vec![member], is_commit_stalled: true, pending_change: Some("b".into()) };
        let quorum = Some((Term(2), status));
        let mut out = Vec::new();
        encode(&HealthMessage { storage: Condition::DiskFull, quorum, secrets: vec![[9; 8]] }, &mut out);
        assert_eq!(hex::encode(out), "05 01 02 01 0161 01 04 01 01 0162 01 0909090909090909".replace(' ', ""));
    }
}
