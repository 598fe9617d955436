//! Client hangs: a client neither reads nor sends for several seconds, while its connection stays open or is dropped.

use syncnet::client::core::calls::Input;

use super::world::{SimEvent, World};

impl World {
    /// Suspends a client and defers its events. If `disconnected` is set, the server sees the connection close.
    pub fn hang_client(&mut self, at: usize, disconnected: bool) {
        self.log_trace(|| format!("client {at} hangs, disconnected by server: {disconnected}"));
        self.coverage.increment("clients that hung");
        self.hung.insert(at);
        if disconnected && let Some(conn) = self.clients[at].conn {
            self.put_on_stream(conn, true, None);
        }
    }

    /// Resumes a client and delivers its deferred events in order.
    pub fn resume_client(&mut self, at: usize) {
        if !self.hung.remove(&at) {
            return;
        }
        self.log_trace(|| format!("client {at} resumes"));
        let (deferred, others) =
            std::mem::take(&mut self.deferred_client_events).into_iter().partition(|(client, _)| *client == at);
        self.deferred_client_events = others;
        let deferred: Vec<(usize, SimEvent)> = deferred;
        for (_, event) in deferred {
            self.dispatch(event);
        }
        self.clients[at].clear_wakeup();
        self.step_client(at, Input::Timer);
    }

    /// Returns the client that the event is for, if that client is suspended.
    pub(super) fn hung_client(&self, event: &SimEvent) -> Option<usize> {
        if self.hung.is_empty() {
            return None;
        }
        let client = match *event {
            SimEvent::Wake { client, .. } | SimEvent::ClientAction { client } => client,
            SimEvent::Connected { conn } | SimEvent::Stream { conn, to_server: false, .. } => {
                self.conns.get(&conn)?.client
            }
            _ => return None,
        };
        self.hung.contains(&client).then_some(client)
    }
}
