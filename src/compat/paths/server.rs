//! Backward-compatible re-exports for the paths that earlier releases had under `syncnet::server`.

pub use crate::server::{
    ConnIdAllocator as Ids, ListenerKind as Door, LoopContext as Context, ServerError as Failure, TimerKey as Alarm,
};

pub mod certificates {
    pub use crate::server::workers::certificates::{Certificates, check};
}

pub mod clients {
    pub use crate::server::clients::LocalRequest as Errand;
}

pub mod complaints {
    pub use crate::server::warnings::WarningLimiter as Complaints;
}

pub mod connection {
    pub use crate::server::clients::connection::{
        Connection, ConnectionState as State, EventSource as Source, ReadStatus as Got, SendStatus as Sent,
        TlsRequired as Barred, write,
    };
}

pub mod datagrams {
    pub use crate::server::peers::datagrams::{
        DatagramRoute as Route, HeartbeatSocket as Datagrams, ReceivedDatagram as Heard, reachable,
    };
}

pub mod disk {
    pub use crate::server::workers::storage::{StorageResult as Told, StorageWorkers as LogWorkers};
}

pub mod handshake {
    pub use crate::server::peers::handshake::{
        EstablishedLink as Linked, HandshakeParams as Identity, HandshakeRejection as Refusal, PeerHandshake as Shake,
        check_same_cluster as agree,
    };
}

pub mod hashing {
    pub use crate::server::workers::hashing::HashWorker as Hashing;
}

pub mod link {
    pub use crate::server::peers::link::{LinkState as Phase, PeerLink as Link};
}

pub mod listener {
    pub use crate::server::listener::ConnectionCounter as Census;
}

pub mod logging {
    pub use crate::server::workers::logging::Logging;
}

pub mod poll {
    pub use crate::server::event_loop::{
        CLIENT_LISTENER as CLIENT_DOOR, DATAGRAMS, ExitReason as Ending, HTTP_LISTENER as WEB_DOOR,
        LAST_FIXED_TOKEN as LAST, PEER_LISTENER as PEER_DOOR, SIGNALS, Server, WAKER,
    };
}

pub mod ready {
    pub use crate::server::ready_list::ReadyList as Ready;
}

pub mod replay {
    pub use crate::server::peers::replay::ReplayWindow as Window;
}

pub mod resolve {
    pub use crate::server::workers::resolve::{
        HostWatcher as Names, ResolvedHost as Found, resolve, resolve_all as look_up,
    };
}

pub mod sealing {
    pub use crate::protocol::wire::encryption::{LinkCipher as Seal, NoiseOffers as Offers, accept};
}

pub mod secrets {
    pub use crate::server::workers::secrets::{ReloadedSecrets as Renewed, SecretReloader as Secrets};
}

pub mod signals {
    pub use crate::server::signals::SignalAction as Wish;
}

pub mod start {
    pub use crate::server::startup::check;
}

pub mod stream {
    pub use crate::server::clients::stream::{DetectingStream as Stream, TlsSettings as Encryption};
}
