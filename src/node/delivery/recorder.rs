//! Records the progress of this server's lanes in the log, in batches, until it is applied.

use std::collections::{BTreeMap, BTreeSet};

use super::lane::Lane;
use super::receipts::Receipts;
use super::senders::next_sender;
use crate::chat::command::{Command, ServerCommand};
use crate::chat::delivery::receipts::PageProgress;
use crate::chat::delivery::{DeliveryCommand, Progress, WarningStorm};
use crate::limits;
use crate::model::DestinationId;
use crate::node::Context;
use crate::types::Tick;

pub(super) type Lanes = BTreeMap<DestinationId, Lane>;

#[derive(Clone, Debug, Default)]
pub(super) struct Recorder {
    /// Whether a result may be missing from the state.
    has_results: bool,
    results_at: Tick,
    cursors_at: Tick,
    pub receipts: Receipts,
    /// The destinations to hand over once their results have been proposed.
    pub handovers: BTreeSet<DestinationId>,
}

impl Recorder {
    pub fn deadline(&self) -> Option<Tick> {
        self.has_results.then_some(self.results_at)
    }

    pub fn note_result(&mut self) {
        self.has_results = true;
    }

    pub fn advance(&mut self, cx: &mut Context<'_>, lanes: &mut Lanes) {
        if self.has_results && (cx.now.tick >= self.results_at || cx.stopping) {
            self.record_results(cx, lanes);
            // A server that is stopping has no time for a second attempt.
            self.has_results &= !cx.stopping;
        }
        if cx.now.tick >= self.cursors_at {
            self.cursors_at = cx.now.tick.after(limits::DELIVERY_CURSOR_INTERVAL);
            lanes.retain(|id, _| cx.state.destinations().get(*id).is_some());
            record(cx, lanes, |own, recorded| own.cursor > recorded.cursor);
            record_pages(cx, lanes, |own, recorded| own.cursor > recorded.cursor);
        }
    }

    pub fn record_results(&mut self, cx: &mut Context<'_>, lanes: &Lanes) {
        self.results_at = cx.now.tick.after(limits::DELIVERY_RECORD_INTERVAL);
        self.has_results = record(cx, lanes, |own, recorded| {
            own.status > recorded.status || own.missed > recorded.missed || own.tested > recorded.tested
        });
        self.has_results |= record_pages(cx, lanes, PageProgress::has_later_result);
        self.has_results |= record_warning_storms(cx, lanes);
        for receipts in self.receipts.unrecorded(cx.state.destinations()).chunks(limits::RECEIPTS_PER_COMMAND) {
            self.has_results = true;
            propose(cx, DeliveryCommand::Receipts(receipts.to_vec()));
        }
        let handovers = Vec::from_iter(std::mem::take(&mut self.handovers));
        if let Some(next) = next_sender(cx) {
            handovers
                .chunks(limits::DELIVERY_RESULTS_PER_COMMAND)
                .for_each(|ids| propose(cx, DeliveryCommand::HandOver(next, ids.to_vec())));
        }
    }
}

pub(super) fn propose(cx: &mut Context<'_>, command: DeliveryCommand) {
    cx.output.push_command(&Command::Server(ServerCommand::Delivery(command)));
}

/// Proposes the progress of the lanes that are ahead of the state. Returns whether there are any.
fn record(cx: &mut Context<'_>, lanes: &Lanes, is_ahead: fn(&Progress, &Progress) -> bool) -> bool {
    let recorded = |id: &DestinationId| cx.state.destinations().get(*id).map(|it| &it.progress);
    let ahead = lanes.iter().filter(|(id, lane)| recorded(id).is_some_and(|it| is_ahead(&lane.progress, it)));
    let results: Vec<_> = ahead.map(|(id, lane)| (*id, lane.progress.clone())).collect();
    for results in results.chunks(limits::DELIVERY_RESULTS_PER_COMMAND) {
        propose(cx, DeliveryCommand::Progress(cx.me, results.to_vec()));
    }
    !results.is_empty()
}

/// Like [`record`], for the pages.
fn record_pages(cx: &mut Context<'_>, lanes: &Lanes, is_ahead: fn(PageProgress, PageProgress) -> bool) -> bool {
    if !cx.state.env().has_paging() {
        return false;
    }
    let recorded = |id| cx.state.destinations().get(id).map(|it| it.paging.progress);
    let own = lanes.iter().map(|(id, lane)| (*id, lane.pages.progress));
    let results: Vec<_> = own.filter(|(id, own)| recorded(*id).is_some_and(|it| is_ahead(*own, it))).collect();
    for results in results.chunks(limits::DELIVERY_RESULTS_PER_COMMAND) {
        propose(cx, DeliveryCommand::PageProgress(results.to_vec()));
    }
    !results.is_empty()
}

/// Like [`record`], for the part of the pages' progress that requires feature level 10.
fn record_warning_storms(cx: &mut Context<'_>, lanes: &Lanes) -> bool {
    let recorded = |id| cx.state.destinations().get(id).map(|it| it.paging.progress.warning_storm);
    let own = lanes.iter().map(|(id, lane)| (*id, WarningStorm(lane.pages.progress.warning_storm)));
    let storms: Vec<_> = own.filter(|(id, own)| recorded(*id).is_some_and(|it| own.0 > it)).collect();
    for storms in storms.chunks(limits::DELIVERY_RESULTS_PER_COMMAND) {
        propose(cx, DeliveryCommand::WarningStorms(storms.to_vec()));
    }
    !storms.is_empty()
}
