//! The input side of the user's terminal.
//!
//! The line editor reads only stdin, requires it to be a terminal, and has no hook for the bytes that it reads. To apply
//! the [`PasteFilter`], stdin is replaced by a pseudo-terminal, into which a thread copies the filtered input. The editor
//! then switches only that pseudo-terminal to raw mode, so [`Keyboard`] does the same for the real one.

use std::fs::File;
use std::io::{self, ErrorKind, IsTerminal, Read, Write};
use std::os::fd::AsFd;
use std::sync::{Arc, Condvar, Mutex, PoisonError};

use nix::sys::signal::{Signal, killpg, raise};
use nix::unistd::getpgrp;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::fs::{Mode, OFlags};
use rustix::io::Errno;
use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};
use rustix::termios::{OptionalActions, SpecialCodeIndex, Termios, tcgetattr, tcsetattr};
use rustyline::{Cmd, ConditionalEventHandler, Event, EventContext, KeyEvent, Modifiers, RepeatCount};

use super::paste::{PasteFilter, with_pasted_tabs};

/// How long to wait for the rest of a control sequence before its first byte counts as the Escape key.
pub(super) const ESCAPE_WAIT_MS: u16 = 50;
const ESCAPE_WAIT: Timespec = Timespec { tv_sec: 0, tv_nsec: ESCAPE_WAIT_MS as i64 * 1_000_000 };

const CTRL_Z: u8 = 0x1a;

/// The terminal that was stdin when the chat started, with its settings at that time.
#[derive(Clone)]
pub(super) struct Keyboard {
    terminal: Arc<File>,
    original: Termios,
    prompt: Arc<PromptState>,
}

/// Whether the editor is reading. At other times input stays in the terminal, because it may be meant for the shell.
#[derive(Default)]
struct PromptState {
    is_active: Mutex<bool>,
    changed: Condvar,
}

impl PromptState {
    fn set_active(&self, is_active: bool) {
        *self.is_active.lock().unwrap_or_else(PoisonError::into_inner) = is_active;
        self.changed.notify_all();
    }

    /// Blocks until the prompt is active and the terminal is readable. Waiting in `read` would take the next input even
    /// if the prompt has ended by then.
    fn wait_for_input(&self, terminal: &File) {
        loop {
            let is_interrupted = poll(&mut [PollFd::new(terminal, PollFlags::IN)], None) == Err(Errno::INTR);
            let is_active = self.is_active.lock().unwrap_or_else(PoisonError::into_inner);
            if *is_active && !is_interrupted {
                return;
            }
            drop(self.changed.wait_while(is_active, |is_active| !*is_active));
        }
    }
}

impl Keyboard {
    /// Fails if stdin is not a terminal.
    pub fn open() -> io::Result<Keyboard> {
        let terminal = File::from(io::stdin().as_fd().try_clone_to_owned()?);
        Ok(Keyboard { original: tcgetattr(&terminal)?, terminal: Arc::new(terminal), prompt: Arc::default() })
    }

    /// Replaces stdin with the filtered input. On failure, stdin remains the terminal.
    pub fn filter_stdin(&self) -> io::Result<()> {
        let master = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY | OpenptFlags::CLOEXEC)?;
        grantpt(&master)?;
        unlockpt(&master)?;
        let slave = rustix::fs::open(ptsname(&master, Vec::new())?, OFlags::RDWR | OFlags::NOCTTY, Mode::empty())?;
        tcsetattr(&slave, OptionalActions::Now, &self.raw_settings())?;
        rustix::stdio::dup2_stdin(slave)?;
        let Keyboard { terminal, prompt, .. } = self.clone();
        let thread = std::thread::Builder::new().name("syncnet-keyboard".to_string());
        if let Err(error) = thread.spawn(move || copy_filtered(&terminal, &prompt, master.into())) {
            rustix::stdio::dup2_stdin(&self.terminal)?;
            return Err(error);
        }
        Ok(())
    }

    /// Turns off line buffering, echo and the keys that send signals, and passes input to the editor.
    pub fn enter_raw_mode(&self) {
        let _ = tcsetattr(&self.terminal, OptionalActions::Now, &self.raw_settings());
        self.prompt.set_active(true);
    }

    /// Restores the original settings, without blocking on a terminal that accepts no output.
    pub fn restore(&self) {
        self.prompt.set_active(false);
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
fn copy_filtered(mut terminal: &File, prompt: &PromptState, mut editor: File) -> io::Result<()> {
    let (mut filter, mut buffer) = (PasteFilter::default(), [0; 4096]);
    loop {
        if filter.holds_escape() && poll(&mut [PollFd::new(terminal, PollFlags::IN)], Some(&ESCAPE_WAIT)) == Ok(0) {
            editor.write_all(&filter.release_escape())?;
        }
        prompt.wait_for_input(terminal);
        match terminal.read(&mut buffer) {
            // Ctrl-D between two prompts also causes an empty read.
            Ok(0) if !terminal.is_terminal() => return Ok(()),
            Ok(length) => editor.write_all(&with_pasted_tabs(until_suspend(&filter.feed(&buffer[..length]))))?,
            // Another program may have left the terminal in non-blocking mode.
            Err(error) if matches!(error.kind(), ErrorKind::Interrupted | ErrorKind::WouldBlock) => {}
            Err(error) => return Err(error),
        }
    }
}

/// Drops what has arrived together with Ctrl-Z and after it. It is meant for the shell, and would be posted on resuming.
fn until_suspend(input: &[u8]) -> &[u8] {
    input.split_inclusive(|byte| *byte == CTRL_Z).next().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use std::os::fd::OwnedFd;
    use std::os::unix::net::UnixStream;
    use std::time::Duration;

    use super::*;

    /// Starts copying `typed`, and returns the editor's input.
    fn copy(typed: &[u8], prompt: &Arc<PromptState>) -> UnixStream {
        let ((mut user, terminal), (output, editor)) = (UnixStream::pair().unwrap(), UnixStream::pair().unwrap());
        user.write_all(typed).unwrap();
        let [terminal, output] = [terminal, output].map(|socket| File::from(OwnedFd::from(socket)));
        let prompt = Arc::clone(prompt);
        std::thread::spawn(move || copy_filtered(&terminal, &prompt, output));
        editor
    }

    #[test]
    fn input_is_taken_only_during_a_prompt() {
        let prompt = Arc::default();
        let mut editor = copy(b"ls\r", &prompt);
        editor.set_read_timeout(Some(Duration::from_millis(100))).unwrap();
        assert!(editor.read(&mut [0]).is_err());
        editor.set_read_timeout(None).unwrap();
        prompt.set_active(true);
        assert_eq!(io::read_to_string(editor).unwrap(), "ls\r");
    }

    #[test]
    fn a_shell_command_that_arrives_with_ctrl_z_is_not_posted() {
        let prompt = Arc::<PromptState>::default();
        prompt.set_active(true);
        assert_eq!(io::read_to_string(copy(b"half\x1als\r", &prompt)).unwrap(), "half\x1a");
    }
}
