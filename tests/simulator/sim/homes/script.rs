//! The scenario commands for room homes.
//!
//! - The operator: `switch home|leader at server1`, `move ops server2 at server1`, `delete ops at server1`, and `repeat at
//!   server2`, which sends the last request to the first running server of those listed.
//! - Users: `register ann`, `delete ops by ann`, and `try-say ann ops hello`, whose message may be rejected.
//! - `run-until STEP` advances to a step of the next transaction. `prepare-logged`, `vote-logged` and `decision-logged` are
//!   when a leader has appended that entry. `prepared`, `agreed` (all votes) and `decided` are when it is committed.
//! - Expectations: `home ROOM SERVER|none`, `orders ROOM SERVER|leader`, `idle NAME …` (of several, those with a
//!   running server), `resends N`, `done`, `aborted TEXT …`
//!   (what the operator or a user was told), and `atomic ROOM`: the transaction is decided, every running server has the
//!   room deleted or moved if and only if it was committed, and the operator was not told otherwise.

use syncnet::chat::ServerHomeCommand;
use syncnet::chat::command::{Command, ServerCommand};
use syncnet::client::core::calls::Input;
use syncnet::model::{
    AccountRequest, AdminRequest, ErrorCode, KeySecret, KeySpec, Operation, Response, RoomChange, RoomRequest,
    SecretString,
};
use syncnet::protocol::wire::entry;
use syncnet::types::{ConnId, LogIndex, ServerId, Span};

use super::transactions::commit_record;
use crate::sim::plan::server_id;
use crate::sim::script::Script;
use crate::sim::world::World;

/// Much shorter than a disk write or a network delay, so that `run-until` does not overshoot.
const TIME_STEP: Span = Span(5);

/// The latest request to move or delete a room.
#[derive(Clone, Copy, Debug, Default)]
pub struct ScriptedRequest {
    conn: Option<ConnId>,
    /// The new home, if it is a move.
    to: Option<ServerId>,
    /// The end of the log, and the number of successes and failures, before the request.
    before: (usize, (usize, usize)),
}

impl Script {
    /// Runs a command. Returns `None` if it is not about homes.
    pub fn home_command(&mut self, words: &[&str]) -> Option<Result<(), String>> {
        Some(match *words {
            ["switch", value, "at", at] => {
                let (key, value) = ("ordering".to_string(), value.to_string());
                self.request(at, None, AccountRequest::Administer(AdminRequest::Configure { key, value, force: false }))
            }
            ["move", room, to, "at", at] => self.server(to).map(server_id).and_then(|to| {
                self.request(at, Some(to), AccountRequest::Rooms(RoomRequest::Move { room: room.to_string(), to }))
            }),
            ["delete", room, "at", at] => {
                self.request(at, None, AccountRequest::Rooms(RoomRequest::Delete { room: room.to_string() }))
            }
            ["repeat", "at", ref names @ ..] => self.servers(names).map(|servers| {
                let world = self.world();
                let at = servers.into_iter().find(|at| world.servers[*at].is_running());
                self.request.conn = at.and_then(|at| world.repeat_operator_request(at));
            }),
            ["delete", room, "by", name] => self.room(room).and_then(|room| {
                self.begin_request(None);
                self.submit(name, Operation::Change { room, change: RoomChange::Deleted })
            }),
            ["try-say", name, room, text] => self.room(room).and_then(|room| {
                self.submit(name, Operation::Post { room, text: text.to_string().into(), dedup: None })
            }),
            ["register", name] => self.register(name),
            ["run-until", step] => self.run_until(step),
            _ => return None,
        })
    }

    fn begin_request(&mut self, to: Option<ServerId>) {
        let oracle = &self.world().oracle;
        let before = (oracle.entries().len(), oracle.homes.transactions.results());
        self.request = ScriptedRequest { conn: None, to, before };
    }

    fn request(&mut self, at: &str, to: Option<ServerId>, request: AccountRequest) -> Result<(), String> {
        let at = self.server(at)?;
        self.begin_request(to);
        self.request.conn = Some(self.world().send_as_operator(at, request));
        Ok(())
    }

    fn register(&mut self, name: &str) -> Result<(), String> {
        let client = self.client_index(name);
        let world = self.world();
        let secret = KeySecret(world.clients[client].key);
        let key = KeySpec { secret, label: "scenario".to_string(), ..KeySpec::default() };
        let (password, invitation) = (SecretString("a long password".to_string()), SecretString::default());
        world.query(0, AccountRequest::Register { name: name.to_string(), password, key, invitation })?;
        world.step_client(client, Input::Timer);
        Ok(())
    }

    fn run_until(&mut self, step: &str) -> Result<(), String> {
        let (start, results) = self.request.before;
        let world = self.world();
        let is_logged = |world: &World, is_wanted: fn(&Command<'_>) -> bool| {
            let nodes = world.leaders().into_iter().filter_map(|at| world.servers[at].node());
            let mut entries =
                nodes.flat_map(|node| (start as u64 + 1..).map_while(|index| node.cluster().entry(LogIndex(index))));
            entries
                .any(|it| entry::parse_commands(&it.payload).into_iter().flatten().flatten().any(|it| is_wanted(&it.1)))
        };
        let end = world.now.after(Span::from_ms(1_000));
        while world.now < end {
            let transactions = &world.oracle.homes.transactions;
            let is_reached = match step {
                "prepare-logged" => is_logged(world, |it| matches!(it, Command::Server(ServerCommand::Homes(_)))),
                "prepared" => transactions.is_any_prepared(),
                "vote-logged" => is_logged(world, |it| {
                    matches!(it, Command::Server(ServerCommand::Homes(ServerHomeCommand::Vote { .. })))
                }),
                "agreed" => transactions.is_any_agreed(),
                "decision-logged" => is_logged(world, |it| commit_record(it).is_some()),
                "decided" => transactions.results() != results,
                _ => return Err(format!("unknown step {step}")),
            };
            if is_reached || !world.run_for(TIME_STEP) {
                return Ok(());
            }
        }
        Err(format!("the transaction did not reach the step {step}"))
    }

    /// Evaluates an expectation. Returns `None` if it is not about homes.
    pub fn evaluate_homes(&mut self, words: &[&str]) -> Option<Result<(), String>> {
        let check = |holds: bool, found: String| if holds { Ok(()) } else { Err(format!("that, but found {found}")) };
        let name_of = |server: Option<ServerId>, default: &str| server.map_or(default.to_string(), |it| it.to_string());
        Some(match *words {
            ["home", room, home] => self.room(room).and_then(|room| {
                let found = name_of(self.world().oracle.homes.homes.get(&room).copied(), "none");
                check(found == home, found).and_then(|()| self.world().check_room_lists())
            }),
            ["orders", room, orderer] => self.room(room).and_then(|room| {
                let found = name_of(self.world().oracle.homes.orderer(room), "leader");
                check(found == orderer, found)
            }),
            ["idle", ref names @ ..] => names.iter().try_for_each(|name| {
                let at = self.client_index(name);
                let world = self.world();
                let client = &world.clients[at];
                let has_server = world.servers.iter().any(|it| Some(it.id) == client.server && it.is_running());
                check(client.is_idle() || (!has_server && names.len() > 1), client.describe_pending())
            }),
            ["resends", count] => {
                let found = self.world().coverage.get("resends requested").to_string();
                check(found == count, found)
            }
            ["done"] => {
                let response = self.response();
                check(matches!(response, Some(Response::Account { .. })), format!("{response:?}"))
            }
            ["aborted", ref words @ ..] => {
                let told = match self.response() {
                    Some(Response::Refused { code: ErrorCode::Aborted, text, .. }) => text,
                    _ => self.world().last_remark.clone(),
                };
                check(told.ends_with(&words.join(" ")), told)
            }
            ["atomic", room] => self.check_atomic(room),
            _ => return None,
        })
    }

    fn response(&mut self) -> Option<Response> {
        let conn = self.request.conn?;
        self.world().homes.response(conn).cloned()
    }

    fn check_atomic(&mut self, room: &str) -> Result<(), String> {
        let (room, ScriptedRequest { conn, to, before: (_, before) }) = (self.room(room)?, self.request);
        let response = self.response();
        let oracle = &self.world().oracle;
        let (succeeded, failed) = oracle.homes.transactions.results();
        ensure!(succeeded + failed == before.0 + before.1 + 1, "exactly one decision");
        let is_committed = succeeded > before.0;
        let has_effect = match to {
            Some(to) => oracle.homes.homes.get(&room) == Some(&to),
            None => oracle.model().room(room).is_none(),
        };
        ensure!(has_effect == is_committed, "an effect if and only if it was committed ({is_committed})");
        let is_told = match &response {
            Some(Response::Account { .. }) => is_committed,
            Some(Response::Refused { code: ErrorCode::Aborted, text, .. }) => {
                !is_committed && text.contains(": server")
            }
            _ => conn.is_none(),
        };
        ensure!(is_told, "the operator to be told the decision ({is_committed}), but found {response:?}");
        self.world().check_room_lists()
    }
}
