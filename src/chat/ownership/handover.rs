//! Passes a leaver's duties and rooms on, and tells each room what it has lost.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::dependents::{Cause, Dependents, Entry};
use super::{OwnershipChange, Transfer, access};
use crate::chat::alerts::announcements::Announcement;
use crate::chat::operation::{Mentions, ON_CALL};
use crate::model::{DependentEffect, DependentKind, Privacy, RoomRole, list_accounts};
use crate::types::{AccountId, FeatureLevel, RoomId};

/// One sentence of a room's notice, and whom it must reach.
enum News {
    Plain(String),
    Everyone(String),
    Successor(AccountId, String),
}

impl Transfer<'_> {
    /// Acts on the dependents of an account that has just been changed. `is_voluntary` means that it has made the change itself.
    pub fn hand_over(&mut self, dependents: &Dependents, change: Option<&OwnershipChange>, is_voluntary: bool) {
        let (successor, passes_rooms) = match change {
            Some(OwnershipChange::Offboard { successor, pass_rooms, .. }) => (successor.as_ref(), *pass_rooms),
            _ => (None, false),
        };
        let (account, mut news) = (&dependents.account, BTreeMap::<RoomId, Vec<News>>::new());
        for (&(kind, _, effect), entry) in &dependents.entries {
            for &room in &entry.rooms {
                let can_read = |id| self.rooms.get(room).is_some_and(|room| access!(self).can_read(id, room));
                let sentence = match (kind, successor.filter(|(id, _)| can_read(*id))) {
                    (DependentKind::OnCall | DependentKind::Escalation, Some((id, name))) => {
                        self.alerts.replace_user(self.env, room, [account.id, *id]);
                        let duty = match kind {
                            DependentKind::OnCall if self.alerts.rotation(room).is_some() => "in the rotation",
                            DependentKind::OnCall => "on call",
                            _ => "in the escalation",
                        };
                        Some(News::Successor(*id, format!("@{name} replaces them {duty}.")))
                    }
                    (DependentKind::OwnedRooms, successor) if passes_rooms => {
                        self.pass_room(room, successor.map(|it| it.0))
                    }
                    (DependentKind::Bot, _) if is_voluntary && !dependents.cause.is_departure() => None,
                    // The room was told at the suspension.
                    _ if account.is_suspended && (kind != DependentKind::TeamToken || account.is_integration()) => None,
                    _ => self.describe_loss(room, (kind, effect), entry),
                };
                news.entry(room).or_default().extend(sentence);
            }
        }
        let name = &account.name.shown;
        let cause = match dependents.cause {
            Cause::Suspend { .. } => format!("The account {name} is suspended."),
            Cause::Delete => format!("The account {name} was deleted."),
            _ => format!("Keys of {name} were revoked."),
        };
        for (room, news) in news.into_iter().filter(|(_, news)| !news.is_empty()) {
            self.alerts.announce(access!(self), room, compose(cause.clone(), news));
        }
    }

    /// Tells the administrators which senders a directory sync has stopped and which accounts it has not, because it runs unattended.
    pub fn report_sync(&mut self, Dependents { account, entries, .. }: &Dependents) {
        let stopped = entries.iter().filter_map(|((kind, ..), entry)| match kind {
            DependentKind::Bot => Some(entry.bot.as_ref()?.shown.to_string()),
            DependentKind::Token => {
                let id = entry.keys.first()?;
                Some(format!("the token {} ({})", id.short(), self.accounts.key(id)?.label))
            }
            _ => None,
        });
        let (stopped, name) = (Vec::from_iter(stopped).join(", "), &account.name.shown);
        let sponsored = if self.env.level >= FeatureLevel::SPONSORS {
            self.accounts.sponsored_by(&account.name.folded)
        } else {
            Vec::new()
        };
        let sponsored = list_accounts(sponsored.iter().map(|account| &*account.name.shown));
        let news = [
            (!sponsored.is_empty())
                .then(|| format!("They have given access to these accounts, so check who uses each: {sponsored}.")),
            (!stopped.is_empty())
                .then(|| format!("Adopt or replace what is still needed. These have stopped: {stopped}.")),
        ];
        let news = Vec::from_iter(news.into_iter().flatten().map(News::Everyone));
        if !news.is_empty() {
            self.alerts.audit(access!(self), compose(format!("A directory sync has suspended {name}."), news));
        }
    }

    /// Tells the rooms of a restored account's bots, which were told at its suspension.
    pub fn announce_restored_bots(&mut self, Dependents { account, entries, .. }: &Dependents) {
        let mut news = BTreeMap::<RoomId, Vec<News>>::new();
        let own = entries.iter().filter(|((kind, ..), _)| *kind == DependentKind::Bot || account.is_integration());
        for (bot, rooms) in own.filter_map(|(_, entry)| Some((entry.bot.as_ref()?, &entry.rooms))) {
            for &room in rooms {
                news.entry(room).or_default().push(News::Plain(format!("{} can post here again.", bot.shown)));
            }
        }
        let cause = format!("The account {} is restored.", account.name.shown);
        news.into_iter()
            .for_each(|(room, news)| self.alerts.announce(access!(self), room, compose(cause.clone(), news)));
    }

    /// Gives a room another owner. A private room passes only to a member, so that it gains no reader.
    fn pass_room(&mut self, room: RoomId, successor: Option<AccountId>) -> Option<News> {
        let group = self.rooms.get(room)?.group.as_deref()?;
        let is_eligible = |(id, role): &(_, RoomRole)| *role >= RoomRole::Member && self.accounts.is_active_user(*id);
        let owner = match group.privacy {
            Privacy::Everybody => successor?,
            _ => {
                group
                    .roles()
                    .filter(is_eligible)
                    .max_by_key(|(id, role)| (Some(*id) == successor, *role, Reverse(*id)))?
                    .0
            }
        };
        self.rooms.set_role(room, owner, Some(RoomRole::Owner)).ok()?;
        Some(News::Plain(format!("{} is now an owner of this room.", self.accounts.get(owner)?.name.shown)))
    }

    fn describe_loss(&self, room: RoomId, what: (DependentKind, DependentEffect), entry: &Entry) -> Option<News> {
        Some(match what {
            (DependentKind::OnCall | DependentKind::Escalation, DependentEffect::Unreachable) => {
                News::Plain("They have no destination left, so pages of this room reach them only in a client.".into())
            }
            // The rotation has a notice of its own.
            (DependentKind::OnCall, _) if self.alerts.rotation(room).is_some() => return None,
            (DependentKind::OnCall, _) if self.alerts.readers_among(access!(self), room, &[ON_CALL]).is_empty() => {
                News::Everyone("No one is on call now; put a user on call with `/oncall NAME`.".into())
            }
            (DependentKind::OnCall, _) => News::Plain("They are no longer on call.".into()),
            (DependentKind::Escalation, _) => {
                News::Plain("The escalation skips them; review it with `/escalate`.".into())
            }
            (DependentKind::Monitors, _) => {
                News::Plain("A monitor accepts only their pings; change that with `/monitor NAME senders`.".into())
            }
            (DependentKind::TakenAlerts, _) => News::Plain("The alerts that they had taken are released.".into()),
            (DependentKind::Bot | DependentKind::TeamToken, DependentEffect::Disabled | DependentEffect::Ended) => {
                let bot = entry.bot.as_ref().filter(|bot| !self.has_token_for(bot, room))?;
                News::Everyone(format!("{} can no longer post here; tell an administrator if it is needed.", bot.shown))
            }
            _ => return None,
        })
    }
}

fn compose(mut text: String, news: Vec<News>) -> Announcement {
    let mut mentions = Mentions::default();
    for item in &news {
        let (News::Plain(sentence) | News::Everyone(sentence) | News::Successor(_, sentence)) = item;
        let sentence = format!(" {sentence}");
        if !text.contains(&sentence) {
            text += &sentence;
        }
        match item {
            News::Plain(_) => {}
            News::Everyone(_) => mentions.everyone = true,
            News::Successor(id, _) => mentions.accounts = vec![*id],
        }
    }
    Announcement { text: if mentions.everyone { format!("@all {text}") } else { text }, mentions }
}
