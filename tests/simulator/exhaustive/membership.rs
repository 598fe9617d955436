//! The membership changes that the model tries, and its own definition of a quorum.

use syncnet::config::Config;
use syncnet::consensus::members::{decode_membership, restored_membership};
use syncnet::consensus::message::{Entry, EntryKind};
use syncnet::model::{MemberChange, MemberRole, Membership};
use syncnet::types::ClusterId;

use super::server::{SERVERS, directory, id, index_of};

/// The number of different changes.
pub const CHANGES: u8 = 19;

/// Returns a change by its number: the promotion or removal of any one or two servers, or any replacement. The last
/// number stands for the change that the leader would make by itself.
pub fn change(number: u8) -> Option<MemberChange> {
    let (kind, which) = (number / 6, usize::from(number % 6));
    let set = || (0..SERVERS).filter(|at| (which + 1) >> at & 1 == 1).map(id).collect();
    match kind {
        0 => Some(MemberChange::Promote(set())),
        1 => Some(MemberChange::Remove(set())),
        2 => Some(MemberChange::Replace { old: id(which / 2), new: id((which / 2 + 1 + which % 2) % SERVERS) }),
        _ => None,
    }
}

/// Returns a membership in which the last server is the only voter and the others are learners.
pub fn one_voter(config: &Config) -> Membership {
    let alone = |at: usize| restored_membership(ClusterId(77), &config.servers[at], directory(at));
    let mut membership = alone(SERVERS - 1);
    for at in (0..SERVERS - 1).rev() {
        membership.members.insert(0, alone(at).members.remove(0));
        membership.members[0].role = MemberRole::Learner;
    }
    membership
}

/// Returns the sets of voters of which a majority must store the last entry of `log` before it is committed: those of
/// the latest membership entry before it and, if it is a membership entry, its own.
pub fn required_voters<'a>(log: impl DoubleEndedIterator<Item = &'a Entry>) -> Vec<Vec<usize>> {
    let voters = |entry: &Entry| {
        let membership = decode_membership(&entry.payload).filter(|_| entry.kind == EntryKind::Members)?;
        Some(membership.voters().map(|voter| index_of(voter.id)).collect())
    };
    let mut newest_first = log.rev();
    newest_first.next().and_then(voters).into_iter().chain(newest_first.find_map(voters)).collect()
}
