//! Reports the job of `send --run` from a thread of its own: as pings, or else as a message.

use std::ffi::OsString;
use std::path::Path;
use std::time::Instant;

use crossbeam_channel::{Receiver, Sender, bounded};

use super::SendCommand;
use super::fallback::FallbackAlert;
use super::input::{Content, Input, Producer};
use crate::cli::commands::time::format_duration;
use crate::cli::commands::{EXIT_REJECTED, EXIT_USAGE, print_error, render};
use crate::model::{PingSignal, end_of_output};
use crate::util::machine;
use crate::util::text::ends::Ends;

pub(super) struct JobResult {
    /// As a shell has it: 128 plus the number of a fatal signal.
    pub exit_code: u8,
    /// At least the end of the output.
    pub output: Vec<u8>,
}

/// Why a report was not stored.
pub(super) enum Undelivered {
    /// The monitor does not take the ping, for this reason, but a message may still get through.
    NoMonitor(String),
    /// The cause has been printed, and has this exit code.
    Failed(u8),
}

/// Sends an input as the command describes.
type Deliver = dyn Fn(&Input, SendCommand) -> Result<(), Undelivered> + Send;

pub(super) struct JobReport {
    command: SendCommand,
    /// The name of the program. Its arguments are not posted, because they may hold secrets.
    name: String,
    started: Instant,
    deliver: Box<Deliver>,
}

/// The thread that reports.
pub(super) struct Reporter {
    /// For a monitor: adds to the pings of the session that has reported the start.
    pings: Option<Producer>,
    result: Sender<JobResult>,
    is_stored: Receiver<bool>,
}

impl JobReport {
    pub fn new(
        command: SendCommand,
        job: &[OsString],
        deliver: impl Fn(&Input, SendCommand) -> Result<(), Undelivered> + Send + 'static,
    ) -> JobReport {
        let name = job.first().and_then(|program| Path::new(program).file_name()).unwrap_or_default();
        let name = name.to_string_lossy().into_owned();
        JobReport { command, name, started: Instant::now(), deliver: Box::new(deliver) }
    }

    /// Starts the thread.
    pub fn start(self) -> Reporter {
        let ((result, ended), (stored, is_stored)) = (bounded(1), bounded(1));
        // One session sends both pings, so that a delayed start cannot follow the end.
        let (mut pings, input) = self.command.message.ping.as_ref().map(|_| Input::open(false)).unzip();
        pings.iter_mut().for_each(|pings| _ = pings.push(1, Content::Ping(PingSignal::Start)));
        let thread = std::thread::Builder::new().name("syncnet-report".to_string());
        let _ = thread.spawn(move || stored.send(self.run(input, &ended).is_ok()));
        Reporter { pings, result, is_stored }
    }

    fn run(self, pings: Option<Input>, ended: &Receiver<JobResult>) -> Result<(), Undelivered> {
        let early = pings.map(|pings| ((self.deliver)(&pings, self.command.clone()), pings.has_ended()));
        let result = ended.recv().map_err(|_| Undelivered::Failed(EXIT_REJECTED))?;
        let Some(monitor) = self.command.message.ping.as_ref().map(|ping| ping.monitor.shown.to_string()) else {
            return self.post(self.command.clone(), &result, "");
        };
        let pinged = match early {
            Some((pinged, true) | (pinged @ Err(Undelivered::Failed(EXIT_USAGE)), _)) => pinged,
            // Whatever has rejected the start may be over now.
            _ => (self.deliver)(&Input::of([ping(&result)]), self.command.clone()),
        };
        let fallback = FallbackAlert::of(&self.command.send.room, &monitor);
        let note = match pinged {
            Err(Undelivered::NoMonitor(cause)) => {
                let note = render::sanitize(&format!("The monitor {monitor} got no ping: {cause}."));
                print_error(&format!("{note} Posting a message instead."));
                note + "\n"
            }
            Ok(()) if result.exit_code == 0 && fallback.is_open() => String::new(),
            other => return other,
        };
        let mut command = self.command.clone();
        (command.message.ping, command.send.replace) = (None, Some(fallback.key()));
        // A report that is not acknowledged may still be stored.
        if result.exit_code != 0 {
            fallback.set_open(true);
        }
        self.post(command, &result, &note).map(|()| fallback.set_open(result.exit_code != 0))
    }

    /// Posts the result as a message. `note` precedes the job's output.
    fn post(&self, mut command: SendCommand, result: &JobResult, note: &str) -> Result<(), Undelivered> {
        let duration = format_duration(self.started.elapsed().as_millis() as u64);
        let (host, output) = (machine::hostname(), end_of_output(&result.output));
        let text = format!("The job exited with {} after {duration} on {host}.\n{note}{output}", result.exit_code);
        command.message = command.message.for_job(&self.name, result.exit_code == 0);
        (self.deliver)(&Input::of([Content::Text(Ends::of(text.trim_end().as_bytes()).into_text(true))]), command)
    }
}

impl Reporter {
    /// Reports the result. The channel says whether the cluster has stored it.
    pub fn finish(self, result: JobResult) -> Receiver<bool> {
        if let Some(mut pings) = self.pings {
            pings.push(2, ping(&result));
        }
        let _ = self.result.send(result);
        self.is_stored
    }
}

fn ping(result: &JobResult) -> Content {
    let mut signal = PingSignal::of_exit(Some(result.exit_code));
    signal.set_output(&result.output);
    Content::Ping(signal)
}
