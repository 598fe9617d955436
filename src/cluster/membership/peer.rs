//! Per-peer state, derived from the peer's link and heartbeats.

use crate::cluster::message::{Flags, LogPosition};
use crate::config::Timing;
use crate::types::{Boot, ClusterId, DirectoryId, LogIndex, RingPosition, ServerId, Span, Term, Tick};

/// The status of a peer as seen by this server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Sight {
    pub server: ServerId,
    /// Whether the failure detector considers the peer alive.
    pub is_here: bool,
    /// Whether the peer has announced that it is shutting down.
    pub is_stopping: bool,
    /// The peer's last log index, and when it was reported.
    pub last: Option<(LogIndex, Tick)>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::cluster) struct PeerState {
    pub(in crate::cluster) ring: RingPosition,
    pub(in crate::cluster) link: Option<PeerLink>,
    pub(in crate::cluster) beat: Option<PeerBeat>,
    /// When the last link was reset. `None` while a link is up.
    pub(super) reset_at: Option<Tick>,
    /// Whether the peer was last logged as alive. `None` until it is first heard from.
    pub(super) reported: Option<bool>,
    /// The last index at which a digest mismatch was logged.
    pub(super) digest_reported: LogIndex,
    /// The peer's data directory and the last index at which its state digest matched ours.
    pub(super) agreed: Option<(DirectoryId, LogIndex)>,
    /// The peer's digest for an index that we have not applied yet.
    pub(super) early_digest: Option<(DirectoryId, (LogIndex, u64))>,
    /// The last non-member data directory that was logged for this peer, and when.
    pub(in crate::cluster) stranger_reported: Option<(DirectoryId, Tick)>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::cluster) struct PeerLink {
    pub(in crate::cluster) directory: DirectoryId,
    pub(in crate::cluster) boot: Boot,
    pub(super) heard_at: Tick,
    /// Whether nothing has been received for the failure timeout.
    pub(super) is_silent: bool,
    /// Whether anything was sent since the last heartbeat.
    pub(in crate::cluster) is_busy: bool,
    pub(in crate::cluster) hello: Option<PeerHello>,
}

/// The contents of a peer's `Hello`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::cluster) struct PeerHello {
    /// 0 until the peer has joined a cluster.
    pub(in crate::cluster) cluster: ClusterId,
    /// The digest of the peer's configured servers.
    pub(in crate::cluster) digest: u64,
    /// Whether the peer's data directory replaces an earlier one.
    pub(in crate::cluster) replaced: bool,
}

/// A peer's last heartbeat.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::cluster) struct PeerBeat {
    pub(in crate::cluster) at: Tick,
    pub(in crate::cluster) directory: DirectoryId,
    pub(in crate::cluster) flags: Flags,
    pub(in crate::cluster) links: Vec<ServerId>,
    pub(in crate::cluster) term: Term,
    pub(in crate::cluster) leader: Option<ServerId>,
    pub(in crate::cluster) last: LogPosition,
}

impl PeerState {
    pub(in crate::cluster) fn new(ring: RingPosition) -> PeerState {
        PeerState {
            ring,
            link: None,
            beat: None,
            reset_at: None,
            reported: None,
            digest_reported: LogIndex(0),
            agreed: None,
            early_digest: None,
            stranger_reported: None,
        }
    }

    pub(in crate::cluster) fn sight(&self, server: ServerId) -> Sight {
        let beat = self.beat.as_ref();
        Sight {
            server,
            is_here: self.reported == Some(true),
            is_stopping: beat.is_some_and(|beat| beat.flags.stopping),
            last: beat.map(|beat| (beat.last.index, beat.at)),
        }
    }

    /// Returns whether the peer was heard from within the failure timeout. After a link reset, a heartbeat counts only
    /// if it arrived at least half an interval later, because earlier heartbeats from a dead process may still have
    /// been queued in our socket.
    pub(in crate::cluster) fn is_alive(&self, now: Tick, timing: &Timing) -> bool {
        let recent = |at: Tick| now.since(at) <= timing.failure_timeout;
        let rest = Span(timing.heartbeat_interval.0 / 2);
        let after_reset = |at: Tick| self.reset_at.is_none_or(|reset| at > reset.after(rest));
        self.link.as_ref().is_some_and(|link| recent(link.heard_at))
            || self.beat.as_ref().is_some_and(|beat| recent(beat.at) && after_reset(beat.at))
    }

    pub(in crate::cluster) fn works(&self) -> bool {
        self.link.as_ref().is_some_and(|link| !link.is_silent)
    }
}
