//! Tries every kind of operation as a member and as the room's owner. Whatever only the owner may do, and whatever removes a
//! room or a monitor, must be audited.

use super::ownership::team;
use super::*;
use crate::model::{
    AlertChange, Amendment, MonitorChange, Notice, NotificationLevel, OperationKind, PersonalChange, Ping, PingSignal,
    RoomChange, RoomRole,
};
use crate::types::{FeatureLevel, FileId};

/// A room of ann's with the member bob, a monitor, and a message of cy's.
struct Scene {
    log: TestLog,
    owner: SessionId,
    member: SessionId,
    room: RoomId,
    message: Seq,
}

impl Scene {
    fn new(is_private: bool) -> Scene {
        let (mut log, [owner, member, author]) = team();
        log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::SUPPORTED }));
        let room = match is_private {
            true => log.open_private_room(owner, Some("ops"), &["bob", "cy"]),
            false => log.create_room(owner, "ops", false),
        };
        let room = room.unwrap();
        let ping = Ping { every_ms: Some(60_000), ..Ping::new("job", PingSignal::Success) };
        log.perform(owner, Operation::Ping { room, ping: ping.into() });
        [owner, member].iter().for_each(|session| drop(log.join(*session, "ops")));
        let Outcome::Posted { seq: message, .. } = log.post_text(author, room, "hello") else { panic!("no post") };
        Scene { log, owner, member, room, message }
    }

    fn audit_entries(&self) -> Vec<String> {
        let due = self.log.state.due(self.log.age_ms, 100);
        let entries = due
            .iter()
            .filter_map(Command::notice)
            .filter(|(room, ..)| Some(*room) == self.log.state.accounts().audit_room());
        entries.map(|(.., notice)| notice.text.to_string()).collect()
    }

    fn size(&self) -> usize {
        self.log.state.rooms_after(RoomId(0)).count()
            + self.log.state.alerts().monitors().after(Default::default()).count()
    }

    /// Returns examples of a kind. The compiler demands some for a new one.
    fn samples(&self, kind: OperationKind) -> Vec<Operation<'static>> {
        let (room, seq) = (self.room, self.message);
        let configure = |change: AlertChange| Operation::ConfigureAlerts { room, change: change.into() };
        match kind {
            // Each adds a message, and needs the same permission. A wrapper has the effect of what it holds.
            OperationKind::Post
            | OperationKind::Report
            | OperationKind::PostFile
            | OperationKind::Presented
            | OperationKind::Named => vec![Operation::Post { room, text: "m".into(), dedup: None }],
            OperationKind::Notify => {
                vec![Operation::Notify {
                    room,
                    notice: Notice { text: "m".into(), ..Notice::default() }.into(),
                    dedup: None,
                }]
            }
            OperationKind::Extended => vec![Operation::take(room, seq, None)],
            OperationKind::Create => vec![Operation::Create { room: name("dev"), or_find: false }],
            OperationKind::Gather => vec![Operation::Gather { name: Some(name("dev")), people: Vec::new() }],
            OperationKind::Join => vec![Operation::Join { room: name("lobby") }],
            OperationKind::Leave => vec![Operation::Leave { room }],
            OperationKind::Topic => vec![Operation::Topic { room, text: "t".into() }],
            OperationKind::Rename => vec![Operation::Rename { name: name("dee") }],
            OperationKind::Close => vec![Operation::Close],
            OperationKind::ReserveFile => vec![Operation::ReserveFile { room, size: Some(1), dedup: None }],
            OperationKind::CancelFile => vec![Operation::CancelFile { file: FileId(1) }],
            OperationKind::Ping => vec![Operation::Ping { room, ping: Ping::new("job", PingSignal::Success).into() }],
            OperationKind::Personal => {
                vec![Operation::Personal { change: PersonalChange::Star { room, is_on: true }.into() }]
            }
            OperationKind::SetNotificationLevel => {
                vec![Operation::SetNotificationLevel { room, level: Some(NotificationLevel::Muted) }]
            }
            OperationKind::Place => {
                Vec::from_iter([RoomRole::Banned, RoomRole::Muted, RoomRole::Owner].map(|role| Operation::Place {
                    room,
                    person: name("cy"),
                    standing: Some(role),
                }))
            }
            OperationKind::Change => Vec::from_iter(
                [RoomChange::Name(name("dev")), RoomChange::Archived(true), RoomChange::Deleted]
                    .map(|change| Operation::Change { room, change }),
            ),
            OperationKind::Amend => Vec::from_iter(
                [Amendment::Text("new".into()), Amendment::Deleted, Amendment::Pinned(true), Amendment::Settled]
                    .map(|amendment| Operation::Amend { room, seq, amendment }),
            ),
            OperationKind::SetEscalation => {
                vec![Operation::SetEscalation { room, after_ms: 60_000, users: vec![name("cy")] }]
            }
            OperationKind::ConfigureAlerts => vec![
                configure(AlertChange::Escalation { steps: vec![(60_000, vec![name("cy")])], repeat_ms: None }),
                configure(AlertChange::OnCall(vec![name("cy")])),
                configure(AlertChange::Threshold(3)),
                configure(AlertChange::TakeLimit(Some(60_000))),
                configure(AlertChange::Monitor(name("job"), MonitorChange::Pause)),
                configure(AlertChange::Monitor(name("job"), MonitorChange::Remove)),
            ],
        }
    }
}

fn all_samples(is_private: bool) -> Vec<Operation<'static>> {
    let scene = Scene::new(is_private);
    (0..=u16::MAX).filter_map(OperationKind::from_number).flat_map(|kind| scene.samples(kind)).collect()
}

#[test]
fn exactly_the_privileged_and_the_destructive_operations_are_audited() {
    let mut audited = 0;
    for operation in all_samples(false) {
        let [mut of_member, mut of_owner] = [Scene::new(false), Scene::new(false)];
        let size = of_owner.size();
        let is_privileged = matches!(of_member.log.perform(of_member.member, operation.clone()), Outcome::Refused(_));
        let outcome = of_owner.log.perform(of_owner.owner, operation.clone());
        assert!(!matches!(outcome, Outcome::Refused(_)), "{operation:?}: {outcome:?}");
        let entries = of_owner.audit_entries();
        assert_eq!(entries.len(), usize::from(is_privileged || of_owner.size() < size), "{operation:?}: {entries:?}");
        assert!(entries.iter().all(|entry| entry.starts_with("ann ") && entry.contains("room ops")), "{entries:?}");
        assert!(!is_privileged || of_member.audit_entries().is_empty(), "{operation:?} was rejected");
        audited += entries.len();
    }
    assert_eq!(audited, 13);
}

#[test]
fn the_audit_log_shows_only_the_deletion_of_a_private_room_and_not_its_name() {
    let entries = all_samples(true).into_iter().flat_map(|operation| {
        let mut scene = Scene::new(true);
        scene.log.perform(scene.owner, operation);
        scene.audit_entries()
    });
    assert_eq!(Vec::from_iter(entries), ["ann deleted a private room"]);
}

#[test]
fn a_burst_of_changes_loses_no_audit_entry() {
    let mut scene = Scene::new(false);
    for number in 0..50 {
        scene.log.perform(
            scene.owner,
            Operation::Change { room: scene.room, change: RoomChange::Archived(number % 2 == 0) },
        );
    }
    assert_eq!(scene.audit_entries().len(), 50);
}
