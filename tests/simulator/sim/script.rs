//! Runs text scenarios on the simulator. Each line is one command, and `#` starts a comment. Only `wait`, `create` and
//! `expect` advance virtual time. `expect` waits up to 1 s for its condition, unless `within` sets another timeout.
//!
//! - Setup, before any other command: `servers N`, `spares N` (machines that can join), `rings 2 0 1`, `election
//!   highest|lcr`, `leader preferred|sticky`, `routing forward|redirect`, `ordering home`, `failure-timeout 3s`.
//! - `for victim in server1 server2` runs the scenario once per value, with `$victim` replaced. Several such lines run
//!   every combination.
//! - Processes: `start|kill|power-cut|pause|resume|stop` with `all` or server names, `hang-disk server1 2s`, `fill-disk
//!   server1 5s`, `clock server1 -1h`.
//! - Disks: `unmount server1` restarts it with an empty one, and `remount server1` with the old one again.
//! - Network: `partition server1 | server2 server3`, `cut server1 server2`, `one-way server1 -> server2`, `reset
//!   server1 server2`, `multicast dead|works`, `heal`. `cut-link server1 server2` and `one-way-link server1 -> server2`
//!   let datagrams through. `isolate both|in|out server1` cuts a server off from all others.
//! - Clients: `client ann server1 server2` (the servers to try, in order; an undeclared client knows all), `create ann
//!   ops`, `create-again ann ops`, `join ann ops`, `say ann ops hello world` (two messages), `follow ann ops`, `read
//!   ann ops`, `rename ann bea`.
//! - Membership: `member add server4`, `member add server4 replica`, `member promote|remove server1 server2`, `member
//!   replace server1 server4`, `switch-off server1` (for good).
//! - Room homes: see `homes::script`. Wall clocks: see `timestamps`.
//! - Expectations: see [`Script::expect`].

use std::collections::BTreeMap;
use std::sync::Arc;

use syncnet::client::core::calls::{Input, room_name, user_name};
use syncnet::config::{Config, Election, LeaderMode, Routing};
use syncnet::consensus::ReplicaRole;
use syncnet::model::{EventKind, MemberChange, MemberRole, Operation, RoomOrdering, StartAt};
use syncnet::types::{RingPosition, RoomId, Seq, Span};

use super::faults::Healing;
use super::homes::script::ScriptedRequest;
use super::plan::{Plan, format_time, server_id};
use super::world::{SimEvent, World};

/// The default timeout of an expectation.
const DEFAULT_TIMEOUT: Span = Span::from_ms(1_000);
/// The polling interval of an expectation.
const POLL_INTERVAL: Span = Span::from_ms(2);

/// A running scenario.
pub struct Script {
    plan: Plan,
    world: Option<World>,
    clients: BTreeMap<String, usize>,
    pub(super) request: ScriptedRequest,
    trace: bool,
}

/// Runs a scenario. An error gives the line, the expectation and the actual value.
pub fn run(name: &str, text: &str, trace: bool) -> Result<(), String> {
    if let Some(line) = text.lines().find(|line| line.starts_with("for ")) {
        let words: Vec<&str> = line.split_whitespace().collect();
        let ["for", variable, "in", values @ ..] = &words[..] else { return Err(format!("{name}: invalid {line}")) };
        return values.iter().try_for_each(|value| {
            let text = text.replacen(line, "", 1).replace(&format!("${variable}"), value);
            run(&format!("{name} {variable}={value}"), &text, trace)
        });
    }
    let (clients, request) = Default::default();
    let mut script = Script { plan: Plan::fault_free(3), world: None, clients, request, trace };
    for (number, line) in text.lines().enumerate() {
        let line = line.split('#').next().unwrap_or_default().trim();
        if line.is_empty() {
            continue;
        }
        let words: Vec<&str> = line.split_whitespace().collect();
        let outcome = script.command(&words).and_then(|()| script.check_invariants());
        if let Err(text) = outcome {
            let logged = script.last_events();
            return Err(format!("{name}:{}: {line}\n    {text}\n{logged}", number + 1));
        }
    }
    Ok(())
}

pub(super) fn parse_offset_ms(text: &str) -> Result<i64, String> {
    let (sign, time) = text.strip_prefix('-').map_or((1, text), |rest| (-1, rest));
    Ok(sign * parse_span(time)?.as_ms() as i64)
}

pub(super) fn parse_span(text: &str) -> Result<Span, String> {
    let number = |digits: &str| digits.parse::<u64>().map_err(|_| format!("invalid duration {text}"));
    if let Some(ms) = text.strip_suffix("ms") {
        return Ok(Span::from_ms(number(ms)?));
    }
    if let Some(s) = text.strip_suffix('s') {
        return Ok(Span::from_ms(number(s)? * 1000));
    }
    if let Some(h) = text.strip_suffix('h') {
        return Ok(Span::from_ms(number(h)? * 3_600_000));
    }
    Err(format!("invalid duration {text}: expected a value such as 10ms, 2s or 1h"))
}

impl Script {
    pub(super) fn world(&mut self) -> &mut World {
        let (plan, trace) = (&self.plan, self.trace);
        self.world.get_or_insert_with(|| {
            let mut world = World::new(plan.clone());
            world.keep_log_lines = true;
            world.trace = trace;
            world
        })
    }

    fn configure(&mut self, change: impl FnOnce(&mut Config)) -> Result<(), String> {
        if self.world.is_some() {
            return Err("setup commands must come before all others".into());
        }
        change(Arc::make_mut(&mut self.plan.config));
        Ok(())
    }

    fn check_invariants(&self) -> Result<(), String> {
        let failure = self.world.as_ref().and_then(|world| world.failure.clone());
        failure.map_or(Ok(()), |text| Err(format!("invariant violated {text}")))
    }

    fn last_events(&self) -> String {
        let Some(world) = &self.world else { return String::new() };
        let from = world.log_lines.len().saturating_sub(12);
        let mut text = format!("    at {}; last server log lines:\n", format_time(world.now).trim());
        for (at, server, logged) in &world.log_lines[from..] {
            text += &format!("    {} {}: {logged}\n", format_time(*at), server_id(*server));
        }
        text
    }

    pub(super) fn server(&self, name: &str) -> Result<usize, String> {
        let found = (0..self.plan.machines()).find(|&at| server_id(at).as_str() == name);
        found.ok_or_else(|| format!("unknown server {name}"))
    }

    pub(super) fn servers(&self, names: &[&str]) -> Result<Vec<usize>, String> {
        match names {
            [] | ["all"] => Ok((0..self.plan.machines()).collect()),
            names => names.iter().map(|name| self.server(name)).collect(),
        }
    }

    pub(super) fn room(&mut self, name: &str) -> Result<RoomId, String> {
        let known = self.world().oracle.known_rooms.get(name).copied();
        known.ok_or_else(|| format!("room {name} has not been created"))
    }

    pub(super) fn client_index(&mut self, name: &str) -> usize {
        if let Some(&at) = self.clients.get(name) {
            return at;
        }
        let all = self.world().in_service();
        let at = self.world().add_client_with_random_key(name, &all, true);
        self.clients.insert(name.to_string(), at);
        at
    }

    fn command(&mut self, words: &[&str]) -> Result<(), String> {
        match words {
            ["servers", count] => {
                let count: usize = count.parse().map_err(|_| "invalid number of servers")?;
                self.plan = Plan::fault_free(count);
                Ok(())
            }
            ["spares", count] => {
                self.plan.spares = count.parse().map_err(|_| "invalid number of spares")?;
                Ok(())
            }
            [what @ ("unmount" | "remount"), name] => {
                let (at, swap) =
                    (self.server(name)?, if *what == "unmount" { World::unmount_disk } else { World::remount_disk });
                swap(self.world(), at).then_some(()).ok_or("the disk cannot be swapped now".into())
            }
            ["member", rest @ ..] => self.member_command(rest),
            ["rings", rings @ ..] => {
                let rings: Vec<u16> = rings.iter().filter_map(|ring| ring.parse().ok()).collect();
                self.configure(|config| {
                    config.servers.iter_mut().zip(&rings).for_each(|(s, &ring)| s.ring = RingPosition(ring));
                })
            }
            ["election", "highest"] => self.configure(|config| config.election = Election::Highest),
            ["election", "lcr"] => self.configure(|config| config.election = Election::Lcr),
            ["leader", "preferred"] => self.configure(|config| config.leader = LeaderMode::Preferred),
            ["leader", "sticky"] => self.configure(|config| config.leader = LeaderMode::Sticky),
            ["routing", "forward"] => self.configure(|config| config.routing = Routing::Forward),
            ["routing", "redirect"] => self.configure(|config| config.routing = Routing::Redirect),
            ["ordering", "home"] => self.configure(|config| config.ordering = RoomOrdering::Home),
            ["failure-timeout", time] => {
                let time = parse_span(time)?;
                self.configure(|config| config.timing.failure_timeout = time)
            }
            ["wait", time] => {
                let time = parse_span(time)?;
                self.world().run_for(time);
                Ok(())
            }
            [what @ ("start" | "kill" | "power-cut" | "pause" | "resume" | "stop" | "switch-off"), names @ ..] => {
                let servers = self.servers(names)?;
                let world = self.world();
                for at in servers {
                    match *what {
                        "start" => world.start(at),
                        "kill" => world.kill(at),
                        "power-cut" => world.power_cut(at),
                        "pause" => world.pause(at),
                        "resume" => world.resume(at),
                        "switch-off" => world.switch_off(at),
                        _ => {
                            world.step(at, syncnet::node::Input::Stop);
                            world.wake_server(at);
                        }
                    }
                }
                Ok(())
            }
            ["hang-disk", name, time] => {
                let (at, time) = (self.server(name)?, parse_span(time)?);
                let world = self.world();
                world.servers[at].disk_hangs_until = world.now.after(time);
                Ok(())
            }
            ["fill-disk", name, time] => {
                let (at, time) = (self.server(name)?, parse_span(time)?);
                let world = self.world();
                let disk = &world.servers[at].disk.disk;
                disk.set_space(Some(disk.used()));
                world.schedule_after(time, SimEvent::Heal(Healing::Space(at)));
                Ok(())
            }
            ["clock", name, skew] => {
                let at = self.server(name)?;
                self.world().set_wall_clock(at, parse_offset_ms(skew)?);
                Ok(())
            }
            ["reset-time", "at", name] => self.server(name).map(|at| self.world().reset_time(at)),
            ["read-since", name, room, period] => self.read_since(name, room, period),
            ["expect", rest @ ..] => self.expect(rest),
            _ => self.network(words).or_else(|unknown| match unknown {
                None => self.home_command(words).unwrap_or_else(|| self.client_command(words)),
                Some(text) => Err(text),
            }),
        }
    }

    /// Runs a network command. Returns `Err(None)` for any other command.
    fn network(&mut self, words: &[&str]) -> Result<(), Option<String>> {
        let mut cuts = Vec::new();
        match words {
            ["partition", sides @ ..] => {
                let sides: Vec<Vec<usize>> =
                    sides.split(|&word| word == "|").map(|side| self.servers(side)).collect::<Result<_, _>>()?;
                for (n, one) in sides.iter().enumerate() {
                    for other in sides.iter().enumerate().filter(|&(m, _)| m != n).flat_map(|(_, side)| side) {
                        cuts.extend(one.iter().map(|&at| (at, *other)));
                    }
                }
            }
            ["cut", a, b] => {
                let (a, b) = (self.server(a)?, self.server(b)?);
                cuts.extend([(a, b), (b, a)]);
            }
            ["isolate", direction, name] => {
                let at = self.server(name)?;
                for other in (0..self.plan.machines()).filter(|other| *other != at) {
                    cuts.extend((*direction != "in").then_some((at, other)));
                    cuts.extend((*direction != "out").then_some((other, at)));
                }
            }
            ["one-way", a, "->", b] => cuts.push((self.server(a)?, self.server(b)?)),
            ["cut-link", a, b] => {
                let (a, b) = (self.server(a)?, self.server(b)?);
                [(a, b), (b, a)].into_iter().for_each(|(a, b)| self.world().cut(a, b, true, false));
            }
            ["one-way-link", a, "->", b] => {
                let (a, b) = (self.server(a)?, self.server(b)?);
                self.world().cut(a, b, true, false);
            }
            ["reset", a, b] => {
                let (a, b) = (self.server(a)?, self.server(b)?);
                self.world().reset_link(a, b);
            }
            ["multicast", state @ ("dead" | "works")] => self.world().net.multicast_dead = *state == "dead",
            ["heal"] => {
                let count = self.plan.machines();
                let world = self.world();
                (0..count * count).for_each(|pair| world.uncut(pair / count, pair % count));
            }
            _ => return Err(None),
        }
        for (from, to) in cuts {
            self.world().cut(from, to, true, true);
        }
        Ok(())
    }

    fn member_command(&mut self, words: &[&str]) -> Result<(), String> {
        let ids = |names| self.servers(names).map(|servers| servers.into_iter().map(server_id).collect());
        let change = match words {
            ["add", name, role @ ..] => {
                let at = self.server(name)?;
                self.world().add_machine(at, RingPosition(at as u16), role == ["replica"]);
                return Ok(());
            }
            ["promote", names @ ..] => MemberChange::Promote(ids(names)?),
            ["remove", names @ ..] => MemberChange::Remove(ids(names)?),
            ["replace", old, new] => {
                MemberChange::Replace { old: server_id(self.server(old)?), new: server_id(self.server(new)?) }
            }
            _ => return Err("unknown command".into()),
        };
        self.world().request_change(change);
        Ok(())
    }

    fn client_command(&mut self, words: &[&str]) -> Result<(), String> {
        match words {
            ["client", name, known @ ..] => {
                let known = self.servers(known)?;
                let at = self.world().add_client_with_random_key(name, &known, true);
                self.clients.insert((*name).to_string(), at);
                Ok(())
            }
            ["create", name, room] => {
                let at = self.client_index(name);
                self.world().create_room(at, room, true);
                self.world().step_client(at, Input::Timer);
                let room = (*room).to_string();
                self.until(Span::from_ms(5_000), &|script| {
                    let known = script.world().oracle.known_rooms.contains_key(&room);
                    if known { Ok(()) } else { Err("the room to be created".into()) }
                })
            }
            ["create-again", name, room] => {
                let at = self.client_index(name);
                self.world().create_room(at, room, false);
                self.world().step_client(at, Input::Timer);
                Ok(())
            }
            ["join", name, room] => self.submit(name, Operation::Join { room: room_name(room) }),
            ["rename", name, new] => self.submit(name, Operation::Rename { name: user_name(new) }),
            ["say", name, room, texts @ ..] => {
                let (at, room) = (self.client_index(name), self.room(room)?);
                let world = self.world();
                texts.iter().for_each(|text| world.post_in(at, room, (*text).to_string(), None));
                world.step_client(at, Input::Timer);
                Ok(())
            }
            [what @ ("follow" | "read"), name, room] => {
                let (at, room) = (self.client_index(name), self.room(room)?);
                let world = self.world();
                world.clients[at].lines.clear();
                world.clients[at].ended.clear();
                let from = StartAt::AfterSeq(Seq(0));
                if *what == "read" {
                    world.read_now(at, room, from)
                } else {
                    world.follow_from(at, room, from)
                }
                world.step_client(at, Input::Timer);
                Ok(())
            }
            _ => Err("unknown command".into()),
        }
    }

    pub(super) fn submit(&mut self, name: &str, operation: Operation<'static>) -> Result<(), String> {
        let at = self.client_index(name);
        self.world().submit_operation(at, operation);
        self.world().step_client(at, Input::Timer);
        Ok(())
    }

    /// Polls until a condition holds or the timeout expires.
    fn until(&mut self, timeout: Span, condition: &dyn Fn(&mut Script) -> Result<(), String>) -> Result<(), String> {
        let end = self.world().now.after(timeout);
        loop {
            self.check_invariants()?;
            match condition(self) {
                Ok(()) => return Ok(()),
                Err(text) if self.world().now >= end => return Err(format!("expected {text}")),
                Err(_) => self.world().run_for(POLL_INTERVAL),
            };
        }
    }

    /// Runs an `expect` command:
    ///
    /// - `leader NAME|none`: all running servers agree on the leader.
    /// - `leads NAME`: the server considers itself the leader.
    /// - `history ROOM = a b c`, `rooms a b c`, `people ROOM a b`: true on every running server.
    /// - `said TEXT …`: some server has logged the text.
    /// - `members server1 server2:learner`: the committed membership. A name without a role is a voter.
    /// - `rejected TEXT …`: the reason for rejecting the last membership change contains the text.
    /// - `hops A B C A`: the ring election token of A took this path.
    /// - `role NAME ROLE`, `acked NAME N`, `shown NAME = a b c`, `read NAME fresh|stale`, `connected NAME SERVER`,
    ///   `refused NAME Code`, `redirects`, `quarantines N`, `stopped NAME`, `healthy`.
    ///
    /// Any expectation can end with `within TIME` to set its timeout, or with `for TIME` to require that it holds for
    /// that whole period.
    fn expect(&mut self, words: &[&str]) -> Result<(), String> {
        let (words, within, lasting) = match words {
            [words @ .., "within", time] => (words, parse_span(time)?, None),
            [words @ .., "for", time] => (words, Span(0), Some(parse_span(time)?)),
            words => (words, DEFAULT_TIMEOUT, None),
        };
        let words: Vec<String> = words.iter().map(ToString::to_string).collect();
        let condition = |script: &mut Script| {
            let words: Vec<&str> = words.iter().map(String::as_str).collect();
            script.evaluate(&words)
        };
        let Some(lasting) = lasting else {
            return self.until(within, &condition);
        };
        let end = self.world().now.after(lasting);
        while self.world().now < end {
            condition(self).map_err(|text| format!("expected throughout: {text}"))?;
            self.world().run_for(POLL_INTERVAL);
            self.check_invariants()?;
        }
        Ok(())
    }

    fn evaluate(&mut self, words: &[&str]) -> Result<(), String> {
        match words {
            ["leader", name] => self.check_leader(name),
            ["dated", text, offset] => self.check_dated(text, offset),
            ["clock-problems", name, "=", codes @ ..] => self.check_clock_problems(name, codes),
            ["leads", name] => {
                let at = self.server(name)?;
                let leaders: Vec<_> = self.world().leaders().into_iter().map(server_id).collect();
                equal(&format!("{name} to lead"), leaders.contains(&server_id(at)), true, &leaders)
            }
            ["role", name, role] => {
                let at = self.server(name)?;
                let actual = self.world().servers[at].node().map(|node| node.cluster().role());
                let expected = match *role {
                    "leader" => ReplicaRole::Leader,
                    "follower" => ReplicaRole::Follower,
                    "candidate" => ReplicaRole::Candidate,
                    _ => ReplicaRole::Learner,
                };
                equal(&format!("{name} to be {role}"), actual, Some(expected), &actual)
            }
            ["acked", name, count] => {
                let at = self.client_index(name);
                let acked = self.world().clients[at].acked.to_string();
                equal(&format!("{count} messages of {name} acknowledged"), acked.as_str(), *count, &acked)
            }
            ["history", room, "=", texts @ ..] => {
                let room = self.room(room)?;
                let items = self.world().oracle.rooms.get(&room).cloned().unwrap_or_default();
                let logged: Vec<String> = items
                    .into_iter()
                    .filter_map(|event| match event.kind {
                        EventKind::Message(text) => Some(text.into_owned()),
                        _ => None,
                    })
                    .collect();
                equal(
                    &format!("history {texts:?}"),
                    logged.iter().map(String::as_str).collect(),
                    texts.to_vec(),
                    &logged,
                )?;
                self.check_same_states()
            }
            ["shown", name, "=", texts @ ..] => {
                let at = self.client_index(name);
                let lines = self.world().clients[at].lines.clone();
                let messages: Vec<&str> =
                    lines.iter().map(|(_, text)| text.as_str()).filter(|text| !text.starts_with('(')).collect();
                equal(&format!("{name} to receive {texts:?}"), messages.clone(), texts.to_vec(), &messages)
            }
            ["read", name, kind] => {
                let at = self.client_index(name);
                let ended = self.world().clients[at].ended.last().map(|&(_, fresh)| fresh);
                equal(&format!("{name} to get a {kind} response"), ended, Some(*kind == "fresh"), &ended)
            }
            ["rooms", names @ ..] => {
                self.check_same_states()?;
                let model = self.world().oracle.model();
                let rooms: Vec<String> = model.rooms_after(RoomId(0)).map(|room| room.name.shown.to_string()).collect();
                equal(&format!("rooms {names:?}"), rooms.iter().map(String::as_str).collect(), names.to_vec(), &rooms)
            }
            ["people", room, names @ ..] => {
                self.check_same_states()?;
                let room = self.room(room)?;
                let users = self.world().oracle.model().users_in(room);
                equal(&format!("users {names:?}"), users.iter().map(String::as_str).collect(), names.to_vec(), &users)
            }
            ["connected", name, server] => {
                let (at, server) = (self.client_index(name), self.server(server)?);
                let actual = self.world().clients[at].server;
                equal(
                    &format!("{name} to be connected to {}", server_id(server)),
                    actual,
                    Some(server_id(server)),
                    &actual,
                )
            }
            ["refused", name, code] => {
                let at = self.client_index(name);
                let codes: Vec<String> =
                    self.world().clients[at].rejections.iter().map(|code| format!("{code:?}")).collect();
                equal(&format!("{name} to be rejected with {code}"), codes.iter().any(|c| c == code), true, &codes)
            }
            ["members", expected @ ..] => {
                let members = self.world().oracle.members.current().into_iter().flat_map(|current| &current.members);
                let describe = |id, role| match role {
                    MemberRole::Voter => format!("{id}"),
                    role => format!("{id}:{}", role.name()),
                };
                let actual: Vec<String> = members.map(|member| describe(member.id, member.role)).collect();
                equal(&format!("members {expected:?}"), actual.join(" "), expected.join(" "), &actual)
            }
            ["rejected", text @ ..] => {
                let (text, reason) = (text.join(" "), &self.world().membership.last_rejection);
                equal(&format!("a change to be rejected with \"{text}\""), reason.contains(&text), true, reason)
            }
            ["redirects"] => {
                let redirects = self.world().coverage.get("redirects");
                equal("a client to be redirected to the leader", redirects > 0, true, &redirects)
            }
            ["quarantines", count] => {
                let actual = self.world().coverage.get("directories quarantined").to_string();
                equal(&format!("{count} directories to be quarantined"), actual.as_str(), *count, &actual)
            }
            ["stopped", name] => {
                let at = self.server(name)?;
                let runs = self.world().servers[at].node().is_some();
                equal(&format!("{name} to have stopped"), runs, false, &"still running")
            }
            ["said", text @ ..] => {
                let text = text.join(" ");
                let found = self.world().log_lines.iter().any(|(_, _, logged)| logged.contains(&text));
                equal(&format!("a server to log \"{text}\""), found, true, &"no such line")
            }
            ["hops", path @ ..] => {
                let paths = self.token_paths(path.first().copied().unwrap_or_default());
                equal(&format!("a token to take the path {path:?}"), paths.iter().any(|p| p == path), true, &paths)
            }
            ["healthy"] => {
                let missing = self.world().convergence_blocker();
                equal("the cluster to be healthy", missing.is_none(), true, &missing)
            }
            _ => self.evaluate_homes(words).unwrap_or_else(|| Err("a known expectation".into())),
        }
    }

    fn check_leader(&mut self, name: &str) -> Result<(), String> {
        let expected = if name == "none" { None } else { Some(server_id(self.server(name)?)) };
        let world = self.world();
        let mut views = Vec::new();
        for server in world.servers.iter().filter(|server| server.is_running()) {
            views.push((server.id, server.node().and_then(|node| node.cluster().leader())));
        }
        let agreed = !views.is_empty() && views.iter().all(|&(_, leader)| leader == expected);
        let leads =
            expected.is_none() || world.leaders().into_iter().map(server_id).any(|leader| Some(leader) == expected);
        equal(&format!("leader {name}"), agreed && leads, true, &views)
    }

    /// Checks that every running server has applied the whole log and has the same state.
    fn check_same_states(&mut self) -> Result<(), String> {
        let world = self.world();
        for server in &world.servers {
            if let Some(node) = server.node()
                && node.state() != world.oracle.model()
            {
                let (has, all) = (node.state().applied(), world.oracle.entries().len());
                return Err(format!("{} to have applied all of the log\n    found: {has} of {all}", server.id));
            }
        }
        Ok(())
    }

    /// Returns the path of a server's election token in each round, parsed from the servers' log lines.
    fn token_paths(&mut self, origin: &str) -> Vec<Vec<String>> {
        let mark = format!("token of {origin} ");
        let mut paths: Vec<Vec<String>> = Vec::new();
        for (_, _, logged) in self.world().log_lines.iter().filter(|(_, _, logged)| logged.contains(&mark)) {
            let Some((before, to)) = logged.rsplit_once(" to ") else {
                continue;
            };
            if before.contains("hop 1,") {
                paths.push(vec![origin.to_string()]);
            }
            if let Some(path) = paths.last_mut() {
                path.push(to.to_string());
            }
        }
        paths
    }
}

/// Compares two values, and describes the expectation and the actual value on a mismatch.
fn equal<T: PartialEq>(what: &str, actual: T, expected: T, found: &dyn std::fmt::Debug) -> Result<(), String> {
    if actual == expected { Ok(()) } else { Err(format!("{what}\n    found: {found:?}")) }
}
