//! A server's storage threads, simulated as scheduled events. The writer batches, writes and syncs pending appends; the
//! reader runs one job at a time. They do the same work as the real threads, with random durations.

use syncnet::consensus::message::Record;
use syncnet::limits;
use syncnet::node::Input;
use syncnet::storage::log::Append;
use syncnet::storage::log::disk::is_full;
use syncnet::storage::log::reader::queue::ReaderJob;
use syncnet::storage::maintenance::worker::MaintenanceStep;
use syncnet::storage::maintenance::{MaintenanceJob, MaintenanceReport};
use syncnet::types::{Span, Tick};

use super::plan::server_id;
use super::sabotage::{tamper_with_job, tamper_with_read};
use super::server::Arrival;
use super::world::{SimEvent, World};

/// The log writer's next step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DiskStep {
    /// Write the pending appends.
    Write,
    /// Sync the written data.
    Sync,
    /// Seal the log if it has been idle since the given write.
    Seal(u64),
    /// Preallocate the next segment.
    Prewrite,
}

/// Returns the approximate size of an append on disk.
fn append_bytes(append: &Append) -> usize {
    let record_bytes = |record: &Record| match record {
        Record::Entry { entry, .. } | Record::Fill { entry, .. } => entry.payload.len() + limits::RECORD_HEADER_BYTES,
        Record::State { .. } | Record::Base { .. } => limits::RECORD_HEADER_BYTES,
    };
    append.records.iter().map(record_bytes).sum::<usize>() + limits::RECORD_HEADER_BYTES
}

impl World {
    /// Queues an append from the node.
    pub fn write(&mut self, at: usize, append: Append) {
        let server = &mut self.servers[at];
        if server.process.is_none() {
            return;
        }
        server.durability.on_append(&append);
        self.check_new_leader_trigger(at, &append);
        if self.servers[at].process.is_none() {
            return;
        }
        let fills = append.records.iter().filter(|record| matches!(record, Record::Fill { .. }));
        self.coverage.add("repairs", fills.count() as u64);
        let result = self.watch_proposal(at, &append);
        self.check(result);
        self.quorums.on_write(at, &append);
        self.watch_admission(at, &append);
        let Some(process) = &mut self.servers[at].process else {
            return;
        };
        process.appends.push_back(append);
        let waiting = process.appends.len();
        let bytes: usize = process.appends.iter().map(append_bytes).sum();
        self.coverage.record_max("most appends waiting", waiting as u64);
        if bytes > limits::INFLIGHT_BYTES_MAX + limits::UNCOMMITTED_BYTES_MAX + limits::APPEND_BYTES_MAX {
            self.fail(format!("{} has too many pending appends: {bytes} bytes", server_id(at)));
        }
        self.begin_write(at);
    }

    pub(super) fn disk_delay(&self, at: usize, delay: Span) -> Span {
        let server = &self.servers[at];
        let hangs = server.disk_hangs_until.since(self.now);
        Span(delay.0 * server.disk_factor + hangs.0)
    }

    fn begin_write(&mut self, at: usize) {
        let server = &mut self.servers[at];
        let Some(process) = &mut server.process else { return };
        if process.writing || process.appends.is_empty() {
            return;
        }
        process.writing = true;
        let delay = self.plan.write.draw(&mut server.rng);
        let incarnation = server.incarnation;
        let delay = self.disk_delay(at, delay);
        let step = DiskStep::Write;
        self.schedule_after(delay, SimEvent::Disk { server: at, incarnation, step });
    }

    pub fn disk_step(&mut self, at: usize, incarnation: u64, step: DiskStep) {
        let server = &mut self.servers[at];
        if server.incarnation != incarnation {
            return;
        }
        let Some(process) = &mut server.process else { return };
        let (mut next, mut synced) = (None, None);
        let mut waits = false;
        let outcome = match step {
            DiskStep::Write => {
                // Batch all pending appends into one write and one sync.
                let mut outcome = Ok(());
                while outcome.is_ok()
                    && process.log.buffered() < limits::LOG_BATCH_BYTES_MAX
                    && let Some(append) = process.appends.pop_front()
                {
                    outcome = process.log.append(&append);
                    if outcome.as_ref().is_err_and(is_full) {
                        process.appends.push_front(append);
                    }
                }
                let delay = self.plan.sync.draw(&mut server.rng);
                next = Some((delay, DiskStep::Sync));
                match outcome.and_then(|()| process.log.flush()) {
                    Err(error) if is_full(&error) => {
                        self.coverage.increment("writes that waited for space");
                        waits = true;
                        next = Some((limits::DISK_FULL_RETRY_DELAY, DiskStep::Write));
                        // Earlier appends can still be acknowledged.
                        process.log.flush().and_then(|()| process.log.sync()).map_or_else(
                            |error| if is_full(&error) { Ok(()) } else { Err(error) },
                            |persisted| {
                                synced = persisted;
                                if let Some(id) = persisted.filter(|&id| id > process.persisted) {
                                    process.persisted = id;
                                    self.quorums.synced(at, id);
                                    server.inbox.push_back(Arrival::Input(Input::Persisted(id)));
                                }
                                Ok(())
                            },
                        )
                    }
                    other => other,
                }
            }
            DiskStep::Sync => process.log.sync().map(|persisted| {
                process.writing = false;
                process.writes += 1;
                next = Some((limits::SEAL_AFTER, DiskStep::Seal(process.writes)));
                synced = persisted;
                if let Some(id) = persisted.filter(|&id| id > process.persisted) {
                    process.persisted = id;
                    self.quorums.synced(at, id);
                    server.inbox.push_back(Arrival::Input(Input::Persisted(id)));
                }
            }),
            DiskStep::Seal(writes) => {
                if process.writes == writes && !process.writing && process.log.wants_seal() {
                    match process.log.seal() {
                        Err(error) if is_full(&error) => Ok(()),
                        other => other,
                    }
                } else {
                    Ok(())
                }
            }
            DiskStep::Prewrite => {
                let prewritten = process.log.prewriter().step();
                let failed = prewritten.is_err();
                let rest = if failed { limits::PREWRITE_RETRY } else { self.plan.prewrite };
                next = Some((rest, DiskStep::Prewrite));
                // A failure is not fatal, because the prewriter retries. If the writer needs the segment before then,
                // it waits or fails.
                if failed {
                    self.coverage.increment("failed segment preallocations");
                }
                // The maintenance worker checks free space at the same interval. The node gets the result on its next
                // wakeup.
                let checked = process.maintenance.check_space();
                while let Some(kept) = process.maintenance.next_report() {
                    server.inbox.push_back(Arrival::Input(Input::Kept(kept)));
                }
                checked
            }
        };
        if step == DiskStep::Write {
            process.is_disk_full = waits;
            syncnet::internals::set_disk_full(&mut process.node, waits);
        }
        self.check_syncs(at, outcome.is_ok(), step != DiskStep::Prewrite);
        if let Err(error) = outcome {
            self.log_trace(|| format!("the disk of {} failed: {error}", server_id(at)));
            self.coverage.increment("failed disks");
            self.end_process(at, true);
            self.maybe_drop_dirty_pages(at);
            let after = Span(self.rng.between(100_000, 1_500_000));
            return self.schedule_after(after, SimEvent::Start { server: at });
        }
        if step == DiskStep::Write || synced.is_some() {
            self.check_written(at, synced);
        }
        if self.fire_trigger(at, step) {
            return;
        }
        if let Some((delay, step)) = next {
            let delay = if step == DiskStep::Sync { self.disk_delay(at, delay) } else { delay };
            self.schedule_after(delay, SimEvent::Disk { server: at, incarnation, step });
        }
        if step == DiskStep::Sync {
            self.begin_write(at);
        }
        if step == DiskStep::Sync || waits {
            self.wake_server(at);
        }
    }

    /// Queues a job for the maintenance worker and wakes it.
    pub fn maintenance_job(&mut self, at: usize, job: MaintenanceJob) {
        let Some(process) = &mut self.servers[at].process else {
            return;
        };
        process.maintenance.submit(tamper_with_job(self.sabotage, job));
        self.wake_maintenance(at);
    }

    /// Requests a checkpoint of everything that the server has applied.
    pub fn request_checkpoint(&mut self, at: usize) {
        let Some(process) = &self.servers[at].process else {
            return;
        };
        let state = process.node.state();
        let (index, digest) = (state.applied(), state.digest());
        self.servers[at].pending_checkpoint = Some((index, None));
        self.maintenance_job(at, MaintenanceJob::Make { index, digest });
    }

    fn wake_maintenance(&mut self, at: usize) {
        let server = &mut self.servers[at];
        let delay = self.plan.read.draw(&mut server.rng);
        let when = self.now.after(delay);
        self.schedule_maintenance(at, when);
    }

    /// Schedules the maintenance worker's next step, unless an earlier one is scheduled.
    pub fn schedule_maintenance(&mut self, at: usize, when: Tick) {
        let server = &mut self.servers[at];
        let incarnation = server.incarnation;
        let Some(process) = &mut server.process else { return };
        if process.next_maintenance.is_none_or(|planned| planned > when) {
            process.next_maintenance = Some(when);
            self.schedule_at(when, SimEvent::Maintenance { server: at, incarnation });
        }
    }

    pub fn maintenance_step(&mut self, at: usize, incarnation: u64) {
        let server = &mut self.servers[at];
        if server.incarnation != incarnation {
            return;
        }
        let Some(process) = &mut server.process else { return };
        if process.next_maintenance.is_none_or(|planned| planned > self.now) {
            return;
        }
        process.next_maintenance = None;
        let step = process.maintenance.step();
        let (mut reported, mut firsts, mut created) = (false, Vec::new(), Vec::new());
        while let Some(kept) = process.maintenance.next_report() {
            match &kept {
                MaintenanceReport::Made { id } => {
                    self.coverage.increment("checkpoints created");
                    created.push(*id);
                    // A later checkpoint requested by the node also satisfies the request.
                    server.pending_checkpoint.take_if(|(requested, _)| *requested <= id.at.index);
                }
                MaintenanceReport::Unmade { index, why } => {
                    if let Some((_, reported)) =
                        server.pending_checkpoint.as_mut().filter(|(requested, _)| requested <= index)
                    {
                        *reported = Some(why.clone());
                    }
                }
                MaintenanceReport::Erased(Ok(())) => self.coverage.increment("erasures and their dry runs"),
                MaintenanceReport::Installed { .. } => self.coverage.increment("checkpoint transfers"),
                MaintenanceReport::Holdings(holdings) => {
                    let gone = holdings.first > server.first_kept;
                    self.coverage.add("segments deleted", u64::from(gone));
                    firsts.extend(gone.then_some(holdings.first));
                    server.first_kept = holdings.first;
                }
                MaintenanceReport::Damaged { .. } => self.coverage.increment("corruption found by maintenance"),
                _ => {}
            }
            reported = true;
            server.inbox.push_back(Arrival::Input(Input::Kept(kept)));
        }
        self.check_syncs(at, step.is_ok(), true);
        created.iter().for_each(|id| self.check_checkpoint(at, id));
        // The worker has one checkpoint job, and the node does not know of the simulator's. A checkpoint that the node
        // had postponed has then replaced it.
        if !created.is_empty() && matches!(self.servers[at].pending_checkpoint, Some((_, None))) {
            self.request_checkpoint(at);
        }
        firsts.into_iter().for_each(|first| self.check_retention(at, first));
        match step {
            Ok(MaintenanceStep::More) => self.wake_maintenance(at),
            Ok(MaintenanceStep::Rest(span)) => self.schedule_maintenance(at, self.now.after(span)),
            Err(error) => {
                self.log_trace(|| format!("the disk of {} failed: {error}", server_id(at)));
                self.coverage.increment("failed disks");
                self.end_process(at, true);
                let after = Span(self.rng.between(100_000, 1_500_000));
                return self.schedule_after(after, SimEvent::Start { server: at });
            }
        }
        if reported {
            self.wake_server(at);
        }
    }

    pub fn reader_job(&mut self, at: usize, job: ReaderJob) {
        let Some(process) = &mut self.servers[at].process else {
            return;
        };
        process.jobs.push(job);
        if process.jobs.len() > limits::READ_JOBS_MAX {
            return self.fail(format!("the reader queue of {} overflowed", server_id(at)));
        }
        self.begin_read(at);
    }

    fn begin_read(&mut self, at: usize) {
        let server = &mut self.servers[at];
        let Some(process) = &mut server.process else { return };
        if process.reading || !process.jobs.is_due() {
            return;
        }
        process.reading = true;
        let is_index = !process.jobs.is_read();
        let delay = if is_index { Span(1) } else { self.plan.read.draw(&mut server.rng) };
        let incarnation = server.incarnation;
        let delay = if is_index { delay } else { self.disk_delay(at, delay) };
        self.schedule_after(delay, SimEvent::Read { server: at, incarnation });
    }

    pub fn read_step(&mut self, at: usize, incarnation: u64) {
        let server = &mut self.servers[at];
        if server.incarnation != incarnation {
            return;
        }
        let Some(process) = &mut server.process else { return };
        process.reading = false;
        match process.jobs.pop() {
            Some(ReaderJob::Index(items)) => process.reader.index(&items),
            Some(ReaderJob::Seed(rooms)) => process.reader.seed(rooms, &[]),
            Some(ReaderJob::Trim(index)) => {
                process.reader.trim(index);
                server.durability.on_trim(index);
            }
            Some(ReaderJob::Read(request)) => match process.reader.read(&request) {
                Ok(response) => {
                    let shown = server.durability.check_read(&response);
                    let response = tamper_with_read(self.sabotage, response);
                    server.inbox.push_back(Arrival::Input(Input::Read(response)));
                    self.coverage.increment("reads from the log");
                    self.wake_server(at);
                    self.check(shown.map_err(|text| format!("read on {}: {text}", server_id(at))));
                }
                Err(error) => self.fail(format!("{} cannot read its log: {error}", server_id(at))),
            },
            None => {}
        }
        self.begin_read(at);
    }
}
