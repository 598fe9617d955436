//! Whether this server is in contact with a quorum, and what clients are told about it.

use super::{APPLIES_STUCK, Node};
use crate::chat::rights::Wish;
use crate::limits;
use crate::talk::Answer;

impl Node {
    /// Whether clients are well served here: a leader is known, and what it commits is applied.
    pub(super) fn serves(&self) -> bool {
        let stuck = self.applying.stuck_since().is_some_and(|since| self.now.tick.since(since) >= APPLIES_STUCK);
        self.cluster.leader().is_some() && self.halted.is_none() && self.applying.is_caught_up() && !stuck
    }

    /// Whether this server has not served for so long that it is no mere change of leaders.
    pub(super) fn is_quorum_lost(&self) -> bool {
        let lost = |since| self.now.tick.since(since) >= limits::NO_QUORUM_NOTICE;
        !self.serves() && self.unserved.is_some_and(lost)
    }

    /// Clients are told when there is another leader, and when this server has not served them for so long that others may do better.
    pub(super) fn tell_leader(&mut self) {
        if self.serves() {
            self.unserved = None;
        } else {
            self.unserved.get_or_insert(self.now.tick);
        }
        let leader = self.cluster.leader();
        let told = if self.unserved.is_none() {
            (leader, true)
        } else if self.is_quorum_lost() {
            (leader, false)
        } else {
            return;
        };
        if told == self.told {
            return;
        }
        self.told = told;
        for conn in self.connections.ids() {
            let (leader, available) = told;
            let leader = leader.filter(|_| self.may(conn, Wish::Look).is_ok());
            self.reply(conn, Answer::Quorum { available, leader });
        }
    }
}
