//! Short blocking queries that find out which cluster is at an address.

use std::time::{Duration, Instant};

use super::blocking::BlockingConnection;
use super::key::Key;
use super::resolver;
use super::tcp::{TimedStream, Timeouts};
use crate::limits;
use crate::model::{AccountRequest, KeySecret, Request, Response};
use crate::tls::stream::MaybeTlsStream;
use crate::tls::trust::TlsConnector;
use crate::types::ClusterId;

const TIMEOUT: Duration = Duration::from_micros(limits::CLIENT_PROBE_TIMEOUT.0);

/// Returns the id of the cluster at each address whose server passes verification in time, or 0 if it reports none. Sends
/// no credential.
pub(crate) fn cluster_ids(addresses: &[String], trust: &TlsConnector) -> Vec<(String, ClusterId)> {
    probe_all(addresses, trust, Probe::cluster_id)
}

/// Returns the addresses at which a key is logged in. Only servers that report the same cluster id get the key.
pub(super) fn accepting(addresses: &[String], trust: &TlsConnector, id: ClusterId, key: Key) -> Vec<String> {
    let accepted = probe_all(addresses, trust, move |probe| {
        probe.cluster_id().filter(|reported| *reported == id)?;
        probe.ask(&Request::Identify { key: KeySecret(key) }, |it| matches!(it, Response::Welcome { .. }))?;
        let whoami = Request::Account { id: 1, once: 0, ask: AccountRequest::Whoami.into() };
        let is_account = |response: &Response| matches!(response, Response::Account { .. });
        probe.ask(&whoami, is_account).filter(is_account)
    });
    accepted.into_iter().map(|(address, _)| address).collect()
}

fn probe_all<T: Send + 'static>(
    addresses: &[String],
    trust: &TlsConnector,
    query: impl Fn(&mut Probe) -> Option<T> + Copy + Send + 'static,
) -> Vec<(String, T)> {
    let (sender, results) = crossbeam_channel::bounded(addresses.len());
    let start = Instant::now();
    for address in addresses {
        let (address, trust, sender) = (address.clone(), trust.clone(), sender.clone());
        // The threads are not joined, because each address of a name has its own timeout.
        let _ = std::thread::Builder::new().name("syncnet-probe".to_string()).spawn(move || {
            let result = query(&mut Probe::connect(&address, &trust)?)?;
            sender.send((address, result)).ok()
        });
    }
    drop(sender);
    let first = results.recv().ok();
    // The first result shows how slow the link is.
    let deadline = start + TIMEOUT.max(2 * start.elapsed());
    first.into_iter().chain(std::iter::from_fn(|| results.recv_deadline(deadline).ok())).collect()
}

struct Probe(BlockingConnection<MaybeTlsStream<TimedStream>>);

impl Probe {
    fn connect(address: &str, trust: &TlsConnector) -> Option<Probe> {
        let timeouts = Timeouts::adaptive(TIMEOUT);
        let answer = resolver::resolve(address, trust, timeouts.connect).ok()?;
        let socket = TimedStream::connect(&answer.addresses, timeouts).ok()?;
        let mut probe = Probe(BlockingConnection::new(trust.connect(socket, address).ok()?));
        let hello = Request::Hello { agent: format!("syncnet probe {}", env!("CARGO_PKG_VERSION")) };
        probe.ask(&hello, |it| matches!(it, Response::Welcome { .. }))?;
        if trust.is_tls() {
            resolver::confirm(&answer, &[]);
        }
        Some(probe)
    }

    fn cluster_id(&mut self) -> Option<ClusterId> {
        match self.ask(&Request::WatchCluster, |it| matches!(it, Response::Cluster(_)))? {
            Response::Cluster(info) => Some(info.id),
            _ => Some(ClusterId(0)),
        }
    }

    /// Returns the expected response, or a rejection.
    fn ask(&mut self, request: &Request, is_expected: impl Fn(&Response) -> bool) -> Option<Response> {
        self.0.send([request]).ok()?;
        loop {
            let response = self.0.receive().ok()?.into_response();
            if response.as_ref().is_some_and(|it| is_expected(it) || matches!(it, Response::Refused { .. })) {
                return response;
            }
        }
    }
}
