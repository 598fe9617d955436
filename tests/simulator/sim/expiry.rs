//! Expiry invariants, checked using only the log: a session must not expire early, and an idempotency key must prevent
//! duplicate posts until the key is old enough to expire.

use std::collections::BTreeMap;

use syncnet::chat::State;
use syncnet::chat::command::{Command, KeyId, LeaderCommand, ServerCommand, Stamp};
use syncnet::model::{IdempotencyKey, Operation, Outcome, SequencedOperation};
use syncnet::types::SessionId;

use super::coverage::Coverage;

#[derive(Clone, Debug, Default)]
pub struct ExpiryChecker {
    /// When each session was last active, in milliseconds on the log's monotonic clock (`Stamp::age_ms`).
    last_active: BTreeMap<SessionId, u64>,
    keys: BTreeMap<(KeyId, IdempotencyKey), (u64, Outcome)>,
}

/// The relevant state before a command is applied.
pub struct PriorState {
    named: bool,
    exists: bool,
    /// The idempotency key, if the command has one and is next in its session's sequence.
    key: Option<(KeyId, IdempotencyKey)>,
    expiry_ms: u64,
    release_ms: u64,
}

impl ExpiryChecker {
    /// Captures the state before a command is applied.
    pub fn before(&self, command: &Command, model: &State) -> PriorState {
        let session = session_of(command).and_then(|id| model.session(id));
        let key = match command.operation() {
            Some(SequencedOperation { head, act: operation, .. }) => {
                let session = session.filter(|session| session.last.next() == head.seq);
                session.and_then(|session| Some((session.key, key_of(operation)?)))
            }
            _ => None,
        };
        PriorState {
            named: session.is_some_and(|session| session.named),
            exists: session.is_some(),
            key,
            expiry_ms: model.settings().session_expiry_ms,
            release_ms: model.settings().name_release_ms,
        }
    }

    /// Checks the state after a command. `produced_event` is true if the command produced a room event.
    pub fn after(
        &mut self,
        before: &PriorState,
        (stamp, command): (&Stamp, &Command),
        model: &State,
        produced_event: bool,
        counts: &mut Coverage,
    ) -> Result<(), String> {
        let age = stamp.age_ms;
        match command {
            Command::Leader(LeaderCommand::Release { session, .. }) => {
                let named = model.session(*session).is_some_and(|session| session.named);
                if before.named && !named {
                    counts.increment("names released");
                    self.check_idle_time(*session, age, before.release_ms, "lost its name")?;
                }
            }
            Command::Leader(LeaderCommand::Expire { session }) => {
                if before.exists && model.session(*session).is_none() {
                    counts.increment("sessions expired");
                    self.check_idle_time(*session, age, before.expiry_ms, "expired")?;
                }
            }
            Command::Server(ServerCommand::Touch { sessions, .. }) => {
                counts.increment("reports of live sessions");
                self.last_active.extend(sessions.iter().map(|&session| (session, age)));
            }
            Command::Leader(LeaderCommand::ForgetKeys) => {
                counts.increment("idempotency key purges");
                // A longer expiry that is set later does not bring these keys back.
                self.keys.retain(|_, (at, _)| *at + before.expiry_ms > age);
            }
            Command::Leader(LeaderCommand::Settings(_)) => counts.increment("settings changes"),
            _ => {
                if let Some(head) = command.head() {
                    self.last_active.insert(head.session, age);
                }
            }
        }
        match (before.key, command.operation()) {
            (Some(key), Some(SequencedOperation { head, .. })) => {
                let outcome = model.outcome(head.session, head.seq);
                self.check_keyed_post(key, age, before.expiry_ms, produced_event, outcome, counts)
            }
            _ => Ok(()),
        }
    }

    fn check_idle_time(&self, session: SessionId, age: u64, timeout_ms: u64, what: &str) -> Result<(), String> {
        let last_active = self.last_active.get(&session).copied().unwrap_or(0);
        if last_active + timeout_ms > age {
            return Err(format!(
                "session {session} {what} at log age {age} ms, but was active at {last_active} ms and the timeout \
                     is {timeout_ms} ms"
            ));
        }
        Ok(())
    }

    fn check_keyed_post(
        &mut self,
        key: (KeyId, IdempotencyKey),
        age: u64,
        expiry_ms: u64,
        produced_event: bool,
        outcome: Option<&Outcome>,
        counts: &mut Coverage,
    ) -> Result<(), String> {
        let known = self.keys.get(&key).filter(|(at, _)| at + expiry_ms > age);
        match (known, outcome) {
            (Some(_), Some(Outcome::Posted { .. })) if produced_event => Err(format!("{key:?} posted twice")),
            (Some((_, first)), Some(now @ Outcome::Posted { .. })) if now != first => {
                Err(format!("{key:?} first returned {first:?}, but now returns {now:?}"))
            }
            (Some(_), Some(Outcome::Posted { .. })) => {
                counts.increment("idempotency keys matched");
                Ok(())
            }
            (_, Some(posted @ Outcome::Posted { .. })) if produced_event => {
                self.keys.insert(key, (age, posted.clone()));
                counts.increment("messages with keys");
                Ok(())
            }
            _ => Ok(()),
        }
    }
}

/// Returns an operation's idempotency key.
pub fn key_of(operation: &Operation<'_>) -> Option<IdempotencyKey> {
    match operation {
        Operation::Post { dedup, .. } | Operation::Notify { dedup, .. } | Operation::Report { dedup, .. } => *dedup,
        Operation::Presented { post, .. } | Operation::Named { post, .. } => key_of(post),
        _ => None,
    }
}

/// Returns the session that a command refers to.
fn session_of(command: &Command) -> Option<SessionId> {
    match command {
        Command::Leader(LeaderCommand::Release { session, .. })
        | Command::Leader(LeaderCommand::Expire { session }) => Some(*session),
        _ => command.head().map(|head| head.session),
    }
}
