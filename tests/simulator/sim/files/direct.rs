//! Transfers that the client core never makes: uploads of unknown size, writes of any length, and reads of any range.
//! They change servers at will, on connections of their own. Their operations go through the user's session.

use std::collections::BTreeMap;

use syncnet::client::core::calls::{Input, Ticket};
use syncnet::model::{ErrorCode, FileRequest, FileResponse, KeySecret, Notice, Operation, Outcome, Request, Response};
use syncnet::types::{Blob, ConnId, FileId, RoomId, Span};

use super::source::Source;
use super::{FileStep, PIECE};
use crate::sim::alerts::connection::Connection;
use crate::sim::clients::PendingRequest;
use crate::sim::world::{SimEvent, World};

/// How long a transfer waits for a response before it tries another server.
const RESPONSE_TIMEOUT: Span = Span::from_ms(6_000);
const RETRY_DELAY: Span = Span::from_ms(200);

#[derive(Debug)]
pub struct DirectTransfer {
    client: usize,
    /// Not known for an upload until it is reserved.
    file: Option<FileId>,
    kind: Kind,
    connection: Option<Connection>,
    /// The unanswered requests on the connection by id, with their offsets and lengths.
    pending: BTreeMap<u64, (u64, u64)>,
    /// Identifies the `Connect` event that it waits for.
    generation: u64,
}

#[derive(Clone, Copy, Debug)]
enum Kind {
    /// `offset` is where the next write starts. While it is unknown, the next request is `Finish`.
    Upload { room: RoomId, source: Source, offset: Option<u64> },
    /// Reads from `offset` to `end`, which may be beyond the end of the file. With `must_succeed`, the cluster is healthy.
    Download { offset: u64, end: u64, must_succeed: bool },
}

impl World {
    fn add_direct(&mut self, client: usize, file: Option<FileId>, kind: Kind) -> Ticket {
        let (ticket, pending) = (self.files.ticket(), BTreeMap::new());
        self.files
            .direct
            .insert(ticket, DirectTransfer { client, file, kind, connection: None, pending, generation: 0 });
        ticket
    }

    pub(super) fn start_direct_upload(&mut self, client: usize, room: RoomId) {
        let source = Source::draw(&mut self.files.rng);
        let size = self.files.rng.chance(40).then_some(source.size);
        let ticket = self.add_direct(client, None, Kind::Upload { room, source, offset: None });
        self.submit(client, PendingRequest::File(ticket), Operation::ReserveFile { room, size, dedup: None });
    }

    pub(super) fn start_direct_download(&mut self, client: usize, file: FileId, is_whole: bool) {
        let (size, rng) = (self.files.sources[&file].size, &mut self.files.rng);
        let offset = if is_whole { 0 } else { rng.below(size + 2) };
        let end = if is_whole { size } else { rng.between(offset, size + 10) };
        let ticket = self.add_direct(client, Some(file), Kind::Download { offset, end, must_succeed: is_whole });
        self.reconnect_after(ticket, Span(0));
    }

    /// Lets the first user download every file of the public rooms, each from a random server.
    pub(super) fn download_all_files(&mut self) {
        let is_public = |room| self.oracle.known_rooms.values().any(|known| *known == room);
        let files = self.oracle.files.files.iter().filter(|(_, file)| is_public(file.room)).map(|(id, _)| *id);
        for file in files.collect::<Vec<_>>() {
            self.start_direct_download(0, file, true);
        }
    }

    pub(super) fn abandon_direct_transfers(&mut self, client: usize) {
        let own = self.files.direct.iter().filter(|(_, transfer)| transfer.client == client);
        own.map(|(ticket, _)| *ticket).collect::<Vec<_>>().into_iter().for_each(|ticket| self.end_direct(ticket));
    }

    pub fn end_direct(&mut self, ticket: Ticket) {
        self.disconnect_direct(ticket);
        self.files.direct.remove(&ticket);
    }

    fn disconnect_direct(&mut self, ticket: Ticket) {
        let Some(transfer) = self.files.direct.get_mut(&ticket) else { return };
        transfer.pending.clear();
        transfer.generation += 1;
        // A server does not always learn that its client is gone.
        if let Some(connection) = transfer.connection.take().filter(|_| self.files.rng.chance(80)) {
            connection.close(self);
        }
    }

    fn reconnect_after(&mut self, ticket: Ticket, delay: Span) {
        let Some(transfer) = self.files.direct.get_mut(&ticket) else { return };
        transfer.generation += 1;
        let generation = transfer.generation;
        self.schedule_after(delay, SimEvent::File(FileStep::Connect { ticket, generation }));
    }

    fn fail_over(&mut self, ticket: Ticket, delay: Span) {
        self.disconnect_direct(ticket);
        self.reconnect_after(ticket, delay);
    }

    pub(super) fn connect_direct(&mut self, ticket: Ticket, generation: u64) {
        let Some(transfer) = self.files.direct.get(&ticket).filter(|it| it.generation == generation) else { return };
        let key = KeySecret(self.clients[transfer.client].key);
        let running: Vec<usize> = self.servers.iter().filter(|it| it.process.is_some()).map(|it| it.at).collect();
        let Some(&server) = self.files.rng.pick(&running) else { return self.fail_over(ticket, RETRY_DELAY) };
        self.disconnect_direct(ticket);
        let connection = Connection::open(self, server, key);
        let transfer = self.files.direct.get_mut(&ticket).expect("the transfer");
        transfer.connection = Some(connection);
        if let Kind::Upload { source, offset, .. } = &mut transfer.kind
            && offset.take().is_some()
        {
            self.coverage.increment("failovers during uploads");
            if self.faults_active && !source.has_changed && self.files.rng.chance(30) {
                self.coverage.increment("files changed during their upload");
                source.has_changed = true;
                self.files.sources.extend(transfer.file.map(|file| (file, *source)));
            }
        }
        self.send_direct(ticket);
    }

    /// Sends the next requests.
    fn send_direct(&mut self, ticket: Ticket) {
        let (transfer, rng) = (self.files.direct.get_mut(&ticket).expect("the transfer"), &mut self.files.rng);
        let Some((connection, file)) = transfer.connection.zip(transfer.file) else { return };
        let mut requests = Vec::new();
        match &mut transfer.kind {
            Kind::Upload { source, offset: Some(offset), .. } if *offset < source.size => {
                for _ in 0..rng.between(1, 3) {
                    let length =
                        if rng.chance(40) { PIECE as u64 } else { rng.between(1, source.size.min(PIECE as u64)) };
                    let bytes = Blob::new(&source.bytes(*offset, length as usize));
                    let range = (*offset, bytes.len() as u64);
                    requests.push((range, FileRequest::Write { file, offset: *offset, bytes }));
                    *offset += range.1;
                }
            }
            Kind::Upload { source, .. } => requests.push(((0, 0), FileRequest::Finish { file, size: source.size })),
            &mut Kind::Download { offset, end, .. } => {
                let length = (end - offset) as u32;
                requests.push(((offset, end - offset), FileRequest::Read { file, offset, length }));
                requests.extend(rng.chance(20).then_some(((0, 0), FileRequest::Info { file })));
            }
        }
        transfer.pending.extend((1..).zip(requests.iter().map(|(range, _)| *range)));
        for (id, (_, request)) in (1..).zip(requests) {
            connection.send(self, Request::File { id, request });
        }
        self.reconnect_after(ticket, RESPONSE_TIMEOUT);
    }

    fn direct_on(&self, conn: ConnId) -> Option<Ticket> {
        let is_on = |transfer: &DirectTransfer| transfer.connection.is_some_and(|connection| connection.id == conn);
        self.files.direct.iter().find(|(_, transfer)| is_on(transfer)).map(|(ticket, _)| *ticket)
    }

    /// Sends a server's response on its way, if it belongs to a direct transfer.
    pub fn route_file_response(&mut self, conn: ConnId, response: &Response) {
        self.files.has_awaited_upgrade |= matches!(response, Response::Refused { code: ErrorCode::NotYet, .. });
        if matches!(response, Response::File { .. } | Response::Refused { .. }) && self.direct_on(conn).is_some() {
            let response = Box::new(response.clone());
            self.schedule_after(Span(self.plan.client.high), SimEvent::File(FileStep::Response { conn, response }));
        }
    }

    pub(super) fn on_direct_response(&mut self, conn: ConnId, response: Response) -> Result<(), String> {
        let Some(ticket) = self.direct_on(conn) else { return Ok(()) };
        let length_max = if self.is_output_congested() { 16 << 10 } else { u64::MAX };
        let transfer = self.files.direct.get_mut(&ticket).expect("the transfer");
        let (client, file) = (transfer.client, transfer.file.expect("a file"));
        let (id, response) = match response {
            Response::File { id, response } => (id, *response),
            Response::Refused { code, .. } => return self.on_direct_rejection(ticket, code),
            _ => return Ok(()),
        };
        let (start, length) = transfer.pending.remove(&id).ok_or(format!("request {id} has a second response"))?;
        let is_last = transfer.pending.is_empty();
        match (response, &mut transfer.kind) {
            (FileResponse::Written { offset }, Kind::Upload { .. }) if offset == start + length => {}
            (FileResponse::Expected { offset: expected }, Kind::Upload { offset, source, .. })
                if expected < source.size =>
            {
                self.coverage.add("uploads resumed in the middle", u64::from(offset.is_none() && expected > 0));
                *offset = Some(expected);
            }
            (FileResponse::Replicating { .. }, Kind::Upload { .. }) => self.coverage.increment("waits for a majority"),
            (FileResponse::Stored(mut attachment), &mut Kind::Upload { room, .. }) => {
                self.check_majority(file, "when its client is told that it is stored");
                attachment.name = "direct.bin".to_string();
                let notice = Notice { text: format!("file {}", ticket.0).into(), ..Notice::default() }.into();
                let post = Operation::PostFile { room, notice, attachment: attachment.into(), dedup: None };
                self.disconnect_direct(ticket);
                self.submit_now(client, PendingRequest::File(ticket), post);
                return Ok(());
            }
            (FileResponse::Info(attachment), Kind::Download { .. }) => self.check_description(file, &attachment)?,
            (FileResponse::Data { offset: from, bytes }, Kind::Download { offset, end, .. }) if from == start => {
                let (size, piece) = (self.files.sources[&file].size, PIECE as u64);
                let expected = length.min(size.saturating_sub(start)).min(piece - start % piece);
                self.coverage.add("reads shortened", u64::from(expected > length_max));
                let expected = expected.min(length_max);
                ensure!(bytes.len() as u64 == expected, "a read returned {} bytes instead of {expected}", bytes.len());
                *offset += expected;
                let is_done = *offset >= size.min(*end);
                self.check_download(file, start, &bytes)?;
                if is_done {
                    self.end_direct(ticket);
                    return Ok(());
                }
            }
            (response, kind) => return Err(format!("{response:?} is no response to {start}+{length} of {kind:?}")),
        }
        if is_last {
            self.continue_direct(ticket, client, file);
        }
        Ok(())
    }

    fn continue_direct(&mut self, ticket: Ticket, client: usize, file: FileId) {
        let is_upload = matches!(self.files.direct[&ticket].kind, Kind::Upload { .. });
        match self.files.rng.below(if self.faults_active { 100 } else { 1 }) {
            1..4 => self.end_direct(ticket),
            4..7 if is_upload => {
                self.end_direct(ticket);
                self.submit_now(client, PendingRequest::Other, Operation::CancelFile { file });
            }
            7..25 => {
                // The last request may or may not arrive, and its response is lost.
                self.send_direct(ticket);
                let delay = Span(self.files.rng.below(20_000));
                self.fail_over(ticket, delay);
            }
            _ => self.send_direct(ticket),
        }
    }

    fn on_direct_rejection(&mut self, ticket: Ticket, code: ErrorCode) -> Result<(), String> {
        let DirectTransfer { file, kind, .. } = self.files.direct[&ticket];
        if code == ErrorCode::Busy {
            self.fail_over(ticket, RETRY_DELAY);
            return Ok(());
        }
        self.end_direct(ticket);
        match kind {
            Kind::Upload { source, .. } => self.check_upload_rejection(source, file, code),
            Kind::Download { must_succeed, .. } => {
                let file = file.expect("a file");
                let is_listed = self.oracle.files.files.contains_key(&file);
                ensure!(
                    !(must_succeed && is_listed) || self.may_be_locked_out(code),
                    "a healthy server cannot serve file {file}: {code:?}"
                );
                self.check_download_rejection(file, code)
            }
        }
    }

    fn submit_now(&mut self, client: usize, pending: PendingRequest, operation: Operation<'static>) {
        self.submit(client, pending, operation);
        if !self.hung.contains(&client) {
            self.step_client(client, Input::Timer);
        }
    }

    /// Handles the outcome of a direct upload's reservation or message.
    pub fn on_direct_outcome(&mut self, ticket: Ticket, outcome: &Outcome) -> Result<(), String> {
        let Some(transfer) = self.files.direct.get_mut(&ticket) else { return Ok(()) };
        let (Kind::Upload { source, .. }, file) = (transfer.kind, transfer.file) else { return Ok(()) };
        match *outcome {
            Outcome::Reserved { file, .. } => {
                transfer.file = Some(file);
                self.files.sources.insert(file, source);
                self.reconnect_after(ticket, Span(0));
            }
            Outcome::Refused(ErrorCode::FileNotStored) => self.reconnect_after(ticket, RETRY_DELAY),
            // At the first release's level, the log has this code in place of `NotYet`.
            Outcome::Refused(ErrorCode::Malformed) if file.is_none() && self.files.has_awaited_upgrade => {
                self.end_direct(ticket);
            }
            Outcome::Refused(code) => {
                self.end_direct(ticket);
                return self.check_upload_rejection(source, file, code);
            }
            _ => {
                self.end_direct(ticket);
                return self.check_acknowledgment(ticket, file.unwrap_or_default(), outcome);
            }
        }
        Ok(())
    }
}
