//! Clients that send one request to a random server, and have the response checked.

use std::collections::BTreeMap;

use super::room::{Moment, Room};
use syncnet::model::{AccountRequest, ErrorCode, KeySecret, Request, Response, StartAt};
use syncnet::types::{ConnId, Lamport, LogIndex, RoomId, Seq};
use syncnet::util::rng::Rng;

use super::model::Model;
use super::principals::{self, ACCOUNTS, PRINCIPALS, TRAVELER, TRAVELER_TOKEN};
use super::{reads, workload};
use crate::sim::alerts::connection::{Connection, Received};
use crate::sim::tolerances::{Tolerance, tolerate};
use crate::sim::world::World;

const PENDING_PER_SERVER_MAX: usize = 4;

#[derive(Debug)]
pub struct Query {
    connection: Connection,
    pub account: usize,
    /// The start of a subscription advances with each event.
    pub request: Request,
    /// The server's applied position when the request was sent.
    pub sent_at: LogIndex,
    /// The trim point that its unread counts reflected then. They follow a trim after a read of the index.
    pub counted_trim: LogIndex,
}

impl Query {
    /// A message that is hidden only through its key still counts, and so does one whose expiry the server has yet to read.
    pub fn may_still_count(&self, room: &Room, seq: Seq, at: Moment) -> bool {
        let message = &room.messages[&seq];
        !room.is_visible(seq, at)
            && message.index > self.counted_trim
            && (message.is_unlisted || !at.has(message.index))
    }
}

#[derive(Debug, Default)]
pub struct Readers {
    pending: BTreeMap<ConnId, Query>,
    /// The keys with which `TRAVELER` has tried to log in.
    logins: Vec<KeySecret>,
    /// The read markers that were sent and are not in the log, by account and room.
    unstored_markers: BTreeMap<(usize, RoomId), Seq>,
}

impl Readers {
    pub fn is_idle(&self) -> bool {
        self.pending.is_empty()
    }

    pub fn forget_closed(&mut self, world: &World) {
        self.pending.retain(|_, query| query.connection.is_open(world));
    }

    pub fn forget_stored_markers(&mut self, model: &Model) {
        let markers = &model.tables(model.now()).markers;
        self.unstored_markers
            .retain(|(account, room), seq| markers.last_read(*account, model.room(*room)) < Some(*seq));
    }

    /// Counts the read markers that will never be stored.
    pub fn give_up_markers(&mut self) {
        for _ in std::mem::take(&mut self.unstored_markers) {
            tolerate(Tolerance::LostReadMarker);
        }
    }

    pub fn send(&mut self, world: &mut World, model: &Model, rng: &mut Rng) {
        let (server, account) =
            (rng.below(world.servers.len() as u64) as usize, rng.below(ACCOUNTS.len() as u64) as usize);
        let (sent_at, waiting) =
            (world.applied(server), self.pending.values().filter(|it| it.connection.server == server));
        if sent_at < model.set_up_at || waiting.count() >= PENDING_PER_SERVER_MAX || rng.chance(40) {
            return;
        }
        let (key, request) = match rng.chance(8) {
            true => self.traveler_request(rng),
            false => (PRINCIPALS[account].secret(), workload::query(model, account, rng)),
        };
        self.ask(world, (server, account, key), request);
    }

    pub fn ask(&mut self, world: &mut World, (server, account, key): (usize, usize, KeySecret), request: Request) {
        let sent_at = world.applied(server);
        let connection = Connection::open(world, server, key);
        connection.send(world, request.clone());
        if let Request::Seen { room, seq } | Request::SeenInTimeline { room, seq } = request {
            self.unstored_markers.insert((account, room), seq);
            connection.close(world);
        } else {
            let counted_trim = world.servers[server].node().map(syncnet::internals::counted_trim).unwrap_or_default();
            self.pending.insert(connection.id, Query { connection, account, request, sent_at, counted_trim });
        }
    }

    /// Logs in with a new key, uses a recent key, or lists the keys.
    fn traveler_request(&mut self, rng: &mut Rng) -> (KeySecret, Request) {
        let (once, name) = (rng.draw(), TRAVELER.to_string());
        let (key, ask) = match (rng.below(3), self.logins.iter().rev().nth(rng.below(5) as usize)) {
            (0, Some(key)) => {
                let secret = u128::from(once).to_le_bytes();
                return (*key, Request::Open { name, key: key.0, secret, lamport: Lamport(0), is_guess: false });
            }
            (1, _) => (TRAVELER_TOKEN, AccountRequest::Keys { name }),
            _ => {
                let key = KeySecret(std::array::from_fn(|_| rng.draw() as u8));
                self.logins.push(key);
                (key, principals::login(TRAVELER, key))
            }
        };
        (key, Request::Account { id: 1, once, ask: ask.into() })
    }

    pub fn receive(&mut self, world: &mut World, model: &Model, received: &Received) -> Result<(), String> {
        let Some(query) = self.pending.get_mut(&received.conn) else { return Ok(()) };
        let kind = match &received.response {
            Response::Welcome { .. }
            | Response::Identity { .. }
            | Response::Quorum { .. }
            | Response::Room { .. }
            | Response::Subscribed { .. } => {
                return Ok(());
            }
            Response::WithOwnMessages(response, _) if matches!(**response, Response::Room { .. }) => return Ok(()),
            Response::Refused { code: ErrorCode::Busy, .. } => {
                if !world.faults_active {
                    query.connection.send(world, query.request.clone());
                    return Ok(());
                }
                "queries rejected as busy"
            }
            response => reads::check(model, query, response, received.applied.1)
                .map_err(|text| format!("{text}; answered at {}: {query:?}", received.applied.1))?,
        };
        world.coverage.increment(kind);
        match (&mut query.request, &received.response) {
            (Request::Subscribe { from, .. }, Response::Item(event)) => {
                *from = StartAt::Position(event.position.next())
            }
            (Request::Subscribe { from, .. }, Response::Gap { positions: (_, last), .. }) => {
                *from = StartAt::Position(last.next());
            }
            _ => {
                query.connection.close(world);
                self.pending.remove(&received.conn);
            }
        }
        Ok(())
    }
}
