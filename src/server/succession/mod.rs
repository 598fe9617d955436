//! A server's part in a takeover. A successor looks for its former members, and a former member retires when it finds its
//! successor. A thread applies the [`rules`], because they need blocking connections and the log on disk.

mod rules;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, Sender, bounded};

use super::peers::{DialStage, Peers};
use super::{ServerError, system_error};
use crate::client::standings;
use crate::config::{Config, JoinOptions};
use crate::limits;
use crate::model::{Fork, Introduction, Problem, StandingReply, SuccessionStatus, TakeoverRecord};
use crate::node::{Node, Situation};
use crate::storage::log::data_directory::restored::FORMER_MEMBERS;
use crate::storage::log::data_directory::succession::{
    JOIN, REFUSED, RETIRED, TAKEOVER, read_takeover, write_takeover,
};
use crate::storage::maintenance::last_membership::LastMembership;
use crate::storage::maintenance::offline::divergence::Divergence;
use crate::types::{Now, Tick};
use rules::{Outside, Rules};

/// Fails if the data directory is retired. The exit code keeps systemd from restarting the server.
pub(crate) fn check_not_retired(data: &Path) -> Result<(), ServerError> {
    if !RETIRED.exists(data) {
        return Ok(());
    }
    let successor = RETIRED.read(data).ok().flatten().map(|it| format!(" of {} at {}", it.server, it.address));
    Err(ServerError::Misconfigured(format!(
        "this server has retired in favor of the cluster{}. To join that cluster, run `syncnetctl rejoin`, which keeps the \
         data in {}. To go back instead, stop that cluster and run `syncnetctl retire --undo`",
        successor.unwrap_or(" that has taken over".to_string()),
        data.display()
    )))
}

/// Returns how the server joins. `syncnetctl rejoin` and a takeover override the options, which name the former cluster.
pub(crate) fn effective_join(data: &Path, given: Option<&JoinOptions>) -> Result<Option<JoinOptions>, ServerError> {
    let stored = JOIN.read(data).map_err(ServerError::Damaged)?.filter(|(addresses, _)| !addresses.is_empty());
    Ok(match stored {
        Some((addresses, is_replica)) => {
            LastMembership::read(data).is_none().then_some(JoinOptions { addresses, is_replica })
        }
        // Every member records the takeover, but only the survivor's directory was restored.
        None => given.filter(|_| !(TAKEOVER.exists(data) && data.join(FORMER_MEMBERS).exists())).cloned(),
    })
}

/// The event loop's handle. Dropping it ends the thread.
pub(super) struct SuccessionWatcher {
    /// Has no capacity, so the thread never gets an outdated situation.
    situations: Sender<(Arc<Config>, Situation)>,
    results: Receiver<Result<SuccessionStatus, ServerError>>,
    next_check: Tick,
    /// `None` once the server has tried to reach every member.
    first_contact: Option<FirstContact>,
}

/// Until when a starting server waits for a dial in each stage.
#[derive(Clone, Copy)]
struct FirstContact {
    connecting_until: Tick,
    handshake_until: Tick,
}

impl SuccessionWatcher {
    pub fn spawn(
        data: &Path,
        node: &mut Node,
        now: Tick,
        notify: impl Fn() + Send + 'static,
    ) -> Result<SuccessionWatcher, ServerError> {
        let stored = read_takeover(data).map_err(ServerError::Damaged)?;
        let (config, Situation { introduction: own, .. }) = node.situation();
        if let Some(mut record) = stored.clone() {
            // Release 0.4.0 records no details, and only on the survivor.
            record.details.survivor_address.get_or_insert_with(|| own.address.clone());
            node.set_takeover(record);
        }
        let first_contact = FirstContact {
            connecting_until: now.after(config.timing.election_timeout),
            handshake_until: now.after(limits::FIRST_HANDSHAKE_TIMEOUT),
        };
        let mut rules = Rules::new(REFUSED.read(data).map_err(ServerError::Damaged)?.unwrap_or_default());
        let ((situations, requests), (sender, results)) = (bounded(0), bounded(1));
        let mut world = World { data: data.to_path_buf(), config, own, stored, unauthenticated: BTreeMap::new() };
        let run = move || {
            let mut status = SuccessionStatus::default();
            for (config, situation) in requests {
                world.config = config;
                let result = world.check(&mut rules, &situation);
                if result.as_ref() == Ok(&status) {
                    continue;
                }
                if let Ok(next) = &result {
                    let new = next.problems.iter().filter(|problem| !status.problems.contains(problem));
                    new.for_each(|Problem { cause, remedy, .. }| log::warn!("{cause}: {remedy}"));
                    status.clone_from(next);
                }
                if sender.send(result).is_ok() {
                    notify();
                }
            }
        };
        let thread = std::thread::Builder::new().name("succession".to_owned()).spawn(run);
        thread.map_err(system_error("cannot spawn succession thread"))?;
        Ok(SuccessionWatcher { situations, results, next_check: Tick(0), first_contact: Some(first_contact) })
    }

    /// Passes results to the node, and starts the next check. Fails once the server has retired.
    pub fn advance(&mut self, now: Now, node: &mut Node, peers: &Peers) -> Result<(), ServerError> {
        let is_over = |contact: &mut FirstContact| match peers.pending_first_dial() {
            Some(DialStage::Connecting) => now.tick >= contact.connecting_until,
            Some(DialStage::Handshake) => now.tick >= contact.handshake_until,
            None => true,
        };
        if self.first_contact.take_if(is_over).is_some() {
            node.end_first_contact(now);
        }
        if let Ok(result) = self.results.try_recv() {
            node.set_succession(result?);
        }
        if node.take_succession_news() || now.tick >= self.next_check {
            self.next_check = now.tick.after(limits::SUCCESSION_INTERVAL);
            let _ = self.situations.try_send(node.situation());
        }
        Ok(())
    }
}

struct World {
    data: PathBuf,
    config: Arc<Config>,
    own: Introduction,
    /// What the data directory records.
    stored: Option<TakeoverRecord>,
    /// The addresses that are left alone, and since when.
    unauthenticated: BTreeMap<String, Instant>,
}

impl World {
    fn check(&mut self, rules: &mut Rules, situation: &Situation) -> Result<SuccessionStatus, ServerError> {
        // `syncnetctl retire` only writes the marker.
        check_not_retired(&self.data)?;
        self.own.clone_from(&situation.introduction);
        if let Some(record) = situation.record.as_ref().filter(|record| Some(*record) != self.stored.as_ref()) {
            match write_takeover(&self.data, record) {
                Ok(()) => self.stored = Some(record.clone()),
                Err(error) => log::debug!("cannot record the takeover: {error}; will retry"),
            }
        }
        let status = rules.check(situation, self).or_else(|retirement| {
            RETIRED.write(&self.data, &retirement).map_err(system_error("cannot record that this server retires"))?;
            check_not_retired(&self.data).map(|()| SuccessionStatus::default())
        })?;
        Ok(SuccessionStatus { stored: self.stored.iter().flat_map(TakeoverRecord::awaited).collect(), ..status })
    }
}

impl Outside for World {
    fn ask(&mut self, addresses: &[String]) -> Vec<StandingReply> {
        self.unauthenticated
            .retain(|_, since| since.elapsed() < Duration::from_micros(limits::UNAUTHENTICATED_RETRY_DELAY.0));
        let asked: Vec<_> =
            addresses.iter().filter(|address| !self.unauthenticated.contains_key(*address)).cloned().collect();
        let replies: BTreeMap<_, _> =
            asked.iter().zip(standings::ask_all_as(&self.config, Some(&self.own), &asked)).collect();
        for (address, _) in replies.iter().filter(|(_, reply)| **reply == StandingReply::Unauthenticated) {
            self.unauthenticated.insert(address.to_string(), Instant::now());
        }
        addresses
            .iter()
            .map(|address| replies.get(address).cloned().unwrap_or(StandingReply::Unauthenticated))
            .collect()
    }

    fn divergence(&mut self, fork: &Fork) -> Result<Divergence, String> {
        Divergence::after(fork, &self.data).inspect_err(|error| log::debug!("cannot read the log: {error}"))
    }
}
