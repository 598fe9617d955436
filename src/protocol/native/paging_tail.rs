//! The fields that follow a list of alerts in its frame, where older clients ignore them.

use super::fields::{FieldReader, FieldWriter};
use crate::model::{OpenAlert, Paging, TakeStatus};
use crate::protocol::wire::Error;

/// Each list has one element per alert, or none.
pub(super) struct PagingTail {
    paging: Vec<Option<Paging>>,
    takes: Vec<Option<TakeStatus>>,
}

impl PagingTail {
    /// Removes the fields from the alerts.
    pub fn take<'a>(alerts: impl Iterator<Item = &'a mut OpenAlert>) -> PagingTail {
        let mut paging = Vec::from_iter(alerts.map(|alert| alert.paging.take()));
        let takes = paging.iter_mut().map(|it| it.as_mut()?.take.take()).collect();
        // A released server sends nothing for an alert without pages.
        paging.iter_mut().for_each(|it| drop(it.take_if(|it| *it == Paging::default())));
        PagingTail { paging, takes }
    }

    pub fn restore<'a>(mut self, alerts: impl Iterator<Item = &'a mut OpenAlert>) {
        for (paging, take) in self.paging.iter_mut().zip(self.takes).filter(|(_, take)| take.is_some()) {
            paging.get_or_insert_default().take = take;
        }
        alerts.zip(self.paging).for_each(|(alert, paging)| alert.paging = paging);
    }

    pub fn write<'a, 'b>(&self, out: &'a mut FieldWriter<'b>) -> &'a mut FieldWriter<'b> {
        if self.takes.iter().any(Option::is_some) {
            out.field((&self.paging, &self.takes))
        } else {
            out.unless_default(&self.paging)
        }
    }

    pub fn read(fields: &mut FieldReader<'_>) -> Result<PagingTail, Error> {
        Ok(PagingTail { paging: fields.field()?, takes: fields.field()? })
    }
}
