//! Runs a program to completion or in the background, and captures its output for failure messages.

use std::fmt;
use std::io::{BufRead, BufReader, Read, Write};
use std::process::{Child, ChildStdin, Command, ExitStatus, Stdio};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::Instant;

use rustix::process::{Pid, Signal, kill_process};

use super::TIMEOUT;
use super::environment::isolated;

/// The result of a finished program.
pub struct RunOutput {
    /// The command line.
    pub command: String,
    pub status: ExitStatus,
    pub stdout: String,
    pub stderr: String,
}

impl RunOutput {
    /// Asserts the exit code.
    #[track_caller]
    pub fn code(self, code: i32) -> RunOutput {
        assert_eq!(self.status.code(), Some(code), "{self:?}");
        self
    }

    pub fn lines(&self) -> Vec<&str> {
        self.stdout.lines().collect()
    }

    /// Parses each line of standard output as JSON.
    #[track_caller]
    pub fn json(&self) -> Vec<serde_json::Value> {
        let parse = |line: &str| serde_json::from_str(line).unwrap_or_else(|error| panic!("{error}: {line}\n{self:?}"));
        self.stdout.lines().map(parse).collect()
    }

    /// Returns a string field of each JSON line.
    #[track_caller]
    pub fn texts(&self, field: &str) -> Vec<String> {
        let text = |value: &serde_json::Value| value[field].as_str().map(str::to_string);
        self.json()
            .iter()
            .map(|value| text(value).unwrap_or_else(|| panic!("no string field {field} in {value}\n{self:?}")))
            .collect()
    }

    /// Returns a numeric field of each JSON line.
    #[track_caller]
    pub fn numbers(&self, field: &str) -> Vec<u64> {
        self.json()
            .iter()
            .map(|value| {
                value[field].as_u64().unwrap_or_else(|| panic!("no numeric field {field} in {value}\n{self:?}"))
            })
            .collect()
    }
}

impl fmt::Debug for RunOutput {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let RunOutput { command, status, .. } = self;
        write!(
            f,
            "\n$ {command}\n{status}\n--- stdout\n{}\n--- stderr\n{}",
            last_lines(&self.stdout),
            last_lines(&self.stderr)
        )
    }
}

/// Returns the last 25 lines of a text.
pub fn last_lines(text: &str) -> String {
    let lines: Vec<&str> = text.lines().collect();
    lines[lines.len().saturating_sub(25)..].join("\n")
}

/// Output lines, including their terminators, with their arrival times.
type Lines = Arc<Mutex<Vec<(Instant, String)>>>;

/// A background process, which is killed when dropped.
pub struct Running {
    command: String,
    child: Child,
    /// The process's standard input. It stays open until `finish` is called, unless the caller takes it.
    pub stdin: Option<ChildStdin>,
    stdout: Lines,
    stderr: Lines,
    readers: Vec<JoinHandle<()>>,
}

fn collect(from: impl Read + Send + 'static) -> (Lines, JoinHandle<()>) {
    let lines = Lines::default();
    let shared = Arc::clone(&lines);
    let reader = std::thread::spawn(move || {
        let mut from = BufReader::new(from);
        let mut line = Vec::new();
        while from.read_until(b'\n', &mut line).is_ok_and(|n| n > 0) {
            let text = String::from_utf8_lossy(&line).into_owned();
            shared.lock().expect("an unpoisoned lock").push((Instant::now(), text));
            line.clear();
        }
    });
    (lines, reader)
}

fn text(of: &Lines) -> String {
    of.lock().expect("an unpoisoned lock").iter().map(|(_, line)| line.as_str()).collect()
}

/// Clones a command.
pub fn clone_command(command: &Command) -> Command {
    let mut copy = isolated(command.get_program());
    copy.args(command.get_args()).env_clear();
    copy.envs(command.get_envs().filter_map(|(key, value)| Some((key, value?))));
    if let Some(dir) = command.get_current_dir() {
        copy.current_dir(dir);
    }
    copy
}

/// Starts a program and keeps its standard input open.
#[track_caller]
pub fn spawn(mut command: Command) -> Running {
    let command_line = format!("{command:?}");
    let child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
    let mut child = child.unwrap_or_else(|error| panic!("{command_line}: {error}"));
    let stdin = child.stdin.take();
    let (stdout, out) = collect(child.stdout.take().expect("a piped stream"));
    let (stderr, err) = collect(child.stderr.take().expect("a piped stream"));
    Running { command: command_line, child, stdin, stdout, stderr, readers: vec![out, err] }
}

/// Runs a program to completion with the given standard input.
#[track_caller]
pub fn run(command: Command, stdin: &str) -> RunOutput {
    let mut running = spawn(command);
    running.write_stdin(stdin);
    running.wait()
}

impl Running {
    /// Writes to standard input. Errors are ignored, because the exit status is more informative.
    pub fn write_stdin(&mut self, text: &str) {
        if let Some(stdin) = &mut self.stdin {
            let _ = stdin.write_all(text.as_bytes());
        }
    }

    /// Returns the complete lines written to standard output so far.
    pub fn output(&self) -> String {
        text(&self.stdout)
    }

    /// Returns the complete lines written to standard error so far.
    pub fn errors(&self) -> String {
        text(&self.stderr)
    }

    pub fn id(&self) -> u32 {
        self.child.id()
    }

    pub fn signal(&self, signal: Signal) {
        kill_process(Pid::from_child(&self.child), signal).expect("a valid child process");
    }

    /// Returns the arrival time of each output line.
    pub fn times(&self) -> Vec<Instant> {
        self.stdout.lock().expect("an unpoisoned lock").iter().map(|(arrived, _)| *arrived).collect()
    }

    /// Closes standard input and waits for the program to exit.
    #[track_caller]
    pub fn wait(mut self) -> RunOutput {
        self.finish()
    }

    /// Like `wait`, but does not consume the handle.
    #[track_caller]
    pub fn finish(&mut self) -> RunOutput {
        self.stdin = None;
        let deadline = Instant::now() + TIMEOUT;
        let status = loop {
            match self.child.try_wait().expect("a valid child process") {
                Some(status) => break Some(status),
                None if Instant::now() > deadline => break None,
                None => std::thread::sleep(std::time::Duration::from_millis(5)),
            }
        };
        let exited = status.is_some();
        if !exited {
            let _ = self.child.kill();
        }
        let status = status.unwrap_or_else(|| self.child.wait().expect("a valid child process"));
        for reader in self.readers.drain(..) {
            let _ = reader.join();
        }
        let output =
            RunOutput { command: self.command.clone(), status, stdout: text(&self.stdout), stderr: text(&self.stderr) };
        assert!(exited, "the program did not exit: {output:?}");
        output
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
        if std::thread::panicking() {
            let (stdout, stderr) = (text(&self.stdout), text(&self.stderr));
            eprintln!("\n$ {} (still running)\n{}\n{}", self.command, last_lines(&stdout), last_lines(&stderr));
        }
    }
}
