//! Checks uploads and downloads with `syncnet` and with the library.

use std::fs;
use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::time::Duration;

use rustix::process::Signal;
use serde_json::{Value, json};

use crate::support::cluster::{Cluster, Options};
use crate::support::environment::in_own_process;
use crate::support::run::{RunOutput, run};
use crate::support::terminal::Terminal;
use crate::support::{TIMEOUT, wait_until};

const PIECE: usize = 256 * 1024;

/// Returns text in which no two lines are equal, so that a misplaced piece shows.
fn contents(size: usize) -> String {
    let mut text: String = (0..size.div_ceil(64)).map(|line| format!("{line:063}\n")).collect();
    text.truncate(size);
    text
}

fn single_server(config: &'static str) -> Cluster {
    Cluster::start(Options { single_server: true, cluster: config, ..Options::default() })
}

/// Writes a file of this size, and sends it to `ops`.
fn send(cluster: &Cluster, name: &str, size: usize, options: &[&str]) -> RunOutput {
    fs::write(cluster.path(name), contents(size)).unwrap();
    cluster.syncnet(&[&["send", "--file", name], options, &["ops"]].concat(), "")
}

/// Downloads all files of `ops` from one server, and returns their attachments.
#[track_caller]
fn download(cluster: &Cluster, server: &str, directory: &str) -> Vec<Value> {
    let tail = cluster.tail(server, "ops", 0, &["--download", directory]).code(0);
    tail.json().iter().map(|message| message["attachment"].clone()).collect()
}

#[track_caller]
fn assert_saved(cluster: &Cluster, attachment: &Value, size: usize) {
    let saved = fs::read_to_string(cluster.path(attachment["path"].as_str().expect("a path"))).unwrap();
    assert!(saved == contents(size), "{attachment} differs from the {size} bytes that were sent");
}

fn names(directory: &Path) -> Vec<String> {
    let entries = fs::read_dir(directory).into_iter().flatten();
    let mut names: Vec<_> = entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
    names.sort();
    names
}

/// Forwards connections to a server. It holds back whatever exceeds its allowance of bytes.
struct Relay {
    address: String,
    passed: Arc<AtomicUsize>,
    allowance: Arc<AtomicUsize>,
}

impl Relay {
    fn start(server: String, allowance: usize) -> Relay {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let relay = Relay { address, passed: Arc::default(), allowance: Arc::new(allowance.into()) };
        let counters = (Arc::clone(&relay.passed), Arc::clone(&relay.allowance));
        std::thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let Ok(server) = TcpStream::connect(&server) else { continue };
                for (from, to) in [(client.try_clone().unwrap(), server.try_clone().unwrap()), (server, client)] {
                    let (passed, allowance) = counters.clone();
                    std::thread::spawn(move || Relay::forward(from, to, &passed, &allowance));
                }
            }
        });
        relay
    }

    fn forward(mut from: TcpStream, mut to: TcpStream, passed: &AtomicUsize, allowance: &AtomicUsize) {
        let mut buffer = vec![0; 16 * 1024];
        while let Ok(count @ 1..) = from.read(&mut buffer) {
            while passed.load(SeqCst) >= allowance.load(SeqCst) {
                std::thread::sleep(Duration::from_millis(5));
            }
            passed.fetch_add(count, SeqCst);
            if to.write_all(&buffer[..count]).is_err() {
                break;
            }
        }
        let _ = to.shutdown(Shutdown::Write);
    }

    fn await_stall(&self) {
        wait_until("the relay holds bytes back", || self.passed.load(SeqCst) >= self.allowance.load(SeqCst));
    }

    fn release(&self) {
        self.allowance.store(usize::MAX, SeqCst);
    }
}

impl Drop for Relay {
    fn drop(&mut self) {
        self.release();
    }
}

#[test]
fn files_of_every_size_and_source_survive_a_round_trip() {
    let cluster = single_server("");
    let mut sizes = vec![0, 1, PIECE - 1, PIECE, PIECE + 1, 9 * PIECE + 7];
    for size in &sizes {
        send(&cluster, &format!("{size}.log"), *size, &[]).code(0);
    }
    for size in [0, 100, 2 * PIECE + 1] {
        cluster.syncnet(&["send", "--file", "-", "ops"], &contents(size)).code(0);
        sizes.push(size);
    }
    cluster.syncnet(&["send", "--file", "/proc/version", "ops"], "not a message\n").code(0);
    let attachments = download(&cluster, "server1", "in");
    assert_eq!(attachments.len(), sizes.len() + 1);
    attachments.iter().zip(&sizes).for_each(|(attachment, size)| assert_saved(&cluster, attachment, *size));
    assert_eq!((&attachments[7]["name"], &attachments[7]["path"]), (&json!("stdin"), &json!("in/stdin-1")));
    assert_eq!(fs::read(cluster.path("in/version")).unwrap(), fs::read("/proc/version").unwrap());
}

#[test]
fn downloads_get_safe_names_and_replace_nothing() {
    let cluster = single_server("");
    let long = format!("{}.png", "日".repeat(83));
    let cases = [
        ("a b 'c' \"d\".txt", "a b 'c' \"d\".txt"),
        ("日本語 ログ.txt", "日本語 ログ.txt"),
        ("../../up.txt", "up.txt"),
        ("-rf", "_-rf"),
        (".profile", "_.profile"),
        ("taken.log", "taken-1.log"),
        ("link", "link-1"),
        (&long, &long),
        (&long, &format!("{}-1.png", "日".repeat(83))),
    ];
    for (size, (name, _)) in cases.iter().enumerate() {
        send(&cluster, "source", size, &["--filename", name]).code(0);
    }
    fs::create_dir(cluster.path("in")).unwrap();
    fs::write(cluster.path("in/taken.log"), "mine").unwrap();
    std::os::unix::fs::symlink("../outside", cluster.path("in/link")).unwrap();
    let attachments = download(&cluster, "server1", "in");
    for (size, (_, saved)) in cases.iter().enumerate() {
        assert_eq!(attachments[size]["path"], format!("in/{saved}"));
        assert_saved(&cluster, &attachments[size], size);
    }
    assert_eq!(names(&cluster.path("in")).len(), cases.len() + 2);
    assert_eq!(fs::read_to_string(cluster.path("in/taken.log")).unwrap(), "mine");
    assert!(!cluster.path("outside").exists());
}

#[test]
fn a_file_message_appears_in_every_output() {
    let cluster = single_server("");
    fs::write(cluster.path("*core*.log"), "hello").unwrap();
    let args = ["send", "--json", "--id", "1", "--replace", "log", "--file", "*core*.log", "ops", "it", "crashed"];
    let (first, again) = (cluster.syncnet(&args, "").code(0), cluster.syncnet(&args, "").code(0));
    assert_eq!((first.numbers("seq"), again.numbers("seq")), (vec![1], vec![1]));
    let text = "it crashed [file: *core*.log, 5 B]";
    for output in [cluster.messages("server1", "ops"), cluster.syncnet(&["search", "--json", "core"], "").code(0)] {
        let [message] = &output.json()[..] else { panic!("{output:?}") };
        let attachment = &message["attachment"];
        assert_eq!((&message["text"], &message["link"]), (&json!(text), &attachment["url"]));
        assert_eq!((&attachment["id"], &attachment["size"]), (&first.json()[0]["attachment"]["id"], &json!(5)));
    }
    let tail = |options: &[&str]| cluster.syncnet(&[&["tail", "--no-follow", "ops"], options].concat(), "").code(0);
    assert!(tail(&[]).stdout.contains(&format!("ann: {text} <http://")));
    assert!(tail(&["--markdown"]).stdout.contains(r"\[file: \*core\*.log, 5 B\]"));

    // A replacement frees the file. The timeline still shows its message.
    cluster.syncnet(&["send", "--replace", "log", "ops", "fixed"], "").code(0);
    assert_eq!(tail(&["--json"]).texts("text"), ["fixed"]);
    let skipped = tail(&["--markdown", "--download", "in"]);
    assert!(skipped.stderr.contains("cannot download *core*.log: no such file"), "{skipped:?}");
    assert!(skipped.stdout.contains("fixed") && names(&cluster.path("in")).is_empty(), "{skipped:?}");
}

#[test]
fn errors_name_the_file_or_the_limit() {
    let cluster = single_server("[files]\nsize_max = \"1MiB\"\nuser_quota = \"1536KiB\"");
    let assert_fails = |output: RunOutput, cause: &str| {
        let output = output.code(1);
        assert!(output.stderr.contains(cause), "{output:?}");
    };
    let send_path = |path| cluster.syncnet(&["send", "--file", path, "ops"], "");
    assert_fails(send_path("missing"), "cannot read missing: No such file");
    assert_fails(send_path("server1"), "cannot read server1: it is a directory");
    assert_fails(send(&cluster, "small", 1, &["--no-create"]), "ops: no such room");
    assert_fails(send(&cluster, "large", 4 * PIECE + 1, &[]), "files.size_max");
    assert_fails(send_path("/dev/zero"), "larger than 1 MiB, which is what files.size_max");

    // Unless Ctrl-C frees its reservation, the next upload exceeds the quota.
    let relay = Relay::start(cluster.address("server1"), PIECE);
    fs::write(cluster.path("fits"), contents(4 * PIECE)).unwrap();
    let sender = cluster.spawn_syncnet(&["send", "--only", "-s", &relay.address, "--file", "fits", "ops"]);
    relay.await_stall();
    sender.signal(Signal::INT);
    wait_until("the upload is cancelled", || sender.errors().contains("cancelled"));
    relay.release();
    sender.wait().code(130);
    wait_until("the quota is free", || send_path("fits").status.success());

    let over = cluster.syncnet(&["send", "--json", "--file", "fits", "ops"], "").code(1);
    assert_eq!(over.texts("error"), ["file_quota_exceeded"]);
    assert!(over.texts("message")[0].contains("files.user_quota"), "{over:?}");
    assert_eq!(cluster.messages("server1", "ops").numbers("seq"), [1]);
}

#[test]
fn transfers_continue_where_their_killed_server_left_them() {
    // The second half must exceed the window of 8 pieces, or the killed server may already have sent all of it.
    const SIZE: usize = 24 * PIECE;
    let mut cluster = Cluster::start(Options::default());
    let relays = |cluster: &Cluster, first: &str| {
        [(first, SIZE / 2), ("server3", usize::MAX)].map(|(id, allowance)| Relay::start(cluster.address(id), allowance))
    };
    let spawn = |cluster: &Cluster, [first, second]: &[Relay; 2], args: &[&str]| {
        cluster.spawn_syncnet(&[&["--only", "-s", &first.address, "-s", &second.address], args].concat())
    };
    fs::write(cluster.path("big"), contents(SIZE)).unwrap();
    let up = relays(&cluster, "server1");
    let sender = spawn(&cluster, &up, &["send", "--file", "big", "ops"]);
    up[0].await_stall();
    wait_until("another server has a part of the file", || {
        let files = fs::read_dir(cluster.path("server3/files")).into_iter().flatten().flatten();
        files.filter_map(|file| file.metadata().ok()).any(|file| file.len() > PIECE as u64)
    });
    cluster.kill("server1");
    up[0].release();
    sender.wait().code(0);

    cluster.launch("server1");
    cluster.await_healthy();
    let down = relays(&cluster, "server2");
    let reader = spawn(&cluster, &down, &["tail", "--json", "--no-follow", "--download", "in", "ops"]);
    down[0].await_stall();
    assert!(!cluster.path("in/big").exists() || down[1].passed.load(SeqCst) > 0, "a partial file has its final name");
    cluster.kill("server2");
    down[0].release();
    let [message] = &reader.wait().code(0).json()[..] else { panic!("not exactly one message") };
    assert_saved(&cluster, &message["attachment"], SIZE);
    for second in [&up[1], &down[1]] {
        let passed = second.passed.load(SeqCst);
        assert!((PIECE..SIZE).contains(&passed), "the second server transferred {passed} of {SIZE} bytes");
    }
}

#[test]
fn an_acknowledged_file_survives_the_loss_of_the_server_that_received_it() {
    const SIZE: usize = 3 * PIECE + 5;
    let mut cluster = Cluster::start(Options::default());
    let receiver = cluster.address("server3");
    let sent = send(&cluster, "shot", SIZE, &["--json", "--only", "-s", &receiver]).code(0);
    cluster.kill("server3");
    fs::remove_dir_all(cluster.path("server3")).unwrap();
    for id in ["server1", "server2"] {
        cluster.history(id, "ops");
        assert_saved(&cluster, &download(&cluster, id, id.trim_start_matches("server"))[0], SIZE);
    }
    cluster.launch("server3");
    let copy = cluster.path(&format!("server3/files/{}", sent.json()[0]["attachment"]["id"]));
    wait_until("the wiped server has the file again", || copy.exists());
    assert!(fs::read(copy).unwrap().starts_with(contents(SIZE).as_bytes()));
}

#[test]
fn the_chat_uploads_and_downloads() {
    let cluster = single_server("");
    fs::write(cluster.path("my shot.txt"), contents(4 * PIECE)).unwrap();
    let relay = Relay::start(cluster.address("server1"), usize::MAX);
    let mut command = cluster.command("syncnet", &["--only", "-s", &relay.address, "lobby"]);
    command.env("TERM", "xterm");
    let mut chat = Terminal::start(&command);
    chat.expect_text("you are in lobby");
    chat.enter("/upload missing");
    chat.expect_text("cannot read missing");
    chat.type_text("/upload ~/my");
    chat.send_keys("\t");
    chat.expect_prompt(r"/upload ~/my\ shot.txt");
    chat.send_keys("it's red\r");
    chat.expect_text("✓ uploaded my shot.txt");
    chat.expect_text("ann: it's red [file: my shot.txt, 1 MiB]");
    chat.enter("/download 1 'in box'");
    chat.expect_text("✓ saved in box/my shot.txt");
    assert!(fs::read_to_string(cluster.path("in box/my shot.txt")).unwrap() == contents(4 * PIECE));

    // The chat responds while a download is stuck, and cancelling it leaves nothing behind.
    relay.allowance.store(relay.passed.load(SeqCst) + PIECE / 2, SeqCst);
    chat.enter("/download other");
    relay.await_stall();
    // Progress is shown only for a transfer that takes a while.
    std::thread::sleep(Duration::from_millis(300));
    relay.allowance.fetch_add(PIECE, SeqCst);
    chat.expect_text("[#####---------------]  25% of 1 MiB  my shot.txt");
    chat.enter("/cancel");
    chat.expect_text("✗ my shot.txt: cancelled");
    assert!(names(&cluster.path("other")).is_empty());
    relay.release();
    chat.enter_last("/quit");
    assert_eq!(chat.wait_for_exit(), Some(0), "{chat:?}");
}

#[test]
fn search_finds_the_name_of_a_file_after_an_edit_but_not_the_old_text() {
    let cluster = single_server("");
    let mut login = cluster.command("syncnet", &["login", "--new", "ann"]);
    login.env("SYNCNET_PASSWORD", "ann's password");
    run(login, "").code(0);
    fs::write(cluster.path("crash.log"), "a log").unwrap();
    let mut chat = Terminal::start(&cluster.command("syncnet", &["lobby"]));
    chat.expect_text("you are in lobby");
    chat.enter("/upload crash.log hunter2");
    chat.expect_text("✓ uploaded crash.log");
    chat.expect_text("ann: hunter2 [file: crash.log");
    chat.enter("/edit from db1");
    let search = |word| cluster.syncnet(&["search", word], "").stdout;
    wait_until("the edit", || search("db1").contains("from db1"));
    assert!(search("crash").contains("ann: [file: crash.log"), "{}", search("crash"));
    assert_eq!(search("hunter2"), "");
}

#[test]
fn the_library_uploads_and_downloads() {
    in_own_process(|| {
        let cluster = single_server("");
        let builder = syncnet::Client::builder().server(cluster.address("server1")).key_file(cluster.path("key"));
        let mut client = builder.name("ann").tls("off").timeout(TIMEOUT).connect().unwrap();
        fs::write(cluster.path("a.log"), contents(PIECE + 1)).unwrap();
        assert!(matches!(client.upload("ops", cluster.path("missing"), ""), Err(syncnet::Error::File(_))));
        assert_eq!(client.upload("ops", cluster.path("a.log"), syncnet::Post::new("").title("db1")).unwrap().seq, 1);
        let event = client.subscribe("ops", syncnet::Start::After(0)).unwrap().next_timeout(TIMEOUT).unwrap();
        let Some(syncnet::Event::Message(message)) = event else { panic!("{event:?}") };
        let attachment = message.attachment.unwrap();
        assert_eq!((message.title.as_deref(), &*message.text, attachment.name()), (Some("db1"), "", "a.log"));
        let path = client.download(&attachment, cluster.path("in")).unwrap();
        assert!(fs::read_to_string(path).unwrap() == contents(PIECE + 1));
    });
}
