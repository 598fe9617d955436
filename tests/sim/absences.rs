//! Client hangs: a client neither reads nor sends for several seconds, while its connection stays open or is dropped.

use syncnet::agent::calls::Input;

use super::world::{Happening, World};

impl World {
    /// Suspends a client and defers its events. If `forgotten` is set, the server sees the connection close.
    pub fn hang_person(&mut self, at: usize, forgotten: bool) {
        self.say(|| format!("client {at} hangs, disconnected by server: {forgotten}"));
        self.counts.one("clients that hung");
        self.hung.insert(at);
        if forgotten && let Some(conn) = self.people[at].conn {
            self.put_on_stream(conn, true, None);
        }
    }

    /// Resumes a client and delivers its deferred events in order.
    pub fn resume_person(&mut self, at: usize) {
        if !self.hung.remove(&at) {
            return;
        }
        self.say(|| format!("client {at} resumes"));
        let (of, others) = std::mem::take(&mut self.frozen_people).into_iter().partition(|(person, _)| *person == at);
        self.frozen_people = others;
        let of: Vec<(usize, Happening)> = of;
        for (_, happening) in of {
            self.happen(happening);
        }
        self.people[at].forget_wake();
        self.tell_person(at, Input::Timer);
    }

    /// Returns the client that the event is for, if that client is suspended.
    pub(super) fn hung_person(&self, happening: &Happening) -> Option<usize> {
        if self.hung.is_empty() {
            return None;
        }
        let person = match *happening {
            Happening::Wake { person, .. } | Happening::Act { person } => person,
            Happening::Connected { conn } | Happening::Stream { conn, to_server: false, .. } => {
                self.conns.get(&conn)?.person
            }
            _ => return None,
        };
        self.hung.contains(&person).then_some(person)
    }
}
