//! Checks that each room's committed order is the order that its home chose.
//!
//! A reference model follows the homes and leases in the log, without reading them from the state. What a home chose is
//! observed on the network: the order in which operations reach it, and the batches that it sends.

use std::collections::{BTreeMap, BTreeSet};

use syncnet::chat::command::{Change, Command, LeaderCommand};
use syncnet::chat::{Applied, LeaderHomeCommand, OperationStatus, Reply, RoomAction, State};
use syncnet::config::Setting;
use syncnet::model::{Operation, OperationHeader, Outcome, Privacy, RoomChange, RoomOrdering};
use syncnet::protocol::wire::command;
use syncnet::protocol::wire::homes::HomeMessage;
use syncnet::types::{Blob, ClientSeq, LogIndex, RoomId, ServerId, SessionId};

use super::transactions::TransactionChecker;
use crate::sim::coverage::Coverage;

type OperationId = (SessionId, ClientSeq);

/// A command's place in a home's order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Place {
    home: ServerId,
    epoch: LogIndex,
    number: u64,
}

#[derive(Debug, Default)]
pub struct HomeChecker {
    pub is_on: bool,
    is_recorded: bool,
    pub homes: BTreeMap<RoomId, ServerId>,
    /// The epoch of each lease, and the lowest number that may follow.
    pub leases: BTreeMap<ServerId, (LogIndex, u64)>,
    pub transactions: TransactionChecker,
    /// The place of the next command, how many commands its batch has left, and whether the batch is current.
    batch: Option<(Place, u8, bool)>,
    /// The room that the previous command has created.
    created: Option<RoomId>,
    done_tickets: BTreeSet<u64>,
    /// What the homes have sent to a leader.
    sent: BTreeMap<Place, OperationId>,
    /// When each copy of an operation reached a home from another server, on a clock that counts arrivals.
    arrivals: BTreeMap<(ServerId, OperationId), Vec<u64>>,
    clock: u64,
    /// The operations that a server has received from its own clients. It may hold them back before it orders them.
    local: BTreeSet<(ServerId, OperationId)>,
    /// The arrival of the last committed operation of each home.
    last_arrival: BTreeMap<ServerId, u64>,
}

fn ids(commands: &[Blob]) -> impl Iterator<Item = OperationId> + '_ {
    let head = |bytes: &Blob| command::decode(bytes).ok()?.head().map(|head| (head.session, head.seq));
    commands.iter().map(move |bytes| head(bytes).expect("an operation"))
}

/// Returns the room to whose history an operation adds something other than presence.
fn ordered_room(operation: &Operation<'_>) -> Option<RoomId> {
    match *operation {
        Operation::Change { change: RoomChange::Deleted, .. } => None,
        Operation::Presented { ref post, .. } | Operation::Named { ref post, .. } => ordered_room(post),
        Operation::Extended { ref operation, .. } => ordered_room(operation),
        Operation::Post { room, .. }
        | Operation::Notify { room, .. }
        | Operation::Report { room, .. }
        | Operation::PostFile { room, .. }
        | Operation::Amend { room, .. }
        | Operation::Topic { room, .. }
        | Operation::Place { room, .. }
        | Operation::Change { room, .. }
        | Operation::ConfigureAlerts { room, .. }
        | Operation::SetEscalation { room, .. } => Some(room),
        _ => None,
    }
}

impl HomeChecker {
    pub fn on_client_operation(&mut self, server: ServerId, head: &OperationHeader) {
        self.local.insert((server, (head.session, head.seq)));
    }

    pub fn on_received(&mut self, server: ServerId, message: &HomeMessage, coverage: &mut Coverage) {
        match message {
            HomeMessage::Submit { home, commands, .. } if *home == server => {
                for id in ids(commands) {
                    self.clock += 1;
                    self.arrivals.entry((server, id)).or_default().push(self.clock);
                }
            }
            HomeMessage::Submit { .. } => coverage.increment("detours through the leader"),
            _ => {}
        }
    }

    pub fn on_sent(&mut self, home: ServerId, message: &HomeMessage) -> Result<(), String> {
        let HomeMessage::Batch { epoch, first, commands, .. } = message else { return Ok(()) };
        for (number, id) in (*first..).zip(ids(commands)) {
            let place = Place { home, epoch: *epoch, number };
            ensure!(self.sent.insert(place, id).is_none(), "{place:?} was assigned twice");
        }
        Ok(())
    }

    /// Returns the home that orders a room now, or `None` for the leader.
    pub fn orderer(&self, room: RoomId) -> Option<ServerId> {
        self.homes.get(&room).copied().filter(|home| self.leases.contains_key(home))
    }

    /// Checks an applied command. `leader` is the server that appended it. Returns whether it was rightly fenced off, and
    /// so has not used up its sequence number.
    pub fn apply(
        &mut self,
        (index, leader): (LogIndex, Option<ServerId>),
        command: &Command<'_>,
        (state, applied): (&State, &Applied),
        coverage: &mut Coverage,
    ) -> Result<bool, String> {
        let (place, is_current) = self.take_place();
        let created = self.created.take();
        let mut may_be_fenced = !is_current;
        if let Some(operation) = command.operation() {
            let (id, room) = ((operation.head.session, operation.head.seq), ordered_room(&operation.act));
            let expected = room.and_then(|room| self.orderer(room));
            let is_on_route = is_current && place.map(|place| place.home) == expected;
            let is_private =
                room.and_then(|room| state.room(room)).is_some_and(|it| it.privacy() != Privacy::Everybody);
            let is_deletion = matches!(operation.act, Operation::Change { change: RoomChange::Deleted, .. });
            // The operations of those who cannot see a private room do not go through its home.
            may_be_fenced = !is_on_route || (is_private && place.is_some()) || (is_deletion && self.is_on);
            if let Some(room) = room.filter(|_| !applied.items.is_empty()) {
                ensure!(is_on_route, "entry {index} adds to room {room} from {place:?}, but {expected:?} orders it");
                match place {
                    Some(place) => self.check_order(place, id, leader, coverage)?,
                    None if self.is_on && self.homes.contains_key(&room) => {
                        coverage.increment("operations ordered by a stand-in")
                    }
                    None => {}
                }
            }
        }
        let holders = self.leases.keys().copied();
        self.transactions.apply((index, command, &applied.result), (self.is_on, holders), &self.homes, coverage)?;
        self.follow(index, command, &applied.result, created, coverage)?;
        self.homes.retain(|room, _| state.room(*room).is_some());
        let is_fenced = may_be_fenced
            && matches!(applied.result, Reply::Act { seq, fate: OperationStatus::Gap { expected }, .. } if seq == expected);
        if is_fenced {
            coverage.increment(if is_current { "operations on a wrong route" } else { "operations of a stale home" });
        }
        Ok(is_fenced)
    }

    /// Returns the next command's place, if it is part of a batch, and whether it is not from a stale one.
    fn take_place(&mut self) -> (Option<Place>, bool) {
        let Some((place, left, is_current)) = self.batch.take() else { return (None, true) };
        self.batch = (left > 1).then_some((Place { number: place.number + 1, ..place }, left - 1, is_current));
        (Some(place), is_current)
    }

    fn check_order(
        &mut self,
        place: Place,
        id: OperationId,
        leader: Option<ServerId>,
        coverage: &mut Coverage,
    ) -> Result<(), String> {
        coverage.increment("operations ordered by a home");
        // A home that is the leader sends no batches.
        let sent = self.sent.get(&place);
        let is_chosen = sent.map_or(leader == Some(place.home), |sent| *sent == id);
        ensure!(is_chosen, "the log has {id:?} at {place:?}, but the home chose {sent:?}");
        if self.local.contains(&(place.home, id)) {
            return Ok(());
        }
        let last = self.last_arrival.entry(place.home).or_default();
        let arrival = self.arrivals.get(&(place.home, id)).into_iter().flatten().find(|arrival| **arrival > *last);
        *last = *arrival.ok_or_else(|| format!("{id:?} did not reach {} after its predecessor", place.home))?;
        coverage.increment("operations forwarded to a home");
        Ok(())
    }

    /// Updates the mode, the homes and the leases.
    fn follow(
        &mut self,
        index: LogIndex,
        command: &Command<'_>,
        reply: &Reply,
        created: Option<RoomId>,
        coverage: &mut Coverage,
    ) -> Result<(), String> {
        match (command, reply) {
            (Command::Leader(LeaderCommand::Homes(command)), _) => match *command {
                LeaderHomeCommand::Ordering(ordering) if !self.is_recorded => self.switch(ordering, coverage),
                // The reply to a retry also says that the room was created, but then the room is older than this entry.
                LeaderHomeCommand::Created { server } => {
                    if let Some(room) = created.filter(|room| room.0 == index.0) {
                        self.homes.insert(room, server);
                    }
                }
                LeaderHomeCommand::Grant { server, .. } if self.is_on => {
                    ensure!(self.leases.insert(server, (index, 0)).is_none(), "{server} already had a lease");
                    coverage.increment("leases granted");
                }
                LeaderHomeCommand::Revoke { server } => {
                    self.leases.remove(&server);
                    coverage.increment("leases revoked");
                }
                LeaderHomeCommand::Ordered { server, epoch, first, count } => {
                    let lease = self.leases.get_mut(&server).filter(|lease| lease.0 == epoch && lease.1 <= first);
                    let is_current = lease.map(|lease| lease.1 = first + u64::from(count)).is_some();
                    self.batch = Some((Place { home: server, epoch, number: first }, count, is_current));
                }
                _ => {}
            },
            (Command::Leader(LeaderCommand::RecordSettings(settings)), _) if !self.is_recorded => {
                settings.iter().for_each(|setting| self.record(setting, coverage))
            }
            (Command::Account(account), Reply::Account { ticket, result: Ok(()) })
                if self.done_tickets.insert(*ticket) =>
            {
                match account.change {
                    Change::Configure(setting) => self.record(setting, coverage),
                    Change::Room(room, RoomAction::Move(to)) => drop(self.homes.insert(room, to)),
                    _ => {}
                }
            }
            (_, Reply::Act { fate: OperationStatus::Outcome(Outcome::Room { room, created: true, .. }), .. }) => {
                self.created = Some(*room)
            }
            _ => {}
        }
        Ok(())
    }

    fn record(&mut self, setting: Setting, coverage: &mut Coverage) {
        if let Setting::Ordering(ordering) = setting {
            self.is_recorded = true;
            self.switch(ordering, coverage);
        }
    }

    fn switch(&mut self, ordering: RoomOrdering, coverage: &mut Coverage) {
        let is_on = ordering == RoomOrdering::Home;
        if std::mem::replace(&mut self.is_on, is_on) != is_on {
            coverage.increment(if is_on {
                "switches to ordering by homes"
            } else {
                "switches to ordering by the leader"
            });
            self.leases.clear();
        }
    }
}
