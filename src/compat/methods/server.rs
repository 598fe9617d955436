//! Backward-compatible aliases for renamed methods, associated constants and unit variants in `server`.

use std::io;
use std::net::{IpAddr, SocketAddr};

use crate::config::{Secret, TlsConfig};
use crate::metrics::MetricsPage;
use crate::model::Response;
use crate::node::{HashResult, Node};
use crate::protocol::DecodeResult;
use crate::protocol::wire::encryption::{LinkCipher, NoiseOffers};
use crate::server::buffer::Buffer;
use crate::server::clients::connection::{Connection, ReadStatus};
use crate::server::clients::stream::DetectingStream;
use crate::server::clients::{Clients, LocalRequest};
use crate::server::listener::ConnectionCounter;
use crate::server::peers::Peers;
use crate::server::peers::datagrams::HeartbeatSocket;
use crate::server::peers::handshake::{EstablishedLink, HandshakeParams, HandshakeRejection, PeerHandshake};
use crate::server::peers::link::PeerLink;
use crate::server::workers::certificates::Certificates;
use crate::server::workers::hashing::HashWorker;
use crate::server::workers::secrets::{ReloadedSecrets, SecretReloader};
use crate::server::workers::storage::{StorageResult, StorageWorkers};
use crate::server::{ConnIdAllocator, LoopContext, ServerError, TimerKey};
use crate::storage::maintenance::MaintenanceJob;
use crate::types::{AppendId, Boot, ConnId, DirectoryId, Now, ServerId, Tick};

#[doc(hidden)]
impl ConnIdAllocator {
    pub fn fresh(&mut self) -> ConnId {
        self.allocate()
    }
}

#[doc(hidden)]
impl ServerError {
    pub fn of_disk(message: String) -> ServerError {
        Self::from_storage(message)
    }
}

#[doc(hidden)]
impl TimerKey {
    pub const Pace: Self = Self::RateLimit;

    pub const Pulse: Self = Self::Keepalive;

    pub const Leave: Self = Self::AbandonClients;
}

#[doc(hidden)]
impl Buffer {
    pub fn keeping(retained: u32) -> Buffer {
        Self::retaining(retained)
    }

    pub fn end(&mut self) -> &mut Vec<u8> {
        self.append_target()
    }
}

#[doc(hidden)]
impl Clients {
    pub fn go_on(&mut self) {
        self.resume_throttled()
    }

    pub fn show(&mut self, id: ConnId, metrics: &str) {
        self.send_metrics(id, metrics)
    }

    pub fn by_door(&self) -> [(&'static str, usize); 2] {
        self.count_by_protocol()
    }

    pub fn fullness(&self) -> [(&'static str, f64); 3] {
        self.utilization()
    }

    pub fn pulse(&mut self, now: Now) {
        self.keepalive(now)
    }

    pub fn closing(&mut self, id: ConnId, context: &mut LoopContext<'_>) {
        self.close_after_flush(id, context)
    }

    pub fn gone(&mut self, id: ConnId, node: &mut Node, context: &mut LoopContext<'_>) {
        self.remove(id, node, context)
    }
}

#[doc(hidden)]
impl LocalRequest {
    pub const Figures: Self = Self::Metrics;
}

#[doc(hidden)]
impl ReadStatus {
    pub const End: Self = Self::Closed;
}

#[doc(hidden)]
impl ConnectionCounter {
    pub fn enter(&mut self, address: IpAddr) -> Result<(), String> {
        self.acquire(address)
    }

    pub fn fullness(&self) -> f64 {
        self.utilization()
    }

    pub fn leave(&mut self, address: IpAddr) {
        self.release(address)
    }
}

#[doc(hidden)]
impl Peers {
    pub fn renew(&mut self, secrets: Vec<Secret>) {
        self.set_secrets(secrets)
    }

    pub fn locate(&mut self, server: ServerId, addresses: Vec<SocketAddr>) {
        self.set_addresses(server, addresses)
    }

    pub fn seen(&mut self, server: ServerId, context: &mut LoopContext<'_>) {
        self.on_datagram(server, context)
    }

    pub fn shake_timeout(&mut self, id: ConnId, context: &mut LoopContext<'_>) {
        self.handshake_timeout(id, context)
    }

    pub fn check_silence(&mut self, id: ConnId, context: &mut LoopContext<'_>) {
        self.check_idle(id, context)
    }
}

#[doc(hidden)]
impl HeartbeatSocket {
    pub fn locate(&mut self, server: ServerId, addresses: &[SocketAddr]) {
        self.set_address(server, addresses)
    }

    pub fn renew(&mut self, secrets: Vec<Secret>) {
        self.set_secrets(secrets)
    }

    pub fn introduce(&mut self, server: ServerId, directory: DirectoryId, boot: Boot) {
        self.confirm_boot(server, directory, boot)
    }
}

#[doc(hidden)]
impl LinkCipher {
    pub fn seal(&mut self, bytes: &[u8], out: &mut Vec<u8>) -> Option<usize> {
        self.encrypt(bytes, out)
    }

    pub fn open(&mut self, bytes: &[u8], out: &mut Vec<u8>) -> Result<(), String> {
        self.decrypt(bytes, out)
    }
}

#[doc(hidden)]
impl NoiseOffers {
    pub fn make(secrets: &[Secret], hellos: &[u8]) -> (NoiseOffers, Vec<Vec<u8>>) {
        Self::create(secrets, hellos)
    }

    pub fn take_answer(self, response: &[u8]) -> Option<LinkCipher> {
        self.finish(response)
    }
}

#[doc(hidden)]
impl PeerHandshake {
    pub fn call(identity: &HandshakeParams<'_>, dialed: ServerId, nonce: [u8; 16], out: &mut Vec<u8>) -> PeerHandshake {
        Self::initiate(identity, dialed, nonce, out)
    }

    pub fn answer(nonce: [u8; 16]) -> PeerHandshake {
        Self::respond(nonce)
    }

    pub fn take(
        &mut self,
        identity: &HandshakeParams<'_>,
        body: &[u8],
        out: &mut Vec<u8>,
    ) -> Result<Option<EstablishedLink>, HandshakeRejection> {
        self.receive(identity, body, out)
    }
}

#[doc(hidden)]
impl PeerLink {
    pub fn dialled(&self) -> Option<ServerId> {
        self.dialed()
    }

    pub fn seal(&mut self, cipher: LinkCipher) -> Result<(), String> {
        self.enable_encryption(cipher)
    }

    pub fn take(&mut self, bytes: &[u8]) -> Result<(), String> {
        self.receive(bytes)
    }
}

#[doc(hidden)]
impl Certificates {
    pub fn load(config: &TlsConfig) -> Result<Certificates, ServerError> {
        Self::load_for(config, Vec::new())
    }

    pub fn look(&self) {
        self.request_reload()
    }
}

#[doc(hidden)]
impl HashWorker {
    pub fn take(&self) -> Option<(u64, HashResult)> {
        self.next_result()
    }
}

#[doc(hidden)]
impl SecretReloader {
    pub fn look(&self) {
        self.request_reload()
    }

    pub fn take(&self) -> Option<ReloadedSecrets> {
        self.next_result()
    }
}

#[doc(hidden)]
impl StorageWorkers {
    pub fn keep(&mut self, job: MaintenanceJob) {
        self.maintain(job)
    }

    pub fn push(&mut self) {
        self.submit_queued()
    }

    pub fn wanted(&self) -> AppendId {
        self.last_sync_requested()
    }

    pub fn answer(&mut self, now: Tick) -> Option<StorageResult> {
        self.next_result(now)
    }

    pub fn figures(&self, page: &mut MetricsPage) {
        self.write_metrics(page)
    }
}

#[doc(hidden)]
impl<S: io::Read + io::Write> Connection<S> {
    pub fn answer(&mut self, response: &Response) {
        self.queue_response(response)
    }

    pub fn show(&mut self, metrics: &str) {
        self.queue_metrics(metrics)
    }

    pub fn bar(&mut self) {
        self.queue_tls_required()
    }

    pub fn hear(&mut self, now: Now) -> DecodeResult<'_> {
        self.parse_next(now)
    }

    pub fn pulse(&mut self, now: Now) {
        self.keepalive(now)
    }

    pub fn waiting(&self) -> usize {
        self.queued_bytes()
    }
}

#[doc(hidden)]
impl<S> DetectingStream<S> {
    pub fn is_shaking(&self) -> bool {
        self.is_handshaking()
    }

    pub fn holds(&self) -> bool {
        self.has_buffered_output()
    }
}
