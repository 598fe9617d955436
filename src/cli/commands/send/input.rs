//! The bounded buffer between the input of `send` and the cluster. While it is full, the producer waits. If the cluster has
//! been unavailable for longer than the default timeout, lines are dropped and counted instead.

use std::io;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, Sender, bounded, unbounded};

use crate::cli::commands::connection::Failure;
use crate::cli::commands::send::lines;
use crate::cli::commands::{EXIT_NO_QUORUM, EXIT_UNREACHABLE, print_error, render};
use crate::limits;
use crate::model::PingSignal;
use crate::util::plain_text::{InvalidText, PlainText};

/// How often a producer checks whether a full buffer has space. Sending all of it takes much longer.
const FULL_CHECK_INTERVAL: Duration = Duration::from_millis(20);

/// A shorter attempt to reach the cluster would end before it has found the cause of its failure.
const ATTEMPT_MIN: Duration = Duration::from_secs(3);

#[derive(Clone, Debug)]
pub(super) struct Item {
    /// The line number.
    pub number: u64,
    pub content: Content,
}

#[derive(Clone, Debug)]
pub(super) enum Content {
    Text(Result<PlainText, InvalidText>),
    Ping(PingSignal),
    /// This many lines, from the item's number on, did not fit into the buffer.
    Dropped(u64),
    /// Reading has failed with this error.
    Unreadable(String),
}

impl Content {
    fn bytes(&self) -> usize {
        limits::CLIENT_BUFFERED_LINE_OVERHEAD + if let Content::Text(Ok(plain)) = self { plain.text.len() } else { 0 }
    }

    fn lines(&self) -> u64 {
        match self {
            Content::Text(_) | Content::Ping(_) => 1,
            Content::Dropped(count) => *count,
            Content::Unreadable(_) => 0,
        }
    }
}

#[derive(Default)]
struct Shared {
    bytes: AtomicUsize,
    /// The lines that were read, including dropped ones, and have not been taken.
    lines: AtomicU64,
    is_overdue: AtomicBool,
    ended_at: OnceLock<Instant>,
}

/// The end from which the sender takes items.
pub(super) struct Input {
    /// Pass each received item to [`Input::taken`].
    pub items: Receiver<Item>,
    /// Closes when the producer has finished, which may be long before its items are taken.
    pub end: Receiver<()>,
    /// Whether the timeout counts only from the end of the input.
    is_patient: bool,
    shared: Arc<Shared>,
}

/// The end that adds items. Dropping it ends the input.
pub(super) struct Producer {
    items: Sender<Item>,
    _end: Sender<()>,
    /// The first line and the number of lines that were dropped since the last item.
    dropped: Option<(u64, u64)>,
    shared: Arc<Shared>,
}

impl Producer {
    /// Adds or drops an item. Returns false if the sender has gone.
    pub fn push(&mut self, number: u64, content: Content) -> bool {
        self.shared.lines.fetch_add(content.lines(), Relaxed);
        while self.shared.bytes.load(Relaxed) >= limits::CLIENT_BUFFER_BYTES_MAX && content.lines() > 0 {
            if Arc::strong_count(&self.shared) == 1 {
                return false;
            }
            if self.shared.is_overdue.load(Relaxed) {
                if self.dropped.is_none() {
                    print_error(&format!("the buffer is full; dropping lines from line {number} on"));
                }
                self.dropped.get_or_insert((number, 0)).1 += 1;
                return true;
            }
            std::thread::sleep(FULL_CHECK_INTERVAL);
        }
        self.add_dropped();
        self.add(number, content)
    }

    fn add_dropped(&mut self) {
        if let Some((first, count)) = self.dropped.take() {
            self.add(first, Content::Dropped(count));
        }
    }

    fn add(&self, number: u64, content: Content) -> bool {
        self.shared.bytes.fetch_add(content.bytes(), Relaxed);
        self.items.send(Item { number, content }).is_ok()
    }
}

impl Drop for Producer {
    fn drop(&mut self) {
        self.add_dropped();
        self.shared.ended_at.get_or_init(Instant::now);
    }
}

impl Input {
    pub fn open(is_patient: bool) -> (Producer, Input) {
        let ((sender, items), (_end, end), shared) = (unbounded(), bounded(0), Arc::<Shared>::default());
        (
            Producer { items: sender, _end, dropped: None, shared: shared.clone() },
            Input { items, end, is_patient, shared },
        )
    }

    /// Returns an input that has already ended.
    pub fn of(contents: impl IntoIterator<Item = Content>) -> Input {
        let (mut producer, input) = Input::open(false);
        (1..).zip(contents).for_each(|(number, content)| _ = producer.push(number, content));
        input
    }

    /// Reads each line of stdin as an item. No line of an alert is invalid.
    pub fn lines_of_stdin(is_alert: bool, is_patient: bool) -> io::Result<Input> {
        Input::reading(is_patient, move |producer| {
            lines::read(io::stdin().lock(), is_alert, |number, text| producer.push(number, Content::Text(text)))
        })
    }

    /// Reads all of stdin as one item, unless it is blank.
    pub fn whole_stdin(is_alert: bool, is_patient: bool) -> io::Result<Input> {
        Input::reading(is_patient, move |producer| {
            let text = lines::read_whole(io::stdin().lock(), is_alert)?;
            text.into_iter().for_each(|text| _ = producer.push(1, Content::Text(text)));
            Ok(())
        })
    }

    fn reading(
        is_patient: bool,
        read: impl FnOnce(&mut Producer) -> io::Result<()> + Send + 'static,
    ) -> io::Result<Input> {
        let (mut producer, input) = Input::open(is_patient);
        std::thread::Builder::new().name("syncnet-stdin".to_string()).spawn(move || {
            read(&mut producer).map_err(|error| producer.push(0, Content::Unreadable(error.to_string())))
        })?;
        Ok(input)
    }

    /// Frees the space of an item.
    pub fn taken(&self, item: &Item) {
        self.shared.bytes.fetch_sub(item.content.bytes(), Relaxed);
        self.shared.lines.fetch_sub(item.content.lines(), Relaxed);
    }

    /// Returns how many lines were read and not taken.
    pub fn unsent(&self) -> u64 {
        self.shared.lines.load(Relaxed)
    }

    pub fn has_ended(&self) -> bool {
        self.shared.ended_at.get().is_some()
    }

    /// Returns when the timeout starts for a line that has waited since `since`, or `None` if it has not started.
    pub fn timeout_start(&self, since: Instant) -> Option<Instant> {
        if self.is_patient { self.shared.ended_at.get().map(|at| since.max(*at)) } else { Some(since) }
    }

    pub fn is_overdue(&self) -> bool {
        self.shared.is_overdue.load(Relaxed)
    }

    /// Records that the default timeout has passed while the input is open, so that the producer no longer waits.
    pub fn become_overdue(&self, cause: &str) {
        if !self.shared.is_overdue.swap(true, Relaxed) {
            print_error(&format!("{cause}; stdin is still read, and its lines will be sent when the cluster is back"));
        }
    }

    /// Reports the end of an outage. A full buffer makes the producer wait again.
    pub fn recover(&self) {
        self.shared.is_overdue.store(false, Relaxed);
        print_error("the cluster is available again");
    }

    /// Repeats a request that times out, for as long as a line would wait.
    pub fn persist<T>(
        &self,
        timeout: Option<Duration>,
        mut request: impl FnMut(Option<Duration>) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        let Some(timeout) = timeout else { return request(None) };
        let (first, mut allowed) = (Instant::now(), timeout);
        loop {
            let started = Instant::now();
            let (code, cause) = match request(Some(allowed)) {
                Err(failure @ (EXIT_UNREACHABLE | EXIT_NO_QUORUM, _)) if started.elapsed() >= allowed => failure,
                Ok(response) if self.is_overdue() => {
                    self.recover();
                    return Ok(response);
                }
                result => return result,
            };
            match self.timeout_start(first) {
                Some(start) => allowed = timeout.saturating_sub(start.elapsed()),
                None => self.become_overdue(&cause),
            }
            if allowed < ATTEMPT_MIN {
                let lines = render::count(self.unsent(), "line", "lines");
                return Err((code, if self.is_overdue() { format!("{cause}; {lines} not sent") } else { cause }));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line() -> Content {
        let text = "x".repeat(limits::CLIENT_BUFFER_BYTES_MAX / 4);
        Content::Text(Ok(PlainText { text, had_sequences: false }))
    }

    fn take(input: &Input) -> (u64, u64) {
        let item = input.items.recv().unwrap();
        input.taken(&item);
        (item.number, item.content.lines())
    }

    #[test]
    fn a_full_buffer_drops_lines_only_while_the_cluster_is_overdue() {
        let (mut producer, input) = Input::open(true);
        input.become_overdue("test");
        assert!((1..=7).all(|number| producer.push(number, line())));
        assert_eq!((input.unsent(), input.timeout_start(Instant::now())), (7, None));
        input.recover();
        std::thread::spawn(move || (8..=20).all(|number| producer.push(number, line())));
        let expected: Vec<_> = (1..=4).map(|n| (n, 1)).chain([(5, 3)]).chain((8..=20).map(|n| (n, 1))).collect();
        assert_eq!(Vec::from_iter(expected.iter().map(|_| take(&input))), expected);
        assert!(input.end.recv().is_err() && input.unsent() == 0 && input.timeout_start(Instant::now()).is_some());
    }

    #[test]
    fn a_blocked_producer_stops_when_the_sender_has_gone() {
        let (mut producer, input) = Input::open(true);
        assert!((1..=4).all(|number| producer.push(number, line())));
        drop(input);
        assert!(!producer.push(5, line()));
    }
}
