//! What servers report about the cluster, and what operators change. It may use `messages` and `notifications`. Start at `health`.

pub(super) mod backup;
pub(super) mod continuity;
pub(super) mod file_health;
pub(super) mod health;
pub(super) mod history;
pub(super) mod homes;
pub(super) mod member_list;
pub(super) mod membership;
pub(crate) mod operator_report;
pub(super) mod problem;
pub(super) mod quorum;
pub(super) mod settings;
pub(super) mod succession;
