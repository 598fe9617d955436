//! The model of which versions of a message share its thread, whichever of them have expired.

use std::collections::BTreeMap;

use super::alerts::Alerts;
use syncnet::chat::State;
use syncnet::internals::thread_span;
use syncnet::types::{LogIndex, RoomId, Seq};

use super::room::{Moment, Room};
use super::tables::Step;
use super::timeline::{alert_priority, is_resolution};
use crate::sim::tolerances::{Tolerance, tolerate};

#[derive(Clone, Copy, Debug, PartialEq)]
struct Span {
    latest: Seq,
    is_alert: bool,
    is_open: bool,
    /// The last trim that only the open alert has let it survive.
    renewed: LogIndex,
}

impl Span {
    fn exists(&self, room: &Room, at: Moment) -> bool {
        at.has(self.renewed.max(room.messages[&self.latest].index))
    }
}

/// By the root of each thread that was answered or followed at feature level 9.
#[derive(Clone, Default)]
pub struct Spans(BTreeMap<(RoomId, Seq), Span>);

fn replicated(replica: &State, room: &Room, root: Seq) -> Option<Span> {
    thread_span(replica, (room.id, root)).map(|(latest, is_alert, is_open)| Span {
        latest,
        is_alert,
        is_open,
        renewed: LogIndex(0),
    })
}

impl Spans {
    /// Returns the expired roots whose threads continue in the message that has these versions.
    pub fn expired_roots(&self, room: &Room, versions: &[Seq], at: Moment) -> Vec<Seq> {
        // Once the event that has ended a message expires, later versions join that message. It keeps an open thread.
        let continues =
            |span: &Span| versions.last() == Some(&span.latest) || (span.is_open && versions.contains(&span.latest));
        let spans = self.0.iter().filter(|((id, _), span)| *id == room.id && continues(span));
        spans.map(|((_, root), _)| *root).filter(|root| !at.has(room.messages[root].index)).collect()
    }

    /// Returns the remaining versions of the message whose thread `parent` names.
    pub fn versions(&self, room: &Room, parent: Seq, at: Moment) -> Vec<Seq> {
        let timeline = room.timeline(at);
        let continued = self.0.get(&(room.id, parent)).map(|span| timeline.versions(span.latest));
        let continued = continued.filter(|it| self.expired_roots(room, it, at).contains(&parent));
        continued.unwrap_or_else(|| timeline.versions(parent))
    }

    /// Applies a reply or a choice to follow, whose server has seen the room as of `read`. If the message has changed or
    /// lost a version since then, the replica decides how far the thread reaches.
    pub fn start(
        &mut self,
        room: &Room,
        root: Seq,
        (read, now): (Moment, Moment),
        replica: &State,
    ) -> Result<&'static str, String> {
        if self.0.get(&(room.id, root)).is_some_and(|span| span.exists(room, now)) {
            return Ok(if now.has(room.messages[&root].index) {
                "threads continued"
            } else {
                "threads continued without their root"
            });
        }
        let all = room.all_versions(root, now);
        let is_stable = |index: LogIndex| read.has(index) == now.has(index);
        let is_exact = room.is_visible(root, now)
            && all.iter().map(|seq| &room.messages[seq]).all(|it| !it.is_legacy && is_stable(it.index));
        let mut span = replicated(replica, room, root);
        if is_exact {
            let timeline = room.timeline(now);
            let shown = timeline.get(root).ok_or("a visible message is not shown")?;
            let earlier = self.expired_roots(room, &[shown.latest], now);
            ensure!(earlier.is_empty(), "message {root} has a second thread beside {earlier:?}");
            span = Some(Span {
                latest: shown.latest,
                is_alert: shown.is_alert || shown.is_resolution,
                is_open: all.last() == Some(&shown.latest),
                renewed: LogIndex(0),
            });
        } else if all.len() > 1 {
            tolerate(Tolerance::ThreadAtAnyVersion);
        }
        let is_own = |span: Span| room.all_versions(span.latest, now).contains(&root);
        ensure!(span.is_none_or(is_own), "the thread of {root} reaches another message: {span:?}");
        self.0.extend(span.map(|span| ((room.id, root), span)));
        Ok(if is_exact { "threads started" } else { "threads started on a changing message" })
    }

    /// Applies a trim, and returns how many threads it has spared.
    pub fn trim(
        &mut self,
        rooms: &[Room],
        (before, trimmed): (Moment, LogIndex),
        alerts: &Alerts,
        replica: &State,
    ) -> Result<u64, String> {
        let mut count = 0;
        for (&(id, root), span) in &mut self.0 {
            let room = rooms.iter().find(|room| room.id == id).expect("a room");
            let is_kept = match room.messages[&span.latest].is_legacy {
                true => replicated(replica, room, root).is_some(),
                false => alerts.has_latest(id, span.latest),
            };
            if is_kept && span.exists(room, before) && !span.exists(room, Moment { trimmed, ..before }) {
                ensure!(replicated(replica, room, root).is_some(), "the thread of the open alert {root} has ended");
                (span.renewed, count) = (before.index, count + 1);
            }
        }
        Ok(count)
    }

    /// Applies a message, given the alerts before and after it.
    pub fn post(
        &mut self,
        &Step { room, event, now, .. }: &Step<'_>,
        (before, after): (&Alerts, &Alerts),
        replica: &State,
    ) {
        let resolves = is_resolution(event) || room.messages[&event.seq].resolves;
        let (versions, fires) = (room.all_versions(event.seq, now), alert_priority(event).is_some());
        let own = self.0.iter_mut().filter(|((id, _), span)| *id == room.id && versions.contains(&span.latest));
        for ((_, root), span) in own {
            let is_held = before.has_latest(room.id, span.latest) && span.exists(room, now);
            span.is_open &= (is_held || room.is_visible(span.latest, now))
                && (after.is_updated_by(event) || !(fires && span.is_alert));
            if room.has_expired_link(event.seq, now) {
                *span = Span { renewed: span.renewed, ..replicated(replica, room, *root).unwrap_or(*span) };
            } else if span.is_open {
                (span.latest, span.is_alert) = (event.seq, span.is_alert || fires || resolves);
            }
        }
    }
}
