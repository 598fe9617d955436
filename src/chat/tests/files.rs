//! Tests of the file table: reservations, limits, copies and posting. `file_removal` covers how files leave it.

use super::alerts::with_notifications;
use super::rooms::{is_posted, three_users};
use super::snapshot::build;
use super::*;
use crate::chat::files::{FileRecord, FileStage};
use crate::config::Setting;
use crate::model::{Attachment, FileContent, FileHash, FileLimits, Notice};
use crate::types::{DirectoryId, FeatureLevel, FileId, Origin};

pub(super) const DISK: DirectoryId = DirectoryId(1);
const ONCE: Option<IdempotencyKey> = Some(IdempotencyKey([7; 16]));

pub(super) fn content(size: u64) -> FileContent {
    FileContent { size, hash: FileHash([size as u8; 32]), media_type: "text/plain".into(), dimensions: None }
}

pub(super) fn post_file(room: RoomId, attachment: Attachment, key: &str) -> Operation<'static> {
    let notice = Notice { key: key.to_string().into(), ..Notice::default() }.into();
    Operation::PostFile { room, notice, attachment: attachment.into(), dedup: None }
}

impl TestLog {
    /// Like `perform`, without the checkpoint round trip, which is too slow for many files.
    fn act(&mut self, id: SessionId, act: Operation<'static>) -> Outcome {
        self.next(id, |head, user| Command::Act(SequencedOperation { head, user, act })).0
    }

    pub(super) fn decide(&mut self, command: LeaderFileCommand) {
        self.apply(&Command::Leader(LeaderCommand::Files(command)));
    }

    pub(super) fn report_files(&mut self, command: ServerFileCommand) {
        self.apply(&Command::Server(ServerCommand::Files(command)));
    }

    pub(super) fn reserve(&mut self, id: SessionId, room: RoomId, size: Option<u64>) -> Result<FileId, ErrorCode> {
        match self.act(id, Operation::ReserveFile { room, size, dedup: None }) {
            Outcome::Reserved { file, .. } => Ok(file),
            Outcome::Refused(code) => Err(code),
            other => panic!("{other:?}"),
        }
    }

    fn report_copy(&mut self, directory: DirectoryId, file: FileId, content: FileContent) {
        self.report_files(ServerFileCommand::Stored { directory, copies: vec![(file, content)] });
    }

    fn confirm(&mut self, file: FileId) {
        self.decide(LeaderFileCommand::Durable { as_of: self.state.applied(), files: vec![file] });
    }

    /// Reserves a file and makes it durable.
    fn upload(&mut self, id: SessionId, room: RoomId, size: u64) -> Attachment {
        let file = self.reserve(id, room, Some(size)).unwrap();
        self.report_copy(DISK, file, content(size));
        self.confirm(file);
        content(size).attachment(file, "a.log")
    }

    /// Uploads and posts a file of 10 bytes.
    pub(super) fn share(&mut self, id: SessionId, room: RoomId, key: &str) -> FileId {
        let attachment = self.upload(id, room, 10);
        assert!(is_posted(&self.act(id, post_file(room, attachment.clone(), key))));
        attachment.id
    }

    /// Returns the ids in the table, and checks that it survives a checkpoint.
    pub(super) fn file_ids(&self) -> Vec<FileId> {
        assert_eq!(build(self.state.rows()).as_ref(), Ok(&self.state));
        self.state.files().after(FileId(0)).map(|(file, _)| file).collect()
    }

    pub(super) fn file(&self, file: FileId) -> &FileRecord {
        self.state.files().get(file).unwrap()
    }

    pub(super) fn open_at(&mut self, user: &str, key: KeyId, origin: Origin) -> SessionId {
        let secret = SecretHash(u128::from(self.state.applied().0).to_le_bytes());
        let open = OpenCommand { name: name(user), key, secret, origin, ..OpenCommand::default() };
        let Reply::Opened { result, .. } = self.apply(&Command::Open(open)).result else { panic!("no reply") };
        result.unwrap()
    }

    fn explanation(&self, id: SessionId, size: Option<u64>) -> String {
        self.state.files().exceeded_limit(self.state.access(), id, size).unwrap().to_string()
    }
}

#[test]
fn a_file_is_posted_only_when_durable_and_as_it_was_stored() {
    let (mut log, [ann, bob, _]) = with_notifications();
    let ops = log.create_room(ann, "ops", false).unwrap();
    let file = log.reserve(ann, LOBBY, Some(5)).unwrap();
    assert_eq!(file.0, log.state.clock().lamport.0);
    let attachment = content(5).attachment(file, "a.log");
    let post = |attachment: &Attachment| post_file(LOBBY, attachment.clone(), "");
    log.confirm(file);
    log.report_copy(DISK, file, content(5));
    assert_eq!(log.perform(ann, post(&attachment)), rejected(ErrorCode::FileNotStored));
    log.confirm(file);
    for forged in [
        Attachment { size: 4, ..attachment.clone() },
        Attachment { media_type: "image/png".into(), ..attachment.clone() },
        Attachment { dimensions: Some((1, 1)), ..attachment.clone() },
    ] {
        assert_eq!(log.perform(ann, post(&forged)), rejected(ErrorCode::FileNotStored));
    }
    assert_eq!(log.perform(bob, post(&attachment)), rejected(ErrorCode::NoSuchFile));
    assert_eq!(log.perform(bob, Operation::CancelFile { file }), Outcome::Done);
    assert_eq!(log.perform(ann, post_file(ops, attachment.clone(), "")), rejected(ErrorCode::NoSuchFile));
    assert_eq!(log.file(file).attachment(file), None);

    assert!(is_posted(&log.perform(ann, post(&attachment))));
    assert_eq!(log.perform(ann, post(&attachment)), rejected(ErrorCode::NoSuchFile), "a file has one message");
    assert_eq!(log.perform(ann, Operation::CancelFile { file }), Outcome::Done);
    assert_eq!(log.file(file).attachment(file), Some(attachment));
}

#[test]
fn a_reservation_needs_the_level_the_room_and_a_new_lamport_time() {
    let (mut log, [ann, ..]) = three_users();
    assert_eq!(log.reserve(ann, LOBBY, None), Err(ErrorCode::NotYet));
    let (mut log, [ann, bob, _]) = with_notifications();
    let private = log.open_private_room(ann, Some("pay"), &[]).unwrap();
    assert_eq!(log.reserve(bob, private, None), Err(ErrorCode::NoSuchRoom));
    log.state.parts_mut().env.clock.lamport = Lamport(log.stamp().lamport.0);
    assert_eq!(log.reserve(ann, private, None), Err(ErrorCode::Busy));
    assert_eq!(log.file_ids(), []);

    let mut log = TestLog::new();
    log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::FILES }));
    let guest = log.open("ann", 1);
    assert_eq!(log.reserve(guest, RoomId(99), None), Err(ErrorCode::NoSuchRoom));
}

#[test]
fn an_idempotency_key_posts_one_file_and_frees_the_duplicate() {
    let (mut log, [ann, ..]) = with_notifications();
    let (first, second) = (log.upload(ann, LOBBY, 5), log.upload(ann, LOBBY, 5));
    let post = |attachment: &Attachment| Operation::PostFile {
        room: LOBBY,
        notice: Box::default(),
        attachment: attachment.clone().into(),
        dedup: ONCE,
    };
    let posted = log.perform(ann, post(&first));
    assert!(is_posted(&posted));
    for retry in [post(&first), post(&second), Operation::ReserveFile { room: LOBBY, size: None, dedup: ONCE }] {
        assert_eq!(log.perform(ann, retry), posted);
    }
    assert_eq!(log.file_ids(), [first.id]);
}

#[test]
fn each_limit_is_exact_and_is_named_with_its_numbers() {
    let (mut log, [ann, bob, cy]) = with_notifications();
    let limits = FileLimits { size_max: 100, user_quota: 150, total_quota: 250, ..FileLimits::default() };
    log.decide(LeaderFileCommand::Limits(limits));
    assert_eq!(log.reserve(ann, LOBBY, Some(101)), Err(ErrorCode::FileTooLarge));
    assert!(log.explanation(ann, Some(101)).contains("(101 B) is too large: files.size_max is 100 B"));
    log.reserve(ann, LOBBY, Some(100)).unwrap();
    assert_eq!(log.reserve(ann, LOBBY, Some(51)), Err(ErrorCode::FileQuotaExceeded));
    assert!(log.explanation(ann, Some(51)).contains("files.user_quota is 150 B, and you use 100 B"));
    let unknown = log.perform(ann, Operation::ReserveFile { room: LOBBY, size: None, dedup: None });
    let Outcome::Reserved { file, size_max: 50 } = unknown else { panic!("{unknown:?}") };
    assert_eq!(log.reserve(ann, LOBBY, None), Err(ErrorCode::FileQuotaExceeded));
    log.reserve(bob, LOBBY, Some(100)).unwrap();
    assert_eq!(log.reserve(cy, LOBBY, Some(1)), Err(ErrorCode::FilesFull));
    assert!(log.explanation(cy, None).contains("files.total_quota is 250 B, and 250 B are in use"));

    log.report_copy(DISK, file, content(20));
    assert_eq!(log.reserve(cy, LOBBY, Some(31)), Err(ErrorCode::FilesFull));
    log.reserve(cy, LOBBY, Some(30)).unwrap();

    assert_eq!(log.change(Actor::Operator, "", Change::Configure(Setting::FileSizeMax(0))).0, Ok(()));
    log.decide(LeaderFileCommand::Limits(limits));
    assert_eq!(log.reserve(cy, LOBBY, Some(0)), Err(ErrorCode::FileTooLarge), "the recorded setting wins");
    assert!(log.explanation(cy, Some(0)).contains("turned off: files.size_max"));
    assert_eq!(log.file_ids().len(), 4);
}

#[test]
fn each_network_and_cluster_token_has_its_own_quota_over_http() {
    let (mut log, _) = with_notifications();
    log.decide(LeaderFileCommand::Limits(FileLimits { user_quota: 10, ..FileLimits::default() }));
    for origin in [Origin(0), Origin(1), Origin(2), Origin::of_cluster_token(1), Origin::of_cluster_token(2)] {
        let [one, two] = [(); 2].map(|()| log.open_at("http", KeyId::PROXY, origin));
        log.reserve(one, LOBBY, Some(10)).unwrap();
        assert_eq!(log.reserve(two, LOBBY, Some(1)), Err(ErrorCode::FileQuotaExceeded));
    }
}

#[test]
fn no_user_or_network_takes_all_uploads() {
    let (mut log, _) = with_notifications();
    let mut taken = Vec::new();
    for n in 10..30 {
        let user = format!("user{n}");
        let (rank, new) = (crate::model::AccountRole::Member, Some(super::accounts::new_key(n)));
        let register = Change::Register { name: name(&user), password: None, rank, key: new, invitation: None };
        log.change(Actor::Operator, &user, register).0.unwrap();
        let session = log.open_at(&user, key(n), Origin(if n < 15 { 1 } else { n.into() }));
        taken.push(std::iter::from_fn(|| log.reserve(session, LOBBY, Some(1)).ok()).count());
        assert_eq!(log.reserve(session, LOBBY, Some(1)), Err(ErrorCode::TooManyUploads));
    }
    assert_eq!(taken, [8, 8, 8, 8, 0, 8, 8, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1]);
}

#[test]
fn the_end_of_the_table_is_reserved_for_users_with_few_files() {
    let (mut log, [ann, bob, _]) = with_notifications();
    let file = log.share(ann, LOBBY, "");
    let mut record = log.file(file).clone();
    for n in 1..limits::LEGACY_FILES_MAX as u64 * 3 / 4 {
        let FileStage::Posted(post) = &mut record.stage else { panic!("not posted") };
        post.seq = post.seq.next();
        log.state.parts_mut().files.insert(FileId(1 << 40 | n), record.clone());
    }
    assert_eq!(log.reserve(ann, LOBBY, Some(1)), Err(ErrorCode::FilesFull));
    assert!(log.explanation(ann, None).contains("49152 of at most 65536, and 49152 are yours"));
    log.reserve(bob, LOBBY, Some(1)).unwrap();
}

#[test]
fn the_byte_quotas_set_the_number_of_files() {
    let (mut log, [ann, bob, _]) = with_notifications();
    log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::AGING }));
    let file = log.share(ann, LOBBY, "");
    let mut record = log.file(file).clone();
    let mut fill = |log: &mut TestLog, count: u64| {
        for n in log.state.files().len() as u64..count {
            let FileStage::Posted(post) = &mut record.stage else { panic!("not posted") };
            post.seq = Seq(1 << 40 | n);
            log.state.parts_mut().files.insert(FileId(1 << 40 | n), record.clone());
        }
    };
    fill(&mut log, 65_535);
    log.share(ann, LOBBY, "");
    assert_eq!(log.reserve(ann, LOBBY, Some(1)), Err(ErrorCode::FileQuotaExceeded));
    assert!(log.explanation(ann, None).contains("user_quota allows 65536; list and delete your files with /files"));

    let limits = FileLimits { user_quota: 20 << 30, ..FileLimits::default() };
    log.decide(LeaderFileCommand::Limits(limits));
    fill(&mut log, 327_679);
    log.share(ann, LOBBY, "");
    assert_eq!(log.reserve(bob, LOBBY, Some(1)), Err(ErrorCode::FilesFull));
    log.decide(LeaderFileCommand::Limits(FileLimits { total_quota: 11 << 30, ..limits }));
    log.share(bob, LOBBY, "");
}

#[test]
fn the_first_fitting_report_fixes_the_content() {
    let (mut log, [ann, ..]) = with_notifications();
    let file = log.reserve(ann, LOBBY, Some(5)).unwrap();
    let typed = |media_type: &str| FileContent { media_type: media_type.into(), ..content(5) };
    for unfit in [content(4), content(6), typed("a\r\nb"), typed(&"x".repeat(97))] {
        log.report_copy(DISK, file, unfit);
        assert_eq!((&log.file(file).content, log.file(file).holders.len()), (&None, 0));
    }
    for (directory, copy) in [
        (1, content(5)),
        (1, content(5)),
        (2, FileContent { hash: FileHash([0; 32]), ..content(5) }),
        (3, typed("text/newer")),
    ] {
        log.report_copy(DirectoryId(directory), file, copy);
    }
    assert_eq!((&log.file(file).content, &log.file(file).holders), (&Some(content(5)), &vec![DISK, DirectoryId(3)]));
}

#[test]
fn a_lost_copy_revokes_durability_even_if_the_decision_is_in_flight() {
    let (mut log, [ann, ..]) = with_notifications();
    let attachment = log.upload(ann, LOBBY, 5);
    let (file, other) = (attachment.id, DirectoryId(2));
    log.report_copy(other, file, content(5));
    let as_of = log.state.applied();
    log.report_files(ServerFileCommand::Lost { directory: other, files: vec![file] });
    log.decide(LeaderFileCommand::Durable { as_of, files: vec![file] });
    assert_eq!(log.perform(ann, post_file(LOBBY, attachment.clone(), "")), rejected(ErrorCode::FileNotStored));
    log.confirm(file);
    log.report_files(ServerFileCommand::Lost { directory: other, files: vec![file] });
    assert!(is_posted(&log.perform(ann, post_file(LOBBY, attachment, ""))), "a repeated report changes nothing");
}

#[test]
fn holders_are_bounded_and_can_be_forgotten() {
    let (mut log, [ann, ..]) = with_notifications();
    let file = log.share(ann, LOBBY, "");
    (2..=20).for_each(|n| log.report_copy(DirectoryId(n), file, content(10)));
    log.decide(LeaderFileCommand::ForgetHolder { directory: DirectoryId(20) });
    let expected: Vec<_> = (3..20).map(DirectoryId).collect();
    assert_eq!(log.state.files().holder_sets().collect::<Vec<_>>(), [(&expected[..], 1)]);
}

#[test]
fn the_digest_covers_reports_that_have_no_reply() {
    let digest = |directory| {
        let (mut log, [ann, ..]) = with_notifications();
        let file = log.share(ann, LOBBY, "");
        log.report_copy(DirectoryId(directory), file, content(10));
        log.state.digest()
    };
    assert_ne!(digest(1), digest(2));
    assert_ne!(digest(2), digest(3));
}

#[test]
fn an_urgent_file_without_text_opens_an_alert_with_its_name() {
    let (mut log, [ann, ..]) = with_notifications();
    let (notice, attachment) = (Notice { priority: 5, ..Notice::default() }.into(), log.upload(ann, LOBBY, 5).into());
    log.perform(ann, Operation::PostFile { room: LOBBY, notice, attachment, dedup: None });
    assert_eq!(
        log.state.alerts().alert_of(log.state.env(), log.state.message_tables(), LOBBY, Seq(1)).unwrap().1.text,
        "a.log"
    );
}

#[test]
fn admission_makes_the_name_safe_and_allows_an_empty_notice() {
    let named = |name| post_file(LOBBY, content(5).attachment(FileId(1), name), "");
    let mut operation = named("../a\u{202E}.log");
    assert_eq!(admission::check(&mut operation, 100), Ok(true));
    assert_eq!(operation, named("a.log"));
    assert_eq!(admission::check(&mut operation, 100), Ok(false));
    let mut with_control = post_file(LOBBY, Attachment::default(), "\u{7}");
    assert_eq!(admission::check(&mut with_control, 100), Err(ErrorCode::BadText));
}
