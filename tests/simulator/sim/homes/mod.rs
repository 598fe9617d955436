//! The workload of the homes mix. An operator switches the ordering and moves and deletes rooms, users write to rooms that
//! are about to be deleted, and servers fail in the middle of transactions.
//!
//! `order` and `transactions` are the checkers, which run in every mix. `script` has the commands for scenarios.

pub mod order;
pub mod script;
pub mod transactions;

use std::collections::BTreeMap;

use syncnet::client::core::calls::{self, room_name};
use syncnet::model::{
    AccountRequest, AccountResponse, AdminRequest, KeySecret, Operation, Privacy, Request, Response, RoomChange,
    RoomHome, RoomRequest,
};
use syncnet::node::Input;
use syncnet::protocol::wire::auth::operator_key;
use syncnet::protocol::{Codec, native};
use syncnet::types::{ConnId, Origin, RoomId, Span};
use syncnet::util::rng::Rng;

use super::faults::Healing;
use super::plan::server_id;
use super::server::Arrival;
use super::world::{SimEvent, World};

/// The minimum and maximum time between actions, in microseconds.
const PAUSE: (u64, u64) = (10_000, 300_000);
/// The prefix of the rooms that may be deleted. The usual workload does not know them.
const TEMPORARY: &str = "temporary";
/// How many connections the operator keeps open. It abandons older requests.
const CONNECTIONS_MAX: usize = 6;

#[derive(Clone, Copy, Debug)]
pub enum HomeEvent {
    Action,
    /// A server fails if a transaction is open.
    Fault,
}

#[derive(Debug)]
pub struct HomeWorkload {
    rng: Rng,
    /// The server of each open connection, and its response.
    connections: BTreeMap<ConnId, (usize, Option<Response>)>,
    /// The latest request of the operator, with its idempotency key.
    last_request: Option<(u64, AccountRequest)>,
}

impl HomeWorkload {
    pub fn new(seed: u64) -> HomeWorkload {
        HomeWorkload { rng: Rng::new(seed ^ 0x40E5), connections: BTreeMap::new(), last_request: None }
    }

    pub fn on_response(&mut self, conn: ConnId, response: &Response) {
        if let Some((_, slot)) = self.connections.get_mut(&conn)
            && matches!(response, Response::Account { .. } | Response::Refused { .. })
        {
            *slot = Some(response.clone());
        }
    }

    fn response(&self, conn: ConnId) -> Option<&Response> {
        self.connections.get(&conn)?.1.as_ref()
    }
}

impl World {
    pub fn on_home_event(&mut self, event: HomeEvent) {
        match event {
            _ if !self.faults_active => {}
            HomeEvent::Action => {
                let pause = Span(self.homes.rng.between(PAUSE.0, PAUSE.1));
                self.schedule_after(pause, SimEvent::Home(HomeEvent::Action));
                self.home_action();
            }
            HomeEvent::Fault if self.oracle.homes.transactions.is_any_open() && self.homes.rng.chance(25) => {
                self.fail_during_transaction()
            }
            HomeEvent::Fault => {}
        }
    }

    fn home_action(&mut self) {
        let machines = self.in_service();
        let rng = &mut self.homes.rng;
        let public = self.oracle.model().rooms_after(RoomId(0)).filter(|room| room.privacy() == Privacy::Everybody);
        let public: Vec<_> = public.map(|room| (room.id, room.name.shown.to_string())).collect();
        let temporary: Vec<_> = public.iter().filter(|(_, name)| name.starts_with(TEMPORARY)).collect();
        let (at, to) = (*rng.pick(&machines).expect("a machine"), *rng.pick(&machines).expect("a machine"));
        let user = rng.below(self.plan.workload.count as u64) as usize;
        let own = format!("{TEMPORARY}{user}");
        let request = match (rng.below(100), rng.pick(&temporary).copied().cloned()) {
            (..4, _) => {
                let value = if self.oracle.homes.is_on && rng.chance(40) { "leader" } else { "home" }.to_string();
                AccountRequest::Administer(AdminRequest::Configure { key: "ordering".into(), value, force: false })
            }
            (4..24, _) => {
                let room = rng.pick(&public).expect("the lobby").1.clone();
                AccountRequest::Rooms(RoomRequest::Move { room, to: server_id(to) })
            }
            (24..30, Some((_, room))) => AccountRequest::Rooms(RoomRequest::Delete { room }),
            (30..38, _) => {
                self.repeat_operator_request(at);
                return;
            }
            (38..50, _) if let Some((room, _)) = temporary.iter().find(|(_, name)| *name == own) => {
                self.aim_at_transaction();
                return self.act(user, Operation::Change { room: *room, change: RoomChange::Deleted });
            }
            (70.., Some((room, _))) => {
                let text = format!("temporary {}", rng.draw()).into();
                return self.act(user, Operation::Post { room, text, dedup: None });
            }
            _ => return self.act(user, Operation::Create { room: room_name(&own), or_find: true }),
        };
        self.aim_at_transaction();
        self.send_as_operator(at, request);
    }

    fn act(&mut self, user: usize, operation: Operation<'static>) {
        let client = &self.clients[user];
        let is_usable = !client.closed && !client.closing && client.core.has_outbox_capacity();
        if is_usable && !self.hung.contains(&user) && !self.is_first_release(user) {
            self.submit_operation(user, operation);
            self.step_client(user, calls::Input::Timer);
        }
    }

    /// Schedules a few moments at which the next transaction may be open.
    fn aim_at_transaction(&mut self) {
        for latest in [4_000, 15_000, 60_000] {
            let delay = Span(self.homes.rng.between(latest / 4, latest));
            self.schedule_after(delay, SimEvent::Home(HomeEvent::Fault));
        }
    }

    fn fail_during_transaction(&mut self) {
        let machines = self.in_service();
        let at = *self.homes.rng.pick(&machines).expect("a machine");
        let span = Span(self.homes.rng.between(50_000, 1_500_000));
        if self.only.is_some() || !self.servers[at].is_running() {
            return;
        }
        self.coverage.increment("faults during transactions");
        if self.homes.rng.chance(50) {
            self.kill(at);
            self.schedule_after(span, SimEvent::Heal(Healing::Start(at)));
        } else {
            self.separate(&[at], span);
        }
    }

    fn send_as_operator(&mut self, at: usize, request: AccountRequest) -> ConnId {
        let once = self.homes.rng.draw() | 1;
        self.homes.last_request = Some((once, request.clone()));
        self.send_request(at, once, request)
    }

    /// Sends the operator's last request again, as a client does after a failover.
    fn repeat_operator_request(&mut self, at: usize) -> Option<ConnId> {
        let (once, request) = self.homes.last_request.clone()?;
        Some(self.send_request(at, once, request))
    }

    pub fn send_request(&mut self, at: usize, once: u64, request: AccountRequest) -> ConnId {
        if self.homes.connections.len() >= CONNECTIONS_MAX
            && let Some((conn, (server, _))) = self.homes.connections.pop_first()
        {
            self.arrive(server, Arrival::Input(Input::ClientGone(conn)));
        }
        self.conn_count += 1;
        let conn = ConnId(self.conn_count);
        self.homes.connections.insert(conn, (at, None));
        let key = KeySecret(operator_key(&self.plan.config.name, self.plan.config.secrets.first()));
        let is_registration = matches!(request, AccountRequest::Register { .. });
        let identify = (!is_registration).then_some(Request::Identify { key });
        let requests = identify.into_iter().chain([Request::Account { id: 1, once, ask: request.into() }]);
        self.arrive(at, Arrival::Input(Input::ClientCame(conn, Codec::Native(native::VERSIONS.1), Origin(0))));
        requests.for_each(|request| self.arrive(at, Arrival::Input(Input::Client(conn, request))));
        conn
    }

    /// Sends a request that changes nothing, and runs until it has a response.
    fn query(&mut self, at: usize, request: AccountRequest) -> Result<AccountResponse, String> {
        let (conn, end) = (self.send_request(at, 0, request), self.now.after(Span::from_ms(5_000)));
        while self.homes.response(conn).is_none() && self.now < end && self.run_for(Span::from_ms(2)) {}
        match self.homes.response(conn) {
            Some(Response::Account { told, .. }) => Ok(told.clone()),
            other => Err(format!("{} responded with {other:?}", server_id(at))),
        }
    }

    fn list_rooms(&mut self, at: usize) -> Result<Vec<RoomHome>, String> {
        match self.query(at, AccountRequest::Rooms(RoomRequest::List { after: RoomId(0) }))? {
            AccountResponse::Rooms(rooms, false) => Ok(rooms),
            other => Err(format!("the list of rooms is {other:?}")),
        }
    }

    /// Returns what keeps the homes from having recovered.
    pub fn home_blocker(&self) -> Option<String> {
        let homes = &self.oracle.homes;
        let mut members = self.in_service().into_iter().map(server_id);
        if let Some(server) = members.find(|server| homes.is_on && !homes.leases.contains_key(server)) {
            return Some(format!("the rooms of {server} have not returned"));
        }
        homes.transactions.is_any_open().then(|| "a transaction is open".to_string())
    }

    /// Compares the public rooms and their homes on every running server with the reference model.
    pub fn check_room_lists(&mut self) -> Result<(), String> {
        for at in self.in_service().into_iter().filter(|at| self.servers[*at].is_running()).collect::<Vec<_>>() {
            let listed: Vec<_> = self.list_rooms(at)?.iter().map(|room| (room.id, room.home)).collect();
            let rooms = self.oracle.model().rooms_after(RoomId(0));
            let public = rooms.filter(|room| room.privacy() == Privacy::Everybody && !room.name.shown.starts_with('/'));
            let expected: Vec<_> =
                public.map(|room| (room.id, self.oracle.homes.homes.get(&room.id).copied())).collect();
            ensure!(listed == expected, "{} lists {listed:?} instead of {expected:?}", server_id(at));
        }
        Ok(())
    }
}
