//! Client connections: ordered byte streams that the receiver splits into frames. A server sends no more than the
//! client's window allows, so slow readers cause backpressure.

use syncnet::client::core::calls::Input as ClientInput;
use syncnet::limits;
use syncnet::node::Input;
use syncnet::protocol::native::{ResponseFrame, decode_response};
use syncnet::protocol::wire::frame::{Split, split};
use syncnet::protocol::{ClientMessage, DecodeResult};
use syncnet::types::{ConnId, Origin, Tick};

use super::clients::Conn;
use super::plan::server_id;
use super::server::Arrival;
use super::world::{SimEvent, World};

impl World {
    /// Starts a client's connection attempt.
    pub fn connect(&mut self, client: usize, address: &str) {
        let server = (0..self.servers.len()).find(|&at| address == format!("{}:8000", server_id(at)));
        let Some(server) = server else {
            return self.fail(format!("a client connected to unknown address {address}"));
        };
        self.conn_count += 1;
        let id = self.conn_count;
        let conn = Conn::new(id, client, server);
        self.conns.insert(id, conn);
        self.clients[client].conn = Some(id);
        let delay = self.plan.client.draw(&mut self.rng);
        self.schedule_after(delay.times(2), SimEvent::Connected { conn: id });
    }

    pub fn finish_connect(&mut self, id: u64) {
        let Some(conn) = self.conns.get(&id) else { return };
        let (client, server) = (conn.client, conn.server);
        if !conn.client_open {
            self.conns.remove(&id);
            return;
        }
        if self.net.clients_cut.contains(&(client, server)) || !self.servers[server].powered {
            // No response. The client times out.
            return;
        }
        if self.servers[server].process.is_none() {
            self.conns.remove(&id);
            self.clients[client].conn = None;
            return self.step_client(client, ClientInput::ConnectFailed("connection refused".into()));
        }
        let incarnation = self.servers[server].incarnation;
        if let Some(conn) = self.conns.get_mut(&id) {
            conn.server_open = true;
            conn.server_incarnation = incarnation;
        }
        self.step_client(client, ClientInput::Connected);
    }

    /// Sends bytes on a connection, or closes the stream if `bytes` is `None`.
    pub fn put_on_stream(&mut self, id: u64, to_server: bool, bytes: Option<Vec<u8>>) {
        self.net.sequence += 1;
        self.deliver_stream(id, to_server, bytes, self.net.sequence);
    }

    fn deliver_stream(&mut self, id: u64, to_server: bool, bytes: Option<Vec<u8>>, number: u64) {
        let delay = self.plan.client.draw(&mut self.rng);
        let Some(conn) = self.conns.get_mut(&id) else { return };
        if self.net.clients_cut.contains(&(conn.client, conn.server)) {
            conn.stalled.insert(number, (to_server, bytes, false));
            return;
        }
        let last = &mut conn.last[usize::from(to_server)];
        let at = self.now.after(delay).max(Tick(last.0 + 1));
        *last = at;
        self.schedule_at(at, SimEvent::Stream { conn: id, to_server, bytes, number });
    }

    /// Heals the partition between a client and a server.
    pub fn uncut_client(&mut self, client: usize, server: usize) {
        self.net.clients_cut.remove(&(client, server));
        let is_affected = |conn: &&mut Conn| conn.client == client && conn.server == server;
        let mut waiting = Vec::new();
        for conn in self.conns.values_mut().filter(is_affected) {
            let stalled = std::mem::take(&mut conn.stalled);
            waiting.extend(stalled.into_iter().map(|(number, what)| (conn.id, number, what)));
        }
        // First reschedule the data that is still in transit, then deliver the data whose delay has elapsed. This way
        // the overdue data arrives first, and any replies to it are queued behind the data that was sent earlier.
        let (arrived, sent): (Vec<_>, Vec<_>) = waiting.into_iter().partition(|(.., (.., had_arrived))| *had_arrived);
        for (id, number, (to_server, bytes, _)) in sent {
            self.deliver_stream(id, to_server, bytes, number);
        }
        for (id, number, (to_server, bytes, _)) in arrived {
            self.stream_arrives(id, to_server, bytes, number);
        }
    }

    pub fn stream_arrives(&mut self, id: u64, to_server: bool, bytes: Option<Vec<u8>>, number: u64) {
        let Some(conn) = self.conns.get_mut(&id) else { return };
        if self.net.clients_cut.contains(&(conn.client, conn.server)) {
            conn.stalled.insert(number, (to_server, bytes, true));
            return;
        }
        let server = conn.server;
        if to_server {
            let is_same_process =
                self.servers[server].process.is_some() && self.servers[server].incarnation == conn.server_incarnation;
            if is_same_process && conn.server_open {
                self.arrive(server, Arrival::Stream { conn: id, bytes });
            } else if !conn.client_open {
                self.conns.remove(&id);
            } else if self.servers[server].powered {
                self.put_on_stream(id, false, None);
            }
            return;
        }
        let client = conn.client;
        if !conn.client_open {
            return;
        }
        let Some(bytes) = bytes else {
            conn.client_open = false;
            let server_open = conn.server_open;
            if !server_open {
                self.conns.remove(&id);
            }
            self.clients[client].conn = None;
            return self.step_client(client, ClientInput::Lost("connection reset".into()));
        };
        conn.in_flight = conn.in_flight.saturating_sub(bytes.len());
        conn.client_input.extend_from_slice(&bytes);
        let frames = match take_frames(&mut conn.client_input, limits::CLIENT_FRAME_BYTES_MAX) {
            Ok(frames) => frames,
            Err(text) => return self.fail(format!("{} sent invalid data to a client: {text}", server_id(server))),
        };
        if conn.server_open {
            // The window has space again.
            if let Some(process) = &mut self.servers[server].process {
                process.ready.insert(id);
            }
            self.wake_server(server);
        }
        for body in frames {
            let Some(conn) = self.conns.get_mut(&id) else { return };
            match decode_response(conn.version, &body) {
                Ok(decoded) => {
                    if let ResponseFrame::Welcome(version, _) = decoded {
                        conn.version = version;
                    }
                    if let Some(response) = decoded.into_response().filter(|_| self.clients[client].conn == Some(id)) {
                        self.clients[client].learn_servers(&response);
                        self.step_client(client, ClientInput::Answer(response));
                    }
                }
                Err(error) => self.fail(format!("cannot decode a response from {}: {error}", server_id(server))),
            }
        }
    }

    /// Closes the client's end of its connection.
    pub fn disconnect(&mut self, client: usize) {
        let Some(id) = self.clients[client].conn.take() else {
            return;
        };
        if let Some(conn) = self.conns.get_mut(&id) {
            conn.client_open = false;
            self.put_on_stream(id, true, None);
        }
    }

    /// Resets a client's connection at both ends.
    pub fn reset_stream(&mut self, client: usize) {
        let Some(id) = self.clients[client].conn else { return };
        self.coverage.increment("client connections reset");
        self.put_on_stream(id, false, None);
        self.put_on_stream(id, true, None);
    }

    /// Buffers data from a client, or handles the end of its stream.
    pub fn read_stream(&mut self, _at: usize, id: u64, bytes: Option<Vec<u8>>) -> Option<Input> {
        let conn = self.conns.get_mut(&id)?;
        let Some(bytes) = bytes else {
            return self.close_at_server(id);
        };
        conn.input.extend_from_slice(&bytes);
        None
    }

    /// Closes the server's end of a connection.
    fn close_at_server(&mut self, id: u64) -> Option<Input> {
        let conn = self.conns.get_mut(&id)?;
        if !std::mem::take(&mut conn.server_open) {
            return None;
        }
        if let Some(process) = &mut self.servers[conn.server].process {
            process.ready.remove(&id);
        }
        if !conn.client_open {
            self.conns.remove(&id);
        }
        Some(Input::ClientGone(ConnId(id)))
    }

    /// Passes buffered client requests to the node while it accepts them. Returns true if any had to wait.
    pub fn take_requests(&mut self, at: usize) -> bool {
        let is_affected = |conn: &&Conn| conn.server == at && conn.server_open && !conn.input.is_empty();
        let waiting: Vec<u64> = self.conns.values().filter(is_affected).map(|conn| conn.id).collect();
        let mut held_back = false;
        for id in waiting {
            loop {
                let accepts = self.accepts(at, id);
                let Some(conn) = self.conns.get_mut(&id) else { break };
                if conn.closing {
                    conn.input.clear();
                }
                let full = conn.output.len() > limits::OUTPUT_BYTES_MAX;
                let (input, consumed) = match conn.conversation.next(&conn.input, 0, &mut conn.output) {
                    DecodeResult::Incomplete | DecodeResult::Busy => break,
                    DecodeResult::Invalid(text) => {
                        self.fail(format!("a client sent invalid data: {text}"));
                        return false;
                    }
                    DecodeResult::Complete(Some(ClientMessage::Act(..)), _) if !accepts || full => {
                        held_back = true;
                        self.coverage.increment("commands deferred");
                        break;
                    }
                    DecodeResult::Complete(Some(ClientMessage::Act(_, bytes)), consumed) => {
                        (Err(bytes.to_vec()), consumed)
                    }
                    DecodeResult::Complete(Some(ClientMessage::Hello(codec)), consumed) => {
                        (Ok(Input::ClientCame(ConnId(id), codec, Origin(0))), consumed)
                    }
                    DecodeResult::Complete(Some(ClientMessage::Ask(request)), consumed) => {
                        (Ok(Input::Client(ConnId(id), request)), consumed)
                    }
                    DecodeResult::Complete(
                        other @ (None
                        | Some(ClientMessage::Post(_) | ClientMessage::Submit(_) | ClientMessage::Metrics)),
                        _,
                    ) => {
                        let text = format!("unexpected client request: {other:?}");
                        self.fail(text);
                        return false;
                    }
                };
                conn.input.drain(..consumed);
                match input {
                    Ok(input) => self.step(at, input),
                    Err(bytes) => self.submit_encoded_operation(at, id, &bytes),
                }
            }
        }
        held_back
    }

    /// Sends room events to the connections that are ready.
    pub fn pump(&mut self, at: usize) {
        let Some(process) = &mut self.servers[at].process else {
            return;
        };
        let ready = std::mem::take(&mut process.ready);
        for id in ready {
            self.stream_to_workload(at, ConnId(id));
            self.queue_deliveries(at, ConnId(id));
            loop {
                self.flush(id);
                let Some(conn) = self.conns.get_mut(&id).filter(|conn| conn.server_open && !conn.closing) else {
                    break;
                };
                let reader = conn.client;
                let reader = self.actual_recipient(reader);
                let may_read = self.check_reader(at, reader);
                let Some(process) = &mut self.servers[at].process else {
                    return;
                };
                let Some(conn) = self.conns.get_mut(&id) else { break };
                let space = self.plan.workload.window.saturating_sub(conn.in_flight);
                if space == 0 || !conn.output.is_empty() {
                    // Continue once the client has read some data.
                    process.ready.insert(id);
                    break;
                }
                let Some(slice) = process.node.next_delivery(ConnId(id)) else {
                    break;
                };
                if let Err(text) = may_read {
                    return self.fail(text);
                }
                let take = slice.len().min(space);
                conn.output.extend_from_slice(&slice[..take]);
                let rest = process.node.consume_delivery(ConnId(id), take);
                if !rest.is_empty() {
                    self.coverage.increment("events split across writes");
                }
                conn.output.extend_from_slice(rest);
            }
        }
    }

    /// Sends as much of a connection's output as its window allows.
    pub fn flush(&mut self, id: u64) {
        let Some(conn) = self.conns.get_mut(&id).filter(|conn| conn.server_open) else {
            return;
        };
        let space = self.plan.workload.window.saturating_sub(conn.in_flight);
        let take = conn.output.len().min(space);
        if take > 0 {
            let bytes: Vec<u8> = conn.output.drain(..take).collect();
            conn.in_flight += bytes.len();
            self.put_on_stream(id, false, Some(bytes));
        }
        let Some(conn) = self.conns.get_mut(&id) else { return };
        if conn.closing && conn.output.is_empty() {
            let server = conn.server;
            self.put_on_stream(id, false, None);
            if let Some(gone) = self.close_at_server(id) {
                self.servers[server].inbox.push_back(Arrival::Input(gone));
                self.wake_server(server);
            }
        }
    }

    /// Closes the connections of a process that ended. Clients are notified only if the machine stays up.
    pub fn streams_ended(&mut self, at: usize, machine_stays_up: bool) {
        let is_affected = |conn: &&mut Conn| conn.server == at && conn.server_open;
        let mut closed = Vec::new();
        for conn in self.conns.values_mut().filter(is_affected) {
            conn.server_open = false;
            conn.input.clear();
            closed.push((conn.id, conn.client_open));
        }
        for (id, client_open) in closed {
            if !client_open {
                self.conns.remove(&id);
            } else if machine_stays_up {
                self.put_on_stream(id, false, None);
            }
        }
    }
}

/// Removes the complete frames from the start of a stream and returns their bodies.
fn take_frames(stream: &mut Vec<u8>, max: usize) -> Result<Vec<Vec<u8>>, String> {
    let mut bodies = Vec::new();
    let mut used = 0;
    loop {
        match split(&stream[used..], max) {
            Split::Complete { body, consumed } => {
                bodies.push(body.to_vec());
                used += consumed;
            }
            Split::Incomplete => break,
            Split::TooLong(length) => return Err(format!("oversized frame of {length} bytes")),
        }
    }
    stream.drain(..used);
    Ok(bodies)
}
