//! The operator channel of a real server: who can open it, and what others get instead.

use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};

use rustix::process::Signal;
use syncnet::client::operator_channel::{ChannelError, OperatorChannel};
use syncnet::config::Secret;
use syncnet::model::{Request, Response};
use syncnet::protocol::native::{encode_request, encode_response};
use syncnet::protocol::wire::operator::PREAMBLE;

use crate::support::cluster::{Cluster, Options, SECRET};
use crate::support::{TIMEOUT, wait_until};

const CLOSED: Options = Options {
    cluster: "[chat]\nauth = \"closed\"\n",
    unicast: true,
    secret: true,
    single_server: true,
    descriptor_limit: None,
    slow_timing: false,
};

fn connect(cluster: &Cluster, name: &str, secret: &str) -> Result<OperatorChannel, ChannelError> {
    OperatorChannel::connect(&cluster.address("server1"), name, &[Secret(hex::decode(secret).unwrap())], TIMEOUT)
}

#[test]
fn the_secret_makes_a_client_the_operator_until_it_is_rotated_out() {
    let cluster = Cluster::start(CLOSED);
    let mut channel = connect(&cluster, "test", SECRET).unwrap();
    // This is more than fits into one record in each direction.
    for id in 0..2000 {
        channel.send(&Request::Status { id }).unwrap();
        if id % 500 == 499 {
            for expected in id - 499..=id {
                assert!(matches!(channel.receive(), Ok(Response::Status { id, .. }) if id == expected));
            }
        }
    }

    let next = "ab".repeat(32);
    let reload = |text: &str| {
        let reloads = || cluster.log("server1").matches("cluster secret(s)").count();
        let before = reloads();
        std::fs::write(cluster.path("cluster.secret"), text).unwrap();
        cluster.signal("server1", Signal::HUP);
        wait_until("the secrets are reloaded", || reloads() > before);
    };
    reload(&format!("{SECRET}\nnext: {next}"));
    connect(&cluster, "test", SECRET).unwrap();
    connect(&cluster, "test", &next).unwrap();
    reload(&next);
    assert!(matches!(channel.receive(), Err(ChannelError::Closed(_))));
    assert_eq!(connect(&cluster, "test", SECRET).unwrap_err(), ChannelError::WrongSecret);
}

#[test]
fn a_handshake_does_not_outlive_its_secret() {
    let cluster = Cluster::start(CLOSED);
    let relay = TcpListener::bind("127.0.0.1:0").unwrap();
    let (address, secret) = (relay.local_addr().unwrap().to_string(), Secret(hex::decode(SECRET).unwrap()));
    let client = std::thread::spawn(move || OperatorChannel::connect(&address, "test", &[secret], TIMEOUT));
    let (mut near, _) = relay.accept().unwrap();
    let mut far = TcpStream::connect(cluster.address("server1")).unwrap();
    let mut offer = vec![0; PREAMBLE.len() + 4 + 48];
    near.read_exact(&mut offer).unwrap();
    far.write_all(&offer).unwrap();
    let (mut from_server, mut to_client) = (far.try_clone().unwrap(), near.try_clone().unwrap());
    std::thread::spawn(move || std::io::copy(&mut from_server, &mut to_client));

    // The client has completed the handshake once its hello arrives. Hold that back until the secret is replaced.
    near.peek(&mut [0]).unwrap();
    std::fs::write(cluster.path("cluster.secret"), "ab".repeat(32)).unwrap();
    cluster.signal("server1", Signal::HUP);
    wait_until("the secrets are reloaded", || cluster.log("server1").contains("cluster secret(s)"));
    std::thread::spawn(move || std::io::copy(&mut near, &mut far));
    let error = client.join().unwrap().unwrap_err().to_string();
    assert!(error.contains("secret has changed"), "{error}");
}

#[test]
fn wrong_secrets_are_counted_and_limited() {
    let cluster = Cluster::start(CLOSED);
    assert_eq!(connect(&cluster, "other", SECRET).unwrap_err(), ChannelError::WrongSecret);
    let wrong = "cd".repeat(32);
    let tries = (0..100).take_while(|_| connect(&cluster, "test", &wrong).unwrap_err() == ChannelError::WrongSecret);
    assert!((5..30).contains(&tries.count()));
    assert_eq!(connect(&cluster, "test", &wrong).unwrap_err(), ChannelError::TooManyTries);
    connect(&cluster, "test", SECRET).expect("the right secret is not throttled");
    wait_until("the rejection is logged", || cluster.log("server1").contains("kind=cluster_secret"));
}

#[test]
fn a_server_without_a_secret_has_no_operator_channel() {
    let cluster = Cluster::start(Options { secret: false, ..CLOSED });
    assert_eq!(connect(&cluster, "test", "").unwrap_err(), ChannelError::NoSecret);
}

#[test]
fn plaintext_after_a_valid_offer_is_not_served() {
    let cluster = Cluster::start(CLOSED);
    let mock = TcpListener::bind("127.0.0.1:0").unwrap();
    let (address, secret) = (mock.local_addr().unwrap().to_string(), Secret(hex::decode(SECRET).unwrap()));
    let client = std::thread::spawn(move || OperatorChannel::connect(&address, "test", &[secret], TIMEOUT));
    let (mut stream, _) = mock.accept().unwrap();
    let mut bytes = vec![0; PREAMBLE.len() + 4 + 48];
    stream.read_exact(&mut bytes).unwrap();

    // Both releases respond like this.
    let text = format!("a frame of {} bytes; the limit is 1024", u32::from_le_bytes(PREAMBLE));
    let mut response = Vec::new();
    encode_response(1, &Response::Fatal { text }, &mut response);
    stream.write_all(&response).unwrap();
    assert_eq!(client.join().unwrap().unwrap_err(), ChannelError::OlderRelease);

    encode_request(&Request::Hello { agent: "test".to_string() }, &mut bytes);
    encode_request(&Request::Status { id: 1 }, &mut bytes);
    let mut stream = TcpStream::connect(cluster.address("server1")).unwrap();
    stream.write_all(&bytes).unwrap();
    response.clear();
    stream.read_to_end(&mut response).unwrap();
    assert!(String::from_utf8_lossy(&response).contains("malformed handshake"), "{response:?}");
}
