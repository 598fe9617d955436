//! Decides what a user whom the provider has authenticated gets: a login, a new account, a link, or a refusal.

use super::Rejection;
use super::identity::user_named;
use super::sso_flow::{LinkTarget, OfferedLink, provider_of};
use crate::chat::accounts::Account;
use crate::chat::accounts::identities::{ExternalId, LinkTrust};
use crate::chat::accounts::identity_change::IdentityChange;
use crate::chat::admission::{fold_user, full_name};
use crate::chat::command::NewKey;
use crate::limits;
use crate::model::{AccountRole, ErrorCode, IdentityResponse, LinkOffer, Name};
use crate::node::View;
use crate::node::cluster::decides_roles;
use crate::node::interface::{ProviderUser, RefusedUser};
use crate::util::text::truncate::shorten;

/// What the client has asked for with its login.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct PendingLogin {
    pub key: NewKey,
    pub link: LinkTarget,
    /// Whether the user must confirm the link first.
    pub is_preview: bool,
    pub chosen_name: Option<String>,
}

pub(super) enum Decision {
    /// With the name of the account.
    Propose(String, IdentityChange),
    Respond(IdentityResponse),
    Refuse(RefusedUser),
}

pub(super) fn decide(view: &View, mut user: ProviderUser, login: PendingLogin) -> Result<Decision, Rejection> {
    // The configuration may have been reloaded.
    if provider_of(view)?.issuer != user.issuer {
        return Err(ErrorCode::SsoExpired.into());
    }
    if !decides_roles(view) {
        (user.is_administrator, user.missing_claim) = (None, None);
    }
    user.full_name = full_name(&user.full_name).unwrap_or_default();
    let linked = linked_account(view, &user.issuer, &user.subject);
    let namesake = user.name.as_ref().ok().and_then(|name| user_named(view, name));
    if let Some(namesake) = namesake.filter(|it| it.is_suspended && linked.is_none()) {
        let text = format!(
            "the account {} is suspended; if you are another person, ask an operator to add an account and link it to the \
             subject {:?}",
            namesake.name.shown, user.subject
        );
        return Err(Rejection(ErrorCode::Suspended, text));
    }
    let Some((account, generation)) = login.link.or(linked.map(|it| (it.id, it.generation))) else {
        return Ok(register(view, user, login));
    };
    let own = view.state.accounts().get(account).ok_or(ErrorCode::SsoExpired)?;
    // The rule may be mistyped, or the user may have lost their last group, so neither role is safe to assume.
    if let Some(text) = user.missing_claim.as_ref().filter(|_| own.rank == AccountRole::Administrator) {
        let cause = format!("the role as administrator cannot be verified: {text}, or demote the account");
        return Ok(Decision::Refuse(RefusedUser { issuer: user.issuer, subject: user.subject, cause }));
    }
    if login.link.is_some() && login.is_preview {
        return offer_link(
            view,
            OfferedLink { account, generation, user, offered_ms: view.now.wall_ms },
            own,
            &login.key,
        );
    }
    let trust = if namesake == Some(own) { LinkTrust::Confirmed } else { LinkTrust::PasswordOnly };
    let link = login.link.map(|_| (id_of(&user), trust));
    let (rank, key) = (rank_of(&user), login.key);
    let change = if view.state.env().guards_sign_on() {
        IdentityChange::SignOn { account, generation, link, rank, key, full_name: user.full_name.into() }
    } else {
        // That level can tell no one of a demotion.
        let rank = rank.filter(|_| !view.state.accounts().is_last_administrator(account));
        IdentityChange::LogIn { account, generation, link, rank, key }
    };
    Ok(Decision::Propose(own.name.shown.to_string(), change))
}

pub(super) fn linked_account<'a>(view: &'a View, issuer: &str, subject: &str) -> Option<&'a Account> {
    let accounts = view.state.accounts();
    accounts.get(accounts.identities().account(&ExternalId { issuer: issuer.into(), subject: subject.into() })?)
}

fn id_of(user: &ProviderUser) -> ExternalId {
    ExternalId { issuer: user.issuer.as_str().into(), subject: user.subject.as_str().into() }
}

fn rank_of(user: &ProviderUser) -> Option<AccountRole> {
    user.is_administrator.map(|it| if it { AccountRole::Administrator } else { AccountRole::Member })
}

fn offer_link(view: &View, mut link: OfferedLink, own: &Account, key: &NewKey) -> Result<Decision, Rejection> {
    let accounts = view.state.accounts();
    accounts.identities().check_free(&id_of(&link.user))?;
    if accounts.is_emergency(own.id) {
        return Err(ErrorCode::EmergencyAccount.into());
    }
    link.user.name = link.user.name.map(|name| shorten(&name, 2 * limits::NAME_BYTES_MAX));
    let offer = link.sign(view, key.id)?;
    let ProviderUser { subject, name, full_name, is_administrator, .. } = link.user;
    let offer = LinkOffer {
        account: own.name.shown.to_string(),
        user: name.unwrap_or_else(|_| subject.clone()),
        full_name,
        subject,
        administrator: is_administrator.filter(|it| *it != (own.rank == AccountRole::Administrator)),
        offer,
    };
    Ok(Decision::Respond(IdentityResponse::LinkOffer(offer.into())))
}

fn register(view: &View, user: ProviderUser, PendingLogin { key, chosen_name, .. }: PendingLogin) -> Decision {
    let claimed = user.name.clone().and_then(|name| free_name(view, &name));
    match claimed.or_else(|refusal| chosen_name.map_or(Err(refusal), |name| free_name(view, &name))) {
        Ok(name) => {
            let (id, rank, shown) = (id_of(&user), rank_of(&user), name.shown.to_string());
            Decision::Propose(shown, IdentityChange::Register { id, name, full_name: user.full_name.into(), rank, key })
        }
        Err(reason) => {
            let namesake = user.name.ok().and_then(|name| user_named(view, &name));
            let linkable = namesake.filter(|it| it.password.is_some() && !view.state.accounts().is_emergency(it.id));
            Decision::Respond(IdentityResponse::NameNeeded {
                reason,
                linkable: linkable.map(|it| it.name.shown.to_string()),
            })
        }
    }
}

/// Returns the name for a new account, or why it cannot be used.
fn free_name(view: &View, text: &str) -> Result<Name, String> {
    let refusal =
        |cause: &str| format!("the name {} is unavailable: {cause}", shorten(text, 2 * limits::NAME_BYTES_MAX));
    let name = fold_user(text).map_err(|code| refusal(code.message()))?;
    if view.state.accounts().named(&name.folded).is_some() {
        return Err(refusal("another account has it; if that is yours, an operator can link it"));
    }
    view.confusables.check_account(&view.state, &name, false).map(|()| name).map_err(|code| refusal(code.message()))
}
