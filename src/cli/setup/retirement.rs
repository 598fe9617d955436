//! `syncnetctl retire` and `syncnetctl rejoin`: end a server's part in its cluster, and add it to the one that goes on.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::{Duration, Instant};

use super::own_server::{OwnServer, Survey};
use super::{Report, SetupError};
use crate::limits;
use crate::model::{MemberRole, Standing, StandingReply};
use crate::storage::log::data_directory::succession::{JOIN, REFUSED, RETIRED, Retirement, TAKEOVER};
use crate::storage::log::data_directory::{is_in_use, replacement};
use crate::storage::maintenance::last_membership::LastMembership;
use crate::storage::maintenance::offline::divergence::Divergence;
use crate::types::ServerId;
use crate::util::shell::quote;

fn report(text: String) -> Result<Report, SetupError> {
    Ok(Report { text, warnings: Vec::new() })
}

pub(super) fn retire(own: &OwnServer) -> Result<Report, SetupError> {
    let (id, survey) = (own.server.id, own.survey(&own.authenticate()?));
    let other = survey.servers(false).max_by_key(|(_, it)| it.has_quorum);
    match other {
        Some(other) => stop_for(own, &survey, other)?,
        None if RETIRED.exists(&own.data) => {}
        None => {
            let text =
                format!("{id} does not retire, because no second cluster responds that could go on in its place");
            return Err(SetupError::Failed(text));
        }
    }
    report(format!(
        "{id} has retired, and its data is unchanged.\n\nAdd it to the other cluster:\n  {} rejoin\n",
        own.syncnetctl()
    ))
}

/// Writes the marker, at which a running server exits, and waits for that.
fn stop_for(own: &OwnServer, survey: &Survey, (address, other): (&str, &Standing)) -> Result<(), SetupError> {
    let older = (own.server.address(own.server.client_port), StandingReply::OlderRelease);
    if survey.replies.contains(&older) && !own.is_service() {
        let text = format!(
            "{} runs a release that cannot retire; stop it, upgrade it, and repeat this command",
            own.server.id
        );
        return Err(SetupError::Failed(text));
    }
    let retirement = Retirement { cluster: other.cluster, server: other.server, address: address.to_string() };
    RETIRED.write(&own.data, &retirement).map_err(own.failed("write to"))?;
    own.stop()?;
    let deadline = Instant::now() + Duration::from_micros(limits::RETIREMENT_TIMEOUT.0);
    while is_in_use(&own.data).map_err(|error| SetupError::Failed(error.to_string()))? {
        if Instant::now() >= deadline {
            return Err(SetupError::Failed(format!(
                "{} is still running; stop it, and repeat this command",
                own.server.id
            )));
        }
        std::thread::sleep(Duration::from_micros(limits::RESTORED_PROBE_INTERVAL.0));
    }
    Ok(())
}

pub(super) fn undo(own: &OwnServer) -> Result<Report, SetupError> {
    let (id, survey) = (own.server.id, own.survey(&own.authenticate()?));
    let retirement = RETIRED.read(&own.data).map_err(SetupError::Failed)?;
    let retirement = retirement.ok_or_else(|| SetupError::Failed(format!("{id} has not retired")))?;
    let running = survey.servers(false).filter(|(_, it)| it.cluster == retirement.cluster);
    let running: Vec<_> = running.map(|(_, it)| it.server).collect();
    if !running.is_empty() {
        return Err(SetupError::Failed(format!(
            "the cluster that has taken over still runs on {}; stop it first, or two clusters would accept writes",
            ServerId::list(&running)
        )));
    }
    let mut refused = REFUSED.read(&own.data).map_err(SetupError::Failed)?.unwrap_or_default();
    refused.push(retirement.cluster);
    REFUSED.write(&own.data, &refused).and_then(|()| RETIRED.remove(&own.data)).map_err(own.failed("write to"))?;
    let (other, start) = (retirement.server, own.start_or_explain()?);
    report(format!(
        "{id} is a member of its own cluster again, and no longer retires by itself for that of {other}.\n{start}"
    ))
}

pub(super) fn rejoin(own: &OwnServer) -> Result<Report, SetupError> {
    let (id, config) = (own.server.id, own.authenticate()?);
    if replacement::is_interrupted(&own.data) {
        let old = replacement::complete(&own.data).map_err(own.failed("replace the contents of"))?;
        if JOIN.exists(&own.data) {
            return report(format!(
                "Finished an earlier run. The old data is in {}.\n{}",
                old.display(),
                own.start_or_explain()?
            ));
        }
    }
    let mut survey = own.survey(&config);
    if JOIN.exists(&own.data) && LastMembership::read(&own.data).is_none() && survey.membership.is_none() {
        return report(format!("An earlier run has set the data aside.\n{}", own.start_or_explain()?));
    }
    let deadline = Instant::now() + Duration::from_micros(limits::SUCCESSOR_START_TIMEOUT.0);
    while !is_working(own, &survey) && !survey.servers(false).any(|(_, it)| it.has_quorum) && Instant::now() < deadline
    {
        std::thread::sleep(Duration::from_micros(limits::RESTORED_PROBE_INTERVAL.0));
        survey = own.survey(&config);
    }
    let members =
        cluster_to_join(own, &survey).map_err(|cause| SetupError::Failed(format!("{id} cannot rejoin: {cause}")))?;
    stop_for(own, &survey, members[0])?;
    // If this server was the successor, its own takeover is where the two clusters parted.
    let former = survey.membership.as_ref();
    let fork =
        former.and_then(|own| members.iter().find_map(|(_, it)| it.takeover_from(own.cluster))).map(|it| it.fork);
    let fork = fork.or(TAKEOVER.read(&own.data).ok().flatten().map(|it| it.fork));
    let divergence = fork.and_then(|fork| Divergence::after(&fork, &own.data).ok());

    let is_replica = former.and_then(|it| it.member(id)).is_some_and(|member| member.role == MemberRole::Replica);
    let addresses = members.iter().map(|(address, _)| address.to_string()).collect();
    let incoming = replacement::prepare(&own.data).map_err(own.failed("write to"))?;
    JOIN.write(&incoming, &(addresses, is_replica)).map_err(own.failed("write to"))?;
    let old = replacement::complete(&own.data).map_err(own.failed("replace the contents of"))?;
    let kept = if former.is_some() { describe_old_data(own, &old, divergence) } else { String::new() };
    // If the start fails, the operator still needs to know what was set aside.
    let start = own.start_or_explain().map_err(|error| SetupError::Failed(format!("{error}\n{kept}")))?;
    report(format!("{id} joins the cluster of {}.\n{kept}{start}", members[0].1.server))
}

/// Returns whether this server still belongs to a cluster with a quorum.
fn is_working(own: &OwnServer, survey: &Survey) -> bool {
    !RETIRED.exists(&own.data) && survey.servers(true).any(|(_, it)| it.has_quorum)
}

/// Returns at least one server of the only other cluster that has a quorum.
fn cluster_to_join<'a>(own: &OwnServer, survey: &'a Survey) -> Result<Vec<(&'a str, &'a Standing)>, String> {
    let mut clusters: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for server in survey.servers(false).filter(|(_, it)| it.has_quorum) {
        clusters.entry(server.1.cluster).or_default().push(server);
    }
    let others = ServerId::list(clusters.values().flatten().map(|(_, it)| &it.server));
    match (clusters.pop_first(), is_working(own, survey)) {
        (None, true) => Err("it is already a member of the only cluster that responds".to_string()),
        (None, false) => {
            Err("no other cluster responds with a quorum; check the server that has taken over".to_string())
        }
        (Some(_), true) => Err(format!(
            "its own cluster works too; if that of {others} is the one to go on, run `syncnetctl retire` here first"
        )),
        (Some((_, members)), false) if clusters.is_empty() => Ok(members),
        (Some(_), false) => Err(format!("{others} belong to different clusters; retire all but one of those first")),
    }
}

fn describe_old_data(own: &OwnServer, old: &Path, divergence: Option<Divergence>) -> String {
    let location = format!("Its old data is in {}. Nothing was merged or deleted.\n", old.display());
    let missing = match divergence {
        Some(Divergence { latest_age_ms: None, is_incomplete: false, .. }) => {
            return location + "It has no messages or changes of access that the other cluster lacks.\n";
        }
        Some(Divergence { messages, revocations, is_incomplete, .. }) => format!(
            "It has what the other cluster lacks{}: messages: {messages}; revocations: {revocations}.",
            if is_incomplete { ", of which retention has left" } else { "" }
        ),
        None => "It may have messages and revocations that the other cluster lacks.".to_string(),
    };
    format!(
        "{location}{missing}\nRepeat any revocations, which its audit log lists. To read both, restore it as a temporary cluster; see \"Read \
         what was set aside\" in docs/recovery.md:\n  syncnetctl init --out old --port 9000 127.0.0.1\n  {} restore \
         --from {} --keep-credentials --config old/cluster.toml --data-dir old/data\n",
        own.syncnetctl(),
        quote(old)
    )
}
