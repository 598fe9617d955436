//! Models the senders: sites whose alerts start, end, and are silenced at random, and the Alertmanagers that report them.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use syncnet::model::KeySecret;
use syncnet::types::Origin;
use syncnet::util::rng::Rng;

/// The keys of the monitoring account.
pub const ACCOUNT_KEYS: [u8; 2] = [101, 102];
/// The most alerts of one notification that the servers track individually.
const TRACKED_MAX: u64 = syncnet::internals::REPORT_MEMBERS_MAX as u64;

/// The first alerts have started this long before the run, so that later ones are clearly other occurrences.
const BACKDATED_MS: u64 = 600_000;

/// Why a site's Alertmanagers leave out alerts that fire. They do not report the end of such an alert either.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Muting {
    Never,
    Silences,
    /// The even hosts are silenced, then the odd ones, then none. The group looks like two, which are then merged.
    RollingMaintenance,
    /// An even host is a warning, which the next host inhibits: the critical alert of the same instance.
    Inhibition,
}

/// One occurrence of an alert, in Unix milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Episode {
    pub start: u64,
    pub end: Option<u64>,
}

/// One Alertmanager's copy of a group.
#[derive(Debug)]
struct Instance {
    url: String,
    alerts: BTreeMap<u64, Episode>,
    has_changes: bool,
    next_flush: u64,
}

/// An alert group at one site.
#[derive(Debug)]
pub struct Site {
    pub room: usize,
    pub credential: (KeySecret, Origin),
    /// The longest time for which the network holds a notification back.
    pub delay_max: u64,
    pub max_alerts: Option<usize>,
    pub muting: Muting,
    silenced: BTreeSet<u64>,
    changes: u64,
    name: String,
    label: &'static str,
    hosts: u64,
    /// The start time of each firing alert, by host.
    firing: BTreeMap<u64, u64>,
    next_change: u64,
    /// Two instances are an HA pair that has lost its gossip, so both of them send.
    instances: Vec<Instance>,
}

#[derive(Clone, Debug)]
pub struct Notification {
    pub site: usize,
    pub instance: usize,
    pub created_ms: u64,
    pub listed: Vec<(u64, Episode)>,
    pub truncated: usize,
    /// Whether any alert of the group fires, listed or not.
    pub is_firing: bool,
    /// Whether the sender gives up after one attempt, which may still arrive. It then reports the changes again.
    pub is_abandoned: bool,
}

impl Notification {
    /// Returns the host and start time of the listed alerts that fire.
    pub fn firing(&self) -> impl Iterator<Item = (u64, u64)> {
        self.listed.iter().filter(|(_, episode)| episode.end.is_none()).map(|(host, episode)| (*host, episode.start))
    }
}

/// Returns two sites that use the same group key.
pub fn draw_pair(group: usize, rooms: usize, has_maintenance: bool, rng: &mut Rng) -> [Site; 2] {
    let (room, difference, shares_url) = (rng.below(rooms as u64) as usize, rng.below(4), rng.chance(50));
    let hosts = if rng.chance(20) { rng.between(TRACKED_MAX + 1, 300) } else { rng.between(1, 6) };
    let max_alerts = rng.chance(25).then(|| rng.between(1, 3) as usize);
    let [first, second] =
        if has_maintenance { [Muting::RollingMaintenance; 2] } else { [Muting::Silences, Muting::Inhibition] };
    let mutings = [Muting::Never, Muting::Never, first, second];
    let muting =
        if hosts <= TRACKED_MAX && max_alerts.is_none() { *rng.pick(&mutings).expect("a kind") } else { Muting::Never };
    [0, 1].map(|side| {
        let cluster_token = |number: usize| (KeySecret::default(), Origin(0xFF << 56 | number as u64));
        let (label, credential) = match difference {
            0 | 1 => (["production", "staging"][side], cluster_token(0)),
            2 => ("production", cluster_token(side)),
            _ => ("production", (KeySecret([ACCOUNT_KEYS[side]; 32]), Origin(0))),
        };
        let instance = |number| Instance {
            url: format!("http://alertmanager-{}-{number}.test:9093", if shares_url { 0 } else { side }),
            alerts: BTreeMap::new(),
            has_changes: false,
            next_flush: 0,
        };
        Site {
            room,
            credential,
            delay_max: *rng.pick(&[0, 4_000, 15_000, 15_000, 45_000]).expect("a delay"),
            max_alerts,
            muting,
            silenced: BTreeSet::new(),
            changes: 0,
            name: format!("Group{group}"),
            label,
            hosts,
            firing: BTreeMap::new(),
            next_change: 0,
            instances: (0..rng.between(1, 2)).map(instance).collect(),
        }
    })
}

impl Site {
    pub fn is_firing(&self) -> bool {
        !self.firing.is_empty()
    }

    /// Returns whether the servers learn the state of every alert from every notification.
    pub fn is_fully_tracked(&self) -> bool {
        self.hosts <= TRACKED_MAX && self.max_alerts.is_none()
    }

    pub fn has_changes(&self) -> bool {
        self.instances.iter().any(|instance| instance.has_changes)
    }

    /// Starts and ends some alerts, if a change is due.
    pub fn change(&mut self, now: u64, rng: &mut Rng) {
        if now < self.next_change {
            return;
        }
        let start = if self.next_change == 0 { now - BACKDATED_MS } else { now };
        self.next_change = now + rng.between(500, 12_000);
        if self.muting == Muting::Silences {
            self.silenced = (0..self.hosts).filter(|_| rng.chance(35)).collect();
            self.repeat();
        }
        let (mut starts, mut ends) =
            *rng.pick(&[(0, 100), (0, 100), (100, 0), (40, 0), (0, 50), (30, 30)]).expect("rates");
        if self.muting == Muting::RollingMaintenance {
            // All hosts fire during the three phases, and change at random in the fourth.
            let phase = self.changes % 4;
            self.silenced = (0..self.hosts).filter(|host| host % 2 == phase).collect();
            self.repeat();
            if phase < 3 {
                (starts, ends) = (100, 0);
            }
        }
        self.changes += 1;
        for host in 0..self.hosts {
            let episode = match self.firing.get(&host) {
                Some(&start) if rng.chance(ends) => Episode { start, end: Some(now) },
                None if rng.chance(starts) => Episode { start, end: None },
                _ => continue,
            };
            match episode.end {
                Some(_) => self.firing.remove(&host),
                None => self.firing.insert(host, start),
            };
            for instance in &mut self.instances {
                instance.alerts.insert(host, episode);
                instance.has_changes = true;
            }
        }
    }

    pub fn lift_silences(&mut self) {
        self.silenced.clear();
    }

    /// Makes every instance report the group again, as after its `repeat_interval`.
    pub fn repeat(&mut self) {
        self.instances.iter_mut().for_each(|instance| instance.has_changes = !instance.alerts.is_empty());
    }

    /// Returns the notifications of the instances whose `group_interval` has passed.
    pub fn flush(&mut self, site: usize, now: u64, rng: &mut Rng) -> Vec<Notification> {
        let mut notifications = Vec::new();
        let is_inhibited = |host: u64| {
            self.muting == Muting::Inhibition && host.is_multiple_of(2) && self.firing.contains_key(&(host + 1))
        };
        let is_muted = |host: u64| self.silenced.contains(&host) || is_inhibited(host);
        for (number, instance) in self.instances.iter_mut().enumerate().filter(|(_, it)| it.next_flush <= now) {
            instance.next_flush = now + rng.between(1_000, 4_000);
            instance.alerts.retain(|host, episode| episode.end.is_none() || !is_muted(*host));
            let all =
                instance.alerts.iter().filter(|(host, _)| !is_muted(**host)).map(|(host, episode)| (*host, *episode));
            let mut listed: Vec<_> = all.collect();
            instance.has_changes &= !listed.is_empty();
            if listed.is_empty() || !(instance.has_changes || rng.chance(8)) {
                continue;
            }
            let is_firing = listed.iter().any(|(_, episode)| episode.end.is_none());
            let truncated = listed.drain(listed.len().min(self.max_alerts.unwrap_or(usize::MAX))..).count();
            let is_abandoned = rng.chance(10);
            notifications.push(Notification {
                site,
                instance: number,
                created_ms: now,
                listed,
                truncated,
                is_firing,
                is_abandoned,
            });
            instance.has_changes = is_abandoned;
            // This also drops the resolved alerts that were truncated.
            instance.alerts.retain(|_, episode| is_abandoned || episode.end.is_none());
        }
        notifications
    }

    /// Returns the webhook's body. As in Alertmanager, `status` and `commonLabels` cover only the listed alerts.
    pub fn payload(&self, notification: &Notification) -> String {
        let labels = |host: Option<u64>| {
            let mut labels = json!({"alertname": self.name, "severity": "critical", "site": self.label});
            if let Some(mut host) = host {
                if self.muting == Muting::Inhibition {
                    (labels["severity"], host) = (json!(["warning", "critical"][host as usize % 2]), host / 2);
                }
                labels["instance"] = json!(format!("host{host:03}:9100"));
            } else if self.muting == Muting::Inhibition {
                labels.as_object_mut().expect("an object").remove("severity");
            }
            labels
        };
        let status = |is_firing| if is_firing { "firing" } else { "resolved" };
        let alert = |&(host, episode): &(u64, Episode)| {
            json!({
                "status": status(episode.end.is_none()),
                "labels": labels(Some(host)),
                "annotations": {},
                "startsAt": timestamp(episode.start),
                "endsAt": episode.end.map_or("0001-01-01T00:00:00Z".to_string(), timestamp),
            })
        };
        let only_host = if let [(host, _)] = notification.listed[..] { Some(host) } else { None };
        json!({
            "version": "4",
            "receiver": "syncnet",
            "status": status(notification.firing().next().is_some()),
            "alerts": notification.listed.iter().map(alert).collect::<Vec<Value>>(),
            "groupKey": format!("{{}}:{{alertname=\"{}\"}}", self.name),
            "groupLabels": {"alertname": self.name},
            "commonLabels": labels(only_host),
            "commonAnnotations": {},
            "externalURL": self.instances[notification.instance].url,
            "truncatedAlerts": notification.truncated,
        })
        .to_string()
    }
}

fn timestamp(ms: u64) -> String {
    jiff::Timestamp::from_millisecond(ms as i64).expect("a valid time").to_string()
}
