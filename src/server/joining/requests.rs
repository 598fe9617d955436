//! The requests of a joining server. They block, so they run on their own threads.

use std::collections::BTreeMap;
use std::thread;
use std::time::Duration;

use crossbeam_channel::{Receiver, bounded};

use crate::client::members::{self, JoinError};
use crate::client::operator_channel::{ChannelError, OperatorChannel};
use crate::config::{Config, JoinOptions, Secret, ServerConfig};
use crate::limits;
use crate::model::{AuthMode, MemberChange, Request, Response};
use crate::server::ServerError;
use crate::storage::maintenance::last_membership::LastMembership;

pub(super) enum JoinProgress {
    /// Every address has failed once more, the last one for this reason.
    Retrying(String),
    Joined(LastMembership),
    Rejected(String),
}

/// The members to contact.
#[derive(Clone)]
pub(super) struct Contacts {
    cluster: String,
    secrets: Vec<Secret>,
    addresses: Vec<String>,
}

impl Contacts {
    /// Leaves out this server's own address, so that all servers can be given the same list.
    pub fn new(config: &Config, own: &ServerConfig, join: &JoinOptions) -> Contacts {
        let own = [own.address(own.client_port), own.public_client_address()];
        let is_other = |address: &&String| !own.iter().any(|own| own.eq_ignore_ascii_case(address));
        let addresses = join.addresses.iter().filter(is_other).cloned().collect();
        Contacts { cluster: config.name.clone(), secrets: config.secrets.clone(), addresses }
    }

    fn connect(&self, address: &str) -> Result<OperatorChannel, ChannelError> {
        let timeout = Duration::from_micros(limits::JOIN_CONNECT_TIMEOUT.0);
        let mut channel = OperatorChannel::connect(address, &self.cluster, &self.secrets, timeout)?;
        channel.set_timeout(Duration::from_micros(limits::JOIN_RESPONSE_TIMEOUT.0));
        Ok(channel)
    }

    /// Starts requesting the join. The attempts end with a result, or when the receiver is dropped.
    pub fn spawn_join(
        self,
        change: MemberChange,
        notify: impl Fn() + Send + 'static,
    ) -> Result<Receiver<JoinProgress>, ServerError> {
        let (progress, receiver) = bounded(1);
        spawn(move || {
            let report = |result| progress.send(result).map(|()| notify()).is_ok();
            report(self.join(&change, report));
        })?;
        Ok(receiver)
    }

    fn join(mut self, change: &MemberChange, report: impl Fn(JoinProgress) -> bool) -> JoinProgress {
        let mut rejection = "cannot join: --join has only this server's own address; specify a member's".to_owned();
        let mut logged = BTreeMap::new();
        loop {
            let mut last_failure = String::new();
            for address in self.addresses.clone() {
                let failure = |cause: &dyn std::fmt::Display| {
                    format!("cannot join through {address}: {cause}").replace(char::is_control, " ")
                };
                let text = match self.connect(&address).map(|mut channel| join(&mut channel, change)) {
                    Ok(Ok(joined)) => return JoinProgress::Joined(joined),
                    Ok(Err(JoinError::Rejected(reason))) => return JoinProgress::Rejected(failure(&reason)),
                    // Another address may still lead to the cluster.
                    Err(error) if error.is_permanent() => {
                        self.addresses.retain(|other| *other != address);
                        rejection = failure(&error);
                        rejection.clone()
                    }
                    Ok(Err(error)) => failure(&error) + "; retrying",
                    Err(error) => failure(&error) + "; retrying",
                };
                if !self.addresses.is_empty() && logged.insert(address, text.clone()).as_ref() != Some(&text) {
                    log::warn!("{text}");
                    let _ = sd_notify::notify(&[sd_notify::NotifyState::Status(&text)]);
                }
                last_failure = text;
            }
            if self.addresses.is_empty() || !report(JoinProgress::Retrying(last_failure)) {
                return JoinProgress::Rejected(rejection);
            }
            thread::sleep(Duration::from_micros(limits::JOIN_ROUND_DELAY.0));
        }
    }

    /// Asks all addresses for the membership, and returns the first response that arrives in time.
    pub fn query(&self) -> Result<Option<(String, LastMembership)>, ServerError> {
        let (results, receiver) = bounded(self.addresses.len());
        for address in self.addresses.clone() {
            let (contacts, results) = (self.clone(), results.clone());
            spawn(move || {
                if let Some(last) = contacts.connect(&address).ok().and_then(|mut channel| query(&mut channel)) {
                    let _ = results.send((address, last));
                }
            })?;
        }
        drop(results);
        Ok(receiver.recv_timeout(Duration::from_micros(limits::REJOIN_QUERY_TIMEOUT.0)).ok())
    }
}

fn join(channel: &mut OperatorChannel, change: &MemberChange) -> Result<LastMembership, JoinError> {
    let (index, membership) = members::join(channel, change.clone())?;
    Ok(LastMembership { index, membership, auth: auth_of(channel) })
}

fn query(channel: &mut OperatorChannel) -> Option<LastMembership> {
    channel.send(&Request::Members { id: 1 }).ok()?;
    let Response::Members { list, .. } = channel.receive().ok()? else { return None };
    Some(LastMembership { index: list.index, membership: list.membership, auth: auth_of(channel) })
}

fn auth_of(channel: &OperatorChannel) -> AuthMode {
    match channel.welcome() {
        Some(Response::Welcome { auth: Some(auth), .. }) => *auth,
        _ => AuthMode::Closed,
    }
}

fn spawn(work: impl FnOnce() + Send + 'static) -> Result<(), ServerError> {
    let thread = thread::Builder::new().name("join".to_owned()).spawn(work);
    thread.map(drop).map_err(|error| ServerError::Failed(format!("cannot spawn thread: {error}")))
}
