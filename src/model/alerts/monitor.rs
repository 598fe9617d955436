//! Job monitors: the pings that a job sends, and how clients see a monitor.

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::schedule::{CronSchedule, NextRun};
use crate::limits;
use crate::model::duration::format_period;
use crate::model::name::Name;
use crate::types::{FeatureLevel, RoomId};
use crate::util::plain_text::repair;
use crate::util::text::charset;

/// A job's report to its monitor. The order of the fields is part of the log format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Ping {
    pub monitor: Name,
    pub signal: PingSignal,
    /// The period between two runs. A ping with a period creates the monitor if it does not exist.
    pub every_ms: Option<u64>,
    /// How late a run may be, and how long it may take after it has started.
    pub grace_ms: Option<u64>,
    /// A ping that has any is encoded as a command kind of its own.
    #[serde(skip)]
    pub details: PingDetails,
}

/// The parts of a ping that need feature level 9 or later. The order of the fields is part of the log format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PingDetails {
    /// Replaces the monitor's period or schedule, and creates the monitor if it does not exist.
    pub schedule: Option<CronSchedule>,
    pub run: Option<RunId>,
    /// Set by admission if the monitor has a schedule.
    pub next: Option<NextRun>,
    /// The machine on which the job runs. A ping that has one needs feature level 10, and is a command kind of its own.
    #[serde(skip)]
    pub host: Option<String>,
}

/// Pairs the start of a job's run with its end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RunId(pub u64);

impl RunId {
    /// Hashes an id of any form, such as a UUID.
    pub(crate) fn of(text: &str) -> RunId {
        let hash = Sha256::digest(text.to_ascii_lowercase());
        RunId(u64::from_le_bytes(std::array::from_fn(|n| hash[n])))
    }
}

/// What a ping says about its job. The order of variants is part of the log format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum PingSignal {
    #[default]
    Success,
    Start,
    /// `output` has at most 2 KiB.
    Failure {
        exit_code: Option<u8>,
        output: String,
    },
}

impl Ping {
    /// Creates a ping that leaves the monitor's schedule as it is.
    #[must_use]
    pub fn new(monitor: &str, signal: PingSignal) -> Ping {
        Ping { monitor: monitor.into(), signal, every_ms: None, grace_ms: None, details: PingDetails::default() }
    }

    /// Returns the feature level that the cluster needs for this ping. A server of a lower level cannot decode it.
    pub(crate) fn level(&self) -> FeatureLevel {
        match &self.details {
            PingDetails { host: Some(_), .. } => FeatureLevel::PING_HOSTS,
            details if *details == PingDetails::default() => FeatureLevel::ALERTING,
            _ => FeatureLevel::SCHEDULES,
        }
    }

    /// Removes the optional parts that a cluster at `level` cannot store, so that the ping still counts during an upgrade.
    /// Returns whether it had any.
    pub(crate) fn reduce_to(&mut self, level: FeatureLevel) -> bool {
        let had_run = self.details.run.take_if(|_| level < FeatureLevel::SCHEDULES).is_some();
        self.details.host.take_if(|_| level < FeatureLevel::PING_HOSTS).is_some() || had_run
    }

    /// Returns the period that the ping gives its monitor. Only a ping that has one can create the monitor.
    pub(crate) fn period_ms(&self) -> Option<u64> {
        self.details.schedule.as_ref().map(|schedule| schedule.period_ms).or(self.every_ms)
    }

    pub(crate) fn text_bytes(&self) -> usize {
        let output = if let PingSignal::Failure { output, .. } = &self.signal { output.len() } else { 0 };
        let host = self.details.host.as_ref().map_or(0, String::len);
        output + host + self.details.schedule.as_ref().map_or(0, CronSchedule::text_bytes)
    }

    pub(crate) fn is_failure(&self) -> bool {
        matches!(self.signal, PingSignal::Failure { .. })
    }
}

impl PingSignal {
    /// Returns the signal for a job that has ended. `None` is a failure without an exit code.
    pub(crate) fn of_exit(exit_code: Option<u8>) -> PingSignal {
        if exit_code == Some(0) {
            PingSignal::Success
        } else {
            PingSignal::Failure { exit_code, output: String::new() }
        }
    }

    /// Adds the end of a job's output to a failure. Other signals keep no output.
    pub(crate) fn set_output(&mut self, bytes: &[u8]) {
        if let PingSignal::Failure { output, .. } = self {
            *output = end_of_output(bytes);
        }
    }
}

/// Returns as much of the end of a job's output as its alert shows, as valid text.
pub(crate) fn end_of_output(bytes: &[u8]) -> String {
    // Twice the limit leaves enough after color sequences and a partial character are gone.
    let read = &bytes[bytes.len().saturating_sub(2 * limits::MONITOR_OUTPUT_BYTES_MAX)..];
    let text = charset::decode(read);
    let text = repair(&text);
    if text.len() <= limits::MONITOR_OUTPUT_BYTES_MAX && read.len() == bytes.len() {
        return text.to_string();
    }
    let start = text.len().saturating_sub(limits::MONITOR_OUTPUT_BYTES_MAX - '…'.len_utf8());
    format!("…{}", &text[text.ceil_char_boundary(start)..])
}

/// A user's change to a monitor. The order of variants is part of the log format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum MonitorChange {
    /// Creates the monitor, or changes its schedule.
    Schedule {
        every_ms: u64,
        grace_ms: Option<u64>,
    },
    /// Stops expecting pings, until the next one arrives.
    Pause,
    Resume,
    Remove,
}

/// The state of a monitor. The order of variants is part of the checkpoint format and the native protocol.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum MonitorState {
    /// No ping has arrived since the monitor was created or resumed.
    #[default]
    New,
    Up,
    /// A run has started, and has not ended yet.
    Started,
    /// The job is late, or has failed.
    Down,
    Paused,
}

impl MonitorState {
    pub(crate) fn name(self) -> &'static str {
        match self {
            MonitorState::New => "new",
            MonitorState::Up => "up",
            MonitorState::Started => "started",
            MonitorState::Down => "down",
            MonitorState::Paused => "paused",
        }
    }
}

/// An entry in the list of monitors. The field names are those of the JSON APIs, and the order of the fields is part of
/// the native protocol.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct MonitorInfo {
    /// The name by which the caller addresses the room.
    pub room: String,
    pub room_id: RoomId,
    pub name: String,
    pub state: MonitorState,
    /// With a cron schedule, the shortest time between two runs.
    pub every_ms: u64,
    pub grace_ms: u64,
    /// When the last ping arrived, as Unix time in milliseconds.
    pub last_ping: Option<u64>,
    /// When an alert opens unless a ping arrives, as Unix time in milliseconds. `None` while down or paused.
    pub deadline: Option<u64>,
    /// The native protocol sends this after the list, where older clients ignore it.
    #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")]
    pub cron: Option<CronInfo>,
    /// Who sent the last ping. The native protocol sends this and `senders` at the end of the response.
    #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")]
    pub last_sender: Option<String>,
    /// The only users and bots that may ping, if there are any.
    #[serde(skip_deserializing, skip_serializing_if = "Vec::is_empty")]
    pub senders: Vec<String>,
}

/// The cron schedule in the list of monitors. The field names are those of the JSON APIs, and the order of the fields is part
/// of the native protocol.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct CronInfo {
    pub schedule: String,
    pub tz: String,
    /// The run that the monitor waits for, as Unix time in milliseconds. `None` while down or paused.
    pub next_run: Option<u64>,
}

impl MonitorInfo {
    /// Returns the period, as in `24h`, or the schedule, as in `0 3 * * 1-5 Europe/Berlin`.
    pub(crate) fn describe_schedule(&self) -> String {
        self.cron.as_ref().map_or_else(|| format_period(self.every_ms), |cron| format!("{} {}", cron.schedule, cron.tz))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chat::admission::check_text;
    use crate::util::rng::Rng;

    fn output_of(bytes: &[u8]) -> String {
        let mut signal = PingSignal::of_exit(Some(1));
        signal.set_output(bytes);
        let PingSignal::Failure { output, .. } = signal else { unreachable!() };
        output
    }

    #[test]
    fn a_failure_keeps_the_end_of_any_output_as_valid_text() {
        assert_eq!(output_of(b"\xEF\xBB\xBF\x1b[31mno space\x1b[0m\r\nleft\r\n"), "no space\nleft");
        let pieces: [&[u8]; 8] =
            [b"word ", b"\r\n", b"\x1b[1m", b"\xFF", "é".as_bytes(), b"\0", "𝐚".as_bytes(), b"\x07"];
        for seed in 0..200 {
            let mut rng = Rng::new(seed);
            let mut bytes: Vec<u8> =
                (0..rng.below(4000)).flat_map(|_| pieces[rng.below(pieces.len() as u64) as usize]).copied().collect();
            bytes.extend(b" the end");
            let output = output_of(&bytes);
            assert_eq!(check_text(&output, limits::MONITOR_OUTPUT_BYTES_MAX), Ok(()), "seed {seed}");
            assert!(output.ends_with("the end"), "seed {seed}");
        }
    }
}
