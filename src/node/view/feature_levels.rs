//! Decides when the cluster's feature level may rise. A program's level equals its highest peer protocol version, so peers
//! learn it from the link handshake. An operator can *hold* a server at a lower level, to keep the data readable for the
//! previous release.
//!
//! A hold is announced in a message, not by a lower version in the handshake. So every server can tell a hold from an old
//! program, and a hold that comes too late does not take a link below the level of the cluster.

use super::View;
use crate::model::{LEVEL_HELD, LEVEL_HOLD_LATE, MAX_LEVEL_VARIABLE, MemberRole, Problem, Severity};
use crate::types::{FeatureLevel, ServerId};

/// The level of the oldest release that a server can go back to.
const LOWEST_DOWNGRADE: FeatureLevel = FeatureLevel(8);

/// What this server knows about the levels of a member.
struct MemberLevel {
    id: ServerId,
    /// The level of its program. It is the lowest one until the member has connected.
    program: FeatureLevel,
    hold: Option<FeatureLevel>,
    /// Whether both come from an open link. Without one, the member may have been downgraded since.
    is_current: bool,
}

impl MemberLevel {
    fn accepted(&self) -> FeatureLevel {
        self.program.min(self.hold.unwrap_or(self.program))
    }

    /// Returns the level that the member accepts even if it was downgraded while it had no link.
    fn assured(&self) -> FeatureLevel {
        if self.is_current { self.accepted() } else { self.accepted().min(LOWEST_DOWNGRADE) }
    }
}

impl View {
    fn member_levels(&self) -> impl Iterator<Item = MemberLevel> {
        self.config.servers.iter().map(|server| server.id).map(|id| {
            if id == self.me {
                return MemberLevel { id, program: FeatureLevel::SUPPORTED, hold: self.level_hold, is_current: true };
            }
            let hold = self.peers.holds.get(&id).copied();
            MemberLevel {
                id,
                program: self.peers.levels.get(&id).copied().unwrap_or(FeatureLevel::RELEASED),
                hold: hold.flatten(),
                is_current: hold.is_some() && self.cluster.links().any(|link| link == id),
            }
        })
    }

    fn members_where(&self, select: impl Fn(&MemberLevel) -> bool) -> Vec<ServerId> {
        self.member_levels().filter(select).map(|member| member.id).collect()
    }

    /// Returns the highest level that this server accepts. A hold cannot lower the level that is in effect.
    pub fn accepted_level(&self) -> FeatureLevel {
        self.level_hold.map_or(FeatureLevel::SUPPORTED, |hold| hold.max(self.state.level()))
    }

    /// Returns the highest level that all members accept.
    pub fn common_level(&self) -> FeatureLevel {
        self.member_levels().map(|member| member.accepted()).min().unwrap_or(self.accepted_level())
    }

    /// Returns the level to which this server must raise the cluster as its leader.
    pub fn due_level(&self) -> Option<FeatureLevel> {
        if self.state.level() >= self.accepted_level() {
            return None;
        }
        let certain = |member: MemberLevel| match member.is_current || self.peers.holds.contains_key(&member.id) {
            true => member.assured(),
            false => FeatureLevel::RELEASED,
        };
        // A former member may have held the level, or run the previous release. An even older one cannot rejoin anyway.
        let awaited = self.absent_former_members().map(|_| FeatureLevel::TAKEOVER);
        self.member_levels().map(certain).chain(awaited).min().filter(|level| *level > self.state.level())
    }

    /// Returns the servers that keep the cluster below `needed`. The list can be empty even though the level is not
    /// in effect yet, because this server may not have applied the entry that raises it.
    pub fn servers_below(&self, needed: FeatureLevel) -> Vec<ServerId> {
        self.members_where(|member| member.assured() < needed)
    }

    /// Returns the error message for a client that requested a feature of this level.
    pub fn upgrade_needed_message(&self, needed: FeatureLevel) -> String {
        let held = ServerId::list(self.members_where(|member| member.hold.is_some_and(|hold| hold < needed)));
        let older = ServerId::list(self.members_where(|member| member.program < needed));
        let absent = ServerId::list(self.members_where(|member| !member.is_current));
        if !held.is_empty() {
            let level = self.state.level();
            format!("this feature needs a higher feature level, but it is held at {level}: {}", release_hold(&held))
        } else if !older.is_empty() {
            format!("not all servers support this feature yet: upgrade {older}")
        } else if !absent.is_empty() {
            format!("the cluster is being upgraded, and waits for {absent} to connect")
        } else if needed > FeatureLevel::TAKEOVER && self.absent_former_members().next().is_some() {
            let awaited = ServerId::list(self.absent_former_members());
            format!("the cluster is being upgraded, and waits for {awaited} to rejoin or to be removed")
        } else {
            "the cluster is being upgraded; try again in a moment".to_string()
        }
    }

    /// Checks that the removal of these members does not finalize a held upgrade, which cannot be undone.
    pub fn check_hold_remains(&self, removed: &[ServerId]) -> Result<(), String> {
        let level = self.state.level();
        let is_leaving = |id| self.roles().any(|member| member == (id, MemberRole::Leaving));
        // An older or offline member also keeps the level for now, but may come back without a hold.
        let holders =
            self.members_where(|member| member.hold.is_some_and(|hold| hold <= level) && !is_leaving(member.id));
        if holders.is_empty() || holders.iter().any(|id| !removed.contains(id)) || level >= FeatureLevel::SUPPORTED {
            return Ok(());
        }
        let holders = ServerId::list(&holders);
        Err(format!(
            "removing {holders} would finalize the upgrade, because no other member is known to hold the feature level: \
             first set {MAX_LEVEL_VARIABLE}={level} on a server that stays, and restart it"
        ))
    }

    /// Describes this server's hold.
    pub fn hold_problem(&self) -> Option<Problem> {
        let (hold, level) = (self.level_hold?, self.state.level());
        // All servers with the same hold report the same problem, so that it is shown once.
        let servers = self.members_where(|member| member.hold == Some(hold));
        let held = ServerId::list(&servers);
        Some(if level > hold {
            let cause =
                format!("the hold of {held} at feature level {hold} came too late: the cluster has level {level}");
            let remedy = match level < FeatureLevel::SUPPORTED {
                true => format!("to keep this level, set {MAX_LEVEL_VARIABLE}={level} on {held}, and restart each"),
                false => format!("do not downgrade; remove {MAX_LEVEL_VARIABLE} from {held}, and restart each"),
            };
            Problem::new(LEVEL_HOLD_LATE, Severity::Warning, servers, cause, remedy)
        } else {
            let cause = format!("the feature level is held at {hold}");
            let mut remedy = release_hold(&held) + "; to go back, see docs/operate/upgrading.md";
            let keys = Vec::from_iter(self.config.delivery().unreleased_keys()).join(", ");
            if !keys.is_empty() && hold < FeatureLevel::SUPPORTED {
                remedy += &format!(", and first remove {keys} from [[endpoint]]");
            }
            Problem::new(LEVEL_HELD, Severity::Note, servers, cause, remedy)
        })
    }
}

fn release_hold(held: &str) -> String {
    format!(
        "to finalize the upgrade, which cannot be undone, remove {MAX_LEVEL_VARIABLE} from {held}, and restart each"
    )
}
