//! Which data directories belong to the cluster, for data that servers keep outside the log.

use crate::consensus::Cluster;
use crate::model::{Member, Membership};
use crate::types::{DirectoryId, ServerId};

impl Cluster {
    /// Returns the active membership, followed by those that are not known to be committed.
    pub(crate) fn memberships(&self) -> impl Iterator<Item = &Membership> {
        self.roster.all()
    }

    /// Returns the data directory that this server or a connected one uses, which need not be the listed one.
    pub(crate) fn connected_directory(&self, server: ServerId) -> Option<DirectoryId> {
        if server == self.me { Some(self.sender().directory) } else { self.link_directory(server) }
    }

    /// Returns whether no member uses a data directory. An unlisted one may belong to a disconnected member that awaits
    /// its admission.
    pub(crate) fn has_departed(&self, directory: DirectoryId) -> bool {
        let members = || self.memberships().flat_map(|membership| &membership.members);
        let uses = |member: &Member| self.connected_directory(member.id);
        members().all(|member| member.directory != directory)
            && members().all(|member| uses(member) != Some(directory))
            && (self.roster.is_obsolete(directory) || members().all(|member| uses(member).is_some()))
    }
}
