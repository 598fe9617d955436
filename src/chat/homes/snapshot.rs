//! Writes the homes and transactions to a snapshot, and validates what it restores from one.

use super::Homes;
use super::transactions::Outcomes;
use crate::chat::access::Access;
use crate::chat::snapshot::records::Record;
use crate::chat::snapshot::writer::SnapshotWriter;
use crate::limits;

impl Homes {
    pub(in crate::chat) fn write_snapshot<'a>(&'a self, out: &mut SnapshotWriter<'a>) {
        out.records(self.is_on().then_some(Record::Ordering(self.ordering)));
        out.records(self.transactions.last_abort_ms.map(Record::AbortTime));
        out.map(&self.of_room, Record::Home);
        out.map(&self.leases, Record::Lease);
        out.records(self.transactions.all().map(|transaction| Record::Transaction(transaction.clone().into())));
        out.unless_default(self.transactions.outcomes.clone(), Record::TransactionOutcomes);
    }

    /// Returns `None` if the record is invalid.
    pub(in crate::chat) fn restore_record(&mut self, access: Access<'_>, record: Record) -> Option<()> {
        match record {
            Record::Ordering(ordering) => {
                (ordering != self.ordering() && !self.is_on()).then(|| self.set_ordering(ordering))
            }
            Record::Home(room, home) => {
                let room = access.rooms.get(room).filter(|room| self.home(room.id).is_none())?;
                self.set_home(room, Some(home));
                Some(())
            }
            Record::Lease(server, lease) => {
                (lease.epoch <= access.env.applied && self.add_lease(server, lease)).then_some(())
            }
            Record::Transaction(transaction) => {
                // The participants are the leaseholders, the coordinator and the new home.
                let fits = transaction.id <= access.env.applied && transaction.awaited.len() <= limits::SERVERS_MAX + 2;
                (fits && self.transactions.begin(*transaction)).then_some(())
            }
            Record::TransactionOutcomes(outcomes) => {
                (std::mem::replace(&mut self.transactions.outcomes, outcomes) == Outcomes::default()).then_some(())
            }
            Record::AbortTime(time_ms) => self.transactions.last_abort_ms.replace(time_ms).is_none().then_some(()),
            _ => None,
        }
    }
}
