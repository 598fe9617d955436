//! Requests about accounts. Passwords are hashed by a thread of the server, then the change goes into the log. It is repeated until it is
//! applied or nobody waits for it any more: a change that is given twice comes to the same. [`asks`] has the requests one by one.

mod asks;

use std::collections::BTreeMap;
use std::sync::Arc;

use super::connections::Caller;
use super::identity::ACCOUNTS;
use super::pace::Pace;
use super::{Effect, Node};
use crate::chat::admission;
use crate::chat::command::{AccountCommand, By, Change, Command, KeyId, NewKey, PasswordHash};
use crate::limits;
use crate::rng::Rng;
use crate::talk::{AccountAsk, AccountTold, Answer, Code, Hidden, Name};
use crate::types::{ConnId, Origin, Span, Tick};

/// How long a change may go without being applied before it is given again.
const AGAIN: Span = Span::from_ms(1_000);

/// What the hashing thread is to do. Each part takes the same time, whatever comes of it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct HashJob {
    /// Whether the password is that of the hash; without a hash it is compared with one that no password has.
    pub check: Option<(Hidden, Option<PasswordHash>)>,
    /// A password that needs a hash.
    pub make: Option<Hidden>,
}

/// What came of it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Hashed {
    pub is_right: bool,
    pub made: Option<PasswordHash>,
}

/// Who waits for an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Asker {
    conn: ConnId,
    id: u64,
    /// By which the change is known again.
    once: u64,
}

/// A log-in that waits until this server knows all that was committed. A server that is behind would call a new password wrong.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Login {
    asker: Asker,
    name: Name,
    password: Hidden,
    key: NewKey,
}

/// A change on its way into the log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Coming {
    asker: Asker,
    command: AccountCommand<'static>,
    again: Tick,
    until: Tick,
}

/// What is being done about accounts.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Desk {
    rng: Rng,
    /// The number of the last hash job. The server assigns it, so that no request can receive another's result.
    last_job: u64,
    /// Changes that wait for a hash, by job number.
    hashing: BTreeMap<u64, (Asker, AccountCommand<'static>)>,
    /// By their tickets.
    coming: BTreeMap<u64, Coming>,
    /// Tries of passwords, by the name and where they come from, and by each alone.
    tries: Pace<(Arc<str>, Origin)>,
    tries_of_all: (Pace<Arc<str>>, Pace<Origin>),
    /// Changes, by who wants them: each costs a look at every session.
    changes: Pace<Changer>,
}

/// Who wants something changed: a key, or somebody without one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Changer {
    Key(KeyId),
    From(Origin),
}

impl Desk {
    pub fn new(seed: u64) -> Desk {
        let ahead = limits::LOGIN_TRIES_AHEAD;
        Desk {
            rng: Rng::new(seed ^ 0xACC0),
            last_job: 0,
            hashing: BTreeMap::new(),
            coming: BTreeMap::new(),
            tries: Pace::new(ahead),
            tries_of_all: (Pace::new(ahead), Pace::new(ahead)),
            changes: Pace::new(limits::ACCOUNT_CHANGES_AHEAD),
        }
    }

    pub fn deadline(&self) -> Option<Tick> {
        self.coming.values().map(|coming| coming.again.min(coming.until)).min()
    }

    /// The connection is gone. What is being hashed for it keeps its place until that is done.
    pub fn forget(&mut self, conn: ConnId) {
        self.coming.retain(|_, coming| coming.asker.conn != conn);
    }
}

impl Node {
    pub(super) fn take_account_ask(&mut self, conn: ConnId, id: u64, once: u64, ask: AccountAsk) {
        if self.state.level() < ACCOUNTS {
            if self.behind(ACCOUNTS).is_empty() {
                return self.refuse(conn, id, Code::Busy);
            }
            let text = self.held_back(ACCOUNTS);
            return self.reply(conn, Answer::Refused { id, code: Code::NotYet, text });
        }
        // It was asked before, at whichever server.
        let told = match self.state.accounts().outcome_of(once) {
            Some(outcome) => outcome.map(|()| Some(AccountTold::Done)),
            None => self.answer_account_ask(Asker { conn, id, once }, ask),
        };
        match told {
            Ok(Some(told)) => self.reply(conn, Answer::Account { id, told }),
            Ok(None) => {}
            Err(code) => self.refuse(conn, id, code),
        }
    }

    /// The wait is over; `fresh` unless there was no quorum.
    pub(super) fn log_in(&mut self, Login { asker, name, password, key }: Login, fresh: bool) {
        let tried = if fresh { self.try_password(asker.conn, &name) } else { Err(Code::Busy) };
        let begun = tried.and_then(|()| {
            let account = self.state.accounts().named(&name.folded);
            let check = Some((password, account.and_then(|account| account.password.clone())));
            // One who isn't there takes as long to be refused.
            let (account, generation) =
                account.map_or_else(Default::default, |account| (account.id, account.generation));
            let change = Change::AddKey { account, generation, key };
            let command = self.account_command(asker, By::Nobody, &name.shown, &name.shown, change);
            self.hash(asker, command, HashJob { check, make: None })
        });
        if let Err(code) = begun {
            self.refuse(asker.conn, asker.id, code);
        }
    }

    /// A try of a password or invitation. The servers share what the cluster allows.
    fn try_password(&mut self, conn: ConnId, name: &Name) -> Result<(), Code> {
        let origin = self.origin_of(conn);
        let cost = limits::LOGIN_TRY_TIME.times(self.config.servers.len() as u64);
        // Others who try a name, or others from the same network, hold somebody up only if they are many.
        let small = Span(cost.0 / limits::LOGIN_TRIES_SHARED);
        let (now, name) = (self.now.tick, Arc::clone(&name.folded));
        let (own, (of_name, of_origin)) = (&mut self.desk.tries, &mut self.desk.tries_of_all);
        let key = (Arc::clone(&name), origin);
        let waits = [own.wait(now, &key), of_name.wait(now, &name), of_origin.wait(now, &origin)];
        if waits.iter().any(Option::is_some) {
            return Err(Code::TooManyTries);
        }
        own.spend(now, key, cost);
        of_name.spend(now, name, small);
        of_origin.spend(now, origin, small);
        Ok(())
    }

    fn account_command(
        &mut self,
        asker: Asker,
        by: By,
        author: &str,
        name: &str,
        change: Change,
    ) -> AccountCommand<'static> {
        let (author, name) = (author.to_string().into(), name.to_string().into());
        let ticket = if asker.once == 0 { self.desk.rng.draw() } else { asker.once };
        AccountCommand { ticket, by, author, name, change }
    }

    /// Has a password looked at before the change is made.
    fn hash(&mut self, asker: Asker, command: AccountCommand<'static>, job: HashJob) -> Result<(), Code> {
        if self.desk.hashing.len() >= limits::HASHES_MAX {
            return Err(Code::Busy);
        }
        self.desk.last_job += 1;
        self.desk.hashing.insert(self.desk.last_job, (asker, command));
        self.effects.push_back(Effect::Hash(self.desk.last_job, job));
        Ok(())
    }

    pub(super) fn hashed(&mut self, job: u64, hashed: Hashed) {
        let Some((asker, mut command)) = self.desk.hashing.remove(&job) else { return };
        if !hashed.is_right {
            return self.refuse(asker.conn, asker.id, Code::WrongPassword);
        }
        if let Ok(name) = admission::fold_user(&command.name) {
            let origin = self.origin_of(asker.conn);
            self.desk.tries.forgive(&(name.folded, origin));
        }
        match &mut command.change {
            Change::Register { password: hash, .. } | Change::Password { hash, .. } => *hash = hashed.made,
            _ => {}
        }
        if let Err(code) = self.send_change(asker, command) {
            self.refuse(asker.conn, asker.id, code);
        }
    }

    fn give(&mut self, asker: Asker, by: By, author: &str, name: &str, change: Change) -> Result<(), Code> {
        let command = self.account_command(asker, by, author, name, change);
        self.send_change(asker, command)
    }

    fn send_change(&mut self, asker: Asker, command: AccountCommand<'static>) -> Result<(), Code> {
        if self.desk.coming.len() >= limits::ACCOUNT_CHANGES_MAX {
            return Err(Code::Busy);
        }
        let now = self.now.tick;
        let who = match command.by {
            By::Operator => None,
            By::Key(key) => Some((Changer::Key(key), limits::ACCOUNT_CHANGE_TIME)),
            By::Nobody => {
                let origin = self.origin_of(asker.conn);
                let is_new = matches!(command.change, Change::Register { .. }) && origin != Origin(0);
                let cost = if is_new { limits::REGISTER_TIME } else { limits::ACCOUNT_CHANGE_TIME };
                Some((Changer::From(origin), cost.times(self.config.servers.len() as u64)))
            }
        };
        if let Some((who, cost)) = who {
            if self.desk.changes.wait(now, &who).is_some() {
                return Err(Code::TooFast);
            }
            self.desk.changes.spend(now, who, cost);
        }
        self.push_command(&Command::Account(command.clone().into()));
        let (again, until) = (now.after(AGAIN), now.after(limits::AGENT_PATIENCE));
        self.desk.coming.insert(command.ticket, Coming { asker, command, again, until });
        Ok(())
    }

    /// A change was applied, perhaps one of somebody who waits here.
    pub(super) fn changed(&mut self, ticket: u64, result: Result<(), Code>) {
        if let Some(Coming { asker: Asker { conn, id, .. }, command, .. }) = self.desk.coming.remove(&ticket) {
            match result {
                Ok(()) => {
                    // Whoever has just shown a password speaks for the account here, too.
                    if let (By::Nobody, Change::AddKey { key, .. } | Change::Register { key: Some(key), .. }) =
                        (command.by, &command.change)
                    {
                        self.connections.identify(conn, Caller::Key(key.id));
                    }
                    self.reply(conn, Answer::Account { id, told: AccountTold::Done });
                }
                Err(code) => self.refuse(conn, id, code),
            }
        }
        self.review();
    }

    /// Gives changes again that may be lost, and gives up on those for which nobody waits any more.
    pub(super) fn repeat_changes(&mut self) {
        let now = self.now.tick;
        let due = |coming: &&Coming| coming.again <= now || coming.until <= now;
        let due: Vec<u64> = self.desk.coming.values().filter(due).map(|coming| coming.command.ticket).collect();
        for ticket in due {
            let Some(coming) = self.desk.coming.get_mut(&ticket) else { continue };
            if coming.until <= now {
                let Asker { conn, id, .. } = coming.asker;
                self.desk.coming.remove(&ticket);
                let text = "there is no quorum now, and nobody can say whether it was done; ask again".to_string();
                self.reply(conn, Answer::Refused { id, code: Code::Busy, text });
                continue;
            }
            coming.again = now.after(AGAIN);
            let command = Command::Account(coming.command.clone().into());
            self.push_command(&command);
        }
    }
}
