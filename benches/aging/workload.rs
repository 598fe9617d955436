//! Chooses each account's next operations, and records them in the history.

use syncnet::model::{Amendment, Notice, Operation};
use syncnet::types::Seq;
use syncnet::util::rng::Rng;

use crate::history::{History, Kind, Message};
use crate::texts;

const BATCH: usize = 32;
/// The number of an account's or a room's first and last messages that count as early and as recent.
const EARLY: usize = 200;
const RECENT: usize = 64;
const PINS_PER_ROOM: usize = 20;

#[derive(Clone, Copy, PartialEq)]
enum Action {
    Upload,
    DeleteEarly,
    Pin,
    Replace,
    Delete,
    Edit,
    Reply,
    PostKeyed,
    React,
    Post,
}

/// The operations of a full run: 10 million messages, 500,000 edits and 300,000 deletions.
const MIX: [(Action, &str, usize); 10] = [
    (Action::Upload, "files", 200_000),
    (Action::DeleteEarly, "deletions of early messages", 5_000),
    (Action::Pin, "pins", 20_000),
    (Action::Replace, "replacements", 100_000),
    (Action::Delete, "deletions of recent messages", 295_000),
    (Action::Edit, "edits", 500_000),
    (Action::Reply, "replies", 500_000),
    (Action::PostKeyed, "keyed messages", 300_000),
    (Action::React, "reactions", 500_000),
    (Action::Post, "plain messages", 8_900_000),
];

/// An operation, and the message that it has locked.
type Step = (usize, Operation<'static>);

pub struct Workload {
    pub history: History,
    rng: Rng,
    /// The rooms and the messages of each account.
    rooms: Vec<Vec<usize>>,
    own: Vec<Vec<u32>>,
    /// For each row of `MIX`.
    totals: [usize; MIX.len()],
    counts: [usize; MIX.len()],
}

impl Workload {
    pub fn new(history: History, accounts: usize, divisor: usize) -> Workload {
        let mut rooms = vec![Vec::new(); accounts];
        for (n, room) in history.rooms.iter().enumerate() {
            room.members.iter().for_each(|&member| rooms[member].push(n));
        }
        let (own, totals) = (vec![Vec::new(); accounts], MIX.map(|(_, _, total)| total / divisor));
        Workload { history, rng: Rng::new(1), rooms, own, totals, counts: [0; MIX.len()] }
    }

    /// Returns the share of the plain messages that have been sent. The other operations keep pace with them.
    pub fn progress(&self) -> f64 {
        self.counts[MIX.len() - 1] as f64 / self.totals[MIX.len() - 1] as f64
    }

    pub fn is_complete(&self) -> bool {
        self.counts == self.totals
    }

    pub fn summary(&self) -> String {
        Vec::from_iter(MIX.iter().zip(self.counts).map(|((_, name, _), count)| format!("{count} {name}"))).join(", ")
    }

    /// Returns an account's next operations. Only the first can be the reservation of a file.
    pub fn batch(&mut self, account: usize) -> Vec<Step> {
        (0..BATCH).filter_map(|n| self.next_step(account, n == 0)).collect()
    }

    fn next_step(&mut self, account: usize, is_first: bool) -> Option<Step> {
        let progress = self.progress();
        for (row, &(action, ..)) in MIX.iter().enumerate() {
            let due = match action {
                Action::Upload if !is_first => continue,
                Action::DeleteEarly => 2.0 * progress - 1.0,
                Action::Post => 1.0,
                _ => progress,
            };
            if (self.counts[row] as f64) < due * self.totals[row] as f64
                && let Some(step) = self.attempt(account, action)
            {
                self.counts[row] += 1;
                self.history.messages[step.0].is_locked = true;
                return Some(step);
            }
        }
        None
    }

    /// Returns `None` if the randomly chosen room or message does not suit the action.
    fn attempt(&mut self, account: usize, action: Action) -> Option<Step> {
        let (room, kind) = match action {
            Action::Post => (self.pick_room(account)?, Kind::Plain),
            Action::PostKeyed => (self.pick_room(account)?, Kind::Keyed),
            Action::Upload => (self.pick_room(account)?, Kind::File),
            Action::Reply => {
                let id = self.pick_message(account, action)?;
                let Message { room, kind, .. } = self.history.messages[id];
                (usize::from(room), if let Kind::ReplyTo(_) = kind { kind } else { Kind::ReplyTo(id as u32) })
            }
            _ => {
                let id = self.pick_message(account, action)?;
                return Some((id, self.change(id, action)?));
            }
        };
        let id = self.history.messages.len();
        self.history.messages.push(Message { room: room as u16, author: account as u16, kind, ..Message::default() });
        self.own[account].push(id as u32);
        Some((id, self.post(id)))
    }

    /// Room 0, which has all accounts, gets the first message and a fifth of the others.
    fn pick_room(&mut self, account: usize) -> Option<usize> {
        let is_general = self.history.messages.is_empty() || self.rng.chance(20);
        let room = if is_general { 0 } else { *self.rng.pick(&self.rooms[account])? };
        (!self.history.rooms[room].is_archived).then_some(room)
    }

    fn pick_message(&mut self, account: usize, action: Action) -> Option<usize> {
        let is_early = match action {
            Action::DeleteEarly => true,
            Action::Edit | Action::Delete => false,
            _ => self.rng.chance(2),
        };
        let range = |len: usize| if is_early { 0..len.min(EARLY) } else { len.saturating_sub(RECENT)..len };
        let id = if matches!(action, Action::Reply | Action::React | Action::Pin) {
            let room = self.pick_room(account)?;
            let by_seq = &self.history.rooms[room].by_seq;
            (*self.rng.pick(&by_seq[range(by_seq.len())])?)?
        } else {
            *self.rng.pick(&self.own[account][range(self.own[account].len())])?
        } as usize;
        let message = &self.history.messages[id];
        let is_writable = action == Action::DeleteEarly || !self.history.room_of(id).is_archived;
        // The first message has the rare word.
        (id > 0 && is_writable && !message.is_locked && !message.is_deleted).then_some(id)
    }

    fn post(&self, id: usize) -> Operation<'static> {
        let (room, message) = (self.history.room_of(id).id, &self.history.messages[id]);
        let text = texts::text(id, message.revision).into();
        let notice = match message.kind {
            Kind::Plain => return Operation::Post { room, text, dedup: None },
            Kind::File => {
                return Operation::ReserveFile { room, size: Some(texts::file_contents(id).len() as u64), dedup: None };
            }
            Kind::Keyed => Notice { text, key: format!("job-{id}").into(), ..Notice::default() },
            Kind::ReplyTo(parent) => {
                let parent = Seq(self.history.messages[parent as usize].latest_seq.into());
                Notice { text, ..Notice::default() }.replying_to(Some(parent))
            }
        };
        Operation::Notify { room, notice: notice.into(), dedup: None }
    }

    fn change(&mut self, id: usize, action: Action) -> Option<Operation<'static>> {
        let message = &mut self.history.messages[id];
        let room = &mut self.history.rooms[usize::from(message.room)];
        let amendment = match (action, message.kind) {
            (Action::Replace, Kind::Keyed) => {
                message.revision += 1;
                return Some(self.post(id));
            }
            (Action::Edit, Kind::Plain | Kind::ReplyTo(_)) => {
                message.revision += 1;
                Amendment::Text(texts::text(id, message.revision).into())
            }
            (Action::Delete | Action::DeleteEarly, _) => {
                (message.is_deleted, message.is_deleted_late) = (true, action == Action::DeleteEarly);
                Amendment::Deleted
            }
            (Action::React, _) if !message.has_reaction => {
                message.has_reaction = true;
                Amendment::Reaction("+1".into(), true)
            }
            (Action::Pin, _) if room.pins.len() < PINS_PER_ROOM && !room.pins.contains(&id) => {
                room.pins.push(id);
                Amendment::Pinned(true)
            }
            _ => return None,
        };
        Some(Operation::Amend { room: room.id, seq: Seq(message.latest_seq.into()), amendment })
    }
}
