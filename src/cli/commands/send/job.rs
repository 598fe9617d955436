//! Runs the command of `send --run` as if SyncNet were not there. It gets this process's input and signals, and its output
//! and exit status become those of this process.

use std::ffi::{OsString, c_int};
use std::fs::File;
use std::io::{self, PipeWriter};
use std::os::fd::{AsFd, BorrowedFd, RawFd};
use std::os::unix::process::ExitStatusExt;
use std::process::{Child, Command};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, bounded, never, select};
use rustix::io::{Errno, retry_on_intr};
use rustix::process::{Pid, Resource, Rlimit, Signal, WaitId, WaitIdOptions, kill_process, setrlimit, waitid};
use signal_hook::consts::{SIGALRM, SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2};
use signal_hook::iterator::SignalsInfo;
use signal_hook::iterator::exfiltrator::WithRawSiginfo;

use super::job_report::{JobReport, JobResult};
use super::relay::{HeldOutput, Relay};
use crate::cli::commands::{EXIT_REJECTED, print_error, render};
use crate::limits;
use crate::util::text::ends::Ends;

const FORWARDED: [c_int; 7] = [SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2, SIGALRM];

/// The exit codes of a shell for a command that it cannot run.
const EXIT_NOT_EXECUTABLE: u8 = 126;
const EXIT_NOT_FOUND: u8 = 127;

/// A signal that this process has received.
struct Caught {
    signal: c_int,
    /// Whether a key of the terminal sent it, in which case the job has received it too.
    is_typed: bool,
}

/// The requests to exit that this process has received.
#[derive(Default)]
struct ExitRequests {
    all: u32,
    typed: u32,
}

impl ExitRequests {
    fn count(&mut self, caught: &Caught) {
        self.all += u32::from(matches!(caught.signal, SIGINT | SIGQUIT | SIGTERM));
        self.typed += u32::from(caught.is_typed);
    }
}

/// Runs and reports the command, and returns its exit code. If a signal has ended the command, the same signal ends this
/// process. `timeout` counts from the end of the command. If it `is_quiet`, its output is printed only after a failure.
pub(super) fn run(command: &[OsString], report: JobReport, timeout: Option<Duration>, is_quiet: bool) -> u8 {
    let inherited = inherited_descriptors();
    let signals = catch_signals().unwrap_or_else(|_| never());
    let job = Job::start(command, is_quiet);
    let reporter = report.start();
    let mut requests = ExitRequests::default();
    let (result, signal) = match job.and_then(|job| job.wait(&signals, &mut requests, &inherited)) {
        Ok(ended) => ended,
        Err(error) => {
            let name = command.first().map(|name| render::sanitize(&name.to_string_lossy())).unwrap_or_default();
            let text = format!("cannot run {name}: {error}");
            print_error(&text);
            let exit_code = if error.kind() == io::ErrorKind::NotFound { EXIT_NOT_FOUND } else { EXIT_NOT_EXECUTABLE };
            (JobResult { exit_code, output: text.into_bytes() }, None)
        }
    };
    // The other commands of a pipeline need not wait for the report.
    if let Ok(null) = File::options().read(true).write(true).open("/dev/null") {
        let _ = (rustix::stdio::dup2_stdin(&null), rustix::stdio::dup2_stdout(&null));
    }
    let exit_code = result.exit_code;
    let reported = reporter.finish(result);
    if let Err(outcome) = await_report(&reported, &signals, timeout, requests) {
        print_error(&format!("the job exited with {exit_code}, and that {outcome}"));
    }
    if let Some(signal) = signal {
        // The job has written its own core dump.
        let _ = setrlimit(Resource::Core, Rlimit { current: Some(0), maximum: Some(0) });
        let _ = signal_hook::low_level::emulate_default_handler(signal);
    }
    exit_code
}

/// Waits until the result is stored. A request to exit shortens the wait, but does not end it: a supervisor often sends its
/// signal twice, and the report of a killed job matters most. Only a second Ctrl-C does.
fn await_report(
    reported: &Receiver<bool>,
    signals: &Receiver<Caught>,
    timeout: Option<Duration>,
    mut requests: ExitRequests,
) -> Result<(), &'static str> {
    let mut deadline = timeout.map(|timeout| Instant::now() + timeout);
    while requests.typed < 2 {
        if requests.all > 0 {
            let soon = Instant::now() + Duration::from_micros(limits::CLIENT_JOB_SIGNAL_TIMEOUT.0);
            deadline = Some(deadline.map_or(soon, |deadline| deadline.min(soon)));
        }
        select! {
            recv(reported) -> is_stored => return if is_stored == Ok(true) { Ok(()) } else { Err("was not reported") },
            recv(signals) -> caught => caught.iter().for_each(|caught| requests.count(caught)),
            recv(deadline.map_or_else(never, crossbeam_channel::at)) -> _ => {
                return Err("was not reported: the cluster did not acknowledge it in time (--timeout sets the wait)");
            }
        }
    }
    Err("was not reported: interrupted")
}

/// Catches the forwarded signals, except those that are ignored, as under `nohup`: the job must inherit that.
fn catch_signals() -> io::Result<Receiver<Caught>> {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| u64::from_str_radix(line.strip_prefix("SigIgn:")?.trim(), 16).ok());
    let wanted = FORWARDED.into_iter().filter(|signal| mask.unwrap_or(0) & (1 << (signal - 1)) == 0);
    // If SIGCHLD stayed ignored, the job's exit status would be discarded.
    let mut signals = SignalsInfo::<WithRawSiginfo>::new(wanted.chain([SIGCHLD]))?;
    let (sender, receiver) = bounded(FORWARDED.len());
    std::thread::Builder::new().name("syncnet-signals".to_string()).spawn(move || {
        for info in signals.forever().filter(|info| info.si_signo != SIGCHLD) {
            // A positive code means that the kernel is the sender.
            let is_typed = info.si_code > 0 && matches!(info.si_signo, SIGINT | SIGQUIT);
            let _ = sender.send(Caught { signal: info.si_signo, is_typed });
        }
    })?;
    Ok(receiver)
}

struct Job {
    child: Child,
    relays: Vec<JoinHandle<io::Result<Option<Relay>>>>,
    output: Arc<Mutex<Ends>>,
    /// What the relays have not passed on, because it is wanted only if the job fails.
    held: Vec<HeldOutput>,
    /// Closing this tells the relays that the job has exited.
    running: PipeWriter,
}

impl Job {
    fn start(words: &[OsString], is_quiet: bool) -> io::Result<Job> {
        let (program, arguments) = words.split_first().ok_or(io::ErrorKind::NotFound)?;
        let (output, (exited, running)) = (Arc::<Mutex<Ends>>::default(), io::pipe()?);
        let mut relays = Vec::new();
        let mut held = Vec::new();
        let mut relay_to = |to: BorrowedFd| {
            let ((from, writer), exited) = (io::pipe()?, exited.try_clone()?);
            let to = File::from(to.try_clone_to_owned()?);
            let relay = Relay { from, to, output: Arc::clone(&output), held: is_quiet.then(Arc::default) };
            held.extend(relay.held_output()?);
            relays
                .push(std::thread::Builder::new().name("syncnet-relay".to_string()).spawn(move || relay.run(&exited))?);
            Ok::<_, io::Error>(writer)
        };
        let stdout = relay_to(io::stdout().as_fd())?;
        // Two pipes would lose the order of the lines.
        let stderr = if has_one_output() { stdout.try_clone()? } else { relay_to(io::stderr().as_fd())? };
        let spawn = |command: &mut Command| command.stdout(stdout.try_clone()?).stderr(stderr.try_clone()?).spawn();
        let child = match spawn(Command::new(program).args(arguments)) {
            // A shell runs a script that lacks its `#!` line.
            Err(error) if Errno::from_io_error(&error) == Some(Errno::NOEXEC) => {
                spawn(Command::new("/bin/sh").args(["-c", r#"exec "$0" "$@""#]).args(words))
            }
            spawned => spawned,
        }?;
        Ok(Job { child, relays, output, held, running })
    }

    /// Forwards signals until the job exits. Returns its result, and the signal that has ended it.
    fn wait(
        mut self,
        signals: &Receiver<Caught>,
        requests: &mut ExitRequests,
        inherited: &[RawFd],
    ) -> io::Result<(JobResult, Option<c_int>)> {
        let (pid, (sender, exited)) = (Pid::from_child(&self.child), bounded::<()>(0));
        // The job is not reaped here, so its id cannot pass to another process while signals are forwarded.
        let _ = std::thread::Builder::new().name("syncnet-job".to_string()).spawn(move || {
            let _ = retry_on_intr(|| waitid(WaitId::Pid(pid), WaitIdOptions::EXITED | WaitIdOptions::NOWAIT));
            drop(sender);
        });
        while let Some(caught) = select! { recv(signals) -> caught => caught.ok(), recv(exited) -> _ => None } {
            requests.count(&caught);
            if let Some(signal) = Signal::from_named_raw(caught.signal).filter(|_| !caught.is_typed) {
                let _ = kill_process(pid, signal);
            }
        }
        let status = self.child.wait()?;
        drop(self.running);
        let (mut unfinished, mut lost) = (Vec::new(), None);
        for ended in self.relays.into_iter().filter_map(|relay| relay.join().ok()) {
            match ended {
                Ok(relay) => unfinished.extend(relay),
                Err(error) if error.kind() == io::ErrorKind::BrokenPipe => {}
                Err(error) => lost = Some(error),
            }
        }
        if !status.success() {
            // The report has the end of the output even if this fails.
            self.held.into_iter().for_each(|output| _ = output.print());
        }
        // A detached relay would hold them for as long as the background processes run.
        if !unfinished.is_empty() {
            inherited.iter().for_each(|fd| _ = nix::unistd::close(*fd));
        }
        unfinished.into_iter().for_each(Relay::detach);
        let mut output =
            self.output.lock().map(|mut output| std::mem::take(&mut *output)).unwrap_or_default().into_end();
        let mut add_line = |line: &str| {
            output.truncate(output.trim_ascii_end().len());
            output.extend(format!("\n{line}").bytes());
        };
        let mut exit_code = status.code().or(status.signal().map(|signal| 128 + signal)).unwrap_or_default() as u8;
        if let Some(signal) = status.signal() {
            let name = signal_hook::low_level::signal_name(signal).map_or(format!("signal {signal}"), str::to_string);
            add_line(&format!("Killed by {name}."));
        }
        // The job would have noticed this itself, so it must not count as a success.
        if let Some(error) = lost {
            let text = format!("cannot write the job's output: {error}");
            print_error(&text);
            add_line(&text);
            exit_code = exit_code.max(EXIT_REJECTED);
        }
        Ok((JobResult { exit_code, output }, status.signal()))
    }
}

/// Returns the open descriptors other than the standard ones, such as the lock of a script.
fn inherited_descriptors() -> Vec<RawFd> {
    let entries =
        Vec::from_iter(std::fs::read_dir("/proc/self/fd").into_iter().flatten().flatten().map(|it| it.path()));
    // That of the directory is closed by now.
    let open = entries.iter().filter(|path| path.is_symlink());
    open.filter_map(|path| path.file_name()?.to_str()?.parse().ok()).filter(|fd| *fd > 2).collect()
}

/// Returns whether stdout and stderr are the same file.
fn has_one_output() -> bool {
    let identity = |fd: BorrowedFd| rustix::fs::fstat(fd).map(|stat| (stat.st_dev, stat.st_ino));
    identity(io::stdout().as_fd()) == identity(io::stderr().as_fd())
}
