//! Asks servers, of whichever cluster, for their standing. The operator channel proves that each response is fresh, and that it
//! comes from a holder of the secret at the address that was dialed.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::{Duration, Instant};

use super::operator_channel::{ChannelError, OperatorChannel};
use crate::config::Config;
use crate::limits;
use crate::model::{
    BackupRequest, BackupResponse, Introduction, OperatorReport, ReportContent, Request, Response, StandingReply,
};
use crate::types::{Blob, FileId, LogIndex};

/// Asks all at once. Returns the replies in the order of the addresses.
pub(crate) fn ask_all(config: &Config, addresses: &[String]) -> Vec<StandingReply> {
    ask_all_as(config, None, addresses)
}

/// Like [`ask_all`]. A server that asks introduces itself to those of other clusters.
pub(crate) fn ask_all_as(config: &Config, own: Option<&Introduction>, addresses: &[String]) -> Vec<StandingReply> {
    let (sender, results) = crossbeam_channel::bounded(addresses.len());
    for (at, address) in addresses.iter().cloned().enumerate() {
        let (config, own, sender) = (config.clone(), own.cloned(), sender.clone());
        // The threads are not joined, because a lookup has no timeout.
        let _ = std::thread::Builder::new()
            .name("standing".to_owned())
            .spawn(move || sender.send((at, ask(&config, own, &address))));
    }
    drop(sender);
    let mut replies = vec![StandingReply::Unreachable; addresses.len()];
    let deadline = Instant::now() + Duration::from_micros(limits::STANDING_TIMEOUT.0);
    while let Ok((at, reply)) = results.recv_deadline(deadline) {
        replies[at] = reply;
    }
    replies
}

fn connect(config: &Config, address: &str) -> Result<OperatorChannel, ChannelError> {
    let timeout = Duration::from_micros(limits::STANDING_STEP_TIMEOUT.0);
    OperatorChannel::connect(address, &config.name, &config.secrets, timeout)
}

fn ask(config: &Config, own: Option<Introduction>, address: &str) -> StandingReply {
    match connect(config, address).and_then(|mut channel| exchange(&mut channel, own)) {
        Ok(reply) => reply,
        Err(ChannelError::OlderRelease) => StandingReply::OlderRelease,
        Err(ChannelError::Unreachable(_) | ChannelError::Closed(_)) => StandingReply::Unreachable,
        Err(_) => StandingReply::Unauthenticated,
    }
}

fn exchange(channel: &mut OperatorChannel, own: Option<Introduction>) -> Result<StandingReply, ChannelError> {
    channel.send(&Request::Backup { id: 1, request: BackupRequest::Standing })?;
    let Response::Backup { response, .. } = channel.receive()? else { return Ok(StandingReply::OlderRelease) };
    let BackupResponse::Standing(standing) = *response else { return Ok(StandingReply::Unauthenticated) };
    if let Some(own) = own.filter(|own| standing.is_of_other_cluster(own.standing.cluster)) {
        let request = Request::Report { id: 2, report: OperatorReport(ReportContent::Introduction(own)).into() };
        // Release 0.4.0 rejects it, and the next check repeats it.
        let _ = channel.send(&request).and_then(|()| channel.receive());
    }
    Ok(StandingReply::Known(standing.into()))
}

/// Reads what a server of another cluster has. The methods return `None` if the connection fails.
pub(crate) struct OtherServer(OperatorChannel);

impl OtherServer {
    pub fn connect(config: &Config, address: &str) -> Option<OtherServer> {
        connect(config, address).ok().map(OtherServer)
    }

    fn call(&mut self, request: BackupRequest) -> Option<BackupResponse> {
        self.0.send(&Request::Backup { id: 1, request }).ok()?;
        if let Response::Backup { response, .. } = self.0.receive().ok()? { Some(*response) } else { None }
    }

    pub fn log_range(&mut self) -> Option<RangeInclusive<LogIndex>> {
        let BackupResponse::Head { head, first, .. } = self.call(BackupRequest::Head)? else { return None };
        Some(first..=head.index)
    }

    /// Returns an entry as a backup stores it.
    pub fn entry(&mut self, index: LogIndex) -> Option<Blob> {
        let response = self.call(BackupRequest::Entries { from: index, to: index })?;
        if let BackupResponse::Entries(bytes) = response { Some(bytes) } else { None }
    }

    /// Returns the cluster's files with their sizes.
    pub fn files(&mut self) -> Option<BTreeMap<FileId, u64>> {
        let (mut sizes, mut offset) = (BTreeMap::new(), 0);
        loop {
            let BackupResponse::Files { files, total, .. } = self.call(BackupRequest::Files { offset })? else {
                return None;
            };
            offset += files.len() as u64;
            let is_last = files.is_empty() || offset >= total;
            sizes.extend(files.into_iter().filter_map(|(file, content)| Some((file, content?.size))));
            if is_last {
                return Some(sizes);
            }
        }
    }
}
