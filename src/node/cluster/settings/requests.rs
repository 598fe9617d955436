//! Describes the cluster-wide settings to an administrator, and checks a new value before it enters the log.

use super::settings_of_members;
use crate::config::{Config, Retention, Setting};
use crate::model::{AuthMode, ErrorCode, SettingInfo, list_accounts};
use crate::node::proposer::trim_due;
use crate::node::{AgePolicy, View};
use crate::types::{FeatureLevel, Span};

/// An error code and its message.
type Rejection = (ErrorCode, String);

/// Describes the setting that `key` means, or all of them if it is empty.
pub(in crate::node) fn describe_settings(view: &View, key: &str) -> Result<Vec<SettingInfo>, Rejection> {
    let (config, members) = (logged_config(view), settings_of_members(view));
    let describe = |setting: Setting| {
        let recorded = view.state.env().recorded.get(setting);
        let (setting, is_recorded) = (recorded.unwrap_or(setting), recorded.is_some());
        let exceptions = members.iter().filter_map(|(id, member)| {
            let value = if is_recorded { setting.in_force(&member.written) } else { member.file.get(setting)? };
            (value != setting).then(|| (*id, value.to_string()))
        });
        SettingInfo {
            key: setting.key().to_string(),
            value: setting.to_string(),
            is_recorded,
            exceptions: exceptions.collect(),
            warnings: consequences(view, setting, &config),
        }
    };
    if key.is_empty() {
        return Ok(config.all_settings().map(describe).collect());
    }
    Ok(vec![describe(config.find_setting(key).map_err(|text| (ErrorCode::BadText, text))?)])
}

/// Parses a new value. Rejects one that would shut out remote clients or, unless forced, delete history or files at once, or
/// end the use of an account's password.
pub(in crate::node) fn check_setting(view: &View, key: &str, value: &str, force: bool) -> Result<Setting, Rejection> {
    let setting = logged_config(view).parse_setting(key, value).map_err(|text| (ErrorCode::BadText, text))?;
    if view.state.level() < setting.level() {
        return Err((ErrorCode::NotYet, view.upgrade_needed_message(setting.level())));
    }
    let mut recorded = view.state.env().recorded.clone();
    recorded.insert(setting);
    let new = view.file.with_recorded(&recorded);
    let rejection =
        |cause: &str| (ErrorCode::NotPermitted, format!("cannot set {} to {setting}: {cause}", setting.key()));
    let is_exposed = new.tls.warning(&view.config.servers).is_some();
    if is_exposed && new.tls.rejects_remote_clients() && !view.config.tls.rejects_remote_clients() {
        return Err(rejection(
            "without a certificate, the servers would reject all remote clients; in [tls] on every server, \
                 configure one or set plain explicitly",
        ));
    }
    if setting == Setting::Passwords(false) && view.state.env().has_passwords() {
        obstacle_to_ending_passwords(view, force).map_or(Ok(()), |cause| Err(rejection(&cause)))?;
    }
    match deleted_at_once(view, setting).filter(|_| !force) {
        Some(data) => {
            Err(rejection(&format!("older {data} would be deleted at once, on all servers; to do that, add --force")))
        }
        None => Ok(setting),
    }
}

fn obstacle_to_ending_passwords(view: &View, force: bool) -> Option<String> {
    let accounts = view.state.accounts();
    if view.config.oidc().is_none() {
        return Some("this server has no [oidc] section; set up single sign-on first".to_string());
    }
    if !accounts.has_emergency_administrator() {
        return Some(ErrorCode::NoEmergencyAdministrator.to_string());
    }
    let affected =
        accounts.after("").filter(|it| it.password.is_some() && !it.is_suspended && !accounts.is_emergency(it.id));
    let names = Vec::from_iter(affected.map(|it| &*it.name.shown));
    (!force && !names.is_empty()).then(|| {
        format!(
            "these accounts could no longer log in with their password: {}. Their logins and tokens would keep working, and \
             they could still link their accounts; to do that, add --force",
            list_accounts(names.iter())
        )
    })
}

/// Names the data that a new retention would delete at once, and that the one in force would keep.
fn deleted_at_once(view: &View, setting: Setting) -> Option<&'static str> {
    let View { config, state, .. } = view;
    let now_ms = view.survey.estimated_age(view.now, state);
    let expires = |oldest_ms: Option<u64>, new: Span, old: Option<Span>| {
        old.is_none_or(|old| new < old) && oldest_ms.is_some_and(|ms| ms.saturating_add(new.as_ms()) <= now_ms)
    };
    match setting {
        Setting::Retention(Retention::Age(new)) => {
            let old = AgePolicy::enforced(config, state).map(|policy| policy.age);
            expires(view.survey.history_start(state), new, old).then_some("history")
        }
        Setting::Retention(new) => {
            let trim = |retention| trim_due(retention, &view.holdings, state.clock().age_ms, state);
            (trim(new) > trim(config.log.retention)).then_some("history")
        }
        Setting::FileRetention(Some(new)) => {
            let oldest_ms = state.files().posts().next().map(|(_, post)| post.age_ms);
            expires(oldest_ms, new, state.files().limits().retention).then_some("files")
        }
        _ => None,
    }
}

/// Returns the configuration with all recorded values, even those that this server's file overrides.
fn logged_config(view: &View) -> Config {
    let mut config = Config::clone(&view.file);
    view.state.env().recorded.iter().for_each(|setting| setting.write_to(&mut config));
    config
}

fn consequences(view: &View, setting: Setting, config: &Config) -> Vec<String> {
    match setting {
        Setting::Auth(auth)
            if auth != AuthMode::Open && view.state.accounts().after("").all(|it| it.is_integration()) =>
        {
            vec!["there are no accounts, so no user can post; run `syncnetctl user add --admin NAME`".to_string()]
        }
        Setting::Retention(Retention::Age(_)) => {
            let mut text = format!("history that is older than {setting} will be deleted on all servers");
            if view.state.level() < FeatureLevel::TIMED_RETENTION {
                text += ", but possibly much later; set it again when all servers are upgraded";
            }
            vec![text]
        }
        Setting::Retention(Retention::Size(_)) => {
            vec![format!("history beyond the newest {setting} will be deleted on all servers")]
        }
        Setting::FileRetention(Some(_)) => {
            vec![format!("files that are older than {setting} will be deleted on all servers")]
        }
        Setting::HeartbeatInterval(_) | Setting::FailureTimeout(_) | Setting::ElectionTimeout(_) => {
            config.timing.warnings()
        }
        _ => Vec::new(),
    }
}
