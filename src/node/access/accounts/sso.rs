//! Logs users in through the identity provider. Worker threads call it, and only their report can lead to a key.

use std::collections::BTreeMap;

use super::identity::{account_of_login, logged_in, user_named};
use super::passwords::VerifiedPassword;
use super::sign_on::{Decision, PendingLogin, decide, linked_account};
use super::sso_flow::{FlowStart, OfferedLink};
use super::validation::login_key;
use super::{AccountCaller, AccountService, Rejection};
use crate::chat::accounts::identity_change::IdentityChange;
use crate::chat::command::{Actor, Change, NewKey};
use crate::chat::has_share;
use crate::limits;
use crate::model::{
    AccountResponse, AccountRole, CheckResult, ErrorCode, IdentityResponse, Problem, Response, Severity, SsoCallback,
    list_accounts,
};
use crate::node::cluster::compare_sign_on_rules;
use crate::node::interface::{ProviderError, ProviderJob, ProviderReport, RefusedUser};
use crate::node::{Context, Effect, View};
use crate::types::LogLevel;

/// The jobs in flight, by a number that the server assigns.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct ProviderJobs {
    last: u64,
    pending: BTreeMap<u64, (AccountCaller, Option<PendingLogin>)>,
    /// Why no sign-on can succeed at this server. It stays until one does, or a test passes.
    misconfiguration: Option<String>,
    /// The number of sign-ons in a row that have failed at UserInfo, and the latest cause.
    user_info_failures: (u32, String),
}

impl ProviderJobs {
    pub fn len(&self) -> usize {
        self.pending.len()
    }

    fn observe(&mut self, report: &ProviderReport) {
        match report {
            ProviderReport::Failed(ProviderError(ErrorCode::SsoMisconfigured, cause)) => {
                self.misconfiguration = Some(cause.clone())
            }
            ProviderReport::UserInfoFailed(ProviderError(_, cause)) => {
                self.user_info_failures = (self.user_info_failures.0.saturating_add(1), cause.clone())
            }
            ProviderReport::User(_) => (self.misconfiguration, self.user_info_failures) = Default::default(),
            ProviderReport::Checks(checks)
                if checks.iter().all(|it| it.is_address || !matches!(it.result, CheckResult::Failed(_))) =>
            {
                self.misconfiguration = None
            }
            _ => {}
        }
    }

    fn problem(&self, view: &View) -> Option<Problem> {
        view.config.oidc()?;
        let (cause, remedy) = match (&self.misconfiguration, &self.user_info_failures) {
            (Some(cause), _) => (cause, "correct that, reload the servers, and run `syncnetctl test-sso`"),
            (None, (limits::USER_INFO_FAILURES_MAX.., cause)) => (
                cause,
                "repair that endpoint, or have the provider put the claim into the ID token; then sign on at that server",
            ),
            _ => return None,
        };
        Some(Problem::new(
            "sso_failing",
            Severity::Warning,
            [view.me],
            format!("single sign-on fails: {cause}"),
            remedy,
        ))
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
        is_preview: bool,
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
        self.provider_jobs
            .start(cx, requester, job, Some(PendingLogin { key, link, is_preview, chosen_name: name }))
            .map(|()| None)
    }

    /// Creates a link that its user has confirmed. Returns the response, or `None` if it will be sent later.
    pub(super) fn confirm_link(
        &mut self,
        cx: &mut Context<'_>,
        requester: AccountCaller,
        key: NewKey,
        offer: &str,
    ) -> Result<Option<AccountResponse>, Rejection> {
        if let Some(account) = account_of_login(cx, &key) {
            return Ok(Some(logged_in(&account.name.shown)));
        }
        self.count_attempt(cx, requester, None)?;
        let OfferedLink { account, generation, user, .. } = OfferedLink::verify(cx, key.id, offer)?;
        let login = PendingLogin { key, link: Some((account, generation)), is_preview: false, chosen_name: None };
        let decision = decide(cx, user, login)?;
        Ok(self.carry_out(cx, requester, decision)?.map(|response| AccountResponse::Identity(response.into())))
    }

    pub fn on_provider_report(&mut self, cx: &mut Context<'_>, job: u64, report: ProviderReport) {
        let Some((requester, login)) = self.provider_jobs.pending.remove(&job) else { return };
        self.provider_jobs.observe(&report);
        let decision = match (report, login) {
            (ProviderReport::User(user), Some(login)) => {
                if let Some(text) = &user.missing_claim {
                    cx.output.log_event(
                        LogLevel::Info,
                        format!("the subject {:?} is not made an administrator: {text}", user.subject),
                    );
                }
                decide(cx, user, login)
            }
            (ProviderReport::User(_), None) => Err(ErrorCode::SsoFailed.into()),
            (ProviderReport::Refused(user), _) => Ok(Decision::Refuse(user)),
            (ProviderReport::Redirect { url, state }, _) => {
                Ok(Decision::Respond(IdentityResponse::Redirect { url, state }))
            }
            (ProviderReport::Checks(mut checks), _) => {
                checks.extend(compare_sign_on_rules(cx));
                Ok(Decision::Respond(IdentityResponse::Checks(checks)))
            }
            (ProviderReport::Failed(error) | ProviderReport::UserInfoFailed(error), _) => {
                Err(Rejection(error.0, error.1))
            }
        };
        match decision.and_then(|decision| self.carry_out(cx, requester, decision)) {
            Ok(Some(response)) => {
                let told = AccountResponse::Identity(response.into());
                cx.reply(requester.conn, Response::Account { id: requester.id, told });
            }
            Ok(None) => {}
            Err(rejection) => rejection.send(cx, requester),
        }
    }

    /// Returns the response, or `None` if it will be sent later.
    fn carry_out(
        &mut self,
        cx: &mut Context<'_>,
        requester: AccountCaller,
        decision: Decision,
    ) -> Result<Option<IdentityResponse>, Rejection> {
        let (name, change) = match decision {
            Decision::Respond(response) => return Ok(Some(response)),
            Decision::Propose(name, change) => (name, change),
            Decision::Refuse(RefusedUser { issuer, subject, cause }) => {
                let linked = linked_account(cx, &issuer, &subject).cloned();
                let user = linked
                    .as_ref()
                    .map_or(format!("the subject {subject:?}"), |it| format!("the account {}", it.name.shown));
                cx.output.log_event(LogLevel::Warn, format!("single sign-on has refused {user}: {cause}"));
                let Some(own) = linked.filter(|it| !it.is_suspended && cx.state.env().guards_sign_on()) else {
                    return Err(refusal(&cause));
                };
                let change =
                    IdentityChange::Refuse { account: own.id, generation: own.generation, cause: cause.into() };
                (own.name.shown.to_string(), change)
            }
        };
        self.propose_change(cx, requester, Actor::Anonymous, &name, &name, Change::Identity(change))?;
        Ok(None)
    }

    pub fn sso_problems(&self, view: &View) -> impl Iterator<Item = Problem> {
        [self.provider_jobs.problem(view), refused_administrators(view), missing_emergency_account(view)]
            .into_iter()
            .flatten()
    }
}

/// Returns what a refused user is told.
pub(super) fn refusal(cause: &str) -> Rejection {
    Rejection(ErrorCode::SsoFailed, format!("you are not allowed to use this chat: {cause}"))
}

fn refused_administrators(view: &View) -> Option<Problem> {
    let accounts = view.state.accounts();
    let refused = accounts.identities().all().iter().filter(|(_, link)| link.details.is_refused);
    let refused = refused.filter_map(|(id, _)| accounts.get(*id));
    let names = Vec::from_iter(
        refused.filter(|it| it.rank == AccountRole::Administrator && !it.is_suspended).map(|it| &*it.name.shown),
    );
    (!names.is_empty()).then(|| {
        let cause = format!(
            "single sign-on has refused an administrator whose logins still work: {}",
            list_accounts(names.iter())
        );
        let remedy =
            "suspend or demote them; if `syncnetctl audit` shows a wrong rule, correct it, and have them sign on again";
        Problem::new("administrator_refused", Severity::Warning, [], cause, remedy)
    })
}

fn missing_emergency_account(view: &View) -> Option<Problem> {
    (!view.state.env().has_passwords() && !view.state.accounts().has_emergency_administrator()).then(|| {
        let cause = "passwords are off, and no emergency account is an active administrator with a password";
        let remedy = "name one with `syncnetctl user emergency NAME`, and set its password";
        Problem::new("no_emergency_administrator", Severity::Warning, [], cause, remedy)
    })
}
