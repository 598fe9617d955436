//! Tells systemd's watchdog that the event loop is making progress.
//!
//! The quorum plays no part, because restarting a healthy server cannot bring others back. The notifications come from their
//! own thread: sending one can block, and they must continue while the server recovers its log or waits for disk space.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crate::limits;

/// The default value notifies no one. The thread ends when this is dropped.
#[derive(Debug, Default)]
pub(crate) struct Watchdog(Arc<LoopState>);

#[derive(Debug, Default)]
struct LoopState {
    is_running: AtomicBool,
    has_progressed: AtomicBool,
}

impl Watchdog {
    /// Starts the notifications if the service manager expects them.
    pub fn from_environment() -> io::Result<Watchdog> {
        let Some(timeout) = sd_notify::watchdog_enabled() else { return Ok(Watchdog::default()) };
        Watchdog::spawn(timeout / limits::WATCHDOG_CHECKS_PER_TIMEOUT, || {
            if let Err(error) = sd_notify::notify(&[sd_notify::NotifyState::Watchdog]) {
                log::warn!("cannot notify systemd's watchdog: {error}");
            }
        })
    }

    fn spawn(interval: Duration, notify: impl Fn() + Send + 'static) -> io::Result<Watchdog> {
        let watchdog = Watchdog::default();
        let state = Arc::downgrade(&watchdog.0);
        std::thread::Builder::new().name("watchdog".to_string()).spawn(move || {
            while let Some(state) = state.upgrade() {
                if state.has_progressed.swap(false, Ordering::Relaxed) || !state.is_running.load(Ordering::Relaxed) {
                    notify();
                }
                std::thread::sleep(interval.max(Duration::from_millis(1)));
            }
        })?;
        Ok(watchdog)
    }

    /// Runs an event loop, which must call [`Watchdog::record_progress`] in each iteration.
    pub(super) fn supervise<T>(&self, event_loop: impl FnOnce() -> T) -> T {
        self.0.is_running.store(true, Ordering::Relaxed);
        let result = event_loop();
        self.0.is_running.store(false, Ordering::Relaxed);
        result
    }

    pub(super) fn record_progress(&self) {
        self.0.has_progressed.store(true, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn notifications_stop_only_while_the_loop_hangs() {
        let (sender, receiver) = crossbeam_channel::bounded(0);
        let watchdog = Watchdog::spawn(Duration::from_millis(1), move || sender.send(()).unwrap_or(())).unwrap();
        let is_notified = |ms| receiver.recv_timeout(Duration::from_millis(ms)).is_ok();
        assert!((0..3).all(|_| is_notified(10_000)), "during startup");
        watchdog.supervise(|| {
            assert!(!(0..2).all(|_| is_notified(100)), "at most one was under way");
            watchdog.record_progress();
            assert!(is_notified(10_000));
            assert!(!(0..2).all(|_| is_notified(100)));
        });
        assert!((0..3).all(|_| is_notified(10_000)), "during a restart");
    }
}
