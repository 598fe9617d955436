//! No account escapes the provider's directory unnoticed, and all servers apply the same rules.

use std::fs;

use rustix::process::Signal;
use serde_json::json;

use super::{Company, employee};
use crate::support::wait_until;

fn edit_rules(company: &Company, from: &str, to: &str) {
    let file = company.cluster.path("cluster.toml");
    fs::write(&file, fs::read_to_string(&file).unwrap().replace(from, to)).unwrap();
}

#[test]
fn a_refused_administrator_and_the_accounts_that_she_has_created_are_reported() {
    let company = Company::start(true);
    let sync = |issuer: &str, options: &str| {
        let export = json!({"issuer": issuer, "users": [{"subject": "id-ben"}]});
        fs::write(company.cluster.path("users.json"), export.to_string()).unwrap();
        company.ctl(&format!("user sync users.json{options}"))
    };
    let issuer = &company.provider.issuer;
    assert!(sync(&format!("{issuer}/other"), "").code(2).stderr.contains("but [oidc] has"));
    let [ada, ben] = ["ada", "ben"].map(|name| company.sign_on(name, "admins"));
    for _ in 0..2 {
        assert_eq!(company.try_sign_on(json!({"sub": "id-ada", "groups": ["visitors"]}))["code"], "sso_failed");
    }
    company.await_inbox(&ben, "refused the administrator ada");
    assert_eq!(
        [company.inbox(&ben).matches("refused").count(), company.ctl("audit").stdout.matches("was refused").count()],
        [1, 2]
    );
    assert!(company.cluster.log("server1").contains("refused the account ada"));
    assert!(company.ctl("check").code(1).stdout.contains("refused an administrator whose logins still work: ada"));

    company.ctl("user add contractor --password-file password").code(0);
    company.run_with(&ada, "syncnetctl user add helpdesk --admin --password-file password").code(0);
    assert!(sync(issuer, " --dry-run").code(0).stderr.contains("\n  helpdesk (administrator)\n  contractor (member)"));
    assert!(sync(issuer, "").code(0).stdout.contains("access given to helpdesk (administrator)"));
    company.await_inbox(&ben, "check who uses each: helpdesk.");
    let silent = sync(issuer, "").code(0);
    assert_eq!(silent.stdout + &silent.stderr, "");
    assert!(sync(issuer, " --strict --except Contractor").code(1).stderr.contains("--except: helpdesk\n"));
    company.ctl("user suspend helpdesk").code(0);
    assert_eq!(sync(issuer, " --strict --except contractor").code(0).stderr, "");
    assert!(!company.ctl("check").stdout.contains("refused"));
    company.ctl("user delete ada").code(0);
    assert!(company.ctl("user show ada").code(1).stderr.contains("has given access to these accounts: helpdesk"));
}

#[test]
fn a_suspended_user_cannot_return_under_another_name() {
    let company = Company::start(true);
    company.ctl("user add olga --password-file password").code(0);
    assert!(company.ctl("user suspend olga").code(0).stderr.contains("not blocked, because the account is not linked"));
    company.provider.state().overrides = json!({"callback": {"name": "olga2"}});
    assert_eq!(company.try_sign_on(employee("Olga", "admins"))["code"], "suspended");
    for line in ["user add olga2 --password-file password", "user link olga2 id-Olga"] {
        company.ctl(line).code(0);
    }
    assert_eq!(company.try_sign_on(employee("Olga", ""))["logged_in"]["name"], "olga2");
}

#[test]
fn a_mistyped_admin_value_is_announced_and_leaves_the_last_administrator() {
    let mut company = Company::start(true);
    let [_, ben] = ["ada", "ben"].map(|name| company.sign_on(name, "admins"));
    edit_rules(&company, "groups = 'admins'", "groups = 'admnis'");
    company.restart_with(json!(null));
    ["ada", "ben"].iter().for_each(|name| drop(company.sign_on(name, "admins")));
    assert_eq!(["ada", "ben"].map(|name| company.role_of(name)), ["member", "administrator"]);
    ["has demoted ada", "would demote ben"].iter().for_each(|text| company.await_inbox(&ben, text));
}

#[test]
fn a_server_with_other_rules_is_named_and_changes_no_role() {
    let company = Company::start(false);
    company.sign_on("bob", "");
    assert!(company.ctl("test-sso").code(0).stdout.contains("server1: same rules: ok"));
    let original = fs::read_to_string(company.cluster.path("cluster.toml")).unwrap();
    let reload = |company: &Company, text: &str| {
        company.cluster.signal("server3", Signal::HUP);
        wait_until(text, || company.ctl("status").stdout.contains(text));
    };
    edit_rules(&company, "admin = { groups = 'admins'", "admin = { groups = 'staff'");
    reload(&company, "oidc.admin differs between servers");
    assert!(company.ctl("test-sso").code(1).stdout.contains("same rules: FAILED: the servers differ in oidc.admin;"));
    company.ctl("check").code(1);
    ["bob", "cy"].iter().for_each(|name| drop(company.sign_on(name, "")));
    assert_eq!(["bob", "cy"].map(|name| company.role_of(name)), ["member"; 2]);

    fs::write(company.cluster.path("cluster.toml"), original.split("[oidc]").next().unwrap()).unwrap();
    reload(&company, "server3: missing");
    fs::write(company.cluster.path("cluster.toml"), original.replace("'staff'", "['staff', 'staff']")).unwrap();
    company.cluster.signal("server3", Signal::HUP);
    wait_until("the servers agree", || !company.ctl("status").stdout.contains("differs"));
}
