//! A TCP relay on loopback that can break a link between servers.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::{fs, thread};

use super::cluster::Cluster;
use super::wait_until;

/// Starts three servers so that the links between server1 and `peers` are relayed, whichever side dials. They work one way
/// only while `is_broken` is set.
pub fn launch_with_relays(cluster: &mut Cluster, peers: &[&str], is_broken: &Arc<AtomicBool>) {
    let direct = fs::read_to_string(cluster.path("cluster.toml")).unwrap();
    for id in ["server2", "server3", "server1"] {
        let others = match id {
            "server1" => peers,
            _ if peers.contains(&id) => &["server1"],
            _ => &[],
        };
        let mut configuration = direct.clone();
        for other in others {
            let port = cluster.server_mut(other).peer_port;
            let [old, new] = [port, relay(port, Arc::clone(is_broken))].map(|port| format!("peer_port = {port}\n"));
            configuration = configuration.replace(&old, &new);
        }
        fs::write(cluster.path("cluster.toml"), configuration).unwrap();
        cluster.launch(id);
        wait_until("the server has read its configuration", || cluster.log(id).contains("listening on"));
    }
    cluster.await_leader("server3");
}

/// Relays connections to a local port, and returns its own port. While `drops_replies` is set, nothing flows back.
fn relay(port: u16, drops_replies: Arc<AtomicBool>) -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let own_port = listener.local_addr().unwrap().port();
    let copy = |mut from: TcpStream, mut to: TcpStream, drops: Arc<AtomicBool>| {
        thread::spawn(move || {
            let mut bytes = [0; 4096];
            while let Ok(n @ 1..) = from.read(&mut bytes)
                && (drops.load(Ordering::Relaxed) || to.write_all(&bytes[..n]).is_ok())
            {}
            let _ = to.shutdown(Shutdown::Both);
        })
    };
    thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let Ok(server) = TcpStream::connect(("127.0.0.1", port)) else { continue };
            copy(client.try_clone().unwrap(), server.try_clone().unwrap(), Arc::default());
            copy(server, client, Arc::clone(&drops_replies));
        }
    });
    own_port
}
