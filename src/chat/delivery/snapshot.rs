//! Writes the destinations to a snapshot, and validates what it restores from one.

use super::Destinations;
use crate::chat::access::Access;
use crate::chat::snapshot::records::Record;
use crate::chat::snapshot::writer::SnapshotWriter;
use crate::limits;
use crate::types::FeatureLevel;

impl Destinations {
    pub(in crate::chat) fn write_snapshot<'a>(&'a self, out: &mut SnapshotWriter<'a>) {
        out.unless_default(self.shared.clone(), Record::Delivery);
        out.large(self.all().map(|(id, it)| vec![Record::Destination(id, it.clone().into())]));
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
                (fits && id <= self.shared.last_id && destination.is_valid()).then(|| self.insert(id, *destination))
            }
            _ => None,
        }
    }
}
