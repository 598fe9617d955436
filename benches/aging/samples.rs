//! Sampled messages, with the answers that the generator's record predicts for them.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use syncnet::types::RoomId;
use syncnet::util::rng::Rng;

use crate::history::{History, Kind, Message};
use crate::texts;
use crate::timeline::Shown;

const SAMPLES: usize = 1_000;
/// The number of messages that a page has before its anchor, and after it.
pub const HALF_PAGE: u32 = 25;

#[derive(Serialize, Deserialize)]
pub struct Sample {
    pub category: String,
    pub is_early: bool,
    /// An account that may read the room, other than the author.
    pub reader: usize,
    pub room: RoomId,
    pub room_name: String,
    pub first_seq: u64,
    pub latest_seq: u64,
    /// `None` if it is deleted.
    pub message: Option<Shown>,
    /// The page around the first version.
    pub page: Vec<Shown>,
    /// The same with ten messages on each side, as `syncnet tail --around` prints it.
    pub short_page: Vec<Shown>,
    pub thread: Vec<Shown>,
    pub pins: Vec<Shown>,
    /// The texts that were edited out or deleted.
    pub removed_texts: Vec<String>,
    pub file_contents: Option<String>,
}

pub fn save(file: &str, samples: &[Sample]) {
    std::fs::write(file, serde_json::to_vec(samples).expect("JSON")).expect("write the samples");
}

pub fn load(file: &str) -> Vec<Sample> {
    serde_json::from_slice(&std::fs::read(file).expect("read the samples")).expect("valid samples")
}

/// Takes messages from each category in turn. Every other round takes them from the category's earliest fiftieth.
pub fn select(history: &History) -> Vec<Sample> {
    let mut replies = BTreeMap::<usize, Vec<usize>>::new();
    let mut categories = BTreeMap::<&str, Vec<usize>>::new();
    // Newest first, so that replies precede their parent.
    for (id, message) in history.messages.iter().enumerate().rev() {
        if let Kind::ReplyTo(parent) = message.kind {
            replies.entry(parent as usize).or_default().push(id);
        }
        let is_pinned = history.room_of(id).pins.contains(&id);
        categories.entry(category(message, is_pinned, replies.contains_key(&id))).or_default().push(id);
    }
    let (mut rng, mut samples) = (Rng::new(2), Vec::new());
    for is_early in [true, false].into_iter().cycle().take(SAMPLES) {
        for (category, ids) in categories.iter_mut().filter(|(_, ids)| !ids.is_empty()).take(SAMPLES - samples.len()) {
            let choices = if is_early { ids.len().div_ceil(50) } else { ids.len() };
            let id = ids.remove(ids.len() - 1 - rng.below(choices as u64) as usize);
            samples.push(sample(history, id, replies.get(&id).map_or(&[], Vec::as_slice), category, is_early));
        }
    }
    samples
}

fn category(message: &Message, is_pinned: bool, has_replies: bool) -> &'static str {
    match message {
        Message { is_deleted: true, revision: 1.., .. } => "changed and deleted",
        Message { is_deleted_late: true, .. } => "deleted late",
        Message { is_deleted: true, .. } => "deleted",
        Message { revision: 1.., .. } if is_pinned => "changed and pinned",
        Message { revision: 1.., kind: Kind::Keyed, .. } => "replaced",
        Message { revision: 1.., .. } => "edited",
        Message { kind: Kind::File, .. } => "file",
        _ if has_replies => "with replies",
        _ => "plain",
    }
}

fn sample(history: &History, id: usize, replies: &[usize], category: &str, is_early: bool) -> Sample {
    let (message, room) = (&history.messages[id], history.room_of(id));
    let page = |before: u32, after: u32| {
        let numbers = message.first_seq.saturating_sub(before)..message.first_seq + after;
        show(history, numbers.filter_map(|seq| Some((*room.by_seq.get(seq as usize)?)? as usize)))
    };
    let removed = match message.kind {
        _ if message.is_deleted => message.revision + 1,
        // Replacing a message does not remove its earlier versions.
        Kind::Keyed => 0,
        _ => message.revision,
    };
    Sample {
        category: category.into(),
        is_early,
        reader: *room.members.iter().rfind(|&&member| member != usize::from(message.author)).expect("two members"),
        room: room.id,
        room_name: room.name.clone(),
        first_seq: message.first_seq.into(),
        latest_seq: message.latest_seq.into(),
        message: show(history, [id]).pop(),
        page: page(HALF_PAGE, HALF_PAGE),
        short_page: page(10, 11),
        thread: show(history, replies.iter().copied().chain([id])),
        pins: show(history, room.pins.iter().copied()),
        removed_texts: (0..removed).map(|revision| texts::text(id, revision)).collect(),
        file_contents: (message.kind == Kind::File && !message.is_deleted).then(|| texts::file_contents(id)),
    }
}

/// Returns the current state of the messages that are not deleted, ordered by number.
fn show(history: &History, ids: impl IntoIterator<Item = usize>) -> Vec<Shown> {
    let messages = ids.into_iter().map(|id| (id, &history.messages[id])).filter(|(_, message)| !message.is_deleted);
    let shown = messages.map(|(id, message)| Shown {
        seq: message.latest_seq.into(),
        user: texts::user(message.author.into()),
        text: texts::text(id, message.revision),
        file: (message.kind == Kind::File).then(|| texts::file_name(id)),
        has_reaction: message.has_reaction,
        is_pinned: history.room_of(id).pins.contains(&id),
    });
    BTreeSet::from_iter(shown).into_iter().collect()
}
