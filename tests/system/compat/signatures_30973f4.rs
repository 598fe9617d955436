//! Uses each public function, method, constant, field and variant of release `30973f4` with its released type.
//!
//! This is a recording, generated from the rustdoc JSON of that commit. It must keep compiling unchanged.

use syncnet as s;

fn f0(a: s::agent::calls::Options, b: u64) -> s::agent::Core { s::agent::Core::new(a, b) }
fn f1(a: &s::agent::Core) -> bool { s::agent::Core::room_in_outbox(a) }
fn f2(a: &s::agent::Core) -> usize { s::agent::Core::unacknowledged(a) }
fn f3(a: &s::agent::Core) -> s::types::Lamport { s::agent::Core::lamport(a) }
fn f4(a: &mut s::agent::Core, b: s::tick::Tick, c: s::agent::calls::Input) { s::agent::Core::step(a, b, c) }
fn f5(a: &mut s::agent::Core) -> Option<s::agent::calls::Output> { s::agent::Core::poll(a) }
fn f6(a: &s::agent::Core) -> Option<s::tick::Tick> { s::agent::Core::deadline(a) }
fn f7(x: &s::agent::calls::Call) { if let s::agent::calls::Call::Open = *x { } }
fn f8(x: &s::agent::calls::Call) { if let s::agent::calls::Call::OpenAs { 0: _0, .. } = x { let _: &String = _0; } }
fn f9(x: &s::agent::calls::Call) { if let s::agent::calls::Call::Submit { ticket: _0, act: _1, deadline: _2, .. } = x { let _: &s::agent::calls::Ticket = _0; let _: &s::talk::Act<'static> = _1; let _: &Option<s::tick::Tick> = _2; } }
fn f10(x: &s::agent::calls::Call) { if let s::agent::calls::Call::Ask { ticket: _0, question: _1, .. } = x { let _: &s::agent::calls::Ticket = _0; let _: &s::agent::calls::Question = _1; } }
fn f11(x: &s::agent::calls::Call) { if let s::agent::calls::Call::Subscribe { room: _0, from: _1, until: _2, stale: _3, .. } = x { let _: &s::types::RoomId = _0; let _: &s::talk::Begin = _1; let _: &s::talk::Until = _2; let _: &bool = _3; } }
fn f12(x: &s::agent::calls::Call) { if let s::agent::calls::Call::Unsubscribe { 0: _0, .. } = x { let _: &s::types::RoomId = _0; } }
fn f13(x: &s::agent::calls::Call) { if let s::agent::calls::Call::Seen { 0: _0, 1: _1, .. } = x { let _: &s::types::RoomId = _0; let _: &s::types::Seq = _1; } }
fn f14(x: &s::agent::calls::Call) { if let s::agent::calls::Call::Close = *x { } }
fn f15(x: &s::agent::calls::Event) { if let s::agent::calls::Event::Connected { server: _0, address: _1, cluster: _2, servers: _3, leader: _4, quorum: _5, message_bytes_max: _6, .. } = x { let _: &s::types::ServerId = _0; let _: &String = _1; let _: &String = _2; let _: &Vec<s::talk::ServerAddress> = _3; let _: &Option<s::types::ServerId> = _4; let _: &bool = _5; let _: &u32 = _6; } }
fn f16(x: &s::agent::calls::Event) { if let s::agent::calls::Event::Elsewhere { leader: _0, .. } = x { let _: &s::talk::ServerAddress = _0; } }
fn f17(x: &s::agent::calls::Event) { if let s::agent::calls::Event::Disconnected { address: _0, reason: _1, .. } = x { let _: &String = _0; let _: &String = _1; } }
fn f18(x: &s::agent::calls::Event) { if let s::agent::calls::Event::Unreachable { address: _0, reason: _1, .. } = x { let _: &String = _0; let _: &String = _1; } }
fn f19(x: &s::agent::calls::Event) { if let s::agent::calls::Event::NoQuorum = *x { } }
fn f20(x: &s::agent::calls::Event) { if let s::agent::calls::Event::QuorumBack = *x { } }
fn f21(x: &s::agent::calls::Event) { if let s::agent::calls::Event::Leader { 0: _0, .. } = x { let _: &Option<s::types::ServerId> = _0; } }
fn f22(x: &s::agent::calls::Event) { if let s::agent::calls::Event::Opened { session: _0, name: _1, new: _2, .. } = x { let _: &s::types::SessionId = _0; let _: &String = _1; let _: &bool = _2; } }
fn f23(x: &s::agent::calls::Event) { if let s::agent::calls::Event::OpenRefused { code: _0, text: _1, .. } = x { let _: &s::talk::Code = _0; let _: &String = _1; } }
fn f24(x: &s::agent::calls::Event) { if let s::agent::calls::Event::Expired = *x { } }
fn f25(x: &s::agent::calls::Event) { if let s::agent::calls::Event::Invited { 0: _0, .. } = x { let _: &s::talk::RoomInfo = _0; } }
fn f26(x: &s::agent::calls::Event) { if let s::agent::calls::Event::Account { ticket: _0, told: _1, .. } = x { let _: &s::agent::calls::Ticket = _0; let _: &s::talk::AccountTold = _1; } }
fn f27(x: &s::agent::calls::Event) { if let s::agent::calls::Event::Done { ticket: _0, session: _1, seq: _2, outcome: _3, .. } = x { let _: &s::agent::calls::Ticket = _0; let _: &s::types::SessionId = _1; let _: &s::types::ClientSeq = _2; let _: &s::talk::Outcome = _3; } }
fn f28(x: &s::agent::calls::Event) { if let s::agent::calls::Event::Unknown { ticket: _0, .. } = x { let _: &s::agent::calls::Ticket = _0; } }
fn f29(x: &s::agent::calls::Event) { if let s::agent::calls::Event::TimedOut { ticket: _0, fate: _1, .. } = x { let _: &s::agent::calls::Ticket = _0; let _: &s::agent::calls::Fate = _1; } }
fn f30(x: &s::agent::calls::Event) { if let s::agent::calls::Event::Item { 0: _0, .. } = x { let _: &s::talk::Item<'static> = _0; } }
fn f31(x: &s::agent::calls::Event) { if let s::agent::calls::Event::Gap { room: _0, positions: _1, seqs: _2, .. } = x { let _: &s::types::RoomId = _0; let _: &(s::types::Position, s::types::Position) = _1; let _: &(s::types::Seq, s::types::Seq) = _2; } }
fn f32(x: &s::agent::calls::Event) { if let s::agent::calls::Event::End { room: _0, fresh: _1, .. } = x { let _: &s::types::RoomId = _0; let _: &bool = _1; } }
fn f33(x: &s::agent::calls::Event) { if let s::agent::calls::Event::SubscribeRefused { room: _0, code: _1, text: _2, .. } = x { let _: &s::types::RoomId = _0; let _: &s::talk::Code = _1; let _: &String = _2; } }
fn f34(x: &s::agent::calls::Event) { if let s::agent::calls::Event::Room { ticket: _0, room: _1, fresh: _2, .. } = x { let _: &s::agent::calls::Ticket = _0; let _: &Option<s::talk::RoomInfo> = _1; let _: &bool = _2; } }
fn f35(x: &s::agent::calls::Event) { if let s::agent::calls::Event::Rooms { ticket: _0, rooms: _1, more: _2, .. } = x { let _: &s::agent::calls::Ticket = _0; let _: &Vec<s::talk::RoomInfo> = _1; let _: &bool = _2; } }
fn f36(x: &s::agent::calls::Event) { if let s::agent::calls::Event::Who { ticket: _0, users: _1, away: _2, .. } = x { let _: &s::agent::calls::Ticket = _0; let _: &Vec<String> = _1; let _: &Vec<String> = _2; } }
fn f37(x: &s::agent::calls::Event) { if let s::agent::calls::Event::Found { ticket: _0, hits: _1, .. } = x { let _: &s::agent::calls::Ticket = _0; let _: &s::talk::Hits = _1; } }
fn f38(x: &s::agent::calls::Event) { if let s::agent::calls::Event::Status { ticket: _0, row: _1, servers: _2, cluster: _3, .. } = x { let _: &s::agent::calls::Ticket = _0; let _: &s::talk::StatusRow = _1; let _: &Vec<s::talk::ServerAddress> = _2; let _: &String = _3; } }
fn f39(x: &s::agent::calls::Event) { if let s::agent::calls::Event::Pong { ticket: _0, span: _1, .. } = x { let _: &s::agent::calls::Ticket = _0; let _: &s::tick::Span = _1; } }
fn f40(x: &s::agent::calls::Event) { if let s::agent::calls::Event::AskRefused { ticket: _0, code: _1, text: _2, .. } = x { let _: &s::agent::calls::Ticket = _0; let _: &s::talk::Code = _1; let _: &String = _2; } }
fn f41(x: &s::agent::calls::Event) { if let s::agent::calls::Event::Remark { 0: _0, .. } = x { let _: &String = _0; } }
fn f42(x: &s::agent::calls::Event) { if let s::agent::calls::Event::Closed = *x { } }
fn f43(x: &s::agent::calls::Fate) { if let s::agent::calls::Fate::Unreached = *x { } }
fn f44(x: &s::agent::calls::Fate) { if let s::agent::calls::Fate::NoQuorum = *x { } }
fn f45(x: &s::agent::calls::Fate) { if let s::agent::calls::Fate::Unknown = *x { } }
fn f46(x: &s::agent::calls::Input) { if let s::agent::calls::Input::Connected = *x { } }
fn f47(x: &s::agent::calls::Input) { if let s::agent::calls::Input::ConnectFailed { 0: _0, .. } = x { let _: &String = _0; } }
fn f48(x: &s::agent::calls::Input) { if let s::agent::calls::Input::Lost { 0: _0, .. } = x { let _: &String = _0; } }
fn f49(x: &s::agent::calls::Input) { if let s::agent::calls::Input::Heard = *x { } }
fn f50(x: &s::agent::calls::Input) { if let s::agent::calls::Input::Answer { 0: _0, .. } = x { let _: &s::talk::Answer = _0; } }
fn f51(x: &s::agent::calls::Input) { if let s::agent::calls::Input::Held { 0: _0, .. } = x { let _: &bool = _0; } }
fn f52(x: &s::agent::calls::Input) { if let s::agent::calls::Input::Timer = *x { } }
fn f53(x: &s::agent::calls::Input) { if let s::agent::calls::Input::Call { 0: _0, .. } = x { let _: &s::agent::calls::Call = _0; } }
fn f54(x: &s::agent::calls::Options) { let s::agent::calls::Options { servers: _0, in_order: _1, only: _2, name: _3, is_guess: _4, key: _5, shows_key: _6, secret: _7, agent: _8, .. } = x; let _: &Vec<String> = _0; let _: &bool = _1; let _: &bool = _2; let _: &String = _3; let _: &bool = _4; let _: &[u8; 32] = _5; let _: &bool = _6; let _: &[u8; 16] = _7; let _: &String = _8; }
fn f55(x: &s::agent::calls::Output) { if let s::agent::calls::Output::Connect { address: _0, .. } = x { let _: &String = _0; } }
fn f56(x: &s::agent::calls::Output) { if let s::agent::calls::Output::Send { 0: _0, .. } = x { let _: &s::talk::Ask = _0; } }
fn f57(x: &s::agent::calls::Output) { if let s::agent::calls::Output::Disconnect = *x { } }
fn f58(x: &s::agent::calls::Output) { if let s::agent::calls::Output::Event { 0: _0, .. } = x { let _: &s::agent::calls::Event = _0; } }
fn f59(x: &s::agent::calls::Question) { if let s::agent::calls::Question::Lookup { name: _0, fresh: _1, .. } = x { let _: &String = _0; let _: &bool = _1; } }
fn f60(x: &s::agent::calls::Question) { if let s::agent::calls::Question::Rooms = *x { } }
fn f61(x: &s::agent::calls::Question) { if let s::agent::calls::Question::OwnRooms = *x { } }
fn f62(x: &s::agent::calls::Question) { if let s::agent::calls::Question::Who { room: _0, .. } = x { let _: &s::types::RoomId = _0; } }
fn f63(x: &s::agent::calls::Question) { if let s::agent::calls::Question::Search { search: _0, before: _1, .. } = x { let _: &s::talk::Search = _0; let _: &Option<s::types::Lamport> = _1; } }
fn f64(x: &s::agent::calls::Question) { if let s::agent::calls::Question::Status = *x { } }
fn f65(x: &s::agent::calls::Question) { if let s::agent::calls::Question::Ping = *x { } }
fn f66(x: &s::agent::calls::Question) { if let s::agent::calls::Question::Account { 0: _0, .. } = x { let _: &s::talk::AccountAsk = _0; } }
fn f67(x: &s::agent::calls::Ticket) { let s::agent::calls::Ticket { 0: _0, .. } = x; let _: &u64 = _0; }
fn f68(a: &str) -> s::talk::Name { s::agent::calls::room_name(a) }
fn f69(a: &str) -> s::talk::Name { s::agent::calls::user_name(a) }
fn f70(x: &s::agent::outbox::Finished) { let s::agent::outbox::Finished { ticket: _0, seq: _1, act: _2, outcome: _3, .. } = x; let _: &s::agent::calls::Ticket = _0; let _: &s::types::ClientSeq = _1; let _: &s::talk::Act<'static> = _2; let _: &s::talk::Outcome = _3; }
fn f71(a: &s::agent::outbox::Outbox) -> bool { s::agent::outbox::Outbox::is_empty(a) }
fn f72(a: &s::agent::outbox::Outbox) -> usize { s::agent::outbox::Outbox::unacknowledged(a) }
fn f73(a: &s::agent::outbox::Outbox) -> usize { s::agent::outbox::Outbox::sent_bytes(a) }
fn f74(a: &s::agent::outbox::Outbox) -> usize { s::agent::outbox::Outbox::first_bytes(a) }
fn f75(a: &s::agent::outbox::Outbox) -> s::types::ClientSeq { s::agent::outbox::Outbox::acknowledged(a) }
fn f76(a: &s::agent::outbox::Outbox) -> bool { s::agent::outbox::Outbox::has_room(a) }
fn f77(a: &mut s::agent::outbox::Outbox, b: s::agent::calls::Ticket, c: s::talk::Act<'static>, d: Option<s::tick::Tick>) { s::agent::outbox::Outbox::push(a, b, c, d) }
fn f78(a: &mut s::agent::outbox::Outbox) { s::agent::outbox::Outbox::rewind(a) }
fn f79(a: &mut s::agent::outbox::Outbox, b: s::types::ClientSeq) -> bool { s::agent::outbox::Outbox::rewind_to(a, b) }
fn f80(a: &mut s::agent::outbox::Outbox, b: s::types::SessionId, c: &str, d: s::types::Lamport) -> Option<s::talk::Numbered<'static>> { s::agent::outbox::Outbox::next(a, b, c, d) }
fn f81(a: &mut s::agent::outbox::Outbox, b: s::types::ClientSeq, c: s::talk::Outcome) { s::agent::outbox::Outbox::acknowledge(a, b, c) }
fn f82(a: &mut s::agent::outbox::Outbox) -> Option<s::agent::outbox::Finished> { s::agent::outbox::Outbox::finished(a) }
fn f83(a: &mut s::agent::outbox::Outbox) -> Vec<s::agent::calls::Ticket> { s::agent::outbox::Outbox::forget_session(a) }
fn f84(a: &s::agent::outbox::Outbox) -> Option<s::tick::Tick> { s::agent::outbox::Outbox::deadline(a) }
fn f85(a: &mut s::agent::outbox::Outbox, b: s::tick::Tick, c: s::agent::calls::Fate) -> Vec<(s::agent::calls::Ticket, s::agent::calls::Fate)> { s::agent::outbox::Outbox::expired(a, b, c) }
fn f86(x: &s::agent::resident::AgentWish) { if let s::agent::resident::AgentWish::Connect { 0: _0, .. } = x { let _: &s::types::Origin = _0; } }
fn f87(x: &s::agent::resident::AgentWish) { if let s::agent::resident::AgentWish::Ask { 0: _0, 1: _1, .. } = x { let _: &s::types::ConnId = _0; let _: &s::talk::Ask = _1; } }
fn f88(x: &s::agent::resident::AgentWish) { if let s::agent::resident::AgentWish::Disconnect { 0: _0, .. } = x { let _: &s::types::ConnId = _0; } }
fn f89(x: &s::agent::resident::AgentWish) { if let s::agent::resident::AgentWish::Tell { 0: _0, 1: _1, .. } = x { let _: &s::types::ConnId = _0; let _: &s::talk::Answer = _1; } }
fn f90(x: &s::agent::resident::Posting) { let s::agent::resident::Posting { author: _0, room: _1, notice: _2, dedup: _3, key: _4, origin: _5, .. } = x; let _: &&'static str = _0; let _: &String = _1; let _: &s::talk::Notice<'static> = _2; let _: &Option<s::talk::DedupKey> = _3; let _: &s::talk::KeySecret = _4; let _: &s::types::Origin = _5; }
fn f91(a: &'static str, b: s::talk::KeySecret, c: s::types::Origin, d: [u8; 16], e: u64) -> s::agent::resident::Resident { s::agent::resident::Resident::new(a, b, c, d, e) }
fn f92(a: &s::agent::resident::Resident, b: &s::agent::resident::Posting) -> bool { s::agent::resident::Resident::is_for(a, b) }
fn f93(a: &s::agent::resident::Resident) -> Option<s::tick::Tick> { s::agent::resident::Resident::idle_since(a) }
fn f94(a: &mut s::agent::resident::Resident, b: s::tick::Tick) { s::agent::resident::Resident::close(a, b) }
fn f95(a: &mut s::agent::resident::Resident, b: s::tick::Tick, c: s::types::ConnId, d: s::agent::resident::Posting) { s::agent::resident::Resident::post(a, b, c, d) }
fn f96(a: &mut s::agent::resident::Resident, b: s::tick::Tick, c: s::types::ConnId) { s::agent::resident::Resident::connected(a, b, c) }
fn f97(a: &s::agent::resident::Resident, b: s::types::ConnId) -> bool { s::agent::resident::Resident::is_own(a, b) }
fn f98(a: &mut s::agent::resident::Resident, b: s::tick::Tick, c: s::talk::Answer) { s::agent::resident::Resident::hear(a, b, c) }
fn f99(a: &mut s::agent::resident::Resident, b: s::tick::Tick) { s::agent::resident::Resident::timer(a, b) }
fn f100(a: &s::agent::resident::Resident) -> Option<s::tick::Tick> { s::agent::resident::Resident::deadline(a) }
fn f101(a: &mut s::agent::resident::Resident) -> Option<s::agent::resident::AgentWish> { s::agent::resident::Resident::poll(a) }
fn f102(a: [u8; 16], b: u64) -> s::agent::residents::Residents { s::agent::residents::Residents::new(a, b) }
fn f103(a: &mut s::agent::residents::Residents, b: s::types::LogIndex) { s::agent::residents::Residents::forget_rooms_before(a, b) }
fn f104(a: &mut s::agent::residents::Residents, b: s::tick::Tick, c: s::types::ConnId, d: s::agent::resident::Posting) { s::agent::residents::Residents::post(a, b, c, d) }
fn f105(a: &mut s::agent::residents::Residents, b: s::tick::Tick, c: usize, d: s::types::ConnId) { s::agent::residents::Residents::connected(a, b, c, d) }
fn f106(a: &mut s::agent::residents::Residents, b: s::tick::Tick, c: s::types::ConnId, d: s::talk::Answer) -> Option<s::talk::Answer> { s::agent::residents::Residents::hear(a, b, c, d) }
fn f107(a: &s::agent::residents::Residents) -> Option<s::tick::Tick> { s::agent::residents::Residents::deadline(a) }
fn f108(a: &mut s::agent::residents::Residents, b: s::tick::Tick) { s::agent::residents::Residents::timer(a, b) }
fn f109(a: &mut s::agent::residents::Residents) -> Option<(usize, s::agent::resident::AgentWish)> { s::agent::residents::Residents::poll(a) }
fn f110(a: &mut s::agent::subscriptions::Subscriptions, b: s::tick::Tick, c: s::types::RoomId, d: s::talk::Begin, e: s::talk::Until, f: bool) -> bool { s::agent::subscriptions::Subscriptions::add(a, b, c, d, e, f) }
fn f111(a: &mut s::agent::subscriptions::Subscriptions, b: s::types::RoomId) -> bool { s::agent::subscriptions::Subscriptions::remove(a, b) }
fn f112(a: &s::agent::subscriptions::Subscriptions) -> bool { s::agent::subscriptions::Subscriptions::is_empty(a) }
fn f113(a: &s::agent::subscriptions::Subscriptions) -> bool { s::agent::subscriptions::Subscriptions::want_quorum(a) }
fn f114(a: &s::agent::subscriptions::Subscriptions) -> bool { s::agent::subscriptions::Subscriptions::await_answer(a) }
fn f115(a: &mut s::agent::subscriptions::Subscriptions) { s::agent::subscriptions::Subscriptions::rewind(a) }
fn f116(a: &s::agent::subscriptions::Subscriptions) -> Option<s::tick::Tick> { s::agent::subscriptions::Subscriptions::deadline(a) }
fn f117(a: &mut s::agent::subscriptions::Subscriptions, b: s::tick::Tick, c: u64, d: bool) -> Option<s::talk::Ask> { s::agent::subscriptions::Subscriptions::ask(a, b, c, d) }
fn f118(a: &mut s::agent::subscriptions::Subscriptions, b: s::tick::Tick, c: u64, d: s::types::RoomId, e: bool, f: bool, g: bool) -> s::agent::subscriptions::Told { s::agent::subscriptions::Subscriptions::subscribed(a, b, c, d, e, f, g) }
fn f119(a: &mut s::agent::subscriptions::Subscriptions, b: s::tick::Tick, c: u64, d: s::talk::Code, e: &str) -> Option<Vec<s::agent::calls::Event>> { s::agent::subscriptions::Subscriptions::refused(a, b, c, d, e) }
fn f120(a: &mut s::agent::subscriptions::Subscriptions, b: s::tick::Tick, c: s::talk::Item<'static>) -> Vec<s::agent::calls::Event> { s::agent::subscriptions::Subscriptions::item(a, b, c) }
fn f121(a: &mut s::agent::subscriptions::Subscriptions, b: s::tick::Tick, c: s::types::RoomId, d: (s::types::Position, s::types::Position), e: (s::types::Seq, s::types::Seq)) -> Vec<s::agent::calls::Event> { s::agent::subscriptions::Subscriptions::gap(a, b, c, d, e) }
fn f122(a: &mut s::agent::subscriptions::Subscriptions, b: s::types::RoomId) -> Vec<s::agent::calls::Event> { s::agent::subscriptions::Subscriptions::end(a, b) }
fn f123(x: &s::agent::subscriptions::Told) { if let s::agent::subscriptions::Told::Tell { 0: _0, .. } = x { let _: &Vec<s::agent::calls::Event> = _0; } }
fn f124(x: &s::agent::subscriptions::Told) { if let s::agent::subscriptions::Told::NotFresh = *x { } }
fn f125(a: u32, b: &s::talk::RoomInfo) -> s::talk::Begin { s::agent::subscriptions::last(a, b) }
fn f126(x: &s::bench::Trouble) { let s::bench::Trouble { text: _0, code: _1, .. } = x; let _: &String = _0; let _: &u8 = _1; }
fn f127(a: &s::cli::bench::Bench, b: &s::client::settings::Settings, c: s::tick::Span, d: s::tls::trust::Trust) -> u8 { s::bench::run(a, b, c, d) }
fn f128(x: &s::chat::ActFate) { if let s::chat::ActFate::Outcome { 0: _0, .. } = x { let _: &s::talk::Outcome = _0; } }
fn f129(x: &s::chat::ActFate) { if let s::chat::ActFate::Gap { expected: _0, .. } = x { let _: &s::types::ClientSeq = _0; } }
fn f130(x: &s::chat::ActFate) { if let s::chat::ActFate::Forgotten = *x { } }
fn f131(x: &s::chat::Applied) { let s::chat::Applied { result: _0, items: _1, .. } = x; let _: &s::chat::Reply = _0; let _: &s::chat::Items = _1; }
fn f132() -> s::chat::Builder { s::chat::Builder::new() }
fn f133(a: &mut s::chat::Builder, b: s::chat::Row) -> Result<(), s::chat::ImageError> { s::chat::Builder::take(a, b) }
fn f134(a: s::chat::Builder) -> Result<s::chat::State, s::chat::ImageError> { s::chat::Builder::finish(a) }
fn f135(x: &s::chat::ImageError) { if let s::chat::ImageError::Order { 0: _0, .. } = x { let _: &&'static str = _0; } }
fn f136(x: &s::chat::ImageError) { if let s::chat::ImageError::Bounds { 0: _0, .. } = x { let _: &&'static str = _0; } }
fn f137(x: &s::chat::ImageError) { if let s::chat::ImageError::Contradiction { 0: _0, .. } = x { let _: &&'static str = _0; } }
fn f138(x: &s::chat::ImageError) { if let s::chat::ImageError::Missing { 0: _0, .. } = x { let _: &&'static str = _0; } }
fn f139(x: &s::chat::Items) { if let s::chat::Items::Few { 0: _0, .. } = x { let _: &Option<s::chat::Placed> = _0; } }
fn f140(x: &s::chat::Items) { if let s::chat::Items::Many { 0: _0, .. } = x { let _: &Vec<s::chat::Placed> = _0; } }
fn f141(a: &mut s::chat::Items, b: s::chat::Placed) { s::chat::Items::push(a, b) }
fn f142(a: &mut s::chat::Items) { s::chat::Items::sort(a) }
fn f143(x: &s::chat::Reply) { if let s::chat::Reply::None = *x { } }
fn f144(x: &s::chat::Reply) { if let s::chat::Reply::Opened { secret: _0, result: _1, .. } = x { let _: &s::chat::command::SecretHash = _0; let _: &Result<s::types::SessionId, s::talk::Code> = _1; } }
fn f145(x: &s::chat::Reply) { if let s::chat::Reply::Act { session: _0, seq: _1, fate: _2, .. } = x { let _: &s::types::SessionId = _0; let _: &s::types::ClientSeq = _1; let _: &s::chat::ActFate = _2; } }
fn f146(x: &s::chat::Reply) { if let s::chat::Reply::Account { ticket: _0, result: _1, .. } = x { let _: &u64 = _0; let _: &Result<(), s::talk::Code> = _1; } }
fn f147(x: &s::chat::Room) { let s::chat::Room { id: _0, name: _1, topic: _2, position: _3, seq: _4, group: _5, .. } = x; let _: &s::types::RoomId = _0; let _: &s::talk::Name = _1; let _: &std::sync::Arc<str> = _2; let _: &s::types::Position = _3; let _: &s::types::Seq = _4; let _: &Option<Box<s::chat::groups::Group>> = _5; }
fn f148(a: s::types::RoomId, b: s::talk::Name) -> s::chat::Room { s::chat::Room::new(a, b) }
fn f149(a: &s::chat::Room) -> s::talk::Privacy { s::chat::Room::privacy(a) }
fn f150(a: &s::chat::Room) -> impl Iterator<Item = s::types::AccountId> { s::chat::Room::insiders(a) }
fn f151(a: &s::chat::Room) -> usize { s::chat::Room::members(a) }
fn f152<'s>(a: &'s s::chat::Room) -> impl Iterator<Item = (&'s str, &'s str)> { s::chat::Room::people(a) }
fn f153<'s>(a: &'s s::chat::Room) -> impl Iterator<Item = &'s str> { s::chat::Room::users(a) }
fn f154(a: &mut s::chat::Room, b: bool) -> (s::types::RoomId, s::types::Position, s::types::Seq) { s::chat::Room::place(a, b) }
fn f155(a: &mut s::chat::Room, b: &s::talk::Name) -> bool { s::chat::Room::enter(a, b) }
fn f156(a: &mut s::chat::Room, b: &str) -> bool { s::chat::Room::exit(a, b) }
fn f157(a: &mut s::chat::Room, b: &str, c: &s::talk::Name) -> bool { s::chat::Room::rename(a, b, c) }
fn f158(x: &s::chat::Row) { if let s::chat::Row::Head { applied: _0, trimmed: _1, clock: _2, digest: _3, messages: _4, settings: _5, .. } = x { let _: &s::types::LogIndex = _0; let _: &s::types::LogIndex = _1; let _: &s::chat::command::Stamp = _2; let _: &u64 = _3; let _: &u64 = _4; let _: &s::chat::command::Settings = _5; } }
fn f159(x: &s::chat::Row) { if let s::chat::Row::Room { id: _0, name: _1, topic: _2, position: _3, seq: _4, .. } = x { let _: &s::types::RoomId = _0; let _: &s::talk::Name = _1; let _: &std::sync::Arc<str> = _2; let _: &s::types::Position = _3; let _: &s::types::Seq = _4; } }
fn f160(x: &s::chat::Row) { if let s::chat::Row::Session { id: _0, name: _1, key: _2, secret: _3, last: _4, named: _5, heard_ms: _6, rooms: _7, .. } = x { let _: &s::types::SessionId = _0; let _: &s::talk::Name = _1; let _: &s::chat::command::KeyId = _2; let _: &s::chat::command::SecretHash = _3; let _: &s::types::ClientSeq = _4; let _: &bool = _5; let _: &u64 = _6; let _: &Vec<s::types::RoomId> = _7; } }
fn f161(x: &s::chat::Row) { if let s::chat::Row::Outcomes { 0: _0, .. } = x { let _: &Vec<s::chat::image::StoredOutcome> = _0; } }
fn f162(x: &s::chat::Row) { if let s::chat::Row::Members { room: _0, names: _1, .. } = x { let _: &s::types::RoomId = _0; let _: &Vec<s::talk::Name> = _1; } }
fn f163(x: &s::chat::Row) { if let s::chat::Row::Names { 0: _0, .. } = x { let _: &Vec<s::talk::Name> = _0; } }
fn f164(x: &s::chat::Row) { if let s::chat::Row::Keys { 0: _0, .. } = x { let _: &Vec<(u64, s::chat::command::KeyId, s::talk::DedupKey, s::chat::dedup::Posted)> = _0; } }
fn f165(x: &s::chat::Row) { if let s::chat::Row::Level { 0: _0, .. } = x { let _: &s::types::FeatureLevel = _0; } }
fn f166(x: &s::chat::Row) { if let s::chat::Row::Auth { 0: _0, .. } = x { let _: &s::talk::Auth = _0; } }
fn f167(x: &s::chat::Row) { if let s::chat::Row::Account { 0: _0, .. } = x { let _: &s::chat::accounts::Account = _0; } }
fn f168(x: &s::chat::Row) { if let s::chat::Row::Key { 0: _0, 1: _1, .. } = x { let _: &s::chat::command::KeyId = _0; let _: &s::chat::accounts::Key = _1; } }
fn f169(x: &s::chat::Row) { if let s::chat::Row::Invitation { 0: _0, 1: _1, .. } = x { let _: &s::chat::command::KeyId = _0; let _: &s::chat::accounts::Invitation = _1; } }
fn f170(x: &s::chat::Row) { if let s::chat::Row::Origins { 0: _0, .. } = x { let _: &Vec<(s::types::SessionId, s::types::Origin)> = _0; } }
fn f171(x: &s::chat::Row) { if let s::chat::Row::Makers { 0: _0, .. } = x { let _: &Vec<(s::types::RoomId, s::types::Origin)> = _0; } }
fn f172(x: &s::chat::Row) { if let s::chat::Row::Changes { 0: _0, .. } = x { let _: &Vec<(u64, u64, Option<s::talk::Code>)> = _0; } }
fn f173(x: &s::chat::Row) { if let s::chat::Row::Ban { 0: _0, 1: _1, .. } = x { let _: &s::types::Network = _0; let _: &s::chat::bans::Ban = _1; } }
fn f174(x: &s::chat::Row) { if let s::chat::Row::Group { 0: _0, 1: _1, 2: _2, 3: _3, .. } = x { let _: &s::types::RoomId = _0; let _: &s::talk::Privacy = _1; let _: &bool = _2; let _: &Vec<(s::types::AccountId, s::talk::Standing)> = _3; } }
fn f175(x: &s::chat::Row) { if let s::chat::Row::Recent { 0: _0, .. } = x { let _: &Vec<s::chat::recent::Said> = _0; } }
fn f176(x: &s::chat::Row) { if let s::chat::Row::Deleted { 0: _0, .. } = x { let _: &Vec<(s::types::RoomId, s::types::Seq)> = _0; } }
fn f177(x: &s::chat::Row) { if let s::chat::Row::Gone { 0: _0, .. } = x { let _: &u64 = _0; } }
fn f178(x: &s::chat::Row) { if let s::chat::Row::Seen { 0: _0, .. } = x { let _: &Vec<(s::types::AccountId, s::types::RoomId, s::types::Seq)> = _0; } }
fn f179(x: &s::chat::Row) { if let s::chat::Row::Named { 0: _0, 1: _1, .. } = x { let _: &s::types::AccountId = _0; let _: &Vec<(s::types::RoomId, s::types::Seq)> = _1; } }
fn f180(x: &s::chat::Row) { if let s::chat::Row::Reminder { 0: _0, 1: _1, 2: _2, 3: _3, 4: _4, 5: _5, .. } = x { let _: &u64 = _0; let _: &s::types::RoomId = _1; let _: &s::types::Seq = _2; let _: &String = _3; let _: &String = _4; let _: &u64 = _5; } }
fn f181(x: &s::chat::Row) { if let s::chat::Row::Numbered { 0: _0, 1: _1, .. } = x { let _: &s::types::RoomId = _0; let _: &Vec<s::types::AccountId> = _1; } }
fn f182(x: &s::chat::Row) { if let s::chat::Row::Repeats { 0: _0, .. } = x { let _: &Vec<s::types::Seq> = _0; } }
fn f183(x: &s::chat::Row) { if let s::chat::Row::Edited { 0: _0, .. } = x { let _: &Vec<((s::types::RoomId, s::types::Seq), s::types::Position)> = _0; } }
fn f184(x: &s::chat::Session) { let s::chat::Session { id: _0, name: _1, key: _2, secret: _3, last: _4, named: _5, .. } = x; let _: &s::types::SessionId = _0; let _: &s::talk::Name = _1; let _: &s::chat::command::KeyId = _2; let _: &s::chat::command::SecretHash = _3; let _: &s::types::ClientSeq = _4; let _: &bool = _5; }
fn f185(a: &s::chat::Session) -> u64 { s::chat::Session::heard_ms(a) }
fn f186<'s>(a: &'s s::chat::Session) -> &'s [s::types::RoomId] { s::chat::Session::rooms(a) }
fn f187(a: &s::chat::Session, b: s::types::RoomId) -> bool { s::chat::Session::is_in(a, b) }
fn f188(a: &mut s::chat::Session, b: s::types::RoomId) { s::chat::Session::enter(a, b) }
fn f189(a: &mut s::chat::Session, b: s::types::RoomId) -> bool { s::chat::Session::leave(a, b) }
fn f190(a: &mut s::chat::Session) -> s::small_list::SmallList<s::types::RoomId> { s::chat::Session::take_rooms(a) }
fn f191<'s>(a: &'s s::chat::Session, b: s::types::ClientSeq) -> Option<&'s s::talk::Outcome> { s::chat::Session::outcome(a, b) }
fn f192(a: &s::chat::Session) -> usize { s::chat::Session::outcomes(a) }
fn f193(a: &mut s::chat::Session, b: s::types::ClientSeq) { s::chat::Session::acknowledged_below(a, b) }
fn f194(a: &mut s::chat::Session, b: s::talk::Outcome) { s::chat::Session::record(a, b) }
fn f195<'s>(a: &'s s::chat::State) -> impl Iterator<Item = s::chat::Row> + 's { s::chat::State::rows(a) }
fn f196(a: &s::chat::State, b: s::types::RoomId, c: s::types::Seq) -> bool { s::chat::State::is_deleted(a, b, c) }
fn f197(a: &s::chat::State, b: &s::chat::command::Command<'_>, c: &s::talk::Item<'_>) -> bool { s::chat::State::is_withdrawn(a, b, c) }
fn f198(a: &s::chat::State, b: &s::talk::Item<'_>) -> bool { s::chat::State::is_outdated(a, b) }
fn f199(a: &s::chat::State, b: s::types::RoomId) -> Option<(s::types::RoomId, s::types::Position)> { s::chat::State::end_of(a, b) }
fn f200() -> s::chat::State { s::chat::State::new() }
fn f201(a: &mut s::chat::State, b: s::types::LogIndex, c: &s::chat::command::Stamp, d: &s::chat::command::Command<'_>) -> s::chat::Applied { s::chat::State::apply(a, b, c, d) }
fn f202(a: &mut s::chat::State, b: s::types::LogIndex) { s::chat::State::begin(a, b) }
fn f203(a: &mut s::chat::State, b: &s::chat::command::Stamp, c: &s::chat::command::Command<'_>) -> s::chat::Applied { s::chat::State::command(a, b, c) }
fn f204(a: &mut s::chat::State, b: s::types::LogIndex) { s::chat::State::skip(a, b) }
fn f205(a: &s::chat::State) -> s::types::LogIndex { s::chat::State::applied(a) }
fn f206(a: &s::chat::State) -> s::types::LogIndex { s::chat::State::trimmed(a) }
fn f207(a: &s::chat::State) -> u64 { s::chat::State::digest(a) }
fn f208(a: &s::chat::State) -> s::chat::command::Stamp { s::chat::State::clock(a) }
fn f209(a: &s::chat::State) -> u64 { s::chat::State::messages(a) }
fn f210(a: &s::chat::State) -> [(&'static str, usize, usize); 4] { s::chat::State::limited(a) }
fn f211(a: &s::chat::State) -> s::chat::command::Settings { s::chat::State::settings(a) }
fn f212(a: &s::chat::State) -> s::types::FeatureLevel { s::chat::State::level(a) }
fn f213(a: &s::chat::State) -> s::talk::Auth { s::chat::State::auth(a) }
fn f214<'s>(a: &'s s::chat::State) -> &'s s::chat::accounts::Accounts { s::chat::State::accounts(a) }
fn f215<'s>(a: &'s s::chat::State) -> &'s s::chat::bans::Bans { s::chat::State::bans(a) }
fn f216<'s>(a: &'s s::chat::State, b: Option<s::types::AccountId>, c: &str) -> Option<&'s s::chat::Room> { s::chat::State::room_named(a, b, c) }
fn f217(a: &s::chat::State, b: Option<s::types::AccountId>, c: &s::chat::Room) -> std::sync::Arc<str> { s::chat::State::room_name(a, b, c) }
fn f218<'s>(a: &'s s::chat::State, b: s::types::AccountId) -> impl Iterator<Item = &'s s::chat::Room> { s::chat::State::rooms_of(a, b) }
fn f219<'s>(a: &'s s::chat::State) -> &'s s::chat::marks::Marks { s::chat::State::marks(a) }
fn f220<'s>(a: &'s s::chat::State, b: s::types::RoomId) -> Option<&'s s::chat::Room> { s::chat::State::room(a, b) }
fn f221<'s>(a: &'s s::chat::State, b: s::types::RoomId) -> impl Iterator<Item = &'s s::chat::Room> { s::chat::State::rooms_after(a, b) }
fn f222<'s>(a: &'s s::chat::State) -> impl Iterator<Item = (s::types::RoomId, s::types::Position, s::types::Seq)> + 's { s::chat::State::room_ends(a) }
fn f223(a: &s::chat::State, b: s::types::RoomId) -> Vec<String> { s::chat::State::users_in(a, b) }
fn f224<'s>(a: &'s s::chat::State, b: s::types::SessionId) -> Option<&'s s::chat::Session> { s::chat::State::session(a, b) }
fn f225(a: &s::chat::State, b: &s::chat::command::SecretHash) -> Option<s::types::SessionId> { s::chat::State::session_by_secret(a, b) }
fn f226<'s>(a: &'s s::chat::State, b: s::types::SessionId, c: s::types::ClientSeq) -> Option<&'s s::talk::Outcome> { s::chat::State::outcome(a, b, c) }
fn f227(a: &s::chat::State, b: u64, c: usize) -> Vec<s::chat::command::Command<'static>> { s::chat::State::due(a, b, c) }
fn f228(a: &s::chat::State) -> Option<u64> { s::chat::State::next_due(a) }
fn f229(x: &s::chat::accounts::Account) { let s::chat::accounts::Account { id: _0, name: _1, rank: _2, is_suspended: _3, password: _4, generation: _5, since_ms: _6, .. } = x; let _: &s::types::AccountId = _0; let _: &s::talk::Name = _1; let _: &s::talk::Rank = _2; let _: &bool = _3; let _: &Option<s::chat::command::PasswordHash> = _4; let _: &u32 = _5; let _: &u64 = _6; }
fn f230(a: &s::chat::accounts::Accounts) -> bool { s::chat::accounts::Accounts::is_unused(a) }
fn f231(a: &s::chat::accounts::Accounts) -> usize { s::chat::accounts::Accounts::count(a) }
fn f232<'s>(a: &'s s::chat::accounts::Accounts, b: s::types::AccountId) -> Option<&'s s::chat::accounts::Account> { s::chat::accounts::Accounts::get(a, b) }
fn f233<'s>(a: &'s mut s::chat::accounts::Accounts, b: s::types::AccountId) -> Option<&'s mut s::chat::accounts::Account> { s::chat::accounts::Accounts::get_mut(a, b) }
fn f234<'s>(a: &'s s::chat::accounts::Accounts, b: &str) -> Option<&'s s::chat::accounts::Account> { s::chat::accounts::Accounts::named(a, b) }
fn f235<'s>(a: &'s s::chat::accounts::Accounts, b: &str) -> impl Iterator<Item = &'s s::chat::accounts::Account> { s::chat::accounts::Accounts::after(a, b) }
fn f236<'s>(a: &'s s::chat::accounts::Accounts, b: s::types::AccountId) -> impl Iterator<Item = (&'s s::chat::command::KeyId, &'s s::chat::accounts::Key)> { s::chat::accounts::Accounts::keys_of(a, b) }
fn f237<'s>(a: &'s s::chat::accounts::Accounts, b: &s::chat::command::KeyId) -> Option<&'s s::chat::accounts::Key> { s::chat::accounts::Accounts::key(a, b) }
fn f238<'s>(a: &'s s::chat::accounts::Accounts) -> impl Iterator<Item = (&'s s::chat::command::KeyId, &'s s::chat::accounts::Invitation)> { s::chat::accounts::Accounts::invitations(a) }
fn f239<'s>(a: &'s s::chat::accounts::Accounts, b: &s::chat::command::KeyId, c: u64) -> s::chat::rights::Person<'s> { s::chat::accounts::Accounts::person(a, b, c) }
fn f240(a: &s::chat::accounts::Accounts, b: &str, c: s::chat::command::KeyId) -> Option<s::chat::command::KeyId> { s::chat::accounts::Accounts::holder(a, b, c) }
fn f241(a: &mut s::chat::accounts::Accounts, b: s::chat::accounts::Account) -> Result<(), s::talk::Code> { s::chat::accounts::Accounts::add(a, b) }
fn f242(a: &mut s::chat::accounts::Accounts, b: s::types::AccountId) { s::chat::accounts::Accounts::remove(a, b) }
fn f243(a: &s::chat::accounts::Accounts, b: s::types::AccountId, c: u64) -> Result<Option<s::chat::command::KeyId>, s::talk::Code> { s::chat::accounts::Accounts::key_too_many(a, b, c) }
fn f244(a: &mut s::chat::accounts::Accounts, b: s::types::AccountId, c: &s::chat::command::NewKey, d: u64) -> Result<bool, s::talk::Code> { s::chat::accounts::Accounts::add_key(a, b, c, d) }
fn f245(a: &mut s::chat::accounts::Accounts, b: &s::chat::command::KeyId) { s::chat::accounts::Accounts::remove_key(a, b) }
fn f246(a: &mut s::chat::accounts::Accounts, b: &s::chat::command::KeyId, c: u64) { s::chat::accounts::Accounts::used(a, b, c) }
fn f247(a: &s::chat::accounts::Accounts, b: u64) -> Option<Result<(), s::talk::Code>> { s::chat::accounts::Accounts::outcome_of(a, b) }
fn f248(a: &s::chat::accounts::Accounts, b: &s::chat::command::KeyId, c: u64) -> bool { s::chat::accounts::Accounts::invites(a, b, c) }
fn f249(a: &mut s::chat::accounts::Accounts, b: &s::chat::command::KeyId) { s::chat::accounts::Accounts::use_invitation(a, b) }
fn f250(a: &mut s::chat::accounts::Accounts, b: s::chat::command::KeyId, c: s::chat::accounts::Invitation, d: u64) -> Result<bool, s::talk::Code> { s::chat::accounts::Accounts::invite(a, b, c, d) }
fn f251(a: &mut s::chat::accounts::Accounts, b: &s::chat::command::KeyId) -> bool { s::chat::accounts::Accounts::uninvite(a, b) }
fn f252(x: &s::chat::accounts::Invitation) { let s::chat::accounts::Invitation { uses: _0, expires_ms: _1, .. } = x; let _: &u32 = _0; let _: &u64 = _1; }
fn f253(x: &s::chat::accounts::Key) { let s::chat::accounts::Key { account: _0, label: _1, reach: _2, since_ms: _3, used_ms: _4, expires_ms: _5, .. } = x; let _: &s::types::AccountId = _0; let _: &std::sync::Arc<str> = _1; let _: &s::talk::Reach = _2; let _: &u64 = _3; let _: &u64 = _4; let _: &u64 = _5; }
fn f254(a: s::types::AccountId) -> s::chat::command::KeyId { s::chat::accounts::holder_of(a) }
fn f255(a: &mut s::talk::Act<'_>, b: usize) -> Result<bool, s::talk::Code> { s::chat::admission::check(a, b) }
fn f256(a: &s::talk::Notice<'_>, b: usize) -> Result<(), s::talk::Code> { s::chat::admission::check_notice(a, b) }
fn f257(a: &str, b: usize) -> Result<(), s::talk::Code> { s::chat::admission::check_text(a, b) }
fn f258(a: &str) -> Result<(), s::talk::Code> { s::chat::admission::check_topic(a) }
fn f259(a: &str) -> Result<s::talk::Name, s::talk::Code> { s::chat::admission::fold_room(a) }
fn f260(a: &str) -> Result<s::talk::Name, s::talk::Code> { s::chat::admission::fold_user(a) }
fn f261(x: &s::chat::bans::Ban) { let s::chat::bans::Ban { since_ms: _0, expires_ms: _1, .. } = x; let _: &u64 = _0; let _: &u64 = _1; }
fn f262(a: &s::chat::bans::Ban, b: u64) -> bool { s::chat::bans::Ban::holds(a, b) }
fn f263(a: &s::chat::bans::Bans, b: s::types::Origin, c: u64) -> bool { s::chat::bans::Bans::keep_out(a, b, c) }
fn f264(a: &s::chat::bans::Bans) -> impl Iterator<Item = (s::types::Network, s::chat::bans::Ban)> { s::chat::bans::Bans::all(a) }
fn f265<'a>(x: &s::chat::command::AccountCommand<'a>) { let s::chat::command::AccountCommand { ticket: _0, by: _1, author: _2, name: _3, change: _4, .. } = x; let _: &u64 = _0; let _: &s::chat::command::By = _1; let _: &std::borrow::Cow<'a, str> = _2; let _: &std::borrow::Cow<'a, str> = _3; let _: &s::chat::command::Change = _4; }
fn f266<'t>(a: &s::chat::command::AccountCommand<'t>) -> bool { s::chat::command::AccountCommand::is_recorded(a) }
fn f267<'t>(a: &s::chat::command::AccountCommand<'t>) -> String { s::chat::command::AccountCommand::words(a) }
fn f268(x: &s::chat::command::By) { if let s::chat::command::By::Nobody = *x { } }
fn f269(x: &s::chat::command::By) { if let s::chat::command::By::Key { 0: _0, .. } = x { let _: &s::chat::command::KeyId = _0; } }
fn f270(x: &s::chat::command::By) { if let s::chat::command::By::Operator = *x { } }
fn f271(x: &s::chat::command::Change) { if let s::chat::command::Change::Register { name: _0, password: _1, rank: _2, key: _3, invitation: _4, .. } = x { let _: &s::talk::Name = _0; let _: &Option<s::chat::command::PasswordHash> = _1; let _: &s::talk::Rank = _2; let _: &Option<s::chat::command::NewKey> = _3; let _: &Option<s::chat::command::KeyId> = _4; } }
fn f272(x: &s::chat::command::Change) { if let s::chat::command::Change::AddKey { account: _0, generation: _1, key: _2, .. } = x { let _: &s::types::AccountId = _0; let _: &u32 = _1; let _: &s::chat::command::NewKey = _2; } }
fn f273(x: &s::chat::command::Change) { if let s::chat::command::Change::RemoveKeys { account: _0, keys: _1, .. } = x { let _: &s::types::AccountId = _0; let _: &Vec<s::chat::command::KeyId> = _1; } }
fn f274(x: &s::chat::command::Change) { if let s::chat::command::Change::Password { account: _0, generation: _1, hash: _2, .. } = x { let _: &s::types::AccountId = _0; let _: &u32 = _1; let _: &Option<s::chat::command::PasswordHash> = _2; } }
fn f275(x: &s::chat::command::Change) { if let s::chat::command::Change::Rank { account: _0, rank: _1, .. } = x { let _: &s::types::AccountId = _0; let _: &s::talk::Rank = _1; } }
fn f276(x: &s::chat::command::Change) { if let s::chat::command::Change::Suspend { account: _0, is_suspended: _1, .. } = x { let _: &s::types::AccountId = _0; let _: &bool = _1; } }
fn f277(x: &s::chat::command::Change) { if let s::chat::command::Change::Delete { account: _0, .. } = x { let _: &s::types::AccountId = _0; } }
fn f278(x: &s::chat::command::Change) { if let s::chat::command::Change::Invite { code: _0, uses: _1, expires_ms: _2, .. } = x { let _: &s::chat::command::KeyId = _0; let _: &u32 = _1; let _: &u64 = _2; } }
fn f279(x: &s::chat::command::Change) { if let s::chat::command::Change::Uninvite { code: _0, .. } = x { let _: &s::chat::command::KeyId = _0; } }
fn f280(x: &s::chat::command::Change) { if let s::chat::command::Change::Ban { network: _0, expires_ms: _1, .. } = x { let _: &s::types::Network = _0; let _: &u64 = _1; } }
fn f281(x: &s::chat::command::Change) { if let s::chat::command::Change::Unban { network: _0, .. } = x { let _: &s::types::Network = _0; } }
fn f282<'a>(x: &s::chat::command::Command<'a>) { if let s::chat::command::Command::Act { 0: _0, .. } = x { let _: &s::talk::Numbered<'a> = _0; } }
fn f283<'a>(x: &s::chat::command::Command<'a>) { if let s::chat::command::Command::Open { 0: _0, .. } = x { let _: &s::chat::command::Open = _0; } }
fn f284<'a>(x: &s::chat::command::Command<'a>) { if let s::chat::command::Command::Server { 0: _0, .. } = x { let _: &s::chat::command::ServerCommand = _0; } }
fn f285<'a>(x: &s::chat::command::Command<'a>) { if let s::chat::command::Command::Leader { 0: _0, .. } = x { let _: &s::chat::command::LeaderCommand<'a> = _0; } }
fn f286<'a>(x: &s::chat::command::Command<'a>) { if let s::chat::command::Command::Account { 0: _0, .. } = x { let _: &Box<s::chat::command::AccountCommand<'a>> = _0; } }
fn f287<'s, 't>(a: &'s s::chat::command::Command<'t>) -> Option<&'s s::talk::Head> { s::chat::command::Command::head(a) }
fn f288<'s, 't>(a: &'s s::chat::command::Command<'t>, b: &s::chat::command::Stamp, c: (s::types::RoomId, s::types::Position, s::types::Seq)) -> Option<s::talk::Item<'s>> { s::chat::command::Command::item(a, b, c) }
fn f289(x: &s::chat::command::KeyId) { let s::chat::command::KeyId { 0: _0, .. } = x; let _: &[u8; 16] = _0; }
const _: s::chat::command::KeyId = s::chat::command::KeyId::AGENTS;
fn f291(a: &s::chat::command::KeyId) -> String { s::chat::command::KeyId::short(a) }
fn f292<'a>(x: &s::chat::command::LeaderCommand<'a>) { if let s::chat::command::LeaderCommand::Release { session: _0, user: _1, .. } = x { let _: &s::types::SessionId = _0; let _: &std::borrow::Cow<'a, str> = _1; } }
fn f293<'a>(x: &s::chat::command::LeaderCommand<'a>) { if let s::chat::command::LeaderCommand::Expire { session: _0, .. } = x { let _: &s::types::SessionId = _0; } }
fn f294<'a>(x: &s::chat::command::LeaderCommand<'a>) { if let s::chat::command::LeaderCommand::ForgetKeys = *x { } }
fn f295<'a>(x: &s::chat::command::LeaderCommand<'a>) { if let s::chat::command::LeaderCommand::Settings { 0: _0, .. } = x { let _: &s::chat::command::Settings = _0; } }
fn f296<'a>(x: &s::chat::command::LeaderCommand<'a>) { if let s::chat::command::LeaderCommand::Trim { index: _0, .. } = x { let _: &s::types::LogIndex = _0; } }
fn f297<'a>(x: &s::chat::command::LeaderCommand<'a>) { if let s::chat::command::LeaderCommand::Raise { level: _0, .. } = x { let _: &s::types::FeatureLevel = _0; } }
fn f298<'a>(x: &s::chat::command::LeaderCommand<'a>) { if let s::chat::command::LeaderCommand::Admit { auth: _0, .. } = x { let _: &s::talk::Auth = _0; } }
fn f299<'a>(x: &s::chat::command::LeaderCommand<'a>) { if let s::chat::command::LeaderCommand::Remind { room: _0, seq: _1, user: _2, text: _3, .. } = x { let _: &s::types::RoomId = _0; let _: &s::types::Seq = _1; let _: &std::borrow::Cow<'a, str> = _2; let _: &std::borrow::Cow<'a, str> = _3; } }
fn f300(x: &s::chat::command::NewKey) { let s::chat::command::NewKey { id: _0, label: _1, reach: _2, expires_ms: _3, .. } = x; let _: &s::chat::command::KeyId = _0; let _: &std::sync::Arc<str> = _1; let _: &s::talk::Reach = _2; let _: &u64 = _3; }
fn f301(x: &s::chat::command::Open) { let s::chat::command::Open { name: _0, key: _1, secret: _2, lamport: _3, is_guess: _4, origin: _5, .. } = x; let _: &s::talk::Name = _0; let _: &s::chat::command::KeyId = _1; let _: &s::chat::command::SecretHash = _2; let _: &s::types::Lamport = _3; let _: &bool = _4; let _: &s::types::Origin = _5; }
fn f302(x: &s::chat::command::PasswordHash) { let s::chat::command::PasswordHash { 0: _0, .. } = x; let _: &std::sync::Arc<str> = _0; }
fn f303(x: &s::chat::command::SecretHash) { let s::chat::command::SecretHash { 0: _0, .. } = x; let _: &[u8; 16] = _0; }
fn f304(x: &s::chat::command::ServerCommand) { if let s::chat::command::ServerCommand::Skip { head: _0, code: _1, .. } = x { let _: &s::talk::Head = _0; let _: &s::talk::Code = _1; } }
fn f305(x: &s::chat::command::ServerCommand) { if let s::chat::command::ServerCommand::Touch { server: _0, sessions: _1, .. } = x { let _: &s::types::ServerId = _0; let _: &Vec<s::types::SessionId> = _1; } }
fn f306(x: &s::chat::command::ServerCommand) { if let s::chat::command::ServerCommand::Seen { marks: _0, .. } = x { let _: &Vec<(s::types::AccountId, s::types::RoomId, s::types::Seq)> = _0; } }
fn f307(x: &s::chat::command::Settings) { let s::chat::command::Settings { session_expiry_ms: _0, name_release_ms: _1, .. } = x; let _: &u64 = _0; let _: &u64 = _1; }
fn f308(x: &s::chat::command::Stamp) { let s::chat::command::Stamp { lamport: _0, time_ms: _1, age_ms: _2, .. } = x; let _: &s::types::Lamport = _0; let _: &u64 = _1; let _: &u64 = _2; }
fn f309<'s>(a: &'s s::chat::dedup::Keys, b: &s::chat::dedup::Key) -> Option<&'s s::chat::dedup::Posted> { s::chat::dedup::Keys::get(a, b) }
fn f310(a: &s::chat::dedup::Keys) -> bool { s::chat::dedup::Keys::is_full(a) }
fn f311(a: &mut s::chat::dedup::Keys, b: s::chat::dedup::Key, c: s::chat::dedup::Posted, d: u64) { s::chat::dedup::Keys::add(a, b, c, d) }
fn f312(a: &s::chat::dedup::Keys) -> Option<u64> { s::chat::dedup::Keys::oldest_ms(a) }
fn f313(a: &mut s::chat::dedup::Keys, b: u64, c: usize) { s::chat::dedup::Keys::forget(a, b, c) }
fn f314(a: &s::chat::dedup::Keys) -> usize { s::chat::dedup::Keys::len(a) }
fn f315(a: &s::chat::dedup::Keys) -> bool { s::chat::dedup::Keys::is_empty(a) }
fn f316(x: &s::chat::dedup::Posted) { let s::chat::dedup::Posted { room: _0, seq: _1, position: _2, lamport: _3, time_ms: _4, .. } = x; let _: &s::types::RoomId = _0; let _: &s::types::Seq = _1; let _: &s::types::Position = _2; let _: &s::types::Lamport = _3; let _: &u64 = _4; }
fn f317(a: s::chat::dedup::Posted) -> s::talk::Outcome { s::chat::dedup::Posted::outcome(a) }
fn f318(a: s::chat::digest::Digest) -> u64 { s::chat::digest::Digest::value(a) }
fn f319(a: &mut s::chat::digest::Digest, b: s::types::LogIndex) { s::chat::digest::Digest::skip(a, b) }
fn f320(a: &mut s::chat::digest::Digest, b: s::types::LogIndex, c: &s::chat::Reply, d: &[(s::types::RoomId, s::types::Position, s::types::Seq)]) { s::chat::digest::Digest::entry(a, b, c, d) }
fn f321(a: &mut s::chat::digest::Digest, b: s::types::LogIndex) { s::chat::digest::Digest::trimmed(a, b) }
fn f322(x: &s::chat::groups::Group) { let s::chat::groups::Group { privacy: _0, is_archived: _1, .. } = x; let _: &s::talk::Privacy = _0; let _: &bool = _1; }
fn f323(a: s::talk::Privacy, b: impl IntoIterator<Item = s::types::AccountId>) -> s::chat::groups::Group { s::chat::groups::Group::of(a, b) }
fn f324(a: &s::chat::groups::Group, b: s::types::AccountId) -> Option<s::talk::Standing> { s::chat::groups::Group::standing(a, b) }
fn f325(a: &s::chat::groups::Group) -> impl Iterator<Item = (s::types::AccountId, s::talk::Standing)> { s::chat::groups::Group::people(a) }
fn f326(a: &mut s::chat::groups::Group, b: s::types::AccountId, c: Option<s::talk::Standing>) -> Result<bool, s::talk::Code> { s::chat::groups::Group::place(a, b, c) }
fn f327(a: &s::chat::groups::Group) -> bool { s::chat::groups::Group::is_plain(a) }
fn f328(x: &s::chat::image::StoredOutcome) { let s::chat::image::StoredOutcome { 0: _0, .. } = x; let _: &s::talk::Outcome = _0; }
fn f329(a: &s::chat::marks::Marks, b: s::types::AccountId, c: s::types::RoomId) -> Option<s::types::Seq> { s::chat::marks::Marks::of(a, b, c) }
fn f330(a: &s::chat::marks::Marks, b: s::types::AccountId) -> impl DoubleEndedIterator<Item = s::types::RoomId> { s::chat::marks::Marks::rooms(a, b) }
fn f331(a: &s::chat::marks::Marks, b: s::types::AccountId, c: s::types::RoomId) -> usize { s::chat::marks::Marks::mentions(a, b, c) }
fn f332(a: &str) -> impl Iterator<Item = String> { s::chat::marks::names(a) }
fn f333(a: &s::chat::names::Names, b: &str, c: s::chat::command::KeyId) -> bool { s::chat::names::Names::is_free_for(a, b, c) }
fn f334(a: &mut s::chat::names::Names, b: &str, c: s::chat::command::KeyId) { s::chat::names::Names::hand_over(a, b, c) }
fn f335(a: &s::chat::names::Names, b: &str) -> Option<s::talk::Name> { s::chat::names::Names::named(a, b) }
fn f336(a: &mut s::chat::names::Names, b: &s::talk::Name, c: s::chat::command::KeyId) -> bool { s::chat::names::Names::take(a, b, c) }
fn f337(a: &mut s::chat::names::Names, b: &str) { s::chat::names::Names::let_go(a, b) }
fn f338(a: &s::chat::names::Names) -> usize { s::chat::names::Names::len(a) }
fn f339(a: &s::chat::names::Names) -> bool { s::chat::names::Names::is_empty(a) }
fn f340(a: &mut s::chat::recent::Recent, b: s::chat::recent::Said) { s::chat::recent::Recent::push(a, b) }
fn f341(a: &s::chat::recent::Recent, b: s::types::RoomId, c: s::types::Seq, d: u64) -> Option<s::types::AccountId> { s::chat::recent::Recent::author(a, b, c, d) }
fn f342(x: &s::chat::recent::Said) { let s::chat::recent::Said { room: _0, seq: _1, author: _2, time_ms: _3, .. } = x; let _: &s::types::RoomId = _0; let _: &s::types::Seq = _1; let _: &s::types::AccountId = _2; let _: &u64 = _3; }
fn f343(x: &s::chat::reminders::Reminder) { let s::chat::reminders::Reminder { user: _0, text: _1, every_ms: _2, repeats: _3, .. } = x; let _: &String = _0; let _: &String = _1; let _: &u64 = _2; let _: &Vec<s::types::Seq> = _3; }
fn f344<'s>(a: &'s s::chat::reminders::Reminders) -> Option<(u64, s::types::RoomId, s::types::Seq, &'s s::chat::reminders::Reminder)> { s::chat::reminders::Reminders::next(a) }
fn f345<'s>(a: &'s s::chat::reminders::Reminders, b: u64) -> impl Iterator<Item = (s::types::RoomId, s::types::Seq, &'s s::chat::reminders::Reminder)> { s::chat::reminders::Reminders::due(a, b) }
fn f346<'a>(x: &s::chat::rights::Person<'a>) { if let s::chat::rights::Person::Operator = *x { } }
fn f347<'a>(x: &s::chat::rights::Person<'a>) { if let s::chat::rights::Person::Agent = *x { } }
fn f348<'a>(x: &s::chat::rights::Person<'a>) { if let s::chat::rights::Person::Account { 0: _0, 1: _1, .. } = x { let _: &&'a s::chat::accounts::Account = _0; let _: &&'a s::talk::Reach = _1; } }
fn f349<'a>(x: &s::chat::rights::Person<'a>) { if let s::chat::rights::Person::Guest = *x { } }
fn f350<'a>(a: &'a str) -> s::chat::rights::Place<'a> { s::chat::rights::Place::named(a) }
const _: &str = s::chat::rights::RECORD;
fn f352<'a>(x: &s::chat::rights::Wish<'a>) { if let s::chat::rights::Wish::Look = *x { } }
fn f353<'a>(x: &s::chat::rights::Wish<'a>) { if let s::chat::rights::Wish::Steer = *x { } }
fn f354<'a>(x: &s::chat::rights::Wish<'a>) { if let s::chat::rights::Wish::Enter = *x { } }
fn f355<'a>(x: &s::chat::rights::Wish<'a>) { if let s::chat::rights::Wish::Read { 0: _0, .. } = x { let _: &s::chat::rights::Place<'a> = _0; } }
fn f356<'a>(x: &s::chat::rights::Wish<'a>) { if let s::chat::rights::Wish::Write { 0: _0, .. } = x { let _: &s::chat::rights::Place<'a> = _0; } }
fn f357<'a>(x: &s::chat::rights::Wish<'a>) { if let s::chat::rights::Wish::Create { 0: _0, .. } = x { let _: &s::chat::rights::Place<'a> = _0; } }
fn f358<'a>(x: &s::chat::rights::Wish<'a>) { if let s::chat::rights::Wish::Resign { 0: _0, .. } = x { let _: &s::chat::rights::Place<'a> = _0; } }
fn f359<'a>(x: &s::chat::rights::Wish<'a>) { if let s::chat::rights::Wish::Moderate { 0: _0, .. } = x { let _: &s::chat::rights::Place<'a> = _0; } }
fn f360<'a>(x: &s::chat::rights::Wish<'a>) { if let s::chat::rights::Wish::Govern { 0: _0, .. } = x { let _: &s::chat::rights::Place<'a> = _0; } }
fn f361<'a>(x: &s::chat::rights::Wish<'a>) { if let s::chat::rights::Wish::Own = *x { } }
fn f362<'a>(x: &s::chat::rights::Wish<'a>) { if let s::chat::rights::Wish::Administer = *x { } }
fn f363(a: s::talk::Auth, b: s::chat::rights::Person<'_>, c: s::chat::rights::Wish<'_>) -> Result<(), s::talk::Code> { s::chat::rights::may(a, b, c) }
fn f364<'s>(a: &'s mut s::chat::rooms::Rooms, b: s::types::RoomId, c: &s::talk::Name) -> &'s mut s::chat::Room { s::chat::rooms::Rooms::add(a, b, c) }
fn f365<'s>(a: &'s mut s::chat::rooms::Rooms, b: s::chat::Room) -> &'s mut s::chat::Room { s::chat::rooms::Rooms::insert(a, b) }
fn f366(a: &mut s::chat::rooms::Rooms, b: s::types::RoomId) -> Option<s::chat::Room> { s::chat::rooms::Rooms::remove(a, b) }
fn f367(a: &mut s::chat::rooms::Rooms, b: s::types::RoomId, c: &s::talk::Name) { s::chat::rooms::Rooms::rename(a, b, c) }
fn f368(a: &mut s::chat::rooms::Rooms, b: s::types::RoomId, c: s::types::AccountId, d: Option<s::talk::Standing>) -> Result<bool, s::talk::Code> { s::chat::rooms::Rooms::place(a, b, c, d) }
fn f369(a: &mut s::chat::rooms::Rooms, b: s::types::RoomId, c: bool) { s::chat::rooms::Rooms::archive(a, b, c) }
fn f370(a: &s::chat::rooms::Rooms, b: s::types::Origin) -> u32 { s::chat::rooms::Rooms::made_from(a, b) }
fn f371<'s>(a: &'s s::chat::rooms::Rooms, b: s::types::AccountId) -> impl DoubleEndedIterator<Item = &'s s::chat::Room> { s::chat::rooms::Rooms::of(a, b) }
fn f372<'s>(a: &'s s::chat::rooms::Rooms, b: Option<s::types::AccountId>, c: &str) -> Option<&'s s::chat::Room> { s::chat::rooms::Rooms::find(a, b, c) }
fn f373(a: &s::chat::rooms::Rooms, b: Option<s::types::AccountId>, c: &s::chat::Room) -> std::sync::Arc<str> { s::chat::rooms::Rooms::name_for(a, b, c) }
fn f374(a: &s::chat::rooms::Rooms, b: s::types::AccountId, c: &s::talk::Name, d: s::types::RoomId) -> bool { s::chat::rooms::Rooms::is_taken_for(a, b, c, d) }
fn f375<'s>(a: &'s s::chat::rooms::Rooms, b: s::types::RoomId) -> Option<&'s s::chat::Room> { s::chat::rooms::Rooms::get(a, b) }
fn f376<'s>(a: &'s mut s::chat::rooms::Rooms, b: s::types::RoomId) -> Option<&'s mut s::chat::Room> { s::chat::rooms::Rooms::get_mut(a, b) }
fn f377<'s>(a: &'s s::chat::rooms::Rooms, b: &str) -> Option<&'s s::chat::Room> { s::chat::rooms::Rooms::named(a, b) }
fn f378<'s>(a: &'s s::chat::rooms::Rooms, b: s::types::RoomId) -> impl Iterator<Item = &'s s::chat::Room> { s::chat::rooms::Rooms::after(a, b) }
fn f379(a: &s::chat::rooms::Rooms) -> usize { s::chat::rooms::Rooms::len(a) }
fn f380(a: &s::chat::rooms::Rooms) -> bool { s::chat::rooms::Rooms::is_empty(a) }
fn f381<'s>(a: &'s s::chat::sessions::Sessions, b: s::types::SessionId) -> Option<&'s s::chat::Session> { s::chat::sessions::Sessions::get(a, b) }
fn f382<'s>(a: &'s mut s::chat::sessions::Sessions, b: s::types::SessionId) -> Option<&'s mut s::chat::Session> { s::chat::sessions::Sessions::get_mut(a, b) }
fn f383(a: &s::chat::sessions::Sessions, b: &s::chat::command::SecretHash) -> Option<s::types::SessionId> { s::chat::sessions::Sessions::by_secret(a, b) }
fn f384(a: &mut s::chat::sessions::Sessions, b: s::types::SessionId, c: s::talk::Name, d: (s::chat::command::KeyId, s::chat::command::SecretHash), e: s::types::Origin, f: u64) { s::chat::sessions::Sessions::add(a, b, c, d, e, f) }
fn f385(a: &s::chat::sessions::Sessions, b: s::types::Origin) -> u32 { s::chat::sessions::Sessions::from(a, b) }
fn f386(a: &mut s::chat::sessions::Sessions, b: s::types::SessionId, c: u64, d: bool) { s::chat::sessions::Sessions::hear(a, b, c, d) }
fn f387(a: &mut s::chat::sessions::Sessions, b: s::types::SessionId) { s::chat::sessions::Sessions::rest(a, b) }
fn f388(a: &mut s::chat::sessions::Sessions, b: s::types::SessionId) -> Option<s::chat::Session> { s::chat::sessions::Sessions::remove(a, b) }
fn f389(a: &s::chat::sessions::Sessions) -> impl Iterator<Item = (u64, s::types::SessionId)> { s::chat::sessions::Sessions::named_by_silence(a) }
fn f390(a: &s::chat::sessions::Sessions) -> impl Iterator<Item = (u64, s::types::SessionId)> { s::chat::sessions::Sessions::nameless_by_silence(a) }
fn f391(a: &s::chat::sessions::Sessions) -> impl Iterator<Item = s::types::SessionId> { s::chat::sessions::Sessions::ids(a) }
fn f392(a: &s::chat::sessions::Sessions) -> usize { s::chat::sessions::Sessions::len(a) }
fn f393(a: &s::chat::sessions::Sessions) -> bool { s::chat::sessions::Sessions::is_empty(a) }
const _: &[s::cli::Opt] = s::cli::GENERAL;
fn f395<A>(x: &s::cli::Line<A>) { if let s::cli::Line::Run { 0: _0, .. } = x { let _: &A = _0; } }
fn f396<A>(x: &s::cli::Line<A>) { if let s::cli::Line::Print { 0: _0, .. } = x { let _: &String = _0; } }
fn f397(x: &s::cli::Misuse) { let s::cli::Misuse { text: _0, code: _1, .. } = x; let _: &String = _0; let _: &u8 = _1; }
fn f398(x: &s::cli::Opt) { let s::cli::Opt { long: _0, short: _1, value: _2, help: _3, .. } = x; let _: &&'static str = _0; let _: &Option<char> = _1; let _: &Option<&'static str> = _2; let _: &&'static str = _3; }
const fn f399(a: &'static str, b: &'static str) -> s::cli::Opt { s::cli::Opt::flag(a, b) }
const fn f400(a: &'static str, b: &'static str, c: &'static str) -> s::cli::Opt { s::cli::Opt::value(a, b, c) }
const fn f401(a: s::cli::Opt, b: char) -> s::cli::Opt { s::cli::Opt::or(a, b) }
fn f402(x: &s::cli::Table) { let s::cli::Table { name: _0, summary: _1, usage: _2, options: _3, subcommands: _4, notes: _5, misuse: _6, .. } = x; let _: &&'static str = _0; let _: &&'static str = _1; let _: &&'static [&'static str] = _2; let _: &&'static [&'static [s::cli::Opt]] = _3; let _: &&'static [(&'static str, &'static str)] = _4; let _: &&'static str = _5; let _: &u8 = _6; }
fn f403(a: &s::cli::Table) -> impl Iterator<Item = &'static s::cli::Opt> { s::cli::Table::all_options(a) }
fn f404(a: &s::cli::Table) -> String { s::cli::Table::help(a) }
fn f405(x: &s::cli::accounts::Admin) { if let s::cli::accounts::Admin::Users = *x { } }
fn f406(x: &s::cli::accounts::Admin) { if let s::cli::accounts::Admin::Add { name: _0, rank: _1, password: _2, .. } = x { let _: &String = _0; let _: &s::talk::Rank = _1; let _: &s::cli::accounts::Password = _2; } }
fn f407(x: &s::cli::accounts::Admin) { if let s::cli::accounts::Admin::Suspend { name: _0, is_suspended: _1, .. } = x { let _: &String = _0; let _: &bool = _1; } }
fn f408(x: &s::cli::accounts::Admin) { if let s::cli::accounts::Admin::Rank { name: _0, rank: _1, .. } = x { let _: &String = _0; let _: &s::talk::Rank = _1; } }
fn f409(x: &s::cli::accounts::Admin) { if let s::cli::accounts::Admin::Password { name: _0, password: _1, .. } = x { let _: &String = _0; let _: &s::cli::accounts::Password = _1; } }
fn f410(x: &s::cli::accounts::Admin) { if let s::cli::accounts::Admin::Delete { name: _0, .. } = x { let _: &String = _0; } }
fn f411(x: &s::cli::accounts::Admin) { if let s::cli::accounts::Admin::Invite { uses: _0, days: _1, .. } = x { let _: &u32 = _0; let _: &u64 = _1; } }
fn f412(x: &s::cli::accounts::Admin) { if let s::cli::accounts::Admin::Invitations = *x { } }
fn f413(x: &s::cli::accounts::Admin) { if let s::cli::accounts::Admin::Uninvite { which: _0, .. } = x { let _: &String = _0; } }
fn f414(x: &s::cli::accounts::Admin) { if let s::cli::accounts::Admin::Ban { network: _0, days: _1, .. } = x { let _: &s::types::Network = _0; let _: &Option<u64> = _1; } }
fn f415(x: &s::cli::accounts::Admin) { if let s::cli::accounts::Admin::Bans = *x { } }
fn f416(x: &s::cli::accounts::Admin) { if let s::cli::accounts::Admin::Unban { network: _0, .. } = x { let _: &s::types::Network = _0; } }
fn f417(x: &s::cli::accounts::Admin) { if let s::cli::accounts::Admin::Keys { name: _0, .. } = x { let _: &String = _0; } }
fn f418(x: &s::cli::accounts::Admin) { if let s::cli::accounts::Admin::Revoke { name: _0, which: _1, .. } = x { let _: &String = _0; let _: &String = _1; } }
fn f419(x: &s::cli::accounts::Admin) { if let s::cli::accounts::Admin::Audit { last: _0, follow: _1, .. } = x { let _: &Option<u32> = _0; let _: &bool = _1; } }
fn f420(x: &s::cli::accounts::Own) { if let s::cli::accounts::Own::Login { name: _0, is_new: _1, invitation: _2, label: _3, password: _4, .. } = x { let _: &Option<String> = _0; let _: &bool = _1; let _: &String = _2; let _: &Option<String> = _3; let _: &Option<std::path::PathBuf> = _4; } }
fn f421(x: &s::cli::accounts::Own) { if let s::cli::accounts::Own::Logout = *x { } }
fn f422(x: &s::cli::accounts::Own) { if let s::cli::accounts::Own::Password { password: _0, .. } = x { let _: &Option<std::path::PathBuf> = _0; } }
fn f423(x: &s::cli::accounts::Own) { if let s::cli::accounts::Own::NewToken { label: _0, scope: _1, rooms: _2, days: _3, .. } = x { let _: &String = _0; let _: &s::talk::Scope = _1; let _: &Vec<String> = _2; let _: &Option<u64> = _3; } }
fn f424(x: &s::cli::accounts::Own) { if let s::cli::accounts::Own::Tokens = *x { } }
fn f425(x: &s::cli::accounts::Own) { if let s::cli::accounts::Own::Revoke { which: _0, .. } = x { let _: &String = _0; } }
fn f426(x: &s::cli::accounts::Password) { if let s::cli::accounts::Password::Asked = *x { } }
fn f427(x: &s::cli::accounts::Password) { if let s::cli::accounts::Password::File { 0: _0, .. } = x { let _: &std::path::PathBuf = _0; } }
fn f428(x: &s::cli::bench::Bench) { let s::cli::bench::Bench { kind: _0, pin: _1, json: _2, .. } = x; let _: &s::cli::bench::Kind = _0; let _: &Option<Vec<u16>> = _1; let _: &bool = _2; }
fn f429(x: &s::cli::bench::Failover) { let s::cli::bench::Failover { runs: _0, hang: _1, at_leader: _2, rate: _3, seconds: _4, .. } = x; let _: &usize = _0; let _: &bool = _1; let _: &bool = _2; let _: &f64 = _3; let _: &Option<s::tick::Span> = _4; }
fn f430(x: &s::cli::bench::Fanout) { let s::cli::bench::Fanout { readers: _0, outstanding: _1, size: _2, rate: _3, seconds: _4, .. } = x; let _: &usize = _0; let _: &u64 = _1; let _: &usize = _2; let _: &Option<f64> = _3; let _: &s::tick::Span = _4; }
fn f431(x: &s::cli::bench::Idle) { let s::cli::bench::Idle { connections: _0, seconds: _1, .. } = x; let _: &usize = _0; let _: &s::tick::Span = _1; }
fn f432(x: &s::cli::bench::Kind) { if let s::cli::bench::Kind::Publish { 0: _0, .. } = x { let _: &s::cli::bench::Publish = _0; } }
fn f433(x: &s::cli::bench::Kind) { if let s::cli::bench::Kind::Fanout { 0: _0, .. } = x { let _: &s::cli::bench::Fanout = _0; } }
fn f434(x: &s::cli::bench::Kind) { if let s::cli::bench::Kind::Failover { 0: _0, .. } = x { let _: &s::cli::bench::Failover = _0; } }
fn f435(x: &s::cli::bench::Kind) { if let s::cli::bench::Kind::Idle { 0: _0, .. } = x { let _: &s::cli::bench::Idle = _0; } }
fn f436(x: &s::cli::bench::Publish) { let s::cli::bench::Publish { connections: _0, in_flight: _1, size: _2, rooms: _3, rate: _4, seconds: _5, count: _6, .. } = x; let _: &usize = _0; let _: &usize = _1; let _: &usize = _2; let _: &usize = _3; let _: &Option<f64> = _4; let _: &Option<s::tick::Span> = _5; let _: &Option<u64> = _6; }
fn f437(a: &str) -> Result<(&str, u16), String> { s::cli::host_port(a) }
fn f438(x: &s::cli::syncnet::Args) { let s::cli::syncnet::Args { common: _0, command: _1, .. } = x; let _: &s::cli::syncnet::Common = _0; let _: &s::cli::syncnet::Command = _1; }
fn f439(x: &s::cli::syncnet::Begin) { if let s::cli::syncnet::Begin::After { 0: _0, .. } = x { let _: &s::types::Seq = _0; } }
fn f440(x: &s::cli::syncnet::Begin) { if let s::cli::syncnet::Begin::Last { 0: _0, .. } = x { let _: &u32 = _0; } }
fn f441(x: &s::cli::syncnet::Begin) { if let s::cli::syncnet::Begin::Since { 0: _0, .. } = x { let _: &String = _0; } }
fn f442(x: &s::cli::syncnet::Command) { if let s::cli::syncnet::Command::Chat { room: _0, .. } = x { let _: &Option<String> = _0; } }
fn f443(x: &s::cli::syncnet::Command) { if let s::cli::syncnet::Command::Own { 0: _0, .. } = x { let _: &s::cli::accounts::Own = _0; } }
fn f444(x: &s::cli::syncnet::Command) { if let s::cli::syncnet::Command::Send { room: _0, to: _1, text: _2, id: _3, replace: _4, create: _5, .. } = x { let _: &String = _0; let _: &Vec<String> = _1; let _: &Option<String> = _2; let _: &Option<String> = _3; let _: &Option<String> = _4; let _: &bool = _5; } }
fn f445(x: &s::cli::syncnet::Command) { if let s::cli::syncnet::Command::Search { words: _0, count: _1, .. } = x { let _: &Vec<String> = _0; let _: &u64 = _1; } }
fn f446(x: &s::cli::syncnet::Command) { if let s::cli::syncnet::Command::Tail { room: _0, from: _1, count: _2, follow: _3, wait: _4, stale: _5, events: _6, until: _7, markdown: _8, .. } = x { let _: &String = _0; let _: &s::cli::syncnet::Begin = _1; let _: &Option<u64> = _2; let _: &bool = _3; let _: &bool = _4; let _: &bool = _5; let _: &bool = _6; let _: &Option<String> = _7; let _: &bool = _8; } }
fn f447(x: &s::cli::syncnet::Common) { let s::cli::syncnet::Common { servers: _0, only: _1, user: _2, json: _3, timeout: _4, tls: _5, config: _6, .. } = x; let _: &Vec<String> = _0; let _: &bool = _1; let _: &Option<String> = _2; let _: &bool = _3; let _: &Option<s::tick::Span> = _4; let _: &Option<s::tls::trust::Verify> = _5; let _: &Option<std::path::PathBuf> = _6; }
const _: u64 = s::cli::syncnet::FOUND_DEFAULT;
const _: u32 = s::cli::syncnet::LAST_DEFAULT;
fn f450(a: impl IntoIterator<Item = std::ffi::OsString>) -> Result<s::cli::Line<s::cli::syncnet::Args>, s::cli::Misuse> { s::cli::syncnet::parse(a) }
fn f451(x: &s::cli::syncnetctl::Args) { let s::cli::syncnetctl::Args { servers: _0, timeout: _1, tls: _2, command: _3, .. } = x; let _: &Vec<String> = _0; let _: &s::tick::Span = _1; let _: &Option<s::tls::trust::Verify> = _2; let _: &s::cli::syncnetctl::Command = _3; }
fn f452(x: &s::cli::syncnetctl::Command) { if let s::cli::syncnetctl::Command::Status { form: _0, .. } = x { let _: &s::cli::syncnetctl::Form = _0; } }
fn f453(x: &s::cli::syncnetctl::Command) { if let s::cli::syncnetctl::Command::Watch { interval: _0, .. } = x { let _: &s::tick::Span = _0; } }
fn f454(x: &s::cli::syncnetctl::Command) { if let s::cli::syncnetctl::Command::Lead { server: _0, .. } = x { let _: &s::types::ServerId = _0; } }
fn f455(x: &s::cli::syncnetctl::Command) { if let s::cli::syncnetctl::Command::Demo = *x { } }
fn f456(x: &s::cli::syncnetctl::Command) { if let s::cli::syncnetctl::Command::Verify { directory: _0, json: _1, .. } = x { let _: &std::path::PathBuf = _0; let _: &bool = _1; } }
fn f457(x: &s::cli::syncnetctl::Command) { if let s::cli::syncnetctl::Command::Dump { directory: _0, json: _1, from: _2, to: _3, .. } = x { let _: &std::path::PathBuf = _0; let _: &bool = _1; let _: &Option<s::types::LogIndex> = _2; let _: &Option<s::types::LogIndex> = _3; } }
fn f458(x: &s::cli::syncnetctl::Command) { if let s::cli::syncnetctl::Command::Admin { admin: _0, json: _1, config: _2, .. } = x { let _: &s::cli::accounts::Admin = _0; let _: &bool = _1; let _: &Option<std::path::PathBuf> = _2; } }
fn f459(x: &s::cli::syncnetctl::Command) { if let s::cli::syncnetctl::Command::Cert { config: _0, out: _1, json: _2, .. } = x { let _: &Option<std::path::PathBuf> = _0; let _: &Option<std::path::PathBuf> = _1; let _: &bool = _2; } }
fn f460(x: &s::cli::syncnetctl::Command) { if let s::cli::syncnetctl::Command::Bench { 0: _0, .. } = x { let _: &s::cli::bench::Bench = _0; } }
fn f461(x: &s::cli::syncnetctl::Form) { if let s::cli::syncnetctl::Form::Table = *x { } }
fn f462(x: &s::cli::syncnetctl::Form) { if let s::cli::syncnetctl::Form::Json = *x { } }
fn f463(x: &s::cli::syncnetctl::Form) { if let s::cli::syncnetctl::Form::Simple = *x { } }
fn f464(x: &s::cli::syncnetctl::Form) { if let s::cli::syncnetctl::Form::Check = *x { } }
fn f465(a: impl IntoIterator<Item = std::ffi::OsString>) -> Result<s::cli::Line<s::cli::syncnetctl::Args>, s::cli::Misuse> { s::cli::syncnetctl::parse(a) }
fn f466(x: &s::cli::syncnetd::Args) { let s::cli::syncnetd::Args { config: _0, server_id: _1, data_dir: _2, check_config: _3, log_level: _4, log_file: _5, .. } = x; let _: &Option<std::path::PathBuf> = _0; let _: &Option<String> = _1; let _: &Option<std::path::PathBuf> = _2; let _: &bool = _3; let _: &log::LevelFilter = _4; let _: &Option<std::path::PathBuf> = _5; }
fn f467(a: impl IntoIterator<Item = std::ffi::OsString>) -> Result<s::cli::Line<s::cli::syncnetd::Args>, s::cli::Misuse> { s::cli::syncnetd::parse(a) }
fn f468(a: Option<&std::path::Path>) -> Option<s::client::key::Key> { s::client::key::existing(a) }
fn f469(a: Option<&std::path::Path>) -> (s::client::key::Key, Option<String>) { s::client::key::load(a) }
fn f470() -> s::client::key::Key { s::client::key::random() }
fn f471() -> [u8; 16] { s::client::key::session_secret() }
fn f472(a: s::agent::calls::Options, b: s::tls::trust::Trust) -> std::io::Result<(s::client::link::Client, crossbeam_channel::Receiver<s::agent::calls::Event>)> { s::client::link::Client::start(a, b) }
fn f473(a: &s::client::link::Client, b: s::talk::Act<'static>, c: Option<std::time::Instant>) -> Result<s::agent::calls::Ticket, s::client::link::Ended> { s::client::link::Client::submit(a, b, c) }
fn f474(a: &s::client::link::Client, b: s::talk::Act<'static>, c: Option<std::time::Instant>) -> Result<Option<s::agent::calls::Ticket>, s::client::link::Ended> { s::client::link::Client::try_submit(a, b, c) }
fn f475(a: &s::client::link::Client, b: s::agent::calls::Call) -> Result<bool, s::client::link::Ended> { s::client::link::Client::try_call(a, b) }
fn f476(a: &s::client::link::Client) -> bool { s::client::link::Client::room_in_outbox(a) }
fn f477(a: &s::client::link::Client, b: s::agent::calls::Question) -> Result<s::agent::calls::Ticket, s::client::link::Ended> { s::client::link::Client::ask(a, b) }
fn f478(a: &s::client::link::Client) -> Result<(), s::client::link::Ended> { s::client::link::Client::open(a) }
fn f479(a: &s::client::link::Client, b: s::types::RoomId, c: s::talk::Begin, d: s::talk::Until, e: bool) -> Result<(), s::client::link::Ended> { s::client::link::Client::subscribe(a, b, c, d, e) }
fn f480(a: &s::client::link::Client) -> Result<(), s::client::link::Ended> { s::client::link::Client::close(a) }
fn f481(a: &s::client::link::Client, b: &crossbeam_channel::Receiver<s::agent::calls::Event>) { s::client::link::Client::close_and_wait(a, b) }
fn f482(x: &s::client::settings::Environment) { let s::client::settings::Environment { servers: _0, user: _1, key_file: _2, token: _3, tls: _4, config_home: _5, state_home: _6, home: _7, login: _8, .. } = x; let _: &Option<String> = _0; let _: &Option<String> = _1; let _: &Option<std::path::PathBuf> = _2; let _: &Option<s::talk::Hidden> = _3; let _: &Option<String> = _4; let _: &Option<std::path::PathBuf> = _5; let _: &Option<std::path::PathBuf> = _6; let _: &Option<std::path::PathBuf> = _7; let _: &Option<String> = _8; }
fn f483() -> s::client::settings::Environment { s::client::settings::Environment::of_process() }
const _: [&str; 3] = s::client::settings::LOCAL_SERVERS;
fn f485(x: &s::client::settings::Settings) { let s::client::settings::Settings { servers: _0, explicit: _1, is_local: _2, only: _3, user: _4, is_guess: _5, token: _6, key_file: _7, tls: _8, .. } = x; let _: &Vec<String> = _0; let _: &bool = _1; let _: &bool = _2; let _: &bool = _3; let _: &Option<String> = _4; let _: &bool = _5; let _: &Option<s::talk::KeySecret> = _6; let _: &Option<std::path::PathBuf> = _7; let _: &s::tls::trust::Verify = _8; }
fn f486(a: &s::cli::syncnet::Common, b: &s::client::settings::Environment) -> Result<s::client::settings::Settings, s::client::settings::SettingsError> { s::client::settings::Settings::gather(a, b) }
fn f487(a: &s::client::settings::Settings) -> Result<s::tls::trust::Trust, s::client::settings::SettingsError> { s::client::settings::Settings::trust(a) }
fn f488(a: &s::cli::syncnet::Common, b: &s::client::settings::Environment, c: Option<(&std::path::Path, &str)>) -> Result<s::client::settings::Settings, s::client::settings::SettingsError> { s::client::settings::Settings::combine(a, b, c) }
fn f489(x: &s::client::settings::SettingsError) { let s::client::settings::SettingsError { 0: _0, .. } = x; let _: &String = _0; }
fn f490(a: &mut s::cluster::Cluster, b: s::tick::Now) { s::cluster::Cluster::stop(a, b) }
fn f491(a: &s::cluster::Cluster, b: s::tick::Now) -> bool { s::cluster::Cluster::stopped(a, b) }
fn f492(a: &s::cluster::Cluster) -> Vec<s::types::ServerId> { s::cluster::Cluster::heirs(a) }
fn f493(a: &mut s::cluster::Cluster, b: s::tick::Now, c: s::types::ServerId, d: &str) -> bool { s::cluster::Cluster::hand_over(a, b, c, d) }
fn f494(a: &s::cluster::Cluster) -> bool { s::cluster::Cluster::was_handed_over(a) }
fn f495(a: &s::cluster::Cluster) -> bool { s::cluster::Cluster::formed(a) }
fn f496(a: &mut s::cluster::Cluster, b: s::tick::Now, c: s::types::ServerId, d: s::types::DirectoryId, e: s::types::Boot) { s::cluster::Cluster::link_up(a, b, c, d, e) }
fn f497(a: &mut s::cluster::Cluster, b: s::tick::Now, c: s::types::ServerId) { s::cluster::Cluster::link_down(a, b, c) }
fn f498(a: &mut s::cluster::Cluster, b: s::tick::Now, c: s::types::ServerId) { s::cluster::Cluster::heard(a, b, c) }
fn f499(a: &mut s::cluster::Cluster, b: s::tick::Now, c: s::types::ServerId, d: s::types::DirectoryId, e: s::cluster::message::Datagram) { s::cluster::Cluster::datagram(a, b, c, d, e) }
fn f500(a: &mut s::cluster::Cluster, b: s::tick::Now, c: s::types::ServerId, d: s::cluster::message::Heartbeat) { s::cluster::Cluster::link_heartbeat(a, b, c, d) }
fn f501(a: &mut s::cluster::Cluster, b: s::types::LogIndex, c: u64) { s::cluster::Cluster::digest(a, b, c) }
fn f502(a: &s::cluster::Cluster) -> s::types::LogIndex { s::cluster::Cluster::agreed(a) }
fn f503(a: &mut s::cluster::Cluster, b: s::tick::Now, c: s::types::ServerId, d: Option<(s::cluster::message::CheckpointId, u64, s::types::Blob)>) { s::cluster::Cluster::checkpoint_read(a, b, c, d) }
fn f504(a: &mut s::cluster::Cluster, b: s::tick::Now, c: s::cluster::message::CheckpointId, d: u64) { s::cluster::Cluster::checkpoint_stored(a, b, c, d) }
fn f505(a: &mut s::cluster::Cluster, b: s::tick::Now, c: s::cluster::message::CheckpointId, d: s::cluster::message::Entry) -> bool { s::cluster::Cluster::checkpoint_installed(a, b, c, d) }
fn f506(a: &mut s::cluster::Cluster, b: s::types::AppendId) { s::cluster::Cluster::appended(a, b) }
fn f507(a: &mut s::cluster::Cluster, b: s::tick::Now, c: s::types::AppendId) { s::cluster::Cluster::persisted(a, b, c) }
fn f508(a: &mut s::cluster::Cluster, b: s::types::LogIndex) { s::cluster::Cluster::applied(a, b) }
fn f509(a: &s::cluster::Cluster) -> bool { s::cluster::Cluster::is_out_of_step(a) }
fn f510(a: &s::cluster::Cluster) -> bool { s::cluster::Cluster::can_propose(a) }
fn f511(a: &s::cluster::Cluster) -> usize { s::cluster::Cluster::room_for_proposals(a) }
fn f512(a: &mut s::cluster::Cluster, b: s::tick::Now, c: s::cluster::message::EntryKind, d: s::types::Blob) -> Option<s::types::LogIndex> { s::cluster::Cluster::propose(a, b, c, d) }
fn f513<'s>(a: &'s s::cluster::Cluster) -> impl Iterator<Item = (s::types::ServerId, s::types::LogIndex)> + 's { s::cluster::Cluster::followers(a) }
fn f514(a: &mut s::cluster::Cluster, b: s::tick::Now, c: s::types::ServerId) { s::cluster::Cluster::forwarded(a, b, c) }
fn f515(a: &mut s::cluster::Cluster, b: s::tick::Now, c: s::types::ServerId, d: s::cluster::ReadPurpose, e: s::types::LogIndex, f: Vec<s::cluster::message::Entry>) { s::cluster::Cluster::entries_read(a, b, c, d, e, f) }
fn f516(a: &mut s::cluster::Cluster, b: s::tick::Now) -> Option<u64> { s::cluster::Cluster::read(a, b) }
fn f517(a: &s::cluster::Cluster) -> usize { s::cluster::Cluster::holes(a) }
fn f518(a: &s::cluster::Cluster) -> Option<s::types::LogIndex> { s::cluster::Cluster::first_hole(a) }
fn f519(a: &s::cluster::Cluster) -> bool { s::cluster::Cluster::is_repairing(a) }
fn f520(a: &s::cluster::Cluster) -> s::types::LogIndex { s::cluster::Cluster::durable(a) }
fn f521(a: &s::cluster::Cluster) -> s::types::LogIndex { s::cluster::Cluster::applicable(a) }
fn f522(a: &mut s::cluster::Cluster, b: s::tick::Now, c: &[s::cluster::message::Hole]) { s::cluster::Cluster::damaged(a, b, c) }
fn f523(a: &mut s::cluster::Cluster, b: s::tick::Now, c: s::types::LogIndex) { s::cluster::Cluster::kept_from(a, b, c) }
fn f524(a: &s::cluster::Cluster) -> s::cluster::ReplicaRole { s::cluster::Cluster::role(a) }
fn f525(a: &s::cluster::Cluster) -> Option<s::types::ServerId> { s::cluster::Cluster::leader(a) }
fn f526(a: &s::cluster::Cluster) -> s::types::LogIndex { s::cluster::Cluster::term_start(a) }
fn f527(a: std::sync::Arc<s::config::Config>, b: s::cluster::ReplicaIdentity, c: s::log::Recovered, d: s::tick::Now, e: u64) -> Result<s::cluster::Cluster, String> { s::cluster::Cluster::new(a, b, c, d, e) }
fn f528(a: &mut s::cluster::Cluster, b: s::tick::Now, c: s::types::ServerId, d: s::cluster::message::ClusterMessage) { s::cluster::Cluster::message(a, b, c, d) }
fn f529(a: &mut s::cluster::Cluster, b: s::tick::Now) { s::cluster::Cluster::timer(a, b) }
fn f530(a: &s::cluster::Cluster) -> Option<s::tick::Tick> { s::cluster::Cluster::deadline(a) }
fn f531(a: &mut s::cluster::Cluster) -> Option<s::cluster::ClusterOutput> { s::cluster::Cluster::poll(a) }
fn f532<'s>(a: &'s s::cluster::Cluster, b: s::types::LogIndex) -> Option<&'s s::cluster::message::Entry> { s::cluster::Cluster::entry(a, b) }
fn f533(a: &s::cluster::Cluster) -> s::types::Term { s::cluster::Cluster::term(a) }
fn f534(a: &s::cluster::Cluster) -> s::types::LogIndex { s::cluster::Cluster::commit(a) }
fn f535(a: &s::cluster::Cluster) -> s::cluster::message::LogPosition { s::cluster::Cluster::base(a) }
fn f536(a: &s::cluster::Cluster) -> s::cluster::message::LogPosition { s::cluster::Cluster::last(a) }
fn f537(a: &s::cluster::Cluster) -> s::cluster::message::SenderIdentity { s::cluster::Cluster::sender(a) }
fn f538(a: &mut s::cluster::Cluster, b: s::tick::Now, c: bool) { s::cluster::Cluster::set_fit(a, b, c) }
fn f539(a: &mut s::cluster::Cluster, b: s::tick::Now, c: bool) { s::cluster::Cluster::set_room(a, b, c) }
fn f540<'s>(a: &'s s::cluster::Cluster) -> impl Iterator<Item = s::types::ServerId> + 's { s::cluster::Cluster::links(a) }
fn f541<'s>(a: &'s s::cluster::Cluster) -> impl Iterator<Item = s::cluster::Sight> + 's { s::cluster::Cluster::sights(a) }
fn f542(x: &s::cluster::ClusterOutput) { if let s::cluster::ClusterOutput::Send { 0: _0, 1: _1, .. } = x { let _: &s::types::ServerId = _0; let _: &s::cluster::message::ClusterMessage = _1; } }
fn f543(x: &s::cluster::ClusterOutput) { if let s::cluster::ClusterOutput::Datagram { 0: _0, .. } = x { let _: &s::cluster::message::Datagram = _0; } }
fn f544(x: &s::cluster::ClusterOutput) { if let s::cluster::ClusterOutput::Record { 0: _0, .. } = x { let _: &s::log::Record = _0; } }
fn f545(x: &s::cluster::ClusterOutput) { if let s::cluster::ClusterOutput::ReadEntries { follower: _0, purpose: _1, from: _2, to: _3, bytes_max: _4, .. } = x { let _: &s::types::ServerId = _0; let _: &s::cluster::ReadPurpose = _1; let _: &s::types::LogIndex = _2; let _: &s::types::LogIndex = _3; let _: &usize = _4; } }
fn f546(x: &s::cluster::ClusterOutput) { if let s::cluster::ClusterOutput::ReadDone { token: _0, index: _1, .. } = x { let _: &u64 = _0; let _: &Option<s::types::LogIndex> = _1; } }
fn f547(x: &s::cluster::ClusterOutput) { if let s::cluster::ClusterOutput::LeaderChanged = *x { } }
fn f548(x: &s::cluster::ClusterOutput) { if let s::cluster::ClusterOutput::Event { level: _0, text: _1, .. } = x { let _: &s::node::Level = _0; let _: &String = _1; } }
fn f549(x: &s::cluster::ClusterOutput) { if let s::cluster::ClusterOutput::Misconfigured { 0: _0, .. } = x { let _: &String = _0; } }
fn f550(x: &s::cluster::ClusterOutput) { if let s::cluster::ClusterOutput::ReadCheckpoint { follower: _0, id: _1, offset: _2, .. } = x { let _: &s::types::ServerId = _0; let _: &Option<s::cluster::message::CheckpointId> = _1; let _: &u64 = _2; } }
fn f551(x: &s::cluster::ClusterOutput) { if let s::cluster::ClusterOutput::StoreCheckpoint { id: _0, offset: _1, bytes: _2, .. } = x { let _: &s::cluster::message::CheckpointId = _0; let _: &u64 = _1; let _: &s::types::Blob = _2; } }
fn f552(x: &s::cluster::ClusterOutput) { if let s::cluster::ClusterOutput::Renounce { 0: _0, .. } = x { let _: &String = _0; } }
fn f553(x: &s::cluster::ReadPurpose) { if let s::cluster::ReadPurpose::Append = *x { } }
fn f554(x: &s::cluster::ReadPurpose) { if let s::cluster::ReadPurpose::Fetch = *x { } }
fn f555(x: &s::cluster::ReplicaIdentity) { let s::cluster::ReplicaIdentity { server: _0, directory: _1, boot: _2, replaced: _3, .. } = x; let _: &s::types::ServerId = _0; let _: &s::types::DirectoryId = _1; let _: &s::types::Boot = _2; let _: &bool = _3; }
fn f556(x: &s::cluster::ReplicaRole) { if let s::cluster::ReplicaRole::Leader = *x { } }
fn f557(x: &s::cluster::ReplicaRole) { if let s::cluster::ReplicaRole::Follower = *x { } }
fn f558(x: &s::cluster::ReplicaRole) { if let s::cluster::ReplicaRole::Candidate = *x { } }
fn f559(x: &s::cluster::ReplicaRole) { if let s::cluster::ReplicaRole::Learner = *x { } }
fn f560(x: &s::cluster::Sight) { let s::cluster::Sight { server: _0, is_here: _1, is_stopping: _2, last: _3, .. } = x; let _: &s::types::ServerId = _0; let _: &bool = _1; let _: &bool = _2; let _: &Option<(s::types::LogIndex, s::tick::Tick)> = _3; }
fn f561(a: u32, b: s::types::Term, c: s::types::LogIndex, d: s::cluster::message::EntryKind, e: &[u8]) -> u32 { s::cluster::chain::chain(a, b, c, d, e) }
fn f562(a: &[u8]) -> Option<s::cluster::message::ClusterMembers> { s::cluster::members::decode_members(a) }
fn f563(a: &s::cluster::message::ClusterMembers) -> Vec<u8> { s::cluster::members::encode_members(a) }
fn f564(x: &s::cluster::message::AppendResult) { if let s::cluster::message::AppendResult::Matched { received: _0, durable: _1, .. } = x { let _: &s::types::LogIndex = _0; let _: &s::types::LogIndex = _1; } }
fn f565(x: &s::cluster::message::AppendResult) { if let s::cluster::message::AppendResult::Mismatch { refused: _0, hint: _1, .. } = x { let _: &s::types::LogIndex = _0; let _: &s::cluster::message::LogPosition = _1; } }
fn f566(x: &s::cluster::message::AppendResult) { if let s::cluster::message::AppendResult::Damaged { from: _0, .. } = x { let _: &s::types::LogIndex = _0; } }
fn f567(x: &s::cluster::message::CheckpointId) { let s::cluster::message::CheckpointId { at: _0, chain: _1, digest: _2, bytes: _3, check: _4, .. } = x; let _: &s::cluster::message::LogPosition = _0; let _: &u32 = _1; let _: &u64 = _2; let _: &u64 = _3; let _: &u32 = _4; }
fn f568(x: &s::cluster::message::ClusterMember) { let s::cluster::message::ClusterMember { id: _0, ring: _1, directory: _2, .. } = x; let _: &s::types::ServerId = _0; let _: &s::types::RingPosition = _1; let _: &s::types::DirectoryId = _2; }
fn f569(x: &s::cluster::message::ClusterMembers) { let s::cluster::message::ClusterMembers { cluster: _0, members: _1, .. } = x; let _: &s::types::ClusterId = _0; let _: &Vec<s::cluster::message::ClusterMember> = _1; }
fn f570(x: &s::cluster::message::ClusterMessage) { if let s::cluster::message::ClusterMessage::Ping = *x { } }
fn f571(x: &s::cluster::message::ClusterMessage) { if let s::cluster::message::ClusterMessage::PreVote { group: _0, term: _1, last: _2, ring: _3, transfer: _4, .. } = x { let _: &s::types::GroupId = _0; let _: &s::types::Term = _1; let _: &s::cluster::message::LogPosition = _2; let _: &s::types::RingPosition = _3; let _: &bool = _4; } }
fn f572(x: &s::cluster::message::ClusterMessage) { if let s::cluster::message::ClusterMessage::PreVoteAnswer { group: _0, term: _1, granted: _2, refusal: _3, .. } = x { let _: &s::types::GroupId = _0; let _: &s::types::Term = _1; let _: &bool = _2; let _: &s::cluster::message::PreVoteRefusal = _3; } }
fn f573(x: &s::cluster::message::ClusterMessage) { if let s::cluster::message::ClusterMessage::Vote { group: _0, term: _1, last: _2, transfer: _3, .. } = x { let _: &s::types::GroupId = _0; let _: &s::types::Term = _1; let _: &s::cluster::message::LogPosition = _2; let _: &bool = _3; } }
fn f574(x: &s::cluster::message::ClusterMessage) { if let s::cluster::message::ClusterMessage::VoteAnswer { group: _0, term: _1, granted: _2, .. } = x { let _: &s::types::GroupId = _0; let _: &s::types::Term = _1; let _: &bool = _2; } }
fn f575(x: &s::cluster::message::ClusterMessage) { if let s::cluster::message::ClusterMessage::Append { group: _0, term: _1, prev: _2, prev_chain: _3, commit: _4, round: _5, entries: _6, .. } = x { let _: &s::types::GroupId = _0; let _: &s::types::Term = _1; let _: &s::cluster::message::LogPosition = _2; let _: &u32 = _3; let _: &s::types::LogIndex = _4; let _: &u64 = _5; let _: &Vec<s::cluster::message::Entry> = _6; } }
fn f576(x: &s::cluster::message::ClusterMessage) { if let s::cluster::message::ClusterMessage::AppendAnswer { group: _0, term: _1, round: _2, result: _3, .. } = x { let _: &s::types::GroupId = _0; let _: &s::types::Term = _1; let _: &u64 = _2; let _: &s::cluster::message::AppendResult = _3; } }
fn f577(x: &s::cluster::message::ClusterMessage) { if let s::cluster::message::ClusterMessage::TransferNow { group: _0, term: _1, .. } = x { let _: &s::types::GroupId = _0; let _: &s::types::Term = _1; } }
fn f578(x: &s::cluster::message::ClusterMessage) { if let s::cluster::message::ClusterMessage::ReadIndex { group: _0, id: _1, .. } = x { let _: &s::types::GroupId = _0; let _: &u64 = _1; } }
fn f579(x: &s::cluster::message::ClusterMessage) { if let s::cluster::message::ClusterMessage::ReadIndexAnswer { group: _0, id: _1, index: _2, .. } = x { let _: &s::types::GroupId = _0; let _: &u64 = _1; let _: &Option<s::types::LogIndex> = _2; } }
fn f580(x: &s::cluster::message::ClusterMessage) { if let s::cluster::message::ClusterMessage::Form { members: _0, .. } = x { let _: &s::cluster::message::ClusterMembers = _0; } }
fn f581(x: &s::cluster::message::ClusterMessage) { if let s::cluster::message::ClusterMessage::Hello { cluster: _0, members: _1, replaced: _2, .. } = x { let _: &s::types::ClusterId = _0; let _: &u64 = _1; let _: &bool = _2; } }
fn f582(x: &s::cluster::message::ClusterMessage) { if let s::cluster::message::ClusterMessage::Fetch { group: _0, from: _1, to: _2, .. } = x { let _: &s::types::GroupId = _0; let _: &s::types::LogIndex = _1; let _: &s::types::LogIndex = _2; } }
fn f583(x: &s::cluster::message::ClusterMessage) { if let s::cluster::message::ClusterMessage::Fetched { group: _0, from: _1, entries: _2, .. } = x { let _: &s::types::GroupId = _0; let _: &s::types::LogIndex = _1; let _: &Vec<s::cluster::message::Entry> = _2; } }
fn f584(x: &s::cluster::message::ClusterMessage) { if let s::cluster::message::ClusterMessage::Checkpoint { group: _0, term: _1, id: _2, offset: _3, bytes: _4, .. } = x { let _: &s::types::GroupId = _0; let _: &s::types::Term = _1; let _: &s::cluster::message::CheckpointId = _2; let _: &u64 = _3; let _: &s::types::Blob = _4; } }
fn f585(x: &s::cluster::message::ClusterMessage) { if let s::cluster::message::ClusterMessage::CheckpointAnswer { group: _0, term: _1, id: _2, next: _3, .. } = x { let _: &s::types::GroupId = _0; let _: &s::types::Term = _1; let _: &s::cluster::message::CheckpointId = _2; let _: &u64 = _3; } }
fn f586(x: &s::cluster::message::ClusterMessage) { if let s::cluster::message::ClusterMessage::Committed { group: _0, at: _1, .. } = x { let _: &s::types::GroupId = _0; let _: &s::cluster::message::LogPosition = _1; } }
fn f587(x: &s::cluster::message::ClusterMessage) { if let s::cluster::message::ClusterMessage::LogLost { group: _0, term: _1, acknowledged: _2, .. } = x { let _: &s::types::GroupId = _0; let _: &s::types::Term = _1; let _: &s::types::LogIndex = _2; } }
fn f588(x: &s::cluster::message::ClusterMessage) { if let s::cluster::message::ClusterMessage::TransferChosen { group: _0, term: _1, .. } = x { let _: &s::types::GroupId = _0; let _: &s::types::Term = _1; } }
fn f589(x: &s::cluster::message::Datagram) { if let s::cluster::message::Datagram::Heartbeat { 0: _0, .. } = x { let _: &s::cluster::message::Heartbeat = _0; } }
fn f590(x: &s::cluster::message::Datagram) { if let s::cluster::message::Datagram::Token { to: _0, group: _1, token: _2, .. } = x { let _: &s::types::ServerId = _0; let _: &s::types::GroupId = _1; let _: &s::cluster::message::Token = _2; } }
fn f591(x: &s::cluster::message::Entry) { let s::cluster::message::Entry { index: _0, term: _1, kind: _2, payload: _3, .. } = x; let _: &s::types::LogIndex = _0; let _: &s::types::Term = _1; let _: &s::cluster::message::EntryKind = _2; let _: &s::types::Blob = _3; }
fn f592(x: &s::cluster::message::EntryKind) { if let s::cluster::message::EntryKind::Noop = *x { } }
fn f593(x: &s::cluster::message::EntryKind) { if let s::cluster::message::EntryKind::Members = *x { } }
fn f594(x: &s::cluster::message::EntryKind) { if let s::cluster::message::EntryKind::Command = *x { } }
fn f595(a: s::cluster::message::EntryKind) -> u8 { s::cluster::message::EntryKind::number(a) }
fn f596(a: u8) -> Option<s::cluster::message::EntryKind> { s::cluster::message::EntryKind::of_number(a) }
fn f597(x: &s::cluster::message::Flags) { let s::cluster::message::Flags { formed: _0, fit: _1, stopping: _2, .. } = x; let _: &bool = _0; let _: &bool = _1; let _: &bool = _2; }
fn f598(x: &s::cluster::message::GroupBeat) { let s::cluster::message::GroupBeat { group: _0, term: _1, leader: _2, last: _3, commit: _4, digest: _5, .. } = x; let _: &s::types::GroupId = _0; let _: &s::types::Term = _1; let _: &Option<s::types::ServerId> = _2; let _: &s::cluster::message::LogPosition = _3; let _: &s::types::LogIndex = _4; let _: &(s::types::LogIndex, u64) = _5; }
fn f599(x: &s::cluster::message::Heartbeat) { let s::cluster::message::Heartbeat { flags: _0, links: _1, groups: _2, .. } = x; let _: &s::cluster::message::Flags = _0; let _: &Vec<s::types::ServerId> = _1; let _: &Vec<s::cluster::message::GroupBeat> = _2; }
fn f600(x: &s::cluster::message::Hole) { let s::cluster::message::Hole { index: _0, term: _1, .. } = x; let _: &s::types::LogIndex = _0; let _: &Option<s::types::Term> = _1; }
fn f601(x: &s::cluster::message::LogPosition) { let s::cluster::message::LogPosition { term: _0, index: _1, .. } = x; let _: &s::types::Term = _0; let _: &s::types::LogIndex = _1; }
fn f602(x: &s::cluster::message::PreVoteRefusal) { if let s::cluster::message::PreVoteRefusal::None = *x { } }
fn f603(x: &s::cluster::message::PreVoteRefusal) { if let s::cluster::message::PreVoteRefusal::HasLeader = *x { } }
fn f604(x: &s::cluster::message::PreVoteRefusal) { if let s::cluster::message::PreVoteRefusal::LogBehind = *x { } }
fn f605(x: &s::cluster::message::PreVoteRefusal) { if let s::cluster::message::PreVoteRefusal::Outranked = *x { } }
fn f606(x: &s::cluster::message::PreVoteRefusal) { if let s::cluster::message::PreVoteRefusal::TermBehind = *x { } }
fn f607(x: &s::cluster::message::SenderIdentity) { let s::cluster::message::SenderIdentity { cluster: _0, members: _1, server: _2, directory: _3, boot: _4, .. } = x; let _: &s::types::ClusterId = _0; let _: &u64 = _1; let _: &s::types::ServerId = _2; let _: &s::types::DirectoryId = _3; let _: &s::types::Boot = _4; }
fn f608(x: &s::cluster::message::Token) { let s::cluster::message::Token { origin: _0, round: _1, last: _2, ring: _3, hops: _4, .. } = x; let _: &s::types::ServerId = _0; let _: &s::types::Term = _1; let _: &s::cluster::message::LogPosition = _2; let _: &s::types::RingPosition = _3; let _: &u16 = _4; }
fn f609(x: &s::config::ChatConfig) { let s::config::ChatConfig { auth: _0, message_size_max: _1, messages_per_second: _2, session_expiry: _3, name_release: _4, touch_interval: _5, .. } = x; let _: &s::talk::Auth = _0; let _: &usize = _1; let _: &u32 = _2; let _: &s::tick::Span = _3; let _: &s::tick::Span = _4; let _: &s::tick::Span = _5; }
fn f610(x: &s::config::Config) { let s::config::Config { name: _0, secrets: _1, election: _2, leader: _3, routing: _4, timing: _5, multicast: _6, interface: _7, log: _8, chat: _9, http: _10, tls: _11, servers: _12, .. } = x; let _: &String = _0; let _: &Vec<s::config::Secret> = _1; let _: &s::config::Election = _2; let _: &s::config::LeaderMode = _3; let _: &s::config::Routing = _4; let _: &s::config::Timing = _5; let _: &Option<std::net::SocketAddrV4> = _6; let _: &Option<std::net::Ipv4Addr> = _7; let _: &s::config::LogConfig = _8; let _: &s::config::ChatConfig = _9; let _: &s::config::HttpConfig = _10; let _: &s::config::TlsConfig = _11; let _: &Vec<s::config::ServerConfig> = _12; }
fn f611(a: &s::config::Config) -> Vec<String> { s::config::Config::warnings(a) }
fn f612<'s>(a: &'s s::config::Config, b: s::types::ServerId) -> Option<&'s s::config::ServerConfig> { s::config::Config::server(a, b) }
fn f613(a: &s::config::Config, b: &s::config::ServerConfig) -> u16 { s::config::Config::heartbeat_port(a, b) }
fn f614(x: &s::config::ConfigError) { let s::config::ConfigError { file: _0, line: _1, text: _2, .. } = x; let _: &std::path::PathBuf = _0; let _: &Option<usize> = _1; let _: &String = _2; }
fn f615(x: &s::config::Election) { if let s::config::Election::Highest = *x { } }
fn f616(x: &s::config::Election) { if let s::config::Election::Lcr = *x { } }
fn f617(x: &s::config::HttpConfig) { let s::config::HttpConfig { names: _0, tokens: _1, remote_page: _2, .. } = x; let _: &Vec<String> = _0; let _: &Vec<s::config::Secret> = _1; let _: &bool = _2; }
const _: &str = s::config::LOCAL_CONFIG;
fn f619(x: &s::config::LeaderMode) { if let s::config::LeaderMode::Preferred = *x { } }
fn f620(x: &s::config::LeaderMode) { if let s::config::LeaderMode::Sticky = *x { } }
fn f621(x: &s::config::LogConfig) { let s::config::LogConfig { segment_size: _0, checkpoint_every: _1, digest_every: _2, retention: _3, .. } = x; let _: &u64 = _0; let _: &u64 = _1; let _: &u64 = _2; let _: &s::config::Retention = _3; }
fn f622(x: &s::config::ParsedConfig) { let s::config::ParsedConfig { config: _0, secret_file: _1, token_file: _2, .. } = x; let _: &s::config::Config = _0; let _: &Option<std::path::PathBuf> = _1; let _: &Option<std::path::PathBuf> = _2; }
fn f623(x: &s::config::PlainFrom) { if let s::config::PlainFrom::Anywhere = *x { } }
fn f624(x: &s::config::PlainFrom) { if let s::config::PlainFrom::Loopback = *x { } }
fn f625(a: s::config::PlainFrom, b: std::net::IpAddr) -> bool { s::config::PlainFrom::allows(a, b) }
fn f626(x: &s::config::Retention) { if let s::config::Retention::Forever = *x { } }
fn f627(x: &s::config::Retention) { if let s::config::Retention::Age { 0: _0, .. } = x { let _: &s::tick::Span = _0; } }
fn f628(x: &s::config::Retention) { if let s::config::Retention::Size { 0: _0, .. } = x { let _: &u64 = _0; } }
fn f629(x: &s::config::Routing) { if let s::config::Routing::Forward = *x { } }
fn f630(x: &s::config::Routing) { if let s::config::Routing::Redirect = *x { } }
const _: &str = s::config::SYSTEM_CONFIG;
fn f632(x: &s::config::Secret) { let s::config::Secret { 0: _0, .. } = x; let _: &Vec<u8> = _0; }
fn f633(x: &s::config::ServerConfig) { let s::config::ServerConfig { id: _0, ring: _1, host: _2, listen: _3, client_port: _4, http_port: _5, heartbeat_port: _6, peer_port: _7, .. } = x; let _: &s::types::ServerId = _0; let _: &s::types::RingPosition = _1; let _: &String = _2; let _: &Option<String> = _3; let _: &u16 = _4; let _: &Option<u16> = _5; let _: &u16 = _6; let _: &u16 = _7; }
fn f634(a: &s::config::ServerConfig) -> impl Iterator<Item = (&'static str, u16)> + Clone + use<> { s::config::ServerConfig::tcp_ports(a) }
fn f635(a: &s::config::ServerConfig, b: u16) -> String { s::config::ServerConfig::address(a, b) }
fn f636(x: &s::config::Timing) { let s::config::Timing { heartbeat_interval: _0, failure_timeout: _1, election_timeout: _2, connect_timeout: _3, .. } = x; let _: &s::tick::Span = _0; let _: &s::tick::Span = _1; let _: &s::tick::Span = _2; let _: &s::tick::Span = _3; }
fn f637(a: &s::config::Timing) -> Vec<String> { s::config::Timing::warnings(a) }
fn f638(x: &s::config::TlsConfig) { let s::config::TlsConfig { files: _0, plain: _1, .. } = x; let _: &Option<s::config::TlsFiles> = _0; let _: &s::config::PlainFrom = _1; }
fn f639(a: &s::config::TlsConfig, b: &[s::config::ServerConfig]) -> Option<String> { s::config::TlsConfig::warning(a, b) }
fn f640(x: &s::config::TlsFiles) { let s::config::TlsFiles { certificate: _0, key: _1, .. } = x; let _: &std::path::PathBuf = _0; let _: &std::path::PathBuf = _1; }
fn f641(a: &std::path::Path, b: Option<&std::path::Path>, c: s::types::ServerId) -> std::path::PathBuf { s::config::data_dir(a, b, c) }
fn f642(a: &str) -> Result<Vec<s::config::Secret>, String> { s::config::decode_secrets(a) }
fn f643(a: Option<&std::path::Path>) -> std::path::PathBuf { s::config::find_config(a) }
fn f644(a: &[u8]) -> Option<Vec<u8>> { s::config::hex(a) }
fn f645(a: &std::path::Path) -> Result<s::config::Config, s::config::ConfigError> { s::config::load(a) }
fn f646(a: &s::config::Config, b: Option<&str>, c: &str) -> Result<s::types::ServerId, String> { s::config::own_server(a, b, c) }
fn f647(a: &str, b: &std::path::Path) -> Result<s::config::ParsedConfig, s::config::ConfigError> { s::config::parse(a, b) }
fn f648(a: s::types::GroupId, b: s::types::RingPosition) -> u64 { s::config::rank(a, b) }
fn f649(a: &std::path::Path) -> Result<s::config::ParsedConfig, s::config::ConfigError> { s::config::read(a) }
fn f650(x: &s::doors::Codec) { if let s::doors::Codec::Native { 0: _0, .. } = x { let _: &u16 = _0; } }
fn f651(x: &s::doors::Codec) { if let s::doors::Codec::Web { 0: _0, .. } = x { let _: &s::doors::web::Form = _0; } }
fn f652(x: &s::doors::Codec) { if let s::doors::Codec::Page = *x { } }
const _: s::doors::Codec = s::doors::Codec::FIRST;
const _: s::doors::Codec = s::doors::Codec::LAST;
fn f655(a: s::doors::Codec) -> bool { s::doors::Codec::is_merged(a) }
fn f656(a: s::doors::Codec, b: &str, c: &s::talk::Item<'_>, d: &mut Vec<u8>) { s::doors::Codec::item(a, b, c, d) }
fn f657(a: s::doors::Codec, b: &s::talk::Answer, c: &mut Vec<u8>) { s::doors::Codec::answer(a, b, c) }
fn f658(x: &s::doors::Conversation) { if let s::doors::Conversation::Native { 0: _0, .. } = x { let _: &s::doors::native::Conversation = _0; } }
fn f659(x: &s::doors::Conversation) { if let s::doors::Conversation::Web { 0: _0, .. } = x { let _: &Box<s::doors::web::Conversation> = _0; } }
fn f660<'a>(a: &mut s::doors::Conversation, b: &'a [u8], c: u64, d: &mut Vec<u8>) -> s::doors::Next<'a> { s::doors::Conversation::next(a, b, c, d) }
fn f661(a: &mut s::doors::Conversation, b: &s::talk::Answer, c: &mut Vec<u8>) { s::doors::Conversation::answer(a, b, c) }
fn f662(a: &mut s::doors::Conversation, b: &mut Vec<u8>) { s::doors::Conversation::bar(a, b) }
fn f663(a: &mut s::doors::Conversation, b: &str, c: &mut Vec<u8>) { s::doors::Conversation::show(a, b, c) }
fn f664(a: &s::doors::Conversation) -> bool { s::doors::Conversation::has_wishes(a) }
fn f665(a: &s::doors::Conversation, b: bool) -> bool { s::doors::Conversation::is_owed(a, b) }
fn f666(a: &s::doors::Conversation) -> Option<s::tick::Span> { s::doors::Conversation::patience(a) }
fn f667(a: &mut s::doors::Conversation) -> s::doors::Late { s::doors::Conversation::late(a) }
fn f668(a: &mut s::doors::Conversation, b: u64, c: &mut Vec<u8>) { s::doors::Conversation::pulse(a, b, c) }
fn f669(a: &s::doors::Conversation) -> bool { s::doors::Conversation::is_over(a) }
fn f670(x: &s::doors::Late) { if let s::doors::Late::Busy = *x { } }
fn f671(x: &s::doors::Late) { if let s::doors::Late::Wait = *x { } }
fn f672(x: &s::doors::Late) { if let s::doors::Late::End { 0: _0, .. } = x { let _: &Option<String> = _0; } }
fn f673<'a>(x: &s::doors::Next<'a>) { if let s::doors::Next::Incomplete = *x { } }
fn f674<'a>(x: &s::doors::Next<'a>) { if let s::doors::Next::Complete { 0: _0, 1: _1, .. } = x { let _: &Option<s::doors::Said<'a>> = _0; let _: &usize = _1; } }
fn f675<'a>(x: &s::doors::Next<'a>) { if let s::doors::Next::Busy = *x { } }
fn f676<'a>(x: &s::doors::Next<'a>) { if let s::doors::Next::Invalid { 0: _0, .. } = x { let _: &String = _0; } }
fn f677<'a>(x: &s::doors::Said<'a>) { if let s::doors::Said::Hello { 0: _0, .. } = x { let _: &s::doors::Codec = _0; } }
fn f678<'a>(x: &s::doors::Said<'a>) { if let s::doors::Said::Act { 0: _0, 1: _1, .. } = x { let _: &s::talk::Numbered<'a> = _0; let _: &std::borrow::Cow<'a, [u8]> = _1; } }
fn f679<'a>(x: &s::doors::Said<'a>) { if let s::doors::Said::Ask { 0: _0, .. } = x { let _: &s::talk::Ask = _0; } }
fn f680<'a>(x: &s::doors::Said<'a>) { if let s::doors::Said::Post { 0: _0, .. } = x { let _: &Box<s::agent::resident::Posting> = _0; } }
fn f681<'a>(x: &s::doors::Said<'a>) { if let s::doors::Said::Figures = *x { } }
fn f682(a: &s::doors::native::Conversation) -> bool { s::doors::native::Conversation::is_greeted(a) }
fn f683<'a>(a: &mut s::doors::native::Conversation, b: &'a [u8], c: &mut Vec<u8>) -> s::doors::Next<'a> { s::doors::native::Conversation::next(a, b, c) }
fn f684(a: &s::doors::native::Conversation, b: &s::talk::Answer, c: &mut Vec<u8>) { s::doors::native::Conversation::answer(a, b, c) }
fn f685(x: &s::doors::native::Decoded) { if let s::doors::native::Decoded::Welcome { 0: _0, 1: _1, .. } = x { let _: &u16 = _0; let _: &s::talk::Answer = _1; } }
fn f686(x: &s::doors::native::Decoded) { if let s::doors::native::Decoded::Answer { 0: _0, .. } = x { let _: &s::talk::Answer = _0; } }
fn f687(x: &s::doors::native::Decoded) { if let s::doors::native::Decoded::Unknown { 0: _0, .. } = x { let _: &u8 = _0; } }
fn f688(a: s::doors::native::Decoded) -> Option<s::talk::Answer> { s::doors::native::Decoded::answer(a) }
fn f689<'a>(x: &s::doors::native::Frame<'a>) { if let s::doors::native::Frame::Hello { version: _0, agent: _1, .. } = x { let _: &u16 = _0; let _: &String = _1; } }
fn f690<'a>(x: &s::doors::native::Frame<'a>) { if let s::doors::native::Frame::Act { 0: _0, 1: _1, .. } = x { let _: &s::talk::Numbered<'a> = _0; let _: &&'a [u8] = _1; } }
fn f691<'a>(x: &s::doors::native::Frame<'a>) { if let s::doors::native::Frame::Ask { 0: _0, .. } = x { let _: &s::talk::Ask = _0; } }
fn f692<'a>(x: &s::doors::native::Frame<'a>) { if let s::doors::native::Frame::Unknown { 0: _0, .. } = x { let _: &u8 = _0; } }
const _: u32 = s::doors::native::MAGIC;
const _: (u16, u16) = s::doors::native::VERSIONS;
fn f695(a: u16, b: &[u8]) -> Result<s::doors::native::Decoded, s::wire::Error> { s::doors::native::decode_answer(a, b) }
fn f696(a: u16, b: &[u8]) -> Result<s::doors::native::Frame<'_>, s::wire::Error> { s::doors::native::decode_ask(a, b) }
fn f697(a: u16, b: &s::talk::Answer, c: &mut Vec<u8>) { s::doors::native::encode_answer(a, b, c) }
fn f698(a: &s::talk::Ask, b: &mut Vec<u8>) { s::doors::native::encode_ask(a, b) }
fn f699(a: u16, b: &s::talk::Item<'_>, c: &mut Vec<u8>) { s::doors::native::encode_item(a, b, c) }
fn f700(x: &s::doors::web::Access) { let s::doors::web::Access { names: _0, tokens: _1, message_bytes_max: _2, servers: _3, has_remote_page: _4, .. } = x; let _: &s::doors::web::Names = _0; let _: &s::doors::web::Tokens = _1; let _: &usize = _2; let _: &Vec<(s::types::ServerId, String)> = _3; let _: &bool = _4; }
fn f701(a: std::sync::Arc<s::doors::web::Access>, b: (std::net::IpAddr, s::types::Origin), c: s::talk::Auth) -> s::doors::web::Conversation { s::doors::web::Conversation::new(a, b, c) }
fn f702(a: &s::doors::web::Conversation) -> bool { s::doors::web::Conversation::has_wishes(a) }
fn f703(a: &s::doors::web::Conversation) -> bool { s::doors::web::Conversation::is_asked(a) }
fn f704(a: &s::doors::web::Conversation) -> bool { s::doors::web::Conversation::is_idle(a) }
fn f705(a: &s::doors::web::Conversation) -> bool { s::doors::web::Conversation::is_over(a) }
fn f706(a: &mut s::doors::web::Conversation) -> s::doors::Late { s::doors::web::Conversation::late(a) }
fn f707(a: &mut s::doors::web::Conversation, b: u64, c: &mut Vec<u8>) { s::doors::web::Conversation::pulse(a, b, c) }
fn f708<'a>(a: &mut s::doors::web::Conversation, b: &'a [u8], c: u64, d: &mut Vec<u8>) -> s::doors::Next<'a> { s::doors::web::Conversation::next(a, b, c, d) }
fn f709(a: &mut s::doors::web::Conversation, b: &mut Vec<u8>) { s::doors::web::Conversation::bar(a, b) }
fn f710(a: &mut s::doors::web::Conversation, b: &str, c: &mut Vec<u8>) { s::doors::web::Conversation::show(a, b, c) }
fn f711(a: &mut s::doors::web::Conversation, b: &s::talk::Answer, c: &mut Vec<u8>) { s::doors::web::Conversation::answer(a, b, c) }
fn f712(x: &s::doors::web::Form) { if let s::doors::web::Form::Json = *x { } }
fn f713(x: &s::doors::web::Form) { if let s::doors::web::Form::Sse = *x { } }
fn f714(x: &s::doors::web::Form) { if let s::doors::web::Form::Raw = *x { } }
fn f715(x: &s::doors::web::Form) { if let s::doors::web::Form::Socket = *x { } }
const _: s::doors::web::Form = s::doors::web::Form::LAST;
fn f717(a: s::doors::web::Form) -> &'static str { s::doors::web::Form::content_type(a) }
fn f718(a: s::doors::web::Form, b: &str, c: &s::talk::Item<'_>, d: &mut Vec<u8>) { s::doors::web::Form::item(a, b, c, d) }
fn f719(a: s::doors::web::Form, b: &str, c: &str, d: u64, e: &mut Vec<u8>) { s::doors::web::Form::event(a, b, c, d, e) }
fn f720<'a>(a: impl IntoIterator<Item = &'a str>, b: impl IntoIterator<Item = &'a str>) -> s::doors::web::Names { s::doors::web::Names::new(a, b) }
fn f721(x: &s::doors::web::Tokens) { let s::doors::web::Tokens { 0: _0, .. } = x; let _: &Vec<s::config::Secret> = _0; }
fn f722(x: &s::doors::web::hooks::Hooked) { let s::doors::web::hooks::Hooked { notice: _0, once: _1, .. } = x; let _: &Option<s::talk::Notice<'static>> = _0; let _: &Option<String> = _1; }
fn f723(x: &s::doors::web::hooks::Sender) { if let s::doors::web::hooks::Sender::Alertmanager = *x { } }
fn f724(x: &s::doors::web::hooks::Sender) { if let s::doors::web::hooks::Sender::Grafana = *x { } }
fn f725(x: &s::doors::web::hooks::Sender) { if let s::doors::web::hooks::Sender::Github = *x { } }
fn f726(x: &s::doors::web::hooks::Sender) { if let s::doors::web::hooks::Sender::Gitlab = *x { } }
fn f727(x: &s::doors::web::hooks::Sender) { if let s::doors::web::hooks::Sender::Slack = *x { } }
const _: [s::doors::web::hooks::Sender; 5] = s::doors::web::hooks::Sender::ALL;
fn f729(a: s::doors::web::hooks::Sender) -> &'static str { s::doors::web::hooks::Sender::name(a) }
fn f730(a: s::doors::web::hooks::Sender, b: &dyn Fn(&str) -> Option<String>, c: &[u8], d: usize) -> Result<s::doors::web::hooks::Hooked, String> { s::doors::web::hooks::read(a, b, c, d) }
fn f731(a: &mut s::doors::web::page::Speaker, b: &s::talk::Answer) { s::doors::web::page::Speaker::hear(a, b) }
fn f732(a: &mut s::doors::web::page::Speaker, b: &s::doors::Said<'_>) { s::doors::web::page::Speaker::say(a, b) }
fn f733(a: &mut s::doors::web::page::Speaker) -> bool { s::doors::web::page::Speaker::pulse(a) }
fn f734(a: &[u8], b: &s::doors::web::page::Speaker) -> Result<s::doors::Said<'static>, String> { s::doors::web::page::asked::read(a, b) }
const _: (&str, &str) = s::doors::web::page::files::WORKER;
fn f736() -> (&'static str, &'static str) { s::doors::web::page::files::document() }
fn f737(a: &str) -> Option<(&'static str, &'static str)> { s::doors::web::page::files::file(a) }
fn f738(a: &[(s::types::ServerId, String)]) -> String { s::doors::web::page::files::policy(a) }
fn f739(a: &s::talk::Answer, b: &[(s::types::ServerId, String)], c: &mut Vec<u8>) { s::doors::web::page::told::answer(a, b, c) }
fn f740(a: &s::talk::Item<'_>, b: &mut Vec<u8>) { s::doors::web::page::told::item(a, b) }
fn f741(a: &mut s::figures::Page, b: &str, c: &str, d: impl std::fmt::Display) { s::figures::Page::gauge(a, b, c, d) }
fn f742(a: &mut s::figures::Page, b: &str, c: &str, d: impl std::fmt::Display) { s::figures::Page::counter(a, b, c, d) }
fn f743<T: std::fmt::Display>(a: &mut s::figures::Page, b: &str, c: &str, d: &str, e: &str, f: impl IntoIterator<Item = (impl std::fmt::Display, T)>) { s::figures::Page::each(a, b, c, d, e, f) }
fn f744(a: &mut s::figures::Page, b: &str, c: &str, d: &s::figures::Times) { s::figures::Page::times(a, b, c, d) }
fn f745(a: s::figures::Page) -> String { s::figures::Page::into_text(a) }
fn f746(a: &mut s::figures::Times, b: s::tick::Span) { s::figures::Times::note(a, b) }
fn f747(a: u64) -> f64 { s::figures::seconds(a) }
fn f748(x: &s::keep::Holdings) { let s::keep::Holdings { first: _0, marks: _1, .. } = x; let _: &s::types::LogIndex = _0; let _: &Vec<s::keep::Mark> = _1; }
fn f749(x: &s::keep::KeepJob) { if let s::keep::KeepJob::Make { index: _0, digest: _1, .. } = x { let _: &s::types::LogIndex = _0; let _: &u64 = _1; } }
fn f750(x: &s::keep::KeepJob) { if let s::keep::KeepJob::Trim { index: _0, .. } = x { let _: &s::types::LogIndex = _0; } }
fn f751(x: &s::keep::KeepJob) { if let s::keep::KeepJob::Store { id: _0, offset: _1, bytes: _2, .. } = x { let _: &s::cluster::message::CheckpointId = _0; let _: &u64 = _1; let _: &s::types::Blob = _2; } }
fn f752(x: &s::keep::KeepJob) { if let s::keep::KeepJob::Begun { index: _0, taken: _1, .. } = x { let _: &s::types::LogIndex = _0; let _: &bool = _1; } }
fn f753(x: &s::keep::KeepJob) { if let s::keep::KeepJob::Read { token: _0, id: _1, offset: _2, .. } = x { let _: &u64 = _0; let _: &Option<s::cluster::message::CheckpointId> = _1; let _: &u64 = _2; } }
fn f754(x: &s::keep::Kept) { if let s::keep::Kept::Made { id: _0, .. } = x { let _: &s::cluster::message::CheckpointId = _0; } }
fn f755(x: &s::keep::Kept) { if let s::keep::Kept::Unmade { index: _0, why: _1, .. } = x { let _: &s::types::LogIndex = _0; let _: &String = _1; } }
fn f756(x: &s::keep::Kept) { if let s::keep::Kept::Differs { index: _0, live: _1, made: _2, .. } = x { let _: &s::types::LogIndex = _0; let _: &u64 = _1; let _: &u64 = _2; } }
fn f757(x: &s::keep::Kept) { if let s::keep::Kept::Stored { id: _0, next: _1, .. } = x { let _: &s::cluster::message::CheckpointId = _0; let _: &u64 = _1; } }
fn f758(x: &s::keep::Kept) { if let s::keep::Kept::Installed { id: _0, members: _1, state: _2, .. } = x { let _: &s::cluster::message::CheckpointId = _0; let _: &s::cluster::message::Entry = _1; let _: &Box<s::chat::State> = _2; } }
fn f759(x: &s::keep::Kept) { if let s::keep::Kept::Piece { token: _0, piece: _1, .. } = x { let _: &u64 = _0; let _: &Option<(s::cluster::message::CheckpointId, u64, s::types::Blob)> = _1; } }
fn f760(x: &s::keep::Kept) { if let s::keep::Kept::Holdings { 0: _0, .. } = x { let _: &s::keep::Holdings = _0; } }
fn f761(x: &s::keep::Kept) { if let s::keep::Kept::Damaged { group: _0, holes: _1, what: _2, .. } = x { let _: &s::types::GroupId = _0; let _: &Vec<s::cluster::message::Hole> = _1; let _: &String = _2; } }
fn f762(x: &s::keep::Kept) { if let s::keep::Kept::Space { 0: _0, .. } = x { let _: &s::log::disk::Space = _0; } }
fn f763(x: &s::keep::Kept) { if let s::keep::Kept::Said { level: _0, text: _1, .. } = x { let _: &s::node::Level = _0; let _: &String = _1; } }
fn f764(x: &s::keep::Mark) { let s::keep::Mark { index: _0, age_ms: _1, bytes_after: _2, .. } = x; let _: &s::types::LogIndex = _0; let _: &u64 = _1; let _: &u64 = _2; }
fn f765<D: s::log::disk::Disk>(a: D, b: s::types::DirectoryId, c: s::log::index::entries::SharedIndex, d: s::log::reader::LogReader<D>, e: s::log::checkpoint::Checkpoints<D>) -> s::keep::keeper::Keeper<D> { s::keep::keeper::Keeper::new(a, b, c, d, e) }
fn f766<D: s::log::disk::Disk>(a: &mut s::keep::keeper::Keeper<D>, b: s::keep::KeepJob) { s::keep::keeper::Keeper::take(a, b) }
fn f767<D: s::log::disk::Disk>(a: &mut s::keep::keeper::Keeper<D>) -> Option<s::keep::Kept> { s::keep::keeper::Keeper::answer(a) }
fn f768<D: s::log::disk::Disk>(a: &mut s::keep::keeper::Keeper<D>) -> std::io::Result<()> { s::keep::keeper::Keeper::look_at_space(a) }
fn f769<D: s::log::disk::Disk>(a: &mut s::keep::keeper::Keeper<D>) -> std::io::Result<s::keep::keeper::KeeperStep> { s::keep::keeper::Keeper::step(a) }
fn f770<D: s::log::disk::Disk>(a: &s::keep::keeper::Keeper<D>) -> bool { s::keep::keeper::Keeper::is_wanted(a) }
fn f771<D: s::log::disk::Disk>(a: &mut s::keep::keeper::Keeper<D>, b: s::tick::Span) { s::keep::keeper::Keeper::scrub_within(a, b) }
fn f772(x: &s::keep::keeper::KeeperStep) { if let s::keep::keeper::KeeperStep::More = *x { } }
fn f773(x: &s::keep::keeper::KeeperStep) { if let s::keep::keeper::KeeperStep::Rest { 0: _0, .. } = x { let _: &s::tick::Span = _0; } }
fn f774(x: &s::keep::offline::Closed) { if let s::keep::offline::Closed::Unreadable { 0: _0, .. } = x { let _: &String = _0; } }
fn f775(x: &s::keep::offline::Closed) { if let s::keep::offline::Closed::Damaged { 0: _0, .. } = x { let _: &String = _0; } }
fn f776<D>(x: &s::keep::offline::Offline<D>) { let s::keep::offline::Offline { disk: _0, identity: _1, .. } = x; let _: &D = _0; let _: &s::log::data_directory::DirectoryIdentity = _1; }
fn f777(x: &s::keep::offline::dump::DumpRange) { let s::keep::offline::dump::DumpRange { from: _0, to: _1, .. } = x; let _: &Option<s::types::LogIndex> = _0; let _: &Option<s::types::LogIndex> = _1; }
fn f778<D: s::log::disk::Disk>(a: &s::keep::offline::Offline<D>, b: &s::keep::offline::dump::DumpRange, c: &mut dyn FnMut(&s::keep::offline::fields::Fields) -> bool) -> Result<(), s::log::recovery::OpenError> { s::keep::offline::dump::dump(a, b, c) }
fn f779(x: &s::keep::offline::fields::FieldValue) { if let s::keep::offline::fields::FieldValue::Number { 0: _0, .. } = x { let _: &u64 = _0; } }
fn f780(x: &s::keep::offline::fields::FieldValue) { if let s::keep::offline::fields::FieldValue::Flag { 0: _0, .. } = x { let _: &bool = _0; } }
fn f781(x: &s::keep::offline::fields::FieldValue) { if let s::keep::offline::fields::FieldValue::Text { 0: _0, .. } = x { let _: &String = _0; } }
fn f782(x: &s::keep::offline::fields::FieldValue) { if let s::keep::offline::fields::FieldValue::Rows { 0: _0, .. } = x { let _: &Vec<s::keep::offline::fields::Fields> = _0; } }
fn f783() -> s::keep::offline::fields::Fields { s::keep::offline::fields::Fields::new() }
fn f784(a: s::keep::offline::fields::Fields, b: &'static str, c: u64) -> s::keep::offline::fields::Fields { s::keep::offline::fields::Fields::number(a, b, c) }
fn f785(a: s::keep::offline::fields::Fields, b: &'static str, c: impl Into<String>) -> s::keep::offline::fields::Fields { s::keep::offline::fields::Fields::text(a, b, c) }
fn f786(a: s::keep::offline::fields::Fields, b: &'static str, c: &[u8]) -> s::keep::offline::fields::Fields { s::keep::offline::fields::Fields::hex(a, b, c) }
fn f787(a: s::keep::offline::fields::Fields, b: &'static str, c: s::keep::offline::fields::FieldValue) -> s::keep::offline::fields::Fields { s::keep::offline::fields::Fields::with(a, b, c) }
fn f788(a: s::keep::offline::fields::Fields, b: s::keep::offline::fields::Fields) -> s::keep::offline::fields::Fields { s::keep::offline::fields::Fields::and(a, b) }
fn f789<'s>(a: &'s s::keep::offline::fields::Fields, b: &str) -> Option<&'s s::keep::offline::fields::FieldValue> { s::keep::offline::fields::Fields::get(a, b) }
fn f790(a: &s::keep::offline::fields::Fields) -> String { s::keep::offline::fields::Fields::line(a) }
fn f791(a: &s::keep::offline::fields::Fields) -> String { s::keep::offline::fields::Fields::json(a) }
fn f792(a: &std::path::Path) -> Result<(s::keep::offline::Offline<s::log::disk::read_only::ReadOnly>, bool), s::keep::offline::Closed> { s::keep::offline::open(a) }
fn f793(x: &s::keep::offline::verify::Finding) { let s::keep::offline::verify::Finding { weight: _0, file: _1, offset: _2, text: _3, .. } = x; let _: &s::keep::offline::verify::Weight = _0; let _: &String = _1; let _: &u64 = _2; let _: &String = _3; }
fn f794(a: &s::keep::offline::verify::Finding) -> String { s::keep::offline::verify::Finding::line(a) }
fn f795(a: &s::keep::offline::verify::Finding) -> s::keep::offline::fields::Fields { s::keep::offline::verify::Finding::fields(a) }
fn f796(x: &s::keep::offline::verify::Summary) { let s::keep::offline::verify::Summary { identity: _0, segments: _1, records: _2, entries: _3, indexes: _4, checkpoints: _5, log: _6, damaged: _7, unreadable: _8, .. } = x; let _: &s::log::data_directory::DirectoryIdentity = _0; let _: &usize = _1; let _: &u64 = _2; let _: &u64 = _3; let _: &usize = _4; let _: &Vec<s::types::LogIndex> = _5; let _: &Option<s::log::recovery::dry_run::DryRun> = _6; let _: &u64 = _7; let _: &u64 = _8; }
fn f797(a: &s::keep::offline::verify::Summary) -> &'static str { s::keep::offline::verify::Summary::verdict(a) }
fn f798(a: &s::keep::offline::verify::Summary) -> u8 { s::keep::offline::verify::Summary::exit_code(a) }
fn f799(a: &s::keep::offline::verify::Summary) -> String { s::keep::offline::verify::Summary::text(a) }
fn f800(a: &s::keep::offline::verify::Summary) -> s::keep::offline::fields::Fields { s::keep::offline::verify::Summary::fields(a) }
fn f801(x: &s::keep::offline::verify::Weight) { if let s::keep::offline::verify::Weight::Note = *x { } }
fn f802(x: &s::keep::offline::verify::Weight) { if let s::keep::offline::verify::Weight::Torn = *x { } }
fn f803(x: &s::keep::offline::verify::Weight) { if let s::keep::offline::verify::Weight::Unreadable = *x { } }
fn f804(x: &s::keep::offline::verify::Weight) { if let s::keep::offline::verify::Weight::Damage = *x { } }
fn f805<D: s::log::disk::Disk>(a: &s::keep::offline::Offline<D>, b: &mut dyn FnMut(&s::keep::offline::verify::Finding)) -> s::keep::offline::verify::Summary { s::keep::offline::verify::verify(a, b) }
fn f806<D: s::log::disk::Disk>(x: &s::keep::open::OpenedData<D>) { let s::keep::open::OpenedData { log: _0, reader: _1, keeper: _2, recovered: _3, state: _4, report: _5, notes: _6, .. } = x; let _: &s::log::writer::Log<D> = _0; let _: &s::log::reader::LogReader<D> = _1; let _: &s::keep::keeper::Keeper<D> = _2; let _: &s::log::Recovered = _3; let _: &s::chat::State = _4; let _: &s::log::recovery::RecoveryReport = _5; let _: &Vec<String> = _6; }
fn f807<D: s::log::disk::Disk>(a: D, b: s::types::DirectoryId, c: s::log::recovery::LogOptions) -> Result<s::keep::open::OpenedData<D>, s::log::recovery::OpenError> { s::keep::open::OpenedData::open(a, b, c) }
fn f808(x: &s::keep::thread::KeepWorker) { let s::keep::thread::KeepWorker { jobs: _0, answers: _1, thread: _2, .. } = x; let _: &s::mailbox::Sender<s::keep::KeepJob> = _0; let _: &crossbeam_channel::Receiver<Result<s::keep::Kept, String>> = _1; let _: &std::thread::JoinHandle<()> = _2; }
fn f809(a: s::keep::thread::KeepWorker) { s::keep::thread::KeepWorker::stop(a) }
fn f810<D: s::log::disk::Disk>(a: s::keep::keeper::Keeper<D>, b: s::log::threads::Notify) -> std::io::Result<s::keep::thread::KeepWorker> { s::keep::thread::spawn(a, b) }
const _: usize = s::limits::ACCEPTS_PER_TURN;
const _: i32 = s::limits::ACCEPT_QUEUE;
const _: s::tick::Span = s::limits::ACCEPT_REST;
const _: usize = s::limits::ACCOUNTS_MAX;
const _: usize = s::limits::ACCOUNTS_PER_PAGE;
const _: s::tick::Span = s::limits::ACCOUNT_CHANGES_AHEAD;
const _: usize = s::limits::ACCOUNT_CHANGES_MAX;
const _: s::tick::Span = s::limits::ACCOUNT_CHANGE_TIME;
const _: usize = s::limits::AGENTS_MAX;
const _: s::tick::Span = s::limits::AGENT_PATIENCE;
const _: usize = s::limits::AGENT_ROOMS_MAX;
const _: s::tick::Span = s::limits::AGE_STEP_MAX;
const _: s::tick::Span = s::limits::AMEND_WITHIN;
const _: usize = s::limits::ANSWERS_MAX;
const _: usize = s::limits::APPEND_BYTES_MAX;
const _: usize = s::limits::APPEND_ENTRIES_MAX;
const _: usize = s::limits::APPEND_PLACES_FOR_VOTES;
const _: usize = s::limits::APPLIES_PER_TURN;
const _: usize = s::limits::BANS_MAX;
const _: usize = s::limits::BLOCKS_BYTES_MAX;
const _: usize = s::limits::BLOCK_BYTES;
const _: usize = s::limits::CATCH_UP_ROUNDS;
const _: u64 = s::limits::CAUGHT_UP_ENTRIES;
const _: u64 = s::limits::CERTIFICATE_FILE_BYTES_MAX;
const _: i64 = s::limits::CERTIFICATE_SOON_DAYS;
const _: usize = s::limits::CHANGES_REMEMBERED_MAX;
const _: s::tick::Span = s::limits::CHANGE_REMEMBERED;
const _: usize = s::limits::CHECKPOINTS_FEW;
const _: usize = s::limits::CHECKPOINTS_MANY;
const _: u64 = s::limits::CHECKPOINTS_PART;
const _: usize = s::limits::CHECKPOINT_BLOCK_BYTES;
const _: usize = s::limits::CHECKPOINT_HEAD_BYTES_MAX;
const _: usize = s::limits::CHECKPOINT_PIECE_BYTES_MAX;
const _: s::tick::Span = s::limits::CHECKPOINT_REST;
const _: s::tick::Span = s::limits::CHECKPOINT_TIMEOUT;
const _: s::tick::Span = s::limits::CHOSEN_FOR;
const _: usize = s::limits::CLIENTS_INPUT_BYTES_MAX;
const _: usize = s::limits::CLIENTS_OUTPUT_BYTES_MAX;
const _: usize = s::limits::CLIENTS_SENT_TO_PER_TURN;
const _: s::tick::Span = s::limits::CLIENT_BACKOFF_MAX;
const _: s::tick::Span = s::limits::CLIENT_BACKOFF_MIN;
const _: s::tick::Span = s::limits::CLIENT_BUSY_REST;
const _: usize = s::limits::CLIENT_CALLS_MAX;
const _: s::tick::Span = s::limits::CLIENT_CLOSE_TIMEOUT;
const _: s::tick::Span = s::limits::CLIENT_CONNECT_TIMEOUT;
const _: usize = s::limits::CLIENT_EVENTS_MAX;
const _: usize = s::limits::CLIENT_FRAMES_PER_TURN;
const _: usize = s::limits::CLIENT_FRAME_BYTES_MAX;
const _: usize = s::limits::CLIENT_HANDSHAKE_READS_PER_TURN;
const _: usize = s::limits::CLIENT_HELD_TEXTS_MAX;
const _: s::tick::Span = s::limits::CLIENT_HELLO_TIMEOUT;
const _: usize = s::limits::CLIENT_HISTORY_LINES_MAX;
const _: s::tick::Span = s::limits::CLIENT_IDLE_PING;
const _: usize = s::limits::CLIENT_INFLIGHT_BYTES_MAX;
const _: usize = s::limits::CLIENT_LARGE_BYTES;
const _: usize = s::limits::CLIENT_LINES_AHEAD_MAX;
const _: u64 = s::limits::CLIENT_LINE_BYTES_PER_S;
const _: s::tick::Span = s::limits::CLIENT_PONG_TIMEOUT;
const _: usize = s::limits::CLIENT_QUESTIONS_MAX;
const _: usize = s::limits::CLIENT_QUESTIONS_PER_TURN;
const _: s::tick::Span = s::limits::CLIENT_QUORUM_RETRY;
const _: usize = s::limits::CLIENT_READ_BYTES_PER_TURN;
const _: s::tick::Span = s::limits::CLIENT_RESEND_AFTER;
const _: s::tick::Span = s::limits::CLIENT_RESEND_REST;
const _: s::tick::Span = s::limits::CLIENT_SEEN_REST;
const _: usize = s::limits::CLIENT_SEND_BYTES_PER_TURN;
const _: usize = s::limits::CLIENT_SERVERS_MAX;
const _: s::tick::Span = s::limits::CLIENT_SILENCE;
const _: s::tick::Span = s::limits::CLIENT_SILENCE_LARGE;
const _: usize = s::limits::CLIENT_SOCKET_BYTES;
const _: usize = s::limits::CLIENT_WAITING_BYTES_MAX;
const _: usize = s::limits::CLIENT_WAITING_MAX;
const _: usize = s::limits::CLUSTER_NAME_BYTES_MAX;
const _: usize = s::limits::COMMANDS_FEW;
const _: s::tick::Span = s::limits::COMMIT_HOLD;
const _: s::tick::Span = s::limits::COMPLAINT_INTERVAL;
const _: usize = s::limits::CONNECTIONS_FEW;
const _: usize = s::limits::CONNECTIONS_MAX;
const _: usize = s::limits::CONNECTIONS_PER_ADDRESS_MAX;
const _: usize = s::limits::CONNECTIONS_PER_NETWORK_MAX;
const _: u64 = s::limits::CONNECTS_AHEAD;
const _: s::tick::Span = s::limits::CONNECT_TIME;
const _: usize = s::limits::DAMAGED_PLACES_MAX;
const _: usize = s::limits::DAMAGE_LOOKAHEAD;
const _: usize = s::limits::DATAGRAMS_PER_TURN;
const _: usize = s::limits::DATAGRAM_BYTES_MAX;
const _: usize = s::limits::DEDUP_KEYS_MAX;
const _: usize = s::limits::DELETED_MAX;
const _: usize = s::limits::DESCRIPTORS_FIXED;
const _: s::tick::Span = s::limits::DESCRIPTORS_PATIENCE;
const _: usize = s::limits::DESCRIPTORS_RESERVED;
const _: s::tick::Span = s::limits::DESCRIPTORS_RETRY;
const _: s::tick::Span = s::limits::DIAL_REST_MAX;
const _: usize = s::limits::DIGESTS_KEPT;
const _: u64 = s::limits::DIGEST_EVERY;
const _: usize = s::limits::DIRECT_NAME_BYTES_MAX;
const _: usize = s::limits::DIRECT_PEOPLE_MAX;
const _: s::tick::Span = s::limits::DISK_FULL_REST;
const _: u64 = s::limits::DISK_KEPT_FREE_BYTES;
const _: s::tick::Span = s::limits::DISK_LOOK;
const _: u64 = s::limits::DISK_MARGIN_BYTES;
const _: usize = s::limits::EDITED_MAX;
const _: u32 = s::limits::ELECTION_BACKOFF_MAX;
const _: usize = s::limits::ENTRY_CACHE_BYTES_MAX;
const _: usize = s::limits::ENTRY_CACHE_SPARE_BYTES_MAX;
const _: usize = s::limits::ENTRY_COMMANDS_BYTES_MAX;
const _: usize = s::limits::ENTRY_COMMANDS_MAX;
const _: usize = s::limits::ENTRY_OVERHEAD_BYTES;
const _: usize = s::limits::EVENTS_PER_TURN;
const _: usize = s::limits::FETCH_BYTES_MAX;
const _: usize = s::limits::FETCH_ENTRIES_MAX;
const _: s::tick::Span = s::limits::FETCH_REST;
const _: s::tick::Span = s::limits::FETCH_TIMEOUT;
const _: s::tick::Span = s::limits::FORGET_KEYS_INTERVAL;
const _: usize = s::limits::FORGET_KEYS_MAX;
const _: s::tick::Span = s::limits::FORMATION_REPORT_INTERVAL;
const _: usize = s::limits::FRAMES_PER_TURN;
const _: usize = s::limits::HANDSHAKES_MAX;
const _: usize = s::limits::HANDSHAKE_BYTES_MAX;
const _: s::tick::Span = s::limits::HAND_OVER_REST;
const _: s::tick::Span = s::limits::HAND_OVER_TIMEOUT;
const _: usize = s::limits::HASHES_MAX;
const _: s::tick::Span = s::limits::HEARTBEAT_INTERVAL_MIN;
const _: usize = s::limits::HELD_BYTES_MAX;
const _: usize = s::limits::HELLO_BYTES_MAX;
const _: s::tick::Span = s::limits::HELLO_TIMEOUT;
const _: usize = s::limits::HTTP_BODY_BYTES_MAX;
const _: usize = s::limits::HTTP_CHUNKS_MAX;
const _: usize = s::limits::HTTP_CHUNK_HEAD_BYTES_MAX;
const _: usize = s::limits::HTTP_HEADERS_MAX;
const _: usize = s::limits::HTTP_HEAD_BYTES_MAX;
const _: usize = s::limits::HTTP_ROOMS_MAX;
const _: s::tick::Span = s::limits::HTTP_TIMEOUT;
const _: usize = s::limits::IMAGE_CHANGES_MAX;
const _: usize = s::limits::IMAGE_KEYS_MAX;
const _: usize = s::limits::IMAGE_NAMES_MAX;
const _: usize = s::limits::IMAGE_ORIGINS_MAX;
const _: usize = s::limits::IMAGE_OUTCOMES_MAX;
const _: usize = s::limits::IMAGE_ROW_BYTES_MAX;
const _: usize = s::limits::IMAGE_SAID_MAX;
const _: usize = s::limits::INDEX_BLOCKS_KEPT;
const _: usize = s::limits::INDEX_ITEMS_HELD;
const _: usize = s::limits::INFLIGHT_BYTES_MAX;
const _: usize = s::limits::INPUT_BYTES_FEW;
const _: usize = s::limits::INVITATIONS_MAX;
const _: usize = s::limits::ITEM_PLACE_BYTES;
const _: usize = s::limits::KEEP_JOBS_MAX;
const _: s::tick::Span = s::limits::KEEP_LOOK;
const _: usize = s::limits::KEYS_PER_ACCOUNT_MAX;
const _: usize = s::limits::KEY_LABEL_BYTES_MAX;
const _: u64 = s::limits::LAMPORT_STEP_MAX;
const _: s::tick::Span = s::limits::LATE_WAKE;
const _: s::tick::Span = s::limits::LINGER_TIMEOUT;
const _: u32 = s::limits::LINK_BYTES_KEPT;
const _: s::tick::Span = s::limits::LOGIN_TRIES_AHEAD;
const _: u64 = s::limits::LOGIN_TRIES_SHARED;
const _: s::tick::Span = s::limits::LOGIN_TRY_TIME;
const _: usize = s::limits::LOG_BATCH_BYTES_MAX;
const _: usize = s::limits::LOG_LINES_MAX;
const _: usize = s::limits::LOG_UNSYNCED_BYTES_MAX;
const _: s::tick::Span = s::limits::MARKS_INTERVAL;
const _: usize = s::limits::MARKS_MAX;
const _: usize = s::limits::MARKS_PER_COMMAND;
const _: s::tick::Span = s::limits::MARKS_SOON;
const _: usize = s::limits::MENTIONS_MAX;
const _: u32 = s::limits::MESSAGES_PER_SECOND_DEFAULT;
const _: usize = s::limits::MESSAGE_BYTES_CEILING;
const _: usize = s::limits::MESSAGE_BYTES_DEFAULT;
const _: usize = s::limits::NAME_BYTES_MAX;
const _: s::tick::Span = s::limits::NAME_RELEASE;
const _: usize = s::limits::NOTICE_KEY_BYTES_MAX;
const _: usize = s::limits::NOTICE_LINE_BYTES_MAX;
const _: usize = s::limits::NOTICE_LINK_BYTES_MAX;
const _: s::tick::Span = s::limits::NO_QUORUM_NOTICE;
const _: usize = s::limits::OFFLINE_PLACES_MAX;
const _: usize = s::limits::OUTCOMES_FEW;
const _: usize = s::limits::OUTCOMES_MAX;
const _: usize = s::limits::OUTPUT_BYTES_FEW;
const _: usize = s::limits::OUTPUT_BYTES_MAX;
const _: (s::tick::Span, s::tick::Span) = s::limits::PASSED_OVER;
const _: (usize, usize) = s::limits::PASSWORD_BYTES;
const _: usize = s::limits::PASSWORD_HASH_BYTES_MAX;
const _: usize = s::limits::PAST_CHANGES_MAX;
const _: usize = s::limits::PAST_EVENTS_MAX;
const _: s::tick::Span = s::limits::PAST_SAMPLE;
const _: s::tick::Span = s::limits::PAST_TIME;
const _: usize = s::limits::PAYLOAD_BYTES_MAX;
const _: usize = s::limits::PEER_ACCEPTS_PER_TURN;
const _: usize = s::limits::PEER_FRAME_BYTES_MAX;
const _: usize = s::limits::PEER_OUTPUT_BYTES_MAX;
const _: usize = s::limits::PEER_READ_BYTES_PER_TURN;
const _: usize = s::limits::PEOPLE_PER_ROOM_MAX;
const _: usize = s::limits::PIECES_KEPT_BYTES;
const _: s::tick::Span = s::limits::PREFERRED_AFTER;
const _: s::tick::Span = s::limits::PRESENCE_REST;
const _: s::tick::Span = s::limits::PREWRITE_PAUSE;
const _: s::tick::Span = s::limits::PREWRITE_RETRY;
const _: usize = s::limits::PREWRITE_STEP_BYTES;
const _: usize = s::limits::PREWRITE_SYNC_BYTES;
const _: s::tick::Span = s::limits::PULSE;
const _: usize = s::limits::QUESTIONS_PER_TURN;
const _: usize = s::limits::REACTION_BYTES_MAX;
const _: usize = s::limits::READER_QUESTIONS_MAX;
const _: usize = s::limits::READS_WAITING_MAX;
const _: usize = s::limits::READ_BYTES_LEAST;
const _: usize = s::limits::READ_BYTES_MAX;
const _: usize = s::limits::READ_BYTES_PER_TURN;
const _: usize = s::limits::READ_ENTRIES_MAX;
const _: usize = s::limits::READ_FILES_MAX;
const _: u64 = s::limits::READ_GAP_BYTES;
const _: usize = s::limits::READ_INDEXES_MAX;
const _: usize = s::limits::READ_JOBS_MAX;
const _: s::tick::Span = s::limits::READ_RETRY;
const _: usize = s::limits::READ_SEGMENTS_MAX;
const _: s::tick::Span = s::limits::READ_TIMEOUT;
const _: usize = s::limits::READ_TRIES;
const _: u64 = s::limits::READ_WINDOW_BYTES;
const _: usize = s::limits::RECENT_MAX;
const _: usize = s::limits::RECORD_BYTES_MAX;
const _: usize = s::limits::RECORD_HEADER_BYTES;
const _: usize = s::limits::RECORD_PAYLOAD_BYTES_MAX;
const _: s::tick::Span = s::limits::REGISTER_TIME;
const _: usize = s::limits::REMINDERS_MAX;
const _: usize = s::limits::REMINDER_BYTES_MAX;
const _: (s::tick::Span, s::tick::Span) = s::limits::REMINDER_EVERY;
const _: usize = s::limits::REMINDER_REPEATS_MAX;
const _: s::tick::Span = s::limits::RENAMES_AHEAD;
const _: s::tick::Span = s::limits::RENAMES_AHEAD_OF_ONE;
const _: s::tick::Span = s::limits::RENAME_ITEM_TIME;
const _: s::tick::Span = s::limits::RETENTION_AGE_MIN;
const _: u64 = s::limits::RETENTION_SEGMENTS_MIN;
const _: usize = s::limits::ROOMS_MAX;
const _: usize = s::limits::ROOMS_PER_KEY_MAX;
const _: u32 = s::limits::ROOMS_PER_ORIGIN_MAX;
const _: usize = s::limits::ROOMS_PER_SESSION_MAX;
const _: usize = s::limits::ROOM_NAME_BYTES_MAX;
const _: s::tick::Span = s::limits::SCRUB_PERIOD;
const _: s::tick::Span = s::limits::SCRUB_REST_MAX;
const _: usize = s::limits::SCRUB_STEP_BYTES;
const _: s::tick::Span = s::limits::SEAL_AFTER;
const _: usize = s::limits::SEARCHES_MAX;
const _: usize = s::limits::SEARCH_ANSWER_BYTES;
const _: usize = s::limits::SEARCH_BYTES;
const _: usize = s::limits::SEARCH_ENTRIES;
const _: usize = s::limits::SEARCH_HITS;
const _: usize = s::limits::SEARCH_SEGMENT_BYTES;
const _: usize = s::limits::SEARCH_WORDS_BYTES_MAX;
const _: usize = s::limits::SEARCH_WORDS_MAX;
const _: usize = s::limits::SECRETS_MAX;
const _: usize = s::limits::SECRET_BYTES_MIN;
const _: u64 = s::limits::SECRET_FILE_BYTES_MAX;
const _: u64 = s::limits::SEGMENT_BYTES_DEFAULT;
const _: u64 = s::limits::SEGMENT_BYTES_MAX;
const _: u64 = s::limits::SEGMENT_BYTES_MIN;
const _: u64 = s::limits::SEGMENT_BYTES_PER_ITEM;
const _: usize = s::limits::SEND_BYTES_PER_TURN;
const _: usize = s::limits::SERVERS_MAX;
const _: usize = s::limits::SERVER_ID_BYTES_MAX;
const _: usize = s::limits::SESSIONS_MAX;
const _: u32 = s::limits::SESSIONS_PER_ORIGIN_MAX;
const _: s::tick::Span = s::limits::SESSION_EXPIRY_DEFAULT;
const _: usize = s::limits::SESSION_RESULTS_MAX;
const _: s::tick::Span = s::limits::STOP_PATIENCE;
const _: s::tick::Span = s::limits::STOP_TIMEOUT;
const _: usize = s::limits::SUBSCRIPTIONS_PER_CONNECTION_MAX;
const _: usize = s::limits::TAIL_BYTES_MAX;
const _: u64 = s::limits::TIMEOUT_HEARTBEATS_GOOD;
const _: u64 = s::limits::TIMEOUT_HEARTBEATS_MIN;
const _: s::tick::Span = s::limits::TIMING_MAX;
const _: usize = s::limits::TLS_HELD_BYTES_MAX;
const _: usize = s::limits::TOKEN_BYTES_MIN;
const _: usize = s::limits::TOPIC_BYTES_MAX;
const _: s::tick::Span = s::limits::TOUCH_INTERVAL;
const _: usize = s::limits::TOUCH_SESSIONS_MAX;
const _: s::tick::Span = s::limits::TURNS_COUNTED_FOR;
const _: usize = s::limits::UNAPPLIED_BYTES_MAX;
const _: usize = s::limits::UNAPPLIED_BYTES_PER_CONNECTION_MAX;
const _: usize = s::limits::UNCOMMITTED_BYTES_MAX;
const _: usize = s::limits::UNDECIDED_BYTES_MAX;
const _: usize = s::limits::UNPERSISTED_APPENDS_MAX;
const _: usize = s::limits::WEBSOCKET_FRAME_BYTES_MAX;
const _: usize = s::limits::WHO_QUESTIONS;
const _: usize = s::limits::WHO_USERS_MAX;
const _: s::tick::Span = s::limits::WORDS_REST;
const _: usize = s::limits::WORD_PLACES_MAX;
const _: u64 = s::limits::WORD_STRETCH_BYTES;
fn f1097(x: &s::log::Append) { let s::log::Append { id: _0, records: _1, commits: _2, sync: _3, items: _4, .. } = x; let _: &s::types::AppendId = _0; let _: &Vec<s::log::Record> = _1; let _: &Vec<(s::types::GroupId, s::types::LogIndex)> = _2; let _: &bool = _3; let _: &usize = _4; }
fn f1098(x: &s::log::FoundItem) { let s::log::FoundItem { position: _0, seq: _1, entry: _2, part: _3, .. } = x; let _: &s::types::Position = _0; let _: &s::types::Seq = _1; let _: &s::cluster::message::Entry = _2; let _: &s::types::Part = _3; }
fn f1099(x: &s::log::HardState) { let s::log::HardState { term: _0, vote: _1, commit: _2, .. } = x; let _: &s::types::Term = _0; let _: &Option<(s::types::ServerId, s::types::DirectoryId)> = _1; let _: &s::types::LogIndex = _2; }
fn f1100(x: &s::log::ItemRef) { let s::log::ItemRef { room: _0, position: _1, seq: _2, group: _3, index: _4, part: _5, .. } = x; let _: &s::types::RoomId = _0; let _: &s::types::Position = _1; let _: &s::types::Seq = _2; let _: &s::types::GroupId = _3; let _: &s::types::LogIndex = _4; let _: &s::types::Part = _5; }
fn f1101(x: &s::log::ReadAnswer) { if let s::log::ReadAnswer::Entries { token: _0, group: _1, from: _2, entries: _3, .. } = x { let _: &u64 = _0; let _: &s::types::GroupId = _1; let _: &s::types::LogIndex = _2; let _: &Vec<s::cluster::message::Entry> = _3; } }
fn f1102(x: &s::log::ReadAnswer) { if let s::log::ReadAnswer::Items { token: _0, room: _1, start: _2, before: _3, items: _4, .. } = x { let _: &u64 = _0; let _: &s::types::RoomId = _1; let _: &s::types::Position = _2; let _: &s::types::Seq = _3; let _: &Vec<s::log::FoundItem> = _4; } }
fn f1103(x: &s::log::ReadAnswer) { if let s::log::ReadAnswer::Found { token: _0, found: _1, next: _2, .. } = x { let _: &u64 = _0; let _: &Vec<(s::types::RoomId, s::log::FoundItem)> = _1; let _: &Option<s::types::LogIndex> = _2; } }
fn f1104(x: &s::log::ReadAnswer) { if let s::log::ReadAnswer::Damaged { token: _0, group: _1, holes: _2, what: _3, .. } = x { let _: &u64 = _0; let _: &s::types::GroupId = _1; let _: &Vec<s::cluster::message::Hole> = _2; let _: &String = _3; } }
fn f1105(a: &s::log::ReadAnswer) -> u64 { s::log::ReadAnswer::token(a) }
fn f1106(x: &s::log::ReadFrom) { if let s::log::ReadFrom::Position { 0: _0, .. } = x { let _: &s::types::Position = _0; } }
fn f1107(x: &s::log::ReadFrom) { if let s::log::ReadFrom::AfterSeq { 0: _0, .. } = x { let _: &s::types::Seq = _0; } }
fn f1108(x: &s::log::ReadFrom) { if let s::log::ReadFrom::Since { 0: _0, 1: _1, .. } = x { let _: &s::types::Lamport = _0; let _: &u64 = _1; } }
fn f1109(x: &s::log::ReadRequest) { if let s::log::ReadRequest::Entries { token: _0, group: _1, from: _2, to: _3, bytes_max: _4, .. } = x { let _: &u64 = _0; let _: &s::types::GroupId = _1; let _: &s::types::LogIndex = _2; let _: &s::types::LogIndex = _3; let _: &usize = _4; } }
fn f1110(x: &s::log::ReadRequest) { if let s::log::ReadRequest::Items { token: _0, room: _1, from: _2, bytes_max: _3, .. } = x { let _: &u64 = _0; let _: &s::types::RoomId = _1; let _: &s::log::ReadFrom = _2; let _: &usize = _3; } }
fn f1111(x: &s::log::ReadRequest) { if let s::log::ReadRequest::Search { token: _0, sought: _1, end: _2, .. } = x { let _: &u64 = _0; let _: &std::sync::Arc<s::wire::search::Sought> = _1; let _: &s::types::LogIndex = _2; } }
fn f1112(x: &s::log::Record) { if let s::log::Record::State { group: _0, state: _1, .. } = x { let _: &s::types::GroupId = _0; let _: &s::log::HardState = _1; } }
fn f1113(x: &s::log::Record) { if let s::log::Record::Entry { group: _0, entry: _1, chain: _2, .. } = x { let _: &s::types::GroupId = _0; let _: &s::cluster::message::Entry = _1; let _: &u32 = _2; } }
fn f1114(x: &s::log::Record) { if let s::log::Record::Fill { group: _0, entry: _1, chain: _2, .. } = x { let _: &s::types::GroupId = _0; let _: &s::cluster::message::Entry = _1; let _: &u32 = _2; } }
fn f1115(x: &s::log::Record) { if let s::log::Record::Base { group: _0, at: _1, chain: _2, members: _3, .. } = x { let _: &s::types::GroupId = _0; let _: &s::cluster::message::LogPosition = _1; let _: &u32 = _2; let _: &s::cluster::message::Entry = _3; } }
fn f1116(x: &s::log::Recovered) { let s::log::Recovered { state: _0, base: _1, base_chain: _2, last: _3, last_chain: _4, terms: _5, members: _6, holes: _7, .. } = x; let _: &s::log::HardState = _0; let _: &s::cluster::message::LogPosition = _1; let _: &u32 = _2; let _: &s::cluster::message::LogPosition = _3; let _: &u32 = _4; let _: &Vec<(s::types::LogIndex, s::types::Term)> = _5; let _: &Vec<s::cluster::message::Entry> = _6; let _: &Vec<s::cluster::message::Hole> = _7; }
fn f1117(x: &s::log::checked_file::FileError) { if let s::log::checked_file::FileError::Damaged { file: _0, offset: _1, text: _2, .. } = x { let _: &String = _0; let _: &u64 = _1; let _: &String = _2; } }
fn f1118(x: &s::log::checked_file::FileError) { if let s::log::checked_file::FileError::Newer { file: _0, .. } = x { let _: &String = _0; } }
fn f1119(x: &s::log::checked_file::FileError) { if let s::log::checked_file::FileError::Io { file: _0, error: _1, .. } = x { let _: &String = _0; let _: &std::io::Error = _1; } }
fn f1120(a: &s::log::checked_file::FileError) -> bool { s::log::checked_file::FileError::is_missing(a) }
const _: &str = s::log::checked_file::QUARANTINE;
fn f1122<D: s::log::disk::Disk>(a: &D, b: &str) -> std::io::Result<String> { s::log::checked_file::set_aside(a, b) }
fn f1123(x: &s::log::checkpoint::CheckpointInfo) { let s::log::checkpoint::CheckpointInfo { id: _0, age_ms: _1, indexed: _2, begins: _3, .. } = x; let _: &s::cluster::message::CheckpointId = _0; let _: &u64 = _1; let _: &s::types::LogIndex = _2; let _: &bool = _3; }
fn f1124(x: &s::log::checkpoint::CheckpointSummary) { let s::log::checkpoint::CheckpointSummary { at: _0, chain: _1, digest: _2, age_ms: _3, indexed: _4, begins: _5, .. } = x; let _: &s::cluster::message::LogPosition = _0; let _: &u32 = _1; let _: &u64 = _2; let _: &u64 = _3; let _: &s::types::LogIndex = _4; let _: &bool = _5; }
fn f1125<D: s::log::disk::Disk>(a: &mut s::log::checkpoint::CheckpointWriter<D>, b: &[u8]) -> std::io::Result<()> { s::log::checkpoint::CheckpointWriter::write(a, b) }
fn f1126<D: s::log::disk::Disk>(a: &mut s::log::checkpoint::Checkpoints<D>, b: &s::cluster::message::CheckpointId, c: u64, d: &[u8]) -> std::io::Result<u64> { s::log::checkpoint::Checkpoints::store(a, b, c, d) }
fn f1127<D: s::log::disk::Disk>(a: &mut s::log::checkpoint::Checkpoints<D>, b: &s::cluster::message::CheckpointId) -> Result<Option<s::log::checkpoint::CheckpointStream<D::File>>, s::log::checked_file::FileError> { s::log::checkpoint::Checkpoints::complete(a, b) }
fn f1128<D: s::log::disk::Disk>(a: &mut s::log::checkpoint::Checkpoints<D>) -> std::io::Result<()> { s::log::checkpoint::Checkpoints::drop_partials(a) }
fn f1129<D: s::log::disk::Disk>(a: D, b: s::types::DirectoryId) -> std::io::Result<s::log::checkpoint::Checkpoints<D>> { s::log::checkpoint::Checkpoints::open(a, b) }
fn f1130<D: s::log::disk::Disk>(a: D, b: s::types::DirectoryId) -> std::io::Result<s::log::checkpoint::Checkpoints<D>> { s::log::checkpoint::Checkpoints::look(a, b) }
fn f1131<'s, D: s::log::disk::Disk>(a: &'s s::log::checkpoint::Checkpoints<D>) -> &'s [s::log::checkpoint::CheckpointInfo] { s::log::checkpoint::Checkpoints::list(a) }
fn f1132<'s, D: s::log::disk::Disk>(a: &'s s::log::checkpoint::Checkpoints<D>) -> &'s [(String, u64, String)] { s::log::checkpoint::Checkpoints::bad(a) }
fn f1133<'s, D: s::log::disk::Disk>(a: &'s s::log::checkpoint::Checkpoints<D>) -> Option<&'s str> { s::log::checkpoint::Checkpoints::newer(a) }
fn f1134<D: s::log::disk::Disk>(a: &s::log::checkpoint::Checkpoints<D>, b: s::types::LogIndex) -> std::io::Result<s::log::checkpoint::CheckpointWriter<D>> { s::log::checkpoint::Checkpoints::create(a, b) }
fn f1135<D: s::log::disk::Disk>(a: &mut s::log::checkpoint::Checkpoints<D>, b: s::log::checkpoint::CheckpointWriter<D>, c: &s::log::checkpoint::CheckpointSummary, d: &[s::log::ItemRef]) -> std::io::Result<s::cluster::message::CheckpointId> { s::log::checkpoint::Checkpoints::finish(a, b, c, d) }
fn f1136<D: s::log::disk::Disk>(a: &s::log::checkpoint::Checkpoints<D>, b: &s::cluster::message::CheckpointId, c: u64, d: usize) -> Result<Vec<u8>, s::log::checked_file::FileError> { s::log::checkpoint::Checkpoints::read(a, b, c, d) }
fn f1137<D: s::log::disk::Disk>(a: &s::log::checkpoint::Checkpoints<D>, b: &s::cluster::message::CheckpointId) -> Result<s::log::checkpoint::CheckpointStream<D::File>, s::log::checked_file::FileError> { s::log::checkpoint::Checkpoints::open_stream(a, b) }
fn f1138<D: s::log::disk::Disk>(a: &s::log::checkpoint::Checkpoints<D>, b: &s::cluster::message::CheckpointId) -> Result<Vec<s::log::ItemRef>, s::log::checked_file::FileError> { s::log::checkpoint::Checkpoints::pending(a, b) }
fn f1139<D: s::log::disk::Disk>(a: &s::log::checkpoint::Checkpoints<D>, b: &s::cluster::message::CheckpointId) -> Result<(), s::log::checked_file::FileError> { s::log::checkpoint::Checkpoints::verify(a, b) }
fn f1140<D: s::log::disk::Disk>(a: &mut s::log::checkpoint::Checkpoints<D>, b: s::types::LogIndex) -> std::io::Result<()> { s::log::checkpoint::Checkpoints::remove(a, b) }
fn f1141<D: s::log::disk::Disk>(a: &mut s::log::checkpoint::Checkpoints<D>, b: &str) -> std::io::Result<String> { s::log::checkpoint::Checkpoints::set_aside(a, b) }
const _: &str = s::log::checkpoint::FOLDER;
const _: u32 = s::log::checkpoint::VERSION;
fn f1144(a: s::types::LogIndex) -> String { s::log::checkpoint::file_name(a) }
fn f1145(a: &str) -> Option<s::types::LogIndex> { s::log::checkpoint::index_of(a) }
fn f1146(x: &s::log::data_directory::DataDir) { let s::log::data_directory::DataDir { directory: _0, boot: _1, log_end: _2, replaced: _3, .. } = x; let _: &s::types::DirectoryId = _0; let _: &s::types::Boot = _1; let _: &s::types::Lsn = _2; let _: &bool = _3; }
fn f1147(a: &std::path::Path, b: s::types::ServerId) -> Result<s::log::data_directory::DataDir, s::log::data_directory::DirError> { s::log::data_directory::DataDir::open(a, b) }
fn f1148(a: &mut s::log::data_directory::DataDir, b: s::types::Lsn) -> Result<(), s::log::data_directory::DirError> { s::log::data_directory::DataDir::log_reached(a, b) }
fn f1149(a: &std::path::Path, b: s::types::ServerId, c: &str) -> Result<std::path::PathBuf, s::log::data_directory::DirError> { s::log::data_directory::DataDir::set_aside(a, b, c) }
fn f1150(a: &s::log::data_directory::DataDir) -> s::log::disk::RealDisk { s::log::data_directory::DataDir::disk(a) }
fn f1151(x: &s::log::data_directory::DirError) { if let s::log::data_directory::DirError::Taken { path: _0, .. } = x { let _: &std::path::PathBuf = _0; } }
fn f1152(x: &s::log::data_directory::DirError) { if let s::log::data_directory::DirError::NotPermitted { path: _0, error: _1, .. } = x { let _: &std::path::PathBuf = _0; let _: &std::io::Error = _1; } }
fn f1153(x: &s::log::data_directory::DirError) { if let s::log::data_directory::DirError::OtherServer { path: _0, theirs: _1, ours: _2, .. } = x { let _: &std::path::PathBuf = _0; let _: &s::types::ServerId = _1; let _: &s::types::ServerId = _2; } }
fn f1154(x: &s::log::data_directory::DirError) { if let s::log::data_directory::DirError::Damaged { path: _0, text: _1, .. } = x { let _: &std::path::PathBuf = _0; let _: &String = _1; } }
fn f1155(x: &s::log::data_directory::DirError) { if let s::log::data_directory::DirError::Unreadable { path: _0, .. } = x { let _: &std::path::PathBuf = _0; } }
fn f1156(x: &s::log::data_directory::DirError) { if let s::log::data_directory::DirError::Io { path: _0, error: _1, .. } = x { let _: &std::path::PathBuf = _0; let _: &std::io::Error = _1; } }
fn f1157(x: &s::log::data_directory::DirectoryIdentity) { let s::log::data_directory::DirectoryIdentity { server: _0, directory: _1, boot: _2, log_end: _3, replaced: _4, .. } = x; let _: &s::types::ServerId = _0; let _: &s::types::DirectoryId = _1; let _: &s::types::Boot = _2; let _: &s::types::Lsn = _3; let _: &bool = _4; }
fn f1158(a: &std::path::Path) -> Result<bool, s::log::data_directory::DirError> { s::log::data_directory::is_in_use(a) }
fn f1159<D: s::log::disk::Disk>(a: &D, b: &std::path::Path) -> Result<Option<s::log::data_directory::DirectoryIdentity>, s::log::data_directory::DirError> { s::log::data_directory::look_at_identity(a, b) }
fn f1160(a: &std::path::Path) -> s::log::disk::RealDisk { s::log::disk::RealDisk::new(a) }
fn f1161(x: &s::log::disk::Space) { let s::log::disk::Space { free: _0, all: _1, .. } = x; let _: &u64 = _0; let _: &u64 = _1; }
fn f1162<D: s::log::disk::Disk>(a: &D, b: &str) -> bool { s::log::disk::has_unreadable(a, b) }
fn f1163(a: &std::io::Error) -> bool { s::log::disk::is_full(a) }
fn f1164(a: &std::io::Error) -> bool { s::log::disk::is_unreadable(a) }
fn f1165(a: &std::path::Path) -> s::log::disk::read_only::ReadOnly { s::log::disk::read_only::ReadOnly::new(a) }
fn f1166<F: s::log::disk::DiskFile>(a: &F, b: &mut [u8], c: u64) -> std::io::Result<()> { s::log::disk::read_patiently(a, b, c) }
fn f1167(a: &s::log::disk::simulated::SimDisk, b: &str) -> Option<u64> { s::log::disk::simulated::SimDisk::size_of(a, b) }
fn f1168(a: &s::log::disk::simulated::SimDisk, b: &str, c: u64) -> bool { s::log::disk::simulated::SimDisk::is_durable(a, b, c) }
fn f1169(a: &s::log::disk::simulated::SimDisk, b: &str, c: u64) -> bool { s::log::disk::simulated::SimDisk::has_data_from(a, b, c) }
fn f1170(a: &s::log::disk::simulated::SimDisk) -> usize { s::log::disk::simulated::SimDisk::handles_max(a) }
fn f1171(a: &s::log::disk::simulated::SimDisk, b: &mut s::rng::Rng) { s::log::disk::simulated::SimDisk::forget_unwritten(a, b) }
fn f1172(a: &s::log::disk::simulated::SimDisk) { s::log::disk::simulated::SimDisk::write_back(a) }
fn f1173(a: &s::log::disk::simulated::SimDisk) { s::log::disk::simulated::SimDisk::lose_unsynced(a) }
fn f1174(a: &s::log::disk::simulated::SimDisk, b: &str, c: u64, d: u32) -> bool { s::log::disk::simulated::SimDisk::flip_bit(a, b, c, d) }
fn f1175(a: &s::log::disk::simulated::SimDisk, b: &str, c: u64) -> bool { s::log::disk::simulated::SimDisk::lose_page(a, b, c) }
fn f1176(a: &s::log::disk::simulated::SimDisk, b: u32, c: u32) { s::log::disk::simulated::SimDisk::fail_reads(a, b, c) }
fn f1177(a: &s::log::disk::simulated::SimDisk) { s::log::disk::simulated::SimDisk::lose_first_pages(a) }
fn f1178() -> s::log::disk::simulated::SimDisk { s::log::disk::simulated::SimDisk::new() }
fn f1179(a: &s::log::disk::simulated::SimDisk) { s::log::disk::simulated::SimDisk::kill(a) }
fn f1180(a: &s::log::disk::simulated::SimDisk, b: &mut s::rng::Rng) { s::log::disk::simulated::SimDisk::power_cut(a, b) }
fn f1181(a: &s::log::disk::simulated::SimDisk, b: u32) { s::log::disk::simulated::SimDisk::fail_syncs(a, b) }
fn f1182(a: &s::log::disk::simulated::SimDisk, b: u64) { s::log::disk::simulated::SimDisk::stop_after(a, b) }
fn f1183(a: &s::log::disk::simulated::SimDisk, b: Option<u64>) { s::log::disk::simulated::SimDisk::set_space(a, b) }
fn f1184(a: &s::log::disk::simulated::SimDisk) -> u64 { s::log::disk::simulated::SimDisk::used(a) }
fn f1185(a: &s::log::disk::simulated::SimDisk) -> u64 { s::log::disk::simulated::SimDisk::syncs(a) }
fn f1186(a: &s::log::disk::simulated::SimDisk) -> u64 { s::log::disk::simulated::SimDisk::bytes_written(a) }
fn f1187(a: &s::log::disk::simulated::SimDisk, b: &str) -> Option<Vec<u8>> { s::log::disk::simulated::SimDisk::contents(a, b) }
fn f1188(a: &s::log::disk::simulated::SimDisk) -> s::log::disk::simulated::SimDisk { s::log::disk::simulated::SimDisk::copy(a) }
fn f1189<F: s::log::disk::DiskFile>(a: &F, b: u64, c: u64) -> std::io::Result<()> { s::log::disk::write_zeros(a, b, c) }
fn f1190(a: &mut s::log::index::entries::EntryIndex, b: s::log::segment::Segment) { s::log::index::entries::EntryIndex::put_segment(a, b) }
fn f1191(a: &s::log::index::entries::EntryIndex, b: s::types::Lsn) -> Option<s::log::segment::Segment> { s::log::index::entries::EntryIndex::segment_of(a, b) }
fn f1192(a: &s::log::index::entries::EntryIndex) -> Vec<s::log::segment::Segment> { s::log::index::entries::EntryIndex::segments(a) }
fn f1193(a: &s::log::index::entries::EntryIndex, b: s::log::segment::Segment) -> bool { s::log::index::entries::EntryIndex::has_segment(a, b) }
fn f1194(a: &mut s::log::index::entries::EntryIndex, b: s::types::GroupId, c: s::types::LogIndex, d: s::types::Lsn) { s::log::index::entries::EntryIndex::put(a, b, c, d) }
fn f1195(a: &mut s::log::index::entries::EntryIndex, b: s::types::GroupId, c: s::types::LogIndex, d: s::types::Lsn) { s::log::index::entries::EntryIndex::fill(a, b, c, d) }
fn f1196(a: &mut s::log::index::entries::EntryIndex, b: s::types::GroupId, c: s::types::LogIndex) { s::log::index::entries::EntryIndex::lose(a, b, c) }
fn f1197(a: &mut s::log::index::entries::EntryIndex, b: s::types::GroupId, c: s::types::LogIndex) { s::log::index::entries::EntryIndex::void(a, b, c) }
fn f1198(a: &s::log::index::entries::EntryIndex, b: s::types::GroupId) -> Option<(s::log::segment::Segment, s::types::LogIndex, s::types::LogIndex)> { s::log::index::entries::EntryIndex::next_unindexed(a, b) }
fn f1199(a: &s::log::index::entries::EntryIndex, b: s::types::GroupId, c: s::log::segment::Segment) -> s::types::LogIndex { s::log::index::entries::EntryIndex::last_in(a, b, c) }
fn f1200(a: &mut s::log::index::entries::EntryIndex, b: s::types::GroupId, c: s::types::LogIndex) { s::log::index::entries::EntryIndex::begin(a, b, c) }
fn f1201(a: &mut s::log::index::entries::EntryIndex, b: s::types::Lsn) { s::log::index::entries::EntryIndex::put_beginning(a, b) }
fn f1202(a: &s::log::index::entries::EntryIndex) -> Option<s::types::Lsn> { s::log::index::entries::EntryIndex::void_before(a) }
fn f1203(a: &s::log::index::entries::EntryIndex) -> u64 { s::log::index::entries::EntryIndex::changes(a) }
fn f1204(a: &s::log::index::entries::EntryIndex) -> u64 { s::log::index::entries::EntryIndex::shape(a) }
fn f1205(a: &mut s::log::index::entries::EntryIndex, b: s::log::index::entries::IndexedSegment, c: u64) { s::log::index::entries::EntryIndex::put_indexed(a, b, c) }
fn f1206(a: &mut s::log::index::entries::EntryIndex, b: s::log::segment::Segment) { s::log::index::entries::EntryIndex::lost_index(a, b) }
fn f1207(a: &mut s::log::index::entries::EntryIndex, b: s::types::Lsn) { s::log::index::entries::EntryIndex::remove_before(a, b) }
fn f1208(a: &s::log::index::entries::EntryIndex) -> impl Iterator<Item = s::types::GroupId> { s::log::index::entries::EntryIndex::groups(a) }
fn f1209(a: &s::log::index::entries::EntryIndex, b: s::types::GroupId) -> s::types::LogIndex { s::log::index::entries::EntryIndex::first(a, b) }
fn f1210(a: &s::log::index::entries::EntryIndex, b: s::types::GroupId) -> Option<s::types::LogIndex> { s::log::index::entries::EntryIndex::last_indexed(a, b) }
fn f1211(a: &s::log::index::entries::EntryIndex, b: s::types::GroupId, c: s::types::LogIndex) -> Vec<s::log::index::entries::IndexedSegment> { s::log::index::entries::EntryIndex::indexed_after(a, b, c) }
fn f1212(a: &s::log::index::entries::EntryIndex, b: s::log::segment::Segment) -> Option<s::log::index::entries::IndexedSegment> { s::log::index::entries::EntryIndex::indexed_segment(a, b) }
fn f1213(a: &s::log::index::entries::EntryIndex) -> Vec<s::log::index::entries::IndexedSegment> { s::log::index::entries::EntryIndex::stale(a) }
fn f1214(a: &s::log::index::entries::EntryIndex, b: s::types::GroupId, c: s::types::LogIndex, d: s::types::LogIndex, e: usize) -> s::log::index::entries::Lookup { s::log::index::entries::EntryIndex::look(a, b, c, d, e) }
fn f1215(a: &s::log::index::entries::EntryIndex, b: s::types::GroupId, c: s::types::LogIndex) -> Option<s::types::Lsn> { s::log::index::entries::EntryIndex::find(a, b, c) }
fn f1216(a: &s::log::index::entries::EntryIndex) -> usize { s::log::index::entries::EntryIndex::memory(a) }
fn f1217(x: &s::log::index::entries::IndexedSegment) { let s::log::index::entries::IndexedSegment { segment: _0, group: _1, first: _2, last: _3, .. } = x; let _: &s::log::segment::Segment = _0; let _: &s::types::GroupId = _1; let _: &s::types::LogIndex = _2; let _: &s::types::LogIndex = _3; }
fn f1218(a: &s::log::index::entries::IndexedSegment) -> bool { s::log::index::entries::IndexedSegment::has_entries(a) }
fn f1219(x: &s::log::index::entries::Lookup) { if let s::log::index::entries::Lookup::Nothing = *x { } }
fn f1220(x: &s::log::index::entries::Lookup) { if let s::log::index::entries::Lookup::Places { 0: _0, .. } = x { let _: &Vec<s::types::Lsn> = _0; } }
fn f1221(x: &s::log::index::entries::Lookup) { if let s::log::index::entries::Lookup::Holes { 0: _0, 1: _1, .. } = x { let _: &Vec<s::types::LogIndex> = _0; let _: &s::types::Lsn = _1; } }
fn f1222(x: &s::log::index::entries::Lookup) { if let s::log::index::entries::Lookup::InFile { 0: _0, 1: _1, .. } = x { let _: &s::log::index::entries::IndexedSegment = _0; let _: &std::collections::BTreeMap<s::types::LogIndex, Option<s::types::Lsn>> = _1; } }
fn f1223(a: s::log::index::entries::EntryIndex) -> s::log::index::entries::SharedIndex { s::log::index::entries::SharedIndex::new(a) }
fn f1224<'s>(a: &'s s::log::index::entries::SharedIndex) -> std::sync::RwLockReadGuard<'s, s::log::index::entries::EntryIndex> { s::log::index::entries::SharedIndex::read(a) }
fn f1225<'s>(a: &'s s::log::index::entries::SharedIndex) -> std::sync::RwLockWriteGuard<'s, s::log::index::entries::EntryIndex> { s::log::index::entries::SharedIndex::write(a) }
fn f1226(a: &s::log::index::entries::SharedIndex, b: s::log::segment::Segment) { s::log::index::entries::SharedIndex::lost_index(a, b) }
fn f1227(a: &s::log::index::entries::SharedIndex) -> Vec<s::log::segment::Segment> { s::log::index::entries::SharedIndex::indexes_lost(a) }
fn f1228(a: &s::log::index::entries::SharedIndex, b: s::types::GroupId) -> Vec<s::types::LogIndex> { s::log::index::entries::SharedIndex::holes(a, b) }
fn f1229<F: s::log::disk::DiskFile, D: s::log::disk::Disk<File = F>>(a: &D, b: s::types::DirectoryId, c: s::log::segment::Segment) -> Result<s::log::index::file::IndexFile<F>, s::log::checked_file::FileError> { s::log::index::file::IndexFile::open(a, b, c) }
fn f1230<'s, F: s::log::disk::DiskFile>(a: &'s s::log::index::file::IndexFile<F>) -> &'s s::log::index::file::IndexFileHead { s::log::index::file::IndexFile::head(a) }
fn f1231<F: s::log::disk::DiskFile>(a: &mut s::log::index::file::IndexFile<F>) -> Result<(), s::log::checked_file::FileError> { s::log::index::file::IndexFile::verify(a) }
fn f1232<F: s::log::disk::DiskFile>(a: &mut s::log::index::file::IndexFile<F>, b: s::types::LogIndex, c: usize) -> Result<Vec<s::types::Lsn>, s::log::checked_file::FileError> { s::log::index::file::IndexFile::places(a, b, c) }
fn f1233<F: s::log::disk::DiskFile>(a: &mut s::log::index::file::IndexFile<F>, b: s::types::RoomId) -> Result<Option<s::log::index::file::RoomRow>, s::log::checked_file::FileError> { s::log::index::file::IndexFile::room(a, b) }
fn f1234<F: s::log::disk::DiskFile>(a: &mut s::log::index::file::IndexFile<F>) -> Result<Vec<(s::types::RoomId, s::types::Position, s::types::Seq)>, s::log::checked_file::FileError> { s::log::index::file::IndexFile::rooms_after(a) }
fn f1235<F: s::log::disk::DiskFile>(a: &mut s::log::index::file::IndexFile<F>, b: &s::log::index::file::RoomRow, c: u32, d: usize) -> Result<Vec<s::log::index::file::IndexFileItem>, s::log::checked_file::FileError> { s::log::index::file::IndexFile::items(a, b, c, d) }
fn f1236<F: s::log::disk::DiskFile>(a: &mut s::log::index::file::IndexFile<F>, b: &s::log::index::file::RoomRow, c: u32) -> Result<u32, s::log::checked_file::FileError> { s::log::index::file::IndexFile::messages_before(a, b, c) }
fn f1237<F: s::log::disk::DiskFile>(a: &mut s::log::index::file::IndexFile<F>, b: &s::log::index::file::RoomRow, c: u64) -> Result<Option<u32>, s::log::checked_file::FileError> { s::log::index::file::IndexFile::message(a, b, c) }
fn f1238<F: s::log::disk::DiskFile>(a: &mut s::log::index::file::IndexFile<F>, b: &s::log::index::file::RoomRow, c: s::types::LogIndex) -> Result<u32, s::log::checked_file::FileError> { s::log::index::file::IndexFile::items_up_to(a, b, c) }
fn f1239(x: &s::log::index::file::IndexFileHead) { let s::log::index::file::IndexFileHead { indexed: _0, digest: _1, age_ms: _2, .. } = x; let _: &s::log::index::entries::IndexedSegment = _0; let _: &u64 = _1; let _: &u64 = _2; }
fn f1240(x: &s::log::index::file::IndexFileItem) { let s::log::index::file::IndexFileItem { index: _0, part: _1, message: _2, .. } = x; let _: &s::types::LogIndex = _0; let _: &s::types::Part = _1; let _: &bool = _2; }
fn f1241(a: s::log::segment::Segment, b: s::types::GroupId, c: s::types::LogIndex, d: impl IntoIterator<Item = (s::types::RoomId, s::types::Position, s::types::Seq)>) -> s::log::index::file::IndexFileWriter { s::log::index::file::IndexFileWriter::new(a, b, c, d) }
fn f1242(a: &mut s::log::index::file::IndexFileWriter, b: s::types::LogIndex, c: s::types::Lsn) { s::log::index::file::IndexFileWriter::entry(a, b, c) }
fn f1243(a: &mut s::log::index::file::IndexFileWriter, b: &s::log::ItemRef) { s::log::index::file::IndexFileWriter::item(a, b) }
fn f1244(a: &s::log::index::file::IndexFileWriter) -> std::collections::BTreeMap<s::types::RoomId, (s::types::Position, s::types::Seq)> { s::log::index::file::IndexFileWriter::ends(a) }
fn f1245(a: &s::log::index::file::IndexFileWriter) -> usize { s::log::index::file::IndexFileWriter::entries(a) }
fn f1246<D: s::log::disk::Disk>(a: s::log::index::file::IndexFileWriter, b: &D, c: s::types::DirectoryId, d: u64, e: u64) -> std::io::Result<s::log::index::entries::IndexedSegment> { s::log::index::file::IndexFileWriter::finish(a, b, c, d, e) }
fn f1247(x: &s::log::index::file::RoomRow) { let s::log::index::file::RoomRow { room: _0, position: _1, messages: _2, items: _3, .. } = x; let _: &s::types::RoomId = _0; let _: &s::types::Position = _1; let _: &s::types::Seq = _2; let _: &u32 = _3; }
const _: u32 = s::log::index::file::VERSION;
fn f1249(a: &str) -> Option<s::types::Lsn> { s::log::index::file::base_of(a) }
fn f1250(a: s::types::Lsn) -> String { s::log::index::file::file_name(a) }
fn f1251<D: s::log::disk::Disk>(a: &D, b: s::types::DirectoryId, c: &s::log::index::entries::SharedIndex, d: s::log::index::entries::IndexedSegment) -> Result<(), s::log::checked_file::FileError> { s::log::index::file::renew(a, b, c, d) }
const _: usize = s::log::index::packed::CHUNK;
fn f1253<N: Default>() -> s::log::index::packed::PackedNumbers<N> { s::log::index::packed::PackedNumbers::new() }
fn f1254<N: Default>(a: &s::log::index::packed::PackedNumbers<N>) -> usize { s::log::index::packed::PackedNumbers::len(a) }
fn f1255<N: Default>(a: &s::log::index::packed::PackedNumbers<N>) -> bool { s::log::index::packed::PackedNumbers::is_empty(a) }
fn f1256<N: Default>(a: &s::log::index::packed::PackedNumbers<N>) -> Option<u64> { s::log::index::packed::PackedNumbers::last(a) }
fn f1257<N: Default>(a: &mut s::log::index::packed::PackedNumbers<N>, b: u64) { s::log::index::packed::PackedNumbers::push(a, b) }
fn f1258<N: Default>(a: &s::log::index::packed::PackedNumbers<N>, b: usize) -> Option<u64> { s::log::index::packed::PackedNumbers::get(a, b) }
fn f1259<'s, N: Default>(a: &'s s::log::index::packed::PackedNumbers<N>, b: usize) -> s::log::index::packed::PackedIter<'s, N> { s::log::index::packed::PackedNumbers::iter_from(a, b) }
fn f1260<N: Default>(a: &s::log::index::packed::PackedNumbers<N>, b: u64) -> usize { s::log::index::packed::PackedNumbers::lower_bound(a, b) }
fn f1261<N: Default>(a: &mut s::log::index::packed::PackedNumbers<N>, b: usize) { s::log::index::packed::PackedNumbers::truncate(a, b) }
fn f1262<N: Default>(a: &mut s::log::index::packed::PackedNumbers<N>, b: usize) -> usize { s::log::index::packed::PackedNumbers::drop_front(a, b) }
fn f1263<'s, N: Default>(a: &'s s::log::index::packed::PackedNumbers<N>, b: usize) -> Option<&'s N> { s::log::index::packed::PackedNumbers::note(a, b) }
fn f1264<'s, N: Default>(a: &'s mut s::log::index::packed::PackedNumbers<N>) -> Option<&'s mut N> { s::log::index::packed::PackedNumbers::last_note(a) }
fn f1265<N: Default>(a: &s::log::index::packed::PackedNumbers<N>, b: impl Fn(&N) -> bool) -> usize { s::log::index::packed::PackedNumbers::chunks_with(a, b) }
fn f1266<N: Default>(a: &s::log::index::packed::PackedNumbers<N>) -> usize { s::log::index::packed::PackedNumbers::memory(a) }
fn f1267(x: &s::log::index::rooms::ItemPlace) { let s::log::index::rooms::ItemPlace { position: _0, seq: _1, group: _2, index: _3, part: _4, .. } = x; let _: &s::types::Position = _0; let _: &s::types::Seq = _1; let _: &s::types::GroupId = _2; let _: &s::types::LogIndex = _3; let _: &s::types::Part = _4; }
fn f1268(a: &mut s::log::index::rooms::RoomIndex, b: impl IntoIterator<Item = (s::types::RoomId, s::types::Position, s::types::Seq)>) { s::log::index::rooms::RoomIndex::seed(a, b) }
fn f1269(a: &mut s::log::index::rooms::RoomIndex, b: &s::log::ItemRef) { s::log::index::rooms::RoomIndex::put(a, b) }
fn f1270(a: &mut s::log::index::rooms::RoomIndex, b: s::types::GroupId, c: s::types::LogIndex) { s::log::index::rooms::RoomIndex::forget(a, b, c) }
fn f1271(a: &s::log::index::rooms::RoomIndex, b: s::types::RoomId) -> s::types::GroupId { s::log::index::rooms::RoomIndex::group(a, b) }
fn f1272(a: &s::log::index::rooms::RoomIndex, b: s::types::RoomId) -> (s::types::Position, s::types::Seq) { s::log::index::rooms::RoomIndex::first(a, b) }
fn f1273(a: &s::log::index::rooms::RoomIndex, b: s::types::RoomId) -> (s::types::Position, s::types::Seq) { s::log::index::rooms::RoomIndex::next(a, b) }
fn f1274(a: &s::log::index::rooms::RoomIndex, b: s::types::RoomId, c: s::types::LogIndex) -> s::types::Position { s::log::index::rooms::RoomIndex::first_after(a, b, c) }
fn f1275(a: &s::log::index::rooms::RoomIndex, b: s::types::RoomId, c: s::types::Position) -> s::types::Seq { s::log::index::rooms::RoomIndex::messages_before(a, b, c) }
fn f1276(a: &s::log::index::rooms::RoomIndex, b: s::types::RoomId, c: s::types::Seq) -> Option<s::types::Position> { s::log::index::rooms::RoomIndex::position_of(a, b, c) }
fn f1277(a: &s::log::index::rooms::RoomIndex, b: s::types::RoomId, c: s::types::Position, d: usize) -> Vec<s::log::index::rooms::ItemPlace> { s::log::index::rooms::RoomIndex::range(a, b, c, d) }
fn f1278(a: &s::log::index::rooms::RoomIndex) -> usize { s::log::index::rooms::RoomIndex::memory(a) }
fn f1279<F: s::log::disk::DiskFile, D: s::log::disk::Disk<File = F>>(a: &D, b: s::types::DirectoryId, c: s::log::segment::Segment) -> Result<s::log::index::words::WordFile<F>, s::log::checked_file::FileError> { s::log::index::words::WordFile::open(a, b, c) }
fn f1280<F: s::log::disk::DiskFile>(a: &mut s::log::index::words::WordFile<F>, b: &[s::wire::search::Term]) -> Result<Vec<(s::types::LogIndex, s::types::LogIndex)>, s::log::checked_file::FileError> { s::log::index::words::WordFile::stretches(a, b) }
fn f1281(a: s::log::index::entries::IndexedSegment) -> s::log::index::words::WordFileWriter { s::log::index::words::WordFileWriter::new(a) }
fn f1282(a: &mut s::log::index::words::WordFileWriter, b: s::types::LogIndex, c: &[u8]) { s::log::index::words::WordFileWriter::entry(a, b, c) }
fn f1283<D: s::log::disk::Disk>(a: s::log::index::words::WordFileWriter, b: &D, c: s::types::DirectoryId) -> std::io::Result<()> { s::log::index::words::WordFileWriter::finish(a, b, c) }
fn f1284(a: &str) -> Option<s::types::Lsn> { s::log::index::words::base_of(a) }
fn f1285(a: s::types::Lsn) -> String { s::log::index::words::file_name(a) }
fn f1286<D: s::log::disk::Disk>(a: &mut s::log::reader::LogReader<D>, b: s::types::GroupId, c: s::types::LogIndex, d: Option<s::types::Lsn>, e: u32) -> std::io::Result<Option<bool>> { s::log::reader::LogReader::follows(a, b, c, d, e) }
fn f1287<D: s::log::disk::Disk>(a: &s::log::reader::LogReader<D>) -> s::log::reader::LogReader<D> { s::log::reader::LogReader::another(a) }
fn f1288<'s, D: s::log::disk::Disk>(a: &'s s::log::reader::LogReader<D>) -> &'s s::log::index::entries::SharedIndex { s::log::reader::LogReader::shared(a) }
fn f1289<D: s::log::disk::Disk>(a: &mut s::log::reader::LogReader<D>, b: s::types::GroupId, c: s::types::LogIndex, d: s::types::Lsn) -> std::io::Result<Option<s::cluster::message::Entry>> { s::log::reader::LogReader::entry_at(a, b, c, d) }
fn f1290<D: s::log::disk::Disk>(a: &mut s::log::reader::LogReader<D>, b: impl IntoIterator<Item = (s::types::RoomId, s::types::Position, s::types::Seq)>, c: &[s::log::ItemRef]) { s::log::reader::LogReader::seed(a, b, c) }
fn f1291<D: s::log::disk::Disk>(a: &mut s::log::reader::LogReader<D>, b: &[s::log::ItemRef]) { s::log::reader::LogReader::index(a, b) }
fn f1292<D: s::log::disk::Disk>(a: &mut s::log::reader::LogReader<D>, b: s::types::LogIndex) { s::log::reader::LogReader::trim(a, b) }
fn f1293<D: s::log::disk::Disk>(a: &s::log::reader::LogReader<D>) -> usize { s::log::reader::LogReader::memory(a) }
fn f1294<D: s::log::disk::Disk>(a: &mut s::log::reader::LogReader<D>, b: &s::log::ReadRequest) -> std::io::Result<s::log::ReadAnswer> { s::log::reader::LogReader::read(a, b) }
fn f1295(x: &s::log::reader::queue::ReaderJob) { if let s::log::reader::queue::ReaderJob::Index { 0: _0, .. } = x { let _: &Vec<s::log::ItemRef> = _0; } }
fn f1296(x: &s::log::reader::queue::ReaderJob) { if let s::log::reader::queue::ReaderJob::Seed { 0: _0, .. } = x { let _: &Vec<(s::types::RoomId, s::types::Position, s::types::Seq)> = _0; } }
fn f1297(x: &s::log::reader::queue::ReaderJob) { if let s::log::reader::queue::ReaderJob::Trim { 0: _0, .. } = x { let _: &s::types::LogIndex = _0; } }
fn f1298(x: &s::log::reader::queue::ReaderJob) { if let s::log::reader::queue::ReaderJob::Read { 0: _0, .. } = x { let _: &s::log::ReadRequest = _0; } }
fn f1299(a: &mut s::log::reader::queue::ReaderQueue, b: s::log::reader::queue::ReaderJob) { s::log::reader::queue::ReaderQueue::push(a, b) }
fn f1300(a: &mut s::log::reader::queue::ReaderQueue, b: s::log::reader::queue::ReaderJob) { s::log::reader::queue::ReaderQueue::put_back(a, b) }
fn f1301(a: &s::log::reader::queue::ReaderQueue) -> bool { s::log::reader::queue::ReaderQueue::is_due(a) }
fn f1302(a: &s::log::reader::queue::ReaderQueue) -> bool { s::log::reader::queue::ReaderQueue::is_question(a) }
fn f1303(a: &mut s::log::reader::queue::ReaderQueue) -> Option<s::log::reader::queue::ReaderJob> { s::log::reader::queue::ReaderQueue::pop(a) }
fn f1304(a: &s::log::reader::queue::ReaderQueue) -> usize { s::log::reader::queue::ReaderQueue::len(a) }
fn f1305(a: &s::log::reader::queue::ReaderQueue) -> bool { s::log::reader::queue::ReaderQueue::is_empty(a) }
fn f1306(x: &s::log::recovery::LogOptions) { let s::log::recovery::LogOptions { segment_size: _0, groups: _1, reached: _2, checkpoint: _3, .. } = x; let _: &u64 = _0; let _: &Vec<s::types::GroupId> = _1; let _: &s::types::Lsn = _2; let _: &Option<s::cluster::message::LogPosition> = _3; }
fn f1307(x: &s::log::recovery::OpenError) { if let s::log::recovery::OpenError::Untrusted { file: _0, offset: _1, text: _2, .. } = x { let _: &String = _0; let _: &u64 = _1; let _: &String = _2; } }
fn f1308(x: &s::log::recovery::OpenError) { if let s::log::recovery::OpenError::Newer { file: _0, offset: _1, .. } = x { let _: &String = _0; let _: &u64 = _1; } }
fn f1309(x: &s::log::recovery::OpenError) { if let s::log::recovery::OpenError::Io { file: _0, error: _1, .. } = x { let _: &String = _0; let _: &std::io::Error = _1; } }
fn f1310<D: s::log::disk::Disk>(x: &s::log::recovery::OpenedLog<D>) { let s::log::recovery::OpenedLog { log: _0, reader: _1, groups: _2, report: _3, behind: _4, .. } = x; let _: &s::log::writer::Log<D> = _0; let _: &s::log::reader::LogReader<D> = _1; let _: &Vec<(s::types::GroupId, s::log::Recovered)> = _2; let _: &s::log::recovery::RecoveryReport = _3; let _: &bool = _4; }
fn f1311<D: s::log::disk::Disk>(a: &mut s::log::recovery::OpenedLog<D>, b: s::types::GroupId, c: s::cluster::message::LogPosition, d: u32, e: &s::cluster::message::Entry) -> std::io::Result<()> { s::log::recovery::OpenedLog::begin_anew(a, b, c, d, e) }
fn f1312(x: &s::log::recovery::RecoveryReport) { let s::log::recovery::RecoveryReport { segments: _0, records: _1, entries: _2, cut_bytes: _3, cut_at: _4, rewritten_bytes: _5, damaged: _6, damages: _7, .. } = x; let _: &usize = _0; let _: &u64 = _1; let _: &u64 = _2; let _: &u64 = _3; let _: &Option<(String, u64)> = _4; let _: &u64 = _5; let _: &Vec<(String, u64, String)> = _6; let _: &u64 = _7; }
fn f1313(x: &s::log::recovery::dry_run::DryRun) { let s::log::recovery::dry_run::DryRun { begin: _0, end: _1, groups: _2, report: _3, behind: _4, .. } = x; let _: &s::types::Lsn = _0; let _: &s::types::Lsn = _1; let _: &Vec<(s::types::GroupId, s::log::Recovered)> = _2; let _: &s::log::recovery::RecoveryReport = _3; let _: &bool = _4; }
fn f1314(a: &s::log::recovery::dry_run::DryRun, b: s::types::GroupId) -> Option<s::log::HardState> { s::log::recovery::dry_run::DryRun::state(a, b) }
fn f1315<D: s::log::disk::Disk>(a: &D, b: s::types::DirectoryId, c: s::types::Lsn, d: Option<s::cluster::message::LogPosition>) -> Result<s::log::recovery::dry_run::DryRun, s::log::recovery::OpenError> { s::log::recovery::dry_run::dry_run(a, b, c, d) }
fn f1316<D: s::log::disk::Disk>(a: &D) -> Result<Vec<s::log::segment::Segment>, s::log::recovery::OpenError> { s::log::recovery::dry_run::segments(a) }
fn f1317<D: s::log::disk::Disk>(a: &D, b: s::types::DirectoryId, c: s::log::segment::Segment) -> Result<Option<s::types::LogIndex>, s::log::recovery::OpenError> { s::log::recovery::starting_point::last_before(a, b, c) }
fn f1318(x: &s::log::scrubber::ScrubStep) { if let s::log::scrubber::ScrubStep::Nothing = *x { } }
fn f1319(x: &s::log::scrubber::ScrubStep) { if let s::log::scrubber::ScrubStep::More = *x { } }
fn f1320(x: &s::log::scrubber::ScrubStep) { if let s::log::scrubber::ScrubStep::Damage { segment: _0, offset: _1, length: _2, what: _3, .. } = x { let _: &s::log::segment::Segment = _0; let _: &u64 = _1; let _: &u64 = _2; let _: &String = _3; } }
fn f1321<D: s::log::disk::Disk>(a: D, b: s::types::DirectoryId, c: Vec<s::log::segment::Segment>) -> s::log::scrubber::Scrubber<D> { s::log::scrubber::Scrubber::new(a, b, c) }
fn f1322<D: s::log::disk::Disk>(a: &mut s::log::scrubber::Scrubber<D>, b: usize) -> std::io::Result<s::log::scrubber::ScrubStep> { s::log::scrubber::Scrubber::step(a, b) }
const _: &str = s::log::segment::FOLDER;
fn f1324<'f, F: s::log::disk::DiskFile>(a: &'f F, b: u64, c: u64) -> s::log::segment::FileWindow<'f, F> { s::log::segment::FileWindow::new(a, b, c) }
fn f1325<'s, 'f, F: s::log::disk::DiskFile>(a: &'s mut s::log::segment::FileWindow<'f, F>, b: u64, c: usize) -> std::io::Result<&'s [u8]> { s::log::segment::FileWindow::at(a, b, c) }
fn f1326<'f, F: s::log::disk::DiskFile>(a: &s::log::segment::FileWindow<'f, F>, b: u64, c: usize) -> bool { s::log::segment::FileWindow::is_readable(a, b, c) }
fn f1327(x: &s::log::segment::Segment) { let s::log::segment::Segment { base: _0, size: _1, .. } = x; let _: &s::types::Lsn = _0; let _: &u64 = _1; }
fn f1328(a: s::log::segment::Segment) -> s::types::Lsn { s::log::segment::Segment::end(a) }
fn f1329(a: s::log::segment::Segment) -> String { s::log::segment::Segment::file(a) }
fn f1330(a: &str) -> Option<s::types::Lsn> { s::log::segment::base_of(a) }
fn f1331<D: s::log::disk::Disk>(a: &D, b: s::log::segment::Segment, c: &[u8]) -> std::io::Result<D::File> { s::log::segment::create(a, b, c) }
fn f1332(a: s::types::Lsn) -> String { s::log::segment::file_name(a) }
fn f1333(a: &str) -> bool { s::log::segment::is_temporary(a) }
fn f1334(x: &s::log::segment::payload::GroupHead) { let s::log::segment::payload::GroupHead { group: _0, state: _1, members: _2, last: _3, chain: _4, anew: _5, .. } = x; let _: &s::types::GroupId = _0; let _: &s::log::HardState = _1; let _: &Vec<s::cluster::message::Entry> = _2; let _: &s::cluster::message::LogPosition = _3; let _: &u32 = _4; let _: &bool = _5; }
fn f1335(x: &s::log::segment::payload::GroupSeal) { let s::log::segment::payload::GroupSeal { group: _0, state: _1, last: _2, chain: _3, .. } = x; let _: &s::types::GroupId = _0; let _: &s::log::HardState = _1; let _: &s::cluster::message::LogPosition = _2; let _: &u32 = _3; }
const _: u16 = s::log::segment::payload::HEAD_VERSION;
fn f1337(x: &s::log::segment::payload::SegmentHead) { let s::log::segment::payload::SegmentHead { segment_size: _0, previous_end: _1, groups: _2, .. } = x; let _: &u64 = _0; let _: &s::types::Lsn = _1; let _: &Vec<s::log::segment::payload::GroupHead> = _2; }
fn f1338(a: &[u8]) -> Option<s::log::segment::payload::SegmentHead> { s::log::segment::payload::decode_head(a) }
fn f1339(a: &[u8]) -> Option<Vec<s::log::segment::payload::GroupSeal>> { s::log::segment::payload::decode_seal(a) }
fn f1340(a: &[u8]) -> Option<s::log::HardState> { s::log::segment::payload::decode_state(a) }
fn f1341(a: &s::log::segment::payload::SegmentHead) -> Vec<u8> { s::log::segment::payload::encode_head(a) }
fn f1342(a: &[s::log::segment::payload::GroupSeal]) -> Vec<u8> { s::log::segment::payload::encode_seal(a) }
fn f1343(a: &s::log::HardState) -> Vec<u8> { s::log::segment::payload::encode_state(a) }
fn f1344<F: s::log::disk::DiskFile>(a: &F, b: &mut [u8], c: u64, d: bool) -> std::io::Result<Vec<std::ops::Range<u64>>> { s::log::segment::read(a, b, c, d) }
const _: u64 = s::log::segment::record::ALIGNMENT;
fn f1346(x: &s::log::segment::record::Header) { let s::log::segment::record::Header { kind: _0, entry_kind: _1, lsn: _2, batch: _3, synced: _4, group: _5, index: _6, term: _7, chain: _8, .. } = x; let _: &s::log::segment::record::RecordKind = _0; let _: &s::cluster::message::EntryKind = _1; let _: &s::types::Lsn = _2; let _: &u64 = _3; let _: &s::types::Lsn = _4; let _: &s::types::GroupId = _5; let _: &s::types::LogIndex = _6; let _: &s::types::Term = _7; let _: &u32 = _8; }
fn f1347(a: &s::log::segment::record::Header) -> s::cluster::message::LogPosition { s::log::segment::record::Header::position(a) }
fn f1348(x: &s::log::segment::record::ParsedHeader) { if let s::log::segment::record::ParsedHeader::Good { 0: _0, 1: _1, .. } = x { let _: &s::log::segment::record::Header = _0; let _: &usize = _1; } }
fn f1349(x: &s::log::segment::record::ParsedHeader) { if let s::log::segment::record::ParsedHeader::Nothing = *x { } }
fn f1350(x: &s::log::segment::record::ParsedHeader) { if let s::log::segment::record::ParsedHeader::Bad = *x { } }
fn f1351(x: &s::log::segment::record::ParsedHeader) { if let s::log::segment::record::ParsedHeader::Unknown = *x { } }
fn f1352<'a>(x: &s::log::segment::record::ParsedRecord<'a>) { if let s::log::segment::record::ParsedRecord::Record { 0: _0, 1: _1, 2: _2, .. } = x { let _: &s::log::segment::record::Header = _0; let _: &&'a [u8] = _1; let _: &usize = _2; } }
fn f1353<'a>(x: &s::log::segment::record::ParsedRecord<'a>) { if let s::log::segment::record::ParsedRecord::Short { 0: _0, .. } = x { let _: &usize = _0; } }
fn f1354<'a>(x: &s::log::segment::record::ParsedRecord<'a>) { if let s::log::segment::record::ParsedRecord::Nothing = *x { } }
fn f1355<'a>(x: &s::log::segment::record::ParsedRecord<'a>) { if let s::log::segment::record::ParsedRecord::BadHeader = *x { } }
fn f1356<'a>(x: &s::log::segment::record::ParsedRecord<'a>) { if let s::log::segment::record::ParsedRecord::BadBody { 0: _0, 1: _1, .. } = x { let _: &s::log::segment::record::Header = _0; let _: &usize = _1; } }
fn f1357<'a>(x: &s::log::segment::record::ParsedRecord<'a>) { if let s::log::segment::record::ParsedRecord::Unknown = *x { } }
fn f1358(x: &s::log::segment::record::RecordKind) { if let s::log::segment::record::RecordKind::Head = *x { } }
fn f1359(x: &s::log::segment::record::RecordKind) { if let s::log::segment::record::RecordKind::State = *x { } }
fn f1360(x: &s::log::segment::record::RecordKind) { if let s::log::segment::record::RecordKind::Entry = *x { } }
fn f1361(x: &s::log::segment::record::RecordKind) { if let s::log::segment::record::RecordKind::Seal = *x { } }
fn f1362(x: &s::log::segment::record::RecordKind) { if let s::log::segment::record::RecordKind::Fill = *x { } }
const _: u8 = s::log::segment::record::VERSION;
fn f1364(a: &mut Vec<u8>, b: &s::log::segment::record::Header, c: &[u8], d: s::types::DirectoryId) { s::log::segment::record::encode(a, b, c, d) }
fn f1365(a: &[u8], b: s::types::Lsn, c: s::types::DirectoryId) -> s::log::segment::record::ParsedRecord<'_> { s::log::segment::record::parse(a, b, c) }
fn f1366(a: &[u8], b: s::types::Lsn, c: s::types::DirectoryId) -> s::log::segment::record::ParsedHeader { s::log::segment::record::parse_header(a, b, c) }
const fn f1367(a: usize) -> usize { s::log::segment::record::size(a) }
fn f1368(a: s::types::Lsn) -> String { s::log::segment::temporary_name(a) }
fn f1369<'a>(x: &s::log::segment::visit::Visited<'a>) { if let s::log::segment::visit::Visited::Record { 0: _0, 1: _1, 2: _2, 3: _3, .. } = x { let _: &s::log::segment::Segment = _0; let _: &u64 = _1; let _: &s::log::segment::record::Header = _2; let _: &&'a [u8] = _3; } }
fn f1370<'a>(x: &s::log::segment::visit::Visited<'a>) { if let s::log::segment::visit::Visited::Damaged { 0: _0, 1: _1, 2: _2, 3: _3, .. } = x { let _: &s::log::segment::Segment = _0; let _: &u64 = _1; let _: &u64 = _2; let _: &Option<s::log::segment::record::Header> = _3; } }
fn f1371<'a>(x: &s::log::segment::visit::Visited<'a>) { if let s::log::segment::visit::Visited::Newer { 0: _0, 1: _1, .. } = x { let _: &s::log::segment::Segment = _0; let _: &u64 = _1; } }
fn f1372<D: s::log::disk::Disk>(a: &D, b: s::types::DirectoryId, c: s::log::segment::Segment, d: &mut dyn FnMut(s::log::segment::visit::Visited<'_>) -> bool) -> std::io::Result<()> { s::log::segment::visit::visit_records(a, b, c, d) }
fn f1373<D: s::log::disk::Disk>(a: &D, b: &s::log::index::entries::SharedIndex, c: s::types::Lsn) -> std::io::Result<usize> { s::log::segment_removal::remove_segments(a, b, c) }
fn f1374(x: &s::log::threads::LogAnswer) { if let s::log::threads::LogAnswer::Persisted { 0: _0, .. } = x { let _: &s::types::AppendId = _0; } }
fn f1375(x: &s::log::threads::LogAnswer) { if let s::log::threads::LogAnswer::Read { 0: _0, .. } = x { let _: &s::log::ReadAnswer = _0; } }
fn f1376(x: &s::log::threads::LogAnswer) { if let s::log::threads::LogAnswer::Full { what: _0, .. } = x { let _: &String = _0; } }
fn f1377(x: &s::log::threads::LogAnswer) { if let s::log::threads::LogAnswer::FullNoMore = *x { } }
fn f1378(x: &s::log::threads::LogAnswer) { if let s::log::threads::LogAnswer::Failed { what: _0, .. } = x { let _: &String = _0; } }
fn f1379(x: &s::log::threads::LogThreads) { let s::log::threads::LogThreads { appends: _0, reads: _1, answers: _2, quit: _3, threads: _4, .. } = x; let _: &s::mailbox::Sender<s::log::Append> = _0; let _: &s::mailbox::Sender<s::log::reader::queue::ReaderJob> = _1; let _: &crossbeam_channel::Receiver<s::log::threads::LogAnswer> = _2; let _: &crossbeam_channel::Sender<()> = _3; let _: &Vec<std::thread::JoinHandle<()>> = _4; }
fn f1380(a: s::log::threads::LogThreads) -> Vec<s::log::threads::LogAnswer> { s::log::threads::LogThreads::stop(a) }
fn f1381<D: s::log::disk::Disk>(a: s::log::writer::Log<D>, b: s::log::reader::LogReader<D>, c: s::log::threads::Notify) -> std::io::Result<s::log::threads::LogThreads> { s::log::threads::spawn(a, b, c) }
fn f1382<D: s::log::disk::Disk>(a: D, b: s::types::DirectoryId, c: &s::log::recovery::LogOptions) -> Result<s::log::recovery::OpenedLog<D>, s::log::recovery::OpenError> { s::log::writer::Log::open(a, b, c) }
fn f1383<D: s::log::disk::Disk>(a: &mut s::log::writer::Log<D>, b: &s::log::Append) -> std::io::Result<()> { s::log::writer::Log::append(a, b) }
fn f1384<D: s::log::disk::Disk>(a: &mut s::log::writer::Log<D>) -> std::io::Result<()> { s::log::writer::Log::flush(a) }
fn f1385<D: s::log::disk::Disk>(a: &mut s::log::writer::Log<D>) -> std::io::Result<Option<s::types::AppendId>> { s::log::writer::Log::sync(a) }
fn f1386<D: s::log::disk::Disk>(a: &s::log::writer::Log<D>) -> bool { s::log::writer::Log::wants_seal(a) }
fn f1387<D: s::log::disk::Disk>(a: &mut s::log::writer::Log<D>) -> std::io::Result<()> { s::log::writer::Log::seal(a) }
fn f1388<D: s::log::disk::Disk>(a: &mut s::log::writer::Log<D>) -> std::io::Result<()> { s::log::writer::Log::close(a) }
fn f1389<D: s::log::disk::Disk>(a: &s::log::writer::Log<D>) -> usize { s::log::writer::Log::buffered(a) }
fn f1390<D: s::log::disk::Disk>(a: &s::log::writer::Log<D>) -> s::types::Lsn { s::log::writer::Log::end(a) }
fn f1391<D: s::log::disk::Disk>(a: &s::log::writer::Log<D>) -> s::log::segment::Segment { s::log::writer::Log::segment(a) }
fn f1392<D: s::log::disk::Disk>(a: &s::log::writer::Log<D>) -> s::log::index::entries::SharedIndex { s::log::writer::Log::index(a) }
fn f1393<D: s::log::disk::Disk>(a: &s::log::writer::Log<D>) -> s::log::writer::prewriter::Prewriter<D> { s::log::writer::Log::prewriter(a) }
fn f1394<D: s::log::disk::Disk>(a: &mut s::log::writer::Log<D>, b: s::types::GroupId, c: s::cluster::message::LogPosition, d: u32, e: &s::cluster::message::Entry) -> std::io::Result<()> { s::log::writer::Log::begin_anew(a, b, c, d, e) }
fn f1395(x: &s::log::writer::prewriter::PrewriteStep) { if let s::log::writer::prewriter::PrewriteStep::Idle = *x { } }
fn f1396(x: &s::log::writer::prewriter::PrewriteStep) { if let s::log::writer::prewriter::PrewriteStep::More { behind: _0, .. } = x { let _: &bool = _0; } }
fn f1397<D: s::log::disk::Disk>(a: &s::log::writer::prewriter::Prewriter<D>) -> std::io::Result<s::log::writer::prewriter::PrewriteStep> { s::log::writer::prewriter::Prewriter::step(a) }
fn f1398() -> String { s::machine::name() }
fn f1399(a: &[u16]) -> std::io::Result<()> { s::machine::pin(a) }
fn f1400() -> Vec<u16> { s::machine::processors() }
fn f1401(a: u64) -> u64 { s::machine::raise_descriptors(a) }
fn f1402() { s::machine::stand_back() }
fn f1403() -> s::types::Usage { s::machine::usage() }
fn f1404<T>(a: &s::mailbox::Receiver<T>) -> Result<T, crossbeam_channel::TryRecvError> { s::mailbox::Receiver::try_recv(a) }
fn f1405<T>(a: &s::mailbox::Receiver<T>) -> Option<T> { s::mailbox::Receiver::recv(a) }
fn f1406<T>(a: &s::mailbox::Receiver<T>, b: std::time::Duration) -> Result<T, crossbeam_channel::RecvTimeoutError> { s::mailbox::Receiver::recv_timeout(a, b) }
fn f1407<T>(a: &s::mailbox::Sender<T>, b: T) -> Result<(), crossbeam_channel::TrySendError<T>> { s::mailbox::Sender::try_send(a, b) }
fn f1408<T>(a: usize) -> (s::mailbox::Sender<T>, s::mailbox::Receiver<T>) { s::mailbox::bounded(a) }
fn f1409(x: &s::node::Effect) { if let s::node::Effect::Append { 0: _0, .. } = x { let _: &s::log::Append = _0; } }
fn f1410(x: &s::node::Effect) { if let s::node::Effect::Index { 0: _0, .. } = x { let _: &Vec<s::log::ItemRef> = _0; } }
fn f1411(x: &s::node::Effect) { if let s::node::Effect::Read { 0: _0, .. } = x { let _: &s::log::ReadRequest = _0; } }
fn f1412(x: &s::node::Effect) { if let s::node::Effect::Seed { 0: _0, .. } = x { let _: &Vec<(s::types::RoomId, s::types::Position, s::types::Seq)> = _0; } }
fn f1413(x: &s::node::Effect) { if let s::node::Effect::Trim { 0: _0, .. } = x { let _: &s::types::LogIndex = _0; } }
fn f1414(x: &s::node::Effect) { if let s::node::Effect::Keep { 0: _0, .. } = x { let _: &s::keep::KeepJob = _0; } }
fn f1415(x: &s::node::Effect) { if let s::node::Effect::Hash { 0: _0, 1: _1, .. } = x { let _: &u64 = _0; let _: &s::node::HashJob = _1; } }
fn f1416(x: &s::node::Effect) { if let s::node::Effect::Peer { 0: _0, 1: _1, .. } = x { let _: &s::types::ServerId = _0; let _: &s::wire::peer::PeerMessage = _1; } }
fn f1417(x: &s::node::Effect) { if let s::node::Effect::Datagram { 0: _0, .. } = x { let _: &s::cluster::message::Datagram = _0; } }
fn f1418(x: &s::node::Effect) { if let s::node::Effect::Reply { 0: _0, 1: _1, .. } = x { let _: &s::types::ConnId = _0; let _: &s::talk::Answer = _1; } }
fn f1419(x: &s::node::Effect) { if let s::node::Effect::Usage { 0: _0, 1: _1, .. } = x { let _: &s::types::ConnId = _0; let _: &u64 = _1; } }
fn f1420(x: &s::node::Effect) { if let s::node::Effect::Deliver { 0: _0, .. } = x { let _: &Vec<s::types::ConnId> = _0; } }
fn f1421(x: &s::node::Effect) { if let s::node::Effect::Close { 0: _0, .. } = x { let _: &s::types::ConnId = _0; } }
fn f1422(x: &s::node::Effect) { if let s::node::Effect::Event { 0: _0, .. } = x { let _: &s::node::Event = _0; } }
fn f1423(x: &s::node::Effect) { if let s::node::Effect::Stopped = *x { } }
fn f1424(x: &s::node::Effect) { if let s::node::Effect::Misconfigured { 0: _0, .. } = x { let _: &String = _0; } }
fn f1425(x: &s::node::Effect) { if let s::node::Effect::Renounce { 0: _0, .. } = x { let _: &String = _0; } }
fn f1426(x: &s::node::Event) { let s::node::Event { level: _0, text: _1, .. } = x; let _: &s::node::Level = _0; let _: &String = _1; }
fn f1427(x: &s::node::HashJob) { let s::node::HashJob { check: _0, make: _1, .. } = x; let _: &Option<(s::talk::Hidden, Option<s::chat::command::PasswordHash>)> = _0; let _: &Option<s::talk::Hidden> = _1; }
fn f1428(x: &s::node::Hashed) { let s::node::Hashed { is_right: _0, made: _1, .. } = x; let _: &bool = _0; let _: &Option<s::chat::command::PasswordHash> = _1; }
fn f1429(x: &s::node::Input) { if let s::node::Input::ClientCame { 0: _0, 1: _1, 2: _2, .. } = x { let _: &s::types::ConnId = _0; let _: &s::doors::Codec = _1; let _: &s::types::Origin = _2; } }
fn f1430(x: &s::node::Input) { if let s::node::Input::AgentCame { 0: _0, 1: _1, .. } = x { let _: &s::types::ConnId = _0; let _: &s::types::Origin = _1; } }
fn f1431(x: &s::node::Input) { if let s::node::Input::Client { 0: _0, 1: _1, .. } = x { let _: &s::types::ConnId = _0; let _: &s::talk::Ask = _1; } }
fn f1432(x: &s::node::Input) { if let s::node::Input::ClientGone { 0: _0, .. } = x { let _: &s::types::ConnId = _0; } }
fn f1433(x: &s::node::Input) { if let s::node::Input::LinkUp { server: _0, directory: _1, boot: _2, version: _3, .. } = x { let _: &s::types::ServerId = _0; let _: &s::types::DirectoryId = _1; let _: &s::types::Boot = _2; let _: &u16 = _3; } }
fn f1434(x: &s::node::Input) { if let s::node::Input::LinkDown { server: _0, .. } = x { let _: &s::types::ServerId = _0; } }
fn f1435(x: &s::node::Input) { if let s::node::Input::Heard { 0: _0, .. } = x { let _: &s::types::ServerId = _0; } }
fn f1436(x: &s::node::Input) { if let s::node::Input::Peer { 0: _0, 1: _1, .. } = x { let _: &s::types::ServerId = _0; let _: &s::wire::peer::PeerMessage = _1; } }
fn f1437(x: &s::node::Input) { if let s::node::Input::Datagram { 0: _0, 1: _1, 2: _2, .. } = x { let _: &s::types::ServerId = _0; let _: &s::types::DirectoryId = _1; let _: &s::cluster::message::Datagram = _2; } }
fn f1438(x: &s::node::Input) { if let s::node::Input::Persisted { 0: _0, .. } = x { let _: &s::types::AppendId = _0; } }
fn f1439(x: &s::node::Input) { if let s::node::Input::Read { 0: _0, .. } = x { let _: &s::log::ReadAnswer = _0; } }
fn f1440(x: &s::node::Input) { if let s::node::Input::Kept { 0: _0, .. } = x { let _: &s::keep::Kept = _0; } }
fn f1441(x: &s::node::Input) { if let s::node::Input::Secrets { 0: _0, .. } = x { let _: &Vec<s::config::Secret> = _0; } }
fn f1442(x: &s::node::Input) { if let s::node::Input::Hashed { 0: _0, 1: _1, .. } = x { let _: &u64 = _0; let _: &s::node::Hashed = _1; } }
fn f1443(x: &s::node::Input) { if let s::node::Input::Timer = *x { } }
fn f1444(x: &s::node::Input) { if let s::node::Input::Stop = *x { } }
const _: &str = s::node::KEPT_OUT;
fn f1446(x: &s::node::Level) { if let s::node::Level::Error = *x { } }
fn f1447(x: &s::node::Level) { if let s::node::Level::Warn = *x { } }
fn f1448(x: &s::node::Level) { if let s::node::Level::Info = *x { } }
fn f1449(x: &s::node::Level) { if let s::node::Level::Debug = *x { } }
fn f1450(a: &s::node::Node) -> s::types::LogIndex { s::node::Node::rooms_changed(a) }
fn f1451(a: &s::node::Node, b: &mut s::figures::Page) { s::node::Node::figures(a, b) }
fn f1452(a: &s::node::Node) -> impl Iterator<Item = (&'static str, f64)> { s::node::Node::fullness(a) }
fn f1453(a: &s::node::Node) -> s::talk::Auth { s::node::Node::auth(a) }
fn f1454(a: &s::node::Node, b: s::types::Origin) -> bool { s::node::Node::keeps_out(a, b) }
fn f1455(a: &s::node::Node, b: s::types::ConnId) -> Option<s::types::AccountId> { s::node::Node::account_on(a, b) }
fn f1456(a: &s::node::Node, b: u64) -> s::talk::Past { s::node::Node::past(a, b) }
fn f1457(a: &s::node::Node, b: s::types::ServerId) -> Vec<std::sync::Arc<str>> { s::node::Node::present(a, b) }
fn f1458(a: s::node::Setup, b: s::tick::Now) -> Result<s::node::Node, String> { s::node::Node::new(a, b) }
fn f1459(a: &mut s::node::Node, b: s::tick::Now, c: s::node::Input) { s::node::Node::step(a, b, c) }
fn f1460(a: &mut s::node::Node, b: s::tick::Now, c: s::types::ConnId, d: s::talk::Numbered<'_>, e: &[u8]) { s::node::Node::act(a, b, c, d, e) }
fn f1461(a: &mut s::node::Node) -> Option<s::node::Effect> { s::node::Node::poll(a) }
fn f1462(a: &s::node::Node) -> Option<s::tick::Tick> { s::node::Node::deadline(a) }
fn f1463<'s>(a: &'s mut s::node::Node, b: s::types::ConnId) -> Option<&'s [u8]> { s::node::Node::pump(a, b) }
fn f1464<'s>(a: &'s mut s::node::Node, b: s::types::ConnId, c: usize) -> &'s [u8] { s::node::Node::taken(a, b, c) }
fn f1465(a: &s::node::Node, b: s::types::ConnId, c: usize) -> bool { s::node::Node::accepts_commands(a, b, c) }
fn f1466(a: &s::node::Node) -> s::cluster::message::SenderIdentity { s::node::Node::sender(a) }
fn f1467<'s>(a: &'s s::node::Node) -> &'s s::chat::State { s::node::Node::state(a) }
fn f1468<'s>(a: &'s s::node::Node) -> &'s s::cluster::Cluster { s::node::Node::cluster(a) }
fn f1469(x: &s::node::Setup) { let s::node::Setup { config: _0, me: _1, directory: _2, boot: _3, recovered: _4, state: _5, replaced: _6, seed: _7, .. } = x; let _: &std::sync::Arc<s::config::Config> = _0; let _: &s::types::ServerId = _1; let _: &s::types::DirectoryId = _2; let _: &s::types::Boot = _3; let _: &s::log::Recovered = _4; let _: &s::chat::State = _5; let _: &bool = _6; let _: &u64 = _7; }
fn f1470(a: &s::node::fanout::Fanout) -> u64 { s::node::fanout::Fanout::delivered(a) }
fn f1471(a: &s::node::fanout::Fanout, b: s::types::RoomId) -> bool { s::node::fanout::Fanout::has(a, b) }
fn f1472(a: &s::node::fanout::Fanout, b: s::types::ConnId, c: s::types::RoomId) -> usize { s::node::fanout::Fanout::subscriptions_beside(a, b, c) }
fn f1473(a: &mut s::node::fanout::Fanout, b: s::types::ConnId, c: s::node::fanout::Channel, d: s::log::ReadFrom, e: Option<s::types::Position>, f: (std::sync::Arc<str>, s::types::Position)) { s::node::fanout::Fanout::subscribe(a, b, c, d, e, f) }
fn f1474(a: &s::node::fanout::Fanout) -> Vec<(s::types::ConnId, s::types::RoomId)> { s::node::fanout::Fanout::subscriptions(a) }
fn f1475(a: &mut s::node::fanout::Fanout, b: s::types::ConnId, c: s::types::RoomId) { s::node::fanout::Fanout::unsubscribe(a, b, c) }
fn f1476(a: &mut s::node::fanout::Fanout, b: s::types::ConnId) { s::node::fanout::Fanout::forget(a, b) }
fn f1477(a: &mut s::node::fanout::Fanout, b: &s::talk::Item<'_>) { s::node::fanout::Fanout::publish(a, b) }
fn f1478(a: &mut s::node::fanout::Fanout) { s::node::fanout::Fanout::trim(a) }
fn f1479(a: &mut s::node::fanout::Fanout, b: impl IntoIterator<Item = (s::types::RoomId, s::types::Position)>) { s::node::fanout::Fanout::reset(a, b) }
fn f1480(a: &mut s::node::fanout::Fanout, b: u64, c: s::node::fanout::Channel) -> bool { s::node::fanout::Fanout::put_off(a, b, c) }
fn f1481(a: &mut s::node::fanout::Fanout, b: u64, c: s::node::fanout::Channel, d: s::types::Position, e: s::types::Seq, f: &[s::talk::Item<'_>]) { s::node::fanout::Fanout::answer(a, b, c, d, e, f) }
fn f1482(a: &mut s::node::fanout::Fanout, b: s::types::ConnId) { s::node::fanout::Fanout::offer(a, b) }
fn f1483<'s>(a: &'s s::node::fanout::Fanout) -> Option<&'s [u8]> { s::node::fanout::Fanout::offered(a) }
fn f1484(a: &s::node::fanout::Fanout) -> bool { s::node::fanout::Fanout::has_news(a) }
fn f1485(a: &mut s::node::fanout::Fanout, b: s::types::ConnId, c: usize, d: &mut Vec<u8>) { s::node::fanout::Fanout::taken(a, b, c, d) }
fn f1486(a: &mut s::node::fanout::Fanout) -> std::collections::BTreeSet<(s::types::ConnId, s::types::RoomId)> { s::node::fanout::Fanout::drain_done(a) }
fn f1487(a: &mut s::node::fanout::Fanout) -> Vec<s::types::ConnId> { s::node::fanout::Fanout::drain_ready(a) }
fn f1488(a: &mut s::node::fanout::Fanout) -> Option<s::node::fanout::Wanted> { s::node::fanout::Fanout::next_wanted(a) }
fn f1489(x: &s::node::fanout::Wanted) { let s::node::fanout::Wanted { token: _0, channel: _1, from: _2, .. } = x; let _: &u64 = _0; let _: &s::node::fanout::Channel = _1; let _: &s::log::ReadFrom = _2; }
fn f1490<K: Ord>(a: s::tick::Span) -> s::node::pace::Pace<K> { s::node::pace::Pace::new(a) }
fn f1491<K: Ord>(a: &s::node::pace::Pace<K>, b: s::tick::Tick, c: &K) -> Option<s::tick::Span> { s::node::pace::Pace::wait(a, b, c) }
fn f1492<K: Ord>(a: &mut s::node::pace::Pace<K>, b: &K) { s::node::pace::Pace::forgive(a, b) }
fn f1493<K: Ord>(a: &mut s::node::pace::Pace<K>, b: s::tick::Tick, c: K, d: s::tick::Span) { s::node::pace::Pace::spend(a, b, c, d) }
fn f1494<'s, K: Ord + Clone, V, Q: Ord + ?Sized>(a: &'s s::ordered_table::OrderedTable<K, V>, b: &Q) -> Option<&'s V> where K: std::borrow::Borrow<Q> { s::ordered_table::OrderedTable::get(a, b) }
fn f1495<'s, K: Ord + Clone, V, Q: Ord + ?Sized>(a: &'s mut s::ordered_table::OrderedTable<K, V>, b: &Q) -> Option<&'s mut V> where K: std::borrow::Borrow<Q> { s::ordered_table::OrderedTable::get_mut(a, b) }
fn f1496<'s, K: Ord + Clone, V, Q: Ord + ?Sized>(a: &'s s::ordered_table::OrderedTable<K, V>, b: &Q) -> Option<(&'s K, &'s V)> where K: std::borrow::Borrow<Q> { s::ordered_table::OrderedTable::get_key_value(a, b) }
fn f1497<K: Ord + Clone, V, Q: Ord + ?Sized>(a: &s::ordered_table::OrderedTable<K, V>, b: &Q) -> bool where K: std::borrow::Borrow<Q> { s::ordered_table::OrderedTable::contains_key(a, b) }
fn f1498<K: Ord + Clone, V>(a: &mut s::ordered_table::OrderedTable<K, V>, b: K, c: V) -> Option<V> { s::ordered_table::OrderedTable::insert(a, b, c) }
fn f1499<K: Ord + Clone, V, Q: Ord + ?Sized>(a: &mut s::ordered_table::OrderedTable<K, V>, b: &Q) -> Option<V> where K: std::borrow::Borrow<Q> { s::ordered_table::OrderedTable::remove(a, b) }
fn f1500<'s, K: Ord + Clone, V, Q: Ord + ?Sized>(a: &'s s::ordered_table::OrderedTable<K, V>, b: &Q) -> impl Iterator<Item = &'s K> where K: std::borrow::Borrow<Q> { s::ordered_table::OrderedTable::keys_from(a, b) }
fn f1501<'s, K: Ord + Clone, V>(a: &'s s::ordered_table::OrderedTable<K, V>) -> Option<&'s K> { s::ordered_table::OrderedTable::last(a) }
fn f1502<'s, K, V>(a: &'s s::ordered_table::OrderedTable<K, V>) -> impl Iterator<Item = (&'s K, &'s V)> { s::ordered_table::OrderedTable::iter(a) }
fn f1503<'s, K, V>(a: &'s s::ordered_table::OrderedTable<K, V>) -> impl Iterator<Item = &'s K> { s::ordered_table::OrderedTable::keys(a) }
fn f1504<'s, K, V>(a: &'s s::ordered_table::OrderedTable<K, V>) -> impl Iterator<Item = &'s V> { s::ordered_table::OrderedTable::values(a) }
fn f1505<K, V>(a: &s::ordered_table::OrderedTable<K, V>) -> usize { s::ordered_table::OrderedTable::len(a) }
fn f1506<K, V>(a: &s::ordered_table::OrderedTable<K, V>) -> bool { s::ordered_table::OrderedTable::is_empty(a) }
fn f1507(x: &s::plain::Plain) { let s::plain::Plain { text: _0, had_sequences: _1, .. } = x; let _: &String = _0; let _: &bool = _1; }
fn f1508(a: Vec<u8>) -> Result<s::plain::Plain, s::plain::Unfit> { s::plain::Plain::read(a) }
fn f1509(a: &s::plain::Plain) -> bool { s::plain::Plain::is_blank(a) }
const _: &str = s::plain::SEQUENCES_REMOVED;
fn f1511(x: &s::plain::Unfit) { if let s::plain::Unfit::TooLong = *x { } }
fn f1512(x: &s::plain::Unfit) { if let s::plain::Unfit::NotUtf8 = *x { } }
fn f1513(x: &s::plain::Unfit) { if let s::plain::Unfit::Utf16 = *x { } }
fn f1514(x: &s::plain::Unfit) { if let s::plain::Unfit::CarriageReturn = *x { } }
fn f1515(x: &s::plain::Unfit) { if let s::plain::Unfit::Control { 0: _0, .. } = x { let _: &char = _0; } }
fn f1516(a: s::plain::Unfit) -> s::talk::Code { s::plain::Unfit::code(a) }
fn f1517(a: &str) -> bool { s::plain::is_blank(a) }
fn f1518(a: &str) -> String { s::plain::without_sequences(a) }
fn f1519(x: &s::programs::Condition) { let s::programs::Condition { connected: _0, no_quorum: _1, .. } = x; let _: &bool = _0; let _: &bool = _1; }
fn f1520(a: &mut s::programs::Condition, b: &s::agent::calls::Event) -> Result<(), (u8, String)> { s::programs::Condition::watch(a, b) }
fn f1521(a: &s::programs::Condition) -> (u8, String) { s::programs::Condition::give_up(a) }
const _: u8 = s::programs::MISUSED;
const _: u8 = s::programs::NAME;
const _: u8 = s::programs::NO_QUORUM;
const _: u8 = s::programs::OK;
fn f1526(a: &mut s::programs::Out, b: &str) -> Result<(), s::programs::Stop> { s::programs::Out::line(a, b) }
fn f1527(a: &mut s::programs::Out) -> Result<(), s::programs::Stop> { s::programs::Out::flush(a) }
const _: u8 = s::programs::REFUSED;
fn f1529(x: &s::programs::Stop) { if let s::programs::Stop::Closed = *x { } }
fn f1530(x: &s::programs::Stop) { if let s::programs::Stop::Failed { 0: _0, .. } = x { let _: &std::io::Error = _0; } }
fn f1531(a: &s::programs::Stop) -> u8 { s::programs::Stop::code(a) }
const _: u8 = s::programs::UNKNOWN;
const _: u8 = s::programs::UNREACHED;
fn f1534(a: s::cli::accounts::Admin) -> Result<Option<(s::talk::AccountAsk, String)>, s::programs::asking::Failed> { s::programs::accounts::admin(a) }
fn f1535(a: &s::agent::calls::Options, b: &s::tls::trust::Trust, c: Option<std::time::Duration>) -> Result<s::talk::AccountTold, s::programs::asking::Failed> { s::programs::accounts::all(a, b, c) }
fn f1536(a: s::agent::calls::Options, b: s::tls::trust::Trust, c: s::talk::AccountAsk, d: Option<std::time::Duration>) -> Result<s::talk::AccountTold, s::programs::asking::Failed> { s::programs::accounts::ask(a, b, c, d) }
fn f1537(a: &s::agent::calls::Options, b: &s::tls::trust::Trust, c: Option<std::time::Duration>) -> Result<(), s::programs::asking::Failed> { s::programs::accounts::check_token(a, b, c) }
fn f1538(a: s::cli::accounts::Own, b: s::talk::KeySecret, c: Option<&str>, d: &str) -> Result<(s::talk::AccountAsk, String), s::programs::asking::Failed> { s::programs::accounts::own(a, b, c, d) }
fn f1539(a: &s::talk::AccountTold, b: &str, c: bool) -> Vec<String> { s::programs::accounts::show(a, b, c) }
fn f1540(a: s::agent::calls::Options, b: s::tls::trust::Trust, c: Option<std::time::Duration>) -> Result<s::programs::asking::Asker, s::programs::asking::Failed> { s::programs::asking::Asker::start(a, b, c) }
fn f1541(a: &mut s::programs::asking::Asker, b: s::agent::calls::Question) -> Result<s::agent::calls::Event, s::programs::asking::Failed> { s::programs::asking::Asker::ask(a, b) }
const _: &str = s::programs::chat::commands::HELP;
fn f1543(x: &s::programs::chat::commands::Typed) { if let s::programs::chat::commands::Typed::Nothing = *x { } }
fn f1544(x: &s::programs::chat::commands::Typed) { if let s::programs::chat::commands::Typed::Text { 0: _0, .. } = x { let _: &String = _0; } }
fn f1545(x: &s::programs::chat::commands::Typed) { if let s::programs::chat::commands::Typed::Create { 0: _0, .. } = x { let _: &String = _0; } }
fn f1546(x: &s::programs::chat::commands::Typed) { if let s::programs::chat::commands::Typed::Join { 0: _0, .. } = x { let _: &String = _0; } }
fn f1547(x: &s::programs::chat::commands::Typed) { if let s::programs::chat::commands::Typed::Leave { 0: _0, .. } = x { let _: &Option<String> = _0; } }
fn f1548(x: &s::programs::chat::commands::Typed) { if let s::programs::chat::commands::Typed::Rooms = *x { } }
fn f1549(x: &s::programs::chat::commands::Typed) { if let s::programs::chat::commands::Typed::Who { 0: _0, .. } = x { let _: &Option<String> = _0; } }
fn f1550(x: &s::programs::chat::commands::Typed) { if let s::programs::chat::commands::Typed::WhereAmI = *x { } }
fn f1551(x: &s::programs::chat::commands::Typed) { if let s::programs::chat::commands::Typed::History { 0: _0, .. } = x { let _: &u32 = _0; } }
fn f1552(x: &s::programs::chat::commands::Typed) { if let s::programs::chat::commands::Typed::Topic { 0: _0, .. } = x { let _: &Option<String> = _0; } }
fn f1553(x: &s::programs::chat::commands::Typed) { if let s::programs::chat::commands::Typed::Name { 0: _0, .. } = x { let _: &String = _0; } }
fn f1554(x: &s::programs::chat::commands::Typed) { if let s::programs::chat::commands::Typed::Private { 0: _0, .. } = x { let _: &String = _0; } }
fn f1555(x: &s::programs::chat::commands::Typed) { if let s::programs::chat::commands::Typed::Tell { 0: _0, 1: _1, .. } = x { let _: &Vec<String> = _0; let _: &String = _1; } }
fn f1556(x: &s::programs::chat::commands::Typed) { if let s::programs::chat::commands::Typed::Place { 0: _0, 1: _1, .. } = x { let _: &String = _0; let _: &Option<s::talk::Standing> = _1; } }
fn f1557(x: &s::programs::chat::commands::Typed) { if let s::programs::chat::commands::Typed::Title { 0: _0, .. } = x { let _: &String = _0; } }
fn f1558(x: &s::programs::chat::commands::Typed) { if let s::programs::chat::commands::Typed::Archive { 0: _0, .. } = x { let _: &bool = _0; } }
fn f1559(x: &s::programs::chat::commands::Typed) { if let s::programs::chat::commands::Typed::Delete { 0: _0, .. } = x { let _: &String = _0; } }
fn f1560(x: &s::programs::chat::commands::Typed) { if let s::programs::chat::commands::Typed::Amend { 0: _0, 1: _1, .. } = x { let _: &s::talk::Amendment<'static> = _0; let _: &String = _1; } }
fn f1561(x: &s::programs::chat::commands::Typed) { if let s::programs::chat::commands::Typed::Reply { 0: _0, .. } = x { let _: &String = _0; } }
fn f1562(x: &s::programs::chat::commands::Typed) { if let s::programs::chat::commands::Typed::Since { 0: _0, .. } = x { let _: &Option<s::tick::Span> = _0; } }
fn f1563(x: &s::programs::chat::commands::Typed) { if let s::programs::chat::commands::Typed::Search { 0: _0, .. } = x { let _: &String = _0; } }
fn f1564(x: &s::programs::chat::commands::Typed) { if let s::programs::chat::commands::Typed::Ping = *x { } }
fn f1565(x: &s::programs::chat::commands::Typed) { if let s::programs::chat::commands::Typed::Status = *x { } }
fn f1566(x: &s::programs::chat::commands::Typed) { if let s::programs::chat::commands::Typed::Help = *x { } }
fn f1567(x: &s::programs::chat::commands::Typed) { if let s::programs::chat::commands::Typed::Quit = *x { } }
fn f1568(x: &s::programs::chat::commands::Typed) { if let s::programs::chat::commands::Typed::Wrong { 0: _0, .. } = x { let _: &String = _0; } }
fn f1569(a: &s::programs::chat::commands::Typed) -> bool { s::programs::chat::commands::Typed::needs_room(a) }
fn f1570(a: &str) -> s::programs::chat::commands::Typed { s::programs::chat::commands::parse(a) }
fn f1571(x: &s::programs::chat::model::Do) { if let s::programs::chat::model::Do::Print { 0: _0, .. } = x { let _: &String = _0; } }
fn f1572(x: &s::programs::chat::model::Do) { if let s::programs::chat::model::Do::Message { 0: _0, 1: _1, .. } = x { let _: &(s::types::RoomId, s::types::Seq) = _0; let _: &String = _1; } }
fn f1573(x: &s::programs::chat::model::Do) { if let s::programs::chat::model::Do::Rewrite { of: _0, line: _1, or: _2, .. } = x { let _: &(s::types::RoomId, s::types::Seq) = _0; let _: &String = _1; let _: &Box<s::programs::chat::model::Do> = _2; } }
fn f1574(x: &s::programs::chat::model::Do) { if let s::programs::chat::model::Do::Call { 0: _0, .. } = x { let _: &s::agent::calls::Call = _0; } }
fn f1575(x: &s::programs::chat::model::Do) { if let s::programs::chat::model::Do::Quit { 0: _0, .. } = x { let _: &u8 = _0; } }
fn f1576(x: &s::programs::chat::model::Model) { let s::programs::chat::model::Model { is_recorded: _0, .. } = x; let _: &bool = _0; }
fn f1577(a: String, b: String, c: s::programs::render::Style, d: s::programs::time::Clock) -> s::programs::chat::model::Model { s::programs::chat::model::Model::new(a, b, c, d) }
fn f1578(a: &mut s::programs::chat::model::Model) -> Option<s::programs::chat::model::Do> { s::programs::chat::model::Model::poll(a) }
fn f1579(a: &s::programs::chat::model::Model) -> bool { s::programs::chat::model::Model::ends(a) }
fn f1580(a: &s::programs::chat::model::Model) -> u8 { s::programs::chat::model::Model::gives_up(a) }
fn f1581(a: &s::programs::chat::model::Model) -> usize { s::programs::chat::model::Model::pending(a) }
fn f1582(a: &mut s::programs::chat::model::Model, b: &str) { s::programs::chat::model::Model::typed(a, b) }
fn f1583(a: &mut s::programs::chat::model::Model) { s::programs::chat::model::Model::quit(a) }
fn f1584(a: &mut s::programs::chat::model::Model, b: s::agent::calls::Ticket) { s::programs::chat::model::Model::full(a, b) }
fn f1585(a: &mut s::programs::chat::model::Model) { s::programs::chat::model::Model::slow(a) }
fn f1586(a: &mut s::programs::chat::model::Model, b: s::agent::calls::Event) { s::programs::chat::model::Model::event(a, b) }
fn f1587(a: &s::programs::chat::model::Model) -> bool { s::programs::chat::model::Model::holds(a) }
fn f1588() -> bool { s::programs::chat::terminal::is_there() }
fn f1589(a: s::agent::calls::Options, b: s::tls::trust::Trust, c: String, d: s::programs::render::Style, e: Option<std::path::PathBuf>) -> u8 { s::programs::chat::terminal::run(a, b, c, d, e) }
fn f1590(a: &str) { s::programs::complain(a) }
fn f1591(a: &s::talk::ServerAddress) -> String { s::programs::elsewhere(a) }
fn f1592(a: s::agent::calls::Fate) -> u8 { s::programs::fate_code(a) }
fn f1593(a: impl Fn() + Send + 'static) -> std::io::Result<crossbeam_channel::Receiver<()>> { s::programs::interrupts(a) }
fn f1594(a: &str, b: s::types::Seq, c: s::types::Seq) -> String { s::programs::json::gap(a, b, c) }
fn f1595(a: &str, b: &s::talk::Item<'_>) -> String { s::programs::json::item(a, b) }
fn f1596(a: u64, b: &str, c: &str, d: &str) -> String { s::programs::json::refused(a, b, c, d) }
fn f1597(a: u64, b: &str, c: s::types::Seq, d: s::types::Lamport) -> String { s::programs::json::sent(a, b, c, d) }
fn f1598(x: &s::programs::lines::Line) { let s::programs::lines::Line { number: _0, text: _1, .. } = x; let _: &u64 = _0; let _: &Result<s::plain::Plain, s::plain::Unfit> = _1; }
fn f1599(a: &mut s::programs::lines::Splitter, b: &[u8], c: &mut impl FnMut(u64, Result<s::plain::Plain, s::plain::Unfit>) -> bool) -> bool { s::programs::lines::Splitter::feed(a, b, c) }
fn f1600(a: &mut s::programs::lines::Splitter, b: &mut impl FnMut(u64, Result<s::plain::Plain, s::plain::Unfit>) -> bool) { s::programs::lines::Splitter::finish(a, b) }
fn f1601() -> std::io::Result<crossbeam_channel::Receiver<std::io::Result<s::programs::lines::Line>>> { s::programs::lines::stdin() }
fn f1602(x: &s::programs::past::Past) { let s::programs::past::Past { keeps_replaced: _0, .. } = x; let _: &bool = _0; }
fn f1603(a: s::types::Position) -> s::programs::past::Past { s::programs::past::Past::new(a) }
fn f1604(a: &mut s::programs::past::Past, b: s::talk::Item<'static>) -> Vec<s::talk::Item<'static>> { s::programs::past::Past::push(a, b) }
fn f1605(a: &mut s::programs::past::Past) -> Vec<s::talk::Item<'static>> { s::programs::past::Past::end(a) }
fn f1606(a: &mut s::talk::Item<'_>, b: &str, c: &str) { s::programs::past::edit(a, b, c) }
fn f1607(a: &s::talk::Item<'_>, b: &s::talk::Item<'_>) -> bool { s::programs::past::replaces(a, b) }
fn f1608() -> bool { s::programs::reader_is_gone() }
fn f1609(a: s::talk::Code) -> u8 { s::programs::refusal_code(a) }
fn f1610(x: &s::programs::render::Style) { let s::programs::render::Style { colour: _0, .. } = x; let _: &bool = _0; }
fn f1611(a: bool, b: Option<&std::ffi::OsStr>) -> s::programs::render::Style { s::programs::render::Style::new(a, b) }
fn f1612(a: s::programs::render::Style, b: &str) -> String { s::programs::render::Style::name(a, b) }
fn f1613(a: s::programs::render::Style, b: &str) -> String { s::programs::render::Style::faint(a, b) }
fn f1614(a: s::programs::render::Style, b: String, c: &s::talk::Item<'_>) -> String { s::programs::render::Style::item(a, b, c) }
fn f1615(a: s::programs::render::Style, b: String, c: &s::talk::Item<'_>, d: &str) -> String { s::programs::render::Style::item_about(a, b, c, d) }
fn f1616(a: &str) -> String { s::programs::render::beginning(a) }
fn f1617(a: &str) -> String { s::programs::render::clean(a) }
fn f1618(a: &str) -> String { s::programs::render::clean_lines(a) }
fn f1619<const N: usize>(a: &[[String; N]]) -> (Vec<String>, usize) { s::programs::render::columns(a) }
fn f1620(a: &str) -> String { s::programs::render::markdown(a) }
fn f1621(a: &str, b: usize) -> String { s::programs::render::padded(a, b) }
fn f1622(a: u64) -> String { s::programs::render::time_of_day(a) }
fn f1623(x: &s::programs::search::Form) { let s::programs::search::Form { count: _0, json: _1, clock: _2, style: _3, .. } = x; let _: &u64 = _0; let _: &bool = _1; let _: &Option<s::programs::time::Clock> = _2; let _: &s::programs::render::Style = _3; }
fn f1624(a: &s::talk::Hit, b: &mut s::programs::time::Clock, c: s::programs::render::Style) -> Vec<String> { s::programs::search::lines(a, b, c) }
fn f1625(a: &[String], b: &s::programs::time::Clock, c: jiff::Timestamp) -> Result<s::talk::Search, String> { s::programs::search::read(a, b, c) }
fn f1626(a: s::agent::calls::Options, b: s::tls::trust::Trust, c: &s::talk::Search, d: s::programs::search::Form, e: Option<std::time::Duration>) -> u8 { s::programs::search::run(a, b, c, d, e) }
fn f1627(a: &str) -> Vec<String> { s::programs::search::split(a) }
fn f1628(x: &s::programs::send::Send) { let s::programs::send::Send { room: _0, to: _1, text: _2, id: _3, replace: _4, create: _5, json: _6, timeout: _7, .. } = x; let _: &String = _0; let _: &Vec<String> = _1; let _: &Option<String> = _2; let _: &Option<String> = _3; let _: &Option<String> = _4; let _: &bool = _5; let _: &bool = _6; let _: &Option<std::time::Duration> = _7; }
fn f1629(a: &str, b: u64) -> s::talk::DedupKey { s::programs::send::dedup_key(a, b) }
fn f1630(a: s::agent::calls::Options, b: s::tls::trust::Trust, c: s::programs::send::Send) -> u8 { s::programs::send::run(a, b, c) }
fn f1631(x: &s::programs::shown::ShownMessage) { let s::programs::shown::ShownMessage { item: _0, first: _1, reminded: _2, .. } = x; let _: &s::talk::Item<'static> = _0; let _: &s::types::Seq = _1; let _: &Option<s::types::Seq> = _2; }
fn f1632(a: &s::programs::shown::ShownMessage) -> String { s::programs::shown::ShownMessage::text(a) }
fn f1633(a: &s::programs::shown::ShownMessage, b: &str, c: &str) -> bool { s::programs::shown::ShownMessage::has_reaction(a, b, c) }
fn f1634(a: &s::programs::shown::ShownMessage, b: String, c: s::programs::render::Style) -> String { s::programs::shown::ShownMessage::line(a, b, c) }
fn f1635<'s>(a: &'s mut s::programs::shown::ShownMessages, b: &s::talk::Item<'static>) -> Option<&'s s::programs::shown::ShownMessage> { s::programs::shown::ShownMessages::take(a, b) }
fn f1636(a: &s::programs::shown::ShownMessages, b: &s::talk::Item<'_>) -> String { s::programs::shown::ShownMessages::about(a, b) }
fn f1637<'s>(a: &'s s::programs::shown::ShownMessages, b: &str) -> impl Iterator<Item = &'s s::programs::shown::ShownMessage> { s::programs::shown::ShownMessages::with(a, b) }
fn f1638(x: &s::programs::tail::Begin) { if let s::programs::tail::Begin::After { 0: _0, .. } = x { let _: &s::types::Seq = _0; } }
fn f1639(x: &s::programs::tail::Begin) { if let s::programs::tail::Begin::Last { 0: _0, .. } = x { let _: &u32 = _0; } }
fn f1640(x: &s::programs::tail::Begin) { if let s::programs::tail::Begin::Since { 0: _0, .. } = x { let _: &u64 = _0; } }
fn f1641(x: &s::programs::tail::Tail) { let s::programs::tail::Tail { room: _0, begin: _1, count: _2, follow: _3, wait: _4, stale: _5, events: _6, until: _7, markdown: _8, json: _9, clock: _10, style: _11, timeout: _12, .. } = x; let _: &String = _0; let _: &s::programs::tail::Begin = _1; let _: &Option<u64> = _2; let _: &bool = _3; let _: &bool = _4; let _: &bool = _5; let _: &bool = _6; let _: &Option<u64> = _7; let _: &bool = _8; let _: &bool = _9; let _: &Option<s::programs::time::Clock> = _10; let _: &s::programs::render::Style = _11; let _: &Option<std::time::Duration> = _12; }
fn f1642(a: s::agent::calls::Options, b: s::tls::trust::Trust, c: s::programs::tail::Tail) -> u8 { s::programs::tail::run(a, b, c) }
fn f1643() -> s::programs::time::Clock { s::programs::time::Clock::local() }
fn f1644() -> s::programs::time::Clock { s::programs::time::Clock::of_reports() }
fn f1645(a: jiff::tz::TimeZone, b: jiff::Timestamp) -> s::programs::time::Clock { s::programs::time::Clock::new(a, b) }
fn f1646(a: &mut s::programs::time::Clock, b: u64) -> (Option<String>, String) { s::programs::time::Clock::read(a, b) }
fn f1647(a: &s::programs::time::Clock, b: &str, c: jiff::Timestamp, d: Option<u64>) -> Option<u64> { s::programs::time::Clock::moment(a, b, c, d) }
fn f1648(a: u64) -> String { s::programs::time::for_people(a) }
fn f1649() -> u64 { s::programs::time::now_ms() }
fn f1650(a: u64) -> String { s::programs::time::rfc3339(a) }
fn f1651(a: u64) -> String { s::programs::time::span(a) }
fn f1652(a: Option<s::tick::Span>, b: Option<std::time::Duration>) -> Option<std::time::Duration> { s::programs::timeout(a, b) }
fn f1653(a: u64) -> s::rng::Rng { s::rng::Rng::new(a) }
fn f1654(a: &mut s::rng::Rng) -> u64 { s::rng::Rng::draw(a) }
fn f1655(a: &mut s::rng::Rng, b: u64) -> u64 { s::rng::Rng::below(a, b) }
fn f1656(a: &mut s::rng::Rng, b: u64, c: u64) -> u64 { s::rng::Rng::between(a, b, c) }
fn f1657(a: &mut s::rng::Rng, b: u64) -> bool { s::rng::Rng::chance(a, b) }
fn f1658(a: &mut s::rng::Rng) -> s::rng::Rng { s::rng::Rng::child(a) }
fn f1659<'a, T>(a: &mut s::rng::Rng, b: &'a [T]) -> Option<&'a T> { s::rng::Rng::pick(a, b) }
fn f1660<T>(a: &mut s::rng::Rng, b: &mut [T]) { s::rng::Rng::shuffle(a, b) }
fn f1661(a: u64) -> u64 { s::rng::mix(a) }
fn f1662(x: &s::server::Alarm) { if let s::server::Alarm::Hello { 0: _0, .. } = x { let _: &s::types::ConnId = _0; } }
fn f1663(x: &s::server::Alarm) { if let s::server::Alarm::Linger { 0: _0, .. } = x { let _: &s::types::ConnId = _0; } }
fn f1664(x: &s::server::Alarm) { if let s::server::Alarm::Shake { 0: _0, .. } = x { let _: &s::types::ConnId = _0; } }
fn f1665(x: &s::server::Alarm) { if let s::server::Alarm::Silence { 0: _0, .. } = x { let _: &s::types::ConnId = _0; } }
fn f1666(x: &s::server::Alarm) { if let s::server::Alarm::Dial { 0: _0, .. } = x { let _: &s::types::ServerId = _0; } }
fn f1667(x: &s::server::Alarm) { if let s::server::Alarm::Accept { 0: _0, .. } = x { let _: &s::server::Door = _0; } }
fn f1668(x: &s::server::Alarm) { if let s::server::Alarm::Pace = *x { } }
fn f1669(x: &s::server::Alarm) { if let s::server::Alarm::Pulse = *x { } }
fn f1670(x: &s::server::Alarm) { if let s::server::Alarm::Leave = *x { } }
fn f1671(x: &s::server::Alarm) { if let s::server::Alarm::Stop = *x { } }
fn f1672<'a>(x: &s::server::Context<'a>) { let s::server::Context { now: _0, sender: _1, timers: _2, registry: _3, ids: _4, .. } = x; let _: &s::tick::Now = _0; let _: &s::cluster::message::SenderIdentity = _1; let _: &&'a mut s::server::timers::Timers<s::server::Alarm> = _2; let _: &&'a mio::Registry = _3; let _: &&'a mut s::server::Ids = _4; }
fn f1673(x: &s::server::Door) { if let s::server::Door::Client = *x { } }
fn f1674(x: &s::server::Door) { if let s::server::Door::Web = *x { } }
fn f1675(x: &s::server::Door) { if let s::server::Door::Peer = *x { } }
fn f1676(x: &s::server::Failure) { if let s::server::Failure::Misconfigured { 0: _0, .. } = x { let _: &String = _0; } }
fn f1677(x: &s::server::Failure) { if let s::server::Failure::Taken { 0: _0, .. } = x { let _: &String = _0; } }
fn f1678(x: &s::server::Failure) { if let s::server::Failure::Damaged { 0: _0, .. } = x { let _: &String = _0; } }
fn f1679(x: &s::server::Failure) { if let s::server::Failure::Full { 0: _0, .. } = x { let _: &String = _0; } }
fn f1680(x: &s::server::Failure) { if let s::server::Failure::Failed { 0: _0, .. } = x { let _: &String = _0; } }
fn f1681(a: &s::server::Failure) -> u8 { s::server::Failure::code(a) }
fn f1682(a: String) -> s::server::Failure { s::server::Failure::of_disk(a) }
fn f1683(a: u64) -> s::server::Ids { s::server::Ids::after(a) }
fn f1684(a: &mut s::server::Ids) -> s::types::ConnId { s::server::Ids::fresh(a) }
fn f1685(a: u32) -> s::server::buffer::Buffer { s::server::buffer::Buffer::keeping(a) }
fn f1686(a: &s::server::buffer::Buffer) -> usize { s::server::buffer::Buffer::len(a) }
fn f1687(a: &s::server::buffer::Buffer) -> bool { s::server::buffer::Buffer::is_empty(a) }
fn f1688<'s>(a: &'s s::server::buffer::Buffer) -> &'s [u8] { s::server::buffer::Buffer::pending(a) }
fn f1689(a: &mut s::server::buffer::Buffer, b: &[u8]) { s::server::buffer::Buffer::extend(a, b) }
fn f1690<'s>(a: &'s mut s::server::buffer::Buffer) -> &'s mut Vec<u8> { s::server::buffer::Buffer::end(a) }
fn f1691(a: &mut s::server::buffer::Buffer, b: usize) { s::server::buffer::Buffer::consume(a, b) }
fn f1692(a: &s::config::TlsConfig) -> Result<s::server::certificates::Certificates, s::server::Failure> { s::server::certificates::Certificates::load(a) }
fn f1693<'s>(a: &'s mut s::server::certificates::Certificates) -> &'s s::server::stream::Encryption { s::server::certificates::Certificates::encryption(a) }
fn f1694(a: &s::server::certificates::Certificates) { s::server::certificates::Certificates::look(a) }
fn f1695(a: &s::config::TlsConfig) -> Result<Option<String>, s::server::Failure> { s::server::certificates::check(a) }
fn f1696(x: &s::server::clients::Clients) { let s::server::clients::Clients { certificates: _0, errands: _1, .. } = x; let _: &s::server::certificates::Certificates = _0; let _: &Vec<(s::types::ConnId, s::server::clients::Errand)> = _1; }
fn f1697(a: usize, b: u32, c: s::server::certificates::Certificates) -> s::server::clients::Clients { s::server::clients::Clients::new(a, b, c) }
fn f1698(a: &s::server::clients::Clients, b: &s::node::Node) -> bool { s::server::clients::Clients::has_unread(a, b) }
fn f1699(a: &s::server::clients::Clients) -> bool { s::server::clients::Clients::has_unsent(a) }
fn f1700(a: &s::server::clients::Clients, b: bool) -> bool { s::server::clients::Clients::is_flushed(a, b) }
fn f1701(a: &mut s::server::clients::Clients, b: mio::net::TcpStream, c: (std::net::SocketAddr, s::types::Origin), d: s::doors::Conversation, e: &s::node::Node, f: &mut s::server::Context<'_>) { s::server::clients::Clients::accept(a, b, c, d, e, f) }
fn f1702(a: &mut s::server::clients::Clients, b: s::types::ConnId, c: bool, d: bool) -> bool { s::server::clients::Clients::ready(a, b, c, d) }
fn f1703(a: &mut s::server::clients::Clients, b: &mut s::node::Node, c: &mut [u8], d: &mut s::server::Context<'_>) { s::server::clients::Clients::read(a, b, c, d) }
fn f1704(a: &mut s::server::clients::Clients) { s::server::clients::Clients::go_on(a) }
fn f1705(a: &mut s::server::clients::Clients, b: s::types::ConnId, c: &s::talk::Answer) { s::server::clients::Clients::reply(a, b, c) }
fn f1706(a: &mut s::server::clients::Clients, b: s::types::ConnId, c: &str) { s::server::clients::Clients::show(a, b, c) }
fn f1707(a: &s::server::clients::Clients) -> [(&'static str, usize); 2] { s::server::clients::Clients::by_door(a) }
fn f1708(a: &s::server::clients::Clients) -> [(&'static str, f64); 3] { s::server::clients::Clients::fullness(a) }
fn f1709(a: &mut s::server::clients::Clients, b: s::tick::Now) { s::server::clients::Clients::pulse(a, b) }
fn f1710(a: &mut s::server::clients::Clients, b: s::types::ConnId) { s::server::clients::Clients::deliver(a, b) }
fn f1711(a: &mut s::server::clients::Clients, b: s::types::ConnId, c: &mut s::server::Context<'_>) { s::server::clients::Clients::closing(a, b, c) }
fn f1712(a: &mut s::server::clients::Clients, b: s::types::ConnId, c: &mut s::server::Context<'_>) { s::server::clients::Clients::hello_timeout(a, b, c) }
fn f1713(a: &mut s::server::clients::Clients, b: &mut s::node::Node, c: &mut s::server::clients::SendBudget, d: &mut s::server::Context<'_>) { s::server::clients::Clients::flush(a, b, c, d) }
fn f1714(a: &mut s::server::clients::Clients, b: s::types::ConnId, c: &mut s::node::Node, d: &mut s::server::Context<'_>) { s::server::clients::Clients::gone(a, b, c, d) }
fn f1715(x: &s::server::clients::Errand) { if let s::server::clients::Errand::Post { 0: _0, .. } = x { let _: &Box<s::agent::resident::Posting> = _0; } }
fn f1716(x: &s::server::clients::Errand) { if let s::server::clients::Errand::Figures = *x { } }
fn f1717(x: &s::server::clients::SendBudget) { let s::server::clients::SendBudget { bytes: _0, connections: _1, .. } = x; let _: &usize = _0; let _: &usize = _1; }
fn f1718() -> s::server::clock::Clock { s::server::clock::Clock::start() }
fn f1719(a: &s::server::clock::Clock) -> s::tick::Now { s::server::clock::Clock::now(a) }
fn f1720(a: &mut s::server::complaints::Complaints, b: s::tick::Tick, c: &str) { s::server::complaints::Complaints::warn(a, b, c) }
fn f1721<S>(x: &s::server::connection::Connection<S>) { let s::server::connection::Connection { address: _0, origin: _1, stream: _2, state: _3, input: _4, readable: _5, ended: _6, delivering: _7, choked: _8, is_timed: _9, last_words: _10, conversation: _11, .. } = x; let _: &std::net::IpAddr = _0; let _: &s::types::Origin = _1; let _: &s::server::stream::Stream<S> = _2; let _: &s::server::connection::State = _3; let _: &s::server::buffer::Buffer = _4; let _: &bool = _5; let _: &bool = _6; let _: &bool = _7; let _: &bool = _8; let _: &bool = _9; let _: &Option<Box<s::talk::Answer>> = _10; let _: &s::doors::Conversation = _11; }
fn f1722<S: std::io::Read + std::io::Write>(a: (std::net::IpAddr, s::types::Origin), b: s::server::stream::Stream<S>, c: s::doors::Conversation) -> s::server::connection::Connection<S> { s::server::connection::Connection::new(a, b, c) }
fn f1723<S: std::io::Read + std::io::Write>(a: &mut s::server::connection::Connection<S>) { s::server::connection::Connection::set_writable(a) }
fn f1724<S: std::io::Read + std::io::Write>(a: &mut s::server::connection::Connection<S>, b: &s::talk::Answer) { s::server::connection::Connection::answer(a, b) }
fn f1725<S: std::io::Read + std::io::Write>(a: &mut s::server::connection::Connection<S>, b: &str) { s::server::connection::Connection::show(a, b) }
fn f1726<S: std::io::Read + std::io::Write>(a: &mut s::server::connection::Connection<S>) { s::server::connection::Connection::bar(a) }
fn f1727<'s, S: std::io::Read + std::io::Write>(a: &'s mut s::server::connection::Connection<S>, b: s::tick::Now) -> s::doors::Next<'s> { s::server::connection::Connection::hear(a, b) }
fn f1728<S: std::io::Read + std::io::Write>(a: &mut s::server::connection::Connection<S>, b: s::tick::Now) { s::server::connection::Connection::pulse(a, b) }
fn f1729<S: std::io::Read + std::io::Write>(a: &s::server::connection::Connection<S>) -> usize { s::server::connection::Connection::waiting(a) }
fn f1730<S: std::io::Read + std::io::Write>(a: &s::server::connection::Connection<S>, b: usize) -> bool { s::server::connection::Connection::is_full(a, b) }
fn f1731<S: std::io::Read + std::io::Write>(a: &s::server::connection::Connection<S>) -> bool { s::server::connection::Connection::can_send(a) }
fn f1732<S: std::io::Read + std::io::Write>(a: &mut s::server::connection::Connection<S>, b: &mut [u8]) -> Result<s::server::connection::Got, s::server::connection::Barred> { s::server::connection::Connection::read(a, b) }
fn f1733<S: std::io::Read + std::io::Write>(a: &mut s::server::connection::Connection<S>, b: s::types::ConnId, c: &mut impl s::server::connection::Source, d: &mut usize) -> s::server::connection::Sent { s::server::connection::Connection::send(a, b, c, d) }
fn f1734<S: std::io::Read + std::io::Write>(a: &s::server::connection::Connection<S>) -> bool { s::server::connection::Connection::is_flushed(a) }
fn f1735(x: &s::server::connection::Got) { if let s::server::connection::Got::Bytes { 0: _0, .. } = x { let _: &usize = _0; } }
fn f1736(x: &s::server::connection::Got) { if let s::server::connection::Got::Drained = *x { } }
fn f1737(x: &s::server::connection::Got) { if let s::server::connection::Got::End = *x { } }
fn f1738(x: &s::server::connection::Sent) { if let s::server::connection::Sent::All = *x { } }
fn f1739(x: &s::server::connection::Sent) { if let s::server::connection::Sent::Blocked = *x { } }
fn f1740(x: &s::server::connection::Sent) { if let s::server::connection::Sent::More = *x { } }
fn f1741(x: &s::server::connection::Sent) { if let s::server::connection::Sent::Broken = *x { } }
fn f1742(x: &s::server::connection::State) { if let s::server::connection::State::New = *x { } }
fn f1743(x: &s::server::connection::State) { if let s::server::connection::State::Open = *x { } }
fn f1744(x: &s::server::connection::State) { if let s::server::connection::State::Closing = *x { } }
fn f1745(x: &s::server::connection::State) { if let s::server::connection::State::Lingering = *x { } }
fn f1746(a: &mut impl std::io::Write, b: &[u8]) -> Result<usize, s::server::connection::Sent> { s::server::connection::write(a, b) }
fn f1747(x: &s::server::datagrams::Datagrams) { let s::server::datagrams::Datagrams { ready: _0, .. } = x; let _: &bool = _0; }
fn f1748(a: s::server::datagrams::Route, b: Vec<s::config::Secret>, c: Vec<s::types::ServerId>, d: &mio::Registry, e: mio::Token) -> std::io::Result<s::server::datagrams::Datagrams> { s::server::datagrams::Datagrams::open(a, b, c, d, e) }
fn f1749(a: &mut s::server::datagrams::Datagrams, b: s::types::ServerId, c: &[std::net::SocketAddr]) { s::server::datagrams::Datagrams::locate(a, b, c) }
fn f1750(a: &mut s::server::datagrams::Datagrams, b: Vec<s::config::Secret>) { s::server::datagrams::Datagrams::renew(a, b) }
fn f1751(a: &mut s::server::datagrams::Datagrams, b: s::types::ServerId, c: s::types::DirectoryId, d: s::types::Boot) { s::server::datagrams::Datagrams::introduce(a, b, c, d) }
fn f1752(a: &mut s::server::datagrams::Datagrams, b: s::cluster::message::Datagram, c: s::cluster::message::SenderIdentity, d: s::tick::Tick) { s::server::datagrams::Datagrams::send(a, b, c, d) }
fn f1753(a: &mut s::server::datagrams::Datagrams, b: &s::cluster::message::SenderIdentity, c: s::tick::Tick) -> Vec<s::server::datagrams::Heard> { s::server::datagrams::Datagrams::read(a, b, c) }
fn f1754(x: &s::server::datagrams::Heard) { if let s::server::datagrams::Heard::Datagram { 0: _0, 1: _1, 2: _2, .. } = x { let _: &s::types::ServerId = _0; let _: &s::types::DirectoryId = _1; let _: &s::cluster::message::Datagram = _2; } }
fn f1755(x: &s::server::datagrams::Heard) { if let s::server::datagrams::Heard::Unknown { 0: _0, .. } = x { let _: &s::types::ServerId = _0; } }
fn f1756(x: &s::server::datagrams::Route) { if let s::server::datagrams::Route::Multicast { 0: _0, 1: _1, .. } = x { let _: &std::net::SocketAddrV4 = _0; let _: &std::net::Ipv4Addr = _1; } }
fn f1757(x: &s::server::datagrams::Route) { if let s::server::datagrams::Route::Unicast { 0: _0, 1: _1, .. } = x { let _: &std::net::SocketAddr = _0; let _: &std::collections::BTreeMap<s::types::ServerId, std::net::SocketAddr> = _1; } }
fn f1758(a: &std::net::SocketAddr, b: &[std::net::SocketAddr]) -> Option<std::net::SocketAddr> { s::server::datagrams::reachable(a, b) }
fn f1759(a: s::log::threads::LogThreads, b: s::keep::thread::KeepWorker) -> s::server::disk::LogWorkers { s::server::disk::LogWorkers::new(a, b) }
fn f1760(a: &mut s::server::disk::LogWorkers, b: s::log::Append, c: s::tick::Tick) { s::server::disk::LogWorkers::append(a, b, c) }
fn f1761(a: &mut s::server::disk::LogWorkers, b: Vec<s::log::ItemRef>) { s::server::disk::LogWorkers::index(a, b) }
fn f1762(a: &mut s::server::disk::LogWorkers, b: Vec<(s::types::RoomId, s::types::Position, s::types::Seq)>) { s::server::disk::LogWorkers::seed(a, b) }
fn f1763(a: &mut s::server::disk::LogWorkers, b: s::types::LogIndex) { s::server::disk::LogWorkers::trim(a, b) }
fn f1764(a: &mut s::server::disk::LogWorkers, b: s::keep::KeepJob) { s::server::disk::LogWorkers::keep(a, b) }
fn f1765(a: &mut s::server::disk::LogWorkers, b: s::log::ReadRequest) { s::server::disk::LogWorkers::read(a, b) }
fn f1766(a: &mut s::server::disk::LogWorkers) { s::server::disk::LogWorkers::push(a) }
fn f1767(a: &s::server::disk::LogWorkers) -> bool { s::server::disk::LogWorkers::is_behind(a) }
fn f1768(a: &s::server::disk::LogWorkers) -> s::types::AppendId { s::server::disk::LogWorkers::wanted(a) }
fn f1769(a: &s::server::disk::LogWorkers, b: s::types::AppendId) -> bool { s::server::disk::LogWorkers::is_durable(a, b) }
fn f1770(a: &mut s::server::disk::LogWorkers, b: s::tick::Tick) -> Option<s::server::disk::Told> { s::server::disk::LogWorkers::answer(a, b) }
fn f1771(a: &s::server::disk::LogWorkers, b: &mut s::figures::Page) { s::server::disk::LogWorkers::figures(a, b) }
fn f1772(a: s::server::disk::LogWorkers, b: std::time::Duration) -> Option<String> { s::server::disk::LogWorkers::stop(a, b) }
fn f1773(x: &s::server::disk::Told) { if let s::server::disk::Told::Persisted { 0: _0, .. } = x { let _: &s::types::AppendId = _0; } }
fn f1774(x: &s::server::disk::Told) { if let s::server::disk::Told::Read { 0: _0, .. } = x { let _: &s::log::ReadAnswer = _0; } }
fn f1775(x: &s::server::disk::Told) { if let s::server::disk::Told::Kept { 0: _0, .. } = x { let _: &s::keep::Kept = _0; } }
fn f1776(x: &s::server::disk::Told) { if let s::server::disk::Told::Failed { what: _0, .. } = x { let _: &String = _0; } }
fn f1777<'a>(x: &s::server::handshake::Identity<'a>) { let s::server::handshake::Identity { versions: _0, cluster_name: _1, secrets: _2, sender: _3, servers: _4, .. } = x; let _: &(u16, u16) = _0; let _: &&'a str = _1; let _: &&'a [s::config::Secret] = _2; let _: &s::cluster::message::SenderIdentity = _3; let _: &&'a [s::types::ServerId] = _4; }
fn f1778(x: &s::server::handshake::Linked) { let s::server::handshake::Linked { sender: _0, version: _1, seal: _2, .. } = x; let _: &s::cluster::message::SenderIdentity = _0; let _: &u16 = _1; let _: &Option<s::server::sealing::Seal> = _2; }
fn f1779(x: &s::server::handshake::Refusal) { let s::server::handshake::Refusal { text: _0, tell: _1, .. } = x; let _: &String = _0; let _: &bool = _1; }
fn f1780(a: &s::server::handshake::Identity<'_>, b: s::types::ServerId, c: [u8; 16], d: &mut Vec<u8>) -> s::server::handshake::Shake { s::server::handshake::Shake::call(a, b, c, d) }
fn f1781(a: [u8; 16]) -> s::server::handshake::Shake { s::server::handshake::Shake::answer(a) }
fn f1782(a: &mut s::server::handshake::Shake, b: &s::server::handshake::Identity<'_>, c: &[u8], d: &mut Vec<u8>) -> Result<Option<s::server::handshake::Linked>, s::server::handshake::Refusal> { s::server::handshake::Shake::take(a, b, c, d) }
fn f1783(a: &s::server::handshake::Shake) -> Option<s::cluster::message::SenderIdentity> { s::server::handshake::Shake::theirs(a) }
fn f1784(a: &s::cluster::message::SenderIdentity, b: &s::cluster::message::SenderIdentity) -> Result<(), String> { s::server::handshake::agree(a, b) }
fn f1785(a: impl Fn() + Send + 'static) -> std::io::Result<s::server::hashing::Hashing> { s::server::hashing::Hashing::spawn(a) }
fn f1786(a: &s::server::hashing::Hashing, b: u64, c: s::node::HashJob) { s::server::hashing::Hashing::push(a, b, c) }
fn f1787(a: &s::server::hashing::Hashing) -> Option<(u64, s::node::Hashed)> { s::server::hashing::Hashing::take(a) }
fn f1788(x: &s::server::link::Link) { let s::server::link::Link { id: _0, stream: _1, address: _2, phase: _3, input: _4, output: _5, readable: _6, writable: _7, heard: _8, .. } = x; let _: &s::types::ConnId = _0; let _: &mio::net::TcpStream = _1; let _: &std::net::SocketAddr = _2; let _: &s::server::link::Phase = _3; let _: &s::server::buffer::Buffer = _4; let _: &s::server::buffer::Buffer = _5; let _: &bool = _6; let _: &bool = _7; let _: &s::tick::Tick = _8; }
fn f1789(a: s::types::ConnId, b: mio::net::TcpStream, c: std::net::SocketAddr, d: s::server::link::Phase, e: s::tick::Tick) -> s::server::link::Link { s::server::link::Link::new(a, b, c, d, e) }
fn f1790(a: &s::server::link::Link) -> Option<s::types::ServerId> { s::server::link::Link::dialled(a) }
fn f1791(a: &s::server::link::Link) -> Option<s::types::ServerId> { s::server::link::Link::server(a) }
fn f1792(a: &mut s::server::link::Link, b: s::server::sealing::Seal) -> Result<(), String> { s::server::link::Link::seal(a, b) }
fn f1793(a: &mut s::server::link::Link, b: &[u8]) -> Result<(), String> { s::server::link::Link::take(a, b) }
fn f1794(a: &mut s::server::link::Link, b: &mut [u8], c: s::tick::Tick) -> s::server::connection::Got { s::server::link::Link::read(a, b, c) }
fn f1795(a: &mut s::server::link::Link) -> s::server::connection::Sent { s::server::link::Link::send(a) }
fn f1796(a: &s::server::link::Link) -> bool { s::server::link::Link::is_flushed(a) }
fn f1797(a: &s::server::link::Link) -> std::io::Result<bool> { s::server::link::Link::connected(a) }
fn f1798(x: &s::server::link::Phase) { if let s::server::link::Phase::Connecting { 0: _0, .. } = x { let _: &s::types::ServerId = _0; } }
fn f1799(x: &s::server::link::Phase) { if let s::server::link::Phase::Shaking { 0: _0, 1: _1, .. } = x { let _: &Option<s::types::ServerId> = _0; let _: &s::server::handshake::Shake = _1; } }
fn f1800(x: &s::server::link::Phase) { if let s::server::link::Phase::Up { server: _0, directory: _1, boot: _2, .. } = x { let _: &s::types::ServerId = _0; let _: &s::types::DirectoryId = _1; let _: &s::types::Boot = _2; } }
fn f1801(x: &s::server::link::Phase) { if let s::server::link::Phase::Closing = *x { } }
fn f1802(x: &s::server::listener::Accepted) { if let s::server::listener::Accepted::One { 0: _0, 1: _1, .. } = x { let _: &mio::net::TcpStream = _0; let _: &std::net::SocketAddr = _1; } }
fn f1803(x: &s::server::listener::Accepted) { if let s::server::listener::Accepted::None = *x { } }
fn f1804(x: &s::server::listener::Accepted) { if let s::server::listener::Accepted::Exhausted { 0: _0, .. } = x { let _: &std::io::Error = _0; } }
fn f1805(a: usize) -> s::server::listener::Census { s::server::listener::Census::new(a) }
fn f1806(a: &mut s::server::listener::Census, b: std::net::IpAddr) -> Result<(), String> { s::server::listener::Census::enter(a, b) }
fn f1807(a: &s::server::listener::Census) -> f64 { s::server::listener::Census::fullness(a) }
fn f1808(a: &mut s::server::listener::Census, b: std::net::IpAddr) { s::server::listener::Census::leave(a, b) }
fn f1809(x: &s::server::listener::Listener) { let s::server::listener::Listener { ready: _0, resting: _1, .. } = x; let _: &bool = _0; let _: &bool = _1; }
fn f1810(a: std::net::SocketAddr, b: &mio::Registry, c: mio::Token) -> std::io::Result<s::server::listener::Listener> { s::server::listener::Listener::bind(a, b, c) }
fn f1811(a: &s::server::listener::Listener) -> std::io::Result<std::net::SocketAddr> { s::server::listener::Listener::address(a) }
fn f1812(a: &s::server::listener::Listener) -> bool { s::server::listener::Listener::is_waiting(a) }
fn f1813(a: &mut s::server::listener::Listener) -> s::server::listener::Accepted { s::server::listener::Listener::accept(a) }
fn f1814() -> usize { s::server::listener::connections_max() }
fn f1815(a: log::LevelFilter, b: Option<&std::path::Path>) -> std::io::Result<s::server::logging::Logging> { s::server::logging::Logging::start(a, b) }
fn f1816(a: &s::server::logging::Logging) { s::server::logging::Logging::reopen(a) }
fn f1817(a: &s::server::logging::Logging) { s::server::logging::Logging::flush(a) }
fn f1818(x: &s::server::peers::PeerAddress) { let s::server::peers::PeerAddress { id: _0, addresses: _1, dials: _2, .. } = x; let _: &s::types::ServerId = _0; let _: &Vec<std::net::SocketAddr> = _1; let _: &bool = _2; }
fn f1819(a: &str, b: Vec<s::config::Secret>, c: s::config::Timing, d: Vec<s::server::peers::PeerAddress>) -> s::server::peers::Peers { s::server::peers::Peers::new(a, b, c, d) }
fn f1820(a: &mut s::server::peers::Peers, b: Vec<s::config::Secret>) { s::server::peers::Peers::renew(a, b) }
fn f1821(a: &mut s::server::peers::Peers) -> Option<s::node::Input> { s::server::peers::Peers::take_input(a) }
fn f1822(a: &s::server::peers::Peers) -> bool { s::server::peers::Peers::is_busy(a) }
fn f1823(a: &s::server::peers::Peers) -> bool { s::server::peers::Peers::is_flushed(a) }
fn f1824(a: &mut s::server::peers::Peers, b: &mut s::server::Context<'_>) { s::server::peers::Peers::dial_all(a, b) }
fn f1825(a: &mut s::server::peers::Peers, b: s::types::ServerId, c: &mut s::server::Context<'_>) { s::server::peers::Peers::dial(a, b, c) }
fn f1826(a: &mut s::server::peers::Peers, b: s::types::ServerId, c: Vec<std::net::SocketAddr>) { s::server::peers::Peers::locate(a, b, c) }
fn f1827(a: &mut s::server::peers::Peers, b: s::types::ServerId, c: &mut s::server::Context<'_>) { s::server::peers::Peers::seen(a, b, c) }
fn f1828(a: &mut s::server::peers::Peers, b: mio::net::TcpStream, c: std::net::SocketAddr, d: &mut s::server::Context<'_>) { s::server::peers::Peers::accept(a, b, c, d) }
fn f1829(a: &mut s::server::peers::Peers, b: s::types::ConnId, c: bool, d: bool) -> bool { s::server::peers::Peers::ready(a, b, c, d) }
fn f1830(a: &mut s::server::peers::Peers, b: &mut [u8], c: &mut s::server::Context<'_>) { s::server::peers::Peers::read(a, b, c) }
fn f1831(a: &mut s::server::peers::Peers, b: s::types::ServerId, c: &s::wire::peer::PeerMessage, d: &mut s::server::Context<'_>) { s::server::peers::Peers::send(a, b, c, d) }
fn f1832(a: &mut s::server::peers::Peers, b: &mut s::server::Context<'_>) { s::server::peers::Peers::flush(a, b) }
fn f1833(a: &mut s::server::peers::Peers, b: s::types::ConnId, c: &mut s::server::Context<'_>) { s::server::peers::Peers::shake_timeout(a, b, c) }
fn f1834(a: &mut s::server::peers::Peers, b: s::types::ConnId, c: &mut s::server::Context<'_>) { s::server::peers::Peers::check_silence(a, b, c) }
const _: mio::Token = s::server::poll::CLIENT_DOOR;
const _: mio::Token = s::server::poll::DATAGRAMS;
fn f1837(x: &s::server::poll::Ending) { if let s::server::poll::Ending::Stopped = *x { } }
fn f1838(x: &s::server::poll::Ending) { if let s::server::poll::Ending::Renounced { 0: _0, .. } = x { let _: &String = _0; } }
const _: mio::Token = s::server::poll::LAST;
const _: mio::Token = s::server::poll::PEER_DOOR;
const _: mio::Token = s::server::poll::SIGNALS;
fn f1842(a: s::server::poll::Server) -> Result<s::server::poll::Ending, s::server::Failure> { s::server::poll::Server::run(a) }
fn f1843(a: s::config::Config, b: s::types::ServerId, c: (&std::path::Path, &std::path::Path), d: Option<&str>, e: s::server::logging::Logging) -> Result<Option<s::server::poll::Server>, s::server::Failure> { s::server::poll::Server::start(a, b, c, d, e) }
const _: mio::Token = s::server::poll::WAKER;
const _: mio::Token = s::server::poll::WEB_DOOR;
fn f1846(a: &mut s::server::ready::Ready, b: s::types::ConnId) { s::server::ready::Ready::push(a, b) }
fn f1847(a: &mut s::server::ready::Ready) -> Option<s::types::ConnId> { s::server::ready::Ready::pop(a) }
fn f1848(a: &s::server::ready::Ready) -> impl Iterator<Item = s::types::ConnId> { s::server::ready::Ready::iter(a) }
fn f1849(a: &s::server::ready::Ready) -> usize { s::server::ready::Ready::len(a) }
fn f1850(a: &s::server::ready::Ready) -> bool { s::server::ready::Ready::is_empty(a) }
fn f1851(x: &s::server::replay::Window) { let s::server::replay::Window { of: _0, .. } = x; let _: &(s::types::DirectoryId, s::types::Boot) = _0; }
fn f1852(a: s::types::DirectoryId, b: s::types::Boot) -> s::server::replay::Window { s::server::replay::Window::new(a, b) }
fn f1853(a: &mut s::server::replay::Window, b: u64) -> bool { s::server::replay::Window::admit(a, b) }
fn f1854(a: impl Iterator<Item = (s::types::ServerId, String, Vec<std::net::SocketAddr>)>) -> s::server::resolve::Names { s::server::resolve::Names::of(a) }
fn f1855(a: s::server::resolve::Names, b: &std::sync::Arc<mio::Waker>) -> std::io::Result<Option<crossbeam_channel::Receiver<s::server::resolve::Found>>> { s::server::resolve::Names::watch(a, b) }
fn f1856<R>(a: impl Iterator<Item = (s::types::ServerId, String)>, b: R) -> std::collections::BTreeMap<s::types::ServerId, std::io::Result<Vec<std::net::SocketAddr>>> where R: Fn(&str) -> std::io::Result<Vec<std::net::SocketAddr>> + Clone + Send + 'static { s::server::resolve::look_up(a, b) }
fn f1857(a: &str, b: u16) -> std::io::Result<Vec<std::net::SocketAddr>> { s::server::resolve::resolve(a, b) }
fn f1858(a: &[s::config::Secret], b: &[u8]) -> (s::server::sealing::Offers, Vec<Vec<u8>>) { s::server::sealing::Offers::make(a, b) }
fn f1859(a: s::server::sealing::Offers, b: &[u8]) -> Option<s::server::sealing::Seal> { s::server::sealing::Offers::take_answer(a, b) }
fn f1860(a: &mut s::server::sealing::Seal, b: &[u8], c: &mut Vec<u8>) -> Option<usize> { s::server::sealing::Seal::seal(a, b, c) }
fn f1861(a: &mut s::server::sealing::Seal, b: &[u8], c: &mut Vec<u8>) -> Result<(), String> { s::server::sealing::Seal::open(a, b, c) }
fn f1862(a: &[s::config::Secret], b: &[u8], c: &[Vec<u8>]) -> Option<(Vec<u8>, s::server::sealing::Seal)> { s::server::sealing::accept(a, b, c) }
fn f1863(x: &s::server::secrets::Renewed) { let s::server::secrets::Renewed { secrets: _0, tokens: _1, .. } = x; let _: &Vec<s::config::Secret> = _0; let _: &Vec<s::config::Secret> = _1; }
fn f1864(a: &std::path::Path, b: std::sync::Arc<dyn Fn() + Send + Sync>) -> s::server::secrets::Secrets { s::server::secrets::Secrets::new(a, b) }
fn f1865(a: &s::server::secrets::Secrets) { s::server::secrets::Secrets::look(a) }
fn f1866(a: &s::server::secrets::Secrets) -> Option<s::server::secrets::Renewed> { s::server::secrets::Secrets::take(a) }
fn f1867(a: &mio::Registry, b: mio::Token) -> std::io::Result<s::server::signals::Signals> { s::server::signals::Signals::register(a, b) }
fn f1868(a: &mut s::server::signals::Signals) { s::server::signals::Signals::set_ready(a) }
fn f1869(a: &mut s::server::signals::Signals) -> Vec<s::server::signals::Wish> { s::server::signals::Signals::take(a) }
fn f1870(x: &s::server::signals::Wish) { if let s::server::signals::Wish::Stop = *x { } }
fn f1871(x: &s::server::signals::Wish) { if let s::server::signals::Wish::Reopen = *x { } }
fn f1872(a: &s::config::Config, b: s::types::ServerId) -> Result<(), s::server::Failure> { s::server::start::check(a, b) }
fn f1873(x: &s::server::stream::Encryption) { let s::server::stream::Encryption { identity: _0, plain: _1, .. } = x; let _: &Option<std::sync::Arc<rustls::ServerConfig>> = _0; let _: &s::config::PlainFrom = _1; }
fn f1874<S>(a: S, b: std::net::IpAddr, c: &s::server::stream::Encryption) -> s::server::stream::Stream<S> { s::server::stream::Stream::new(a, b, c) }
fn f1875<'s, S>(a: &'s mut s::server::stream::Stream<S>) -> &'s mut S { s::server::stream::Stream::socket(a) }
fn f1876<S>(a: &s::server::stream::Stream<S>) -> bool { s::server::stream::Stream::is_shaking(a) }
fn f1877<S>(a: &s::server::stream::Stream<S>) -> bool { s::server::stream::Stream::holds(a) }
fn f1878<S: std::io::Read + std::io::Write>(a: &mut s::server::stream::Stream<S>) { s::server::stream::Stream::finish(a) }
fn f1879<K: Copy + Ord + std::hash::Hash>(a: &mut s::server::timers::Timers<K>, b: K, c: s::tick::Tick) { s::server::timers::Timers::set(a, b, c) }
fn f1880<K: Copy + Ord + std::hash::Hash>(a: &mut s::server::timers::Timers<K>, b: K) { s::server::timers::Timers::cancel(a, b) }
fn f1881<K: Copy + Ord + std::hash::Hash>(a: &s::server::timers::Timers<K>, b: K) -> bool { s::server::timers::Timers::is_set(a, b) }
fn f1882<K: Copy + Ord + std::hash::Hash>(a: &s::server::timers::Timers<K>) -> Option<s::tick::Tick> { s::server::timers::Timers::next(a) }
fn f1883<K: Copy + Ord + std::hash::Hash>(a: &mut s::server::timers::Timers<K>, b: s::tick::Tick) -> Option<K> { s::server::timers::Timers::due(a, b) }
fn f1884<T>(x: &s::small_list::SmallList<T>) { if let s::small_list::SmallList::One { 0: _0, .. } = x { let _: &T = _0; } }
fn f1885<T>(x: &s::small_list::SmallList<T>) { if let s::small_list::SmallList::Many { 0: _0, .. } = x { let _: &Box<[T]> = _0; } }
fn f1886<T, R>(a: &mut s::small_list::SmallList<T>, b: impl FnOnce(&mut Vec<T>) -> R) -> R { s::small_list::SmallList::change(a, b) }
fn f1887<T>(a: &mut s::small_list::SmallList<T>, b: T) { s::small_list::SmallList::push(a, b) }
fn f1888<T>(x: &s::small_list::SmallQueue<T>) { if let s::small_list::SmallQueue::Inline { 0: _0, .. } = x { let _: &Option<T> = _0; } }
fn f1889<T>(x: &s::small_list::SmallQueue<T>) { if let s::small_list::SmallQueue::Many { 0: _0, .. } = x { let _: &std::collections::VecDeque<T> = _0; } }
fn f1890<T>(a: &s::small_list::SmallQueue<T>) -> usize { s::small_list::SmallQueue::len(a) }
fn f1891<T>(a: &s::small_list::SmallQueue<T>) -> bool { s::small_list::SmallQueue::is_empty(a) }
fn f1892<'s, T>(a: &'s s::small_list::SmallQueue<T>, b: usize) -> Option<&'s T> { s::small_list::SmallQueue::get(a, b) }
fn f1893<'s, T>(a: &'s s::small_list::SmallQueue<T>) -> impl Iterator<Item = &'s T> { s::small_list::SmallQueue::iter(a) }
fn f1894<T>(a: &mut s::small_list::SmallQueue<T>, b: T) { s::small_list::SmallQueue::push(a, b) }
fn f1895<T>(a: &mut s::small_list::SmallQueue<T>) -> Option<T> { s::small_list::SmallQueue::pop(a) }
fn f1896<T>(a: &mut s::small_list::SmallQueue<T>, b: usize) { s::small_list::SmallQueue::skip(a, b) }
fn f1897<T>(a: &mut s::small_list::SmallQueue<T>) { s::small_list::SmallQueue::rest(a) }
fn f1898(x: &s::status::ask::AskError) { if let s::status::ask::AskError::Unreachable { 0: _0, .. } = x { let _: &String = _0; } }
fn f1899(x: &s::status::ask::AskError) { if let s::status::ask::AskError::Timeout = *x { } }
fn f1900(x: &s::status::ask::AskError) { if let s::status::ask::AskError::NotOurs { 0: _0, .. } = x { let _: &String = _0; } }
fn f1901(x: &s::status::ask::AskError) { if let s::status::ask::AskError::Refused { 0: _0, .. } = x { let _: &String = _0; } }
fn f1902(x: &s::status::ask::Asker) { let s::status::ask::Asker { trust: _0, key: _1, .. } = x; let _: &s::tls::trust::Trust = _0; let _: &s::talk::KeySecret = _1; }
fn f1903(a: s::tls::trust::Trust) -> s::status::ask::Asker { s::status::ask::Asker::guest(a) }
fn f1904(x: &s::status::ask::Report) { let s::status::ask::Report { row: _0, servers: _1, cluster: _2, .. } = x; let _: &s::talk::StatusRow = _0; let _: &Vec<s::talk::ServerAddress> = _1; let _: &String = _2; }
fn f1905(x: &s::status::ask::Survey) { let s::status::ask::Survey { cluster: _0, rows: _1, failures: _2, .. } = x; let _: &Option<String> = _0; let _: &Vec<s::status::health::Row> = _1; let _: &Vec<(String, s::status::ask::AskError)> = _2; }
fn f1906(a: &str, b: s::tick::Span, c: &s::status::ask::Asker) -> Result<s::status::ask::Report, s::status::ask::AskError> { s::status::ask::ask(a, b, c) }
fn f1907(a: &str, b: s::tick::Span, c: &s::status::ask::Asker) -> Result<s::types::Usage, s::status::ask::AskError> { s::status::ask::ask_usage(a, b, c) }
fn f1908(a: &s::status::ask::Survey, b: s::types::ServerId, c: s::tick::Span, d: &s::status::ask::Asker) -> Result<(), s::status::ask::AskError> { s::status::ask::hand_over(a, b, c, d) }
fn f1909(a: &s::status::ask::Survey, b: u64, c: s::tick::Span, d: &s::status::ask::Asker) -> Vec<s::talk::Happening> { s::status::ask::happenings(a, b, c, d) }
fn f1910(a: &[String], b: s::tick::Span, c: &s::status::ask::Asker) -> s::status::ask::Survey { s::status::ask::survey(a, b, c) }
fn f1911() -> Result<std::path::PathBuf, String> { s::status::demo::daemon() }
fn f1912(a: &[String], b: impl FnMut(&str)) -> Result<(), String> { s::status::demo::run(a, b) }
const _: u64 = s::status::health::BEHIND_MAX;
fn f1914(x: &s::status::health::Health) { if let s::status::health::Health::Healthy = *x { } }
fn f1915(x: &s::status::health::Health) { if let s::status::health::Health::Degraded = *x { } }
fn f1916(x: &s::status::health::Health) { if let s::status::health::Health::NoQuorum = *x { } }
fn f1917(x: &s::status::health::Health) { if let s::status::health::Health::Unknown = *x { } }
const fn f1918(a: s::status::health::Health) -> &'static str { s::status::health::Health::name(a) }
const fn f1919(a: s::status::health::Health) -> &'static str { s::status::health::Health::title(a) }
const fn f1920(a: s::status::health::Health) -> &'static str { s::status::health::Health::state(a) }
const fn f1921(a: s::status::health::Health) -> u8 { s::status::health::Health::exit_code(a) }
fn f1922(x: &s::status::health::Row) { let s::status::health::Row { name: _0, address: _1, ring: _2, heartbeat_port: _3, answer: _4, .. } = x; let _: &String = _0; let _: &String = _1; let _: &Option<u16> = _2; let _: &Option<u16> = _3; let _: &Option<s::talk::StatusRow> = _4; }
fn f1923(a: &s::talk::ServerAddress, b: Option<s::talk::StatusRow>) -> s::status::health::Row { s::status::health::Row::of(a, b) }
fn f1924(a: &str) -> s::status::health::Row { s::status::health::Row::unknown(a) }
fn f1925(x: &s::status::health::Verdict) { let s::status::health::Verdict { health: _0, reason: _1, .. } = x; let _: &s::status::health::Health = _0; let _: &String = _1; }
fn f1926(a: &[s::status::health::Row]) -> s::status::health::Verdict { s::status::health::judge(a) }
fn f1927(x: &s::status::report::Report) { let s::status::report::Report { survey: _0, verdict: _1, .. } = x; let _: &s::status::ask::Survey = _0; let _: &s::status::health::Verdict = _1; }
fn f1928(a: s::status::ask::Survey) -> s::status::report::Report { s::status::report::Report::new(a) }
fn f1929(a: s::status::ask::Survey, b: Option<&s::status::report::Report>) -> s::status::report::Report { s::status::report::Report::next(a, b) }
fn f1930(a: &s::status::report::Report) -> impl Iterator<Item = String> { s::status::report::Report::addresses(a) }
fn f1931(a: &s::status::report::Report, b: u64) -> String { s::status::report::Report::table(a, b) }
fn f1932(a: &s::status::report::Report) -> String { s::status::report::Report::simple(a) }
fn f1933(a: &s::status::report::Report) -> String { s::status::report::Report::check(a) }
fn f1934(a: &s::status::report::Report) -> String { s::status::report::Report::json(a) }
fn f1935(a: &s::status::report::Report, b: Option<&s::status::report::Report>) -> Vec<String> { s::status::report::Report::changes(a, b) }
fn f1936(a: &[s::talk::Happening]) -> String { s::status::report::story(a) }
fn f1937(x: &s::talk::AccountAsk) { if let s::talk::AccountAsk::Whoami = *x { } }
fn f1938(x: &s::talk::AccountAsk) { if let s::talk::AccountAsk::Login { name: _0, password: _1, key: _2, .. } = x { let _: &String = _0; let _: &s::talk::Hidden = _1; let _: &s::talk::KeyOffer = _2; } }
fn f1939(x: &s::talk::AccountAsk) { if let s::talk::AccountAsk::Register { name: _0, password: _1, key: _2, invitation: _3, .. } = x { let _: &String = _0; let _: &s::talk::Hidden = _1; let _: &s::talk::KeyOffer = _2; let _: &s::talk::Hidden = _3; } }
fn f1940(x: &s::talk::AccountAsk) { if let s::talk::AccountAsk::Logout = *x { } }
fn f1941(x: &s::talk::AccountAsk) { if let s::talk::AccountAsk::Password { old: _0, new: _1, .. } = x { let _: &s::talk::Hidden = _0; let _: &s::talk::Hidden = _1; } }
fn f1942(x: &s::talk::AccountAsk) { if let s::talk::AccountAsk::AddKey { 0: _0, .. } = x { let _: &s::talk::KeyOffer = _0; } }
fn f1943(x: &s::talk::AccountAsk) { if let s::talk::AccountAsk::Keys { name: _0, .. } = x { let _: &String = _0; } }
fn f1944(x: &s::talk::AccountAsk) { if let s::talk::AccountAsk::RemoveKey { name: _0, which: _1, .. } = x { let _: &String = _0; let _: &String = _1; } }
fn f1945(x: &s::talk::AccountAsk) { if let s::talk::AccountAsk::Administer { 0: _0, .. } = x { let _: &s::talk::AdminAsk = _0; } }
fn f1946(x: &s::talk::AccountChange) { if let s::talk::AccountChange::Rank { 0: _0, .. } = x { let _: &s::talk::Rank = _0; } }
fn f1947(x: &s::talk::AccountChange) { if let s::talk::AccountChange::Suspended { 0: _0, .. } = x { let _: &bool = _0; } }
fn f1948(x: &s::talk::AccountChange) { if let s::talk::AccountChange::Password { 0: _0, .. } = x { let _: &s::talk::Hidden = _0; } }
fn f1949(x: &s::talk::AccountChange) { if let s::talk::AccountChange::Deleted = *x { } }
fn f1950(x: &s::talk::AccountInfo) { let s::talk::AccountInfo { name: _0, rank: _1, is_suspended: _2, has_password: _3, keys: _4, since_ms: _5, .. } = x; let _: &String = _0; let _: &s::talk::Rank = _1; let _: &bool = _2; let _: &bool = _3; let _: &u32 = _4; let _: &u64 = _5; }
fn f1951(x: &s::talk::AccountTold) { if let s::talk::AccountTold::Done = *x { } }
fn f1952(x: &s::talk::AccountTold) { if let s::talk::AccountTold::Account { 0: _0, .. } = x { let _: &s::talk::AccountInfo = _0; } }
fn f1953(x: &s::talk::AccountTold) { if let s::talk::AccountTold::Accounts { 0: _0, 1: _1, .. } = x { let _: &Vec<s::talk::AccountInfo> = _0; let _: &bool = _1; } }
fn f1954(x: &s::talk::AccountTold) { if let s::talk::AccountTold::Keys { 0: _0, .. } = x { let _: &Vec<s::talk::KeyInfo> = _0; } }
fn f1955(x: &s::talk::AccountTold) { if let s::talk::AccountTold::Invitations { 0: _0, .. } = x { let _: &Vec<s::talk::InvitationInfo> = _0; } }
fn f1956(x: &s::talk::AccountTold) { if let s::talk::AccountTold::Bans { 0: _0, .. } = x { let _: &Vec<s::talk::BanInfo> = _0; } }
fn f1957(x: &s::talk::Ack) { let s::talk::Ack { seq: _0, outcome: _1, .. } = x; let _: &s::types::ClientSeq = _0; let _: &s::talk::Outcome = _1; }
fn f1958<'a>(x: &s::talk::Act<'a>) { if let s::talk::Act::Post { room: _0, text: _1, dedup: _2, .. } = x { let _: &s::types::RoomId = _0; let _: &std::borrow::Cow<'a, str> = _1; let _: &Option<s::talk::DedupKey> = _2; } }
fn f1959<'a>(x: &s::talk::Act<'a>) { if let s::talk::Act::Notify { room: _0, notice: _1, dedup: _2, .. } = x { let _: &s::types::RoomId = _0; let _: &Box<s::talk::Notice<'a>> = _1; let _: &Option<s::talk::DedupKey> = _2; } }
fn f1960<'a>(x: &s::talk::Act<'a>) { if let s::talk::Act::Create { room: _0, or_find: _1, .. } = x { let _: &s::talk::Name = _0; let _: &bool = _1; } }
fn f1961<'a>(x: &s::talk::Act<'a>) { if let s::talk::Act::Join { room: _0, .. } = x { let _: &s::talk::Name = _0; } }
fn f1962<'a>(x: &s::talk::Act<'a>) { if let s::talk::Act::Leave { room: _0, .. } = x { let _: &s::types::RoomId = _0; } }
fn f1963<'a>(x: &s::talk::Act<'a>) { if let s::talk::Act::Topic { room: _0, text: _1, .. } = x { let _: &s::types::RoomId = _0; let _: &std::borrow::Cow<'a, str> = _1; } }
fn f1964<'a>(x: &s::talk::Act<'a>) { if let s::talk::Act::Rename { name: _0, .. } = x { let _: &s::talk::Name = _0; } }
fn f1965<'a>(x: &s::talk::Act<'a>) { if let s::talk::Act::Close = *x { } }
fn f1966<'a>(x: &s::talk::Act<'a>) { if let s::talk::Act::Gather { name: _0, people: _1, .. } = x { let _: &Option<s::talk::Name> = _0; let _: &Vec<s::talk::Name> = _1; } }
fn f1967<'a>(x: &s::talk::Act<'a>) { if let s::talk::Act::Place { room: _0, person: _1, standing: _2, .. } = x { let _: &s::types::RoomId = _0; let _: &s::talk::Name = _1; let _: &Option<s::talk::Standing> = _2; } }
fn f1968<'a>(x: &s::talk::Act<'a>) { if let s::talk::Act::Change { room: _0, change: _1, .. } = x { let _: &s::types::RoomId = _0; let _: &s::talk::RoomChange = _1; } }
fn f1969<'a>(x: &s::talk::Act<'a>) { if let s::talk::Act::Amend { room: _0, seq: _1, amendment: _2, .. } = x { let _: &s::types::RoomId = _0; let _: &s::types::Seq = _1; let _: &s::talk::Amendment<'a> = _2; } }
fn f1970<'t>(a: &s::talk::Act<'t>) -> s::types::FeatureLevel { s::talk::Act::level(a) }
fn f1971<'s, 't>(a: &'s s::talk::Act<'t>) -> Option<&'s str> { s::talk::Act::said(a) }
fn f1972<'s, 't>(a: &'s s::talk::Act<'t>) -> s::talk::What<'s> { s::talk::Act::what(a) }
fn f1973(x: &s::talk::AdminAsk) { if let s::talk::AdminAsk::Accounts { after: _0, .. } = x { let _: &String = _0; } }
fn f1974(x: &s::talk::AdminAsk) { if let s::talk::AdminAsk::Add { name: _0, password: _1, rank: _2, .. } = x { let _: &String = _0; let _: &s::talk::Hidden = _1; let _: &s::talk::Rank = _2; } }
fn f1975(x: &s::talk::AdminAsk) { if let s::talk::AdminAsk::Change { name: _0, change: _1, .. } = x { let _: &String = _0; let _: &s::talk::AccountChange = _1; } }
fn f1976(x: &s::talk::AdminAsk) { if let s::talk::AdminAsk::Invite { code: _0, uses: _1, expires_ms: _2, .. } = x { let _: &s::talk::Hidden = _0; let _: &u32 = _1; let _: &u64 = _2; } }
fn f1977(x: &s::talk::AdminAsk) { if let s::talk::AdminAsk::Invitations = *x { } }
fn f1978(x: &s::talk::AdminAsk) { if let s::talk::AdminAsk::Uninvite { which: _0, .. } = x { let _: &String = _0; } }
fn f1979(x: &s::talk::AdminAsk) { if let s::talk::AdminAsk::Ban { network: _0, expires_ms: _1, .. } = x { let _: &s::types::Network = _0; let _: &u64 = _1; } }
fn f1980(x: &s::talk::AdminAsk) { if let s::talk::AdminAsk::Bans = *x { } }
fn f1981(x: &s::talk::AdminAsk) { if let s::talk::AdminAsk::Unban { network: _0, .. } = x { let _: &s::types::Network = _0; } }
fn f1982<'a>(x: &s::talk::Amendment<'a>) { if let s::talk::Amendment::Text { 0: _0, .. } = x { let _: &std::borrow::Cow<'a, str> = _0; } }
fn f1983<'a>(x: &s::talk::Amendment<'a>) { if let s::talk::Amendment::Deleted = *x { } }
fn f1984<'a>(x: &s::talk::Amendment<'a>) { if let s::talk::Amendment::Reaction { 0: _0, 1: _1, .. } = x { let _: &std::borrow::Cow<'a, str> = _0; let _: &bool = _1; } }
fn f1985<'a>(x: &s::talk::Amendment<'a>) { if let s::talk::Amendment::Taken = *x { } }
fn f1986<'a>(x: &s::talk::Amendment<'a>) { if let s::talk::Amendment::Settled = *x { } }
fn f1987<'a>(x: &s::talk::Amendment<'a>) { if let s::talk::Amendment::Reminder { text: _0, every_ms: _1, .. } = x { let _: &std::borrow::Cow<'a, str> = _0; let _: &u64 = _1; } }
fn f1988<'s, 't>(a: &'s s::talk::Amendment<'t>) -> s::talk::Amendment<'s> { s::talk::Amendment::by_ref(a) }
fn f1989<'t>(a: s::talk::Amendment<'t>) -> s::talk::Amendment<'static> { s::talk::Amendment::into_owned(a) }
fn f1990(x: &s::talk::Answer) { if let s::talk::Answer::Welcome { cluster: _0, server: _1, servers: _2, leader: _3, quorum: _4, message_bytes_max: _5, auth: _6, .. } = x { let _: &String = _0; let _: &s::types::ServerId = _1; let _: &Vec<s::talk::ServerAddress> = _2; let _: &Option<s::types::ServerId> = _3; let _: &bool = _4; let _: &u32 = _5; let _: &Option<s::talk::Auth> = _6; } }
fn f1991(x: &s::talk::Answer) { if let s::talk::Answer::Opened { session: _0, last: _1, name: _2, .. } = x { let _: &s::types::SessionId = _0; let _: &s::types::ClientSeq = _1; let _: &String = _2; } }
fn f1992(x: &s::talk::Answer) { if let s::talk::Answer::OpenRefused { code: _0, text: _1, .. } = x { let _: &s::talk::Code = _0; let _: &String = _1; } }
fn f1993(x: &s::talk::Answer) { if let s::talk::Answer::Acks { 0: _0, .. } = x { let _: &Vec<s::talk::Ack> = _0; } }
fn f1994(x: &s::talk::Answer) { if let s::talk::Answer::Resend { from: _0, .. } = x { let _: &s::types::ClientSeq = _0; } }
fn f1995(x: &s::talk::Answer) { if let s::talk::Answer::Redirect { leader: _0, .. } = x { let _: &s::talk::ServerAddress = _0; } }
fn f1996(x: &s::talk::Answer) { if let s::talk::Answer::Quorum { available: _0, leader: _1, .. } = x { let _: &bool = _0; let _: &Option<s::types::ServerId> = _1; } }
fn f1997(x: &s::talk::Answer) { if let s::talk::Answer::Room { id: _0, room: _1, fresh: _2, .. } = x { let _: &u64 = _0; let _: &Option<s::talk::RoomInfo> = _1; let _: &bool = _2; } }
fn f1998(x: &s::talk::Answer) { if let s::talk::Answer::Rooms { id: _0, rooms: _1, more: _2, .. } = x { let _: &u64 = _0; let _: &Vec<s::talk::RoomInfo> = _1; let _: &bool = _2; } }
fn f1999(x: &s::talk::Answer) { if let s::talk::Answer::Who { id: _0, users: _1, away: _2, .. } = x { let _: &u64 = _0; let _: &Vec<String> = _1; let _: &Vec<String> = _2; } }
fn f2000(x: &s::talk::Answer) { if let s::talk::Answer::Found { id: _0, hits: _1, .. } = x { let _: &u64 = _0; let _: &s::talk::Hits = _1; } }
fn f2001(x: &s::talk::Answer) { if let s::talk::Answer::Subscribed { id: _0, room: _1, exists: _2, fresh: _3, .. } = x { let _: &u64 = _0; let _: &s::types::RoomId = _1; let _: &bool = _2; let _: &bool = _3; } }
fn f2002(x: &s::talk::Answer) { if let s::talk::Answer::End { room: _0, .. } = x { let _: &s::types::RoomId = _0; } }
fn f2003(x: &s::talk::Answer) { if let s::talk::Answer::Item { 0: _0, .. } = x { let _: &s::talk::Item<'static> = _0; } }
fn f2004(x: &s::talk::Answer) { if let s::talk::Answer::Status { id: _0, row: _1, servers: _2, cluster: _3, .. } = x { let _: &u64 = _0; let _: &s::talk::StatusRow = _1; let _: &Vec<s::talk::ServerAddress> = _2; let _: &String = _3; } }
fn f2005(x: &s::talk::Answer) { if let s::talk::Answer::Pong { id: _0, .. } = x { let _: &u64 = _0; } }
fn f2006(x: &s::talk::Answer) { if let s::talk::Answer::Refused { id: _0, code: _1, text: _2, .. } = x { let _: &u64 = _0; let _: &s::talk::Code = _1; let _: &String = _2; } }
fn f2007(x: &s::talk::Answer) { if let s::talk::Answer::Fatal { text: _0, .. } = x { let _: &String = _0; } }
fn f2008(x: &s::talk::Answer) { if let s::talk::Answer::Gap { room: _0, positions: _1, seqs: _2, .. } = x { let _: &s::types::RoomId = _0; let _: &(s::types::Position, s::types::Position) = _1; let _: &(s::types::Seq, s::types::Seq) = _2; } }
fn f2009(x: &s::talk::Answer) { if let s::talk::Answer::Usage { id: _0, usage: _1, .. } = x { let _: &u64 = _0; let _: &s::types::Usage = _1; } }
fn f2010(x: &s::talk::Answer) { if let s::talk::Answer::Account { id: _0, told: _1, .. } = x { let _: &u64 = _0; let _: &s::talk::AccountTold = _1; } }
fn f2011(x: &s::talk::Answer) { if let s::talk::Answer::Past { id: _0, past: _1, .. } = x { let _: &u64 = _0; let _: &s::talk::Past = _1; } }
fn f2012(x: &s::talk::Answer) { if let s::talk::Answer::Done { id: _0, .. } = x { let _: &u64 = _0; } }
fn f2013(x: &s::talk::Ask) { if let s::talk::Ask::Hello { agent: _0, .. } = x { let _: &String = _0; } }
fn f2014(x: &s::talk::Ask) { if let s::talk::Ask::Open { name: _0, key: _1, secret: _2, lamport: _3, is_guess: _4, .. } = x { let _: &String = _0; let _: &[u8; 32] = _1; let _: &[u8; 16] = _2; let _: &s::types::Lamport = _3; let _: &bool = _4; } }
fn f2015(x: &s::talk::Ask) { if let s::talk::Ask::Attach { session: _0, secret: _1, .. } = x { let _: &s::types::SessionId = _0; let _: &[u8; 16] = _1; } }
fn f2016(x: &s::talk::Ask) { if let s::talk::Ask::Act { 0: _0, .. } = x { let _: &s::talk::Numbered<'static> = _0; } }
fn f2017(x: &s::talk::Ask) { if let s::talk::Ask::Lookup { id: _0, name: _1, fresh: _2, .. } = x { let _: &u64 = _0; let _: &String = _1; let _: &bool = _2; } }
fn f2018(x: &s::talk::Ask) { if let s::talk::Ask::Rooms { id: _0, after: _1, .. } = x { let _: &u64 = _0; let _: &s::types::RoomId = _1; } }
fn f2019(x: &s::talk::Ask) { if let s::talk::Ask::OwnRooms { id: _0, .. } = x { let _: &u64 = _0; } }
fn f2020(x: &s::talk::Ask) { if let s::talk::Ask::Seen { room: _0, seq: _1, .. } = x { let _: &s::types::RoomId = _0; let _: &s::types::Seq = _1; } }
fn f2021(x: &s::talk::Ask) { if let s::talk::Ask::Search { id: _0, search: _1, before: _2, .. } = x { let _: &u64 = _0; let _: &s::talk::Search = _1; let _: &Option<s::types::Lamport> = _2; } }
fn f2022(x: &s::talk::Ask) { if let s::talk::Ask::Who { id: _0, room: _1, .. } = x { let _: &u64 = _0; let _: &s::types::RoomId = _1; } }
fn f2023(x: &s::talk::Ask) { if let s::talk::Ask::Subscribe { id: _0, room: _1, from: _2, until: _3, .. } = x { let _: &u64 = _0; let _: &s::types::RoomId = _1; let _: &s::talk::Begin = _2; let _: &s::talk::Until = _3; } }
fn f2024(x: &s::talk::Ask) { if let s::talk::Ask::Unsubscribe { room: _0, .. } = x { let _: &s::types::RoomId = _0; } }
fn f2025(x: &s::talk::Ask) { if let s::talk::Ask::Status { id: _0, .. } = x { let _: &u64 = _0; } }
fn f2026(x: &s::talk::Ask) { if let s::talk::Ask::Ping { id: _0, .. } = x { let _: &u64 = _0; } }
fn f2027(x: &s::talk::Ask) { if let s::talk::Ask::Usage { id: _0, .. } = x { let _: &u64 = _0; } }
fn f2028(x: &s::talk::Ask) { if let s::talk::Ask::Past { id: _0, since_ms: _1, .. } = x { let _: &u64 = _0; let _: &u64 = _1; } }
fn f2029(x: &s::talk::Ask) { if let s::talk::Ask::HandOver { id: _0, to: _1, .. } = x { let _: &u64 = _0; let _: &s::types::ServerId = _1; } }
fn f2030(x: &s::talk::Ask) { if let s::talk::Ask::Identify { key: _0, .. } = x { let _: &s::talk::KeySecret = _0; } }
fn f2031(x: &s::talk::Ask) { if let s::talk::Ask::Account { id: _0, once: _1, ask: _2, .. } = x { let _: &u64 = _0; let _: &u64 = _1; let _: &Box<s::talk::AccountAsk> = _2; } }
fn f2032(x: &s::talk::Auth) { if let s::talk::Auth::Open = *x { } }
fn f2033(x: &s::talk::Auth) { if let s::talk::Auth::Accounts = *x { } }
fn f2034(x: &s::talk::Auth) { if let s::talk::Auth::Closed = *x { } }
fn f2035(a: s::talk::Auth) -> &'static str { s::talk::Auth::name(a) }
fn f2036(x: &s::talk::BanInfo) { let s::talk::BanInfo { network: _0, since_ms: _1, expires_ms: _2, .. } = x; let _: &s::types::Network = _0; let _: &u64 = _1; let _: &u64 = _2; }
fn f2037(x: &s::talk::Begin) { if let s::talk::Begin::Position { 0: _0, .. } = x { let _: &s::types::Position = _0; } }
fn f2038(x: &s::talk::Begin) { if let s::talk::Begin::AfterSeq { 0: _0, .. } = x { let _: &s::types::Seq = _0; } }
fn f2039(x: &s::talk::Begin) { if let s::talk::Begin::Last { 0: _0, .. } = x { let _: &u32 = _0; } }
fn f2040(x: &s::talk::Begin) { if let s::talk::Begin::After { 0: _0, .. } = x { let _: &s::types::Lamport = _0; } }
fn f2041(x: &s::talk::Begin) { if let s::talk::Begin::Time { 0: _0, .. } = x { let _: &u64 = _0; } }
fn f2042(x: &s::talk::Begin) { if let s::talk::Begin::Ago { 0: _0, .. } = x { let _: &u64 = _0; } }
fn f2043(x: &s::talk::Code) { if let s::talk::Code::NoSuchRoom = *x { } }
fn f2044(x: &s::talk::Code) { if let s::talk::Code::RoomExists = *x { } }
fn f2045(x: &s::talk::Code) { if let s::talk::Code::NameTaken = *x { } }
fn f2046(x: &s::talk::Code) { if let s::talk::Code::BadName = *x { } }
fn f2047(x: &s::talk::Code) { if let s::talk::Code::BadRoomName = *x { } }
fn f2048(x: &s::talk::Code) { if let s::talk::Code::EmptyText = *x { } }
fn f2049(x: &s::talk::Code) { if let s::talk::Code::TextTooLong = *x { } }
fn f2050(x: &s::talk::Code) { if let s::talk::Code::BadText = *x { } }
fn f2051(x: &s::talk::Code) { if let s::talk::Code::NotMember = *x { } }
fn f2052(x: &s::talk::Code) { if let s::talk::Code::WrongName = *x { } }
fn f2053(x: &s::talk::Code) { if let s::talk::Code::TooManyRooms = *x { } }
fn f2054(x: &s::talk::Code) { if let s::talk::Code::RoomsFull = *x { } }
fn f2055(x: &s::talk::Code) { if let s::talk::Code::SessionsFull = *x { } }
fn f2056(x: &s::talk::Code) { if let s::talk::Code::KeysFull = *x { } }
fn f2057(x: &s::talk::Code) { if let s::talk::Code::NoSuchSession = *x { } }
fn f2058(x: &s::talk::Code) { if let s::talk::Code::WrongSecret = *x { } }
fn f2059(x: &s::talk::Code) { if let s::talk::Code::Malformed = *x { } }
fn f2060(x: &s::talk::Code) { if let s::talk::Code::NotOpen = *x { } }
fn f2061(x: &s::talk::Code) { if let s::talk::Code::Busy = *x { } }
fn f2062(x: &s::talk::Code) { if let s::talk::Code::NotYet = *x { } }
fn f2063(x: &s::talk::Code) { if let s::talk::Code::LoginNeeded = *x { } }
fn f2064(x: &s::talk::Code) { if let s::talk::Code::NotPermitted = *x { } }
fn f2065(x: &s::talk::Code) { if let s::talk::Code::Suspended = *x { } }
fn f2066(x: &s::talk::Code) { if let s::talk::Code::WrongPassword = *x { } }
fn f2067(x: &s::talk::Code) { if let s::talk::Code::BadPassword = *x { } }
fn f2068(x: &s::talk::Code) { if let s::talk::Code::BadInvitation = *x { } }
fn f2069(x: &s::talk::Code) { if let s::talk::Code::HasAccount = *x { } }
fn f2070(x: &s::talk::Code) { if let s::talk::Code::NoSuchAccount = *x { } }
fn f2071(x: &s::talk::Code) { if let s::talk::Code::NoSuchKey = *x { } }
fn f2072(x: &s::talk::Code) { if let s::talk::Code::AccountsFull = *x { } }
fn f2073(x: &s::talk::Code) { if let s::talk::Code::TooFast = *x { } }
fn f2074(x: &s::talk::Code) { if let s::talk::Code::TooManySessions = *x { } }
fn f2075(x: &s::talk::Code) { if let s::talk::Code::TooManyOwnRooms = *x { } }
fn f2076(x: &s::talk::Code) { if let s::talk::Code::NameOwned = *x { } }
fn f2077(x: &s::talk::Code) { if let s::talk::Code::Muted = *x { } }
fn f2078(x: &s::talk::Code) { if let s::talk::Code::Archived = *x { } }
fn f2079(x: &s::talk::Code) { if let s::talk::Code::NoSuchMessage = *x { } }
fn f2080(x: &s::talk::Code) { if let s::talk::Code::NotAuthor = *x { } }
fn f2081(x: &s::talk::Code) { if let s::talk::Code::TooManyKeys = *x { } }
fn f2082(x: &s::talk::Code) { if let s::talk::Code::InvitationsFull = *x { } }
fn f2083(x: &s::talk::Code) { if let s::talk::Code::BansFull = *x { } }
fn f2084(x: &s::talk::Code) { if let s::talk::Code::TooManyPeople = *x { } }
fn f2085(x: &s::talk::Code) { if let s::talk::Code::RemindersFull = *x { } }
fn f2086(x: &s::talk::Code) { if let s::talk::Code::DeletionsFull = *x { } }
fn f2087(x: &s::talk::Code) { if let s::talk::Code::TooManyTries = *x { } }
fn f2088(x: &s::talk::Code) { if let s::talk::Code::Other { 0: _0, .. } = x { let _: &u32 = _0; } }
fn f2089(a: s::talk::Code) -> u32 { s::talk::Code::number(a) }
fn f2090(a: s::talk::Code) -> s::talk::Code { s::talk::Code::released(a) }
fn f2091(a: s::talk::Code) -> bool { s::talk::Code::wants_another_name(a) }
const fn f2092(a: s::talk::Code) -> &'static str { s::talk::Code::name(a) }
const fn f2093(a: s::talk::Code) -> &'static str { s::talk::Code::words(a) }
fn f2094(x: &s::talk::DedupKey) { let s::talk::DedupKey { 0: _0, .. } = x; let _: &[u8; 16] = _0; }
fn f2095(x: &s::talk::Doing) { if let s::talk::Doing::Leads = *x { } }
fn f2096(x: &s::talk::Doing) { if let s::talk::Doing::Follows = *x { } }
fn f2097(x: &s::talk::Doing) { if let s::talk::Doing::CatchesUp = *x { } }
fn f2098(x: &s::talk::Doing) { if let s::talk::Doing::Silent = *x { } }
fn f2099(x: &s::talk::Happening) { let s::talk::Happening { at_ms: _0, server: _1, text: _2, .. } = x; let _: &u64 = _0; let _: &s::types::ServerId = _1; let _: &String = _2; }
fn f2100(x: &s::talk::Head) { let s::talk::Head { session: _0, seq: _1, unacknowledged: _2, lamport: _3, .. } = x; let _: &s::types::SessionId = _0; let _: &s::types::ClientSeq = _1; let _: &s::types::ClientSeq = _2; let _: &s::types::Lamport = _3; }
fn f2101(x: &s::talk::Hidden) { let s::talk::Hidden { 0: _0, .. } = x; let _: &String = _0; }
fn f2102(x: &s::talk::Hit) { let s::talk::Hit { room: _0, item: _1, .. } = x; let _: &String = _0; let _: &s::talk::Item<'static> = _1; }
fn f2103(x: &s::talk::Hits) { let s::talk::Hits { hits: _0, more: _1, .. } = x; let _: &Vec<s::talk::Hit> = _0; let _: &Option<s::types::Lamport> = _1; }
fn f2104(x: &s::talk::InvitationInfo) { let s::talk::InvitationInfo { id: _0, uses: _1, expires_ms: _2, .. } = x; let _: &String = _0; let _: &u32 = _1; let _: &u64 = _2; }
fn f2105<'a>(x: &s::talk::Item<'a>) { let s::talk::Item { room: _0, position: _1, seq: _2, lamport: _3, time_ms: _4, session: _5, client_seq: _6, user: _7, what: _8, .. } = x; let _: &s::types::RoomId = _0; let _: &s::types::Position = _1; let _: &s::types::Seq = _2; let _: &s::types::Lamport = _3; let _: &u64 = _4; let _: &s::types::SessionId = _5; let _: &s::types::ClientSeq = _6; let _: &std::borrow::Cow<'a, str> = _7; let _: &s::talk::What<'a> = _8; }
fn f2106<'t>(a: s::talk::Item<'t>) -> s::talk::Item<'static> { s::talk::Item::into_owned(a) }
fn f2107<'t>(a: &s::talk::Item<'t>) -> s::types::Seq { s::talk::Item::subject(a) }
fn f2108<'t>(a: s::talk::Item<'t>) -> s::talk::Item<'t> { s::talk::Item::withdrawn(a) }
fn f2109<'t>(a: &s::talk::Item<'t>) -> String { s::talk::Item::id(a) }
fn f2110(x: &s::talk::KeyInfo) { let s::talk::KeyInfo { id: _0, label: _1, reach: _2, since_ms: _3, used_ms: _4, expires_ms: _5, is_own: _6, .. } = x; let _: &String = _0; let _: &String = _1; let _: &s::talk::Reach = _2; let _: &u64 = _3; let _: &u64 = _4; let _: &u64 = _5; let _: &bool = _6; }
fn f2111(x: &s::talk::KeyOffer) { let s::talk::KeyOffer { secret: _0, label: _1, reach: _2, expires_ms: _3, .. } = x; let _: &s::talk::KeySecret = _0; let _: &String = _1; let _: &s::talk::Reach = _2; let _: &u64 = _3; }
fn f2112(x: &s::talk::KeySecret) { let s::talk::KeySecret { 0: _0, .. } = x; let _: &[u8; 32] = _0; }
fn f2113(a: &s::talk::KeySecret) -> bool { s::talk::KeySecret::is_none(a) }
fn f2114(a: &s::talk::KeySecret) -> String { s::talk::KeySecret::token(a) }
fn f2115(a: &str) -> Option<s::talk::KeySecret> { s::talk::KeySecret::of_token(a) }
fn f2116(x: &s::talk::Name) { let s::talk::Name { shown: _0, folded: _1, .. } = x; let _: &std::sync::Arc<str> = _0; let _: &std::sync::Arc<str> = _1; }
fn f2117(a: &str, b: &str) -> s::talk::Name { s::talk::Name::new(a, b) }
fn f2118<'a>(x: &s::talk::Notice<'a>) { let s::talk::Notice { title: _0, text: _1, link: _2, tags: _3, key: _4, priority: _5, .. } = x; let _: &std::borrow::Cow<'a, str> = _0; let _: &std::borrow::Cow<'a, str> = _1; let _: &std::borrow::Cow<'a, str> = _2; let _: &std::borrow::Cow<'a, str> = _3; let _: &std::borrow::Cow<'a, str> = _4; let _: &u8 = _5; }
const _: u8 = s::talk::Notice::ORDINARY;
fn f2120<'s, 't>(a: &'s s::talk::Notice<'t>) -> s::talk::Notice<'s> { s::talk::Notice::by_ref(a) }
fn f2121<'t>(a: s::talk::Notice<'t>) -> s::talk::Notice<'static> { s::talk::Notice::into_owned(a) }
fn f2122<'s, 't>(a: &'s s::talk::Notice<'t>) -> [&'s str; 4] { s::talk::Notice::texts(a) }
fn f2123<'t>(a: &s::talk::Notice<'t>) -> usize { s::talk::Notice::len(a) }
fn f2124<'t>(a: &s::talk::Notice<'t>) -> bool { s::talk::Notice::is_empty(a) }
fn f2125<'t>(a: &s::talk::Notice<'t>) -> String { s::talk::Notice::plain(a) }
fn f2126<'a>(x: &s::talk::Numbered<'a>) { let s::talk::Numbered { head: _0, user: _1, act: _2, .. } = x; let _: &s::talk::Head = _0; let _: &std::borrow::Cow<'a, str> = _1; let _: &s::talk::Act<'a> = _2; }
fn f2127(x: &s::talk::Outcome) { if let s::talk::Outcome::Posted { room: _0, seq: _1, position: _2, lamport: _3, time_ms: _4, .. } = x { let _: &s::types::RoomId = _0; let _: &s::types::Seq = _1; let _: &s::types::Position = _2; let _: &s::types::Lamport = _3; let _: &u64 = _4; } }
fn f2128(x: &s::talk::Outcome) { if let s::talk::Outcome::Room { room: _0, name: _1, topic: _2, position: _3, created: _4, .. } = x { let _: &s::types::RoomId = _0; let _: &std::sync::Arc<str> = _1; let _: &std::sync::Arc<str> = _2; let _: &s::types::Position = _3; let _: &bool = _4; } }
fn f2129(x: &s::talk::Outcome) { if let s::talk::Outcome::Done = *x { } }
fn f2130(x: &s::talk::Outcome) { if let s::talk::Outcome::Refused { 0: _0, .. } = x { let _: &s::talk::Code = _0; } }
fn f2131(x: &s::talk::Past) { let s::talk::Past { now_ms: _0, since_ms: _1, changes: _2, samples: _3, events: _4, people: _5, disk: _6, heirs: _7, goes_back: _8, .. } = x; let _: &u64 = _0; let _: &u64 = _1; let _: &Vec<s::talk::Shift> = _2; let _: &Vec<s::talk::Sample> = _3; let _: &Vec<s::talk::Happening> = _4; let _: &u64 = _5; let _: &(u64, u64) = _6; let _: &Vec<s::types::ServerId> = _7; let _: &bool = _8; }
fn f2132(x: &s::talk::Privacy) { if let s::talk::Privacy::Everybody = *x { } }
fn f2133(x: &s::talk::Privacy) { if let s::talk::Privacy::Members = *x { } }
fn f2134(x: &s::talk::Privacy) { if let s::talk::Privacy::Direct = *x { } }
fn f2135(x: &s::talk::Rank) { if let s::talk::Rank::Member = *x { } }
fn f2136(x: &s::talk::Rank) { if let s::talk::Rank::Administrator = *x { } }
fn f2137(a: s::talk::Rank) -> &'static str { s::talk::Rank::name(a) }
fn f2138(x: &s::talk::Reach) { let s::talk::Reach { scope: _0, rooms: _1, .. } = x; let _: &s::talk::Scope = _0; let _: &Vec<std::sync::Arc<str>> = _1; }
fn f2139(x: &s::talk::Role) { if let s::talk::Role::Leader = *x { } }
fn f2140(x: &s::talk::Role) { if let s::talk::Role::Follower = *x { } }
fn f2141(x: &s::talk::Role) { if let s::talk::Role::Candidate = *x { } }
fn f2142(x: &s::talk::Role) { if let s::talk::Role::Learner = *x { } }
fn f2143(a: s::talk::Role) -> &'static str { s::talk::Role::name(a) }
fn f2144(x: &s::talk::RoomChange) { if let s::talk::RoomChange::Name { 0: _0, .. } = x { let _: &s::talk::Name = _0; } }
fn f2145(x: &s::talk::RoomChange) { if let s::talk::RoomChange::Archived { 0: _0, .. } = x { let _: &bool = _0; } }
fn f2146(x: &s::talk::RoomChange) { if let s::talk::RoomChange::Deleted = *x { } }
fn f2147(x: &s::talk::RoomInfo) { let s::talk::RoomInfo { room: _0, name: _1, topic: _2, members: _3, position: _4, seq: _5, privacy: _6, is_archived: _7, standing: _8, unread: _9, .. } = x; let _: &s::types::RoomId = _0; let _: &String = _1; let _: &String = _2; let _: &u32 = _3; let _: &s::types::Position = _4; let _: &s::types::Seq = _5; let _: &s::talk::Privacy = _6; let _: &bool = _7; let _: &Option<s::talk::Standing> = _8; let _: &(u64, u64) = _9; }
fn f2148(x: &s::talk::Sample) { let s::talk::Sample { at_ms: _0, messages_a_minute: _1, write_us: _2, .. } = x; let _: &u64 = _0; let _: &u32 = _1; let _: &u32 = _2; }
fn f2149(x: &s::talk::Scope) { if let s::talk::Scope::Read = *x { } }
fn f2150(x: &s::talk::Scope) { if let s::talk::Scope::Write = *x { } }
fn f2151(x: &s::talk::Scope) { if let s::talk::Scope::All = *x { } }
const _: [s::talk::Scope; 3] = s::talk::Scope::ALL;
fn f2153(a: s::talk::Scope) -> &'static str { s::talk::Scope::name(a) }
fn f2154(x: &s::talk::Search) { let s::talk::Search { words: _0, user: _1, room: _2, since_ms: _3, until_ms: _4, .. } = x; let _: &Vec<String> = _0; let _: &Option<String> = _1; let _: &Option<String> = _2; let _: &u64 = _3; let _: &Option<u64> = _4; }
fn f2155(x: &s::talk::ServerAddress) { let s::talk::ServerAddress { id: _0, address: _1, ring: _2, heartbeat_port: _3, .. } = x; let _: &s::types::ServerId = _0; let _: &String = _1; let _: &u16 = _2; let _: &u16 = _3; }
fn f2156(x: &s::talk::Shift) { let s::talk::Shift { at_ms: _0, server: _1, does: _2, .. } = x; let _: &u64 = _0; let _: &s::types::ServerId = _1; let _: &s::talk::Doing = _2; }
fn f2157(x: &s::talk::Standing) { if let s::talk::Standing::Banned = *x { } }
fn f2158(x: &s::talk::Standing) { if let s::talk::Standing::Muted = *x { } }
fn f2159(x: &s::talk::Standing) { if let s::talk::Standing::Member = *x { } }
fn f2160(x: &s::talk::Standing) { if let s::talk::Standing::Moderator = *x { } }
fn f2161(x: &s::talk::Standing) { if let s::talk::Standing::Owner = *x { } }
const _: [s::talk::Standing; 5] = s::talk::Standing::ALL;
fn f2163(a: s::talk::Standing) -> &'static str { s::talk::Standing::name(a) }
fn f2164(a: &str) -> Option<s::talk::Standing> { s::talk::Standing::named(a) }
fn f2165(x: &s::talk::StatusRow) { let s::talk::StatusRow { id: _0, role: _1, leader: _2, term: _3, ring_position: _4, uptime_ms: _5, clients: _6, messages: _7, commit: _8, applied: _9, last_log: _10, repairing: _11, address: _12, level: _13, supports: _14, serves: _15, .. } = x; let _: &s::types::ServerId = _0; let _: &s::talk::Role = _1; let _: &Option<s::types::ServerId> = _2; let _: &u64 = _3; let _: &u16 = _4; let _: &u64 = _5; let _: &u64 = _6; let _: &u64 = _7; let _: &u64 = _8; let _: &u64 = _9; let _: &u64 = _10; let _: &bool = _11; let _: &String = _12; let _: &s::types::FeatureLevel = _13; let _: &s::types::FeatureLevel = _14; let _: &bool = _15; }
fn f2166(x: &s::talk::Until) { if let s::talk::Until::Forever = *x { } }
fn f2167(x: &s::talk::Until) { if let s::talk::Until::Now = *x { } }
fn f2168(x: &s::talk::Until) { if let s::talk::Until::Here = *x { } }
fn f2169<'a>(x: &s::talk::What<'a>) { if let s::talk::What::Message { 0: _0, .. } = x { let _: &std::borrow::Cow<'a, str> = _0; } }
fn f2170<'a>(x: &s::talk::What<'a>) { if let s::talk::What::Notice { 0: _0, .. } = x { let _: &Box<s::talk::Notice<'a>> = _0; } }
fn f2171<'a>(x: &s::talk::What<'a>) { if let s::talk::What::Created = *x { } }
fn f2172<'a>(x: &s::talk::What<'a>) { if let s::talk::What::Joined = *x { } }
fn f2173<'a>(x: &s::talk::What<'a>) { if let s::talk::What::Left = *x { } }
fn f2174<'a>(x: &s::talk::What<'a>) { if let s::talk::What::Topic { 0: _0, .. } = x { let _: &std::borrow::Cow<'a, str> = _0; } }
fn f2175<'a>(x: &s::talk::What<'a>) { if let s::talk::What::Renamed { 0: _0, .. } = x { let _: &std::borrow::Cow<'a, str> = _0; } }
fn f2176<'a>(x: &s::talk::What<'a>) { if let s::talk::What::Placed { 0: _0, 1: _1, .. } = x { let _: &std::borrow::Cow<'a, str> = _0; let _: &Option<s::talk::Standing> = _1; } }
fn f2177<'a>(x: &s::talk::What<'a>) { if let s::talk::What::Titled { 0: _0, .. } = x { let _: &std::borrow::Cow<'a, str> = _0; } }
fn f2178<'a>(x: &s::talk::What<'a>) { if let s::talk::What::Archived { 0: _0, .. } = x { let _: &bool = _0; } }
fn f2179<'a>(x: &s::talk::What<'a>) { if let s::talk::What::Amended { 0: _0, 1: _1, .. } = x { let _: &s::types::Seq = _0; let _: &Box<s::talk::Amendment<'a>> = _1; } }
fn f2180<'s, 't>(a: &'s s::talk::What<'t>) -> Option<&'s str> { s::talk::What::text(a) }
fn f2181<'t>(a: &s::talk::What<'t>) -> bool { s::talk::What::is_message(a) }
fn f2182(x: &s::tick::Now) { let s::tick::Now { tick: _0, wall_ms: _1, .. } = x; let _: &s::tick::Tick = _0; let _: &u64 = _1; }
fn f2183(x: &s::tick::Span) { let s::tick::Span { 0: _0, .. } = x; let _: &u64 = _0; }
const fn f2184(a: u64) -> s::tick::Span { s::tick::Span::from_ms(a) }
const fn f2185(a: s::tick::Span) -> u64 { s::tick::Span::as_ms(a) }
const fn f2186(a: s::tick::Span, b: u64) -> s::tick::Span { s::tick::Span::times(a, b) }
fn f2187(a: &str) -> Option<s::tick::Span> { s::tick::Span::read(a) }
fn f2188(x: &s::tick::Tick) { let s::tick::Tick { 0: _0, .. } = x; let _: &u64 = _0; }
const fn f2189(a: u64) -> s::tick::Tick { s::tick::Tick::from_ms(a) }
const fn f2190(a: s::tick::Tick, b: s::tick::Span) -> s::tick::Tick { s::tick::Tick::after(a, b) }
const fn f2191(a: s::tick::Tick, b: s::tick::Tick) -> s::tick::Span { s::tick::Tick::since(a, b) }
fn f2192(x: &s::tls::identity::Identity) { let s::tls::identity::Identity { config: _0, pin: _1, .. } = x; let _: &std::sync::Arc<rustls::ServerConfig> = _0; let _: &s::tls::pin::Pin = _1; }
fn f2193(a: &s::config::TlsFiles) -> Result<s::tls::identity::Identity, s::config::ConfigError> { s::tls::identity::Identity::load(a) }
fn f2194(a: &s::tls::identity::Identity, b: jiff::Timestamp) -> Option<s::tls::identity::Trouble> { s::tls::identity::Identity::trouble(a, b) }
fn f2195(x: &s::tls::identity::Trouble) { if let s::tls::identity::Trouble::Expired { 0: _0, .. } = x { let _: &String = _0; } }
fn f2196(x: &s::tls::identity::Trouble) { if let s::tls::identity::Trouble::Early { 0: _0, .. } = x { let _: &String = _0; } }
fn f2197(x: &s::tls::identity::Trouble) { if let s::tls::identity::Trouble::Soon { 0: _0, .. } = x { let _: &String = _0; } }
fn f2198(a: &s::tls::identity::Trouble) -> bool { s::tls::identity::Trouble::is_now(a) }
const _: &str = s::tls::issue::AUTHORITY_CERTIFICATE;
const _: &str = s::tls::issue::AUTHORITY_KEY;
fn f2201(x: &s::tls::issue::Issued) { let s::tls::issue::Issued { folder: _0, files: _1, names: _2, until: _3, pin: _4, .. } = x; let _: &std::path::PathBuf = _0; let _: &Vec<&'static str> = _1; let _: &Vec<String> = _2; let _: &String = _3; let _: &s::tls::pin::Pin = _4; }
fn f2202(a: &s::tls::issue::Issued) -> String { s::tls::issue::Issued::text(a) }
fn f2203(a: &s::tls::issue::Issued) -> String { s::tls::issue::Issued::json(a) }
const _: &str = s::tls::issue::SERVER_CERTIFICATE;
const _: &str = s::tls::issue::SERVER_KEY;
fn f2206(a: &s::config::Config, b: &std::path::Path, c: jiff::Timestamp) -> Result<s::tls::issue::Issued, String> { s::tls::issue::issue(a, b, c) }
fn f2207(a: &rustls::pki_types::CertificateDer<'_>) -> Option<s::tls::pin::Pin> { s::tls::pin::Pin::of(a) }
fn f2208(a: &[u8]) -> s::tls::pin::Pin { s::tls::pin::Pin::of_key(a) }
fn f2209(a: &str) -> Option<Result<s::tls::pin::Pin, String>> { s::tls::pin::Pin::read(a) }
fn f2210<S>(x: &s::tls::stream::Stream<S>) { let s::tls::stream::Stream { socket: _0, .. } = x; let _: &S = _0; }
fn f2211<S>(a: S) -> s::tls::stream::Stream<S> { s::tls::stream::Stream::plain(a) }
fn f2212<S>(a: S, b: std::sync::Arc<rustls::ClientConfig>, c: rustls::pki_types::ServerName<'static>) -> std::io::Result<s::tls::stream::Stream<S>> { s::tls::stream::Stream::client(a, b, c) }
fn f2213<S>(a: &mut s::tls::stream::Stream<S>, b: std::sync::Arc<rustls::ServerConfig>) -> std::io::Result<()> { s::tls::stream::Stream::begin(a, b) }
fn f2214<S>(a: &s::tls::stream::Stream<S>) -> bool { s::tls::stream::Stream::is_tls(a) }
fn f2215<S>(a: &s::tls::stream::Stream<S>) -> bool { s::tls::stream::Stream::is_shaking(a) }
fn f2216<S>(a: &s::tls::stream::Stream<S>) -> bool { s::tls::stream::Stream::holds(a) }
fn f2217<S: std::io::Read + std::io::Write>(a: &mut s::tls::stream::Stream<S>, b: &[u8]) -> std::io::Result<()> { s::tls::stream::Stream::feed(a, b) }
fn f2218<S: std::io::Read + std::io::Write>(a: &mut s::tls::stream::Stream<S>) { s::tls::stream::Stream::finish(a) }
fn f2219() -> s::tls::trust::Trust { s::tls::trust::Trust::off() }
fn f2220(a: &s::tls::trust::Verify) -> Result<s::tls::trust::Trust, String> { s::tls::trust::Trust::new(a) }
fn f2221<S>(a: &s::tls::trust::Trust, b: S, c: &str) -> std::io::Result<s::tls::stream::Stream<S>> { s::tls::trust::Trust::connect(a, b, c) }
fn f2222(x: &s::tls::trust::Verify) { if let s::tls::trust::Verify::Off = *x { } }
fn f2223(x: &s::tls::trust::Verify) { if let s::tls::trust::Verify::System = *x { } }
fn f2224(x: &s::tls::trust::Verify) { if let s::tls::trust::Verify::Authorities { 0: _0, .. } = x { let _: &std::path::PathBuf = _0; } }
fn f2225(x: &s::tls::trust::Verify) { if let s::tls::trust::Verify::Key { 0: _0, .. } = x { let _: &s::tls::pin::Pin = _0; } }
fn f2226(a: &str) -> Result<s::tls::trust::Verify, String> { s::tls::trust::Verify::read(a) }
fn f2227(a: &std::path::Path) -> Result<s::tls::trust::Verify, String> { s::tls::trust::Verify::like(a) }
const _: &str = s::tls::trust::WHY_TLS;
fn f2229(x: &s::types::AccountId) { let s::types::AccountId { 0: _0, .. } = x; let _: &u64 = _0; }
fn f2230(a: s::types::AccountId) -> s::types::AccountId { s::types::AccountId::next(a) }
fn f2231(a: s::types::AccountId) -> s::types::AccountId { s::types::AccountId::previous(a) }
fn f2232(x: &s::types::AppendId) { let s::types::AppendId { 0: _0, .. } = x; let _: &u64 = _0; }
fn f2233(a: s::types::AppendId) -> s::types::AppendId { s::types::AppendId::next(a) }
fn f2234(a: s::types::AppendId) -> s::types::AppendId { s::types::AppendId::previous(a) }
fn f2235(a: &[u8]) -> s::types::Blob { s::types::Blob::new(a) }
fn f2236() -> s::types::Blob { s::types::Blob::empty() }
fn f2237(a: &s::types::Blob, b: std::ops::Range<usize>) -> s::types::Blob { s::types::Blob::part(a, b) }
fn f2238(x: &s::types::Boot) { let s::types::Boot { 0: _0, .. } = x; let _: &u64 = _0; }
fn f2239(a: s::types::Boot) -> s::types::Boot { s::types::Boot::next(a) }
fn f2240(a: s::types::Boot) -> s::types::Boot { s::types::Boot::previous(a) }
fn f2241(x: &s::types::ClientSeq) { let s::types::ClientSeq { 0: _0, .. } = x; let _: &u64 = _0; }
fn f2242(a: s::types::ClientSeq) -> s::types::ClientSeq { s::types::ClientSeq::next(a) }
fn f2243(a: s::types::ClientSeq) -> s::types::ClientSeq { s::types::ClientSeq::previous(a) }
fn f2244(x: &s::types::ClusterId) { let s::types::ClusterId { 0: _0, .. } = x; let _: &u64 = _0; }
fn f2245(a: s::types::ClusterId) -> s::types::ClusterId { s::types::ClusterId::next(a) }
fn f2246(a: s::types::ClusterId) -> s::types::ClusterId { s::types::ClusterId::previous(a) }
fn f2247(x: &s::types::ConnId) { let s::types::ConnId { 0: _0, .. } = x; let _: &u64 = _0; }
fn f2248(a: s::types::ConnId) -> s::types::ConnId { s::types::ConnId::next(a) }
fn f2249(a: s::types::ConnId) -> s::types::ConnId { s::types::ConnId::previous(a) }
fn f2250(x: &s::types::DirectoryId) { let s::types::DirectoryId { 0: _0, .. } = x; let _: &u64 = _0; }
fn f2251(a: s::types::DirectoryId) -> s::types::DirectoryId { s::types::DirectoryId::next(a) }
fn f2252(a: s::types::DirectoryId) -> s::types::DirectoryId { s::types::DirectoryId::previous(a) }
fn f2253(x: &s::types::FeatureLevel) { let s::types::FeatureLevel { 0: _0, .. } = x; let _: &u16 = _0; }
fn f2254(a: s::types::FeatureLevel) -> s::types::FeatureLevel { s::types::FeatureLevel::next(a) }
fn f2255(a: s::types::FeatureLevel) -> s::types::FeatureLevel { s::types::FeatureLevel::previous(a) }
const _: s::types::FeatureLevel = s::types::FeatureLevel::RELEASED;
fn f2257(x: &s::types::GroupId) { let s::types::GroupId { 0: _0, .. } = x; let _: &u32 = _0; }
fn f2258(a: s::types::GroupId) -> s::types::GroupId { s::types::GroupId::next(a) }
fn f2259(a: s::types::GroupId) -> s::types::GroupId { s::types::GroupId::previous(a) }
const _: s::types::GroupId = s::types::GroupId::ROOT;
fn f2261(x: &s::types::Lamport) { let s::types::Lamport { 0: _0, .. } = x; let _: &u64 = _0; }
fn f2262(a: s::types::Lamport) -> s::types::Lamport { s::types::Lamport::next(a) }
fn f2263(a: s::types::Lamport) -> s::types::Lamport { s::types::Lamport::previous(a) }
fn f2264(x: &s::types::LogIndex) { let s::types::LogIndex { 0: _0, .. } = x; let _: &u64 = _0; }
fn f2265(a: s::types::LogIndex) -> s::types::LogIndex { s::types::LogIndex::next(a) }
fn f2266(a: s::types::LogIndex) -> s::types::LogIndex { s::types::LogIndex::previous(a) }
fn f2267(x: &s::types::Lsn) { let s::types::Lsn { 0: _0, .. } = x; let _: &u64 = _0; }
fn f2268(a: s::types::Lsn) -> s::types::Lsn { s::types::Lsn::next(a) }
fn f2269(a: s::types::Lsn) -> s::types::Lsn { s::types::Lsn::previous(a) }
fn f2270(a: &s::types::Network, b: s::types::Origin) -> bool { s::types::Network::contains(a, b) }
fn f2271(x: &s::types::Origin) { let s::types::Origin { 0: _0, .. } = x; let _: &u64 = _0; }
fn f2272(a: s::types::Origin) -> s::types::Origin { s::types::Origin::next(a) }
fn f2273(a: s::types::Origin) -> s::types::Origin { s::types::Origin::previous(a) }
fn f2274(a: std::net::IpAddr) -> s::types::Origin { s::types::Origin::of(a) }
fn f2275(x: &s::types::Part) { let s::types::Part { 0: _0, .. } = x; let _: &u8 = _0; }
fn f2276(a: s::types::Part) -> s::types::Part { s::types::Part::next(a) }
fn f2277(a: s::types::Part) -> s::types::Part { s::types::Part::previous(a) }
fn f2278(a: &s::types::Pieces) -> usize { s::types::Pieces::bytes(a) }
fn f2279(a: &s::types::Pieces) -> bool { s::types::Pieces::is_empty(a) }
fn f2280<T>(a: &mut s::types::Pieces, b: impl FnOnce(&mut Vec<u8>) -> T) -> T { s::types::Pieces::push_with(a, b) }
fn f2281(a: &mut s::types::Pieces, b: &[u8]) { s::types::Pieces::push(a, b) }
fn f2282(a: &mut s::types::Pieces, b: &[u8]) { s::types::Pieces::extend_last(a, b) }
fn f2283(a: &mut s::types::Pieces) -> impl Iterator<Item = s::types::Blob> { s::types::Pieces::take(a) }
fn f2284(x: &s::types::Position) { let s::types::Position { 0: _0, .. } = x; let _: &u64 = _0; }
fn f2285(a: s::types::Position) -> s::types::Position { s::types::Position::next(a) }
fn f2286(a: s::types::Position) -> s::types::Position { s::types::Position::previous(a) }
fn f2287(x: &s::types::RingPosition) { let s::types::RingPosition { 0: _0, .. } = x; let _: &u16 = _0; }
fn f2288(a: s::types::RingPosition) -> s::types::RingPosition { s::types::RingPosition::next(a) }
fn f2289(a: s::types::RingPosition) -> s::types::RingPosition { s::types::RingPosition::previous(a) }
fn f2290(x: &s::types::RoomId) { let s::types::RoomId { 0: _0, .. } = x; let _: &u64 = _0; }
fn f2291(a: s::types::RoomId) -> s::types::RoomId { s::types::RoomId::next(a) }
fn f2292(a: s::types::RoomId) -> s::types::RoomId { s::types::RoomId::previous(a) }
const _: s::types::RoomId = s::types::RoomId::LOBBY;
fn f2294(x: &s::types::Seq) { let s::types::Seq { 0: _0, .. } = x; let _: &u64 = _0; }
fn f2295(a: s::types::Seq) -> s::types::Seq { s::types::Seq::next(a) }
fn f2296(a: s::types::Seq) -> s::types::Seq { s::types::Seq::previous(a) }
const _: s::types::ServerId = s::types::ServerId::UNNAMED;
fn f2298(a: &str) -> Option<s::types::ServerId> { s::types::ServerId::new(a) }
fn f2299<'s>(a: &'s s::types::ServerId) -> &'s str { s::types::ServerId::as_str(a) }
fn f2300(x: &s::types::SessionId) { let s::types::SessionId { 0: _0, .. } = x; let _: &u64 = _0; }
fn f2301(a: s::types::SessionId) -> s::types::SessionId { s::types::SessionId::next(a) }
fn f2302(a: s::types::SessionId) -> s::types::SessionId { s::types::SessionId::previous(a) }
fn f2303(x: &s::types::Term) { let s::types::Term { 0: _0, .. } = x; let _: &u64 = _0; }
fn f2304(a: s::types::Term) -> s::types::Term { s::types::Term::next(a) }
fn f2305(a: s::types::Term) -> s::types::Term { s::types::Term::previous(a) }
fn f2306(x: &s::types::Usage) { let s::types::Usage { user_us: _0, system_us: _1, resident_bytes: _2, processors: _3, processor: _4, turn_most_us: _5, turn_longest_us: _6, .. } = x; let _: &u64 = _0; let _: &u64 = _1; let _: &u64 = _2; let _: &Vec<u16> = _3; let _: &u16 = _4; let _: &u64 = _5; let _: &u64 = _6; }
fn f2307(x: &s::wire::Error) { if let s::wire::Error::Malformed { what: _0, why: _1, .. } = x { let _: &&'static str = _0; let _: &String = _1; } }
fn f2308(x: &s::wire::Error) { if let s::wire::Error::NotOurs = *x { } }
fn f2309(x: &s::wire::Error) { if let s::wire::Error::Version { min: _0, max: _1, .. } = x { let _: &u16 = _0; let _: &u16 = _1; } }
fn f2310(x: &s::wire::Error) { if let s::wire::Error::Upgrade { what: _0, version: _1, .. } = x { let _: &&'static str = _0; let _: &u16 = _1; } }
fn f2311(x: &s::wire::Error) { if let s::wire::Error::NotAuthentic = *x { } }
const _: usize = s::wire::auth::PROOF_BYTES;
fn f2313(x: &s::wire::auth::Side) { if let s::wire::auth::Side::Caller = *x { } }
fn f2314(x: &s::wire::auth::Side) { if let s::wire::auth::Side::Called = *x { } }
fn f2315(a: &str) -> s::chat::command::KeyId { s::wire::auth::invitation_id(a) }
fn f2316(a: &str, b: &[s::config::Secret], c: &[u8; 32]) -> bool { s::wire::auth::is_operator(a, b, c) }
fn f2317(a: &[u8; 32]) -> s::chat::command::KeyId { s::wire::auth::key_id(a) }
fn f2318(a: &s::config::Secret) -> [u8; 32] { s::wire::auth::link_key(a) }
fn f2319(a: &s::config::Secret, b: s::wire::auth::Side, c: &[u8], d: &[u8]) -> [u8; 32] { s::wire::auth::link_proof(a, b, c, d) }
fn f2320(a: &str, b: Option<&s::config::Secret>) -> [u8; 32] { s::wire::auth::operator_key(a, b) }
fn f2321(a: &s::config::Secret, b: &[&[u8]]) -> [u8; 32] { s::wire::auth::prove(a, b) }
fn f2322(a: &[u8; 16]) -> s::chat::command::SecretHash { s::wire::auth::secret_hash(a) }
fn f2323(a: &s::config::Secret, b: &[&[u8]], c: &[u8]) -> bool { s::wire::auth::verify(a, b, c) }
fn f2324(a: &s::config::Secret, b: s::wire::auth::Side, c: &[u8], d: &[u8], e: &[u8]) -> bool { s::wire::auth::verify_link(a, b, c, d, e) }
fn f2325() -> s::wire::checkpoint::Assembly { s::wire::checkpoint::Assembly::new() }
fn f2326(a: &mut s::wire::checkpoint::Assembly, b: &[u8]) -> Result<usize, s::wire::Error> { s::wire::checkpoint::Assembly::take(a, b) }
fn f2327<'s>(a: &'s s::wire::checkpoint::Assembly) -> Option<&'s s::wire::checkpoint::Head> { s::wire::checkpoint::Assembly::head(a) }
fn f2328(a: s::wire::checkpoint::Assembly) -> Result<(s::wire::checkpoint::Head, s::chat::State), s::wire::Error> { s::wire::checkpoint::Assembly::finish(a) }
fn f2329() -> s::wire::checkpoint::Decoder { s::wire::checkpoint::Decoder::new() }
fn f2330(a: &s::wire::checkpoint::Decoder) -> bool { s::wire::checkpoint::Decoder::is_done(a) }
fn f2331(a: &mut s::wire::checkpoint::Decoder, b: &[u8]) -> s::wire::checkpoint::Parsed { s::wire::checkpoint::Decoder::next(a, b) }
fn f2332(x: &s::wire::checkpoint::Head) { let s::wire::checkpoint::Head { group: _0, at: _1, chain: _2, digest: _3, members: _4, .. } = x; let _: &s::types::GroupId = _0; let _: &s::cluster::message::LogPosition = _1; let _: &u32 = _2; let _: &u64 = _3; let _: &s::cluster::message::Entry = _4; }
fn f2333(x: &s::wire::checkpoint::Parsed) { if let s::wire::checkpoint::Parsed::Complete { part: _0, consumed: _1, .. } = x { let _: &s::wire::checkpoint::Part = _0; let _: &usize = _1; } }
fn f2334(x: &s::wire::checkpoint::Parsed) { if let s::wire::checkpoint::Parsed::Incomplete = *x { } }
fn f2335(x: &s::wire::checkpoint::Parsed) { if let s::wire::checkpoint::Parsed::Invalid { 0: _0, .. } = x { let _: &s::wire::Error = _0; } }
fn f2336(x: &s::wire::checkpoint::Part) { if let s::wire::checkpoint::Part::Head { 0: _0, .. } = x { let _: &s::wire::checkpoint::Head = _0; } }
fn f2337(x: &s::wire::checkpoint::Part) { if let s::wire::checkpoint::Part::Row { 0: _0, .. } = x { let _: &s::chat::Row = _0; } }
fn f2338(x: &s::wire::checkpoint::Part) { if let s::wire::checkpoint::Part::End = *x { } }
const _: u16 = s::wire::checkpoint::VERSION;
fn f2340(a: u64, b: &mut Vec<u8>) { s::wire::checkpoint::encode_end(a, b) }
fn f2341(a: &s::wire::checkpoint::Head, b: &mut Vec<u8>) { s::wire::checkpoint::encode_head(a, b) }
fn f2342(a: &s::chat::Row, b: &mut Vec<u8>) { s::wire::checkpoint::encode_row(a, b) }
fn f2343<E>(a: &s::wire::checkpoint::Head, b: &s::chat::State, c: impl FnMut(&[u8]) -> Result<(), E>) -> Result<(), E> { s::wire::checkpoint::write(a, b, c) }
fn f2344(a: &[u8]) -> Result<s::chat::command::Command<'_>, s::wire::Error> { s::wire::command::decode(a) }
fn f2345(a: &[u8]) -> Result<s::talk::Numbered<'_>, s::wire::Error> { s::wire::command::decode_act(a) }
fn f2346(a: &s::chat::command::Command<'_>) -> s::types::Blob { s::wire::command::encode(a) }
fn f2347(a: &s::talk::Numbered<'_>, b: &mut Vec<u8>) { s::wire::command::encode_act(a, b) }
fn f2348(a: &s::chat::command::Command<'_>, b: &mut Vec<u8>) { s::wire::command::encode_into(a, b) }
fn f2349(a: (u16, u16), b: (u16, u16)) -> Result<u16, s::wire::Error> { s::wire::common_version(a, b) }
fn f2350(x: &s::wire::datagram::Sealed) { let s::wire::datagram::Sealed { sender: _0, sequence: _1, datagram: _2, .. } = x; let _: &s::cluster::message::SenderIdentity = _0; let _: &u64 = _1; let _: &s::cluster::message::Datagram = _2; }
fn f2351(a: &[u8], b: &[s::config::Secret]) -> Result<s::wire::datagram::Sealed, s::wire::Error> { s::wire::datagram::open(a, b) }
fn f2352(a: &s::wire::datagram::Sealed, b: Option<&s::config::Secret>) -> Vec<u8> { s::wire::datagram::seal(a, b) }
const _: usize = s::wire::entry::STAMP_BYTES;
fn f2354(a: &[u8], b: s::types::Part) -> Option<(s::types::Lamport, u64)> { s::wire::entry::moment(a, b) }
fn f2355(a: &[u8]) -> Result<s::wire::entry::Commands<'_>, s::wire::Error> { s::wire::entry::open(a) }
fn f2356(a: &s::chat::command::Stamp, b: &[u8]) -> s::types::Blob { s::wire::entry::payload(a, b) }
fn f2357(a: &s::chat::command::Stamp, b: &[u8], c: &mut Vec<u8>) { s::wire::entry::payload_into(a, b, c) }
const _: usize = s::wire::frame::LENGTH_BYTES;
fn f2359<'a>(x: &s::wire::frame::Split<'a>) { if let s::wire::frame::Split::Complete { body: _0, consumed: _1, .. } = x { let _: &&'a [u8] = _0; let _: &usize = _1; } }
fn f2360<'a>(x: &s::wire::frame::Split<'a>) { if let s::wire::frame::Split::Incomplete = *x { } }
fn f2361<'a>(x: &s::wire::frame::Split<'a>) { if let s::wire::frame::Split::TooLong { 0: _0, .. } = x { let _: &u32 = _0; } }
fn f2362(a: &mut Vec<u8>, b: impl FnOnce(&mut Vec<u8>)) { s::wire::frame::frame(a, b) }
fn f2363(a: &[u8], b: usize) -> s::wire::frame::Split<'_> { s::wire::frame::split(a, b) }
fn f2364(x: &s::wire::peer::Handshake) { if let s::wire::peer::Handshake::Hello { magic: _0, versions: _1, cluster_name: _2, sender: _3, to: _4, nonce: _5, .. } = x { let _: &u32 = _0; let _: &(u16, u16) = _1; let _: &String = _2; let _: &s::cluster::message::SenderIdentity = _3; let _: &Option<s::types::ServerId> = _4; let _: &[u8; 16] = _5; } }
fn f2365(x: &s::wire::peer::Handshake) { if let s::wire::peer::Handshake::Proof { mac: _0, .. } = x { let _: &Vec<u8> = _0; } }
fn f2366(x: &s::wire::peer::Handshake) { if let s::wire::peer::Handshake::Refused { text: _0, .. } = x { let _: &String = _0; } }
fn f2367(x: &s::wire::peer::Handshake) { if let s::wire::peer::Handshake::Noise { messages: _0, .. } = x { let _: &Vec<Vec<u8>> = _0; } }
const _: u32 = s::wire::peer::MAGIC;
fn f2369(x: &s::wire::peer::PeerMessage) { if let s::wire::peer::PeerMessage::Cluster { 0: _0, .. } = x { let _: &s::cluster::message::ClusterMessage = _0; } }
fn f2370(x: &s::wire::peer::PeerMessage) { if let s::wire::peer::PeerMessage::Forward { group: _0, term: _1, commands: _2, .. } = x { let _: &s::types::GroupId = _0; let _: &s::types::Term = _1; let _: &Vec<s::types::Blob> = _2; } }
fn f2371(x: &s::wire::peer::PeerMessage) { if let s::wire::peer::PeerMessage::ForwardRefused { group: _0, term: _1, .. } = x { let _: &s::types::GroupId = _0; let _: &s::types::Term = _1; } }
fn f2372(x: &s::wire::peer::PeerMessage) { if let s::wire::peer::PeerMessage::Heartbeat { 0: _0, .. } = x { let _: &s::cluster::message::Heartbeat = _0; } }
fn f2373(x: &s::wire::peer::PeerMessage) { if let s::wire::peer::PeerMessage::Presence { is_all: _0, here: _1, gone: _2, .. } = x { let _: &bool = _0; let _: &Vec<std::sync::Arc<str>> = _1; let _: &Vec<std::sync::Arc<str>> = _2; } }
const _: u16 = s::wire::peer::SEALED;
const _: (u16, u16) = s::wire::peer::VERSIONS;
fn f2376(a: &[u8]) -> Result<s::wire::peer::Handshake, s::wire::Error> { s::wire::peer::decode_handshake(a) }
fn f2377(a: &[u8]) -> Result<s::wire::peer::PeerMessage, s::wire::Error> { s::wire::peer::decode_message(a) }
fn f2378(a: &s::wire::peer::Handshake, b: &mut Vec<u8>) { s::wire::peer::encode_handshake(a, b) }
fn f2379(a: &s::wire::peer::PeerMessage, b: &mut Vec<u8>) { s::wire::peer::encode_message(a, b) }
fn f2380(a: &s::talk::Search, b: Option<s::types::RoomId>, c: Option<s::types::Lamport>) -> s::wire::search::Sought { s::wire::search::Sought::new(a, b, c) }
fn f2381<'s>(a: &'s s::wire::search::Sought) -> &'s [s::wire::search::Term] { s::wire::search::Sought::terms(a) }
fn f2382(a: &s::wire::search::Sought, b: &[u8]) -> bool { s::wire::search::Sought::is_later(a, b) }
fn f2383(a: &s::wire::search::Sought, b: &[u8]) -> bool { s::wire::search::Sought::is_earlier(a, b) }
fn f2384(a: &s::wire::search::Sought, b: &[u8]) -> Vec<(s::types::Part, s::types::RoomId)> { s::wire::search::Sought::find(a, b) }
fn f2385(a: &[u8], b: impl FnMut(s::wire::search::Term)) { s::wire::search::terms(a, b) }
