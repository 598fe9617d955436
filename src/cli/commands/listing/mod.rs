//! Commands that print a list and exit: `syncnet --rooms`, and `tail` with `--around`, `--thread`, `--pinned` or
//! `--export`. The chat prints the same lines.

mod whole_room;

use std::time::Duration;

use serde::Serialize;

use super::connection::{Failure, Requester};
use super::render::{self, Style};
use super::time::{LocalClock, format_utc};
use super::{EXIT_NO_QUORUM, EXIT_OK, EXIT_REJECTED, json, print_error, print_lines, report, timeline};
use crate::cli::args::syncnet::Listing;
use crate::client::core::calls::{Event, Options, Query};
use crate::model::{
    HistoryAnchor, MessagePage, MessageQuery, Privacy, RoomEvent, RoomInfo, Selection, direct_participants,
    is_direct_name,
};
use crate::tls::trust::TlsConnector;
use crate::types::Seq;

/// How to print a list.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum Format {
    /// One JSON object per line.
    Json,
    /// Lines with times in UTC.
    Piped,
    /// Lines with local times.
    Terminal(Style),
}

/// Prints the list and returns the exit code.
#[must_use]
pub fn run(options: Options, trust: TlsConnector, listing: &Listing, format: Format, timeout: Option<Duration>) -> u8 {
    let result = match (Requester::start(options, trust, timeout), listing) {
        (Err(failure), _) => Err(failure),
        (Ok(mut requester), Listing::Rooms) => list_rooms(&mut requester, format),
        (Ok(mut requester), Listing::Messages(room, selection)) => {
            list_messages(&mut requester, room, selection, format)
        }
        (Ok(requester), Listing::Export { room, markdown }) => {
            return whole_room::run(requester, room, whole_room::Layout::new(room, format, *markdown), timeout);
        }
    };
    match result.map(|(lines, fresh)| print_lines(&lines).map(|()| fresh)) {
        Ok(Ok(true)) => EXIT_OK,
        Ok(Ok(false)) => report((EXIT_NO_QUORUM, OUT_OF_DATE.to_string())),
        Ok(Err(stop)) => stop.code(),
        Err(failure) => report(failure),
    }
}

pub(super) const OUT_OF_DATE: &str = "no quorum; the list may be out of date";

/// Returns the name of the room that `#ops` means: `ops` if that exists and `#ops` does not. Other names are unchanged.
///
/// # Errors
/// Fails if no server responds in time.
pub fn resolve_room(
    options: &Options,
    trust: &TlsConnector,
    name: String,
    timeout: Option<Duration>,
) -> Result<String, Failure> {
    let Some(plain) = name.strip_prefix('#') else { return Ok(name) };
    let mut requester = Requester::start(Options { shows_key: true, ..options.clone() }, trust.clone(), timeout)?;
    let mut look_up = |name: &str| requester.try_query(Query::Lookup { name: name.to_string(), fresh: true });
    // A stale result counts too. Otherwise a message that waits for a quorum would create a public room with the sign.
    let is_missing = matches!(look_up(&name)?, Ok(Event::Room { room: None, .. }) | Err(_));
    let is_plain = is_missing && matches!(look_up(plain)?, Ok(Event::Room { room: Some(_), .. }));
    Ok(if is_plain { plain.to_string() } else { name })
}

/// Picks a direct conversation from the user's own rooms, because the lookup of a released server does not find it.
pub(super) fn find_direct(own_rooms: Vec<RoomInfo>, name: &str) -> Option<RoomInfo> {
    let wanted = direct_participants(name);
    own_rooms.into_iter().find(|info| info.privacy == Privacy::Direct && direct_participants(&info.name) == wanted)
}

/// Returns the lines, and whether they are known to be current.
fn list_rooms(requester: &mut Requester, format: Format) -> Result<(Vec<String>, bool), Failure> {
    #[derive(Serialize)]
    struct RoomJson<'a> {
        room: &'a str,
        topic: &'a str,
        private: bool,
        archived: bool,
        messages: u64,
        unread: u64,
    }
    let (rooms, fresh) = readable_rooms(requester)?;
    let line = |info: &RoomInfo| match format {
        Format::Json => json::to_json(&RoomJson {
            room: &info.name,
            topic: &info.topic,
            private: info.privacy != Privacy::Everybody,
            archived: info.is_archived,
            messages: info.seq.0,
            unread: info.unread.0,
        }),
        Format::Piped | Format::Terminal(_) => room_line(info),
    };
    Ok((rooms.iter().map(line).collect(), fresh))
}

/// Returns the rooms, and whether the list is known to be current.
pub(super) fn readable_rooms(requester: &mut Requester) -> Result<(Vec<RoomInfo>, bool), Failure> {
    // Only a lookup waits for the server to catch up, and tells whether it could.
    let lookup = requester.try_query(Query::Lookup { name: "lobby".to_string(), fresh: true })?;
    let (mut all, mut event) = (Vec::new(), requester.query(Query::Rooms)?);
    while let Event::Rooms { rooms, more, .. } = event {
        all.extend(rooms);
        if !more {
            break;
        }
        event = requester.next_page()?;
    }
    Ok((all, !matches!(lookup, Ok(Event::Room { fresh: false, .. }))))
}

/// Looks up a room or a direct conversation, and tells whether the result is current. Fails if it is known not to exist.
pub(super) fn find_room(requester: &mut Requester, name: &str) -> Result<(Option<RoomInfo>, bool), Failure> {
    find_room_or(requester, name, None)
}

/// Like [`find_room`], but `missing` replaces the failure for a room that does not exist.
pub(super) fn find_room_or(
    requester: &mut Requester,
    name: &str,
    missing: Option<Failure>,
) -> Result<(Option<RoomInfo>, bool), Failure> {
    let mut lookup = requester.query(Query::Lookup { name: name.to_string(), fresh: true })?;
    if let Event::Room { room: room @ None, .. } = &mut lookup
        && is_direct_name(name)
        && let Event::Rooms { rooms, .. } = requester.query(Query::OwnRooms)?
    {
        *room = find_direct(rooms, name);
    }
    match lookup {
        Event::Room { room, fresh, .. } if room.is_some() || !fresh => Ok((room, fresh)),
        _ => Err(missing.unwrap_or_else(|| (EXIT_REJECTED, format!("room {} does not exist", render::sanitize(name))))),
    }
}

fn list_messages(
    requester: &mut Requester,
    name: &str,
    selection: &Selection,
    format: Format,
) -> Result<(Vec<String>, bool), Failure> {
    let (Some(RoomInfo { room, .. }), _) = find_room(requester, name)? else { return Ok((Vec::new(), false)) };
    let mut all = MessagePage { fresh: true, ..MessagePage::default() };
    let mut event = requester.query(Query::Messages(MessageQuery::new(room, selection.clone())))?;
    if let (Selection::History(range), Event::Messages { page, .. }) = (selection, &mut event) {
        *page = page.to_list(*range);
        if let HistoryAnchor::Message(seq) = range.at
            && !page.events.iter().any(|event| event.seq == seq)
        {
            print_error(&missing_message(seq));
        }
    }
    while let Event::Messages { page, .. } = event
        && append(&mut all, page)
    {
        event = requester.next_page()?;
    }
    if all.events.is_empty() && all.fresh {
        print_error("no messages found");
    }
    // A replaced message is listed under the number of its latest version.
    if let Selection::Thread(seq) = *selection
        && all.fresh
        && all.messages().all(|(message, _)| message.seq != seq && message.reply_to().is_some())
    {
        print_error(&missing_message(seq));
    }
    let lines = match format {
        Format::Json => all.messages().map(|(message, editor)| json::edited_message(name, &message, editor)).collect(),
        Format::Piped => message_lines(&all, None, Style { colour: false }),
        Format::Terminal(style) => message_lines(&all, Some(LocalClock::local()), style),
    };
    Ok((lines, all.fresh))
}

pub(super) fn missing_message(seq: Seq) -> String {
    format!("message {seq} was replaced or deleted, has expired, or does not exist")
}

/// Puts a message's number before its line.
pub(super) fn numbered(seq: Seq, line: &str) -> String {
    format!("{:>5}  {line}", seq.0)
}

/// Adds a page to the earlier ones. Returns whether another follows.
pub(super) fn append(all: &mut MessagePage, page: MessagePage) -> bool {
    all.events.extend(page.events);
    all.fresh &= page.fresh;
    page.more.is_some()
}

/// Formats messages with their numbers. Without a clock, times are in UTC.
pub(super) fn message_lines(page: &MessagePage, mut clock: Option<LocalClock>, style: Style) -> Vec<String> {
    let mut lines = Vec::new();
    for (mut message, editor) in page.messages() {
        if let (Some(editor), Some(text)) = (editor, message.what.text().map(str::to_string)) {
            timeline::edit(&mut message, editor, &text);
        }
        lines.extend(message_line(&message, clock.as_mut(), style));
    }
    lines
}

/// Formats a message with its number, preceded by a date line if the clock's day changes.
fn message_line(message: &RoomEvent<'_>, clock: Option<&mut LocalClock>, style: Style) -> Vec<String> {
    let Some(clock) = clock else {
        return vec![numbered(message.seq, &style.event_line(format_utc(message.time_ms), message))];
    };
    let (day, time) = clock.format(message.time_ms);
    let line = numbered(message.seq, &style.event_line(time, &render::expand_tabs(message)));
    day.map(|day| style.dim(&day)).into_iter().chain([line]).collect()
}

/// Formats a room with its users, messages and topic.
pub(super) fn room_line(info: &RoomInfo) -> String {
    let kind = match (info.privacy, info.is_archived) {
        (Privacy::Everybody, false) => "",
        (Privacy::Everybody, true) => "(archived) ",
        (_, true) => "(private, archived) ",
        (_, false) => "(private) ",
    };
    let unread = match info.unread {
        (0, 0) => String::new(),
        (0, mentions) => format!("({mentions} mentioning you) "),
        (all, 0) => format!("({all} unread) "),
        (all, mentions) => format!("({all} unread, {mentions} mentioning you) "),
    };
    let (name, topic) = (render::padded(&render::sanitize(&info.name), 20), render::sanitize(&info.topic));
    format!("{name} {:>4} online {:>7} messages  {unread}{kind}{topic}", info.members, info.seq).trim_end().to_string()
}
