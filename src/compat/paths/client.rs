//! Backward-compatible re-exports for the paths that earlier releases had under `syncnet::client`.

pub mod ask {
    pub use crate::cli::status::query::{QueryError as AskError, StatusResponse as Answer, Survey};

    pub use crate::compat::first_release::ask;

    pub use crate::compat::first_release::ask_usage;

    pub use crate::compat::first_release::survey;
}

pub mod bench {
    pub use crate::cli::benchmark::BenchError as Trouble;

    pub use crate::compat::first_release::run_bench as run;
}

pub mod calls {
    pub use crate::client::core::calls::{
        Call, DeliveryStatus as Fate, Event, Input, Options, Output, Query as Question, Ticket,
    };
    pub use crate::model::Operation as Action;
}

pub mod chat {
    pub mod commands {
        pub use crate::cli::commands::chat::input::{ChatInput as Typed, HELP, parse};
    }

    pub mod model {
        pub use crate::cli::commands::chat::model::{ChatModel as Model, Effect as Do};
    }

    pub mod terminal {
        pub use crate::cli::commands::chat::terminal::is_interactive as is_there;

        pub use crate::compat::first_release::run_chat as run;
    }
}

pub mod core {
    pub use crate::client::core::ClientCore as Core;
}

pub mod health {
    pub use crate::cli::status::health::{Health, LAG_MAX as BEHIND_MAX, ServerRow as Row, Verdict, evaluate as judge};
}

pub mod json {
    pub use crate::cli::commands::json::{gap, rejected as refused, room_event as item, sent};
}

pub mod lines {
    pub use crate::cli::commands::send::lines::{InputLine as Line, LineSplitter as Splitter, stdin};
}

pub mod link {
    pub use crate::client::link::ClientStopped as Ended;
}

pub mod outbox {
    pub use crate::client::core::outbox::{Finished, Outbox};
}

pub mod programs {
    pub use crate::cli::commands::{
        ConnectionStatus as Condition, EXIT_AUTH as NAME, EXIT_NO_QUORUM as NO_QUORUM, EXIT_OK as OK,
        EXIT_REJECTED as REFUSED, EXIT_UNKNOWN as UNKNOWN, EXIT_UNREACHABLE as UNREACHED, EXIT_USAGE as MISUSED,
        Output as Out, OutputError as Stop, interrupts, leader_excluded_warning as elsewhere, print_error as complain,
        rejection_code as refusal_code, stdout_is_closed as reader_is_gone, timeout, timeout_code as fate_code,
    };
}

pub mod pulse {
    pub use crate::client::core::keepalive::{Expectation as Expect, Keepalive as Pulse, Liveness as Verdict};
}

pub mod questions {
    pub use crate::client::core::queries::{ClientQueries as Questions, QueryResult as Answer};
}

pub mod render {
    pub use crate::cli::commands::render::{Style, sanitize as clean, sanitize_lines as clean_lines, time_of_day};
    pub use crate::compat::first_release::date;
}

pub mod report {
    pub use crate::cli::status::report::ClusterReport as Report;
}

pub mod send {
    pub use crate::cli::commands::send::SendOptions as Send;
    pub use crate::client::key::idempotency_key as dedup_key;

    pub use crate::compat::first_release::run_send as run;
}

pub mod servers {
    pub use crate::client::core::servers::ServerList as Servers;
}

pub mod session {
    pub use crate::client::core::session::ClientSession as Session;
}

pub mod subscription {
    pub use crate::client::core::subscriptions::{SubscribeResult as Verdict, Subscriptions, last};
}

pub mod tail {
    pub use crate::cli::commands::tail::{StartPosition as Begin, TailOptions as Tail};

    pub use crate::compat::first_release::run_tail as run;
}

pub mod time {
    pub use crate::cli::commands::time::{format_duration as span, format_utc as for_people, rfc3339};
}
