//! Writes the destinations and pages to a snapshot, and validates what it restores from one.

use std::mem::take;

use super::Destinations;
use crate::chat::access::Access;
use crate::chat::snapshot::records::{PagingRecord, Record};
use crate::chat::snapshot::writer::SnapshotWriter;
use crate::limits;
use crate::types::FeatureLevel;

impl Destinations {
    pub(in crate::chat) fn write_snapshot<'a>(&'a self, out: &mut SnapshotWriter<'a>) {
        out.unless_default(self.shared.clone(), Record::Delivery);
        out.large(self.all().map(|(id, destination)| {
            let mut released = destination.clone();
            let mut paging = take(&mut released.paging);
            let details = (take(&mut released.details), take(&mut paging.progress.warning_storm));
            let paging = (!self.by_slot.is_empty()).then(|| PagingRecord::Destination(id, paging.into()));
            let details = (details != Default::default()).then(|| PagingRecord::DestinationDetails(id, details.into()));
            let later = paging.into_iter().chain(details).map(Record::from);
            [Record::Destination(id, released.into())].into_iter().chain(later).collect()
        }));
        out.large(self.pages.all().map(|(id, page)| {
            let mut page = page.clone();
            let details = take(&mut page.details);
            let of_calls = Vec::from_iter(page.calls.iter_mut().map(|call| take(&mut call.details)));
            let has_details = details != Default::default() || of_calls.iter().any(|it| *it != Default::default());
            let details = has_details.then(|| PagingRecord::PageDetails(id, details.into(), of_calls));
            [PagingRecord::Page(id, page.into())].into_iter().chain(details).map(Record::from).collect()
        }));
        out.large(self.removed().map(|(id, it)| vec![PagingRecord::RemovedDestination(id, it.clone().into()).into()]));
        out.records(self.take_link_key.map(|key| PagingRecord::TakeLinkKey(key).into()));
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
                    && destination.keys().all(|key| access.accounts.key(&key).is_some_and(|it| it.account == account));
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
            PagingRecord::PageDetails(..)
            | PagingRecord::DestinationDetails(..)
            | PagingRecord::RemovedDestination(..)
            | PagingRecord::TakeLinkKey(_)
                if !access.env.has_paging_policies() =>
            {
                None
            }
            PagingRecord::PageDetails(id, details, of_calls) => {
                let mut page = self.pages.remove(id).filter(|page| page.calls.len() == of_calls.len())?;
                page.details = *details;
                page.calls.iter_mut().zip(of_calls).for_each(|(call, details)| call.details = details);
                page.is_valid().then(|| self.pages.insert(id, page))
            }
            PagingRecord::DestinationDetails(id, details) => {
                self.get_mut(id).map(|it| (it.details, it.paging.progress.warning_storm) = *details)
            }
            PagingRecord::RemovedDestination(id, removed) => (self.removed.len() < limits::REMOVED_DESTINATIONS_MAX
                && removed.is_valid())
            .then(|| _ = self.removed.insert(id, *removed)),
            PagingRecord::TakeLinkKey(key) => self.take_link_key.replace(key).is_none().then_some(()),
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
