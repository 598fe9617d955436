//! Compares the `[oidc]` sections of the servers. Each server applies its own, but a sign-on creates accounts and changes roles
//! for the whole cluster.

use crate::config::SignOnRules;
use crate::model::{CheckResult, ConfigIssue, ConfigIssueKind, ProviderCheck};
use crate::node::View;
use crate::types::ServerId;

pub(super) fn own_rules(view: &View) -> SignOnRules {
    view.config.oidc().map(|oidc| oidc.rules()).unwrap_or_default()
}

/// Returns the rules of this server and of the other members that have announced theirs.
fn known_rules(view: &View) -> Vec<(ServerId, SignOnRules)> {
    let of = |id| if id == view.me { Some(own_rules(view)) } else { view.peers.sign_on_rules.get(&id).cloned() };
    view.config.servers.iter().filter_map(|server| Some((server.id, of(server.id)?))).collect()
}

pub(super) fn differences(view: &View) -> Vec<ConfigIssue> {
    let members = known_rules(view);
    let difference = |key: &str, values: Vec<(ServerId, &str)>| {
        values.iter().any(|(_, value)| *value != values[0].1).then(|| {
            let listed = Vec::from_iter(values.iter().map(|(id, value)| format!("{id}: {value}"))).join("; ");
            let text = format!("{key} differs between servers ({listed})");
            ConfigIssue { kind: ConfigIssueKind::Difference, key: key.to_string(), text }
        })
    };
    let sections = members.iter().map(|(id, rules)| (*id, if rules.is_empty() { "missing" } else { "present" }));
    let values_of = |key| members.iter().filter_map(|(id, rules)| Some((*id, rules.get(key)?.as_str()))).collect();
    let keys =
        members.iter().map(|(_, rules)| rules).find(|rules| !rules.is_empty()).into_iter().flat_map(SignOnRules::keys);
    let mut issues = Vec::from_iter(difference("[oidc]", sections.collect()));
    issues.extend(keys.filter_map(|key| difference(key, values_of(key))));
    issues
}

/// Returns whether most of the servers that are known to have an `admin` rule, or none, agree with this one. A single server
/// with another rule then changes no role, and a single server that is down with an old rule blocks no change.
pub(in crate::node) fn decides_roles(view: &View) -> bool {
    const KEY: &str = "oidc.admin";
    let (own, members) = (own_rules(view), known_rules(view));
    let rules = Vec::from_iter(members.iter().filter_map(|(_, rules)| rules.get(KEY)));
    2 * rules.iter().filter(|rule| Some(**rule) == own.get(KEY)).count() > rules.len()
}

/// Returns the result of the comparison for `syncnetctl test-sso`, unless this is the only server.
pub(in crate::node) fn compare_sign_on_rules(view: &View) -> Option<ProviderCheck> {
    let keys = Vec::from_iter(differences(view).into_iter().map(|issue| issue.key)).join(", ");
    let result = if !keys.is_empty() {
        CheckResult::Failed(format!("the servers differ in {keys}; `syncnetctl status` shows the values"))
    } else if known_rules(view).len() < view.config.servers.len() {
        CheckResult::Unknown
    } else {
        CheckResult::Passed
    };
    (view.config.servers.len() > 1).then(|| ProviderCheck {
        subject: "same rules".to_string(),
        is_address: false,
        result,
    })
}
