//! The HTTP/1.1 API for scripts, alerts and monitoring. Messages arrive in ntfy's formats or as [webhooks](hooks) and
//! are posted through a proxy session. Subscribers read the same room tails as all other clients.
//!
//! [`request`] parses requests and [`routes`] routes them. [`publish`] and [`follow`] interpret them, and [`reply`] and
//! [`stream`] write the responses.

mod authorizing;
mod follow;
pub mod hooks;
mod json;
mod monitoring;
mod names;
pub mod page;
mod publish;
mod refusal;
mod reply;
mod request;
mod results;
mod routes;
mod socket;
mod source;
mod stream;
mod tokens;

pub use names::Names;
pub(crate) use publish::AUTHOR;
pub(crate) use refusal::Refusal;
pub(crate) use source::{Gate, Source};
pub use stream::Form;
pub use tokens::Tokens;

use core::net::IpAddr;
use std::collections::VecDeque;
use std::sync::Arc;

use crate::agent::resident::Posting;
use crate::config::HttpTrust;
use crate::doors::{Codec, Late, Next, Said};
use crate::limits;
use crate::talk::{AccountAsk, AccountInfo, AccountTold, Answer, Ask, Auth, Code, KeySecret};
use crate::types::{Origin, ServerId};
use authorizing::Authorizing;
use follow::Follower;
use page::Speaker;
use reply::Manner;
use request::{Parsed, Parser, Request};
use results::Page;
use routes::{METHODS, Route, route};
use socket::Heard;
use tokens::TokenId;

/// Access control settings and the message size limit of the HTTP API.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Access {
    pub names: Names,
    pub tokens: Tokens,
    pub message_bytes_max: usize,
    /// The servers' HTTP addresses, as `host:port`.
    pub servers: Vec<(ServerId, String)>,
    /// Whether the web UI is available to remote clients.
    pub has_remote_page: bool,
    pub trust: HttpTrust,
}

impl Default for Access {
    fn default() -> Access {
        let message_bytes_max = limits::MESSAGE_BYTES_DEFAULT;
        Access {
            names: Names::default(),
            tokens: Tokens::default(),
            message_bytes_max,
            servers: Vec::new(),
            has_remote_page: false,
            trust: HttpTrust::default(),
        }
    }
}

/// The server side of an HTTP connection.
#[derive(Clone, Debug)]
pub struct Conversation {
    access: Arc<Access>,
    /// The other end of the socket, which may be a proxy.
    peer: (IpAddr, Origin),
    /// The client of the current request.
    origin: Origin,
    auth: Auth,
    /// The credential that authorized the current request.
    credential: Credential,
    /// Whether the node holds the identity of an earlier request on this connection.
    is_known_to_node: bool,
    parser: Parser,
    stage: Stage,
    /// Messages queued for the node.
    wishes: VecDeque<Said<'static>>,
    /// Whether the deadline for the incomplete request has already been extended.
    was_late: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Credential {
    /// The route is public, or the client is local.
    None,
    ClusterToken(TokenId),
    /// An account key, which the node verifies.
    Key,
}

#[derive(Clone, Debug, Default)]
enum Stage {
    /// Waiting for a request.
    #[default]
    Idle,
    /// The request is waiting for the node to verify its key.
    Admitting(Box<Admitting>),
    Authorizing(Box<Authorizing>),
    /// Waiting for the node's response.
    Asked(Manner, Page),
    Following(Follower),
    /// Upgraded to the WebSocket chat protocol.
    Talking(Box<Speaker>),
    /// The connection closes once its output is sent.
    Over,
}

/// A request whose account key is being verified.
#[derive(Clone, Debug)]
struct Admitting {
    request: Request,
    manner: Manner,
    key: KeySecret,
    now_ms: u64,
    /// Welcome responses received so far. The second one means that the node has accepted the key.
    welcomes: u8,
}

impl Conversation {
    #[must_use]
    pub fn new(access: Arc<Access>, (from, origin): (IpAddr, Origin), auth: Auth) -> Conversation {
        let (parser, stage, wishes) = (Parser::default(), Stage::Idle, VecDeque::new());
        Conversation {
            access,
            peer: (from, origin),
            origin,
            auth,
            credential: Credential::None,
            is_known_to_node: false,
            parser,
            stage,
            wishes,
            was_late: false,
        }
    }

    /// Returns the origin of the current request, which behind a trusted proxy differs from that of the socket.
    #[must_use]
    pub fn origin(&self) -> Origin {
        self.origin
    }

    /// Applies new settings. Call it whenever the cluster tokens or the node's effective `auth` change.
    ///
    /// # Errors
    /// The reason why an open stream has lost its access. The caller must close the connection.
    pub fn reconfigure(&mut self, access: Arc<Access>, auth: Auth) -> Result<(), &'static str> {
        (self.access, self.auth) = (access, auth);
        match self.credential {
            _ if !matches!(self.stage, Stage::Authorizing(_) | Stage::Following(_)) => Ok(()),
            Credential::None if auth == Auth::Closed => Err("this cluster now requires authentication"),
            Credential::ClusterToken(id) if !self.access.tokens.contains(id) => Err("the cluster token was revoked"),
            Credential::None | Credential::ClusterToken(_) | Credential::Key => Ok(()),
        }
    }

    /// Returns true if [`Conversation::next`] will yield a message without further input.
    #[must_use]
    pub fn has_wishes(&self) -> bool {
        !self.wishes.is_empty()
    }

    /// Returns true if a finite response, as opposed to an endless stream, is still pending.
    #[must_use]
    pub fn is_asked(&self) -> bool {
        match &self.stage {
            Stage::Admitting(_) | Stage::Authorizing(_) | Stage::Asked(..) => true,
            Stage::Following(follower) => follower.is_poll(),
            Stage::Idle | Stage::Talking(_) | Stage::Over => false,
        }
    }

    /// Returns the size of a body that is parsed as soon as the node has accepted the request's token.
    pub(crate) fn deferred_bytes(&self) -> usize {
        if let Stage::Admitting(admitting) = &self.stage { admitting.request.body.len() } else { 0 }
    }

    /// Returns true if the connection is waiting for a request.
    #[must_use]
    pub fn is_idle(&self) -> bool {
        matches!(self.stage, Stage::Idle)
    }

    /// Returns true if the connection should close once its responses are sent.
    #[must_use]
    pub fn is_over(&self) -> bool {
        matches!(self.stage, Stage::Over)
    }

    pub fn late(&mut self) -> Late {
        match self.stage {
            Stage::Idle if !self.parser.has_begun() => Late::End(None),
            Stage::Idle if self.was_late => Late::End(Some("timed out waiting for a complete request".to_string())),
            Stage::Idle => {
                self.was_late = true;
                Late::Wait
            }
            _ => Late::Busy,
        }
    }

    /// Handles a timer tick: sends keepalives to subscribers and looks up subscribed rooms that did not exist yet.
    pub fn pulse(&mut self, now_ms: u64, out: &mut Vec<u8>) {
        if let Stage::Talking(speaker) = &mut self.stage
            && speaker.pulse()
        {
            socket::ping(out);
        }
        let Stage::Following(follower) = &mut self.stage else { return };
        if follower.pulse() {
            follower.form.event("keepalive", &follower.rooms, now_ms, out);
            if follower.form == Form::Socket {
                socket::ping(out);
            }
        }
        self.wishes.extend(follower.questions().into_iter().map(Said::Ask));
    }

    pub fn next<'a>(&mut self, bytes: &'a [u8], now_ms: u64, out: &mut Vec<u8>) -> Next<'a> {
        self.next_gated(bytes, now_ms, &mut source::NoGate, out)
    }

    /// Like [`Conversation::next`], but each request has to pass the gate first.
    pub(crate) fn next_gated<'a>(
        &mut self,
        bytes: &'a [u8],
        now_ms: u64,
        gate: &mut dyn Gate,
        out: &mut Vec<u8>,
    ) -> Next<'a> {
        if let Some(said) = self.wishes.pop_front() {
            if self.wishes.is_empty() {
                // Free the queue's memory, because thousands of subscriptions may stay open for days.
                self.wishes = VecDeque::new();
            }
            return Next::Complete(Some(said), 0);
        }
        match &mut self.stage {
            Stage::Idle => match self.parser.read(bytes) {
                Ok(Parsed::Incomplete) => Next::Incomplete,
                Ok(Parsed::Awaited) => {
                    out.extend_from_slice(b"HTTP/1.1 100 Continue\r\n\r\n");
                    Next::Incomplete
                }
                Ok(Parsed::Complete(request, used)) => {
                    self.was_late = false;
                    let manner = Manner::of(&request);
                    self.stage = self.take(&request, manner, now_ms, gate, out).unwrap_or_else(|refusal| {
                        manner.refuse(&refusal, out);
                        after(manner)
                    });
                    Next::Complete(None, used)
                }
                Err(refusal) => {
                    Manner::default().refuse(&refusal, out);
                    self.stage = Stage::Over;
                    Next::Complete(None, bytes.len())
                }
            },
            // Pipelined requests wait for the current response.
            Stage::Admitting(_) | Stage::Authorizing(_) | Stage::Asked(..) => Next::Busy,
            Stage::Following(follower) if follower.form == Form::Socket => match socket::hear(bytes) {
                Ok(Heard::Incomplete) => Next::Incomplete,
                Ok(Heard::Nothing(used) | Heard::Text(_, used)) => Next::Complete(None, used),
                Ok(Heard::Ping(payload, used)) => {
                    socket::pong(&payload, out);
                    Next::Complete(None, used)
                }
                Ok(Heard::Close) => {
                    out.extend_from_slice(&socket::closing(socket::NORMAL));
                    self.stage = Stage::Over;
                    Next::Complete(None, bytes.len())
                }
                Err(last_words) => {
                    out.extend_from_slice(&last_words);
                    self.stage = Stage::Over;
                    Next::Complete(None, bytes.len())
                }
            },
            Stage::Talking(speaker) => match socket::hear_whole(bytes) {
                Ok(Heard::Incomplete) => Next::Incomplete,
                Ok(Heard::Text(text, used)) => match page::asked::read(&text, speaker) {
                    Ok(said) => {
                        speaker.say(&said);
                        Next::Complete(Some(said), used)
                    }
                    Err(text) => {
                        let refused = Answer::Refused { id: 0, code: Code::Malformed, text };
                        page::told::answer(&refused, &[], out);
                        Next::Complete(None, used)
                    }
                },
                Ok(Heard::Ping(payload, used)) => {
                    socket::pong(&payload, out);
                    Next::Complete(None, used)
                }
                Ok(Heard::Nothing(used)) => Next::Complete(None, used),
                Ok(Heard::Close) => {
                    out.extend_from_slice(&socket::closing(socket::NORMAL));
                    self.stage = Stage::Over;
                    Next::Complete(None, bytes.len())
                }
                Err(last_words) => {
                    out.extend_from_slice(&last_words);
                    self.stage = Stage::Over;
                    Next::Complete(None, bytes.len())
                }
            },
            // Input on a one-way stream is ignored.
            Stage::Following(_) | Stage::Over => Next::Complete(None, bytes.len()),
        }
    }

    /// Authenticates and routes a request, then responds or forwards it to the node.
    fn take(
        &mut self,
        request: &Request,
        manner: Manner,
        now_ms: u64,
        gate: &mut dyn Gate,
        out: &mut Vec<u8>,
    ) -> Result<Stage, Refusal> {
        let source = Source::of(request, self.peer, &self.access.trust);
        gate.admit(&source)?;
        self.origin = source.origin;
        self.access.names.check(request)?;
        if request.header("Content-Encoding").is_some_and(|encoding| !matches!(&*encoding, "" | "identity")) {
            return Err(Refusal::new(415, "compressed", "compressed bodies are not supported: send it uncompressed"));
        }
        let route = route(request)?;
        let is_near = source.is_local;
        // The web UI is local by default because its content security policy lists all servers.
        if matches!(route, Route::Page | Route::File(_) | Route::Talk) && !is_near && !self.access.has_remote_page {
            let text = "the web UI is only available on the server's own machine: to allow remote browsers, set \
                        `remote_page = true` in the [http] section of the server configuration";
            return Err(Refusal::new(403, "local_page", text));
        }
        // A supplied key is used even where authentication is optional.
        let is_open = route.is_for(is_near, self.auth);
        let uses_credentials = !is_open || route.is_for_members();
        let hello = Said::Hello(Codec::Web(if let Route::Follow(form, _) = route { form } else { Form::LAST }));
        if let Some(key) = tokens::key(request).filter(|_| uses_credentials) {
            (self.credential, self.is_known_to_node) = (Credential::Key, true);
            self.wishes.extend([hello, Said::Ask(Ask::Identify { key })]);
            let admitting = Admitting { request: request.clone(), manner, key, now_ms, welcomes: 0 };
            return Ok(Stage::Admitting(admitting.into()));
        }
        self.credential = match uses_credentials.then(|| self.access.tokens.find(request)).flatten() {
            Some(id) => Credential::ClusterToken(id),
            None if is_open && !(uses_credentials && tokens::claims_account(request)) => Credential::None,
            None => {
                if tokens::is_presented(request) {
                    gate.token_rejected(self.origin);
                }
                return Err(self.access.tokens.refusal());
            }
        };
        let stage = self.serve(request, route, (KeySecret::default(), ""), manner, now_ms, out)?;
        // A hello also resets the identity: a proxy sends the requests of different users over one connection.
        if matches!(stage, Stage::Authorizing(_)) || (self.is_known_to_node && matches!(stage, Stage::Asked(..))) {
            self.is_known_to_node = true;
            self.wishes.push_front(hello);
        }
        Ok(stage)
    }

    /// Serves an authenticated request. `key` authenticates as `account`; both are empty without an account.
    fn serve(
        &mut self,
        request: &Request,
        route: Route<'_>,
        (key, account): (KeySecret, &str),
        manner: Manner,
        now_ms: u64,
        out: &mut Vec<u8>,
    ) -> Result<Stage, Refusal> {
        // A cluster token has a single quota, regardless of the client address.
        let origin = if let Credential::ClusterToken(id) = self.credential { id.origin() } else { self.origin };
        match route {
            Route::Text(text) => manner.text(200, text, out),
            Route::Page => manner.file(page::files::document(), &page::files::policy(&self.access.servers), out),
            // A service worker is governed by the policy of its own response.
            Route::File(file) => manner.file(file, &page::files::policy(&self.access.servers), out),
            Route::Talk => {
                out.extend_from_slice(socket::accept(request)?.as_bytes());
                self.wishes.push_back(Said::Hello(Codec::Page));
                return Ok(Stage::Talking(Box::default()));
            }
            Route::Json(json) => manner.json(200, json, out),
            Route::Options => manner.text(200, METHODS, out),
            Route::Status(page) => {
                self.wishes.push_back(Said::Ask(Ask::Status { id: 0 }));
                return Ok(Stage::Asked(manner, page));
            }
            Route::Figures => {
                self.wishes.push_back(Said::Figures);
                return Ok(Stage::Asked(manner, Page::Figures));
            }
            Route::Login(rooms) => return Ok(self.authorize(Authorizing::probe(manner, rooms)?)),
            Route::Publish(room, of) => {
                let posting = Posting { key, origin, ..publish::read(request, room, of)? };
                return Ok(self.post(manner, posting, account));
            }
            Route::PublishJson => {
                let posting = Posting { key, origin, ..publish::read_json(request)? };
                return Ok(self.post(manner, posting, account));
            }
            Route::Hook(sender, room) => {
                let most = self.access.message_bytes_max;
                let read = hooks::read(sender, &|name| request.header(name), &request.body, most);
                let hooked = read.map_err(|text| Refusal::new(400, "bad_hook", &text))?;
                let Some(notice) = hooked.notice else {
                    manner.bytes(PLAIN, OK, out);
                    return Ok(after(manner));
                };
                let dedup = hooked.once.map(|once| publish::once(&[sender.name(), room, &once]));
                let posting = Posting { author: sender.name(), room: publish::room(room)?, notice, dedup, key, origin };
                self.wishes.push_back(Said::Post(posting.into()));
                return Ok(Stage::Asked(manner, Page::Hooked));
            }
            Route::Follow(form, rooms) => return Ok(self.authorize(Authorizing::stream(request, form, rooms, now_ms)?)),
        }
        Ok(after(manner))
    }

    fn authorize(&mut self, (authorizing, lookups): (Authorizing, Vec<Ask>)) -> Stage {
        self.wishes.extend(lookups.into_iter().map(Said::Ask));
        Stage::Authorizing(authorizing.into())
    }

    /// Rejects a request and closes the connection, because more node responses for it may still arrive.
    fn abort(&mut self, mut manner: Manner, refusal: &Refusal, out: &mut Vec<u8>) -> Stage {
        manner.stays = false;
        manner.refuse(refusal, out);
        self.wishes.clear();
        Stage::Over
    }

    fn post(&mut self, manner: Manner, posting: Posting, account: &str) -> Stage {
        let author = if account.is_empty() { posting.author } else { account };
        let page = Page::Message(posting.clone().into(), author.into());
        self.wishes.push_back(Said::Post(posting.into()));
        Stage::Asked(manner, page)
    }

    /// Appends the error that TLS is required.
    pub fn bar(&mut self, out: &mut Vec<u8>) {
        let text = "this server requires TLS for remote clients: use https:// or wss://";
        Manner::default().refuse(&Refusal::new(403, "tls_only", text), out);
        self.stage = Stage::Over;
    }

    /// Appends the response to a metrics request.
    pub fn show(&mut self, figures: &str, out: &mut Vec<u8>) {
        if let Stage::Asked(manner, Page::Figures) = self.stage {
            manner.bytes(FIGURES, figures, out);
            self.stage = after(manner);
        }
    }

    pub fn answer(&mut self, answer: &Answer, out: &mut Vec<u8>) {
        match std::mem::take(&mut self.stage) {
            Stage::Admitting(mut admitting) => {
                let manner = admitting.manner;
                self.stage = match answer {
                    Answer::Account { told: AccountTold::Account(AccountInfo { name, .. }), .. } => {
                        let Admitting { request, key, now_ms, .. } = *admitting;
                        let served = route(&request)
                            .and_then(|route| self.serve(&request, route, (key, name), manner, now_ms, out));
                        served.unwrap_or_else(|refusal| {
                            manner.refuse(&refusal, out);
                            after(manner)
                        })
                    }
                    Answer::Refused { code, text, .. } => self.abort(manner, &Refusal::of(*code, text), out),
                    Answer::Fatal { text } => self.abort(Manner::default(), &Refusal::new(503, "busy", text), out),
                    Answer::Welcome { .. } => {
                        admitting.welcomes += 1;
                        if admitting.welcomes == 2 {
                            self.wishes.push_back(Said::Ask(Ask::Account {
                                id: 0,
                                once: 0,
                                ask: AccountAsk::Whoami.into(),
                            }));
                        }
                        Stage::Admitting(admitting)
                    }
                    _ => Stage::Admitting(admitting),
                };
            }
            Stage::Authorizing(mut authorizing) => match authorizing.record(answer) {
                Ok(false) => self.stage = Stage::Authorizing(authorizing),
                Ok(true) => {
                    let (stage, rooms) = authorizing.accept(out);
                    self.stage = stage;
                    rooms.iter().for_each(|room| self.answer(room, out));
                }
                Err(refusal) => self.stage = self.abort(authorizing.manner, &refusal, out),
            },
            Stage::Asked(manner, page) => {
                self.stage = match answer {
                    Answer::Fatal { text } => {
                        Manner::default().refuse(&Refusal::new(503, "busy", text), out);
                        Stage::Over
                    }
                    _ if page.respond(manner, answer, out) => after(manner),
                    _ => Stage::Asked(manner, page),
                };
            }
            Stage::Following(mut follower) => {
                let (asks, is_done) = follower.hear(answer);
                self.wishes.extend(asks.into_iter().map(Said::Ask));
                // A rejected subscription would silently miss messages, so close and let the client reconnect.
                let is_broken = matches!(answer, Answer::Fatal { .. } | Answer::Refused { .. });
                match follower.form {
                    Form::Socket if is_done || is_broken => out.extend_from_slice(&socket::closing(socket::NORMAL)),
                    _ if is_done => out.extend_from_slice(stream::END),
                    _ => {}
                }
                self.stage = if is_done || is_broken { Stage::Over } else { Stage::Following(follower) };
            }
            Stage::Talking(mut speaker) => {
                speaker.hear(answer);
                page::told::answer(answer, &self.access.servers, out);
                let is_over = matches!(answer, Answer::Fatal { .. });
                if is_over {
                    out.extend_from_slice(&socket::closing(socket::NORMAL));
                }
                self.stage = if is_over { Stage::Over } else { Stage::Talking(speaker) };
            }
            Stage::Idle => {
                if let Answer::Fatal { text } = answer {
                    let status = if self.parser.has_begun() { 408 } else { 503 };
                    Manner::default().refuse(&Refusal::new(status, "closed", text), out);
                    self.stage = Stage::Over;
                }
            }
            Stage::Over => self.stage = Stage::Over,
        }
    }
}

const PLAIN: &str = "text/plain; charset=utf-8";
/// The Prometheus text format.
const FIGURES: &str = "text/plain; version=0.0.4; charset=utf-8";

/// The exact body that Alertmanager and Slack clients expect on success.
const OK: &str = "ok";

fn after(manner: Manner) -> Stage {
    if manner.stays { Stage::Idle } else { Stage::Over }
}

#[cfg(test)]
mod tests;
