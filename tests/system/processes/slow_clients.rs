//! Tests clients that are far away from their server.

use std::fs;
use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, mpsc};
use std::thread;
use std::time::{Duration, Instant};

use super::remembered::{Laptop, configure_secure, launch_with_ann};
use crate::support::cluster::{Cluster, Options};
use crate::support::run::{run, spawn};
use crate::support::terminal::Terminal;
use crate::support::wait_until;

fn copy_with_delay(mut from: TcpStream, mut to: TcpStream, delay: Duration) {
    let (sender, chunks) = mpsc::channel();
    thread::spawn(move || {
        let mut bytes = vec![0; 1 << 16];
        while let Ok(n @ 1..) = from.read(&mut bytes)
            && sender.send((Instant::now() + delay, bytes[..n].to_vec())).is_ok()
        {}
    });
    thread::spawn(move || {
        for (due, bytes) in chunks {
            thread::sleep(due.saturating_duration_since(Instant::now()));
            let _ = to.write_all(&bytes);
        }
        let _ = to.shutdown(Shutdown::Write);
    });
}

/// Starts a relay to the server. Returns the options that use it, and the number of its connections.
fn slow_link(cluster: &Cluster, round_trip_ms: u64) -> (String, Arc<AtomicUsize>) {
    let (listener, target) = (TcpListener::bind("127.0.0.1:0").unwrap(), cluster.address("server1"));
    let options = format!("-s {} --tls {}", listener.local_addr().unwrap(), cluster.path("tls/ca.crt").display());
    let connections = Arc::new(AtomicUsize::new(0));
    let (count, delay) = (Arc::clone(&connections), Duration::from_millis(round_trip_ms / 2));
    thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let Ok(server) = TcpStream::connect(&target) else { return };
            count.fetch_add(1, Ordering::Relaxed);
            copy_with_delay(client.try_clone().unwrap(), server.try_clone().unwrap(), delay);
            copy_with_delay(server, client, delay);
        }
    });
    (options, connections)
}

#[test]
fn commands_work_with_default_timeouts_and_obey_explicit_ones() {
    let (cluster, owner, laptop) = (launch_with_ann(configure_secure(true)), Laptop::new(), Laptop::new());
    owner.log_in(&cluster);
    // A machine without a login knows no faster way to the server.
    let token = owner.run("syncnet token new far --scope all").code(0).stdout;
    let (options, _) = slow_link(&cluster, 1_200);
    let run = |command: &str| laptop.run_with("SYNCNET_TOKEN", &token, &command.replace("AT", &options));
    thread::scope(|scope| {
        for command in ["syncnet send AT --only lobby far", "syncnetctl status AT", "syncnetctl user list AT"] {
            scope.spawn(move || assert_eq!(run(command).code(0).stderr, "", "{command}"));
        }
        assert!(run("syncnetctl status AT --timeout 2").code(3).stderr.contains("a longer --timeout"));
        run("syncnetctl user list AT --timeout 2").code(3);
    });
}

#[test]
fn the_chat_does_not_call_a_message_pending_for_the_usual_round_trip() {
    let cluster = Cluster::start(Options { single_server: true, ..Options::default() });
    cluster.syncnet(&["send", "ops", "first"], "").code(0);
    let (options, _) = slow_link(&cluster, 1_200);
    let mut command = cluster.bare_command("syncnet", &["--only", "ops"]);
    let mut chat = Terminal::start(command.args(options.split(' ').take(2)).env("TERM", "xterm"));
    chat.expect_text("ann: first");
    chat.enter("second");
    wait_until("the message is stored", || cluster.messages("server1", "ops").stdout.contains("second"));
    cluster.syncnet(&["send", "-u", "bob", "ops", "third"], "").code(0);
    chat.expect_text("bob: third");
    assert_eq!(chat.count("pending"), 0, "{chat:?}");
}

#[test]
fn a_server_accepts_the_reads_that_a_distant_client_sends_ahead() {
    let (cluster, laptop) = (launch_with_ann(configure_secure(true)), Laptop::new());
    laptop.log_in(&cluster);
    let content: Vec<u8> = (0..5_000_000_u32).map(|at| (at % 251) as u8).collect();
    fs::write(laptop.0.path().join("dump"), &content).unwrap();
    laptop.run("syncnet send --file dump ops").code(0);
    let (options, connections) = slow_link(&cluster, 100);
    let token = laptop.run("syncnet token new far").code(0).stdout;
    let connections_of = |arguments: &str| {
        let tail = format!("syncnet tail {options} --only --no-follow {arguments}");
        laptop.run_with("SYNCNET_TOKEN", &token, &tail).code(0);
        connections.swap(0, Ordering::Relaxed)
    };
    let without_file = connections_of("ops");
    assert_eq!(connections_of("--download saved ops"), without_file + 1, "a rejected read causes a reconnect");
    assert!(fs::read(laptop.0.path().join("saved/dump")).unwrap() == content);
}

#[test]
fn a_distant_backup_has_the_same_contents_as_a_local_one() {
    let (cluster, laptop) = (launch_with_ann(configure_secure(true)), Laptop::new());
    laptop.log_in(&cluster);
    // Entries and files of uneven sizes, so that the pieces are too.
    let lines: String = (0..900).map(|n| format!("{n} {}\n", "x".repeat(n * n % 7_000))).collect();
    run(laptop.command("syncnet send ops"), &lines).code(0);
    for size in [1, 3_000_000, 0, 262_144, 262_145, 20] {
        fs::write(laptop.0.path().join("dump"), Vec::from_iter((0..size).map(|at: u32| (at % 251) as u8))).unwrap();
        laptop.run("syncnet send --file dump ops").code(0);
    }
    let (options, connections) = slow_link(&cluster, 100);
    let syncnetctl = |args: &[&str]| run(cluster.bare_command("syncnetctl", args), "").code(0).json().remove(0);
    for (directory, server) in [("far", options.split(' ').nth(1).unwrap()), ("near", &cluster.address("server1"))] {
        syncnetctl(&["backup", "create", "--config", "cluster.toml", "--json", "-s", server, directory]);
        // The audit log has two messages.
        assert_eq!(syncnetctl(&["backup", "verify", "--json", directory])["messages_posted"], 900 + 6 + 2);
        assert_eq!(fs::read_dir(cluster.path(directory).join("files")).unwrap().count(), 6);
    }
    assert_eq!(
        connections.load(Ordering::Relaxed),
        2,
        "one copies, and one records; a rejected read changes the server"
    );
}

#[test]
fn a_refresh_of_watch_takes_one_connection() {
    let (cluster, owner, laptop) = (launch_with_ann(configure_secure(true)), Laptop::new(), Laptop::new());
    owner.log_in(&cluster);
    let token = owner.run("syncnet token new far --scope all").code(0).stdout;
    let (options, connections) = slow_link(&cluster, 100);
    let mut command = laptop.command(&format!("syncnetctl watch {options} --json --interval 600"));
    command.env("SYNCNET_TOKEN", token);
    let watch = spawn(command);
    wait_until("the first refresh", || watch.output().ends_with('\n'));
    let refresh: serde_json::Value = serde_json::from_str(&watch.output()).unwrap();
    assert!(refresh["servers"][0]["disk_free_bytes"].as_u64() > Some(0), "{refresh}");
    assert_eq!(connections.load(Ordering::Relaxed), 1);
}
