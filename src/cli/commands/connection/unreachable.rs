//! Says where the servers' addresses came from, once none of them has ever responded to this process. A process talks to one
//! cluster, and the commands' signatures are fixed, so the advice is registered for the whole process.

use std::sync::Mutex;

use crate::cli::commands::render::sanitize;
use crate::client::core::calls::Event;
use crate::client::reachability::Reachability;
use crate::client::target::Target;

/// `None` once the advice has been given, or a server has responded.
static ADVICE: Mutex<Option<(String, Reachability)>> = Mutex::new(None);

pub(crate) fn prepare(target: &Target) {
    if let Ok(mut advice) = ADVICE.lock() {
        *advice = Some((sanitize(&target.advice_if_unreachable()), Reachability::default()));
    }
}

/// Returns the advice if the event shows that every address has failed.
pub(in crate::cli::commands) fn observe(event: &Event) -> Option<String> {
    match event {
        Event::Connected { .. } => take().and(None),
        Event::Unreachable { address, reason } => {
            let mut advice = ADVICE.lock().ok()?;
            // A server that fails TLS verification is at the right address, and its error has a remedy.
            let taken =
                advice.take_if(|(_, servers)| servers.on_unreachable(address, reason) && !servers.is_untrusted());
            taken.map(|(text, _)| text)
        }
        _ => None,
    }
}

/// Returns the advice, for a command that knows by itself that every address has failed.
pub(crate) fn take() -> Option<String> {
    ADVICE.lock().ok()?.take().map(|(text, _)| text)
}
