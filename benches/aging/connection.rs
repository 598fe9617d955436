//! A blocking connection that speaks the native protocol.

use std::io::{BufReader, Read, Write};
use std::net::TcpStream;

use syncnet::model::{KeySecret, Request, Response};
use syncnet::protocol::native::{decode_response, encode_request};

use crate::TIMEOUT;

pub fn connect(address: &str) -> TcpStream {
    let stream = TcpStream::connect(address).expect("connect to the server");
    stream.set_read_timeout(Some(TIMEOUT)).and_then(|()| stream.set_nodelay(true)).expect("socket options");
    stream
}

pub struct Connection(BufReader<TcpStream>);

impl Connection {
    pub fn open(address: &str) -> Connection {
        let mut connection = Connection(BufReader::new(connect(address)));
        connection.request(Request::Hello { agent: "aging".into() });
        connection
    }

    pub fn identified(address: &str, key: KeySecret) -> Connection {
        let mut connection = Connection::open(address);
        connection.request(Request::Identify { key });
        connection
    }

    /// Sends requests in one write.
    pub fn send(&mut self, requests: &[Request]) {
        let mut frames = Vec::with_capacity(160 * requests.len());
        requests.iter().for_each(|request| encode_request(request, &mut frames));
        self.0.get_mut().write_all(&frames).expect("write to the server");
    }

    /// Returns the next response, skipping notifications. Panics if it is a refusal.
    pub fn receive(&mut self) -> Response {
        loop {
            let mut length = [0; 4];
            self.0.read_exact(&mut length).expect("a response");
            let mut body = vec![0; u32::from_le_bytes(length) as usize];
            self.0.read_exact(&mut body).expect("the rest of a frame");
            match decode_response(2, &body).expect("a valid response").into_response() {
                None | Some(Response::Quorum { .. } | Response::Room { id: 0, .. }) => {}
                Some(refusal @ (Response::Refused { .. } | Response::OpenRefused { .. } | Response::Fatal { .. })) => {
                    panic!("{refusal:?}")
                }
                Some(response) => return response,
            }
        }
    }

    pub fn request(&mut self, request: Request) -> Response {
        self.send(&[request]);
        self.receive()
    }
}
