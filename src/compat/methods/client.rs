//! Backward-compatible aliases for renamed methods, associated constants and unit variants in `client`.

use crate::client::core::ClientCore;
use crate::client::core::calls::{Event, Query, Ticket};
use crate::client::core::outbox::Outbox;
use crate::client::core::proxy_pool::ProxyPool;
use crate::client::core::proxy_session::{ProxyMessage, ProxySession};
use crate::client::core::servers::ServerList;
use crate::client::core::subscriptions::Subscriptions;
use crate::client::link::{Client, ClientStopped};
use crate::client::settings::{Environment, ExplicitSettings, Settings, SettingsError};
use crate::model::{ErrorCode, Request, Response};
use crate::types::{ConnId, Tick};

#[doc(hidden)]
impl ClientCore {
    pub fn room_in_outbox(&self) -> bool {
        self.has_outbox_capacity()
    }
}

#[doc(hidden)]
impl Outbox {
    pub fn has_room(&self) -> bool {
        self.has_capacity()
    }
}

#[doc(hidden)]
impl ProxyPool {
    pub fn hear(&mut self, now: Tick, conn: ConnId, response: Response) -> Option<Response> {
        self.on_response(now, conn, response)
    }
}

#[doc(hidden)]
impl ProxySession {
    pub fn post(&mut self, now: Tick, requester: ConnId, message: ProxyMessage) {
        self.post_or_submit(now, requester, message.into())
    }

    pub fn hear(&mut self, now: Tick, response: Response) {
        self.on_response(now, response)
    }
}

#[doc(hidden)]
impl Subscriptions {
    pub fn want_quorum(&self) -> bool {
        self.need_quorum()
    }

    pub fn await_answer(&self) -> bool {
        self.awaits_response()
    }

    pub fn ask(&mut self, now: Tick, id: u64, quorum: bool) -> Option<Request> {
        self.next_request(now, id, quorum)
    }

    pub fn refused(&mut self, now: Tick, id: u64, code: ErrorCode, text: &str) -> Option<Vec<Event>> {
        self.on_rejected(now, id, code, text)
    }
}

#[doc(hidden)]
impl Client {
    pub fn ask(&self, query: Query) -> Result<Ticket, ClientStopped> {
        self.query(query)
    }
}

#[doc(hidden)]
impl Environment {
    pub fn of_process() -> Environment {
        Self::from_process()
    }
}

#[doc(hidden)]
impl Settings {
    pub fn gather(given: &ExplicitSettings, environment: &Environment) -> Result<Settings, SettingsError> {
        Self::resolve(given, environment)
    }
}

#[doc(hidden)]
impl ServerList {
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}
