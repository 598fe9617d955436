//! Tests uploads and downloads against scripted servers.

use super::super::files::{FileCall, FileEvent, TransferError, Upload};
use super::continuity::cluster_info;
use super::*;
use crate::model::{Attachment, FileMessage, FileResponse, Notice};
use crate::types::{Blob, FileId};

const TICKET: Ticket = Ticket(1);
const FILE: FileId = FileId(40);
const SIZE: u64 = 4 << 20;
const TIMEOUT: Span = Span::from_ms(10_000);

fn upload() -> Call {
    Call::File(FileCall::Upload { ticket: TICKET, upload: Upload::new(ROOM, "a".into(), SIZE), timeout: Some(TIMEOUT) })
}

fn attachment() -> Attachment {
    Attachment { id: FILE, name: "a".into(), size: SIZE, ..Attachment::default() }
}

/// Returns a numeric field of a request.
fn field(request: &str, name: &str) -> u64 {
    let (_, rest) = request.split_once(&format!(" {name}: ")).unwrap_or_else(|| panic!("no {name} in {request}"));
    rest.split([',', ' ']).next().unwrap().parse().unwrap()
}

impl ClientFixture {
    /// Returns a client whose reservation is in flight.
    fn reserving() -> ClientFixture {
        let mut client = ClientFixture::new(&["a:1", "b:1"]);
        client.call(upload());
        assert!(client.attach(1)[0].starts_with("ReserveFile"));
        client
    }

    fn attach(&mut self, cluster: u64) -> Vec<String> {
        self.handshake();
        let requests = self.opened();
        assert!(requests.iter().all(|request| !request.contains("File")), "the server may be too old: {requests:?}");
        self.receive(cluster_info(cluster, 1, &["a:1", "b:1"]))
    }

    fn outcome(&mut self, seq: u64, outcome: Outcome) -> Vec<String> {
        self.receive(Response::Acks(vec![Ack { seq: ClientSeq(seq), outcome }]))
    }

    fn reserved(&mut self) -> Vec<String> {
        self.outcome(1, Outcome::Reserved { file: FILE, size_max: SIZE })
    }

    /// Responds to a request, and supplies the bytes that the upload then needs.
    fn respond(&mut self, request: &str, response: FileResponse) -> Vec<String> {
        let known = self.events.len();
        let mut requests = self.receive(Response::File { id: field(request, "id"), response: response.into() });
        let events = self.events[known..].to_vec();
        for event in events {
            if let Event::File(FileEvent::BytesNeeded { ticket, offset, length }) = event {
                let bytes = Blob::new(&vec![0; length]);
                requests.extend(self.call(Call::File(FileCall::Bytes { ticket, offset, bytes })));
            }
        }
        requests
    }

    fn reject(&mut self, request: &str, code: ErrorCode) -> Vec<String> {
        self.receive(Response::Refused { id: field(request, "id"), code, text: "because".into() })
    }

    fn failure(&self) -> Option<&TransferError> {
        self.events.iter().find_map(|event| match event {
            Event::File(FileEvent::Failed { error, .. }) => Some(error),
            _ => None,
        })
    }
}

#[test]
fn a_slow_upload_neither_times_out_nor_changes_the_server() {
    let mut client = ClientFixture::reserving();
    let finish = client.reserved().remove(0);
    let mut writes = VecDeque::from(client.respond(&finish, FileResponse::Expected { offset: 0 }));
    while let Some(write) = writes.pop_front_if(|request| request.contains("Write")) {
        let length = field(&write, "bytes");
        client.now = client.now.after(Span(length * 1_000_000 / limits::CLIENT_LINK_BYTES_PER_S));
        assert!(client.core.deadline() > Some(client.now), "{write} looks like a dead server");
        writes.extend(client.respond(&write, FileResponse::Written { offset: field(&write, "offset") + length }));
    }
    assert!(client.respond(&writes[0], FileResponse::Stored(attachment()))[0].starts_with("PostFile"));
    assert!(client.outcome(2, Outcome::Refused(ErrorCode::FileNotStored))[0].contains("Finish"));
    assert_eq!((client.failure(), client.done()), (None, vec![]));
}

#[test]
fn a_full_disk_is_reported_after_every_server_was_tried() {
    let mut client = ClientFixture::reserving();
    let mut finish = client.reserved().remove(0);
    for _ in 1..2 * limits::CLIENT_FILE_ROUNDS {
        assert_eq!(client.reject(&finish, ErrorCode::FileDiskFull)[0], "disconnect");
        client.now = client.now.after(limits::CLIENT_BUSY_RETRY_DELAY);
        client.step(Input::Timer);
        finish = client.attach(1).remove(0);
    }
    assert!(client.reject(&finish, ErrorCode::FileDiskFull)[0].starts_with("CancelFile"));
    assert_eq!(
        client.failure(),
        Some(&TransferError::Rejected { code: ErrorCode::FileDiskFull, text: "because".into() })
    );
}

#[test]
fn a_cancelled_reservation_is_freed_once_it_is_known() {
    let mut client = ClientFixture::reserving();
    client.call(Call::File(FileCall::Cancel { ticket: TICKET }));
    assert!(client.reserved()[0].starts_with("CancelFile"));
    client.outcome(2, Outcome::Done);
    assert_eq!((client.failure(), client.done()), (Some(&TransferError::Cancelled), vec![]));
}

#[test]
fn a_released_server_is_sent_nothing_that_it_cannot_decode() {
    let mut client = ClientFixture::new(&["a:1"]);
    client.call(upload());
    assert_eq!(client.handshake(), ["WatchCluster", "open"]);
    assert!(client.receive(Response::Refused { id: 0, code: ErrorCode::Malformed, text: String::new() }).is_empty());
    assert!(client.opened().is_empty());
    assert!(matches!(client.failure(), Some(TransferError::Rejected { code: ErrorCode::NotYet, .. })));
}

#[test]
fn an_upload_does_not_continue_in_a_restored_cluster() {
    let mut client = ClientFixture::reserving();
    client.reserved();
    client.step(Input::Lost("gone".into()));
    client.attach(2);
    assert_eq!(client.failure(), Some(&ErrorCode::HistoryChanged.into()));
    assert!(client.attach(2).is_empty(), "the file's id is void");
}

#[test]
fn a_download_waits_for_its_consumer_and_continues_at_its_offset() {
    let mut client = ClientFixture::new(&["a:1", "b:1"]);
    client.call(Call::File(FileCall::Download { ticket: TICKET, file: FILE, timeout: None }));
    client.handshake();
    let info = client.receive(cluster_info(1, 1, &["a:1", "b:1"])).remove(0);
    let mut reads = VecDeque::from(client.respond(&info, FileResponse::Info(attachment())));
    let bytes = Blob::new(&vec![0; limits::FILE_PIECE_BYTES as usize]);
    while let Some(read) = reads.pop_front() {
        reads
            .extend(client.respond(&read, FileResponse::Data { offset: field(&read, "offset"), bytes: bytes.clone() }));
    }
    let read = client.call(Call::File(FileCall::Consumed { ticket: TICKET })).remove(0);
    let offset = limits::CLIENT_FILE_PIECES_MAX as u64 * limits::FILE_PIECE_BYTES;
    assert_eq!(client.respond(&read, FileResponse::Data { offset: 0, bytes }), ["disconnect", "connect b:1"]);
    client.handshake();
    client.receive(cluster_info(1, 1, &["a:1", "b:1"]));
    assert_eq!([field(&read, "offset"), field(&client.wake()[0], "offset")], [offset; 2]);
}

#[test]
fn a_download_delivers_every_byte_once_however_short_the_responses_are() {
    let content: Vec<u8> = (0..SIZE).map(|offset| (offset % 251) as u8).collect();
    for seed in 0..5 {
        let (mut client, mut rng) = (ClientFixture::new(&["a:1"]), crate::util::rng::Rng::new(seed));
        client.call(Call::File(FileCall::Download { ticket: TICKET, file: FILE, timeout: None }));
        client.handshake();
        let info = client.receive(cluster_info(1, 1, &["a:1"])).remove(0);
        let (mut reads, mut saved) = (VecDeque::from(client.respond(&info, FileResponse::Info(attachment()))), vec![]);
        while let Some(read) = reads.pop_front() {
            let (offset, length) = (field(&read, "offset"), field(&read, "length"));
            assert!(offset % limits::FILE_PIECE_BYTES + length <= limits::FILE_PIECE_BYTES, "{read}");
            let length = if rng.chance(50) { length } else { rng.between(1, length) };
            let bytes = Blob::new(&content[offset as usize..][..length as usize]);
            client.events.clear();
            reads.extend(client.respond(&read, FileResponse::Data { offset, bytes }));
            for event in client.events.clone() {
                if let Event::File(FileEvent::Data { bytes, .. }) = event {
                    saved.extend_from_slice(&bytes);
                    reads.extend(client.call(Call::File(FileCall::Consumed { ticket: TICKET })));
                }
            }
        }
        assert!(saved == content, "seed {seed}");
        assert!(client.events.contains(&Event::File(FileEvent::Downloaded { ticket: TICKET })));
    }
}

#[test]
fn a_program_sees_a_file_as_a_notice_unless_it_opts_in() {
    let mut client = ClientFixture::new(&["a:1"]);
    let message = FileMessage { notice: Notice::default(), attachment: attachment(), url: String::new() };
    let Response::Item(event) = room_event(1) else { unreachable!() };
    let item = |what| Event::Item(RoomEvent { what, ..event.clone() });
    let notice = Notice { text: "[file: a, 4 MiB]".into(), ..Notice::default() };
    let file = item(EventKind::File(message.into()));
    client.core.emit(file.clone());
    client.call(Call::File(FileCall::ShowAttachments));
    client.core.emit(file.clone());
    client.step(Input::Timer);
    assert_eq!(client.events, [item(EventKind::Notice(notice.into())), file]);
}

impl ClientFixture {
    /// Connects over a link with a round-trip time of 150 ms, and returns the requests of the transfers.
    fn reconnect_far_away(&mut self) -> Vec<String> {
        self.core.on_dial_won(self.now, &self.core.candidate(), Span::from_ms(150), &[]);
        self.handshake();
        self.receive(cluster_info(1, 1, &["a:1", "b:1"]))
    }

    /// Returns a distant client and its first reads.
    fn downloading() -> (ClientFixture, Vec<String>) {
        let mut client = ClientFixture::new(&["a:1", "b:1"]);
        client.call(Call::File(FileCall::Download { ticket: TICKET, file: FILE, timeout: Some(TIMEOUT.times(3)) }));
        let info = client.reconnect_far_away().remove(0);
        let reads = client.respond(&info, FileResponse::Info(attachment()));
        (client, reads)
    }
}

#[test]
fn a_distant_client_reads_ahead_unless_the_server_rejects_that() {
    let (mut client, reads) = ClientFixture::downloading();
    assert_eq!(reads.len(), limits::CLIENT_FILE_PIECES_MAX);
    assert_eq!(client.reject(&reads[2], ErrorCode::Busy), ["disconnect", "connect a:1"]);
    assert_eq!(client.reconnect_far_away().len(), limits::FILE_READS_PER_CLIENT_MAX);
}

#[test]
fn a_download_that_loses_every_response_shortens_its_reads_and_is_reported() {
    let (mut client, mut reads) = ClientFixture::downloading();
    let mut lengths = Vec::new();
    while client.failure().is_none() {
        lengths.push(field(&reads[0], "length") / 1024);
        assert!(lengths.len() < 20, "the download never ends");
        client.now = client.now.after(Span::from_ms(5_000));
        client.step(Input::Heard);
        client.step(Input::Lost("reset".into()));
        reads = client.reconnect_far_away();
    }
    assert_eq!(lengths[..4], [256, 64, 16, 16]);
    assert_eq!(client.events.iter().filter(|event| matches!(event, Event::Remark(_))).count(), 1);
}
