//! Recreates the module tree of earlier releases with re-exports. Only paths that were moved or renamed are listed.

pub mod agent;
pub mod chat;
pub mod cli;
pub mod client;
pub mod cluster;
pub mod config;
pub mod doors;
pub mod keep;
pub mod limits;
pub mod log;
pub mod node;
pub mod programs;
pub mod server;
pub mod status;
pub mod tls;
pub mod types;
pub mod wire;

pub mod bench {
    pub use crate::cli::benchmark::{BenchError as Trouble, run};
}

pub mod few {
    pub use crate::util::small_list::{SmallList as Few, SmallQueue as Queue};
}

pub mod figures {
    pub use crate::metrics::{DurationHistogram as Times, MetricsPage as Page, seconds};
}

pub mod machine {
    pub use crate::util::machine::{
        hostname as name, lower_thread_priority as stand_back, pin, processors, raise_descriptors, usage,
    };
}

pub mod mailbox {
    pub use crate::util::mailbox::{Receiver, Sender, bounded};
    pub use crate::util::mailbox::{RecvTimeoutError, TryRecvError, TrySendError};
}

pub mod ordered_table {
    pub use crate::util::ordered_table::OrderedTable;
}

pub mod plain {
    pub use crate::util::plain_text::{
        InvalidText as Unfit, PlainText as Plain, SEQUENCES_REMOVED, is_blank, without_sequences,
    };
}

pub mod protocol {
    pub mod websocket {
        pub mod responses {
            pub use crate::compat::functions::encode_websocket_event as encode_event;
        }
    }

    pub mod wire {
        pub mod search {
            pub use crate::compat::functions::terms;
        }
    }
}

pub mod rng {
    pub use crate::util::rng::{Rng, mix};
}

pub mod small_list {
    pub use crate::util::small_list::{SmallList, SmallQueue};
}

pub mod storage {
    pub mod log {
        pub mod threads {
            pub use crate::compat::functions::spawn_log as spawn;
        }
    }

    pub mod maintenance {
        pub mod thread {
            pub use crate::compat::functions::spawn_maintenance as spawn;
        }
    }
}

pub mod table {
    pub use crate::util::ordered_table::OrderedTable as Table;
}

pub mod talk {
    pub use crate::model::{
        AccountChange, AccountInfo, AccountRequest as AccountAsk, AccountResponse as AccountTold, AccountRole as Rank,
        Ack, ActivityChange as Shift, AdminRequest as AdminAsk, Amendment, AuthMode as Auth, BanInfo,
        ClusterEvent as Happening, ClusterHistory as Past, ErrorCode as Code, EventKind as What, Hit, Hits,
        IdempotencyKey as DedupKey, InvitationInfo, KeyInfo, KeySecret, KeySpec as KeyOffer, Name, Notice,
        Operation as Act, OperationHeader as Head, Outcome, Privacy, Request as Ask, Response as Answer, Role,
        RoomChange, RoomEvent as Item, RoomInfo, RoomRole as Standing, Sample, Scope, Search, SecretString as Hidden,
        SequencedOperation as Numbered, ServerActivity as Doing, ServerAddress, StartAt as Begin, StatusRow,
        StopAt as Until, TokenScope as Reach,
    };
}

pub mod tick {
    pub use crate::types::{Now, Span, Tick};
}
