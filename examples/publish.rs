//! Posts a message to a room.
//!
//! ```console
//! $ cargo run --example publish -- ops 'backup finished'
//! ```

use syncnet::Client;

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let [room, text] = args.as_slice() else { return Err("usage: publish ROOM TEXT".into()) };

    let mut client = Client::builder().connect()?;
    let receipt = client.send(room, text.as_str())?;
    println!("stored as message {} in {room}", receipt.seq);
    Ok(())
}
