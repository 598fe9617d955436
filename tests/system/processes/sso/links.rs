//! Creating and undoing links, and ending an account's access.

use serde_json::{Value, json};
use syncnet::model::KeySecret;
use syncnet::protocol::wire::auth::key_id;

use super::{Company, employee};
use crate::support::wait_until;

/// Starts to link bob's account, for which the provider authenticates `user`. Returns the key and the response.
fn preview(company: &Company, user: Value) -> (Value, Value) {
    company.provider.state().overrides =
        json!({"start": {"link": ["bob", "correct horse"]}, "callback": {"link": "bob"}});
    let callback = company.authorize(user).unwrap();
    company.provider.state().overrides = Value::Null;
    (callback["key"].clone(), company.ask("server1", &json!({"sso_preview": callback})))
}

#[test]
fn a_link_needs_a_fresh_login_and_a_confirmation_that_any_server_accepts_once() {
    let mut company = Company::start(false);
    company.ctl("user add bob --password-file password").code(0);
    company.sign_on("ada", "admins");
    assert_eq!(company.provider.state().prompt, None);
    assert_eq!(preview(&company, employee("ada", "admins")).1["code"], "identity_taken");
    assert_eq!(company.provider.state().prompt.as_deref(), Some("login"));

    let [(other_key, other), (key, response)] = ["eve", "cy"].map(|name| preview(&company, employee(name, "admins")));
    let offer = &response["link_offer"];
    assert_eq!(
        json!([offer["account"], offer["user"], offer["subject"], offer["administrator"]]),
        json!(["bob", "cy", "id-cy", true])
    );
    assert_eq!(company.ctl("user links --json").texts("name"), ["ada"]);
    company.cluster.kill("server1");
    let confirm = |key: &Value, offer: &Value| {
        company.ask("server2", &json!({"sso_confirm": {"key": key, "label": "x", "offer": offer}}))
    };
    let altered = offer["offer"].as_str().unwrap().replacen('.', "AAAA.", 1);
    for (key, offer) in [(&other_key, &offer["offer"]), (&key, &json!(altered)), (&key, &json!(""))] {
        assert_eq!(confirm(key, offer)["code"], "sso_expired");
    }
    assert_eq!([0; 2].map(|_| confirm(&key, &offer["offer"])["logged_in"]["name"].clone()), ["bob"; 2]);
    assert_eq!(confirm(&other_key, &other["link_offer"]["offer"])["code"], "sso_expired");
}

#[test]
fn correcting_a_link_ends_the_logins_the_tokens_and_the_role_that_it_has_granted() {
    let company = Company::start(true);
    company.ctl("user add bob --password-file password").code(0);
    let own = company.log_in("bob").unwrap();
    company.ctl("user link bob id-cy").code(0);
    let callback = company.authorize(employee("cy", "admins")).unwrap();
    assert_eq!(company.finish(&callback)["logged_in"]["name"], "bob");
    let cy = callback["key"].as_str().unwrap();
    let token = company.run_with(cy, "syncnet token new --scope all script").code(0).stdout;
    for line in ["syncnetctl invite new", "syncnetctl user add spare --password-file password"] {
        company.run_with(cy, line).code(0);
    }

    let report = company.ctl("user link bob id-bob").code(0).stderr;
    assert!(report.contains("(script): revoked") && report.contains("administrator: removed"), "{report}");
    assert!(report.contains("access given to spare (member)"), "{report}");
    assert_eq!([&own, cy, token.trim()].map(|key| company.accepts(key)), [true, false, false]);
    assert_eq!((company.role_of("bob"), company.ctl("invite list --json").stdout), (json!("member"), String::new()));
    company.await_audit("no longer an administrator");

    let later = company.sign_on("bob", "");
    company.ctl("user unlink --keep-access bob").code(0);
    assert!(company.accepts(&later));
}

#[test]
fn revoking_the_keys_of_a_linked_account_asks_for_no_password_and_shows_the_link() {
    let company = Company::start(true);
    let bob = company.sign_on("bob", "");
    for options in ["--password-file password", "--link"] {
        let error = company.ctl(&format!("user password --revoke-keys {options} bob")).code(1).stderr;
        assert!(
            error.contains("Nothing was revoked; to do that, run `syncnetctl user password --revoke-keys bob`"),
            "{error}"
        );
    }
    let report = company.ctl("user password --revoke-keys bob").code(0).stderr;
    assert!(report.contains("as the subject id-bob") && report.contains("user unlink"), "{report}");
    assert!(!company.accepts(&bob));
    assert!(company.ctl("user promote bob").code(0).stderr.contains("next sign-on"));
    let report = company.ctl("user delete --revoke-keys bob").code(0).stderr;
    assert!(report.contains("as the subject id-bob") && report.contains("remove them at the provider"), "{report}");
}

#[test]
fn a_logout_without_a_quorum_completes_when_the_quorum_returns() {
    let mut company = Company::start(false);
    let [first, second] = [0; 2].map(|_| company.sign_on("bob", ""));
    wait_until("the first server knows the keys", || company.accepts(&second));
    ["server2", "server3"].iter().for_each(|server| company.cluster.kill(server));
    let output = company.run_with(&first, "syncnet logout --timeout 2");
    assert!(!output.status.success() && output.stderr.contains("when the quorum returns"), "{}", output.stderr);
    company.cluster.launch("server2");
    wait_until("the server has completed the logout", || !company.accepts(&first) && company.accepts(&second));

    let request = json!({"end_login": {"key_id": hex::encode(key_id(&KeySecret::from_token(&second).unwrap().0).0)}});
    assert_eq!(company.ask("server1", &request)["type"], "account");
    assert_eq!((company.accepts(&second), &company.ask("server1", &request)["code"]), (false, &json!("no_such_key")));
}
