//! The input side of the user's terminal.
//!
//! The line editor reads only stdin, requires it to be a terminal, and has no hook for the bytes that it reads. To apply
//! the [`PasteFilter`], stdin is replaced by a pseudo-terminal, into which a thread copies the filtered input. The editor
//! then switches only that pseudo-terminal to raw mode, so [`Keyboard`] does the same for the real one.

use std::fs::File;
use std::io::{self, ErrorKind, IsTerminal, Read, Write};
use std::os::fd::AsFd;
use std::sync::Arc;

use nix::sys::signal::{Signal, killpg, raise};
use nix::unistd::getpgrp;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::fs::{Mode, OFlags};
use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};
use rustix::termios::{OptionalActions, SpecialCodeIndex, Termios, tcgetattr, tcsetattr};
use rustyline::{Cmd, ConditionalEventHandler, Event, EventContext, KeyEvent, Modifiers, RepeatCount};

use super::paste::PasteFilter;

/// How long to wait for the rest of a control sequence before its first byte counts as the Escape key.
const ESCAPE_WAIT: Timespec = Timespec { tv_sec: 0, tv_nsec: 50_000_000 };

/// The terminal that was stdin when the chat started, with its settings at that time.
#[derive(Clone)]
pub(super) struct Keyboard {
    terminal: Arc<File>,
    original: Termios,
}

impl Keyboard {
    /// Fails if stdin is not a terminal.
    pub fn open() -> io::Result<Keyboard> {
        let terminal = File::from(io::stdin().as_fd().try_clone_to_owned()?);
        Ok(Keyboard { original: tcgetattr(&terminal)?, terminal: Arc::new(terminal) })
    }

    /// Replaces stdin with the filtered input. On failure, stdin remains the terminal.
    pub fn filter_stdin(&self) -> io::Result<()> {
        let master = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY | OpenptFlags::CLOEXEC)?;
        grantpt(&master)?;
        unlockpt(&master)?;
        let slave = rustix::fs::open(ptsname(&master, Vec::new())?, OFlags::RDWR | OFlags::NOCTTY, Mode::empty())?;
        tcsetattr(&slave, OptionalActions::Now, &self.raw_settings())?;
        rustix::stdio::dup2_stdin(slave)?;
        let terminal = Arc::clone(&self.terminal);
        let thread = std::thread::Builder::new().name("syncnet-keyboard".to_string());
        if let Err(error) = thread.spawn(move || copy_filtered(&terminal, master.into())) {
            rustix::stdio::dup2_stdin(&self.terminal)?;
            return Err(error);
        }
        Ok(())
    }

    /// Turns off line buffering, echo and the keys that send signals.
    pub fn enter_raw_mode(&self) {
        let _ = tcsetattr(&self.terminal, OptionalActions::Now, &self.raw_settings());
    }

    /// Restores the original settings, without blocking on a terminal that accepts no output.
    pub fn restore(&self) {
        let _ = tcsetattr(&self.terminal, OptionalActions::Now, &self.original);
    }

    fn raw_settings(&self) -> Termios {
        let mut raw = self.original.clone();
        raw.make_raw();
        (raw.output_modes, raw.control_modes) = (self.original.output_modes, self.original.control_modes);
        raw
    }

    /// Returns the terminal to the shell, and stops the process until the shell resumes it.
    fn suspend(&self) {
        self.restore();
        set_bracketed_paste(false);
        let _ = killpg(getpgrp(), Signal::SIGTSTP);
        self.enter_raw_mode();
        set_bracketed_paste(true);
        // The window may have been resized in the meantime.
        let _ = raise(Signal::SIGWINCH);
    }
}

/// Handles Ctrl-Z, because the editor would leave the real terminal in raw mode.
impl ConditionalEventHandler for Keyboard {
    fn handle(&self, event: &Event, _: RepeatCount, _: bool, _: &EventContext<'_>) -> Option<Cmd> {
        let configured = KeyEvent::new(self.original.special_codes[SpecialCodeIndex::VSUSP].into(), Modifiers::NONE);
        [configured, KeyEvent::ctrl('Z')].contains(event.get(0)?).then(|| {
            self.suspend();
            Cmd::Repaint
        })
    }
}

pub(super) fn set_bracketed_paste(is_enabled: bool) {
    let _ = io::stdout().write_all(if is_enabled { b"\x1b[?2004h" } else { b"\x1b[?2004l" });
    let _ = io::stdout().flush();
}

/// Copies input until the terminal is closed. Dropping `editor` then ends the editor's input too.
fn copy_filtered(mut terminal: &File, mut editor: File) -> io::Result<()> {
    let (mut filter, mut buffer) = (PasteFilter::default(), [0; 4096]);
    loop {
        if filter.holds_escape() && poll(&mut [PollFd::new(terminal, PollFlags::IN)], Some(&ESCAPE_WAIT)) == Ok(0) {
            editor.write_all(&filter.release_escape())?;
        }
        match terminal.read(&mut buffer) {
            // Ctrl-D between two prompts also causes an empty read.
            Ok(0) if !terminal.is_terminal() => return Ok(()),
            Ok(length) => editor.write_all(&filter.feed(&buffer[..length]))?,
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            // Another program may have left the terminal in non-blocking mode.
            Err(error) if error.kind() == ErrorKind::WouldBlock => {
                let _ = poll(&mut [PollFd::new(terminal, PollFlags::IN)], None);
            }
            Err(error) => return Err(error),
        }
    }
}
