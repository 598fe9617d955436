//! Summarizes the round trips that the servers have measured to each other. Does no I/O.

use std::collections::BTreeMap;

use crate::cli::status::rows::{ServerRow, online};

/// Returns a line with each pair of servers once, and another if any link uses small packets.
pub(in crate::cli::status) fn summary(rows: &[ServerRow]) -> Vec<String> {
    let mut pairs = BTreeMap::new();
    for row in online(rows) {
        for link in &row.health.links {
            let pair = format!("{}/{}", row.id.min(link.server), row.id.max(link.server));
            let (round_trip_us, small_packets) = pairs.entry(pair).or_insert((0, false));
            *round_trip_us = link.round_trip_us.max(*round_trip_us);
            *small_packets |= link.small_packets;
        }
    }
    let times = Vec::from_iter(pairs.iter().map(|(pair, (us, _))| format!("{pair} {} ms", us.div_ceil(1000))));
    let small = Vec::from_iter(pairs.iter().filter(|(_, (_, is_small))| *is_small).map(|(pair, _)| pair.as_str()));
    let advice = "after a stall; unless an outage explains that, check the MTU";
    let times = (!times.is_empty()).then(|| format!("Round trips: {}", times.join(", ")));
    let small = (!small.is_empty()).then(|| format!("Small packets: {} ({advice})", small.join(", ")));
    times.into_iter().chain(small).collect()
}
