//! Compares a server's data directory with a running cluster that it is not a member of.

use std::collections::BTreeMap;

use super::own_server::{OwnServer, Survey};
use crate::client::standings::OtherServer;
use crate::config::Config;
use crate::model::Standing;
use crate::storage::log::data_directory::copies::stored_files;
use crate::storage::maintenance::offline::divergence::Divergence;
use crate::types::FileId;

pub(super) struct Comparison {
    /// What only the directory's log has. `None` if that is unknown.
    pub divergence: Option<Divergence>,
    /// The cluster's files with their sizes, as far as it has listed them.
    pub files: BTreeMap<FileId, u64>,
    /// The directory's other files.
    pub unlisted_files: Vec<FileId>,
}

impl Comparison {
    /// `members` are servers of the cluster, with their addresses.
    pub fn of(own: &OwnServer, config: &Config, survey: &Survey, members: &[(&str, &Standing)]) -> Comparison {
        let servers = || members.iter().filter_map(|(address, _)| OtherServer::connect(config, address));
        let compared = servers().find_map(|mut server| {
            Divergence::from_other_log(&own.data, server.log_range()?, |index| server.entry(index))
        });
        // If retention has removed the part in which the logs differ, a direct successor still knows where that was.
        let recorded = || {
            let former = survey.membership.as_ref()?.cluster;
            let takeover = members.iter().find_map(|(_, standing)| standing.takeover_from(former))?;
            Divergence::after(&takeover.fork, &own.data).ok()
        };
        let files = servers().find_map(|mut server| server.files());
        let mut unlisted_files = stored_files(&own.data);
        unlisted_files.retain(|file| files.as_ref().is_none_or(|it| !it.contains_key(file)));
        Comparison { divergence: compared.or_else(recorded), files: files.unwrap_or_default(), unlisted_files }
    }

    pub fn has_nothing_more(&self) -> bool {
        let is_empty = |divergence: Divergence| divergence.latest_age_ms.is_none() && !divergence.is_incomplete;
        self.divergence.is_some_and(is_empty) && self.unlisted_files.is_empty()
    }
}
