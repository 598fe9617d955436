//! Formats the Markdown timeline of `tail --markdown`, which states its time zone and what it leaves out. Does no I/O.

use super::render;
use super::tail_options::{StartPosition, TailOptions};
use super::time::LocalClock;
use crate::model::RoomEvent;
use crate::types::Seq;

pub(super) struct Export {
    clock: LocalClock,
    /// The lines before the first entry, until they are printed.
    heading: Vec<String>,
    /// The zone's offset in the last date heading.
    offset: String,
    /// The date of the last entry.
    day: String,
}

impl Export {
    /// Starts the timeline of a room whose latest message is `last`.
    pub fn new(tail: &TailOptions, last: Seq) -> Export {
        let clock = tail.clock.clone().unwrap_or_else(LocalClock::for_reports);
        let omitted = match tail.begin {
            StartPosition::After(seq) => seq.min(last).0,
            StartPosition::Last(count) => last.0.saturating_sub(count.into()),
            StartPosition::Since(_) => 0,
        };
        let mut notes = Vec::new();
        notes.extend((omitted > 0).then(|| format!("Messages 1 to {omitted} are not included.")));
        if let StartPosition::Since(since) = tail.begin {
            notes.push(format!("Messages before {} are not included.", clock.format_full(since)));
        }
        notes.extend(tail.until.map(|until| format!("Messages after {} are not included.", clock.format_full(until))));
        notes.extend(tail.count.map(|count| format!("The number of messages is limited to {count}.")));
        Export::with_notes(&tail.room, clock, &notes)
    }

    /// Starts the timeline of `tail --export`.
    pub fn of_current_state(room: &str) -> Export {
        let note = "Messages have their current text. Deleted and replaced ones are not included.";
        Export::with_notes(room, LocalClock::for_reports(), &[note.to_string()])
    }

    fn with_notes(room: &str, clock: LocalClock, notes: &[String]) -> Export {
        let notes = [&[format!("Times are in {}.", clock.zone_name())], notes].concat().join(" ");
        let heading = vec![render::markdown_heading(room), format!("\n{}", render::markdown(&notes))];
        Export { clock, heading, offset: String::new(), day: String::new() }
    }

    /// Returns the title and the notes, if they have not been returned before.
    pub fn take_heading(&mut self) -> Vec<String> {
        std::mem::take(&mut self.heading)
    }

    /// Returns an entry, preceded by a heading if the date or the zone's offset has changed.
    pub fn entry(&mut self, event: &RoomEvent, target: &str) -> Vec<String> {
        let (mut lines, (_, time)) = (self.take_heading(), self.clock.format(event.time_ms));
        let (day, offset) = self.clock.date_and_offset(event.time_ms);
        if (&day, &offset) != (&self.day, &self.offset) {
            lines.push(format!("\n## {day} ({offset})\n"));
            (self.day, self.offset) = (day, offset);
        }
        lines.push(render::markdown_event(&time, event, target));
        lines
    }

    pub fn gap(&mut self, from: Seq, to: Seq) -> Vec<String> {
        self.omission(&format!("Messages {from} to {to} are no longer retained."))
    }

    pub fn ended_early(&mut self) -> Vec<String> {
        self.omission("The export ended early. Later messages may exist.")
    }

    /// Returns a paragraph that says what is missing at this point.
    pub fn omission(&mut self, text: &str) -> Vec<String> {
        let mut lines = self.take_heading();
        lines.push(format!("\n*{text}*\n"));
        lines
    }
}
