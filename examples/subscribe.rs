//! Prints the last ten messages of a room, then new ones until it is interrupted.
//!
//! ```console
//! $ cargo run --example subscribe -- ops
//! ```

use syncnet::{Client, Event, Start};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let room = std::env::args().nth(1).ok_or("usage: subscribe ROOM")?;

    let client = Client::builder().connect()?;
    for event in client.subscribe(&room, Start::Last(10))? {
        match event? {
            Event::Message(message) => println!("{} <{}> {}", message.seq, message.user, message.text),
            Event::Edited { seq, text, .. } => println!("{seq} was edited: {text}"),
            Event::Deleted { seq, .. } => println!("{seq} was deleted"),
            _ => {}
        }
    }
    Ok(())
}
