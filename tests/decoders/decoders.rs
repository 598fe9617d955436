//! One harness function for each decoder of untrusted input. Each decodes its input and checks that the result survives
//! a round trip. None may panic on any input. The regular tests and the fuzz target in `tests/fuzz` share these
//! functions.

use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;
use std::path::Path;
use std::sync::Arc;

use sha2::{Digest, Sha256};
use syncnet::chat::SnapshotBuilder;
use syncnet::chat::command::Command;
use syncnet::client::invitation::Invitation;
use syncnet::client::settings::{Environment, Settings};
use syncnet::config;
use syncnet::config::Secret;
use syncnet::consensus::members::{decode_membership, encode_membership};
use syncnet::internals::LineSplitter;
use syncnet::limits;
use syncnet::model::{
    Attachment, AuthMode, ErrorCode, EventKind, FileContent, FileRequest, FileResponse, Request, Response, RoomEvent,
};
use syncnet::protocol::native::{RequestFrame, ResponseFrame};
use syncnet::protocol::webhooks::{self, WebhookSender};
use syncnet::protocol::wire::frame::{Split, split};
use syncnet::protocol::wire::{backup, checkpoint as portable, command, datagram, entry as wire_entry, operator, peer};
use syncnet::protocol::{ClientMessage, DecodeResult, http, native};
use syncnet::storage::backup::manifest::Manifest;
use syncnet::storage::files::{FileJob, FileReport, FileStore};
use syncnet::storage::log::checkpoint::{self, Checkpoints};
use syncnet::storage::log::data_directory::read_identity;
use syncnet::storage::log::disk::simulated::SimDisk;
use syncnet::storage::log::disk::{Disk, DiskFile};
use syncnet::storage::log::index::file::{self, IndexFile};
use syncnet::storage::log::segment::payload;
use syncnet::storage::log::segment::record::{self, ParsedRecord};
use syncnet::storage::log::segment::{DIR_NAME, Segment};
use syncnet::storage::maintenance::last_membership::LastMembership;
use syncnet::types::{Blob, DirectoryId, FileId, LogIndex, Lsn, Origin, RoomId, ServerId};

/// The id of the data directory that the decoders expect.
pub const DIRECTORY: DirectoryId = DirectoryId(0x0123_4567_89AB_CDEF);
/// The segment that the records and the index file belong to.
pub const SEGMENT: Segment = Segment { base: Lsn(4096), size: 65_536 };
/// The last entry that the checkpoint file covers.
pub const CHECKPOINT: LogIndex = LogIndex(9);

/// The file that is stored and downloaded.
pub const FILE: FileId = FileId(7);

/// A decoder and its allocation limits.
pub struct Decoder {
    /// The decoder's name, which is also the name of its corpus directory.
    pub name: &'static str,
    /// Decodes the bytes and checks the result. Returns whether anything was decoded.
    pub run: fn(&[u8]) -> bool,
    /// Base allocation budget in bytes, regardless of input size. It covers both decoding and re-encoding.
    pub fixed: usize,
    /// Additional allocation budget per input byte.
    pub per_byte: usize,
}

const fn decoder(name: &'static str, run: fn(&[u8]) -> bool, fixed: usize, per_byte: usize) -> Decoder {
    Decoder { name, run, fixed, per_byte }
}

const KIB: usize = 1024;

pub const ALL: &[Decoder] = &[
    decoder("frames", frames, 4 * KIB, 0),
    decoder("request", request, 4 * KIB, 16),
    decoder("response", response, 4 * KIB, 512),
    // Each line with markup has a parser of its own.
    decoder("markup", markup, 1024 * KIB, 4 * KIB),
    // Webhooks parse JSON.
    decoder("http", http, 8 * KIB, 64),
    decoder("webhook", webhook, 32 * KIB, 512),
    decoder("upload", upload, 8 * KIB, 32),
    decoder("download", download, 32 * KIB, 64),
    decoder("command", command, 4 * KIB, 64),
    decoder("entry", entry, 4 * KIB, 64),
    decoder("handshake", handshake, 4 * KIB, 16),
    decoder("operator_handshake", operator_handshake, 64 * KIB, 16),
    decoder("message", message, 4 * KIB, 512),
    decoder("datagram", open_datagram, 16 * KIB, 512),
    decoder("record", records, 4 * KIB, 8),
    decoder("payload", payloads, 8 * KIB, 512),
    decoder("members", members, 8 * KIB, 8),
    decoder("membership_file", membership_file, 8 * KIB, 16),
    decoder("addresses_file", addresses_file, 16 * KIB, 512),
    decoder("portable_checkpoint", portable_checkpoint, 64 * KIB, 512),
    decoder("checkpoint_file", checkpoint_file, 256 * KIB, 64),
    decoder("index_file", index_file, 64 * KIB, 256),
    decoder("identity", identity, 64 * KIB, 64),
    decoder("file_content", file_content, 128 * KIB, 64),
    decoder("file_copy", file_copy, 64 * KIB, 64),
    decoder("backup_manifest", backup_manifest, 16 * KIB, 64),
    decoder("backup_entries", backup_entries, 4 * KIB, 128),
    decoder("configuration", configuration, 256 * KIB, 2048),
    decoder("setting", setting, 512 * KIB, 64),
    decoder("secret", secret, 4 * KIB, 16),
    decoder("client_file", client_file, 64 * KIB, 2048),
    decoder("invitation", invitation, 16 * KIB, 64),
    decoder(
        "directory_export",
        |bytes| syncnet::internals::is_directory_export(&String::from_utf8_lossy(bytes)),
        16 * KIB,
        64,
    ),
    decoder("id_token", id_token, 64 * KIB, 512),
    // Each of four presets parses the JSON twice.
    decoder("service_reply", service_reply, 64 * KIB, 4 * KIB),
    decoder("arguments", arguments, 256 * KIB, 4096),
    decoder("typed_line", typed_line, 64 * KIB, 64),
    decoder("paste", paste, 16 * KIB, 256),
];

/// Looks up a decoder by name.
#[allow(dead_code, reason = "only the fuzz target looks up decoders")]
pub fn named(name: &str) -> &'static Decoder {
    let found = ALL.iter().find(|decoder| decoder.name == name);
    found.unwrap_or_else(|| panic!("no decoder {name}"))
}

/// Splits a stream into frames, and checks that each frame is within the size limit and consumes some input.
pub fn frames(bytes: &[u8]) -> bool {
    let mut found = false;
    for max in [16, limits::HANDSHAKE_BYTES_MAX, limits::CLIENT_FRAME_BYTES_MAX] {
        let mut rest = bytes;
        while let Split::Complete { body, consumed } = split(rest, max) {
            assert!(body.len() <= max && consumed > body.len() && consumed <= rest.len());
            rest = &rest[consumed..];
            found = true;
        }
    }
    found
}

/// Parses an offer on the operator channel. No input that was made without the secret may be accepted.
pub fn operator_handshake(bytes: &[u8]) -> bool {
    let Some(Split::Complete { body, consumed }) = operator::split_message(bytes) else { return false };
    assert!(consumed <= bytes.len());
    assert!(operator::accept("syncnet", &[Secret(vec![7; 32])], body, &mut Vec::new()).is_none());
    true
}

/// Decodes a `membership` file, after appending the right checksum.
pub fn membership_file(bytes: &[u8]) -> bool {
    let file = [bytes, &crc32c::crc32c(bytes).to_le_bytes()].concat();
    LastMembership::decode(&file).inspect(|last| assert_eq!(last.encode(), file)).is_some()
}

/// Reads the body of a paging service's reply.
pub fn service_reply(bytes: &[u8]) -> bool {
    let errors = syncnet::internals::reply_errors(bytes, "ann-phone");
    for error in &errors {
        assert!(error.len() <= 200 && !error.contains(char::is_control) && !error.contains("ann-phone"), "{error}");
    }
    errors.iter().any(|error| error.contains(": "))
}

/// Parses a file of remembered addresses.
pub fn addresses_file(bytes: &[u8]) -> bool {
    let text = syncnet::internals::normalize_addresses(&String::from_utf8_lossy(bytes));
    assert_eq!(syncnet::internals::normalize_addresses(&text), text);
    !text.is_empty()
}

/// Returns the body of the only frame in `bytes`.
fn body(bytes: &[u8]) -> &[u8] {
    match split(bytes, usize::MAX) {
        Split::Complete { body, consumed } if consumed == bytes.len() => body,
        other => panic!("expected exactly one frame: {other:?}"),
    }
}

/// Decodes a request frame.
pub fn request(bytes: &[u8]) -> bool {
    let mut encoded = Vec::new();
    for version in 1..=2 {
        match native::decode_request(version, bytes) {
            Ok(RequestFrame::Ask(request)) => {
                encoded.clear();
                native::encode_request(&request, &mut encoded);
                assert_eq!(native::decode_request(version, body(&encoded)), Ok(RequestFrame::Ask(request)));
            }
            Ok(RequestFrame::Act(operation, bytes)) => assert_eq!(command::decode(bytes), Ok(Command::Act(operation))),
            Ok(RequestFrame::Hello { version, .. }) => assert!((1..=2).contains(&version)),
            Ok(RequestFrame::Unknown(kind)) => assert!(kind > 11),
            Err(_) => continue,
        }
        encoded.push(0);
    }
    !encoded.is_empty()
}

/// Decodes a response frame.
pub fn response(bytes: &[u8]) -> bool {
    let mut found = false;
    for version in 1..=2 {
        if let Some(response) = native::decode_response(version, bytes).ok().and_then(ResponseFrame::into_response) {
            let mut encoded = Vec::new();
            native::encode_response(version, &response, &mut encoded);
            let decoded = native::decode_response(version, body(&encoded)).map(ResponseFrame::into_response);
            let Ok(Some(decoded)) = decoded else { panic!("{response:?} became {decoded:?}") };
            if version == 1 {
                // Encoding for version 1 replaces newer error codes with older ones, so only the second round trip is
                // lossless.
                let mut third = Vec::new();
                native::encode_response(version, &decoded, &mut third);
                assert_eq!(third, encoded);
            } else {
                assert_eq!(decoded, response);
            }
            found = true;
        }
    }
    found
}

/// Parses HTTP requests.
pub fn http(bytes: &[u8]) -> bool {
    let mut conversation =
        http::HttpProtocol::new(Arc::default(), (std::net::Ipv4Addr::LOCALHOST.into(), Origin(0)), AuthMode::Open);
    let (mut rest, mut found, mut out) = (bytes, false, Vec::new());
    // Every request gets an immediate response, so that the next one is parsed.
    while let DecodeResult::Complete(_, consumed) = conversation.next(rest, 0, &mut out) {
        rest = &rest[consumed..];
        found = true;
        if rest.is_empty() && !conversation.has_pending() {
            break;
        }
        conversation.write_response(&Response::Refused { id: 0, code: ErrorCode::Busy, text: String::new() }, &mut out);
    }
    found
}

/// Reads a chunked body as a file and as a form, and checks that the result does not depend on how the bytes arrive.
pub fn upload(bytes: &[u8]) -> bool {
    let read = |content_type: &str, step: usize| {
        let (mut body, mut file, mut used) = (http::FileBody::chunked(content_type), Vec::new(), 0);
        for end in (0..bytes.len()).step_by(step).map(|start| bytes.len().min(start.saturating_add(step))) {
            used += body.read(&bytes[used..end], &mut file).ok()?;
        }
        assert!(file.len() <= used);
        body.is_complete().then_some((file, used))
    };
    let is_valid = |content_type: &&str| {
        let whole = read(content_type, usize::MAX);
        [1, 7].into_iter().for_each(|step| assert_eq!(read(content_type, step), whole));
        whole.is_some()
    };
    ["image/png", "multipart/form-data; boundary=ab"].into_iter().filter(is_valid).count() > 0
}

/// Downloads a file with these request headers, and checks that no read is outside of the file.
pub fn download(headers: &[u8]) -> bool {
    const CONTENT: &[u8] = b"0123456789";
    let request = [b"GET /api/v1/files/7 HTTP/1.1\r\nHost: 127.0.0.1\r\n", headers, b"\r\n\r\n"].concat();
    let mut conversation =
        http::HttpProtocol::new(Arc::default(), (std::net::Ipv4Addr::LOCALHOST.into(), Origin(0)), AuthMode::Open);
    let (mut rest, mut out, mut attachment) = (&request[..], Vec::new(), Attachment::default());
    (attachment.id, attachment.size) = (FILE, CONTENT.len() as u64);
    while let DecodeResult::Complete(message, consumed) = conversation.next(rest, 0, &mut out) {
        rest = &rest[consumed..];
        let file = |id, response: FileResponse| Response::File { id, response: response.into() };
        let response = match message {
            Some(ClientMessage::Hello(_)) => Some(Response::Welcome {
                cluster: String::new(),
                server: ServerId::UNNAMED,
                servers: Vec::new(),
                leader: None,
                quorum: true,
                message_bytes_max: 1,
                auth: Some(AuthMode::Open),
            }),
            Some(ClientMessage::Ask(Request::File { id, request: FileRequest::Read { offset, length, .. } })) => {
                let bytes = Blob::new(&CONTENT[offset as usize..][..length as usize]);
                Some(file(id, FileResponse::Data { offset, bytes }))
            }
            Some(ClientMessage::Ask(Request::File { id, .. })) => {
                Some(file(id, FileResponse::Info(attachment.clone())))
            }
            _ => None,
        };
        response.iter().for_each(|response| conversation.write_response(response, &mut out));
        if rest.is_empty() && !conversation.has_pending() {
            break;
        }
    }
    out.starts_with(b"HTTP/1.1 20")
}

/// Reads a body as a webhook of every sender, and checks that each notice is within the size limit.
pub fn webhook(bytes: &[u8]) -> bool {
    let header = |name: &str| (name == "X-GitHub-Event").then(|| "push".to_string());
    let notices =
        WebhookSender::ALL.into_iter().filter_map(|sender| webhooks::read(sender, &header, bytes, KIB).ok()?.notice);
    notices.inspect(|notice| assert!(!notice.is_empty() && notice.len() <= KIB)).count() > 0
}

/// Decodes a command as clients send it.
pub fn command(bytes: &[u8]) -> bool {
    let Ok(decoded) = command::decode(bytes) else {
        return false;
    };
    assert_eq!(command::decode(&command::encode(&decoded)), Ok(decoded));
    true
}

/// Decodes an entry payload: the leader's stamp followed by commands.
pub fn entry(bytes: &[u8]) -> bool {
    let all = || wire_entry::parse_commands(bytes).and_then(|commands| commands.collect::<Result<Vec<_>, _>>());
    let Ok(decoded) = all() else {
        return false;
    };
    let mut encoded = bytes[..wire_entry::STAMP_BYTES].to_vec();
    for (_, one) in &decoded {
        command::encode_into(one, &mut encoded);
    }
    let opened = wire_entry::parse_commands(&encoded).expect("a valid entry");
    assert_eq!(opened.collect::<Result<Vec<_>, _>>(), Ok(decoded));
    true
}

/// Decodes a peer handshake frame.
pub fn handshake(bytes: &[u8]) -> bool {
    let Ok(handshake) = peer::decode_handshake(bytes) else {
        return false;
    };
    let mut encoded = Vec::new();
    peer::encode_handshake(&handshake, &mut encoded);
    assert_eq!(peer::decode_handshake(body(&encoded)), Ok(handshake));
    true
}

/// Decodes a peer message.
pub fn message(bytes: &[u8]) -> bool {
    let Ok(message) = peer::decode_message(bytes) else {
        return false;
    };
    let mut encoded = Vec::new();
    peer::encode_message(&message, &mut encoded);
    assert_eq!(peer::decode_message(body(&encoded)), Ok(message));
    true
}

/// Decodes a datagram, with and without a secret.
pub fn open_datagram(bytes: &[u8]) -> bool {
    let secret = Secret(vec![7; 32]);
    assert!(datagram::decode_datagram(bytes, std::slice::from_ref(&secret)).is_err(), "a forged MAC was accepted");
    let Ok(sealed) = datagram::decode_datagram(bytes, &[]) else {
        return false;
    };
    for secret in [None, Some(&secret)] {
        let encoded = datagram::encode_datagram(&sealed, secret);
        if encoded.len() <= limits::DATAGRAM_BYTES_MAX {
            assert_eq!(
                datagram::decode_datagram(&encoded, secret.map_or(&[], std::slice::from_ref)).as_ref(),
                Ok(&sealed)
            );
        }
    }
    true
}

/// Parses the records of a segment, skipping invalid bytes.
pub fn records(bytes: &[u8]) -> bool {
    let (mut at, mut encoded, mut found) = (0, Vec::new(), false);
    while at < bytes.len() {
        let lsn = Lsn(SEGMENT.base.0 + at as u64);
        at += match record::parse(&bytes[at..], lsn, DIRECTORY) {
            ParsedRecord::Record(header, payload, size) => {
                encoded.clear();
                record::encode(&mut encoded, &header, payload, DIRECTORY);
                assert_eq!(record::parse(&encoded, lsn, DIRECTORY), ParsedRecord::Record(header, payload, size));
                found = true;
                size
            }
            ParsedRecord::Short(size) => {
                assert!(size > bytes.len() - at && size <= record::size(limits::RECORD_PAYLOAD_BYTES_MAX));
                return found;
            }
            ParsedRecord::BadBody(_, size) => size,
            ParsedRecord::Nothing | ParsedRecord::BadHeader | ParsedRecord::Unknown => record::ALIGNMENT as usize,
        };
    }
    found
}

/// Decodes the payloads of the log's internal records.
pub fn payloads(bytes: &[u8]) -> bool {
    let state = payload::decode_state(bytes);
    if let Some(state) = &state {
        assert_eq!(payload::decode_state(&payload::encode_state(state)).as_ref(), Some(state));
    }
    let seal = payload::decode_seal(bytes);
    if let Some(seal) = &seal {
        assert_eq!(payload::decode_seal(&payload::encode_seal(seal)).as_ref(), Some(seal));
    }
    let head = payload::decode_head(bytes);
    if let Some(head) = &head {
        assert_eq!(payload::decode_head(&payload::encode_head(head)).as_ref(), Some(head));
    }
    state.is_some() || seal.is_some() || head.is_some()
}

/// Decodes the membership entry.
pub fn members(bytes: &[u8]) -> bool {
    let Some(members) = decode_membership(bytes) else {
        return false;
    };
    assert_eq!(encode_membership(&members), bytes, "the membership encoding must be canonical");
    true
}

/// Decodes a checkpoint in its transfer format and builds the state from it.
pub fn portable_checkpoint(bytes: &[u8]) -> bool {
    let (mut decoder, mut builder, mut rest, mut head) =
        (portable::Decoder::new(), SnapshotBuilder::new(), bytes, None);
    while let portable::Parsed::Complete { part, consumed } = decoder.next(rest) {
        assert!(consumed > 0 && consumed <= rest.len());
        rest = &rest[consumed..];
        match part {
            portable::CheckpointPart::Head(found) => head = Some(found),
            // Errors can be ignored here, because `finish` reports them again.
            portable::CheckpointPart::Row(row) => drop(builder.push(row)),
            portable::CheckpointPart::End => break,
        }
    }
    let (true, Some(head), Ok(state)) = (decoder.is_done(), head, builder.finish()) else {
        return false;
    };
    let mut encoded = Vec::new();
    let written = portable::write(&head, &state, |part| {
        encoded.extend_from_slice(part);
        Ok::<(), ()>(())
    });
    assert_eq!(written, Ok(()));
    let (mut decoder, mut builder, mut rest) = (portable::Decoder::new(), SnapshotBuilder::new(), encoded.as_slice());
    while let portable::Parsed::Complete { part, consumed } = decoder.next(rest) {
        rest = &rest[consumed..];
        if let portable::CheckpointPart::Row(row) = part {
            builder.push(row).expect("a valid row");
        }
    }
    assert!(decoder.is_done() && builder.finish() == Ok(state), "the state must survive a round trip");
    true
}

/// Returns a simulated disk that holds one file.
fn disk_with(folder: &str, name: &str, bytes: &[u8]) -> SimDisk {
    let disk = SimDisk::new();
    disk.create_folder(folder).expect("an infallible simulated disk");
    let file = disk.create(name).expect("an infallible simulated disk");
    file.write_at(bytes, 0).expect("an infallible simulated disk");
    disk
}

/// Reads a checkpoint file.
pub fn checkpoint_file(bytes: &[u8]) -> bool {
    let disk = disk_with(checkpoint::DIR_NAME, &checkpoint::file_name(CHECKPOINT), bytes);
    let checkpoints = Checkpoints::open_read_only(disk, DIRECTORY).expect("corrupt checkpoints are listed too");
    let mut valid = false;
    for info in checkpoints.list() {
        let whole = checkpoints.verify(&info.id).is_ok();
        let stream = checkpoints.open_stream(&info.id);
        let streamed = stream.map(|stream| stream.take(64).all(|block| block.is_ok()));
        let pending = checkpoints.pending(&info.id);
        assert!(!whole || (streamed.is_ok_and(|valid| valid) && pending.is_ok()));
        for offset in [0, info.id.bytes / 2, info.id.bytes, u64::MAX] {
            let _ = checkpoints.read(&info.id, offset, usize::MAX);
        }
        valid |= whole;
    }
    valid
}

/// Reads an index file.
pub fn index_file(bytes: &[u8]) -> bool {
    let disk = disk_with(DIR_NAME, &file::file_name(SEGMENT.base), bytes);
    let Ok(mut file) = IndexFile::open(&disk, DIRECTORY, SEGMENT) else {
        return false;
    };
    let whole = file.verify().is_ok();
    let indexed = file.header().indexed;
    for from in [LogIndex(0), indexed.first, indexed.last, LogIndex(u64::MAX)] {
        let _ = file.positions(from, 100);
    }
    for room in [0, 1, 7, u64::MAX] {
        if let Ok(Some(row)) = file.room(RoomId(room)) {
            let _ = file.events(&row, 0, 100);
            let _ = file.events(&row, u32::MAX, 100);
        }
    }
    whole
}

/// Reads the identity file of a data directory.
pub fn identity(bytes: &[u8]) -> bool {
    read_identity(&disk_with("", "identity", bytes), Path::new("data")).is_ok_and(|found| found.is_some())
}

/// Stores an upload on a new disk.
pub fn store_file(bytes: &[u8]) -> (SimDisk, FileContent) {
    let disk = SimDisk::new();
    let mut store = FileStore::new(disk.clone(), 0);
    store.run(FileJob::Begin { file: FILE, token: 1, size: 0 });
    store.run(FileJob::Write { file: FILE, offset: 0, bytes: Blob::new(bytes), hash: None });
    match store.run(FileJob::Finish { file: FILE, expected: None }).pop() {
        Some(FileReport::Finished { content, .. }) => (disk, content),
        other => panic!("the file was not stored: {other:?}"),
    }
}

fn scan_file(disk: SimDisk) -> Option<FileContent> {
    let Some(FileReport::Scanned { mut found, .. }) = FileStore::new(disk, 0).run(FileJob::Scan).pop() else {
        panic!("a scan has no result");
    };
    found.pop()?.1
}

/// Derives the media type and the dimensions of an upload, and checks that a restarted server finds the same.
pub fn file_content(bytes: &[u8]) -> bool {
    let (disk, content) = store_file(bytes);
    assert_eq!(scan_file(disk).as_ref(), Some(&content));
    content.media_type != "application/octet-stream"
}

/// Reads the footer of a server's copy of a file.
pub fn file_copy(bytes: &[u8]) -> bool {
    let content = scan_file(disk_with("files", &format!("files/{FILE}"), bytes));
    content.inspect(|content| assert!(content.size < bytes.len() as u64)).is_some()
}

/// Parses a cluster configuration.
pub fn configuration(bytes: &[u8]) -> bool {
    config::parse(&String::from_utf8_lossy(bytes), Path::new("cluster.toml")).is_ok()
}

/// Parses the key and the value of `syncnetctl config set`, and checks that the value means the same once formatted.
pub fn setting(bytes: &[u8]) -> bool {
    static CONFIG: std::sync::LazyLock<config::Config> = std::sync::LazyLock::new(|| {
        config::parse(include_str!("../../conf/cluster.toml"), Path::new("")).expect("a valid file").config
    });
    let text = String::from_utf8_lossy(bytes);
    let (key, value) = text.split_once(' ').unwrap_or((&text, ""));
    let Ok(setting) = CONFIG.parse_setting(key, value) else { return false };
    assert_eq!(CONFIG.parse_setting(setting.key(), &setting.to_string()), Ok(setting));
    true
}

/// Parses the secret file, which holds the current secret and optionally the next one.
pub fn secret(bytes: &[u8]) -> bool {
    let decoded = config::decode_secrets(&String::from_utf8_lossy(bytes));
    if let Ok(secrets) = &decoded {
        assert!((1..=limits::SECRETS_MAX).contains(&secrets.len()));
        assert!(secrets.iter().all(|secret| secret.0.len() >= limits::SECRET_BYTES_MIN));
    }
    decoded.is_ok()
}

/// Parses a client configuration file, and a server list from the environment.
pub fn client_file(bytes: &[u8]) -> bool {
    let text = String::from_utf8_lossy(bytes);
    let (given, mut environment) = (syncnet::client::settings::ExplicitSettings::default(), Environment::default());
    let read = Settings::combine(&given, &environment, Some((Path::new("client.toml"), &text))).is_ok();
    environment.servers = Some(text.into_owned());
    Settings::combine(&given, &environment, None).is_ok() || read
}

/// Parses an invitation. Its link must be one harmless shell word, whatever the input was.
pub fn invitation(bytes: &[u8]) -> bool {
    let text = String::from_utf8_lossy(bytes);
    let Ok(invitation) = Invitation::parse(&text) else { return false };
    assert!(invitation.link(Some(&text)).chars().all(|c| c.is_ascii_graphic() && c != '\''));
    !invitation.servers.is_empty()
}

/// Verifies an ID token. The first line has the key set.
pub fn id_token(bytes: &[u8]) -> bool {
    let text = String::from_utf8_lossy(bytes);
    let (keys, token) = text.split_once('\n').unwrap_or_default();
    keys.parse().is_ok_and(|keys| syncnet::internals::is_signed_token(&keys, token))
}

/// Parses the command lines of all programs, with one argument per input line.
pub fn arguments(bytes: &[u8]) -> bool {
    let words = Vec::from_iter(bytes.split(|&b| b == b'\n').map(|word| OsString::from_vec(word.to_vec())));
    syncnet::internals::any_program_accepts(&words)
}

/// Parses chat commands, and splits standard input into lines.
pub fn typed_line(bytes: &[u8]) -> bool {
    let text = String::from_utf8_lossy(bytes);
    let _ = syncnet::cli::commands::chat::input::parse(&text);
    if text.len() <= 256 {
        syncnet::internals::parse_on_call_input(&text, 1_799_150_400_000);
    }
    let lines = |chunks: &mut dyn Iterator<Item = &[u8]>| {
        let (mut splitter, mut lines) = (LineSplitter::default(), Vec::new());
        let mut emit = |number, line| {
            lines.push((number, line));
            true
        };
        for chunk in chunks {
            splitter.feed(chunk, &mut emit);
        }
        splitter.finish(&mut emit);
        lines
    };
    let whole = lines(&mut std::iter::once(bytes));
    assert_eq!(whole, lines(&mut bytes.chunks(7)), "lines must not depend on read boundaries");
    !whole.is_empty()
}

/// Filters terminal input. No pasted byte may reach the line editor as a key. Returns whether there was a paste.
pub fn paste(bytes: &[u8]) -> bool {
    let filter = syncnet::internals::filter_terminal_input;
    let whole = filter(bytes, usize::MAX);
    assert_eq!(whole, filter(bytes, 7), "the result must not depend on read boundaries");
    let text = String::from_utf8_lossy(&whole);
    for rest in text.split("\x1b[200~").skip(1) {
        let (pasted, _) = rest.split_once("\x1b[201~").expect("a paste is complete");
        assert!(pasted.chars().all(|c| !c.is_ascii_control() || "\r\n\t".contains(c)), "{pasted:?}");
    }
    text.contains("\x1b[200~")
}

/// Parses the manifest of a backup.
pub fn backup_manifest(bytes: &[u8]) -> bool {
    let Ok(manifest) = Manifest::parse(bytes) else { return false };
    assert_eq!(Manifest::parse(manifest.encode().as_bytes()), Ok(manifest));
    true
}

/// Decodes the entries in a block of a backup.
pub fn backup_entries(bytes: &[u8]) -> bool {
    let Ok(entries) = backup::decode_entries(LogIndex(1), bytes) else { return false };
    let mut encoded = Vec::new();
    entries.iter().for_each(|entry| backup::encode_entry(entry, &mut encoded));
    assert_eq!(backup::decode_entries(LogIndex(1), &encoded), Ok(entries));
    true
}

/// Repairs the checksums of storage files, so that mutated input reaches the code after the checksum test. Other
/// formats are left unchanged.
pub fn fix_checksums(name: &str, bytes: &mut [u8]) {
    let seed = |parts: &[u64]| {
        let append = |check, part: &u64| crc32c::crc32c_append(check, &part.to_le_bytes());
        parts.iter().fold(0, append)
    };
    let put = |bytes: &mut [u8], at: usize, check: u32| bytes[at..at + 4].copy_from_slice(&check.to_le_bytes());
    match name {
        "record" if bytes.len() >= limits::RECORD_HEADER_BYTES => {
            let length = u32::from_le_bytes([bytes[0], bytes[1], bytes[2], bytes[3]]) as usize;
            let end = limits::RECORD_HEADER_BYTES.saturating_add(length).min(bytes.len());
            let body = crc32c::crc32c_append(seed(&[DIRECTORY.0]), &bytes[limits::RECORD_HEADER_BYTES..end]);
            put(bytes, 8, body);
            let check = crc32c::crc32c_append(seed(&[DIRECTORY.0]), &bytes[..4]);
            let check = crc32c::crc32c_append(check, &bytes[8..limits::RECORD_HEADER_BYTES]);
            put(bytes, 4, check);
        }
        "backup_manifest" if let Some(listed) = bytes.len().checked_sub("end sha256=\n".len() + 64) => {
            let trailer = format!("end sha256={}\n", hex::encode(Sha256::digest(&bytes[..listed])));
            bytes[listed..].copy_from_slice(trailer.as_bytes());
        }
        "index_file" => {
            for (number, block) in bytes.as_chunks_mut::<4096>().0.iter_mut().enumerate() {
                let at = if number == 0 { 12 } else { 0 };
                let seed = seed(&[DIRECTORY.0, SEGMENT.base.0, number as u64]);
                let check = if number == 0 {
                    put(block, at, 0);
                    crc32c::crc32c_append(seed, block)
                } else {
                    crc32c::crc32c_append(seed, &block[4..])
                };
                put(block, at, check);
            }
        }
        "checkpoint_file" if bytes.len() >= 128 => {
            put(bytes, 12, 0);
            let check = crc32c::crc32c_append(seed(&[DIRECTORY.0, CHECKPOINT.0, 0]), &bytes[..128]);
            put(bytes, 12, check);
            let (mut rest, mut number) = (&mut bytes[128..], 1);
            while rest.len() >= 8 {
                let length = u32::from_le_bytes([rest[4], rest[5], rest[6], rest[7]]) as usize;
                let end = length.saturating_add(8).min(rest.len());
                let check = crc32c::crc32c_append(seed(&[DIRECTORY.0, CHECKPOINT.0, number]), &rest[4..end]);
                put(rest, 0, check);
                (rest, number) = (&mut rest[end..], number + 1);
            }
        }
        _ => {}
    }
}

/// Parses the Markdown of a message, which servers do for the WebSocket protocol.
fn markup(bytes: &[u8]) -> bool {
    let event = RoomEvent {
        room: RoomId(1),
        position: Default::default(),
        seq: Default::default(),
        lamport: Default::default(),
        time_ms: 0,
        session: Default::default(),
        client_seq: Default::default(),
        user: "ann".into(),
        what: EventKind::Message(String::from_utf8_lossy(bytes)),
    };
    let mut frame = Vec::new();
    syncnet::internals::encode_websocket_event(&event, &mut frame);
    String::from_utf8_lossy(&frame).contains(r#""markup":["#)
}
