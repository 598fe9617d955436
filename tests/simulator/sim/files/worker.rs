//! A server's file thread, simulated as scheduled events. It runs the real file store, one batch of jobs at a time.

use std::collections::VecDeque;
use std::sync::Arc;

use syncnet::internals::run_file_jobs;
use syncnet::node::Input;
use syncnet::storage::files::{FileJob, FileReport, FileStore, StoreError};
use syncnet::storage::log::disk::Disk;
use syncnet::types::Span;

use crate::sim::disk::ServerDisk;
use crate::sim::plan::server_id;
use crate::sim::server::Arrival;
use crate::sim::world::{SimEvent, World};

pub struct FileWorker {
    store: FileStore<ServerDisk>,
    disk: ServerDisk,
    /// The first job is running.
    jobs: VecDeque<FileJob>,
}

impl FileWorker {
    pub fn new(disk: &ServerDisk, segment_size: u64) -> FileWorker {
        // The failed syncs that the disk counts must end the process, and those of files need not.
        let disk = ServerDisk { failed: Arc::default(), ..disk.clone() };
        FileWorker { store: FileStore::new(disk.clone(), segment_size), disk, jobs: VecDeque::new() }
    }

    /// Returns whether a logged error is that of a scan whose sync of the directory a fault has failed.
    pub fn explains(&self, error: &str) -> bool {
        self.disk.failed_syncs() > 0 && error.starts_with("cannot read the directory \"files\"")
    }
}

impl World {
    /// Returns whether the servers of this run are short of memory for responses, so that their reads return few bytes.
    pub(super) fn is_output_congested(&self) -> bool {
        self.plan.seed.is_multiple_of(5)
    }

    pub fn file_job(&mut self, at: usize, job: FileJob) {
        let is_congested = self.is_output_congested();
        let Some(process) = &mut self.servers[at].process else { return };
        process.node.set_output_congested(is_congested);
        process.files.jobs.push_back(job);
        if process.files.jobs.len() == 1 {
            self.begin_file_job(at);
        }
    }

    fn begin_file_job(&mut self, at: usize) {
        let server = &self.servers[at];
        let delay = match server.process.as_ref().and_then(|process| process.files.jobs.front()) {
            None => return,
            Some(FileJob::Read { .. } | FileJob::Scan) => self.plan.read.draw(&mut self.files.rng),
            Some(FileJob::Finish { .. }) => self.plan.sync.draw(&mut self.files.rng).times(2),
            Some(_) => self.plan.write.draw(&mut self.files.rng),
        };
        let (incarnation, delay) = (server.incarnation, self.disk_delay(at, delay));
        self.schedule_after(delay, SimEvent::FileJob { server: at, incarnation });
    }

    pub fn run_file_job(&mut self, at: usize, incarnation: u64) {
        let server = &mut self.servers[at];
        let Some(process) = server.process.as_mut().filter(|_| server.incarnation == incarnation) else { return };
        let Some(job) = process.files.jobs.pop_front() else { return };
        // A removal is checked against the other servers' disks, so it runs alone.
        let copies =
            |job: &FileJob| matches!(job, FileJob::Begin { .. } | FileJob::Write { .. } | FileJob::Finish { .. });
        let waiting = process.files.jobs.iter().take_while(|job| copies(job)).count();
        let batched = if copies(&job) && !self.plan.seed.is_multiple_of(3) { waiting } else { 0 };
        let jobs: Vec<_> = [job].into_iter().chain(process.files.jobs.drain(..batched)).collect();
        let (disk, used) = (server.disk.disk.clone(), server.disk.disk.used());
        let is_write = jobs.iter().any(|job| matches!(job, FileJob::Write { .. }));
        let finishes = |job: &FileJob| if let FileJob::Finish { file, .. } = job { Some(*file) } else { None };
        let finished: Vec<_> = jobs.iter().filter_map(finishes).collect();
        let removed = if let FileJob::Remove { file } = jobs[0] { Some(file) } else { None };
        // Most crashes wait for the job with the most steps.
        let may_crash = self.faults_active && (!finished.is_empty() || removed.is_some() || is_write);
        let is_due = may_crash && (!finished.is_empty() || self.files.rng.chance(20));
        let mut crash = if is_due { self.files.crashes.remove(&at) } else { None };
        if let Some(rng) = &mut crash {
            disk.stop_after(rng.below(2 * jobs.len() as u64 + 3 * finished.len() as u64));
        }
        let reports = run_file_jobs(&mut process.files.store, jobs);
        self.coverage.add("batches that finish several copies", u64::from(finished.len() > 1));
        let result = self.observe_copies(at, &finished, &reports);
        self.check(result);
        if let Some(file) = removed {
            self.check_majority(file, "after a server has removed its copy");
        }
        // Finishing a copy adds only its trailer, which needs no check, also in a batch whose writes are refused.
        let has_written = reports.iter().any(|report| matches!(report, FileReport::Written { copy: Some(_), .. }));
        if has_written && disk.used() > used {
            self.check_reserve(at);
        }
        if crash.is_some() {
            disk.kill();
        }
        // Otherwise the errors were transient, and the process continues.
        if let Some(mut rng) = crash.take_if(|rng| rng.chance(65)) {
            self.coverage.increment("crashes inside file jobs");
            if rng.chance(50) {
                self.kill(at);
            } else {
                self.power_cut(at);
            }
            return self.schedule_after(Span(rng.between(1_000, 1_000_000)), SimEvent::Start { server: at });
        }
        for report in reports {
            self.count_report(&report);
            self.arrive(at, Arrival::Input(Input::File(report)));
        }
        self.begin_file_job(at);
    }

    /// Returns the space that files must leave to the log on a small disk.
    pub(super) fn log_reserve(&self) -> u64 {
        4 * self.plan.config.log.segment_size + (16 << 20)
    }

    fn check_reserve(&mut self, at: usize) {
        let (free, reserve) = (self.servers[at].disk.space().expect("the free space").free, self.log_reserve());
        if free < reserve {
            self.fail(format!("{} wrote a file, and left the log only {free} of {reserve} bytes", server_id(at)));
        }
    }

    fn count_report(&mut self, report: &FileReport) {
        self.coverage.increment(match report {
            FileReport::Finished { .. } => "copies finished",
            FileReport::Removed { .. } => "copies removed",
            FileReport::Corrupt { .. } => "corrupt copies found",
            FileReport::Scanned { missing, .. } if !missing.is_empty() => "deleted copies found",
            FileReport::Failed { error: StoreError::Full { .. }, .. } => "copies that did not fit",
            FileReport::Failed { error: StoreError::Mismatch, .. } => "copies with the wrong hash",
            FileReport::Failed { .. } => "copies that failed on the disk",
            _ => return,
        });
    }
}
