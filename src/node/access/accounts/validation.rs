//! Validates the format and size of account requests, without reading the state.

use super::Rejection;
use crate::chat::admission;
use crate::chat::command::{KeyId, NewKey};
use crate::limits;
use crate::model::{
    AccountChange, AccountRequest, AdminRequest, ErrorCode, IdentityRequest, KeySecret, KeySpec, OwnershipRequest,
    PlannedChange, RoomRequest, SecretString,
};
use crate::protocol::wire::auth;

/// Validates the format and size of a request before it is deferred.
pub(super) fn validate_request(request: &AccountRequest) -> Result<(), ErrorCode> {
    let bytes = match request {
        AccountRequest::Login { name, password, key } => {
            admission::fold_user(name).and(check_password(password)).map_err(|_| ErrorCode::WrongPassword)?;
            return new_key(key.clone()).map(drop);
        }
        AccountRequest::Register { invitation, .. } if invitation.0.len() > limits::PASSWORD_BYTES.1 => {
            return Err(ErrorCode::BadInvitation);
        }
        AccountRequest::Register { name, password, key, .. } => {
            return admission::fold_user(name).and(check_password(password)).and(new_key(key.clone())).map(drop);
        }
        AccountRequest::Administer(AdminRequest::Add { name, password, .. }) => {
            admission::fold_user(name)?;
            return if password.0.is_empty() { Ok(()) } else { check_password(password) };
        }
        AccountRequest::RemoveKey { name, which } => name.len().max(which.len()),
        AccountRequest::Administer(AdminRequest::Uninvite { which }) => which.len(),
        AccountRequest::Administer(AdminRequest::Settings { key }) => key.len(),
        AccountRequest::Administer(AdminRequest::Configure { key, value, .. }) => key.len().max(value.len()),
        AccountRequest::Administer(AdminRequest::Change { name, change }) => match change {
            AccountChange::Password(new) | AccountChange::PasswordAndRevoke(new) => name.len().max(new.0.len()),
            _ => name.len(),
        },
        AccountRequest::Rooms(RoomRequest::Move { room, .. } | RoomRequest::Delete { room }) => room.len(),
        AccountRequest::Keys { name }
        | AccountRequest::KeyDetails { name }
        | AccountRequest::Administer(AdminRequest::Accounts { after: name }) => name.len(),
        AccountRequest::Password { old, new } => old.0.len().max(new.0.len()),
        AccountRequest::Administer(AdminRequest::Invite { code, .. }) => code.0.len(),
        AccountRequest::Whoami
        | AccountRequest::Logout
        | AccountRequest::Rooms(RoomRequest::List { .. })
        | AccountRequest::Administer(
            AdminRequest::Invitations
            | AdminRequest::InvitationDetails
            | AdminRequest::Ban { .. }
            | AdminRequest::Bans
            | AdminRequest::Unban { .. }
            | AdminRequest::ResetTime { .. },
        ) => 0,
        AccountRequest::Destinations(request) if request.text_bytes() <= limits::PUSH_URL_BYTES_MAX => 0,
        AccountRequest::Ownership(request) => return check_size(request),
        AccountRequest::Identity(request) => return check_identity_size(request),
        AccountRequest::Destinations(_) => return Err(ErrorCode::BadDestination),
        AccountRequest::AddKey(key) | AccountRequest::AddBot(key) => return new_key(key.clone()).map(drop),
    };
    if bytes <= limits::PASSWORD_BYTES.1 { Ok(()) } else { Err(ErrorCode::TextTooLong) }
}

pub(super) fn check_password(password: &SecretString) -> Result<(), ErrorCode> {
    let (min, max) = limits::PASSWORD_BYTES;
    if (min..=max).contains(&password.0.len()) { Ok(()) } else { Err(ErrorCode::BadPassword) }
}

pub(super) fn new_key(offer: KeySpec) -> Result<NewKey, ErrorCode> {
    let KeySpec { secret, label, mut reach, expires_ms } = offer;
    let is_single_line = !label.is_empty() && !label.chars().any(char::is_control);
    let is_too_long = label.len() > limits::KEY_LABEL_BYTES_MAX || reach.rooms.len() > limits::ROOMS_PER_KEY_MAX;
    // An all-zero secret means "no key".
    if !is_single_line || is_too_long || secret.is_none() {
        return Err(ErrorCode::BadText);
    }
    for room in &mut reach.rooms {
        *room = admission::fold_room(room)?.folded;
    }
    Ok(NewKey { id: auth::key_id(&secret.0), label: label.into(), reach, expires_ms })
}

pub(super) fn secret_of(token: &SecretString) -> Result<KeySecret, Rejection> {
    let text = "a token is `syncnet_` followed by 32 random bytes in base64url";
    KeySecret::from_token(&token.0).ok_or_else(|| Rejection(ErrorCode::BadText, text.into()))
}

pub(super) fn hash_code(code: &SecretString, min: usize) -> Result<KeyId, Rejection> {
    if code.0.chars().filter(char::is_ascii_alphanumeric).count() < min {
        return Err(Rejection(
            ErrorCode::BadText,
            format!("the code must have at least {min} random letters or digits"),
        ));
    }
    Ok(auth::invitation_id(&code.0))
}

pub(super) fn login_key(token: &SecretString, label: &str) -> Result<NewKey, Rejection> {
    Ok(new_key(KeySpec { secret: secret_of(token)?, label: label.to_string(), ..KeySpec::default() })?)
}

/// Checks that a request is small enough to wait.
pub(super) fn check_size(request: &OwnershipRequest) -> Result<(), ErrorCode> {
    let texts: Vec<&String> = match request {
        OwnershipRequest::AddIntegration { rooms, .. } if rooms.len() > limits::ROOMS_PER_KEY_MAX => {
            return Err(ErrorCode::BadText);
        }
        OwnershipRequest::AddIntegration { bot, token, rooms } => rooms.iter().chain([bot, &token.0]).collect(),
        OwnershipRequest::Dependents { name, change: PlannedChange::RevokeKey(key) }
        | OwnershipRequest::AllDependents { name, change: PlannedChange::RevokeKey(key) } => vec![name, key],
        OwnershipRequest::Dependents { name: text, .. }
        | OwnershipRequest::AllDependents { name: text, .. }
        | OwnershipRequest::Adopt { bot: text }
        | OwnershipRequest::Dismiss { key: text }
        | OwnershipRequest::RemoveDestination { name: text, .. } => vec![text],
        OwnershipRequest::Integrations { after } => after.iter().collect(),
        OwnershipRequest::Departures | OwnershipRequest::EndOtherAccess => Vec::new(),
        OwnershipRequest::Rotate { bot, key, token, .. } => key.iter().chain([bot, &token.0]).collect(),
        OwnershipRequest::Offboard { name, successor, .. } => successor.iter().chain([name]).collect(),
        OwnershipRequest::ResetLink { name, code } => code.iter().map(|code| &code.0).chain([name]).collect(),
        OwnershipRequest::UseResetLink { name, code, password } => vec![name, &code.0, &password.0],
    };
    if texts.iter().all(|text| text.len() <= limits::PASSWORD_BYTES.1) { Ok(()) } else { Err(ErrorCode::TextTooLong) }
}

pub(super) fn check_identity_size(request: &IdentityRequest) -> Result<(), ErrorCode> {
    let texts: Vec<&String> = match request {
        IdentityRequest::Provider
        | IdentityRequest::TestProvider
        | IdentityRequest::Passwords
        | IdentityRequest::Policy => Vec::new(),
        IdentityRequest::SsoStart { key, base, link } => {
            link.iter().flat_map(|(name, password)| [name, &password.0]).chain([&key.0, base]).collect()
        }
        IdentityRequest::SsoConfirm { offer, .. } if offer.0.len() > limits::AUTHORIZATION_CODE_BYTES_MAX => {
            return Err(ErrorCode::TextTooLong);
        }
        IdentityRequest::SsoConfirm { key, label, .. } => vec![&key.0, label],
        IdentityRequest::SsoFinish(it) | IdentityRequest::SsoPreview(it)
            if it.code.0.len() > limits::AUTHORIZATION_CODE_BYTES_MAX =>
        {
            return Err(ErrorCode::TextTooLong);
        }
        IdentityRequest::SsoFinish(it) | IdentityRequest::SsoPreview(it) => [&it.link, &it.name, &it.iss]
            .into_iter()
            .flatten()
            .chain([&it.key.0, &it.label, &it.base, &it.state])
            .collect(),
        IdentityRequest::Pair { name, code } => vec![name, &code.0],
        IdentityRequest::UsePairing { name, code, key, label } => vec![name, &code.0, &key.0, label],
        IdentityRequest::Link { name, subject } | IdentityRequest::LinkKeepingAccess { name, subject } => {
            subject.iter().chain([name]).collect()
        }
        IdentityRequest::QrCode { text: SecretString(text) }
        | IdentityRequest::EndLogin { key_id: SecretString(text) }
        | IdentityRequest::Emergency { name: text, .. }
        | IdentityRequest::Links { after: text }
        | IdentityRequest::Sync { name: text, .. } => vec![text],
    };
    if texts.iter().all(|text| text.len() <= limits::PUBLIC_URL_BYTES_MAX) {
        Ok(())
    } else {
        Err(ErrorCode::TextTooLong)
    }
}
