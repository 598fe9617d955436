//! Removes terminal control sequences from pasted text before the line editor inserts it.
//!
//! The editor takes a sequence for a key, and gives up in the middle of those that it does not know, such as most color
//! codes. This filter therefore collects a paste key by key, and drops the rest of such a sequence.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use rustyline::{Cmd, ConditionalEventHandler, Event, EventContext, KeyCode, KeyEvent, Modifiers, RepeatCount};

use crate::util::plain_text::without_sequences;

/// Set when the editor has consumed only the start of a sequence.
static IS_UNFINISHED: AtomicBool = AtomicBool::new(false);

#[derive(Default)]
struct PasteState {
    /// The text so far, while the terminal is sending a bracketed paste.
    pasted: Option<String>,
    /// Whether the next keys are the rest of a control sequence.
    is_in_sequence: bool,
    /// The length of `pasted` at the last sequence that the editor did not know.
    unknown_at: Option<usize>,
}

/// A handler for all keys of the editor.
#[derive(Clone, Default)]
pub(super) struct PasteFilter(Arc<Mutex<PasteState>>);

impl PasteFilter {
    /// Creates the filter, and installs the logger that it depends on.
    pub fn new() -> PasteFilter {
        if log::set_logger(&EditorLog).is_ok() {
            log::set_max_level(log::LevelFilter::Debug);
        }
        PasteFilter::default()
    }

    /// Forgets a paste that the editor has abandoned.
    pub fn reset(&self) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = PasteState::default();
    }
}

impl ConditionalEventHandler for PasteFilter {
    fn handle(&self, event: &Event, _: RepeatCount, _: bool, _: &EventContext<'_>) -> Option<Cmd> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).on_key(*event.get(0)?)
    }
}

impl PasteState {
    /// Returns `None` to let the editor handle the key as usual.
    fn on_key(&mut self, KeyEvent(code, modifiers): KeyEvent) -> Option<Cmd> {
        let was_in_sequence = std::mem::replace(&mut self.is_in_sequence, IS_UNFINISHED.swap(false, Ordering::Relaxed));
        let is_text = !modifiers.intersects(Modifiers::CTRL | Modifiers::ALT);
        match (code, &mut self.pasted) {
            (KeyCode::Char(c @ ' '..='~'), _) if was_in_sequence && is_text => self.is_in_sequence = c < '@',
            (KeyCode::BracketedPasteStart, pasted) => (*pasted, self.unknown_at) = (Some(String::new()), None),
            (KeyCode::BracketedPasteEnd, _) => return self.finish(),
            // The way out if the terminal never ends the paste.
            (KeyCode::Char('C'), _) if modifiers == Modifiers::CTRL => return self.finish(),
            (_, None) => return None,
            (KeyCode::Enter, Some(text)) => text.push('\r'),
            (KeyCode::Tab, Some(text)) => text.push('\t'),
            (KeyCode::Char(c), Some(text)) => {
                // The editor reports other sequences as Alt and a key, and control characters as Ctrl and a key.
                text.extend(modifiers.contains(Modifiers::ALT).then_some('\x1b'));
                let is_control = modifiers.contains(Modifiers::CTRL) && c.is_ascii();
                text.push(if is_control { char::from(c as u8 & 0x1f) } else { c });
            }
            (_, Some(text)) => self.unknown_at = Some(text.len()),
        }
        // If the text ends within a sequence, the editor takes the start of the closing bracket for the rest of that.
        if let (Some(text), Some(at)) = (&mut self.pasted, self.unknown_at)
            && matches!(text.get(at..), Some("201~" | "[201~"))
        {
            text.truncate(at);
            return self.finish();
        }
        Some(Cmd::Noop)
    }

    /// Ends a paste, if there is one, and inserts its text.
    fn finish(&mut self) -> Option<Cmd> {
        let text = without_sequences(&self.pasted.take()?).replace("\r\n", "\n").replace('\r', "\n");
        Some(Cmd::Insert(1, text.replace(|c: char| c.is_control() && c != '\n' && c != '\t', "")))
    }
}

/// A logger that watches the line editor's log output, which is the only place where the editor reports how much of an
/// unsupported sequence it has consumed.
struct EditorLog;

impl log::Log for EditorLog {
    fn enabled(&self, metadata: &log::Metadata<'_>) -> bool {
        metadata.target() == "rustyline"
    }

    fn log(&self, record: &log::Record<'_>) {
        if self.enabled(record.metadata()) {
            let text = record.args().to_string();
            let sequence =
                text.strip_prefix("unsupported esc sequence: \\E[").map(|sequence| sequence.trim_end_matches('\''));
            // A complete sequence ends with a byte in this range.
            if sequence.is_some_and(|sequence| !sequence.ends_with(|c| ('@'..='~').contains(&c))) {
                IS_UNFINISHED.store(true, Ordering::Relaxed);
            }
        }
    }

    fn flush(&self) {}
}
