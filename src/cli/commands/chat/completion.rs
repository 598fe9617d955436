//! Tab completion for commands and for the user and room names seen so far.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};

use rustyline::completion::Completer;
use rustyline::highlight::Highlighter;
use rustyline::hint::Hinter;
use rustyline::validate::Validator;
use rustyline::{Context, Helper};

use super::input::HELP;
use super::paths;
use crate::chat::mentions;
use crate::cli::commands::render::sanitize;
use crate::client::core::calls::Event;
use crate::model::Outcome;
use crate::util::folding::fold;

/// Maximum number of user names to remember. The same limit applies separately to room names.
const NAMES_MAX: usize = 10_000;
/// Commands whose first argument is a room.
const ROOM_COMMANDS: [&str; 5] = ["/join", "/who", "/leave", "/delete", "/create"];

#[derive(Debug, Default)]
struct SeenNames {
    known_users: BTreeSet<String>,
    rooms: BTreeSet<String>,
    was_used: bool,
}

/// The user and room names available for completion. The chat records them and the line editor reads them.
#[derive(Clone, Debug, Default)]
pub struct Completions(Arc<Mutex<SeenNames>>);

impl Completions {
    /// Records the user and room names that appear in `event`.
    pub fn record(&self, event: &Event) {
        let mut seen = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let SeenNames { known_users, rooms, .. } = &mut *seen;
        let add = |names: &mut BTreeSet<String>, name: &str| {
            if names.len() < NAMES_MAX && !names.contains(name) {
                names.insert(sanitize(name));
            }
        };
        match event {
            Event::Item(item) => add(known_users, &item.user),
            Event::Who { users, away, .. } => users.iter().chain(away).for_each(|user| add(known_users, user)),
            Event::Users { users, .. } => users.iter().for_each(|user| add(known_users, &user.name)),
            Event::Rooms { rooms: all, .. } => all.iter().for_each(|info| add(rooms, &info.name)),
            Event::Room { room: Some(info), .. } | Event::Invited(info) => add(rooms, &info.name),
            Event::Done { outcome: Outcome::Room { name, .. }, .. } => add(rooms, name),
            _ => {}
        }
    }

    /// Returns true if Tab or Ctrl-R was pressed since the last call, in which case the editor may have printed lines.
    #[must_use]
    pub fn take_was_used(&self) -> bool {
        std::mem::take(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner).was_used)
    }

    /// Returns the start of the word before the cursor and its possible completions.
    #[must_use]
    pub fn completions(&self, line: &str) -> (usize, Vec<String>) {
        if let Some(path) = path_argument(line) {
            let is_upload = line.starts_with("/upload");
            let paths = paths::complete(path).into_iter().filter(|path| is_upload || path.ends_with('/'));
            return (line.len() - path.len(), paths.collect());
        }
        let (command, is_first) = match line.split_once(' ') {
            Some((command, rest)) => (command, !rest.trim_start().contains(' ')),
            None => ("", true),
        };
        let word = || line.rsplit(|c: char| c.is_whitespace() || "#,:".contains(c)).next().unwrap_or(line);
        let typed = mentions::unfinished(line).unwrap_or_else(word);
        let (start, prefix) = (line.len() - typed.len(), fold(typed));
        let has_prefix = |name: &String| fold(name).starts_with(&*prefix);
        if start == 0 && line.starts_with('/') {
            let commands = HELP.lines().filter_map(|line| line.split_whitespace().next()).map(str::to_string);
            return (
                0,
                commands
                    .filter(|command| !command.starts_with("//") && has_prefix(command))
                    .map(|name| name + " ")
                    .collect(),
            );
        }
        let seen = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let is_room = (is_first && ROOM_COMMANDS.contains(&command))
            || ["in:", "#"].iter().any(|sign| line[..start].ends_with(sign));
        let names = if is_room { &seen.rooms } else { &seen.known_users };
        // An empty prefix would match every name.
        (start, names.iter().filter(|name| !prefix.is_empty() && has_prefix(name)).cloned().collect())
    }
}

/// Returns the end of a line if that is the unfinished path of `/upload` or `/download`.
fn path_argument(line: &str) -> Option<&str> {
    let (command, rest) = line.split_once(' ')?;
    let rest = rest.trim_start();
    let path = match (command, rest.split_once(' ')) {
        ("/download", Some((number, path))) if number.parse::<u64>().is_ok() => path.trim_start(),
        ("/download" | "/upload", _) => rest,
        _ => return None,
    };
    // Another character would still belong to the first word.
    paths::split(&format!("{path}x")).is_none_or(|(_, rest)| rest.is_empty()).then_some(path)
}

impl Completer for Completions {
    type Candidate = String;

    fn complete(&self, line: &str, pos: usize, _: &Context<'_>) -> rustyline::Result<(usize, Vec<String>)> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).was_used = true;
        Ok(self.completions(line.get(..pos).unwrap_or(line)))
    }
}

impl Hinter for Completions {
    type Hint = String;
}

impl Highlighter for Completions {
    /// Detects Ctrl-R (history search), which is the only time the prompt is not the default. The editor delays output
    /// during a search, possibly until after the line is entered.
    fn highlight_prompt<'b, 's: 'b, 'p: 'b>(&'s self, prompt: &'p str, default: bool) -> Cow<'b, str> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).was_used |= !default;
        prompt.into()
    }
}

impl Validator for Completions {}
impl Helper for Completions {}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::client::core::calls::Ticket;
    use crate::model::RoomInfo;

    #[test]
    fn passes_the_shared_cases() {
        #[derive(serde::Deserialize)]
        struct Cases {
            users: Vec<String>,
            completions: Vec<(String, Vec<String>)>,
        }
        let cases: Cases = serde_json::from_str(include_str!("../../../../tests/cases/mentions.json")).unwrap();
        let names = Completions::default();
        names.record(&Event::Who { ticket: Ticket(1), users: cases.users, away: Vec::new() });
        for (line, expected) in cases.completions {
            let (start, found) = names.completions(&line);
            assert_eq!(Vec::from_iter(found.iter().map(|name| format!("{}{name}", &line[..start]))), expected);
        }
    }

    #[test]
    fn completes_according_to_the_position_in_the_line() {
        let names = Completions::default();
        let (users, away) = (vec!["Ann".to_string(), "anton".to_string(), "bob".to_string()], vec!["Zoë".to_string()]);
        names.record(&Event::Who { ticket: Ticket(1), users, away });
        let room = |name: &str| RoomInfo { name: name.to_string(), ..RoomInfo::default() };
        names.record(&Event::Rooms { ticket: Ticket(1), rooms: vec![room("ops"), room("annex")], more: false });
        for (line, start, expected) in [
            ("/hi", 0, &["/history "][..]),
            (
                "/re",
                0,
                &["/react ", "/release ", "/remind ", "/remove ", "/rename ", "/reopen ", "/reply ", "/reply-to "],
            ),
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
            assert_eq!((at, all.iter().map(String::as_str).collect::<Vec<_>>()), (start, expected.to_vec()), "{line}");
        }
    }
}
