//! Finds the keys of this server's file that are not in force, and those that differ between the servers.

use super::{SettingsMonitor, settings_of_members};
use crate::config::{Config, ServerConfig, Setting};
use crate::model::{ConfigIssue, ConfigIssueKind};
use crate::node::View;

const SERVER_KEY: &str = "[[server]]";

fn issue(kind: ConfigIssueKind, key: &str, predicate: &str) -> ConfigIssue {
    ConfigIssue { kind, key: key.to_string(), text: format!("{key} {predicate}") }
}

impl SettingsMonitor {
    pub(super) fn find_config_issues(&self, view: &View) -> Vec<ConfigIssue> {
        let latest = self.reloaded.as_deref().unwrap_or(&view.file);
        // A joining server has yet to receive the entries with which the log takes over.
        let follows_files = view.follows_files() && view.cluster.membership_at_join().is_none();
        let mut issues = if follows_files { differences(view) } else { conflicts_with_log(view) };
        issues.extend(super::sign_on::differences(view));
        if self.is_file_invalid {
            let text = "was rejected by the last reload, and is not in force: the server's log says why";
            issues.push(issue(ConfigIssueKind::Problem, "the configuration file", text));
        }
        let needs_restart = if view.has_dynamic_membership() {
            issues.extend(conflicts_with_members(view, latest));
            latest.server(view.me) != view.file.server(view.me)
        } else {
            latest.servers != view.file.servers
        };
        let pending = view.file.changed_local_keys(latest).chain(needs_restart.then_some(SERVER_KEY));
        let text = "has changed in the file, but is not in force until a restart";
        issues.extend(pending.map(|key| issue(ConfigIssueKind::Problem, key, text)));
        issues
    }
}

/// Compares the members' files. `auth` is left out, because servers of earlier releases report it separately.
fn differences(view: &View) -> Vec<ConfigIssue> {
    let members = settings_of_members(view);
    let difference = |own: Setting| {
        let values = || members.iter().filter_map(|(id, settings)| Some((id, settings.file.get(own)?)));
        values().any(|(_, value)| value != own).then(|| {
            let listed: Vec<_> = values().map(|(id, value)| format!("{id}: {value}")).collect();
            let text = format!("differs between servers ({})", listed.join(", "));
            issue(ConfigIssueKind::Difference, own.key(), &text)
        })
    };
    view.file.settings().filter(|setting| !matches!(setting, Setting::Auth(_))).filter_map(difference).collect()
}

fn conflicts_with_log(view: &View) -> Vec<ConfigIssue> {
    let written = view.file.written_settings().collect();
    let conflict = |own: Setting| {
        let logged = view.state.env().recorded.get(own).filter(|logged| *logged != own)?;
        let (kind, text) = match own {
            _ if logged.in_force(&written) == logged => {
                (ConfigIssueKind::Note, format!("= {own} in the file is not in force: the log has {logged}"))
            }
            Setting::Auth(_) => (
                ConfigIssueKind::Problem,
                format!("= {own} in the file keeps the server stricter than the log, which has {logged}"),
            ),
            _ => (ConfigIssueKind::Note, format!("= {own} in the file overrides the log, which has {logged}")),
        };
        Some(issue(kind, own.key(), &text))
    };
    view.file.written_settings().filter_map(conflict).collect()
}

/// Compares the `[[server]]` entries with the members. A file does not have to list all of them.
fn conflicts_with_members(view: &View, file: &Config) -> Vec<ConfigIssue> {
    let conflict = |entry: &ServerConfig| {
        let cause = match view.config.server(entry.id) {
            // The status already says that it has to rejoin.
            None if view.awaited().any(|id| id == entry.id) => return None,
            None => "it is not a member",
            Some(member) if *member == ServerConfig { listen: member.listen.clone(), ..entry.clone() } => {
                return None;
            }
            Some(_) => "the log has another address or ring position",
        };
        let key = format!("{SERVER_KEY} {}", entry.id);
        Some(issue(ConfigIssueKind::Note, &key, &format!("in the file is not in force: {cause}")))
    };
    file.servers.iter().filter_map(conflict).collect()
}
