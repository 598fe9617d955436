//! Command-line parsing for `syncnetctl bench`.

use super::{CONFIG, Matches, Opt, TLS, Table, UsageError};
use crate::limits;
use crate::types::Span;
use crate::util::quantity::size_bytes;

pub(super) const SERVER: Opt =
    Opt::value("server", "HOST[:PORT]", "Server to contact; the others are discovered from it (repeatable)").or('s');

/// Options shared by all `syncnetctl` commands that contact servers.
pub(super) const COMMON: &[Opt] =
    &[SERVER, Opt::value("timeout", "SECS", "Response timeout in seconds [default: 3]"), TLS];

const JSON: Opt = Opt::flag("json", "Print one JSON object");
const PIN: Opt = Opt::value("pin", "LIST", "Pin the load generator to these CPUs, such as 0,2");
const SIZE: Opt = Opt::value("size", "BYTES", "Message size in bytes [default: 128]");
const SECONDS: Opt = Opt::value("seconds", "SECS", "Duration in seconds [default: 10]");
const RATE: Opt = Opt::value("rate", "N", "Send N messages per second without waiting for the servers (open loop)");
const EXIT_CODES: &str =
    "Exit codes: 0 success, 1 messages lost, duplicated or rejected, 2 usage error, 3 no server reachable.";

/// `syncnetctl bench`, which requires a subcommand.
pub static BENCH: Table = Table {
    name: "syncnetctl bench",
    summary: "Put load on a cluster and report throughput, latency and resource use",
    usage: &["publish [OPTIONS]", "fanout [OPTIONS]", "failover [OPTIONS]", "idle [OPTIONS]"],
    options: &[],
    subcommands: &[
        ("publish", "Measure message throughput, latency and CPU time"),
        ("fanout", "Measure delivery to many readers of one room"),
        ("failover", "Measure how long posting stalls when the cluster's leader fails"),
        ("idle", "Measure the cost of idle connections"),
    ],
    notes: "Messages are posted with your login or token to rooms named bench-…, and remain in the log.",
    misuse: 2,
};

/// `syncnetctl bench publish`.
pub static PUBLISH: Table = Table {
    name: "syncnetctl bench publish",
    summary: "Post messages as fast as the cluster confirms them, or at a fixed rate",
    usage: &["[OPTIONS]"],
    options: &[
        &[
            Opt::value("connections", "N", "Number of connections, each acting as a separate client [default: 4]"),
            Opt::value("in-flight", "N", "Maximum unacknowledged messages across all connections [default: 64]"),
            SIZE,
            Opt::value("rooms", "N", "Number of rooms, used round-robin [default: 1]"),
            RATE,
            SECONDS,
            Opt::value("count", "N", "Stop after N messages instead of after a duration"),
            PIN,
            JSON,
            CONFIG,
        ],
        COMMON,
    ],
    subcommands: &[],
    notes: EXIT_CODES,
    misuse: 2,
};

/// `syncnetctl bench fanout`.
pub static FANOUT: Table = Table {
    name: "syncnetctl bench fanout",
    summary: "Post to a room with many readers, as fast as possible or at a fixed rate",
    usage: &["[OPTIONS]"],
    options: &[
        &[
            Opt::value("readers", "N", "Number of subscribed connections, spread across the servers [default: 100]"),
            Opt::value("outstanding", "N", "Maximum messages not yet delivered to every reader [default: 64]"),
            SIZE,
            RATE,
            SECONDS,
            PIN,
            JSON,
            CONFIG,
        ],
        COMMON,
    ],
    subcommands: &[],
    notes: EXIT_CODES,
    misuse: 2,
};

/// `syncnetctl bench failover`.
pub static FAILOVER: Table = Table {
    name: "syncnetctl bench failover",
    summary: "Measure how long posting stalls when the cluster's leader fails",
    usage: &["[--runs N] [--hang] [--at-leader] [OPTIONS]", "-s HOST:PORT [--seconds SECS] [OPTIONS]"],
    options: &[
        &[
            Opt::value("runs", "N", "Number of leader failures to cause [default: 10]"),
            Opt::flag("hang", "Make the server fail by pausing it with SIGSTOP instead of killing it"),
            Opt::flag("at-leader", "Connect to the server that will fail, so that the client has to reconnect"),
            RATE_FAILOVER,
            Opt::value(
                "seconds",
                "SECS",
                "Seconds to measure an existing cluster (--server or --config) [default: until Ctrl-C]",
            ),
            PIN,
            JSON,
            CONFIG,
        ],
        COMMON,
    ],
    subcommands: &[],
    notes: EXIT_CODES,
    misuse: 2,
};
const RATE_FAILOVER: Opt = Opt::value("rate", "N", "Messages per second [default: 500]");

/// `syncnetctl bench idle`.
pub static IDLE: Table = Table {
    name: "syncnetctl bench idle",
    summary: "Measure the cost of idle connections, with 100 connections in each room",
    usage: &["[OPTIONS]"],
    options: &[
        &[
            Opt::value("connections", "N", "Number of connections, spread across the servers [default: 1000]"),
            Opt::value("seconds", "SECS", "Measurement time in seconds [default: 5]"),
            PIN,
            JSON,
            CONFIG,
        ],
        COMMON,
    ],
    subcommands: &[],
    notes: EXIT_CODES,
    misuse: 2,
};

/// Parsed `syncnetctl bench` arguments.
#[derive(Clone, Debug, PartialEq)]
pub struct Bench {
    /// The workload to run.
    pub kind: Workload,
    /// The CPUs to pin the load generator to. If `None`, it may run on any CPU.
    pub pin: Option<Vec<u16>>,
    /// Print the result as JSON.
    pub json: bool,
}

/// A benchmark workload.
#[derive(Clone, Debug, PartialEq)]
pub enum Workload {
    /// Message throughput and latency.
    Publish(Publish),
    /// One writer, many readers.
    Fanout(Fanout),
    /// Leader failure.
    Failover(Failover),
    /// Idle connections.
    Idle(Idle),
}

/// Parameters of `bench publish`.
#[derive(Clone, Debug, PartialEq)]
pub struct Publish {
    /// Number of connections.
    pub connections: usize,
    /// Maximum unacknowledged messages across all connections.
    pub in_flight: usize,
    /// Message size in bytes.
    pub size: usize,
    /// Number of rooms.
    pub rooms: usize,
    /// Messages per second. If `None`, each acknowledgment triggers the next message (closed loop).
    pub rate: Option<f64>,
    /// Stop after this duration.
    pub seconds: Option<Span>,
    /// Stop after this many messages.
    pub count: Option<u64>,
}

/// Parameters of `bench fanout`.
#[derive(Clone, Debug, PartialEq)]
pub struct Fanout {
    /// Number of subscribed connections.
    pub readers: usize,
    /// Maximum messages not yet delivered to every reader.
    pub outstanding: u64,
    /// Message size in bytes.
    pub size: usize,
    /// Messages per second. If `None`, new messages are sent as earlier ones reach all readers (closed loop).
    pub rate: Option<f64>,
    /// Duration of the run.
    pub seconds: Span,
}

/// Parameters of `bench failover`.
#[derive(Clone, Debug, PartialEq)]
pub struct Failover {
    /// Number of leader failures to cause.
    pub runs: usize,
    /// Pause the leader instead of killing it.
    pub hang: bool,
    /// Connect the writer to the leader that will fail.
    pub at_leader: bool,
    /// Messages per second.
    pub rate: f64,
    /// How long to observe an existing cluster given with `-s`. In that mode the user triggers the failures.
    pub seconds: Option<Span>,
}

/// Parameters of `bench idle`.
#[derive(Clone, Debug, PartialEq)]
pub struct Idle {
    /// Number of connections.
    pub connections: usize,
    /// Duration of the measurement.
    pub seconds: Span,
}

/// The minimum message size in bytes that fits the timestamp used to measure delivery latency.
const TIMESTAMPED_BYTES_MIN: u64 = 16;

/// The total number of connections that a cluster of the maximum size accepts.
const CONNECTIONS_MAX: u64 = limits::CONNECTIONS_MAX as u64 * limits::SERVERS_MAX as u64;
/// Unacknowledged messages allowed per session.
const WINDOW: u64 = limits::SESSION_RESULTS_MAX as u64;
const DURATION_DEFAULT: Span = Span::from_ms(10_000);

/// Parses the options of the `bench` subcommand that `table` describes.
pub(super) fn parse(table: &'static Table, matches: &Matches) -> Result<Bench, UsageError> {
    let kind = if table == &PUBLISH {
        Workload::Publish(parse_publish(table, matches)?)
    } else if table == &FANOUT {
        Workload::Fanout(parse_fanout(table, matches)?)
    } else if table == &FAILOVER {
        Workload::Failover(parse_failover(table, matches)?)
    } else {
        Workload::Idle(parse_idle(table, matches)?)
    };
    let pin = match matches.last("pin") {
        None => None,
        Some(value) => {
            let list = value.to_str().unwrap_or_default().split(',').map(str::parse);
            let list: Option<Vec<u16>> = list.map(Result::ok).collect();
            Some(list.ok_or_else(|| table.usage_error(format!("--pin {value:?} is not a list of CPUs, such as 0,2")))?)
        }
    };
    Ok(Bench { kind, pin, json: matches.flag("json") })
}

fn parse_publish(table: &Table, matches: &Matches) -> Result<Publish, UsageError> {
    let connections = number(table, matches, "connections", 4, 1, CONNECTIONS_MAX)?;
    let in_flight = number(table, matches, "in-flight", 64, 1, u64::MAX)?;
    if in_flight > connections.saturating_mul(WINDOW) {
        return Err(table.usage_error(format!(
            "--in-flight {in_flight} exceeds {WINDOW} per connection with {connections} connections"
        )));
    }
    let (seconds, count) = (span(table, matches, "seconds")?, table.number(matches, "count")?);
    if seconds.is_some() && count.is_some() {
        return Err(table.usage_error("--seconds and --count are mutually exclusive"));
    }
    if count == Some(0) {
        return Err(table.usage_error("--count must be greater than 0"));
    }
    let rate = rate(table, matches)?;
    if let Some(closed_loop_option) = ["count", "in-flight"].into_iter().find(|long| matches.flag(long))
        && rate.is_some()
    {
        return Err(table.usage_error(format!(
            "--{closed_loop_option} cannot be used with --rate, which does not wait for the servers"
        )));
    }
    Ok(Publish {
        // In a closed loop, use at most one connection per in-flight message. Extra connections would be idle.
        connections: if rate.is_some() { connections } else { connections.min(in_flight) } as usize,
        in_flight: in_flight as usize,
        size: size(table, matches, 1)? as usize,
        rooms: number(table, matches, "rooms", 1, 1, limits::ROOMS_MAX as u64)? as usize,
        rate,
        seconds: seconds.or(count.is_none().then_some(DURATION_DEFAULT)),
        count,
    })
}

fn parse_fanout(table: &Table, matches: &Matches) -> Result<Fanout, UsageError> {
    if matches.flag("outstanding") && matches.flag("rate") {
        return Err(table.usage_error("--outstanding cannot be used with --rate, which does not wait for the readers"));
    }
    Ok(Fanout {
        readers: number(table, matches, "readers", 100, 1, CONNECTIONS_MAX)? as usize,
        outstanding: number(table, matches, "outstanding", 64, 1, WINDOW)?,
        size: size(table, matches, TIMESTAMPED_BYTES_MIN)? as usize,
        rate: rate(table, matches)?,
        seconds: span(table, matches, "seconds")?.unwrap_or(DURATION_DEFAULT),
    })
}

fn parse_failover(table: &Table, matches: &Matches) -> Result<Failover, UsageError> {
    let is_external = matches.flag("server") || matches.flag("config");
    let local_option = ["runs", "hang", "at-leader"].into_iter().find(|long| matches.flag(long));
    if let Some(local_option) = local_option.filter(|_| is_external) {
        return Err(table.usage_error(format!(
            "--{local_option} cannot be used with -s or --config; with an existing cluster, stop the leader manually"
        )));
    }
    let seconds = span(table, matches, "seconds")?;
    if seconds.is_some() && !is_external {
        return Err(table.usage_error("--seconds requires -s or --config; use --runs instead"));
    }
    Ok(Failover {
        runs: number(table, matches, "runs", 10, 1, 100_000)? as usize,
        hang: matches.flag("hang"),
        at_leader: matches.flag("at-leader"),
        rate: rate(table, matches)?.unwrap_or(500.0),
        seconds,
    })
}

fn parse_idle(table: &Table, matches: &Matches) -> Result<Idle, UsageError> {
    Ok(Idle {
        connections: number(table, matches, "connections", 1000, 1, CONNECTIONS_MAX)? as usize,
        seconds: span(table, matches, "seconds")?.unwrap_or(Span::from_ms(5_000)),
    })
}

fn number(table: &Table, matches: &Matches, long: &str, default: u64, min: u64, max: u64) -> Result<u64, UsageError> {
    let n = table.number(matches, long)?.unwrap_or(default);
    if (min..=max).contains(&n) {
        return Ok(n);
    }
    Err(table.usage_error(format!("--{long} {n} must be between {min} and {max}")))
}

fn span(table: &Table, matches: &Matches, long: &str) -> Result<Option<Span>, UsageError> {
    match table.seconds(matches, long)? {
        Some(Span(0)) => Err(table.usage_error(format!("--{long} must be greater than 0"))),
        span => Ok(span),
    }
}

fn rate(table: &Table, matches: &Matches) -> Result<Option<f64>, UsageError> {
    let Some(value) = matches.last("rate") else {
        return Ok(None);
    };
    match value.to_str().and_then(|text| text.parse::<f64>().ok()) {
        Some(rate) if (0.1..=10_000_000.0).contains(&rate) => Ok(Some(rate)),
        _ => Err(table.usage_error(format!("--rate {value:?} is not a valid number of messages per second"))),
    }
}

fn size(table: &Table, matches: &Matches, min: u64) -> Result<u64, UsageError> {
    let Some(value) = matches.last("size") else { return Ok(128) };
    let max = limits::MESSAGE_BYTES_CEILING as u64;
    match value.to_str().and_then(|text| text.parse().ok().or_else(|| size_bytes(text))) {
        Some(bytes) if (min..=max).contains(&bytes) => Ok(bytes),
        Some(bytes) => Err(table.usage_error(format!("--size {bytes} must be between {min} and {max}"))),
        None => Err(table.usage_error(format!("--size {value:?} is not a size, such as 128 or 4KiB"))),
    }
}

#[cfg(test)]
mod tests {
    use std::ffi::OsString;

    use super::super::Parsed;
    use super::super::syncnetctl::{Command, parse_invocation};
    use super::*;

    fn run(line: &str) -> Result<Bench, u8> {
        match parse_invocation(line.split_whitespace().map(OsString::from)) {
            Ok(Parsed::Run(parsed)) => match parsed.args.command {
                Command::Bench(bench) => Ok(bench),
                other => panic!("{other:?}"),
            },
            Ok(Parsed::Print(text)) => panic!("{text}"),
            Err(error) => Err(error.code),
        }
    }

    #[test]
    fn parses_all_options() {
        let publish = Publish {
            connections: 4,
            in_flight: 64,
            size: 128,
            rooms: 1,
            rate: None,
            seconds: Some(Span::from_ms(10_000)),
            count: None,
        };
        let bench = |kind| Bench { kind, pin: None, json: false };
        assert_eq!(run("bench publish"), Ok(bench(Workload::Publish(publish.clone()))));
        let line = "bench publish --connections 2 --in-flight 2048 --size 1 --rooms 3 --count 5 --pin 0,3 --json";
        let expected = Bench {
            kind: Workload::Publish(Publish {
                connections: 2,
                in_flight: 2048,
                size: 1,
                rooms: 3,
                rate: None,
                seconds: None,
                count: Some(5),
            }),
            pin: Some(vec![0, 3]),
            json: true,
        };
        assert_eq!(run(line), Ok(expected));
        let fixed_rate = Publish { connections: 200, rate: Some(0.5), seconds: Some(Span::from_ms(1500)), ..publish };
        assert_eq!(
            run("bench publish --rate 0.5 --seconds 1.5 --connections 200"),
            Ok(bench(Workload::Publish(fixed_rate)))
        );
        let fanout =
            Fanout { readers: 9, outstanding: 64, size: 16, rate: Some(100.0), seconds: Span::from_ms(10_000) };
        let line = "bench fanout --readers 9 --size 16 --rate 100";
        assert_eq!(run(line), Ok(bench(Workload::Fanout(fanout))));
        let failover = Failover { runs: 10, hang: true, at_leader: true, rate: 500.0, seconds: None };
        let line = "bench failover --hang --at-leader";
        assert_eq!(run(line), Ok(bench(Workload::Failover(failover))));
        let idle = Idle { connections: 10, seconds: Span::from_ms(5_000) };
        assert_eq!(run("bench idle --connections 10"), Ok(bench(Workload::Idle(idle))));
    }

    #[test]
    fn rejects_invalid_options() {
        for line in [
            "bench",
            "bench walk",
            "bench publish --connections 0",
            "bench publish --connections 1 --in-flight 1025",
            "bench publish --seconds 1 --count 1",
            "bench publish --rate 10 --count 1",
            "bench publish --rate 10 --in-flight 1",
            "bench publish --rate 0",
            "bench publish --rate many",
            "bench publish --size 0",
            "bench publish --pin 0,x",
            "bench publish more",
            "bench fanout --size 15",
            "bench fanout --outstanding 0",
            "bench fanout --outstanding 1 --rate 1",
            "bench failover --seconds 5",
            "bench failover --hang -s a:1",
            "bench failover --runs 0",
            "bench idle --seconds 0",
        ] {
            assert_eq!(run(line), Err(2), "{line}");
        }
    }
}
