//! The driver of `scripts/bench/age.sh`. It fills a cluster with years of history, compares sampled messages with its own record,
//! and times reads. It panics at the first refusal. `docs/internals/benchmarks.md` describes the method.

mod connection;
mod generator;
mod history;
mod interfaces;
mod measure;
mod samples;
mod session;
mod texts;
mod timeline;
mod verify;
mod workload;

use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

const USAGE: &str = "usage: aging generate SAMPLES_FILE DIVISOR SERVER...
       aging verify SAMPLES_FILE COUNT SYNCNET_PROGRAM SERVER...
       aging measure SAMPLES_FILE SERVER
SERVER is CLIENT_ADDRESS,HTTP_ADDRESS.";
/// The longest wait for one response. A search may have to read the whole log.
const TIMEOUT: Duration = Duration::from_secs(300);

struct Server {
    native: String,
    http: String,
}

fn parse_servers(arguments: &[&str]) -> Vec<Server> {
    assert!(!arguments.is_empty(), "{USAGE}");
    let pairs = arguments.iter().map(|argument| argument.split_once(',').expect(USAGE));
    pairs.map(|(native, http)| Server { native: native.into(), http: http.into() }).collect()
}

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match &arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        [] | [.., "--bench"] => println!("skipped: scripts/bench/age.sh runs this benchmark"),
        ["generate", file, divisor, servers @ ..] => {
            let history = generator::generate(divisor.parse().expect(USAGE), &parse_servers(servers));
            samples::save(file, &samples::select(&history));
        }
        ["verify", file, count, program, servers @ ..] => {
            let mut samples = samples::load(file);
            samples.truncate(count.parse().expect(USAGE));
            return verify::verify(&samples, Path::new(program), &parse_servers(servers));
        }
        ["measure", file, server] => measure::measure(&samples::load(file), &parse_servers(&[server])[0]),
        _ => {
            eprintln!("{USAGE}");
            return ExitCode::from(2);
        }
    }
    ExitCode::SUCCESS
}
