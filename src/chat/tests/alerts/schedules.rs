//! Tests of job monitors that have a cron schedule, and of runs that have an id.

use super::*;
use crate::model::{AlertChange, Amendment, CronSchedule, MonitorChange, Ping, PingSignal, RunId};
use crate::types::FeatureLevel;

const MINUTE_MS: u64 = 60_000;
const HOUR_MS: u64 = 60 * MINUTE_MS;
const NONE: [&str; 0] = [];

/// A log whose monitor `backup` is operated through admission.
struct Job {
    log: TestLog,
    session: SessionId,
}

impl Job {
    fn at(time: &str) -> Job {
        let (mut log, [session, ..]) = at_level_8();
        log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::SCHEDULES }));
        let mut job = Job { log, session };
        job.notices_until(time);
        job
    }

    fn notices_until(&mut self, time: &str) -> Vec<String> {
        let time_ms = time.parse::<jiff::Timestamp>().unwrap().as_millisecond().cast_unsigned();
        self.log.notices_after(time_ms - self.log.stamp().time_ms)
    }

    fn admit(&self, mut operation: Operation<'static>) -> Operation<'static> {
        admission::check(&mut operation, 100).unwrap();
        self.log.state.alerts().add_next_run(&mut operation, self.log.stamp().time_ms);
        operation
    }

    fn submit(&mut self, operation: Operation<'static>) {
        let operation = self.admit(operation);
        assert_eq!(self.log.perform(self.session, operation), Outcome::Done);
    }

    /// Applies an operation that was admitted earlier. Returns whether it must be admitted again.
    fn is_stale(&mut self, act: Operation<'static>) -> bool {
        let session = self.log.state.session(self.session).unwrap();
        let (head, user) = (head(self.session, session.last.0 + 1), session.name.shown.to_string().into());
        let applied = self.log.apply(&Command::Act(SequencedOperation { head, user, act }));
        matches!(status_of(&applied), OperationStatus::Gap { .. })
    }

    fn run(&mut self, signal: PingSignal, id: u64) {
        self.submit(ping(signal, |ping| ping.details.run = Some(RunId(id))));
    }
}

fn ping(signal: PingSignal, set: impl FnOnce(&mut Ping)) -> Operation<'static> {
    let mut ping = Ping::new("backup", signal);
    set(&mut ping);
    Operation::Ping { room: LOBBY, ping: ping.into() }
}

fn success() -> Operation<'static> {
    ping(PingSignal::Success, |_| {})
}

fn configure(change: AlertChange) -> Operation<'static> {
    Operation::ConfigureAlerts { room: LOBBY, change: change.into() }
}

fn change(change: MonitorChange) -> Operation<'static> {
    configure(AlertChange::Monitor(name("backup"), change))
}

fn cron(expression: &str, grace_ms: Option<u64>) -> Operation<'static> {
    configure(AlertChange::cron("backup", CronSchedule::new(expression, "Europe/Berlin"), grace_ms))
}

#[test]
fn a_weekday_job_is_not_expected_on_the_weekend_and_a_missed_run_is_reported_that_day() {
    let mut job = Job::at("2027-01-08T03:05+01");
    job.submit(cron("0 3 * * 1-5", None));
    assert_eq!(job.notices_until("2027-01-11T03:59+01"), NONE);
    job.submit(success());
    assert_eq!(job.notices_until("2027-01-12T03:59+01"), NONE);
    let late = "FIRING: backup has not reported: The run of Tue 2027-01-12 03:00 CET is overdue (schedule: `0 3 * * 1-5` in \
                Europe/Berlin, grace time: 1h). Last pinged by ann.";
    assert_eq!(job.notices_until("2027-01-12T04:01+01"), [late]);
}

#[test]
fn a_punctual_job_raises_no_alert_at_either_clock_change() {
    for (expression, runs) in [
        ("0 3 * * *", ["03-27T03:00+01", "03-28T03:00+02", "03-29T03:00+02"]),
        ("0 3 * * *", ["10-30T03:00+02", "10-31T03:00+01", "11-01T03:00+01"]),
        ("30 2 * * *", ["03-27T02:30+01", "03-28T03:00+02", "03-29T02:30+02"]),
        ("30 2 * * *", ["10-30T02:30+02", "10-31T02:30+02", "11-01T02:30+01"]),
        ("30 * * * *", ["03-28T00:30+01", "03-28T01:30+01", "03-28T03:30+02"]),
        ("30 * * * *", ["10-31T02:30+02", "10-31T02:30+01", "10-31T03:30+01"]),
    ] {
        // The job's clock is ahead, correct or behind.
        for offset_s in [-20, 0, 40] {
            let times = runs.map(|run| format!("2027-{run}").parse::<jiff::Timestamp>().unwrap());
            let [first, second, third] = times.map(|time| time + jiff::SignedDuration::from_secs(offset_s));
            let mut job = Job::at(&first.to_string());
            job.submit(cron(expression, Some(MINUTE_MS)));
            assert_eq!(job.notices_until(&second.to_string()), NONE, "{expression} {second}");
            job.submit(success());
            assert_eq!(job.notices_until(&third.to_string()), NONE, "{expression} {third}");
            assert_eq!(job.log.notices_after(2 * MINUTE_MS).len(), 1, "{expression} is missed at {third}");
        }
    }
}

#[test]
fn an_operation_that_was_admitted_before_a_change_of_schedule_is_admitted_again() {
    let mut job = Job::at("2027-01-04T12:00+01");
    job.submit(change(MonitorChange::Schedule { every_ms: HOUR_MS, grace_ms: None }));
    for expression in ["0 3 * * *", "0 4 * * *"] {
        let admitted = [success(), change(MonitorChange::Resume)].map(|operation| job.admit(operation));
        job.submit(cron(expression, None));
        assert_eq!(admitted.map(|operation| job.is_stale(operation)), [true; 2]);
    }
    let admitted = job.admit(success());
    job.submit(change(MonitorChange::Schedule { every_ms: HOUR_MS, grace_ms: Some(0) }));
    assert!(!job.is_stale(admitted), "a period needs no next run");
    assert!(job.notices_until("2027-01-04T13:01+01")[0].contains("period: 1h"));
}

#[test]
fn repeating_the_schedule_excuses_no_run_but_changing_it_counts_from_now() {
    let mut job = Job::at("2027-01-04T12:00+01");
    job.submit(cron("0 3 * * *", None));
    job.notices_until("2027-01-05T03:30+01");
    job.submit(cron("0  3 * * *", None));
    job.submit(ping(PingSignal::Start, |_| {}));
    assert!(job.notices_until("2027-01-05T04:01+01")[0].contains("has not finished"));

    let mut job = Job::at("2027-01-08T12:00+01");
    job.submit(cron("0 3 * * 1-5", None));
    job.notices_until("2027-01-10T12:00+01");
    job.submit(change(MonitorChange::Schedule { every_ms: 24 * HOUR_MS, grace_ms: None }));
    assert_eq!(job.notices_until("2027-01-11T12:59+01"), NONE);
    job.submit(cron("*/5 * * * *", None));
    assert!(job.notices_until("2027-01-11T13:02+01")[0].ends_with("grace time: 1m)."));
}

#[test]
fn after_a_pause_or_a_closed_alert_the_next_scheduled_run_is_expected() {
    let mut job = Job::at("2027-01-04T12:00+01");
    job.submit(cron("0 3 * * *", None));
    job.submit(change(MonitorChange::Pause));
    assert_eq!(job.notices_until("2027-01-10T12:00+01"), NONE);
    for day in [11, 12] {
        job.submit(change(MonitorChange::Resume));
        assert_eq!(job.notices_until(&format!("2027-01-{day}T03:59+01")), NONE);
        assert!(job.notices_until(&format!("2027-01-{day}T12:00+01"))[0].contains(&format!("01-{day} 03:00")));
        let seq = job.log.open_alerts()[0].0;
        job.log.amend(job.session, LOBBY, seq, Amendment::Settled);
    }
}

#[test]
fn the_success_of_an_overlapping_run_does_not_hide_a_hung_run() {
    let mut job = Job::at("2027-01-04T12:00Z");
    job.submit(change(MonitorChange::Schedule { every_ms: HOUR_MS, grace_ms: Some(10 * MINUTE_MS) }));
    job.run(PingSignal::Start, 1);
    job.notices_until("2027-01-04T12:05Z");
    job.run(PingSignal::Start, 2);
    job.run(PingSignal::Success, 2);
    assert!(job.notices_until("2027-01-04T12:11Z")[0].contains("has not finished"));

    // A run that was killed never ends, so the next success resolves the alert.
    job.run(PingSignal::Start, 3);
    job.run(PingSignal::Success, 3);
    assert!(job.log.notices_after(0)[0].starts_with("RESOLVED"));
    assert_eq!(job.notices_until("2027-01-04T13:00Z"), NONE);

    (0..100).for_each(|id| job.run(PingSignal::Start, id));
    job.submit(success());
    assert_eq!(job.notices_until("2027-01-04T14:00Z"), NONE, "a success without an id ends all runs");
}

#[test]
fn only_a_server_may_add_the_next_run() {
    let job = Job::at("2027-01-04T12:00Z");
    let schedule = CronSchedule::new("@daily", "");
    let next = schedule.next_run(0);
    let both = ping(PingSignal::Success, |it| (it.every_ms, it.details.schedule) = (Some(HOUR_MS), Some(schedule)));
    for (mut operation, code) in [
        (ping(PingSignal::Success, |ping| ping.details.next = Some(next)), ErrorCode::Malformed),
        (configure(AlertChange::ResumeMonitor(name("backup"), next)), ErrorCode::Malformed),
        (both, ErrorCode::BadSchedule),
    ] {
        assert_eq!(admission::check(&mut operation, 100), Err(code));
    }
    let schedule = CronSchedule::new("@daily", "Europe/Berlin");
    let forged = AlertChange::MonitorCron { name: name("backup"), schedule, grace_ms: None, next: Some(next) };
    assert_eq!(job.admit(configure(forged)), job.admit(cron("@daily", None)));
}
