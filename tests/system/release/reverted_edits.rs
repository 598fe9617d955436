//! Release 8a66258 forgets old edits and versions, and then returns outdated texts. The upgrade must repair its data
//! directory. `scripts/release/upgrade.sh` builds the release and sets `SYNCNET_RELEASE`.

use syncnet::model::{
    AccountRequest, AdminRequest, Amendment, ErrorCode, KeySecret, MessageQuery, Notice, Operation, Outcome, Request,
    Response, Search, Selection,
};
use syncnet::protocol::wire::auth::operator_key;
use syncnet::types::{RoomId, Seq};

use super::client::{Client, key};
use crate::support::cluster::{Cluster, Options, current_build};
use crate::support::skip::{Skip, skip};
use crate::support::{data, wait_until};

const SERVER: &str = "server1";
const ANN: u8 = 0xA1;
const BOB: u8 = 0xB1;
/// The release remembers 65,536 edits, and half as many keyed messages.
const FILLER_BATCHES: u64 = 132;
const BATCH: u64 = 500;

/// The texts of the first three messages: an edited one, an edited reply to it, and a replaced one.
const ORIGINAL: [&str; 3] = ["failover to db1, password hunter2", "failover at noon", "on call: mara"];
const CURRENT: [&str; 3] = ["failover to db2", "failover at midnight", "on call: omar"];
const DIRECT: &str = "my password is swordfish";

fn amend(room: RoomId, seq: u64, amendment: Amendment<'static>) -> Operation<'static> {
    Operation::Amend { room, seq: Seq(seq), amendment }
}

fn notify(room: RoomId, text: &'static str, key: String, parent: Option<Seq>) -> Operation<'static> {
    let notice = Notice { text: text.into(), key: key.into(), ..Notice::default() }.replying_to(parent);
    Operation::Notify { room, notice: notice.into(), dedup: None }
}

fn select(client: &mut Client, room: RoomId, selection: Selection) -> Vec<String> {
    let response = client.request(Request::Messages { id: 1, query: MessageQuery::new(room, selection) });
    let Response::Messages { page, .. } = response else { panic!("{response:?}") };
    page.messages().filter_map(|(message, _)| message.what.text().map(String::from)).collect()
}

fn search(client: &mut Client, word: &str) -> Vec<String> {
    let search = Search { words: vec![word.into()], ..Search::default() };
    let response = client.request(Request::Search { id: 1, search, before: None });
    let Response::Found { hits, .. } = response else { panic!("{response:?}") };
    hits.hits.iter().rev().filter_map(|hit| hit.item.what.text().map(String::from)).collect()
}

fn reader(cluster: &Cluster) -> Client {
    Client::identified(&cluster.address(SERVER), key(BOB))
}

#[track_caller]
fn assert_texts(cluster: &Cluster, room: RoomId, [edited, reply, keyed]: [&str; 3], found: &[&str]) {
    let bob = &mut reader(cluster);
    assert_eq!(select(bob, room, Selection::Pinned), [edited, keyed], "pins");
    assert_eq!(select(bob, room, Selection::Thread(Seq(1))), [edited, reply], "thread");
    assert_eq!(select(bob, room, Selection::Thread(Seq(3))).pop().as_deref(), Some(keyed), "keyed thread");
    assert_eq!(select(bob, room, Selection::Numbers(vec![Seq(1), Seq(2)])), [edited, reply], "numbers");
    assert_eq!(search(bob, "failover"), found, "search");
}

/// Posts and edits keyed messages, to evict everything earlier from the release's tables.
fn fill(ann: &mut Client, batches: std::ops::Range<u64>) {
    let room = ann.find_or_create("filler");
    for batch in batches {
        ann.perform_all((batch * BATCH + 1..=(batch + 1) * BATCH).flat_map(|seq| {
            [notify(room, "started", format!("job-{seq}"), None), amend(room, seq, Amendment::Text("passed".into()))]
        }));
    }
}

/// Returns the room with the reverted messages, and a conversation with one early message.
fn write_history(cluster: &Cluster) -> (RoomId, RoomId) {
    let room = Client::register(&cluster.address(SERVER), "bob", BOB).find_or_create("ops");
    let mut ann = Client::register(&cluster.address(SERVER), "ann", ANN);
    let direct = ann.gather(None, &["bob"]);
    ann.post(direct, DIRECT);
    ann.post(room, ORIGINAL[0]);
    ann.perform_all([
        notify(room, ORIGINAL[1], String::new(), Some(Seq(1))),
        notify(room, ORIGINAL[2], "oncall".into(), None),
        amend(room, 1, Amendment::Pinned(true)),
        amend(room, 3, Amendment::Pinned(true)),
        amend(room, 2, Amendment::Text(CURRENT[1].into())),
    ]);
    // Put the remaining changes in a later segment than their messages.
    let (segments, mut batches) = (|| data::segments(&cluster.path(SERVER)).len(), 0);
    let before = segments();
    while segments() == before {
        fill(&mut ann, batches..batches + 1);
        batches += 1;
    }
    ann.perform(amend(room, 1, Amendment::Text(CURRENT[0].into())));
    ann.perform(notify(room, CURRENT[2], "oncall".into(), None));
    assert_current(cluster, room);

    fill(&mut ann, batches..batches + FILLER_BATCHES);
    assert!(segments() > 3, "{} segments", segments());
    assert_texts(cluster, room, ORIGINAL, &[ORIGINAL[0], ORIGINAL[1], CURRENT[1], CURRENT[0]]);
    assert_eq!(ann.attempt(amend(direct, 1, Amendment::Deleted)), Outcome::Refused(ErrorCode::NotAuthor));
    (room, direct)
}

#[track_caller]
fn assert_current(cluster: &Cluster, room: RoomId) {
    assert_texts(cluster, room, CURRENT, &[CURRENT[1], CURRENT[0]]);
}

fn delete_beyond_the_edit_window(cluster: &Cluster, direct: RoomId) {
    let address = cluster.address(SERVER);
    let setting = AdminRequest::Configure { key: "chat.edit_window".into(), value: "1s".into(), force: false };
    let mut operator = Client::identified(&address, KeySecret(operator_key("test", None)));
    assert_eq!(operator.account(AccountRequest::Administer(setting)), Ok(()));
    std::thread::sleep(std::time::Duration::from_secs(1));

    let (mut ann, mut bob) = (Client::open(&address, "ann", ANN), Client::open(&address, "bob", BOB));
    let refused = Outcome::Refused(ErrorCode::NotAuthor);
    let mut edit = || ann.attempt(amend(direct, 1, Amendment::Text("too late".into())));
    wait_until("the authors are indexed", || edit() != Outcome::Refused(ErrorCode::Busy));
    assert_eq!(edit(), refused);
    assert_eq!(bob.attempt(amend(direct, 1, Amendment::Deleted)), refused);
    assert_eq!(direct_texts(cluster, direct), [DIRECT; 2]);
    ann.perform(amend(direct, 1, Amendment::Deleted));
}

/// Reads the direct message by number and by search.
fn direct_texts(cluster: &Cluster, direct: RoomId) -> Vec<String> {
    let bob = &mut reader(cluster);
    [select(bob, direct, Selection::Numbers(vec![Seq(1)])), search(bob, "swordfish")].concat()
}

fn restart(cluster: &mut Cluster) {
    assert_eq!(cluster.stop(SERVER).0.code(), Some(0));
    cluster.launch(SERVER);
    cluster.await_serving(SERVER);
}

#[test]
#[ignore = "run scripts/release/upgrade.sh"]
fn the_upgrade_repairs_reverted_edits_and_pins() {
    let is_affected = std::env::var("SYNCNET_RELEASE_COMMIT").is_ok_and(|commit| commit.starts_with("8a66258"));
    if !is_affected {
        return skip(Skip::NotInRelease);
    }
    // With a recent checkpoint, the new version cannot learn the texts by replaying the log.
    let log = "[log]\nsegment_size = \"1MiB\"\ncheckpoint_every = 100";
    let mut cluster = Cluster::configured(Options { cluster: log, single_server: true, ..Options::default() });
    cluster.programs = super::released_programs();
    cluster.launch_all();
    cluster.await_leader(SERVER);
    let (room, direct) = write_history(&cluster);

    cluster.programs = current_build();
    restart(&mut cluster);
    assert_current(&cluster, room);
    super::await_highest_level(&cluster);
    delete_beyond_the_edit_window(&cluster, direct);
    assert_eq!(direct_texts(&cluster, direct), [""; 0]);

    wait_until("all sealed segments are indexed", || {
        let indexes = data::files(&cluster.path(SERVER).join("log"), "idx");
        indexes.len() >= 3
            && indexes.iter().all(|index| ["wrd", "amd"].iter().all(|kind| index.with_extension(kind).exists()))
    });
    assert_current(&cluster, room);
    restart(&mut cluster);
    assert_current(&cluster, room);
    assert_eq!(direct_texts(&cluster, direct), [""; 0]);
}
