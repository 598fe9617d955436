//! Checks a page of history: its extent, that its events are genuine, and that a client that has only this page shows
//! its messages like one that has read the whole room.

use syncnet::internals::{HistoryAnchor, HistoryInfo, HistoryRange, page_identity, page_resolves};
use syncnet::model::{Amendment, EventKind, MessagePage, RoomEvent};
use syncnet::types::{Position, Seq};

use super::reads::summary;
use super::room::{Moment, Room};
use super::spans::Spans;
use super::timeline::{Timeline, key_of};

pub fn without_text(event: &RoomEvent<'static>) -> RoomEvent<'static> {
    let mut event = event.clone();
    match &mut event.what {
        EventKind::Message(text) => *text = "".into(),
        EventKind::Notice(notice) => notice.text = "".into(),
        EventKind::Amended(_, amendment) => {
            if let Amendment::Text(text) | Amendment::Reminder { text, .. } = &mut **amendment {
                *text = "".into();
            }
        }
        _ => {}
    }
    event
}

pub fn compare(
    (room, spans): (&Room, &Spans),
    range: &HistoryRange,
    page: &MessagePage,
    at: Moment,
) -> Result<&'static str, String> {
    let info = syncnet::internals::history_info(page).ok_or("a page of history has no extent")?;
    check_extent(room, range, info, at)?;
    let is_inside = |event: &&RoomEvent<'_>| (info.first..info.next).contains(&event.position);
    let is_complete = page.events.iter().filter(is_inside).map(|it| it.position.0).eq(info.first.0..info.next.0);
    ensure!(is_complete && page.events.is_sorted_by(|a, b| a.position < b.position), "a page has a gap or is unsorted");

    let (whole, partial) = (
        room.timeline(at),
        Timeline::of(&page.events, |event| page_identity(page, event), |event| page_resolves(page, event), |_| false),
    );
    for event in &page.events {
        let mut logged = room.event(event.position).ok_or("a page has an event that is not in the log")?.clone();
        // If the page lacks the version that links two others, the later one names the earlier one by its id.
        if let EventKind::Notice(notice) = &mut logged.what
            && notice.key != key_of(event)
            && room
                .all_versions(event.seq, at)
                .range(..event.seq)
                .any(|seq| room.messages[seq].event.id() == key_of(event))
        {
            notice.key = key_of(event).to_string().into();
        }
        // An edit of a message that is not on the page is outdated only by a later edit.
        let is_grouped = partial.get(event.subject()).is_some() && !room.has_expired_deletion(event.subject(), at);
        let is_outdated = logged.what.text().is_some_and(|text| match whole.get(event.subject()) {
            Some(shown) if is_grouped => shown.text != text,
            _ => room.current(event.subject(), at).position != event.position,
        });
        let is_right = match room.is_deleted(event.subject(), at) {
            true => *event == logged.redacted(),
            false => *event == without_text(&logged) || (*event == logged && !is_outdated),
        };
        ensure!(is_right, "an event of a page differs from the model: {event:?}");
    }
    let is_defined = |seq: &Seq| room.is_visible(*seq, at) && !room.has_expired_deletion(*seq, at);
    for seq in page.events.iter().filter(is_inside).map(|event| event.seq).filter(is_defined) {
        let (actual, expected, versions) = (partial.get(seq), whole.get(seq), whole.versions(seq));
        ensure!(
            actual == expected,
            "message {seq} of a page differs from the model: {actual:?} instead of {expected:?}; versions {versions:?} in {:?}",
            summary(&page.events)
        );
        let listed = info.replies.iter().filter(|(parent, _)| versions.contains(parent));
        let mut replies: Vec<_> = listed.flat_map(|(_, replies)| replies).copied().collect();
        replies.sort_unstable();

        let expected = room.replies(&[spans.expired_roots(room, &versions, at), versions].concat(), at);
        ensure!(replies == expected, "the replies to {seq} differ from the model: {replies:?} instead of {expected:?}");
    }
    Ok(if page.events.iter().all(|event| is_inside(&event)) {
        "other pages read"
    } else {
        "pages read with amendments"
    })
}

/// The workload's pages are too small to be cut, so each must have as many messages as were requested and exist.
fn check_extent(room: &Room, range: &HistoryRange, info: &HistoryInfo, at: Moment) -> Result<(), String> {
    let latest = Position(room.events.partition_point(|(index, _)| *index <= at.index) as u64);
    let oldest = room.retained(at).next().map_or(latest.next(), |event| event.position);
    ensure!((info.oldest, info.latest) == (oldest, latest), "a page is not of the events {oldest} to {latest}");
    let anchor = room.retained(at).find(|event| match range.at {
        HistoryAnchor::Message(seq) => {
            event.seq >= seq || room.messages.get(&seq).is_some_and(|it| it.index <= at.trimmed)
        }
        HistoryAnchor::Position(position) => event.position >= position,
        HistoryAnchor::Time(time_ms) => event.time_ms >= time_ms,
        _ => false,
    });
    let anchor = anchor.map_or(latest.next(), |event| event.position);
    let is_ordered = [oldest, info.first, anchor, info.next, latest.next()].is_sorted();
    ensure!(info.anchor == anchor && is_ordered, "a page is not anchored at {anchor}: {info:?}");
    let count =
        |from, to| room.retained(at).filter(|it| it.what.is_message() && (from..to).contains(&it.position)).count();
    for (actual, available, wanted) in [
        (count(info.first, anchor), count(oldest, anchor), range.before as usize),
        (count(anchor, info.next), count(anchor, latest.next()), range.after as usize),
    ] {
        ensure!((wanted.min(available)..=wanted.max(1)).contains(&actual), "a page has {actual} messages: {info:?}");
    }
    Ok(())
}
