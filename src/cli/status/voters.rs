//! Which servers count toward the quorum, according to their status, and how to recover if too few are left. Does no I/O.

use super::rows::{ServerRow, is_offline, online};
use crate::model::{Condition, MemberHealth, MemberRole, QuorumStatus, Role, StatusRow};
use crate::types::ServerId;

pub(super) fn majority(voters: usize) -> usize {
    voters / 2 + 1
}

/// Returns the roles in the newest membership that a server reports. Empty if the membership has never changed.
pub(super) fn roles(rows: &[ServerRow]) -> &[(ServerId, MemberRole)] {
    let reported = online(rows).map(|status| &status.health.membership);
    reported.max_by_key(|membership| membership.recency()).map_or(&[], |membership| &membership.roles)
}

pub(super) fn role_of(rows: &[ServerRow], id: &str) -> MemberRole {
    roles(rows).iter().find(|(member, _)| member.as_str() == id).map_or(MemberRole::Voter, |&(_, role)| role)
}

pub(super) fn is_voter(rows: &[ServerRow], id: &str) -> bool {
    role_of(rows, id) == MemberRole::Voter
}

/// Returns the members as `leader` sees them. A server's report on its own storage takes precedence. If no server reports
/// conditions, they are derived from the other status fields.
pub(super) fn quorum(rows: &[ServerRow], leader: Option<ServerId>) -> QuorumStatus {
    let informed = online(rows).filter(|row| leader.is_some() && row.leader == leader && row.health.quorum.is_some());
    let best = informed.max_by_key(|row| (row.term, Some(row.id) == leader, row.serves, row.applied));
    let reported = best.and_then(|row| row.health.quorum.clone()).unwrap_or_default();
    let member = |row: &ServerRow| {
        let id = row.id()?;
        let own = row.answer.as_ref().and_then(|status| Some(status.health.quorum.as_ref()?.member(id)?.condition));
        let condition = match (own, reported.member(id)) {
            _ if is_offline(rows, &row.name) => Condition::Disconnected,
            (Some(own @ (Condition::DiskFull | Condition::DiskStalled | Condition::Corrupt)), _) => own,
            (_, Some(member)) => member.condition,
            _ if row.answer.as_ref().is_some_and(|status| has_lost_its_data(rows, status)) => Condition::NotAdmitted,
            _ => Condition::Working,
        };
        Some(MemberHealth { id, is_voter: is_voter(rows, &row.name), condition })
    };
    QuorumStatus { members: rows.iter().filter_map(member).collect(), ..reported }
}

/// Returns a line that says how many failures the voters tolerate, and names the other members.
pub(super) fn describe_voters(members: impl Iterator<Item = (ServerId, MemberRole)> + Clone, spare: usize) -> String {
    let voters = members.clone().filter(|(_, role)| *role == MemberRole::Voter).count();
    let (quorum, plural) = (majority(voters), |n| if n == 1 { "" } else { "s" });
    let mut text =
        format!("{voters} voter{} (quorum {quorum}, tolerates {spare} failure{})", plural(voters), plural(spare));
    for role in [MemberRole::Replica, MemberRole::Learner, MemberRole::Leaving] {
        let ids: Vec<String> = members.clone().filter(|(_, it)| *it == role).map(|(id, _)| id.to_string()).collect();
        if !ids.is_empty() {
            let suffix = if role == MemberRole::Leaving { "" } else { plural(ids.len()) };
            text += &format!("; {}{suffix}: {}", role.name(), ids.join(", "));
        }
    }
    text
}

/// Returns whether a voter runs with another data directory than the one that the cluster knows.
fn has_lost_its_data(rows: &[ServerRow], status: &StatusRow) -> bool {
    let own_role = status.health.membership.role(status.id).unwrap_or(MemberRole::Voter);
    // A learner that has not seen its promotion yet still has its data.
    status.role == Role::Learner && own_role == MemberRole::Voter && is_voter(rows, status.id.as_str())
}

/// Explains the way back if so many voters have lost their data that the others are no majority.
pub(super) fn lost_majority(rows: &[ServerRow]) -> Option<String> {
    let online = online(rows);
    let lost: Vec<&str> = online.filter(|row| has_lost_its_data(rows, row)).map(|row| row.id.as_str()).collect();
    let voters = rows.iter().filter(|row| is_voter(rows, &row.name)).count();
    let restore = "stop all servers and run `syncnetctl restore --from DATA_DIR`";
    let advice = advise(rows, restore).filter(|_| voters - lost.len() < majority(voters))?;
    Some(format!("the data of {} is lost, so the quorum cannot return: {advice}", lost.join(", ")))
}

/// Says how to go on without the servers that are offline.
pub(super) fn restore_advice(rows: &[ServerRow]) -> Option<String> {
    advise(rows, "run `syncnetctl restore --take-over`")
}

/// Adds the best server to a command that founds the cluster anew. Returns `None` if no server that responded has data.
fn advise(rows: &[ServerRow], command: &str) -> Option<String> {
    let online = online(rows);
    // The first entry only forms the cluster.
    let survivors = online.filter(|row| row.last_log > 1 && !has_lost_its_data(rows, row));
    let best = survivors.max_by_key(|row| (row.health.membership.last_term, row.last_log))?;
    let among = if rows.iter().all(|row| row.answer.is_some()) { "" } else { " of the servers that respond" };
    let term = match best.health.membership.last_term {
        // Earlier releases do not report it.
        0 => String::new(),
        term => format!("term {term}, "),
    };
    Some(format!(
        "{command} on {}, which has the most recent log{among} ({term}index {}); see docs/operate/recovery.md",
        best.id, best.last_log
    ))
}
