//! Decides at startup how a server finds its cluster: from its log, by forming one, or by joining one. This runs after
//! the ports are bound and the data directory is open, so that a server that cannot run is never added.

mod probe;
mod requests;

use std::time::{Duration, Instant};

use super::ServerError;
use super::listener::Listener;
use super::signals::Signals;
use crate::config::{Config, JoinOptions, ServerConfig};
use crate::limits;
use crate::model::{AuthMode, MemberAddress, MemberChange, Membership};
use crate::storage::log::data_directory::DataDir;
use crate::storage::maintenance::last_membership::LastMembership;
use crate::types::LogIndex;
use probe::MemberProbe;
use requests::{Contacts, JoinProgress};

/// How to create the node.
#[derive(Debug, Default)]
pub(super) struct Admission {
    /// The membership that a member has just reported.
    pub joined: Option<(LogIndex, Membership)>,
    /// Whether the log is empty although this server is a member of a cluster. It must then not form one.
    pub has_lost_log: bool,
    /// The contents of the `membership` file.
    pub last: Option<LastMembership>,
    /// The least strict mode to enforce until the server has caught up.
    pub auth: AuthMode,
}

pub(super) struct Joining<'a> {
    pub config: &'a Config,
    pub own: &'a ServerConfig,
    pub dir: &'a DataDir,
    pub peer_listener: &'a mut Listener,
    pub signals: &'a mut Signals,
}

impl Joining<'_> {
    /// Returns `None` if the server should exit with 0. `logged` is the last membership in the log.
    pub fn decide(
        mut self,
        logged: Option<&Membership>,
        join: Option<&JoinOptions>,
    ) -> Result<Option<Admission>, ServerError> {
        let last = LastMembership::read(self.dir.path())
            .filter(|last| logged.is_none_or(|logged| logged.cluster == last.membership.cluster));
        let auth = last.as_ref().map_or(AuthMode::Open, |last| last.auth);
        let known = Admission { joined: None, has_lost_log: logged.is_none() && last.is_some(), last, auth };
        let would_form = self.config.servers.len() == 1 && !self.dir.replaced && !known.has_lost_log;
        match (logged, join) {
            (Some(logged), Some(join)) => self.rejoin(logged, join, known),
            (None, Some(join)) => self.join(join, known),
            // No other server can have joined a cluster that has no secret.
            (None, None) if would_form && !self.config.secrets.is_empty() => self.listen_before_forming(),
            (_, None) => Ok(Some(known)),
        }
    }

    /// The file of a cluster's first server may still list only that server. If it has lost its data directory, only
    /// the other members can tell it so.
    fn listen_before_forming(&mut self) -> Result<Option<Admission>, ServerError> {
        let mut probe = MemberProbe::new(self.config, self.own.id, self.dir)?;
        let wait = limits::FORMATION_LISTEN.max(self.config.timing.heartbeat_interval.times(2));
        let deadline = Instant::now() + Duration::from_micros(wait.0);
        while Instant::now() < deadline {
            if self.signals.is_stop_requested() {
                return Ok(None);
            }
            if probe.is_dialed(self.peer_listener) {
                return Ok(Some(Admission { has_lost_log: true, ..Admission::default() }));
            }
        }
        Ok(Some(Admission::default()))
    }

    /// Requests to join until a member responds. A server that is a member already also continues once another member
    /// dials it, because the given addresses may belong to servers that are long gone.
    fn join(&mut self, join: &JoinOptions, known: Admission) -> Result<Option<Admission>, ServerError> {
        let (id, ring, address) = (self.own.id, self.own.ring, MemberAddress::of(self.own));
        let change =
            MemberChange::Join { id, ring, directory: self.dir.directory, address, is_replica: join.is_replica };
        log::info!("joining the cluster through {}", join.addresses.join(", "));
        let progress = Contacts::new(self.config, self.own, join).spawn_join(change)?;
        let mut probe = MemberProbe::new(self.config, id, self.dir)?;
        let mut is_retrying = false;
        while !self.signals.is_stop_requested() {
            match progress.recv_timeout(if is_retrying { Duration::ZERO } else { probe::STEP }) {
                Ok(JoinProgress::Joined(last)) => return self.record_join(last).map(Some),
                Ok(JoinProgress::Rejected(text)) => return Err(ServerError::Misconfigured(text)),
                Ok(JoinProgress::Retrying) => is_retrying = true,
                Err(_) if is_retrying && probe.is_dialed(self.peer_listener) => {
                    // A joining server's file says nothing about the cluster's mode.
                    let auth = if known.last.is_some() { known.auth } else { AuthMode::Closed };
                    return Ok(Some(Admission { has_lost_log: true, auth, ..known }));
                }
                Err(_) => {}
            }
        }
        Ok(None)
    }

    fn record_join(&self, last: LastMembership) -> Result<Admission, ServerError> {
        let path = self.dir.path();
        last.write(path).map_err(|error| {
            ServerError::Failed(format!("cannot record the membership in {}: {error}", path.display()))
        })?;
        let role = last.membership.member(self.own.id).map_or("member", |member| member.role.name());
        log::info!("joined a cluster of {} servers as a {role}", last.membership.members.len());
        let joined = Some((last.index, last.membership.clone()));
        Ok(Admission { joined, has_lost_log: false, auth: last.auth, last: Some(last) })
    }

    /// Checks that an existing log belongs to the cluster to join. This does not wait for an unreachable cluster.
    fn rejoin(
        &mut self,
        logged: &Membership,
        join: &JoinOptions,
        known: Admission,
    ) -> Result<Option<Admission>, ServerError> {
        let foreign = |what: &str| {
            let path = self.dir.path().display();
            ServerError::Misconfigured(format!(
                "cannot join: the data directory {path} {what}; join with an empty data directory, or start without \
                 --join"
            ))
        };
        if !logged.is_dynamic() && logged.members.iter().all(|member| member.directory == self.dir.directory) {
            return Err(foreign("belongs to another cluster, of which this is the only server"));
        }
        let Some((address, current)) = Contacts::new(self.config, self.own, join).query()? else {
            log::info!("no server responds at {}; using the members in the log", join.addresses.join(", "));
            return Ok(Some(known));
        };
        let LastMembership { index, membership, auth } = current;
        if membership.cluster != logged.cluster {
            return Err(foreign(&format!("belongs to another cluster than the server at {address}")));
        }
        if membership.retired.contains(&self.dir.directory) {
            log::info!("{} has been removed from the cluster; to add it again, empty its data directory", self.own.id);
            return Ok(None);
        }
        if membership.member(self.own.id).is_none() {
            // A leader may have sent the log, and then have been replaced before the join was committed.
            return self.join(join, known);
        }
        Ok(Some(Admission { joined: membership.is_dynamic().then_some((index, membership)), auth, ..known }))
    }
}
