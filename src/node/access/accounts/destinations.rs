//! Handles an account's requests about its destinations.

use super::handlers::{author, own_account};
use super::{AccountCaller, AccountService};
use crate::chat::authorization::Permission;
use crate::chat::command::Change;
use crate::chat::delivery::DestinationChange;
use crate::model::{AccountResponse, DestinationRequest, ErrorCode, Response};
use crate::node::Context;
use crate::node::delivery::{check_change, list_destinations};

impl AccountService {
    pub(super) fn handle_destination_request(
        &mut self,
        cx: &mut Context<'_>,
        requester: AccountCaller,
        request: DestinationRequest,
    ) -> Result<Option<AccountResponse>, ErrorCode> {
        let AccountCaller { conn, id, .. } = requester;
        if let DestinationRequest::Take { token, snooze_ms } = &request {
            return self.use_link(cx, requester, token, *snooze_ms).map(|()| None);
        }
        cx.authorize(conn, Permission::ManageOwnAccount)?;
        // The caller's key may have become known after the feature level was checked.
        if cx.state.level() < request.level() {
            return Err(ErrorCode::NotYet);
        }
        let (account, name) = own_account(cx, conn)?;
        let change = match request {
            DestinationRequest::List => {
                return Ok(Some(AccountResponse::Destinations(list_destinations(cx, account, cx.key_of(conn)).into())));
            }
            DestinationRequest::Add(target, priority) => DestinationChange::Add(target, priority),
            DestinationRequest::AddForDuty(target, priority) => DestinationChange::AddForDuty(target, priority),
            DestinationRequest::AddWithOptions(target, options) => DestinationChange::AddWithOptions(target, options),
            DestinationRequest::TestEmergency(id) => DestinationChange::TestEmergency(id),
            DestinationRequest::Remove(id) => DestinationChange::Remove(id),
            DestinationRequest::Test(id) => DestinationChange::Test(id),
            DestinationRequest::Take { .. } => return Err(ErrorCode::Malformed),
        };
        match check_change(cx, account, change) {
            Ok(change) => {
                self.propose_change(cx, requester, author(cx, conn).0, &name, &name, Change::Destination(change))?
            }
            Err(text) => cx.reply(conn, Response::Refused { id, code: ErrorCode::BadDestination, text }),
        }
        Ok(None)
    }
}
