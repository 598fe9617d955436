//! Which data directories belong to the cluster, for data that servers keep outside the log.

use crate::consensus::Cluster;
use crate::model::{Member, Membership};
use crate::types::{Boot, DirectoryId, ServerId};

impl Cluster {
    /// Returns the active membership, followed by those that are not known to be committed.
    pub(crate) fn memberships(&self) -> impl Iterator<Item = &Membership> {
        self.roster.all()
    }

    /// Returns the data directory that this server or a connected one uses, which need not be the listed one.
    pub(crate) fn connected_directory(&self, server: ServerId) -> Option<DirectoryId> {
        if server == self.me { Some(self.sender().directory) } else { self.link_directory(server) }
    }

    /// Returns whether a server is connected with an empty or obsolete data directory instead of the listed one. Any
    /// other directory may have been admitted by an entry that this server lacks.
    pub(crate) fn has_lost_directory(&self, server: ServerId) -> bool {
        let link = self.peer(server).and_then(|peer| peer.link.as_ref()).filter(|_| !self.is_link_known(server));
        link.is_some_and(|link| {
            self.roster.is_obsolete(link.directory) || link.hello.is_some_and(|it| it.cluster.0 == 0)
        })
    }

    /// Returns the boot number of this server or a connected one.
    pub(crate) fn connected_boot(&self, server: ServerId) -> Option<Boot> {
        if server == self.me { Some(self.sender().boot) } else { Some(self.peer(server)?.link.as_ref()?.boot) }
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
