//! Generates changes to rotations, the uses of take links, and the requests of scripts that answer alerts.

use syncnet::internals::{AlertChange, OverridePlan, RotationPlan};
use syncnet::model::{Operation, SecretString};
use syncnet::types::{RoomId, Seq};

use super::model::Permission;
use super::requests::{SentText, Target};
use super::workload::{USERS, Workload};

/// No other request snoozes for this long.
const SCRIPT_SNOOZE_SECONDS: u64 = 10_000;

pub fn rotation(workload: &mut Workload<'_>) -> Operation<'static> {
    let model = &workload.checker.model;
    let (rotating, any) = (Vec::from_iter(model.on_call.keys().copied()), workload.room(Permission::Moderate));
    let roll = workload.rng.below(10);
    let room = if roll < 5 { workload.prefer(&rotating, &[any]) } else { any };
    let model = &workload.checker.model;
    let readers = model.accounts.iter().filter(|(id, _)| model.is_reader(**id, room)).map(|(_, it)| it.name.clone());
    let (readers, other) = (Vec::from_iter(readers), [workload.pick(USERS).to_string()]);
    let users =
        Vec::from_iter((0..workload.rng.between(1, 2)).map(|_| workload.prefer(&readers, &other).as_str().into()));
    let change = match roll {
        0 => AlertChange::Rotation(None),
        1 => AlertChange::RemoveOverride(1),
        2..5 => AlertChange::Override(OverridePlan::new(users, "", "3s").into()),
        _ => AlertChange::Rotation(Some(RotationPlan::new(users, "daily 09:00", "").into())),
    };
    Operation::ConfigureAlerts { room, change: change.into() }
}

/// Picks a link that any service has received, usually a recent one.
pub fn link(workload: &mut Workload<'_>) -> Option<SecretString> {
    let links = &mut workload.checker.requests.links;
    let count = if workload.rng.chance(60) { links.len().min(4) } else { links.len() };
    let link = links.iter_mut().rev().nth(workload.rng.below(count.max(1) as u64) as usize)?;
    link.is_used = true;
    Some(link.token.clone())
}

/// Uses a link, or takes, snoozes, releases or closes a recent alert. Returns false if there is neither.
pub fn send_http_request(workload: &mut Workload<'_>, is_local: bool) -> bool {
    let key = workload.key(true);
    let link = workload.rng.chance(40).then(|| link(workload)).flatten();
    let headers = workload.http_headers(key, is_local);
    let Some(path) = link.map(|token| format!("take/{}", token.0)).or_else(|| alert_path(workload)) else {
        return false;
    };
    let path = super::look_alikes::encode(&path);
    workload.client.sent.extend(format!("POST /api/v1/{path} HTTP/1.1\r\n{headers}Content-Length: 0\r\n\r\n").bytes());
    true
}

fn alert_path(workload: &mut Workload<'_>) -> Option<String> {
    let checker = &*workload.checker;
    let open = |(room, timeline): (&RoomId, &super::timeline::Timeline)| {
        let name = checker.model.rooms.get(room).map(|it| it.name.clone()).filter(|it| !it.is_empty())?;
        let is_open = |seq: &Seq| syncnet::internals::open_alert(&checker.replica, *room, *seq).is_some();
        Some((name, timeline.messages.keys().copied().rfind(is_open)?))
    };
    let (room, number) = workload.rng.pick(&Vec::from_iter(checker.timelines.iter().filter_map(open)))?.clone();
    if workload.rng.chance(50) {
        return Some(format!("alerts/{room}/{number}/{}", workload.pick(&["take", "release", "done"])));
    }
    let seconds = SCRIPT_SNOOZE_SECONDS + workload.checker.requests.snoozes.len() as u64;
    let target = Target::Name(room.clone(), workload.checker.index);
    let sent = SentText { sender: workload.client.sender.clone(), target, replacement_key: String::new() };
    workload.checker.requests.snoozes.insert(seconds * 1_000, sent);
    Some(format!("alerts/{room}/{number}/take?for={seconds}s"))
}
