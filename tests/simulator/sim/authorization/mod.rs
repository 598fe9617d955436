//! The authorization mix: many principals send random requests, and the results are checked against a reference model.
//!
//! | module | job |
//! |---|---|
//! | `model`, `names`, `timeline` | the reference model: permissions, room names, messages |
//! | `checker`, `credentials`, `operations` | check each successful command at its log position |
//! | `reads`, `members`, `notifications` | check each response at the serving server's applied position |
//! | `ownership`, `integrations`, `monitors`, `ownership_reads` | the same for offboarding, reset links, team integrations and monitors |
//! | `identities` | the same for single sign-on, syncs and pairings |
//! | `links` | what a link grants, and what undoing it ends |
//! | `passwords` | the setting that turns passwords off, and emergency accounts |
//! | `look_alikes` | checks that no new name of a bot or a room imitates another |
//! | `denials` | checks that no permitted request is denied |
//! | `destinations` | checks the changes to destinations, what is sent to them, and their take links |
//! | `files` | checks the commands and responses about files, in the file access mix |
//! | `workload`, `file_workload`, `ownership_workload`, `identity_workload`, `on_call_workload`, `requests` | generate and record requests |
//! | `client`, `codecs`, `connections` | send the requests through the server's real codecs |
//!
//! Every request that succeeded must have been permitted, and none that was denied. `coverage_minimums` ensures that
//! there are enough of both for this to be meaningful.

mod backups;
mod checker;
mod client;
mod codecs;
mod connections;
mod credentials;
mod denials;
pub mod destinations;
mod file_workload;
mod files;
pub mod identities;
mod identity_workload;
mod integrations;
mod links;
mod look_alikes;
mod members;
mod model;
mod monitors;
mod names;
mod notifications;
mod on_call_workload;
mod operations;
mod ownership;
mod ownership_reads;
mod ownership_workload;
mod passwords;
mod reads;
mod requests;
mod selections;
mod timeline;
mod workload;

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;

use syncnet::config::Config;
use syncnet::model::{AuthMode, KeySecret, Operation, Request};
use syncnet::protocol::wire::auth::operator_key;
use syncnet::types::{ConnId, ServerId, SessionId, Span};
use syncnet::util::rng::Rng;

use super::delivery::receivers::Receivers;
use super::plan::Delay;
use super::world::{SimEvent, World};
use checker::Checker;
use client::{Client, Protocol};
use connections::Connection;
use model::{Credential, KeyNumber};
use reads::Read;
use requests::Sender;
use workload::Workload;

/// For each phase, its duration and the mean time between client steps, both in milliseconds. The phases last long
/// enough for reminders set in the first phase to fire, which takes a minute. The total stays below two minutes, which
/// is how long servers recognize a retried account change.
const PHASES: [(u64, u64); 3] = [(18_000, 18), (50_000, 2_000), (12_000, 60)];
/// The phases of the file access mix, which does not wait for reminders.
const FILE_PHASES: [(u64, u64); 1] = [(9_000, 18)];
const CONNECTIONS: u64 = 12;
const HASH_DELAY: Delay = Delay { low: 1_000, high: 80_000, slow: 10 };
const AUTHS: [AuthMode; 5] = [AuthMode::Open, AuthMode::Open, AuthMode::Open, AuthMode::Accounts, AuthMode::Closed];

pub struct Authorization {
    rng: Rng,
    checker: Checker,
    /// The `auth` setting in each server's configuration file.
    file_auths: Vec<AuthMode>,
    /// The last mode that each server has received from each other one.
    announced_auths: BTreeMap<(usize, ServerId), AuthMode>,
    connections: BTreeMap<ConnId, Connection>,
    /// Reads that cannot be checked until the checker has reached their log position.
    reads: Vec<(ConnId, Read)>,
}

impl Authorization {
    pub fn on_auth_announced(&mut self, at: usize, from: ServerId, auth: AuthMode) {
        self.announced_auths.insert((at, from), auth);
    }

    fn heard_auth(&self, at: usize) -> AuthMode {
        self.announced_auths.iter().filter(|((to, _), _)| *to == at).map(|(_, auth)| *auth).max().unwrap_or_default()
    }

    /// Returns a server's configuration.
    pub fn config(&self, at: usize, common: &Config) -> Arc<Config> {
        let mut config = common.clone();
        config.chat.auth = self.file_auths[at];
        Arc::new(config)
    }

    pub fn hash_delay(&mut self) -> Span {
        HASH_DELAY.draw(&mut self.rng)
    }
}

/// Keeps a server down until the health room has an alert about it.
fn raise_health_alert(world: &mut World) {
    world.kill(0);
    world.run_for(Span::from_ms(310_000));
    world.start(0);
    world.run_for(Span::from_ms(3_000));
}

/// Runs one seed.
pub fn run(world: &mut World) {
    let mut rng = Rng::new(world.plan.seed ^ 0xA071_0123);
    let auths = if world.plan.has_identities {
        &[AuthMode::Closed]
    } else if rng.chance(35) {
        &AUTHS[..1]
    } else {
        &AUTHS
    };
    let file_auths = world.servers.iter().map(|_| *rng.pick(auths).expect("an auth")).collect();
    let (announced_auths, connections, reads) = Default::default();
    world.authorization = Some(Authorization {
        rng: rng.child(),
        checker: Checker::new(),
        file_auths,
        announced_auths,
        connections,
        reads,
    });
    world.authorization().checker.requests.includes_settings = world.plan.seed.is_multiple_of(4);
    world.authorization().checker.requests.includes_schedules = world.plan.seed.is_multiple_of(5);
    world.authorization().checker.requests.includes_look_alikes = world.plan.seed.is_multiple_of(7);
    world.authorization().checker.requests.includes_ownership = world.plan.has_ownership;
    world.authorization().checker.requests.includes_identities = world.plan.has_identities;
    world.receivers = world.plan.has_ownership.then(|| Receivers::new(world.plan.seed));
    (0..world.servers.len()).for_each(|at| world.start(at));
    world.run_for(Span::from_ms(3_000));
    if world.plan.seed % 8 == 3 {
        raise_health_alert(world);
    }
    world.faults_active = true;
    world.schedule_after(Span::from_ms(2_000), SimEvent::Fault);
    world.authorization().checker.requests.includes_files = world.plan.has_files;
    world.authorization().checker.requests.includes_bots = world.plan.has_bots;
    let phases = if world.plan.has_files {
        &FILE_PHASES[..]
    } else if world.plan.has_bots {
        &PHASES[..1]
    } else {
        &PHASES
    };
    for &(duration, pace) in phases {
        let end = world.now.after(Span::from_ms(duration));
        while world.now < end && world.run_for(Span(rng.below(2_000 * pace))) {
            // Sometimes run several steps at the same instant, so that their requests race to enter the log.
            for _ in 0..if rng.chance(10) { 4 } else { 1 } {
                step(world, &mut rng);
            }
            if auths.len() > 1 && rng.below(400) == 0 {
                let at = rng.below(world.servers.len() as u64) as usize;
                world.kill(at);
                world.authorization().file_auths[at] = *rng.pick(auths).expect("an auth");
                world.start(at);
                world.coverage.increment("restarts with another auth");
            }
        }
    }
    let result = finish(world);
    world.check(result);
}

fn finish(world: &mut World) -> Result<(), String> {
    world.heal_all();
    world.run_for(Span::from_ms(3_000));
    world.await_convergence(Span::from_ms(15_000)).map_err(|text| format!("the cluster did not recover: {text}"))?;
    let Authorization { checker, file_auths, reads, .. } = world.authorization();
    let auth = checker.model.auth;
    let is_right = checker.model.is_auth_recorded || file_auths.iter().max() == Some(&auth);
    ensure!(is_right, "the replicated auth is {auth:?}, the files have {file_auths:?}");
    ensure!(reads.is_empty(), "{} reads were never checked", reads.len());
    let expected: Vec<_> = file_auths.iter().map(|file| Some(auth.max(*file))).collect();
    let enforced: Vec<_> = world.servers.iter().map(|server| server.node().map(|node| node.auth())).collect();
    ensure!(enforced == expected, "the servers enforce {enforced:?} instead of {expected:?}");
    world.coverage.increment("worlds");
    Ok(())
}

/// Lets one client connect, send requests or disconnect.
fn step(world: &mut World, rng: &mut Rng) -> Option<()> {
    let Authorization { connections, checker, .. } = world.authorization.as_mut()?;
    connections.retain(|_, it| it.life == world.servers[it.server].incarnation);
    let Some(connection) = connections.values_mut().filter(|it| !it.is_closing).nth(rng.below(CONNECTIONS) as usize)
    else {
        return connect(world, rng, None);
    };
    let (at, client) = (connection.server, &mut connection.client);
    let time_ms = world.servers[at].clock.now(world.now).wall_ms;
    client.time_ms = time_ms;
    client.sender.applied = world.servers[at].node()?.state().applied();
    if rng.chance(if client.has_session_failed || client.is_download {
        50
    } else if connection.is_streaming {
        20
    } else {
        8
    }) {
        connection.is_closing = true;
        match client.session.as_ref().filter(|_| rng.chance(30)) {
            Some(session) => {
                let resumed = (client.key, client.secret, session.id);
                connect(world, rng, Some(resumed));
            }
            None => client.operate(Operation::Close, None, &mut checker.requests),
        }
    } else if connection.is_streaming {
        connection.conversation.keepalive_tick(time_ms, &mut Vec::new());
    } else if client.protocol == Protocol::Http {
        let mut workload = Workload { rng, checker, client };
        connection.is_streaming = (0..2).any(|_| workload.send_http_request(connection.address.is_loopback()));
    } else {
        Workload { rng, checker, client }.send_requests();
        if rng.chance(if client.sender.credentials.contains(&Credential::Operator) { 25 } else { 5 }) {
            let (id, request) = members::request(rng, &world.plan.config.servers[0]);
            client.query(id, request, &mut checker.requests);
            if world.plan.seed.is_multiple_of(5) {
                client.query(members::ENDPOINT_TEST_ID, members::endpoint_test(), &mut checker.requests);
            }
        }
        let (key, sender) = (client.key, client.sender.clone());
        post_behind_change(world, at, key, sender);
    }
    world.wake_server(at);
    Some(())
}

/// Posts over HTTP to a room whose change is in flight, so that the server resolves a name that is about to be stale.
fn post_behind_change(world: &mut World, at: usize, key: KeyNumber, sender: Sender) -> Option<()> {
    let Authorization { connections, checker, .. } = world.authorization.as_mut()?;
    let room = checker.model.rooms.get(&checker.requests.changing_room.take()?).filter(|it| !it.name.is_empty())?;
    let (name, text) = (room.name.clone(), format!("late {}.", checker.requests.texts.len()));
    let sender = Sender { credentials: vec![Credential::Bearer(key)], ..sender };
    let mut client = Client::new(Protocol::Http, sender.clone(), key, [0; 16]);
    let headers =
        format!("Host: localhost\r\nConnection: close\r\nAuthorization: Bearer {}\r\n", KeySecret([key; 32]).token());
    let path = look_alikes::encode(&name);
    client
        .sent
        .extend(format!("POST /{path} HTTP/1.1\r\n{headers}Content-Length: {}\r\n\r\n{text}", text.len()).bytes());
    let target = requests::Target::Name(name, checker.index);
    checker.requests.texts.insert(text, requests::SentText { sender, target, replacement_key: String::new() });
    let (server, address) = (&world.servers[at], IpAddr::from([127, 0, 0, 1]));
    let (life, conversation) = (server.incarnation, connections::accept(server.node()?, Protocol::Http, address));
    let connection =
        Connection { client, server: at, life, address, is_streaming: false, is_closing: false, conversation };
    world.conn_count += 1;
    connections.insert(ConnId(world.conn_count), connection);
    Some(())
}

/// Connects a new client. If `resumed` holds a key, secret and session id, the client resumes that session.
fn connect(world: &mut World, rng: &mut Rng, resumed: Option<(KeyNumber, [u8; 16], SessionId)>) -> Option<()> {
    let Authorization { connections, checker, file_auths, .. } = world.authorization.as_mut()?;
    let server = rng.pick(&world.servers)?;
    let (at, node) = (server.at, server.node()?);
    let protocol = match rng.below(if resumed.is_some() { 7 } else { 10 }) {
        ..5 => Protocol::Native,
        5..7 => Protocol::WebSocket,
        _ => Protocol::Http,
    };
    // The address is only passed to the codec; nothing is sent to it. Using many different addresses avoids hitting the
    // rate limits.
    let address = IpAddr::from(if rng.chance(30) { [127, 0, 0, 1] } else { [192, 0, 2, rng.between(1, 30) as u8] });
    world.conn_count += 1;
    let sender =
        Sender { credentials: vec![Credential::Anonymous], file_auth: file_auths[at], applied: node.state().applied() };
    let mut client = Client::new(protocol, sender, 0, u128::from(world.conn_count).to_le_bytes());
    let (is_operator, has_account) =
        (rng.chance(if checker.model.accounts.len() < 2 { 30 } else { 6 }), rng.chance(75));
    client.time_ms = server.clock.now(world.now).wall_ms;
    let mut workload = Workload { rng, checker, client: &mut client };
    workload.client.key = workload.key(has_account);
    let has_secret = !world.plan.config.secrets.is_empty();
    match resumed {
        Some((key, secret, session)) => {
            (client.key, client.secret) = (key, secret);
            client.present(Credential::Key(key));
            client.send(&Request::Attach { session, secret });
        }
        None if protocol == Protocol::Http && world.plan.has_files && workload.rng.chance(70) => {
            workload.download(address.is_loopback());
        }
        None if protocol == Protocol::Http => {}
        None if is_operator && protocol == Protocol::Native && has_secret && world.conn_count.is_multiple_of(2) => {
            client.present(Credential::Operator);
            client.present(Credential::SecretProof);
        }
        None if is_operator => {
            let config = &world.plan.config;
            client.present(Credential::Operator);
            client.send(&Request::Identify { key: KeySecret(operator_key(&config.name, config.secrets.first())) });
        }
        None => workload.open_session(),
    }
    client.is_identified |= client.sender.credentials.contains(&Credential::Operator);
    let (life, conversation) = (server.incarnation, connections::accept(node, protocol, address));
    let is_streaming = client.is_download;
    let connection = Connection { client, server: at, life, address, is_streaming, is_closing: false, conversation };
    connections.insert(ConnId(world.conn_count), connection);
    world.wake_server(at);
    Some(())
}

impl World {
    fn authorization(&mut self) -> &mut Authorization {
        self.authorization.as_mut().expect("the authorization mix")
    }

    /// Checks the entries that were committed and the responses that were sent since the last call.
    pub fn check_authorization(&mut self) -> Result<(), String> {
        let Some(Authorization { checker, reads, .. }) = &mut self.authorization else { return Ok(()) };
        for entry in &self.oracle.entries()[checker.index.0 as usize..] {
            checker.apply(entry, &mut self.coverage, self.trace)?;
        }
        for (id, read) in reads.extract_if(.., |(_, read)| read.applied.1 <= checker.index) {
            self.coverage.increment(reads::check(checker, &read).map_err(|text| format!("{text}; {id:?}: {read:?}"))?);
        }
        for sent in self.receivers.iter_mut().flat_map(|it| it.sent.extract_if(.., |it| it.applied <= checker.index)) {
            let link = destinations::check_sent(checker, &sent).map_err(|text| format!("{text}; {sent:?}"))?;
            checker.requests.links.extend(link);
            self.coverage.increment("requests to destinations");
        }
        Ok(())
    }
}
