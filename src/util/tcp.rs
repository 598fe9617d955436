//! Creates outgoing TCP sockets, for clients and for the links between servers.

use std::io;
use std::net::SocketAddr;

use socket2::{Domain, Socket, Type};

/// Creates a socket that is not connected yet. The handshake announces `segment_bytes`, so it limits both directions.
pub(crate) fn new_socket(address: SocketAddr, segment_bytes: Option<u32>) -> io::Result<Socket> {
    let socket = Socket::new(Domain::for_address(address), Type::STREAM, None)?;
    // Frames are small and latency-sensitive.
    socket.set_tcp_nodelay(true)?;
    if let Some(bytes) = segment_bytes {
        // Most paths also work without it.
        let _ = socket.set_tcp_mss(bytes);
    }
    Ok(socket)
}

/// Starts connecting without blocking.
pub(crate) fn start_connect(address: SocketAddr, segment_bytes: Option<u32>) -> io::Result<mio::net::TcpStream> {
    let socket = new_socket(address, segment_bytes)?;
    socket.set_nonblocking(true)?;
    match socket.connect(&address.into()) {
        Err(error) if error.raw_os_error() != Some(rustix::io::Errno::INPROGRESS.raw_os_error()) => Err(error),
        _ => Ok(mio::net::TcpStream::from_std(socket.into())),
    }
}
