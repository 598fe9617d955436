//! Collects what a starting server can know about its cluster besides its log.

use super::requests::Contacts;
use crate::client::standings;
use crate::config::{Config, JoinOptions, ServerConfig};
use crate::consensus::JoinPlan;
use crate::model::{AuthMode, Membership};
use crate::node::{Node, Setup};
use crate::server::ServerError;
use crate::storage::log::data_directory::DataDir;
use crate::storage::maintenance::last_membership::LastMembership;
use crate::types::{LogIndex, Now};

#[derive(Debug)]
pub(in crate::server) struct PriorKnowledge {
    plan: JoinPlan,
    /// Whether the log is empty although this server is a member of a cluster. It must then not form one.
    has_lost_log: bool,
    /// The contents of the `membership` file.
    pub last: Option<LastMembership>,
    /// The cluster's mode, if it is known.
    auth: Option<AuthMode>,
}

impl PriorKnowledge {
    /// Returns `None` if the server has been removed. `logged` is the last membership in the log. With `join`, checks that
    /// it belongs to the cluster to join, but does not wait for an unreachable cluster.
    pub fn gather(
        (config, own): (&Config, &ServerConfig),
        dir: &DataDir,
        logged: Option<&Membership>,
        join: Option<&JoinOptions>,
    ) -> Result<Option<PriorKnowledge>, ServerError> {
        let last = LastMembership::read(dir.path())
            .filter(|last| logged.is_none_or(|logged| logged.cluster == last.membership.cluster));
        // No other server can have joined a cluster that has no secret.
        let plan = JoinPlan {
            told: None,
            requests: join.is_some(),
            listens: !config.secrets.is_empty(),
            awaits_first_contact: true,
        };
        let (has_lost_log, auth) = (logged.is_none() && last.is_some(), last.as_ref().map(|last| last.auth));
        let mut known = PriorKnowledge { plan, has_lost_log, last, auth };
        let Some((logged, join)) = logged.zip(join) else { return Ok(Some(known)) };

        let foreign = |what: &str| {
            let path = dir.path().display();
            ServerError::Misconfigured(format!(
                "cannot join: the data directory {path} {what}; join with an empty data directory, or start without \
                 --join"
            ))
        };
        if !logged.is_dynamic() && logged.members.iter().all(|member| member.directory == dir.directory) {
            return Err(foreign("belongs to another cluster, of which this is the only server"));
        }
        let Some((address, current)) = Contacts::new(config, own, join).query()? else {
            log::info!("no server responds at {}; using the members in the log", join.addresses.join(", "));
            return Ok(Some(known));
        };
        let LastMembership { index, membership, auth } = current;
        if membership.cluster != logged.cluster {
            // Whether this server retires does not depend on how it once joined.
            let reply = standings::ask_all(config, std::slice::from_ref(&address)).pop();
            if reply.is_some_and(|it| it.known().is_some_and(|it| it.takeover_from(logged.cluster).is_some())) {
                return Ok(Some(known));
            }
            return Err(foreign(&format!("belongs to another cluster than the server at {address}")));
        }
        let is_listed = membership.member(own.id).is_some();
        if !is_listed && membership.retired.contains(&dir.directory) {
            log::info!("{} has been removed from the cluster; to add it again, empty its data directory", own.id);
            return Ok(None);
        }
        known.plan.told = (is_listed && membership.is_dynamic()).then_some((index, membership));
        Ok(Some(PriorKnowledge { auth: Some(auth), ..known }))
    }

    pub fn create_node(self, setup: Setup, now: Now) -> Result<Node, ServerError> {
        let setup = Setup { replaced: setup.replaced || self.has_lost_log, ..setup };
        let auth = self.auth.map(|auth| (auth, self.last.map_or(LogIndex(0), |last| last.index)));
        Node::start(setup, self.plan, auth, now).map_err(ServerError::Misconfigured)
    }
}
