//! The `syncnet send` command, also used by the chat when stdin is not a terminal. It starts to read its input, or to run
//! its job, before it contacts the cluster, so that the state of the cluster does not affect the program that reports.
//! It may call `connection`, `accounts`, `listing` and the formatting modules. Start at `post_messages` in this file.

mod fallback;
mod file;
mod first_line;
mod input;
mod job;
mod job_report;
pub(crate) mod lines;
mod options;
mod relay;
mod resolution;
mod sender;
mod stdin;
mod token_check;

#[cfg(not(no_compat))]
pub(crate) use file::post_file;

use std::io;
use std::path::Path;
use std::time::Duration;

use crossbeam_channel::Receiver;

use self::input::{Content, Input};
use self::job_report::{JobReport, Undelivered};
pub(super) use self::options::POSTED_ELSEWHERE;
pub use self::options::SendOptions;
use self::relay::Tee;
use self::sender::LineSender;
use super::connection::{self, Failure, Requester};
use super::time::LocalClock;
use super::{
    EXIT_NO_QUORUM, EXIT_OK, EXIT_REJECTED, EXIT_UNKNOWN, EXIT_UNREACHABLE, EXIT_USAGE, accounts, cannot_start,
    interrupts, listing, print_error, report,
};
use crate::chat::admission;
use crate::cli::args::message::MessageOptions;
use crate::cli::args::syncnet::FileArgs;
use crate::client::core::calls::Options;
use crate::client::key;
use crate::model::{PingSignal, RunId};
use crate::tls::trust::TlsConnector;
use crate::types::FeatureLevel;
use crate::util::machine;
use crate::util::text::ends::Ends;

released_paths!(cli::commands::send);

/// Sends the messages and returns the exit code. The caller has checked the token and resolved the room's name.
#[must_use]
pub(crate) fn post_messages(cluster: Cluster, send: SendOptions, message: MessageOptions) -> u8 {
    let sent = open_input(&send, &message, false)
        .and_then(|input| Ok(LineSender::run(cluster, send, message, &input, &catch_interrupts()?)));
    sent.unwrap_or_else(report)
}

/// The settings with which a client connects.
type Cluster = (Options, TlsConnector);

/// A complete command line.
#[derive(Clone, Debug)]
pub(crate) struct SendCommand {
    pub send: SendOptions,
    pub message: MessageOptions,
    pub files: FileArgs,
    /// Whether `send.timeout` is the default, which applies only once the input has ended.
    pub has_default_timeout: bool,
}

impl SendCommand {
    /// Runs the command and returns its exit code. `find_cluster` reads the settings.
    pub fn run(mut self, find_cluster: impl Fn() -> Result<Cluster, Failure> + Send + 'static) -> u8 {
        if let Some(ping) = &mut self.message.ping {
            ping.details.host = Some(machine::hostname()).filter(|host| admission::is_host_name(host));
        }
        if let Some(command) = self.message.job.clone() {
            // With an id, the success of a later run does not hide that this one hangs.
            self.message.ping.iter_mut().for_each(|ping| ping.details.run = getrandom::u64().ok().map(RunId));
            let (timeout, is_quiet) = (self.send.timeout.take(), self.message.is_quiet);
            let report = JobReport::new(self, &command, move |input, command| {
                command.deliver_report(find_cluster().map_err(|failure| Undelivered::Failed(report(failure)))?, input)
            });
            return job::run(&command, report, timeout, is_quiet);
        }
        // A file has no producer that an early exit could harm.
        let is_patient = self.has_default_timeout && !stdin::is_file();
        let tee = match self.message.is_tee.then(Tee::start).transpose() {
            Ok(tee) => tee,
            Err(error) => return report(cannot_start(&error)),
        };
        let sent = match self.files.file.clone() {
            Some(path) => self.send_file(&path, find_cluster),
            None => self.send_lines(is_patient, find_cluster),
        };
        sent.unwrap_or_else(report).max(tee.map_or(0, Tee::finish))
    }

    fn send_lines(self, is_patient: bool, find_cluster: impl Fn() -> Result<Cluster, Failure>) -> Result<u8, Failure> {
        let input = open_input(&self.send, &self.message, is_patient)?;
        let cluster = find_cluster()?;
        // With nothing to verify but the token, one connection is enough.
        if self.message.ping.is_none() && !self.send.room.starts_with('#') {
            let checks_token = connection::uses_token();
            let interrupts = catch_interrupts()?;
            let sent = LineSender::run_checked(cluster, self.send, self.message, &input, &interrupts, checks_token);
            return Ok(sent.exit_code);
        }
        let SendCommand { send, message, .. } =
            input.persist(self.send.timeout, |timeout| self.clone().verified(&cluster, timeout))?;
        Ok(LineSender::run(cluster, send, message, &input, &catch_interrupts()?))
    }

    fn send_file(self, path: &Path, find_cluster: impl Fn() -> Result<Cluster, Failure>) -> Result<u8, Failure> {
        let (cluster, timeout) = (find_cluster()?, self.send.timeout);
        let has_producer = self.has_default_timeout && path == Path::new("-");
        let verified = self.verified(&cluster, timeout);
        let code = verified.map_or_else(report, |command| command.upload(cluster, path));
        if has_producer && matches!(code, EXIT_UNREACHABLE | EXIT_NO_QUORUM | EXIT_UNKNOWN) {
            stdin::discard();
        }
        Ok(code)
    }

    /// Posts the file. If only the file is at fault, an alert is posted without it, and the command still fails.
    fn upload(self, cluster: Cluster, path: &Path) -> u8 {
        let (SendCommand { send, message, files, .. }, (options, trust)) = (self, cluster.clone());
        let (code, cause) = file::post_file(options, trust, &send, &message, path, files.name.as_deref());
        if let Some(cause) = cause.filter(|_| message.is_alert()) {
            print_error("posting the message without its file");
            let text = format!("{}\nThe file is missing: {cause}", send.text.as_deref().unwrap_or_default());
            let input = Input::of([Content::Text(Ends::of(text.trim().as_bytes()).into_text(true))]);
            let options = Options { secret: key::session_secret(), ..cluster.0 };
            // The idempotency key stays unused, so that a rerun can post the file.
            let send = SendOptions { id: None, json: false, ..send };
            return code.max(LineSender::run((options, cluster.1), send, message, &input, &crossbeam_channel::never()));
        }
        code
    }

    /// Sends the report of a job. A period or schedule that cannot be set does not cost the job its ping.
    fn deliver_report(mut self, cluster: Cluster, input: &Input) -> Result<(), Undelivered> {
        let is_ping = self.message.ping.is_some();
        let mut verified = self.clone().verified(&cluster, None);
        let mut schedule_failure = None;
        if let (Err((_, cause)), Some(ping)) = (&verified, &mut self.message.ping)
            && (ping.every_ms.take(), ping.grace_ms.take(), ping.details.schedule.take()) != (None, None, None)
        {
            schedule_failure = Some(cause.clone());
            verified = self.verified(&cluster, None);
        }
        let SendCommand { send, message, .. } = verified.map_err(|failure| match failure {
            (EXIT_USAGE | EXIT_REJECTED, cause) if is_ping => Undelivered::NoMonitor(cause),
            failure => Undelivered::Failed(report(failure)),
        })?;
        // Signals belong to the job.
        let sent = LineSender::run_checked(cluster, send, message, input, &crossbeam_channel::never(), false);
        match (sent.exit_code, sent.ping_rejection) {
            (EXIT_OK, _) => {
                schedule_failure.inspect(|cause| print_error(&format!("the monitor's schedule was not set: {cause}")));
                Ok(())
            }
            (EXIT_REJECTED, Some(cause)) => Err(Undelivered::NoMonitor(schedule_failure.unwrap_or(cause))),
            (code, _) => Err(Undelivered::Failed(code)),
        }
    }

    /// Checks the token and the ping, and resolves a room name such as `#ops`, before anything is created or posted.
    fn verified(mut self, (options, trust): &Cluster, timeout: Option<Duration>) -> Result<SendCommand, Failure> {
        if let Some(ping) = &mut self.message.ping {
            if let Some(schedule) = &mut ping.details.schedule {
                LocalClock::local().complete_schedule(schedule).map_err(|text| (EXIT_USAGE, text))?;
            }
            admission::check_ping(ping).map_err(|code| (EXIT_USAGE, code.message().to_string()))?;
            self.send.create &= ping.period_ms().is_some();
        }
        if connection::uses_token() {
            accounts::check_token(options, trust, timeout)?;
        }
        if self.send.to.is_empty() {
            self.send.room = listing::resolve_room(options, trust, self.send.room, timeout)?;
        }
        if let Some(ping) = &mut self.message.ping {
            let option = if ping.details.schedule.is_some() { "schedule" } else { "monitor" };
            let mut required = ping.clone();
            required.reduce_to(FeatureLevel::ALERTING);
            let level = Requester::start(Options { shows_key: true, ..options.clone() }, trust.clone(), timeout)?
                .require_level(required.level(), &format!("syncnet send --{option}"))?;
            ping.reduce_to(level.unwrap_or(FeatureLevel::ALERTING));
        }
        Ok(self)
    }
}

fn open_input(send: &SendOptions, message: &MessageOptions, is_patient: bool) -> Result<Input, Failure> {
    let (text, is_alert) = (send.text.as_deref().map(str::as_bytes), message.is_alert());
    let input = match (&message.ping, text) {
        (Some(ping), _) => {
            read_ping(ping.signal.clone(), text, message).map(|signal| Input::of([Content::Ping(signal)]))
        }
        (None, Some(text)) => Ok(Input::of([Content::Text(Ends::of(text).into_text(is_alert))])),
        (None, None) if message.is_multiline => Input::whole_stdin(is_alert, is_patient),
        (None, None) => Input::lines_of_stdin(is_alert, is_patient),
    };
    input.map_err(|error| cannot_start(&error))
}

/// Adds the job's output to a ping. If the job is piped into this process, waits for it to end.
fn read_ping(mut signal: PingSignal, text: Option<&[u8]>, message: &MessageOptions) -> io::Result<PingSignal> {
    let is_piped = stdin::is_own_pipe();
    let mut output = Ends::default();
    if is_piped || message.is_multiline {
        io::copy(&mut io::stdin().lock(), &mut output)?;
    }
    // Cron gives each job an empty pipe, and a session of its own.
    let is_from_cron = output.is_empty() && stdin::leads_session();
    if is_piped && !is_from_cron && !message.has_exit_code && signal == PingSignal::Success {
        print_error(
            "the job's exit code is unknown, so it counts as a success; use --run ROOM -- COMMAND to report it",
        );
    }
    signal.set_output(&text.map_or_else(|| output.into_end(), <[u8]>::to_vec));
    Ok(signal)
}

fn catch_interrupts() -> Result<Receiver<()>, Failure> {
    interrupts(|| ()).map_err(|error| cannot_start(&error))
}
