//! Lists the integrations for administrators, and reports those that need attention.

use std::collections::BTreeMap;

use super::listings::room_names;
use crate::chat::accounts::{Account, holder_of};
use crate::chat::command::KeyId;
use crate::chat::ownership::integrations::rooms_lost_by_adoption;
use crate::limits;
use crate::model::{ErrorCode, IntegrationToken, OwnershipResponse, Problem, Severity, TokenState};
use crate::node::View;
use crate::types::ConnId;

/// Returns one page, in the order of the tokens' ids. An integration without tokens is sorted by its pseudo key id.
pub(super) fn list(view: &View, conn: ConnId, after: Option<&str>) -> Result<OwnershipResponse, ErrorCode> {
    let parse = |text| Some(KeyId(hex::decode(text).ok()?.try_into().ok()?));
    let (accounts, after) =
        (view.state.accounts(), after.map(|text| parse(text).ok_or(ErrorCode::Malformed)).transpose()?);
    let bots = accounts.bot_tokens(after).map(|(id, _)| id).take(limits::OWNERSHIP_ENTRIES_MAX + 1);
    let tokens = bots.chain(accounts.rejected_tokens().map(|(id, _)| *id)).map(|id| (id, None));
    let empty = accounts.integrations().filter(|it| accounts.keys_of(it.id).next().is_none());
    let all: BTreeMap<KeyId, Option<&Account>> =
        tokens.chain(empty.map(|it| (holder_of(it.id), Some(it)))).filter(|(id, _)| Some(*id) > after).collect();
    let page = all.iter().take(limits::OWNERSHIP_ENTRIES_MAX);
    let lost = rooms_lost_by_adoption(view.state.access(), view.state.alerts(), page.clone().map(|(id, _)| *id));
    let more = page.clone().next_back().filter(|_| all.len() > page.len()).map(|(id, _)| hex::encode(id.0));
    let tokens = page.map(|(id, empty)| match empty {
        Some(account) => {
            let state = if account.is_suspended { TokenState::Suspended } else { TokenState::Revoked };
            IntegrationToken { name: account.name.shown.to_string(), state, ..IntegrationToken::default() }
        }
        None => IntegrationToken { lost_rooms: lost.get(id).map_or(0, |it| *it as u32), ..describe(view, conn, id) },
    });
    Ok(OwnershipResponse::Integrations { tokens: tokens.collect(), more })
}

fn describe(view: &View, conn: ConnId, id: &KeyId) -> IntegrationToken {
    let accounts = view.state.accounts();
    let (key, disabled) = (accounts.key(id), accounts.disabled_token(id));
    let owner = match key.and_then(|key| accounts.get(key.account)) {
        Some(account) => (!account.is_integration()).then_some(&account.name.shown),
        None => disabled.and_then(|it| it.owner.as_ref()),
    };
    let (mut rooms, mut private_rooms) = room_names(view, conn, accounts.pins(id).flatten());
    let token = accounts.team_token(id);
    for (name, _) in key.iter().flat_map(|key| &key.reach.rooms).zip(accounts.pins(id)).filter(|(_, pin)| pin.is_none())
    {
        // Another user may have meant a private room.
        let creator = token.map_or(key.map(|key| key.account), |token| token.recipient.as_ref().map(|it| it.0));
        if !accounts.is_adopted(id) && creator.is_none_or(|it| view.account_on(conn) == Some(it)) {
            rooms.push(name.to_string());
        } else {
            private_rooms += 1;
        }
    }
    let name = accounts.bot(id).map(|name| &name.shown).or(disabled.map(|it| &it.name));
    IntegrationToken {
        key: id.short(),
        name: name.map(ToString::to_string).unwrap_or_default(),
        owner: owner.map(ToString::to_string),
        state: accounts.token_state(id, view.now.wall_ms),
        rooms,
        private_rooms,
        lost_rooms: 0,
        used: key.map(|key| key.used_ms).filter(|ms| *ms != 0),
        expires: key.map(|key| key.expires_ms).filter(|ms| *ms != 0),
        recipient: token.and_then(|it| it.recipient.as_ref()).map(|(_, name)| name.to_string()),
        rejected: disabled.and_then(|it| it.rejected_ms).or(token.and_then(|it| it.rejected_ms)),
    }
}

/// Returns the problems of integrations. Every user can see them, so they name none.
pub(in crate::node) fn integration_problems(view: &View) -> impl Iterator<Item = Problem> {
    const LIST: &str = "open All integrations in the settings, or run `syncnetctl integration list`";
    let accounts = view.state.accounts();
    let severities = accounts
        .rejected_tokens()
        .map(|(_, is_voluntary)| if is_voluntary { Severity::Note } else { Severity::Warning });
    let rejected = severities.max().map(|severity| {
        let remedy = format!("{LIST}; then adopt, restore or invite the bot, or fix the sender and dismiss the report");
        Problem::new(
            "integration_rejected",
            severity,
            [],
            "a sender was rejected because its token is disabled, or cannot post in its room",
            remedy,
        )
    });
    let exposed =
        accounts.team_tokens().any(|(id, _)| accounts.token_state(id, view.now.wall_ms) == TokenState::Exposed);
    let cause = "a team integration's token is known to a user who has left, or to a revoked login";
    let problem = || {
        Problem::new("token_exposed", Severity::Warning, [], cause, format!("{LIST}; then rotate or revoke the token"))
    };
    rejected.into_iter().chain(exposed.then(problem))
}
