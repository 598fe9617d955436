//! Asks servers, of whichever cluster, for their standing. The operator channel proves that each response is fresh, and that it
//! comes from a holder of the secret at the address that was dialed.

use std::time::{Duration, Instant};

use super::operator_channel::{ChannelError, OperatorChannel};
use crate::config::Config;
use crate::limits;
use crate::model::{BackupRequest, BackupResponse, Request, Response, StandingReply};

/// Asks all at once. Returns the replies in the order of the addresses.
pub(crate) fn ask_all(config: &Config, addresses: &[String]) -> Vec<StandingReply> {
    let (sender, results) = crossbeam_channel::bounded(addresses.len());
    for (at, address) in addresses.iter().cloned().enumerate() {
        let (config, sender) = (config.clone(), sender.clone());
        // The threads are not joined, because a lookup has no timeout.
        let _ = std::thread::Builder::new()
            .name("standing".to_owned())
            .spawn(move || sender.send((at, ask(&config, &address))));
    }
    drop(sender);
    let mut replies = vec![StandingReply::Unreachable; addresses.len()];
    let deadline = Instant::now() + Duration::from_micros(limits::STANDING_TIMEOUT.0);
    while let Ok((at, reply)) = results.recv_deadline(deadline) {
        replies[at] = reply;
    }
    replies
}

fn ask(config: &Config, address: &str) -> StandingReply {
    let timeout = Duration::from_micros(limits::STANDING_STEP_TIMEOUT.0);
    let response = OperatorChannel::connect(address, &config.name, &config.secrets, timeout).and_then(|mut channel| {
        channel.send(&Request::Backup { id: 1, request: BackupRequest::Standing })?;
        channel.receive()
    });
    match response {
        Ok(Response::Backup { response, .. }) => match *response {
            BackupResponse::Standing(standing) => StandingReply::Known(standing.into()),
            _ => StandingReply::Unauthenticated,
        },
        Ok(_) | Err(ChannelError::OlderRelease) => StandingReply::OlderRelease,
        Err(error) if error.is_permanent() => StandingReply::Unauthenticated,
        Err(_) => StandingReply::Unreachable,
    }
}
