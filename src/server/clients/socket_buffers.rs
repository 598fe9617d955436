//! Gives larger socket buffers to a limited number of connections that transfer files. A connection transfers at most
//! one buffer per round trip, which is about 1 MB/s across an ocean with the normal size.

use std::collections::BTreeMap;

use mio::net::TcpStream;
use socket2::SockRef;

use super::connection::Connection;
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
            resize(conn, limits::FILE_SOCKET_BYTES);
        }
    }

    /// Restores the buffers of the connections that have made no progress since the last call.
    pub fn sweep(&mut self, table: &mut Connections) {
        for (id, _) in self.0.extract_if(.., |_, has_progress| !std::mem::take(has_progress)) {
            if let Some(conn) = table.get_mut(&id) {
                resize(conn, limits::CLIENT_SOCKET_BYTES);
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

fn resize(conn: &mut Connection<TcpStream>, bytes: usize) {
    let has_own_send_buffer = conn.stream.operator_channel().is_some();
    let socket = SockRef::from(&*conn.stream.socket());
    let _ = socket.set_recv_buffer_size(bytes);
    if !has_own_send_buffer {
        let _ = socket.set_send_buffer_size(bytes);
    }
}
