//! What a server does about its membership outside the node: it keeps the `membership` file up to date, and tells the
//! operator where the configuration file disagrees with the membership.

use std::io;
use std::path::{Path, PathBuf};
use std::thread;
use std::time::Duration;

use crossbeam_channel::{Sender, bounded};

use crate::config::Config;
use crate::consensus::members::config_mismatch;
use crate::limits;
use crate::model::{AuthMode, Member, MemberAddress, Membership};
use crate::node::Node;
use crate::storage::maintenance::last_membership::{LastMembership, find_membership};
use crate::types::{LogIndex, ServerId};

/// Returns whether the cluster can continue without this server's data. If it cannot, the data must never be
/// quarantined. A learner or replica is not enough, because it cannot be elected.
pub(super) fn has_other_voters(membership: &Membership, me: ServerId) -> bool {
    membership.voters().any(|voter| voter.id != me)
}

/// Describes how the membership in a data directory differs from the configuration file, for `--check-config`.
#[must_use]
pub fn compare_with_data(file: &Config, me: ServerId, data: &Path, has_join: bool) -> Vec<String> {
    let Some(membership) = find_membership(data) else { return Vec::new() };
    if !membership.is_dynamic() {
        return Vec::from_iter(config_mismatch(&membership, file).map(|text| format!("warning: {text}")));
    }
    let describe = |id, address: &MemberAddress| format!("{id} ({}, peer port {})", address.host, address.peer_port);
    let members = membership.members.iter().filter_map(|member| Some((member.id, member.address.clone()?)));
    let members: Vec<_> = members.collect();
    let configured = file.servers.iter().map(|server| (server.id, MemberAddress::of(server)));
    let note = (!configured.eq(members.iter().cloned())).then(|| {
        let list: Vec<_> = members.iter().map(|(id, address)| describe(*id, address)).collect();
        format!(
            "note: the members differ from this file; according to {}, they are {}",
            data.display(),
            list.join(", ")
        )
    });
    let warnings = warnings(file, me, &membership, has_join).into_iter().map(|text| format!("warning: {text}"));
    note.into_iter().chain(warnings).collect()
}

/// Returns what the operator should change, now that the log lists the servers.
fn warnings(file: &Config, me: ServerId, membership: &Membership, has_join: bool) -> Vec<String> {
    let unlisted = membership.members.iter().filter(|member| file.server(member.id).is_none());
    let could_form = unlisted.filter_map(Member::server_config).next().filter(|_| !has_join).map(|other| {
        let listed: Vec<_> = file.servers.iter().map(|server| server.id.as_str()).collect();
        format!(
            "the configuration lists only {0}, but the cluster has other members. If the listed servers lose their data \
             directories, they may form a new, empty cluster. To prevent that, start this one with --join {1} (or \
             SYNCNETD_JOIN={1})",
            listed.join(", "),
            other.address(other.client_port)
        )
    });
    let addresses = membership.member(me).and_then(|own| own.address.as_ref()).zip(file.server(me));
    let has_moved = addresses.filter(|(logged, own)| **logged != MemberAddress::of(own)).map(|(logged, _)| {
        format!(
            "the host or ports of {me} in the configuration differ from those that the cluster advertises ({}, client \
             port {}, peer port {}): correct the configuration, or run `syncnetctl member set-address`",
            logged.host, logged.client_port, logged.peer_port
        )
    });
    could_form.into_iter().chain(has_moved).collect()
}

/// Follows the node's membership. The file is written on its own thread, so that the event loop never waits for it.
#[derive(Debug)]
pub(super) struct MembershipRecorder {
    file: Config,
    me: ServerId,
    has_join: bool,
    writer: Sender<LastMembership>,
    /// What the file has, or will have shortly.
    recorded: Option<(LogIndex, AuthMode)>,
    /// The index of the membership that `has_other_voters` and `warnings` describe.
    observed: LogIndex,
    has_other_voters: bool,
    warnings: Vec<String>,
}

impl MembershipRecorder {
    /// Starts the writer thread. `last` is what the file contains.
    pub fn spawn(
        (file, me): (&Config, ServerId),
        data: PathBuf,
        last: Option<&LastMembership>,
        has_join: bool,
    ) -> io::Result<MembershipRecorder> {
        let (writer, updates) = bounded::<LastMembership>(1);
        thread::Builder::new().name("membership".to_owned()).spawn(move || {
            let retry_delay = Duration::from_micros(limits::WARNING_INTERVAL.0);
            let mut pending = updates.recv().ok();
            while let Some(last) = pending {
                let Err(error) = last.write(&data) else {
                    pending = updates.recv().ok();
                    continue;
                };
                log::warn!("cannot record the membership in {}: {error}; will retry", data.display());
                pending = updates.recv_timeout(retry_delay).map_or_else(|wait| wait.is_timeout().then_some(last), Some);
            }
        })?;
        let has_peers = has_join || file.servers.len() > 1;
        Ok(MembershipRecorder {
            file: file.clone(),
            me,
            has_join,
            writer,
            recorded: last.map(|last| (last.index, last.auth)),
            observed: LogIndex(0),
            has_other_voters: last.map_or(has_peers, |last| has_other_voters(&last.membership, me)),
            warnings: Vec::new(),
        })
    }

    /// Returns [`has_other_voters`] for the latest known membership.
    pub fn has_other_voters(&self) -> bool {
        self.has_other_voters
    }

    /// Takes note of any change. Memberships that the server passes while it catches up are ignored.
    pub fn observe(&mut self, node: &Node) {
        let is_current = |(index, _): &(LogIndex, _)| self.recorded.is_none_or(|(recorded, _)| *index >= recorded);
        let Some((index, membership)) = node.cluster().membership().filter(is_current) else { return };
        if std::mem::replace(&mut self.observed, index) != index {
            self.has_other_voters = has_other_voters(membership, self.me);
            let warnings = warnings(&self.file, self.me, membership, self.has_join);
            warnings.iter().filter(|text| !self.warnings.contains(text)).for_each(|text| log::warn!("{text}"));
            self.warnings = warnings;
        }
        let auth = node.auth();
        let is_due = self.recorded.map_or(membership.is_dynamic(), |recorded| recorded != (index, auth));
        if is_due {
            self.record(LastMembership { index, membership: membership.clone(), auth });
        }
    }

    /// Updates the file. If the writer is busy, a later call of `observe` makes up for it.
    pub fn record(&mut self, last: LastMembership) {
        let recorded = (last.index, last.auth);
        if self.writer.try_send(last).is_ok() {
            self.recorded = Some(recorded);
        }
    }
}
