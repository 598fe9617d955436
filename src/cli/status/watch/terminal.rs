//! Shows the dashboard on the terminal's alternate screen. The servers are queried on another thread, so that keys and a new
//! window size take effect at once.

use std::io::{self, Read};
use std::os::fd::AsFd;
use std::time::{Duration, Instant};

use crossbeam_channel::{Sender, bounded};
use signal_hook::consts::{SIGCONT, SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGTSTP, SIGWINCH};
use signal_hook::iterator::Signals;

use super::Watch;
use super::dashboard::{Snapshot, render};
use crate::cli::commands::render::Style;
use crate::cli::tty::{self, Size, TerminalModes};
use crate::types::Span;

/// Switches to the alternate screen, hides the cursor, and turns off automatic wrapping.
const ENTER: &str = "\x1b[?1049h\x1b[?25l\x1b[?7l";
const LEAVE: &str = "\x1b[?7h\x1b[?25h\x1b[?1049l";

enum Input {
    Snapshot(Box<Snapshot>),
    Redraw,
    Suspend,
    Continued,
    Quit,
}

/// Runs until the user quits.
pub(crate) fn run(watch: Watch, interval: Span) -> io::Result<()> {
    let (sender, inputs) = bounded(1);
    let signals = Signals::new([SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP, SIGCONT, SIGWINCH])?;
    spawn(&sender, move |sender| forward_signals(signals, sender))?;
    spawn(&sender, move |sender| refresh(watch, Duration::from_micros(interval.0), sender))?;
    // A background job, as under `timeout`, would be stopped for touching the keyboard.
    let is_foreground = rustix::termios::tcgetpgrp(io::stdin()) == Ok(rustix::process::getpgrp());
    let screen = Screen { modes: TerminalModes::of_stdin().ok().filter(|_| is_foreground) };
    screen.enter()?;
    if screen.modes.is_some() {
        spawn(&sender, read_keys)?;
    }
    let key = if screen.modes.is_some() { "q" } else { "Ctrl-C" };
    let keys = format!("{key} quits | refreshes every {} s", Duration::from_micros(interval.0).as_secs_f64());
    let style = Style::new(true, std::env::var_os("NO_COLOR").as_deref());
    let mut snapshot = None;
    loop {
        let rows = snapshot.as_deref().map(|snapshot| render(snapshot, &keys, Size::of(io::stdout()), style));
        draw(&rows.unwrap_or_else(|| vec!["Querying the servers…".to_string()]))?;
        match inputs.recv().unwrap_or(Input::Quit) {
            Input::Snapshot(new) => snapshot = Some(new),
            Input::Redraw => {}
            Input::Suspend => {
                screen.leave();
                signal_hook::low_level::emulate_default_handler(SIGTSTP)?;
                screen.enter()?;
            }
            // The shell has reset the modes if another signal has stopped the process.
            Input::Continued => screen.modes.iter().for_each(TerminalModes::enter_key_mode),
            Input::Quit => return Ok(()),
        }
    }
}

fn spawn(sender: &Sender<Input>, work: impl FnOnce(&Sender<Input>) + Send + 'static) -> io::Result<()> {
    let sender = sender.clone();
    std::thread::Builder::new().name("syncnetctl-watch".to_string()).spawn(move || work(&sender)).map(drop)
}

fn forward_signals(mut signals: Signals, sender: &Sender<Input>) {
    let input = |signal| match signal {
        SIGWINCH => Input::Redraw,
        SIGTSTP => Input::Suspend,
        SIGCONT => Input::Continued,
        _ => Input::Quit,
    };
    let _ = signals.forever().try_for_each(|signal| sender.send(input(signal)));
}

fn refresh(mut watch: Watch, interval: Duration, sender: &Sender<Input>) {
    loop {
        let started = Instant::now();
        if sender.send(Input::Snapshot(watch.snapshot().into())).is_err() {
            return;
        }
        std::thread::sleep(interval.saturating_sub(started.elapsed()));
    }
}

/// Reads without a buffer, because what follows `q` is meant for the shell.
fn read_keys(sender: &Sender<Input>) {
    let Ok(mut terminal) = io::stdin().as_fd().try_clone_to_owned().map(std::fs::File::from) else { return };
    let mut key = [0];
    while terminal.read_exact(&mut key).is_ok() {
        let quits = key.eq_ignore_ascii_case(b"q");
        if sender.send(if quits { Input::Quit } else { Input::Redraw }).is_err() || quits {
            return;
        }
    }
}

/// Overwrites each row in one write, which does not flicker.
fn draw(rows: &[String]) -> io::Result<()> {
    write(&String::from_iter((1..).zip(rows).map(|(number, row)| format!("\x1b[{number};1H\x1b[K{row}"))))
}

fn write(text: &str) -> io::Result<()> {
    tty::write_all(io::stdout().as_fd(), text.as_bytes())
}

/// Restores the terminal when dropped.
struct Screen {
    /// `None` if the keys do not reach this program.
    modes: Option<TerminalModes>,
}

impl Screen {
    fn enter(&self) -> io::Result<()> {
        self.modes.iter().for_each(TerminalModes::enter_key_mode);
        write(ENTER)
    }

    fn leave(&self) {
        let _ = write(LEAVE);
        self.modes.iter().for_each(TerminalModes::restore);
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        self.leave();
    }
}
