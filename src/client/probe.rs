//! Short blocking queries that find out which cluster is at an address.

use std::io::{ErrorKind, Read, Write};
use std::time::{Duration, Instant};

use super::key::Key;
use super::resolver;
use super::tcp::{TimedStream, Timeouts};
use crate::limits;
use crate::model::{AccountRequest, KeySecret, Request, Response};
use crate::protocol::native::{ResponseFrame, decode_response, encode_request};
use crate::protocol::wire::frame::{Split, split};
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

struct Probe {
    stream: MaybeTlsStream<TimedStream>,
    input: Vec<u8>,
    version: u16,
}

impl Probe {
    fn connect(address: &str, trust: &TlsConnector) -> Option<Probe> {
        let timeouts = Timeouts::adaptive(TIMEOUT);
        let answer = resolver::resolve(address, trust, timeouts.connect).ok()?;
        let socket = TimedStream::connect(&answer.addresses, timeouts).ok()?;
        let mut probe = Probe { stream: trust.connect(socket, address).ok()?, input: Vec::new(), version: 1 };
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
        let mut frame = Vec::new();
        encode_request(request, &mut frame);
        self.stream.write_all(&frame).ok()?;
        loop {
            match split(&self.input, limits::CLIENT_FRAME_BYTES_MAX) {
                Split::Incomplete => self.read()?,
                Split::TooLong(_) => return None,
                Split::Complete { body, consumed } => {
                    let frame = decode_response(self.version, body).ok()?;
                    self.input.drain(..consumed);
                    if let ResponseFrame::Welcome(version, _) = frame {
                        self.version = version;
                    }
                    let response = frame.into_response();
                    if response.as_ref().is_some_and(|it| is_expected(it) || matches!(it, Response::Refused { .. })) {
                        return response;
                    }
                }
            }
        }
    }

    fn read(&mut self) -> Option<()> {
        let mut chunk = [0; 4096];
        match self.stream.read(&mut chunk) {
            Ok(count) => (count > 0).then(|| self.input.extend_from_slice(&chunk[..count])),
            Err(error) => (error.kind() == ErrorKind::Interrupted).then_some(()),
        }
    }
}
