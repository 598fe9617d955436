//! Generates the activity stored in the recorded data directory of release 30973f4. Many of these operations behave
//! differently at feature level 6 and later, so this code only runs against that release.

use syncnet::model::{
    AccountChange, AccountRequest, AccountRole, AdminRequest, Amendment, ErrorCode, IdempotencyKey, KeySecret, KeySpec,
    Notice, Operation, Outcome, Request, Response, RoomChange, RoomRole, Scope, SecretString, TokenScope,
};
use syncnet::protocol::wire::auth::operator_key;
use syncnet::types::{RoomId, Seq};

use super::client::{Client, key, offer, password, room_token};
use crate::support::wait_until;

const YEAR_2100_MS: u64 = 4_102_444_800_000;

/// One pass over all features. To keep rounds apart, `number` is appended to user and room names, and forms the high
/// four bits of each key byte.
struct Round<'a> {
    address: &'a str,
    number: u8,
    operator: Client,
    ann: Client,
    bob: Client,
}

pub fn write(address: &str, number: u8) {
    let operator = Client::identified(address, KeySecret(operator_key("test", None)));
    let ann = Client::register(address, &format!("ann{number}"), number << 4 | 0xA);
    let bob = Client::register(address, &format!("bob{number}"), number << 4 | 0xB);
    let mut round = Round { address, number, operator, ann, bob };
    round.accounts();
    round.tokens();
    round.messages();
    round.room_names();
    round.direct_messages();
    round.reminders();
}

fn amend(room: RoomId, seq: Seq, amendment: Amendment<'static>) -> Operation<'static> {
    Operation::Amend { room, seq, amendment }
}

fn version(room: RoomId, key: &'static str, text: &'static str) -> Operation<'static> {
    Operation::Notify {
        room,
        notice: Notice { text: text.into(), key: key.into(), ..Notice::default() }.into(),
        dedup: None,
    }
}

impl Round<'_> {
    fn name(&self, stem: &str) -> String {
        format!("{stem}{}", self.number)
    }

    fn key(&self, digit: u8) -> u8 {
        self.number << 4 | digit
    }

    #[track_caller]
    fn administer(&mut self, request: AdminRequest) {
        assert_eq!(self.operator.account(AccountRequest::Administer(request)), Ok(()));
    }

    fn accounts(&mut self) {
        // Adding an existing account promotes it and ignores the password.
        self.administer(AdminRequest::Add {
            name: self.name("ann"),
            password: password("x"),
            rank: AccountRole::Administrator,
        });
        // Create names that are confusable because they contain Cyrillic letters, and an account named after a webhook.
        Client::register(self.address, &self.name("\u{430}nn"), self.key(0xC));
        Client::open(self.address, &self.name("b\u{43E}b"), self.key(0xF));
        let hook = if self.number == 1 { "grafana" } else { "gitlab" };
        self.administer(AdminRequest::Add {
            name: hook.into(),
            password: SecretString::default(),
            rank: AccountRole::Member,
        });
        self.administer(AdminRequest::Change { name: hook.into(), change: AccountChange::Suspended(true) });
        self.administer(AdminRequest::Invite {
            code: SecretString(self.name("CODE")),
            uses: 3,
            expires_ms: YEAR_2100_MS,
        });
        let network = self.name("192.0.2.").parse().expect("an address");
        self.administer(AdminRequest::Ban { network, expires_ms: 0 });
        // A login leaves no audit entry.
        let name = self.name("bob");
        let login = AccountRequest::Login { password: password(&name), name, key: offer(self.key(0)) };
        assert_eq!(Client::connect(self.address).account(login), Ok(()));
    }

    fn tokens(&mut self) {
        let read = TokenScope { scope: Scope::Read, rooms: Vec::new() };
        let issuer = KeySpec { expires_ms: YEAR_2100_MS, ..offer(self.key(3)) };
        let which = issuer.label.clone();
        for request in [
            room_token(self.key(1), &self.name("team")),
            AccountRequest::AddKey(KeySpec { reach: read, ..offer(self.key(2)) }),
            AccountRequest::AddKey(issuer),
            // Add an existing key again.
            AccountRequest::AddKey(KeySpec { label: "again".into(), ..offer(self.key(0xA)) }),
        ] {
            assert_eq!(self.ann.account(request), Ok(()));
        }
        // A token outlives the token that issued it.
        let derived = AccountRequest::AddKey(offer(self.key(4)));
        assert_eq!(Client::identified(self.address, key(self.key(3))).account(derived), Ok(()));
        assert_eq!(self.ann.account(AccountRequest::RemoveKey { name: String::new(), which }), Ok(()));
        Client::open(self.address, &self.name("ann"), self.key(4)).post(RoomId::LOBBY, "with a derived token");
    }

    fn messages(&mut self) {
        let room = self.ann.gather(Some(&self.name("team")), &[&self.name("bob")]);
        self.ann.perform(Operation::Join { room: self.name("team").as_str().into() });
        let Round { ann, bob, .. } = self;
        ann.perform(Operation::Topic { room, text: "Störungen ⚠".into() });
        let seq = bob.post(room, "db1 is ful");
        bob.perform(amend(room, seq, Amendment::Text("db1 is full".into())));
        ann.perform(amend(room, seq, Amendment::Reaction("👍".into(), true)));
        ann.perform(amend(room, seq, Amendment::Text("db2 is full".into())));
        bob.send(&[Request::Seen { room, seq }]);
        let seq = bob.post(room, "wrong room");
        bob.perform(amend(room, seq, Amendment::Deleted));
        // Deleting the latest version of a keyed message leaves the first version, which can still be amended.
        bob.perform(version(room, "deploy", "step 1"));
        bob.perform(version(room, "deploy", "step 2"));
        bob.perform(amend(room, Seq(4), Amendment::Deleted));
        ann.perform(amend(room, Seq(3), Amendment::Taken));
        for _ in 0..2 {
            ann.perform(Operation::Post {
                room,
                text: "only once".into(),
                dedup: Some(IdempotencyKey([self.number; 16])),
            });
        }
    }

    fn room_names(&mut self) {
        let (pay, incident) = (self.name("pay"), self.name("incident"));
        // After a private room is renamed, a token restricted to the old name creates a new public room with that name.
        let room = self.ann.gather(Some(&pay), &[]);
        assert_eq!(self.ann.account(room_token(self.key(5), &pay)), Ok(()));
        self.ann.perform(Operation::Change { room, change: RoomChange::Name(self.name("salaries").as_str().into()) });
        let mut token = Client::open(self.address, &self.name("ann"), self.key(5));
        let public = token.find_or_create(&pay);
        assert_ne!(public, room);
        token.post(public, "became public");
        self.ann.perform(Operation::Change { room, change: RoomChange::Archived(true) });
        // When a user is invited to two rooms with the same name, the name resolves to the first room.
        let first = self.bob.gather(Some(&incident), &[&self.name("ann")]);
        let mut other = Client::open(self.address, &self.name("\u{430}nn"), self.key(0xC));
        other.gather(Some(&incident), &[&self.name("ann")]);
        assert_eq!(self.ann.find_or_create(&incident), first);
        self.ann.post(first, "by name");
        // The name of a deleted private room can be reused for a public room.
        let room = self.bob.gather(Some(&self.name("gone")), &[]);
        self.bob.perform(Operation::Change { room, change: RoomChange::Deleted });
        self.bob.find_or_create(&self.name("gone"));
    }

    fn direct_messages(&mut self) {
        let room = self.ann.gather(None, &[&self.name("bob")]);
        self.ann.post(room, "lunch?");
        let leave = Operation::Place { room, person: self.name("bob").as_str().into(), standing: None };
        assert_eq!(self.bob.attempt(leave), Outcome::Refused(ErrorCode::NotPermitted));
        // When an account is deleted, the other member of its direct message room becomes the owner. A guest who takes
        // the account's name can replace the account's keyed message.
        let mut old = Client::register(self.address, &self.name("old"), self.key(0xD));
        old.gather(None, &[&self.name("bob")]);
        old.perform(version(RoomId::LOBBY, "vote", "no"));
        self.administer(AdminRequest::Change { name: self.name("old"), change: AccountChange::Deleted });
        Client::open(self.address, &self.name("old"), self.key(0xE)).perform(version(RoomId::LOBBY, "vote", "yes"));
    }

    fn reminders(&mut self) {
        let (name, member) = (self.name("oncall"), self.name("bob"));
        let Round { ann, bob, .. } = self;
        let room = ann.gather(Some(&name), &[&member]);
        let pending = ann.post(room, "renew the certificate");
        let daily = Amendment::Reminder { text: "renew the certificate".into(), every_ms: 86_400_000 };
        ann.perform(amend(room, pending, daily));
        // A reminder fires with the message's original text, even after the message is edited and its author is removed
        // from the room.
        let seq = bob.post(room, "first text");
        bob.perform(amend(room, seq, Amendment::Reminder { text: "first text".into(), every_ms: 60_000 }));
        bob.perform(amend(room, seq, Amendment::Text("second text".into())));
        for standing in [Some(RoomRole::Muted), None] {
            ann.perform(Operation::Place { room, person: member.as_str().into(), standing });
        }
        wait_until("the reminder fires", || {
            let found = ann.request(Request::Lookup { id: 1, name: name.clone(), fresh: false });
            matches!(found, Response::Room { room: Some(info), .. } if info.seq > seq)
        });
        ann.perform(amend(room, seq, Amendment::Settled));
    }
}
