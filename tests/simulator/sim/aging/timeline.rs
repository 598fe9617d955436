//! What a client shows after it has applied a sequence of room events. The rules are those of
//! `tests/cases/timeline.json`.

use std::collections::{BTreeMap, BTreeSet};

use syncnet::model::{Amendment, EventKind, RoomEvent};
use syncnet::types::Seq;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Stage {
    #[default]
    Ordinary,
    Firing,
    Done,
    Resolved,
}

/// A message with all its versions and amendments. An alert that fires again after it was closed is a new one.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Shown<'a> {
    pub latest: Seq,
    pub text: &'a str,
    pub editor: Option<&'a str>,
    /// Each reaction with its user.
    pub reactions: BTreeSet<(&'a str, &'a str)>,
    pub is_pinned: bool,
    pub has_reminder: bool,
    pub is_alert: bool,
    pub stage: Stage,
    pub assignee: Option<&'a str>,
    pub is_deleted: bool,
    /// Whether the latest version is tagged or recorded as a resolution.
    pub is_resolution: bool,
}

#[derive(Default)]
pub struct Timeline<'a> {
    shown: Vec<Shown<'a>>,
    /// The index in `shown` of each version.
    by_seq: BTreeMap<Seq, usize>,
    /// The same, by user name and replacement key or id.
    by_key: BTreeMap<(&'a str, String), usize>,
}

pub fn key_of<'a>(event: &'a RoomEvent<'_>) -> &'a str {
    if let EventKind::Notice(notice) = &event.what { &notice.key } else { "" }
}

/// Returns the priority of a message that is a firing alert.
pub fn alert_priority(event: &RoomEvent<'_>) -> Option<u8> {
    if let EventKind::Notice(notice) = &event.what { Some(notice.priority).filter(|it| *it > 3) } else { None }
}

pub fn is_resolution(event: &RoomEvent<'_>) -> bool {
    matches!(&event.what, EventKind::Notice(notice) if notice.tags == "resolved")
}

pub fn amendment_of<'a>(event: &'a RoomEvent<'_>) -> Option<&'a Amendment<'a>> {
    if let EventKind::Amended(_, amendment) = &event.what { Some(amendment) } else { None }
}

impl<'a> Timeline<'a> {
    /// A client receives a hidden message without its priority.
    pub fn of<I: Ord>(
        events: impl IntoIterator<Item = &'a RoomEvent<'static>>,
        identity: impl Fn(&RoomEvent<'_>) -> Option<I>,
        resolves: impl Fn(&RoomEvent<'_>) -> bool,
        is_hidden: impl Fn(Seq) -> bool,
    ) -> Timeline<'a> {
        let mut timeline = Timeline::default();
        let mut by_identity: BTreeMap<I, Vec<usize>> = BTreeMap::new();
        for event in events {
            let mut unknown = Vec::new();
            let occurrences = identity(event).map_or(&mut unknown, |it| by_identity.entry(it).or_default());
            if amendment_of(event) == Some(&Amendment::Deleted) {
                occurrences.drain(..).for_each(|at| timeline.shown[at].is_deleted = true);
            }
            if event.what.is_message() {
                timeline.post(
                    event,
                    occurrences.last().copied(),
                    alert_priority(event).is_some() && !is_hidden(event.seq),
                );
                let at = timeline.by_seq[&event.seq];
                timeline.shown[at].is_resolution = is_resolution(event) || resolves(event);
                occurrences.push(at);
            } else if let Some((amendment, at)) = amendment_of(event).zip(timeline.by_seq.get(&event.subject())) {
                timeline.shown[*at].amend(&event.user, amendment);
            }
        }
        timeline
    }

    pub fn get(&self, version: Seq) -> Option<&Shown<'a>> {
        self.by_seq.get(&version).map(|at| &self.shown[*at])
    }

    /// Returns the versions that are shown as one message with `version`, oldest first.
    pub fn versions(&self, version: Seq) -> Vec<Seq> {
        let own = self.by_seq.get(&version);
        self.by_seq.iter().filter(|(_, at)| Some(*at) == own).map(|(seq, _)| *seq).collect()
    }

    fn post(&mut self, event: &'a RoomEvent<'static>, latest: Option<usize>, fires: bool) {
        let key = key_of(event).to_string();
        let has_ended = |it: &Shown<'_>| {
            it.is_deleted || (fires && (it.is_resolution || matches!(it.stage, Stage::Done | Stage::Resolved)))
        };
        let earlier =
            latest.or(self.by_key.get(&(&*event.user, key.clone())).copied()).filter(|at| !has_ended(&self.shown[*at]));
        let at = earlier.unwrap_or(self.shown.len());
        self.shown.extend(earlier.is_none().then(Shown::default));
        let shown = &mut self.shown[at];
        (shown.latest, shown.text, shown.editor) = (event.seq, event.what.text().unwrap_or_default(), None);
        if fires {
            (shown.is_alert, shown.stage) = (true, Stage::Firing);
        } else if shown.is_alert {
            shown.stage = Stage::Resolved;
        }
        self.by_seq.insert(event.seq, at);
        self.by_key
            .extend([key, event.id()].into_iter().filter(|it| !it.is_empty()).map(|it| ((&*event.user, it), at)));
    }
}

impl<'a> Shown<'a> {
    fn amend(&mut self, user: &'a str, amendment: &'a Amendment<'a>) {
        let is_closed = self.is_alert && self.stage != Stage::Firing;
        let open = if self.is_alert { Stage::Firing } else { Stage::Ordinary };
        self.has_reminder &= !matches!(amendment, Amendment::Taken | Amendment::Settled);
        match amendment {
            Amendment::Text(text) => (self.text, self.editor) = (text, Some(user)),
            Amendment::Deleted => self.is_deleted = true,
            Amendment::Reaction(reaction, true) => self.reactions.extend([(&**reaction, user)]),
            Amendment::Reaction(reaction, false) => self.reactions.retain(|it| *it != (&**reaction, user)),
            Amendment::Pinned(is_on) => self.is_pinned = *is_on,
            Amendment::Reminder { .. } => self.has_reminder = true,
            Amendment::Taken | Amendment::Released | Amendment::Settled if is_closed => {}
            Amendment::Taken => (self.stage, self.assignee) = (open, Some(user)),
            Amendment::Released | Amendment::Reopened => (self.stage, self.assignee) = (open, None),
            Amendment::Settled => (self.stage, self.assignee) = (Stage::Done, Some(user)),
        }
    }
}
