//! Checks that a response equals the model's at some log position between the request and the response.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::unread;
use syncnet::model::{
    AccountResponse, Hits, MessagePage, MessageQuery, Request, Response, RoomEvent, Selection, StartAt,
};
use syncnet::types::{Lamport, LogIndex, Position, Seq};

use super::model::Model;
use super::pages::{self, without_text};
use super::readers::Query;
use super::room::{Moment, Room};
use crate::sim::tolerances::{Tolerance, attempt, tolerate};

/// Checks a response that a server has sent at the position `applied`. Returns the name of a coverage counter.
pub fn check(model: &Model, query: &Query, response: &Response, applied: LogIndex) -> Result<&'static str, String> {
    let last = model.moment(applied);
    let mut differences = Vec::new();
    // A server also withholds what was deleted, or has expired, while it was reading.
    for withholds in [false, true] {
        for exact in (query.sent_at.0..=applied.0).map(|index| model.moment(LogIndex(index))) {
            let at = if withholds { Moment { index: exact.index, ..last } } else { exact };
            match attempt(|| compare(model, query, response, (at, last))) {
                Ok(kind) if !withholds || tolerate(Tolerance::ChangingMessageOmitted) => return Ok(kind),
                Err(text) if !differences.contains(&text) => differences.push(text),
                _ => {}
            }
        }
    }
    Err(differences.join("; or later: "))
}

fn compare(
    model: &Model,
    query: &Query,
    response: &Response,
    (at, last): (Moment, Moment),
) -> Result<&'static str, String> {
    match (&query.request, response) {
        (Request::Messages { query, .. }, Response::Messages { page, .. }) => selection(model, query, page, at),
        (Request::Search { search, before, .. }, Response::Found { hits, .. }) => {
            search_hits(model, query, (&search.words[0], *before), hits, (at, last))
        }
        (&Request::Subscribe { room, from: StartAt::Position(next), .. }, _) => {
            stream(model.room(room), next, response, at)
        }
        (request, Response::Inbox { page, .. }) => {
            let filter = if let Request::EarlierInbox { filter, .. } = request { Some(filter) } else { None };
            model.tables(at).inboxes.compare(model, query.account, (page, filter), (at, last))
        }
        (Request::Unread { query: asked, .. }, Response::Unread { page, .. }) => {
            unread::compare(model, query, asked, page)
        }
        (Request::Threads { before, .. }, Response::Threads { page, .. }) => {
            model.tables(at).thread_lists.compare(model, query.account, *before, page, at)
        }
        (_, Response::Alerts { alerts, .. }) => model.tables(at).alerts.compare(model, query.account, alerts),
        (_, Response::WithOwnMessages(response, _)) => compare(model, query, response, (at, last)),
        (_, Response::Rooms { rooms, .. }) => model.tables(at).markers.compare(model, query, rooms, at),
        (_, Response::Account { told: AccountResponse::Keys(keys), .. }) => model.tables(at).keys.compare(keys),
        (_, Response::Account { .. }) => Ok("logins acknowledged"),
        (Request::Open { .. }, _) => Ok("login keys presented"),
        _ => Err(format!("unexpected response {response:?}")),
    }
}

/// Describes events briefly, as their position, message number and text.
pub fn summary<'a>(events: impl IntoIterator<Item = &'a RoomEvent<'static>>) -> Vec<(u64, u64, &'a str)> {
    events.into_iter().map(|it| (it.position.0, it.subject().0, it.what.text().unwrap_or("-"))).collect()
}

fn require_equal(subject: &str, actual: &[RoomEvent<'static>], expected: &[RoomEvent<'static>]) -> Result<(), String> {
    ensure!(
        actual == expected,
        "{subject} differ from the model: surplus {:?}, missing {:?}",
        summary(actual.iter().filter(|event| !expected.contains(event))),
        summary(expected.iter().filter(|event| !actual.contains(event)))
    );
    Ok(())
}

fn selection(model: &Model, query: &MessageQuery, page: &MessagePage, at: Moment) -> Result<&'static str, String> {
    let (room, spans) = (model.room(query.room), &model.tables(at).spans);
    let (kind, numbers): (_, BTreeSet<_>) = match &query.selection {
        Selection::History(range) => return pages::compare((room, spans), range, page, at),
        Selection::Numbers(numbers) => ("messages read by number", numbers.iter().copied().collect()),
        Selection::Thread(parent) if room.has_expired_deletion(*parent, at) => {
            ("threads of deleted messages read", page.events.iter().map(RoomEvent::subject).collect())
        }
        Selection::Thread(parent) => {
            let mut versions = spans.versions(room, *parent, at);
            let ends = versions.last().copied().into_iter().chain([*parent]);
            versions.extend(spans.expired_roots(room, &versions, at));
            versions.push(*parent);
            ("threads read", ends.chain(room.replies(&versions, at)).collect())
        }
        _ => {
            let mut pinned = room.pinned(at, |index| model.moment(index).trimmed);
            let is_uncertain = |seq: &Seq| room.has_expired_link(*seq, at) || room.has_expired_unpin(*seq, at);
            pinned.retain(|seq| !is_uncertain(seq));
            pinned.extend(page.events.iter().map(RoomEvent::subject).filter(is_uncertain));
            ("pins read", pinned)
        }
    };
    let mut expected = Vec::new();
    for seq in numbers.into_iter().filter(|seq| room.is_visible(*seq, at) && page.more.is_none_or(|last| *seq <= last))
    {
        let (message, current) = (&room.messages[&seq].event, room.current(seq, at));
        expected.extend((current != message).then(|| without_text(message)));
        expected.push(current.clone());
    }
    require_equal(kind, &page.events, &expected).map(|()| kind)
}

fn search_hits(
    model: &Model,
    &Query { account, sent_at, .. }: &Query,
    (word, before): (&str, Option<Lamport>),
    hits: &Hits,
    (at, last): (Moment, Moment),
) -> Result<&'static str, String> {
    let actual: Vec<_> = hits.hits.iter().map(|hit| hit.item.clone()).collect();
    let ids = hits.more.unwrap_or_default()..before.unwrap_or(Lamport(u64::MAX));
    let mut expected = Vec::new();
    for room in model.rooms.iter().filter(|room| room.is_readable(Some(account))) {
        // No word of the workload, and none of their prefixes, occurs inside another word.
        let matching =
            room.retained(at).filter(|it| it.what.text().is_some_and(|it| it.contains(word.trim_end_matches('*'))));
        let current = matching.filter(|it| !room.is_deleted(it.subject(), at) && room.current(it.subject(), at) == *it);
        // Escalations and reminders are not searched, and a text that is edited during the search may be withheld.
        // An edit is not found once its message has expired.
        let is_due = |it: &RoomEvent<'static>| {
            let posted = room.messages[&it.subject()].index;
            (room.current(it.subject(), last) == it && posted > last.trimmed)
                || (posted > model.moment(sent_at).trimmed
                    && (actual.contains(it) || !tolerate(Tolerance::ChangingMessageOmitted)))
        };
        expected.extend(current.filter(|it| it.session.0 > 0 && ids.contains(&it.lamport) && is_due(it)).cloned());
    }
    expected.sort_by_key(|event| Reverse(event.lamport));
    require_equal("search hits", &actual, &expected).map(|()| "searches compared")
}

/// Checks the response that a subscriber receives when it expects the position `next`.
fn stream(room: &Room, next: Position, response: &Response, at: Moment) -> Result<&'static str, String> {
    match response {
        Response::Item(event) => {
            let logged = room.event(next).ok_or("a stream continues beyond the end of its room")?.clone();
            let is_deleted = room.is_deleted(logged.subject(), at);
            let expected = if is_deleted { logged.redacted() } else { logged };
            require_equal("streamed events", std::slice::from_ref(event), &[expected])?;
            Ok(if is_deleted { "deleted texts hidden" } else { "streamed events compared" })
        }
        Response::Gap { positions: (_, last), .. } => {
            ensure!(room.retained(at).all(|event| event.position > *last), "a stream skips retained events");
            Ok("gaps compared")
        }
        Response::End { .. } => {
            ensure!(room.retained(at).all(|event| event.position < next), "a stream ends early");
            Ok("streams compared")
        }
        _ => Err(format!("unexpected response {response:?}")),
    }
}
