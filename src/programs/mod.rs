//! What the programs of the client have in common: exit codes, interrupts, and what they say on standard error.

pub mod accounts;
pub mod asking;
pub mod chat;
pub mod json;
pub mod lines;
pub mod past;
pub mod render;
pub mod search;
pub mod send;
pub mod shown;
pub mod tail;
pub mod time;

use std::collections::BTreeSet;
use std::io::{self, Write};
use std::time::Duration;

use crossbeam_channel::{Receiver, bounded};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::iterator::Signals;

use crate::agent::calls::{Event, Fate};
use crate::talk::{Code, ServerAddress};
use crate::tls::trust::WHY_TLS;

/// All went well.
pub const OK: u8 = 0;
/// A server refused.
pub const REFUSED: u8 = 1;
/// Misused.
pub const MISUSED: u8 = 2;
/// No server answers.
pub const UNREACHED: u8 = 3;
/// No quorum.
pub const NO_QUORUM: u8 = 4;
/// The name or password is refused.
pub const NAME: u8 = 5;
/// Sent, not acknowledged in time.
pub const UNKNOWN: u8 = 6;

/// The exit code of something that wasn't done in time.
#[must_use]
pub fn fate_code(fate: Fate) -> u8 {
    match fate {
        Fate::Unreached => UNREACHED,
        Fate::NoQuorum => NO_QUORUM,
        Fate::Unknown => UNKNOWN,
    }
}

/// What to say when the servers that may be used take no commands.
pub fn elsewhere(leader: &ServerAddress) -> String {
    format!(
        "messages go to the leader, {} at {}, which --only leaves out: name it with -s, or leave out --only; waiting",
        leader.id,
        render::clean(&leader.address)
    )
}

/// The exit code of a session that was refused.
#[must_use]
pub fn refusal_code(code: Code) -> u8 {
    match code {
        Code::NameTaken
        | Code::NameOwned
        | Code::BadName
        | Code::KeyRevoked
        | Code::ConfusableName
        | Code::WrongSecret
        | Code::LoginNeeded
        | Code::Suspended
        | Code::WrongPassword
        | Code::BadInvitation => NAME,
        _ => REFUSED,
    }
}

/// A line on standard error; that nobody reads it is no error.
pub fn complain(text: &str) {
    let _ = writeln!(io::stderr(), "syncnet: {text}");
}

/// SIGINT and SIGTERM as messages instead of a sudden end. `last` is done before one all the same.
///
/// # Errors
/// What the system says when it has no thread left.
pub fn interrupts(last: impl Fn() + Send + 'static) -> io::Result<Receiver<()>> {
    let mut signals = Signals::new([SIGINT, SIGTERM])?;
    let (sender, receiver) = bounded(1);
    std::thread::Builder::new().name("syncnet-signals".to_string()).spawn(move || {
        for _ in signals.forever() {
            // A second one while the first is being handled ends the program at once.
            if sender.try_send(()).is_err() {
                last();
                std::process::exit(i32::from(UNKNOWN));
            }
        }
    })?;
    Ok(receiver)
}

/// What is known of the connection, to say why nothing comes.
#[derive(Clone, Debug, Default)]
pub struct Condition {
    /// A server is connected.
    pub connected: bool,
    /// It has no quorum, as far as it said; without a connection, the last one.
    pub no_quorum: bool,
    last_failure: Option<String>,
    /// Addresses that were tried since the last connection, and that of it.
    tried: BTreeSet<String>,
    /// All were tried since then, in vain.
    told: bool,
    /// One may do yet: it was connected, or only doesn't answer.
    may_do: bool,
}

impl Condition {
    /// Takes what an event says of it, and tells of an outage.
    ///
    /// # Errors
    /// The exit code, and why no server will ever do: none is trusted.
    pub fn watch(&mut self, event: &Event) -> Result<(), (u8, String)> {
        let told = self.note(event);
        if self.told && !self.may_do {
            return Err(self.give_up());
        }
        if let Some(text) = told {
            complain(&text);
        }
        Ok(())
    }

    /// Takes what an event says of it. What it gives is to be told: once an outage, when all servers were tried in vain, for
    /// whoever waits without a word looks hung.
    fn note(&mut self, event: &Event) -> Option<String> {
        match event {
            Event::Connected { address, quorum, .. } => {
                self.connected = true;
                self.no_quorum = !quorum;
                self.tried = BTreeSet::from([address.clone()]);
                self.last_failure = None;
                (self.told, self.may_do) = (false, true);
            }
            Event::Disconnected { address, reason } => {
                self.connected = false;
                self.failed(address, reason);
            }
            Event::Unreachable { address, reason } => {
                self.connected = false;
                self.failed(address, reason);
                // It is this one's turn again: so all others had theirs.
                if !self.tried.insert(address.clone()) && !self.told {
                    self.told = true;
                    return Some(format!("{}; trying on", self.give_up().1));
                }
            }
            Event::NoQuorum => self.no_quorum = true,
            Event::QuorumBack => self.no_quorum = false,
            _ => {}
        }
        None
    }

    /// A server that isn't trusted is the one to hear of: others may only be away.
    fn failed(&mut self, address: &str, reason: &str) {
        let is_tls = |text: &str| text.contains(WHY_TLS);
        self.may_do |= !is_tls(reason);
        if is_tls(reason) || !self.last_failure.as_deref().is_some_and(is_tls) {
            self.last_failure = Some(format!("{address}: {reason}"));
        }
    }

    /// The exit code for giving up now, and the reason in words.
    #[must_use]
    pub fn give_up(&self) -> (u8, String) {
        if !self.connected && (!self.no_quorum || self.told) {
            let failure = self.last_failure.as_deref().unwrap_or("none is known");
            (UNREACHED, format!("no server answers (last try: {})", render::clean(failure)))
        } else {
            (NO_QUORUM, "the servers that answer have no quorum".to_string())
        }
    }
}

/// How long to wait; `None` for ever.
#[must_use]
pub fn timeout(given: Option<crate::types::Span>, default: Option<Duration>) -> Option<Duration> {
    match given {
        Some(span) if span.0 == 0 => None,
        Some(span) => Some(Duration::from_micros(span.0)),
        None => default,
    }
}

/// Whether nobody reads standard output any more. Whoever writes is told; whoever has nothing to write must ask, or it would
/// wait for ever in a pipe whose end has gone.
#[must_use]
pub fn reader_is_gone() -> bool {
    let out = io::stdout();
    // Errors are told without being asked for, and there is nothing else to be told.
    let mut asked = [PollFd::new(&out, PollFlags::empty())];
    poll(&mut asked, Some(&Timespec::default())).is_ok_and(|told| told > 0)
}

/// Standard output whose closing by the reader is no error.
pub struct Out {
    out: io::BufWriter<io::Stdout>,
}

/// Why nothing more can be printed.
#[derive(Debug)]
pub enum Stop {
    /// Nobody reads any more.
    Closed,
    /// It can't be written.
    Failed(io::Error),
}

impl Stop {
    /// The exit code of a program that only prints.
    #[must_use]
    pub fn code(&self) -> u8 {
        match self {
            Stop::Closed => OK,
            Stop::Failed(error) => {
                complain(&format!("standard output can't be written: {error}"));
                REFUSED
            }
        }
    }
}

impl From<io::Error> for Stop {
    fn from(error: io::Error) -> Stop {
        match error.kind() {
            io::ErrorKind::BrokenPipe => Stop::Closed,
            _ => Stop::Failed(error),
        }
    }
}

impl Default for Out {
    fn default() -> Out {
        Out { out: io::BufWriter::new(io::stdout()) }
    }
}

impl Out {
    /// A line.
    ///
    /// # Errors
    /// [`Stop`].
    pub fn line(&mut self, line: &str) -> Result<(), Stop> {
        self.out.write_all(line.as_bytes())?;
        self.out.write_all(b"\n")?;
        Ok(())
    }

    /// Everything printed so far goes out.
    ///
    /// # Errors
    /// [`Stop`].
    pub fn flush(&mut self) -> Result<(), Stop> {
        Ok(self.out.flush()?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_outage_is_told_once_when_all_servers_were_tried() {
        let mut condition = Condition::default();
        let mut fails = |address: &str| {
            let (address, reason) = (address.to_string(), "connection refused".to_string());
            condition.note(&Event::Unreachable { address, reason })
        };
        assert_eq!([fails("a:1"), fails("b:1")], [None, None]);
        let told = "no server answers (last try: a:1: connection refused); trying on";
        assert_eq!(fails("a:1").as_deref(), Some(told));
        assert_eq!([fails("b:1"), fails("a:1")], [None, None]);
    }

    #[test]
    fn a_server_that_is_not_trusted_is_named_before_one_that_is_away() {
        let mut condition = Condition::default();
        for (address, reason) in
            [("a:1", "connection refused"), ("b:1", "TLS: not trusted"), ("a:1", "connection refused")]
        {
            let _ = condition.note(&Event::Unreachable { address: address.to_string(), reason: reason.to_string() });
        }
        assert!(condition.give_up().1.contains("b:1: TLS: not trusted"), "{:?}", condition.give_up());
    }

    #[test]
    fn it_gives_up_when_no_server_is_trusted_and_not_while_one_is_only_away() {
        let vain = |reasons: [&str; 3]| {
            let mut condition = Condition::default();
            let addresses = ["a:1", "b:1", "a:1"].into_iter().zip(reasons);
            let events = addresses.map(|(address, reason)| (address.to_string(), reason.to_string()));
            events
                .map(|(address, reason)| condition.watch(&Event::Unreachable { address, reason }))
                .any(|ended| ended.is_err())
        };
        assert!(vain(["TLS: not trusted"; 3]));
        assert!(!vain(["TLS: not trusted", "connection refused", "TLS: not trusted"]));
    }

    #[test]
    fn servers_without_a_quorum_answer_until_a_whole_round_has_failed() {
        let mut condition =
            Condition { no_quorum: true, tried: BTreeSet::from(["a:1".to_string()]), ..Condition::default() };
        for (address, code) in [("b:1", NO_QUORUM), ("c:1", NO_QUORUM), ("a:1", UNREACHED)] {
            let (address, reason) = (address.to_string(), "connection refused".to_string());
            let told = condition.note(&Event::Unreachable { address, reason });
            assert_eq!((condition.give_up().0, told.is_some()), (code, code == UNREACHED));
        }
    }
}
