//! The effective configuration: the configuration file, except where the log overrides it.

use std::sync::Arc;

use super::{Effect, Node};
use crate::config::Config;

impl Node {
    /// Recomputes the effective configuration, and announces it if it has changed.
    pub(super) fn refresh_config(&mut self) {
        let mut config = Config { servers: self.cluster.servers(), ..self.file.with_recorded(self.state.recorded()) };
        config.set_default_plain(config.chat.auth.max(self.auth_before_catch_up()));
        self.settings.invalidate();
        if config != *self.config {
            let old = std::mem::replace(&mut self.config, Arc::new(config));
            self.effects.push_back(Effect::Config(Arc::clone(&self.config)));
            self.on_config_changed(&old);
        }
    }
}
