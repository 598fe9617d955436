//! Expiry invariants, checked from the log alone: a session must not expire early, and an idempotency key must not post
//! twice before it may expire.

use std::collections::BTreeMap;

use syncnet::chat::State;
use syncnet::chat::command::{Command, KeyId, LeaderCommand, ServerCommand, Stamp};
use syncnet::talk::{Act, DedupKey, Numbered, Outcome};
use syncnet::types::SessionId;

use super::counts::Counts;

#[derive(Clone, Debug, Default)]
pub struct Ages {
    /// The log age at which each session was last active.
    heard: BTreeMap<SessionId, u64>,
    keys: BTreeMap<(KeyId, DedupKey), (u64, Outcome)>,
}

/// The relevant state before a command is applied.
pub struct Before {
    named: bool,
    there: bool,
    /// The idempotency key, if the command has one and is next in its session's sequence.
    key: Option<(KeyId, DedupKey)>,
    expiry_ms: u64,
    release_ms: u64,
}

impl Ages {
    /// Captures the state before a command is applied.
    pub fn before(&self, command: &Command, model: &State) -> Before {
        let session = about(command).and_then(|id| model.session(id));
        let key = match command {
            Command::Act(Numbered { head, act, .. }) => {
                let session = session.filter(|session| session.last.next() == head.seq);
                session.and_then(|session| Some((session.key, key_of(act)?)))
            }
            _ => None,
        };
        Before {
            named: session.is_some_and(|session| session.named),
            there: session.is_some(),
            key,
            expiry_ms: model.settings().session_expiry_ms,
            release_ms: model.settings().name_release_ms,
        }
    }

    /// Checks the state after a command. `made` is true if the command produced a room event.
    pub fn after(
        &mut self,
        before: &Before,
        (stamp, command): (&Stamp, &Command),
        model: &State,
        made: bool,
        counts: &mut Counts,
    ) -> Result<(), String> {
        let age = stamp.age_ms;
        match command {
            Command::Leader(LeaderCommand::Release { session, .. }) => {
                let named = model.session(*session).is_some_and(|session| session.named);
                if before.named && !named {
                    counts.one("names released");
                    self.silent_for(*session, age, before.release_ms, "lost its name")?;
                }
            }
            Command::Leader(LeaderCommand::Expire { session }) => {
                if before.there && model.session(*session).is_none() {
                    counts.one("sessions expired");
                    self.silent_for(*session, age, before.expiry_ms, "expired")?;
                }
            }
            Command::Server(ServerCommand::Touch { sessions, .. }) => {
                counts.one("reports of live sessions");
                self.heard.extend(sessions.iter().map(|&session| (session, age)));
            }
            Command::Leader(LeaderCommand::ForgetKeys) => counts.one("times that keys were forgotten"),
            Command::Leader(LeaderCommand::Settings(_)) => counts.one("changes of the settings"),
            _ => {
                if let Some(head) = command.head() {
                    self.heard.insert(head.session, age);
                }
            }
        }
        match (before.key, command) {
            (Some(key), Command::Act(Numbered { head, .. })) => {
                let outcome = model.outcome(head.session, head.seq);
                self.posted(key, age, before.expiry_ms, made, outcome, counts)
            }
            _ => Ok(()),
        }
    }

    fn silent_for(&self, session: SessionId, age: u64, least: u64, what: &str) -> Result<(), String> {
        let heard = self.heard.get(&session).copied().unwrap_or(0);
        if heard + least > age {
            return Err(format!(
                "session {session} {what} at log age {age} ms, but was active at {heard} ms and the timeout \
                     is {least} ms"
            ));
        }
        Ok(())
    }

    fn posted(
        &mut self,
        key: (KeyId, DedupKey),
        age: u64,
        expiry_ms: u64,
        made: bool,
        outcome: Option<&Outcome>,
        counts: &mut Counts,
    ) -> Result<(), String> {
        let known = self.keys.get(&key).filter(|(at, _)| at + expiry_ms > age);
        match (known, outcome) {
            (Some(_), Some(Outcome::Posted { .. })) if made => Err(format!("{key:?} posted twice")),
            (Some((_, first)), Some(now @ Outcome::Posted { .. })) if now != first => {
                Err(format!("{key:?} first returned {first:?}, but now returns {now:?}"))
            }
            (Some(_), Some(Outcome::Posted { .. })) => {
                counts.one("keys recognised");
                Ok(())
            }
            (_, Some(posted @ Outcome::Posted { .. })) if made => {
                self.keys.insert(key, (age, posted.clone()));
                counts.one("messages with keys");
                Ok(())
            }
            _ => Ok(()),
        }
    }
}

/// Returns an operation's idempotency key.
pub fn key_of(act: &Act<'_>) -> Option<DedupKey> {
    match act {
        Act::Post { dedup, .. } | Act::Notify { dedup, .. } => *dedup,
        _ => None,
    }
}

/// Returns the session that a command refers to.
fn about(command: &Command) -> Option<SessionId> {
    match command {
        Command::Leader(LeaderCommand::Release { session, .. })
        | Command::Leader(LeaderCommand::Expire { session }) => Some(*session),
        _ => command.head().map(|head| head.session),
    }
}
