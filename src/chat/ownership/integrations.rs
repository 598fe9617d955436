//! Gives a new or adopted team integration its rooms.

use std::collections::{BTreeMap, BTreeSet};

use super::{Transfer, access};
use crate::chat::access::Access;
use crate::chat::accounts::credentials::NewKey;
use crate::chat::actor::{Actor, KeyId};
use crate::chat::alerts::Alerts;
use crate::chat::alerts::announcements::Announcement;
use crate::chat::authorization::{Permission, authorize};
use crate::chat::rooms::Room;
use crate::config::Capacity;
use crate::model::{ErrorCode, Name, Privacy, RoomRole};
use crate::types::{AccountId, RoomId};

/// Divides the private rooms of a bot's owner into those that it joins if it is adopted, and the others. It joins those in its
/// tokens' scopes and, with an unlimited token, those in which it is `used`.
fn divide_rooms<'a>(
    Access { accounts, rooms, .. }: Access<'a>,
    (owner, name): (AccountId, &Name),
    used: Option<&BTreeSet<RoomId>>,
) -> (Vec<&'a Room>, Vec<&'a Room>) {
    let tokens = accounts.tokens_of_bot(owner, name);
    let pinned = BTreeSet::from_iter(tokens.iter().flat_map(|token| accounts.pins(token)).flatten());
    let used = used.filter(|_| tokens.iter().any(|token| accounts.pins(token).next().is_none()));
    let private = rooms.private_rooms_of(owner).filter(|room| room.privacy() == Privacy::Members);
    private.partition(|room| pinned.contains(&room.id) || used.is_some_and(|used| used.contains(&room.id)))
}

/// Counts, for each of these tokens that is a personal bot's and unlimited, the rooms that would reject it after an adoption.
pub(crate) fn rooms_lost_by_adoption(
    access @ Access { accounts, .. }: Access<'_>,
    alerts: &Alerts,
    tokens: impl Iterator<Item = KeyId>,
) -> BTreeMap<KeyId, usize> {
    let unlimited = tokens.filter(|id| accounts.team_token(id).is_none() && accounts.pins(id).next().is_none());
    let bots =
        Vec::from_iter(unlimited.filter_map(|id| Some((id, accounts.bot(&id)?, accounts.author_of_token(&id)?))));
    let used = alerts.rooms_of_bots(&bots.iter().map(|(.., bot)| *bot).collect());
    bots.into_iter()
        .map(|(id, name, (author, owner))| (id, divide_rooms(access, (owner, name), used.get(&author)).1.len()))
        .collect()
}

impl Transfer<'_> {
    /// Adds a token to a team integration. The names of its rooms mean what they do for the caller, or else for the integration.
    /// Returns the rooms that it has joined.
    pub fn add_integration(
        &mut self,
        (by, author): (Actor, &str),
        name: &Name,
        key: &NewKey,
    ) -> Result<BTreeSet<RoomId>, ErrorCode> {
        let principal = self.accounts.principal_of_actor(self.env, by);
        let existing = self.accounts.named(&name.folded).map(|account| account.id);
        let (mut pins, mut joined) = (Vec::new(), BTreeSet::new());
        for issued in &key.reach.rooms {
            let own = self.rooms.resolve_for_account(principal.account_id(), issued)?;
            let Some(room) = own.or_else(|| self.rooms.find(existing, issued)) else { continue };
            if !self.rooms.is_visible(existing, room) {
                authorize(self.env.auth, principal, Permission::Moderate(room.into()))?;
                if room.group.as_ref().is_some_and(|it| it.size() >= self.env.capacity(Capacity::MembersPerRoom)) {
                    return Err(ErrorCode::TooManyPeople);
                }
                joined.insert(room.id);
            }
            pins.push((issued, room.id));
        }
        let account = self.accounts.add_team_token(self.env, by, name, key)?;
        pins.into_iter().for_each(|(issued, room)| self.accounts.pin_token(key.id, issued, room));
        for &room in &joined {
            self.join(
                room,
                (account, RoomRole::Member),
                format!("{author} added the team integration {}.", name.shown),
            );
        }
        Ok(joined)
    }

    /// Makes a personal bot a team integration. Returns false if it is one already.
    pub fn adopt(&mut self, author: &str, owner: AccountId, name: &Name) -> Result<bool, ErrorCode> {
        let (former, name) = match self.accounts.bot_named(&name.folded) {
            Some((account, _)) if account.is_integration() => return Ok(false),
            Some((account, name)) if account.id == owner => (account.name.shown.clone(), name.clone()),
            _ => return Err(ErrorCode::NoSuchIntegration),
        };
        let role_in = |room: &Room| Some((room.id, room.group.as_ref()?.role(owner)?.min(RoomRole::Member)));
        let used = self.alerts.rooms_of_bots(&[(self.accounts.bot_author(owner, &name), owner)].into());
        let (joined, lost) = divide_rooms(access!(self), (owner, &name), used.values().next());
        let is_unlimited = |token| self.accounts.pins(&token).next().is_none();
        let reached_all = self.accounts.tokens_of_bot(owner, &name).into_iter().any(is_unlimited);
        let lost = Vec::from_iter(lost.into_iter().filter(|_| reached_all).map(|room| room.id));
        let rooms = Vec::from_iter(joined.into_iter().filter_map(role_in));
        let account = self.accounts.adopt(self.env, owner, &name)?;
        self.sessions.transfer_name(&name.folded, account);
        self.rooms.reserve_names(owner, account);
        let cause = format!("{author} adopted {} from {former} for the team.", name.shown);
        // The administrator does not know these rooms, and only their members can let the bot back in.
        for room in lost {
            let text = format!("{cause} It can no longer post here, until a moderator types `/invite {}`.", name.shown);
            self.alerts.announce(access!(self), room, Announcement { text, ..Announcement::default() });
        }
        for (room, role) in rooms {
            self.join(room, (account, role), cause.clone());
            let is_plain = |it: &Room| self.rooms.find(Some(owner), &it.name.folded).is_some_and(|it| it.id == room);
            if self.rooms.get(room).is_some_and(is_plain) {
                self.rooms.claim_name(account, room);
            }
        }
        Ok(true)
    }

    /// Returns whether a bot has a working token whose scope includes a room.
    pub(super) fn has_token_for(&self, bot: &Name, room: RoomId) -> bool {
        let accounts = &*self.accounts;
        let tokens = accounts.bot_named(&bot.folded).map(|(owner, _)| accounts.tokens_of_bot(owner.id, bot));
        let reaches = |id| accounts.pins(id).next().is_none() || accounts.pins(id).any(|it| it == Some(room));
        tokens.iter().flatten().any(|id| accounts.token_state(id, self.env.clock.time_ms).works() && reaches(id))
    }

    /// Warns a room that has invited an integration in vain. Its token may be bound to another room of the same name.
    pub fn check_invited(&mut self, account: AccountId, id: RoomId) {
        let Some((bot, room)) = self.accounts.get(account).map(|it| &it.name).zip(self.rooms.get(id)) else { return };
        if !self.has_token_for(bot, id) {
            let text = format!(
                "{} has no working token for this room, so its posts do not arrive here. Ask an administrator to add one for \
                 `{}`.",
                bot.shown,
                room.numbered_name()
            );
            self.alerts.announce(access!(self), id, Announcement { text, ..Announcement::default() });
        }
    }

    fn join(&mut self, room: RoomId, (account, role): (AccountId, RoomRole), cause: String) {
        if self.rooms.set_role(room, account, Some(role)).is_ok() {
            self.rooms.confirm_integration(account, room);
            let text = format!("{cause} It can post in this room, but not read it. Administrators manage its token.");
            self.alerts.announce(access!(self), room, Announcement { text, ..Announcement::default() });
        }
    }
}
