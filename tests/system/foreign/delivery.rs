//! Other implementations receive what the cluster sends: the library of Standard Webhooks, and a real ntfy.

use std::fs;

use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use super::{PYTHON, is_installed};
use crate::ntfy::servers::{command, find_ntfy};
use crate::processes::delivery::{attach_ann, call, endpoint, single_server};
use crate::support::environment::isolated;
use crate::support::ports::tcp_port;
use crate::support::receiver::Receiver;
use crate::support::run::{run, spawn};
use crate::support::{package_dir, wait_until};

#[test]
#[ignore = "CI: needs other programs"]
fn the_standard_library_verifies_a_webhook_and_rejects_a_changed_one() {
    let import = format!(
        "import sys, json; sys.path.append({:?}); import standardwebhooks",
        package_dir().join("target/foreign/python")
    );
    if !is_installed(PYTHON, &["-c", &import]) {
        return;
    }
    let receiver = Receiver::start();
    let cluster = single_server(&endpoint("pager", &receiver.url));
    attach_ann(&cluster, &json!({"endpoint": "pager"}));
    cluster.get("server1", "/ops/publish?message=%22caf%C3%A9%22%0A@ann");
    let request = receiver.expect("café", 200);
    let secret = fs::read_to_string(cluster.path("hook.secret")).unwrap();
    let verify = |body: &str| {
        let mut python = isolated(PYTHON);
        let check =
            "s, b, h = json.load(sys.stdin); print(ascii(standardwebhooks.Webhook(s).verify(b, h)['data']['text']))";
        python.args(["-c", &format!("{import}; {check}")]);
        run(python, &json!([secret.trim(), body, request.headers]).to_string())
    };
    assert_eq!(verify(&request.body).code(0).stdout.trim(), r#"'"caf\xe9"\n@ann'"#);
    assert!(verify(&request.body.replace("café", "cafe")).code(1).stderr.contains("No matching signature"));
}

#[test]
#[ignore = "CI: needs other programs"]
fn ntfy_relays_a_wake_up_call_and_shows_a_webhook() {
    let Some(program) = find_ntfy() else { return };
    let (directory, address) = (tempfile::tempdir().unwrap(), format!("127.0.0.1:{}", tcp_port()));
    fs::write(directory.path().join("server.yml"), "").unwrap();
    let mut serve = command(&program, directory.path());
    serve.args(["serve", "--config", "server.yml", "--listen-http", &address]);
    let _ntfy = spawn(serve);
    let relay =
        format!("[[endpoint]]\nname = 'iphone'\nkind = 'ntfy_relay'\nurl = 'http://{address}'\nusers = ['*']\n");
    let message = "format = 'text'\nbody = '{{text}}'\nheaders = { Title = '{{title}}', Priority = '{{priority}}' }\n";
    let cluster = single_server(&(endpoint("ntfy", &format!("http://{address}/{{{{recipient}}}}")) + message + &relay));
    let ann = attach_ann(&cluster, &json!({"endpoint": "iphone", "recipient": "https://Chat.example.org/"}));

    let hash = hex::encode(Sha256::digest(format!("https://Chat.example.org/{}", ann.topic)));
    let mut curl = isolated("curl");
    curl.args([
        "-sN",
        "--retry",
        "30",
        "--retry-delay",
        "1",
        "--retry-connrefused",
        &format!("http://{address}/{hash},pages/json"),
    ]);
    let stream = spawn(curl);
    let events = |event: &str| -> Vec<Value> {
        let all = stream.output();
        all.lines()
            .filter_map(|line| serde_json::from_str::<Value>(line).ok())
            .filter(|it| it["event"] == event)
            .collect()
    };
    wait_until("the subscription is open", || !events("open").is_empty());
    call(&cluster, &ann.token, "POST /api/v1/destinations", r#"{"endpoint":"ntfy","recipient":"pages"}"#);
    wait_until("the first destination is told of the second", || events("poll_request").len() == 1);
    cluster.get("server1", "/ops/publish?message=first&priority=5&title=D%C3%A9j%C3%A0");
    cluster.get("server1", "/ops/publish?message=second+@ann");
    wait_until("ntfy has both", || events("poll_request").len() == 3 && events("message").len() == 2);
    let shown = &events("message")[0];
    assert_eq!(
        [&shown["title"], &shown["message"], &shown["priority"]],
        [&json!("Déjà (web in ops)"), &json!("first"), &json!(5)]
    );
    call(&cluster, &ann.token, "POST /api/v1/destinations/1/test", "");
    wait_until("ntfy has the test", || events("poll_request").len() == 4);

    // The iOS app decodes the whole response as one object.
    for (request, text) in events("poll_request").iter().zip([
        "attached their inbox to the endpoint ntfy",
        "first",
        "second @ann",
        "Your notifications arrive here.",
    ]) {
        let id = request["poll_id"].as_str().unwrap();
        let (_, body) = call(&cluster, &ann.token, &format!("GET /{}/json?poll=1&id={id}", ann.topic), "");
        let item: Value = serde_json::from_str(&body).unwrap();
        assert_eq!([&item["id"], &item["message"]], [id, text]);
        assert_eq!(request["message"], "New message");
    }
}
