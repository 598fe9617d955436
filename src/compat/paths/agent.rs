//! Backward-compatible re-exports for the paths that earlier releases had under `syncnet::agent`.

pub use crate::client::core::ClientCore as Core;

pub mod calls {
    pub use crate::client::core::calls::{
        Call, DeliveryStatus as Fate, Event, Input, Options, Output, Query as Question, Ticket, room_name, user_name,
    };
}

pub mod outbox {
    pub use crate::client::core::outbox::{Finished, Outbox};
}

pub mod resident {
    pub use crate::client::core::proxy_session::{
        ProxyAction as AgentWish, ProxyMessage as Posting, ProxySession as Resident,
    };
}

pub mod residents {
    pub use crate::client::core::proxy_pool::ProxyPool as Residents;
}

pub mod subscriptions {
    pub use crate::client::core::subscriptions::{SubscribeResult as Told, Subscriptions, last};
}
