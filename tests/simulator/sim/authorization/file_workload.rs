//! Generates the operations and requests about files. Any client may use any file, also one that another key has reserved.

use syncnet::model::{Amendment, FileRequest, Notice, Operation, Request};
use syncnet::types::{Blob, FileId};

use super::files::{FILE_NAME, FILE_SIZE, File, bytes_of};
use super::model::Permission;
use super::workload::Workload;

/// The ids of file requests are above those of all other requests.
pub const FIRST_FILE_REQUEST: u64 = 1_000_000;

impl Workload<'_> {
    /// Picks a recent file, usually one that matches. Now and then, it picks one that does not exist.
    fn file(&mut self, matches: impl Fn(&File) -> bool) -> (FileId, Option<File>) {
        let files = &self.checker.model.files;
        let listed = self.checker.files.listed.iter().rev().copied();
        let likely: Vec<_> = listed.filter(|id| files.get(id).is_some_and(&matches)).take(6).collect();
        let all: Vec<_> = files.keys().rev().take(12).copied().chain([FileId(1), FileId(u64::MAX)]).collect();
        let id = self.prefer(&likely, &all);
        (id, self.checker.model.files.get(&id).copied())
    }

    /// Picks a file to download, half of the time one in a room that the client cannot read.
    fn file_to_read(&mut self) -> FileId {
        let rooms = self.checker.model.rooms.keys().copied();
        let hidden: Vec<_> = rooms.filter(|room| !self.permits(Permission::Read(*room))).collect();
        let is_hidden = self.rng.chance(50);
        self.file(|file| file.seq.is_some() && hidden.contains(&file.room) == is_hidden).0
    }

    fn file_request_id(&mut self) -> u64 {
        self.checker.files.requests += 1;
        FIRST_FILE_REQUEST + self.checker.files.requests
    }

    fn send_file_request(&mut self, request: FileRequest) {
        let id = self.file_request_id();
        self.client.query(id, Request::File { id, request }, &mut self.checker.requests);
    }

    fn operate(&mut self, operation: Operation<'static>) {
        self.client.operate(operation, None, &mut self.checker.requests);
    }

    pub fn send_file_requests(&mut self) {
        let (credentials, is_intruder) = (self.client.sender.credentials.clone(), self.rng.chance(25));
        let (id, file) = self.file(|it| it.seq.is_none() && credentials.contains(&it.owner) != is_intruder);
        let is_own = file.is_some_and(|file| credentials.contains(&file.owner));
        if is_intruder || (is_own && file.is_some_and(|file| file.seq.is_none())) {
            self.continue_upload(id, file, is_own);
        } else {
            let (room, size) = (self.room(Permission::Post), self.rng.chance(90).then_some(FILE_SIZE));
            self.operate(Operation::ReserveFile { room, size, dedup: None });
        }
        let file = self.file_to_read();
        let (offset, length) = (self.rng.below(FILE_SIZE), self.rng.between(1, FILE_SIZE) as u32);
        let request =
            if self.rng.chance(30) { FileRequest::Info { file } } else { FileRequest::Read { file, offset, length } };
        self.send_file_request(request);
        if self.checker.files.requests.is_multiple_of(4) {
            let id = FIRST_FILE_REQUEST - 1;
            self.client.query(id, Request::OwnFiles { id, after: None }, &mut self.checker.requests);
        }
        if self.rng.chance(8)
            && let (_, Some(File { room, seq: Some(seq), .. })) = self.file(|it| credentials.contains(&it.owner))
        {
            self.operate(Operation::Amend { room, seq, amendment: Amendment::Deleted });
        }
    }

    /// Downloads a file over HTTP. This must be the connection's only request.
    pub fn download(&mut self, is_local: bool) {
        let key = self.key(true);
        let (headers, file) = (self.http_headers(key, is_local), self.file_to_read());
        self.client.sent.extend(format!("GET /api/v1/files/{file}/{FILE_NAME} HTTP/1.1\r\n{headers}\r\n").bytes());
        self.client.expect_download(file);
    }

    fn continue_upload(&mut self, file: FileId, model: Option<File>, is_own: bool) {
        let other = self.room(Permission::Post);
        let room = self.prefer(model.map(|it| it.room).as_slice(), &[other]);
        match (self.rng.below(10), self.checker.files.attachment(file)) {
            (0, _) => self.operate(Operation::CancelFile { file }),
            (2.., Some(attachment)) => {
                let notice = Notice { text: self.text().into(), ..Notice::default() }.into();
                self.operate(Operation::PostFile { room, notice, attachment: attachment.into(), dedup: None });
            }
            _ => {
                let bytes = Blob::new(&if is_own { bytes_of(file) } else { vec![b'x'; FILE_SIZE as usize] });
                self.send_file_request(FileRequest::Write { file, offset: 0, bytes });
                self.send_file_request(FileRequest::Finish { file, size: FILE_SIZE });
            }
        }
    }
}
