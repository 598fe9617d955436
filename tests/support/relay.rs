//! A TCP relay on loopback that can break a link between servers.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

/// Relays connections to a local port, and returns its own port. While `drops_replies` is set, nothing flows back.
pub fn relay(port: u16, drops_replies: Arc<AtomicBool>) -> u16 {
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
