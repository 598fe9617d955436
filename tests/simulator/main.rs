//! Runs the simulator over many seeds. See `sim` for how it works.
//!
//! `cargo test` runs the first few seeds of each mix, and CI some more. The full tier adds long runs of seeds that are derived
//! from the commit hash, so that every commit tries something new. `scripts/simulate.sh` runs any number of seeds.
//!
//! Any change can alter what a seed does, so no test depends on a particular one. A test that needs a case searches for it.

mod exhaustive;
mod scenarios;
mod sim;
#[allow(dead_code)]
#[path = "../../src/util/test_length.rs"]
mod test_length;

use std::ops::Range;
use std::time::Instant;

use sim::clock::{Clock, NOMINAL_RATE};
use sim::mixes::Mix;
use sim::run::{Case, Failure, Summary, run_many};
use sim::sabotage::Sabotage;
use sim::shrink;
use sim::totals::{LONG_RUN_SEEDS, Totals};
use syncnet::types::Tick;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// How many seeds a test searches for its case. It stops at the first, so only a failing test runs them all.
const SEARCH_BUDGET: u64 = 300;

/// The coverage marks and counters of cases that once had a bug. CI runs a seed that reaches each.
const REGRESSION_CASES: &[(Mix, &[&str])] = &[
    (Mix::Standard, &["iterations with a postponed checkpoint", "starts with a held level"]),
    (Mix::Membership, &["membership changes requested at the leader"]),
    (Mix::Delivery, &["dead servers reported"]),
    (Mix::Paging, &["sender leases seen by a leader whose clock is behind"]),
    (Mix::Alerts, &["schedules announced"]),
    (
        Mix::Authorization,
        &[
            "reminders moved from a quote to its original",
            "reads that find a quote of an expired version",
            "health alerts handled",
            "posts with a stale room name",
        ],
    ),
    (Mix::Links, &["slow routes to a well-placed leader"]),
];

/// Returns the seeds that a mix's own test runs, and those that CI adds.
fn fixed_seeds(mix: Mix) -> [Range<u64>; 2] {
    let all: u64 = match mix {
        Mix::Standard => 30,
        Mix::Health | Mix::Links => 15,
        Mix::Membership => 9,
        Mix::Authorization | Mix::Alerts => 8,
        Mix::Delivery => 7,
        Mix::Swarm | Mix::Homes | Mix::Aging | Mix::Paging | Mix::Ownership | Mix::Identity => 6,
        Mix::Files => 5,
        Mix::Integrations | Mix::Erasure | Mix::Library => 3,
        Mix::FileAccess => 2,
    };
    let own = all.div_ceil(6);
    [1..own + 1, own + 1..all + 1]
}

fn env_number(name: &str) -> Option<u64> {
    std::env::var(name).ok()?.trim().parse().ok()
}

fn describe(failures: &[Failure]) -> String {
    let lines: Vec<String> = failures.iter().map(Failure::line).collect();
    format!("{} seeds failed:\n{}", failures.len(), lines.join("\n"))
}

/// Derives a seed from the commit hash. Outside a Git repository, it is a fixed one that no other test runs.
fn first_commit_seed() -> u64 {
    let from_git = || {
        let mut git = std::process::Command::new("git");
        let output = git.args(["rev-parse", "HEAD"]).current_dir(env!("CARGO_MANIFEST_DIR")).output().ok()?;
        String::from_utf8(output.stdout).ok()
    };
    let commit = std::env::var("SYNCNET_COMMIT").ok().or_else(from_git).unwrap_or_default();
    commit.get(..8).and_then(|head| u64::from_str_radix(head, 16).ok()).unwrap_or(1) << 16
}

/// Runs seeds of a mix and prints their coverage. Fails if a seed does, or if a rate is outside its limits.
fn check_seeds(mix: Mix, seeds: Range<u64>, threads: usize) -> Result<Totals, String> {
    const FAILURES_MAX: usize = 10;
    let cases = Vec::from_iter(seeds.clone().map(|seed| Case::new(mix, seed)));
    let count = cases.len();
    let started = Instant::now();
    let Summary { totals, failures, cpu_seconds } = run_many(&cases, threads, FAILURES_MAX);
    let real = started.elapsed().as_secs_f64();
    let seconds = totals.get("virtual milliseconds") as f64 / 1000.0;
    print!("{}", totals.lines());
    println!(
        "{} mix: {count} seeds, {} failed; {seconds:.0} virtual seconds in {real:.1} s on {threads} threads: {:.1} seeds/s, \
         {:.0} times real time; {:.1} ms CPU per seed, {:.0} times real time per core",
        mix.name(),
        failures.len(),
        count as f64 / real,
        seconds / real,
        cpu_seconds * 1000.0 / count as f64,
        seconds / cpu_seconds
    );
    if !failures.is_empty() {
        return Err(describe(&failures));
    }
    let violations = totals.violations(mix);
    if let Some(needed) = totals.seeds_needed(mix) {
        println!("extending the run to {needed} seeds, because these counters are low: {violations:#?}");
        return check_seeds(mix, seeds.start..seeds.start + needed, threads);
    }
    if violations.is_empty() {
        Ok(totals)
    } else {
        Err(format!("{count} seeds of the {} mix: {violations:#?}", mix.name()))
    }
}

/// Checks every mix, so that the failure of one does not hide those of the others.
fn assert_mixes_pass<T>(mixes: &[Mix], check: impl Fn(Mix) -> Result<T, String>) {
    let errors = Vec::from_iter(mixes.iter().filter_map(|&mix| check(mix).err()));
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

fn assert_fixed_seeds_pass(mix: Mix) {
    assert_mixes_pass(&[mix], |mix| check_seeds(mix, fixed_seeds(mix)[0].clone(), 1));
}

/// Runs a mix's further seeds, and then as many more as it takes to reach each of its regression cases.
fn check_further_seeds(mix: Mix) -> Result<(), String> {
    let [_, mut seeds] = fixed_seeds(mix);
    let mut missing =
        Vec::from_iter(REGRESSION_CASES.iter().filter(|(of, _)| *of == mix).flat_map(|(_, names)| *names));
    while seeds.start <= SEARCH_BUDGET {
        let totals = check_seeds(mix, seeds.clone(), 2)?;
        missing.retain(|name| totals.get(name) == 0);
        if missing.is_empty() {
            return Ok(());
        }
        seeds = seeds.end..seeds.end + 2;
    }
    Err(format!("none of {SEARCH_BUDGET} seeds of the {} mix reaches {missing:?}", mix.name()))
}

#[test]
#[ignore = "CI: more seeds of every mix"]
fn further_seeds_pass_and_reach_the_regression_cases() {
    assert_mixes_pass(&Mix::ALL, check_further_seeds);
}

#[test]
fn invariants_hold_in_the_standard_mix() {
    assert_fixed_seeds_pass(Mix::Standard);
}

#[test]
fn invariants_hold_in_the_swarm() {
    assert_fixed_seeds_pass(Mix::Swarm);
}

#[test]
fn the_reference_model_permits_every_credential_write_and_read() {
    assert_fixed_seeds_pass(Mix::Authorization);
}

#[test]
fn alerts_escalations_and_inboxes_match_the_reference_models() {
    assert_fixed_seeds_pass(Mix::Alerts);
}

#[test]
fn every_due_item_is_delivered_or_reported_and_none_after_a_loss_of_access() {
    assert_fixed_seeds_pass(Mix::Delivery);
}

#[test]
fn every_page_is_accepted_for_someone_responsible_or_reported() {
    assert_fixed_seeds_pass(Mix::Paging);
}

#[test]
fn rotations_match_the_reference_for_five_years_and_hand_over_exactly_once() {
    let is_full = test_length::is_full();
    let seeds = if is_full { first_commit_seed()..first_commit_seed() + 12 } else { 1..2 };
    for seed in env_number("SYNCNET_SEED").map_or(seeds, |seed| seed..seed + 1) {
        let coverage = sim::rotations::run(seed, is_full).unwrap_or_else(|text| panic!("{text}"));
        let minimums = [("handovers", 1_000), ("leaders failed at a handover", 80), ("outages across a handover", 10)];
        for (name, minimum) in minimums.into_iter().chain([("overrides", 30), ("suspensions and returns", 10)]) {
            println!("seed {seed}: {} {name}", coverage.get(name));
            assert!(coverage.get(name) >= minimum, "too few {name}");
        }
    }
}

#[test]
fn eviction_changes_no_read_of_history() {
    assert_fixed_seeds_pass(Mix::Aging);
}

#[test]
fn invariants_hold_while_the_membership_changes() {
    assert_fixed_seeds_pass(Mix::Membership);
}

#[test]
fn rooms_keep_the_order_of_their_homes() {
    assert_fixed_seeds_pass(Mix::Homes);
}

#[test]
fn the_health_report_predicts_whether_writes_commit() {
    assert_fixed_seeds_pass(Mix::Health);
}

#[test]
fn a_connected_majority_commits_and_keeps_its_leader_on_bad_links() {
    assert_fixed_seeds_pass(Mix::Links);
}

#[test]
fn invariants_hold_while_old_history_is_erased() {
    assert_fixed_seeds_pass(Mix::Erasure);
}

#[test]
fn acknowledged_files_survive_and_leave_no_orphans() {
    assert_fixed_seeds_pass(Mix::Files);
}

#[test]
fn a_file_has_the_permissions_of_its_room() {
    assert_fixed_seeds_pass(Mix::FileAccess);
}

#[test]
fn fixed_integration_seeds_pass() {
    assert_fixed_seeds_pass(Mix::Integrations);
}

#[test]
fn adoption_and_offboarding_open_no_private_room() {
    assert_fixed_seeds_pass(Mix::Ownership);
}

#[test]
fn links_and_pairings_log_in_only_the_owner() {
    assert_fixed_seeds_pass(Mix::Identity);
}

#[test]
fn invariants_hold_without_batching() {
    assert_fixed_seeds_pass(Mix::Library);
}

#[test]
#[ignore = "full tier: the seeds differ for each commit"]
fn the_seeds_of_this_commit_pass() {
    let (first, threads) = (first_commit_seed(), std::thread::available_parallelism().map_or(1, usize::from));
    let count = |mix| LONG_RUN_SEEDS.max(10 * (fixed_seeds(mix)[1].end - 1));
    assert_mixes_pass(&Mix::ALL, |mix| check_seeds(mix, first..first + count(mix), threads));
}

#[test]
#[ignore = "CI: runs every mix twice"]
fn runs_are_deterministic() {
    for mix in Mix::ALL {
        let case = Case::new(mix, 7);
        assert_eq!(case.run().coverage, case.run().coverage);
    }
}

/// When a server wakes up for a deadline, its clock must have reached that deadline. Otherwise the server would spin
/// forever.
#[test]
fn clocks_are_monotonic_and_never_wake_early_at_any_rate() {
    let mut rng = syncnet::util::rng::Rng::new(5);
    let (mut clock, mut now) = (Clock::new(), Tick(0));
    clock.start_at(1 << 39, now);
    for _ in 0..10_000 {
        let before = clock.now(now).tick;
        if rng.chance(10) {
            clock.set_rate(rng.between(NOMINAL_RATE / 2, NOMINAL_RATE * 2), now);
        }
        now = Tick(now.0 + rng.below(1_000));
        assert!(clock.now(now).tick >= before);
        let deadline = Tick(clock.now(now).tick.0 + rng.below(1_000_000));
        let woken = clock.world_time(deadline);
        assert!(woken >= now && clock.now(woken).tick >= deadline);
    }
}

fn assert_caught(mix: Mix, sabotage: Sabotage) {
    for seed in 1..=SEARCH_BUDGET {
        if let Some(failure) = Case::new(mix, seed).sabotaged(sabotage).run().failure {
            println!("{sabotage:?} is caught by {} seed {seed}, {}", mix.name(), failure.text);
            return;
        }
    }
    panic!("{sabotage:?} was not detected within {SEARCH_BUDGET} seeds");
}

#[test]
fn skipped_syncs_are_caught() {
    assert_caught(Mix::Swarm, Sabotage::LyingDisks);
}

#[test]
fn forged_votes_are_caught() {
    assert_caught(Mix::Swarm, Sabotage::ForgedVotes);
}

#[test]
fn forged_append_responses_are_caught() {
    assert_caught(Mix::Swarm, Sabotage::ForgedAppends);
}

#[test]
fn renumbered_retries_are_caught() {
    assert_caught(Mix::Swarm, Sabotage::RenumberedRetries);
}

#[test]
fn disks_restored_from_a_backup_are_caught() {
    assert_caught(Mix::Swarm, Sabotage::RestoredDisks);
}

#[test]
fn corrupted_reads_are_caught() {
    assert_caught(Mix::Standard, Sabotage::AlteredItems);
}

#[test]
fn replicas_that_forget_a_session_are_caught() {
    assert_caught(Mix::Standard, Sabotage::ForgottenSessions);
}

#[test]
fn unauthorized_deliveries_are_caught() {
    assert_caught(Mix::Standard, Sabotage::MixedUpReaders);
}

/// The server itself must detect the divergence before it has any effect.
#[test]
fn server_reports_live_state_that_diverges_from_the_log() {
    for seed in 1..=SEARCH_BUDGET {
        let case = Case::new(Mix::Standard, seed).sabotaged(Sabotage::OtherStates);
        let Some(failure) = case.run().failure else { continue };
        assert!(failure.text.contains("differs from the state in memory"), "{}", failure.text);
        return;
    }
    panic!("no server detected that its live state differs from its checkpoint");
}

/// Returns the case specified by `SYNCNET_MIX`, `SYNCNET_SEED`, `SYNCNET_SABOTAGE` and `SYNCNET_FAULTS`.
fn case_from_env() -> Case {
    let seed = env_number("SYNCNET_SEED").expect("SYNCNET_SEED: a number");
    let mix = std::env::var("SYNCNET_MIX").unwrap_or_else(|_| "swarm".to_string());
    let mut case = Case::new(Mix::from_name(&mix).expect("SYNCNET_MIX: the name of a mix"), seed);
    if let Ok(name) = std::env::var("SYNCNET_SABOTAGE") {
        case.sabotage = Some(Sabotage::from_name(&name).expect("SYNCNET_SABOTAGE: the name of a sabotage"));
    }
    if let Ok(faults) = std::env::var("SYNCNET_FAULTS") {
        let numbers = faults.split(',').map(str::trim).filter(|number| !number.is_empty());
        let numbers = numbers.map(|number| number.parse().expect("SYNCNET_FAULTS: comma-separated fault numbers"));
        case.only = Some(numbers.collect());
    }
    case
}

/// Runs the case specified in the environment, with a trace if `SYNCNET_TRACE` is set.
#[test]
#[ignore = "a failing seed prints its command"]
fn replay() {
    let mut case = case_from_env();
    case.trace = std::env::var_os("SYNCNET_TRACE").is_some();
    let outcome = case.run();
    print!("{}", outcome.coverage.lines());
    if let Some(failure) = outcome.failure {
        panic!("{}", describe(&[failure]));
    }
}

/// Minimizes the faults of the case specified in the environment. Used by `scripts/simulate.sh --shrink`.
#[test]
#[ignore = "run scripts/simulate.sh --shrink"]
fn shrink() {
    match shrink::shrink(&case_from_env()) {
        Some(shrunk) => println!("{}", shrunk.lines()),
        None => println!("this seed passes"),
    }
}

/// Runs `SYNCNET_SEEDS` seeds of `SYNCNET_MIX`, starting at `SYNCNET_FROM`, on `SYNCNET_JOBS` threads.
#[test]
#[ignore = "run scripts/simulate.sh"]
fn many() {
    let count = env_number("SYNCNET_SEEDS").expect("SYNCNET_SEEDS: a number");
    let mixes = match std::env::var("SYNCNET_MIX").as_deref() {
        Ok("both") | Err(_) => vec![Mix::Standard, Mix::Swarm],
        Ok("all") => Mix::ALL.to_vec(),
        Ok(name) => {
            vec![Mix::from_name(name).expect("SYNCNET_MIX: the name of a mix, both or all")]
        }
    };
    let from = env_number("SYNCNET_FROM").unwrap_or(1);
    let threads = env_number("SYNCNET_JOBS").unwrap_or(1) as usize;
    assert_mixes_pass(&mixes, |mix| check_seeds(mix, from..from + count, threads));
}

/// A failure shrinks to a few faults, and the shorter list still fails.
#[test]
fn shrinking_keeps_only_the_necessary_faults() {
    // Some failures need many faults.
    let is_small = |shrunk: &shrink::Shrunk| {
        shrunk.failure.case.only.as_ref().is_some_and(|kept| kept.len() < shrunk.before && kept.len() <= 3)
    };
    let cases = (1..=SEARCH_BUDGET).map(|seed| Case::new(Mix::Swarm, seed).sabotaged(Sabotage::LyingDisks));
    let shrunk = cases.filter_map(|case| shrink::shrink(&case)).take(10).find(is_small);
    let shrunk = shrunk.expect("one of ten failures should shrink to at most three faults");
    println!("{}", shrunk.lines());
    let again = shrunk.failure.case.run().failure.expect("the minimized case should still fail");
    assert_eq!(again.text, shrunk.failure.text);
}
