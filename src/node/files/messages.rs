//! What a server adds about files to the outcomes that it sends.

use crate::chat::operation::OperationView;
use crate::model::{Operation, Outcome, Response};
use crate::node::Context;
use crate::types::ConnId;

/// Tells a client which limit has rejected its reservation. An outcome has only the code.
pub(in crate::node) fn explain_file_limit(
    cx: &mut Context<'_>,
    conn: ConnId,
    OperationView { head, act: operation, .. }: &OperationView<'_>,
    outcome: &Outcome,
) {
    if let (Operation::ReserveFile { size, .. }, &Outcome::Refused(code)) = (operation, outcome)
        && let Some(limit) =
            cx.state.files().exceeded_limit(cx.state.access(), head.session, *size).filter(|it| it.code() == code)
    {
        cx.reply(conn, Response::Refused { id: head.seq.0, code, text: limit.to_string() });
    }
}
