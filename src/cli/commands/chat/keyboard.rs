//! The input side of the user's terminal.
//!
//! The line editor reads only stdin, requires it to be a terminal, and has no hook for the bytes that it reads. To apply
//! the [`PasteFilter`], stdin is replaced by a pseudo-terminal, into which a thread copies the filtered input.
//!
//! What follows a key that may end the chat or suspend it is meant for the shell, and a byte that was read cannot be put
//! back. So the thread reads one byte at a time, and pauses after such a key until the chat has handled it.

use std::fs::File;
use std::io::{self, ErrorKind, Read, Write};
use std::os::fd::AsFd;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, bounded};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::fs::{Mode, OFlags};
use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};
use rustix::termios::SpecialCodeIndex;

use super::paste::{PasteFilter, with_pasted_tabs};
use crate::cli::tty::TerminalModes;

/// How long to wait for the rest of a control sequence before its first byte counts as the Escape key.
pub(super) const ESCAPE_WAIT_MS: u16 = 50;
const ESCAPE_WAIT: Timespec = Timespec { tv_sec: 0, tv_nsec: ESCAPE_WAIT_MS as i64 * 1_000_000 };

/// Enter, Ctrl-J, Ctrl-C, Ctrl-D and Ctrl-Z.
const PAUSING_KEYS: [u8; 5] = [b'\r', b'\n', 0x03, 0x04, 0x1a];

/// Ends a pause that the chat never hears of, because the key was part of another, as in Alt-Enter.
const PAUSE_MAX: Duration = Duration::from_secs(1);

/// The terminal that was stdin when the chat started.
#[derive(Clone)]
pub(super) struct Keyboard {
    pub modes: TerminalModes,
    gate: Gate,
}

/// Tells the copying thread when it may read.
#[derive(Clone)]
struct Gate {
    resume: Sender<()>,
    resumed: Receiver<()>,
    is_closed: Arc<AtomicBool>,
}

impl Gate {
    fn new() -> Gate {
        let (resume, resumed) = bounded(1);
        Gate { resume, resumed, is_closed: Arc::default() }
    }
}

impl Keyboard {
    /// Fails if stdin is not a terminal.
    pub fn open() -> io::Result<Keyboard> {
        Ok(Keyboard { modes: TerminalModes::of_stdin()?, gate: Gate::new() })
    }

    /// Replaces stdin with the filtered input. On failure, stdin remains the terminal.
    pub fn filter_stdin(&self) -> io::Result<()> {
        let terminal = File::from(io::stdin().as_fd().try_clone_to_owned()?);
        let master = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY | OpenptFlags::CLOEXEC)?;
        grantpt(&master)?;
        unlockpt(&master)?;
        let slave = rustix::fs::open(ptsname(&master, Vec::new())?, OFlags::RDWR | OFlags::NOCTTY, Mode::empty())?;
        rustix::termios::tcsetattr(&slave, rustix::termios::OptionalActions::Now, &self.modes.raw())?;
        let gate = self.gate.clone();
        let thread = std::thread::Builder::new().name("syncnet-keyboard".to_string());
        thread.spawn(move || copy_filtered(&terminal, &gate, master.into()))?;
        Ok(rustix::stdio::dup2_stdin(slave)?)
    }

    /// Returns the key that suspends a program, which is usually Ctrl-Z.
    pub fn suspend_key(&self) -> char {
        self.modes.raw().special_codes[SpecialCodeIndex::VSUSP].into()
    }

    /// Ends the pause after a key.
    pub fn resume(&self) {
        let _ = self.gate.resume.try_send(());
    }

    /// Leaves all further input to the shell.
    pub fn close(&self) {
        self.gate.is_closed.store(true, Ordering::SeqCst);
    }
}

fn is_readable(terminal: &File, timeout: Option<&Timespec>) -> bool {
    poll(&mut [PollFd::new(terminal, PollFlags::IN)], timeout).is_ok_and(|ready| ready > 0)
}

/// Copies input until the terminal is closed. Dropping `editor` then ends the editor's input too.
fn copy_filtered(mut terminal: &File, gate: &Gate, mut editor: File) -> io::Result<()> {
    let (mut filter, mut keys) = (PasteFilter::default(), Vec::new());
    loop {
        if !is_readable(terminal, Some(&Timespec::default())) {
            editor.write_all(&with_pasted_tabs(&std::mem::take(&mut keys)))?;
            if !is_readable(terminal, filter.holds_escape().then_some(&ESCAPE_WAIT)) {
                keys.extend(filter.holds_escape().then(|| filter.release_escape()).into_iter().flatten());
                continue;
            }
        }
        while gate.is_closed.load(Ordering::SeqCst) {
            // The editor would take the end of its input for Ctrl-D, and print to a terminal that is the shell's again.
            std::thread::park();
        }
        let mut byte = [0];
        match terminal.read(&mut byte) {
            Ok(0) => return editor.write_all(&keys),
            Ok(_) => {}
            // Another program may have left the terminal in non-blocking mode.
            Err(error) if matches!(error.kind(), ErrorKind::Interrupted | ErrorKind::WouldBlock) => continue,
            Err(error) => return Err(error),
        }
        let filtered = filter.feed(&byte);
        keys.extend(&filtered);
        if filtered.last().is_some_and(|key| PAUSING_KEYS.contains(key)) {
            let _ = gate.resumed.try_recv();
            editor.write_all(&with_pasted_tabs(&std::mem::take(&mut keys)))?;
            let _ = gate.resumed.recv_timeout(PAUSE_MAX);
        }
    }
}
