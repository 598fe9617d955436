//! Snapshot tests: the round trip loses nothing, and no input produces a state that violates the invariants.

use super::random::{check_invariants, random_command, random_stamp};
use super::*;
use crate::chat::command::OpenCommand;
use crate::model::{AccountRole, AuthMode};
use crate::model::{Name, Outcome};
use crate::types::Origin;
use crate::util::rng::Rng;
use crate::util::test_length::scaled;
use std::sync::Arc;

pub(super) fn build(rows: impl IntoIterator<Item = SnapshotRow>) -> Result<State, SnapshotError> {
    let mut builder = SnapshotBuilder::new();
    for row in rows {
        builder.push(row)?;
    }
    builder.finish()
}

/// Extends a random history by `entries` entries.
fn extend_history(rng: &mut Rng, state: &mut State, age_ms: &mut u64, entries: u64) {
    for _ in 0..entries {
        let index = state.applied().next();
        if rng.chance(2) {
            state.skip(index);
            continue;
        }
        let stamp = random_stamp(rng, age_ms);
        let due = state.due(state.clock().age_ms, 1).pop().filter(|_| rng.chance(20));
        let command = due.unwrap_or_else(|| random_command(rng, state));
        state.apply(index, &stamp, &command);
    }
}

fn history(rng: &mut Rng, entries: u64) -> (State, u64) {
    let (mut state, mut age_ms) = (State::new(), 0);
    state.skip(LogIndex(1));
    extend_history(rng, &mut state, &mut age_ms, entries);
    (state, age_ms)
}

#[test]
fn snapshot_round_trip_preserves_the_state() {
    assert_eq!(build(State::new().rows()), Ok(State::new()));
    for seed in 0..scaled(60) {
        let mut rng = Rng::new(seed);
        let (mut state, mut age_ms) = history(&mut rng, 20);
        for _ in 0..20 {
            extend_history(&mut rng, &mut state, &mut age_ms, 30);
            let again = build(state.rows());
            assert_eq!(again.as_ref(), Ok(&state), "seed {seed}");
            assert!(again.is_ok_and(|again| again.rows().eq(state.rows())));
        }
    }
}

#[test]
fn a_room_may_have_more_messages_than_the_log_has_entries() {
    let mut log = TestLog::new();
    let ann = log.open("ann", 1);
    log.join(ann, "lobby");
    let index = log.state.applied().next();
    log.state.begin(index);
    let most = limits::ENTRY_COMMANDS_MAX as u64;
    for seq in 2..2 + most {
        log.state.command(&Stamp::default(), &post(ann, seq, "ann"));
    }
    let room = log.state.room(RoomId::LOBBY).unwrap();
    assert!(room.seq == Seq(most) && room.position.0 > index.0);
    assert_eq!(build(log.state.rows()), Ok(log.state));
}

#[test]
fn restored_names_share_memory_like_the_originals() {
    let mut log = TestLog::new();
    let ann = log.open("Ann", 1);
    log.join(ann, "lobby");
    let again = build(log.state.rows()).unwrap();
    for state in [&log.state, &again] {
        let (session, room) = (state.session(ann).unwrap(), state.room(RoomId::LOBBY).unwrap());
        assert!(Arc::ptr_eq(&room.name.shown, &room.name.folded));
        let Some(Outcome::Room { name: stored, topic, .. }) = session.outcome(session.last) else {
            panic!("expected a room outcome");
        };
        assert!(Arc::ptr_eq(stored, &room.name.shown) && Arc::ptr_eq(topic, &room.topic));
        let held = state.sessions().names().named("ann").unwrap();
        assert!(Arc::ptr_eq(&held.folded, &session.name.folded));
        assert!(Arc::ptr_eq(&held.shown, &session.name.shown));
    }
}

#[test]
fn large_sessions_and_rooms_are_split_across_rows() {
    let mut log = TestLog::new();
    let ann = log.open("ann", 1);
    for _ in 0..=limits::SESSION_RESULTS_MAX {
        log.post_text(ann, LOBBY, "x");
    }
    for n in 0..600 {
        let id = log.open(&format!("user{n}"), 2);
        // `open` derives the secret from one byte, but each of these users needs a distinct one.
        if n == 0 {
            log.close(id);
        }
        let command = Command::Open(OpenCommand {
            name: name(&format!("user{n}")),
            key: key(2),
            secret: SecretHash(u128::from(n as u32 + 1000).to_le_bytes()),
            lamport: Lamport(0),
            ..OpenCommand::default()
        });
        let Reply::Opened { result: Ok(id), .. } = log.apply(&command).result else {
            panic!("name should be free");
        };
        log.join(id, "lobby");
    }
    let rows: Vec<SnapshotRow> = log.state.rows().collect();
    let outcomes = rows.iter().filter(|row| matches!(row, SnapshotRow::Outcomes(_))).count();
    let members = rows.iter().filter(|row| matches!(row, SnapshotRow::Members { .. })).count();
    assert!(outcomes >= limits::SESSION_RESULTS_MAX / limits::SNAPSHOT_OUTCOMES_MAX);
    assert_eq!(members, 3);
    assert_eq!(build(rows), Ok(log.state));
}

/// Applies one random mutation to the rows. The result may still be valid.
fn corrupt(rng: &mut Rng, rows: &mut Vec<SnapshotRow>) {
    let at = rng.below(rows.len() as u64) as usize;
    let other = rng.below(rows.len() as u64) as usize;
    match rng.below(5) {
        0 => drop(rows.remove(at)),
        1 => rows.insert(at, rows[other].clone()),
        2 => rows.swap(at, other),
        _ => corrupt_row(rng, &mut rows[at]),
    }
}

fn corrupt_number(rng: &mut Rng, number: &mut u64) {
    *number = match rng.below(4) {
        0 => rng.draw(),
        1 => rng.below(8),
        2 => number.wrapping_add(1),
        _ => number.wrapping_sub(1),
    };
}

fn corrupt_name(rng: &mut Rng, name: &mut Name) {
    match rng.below(3) {
        0 => name.folded = rng.pick(&["ann", "bob", "x", ""]).copied().unwrap_or("ann").into(),
        // Any display name is valid unless it is too long.
        1 => name.shown = "y".repeat(rng.between(65, 100) as usize).into(),
        _ => name.folded = "y".repeat(rng.below(100) as usize).into(),
    }
}

fn corrupt_names(rng: &mut Rng, names: &mut Vec<Name>) {
    match rng.below(3) {
        0 => names.clear(),
        1 => names.extend(names.clone()),
        // An earlier corruption has cleared the list.
        _ if names.is_empty() => {}
        _ => {
            let at = rng.below(names.len() as u64) as usize;
            corrupt_name(rng, &mut names[at]);
        }
    }
}

fn corrupt_row(rng: &mut Rng, row: &mut SnapshotRow) {
    match row {
        // These rows are opaque to this test. The decoder tests corrupt their bytes instead.
        SnapshotRow::Records(_) | SnapshotRow::Restores(_) => {}
        SnapshotRow::Bot(_, name) => *name = "ann".into(),
        SnapshotRow::Recorded(settings) => *settings = Default::default(),
        SnapshotRow::Level(level) => level.0 = rng.draw() as u16,
        SnapshotRow::Origins(origins) => origins[0].1 = Origin(rng.below(3)),
        SnapshotRow::Makers(room_origins) => room_origins[0].1 = Origin(rng.below(3)),
        SnapshotRow::Group(id, _, is_archived, members) => match rng.below(3) {
            0 => corrupt_number(rng, &mut id.0),
            1 => members.reverse(),
            _ => *is_archived = !*is_archived,
        },
        SnapshotRow::Recent(recent) => corrupt_number(rng, &mut recent[0].time_ms),
        SnapshotRow::Deleted(messages) => corrupt_number(rng, &mut messages[0].1.0),
        SnapshotRow::Gone(messages) => corrupt_number(rng, messages),
        SnapshotRow::Seen(markers) => corrupt_number(rng, &mut markers[0].2.0),
        SnapshotRow::Named(account_id, _) => corrupt_number(rng, &mut account_id.0),
        SnapshotRow::Reminder(_, _, seq, ..) => corrupt_number(rng, &mut seq.0),
        SnapshotRow::Numbered(room, _) => corrupt_number(rng, &mut room.0),
        SnapshotRow::Repeats(repeats) => repeats.clear(),
        SnapshotRow::Edited(edits) => corrupt_number(rng, &mut edits[0].1.0),
        SnapshotRow::Changes(changes) => corrupt_number(rng, &mut changes[0].0),
        SnapshotRow::Auth(auth) => *auth = AuthMode::Open,
        SnapshotRow::Account(account) => match rng.below(3) {
            0 => corrupt_number(rng, &mut account.id.0),
            1 => corrupt_name(rng, &mut account.name),
            _ => account.rank = AccountRole::Administrator,
        },
        SnapshotRow::Key(id, key) => match rng.below(2) {
            0 => id.0[0] = id.0[0].wrapping_add(1),
            _ => corrupt_number(rng, &mut key.account.0),
        },
        SnapshotRow::Invitation(_, invitation) => invitation.uses = rng.below(2) as u32,
        SnapshotRow::Ban(_, ban) => corrupt_number(rng, &mut ban.expires_ms),
        SnapshotRow::Head { applied, trimmed, clock, messages, .. } => match rng.below(4) {
            0 => corrupt_number(rng, &mut applied.0),
            1 => corrupt_number(rng, &mut trimmed.0),
            2 => corrupt_number(rng, &mut clock.age_ms),
            _ => corrupt_number(rng, messages),
        },
        SnapshotRow::Room { id, name, topic, position, seq } => match rng.below(5) {
            0 => corrupt_number(rng, &mut id.0),
            1 => corrupt_name(rng, name),
            2 => *topic = "t".repeat(rng.below(2000) as usize).into(),
            3 => corrupt_number(rng, &mut position.0),
            _ => corrupt_number(rng, &mut seq.0),
        },
        SnapshotRow::Session { id, name, key, secret, last, named, heard_ms, rooms } => match rng.below(8) {
            0 => corrupt_number(rng, &mut id.0),
            1 => corrupt_name(rng, name),
            2 => key.0[0] = key.0[0].wrapping_add(1),
            3 => secret.0 = [rng.below(12) as u8; 16],
            4 => corrupt_number(rng, &mut last.0),
            5 => *named = !*named,
            6 => corrupt_number(rng, heard_ms),
            _ => rooms.extend([RoomId(1), RoomId(rng.below(9))]),
        },
        SnapshotRow::Outcomes(outcomes) => match rng.below(2) {
            0 => outcomes.clear(),
            _ => outcomes.extend(outcomes.clone()),
        },
        SnapshotRow::Members { room, names } => match rng.below(2) {
            0 => corrupt_number(rng, &mut room.0),
            _ => corrupt_names(rng, names),
        },
        SnapshotRow::Names(names) => corrupt_names(rng, names),
        SnapshotRow::Keys(keys) => match rng.below(4) {
            0 => keys.clear(),
            1 => keys.extend(keys.clone()),
            2 => corrupt_number(rng, &mut keys[0].0),
            _ => corrupt_number(rng, &mut keys[0].3.position.0),
        },
    }
}

#[test]
fn corrupt_rows_are_rejected_or_produce_a_valid_state() {
    let (mut rejected_count, mut built) = (0, 0);
    for seed in 0..40 {
        let mut rng = Rng::new(seed);
        let (state, mut age_ms) = history(&mut rng, 400);
        let rows: Vec<SnapshotRow> = state.rows().collect();
        for _ in 0..40 {
            let mut corrupted = rows.clone();
            for _ in 0..=rng.below(2) {
                if !corrupted.is_empty() {
                    corrupt(&mut rng, &mut corrupted);
                }
            }
            let Ok(mut state) = build(corrupted) else {
                rejected_count += 1;
                continue;
            };
            built += 1;
            check_invariants(&state);
            assert_eq!(build(state.rows()).as_ref(), Ok(&state));
            // Skip states whose log index or clock is close to overflowing.
            if state.applied().0 < u64::MAX / 2 && state.clock().age_ms < u64::MAX / 2 {
                extend_history(&mut rng, &mut state, &mut age_ms, 30);
                check_invariants(&state);
            }
        }
    }
    assert!(rejected_count > 400 && built > 100, "{rejected_count} rejected, {built} built");
}

#[test]
fn builder_keeps_failing_after_an_error() {
    let mut builder = SnapshotBuilder::new();
    assert_eq!(SnapshotBuilder::new().finish(), Err(SnapshotError::Missing("head row")));
    assert!(builder.push(SnapshotRow::Names(vec![name("ann")])).is_err());
    for row in State::new().rows() {
        assert_eq!(builder.push(row), Err(SnapshotError::Order("row type")));
    }
    assert_eq!(builder.finish(), Err(SnapshotError::Order("row type")));
}

#[test]
fn inconsistent_rows_are_rejected() {
    let mut log = TestLog::new();
    let ann = log.open("ann", 1);
    log.join(ann, "lobby");
    log.post_text(ann, LOBBY, "x");
    let rows: Vec<SnapshotRow> = log.state.rows().collect();
    let corrupted = |corrupt: &dyn Fn(&mut SnapshotRow)| {
        let mut rows = rows.clone();
        rows.iter_mut().for_each(corrupt);
        build(rows)
    };
    let twice: Vec<SnapshotRow> = rows.iter().flat_map(|row| [row.clone(), row.clone()]).collect();
    assert!(matches!(build(twice), Err(SnapshotError::Order(_))));
    let without_session = corrupted(&|row| {
        if let SnapshotRow::Session { rooms, .. } = row {
            rooms.clear();
        }
    });
    assert_eq!(without_session, Err(SnapshotError::Contradiction("room member has no session")));
    let nameless = corrupted(&|row| {
        if let SnapshotRow::Session { named, .. } = row {
            *named = false;
        }
    });
    assert_eq!(nameless, Err(SnapshotError::Contradiction("session without a name is in a room")));
    let ahead = corrupted(&|row| {
        if let SnapshotRow::Session { last, .. } = row {
            last.0 = u64::MAX;
        }
    });
    assert_eq!(ahead, Err(SnapshotError::Contradiction("session is ahead of the log")));
    let without_members = build(rows.iter().filter(|row| !matches!(row, SnapshotRow::Members { .. })).cloned());
    assert_eq!(without_members, Err(SnapshotError::Missing("display name of a room member")));
    let more = corrupted(&|row| {
        if let SnapshotRow::Head { messages, .. } = row {
            *messages += 1;
        }
    });
    assert_eq!(more, Err(SnapshotError::Contradiction("total message count")));
}
