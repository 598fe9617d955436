//! Reports the job of `send --run` from a thread of its own: as pings, or else as a message.

use std::ffi::OsString;
use std::path::Path;
use std::time::Instant;

use crossbeam_channel::{Receiver, Sender, bounded};

use super::input::{Content, Input, Producer};
use crate::cli::args::message::MessageOptions;
use crate::cli::commands::requester::Failure;
use crate::cli::commands::time::format_duration;
use crate::cli::commands::{EXIT_OK, EXIT_REJECTED, EXIT_USAGE, report};
use crate::model::{PingSignal, end_of_output};
use crate::util::ends::Ends;

pub(super) struct JobResult {
    /// As a shell has it: 128 plus the number of a fatal signal.
    pub exit_code: u8,
    /// At least the end of the output.
    pub output: Vec<u8>,
}

pub(super) struct JobReport {
    message: MessageOptions,
    /// The name of the program. Its arguments are not posted, because they may hold secrets.
    name: String,
    started: Instant,
}

/// The thread that reports.
pub(super) struct Reporter {
    /// For a monitor: adds to the pings of the session that has reported the start.
    pings: Option<Producer>,
    result: Sender<JobResult>,
    is_stored: Receiver<bool>,
}

impl JobReport {
    pub fn new(message: MessageOptions, command: &[OsString]) -> JobReport {
        let name = command.first().and_then(|program| Path::new(program).file_name()).unwrap_or_default();
        JobReport { message, name: name.to_string_lossy().into_owned(), started: Instant::now() }
    }

    /// Starts the thread. `deliver` sends an input, and returns the exit code of that.
    pub fn start(self, deliver: impl Fn(&Input, MessageOptions) -> Result<u8, Failure> + Send + 'static) -> Reporter {
        let ((result, ended), (stored, is_stored)) = (bounded(1), bounded(1));
        // One session sends both pings, so that a delayed start cannot follow the end.
        let (mut pings, input) = self.message.ping.as_ref().map(|_| Input::open(false)).unzip();
        pings.iter_mut().for_each(|pings| _ = pings.push(1, Content::Ping(PingSignal::Start)));
        let _ = std::thread::Builder::new().name("syncnet-report".to_string()).spawn(move || {
            let deliver = |input: &Input, message| deliver(input, message).unwrap_or_else(report);
            let early = input.map(|input| (deliver(&input, self.message.clone()), input.has_ended()));
            let code = match early {
                Some((code, true) | (code @ EXIT_USAGE, _)) => code,
                // Whatever has rejected the start may be over when the job is.
                _ => ended.recv().map_or(EXIT_REJECTED, |result| {
                    let (content, message) = self.describe(&result);
                    deliver(&Input::of([content]), message)
                }),
            };
            stored.send(code == EXIT_OK)
        });
        Reporter { pings, result, is_stored }
    }

    fn describe(self, result: &JobResult) -> (Content, MessageOptions) {
        if self.message.ping.is_some() {
            return (ping(result), self.message);
        }
        let duration = format_duration(self.started.elapsed().as_millis() as u64);
        let text =
            format!("The job exited with {} after {duration}.\n{}", result.exit_code, end_of_output(&result.output));
        let content = Content::Text(Ends::of(text.trim_end().as_bytes()).into_text(true));
        (content, self.message.for_job(&self.name, result.exit_code == 0))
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
