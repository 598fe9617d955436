//! Work limits: a quota per client, which shrinks under memory pressure, and overall budgets per loop iteration.

use crate::limits;

/// The limits for a single client.
pub struct ClientQuota {
    /// Bytes of queued responses above which the client is no longer read.
    pub output: usize,
    /// Commands submitted but not yet applied.
    pub commands: usize,
    /// Frames per iteration.
    pub frames: usize,
    /// Requests other than commands per iteration.
    pub queries: usize,
}

impl ClientQuota {
    /// Returns the quota of each client, given the total bytes of responses queued for all clients.
    #[must_use]
    pub fn for_backlog(queued_bytes: usize) -> ClientQuota {
        if queued_bytes > limits::CLIENTS_OUTPUT_BYTES_MAX {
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

/// What may still be sent to all clients in this iteration.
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

/// What may still be read from all clients in this iteration.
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
