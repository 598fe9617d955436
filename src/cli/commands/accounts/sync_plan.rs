//! Parses a directory export, and decides what it means for the linked accounts.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;

use crate::limits;
use crate::model::{AccountInfo, AccountRole, LinkedAccount, SyncAction};

/// Unknown fields are errors, because one could mark a user as disabled, or point to a further page.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object with \"issuer\" and \"users\"")]
struct Document {
    issuer: String,
    users: Vec<User>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object with \"subject\"")]
struct User {
    subject: String,
    admin: Option<bool>,
}

/// All active users of a provider.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Directory {
    issuer: String,
    /// Whether each subject is an administrator, if the file says so.
    users: BTreeMap<String, Option<bool>>,
}

#[derive(Debug, Default)]
pub(super) struct Plan<'a> {
    /// Promotions come first, so that they can replace the last administrator.
    pub steps: Vec<(SyncAction, &'a LinkedAccount)>,
    /// The accounts that are left alone, with the reason.
    pub notes: Vec<String>,
    /// The administrator who would have been the last one to go.
    pub kept: Option<&'a LinkedAccount>,
    /// Why the file is probably wrong.
    pub objection: Option<String>,
}

impl Directory {
    pub fn parse(text: &str) -> Result<Directory, String> {
        let document: Document = serde_json::from_str(text.trim_start_matches('\u{FEFF}')).map_err(|error| {
            if error.is_eof() {
                "the file is empty or truncated".to_string()
            } else {
                format!("invalid export: {error}")
            }
        })?;
        let mut users = BTreeMap::new();
        for (number, User { subject, admin }) in (1..).zip(document.users) {
            if subject.trim().is_empty() {
                return Err(format!("user number {number} has an empty subject"));
            }
            if users.insert(subject.trim().to_string(), admin).is_some_and(|earlier| earlier != admin) {
                return Err(format!("user number {number} is listed twice, with different roles"));
            }
        }
        if users.is_empty() {
            return Err("the file lists no users".to_string());
        }
        Ok(Directory { issuer: document.issuer.trim().to_string(), users })
    }

    pub(super) fn issuer(&self) -> &str {
        &self.issuer
    }

    /// Returns the active accounts that are not linked to this issuer. Administrators come first.
    pub(super) fn unjudged<'a>(&self, all: &'a [AccountInfo], linked: &[LinkedAccount]) -> Vec<&'a AccountInfo> {
        let covered = BTreeSet::from_iter(linked.iter().filter(|it| it.issuer == self.issuer).map(|it| &it.name));
        let mut others = Vec::from_iter(all.iter().filter(|it| !it.is_suspended && !covered.contains(&it.name)));
        others.sort_by_key(|it| it.rank != AccountRole::Administrator);
        others
    }

    pub(super) fn lists(&self, account: &LinkedAccount) -> bool {
        account.issuer == self.issuer && self.users.contains_key(&account.subject)
    }

    /// `administrators` counts the active ones, linked or not. `exported_ms` is when the file was written. The account of the
    /// `caller` is changed last.
    pub(super) fn plan<'a>(
        &self,
        accounts: &'a [LinkedAccount],
        (mut administrators, caller): (usize, &str),
        exported_ms: u64,
    ) -> Result<Plan<'a>, String> {
        let (covered, others): (Vec<_>, Vec<_>) =
            accounts.iter().filter(|it| !it.suspended).partition(|it| it.issuer == self.issuer);
        if let ([], [other, ..]) = (&covered[..], &others[..]) {
            return Err(format!("the file's issuer is {:?}, but the accounts have {:?}", self.issuer, other.issuer));
        }
        let mut plan = Plan::default();
        plan.notes.extend(others.iter().map(|it| format!("{} is skipped: it has the issuer {}", it.name, it.issuer)));
        let folded = BTreeSet::from_iter(self.users.keys().map(|subject| subject.to_lowercase()));
        for &account @ LinkedAccount { name, subject, .. } in &covered {
            let action = match (self.users.get(subject), account.administrator) {
                (None, _) => SyncAction::Suspend,
                (Some(Some(true)), false) => SyncAction::Promote,
                (Some(Some(false)), true) => SyncAction::Demote,
                _ => continue,
            };
            if action == SyncAction::Suspend && folded.contains(&subject.to_lowercase()) {
                plan.objection = Some(format!("the file has the subject of {name} only in another letter case"));
            }
            if account.last_login.is_some_and(|ms| ms > exported_ms) {
                plan.notes
                    .push(format!("{name} is skipped: they have logged in at the provider since the file was written"));
            } else {
                plan.steps.push((action, account));
            }
        }
        let count = plan.steps.iter().filter(|(action, _)| *action == SyncAction::Suspend).count();
        let allowed = limits::SYNC_SUSPENSIONS_ALLOWED.max(covered.len() / limits::SYNC_SUSPENSION_DIVISOR);
        if count > allowed {
            let total = covered.len();
            plan.objection.get_or_insert(format!(
                "the file lacks {count} of {total} linked accounts, and the limit is {allowed}"
            ));
        }
        // Of a leaver and a demoted user, the latter stays as the last administrator.
        plan.steps.sort_by_key(|(action, _)| (*action != SyncAction::Promote, *action == SyncAction::Demote));
        plan.steps.retain(|&(action, account)| {
            match action {
                SyncAction::Promote => administrators += 1,
                _ if !account.administrator => {}
                _ if administrators > 1 => administrators -= 1,
                _ => plan.kept = Some(account),
            }
            plan.kept != Some(account)
        });
        plan.steps.sort_by_key(|(_, account)| account.name == caller);
        Ok(plan)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::util::rng::Rng;

    const FILE: &str =
        "{\"issuer\": \"i\",\n\"users\": [{\"subject\": \"a\", \"admin\": true},\n{\"subject\": \"b\"}]}";

    fn account(subject: impl ToString, administrator: bool) -> LinkedAccount {
        let (name, subject) = (subject.to_string(), subject.to_string());
        LinkedAccount { name, issuer: "i".into(), subject, administrator, suspended: false, last_login: None }
    }

    #[test]
    fn only_a_whole_document_with_users_is_accepted() {
        let saved = format!("\u{FEFF}{}\r\n", FILE.replace('\n', "\r\n"));
        assert_eq!(Directory::parse(&saved).unwrap(), Directory::parse(FILE).unwrap());
        for end in 0..FILE.len() {
            assert_eq!(Directory::parse(&FILE[..end]).unwrap_err(), "the file is empty or truncated");
        }
        for (text, cause) in [
            (FILE.repeat(2), "trailing"),
            (FILE.replace("admin", "enabled"), "unknown field"),
            (FILE.replace("\"b\"", "null"), "line 3"),
            (FILE.replace("\"b\"", "\" \""), "empty subject"),
            (FILE.replace("\"b\"", "\"a\""), "twice"),
            (json!({"issuer": "i", "users": []}).to_string(), "no users"),
        ] {
            assert!(Directory::parse(&text).unwrap_err().contains(cause), "{text}");
        }
    }

    #[test]
    fn a_newer_login_another_issuer_and_another_letter_case_are_no_departure() {
        let directory = Directory::parse(FILE).unwrap();
        let accounts = [
            LinkedAccount { issuer: "old".into(), ..account("c", false) },
            LinkedAccount { last_login: Some(11), ..account("d", false) },
            account("B", false),
        ];
        assert!(directory.plan(&accounts[..1], (1, ""), 10).unwrap_err().contains("issuer"));
        let plan = directory.plan(&accounts[..2], (1, ""), 10).unwrap();
        assert_eq!((plan.steps.len(), plan.notes.len()), (0, 2));
        assert!(directory.plan(&accounts, (1, ""), 10).unwrap().objection.unwrap().contains("letter case"));
    }

    #[test]
    fn a_plan_follows_the_file_and_always_leaves_an_administrator() {
        for seed in 0..500 {
            let mut rng = Rng::new(seed);
            let before =
                Vec::from_iter((0..rng.between(1, 40)).map(|n| account(n, n == 0 || rng.draw().is_multiple_of(20))));
            let role = |draw: u64| [None, Some(false), Some(draw.is_multiple_of(11))][draw as usize % 3];
            let users = before.iter().map(|it| (it.subject.clone(), rng.draw())).filter(|it| !it.1.is_multiple_of(7));
            let directory = Directory { issuer: "i".into(), users: users.map(|(it, draw)| (it, role(draw))).collect() };
            let count = |all: &[LinkedAccount]| all.iter().filter(|it| it.administrator && !it.suspended).count();
            let (plan, mut after) = (directory.plan(&before, (count(&before), "0"), 0).unwrap(), before.clone());
            for (action, account) in &plan.steps {
                assert_eq!(after[0], before[0], "seed {seed}: the caller has lost the role too early");
                let account = after.iter_mut().find(|it| it.name == account.name).unwrap();
                (account.administrator, account.suspended) =
                    (*action == SyncAction::Promote, *action == SyncAction::Suspend);
                assert!(count(&after) > 0, "seed {seed}");
            }
            assert!(plan.kept.is_none() || count(&after) == 1, "seed {seed}");
            for (old, new) in before.iter().zip(&after).filter(|(old, _)| plan.kept != Some(old)) {
                let wanted = directory.users.get(&old.subject).map(|role| role.unwrap_or(old.administrator));
                assert_eq!((!new.suspended).then_some(new.administrator), wanted, "seed {seed}");
            }
            let absent = before.len() - directory.users.len();
            assert_eq!(plan.objection.is_some(), absent > 2 && absent * 10 > before.len(), "seed {seed}");
        }
    }
}
