//! Handles the requests about pairings and linked accounts, and passes those for the identity provider to `sso`.

use super::handlers::{account_of, author, require_operator, uses_token};
use super::passwords::AfterHash;
use super::sso_flow::{FlowStart, provider_of};
use super::validation::{check_identity_size, hash_code, login_key};
use super::{AccountCaller, AccountService, Rejection, require_level};
use crate::chat::accounts::Account;
use crate::chat::accounts::identities::ExternalId;
use crate::chat::accounts::identity_change::IdentityChange;
use crate::chat::admission::fold_user;
use crate::chat::authorization::Permission;
use crate::chat::command::{Actor, Change, KeyId, NewKey};
use crate::limits;
use crate::model::{
    AccountResponse, AccountRole, ErrorCode, IdentityRequest, IdentityResponse, LinkedAccount, SecretString,
    SignOnPolicy,
};
use crate::node::interface::ProviderJob;
use crate::node::{Context, View};
use crate::protocol::wire::auth;
use crate::types::{ConnId, FeatureLevel};
use crate::util::qr;

impl AccountService {
    /// Returns the response, or `None` if it will be sent later.
    pub(super) fn handle_identity_request(
        &mut self,
        cx: &mut Context<'_>,
        requester: AccountCaller,
        request: IdentityRequest,
    ) -> Result<Option<AccountResponse>, Rejection> {
        let conn = requester.conn;
        authorize(cx, conn, &request)?;
        check_identity_size(&request)?;
        let respond = |response: IdentityResponse| Ok(Some(AccountResponse::Identity(response.into())));
        let (account, change) = match request {
            IdentityRequest::Provider => {
                let linked = cx.account_on(conn).is_some_and(|own| cx.state.accounts().identities().of(own).is_some());
                return respond(IdentityResponse::Provider {
                    host: provider_of(cx).ok().map(|it| it.host.clone()),
                    linked,
                });
            }
            IdentityRequest::Passwords => {
                let (env, accounts) = (cx.state.env(), cx.state.accounts());
                let allowed = cx.account_on(conn).map_or(env.has_passwords(), |own| accounts.allows_password(env, own));
                return respond(IdentityResponse::Passwords { allowed });
            }
            IdentityRequest::Policy => return respond(IdentityResponse::Policy(policy(cx).into())),
            IdentityRequest::QrCode { text } => {
                return respond(IdentityResponse::QrCode(qr::rows(&text.0).ok_or(ErrorCode::TextTooLong)?));
            }
            IdentityRequest::Links { after } => return respond(list_links(cx, &after)),
            IdentityRequest::TestProvider => {
                let job = provider_of(cx).map(|_| ProviderJob::Test(cx.config.redirect_urls()))?;
                return self.provider_jobs.start(cx, requester, job, None).map(|()| None);
            }
            IdentityRequest::SsoStart { key, base, link: None } => {
                return self.start_sso(cx, requester, &FlowStart::new(cx, &key, base)?, None).map(|()| None);
            }
            IdentityRequest::SsoStart { key, base, link: Some((name, password)) } => {
                let next = AfterHash::StartLink(FlowStart::new(cx, &key, base)?);
                let name = fold_user(&name).map_err(|_| ErrorCode::WrongPassword)?;
                self.count_attempt(cx, requester, Some(&name))?;
                return Ok(self.start_hash_job(cx, requester, Some((&name, password)), None, next).map(|()| None)?);
            }
            IdentityRequest::SsoFinish(callback) => return self.finish_sso(cx, requester, *callback, false),
            IdentityRequest::SsoPreview(callback) => return self.finish_sso(cx, requester, *callback, true),
            IdentityRequest::SsoConfirm { key, label, offer } => {
                return self.confirm_link(cx, requester, login_key(&key, &label)?, &offer.0);
            }
            IdentityRequest::EndLogin { key_id } => {
                return Ok(self.end_login(cx, requester, &key_id.0).map(|()| None)?);
            }
            IdentityRequest::UsePairing { name, code, key, label } => {
                return Ok(self.use_pairing(cx, requester, (&name, &code), login_key(&key, &label)?)?);
            }
            request => change_for(cx, conn, request)?,
        };
        let (by, author) = author(cx, conn);
        self.propose_change(cx, requester, by, &author, &account.name.shown, Change::Identity(change))?;
        Ok(None)
    }

    fn end_login(&mut self, view: &View, requester: AccountCaller, key_id: &str) -> Result<(), ErrorCode> {
        let (accounts, mut id) = (view.state.accounts(), KeyId::default());
        hex::decode_to_slice(key_id, &mut id.0).map_err(|_| ErrorCode::BadText)?;
        let login = accounts.key(&id).filter(|_| !accounts.is_token(&id));
        let own = login.and_then(|key| accounts.get(key.account)).ok_or(ErrorCode::NoSuchKey)?;
        self.propose_change(
            view,
            requester,
            Actor::Key(id),
            &own.name.shown,
            &own.name.shown,
            Change::LogOut { account: own.id },
        )
    }

    fn use_pairing(
        &mut self,
        view: &View,
        requester: AccountCaller,
        (name, code): (&str, &SecretString),
        key: NewKey,
    ) -> Result<Option<AccountResponse>, ErrorCode> {
        let (account, code) = (user_named(view, name), auth::invitation_id(&code.0));
        if let Some(own) = account_of_login(view, &key).filter(|own| Some(*own) == account) {
            return Ok(Some(logged_in(&own.name.shown)));
        }
        // Only failures count. A code cannot be guessed, and during an outage a whole office may pair at once.
        let Some(account) =
            account.filter(|it| view.state.accounts().check_pairing(it.id, code, view.now.wall_ms).is_ok())
        else {
            return self.count_attempt(view, requester, None).and(Err(ErrorCode::BadPairing));
        };
        let (name, change) = (&account.name.shown, IdentityChange::UsePairing { account: account.id, code, key });
        self.propose_change(view, requester, Actor::Anonymous, name, name, Change::Identity(change)).map(|()| None)
    }
}

/// Returns the change for a request that needs only the caller's permission, and the account that it concerns.
fn change_for(view: &View, conn: ConnId, request: IdentityRequest) -> Result<(&Account, IdentityChange), Rejection> {
    let id_of = |subject: Option<String>| subject.map(|it| external_id(view, &it)).transpose();
    let named = |name: String| account_of(view, conn, &name);
    Ok(match request {
        IdentityRequest::Pair { name, code } => {
            let (own, code) = (named(name)?, hash_code(&code, limits::PAIRING_CODE_LENGTH_MIN)?);
            (own, IdentityChange::Pair { account: own.id, code })
        }
        IdentityRequest::Link { name, subject } => {
            let own = named(name)?;
            (own, IdentityChange::Link { account: own.id, id: id_of(subject)? })
        }
        IdentityRequest::LinkKeepingAccess { name, subject } => {
            let own = named(name)?;
            (own, IdentityChange::LinkKeepingAccess { account: own.id, id: id_of(subject)? })
        }
        IdentityRequest::Emergency { name, is_emergency } => {
            named(name).map(|own| (own, IdentityChange::Emergency { account: own.id, is_emergency }))?
        }
        IdentityRequest::Sync { name, last_login, action } => {
            named(name).map(|own| (own, IdentityChange::Sync { account: own.id, login_ms: last_login, action }))?
        }
        _ => return Err(ErrorCode::Malformed.into()),
    })
}

fn policy(view: &View) -> SignOnPolicy {
    SignOnPolicy {
        issuer: view.config.oidc().map(|oidc| oidc.issuer.clone()),
        sets_roles: view.config.oidc().is_some_and(|oidc| oidc.admin.is_some()),
        passwords: view.state.env().has_passwords(),
        emergency_accounts: view.state.accounts().emergency_accounts().map(|it| it.name.shown.to_string()).collect(),
    }
}

/// Checks the caller's permission, and then the feature level.
fn authorize(view: &View, conn: ConnId, request: &IdentityRequest) -> Result<(), Rejection> {
    let own = view.account_on(conn);
    let is_own = |name: &str| name.is_empty() || (own.is_some() && user_named(view, name).map(|it| it.id) == own);
    match request {
        IdentityRequest::Provider | IdentityRequest::Passwords => return Ok(()),
        IdentityRequest::Policy => return Ok(view.authorize(conn, Permission::Administer)?),
        // The other message names servers, which a closed cluster tells only its users.
        _ if request.is_login() => return require_level(view, FeatureLevel::SINGLE_SIGN_ON).map_err(|it| it.0.into()),
        IdentityRequest::QrCode { .. } => view.authorize(conn, Permission::ManageOwnAccount)?,
        IdentityRequest::Pair { name, .. } if is_own(name) => {
            view.authorize(conn, Permission::ManageOwnAccount)?;
            if uses_token(view, conn) {
                return Err(Rejection(
                    ErrorCode::NotPermitted,
                    "a token cannot log in another device; use a login".into(),
                ));
            }
        }
        IdentityRequest::Pair { .. } | IdentityRequest::Link { .. } => require_operator(view, conn)?,
        IdentityRequest::LinkKeepingAccess { .. } | IdentityRequest::Emergency { .. } => {
            return require_operator(view, conn).and_then(|()| require_level(view, FeatureLevel::GUARDED_SIGN_ON));
        }
        _ => view.authorize(conn, Permission::Administer)?,
    }
    require_level(view, FeatureLevel::SINGLE_SIGN_ON)
}

pub(super) fn user_named<'a>(view: &'a View, name: &str) -> Option<&'a Account> {
    view.state.accounts().named(&fold_user(name).ok()?.folded)
}

/// Returns the account of which the key is a login already, as after a lost response.
pub(super) fn account_of_login<'a>(view: &'a View, key: &NewKey) -> Option<&'a Account> {
    let accounts = view.state.accounts();
    accounts.get(accounts.key(&key.id)?.account).filter(|it| !it.is_suspended && !accounts.is_token(&key.id))
}

pub(super) fn logged_in(name: &str) -> AccountResponse {
    AccountResponse::Identity(IdentityResponse::LoggedIn { name: name.to_string() }.into())
}

fn external_id(view: &View, subject: &str) -> Result<ExternalId, Rejection> {
    let id = ExternalId { issuer: provider_of(view)?.issuer.as_str().into(), subject: subject.trim().into() };
    let text = format!("a subject is one line of 1 to {} bytes", limits::EXTERNAL_ID_BYTES_MAX);
    if id.is_valid() { Ok(id) } else { Err(Rejection(ErrorCode::BadText, text)) }
}

fn list_links(view: &View, after: &str) -> IdentityResponse {
    let (all, after) = (view.state.accounts(), fold_user(after).map_or(after.into(), |name| name.folded));
    let mut linked = all.after(&after).filter_map(|account| {
        let link = all.identities().of(account.id)?;
        Some(LinkedAccount {
            name: account.name.shown.to_string(),
            issuer: link.id.issuer.to_string(),
            subject: link.id.subject.to_string(),
            administrator: account.rank == AccountRole::Administrator,
            suspended: account.is_suspended,
            last_login: link.login_ms,
        })
    });
    let accounts = linked.by_ref().take(limits::LINKS_PER_PAGE).collect();
    IdentityResponse::Links { accounts, more: linked.next().is_some() }
}
