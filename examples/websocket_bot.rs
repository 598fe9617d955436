//! A bot that replies to `ping` with `pong`. It uses only the WebSocket API, so it is easy to port to another language.
//!
//! ```console
//! $ cargo run --example websocket_bot -- 127.0.0.1:8010 lobby
//! ```
//!
//! It runs as a guest and exits when its server fails. `docs/reference/websocket-api.md` explains authentication and reconnecting.

use std::error::Error;
use std::net::TcpStream;

use serde_json::{Value, json};
use tungstenite::WebSocket;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

struct Bot {
    socket: WebSocket<TcpStream>,
    /// The numbers of the last operation that was sent and of the last that was acknowledged.
    sent: u64,
    acknowledged: u64,
}

impl Bot {
    fn send(&mut self, request: &Value) -> Result<()> {
        Ok(self.socket.send(request.to_string().into())?)
    }

    fn submit(&mut self, operation: &Value) -> Result<()> {
        self.sent += 1;
        self.send(&json!({"type": "act", "n": self.sent, "oldest": self.acknowledged + 1, "act": operation}))
    }

    fn on_ack(&mut self, ack: &Value) -> Result<()> {
        self.acknowledged = ack["n"].as_u64().ok_or("acknowledgement without a number")?;
        if ack["code"].is_string() {
            return Err(format!("operation rejected: {}", ack["text"]).into());
        }
        // The first operation returned the room and its latest position. Follow it from there.
        if let (1, Some(position)) = (self.acknowledged, ack["position"].as_u64()) {
            self.send(&json!({"type": "subscribe", "id": 1, "room": ack["room"], "from": {"position": position + 1}}))?;
        }
        Ok(())
    }

    fn on_message(&mut self, message: &Value, room: &str) -> Result<()> {
        match message["type"].as_str().unwrap_or_default() {
            "welcome" => {
                let (key, secret) = (random_hex::<32>()?, random_hex::<16>()?);
                // A guest's name is tied to its key, and this bot does not keep the key.
                let name = format!("pingbot-{}", random_hex::<2>()?);
                self.send(&json!({"type": "open", "name": name, "key": key, "secret": secret}))
            }
            "opened" => self.submit(&json!({"create": {"room": room}})),
            "acks" => message["acks"].as_array().into_iter().flatten().try_for_each(|ack| self.on_ack(ack)),
            "subscribed" => {
                println!("listening in {room}");
                Ok(())
            }
            "item" if message["event"] == "message" && message["text"] == "ping" => {
                self.submit(&json!({"post": {"room": message["room"], "text": "pong"}}))
            }
            "open_refused" | "refused" | "resend" | "fatal" => Err(message.to_string().into()),
            _ => Ok(()),
        }
    }
}

fn random_hex<const N: usize>() -> Result<String> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).map_err(|error| error.to_string())?;
    Ok(hex::encode(bytes))
}

fn main() -> Result<()> {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let [server, room] = args.as_slice() else { return Err("usage: websocket_bot HOST:HTTP_PORT ROOM".into()) };

    let (socket, _) = tungstenite::client(format!("ws://{server}/api/v1/chat"), TcpStream::connect(server)?)?;
    let mut bot = Bot { socket, sent: 0, acknowledged: 0 };
    loop {
        if let tungstenite::Message::Text(text) = bot.socket.read()? {
            bot.on_message(&serde_json::from_str(&text)?, room)?;
        }
    }
}
