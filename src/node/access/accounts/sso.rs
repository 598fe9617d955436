//! Logs users in through the identity provider. Worker threads call it, and only their report can lead to a key.

use std::collections::BTreeMap;

use super::identity::{account_of_login, logged_in, user_named};
use super::passwords::VerifiedPassword;
use super::sso_flow::{FlowStart, LinkTarget, provider_of};
use super::validation::login_key;
use super::{AccountCaller, AccountService, Rejection};
use crate::chat::accounts::identities::{ExternalId, LinkTrust};
use crate::chat::accounts::identity_change::IdentityChange;
use crate::chat::admission::{fold_user, full_name};
use crate::chat::command::{Actor, Change, NewKey};
use crate::chat::has_share;
use crate::limits;
use crate::model::{
    AccountResponse, AccountRole, CheckResult, ErrorCode, IdentityResponse, Name, Problem, Response, Severity,
    SsoCallback,
};
use crate::node::interface::{ProviderError, ProviderJob, ProviderReport, ProviderUser};
use crate::node::{Context, Effect, View};
use crate::types::LogLevel;
use crate::util::text::truncate::shorten;

/// A login whose code is being redeemed.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct PendingLogin {
    key: NewKey,
    link: LinkTarget,
    chosen_name: Option<String>,
}

/// The jobs in flight, by a number that the server assigns.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct ProviderJobs {
    last: u64,
    pending: BTreeMap<u64, (AccountCaller, Option<PendingLogin>)>,
    /// Why no sign-on can succeed at this server. It stays until one does, or a test passes.
    misconfiguration: Option<String>,
}

impl ProviderJobs {
    pub fn len(&self) -> usize {
        self.pending.len()
    }

    fn observe(&mut self, report: &ProviderReport) {
        self.misconfiguration = match report {
            ProviderReport::Failed(ProviderError(ErrorCode::SsoMisconfigured, cause)) => Some(cause.clone()),
            ProviderReport::User(_) => None,
            ProviderReport::Checks(checks)
                if checks.iter().all(|it| it.is_address || !matches!(it.result, CheckResult::Failed(_))) =>
            {
                None
            }
            _ => return,
        };
    }

    pub fn start(
        &mut self,
        cx: &mut Context<'_>,
        requester: AccountCaller,
        job: ProviderJob,
        login: Option<PendingLogin>,
    ) -> Result<(), Rejection> {
        let own = self.pending.values().filter(|(other, _)| other.origin == requester.origin).count();
        if !has_share(own, self.len(), limits::PROVIDER_JOBS_MAX) {
            return Err(ErrorCode::ProviderUnavailable.into());
        }
        self.last += 1;
        self.pending.insert(self.last, (requester, login));
        cx.output.emit(Effect::Provider(self.last, job.into()));
        Ok(())
    }
}

impl AccountService {
    /// Starts a login, which links the account whose password was verified.
    pub(super) fn start_sso(
        &mut self,
        cx: &mut Context<'_>,
        requester: AccountCaller,
        start: &FlowStart,
        link: Option<VerifiedPassword>,
    ) -> Result<(), Rejection> {
        let flow = start.derive(cx, link.map(|verified| verified.account()))?;
        self.provider_jobs.start(cx, requester, ProviderJob::Authorize(flow), None)
    }

    /// Has the code redeemed. Returns the response, or `None` if it will be sent later.
    pub(super) fn finish_sso(
        &mut self,
        cx: &mut Context<'_>,
        requester: AccountCaller,
        SsoCallback { key, label, base, link, name, code, state, iss }: SsoCallback,
    ) -> Result<Option<AccountResponse>, Rejection> {
        let (start, key) = (FlowStart::new(cx, &key, base)?, login_key(&key, &label)?);
        if let Some(account) = account_of_login(cx, &key) {
            return Ok(Some(logged_in(&account.name.shown)));
        }
        self.count_attempt(cx, requester, None)?;
        cx.state.accounts().check_unused_key(&key.id)?;
        let link = link.map(|name| user_named(cx, &name).ok_or(ErrorCode::SsoExpired)).transpose()?;
        let link = link.map(|account| (account.id, account.generation));
        let job = ProviderJob::Redeem { flow: start.recognize(cx, link, &state)?, code, iss };
        self.provider_jobs.start(cx, requester, job, Some(PendingLogin { key, link, chosen_name: name })).map(|()| None)
    }

    pub fn on_provider_report(&mut self, cx: &mut Context<'_>, job: u64, report: ProviderReport) {
        let Some((requester, login)) = self.provider_jobs.pending.remove(&job) else { return };
        self.provider_jobs.observe(&report);
        let result = match (report, login) {
            (ProviderReport::User(user), Some(login)) => {
                if let Some(text) = &user.missing_claim {
                    cx.output.log_event(
                        LogLevel::Info,
                        format!("the subject {:?} is not made an administrator: {text}", user.subject),
                    );
                }
                self.log_in_user(cx, requester, user, login)
            }
            (ProviderReport::User(_), None) => Err(ErrorCode::SsoFailed.into()),
            (ProviderReport::Redirect { url, state }, _) => Ok(Some(IdentityResponse::Redirect { url, state })),
            (ProviderReport::Checks(checks), _) => Ok(Some(IdentityResponse::Checks(checks))),
            (ProviderReport::Failed(ProviderError(code, text)), _) => Err(Rejection(code, text)),
        };
        match result {
            Ok(Some(response)) => {
                let told = AccountResponse::Identity(response.into());
                cx.reply(requester.conn, Response::Account { id: requester.id, told });
            }
            Ok(None) => {}
            Err(rejection) => rejection.send(cx, requester),
        }
    }

    pub fn sso_problem(&self, view: &View) -> Option<Problem> {
        let cause = self.provider_jobs.misconfiguration.as_ref().filter(|_| view.config.oidc().is_some())?;
        let remedy = "correct that, reload the servers, and run `syncnetctl test-sso`";
        Some(Problem::new(
            "sso_failing",
            Severity::Warning,
            [view.me],
            format!("single sign-on fails: {cause}"),
            remedy,
        ))
    }

    /// Proposes the command that finds, links or creates the user's account.
    fn log_in_user(
        &mut self,
        view: &View,
        requester: AccountCaller,
        user: ProviderUser,
        PendingLogin { key, link, chosen_name }: PendingLogin,
    ) -> Result<Option<IdentityResponse>, Rejection> {
        // The configuration may have been reloaded.
        if provider_of(view)?.issuer != user.issuer {
            return Err(ErrorCode::SsoExpired.into());
        }
        let (accounts, id) =
            (view.state.accounts(), ExternalId { issuer: user.issuer.into(), subject: user.subject.into() });
        let rank = user.is_administrator.map(|it| if it { AccountRole::Administrator } else { AccountRole::Member });
        let linked = accounts.identities().account(&id).and_then(|account| accounts.get(account));
        let (name, change) = if let Some((account, generation)) = link.or(linked.map(|it| (it.id, it.generation))) {
            let own = accounts.get(account).ok_or(ErrorCode::SsoExpired)?;
            // The rule may be mistyped, or the user may have lost their last group, so neither role is safe to assume.
            if let Some(text) = user.missing_claim.filter(|_| own.rank == AccountRole::Administrator) {
                let text = format!("your role as administrator cannot be verified: {text}, or demote your account");
                return Err(Rejection(ErrorCode::SsoFailed, text));
            }
            let has_name = user.name.is_ok_and(|name| user_named(view, &name) == Some(own));
            let link = link.map(|_| (id, if has_name { LinkTrust::Confirmed } else { LinkTrust::PasswordOnly }));
            (own.name.shown.clone(), IdentityChange::LogIn { account, generation, link, rank, key })
        } else {
            let claimed = user.name.map_err(|text| Rejection(ErrorCode::SsoFailed, text))?;
            let or_chosen = |refusal| chosen_name.map_or(Err(refusal), |name| free_name(view, &name));
            let name = match free_name(view, &claimed).or_else(or_chosen) {
                Ok(name) => name,
                Err(reason) => {
                    let linkable = user_named(view, &claimed)
                        .filter(|it| it.password.is_some())
                        .map(|it| it.name.shown.to_string());
                    return Ok(Some(IdentityResponse::NameNeeded { reason, linkable }));
                }
            };
            let full_name = full_name(&user.full_name).unwrap_or_default().into();
            (name.shown.clone(), IdentityChange::Register { id, name, full_name, rank, key })
        };
        self.propose_change(view, requester, Actor::Anonymous, &name, &name, Change::Identity(change))?;
        Ok(None)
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
