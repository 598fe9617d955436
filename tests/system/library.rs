//! Tests the public API against real servers, and checks its results with the `syncnet` program.

use std::time::{Duration, SystemTime};

use syncnet::{Client, ClientBuilder, Error, Event, Message, Post, Start, Subscription};

use crate::support::TIMEOUT;
use crate::support::cluster::{Cluster, Options};
use crate::support::environment::in_own_process;
use crate::support::ports::tcp_port;
use crate::support::run::run;

fn builder(cluster: &Cluster, server: &str) -> ClientBuilder {
    let builder = Client::builder().server(cluster.address(server)).key_file(cluster.path("key"));
    builder.name("ann").tls("off").timeout(TIMEOUT)
}

fn single_server() -> Cluster {
    Cluster::start(Options { single_server: true, ..Options::default() })
}

#[track_caller]
fn next_message(subscription: &mut Subscription) -> Message {
    match subscription.next_timeout(TIMEOUT) {
        Ok(Some(Event::Message(message))) => message,
        other => panic!("expected a message, got {other:?}"),
    }
}

#[test]
fn messages_arrive_once_and_in_order_across_a_leader_failure() {
    in_own_process(|| {
        let mut cluster = Cluster::start(Options::default());
        let mut client = builder(&cluster, "server3").connect().unwrap();
        client.create_room("ops").unwrap();
        let mut subscription = client.subscribe("ops", Start::Now).unwrap();
        let texts: Vec<String> = (1..=40).map(|n| format!("message {n}")).collect();
        for (seq, text) in (1..).zip(&texts) {
            if seq == 20 {
                cluster.kill("server3");
            }
            assert_eq!(client.send("ops", text.as_str()).unwrap().seq, seq);
        }
        let received: Vec<String> = texts.iter().map(|_| next_message(&mut subscription).text).collect();
        assert_eq!(received, texts);
        assert_eq!(subscription.next_timeout(Duration::from_millis(100)).unwrap(), None);
        assert_eq!(cluster.messages("server1", "ops").texts("text"), texts);
    });
}

#[test]
fn a_subscription_starts_where_requested() {
    in_own_process(|| {
        let cluster = single_server();
        cluster.syncnet(&["send", "ops"], "one\ntwo\nthree\n").code(0);
        let mut client = builder(&cluster, "server1").connect().unwrap();
        let starts =
            [(Start::After(0), 1), (Start::After(1), 2), (Start::Last(1), 3), (Start::Last(0), 4), (Start::Now, 4)];
        let subscriptions = starts.map(|(start, seq)| (client.subscribe("OPS", start).unwrap(), seq));
        client.send("ops", "four").unwrap();
        for (mut subscription, seq) in subscriptions {
            assert_eq!(next_message(&mut subscription).seq, seq);
        }
        assert_eq!(client.subscribe("missing", Start::Now).unwrap_err().code(), Some("no_such_room"));
    });
}

#[test]
fn every_field_of_a_post_reaches_readers() {
    in_own_process(|| {
        let cluster = single_server();
        let mut client = builder(&cluster, "server1").connect().unwrap();
        let before = SystemTime::now() - Duration::from_secs(1);
        let post = Post::new("\u{feff}95% full\r\non /var").title("db1").priority(5).link("https://db1.example/");
        client.send("ops", post.tag("disk").tag("db").key("db1-disk")).unwrap();

        let message = next_message(&mut client.subscribe("ops", Start::Last(1)).unwrap());
        assert_eq!((message.user.as_str(), message.text.as_str(), message.priority), ("ann", "95% full\non /var", 5));
        assert_eq!((message.title.as_deref(), message.key.as_deref()), (Some("db1"), Some("db1-disk")));
        assert_eq!(message.link.as_deref(), Some("https://db1.example/"));
        assert_eq!(message.tags, ["disk", "db"]);
        assert!((before..SystemTime::now()).contains(&message.time));
        let printed = &cluster.messages("server1", "ops").json()[0];
        assert_eq!((&printed["title"], &printed["priority"]), (&"db1".into(), &5.into()));
    });
}

#[test]
fn an_idempotency_key_is_shared_with_the_send_command() {
    in_own_process(|| {
        let cluster = single_server();
        cluster.syncnet(&["send", "--id", "backup-7", "ops", "backup finished"], "").code(0);
        let mut client = builder(&cluster, "server1").connect().unwrap();
        let post = Post::new("backup finished").idempotency_key("backup-7");
        assert_eq!(client.send("ops", post.clone()).unwrap().seq, 1);
        assert_eq!(client.send("dev", post).unwrap_err().code(), Some("posted_elsewhere"));
        assert_eq!(cluster.messages("server1", "ops").texts("text"), ["backup finished"]);
    });
}

#[test]
fn invalid_input_is_rejected_and_the_client_stays_usable() {
    in_own_process(|| {
        let cluster = single_server();
        let mut client = builder(&cluster, "server1").connect().unwrap();
        let huge = "x".repeat(8 << 20);
        for (room, post, code) in [
            ("ops", Post::new(" "), "empty_text"),
            ("ops", Post::new("control \u{1}"), "bad_text"),
            ("ops", Post::new("x").priority(6), "bad_text"),
            ("ops", Post::new(&huge[..100_000]), "text_too_long"),
            ("ops", Post::new(&huge), "text_too_long"),
            ("ops", Post::new("x").title(&huge), "text_too_long"),
            (&huge, Post::new("x"), "bad_room_name"),
        ] {
            assert_eq!(client.send(room, post).unwrap_err().code(), Some(code));
        }
        assert_eq!(client.send("ops", "still works").unwrap().seq, 1);

        let mut namesake = builder(&cluster, "server1").key_file(cluster.path("other-key")).connect().unwrap();
        for _ in 0..2 {
            assert_eq!(namesake.send("ops", "not ann").unwrap_err().code(), Some("name_taken"));
        }
        for builder in [Client::builder().server("host:port"), Client::builder().token("x"), Client::builder().tls("")]
        {
            assert!(matches!(builder.connect(), Err(Error::Config(_))));
        }
    });
}

#[test]
fn an_outage_is_reported_and_the_client_recovers() {
    in_own_process(|| {
        let mut cluster = single_server();
        let impatient = builder(&cluster, "server1").timeout(Duration::from_secs(2));
        let mut client = impatient.clone().connect().unwrap();
        client.create_room("ops").unwrap();
        cluster.kill("server1");
        assert!(matches!(impatient.connect(), Err(Error::Unreachable(_))));
        assert!(matches!(client.send("ops", "never stored"), Err(Error::Unreachable(_))));

        cluster.launch("server1");
        cluster.await_leader("server1");
        crate::support::wait_until("a send succeeds", || {
            client.send("ops", Post::new("stored").idempotency_key("a")).is_ok()
        });
        assert_eq!(cluster.messages("server1", "ops").texts("text"), ["stored"]);
        let unused = Client::builder().server(format!("127.0.0.1:{}", tcp_port())).key_file(cluster.path("key"));
        assert!(matches!(unused.timeout(Duration::ZERO).connect(), Err(Error::Unreachable(_))));
    });
}

#[test]
fn a_message_sent_without_a_quorum_is_stored_once_after_a_retry() {
    in_own_process(|| {
        let mut cluster = Cluster::start(Options::default());
        let mut client = builder(&cluster, "server3").timeout(Duration::from_secs(3)).connect().unwrap();
        crate::support::wait_until("the room exists", || client.create_room("ops").is_ok());
        cluster.kill("server1");
        cluster.kill("server2");
        let post = Post::new("disk full").idempotency_key("alert-1");
        let result = client.send("ops", post.clone());
        assert!(matches!(result, Err(Error::Unacknowledged | Error::NoQuorum)), "{result:?}");

        cluster.launch("server1");
        crate::support::wait_until("the retry succeeds", || client.send("ops", post.clone()).is_ok());
        assert_eq!(cluster.messages("server1", "ops").texts("text"), ["disk full"]);
    });
}

#[test]
fn a_closed_tls_cluster_requires_a_valid_token_and_a_trusted_certificate() {
    in_own_process(|| {
        let settings =
            "[chat]\nauth = \"closed\"\n[tls]\ncertificate_file = \"tls/server.crt\"\nkey_file = \"tls/server.key\"";
        let mut cluster =
            Cluster::configured(Options { cluster: settings, single_server: true, secret: true, ..Options::default() });
        run(cluster.bare_command("syncnetctl", &["cert", "--config", "cluster.toml"]), "").code(0);
        cluster.launch_all();
        cluster.await_leader("server1");
        let with_password = |program: &str, args: &[&str]| {
            let mut command = cluster.command(program, args);
            command.env("SYNCNET_PASSWORD", "correct horse battery");
            run(command, "").code(0)
        };
        with_password("syncnetctl", &["user", "add", "bot", "--config", "cluster.toml"]);
        with_password("syncnet", &["login", "bot"]);
        let created = cluster.syncnet(&["token", "new", "ci"], "").code(0);
        let token = created.stdout.trim();

        let secure = builder(&cluster, "server1").name("bot").tls(cluster.path("tls/ca.crt").display().to_string());
        let untrusted = secure.clone().tls(format!("sha256:{}", "0".repeat(64))).timeout(Duration::MAX).connect();
        assert!(matches!(untrusted, Err(Error::Unreachable(cause)) if cause.contains("TLS")));
        let mut guest = secure.clone().key_file(cluster.path("guest-key")).name("guest").connect().unwrap();
        assert_eq!(guest.send("ops", "hello").unwrap_err().code(), Some("login_needed"));

        let mut client = secure.clone().token(token).connect().unwrap();
        client.send("ops", "hello").unwrap();
        let mut subscription = client.subscribe("ops", Start::Last(1)).unwrap();
        assert_eq!(next_message(&mut subscription).user, "bot");

        cluster.syncnet(&["token", "revoke", "ci"], "").code(0);
        assert!(matches!(subscription.next_timeout(TIMEOUT), Err(Error::Rejected { .. })));
        assert!(subscription.next().is_none());
        assert!(matches!(client.send("ops", "revoked"), Err(Error::Rejected { .. })));
        assert!(matches!(secure.token(token).connect(), Err(Error::Rejected { .. })));
    });
}
