//! `syncnetctl retire`: ends a server's part in its cluster, or undoes that.

use std::time::{Duration, Instant};

use super::own_server::{OwnServer, Survey};
use super::{Report, SetupError};
use crate::limits;
use crate::model::{Standing, StandingReply};
use crate::storage::log::data_directory::is_in_use;
use crate::storage::log::data_directory::succession::{REFUSED, RETIRED, Retirement};
use crate::types::ServerId;

pub(super) fn retire(own: &OwnServer, is_forced: bool) -> Result<Report, SetupError> {
    let (id, has_retired) = (own.server.id, RETIRED.exists(&own.data));
    let is_final = |it: &Survey| is_forced || has_retired || !it.may_be_electing();
    let survey = own.survey_until(&own.authenticate()?, limits::RESTORED_PROBE_TIMEOUT, is_final);
    let cannot = |cause: String| Err(SetupError::Failed(format!("{id} does not retire, because {cause}")));
    match survey.servers(false).max_by_key(|(_, it)| (it.has_quorum, it.last)) {
        Some(other) if other.1.has_quorum || is_forced => stop_for(own, &survey, other)?,
        _ if has_retired => {}
        Some((_, Standing { server, .. })) => {
            return cannot(format!(
                "the cluster of {server} has no quorum, so nothing would accept messages. Start its other servers first. \
                 If they are lost and you still want its history, stop the servers of this cluster, run `syncnetctl \
                 restore --take-over` on {server}, and then `syncnetctl rejoin` here. To retire anyway, specify --force"
            ));
        }
        None => return cannot("no second cluster responds that could go on in its place".to_string()),
    }
    Ok(Report::of(format!(
        "{id} has retired, and its data is unchanged.\n\nAdd it to the other cluster:\n  {} rejoin\n",
        own.syncnetctl()
    )))
}

/// Writes the marker, at which a running server exits, and waits for that.
pub(super) fn stop_for(
    own: &OwnServer,
    survey: &Survey,
    (address, other): (&str, &Standing),
) -> Result<(), SetupError> {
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

pub(super) fn undo(own: &OwnServer, is_forced: bool) -> Result<Report, SetupError> {
    let config = own.authenticate()?;
    let (id, retirement) = (own.server.id, RETIRED.read(&own.data).map_err(SetupError::Failed)?);
    let retirement = retirement.ok_or_else(|| SetupError::Failed(format!("{id} has not retired")))?;
    let is_final = |it: &Survey| is_forced || !it.may_be_electing();
    let survey = own.survey_until(&config, limits::RESTORED_PROBE_TIMEOUT, is_final);
    let working: Vec<_> = survey.others_with_quorum().map(|(_, it)| it.server).collect();
    if !working.is_empty() && !is_forced {
        return Err(SetupError::Failed(format!(
            "another cluster with a quorum still runs on {}; stop it first, or two clusters would accept writes; to undo \
             the retirement anyway, specify --force",
            ServerId::list(&working)
        )));
    }
    let mut refused = REFUSED.read(&own.data).map_err(SetupError::Failed)?.unwrap_or_default();
    refused.push(retirement.cluster);
    REFUSED.write(&own.data, &refused).and_then(|()| RETIRED.remove(&own.data)).map_err(own.failed("write to"))?;
    let (other, start) = (retirement.server, own.start_or_explain()?);
    Ok(Report::of(format!(
        "{id} is a member of its own cluster again, and no longer retires by itself for that of {other}.\n{start}"
    )))
}
