//! `syncnetctl restore --take-over`: restores a surviving server's own data directory in place, and records the takeover so that
//! the former members retire when they return.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use super::own_server::{OwnServer, Survey};
use super::{Report, SetupError};
use crate::config::Config;
use crate::consensus::members::decode_membership;
use crate::limits;
use crate::model::{Fork, Membership, StandingReply, Takeover};
use crate::server::first_start::members_with_quorum;
use crate::storage::log::data_directory::restored::{FORMER_MEMBERS, awaits_first_start};
use crate::storage::log::data_directory::succession::{RETIRED, TAKEOVER};
use crate::storage::log::data_directory::{is_in_use, read_identity, replacement};
use crate::storage::log::disk::read_only::ReadOnlyDisk;
use crate::storage::restore::Restored;
use crate::types::ServerId;

/// Finishes an earlier run that was interrupted after its restore, if there is one.
pub(super) fn resume(own: &OwnServer, is_json: bool) -> Result<Option<Report>, SetupError> {
    if replacement::is_interrupted(&own.data) {
        replacement::complete(&own.data).map_err(own.failed("replace the contents of"))?;
    }
    if !TAKEOVER.exists(&own.data) || !awaits_first_start(&own.data) {
        return Ok(None);
    }
    let text = format!("An earlier run has prepared the takeover.\n{}", own.start_or_explain()?);
    let object = serde_json::json!({"data_dir": own.data.to_string_lossy(), "server": own.server.id, "resumed": true});
    Ok(Some(Report { text: if is_json { format!("{object}\n") } else { text }, warnings: Vec::new() }))
}

/// Stops the server and replaces its data with what `restore` writes into the given directory. Returns where the original is.
pub(super) fn run(
    own: &OwnServer,
    restore: impl FnOnce(&Path) -> Result<Restored, SetupError>,
) -> Result<(Restored, PathBuf), SetupError> {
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
    obstacle(own, &config, membership, &survey).map_or(Ok(()), |cause| Err(cannot(cause)))?;
    own.stop()?;
    if is_in_use(data).map_err(|error| cannot(error.to_string()))? {
        return Err(cannot("it is running; stop it first".to_string()));
    }
    let incoming = replacement::prepare(data).map_err(own.failed("write to"))?;
    let restored = restore(&incoming).and_then(|restored| {
        let own_end = (restored.last.term, restored.last.index);
        let ahead = survey.servers(true).map(|(_, it)| it).filter(|it| it.server != id && it.last > own_end);
        match ahead.max_by_key(|it| it.last) {
            Some(it) => Err(cannot(format!("{} has a more recent log; take over there, or stop it first", it.server))),
            None => Ok(restored),
        }
    });
    let restored = restored.inspect_err(|_| {
        // The first error is the one to report.
        let _ = (std::fs::remove_dir_all(&incoming), own.start());
    })?;
    // The log may have a later membership than the one that was found without reading it.
    let former = std::fs::read(incoming.join(FORMER_MEMBERS)).ok().and_then(|payload| decode_membership(&payload));
    let mut former_members = own.addresses_of(former.as_ref().unwrap_or(membership));
    former_members.retain(|(member, _)| *member != id);
    let takeover = Takeover {
        cluster: restored.cluster,
        former_cluster: membership.cluster,
        former_directory: identity.directory,
        fork: Fork { term: restored.last.term, index: restored.last.index, age_ms: restored.age_ms },
        former_members,
    };
    TAKEOVER.write(&incoming, &takeover).map_err(own.failed("write to"))?;
    Ok((restored, replacement::complete(data).map_err(own.failed("replace the contents of"))?))
}

/// Returns why a takeover is unnecessary.
fn obstacle(own: &OwnServer, config: &Config, membership: &Membership, survey: &Survey) -> Option<String> {
    let me = own.server.id;
    if let Some((_, other)) = survey.servers(false).find(|(_, it)| it.takeover_from(membership.cluster).is_some()) {
        return Some(format!("{} has already taken over; run `syncnetctl rejoin` instead", other.server));
    }
    if RETIRED.exists(&own.data) {
        return Some("it has retired; run `syncnetctl rejoin`, or `syncnetctl retire --undo` first".to_string());
    }
    if membership.voters().all(|voter| voter.id == me) {
        return Some("it is the only voter of its cluster, so it needs no other server; just start it".to_string());
    }
    let deadline = Instant::now() + Duration::from_micros(limits::RESTORED_PROBE_TIMEOUT.0);
    let mut released = survey.replies.iter().filter(|(_, reply)| *reply == StandingReply::OlderRelease);
    let with_quorum = survey.servers(true).find(|(_, it)| it.has_quorum).map(|(address, _)| address);
    let mut of_release = || released.find(|(address, _)| members_with_quorum(config, address, deadline).is_some());
    if let Some(address) = with_quorum.or_else(|| Some(&of_release()?.0)) {
        return Some(format!("its cluster has a quorum, as the server at {address} reports"));
    }
    let is_available = |id: &ServerId| *id == me || survey.servers(true).any(|(_, it)| it.server == *id);
    let available: Vec<_> = membership.voters().map(|voter| voter.id).filter(is_available).collect();
    if available.len() > membership.voters().count() / 2 {
        return Some(format!(
            "{} are a majority, so start them, and see `syncnetctl status`; if one of them cannot work, stop it first",
            ServerId::list(&available)
        ));
    }
    None
}
