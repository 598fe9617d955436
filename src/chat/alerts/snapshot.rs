//! Writes the alerts, monitors and escalation settings to a snapshot, and validates what it restores from one.

use super::Alerts;
use super::escalations::EscalationPolicy;
use super::monitors::MonitorDetails;
use super::table::Alert;
use crate::chat::access::Access;
use crate::chat::admission::is_host_name;
use crate::chat::snapshot::records::Record;
use crate::chat::snapshot::writer::SnapshotWriter;
use crate::limits;
use crate::types::{FeatureLevel, LogIndex, Seq};

impl Alerts {
    pub(in crate::chat) fn write_snapshot<'a>(&'a self, out: &mut SnapshotWriter<'a>) {
        out.records(self.table.overflow_ms.map(Record::AlertOverflow));
        out.records(Some(self.table.displaced).filter(|it| it.count > 0).map(Record::DisplacedAlerts));
        out.pairs(self.table.key_versions.iter(), Record::KeyVersion);
        out.records(self.policies.iter().map(|(room, policy)| match (&policy.steps[..], policy.repeat_ms) {
            ([step], None) => Record::Escalation(*room, step.clone()),
            _ => Record::EscalationSteps(*room, policy.clone()),
        }));
        out.map(&self.users_on_call, Record::OnCall);
        out.map(&self.announcements, Record::Announcement);
        out.records(self.paging.first_new_room.map(Record::FirstNewRoom));
        let has_hint = |room| self.paging.hints.contains(room);
        out.records(self.paging.rooms.iter().map(move |(room, it)| Record::PagingPolicy(*room, *it, has_hint(room))));
        out.large(self.rotations.all().iter().map(|(room, it)| vec![Record::Rotation(*room, it.clone().into())]));
        out.large(self.table.all().map(|(id, alert)| {
            let source = (alert.index > LogIndex(0)).then_some(Record::AlertSource(id, alert.index, alert.author));
            let mut alert = Alert { index: LogIndex(0), author: None, ..alert.clone() };
            let paging = Some(std::mem::take(&mut alert.paging)).filter(|paging| *paging != Default::default());
            let later = Some(std::mem::take(&mut alert.paging_details)).filter(|it| *it != Default::default());
            // A missed page can escalate in a room without steps, which the first record alone would not explain.
            let later = later.map(|it| Record::AlertPagingDetails(id, it.into(), alert.escalate_at.take()));
            let arrivals = alert.group.as_mut().map(|(_, group)| std::mem::take(&mut group.arrivals));
            let arrivals =
                arrivals.filter(|it| *it != Default::default()).map(|it| Record::GroupArrivals(id, it.into()));
            let details = Some(alert.take_details()).filter(|details| *details != Default::default());
            let details = details.map(|details| Record::AlertDetails(id, details.into()));
            [Record::Alert(id, alert.into())]
                .into_iter()
                .chain(source)
                .chain(details)
                .chain(paging.map(|it| Record::AlertPaging(id, it)))
                .chain(later)
                .chain(arrivals)
                .collect()
        }));
        out.large(self.monitors.all().map(|(id, monitor)| {
            let mut monitor = monitor.clone();
            let hosts = Vec::from_iter(monitor.details.senders.hosts_mut().map(Option::take));
            vec![match std::mem::take(&mut monitor.details) {
                details if hosts.iter().any(Option::is_some) => {
                    Record::MonitorWithHosts(id.clone(), (monitor, details).into(), hosts)
                }
                details if details == MonitorDetails::default() => Record::Monitor(id.clone(), monitor.into()),
                details => Record::DetailedMonitor(id.clone(), (monitor, details).into()),
            }]
        }));
        out.large(self.health.all().map(|(key, it)| vec![Record::HealthAlert(key.into(), it.clone().into())]));
    }

    /// Returns `None` if the record is invalid.
    pub(in crate::chat) fn restore_record(&mut self, access: Access<'_>, record: Record) -> Option<()> {
        match record {
            Record::Alert(id, alert) => {
                // A due escalation without a policy would never be proposed.
                let can_escalate = alert.escalate_at.is_none() || self.escalation(id.0).is_some();
                let fits = alert.closed_at().is_some() || self.table.open_count() < limits::LISTED_ALERTS_MAX;
                (access.rooms.has_reached(id.0.at(alert.seq)) && alert.is_valid() && can_escalate && fits)
                    .then(|| self.table.insert(id, *alert))
                    .map(|()| self.table.events.clear())
            }
            Record::AlertSource(id, index, author) => {
                (index <= access.env.applied && self.table.set_source(id, index, author)).then_some(())
            }
            Record::AlertDetails(id, details) => {
                self.table.set_details(id, *details).map(|()| self.table.events.clear())
            }
            Record::AlertPaging(id, paging) => {
                self.table.paging_mut(id).filter(|_| access.env.has_paging()).map(|it| *it = paging)
            }
            Record::AlertPagingDetails(id, details, escalate_at) => {
                let can_escalate = escalate_at.is_none() || self.escalation(id.0).is_some() || details.miss.is_some();
                let alert = Alert { paging_details: *details, escalate_at, ..self.table.remove(id)? };
                (access.env.has_paging_policies() && can_escalate && alert.is_valid())
                    .then(|| self.table.insert(id, alert))
                    .map(|()| self.table.events.clear())
            }
            Record::GroupArrivals(id, arrivals) => {
                let is_valid = access.env.level >= FeatureLevel::ORDERED_SILENCES && arrivals.is_valid();
                self.table.group_mut(id).filter(|_| is_valid).map(|group| group.arrivals = *arrivals)
            }
            Record::FirstNewRoom(room) => {
                (access.env.has_paging_policies() && self.paging.first_new_room.replace(room).is_none()).then_some(())
            }
            Record::PagingPolicy(room, policy, has_hint) => {
                (access.env.has_paging_policies() && access.rooms.has_reached(room.at(Seq(0))) && policy.is_valid())
                    .then(|| {
                        self.paging.rooms.insert(room, policy);
                        self.paging.hints.extend(has_hint.then_some(room));
                    })
            }
            Record::Rotation(room, rotation) => (access.env.level >= FeatureLevel::ROTATIONS
                && access.rooms.has_reached(room.at(Seq(0)))
                && rotation.is_valid())
            .then(|| self.rotations.insert(room, *rotation)),
            Record::DisplacedAlerts(displaced) => {
                (std::mem::replace(&mut self.table.displaced, displaced).count == 0).then_some(())
            }
            Record::AlertOverflow(time_ms) => self.table.overflow_ms.replace(time_ms).is_none().then_some(()),
            Record::KeyVersion(key, entry) => {
                self.table.key_versions.insert_evicting(key, entry, limits::KEY_VERSIONS_MAX);
                Some(())
            }
            Record::Escalation(room, step) => self.restore_record(
                access,
                Record::EscalationSteps(room, EscalationPolicy { steps: vec![step], repeat_ms: None }),
            ),
            Record::EscalationSteps(room, policy) => (access.rooms.has_reached(room.at(Seq(0))) && policy.is_valid())
                .then(|| drop(self.policies.insert(room, policy))),
            Record::OnCall(room, accounts) => (access.rooms.has_reached(room.at(Seq(0)))
                && accounts.len() <= limits::ESCALATION_USERS_MAX)
                .then(|| self.set_on_call(room, accounts)),
            Record::Monitor(id, monitor) => {
                let fits = self.monitors.len() < limits::MONITORS_MAX && id.1.len() <= limits::MONITOR_NAME_BYTES_MAX;
                (fits && access.rooms.has_reached(id.0.at(Seq(0))) && monitor.is_valid())
                    .then(|| self.monitors.insert(id, *monitor))
            }
            Record::MonitorWithHosts(id, mut parts, hosts) => {
                let is_valid = access.env.level >= FeatureLevel::PING_HOSTS
                    && parts.1.senders.hosts_mut().count() == hosts.len()
                    && hosts.iter().any(Option::is_some)
                    && hosts.iter().flatten().all(|host| is_host_name(host));
                parts.1.senders.hosts_mut().zip(hosts).for_each(|(slot, host)| *slot = host);
                self.restore_record(access, is_valid.then_some(Record::DetailedMonitor(id, parts))?)
            }
            Record::DetailedMonitor(id, parts) => {
                let (mut monitor, details) = (access.env.level >= FeatureLevel::SCHEDULES).then_some(*parts)?;
                monitor.details = details;
                self.restore_record(access, Record::Monitor(id, monitor.into()))
            }
            Record::HealthAlert(key, alert) => {
                let is_new = access.env.level >= FeatureLevel::HEALTH_ALERTS && self.health.get(&key).is_none();
                (is_new && self.health.insert(&key, *alert, access.env.clock.age_ms)).then_some(())
            }
            Record::Announcement(id, it) => {
                let fits = it.text.len() <= limits::ANNOUNCEMENT_BYTES_MAX && it.mentions.accounts.len() <= 1;
                (fits && access.env.has_ownership() && access.rooms.has_reached(id.0.at(Seq(0))))
                    .then(|| self.queue_announcement(access, id, it))
            }
            _ => None,
        }
    }
}
