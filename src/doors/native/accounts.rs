//! Encoding of account requests and responses. The tags assigned here must never change. Records are extensible, as in
//! all frames.

use super::fields::{Reader, Writer};
use crate::talk::{
    AccountAsk, AccountChange, AccountInfo, AccountTold, AdminAsk, BanInfo, InvitationInfo, KeyInfo, KeyOffer, Rank,
    Reach, Scope,
};
use crate::types::Network;
use crate::wire::Error;

pub(super) fn write_ask(ask: &AccountAsk, out: &mut Writer<'_>) {
    match ask {
        AccountAsk::Whoami => out.field(0u8),
        AccountAsk::Login { name, password, key } => out.field((1u8, name, password)).record(|out| offer(key, out)),
        AccountAsk::Register { name, password, key, invitation } => {
            out.field((2u8, name, password)).record(|out| offer(key, out)).field(invitation)
        }
        AccountAsk::Logout => out.field(3u8),
        AccountAsk::Password { old, new } => out.field((4u8, old, new)),
        AccountAsk::AddKey(key) => out.field(5u8).record(|out| offer(key, out)),
        AccountAsk::Keys { name } => out.field((6u8, name)),
        AccountAsk::RemoveKey { name, which } => out.field((7u8, name, which)),
        AccountAsk::Administer(ask) => {
            write_admin_ask(ask, out);
            out
        }
    };
}

fn write_admin_ask(ask: &AdminAsk, out: &mut Writer<'_>) {
    match ask {
        AdminAsk::Accounts { after } => out.field((8u8, after)),
        AdminAsk::Add { name, password, rank } => out.field((9u8, name, password, rank_number(*rank))),
        AdminAsk::Change { name, change } => {
            out.field((10u8, name));
            match change {
                AccountChange::Rank(rank) => out.field((0u8, rank_number(*rank))),
                AccountChange::Suspended(is_suspended) => out.field((1u8, is_suspended)),
                AccountChange::Password(password) => out.field((2u8, password)),
                AccountChange::Deleted => out.field(3u8),
                AccountChange::PasswordAndRevoke(password) => out.field((4u8, password)),
            }
        }
        AdminAsk::Invite { code, uses, expires_ms } => out.field((11u8, code, uses, expires_ms)),
        AdminAsk::Invitations => out.field(12u8),
        AdminAsk::Uninvite { which } => out.field((13u8, which)),
        AdminAsk::Ban { network, expires_ms } => out.field((14u8, network.to_string(), expires_ms)),
        AdminAsk::Bans => out.field(15u8),
        AdminAsk::Unban { network } => out.field((16u8, network.to_string())),
    };
}

pub(super) fn read_ask(fields: &mut Reader<'_>) -> Result<AccountAsk, Error> {
    Ok(match fields.field::<u8>()? {
        0 => AccountAsk::Whoami,
        1 => AccountAsk::Login { name: fields.field()?, password: fields.field()?, key: fields.record(read_offer)? },
        2 => AccountAsk::Register {
            name: fields.field()?,
            password: fields.field()?,
            key: fields.record(read_offer)?,
            invitation: fields.field()?,
        },
        3 => AccountAsk::Logout,
        4 => AccountAsk::Password { old: fields.field()?, new: fields.field()? },
        5 => AccountAsk::AddKey(fields.record(read_offer)?),
        6 => AccountAsk::Keys { name: fields.field()? },
        7 => AccountAsk::RemoveKey { name: fields.field()?, which: fields.field()? },
        other => AccountAsk::Administer(read_admin_ask(other, fields)?),
    })
}

fn read_admin_ask(kind: u8, fields: &mut Reader<'_>) -> Result<AdminAsk, Error> {
    Ok(match kind {
        8 => AdminAsk::Accounts { after: fields.field()? },
        9 => AdminAsk::Add { name: fields.field()?, password: fields.field()?, rank: rank(fields)? },
        10 => {
            let name = fields.field()?;
            let change = match fields.field::<u8>()? {
                0 => AccountChange::Rank(rank(fields)?),
                1 => AccountChange::Suspended(fields.field()?),
                2 => AccountChange::Password(fields.field()?),
                3 => AccountChange::Deleted,
                4 => AccountChange::PasswordAndRevoke(fields.field()?),
                other => return Err(unknown("change", other)),
            };
            AdminAsk::Change { name, change }
        }
        11 => AdminAsk::Invite { code: fields.field()?, uses: fields.field()?, expires_ms: fields.field()? },
        12 => AdminAsk::Invitations,
        13 => AdminAsk::Uninvite { which: fields.field()? },
        14 => AdminAsk::Ban { network: network(fields)?, expires_ms: fields.field()? },
        15 => AdminAsk::Bans,
        16 => AdminAsk::Unban { network: network(fields)? },
        other => return Err(unknown("request", other)),
    })
}

pub(super) fn write_told(told: &AccountTold, out: &mut Writer<'_>) {
    match told {
        AccountTold::Done => out.field(0u8),
        AccountTold::Account(info) => out.field(1u8).record(|out| account(info, out)),
        AccountTold::Accounts(all, more) => out.field(2u8).records(all, account).field(more),
        AccountTold::Keys(keys) => out.field(3u8).records(keys, key),
        AccountTold::Invitations(all) => out.field(4u8).records(all, invitation),
        AccountTold::Bans(all) => out.field(5u8).records(all, ban),
    };
}

pub(super) fn read_told(fields: &mut Reader<'_>) -> Result<AccountTold, Error> {
    Ok(match fields.field::<u8>()? {
        0 => AccountTold::Done,
        1 => AccountTold::Account(fields.record(read_account)?),
        2 => AccountTold::Accounts(fields.records(read_account)?, fields.field()?),
        3 => AccountTold::Keys(fields.records(read_key)?),
        4 => AccountTold::Invitations(fields.records(read_invitation)?),
        5 => AccountTold::Bans(fields.records(read_ban)?),
        other => return Err(unknown("response", other)),
    })
}

fn unknown(what: &'static str, number: u8) -> Error {
    Error::Malformed { what: "account frame", why: format!("unknown {what} tag {number}") }
}

fn rank_number(rank: Rank) -> u8 {
    match rank {
        Rank::Member => 0,
        Rank::Administrator => 1,
    }
}

/// Reads an account role. Unknown roles from newer versions map to the lowest one.
fn rank(fields: &mut Reader<'_>) -> Result<Rank, Error> {
    Ok(if fields.field::<u8>()? == 1 { Rank::Administrator } else { Rank::Member })
}

/// Reads a network in its text form.
fn network(fields: &mut Reader<'_>) -> Result<Network, Error> {
    let text: String = fields.field()?;
    text.parse().map_err(|why| Error::Malformed { what: "network", why })
}

fn reach(reach: &Reach, out: &mut Writer<'_>) {
    let scope = Scope::ALL.iter().position(|scope| *scope == reach.scope).unwrap_or_default();
    out.field((scope as u8, &reach.rooms));
}

fn read_reach(fields: &mut Reader<'_>) -> Result<Reach, Error> {
    let scope = fields.field::<u8>()?;
    let scope = Scope::ALL.get(usize::from(scope)).copied().ok_or_else(|| unknown("scope", scope))?;
    Ok(Reach { scope, rooms: fields.field()? })
}

fn offer(key: &KeyOffer, out: &mut Writer<'_>) {
    out.field((key.secret, &key.label, key.expires_ms));
    reach(&key.reach, out);
}

fn read_offer(fields: &mut Reader<'_>) -> Result<KeyOffer, Error> {
    let (secret, label, expires_ms) = fields.field()?;
    Ok(KeyOffer { secret, label, expires_ms, reach: read_reach(fields)? })
}

fn account(info: &AccountInfo, out: &mut Writer<'_>) {
    let AccountInfo { name, rank, is_suspended, has_password, keys, since_ms } = info;
    out.field((name, rank_number(*rank), is_suspended, has_password, keys, since_ms));
}

fn read_account(fields: &mut Reader<'_>) -> Result<AccountInfo, Error> {
    let (name, rank) = (fields.field()?, rank(fields)?);
    let (is_suspended, has_password, keys, since_ms) = fields.field()?;
    Ok(AccountInfo { name, rank, is_suspended, has_password, keys, since_ms })
}

fn key(info: &KeyInfo, out: &mut Writer<'_>) {
    let KeyInfo { id, label, since_ms, used_ms, expires_ms, is_own, .. } = info;
    out.field((id, label, since_ms, used_ms, expires_ms, is_own));
    reach(&info.reach, out);
}

fn read_key(fields: &mut Reader<'_>) -> Result<KeyInfo, Error> {
    let (id, label, since_ms, used_ms, expires_ms, is_own) = fields.field()?;
    Ok(KeyInfo { id, label, since_ms, used_ms, expires_ms, is_own, reach: read_reach(fields)? })
}

fn invitation(info: &InvitationInfo, out: &mut Writer<'_>) {
    let InvitationInfo { id, uses, expires_ms } = info;
    out.field((id, uses, expires_ms));
}

fn read_invitation(fields: &mut Reader<'_>) -> Result<InvitationInfo, Error> {
    let (id, uses, expires_ms) = fields.field()?;
    Ok(InvitationInfo { id, uses, expires_ms })
}

fn ban(info: &BanInfo, out: &mut Writer<'_>) {
    out.field((info.network.to_string(), info.since_ms, info.expires_ms));
}

fn read_ban(fields: &mut Reader<'_>) -> Result<BanInfo, Error> {
    Ok(BanInfo { network: network(fields)?, since_ms: fields.field()?, expires_ms: fields.field()? })
}
