//! Cluster status: queries all servers in parallel, evaluates their health and formats the result. Also membership
//! commands, which use the same queries, and the local demo cluster.

mod config_issues;
pub mod demo;
mod discovery;
pub(crate) mod endpoint_test;
mod exchange;
mod failures;
mod files;
pub mod health;
pub(crate) mod http_ports;
mod levels;
pub mod members;
mod outsiders;
mod problems;
pub mod query;
pub mod ready;
pub mod report;
mod rows;
pub(crate) mod sso_test;
mod voters;
pub(crate) mod watch;
