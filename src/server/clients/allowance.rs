//! Work limits: a quota per client, which shrinks under memory pressure, and overall budgets per loop iteration.

use crate::limits;

/// The limits for a single client.
pub struct Allowance {
    /// Bytes of queued responses above which the client is no longer read.
    pub output: usize,
    /// Commands submitted but not yet applied.
    pub commands: usize,
    /// Frames per iteration.
    pub frames: usize,
    /// Requests other than commands per iteration.
    pub questions: usize,
}

impl Allowance {
    /// Returns the quota of each client, given the total bytes of responses queued for all clients.
    #[must_use]
    pub fn of(all: usize) -> Allowance {
        if all > limits::CLIENTS_OUTPUT_BYTES_MAX {
            Allowance {
                output: limits::OUTPUT_BYTES_FEW,
                commands: limits::COMMANDS_FEW,
                frames: limits::COMMANDS_FEW,
                questions: 1,
            }
        } else {
            Allowance {
                output: limits::OUTPUT_BYTES_MAX,
                commands: limits::SESSION_RESULTS_MAX,
                frames: limits::FRAMES_PER_TURN,
                questions: limits::QUESTIONS_PER_TURN,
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
        SendBudget { bytes: limits::CLIENT_SEND_BYTES_PER_TURN, connections: limits::CLIENTS_SENT_TO_PER_TURN }
    }
}

/// What may still be read from all clients in this iteration.
pub struct Budget {
    pub frames: usize,
    pub questions: usize,
    pub handshake_reads: usize,
}

impl Default for Budget {
    fn default() -> Budget {
        Budget {
            frames: limits::CLIENT_FRAMES_PER_TURN,
            questions: limits::CLIENT_QUESTIONS_PER_TURN,
            handshake_reads: limits::CLIENT_HANDSHAKE_READS_PER_TURN,
        }
    }
}
