//! Limits on client work. Each client has a quota, which shrinks under memory pressure. In addition, all clients share
//! a read budget and a send budget in each event loop iteration.

use crate::limits;

/// The limits for a single client.
pub struct ClientQuota {
    /// The server stops reading from the client while more than this many bytes of responses are queued for it.
    pub output: usize,
    /// Maximum number of commands that have been submitted but not yet applied.
    pub commands: usize,
    /// Maximum number of frames processed per event loop iteration.
    pub frames: usize,
    /// Maximum number of queries (requests other than commands) processed per event loop iteration.
    pub queries: usize,
}

/// Returns whether the responses queued for all clients exceed their budget.
pub(super) fn is_congested(queued_bytes: usize) -> bool {
    queued_bytes > limits::CLIENTS_OUTPUT_BYTES_MAX
}

impl ClientQuota {
    /// Returns the quota of each client, given the total bytes of responses queued for all clients.
    #[must_use]
    pub fn for_backlog(queued_bytes: usize) -> ClientQuota {
        if is_congested(queued_bytes) {
            ClientQuota {
                output: limits::OUTPUT_BYTES_GUARANTEED,
                commands: limits::COMMANDS_GUARANTEED,
                frames: limits::COMMANDS_GUARANTEED,
                queries: 1,
            }
        } else {
            ClientQuota {
                output: limits::OUTPUT_BYTES_MAX,
                commands: limits::SESSION_RESULTS_MAX,
                frames: limits::FRAMES_PER_ITERATION,
                queries: limits::QUERIES_PER_ITERATION,
            }
        }
    }
}

/// The remaining budget for sending in this event loop iteration, shared by all clients.
#[derive(Clone, Copy, Debug)]
pub struct SendBudget {
    pub bytes: usize,
    pub connections: usize,
}

impl Default for SendBudget {
    fn default() -> SendBudget {
        SendBudget {
            bytes: limits::CLIENT_SEND_BYTES_PER_ITERATION,
            connections: limits::CLIENTS_FLUSHED_PER_ITERATION,
        }
    }
}

/// The remaining budget for reading in this event loop iteration, shared by all clients.
pub struct ReadBudget {
    pub frames: usize,
    pub queries: usize,
    pub handshake_reads: usize,
}

impl Default for ReadBudget {
    fn default() -> ReadBudget {
        ReadBudget {
            frames: limits::CLIENT_FRAMES_PER_ITERATION,
            queries: limits::CLIENT_QUERIES_PER_ITERATION,
            handshake_reads: limits::CLIENT_HANDSHAKE_READS_PER_ITERATION,
        }
    }
}
