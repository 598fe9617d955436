//! Rejects new names that look like existing ones (UTS #39). Names are checked against a local index before they are
//! proposed. The replicated state machine cannot do this check, because the Unicode tables differ between releases. The
//! leader repeats it for each [`NameClaim`], in `proposer::new_names`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::chat::accounts::identity_change::IdentityChange;
use crate::chat::command::{Change, Command};
use crate::chat::operation::GroupMention;
use crate::chat::{OwnershipChange, State};
use crate::model::{ErrorCode, Name, Operation, Privacy, RoomChange, bot_label};
use crate::protocol::webhooks::WebhookSender;
use crate::types::{AccountId, RoomId};

/// Returns the UTS #39 skeletons of a name's display form and case-folded form. Names that look alike share a skeleton.
fn skeletons(name: &Name) -> BTreeSet<String> {
    let skeleton = |text: &str| {
        let skeleton = unicode_security::skeleton(text).collect::<String>().to_lowercase();
        // Clients display these characters around names, and the server appends `+` if a proxy session's name is taken.
        skeleton.trim_matches([':', '@', '*', '+', '<', '>', '.', ',']).to_string()
    };
    BTreeSet::from([skeleton(&name.shown), skeleton(&name.folded)])
}

fn label_of(bot: &Name) -> Name {
    let [shown, folded] = [&bot.shown, &bot.folded].map(|name| bot_label(name).unwrap_or(name));
    Name::new(shown, folded)
}

fn label_skeletons(bot: &Name) -> impl Iterator<Item = String> + use<> {
    skeletons(&label_of(bot)).into_iter()
}

/// Returns whether two similar room names must not both exist. Two ASCII names never conflict, because scripts legitimately
/// create similar names such as `db1` and `dbl`.
fn rooms_conflict(one: &Name, other: &Name) -> bool {
    one.folded != other.folded && !(one.shown.is_ascii() && other.shown.is_ascii())
}

/// A new name that a command would give to an account, a bot or a room.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::node) enum NameClaim {
    Account(Name),
    /// A bot without an owner belongs to the team.
    Bot {
        name: Name,
        owner: Option<AccountId>,
    },
    Room {
        name: Name,
        renamed: Option<RoomId>,
        is_public: bool,
    },
}

impl NameClaim {
    /// `is_changing` tells whether a room may lose its name before the command is applied.
    pub fn of(state: &State, command: &Command<'_>, is_changing: impl Fn(RoomId) -> bool) -> Option<NameClaim> {
        if let Command::Account(command) = command {
            return NameClaim::of_change(&command.change);
        }
        let account = || {
            let key = state.session(command.head()?.session)?.key;
            state.accounts().principal(&key, state.clock().time_ms).account_id()
        };
        NameClaim::of_operation(state, account, command.act()?, is_changing)
    }

    pub fn of_change(change: &Change) -> Option<NameClaim> {
        match change {
            Change::Register { name, .. } | Change::Identity(IdentityChange::Register { name, .. }) => {
                Some(NameClaim::Account(name.clone()))
            }
            Change::AddBot { account, name, .. } => Some(NameClaim::Bot { name: name.clone(), owner: Some(*account) }),
            Change::Ownership(OwnershipChange::AddIntegration { name, .. }) => {
                Some(NameClaim::Bot { name: name.clone(), owner: None })
            }
            _ => None,
        }
    }

    fn of_operation(
        state: &State,
        account: impl Fn() -> Option<AccountId>,
        operation: &Operation<'_>,
        is_changing: impl Fn(RoomId) -> bool,
    ) -> Option<NameClaim> {
        let claim = |name: &Name, renamed, is_public| Some(NameClaim::Room { name: name.clone(), renamed, is_public });
        match operation {
            Operation::Create { room: name, or_find } => {
                let may_create = state.room_named(account(), &name.folded).is_none_or(|room| match room.privacy() {
                    Privacy::Everybody => is_changing(room.id),
                    // The former name of a private room leads to a new room only on request.
                    _ => !or_find,
                });
                if may_create { claim(name, None, true) } else { None }
            }
            Operation::Gather { name: Some(name), .. } => claim(name, None, false),
            Operation::Change { room, change: RoomChange::Name(name) } => {
                claim(name, Some(*room), state.room(*room).is_some_and(|it| it.privacy() == Privacy::Everybody))
            }
            _ => None,
        }
    }

    /// Returns the skeletons of the name, or of a bot's label.
    pub fn skeletons(&self) -> BTreeSet<String> {
        match self {
            NameClaim::Account(name) | NameClaim::Room { name, .. } => skeletons(name),
            NameClaim::Bot { name, .. } => skeletons(&label_of(name)),
        }
    }

    /// Returns whether [`Confusables::check_claim`] would reject this claim once `earlier`, with which it shares a skeleton,
    /// has been applied.
    pub fn conflicts_with(&self, earlier: &NameClaim) -> bool {
        match (self, earlier) {
            (NameClaim::Account(name), NameClaim::Account(other)) => name.folded != other.folded,
            (NameClaim::Bot { name, .. }, NameClaim::Account(other)) => label_of(name).folded != other.folded,
            (NameClaim::Bot { name, owner }, NameClaim::Bot { name: other, owner: other_owner }) => {
                owner != other_owner && name.folded != other.folded
            }
            (
                NameClaim::Room { name, renamed, .. },
                NameClaim::Room { name: other, renamed: other_room, is_public },
            ) => *is_public && (renamed.is_none() || renamed != other_room) && rooms_conflict(name, other),
            _ => false,
        }
    }
}

/// An index of names by skeleton. Ids are log indexes, so any id above `newest` has not been indexed yet.
#[derive(Clone, Debug, Default)]
struct SkeletonIndex {
    names: BTreeMap<u64, Name>,
    by_skeleton: BTreeSet<(String, u64)>,
    newest: u64,
}

impl SkeletonIndex {
    fn set(&mut self, id: u64, name: Option<&Name>) {
        for skeleton in self.names.remove(&id).iter().flat_map(skeletons) {
            self.by_skeleton.remove(&(skeleton, id));
        }
        if let Some(name) = name {
            self.by_skeleton.extend(skeletons(name).into_iter().map(|skeleton| (skeleton, id)));
            self.names.insert(id, name.clone());
        }
        self.newest = self.newest.max(id);
    }

    fn similar(&self, name: &Name) -> impl Iterator<Item = (u64, &Name)> {
        let with = |skeleton: String| self.by_skeleton.range((skeleton.clone(), 0)..=(skeleton, u64::MAX));
        skeletons(name).into_iter().flat_map(with).filter_map(|(_, id)| Some((*id, self.names.get(id)?)))
    }
}

#[derive(Clone, Debug, Default)]
pub(in crate::node) struct Confusables {
    accounts: SkeletonIndex,
    /// Contains only public rooms, because a rejection must not reveal that a private room exists.
    rooms: SkeletonIndex,
    /// The skeletons of the bots' labels, each with the bot's case-folded name. Some of those bots may no longer exist.
    bots: BTreeSet<(String, Arc<str>)>,
    /// The size at which those are removed.
    bots_max: usize,
}

impl Confusables {
    pub fn of(state: &State) -> Confusables {
        let mut index = Confusables::default();
        index.add_new(state);
        let accounts = state.accounts();
        let bots = accounts.bot_tokens(None).map(|(_, name)| name).chain(accounts.integrations().map(|it| &it.name));
        bots.for_each(|name| index.add_bot(state, name));
        index
    }

    /// Updates the index after a command was applied.
    pub fn applied(&mut self, state: &State, command: &Command<'_>) {
        match command {
            Command::Account(command) => match command.change {
                Change::Delete { account } if state.accounts().get(account).is_none() => {
                    self.accounts.set(account.0, None)
                }
                Change::Room(room, _) if state.room(room).is_none() => {
                    self.rooms.set(room.0, None);
                    self.add_new(state);
                }
                Change::AddBot { ref name, .. }
                | Change::Ownership(OwnershipChange::AddIntegration { ref name, .. }) => {
                    self.add_bot(state, name);
                    self.add_new(state);
                }
                _ => self.add_new(state),
            },
            _ => match command.act() {
                Some(Operation::Create { .. }) => self.add_new(state),
                Some(Operation::Change { room, .. }) if self.rooms.names.contains_key(&room.0) => {
                    self.rooms.set(room.0, state.room(*room).map(|room| &room.name));
                }
                _ => {}
            },
        }
    }

    fn add_bot(&mut self, state: &State, name: &Name) {
        if self.bots.len() >= self.bots_max {
            self.bots.retain(|(_, folded)| state.accounts().bot_named(folded).is_some());
            self.bots_max = 2 * self.bots.len();
        }
        self.bots.extend(label_skeletons(name).map(|skeleton| (skeleton, name.folded.clone())));
    }

    /// Checks the name of a new bot, which may resemble only the other bots of its owner. `None` stands for the team.
    pub fn check_bot(&self, state: &State, name: &Name, owner: Option<AccountId>) -> Result<(), ErrorCode> {
        let with = |skeleton: String| {
            self.bots.range((skeleton.clone(), Arc::default())..).take_while(move |it| it.0 == skeleton)
        };
        let mut holders =
            label_skeletons(name).flat_map(with).filter_map(|(_, folded)| state.accounts().bot_named(folded));
        let is_allowed = holders.all(|(holder, _)| owner.map_or(holder.is_integration(), |owner| owner == holder.id));
        if is_allowed { Ok(()) } else { Err(ErrorCode::ConfusableName) }
    }

    fn add_new(&mut self, state: &State) {
        for account in state.accounts().newer_than(AccountId(self.accounts.newest)) {
            self.accounts.set(account.id.0, Some(&account.name));
        }
        for room in state.rooms_after(RoomId(self.rooms.newest)) {
            self.rooms.set(room.id.0, (room.privacy() == Privacy::Everybody).then_some(&room.name));
        }
    }

    /// Checks a name for a session or an account. The exact name of an existing account passes, because the state
    /// machine decides who may use it.
    pub fn check_user(&self, state: &State, name: &Name) -> Result<(), ErrorCode> {
        let is_allowed = self.accounts.names.is_empty()
            || state.accounts().named(&name.folded).is_some_and(|account| account.name.shown == name.shown)
            || self.accounts.similar(name).all(|(_, other)| other.folded == name.folded);
        if is_allowed { Ok(()) } else { Err(ErrorCode::ConfusableName) }
    }

    /// Checks the name of a new account, which must not take over a mention of several users.
    pub fn check_account(&self, state: &State, name: &Name, by_administrator: bool) -> Result<(), ErrorCode> {
        if GroupMention::NAMES.contains(&&*name.folded) && state.accounts().named(&name.folded).is_none() {
            return Err(ErrorCode::ConfusableName);
        }
        self.check_author(state, name, by_administrator)
    }

    /// Checks the name of a new account or bot. Only an administrator may give an account the name of an integration.
    pub fn check_author(&self, state: &State, name: &Name, by_administrator: bool) -> Result<(), ErrorCode> {
        let own = skeletons(name);
        let mut reserved =
            WebhookSender::ALL.map(WebhookSender::name).into_iter().chain([crate::protocol::http::AUTHOR]);
        let is_reserved = reserved.any(|reserved| !skeletons(&reserved.into()).is_disjoint(&own))
            || own.iter().any(|it| it.ends_with("[bot]"));
        // Clients start event lines with `*` and print a colon after a name, so a name must not imitate either.
        let is_misleading = own.contains("") || name.folded.ends_with(':');
        if state.accounts().named(&name.folded).is_none() && (is_misleading || (is_reserved && !by_administrator)) {
            return Err(ErrorCode::ConfusableName);
        }
        self.check_user(state, name)
    }

    /// Checks the name that an operation would give to a session or a room.
    pub fn check(
        &self,
        state: &State,
        account: impl Fn() -> Option<AccountId>,
        operation: &Operation<'_>,
    ) -> Result<(), ErrorCode> {
        match operation {
            Operation::Rename { name } => self.check_user(state, name),
            _ => NameClaim::of_operation(state, account, operation, |_| false)
                .map_or(Ok(()), |it| self.check_claim(state, &it)),
        }
    }

    /// Checks a new name against those that exist. The state machine decides about a name that exists exactly.
    pub fn check_claim(&self, state: &State, claim: &NameClaim) -> Result<(), ErrorCode> {
        match claim {
            NameClaim::Account(name) => self.check_user(state, name),
            NameClaim::Bot { name, .. } if state.accounts().bot_named(&name.folded).is_some() => Ok(()),
            NameClaim::Bot { name, owner } => {
                self.check_user(state, &label_of(name)).and(self.check_bot(state, name, *owner))
            }
            NameClaim::Room { name, renamed, .. } => {
                let mut others = self.rooms.similar(name).filter(|(id, _)| Some(RoomId(*id)) != *renamed);
                if others.any(|(_, other)| rooms_conflict(name, other)) {
                    Err(ErrorCode::ConfusableName)
                } else {
                    Ok(())
                }
            }
        }
    }
}
