//! Valid inputs about files, which `samples` adds to those of each decoder.

use syncnet::chat::command::{Command, LeaderCommand, ServerCommand};
use syncnet::chat::{LeaderFileCommand, ServerFileCommand};
use syncnet::model::{
    Attachment, FileContent, FileLimits, FileRequest, FileResponse, Notice, Operation, OperationHeader, Request,
    Response, RoomEvent, SequencedOperation,
};
use syncnet::protocol::native;
use syncnet::protocol::wire::command;
use syncnet::protocol::wire::frame::LENGTH_BYTES;
use syncnet::storage::log::disk::{Disk, DiskFile};
use syncnet::types::{Blob, ClientSeq, DirectoryId, FileId, Lamport, Position, RoomId, Seq, SessionId};

use crate::decoders::{FILE, store_file};

/// The start of a PNG image of 2 by 3 pixels.
const PNG: &[u8] = b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR\0\0\0\x02\0\0\0\x03\x08\x02\0\0\0";

pub fn for_decoder(decoder: &str) -> Vec<Vec<u8>> {
    match decoder {
        "request" => requests(),
        "response" => responses(),
        "command" => commands().iter().map(|command| command::encode(command).to_vec()).collect(),
        // A piece of two bytes.
        "message" => vec![[&[9, 3, 1, 7, 0, 0, 1][..], &[5; 32], b"\x02hi"].concat()],
        "upload" => {
            let form = "b\r\n--ab\r\nA: b\r\r\n10\r\n\n\r\n--a\r\n\r\n--ab--\r\n0\r\n\r\n";
            ["2;a=b\r\nhi\r\n1\r\n!\r\n0\r\nTrailer: x\r\n\r\nGET", form].map(Vec::from).into()
        }
        "download" => ["Range: bytes=2-5\r\nIf-None-Match: W/\"a\", \"b\"", "Range: bytes=-3"].map(Vec::from).into(),
        "file_content" => {
            let jpeg = b"\xff\xd8\xff\xe0\0\x04ab\xff\xc0\0\x11\x08\0\x03\0\x02\x03";
            vec![PNG.into(), jpeg.into(), b"GIF89a\x02\0\x03\0\0\0\0".into(), "a log \u{e4}\n".into()]
        }
        "file_copy" => vec![copy()],
        _ => Vec::new(),
    }
}

fn attachment() -> Attachment {
    let mut attachment = Attachment::default();
    (attachment.id, attachment.size, attachment.dimensions) = (FILE, 300, Some((2, 3)));
    (attachment.name, attachment.media_type) = ("a.png".into(), "image/png".into());
    attachment
}

fn post() -> Operation<'static> {
    let notice = Notice { text: "see".into(), ..Notice::default() }.into();
    Operation::PostFile { room: RoomId(1), notice, attachment: attachment().into(), dedup: None }
}

fn body(write: impl FnOnce(&mut Vec<u8>)) -> Vec<u8> {
    let mut frame = Vec::new();
    write(&mut frame);
    frame.split_off(LENGTH_BYTES)
}

fn requests() -> Vec<Vec<u8>> {
    let requests = [
        FileRequest::Write { file: FILE, offset: 300, bytes: Blob::new(b"abc") },
        FileRequest::Read { file: FILE, offset: 300, length: 70_000 },
    ];
    requests.map(|request| body(|out| native::encode_request(&Request::File { id: 1, request }, out))).into()
}

fn responses() -> Vec<Vec<u8>> {
    let post = post();
    let event = RoomEvent {
        room: RoomId(1),
        position: Position(4),
        seq: Seq(2),
        lamport: Lamport(9),
        time_ms: 1_000,
        session: SessionId(3),
        client_seq: ClientSeq(1),
        user: "ann".into(),
        what: post.event_kind(),
    };
    let files = [FileResponse::Stored(attachment()), FileResponse::Data { offset: 300, bytes: Blob::new(b"abc") }];
    let files = files.map(|response| Response::File { id: 1, response: response.into() });
    let responses = files.into_iter().chain([Response::Item(event.into_owned())]);
    responses.map(|response| body(|out| native::encode_response(2, &response, out))).collect()
}

fn commands() -> Vec<Command<'static>> {
    let operation =
        |act| Command::Act(SequencedOperation { head: OperationHeader::default(), user: "ann".into(), act });
    let copies = vec![(FILE, FileContent::default()), (FileId(300), FileContent::default())];
    vec![
        operation(Operation::ReserveFile { room: RoomId(1), size: Some(300), dedup: None }),
        operation(post()),
        Command::Server(ServerCommand::Files(ServerFileCommand::Stored { directory: DirectoryId(5), copies })),
        Command::Leader(LeaderCommand::Files(LeaderFileCommand::Limits(FileLimits::default()))),
    ]
}

fn copy() -> Vec<u8> {
    let file = store_file(PNG).0.open(&format!("files/{FILE}")).expect("a stored file");
    let mut bytes = vec![0; file.size().expect("an infallible simulated disk") as usize];
    file.read_at(&mut bytes, 0).expect("an infallible simulated disk");
    bytes
}
