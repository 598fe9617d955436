//! The load generator that `scripts/bench/compare.sh` runs against Redis, InspIRCd and ntfy. Its workloads are those of
//! `syncnetctl bench`, and it prints the same JSON fields. If `PEERS_CA` names a CA certificate, it uses TLS.

mod connections;
mod protocols;

use std::process::ExitCode;
use std::time::{Duration, Instant};

use connections::Connections;
use hdrhistogram::Histogram;
use protocols::{Protocol, stamp_of};
use serde_json::{Value, json};
use syncnet::tls::trust::{TlsConnector, TlsMode};

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

const USAGE: &str = "usage: peers redis|ntfy ADDRESS publish CONNECTIONS IN_FLIGHT SECONDS
       peers irc|ntfy ADDRESS fanout READERS SECONDS [RATE]
       peers irc|ntfy ADDRESS idle CONNECTIONS SERVER_PID";
/// Without a rate, the number of messages that may not have reached every reader yet.
const OUTSTANDING: u64 = 64;
/// The number of connections that subscribe at the same time.
const SETUP_BATCH: usize = 100;

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    if arguments.iter().any(|argument| argument == "--bench") || arguments.is_empty() {
        println!("skipped: scripts/bench/compare.sh runs this benchmark");
        return ExitCode::SUCCESS;
    }
    match run(&arguments) {
        Ok(report) => println!("{report}"),
        Err(error) => {
            eprintln!("peers: {error}");
            return ExitCode::FAILURE;
        }
    }
    ExitCode::SUCCESS
}

fn run(arguments: &[String]) -> Result<Value> {
    let [protocol, address, workload, numbers @ ..] = arguments else { return Err(USAGE.into()) };
    let numbers: Vec<usize> = numbers.iter().map(|number| number.parse()).collect::<std::result::Result<_, _>>()?;
    let protocol = match (protocol.as_str(), workload.as_str()) {
        ("redis", "publish") => Protocol::Redis,
        ("irc", "fanout" | "idle") => Protocol::Irc,
        ("ntfy", _) => Protocol::Ntfy,
        _ => return Err(USAGE.into()),
    };
    let tls = std::env::var_os("PEERS_CA").map_or(TlsMode::Off, |file| TlsMode::Authorities(file.into()));
    let net = &mut Connections::new(address.parse()?, TlsConnector::new(&tls)?)?;
    let span = |seconds: usize| Duration::from_secs(seconds as u64);
    match (workload.as_str(), numbers.as_slice()) {
        _ if numbers.contains(&0) => Err(USAGE.into()),
        ("publish", &[connections, in_flight, seconds]) => {
            publish(net, protocol, connections, in_flight, span(seconds))
        }
        ("fanout", &[readers, seconds]) => fanout(net, protocol, readers, span(seconds), None),
        ("fanout", &[readers, seconds, rate]) => fanout(net, protocol, readers, span(seconds), Some(rate as u64)),
        ("idle", &[connections, pid]) => idle(net, protocol, connections, pid),
        _ => Err(USAGE.into()),
    }
}

/// Posts a new batch on each connection as soon as its last one is acknowledged.
fn publish(net: &mut Connections, protocol: Protocol, count: usize, in_flight: usize, span: Duration) -> Result<Value> {
    // ntfy handles one request of a connection at a time, so it gets a connection for each message in flight.
    let count = if protocol == Protocol::Ntfy { in_flight } else { count };
    let batch = in_flight / count;
    let request = protocol.post(batch, 0);
    for _ in 0..count {
        net.open()?;
    }
    net.finish_handshakes()?;
    let start = Instant::now();
    (0..count).try_for_each(|connection| net.send(connection, &request))?;
    let (mut waiting, mut acknowledged) = (count, 0);
    let (mut latencies, mut sent_at) = (Histogram::<u64>::new(3)?, vec![start; count]);
    while waiting > 0 {
        net.receive(|line| {
            if protocol.is_acknowledgment(line.bytes)? {
                acknowledged += batch;
                let sent = std::mem::replace(&mut sent_at[line.connection], line.received);
                latencies.record((line.received - sent).as_nanos() as u64)?;
                if line.received < start + span {
                    line.reply.extend(&request);
                } else {
                    waiting -= 1;
                }
            }
            Ok(())
        })?;
    }
    let rate = acknowledged as f64 / start.elapsed().as_secs_f64();
    Ok(json!({ "messages_per_s": rate, "latency_ms": percentiles(&latencies) }))
}

fn percentiles(nanoseconds: &Histogram<u64>) -> Value {
    let ms = |quantile| nanoseconds.value_at_quantile(quantile) as f64 / 1e6;
    json!({ "p50": ms(0.5), "p99": ms(0.99) })
}

/// Opens `count` connections, and subscribes each to one of `rooms` rooms.
fn subscribe(net: &mut Connections, protocol: Protocol, count: usize, rooms: usize) -> Result<()> {
    for first in (0..count).step_by(SETUP_BATCH) {
        let mut waiting = SETUP_BATCH.min(count - first);
        for _ in 0..waiting {
            let connection = net.open()?;
            net.send(connection, protocol.greeting(connection, connection % rooms).as_bytes())?;
        }
        while waiting > 0 {
            net.receive(|line| {
                let is_new = line.connection >= first;
                waiting -= usize::from(is_new && protocol.subscribe(line.bytes, line.connection % rooms, line.reply)?);
                Ok(())
            })?;
        }
    }
    // Receive the notices of the last joins.
    let end = Instant::now() + Duration::from_millis(500);
    net.wake_at(end)?;
    while Instant::now() < end {
        net.receive(|_| Ok(()))?;
    }
    Ok(())
}

/// Posts to a room at a fixed rate, or as fast as the messages reach every reader. Latency counts from the time at
/// which a message was due. Times out if a delivery is missing.
fn fanout(
    net: &mut Connections,
    protocol: Protocol,
    readers: usize,
    span: Duration,
    rate: Option<u64>,
) -> Result<Value> {
    // An IRC client must be in the channel to post to it, and does not receive its own messages.
    let writer = readers;
    subscribe(net, protocol, readers + usize::from(protocol == Protocol::Irc), 1)?;
    if protocol != Protocol::Irc {
        net.open()?;
    }
    let mut latencies = Histogram::<u64>::new(3)?;
    let (start, mut sent, mut deliveries) = (Instant::now(), 0, 0);
    let due = |message: u64| rate.map(|rate| Duration::from_nanos(message * 1_000_000_000 / rate));
    loop {
        let delivered = deliveries / readers as u64;
        match due(sent) {
            Some(time) if time < span && time <= start.elapsed() => {
                net.send(writer, &protocol.post(1, time.as_nanos() as u64))?;
                sent += 1;
                continue;
            }
            Some(time) if time < span => net.wake_at(start + time)?,
            None if start.elapsed() < span => {
                let free = delivered + OUTSTANDING - sent;
                net.send(writer, &protocol.post(free as usize, 0))?;
                sent += free;
            }
            _ if delivered == sent => break,
            _ => {}
        }
        net.receive(|line| {
            if line.connection == writer {
                protocol.is_acknowledgment(line.bytes)?;
            } else if let Some(stamp) = stamp_of(line.bytes) {
                deliveries += 1;
                if rate.is_some() {
                    latencies.record(((line.received - start).as_nanos() as u64).saturating_sub(stamp))?;
                }
            }
            Ok(())
        })?;
    }
    Ok(json!({
        "deliveries_per_s": deliveries as f64 / start.elapsed().as_secs_f64(),
        "latency_ms": rate.map(|_| percentiles(&latencies)),
    }))
}

/// Measures how much the server's resident memory grows for each subscribed connection.
fn idle(net: &mut Connections, protocol: Protocol, count: usize, pid: usize) -> Result<Value> {
    let resident = || -> Result<f64> {
        let statm = std::fs::read_to_string(format!("/proc/{pid}/statm"))?;
        let pages: f64 = statm.split(' ').nth(1).ok_or("cannot parse statm")?.parse()?;
        Ok(pages * rustix::param::page_size() as f64)
    };
    let before = resident()?;
    // In a single room, IRC would tell every member of every join.
    subscribe(net, protocol, count, count.div_ceil(100))?;
    Ok(json!({ "servers": [{ "bytes_per_connection": (resident()? - before) / count as f64 }] }))
}
