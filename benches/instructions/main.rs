//! Counts the instructions that three servers execute per message, and compares them with `baseline.txt`. The count does
//! not depend on the machine's load. `docs/internals/benchmarks.md` describes the method.
//!
//! The program runs itself under callgrind, once for each workload. With `--record`, it rewrites the baseline. The
//! profiles stay in `target/tmp`, for `callgrind_annotate`.

mod cluster;
mod server;

use std::fs;
use std::path::Path;
use std::process::{Command, ExitCode, Stdio};

use cluster::Cluster;

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

const BASELINE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/benches/instructions/baseline.txt");
/// The change in percent that fails the benchmark. An improvement does too, or it would hide a later regression.
const TOLERANCE: f64 = 5.0;

struct Workload {
    name: &'static str,
    has_accounts: bool,
    connections: usize,
    in_flight: usize,
    messages: usize,
}

const WORKLOADS: [Workload; 4] = [
    Workload { name: "accounts-1", has_accounts: true, connections: 1, in_flight: 1, messages: 2_000 },
    Workload { name: "accounts-64", has_accounts: true, connections: 16, in_flight: 64, messages: 20_000 },
    Workload { name: "accounts-1024", has_accounts: true, connections: 64, in_flight: 1024, messages: 50_000 },
    Workload { name: "guests-1024", has_accounts: false, connections: 64, in_flight: 1024, messages: 50_000 },
];

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let result = match WORKLOADS.iter().find(|workload| arguments == ["--run", workload.name]) {
        Some(workload) => run(workload),
        None => compare(arguments.iter().any(|argument| argument == "--record")),
    };
    result.map_or_else(
        |error| {
            eprintln!("instructions: {error}");
            ExitCode::FAILURE
        },
        |()| ExitCode::SUCCESS,
    )
}

fn run(workload: &Workload) -> Result<()> {
    let directory = tempfile::tempdir()?;
    // One checkpoint covers nearly all messages, so that their second apply counts.
    let mut cluster = Cluster::start(directory.path(), workload.messages * 19 / 20)?;
    cluster.connect(workload.connections, workload.has_accounts)?;
    cluster.post(workload.messages, workload.in_flight / workload.connections)
}

fn count(workload: &Workload) -> Result<f64> {
    let profile = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("{}.callgrind", workload.name));
    let status = Command::new("valgrind")
        .args(["--quiet", "--tool=callgrind", "--toggle-collect=*::measured_iteration"])
        .arg(format!("--callgrind-out-file={}", profile.display()))
        .arg(std::env::current_exe()?)
        .args(["--run", workload.name])
        .stdin(Stdio::null())
        .status()
        .map_err(|error| format!("cannot run valgrind: {error}"))?;
    let text = fs::read_to_string(profile)?;
    let total = text.lines().find_map(|line| line.strip_prefix("totals: ")?.trim().parse::<f64>().ok());
    let total = total.filter(|total| status.success() && *total > 0.0);
    Ok(total.ok_or_else(|| format!("{} failed under callgrind", workload.name))? / workload.messages as f64)
}

/// Describes what the counts depend on, besides the source.
fn toolchain() -> Result<String> {
    let version = String::from_utf8(Command::new("rustc").arg("--version").output()?.stdout)?;
    Ok(format!("{} on {}", version.trim(), std::env::consts::ARCH))
}

fn compare(is_recording: bool) -> Result<()> {
    let (baseline, toolchain) = (fs::read_to_string(BASELINE)?, toolchain()?);
    let is_comparable = !is_recording && baseline.lines().next() == Some(&toolchain);
    let (mut recorded, mut changed) = (toolchain + "\n", Vec::new());
    println!("{:<16} {:>12} {:>9} {:>7}", "workload", "instructions", "baseline", "change");
    for workload @ Workload { name, .. } in &WORKLOADS {
        let count = count(workload)?;
        let stored = baseline.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' ')?.parse::<f64>().ok());
        let change = stored.map_or(f64::INFINITY, |stored| (count / stored - 1.0) * 100.0);
        println!("{name:<16} {count:>12.0} {:>9.0} {change:>+6.1}%", stored.unwrap_or_default());
        recorded += &format!("{name} {count:.0}\n");
        changed.extend((change.abs() >= TOLERANCE).then_some(*name));
    }
    if is_recording {
        fs::write(BASELINE, recorded)?;
    } else if !is_comparable {
        println!("skipped the comparison: the baseline is from another toolchain; run --record before your change");
    } else if !changed.is_empty() {
        return Err(format!("{} changed by {TOLERANCE}% or more; if intended, run --record", changed.join(", ")).into());
    }
    Ok(())
}
