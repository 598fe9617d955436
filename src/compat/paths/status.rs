//! Backward-compatible re-exports for the paths that earlier releases had under `syncnet::status`.

pub mod ask {
    pub use crate::cli::status::query::{
        QueryError as AskError, StatusClient as Asker, StatusResponse as Report, Survey, cluster_events as happenings,
        query_status as ask, query_usage as ask_usage, survey, transfer_leadership as hand_over,
    };
}

pub mod demo {
    pub use crate::cli::status::demo::{daemon_path as daemon, run};
}

pub mod health {
    pub use crate::cli::status::health::{Health, LAG_MAX as BEHIND_MAX, ServerRow as Row, Verdict, evaluate as judge};
}

pub mod report {
    pub use crate::cli::status::report::{ClusterReport as Report, format_events as story};
}
