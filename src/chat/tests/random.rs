//! Randomized histories, which find bugs that hand-written cases miss.

use super::*;
use crate::chat::authorization::AUDIT_ROOM;
use crate::chat::command::{LeaderCommand, OpenCommand, ServerCommand};
use crate::model::{
    AccountRole, AlertChange, Amendment, AuthMode, CronSchedule, ErrorCode, IdempotencyKey, MonitorChange, Notice,
    NotificationLevel, Operation, OperationHeader, Outcome, Ping, PingSignal, RoomChange, RoomRole, RunId, Scope,
    SequencedOperation, TokenScope,
};
use crate::types::{AccountId, FeatureLevel, Network, Origin};
use crate::util::rng::Rng;
use crate::util::test_length::scaled;
use std::collections::BTreeMap;

/// Generates a command that is usually valid. Sessions, names, rooms and keys come from small sets, so that commands
/// interact.
pub(super) fn random_command(rng: &mut Rng, state: &State) -> Command<'static> {
    let sessions: Vec<SessionId> = state.sessions().ids().collect();
    let id = rng.pick(&sessions).copied().unwrap_or(SessionId(rng.below(4)));
    let session = state.session(id);
    let last = session.map_or(0, |s| s.last.0);
    let seq = match rng.below(10) {
        0 => rng.below(last + 1),
        1 => last + 2 + rng.below(3),
        2 if rng.chance(5) => u64::MAX,
        _ => last + 1,
    };
    let head = OperationHeader {
        session: if rng.chance(2) { SessionId(rng.draw()) } else { id },
        seq: ClientSeq(seq),
        unacknowledged: ClientSeq(if rng.chance(2) { rng.draw() } else { rng.below(last + 2) }),
        lamport: Lamport(rng.draw()),
    };
    let names = ["ann", "Ann", "bob", "cy", "dee", ""];
    let any_name = name(rng.pick(&names).copied().unwrap_or("ann"));
    let user: Cow<'_, str> = match session {
        Some(session) if !rng.chance(5) => session.name.shown.to_string().into(),
        _ => any_name.shown.to_string().into(),
    };
    let rooms: Vec<RoomId> = state.rooms_after(RoomId(0)).map(|room| room.id).collect();
    let room = rng.pick(&rooms).copied().filter(|_| !rng.chance(3));
    let room = room.unwrap_or(RoomId(rng.draw()));
    let room_name = name(rng.pick(&["lobby", "Lobby", "ops", "dev", "x"]).copied().unwrap_or("ops"));
    match rng.below(64) {
        // Most runs upgrade to feature level 6, 7 or 8 at some point, but some never do.
        48 if rng.chance(30) => Command::Leader(LeaderCommand::Raise {
            level: FeatureLevel(rng.between(6, FeatureLevel::SUPPORTED.0.into()) as u16),
        }),
        48 if rng.chance(15) => super::restore::restored(rng.draw() >> rng.below(64), rng.chance(30)),
        52..=54 if state.env().has_notifications() => {
            let members = [1, 2, 3].map(|n| rng.chance(50).then(|| (n, rng.chance(60), rng.below(5))));
            let group = super::alerts::group(&members.into_iter().flatten().collect::<Vec<_>>(), rng.chance(20).into());
            Command::Act(SequencedOperation { head, user, act: super::alerts::admitted(state, id, room, group) })
        }
        55 if state.env().has_notifications() => {
            let accounts = state.accounts().after("").map(|account| account.id).filter(|_| rng.chance(50)).collect();
            let act = Operation::Post { room, text: "m".into(), dedup: None };
            Command::Mentioning(
                (SequencedOperation { head, user, act }, Mentions { accounts, everyone: rng.chance(30) }).into(),
            )
        }
        0..=3 => Command::Open(OpenCommand {
            name: any_name,
            key: key(rng.below(3) as u8),
            secret: SecretHash([rng.below(12) as u8; 16]),
            lamport: Lamport(rng.draw()),
            is_guess: rng.chance(30),
            origin: Origin(rng.below(3)),
        }),
        21 => Command::Server(ServerCommand::Skip { head, code: ErrorCode::BadText }),
        23 => Command::Server(ServerCommand::Touch {
            server: ServerId::new("server1").expect("valid server id"),
            sessions: sessions.iter().copied().filter(|_| rng.chance(50)).collect(),
        }),
        24 if rng.chance(50) => {
            Command::Leader(LeaderCommand::Admit { auth: rng.pick(&AUTHS).copied().unwrap_or_default() })
        }
        24 => Command::Leader(LeaderCommand::Release { session: id, user }),
        25 => Command::Leader(LeaderCommand::Expire { session: id }),
        26 => Command::Leader(LeaderCommand::ForgetKeys),
        27 if rng.chance(30) => Command::Leader(LeaderCommand::Trim {
            index: LogIndex(if rng.chance(10) { rng.draw() } else { rng.below(state.applied().0 + 3) }),
        }),
        27 if rng.chance(20) => Command::Leader(LeaderCommand::Settings(Settings {
            session_expiry_ms: if rng.chance(10) { rng.draw() } else { rng.below(100_000) },
            name_release_ms: if rng.chance(10) { rng.draw() } else { rng.below(50_000) },
        })),
        28..=30 => Command::Account(random_change(rng, state, any_name).into()),
        39 if rng.chance(20) => {
            Command::Server(ServerCommand::BackedUp { index: LogIndex(rng.below(state.applied().0 + 3)) })
        }
        39 if rng.chance(20) => {
            let job =
                crate::model::BackupJob { kind: crate::model::BackupJobKind::Create, host: rng.below(12).to_string() };
            let result = crate::model::BackupResult { job, failure: rng.chance(70).then(|| "full".to_string()) };
            Command::Server(ServerCommand::BackupResult(result.into()))
        }
        39 => {
            let account_id = state.accounts().after("").next().map_or(AccountId(3), |account| account.id);
            Command::Server(ServerCommand::Seen { marks: vec![(account_id, room, Seq(rng.below(9)))] })
        }
        choice => Command::Act(SequencedOperation {
            head,
            user,
            act: random_operation(rng, state, choice, (room, room_name), any_name),
        }),
    }
}

/// Generates the operation that `choice` selects. Any value without its own match arm generates a post.
fn random_operation(
    rng: &mut Rng,
    state: &State,
    choice: u64,
    (room, room_name): (RoomId, Name),
    any_name: Name,
) -> Operation<'static> {
    match choice {
        49..=51 => {
            let key = if rng.chance(70) { "k".to_string() } else { state.clock().lamport.message_id() };
            let notice =
                Notice { text: "m".into(), key: key.into(), priority: rng.between(3, 5) as u8, ..Notice::default() }
                    .into();
            Operation::Notify { room, notice, dedup: None }
        }
        56 if state.level() >= crate::types::FeatureLevel::THREADS && rng.chance(50) => {
            use crate::model::PersonalChange::{Follow, FullName, MarkUnread, ReadReplies, Star};
            let (seq, is_on) = (Seq(rng.below(3)), rng.chance(50));
            let changes = [
                Follow { room, thread: seq, is_on },
                MarkUnread { room, seq },
                FullName("A B".into()),
                ReadReplies { room, replies: vec![seq] },
                Star { room, is_on },
            ];
            let changes = Vec::from_iter(changes.into_iter().filter(|change| change.level() <= state.level()));
            Operation::Personal { change: rng.pick(&changes).cloned().expect("list is not empty").into() }
        }
        56 if state.env().has_notifications() => {
            let level =
                rng.pick(&[NotificationLevel::All, NotificationLevel::Muted]).copied().filter(|_| rng.chance(80));
            Operation::SetNotificationLevel { room, level }
        }
        57 if state.env().has_notifications() => Operation::SetEscalation {
            room,
            after_ms: 1_000,
            users: rng.chance(80).then_some(any_name).into_iter().collect(),
        },
        60 | 61 if state.env().has_alerting() => {
            let signals = [PingSignal::Success, PingSignal::Start, PingSignal::of_exit(Some(1))];
            let signal = rng.pick(&signals).cloned().expect("list is not empty");
            let mut ping =
                Ping { monitor: room_name, every_ms: rng.chance(70).then_some(10_000), ..Ping::new("", signal) };
            if state.level() >= FeatureLevel::SCHEDULES && rng.chance(50) {
                let schedule = CronSchedule { period_ms: 10_000, ..CronSchedule::new("", "") };
                (ping.details.run, ping.details.next) = (Some(RunId(rng.below(3))), Some(schedule.next_run(0)));
                ping.details.schedule = ping.every_ms.take().and(Some(schedule));
            }
            ping.details.host = (state.level() >= FeatureLevel::PING_HOSTS && rng.chance(50)).then(|| "db1".into());
            Operation::Ping { room, ping: ping.into() }
        }
        63 if state.env().has_paging_policies() => {
            let seq = Seq(rng.below(state.room(room).map_or(0, |room| room.seq.0) + 2));
            let configure = |change: AlertChange| Operation::ConfigureAlerts { room, change: change.into() };
            match rng.below(4) {
                0 => configure(AlertChange::Threshold(rng.between(3, 5) as u8)),
                1 => configure(AlertChange::TakeLimit(rng.chance(80).then_some(1_000))),
                _ => Operation::take(room, seq, Some(rng.between(1_000, 60_000))),
            }
        }
        62 | 63 if state.env().has_alerting() => {
            let steps = vec![(1_000, vec![name("oncall")]), (2_000, vec![any_name.clone()])];
            let changes = [
                AlertChange::Escalation { steps, repeat_ms: rng.chance(50).then_some(1_000) },
                AlertChange::OnCall(rng.chance(80).then_some(any_name).into_iter().collect()),
                AlertChange::Monitor(room_name.clone(), MonitorChange::Schedule { every_ms: 20_000, grace_ms: None }),
                AlertChange::Monitor(room_name.clone(), MonitorChange::Pause),
                AlertChange::Monitor(room_name, MonitorChange::Remove),
            ];
            Operation::ConfigureAlerts { room, change: rng.pick(&changes).cloned().expect("list is not empty").into() }
        }
        4..=6 => Operation::Create { room: room_name, or_find: rng.chance(50) },
        7..=12 => Operation::Join { room: room_name },
        13..=15 => Operation::Leave { room },
        16..=17 => Operation::Topic { room, text: "t".repeat(rng.below(20) as usize).into() },
        18..=20 => Operation::Rename { name: any_name },
        22 => Operation::Close,
        31 | 32 => {
            let members = [name("ann"), name("bob")].into_iter().filter(|_| rng.chance(70)).collect();
            Operation::Gather { name: rng.chance(60).then_some(room_name), people: members }
        }
        33 | 34 => {
            let role = rng.pick(&RoomRole::ALL).copied().filter(|_| rng.chance(80));
            Operation::Place { room, person: any_name, standing: role }
        }
        35 => {
            let change = match rng.below(3) {
                0 => RoomChange::Name(room_name),
                1 => RoomChange::Archived(rng.chance(30)),
                _ => RoomChange::Deleted,
            };
            Operation::Change { room, change }
        }
        36..=38 | 58 | 59 => {
            let seq = Seq(rng.below(state.room(room).map_or(0, |room| room.seq.0) + 2));
            let reminder = Amendment::Reminder { text: "x".into(), every_ms: rng.between(60_000, 90_000) };
            let amendments = [
                Amendment::Text("new".into()),
                Amendment::Deleted,
                Amendment::Taken,
                Amendment::Released,
                Amendment::Pinned(rng.chance(70) && state.env().has_notifications()),
                Amendment::Settled,
                if state.env().has_alerting() { Amendment::Reopened } else { Amendment::Settled },
                reminder,
            ];
            let amendment = rng.pick(&amendments).cloned().expect("list is not empty");
            Operation::Amend { room, seq, amendment }
        }
        _ => Operation::Post {
            room,
            text: if rng.chance(10) { "@ann" } else { "m" }.into(),
            dedup: rng.chance(40).then(|| IdempotencyKey([rng.below(20) as u8; 16])),
        },
    }
}

const AUTHS: [AuthMode; 4] = [AuthMode::Open, AuthMode::Open, AuthMode::Accounts, AuthMode::Closed];

/// Generates an account change with a random requester and a target that may not exist.
fn random_change(rng: &mut Rng, state: &State, name: Name) -> AccountCommand<'static> {
    let accounts: Vec<AccountId> = state.accounts().after("").map(|account| account.id).collect();
    let account = rng.pick(&accounts).copied().unwrap_or(AccountId(rng.below(5)));
    let generation = state.accounts().get(account).map_or(0, |account| account.generation);
    let id = key(rng.below(3) as u8);
    let scope = rng.pick(&Scope::ALL).copied().unwrap_or_default();
    let rooms = if rng.chance(20) { vec!["ops".into()] } else { Vec::new() };
    let token_scope = TokenScope { scope, rooms };
    let expires_ms = if rng.chance(20) { rng.below(100_000) } else { 0 };
    let new = NewKey { id, label: "laptop".into(), reach: token_scope, expires_ms };
    let hash = rng.chance(50).then(|| PasswordHash(format!("hash {}", rng.below(9)).into()));
    let rank = if rng.chance(50) { AccountRole::Administrator } else { AccountRole::Member };
    let by = match rng.below(3) {
        0 if rng.chance(30) => Actor::Network(Origin(1)),
        0 => Actor::Anonymous,
        1 => Actor::Key(key(rng.below(3) as u8)),
        _ => Actor::Operator,
    };
    let shown =
        state.accounts().get(account).map_or_else(|| name.shown.to_string(), |account| account.name.shown.to_string());
    let network: Network =
        rng.pick(&["192.0.2.7", "192.0.2.0/24", "2001:db8::/48"]).expect("not empty").parse().expect("valid network");
    let change = match rng.below(14) {
        0..=3 => {
            let (key, invitation) = (rng.chance(70).then_some(new), rng.chance(50).then_some(id));
            Change::Register { name: name.clone(), password: hash, rank, key, invitation }
        }
        4..=5 => Change::AddKey { account, generation, key: new },
        6 if rng.chance(30) => Change::LogOut { account },
        6 => Change::RemoveKeys { account, keys: vec![id, key(1)] },
        7 if rng.chance(30) => Change::PasswordAndRevoke { account, hash },
        7 if rng.chance(40) => Change::ResetPassword { account, generation, hash },
        7 => Change::Password { account, generation, hash },
        8 => Change::Rank { account, rank },
        9 => Change::Suspend { account, is_suspended: rng.chance(50) },
        10 if rng.chance(50) => Change::Delete { account },
        10 => Change::Uninvite { code: id },
        11 => Change::Ban { network, expires_ms },
        12 => Change::Unban { network },
        _ => Change::Invite { code: id, uses: rng.below(3) as u32, expires_ms: rng.below(100_000) },
    };
    let name = if matches!(change, Change::Register { .. }) { name.shown.to_string() } else { shown };
    AccountCommand { ticket: rng.draw(), by, author: "root".into(), name: name.into(), change }
}

pub(super) fn random_stamp(rng: &mut Rng, age_ms: &mut u64) -> Stamp {
    *age_ms += if rng.chance(3) { rng.below(60_000) } else { rng.below(20) };
    let wild = rng.chance(1);
    Stamp {
        lamport: Lamport(if wild { u64::MAX } else { *age_ms }),
        time_ms: if wild { rng.draw() } else { *age_ms },
        age_ms: *age_ms - if rng.chance(2) { rng.below(*age_ms + 1) } else { 0 },
    }
}

/// Asserts the invariants that hold for every state.
pub(super) fn check_invariants(state: &State) {
    let mut holders: BTreeMap<String, (KeyId, u32)> = BTreeMap::new();
    for id in state.sessions().ids() {
        let session = state.session(id).expect("listed session should exist");
        assert!(session.outcomes() <= limits::SESSION_RESULTS_MAX);
        assert_eq!(state.session_by_secret(&session.secret), Some(id));
        if session.named {
            let by = state.accounts().holder(&session.name.folded, session.key).expect("session should own its name");
            let holder = holders.entry(session.name.folded.to_string()).or_insert((by, 0));
            assert_eq!(holder.0, by, "two keys hold the same name");
            holder.1 += 1;
        } else {
            assert!(session.rooms().is_empty(), "a session without a name must not be in a room");
        }
    }
    assert_eq!(state.sizes().1, holders.len(), "a name is held but has no session");
    for room in state.rooms_after(RoomId(0)) {
        let mut present: Vec<String> = state
            .sessions()
            .ids()
            .filter_map(|id| state.session(id))
            .filter(|session| session.rooms().contains(&room.id))
            .map(|session| session.name.folded.to_string())
            .collect();
        present.sort();
        present.dedup();
        let mut users: Vec<String> = state.users_in(room.id).iter().map(|u| u.to_lowercase()).collect();
        users.sort();
        assert_eq!(users, present, "room's user list does not match the sessions in the room");
        assert_eq!(room.members(), present.len());
    }
    for (_, record, upload) in state.files().reservations() {
        assert!(state.session(upload.session).is_some() && state.room(record.room).is_some(), "an upload is orphaned");
    }
}

#[test]
fn random_histories_are_deterministic_gapless_and_exactly_once() {
    for seed in 0..scaled(60) {
        let mut rng = Rng::new(seed);
        let mut state = State::new();
        let mut replica = State::new();
        let mut age_ms = 0;
        let mut rooms: BTreeMap<RoomId, (Position, Seq)> = BTreeMap::new();
        let mut posted: BTreeMap<(SessionId, ClientSeq), Outcome> = BTreeMap::new();
        for n in 1..=600 {
            let index = LogIndex(n);
            if n == 1 || rng.chance(2) {
                state.skip(index);
                replica.skip(index);
                continue;
            }
            let stamp = random_stamp(&mut rng, &mut age_ms);
            let due = state.due(state.clock().age_ms, 1).pop().filter(|_| rng.chance(20));
            let was_due = due.is_some();
            let command = due.unwrap_or_else(|| random_command(&mut rng, &state));
            let before = state.clone();
            let applied = state.apply(index, &stamp, &command);
            assert!(before.trimmed() <= state.trimmed() && state.trimmed() < index);
            assert_eq!(applied, replica.apply(index, &stamp, &command), "seed {seed} entry {n}");
            assert!(!was_due || before != state);

            let mut last_room = RoomId(0);
            for (room, position, seq) in applied.items.iter() {
                assert!(*room > last_room, "expected at most one event per room, in room order");
                last_room = *room;
                let at = rooms.entry(*room).or_default();
                at.0 = at.0.next();
                assert_eq!(*position, at.0, "seed {seed} entry {n}: gap in positions");
                let is_audit_room = state.room(*room).is_some_and(|room| *room.name.folded == *AUDIT_ROOM);
                // A password reset sends its user a direct message, and may make sessions leave their rooms.
                let is_reset = matches!(&command, Command::Account(it) if matches!(it.change, Change::Password { .. } | Change::ResetPassword { .. } | Change::PasswordAndRevoke { .. }));
                let is_message = is_audit_room
                    || (is_reset && *seq != Seq(0))
                    || matches!(
                        command.bare(),
                        Command::Act(SequencedOperation {
                            act: Operation::Post { .. }
                                | Operation::Notify { .. }
                                | Operation::Report { .. }
                                | Operation::SetEscalation { .. }
                                | Operation::ConfigureAlerts { .. },
                            ..
                        }) | Command::Mentioning(_)
                            | Command::Leader(
                                LeaderCommand::Remind { .. }
                                    | LeaderCommand::Escalate { .. }
                                    | LeaderCommand::Notice(_)
                            )
                    );
                if is_message {
                    at.1 = at.1.next();
                }
                assert_eq!(*seq, if is_message { at.1 } else { Seq(0) });
                assert!(command.event(&stamp, (*room, *position, *seq)).is_some(), "command should produce an event");
            }
            if let Reply::Act { session, seq, fate: status } = &applied.result {
                assert_eq!((*session, *seq), command.head().map(|head| (head.session, head.seq)).unwrap());
                if let (OperationStatus::Outcome(outcome), Some(s)) = (status, before.session(*session)) {
                    let key = (*session, *seq);
                    if *seq <= s.last {
                        assert_eq!(posted.get(&key), Some(outcome), "a retry's outcome differs");
                        assert!(applied.items.is_empty());
                    } else {
                        assert_eq!(*seq, s.last.next());
                        assert_eq!(posted.insert(key, outcome.clone()), None);
                    }
                }
            }
            check_invariants(&state);
        }
        assert_eq!(state, replica, "seed {seed}");
        assert_eq!(state.digest(), replica.digest());
        for room in state.rooms_after(RoomId(0)) {
            let at = rooms.get(&room.id).copied().unwrap_or_default();
            assert_eq!((room.position, room.seq), at);
        }
        let messages: u64 = rooms.values().map(|(_, seq)| seq.0).sum();
        assert_eq!(state.messages(), messages);
    }
}

#[test]
fn due_commands_eventually_remove_everything() {
    let mut rng = Rng::new(7);
    let mut log = TestLog::new();
    for _ in 0..400 {
        let command = random_command(&mut rng, &log.state);
        log.apply(&command);
    }
    log.apply(&Command::Leader(LeaderCommand::Settings(Settings::default())));
    // A reminder repeats until a user takes its message.
    for (room, ..) in Vec::from_iter(log.state.room_ends()) {
        log.state.parts_mut().messages.cancel_reminders_in(room);
    }
    log.age_ms += 2 * limits::SESSION_EXPIRY_DEFAULT.as_ms();
    log.apply_due();
    assert_eq!(log.state.sizes(), (0, 0, 0), "all sessions, names and keys should have expired");
    assert_eq!(log.state.next_due(), None);
}

#[test]
fn digests_stay_different_after_diverging() {
    let mut one = TestLog::new();
    let mut two = TestLog::new();
    let ann = one.open("ann", 1);
    two.open("ann", 1);
    assert_eq!(one.state.digest(), two.state.digest());
    one.post_text(ann, LOBBY, "x");
    two.post_text(ann, RoomId(5), "x");
    assert_ne!(one.state.digest(), two.state.digest());
    one.join(ann, "lobby");
    two.join(ann, "lobby");
    assert_ne!(one.state.digest(), two.state.digest());
}
