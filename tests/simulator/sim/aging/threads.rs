//! The model of threads: which one a reply belongs to, and who follows it.

use std::collections::BTreeMap;

use syncnet::types::{LogIndex, RoomId, Seq};

use super::principals::{ACCOUNTS, Kind, Principal};
use super::room::{Message, Moment, Room};
use super::tables::Step;
use crate::sim::coverage::Coverage;
use crate::sim::tolerances::{Tolerance, tolerate};

#[derive(Clone, Copy)]
pub struct Thread<'a> {
    pub room: &'a Room,
    /// The thread's first message.
    pub root: Seq,
}

#[derive(Clone, Default)]
pub struct Threads {
    /// When an account chose to follow a thread (true) or not.
    choices: BTreeMap<(RoomId, Seq, bool, usize), LogIndex>,
}

fn writer(principal: &Principal) -> Option<usize> {
    principal.account.filter(|_| principal.kind != Kind::Bot)
}

/// Returns the first message of a message's thread, if no message has expired or was deleted.
fn root_of(room: &Room, seq: Seq, at: Moment) -> Seq {
    let first = room.timeline(at).versions(seq)[0];
    room.messages[&seq].thread.or(room.messages[&first].thread).map_or(first, |(root, _)| root)
}

/// Returns the versions of a message and of the first messages of their threads.
pub fn connected(room: &Room, parent: Seq, at: Moment) -> Vec<Seq> {
    let (mut connected, mut pending) = (Vec::new(), vec![parent]);
    while let Some(seq) = pending.pop() {
        for version in room.all_versions(seq, at).into_iter().filter(|it| !connected.contains(it)).collect::<Vec<_>>() {
            connected.push(version);
            pending.extend(room.messages[&version].thread.map(|(root, _)| root));
        }
    }
    connected
}

/// Checks the thread that a server has chosen for a reply. Expired and deleted versions allow any that is connected.
pub fn check_root(room: &Room, parent: Seq, root: Seq, at: Moment) -> Result<&'static str, String> {
    let connected = connected(room, parent, at);
    let is_exact = connected.iter().all(|seq| room.is_visible(*seq, at));
    let is_right = if is_exact {
        root == root_of(room, parent, at)
    } else {
        connected.contains(&root) && (connected.iter().min() == Some(&root) || tolerate(Tolerance::ThreadAtAnyVersion))
    };
    ensure!(is_right, "a reply to {parent} is in the wrong thread {root}");
    Ok(if room.messages[&parent].thread.is_some() { "replies to replies" } else { "replies to first messages" })
}

/// The account behind a message that is in a thread, or is related to it.
struct Writer {
    account: usize,
    is_member: bool,
    /// Whether the servers must know that it has written in the thread.
    is_certain: bool,
}

fn writers(room: &Room, root: Seq, now: Moment) -> impl Iterator<Item = Writer> {
    let versions = room.all_versions(root, now);
    let is_related = move |it: &&Message| {
        let named = [Some(it.event.seq), it.event.reply_to(), it.thread.map(|(root, _)| root)];
        named.into_iter().flatten().any(|seq| versions.contains(&seq))
    };
    room.messages.values().filter(is_related).filter_map(move |it| {
        let account = it.author.and_then(writer)?;
        let is_member = it.event.seq == root || it.thread.is_some_and(|(other, _)| other == root);
        Some(Writer {
            account,
            is_member,
            is_certain: is_member && now.has(it.index) && it.event.user == ACCOUNTS[account],
        })
    })
}

impl Threads {
    /// Returns whether an account follows a thread. `is_known` decides about a writer whom the servers may have forgotten.
    pub fn follows(&self, account: usize, Thread { room, root }: Thread<'_>, now: Moment, is_known: bool) -> bool {
        let has_written = || {
            let is_latest = |it: &&Message| it.index == now.index && it.thread.is_some_and(|(other, _)| other == root);
            room.messages
                .values()
                .next_back()
                .filter(is_latest)
                .is_some_and(|it| it.author.and_then(writer) == Some(account))
                || writers(room, root, now).any(|it| it.account == account && (it.is_certain || is_known))
        };
        self.choices.contains_key(&(room.id, root, true, account))
            || (!self.has_chosen((room.id, root), account) && has_written())
    }

    pub fn has_chosen(&self, (room, root): (RoomId, Seq), account: usize) -> bool {
        [false, true].iter().any(|is_on| self.choices.contains_key(&(room, root, *is_on, account)))
    }

    /// A full table loses the oldest choice of the account with the most. A tie goes to the newest account.
    pub fn choose(
        &mut self,
        choice @ (room, root, is_on, account): (RoomId, Seq, bool, usize),
        at: LogIndex,
        max: usize,
    ) {
        self.choices.remove(&(room, root, !is_on, account));
        self.choices.insert(choice, at);
        let of = |account| self.choices.iter().filter(move |(key, _)| key.3 == account);
        let heaviest = (0..ACCOUNTS.len()).max_by_key(|account| of(*account).count()).expect("an account");
        if let Some((&oldest, _)) = of(heaviest).min_by_key(|(_, at)| **at).filter(|_| self.choices.len() > max) {
            self.choices.remove(&oldest);
        }
    }

    /// Applies a message, and returns the accounts that follow its thread. Servers may have forgotten the writers of
    /// expired messages, and those who wrote under another name. `notified` decides about them.
    pub fn apply(&mut self, step: &Step<'_>, notified: &[usize], counts: &mut Coverage) -> Vec<usize> {
        let Step { room, event, sender, now, .. } = *step;
        let Some((root, _)) = room.messages.get(&event.seq).and_then(|it| it.thread) else { return Vec::new() };
        if let Some(account) = writer(sender) {
            self.choices.remove(&(room.id, root, false, account));
        }
        let mut followers = Vec::new();
        for Writer { account, is_member, is_certain } in writers(room, root, now) {
            if is_certain || notified.contains(&account) {
                followers.retain(|other| *other != account);
                followers.push(account);
            } else if is_member && Some(account) != writer(sender) && !self.has_chosen((room.id, root), account) {
                tolerate(Tolerance::LostFollower);
            }
        }
        let has_chosen = |account, is_on| self.choices.contains_key(&(room.id, root, is_on, account));
        counts.add(
            "replies not notified by choice",
            followers.iter().filter(|it| has_chosen(**it, false)).count() as u64,
        );
        followers.retain(|account| !has_chosen(*account, false) && !has_chosen(*account, true));
        followers.extend((0..ACCOUNTS.len()).filter(|account| has_chosen(*account, true)));
        followers.retain(|account| Some(*account) != writer(sender) && room.is_readable(Some(*account)));
        counts.add("thread followers notified", followers.len() as u64);
        followers
    }
}
