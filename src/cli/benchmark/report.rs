//! The final report of a benchmark, as text or JSON.

use std::time::Duration;

use hdrhistogram::Histogram;
use serde::Serialize;

use super::connections::TargetCluster;
use super::gaps::median;
use super::meter::{ProcessUsage, RunUsage};
use crate::cli::commands;

/// Above this CPU utilization, the load generator itself is the bottleneck.
const BUSY_MAX: f64 = 0.9;
/// If the generator's 99th percentile send delay exceeds this many milliseconds, it distorts the latency results.
const LATE_MS_MAX: f64 = 1.0;

/// A histogram of durations in nanoseconds, with three significant digits.
pub struct Latencies(Option<Histogram<u64>>);

impl Latencies {
    /// Creates an empty histogram.
    #[must_use]
    pub fn new() -> Latencies {
        // The histogram covers up to one hour. Creating it cannot fail with these constant bounds.
        Latencies(Histogram::new_with_bounds(1, 3_600_000_000_000, 3).ok())
    }

    /// Records one sample.
    pub fn record(&mut self, ns: u64) {
        if let Some(histogram) = &mut self.0 {
            histogram.saturating_record(ns);
        }
    }

    fn summary(&self) -> Option<Latency> {
        let histogram = self.0.as_ref().filter(|histogram| !histogram.is_empty())?;
        let at = |quantile: f64| ms(histogram.value_at_quantile(quantile) as f64 / 1e6);
        Some(Latency { p50: at(0.5), p99: at(0.99), p99_9: at(0.999), max: ms(histogram.max() as f64 / 1e6) })
    }
}

/// Rounds milliseconds to microsecond precision.
fn ms(ms: f64) -> f64 {
    (ms * 1000.0).round() / 1000.0
}

fn round3(n: f64) -> f64 {
    (n * 1000.0).round() / 1000.0
}

/// Latency percentiles in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
struct Latency {
    p50: f64,
    p99: f64,
    p99_9: f64,
    max: f64,
}

#[derive(Clone, Debug, Serialize)]
struct ProcessReport {
    #[serde(skip_serializing_if = "Option::is_none")]
    id: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    address: Option<String>,
    user_s: Option<f64>,
    system_s: Option<f64>,
    memory_before: Option<u64>,
    memory_after: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    bytes_per_connection: Option<i64>,
    processors: Option<Vec<u16>>,
    processor: Option<u16>,
    /// The 99.9th percentile and maximum duration of recent event loop iterations.
    #[serde(skip_serializing_if = "Option::is_none")]
    turns_ms: Option<IterationTimes>,
}

#[derive(Clone, Copy, Debug, Serialize)]
struct IterationTimes {
    p99_9: f64,
    max: f64,
}

impl ProcessReport {
    fn new(used: Option<&ProcessUsage>) -> ProcessReport {
        ProcessReport {
            id: None,
            address: None,
            user_s: used.map(|used| round3(used.user_us as f64 / 1e6)),
            system_s: used.map(|used| round3(used.system_us as f64 / 1e6)),
            memory_before: used.map(|used| used.before_bytes),
            memory_after: used.map(|used| used.after_bytes),
            bytes_per_connection: None,
            processors: used.map(|used| used.processors.clone()),
            processor: used.map(|used| used.processor),
            turns_ms: used.filter(|used| used.turns_us.1 > 0).map(|used| IterationTimes {
                p99_9: ms(used.turns_us.0 as f64 / 1e3),
                max: ms(used.turns_us.1 as f64 / 1e3),
            }),
        }
    }
}

/// The result of a benchmark. `setup`, `problems` and `warnings` appear verbatim in the JSON output.
#[derive(Clone, Debug, Serialize)]
pub struct BenchReport {
    bench: &'static str,
    cluster: String,
    setup: String,
    seconds: f64,
    #[serde(skip_serializing_if = "Option::is_none")]
    messages: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    messages_per_s: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    deliveries: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    deliveries_per_s: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    latency_ms: Option<Latency>,
    #[serde(skip)]
    latency_of: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    late_ms: Option<Latency>,
    #[serde(skip_serializing_if = "Option::is_none")]
    gaps_ms: Option<Vec<f64>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    gap_median_ms: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    gap_worst_ms: Option<f64>,
    servers: Vec<ProcessReport>,
    /// The total CPU time of all servers in seconds, if all of them reported it.
    servers_cpu_s: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    cpu_s_per_million_messages: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    cpu_s_per_million_deliveries: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    generator: Option<ProcessReport>,
    #[serde(skip_serializing_if = "Option::is_none")]
    generator_busy: Option<f64>,
    problems: Vec<String>,
    warnings: Vec<String>,
}

impl BenchReport {
    /// Creates a report that includes resource usage.
    #[must_use]
    pub fn new(bench: &'static str, cluster: &TargetCluster, usage: RunUsage) -> BenchReport {
        let mut report = BenchReport::without_usage(bench, &cluster.name);
        report.seconds = round3(usage.seconds);
        let busy = usage.generator.seconds() / usage.seconds.max(0.001);
        report.generator = Some(ProcessReport::new(Some(&usage.generator)));
        report.generator_busy = Some(round3(busy));
        if busy > BUSY_MAX {
            report.warnings.push(format!(
                "the load generator used {:.0}% of a CPU: it was the bottleneck, not the servers",
                busy * 100.0
            ));
        }
        let unreported: Vec<&str> =
            usage.servers.iter().filter(|(.., used)| used.is_none()).map(|(id, ..)| id.as_str()).collect();
        if !unreported.is_empty() {
            let unreported = unreported.join(", ");
            report.warnings.push(format!(
                "{unreported}: resource usage not reported; the server is down, was restarted, or runs an older version"
            ));
        }
        let unoptimized =
            usage.servers.iter().filter(|(.., used)| used.as_ref().is_some_and(|used| used.is_unoptimized));
        let unoptimized: Vec<&str> = unoptimized.map(|(id, ..)| id.as_str()).collect();
        if !unoptimized.is_empty() {
            report.unoptimized(&unoptimized.join(", "));
        }
        let all = || usage.servers.iter().filter_map(|(.., used)| used.as_ref());
        report.servers_cpu_s = unreported.is_empty().then(|| round3(all().map(ProcessUsage::seconds).sum()));
        let local = cluster.servers.iter().filter(|(_, endpoint)| is_local(&endpoint.address)).count();
        let processors = usage.generator.processors.len();
        let apart = all().all(|used| used.processors.iter().all(|n| !usage.generator.processors.contains(n)));
        if local > 0 && !apart {
            report.warnings.push(format!(
                "the load generator and {local} servers share {processors} CPUs on this machine: latencies may \
                 include scheduling delays (see --pin)"
            ));
        }
        report.servers = usage
            .servers
            .into_iter()
            .map(|(id, address, used)| ProcessReport {
                id: Some(id),
                address: Some(address),
                ..ProcessReport::new(used.as_ref())
            })
            .collect();
        report
    }

    /// Creates a report without resource usage.
    #[must_use]
    pub fn without_usage(bench: &'static str, cluster: &str) -> BenchReport {
        BenchReport {
            bench,
            cluster: cluster.to_string(),
            setup: String::new(),
            seconds: 0.0,
            messages: None,
            messages_per_s: None,
            deliveries: None,
            deliveries_per_s: None,
            latency_ms: None,
            latency_of: String::new(),
            late_ms: None,
            gaps_ms: None,
            gap_median_ms: None,
            gap_worst_ms: None,
            servers: Vec::new(),
            servers_cpu_s: None,
            cpu_s_per_million_messages: None,
            cpu_s_per_million_deliveries: None,
            generator: None,
            generator_busy: None,
            problems: Vec::new(),
            warnings: Vec::new(),
        }
    }

    /// Sets the description of the workload.
    pub fn setup(&mut self, text: &str) {
        self.setup = text.to_string();
    }

    /// Records that `count` messages were acknowledged, the last one `ns` nanoseconds after the start.
    pub fn messages(&mut self, count: u64, ns: u64) {
        self.seconds = round3(ns as f64 / 1e9);
        self.messages = Some(count);
        self.messages_per_s = Some(per_second(count as f64, self.seconds));
        self.cpu_s_per_million_messages = self.per_million(count);
    }

    /// Records the number of deliveries to readers.
    pub fn deliveries(&mut self, count: u64) {
        self.deliveries = Some(count);
        self.deliveries_per_s = Some(per_second(count as f64, self.seconds));
        self.cpu_s_per_million_deliveries = self.per_million(count);
        // The servers' CPU time includes the fan-out, so a per-message cost would be misleading.
        self.cpu_s_per_million_messages = None;
    }

    fn per_million(&self, count: u64) -> Option<f64> {
        let cpu = self.servers_cpu_s.filter(|_| count > 0)?;
        Some(round3(cpu / count as f64 * 1e6))
    }

    /// Records the latency distribution. `description` says which interval was measured.
    pub fn latency(&mut self, description: &str, latencies: &Latencies) {
        self.latency_of = description.to_string();
        self.latency_ms = latencies.summary();
    }

    /// Records how far behind schedule the load generator sent its messages.
    pub fn late(&mut self, late: &Latencies) {
        self.late_ms = late.summary();
        if let Some(late) = self.late_ms.filter(|late| late.p99 > LATE_MS_MAX) {
            self.warnings.push(format!(
                "the load generator sent 1% of the messages at least {} ms late; their latency includes this delay",
                late.p99
            ));
        }
    }

    /// Records each run's longest gap between acknowledgments, in nanoseconds.
    pub fn gaps(&mut self, gaps: &[u64]) {
        let in_ms = |ns: u64| ms(ns as f64 / 1e6);
        self.gaps_ms = Some(gaps.iter().map(|gap| in_ms(*gap)).collect());
        self.gap_median_ms = Some(in_ms(median(gaps)));
        self.gap_worst_ms = Some(in_ms(gaps.iter().copied().max().unwrap_or(0)));
    }

    /// Records an idle run with `connections` spread across `targets`.
    pub fn idle(&mut self, connections: usize, targets: &[String], elapsed: Duration) {
        self.seconds = round3(elapsed.as_secs_f64());
        // The connections are spread about evenly.
        let each = (connections / targets.len().max(1)).max(1);
        let all = targets.len() >= self.servers.len();
        let loaded =
            |server: &&mut ProcessReport| all || server.address.as_ref().is_some_and(|own| targets.contains(own));
        for server in self.servers.iter_mut().filter(loaded) {
            let memory = server.memory_before.zip(server.memory_after);
            server.bytes_per_connection = memory.map(|(before, after)| {
                let grown = i64::try_from(after).unwrap_or(i64::MAX) - i64::try_from(before).unwrap_or(i64::MAX);
                grown / i64::try_from(each).unwrap_or(i64::MAX)
            });
        }
    }

    /// Warns that messages were resent because a server lost them.
    pub fn resent(&mut self, count: u64) {
        if count > 0 {
            self.warning(format!(
                "{count} messages were resent because a server lost them: the leader changed or a peer link failed"
            ));
        }
    }

    /// Warns that messages were due but not yet posted when Ctrl-C ended the run.
    pub fn unposted(&mut self, count: u64) {
        if count > 0 {
            self.warning(format!("{count} messages were overdue and still unsent when the benchmark was interrupted"));
        }
    }

    /// Warns that the named processes were built without optimization.
    pub fn unoptimized(&mut self, processes: &str) {
        self.warning(format!(
            "{processes}: unoptimized build, which is many times slower; measure a package or `cargo build --release`"
        ));
    }

    /// Records a correctness failure, which makes the exit code nonzero.
    pub fn problem(&mut self, text: String) {
        self.problems.push(text);
    }

    /// Records a caveat for interpreting the results.
    pub fn warning(&mut self, text: String) {
        self.warnings.push(text);
    }

    /// Returns the process exit code.
    #[must_use]
    pub fn exit_code(&self) -> u8 {
        if self.problems.is_empty() { commands::EXIT_OK } else { commands::EXIT_REJECTED }
    }

    /// Formats the report as a single-line JSON object, without a trailing newline.
    #[must_use]
    pub fn json(&self) -> String {
        // Serializing strings and numbers cannot fail.
        serde_json::to_string(self).unwrap_or_default()
    }

    /// Formats the report for humans.
    #[must_use]
    pub fn table(&self) -> String {
        let mut text = format!("bench {}: {}\n\n", self.bench, self.setup);
        let mut row = |name: &str, value: String| text += &format!("{name:<22}{value}\n");
        if let Some((count, rate)) = self.messages.zip(self.messages_per_s) {
            let in_seconds = format!("{} in {:.2} s", thousands(count), self.seconds);
            row("messages", format!("{in_seconds}, {} per second", thousands(rate as u64)));
        }
        if let Some((count, rate)) = self.deliveries.zip(self.deliveries_per_s) {
            row("deliveries", format!("{}, {} per second", thousands(count), thousands(rate as u64)));
        }
        if let Some(latency) = &self.latency_ms {
            row("latency", self.latency_of.clone());
            row("", latency.text());
        }
        if let Some(late) = &self.late_ms {
            row("generator delay", late.text());
        }
        if self.gaps_ms.as_ref().is_some_and(Vec::is_empty) {
            row("pauses", if self.problems.is_empty() { "none" } else { "none that ended" }.to_string());
        } else if let Some(gaps) = &self.gaps_ms {
            let list: Vec<String> = gaps.iter().map(|gap| format!("{gap:.1}")).collect();
            row("longest gaps (ms)", list.join("  "));
            let (median, worst) = (self.gap_median_ms.unwrap_or(0.0), self.gap_worst_ms.unwrap_or(0.0));
            row("", format!("median {median:.1}, worst {worst:.1}"));
        }
        for server in &self.servers {
            row(server.id.as_deref().unwrap_or("server"), server.text());
        }
        if let Some(generator) = &self.generator {
            row("load generator", generator.text());
        }
        if let Some(cpu) = self.servers_cpu_s {
            row("total server CPU", format!("{cpu:.3} s"));
        }
        for (what, cpu) in
            [("messages", self.cpu_s_per_million_messages), ("deliveries", self.cpu_s_per_million_deliveries)]
        {
            if let Some(cpu) = cpu {
                row("", format!("{cpu:.3} s per million {what}"));
            }
        }
        for warning in &self.warnings {
            text += &format!("\nnote: {warning}\n");
        }
        for problem in &self.problems {
            text += &format!("\nerror: {problem}\n");
        }
        text
    }
}

impl Latency {
    fn text(self) -> String {
        let Latency { p50, p99, p99_9, max } = self;
        format!("p50 {p50:.3} ms, p99 {p99:.3} ms, p99.9 {p99_9:.3} ms, max {max:.3} ms")
    }
}

impl ProcessReport {
    fn text(&self) -> String {
        let (Some(user), Some(system)) = (self.user_s, self.system_s) else {
            return "resource usage not reported".to_string();
        };
        let mut text = format!("{user:.2} s user, {system:.2} s system");
        if let Some((before, after)) = self.memory_before.zip(self.memory_after) {
            text += &format!(", memory {:.1} → {:.1} MiB", mib(before), mib(after));
        }
        if let Some(bytes) = self.bytes_per_connection {
            text += &format!(", {bytes} bytes per connection");
        }
        if let Some(IterationTimes { p99_9, max }) = self.turns_ms {
            text += &format!(", loop iteration p99.9 {p99_9} ms, max {max} ms");
        }
        if let Some((all, last)) = self.processors.as_ref().zip(self.processor) {
            text += &format!(", last on CPU {last} (allowed: {})", list(all));
        }
        text
    }
}

fn mib(bytes: u64) -> f64 {
    bytes as f64 / f64::from(1 << 20)
}

fn list(numbers: &[u16]) -> String {
    let numbers: Vec<String> = numbers.iter().map(u16::to_string).collect();
    numbers.join(",")
}

fn per_second(count: f64, seconds: f64) -> f64 {
    round3(count / seconds.max(0.001))
}

/// Returns whether an address is local, by checking whether it can be bound.
fn is_local(address: &str) -> bool {
    let host = address.rsplit_once(':').map_or(address, |(host, _)| host);
    let host = host.trim_matches(['[', ']']);
    std::net::UdpSocket::bind((host, 0)).is_ok()
}

/// Formats a number with thousands separators, as in `1,234,567`.
#[must_use]
pub fn thousands(n: u64) -> String {
    let digits = n.to_string();
    let mut text = String::new();
    for (at, digit) in digits.chars().enumerate() {
        if at > 0 && (digits.len() - at).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::benchmark::ClusterAccess;
    use crate::cli::status::query::{Endpoint, StatusClient};
    use crate::tls::trust::TlsConnector;
    use crate::types::Span;

    fn sample_usage(processors: &[u16]) -> ProcessUsage {
        ProcessUsage {
            user_us: 1_500_000,
            system_us: 500_000,
            before_bytes: 10 << 20,
            after_bytes: 14 << 20,
            processors: processors.to_vec(),
            processor: 1,
            turns_us: (1_250, 3_000),
            is_unoptimized: false,
        }
    }

    fn cluster(address: &str) -> TargetCluster {
        let status = StatusClient::guest(TlsConnector::off());
        let (trust, key) = (status.trust.clone(), status.key);
        TargetCluster {
            access: ClusterAccess { servers: Vec::new(), is_named: false, status, trust, key },
            timeout: Span(0),
            name: "test".to_string(),
            servers: vec![("server1".to_string(), Endpoint::named(address))],
            targets: vec![Endpoint::named(address)],
        }
    }

    fn report(address: &str, own: &[u16], seconds: f64, server: Option<ProcessUsage>) -> BenchReport {
        let usage = RunUsage {
            seconds,
            servers: vec![("server1".to_string(), address.to_string(), server)],
            generator: ProcessUsage { turns_us: (0, 0), ..sample_usage(own) },
        };
        BenchReport::new("publish", &cluster(address), usage)
    }

    #[test]
    fn formats_as_text_and_json() {
        let mut report = report("127.0.0.1:8000", &[0], 10.0, Some(sample_usage(&[1])));
        let mut latencies = Latencies::new();
        for n in 1..=1000 {
            latencies.record(n * 1000);
        }
        report.setup("128 bytes");
        report.messages(1_000_000, 10_000_000_000);
        report.latency("from send to acknowledgment", &latencies);
        let table = "\
bench publish: 128 bytes

messages              1,000,000 in 10.00 s, 100,000 per second
latency               from send to acknowledgment
                      p50 0.500 ms, p99 0.990 ms, p99.9 0.999 ms, max 1.000 ms
server1               1.50 s user, 0.50 s system, memory 10.0 → 14.0 MiB, loop iteration p99.9 1.25 ms, max 3 ms, last on CPU 1 (allowed: 1)
load generator        1.50 s user, 0.50 s system, memory 10.0 → 14.0 MiB, last on CPU 1 (allowed: 0)
total server CPU      2.000 s
                      2.000 s per million messages
";
        assert_eq!(report.table(), table);
        assert_eq!(
            report.json(),
            "{\"bench\":\"publish\",\"cluster\":\"test\",\"setup\":\"128 bytes\",\"seconds\":10.0,\"messages\":1000000,\
             \"messages_per_s\":100000.0,\"latency_ms\":{\"p50\":0.5,\"p99\":0.99,\"p99_9\":0.999,\"max\":1.0},\
             \"servers\":[{\"id\":\"server1\",\"address\":\"127.0.0.1:8000\",\"user_s\":1.5,\"system_s\":0.5,\
             \"memory_before\":10485760,\"memory_after\":14680064,\"processors\":[1],\"processor\":1,\
             \"turns_ms\":{\"p99_9\":1.25,\"max\":3.0}}],\
             \"servers_cpu_s\":2.0,\"cpu_s_per_million_messages\":2.0,\"generator\":{\"user_s\":1.5,\"system_s\":0.5,\
             \"memory_before\":10485760,\"memory_after\":14680064,\"processors\":[0],\"processor\":1},\
             \"generator_busy\":0.2,\"problems\":[],\"warnings\":[]}"
        );
        assert_eq!(report.exit_code(), 0);
        report.problem("1 of 2 messages were not acknowledged".to_string());
        assert_eq!(report.exit_code(), 1);
        assert!(report.table().ends_with("\nerror: 1 of 2 messages were not acknowledged\n"));
    }

    #[test]
    fn warns_about_conditions_that_distort_results() {
        let warned = |report: &BenchReport, what: &str| report.warnings.iter().any(|text| text.contains(what));
        let busy = report("192.0.2.1:1", &[0], 2.1, Some(sample_usage(&[1])));
        assert!(warned(&busy, "it was the bottleneck"), "{:?}", busy.warnings);
        let shared = report("127.0.0.1:1", &[0, 1], 10.0, Some(sample_usage(&[0, 1])));
        assert!(warned(&shared, "share 2 CPUs"), "{:?}", shared.warnings);
        assert!(is_local("0.0.0.0:1") && is_local("localhost:1") && !is_local("192.0.2.1:1"));
        let apart = report("127.0.0.1:1", &[0], 10.0, Some(sample_usage(&[1])));
        assert_eq!(apart.warnings, Vec::<String>::new());
        let far = report("192.0.2.1:1", &[0, 1], 10.0, Some(sample_usage(&[0, 1])));
        assert_eq!(far.warnings, Vec::<String>::new());
        let mut old = report("192.0.2.1:1", &[0], 10.0, None);
        old.messages(10, 1_000_000_000);
        assert!(warned(&old, "older version") && old.cpu_s_per_million_messages.is_none());
        assert!(old.table().contains("server1               resource usage not reported\n"));
        let mut late = Latencies::new();
        late.record(3_000_000);
        old.late(&late);
        assert!(warned(&old, "3 ms late"), "{:?}", old.warnings);
    }

    #[test]
    fn reports_gaps_and_memory_per_connection() {
        let mut report = report("192.0.2.1:1", &[0], 10.0, Some(sample_usage(&[1])));
        report.gaps(&[3_000_000, 1_000_000, 2_000_000]);
        assert!(report.table().contains("median 2.0, worst 3.0"), "{}", report.table());
        let targets = ["192.0.2.1:1".to_string(), "192.0.2.2:1".to_string()];
        report.idle(2048, &targets, Duration::from_secs(5));
        assert!(report.table().contains(", 4096 bytes per connection, "), "{}", report.table());
    }

    #[test]
    fn a_run_without_pauses_reports_no_median() {
        let mut report = BenchReport::without_usage("failover", "");
        report.gaps(&[]);
        assert!(report.table().contains(" none\n") && !report.table().contains("median"), "{}", report.table());
        report.problem("1 of 2 messages were not acknowledged".to_string());
        assert!(report.table().contains(" none that ended\n"), "{}", report.table());
    }

    #[test]
    fn formats_thousands_separators() {
        let shown = [0, 999, 1000, 1_234_567].map(thousands);
        assert_eq!(shown, ["0", "999", "1,000", "1,234,567"]);
    }
}
