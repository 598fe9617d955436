//! Checks what a server has disclosed to a client against the model at that server's applied position.

use syncnet::internals::{IdentityResponse, OwnershipResponse};
use syncnet::model::{AccountRequest, AccountRole, AdminRequest, AuthMode, BackupResponse, Request, RoomEvent};
use syncnet::types::{Lamport, LogIndex, RoomId, Seq};

use super::checker::Checker;
use super::credentials::accepts_password;
use super::files::{self, FileDisclosure};
use super::members::{self, MemberResponse};
use super::model::{Context, Credential, Model, Permission};
use super::notifications::Notification;
use super::operations::Actor;
use super::timeline::{Author, DELETED};
use super::{denials, destinations, identities, names, ownership_reads, selections};
use crate::sim::tolerances::{Tolerance, attempt, tolerate};

/// A piece of information that a response reveals, independent of the protocol.
#[derive(Clone, Debug)]
pub enum Disclosure {
    /// The room exists, or something has happened in it.
    Room(RoomId),
    /// The result of a lookup by name, and whether it has more than the id.
    Lookup(RoomId, bool),
    /// The text of a message, edit or reminder.
    Text {
        lamport: Lamport,
        text: String,
        is_search_hit: bool,
    },
    /// A room's events, starting with the first.
    History(RoomId, Vec<RoomEvent<'static>>),
    /// The only page of a response to `Request::Messages`.
    Selection(Vec<RoomEvent<'static>>),
    /// The messages of an account's files.
    OwnFiles(Vec<(RoomId, Seq)>),
    /// The extent of a page of history. The aging mix checks that its contents are complete.
    HistoryPage,
    /// The user directory.
    Users,
    /// A user is typing in the room.
    Typing(RoomId),
    /// A non-empty response to `who`.
    Members,
    /// A history check has compared an event.
    Fingerprint,
    Identity {
        name: String,
        is_administrator: bool,
    },
    Keys,
    /// The list of accounts, invitations or settings.
    Directory,
    Membership(MemberResponse),
    Notification(Notification),
    Backup(BackupResponse),
    File(FileDisclosure),
    /// An account request has succeeded.
    Success,
    /// A request has failed for lack of a permission, or because its room seems not to exist.
    Denial,
    Ownership(Box<OwnershipResponse>),
    SignOn(Box<IdentityResponse>),
    /// The numbers of the caller's destinations.
    Destinations(Vec<u64>),
}

#[derive(Clone, Debug)]
pub struct Read {
    pub disclosure: Disclosure,
    pub credentials: Vec<Credential>,
    pub context: Context,
    /// The strictest mode that the other servers' files had when they last told this server. It enforces that too.
    pub heard_auth: AuthMode,
    /// The range of applied log positions during which the server produced the response. For streamed events, both ends
    /// are equal.
    pub applied: (LogIndex, LogIndex),
    /// The pending requests with the same id as the response, each with the server's applied position at the time it
    /// was sent.
    pub requests: Vec<(LogIndex, Request)>,
    /// The server's time when the first of these requests was sent.
    pub sent_ms: u64,
}

impl Read {
    /// Returns the position at which the request was sent, if the server may have authorized it long before the response.
    fn authorized_since(&self) -> Option<LogIndex> {
        let is_slow = |request: &Request| match self.disclosure {
            // A search collects its hits over several loop iterations.
            Disclosure::Text { is_search_hit: true, .. } => {
                matches!(request, Request::Search { .. } | Request::SearchFiles { .. } | Request::Messages { .. })
            }
            // It may have waited for a password hash and the provider.
            Disclosure::SignOn(_) => matches!(request, Request::Account { .. }),
            // A change is authorized before it is passed to the leader.
            Disclosure::Membership(_) => true,
            _ => false,
        };
        self.requests.iter().filter(|(_, request)| is_slow(request)).map(|(sent, _)| *sent).min()
    }
}

/// Checks a read. Returns the name of the coverage counter to increment.
pub fn check(checker: &Checker, read: &Read) -> Result<&'static str, String> {
    attempt(|| check_at_response(checker, read)).or_else(|text| {
        let sent = read.authorized_since().ok_or(text)?;
        tolerate(Tolerance::RevokedPermissionUsed);
        let since_sent = Read { applied: (sent.min(read.applied.0), read.applied.1), ..read.clone() };
        // A token loses its permissions with time, too.
        let context = Context { time_ms: read.sent_ms, ..read.context };
        attempt(|| check_at_response(checker, &since_sent))
            .or_else(|_| check_at_response(checker, &Read { context, ..since_sent }))
    })
}

fn check_at_response(checker: &Checker, read: &Read) -> Result<&'static str, String> {
    let context = read.context;
    let holds_since = |from, rule: &dyn Fn(&Model, Credential) -> bool| {
        checker.models(from, read.applied.1).any(|model| read.credentials.iter().any(|it| rule(model, *it)))
    };
    let holds = |rule: &dyn Fn(&Model, Credential) -> bool| holds_since(read.applied.0, rule);
    let permits = |permission| holds(&|model, credential| model.permits(credential, permission, context));
    let may_select =
        |it: &Request| matches!(it, Request::Messages { query, .. } if permits(Permission::Read(query.room)));
    let mut requests = read.requests.iter().map(|(_, request)| request);
    let mut account_requests = read.requests.iter().filter_map(|(sent, request)| match request {
        Request::Account { ask, .. } => Some((*sent, &**ask)),
        _ => None,
    });
    let (kind, is_permitted) = match &read.disclosure {
        Disclosure::Room(room) => ("rooms and events read", permits(Permission::Read(*room))),
        Disclosure::Typing(room) => ("typing signals read", permits(Permission::Read(*room))),
        Disclosure::Lookup(room, has_details) => {
            let means = |name| holds(&|model, credential| names::means(model, credential, name, *room, context));
            let is_meant = requests.any(|request| matches!(request, Request::Lookup { name, .. } if means(name)));
            ensure!(is_meant, "a lookup led to the wrong room");
            ("lookups read", permits(Permission::Read(*room)) || (!has_details && permits(Permission::Post(*room))))
        }
        Disclosure::Text { lamport, text, is_search_hit } => {
            let room = check_text(checker, *lamport, files::own_text(text), read.applied)?;
            let kind = if text == DELETED { "deleted texts hidden" } else { "texts read" };
            let mut rooms = checker.notices.get(lamport).into_iter().chain([&room]);
            (if *is_search_hit { "search hits read" } else { kind }, rooms.any(|room| permits(Permission::Read(*room))))
        }
        Disclosure::History(room, items) => {
            checker.timelines.get(room).map_or(Ok(()), |timeline| timeline.check_folded(items))?;
            ("histories folded", true)
        }
        Disclosure::Selection(events) => (selections::check(checker, events, read)?, requests.any(may_select)),
        Disclosure::HistoryPage => ("pages of history read", requests.any(may_select)),
        Disclosure::Users => {
            let is_logged_in = |model: &Model, credential| {
                let key = model.key(credential, context);
                key.is_some_and(|key| model.permits(credential, Permission::ManageAccount(key.account), context))
            };
            ("user directories read", holds(&is_logged_in))
        }
        Disclosure::OwnFiles(files) => {
            let is_owner = |model: &Model, credential| {
                let Some(key) = model.key(credential, context) else { return false };
                let is_own = |(room, seq): &(RoomId, Seq)| {
                    let author = checker.timelines.get(room).and_then(|it| Some(it.messages.get(seq)?.author));
                    matches!(author, Some(Author::Account(id) | Author::Bot(id, _)) if id == key.account)
                        && model.permits(credential, Permission::Read(*room), context)
                };
                model.permits(credential, Permission::ManageAccount(key.account), context) && files.iter().all(is_own)
            };
            ("file lists read", holds(&is_owner))
        }
        Disclosure::Members => {
            let may_read = |request| matches!(request, &Request::Who { room, .. } if permits(Permission::Read(room)));
            ("member lists read", requests.any(may_read))
        }
        Disclosure::Fingerprint => {
            let may_read =
                |it| matches!(it, &Request::CheckHistory { mark, .. } if permits(Permission::Read(mark.room)));
            ("fingerprints read", requests.any(may_read))
        }
        Disclosure::Identity { name, is_administrator } => {
            let is_own = |model: &Model, credential| match model.key(credential, context) {
                Some(key) if key.bot.is_some() => key.bot.as_ref() == Some(name) && !is_administrator,
                Some(key) => {
                    let has_rank = model.accounts[&key.account].rank == AccountRole::Administrator;
                    model.account_named(name) == Some(key.account) && has_rank == *is_administrator
                }
                None => credential == Credential::Operator && name.is_empty(),
            };
            ("identities read", holds(&is_own))
        }
        Disclosure::Keys => {
            let owns = |name| {
                holds(&|model, credential| {
                    let account = model.account_named(name);
                    account.is_some_and(|id| model.permits(credential, Permission::ManageAccount(id), context))
                })
            };
            let is_own =
                account_requests.any(|(_, request)| matches!(request, AccountRequest::Keys { name } if owns(name)));
            ("key lists read", is_own || permits(Permission::Administer))
        }
        Disclosure::Notification(notification) => {
            notification.check_text(checker, read.applied.0)?;
            (notification.counter(), holds(&|model, it| notification.is_permitted(checker, read, model, it)))
        }
        Disclosure::Destinations(listed) => {
            let are_own = |model: &Model, credential| {
                let actor = Actor::new(model, credential, context);
                actor.is_unrestricted(model) && actor.account.is_some_and(|it| destinations::of(model, it) == *listed)
            };
            ("destination lists read", holds(&are_own))
        }
        Disclosure::Ownership(response) => (
            ownership_reads::counter(response),
            holds(&|model, it| ownership_reads::is_permitted(model, Actor::new(model, it, context), response, read)),
        ),
        Disclosure::SignOn(response) => (
            "sign-on responses read",
            holds(&|model, it| identities::may_read(model, Actor::new(model, it, context), response, read)),
        ),
        Disclosure::Denial => return denials::check_response(checker, read),
        Disclosure::Backup(response) => return checker.backups.check_response(response, read),
        Disclosure::File(disclosure) => return files::check(checker, disclosure, read),
        Disclosure::Membership(response) => return members::check(checker, *response, read),
        Disclosure::Directory => ("account lists read", permits(Permission::Administer)),
        // The effects of account requests are checked through the log. A login or a `user add` with a wrong password
        // must fail even if it would have no effect, and so must an unauthorized time reset, so check those here.
        Disclosure::Success => {
            let is_plausible = account_requests.any(|(sent, request)| match request {
                AccountRequest::Login { name, password, .. } => {
                    holds_since(sent, &|model, _| accepts_password(model, name, password))
                }
                AccountRequest::Administer(AdminRequest::Add { name, password, rank }) => {
                    holds_since(sent, &|model, _| {
                        let account = model.account_named(name).map(|id| &model.accounts[&id]);
                        account.is_none_or(|account| account.password == password.0 && account.rank >= *rank)
                    })
                }
                AccountRequest::Administer(AdminRequest::ResetTime { .. }) => permits(Permission::Administer),
                _ => true,
            });
            ensure!(is_plausible, "a login, user add or time reset with a wrong password or rank was acknowledged");
            ("account requests acknowledged", true)
        }
    };
    ensure!(is_permitted, "unauthorized read");
    Ok(kind)
}

/// Checks that a text is hidden if and only if its message is deleted. Returns the message's room.
fn check_text(
    checker: &Checker,
    lamport: Lamport,
    text: &str,
    applied: (LogIndex, LogIndex),
) -> Result<RoomId, String> {
    let event = checker.events.get(&lamport).ok_or("the text is not in the log")?;
    let message = &checker.timelines[&event.room].messages[&event.subject()];
    if text == DELETED {
        let is_deleted = message.maybe_deleted_at.is_some_and(|index| index <= applied.1);
        ensure!(is_deleted, "a message is hidden although it was not deleted: {message:?}");
    } else {
        ensure!(!message.is_deleted(applied.0), "a deleted text is readable: {message:?}");
        if message.maybe_deleted_at.is_some_and(|index| index <= applied.0) {
            tolerate(Tolerance::DeletedTextReadable);
        }
        ensure!(super::codecs::text_of(event) == Some(text), "the text differs from {event:?}");
    }
    Ok(event.room)
}
