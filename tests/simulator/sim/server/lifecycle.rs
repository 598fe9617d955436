//! Starts, pauses and ends a simulated server's process.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use syncnet::client::core::proxy_pool::ProxyPool;
use syncnet::internals::start_with_join;
use syncnet::node::{Node, Setup};
use syncnet::storage::files::FileJob;
use syncnet::storage::log::reader::queue::ReaderQueue;
use syncnet::storage::log::recovery::OpenError;
use syncnet::types::{AppendId, Boot, DirectoryId, Lsn, Span};

use super::{Process, SCRUB_PERIOD, open_log};
use crate::sim::files::worker::FileWorker;
use crate::sim::plan::server_id;
use crate::sim::storage_workers::DiskStep;
use crate::sim::world::{SimEvent, World};

impl World {
    /// Starts the server's process unless it is already running or out of service.
    pub fn start(&mut self, at: usize) {
        let server = &self.servers[at];
        let Some(file) = server.file.as_ref().filter(|_| server.process.is_none()) else { return };
        let config = Arc::clone(server.config.as_ref().unwrap_or(file));
        self.check_syncs(at, false, false);
        let mut opened = match open_log(self, at, self.servers[at].disk.clone()) {
            Ok(opened) => opened,
            Err(error @ OpenError::Io { .. }) => {
                self.log_trace(|| format!("the disk of {} failed at startup: {error}", server_id(at)));
                self.check_syncs(at, false, true);
                // The disk failed again. A supervisor restarts the server.
                self.coverage.increment("failed disks");
                return self.schedule_after(Span::from_ms(300), SimEvent::Start { server: at });
            }
            Err(error @ OpenError::Untrusted { .. }) if self.servers.len() > 1 => {
                let reason = error.to_string();
                self.quarantine(at, &reason);
                match open_log(self, at, self.servers[at].disk.clone()) {
                    Ok(opened) => opened,
                    Err(error) => {
                        return self.fail(format!("{} cannot start with a new data directory: {error}", server_id(at)));
                    }
                }
            }
            Err(error) => return self.fail(format!("{} cannot start: {error}", server_id(at))),
        };
        let has_log = !opened.recovered.members.is_empty();
        let told = self.membership_at_start(at, has_log);
        if opened.report.cut_bytes > 0 {
            self.coverage.increment("torn writes truncated");
            self.coverage.add("torn bytes truncated", opened.report.cut_bytes);
        }
        self.coverage.record_max("most segments in a log", opened.report.segments as u64);
        if opened.report.rewritten_bytes > 0 {
            self.coverage.increment("log tails rewritten");
        }
        self.check_syncs(at, true, true);
        self.check_opened(at, &mut opened);
        let recovered = opened.recovered;
        if !recovered.holes.is_empty() {
            self.coverage.add("holes found at startup", recovered.holes.len() as u64);
        }
        let result = self.oracle.restarted(at, &recovered);
        self.check(result);
        let config = self.authorization.as_ref().map(|it| it.config(at, &config)).unwrap_or(config);
        self.quorums.started(at, self.servers[at].directory, &recovered);
        let server = &mut self.servers[at];
        server.reached = opened.log.end();
        server.incarnation += 1;
        server.boot = server.boot.next();
        server.powered = true;
        server.stopping = false;
        server.clock.start_at(server.rng.below(1 << 40), self.now);
        server.last_recovery = Some(recovered.clone());
        server.inbox.clear();
        let setup = Setup {
            config: Arc::clone(&config),
            me: server.id,
            directory: server.directory,
            boot: server.boot,
            recovered,
            state: opened.state,
            replaced: server.replaced,
            seed: server.rng.draw(),
        };
        let node = match server.join {
            Some(_) => start_with_join(setup, told, server.now(self.now)),
            None => Node::new(setup, server.now(self.now)),
        };
        let mut node = match node {
            Ok(node) => node,
            Err(text) => return self.fail(format!("{} cannot start: {text}", server_id(at))),
        };
        syncnet::internals::randomize_message_ids(&mut node, self.plan.seed + at as u64);
        if self.plan.is_batching {
            syncnet::internals::enable_batching(&mut node);
        }
        node.set_burst_threshold(self.plan.burst_threshold);
        if at == 0 && server.incarnation <= self.plan.held_incarnations {
            self.coverage.increment("starts with a held level");
            syncnet::internals::hold_level(&mut node, self.plan.held_level);
        }
        let mut own = [at as u8; 16];
        own[8..].copy_from_slice(&server.incarnation.to_le_bytes());
        let mut maintenance = opened.keeper;
        maintenance.set_scrub_period(SCRUB_PERIOD);
        server.process = Some(Box::new(Process {
            node,
            config,
            log: opened.log,
            reader: opened.reader,
            appends: VecDeque::new(),
            writing: false,
            is_disk_full: false,
            writes: 0,
            persisted: AppendId(0),
            jobs: ReaderQueue::default(),
            reading: false,
            maintenance,
            next_maintenance: None,
            files: FileWorker::new(&server.disk, self.plan.config.log.segment_size),
            datagrams: 0,
            proxy_sessions: ProxyPool::new(own, server.incarnation),
            ready: BTreeSet::new(),
        }));
        let incarnation = server.incarnation;
        self.coverage.increment("starts");
        self.log_trace(|| format!("{} starts, incarnation {incarnation}", server_id(at)));
        self.net_started(at);
        self.request_join(at);
        let step = DiskStep::Prewrite;
        self.schedule_after(Span::from_ms(5), SimEvent::Disk { server: at, incarnation, step });
        self.schedule_maintenance(at, self.now.after(Span::from_ms(5)));
        // Without a scan, the node does nothing about files.
        if self.plan.has_files {
            self.file_job(at, FileJob::Scan);
        }
        self.wake_server(at);
    }

    /// Ends the process and discards its memory. Its peers and clients are notified only if the machine stays up.
    pub fn end_process(&mut self, at: usize, machine_stays_up: bool) {
        self.cancel_join(at);
        let server = &mut self.servers[at];
        if server.process.take().is_none() {
            return;
        }
        server.incarnation += 1;
        server.paused = false;
        server.deferred.clear();
        server.inbox.clear();
        server.schedule.clear();
        self.net_ended(at, machine_stays_up);
        self.streams_ended(at, machine_stays_up);
    }

    /// Quarantines the data directory and gives the server a new, empty one.
    pub fn quarantine(&mut self, at: usize, reason: &str) {
        self.coverage.increment("directories quarantined");
        self.log_trace(|| format!("{} quarantines its data directory: {reason}", server_id(at)));
        self.oracle.forget_server(at);
        self.reset_durability_model(at);
        let server = &mut self.servers[at];
        server.disk.replace_with_empty();
        server.directory = DirectoryId(server.rng.draw() | 1);
        server.boot = Boot(0);
        server.reached = Lsn(0);
        server.replaced = true;
    }

    /// Restarts the server with a new data directory after the node has reported that the current directory cannot be
    /// trusted.
    pub(super) fn renounce(&mut self, at: usize, reason: &str) {
        self.coverage.increment("directories declared untrustworthy");
        self.end_process(at, true);
        self.quarantine(at, reason);
        self.schedule_after(Span::from_ms(200), SimEvent::Start { server: at });
    }

    /// Kills the process. Its writes remain in the page cache.
    pub fn kill(&mut self, at: usize) {
        if let Some(process) = &mut self.servers[at].process {
            self.coverage.increment("kills");
            // Killed in the middle of a write.
            if process.writing && self.rng.chance(50) {
                let _ = process.log.flush();
            }
            self.log_trace(|| format!("{} is killed", server_id(at)));
        }
        self.end_process(at, true);
        self.servers[at].disk.disk.kill();
    }

    /// Cuts the machine's power.
    pub fn power_cut(&mut self, at: usize) {
        self.coverage.increment("power cuts");
        if let Some(process) = &mut self.servers[at].process
            && process.writing
            && self.rng.chance(50)
        {
            let _ = process.log.flush();
        }
        self.log_trace(|| format!("{} loses power", server_id(at)));
        self.end_process(at, false);
        self.servers[at].powered = false;
        let mut rng = self.rng.child();
        self.servers[at].disk.disk.power_cut(&mut rng);
        self.servers[at].durability.lossy = true;
        self.restore_backup(at);
    }

    pub fn pause(&mut self, at: usize) {
        if self.servers[at].process.is_some() && !self.servers[at].paused {
            self.log_trace(|| format!("{} is stopped (SIGSTOP)", server_id(at)));
            self.servers[at].paused = true;
        }
    }

    pub fn resume(&mut self, at: usize) {
        if !self.servers[at].paused {
            return;
        }
        self.log_trace(|| format!("{} resumes (SIGCONT)", server_id(at)));
        self.servers[at].paused = false;
        self.wake_server(at);
        for event in std::mem::take(&mut self.servers[at].deferred) {
            // Let the server read its sockets before it checks idle timeouts.
            let late = matches!(event, SimEvent::IdleCheck { .. });
            self.schedule_after(Span(if late { 1_000 } else { 0 }), event);
        }
    }
}
