//! Per-peer state, derived from the peer's link and heartbeats.

use crate::config::Timing;
use crate::consensus::election::failures::LeaderFailures;
use crate::consensus::links::pacer::Pacer;
use crate::consensus::links::round_trip::{RoundTrip, allowance};
use crate::consensus::message::{HeartbeatFlags, LogPosition};
use crate::types::{Boot, ClusterId, DirectoryId, LogIndex, RingPosition, ServerId, Span, Term, Tick};

/// The status of a peer as seen by this server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct PeerStatus {
    pub server: ServerId,
    /// Whether the failure detector considers the peer alive.
    pub is_here: bool,
    /// Whether the peer has announced that it is shutting down.
    pub is_stopping: bool,
    /// The peer's last log index, and when it was reported.
    pub last: Option<(LogIndex, Tick)>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::consensus) struct PeerState {
    pub(in crate::consensus) ring: RingPosition,
    /// False for a connected server that neither the membership nor the configuration lists.
    pub(in crate::consensus) is_listed: bool,
    pub(in crate::consensus) link: Option<PeerLink>,
    pub(in crate::consensus) last_heartbeat: Option<PeerHeartbeat>,
    /// It outlasts a link, because the next one probably takes the same route.
    pub(in crate::consensus) round_trip: RoundTrip,
    pub(in crate::consensus) failures: LeaderFailures,
    /// When the last link was reset. `None` while a link is up.
    pub(super) reset_at: Option<Tick>,
    /// Whether the peer was last logged as alive. `None` until it is first heard from.
    pub(super) reported_alive: Option<bool>,
    /// The last index at which a digest mismatch was logged.
    pub(super) digest_reported: LogIndex,
    /// The peer's data directory and the last index at which its state digest matched ours.
    pub(super) agreed: Option<(DirectoryId, LogIndex)>,
    /// The peer's digest for an index that we have not applied yet.
    pub(super) pending_digest: Option<(DirectoryId, (LogIndex, u64))>,
    /// The last non-member data directory that was logged for this peer, and when.
    pub(in crate::consensus) unknown_directory_reported: Option<(DirectoryId, Tick)>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::consensus) struct PeerLink {
    pub(in crate::consensus) directory: DirectoryId,
    pub(in crate::consensus) boot: Boot,
    pub(super) last_received_at: Tick,
    /// Whether nothing has been received for the failure timeout.
    pub(super) is_silent: bool,
    /// Whether we have sent anything on this link since our last heartbeat.
    pub(in crate::consensus) is_busy: bool,
    pub(in crate::consensus) hello: Option<PeerHello>,
    pub(in crate::consensus) pacer: Pacer,
    /// Whether the peer understands `ClusterMessage::LeaderDurable`.
    pub(in crate::consensus) supports_follower_commit: bool,
    /// The term and round in which this server, as the leader, first saw that the link's directory is obsolete.
    pub(super) obsolete_round: Option<(Term, u64)>,
}

/// The contents of a peer's `Hello`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::consensus) struct PeerHello {
    /// The peer's cluster id, or 0 if it has not joined a cluster yet.
    pub(in crate::consensus) cluster: ClusterId,
    /// The digest of the peer's configured servers.
    pub(in crate::consensus) digest: u64,
    /// Whether the peer's data directory replaces an earlier one.
    pub(in crate::consensus) replaced: bool,
}

/// A peer's last heartbeat.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::consensus) struct PeerHeartbeat {
    pub(in crate::consensus) at: Tick,
    pub(in crate::consensus) directory: DirectoryId,
    pub(in crate::consensus) flags: HeartbeatFlags,
    pub(in crate::consensus) links: Vec<ServerId>,
    pub(in crate::consensus) term: Term,
    pub(in crate::consensus) leader: Option<ServerId>,
    pub(in crate::consensus) last: LogPosition,
}

impl PeerState {
    pub(in crate::consensus) fn new(ring: RingPosition) -> PeerState {
        PeerState {
            ring,
            is_listed: false,
            link: None,
            last_heartbeat: None,
            round_trip: RoundTrip::default(),
            failures: LeaderFailures::default(),
            reset_at: None,
            reported_alive: None,
            digest_reported: LogIndex(0),
            agreed: None,
            pending_digest: None,
            unknown_directory_reported: None,
        }
    }

    pub(in crate::consensus) fn status(&self, server: ServerId) -> PeerStatus {
        let heartbeat = self.last_heartbeat.as_ref();
        PeerStatus {
            server,
            is_here: self.reported_alive == Some(true),
            is_stopping: heartbeat.is_some_and(|heartbeat| heartbeat.flags.stopping),
            last: heartbeat.map(|heartbeat| (heartbeat.last.index, heartbeat.at)),
        }
    }

    pub(in crate::consensus) fn last_contact(&self) -> Option<Tick> {
        let heartbeat = self.last_heartbeat.as_ref().map(|heartbeat| heartbeat.at);
        heartbeat.max(self.link.as_ref().map(|link| link.last_received_at))
    }

    /// Returns what a timeout grows by if it waits for this peer.
    pub(in crate::consensus) fn allowance(&self) -> Span {
        self.round_trip.median().map_or(Span(0), allowance)
    }

    pub(super) fn failure_timeout(&self, timing: &Timing) -> Span {
        timing.failure_timeout.plus(self.allowance())
    }

    /// Returns when a working link counts as silent if no more data arrives.
    pub(super) fn silent_at(&self, timing: &Timing) -> Option<Tick> {
        let link = self.link.as_ref().filter(|link| !link.is_silent)?;
        Some(link.last_received_at.after(self.failure_timeout(timing)).after(Span(1)))
    }

    /// Returns whether we have heard from the peer within the failure timeout. After a link reset, heartbeats are
    /// ignored for half a heartbeat interval, because the peer may have died while its last heartbeats were still
    /// queued in our socket.
    pub(in crate::consensus) fn is_alive(&self, now: Tick, timing: &Timing) -> bool {
        let recent = |at: Tick| now.since(at) <= self.failure_timeout(timing);
        let grace = Span(timing.heartbeat_interval.0 / 2);
        let after_reset = |at: Tick| self.reset_at.is_none_or(|reset| at > reset.after(grace));
        self.link.as_ref().is_some_and(|link| recent(link.last_received_at))
            || self.last_heartbeat.as_ref().is_some_and(|heartbeat| recent(heartbeat.at) && after_reset(heartbeat.at))
    }

    pub(in crate::consensus) fn has_working_link(&self) -> bool {
        self.link.as_ref().is_some_and(|link| !link.is_silent)
    }
}
