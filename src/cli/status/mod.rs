//! Cluster status: queries all servers in parallel, evaluates their health and formats the result. Also the local demo
//! cluster.

pub mod demo;
mod discovery;
mod failures;
pub mod health;
pub mod query;
pub mod ready;
pub mod report;
mod watchdog;
