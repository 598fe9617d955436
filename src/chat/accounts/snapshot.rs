//! Writes the accounts to a snapshot, and validates what it restores from one.

use super::grants::waiting_name;
use super::identities::{IdentityLink, LinkDetails};
use super::sponsors::Sponsor;
use super::{Account, AccountKey, Accounts};
use crate::chat::actor::KeyId;
use crate::chat::env::Env;
use crate::chat::snapshot::checks::{check_chunk_len, check_name, is_room_name};
use crate::chat::snapshot::records::Record;
use crate::chat::snapshot::writer::{SnapshotWriter, chunks};
use crate::chat::snapshot::{SnapshotError, SnapshotRow};
use crate::limits;
use crate::model::{ErrorCode, Name};
use crate::types::FeatureLevel;

impl Accounts {
    pub(in crate::chat) fn write_snapshot<'a>(&'a self, out: &mut SnapshotWriter<'a>) {
        out.rows(self.all().cloned().map(SnapshotRow::Account));
        out.rows(self.all_keys().map(|(id, key)| SnapshotRow::Key(*id, key.clone())));
        out.rows(self.invitations().map(|(code, invitation)| SnapshotRow::Invitation(*code, invitation.clone())));
        out.rows(self.bans.all().map(|(network, ban)| SnapshotRow::Ban(network, ban)));
        out.rows(self.bots.iter().map(|(key, name)| SnapshotRow::Bot(key, name)));
        let changes = self.recent_results().map(|(age_ms, ticket, result)| (age_ms, ticket, result.err()));
        out.rows(chunks(changes, limits::SNAPSHOT_CHANGES_MAX).map(SnapshotRow::Changes));
        out.pairs(self.grants.iter(), Record::Grant);
        out.pairs(self.owners.iter(), Record::AccountOwner);
        out.pairs(self.former_keys.iter(), Record::FormerKey);
        out.map(&self.issuers, Record::Issuer);
        out.map(&self.full_names, Record::FullName);
        out.map(&self.team_tokens, Record::TeamToken);
        out.map(&self.former_owners, Record::FormerOwner);
        out.pairs(self.disabled.iter(), Record::DisabledToken);
        out.map(&self.reset_links, Record::ResetLink);
        out.map(&self.lineages, Record::Lineage);
        let without_details = |link: &IdentityLink| IdentityLink { details: LinkDetails::default(), ..link.clone() };
        out.records(
            self.identities.all().iter().map(move |(account, link)| Record::Identity(*account, without_details(link))),
        );
        out.map(&self.pairings, Record::Pairing);
        let detailed = self.identities.all().iter().filter(|(_, link)| link.details != LinkDetails::default());
        out.records(detailed.map(|(account, link)| Record::LinkDetails(*account, link.details.clone().into())));
        out.records(self.emergency.iter().copied().map(Record::EmergencyAccount));
        out.map(self.sponsors.all(), Record::Sponsors);
        out.records(self.sponsors.deleted_links().iter().cloned().map(Record::DeletedLink));
    }

    pub(in crate::chat) fn restore_row(&mut self, env: &Env, row: SnapshotRow) -> Result<(), SnapshotError> {
        match row {
            SnapshotRow::Account(account) => self.restore_account(env, account),
            SnapshotRow::Key(id, key) => self.restore_account_key(id, key),
            SnapshotRow::Invitation(code, invitation) => {
                let fits = self.restore_invitation(code, invitation);
                fits.then_some(()).ok_or(SnapshotError::Order("invitation"))
            }
            SnapshotRow::Ban(network, ban) => {
                let fits = self.bans.restore(network, ban);
                fits.then_some(()).ok_or(SnapshotError::Order("network ban"))
            }
            SnapshotRow::Bot(key, name) => {
                self.restore_bot(key, name).then_some(()).ok_or(SnapshotError::Contradiction("bot"))
            }
            SnapshotRow::Changes(changes) => self.restore_change_results(env, changes),
            _ => Err(SnapshotError::Order("row type")),
        }
    }

    /// Returns `None` if the record is invalid.
    pub(in crate::chat) fn restore_record(&mut self, env: &Env, record: Record) -> Option<()> {
        match record {
            Record::Grant(id, grant) => {
                let issued = &self.key(&id)?.reach;
                let is_valid = (grant.scope.scope, grant.scope.rooms.len()) == (issued.scope, issued.rooms.len());
                (is_valid && grant.scope.rooms.iter().all(|room| is_room_name(waiting_name(room).unwrap_or(room))))
                    .then(|| self.grants.insert(id, grant))
            }
            Record::AccountOwner(id, owner) => self.get(id).is_some().then(|| self.owners.charge(id, owner)),
            Record::FormerKey(key, entry) => {
                self.key(&key).is_none().then(|| self.former_keys.insert_evicting(key, entry, limits::REVOKED_KEYS_MAX))
            }
            Record::Issuer(code, issuer) => {
                (self.has_invitation(&code) && self.issuers.insert(code, issuer).is_none()).then_some(())
            }
            Record::FullName(account, name) => {
                let is_valid =
                    env.level >= FeatureLevel::THREADS && (1..=limits::FULL_NAME_BYTES_MAX).contains(&name.len());
                (is_valid && self.full_names.insert(self.get(account)?.id, name).is_none()).then_some(())
            }
            _ if !env.has_ownership() => None,
            Record::TeamToken(id, token) => {
                let is_valid = self.bot(&id).is_some()
                    && self.is_integration(self.key(&id)?.account)
                    && self.team_tokens.len() < limits::TEAM_TOKENS_MAX
                    && token.recipient.iter().all(|(_, name)| name.len() <= limits::NAME_BYTES_MAX);
                (is_valid && self.team_tokens.insert(id, token).is_none()).then_some(())
            }
            Record::Lineage(id, lineage) => {
                (self.bot(&id).is_some() && self.lineages.insert(id, lineage).is_none()).then_some(())
            }
            Record::FormerOwner(account, owner) => {
                (self.is_integration(account) && self.former_owners.insert(account, owner).is_none()).then_some(())
            }
            Record::DisabledToken(id, entry) => {
                let fits = entry
                    .value
                    .owner
                    .iter()
                    .chain([&entry.value.name])
                    .all(|name| name.len() <= limits::KEY_LABEL_BYTES_MAX);
                fits.then(|| self.disabled.insert_evicting(id, entry, limits::DISABLED_TOKENS_MAX))
            }
            Record::ResetLink(account, link) => {
                (self.is_active_user(account) && self.reset_links.insert(account, link).is_none()).then_some(())
            }
            Record::Pairing(account, link) => {
                (self.is_active_user(account) && self.pairings.insert(account, link).is_none()).then_some(())
            }
            Record::Identity(account, link) => {
                self.get(account).filter(|it| {
                    it.password.is_none() && !it.is_integration() && self.identities.of(account).is_none()
                })?;
                self.identities.insert(account, link).ok()
            }
            _ if !env.guards_sign_on() => None,
            Record::LinkDetails(account, details) => {
                let own = self.link_details_mut(account).filter(|own| **own == LinkDetails::default())?;
                (details.full_name.len() <= limits::FULL_NAME_BYTES_MAX).then(|| *own = *details)
            }
            Record::EmergencyAccount(account) => {
                (!self.is_integration(account) && self.set_emergency(account, true) == Ok(true)).then_some(())
            }
            Record::Sponsors(account, sponsors) => {
                let is_valid = |sponsor: &Sponsor| match sponsor {
                    Sponsor::Account(id) => self.get(*id).is_some(),
                    Sponsor::Deleted { name, .. } => name.len() <= limits::NAME_BYTES_MAX,
                };
                self.get(account)
                    .filter(|_| sponsors.iter().all(is_valid) && !self.sponsors.all().contains_key(&account))?;
                sponsors.iter().for_each(|sponsor| self.sponsors.add(account, sponsor.clone()));
                (self.sponsors.all().get(&account) == Some(&sponsors)).then_some(())
            }
            Record::DeletedLink(link) => {
                let (count, fits) = (self.sponsors.deleted_links().len(), link.name.len() <= limits::NAME_BYTES_MAX);
                self.sponsors.add_deleted_link(link);
                (fits && self.sponsors.deleted_links().len() > count).then_some(())
            }
            _ => None,
        }
    }

    fn restore_account(&mut self, env: &Env, account: Account) -> Result<(), SnapshotError> {
        check_name(&account.name, limits::NAME_BYTES_MAX)?;
        if self.all().last().is_some_and(|last| last.id >= account.id) || self.named(&account.name.folded).is_some() {
            return Err(SnapshotError::Order("accounts"));
        }
        let password = account.password.as_ref().map_or(0, |hash| hash.0.len());
        if account.id.0 > env.new_id() || password > limits::PASSWORD_HASH_BYTES_MAX {
            return Err(SnapshotError::Contradiction(
                "account id exceeds the applied index, or password hash is too long",
            ));
        }
        let name = Name::new(&account.name.shown, &account.name.folded);
        self.add(Account { name, ..account }).map_err(|_| SnapshotError::Bounds("accounts"))
    }

    fn restore_account_key(&mut self, id: KeyId, key: AccountKey) -> Result<(), SnapshotError> {
        let fits = key.label.len() <= limits::KEY_LABEL_BYTES_MAX
            && key.reach.rooms.len() <= limits::ROOMS_PER_KEY_MAX
            && key.reach.rooms.iter().all(|room| room.len() <= limits::ROOM_NAME_BYTES_MAX);
        (fits && self.restore_key(id, key)).then_some(()).ok_or(SnapshotError::Order("account key"))
    }

    fn restore_change_results(
        &mut self,
        env: &Env,
        changes: Vec<(u64, u64, Option<ErrorCode>)>,
    ) -> Result<(), SnapshotError> {
        check_chunk_len(changes.len(), limits::SNAPSHOT_CHANGES_MAX, "account changes per row")?;
        for (age_ms, ticket, error) in changes {
            let last_ms = self.recent_results().last().map_or(0, |(last_ms, ..)| last_ms);
            if age_ms < last_ms || age_ms > env.clock.age_ms {
                return Err(SnapshotError::Order("account changes"));
            }
            self.record_result(ticket, error.map_or(Ok(()), Err), age_ms);
        }
        Ok(())
    }
}
