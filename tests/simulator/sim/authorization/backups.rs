//! Backups in the model. Only a client that has proved the cluster secret may make one, and it must get the committed log.

use std::collections::{BTreeMap, BTreeSet};

use syncnet::consensus::chain::chain;
use syncnet::consensus::message::Entry;
use syncnet::internals::{BackupResult, backup_report, host_of_backup};
use syncnet::model::{BackupRequest, BackupResponse, Request};
use syncnet::protocol::wire::backup::decode_entries;
use syncnet::types::LogIndex;
use syncnet::util::rng::Rng;

use super::model::Credential;
use super::reads::Read;
use super::requests::Sender;

/// A request id of its own, so that a response identifies a report.
pub const REPORT_ID: u64 = 200_005;

#[derive(Default)]
pub struct Backups {
    /// The chain checksum and the state digest at each committed entry.
    log: BTreeMap<LogIndex, (u32, u64)>,
    /// The backups that clients with the secret have reported.
    reported: BTreeSet<LogIndex>,
    /// The hosts for which they have reported the result of a scheduled backup.
    hosts: BTreeSet<String>,
}

impl Backups {
    fn chain_at(&self, index: LogIndex) -> u32 {
        self.log.get(&index).map_or(0, |(chain, _)| *chain)
    }

    pub fn on_committed(&mut self, entry: &Entry, digest: u64) {
        self.log.insert(entry.index, (extend(self.chain_at(entry.index.previous()), entry), digest));
    }

    /// Returns a random request, which may reach past the end of the log.
    pub fn request(&mut self, rng: &mut Rng, sender: &Sender) -> BackupRequest {
        let index = LogIndex((sender.applied.0 + 2).saturating_sub(rng.below(10)));
        match rng.below(7) {
            0 | 1 if index.0.is_multiple_of(4) => BackupRequest::Files { offset: 0 },
            0 | 1 if index.0 % 8 == 1 => BackupRequest::Standing,
            0 | 1 => BackupRequest::Head,
            2 => BackupRequest::Checkpoint { offset: 0 },
            3 | 4 => BackupRequest::Entries { from: LogIndex(index.0.saturating_sub(rng.below(30))), to: index },
            _ => {
                self.reported.extend(sender.credentials.contains(&Credential::SecretProof).then_some(index));
                BackupRequest::Record { index }
            }
        }
    }

    /// Returns the report of a scheduled backup. The host's name shows whether the sender may report.
    pub fn report(&mut self, rng: &mut Rng, sender: &Sender) -> Request {
        let has_secret = sender.credentials.contains(&Credential::SecretProof);
        let host = format!("{}{}", if has_secret { "host" } else { "intruder" }, rng.below(12));
        let report = backup_report(&host, rng.chance(60).then_some("the disk is full")).into();
        self.hosts.extend(has_secret.then_some(host));
        Request::Report { id: REPORT_ID, report }
    }

    pub fn check_result(&self, result: &BackupResult) -> Result<&'static str, String> {
        ensure!(self.hosts.contains(host_of_backup(result)), "no client with the secret has reported this result");
        Ok("backup results recorded")
    }

    pub fn check_record(&self, index: LogIndex) -> Result<&'static str, String> {
        ensure!(self.reported.contains(&index), "no client with the secret has reported this backup");
        Ok("backups recorded")
    }

    pub fn check_response(&self, response: &BackupResponse, read: &Read) -> Result<&'static str, String> {
        ensure!(read.credentials.contains(&Credential::SecretProof), "unauthorized backup");
        match response {
            // Unlike a head, a list of files needs no quorum, so it may be that of an empty log.
            BackupResponse::Files { head, total: 0, .. } if (head.index, head.chain) == (LogIndex(0), 0) => {
                ensure!(read.applied.0 == LogIndex(0), "a server with entries has listed the files of an empty log");
                Ok("backup heads read")
            }
            BackupResponse::Head { head, .. } | BackupResponse::Files { head, .. } => {
                let expected = self.log.get(&head.index);
                ensure!(expected == Some(&(head.chain, head.digest)), "the committed log has {expected:?}");
                Ok("backup heads read")
            }
            BackupResponse::Entries(bytes) => {
                let is_committed = |from: LogIndex| {
                    decode_entries(from, bytes).is_ok_and(|entries| {
                        let last = LogIndex(from.0 + entries.len() as u64 - 1);
                        entries.iter().fold(self.chain_at(from.previous()), extend) == self.chain_at(last)
                    })
                };
                // Request ids are reused, so the client may have forgotten where these entries start.
                let last = read.applied.1.0;
                ensure!((1..=last).rev().map(LogIndex).any(is_committed), "these entries are not committed");
                Ok("backup entries read")
            }
            _ => Ok("other backup responses"),
        }
    }
}

fn extend(previous: u32, entry: &Entry) -> u32 {
    chain(previous, entry.term, entry.index, entry.kind, &entry.payload)
}
