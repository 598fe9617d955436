//! Tests of the settings that are recorded in the log.

use super::accounts::new_key;
use super::snapshot::build;
use super::*;
use crate::config::Setting;
use crate::model::{AccountRole, AuthMode};
use crate::types::{FeatureLevel, Span};

const CLOSED: Setting = Setting::Auth(AuthMode::Closed);
const EXPIRY: Setting = Setting::SessionExpiry(Span::from_ms(90_000));

#[test]
fn only_an_administrator_changes_a_setting_and_each_change_is_audited_once() {
    let mut log = TestLog::new();
    for (user, holder, rank) in [("ann", 1, AccountRole::Administrator), ("bob", 2, AccountRole::Member)] {
        let key = Some(new_key(holder));
        let register = Change::Register { name: name(user), password: None, rank, key, invitation: None };
        assert_eq!(log.change(Actor::Operator, user, register).0, Ok(()));
    }
    for by in [Actor::Anonymous, Actor::Key(key(2)), Actor::Key(key(3))] {
        assert!(matches!(log.change(by, "", Change::Configure(CLOSED)), (Err(_), 0)), "{by:?}");
    }
    assert!(log.state.env().recorded.is_empty());
    assert_eq!(log.change(Actor::Key(key(1)), "ann", Change::Configure(CLOSED)), (Ok(()), 1));
    assert_eq!(log.change(Actor::Operator, "", Change::Configure(CLOSED)), (Ok(()), 0), "nothing has changed");
    assert_eq!(log.state.auth(), AuthMode::Closed);
    assert_eq!(build(log.state.rows()), Ok(log.state));
}

#[test]
fn values_from_a_leaders_file_never_replace_recorded_ones() {
    let mut log = TestLog::new();
    for setting in [CLOSED, EXPIRY] {
        assert_eq!(log.change(Actor::Operator, "", Change::Configure(setting)).0, Ok(()));
    }
    let rate = Setting::MessagesPerSecond(7);
    log.set_auth_mode(AuthMode::Open);
    assert_eq!(log.state.auth(), AuthMode::Closed);
    log.apply(&Command::Leader(LeaderCommand::Settings(Settings::default())));
    assert_eq!(log.state.settings().session_expiry_ms, 90_000);
    log.apply(&Command::Leader(LeaderCommand::RecordSettings(vec![Setting::Auth(AuthMode::Open), rate].into())));
    assert_eq!(log.state.env().recorded.iter().collect::<Vec<_>>(), [CLOSED, EXPIRY, rate]);
}

#[test]
fn only_setting_the_retention_at_level_8_confirms_it() {
    use crate::chat::cluster::retention::RetentionCommand;
    let retention = Setting::Retention(crate::config::Retention::Age(Span::from_ms(60_000)));
    for is_recorded in [false, true] {
        let mut log = TestLog::new();
        log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel(7) }));
        // The audit entry is a message.
        let first = if is_recorded { retention } else { EXPIRY };
        assert_eq!(log.change(Actor::Operator, "", Change::Configure(first)), (Ok(()), 1));
        log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel(8) }));
        log.apply(&Command::Leader(LeaderCommand::RecordSettings(vec![retention].into())));
        assert_eq!(log.change(Actor::Operator, "", Change::Configure(CLOSED)).0, Ok(()));
        assert!(build(log.state.rows()).unwrap().cluster().retention().is_unconfirmed);

        assert_eq!(log.change(Actor::Operator, "", Change::Configure(retention)), (Ok(()), 1));
        assert!(!log.state.cluster().retention().is_unconfirmed);
        for _ in 0..=limits::BOUNDARIES_MAX {
            log.apply(&Command::Leader(LeaderCommand::Retention(RetentionCommand::Checkpoint)));
        }
        assert_eq!(build(log.state.rows()), Ok(log.state));
    }
}
