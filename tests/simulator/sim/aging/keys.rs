//! The model of one account's keys: a login replaces the least recently used login key, and never the token.

use std::collections::{BTreeMap, BTreeSet};

use syncnet::chat::Reply;
use syncnet::chat::command::{Change, Command, KeyId, ServerCommand, Stamp};
use syncnet::model::KeyInfo;
use syncnet::protocol::wire::auth::key_id;
use syncnet::types::SessionId;

use super::principals::{TRAVELER, TRAVELER_TOKEN};
use crate::sim::coverage::Coverage;

#[derive(Clone, Default)]
pub struct Keys {
    /// When each login key was last used, and its sessions.
    logins: BTreeMap<KeyId, (u64, Vec<SessionId>)>,
    /// The logins that have taken effect. A retry has none.
    tickets: Vec<u64>,
}

impl Keys {
    pub fn apply(
        &mut self,
        (stamp, command, reply): (&Stamp, &Command<'_>, &Reply),
        capacity: usize,
        counts: &mut Coverage,
    ) -> Result<(), String> {
        match (command, reply) {
            (Command::Account(it), Reply::Account { ticket, result })
                if let Change::AddKey { key, .. } = &it.change
                    && it.name == TRAVELER
                    && key.id != key_id(&TRAVELER_TOKEN.0)
                    && !self.tickets.contains(ticket) =>
            {
                ensure!(result.is_ok(), "a login with the right password was refused: {result:?}");
                let unused = self.logins.iter().min_by_key(|(_, (used_ms, _))| *used_ms).map(|(id, _)| *id);
                if let Some(unused) = unused.filter(|_| self.logins.len() >= capacity) {
                    self.logins.remove(&unused);
                    counts.increment("login keys replaced");
                }
                self.logins.insert(key.id, (stamp.time_ms, Vec::new()));
                self.tickets.push(*ticket);
            }
            (Command::Open(open), Reply::Opened { result: Ok(session), .. }) => {
                if let Some((used_ms, sessions)) = self.logins.get_mut(&open.key).filter(|it| !it.1.contains(session)) {
                    *used_ms = stamp.time_ms;
                    sessions.push(*session);
                }
            }
            (Command::Server(ServerCommand::Touch { sessions, .. }), _) => {
                let used = self.logins.values_mut().filter(|(_, own)| own.iter().any(|it| sessions.contains(it)));
                used.for_each(|(used_ms, _)| *used_ms = stamp.time_ms);
            }
            _ => {}
        }
        Ok(())
    }

    pub fn compare(&self, keys: &[KeyInfo]) -> Result<&'static str, String> {
        let actual: BTreeSet<_> = keys.iter().map(|key| key.id.clone()).collect();
        let expected: BTreeSet<_> = self.logins.keys().chain([&key_id(&TRAVELER_TOKEN.0)]).map(KeyId::short).collect();
        ensure!(actual == expected, "the keys differ from the model: {actual:?} instead of {expected:?}");
        Ok("key lists compared")
    }
}
