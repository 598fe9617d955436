//! This server's place in the cluster: members, cluster-wide settings, clocks and takeovers. Elections and replication are
//! in `consensus`. It may call `reads` and `files`. Start at `members`.

mod clocks;
mod joining;
mod links;
mod members;
mod settings;
mod succession;

pub(super) use clocks::{Clocks, check_time_reset, start_probe};
pub(crate) use joining::JoinEvent;
pub(super) use joining::{JoinMonitor, renounce_unused_cluster};
pub(super) use links::{LinkMonitor, deferral_note};
pub(super) use members::{
    MemberRequests, check_member_change, list_members, request_member_change, write_member_metrics,
};
pub(super) use settings::{SettingsMonitor, check_setting, compare_sign_on_rules, decides_roles, describe_settings};
pub(crate) use succession::{OtherMember, Situation};
pub(super) use succession::{
    Succession, on_record as on_takeover_record, send_record as send_takeover_record, standing,
};
