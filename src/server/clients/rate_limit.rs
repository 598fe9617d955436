//! Rate limits for writes (per connection, account and network) and for new connections (per network). When a client
//! writes too fast, the server briefly stops reading from it. No messages are lost, and other clients are still served.

use crate::limits;
use crate::model::{ErrorCode, Operation, Response, Weight};
use crate::node::rate_limiter::RateLimiter;
use crate::server::ready_list::ReadyList;
use crate::types::{AccountId, ConnId, Origin, Span, Tick};

/// The burst allowance: a client may send this much time's worth of messages at once.
const BURST: Span = Span::from_ms(1_000);
/// Extra delay before a throttled client is resumed, so that it can then send several messages in one batch.
const RESUME_DELAY: Span = Span::from_ms(50);
/// A long message is charged as one additional message for every `MESSAGE_BYTES` bytes.
const MESSAGE_BYTES: usize = 4096;
/// The number of messages that a change to a room or a name is charged as. Such changes are expensive because every
/// client must be notified and has to process them.
const CHANGE_WEIGHT: u64 = 10;
/// A single connection is limited to its network's rate divided by this number, so that it cannot starve other
/// connections from the same network.
const CONNECTION_DIVISOR: u64 = 2;

/// Identifies what a rate limit applies to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum RateKey {
    Connection(ConnId),
    Account(AccountId),
    Network(Origin),
}

#[derive(Debug)]
pub struct ClientRateLimiter {
    writers: RateLimiter<RateKey>,
    connects: RateLimiter<Origin>,
    /// The cost of one message, as a time interval (the inverse of the rate). Zero if there is no limit.
    cost: Span,
    /// Connections that the server has stopped reading from because they exceeded a limit.
    pub throttled: ReadyList,
}

/// Returns the weight, in messages, of a text of the given length.
pub fn weight_of_text(bytes: usize) -> u64 {
    1 + (bytes / MESSAGE_BYTES) as u64
}

/// Returns the weight, in messages, of reserving a file and posting it with a text of the given length.
pub(super) fn weight_of_upload(bytes: usize) -> u64 {
    CHANGE_WEIGHT + CHANGE_WEIGHT.max(weight_of_text(bytes))
}

/// Returns the rejection of an HTTP request that exceeds the rate limit.
pub(super) fn too_fast() -> Response {
    let text = "rate limit (messages_per_second) exceeded by you or your network; retry in a second";
    Response::Refused { id: 0, code: ErrorCode::TooFast, text: text.to_string() }
}

/// Returns the weight, in messages, of an operation with the given encoded length.
pub fn weight(operation: &Operation<'_>, bytes: usize) -> u64 {
    match operation.weight() {
        Weight::Minimal => 1,
        Weight::Message => weight_of_text(bytes),
        Weight::Change => CHANGE_WEIGHT,
        Weight::SizedChange => CHANGE_WEIGHT.max(weight_of_text(bytes)),
    }
}

fn cost_at(messages_per_second: u32) -> Span {
    Span(1_000_000_u64.checked_div(messages_per_second.into()).unwrap_or_default())
}

impl ClientRateLimiter {
    #[must_use]
    pub fn new(messages_per_second: u32) -> ClientRateLimiter {
        let cost = cost_at(messages_per_second);
        let connects = RateLimiter::new(limits::CONNECT_COST.times(limits::CONNECT_BURST));
        ClientRateLimiter { writers: RateLimiter::new(BURST), connects, cost, throttled: ReadyList::default() }
    }

    /// Changes the rate. Debts that were run up at the old rate are dropped.
    pub fn set_rate(&mut self, messages_per_second: u32) {
        let cost = cost_at(messages_per_second);
        if cost != self.cost {
            (self.cost, self.writers) = (cost, RateLimiter::new(BURST));
        }
    }

    /// Charges a write of `weight` messages to the connection, its network and its account. Clients on the server's own
    /// machine are exempt.
    ///
    /// # Errors
    /// Returns the time at which to retry if a limit is exceeded.
    pub fn charge_write(
        &mut self,
        now: Tick,
        (conn, from, account): (ConnId, Origin, Option<AccountId>),
        weight: u64,
    ) -> Result<(), Tick> {
        if self.cost == Span(0) || from == Origin::default() {
            return Ok(());
        }
        let shares = [(RateKey::Connection(conn), CONNECTION_DIVISOR), (RateKey::Network(from), 1)];
        let shares = shares.into_iter().chain(account.map(|account| (RateKey::Account(account), 1)));
        if let Some(wait) = shares.clone().filter_map(|(writer, _)| self.writers.wait(now, &writer)).max() {
            return Err(now.after(wait).after(RESUME_DELAY));
        }
        shares.for_each(|(writer, share)| self.writers.spend(now, writer, self.cost.times(weight * share)));
        Ok(())
    }

    /// Charges a new connection to its network.
    ///
    /// # Errors
    /// Returns a message for the client if the limit is exceeded.
    pub fn charge_connect(&mut self, now: Tick, from: Origin) -> Result<(), String> {
        if from == Origin::default() {
            return Ok(());
        }
        if self.connects.wait(now, &from).is_some() {
            return Err("too many new connections from your network; retry in a second".to_owned());
        }
        self.connects.spend(now, from, limits::CONNECT_COST);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns how many messages a client writes in ten seconds, at the maximum rate, over `connections` connections.
    fn written(limiter: &mut ClientRateLimiter, from: Origin, connections: u64, weight: u64) -> u32 {
        let (mut now, end, mut written) = (Tick(0), Tick::from_ms(10_000), 0);
        while now < end && written < 100_000 {
            let tries =
                (0..connections).map(|n| limiter.charge_write(now, (ConnId(from.0 * 100 + n), from, None), weight));
            let tries: Vec<_> = tries.collect();
            written += tries.iter().filter(|tried| tried.is_ok()).count() as u32;
            if let Some(next) = tries.into_iter().map(Result::err).min().flatten() {
                now = next;
            }
        }
        written
    }

    #[test]
    fn limits_each_network_and_exempts_local_clients() {
        let mut limiter = ClientRateLimiter::new(1000);
        for network in [Origin(1), Origin(2)] {
            let written = written(&mut limiter, network, 4, 1);
            assert!((10_000..=11_200).contains(&written), "ten seconds plus the burst: {written}");
        }
        let long = weight_of_text(MESSAGE_BYTES);
        assert!((5_000..=5_700).contains(&written(&mut limiter, Origin(3), 4, long)), "each message counts twice");
        assert_eq!(written(&mut limiter, Origin::default(), 1, 1), 100_000);
        assert_eq!(written(&mut ClientRateLimiter::new(0), Origin(1), 1, 1), 100_000);
    }

    #[test]
    fn limits_each_connection_and_account() {
        let mut limiter = ClientRateLimiter::new(1000);
        assert!((5_000..=5_600).contains(&written(&mut limiter, Origin(1), 1, 1)));
        let (now, account) = (Tick::from_ms(60_000), Some(AccountId(5)));
        let mut from = 0;
        let until = loop {
            from += 1;
            if let Err(until) = limiter.charge_write(now, (ConnId(from), Origin(from), account), 1) {
                break until;
            }
        };
        assert!(from > 1000 && until > now, "the account limit applies across networks: {from}");
        assert!(limiter.charge_write(now, (ConnId(from), Origin(from), None), 1).is_ok());
    }

    #[test]
    fn limits_new_connections_after_a_burst() {
        let mut limiter = ClientRateLimiter::new(0);
        let mut connect_many =
            |now, from| (0..100_000).take_while(|_| limiter.charge_connect(now, Origin(from)).is_ok()).count() as u64;
        let now = Tick::from_ms(1000);
        assert_eq!(connect_many(now, 1), limits::CONNECT_BURST + 1);
        assert_eq!(connect_many(now, 2), limits::CONNECT_BURST + 1, "other networks are unaffected");
        assert_eq!(connect_many(now.after(limits::CONNECT_COST.times(10)), 1), 10);
        assert_eq!(connect_many(now, 0), 100_000, "local clients are exempt");
    }
}
