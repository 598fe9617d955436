//! Backward-compatible re-exports for the paths that earlier releases had under `syncnet::programs`.

pub use crate::cli::commands::{
    ConnectionStatus as Condition, EXIT_AUTH as NAME, EXIT_NO_QUORUM as NO_QUORUM, EXIT_OK as OK,
    EXIT_REJECTED as REFUSED, EXIT_UNKNOWN as UNKNOWN, EXIT_UNREACHABLE as UNREACHED, EXIT_USAGE as MISUSED,
    Output as Out, OutputError as Stop, interrupts, leader_excluded_warning as elsewhere, print_error as complain,
    rejection_code as refusal_code, stdout_is_closed as reader_is_gone, timeout, timeout_code as fate_code,
};

pub mod accounts {
    pub use crate::cli::commands::accounts::{
        account_request as own, admin_request as admin, check_token, format_response as show, list_accounts as all,
        send_request as ask,
    };
}

pub mod asking {
    pub use crate::cli::commands::connection::{Failure as Failed, Requester as Asker};
}

pub mod chat {
    pub mod commands {
        pub use crate::cli::commands::chat::input::{ChatInput as Typed, HELP, parse};
    }

    pub mod model {
        pub use crate::cli::commands::chat::model::{ChatModel as Model, Effect as Do};
    }

    pub mod terminal {
        pub use crate::cli::commands::chat::terminal::{is_interactive as is_there, run};
    }
}

pub mod json {
    pub use crate::cli::commands::json::{gap, rejected as refused, room_event as item, sent};
}

pub mod lines {
    pub use crate::cli::commands::send::lines::{InputLine as Line, LineSplitter as Splitter, stdin};
}

pub mod past {
    pub use crate::cli::commands::timeline::backlog::{Backlog as Past, edit, replaces};
}

pub mod render {
    pub use crate::cli::commands::render::{
        Style, columns, excerpt as beginning, markdown, padded, sanitize as clean, sanitize_lines as clean_lines,
        time_of_day,
    };
}

pub mod search {
    pub use crate::cli::commands::search::{SearchOutput as Form, lines, parse_query as read, run, split};
}

pub mod send {
    pub use crate::cli::commands::send::{SendOptions as Send, run};
    pub use crate::client::key::idempotency_key as dedup_key;
}

pub mod shown {
    pub use crate::cli::commands::timeline::{Message as ShownMessage, Timeline as ShownMessages};
}

pub mod tail {
    pub use crate::cli::commands::tail::{StartPosition as Begin, TailOptions as Tail, run};
}

pub mod time {
    pub use crate::cli::commands::time::{
        LocalClock as Clock, format_duration as span, format_utc as for_people, now_ms, rfc3339,
    };
}
