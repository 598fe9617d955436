//! Dispatches the requests of clients, and handles their arrival and departure.

use crate::chat::accounts::Principal;
use crate::chat::admission;
use crate::chat::authorization::Permission;
use crate::chat::operation::OperationDraft;
use crate::limits;
use crate::model::{
    AccountRequest, AuthMode, ErrorCode, FileRequest, KeySecret, MessageQuery, ReportContent, Request, Response,
    Selection,
};
use crate::node::cluster::{check_member_change, list_members, request_member_change};
use crate::node::reads::{self, FreshQuery, InboxStart, list_own_rooms, list_rooms};
use crate::node::{Caller, Effect, Node, context, monitoring};
use crate::protocol::Codec;
use crate::protocol::wire::{auth, command};
use crate::types::{ConnId, Origin, ServerId};
use crate::util::text::truncate::shorten;

/// Returns the request's id if it reads replicated data without waiting, so that staleness must be checked on arrival.
/// Lookups and subscriptions may wait for an election first, and are checked when they complete.
fn immediate_read(request: &Request) -> Option<u64> {
    match request {
        Request::Rooms { id, .. }
        | Request::ChangedRooms { id, .. }
        | Request::OwnRooms { id }
        | Request::Who { id, .. }
        | Request::Profiles { id, .. }
        | Request::File { id, .. }
        | Request::CheckHistory { id, .. } => Some(*id),
        Request::Account { id, ask, .. } if matches!(&**ask, AccountRequest::Ownership(it) if it.is_query()) => {
            Some(*id)
        }
        Request::Account { id, ask: request, .. }
            if matches!(
                **request,
                AccountRequest::Keys { .. }
                    | AccountRequest::KeyDetails { .. }
                    | AccountRequest::Destinations(_)
                    | AccountRequest::Administer(_)
            ) =>
        {
            Some(*id)
        }
        _ => None,
    }
}

/// Returns the request's id if it is about the cluster, and small enough to wait. Tools send these right after their key.
fn cluster_request(request: &Request) -> Option<u64> {
    match request {
        Request::Status { id }
        | Request::Usage { id }
        | Request::Past { id, .. }
        | Request::Members { id }
        | Request::HandOver { id, .. } => Some(*id),
        Request::TestEndpoint { id, name, recipient }
            if name.len().max(recipient.len()) <= limits::RECIPIENT_BYTES_MAX =>
        {
            Some(*id)
        }
        Request::ChangeMembers { id, change, .. } if check_member_change(change).is_ok() => Some(*id),
        _ => None,
    }
}

/// Returns the request's id if it would be answered at once with what a guest may read, and is small enough to wait.
fn personal_read(request: &Request) -> Option<u64> {
    match request {
        Request::Rooms { id, .. }
        | Request::OwnRooms { id }
        | Request::Who { id, .. }
        | Request::CheckHistory { id, .. }
        | Request::File { id, request: FileRequest::Info { .. } | FileRequest::Read { .. } } => Some(*id),
        Request::ChangedRooms { id, include, .. } if include.len() <= limits::INCLUDED_ROOMS_MAX => Some(*id),
        Request::Profiles { id, names }
            if names.len() <= limits::PROFILES_MAX && names.iter().all(|it| it.len() <= 2 * limits::NAME_BYTES_MAX) =>
        {
            Some(*id)
        }
        _ => None,
    }
}

impl Node {
    pub(in crate::node) fn handle_request(&mut self, conn: ConnId, request: Request) {
        if immediate_read(&request).is_some_and(|id| self.reject_if_stale(conn, id)) {
            return;
        }
        let personal = personal_read(&request).filter(|_| self.awaits_key(conn));
        if let Some(id) = cluster_request(&request).filter(|_| self.queries.is_identifying(conn)).or(personal) {
            return self.start_fresh_query(conn, FreshQuery::AfterIdentify { id, request: request.into() });
        }
        if let Some(query) = self.dispatch(conn, request) {
            self.start_fresh_query(conn, query);
        }
    }

    /// Passes a request to its handler. Returns the query to start if it has to wait for an up-to-date state.
    fn dispatch(&mut self, conn: ConnId, request: Request) -> Option<FreshQuery> {
        match request {
            // The protocol layer handles the hello, and reports the codec with `Input::ClientCame`.
            Request::Hello { .. } => {}
            Request::Act(operation) => {
                let mut bytes = Vec::new();
                command::encode_operation(&operation, &mut bytes);
                self.handle_operation(conn, OperationDraft::of(operation), &bytes);
            }
            Request::Open { name, key, secret, lamport, is_guess } => {
                self.handle_open(conn, &name, key, secret, lamport, is_guess)
            }
            Request::FirstPost { id, post } => {
                if self.queries.is_identifying(conn) || self.propose_first_post(conn, *post).is_none() {
                    self.reject(conn, id, ErrorCode::NotYet);
                }
            }
            Request::Attach { session, secret } => {
                if !self.redirect(conn) && !self.attach(conn, session, secret, false) {
                    return Some(FreshQuery::Attach { session, secret });
                }
            }
            Request::Lookup { id, name, fresh } => self.handle_lookup(conn, id, &name, fresh),
            Request::Rooms { id, after } => {
                list_rooms(context!(self), &mut self.room_changes, conn, id, after, (u64::MAX, Vec::new()))
            }
            Request::ChangedRooms { id, include, .. } if include.len() > limits::INCLUDED_ROOMS_MAX => {
                let text = format!("cannot include more than {} rooms", limits::INCLUDED_ROOMS_MAX);
                self.reply(conn, Response::Refused { id, code: ErrorCode::Malformed, text });
            }
            Request::ChangedRooms { id, after, within_ms, include } => {
                list_rooms(context!(self), &mut self.room_changes, conn, id, after, (within_ms, include))
            }
            Request::OwnRooms { id } => list_own_rooms(context!(self), conn, id),
            Request::Seen { room, seq } => self.read_markers.record(&self.view, conn, (room, seq), false),
            Request::SeenInTimeline { room, seq } => self.read_markers.record(&self.view, conn, (room, seq), true),
            Request::Search { id, search, .. } | Request::SearchFiles { id, search, .. }
                if reads::is_search_too_long(&search) =>
            {
                self.reject(conn, id, ErrorCode::TextTooLong)
            }
            Request::Search { id, search, before } => {
                return Some(FreshQuery::Search { id, search: search.into(), before, needs_file: false });
            }
            Request::SearchFiles { id, search, before } => {
                return Some(FreshQuery::Search { id, search: search.into(), before, needs_file: true });
            }
            Request::Profiles { id, names } if names.len() > limits::PROFILES_MAX => {
                let text = format!("cannot request more than {} profiles at once", limits::PROFILES_MAX);
                self.reply(conn, Response::Refused { id, code: ErrorCode::Malformed, text });
            }
            Request::Profiles { id, names } => self.presence.list_profiles(context!(self), conn, id, &names),
            Request::Typing { room, thread } => self.typing.on_client(context!(self), conn, room, thread),
            Request::WatchTyping { room } => self.typing.watch(conn, room),
            Request::Messages { id, query: MessageQuery { selection: Selection::Numbers(numbers), .. } }
                if numbers.len() > limits::MESSAGES_PER_PAGE =>
            {
                let text = format!("cannot read more than {} messages at once", limits::MESSAGES_PER_PAGE);
                self.reply(conn, Response::Refused { id, code: ErrorCode::Malformed, text });
            }
            Request::Messages { id, query } => return Some(FreshQuery::Messages { id, query }),
            Request::Users { id, after } => {
                let after = admission::fold_user(&after).map_or("".into(), |name| name.folded);
                return Some(FreshQuery::Users { id, after });
            }
            Request::Who { id, room } => self.presence.list_room_users(context!(self), conn, id, room),
            Request::Subscribe { id, room, from, until } => self.handle_subscribe(conn, id, room, from, until),
            Request::Unsubscribe { room } => {
                self.queries.forget_subscribe(conn, room);
                self.continuity.forget_subscribe(conn, room);
                self.fanout.unsubscribe(conn, room);
            }
            Request::WatchCluster => self.continuity.watch_cluster(context!(self), conn),
            Request::CheckHistory { id, mark } => {
                return self.continuity.check_history(context!(self), conn, id, mark, None);
            }
            // Load balancers and monitors use the HTTP API, which has its own tokens.
            Request::Status { id } | Request::Usage { id } | Request::Past { id, .. }
                if let Err(code) = self.view.authorize_status(conn) =>
            {
                self.reject(conn, id, code)
            }
            Request::Status { id } => {
                let (row, servers) = (self.status_row(conn), self.view.addresses());
                self.reply(conn, Response::Status { id, row, servers, cluster: self.view.config.name.clone() });
            }
            Request::Usage { id } => self.output.emit(Effect::Usage(conn, id)),
            Request::Past { id, since_ms } => {
                self.reply(conn, Response::Past { id, past: self.cluster_history(since_ms) })
            }
            Request::Ping { id } => self.reply(conn, Response::Pong { id }),
            Request::HandOver { id, to } => self.history.transfer_leadership(context!(self), conn, id, to),
            Request::Backup { id, request } => return self.backups.handle_request(context!(self), conn, id, request),
            Request::File { id, request } => return self.files.handle_request(context!(self), conn, id, request, None),
            Request::TestEndpoint { id, name, recipient } => {
                self.delivery.test_endpoint(context!(self), (conn, id), (&name, &recipient))
            }
            Request::Report { id, .. } if let Err(code) = self.view.authorize(conn, Permission::CopyData) => {
                self.reject(conn, id, code)
            }
            Request::Report { id, report } => match report.0 {
                ReportContent::Backup(result) => monitoring::record_backup(context!(self), conn, id, result),
                ReportContent::Introduction(introduction) => {
                    self.succession.on_introduction(context!(self), introduction);
                    self.reply(conn, Response::Done { id });
                }
            },
            Request::Members { id } => list_members(context!(self), conn, id),
            Request::ChangeMembers { id, base, change } => {
                return request_member_change(context!(self), conn, id, base, change);
            }
            Request::Identify { key } => self.identify(conn, &key),
            Request::Account { id, once, ask: request } => {
                let deferred = self.accounts.receive(context!(self), conn, id, once, *request);
                self.route_account_changes();
                return deferred.map(|request| FreshQuery::Account(request.into()));
            }
            Request::AlertSettings { id, room, mut after } => {
                after.iter_mut().for_each(|(_, name)| *name = shorten(name, limits::ROOM_NAME_BYTES_MAX));
                return Some(FreshQuery::AlertSettings { id, room, after });
            }
            Request::OwnFiles { id, after } => return Some(FreshQuery::OwnFiles { id, after }),
            Request::AlertChunks { id, after, mut known, watch } => {
                known.truncate(limits::ALERT_DIGESTS_MAX);
                return Some(FreshQuery::Alerts { id, after, known: Some(known.into()), watch });
            }
            Request::Alerts { id, after, watch } => return Some(FreshQuery::Alerts { id, after, known: None, watch }),
            Request::Inbox { id, from, watch } => {
                return Some(FreshQuery::Inbox { id, from: InboxStart::From(from), watch });
            }
            Request::EarlierInbox { id, filter } => {
                return Some(FreshQuery::Inbox { id, from: InboxStart::Before(filter), watch: false });
            }
            Request::Unread { id, query } => return Some(FreshQuery::Unread { id, query }),
            Request::Threads { id, before } => return Some(FreshQuery::Threads { id, before }),
            Request::NotificationSettings { id, room } => return Some(FreshQuery::NotificationSettings { id, room }),
        }
        None
    }

    pub(in crate::node) fn on_client_disconnected(&mut self, conn: ConnId) {
        self.read_markers.on_disconnect(self.view.now.tick);
        self.view.connections.close(conn);
        self.fanout.forget(conn);
        self.acks.remove(&conn);
        self.output.streams.forget(conn);
        self.accounts.forget(conn);
        self.watchers.forget(conn);
        self.typing.watch(conn, None);
        self.inboxes.forget(conn);
        self.recalls.forget(conn);
        self.continuity.forget(conn);
        self.backups.forget(conn);
        self.files.forget(conn);
        self.members.forget(conn);
        self.queries.cancel_confirmed(|(owner, _)| *owner == conn);
    }

    pub(in crate::node) fn on_client_connected(&mut self, conn: ConnId, codec: Option<Codec>, origin: Origin) {
        self.view.connections.open(conn, codec, origin);
        self.welcome(conn);
    }

    /// Sends the cluster information. For an unauthorized client, the cluster name, servers and leader are left out.
    pub(in crate::node) fn welcome(&mut self, conn: ConnId) {
        let is_known = self.view.authorize(conn, Permission::FindServers).is_ok();
        let known = |is_known: bool, text: &str| if is_known { text.to_string() } else { String::new() };
        let welcome = Response::Welcome {
            cluster: known(is_known, &self.view.config.name),
            server: if is_known { self.view.me } else { ServerId::UNNAMED },
            servers: if is_known { self.view.addresses() } else { Vec::new() },
            leader: self.view.cluster.leader().filter(|_| is_known),
            quorum: self.view.is_serving() || self.announced.1,
            message_bytes_max: self.view.config.chat.message_size_max as u32,
            auth: Some(self.view.auth()),
        };
        self.reply(conn, welcome);
    }

    /// Authenticates a connection with a key, without opening a session.
    fn identify(&mut self, conn: ConnId, key: &KeySecret) {
        // If no cluster secret is configured, anyone can compute the operator key, so accept it only on a direct local
        // connection.
        let is_trusted = !self.view.config.secrets.is_empty() || self.view.origin_of(conn) == Origin(0);
        if is_trusted && auth::is_operator(&self.view.config.name, &self.view.config.secrets, &key.0) {
            self.set_caller(conn, Caller::Operator);
            return self.welcome(conn);
        }
        let id = auth::key_id(&key.0);
        self.accounts.rejected_tokens.check(&self.view, id);
        // Without accounts the key makes no difference.
        let is_plain = self.view.state.accounts().is_unused() && self.view.auth() == AuthMode::Open;
        if is_plain || self.view.state.accounts().key(&id).is_some() {
            self.set_caller(conn, Caller::Key(id));
            return self.welcome(conn);
        }
        // The key may have just been issued through another server.
        // A guest loses nothing by using it at once, and is not denied if the key arrives before the lookup ends.
        if self.view.principal_of(conn) == Principal::Guest {
            self.set_caller(conn, Caller::Key(id));
        }
        self.start_fresh_query(conn, FreshQuery::Identify(id));
    }

    pub(in crate::node) fn close_with_error(&mut self, conn: ConnId, text: &str) {
        self.reply(conn, Response::Fatal { text: text.to_string() });
        self.output.emit(Effect::Close(conn));
    }
}
