//! The reference model of membership changes. It shares no logic with the `consensus` module.
//!
//! Each committed membership entry must follow from its predecessor, either by a request that names that predecessor
//! or by a change that a leader may make by itself. A delayed request therefore cannot undo a later change unnoticed. A
//! voter is never dropped in one step, and each change appears in the audit log exactly once.

use std::collections::{BTreeMap, BTreeSet};

use syncnet::consensus::members::decode_membership;
use syncnet::consensus::message::Entry;
use syncnet::model::{Member, MemberChange, MemberRole, Membership};
use syncnet::types::{DirectoryId, LogIndex, RingPosition, ServerId};

use crate::sim::coverage::Coverage;
use crate::sim::plan::PEER_PORT;

/// What the model knows about a member. Of its address, only the peer port ever changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct ModelMember {
    role: MemberRole,
    directory: DirectoryId,
    ring: RingPosition,
    peer_port: u16,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Model(BTreeMap<ServerId, ModelMember>);

pub fn peer_port(member: &Member) -> u16 {
    member.address.as_ref().map_or(PEER_PORT, |address| address.peer_port)
}

impl Model {
    fn of(membership: &Membership) -> Model {
        let model = |member: &Member| {
            let Member { id, role, directory, ring, .. } = *member;
            (id, ModelMember { role, directory, ring, peer_port: peer_port(member) })
        };
        Model(membership.members.iter().map(model).collect())
    }

    fn with_role(&self, role: MemberRole) -> Vec<ServerId> {
        self.0.iter().filter(|(_, member)| member.role == role).map(|(&id, _)| id).collect()
    }

    /// Returns the result of a change. The parts of it that name no suitable member have no effect.
    fn after(&self, change: &MemberChange) -> Model {
        let mut next = self.clone();
        match change {
            MemberChange::Join { id, ring, directory, address, is_replica } => {
                let role = if *is_replica { MemberRole::Replica } else { MemberRole::Learner };
                let joiner = ModelMember { role, directory: *directory, ring: *ring, peer_port: address.peer_port };
                let member = next.0.entry(*id).or_insert(joiner);
                if member.directory != *directory {
                    member.peer_port = address.peer_port;
                }
            }
            MemberChange::Promote(ids) => {
                let named = next.0.iter_mut().filter(|(id, it)| ids.contains(id) && it.role != MemberRole::Leaving);
                named.for_each(|(_, member)| member.role = MemberRole::Voter);
            }
            MemberChange::Remove(ids) => {
                next.0.retain(|id, member| !ids.contains(id) || member.role == MemberRole::Voter);
                let named = next.0.iter_mut().filter(|(id, _)| ids.contains(id));
                named.for_each(|(_, member)| member.role = MemberRole::Leaving);
            }
            MemberChange::Replace { old, new } => {
                next = self.after(&MemberChange::Promote(vec![*new])).after(&MemberChange::Remove(vec![*old]));
            }
            MemberChange::SetAddress { id, address } => {
                next.0.entry(*id).and_modify(|member| member.peer_port = address.peer_port);
            }
            MemberChange::Admit { id, directory } => {
                next.0.entry(*id).and_modify(|member| member.directory = *directory);
            }
            other => panic!("the model has no rule for {other:?}"),
        }
        next
    }

    /// Returns the changes that a leader may make without a request, if they are to lead to `next`.
    fn automatic_changes(&self, next: &Model) -> Vec<MemberChange> {
        let mut changes = vec![MemberChange::Remove(self.with_role(MemberRole::Leaving))];
        let voters = next.with_role(MemberRole::Voter);
        if voters.len() % 2 == 1 {
            let learners = self.with_role(MemberRole::Learner).into_iter();
            changes.push(MemberChange::Promote(learners.filter(|id| voters.contains(id)).collect()));
        }
        changes.extend(next.0.iter().map(|(&id, member)| MemberChange::Admit { id, directory: member.directory }));
        changes
    }
}

/// Returns the voters that a change would leave.
pub fn voters_after(membership: &Membership, change: &MemberChange) -> Vec<ServerId> {
    Model::of(membership).after(change).with_role(MemberRole::Voter)
}

/// The committed membership entries, and the requests that could have caused them.
#[derive(Debug, Default)]
pub struct MembershipHistory {
    entries: BTreeMap<LogIndex, Membership>,
    /// Every change that was requested, with the entry that it builds on.
    requests: Vec<(LogIndex, MemberChange)>,
    /// The entries that are not in the audit log yet.
    unaudited: BTreeSet<LogIndex>,
}

impl MembershipHistory {
    /// Returns true if an entry has dropped this server while it was listed with this data directory.
    pub fn was_dropped_with(&self, id: ServerId, directory: DirectoryId) -> bool {
        self.entries.values().zip(self.entries.values().skip(1)).any(|(before, after)| {
            before.member(id).is_some_and(|member| member.directory == directory) && after.member(id).is_none()
        })
    }

    pub fn current(&self) -> Option<&Membership> {
        self.entries.values().next_back()
    }

    pub fn current_index(&self) -> LogIndex {
        self.entries.keys().next_back().copied().unwrap_or_default()
    }

    /// Returns the membership that was in effect at `index`, and all later ones.
    pub fn since(&self, index: LogIndex) -> impl Iterator<Item = &Membership> {
        let first = self.entries.range(..=index).next_back().map_or(index, |(&first, _)| first);
        self.entries.range(first..).map(|(_, membership)| membership)
    }

    /// Returns the sets of voters of which a server may need a majority: the current one, the one after each request
    /// that can still succeed, and the previous one while perhaps only the leader knows that it is superseded.
    pub fn possible_voters(&self) -> Vec<Vec<ServerId>> {
        let Some(current) = self.current().map(Model::of) else { return Vec::new() };
        let open = self.requests.iter().filter(|(base, _)| *base == self.current_index());
        let possible = open.map(|(_, change)| current.after(change)).chain([current.clone()]);
        let previous = self.entries.values().nth_back(1).filter(|_| !self.unaudited.is_empty()).map(Model::of);
        possible.chain(previous).map(|model| model.with_role(MemberRole::Voter)).collect()
    }

    pub fn requested(&mut self, base: LogIndex, change: &MemberChange) {
        self.requests.push((base, change.clone()));
    }

    /// Checks and records a committed membership entry.
    pub fn committed(&mut self, entry: &Entry, coverage: &mut Coverage) -> Result<(), String> {
        let index = entry.index;
        let next = decode_membership(&entry.payload).ok_or(format!("cannot decode membership entry {index}"))?;
        if let Some(before) = self.current() {
            check_dropped(before, &next).map_err(|text| format!("membership entry {index} {text}"))?;
            let (cause, is_requested) = self.cause_of(before, &next).ok_or_else(|| {
                let (base, before, after) = (self.current_index(), Model::of(before), Model::of(&next));
                format!("no request for entry {base} explains membership entry {index}: {before:?} became {after:?}")
            })?;
            if next.is_dynamic() {
                self.count(&cause, is_requested, &next, coverage);
            }
        }
        if next.is_dynamic() {
            self.unaudited.insert(index);
        }
        self.entries.insert(index, next);
        Ok(())
    }

    /// Returns the change that legitimately leads from the current entry to the next, and whether it was requested.
    fn cause_of(&self, before: &Membership, next: &Membership) -> Option<(MemberChange, bool)> {
        let (old, new) = (Model::of(before), Model::of(next));
        let is_requested = next.change.as_ref().is_some_and(|change| !change.author.is_empty());
        let is_valid = |(base, change): &&(LogIndex, MemberChange)| match *change {
            // A joining server has seen no entry. Its request is outdated once its data directory has been listed.
            MemberChange::Join { directory, .. } => self.all_members().all(|member| member.directory != directory),
            _ => *base == self.current_index(),
        };
        let changes = match is_requested {
            true => self.requests.iter().filter(is_valid).map(|(_, change)| change.clone()).collect(),
            false => old.automatic_changes(&new),
        };
        let cause = changes.into_iter().find(|change| old != new && old.after(change) == new)?;
        Some((cause, is_requested))
    }

    fn all_members(&self) -> impl Iterator<Item = &Member> {
        self.entries.values().flat_map(|membership| &membership.members)
    }

    fn count(&self, cause: &MemberChange, is_requested: bool, next: &Membership, coverage: &mut Coverage) {
        coverage.increment("membership changes committed");
        coverage.increment(match cause {
            MemberChange::Join { id, .. } if self.all_members().any(|member| member.id == *id) => "ids added again",
            MemberChange::Join { is_replica: true, .. } => "replicas added",
            MemberChange::Join { .. } => "learners added",
            MemberChange::Promote(_) if is_requested => "promotions requested",
            MemberChange::Promote(_) => "automatic promotions",
            MemberChange::Remove(_) if is_requested => "removals requested",
            MemberChange::Remove(_) => "former voters dropped",
            MemberChange::Replace { .. } => "voters replaced",
            MemberChange::SetAddress { .. } => "addresses changed",
            _ => "admissions after a membership change",
        });
        if self.current().is_some_and(|before| before.voters().count() != next.voters().count()) {
            coverage.increment(match next.voters().count() {
                1 => "changes to one voter",
                2 | 4 => "changes to two or four voters",
                3 => "changes to three voters",
                _ => "changes to five or more voters",
            });
        }
    }

    /// Checks a message in the audit log about the membership entry at `index`.
    pub fn audited(&mut self, index: LogIndex, text: &str) -> Result<(), String> {
        ensure!(self.unaudited.remove(&index), "entry {index} was audited twice, or is not a membership change");
        let summary = self.entries.get(&index).and_then(|it| it.change.as_ref()).map(|change| change.summary.as_str());
        ensure!(summary == Some(text), "membership entry {index} was audited as \"{text}\", but says {summary:?}");
        Ok(())
    }

    /// Checks a membership that a server has reported as committed and, if given, as the result of a change.
    pub fn check_reported(
        &self,
        (index, reported): (LogIndex, &Membership),
        change: Option<&MemberChange>,
    ) -> Result<(), String> {
        ensure!(
            self.entries.get(&index) == Some(reported),
            "{reported:?} was reported, but is not committed at {index}"
        );
        let Some(change) = change else { return Ok(()) };
        // A removal is in effect once the servers have lost their votes.
        let staying = |model: Model| model.after(&MemberChange::Remove(model.with_role(MemberRole::Leaving)));
        let model = Model::of(reported);
        ensure!(
            staying(model.after(change)) == staying(model),
            "{change:?} was reported as done, but is not in effect in {reported:?}"
        );
        Ok(())
    }

    /// Describes a change that a leader has yet to complete.
    pub fn unfinished(&self) -> Option<String> {
        let leaving = self.current()?.members.iter().find(|member| member.role == MemberRole::Leaving);
        let unaudited = self.unaudited.first().map(|index| format!("membership entry {index} has not been audited"));
        unaudited.or(leaving.map(|member| format!("{} has not been dropped", member.id)))
    }
}

fn check_dropped(before: &Membership, next: &Membership) -> Result<(), String> {
    for dropped in before.members.iter().filter(|member| next.member(member.id).is_none()) {
        ensure!(dropped.role != MemberRole::Voter, "drops the voter {} in one step", dropped.id);
        ensure!(next.retired.contains(&dropped.directory), "drops {} without retiring its directory", dropped.id);
    }
    Ok(())
}
