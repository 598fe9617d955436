//! Remembers which rooms a user has joined and muted in a cluster, from one chat to the next.

use std::collections::BTreeSet;

use crate::client::remembered::StateDirectory;
use crate::limits;
use crate::types::{ClusterId, RoomId};

/// Each line has a cluster id, a user name, and the ids of the joined and of the muted rooms, separated by tabs. The most
/// recently changed line is the first.
const FILE: &str = "rooms";

/// The rooms are identified by id, because their names can pass to other rooms.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct SavedRooms {
    pub joined: BTreeSet<RoomId>,
    /// The cluster stores these for an account, but not for a guest.
    pub muted: BTreeSet<RoomId>,
}

impl SavedRooms {
    fn parse(fields: &str) -> SavedRooms {
        let ids = |list: &str| list.split(',').filter_map(|id| id.trim().parse().ok().map(RoomId)).collect();
        let (joined, muted) = fields.split_once('\t').unwrap_or((fields, ""));
        SavedRooms { joined: ids(joined), muted: ids(muted) }
    }

    fn format(&self) -> String {
        let list = |ids: &BTreeSet<RoomId>| Vec::from_iter(ids.iter().map(|id| id.0.to_string())).join(",");
        format!("{}\t{}", list(&self.joined), list(&self.muted))
    }
}

/// The line of one user in one cluster.
pub(super) struct RoomFile {
    state: StateDirectory,
    /// The start of the line.
    key: String,
    /// What this chat has last read or written.
    known: SavedRooms,
}

impl RoomFile {
    pub fn open(state: StateDirectory, cluster: ClusterId, user: &str) -> RoomFile {
        let key = format!("{:016x}\t{}\t", cluster.0, user.to_lowercase());
        let mut file = RoomFile { state, key, known: SavedRooms::default() };
        file.known = file.find(&file.read());
        file
    }

    pub fn rooms(&self) -> &SavedRooms {
        &self.known
    }

    fn read(&self) -> String {
        std::fs::read_to_string(self.state.file(FILE)).unwrap_or_default()
    }

    fn find(&self, text: &str) -> SavedRooms {
        text.lines().find_map(|line| line.strip_prefix(&self.key)).map(SavedRooms::parse).unwrap_or_default()
    }

    /// Stores only what has changed in this chat, so that another one that runs at the same time keeps its rooms.
    pub fn save(&mut self, rooms: SavedRooms) {
        if rooms == self.known {
            return;
        }
        let text = self.read();
        let stored = self.find(&text);
        let merge =
            |stored: &BTreeSet<_>, old: &BTreeSet<_>, new: &BTreeSet<_>| &(stored - &(old - new)) | &(new - old);
        let merged = SavedRooms {
            joined: merge(&stored.joined, &self.known.joined, &rooms.joined),
            muted: merge(&stored.muted, &self.known.muted, &rooms.muted),
        };
        let own = format!("{}{}", self.key, merged.format());
        let lines = [own.as_str()].into_iter().chain(text.lines().filter(|line| !line.starts_with(&self.key)));
        let text = String::from_iter(lines.take(limits::CLIENT_REMEMBERED_CLUSTERS_MAX).flat_map(|line| [line, "\n"]));
        // The chat works without the file, as it does without that of its history.
        let _ = self.state.replace(&self.state.file(FILE), text.as_bytes());
        self.known = rooms;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::client::settings::Environment;

    #[test]
    fn chats_that_run_at_the_same_time_keep_each_others_changes() {
        let home = tempfile::tempdir().unwrap();
        let environment = Environment { state_home: Some(home.path().into()), ..Environment::default() };
        let open = |cluster, user| RoomFile::open(StateDirectory::of(&environment).unwrap(), ClusterId(cluster), user);
        let joined =
            |ids: &[u64]| SavedRooms { joined: ids.iter().copied().map(RoomId).collect(), muted: [RoomId(9)].into() };
        open(1, "ann").save(joined(&[1, 2]));
        let [mut first, mut second] = [open(1, "ann"), open(1, "Ann")];
        first.save(joined(&[1, 2, 3]));
        second.save(joined(&[1, 4]));
        assert_eq!(*open(1, "ann").rooms(), joined(&[1, 3, 4]));
        assert_eq!([open(2, "ann").rooms(), open(1, "bob").rooms()], [&SavedRooms::default(); 2]);
    }
}
