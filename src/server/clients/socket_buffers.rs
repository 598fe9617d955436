//! Gives larger socket buffers to a limited number of connections that transfer files. A connection transfers at most
//! one buffer per round trip, which is about 1 MB/s across an ocean with the normal size.
//!
//! Send buffers are set explicitly. A receive buffer starts at the normal size and is left to the kernel's auto-tuning,
//! because setting it later does not raise the limit of the TCP window. It grows only while the server reads quickly,
//! and fills only while the server does not read. It is therefore set back when the server pauses reading.

use std::collections::BTreeMap;

use mio::net::TcpStream;
use socket2::SockRef;

use super::connection::{Connection, ReceiveBuffer};
use crate::limits;
use crate::model::{FileResponse, Response};
use crate::types::ConnId;
use crate::util::ordered_table::OrderedTable;

type Connections = OrderedTable<ConnId, Connection<TcpStream>>;

/// The connections with large buffers, each with whether it has made progress since the last sweep.
#[derive(Debug, Default)]
pub(super) struct LargeBuffers(BTreeMap<ConnId, bool>);

/// Returns whether a response shows that its client is authorized for a transfer that exceeds the normal buffers.
fn is_large_transfer(response: &Response) -> bool {
    let Response::File { response, .. } = response else { return false };
    let end = match &**response {
        FileResponse::Written { offset } => *offset,
        FileResponse::Data { offset, bytes } => offset.saturating_add(bytes.len() as u64),
        _ => 0,
    };
    end > limits::CLIENT_SOCKET_BYTES as u64
}

impl LargeBuffers {
    /// Enlarges the buffers of a connection that transfers a file, unless too many connections have large ones.
    pub fn on_response(&mut self, id: ConnId, response: &Response, table: &mut Connections) {
        let Some(conn) = is_large_transfer(response).then(|| table.get_mut(&id)).flatten() else { return };
        if let Some(has_progress) = self.0.get_mut(&id) {
            *has_progress = true;
        } else if self.0.len() < limits::FILE_SOCKETS_MAX {
            self.0.insert(id, true);
            set_send_buffer(conn, limits::FILE_SOCKET_BYTES);
            if conn.receive_buffer == ReceiveBuffer::Fixed {
                let _ = SockRef::from(&*conn.stream.socket()).set_recv_buffer_size(limits::FILE_SOCKET_BYTES);
            }
        }
    }

    /// Limits what a connection from which the server has stopped reading can make the kernel hold.
    pub fn on_pause(&self, id: ConnId, conn: &mut Connection<TcpStream>) {
        if conn.receive_buffer == ReceiveBuffer::Unchecked && !self.contains(id) {
            conn.receive_buffer = ReceiveBuffer::Checked;
            shrink_receive_buffer(conn);
        }
    }

    /// Restores the buffers of the connections that have made no progress since the last call. One with a full buffer keeps
    /// it, because shrinking would free no memory, and would keep a slow reader's socket blocked for longer.
    pub fn sweep(&mut self, table: &mut Connections) {
        let is_flushed = |id: &ConnId| table.get(id).is_none_or(Connection::is_flushed);
        let idle = self.0.extract_if(.., |id, has_progress| !std::mem::take(has_progress) && is_flushed(id));
        for (id, _) in idle.collect::<Vec<_>>() {
            if let Some(conn) = table.get_mut(&id) {
                set_send_buffer(conn, limits::CLIENT_SOCKET_BYTES);
                shrink_receive_buffer(conn);
            }
        }
    }

    pub fn contains(&self, id: ConnId) -> bool {
        self.0.contains_key(&id)
    }

    pub fn forget(&mut self, id: ConnId) {
        self.0.remove(&id);
    }
}

fn set_send_buffer(conn: &mut Connection<TcpStream>, bytes: usize) {
    // The operator channel keeps its own, larger one.
    if conn.stream.operator_channel().is_none() {
        let _ = SockRef::from(&*conn.stream.socket()).set_send_buffer_size(bytes);
    }
}

fn shrink_receive_buffer(conn: &mut Connection<TcpStream>) {
    let socket = SockRef::from(&*conn.stream.socket());
    // Linux reports twice the size that was set.
    if socket.recv_buffer_size().is_ok_and(|bytes| bytes > 2 * limits::CLIENT_SOCKET_BYTES) {
        let _ = socket.set_recv_buffer_size(limits::CLIENT_SOCKET_BYTES);
        conn.receive_buffer = ReceiveBuffer::Fixed;
    }
}
