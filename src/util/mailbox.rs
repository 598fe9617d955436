//! A bounded channel with a single receiving thread, which parks while the channel is empty and is unparked by the
//! sender.
//!
//! This replaces Crossbeam's blocking `recv`, which yields the CPU about ten times before it sleeps. A server waits
//! once per disk sync, and those yields consumed a quarter of its CPU time (8.6 `sched_yield` calls per message,
//! measured with one message in flight).

use std::sync::{Arc, OnceLock};
use std::thread::{self, Thread};
use std::time::{Duration, Instant};

use crossbeam_channel as channel;
pub use crossbeam_channel::{RecvTimeoutError, TryRecvError, TrySendError};

/// A handle to the receiving thread, set when that thread first waits.
type Sleeper = Arc<OnceLock<Thread>>;

#[derive(Debug)]
pub struct Sender<T> {
    /// Only `None` during `drop`, which must close the channel before it wakes the receiver.
    channel: Option<channel::Sender<T>>,
    sleeper: Sleeper,
}

/// The receiving half. All calls must come from the same thread.
#[derive(Debug)]
pub struct Receiver<T> {
    channel: channel::Receiver<T>,
    sleeper: Sleeper,
}

#[must_use]
pub fn bounded<T>(capacity: usize) -> (Sender<T>, Receiver<T>) {
    let (sender, receiver) = channel::bounded(capacity);
    let sleeper = Sleeper::default();
    let sender = Sender { channel: Some(sender), sleeper: Arc::clone(&sleeper) };
    let receiver = Receiver { channel: receiver, sleeper };
    (sender, receiver)
}

impl<T> Sender<T> {
    /// Sends a message without blocking.
    ///
    /// # Errors
    /// Returns the message if the channel is full or the receiver is gone.
    pub fn try_send(&self, message: T) -> Result<(), TrySendError<T>> {
        let Some(channel) = &self.channel else {
            return Err(TrySendError::Disconnected(message));
        };
        channel.try_send(message)?;
        self.wake();
        Ok(())
    }

    fn wake(&self) {
        if let Some(sleeper) = self.sleeper.get() {
            sleeper.unpark();
        }
    }
}

impl<T> Drop for Sender<T> {
    fn drop(&mut self) {
        self.channel = None;
        self.wake();
    }
}

impl<T> Receiver<T> {
    /// Receives a message without blocking.
    ///
    /// # Errors
    /// Fails if the channel is empty, and reports whether it is also closed.
    pub fn try_recv(&self) -> Result<T, TryRecvError> {
        self.channel.try_recv()
    }

    /// Waits for the next message. Returns `None` once the sender is dropped and all messages have been received.
    pub fn recv(&self) -> Option<T> {
        self.wait(None).ok()
    }

    /// Waits up to `limit` for the next message.
    ///
    /// # Errors
    /// Fails on a timeout, or if the channel is empty and closed.
    pub fn recv_timeout(&self, limit: Duration) -> Result<T, RecvTimeoutError> {
        self.wait(Some(Instant::now() + limit))
    }

    fn wait(&self, until: Option<Instant>) -> Result<T, RecvTimeoutError> {
        loop {
            match self.try_recv() {
                Ok(message) => return Ok(message),
                Err(TryRecvError::Disconnected) => return Err(RecvTimeoutError::Disconnected),
                Err(TryRecvError::Empty) => {}
            }
            if self.sleeper.get().is_none() {
                // A message may have been sent before this thread was registered, so check again.
                let _ = self.sleeper.set(thread::current());
                continue;
            }
            match until {
                None => thread::park(),
                Some(until) => {
                    let left = until.saturating_duration_since(Instant::now());
                    if left.is_zero() {
                        return Err(RecvTimeoutError::Timeout);
                    }
                    thread::park_timeout(left);
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn delivers_all_messages_in_order_and_then_disconnects() {
        let (sender, receiver) = bounded(3);
        let receiving = thread::spawn(move || std::iter::from_fn(|| receiver.recv()).collect::<Vec<u32>>());
        for n in 0..10_000 {
            let mut message = n;
            while let Err(TrySendError::Full(back)) = sender.try_send(message) {
                message = back;
                thread::yield_now();
            }
        }
        drop(sender);
        assert_eq!(receiving.join().unwrap(), (0..10_000).collect::<Vec<u32>>());
    }

    #[test]
    fn wait_ends_on_timeout_or_when_the_sender_is_dropped() {
        let (sender, receiver) = bounded::<u32>(1);
        let short = Duration::from_millis(1);
        assert_eq!(receiver.recv_timeout(short), Err(RecvTimeoutError::Timeout));
        sender.try_send(1).unwrap();
        assert_eq!(sender.try_send(2), Err(TrySendError::Full(2)));
        assert_eq!(receiver.recv_timeout(short), Ok(1));
        let dropper = thread::spawn(move || drop(sender));
        assert_eq!(receiver.recv_timeout(Duration::from_secs(3600)), Err(RecvTimeoutError::Disconnected));
        dropper.join().unwrap();
        let (sender, receiver) = bounded(1);
        drop(receiver);
        assert_eq!(sender.try_send(1), Err(TrySendError::Disconnected(1)));
    }
}
