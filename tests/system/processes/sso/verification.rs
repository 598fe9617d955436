//! Nothing but a valid response of the provider creates a key, and every error names its cause.

use serde_json::{Value, json};

use super::{Company, employee};
use crate::support::provider::{CLIENT_SECRET, now};
use crate::support::wait_until;

fn oversized() -> Value {
    json!({"padding": "x".repeat(256 * 1024)})
}

#[track_caller]
fn assert_rejected(response: &Value, cause: &str) {
    assert!(response["type"] == "refused" && response["text"].as_str().unwrap().contains(cause), "{cause}: {response}");
}

fn wrong_logins() -> Vec<(Value, &'static str)> {
    let other = "https://other.test";
    vec![
        (json!({"claims": {"iss": other}}), "ID token's iss"),
        (json!({"claims": {"iss": null}}), "ID token's iss"),
        (json!({"callback": {"iss": other}}), "redirect's iss"),
        (json!({"callback": {"iss": null}}), "redirect's iss"),
        (json!({"claims": {"aud": "wiki"}}), "aud is"),
        (json!({"claims": {"aud": null, "azp": "chat"}}), "aud is"),
        (json!({"claims": {"aud": ["chat", "wiki"]}}), "azp is"),
        (json!({"claims": {"azp": "wiki"}}), "azp is"),
        (json!({"claims": {"exp": now() - 200}}), "in the past; check the clocks"),
        (json!({"claims": {"exp": null}}), "no valid exp"),
        (json!({"claims": {"exp": "9999999999"}}), "no valid exp"),
        (json!({"claims": {"iat": now() + 900}}), "in the future; check the clocks"),
        (json!({"claims": {"nbf": now() + 900}}), "nbf is"),
        (json!({"claims": {"nonce": "00"}}), "nonce"),
        (json!({"claims": {"nonce": null}}), "nonce"),
        (json!({"claims": {"sub": ""}, "userinfo": {"sub": ""}}), "no sub"),
        (json!({"callback": {"state": "00".repeat(32)}}), "started elsewhere"),
        (json!({"callback": {"state": ""}}), "started elsewhere"),
        (json!({"callback": {"link": "ann"}}), "started elsewhere"),
        (json!({"callback": {"code": "guess"}}), "rejects the code"),
        (json!({"callback": {"code": "x".repeat(9000)}}), "too long"),
        (json!({"signer": 9}), "signature"),
        (json!({"header": {"kid": "two"}}), "signature"),
        (json!({"header": {"alg": "none"}}), "signature"),
        (json!({"header": {"alg": "HS256"}}), "signature"),
        (json!({"header": {"alg": "RS256"}}), "signature"),
        (json!({"header": {"crit": ["new"]}}), "signature"),
        (json!({"userinfo": {"sub": "id-other"}}), "another sub"),
        (json!({"userinfo": {"sub": null}}), "another sub"),
        (json!({"userinfo": {"status": 503}}), "unavailable"),
        (json!({"userinfo": {"status": 401}}), "unavailable"),
        (json!({"signed_userinfo": {"signer": 9}}), "signature"),
        (json!({"signed_userinfo": {"iss": other}}), "UserInfo's iss"),
        (json!({"signed_userinfo": {"aud": "wiki"}}), "UserInfo's aud"),
        (json!({"signed_userinfo": {"aud": null}}), "UserInfo's aud"),
        (json!({"signed_userinfo": {"sub": "id-other"}}), "another sub"),
        (json!({"userinfo": oversized()}), "larger than 256 KiB"),
        (json!({"token": oversized()}), "larger than 256 KiB"),
        (json!({"token": {"id_token": null}}), "id_token"),
        (json!({"token": {"status": 307}}), "status 307"),
        (json!({"token": {"status": 400, "error": "redirect_uri_mismatch"}}), "redirect address http://127.0.0.1:"),
        (json!({"start": {"base": "https://other.test/"}}), "redirect address \"https://other.test/\""),
        (json!({"secret": "rotated"}), "client_secret_file"),
        (json!({"userinfo": {"groups": ["Staff", "staffing", "admins"]}}), "which allow in [oidc] does not list"),
        (json!({"userinfo": {"groups": null}}), "no usable claim \"groups\""),
        (json!({"userinfo": {"groups": null, "_claim_names": {"groups": "src1"}}}), "too large"),
    ]
}

#[test]
fn no_wrong_response_creates_a_key_or_changes_a_role() {
    let company = Company::start(true);
    company.sign_on("ann", "admins");
    let snapshot = || ["token list --all", "user list"].map(|line| company.ctl(line).code(0).stdout);
    let before = snapshot();
    for (overrides, cause) in wrong_logins() {
        company.provider.state().overrides = overrides;
        ["ann", "new"].iter().for_each(|name| assert_rejected(&company.try_sign_on(employee(name, "none")), cause));
    }
    company.provider.state().overrides = json!({"userinfo": {"preferred_username": null}});
    assert!(
        company.try_sign_on(employee("new", "none"))["name_needed"]["reason"].as_str().unwrap().contains("name_claim")
    );
    assert_eq!(snapshot(), before);
    let audit = company.ctl("audit").stdout;
    let refusals = audit.lines().skip(1).filter(|line| !line.contains("@all"));
    assert_eq!(Vec::from_iter(refusals.map(|line| line.contains("was refused"))), [true; 3], "{audit}");
    company.ctl("user add root --admin --password-file password").code(0);
    let log = company.cluster.log("server1");
    assert!(log.contains("ID token's iss") && !log.contains(CLIENT_SECRET) && !log.contains("code-"), "{log}");

    company.provider.state().overrides =
        json!({"key": 5, "signer": 5, "claims": {"aud": ["chat", "wiki"], "azp": "chat"}});
    wait_until("a new key of the provider is accepted", || {
        company.try_sign_on(employee("ann", "none"))["type"] == "identity"
    });
    assert_eq!(company.role_of("ann"), "member");
}

#[test]
fn a_code_logs_in_one_key_once_at_any_server() {
    let mut company = Company::start(false);
    assert_eq!(company.provider.state().requests, 0, "only a login contacts the provider");
    let [own, mut other, unused] = ["ann", "eve", "bob"].map(|name| company.authorize(employee(name, "")).unwrap());
    company.cluster.kill("server1");
    assert_eq!(company.finish(&own)["logged_in"]["name"], "ann");
    let requests = company.provider.state().requests;
    assert_eq!(company.ask("server2", &json!({"sso_finish": own}))["logged_in"]["name"], "ann", "a retry");
    assert_eq!(company.provider.state().requests, requests);
    for stolen in [&own, &unused] {
        other["code"] = stolen["code"].clone();
        assert_rejected(&company.finish(&other), "rejects the code");
    }
    other["state"] = unused["state"].clone();
    assert_rejected(&company.finish(&other), "started elsewhere");
    company.run_with(own["key"].as_str().unwrap(), "syncnet logout").code(0);
    assert_eq!(company.finish(&own)["code"], "key_revoked");
    assert_eq!(company.ctl("user list --json").numbers("keys"), [0]);
}

#[test]
fn a_wrong_discovery_document_or_key_set_creates_no_account() {
    let mut company = Company::start(true);
    let plain = company.provider.issuer.replace("https:", "http:");
    for (overrides, cause) in [
        (json!({"discovery": oversized()}), "larger than 256 KiB"),
        (json!({"keys": oversized()}), "larger than 256 KiB"),
        (json!({"keys": {"keys": [{"kty": "oct", "k": "c2VjcmV0", "kid": "one"}]}}), "no public key"),
        (json!({"discovery": {"issuer": company.provider.issuer.clone() + "/"}}), "must be identical"),
        (json!({"discovery": {"token_endpoint": plain}}), "does not use HTTPS"),
        (json!({"discovery": {"authorization_endpoint": "javascript:1"}}), "does not use HTTPS"),
    ] {
        company.restart_with(overrides);
        assert_rejected(&company.try_sign_on(employee("ann", "")), cause);
    }
    assert_eq!(company.ctl("user list --json").code(0).stdout, "");
    company.restart_with(
        json!({"discovery": {"token_endpoint_auth_methods_supported": ["client_secret_post"]}, "client_auth": "post"}),
    );
    company.sign_on("ann", "");

    let file = company.cluster.path("cluster.toml");
    std::fs::write(&file, std::fs::read_to_string(&file).unwrap().replace("ca_file", "# ca_file")).unwrap();
    company.restart_with(Value::Null);
    assert_rejected(&company.try_sign_on(employee("ann", "")), "set ca_file in [oidc]");
}

#[test]
fn the_configuration_test_names_what_is_wrong_and_lists_the_addresses() {
    let company = Company::start(true);
    let address = format!("http://{}/", company.cluster.http("server1"));
    let unknown_scope = format!("{address}?error=invalid_scope");
    for (overrides, code, line) in [
        (Value::Null, 0, "server1: client secret: ok\nserver1: clock: ok\nserver1: UserInfo: not verified"),
        (json!({"client_auth": "unencoded"}), 0, "client secret: ok"),
        (Value::Null, 0, "/  registered"),
        (json!({"token": {"status": 400, "error": "invalid_grant"}}), 0, "client secret: not verified"),
        (json!({"authorize": {"location": "/error"}}), 0, "/  not verified"),
        (json!({"secret": "rotated"}), 1, "client secret: FAILED"),
        (json!({"skew": -3600}), 1, "seconds behind the cluster's"),
        (json!({"discovery": {"status": 404}}), 1, "check issuer"),
        (json!({"keys": {"keys": []}}), 1, "signing keys: FAILED"),
        (json!({"authorize": {"status": 400, "location": null}}), 1, "rejects this redirect address"),
        (json!({"authorize": {"location": unknown_scope}}), 1, "rejects scopes"),
    ] {
        company.provider.state().overrides = overrides;
        let output = company.ctl("test-sso").code(code).stdout;
        assert!(output.contains(line) && output.contains(&address), "{line}: {output}");
    }
}

#[test]
fn a_mistyped_admin_claim_is_named_and_demotes_no_one() {
    let mut company = Company::start(true);
    ["ann", "bob"].iter().for_each(|name| drop(company.sign_on(name, "admins")));
    let file = company.cluster.path("cluster.toml");
    std::fs::write(&file, std::fs::read_to_string(&file).unwrap().replace("admin = { groups", "admin = { grups"))
        .unwrap();
    company.restart_with(Value::Null);
    assert_rejected(&company.try_sign_on(employee("bob", "admins")), "no usable claim \"grups\"");
    assert_eq!(company.ctl("user list --json").texts("rank"), ["administrator"; 2]);
    company.ctl("user demote bob").code(0);
    company.sign_on("bob", "admins");
    wait_until("the server logs the claim", || company.cluster.log("server1").contains("no usable claim \"grups\""));
}

#[test]
fn a_fault_of_the_configuration_is_a_problem_until_a_sign_on_or_a_test_passes() {
    let company = Company::start(true);
    let is_reported = || company.ctl("status --json").stdout.contains("sso_failing");
    for callback in
        [json!({"code": "wrong"}), json!({"iss": "https://wrong.test"}), json!({"state": "wrong"}), json!({})]
    {
        company.provider.state().overrides = json!({"callback": callback});
        assert_rejected(&company.try_sign_on(json!({"sub": "visitor"})), "");
        assert!(!is_reported(), "a client has caused the problem with {callback}");
    }
    company.provider.state().overrides = json!({"secret": "rotated"});
    assert_eq!(company.try_sign_on(employee("ann", ""))["code"], "sso_misconfigured");
    company.ctl("test-sso").code(1);
    assert!(company.ctl("check").code(1).stdout.contains("client_secret_file"));
    company.provider.state().overrides = json!({"claims": {"exp": 1}});
    company.ctl("test-sso").code(0);
    assert!(!is_reported());
    assert_rejected(&company.try_sign_on(employee("ann", "")), "check the clocks");
    assert!(is_reported());
    company.provider.state().overrides = Value::Null;
    company.sign_on("ann", "");
    assert!(!is_reported());
}

#[test]
fn an_office_behind_one_address_signs_on_at_once() {
    let company = Company::start(false);
    (0..50).for_each(|number| drop(company.sign_on(&format!("user{number}"), "")));
}

#[test]
fn the_first_sign_on_works_with_each_way_to_send_the_secret() {
    let mut company = Company::start(true);
    let both = json!({"token_endpoint_auth_methods_supported": ["client_secret_basic", "client_secret_post"]});
    for overrides in [
        json!({"client_auth": "post", "discovery": both}),
        json!({"client_auth": "unencoded", "discovery": both}),
        json!({"client_auth": "unencoded"}),
    ] {
        company.restart_with(overrides);
        company.sign_on("ann", "");
    }
}

#[test]
fn user_info_is_needed_only_for_missing_claims_and_its_failure_is_a_problem() {
    let company = Company::start(true);
    let is_reported = || company.ctl("status --json").stdout.contains("sso_failing");
    company.provider.state().overrides = json!({"userinfo": {"status": 401}});
    for is_due in [false, false, true] {
        assert_rejected(&company.try_sign_on(employee("ann", "")), "the ID token lacks the claim \"groups\"");
        assert_eq!(is_reported(), is_due);
    }
    company.ctl("test-sso").code(0);
    assert!(is_reported(), "the test cannot verify that endpoint");
    company.provider.state().overrides["claims"] = employee("ann", "");
    company.sign_on("ann", "");
    assert!(!is_reported());
    company.provider.state().overrides = json!({"signed_userinfo": {}});
    company.sign_on("bob", "");

    company.provider.state().overrides = json!({"callback": {"name": "cy"}});
    assert_eq!(company.try_sign_on(json!({"sub": "nameless", "groups": {"staff": {}}}))["logged_in"]["name"], "cy");
}
