//! The modes, the size and the output of the user's terminal.

use std::fs::File;
use std::io;
use std::os::fd::{AsFd, BorrowedFd};
use std::sync::Arc;

use nix::sys::signal::{Signal, killpg};
use nix::unistd::getpgrp;
use rustix::event::{PollFd, PollFlags, poll};
use rustix::io::Errno;
use rustix::termios::{LocalModes, OptionalActions, Termios, tcgetattr, tcgetwinsize, tcsetattr};

/// The size of a terminal, in cells.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Size {
    pub rows: usize,
    pub columns: usize,
}

impl Size {
    /// Returns 80 columns and 24 rows for a terminal that reports no size, such as a serial line.
    pub fn of(terminal: impl AsFd) -> Size {
        let size = tcgetwinsize(terminal).ok().filter(|size| size.ws_row > 0 && size.ws_col > 0);
        size.map_or(Size { rows: 24, columns: 80 }, |size| Size {
            rows: size.ws_row.into(),
            columns: size.ws_col.into(),
        })
    }
}

/// Returns whether the terminal understands the sequences that move the cursor.
pub(crate) fn can_draw() -> bool {
    std::env::var_os("TERM").is_none_or(|term| term != "dumb")
}

/// A terminal, with the modes that it had when the program started.
#[derive(Clone)]
pub(crate) struct TerminalModes {
    terminal: Arc<File>,
    original: Termios,
}

impl TerminalModes {
    /// Fails if stdin is not a terminal.
    pub fn of_stdin() -> io::Result<TerminalModes> {
        let terminal = File::from(io::stdin().as_fd().try_clone_to_owned()?);
        Ok(TerminalModes { original: tcgetattr(&terminal)?, terminal: Arc::new(terminal) })
    }

    /// Returns the modes without line buffering, echo and the keys that send signals.
    pub fn raw(&self) -> Termios {
        let mut raw = self.original.clone();
        raw.make_raw();
        (raw.output_modes, raw.control_modes) = (self.original.output_modes, self.original.control_modes);
        raw
    }

    pub fn enter_raw_mode(&self) {
        self.set(&self.raw());
    }

    /// Like [`TerminalModes::enter_raw_mode`], but Ctrl-C and Ctrl-Z still send their signals.
    pub fn enter_key_mode(&self) {
        let mut modes = self.raw();
        modes.local_modes |= self.original.local_modes & LocalModes::ISIG;
        self.set(&modes);
    }

    pub fn restore(&self) {
        self.set(&self.original);
    }

    /// Does not wait for pending output, so it cannot block on a terminal that accepts none.
    fn set(&self, modes: &Termios) {
        let _ = tcsetattr(&self.terminal, OptionalActions::Now, modes);
    }
}

/// Stops this program and the rest of its pipeline until the shell resumes them, as Ctrl-Z does outside raw mode.
pub(crate) fn suspend_job() {
    let _ = killpg(getpgrp(), Signal::SIGTSTP);
}

/// Writes without a buffer, also to a descriptor that another program has made non-blocking.
pub(crate) fn write_all(to: BorrowedFd, mut bytes: &[u8]) -> io::Result<()> {
    while !bytes.is_empty() {
        match rustix::io::write(to, bytes) {
            Ok(count) => bytes = &bytes[count..],
            Err(Errno::AGAIN) => _ = poll(&mut [PollFd::new(&to, PollFlags::OUT)], None),
            Err(Errno::INTR) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(())
}
