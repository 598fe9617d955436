//! Tests that `syncnet send` posts its first line in the commit that opens its session, and exactly once if the connection
//! fails at that moment.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use serde_json::Value;

use crate::support::cluster::{Cluster, Options};
use crate::support::run::run;
use crate::support::{TIMEOUT, uninterrupted, wait_until};

const TEXT: &str = "the first line";

#[derive(Clone, Copy, PartialEq)]
enum Fault {
    None,
    /// The server gets the post, and the client no response.
    LostResponse,
    /// The client's connection ends, and the post stays in the network.
    DelayedRequest,
}

/// The connection to the server, and what the client has sent that has not reached it.
struct Held {
    server: TcpStream,
    bytes: Vec<u8>,
}

fn read_frame(stream: &mut TcpStream) -> Vec<u8> {
    let mut frame = vec![0; 4];
    stream.read_exact(&mut frame).unwrap();
    frame.resize(4 + u32::from_le_bytes(frame[..].try_into().unwrap()) as usize, 0);
    stream.read_exact(&mut frame[4..]).unwrap();
    frame
}

/// Relays one connection to a server, and injects the fault after the welcome. Returns the relay's address.
fn relay(address: String, fault: Fault) -> (String, JoinHandle<Held>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let own_address = listener.local_addr().unwrap().to_string();
    let relay = move || {
        let (mut client, mut server) = (listener.accept().unwrap().0, TcpStream::connect(address).unwrap());
        drop(listener);
        client.set_read_timeout(Some(TIMEOUT)).unwrap();
        server.write_all(&read_frame(&mut client)).unwrap();
        let welcome = read_frame(&mut server);
        // This is the slow link on which the line is ready before the welcome arrives.
        thread::sleep(Duration::from_millis(500));
        client.write_all(&welcome).unwrap();
        let mut bytes = Vec::new();
        while !bytes.windows(TEXT.len()).any(|window| window == TEXT.as_bytes()) {
            bytes.extend(read_frame(&mut client));
        }
        if fault != Fault::DelayedRequest {
            server.write_all(&std::mem::take(&mut bytes)).unwrap();
        }
        if fault == Fault::None {
            let (mut from, mut to) = (server.try_clone().unwrap(), client.try_clone().unwrap());
            thread::spawn(move || std::io::copy(&mut from, &mut to));
            let _ = std::io::copy(&mut client, &mut server);
        }
        let _ = client.shutdown(Shutdown::Both);
        Held { server, bytes }
    };
    (own_address, thread::spawn(relay))
}

fn start() -> Cluster {
    let cluster = Cluster::start(Options::default());
    cluster.syncnet(&["send", "ops", "earlier"], "").code(0);
    wait_until("all servers have the latest feature level", || {
        let status = cluster.status(&["--json"]).json().remove(0);
        status["servers"].as_array().unwrap().iter().all(|it| it["feature_level"] == it["supported_level"])
    });
    cluster.await_applied();
    cluster
}

/// Returns whether the log of server1 has an entry that opens a session and posts the text.
fn has_shared_entry(cluster: &Cluster) -> bool {
    let mut dump = cluster.bare_command("syncnetctl", &["log", "dump", "--json"]);
    dump.arg(cluster.data_dir("server1"));
    run(dump, "").json().iter().any(|row| row["commands"][0]["entry"] == "open" && row["commands"][1]["text"] == TEXT)
}

fn texts(cluster: &Cluster, room: &str) -> Vec<Value> {
    cluster.messages("server2", room).json().iter().map(|message| message["text"].clone()).collect()
}

#[test]
fn the_first_line_shares_the_entry_that_opens_the_session() {
    let cluster = start();
    let (address, relay) = relay(cluster.address("server1"), Fault::None);
    let sent =
        cluster.syncnet(&["send", "--json", "--only", "-s", &address, "ops"], &format!("{TEXT}\nsecond\n")).code(0);
    assert_eq!(sent.json().iter().map(|line| line["seq"].clone()).collect::<Vec<_>>(), [2, 3]);
    relay.join().unwrap().server.shutdown(Shutdown::Both).unwrap();
    assert_eq!(texts(&cluster, "ops"), ["earlier", TEXT, "second"]);
    assert!(has_shared_entry(&cluster));
}

#[test]
fn the_first_line_is_posted_once_if_its_connection_fails() {
    for fault in [Fault::LostResponse, Fault::DelayedRequest] {
        let cluster = start();
        let (address, relay) = relay(cluster.address("server1"), fault);
        let sent =
            cluster.syncnet(&["send", "--json", "-s", &address, "-s", &cluster.address("server2"), "ops", TEXT], "");
        assert_eq!(sent.code(0).json()[0]["seq"], 2);
        let Held { mut server, bytes } = relay.join().unwrap();
        server.write_all(&bytes).unwrap();
        wait_until("the post that was sent first is in the log", || has_shared_entry(&cluster));
        server.shutdown(Shutdown::Write).unwrap();
        let _ = uninterrupted(|| server.read_to_end(&mut Vec::new()));
        assert_eq!(texts(&cluster, "ops"), ["earlier", TEXT]);
    }
}

#[test]
fn a_first_line_without_a_response_has_an_unknown_outcome() {
    let cluster = start();
    let (address, relay) = relay(cluster.address("server1"), Fault::LostResponse);
    let sent = cluster.syncnet(&["send", "--timeout", "3", "--only", "-s", &address, "ops", TEXT], "").code(6);
    assert!(sent.stderr.contains("1 line may or may not have been posted"), "{sent:?}");
    relay.join().unwrap();
}

#[test]
fn a_first_line_whose_key_was_used_in_another_room_is_not_reported_as_posted() {
    let cluster = start();
    cluster.syncnet(&["send", "--id", "job-1", "other", TEXT], "").code(0);
    let (address, relay) = relay(cluster.address("server1"), Fault::None);
    let sent = cluster.syncnet(&["send", "--id", "job-1", "--only", "-s", &address, "ops", TEXT], "").code(1);
    assert!(sent.stderr.contains("already posted to another room"), "{sent:?}");
    relay.join().unwrap().server.shutdown(Shutdown::Both).unwrap();
    assert_eq!(texts(&cluster, "ops"), ["earlier"]);
}
