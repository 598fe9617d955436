//! What a server adds about files to the outcomes that it sends.

use crate::model::{Operation, Outcome, Response, SequencedOperation};
use crate::node::Node;
use crate::types::ConnId;

impl Node {
    /// Tells a client which limit has rejected its reservation. An outcome has only the code.
    pub(in crate::node) fn explain_file_limit(
        &mut self,
        conn: ConnId,
        SequencedOperation { head, act: operation, .. }: &SequencedOperation<'_>,
        outcome: &Outcome,
    ) {
        if let (Operation::ReserveFile { size, .. }, &Outcome::Refused(code)) = (operation, outcome)
            && let Some(limit) = self.state.exceeded_file_limit(head.session, *size).filter(|it| it.code() == code)
        {
            self.reply(conn, Response::Refused { id: head.seq.0, code, text: limit.to_string() });
        }
    }
}
