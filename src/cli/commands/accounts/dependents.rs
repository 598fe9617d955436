//! Tells the user what an account command has stopped, or has left in place. That goes to stderr, which scripts do not parse.

use crate::cli::args::ownership::Handover;
use crate::cli::commands::connection::{Failure, Requester};
use crate::cli::commands::print_error;
use crate::cli::commands::render::sanitize;
use crate::client::core::calls::{Event, Query};
use crate::model::{
    AccountChange, AccountRequest, AccountResponse, AdminRequest, Dependent, DependentEffect, DependentKind,
    OwnershipRequest, OwnershipResponse, PlannedChange,
};
use crate::types::FeatureLevel;

#[derive(Default)]
pub(super) struct Report {
    pub entries: Vec<Dependent>,
    pub omitted: u32,
}

impl Report {
    pub fn of(response: &AccountResponse) -> Report {
        match response {
            AccountResponse::Ownership(response)
                if let OwnershipResponse::Dependents { entries, omitted } = &**response =>
            {
                Report { entries: entries.clone(), omitted: *omitted }
            }
            _ => Report::default(),
        }
    }

    /// Asks what a request will do. If the cluster cannot tell, the report is empty, and the request is sent all the same.
    pub fn before(cluster: &mut Requester, request: &AccountRequest) -> Result<Report, Failure> {
        let Some((name, change)) = planned_change(request) else { return Ok(Report::default()) };
        let query = match cluster.try_query(Query::Status)? {
            Ok(Event::Status { row, .. }) if row.level >= FeatureLevel::OWNERSHIP => {
                AccountRequest::Ownership(dependents_request(row.supports, name, change))
            }
            _ => return Ok(Report::default()),
        };
        let Ok(Event::Account { told, .. }) = cluster.try_query(Query::Account(query))? else {
            return Ok(Report::default());
        };
        let mut report = Report::of(&told);
        match request {
            AccountRequest::Keys { .. } => {
                report.entries.retain(|it| it.kind == DependentKind::Destination);
                report.omitted = 0;
            }
            // The user has named that key.
            AccountRequest::RemoveKey { .. } if report.entries.len() == 1 => report.entries.clear(),
            // A new password leaves duties and other accounts alone, and ends the reset link.
            _ => report.entries.retain(|it| {
                it.effect != DependentEffect::Kept
                    || (it.kind >= DependentKind::Destination
                        && !matches!(it.kind, DependentKind::ResetLink | DependentKind::SponsoredAccount))
            }),
        }
        Ok(report)
    }

    pub fn lines(&self) -> Vec<String> {
        let lines = self.entries.iter().map(|Dependent { subject, consequence, .. }| {
            sanitize(&if consequence.is_empty() { subject.clone() } else { format!("{subject}: {consequence}") })
        });
        lines.chain((self.omitted > 0).then(|| format!("and {} more", self.omitted))).collect()
    }

    pub fn print(&self) {
        self.print_with(&Handover::default());
    }

    /// Prints the entries, and the options that could hand over more than `used`.
    pub fn print_with(&self, used: &Handover) {
        let Some(first) = self.entries.first() else { return };
        let heading = if first.effect == DependentEffect::Kept { "the account also has" } else { "this affects" };
        print_error(&format!("{heading}:\n  {}", self.lines().join("\n  ")));
        let is_disabled =
            |kind| self.entries.iter().any(|it| (it.kind, it.effect) == (kind, DependentEffect::Disabled));
        let has_duties =
            [DependentKind::OnCall, DependentKind::Escalation, DependentKind::OwnedRooms].into_iter().any(is_disabled);
        let options = [
            is_disabled(DependentKind::Bot).then_some("--keep-bots"),
            (has_duties && used.successor.is_none()).then_some("--successor NAME"),
        ];
        let options = Vec::from_iter(options.into_iter().flatten());
        if !options.is_empty() {
            print_error(&format!("to hand over, run the command again with {}", options.join(" ")));
        }
        let is_exposed = |kind| self.entries.iter().any(|it| (it.kind, it.effect) == (kind, DependentEffect::Exposed));
        if is_exposed(DependentKind::SponsoredAccount) {
            print_error(
                "this user may have a password or a login of the listed accounts; see \"Offboard an administrator\" in docs/operate/offboarding.md",
            );
        }
        if is_exposed(DependentKind::TeamToken) || is_exposed(DependentKind::Bot) {
            print_error(
                "`syncnetctl check` warns while an exposed team token can post; replace it with `syncnetctl integration rotate`",
            );
        }
    }
}

/// Returns the most complete request that a server of this level knows.
pub(super) fn dependents_request(server_level: FeatureLevel, name: &str, change: PlannedChange) -> OwnershipRequest {
    let name = name.to_string();
    if server_level >= FeatureLevel::SPONSORS {
        OwnershipRequest::AllDependents { name, change }
    } else {
        OwnershipRequest::Dependents { name, change }
    }
}

pub(super) fn has_ownership(cluster: &mut Requester) -> Result<bool, Failure> {
    Ok(
        matches!(cluster.try_query(Query::Status)?, Ok(Event::Status { row, .. }) if row.level >= FeatureLevel::OWNERSHIP),
    )
}

/// Returns the account that a request is about, which is empty for the caller's, and what happens to it.
fn planned_change(request: &AccountRequest) -> Option<(&str, PlannedChange)> {
    Some(match request {
        AccountRequest::Keys { name } => (name, PlannedChange::None),
        AccountRequest::Password { .. } => ("", PlannedChange::None),
        AccountRequest::RemoveKey { name, which } => (name, PlannedChange::RevokeKey(which.clone())),
        AccountRequest::Ownership(OwnershipRequest::EndOtherAccess) => ("", PlannedChange::EndOtherAccess),
        AccountRequest::Ownership(OwnershipRequest::ResetLink { name, .. }) => (name, PlannedChange::None),
        AccountRequest::Administer(AdminRequest::Change { name, change }) => match change {
            AccountChange::Suspended(true) => (name, PlannedChange::Suspend),
            AccountChange::Deleted => (name, PlannedChange::Delete),
            AccountChange::Password(_) => (name, PlannedChange::None),
            AccountChange::PasswordAndRevoke(_) => (name, PlannedChange::RevokeAll),
            AccountChange::Suspended(false) | AccountChange::Rank(_) => return None,
        },
        _ => return None,
    })
}
