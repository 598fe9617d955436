//! Encoding of account requests and responses. The tags assigned here must never change. As in other frames, new fields
//! can be appended to a record (see the `fields` module).

use super::fields::{FieldReader, FieldWriter};
use crate::model::{
    AccountChange, AccountInfo, AccountRequest, AccountResponse, AccountRole, AdminRequest, BanInfo, DestinationList,
    InvitationInfo, KeyInfo, KeySpec, Scope, TokenScope,
};
use crate::protocol::wire::Error;
use crate::types::Network;

pub(super) fn write_request(request: &AccountRequest, out: &mut FieldWriter<'_>) {
    match request {
        AccountRequest::Whoami => out.field(0u8),
        AccountRequest::Login { name, password, key } => {
            out.field((1u8, name, password)).record(|out| write_offer(key, out))
        }
        AccountRequest::Register { name, password, key, invitation } => {
            out.field((2u8, name, password)).record(|out| write_offer(key, out)).field(invitation)
        }
        AccountRequest::Logout => out.field(3u8),
        AccountRequest::Password { old, new } => out.field((4u8, old, new)),
        AccountRequest::AddKey(key) => out.field(5u8).record(|out| write_offer(key, out)),
        AccountRequest::Keys { name } => out.field((6u8, name)),
        AccountRequest::KeyDetails { name } => out.field((6u8, name, true)),
        AccountRequest::AddBot(key) => out.field(21u8).record(|out| write_offer(key, out)),
        AccountRequest::RemoveKey { name, which } => out.field((7u8, name, which)),
        AccountRequest::Destinations(request) => out.field((22u8, request)),
        AccountRequest::Ownership(request) => out.field((23u8, request)),
        AccountRequest::Identity(request) => out.field((24u8, request)),
        AccountRequest::Rooms(request) => out.field((19u8, request)),
        AccountRequest::Administer(request) => {
            write_admin_request(request, out);
            out
        }
    };
}

fn write_admin_request(request: &AdminRequest, out: &mut FieldWriter<'_>) {
    match request {
        AdminRequest::Accounts { after } => out.field((8u8, after)),
        AdminRequest::Add { name, password, rank } => out.field((9u8, name, password, role_tag(*rank))),
        AdminRequest::Change { name, change } => {
            out.field((10u8, name));
            match change {
                AccountChange::Rank(rank) => out.field((0u8, role_tag(*rank))),
                AccountChange::Suspended(is_suspended) => out.field((1u8, is_suspended)),
                AccountChange::Password(password) => out.field((2u8, password)),
                AccountChange::Deleted => out.field(3u8),
                AccountChange::PasswordAndRevoke(password) => out.field((4u8, password)),
            }
        }
        AdminRequest::Invite { code, uses, expires_ms } => out.field((11u8, code, uses, expires_ms)),
        AdminRequest::Invitations => out.field(12u8),
        AdminRequest::InvitationDetails => out.field((12u8, true)),
        AdminRequest::Uninvite { which } => out.field((13u8, which)),
        AdminRequest::Ban { network, expires_ms } => out.field((14u8, network.to_string(), expires_ms)),
        AdminRequest::Bans => out.field(15u8),
        AdminRequest::Unban { network } => out.field((16u8, network.to_string())),
        AdminRequest::Settings { key } => out.field((17u8, key)),
        AdminRequest::Configure { key, value, force } => out.field((18u8, key, value, force)),
        AdminRequest::ResetTime { force } => out.field((20u8, force)),
    };
}

pub(super) fn read_request(fields: &mut FieldReader<'_>) -> Result<AccountRequest, Error> {
    Ok(match fields.field::<u8>()? {
        0 => AccountRequest::Whoami,
        1 => {
            AccountRequest::Login { name: fields.field()?, password: fields.field()?, key: fields.record(read_offer)? }
        }
        2 => AccountRequest::Register {
            name: fields.field()?,
            password: fields.field()?,
            key: fields.record(read_offer)?,
            invitation: fields.field()?,
        },
        3 => AccountRequest::Logout,
        4 => AccountRequest::Password { old: fields.field()?, new: fields.field()? },
        5 => AccountRequest::AddKey(fields.record(read_offer)?),
        6 => match (fields.field()?, wants_details(fields)?) {
            (name, false) => AccountRequest::Keys { name },
            (name, true) => AccountRequest::KeyDetails { name },
        },
        21 => AccountRequest::AddBot(fields.record(read_offer)?),
        7 => AccountRequest::RemoveKey { name: fields.field()?, which: fields.field()? },
        19 => AccountRequest::Rooms(fields.field()?),
        22 => AccountRequest::Destinations(fields.field()?),
        23 => AccountRequest::Ownership(fields.field()?),
        24 => AccountRequest::Identity(fields.field()?),
        other => AccountRequest::Administer(read_admin_request(other, fields)?),
    })
}

/// Reads the flag at the end of a request for a list. Older servers skip it.
fn wants_details(fields: &mut FieldReader<'_>) -> Result<bool, Error> {
    Ok(!fields.rest.is_empty() && fields.field()?)
}

fn read_admin_request(kind: u8, fields: &mut FieldReader<'_>) -> Result<AdminRequest, Error> {
    Ok(match kind {
        8 => AdminRequest::Accounts { after: fields.field()? },
        9 => AdminRequest::Add { name: fields.field()?, password: fields.field()?, rank: read_role(fields)? },
        10 => {
            let name = fields.field()?;
            let change = match fields.field::<u8>()? {
                0 => AccountChange::Rank(read_role(fields)?),
                1 => AccountChange::Suspended(fields.field()?),
                2 => AccountChange::Password(fields.field()?),
                3 => AccountChange::Deleted,
                4 => AccountChange::PasswordAndRevoke(fields.field()?),
                other => return Err(unknown_tag("change", other)),
            };
            AdminRequest::Change { name, change }
        }
        11 => AdminRequest::Invite { code: fields.field()?, uses: fields.field()?, expires_ms: fields.field()? },
        12 if wants_details(fields)? => AdminRequest::InvitationDetails,
        12 => AdminRequest::Invitations,
        13 => AdminRequest::Uninvite { which: fields.field()? },
        14 => AdminRequest::Ban { network: read_network(fields)?, expires_ms: fields.field()? },
        15 => AdminRequest::Bans,
        16 => AdminRequest::Unban { network: read_network(fields)? },
        17 => AdminRequest::Settings { key: fields.field()? },
        18 => AdminRequest::Configure { key: fields.field()?, value: fields.field()?, force: fields.field()? },
        20 => AdminRequest::ResetTime { force: fields.field()? },
        other => return Err(unknown_tag("request", other)),
    })
}

pub(super) fn write_response(response: &AccountResponse, out: &mut FieldWriter<'_>) {
    match response {
        AccountResponse::Done => out.field(0u8),
        AccountResponse::Account(info) => out.field(1u8).record(|out| write_account(info, out)),
        AccountResponse::Accounts(all, more) => out.field(2u8).records(all, write_account).field(more),
        AccountResponse::Keys(keys) => out.field(3u8).records(keys, write_key),
        AccountResponse::Invitations(all) => out.field(4u8).records(all, write_invitation),
        AccountResponse::Bans(all) => out.field(5u8).records(all, write_ban),
        AccountResponse::Settings(all) => out.field(6u8).records(all, |setting, out| {
            out.field(setting);
        }),
        AccountResponse::Rooms(all, more) => out.field((7u8, all, more)),
        AccountResponse::Ownership(response) => out.field((11u8, response)),
        AccountResponse::Identity(response) => out.field((12u8, response)),
        AccountResponse::Destinations(list) => {
            let mut list = list.clone();
            let duty = Vec::from_iter(list.destinations.iter_mut().map(|it| std::mem::take(&mut it.duty)));
            let resolved = Vec::from_iter(list.destinations.iter_mut().map(|it| std::mem::take(&mut it.resolved)));
            let take = Vec::from_iter(list.destinations.iter_mut().map(|it| std::mem::take(&mut it.take)));
            out.field((10u8, list));
            match resolved.contains(&true) || take.contains(&true) {
                true => out.field((duty, resolved)).unless_default(&take),
                false => out.unless_default(&duty),
            }
        }
        AccountResponse::Taken(outcome) => out.field((13u8, outcome)),
        AccountResponse::KeyDetails(all) => {
            out.field(8u8).records(all, |(key, bot), out| write_key(key, out.field(bot)))
        }
        AccountResponse::InvitationDetails(all) => {
            out.field(9u8).records(all, |(invitation, issuer), out| write_invitation(invitation, out.field(issuer)))
        }
    };
}

pub(super) fn read_response(fields: &mut FieldReader<'_>) -> Result<AccountResponse, Error> {
    Ok(match fields.field::<u8>()? {
        0 => AccountResponse::Done,
        1 => AccountResponse::Account(fields.record(read_account)?),
        2 => AccountResponse::Accounts(fields.records(read_account)?, fields.field()?),
        3 => AccountResponse::Keys(fields.records(read_key)?),
        4 => AccountResponse::Invitations(fields.records(read_invitation)?),
        5 => AccountResponse::Bans(fields.records(read_ban)?),
        6 => AccountResponse::Settings(fields.records(FieldReader::field)?),
        7 => AccountResponse::Rooms(fields.field()?, fields.field()?),
        8 => AccountResponse::KeyDetails(fields.records(|it| it.field().and_then(|bot| Ok((read_key(it)?, bot))))?),
        9 => AccountResponse::InvitationDetails(
            fields.records(|it| it.field().and_then(|issuer| Ok((read_invitation(it)?, issuer))))?,
        ),
        10 => {
            let mut list: Box<DestinationList> = fields.field()?;
            list.destinations.iter_mut().zip(fields.field::<Vec<_>>()?).for_each(|(it, duty)| it.duty = duty);
            list.destinations.iter_mut().zip(fields.field::<Vec<_>>()?).for_each(|(it, is_on)| it.resolved = is_on);
            list.destinations.iter_mut().zip(fields.field::<Vec<_>>()?).for_each(|(it, is_on)| it.take = is_on);
            AccountResponse::Destinations(list)
        }
        11 => AccountResponse::Ownership(fields.field()?),
        12 => AccountResponse::Identity(fields.field()?),
        13 => AccountResponse::Taken(fields.field()?),
        other => return Err(unknown_tag("response", other)),
    })
}

fn unknown_tag(what: &'static str, number: u8) -> Error {
    Error::Malformed { what: "account frame", why: format!("unknown {what} tag {number}") }
}

fn role_tag(rank: AccountRole) -> u8 {
    match rank {
        AccountRole::Member => 0,
        AccountRole::Administrator => 1,
    }
}

/// Reads an account role. An unknown role from a newer version is treated as `Member`, the least privileged role.
fn read_role(fields: &mut FieldReader<'_>) -> Result<AccountRole, Error> {
    Ok(if fields.field::<u8>()? == 1 { AccountRole::Administrator } else { AccountRole::Member })
}

/// Reads a network in its text form.
fn read_network(fields: &mut FieldReader<'_>) -> Result<Network, Error> {
    let text: String = fields.field()?;
    text.parse().map_err(|why| Error::Malformed { what: "network", why })
}

fn write_scope(token_scope: &TokenScope, out: &mut FieldWriter<'_>) {
    let scope = Scope::ALL.iter().position(|scope| *scope == token_scope.scope).unwrap_or_default();
    out.field((scope as u8, &token_scope.rooms));
}

fn read_scope(fields: &mut FieldReader<'_>) -> Result<TokenScope, Error> {
    let scope = fields.field::<u8>()?;
    let scope = Scope::ALL.get(usize::from(scope)).copied().ok_or_else(|| unknown_tag("scope", scope))?;
    Ok(TokenScope { scope, rooms: fields.field()? })
}

fn write_offer(key: &KeySpec, out: &mut FieldWriter<'_>) {
    out.field((key.secret, &key.label, key.expires_ms));
    write_scope(&key.reach, out);
}

fn read_offer(fields: &mut FieldReader<'_>) -> Result<KeySpec, Error> {
    let (secret, label, expires_ms) = fields.field()?;
    Ok(KeySpec { secret, label, expires_ms, reach: read_scope(fields)? })
}

fn write_account(info: &AccountInfo, out: &mut FieldWriter<'_>) {
    let AccountInfo { name, rank, is_suspended, has_password, keys, since_ms } = info;
    out.field((name, role_tag(*rank), is_suspended, has_password, keys, since_ms));
}

fn read_account(fields: &mut FieldReader<'_>) -> Result<AccountInfo, Error> {
    let (name, rank) = (fields.field()?, read_role(fields)?);
    let (is_suspended, has_password, keys, since_ms) = fields.field()?;
    Ok(AccountInfo { name, rank, is_suspended, has_password, keys, since_ms })
}

fn write_key(info: &KeyInfo, out: &mut FieldWriter<'_>) {
    let KeyInfo { id, label, since_ms, used_ms, expires_ms, is_own, .. } = info;
    out.field((id, label, since_ms, used_ms, expires_ms, is_own));
    write_scope(&info.reach, out);
}

fn read_key(fields: &mut FieldReader<'_>) -> Result<KeyInfo, Error> {
    let (id, label, since_ms, used_ms, expires_ms, is_own) = fields.field()?;
    Ok(KeyInfo { id, label, since_ms, used_ms, expires_ms, is_own, reach: read_scope(fields)? })
}

fn write_invitation(info: &InvitationInfo, out: &mut FieldWriter<'_>) {
    let InvitationInfo { id, uses, expires_ms } = info;
    out.field((id, uses, expires_ms));
}

fn read_invitation(fields: &mut FieldReader<'_>) -> Result<InvitationInfo, Error> {
    let (id, uses, expires_ms) = fields.field()?;
    Ok(InvitationInfo { id, uses, expires_ms })
}

fn write_ban(info: &BanInfo, out: &mut FieldWriter<'_>) {
    out.field((info.network.to_string(), info.since_ms, info.expires_ms));
}

fn read_ban(fields: &mut FieldReader<'_>) -> Result<BanInfo, Error> {
    Ok(BanInfo { network: read_network(fields)?, since_ms: fields.field()?, expires_ms: fields.field()? })
}
