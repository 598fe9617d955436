//! Tests that files leave the table with their message, room, session or age, and only then.

use std::collections::BTreeMap;

use super::alerts::{notice, with_notifications};
use super::files::{DISK, content, post_file};
use super::random::{check_invariants, random_command};
use super::snapshot::build;
use super::*;
use crate::chat::files::{FileRecord, FileStage};
use crate::model::{Amendment, FileLimits, RoomChange};
use crate::types::{DirectoryId, FileId, Origin, Span};
use crate::util::rng::Rng;

#[test]
fn only_a_deletion_among_the_amendments_removes_a_file() {
    let (mut log, [ann, bob, _]) = with_notifications();
    let (first, second) = (log.share(ann, LOBBY, ""), log.share(ann, LOBBY, ""));
    assert_eq!(log.amend(ann, LOBBY, 1, Amendment::Text("new".into())), Outcome::Done);
    assert_eq!(log.amend(bob, LOBBY, 1, Amendment::Reaction("+".into(), true)), Outcome::Done);
    assert_eq!(log.amend(bob, LOBBY, 1, Amendment::Deleted), rejected(ErrorCode::NotAuthor));
    assert_eq!(log.file_ids(), [first, second]);
    assert_eq!(log.amend(ann, LOBBY, 1, Amendment::Deleted), Outcome::Done);
    assert_eq!((log.file_ids(), log.state.files().bytes()), (vec![second], 10));
}

#[test]
fn a_replacement_removes_the_file_of_the_earlier_version() {
    let (mut log, [ann, bob, _]) = with_notifications();
    log.share(ann, LOBBY, "graph");
    let (others, second) = (log.share(bob, LOBBY, "graph"), log.share(ann, LOBBY, "graph"));
    assert_eq!(log.file_ids(), [others, second]);
    let by_id = log.share(ann, LOBBY, &log.state.clock().lamport.message_id());
    assert_eq!(log.file_ids(), [others, by_id]);
    log.perform(ann, notice("graph", 3));
    assert_eq!(log.file_ids(), [others]);
}

#[test]
fn an_anonymous_client_does_not_remove_the_file_of_another() {
    let (mut log, _) = with_notifications();
    let [token, guest] = [Origin::of_cluster_token(1), Origin(1)].map(|it| log.open_at("http", KeyId::PROXY, it));
    let file = log.share(token, LOBBY, "graph");
    log.perform(guest, notice("graph", 3));
    assert_eq!(log.file_ids(), [file]);
    log.perform(token, notice("graph", 3));
    assert_eq!(log.file_ids(), []);
}

#[test]
fn deleting_a_message_hides_its_earlier_versions_with_files() {
    let (mut log, [ann, ..]) = with_notifications();
    let command = Command::Act(SequencedOperation {
        head: head(ann, 1),
        user: "ann".into(),
        act: post_file(LOBBY, content(10).attachment(log.share(ann, LOBBY, "graph"), "a.log"), "graph"),
    });
    let event = command.event(&log.state.clock(), (LOBBY, Position(1), Seq(1))).unwrap();
    // Enough versions that the first is no longer tracked.
    (0..20).for_each(|_| _ = log.perform(ann, notice("graph", 3)));
    assert!(!log.state.is_redacted(&command, &event));
    assert_eq!(log.amend(ann, LOBBY, 21, Amendment::Deleted), Outcome::Done);
    assert!(log.state.is_redacted(&command, &event) && !log.state.is_deleted(LOBBY, Seq(1)));
}

#[test]
fn a_deleted_room_loses_its_files_in_batches() {
    let (mut log, [ann, ..]) = with_notifications();
    let (room, kept) = (log.create_room(ann, "ops", false).unwrap(), log.share(ann, LOBBY, ""));
    (0..limits::FILES_PER_COMMAND_MAX + 3).for_each(|_| _ = log.share(ann, room, ""));
    log.reserve(ann, room, None).unwrap();
    assert_eq!(log.perform(ann, Operation::Change { room, change: RoomChange::Deleted }), Outcome::Done);
    assert_eq!(log.file_ids().len(), 4);
    log.apply_due();
    assert_eq!(log.file_ids(), [kept]);
}

#[test]
fn a_private_room_loses_its_files_with_its_last_member() {
    let (mut log, [ann, ..]) = with_notifications();
    let room = log.open_private_room(ann, Some("pay"), &[]).unwrap();
    log.share(ann, room, "");
    assert_eq!(log.set_role(ann, room, "ann", None), Outcome::Done);
    assert_eq!(log.file_ids(), []);
}

#[test]
fn both_kinds_of_retention_remove_the_oldest_files() {
    let (mut log, [ann, ..]) = with_notifications();
    log.share(ann, LOBBY, "");
    let index = log.state.applied();
    let (second, posted_ms, third) = (log.share(ann, LOBBY, ""), log.age_ms, log.share(ann, LOBBY, ""));
    log.apply(&Command::Leader(LeaderCommand::Trim { index }));
    assert_eq!(log.file_ids(), [second, third]);
    log.decide(LeaderFileCommand::Limits(FileLimits { retention: Some(Span::from_ms(900)), ..FileLimits::default() }));
    assert_eq!(log.state.next_due(), Some(posted_ms + 900));
    log.age_ms = posted_ms + 900;
    log.apply_due();
    assert_eq!(log.file_ids(), [third]);
}

#[test]
fn an_upload_ends_when_it_is_cancelled_or_idle_or_its_session_closes() {
    let (mut log, [ann, bob, _]) = with_notifications();
    log.decide(LeaderFileCommand::Limits(FileLimits { upload_timeout: Span::from_ms(900), ..FileLimits::default() }));
    let posted = log.share(bob, LOBBY, "");
    let [cancelled, idle, active, _] = [ann, ann, ann, bob].map(|id| log.reserve(id, LOBBY, None).unwrap());
    log.perform(ann, Operation::CancelFile { file: cancelled });
    log.close(bob);
    assert_eq!(log.file_ids(), [posted, idle, active]);
    log.age_ms += 900;
    let due = log.state.due(log.age_ms, 9);
    log.report_files(ServerFileCommand::Touch { files: vec![active] });
    due.iter().for_each(|command| _ = log.apply(command));
    assert_eq!(log.file_ids(), [posted, active]);
}

#[test]
fn a_restore_keeps_only_the_posted_files_and_no_holders() {
    let (mut log, [ann, ..]) = with_notifications();
    let (kept, missing) = (log.share(ann, LOBBY, ""), log.share(ann, LOBBY, ""));
    log.reserve(ann, LOBBY, None).unwrap();
    log.apply(&super::restore::restored(1_000_000, false));
    log.decide(LeaderFileCommand::Remove { files: vec![missing] });
    assert_eq!((log.file_ids(), log.file(kept).holders.len()), (vec![kept], 0));
}

#[test]
fn a_checkpoint_with_an_impossible_file_is_rejected() {
    let (mut log, [ann, ..]) = with_notifications();
    log.share(ann, LOBBY, "");
    let (posted, upload) = (log.share(ann, LOBBY, ""), log.reserve(ann, LOBBY, Some(5)).unwrap());
    let is_rejected = |file, change: &dyn Fn(&mut FileRecord)| {
        let mut state = log.state.clone();
        state.parts_mut().files.update(file, change);
        build(state.rows()).is_err()
    };
    let with_stage = |file, change: fn(&mut FileStage)| is_rejected(file, &|record| change(&mut record.stage));
    assert!(!is_rejected(posted, &|_| {}));
    assert!(is_rejected(posted, &|record| record.content = None));
    assert!(is_rejected(posted, &|record| record.holders.push(DISK)));
    assert!(is_rejected(posted, &|record| record.holders = (0..19).map(DirectoryId).collect()));
    assert!(is_rejected(upload, &|record| record.content = Some(content(6))));
    assert!(is_rejected(upload, &|record| record.room = RoomId(99)));
    assert!(with_stage(posted, |stage| if let FileStage::Posted(it) = stage {
        it.seq = Seq(1)
    }));
    assert!(with_stage(posted, |stage| if let FileStage::Posted(it) = stage {
        it.seq = Seq(3)
    }));
    assert!(with_stage(posted, |stage| if let FileStage::Posted(it) = stage {
        it.name = "x".repeat(256)
    }));
    assert!(with_stage(upload, |stage| if let FileStage::Uploading(it) = stage {
        it.is_durable = true
    }));
    assert!(with_stage(upload, |stage| if let FileStage::Uploading(it) = stage {
        it.session = SessionId(99)
    }));
}

/// Generates a command that usually advances an upload.
fn random_file_command(rng: &mut Rng, state: &State) -> Option<Command<'static>> {
    let act = |id, act| {
        let session = state.session(id)?;
        let (head, user) = (head(id, session.last.0 + 1), session.name.shown.to_string().into());
        Some(Command::Act(SequencedOperation { head, user, act }))
    };
    let uploads: Vec<_> = state.files().reservations().collect();
    let Some(&(file, record, upload)) = rng.pick(&uploads).filter(|_| rng.chance(85)) else {
        let room = *rng.pick(&state.rooms_after(RoomId(0)).map(|room| room.id).collect::<Vec<_>>())?;
        let reserve = Operation::ReserveFile { room, size: rng.chance(70).then(|| rng.below(12)), dedup: None };
        return act(*rng.pick(&state.sessions().ids().collect::<Vec<_>>())?, reserve);
    };
    let (directory, files) = (DirectoryId(rng.below(3)), vec![file]);
    let report = |command| Some(Command::Server(ServerCommand::Files(command)));
    let decide = |command| Some(Command::Leader(LeaderCommand::Files(command)));
    match (rng.below(20), &record.content) {
        (0, _) => report(ServerFileCommand::Lost { directory, files }),
        (1, _) => decide(LeaderFileCommand::ForgetHolder { directory }),
        (2, _) => act(upload.session, Operation::CancelFile { file }),
        (3..=5, _) | (_, None) => {
            report(ServerFileCommand::Stored { directory, copies: vec![(file, content(upload.size_max))] })
        }
        _ if !upload.is_durable => decide(LeaderFileCommand::Durable { as_of: state.applied(), files }),
        (_, Some(content)) => {
            act(upload.session, post_file(record.room, content.attachment(file, "a"), rng.pick(&["", "", "k"])?))
        }
    }
}

#[test]
fn random_histories_keep_the_quotas_and_list_exactly_the_visible_files() {
    let (mut posted, mut removed) = (0, 0);
    for seed in 0..12 {
        let (mut rng, (mut log, _)) = (Rng::new(seed), with_notifications());
        let limits = FileLimits { size_max: 10, user_quota: 80, total_quota: 120, ..FileLimits::default() };
        log.decide(LeaderFileCommand::Limits(limits));
        // The messages with files that were posted without a replacement key.
        let mut messages = BTreeMap::new();
        for n in 0..400 {
            let command = random_file_command(&mut rng, &log.state).filter(|_| rng.chance(40));
            let command = command.unwrap_or_else(|| random_command(&mut rng, &log.state));
            let applied = log.apply(&command);
            match (command.operation().map(|it| &it.act), applied.items.first()) {
                (Some(Operation::PostFile { notice, attachment, .. }), Some(&(room, _, seq))) => {
                    posted += 1;
                    let id = log.state.clock().lamport.message_id();
                    messages
                        .extend(notice.key.is_empty().then_some((attachment.id, (room, seq, log.state.applied(), id))));
                }
                // Whether this replaces the message depends on who wrote it, which the examples cover.
                (Some(Operation::Notify { notice, .. }), _) => messages.retain(|_, (.., id)| *id != notice.key),
                _ => {}
            }
            let (state, files) = (&log.state, log.state.files());
            messages.retain(|file, (room, seq, index, _)| {
                let is_visible =
                    state.room(*room).is_some() && !state.is_deleted(*room, *seq) && *index > state.trimmed();
                assert_eq!(files.get(*file).is_some(), is_visible, "seed {seed} entry {n}");
                removed += usize::from(!is_visible);
                is_visible
            });
            let mut used = BTreeMap::new();
            files.after(FileId(0)).for_each(|(_, record)| *used.entry(record.owner).or_insert(0) += record.size());
            assert!(used.values().all(|bytes| *bytes <= limits.user_quota), "seed {seed} entry {n}");
            assert!(used.values().sum::<u64>() == files.bytes() && files.bytes() <= limits.total_quota);
            if n % 10 == 0 {
                check_invariants(state);
                assert_eq!(build(state.rows()).as_ref(), Ok(state), "seed {seed} entry {n}");
            }
        }
    }
    assert!(posted > 50 && removed > 5, "{posted} posted, {removed} removed");
}
