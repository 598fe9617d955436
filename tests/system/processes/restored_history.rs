//! Tests clients that keep running while the cluster is restored, or while its servers are replaced.

use std::fs;
use std::net::TcpListener;
use std::time::Duration;

use rustix::process::Signal;
use syncnet::{Client, Event, Start};

use super::accounts::operator;
use super::remembered::Laptop;
use crate::support::cluster::{Cluster, Options};
use crate::support::environment::{in_own_process, isolated};
use crate::support::run::{Running, run, spawn};
use crate::support::terminal::Terminal;
use crate::support::{TIMEOUT, wait_until};

const NOTICE: &str = "the cluster's history has changed";
const SINGLE: Options = Options {
    cluster: "",
    unicast: false,
    secret: false,
    single_server: true,
    descriptor_limit: None,
    slow_timing: false,
};

/// Runs a shell command in the cluster's directory for each server, whose id is `$0`.
fn for_each_server(cluster: &Cluster, line: &str) {
    for server in &cluster.servers {
        let mut command = isolated("sh");
        command.current_dir(cluster.path("")).args(["-c", line, &server.id]);
        run(command, "").code(0);
    }
}

fn copy_data(cluster: &Cluster) {
    cluster.servers.iter().for_each(|server| cluster.signal(&server.id, Signal::STOP));
    for_each_server(cluster, "cp -a $0 $0.copy");
    cluster.servers.iter().for_each(|server| cluster.signal(&server.id, Signal::CONT));
}

fn put_copies_back(cluster: &mut Cluster) {
    for_each_server(cluster, "rm -r $0 && mv $0.copy $0");
    cluster.launch_all();
}

fn numbered(prefix: &str, count: usize) -> Vec<String> {
    (1..=count).map(|n| format!("{prefix}{n}")).collect()
}

fn send(cluster: &Cluster, room: &str, lines: &[String]) {
    cluster.syncnet(&["send", room], &(lines.join("\n") + "\n")).code(0);
}

#[track_caller]
fn await_output(program: &Running, text: &str) {
    wait_until(&format!("the output has {text}"), || program.output().contains(text));
}

#[test]
fn tail_shows_every_new_message_after_a_restore_from_copies() {
    let mut cluster = Cluster::start(Options::default());
    send(&cluster, "ops", &numbered("kept", 1));
    copy_data(&cluster);
    let plain = cluster.spawn_syncnet(&["tail", "--count", "14", "ops"]);
    let late = cluster.spawn_syncnet(&["tail", "--json", "--count", "14", "ops"]);
    [&plain, &late].into_iter().for_each(|tail| await_output(tail, "kept1"));
    send(&cluster, "ops", &numbered("old", 5));
    [&plain, &late].into_iter().for_each(|tail| await_output(tail, "old5"));
    // This one returns only when the room has grown past its position, so only its fingerprint can tell.
    late.signal(Signal::STOP);
    cluster.kill_all();
    put_copies_back(&mut cluster);
    send(&cluster, "ops", &numbered("new", 8));
    late.signal(Signal::CONT);

    let mut expected = [numbered("kept", 1), numbered("old", 5), numbered("new", 8)].concat();
    let plain = plain.wait().code(0);
    assert_eq!(Vec::from_iter(plain.lines().iter().filter_map(|line| line.split(' ').next_back())), expected);
    assert_eq!(plain.stderr.matches(NOTICE).count(), 1, "{plain:?}");
    expected.insert(6, "history_changed".to_string());
    let late = late.wait().code(0).json();
    assert_eq!(Vec::from_iter(late.iter().filter_map(|it| it["text"].as_str().or(it["event"].as_str()))), expected);

    let beyond = cluster.tail("server1", "ops", 10, &[]).code(1);
    assert!(beyond.stderr.contains("restored from a backup"), "{beyond:?}");
}

#[test]
fn a_writer_never_posts_into_the_room_that_has_its_old_id() {
    let mut cluster = Cluster::start(SINGLE);
    copy_data(&cluster);
    // The restored cluster elects its leader with an entry. With this one, both histories go on at the same index.
    cluster.kill_all();
    cluster.launch_all();
    let mut writer = cluster.spawn_syncnet(&["send", "--json", "ops"]);
    writer.write_stdin("lost\n");
    await_output(&writer, "seq");
    cluster.kill_all();
    // Wait until the writer dials again. It could not know the outcome of lines that it sent on the old connection.
    let listener = TcpListener::bind(cluster.address("server1")).unwrap();
    listener.set_nonblocking(true).unwrap();
    wait_until("the writer reconnects", || listener.accept().is_ok());
    writer.signal(Signal::STOP);
    drop(listener);
    put_copies_back(&mut cluster);
    // The same steps give another client the writer's session id, and another room the id of ops.
    send(&cluster, "other", &numbered("other", 1));
    writer.write_stdin("queued1\nqueued2\n");
    writer.signal(Signal::CONT);
    let writer = writer.wait().code(0);
    assert!(writer.stderr.contains(NOTICE), "{writer:?}");
    assert_eq!(writer.numbers("line"), [1, 2, 3]);
    assert_eq!(cluster.messages("server1", "other").texts("text"), ["other1"]);
    assert_eq!(cluster.messages("server1", "ops").texts("text"), numbered("queued", 2));
}

#[test]
fn the_chat_and_the_library_find_their_room_in_another_cluster() {
    in_own_process(|| {
        let mut cluster = Cluster::start(SINGLE);
        let builder = Client::builder().server(cluster.address("server1")).key_file(cluster.path("key"));
        let mut client = builder.name("ann").tls("off").timeout(TIMEOUT).connect().unwrap();
        client.send("ops", "old").unwrap();
        let mut subscription = client.subscribe("ops", Start::Now).unwrap();
        let mut chat = cluster.command("syncnet", &["-u", "bob", "ops"]);
        let mut chat = Terminal::start(chat.env("TERM", "xterm"));
        chat.expect_text("ann: old");
        let tail = cluster.spawn_syncnet(&["tail", "--json", "--count", "2", "ops"]);
        await_output(&tail, "old");

        // The new cluster gets its rooms on another port, before any client can reach it.
        cluster.kill_all();
        let mut other = Cluster::start(SINGLE);
        send(&other, "first", &numbered("first", 1));
        send(&other, "ops", &numbered("new", 1));
        other.kill_all();
        fs::remove_dir_all(cluster.path("server1")).unwrap();
        fs::rename(other.path("server1"), cluster.path("server1")).unwrap();
        cluster.launch_all();

        let mut next = || match subscription.next_timeout(TIMEOUT).unwrap().unwrap() {
            Event::Message(message) => message.text,
            event => format!("{event:?}"),
        };
        assert_eq!([next(), next()], ["HistoryChanged", "new1"]);
        assert_eq!(tail.wait().code(0).json()[2]["text"], "new1");
        chat.expect_text(NOTICE);
        chat.expect_text("ann: new1");
        chat.enter("from the chat");
        assert_eq!(next(), "from the chat");
        assert_eq!(client.send("ops", "rejected").unwrap_err().code(), Some("history_changed"));
        client.send("ops", "from the library").unwrap();
        assert_eq!(next(), "from the library");
        assert_eq!(subscription.next_timeout(Duration::from_millis(100)).unwrap(), None);
        assert_eq!(cluster.messages("server1", "first").texts("text"), ["first1"]);
    });
}

#[test]
fn tail_waits_for_a_room_that_the_copies_do_not_have() {
    let mut cluster = Cluster::start(SINGLE);
    copy_data(&cluster);
    send(&cluster, "ops", &numbered("old", 1));
    let tail = cluster.spawn_syncnet(&["tail", "--json", "--count", "2", "ops"]);
    await_output(&tail, "old1");
    tail.signal(Signal::STOP);
    cluster.kill_all();
    put_copies_back(&mut cluster);
    send(&cluster, "lobby", &numbered("other", 20));
    tail.signal(Signal::CONT);
    await_output(&tail, "history_changed");
    send(&cluster, "ops", &numbered("new", 1));
    assert_eq!(tail.wait().code(0).json()[2]["text"], "new1");
}

#[test]
fn the_inbox_continues_after_a_restore_from_copies() {
    let mut cluster = Cluster::start(SINGLE);
    let bob = Laptop::new();
    bob.run(&format!("syncnet login --new bob -s {}", cluster.address("server1"))).code(0);
    send(&cluster, "ops", &numbered("@bob kept", 1));
    copy_data(&cluster);
    send(&cluster, "ops", &numbered("@bob old", 3));
    let inbox = spawn(bob.command("syncnet tail --inbox --json --count 9"));
    await_output(&inbox, "old3");
    inbox.signal(Signal::STOP);
    cluster.kill_all();
    put_copies_back(&mut cluster);
    send(&cluster, "ops", &numbered("@bob new", 5));
    inbox.signal(Signal::CONT);
    let lines = inbox.wait().code(0).json();
    assert_eq!(lines[4]["event"], "history_changed");
    assert_eq!(Vec::from_iter(lines[5..].iter().filter_map(|line| line["text"].as_str())), numbered("@bob new", 5));
}

#[test]
fn running_and_remembering_clients_outlive_their_only_server() {
    let mut cluster = Cluster::start(Options { secret: true, ..SINGLE });
    let bob = Laptop::new();
    bob.run(&format!("syncnet login --new bob -s {}", cluster.address("server1"))).code(0);
    bob.run("syncnet send ops before").code(0);
    let tail = cluster.spawn_syncnet(&["tail", "--json", "--count", "2", "ops"]);
    await_output(&tail, "before");
    cluster.join("server2", "server1", &[]);
    bob.run("syncnet tail --no-follow ops").code(0);
    operator(&cluster, &["member", "replace", "server1", "server2"]).code(0);
    assert_eq!(cluster.await_exit("server1"), Some(0));

    bob.run("syncnet send ops after").code(0);
    assert_eq!(tail.wait().code(0).texts("text"), ["before", "after"]);
    let remembered = fs::read_to_string(bob.0.path().join(".local/state/syncnet/clusters.toml")).unwrap();
    assert!(!remembered.contains(&cluster.address("server1")), "{remembered}");
}
