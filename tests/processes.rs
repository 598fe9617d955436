//! The promises, kept by real processes: what a user relies on when servers are killed, hung, stopped and started, when programs
//! are misused, and when strangers talk to the ports.

mod support;

#[path = "processes/accounts.rs"]
mod accounts;
#[path = "processes/bench.rs"]
mod bench;
#[path = "processes/contract.rs"]
mod contract;
#[path = "processes/damage.rs"]
mod damage;
#[path = "processes/faults.rs"]
mod faults;
#[path = "processes/guessers.rs"]
mod guessers;
#[path = "processes/hostile.rs"]
mod hostile;
#[path = "processes/intruders.rs"]
mod intruders;
#[path = "processes/keys.rs"]
mod keys;
#[path = "processes/outsiders.rs"]
mod outsiders;
#[path = "processes/space.rs"]
mod space;
#[path = "processes/strangers.rs"]
mod strangers;
#[path = "processes/tls.rs"]
mod tls;
#[path = "processes/trust.rs"]
mod trust;
#[path = "processes/web.rs"]
mod web;
