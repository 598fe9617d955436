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
