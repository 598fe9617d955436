//! The model of the job monitors: who may ping them, and whom their alerts name. A room has at most one.

use syncnet::internals::{AlertChange, ClusterNotice, MonitorChange};
use syncnet::types::{AccountId, RoomId};

use super::model::{Credential, Model};
use super::operations::Actor;
use super::timeline::Author;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Monitor {
    /// If it is empty, all who can post may ping.
    senders: Vec<Author>,
    pub last_sender: Option<Author>,
}

pub fn accepts(model: &Model, room: RoomId, actor: Actor) -> bool {
    let senders = model.monitors.get(&room).map_or(&[][..], |it| &it.senders);
    senders.is_empty() || senders.iter().any(|it| it.is(actor.into()))
}

/// Applies a ping that was sent under the name `user`.
pub fn ping(model: &mut Model, room: RoomId, actor: Actor, user: &str) -> Result<&'static str, String> {
    ensure!(accepts(model, room, actor), "{actor:?} is not a sender of the monitor");
    let monitor = model.monitors.entry(room).or_default();
    if model.level_9_at.is_some() {
        let name = actor.account.filter(|_| actor.bot.is_none()).map_or(user, |id| &model.accounts[&id].name);
        model.pingers.insert((room, name.to_lowercase(), actor.account));
        monitor.last_sender = Some(actor.into());
    }
    Ok(if monitor.senders.is_empty() { "pings" } else { "pings by listed senders" })
}

pub fn change(model: &mut Model, room: RoomId, change: &AlertChange) -> Result<&'static str, String> {
    model.monitors.entry(room).or_default();
    match change {
        AlertChange::Monitor(_, MonitorChange::Remove) => drop(model.monitors.remove(&room)),
        AlertChange::MonitorSenders(_, names) => {
            let senders: Option<_> = names.iter().map(|name| author_named(model, &name.shown)).collect();
            model.monitors.entry(room).or_default().senders = senders.ok_or("a sender does not exist")?;
            return Ok("senders of monitors set");
        }
        AlertChange::MonitorCron { .. } => return Ok("cron schedules set"),
        _ => {}
    }
    Ok("monitors changed")
}

fn author_named(model: &Model, name: &str) -> Option<Author> {
    if let Some(id) = model.account_named(name) {
        return Some(model.integrations.get(&id).map_or(Author::Account(id), |first| Author::Bot(id, *first)));
    }
    let (number, key) = model.keys.iter().find(|(_, key)| key.bot.as_deref() == Some(name))?;
    Some(Author::Bot(key.account, Credential::Key(*number)))
}

/// Returns the accounts that may have sent the ping behind a notice, according to its first line. `None` stands for no account.
pub fn named_senders(model: &Model, notice: &ClusterNotice) -> Result<Vec<Option<AccountId>>, String> {
    let line = notice.text.lines().next().unwrap_or_default().to_lowercase();
    let all = model.pingers.iter().filter(|(room, ..)| *room == notice.room && notice.key.starts_with("monitor-"));
    let Some((_, sender)) = line.split_once("pinged by ") else {
        // The end of an outage by a pause or a removal belongs to the last sender, without naming them.
        return Ok(all.filter(|_| !notice.is_firing).flat_map(|(.., account)| [*account, None]).collect());
    };
    let named = Vec::from_iter(all.filter(|(_, name, _)| sender.starts_with(name)).map(|(.., account)| *account));
    ensure!(!named.is_empty(), "a monitor names a sender who has not pinged it");
    Ok(named)
}
