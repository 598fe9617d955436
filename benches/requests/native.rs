//! Benchmarks native protocol requests. HTTP and WebSocket requests are converted to these after parsing.

use syncnet::limits;
use syncnet::talk::{
    AccountAsk, AccountChange, Act, AdminAsk, Amendment, Ask, Begin, Hidden, KeyOffer, KeySecret, Name, Notice, Rank,
    RoomChange, Search, Standing, Until,
};
use syncnet::types::{ConnId, Lamport, Origin, Position, RoomId, Seq};
use syncnet::wire::auth::operator_key;

use crate::server::Server;
use crate::{RUNS, Samples, Scale};

struct Bench<'a> {
    server: Server,
    scale: &'a Scale,
    samples: &'a mut Samples,
    /// The connection of each account. The first owns `room` and many other private rooms.
    members: Vec<ConnId>,
    room: RoomId,
}

pub fn measure(scale: &Scale, samples: &mut Samples) {
    let mut bench = Bench { server: Server::start(), scale, samples, members: Vec::new(), room: RoomId(0) };
    bench.populate();
    for run in 0..RUNS {
        // Let the rate limits recover.
        bench.server.wait(10_000);
        bench.messages();
        bench.queries();
        bench.rooms();
        bench.bursts(run);
        bench.accounts(scale.members + run);
        bench.administration(scale.members + run);
    }
}

fn user(n: usize) -> String {
    format!("user{n:04}")
}

fn name(text: String) -> Name {
    text.as_str().into()
}

fn secret<const N: usize>(n: usize, purpose: u8) -> [u8; N] {
    std::array::from_fn(|at| n.to_le_bytes().get(at).copied().unwrap_or(purpose))
}

fn offer(n: usize, purpose: u8) -> KeyOffer {
    KeyOffer { secret: KeySecret(secret(n, purpose)), label: purpose.to_string(), ..KeyOffer::default() }
}

fn password() -> Hidden {
    Hidden("a password".into())
}

fn account(request: AccountAsk) -> Ask {
    Ask::Account { id: 1, once: 0, ask: request.into() }
}

fn register(n: usize) -> Ask {
    account(AccountAsk::Register {
        name: user(n),
        password: password(),
        key: offer(n, 1),
        invitation: Hidden::default(),
    })
}

fn open(n: usize) -> Ask {
    Ask::Open { name: user(n), key: secret(n, 1), secret: secret(n, 1), lamport: Lamport(0), is_guess: false }
}

fn private(room: String, invited: &[usize]) -> Act<'static> {
    Act::Gather { name: Some(name(room)), people: invited.iter().map(|&n| name(user(n))).collect() }
}

fn place(room: RoomId, n: usize, standing: Option<Standing>) -> Act<'static> {
    Act::Place { room, person: name(user(n)), standing }
}

impl Bench<'_> {
    fn populate(&mut self) {
        let Bench { server, scale, members, .. } = self;
        for n in 0..scale.members {
            let conn = server.connect();
            server.send(conn, &[register(n)]);
            server.disconnect(conn);
            server.wait(100);
        }
        for n in 0..scale.members {
            members.push(server.connect());
            server.send(members[n], &[open(n)]);
        }
        for n in 0..scale.hidden_rooms / 20 {
            server.perform(members[10 + n], (0..20).map(|room| private(format!("hidden-{n}-{room}"), &[])));
        }
        let create = |n| server.perform(members[0], [private(format!("own-{n}"), &[])]);
        self.samples.add("create all own private rooms, in total", (0..scale.own_rooms).map(create).sum());
        server.perform(members[0], [private("all".into(), &[])]);
        let room = server.room;
        for invited in Vec::from_iter(1..scale.members).chunks(256) {
            server.perform(members[0], invited.iter().map(|&n| place(room, n, Some(Standing::Member))));
        }
        for &conn in &*members {
            server.perform(conn, [Act::Join { room: "all".into() }]);
        }
        for &conn in &*members {
            server.send(conn, &[Ask::Subscribe { id: 1, room, from: Begin::Last(0), until: Until::Forever }]);
        }
        self.room = room;
    }

    fn request(&mut self, label: &str, conn: ConnId, request: Ask) {
        self.samples.add(label, self.server.send(conn, &[request]));
    }

    fn operation(&mut self, label: &str, act: Act<'static>) {
        self.samples.add(label, self.server.perform(self.members[0], [act]));
    }

    fn messages(&mut self) {
        let (room, bytes) = (self.room, self.scale.text_bytes);
        let text = |limit: usize| "a word. ".repeat(bytes.min(limit) / 8).into();
        let mentions: String = (0..bytes / 10).map(|n| format!("@{} ", user(n % self.scale.members))).collect();
        self.operation("post, only mentions", Act::Post { room, text: mentions.into(), dedup: None });
        let notice = Notice { text: text(bytes), key: "key".into(), ..Notice::default() }.into();
        self.operation("post a replacement", Act::Notify { room, notice, dedup: None });
        self.operation("post", Act::Post { room, text: text(bytes), dedup: None });
        for (label, amendment) in [
            ("edit", Amendment::Text(text(bytes))),
            ("react", Amendment::Reaction("👍".into(), true)),
            ("remind", Amendment::Reminder { text: text(limits::REMINDER_BYTES_MAX), every_ms: 3_600_000 }),
            ("take", Amendment::Taken),
            ("settle", Amendment::Settled),
            ("delete a message", Amendment::Deleted),
        ] {
            self.operation(label, Act::Amend { room, seq: self.server.message.1, amendment });
        }
        self.operation("topic", Act::Topic { room, text: text(limits::TOPIC_BYTES_MAX) });
    }

    fn queries(&mut self) {
        let (id, room, conn) = (1, self.room, self.members[0]);
        let words = vec!["word".to_string(); (self.scale.burst / 10).min(limits::SEARCH_WORDS_MAX)];
        for (label, request) in [
            ("ping", Ask::Ping { id }),
            ("status", Ask::Status { id }),
            ("cluster history", Ask::Past { id, since_ms: 0 }),
            ("look up a room", Ask::Lookup { id, name: "all".into(), fresh: true }),
            ("list rooms, one page", Ask::Rooms { id, after: RoomId(0) }),
            ("list own rooms", Ask::OwnRooms { id }),
            ("who", Ask::Who { id, room }),
            ("read marker", Ask::Seen { room, seq: self.server.message.1 }),
            ("search", Ask::Search { id, search: Search { words, ..Search::default() }, before: None }),
            ("unsubscribe", Ask::Unsubscribe { room }),
            ("subscribe", Ask::Subscribe { id, room, from: Begin::Position(Position(1)), until: Until::Forever }),
        ] {
            self.request(label, conn, request);
        }
        self.samples.add("read one block of history", self.server.deliver(conn));
    }

    fn rooms(&mut self) {
        let room = self.room;
        self.operation("leave", Act::Leave { room });
        self.operation("join", Act::Join { room: "all".into() });
        self.operation("remove a member", place(room, 1, None));
        self.operation("invite a member", place(room, 1, Some(Standing::Member)));
        for (title, is_archived) in [("everyone", true), ("all", false)] {
            self.operation("rename a room", Act::Change { room, change: RoomChange::Name(title.into()) });
            self.operation("archive a room", Act::Change { room, change: RoomChange::Archived(is_archived) });
        }
        self.operation("open a direct message", Act::Gather { name: None, people: vec![name(user(2))] });
        for (label, act) in [
            ("create a public room", Act::Create { room: "public".into(), or_find: false }),
            ("create a private room for 8", private("team".into(), &[1, 2, 3, 4, 5, 6, 7])),
        ] {
            self.operation(label, act);
            self.operation("delete a room", Act::Change { room: self.server.room, change: RoomChange::Deleted });
        }
    }

    fn burst(&mut self, label: &str, member: usize, act: impl Fn(u64) -> Act<'static>) {
        let time = self.server.perform(self.members[member], (0..self.scale.burst as u64).map(act));
        self.samples.add(&format!("burst: {label}, in total"), time);
        self.samples.add(&format!("burst: {label}, longest step"), self.server.longest);
    }

    fn bursts(&mut self, run: usize) {
        let room = self.room;
        self.burst("post", 0, |_| Act::Post { room, text: "a word".into(), dedup: None });
        let last = self.server.message.1.0;
        self.burst("delete a message", 0, |n| Act::Amend { room, seq: Seq(last - n), amendment: Amendment::Deleted });
        self.burst("open a direct message", 0, |_| Act::Gather { name: None, people: vec![name(user(2))] });
        // These are slow, so one sample is enough.
        if run == 0 {
            self.burst("remove and invite", 0, |n| place(room, 1, (n % 2 == 1).then_some(Standing::Member)));
            let rename = |n| RoomChange::Name(if n % 2 == 0 { "everyone" } else { "all" }.into());
            let time = self.server.perform(self.members[0], (0..20).map(|n| Act::Change { room, change: rename(n) }));
            self.samples.add("20 room renames at once, in total", time);
            self.samples.add("20 room renames at once, longest step", self.server.longest);
            self.burst("create a private room for 2", 3, |n| private(format!("pair-{n}"), &[4]));
            let last = self.server.room.0;
            self.burst("delete a room", 3, |n| Act::Change { room: RoomId(last - n), change: RoomChange::Deleted });
        }
    }

    fn accounts(&mut self, n: usize) {
        let conn = self.server.connect();
        self.request("register", conn, register(n));
        self.request("identify", conn, Ask::Identify { key: offer(n, 1).secret });
        self.request("open a session", conn, open(n));
        self.request(
            "resume a session",
            conn,
            Ask::Attach { session: self.server.head(conn).session, secret: secret(n, 1) },
        );
        self.samples.add("change name", self.server.perform(conn, [Act::Rename { name: "nickname".into() }]));
        self.samples.add("close a session", self.server.perform(conn, [Act::Close]));
        self.samples.add("disconnect", self.server.disconnect(conn));
        let conn = self.server.connect();
        for (label, request) in [
            ("log in", AccountAsk::Login { name: user(n), password: password(), key: offer(n, 2) }),
            ("whoami", AccountAsk::Whoami),
            ("change password", AccountAsk::Password { old: password(), new: password() }),
            ("add a token", AccountAsk::AddKey(offer(n, 3))),
            ("list keys", AccountAsk::Keys { name: String::new() }),
            ("revoke a token", AccountAsk::RemoveKey { name: String::new(), which: "3".into() }),
            ("log out", AccountAsk::Logout),
        ] {
            self.request(label, conn, account(request));
        }
    }

    fn administration(&mut self, n: usize) {
        let conn = self.server.connect_from(Origin(0));
        self.server.send(conn, &[Ask::Identify { key: KeySecret(operator_key("bench", None)) }]);
        let (network, code) = ("192.0.2.0/24".parse().expect("a network"), Hidden(user(n)));
        let which = syncnet::wire::auth::invitation_id(&code.0).short();
        let change = |change| AdminAsk::Change { name: user(n), change };
        for (label, request) in [
            ("list accounts, one page", AdminAsk::Accounts { after: String::new() }),
            ("promote an account", change(AccountChange::Rank(Rank::Administrator))),
            ("suspend an account", change(AccountChange::Suspended(true))),
            ("delete an account", change(AccountChange::Deleted)),
            ("add an account", AdminAsk::Add { name: user(n), password: password(), rank: Rank::Member }),
            ("add an invitation", AdminAsk::Invite { code, uses: 1, expires_ms: u64::MAX }),
            ("list invitations", AdminAsk::Invitations),
            ("revoke an invitation", AdminAsk::Uninvite { which }),
            ("ban", AdminAsk::Ban { network, expires_ms: 0 }),
            ("list bans", AdminAsk::Bans),
            ("unban", AdminAsk::Unban { network }),
        ] {
            self.request(label, conn, account(AccountAsk::Administer(request)));
        }
    }
}
