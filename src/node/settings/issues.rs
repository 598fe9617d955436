//! Finds the keys of this server's file that are not in force, and those that differ between the servers.

use super::super::Node;
use crate::config::{Config, ServerConfig, Setting};
use crate::model::{ConfigIssue, ConfigIssueKind};

const SERVER_KEY: &str = "[[server]]";

fn issue(kind: ConfigIssueKind, key: &str, predicate: &str) -> ConfigIssue {
    ConfigIssue { kind, key: key.to_string(), text: format!("{key} {predicate}") }
}

impl Node {
    pub(super) fn find_config_issues(&self) -> Vec<ConfigIssue> {
        let latest = self.settings.reloaded.as_deref().unwrap_or(&self.file);
        // A joining server has yet to receive the entries with which the log takes over.
        let follows_files = self.follows_files() && self.cluster.membership_at_join().is_none();
        let mut issues = if follows_files { self.differences() } else { self.conflicts_with_log() };
        if self.settings.is_file_invalid {
            let text = "was rejected by the last reload, and is not in force: the server's log says why";
            issues.push(issue(ConfigIssueKind::Problem, "the configuration file", text));
        }
        let needs_restart = if self.has_dynamic_membership() {
            issues.extend(self.conflicts_with_members(latest));
            latest.server(self.me) != self.file.server(self.me)
        } else {
            latest.servers != self.file.servers
        };
        let pending = self.file.changed_local_keys(latest).chain(needs_restart.then_some(SERVER_KEY));
        let text = "has changed in the file, but is not in force until a restart";
        issues.extend(pending.map(|key| issue(ConfigIssueKind::Problem, key, text)));
        issues
    }

    /// Compares the members' files. `auth` is left out, because servers of earlier releases report it separately.
    fn differences(&self) -> Vec<ConfigIssue> {
        let members = self.settings_of_members();
        let difference = |own: Setting| {
            let values = || members.iter().filter_map(|(id, settings)| Some((id, settings.file.get(own)?)));
            values().any(|(_, value)| value != own).then(|| {
                let listed: Vec<_> = values().map(|(id, value)| format!("{id}: {value}")).collect();
                let text = format!("differs between servers ({})", listed.join(", "));
                issue(ConfigIssueKind::Difference, own.key(), &text)
            })
        };
        self.file.settings().filter(|setting| !matches!(setting, Setting::Auth(_))).filter_map(difference).collect()
    }

    fn conflicts_with_log(&self) -> Vec<ConfigIssue> {
        let written = self.file.written_settings().collect();
        let conflict = |own: Setting| {
            let logged = self.state.recorded().get(own).filter(|logged| *logged != own)?;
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
        self.file.written_settings().filter_map(conflict).collect()
    }

    /// Compares the `[[server]]` entries with the members. A file does not have to list all of them.
    fn conflicts_with_members(&self, file: &Config) -> Vec<ConfigIssue> {
        let conflict = |entry: &ServerConfig| {
            let cause = match self.config.server(entry.id) {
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
}
