//! Derives a bot's name from the label of its token.

use super::Rejection;
use crate::chat::admission::{fold_bot, fold_user};
use crate::model::{ErrorCode, Name, bot_label};
use crate::node::View;
use crate::types::AccountId;

/// Returns the name for a new token of an account's bot, or without an account, of a team integration.
pub(super) fn name_for(view: &View, owner: Option<AccountId>, label: &str) -> Result<Name, Rejection> {
    let (accounts, name) = (view.state.accounts(), fold_bot(label).map_err(explain)?);
    let text = match accounts.bot_named(&name.folded) {
        Some((holder, _)) if owner.map_or(holder.is_integration(), |owner| owner == holder.id) => return Ok(name),
        Some((holder, name)) if holder.is_integration() => {
            format!("{} belongs to the team; choose another name, or ask an administrator for a token", name.shown)
        }
        Some((holder, name)) => {
            let advice = if owner.is_some() { "" } else { ", or adopt that bot" };
            format!("{} belongs to {}; choose another name{advice}", name.shown, holder.name.shown)
        }
        None => return check_new(view, owner, &name).map(|()| name).map_err(explain),
    };
    Err(Rejection(ErrorCode::NameOwned, text))
}

fn check_new(view: &View, owner: Option<AccountId>, name: &Name) -> Result<(), ErrorCode> {
    let label = fold_user(bot_label(&name.shown).unwrap_or_default())?;
    if view.state.accounts().named(&label.folded).is_some() {
        return Err(ErrorCode::NameOwned);
    }
    view.confusables.check_author(&view.state, &label, true).and(view.confusables.check_bot(&view.state, name, owner))
}

/// Describes the rejection of a new token. The usual messages about names do not apply to labels.
pub(super) fn explain(code: ErrorCode) -> Rejection {
    let text = match code {
        ErrorCode::BadName => {
            "the label is the bot's name: it must be 1 to 26 bytes long, must not start with / or -, and must not \
             contain invisible characters"
        }
        ErrorCode::NameOwned | ErrorCode::ConfusableName => {
            "the label is the bot's name, and could be mistaken for a user or for another user's bot; choose another"
        }
        code => code.message(),
    };
    Rejection(code, text.to_string())
}
