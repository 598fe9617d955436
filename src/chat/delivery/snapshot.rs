//! Writes the destinations and pages to a snapshot, and validates what it restores from one.

use super::{Destination, Destinations};
use crate::chat::access::Access;
use crate::chat::snapshot::records::{PagingRecord, Record};
use crate::chat::snapshot::writer::SnapshotWriter;
use crate::limits;
use crate::types::FeatureLevel;

impl Destinations {
    pub(in crate::chat) fn write_snapshot<'a>(&'a self, out: &mut SnapshotWriter<'a>) {
        out.unless_default(self.shared.clone(), Record::Delivery);
        out.large(self.all().map(|(id, destination)| {
            let paging =
                (!self.by_slot.is_empty()).then(|| PagingRecord::Destination(id, destination.paging.into()).into());
            let released = Destination { paging: Default::default(), ..destination.clone() };
            [Record::Destination(id, released.into())].into_iter().chain(paging).collect()
        }));
        out.large(self.pages.all().map(|(id, page)| vec![PagingRecord::Page(id, page.clone().into()).into()]));
        out.map(&self.evicted_deadlines, |room, at_ms| PagingRecord::EvictedDeadline(room, at_ms).into());
        out.unless_default(self.last_missed, |notice| PagingRecord::LastMissed(notice).into());
        out.map(&self.coverage.accounts, |account, loss| PagingRecord::Loss(account, loss).into());
        out.map(&self.coverage.rooms, |room, coverage| PagingRecord::Coverage(room, coverage).into());
    }

    /// Returns `None` if the record is invalid.
    pub(in crate::chat) fn restore_record(&mut self, access: Access<'_>, record: Record) -> Option<()> {
        match record {
            Record::Delivery(shared) => (access.env.level >= FeatureLevel::DELIVERY
                && shared.key.as_ref().is_none_or(|key| key.is_valid()))
            .then(|| self.shared = shared),
            Record::Destination(id, destination) => {
                let account = access.accounts.get(destination.account)?.id;
                let fits = self.len() < limits::DESTINATIONS_MAX
                    && self.of(account).count() < limits::DESTINATIONS_PER_ACCOUNT_MAX
                    && destination
                        .key
                        .is_none_or(|key| access.accounts.key(&key).is_some_and(|it| it.account == account));
                (fits && self.get(id).is_none() && id <= self.shared.last_id && destination.is_valid())
                    .then(|| self.insert(id, *destination))
            }
            Record::Paging(record) if access.env.has_paging() => self.restore_paging(access, record),
            _ => None,
        }
    }

    fn restore_paging(&mut self, access: Access<'_>, record: PagingRecord) -> Option<()> {
        match record {
            PagingRecord::Destination(id, paging) => {
                self.get_mut(id).filter(|_| usize::from(paging.slot) < limits::DESTINATIONS_MAX)?.paging = *paging;
                self.by_slot.insert(paging.slot, id).is_none().then_some(())
            }
            PagingRecord::Page(id, page) => {
                let fits = self.pages.len() < limits::LISTED_ALERTS_MAX + limits::CLOSED_PAGES_MAX;
                (fits && page.is_valid()).then(|| self.pages.insert(id, *page))
            }
            PagingRecord::EvictedDeadline(room, at_ms) => {
                access.rooms.get(room).map(|_| _ = self.evicted_deadlines.insert(room, at_ms))
            }
            PagingRecord::LastMissed(notice) => {
                (notice.0 <= access.env.clock.lamport).then(|| self.last_missed = notice)
            }
            PagingRecord::Loss(account, loss) => (self.coverage.accounts.len() < limits::DESTINATIONS_MAX)
                .then(|| _ = self.coverage.accounts.insert(account, loss)),
            PagingRecord::Coverage(room, coverage) => {
                access.rooms.get(room).map(|_| _ = self.coverage.rooms.insert(room, coverage))
            }
        }
    }
}
