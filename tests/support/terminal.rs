//! Runs a program on its own controlling pseudo-terminal, so that Ctrl-C can raise a signal. A thread feeds the output to
//! a terminal emulator, so the program never blocks on the test.

use std::ffi::OsStr;
use std::fs::{File, OpenOptions};
use std::io::{Read, Write};
use std::os::fd::AsFd;
use std::os::unix::ffi::OsStrExt;
use std::process::{Child, Command};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};

use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};
use rustix::termios::{LocalModes, Winsize, tcgetattr, tcsetwinsize};

use super::TIMEOUT;
use super::environment::isolated;
use super::run::last_lines;

#[derive(Clone, Copy, Debug)]
pub struct Size {
    pub columns: u16,
    pub rows: u16,
}

/// The default size, at which few lines wrap.
pub const WIDE: Size = Size { columns: 200, rows: 50 };
pub const STANDARD: Size = Size { columns: 80, rows: 24 };
pub const SMALL: Size = Size { columns: 44, rows: 12 };

impl Size {
    fn apply(self, terminal: impl AsFd) {
        let size = Winsize { ws_row: self.rows, ws_col: self.columns, ws_xpixel: 0, ws_ypixel: 0 };
        tcsetwinsize(terminal, size).expect("a usable pseudo-terminal");
    }
}

/// The program's output so far.
struct Captured {
    raw: Vec<u8>,
    /// Number of bytes of `raw` passed to the emulator. The rest is an incomplete UTF-8 character.
    shown: usize,
    emulator: avt::Terminal,
}

impl Captured {
    fn append(&mut self, bytes: &[u8]) {
        self.raw.extend_from_slice(bytes);
        let new = &self.raw[self.shown..];
        let complete = match std::str::from_utf8(new) {
            Ok(text) => text.len(),
            Err(error) if error.error_len().is_none() => error.valid_up_to(),
            Err(_) => new.len(),
        };
        self.emulator.feed(&*String::from_utf8_lossy(&new[..complete]));
        self.shown += complete;
    }
}

/// A program on a terminal, which is killed when dropped.
pub struct Terminal {
    command: String,
    child: Child,
    keyboard: File,
    captured: Arc<Mutex<Captured>>,
}

/// Starts a program on a new terminal. Dropping the returned file closes the terminal.
#[track_caller]
pub fn spawn_on_terminal(program: &Command, size: Size) -> (Child, File) {
    let flags = OpenptFlags::RDWR | OpenptFlags::NOCTTY | OpenptFlags::CLOEXEC;
    let master = openpt(flags).expect("the system has pseudo-terminals");
    grantpt(&master).expect("a usable pseudo-terminal");
    unlockpt(&master).expect("a usable pseudo-terminal");
    size.apply(&master);
    let name = ptsname(&master, Vec::new()).expect("a usable pseudo-terminal");
    use std::os::unix::fs::OpenOptionsExt;
    let slave = OpenOptions::new()
        .read(true)
        .write(true)
        .custom_flags(OpenptFlags::NOCTTY.bits().cast_signed())
        .open(OsStr::from_bytes(name.as_bytes()))
        .expect("a usable pseudo-terminal");
    // `setsid` execs the program, so the child's PID is that of the program.
    let mut command = isolated("setsid");
    command.arg("--ctty").arg(program.get_program()).args(program.get_args());
    for (key, value) in program.get_envs() {
        if let Some(value) = value {
            command.env(key, value);
        }
    }
    if let Some(dir) = program.get_current_dir() {
        command.current_dir(dir);
    }
    let end = || slave.try_clone().expect("a free file descriptor");
    command.stdin(end()).stdout(end()).stderr(end());
    let child = command.spawn().unwrap_or_else(|error| panic!("{program:?}: {error}"));
    (child, File::from(master))
}

impl Terminal {
    /// Starts a program on a new terminal.
    #[track_caller]
    pub fn start(program: &Command) -> Terminal {
        Terminal::with_size(program, WIDE)
    }

    #[track_caller]
    pub fn with_size(program: &Command, size: Size) -> Terminal {
        let shown = format!("{program:?}");
        let (child, keyboard) = spawn_on_terminal(program, size);
        let mut from = keyboard.try_clone().expect("a free file descriptor");
        let emulator =
            avt::Terminal::with_scrollback(size.columns.into(), size.rows.into(), None).expect("a valid size");
        let captured = Arc::new(Mutex::new(Captured { raw: Vec::new(), shown: 0, emulator }));
        let shared = Arc::clone(&captured);
        // The thread exits when the program does.
        std::thread::spawn(move || {
            let mut bytes = [0; 4096];
            while let Ok(n @ 1..) = from.read(&mut bytes) {
                shared.lock().expect("an unpoisoned lock").append(&bytes[..n]);
            }
        });
        Terminal { command: shown, child, keyboard, captured }
    }

    /// Sends keystrokes.
    pub fn send_keys(&mut self, send_keys: impl AsRef<[u8]>) {
        self.keyboard.write_all(send_keys.as_ref()).expect("write to the terminal");
    }

    /// Returns whether the terminal shows what is typed.
    pub fn echoes(&self) -> bool {
        tcgetattr(&self.keyboard).expect("a terminal").local_modes.contains(LocalModes::ECHO)
    }

    /// Changes the size of the window. Like most terminals, the emulator wraps long rows anew.
    pub fn resize(&self, size: Size) {
        let mut captured = self.captured();
        captured.emulator.resize(size.columns.into(), size.rows.into());
        size.apply(&self.keyboard);
    }

    fn captured(&self) -> MutexGuard<'_, Captured> {
        self.captured.lock().expect("an unpoisoned lock")
    }

    /// Returns all output, including escape sequences.
    pub fn raw(&self) -> String {
        String::from_utf8_lossy(&self.captured().raw).into_owned()
    }

    /// Returns the lines of the scrollback and the screen. Rows that the terminal has wrapped count as one.
    pub fn rows(&self) -> Vec<String> {
        let mut rows =
            Vec::from_iter(self.captured().emulator.screen().text().iter().map(|row| row.trim_end().to_string()));
        rows.truncate(rows.iter().rposition(|row| !row.is_empty()).map_or(0, |last| last + 1));
        rows
    }

    /// Returns the rows that the user sees.
    pub fn screen(&self) -> Vec<String> {
        self.captured().emulator.screen().visible_rows().map(|row| row.text().trim_end().to_string()).collect()
    }

    /// Returns how often the bell has rung.
    pub fn bells(&self) -> usize {
        self.captured().raw.iter().filter(|byte| **byte == 0x07).count()
    }

    /// Counts the rows that contain `text`.
    pub fn count(&self, text: &str) -> usize {
        self.rows().iter().filter(|row| row.contains(text)).count()
    }

    pub fn cursor_row(&self) -> String {
        let emulator = &self.captured().emulator;
        let row = emulator.cursor().position().and_then(|(_, row)| emulator.screen().row(row));
        row.map(|row| row.text().trim_end().to_string()).unwrap_or_default()
    }

    /// Returns what follows the chat's prompt in the cursor's row.
    fn input(&self) -> Option<String> {
        self.cursor_row().split_once('>').map(|(_, input)| input.trim_prefix(' ').to_string())
    }

    /// Waits until a condition holds.
    #[track_caller]
    pub fn wait_until(&self, description: &str, condition: impl Fn(&Terminal) -> bool) {
        let deadline = Instant::now() + TIMEOUT;
        while !condition(self) {
            assert!(Instant::now() < deadline, "timed out waiting until {description}: {self:?}");
            std::thread::sleep(Duration::from_millis(10));
        }
    }

    /// Waits until a row contains `text`, and returns the last such row.
    #[track_caller]
    pub fn expect_text(&self, text: &str) -> String {
        self.wait_until(&format!("{text:?} is shown"), |terminal| terminal.count(text) > 0);
        let rows = self.rows();
        rows.into_iter().rfind(|row| row.contains(text)).unwrap_or_default()
    }

    pub fn id(&self) -> u32 {
        self.child.id()
    }

    /// Waits until the input line is exactly `text`.
    #[track_caller]
    pub fn expect_prompt(&self, text: &str) {
        self.wait_until(&format!("{text:?} is the input"), |terminal| {
            terminal.input().as_deref() == Some(text.trim_end())
        });
    }

    /// Appends to the input line without pressing Enter, and waits for the echo.
    #[track_caller]
    pub fn type_text(&mut self, text: &str) {
        self.wait_until("the prompt appears", |terminal| terminal.input().is_some());
        self.send_keys(text);
        self.wait_until(&format!("{text:?} appears at the prompt"), |terminal| {
            terminal.cursor_row().ends_with(text.trim_end())
        });
    }

    /// Types a line at an empty prompt, and waits for the next prompt.
    #[track_caller]
    pub fn enter(&mut self, line: &str) {
        self.enter_last(line);
        self.expect_prompt("");
    }

    /// Types a line at an empty prompt, without waiting for another prompt.
    #[track_caller]
    pub fn enter_last(&mut self, line: &str) {
        self.expect_prompt("");
        self.type_text(line);
        self.send_keys("\r");
    }

    /// Waits for the program to exit, and returns its exit code.
    #[track_caller]
    pub fn wait_for_exit(&mut self) -> Option<i32> {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            if let Some(status) = self.child.try_wait().expect("a valid child process") {
                return status.code();
            }
            assert!(Instant::now() < deadline, "the program did not exit: {self:?}");
            std::thread::sleep(Duration::from_millis(10));
        }
    }
}

impl std::fmt::Debug for Terminal {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "\n$ {}\n{}", self.command, last_lines(&self.rows().join("\n")))
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
        if std::thread::panicking() {
            eprintln!("{self:?}");
        }
    }
}
