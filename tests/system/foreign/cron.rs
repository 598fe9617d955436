//! Compares the runs of cron schedules with those that Python's croniter and the system's time zone database give.

use syncnet::internals::next_cron_run;

use super::{PYTHON, is_installed};
use crate::support::environment::isolated;
use crate::support::run::run;

/// Prints the runs of 2025 in Unix seconds, a line for each zone. Releases of croniter differ at clock changes, so it gets no
/// zone, and the script applies the rule of cron(8) to its results.
const SCRIPT: &str = r#"
import sys
from datetime import datetime, timedelta
from zoneinfo import ZoneInfo
from croniter import croniter

expression, *zones = sys.argv[1:]
follows_clock = any(field.startswith("*") for field in expression.split()[:2])
times, calendar = [], croniter(expression, datetime(2024, 12, 30))
while (time := calendar.get_next(datetime)) < datetime(2026, 1, 3):
    times.append(time)

def runs(time, zone):
    exists = lambda: datetime.fromtimestamp(time.replace(tzinfo=zone).timestamp(), zone).replace(tzinfo=None) == time
    while not exists():
        if follows_clock:
            return []
        time += timedelta(minutes=1)
    return [int(time.replace(tzinfo=zone, fold=fold).timestamp()) for fold in range(1 + follows_clock)]

for zone in zones:
    print(*sorted({run for time in times for run in runs(time, ZoneInfo(zone)) if 1735689600 < run < 1767225600}))
"#;

/// These change their clocks at 2:00, at midnight, by half an hour, or never.
const ZONES: [&str; 6] =
    ["UTC", "Europe/Berlin", "America/New_York", "America/Santiago", "Australia/Lord_Howe", "Asia/Kolkata"];

#[test]
fn a_year_of_runs_agrees_with_croniter() {
    if !is_installed(PYTHON, &["-c", "import croniter, zoneinfo; zoneinfo.ZoneInfo('Europe/Berlin')"]) {
        return;
    }
    let weekdays = ["0 3 * * 1-5", "30 2 * * sun", "15 9-17/4 * * MON-FRI", "0 0 * * 6,7", "*/20 0-3,23 * * 0,6"];
    let monthly = ["0 0 1 * *", "30 4 31 * *", "0 6 1,15 * 5", "0 12 1 */3 *", "45 23 28-31 feb-apr *", "0 1 L * *"];
    let others = ["@daily", "@weekly", "@monthly", "30 2 * * *", "30 1,23 * * *", "10 */2 * * *"];
    for expression in weekdays.into_iter().chain(monthly).chain(others) {
        let mut python = isolated(PYTHON);
        python.args(["-c", SCRIPT, expression]).args(ZONES);
        let output = run(python, "").code(0);
        assert_eq!(output.stdout.lines().count(), ZONES.len(), "{output:?}");
        for (zone, line) in ZONES.into_iter().zip(output.stdout.lines()) {
            let expected = Vec::from_iter(line.split(' ').map(|seconds| seconds.parse::<u64>().unwrap() * 1000));
            let runs = std::iter::successors(Some(1_735_689_600_000), |at| next_cron_run(expression, zone, *at));
            let actual = Vec::from_iter(runs.skip(1).take_while(|at| *at < 1_767_225_600_000));
            let difference = actual.iter().zip(&expected).find(|(ours, theirs)| ours != theirs);
            assert_eq!((difference, actual.len()), (None, expected.len()), "{expression} in {zone}");
        }
    }
}
