//! `syncnetctl restore --take-over`: restores a surviving server's own data directory in place, and records the takeover so that
//! the former members retire when they return.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use super::own_server::{OwnServer, Survey};
use super::{Report, SetupError};
use crate::cli::args::restore::RestoreOptions;
use crate::config::Config;
use crate::limits;
use crate::model::{
    Fork, MemberRole, Membership, StandingReply, Takeover, TakeoverDetails, TakeoverRecord, format_bytes,
};
use crate::server::startup::members_with_quorum;
use crate::storage::log::data_directory::restored::awaits_first_start;
use crate::storage::log::data_directory::sizes::{free_bytes, log_bytes};
use crate::storage::log::data_directory::succession::{
    RETIRED, TAKEOVER, keep_outage_key, read_takeover, write_takeover,
};
use crate::storage::log::data_directory::{is_in_use, read_identity, replacement};
use crate::storage::log::disk::read_only::ReadOnlyDisk;
use crate::storage::restore::Restored;
use crate::types::{DirectoryId, FeatureLevel, ServerId};

const FORCE: &str = "to take over anyway, specify --force";

/// What the operator must know of a takeover, beyond its restore.
pub(super) struct Outcome {
    /// Where the original data is. `None` after a dry run.
    pub set_aside: Option<PathBuf>,
    pub do_others_retire: bool,
    pub warnings: Vec<String>,
}

/// Finishes an earlier run that was interrupted after its restore, if there is one.
pub(super) fn resume(own: &OwnServer, options: &RestoreOptions) -> Result<Option<Report>, SetupError> {
    let is_interrupted = replacement::is_interrupted(&own.data);
    if is_interrupted && options.is_dry_run {
        return Err(SetupError::Failed("an earlier command is unfinished; run it again".to_string()));
    }
    if is_interrupted {
        replacement::complete(&own.data).map_err(own.failed("replace the contents of"))?;
    }
    if !TAKEOVER.exists(&own.data) || !awaits_first_start(&own.data) || RETIRED.exists(&own.data) {
        return Ok(None);
    }
    let start = if options.is_dry_run { String::new() } else { own.start_or_explain()? };
    let text = format!("An earlier run has prepared the takeover.\n{start}");
    let object = serde_json::json!({"data_dir": own.data.to_string_lossy(), "server": own.server.id, "resumed": true});
    Ok(Some(Report::of(if options.json { format!("{object}\n") } else { text })))
}

/// Stops the server and replaces its data with what `restore` writes into the given directory.
pub(super) fn run(
    own: &OwnServer,
    options: &RestoreOptions,
    restore: impl FnOnce(&Path) -> Result<Restored, SetupError>,
) -> Result<(Restored, Outcome), SetupError> {
    let (id, data, config) = (own.server.id, &own.data, own.authenticate()?);
    let cannot = |cause: String| SetupError::Failed(format!("{id} cannot take over: {cause}"));
    let identity = read_identity(&ReadOnlyDisk::new(data), data).map_err(|error| cannot(error.to_string()))?;
    let survey = own.survey(&config);
    let (identity, membership) = identity.zip(survey.membership.as_ref()).ok_or_else(|| {
        cannot(format!("{} has none of the cluster's data; use another server, or restore a backup", data.display()))
    })?;
    if identity.server != id {
        return Err(cannot(format!("{} belongs to {}", data.display(), identity.server)));
    }
    let survivor = Survivor { own, survey: &survey, membership, directory: identity.directory };
    let obstacle = survivor.obstacle(&config).or_else(|| survivor.danger().filter(|_| !options.is_forced));
    obstacle.map_or(Ok(()), |cause| Err(cannot(cause)))?;
    let restore_latest = |target: &Path| {
        let restored = restore(target)?;
        let own_end = (restored.last.term, restored.last.index);
        let ahead = survey.servers(true).map(|(_, it)| it).filter(|it| it.server != id && it.last > own_end);
        match ahead.max_by_key(|it| it.last) {
            Some(it) => Err(cannot(format!("{} has a more recent log; take over there, or stop it first", it.server))),
            None => Ok(restored),
        }
    };
    if options.is_dry_run {
        let restored = restore_latest(data)?;
        let mut outcome = survivor.outcome(&restored);
        let is_tight = !options.skips_history && free_bytes(data).is_some_and(|free| free < log_bytes(data));
        outcome.warnings.extend(is_tight.then(|| format!("the disk is too full: {}", lack_of_space(data))));
        return Ok((restored, outcome));
    }
    own.stop()?;
    if is_in_use(data).map_err(|error| cannot(error.to_string()))? {
        return Err(cannot("it is running; stop it first".to_string()));
    }
    let incoming = replacement::prepare(data).map_err(own.failed("write to"))?;
    let restored = restore_latest(&incoming).inspect_err(|_| {
        // The first error is the one to report.
        let _ = (std::fs::remove_dir_all(&incoming), own.start());
    })?;
    write_takeover(&incoming, &survivor.record(&restored)).map_err(own.failed("write to"))?;
    keep_outage_key(data, membership.cluster).map_err(own.failed("write to"))?;
    let set_aside = Some(replacement::complete(data).map_err(own.failed("replace the contents of"))?);
    let outcome = Outcome { set_aside, ..survivor.outcome(&restored) };
    Ok((restored, outcome))
}

/// Says how much space a takeover needs, and how to do with less.
pub(super) fn lack_of_space(data: &Path) -> String {
    format!(
        "a second copy of the log needs about {}; free that much, or specify --skip-history to leave the oldest messages \
         out of the new cluster",
        format_bytes(log_bytes(data))
    )
}

/// The server that takes over, and what it has found out.
struct Survivor<'a> {
    own: &'a OwnServer,
    survey: &'a Survey,
    membership: &'a Membership,
    directory: DirectoryId,
}

impl Survivor<'_> {
    /// Returns why a takeover is unnecessary.
    fn obstacle(&self, config: &Config) -> Option<String> {
        let (survey, me) = (self.survey, self.own.server.id);
        let mut successors =
            survey.servers(false).filter(|(_, it)| it.takeover_from(self.membership.cluster).is_some());
        if let Some((_, other)) = successors.find(|(_, it)| it.has_quorum) {
            return Some(format!("{} has already taken over; run `syncnetctl rejoin` instead", other.server));
        }
        if RETIRED.exists(&self.own.data) {
            return Some("it has retired; run `syncnetctl rejoin`, or `syncnetctl retire --undo` first".to_string());
        }
        if self.membership.voters().all(|voter| voter.id == me) {
            return Some(
                "it is the only voter of its cluster, so it needs no takeover; start it if it is stopped".to_string(),
            );
        }
        let deadline = Instant::now() + Duration::from_micros(limits::RESTORED_PROBE_TIMEOUT.0);
        let mut released = survey.replies.iter().filter(|(_, reply)| *reply == StandingReply::OlderRelease);
        let with_quorum = survey.servers(true).find(|(_, it)| it.has_quorum).map(|(address, _)| address);
        let mut of_release = || released.find(|(address, _)| members_with_quorum(config, address, deadline).is_some());
        if let Some(address) = with_quorum.or_else(|| Some(&of_release()?.0)) {
            return Some(format!("its cluster has a quorum, as the server at {address} reports"));
        }
        let available = self.majority_with(&[])?;
        Some(format!(
            "{available} are a majority, so start them, and see `syncnetctl status`; if one of them cannot work, stop it first"
        ))
    }

    /// Returns why a takeover may leave two clusters that accept writes. The operator can override that.
    fn danger(&self) -> Option<String> {
        if let Some((_, other)) = self.survey.others_with_quorum().next() {
            return Some(format!(
                "{} runs a second cluster, which works; run `syncnetctl rejoin` instead; {FORCE}",
                other.server
            ));
        }
        let mut successors = self.survey.servers(false).map(|(_, it)| it);
        if let Some(other) = successors.find(|it| it.takeover_from(self.membership.cluster).is_some()) {
            return Some(format!(
                "{0} belongs to a cluster that has already taken over, but has no quorum; start its other servers, or take \
                 over on {0}, and then run `syncnetctl rejoin` here; {FORCE}",
                other.server
            ));
        }
        let (unauthenticated, older) =
            (self.replying(&StandingReply::Unauthenticated), self.replying(&StandingReply::OlderRelease));
        let available = self.majority_with(&[&unauthenticated[..], &older].concat())?;
        Some(match &unauthenticated[..] {
            [] => format!("{available} are a majority, so start them, and see `syncnetctl status`; {FORCE}"),
            others => format!(
                "{available} are a majority, but this server's cluster secret is not accepted by {}; copy the secret from \
                 there, and restart this server; if the addresses belong to something else now, specify --force",
                ServerId::list(others)
            ),
        })
    }

    /// Returns the other members from whose address this reply has come.
    fn replying(&self, reply: &StandingReply) -> Vec<ServerId> {
        let has_replied = |address: &String| self.survey.replies.iter().any(|it| (&it.0, &it.1) == (address, reply));
        let members = self.own.addresses_of(self.membership).into_iter();
        members.filter(|(id, address)| *id != self.own.server.id && has_replied(address)).map(|(id, _)| id).collect()
    }

    /// Lists the voters that are known to be available, and those in `others`, if they are a majority.
    fn majority_with(&self, others: &[ServerId]) -> Option<String> {
        let is_available = |id: &ServerId| {
            *id == self.own.server.id
                || others.contains(id)
                || self.survey.servers(true).any(|(_, it)| it.server == *id)
        };
        let available: Vec<_> = self.membership.voters().map(|voter| voter.id).filter(is_available).collect();
        (available.len() > self.membership.voters().count() / 2).then(|| ServerId::list(&available))
    }

    /// Returns the memberships in the directory. A learner's log may end before the one that lists it, and a voter's log may
    /// have a later one than is known to be committed.
    fn memberships<'b>(&'b self, restored: &'b Restored) -> impl Iterator<Item = &'b Membership> {
        restored.former_members.iter().chain([self.membership])
    }

    fn outcome(&self, restored: &Restored) -> Outcome {
        let me = self.own.server.id;
        let listed =
            self.memberships(restored).filter_map(|it| it.member(me)).filter(|it| it.directory == self.directory);
        let roles: Vec<_> = listed.map(|member| member.role).collect();
        let is_removed = self.memberships(restored).any(|it| it.retired.contains(&self.directory));
        let is_member = !roles.is_empty() && !is_removed && !roles.contains(&MemberRole::Leaving);
        let mut unable =
            [self.replying(&StandingReply::Unauthenticated), self.replying(&StandingReply::OlderRelease)].concat();
        unable.sort_unstable();
        let mut warnings = Vec::new();
        if !is_member {
            warnings.push(format!(
                "the other servers do not list {me} as a member, so they do not retire for it; keep them stopped until they \
                 rejoin"
            ));
        } else if !roles.contains(&MemberRole::Voter) {
            warnings.push(format!("{me} was no voter, so its log may be far behind; check the time of its state"));
        }
        if !unable.is_empty() {
            warnings.push(format!(
                "something responds at the address of {}, but cannot retire, because it has another secret or an older \
                 release; stop it",
                ServerId::list(&unable)
            ));
        }
        Outcome { set_aside: None, do_others_retire: is_member && unable.is_empty(), warnings }
    }

    fn record(&self, restored: &Restored) -> TakeoverRecord {
        let (own, former_cluster) = (self.own, self.membership.cluster);
        let earlier = read_takeover(&own.data).ok().flatten().filter(|it| it.takeover.cluster == former_cluster);
        let still_awaited = earlier.iter().flat_map(|it| it.takeover.former_members.clone());
        let mut former_members: Vec<(ServerId, String)> = Vec::new();
        for (id, address) in self.memberships(restored).flat_map(|it| own.addresses_of(it)).chain(still_awaited) {
            let is_new = id != own.server.id && former_members.iter().all(|(known, _)| *known != id);
            former_members
                .extend((is_new && former_members.len() < limits::AWAITED_MEMBERS_MAX).then_some((id, address)));
        }
        former_members.sort_unstable();
        let mut earlier_clusters = earlier.as_ref().map(TakeoverRecord::former_clusters).unwrap_or_default();
        earlier_clusters.truncate(limits::EARLIER_CLUSTERS_MAX);
        // A member of release 0.4.0 would resolve a page under the new id, so the key stays only for a page that needs it.
        let keeps_key = restored.has_health_page || restored.level > FeatureLevel::TAKEOVER;
        let details = TakeoverDetails {
            earlier_clusters,
            health_key_cluster: keeps_key
                .then(|| earlier.and_then(|it| it.details.health_key_cluster).unwrap_or(former_cluster)),
            former_ids: former_members.iter().map(|(id, _)| *id).collect(),
            survivor_address: Some(own.server.address(own.server.client_port)),
        };
        let takeover = Takeover {
            cluster: restored.cluster,
            former_cluster,
            former_directory: self.directory,
            fork: Fork { term: restored.last.term, index: restored.last.index, age_ms: restored.age_ms },
            former_members,
        };
        TakeoverRecord { takeover, details }
    }
}
