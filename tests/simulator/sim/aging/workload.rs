//! Generates random operations and queries. Half of them concern recent messages, and the others messages of any age.

use syncnet::internals::{HistoryAnchor, HistoryRange, InboxFilter, PersonalChange, UnreadQuery, thread_only};
use syncnet::model::{
    Amendment, InboxReason, MessageQuery, Notice, Operation, Request, RoomChange, RoomRole, Search, Selection, StartAt,
    StopAt,
};
use syncnet::types::{Lamport, LogIndex, Position, RoomId, Seq};
use syncnet::util::rng::Rng;

use super::model::Model;
use super::principals::{ACCOUNTS, Kind, Principal, SHARED_NAME};
use super::room::{Message, Room};

/// The first room escalates. The second is archived at times, and mutes a user. The others only get a few messages.
const ROOMS: [&str; 6] = ["ops", "builds", "one", "two", "three", "four"];
const WORDS: [&str; 8] = ["amber", "black", "coral", "green", "ivory", "lilac", "olive", "white"];
const KEYS: [&str; 4] = ["disk", "deploy", "load", "oncall"];
/// The account that the escalation names.
pub const ON_CALL: usize = 1;

fn pick<T: Clone>(rng: &mut Rng, pool: &[T]) -> T {
    rng.pick(pool).expect("a non-empty pool").clone()
}

pub fn room_creations() -> impl Iterator<Item = Operation<'static>> {
    let public = ROOMS.into_iter().map(|name| Operation::Create { room: name.into(), or_find: false });
    public.chain([Operation::Gather { name: None, people: vec![ACCOUNTS[1].into()] }])
}

pub fn escalation(model: &Model) -> Operation<'static> {
    Operation::SetEscalation { room: model.rooms[0].id, after_ms: 1_000, users: vec![ACCOUNTS[ON_CALL].into()] }
}

fn room<'a>(model: &'a Model, account: Option<usize>, rng: &mut Rng) -> &'a Room {
    let any = rng.below(ROOMS.len() as u64) as usize;
    let room = &model.rooms[pick(rng, &[0, 0, 0, 0, 1, 1, ROOMS.len(), any])];
    if room.is_readable(account) { room } else { &model.rooms[0] }
}

fn message<'a>(model: &Model, room: &'a Room, rng: &mut Rng, fits: impl Fn(&Message) -> bool) -> Option<&'a Message> {
    let (now, count) = (model.now(), if rng.chance(50) { 3 } else { usize::MAX });
    // A client may still show a message that has expired.
    let is_stale = now.trimmed.0 > 0 && rng.chance(15);
    let is_shown = |it: &Message| if is_stale { !now.has(it.index) && !it.is_legacy } else { now.has(it.index) };
    let visible = room.messages.values().rev().filter(|it| is_shown(it) && it.deleted_at.is_none() && fits(it));
    rng.pick(&visible.take(count).collect::<Vec<_>>()).copied()
}

pub fn operation(model: &mut Model, principal: &Principal, rng: &mut Rng) -> Operation<'static> {
    if principal.name == SHARED_NAME && rng.chance(15) {
        return Operation::Close;
    }
    if principal.account == Some(0) && rng.chance(10) {
        let (room, is_on) = (model.rooms[1].id, rng.chance(35));
        return match rng.chance(50) {
            true => Operation::Change { room, change: RoomChange::Archived(is_on) },
            false => Operation::Place { room, person: ACCOUNTS[2].into(), standing: is_on.then_some(RoomRole::Muted) },
        };
    }
    if principal.kind == Kind::Login
        && rng.chance(11)
        && let Some(change) = personal_change(model, principal, rng)
    {
        return Operation::Personal { change: change.into() };
    }
    let mention = if rng.chance(15) { pick(rng, &[" @ann", " @bob", " @eve", " @all"]) } else { "" };
    let text = format!("{} {}{mention}", pick(rng, &WORDS), model.sent_keys.len());
    let operation = message_operation(model, principal, text.clone(), rng);
    let key = if let Operation::Notify { notice, .. } = &operation { &*notice.key } else { "" };
    model.sent_keys.insert(text, key.to_string());
    operation
}

fn personal_change(model: &Model, principal: &Principal, rng: &mut Rng) -> Option<PersonalChange> {
    let (tables, account) = (model.tables(model.now()), principal.account?);
    let mut unread = Vec::from_iter(tables.replies.unread(account));
    unread.extend(
        model
            .rooms
            .iter()
            .flat_map(|it| tables.unread.replies_of((it.id, account)).into_keys().map(|seq| (it.id, seq))),
    );
    if let Some(&(room, seq)) = rng.pick(&unread).filter(|_| rng.chance(30)) {
        return Some(PersonalChange::ReadReplies { room, replies: vec![seq] });
    }
    let room = room(model, principal.account, rng);
    if rng.chance(30) {
        let mut seen = || message(model, room, rng, |_| true).map(|it| it.event.seq);
        let mut replies = vec![seen()?, seen()?];
        // Users open the threads that their inbox leads to.
        let shared = tables.inboxes.items.iter().rfind(|it| {
            (it.room, it.account, it.reason) == (room.id, None, InboxReason::Mention)
                && room.messages[&it.seq].event.lamport != it.id
        });
        replies.extend(shared.map(|it| it.seq));
        return Some(PersonalChange::ReadReplies { room: room.id, replies });
    }
    let reply = message(model, room, rng, |it| it.thread.is_some())?;
    // From feature level 9 on, any message names its thread, even if that has no replies yet.
    let is_any = !reply.is_legacy && model.now().trimmed.0 > 0 && rng.chance(50);
    let thread = if is_any { message(model, room, rng, |_| true)?.event.seq } else { reply.thread?.0 };
    Some(match rng.chance(70) {
        true => PersonalChange::Follow { room: room.id, thread, is_on: rng.chance(40) },
        false if !reply.is_legacy && reply.thread?.1 && reply.event.seq.0.is_multiple_of(2) => {
            let replies = vec![reply.event.seq, message(model, room, rng, |it| it.thread.is_none())?.event.seq];
            PersonalChange::UnreadReplies { room: room.id, thread: reply.thread?.0, replies }
        }
        false => PersonalChange::MarkUnread { room: room.id, seq: message(model, room, rng, |_| true)?.event.seq },
    })
}

fn message_operation(model: &Model, principal: &Principal, text: String, rng: &mut Rng) -> Operation<'static> {
    let room = room(model, principal.account, rng);
    let roll = rng.below(match principal.kind {
        Kind::Bot | Kind::Guest => 40,
        Kind::Login | Kind::Token(_) => 100,
    });
    let is_any = rng.chance(if principal.account == Some(0) { 50 } else { 10 });
    let target = message(model, room, rng, |it| match roll {
        // Taking a reminder's post affects an alert only while the reminder is set, which the model does not follow.
        58..68 => it.quotes.is_none() || it.event.what.text().is_some_and(|text| text.starts_with('@')),
        33..37 if room.messages.values().any(|it| it.thread.is_some()) => it.thread.is_some(),
        _ if is_any => true,
        ..33 => it.event.user.starts_with(principal.name),
        72.. => it.author.is_some_and(|author| principal.controls(author)),
        _ => true,
    });
    let Some(Message { event: target, .. }) = target.filter(|_| roll >= 8) else {
        return Operation::Post { room: room.id, text: text.into(), dedup: None };
    };
    let notice = Notice { text: text.into(), priority: pick(rng, &[3, 3, 3, 3, 4, 5]), ..Notice::default() };
    let notify = |notice: Notice<'static>| Operation::Notify { room: room.id, notice: notice.into(), dedup: None };
    let amendment = match roll {
        ..12 => return notify(notice),
        12..16 if notice.priority == 3 => {
            return notify(Notice { key: pick(rng, &KEYS).into(), tags: "resolved".into(), ..notice });
        }
        12..25 => return notify(Notice { key: pick(rng, &KEYS).into(), ..notice }),
        25..33 => return notify(Notice { key: target.id().into(), ..notice }),
        33..40 => {
            let reply = notify(Notice { priority: 3, ..notice }.replying_to(Some(target.seq)));
            return if rng.chance(50) { thread_only(reply) } else { reply };
        }
        40..50 => Amendment::Reaction(pick(rng, &["+1", "eyes"]).into(), rng.chance(70)),
        50..58 => Amendment::Pinned(rng.chance(70)),
        58..68 => pick(rng, &[Amendment::Taken, Amendment::Released, Amendment::Settled]),
        68..72 => Amendment::Reminder { text: notice.text, every_ms: 60_000 },
        72..91 => Amendment::Text(notice.text),
        _ => Amendment::Deleted,
    };
    Operation::Amend { room: room.id, seq: target.seq, amendment }
}

pub fn query(model: &Model, account: usize, rng: &mut Rng) -> Request {
    let (id, room) = (1, room(model, Some(account), rng));
    let seq = |rng: &mut Rng| Seq(1 + rng.below(room.messages.len().max(1) as u64));
    let position = Position(1 + rng.below(room.events.len() as u64));
    let selection = match rng.below(28) {
        ..6 => {
            let time = HistoryAnchor::Time(room.event(position).map_or(0, |event| event.time_ms));
            let all = [HistoryAnchor::End, HistoryAnchor::Message(seq(rng)), HistoryAnchor::Position(position), time];
            Selection::History(HistoryRange::new(pick(rng, &all), pick(rng, &[0, 1, 8]), pick(rng, &[0, 1, 8])))
        }
        6 | 7 => Selection::Pinned,
        8..11 => {
            let reply = message(model, room, rng, |it| it.event.reply_to().is_some()).filter(|_| rng.chance(60));
            Selection::Thread(reply.and_then(|it| it.event.reply_to()).unwrap_or_else(|| seq(rng)))
        }
        11 | 12 => Selection::Numbers((0..6).map(|_| seq(rng)).collect()),
        13 | 14 => {
            let word = pick(rng, &WORDS);
            let words =
                vec![if rng.chance(70) { word.to_string() } else { format!("{}*", &word[..pick(rng, &[3, 4])]) }];
            let before = room.event(position).filter(|_| rng.chance(30)).map(|event| event.lamport);
            return Request::Search { id, search: Search { words, ..Search::default() }, before };
        }
        15 => return Request::Subscribe { id, room: room.id, from: StartAt::Position(position), until: StopAt::Here },
        17 if position.0.is_multiple_of(2) => {
            let mut filter = InboxFilter::default();
            filter.before = room.events.last().map_or(Lamport(0), |(_, event)| event.lamport);
            filter.reason = position.0.is_multiple_of(4).then_some(InboxReason::Mention);
            return Request::EarlierInbox { id, filter };
        }
        16 | 17 => return Request::Inbox { id, from: StartAt::After(Lamport(0)), watch: false },
        26 | 27 if model.tables(model.now()).thread_lists.since.is_some() => {
            let before = room.event(position).filter(|_| rng.chance(30)).map(|event| event.lamport);
            return Request::Threads { id, before };
        }
        18 | 19 => return Request::Alerts { id, after: (RoomId(0), Seq(0)), watch: false },
        20 | 21 if !position.0.is_multiple_of(3) => {
            let mut query = UnreadQuery::default();
            (query.since, query.watch) =
                (position.0.is_multiple_of(2).then_some(LogIndex(model.index.0 - position.0 % 7)), true);
            return Request::Unread { id, query };
        }
        20 | 21 => return Request::Rooms { id, after: RoomId(0) },
        _ => {
            let room = rng.pick(&model.rooms).filter(|_| rng.chance(60)).unwrap_or(room);
            let seq = Seq((room.messages.len() as u64).saturating_sub(pick(rng, &[0, 0, 1, 10])));
            let room = room.id;
            return if rng.chance(50) { Request::Seen { room, seq } } else { Request::SeenInTimeline { room, seq } };
        }
    };
    Request::Messages { id, query: MessageQuery::new(room.id, selection) }
}
