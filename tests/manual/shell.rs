//! A shell on a terminal, into which a test types commands as a user would.

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use crate::site::{Machine, PASSWORD};
use crate::support::terminal::{Size, Terminal};
use crate::support::{TIMEOUT, wait_until};

const SIZE: Size = Size { columns: 120, rows: 50 };
const START: &str = "[start of command]";
const END: &str = "[exit status] ";

pub struct Shell {
    terminal: Terminal,
    /// The file from which the shell reads each command, so that the terminal does not echo it.
    script: PathBuf,
    /// How many commands were started.
    commands: usize,
    /// How many bytes the terminal had received when the last password was typed.
    answered: usize,
}

pub struct Finished {
    /// What the terminal shows of stdout and stderr.
    pub output: String,
    pub status: String,
}

impl Shell {
    pub fn open(machine: &Machine) -> Shell {
        let script = format!("/run/machines/{}/command", machine.name);
        let run = format!("while read -r _; do echo '{START}'; source {script}; printf '\\n{END}%s\\n' $?; done");
        let terminal = Terminal::with_size(&machine.command(&["bash", "-c", &run]), SIZE);
        Shell { terminal, script: machine.root.join("command"), commands: 0, answered: 0 }
    }

    pub fn start(&mut self, command: &str) {
        fs::write(&self.script, format!("{command}\n")).expect("a writable directory");
        self.terminal.send_keys("\n");
        self.commands += 1;
        wait_until("the command starts", || self.terminal.raw().matches(START).count() == self.commands);
    }

    /// Returns what the latest command has printed so far.
    pub fn output(&self) -> String {
        let rows = self.terminal.rows().join("\n");
        rows.rsplit(START).next().unwrap_or_default().trim_matches('\n').to_string()
    }

    /// Waits for the latest command, and answers its prompts for a password.
    pub fn finish(&mut self) -> Finished {
        let started = std::time::Instant::now();
        loop {
            let raw = self.terminal.raw();
            if raw.matches(END).count() == self.commands && raw.ends_with('\n') {
                let output = self.output();
                let (output, status) = output.rsplit_once(END).expect("an exit status");
                return Finished { output: output.trim_end().to_string(), status: status.to_string() };
            }
            let prompt = raw.rsplit('\n').next().unwrap_or_default();
            let is_asking = raw.len() > self.answered && prompt.contains("assword") && prompt.ends_with(": ");
            // A program turns the echo off just after it has printed its prompt.
            if is_asking && !self.terminal.echoes() {
                self.answered = raw.len();
                self.terminal.send_keys(format!("{PASSWORD}\n"));
            }
            let command = || fs::read_to_string(&self.script).unwrap_or_default();
            assert!(started.elapsed() < TIMEOUT, "the command does not end: {}{}", command(), self.output());
            std::thread::sleep(Duration::from_millis(15));
        }
    }

    pub fn run(&mut self, command: &str) -> Finished {
        self.start(command);
        self.finish()
    }
}
