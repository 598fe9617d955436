//! Tests of account requests at a server that has not applied the caller's login yet.

use super::*;
use crate::model::{AccountRequest, AdminRequest, KeySpec, SecretString};

fn key(n: u8) -> KeySpec {
    KeySpec { secret: KeySecret([n; 32]), label: "test".into(), ..KeySpec::default() }
}

fn account(request: AccountRequest) -> Request {
    Request::Account { id: 1, once: 0, ask: request.into() }
}

/// Registers key 1 without server1 noticing, and then sends a request to server1 with the given key.
fn result_at_lagging_server(key_number: u8, request: AccountRequest) -> Result<(), ErrorCode> {
    let mut servers = Servers::new(3, VERSIONS.1);
    let (password, invitation) = (SecretString("ann-password".into()), SecretString::default());
    servers.send(2, ANN, account(AccountRequest::Register { name: "ann".into(), password, key: key(1), invitation }));
    servers.run_with_loss(50, |_, to| to == id(1));
    assert!(matches!(servers.response(), Response::Account { .. }));
    assert!(servers.node(1).view.is_serving() && servers.node(1).view.state.accounts().is_unused());

    servers.send(1, ANN, Request::Identify { key: key(key_number).secret });
    servers.send(1, ANN, account(request));
    match servers.response() {
        Response::Account { .. } => Ok(()),
        Response::Refused { code, .. } => Err(code),
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_new_login_is_valid_at_a_lagging_server() {
    let password = || SecretString("ann-password".into());
    for (request, expected) in [
        (AccountRequest::Whoami, Ok(())),
        (AccountRequest::Keys { name: String::new() }, Ok(())),
        (AccountRequest::AddKey(key(2)), Ok(())),
        (AccountRequest::Password { old: password(), new: password() }, Ok(())),
        (AccountRequest::Logout, Ok(())),
        (AccountRequest::Administer(AdminRequest::Invitations), Err(ErrorCode::NotPermitted)),
    ] {
        assert_eq!(result_at_lagging_server(1, request.clone()), expected, "{request:?}");
        assert_eq!(result_at_lagging_server(9, request.clone()), Err(ErrorCode::LoginNeeded), "{request:?}");
    }
}
