//! A mix is a distribution from which a seed draws its plan. The mixes are:
//!
//! - `Standard` is the typical deployment: three servers, default timeouts, a minute of messages, and a fault every
//!   five seconds.
//! - `Swarm` varies everything: one to seven servers, other timeouts, small limits and frequent faults.
//! - `Library` is the swarm without the batching of `syncnetd`, as a program that uses the library runs a node.
//! - `Authorization` checks requests of many principals against a reference model.
//! - `Alerts` checks open alerts, escalations and inboxes against reference models.
//! - `Membership` adds, replaces and removes servers under the workload and faults of the standard mix.
//! - `Files` adds files to the workload of the standard or the membership mix.
//! - `FileAccess` is a short run of the authorization mix in which the principals also use files.
//! - `Homes` orders rooms by their homes, switches the ordering, and moves and deletes rooms, in other mixes' plans.
//! - `Health` compares the health report with real writes under lasting faults.
//! - `Integrations` is the authorization mix with bots, and with invitations by changing administrators.
//! - `Ownership` adds destinations, team integrations, offboarding and reset links to the integrations mix.
//! - `Identity` adds single sign-on, links, pairings and syncs to the ownership mix, on a closed cluster.
//! - `Erasure` is a longer run of the standard mix, in which the history gets a retention age afterwards.
//! - `Aging` shrinks every evicting table, and compares all reads with a reference model without limits.
//! - `Delivery` compares what is sent to destinations with a reference model, while receivers and uplinks fail too.
//! - `Paging` checks that each alert reaches someone who is responsible, or is reported.
//! - `Links` checks commits, leadership and health on slow, queued and flapping links, or runs the standard mix on slow ones.

use std::sync::Arc;

use syncnet::config::{Config, Election, LeaderMode, Retention, Routing};
use syncnet::model::{AuthMode, RoomOrdering};
use syncnet::types::Span;
use syncnet::util::rng::Rng;

use super::plan::{CORRUPTION_FAULTS, Delay, FAULTS, Fault, HELD_LEVELS, MORE_FAULTS, Plan, config};

/// The duration of the workload and of fault injection in the standard mix.
pub const STANDARD_SPAN: Span = Span::from_ms(60_000);
/// The time between faults in the standard mix, in microseconds.
const STANDARD_FAULT_EVERY: u64 = 5_000_000;

/// Take links need an address. Nothing is sent to it.
const PUBLIC_URL: &str = "https://chat.test/";

/// The minimum number of client operations per seed in the standard mix.
pub const STANDARD_OPERATIONS_MIN: u64 = 500;

/// The distribution from which a seed draws its plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mix {
    Standard,
    Swarm,
    Library,
    Authorization,
    Alerts,
    Membership,
    Files,
    FileAccess,
    Homes,
    Health,
    Erasure,
    Integrations,
    Aging,
    Delivery,
    Links,
    Paging,
    Ownership,
    Identity,
}

impl Mix {
    pub const ALL: [Mix; 18] = [
        Mix::Standard,
        Mix::Swarm,
        Mix::Library,
        Mix::Authorization,
        Mix::Alerts,
        Mix::Membership,
        Mix::Files,
        Mix::FileAccess,
        Mix::Homes,
        Mix::Health,
        Mix::Erasure,
        Mix::Integrations,
        Mix::Aging,
        Mix::Delivery,
        Mix::Links,
        Mix::Paging,
        Mix::Ownership,
        Mix::Identity,
    ];

    pub const fn name(self) -> &'static str {
        match self {
            Mix::Standard => "standard",
            Mix::Swarm => "swarm",
            Mix::Library => "library",
            Mix::Authorization => "authorization",
            Mix::Alerts => "alerts",
            Mix::Membership => "membership",
            Mix::Files => "files",
            Mix::FileAccess => "file-access",
            Mix::Homes => "homes",
            Mix::Health => "health",
            Mix::Erasure => "erasure",
            Mix::Integrations => "integrations",
            Mix::Aging => "aging",
            Mix::Delivery => "delivery",
            Mix::Links => "links",
            Mix::Paging => "paging",
            Mix::Ownership => "ownership",
            Mix::Identity => "identity",
        }
    }

    pub fn from_name(name: &str) -> Option<Mix> {
        Mix::ALL.into_iter().find(|mix| mix.name() == name)
    }

    /// Generates the plan for a seed.
    pub fn draw(self, seed: u64) -> Plan {
        let mut plan = match self {
            Mix::Standard => maybe_require_login(standard(seed)),
            Mix::Swarm => maybe_require_login(swarm(seed)),
            Mix::Library => Plan { is_batching: false, ..Mix::Swarm.draw(seed) },
            Mix::Authorization => authorization(seed),
            Mix::Alerts => alerts(seed),
            Mix::Membership => maybe_require_login(membership(seed)),
            Mix::Files => files(seed),
            Mix::FileAccess => Plan { has_files: true, ..authorization(seed) },
            Mix::Homes => homes(seed),
            Mix::Health => health(seed),
            Mix::Erasure => erasure(seed),
            Mix::Aging => aging(seed),
            Mix::Delivery => delivery(seed),
            Mix::Links => links(seed),
            Mix::Paging => paging(seed),
            Mix::Ownership => ownership(seed),
            Mix::Identity => identity(seed),
            Mix::Integrations => Plan { has_bots: true, has_files: seed.is_multiple_of(3), ..authorization(seed) },
        };
        let mut rng = Rng::new(seed ^ 0xB025_7ED0);
        plan.burst_threshold = rng.chance(40).then(|| rng.between(1, 4));
        // A hold ends with the membership of its server.
        if self == Mix::Paging {
            // The mix itself restarts that server.
            (plan.held_incarnations, plan.held_level) = (if rng.chance(35) { 2 } else { 0 }, HELD_LEVELS[1]);
        } else if rng.chance(35) && !plan.changes_members() {
            plan.held_incarnations = *rng.pick(&[2, 4, u64::MAX]).expect("three");
            // The older level differs far more from the current one.
            plan.held_level = HELD_LEVELS[usize::from(rng.chance(30))];
        }
        plan
    }
}

/// Generates a plan for the authorization mix. It uses the network and disks of the standard mix, with faults that make
/// servers lag, restart and install checkpoints.
fn authorization(seed: u64) -> Plan {
    let mut plan = standard(seed);
    let mut config = (*plan.config).clone();
    let defaults = Plan::fault_free(3).config;
    (config.routing, config.secrets) = (Routing::Forward, defaults.secrets.clone());
    // A run spends most of its time waiting for reminders, so heartbeats dominate its CPU cost. Send them less often.
    config.timing.heartbeat_interval = Span::from_ms(250);
    (config.timing.failure_timeout, config.timing.election_timeout) = (Span::from_ms(750), Span::from_ms(750));
    config.log.checkpoint_every = config.log.checkpoint_every.max(100);
    config.log.segment_size = config.log.segment_size.max(32 * 1024);
    plan.config = Arc::new(config);
    plan.workload.count = 0;
    plan.faults = vec![
        Fault::Kill,
        Fault::KillAll,
        Fault::PowerCut,
        Fault::Pause,
        Fault::Isolate,
        Fault::Isolate,
        Fault::OneWay,
        Fault::ResetLink,
        Fault::SlowDisk,
        Fault::HungDisk,
    ];
    plan.fault_span = Delay::new(50_000, 3_000_000);
    plan
}

fn ownership(seed: u64) -> Plan {
    let mut plan = Plan { has_bots: true, has_ownership: true, ..authorization(seed) };
    let config = Arc::make_mut(&mut plan.config);
    (config.local, config.http.public_url) =
        (super::authorization::destinations::settings(""), PUBLIC_URL.parse().ok());
    plan
}

fn identity(seed: u64) -> Plan {
    use super::authorization::{destinations, identities};
    let mut plan = Plan { has_identities: true, ..ownership(seed) };
    let config = Arc::make_mut(&mut plan.config);
    (config.local, config.http.public_url) =
        (destinations::settings(identities::SETTINGS), identities::BASE.parse().ok());
    plan
}

/// Generates a plan for the alerts mix. Its sessions do not expire, and lost disks make servers install checkpoints.
fn alerts(seed: u64) -> Plan {
    let mut plan = authorization(seed);
    let mut config = Config { chat: Plan::fault_free(3).config.chat, ..(*plan.config).clone() };
    if seed % 4 == 1 {
        // A checkpoint is sent only if the leader has trimmed its log.
        (config.log.segment_size, config.log.checkpoint_every) = (16 * 1024, 50);
        config.log.retention = Retention::Size(32 * 1024);
    }
    plan.config = Arc::new(config);
    plan.short_expiry = false;
    plan.faults.extend([Fault::Kill, Fault::Kill, Fault::LostDisk, Fault::LostDisk]);
    plan
}

/// Generates a plan for the delivery mix: that of the alerts mix, with every fault that servers can have. Every fifth seed
/// has small tables.
fn delivery(seed: u64) -> Plan {
    let mut plan = alerts(seed);
    let config = Arc::make_mut(&mut plan.config);
    config.local = super::delivery::settings();
    // The last alert must outlast a handover.
    if let Retention::Age(age) = &mut config.log.retention {
        *age = Span::from_ms(35_000).max(*age);
    }
    plan.faults = [&FAULTS[..], &MORE_FAULTS, &CORRUPTION_FAULTS].concat();
    plan.faults.retain(|fault| {
        !matches!(fault, Fault::HangClient | Fault::CutClient | Fault::CrashClient | Fault::ResetClient)
    });
    Plan { table_entries: (seed % 5 == 3).then_some(16), ..plan }
}

/// Generates a plan for the paging mix: that of the delivery mix, whose model covers the small tables.
fn paging(seed: u64) -> Plan {
    let mut plan = delivery(seed);
    let config = Arc::make_mut(&mut plan.config);
    (config.local, config.http.public_url) = (super::paging::settings(), PUBLIC_URL.parse().ok());
    Plan { table_entries: None, ..plan }
}

/// Generates a plan for the aging mix: that of the alerts mix, with tiny tables and segments. Every fourth seed trims its
/// log, and in every fifth, rooms have homes.
fn aging(seed: u64) -> Plan {
    let mut plan = alerts(seed);
    let mut rng = Rng::new(seed ^ 0xA61E_91A9);
    let Config { log, ordering, .. } = Arc::make_mut(&mut plan.config);
    log.segment_size = *rng.pick(&[8, 16, 32]).expect("three") * 1024;
    log.checkpoint_every = *rng.pick(&[25, 100]).expect("two");
    log.retention = if seed.is_multiple_of(4) { Retention::Size(64 * 1024) } else { Retention::Forever };
    if seed.is_multiple_of(5) {
        *ordering = RoomOrdering::Home;
    }
    plan.fault_interval = Delay::new(1_000_000, 6_000_000);
    Plan { table_entries: Some(rng.between(4, 8) as usize), ..plan }
}

/// Generates a plan for the membership mix. One, three or five servers form the cluster, and up to seven machines take
/// part. Runs are shorter and faults more frequent than in the standard mix.
fn membership(seed: u64) -> Plan {
    let mut plan = standard(seed);
    let mut rng = Rng::new(seed ^ 0x3E3B_91A9);
    let (founders, machines) = *rng.pick(&[(1, 3), (1, 4), (1, 6), (3, 4), (3, 5), (3, 7), (5, 6)]).expect("seven");
    let mut rings: Vec<u16> = (0..16).collect();
    rng.shuffle(&mut rings);
    // Joining requires a secret.
    let Config { servers, secrets, .. } = config(founders, &rings);
    let mut config = Config { servers, secrets, ..(*plan.config).clone() };
    if machines > 4 {
        // The cost of heartbeats grows with the square of the number of servers.
        config.timing.heartbeat_interval = Span::from_ms(200);
        (config.timing.failure_timeout, config.timing.election_timeout) = (Span::from_ms(600), Span::from_ms(600));
    }
    plan.config = Arc::new(config);
    plan.spares = machines - founders;
    plan.standard = false;
    plan.workload.count = rng.between(2, 4) as usize;
    plan.workload.interval = Delay::new(20_000, 500_000);
    plan.workload.window = plan.workload.window.max(8_192);
    plan.faults.extend([Fault::LostDisk, Fault::FlippedBit, Fault::DeadMachine, Fault::DeadMachine]);
    plan.fault_interval = Delay::new(200_000, *rng.pick(&[2_000_000, 5_000_000]).expect("two"));
    plan.fault_span = Delay::new(50_000, *rng.pick(&[1_000_000, 3_000_000]).expect("two"));
    plan.fault_period = Span::from_ms(15_000);
    plan
}

/// Generates a plan for the files mix. In half of the seeds, the membership changes.
fn files(seed: u64) -> Plan {
    let mut rng = Rng::new(seed ^ 0xF11E_91A9);
    let mut plan = if seed % 2 == 1 { standard(seed) } else { membership(seed) };
    let (mut config, founders) = ((*plan.config).clone(), plan.servers());
    if seed.is_multiple_of(6) && founders <= 3 {
        (plan.replaces_founders, plan.spares) = (true, founders + 1);
    }
    let mut pick = |values: &[u64]| *rng.pick(values).expect("a value");
    let limits = &mut config.files;
    limits.size_max = pick(&[600_000, 3_000_000, 3_000_000]);
    limits.user_quota = pick(&[700_000, 4_000_000, 20_000_000]);
    limits.total_quota = pick(&[1_500_000, 8_000_000, 40_000_000]);
    limits.upload_timeout = Span::from_ms(pick(&[3_000, 8_000]));
    limits.retention = Some(pick(&[0, 0, 0, 0, 4_000])).filter(|ms| *ms > 0).map(Span::from_ms);
    if rng.chance(40) {
        // Only accounts can delete rooms.
        config.chat.auth = AuthMode::Closed;
    }
    if rng.chance(50) {
        // Otherwise most seeds would trim their files within seconds.
        config.log.retention = Retention::Forever;
    }
    plan.config = Arc::new(config);
    (plan.has_files, plan.standard) = (true, false);
    plan.workload.count = rng.between(3, 5) as usize;
    plan.workload.interval = Delay::new(20_000, 700_000);
    (plan.workload.files, plan.workload.window) = (60, 128 * 1024);
    for fault in [Fault::DamagedCopies, Fault::CrashInFileJob, Fault::TightDisk, Fault::FileLink, Fault::LostDisk] {
        plan.faults.extend(std::iter::repeat_n(fault, *rng.pick(&[1, 4, 12]).expect("three")));
    }
    plan.fault_interval = Delay::new(100_000, *rng.pick(&[1_200_000, 3_000_000]).expect("two"));
    plan.fault_span = Delay::new(50_000, *rng.pick(&[1_000_000, 3_000_000]).expect("two"));
    plan.fault_period = Span::from_ms(15_000);
    plan
}

/// Generates a plan for the homes mix: that of the standard, swarm, membership or files mix, with shorter runs.
fn homes(seed: u64) -> Plan {
    let mut rng = Rng::new(seed ^ 0x40E5_91A9);
    let mut plan = match seed % 8 {
        0 => files(seed / 8),
        1 | 2 => membership(seed),
        3 | 4 => swarm(seed),
        _ => Plan { fault_interval: Delay::new(200_000, 4_000_000), ..standard(seed) },
    };
    let config = Arc::make_mut(&mut plan.config);
    if rng.chance(70) {
        config.ordering = RoomOrdering::Home;
    }
    if rng.chance(50) {
        // Only accounts own rooms.
        config.chat.auth = AuthMode::Closed;
    }
    (plan.moves_rooms, plan.standard) = (true, false);
    plan.workload.rooms = rng.between(2, 4) as usize;
    // The busiest plans of the swarm would take most of the time.
    plan.workload.interval.high = plan.workload.interval.high.max(300_000);
    plan.workload.burst = plan.workload.burst.min(8);
    plan.fault_period = plan.fault_period.min(Span::from_ms(20_000));
    plan
}

/// Generates a plan for the health mix, with one to five founders. Small segments let a few messages fill a disk.
fn health(seed: u64) -> Plan {
    let mut plan = standard(seed);
    let mut rng = Rng::new(seed ^ 0x4EA1_91A9);
    let founders = *rng.pick(&[1, 2, 3, 3, 3, 3, 4, 5]).expect("eight");
    let Config { servers, secrets, chat, .. } = config(founders, &[0, 1, 2, 3, 4]);
    let mut config = Config { servers, secrets, chat, ..(*plan.config).clone() };
    config.log.segment_size = 8 * 1024;
    if rng.chance(20) {
        config.ordering = RoomOrdering::Home;
    }
    plan.config = Arc::new(config);
    (plan.spares, plan.workload.count) = (5 - founders, 0);
    (plan.standard, plan.short_expiry) = (false, false);
    plan
}

/// Generates a plan for the links mix. Every fourth seed has the clients and faults of the standard mix.
fn links(seed: u64) -> Plan {
    let standard = standard(seed);
    if seed.is_multiple_of(4) {
        return maybe_require_login(Plan { standard: false, ..standard });
    }
    let mut plan = Plan {
        seed,
        loss: standard.loss,
        sync: standard.sync,
        link: Delay::new(200, 2_000),
        ..Plan::fault_free(if seed.is_multiple_of(7) { 5 } else { 3 })
    };
    let (config, drawn) = (Arc::make_mut(&mut plan.config), &standard.config);
    (config.election, config.multicast) = (drawn.election, drawn.multicast);
    if seed.is_multiple_of(5) {
        config.leader = LeaderMode::Sticky;
    }
    plan
}

/// Makes some seeds require an account for every user.
fn maybe_require_login(mut plan: Plan) -> Plan {
    if Rng::new(plan.seed ^ 0xC105_ED00).chance(20) {
        let mut config = (*plan.config).clone();
        config.chat.auth = AuthMode::Closed;
        plan.config = Arc::new(config);
    }
    plan
}

/// Generates a plan for the swarm.
fn swarm(seed: u64) -> Plan {
    let mut plan = Plan::draw(seed);
    let mut rng = Rng::new(plan.seed ^ 0x71DE_5EED);
    small_storage(&mut plan, seed);
    if plan.servers() == 5 && rng.chance(40) {
        let mut rings: Vec<u16> = (0..7).collect();
        rng.shuffle(&mut rings);
        let mut wide = (*plan.config).clone();
        wide.servers = config(7, &rings).servers;
        plan.config = Arc::new(wide);
    }
    plan.workload.keyed = *rng.pick(&[0, 0, 10, 50]).expect("four");
    for fault in MORE_FAULTS {
        let weight = *rng.pick(&[0, 0, 1, 1, 3]).expect("five");
        plan.faults.extend(std::iter::repeat_n(fault, weight));
    }
    if rng.chance(40) {
        use_short_expiry(&mut plan, &mut rng);
    }
    if rng.chance(4) {
        // A long, quiet run in which idempotency keys also expire.
        plan.fault_period = Span::from_ms(rng.between(90_000, 150_000));
        plan.workload.interval = Delay::new(100_000, 2_000_000);
        plan.workload.keyed = 50;
        plan.fault_interval = Delay::new(1_000_000, 10_000_000);
    }
    for fault in CORRUPTION_FAULTS {
        let weight = *rng.pick(&[0, 1, 3]).expect("three");
        plan.faults.extend(std::iter::repeat_n(fault, weight));
    }
    plan
}

/// Generates a plan in which checkpoints are too rare to delete the history from before the age was set.
fn erasure(seed: u64) -> Plan {
    let mut plan = standard(seed);
    let log = &mut Arc::make_mut(&mut plan.config).log;
    (log.retention, log.checkpoint_every) = (Retention::Forever, log.checkpoint_every.max(400));
    Plan { late_retention: Some(STANDARD_SPAN), ..plan }
}

/// Configures frequent checkpoints, tiny segments and short retention, to reach states that would take a real cluster
/// months.
fn small_storage(plan: &mut Plan, seed: u64) {
    let mut rng = Rng::new(seed ^ 0x5707_A6E5);
    let mut config = (*plan.config).clone();
    let log = &mut config.log;
    log.segment_size = *rng.pick(&[8, 16, 32, 128]).expect("four") * 1024;
    log.checkpoint_every = *rng.pick(&[5, 25, 100, 400, 100_000]).expect("five");
    log.digest_every = *rng.pick(&[4, 32, 1024]).expect("three");
    log.retention = match rng.below(4) {
        0 | 1 => Retention::Forever,
        2 => Retention::Size(log.segment_size * rng.between(2, 8)),
        _ => Retention::Age(Span::from_ms(rng.between(2_000, 20_000))),
    };
    plan.config = Arc::new(config);
}

/// Makes the names and sessions of idle users expire within seconds.
fn use_short_expiry(plan: &mut Plan, rng: &mut Rng) {
    let mut config = (*plan.config).clone();
    let release = rng.between(1_500, 5_000);
    config.chat.name_release = Span::from_ms(release);
    config.chat.touch_interval = Span::from_ms(release / 3);
    config.chat.session_expiry = Span::from_ms(release + rng.between(0, 10_000));
    plan.config = Arc::new(config);
    plan.short_expiry = true;
}

/// Generates a plan for three servers and one minute, with default timeouts.
fn standard(seed: u64) -> Plan {
    let mut rng = Rng::new(seed ^ 0x57A9_DA2D);
    let mut rings = [0, 1, 2];
    rng.shuffle(&mut rings);
    let mut config = config(3, &rings);
    config.election = *rng.pick(&[Election::Highest, Election::Lcr]).expect("two");
    config.leader = *rng.pick(&[LeaderMode::Preferred, LeaderMode::Sticky]).expect("two");
    config.routing = *rng.pick(&[Routing::Forward, Routing::Redirect]).expect("two");
    if rng.chance(30) {
        config.multicast = None;
    }
    if rng.chance(10) {
        config.secrets.clear();
    }
    let quick = rng.between(50, 500);
    let slow_disk = *rng.pick(&[300, 2_000, 10_000]).expect("three");
    let mut delay = |high: u64| Delay { low: quick, high: quick * rng.between(1, high), slow: rng.below(4) };
    let (link, datagram, client) = (delay(20), delay(40), delay(20));
    let mut plan = Plan::fault_free(3);
    plan.seed = seed;
    plan.config = Arc::new(config);
    small_storage(&mut plan, seed);
    (plan.link, plan.datagram, plan.client) = (link, datagram, client);
    plan.loss = if rng.chance(50) { rng.between(0, 30) } else { 0 };
    plan.repeat = if rng.chance(50) { rng.between(0, 20) } else { 0 };
    plan.replays = rng.chance(20);
    plan.write = Delay::new(10, 200);
    plan.sync = Delay { low: slow_disk / 4, high: slow_disk, slow: rng.below(4) };
    plan.prewrite = Span::from_ms(100);
    plan.read = Delay { low: 50, high: slow_disk, slow: rng.below(4) };
    plan.iteration = Delay::new(5, rng.between(10, 500));
    plan.drain_each = rng.chance(30);
    let workload = &mut plan.workload;
    workload.count = rng.between(4, 8) as usize;
    workload.rooms = rng.between(1, 3) as usize;
    // About ten actions per second across all clients.
    let interval = workload.count as u64 * 100_000;
    workload.interval = Delay::new(interval / 10, interval * 19 / 10);
    workload.burst = *rng.pick(&[1, 1, 3]).expect("three");
    workload.text_max = *rng.pick(&[20, 100, 3_000]).expect("three");
    workload.reads = rng.below(30);
    workload.follows = rng.below(20);
    workload.closes = rng.below(4);
    workload.rare = rng.below(15);
    workload.window = *rng.pick(&[600, 8_192, 65_536]).expect("three");
    plan.faults = [&FAULTS[..], &MORE_FAULTS].concat();
    plan.workload.keyed = *rng.pick(&[0, 10, 40]).expect("three");
    if rng.chance(40) {
        use_short_expiry(&mut plan, &mut rng);
    }
    plan.faults.extend(CORRUPTION_FAULTS);
    plan.standard = true;
    plan.fault_interval = Delay::new(STANDARD_FAULT_EVERY, STANDARD_FAULT_EVERY);
    plan.fault_span = Delay::new(50_000, *rng.pick(&[1_000_000, 3_000_000, 6_000_000]).expect("three"));
    plan.fault_period = STANDARD_SPAN;
    plan
}
