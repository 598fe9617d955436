//! Sequences that the random workload produces only once in hundreds of seeds. They end each run, without faults.

use syncnet::internals::{HistoryAnchor, HistoryRange};
use syncnet::model::{Amendment, MessageQuery, Notice, Operation, Request, Selection};
use syncnet::types::{RoomId, Seq};

use super::Aging;
use super::principals::{PRINCIPALS, SHARED_NAME};
use super::room::Message;
use crate::sim::world::World;

/// The index of a room that is never archived.
const ROOM: usize = 2;
/// Enough entries for two checkpoints, and with `FILLER_BYTES` each, for the retained size of the log.
const FILLERS_MAX: usize = 250;
const FILLER_BYTES: usize = 1_000;
const ATTEMPTS: usize = 5;

/// Replaces a message by its id after its key has started another incident, and reads the pages around both.
pub fn replace_an_ended_incident(aging: &mut Aging, world: &mut World) -> Result<(), String> {
    let first = post(aging, world, 0, keyed("incident", 3))?.event.clone();
    // This puts the first version on every page that has a later one.
    let amendment = Amendment::Reaction("+1".into(), true);
    aging.writers[0].push(Operation::Amend { room: first.room, seq: first.seq, amendment });
    post(aging, world, 0, Notice { tags: "resolved".into(), ..keyed("incident", 3) })?;
    post(aging, world, 0, keyed("incident", 5))?;
    let last = post(aging, world, 0, keyed(&first.id(), 3))?.event.seq;
    for seq in first.seq.0..=last.0 {
        for after in [1, 8] {
            let page = Selection::History(HistoryRange::new(HistoryAnchor::Message(Seq(seq)), 0, after));
            read(aging, world, Request::Messages { id: 1, query: MessageQuery::new(first.room, page) })?;
        }
    }
    Ok(())
}

/// Lets the next holder of a user name send the key of an open alert whose messages have expired.
pub fn reuse_an_expired_key(aging: &mut Aging, world: &mut World) -> Result<(), String> {
    if aging.model.now().trimmed.0 == 0 {
        return Ok(());
    }
    let holders = Vec::from_iter((0..PRINCIPALS.len()).filter(|at| PRINCIPALS[*at].name == SHARED_NAME));
    for _ in 0..ATTEMPTS {
        let current = holders.iter().filter(|at| aging.model.has_session(&PRINCIPALS[**at]));
        current.for_each(|at| aging.writers[*at].push(Operation::Close));
        aging.settle(world)?;
    }
    let index = post(aging, world, holders[0], keyed("handover", 5))?.index;
    aging.writers[holders[0]].push(Operation::Close);
    for _ in 0..FILLERS_MAX {
        if aging.model.now().has(index) {
            post(aging, world, 0, Notice { text: "x".repeat(FILLER_BYTES).into(), ..keyed("", 3) })?;
        }
    }
    post(aging, world, holders[1], keyed("handover", 3))?;
    read(aging, world, Request::Alerts { id: 1, after: (RoomId(0), Seq(0)), watch: false })
}

fn keyed(key: &str, priority: u8) -> Notice<'static> {
    Notice { text: "scripted".into(), key: key.to_string().into(), priority, ..Notice::default() }
}

/// Posts a notice. A writer whose session was closed drops its first operation, so that takes several attempts.
fn post<'a>(
    aging: &'a mut Aging,
    world: &mut World,
    writer: usize,
    notice: Notice<'static>,
) -> Result<&'a Message, String> {
    let (room, seq) = (aging.model.rooms[ROOM].id, Seq(aging.model.rooms[ROOM].messages.len() as u64).next());
    for _ in 0..ATTEMPTS {
        let text = format!("{} {}", notice.text, aging.model.sent_keys.len());
        aging.model.sent_keys.insert(text.clone(), notice.key.to_string());
        let notice = Notice { text: text.into(), ..notice.clone() }.into();
        aging.writers[writer].push(Operation::Notify { room, notice, dedup: None });
        aging.settle(world)?;
        if aging.model.room(room).messages.contains_key(&seq) {
            return Ok(&aging.model.room(room).messages[&seq]);
        }
    }
    Err(format!("{} cannot post without faults", PRINCIPALS[writer].name))
}

fn read(aging: &mut Aging, world: &mut World, request: Request) -> Result<(), String> {
    aging.readers.ask(world, (0, 0, PRINCIPALS[0].secret()), request);
    aging.settle(world)
}
