//! Runs rotations for five years, and compares every handover with `reference`, whose time zones are in `calendar`.
//!
//! Only the seconds around each handover are simulated; the wall clocks skip the rest. Leaders fail in those seconds, outages
//! span several handovers, and users add overrides and are suspended.

mod calendar;
mod reference;

use serde_json::Value;
use syncnet::chat::State;
use syncnet::chat::command::{Command, LeaderCommand};
use syncnet::consensus::message::EntryKind;
use syncnet::internals::{AlertChange, OverridePlan, RotationPlan, bare};
use syncnet::model::{AccountChange, AccountRequest, AdminRequest, KeySecret, Operation, Outcome, Request, Response};
use syncnet::protocol::wire::auth::operator_key;
use syncnet::protocol::wire::entry;
use syncnet::types::{RoomId, Span};
use syncnet::util::rng::Rng;

use super::alerts::connection::Connection;
use super::alerts::users::add_account;
use super::coverage::Coverage;
use super::delivery::users::account;
use super::mixes::Mix;
use super::paging::USERS;
use super::paging::users::{act, key, open_session};
use super::plan::Plan;
use super::world::World;
use calendar::{DAY, Zone};
use reference::{Override, Rotation};

const MINUTE_MS: u64 = 60_000;
/// A handover may take this long after the cluster has been repaired.
const HANDOVER_TIMEOUT: Span = Span::from_ms(10_000);

struct Room {
    id: RoomId,
    rotation: Rotation,
    /// Whom the room was last told of.
    on_call: Option<usize>,
    /// Whether it must be told that the rotation skips a user.
    awaits_departure: bool,
}

struct Years {
    world: World,
    rng: Rng,
    rooms: Vec<Room>,
    suspended: Option<usize>,
    /// Says only which notices were posted.
    replica: State,
    entries: usize,
}

/// Runs one seed. One of its five rotations is daily if `has_daily`.
pub fn run(seed: u64, has_daily: bool) -> Result<Coverage, String> {
    let mut world = World::new(Plan { held_incarnations: 0, ..Mix::Alerts.draw(seed) });
    world.responses = Some(Vec::new());
    (0..world.servers.len()).for_each(|at| world.start(at));
    world.run_for(Span::from_ms(6_000));
    let mut years =
        Years { world, rng: Rng::new(seed), rooms: Vec::new(), suspended: None, replica: State::new(), entries: 0 };
    let result = years.run(has_daily);
    result.map_err(|text| format!("seed {seed}, at {} UTC: {text}", calendar::format(years.now())))?;
    Ok(years.world.coverage)
}

impl Years {
    fn run(&mut self, has_daily: bool) -> Result<(), String> {
        let end = self.now() + (5 * 365 + 2) * DAY;
        self.set_up(has_daily, end)?;
        while self.now() < end {
            let next = self.next_boundary();
            match self.rng.below(100) {
                ..2 => self.sleep_through(next)?,
                roll => {
                    self.world.skip_to(next as u64 * MINUTE_MS - self.rng.between(100, 1_500));
                    if roll < 12 {
                        self.fail_leader()?;
                    }
                }
            }
            self.settle(next)?;
            // The reference must not change while a handover is due.
            if self.next_boundary() > self.now() + 1 && self.rng.chance(8) {
                self.change_something()?;
                self.settle(next)?;
                self.check_preview()?;
            }
        }
        Ok(())
    }

    fn now(&self) -> i64 {
        (self.world.true_time_ms() / MINUTE_MS) as i64
    }

    fn next_boundary(&self) -> i64 {
        self.rooms.iter().map(|room| room.rotation.next_boundary(self.now())).min().expect("a room")
    }

    fn set_up(&mut self, has_daily: bool, end: i64) -> Result<(), String> {
        let start = self.now();
        USERS.iter().enumerate().try_for_each(|(user, name)| add_account(&mut self.world, name, &[key(user)]))?;
        // The clocks of the first three skip or repeat these times.
        let mut anytime = || self.rng.below(7 * DAY as u64) as i64;
        let offsets = [150, 90, 135, anytime(), anytime()];
        let zones = [Zone::Berlin, Zone::NewYork, Zone::LordHowe, Zone::Kolkata, Zone::Utc];
        let daily = has_daily.then(|| self.rng.below(3) as usize);
        for (at, (zone, offset)) in zones.into_iter().zip(offsets).enumerate() {
            let mut users = vec![1, 2, 3];
            self.rng.shuffle(&mut users);
            users.extend(self.rng.chance(50).then_some(1));
            let rotation = Rotation::new(zone, users, if daily == Some(at) { 1 } else { 7 }, offset, self.now()..end);
            let create = Operation::Create { room: format!("room{at}").as_str().into(), or_find: false };
            let Outcome::Room { room: id, .. } = self.submit(create)? else { return Err("no room".into()) };
            let names = rotation.users.iter().map(|user| USERS[*user].into()).collect();
            let plan = RotationPlan::new(names, &rotation.schedule, zone.name());
            self.rooms.push(Room { id, rotation, on_call: None, awaits_departure: false });
            self.submit(Operation::ConfigureAlerts {
                room: id,
                change: AlertChange::Rotation(Some(plan.into())).into(),
            })?;
        }
        self.settle(start)
    }

    /// Fails the leader within a moment of a handover.
    fn fail_leader(&mut self) -> Result<(), String> {
        let (before, after) = (Span(self.rng.below(2_000_000)), Span::from_ms(self.rng.between(500, 4_000)));
        self.wait(before)?;
        let Some(&leader) = self.world.leaders().first() else { return Ok(()) };
        match self.rng.below(4) {
            0 => self.world.kill(leader),
            1 => self.world.power_cut(leader),
            2 => self.world.pause(leader),
            _ => (0..self.world.servers.len())
                .filter(|it| *it != leader)
                .for_each(|it| self.world.cut(leader, it, true, true)),
        }
        self.world.coverage.increment("leaders failed at a handover");
        self.wait(after)?;
        self.repair()
    }

    /// Leaves the cluster without a quorum from now until some time after a handover.
    fn sleep_through(&mut self, handover: i64) -> Result<(), String> {
        let survivor = self.rng.below(self.world.servers.len() as u64 + 1) as usize;
        (0..self.world.servers.len()).filter(|at| *at != survivor).for_each(|at| self.world.power_cut(at));
        self.wait(Span::from_ms(2_000))?;
        let days = *self.rng.pick(&[1, 1, 20]).expect("three");
        self.world.skip_to((handover as u64 + self.rng.below(days * DAY as u64)) * MINUTE_MS + 5_000);
        self.wait(Span::from_ms(2_000))?;
        self.world.coverage.increment("outages across a handover");
        self.repair()
    }

    fn repair(&mut self) -> Result<(), String> {
        self.world.heal_all();
        self.world.await_convergence(Span::from_ms(30_000)).map(drop)
    }

    /// Waits until the log has reached a time, and every room knows who is on call. The servers trust a skipped time only
    /// after they have compared their clocks again, and a handover during an override posts nothing that would show it.
    fn settle(&mut self, time: i64) -> Result<(), String> {
        let deadline = self.world.now.after(HANDOVER_TIMEOUT);
        loop {
            self.wait(Span::from_ms(250))?;
            let is_told = |it: &&Room| {
                it.on_call == Some(it.rotation.on_call(self.now(), self.suspended)) && !it.awaits_departure
            };
            let log_time = (self.replica.clock().time_ms / MINUTE_MS) as i64;
            match self.rooms.iter().find(|room| !is_told(room)) {
                None if log_time >= time => return Ok(()),
                late if self.world.now >= deadline => {
                    return Err(format!("no handover in {:?}", late.map(|it| it.rotation.zone)));
                }
                _ => {}
            }
        }
    }

    /// Runs the world, and checks the notices that it has posted.
    fn wait(&mut self, span: Span) -> Result<(), String> {
        ensure!(self.world.run_for(span), "{}", self.world.failure.clone().unwrap_or_default());
        let mut posted = Vec::new();
        for entry in &self.world.oracle.entries()[self.entries..] {
            self.entries += 1;
            if entry.kind != EntryKind::Command {
                self.replica.skip(entry.index);
                continue;
            }
            self.replica.begin(entry.index);
            for parsed in entry::parse_commands(&entry.payload).map_err(|error| error.to_string())? {
                let (stamp, command) = parsed.map_err(|error| error.to_string())?;
                if !self.replica.command(&stamp, &command).items.is_empty()
                    && let Command::Leader(LeaderCommand::Notice(notice)) = bare(&command)
                    && notice.user == "on-call rotation"
                {
                    posted.push((notice.clone(), (stamp.time_ms / MINUTE_MS) as i64));
                }
            }
        }
        posted.iter().try_for_each(|(notice, time)| self.check_notice(notice.room, &notice.text, *time))
    }

    fn check_notice(&mut self, id: RoomId, text: &str, time: i64) -> Result<(), String> {
        let room = self.rooms.iter_mut().find(|room| room.id == id).ok_or("a room without a rotation")?;
        let (zone, user) = (room.rotation.zone, room.rotation.on_call(time, self.suspended));
        let is_handover = room.on_call.replace(user) != Some(user);
        let skipped = self.suspended.filter(|_| std::mem::take(&mut room.awaits_departure));
        ensure!(is_handover || skipped.is_some(), "a handover is early or repeated in {zone:?}: {text}");
        let skips = skipped.map(|it| format!("The rotation skips {}, who can no longer read this room. ", USERS[it]));
        let end = room.rotation.next_change(time, self.suspended);
        let until = end.map(|at| format!(" until {} ", calendar::format(zone.local(at)))).unwrap_or_default();
        let sign = if is_handover { "@" } else { "" };
        let expected = format!("{}{sign}{} is on call{until}", skips.unwrap_or_default(), USERS[user]);
        ensure!(text.starts_with(&expected), "{zone:?} has {text:?} instead of {expected:?}");
        self.world.coverage.add("handovers", is_handover.into());
        Ok(())
    }

    fn change_something(&mut self) -> Result<(), String> {
        let (now, at, user) = (self.now(), self.rng.below(5) as usize, 1 + self.rng.below(3) as usize);
        if self.rng.chance(25) || self.suspended == Some(user) {
            return self.toggle_suspension(user);
        }
        let (room, users) = (&mut self.rooms[at], vec![USERS[user].into()]);
        room.rotation.overrides.retain(|it| it.times.end > now);
        let zone = room.rotation.zone;
        let change = if self.rng.chance(30) {
            // Its own message announces it.
            if room.on_call.replace(user) == Some(user) {
                return Ok(());
            }
            let times = now..room.rotation.next_handover(now);
            room.rotation.overrides.retain(|it| it.is_planned);
            room.rotation.overrides.push(Override { times, user, is_planned: false });
            AlertChange::OnCall(users)
        } else {
            let from = zone.local(now) + self.rng.between(180, 20 * DAY as u64) as i64;
            let to = from + self.rng.between(180, 9 * DAY as u64) as i64;
            let times = zone.first_reached(from)..zone.first_reached(to);
            room.rotation.overrides.push(Override { times, user, is_planned: true });
            AlertChange::Override(OverridePlan::new(users, &calendar::format(from), &calendar::format(to)).into())
        };
        self.world.coverage.increment("overrides");
        self.submit(Operation::ConfigureAlerts { room: self.rooms[at].id, change: change.into() }).map(drop)
    }

    /// Suspends a user, or restores the one who is suspended.
    fn toggle_suspension(&mut self, user: usize) -> Result<(), String> {
        let name = USERS[self.suspended.unwrap_or(user)].to_string();
        self.suspended = self.suspended.is_none().then_some(user);
        self.rooms.iter_mut().for_each(|room| room.awaits_departure = self.suspended.is_some());
        let config = &self.world.plan.config;
        let operator = KeySecret(operator_key(&config.name, config.secrets.first()));
        let change = AdminRequest::Change { name, change: AccountChange::Suspended(self.suspended.is_some()) };
        let connection = Connection::open(&mut self.world, 0, operator);
        let response = connection.call(&mut self.world, account(connection, AccountRequest::Administer(change)))?;
        ensure!(matches!(response, Response::Account { .. }), "cannot suspend or restore a user: {response:?}");
        self.world.coverage.increment("suspensions and returns");
        Ok(())
    }

    /// Checks what a client is shown of the next four weeks.
    fn check_preview(&mut self) -> Result<(), String> {
        let server = self.rng.below(self.world.servers.len() as u64) as usize;
        let connection = Connection::open(&mut self.world, server, key(0));
        for at in 0..self.rooms.len() {
            let request = Request::AlertSettings { id: 1, room: Some(self.rooms[at].id), after: None };
            let Response::AlertSettings { settings, .. } = connection.call(&mut self.world, request)? else {
                return Err("no settings".into());
            };
            let (settings, rotation) = (serde_json::to_value(settings).expect("JSON"), &self.rooms[at].rotation);
            let on_call = |time| Value::from([USERS[rotation.on_call(time, self.suspended)]]);
            let mut time = self.now();
            ensure!(settings["on_call"] == on_call(time), "the wrong user is on call: {settings}");
            for shift in settings["rotation"]["shifts"].as_array().ok_or("no shifts")? {
                let [start, end] = ["start", "end"].map(|it| shift[it].as_i64().unwrap_or(0) / MINUTE_MS as i64);
                ensure!(start == time || (start < time && time == self.now()), "a gap before {shift} in {settings}");
                while time < end {
                    ensure!(shift["users"] == on_call(time), "{shift} is wrong at {time} in {settings}");
                    time = rotation.next_boundary(time);
                }
                ensure!(time == end, "{shift} ends at no handover in {settings}");
            }
            ensure!(time >= self.now() + 28 * DAY, "less than four weeks are shown: {settings}");
        }
        connection.close(&mut self.world);
        Ok(())
    }

    fn submit(&mut self, operation: Operation<'static>) -> Result<Outcome, String> {
        let server = self.rng.below(self.world.servers.len() as u64) as usize;
        let connection = Connection::open(&mut self.world, server, key(0));
        let Response::Opened { session, .. } = connection.call(&mut self.world, open_session(connection, 0))? else {
            return Err("no session".into());
        };
        let response = connection.call(&mut self.world, act(0, session, 1, operation))?;
        connection.call(&mut self.world, act(0, session, 2, Operation::Close))?;
        connection.close(&mut self.world);
        match response {
            Response::Acks(acks) if !matches!(acks[0].outcome, Outcome::Refused(_)) => Ok(acks[0].outcome.clone()),
            other => Err(format!("a change was rejected: {other:?}")),
        }
    }
}
