//! Turning passwords off, except for emergency accounts.

use serde_json::json;

use super::{Company, employee};
use crate::processes::remembered::Laptop;

#[test]
fn with_passwords_off_only_emergency_accounts_use_one_and_each_such_login_is_announced() {
    let company = Company::start(true);
    let ada = company.sign_on("ada", "admins");
    for line in ["user add rescue --admin --password-file password", "user add bob --password-file password"] {
        company.ctl(line).code(0);
    }
    let bob = company.log_in("bob").unwrap();
    let bot = company.run_with(&bob, "syncnet token new --scope post ci").code(0).stdout;
    let invitation = company.ctl("invite new --json").code(0).texts("done").remove(0);
    let turn_off = |options| company.ctl(&format!("config set chat.passwords false{options}"));
    assert!(turn_off(" --force").code(1).stderr.contains("syncnetctl user emergency NAME"));
    assert!(company.ctl("user emergency ada").code(1).stderr.contains("uses single sign-on"));
    company.ctl("user emergency rescue").code(0);
    assert_eq!(company.ctl("user emergency --json").texts("name"), ["rescue"]);
    assert!(turn_off("").code(1).stderr.contains("with their password: bob."));
    turn_off(" --force").code(0);

    assert!(company.log_in("bob").unwrap_err().contains("turned off"));
    let registration = format!("login --new --invitation {invitation} eve --password-file password");
    assert!(company.cluster.syncnet(&Vec::from_iter(registration.split(' ')), "").stderr.contains("turned off"));
    for (line, cause) in [
        ("user add helpdesk --admin --password-file password", "turned off"),
        ("user password bob --password-file password", "turned off"),
        ("user password bob --link", "turned off"),
        ("invite new", "turned off"),
        ("user password rescue --password-file password", "emergency account"),
        ("user delete rescue", "emergency account"),
        ("user emergency bob", "only an operator"),
        ("config set passwords true", "only an operator"),
    ] {
        assert!(company.run_with(&ada, &format!("syncnetctl {line}")).code(1).stderr.contains(cause), "{line}");
    }
    assert!(company.ctl("user link rescue id-rescue").code(1).stderr.contains("emergency account"));
    assert!(company.ctl("user add new").code(0).stdout.contains("passwords are off"));
    company.run_with(bot.trim(), "syncnet send lobby posted").code(0);
    let link = company.run_with(&bob, "syncnet login --pair").code(0).stdout;
    let laptop = Laptop::new();
    laptop.run(&format!("syncnet login --invitation {} bob", link.trim())).code(0);
    laptop.run("syncnet password --end-other-access").code(0);
    assert!(!company.accepts(&bob));

    company.log_in("rescue").unwrap();
    company.await_inbox(&ada, "The emergency account rescue has logged in with its password");
    company.provider.state().overrides =
        json!({"start": {"link": ["bob", "correct horse"]}, "callback": {"link": "bob"}});
    assert_eq!(company.try_sign_on(employee("bob", ""))["logged_in"]["name"], "bob", "the old password still links");
    company.ctl("user suspend rescue").code(0);
    assert!(company.ctl("check").code(1).stdout.contains("no emergency account is an active administrator"));
}
