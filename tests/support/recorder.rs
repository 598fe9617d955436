//! A proxy for a server's client port that records what clients send. It terminates TLS with the server's own certificate.

use std::io::{self, ErrorKind, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};

use rustix::event::{PollFd, PollFlags, poll};
use syncnet::config::TlsFiles;
use syncnet::tls::identity::TlsIdentity;
use syncnet::tls::stream::MaybeTlsStream;

use super::cluster::Cluster;

/// The first byte of a TLS connection, and the major version that follows it.
const TLS_HANDSHAKE: [u8; 2] = [22, 3];

pub struct Recorder {
    pub address: String,
    pub pin: String,
    received: Arc<Mutex<Vec<u8>>>,
}

impl Recorder {
    /// Starts the proxy for `server1`, and makes that server advertise it. Call it before the server starts.
    pub fn start(cluster: &Cluster) -> Recorder {
        let files = TlsFiles { certificate: cluster.path("tls/server.crt"), key: cluster.path("tls/server.key") };
        let (identity, listener) = (TlsIdentity::load(&files).unwrap(), TcpListener::bind("127.0.0.1:0").unwrap());
        let (address, server) = (listener.local_addr().unwrap().to_string(), cluster.address("server1"));
        let (path, port) =
            (cluster.path("cluster.toml"), format!("client_port = {}\n", cluster.servers[0].client_port));
        let config = std::fs::read_to_string(&path).unwrap();
        std::fs::write(path, config.replace(&port, &format!("{port}public_client_address = {address:?}\n"))).unwrap();
        let recorder = Recorder { address, pin: identity.pin.to_string(), received: Arc::default() };
        let received = recorder.received.clone();
        std::thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let (server, identity, received) = (server.clone(), identity.clone(), received.clone());
                std::thread::spawn(move || forward(client, TcpStream::connect(server)?, &identity, &received));
            }
        });
        recorder
    }

    pub fn has_received(&self, bytes: &[u8]) -> bool {
        memchr::memmem::find(&self.received.lock().unwrap(), bytes).is_some()
    }
}

fn forward(
    client: TcpStream,
    mut server: TcpStream,
    identity: &TlsIdentity,
    received: &Mutex<Vec<u8>>,
) -> io::Result<()> {
    let (mut start, mut chunk) = ([0; 2], [0; 65_536]);
    client.peek(&mut start)?;
    [&client, &server].into_iter().try_for_each(|socket| socket.set_nodelay(true))?;
    let mut client = MaybeTlsStream::plain(client);
    if start == TLS_HANDSHAKE {
        client.accept_tls(identity.config.clone())?;
    }
    loop {
        let mut sockets = [&client.socket, &server].map(|socket| PollFd::new(socket, PollFlags::IN));
        poll(&mut sockets, None)?;
        let is_request = !sockets[0].revents().is_empty();
        match if is_request { client.read(&mut chunk) } else { server.read(&mut chunk) } {
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Ok(0) | Err(_) => return Ok(()),
            Ok(count) if is_request => {
                received.lock().unwrap().extend_from_slice(&chunk[..count]);
                server.write_all(&chunk[..count])?;
            }
            Ok(count) => client.write_all(&chunk[..count])?,
        }
    }
}
