//! `syncnetctl rejoin`: sets a server's data aside, and adds the server to the cluster that goes on.

use std::collections::BTreeMap;
use std::path::Path;

use super::comparison::Comparison;
use super::own_server::{OwnServer, Survey};
use super::retirement::stop_for;
use super::{Report, SetupError};
use crate::cli::args::retirement::OwnServerOptions;
use crate::config::Config;
use crate::limits;
use crate::model::{MemberRole, Standing, format_bytes, list_files};
use crate::storage::log::data_directory::copies::link_files;
use crate::storage::log::data_directory::replacement;
use crate::storage::log::data_directory::sizes::{free_bytes, log_bytes};
use crate::storage::log::data_directory::succession::{JOIN, RETIRED, keep_outage_key};
use crate::storage::maintenance::offline::divergence::Divergence;
use crate::types::ServerId;
use crate::util::text::shell::quote;

pub(super) fn run(own: &OwnServer, is_dry_run: bool) -> Result<Report, SetupError> {
    let (id, config) = (own.server.id, own.authenticate()?);
    if let Some(report) = resume(own, &config, is_dry_run)? {
        return Ok(report);
    }
    let is_final = |survey: &Survey| is_working(own, survey) || survey.others_with_quorum().next().is_some();
    let survey = own.survey_until(&config, limits::SUCCESSOR_START_TIMEOUT, is_final);
    let cannot = |cause| SetupError::Failed(format!("{id} cannot rejoin: {cause}"));
    let members = cluster_to_join(own, &survey).map_err(cannot)?;
    let (other, must_retire) = (members[0].1.server, is_working(own, &survey));
    if is_dry_run {
        let comparison = Comparison::of(own, &config, &survey, &members);
        let retire = if must_retire { " once it has retired" } else { "" };
        let text =
            format!("Nothing was changed. {id} would set its data aside{retire}, and join the cluster of {other}.\n");
        return Ok(Report::of(text + &describe(&comparison)));
    }
    if must_retire {
        let others = ServerId::list(members.iter().map(|(_, it)| it.server));
        return Err(cannot(format!(
            "its own cluster works too; if that of {others} is the one to go on, run `syncnetctl retire` here first"
        )));
    }
    stop_for(own, &survey, members[0])?;
    let (comparison, log_bytes) = (Comparison::of(own, &config, &survey, &members), log_bytes(&own.data));

    let former = survey.membership.as_ref();
    let is_replica = match former {
        Some(former) => former.member(id).is_some_and(|member| member.role == MemberRole::Replica),
        None => JOIN.read(&own.data).ok().flatten().is_some_and(|(_, is_replica)| is_replica),
    };
    let addresses = members.iter().map(|(address, _)| address.to_string()).collect();
    let incoming = replacement::prepare(&own.data).map_err(own.failed("write to"))?;
    let unlinked_bytes = link_files(&own.data, &incoming, &comparison.files).map_err(own.failed("write to"))?;
    former.map_or(Ok(()), |former| keep_outage_key(&own.data, former.cluster)).map_err(own.failed("write to"))?;
    JOIN.write(&incoming, &(addresses, is_replica)).map_err(own.failed("write to"))?;
    let old = replacement::complete(&own.data).map_err(own.failed("replace the contents of"))?;
    let kept = if former.is_some() { describe_old_data(own, &old, &comparison) } else { String::new() };
    let warnings = Vec::from_iter(space_warning(own, &old, log_bytes + unlinked_bytes));
    // If the start fails, the operator still needs to know what was set aside.
    let start = own.start_or_explain().map_err(|error| SetupError::Failed(format!("{error}\n{kept}")))?;
    Ok(Report { text: format!("{id} joins the cluster of {other}.\n{kept}{start}"), warnings })
}

/// Finishes an earlier run, if there is one whose result is still valid.
fn resume(own: &OwnServer, config: &Config, is_dry_run: bool) -> Result<Option<Report>, SetupError> {
    let start = || if is_dry_run { Ok(String::new()) } else { own.start_or_explain() };
    if replacement::is_interrupted(&own.data) && is_dry_run {
        return Ok(Some(Report::of(
            "Nothing was changed. An earlier run is unfinished, and would be finished.\n".into(),
        )));
    }
    if replacement::is_interrupted(&own.data) {
        let old = replacement::complete(&own.data).map_err(own.failed("replace the contents of"))?;
        if JOIN.exists(&own.data) {
            let text = format!("Finished an earlier run. The old data is in {}.\n{}", old.display(), start()?);
            return Ok(Some(Report::of(text)));
        }
    }
    let Some((addresses, _)) = JOIN.read(&own.data).ok().flatten() else { return Ok(None) };
    let survey = own.survey(config);
    // The cluster that the server was going to join may have retired since.
    let working: Vec<_> = survey.others_with_quorum().collect();
    let is_valid = working.is_empty() || working.iter().any(|(address, _)| addresses.iter().any(|it| it == address));
    if survey.membership.is_some() || RETIRED.exists(&own.data) || !is_valid {
        return Ok(None);
    }
    Ok(Some(Report::of(format!("An earlier run has set the data aside.\n{}", start()?))))
}

/// Returns whether this server still belongs to a cluster with a quorum.
fn is_working(own: &OwnServer, survey: &Survey) -> bool {
    !RETIRED.exists(&own.data) && survey.servers(true).any(|(_, it)| it.has_quorum)
}

/// Returns at least one server of the only other cluster that has a quorum.
fn cluster_to_join<'a>(own: &OwnServer, survey: &'a Survey) -> Result<Vec<(&'a str, &'a Standing)>, String> {
    let mut clusters: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for server in survey.others_with_quorum() {
        clusters.entry(server.1.cluster).or_default().push(server);
    }
    let others = ServerId::list(clusters.values().flatten().map(|(_, it)| &it.server));
    match clusters.pop_first() {
        Some((_, members)) if clusters.is_empty() => Ok(members),
        Some(_) => Err(format!("{others} belong to different clusters; retire all but one of those first")),
        None if is_working(own, survey) => Err("it is already a member of the only cluster that responds".to_string()),
        None if RETIRED.exists(&own.data) && survey.servers(true).any(|(_, it)| it.has_quorum) => {
            Err("its own cluster is the only one that works; run `syncnetctl retire --undo`".to_string())
        }
        None => Err("no other cluster responds with a quorum; check the server that has taken over".to_string()),
    }
}

fn space_warning(own: &OwnServer, old: &Path, copied_bytes: u64) -> Option<String> {
    let (needed, free) = (copied_bytes + limits::DISK_MARGIN_BYTES, free_bytes(&own.data)?);
    (needed > free).then(|| {
        format!(
            "{} needs about {} for the other cluster's data, but the disk has {} left; move {} to another disk, or delete \
             it if you need nothing from it",
            own.server.id,
            format_bytes(needed),
            format_bytes(free),
            old.display()
        )
    })
}

/// Returns the advice to rejoin if this machine's server is one of `awaited`.
pub(crate) fn advice(awaited: &[ServerId]) -> Option<String> {
    // Finding the server can resolve host names, which an ordinary status must not wait for.
    awaited.first()?;
    let options =
        OwnServerOptions { config: None, server_id: None, data_dir: None, is_forced: false, is_dry_run: false };
    let own = OwnServer::find(&options).ok().filter(|own| awaited.contains(&own.server.id))?;
    Some(format!(
        "this machine's server, {}, has not rejoined since the takeover; run `{} rejoin` here",
        own.server.id,
        own.syncnetctl()
    ))
}

/// Says what only this server has.
fn describe(comparison: &Comparison) -> String {
    let messages = match comparison.divergence {
        Some(Divergence { latest_age_ms: None, is_incomplete: false, .. }) => {
            "It has no messages or changes of access that the other cluster lacks.\n".to_string()
        }
        Some(Divergence { messages, revocations, is_incomplete, .. }) => format!(
            "It has what the other cluster lacks{}: messages: {messages}; revocations: {revocations}.\n",
            if is_incomplete { ", of which retention has left" } else { "" }
        ),
        None => "It may have messages and revocations that the other cluster lacks.\n".to_string(),
    };
    match &comparison.unlisted_files[..] {
        [] => messages,
        files => format!(
            "{messages}It has {} that the other cluster lacks or has deleted.\n",
            list_files(files.len() as u64, files)
        ),
    }
}

fn describe_old_data(own: &OwnServer, old: &Path, comparison: &Comparison) -> String {
    let text =
        format!("Its old data is in {}. Nothing was merged or deleted.\n{}", old.display(), describe(comparison));
    if comparison.has_nothing_more() {
        return text;
    }
    format!(
        "{text}Repeat any revocations, which its audit log lists. To read the old data, restore it as a temporary cluster; see \
         \"Read what was set aside\" in docs/operate/take-over.md:\n  syncnetctl init --out old --port 9000 127.0.0.1\n  {} restore \
         --from {} --keep-credentials --config old/cluster.toml --data-dir old/data\n",
        own.syncnetctl(),
        quote(old)
    )
}
