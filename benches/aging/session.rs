//! An account's session. Sending and waiting are separate steps, so that one thread can keep many sessions busy.

use syncnet::model::{
    Attachment, FileRequest, FileResponse, Operation, OperationHeader, Outcome, Request, Response, SequencedOperation,
};
use syncnet::types::{Blob, ClientSeq, FileId, Lamport};

use crate::connection::Connection;
use crate::texts;

pub struct Session {
    pub connection: Connection,
    name: String,
    head: OperationHeader,
    unacknowledged: Vec<Request>,
}

impl Session {
    pub fn open(mut connection: Connection, account: usize) -> Session {
        let (name, key) = (texts::user(account), texts::key(account).0);
        let secret = std::array::from_fn(|n| !key[n]);
        let response = connection.request(Request::Open { name, key, secret, lamport: Lamport(0), is_guess: false });
        let Response::Opened { session, name, .. } = response else { panic!("{response:?}") };
        let head = OperationHeader { session, ..OperationHeader::default() };
        Session { connection, name, head, unacknowledged: Vec::new() }
    }

    /// Sends a batch. The previous one must have been acknowledged.
    pub fn submit(&mut self, operations: Vec<Operation<'static>>) {
        self.head.unacknowledged = ClientSeq(self.head.seq.0 + 1);
        for act in operations {
            self.head.seq.0 += 1;
            let user = self.name.clone().into();
            self.unacknowledged.push(Request::Act(SequencedOperation { head: self.head, user, act }));
        }
        self.connection.send(&self.unacknowledged);
    }

    /// Waits for the outcomes of the batch. Panics if one is a refusal.
    pub fn outcomes(&mut self) -> Vec<Outcome> {
        let requests = std::mem::take(&mut self.unacknowledged);
        let mut outcomes = vec![None; requests.len()];
        while let Some(missing) = outcomes.iter().position(Option::is_none) {
            match self.connection.receive() {
                Response::Acks(acks) => {
                    for ack in acks.into_iter().filter(|ack| ack.seq >= self.head.unacknowledged) {
                        let at = (ack.seq.0 - self.head.unacknowledged.0) as usize;
                        assert!(!matches!(ack.outcome, Outcome::Refused(_)), "{ack:?} for {:?}", requests[at]);
                        outcomes[at] = Some(ack.outcome);
                    }
                }
                Response::Resend { .. } => self.connection.send(&requests[missing..]),
                Response::File { .. } => {}
                other => panic!("{other:?}"),
            }
        }
        outcomes.into_iter().flatten().collect()
    }

    pub fn start_upload(&mut self, file: FileId, contents: &str) {
        let request = FileRequest::Write { file, offset: 0, bytes: Blob::new(contents.as_bytes()) };
        self.connection.send(&[Request::File { id: 1, request }, finish(file, contents)]);
    }

    /// Waits until a majority has the file.
    pub fn await_upload(&mut self, file: FileId, contents: &str) -> Attachment {
        loop {
            match self.connection.receive() {
                Response::File { id: 2, response } => match *response {
                    FileResponse::Stored(attachment) => return attachment,
                    FileResponse::Expected { offset: 0 } => self.start_upload(file, contents),
                    _ => self.connection.send(&[finish(file, contents)]),
                },
                // A batch that was sent twice may be acknowledged twice.
                Response::File { .. } | Response::Acks(_) | Response::Resend { .. } => {}
                other => panic!("{other:?}"),
            }
        }
    }
}

fn finish(file: FileId, contents: &str) -> Request {
    Request::File { id: 2, request: FileRequest::Finish { file, size: contents.len() as u64 } }
}
