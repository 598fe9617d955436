//! Tests of restoring from a data directory. The restored directory is opened as a server would open it.

use std::collections::BTreeMap;
use std::fs;

use tempfile::TempDir;

use super::*;
use crate::chat::command::{KeyId, OpenCommand, SecretHash};
use crate::config::{self, Config};
use crate::consensus::chain::chain;
use crate::consensus::members::decode_membership;
use crate::consensus::message::HardState;
use crate::model::{Name, Operation, OperationHeader, SequencedOperation};
use crate::storage::log::data_directory::DataDir;
use crate::storage::log::recovery::LogOptions;
use crate::storage::log::{Append, ReadFrom, ReadRequest, ReadResponse, Record};
use crate::storage::maintenance::MaintenanceJob;
use crate::storage::maintenance::offline::{self, verify::verify};
use crate::storage::maintenance::open::OpenedData;
use crate::storage::maintenance::worker::MaintenanceStep;
use crate::types::{AppendId, ClientSeq, FeatureLevel, GroupId, Lamport, Position, RoomId, SessionId, Term};

const ROOT: GroupId = GroupId::ROOT;
const SEGMENT: u64 = 16 * 1024;
const NOW_MS: u64 = 1_800_000_000_000;

fn config() -> Config {
    let text = "[cluster]\nname = \"c\"\n[[server]]\nid = \"new\"\nring_position = 0\nhost = \"127.0.0.1\"\n\
                client_port = 1\nheartbeat_port = 2\npeer_port = 3\n";
    let mut config = config::parse(text, Path::new("cluster.toml")).unwrap().config;
    config.log.segment_size = SEGMENT;
    config
}

fn open(path: &Path) -> (DataDir, OpenedData<RealDisk>) {
    let dir = DataDir::open(path, config().servers[0].id).unwrap();
    let options = LogOptions { segment_size: SEGMENT, groups: vec![ROOT], reached: dir.log_end, checkpoint: None };
    let opened = OpenedData::open(dir.disk(), dir.directory, options).unwrap();
    (dir, opened)
}

/// The server of an old cluster. Entry N has the time N seconds, and none is known to be committed.
struct Survivor {
    root: TempDir,
    running: Option<(DataDir, OpenedData<RealDisk>)>,
    state: State,
    chain: u32,
    skips_corrupt: bool,
}

impl Survivor {
    fn new() -> Survivor {
        let root = tempfile::tempdir().unwrap();
        let running = Some(open(&root.path().join("old")));
        let mut survivor = Survivor { root, running, state: State::new(), chain: 0, skips_corrupt: false };
        survivor.append(EntryKind::Members, Blob::new(b"the first members"));
        let (name, key, secret) = (Name::new("ann", "ann"), KeyId([1; 16]), SecretHash([1; 16]));
        survivor.command(&Command::Open(OpenCommand { name, key, secret, ..OpenCommand::default() }));
        survivor
    }

    fn path(&self, name: &str) -> PathBuf {
        self.root.path().join(name)
    }

    fn append(&mut self, kind: EntryKind, payload: Blob) {
        let (index, term) = (self.state.applied().next(), Term(3));
        match entry::parse_commands(&payload).ok().filter(|_| kind == EntryKind::Command) {
            Some(mut commands) => {
                let (stamp, command) = commands.next().unwrap().unwrap();
                self.state.apply(index, &stamp, &command);
            }
            None => self.state.skip(index),
        }
        self.chain = chain(self.chain, term, index, kind, &payload);
        let records = vec![
            Record::State { group: ROOT, state: HardState { term, ..HardState::default() } },
            Record::Entry { group: ROOT, entry: Entry { index, term, kind, payload }, chain: self.chain },
        ];
        let log = &mut self.running.as_mut().unwrap().1.log;
        log.append(&Append { id: AppendId(index.0), records, commits: Vec::new(), sync: false, items: 0 }).unwrap();
    }

    fn command(&mut self, command: &Command<'_>) {
        let n = self.state.applied().next().0;
        let stamp = Stamp { lamport: Lamport(n), time_ms: 1000 * n, age_ms: n };
        self.append(EntryKind::Command, entry::payload(&stamp, &command::encode(command)));
    }

    /// Posts messages, about 40 per segment.
    fn post(&mut self, count: u64) {
        for _ in 0..count {
            let n = self.state.room(RoomId::LOBBY).unwrap().seq.0 + 1;
            let seq = ClientSeq(n);
            let head = OperationHeader { session: SessionId(2), seq, unacknowledged: seq, lamport: Lamport(0) };
            let text = format!("message {n:04} {}", "x".repeat(200)).into();
            let act = Operation::Post { room: RoomId::LOBBY, text, dedup: None };
            self.command(&Command::Act(SequencedOperation { head, user: "ann".into(), act }));
        }
    }

    fn maintain(&mut self, job: MaintenanceJob) {
        let opened = &mut self.running.as_mut().unwrap().1;
        opened.log.seal().unwrap();
        opened.keeper.submit(job);
        while opened.keeper.step().unwrap() == MaintenanceStep::More {}
    }

    fn checkpoint(&mut self) -> LogIndex {
        self.maintain(MaintenanceJob::Make { index: self.state.applied(), digest: self.state.digest() });
        self.state.applied()
    }

    fn stop(&mut self) {
        self.running.take().unwrap().1.log.close().unwrap();
    }

    /// Returns the contents of all files of the old directory.
    fn files(&self) -> BTreeMap<PathBuf, Vec<u8>> {
        let entries =
            ["old", "old/log", "old/checkpoint"].into_iter().flat_map(|dir| self.path(dir).read_dir().unwrap());
        let paths = entries.map(|entry| entry.unwrap().path());
        paths.map(|path| (path.clone(), fs::read(path).unwrap_or_default())).collect()
    }

    /// Changes one byte of the first copy of `pattern` in a file with this extension.
    fn corrupt(&self, extension: &str, pattern: &[u8]) {
        let mut files = self.files().into_iter().filter(|(path, _)| path.extension().is_some_and(|it| it == extension));
        let position = |bytes: &[u8]| bytes.windows(pattern.len()).position(|window| window == pattern);
        let (path, mut bytes) = files.find(|(_, bytes)| position(bytes).is_some()).unwrap();
        let at = position(&bytes).unwrap();
        bytes[at] ^= 1;
        fs::write(path, bytes).unwrap();
    }

    fn restore(&self, (source, target): (&str, &str), until_ms: Option<u64>) -> Result<Restored, RestoreError> {
        let config = config();
        let plan = Plan {
            source: &self.path(source),
            target: &self.path(target),
            server: &config.servers[0],
            log: &config.log,
            until_ms,
            revokes_credentials: false,
            takes_over: false,
            log_bytes_max: None,
            is_dry_run: false,
            skips_corrupt: self.skips_corrupt,
            owner: None,
            now_ms: NOW_MS,
            format_time: |ms| ms.to_string(),
        };
        restore(&plan, &mut |_, _, _| {})
    }

    /// Opens a restored directory, which must be intact and need no replay. Returns its state and the lobby's messages.
    fn inspect(&self, name: &str) -> (State, Vec<u64>) {
        let summary = verify(&offline::open(&self.path(name)).unwrap().0, &mut |finding| panic!("{finding:?}"));
        assert_eq!(summary.indexes, summary.segments - 1);
        let (dir, mut opened) = open(&self.path(name));
        assert_eq!([opened.state.applied(), opened.recovered.state.commit], [opened.recovered.last.index; 2]);
        let [members] = &opened.recovered.members[..] else { panic!("{:?}", opened.recovered.members) };
        assert_eq!(decode_membership(&members.payload).unwrap().members[0].directory, dir.directory);
        let (mut seqs, mut next) = (Vec::new(), Position(1));
        loop {
            let from = ReadFrom::Position(next);
            let request = ReadRequest::Items { token: 0, room: RoomId::LOBBY, from, bytes_max: usize::MAX };
            let ReadResponse::Items { items, .. } = opened.reader.read(&request).unwrap() else { panic!("corrupt") };
            let Some(last) = items.last() else { return (opened.state, seqs) };
            next = last.position.next();
            for item in items {
                assert!(String::from_utf8_lossy(&item.entry.payload).contains(&format!("message {:04}", item.seq.0)));
                seqs.push(item.seq.0);
            }
        }
    }
}

#[test]
fn keeps_the_uncommitted_tail_replaces_the_members_and_leaves_the_source_alone() {
    let mut old = Survivor::new();
    old.post(100);
    old.append(EntryKind::Members, Blob::new(b"later members"));
    old.checkpoint();
    old.post(100);
    old.stop();
    let before = old.files();
    let restored = old.restore(("old", "new"), None).unwrap();
    assert_eq!((restored.last.index, restored.messages), (old.state.applied(), 200));
    assert!(restored.problems.is_empty() && restored.history_from_ms.is_none());
    assert!(old.files() == before);

    let names = |extension: &str| {
        let files = old.path("new/log").read_dir().unwrap().map(|entry| entry.unwrap().path());
        files.filter(|path| path.extension().is_some_and(|it| it == extension)).count()
    };
    assert!(names("wrd") > 2 && names("wrd") == names("seg") - 1, "full segments should have a search index");
    assert!(old.path("new/checkpoint").read_dir().unwrap().count() > 2, "retention needs old checkpoints");
    let (state, seqs) = old.inspect("new");
    assert_eq!(seqs, Vec::from_iter(1..=200));
    assert_eq!((state.sessions().len(), state.env().id_at(state.applied())), (0, NOW_MS * 1000));
    assert!(state.clock().lamport > Lamport(1 << 32));

    let again = old.restore(("new", "again"), None).unwrap();
    assert_ne!(again.cluster, restored.cluster);
    assert_eq!(old.inspect("again").1, seqs);
}

#[test]
fn restores_a_trimmed_log_despite_corruption_that_retention_has_hidden() {
    let mut old = Survivor::new();
    let checkpoints = [(); 3].map(|()| {
        old.post(60);
        old.checkpoint()
    });
    old.command(&Command::Leader(LeaderCommand::Trim { index: checkpoints[2] }));
    old.post(60);
    old.checkpoint();
    old.maintain(MaintenanceJob::Trim { index: checkpoints[2] });
    old.stop();
    assert!(!old.path("old/log/00000000000000000000.seg").exists());
    let restored = old.restore(("old", "new"), None).unwrap();
    assert_eq!((restored.history_from_ms, restored.messages, restored.readable_messages), (None, 240, 60));
    assert_eq!(old.inspect("new").1, Vec::from_iter(181..=240));
    let too_early = old.restore(("old", "early"), Some(5000));
    assert!(matches!(too_early, Err(RestoreError::TooEarly(ms)) if ms == 1000 * checkpoints[1].0), "{too_early:?}");

    old.corrupt("seg", b"message 0150");
    assert_eq!(old.restore(("old", "second"), None).unwrap().problems.len(), 1);
    assert_eq!(old.inspect("second").1, Vec::from_iter(181..=240));

    old.corrupt("ckpt", &checkpoints[2].0.to_le_bytes());
    let restored = old.restore(("old", "third"), None).unwrap();
    assert_eq!((restored.problems.len(), restored.history_from_ms), (2, Some(1000 * old.state.applied().0)));
}

#[test]
fn a_time_limit_cuts_later_entries_but_does_not_reopen_the_cluster() {
    let mut old = Survivor::new();
    let set_auth = |old: &mut Survivor, auth| {
        let (ticket, change) = (old.state.applied().0, Change::Configure(Setting::Auth(auth)));
        let command = AccountCommand { ticket, by: Actor::Operator, author: "root".into(), name: "".into(), change };
        old.command(&Command::Account(command.into()));
    };
    old.command(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::SETTINGS }));
    set_auth(&mut old, AuthMode::Open);
    old.post(50);
    set_auth(&mut old, AuthMode::Closed);
    old.checkpoint();
    old.stop();
    let restored = old.restore(("old", "new"), Some(22_000)).unwrap();
    let end = SourceEnd {
        time_resets: Default::default(),
        index: LogIndex(55),
        time_ms: 55_000,
        messages: 52,
        auth: AuthMode::Closed,
        problem: None,
    };
    assert_eq!((restored.last.index, restored.end), (LogIndex(22), Some(end)));
    let (state, seqs) = old.inspect("new");
    assert_eq!((state.auth(), seqs), (AuthMode::Closed, Vec::from_iter(1..=18)));
    assert!(matches!(old.restore(("old", "early"), Some(1999)), Err(RestoreError::TooEarly(2000))));
}

#[test]
fn corruption_is_named_with_a_time_limit_that_avoids_it() {
    let mut old = Survivor::new();
    old.post(100);
    old.stop();
    old.corrupt("seg", b"message 0070");
    let Err(RestoreError::Corrupt { problem, usable_until_ms }) = old.restore(("old", "a/new"), None) else { panic!() };
    assert!(problem.contains(".seg") && problem.contains("entry 72 "), "{problem}");
    assert!(!old.path("a").exists(), "a failed restore should leave nothing");
    let restored = old.restore(("old", "a/new"), usable_until_ms).unwrap();
    assert!(restored.end.unwrap().problem.is_some());
    assert_eq!(old.inspect("a/new").1, Vec::from_iter(1..=68));
}

#[test]
fn rejects_a_running_or_empty_source_and_an_unsuitable_target() {
    let mut old = Survivor::new();
    let error = |old: &Survivor, paths| format!("{:?}", old.restore(paths, None).unwrap_err());
    assert!(error(&old, ("old", "new")).contains("a server is using"));
    old.stop();
    drop(open(&old.path("wiped")));
    std::os::unix::fs::symlink("old", old.path("link")).unwrap();
    let before = old.files();
    for (paths, expected) in [
        (("wiped", "new"), "the log is empty"),
        (("missing", "new"), "No such file"),
        (("old/log", "new"), "neither a backup"),
        (("old", "wiped"), "not empty"),
        (("old", "old"), "never changes its source"),
        (("old", "link/a/b"), "never changes its source"),
    ] {
        assert!(error(&old, paths).contains(expected), "{paths:?}: {}", error(&old, paths));
    }
    assert!(old.files() == before && !old.path("new").exists() && old.path("wiped/identity").exists());
    fs::create_dir_all(old.path("mount/lost+found")).unwrap();
    old.restore(("old", "mount"), None).unwrap();
}

/// Returns a stopped server with 260 messages, and checkpoints after 100 and 200 of them.
fn survivor_to_salvage() -> Survivor {
    let mut old = Survivor { skips_corrupt: true, ..Survivor::new() };
    for _ in 0..2 {
        old.post(100);
        old.checkpoint();
    }
    old.post(60);
    old.stop();
    old
}

#[test]
fn skipping_continues_from_the_next_checkpoint_or_ends_before_the_corruption() {
    let old = survivor_to_salvage();
    assert_eq!(old.restore(("old", "intact"), None).unwrap().readable_messages, 260);
    for (corrupt, until_ms, first, last) in
        [(10, None, 101, 260), (140, Some(180_000), 101, 139), (160, None, 201, 260), (230, None, 201, 229)]
    {
        let name = format!("message {corrupt:04}");
        old.corrupt("seg", name.as_bytes());
        let restored = old.restore(("old", &name), until_ms).unwrap();
        assert_eq!(old.inspect(&name).1, Vec::from_iter(first..=last));
        let counts = [restored.earlier_messages, restored.readable_messages, restored.lost_entries];
        assert_eq!(counts, [first - 1, last - first + 1, 260 - last]);
    }
}

#[test]
fn skipping_gets_past_an_old_segment_that_is_zeroed_short_or_missing() {
    let old = survivor_to_salvage();
    let segments = old.files().into_iter().filter(|(path, _)| path.extension().is_some_and(|it| it == "seg"));
    for (n, (path, intact)) in segments.take(2).enumerate() {
        let headless = [&[0; 200], &intact[200..]].concat();
        let cases = [Some(vec![0; intact.len()]), Some(headless), Some(intact[..5000].to_vec()), None];
        for (case, bytes) in cases.into_iter().enumerate() {
            bytes.map_or_else(|| fs::remove_file(&path), |bytes| fs::write(&path, bytes)).unwrap();
            let name = format!("new-{n}-{case}");
            let restored = old.restore(("old", &name), None).unwrap_or_else(|error| panic!("{name}: {error:?}"));
            assert!(restored.readable_messages >= 160, "{name}: {restored:?}");
            assert_eq!(old.inspect(&name).1, Vec::from_iter(261 - restored.readable_messages..=260), "{name}");
        }
        fs::write(path, intact).unwrap();
    }
}

#[test]
fn delivery_is_paused_after_a_restore_from_an_earlier_feature_level() {
    let mut old = Survivor::new();
    old.post(1);
    old.stop();
    old.restore(("old", "new"), None).unwrap();
    assert!(old.state.level() < FeatureLevel::DELIVERY && old.inspect("new").0.env().is_delivery_paused());
}
