//! The client's session. The client opens it once and reattaches to it on every new connection.

use sha2::{Digest, Sha256};

use crate::limits;
use crate::model::Request;
use crate::types::{Lamport, SessionId, Tick};

/// The state of the session on this connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum SessionStage {
    /// Not requested yet. The request must not be sent before this time.
    NotRequested(Tick),
    /// The open or attach request has been sent, and the response is pending.
    Requested,
    /// Open: commands may be sent.
    Open,
    /// The server rejected the session. The client does not retry until the application chooses another name or, if
    /// `is_temporary` is set, submits another operation.
    Rejected { is_temporary: bool },
}

/// The client's session and its credentials.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct ClientSession {
    name: String,
    key: [u8; 32],
    secret: [u8; 16],
    is_guess: bool,
    wanted: bool,
    id: Option<SessionId>,
    stage: SessionStage,
}

impl std::fmt::Debug for ClientSession {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:?} {:?} as {}", self.id, self.stage, self.name)
    }
}

impl ClientSession {
    /// Creates a session that is not requested until it is needed.
    #[must_use]
    pub fn new(name: String, is_guess: bool, key: [u8; 32], secret: [u8; 16]) -> ClientSession {
        ClientSession {
            name,
            key,
            secret,
            is_guess,
            wanted: false,
            id: None,
            stage: SessionStage::NotRequested(Tick(0)),
        }
    }

    /// Marks the session as needed.
    pub fn want(&mut self) {
        self.wanted = true;
        if self.stage == (SessionStage::Rejected { is_temporary: true }) {
            self.stage = SessionStage::NotRequested(Tick(0));
        }
    }

    /// Marks the session as needed, and changes its name to `name` unless it has already been opened.
    pub fn want_as(&mut self, name: String) {
        self.wanted = true;
        if self.id.is_none() {
            (self.name, self.is_guess) = (name, false);
            if matches!(self.stage, SessionStage::Rejected { .. }) {
                self.stage = SessionStage::NotRequested(Tick(0));
            }
        }
    }

    /// Returns whether the session is needed, and is neither open nor rejected.
    #[must_use]
    pub fn pending(&self) -> bool {
        self.wanted && matches!(self.stage, SessionStage::NotRequested(_) | SessionStage::Requested)
    }

    /// Returns whether a response from the server is outstanding.
    #[must_use]
    pub fn is_requested(&self) -> bool {
        self.stage == SessionStage::Requested
    }

    pub(crate) fn is_rejected(&self) -> bool {
        matches!(self.stage, SessionStage::Rejected { .. })
    }

    /// Returns when the open or attach request should be sent.
    #[must_use]
    pub fn deadline(&self) -> Option<Tick> {
        match self.stage {
            SessionStage::NotRequested(at) if self.wanted => Some(at),
            _ => None,
        }
    }

    /// Returns the session's id if it has been opened and has not expired.
    #[must_use]
    pub fn id(&self) -> Option<SessionId> {
        self.id
    }

    /// Returns the session's id if commands may be sent on this connection.
    #[must_use]
    pub fn attached(&self) -> Option<SessionId> {
        self.id.filter(|_| self.stage == SessionStage::Open)
    }

    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Records a new name.
    pub fn renamed(&mut self, name: String) {
        self.name = name;
    }

    /// Resets the state for a new connection.
    pub fn rewind(&mut self) {
        if !matches!(self.stage, SessionStage::Rejected { .. }) {
            self.stage = SessionStage::NotRequested(Tick(0));
        }
    }

    /// Returns the open or attach request, if one is due. It is safe to repeat an `Open` whose response was lost: the
    /// server recognizes the secret and returns the same session.
    pub fn next_request(&mut self, now: Tick, lamport: Lamport, knows_accounts: bool) -> Option<Request> {
        if self.deadline()? > now {
            return None;
        }
        self.stage = SessionStage::Requested;
        let secret = self.secret;
        Some(match self.id {
            Some(session) => Request::Attach { session, secret },
            None => {
                let is_guess = self.is_guess && knows_accounts;
                Request::Open { name: self.name.clone(), key: self.key, secret, lamport, is_guess }
            }
        })
    }

    /// Marks the session as open. Returns whether it is the first session or differs from the previous one.
    pub fn opened(&mut self, id: SessionId) -> bool {
        let new = self.id != Some(id);
        self.id = Some(id);
        self.stage = SessionStage::Open;
        new
    }

    /// Schedules a retry because the server is busy.
    pub fn retry_later(&mut self, now: Tick) {
        self.stage = SessionStage::NotRequested(now.after(limits::CLIENT_BUSY_RETRY_DELAY));
    }

    /// Marks the session as rejected. If `is_temporary` is set, the next operation triggers another attempt.
    pub fn reject(&mut self, is_temporary: bool) {
        self.stage = SessionStage::Rejected { is_temporary };
    }

    /// Discards an expired session. The next session gets a new secret so that the two cannot be confused. The new
    /// secret is a hash of the old one, so it does not reveal earlier secrets.
    pub fn forget(&mut self) {
        self.id = None;
        self.stage = SessionStage::NotRequested(Tick(0));
        let digest = Sha256::new().chain_update(b"next session").chain_update(self.secret).finalize();
        for (byte, new) in self.secret.iter_mut().zip(digest) {
            *byte = new;
        }
    }
}
