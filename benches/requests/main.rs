//! Measures the event loop's CPU time for each type of request, at its typical size, at ten times that size, and at its
//! limit. `docs/internals/benchmarks.md` describes the method.

mod native;
mod server;
mod unread;
mod web;

use std::time::Duration;

use rustix::time::{ClockId, clock_gettime};
use syncnet::limits;

const RUNS: usize = 5;

/// The size of the requests and of the state that they run against.
struct Scale {
    /// The number of accounts. Every account is connected, and all of them are members and subscribers of the same
    /// private room.
    members: usize,
    /// The number of private rooms that belong to the requesting user.
    own_rooms: usize,
    /// The number of private rooms that belong to other users.
    hidden_rooms: usize,
    /// The number of operations that a client sends at once.
    burst: usize,
    text_bytes: usize,
    body_bytes: usize,
}

const SCALES: [Scale; 3] = [
    Scale { members: 40, own_rooms: 40, hidden_rooms: 400, burst: 10, text_bytes: 128, body_bytes: 4_000 },
    Scale { members: 400, own_rooms: 400, hidden_rooms: 4_000, burst: 100, text_bytes: 1_280, body_bytes: 40_000 },
    Scale {
        members: limits::MEMBERS_PER_ROOM_MAX,
        own_rooms: 4_000,
        hidden_rooms: 40_000,
        burst: 1_000,
        text_bytes: limits::MESSAGE_BYTES_CEILING - 64,
        body_bytes: limits::HTTP_BODY_BYTES_MAX,
    },
];

/// Returns this thread's CPU time, which excludes time spent waiting on a busy machine.
fn cpu_time() -> Duration {
    clock_gettime(ClockId::ThreadCPUTime).try_into().expect("a positive time")
}

/// The samples for each request type at one scale, in the order in which they were first measured.
#[derive(Default)]
struct Samples(Vec<(String, Vec<Duration>)>);

impl Samples {
    fn add(&mut self, request: &str, time: Duration) {
        match self.0.iter_mut().find(|(name, _)| name == request) {
            Some((_, times)) => times.push(time),
            None => self.0.push((request.to_string(), vec![time])),
        }
    }

    fn median_us(&self, row: usize) -> u128 {
        let mut times = self.0[row].1.clone();
        times.sort();
        times[times.len() / 2].as_micros()
    }
}

fn main() {
    unread::measure();
    if std::env::args().any(|it| it == "unread") {
        return;
    }
    let columns = SCALES.map(|scale| {
        eprintln!("measuring with {} members", scale.members);
        let mut samples = Samples::default();
        native::measure(&scale, &mut samples);
        web::measure(&scale, &mut samples);
        samples
    });
    println!("| request | usual (µs) | ten times (µs) | limit (µs) |\n|---|--:|--:|--:|");
    for (row, (name, _)) in columns[0].0.iter().enumerate() {
        let [usual, tenfold, limit] = columns.each_ref().map(|samples| samples.median_us(row));
        println!("| {name} | {usual} | {tenfold} | {limit} |");
    }
    // The cost of these requests should grow linearly with the number of the user's private rooms. With a nested scan,
    // it would grow a hundredfold instead of tenfold between the last two scales.
    for name in ["create all own private rooms, in total", "list rooms, one page", "list own rooms"] {
        let row = columns[0].0.iter().position(|(other, _)| other == name).expect("a measured request");
        assert!(columns[2].median_us(row) < 30 * columns[1].median_us(row), "superlinear: {name}");
    }
}
