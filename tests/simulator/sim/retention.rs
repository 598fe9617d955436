//! Retention by age on quiet clusters, judged by the simulated time and the bytes on the disks. The swarm and the
//! erasure mix run it under random faults.

use std::sync::Arc;

use syncnet::client::core::calls::Input as ClientInput;
use syncnet::config::Retention;
use syncnet::model::{AccountRequest, AdminRequest, KeySecret, Request, Response};
use syncnet::node::Input;
use syncnet::storage::log::disk::Disk;
use syncnet::types::{LogIndex, RoomId, Span};

use super::alerts::connection::Connection;
use super::plan::Plan;
use super::server::Arrival;
use super::world::World;
use crate::test_length::is_full;

/// With this seed, the first server has an old version until responses are collected.
const OLD_VERSION: u64 = 8;

impl World {
    pub fn restart_with_retention(&mut self, age: Span) {
        for at in self.in_service() {
            Arc::make_mut(self.servers[at].file.as_mut().unwrap()).log.retention = Retention::Age(age);
            if self.servers[at].node().is_some() {
                self.kill(at);
                self.start(at);
            }
        }
    }
}

struct QuietCluster(World);

fn age(seconds: u64) -> Retention {
    Retention::Age(Span::from_ms(seconds * 1000))
}

fn contains(bytes: &[u8], text: &str) -> bool {
    String::from_utf8_lossy(bytes).contains(text)
}

impl QuietCluster {
    fn start(servers: usize, seed: u64, retention: Retention) -> QuietCluster {
        let mut plan = Plan { seed, ..Plan::fault_free(servers) };
        let log = &mut Arc::make_mut(&mut plan.config).log;
        (log.retention, log.segment_size) = (retention, 64 * 1024);
        let mut cluster = QuietCluster(World::new(plan));
        (0..servers).for_each(|at| cluster.0.start(at));
        cluster.0.add_client_with_random_key("ann", &cluster.0.in_service(), true);
        cluster.wait(2);
        cluster
    }

    #[track_caller]
    fn wait(&mut self, seconds: u64) {
        assert!(self.0.run_for(Span::from_ms(seconds * 1000)), "{:?}", self.0.failure);
    }

    /// Takes one second.
    fn post(&mut self, text: &str) {
        self.0.post_in(0, RoomId::LOBBY, text.to_string(), None);
        self.0.step_client(0, ClientInput::Timer);
        self.wait(1);
    }

    fn restart(&mut self) {
        self.0.in_service().into_iter().for_each(|at| self.0.power_cut(at));
        self.0.in_service().into_iter().for_each(|at| self.0.start(at));
    }

    fn upgrade(&mut self) {
        assert!(self.0.oracle.model().level().0 < 8);
        self.0.take_responses();
        self.restart();
        self.wait(5);
    }

    fn is_readable(&self, text: &str) -> bool {
        let entry = self.0.oracle.entries().iter().find(|entry| contains(&entry.payload, text)).expect("a message");
        entry.index > self.0.oracle.model().trimmed()
    }

    /// Returns the number of disks that have the text.
    fn copies(&self, text: &str) -> usize {
        let disks = self.0.servers.iter().map(|server| &server.disk.disk);
        let holders = disks.filter(|disk| {
            ["log", "checkpoint"].iter().any(|folder| {
                let names = disk.list(folder).unwrap();
                names.iter().any(|name| contains(&disk.contents(&format!("{folder}/{name}")).unwrap(), text))
            })
        });
        holders.count()
    }

    fn call(&mut self, at: usize, request: Request) -> Response {
        self.0.take_responses();
        let connection = Connection::open(&mut self.0, at, KeySecret::default());
        self.0.arrive(at, Arrival::Input(Input::SecretProved(connection.id)));
        connection.call(&mut self.0, request).unwrap()
    }

    /// Sets the retention at a follower. Returns false if that needs `--force`.
    fn set(&mut self, value: &str, force: bool) -> bool {
        let request = AdminRequest::Configure { key: "log.retention".into(), value: value.into(), force };
        match self
            .call(0, Request::Account { id: 1, once: self.0.now.0, ask: AccountRequest::Administer(request).into() })
        {
            Response::Account { .. } => true,
            Response::Refused { text, .. } if text.ends_with("add --force") => false,
            other => panic!("{other:?}"),
        }
    }

    /// Returns the retention problem that each server reports.
    fn problems(&mut self) -> Vec<&'static str> {
        let problem = |at| {
            let Response::Status { row, .. } = self.call(at, Request::Status { id: 1 }) else { panic!("no status") };
            let mut codes = ["retention_unconfirmed", "retention_pending", "retention_overdue"].into_iter();
            codes.find(|code| format!("{row:?}").contains(code)).unwrap_or("")
        };
        (0..3).map(problem).collect()
    }
}

#[test]
fn every_message_lasts_for_the_age_and_is_erased_in_time_despite_restarts_and_a_new_disk() {
    let seconds = if is_full() { 3_000 } else { 300 };
    for servers in [1, 3] {
        let mut cluster = QuietCluster::start(servers, 1, age(seconds));
        let mut posted = Vec::new();
        for step in 0..110 {
            match step {
                // After these messages, the cluster is idle.
                0..40 if step % 3 == 0 => {
                    posted.push((format!("message {step}."), cluster.0.now));
                    cluster.post(&format!("message {step}."));
                }
                43 if servers > 1 => {
                    cluster.0.kill(0);
                    cluster.0.quarantine(0, "a new disk");
                    cluster.0.start(0);
                }
                48 | 70 => cluster.restart(),
                _ => {}
            }
            cluster.wait(seconds / 50);
            for (text, at) in &posted {
                let elapsed = cluster.0.now.since(*at).as_ms() / 1000;
                assert!(elapsed >= seconds || cluster.is_readable(text), "{text} expired after {elapsed} s");
            }
            let deadline = Span::from_ms(seconds * 1100 + 60_000);
            let next_step = cluster.0.now.after(Span::from_ms(seconds * 20));
            for (text, _) in posted.extract_if(.., |(_, at)| next_step.since(*at) > deadline) {
                assert_eq!((cluster.is_readable(&text), cluster.copies(&text)), (false, 0), "{text}");
            }
            assert!(servers == 1 || cluster.problems() == [""; 3], "step {step}: {:?}", cluster.problems());
        }
        assert_eq!(posted, []);
    }
}

#[test]
fn history_from_before_an_age_was_set_or_lowered_is_erased_in_time() {
    for (servers, before) in [(1, Retention::Forever), (3, age(86_400))] {
        let (mut cluster, mut posted) = (QuietCluster::start(servers, 1, before), Vec::new());
        for step in 0..75 {
            match step {
                0..35 if step % 4 == 0 => {
                    posted.push((format!("message {step}."), cluster.0.now));
                    cluster.post(&format!("message {step}."));
                }
                35 => assert!(cluster.set("5m", true)),
                45 if servers > 1 => {
                    cluster.0.kill(0);
                    cluster.0.quarantine(0, "a new disk");
                    cluster.0.start(0);
                }
                50 => cluster.restart(),
                _ => {}
            }
            cluster.wait(10);
            for (text, at) in &posted {
                match cluster.0.now.since(*at).as_ms() / 1000 {
                    ..300 => assert_eq!((cluster.is_readable(text), cluster.copies(text)), (true, servers), "{text}"),
                    300..380 => {}
                    _ => assert_eq!(cluster.copies(text), 0, "{text} at step {step}"),
                }
            }
            assert!(servers == 1 || cluster.problems() == [""; 3], "step {step}: {:?}", cluster.problems());
        }
    }
}

#[test]
fn a_retention_from_before_the_upgrade_waits_for_the_operator() {
    let mut cluster = QuietCluster::start(3, OLD_VERSION, age(60));
    cluster.post("an old message");
    cluster.wait(130);
    cluster.post("a new message");
    cluster.upgrade();
    assert_eq!(cluster.problems(), ["", "", "retention_unconfirmed"]);
    assert!(!cluster.set("1m", false));
    assert_eq!(cluster.0.oracle.model().trimmed(), LogIndex(0));

    assert!(cluster.set("1m", true));
    cluster.wait(1);
    assert!(!cluster.is_readable("an old message") && cluster.is_readable("a new message"));
    cluster.wait(20);
    assert_eq!((cluster.copies("an old message"), cluster.copies("a new message")), (0, 3));
    cluster.wait(45);
    assert_eq!((cluster.copies("an old message"), cluster.copies("a new message")), (0, 0));
    assert_eq!(cluster.problems(), [""; 3]);
}

#[test]
fn an_age_that_enters_the_files_after_the_upgrade_needs_no_confirmation() {
    // If another server's file had the age all along, a new leader must not delete anything.
    for was_in_one_file in [false, true] {
        let mut cluster = QuietCluster::start(3, OLD_VERSION, Retention::Forever);
        let edit = |cluster: &mut QuietCluster, at: usize| {
            Arc::make_mut(cluster.0.servers[at].file.as_mut().unwrap()).log.retention = age(60);
        };
        cluster.post("a message");
        if was_in_one_file {
            edit(&mut cluster, 1);
        }
        cluster.upgrade();
        (0..3).for_each(|at| edit(&mut cluster, at));
        cluster.restart();
        cluster.wait(80);
        assert_eq!(cluster.is_readable("a message"), was_in_one_file);
    }
}

#[test]
fn the_guard_judges_by_the_current_age_of_the_oldest_message() {
    let mut cluster = QuietCluster::start(3, 1, Retention::Forever);
    cluster.wait(70);
    cluster.post("a message");
    cluster.wait(61);
    cluster.0.kill(0);
    cluster.0.start(0);
    cluster.wait(2);
    assert!(!cluster.set("1m", false));
    assert!(cluster.set("2m", false), "only entries without messages are older");
}

#[test]
fn a_server_that_lacks_space_for_new_segments_keeps_writing_and_reports_what_is_overdue() {
    let mut cluster = QuietCluster::start(3, 1, age(60));
    let disk = cluster.0.servers[0].disk.disk.clone();
    disk.set_space(Some(disk.used() + (4 << 20)));
    cluster.post("a message");
    cluster.wait(135);
    assert_eq!((cluster.is_readable("a message"), cluster.copies("a message")), (false, 1));
    assert_eq!(cluster.problems(), ["retention_overdue", "", ""]);
    disk.set_space(None);
    cluster.wait(35);
    assert_eq!((cluster.copies("a message"), cluster.problems()), (0, vec![""; 3]));
}
