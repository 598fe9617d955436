//! Tests the dashboard's layout with any number of servers in windows of any size.

use super::*;
use crate::cli::status::report::tests::report_of;
use crate::types::ServerId;
use crate::util::plain_text::without_sequences;

const KEYS: &str = "q quits | refreshes every 5 s";

fn snapshot(online: &[bool]) -> Snapshot {
    let text = format!("Became unreachable. {OUTAGE_EVENT} until another server is back.");
    let event =
        |n: u64| ClusterEvent { at_ms: n * 1_000, server: ServerId::new("server2").unwrap(), text: text.clone() };
    let free = FreeSpace::from([(ServerId::new("server1").unwrap(), 3 << 29)]);
    Snapshot {
        report: report_of(online, 0, 2),
        free,
        events: (0..30).map(event).collect(),
        advice: None,
        time_ms: 40_000,
    }
}

#[test]
fn an_outage_shows_its_verdict_servers_remedy_and_start() {
    let rows = render(&snapshot(&[true, false, false]), KEYS, Size { rows: 24, columns: 80 }, Style { colour: false });
    let expected = "\
sync\u{FFFD}\u{FFFD}net: NO QUORUM - Only 1 of 3 servers online, 2 are needed     00:00:40 UTC

Server   Address         Status   Role    Lag  Disk free  Uptime  Clients
server1  127.0.0.1:8000  online   leader  0    1.5 GiB    41s     0
server2  127.0.0.1:8001  OFFLINE  -       -    -          -       -
server3  127.0.0.1:8002  OFFLINE  -       -    -          -       -

Problem: no messages can be stored since 00:00:29
Remedy:  start or restart server2, server3, or check the network
";
    assert!(rows.join("\n").starts_with(expected), "{}", rows.join("\n"));
    assert_eq!(rows[23], "q quits | refreshes every 5 s | details: syncnetctl status");
}

#[test]
fn any_cluster_fits_any_window_and_loses_the_least_important_parts() {
    for (servers, offline) in (1..=9).flat_map(|servers| [0, 1, servers - 1, servers].map(|offline| (servers, offline)))
    {
        let snapshot = snapshot(&Vec::from_iter((0..servers).map(|n| n < servers - offline)));
        for (rows, columns) in
            [1, 2, 5, 8, 12, 24, 60].into_iter().flat_map(|rows| [1, 10, 40, 60, 80, 200].map(|it| (rows, it)))
        {
            let screen = render(&snapshot, KEYS, Size { rows, columns }, Style { colour: true });
            let text = without_sequences(&screen.join("\n"));
            assert!(
                screen.len() == rows && text.lines().all(|row| row.width() <= columns),
                "{rows}x{columns}:\n{text}"
            );
            if columns < 40 || rows < 8 {
                continue;
            }
            assert!(text.lines().next().unwrap().contains(snapshot.report.verdict.health.title()), "{text}");
            assert!(text.contains("q quits") && text.contains("Remedy:") == (offline > 0), "{text}");
            let table = || text.lines().filter(|row| row.starts_with("server"));
            let [failed, working] = ["  OFFLINE", "  online"].map(|it| table().filter(|row| row.contains(it)).count());
            assert!(working == 0 || failed == offline, "a failed server is hidden:\n{text}");
            let hidden = servers - failed - working;
            assert_eq!(text.contains(&format!("| {hidden} server")), hidden > 0, "{text}");
            assert!(hidden == 0 || (rows < 24 && !text.contains("unreachable")), "{text}");
        }
    }
}
