//! Files in the model. A file has the permissions of its room, only the key that reserved it may write, post or cancel it,
//! and a hidden file looks like a missing one. A client that has proved the cluster secret may read every posted file.

use std::collections::BTreeMap;

use syncnet::model::{Attachment, ErrorCode, FileContent, FileRequest, Operation, Outcome, Request, RoomEvent};
use syncnet::types::{FileId, RoomId, Seq};

use super::checker::Checker;
use super::model::{Context, Credential, Model, Permission, RoomKind};
use super::operations::Actor;
use super::reads::Read;
use super::timeline::DELETED;
use crate::sim::tolerances::{Tolerance, tolerate};

pub const FILE_NAME: &str = "report.txt";
pub const FILE_SIZE: u64 = 16;
/// How much earlier than its response a write may have been authorized, in milliseconds. It waits for the disk.
const DISK_WAIT_MS: u64 = 10_000;

/// Returns the bytes that the owner of a file writes.
pub fn bytes_of(file: FileId) -> Vec<u8> {
    format!("file {:011}", file.0).into_bytes()
}

/// Removes the description of a file from the text form of its message. That of a deleted message must have none.
pub fn own_text(text: &str) -> &str {
    let suffix = format!(" [file: {FILE_NAME}, {FILE_SIZE} B]");
    text.strip_suffix(&suffix).filter(|own| *own != DELETED).unwrap_or(text)
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct File {
    pub room: RoomId,
    pub owner: Credential,
    /// Its message, once it is posted.
    pub seq: Option<Seq>,
}

/// What the workload needs to generate requests.
#[derive(Default)]
pub struct FileHints {
    /// The files that the real table lists.
    pub listed: Vec<FileId>,
    pub contents: BTreeMap<FileId, FileContent>,
    /// The number of requests so far. Each has an id of its own.
    pub requests: u64,
}

impl FileHints {
    pub fn attachment(&self, id: FileId) -> Option<Attachment> {
        let mut attachment = Attachment::default();
        (attachment.id, attachment.name, attachment.size) = (id, FILE_NAME.to_string(), FILE_SIZE);
        attachment.media_type.clone_from(&self.contents.get(&id)?.media_type);
        Some(attachment)
    }
}

/// A response to a file request.
#[derive(Clone, Debug)]
pub enum FileDisclosure {
    /// How much of an upload the server has.
    Progress,
    Stored,
    Info,
    Data {
        offset: u64,
        bytes: Vec<u8>,
    },
    Rejected {
        code: String,
        text: String,
    },
}

/// Checks a reservation or a cancellation, and applies it. `has_removed` is whether the real table has shrunk.
pub fn apply(
    model: &mut Model,
    actor: Actor,
    (operation, outcome): (&Operation<'_>, &Outcome),
    has_removed: bool,
) -> Result<&'static str, String> {
    match (operation, outcome) {
        (&Operation::ReserveFile { room, .. }, &Outcome::Reserved { file, .. }) => {
            actor.require(model, Permission::Post(room))?;
            model.files.insert(file, File { room, owner: actor.credential, seq: None });
            Ok("files reserved")
        }
        (Operation::CancelFile { file }, Outcome::Done) if has_removed => {
            let is_own = model.files.remove(file).is_some_and(|it| it.owner == actor.credential && it.seq.is_none());
            ensure!(is_own, "{actor:?} cancelled a file that is not its upload");
            Ok("uploads cancelled")
        }
        (Operation::CancelFile { file }, Outcome::Done) => {
            if model.files.get(file).is_some_and(|it| it.owner == actor.credential && it.seq.is_none()) {
                tolerate(Tolerance::CancellationWithoutEffect);
            }
            Ok("cancellations without effect")
        }
        _ => Err(format!("the model has no rule for this operation with {outcome:?}")),
    }
}

/// Checks that a message has its author's own upload for that room.
pub fn post(model: &mut Model, actor: Actor, id: FileId, item: &RoomEvent<'_>) -> Result<(), String> {
    let file = model.files.get_mut(&id).ok_or("the file is not reserved")?;
    ensure!(*file == File { room: item.room, owner: actor.credential, seq: None }, "{actor:?} posted {file:?}");
    file.seq = Some(item.seq);
    Ok(())
}

/// Checks a response. Returns the name of the coverage counter to increment.
pub fn check(checker: &Checker, disclosure: &FileDisclosure, read: &Read) -> Result<&'static str, String> {
    let [(sent, Request::File { request, .. })] = &read.requests[..] else {
        // A server that closes an idle HTTP connection sends status 503, in case a request is on its way.
        let is_closing = matches!(disclosure, FileDisclosure::Rejected { code, .. } if code == ErrorCode::Busy.name());
        ensure!(is_closing && read.requests.is_empty(), "a response belongs to no file request");
        return Ok("idle connections closed");
    };
    let (id, context) = (request.file(), read.context);
    let holds_since = |from, rule: &dyn Fn(&Model, &File, Credential) -> bool| {
        let holds = |model: &Model| {
            model.files.get(&id).is_some_and(|file| read.credentials.iter().any(|it| rule(model, file, *it)))
        };
        checker.models(from, read.applied.1).any(holds)
    };
    let may_write = |from, context| {
        holds_since(from, &|model, file, it| {
            file.owner == it && file.seq.is_none() && model.permits(it, Permission::Post(file.room), context)
        })
    };
    let may_read = |is_backup: bool| {
        holds_since(read.applied.0, &|model, file, it| {
            let message = file.seq.map(|seq| &checker.timelines[&file.room].messages[&seq]);
            let exists =
                message.is_some_and(|it| !it.is_deleted(read.applied.0)) && model.rooms.contains_key(&file.room);
            exists
                && if is_backup {
                    it == Credential::SecretProof
                } else {
                    model.permits(it, Permission::Read(file.room), context)
                }
        })
    };
    let (kind, is_permitted) = match disclosure {
        FileDisclosure::Progress => {
            let earlier = Context { time_ms: context.time_ms.saturating_sub(DISK_WAIT_MS), ..context };
            let was_permitted = || may_write(*sent, earlier) && tolerate(Tolerance::RevokedPermissionUsed);
            ("upload steps permitted", may_write(read.applied.0, context) || was_permitted())
        }
        FileDisclosure::Stored => ("uploads finished", may_write(read.applied.0, context)),
        FileDisclosure::Info => ("files described", may_read(false) || may_read(true)),
        FileDisclosure::Data { offset, bytes } => {
            ensure!(bytes_of(id)[*offset as usize..].starts_with(bytes), "the file has bytes from another key");
            if may_read(false) { ("files read", true) } else { ("files read with the cluster secret", may_read(true)) }
        }
        FileDisclosure::Rejected { code, text } => {
            let is_upload = matches!(request, FileRequest::Write { .. } | FileRequest::Finish { .. });
            // A bot gets the same rejection whether or not the file exists.
            let as_bot = || {
                let is_bot =
                    |model: &Model, it| !is_upload && model.key(it, context).is_some_and(|key| key.bot.is_some());
                let models = checker.models(*sent, read.applied.1);
                models.flat_map(move |model| read.credentials.iter().map(move |it| is_bot(model, *it)))
            };
            if code == ErrorCode::NotPermitted.name() && as_bot().any(|is_bot| is_bot) {
                return Ok("file reads by bots rejected");
            }
            ensure!(
                code != ErrorCode::NoSuchFile.name() || as_bot().any(|is_bot| !is_bot),
                "a bot learns of a missing file"
            );
            let is_visible = holds_since(*sent, &|model, file, it| {
                let account = model.key(it, context).map(|key| key.account);
                let room = model.rooms.get(&file.room).filter(|_| file.seq.is_some() && !is_upload);
                let sees_room = room
                    .is_some_and(|room| room.kind == RoomKind::Public || account.is_some_and(|it| room.has_member(it)));
                sees_room || file.owner == it
            });
            // A backup may read every file.
            if is_visible || (!is_upload && may_read(true)) {
                return Ok("requests for visible files rejected");
            }
            // These are the rejections that do not depend on the file.
            let is_missing = code == ErrorCode::NoSuchFile.name() && text == ErrorCode::NoSuchFile.message();
            let is_general =
                [ErrorCode::Busy, ErrorCode::LoginNeeded, ErrorCode::Suspended].iter().any(|it| it.name() == code);
            ensure!(is_missing || is_general, "a rejection reveals a hidden file");
            let kind = match holds_since(read.applied.0, &|_, file, _| file.seq.is_none() == is_upload) {
                true if is_upload => "uploads of other keys hidden",
                true => "files of other rooms hidden",
                false => "missing files rejected",
            };
            (kind, true)
        }
    };
    ensure!(is_permitted, "unauthorized access to a file");
    Ok(kind)
}
