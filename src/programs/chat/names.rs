//! Tab completion for commands and for the user and room names seen so far.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};

use rustyline::completion::Completer;
use rustyline::highlight::Highlighter;
use rustyline::hint::Hinter;
use rustyline::validate::Validator;
use rustyline::{Context, Helper};

use super::commands::HELP;
use crate::agent::calls::Event;
use crate::programs::render::clean;
use crate::talk::Outcome;

/// Maximum number of names remembered per kind.
const NAMES_MAX: usize = 10_000;
/// Commands whose first argument is a room.
const OF_ROOMS: [&str; 5] = ["/join", "/who", "/leave", "/delete", "/create"];

#[derive(Debug, Default)]
struct Seen {
    people: BTreeSet<String>,
    rooms: BTreeSet<String>,
    was_asked: bool,
}

/// Names shared between the chat, which records them, and the line editor, which completes them.
#[derive(Clone, Debug, Default)]
pub struct Names(Arc<Mutex<Seen>>);

impl Names {
    /// Records the names in an event.
    pub fn note(&self, event: &Event) {
        let mut seen = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let Seen { people, rooms, .. } = &mut *seen;
        let add = |names: &mut BTreeSet<String>, name: &str| {
            if names.len() < NAMES_MAX && !names.contains(name) {
                names.insert(clean(name));
            }
        };
        match event {
            Event::Item(item) => add(people, &item.user),
            Event::Who { users, away, .. } => users.iter().chain(away).for_each(|user| add(people, user)),
            Event::Rooms { rooms: all, .. } => all.iter().for_each(|info| add(rooms, &info.name)),
            Event::Room { room: Some(info), .. } | Event::Invited(info) => add(rooms, &info.name),
            Event::Done { outcome: Outcome::Room { name, .. }, .. } => add(rooms, name),
            _ => {}
        }
    }

    /// Returns true if Tab or Ctrl-R was pressed since the last call, in which case the editor may have printed lines.
    #[must_use]
    pub fn was_asked(&self) -> bool {
        std::mem::take(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner).was_asked)
    }

    /// Returns the start of the word before the cursor and its possible completions.
    #[must_use]
    pub fn completions(&self, line: &str) -> (usize, Vec<String>) {
        let (command, is_first) = match line.split_once(' ') {
            Some((command, rest)) => (command, !rest.trim_start().contains(' ')),
            None => ("", true),
        };
        let start = line
            .rfind(|c: char| c.is_whitespace() || "@,:".contains(c))
            .map_or(0, |at| at + line[at..].chars().next().map_or(0, char::len_utf8));
        let begun = line[start..].to_lowercase();
        let fits = |name: &String| name.to_lowercase().starts_with(&begun);
        if start == 0 && line.starts_with('/') {
            let commands = HELP.lines().filter_map(|line| line.split_whitespace().next()).map(str::to_string);
            return (
                0,
                commands.filter(|command| !command.starts_with("//") && fits(command)).map(|name| name + " ").collect(),
            );
        }
        let seen = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let is_room = (is_first && OF_ROOMS.contains(&command)) || line[..start].ends_with("in:");
        let names = if is_room { &seen.rooms } else { &seen.people };
        // An empty prefix would match every name.
        (start, names.iter().filter(|name| !begun.is_empty() && fits(name)).cloned().collect())
    }
}

impl Completer for Names {
    type Candidate = String;

    fn complete(&self, line: &str, pos: usize, _: &Context<'_>) -> rustyline::Result<(usize, Vec<String>)> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).was_asked = true;
        Ok(self.completions(line.get(..pos).unwrap_or(line)))
    }
}

impl Hinter for Names {
    type Hint = String;
}

impl Highlighter for Names {
    /// A non-default prompt means Ctrl-R, which delays printed output, possibly until after the line is entered.
    fn highlight_prompt<'b, 's: 'b, 'p: 'b>(&'s self, prompt: &'p str, default: bool) -> Cow<'b, str> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).was_asked |= !default;
        prompt.into()
    }
}

impl Validator for Names {}
impl Helper for Names {}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::agent::calls::Ticket;
    use crate::talk::RoomInfo;

    #[test]
    fn completes_according_to_the_position_in_the_line() {
        let names = Names::default();
        let (users, away) = (vec!["Ann".to_string(), "anton".to_string(), "bob".to_string()], vec!["Zoë".to_string()]);
        names.note(&Event::Who { ticket: Ticket(1), users, away });
        let room = |name: &str| RoomInfo { name: name.to_string(), ..RoomInfo::default() };
        names.note(&Event::Rooms { ticket: Ticket(1), rooms: vec![room("ops"), room("annex")], more: false });
        for (line, start, found) in [
            ("/hi", 0, &["/history "][..]),
            ("/re", 0, &["/react ", "/remind ", "/remove ", "/rename ", "/reply "]),
            ("an", 0, &["Ann", "anton"]),
            ("ask @zo", 5, &["Zoë"]),
            ("/msg bob,an", 9, &["Ann", "anton"]),
            ("/join an", 6, &["annex"]),
            ("/search disk in:o", 16, &["ops"]),
            ("/search disk from:b", 18, &["bob"]),
            ("hello ", 6, &[]),
        ] {
            let (at, mut all) = names.completions(line);
            all.sort();
            assert_eq!((at, all.iter().map(String::as_str).collect::<Vec<_>>()), (start, found.to_vec()), "{line}");
        }
    }
}
