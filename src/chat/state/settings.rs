//! Applies changes to the cluster-wide settings that are recorded in the log.

use super::State;
use crate::config::{Setting, SettingSet};

impl State {
    /// Returns the recorded settings. There are none while the servers follow their files.
    pub(crate) fn recorded(&self) -> &SettingSet {
        &self.recorded
    }

    /// Records a setting that an administrator has chosen. Choosing a retention also confirms it. Returns false if nothing
    /// has changed.
    pub(super) fn configure(&mut self, setting: Setting) -> bool {
        let confirms = matches!(setting, Setting::Retention(_)) && std::mem::take(&mut self.retention.is_unconfirmed);
        self.record_setting(setting) || confirms
    }

    fn record_setting(&mut self, setting: Setting) -> bool {
        let is_new = self.recorded.insert(setting);
        self.enforce_recorded();
        is_new
    }

    /// Records the leader's values for the settings that have none yet.
    pub(super) fn record_missing(&mut self, settings: &SettingSet) {
        for setting in settings.iter() {
            if self.recorded.get(setting).is_none() {
                self.record_setting(setting);
            }
        }
    }

    /// Makes the recorded settings override those from a leader's file, which the leader may have proposed before it
    /// applied a change.
    pub(super) fn enforce_recorded(&mut self) {
        for setting in self.recorded.iter() {
            match setting {
                Setting::Auth(auth) => self.auth = auth,
                Setting::SessionExpiry(span) => self.settings.session_expiry_ms = span.as_ms(),
                Setting::Ordering(ordering) => self.homes.set_ordering(ordering),
                _ => setting.write_to_file_limits(&mut self.files.limits),
            }
        }
    }
}
