//! The effective configuration: the configuration file, except where the log overrides it.

use std::sync::Arc;

use super::{Effect, Node};
use crate::config::Config;

impl Node {
    /// Recomputes the effective configuration, and announces it if it has changed.
    pub(super) fn refresh_config(&mut self) {
        let config = Config { servers: self.cluster.servers(), ..Config::clone(&self.file) };
        if config != *self.config {
            self.config = Arc::new(config);
            self.effects.push_back(Effect::Config(Arc::clone(&self.config)));
        }
    }
}
