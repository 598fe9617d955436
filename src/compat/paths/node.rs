//! Backward-compatible re-exports for the paths that earlier releases had under `syncnet::node`.

pub use crate::node::{BANNED_MESSAGE as KEPT_OUT, HashResult as Hashed, LogEvent as Event, LogLevel as Level};

pub mod fanout {
    pub use crate::node::fanout::FanoutRead as Wanted;
}

pub mod pace {
    pub use crate::node::rate_limiter::RateLimiter as Pace;
}
