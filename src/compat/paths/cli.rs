//! Backward-compatible re-exports for the paths that earlier releases had under `syncnet::cli`.

pub use crate::cli::args::{GLOBAL_OPTIONS as GENERAL, Opt, PROGRAMS, Parsed as Line, Table, UsageError as Misuse};
pub use crate::client::settings::host_port;

pub mod accounts {
    pub use crate::cli::args::accounts::{
        AUDIT, AccountCommand as Own, AdminCommand as Admin, BAN, BAN_ADD, INVITE, INVITE_NEW, KEYS, LOGIN, LOGOUT,
        PASSWORD, PasswordSource as Password, TOKEN, TOKEN_LIST, TOKEN_NEW, TOKEN_REVOKE, USER, USER_ADD,
        USER_PASSWORD,
    };
}

pub mod bench {
    pub use crate::cli::args::bench::{
        BENCH, Bench, FAILOVER, FANOUT, Failover, Fanout, IDLE, Idle, PUBLISH, Publish, Workload as Kind,
    };
}

pub mod syncnet {
    pub use crate::cli::args::syncnet::{
        Args, CHAT, Command, LAST_DEFAULT, SEARCH, SEARCH_COUNT_DEFAULT as FOUND_DEFAULT, SEND, TAIL,
        TailStart as Begin, parse,
    };
    pub use crate::client::settings::ExplicitSettings as Common;
}

pub mod syncnetctl {
    pub use crate::cli::args::syncnetctl::{
        Args, CERT, CHECK, Command, DEMO, DUMP, LEAD, LOG, MAIN, STATUS, StatusFormat as Form, VERIFY, WATCH, parse,
    };
}

pub mod syncnetd {
    pub use crate::cli::args::syncnetd::{Args, TABLE, parse};
}

pub mod args {
    pub mod syncnet {
        pub use crate::compat::functions::parse_syncnet as parse;
    }

    pub mod syncnetctl {
        pub use crate::compat::functions::parse_syncnetctl as parse;
    }

    pub mod syncnetd {
        pub use crate::compat::functions::{parse_syncnetd as parse, parse_with_join};
    }
}

pub mod commands {
    pub mod accounts {
        pub use crate::compat::functions::{account_request, admin_request};
    }

    pub mod backlog {
        pub use crate::cli::commands::timeline::backlog::{Backlog, edit, replaces};
    }

    pub mod lines {
        pub use crate::cli::commands::send::lines::{InputLine, LineSplitter, stdin};
    }

    pub mod remembering {
        pub use crate::cli::commands::connection::keep_up_to_date;
    }

    pub mod requester {
        pub use crate::cli::commands::connection::{Failure, Requester};
    }

    pub mod rooms {
        pub use crate::cli::commands::admin::run_rooms as run;
    }

    pub mod settings {
        pub use crate::cli::commands::admin::{Report, run_config as run};
    }

    pub mod json {
        pub use crate::compat::functions::{room_event, sent};
    }

    pub mod send {
        pub use crate::compat::functions::{send as run, send_reply as run_reply};
    }

    pub mod send_file {
        pub use crate::compat::functions::send_file as run;
    }

    pub mod tail {
        pub use crate::compat::functions::{tail as run, tail_with_downloads as run_with_downloads};
    }
}

pub mod status {
    pub mod query {
        pub use crate::compat::functions::query_usage;
    }
}
