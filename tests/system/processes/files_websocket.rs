//! Uploads and downloads over the WebSocket API, as its manual describes them, with tungstenite as the client.

use std::net::TcpStream;
use std::time::Duration;

use serde_json::{Value, json};
use tungstenite::protocol::frame::Frame;
use tungstenite::protocol::frame::coding::{Data, OpCode};
use tungstenite::{Message, WebSocket};

use crate::support::cluster::{Cluster, Options};
use crate::support::read_message;

const PIECE: usize = 256 * 1024;

pub struct Client {
    socket: WebSocket<TcpStream>,
    operations: u64,
}

impl Client {
    pub fn connect(cluster: &Cluster) -> Client {
        Client::connect_to(cluster, "server1")
    }

    pub fn connect_to(cluster: &Cluster, server: &str) -> Client {
        let address = cluster.http(server);
        let stream = TcpStream::connect(&address).unwrap();
        stream.set_read_timeout(Some(Duration::from_secs(20))).unwrap();
        let socket = tungstenite::client(format!("ws://{address}/api/v1/chat"), stream).unwrap().0;
        let mut client = Client { socket, operations: 0 };
        client.receive("welcome");
        client
    }

    pub fn send(&mut self, request: &Value) {
        self.socket.send(Message::text(request.to_string())).unwrap();
    }

    /// Skips all messages before the next one of this type.
    pub fn receive(&mut self, kind: &str) -> Value {
        loop {
            let Message::Text(text) = read_message(&mut self.socket).unwrap() else { continue };
            let message: Value = serde_json::from_str(&text).unwrap();
            if message["type"] == kind {
                return message;
            }
            assert!(message["type"] != "refused", "{message}");
        }
    }

    pub fn request(&mut self, request: &Value, response: &str) -> Value {
        self.send(request);
        self.receive(response)
    }

    /// Returns the messages of this type that arrive before the response to a new request.
    pub fn drain(&mut self, kind: &str) -> Vec<Value> {
        self.send(&json!({"type": "status", "id": 99}));
        let texts = std::iter::from_fn(|| Some(read_message(&mut self.socket).unwrap())).filter(Message::is_text);
        let messages = texts.map(|text| serde_json::from_slice::<Value>(&text.into_data()).unwrap());
        messages.take_while(|message| message["id"] != 99).filter(|message| message["type"] == kind).collect()
    }

    pub fn submit(&mut self, operation: &Value) -> Value {
        self.operations += 1;
        let request = json!({"type": "act", "n": self.operations, "oldest": self.operations, "act": operation});
        self.request(&request, "acks")["acks"][0].clone()
    }

    /// Sends a write in two fragments, whose lengths are no multiples of the mask's.
    fn write(&mut self, id: u64, file: u64, offset: usize, bytes: &[u8]) {
        let header = [id, file, offset as u64].map(u64::to_be_bytes).concat();
        let mut first = [&[1], &header[..], bytes].concat();
        let last = first.split_off(99);
        for (payload, kind, is_last) in [(first, Data::Binary, false), (last, Data::Continue, true)] {
            self.socket.send(Message::Frame(Frame::message(payload, OpCode::Data(kind), is_last))).unwrap();
        }
    }
}

#[test]
fn a_file_is_uploaded_on_a_second_connection_posted_and_read_back() {
    let mut cluster = Cluster::configured(Options { single_server: true, ..Options::default() });
    cluster.launch_all();
    cluster.await_leader("server1");
    let key = "5d".repeat(32);
    let mut chat = Client::connect(&cluster);
    chat.request(&json!({"type": "open", "name": "mara", "key": key, "secret": "7e".repeat(16)}), "opened");
    let room = chat.submit(&json!({"join": {"room": "lobby"}}))["room"].clone();

    let content: Vec<u8> = (0..PIECE + 1024).map(|n| (n % 251) as u8).collect();
    let size = content.len();
    let reserved = chat.submit(&json!({"reserve_file": {"room": room, "size": size}}));
    assert_eq!(reserved["size_max"], size);
    let file = reserved["file"].as_u64().unwrap();

    let mut transfer = Client::connect(&cluster);
    transfer.request(&json!({"type": "identify", "key": key}), "welcome");
    let finish = json!({"type": "finish_file", "id": 1, "file": file, "size": size});
    assert_eq!(transfer.request(&finish, "file_expected")["offset"], 0);
    for (offset, end) in [(0, PIECE), (PIECE, size)] {
        transfer.write(2, file, offset, &content[offset..end]);
        assert_eq!(transfer.receive("file_written"), json!({"type": "file_written", "id": 2, "offset": end}));
    }
    let mut attachment = loop {
        transfer.send(&finish);
        let response: Value = serde_json::from_slice(&read_message(&mut transfer.socket).unwrap().into_data()).unwrap();
        if response["type"] != "file_replicating" {
            assert_eq!(response["type"], "file_stored", "{response}");
            break response["attachment"].clone();
        }
    };
    attachment["name"] = "core dump".into();
    let posted = chat.submit(&json!({"post_file": {"room": room, "text": "db2 crashed", "attachment": attachment}}));
    let info = transfer.request(&json!({"type": "file_info", "id": 3, "file": file}), "file_info");
    assert_eq!(info["attachment"], attachment);

    let url = format!("http://{}/api/v1/files/{file}/core%20dump", cluster.http("server1"));
    let expected = json!({
        "id": file, "name": "core dump", "size": size, "type": "application/octet-stream",
        "url": url, "text": "db2 crashed", "link": "",
    });
    let subscribe = json!({"type": "subscribe", "id": 4, "room": room, "from": {"position": posted["position"]}});
    let event = chat.request(&subscribe, "item");
    let hit = chat.request(&json!({"type": "search", "id": 5, "words": ["dump"]}), "found")["hits"][0].clone();
    for message in [event, hit] {
        assert_eq!(message["event"], "notice");
        assert_eq!(message["text"], "db2 crashed [file: core dump, 257 KiB]");
        assert_eq!(message["link"], url);
        assert_eq!(message["attachment"], expected);
    }

    for (offset, end) in [(0, PIECE), (PIECE, size)] {
        transfer.send(&json!({"type": "read_file", "id": 6, "file": file, "offset": offset, "length": PIECE}));
        let data =
            std::iter::repeat_with(|| read_message(&mut transfer.socket).unwrap()).find(Message::is_binary).unwrap();
        let header = [6, offset as u64].map(u64::to_be_bytes).concat();
        assert!(data.into_data() == [&[2], &header[..], &content[offset..end]].concat(), "at {offset}");
    }

    let file = chat.submit(&json!({"reserve_file": {"room": room}}))["file"].clone();
    assert_eq!(chat.submit(&json!({"cancel_file": {"file": file}})), json!({"n": chat.operations}));
    let finish = json!({"type": "finish_file", "id": 7, "file": file, "size": 0});
    assert_eq!(transfer.request(&finish, "refused")["code"], "no_such_file");
}
