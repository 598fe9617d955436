//! Takes or snoozes an alert for the holder of a take link, who has not logged in.

use super::{AccountCaller, AccountService, Rejection};
use crate::chat::admission::check_take_duration;
use crate::chat::command::{Actor, Change};
use crate::chat::delivery::take_links::{LinkedAlert, LinkedTake, TakeLink};
use crate::model::{AccountResponse, ErrorCode, Response, SecretString, TakeOutcome};
use crate::node::{Context, View};
use crate::protocol::wire::take_link::verify;
use crate::types::Origin;

impl AccountService {
    /// Counts a link that does not work in this server's state, before it waits for the latest one. A link that works is never
    /// held up by the others from its network, which may be a paging service's.
    pub(super) fn admit_link(&mut self, view: &View, origin: Origin, token: &SecretString) -> Result<(), ErrorCode> {
        match read_link(view, token).and_then(|link| check(view, link)) {
            Ok(_) => Ok(()),
            Err(_) => self.limits.bad_link(view.now.tick, origin),
        }
    }

    /// Call it only with an up-to-date state.
    pub(super) fn use_link(
        &mut self,
        cx: &mut Context<'_>,
        requester: AccountCaller,
        token: &SecretString,
        snooze_ms: Option<u64>,
    ) -> Result<(), ErrorCode> {
        check_take_duration(snooze_ms)?;
        let link = read_link(cx, token)?;
        match check(cx, link) {
            Ok(linked @ LinkedAlert { account, alert }) if linked.accepts(snooze_ms) => {
                let (name, take) = (&account.name.shown, LinkedTake { link, seq: alert.seq, snooze_ms });
                self.propose_change(cx, requester, Actor::Anonymous, name, name, Change::TakeAlert(take))?;
            }
            _ => respond(cx, requester, link, false),
        }
        Ok(())
    }
}

fn read_link(view: &View, token: &SecretString) -> Result<TakeLink, ErrorCode> {
    view.state.destinations().take_link_key().and_then(|key| verify(key, &token.0)).ok_or(ErrorCode::BadTakeLink)
}

fn check(view: &View, link: TakeLink) -> Result<LinkedAlert<'_>, ErrorCode> {
    view.state.destinations().check_link(view.state.page_inputs(), link)
}

/// Says who has the alert of a link now, or why the link does not work.
pub(super) fn respond(cx: &mut Context<'_>, requester: AccountCaller, link: TakeLink, changed: bool) {
    match outcome(cx, link, changed) {
        Ok(it) => {
            cx.reply(requester.conn, Response::Account { id: requester.id, told: AccountResponse::Taken(it.into()) })
        }
        Err(rejection) => rejection.send(cx, requester),
    }
}

fn outcome(view: &View, link: TakeLink, changed: bool) -> Result<TakeOutcome, Rejection> {
    let linked @ LinkedAlert { alert, .. } = check(view, link).map_err(|code| match code {
        ErrorCode::NoOpenAlert => Rejection(code, "this alert is already closed, so it needs no answer".into()),
        code => code.into(),
    })?;
    let assignee = alert.assignee.clone().ok_or(ErrorCode::Busy)?;
    if !linked.is_own() {
        return Err(Rejection(ErrorCode::AlreadyTaken, format!("{assignee} has already taken this alert")));
    }
    let ((room, _), _) = link.page;
    let take = view.state.alerts().take_status(view.state.env(), room, alert).unwrap_or_default();
    let quiet_ms = take.until.map(|until| until.saturating_sub(view.state.clock().time_ms));
    Ok(TakeOutcome { assignee, changed, snoozed: take.snoozed, quiet_ms })
}
