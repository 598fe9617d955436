//! Tab completion for commands, paths, and the user and room names seen so far.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};

use super::input::canonical;
use super::paths;
use super::table::COMMANDS;
use crate::chat::operation::{GroupMention, mentions};
use crate::cli::commands::render::sanitize;
use crate::client::core::calls::Event;
use crate::client::core::notifications::NotificationEvent;
use crate::model::Outcome;
use crate::util::text::folding::fold;

/// Maximum number of user names to remember. The same limit applies separately to room names.
const NAMES_MAX: usize = 10_000;
/// Commands whose first argument is a room.
const ROOM_COMMANDS: [&str; 6] = ["join", "who", "leave", "delete", "create", "done-all"];
/// Characters other than spaces after which a name can start.
const BEFORE_NAME: &str = "#,:([{\"'";

#[derive(Debug, Default)]
struct SeenNames {
    known_users: BTreeSet<String>,
    rooms: BTreeSet<String>,
}

/// The user and room names available for completion. The chat records them and the line editor reads them.
#[derive(Clone, Debug, Default)]
pub struct Completions(Arc<Mutex<SeenNames>>);

impl Completions {
    /// Records the user and room names that appear in `event`.
    pub fn record(&self, event: &Event) {
        let mut seen = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let SeenNames { known_users, rooms } = &mut *seen;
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
            Event::Notifications(NotificationEvent::Inbox { page, .. }) => {
                for item in &page.items {
                    add(rooms, &item.room);
                    add(known_users, &item.user);
                }
            }
            Event::Notifications(NotificationEvent::Alerts { alerts, .. }) => {
                alerts.iter().for_each(|alert| add(rooms, &alert.room))
            }
            _ => {}
        }
    }

    /// Returns the start of the word before the cursor and its possible completions.
    #[must_use]
    pub fn completions(&self, line: &str) -> (usize, Vec<String>) {
        if let Some(path) = path_argument(line) {
            let is_upload = line.starts_with("/upload");
            let paths = paths::complete(path).into_iter().filter(|path| is_upload || path.ends_with('/'));
            return (line.len() - path.len(), paths.collect());
        }
        let mention = mentions::unfinished(line);
        let word = || line.rsplit(|c: char| c.is_whitespace() || BEFORE_NAME.contains(c)).next().unwrap_or(line);
        let typed = mention.unwrap_or_else(word);
        let (before, prefix) = (&line[..line.len() - typed.len()], fold(typed));
        let has_prefix = |name: &String| fold(name).starts_with(&*prefix);
        if before.is_empty() && line.starts_with('/') {
            return (0, COMMANDS.iter().map(|command| format!("/{} ", command.name)).filter(has_prefix).collect());
        }
        let seen = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let mut names = if expects_room(before) {
            seen.rooms.clone()
        } else if mention.is_some() {
            seen.known_users.iter().cloned().chain(GroupMention::NAMES.map(String::from)).collect()
        } else if !before.contains(char::is_alphanumeric) && !typed.is_empty() {
            // A name at the start of a message addresses that user, who is notified only by a mention.
            let users = seen.known_users.iter().filter(|name| has_prefix(name));
            return (before.len(), users.map(|name| format!("@{name} ")).collect());
        } else {
            seen.known_users.iter().filter(|_| !typed.is_empty()).cloned().collect()
        };
        names.retain(has_prefix);
        (before.len(), names.into_iter().collect())
    }
}

/// Returns whether the next word after this start of a line is a room.
pub(super) fn expects_room(before: &str) -> bool {
    let command = before.strip_prefix('/').filter(|rest| rest.ends_with(' ')).map(|rest| canonical(rest.trim_end()));
    command.is_some_and(|name| ROOM_COMMANDS.contains(&name.as_str()))
        || before.ends_with('#')
        || before.ends_with("in:")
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
            ("an", 0, &["@Ann ", "@anton "]),
            ("(bo", 1, &["@bob "]),
            ("ask (bo", 5, &["bob"]),
            ("@onc", 1, &["oncall"]),
            ("/j ", 3, &["annex", "ops"]),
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
