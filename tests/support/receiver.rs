//! An HTTP server that records the requests of a cluster's deliveries.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};

use serde_json::Value;

use super::wait_until;

/// In place of a status: read the request, and never respond.
pub const HANG: u16 = 0;
/// The status that asks for a pause of ten minutes, as the push service of Windows does.
pub const THROTTLED: u16 = 406;

#[derive(Clone, Debug)]
pub struct Received {
    pub path: String,
    /// By lowercase name.
    pub headers: BTreeMap<String, String>,
    pub body: String,
    /// The status of the response.
    pub status: u16,
}

impl Received {
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.body).unwrap()
    }
}

#[derive(Clone, Copy)]
struct Reply {
    status: u16,
    text: &'static str,
}

#[derive(Clone)]
pub struct Receiver {
    pub url: String,
    reply: Arc<Mutex<Reply>>,
    received: Arc<Mutex<Vec<Received>>>,
}

impl Receiver {
    pub fn start() -> Receiver {
        Receiver::on(TcpListener::bind("127.0.0.1:0").unwrap())
    }

    pub fn on(listener: TcpListener) -> Receiver {
        let url = format!("http://{}", listener.local_addr().unwrap());
        let reply = Arc::new(Mutex::new(Reply { status: 200, text: "" }));
        let receiver = Receiver { url, reply, received: Arc::default() };
        let shared = receiver.clone();
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let receiver = shared.clone();
                std::thread::spawn(move || receiver.serve(BufReader::new(stream)));
            }
        });
        receiver
    }

    fn serve(&self, mut stream: BufReader<TcpStream>) -> Option<()> {
        loop {
            let head: Vec<_> =
                (&mut stream).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
            let path = head.first()?.split(' ').nth(1)?.to_string();
            let fields = head[1..].iter().filter_map(|line| line.split_once(": "));
            let headers: BTreeMap<_, _> =
                fields.map(|(name, value)| (name.to_lowercase(), value.to_string())).collect();
            let mut body = vec![0; headers.get("content-length")?.parse().ok()?];
            stream.read_exact(&mut body).ok()?;
            let body = String::from_utf8(body).ok()?;
            let Reply { status, text } = *self.reply.lock().unwrap();
            self.received.lock().unwrap().push(Received { path, headers, body, status });
            if status != HANG {
                let header = if status == THROTTLED { "Retry-After: 600" } else { "Location: /redirected" };
                let response =
                    format!("HTTP/1.1 {status} X\r\n{header}\r\nContent-Length: {}\r\n\r\n{text}", text.len());
                stream.get_mut().write_all(response.as_bytes()).ok()?;
            }
        }
    }

    pub fn respond_with(&self, status: u16) {
        self.reply_with(status, "");
    }

    pub fn reply_with(&self, status: u16, text: &'static str) {
        *self.reply.lock().unwrap() = Reply { status, text };
    }

    pub fn all(&self) -> Vec<Received> {
        self.received.lock().unwrap().clone()
    }

    /// Waits for a request that contains `text` and gets this status.
    pub fn expect(&self, text: &str, status: u16) -> Received {
        let find = || self.all().into_iter().find(|it| it.body.contains(text) && it.status == status);
        wait_until(&format!("a request with {text:?} gets {status}"), || find().is_some());
        find().unwrap()
    }
}
