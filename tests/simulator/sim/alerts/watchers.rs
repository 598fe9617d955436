//! Clients that follow the open alerts or an inbox. They ask again only when the server says that something changed.

use syncnet::model::{ErrorCode, OpenAlert, Request, Response, StartAt};
use syncnet::types::{Lamport, RoomId, Seq};
use syncnet::util::rng::Rng;

use super::checker::Checker;
use super::connection::{Connection, Received};
use super::users;
use crate::sim::world::World;

/// For how many steps a running server may delay a `Changed`.
const CHANGE_STEPS_MAX: u32 = 5;

#[derive(Debug)]
pub enum Subject {
    /// The latest list that the server has sent.
    Alerts(Vec<OpenAlert>),
    Inbox {
        user: usize,
        cursor: Lamport,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    MustAsk,
    Asking,
    /// Waiting for `Changed`, which has been due for this many steps.
    Watching(u32),
}

#[derive(Debug)]
pub struct Watcher {
    pub subject: Subject,
    connection: Connection,
    stage: Stage,
}

impl Subject {
    fn connect(&self, world: &mut World, server: usize) -> Connection {
        Connection::open(world, server, users::key(if let Subject::Inbox { user, .. } = self { *user } else { 0 }))
    }
}

impl Watcher {
    pub fn new(world: &mut World, server: usize, subject: Subject) -> Watcher {
        Watcher { connection: subject.connect(world, server), subject, stage: Stage::MustAsk }
    }

    pub fn is_up_to_date(&self) -> bool {
        self.stage == Stage::Watching(0)
    }

    /// Reconnects and asks if necessary. An inbox reader also moves between servers, while a list stays on its server.
    pub fn step(&mut self, world: &mut World, checker: &Checker, rng: &mut Rng) -> Result<(), String> {
        let is_inbox = matches!(self.subject, Subject::Inbox { .. });
        if !self.connection.is_open(world) || (is_inbox && world.faults_active && rng.chance(1)) {
            self.connection.close(world);
            let server = if is_inbox { rng.below(world.servers.len() as u64) as usize } else { self.connection.server };
            (self.connection, self.stage) = (self.subject.connect(world, server), Stage::MustAsk);
        }
        let (server, applied) = (self.connection.server, world.applied(self.connection.server));
        match self.stage {
            Stage::MustAsk => {
                let request = match self.subject {
                    Subject::Alerts(_) => Request::Alerts { id: 1, after: (RoomId(0), Seq(0)), watch: true },
                    Subject::Inbox { cursor, .. } => {
                        Request::Inbox { id: 1, from: StartAt::After(cursor), watch: true }
                    }
                };
                self.connection.send(world, request);
                self.stage = Stage::Asking;
            }
            Stage::Watching(steps) if world.servers[server].is_running() => {
                let result = match &self.subject {
                    Subject::Alerts(list) => checker.check_list(list, (applied, applied)),
                    Subject::Inbox { user, cursor } => checker.inboxes.check_nothing_after(*user, *cursor, applied),
                };
                self.stage = Stage::Watching(if result.is_ok() { 0 } else { steps + 1 });
                if steps >= CHANGE_STEPS_MAX {
                    return result.map_err(|text| format!("a watcher was not told about a change: {text}"));
                }
            }
            Stage::Asking | Stage::Watching(_) => {}
        }
        Ok(())
    }

    pub fn receive(&mut self, world: &mut World, checker: &Checker, received: &Received) -> Result<(), String> {
        if received.conn != self.connection.id {
            return Ok(());
        }
        self.stage = match (&received.response, &mut self.subject) {
            (Response::Alerts { alerts, more, .. }, Subject::Alerts(list)) => {
                ensure!(!more, "the sites have more open alerts than fit into a page");
                checker.check_list(alerts, received.applied)?;
                world.coverage.increment("alert lists compared");
                list.clone_from(alerts);
                Stage::Watching(0)
            }
            (Response::Inbox { page, .. }, Subject::Inbox { user, cursor }) => {
                checker.inboxes.check_page(*user, *cursor, page, &mut world.coverage)?;
                *cursor = page.cursor;
                if page.more { Stage::MustAsk } else { Stage::Watching(0) }
            }
            (Response::Changed(_), _) => Stage::MustAsk,
            // A server that is catching up may not know the account or the feature level yet.
            (Response::Refused { code, .. }, _)
                if *code == ErrorCode::Busy || received.applied.0 < checker.set_up_at =>
            {
                self.connection.close(world);
                self.connection = self.subject.connect(world, self.connection.server);
                Stage::MustAsk
            }
            (refused @ Response::Refused { .. }, _) => return Err(format!("a watcher received {refused:?}")),
            _ => self.stage,
        };
        Ok(())
    }
}
