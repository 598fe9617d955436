//! Uses each public function, method, constant, field and variant of release `045cf32` with its released type.
//!
//! `scripts/release/record_release.sh` generated this file. It must keep compiling unchanged.

use syncnet as s;

fn f0(x: &s::Attachment) {
    if let s::Attachment { .. } = x { }
}
fn f1() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::Attachment>() }
fn f2<'this>(a0: &'this s::Attachment) -> &'this str { <s::Attachment>::name(a0) }
fn f3(a0: &s::Attachment) -> u64 { <s::Attachment>::size(a0) }
fn f4<'this>(a0: &'this s::Attachment) -> &'this str { <s::Attachment>::media_type(a0) }
fn f5<'this>(a0: &'this s::Attachment) -> Option<&'this str> { <s::Attachment>::url(a0) }
fn f6(x: &s::Client) {
    if let s::Client { .. } = x { }
}
fn f7() { fn is<T: Send + Sync + std::fmt::Debug>() {} is::<s::Client>() }
fn f8() -> s::ClientBuilder { <s::Client>::builder() }
fn f9(a0: &mut s::Client, a1: &str, a2: (impl Into<s::Post>)) -> Result<s::Receipt, s::Error> { <s::Client>::send(a0, a1, a2) }
fn f10(a0: &mut s::Client, a1: &str, a2: (impl std::convert::AsRef<std::path::Path>), a3: (impl Into<s::Post>)) -> Result<s::Receipt, s::Error> { <s::Client>::upload(a0, a1, a2, a3) }
fn f11(a0: &mut s::Client, a1: &s::Attachment, a2: (impl std::convert::AsRef<std::path::Path>)) -> Result<std::path::PathBuf, s::Error> { <s::Client>::download(a0, a1, a2) }
fn f12(a0: &mut s::Client, a1: &str) -> Result<(), s::Error> { <s::Client>::create_room(a0, a1) }
fn f13(a0: &s::Client, a1: &str, a2: s::Start) -> Result<s::Subscription, s::Error> { <s::Client>::subscribe(a0, a1, a2) }
fn f14(x: &s::ClientBuilder) {
    if let s::ClientBuilder { .. } = x { }
}
fn f15() { fn is<T: Clone + Default + Send + Sync + std::fmt::Debug>() {} is::<s::ClientBuilder>() }
fn f16(a0: s::ClientBuilder, a1: (impl Into<String>)) -> s::ClientBuilder { <s::ClientBuilder>::server(a0, a1) }
fn f17(a0: s::ClientBuilder, a1: (impl Into<String>)) -> s::ClientBuilder { <s::ClientBuilder>::name(a0, a1) }
fn f18(a0: s::ClientBuilder, a1: (impl Into<String>)) -> s::ClientBuilder { <s::ClientBuilder>::token(a0, a1) }
fn f19(a0: s::ClientBuilder, a1: (impl Into<std::path::PathBuf>)) -> s::ClientBuilder { <s::ClientBuilder>::key_file(a0, a1) }
fn f20(a0: s::ClientBuilder, a1: (impl Into<String>)) -> s::ClientBuilder { <s::ClientBuilder>::tls(a0, a1) }
fn f21(a0: s::ClientBuilder, a1: std::time::Duration) -> s::ClientBuilder { <s::ClientBuilder>::timeout(a0, a1) }
fn f22(a0: s::ClientBuilder) -> Result<s::Client, s::Error> { <s::ClientBuilder>::connect(a0) }
fn f23(x: &s::Error) {
    if let s::Error::Config { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::Error::Unreachable { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::Error::NoQuorum { .. } = x { }
    if let s::Error::Unacknowledged { .. } = x { }
    if let s::Error::Rejected { code: a0, message: a1, .. } = x { let _: *const &'static str = a0; let _: *const String = a1; }
    if let s::Error::Io { 0: a0, .. } = x { let _: *const std::io::Error = a0; }
    if let s::Error::File { 0: a0, .. } = x { let _: *const std::io::Error = a0; }
}
fn f24() { fn is<T: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display>() {} is::<s::Error>() }
fn f25(a0: &s::Error) -> Option<&'static str> { <s::Error>::code(a0) }
fn f26(x: &s::Event) {
    if let s::Event::Message { 0: a0, .. } = x { let _: *const s::Message = a0; }
    if let s::Event::Edited { seq: a0, text: a1, .. } = x { let _: *const u64 = a0; let _: *const String = a1; }
    if let s::Event::Deleted { seq: a0, .. } = x { let _: *const u64 = a0; }
    if let s::Event::Gap { first: a0, last: a1, .. } = x { let _: *const u64 = a0; let _: *const u64 = a1; }
    if let s::Event::HistoryChanged { .. } = x { }
}
fn f27() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::Event>() }
fn f28(x: &s::Message) {
    if let s::Message { seq: a0, time: a1, user: a2, is_bot: a3, text: a4, title: a5, priority: a6, link: a7, tags: a8, key: a9, reply_to: a10, attachment: a11, .. } = x { let _: *const u64 = a0; let _: *const std::time::SystemTime = a1; let _: *const String = a2; let _: *const bool = a3; let _: *const String = a4; let _: *const Option<String> = a5; let _: *const u8 = a6; let _: *const Option<String> = a7; let _: *const Vec<String> = a8; let _: *const Option<String> = a9; let _: *const Option<u64> = a10; let _: *const Option<s::Attachment> = a11; }
}
fn f29() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::Message>() }
fn f30(x: &s::Post) {
    if let s::Post { .. } = x { }
}
fn f31() { fn is<T: Clone + From<&'static str> + From<String> + Send + Sync + std::fmt::Debug>() {} is::<s::Post>() }
fn f32(a0: (impl Into<String>)) -> s::Post { <s::Post>::new(a0) }
fn f33(a0: s::Post, a1: (impl Into<String>)) -> s::Post { <s::Post>::title(a0, a1) }
fn f34(a0: s::Post, a1: u8) -> s::Post { <s::Post>::priority(a0, a1) }
fn f35(a0: s::Post, a1: (impl Into<String>)) -> s::Post { <s::Post>::link(a0, a1) }
fn f36(a0: s::Post, a1: &str) -> s::Post { <s::Post>::tag(a0, a1) }
fn f37(a0: s::Post, a1: (impl Into<String>)) -> s::Post { <s::Post>::key(a0, a1) }
fn f38(a0: s::Post, a1: u64) -> s::Post { <s::Post>::reply_to(a0, a1) }
fn f39(a0: s::Post, a1: &str) -> s::Post { <s::Post>::idempotency_key(a0, a1) }
fn f40(x: &s::Receipt) {
    if let s::Receipt { seq: a0, .. } = x { let _: *const u64 = a0; }
}
fn f41() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::Receipt>() }
fn f42(x: &s::Start) {
    if let s::Start::Now { .. } = x { }
    if let s::Start::Last { 0: a0, .. } = x { let _: *const u32 = a0; }
    if let s::Start::After { 0: a0, .. } = x { let _: *const u64 = a0; }
}
fn f43() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::Start>() }
fn f44(x: &s::Subscription) {
    if let s::Subscription { .. } = x { }
}
fn f45() { fn is<T: Send + Sync + std::fmt::Debug + std::iter::Iterator>() {} is::<s::Subscription>() }
fn f46(a0: &mut s::Subscription, a1: std::time::Duration) -> Result<Option<s::Event>, s::Error> { <s::Subscription>::next_timeout(a0, a1) }
fn f47(x: &s::chat::Applied) {
    if let s::chat::Applied { result: a0, items: a1, .. } = x { let _: *const s::chat::Reply = a0; let _: *const s::chat::EventLocations = a1; }
}
fn f48() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::Applied>() }
fn f49(x: s::chat::EventLocation) { let _: (s::types::RoomId, s::types::Position, s::types::Seq) = x; }
fn f50(x: &s::chat::EventLocations) {
    if let s::chat::EventLocations::Few { 0: a0, .. } = x { let _: *const Option<s::chat::EventLocation> = a0; }
    if let s::chat::EventLocations::Many { 0: a0, .. } = x { let _: *const Vec<s::chat::EventLocation> = a0; }
}
fn f51() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash + std::ops::Deref>() {} is::<s::chat::EventLocations>() }
fn f52(a0: &mut s::chat::EventLocations, a1: s::chat::EventLocation) { <s::chat::EventLocations>::push(a0, a1) }
fn f53(a0: &mut s::chat::EventLocations) { <s::chat::EventLocations>::sort(a0) }
fn f54(x: s::chat::Incarnation) { let _: (s::types::DirectoryId, s::types::Boot) = x; }
fn f55(x: &s::chat::LeaderFileCommand) {
    if let s::chat::LeaderFileCommand::Limits { 0: a0, .. } = x { let _: *const s::model::FileLimits = a0; }
    if let s::chat::LeaderFileCommand::Durable { as_of: a0, files: a1, .. } = x { let _: *const s::types::LogIndex = a0; let _: *const Vec<s::types::FileId> = a1; }
    if let s::chat::LeaderFileCommand::Remove { files: a0, .. } = x { let _: *const Vec<s::types::FileId> = a0; }
    if let s::chat::LeaderFileCommand::Expire { .. } = x { }
    if let s::chat::LeaderFileCommand::ForgetHolder { directory: a0, .. } = x { let _: *const s::types::DirectoryId = a0; }
    if let s::chat::LeaderFileCommand::Abandon { receiver: a0, .. } = x { let _: *const (s::types::ServerId, s::types::DirectoryId, s::types::Boot) = a0; }
}
fn f56() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::LeaderFileCommand>() }
fn f57(x: &s::chat::LeaderHomeCommand) {
    if let s::chat::LeaderHomeCommand::Ordering { 0: a0, .. } = x { let _: *const s::model::RoomOrdering = a0; }
    if let s::chat::LeaderHomeCommand::Created { server: a0, .. } = x { let _: *const s::types::ServerId = a0; }
    if let s::chat::LeaderHomeCommand::Grant { server: a0, incarnation: a1, .. } = x { let _: *const s::types::ServerId = a0; let _: *const s::chat::Incarnation = a1; }
    if let s::chat::LeaderHomeCommand::Revoke { server: a0, .. } = x { let _: *const s::types::ServerId = a0; }
    if let s::chat::LeaderHomeCommand::Ordered { server: a0, epoch: a1, first: a2, count: a3, .. } = x { let _: *const s::types::ServerId = a0; let _: *const s::types::LogIndex = a1; let _: *const u64 = a2; let _: *const u8 = a3; }
    if let s::chat::LeaderHomeCommand::Abort { room: a0, id: a1, abort: a2, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::types::LogIndex = a1; let _: *const s::model::Abort = a2; }
}
fn f58() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::LeaderHomeCommand>() }
fn f59(x: &s::chat::Mentions) {
    if let s::chat::Mentions { accounts: a0, everyone: a1, .. } = x { let _: *const Vec<s::types::AccountId> = a0; let _: *const bool = a1; }
}
fn f60() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::Mentions>() }
fn f61(x: &s::chat::OperationStatus) {
    if let s::chat::OperationStatus::Outcome { 0: a0, .. } = x { let _: *const s::model::Outcome = a0; }
    if let s::chat::OperationStatus::Gap { expected: a0, .. } = x { let _: *const s::types::ClientSeq = a0; }
    if let s::chat::OperationStatus::Forgotten { .. } = x { }
}
fn f62() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::OperationStatus>() }
fn f63(x: &s::chat::Proposal) {
    if let s::chat::Proposal { room: a0, action: a1, requester: a2, by: a3, coordinator: a4, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::chat::RoomAction = a1; let _: *const s::chat::Requester = a2; let _: *const s::chat::command::Actor = a3; let _: *const s::types::ServerId = a4; }
}
fn f64() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::Proposal>() }
fn f65(x: &s::chat::Reply) {
    if let s::chat::Reply::None { .. } = x { }
    if let s::chat::Reply::Opened { secret: a0, result: a1, .. } = x { let _: *const s::chat::command::SecretHash = a0; let _: *const Result<s::types::SessionId, s::model::ErrorCode> = a1; }
    if let s::chat::Reply::Act { session: a0, seq: a1, fate: a2, .. } = x { let _: *const s::types::SessionId = a0; let _: *const s::types::ClientSeq = a1; let _: *const s::chat::OperationStatus = a2; }
    if let s::chat::Reply::Account { ticket: a0, result: a1, .. } = x { let _: *const u64 = a0; let _: *const Result<(), s::model::ErrorCode> = a1; }
}
fn f66() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::Reply>() }
fn f67(x: &s::chat::Requester) {
    if let s::chat::Requester::Operation { 0: a0, 1: a1, .. } = x { let _: *const s::types::SessionId = a0; let _: *const s::types::ClientSeq = a1; }
    if let s::chat::Requester::Ticket { 0: a0, .. } = x { let _: *const u64 = a0; }
}
fn f68() { fn is<T: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::Requester>() }
fn f69(x: &s::chat::Room) {
    if let s::chat::Room { id: a0, name: a1, topic: a2, position: a3, seq: a4, group: a5, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::model::Name = a1; let _: *const std::sync::Arc<str> = a2; let _: *const s::types::Position = a3; let _: *const s::types::Seq = a4; let _: *const Option<Box<s::chat::groups::Group>> = a5; }
}
fn f70() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::Room>() }
fn f71(a0: s::types::RoomId, a1: s::model::Name) -> s::chat::Room { <s::chat::Room>::new(a0, a1) }
fn f72(a0: &s::chat::Room) -> s::model::Privacy { <s::chat::Room>::privacy(a0) }
fn f73(a0: &s::chat::Room) -> (impl std::iter::Iterator<Item = s::types::AccountId>) { <s::chat::Room>::private_members(a0) }
fn f74(a0: &s::chat::Room) -> usize { <s::chat::Room>::members(a0) }
fn f75<'this>(a0: &'this s::chat::Room) -> (impl std::iter::Iterator<Item = (&'this str, &'this str)>) { <s::chat::Room>::user_names(a0) }
fn f76<'this>(a0: &'this s::chat::Room) -> (impl std::iter::Iterator<Item = &'this str>) { <s::chat::Room>::users(a0) }
fn f77(a0: &mut s::chat::Room, a1: bool) -> (s::types::RoomId, s::types::Position, s::types::Seq) { <s::chat::Room>::next_event(a0, a1) }
fn f78(a0: &mut s::chat::Room, a1: &s::model::Name) -> bool { <s::chat::Room>::enter(a0, a1) }
fn f79(a0: &mut s::chat::Room, a1: &str) -> bool { <s::chat::Room>::exit(a0, a1) }
fn f80(a0: &mut s::chat::Room, a1: &str, a2: &s::model::Name) -> bool { <s::chat::Room>::rename(a0, a1, a2) }
fn f81(x: &s::chat::RoomAction) {
    if let s::chat::RoomAction::Delete { .. } = x { }
    if let s::chat::RoomAction::Move { 0: a0, .. } = x { let _: *const s::types::ServerId = a0; }
}
fn f82() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::RoomAction>() }
fn f83(x: &s::chat::ServerFileCommand) {
    if let s::chat::ServerFileCommand::Stored { directory: a0, copies: a1, .. } = x { let _: *const s::types::DirectoryId = a0; let _: *const Vec<(s::types::FileId, s::model::FileContent)> = a1; }
    if let s::chat::ServerFileCommand::Lost { directory: a0, files: a1, .. } = x { let _: *const s::types::DirectoryId = a0; let _: *const Vec<s::types::FileId> = a1; }
    if let s::chat::ServerFileCommand::Touch { files: a0, .. } = x { let _: *const Vec<s::types::FileId> = a0; }
    if let s::chat::ServerFileCommand::Bind { session: a0, receiver: a1, .. } = x { let _: *const s::types::SessionId = a0; let _: *const (s::types::ServerId, s::types::DirectoryId, s::types::Boot) = a1; }
}
fn f84() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::ServerFileCommand>() }
fn f85(x: &s::chat::ServerHomeCommand) {
    if let s::chat::ServerHomeCommand::Prepare { 0: a0, .. } = x { let _: *const Box<s::chat::Proposal> = a0; }
    if let s::chat::ServerHomeCommand::Vote { room: a0, id: a1, server: a2, refusal: a3, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::types::LogIndex = a1; let _: *const s::types::ServerId = a2; let _: *const Option<s::model::AbortCause> = a3; }
}
fn f86() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::ServerHomeCommand>() }
fn f87(x: &s::chat::Session) {
    if let s::chat::Session { id: a0, name: a1, key: a2, secret: a3, last: a4, named: a5, .. } = x { let _: *const s::types::SessionId = a0; let _: *const s::model::Name = a1; let _: *const s::chat::command::KeyId = a2; let _: *const s::chat::command::SecretHash = a3; let _: *const s::types::ClientSeq = a4; let _: *const bool = a5; }
}
fn f88() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::Session>() }
fn f89(a0: &s::chat::Session) -> u64 { <s::chat::Session>::last_active_ms(a0) }
fn f90<'this>(a0: &'this s::chat::Session) -> &'this [s::types::RoomId] { <s::chat::Session>::rooms(a0) }
fn f91(a0: &s::chat::Session, a1: s::types::RoomId) -> bool { <s::chat::Session>::is_in(a0, a1) }
fn f92(a0: &mut s::chat::Session, a1: s::types::RoomId) { <s::chat::Session>::enter(a0, a1) }
fn f93(a0: &mut s::chat::Session, a1: s::types::RoomId) -> bool { <s::chat::Session>::leave(a0, a1) }
fn f94(a0: &mut s::chat::Session) -> s::util::small_list::SmallList<s::types::RoomId> { <s::chat::Session>::take_rooms(a0) }
fn f95<'this>(a0: &'this s::chat::Session, a1: s::types::ClientSeq) -> Option<&'this s::model::Outcome> { <s::chat::Session>::outcome(a0, a1) }
fn f96(a0: &s::chat::Session) -> usize { <s::chat::Session>::outcomes(a0) }
fn f97(a0: &mut s::chat::Session, a1: s::types::ClientSeq) { <s::chat::Session>::discard_outcomes_below(a0, a1) }
fn f98(a0: &mut s::chat::Session, a1: s::model::Outcome) { <s::chat::Session>::record(a0, a1) }
fn f99(x: &s::chat::SnapshotBuilder) {
    if let s::chat::SnapshotBuilder { .. } = x { }
}
fn f100() { fn is<T: Clone + Default + Send + Sync + std::fmt::Debug>() {} is::<s::chat::SnapshotBuilder>() }
fn f101() -> s::chat::SnapshotBuilder { <s::chat::SnapshotBuilder>::new() }
fn f102(a0: &mut s::chat::SnapshotBuilder, a1: s::chat::SnapshotRow) -> Result<(), s::chat::SnapshotError> { <s::chat::SnapshotBuilder>::push(a0, a1) }
fn f103(a0: s::chat::SnapshotBuilder) -> Result<s::chat::State, s::chat::SnapshotError> { <s::chat::SnapshotBuilder>::finish(a0) }
fn f104(x: &s::chat::SnapshotError) {
    if let s::chat::SnapshotError::Order { 0: a0, .. } = x { let _: *const &'static str = a0; }
    if let s::chat::SnapshotError::Bounds { 0: a0, .. } = x { let _: *const &'static str = a0; }
    if let s::chat::SnapshotError::Contradiction { 0: a0, .. } = x { let _: *const &'static str = a0; }
    if let s::chat::SnapshotError::Missing { 0: a0, .. } = x { let _: *const &'static str = a0; }
}
fn f105() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::chat::SnapshotError>() }
fn f106(x: &s::chat::SnapshotRow) {
    if let s::chat::SnapshotRow::Head { applied: a0, trimmed: a1, clock: a2, digest: a3, messages: a4, settings: a5, .. } = x { let _: *const s::types::LogIndex = a0; let _: *const s::types::LogIndex = a1; let _: *const s::chat::command::Stamp = a2; let _: *const u64 = a3; let _: *const u64 = a4; let _: *const s::chat::command::Settings = a5; }
    if let s::chat::SnapshotRow::Room { id: a0, name: a1, topic: a2, position: a3, seq: a4, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::model::Name = a1; let _: *const std::sync::Arc<str> = a2; let _: *const s::types::Position = a3; let _: *const s::types::Seq = a4; }
    if let s::chat::SnapshotRow::Session { id: a0, name: a1, key: a2, secret: a3, last: a4, named: a5, heard_ms: a6, rooms: a7, .. } = x { let _: *const s::types::SessionId = a0; let _: *const s::model::Name = a1; let _: *const s::chat::command::KeyId = a2; let _: *const s::chat::command::SecretHash = a3; let _: *const s::types::ClientSeq = a4; let _: *const bool = a5; let _: *const u64 = a6; let _: *const Vec<s::types::RoomId> = a7; }
    if let s::chat::SnapshotRow::Outcomes { 0: a0, .. } = x { let _: *const Vec<s::chat::snapshot::StoredOutcome> = a0; }
    if let s::chat::SnapshotRow::Members { room: a0, names: a1, .. } = x { let _: *const s::types::RoomId = a0; let _: *const Vec<s::model::Name> = a1; }
    if let s::chat::SnapshotRow::Names { 0: a0, .. } = x { let _: *const Vec<s::model::Name> = a0; }
    if let s::chat::SnapshotRow::Keys { 0: a0, .. } = x { let _: *const Vec<(u64, s::chat::command::KeyId, s::model::IdempotencyKey, s::chat::dedup::PostedMessage)> = a0; }
    if let s::chat::SnapshotRow::Level { 0: a0, .. } = x { let _: *const s::types::FeatureLevel = a0; }
    if let s::chat::SnapshotRow::Auth { 0: a0, .. } = x { let _: *const s::model::AuthMode = a0; }
    if let s::chat::SnapshotRow::Account { 0: a0, .. } = x { let _: *const s::chat::accounts::Account = a0; }
    if let s::chat::SnapshotRow::Key { 0: a0, 1: a1, .. } = x { let _: *const s::chat::command::KeyId = a0; let _: *const s::chat::accounts::AccountKey = a1; }
    if let s::chat::SnapshotRow::Invitation { 0: a0, 1: a1, .. } = x { let _: *const s::chat::command::KeyId = a0; let _: *const s::chat::accounts::Invitation = a1; }
    if let s::chat::SnapshotRow::Origins { 0: a0, .. } = x { let _: *const Vec<(s::types::SessionId, s::types::Origin)> = a0; }
    if let s::chat::SnapshotRow::Makers { 0: a0, .. } = x { let _: *const Vec<(s::types::RoomId, s::types::Origin)> = a0; }
    if let s::chat::SnapshotRow::Changes { 0: a0, .. } = x { let _: *const Vec<(u64, u64, Option<s::model::ErrorCode>)> = a0; }
    if let s::chat::SnapshotRow::Ban { 0: a0, 1: a1, .. } = x { let _: *const s::types::Network = a0; let _: *const s::chat::bans::Ban = a1; }
    if let s::chat::SnapshotRow::Group { 0: a0, 1: a1, 2: a2, 3: a3, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::model::Privacy = a1; let _: *const bool = a2; let _: *const Vec<(s::types::AccountId, s::model::RoomRole)> = a3; }
    if let s::chat::SnapshotRow::Recent { 0: a0, .. } = x { let _: *const Vec<s::chat::recent::RecentMessage> = a0; }
    if let s::chat::SnapshotRow::Deleted { 0: a0, .. } = x { let _: *const Vec<(s::types::RoomId, s::types::Seq)> = a0; }
    if let s::chat::SnapshotRow::Gone { 0: a0, .. } = x { let _: *const u64 = a0; }
    if let s::chat::SnapshotRow::Seen { 0: a0, .. } = x { let _: *const Vec<(s::types::AccountId, s::types::RoomId, s::types::Seq)> = a0; }
    if let s::chat::SnapshotRow::Named { 0: a0, 1: a1, .. } = x { let _: *const s::types::AccountId = a0; let _: *const Vec<(s::types::RoomId, s::types::Seq)> = a1; }
    if let s::chat::SnapshotRow::Reminder { 0: a0, 1: a1, 2: a2, 3: a3, 4: a4, 5: a5, .. } = x { let _: *const u64 = a0; let _: *const s::types::RoomId = a1; let _: *const s::types::Seq = a2; let _: *const String = a3; let _: *const String = a4; let _: *const u64 = a5; }
    if let s::chat::SnapshotRow::Numbered { 0: a0, 1: a1, .. } = x { let _: *const s::types::RoomId = a0; let _: *const Vec<s::types::AccountId> = a1; }
    if let s::chat::SnapshotRow::Repeats { 0: a0, .. } = x { let _: *const Vec<s::types::Seq> = a0; }
    if let s::chat::SnapshotRow::Edited { 0: a0, .. } = x { let _: *const Vec<((s::types::RoomId, s::types::Seq), s::types::Position)> = a0; }
    if let s::chat::SnapshotRow::Records { 0: a0, .. } = x { let _: *const s::chat::snapshot::Records = a0; }
    if let s::chat::SnapshotRow::Restores { 0: a0, .. } = x { let _: *const _ = a0; }
    if let s::chat::SnapshotRow::Recorded { 0: a0, .. } = x { let _: *const s::config::SettingSet = a0; }
    if let s::chat::SnapshotRow::Bot { 0: a0, 1: a1, .. } = x { let _: *const s::chat::command::KeyId = a0; let _: *const s::model::Name = a1; }
}
fn f107() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::SnapshotRow>() }
fn f108(x: &s::chat::State) {
    if let s::chat::State { .. } = x { }
}
fn f109() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::State>() }
fn f110(a0: &s::chat::State) -> s::types::LogIndex { <s::chat::State>::applied(a0) }
fn f111(a0: &s::chat::State) -> s::types::LogIndex { <s::chat::State>::trimmed(a0) }
fn f112(a0: &s::chat::State) -> u64 { <s::chat::State>::digest(a0) }
fn f113(a0: &s::chat::State) -> s::chat::command::Stamp { <s::chat::State>::clock(a0) }
fn f114(a0: &s::chat::State) -> u64 { <s::chat::State>::messages(a0) }
fn f115(a0: &s::chat::State) -> s::chat::command::Settings { <s::chat::State>::settings(a0) }
fn f116(a0: &s::chat::State) -> s::types::FeatureLevel { <s::chat::State>::level(a0) }
fn f117(a0: &s::chat::State) -> s::model::AuthMode { <s::chat::State>::auth(a0) }
fn f118<'this>(a0: &'this s::chat::State) -> &'this s::chat::accounts::Accounts { <s::chat::State>::accounts(a0) }
fn f119<'this>(a0: &'this s::chat::State) -> &'this s::chat::bans::Bans { <s::chat::State>::bans(a0) }
fn f120<'this>(a0: &'this s::chat::State, a1: Option<s::types::AccountId>, a2: &str) -> Option<&'this s::chat::Room> { <s::chat::State>::room_named(a0, a1, a2) }
fn f121(a0: &s::chat::State, a1: Option<s::types::AccountId>, a2: &s::chat::Room) -> std::sync::Arc<str> { <s::chat::State>::room_name(a0, a1, a2) }
fn f122<'this>(a0: &'this s::chat::State, a1: s::types::AccountId) -> (impl std::iter::Iterator<Item = &'this s::chat::Room>) { <s::chat::State>::rooms_of(a0, a1) }
fn f123<'this>(a0: &'this s::chat::State) -> &'this s::chat::marks::Marks { <s::chat::State>::read_markers(a0) }
fn f124<'this>(a0: &'this s::chat::State, a1: s::types::RoomId) -> Option<&'this s::chat::Room> { <s::chat::State>::room(a0, a1) }
fn f125<'this>(a0: &'this s::chat::State, a1: s::types::RoomId) -> (impl std::iter::Iterator<Item = &'this s::chat::Room>) { <s::chat::State>::rooms_after(a0, a1) }
fn f126<'this>(a0: &'this s::chat::State) -> (impl std::iter::Iterator<Item = (s::types::RoomId, s::types::Position, s::types::Seq)> + 'this) { <s::chat::State>::room_ends(a0) }
fn f127(a0: &s::chat::State, a1: s::types::RoomId) -> Option<(s::types::RoomId, s::types::Position)> { <s::chat::State>::end_of(a0, a1) }
fn f128(a0: &s::chat::State, a1: s::types::RoomId) -> Vec<String> { <s::chat::State>::users_in(a0, a1) }
fn f129<'this>(a0: &'this s::chat::State, a1: s::types::SessionId) -> Option<&'this s::chat::Session> { <s::chat::State>::session(a0, a1) }
fn f130(a0: &s::chat::State, a1: &s::chat::command::SecretHash) -> Option<s::types::SessionId> { <s::chat::State>::session_by_secret(a0, a1) }
fn f131<'this>(a0: &'this s::chat::State, a1: s::types::SessionId, a2: s::types::ClientSeq) -> Option<&'this s::model::Outcome> { <s::chat::State>::outcome(a0, a1, a2) }
fn f132(a0: &s::chat::State, a1: s::types::RoomId, a2: s::types::Seq) -> bool { <s::chat::State>::is_deleted(a0, a1, a2) }
fn f133(a0: &s::chat::State, a1: &s::chat::command::Command<'_>, a2: &s::model::RoomEvent<'_>) -> bool { <s::chat::State>::is_redacted(a0, a1, a2) }
fn f134(a0: &s::chat::State, a1: &s::model::RoomEvent<'_>) -> bool { <s::chat::State>::is_outdated(a0, a1) }
fn f135<'this>(a0: &'this s::chat::State) -> (impl std::iter::Iterator<Item = (s::types::FileId, &'this [s::types::DirectoryId])>) { <s::chat::State>::file_holders(a0) }
fn f136(a0: &s::chat::State, a1: s::types::FileId) -> bool { <s::chat::State>::is_file_durable(a0, a1) }
fn f137<'this>(a0: &'this s::chat::State) -> (impl std::iter::Iterator<Item = s::chat::SnapshotRow> + 'this) { <s::chat::State>::rows(a0) }
fn f138(a0: &s::chat::State, a1: u64, a2: usize) -> Vec<s::chat::command::Command<'static>> { <s::chat::State>::due(a0, a1, a2) }
fn f139(a0: &s::chat::State) -> Option<u64> { <s::chat::State>::next_due(a0) }
fn f140(a0: &s::chat::State) -> [(&'static str, usize, usize); 4] { <s::chat::State>::main_table_usage(a0) }
fn f141() -> s::chat::State { <s::chat::State>::new() }
fn f142(a0: &mut s::chat::State, a1: s::types::LogIndex, a2: &s::chat::command::Stamp, a3: &s::chat::command::Command<'_>) -> s::chat::Applied { <s::chat::State>::apply(a0, a1, a2, a3) }
fn f143(a0: &mut s::chat::State, a1: s::types::LogIndex) { <s::chat::State>::begin(a0, a1) }
fn f144(a0: &mut s::chat::State, a1: &s::chat::command::Stamp, a2: &s::chat::command::Command<'_>) -> s::chat::Applied { <s::chat::State>::command(a0, a1, a2) }
fn f145(a0: &mut s::chat::State, a1: s::types::LogIndex) { <s::chat::State>::skip(a0, a1) }
fn f146(x: &s::chat::accounts::Account) {
    if let s::chat::accounts::Account { id: a0, name: a1, rank: a2, is_suspended: a3, password: a4, generation: a5, since_ms: a6, .. } = x { let _: *const s::types::AccountId = a0; let _: *const s::model::Name = a1; let _: *const s::model::AccountRole = a2; let _: *const bool = a3; let _: *const Option<s::chat::command::PasswordHash> = a4; let _: *const u32 = a5; let _: *const u64 = a6; }
}
fn f147() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::accounts::Account>() }
fn f148(x: &s::chat::accounts::AccountKey) {
    if let s::chat::accounts::AccountKey { account: a0, label: a1, reach: a2, since_ms: a3, used_ms: a4, expires_ms: a5, .. } = x { let _: *const s::types::AccountId = a0; let _: *const std::sync::Arc<str> = a1; let _: *const s::model::TokenScope = a2; let _: *const u64 = a3; let _: *const u64 = a4; let _: *const u64 = a5; }
}
fn f149() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::accounts::AccountKey>() }
fn f150(x: &s::chat::accounts::Accounts) {
    if let s::chat::accounts::Accounts { .. } = x { }
}
fn f151() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::accounts::Accounts>() }
fn f152(a0: &s::chat::accounts::Accounts) -> bool { <s::chat::accounts::Accounts>::is_unused(a0) }
fn f153(a0: &s::chat::accounts::Accounts) -> usize { <s::chat::accounts::Accounts>::count(a0) }
fn f154<'this>(a0: &'this s::chat::accounts::Accounts, a1: s::types::AccountId) -> Option<&'this s::chat::accounts::Account> { <s::chat::accounts::Accounts>::get(a0, a1) }
fn f155<'this>(a0: &'this mut s::chat::accounts::Accounts, a1: s::types::AccountId) -> Option<&'this mut s::chat::accounts::Account> { <s::chat::accounts::Accounts>::get_mut(a0, a1) }
fn f156<'this>(a0: &'this s::chat::accounts::Accounts, a1: &str) -> Option<&'this s::chat::accounts::Account> { <s::chat::accounts::Accounts>::named(a0, a1) }
fn f157<'this>(a0: &'this s::chat::accounts::Accounts, a1: &str) -> (impl std::iter::Iterator<Item = &'this s::chat::accounts::Account>) { <s::chat::accounts::Accounts>::after(a0, a1) }
fn f158<'this>(a0: &'this s::chat::accounts::Accounts, a1: s::types::AccountId) -> (impl std::iter::Iterator<Item = (&'this s::chat::command::KeyId, &'this s::chat::accounts::AccountKey)>) { <s::chat::accounts::Accounts>::keys_of(a0, a1) }
fn f159<'this>(a0: &'this s::chat::accounts::Accounts, a1: &s::chat::command::KeyId) -> Option<&'this s::chat::accounts::AccountKey> { <s::chat::accounts::Accounts>::key(a0, a1) }
fn f160<'this>(a0: &'this s::chat::accounts::Accounts) -> (impl std::iter::Iterator<Item = (&'this s::chat::command::KeyId, &'this s::chat::accounts::Invitation)>) { <s::chat::accounts::Accounts>::invitations(a0) }
fn f161<'this>(a0: &'this s::chat::accounts::Accounts, a1: &s::chat::command::KeyId, a2: u64) -> s::chat::accounts::Principal<'this> { <s::chat::accounts::Accounts>::principal(a0, a1, a2) }
fn f162(a0: &s::chat::accounts::Accounts, a1: &str, a2: s::chat::command::KeyId) -> Option<s::chat::command::KeyId> { <s::chat::accounts::Accounts>::holder(a0, a1, a2) }
fn f163(a0: &mut s::chat::accounts::Accounts, a1: s::chat::accounts::Account) -> Result<(), s::model::ErrorCode> { <s::chat::accounts::Accounts>::add(a0, a1) }
fn f164(a0: &mut s::chat::accounts::Accounts, a1: s::types::AccountId) { <s::chat::accounts::Accounts>::remove(a0, a1) }
fn f165(a0: &s::chat::accounts::Accounts, a1: s::types::AccountId, a2: u64) -> Result<Option<s::chat::command::KeyId>, s::model::ErrorCode> { <s::chat::accounts::Accounts>::key_to_evict(a0, a1, a2) }
fn f166(a0: &mut s::chat::accounts::Accounts, a1: s::types::AccountId, a2: &s::chat::command::NewKey, a3: u64) -> Result<bool, s::model::ErrorCode> { <s::chat::accounts::Accounts>::add_key(a0, a1, a2, a3) }
fn f167(a0: &mut s::chat::accounts::Accounts, a1: &s::chat::command::KeyId) { <s::chat::accounts::Accounts>::remove_key(a0, a1) }
fn f168(a0: &mut s::chat::accounts::Accounts, a1: &s::chat::command::KeyId, a2: u64) { <s::chat::accounts::Accounts>::mark_used(a0, a1, a2) }
fn f169(a0: &s::chat::accounts::Accounts, a1: u64) -> Option<Result<(), s::model::ErrorCode>> { <s::chat::accounts::Accounts>::outcome_of(a0, a1) }
fn f170(a0: &s::chat::accounts::Accounts, a1: &s::chat::command::KeyId, a2: u64) -> bool { <s::chat::accounts::Accounts>::is_valid_invitation(a0, a1, a2) }
fn f171(a0: &mut s::chat::accounts::Accounts, a1: &s::chat::command::KeyId) { <s::chat::accounts::Accounts>::use_invitation(a0, a1) }
fn f172(a0: &mut s::chat::accounts::Accounts, a1: s::chat::command::KeyId, a2: s::chat::accounts::Invitation, a3: u64) -> Result<bool, s::model::ErrorCode> { <s::chat::accounts::Accounts>::invite(a0, a1, a2, a3) }
fn f173(a0: &mut s::chat::accounts::Accounts, a1: &s::chat::command::KeyId) -> bool { <s::chat::accounts::Accounts>::uninvite(a0, a1) }
fn f174(x: &s::chat::accounts::Invitation) {
    if let s::chat::accounts::Invitation { uses: a0, expires_ms: a1, .. } = x { let _: *const u32 = a0; let _: *const u64 = a1; }
}
fn f175() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::accounts::Invitation>() }
fn f176<'a>(x: &s::chat::accounts::Principal<'a>) {
    if let s::chat::accounts::Principal::Operator { .. } = x { }
    if let s::chat::accounts::Principal::Proxy { .. } = x { }
    if let s::chat::accounts::Principal::Account { 0: a0, 1: a1, .. } = x { let _: *const &'a s::chat::accounts::Account = a0; let _: *const &'a s::model::TokenScope = a1; }
    if let s::chat::accounts::Principal::Guest { .. } = x { }
    if let s::chat::accounts::Principal::Bot { 0: a0, 1: a1, .. } = x { let _: *const &'a s::chat::accounts::Account = a0; let _: *const &'a s::model::TokenScope = a1; }
}
fn f177() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::chat::accounts::Principal<'static>>() }
fn f178(a0: s::types::AccountId) -> s::chat::command::KeyId { s::chat::accounts::holder_of(a0) }
fn f179(a0: &mut s::model::Operation<'_>, a1: usize) -> Result<bool, s::model::ErrorCode> { s::chat::admission::check(a0, a1) }
fn f180(a0: &s::model::Notice<'_>, a1: usize) -> Result<(), s::model::ErrorCode> { s::chat::admission::check_notice(a0, a1) }
fn f181(a0: &str, a1: usize) -> Result<(), s::model::ErrorCode> { s::chat::admission::check_text(a0, a1) }
fn f182(a0: &str) -> Result<(), s::model::ErrorCode> { s::chat::admission::check_topic(a0) }
fn f183(a0: &str) -> Result<s::model::Name, s::model::ErrorCode> { s::chat::admission::fold_room(a0) }
fn f184(a0: &str) -> Result<s::model::Name, s::model::ErrorCode> { s::chat::admission::fold_user(a0) }
fn f185() { let _: &&str = &s::chat::authorization::AUDIT_ROOM; }
fn f186<'a>(x: &s::chat::authorization::Permission<'a>) {
    if let s::chat::authorization::Permission::ViewCluster { .. } = x { }
    if let s::chat::authorization::Permission::TransferLeadership { .. } = x { }
    if let s::chat::authorization::Permission::OpenSession { .. } = x { }
    if let s::chat::authorization::Permission::Read { 0: a0, .. } = x { let _: *const s::chat::authorization::RoomRef<'a> = a0; }
    if let s::chat::authorization::Permission::Write { 0: a0, .. } = x { let _: *const s::chat::authorization::RoomRef<'a> = a0; }
    if let s::chat::authorization::Permission::Create { 0: a0, .. } = x { let _: *const s::chat::authorization::RoomRef<'a> = a0; }
    if let s::chat::authorization::Permission::Resign { 0: a0, .. } = x { let _: *const s::chat::authorization::RoomRef<'a> = a0; }
    if let s::chat::authorization::Permission::Moderate { 0: a0, .. } = x { let _: *const s::chat::authorization::RoomRef<'a> = a0; }
    if let s::chat::authorization::Permission::Govern { 0: a0, .. } = x { let _: *const s::chat::authorization::RoomRef<'a> = a0; }
    if let s::chat::authorization::Permission::ManageOwnAccount { .. } = x { }
    if let s::chat::authorization::Permission::Administer { .. } = x { }
    if let s::chat::authorization::Permission::CopyData { .. } = x { }
    if let s::chat::authorization::Permission::FindServers { .. } = x { }
    if let s::chat::authorization::Permission::Post { 0: a0, .. } = x { let _: *const s::chat::authorization::RoomRef<'a> = a0; }
    if let s::chat::authorization::Permission::Delete { 0: a0, .. } = x { let _: *const s::chat::authorization::RoomRef<'a> = a0; }
    if let s::chat::authorization::Permission::DeleteOld { 0: a0, .. } = x { let _: *const s::chat::authorization::RoomRef<'a> = a0; }
    if let s::chat::authorization::Permission::GrantLogin { .. } = x { }
}
fn f187() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::chat::authorization::Permission<'static>>() }
fn f188<'a>(x: &s::chat::authorization::RoomRef<'a>) {
    if let s::chat::authorization::RoomRef { .. } = x { }
}
fn f189() { fn is<T: Clone + Copy + Eq + From<&'static s::chat::Room> + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::chat::authorization::RoomRef<'static>>() }
fn f190<'a>(a0: &'a str) -> s::chat::authorization::RoomRef<'a> { <s::chat::authorization::RoomRef<'a>>::named(a0) }
fn f191(a0: s::model::AuthMode, a1: s::chat::accounts::Principal<'_>, a2: s::chat::authorization::Permission<'_>) -> Result<(), s::model::ErrorCode> { s::chat::authorization::authorize(a0, a1, a2) }
fn f192(x: &s::chat::bans::Ban) {
    if let s::chat::bans::Ban { since_ms: a0, expires_ms: a1, .. } = x { let _: *const u64 = a0; let _: *const u64 = a1; }
}
fn f193() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::bans::Ban>() }
fn f194(a0: &s::chat::bans::Ban, a1: u64) -> bool { <s::chat::bans::Ban>::is_active(a0, a1) }
fn f195(x: &s::chat::bans::Bans) {
    if let s::chat::bans::Bans { .. } = x { }
}
fn f196() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::bans::Bans>() }
fn f197(a0: &s::chat::bans::Bans, a1: s::types::Origin, a2: u64) -> bool { <s::chat::bans::Bans>::is_banned(a0, a1, a2) }
fn f198(a0: &s::chat::bans::Bans) -> (impl std::iter::Iterator<Item = (s::types::Network, s::chat::bans::Ban)>) { <s::chat::bans::Bans>::all(a0) }
fn f199<'a>(x: &s::chat::command::AccountCommand<'a>) {
    if let s::chat::command::AccountCommand { ticket: a0, by: a1, author: a2, name: a3, change: a4, .. } = x { let _: *const u64 = a0; let _: *const s::chat::command::Actor = a1; let _: *const std::borrow::Cow<'a, str> = a2; let _: *const std::borrow::Cow<'a, str> = a3; let _: *const s::chat::command::Change = a4; }
}
fn f200() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::command::AccountCommand<'static>>() }
fn f201(a0: &s::chat::command::AccountCommand<'_>) -> bool { <s::chat::command::AccountCommand<'_>>::is_audited(a0) }
fn f202(a0: &s::chat::command::AccountCommand<'_>) -> String { <s::chat::command::AccountCommand<'_>>::audit_text(a0) }
fn f203(x: &s::chat::command::Actor) {
    if let s::chat::command::Actor::Anonymous { .. } = x { }
    if let s::chat::command::Actor::Key { 0: a0, .. } = x { let _: *const s::chat::command::KeyId = a0; }
    if let s::chat::command::Actor::Operator { .. } = x { }
    if let s::chat::command::Actor::Network { 0: a0, .. } = x { let _: *const s::types::Origin = a0; }
    if let s::chat::command::Actor::Invited { .. } = x { }
}
fn f204() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::command::Actor>() }
fn f205(x: &s::chat::command::Change) {
    if let s::chat::command::Change::Register { name: a0, password: a1, rank: a2, key: a3, invitation: a4, .. } = x { let _: *const s::model::Name = a0; let _: *const Option<s::chat::command::PasswordHash> = a1; let _: *const s::model::AccountRole = a2; let _: *const Option<s::chat::command::NewKey> = a3; let _: *const Option<s::chat::command::KeyId> = a4; }
    if let s::chat::command::Change::AddKey { account: a0, generation: a1, key: a2, .. } = x { let _: *const s::types::AccountId = a0; let _: *const u32 = a1; let _: *const s::chat::command::NewKey = a2; }
    if let s::chat::command::Change::RemoveKeys { account: a0, keys: a1, .. } = x { let _: *const s::types::AccountId = a0; let _: *const Vec<s::chat::command::KeyId> = a1; }
    if let s::chat::command::Change::Password { account: a0, generation: a1, hash: a2, .. } = x { let _: *const s::types::AccountId = a0; let _: *const u32 = a1; let _: *const Option<s::chat::command::PasswordHash> = a2; }
    if let s::chat::command::Change::Rank { account: a0, rank: a1, .. } = x { let _: *const s::types::AccountId = a0; let _: *const s::model::AccountRole = a1; }
    if let s::chat::command::Change::Suspend { account: a0, is_suspended: a1, .. } = x { let _: *const s::types::AccountId = a0; let _: *const bool = a1; }
    if let s::chat::command::Change::Delete { account: a0, .. } = x { let _: *const s::types::AccountId = a0; }
    if let s::chat::command::Change::Invite { code: a0, uses: a1, expires_ms: a2, .. } = x { let _: *const s::chat::command::KeyId = a0; let _: *const u32 = a1; let _: *const u64 = a2; }
    if let s::chat::command::Change::Uninvite { code: a0, .. } = x { let _: *const s::chat::command::KeyId = a0; }
    if let s::chat::command::Change::Ban { network: a0, expires_ms: a1, .. } = x { let _: *const s::types::Network = a0; let _: *const u64 = a1; }
    if let s::chat::command::Change::Unban { network: a0, .. } = x { let _: *const s::types::Network = a0; }
    if let s::chat::command::Change::LogOut { account: a0, .. } = x { let _: *const s::types::AccountId = a0; }
    if let s::chat::command::Change::PasswordAndRevoke { account: a0, hash: a1, .. } = x { let _: *const s::types::AccountId = a0; let _: *const Option<s::chat::command::PasswordHash> = a1; }
    if let s::chat::command::Change::Configure { 0: a0, .. } = x { let _: *const s::config::Setting = a0; }
    if let s::chat::command::Change::Room { 0: a0, 1: a1, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::chat::RoomAction = a1; }
    if let s::chat::command::Change::ResetTime { to_ms: a0, .. } = x { let _: *const u64 = a0; }
    if let s::chat::command::Change::RevokeKeys { account: a0, keys: a1, .. } = x { let _: *const s::types::AccountId = a0; let _: *const Vec<s::chat::command::KeyId> = a1; }
    if let s::chat::command::Change::AddBot { account: a0, key: a1, name: a2, .. } = x { let _: *const s::types::AccountId = a0; let _: *const s::chat::command::NewKey = a1; let _: *const s::model::Name = a2; }
    if let s::chat::command::Change::Destination { 0: a0, .. } = x { let _: *const _ = a0; }
    if let s::chat::command::Change::ResetPassword { account: a0, generation: a1, hash: a2, .. } = x { let _: *const s::types::AccountId = a0; let _: *const u32 = a1; let _: *const Option<s::chat::command::PasswordHash> = a2; }
    if let s::chat::command::Change::Ownership { 0: a0, .. } = x { let _: *const _ = a0; }
    if let s::chat::command::Change::Identity { 0: a0, .. } = x { let _: *const _ = a0; }
}
fn f206() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::command::Change>() }
fn f207<'a>(x: &s::chat::command::Command<'a>) {
    if let s::chat::command::Command::Act { 0: a0, .. } = x { let _: *const s::model::SequencedOperation<'a> = a0; }
    if let s::chat::command::Command::Open { 0: a0, .. } = x { let _: *const s::chat::command::OpenCommand = a0; }
    if let s::chat::command::Command::Server { 0: a0, .. } = x { let _: *const s::chat::command::ServerCommand = a0; }
    if let s::chat::command::Command::Leader { 0: a0, .. } = x { let _: *const s::chat::command::LeaderCommand<'a> = a0; }
    if let s::chat::command::Command::Account { 0: a0, .. } = x { let _: *const Box<s::chat::command::AccountCommand<'a>> = a0; }
    if let s::chat::command::Command::Mentioning { 0: a0, .. } = x { let _: *const Box<(s::model::SequencedOperation<'a>, s::chat::Mentions)> = a0; }
    if let s::chat::command::Command::Recalled { 0: a0, .. } = x { let _: *const Box<(s::model::SequencedOperation<'a>, Option<s::chat::Mentions>, _)> = a0; }
}
fn f208() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::command::Command<'static>>() }
fn f209<'this, 'a>(a0: &'this s::chat::command::Command<'a>) -> Option<&'this s::model::SequencedOperation<'a>> { <s::chat::command::Command<'a>>::operation(a0) }
fn f210<'this, 'a>(a0: &'this s::chat::command::Command<'a>) -> Option<&'this s::model::OperationHeader> { <s::chat::command::Command<'a>>::head(a0) }
fn f211<'this, 'a>(a0: &'this s::chat::command::Command<'a>, a1: &s::chat::command::Stamp, a2: (s::types::RoomId, s::types::Position, s::types::Seq)) -> Option<s::model::RoomEvent<'this>> { <s::chat::command::Command<'a>>::event(a0, a1, a2) }
fn f212(x: &s::chat::command::KeyId) {
    if let s::chat::command::KeyId { 0: a0, .. } = x { let _: *const [u8; 16] = a0; }
}
fn f213() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::command::KeyId>() }
fn f214() { let _: &s::chat::command::KeyId = &<s::chat::command::KeyId>::PROXY; }
fn f215(a0: &s::chat::command::KeyId) -> String { <s::chat::command::KeyId>::short(a0) }
fn f216<'a>(x: &s::chat::command::LeaderCommand<'a>) {
    if let s::chat::command::LeaderCommand::Release { session: a0, user: a1, .. } = x { let _: *const s::types::SessionId = a0; let _: *const std::borrow::Cow<'a, str> = a1; }
    if let s::chat::command::LeaderCommand::Expire { session: a0, .. } = x { let _: *const s::types::SessionId = a0; }
    if let s::chat::command::LeaderCommand::ForgetKeys { .. } = x { }
    if let s::chat::command::LeaderCommand::Settings { 0: a0, .. } = x { let _: *const s::chat::command::Settings = a0; }
    if let s::chat::command::LeaderCommand::RecordSettings { 0: a0, .. } = x { let _: *const s::config::SettingSet = a0; }
    if let s::chat::command::LeaderCommand::Trim { index: a0, .. } = x { let _: *const s::types::LogIndex = a0; }
    if let s::chat::command::LeaderCommand::Raise { level: a0, .. } = x { let _: *const s::types::FeatureLevel = a0; }
    if let s::chat::command::LeaderCommand::Admit { auth: a0, .. } = x { let _: *const s::model::AuthMode = a0; }
    if let s::chat::command::LeaderCommand::Remind { room: a0, seq: a1, user: a2, text: a3, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::types::Seq = a1; let _: *const std::borrow::Cow<'a, str> = a2; let _: *const std::borrow::Cow<'a, str> = a3; }
    if let s::chat::command::LeaderCommand::Escalate { room: a0, alert: a1, seq: a2, user: a3, text: a4, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::types::Seq = a1; let _: *const s::types::Seq = a2; let _: *const std::borrow::Cow<'a, str> = a3; let _: *const std::borrow::Cow<'a, str> = a4; }
    if let s::chat::command::LeaderCommand::AuditMembers { entry: a0, members: a1, author: a2, text: a3, .. } = x { let _: *const s::types::LogIndex = a0; let _: *const Vec<s::types::ServerId> = a1; let _: *const std::borrow::Cow<'a, str> = a2; let _: *const std::borrow::Cow<'a, str> = a3; }
    if let s::chat::command::LeaderCommand::Restored { first_id: a0, revokes_credentials: a1, user: a2, text: a3, .. } = x { let _: *const u64 = a0; let _: *const bool = a1; let _: *const std::borrow::Cow<'a, str> = a2; let _: *const std::borrow::Cow<'a, str> = a3; }
    if let s::chat::command::LeaderCommand::Files { 0: a0, .. } = x { let _: *const s::chat::LeaderFileCommand = a0; }
    if let s::chat::command::LeaderCommand::Homes { 0: a0, .. } = x { let _: *const s::chat::LeaderHomeCommand = a0; }
    if let s::chat::command::LeaderCommand::Retention { 0: a0, .. } = x { let _: *const _ = a0; }
    if let s::chat::command::LeaderCommand::Notice { 0: a0, .. } = x { let _: *const Box<_> = a0; }
    if let s::chat::command::LeaderCommand::Quote { 0: a0, .. } = x { let _: *const Box<(s::chat::command::Command<'a>, _)> = a0; }
    if let s::chat::command::LeaderCommand::ReleaseAlert { room: a0, alert: a1, seq: a2, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::types::Seq = a1; let _: *const s::types::Seq = a2; }
}
fn f217() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::command::LeaderCommand<'static>>() }
fn f218(x: &s::chat::command::NewKey) {
    if let s::chat::command::NewKey { id: a0, label: a1, reach: a2, expires_ms: a3, .. } = x { let _: *const s::chat::command::KeyId = a0; let _: *const std::sync::Arc<str> = a1; let _: *const s::model::TokenScope = a2; let _: *const u64 = a3; }
}
fn f219() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::command::NewKey>() }
fn f220(x: &s::chat::command::OpenCommand) {
    if let s::chat::command::OpenCommand { name: a0, key: a1, secret: a2, lamport: a3, is_guess: a4, origin: a5, .. } = x { let _: *const s::model::Name = a0; let _: *const s::chat::command::KeyId = a1; let _: *const s::chat::command::SecretHash = a2; let _: *const s::types::Lamport = a3; let _: *const bool = a4; let _: *const s::types::Origin = a5; }
}
fn f221() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::command::OpenCommand>() }
fn f222(x: &s::chat::command::PasswordHash) {
    if let s::chat::command::PasswordHash { 0: a0, .. } = x { let _: *const std::sync::Arc<str> = a0; }
}
fn f223() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::command::PasswordHash>() }
fn f224(x: &s::chat::command::SecretHash) {
    if let s::chat::command::SecretHash { 0: a0, .. } = x { let _: *const [u8; 16] = a0; }
}
fn f225() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::command::SecretHash>() }
fn f226(x: &s::chat::command::ServerCommand) {
    if let s::chat::command::ServerCommand::Skip { head: a0, code: a1, .. } = x { let _: *const s::model::OperationHeader = a0; let _: *const s::model::ErrorCode = a1; }
    if let s::chat::command::ServerCommand::Touch { server: a0, sessions: a1, .. } = x { let _: *const s::types::ServerId = a0; let _: *const Vec<s::types::SessionId> = a1; }
    if let s::chat::command::ServerCommand::Seen { marks: a0, .. } = x { let _: *const Vec<(s::types::AccountId, s::types::RoomId, s::types::Seq)> = a0; }
    if let s::chat::command::ServerCommand::BackedUp { index: a0, .. } = x { let _: *const s::types::LogIndex = a0; }
    if let s::chat::command::ServerCommand::Files { 0: a0, .. } = x { let _: *const s::chat::ServerFileCommand = a0; }
    if let s::chat::command::ServerCommand::Homes { 0: a0, .. } = x { let _: *const s::chat::ServerHomeCommand = a0; }
    if let s::chat::command::ServerCommand::Delivery { 0: a0, .. } = x { let _: *const _ = a0; }
    if let s::chat::command::ServerCommand::SeenInTimeline { marks: a0, .. } = x { let _: *const Vec<(s::types::AccountId, s::types::RoomId, s::types::Seq)> = a0; }
    if let s::chat::command::ServerCommand::TokenRejected { 0: a0, .. } = x { let _: *const s::chat::command::KeyId = a0; }
}
fn f227() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::command::ServerCommand>() }
fn f228(x: &s::chat::command::Settings) {
    if let s::chat::command::Settings { session_expiry_ms: a0, name_release_ms: a1, .. } = x { let _: *const u64 = a0; let _: *const u64 = a1; }
}
fn f229() { fn is<T: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::command::Settings>() }
fn f230(x: &s::chat::command::Stamp) {
    if let s::chat::command::Stamp { lamport: a0, time_ms: a1, age_ms: a2, .. } = x { let _: *const s::types::Lamport = a0; let _: *const u64 = a1; let _: *const u64 = a2; }
}
fn f231() { fn is<T: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::command::Stamp>() }
fn f232<'a>(a0: &'a s::chat::command::Command<'_>) -> Option<s::model::EventKind<'a>> { s::chat::content(a0) }
fn f233<'a>(a0: &'a s::chat::command::Command<'_>) -> Option<&'a s::model::OperationHeader> { s::chat::content::head(a0) }
fn f234<'a>(a0: &'a s::chat::command::Command<'_>) -> Option<&'a str> { s::chat::content::user(a0) }
fn f235(x: &s::chat::dedup::IdempotencyKeys) {
    if let s::chat::dedup::IdempotencyKeys { .. } = x { }
}
fn f236() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::dedup::IdempotencyKeys>() }
fn f237<'this>(a0: &'this s::chat::dedup::IdempotencyKeys, a1: &s::chat::dedup::ScopedKey) -> Option<&'this s::chat::dedup::PostedMessage> { <s::chat::dedup::IdempotencyKeys>::get(a0, a1) }
fn f238(a0: &s::chat::dedup::IdempotencyKeys) -> bool { <s::chat::dedup::IdempotencyKeys>::is_full(a0) }
fn f239(a0: &mut s::chat::dedup::IdempotencyKeys, a1: s::chat::dedup::ScopedKey, a2: s::chat::dedup::PostedMessage, a3: u64) { <s::chat::dedup::IdempotencyKeys>::add(a0, a1, a2, a3) }
fn f240(a0: &s::chat::dedup::IdempotencyKeys) -> Option<u64> { <s::chat::dedup::IdempotencyKeys>::oldest_ms(a0) }
fn f241(a0: &mut s::chat::dedup::IdempotencyKeys, a1: u64, a2: usize) { <s::chat::dedup::IdempotencyKeys>::forget(a0, a1, a2) }
fn f242(a0: &s::chat::dedup::IdempotencyKeys) -> usize { <s::chat::dedup::IdempotencyKeys>::len(a0) }
fn f243(x: &s::chat::dedup::PostedMessage) {
    if let s::chat::dedup::PostedMessage { room: a0, seq: a1, position: a2, lamport: a3, time_ms: a4, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::types::Seq = a1; let _: *const s::types::Position = a2; let _: *const s::types::Lamport = a3; let _: *const u64 = a4; }
}
fn f244() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::dedup::PostedMessage>() }
fn f245(a0: s::chat::dedup::PostedMessage) -> s::model::Outcome { <s::chat::dedup::PostedMessage>::outcome(a0) }
fn f246(x: s::chat::dedup::ScopedKey) { let _: (s::chat::command::KeyId, s::model::IdempotencyKey) = x; }
fn f247(x: &s::chat::digest::Digest) {
    if let s::chat::digest::Digest { .. } = x { }
}
fn f248() { fn is<T: Clone + Copy + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::digest::Digest>() }
fn f249(a0: s::chat::digest::Digest) -> u64 { <s::chat::digest::Digest>::value(a0) }
fn f250(a0: &mut s::chat::digest::Digest, a1: s::types::LogIndex) { <s::chat::digest::Digest>::skip(a0, a1) }
fn f251(a0: &mut s::chat::digest::Digest, a1: s::types::LogIndex, a2: &s::chat::Reply, a3: &[(s::types::RoomId, s::types::Position, s::types::Seq)]) { <s::chat::digest::Digest>::entry(a0, a1, a2, a3) }
fn f252(a0: &mut s::chat::digest::Digest, a1: s::types::LogIndex) { <s::chat::digest::Digest>::trimmed(a0, a1) }
fn f253(x: &s::chat::groups::Group) {
    if let s::chat::groups::Group { privacy: a0, is_archived: a1, .. } = x { let _: *const s::model::Privacy = a0; let _: *const bool = a1; }
}
fn f254() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::groups::Group>() }
fn f255(a0: s::model::Privacy, a1: (impl std::iter::IntoIterator<Item = s::types::AccountId>)) -> s::chat::groups::Group { <s::chat::groups::Group>::of(a0, a1) }
fn f256(a0: &s::chat::groups::Group, a1: s::types::AccountId) -> Option<s::model::RoomRole> { <s::chat::groups::Group>::role(a0, a1) }
fn f257(a0: &s::chat::groups::Group) -> (impl std::iter::Iterator<Item = (s::types::AccountId, s::model::RoomRole)>) { <s::chat::groups::Group>::roles(a0) }
fn f258(a0: &mut s::chat::groups::Group, a1: s::types::AccountId, a2: Option<s::model::RoomRole>) -> Result<bool, s::model::ErrorCode> { <s::chat::groups::Group>::set_role(a0, a1, a2) }
fn f259(a0: &s::chat::groups::Group) -> bool { <s::chat::groups::Group>::is_default(a0) }
fn f260(x: &s::chat::marks::Marks) {
    if let s::chat::marks::Marks { .. } = x { }
}
fn f261() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::marks::Marks>() }
fn f262(a0: &s::chat::marks::Marks, a1: s::types::AccountId, a2: s::types::RoomId) -> Option<s::types::Seq> { <s::chat::marks::Marks>::of(a0, a1, a2) }
fn f263(a0: &s::chat::marks::Marks, a1: s::types::AccountId) -> (impl std::iter::DoubleEndedIterator<Item = s::types::RoomId>) { <s::chat::marks::Marks>::rooms(a0, a1) }
fn f264(a0: &s::chat::marks::Marks, a1: s::types::AccountId, a2: s::types::RoomId) -> usize { <s::chat::marks::Marks>::mentions(a0, a1, a2) }
fn f265(a0: &str) -> (impl std::iter::Iterator<Item = String>) { s::chat::marks::names(a0) }
fn f266(x: &s::chat::names::Names) {
    if let s::chat::names::Names { .. } = x { }
}
fn f267() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::names::Names>() }
fn f268(a0: &s::chat::names::Names, a1: &str, a2: s::chat::command::KeyId) -> bool { <s::chat::names::Names>::is_free_for(a0, a1, a2) }
fn f269(a0: &mut s::chat::names::Names, a1: &str, a2: s::chat::command::KeyId) { <s::chat::names::Names>::transfer(a0, a1, a2) }
fn f270(a0: &s::chat::names::Names, a1: &str) -> Option<s::model::Name> { <s::chat::names::Names>::named(a0, a1) }
fn f271(a0: &mut s::chat::names::Names, a1: &s::model::Name, a2: s::chat::command::KeyId) -> bool { <s::chat::names::Names>::acquire(a0, a1, a2) }
fn f272(a0: &mut s::chat::names::Names, a1: &str) { <s::chat::names::Names>::release(a0, a1) }
fn f273(a0: &s::chat::names::Names) -> usize { <s::chat::names::Names>::len(a0) }
fn f274(a0: &s::chat::command::Command<'_>) -> (s::types::SessionId, s::types::ClientSeq) { s::chat::origin(a0) }
fn f275(x: &s::chat::recent::RecentMessage) {
    if let s::chat::recent::RecentMessage { room: a0, seq: a1, author: a2, time_ms: a3, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::types::Seq = a1; let _: *const s::types::AccountId = a2; let _: *const u64 = a3; }
}
fn f276() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::recent::RecentMessage>() }
fn f277(x: &s::chat::recent::RecentMessages) {
    if let s::chat::recent::RecentMessages { .. } = x { }
}
fn f278() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::recent::RecentMessages>() }
fn f279(a0: &mut s::chat::recent::RecentMessages, a1: s::chat::recent::RecentMessage) { <s::chat::recent::RecentMessages>::push(a0, a1) }
fn f280(a0: &s::chat::recent::RecentMessages, a1: s::types::RoomId, a2: s::types::Seq, a3: u64) -> Option<s::types::AccountId> { <s::chat::recent::RecentMessages>::author(a0, a1, a2, a3) }
fn f281(x: &s::chat::reminders::Reminder) {
    if let s::chat::reminders::Reminder { user: a0, text: a1, every_ms: a2, repeats: a3, .. } = x { let _: *const String = a0; let _: *const String = a1; let _: *const u64 = a2; let _: *const Vec<s::types::Seq> = a3; }
}
fn f282() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::reminders::Reminder>() }
fn f283(x: &s::chat::reminders::Reminders) {
    if let s::chat::reminders::Reminders { .. } = x { }
}
fn f284() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::reminders::Reminders>() }
fn f285<'this>(a0: &'this s::chat::reminders::Reminders) -> Option<(u64, s::types::RoomId, s::types::Seq, &'this s::chat::reminders::Reminder)> { <s::chat::reminders::Reminders>::next(a0) }
fn f286<'this>(a0: &'this s::chat::reminders::Reminders, a1: u64) -> (impl std::iter::Iterator<Item = (s::types::RoomId, s::types::Seq, &'this s::chat::reminders::Reminder)>) { <s::chat::reminders::Reminders>::due(a0, a1) }
fn f287(x: &s::chat::rooms::Rooms) {
    if let s::chat::rooms::Rooms { .. } = x { }
}
fn f288() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::rooms::Rooms>() }
fn f289<'this>(a0: &'this mut s::chat::rooms::Rooms, a1: s::types::RoomId, a2: &s::model::Name) -> &'this mut s::chat::Room { <s::chat::rooms::Rooms>::add(a0, a1, a2) }
fn f290<'this>(a0: &'this mut s::chat::rooms::Rooms, a1: s::chat::Room) -> &'this mut s::chat::Room { <s::chat::rooms::Rooms>::insert(a0, a1) }
fn f291(a0: &mut s::chat::rooms::Rooms, a1: s::types::RoomId) -> Option<s::chat::Room> { <s::chat::rooms::Rooms>::remove(a0, a1) }
fn f292(a0: &mut s::chat::rooms::Rooms, a1: s::types::RoomId, a2: &s::model::Name) { <s::chat::rooms::Rooms>::rename(a0, a1, a2) }
fn f293(a0: &mut s::chat::rooms::Rooms, a1: s::types::RoomId, a2: s::types::AccountId, a3: Option<s::model::RoomRole>) -> Result<bool, s::model::ErrorCode> { <s::chat::rooms::Rooms>::set_role(a0, a1, a2, a3) }
fn f294(a0: &mut s::chat::rooms::Rooms, a1: s::types::RoomId, a2: bool) { <s::chat::rooms::Rooms>::archive(a0, a1, a2) }
fn f295(a0: &s::chat::rooms::Rooms, a1: s::types::Origin) -> u32 { <s::chat::rooms::Rooms>::count_from(a0, a1) }
fn f296<'this>(a0: &'this s::chat::rooms::Rooms, a1: s::types::AccountId) -> (impl std::iter::DoubleEndedIterator<Item = &'this s::chat::Room>) { <s::chat::rooms::Rooms>::private_rooms_of(a0, a1) }
fn f297<'this>(a0: &'this s::chat::rooms::Rooms, a1: Option<s::types::AccountId>, a2: &str) -> Option<&'this s::chat::Room> { <s::chat::rooms::Rooms>::find(a0, a1, a2) }
fn f298(a0: &s::chat::rooms::Rooms, a1: Option<s::types::AccountId>, a2: &s::chat::Room) -> std::sync::Arc<str> { <s::chat::rooms::Rooms>::name_for(a0, a1, a2) }
fn f299(a0: &s::chat::rooms::Rooms, a1: s::types::AccountId, a2: &s::model::Name, a3: s::types::RoomId) -> bool { <s::chat::rooms::Rooms>::is_taken_for(a0, a1, a2, a3) }
fn f300<'this>(a0: &'this s::chat::rooms::Rooms, a1: s::types::RoomId) -> Option<&'this s::chat::Room> { <s::chat::rooms::Rooms>::get(a0, a1) }
fn f301<'this>(a0: &'this mut s::chat::rooms::Rooms, a1: s::types::RoomId) -> Option<&'this mut s::chat::Room> { <s::chat::rooms::Rooms>::get_mut(a0, a1) }
fn f302<'this>(a0: &'this s::chat::rooms::Rooms, a1: &str) -> Option<&'this s::chat::Room> { <s::chat::rooms::Rooms>::named(a0, a1) }
fn f303<'this>(a0: &'this s::chat::rooms::Rooms, a1: s::types::RoomId) -> (impl std::iter::Iterator<Item = &'this s::chat::Room>) { <s::chat::rooms::Rooms>::after(a0, a1) }
fn f304(a0: &s::chat::rooms::Rooms) -> usize { <s::chat::rooms::Rooms>::len(a0) }
fn f305(a0: &s::chat::rooms::Rooms) -> bool { <s::chat::rooms::Rooms>::is_empty(a0) }
fn f306(x: &s::chat::sessions::Sessions) {
    if let s::chat::sessions::Sessions { .. } = x { }
}
fn f307() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::sessions::Sessions>() }
fn f308<'this>(a0: &'this s::chat::sessions::Sessions, a1: s::types::SessionId) -> Option<&'this s::chat::Session> { <s::chat::sessions::Sessions>::get(a0, a1) }
fn f309<'this>(a0: &'this mut s::chat::sessions::Sessions, a1: s::types::SessionId) -> Option<&'this mut s::chat::Session> { <s::chat::sessions::Sessions>::get_mut(a0, a1) }
fn f310(a0: &s::chat::sessions::Sessions, a1: &s::chat::command::SecretHash) -> Option<s::types::SessionId> { <s::chat::sessions::Sessions>::by_secret(a0, a1) }
fn f311(a0: &mut s::chat::sessions::Sessions, a1: s::types::SessionId, a2: s::model::Name, a3: (s::chat::command::KeyId, s::chat::command::SecretHash), a4: s::types::Origin, a5: u64) { <s::chat::sessions::Sessions>::add(a0, a1, a2, a3, a4, a5) }
fn f312(a0: &s::chat::sessions::Sessions, a1: s::types::Origin) -> u32 { <s::chat::sessions::Sessions>::count_from(a0, a1) }
fn f313(a0: &mut s::chat::sessions::Sessions, a1: s::types::SessionId, a2: u64, a3: bool) { <s::chat::sessions::Sessions>::set_activity(a0, a1, a2, a3) }
fn f314(a0: &mut s::chat::sessions::Sessions, a1: s::types::SessionId) { <s::chat::sessions::Sessions>::shrink(a0, a1) }
fn f315(a0: &mut s::chat::sessions::Sessions, a1: s::types::SessionId) -> Option<s::chat::Session> { <s::chat::sessions::Sessions>::remove(a0, a1) }
fn f316(a0: &s::chat::sessions::Sessions) -> (impl std::iter::Iterator<Item = (u64, s::types::SessionId)>) { <s::chat::sessions::Sessions>::named_by_idle_time(a0) }
fn f317(a0: &s::chat::sessions::Sessions) -> (impl std::iter::Iterator<Item = (u64, s::types::SessionId)>) { <s::chat::sessions::Sessions>::nameless_by_idle_time(a0) }
fn f318(a0: &s::chat::sessions::Sessions) -> (impl std::iter::Iterator<Item = s::types::SessionId>) { <s::chat::sessions::Sessions>::ids(a0) }
fn f319(a0: &s::chat::sessions::Sessions) -> usize { <s::chat::sessions::Sessions>::len(a0) }
fn f320(a0: &s::chat::sessions::Sessions) -> bool { <s::chat::sessions::Sessions>::is_empty(a0) }
fn f321(x: &s::chat::snapshot::Records) {
    if let s::chat::snapshot::Records { .. } = x { }
}
fn f322() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::snapshot::Records>() }
fn f323(x: &s::chat::snapshot::StoredOutcome) {
    if let s::chat::snapshot::StoredOutcome { 0: a0, .. } = x { let _: *const s::model::Outcome = a0; }
}
fn f324() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::chat::snapshot::StoredOutcome>() }
fn f325() { let _: &&[s::cli::args::Opt] = &s::cli::args::GLOBAL_OPTIONS; }
fn f326(x: &s::cli::args::Opt) {
    if let s::cli::args::Opt { long: a0, short: a1, value: a2, help: a3, .. } = x { let _: *const &'static str = a0; let _: *const Option<char> = a1; let _: *const Option<&'static str> = a2; let _: *const &'static str = a3; }
}
fn f327() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::Opt>() }
const fn f328(a0: &'static str, a1: &'static str) -> s::cli::args::Opt { <s::cli::args::Opt>::flag(a0, a1) }
const fn f329(a0: &'static str, a1: &'static str, a2: &'static str) -> s::cli::args::Opt { <s::cli::args::Opt>::value(a0, a1, a2) }
const fn f330(a0: s::cli::args::Opt, a1: char) -> s::cli::args::Opt { <s::cli::args::Opt>::or(a0, a1) }
fn f331() { let _: &[&[&s::cli::args::Table]; 3] = &s::cli::args::PROGRAMS; }
fn f332<A>(x: &s::cli::args::Parsed<A>) {
    if let s::cli::args::Parsed::Run { 0: a0, .. } = x { let _: *const A = a0; }
    if let s::cli::args::Parsed::Print { 0: a0, .. } = x { let _: *const String = a0; }
}
fn f333(x: &s::cli::args::Table) {
    if let s::cli::args::Table { name: a0, summary: a1, usage: a2, options: a3, subcommands: a4, notes: a5, misuse: a6, .. } = x { let _: *const &'static str = a0; let _: *const &'static str = a1; let _: *const &'static [&'static str] = a2; let _: *const &'static [&'static [s::cli::args::Opt]] = a3; let _: *const &'static [(&'static str, &'static str)] = a4; let _: *const &'static str = a5; let _: *const u8 = a6; }
}
fn f334() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::Table>() }
fn f335(a0: &s::cli::args::Table) -> (impl std::iter::Iterator<Item = &'static s::cli::args::Opt>) { <s::cli::args::Table>::all_options(a0) }
fn f336(a0: &s::cli::args::Table) -> String { <s::cli::args::Table>::help(a0) }
fn f337(x: &s::cli::args::UsageError) {
    if let s::cli::args::UsageError { text: a0, code: a1, .. } = x { let _: *const String = a0; let _: *const u8 = a1; }
}
fn f338() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display>() {} is::<s::cli::args::UsageError>() }
fn f339() { let _: &s::cli::args::Table = &s::cli::args::accounts::AUDIT; }
fn f340(x: &s::cli::args::accounts::AccountCommand) {
    if let s::cli::args::accounts::AccountCommand::Login { name: a0, is_new: a1, invitation: a2, label: a3, password: a4, .. } = x { let _: *const Option<String> = a0; let _: *const bool = a1; let _: *const String = a2; let _: *const Option<String> = a3; let _: *const Option<std::path::PathBuf> = a4; }
    if let s::cli::args::accounts::AccountCommand::Logout { .. } = x { }
    if let s::cli::args::accounts::AccountCommand::Password { password: a0, .. } = x { let _: *const Option<std::path::PathBuf> = a0; }
    if let s::cli::args::accounts::AccountCommand::NewToken { label: a0, scope: a1, rooms: a2, days: a3, .. } = x { let _: *const String = a0; let _: *const s::model::Scope = a1; let _: *const Vec<String> = a2; let _: *const Option<u64> = a3; }
    if let s::cli::args::accounts::AccountCommand::Tokens { .. } = x { }
    if let s::cli::args::accounts::AccountCommand::Revoke { which: a0, .. } = x { let _: *const String = a0; }
    if let s::cli::args::accounts::AccountCommand::NewBot { label: a0, rooms: a1, days: a2, .. } = x { let _: *const String = a0; let _: *const Vec<String> = a1; let _: *const Option<u64> = a2; }
    if let s::cli::args::accounts::AccountCommand::ListClusters { .. } = x { }
    if let s::cli::args::accounts::AccountCommand::SelectCluster { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::cli::args::accounts::AccountCommand::ForgetCluster { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::cli::args::accounts::AccountCommand::PasswordAndEndAccess { password: a0, .. } = x { let _: *const Option<std::path::PathBuf> = a0; }
    if let s::cli::args::accounts::AccountCommand::Pair { .. } = x { }
    if let s::cli::args::accounts::AccountCommand::KeepKey { .. } = x { }
}
fn f341() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::accounts::AccountCommand>() }
fn f342(x: &s::cli::args::accounts::AdminCommand) {
    if let s::cli::args::accounts::AdminCommand::Users { .. } = x { }
    if let s::cli::args::accounts::AdminCommand::Add { name: a0, rank: a1, password: a2, .. } = x { let _: *const String = a0; let _: *const s::model::AccountRole = a1; let _: *const s::cli::args::accounts::PasswordSource = a2; }
    if let s::cli::args::accounts::AdminCommand::Suspend { name: a0, is_suspended: a1, .. } = x { let _: *const String = a0; let _: *const bool = a1; }
    if let s::cli::args::accounts::AdminCommand::Rank { name: a0, rank: a1, .. } = x { let _: *const String = a0; let _: *const s::model::AccountRole = a1; }
    if let s::cli::args::accounts::AdminCommand::Password { name: a0, password: a1, .. } = x { let _: *const String = a0; let _: *const s::cli::args::accounts::PasswordSource = a1; }
    if let s::cli::args::accounts::AdminCommand::Delete { name: a0, .. } = x { let _: *const String = a0; }
    if let s::cli::args::accounts::AdminCommand::Invite { uses: a0, days: a1, .. } = x { let _: *const u32 = a0; let _: *const u64 = a1; }
    if let s::cli::args::accounts::AdminCommand::Invitations { .. } = x { }
    if let s::cli::args::accounts::AdminCommand::Uninvite { which: a0, .. } = x { let _: *const String = a0; }
    if let s::cli::args::accounts::AdminCommand::Ban { network: a0, days: a1, .. } = x { let _: *const s::types::Network = a0; let _: *const Option<u64> = a1; }
    if let s::cli::args::accounts::AdminCommand::Bans { .. } = x { }
    if let s::cli::args::accounts::AdminCommand::Unban { network: a0, .. } = x { let _: *const s::types::Network = a0; }
    if let s::cli::args::accounts::AdminCommand::Keys { name: a0, .. } = x { let _: *const String = a0; }
    if let s::cli::args::accounts::AdminCommand::Revoke { name: a0, which: a1, .. } = x { let _: *const String = a0; let _: *const String = a1; }
    if let s::cli::args::accounts::AdminCommand::Audit { last: a0, follow: a1, .. } = x { let _: *const Option<u32> = a0; let _: *const bool = a1; }
    if let s::cli::args::accounts::AdminCommand::AllKeys { .. } = x { }
    if let s::cli::args::accounts::AdminCommand::PasswordAndRevoke { name: a0, password: a1, .. } = x { let _: *const String = a0; let _: *const s::cli::args::accounts::PasswordSource = a1; }
    if let s::cli::args::accounts::AdminCommand::Ownership { 0: a0, .. } = x { let _: *const _ = a0; }
    if let s::cli::args::accounts::AdminCommand::Identity { 0: a0, .. } = x { let _: *const _ = a0; }
}
fn f343() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::accounts::AdminCommand>() }
fn f344() { let _: &s::cli::args::Table = &s::cli::args::accounts::BAN; }
fn f345() { let _: &s::cli::args::Table = &s::cli::args::accounts::BAN_ADD; }
fn f346() { let _: &s::cli::args::Table = &s::cli::args::accounts::INVITE; }
fn f347() { let _: &s::cli::args::Table = &s::cli::args::accounts::INVITE_NEW; }
fn f348() { let _: &s::cli::args::Table = &s::cli::args::accounts::KEYS; }
fn f349() { let _: &s::cli::args::Table = &s::cli::args::accounts::KEYS_LIST; }
fn f350() { let _: &s::cli::args::Table = &s::cli::args::accounts::LOGIN; }
fn f351() { let _: &s::cli::args::Table = &s::cli::args::accounts::LOGOUT; }
fn f352() { let _: &s::cli::args::Table = &s::cli::args::accounts::PASSWORD; }
fn f353(x: &s::cli::args::accounts::PasswordSource) {
    if let s::cli::args::accounts::PasswordSource::Asked { .. } = x { }
    if let s::cli::args::accounts::PasswordSource::File { 0: a0, .. } = x { let _: *const std::path::PathBuf = a0; }
}
fn f354() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::accounts::PasswordSource>() }
fn f355() { let _: &s::cli::args::Table = &s::cli::args::accounts::TOKEN; }
fn f356() { let _: &s::cli::args::Table = &s::cli::args::accounts::TOKEN_LIST; }
fn f357() { let _: &s::cli::args::Table = &s::cli::args::accounts::TOKEN_NEW; }
fn f358() { let _: &s::cli::args::Table = &s::cli::args::accounts::TOKEN_REVOKE; }
fn f359() { let _: &s::cli::args::Table = &s::cli::args::accounts::USER; }
fn f360() { let _: &s::cli::args::Table = &s::cli::args::accounts::USER_ADD; }
fn f361() { let _: &s::cli::args::Table = &s::cli::args::accounts::USER_PASSWORD; }
fn f362() { let _: &s::cli::args::Table = &s::cli::args::backup::BACKUP; }
fn f363(x: &s::cli::args::backup::BackupCommand) {
    if let s::cli::args::backup::BackupCommand { .. } = x { }
}
fn f364() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::backup::BackupCommand>() }
fn f365() { let _: &s::cli::args::Table = &s::cli::args::backup::CREATE; }
fn f366() { let _: &s::cli::args::Table = &s::cli::args::backup::PRUNE; }
fn f367() { let _: &s::cli::args::Table = &s::cli::args::backup::VERIFY; }
fn f368() { let _: &s::cli::args::Table = &s::cli::args::bench::BENCH; }
fn f369(x: &s::cli::args::bench::Bench) {
    if let s::cli::args::bench::Bench { kind: a0, pin: a1, json: a2, .. } = x { let _: *const s::cli::args::bench::Workload = a0; let _: *const Option<Vec<u16>> = a1; let _: *const bool = a2; }
}
fn f370() { fn is<T: Clone + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::bench::Bench>() }
fn f371() { let _: &s::cli::args::Table = &s::cli::args::bench::FAILOVER; }
fn f372() { let _: &s::cli::args::Table = &s::cli::args::bench::FANOUT; }
fn f373(x: &s::cli::args::bench::Failover) {
    if let s::cli::args::bench::Failover { runs: a0, hang: a1, at_leader: a2, rate: a3, seconds: a4, .. } = x { let _: *const usize = a0; let _: *const bool = a1; let _: *const bool = a2; let _: *const f64 = a3; let _: *const Option<s::types::Span> = a4; }
}
fn f374() { fn is<T: Clone + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::bench::Failover>() }
fn f375(x: &s::cli::args::bench::Fanout) {
    if let s::cli::args::bench::Fanout { readers: a0, outstanding: a1, size: a2, rate: a3, seconds: a4, .. } = x { let _: *const usize = a0; let _: *const u64 = a1; let _: *const usize = a2; let _: *const Option<f64> = a3; let _: *const s::types::Span = a4; }
}
fn f376() { fn is<T: Clone + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::bench::Fanout>() }
fn f377() { let _: &s::cli::args::Table = &s::cli::args::bench::IDLE; }
fn f378(x: &s::cli::args::bench::Idle) {
    if let s::cli::args::bench::Idle { connections: a0, seconds: a1, .. } = x { let _: *const usize = a0; let _: *const s::types::Span = a1; }
}
fn f379() { fn is<T: Clone + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::bench::Idle>() }
fn f380() { let _: &s::cli::args::Table = &s::cli::args::bench::PUBLISH; }
fn f381(x: &s::cli::args::bench::Publish) {
    if let s::cli::args::bench::Publish { connections: a0, in_flight: a1, size: a2, rooms: a3, rate: a4, seconds: a5, count: a6, .. } = x { let _: *const usize = a0; let _: *const usize = a1; let _: *const usize = a2; let _: *const usize = a3; let _: *const Option<f64> = a4; let _: *const Option<s::types::Span> = a5; let _: *const Option<u64> = a6; }
}
fn f382() { fn is<T: Clone + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::bench::Publish>() }
fn f383(x: &s::cli::args::bench::Workload) {
    if let s::cli::args::bench::Workload::Publish { 0: a0, .. } = x { let _: *const s::cli::args::bench::Publish = a0; }
    if let s::cli::args::bench::Workload::Fanout { 0: a0, .. } = x { let _: *const s::cli::args::bench::Fanout = a0; }
    if let s::cli::args::bench::Workload::Failover { 0: a0, .. } = x { let _: *const s::cli::args::bench::Failover = a0; }
    if let s::cli::args::bench::Workload::Idle { 0: a0, .. } = x { let _: *const s::cli::args::bench::Idle = a0; }
}
fn f384() { fn is<T: Clone + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::bench::Workload>() }
fn f385(x: &s::cli::args::member::MemberCommand) {
    if let s::cli::args::member::MemberCommand { .. } = x { }
}
fn f386() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::member::MemberCommand>() }
fn f387() { let _: &s::cli::args::Table = &s::cli::args::restore::RESTORE; }
fn f388(x: &s::cli::args::restore::RestoreOptions) {
    if let s::cli::args::restore::RestoreOptions { source: a0, config: a1, server_id: a2, data_dir: a3, until: a4, revokes_credentials: a5, json: a6, .. } = x { let _: *const std::path::PathBuf = a0; let _: *const Option<std::path::PathBuf> = a1; let _: *const Option<String> = a2; let _: *const Option<std::path::PathBuf> = a3; let _: *const Option<String> = a4; let _: *const bool = a5; let _: *const bool = a6; }
}
fn f389() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::restore::RestoreOptions>() }
fn f390() { let _: &s::cli::args::Table = &s::cli::args::rooms::DELETE; }
fn f391() { let _: &s::cli::args::Table = &s::cli::args::rooms::LIST; }
fn f392() { let _: &s::cli::args::Table = &s::cli::args::rooms::MOVE; }
fn f393() { let _: &s::cli::args::Table = &s::cli::args::rooms::ROOM; }
fn f394(x: &s::cli::args::rooms::RoomCommand) {
    if let s::cli::args::rooms::RoomCommand { request: a0, json: a1, .. } = x { let _: *const s::model::RoomRequest = a0; let _: *const bool = a1; }
}
fn f395() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::rooms::RoomCommand>() }
fn f396() { let _: &s::cli::args::Table = &s::cli::args::settings::CONFIG; }
fn f397(x: &s::cli::args::settings::ConfigCommand) {
    if let s::cli::args::settings::ConfigCommand { key: a0, value: a1, force: a2, json: a3, .. } = x { let _: *const String = a0; let _: *const Option<String> = a1; let _: *const bool = a2; let _: *const bool = a3; }
}
fn f398() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::settings::ConfigCommand>() }
fn f399() { let _: &s::cli::args::Table = &s::cli::args::settings::GET; }
fn f400() { let _: &s::cli::args::Table = &s::cli::args::settings::SET; }
fn f401() { let _: &s::cli::args::Table = &s::cli::args::setup::INIT; }
fn f402() { let _: &s::cli::args::Table = &s::cli::args::setup::INSTALL; }
fn f403(x: &s::cli::args::setup::InstallOptions) {
    if let s::cli::args::setup::InstallOptions { directory: a0, server_id: a1, root: a2, join: a3, .. } = x { let _: *const std::path::PathBuf = a0; let _: *const Option<String> = a1; let _: *const Option<std::path::PathBuf> = a2; let _: *const Option<s::config::JoinOptions> = a3; }
}
fn f404() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::setup::InstallOptions>() }
fn f405() { let _: &s::cli::args::Table = &s::cli::args::setup::SECRET; }
fn f406(x: &s::cli::args::setup::SetupCommand) {
    if let s::cli::args::setup::SetupCommand::Init { 0: a0, .. } = x { let _: *const s::cli::setup::InitOptions = a0; }
    if let s::cli::args::setup::SetupCommand::Install { 0: a0, .. } = x { let _: *const s::cli::args::setup::InstallOptions = a0; }
    if let s::cli::args::setup::SetupCommand::Secret { 0: a0, .. } = x { let _: *const std::path::PathBuf = a0; }
    if let s::cli::args::setup::SetupCommand::Restore { 0: a0, .. } = x { let _: *const s::cli::args::restore::RestoreOptions = a0; }
    if let s::cli::args::setup::SetupCommand::RotateKey { config: a0, out: a1, json: a2, is_final: a3, .. } = x { let _: *const Option<std::path::PathBuf> = a0; let _: *const Option<std::path::PathBuf> = a1; let _: *const bool = a2; let _: *const bool = a3; }
    if let s::cli::args::setup::SetupCommand::Retire { 0: a0, .. } = x { let _: *const _ = a0; }
    if let s::cli::args::setup::SetupCommand::UndoRetirement { 0: a0, .. } = x { let _: *const _ = a0; }
    if let s::cli::args::setup::SetupCommand::Rejoin { 0: a0, .. } = x { let _: *const _ = a0; }
}
fn f407() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::setup::SetupCommand>() }
fn f408(x: &s::cli::args::syncnet::Args) {
    if let s::cli::args::syncnet::Args { common: a0, command: a1, files: a2, reply_to: a3, listing: a4, .. } = x { let _: *const s::client::settings::ExplicitSettings = a0; let _: *const s::cli::args::syncnet::Command = a1; let _: *const s::cli::args::syncnet::FileArgs = a2; let _: *const Option<s::types::Seq> = a3; let _: *const Option<s::cli::args::syncnet::Listing> = a4; }
}
fn f409() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::syncnet::Args>() }
fn f410() { let _: &s::cli::args::Table = &s::cli::args::syncnet::CHAT; }
fn f411(x: &s::cli::args::syncnet::Command) {
    if let s::cli::args::syncnet::Command::Chat { room: a0, .. } = x { let _: *const Option<String> = a0; }
    if let s::cli::args::syncnet::Command::Own { 0: a0, .. } = x { let _: *const s::cli::args::accounts::AccountCommand = a0; }
    if let s::cli::args::syncnet::Command::Send { room: a0, to: a1, text: a2, id: a3, replace: a4, create: a5, .. } = x { let _: *const String = a0; let _: *const Vec<String> = a1; let _: *const Option<String> = a2; let _: *const Option<String> = a3; let _: *const Option<String> = a4; let _: *const bool = a5; }
    if let s::cli::args::syncnet::Command::Search { words: a0, count: a1, .. } = x { let _: *const Vec<String> = a0; let _: *const u64 = a1; }
    if let s::cli::args::syncnet::Command::Tail { room: a0, from: a1, count: a2, follow: a3, wait: a4, stale: a5, events: a6, until: a7, markdown: a8, .. } = x { let _: *const String = a0; let _: *const s::cli::args::syncnet::TailStart = a1; let _: *const Option<u64> = a2; let _: *const bool = a3; let _: *const bool = a4; let _: *const bool = a5; let _: *const bool = a6; let _: *const Option<String> = a7; let _: *const bool = a8; }
}
fn f412() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::syncnet::Command>() }
fn f413(x: &s::cli::args::syncnet::FileArgs) {
    if let s::cli::args::syncnet::FileArgs { file: a0, name: a1, download: a2, .. } = x { let _: *const Option<std::path::PathBuf> = a0; let _: *const Option<String> = a1; let _: *const Option<std::path::PathBuf> = a2; }
}
fn f414() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::syncnet::FileArgs>() }
fn f415() { let _: &u32 = &s::cli::args::syncnet::LAST_DEFAULT; }
fn f416(x: &s::cli::args::syncnet::Listing) {
    if let s::cli::args::syncnet::Listing::Rooms { .. } = x { }
    if let s::cli::args::syncnet::Listing::Messages { 0: a0, 1: a1, .. } = x { let _: *const String = a0; let _: *const s::model::Selection = a1; }
    if let s::cli::args::syncnet::Listing::Export { room: a0, markdown: a1, .. } = x { let _: *const String = a0; let _: *const bool = a1; }
}
fn f417() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::syncnet::Listing>() }
fn f418() { let _: &s::cli::args::Table = &s::cli::args::syncnet::SEARCH; }
fn f419() { let _: &u64 = &s::cli::args::syncnet::SEARCH_COUNT_DEFAULT; }
fn f420() { let _: &s::cli::args::Table = &s::cli::args::syncnet::SEND; }
fn f421() { let _: &s::cli::args::Table = &s::cli::args::syncnet::TAIL; }
fn f422(x: &s::cli::args::syncnet::TailStart) {
    if let s::cli::args::syncnet::TailStart::After { 0: a0, .. } = x { let _: *const s::types::Seq = a0; }
    if let s::cli::args::syncnet::TailStart::Last { 0: a0, .. } = x { let _: *const u32 = a0; }
    if let s::cli::args::syncnet::TailStart::Since { 0: a0, .. } = x { let _: *const String = a0; }
}
fn f423() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::syncnet::TailStart>() }
fn f424(a0: (impl std::iter::IntoIterator<Item = std::ffi::OsString>)) -> Result<s::cli::args::Parsed<s::cli::args::syncnet::Args>, s::cli::args::UsageError> { s::cli::args::syncnet::parse(a0) }
fn f425(x: &s::cli::args::syncnetctl::Args) {
    if let s::cli::args::syncnetctl::Args { servers: a0, timeout: a1, tls: a2, command: a3, .. } = x { let _: *const Vec<String> = a0; let _: *const s::types::Span = a1; let _: *const Option<s::tls::trust::TlsMode> = a2; let _: *const s::cli::args::syncnetctl::Command = a3; }
}
fn f426() { fn is<T: Clone + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::syncnetctl::Args>() }
fn f427() { let _: &s::cli::args::Table = &s::cli::args::syncnetctl::CERT; }
fn f428() { let _: &s::cli::args::Table = &s::cli::args::syncnetctl::CHECK; }
fn f429(x: &s::cli::args::syncnetctl::Command) {
    if let s::cli::args::syncnetctl::Command::Status { form: a0, .. } = x { let _: *const s::cli::args::syncnetctl::StatusFormat = a0; }
    if let s::cli::args::syncnetctl::Command::Watch { interval: a0, .. } = x { let _: *const s::types::Span = a0; }
    if let s::cli::args::syncnetctl::Command::Lead { server: a0, .. } = x { let _: *const s::types::ServerId = a0; }
    if let s::cli::args::syncnetctl::Command::Member { 0: a0, .. } = x { let _: *const s::cli::args::member::MemberCommand = a0; }
    if let s::cli::args::syncnetctl::Command::Demo { .. } = x { }
    if let s::cli::args::syncnetctl::Command::Verify { directory: a0, json: a1, .. } = x { let _: *const std::path::PathBuf = a0; let _: *const bool = a1; }
    if let s::cli::args::syncnetctl::Command::Dump { directory: a0, json: a1, from: a2, to: a3, .. } = x { let _: *const std::path::PathBuf = a0; let _: *const bool = a1; let _: *const Option<s::types::LogIndex> = a2; let _: *const Option<s::types::LogIndex> = a3; }
    if let s::cli::args::syncnetctl::Command::Admin { admin: a0, json: a1, config: a2, .. } = x { let _: *const s::cli::args::accounts::AdminCommand = a0; let _: *const bool = a1; let _: *const Option<std::path::PathBuf> = a2; }
    if let s::cli::args::syncnetctl::Command::Config { 0: a0, .. } = x { let _: *const s::cli::args::settings::ConfigCommand = a0; }
    if let s::cli::args::syncnetctl::Command::Room { 0: a0, .. } = x { let _: *const s::cli::args::rooms::RoomCommand = a0; }
    if let s::cli::args::syncnetctl::Command::Cert { config: a0, out: a1, json: a2, .. } = x { let _: *const Option<std::path::PathBuf> = a0; let _: *const Option<std::path::PathBuf> = a1; let _: *const bool = a2; }
    if let s::cli::args::syncnetctl::Command::Backup { 0: a0, .. } = x { let _: *const s::cli::args::backup::BackupCommand = a0; }
    if let s::cli::args::syncnetctl::Command::Bench { 0: a0, .. } = x { let _: *const s::cli::args::bench::Bench = a0; }
    if let s::cli::args::syncnetctl::Command::Setup { 0: a0, .. } = x { let _: *const s::cli::args::setup::SetupCommand = a0; }
    if let s::cli::args::syncnetctl::Command::Ready { server_id: a0, .. } = x { let _: *const Option<String> = a0; }
    if let s::cli::args::syncnetctl::Command::ResetTime { force: a0, .. } = x { let _: *const bool = a0; }
    if let s::cli::args::syncnetctl::Command::Alerts { 0: a0, .. } = x { let _: *const _ = a0; }
    if let s::cli::args::syncnetctl::Command::TestEndpoint { 0: a0, .. } = x { let _: *const _ = a0; }
    if let s::cli::args::syncnetctl::Command::TestSso { .. } = x { }
}
fn f430() { fn is<T: Clone + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::syncnetctl::Command>() }
fn f431() { let _: &s::cli::args::Table = &s::cli::args::syncnetctl::DEMO; }
fn f432() { let _: &s::cli::args::Table = &s::cli::args::syncnetctl::DUMP; }
fn f433(x: &s::cli::args::syncnetctl::Invocation) {
    if let s::cli::args::syncnetctl::Invocation { args: a0, config: a1, .. } = x { let _: *const s::cli::args::syncnetctl::Args = a0; let _: *const Option<std::path::PathBuf> = a1; }
}
fn f434() { fn is<T: Clone + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::syncnetctl::Invocation>() }
fn f435() { let _: &s::cli::args::Table = &s::cli::args::syncnetctl::LEAD; }
fn f436() { let _: &s::cli::args::Table = &s::cli::args::syncnetctl::LOG; }
fn f437() { let _: &s::cli::args::Table = &s::cli::args::syncnetctl::MAIN; }
fn f438() { let _: &s::cli::args::Table = &s::cli::args::syncnetctl::READY; }
fn f439() { let _: &s::cli::args::Table = &s::cli::args::syncnetctl::STATUS; }
fn f440(x: &s::cli::args::syncnetctl::StatusFormat) {
    if let s::cli::args::syncnetctl::StatusFormat::Table { .. } = x { }
    if let s::cli::args::syncnetctl::StatusFormat::Json { .. } = x { }
    if let s::cli::args::syncnetctl::StatusFormat::Simple { .. } = x { }
    if let s::cli::args::syncnetctl::StatusFormat::Check { .. } = x { }
}
fn f441() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::syncnetctl::StatusFormat>() }
fn f442() { let _: &s::cli::args::Table = &s::cli::args::syncnetctl::VERIFY; }
fn f443() { let _: &s::cli::args::Table = &s::cli::args::syncnetctl::WATCH; }
fn f444(a0: (impl std::iter::IntoIterator<Item = std::ffi::OsString>)) -> Result<s::cli::args::Parsed<s::cli::args::syncnetctl::Args>, s::cli::args::UsageError> { s::cli::args::syncnetctl::parse(a0) }
fn f445(a0: (impl std::iter::IntoIterator<Item = std::ffi::OsString>)) -> Result<s::cli::args::Parsed<s::cli::args::syncnetctl::Invocation>, s::cli::args::UsageError> { s::cli::args::syncnetctl::parse_invocation(a0) }
fn f446(x: &s::cli::args::syncnetd::Args) {
    if let s::cli::args::syncnetd::Args { config: a0, server_id: a1, data_dir: a2, check_config: a3, init: a4, log_level: a5, log_file: a6, .. } = x { let _: *const Option<std::path::PathBuf> = a0; let _: *const Option<String> = a1; let _: *const Option<std::path::PathBuf> = a2; let _: *const bool = a3; let _: *const bool = a4; let _: *const log::LevelFilter = a5; let _: *const Option<std::path::PathBuf> = a6; }
}
fn f447() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::args::syncnetd::Args>() }
fn f448() { let _: &s::cli::args::Table = &s::cli::args::syncnetd::TABLE; }
fn f449(a0: (impl std::iter::IntoIterator<Item = std::ffi::OsString>)) -> Result<s::cli::args::Parsed<s::cli::args::syncnetd::Args>, s::cli::args::UsageError> { s::cli::args::syncnetd::parse(a0) }
fn f450(a0: (impl std::iter::IntoIterator<Item = std::ffi::OsString>), a1: (impl Fn(&str) -> Option<std::ffi::OsString>)) -> Result<s::cli::args::Parsed<(s::cli::args::syncnetd::Args, Option<s::config::JoinOptions>)>, s::cli::args::UsageError> { s::cli::args::syncnetd::parse_with_join(a0, a1) }
fn f451(a0: &s::cli::args::backup::BackupCommand, a1: &s::cli::args::syncnetctl::Args, a2: Option<&std::path::Path>) -> u8 { s::cli::backup::run(a0, a1, a2) }
fn f452(x: &s::cli::benchmark::BenchError) {
    if let s::cli::benchmark::BenchError { text: a0, code: a1, .. } = x { let _: *const String = a0; let _: *const u8 = a1; }
}
fn f453() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::benchmark::BenchError>() }
fn f454(a0: &s::cli::args::bench::Bench, a1: &s::client::settings::Settings, a2: s::types::Span, a3: s::tls::trust::TlsConnector) -> u8 { s::cli::benchmark::run(a0, a1, a2, a3) }
fn f455(x: &s::cli::commands::ConnectionStatus) {
    if let s::cli::commands::ConnectionStatus { connected: a0, no_quorum: a1, .. } = x { let _: *const bool = a0; let _: *const bool = a1; }
}
fn f456() { fn is<T: Clone + Default + Send + Sync + std::fmt::Debug>() {} is::<s::cli::commands::ConnectionStatus>() }
fn f457(a0: &mut s::cli::commands::ConnectionStatus, a1: &s::client::core::calls::Event) -> Result<(), (u8, String)> { <s::cli::commands::ConnectionStatus>::watch(a0, a1) }
fn f458(a0: &s::cli::commands::ConnectionStatus) -> (u8, String) { <s::cli::commands::ConnectionStatus>::failure(a0) }
fn f459() { let _: &u8 = &s::cli::commands::EXIT_AUTH; }
fn f460() { let _: &u8 = &s::cli::commands::EXIT_NO_QUORUM; }
fn f461() { let _: &u8 = &s::cli::commands::EXIT_OK; }
fn f462() { let _: &u8 = &s::cli::commands::EXIT_REJECTED; }
fn f463() { let _: &u8 = &s::cli::commands::EXIT_UNKNOWN; }
fn f464() { let _: &u8 = &s::cli::commands::EXIT_UNREACHABLE; }
fn f465() { let _: &u8 = &s::cli::commands::EXIT_USAGE; }
fn f466(x: &s::cli::commands::Output) {
    if let s::cli::commands::Output { .. } = x { }
}
fn f467() { fn is<T: Default + Send + Sync>() {} is::<s::cli::commands::Output>() }
fn f468(a0: &mut s::cli::commands::Output, a1: &str) -> Result<(), s::cli::commands::OutputError> { <s::cli::commands::Output>::line(a0, a1) }
fn f469(a0: &mut s::cli::commands::Output) -> Result<(), s::cli::commands::OutputError> { <s::cli::commands::Output>::flush(a0) }
fn f470(x: &s::cli::commands::OutputError) {
    if let s::cli::commands::OutputError::Closed { .. } = x { }
    if let s::cli::commands::OutputError::Failed { 0: a0, .. } = x { let _: *const std::io::Error = a0; }
}
fn f471() { fn is<T: From<std::io::Error> + Send + Sync + std::fmt::Debug>() {} is::<s::cli::commands::OutputError>() }
fn f472(a0: &s::cli::commands::OutputError) -> u8 { <s::cli::commands::OutputError>::code(a0) }
fn f473(a0: s::cli::args::accounts::AccountCommand, a1: s::model::KeySecret, a2: Option<&str>, a3: &str) -> Result<(s::model::AccountRequest, String), s::cli::commands::requester::Failure> { s::cli::commands::accounts::account_request(a0, a1, a2, a3) }
fn f474(a0: s::cli::args::accounts::AdminCommand) -> Result<Option<(s::model::AccountRequest, String)>, s::cli::commands::requester::Failure> { s::cli::commands::accounts::admin_request(a0) }
fn f475(a0: &s::client::target::Operator, a1: &s::tls::trust::TlsConnector, a2: s::cli::args::accounts::AdminCommand, a3: bool, a4: std::time::Duration) -> Result<Vec<String>, s::cli::commands::requester::Failure> { s::cli::commands::accounts::administer(a0, a1, a2, a3, a4) }
fn f476(a0: &s::client::core::calls::Options, a1: &s::tls::trust::TlsConnector, a2: Option<std::time::Duration>) -> Result<(), s::cli::commands::requester::Failure> { s::cli::commands::accounts::check_token(a0, a1, a2) }
fn f477(a0: &s::model::AccountResponse, a1: &str, a2: bool) -> Vec<String> { s::cli::commands::accounts::format_response(a0, a1, a2) }
fn f478(a0: &s::client::core::calls::Options, a1: &s::tls::trust::TlsConnector, a2: Option<std::time::Duration>) -> Result<s::model::AccountResponse, s::cli::commands::requester::Failure> { s::cli::commands::accounts::list_accounts(a0, a1, a2) }
fn f479(a0: s::cli::args::accounts::AccountCommand, a1: &s::client::settings::ExplicitSettings, a2: &s::client::settings::Environment, a3: Option<std::time::Duration>) -> Result<Vec<String>, s::cli::commands::requester::Failure> { s::cli::commands::accounts::run_own(a0, a1, a2, a3) }
fn f480(a0: s::client::core::calls::Options, a1: s::tls::trust::TlsConnector, a2: s::model::AccountRequest, a3: Option<std::time::Duration>) -> Result<s::model::AccountResponse, s::cli::commands::requester::Failure> { s::cli::commands::accounts::send_request(a0, a1, a2, a3) }
fn f481(x: &s::cli::commands::backlog::Backlog) {
    if let s::cli::commands::backlog::Backlog { keeps_replaced: a0, .. } = x { let _: *const bool = a0; }
}
fn f482() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::commands::backlog::Backlog>() }
fn f483(a0: s::types::Position) -> s::cli::commands::backlog::Backlog { <s::cli::commands::backlog::Backlog>::new(a0) }
fn f484(a0: &mut s::cli::commands::backlog::Backlog, a1: s::model::RoomEvent<'static>) -> Vec<s::model::RoomEvent<'static>> { <s::cli::commands::backlog::Backlog>::push(a0, a1) }
fn f485(a0: &mut s::cli::commands::backlog::Backlog) -> Vec<s::model::RoomEvent<'static>> { <s::cli::commands::backlog::Backlog>::finish(a0) }
fn f486(a0: &mut s::model::RoomEvent<'_>, a1: &str, a2: &str) { s::cli::commands::backlog::edit(a0, a1, a2) }
fn f487(a0: &s::model::RoomEvent<'_>, a1: &s::model::RoomEvent<'_>) -> bool { s::cli::commands::backlog::replaces(a0, a1) }
fn f488(x: &s::cli::commands::chat::input::ChatInput) {
    if let s::cli::commands::chat::input::ChatInput::Nothing { .. } = x { }
    if let s::cli::commands::chat::input::ChatInput::Text { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::cli::commands::chat::input::ChatInput::Create { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::cli::commands::chat::input::ChatInput::Join { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::cli::commands::chat::input::ChatInput::Leave { 0: a0, .. } = x { let _: *const Option<String> = a0; }
    if let s::cli::commands::chat::input::ChatInput::Rooms { .. } = x { }
    if let s::cli::commands::chat::input::ChatInput::Who { 0: a0, .. } = x { let _: *const Option<String> = a0; }
    if let s::cli::commands::chat::input::ChatInput::WhereAmI { .. } = x { }
    if let s::cli::commands::chat::input::ChatInput::History { 0: a0, .. } = x { let _: *const u32 = a0; }
    if let s::cli::commands::chat::input::ChatInput::Topic { 0: a0, .. } = x { let _: *const Option<String> = a0; }
    if let s::cli::commands::chat::input::ChatInput::Name { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::cli::commands::chat::input::ChatInput::Private { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::cli::commands::chat::input::ChatInput::Tell { 0: a0, 1: a1, .. } = x { let _: *const Vec<String> = a0; let _: *const String = a1; }
    if let s::cli::commands::chat::input::ChatInput::Place { 0: a0, 1: a1, .. } = x { let _: *const String = a0; let _: *const Option<s::model::RoomRole> = a1; }
    if let s::cli::commands::chat::input::ChatInput::Title { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::cli::commands::chat::input::ChatInput::Archive { 0: a0, .. } = x { let _: *const bool = a0; }
    if let s::cli::commands::chat::input::ChatInput::Delete { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::cli::commands::chat::input::ChatInput::Amend { 0: a0, 1: a1, .. } = x { let _: *const s::model::Amendment<'static> = a0; let _: *const String = a1; }
    if let s::cli::commands::chat::input::ChatInput::Notifications { 0: a0, .. } = x { let _: *const s::cli::commands::chat::input::NotificationCommand = a0; }
    if let s::cli::commands::chat::input::ChatInput::File { 0: a0, .. } = x { let _: *const s::cli::commands::chat::input::FileCommand = a0; }
    if let s::cli::commands::chat::input::ChatInput::Reply { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::cli::commands::chat::input::ChatInput::Messages { 0: a0, .. } = x { let _: *const s::cli::commands::chat::input::MessageCommand = a0; }
    if let s::cli::commands::chat::input::ChatInput::Me { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::cli::commands::chat::input::ChatInput::Users { .. } = x { }
    if let s::cli::commands::chat::input::ChatInput::Since { 0: a0, .. } = x { let _: *const Option<s::types::Span> = a0; }
    if let s::cli::commands::chat::input::ChatInput::SinceTime { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::cli::commands::chat::input::ChatInput::Search { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::cli::commands::chat::input::ChatInput::Ping { .. } = x { }
    if let s::cli::commands::chat::input::ChatInput::Status { .. } = x { }
    if let s::cli::commands::chat::input::ChatInput::Help { .. } = x { }
    if let s::cli::commands::chat::input::ChatInput::HelpOn { 0: a0, .. } = x { let _: *const &'static str = a0; }
    if let s::cli::commands::chat::input::ChatInput::Quit { .. } = x { }
    if let s::cli::commands::chat::input::ChatInput::Wrong { 0: a0, .. } = x { let _: *const String = a0; }
}
fn f489() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::commands::chat::input::ChatInput>() }
fn f490(a0: &s::cli::commands::chat::input::ChatInput) -> bool { <s::cli::commands::chat::input::ChatInput>::needs_room(a0) }
fn f491(x: &s::cli::commands::chat::input::FileCommand) {
    if let s::cli::commands::chat::input::FileCommand::Upload { path: a0, text: a1, .. } = x { let _: *const String = a0; let _: *const String = a1; }
    if let s::cli::commands::chat::input::FileCommand::Download { number: a0, directory: a1, .. } = x { let _: *const Option<u64> = a0; let _: *const String = a1; }
    if let s::cli::commands::chat::input::FileCommand::Cancel { .. } = x { }
    if let s::cli::commands::chat::input::FileCommand::List { .. } = x { }
    if let s::cli::commands::chat::input::FileCommand::ListMore { .. } = x { }
    if let s::cli::commands::chat::input::FileCommand::Delete { 0: a0, .. } = x { let _: *const Vec<u64> = a0; }
}
fn f492() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::commands::chat::input::FileCommand>() }
fn f493() { let _: &&str = &s::cli::commands::chat::input::HELP; }
fn f494(x: &s::cli::commands::chat::input::MessageCommand) {
    if let s::cli::commands::chat::input::MessageCommand::ReplyTo { words: a0, text: a1, .. } = x { let _: *const String = a0; let _: *const String = a1; }
    if let s::cli::commands::chat::input::MessageCommand::Thread { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::cli::commands::chat::input::MessageCommand::Pin { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::cli::commands::chat::input::MessageCommand::Unpin { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::cli::commands::chat::input::MessageCommand::Pins { .. } = x { }
    if let s::cli::commands::chat::input::MessageCommand::Older { .. } = x { }
    if let s::cli::commands::chat::input::MessageCommand::Newer { .. } = x { }
    if let s::cli::commands::chat::input::MessageCommand::Around { 0: a0, .. } = x { let _: *const s::types::Seq = a0; }
    if let s::cli::commands::chat::input::MessageCommand::Delete { 0: a0, .. } = x { let _: *const s::types::Seq = a0; }
}
fn f495() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::commands::chat::input::MessageCommand>() }
fn f496(x: &s::cli::commands::chat::input::NotificationCommand) {
    if let s::cli::commands::chat::input::NotificationCommand::Alerts { .. } = x { }
    if let s::cli::commands::chat::input::NotificationCommand::CloseAlerts { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::cli::commands::chat::input::NotificationCommand::Inbox { .. } = x { }
    if let s::cli::commands::chat::input::NotificationCommand::ShowLevel { .. } = x { }
    if let s::cli::commands::chat::input::NotificationCommand::SetLevel { 0: a0, .. } = x { let _: *const Option<s::model::NotificationLevel> = a0; }
    if let s::cli::commands::chat::input::NotificationCommand::ShowEscalation { .. } = x { }
    if let s::cli::commands::chat::input::NotificationCommand::SetEscalation { 0: a0, 1: a1, .. } = x { let _: *const s::types::Span = a0; let _: *const Vec<String> = a1; }
    if let s::cli::commands::chat::input::NotificationCommand::Configure { 0: a0, .. } = x { let _: *const _ = a0; }
    if let s::cli::commands::chat::input::NotificationCommand::ShowOnCall { .. } = x { }
    if let s::cli::commands::chat::input::NotificationCommand::Monitors { .. } = x { }
    if let s::cli::commands::chat::input::NotificationCommand::Destinations { 0: a0, .. } = x { let _: *const _ = a0; }
    if let s::cli::commands::chat::input::NotificationCommand::CheckDestinations { .. } = x { }
    if let s::cli::commands::chat::input::NotificationCommand::Reopen { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::cli::commands::chat::input::NotificationCommand::ReopenMessage { 0: a0, 1: a1, .. } = x { let _: *const s::types::Seq = a0; let _: *const String = a1; }
}
fn f497() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::commands::chat::input::NotificationCommand>() }
fn f498(a0: &str) -> s::cli::commands::chat::input::ChatInput { s::cli::commands::chat::input::parse(a0) }
fn f499(x: &s::cli::commands::chat::model::ChatModel) {
    if let s::cli::commands::chat::model::ChatModel { is_recorded: a0, .. } = x { let _: *const bool = a0; }
}
fn f500() { fn is<T: Clone + Send + Sync + std::fmt::Debug>() {} is::<s::cli::commands::chat::model::ChatModel>() }
fn f501(a0: &mut s::cli::commands::chat::model::ChatModel, a1: s::client::core::calls::Event) { <s::cli::commands::chat::model::ChatModel>::handle_event(a0, a1) }
fn f502(a0: String, a1: String, a2: s::cli::commands::render::Style, a3: s::cli::commands::time::LocalClock) -> s::cli::commands::chat::model::ChatModel { <s::cli::commands::chat::model::ChatModel>::new(a0, a1, a2, a3) }
fn f503(a0: &mut s::cli::commands::chat::model::ChatModel) -> Option<s::cli::commands::chat::model::Effect> { <s::cli::commands::chat::model::ChatModel>::poll(a0) }
fn f504(a0: &s::cli::commands::chat::model::ChatModel) -> bool { <s::cli::commands::chat::model::ChatModel>::is_quitting(a0) }
fn f505(a0: &s::cli::commands::chat::model::ChatModel) -> u8 { <s::cli::commands::chat::model::ChatModel>::abort_code(a0) }
fn f506(a0: &s::cli::commands::chat::model::ChatModel) -> usize { <s::cli::commands::chat::model::ChatModel>::pending(a0) }
fn f507(a0: &mut s::cli::commands::chat::model::ChatModel, a1: &str) { <s::cli::commands::chat::model::ChatModel>::handle_line(a0, a1) }
fn f508(a0: &mut s::cli::commands::chat::model::ChatModel) { <s::cli::commands::chat::model::ChatModel>::quit(a0) }
fn f509(a0: &mut s::cli::commands::chat::model::ChatModel, a1: s::client::core::calls::Ticket) { <s::cli::commands::chat::model::ChatModel>::outbox_full(a0, a1) }
fn f510(a0: &mut s::cli::commands::chat::model::ChatModel) { <s::cli::commands::chat::model::ChatModel>::report_slow(a0) }
fn f511(a0: &s::cli::commands::chat::model::ChatModel) -> bool { <s::cli::commands::chat::model::ChatModel>::has_deferred(a0) }
fn f512(x: &s::cli::commands::chat::model::Effect) {
    if let s::cli::commands::chat::model::Effect::Print { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::cli::commands::chat::model::Effect::Message { 0: a0, 1: a1, .. } = x { let _: *const (s::types::RoomId, s::types::Seq) = a0; let _: *const String = a1; }
    if let s::cli::commands::chat::model::Effect::Rewrite { of: a0, line: a1, or: a2, .. } = x { let _: *const (s::types::RoomId, s::types::Seq) = a0; let _: *const String = a1; let _: *const Box<s::cli::commands::chat::model::Effect> = a2; }
    if let s::cli::commands::chat::model::Effect::Call { 0: a0, .. } = x { let _: *const s::client::core::calls::Call = a0; }
    if let s::cli::commands::chat::model::Effect::Quit { 0: a0, .. } = x { let _: *const u8 = a0; }
}
fn f513() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::commands::chat::model::Effect>() }
fn f514() -> bool { s::cli::commands::chat::terminal::is_interactive() }
fn f515(a0: s::client::core::calls::Options, a1: s::tls::trust::TlsConnector, a2: String, a3: s::cli::commands::render::Style, a4: Option<std::path::PathBuf>) -> u8 { s::cli::commands::chat::terminal::run(a0, a1, a2, a3, a4) }
fn f516(a0: (impl Fn() + Send + 'static)) -> std::io::Result<crossbeam_channel::Receiver<()>> { s::cli::commands::interrupts(a0) }
fn f517(a0: &str, a1: s::types::Seq, a2: s::types::Seq) -> String { s::cli::commands::json::gap(a0, a1, a2) }
fn f518(a0: u64, a1: &str, a2: &str, a3: &str) -> String { s::cli::commands::json::rejected(a0, a1, a2, a3) }
fn f519(a0: &str, a1: &s::model::RoomEvent<'_>) -> String { s::cli::commands::json::room_event(a0, a1) }
fn f520(a0: u64, a1: &str, a2: s::types::Seq, a3: s::types::Lamport) -> String { s::cli::commands::json::sent(a0, a1, a2, a3) }
fn f521(a0: &s::model::ServerAddress) -> String { s::cli::commands::leader_excluded_warning(a0) }
fn f522(x: &s::cli::commands::lines::InputLine) {
    if let s::cli::commands::lines::InputLine { number: a0, text: a1, .. } = x { let _: *const u64 = a0; let _: *const Result<s::util::plain_text::PlainText, s::util::plain_text::InvalidText> = a1; }
}
fn f523() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::commands::lines::InputLine>() }
fn f524(x: &s::cli::commands::lines::LineSplitter) {
    if let s::cli::commands::lines::LineSplitter { .. } = x { }
}
fn f525() { fn is<T: Clone + Default + Send + Sync + std::fmt::Debug>() {} is::<s::cli::commands::lines::LineSplitter>() }
fn f526(a0: &mut s::cli::commands::lines::LineSplitter, a1: &[u8], a2: &mut (impl FnMut(u64, Result<s::util::plain_text::PlainText, s::util::plain_text::InvalidText>) -> bool)) -> bool { <s::cli::commands::lines::LineSplitter>::feed(a0, a1, a2) }
fn f527(a0: &mut s::cli::commands::lines::LineSplitter, a1: &mut (impl FnMut(u64, Result<s::util::plain_text::PlainText, s::util::plain_text::InvalidText>) -> bool)) { <s::cli::commands::lines::LineSplitter>::finish(a0, a1) }
fn f528() -> std::io::Result<crossbeam_channel::Receiver<std::io::Result<s::cli::commands::lines::InputLine>>> { s::cli::commands::lines::stdin() }
fn f529(x: &s::cli::commands::listing::Format) {
    if let s::cli::commands::listing::Format::Json { .. } = x { }
    if let s::cli::commands::listing::Format::Piped { .. } = x { }
    if let s::cli::commands::listing::Format::Terminal { 0: a0, .. } = x { let _: *const s::cli::commands::render::Style = a0; }
}
fn f530() { fn is<T: Clone + Copy + Send + Sync + std::fmt::Debug>() {} is::<s::cli::commands::listing::Format>() }
fn f531(a0: &s::client::core::calls::Options, a1: &s::tls::trust::TlsConnector, a2: String, a3: Option<std::time::Duration>) -> Result<String, s::cli::commands::requester::Failure> { s::cli::commands::listing::resolve_room(a0, a1, a2, a3) }
fn f532(a0: s::client::core::calls::Options, a1: s::tls::trust::TlsConnector, a2: &s::cli::args::syncnet::Listing, a3: s::cli::commands::listing::Format, a4: Option<std::time::Duration>) -> u8 { s::cli::commands::listing::run(a0, a1, a2, a3, a4) }
fn f533(a0: &str) { s::cli::commands::print_error(a0) }
fn f534(a0: s::model::ErrorCode) -> u8 { s::cli::commands::rejection_code(a0) }
fn f535(a0: &s::client::target::Target) { s::cli::commands::remembering::keep_up_to_date(a0) }
fn f536(x: &s::cli::commands::render::Style) {
    if let s::cli::commands::render::Style { colour: a0, .. } = x { let _: *const bool = a0; }
}
fn f537() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::commands::render::Style>() }
fn f538(a0: bool, a1: Option<&std::ffi::OsStr>) -> s::cli::commands::render::Style { <s::cli::commands::render::Style>::new(a0, a1) }
fn f539(a0: s::cli::commands::render::Style, a1: &str) -> String { <s::cli::commands::render::Style>::name(a0, a1) }
fn f540(a0: s::cli::commands::render::Style, a1: &str) -> String { <s::cli::commands::render::Style>::dim(a0, a1) }
fn f541(a0: s::cli::commands::render::Style, a1: String, a2: &s::model::RoomEvent<'_>) -> String { <s::cli::commands::render::Style>::event_line(a0, a1, a2) }
fn f542(a0: s::cli::commands::render::Style, a1: String, a2: &s::model::RoomEvent<'_>, a3: &str) -> String { <s::cli::commands::render::Style>::event_line_with_target(a0, a1, a2, a3) }
fn f543<const N: usize>(a0: &[[String; N]]) -> (Vec<String>, usize) { s::cli::commands::render::columns(a0) }
fn f544(a0: &str) -> String { s::cli::commands::render::excerpt(a0) }
fn f545(a0: &str) -> String { s::cli::commands::render::markdown(a0) }
fn f546(a0: &str, a1: usize) -> String { s::cli::commands::render::padded(a0, a1) }
fn f547(a0: &str) -> String { s::cli::commands::render::sanitize(a0) }
fn f548(a0: &str) -> String { s::cli::commands::render::sanitize_lines(a0) }
fn f549(a0: u64) -> String { s::cli::commands::render::time_of_day(a0) }
fn f550(x: s::cli::commands::requester::Failure) { let _: (u8, String) = x; }
fn f551(x: &s::cli::commands::requester::Requester) {
    if let s::cli::commands::requester::Requester { .. } = x { }
}
fn f552() { fn is<T: Send + Sync>() {} is::<s::cli::commands::requester::Requester>() }
fn f553(a0: s::client::core::calls::Options, a1: s::tls::trust::TlsConnector, a2: Option<std::time::Duration>) -> Result<s::cli::commands::requester::Requester, s::cli::commands::requester::Failure> { <s::cli::commands::requester::Requester>::start(a0, a1, a2) }
fn f554(a0: &mut s::cli::commands::requester::Requester, a1: s::client::core::calls::Query) -> Result<s::client::core::calls::Event, s::cli::commands::requester::Failure> { <s::cli::commands::requester::Requester>::query(a0, a1) }
fn f555(a0: &s::client::target::Operator, a1: s::tls::trust::TlsConnector, a2: s::cli::args::rooms::RoomCommand, a3: std::time::Duration) -> Result<String, s::cli::commands::requester::Failure> { s::cli::commands::rooms::run(a0, a1, a2, a3) }
fn f556(x: &s::cli::commands::search::SearchOutput) {
    if let s::cli::commands::search::SearchOutput { count: a0, json: a1, clock: a2, style: a3, .. } = x { let _: *const u64 = a0; let _: *const bool = a1; let _: *const Option<s::cli::commands::time::LocalClock> = a2; let _: *const s::cli::commands::render::Style = a3; }
}
fn f557() { fn is<T: Clone + Send + Sync + std::fmt::Debug>() {} is::<s::cli::commands::search::SearchOutput>() }
fn f558(a0: &s::model::Hit, a1: &mut s::cli::commands::time::LocalClock, a2: s::cli::commands::render::Style) -> Vec<String> { s::cli::commands::search::lines(a0, a1, a2) }
fn f559(a0: &[String], a1: &s::cli::commands::time::LocalClock, a2: jiff::Timestamp) -> Result<s::model::Search, String> { s::cli::commands::search::parse_query(a0, a1, a2) }
fn f560(a0: s::client::core::calls::Options, a1: s::tls::trust::TlsConnector, a2: &s::model::Search, a3: s::cli::commands::search::SearchOutput, a4: Option<std::time::Duration>) -> u8 { s::cli::commands::search::run(a0, a1, a2, a3, a4) }
fn f561(a0: &str) -> Vec<String> { s::cli::commands::search::split(a0) }
fn f562(x: &s::cli::commands::send::SendOptions) {
    if let s::cli::commands::send::SendOptions { room: a0, to: a1, text: a2, id: a3, replace: a4, create: a5, json: a6, timeout: a7, .. } = x { let _: *const String = a0; let _: *const Vec<String> = a1; let _: *const Option<String> = a2; let _: *const Option<String> = a3; let _: *const Option<String> = a4; let _: *const bool = a5; let _: *const bool = a6; let _: *const Option<std::time::Duration> = a7; }
}
fn f563() { fn is<T: Clone + Send + Sync + std::fmt::Debug>() {} is::<s::cli::commands::send::SendOptions>() }
fn f564(a0: s::client::core::calls::Options, a1: s::tls::trust::TlsConnector, a2: s::cli::commands::send::SendOptions) -> u8 { s::cli::commands::send::run(a0, a1, a2) }
fn f565(a0: s::client::core::calls::Options, a1: s::tls::trust::TlsConnector, a2: s::cli::commands::send::SendOptions, a3: Option<s::types::Seq>) -> u8 { s::cli::commands::send::run_reply(a0, a1, a2, a3) }
fn f566(a0: s::client::core::calls::Options, a1: s::tls::trust::TlsConnector, a2: &s::cli::commands::send::SendOptions, a3: Option<s::types::Seq>, a4: &std::path::Path, a5: Option<&str>) -> u8 { s::cli::commands::send_file::run(a0, a1, a2, a3, a4, a5) }
fn f567(x: &s::cli::commands::settings::Report) {
    if let s::cli::commands::settings::Report { text: a0, warnings: a1, .. } = x { let _: *const String = a0; let _: *const Vec<String> = a1; }
}
fn f568() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::commands::settings::Report>() }
fn f569(a0: &s::client::target::Operator, a1: s::tls::trust::TlsConnector, a2: s::cli::args::settings::ConfigCommand, a3: std::time::Duration) -> Result<s::cli::commands::settings::Report, s::cli::commands::requester::Failure> { s::cli::commands::settings::run(a0, a1, a2, a3) }
fn f570() -> bool { s::cli::commands::stdout_is_closed() }
fn f571(x: &s::cli::commands::tail::StartPosition) {
    if let s::cli::commands::tail::StartPosition::After { 0: a0, .. } = x { let _: *const s::types::Seq = a0; }
    if let s::cli::commands::tail::StartPosition::Last { 0: a0, .. } = x { let _: *const u32 = a0; }
    if let s::cli::commands::tail::StartPosition::Since { 0: a0, .. } = x { let _: *const u64 = a0; }
}
fn f572() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::commands::tail::StartPosition>() }
fn f573(x: &s::cli::commands::tail::TailOptions) {
    if let s::cli::commands::tail::TailOptions { room: a0, begin: a1, count: a2, follow: a3, wait: a4, stale: a5, events: a6, until: a7, markdown: a8, json: a9, clock: a10, style: a11, timeout: a12, .. } = x { let _: *const String = a0; let _: *const s::cli::commands::tail::StartPosition = a1; let _: *const Option<u64> = a2; let _: *const bool = a3; let _: *const bool = a4; let _: *const bool = a5; let _: *const bool = a6; let _: *const Option<u64> = a7; let _: *const bool = a8; let _: *const bool = a9; let _: *const Option<s::cli::commands::time::LocalClock> = a10; let _: *const s::cli::commands::render::Style = a11; let _: *const Option<std::time::Duration> = a12; }
}
fn f574() { fn is<T: Clone + Send + Sync + std::fmt::Debug>() {} is::<s::cli::commands::tail::TailOptions>() }
fn f575(a0: s::client::core::calls::Options, a1: s::tls::trust::TlsConnector, a2: s::cli::commands::tail::TailOptions) -> u8 { s::cli::commands::tail::run(a0, a1, a2) }
fn f576(a0: s::client::core::calls::Options, a1: s::tls::trust::TlsConnector, a2: s::cli::commands::tail::TailOptions, a3: &std::path::Path) -> u8 { s::cli::commands::tail::run_with_downloads(a0, a1, a2, a3) }
fn f577(x: &s::cli::commands::time::LocalClock) {
    if let s::cli::commands::time::LocalClock { .. } = x { }
}
fn f578() { fn is<T: Clone + Send + Sync + std::fmt::Debug>() {} is::<s::cli::commands::time::LocalClock>() }
fn f579() -> s::cli::commands::time::LocalClock { <s::cli::commands::time::LocalClock>::local() }
fn f580() -> s::cli::commands::time::LocalClock { <s::cli::commands::time::LocalClock>::for_reports() }
fn f581(a0: jiff::tz::TimeZone, a1: jiff::Timestamp) -> s::cli::commands::time::LocalClock { <s::cli::commands::time::LocalClock>::new(a0, a1) }
fn f582(a0: &mut s::cli::commands::time::LocalClock, a1: u64) -> (Option<String>, String) { <s::cli::commands::time::LocalClock>::format(a0, a1) }
fn f583(a0: &s::cli::commands::time::LocalClock, a1: &str, a2: jiff::Timestamp, a3: Option<u64>) -> Option<u64> { <s::cli::commands::time::LocalClock>::parse_time(a0, a1, a2, a3) }
fn f584(a0: &s::cli::commands::time::LocalClock, a1: &str, a2: jiff::Timestamp, a3: Option<u64>) -> Result<u64, String> { <s::cli::commands::time::LocalClock>::parse_option(a0, a1, a2, a3) }
fn f585(a0: &s::cli::commands::time::LocalClock, a1: &str, a2: jiff::Timestamp, a3: Option<u64>) -> Result<std::ops::Range<u64>, String> { <s::cli::commands::time::LocalClock>::parse_period(a0, a1, a2, a3) }
fn f586(a0: u64) -> String { s::cli::commands::time::format_duration(a0) }
fn f587(a0: u64) -> String { s::cli::commands::time::format_utc(a0) }
fn f588() -> u64 { s::cli::commands::time::now_ms() }
fn f589(a0: u64) -> String { s::cli::commands::time::rfc3339(a0) }
fn f590(x: &s::cli::commands::timeline::Message) {
    if let s::cli::commands::timeline::Message { item: a0, first: a1, reminded: a2, .. } = x { let _: *const s::model::RoomEvent<'static> = a0; let _: *const s::types::Seq = a1; let _: *const Option<s::types::Seq> = a2; }
}
fn f591() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::commands::timeline::Message>() }
fn f592(a0: &s::cli::commands::timeline::Message) -> String { <s::cli::commands::timeline::Message>::text(a0) }
fn f593(a0: &s::cli::commands::timeline::Message, a1: &str, a2: &str) -> bool { <s::cli::commands::timeline::Message>::has_reaction(a0, a1, a2) }
fn f594(a0: &s::cli::commands::timeline::Message, a1: String, a2: s::cli::commands::render::Style) -> String { <s::cli::commands::timeline::Message>::line(a0, a1, a2) }
fn f595(x: &s::cli::commands::timeline::Timeline) {
    if let s::cli::commands::timeline::Timeline { .. } = x { }
}
fn f596() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::commands::timeline::Timeline>() }
fn f597<'this>(a0: &'this mut s::cli::commands::timeline::Timeline, a1: &s::model::RoomEvent<'static>) -> Option<&'this s::cli::commands::timeline::Message> { <s::cli::commands::timeline::Timeline>::record(a0, a1) }
fn f598(a0: &s::cli::commands::timeline::Timeline, a1: &s::model::RoomEvent<'_>) -> String { <s::cli::commands::timeline::Timeline>::describe_target(a0, a1) }
fn f599<'this>(a0: &'this s::cli::commands::timeline::Timeline, a1: &str) -> (impl std::iter::Iterator<Item = &'this s::cli::commands::timeline::Message>) { <s::cli::commands::timeline::Timeline>::matching(a0, a1) }
fn f600(a0: Option<s::types::Span>, a1: Option<std::time::Duration>) -> Option<std::time::Duration> { s::cli::commands::timeout(a0, a1) }
fn f601(a0: s::client::core::calls::DeliveryStatus) -> u8 { s::cli::commands::timeout_code(a0) }
fn f602() { let _: &&str = &s::cli::setup::CONFIG_FILE; }
fn f603(x: &s::cli::setup::InitOptions) {
    if let s::cli::setup::InitOptions { directory: a0, hosts: a1, name: a2, extra_names: a3, public_url: a4, listen: a5, port: a6, .. } = x { let _: *const std::path::PathBuf = a0; let _: *const Vec<String> = a1; let _: *const String = a2; let _: *const Vec<String> = a3; let _: *const Option<String> = a4; let _: *const Option<std::net::IpAddr> = a5; let _: *const u16 = a6; }
}
fn f604() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::setup::InitOptions>() }
fn f605(a0: std::path::PathBuf, a1: Vec<String>) -> s::cli::setup::InitOptions { <s::cli::setup::InitOptions>::new(a0, a1) }
fn f606(x: &s::cli::setup::NewCluster) {
    if let s::cli::setup::NewCluster { pin: a0, config: a1, .. } = x { let _: *const s::tls::pin::Pin = a0; let _: *const s::config::Config = a1; }
}
fn f607() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::setup::NewCluster>() }
fn f608(x: &s::cli::setup::Report) {
    if let s::cli::setup::Report { text: a0, warnings: a1, .. } = x { let _: *const String = a0; let _: *const Vec<String> = a1; }
}
fn f609() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::setup::Report>() }
fn f610(x: &s::cli::setup::SetupError) {
    if let s::cli::setup::SetupError::Invalid { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::cli::setup::SetupError::Failed { 0: a0, .. } = x { let _: *const String = a0; }
}
fn f611() { fn is<T: Clone + Eq + From<s::config::ConfigError> + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display>() {} is::<s::cli::setup::SetupError>() }
fn f612(a0: &s::cli::setup::SetupError) -> u8 { <s::cli::setup::SetupError>::code(a0) }
fn f613(a0: Option<&std::path::Path>, a1: Option<&std::path::Path>, a2: bool) -> Result<s::cli::setup::Report, s::cli::setup::SetupError> { s::cli::setup::cert(a0, a1, a2) }
fn f614() -> Result<Option<String>, s::cli::setup::SetupError> { s::cli::setup::ensure_configuration() }
fn f615(a0: &s::cli::setup::InitOptions) -> Result<s::cli::setup::NewCluster, s::cli::setup::SetupError> { s::cli::setup::init(a0) }
fn f616(a0: &s::cli::args::setup::SetupCommand) -> Result<s::cli::setup::Report, s::cli::setup::SetupError> { s::cli::setup::run(a0) }
fn f617() -> Result<std::path::PathBuf, String> { s::cli::status::demo::daemon_path() }
fn f618(a0: &[String], a1: (impl FnMut(&str))) -> Result<(), String> { s::cli::status::demo::run(a0, a1) }
fn f619(x: &s::cli::status::health::Health) {
    if let s::cli::status::health::Health::Healthy { .. } = x { }
    if let s::cli::status::health::Health::Degraded { .. } = x { }
    if let s::cli::status::health::Health::NoQuorum { .. } = x { }
    if let s::cli::status::health::Health::Unknown { .. } = x { }
    if let s::cli::status::health::Health::Critical { .. } = x { }
}
fn f620() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::status::health::Health>() }
const fn f621(a0: s::cli::status::health::Health) -> &'static str { <s::cli::status::health::Health>::name(a0) }
const fn f622(a0: s::cli::status::health::Health) -> &'static str { <s::cli::status::health::Health>::title(a0) }
const fn f623(a0: s::cli::status::health::Health) -> &'static str { <s::cli::status::health::Health>::state(a0) }
const fn f624(a0: s::cli::status::health::Health) -> u8 { <s::cli::status::health::Health>::exit_code(a0) }
fn f625() { let _: &u64 = &s::cli::status::health::LAG_MAX; }
fn f626(x: &s::cli::status::health::ServerRow) {
    if let s::cli::status::health::ServerRow { name: a0, address: a1, ring: a2, heartbeat_port: a3, answer: a4, reached_at: a5, .. } = x { let _: *const String = a0; let _: *const String = a1; let _: *const Option<u16> = a2; let _: *const Option<u16> = a3; let _: *const Option<s::model::StatusRow> = a4; let _: *const Option<s::cli::status::query::Endpoint> = a5; }
}
fn f627() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::status::health::ServerRow>() }
fn f628(a0: &s::model::ServerAddress, a1: Option<s::model::StatusRow>) -> s::cli::status::health::ServerRow { <s::cli::status::health::ServerRow>::known(a0, a1) }
fn f629(a0: &str) -> s::cli::status::health::ServerRow { <s::cli::status::health::ServerRow>::unknown(a0) }
fn f630(x: &s::cli::status::health::Verdict) {
    if let s::cli::status::health::Verdict { health: a0, reason: a1, .. } = x { let _: *const s::cli::status::health::Health = a0; let _: *const String = a1; }
}
fn f631() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::fmt::Display>() {} is::<s::cli::status::health::Verdict>() }
fn f632(a0: &[s::cli::status::health::ServerRow]) -> s::cli::status::health::Verdict { s::cli::status::health::evaluate(a0) }
fn f633(a0: &s::cli::args::member::MemberCommand, a1: &[String], a2: s::types::Span, a3: &s::cli::status::query::StatusClient, a4: &mut (dyn FnMut(&str))) -> Result<String, s::client::members::JoinError> { s::cli::status::members::run(a0, a1, a2, a3, a4) }
fn f634(x: &s::cli::status::query::Endpoint) {
    if let s::cli::status::query::Endpoint { address: a0, socket: a1, .. } = x { let _: *const String = a0; let _: *const Option<std::net::SocketAddr> = a1; }
}
fn f635() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::status::query::Endpoint>() }
fn f636(x: &s::cli::status::query::QueryError) {
    if let s::cli::status::query::QueryError::Unreachable { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::cli::status::query::QueryError::Timeout { .. } = x { }
    if let s::cli::status::query::QueryError::NotOurs { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::cli::status::query::QueryError::Refused { 0: a0, .. } = x { let _: *const String = a0; }
}
fn f637() { fn is<T: Clone + Eq + From<std::io::Error> + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display>() {} is::<s::cli::status::query::QueryError>() }
fn f638(x: &s::cli::status::query::StatusClient) {
    if let s::cli::status::query::StatusClient { trust: a0, key: a1, .. } = x { let _: *const s::tls::trust::TlsConnector = a0; let _: *const s::model::KeySecret = a1; }
}
fn f639() { fn is<T: Clone + Send + Sync + std::fmt::Debug>() {} is::<s::cli::status::query::StatusClient>() }
fn f640(a0: s::tls::trust::TlsConnector) -> s::cli::status::query::StatusClient { <s::cli::status::query::StatusClient>::guest(a0) }
fn f641(x: &s::cli::status::query::StatusResponse) {
    if let s::cli::status::query::StatusResponse { row: a0, servers: a1, cluster: a2, .. } = x { let _: *const s::model::StatusRow = a0; let _: *const Vec<s::model::ServerAddress> = a1; let _: *const String = a2; }
}
fn f642() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::status::query::StatusResponse>() }
fn f643(x: &s::cli::status::query::Survey) {
    if let s::cli::status::query::Survey { cluster: a0, rows: a1, failures: a2, .. } = x { let _: *const Option<String> = a0; let _: *const Vec<s::cli::status::health::ServerRow> = a1; let _: *const Vec<(String, s::cli::status::query::QueryError)> = a2; }
}
fn f644() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::status::query::Survey>() }
fn f645(a0: &s::cli::status::query::Survey) -> Vec<String> { <s::cli::status::query::Survey>::notes(a0) }
fn f646(a0: &s::cli::status::query::Survey, a1: u64, a2: s::types::Span, a3: &s::cli::status::query::StatusClient) -> Vec<s::model::ClusterEvent> { s::cli::status::query::cluster_events(a0, a1, a2, a3) }
fn f647(a0: &str, a1: s::types::Span, a2: &s::cli::status::query::StatusClient) -> Result<s::cli::status::query::StatusResponse, s::cli::status::query::QueryError> { s::cli::status::query::query_status(a0, a1, a2) }
fn f648(a0: &str, a1: s::types::Span, a2: &s::cli::status::query::StatusClient) -> Result<s::types::Usage, s::cli::status::query::QueryError> { s::cli::status::query::query_usage(a0, a1, a2) }
fn f649(a0: &[String], a1: s::types::Span, a2: &s::cli::status::query::StatusClient) -> s::cli::status::query::Survey { s::cli::status::query::survey(a0, a1, a2) }
fn f650(a0: &s::cli::status::query::Survey, a1: s::types::ServerId, a2: s::types::Span, a3: &s::cli::status::query::StatusClient) -> Result<(), s::cli::status::query::QueryError> { s::cli::status::query::transfer_leadership(a0, a1, a2, a3) }
fn f651(a0: Option<&std::path::Path>, a1: Option<&str>, a2: s::types::Span) -> Result<String, String> { s::cli::status::ready::check(a0, a1, a2) }
fn f652(x: &s::cli::status::report::ClusterReport) {
    if let s::cli::status::report::ClusterReport { survey: a0, verdict: a1, .. } = x { let _: *const s::cli::status::query::Survey = a0; let _: *const s::cli::status::health::Verdict = a1; }
}
fn f653() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::cli::status::report::ClusterReport>() }
fn f654(a0: s::cli::status::query::Survey) -> s::cli::status::report::ClusterReport { <s::cli::status::report::ClusterReport>::new(a0) }
fn f655(a0: s::cli::status::query::Survey, a1: Option<&s::cli::status::report::ClusterReport>) -> s::cli::status::report::ClusterReport { <s::cli::status::report::ClusterReport>::next(a0, a1) }
fn f656(a0: &s::cli::status::report::ClusterReport) -> (impl std::iter::Iterator<Item = String>) { <s::cli::status::report::ClusterReport>::addresses(a0) }
fn f657(a0: &s::cli::status::report::ClusterReport, a1: u64) -> String { <s::cli::status::report::ClusterReport>::table(a0, a1) }
fn f658(a0: &s::cli::status::report::ClusterReport) -> String { <s::cli::status::report::ClusterReport>::simple(a0) }
fn f659(a0: &s::cli::status::report::ClusterReport) -> String { <s::cli::status::report::ClusterReport>::check(a0) }
fn f660(a0: &s::cli::status::report::ClusterReport) -> String { <s::cli::status::report::ClusterReport>::json(a0) }
fn f661(a0: &s::cli::status::report::ClusterReport, a1: Option<&s::cli::status::report::ClusterReport>) -> Vec<String> { <s::cli::status::report::ClusterReport>::changes(a0, a1) }
fn f662(a0: &[s::model::ClusterEvent]) -> String { s::cli::status::report::format_events(a0) }
fn f663(a0: Option<&str>) -> std::process::ExitCode { s::cli::syncnet_main(a0) }
fn f664(a0: Option<&str>) -> std::process::ExitCode { s::cli::syncnetctl_main(a0) }
fn f665(a0: Option<&str>) -> std::process::ExitCode { s::cli::syncnetd_main(a0) }
fn f666(a0: &str, a1: s::types::Span) -> Result<s::cli::status::query::StatusResponse, s::cli::status::query::QueryError> { s::client::ask::ask(a0, a1) }
fn f667(a0: &str, a1: s::types::Span) -> Result<s::types::Usage, s::cli::status::query::QueryError> { s::client::ask::ask_usage(a0, a1) }
fn f668(a0: &[String], a1: s::types::Span) -> s::cli::status::query::Survey { s::client::ask::survey(a0, a1) }
fn f669(a0: &s::cli::args::bench::Bench, a1: &s::client::settings::Settings, a2: s::types::Span) -> u8 { s::client::bench::run(a0, a1, a2) }
fn f670(a0: s::client::core::calls::Options, a1: String, a2: s::cli::commands::render::Style, a3: Option<std::path::PathBuf>) -> u8 { s::client::chat::terminal::run(a0, a1, a2, a3) }
fn f671(x: &s::client::core::ClientCore) {
    if let s::client::core::ClientCore { .. } = x { }
}
fn f672() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::core::ClientCore>() }
fn f673(a0: s::client::core::calls::Options, a1: u64) -> s::client::core::ClientCore { <s::client::core::ClientCore>::new(a0, a1) }
fn f674(a0: &s::client::core::ClientCore) -> bool { <s::client::core::ClientCore>::has_outbox_capacity(a0) }
fn f675(a0: &s::client::core::ClientCore) -> usize { <s::client::core::ClientCore>::unacknowledged(a0) }
fn f676(a0: &s::client::core::ClientCore) -> s::types::Lamport { <s::client::core::ClientCore>::lamport(a0) }
fn f677(a0: &mut s::client::core::ClientCore, a1: s::types::Tick, a2: s::client::core::calls::Input) { <s::client::core::ClientCore>::step(a0, a1, a2) }
fn f678(a0: &mut s::client::core::ClientCore) -> Option<s::client::core::calls::Output> { <s::client::core::ClientCore>::poll(a0) }
fn f679(a0: &s::client::core::ClientCore) -> Option<s::types::Tick> { <s::client::core::ClientCore>::deadline(a0) }
fn f680(x: &s::client::core::calls::Call) {
    if let s::client::core::calls::Call::Open { .. } = x { }
    if let s::client::core::calls::Call::OpenAs { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::client::core::calls::Call::Submit { ticket: a0, act: a1, deadline: a2, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const s::model::Operation<'static> = a1; let _: *const Option<s::types::Tick> = a2; }
    if let s::client::core::calls::Call::Ask { ticket: a0, question: a1, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const s::client::core::calls::Query = a1; }
    if let s::client::core::calls::Call::Subscribe { room: a0, from: a1, until: a2, stale: a3, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::model::StartAt = a1; let _: *const s::model::StopAt = a2; let _: *const bool = a3; }
    if let s::client::core::calls::Call::Resume { 0: a0, 1: a1, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::client::core::subscriptions::ResumePoint = a1; }
    if let s::client::core::calls::Call::Unsubscribe { 0: a0, .. } = x { let _: *const s::types::RoomId = a0; }
    if let s::client::core::calls::Call::Seen { 0: a0, 1: a1, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::types::Seq = a1; }
    if let s::client::core::calls::Call::File { 0: a0, .. } = x { let _: *const s::client::core::files::FileCall = a0; }
    if let s::client::core::calls::Call::Close { .. } = x { }
}
fn f681() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::core::calls::Call>() }
fn f682(x: &s::client::core::calls::DeliveryStatus) {
    if let s::client::core::calls::DeliveryStatus::Unreached { .. } = x { }
    if let s::client::core::calls::DeliveryStatus::NoQuorum { .. } = x { }
    if let s::client::core::calls::DeliveryStatus::Unknown { .. } = x { }
}
fn f683() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::core::calls::DeliveryStatus>() }
fn f684(x: &s::client::core::calls::Event) {
    if let s::client::core::calls::Event::Connected { server: a0, address: a1, cluster: a2, servers: a3, leader: a4, quorum: a5, message_bytes_max: a6, .. } = x { let _: *const s::types::ServerId = a0; let _: *const String = a1; let _: *const String = a2; let _: *const Vec<s::model::ServerAddress> = a3; let _: *const Option<s::types::ServerId> = a4; let _: *const bool = a5; let _: *const u32 = a6; }
    if let s::client::core::calls::Event::Elsewhere { leader: a0, .. } = x { let _: *const s::model::ServerAddress = a0; }
    if let s::client::core::calls::Event::Disconnected { address: a0, reason: a1, .. } = x { let _: *const String = a0; let _: *const String = a1; }
    if let s::client::core::calls::Event::Unreachable { address: a0, reason: a1, .. } = x { let _: *const String = a0; let _: *const String = a1; }
    if let s::client::core::calls::Event::NoQuorum { .. } = x { }
    if let s::client::core::calls::Event::QuorumBack { .. } = x { }
    if let s::client::core::calls::Event::Leader { 0: a0, .. } = x { let _: *const Option<s::types::ServerId> = a0; }
    if let s::client::core::calls::Event::Opened { session: a0, name: a1, new: a2, .. } = x { let _: *const s::types::SessionId = a0; let _: *const String = a1; let _: *const bool = a2; }
    if let s::client::core::calls::Event::OpenRefused { code: a0, text: a1, .. } = x { let _: *const s::model::ErrorCode = a0; let _: *const String = a1; }
    if let s::client::core::calls::Event::Expired { .. } = x { }
    if let s::client::core::calls::Event::Invited { 0: a0, .. } = x { let _: *const s::model::RoomInfo = a0; }
    if let s::client::core::calls::Event::Account { ticket: a0, told: a1, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const s::model::AccountResponse = a1; }
    if let s::client::core::calls::Event::Done { ticket: a0, session: a1, seq: a2, outcome: a3, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const s::types::SessionId = a1; let _: *const s::types::ClientSeq = a2; let _: *const s::model::Outcome = a3; }
    if let s::client::core::calls::Event::Unknown { ticket: a0, .. } = x { let _: *const s::client::core::calls::Ticket = a0; }
    if let s::client::core::calls::Event::TimedOut { ticket: a0, fate: a1, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const s::client::core::calls::DeliveryStatus = a1; }
    if let s::client::core::calls::Event::Item { 0: a0, .. } = x { let _: *const s::model::RoomEvent<'static> = a0; }
    if let s::client::core::calls::Event::Identity { room: a0, event: a1, message: a2, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::types::Lamport = a1; let _: *const _ = a2; }
    if let s::client::core::calls::Event::Gap { room: a0, positions: a1, seqs: a2, .. } = x { let _: *const s::types::RoomId = a0; let _: *const (s::types::Position, s::types::Position) = a1; let _: *const (s::types::Seq, s::types::Seq) = a2; }
    if let s::client::core::calls::Event::End { room: a0, fresh: a1, .. } = x { let _: *const s::types::RoomId = a0; let _: *const bool = a1; }
    if let s::client::core::calls::Event::SubscribeRefused { room: a0, code: a1, text: a2, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::model::ErrorCode = a1; let _: *const String = a2; }
    if let s::client::core::calls::Event::Room { ticket: a0, room: a1, fresh: a2, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const Option<s::model::RoomInfo> = a1; let _: *const bool = a2; }
    if let s::client::core::calls::Event::Rooms { ticket: a0, rooms: a1, more: a2, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const Vec<s::model::RoomInfo> = a1; let _: *const bool = a2; }
    if let s::client::core::calls::Event::Who { ticket: a0, users: a1, away: a2, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const Vec<String> = a1; let _: *const Vec<String> = a2; }
    if let s::client::core::calls::Event::Found { ticket: a0, hits: a1, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const s::model::Hits = a1; }
    if let s::client::core::calls::Event::Status { ticket: a0, row: a1, servers: a2, cluster: a3, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const s::model::StatusRow = a1; let _: *const Vec<s::model::ServerAddress> = a2; let _: *const String = a3; }
    if let s::client::core::calls::Event::Pong { ticket: a0, span: a1, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const s::types::Span = a1; }
    if let s::client::core::calls::Event::AskRefused { ticket: a0, code: a1, text: a2, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const s::model::ErrorCode = a1; let _: *const String = a2; }
    if let s::client::core::calls::Event::Remark { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::client::core::calls::Event::Notifications { 0: a0, .. } = x { let _: *const s::client::core::notifications::NotificationEvent = a0; }
    if let s::client::core::calls::Event::Cluster { 0: a0, .. } = x { let _: *const s::model::ClusterInfo = a0; }
    if let s::client::core::calls::Event::HistoryChanged { 0: a0, .. } = x { let _: *const s::client::core::continuity::HistoryChange = a0; }
    if let s::client::core::calls::Event::File { 0: a0, .. } = x { let _: *const s::client::core::files::FileEvent = a0; }
    if let s::client::core::calls::Event::Messages { ticket: a0, page: a1, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const s::model::MessagePage = a1; }
    if let s::client::core::calls::Event::OwnMessages { 0: a0, .. } = x { let _: *const std::collections::BTreeMap<s::types::RoomId, u64> = a0; }
    if let s::client::core::calls::Event::OwnFiles { ticket: a0, page: a1, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const _ = a1; }
    if let s::client::core::calls::Event::Users { ticket: a0, users: a1, more: a2, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const Vec<s::model::UserInfo> = a1; let _: *const bool = a2; }
    if let s::client::core::calls::Event::Closed { .. } = x { }
}
fn f685() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::core::calls::Event>() }
fn f686(x: &s::client::core::calls::Input) {
    if let s::client::core::calls::Input::Connected { .. } = x { }
    if let s::client::core::calls::Input::ConnectFailed { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::client::core::calls::Input::Lost { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::client::core::calls::Input::Heard { .. } = x { }
    if let s::client::core::calls::Input::Answer { 0: a0, .. } = x { let _: *const s::model::Response = a0; }
    if let s::client::core::calls::Input::Held { 0: a0, .. } = x { let _: *const bool = a0; }
    if let s::client::core::calls::Input::Timer { .. } = x { }
    if let s::client::core::calls::Input::Call { 0: a0, .. } = x { let _: *const s::client::core::calls::Call = a0; }
}
fn f687() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::core::calls::Input>() }
fn f688(x: &s::client::core::calls::Options) {
    if let s::client::core::calls::Options { servers: a0, in_order: a1, only: a2, name: a3, is_guess: a4, key: a5, shows_key: a6, secret: a7, agent: a8, .. } = x { let _: *const Vec<String> = a0; let _: *const bool = a1; let _: *const bool = a2; let _: *const String = a3; let _: *const bool = a4; let _: *const [u8; 32] = a5; let _: *const bool = a6; let _: *const [u8; 16] = a7; let _: *const String = a8; }
}
fn f689() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::core::calls::Options>() }
fn f690(x: &s::client::core::calls::Output) {
    if let s::client::core::calls::Output::Connect { address: a0, .. } = x { let _: *const String = a0; }
    if let s::client::core::calls::Output::Send { 0: a0, .. } = x { let _: *const s::model::Request = a0; }
    if let s::client::core::calls::Output::Disconnect { .. } = x { }
    if let s::client::core::calls::Output::Event { 0: a0, .. } = x { let _: *const s::client::core::calls::Event = a0; }
}
fn f691() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::core::calls::Output>() }
fn f692(x: &s::client::core::calls::Query) {
    if let s::client::core::calls::Query::Lookup { name: a0, fresh: a1, .. } = x { let _: *const String = a0; let _: *const bool = a1; }
    if let s::client::core::calls::Query::Rooms { .. } = x { }
    if let s::client::core::calls::Query::OwnRooms { .. } = x { }
    if let s::client::core::calls::Query::Who { room: a0, .. } = x { let _: *const s::types::RoomId = a0; }
    if let s::client::core::calls::Query::Search { search: a0, before: a1, .. } = x { let _: *const s::model::Search = a0; let _: *const Option<s::types::Lamport> = a1; }
    if let s::client::core::calls::Query::Status { .. } = x { }
    if let s::client::core::calls::Query::Ping { .. } = x { }
    if let s::client::core::calls::Query::Account { 0: a0, .. } = x { let _: *const s::model::AccountRequest = a0; }
    if let s::client::core::calls::Query::Notifications { 0: a0, .. } = x { let _: *const s::client::core::notifications::NotificationQuery = a0; }
    if let s::client::core::calls::Query::Messages { 0: a0, .. } = x { let _: *const s::model::MessageQuery = a0; }
    if let s::client::core::calls::Query::Users { after: a0, .. } = x { let _: *const String = a0; }
    if let s::client::core::calls::Query::OwnFiles { 0: a0, .. } = x { let _: *const Option<(u64, s::types::FileId)> = a0; }
}
fn f693() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::core::calls::Query>() }
fn f694(x: &s::client::core::calls::Ticket) {
    if let s::client::core::calls::Ticket { 0: a0, .. } = x { let _: *const u64 = a0; }
}
fn f695() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::core::calls::Ticket>() }
fn f696(a0: &str) -> s::model::Name { s::client::core::calls::room_name(a0) }
fn f697(a0: &str) -> s::model::Name { s::client::core::calls::user_name(a0) }
fn f698(x: &s::client::core::continuity::HistoryChange) {
    if let s::client::core::continuity::HistoryChange { subscriptions: a0, .. } = x { let _: *const Vec<(s::types::RoomId, s::client::core::subscriptions::ResumePoint)> = a0; }
}
fn f699() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::core::continuity::HistoryChange>() }
fn f700(x: &s::client::core::files::FileCall) {
    if let s::client::core::files::FileCall::ShowAttachments { .. } = x { }
    if let s::client::core::files::FileCall::Upload { ticket: a0, upload: a1, timeout: a2, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const s::client::core::files::Upload = a1; let _: *const Option<s::types::Span> = a2; }
    if let s::client::core::files::FileCall::CheckLimit { ticket: a0, upload: a1, timeout: a2, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const s::client::core::files::Upload = a1; let _: *const Option<s::types::Span> = a2; }
    if let s::client::core::files::FileCall::Bytes { ticket: a0, offset: a1, bytes: a2, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const u64 = a1; let _: *const s::types::Blob = a2; }
    if let s::client::core::files::FileCall::Download { ticket: a0, file: a1, timeout: a2, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const s::types::FileId = a1; let _: *const Option<s::types::Span> = a2; }
    if let s::client::core::files::FileCall::Consumed { ticket: a0, .. } = x { let _: *const s::client::core::calls::Ticket = a0; }
    if let s::client::core::files::FileCall::Cancel { ticket: a0, .. } = x { let _: *const s::client::core::calls::Ticket = a0; }
}
fn f701() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::core::files::FileCall>() }
fn f702(x: &s::client::core::files::FileEvent) {
    if let s::client::core::files::FileEvent::Reserved { ticket: a0, file: a1, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const s::types::FileId = a1; }
    if let s::client::core::files::FileEvent::BytesNeeded { ticket: a0, offset: a1, length: a2, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const u64 = a1; let _: *const usize = a2; }
    if let s::client::core::files::FileEvent::Progress { ticket: a0, offset: a1, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const u64 = a1; }
    if let s::client::core::files::FileEvent::Posted { ticket: a0, session: a1, seq: a2, outcome: a3, attachment: a4, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const s::types::SessionId = a1; let _: *const s::types::ClientSeq = a2; let _: *const s::model::Outcome = a3; let _: *const Option<s::model::Attachment> = a4; }
    if let s::client::core::files::FileEvent::Limit { ticket: a0, size_max: a1, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const u64 = a1; }
    if let s::client::core::files::FileEvent::Described { ticket: a0, attachment: a1, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const s::model::Attachment = a1; }
    if let s::client::core::files::FileEvent::Data { ticket: a0, offset: a1, bytes: a2, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const u64 = a1; let _: *const s::types::Blob = a2; }
    if let s::client::core::files::FileEvent::Downloaded { ticket: a0, .. } = x { let _: *const s::client::core::calls::Ticket = a0; }
    if let s::client::core::files::FileEvent::Failed { ticket: a0, error: a1, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const s::client::core::files::TransferError = a1; }
}
fn f703() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::core::files::FileEvent>() }
fn f704(a0: &s::client::core::files::FileEvent) -> s::client::core::calls::Ticket { <s::client::core::files::FileEvent>::ticket(a0) }
fn f705(x: &s::client::core::files::TransferError) {
    if let s::client::core::files::TransferError::Rejected { code: a0, text: a1, .. } = x { let _: *const s::model::ErrorCode = a0; let _: *const String = a1; }
    if let s::client::core::files::TransferError::TimedOut { 0: a0, .. } = x { let _: *const s::client::core::calls::DeliveryStatus = a0; }
    if let s::client::core::files::TransferError::Cancelled { .. } = x { }
}
fn f706() { fn is<T: Clone + Eq + From<s::model::ErrorCode> + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::core::files::TransferError>() }
fn f707(x: &s::client::core::files::Upload) {
    if let s::client::core::files::Upload { room: a0, name: a1, size: a2, notice: a3, dedup: a4, .. } = x { let _: *const s::types::RoomId = a0; let _: *const String = a1; let _: *const u64 = a2; let _: *const s::model::Notice<'static> = a3; let _: *const Option<s::model::IdempotencyKey> = a4; }
}
fn f708() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::core::files::Upload>() }
fn f709(a0: s::types::RoomId, a1: String, a2: u64) -> s::client::core::files::Upload { <s::client::core::files::Upload>::new(a0, a1, a2) }
fn f710(x: &s::client::core::notifications::NotificationEvent) {
    if let s::client::core::notifications::NotificationEvent::Alerts { ticket: a0, alerts: a1, fresh: a2, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const Vec<s::model::OpenAlert> = a1; let _: *const bool = a2; }
    if let s::client::core::notifications::NotificationEvent::Inbox { ticket: a0, page: a1, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const s::model::InboxPage = a1; }
    if let s::client::core::notifications::NotificationEvent::Settings { ticket: a0, settings: a1, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const s::model::NotificationSettings = a1; }
    if let s::client::core::notifications::NotificationEvent::Unreached { room: a0, users: a1, .. } = x { let _: *const s::types::RoomId = a0; let _: *const Vec<String> = a1; }
    if let s::client::core::notifications::NotificationEvent::Unmatched { room: a0, mentions: a1, .. } = x { let _: *const s::types::RoomId = a0; let _: *const Vec<String> = a1; }
    if let s::client::core::notifications::NotificationEvent::AlertSettings { ticket: a0, settings: a1, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const Box<_> = a1; }
    if let s::client::core::notifications::NotificationEvent::Unread { ticket: a0, rooms: a1, fresh: a2, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const Vec<_> = a1; let _: *const bool = a2; }
}
fn f711() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::core::notifications::NotificationEvent>() }
fn f712(x: &s::client::core::notifications::NotificationQuery) {
    if let s::client::core::notifications::NotificationQuery::Alerts { watch: a0, .. } = x { let _: *const bool = a0; }
    if let s::client::core::notifications::NotificationQuery::Inbox { from: a0, watch: a1, .. } = x { let _: *const s::model::StartAt = a0; let _: *const bool = a1; }
    if let s::client::core::notifications::NotificationQuery::Settings { room: a0, .. } = x { let _: *const Option<s::types::RoomId> = a0; }
    if let s::client::core::notifications::NotificationQuery::AlertSettings { room: a0, after: a1, .. } = x { let _: *const Option<s::types::RoomId> = a0; let _: *const Option<(s::types::RoomId, String)> = a1; }
    if let s::client::core::notifications::NotificationQuery::Unread { room: a0, after: a1, .. } = x { let _: *const Option<s::types::RoomId> = a0; let _: *const s::types::RoomId = a1; }
}
fn f713() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::core::notifications::NotificationQuery>() }
fn f714(x: &s::client::core::outbox::Finished) {
    if let s::client::core::outbox::Finished { ticket: a0, seq: a1, act: a2, outcome: a3, .. } = x { let _: *const s::client::core::calls::Ticket = a0; let _: *const s::types::ClientSeq = a1; let _: *const s::model::Operation<'static> = a2; let _: *const s::model::Outcome = a3; }
}
fn f715() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::core::outbox::Finished>() }
fn f716(x: &s::client::core::outbox::Outbox) {
    if let s::client::core::outbox::Outbox { .. } = x { }
}
fn f717() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::core::outbox::Outbox>() }
fn f718(a0: &s::client::core::outbox::Outbox) -> bool { <s::client::core::outbox::Outbox>::is_empty(a0) }
fn f719(a0: &s::client::core::outbox::Outbox) -> usize { <s::client::core::outbox::Outbox>::unacknowledged(a0) }
fn f720(a0: &s::client::core::outbox::Outbox) -> usize { <s::client::core::outbox::Outbox>::sent_bytes(a0) }
fn f721(a0: &s::client::core::outbox::Outbox) -> usize { <s::client::core::outbox::Outbox>::first_bytes(a0) }
fn f722(a0: &s::client::core::outbox::Outbox) -> s::types::ClientSeq { <s::client::core::outbox::Outbox>::acknowledged(a0) }
fn f723(a0: &s::client::core::outbox::Outbox) -> bool { <s::client::core::outbox::Outbox>::has_capacity(a0) }
fn f724(a0: &mut s::client::core::outbox::Outbox, a1: s::client::core::calls::Ticket, a2: s::model::Operation<'static>, a3: Option<s::types::Tick>) { <s::client::core::outbox::Outbox>::push(a0, a1, a2, a3) }
fn f725(a0: &mut s::client::core::outbox::Outbox) { <s::client::core::outbox::Outbox>::rewind(a0) }
fn f726(a0: &mut s::client::core::outbox::Outbox, a1: s::types::ClientSeq) -> bool { <s::client::core::outbox::Outbox>::rewind_to(a0, a1) }
fn f727(a0: &mut s::client::core::outbox::Outbox, a1: s::types::SessionId, a2: &str, a3: s::types::Lamport) -> Option<s::model::SequencedOperation<'static>> { <s::client::core::outbox::Outbox>::next(a0, a1, a2, a3) }
fn f728(a0: &mut s::client::core::outbox::Outbox, a1: s::types::ClientSeq, a2: s::model::Outcome) { <s::client::core::outbox::Outbox>::acknowledge(a0, a1, a2) }
fn f729(a0: &mut s::client::core::outbox::Outbox) -> Option<s::client::core::outbox::Finished> { <s::client::core::outbox::Outbox>::finished(a0) }
fn f730(a0: &mut s::client::core::outbox::Outbox) -> Vec<s::client::core::calls::Ticket> { <s::client::core::outbox::Outbox>::forget_session(a0) }
fn f731(a0: &s::client::core::outbox::Outbox) -> Option<s::types::Tick> { <s::client::core::outbox::Outbox>::deadline(a0) }
fn f732(a0: &mut s::client::core::outbox::Outbox, a1: s::types::Tick, a2: s::client::core::calls::DeliveryStatus) -> Vec<(s::client::core::calls::Ticket, s::client::core::calls::DeliveryStatus)> { <s::client::core::outbox::Outbox>::expired(a0, a1, a2) }
fn f733(x: &s::client::core::proxy_pool::ProxyPool) {
    if let s::client::core::proxy_pool::ProxyPool { .. } = x { }
}
fn f734() { fn is<T: Clone + Send + Sync + std::fmt::Debug>() {} is::<s::client::core::proxy_pool::ProxyPool>() }
fn f735(a0: [u8; 16], a1: u64) -> s::client::core::proxy_pool::ProxyPool { <s::client::core::proxy_pool::ProxyPool>::new(a0, a1) }
fn f736(a0: &mut s::client::core::proxy_pool::ProxyPool, a1: s::types::LogIndex) { <s::client::core::proxy_pool::ProxyPool>::forget_rooms_before(a0, a1) }
fn f737(a0: &mut s::client::core::proxy_pool::ProxyPool, a1: s::types::Tick, a2: s::types::ConnId, a3: s::client::core::proxy_session::ProxyMessage) { <s::client::core::proxy_pool::ProxyPool>::post(a0, a1, a2, a3) }
fn f738(a0: &mut s::client::core::proxy_pool::ProxyPool, a1: s::types::Tick, a2: usize, a3: s::types::ConnId) { <s::client::core::proxy_pool::ProxyPool>::connected(a0, a1, a2, a3) }
fn f739(a0: &mut s::client::core::proxy_pool::ProxyPool, a1: s::types::Tick, a2: s::types::ConnId, a3: s::model::Response) -> Option<s::model::Response> { <s::client::core::proxy_pool::ProxyPool>::on_response(a0, a1, a2, a3) }
fn f740(a0: &s::client::core::proxy_pool::ProxyPool) -> Option<s::types::Tick> { <s::client::core::proxy_pool::ProxyPool>::deadline(a0) }
fn f741(a0: &mut s::client::core::proxy_pool::ProxyPool, a1: s::types::Tick) { <s::client::core::proxy_pool::ProxyPool>::timer(a0, a1) }
fn f742(a0: &mut s::client::core::proxy_pool::ProxyPool) -> Option<(usize, s::client::core::proxy_session::ProxyAction)> { <s::client::core::proxy_pool::ProxyPool>::poll(a0) }
fn f743(x: &s::client::core::proxy_session::ProxyAction) {
    if let s::client::core::proxy_session::ProxyAction::Connect { 0: a0, .. } = x { let _: *const s::types::Origin = a0; }
    if let s::client::core::proxy_session::ProxyAction::Ask { 0: a0, 1: a1, .. } = x { let _: *const s::types::ConnId = a0; let _: *const s::model::Request = a1; }
    if let s::client::core::proxy_session::ProxyAction::Disconnect { 0: a0, .. } = x { let _: *const s::types::ConnId = a0; }
    if let s::client::core::proxy_session::ProxyAction::Tell { 0: a0, 1: a1, .. } = x { let _: *const s::types::ConnId = a0; let _: *const s::model::Response = a1; }
}
fn f744() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::core::proxy_session::ProxyAction>() }
fn f745(x: &s::client::core::proxy_session::ProxyMessage) {
    if let s::client::core::proxy_session::ProxyMessage { author: a0, room: a1, notice: a2, report: a3, dedup: a4, key: a5, origin: a6, .. } = x { let _: *const &'static str = a0; let _: *const String = a1; let _: *const s::model::Notice<'static> = a2; let _: *const Option<Box<s::model::Report>> = a3; let _: *const Option<s::model::IdempotencyKey> = a4; let _: *const s::model::KeySecret = a5; let _: *const s::types::Origin = a6; }
}
fn f746() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::core::proxy_session::ProxyMessage>() }
fn f747(x: &s::client::core::proxy_session::ProxySession) {
    if let s::client::core::proxy_session::ProxySession { .. } = x { }
}
fn f748() { fn is<T: Clone + Send + Sync + std::fmt::Debug>() {} is::<s::client::core::proxy_session::ProxySession>() }
fn f749(a0: &'static str, a1: s::model::KeySecret, a2: s::types::Origin, a3: [u8; 16], a4: u64) -> s::client::core::proxy_session::ProxySession { <s::client::core::proxy_session::ProxySession>::new(a0, a1, a2, a3, a4) }
fn f750(a0: &s::client::core::proxy_session::ProxySession, a1: &s::client::core::proxy_session::ProxyMessage) -> bool { <s::client::core::proxy_session::ProxySession>::is_for(a0, a1) }
fn f751(a0: &s::client::core::proxy_session::ProxySession) -> Option<s::types::Tick> { <s::client::core::proxy_session::ProxySession>::idle_since(a0) }
fn f752(a0: &mut s::client::core::proxy_session::ProxySession, a1: s::types::Tick) { <s::client::core::proxy_session::ProxySession>::close(a0, a1) }
fn f753(a0: &mut s::client::core::proxy_session::ProxySession, a1: s::types::Tick, a2: s::types::ConnId) { <s::client::core::proxy_session::ProxySession>::connected(a0, a1, a2) }
fn f754(a0: &s::client::core::proxy_session::ProxySession, a1: s::types::ConnId) -> bool { <s::client::core::proxy_session::ProxySession>::is_own(a0, a1) }
fn f755(a0: &mut s::client::core::proxy_session::ProxySession, a1: s::types::Tick, a2: s::model::Response) { <s::client::core::proxy_session::ProxySession>::on_response(a0, a1, a2) }
fn f756(a0: &mut s::client::core::proxy_session::ProxySession, a1: s::types::Tick) { <s::client::core::proxy_session::ProxySession>::timer(a0, a1) }
fn f757(a0: &s::client::core::proxy_session::ProxySession) -> Option<s::types::Tick> { <s::client::core::proxy_session::ProxySession>::deadline(a0) }
fn f758(a0: &mut s::client::core::proxy_session::ProxySession) -> Option<s::client::core::proxy_session::ProxyAction> { <s::client::core::proxy_session::ProxySession>::poll(a0) }
fn f759(x: &s::client::core::subscriptions::ResumePoint) {
    if let s::client::core::subscriptions::ResumePoint { .. } = x { }
}
fn f760() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::core::subscriptions::ResumePoint>() }
fn f761(x: &s::client::core::subscriptions::SubscribeResult) {
    if let s::client::core::subscriptions::SubscribeResult::Tell { 0: a0, .. } = x { let _: *const Vec<s::client::core::calls::Event> = a0; }
    if let s::client::core::subscriptions::SubscribeResult::NotFresh { .. } = x { }
}
fn f762() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::core::subscriptions::SubscribeResult>() }
fn f763(x: &s::client::core::subscriptions::Subscriptions) {
    if let s::client::core::subscriptions::Subscriptions { .. } = x { }
}
fn f764() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::core::subscriptions::Subscriptions>() }
fn f765(a0: &mut s::client::core::subscriptions::Subscriptions, a1: s::types::Tick, a2: s::types::RoomId, a3: s::model::StartAt, a4: s::model::StopAt, a5: bool) -> bool { <s::client::core::subscriptions::Subscriptions>::add(a0, a1, a2, a3, a4, a5) }
fn f766(a0: &mut s::client::core::subscriptions::Subscriptions, a1: s::types::RoomId) -> bool { <s::client::core::subscriptions::Subscriptions>::remove(a0, a1) }
fn f767(a0: &s::client::core::subscriptions::Subscriptions) -> bool { <s::client::core::subscriptions::Subscriptions>::is_empty(a0) }
fn f768(a0: &s::client::core::subscriptions::Subscriptions) -> bool { <s::client::core::subscriptions::Subscriptions>::need_quorum(a0) }
fn f769(a0: &s::client::core::subscriptions::Subscriptions) -> bool { <s::client::core::subscriptions::Subscriptions>::awaits_response(a0) }
fn f770(a0: &mut s::client::core::subscriptions::Subscriptions) { <s::client::core::subscriptions::Subscriptions>::rewind(a0) }
fn f771(a0: &s::client::core::subscriptions::Subscriptions) -> Option<s::types::Tick> { <s::client::core::subscriptions::Subscriptions>::deadline(a0) }
fn f772(a0: &mut s::client::core::subscriptions::Subscriptions, a1: s::types::Tick, a2: u64, a3: bool) -> Option<s::model::Request> { <s::client::core::subscriptions::Subscriptions>::next_request(a0, a1, a2, a3) }
fn f773(a0: &mut s::client::core::subscriptions::Subscriptions, a1: s::types::Tick, a2: u64, a3: s::types::RoomId, a4: bool, a5: bool, a6: bool) -> s::client::core::subscriptions::SubscribeResult { <s::client::core::subscriptions::Subscriptions>::subscribed(a0, a1, a2, a3, a4, a5, a6) }
fn f774(a0: &mut s::client::core::subscriptions::Subscriptions, a1: s::types::Tick, a2: u64, a3: s::model::ErrorCode, a4: &str) -> Option<Vec<s::client::core::calls::Event>> { <s::client::core::subscriptions::Subscriptions>::on_rejected(a0, a1, a2, a3, a4) }
fn f775(a0: &mut s::client::core::subscriptions::Subscriptions, a1: s::types::Tick, a2: s::model::RoomEvent<'static>) -> Vec<s::client::core::calls::Event> { <s::client::core::subscriptions::Subscriptions>::item(a0, a1, a2) }
fn f776(a0: &mut s::client::core::subscriptions::Subscriptions, a1: s::types::Tick, a2: s::types::RoomId, a3: (s::types::Position, s::types::Position), a4: (s::types::Seq, s::types::Seq)) -> Vec<s::client::core::calls::Event> { <s::client::core::subscriptions::Subscriptions>::gap(a0, a1, a2, a3, a4) }
fn f777(a0: &mut s::client::core::subscriptions::Subscriptions, a1: s::types::RoomId) -> Vec<s::client::core::calls::Event> { <s::client::core::subscriptions::Subscriptions>::end(a0, a1) }
fn f778(a0: u32, a1: &s::model::RoomInfo) -> s::model::StartAt { s::client::core::subscriptions::last(a0, a1) }
fn f779(x: &s::client::invitation::Invitation) {
    if let s::client::invitation::Invitation { code: a0, servers: a1, tls: a2, .. } = x { let _: *const String = a0; let _: *const Vec<String> = a1; let _: *const Option<s::tls::trust::TlsMode> = a2; }
}
fn f780() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::client::invitation::Invitation>() }
fn f781(a0: &str) -> Result<s::client::invitation::Invitation, String> { <s::client::invitation::Invitation>::parse(a0) }
fn f782(a0: &s::client::invitation::Invitation, a1: Option<&str>) -> String { <s::client::invitation::Invitation>::link(a0, a1) }
fn f783(x: s::client::key::Key) { let _: [u8; 32] = x; }
fn f784(a0: Option<&std::path::Path>) -> Option<s::client::key::Key> { s::client::key::existing(a0) }
fn f785(a0: &str, a1: u64) -> s::model::IdempotencyKey { s::client::key::idempotency_key(a0, a1) }
fn f786(a0: Option<&std::path::Path>) -> (s::client::key::Key, Option<String>) { s::client::key::load(a0) }
fn f787() -> s::client::key::Key { s::client::key::random() }
fn f788() -> [u8; 16] { s::client::key::session_secret() }
fn f789(x: &s::client::link::Client) {
    if let s::client::link::Client { .. } = x { }
}
fn f790() { fn is<T: Send + Sync>() {} is::<s::client::link::Client>() }
fn f791(a0: s::client::core::calls::Options, a1: s::tls::trust::TlsConnector) -> std::io::Result<(s::client::link::Client, crossbeam_channel::Receiver<s::client::core::calls::Event>)> { <s::client::link::Client>::start(a0, a1) }
fn f792(a0: &s::client::link::Client, a1: s::model::Operation<'static>, a2: Option<std::time::Instant>) -> Result<s::client::core::calls::Ticket, s::client::link::ClientStopped> { <s::client::link::Client>::submit(a0, a1, a2) }
fn f793(a0: &s::client::link::Client, a1: s::model::Operation<'static>, a2: Option<std::time::Instant>) -> Result<Option<s::client::core::calls::Ticket>, s::client::link::ClientStopped> { <s::client::link::Client>::try_submit(a0, a1, a2) }
fn f794(a0: &s::client::link::Client, a1: s::client::core::calls::Call) -> Result<bool, s::client::link::ClientStopped> { <s::client::link::Client>::try_call(a0, a1) }
fn f795(a0: &s::client::link::Client) -> bool { <s::client::link::Client>::room_in_outbox(a0) }
fn f796(a0: &s::client::link::Client, a1: s::client::core::calls::Query) -> Result<s::client::core::calls::Ticket, s::client::link::ClientStopped> { <s::client::link::Client>::query(a0, a1) }
fn f797(a0: &s::client::link::Client) -> Result<(), s::client::link::ClientStopped> { <s::client::link::Client>::open(a0) }
fn f798(a0: &s::client::link::Client, a1: s::types::RoomId, a2: s::model::StartAt, a3: s::model::StopAt, a4: bool) -> Result<(), s::client::link::ClientStopped> { <s::client::link::Client>::subscribe(a0, a1, a2, a3, a4) }
fn f799(a0: &s::client::link::Client) -> Result<(), s::client::link::ClientStopped> { <s::client::link::Client>::close(a0) }
fn f800(a0: &s::client::link::Client, a1: &crossbeam_channel::Receiver<s::client::core::calls::Event>) { <s::client::link::Client>::close_and_wait(a0, a1) }
fn f801(x: &s::client::link::ClientStopped) {
    if let s::client::link::ClientStopped { .. } = x { }
}
fn f802() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display>() {} is::<s::client::link::ClientStopped>() }
fn f803(x: &s::client::members::JoinError) {
    if let s::client::members::JoinError::Rejected { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::client::members::JoinError::Unavailable { 0: a0, .. } = x { let _: *const String = a0; }
}
fn f804() { fn is<T: Clone + Eq + From<s::client::operator_channel::ChannelError> + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display>() {} is::<s::client::members::JoinError>() }
fn f805(a0: &s::client::members::JoinError) -> u8 { <s::client::members::JoinError>::exit_code(a0) }
fn f806(a0: &mut s::client::operator_channel::OperatorChannel, a1: s::model::MemberChange) -> Result<(s::types::LogIndex, s::model::Membership), s::client::members::JoinError> { s::client::members::join(a0, a1) }
fn f807(x: &s::client::operator_channel::ChannelError) {
    if let s::client::operator_channel::ChannelError::Unreachable { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::client::operator_channel::ChannelError::Closed { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::client::operator_channel::ChannelError::TooManyTries { .. } = x { }
    if let s::client::operator_channel::ChannelError::WrongSecret { .. } = x { }
    if let s::client::operator_channel::ChannelError::NoSecret { .. } = x { }
    if let s::client::operator_channel::ChannelError::OlderRelease { .. } = x { }
    if let s::client::operator_channel::ChannelError::Protocol { 0: a0, .. } = x { let _: *const String = a0; }
}
fn f808() { fn is<T: Clone + Eq + From<std::io::Error> + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display>() {} is::<s::client::operator_channel::ChannelError>() }
fn f809(a0: &s::client::operator_channel::ChannelError) -> bool { <s::client::operator_channel::ChannelError>::is_permanent(a0) }
fn f810(x: &s::client::operator_channel::OperatorChannel) {
    if let s::client::operator_channel::OperatorChannel { .. } = x { }
}
fn f811() { fn is<T: Send + Sync + std::fmt::Debug>() {} is::<s::client::operator_channel::OperatorChannel>() }
fn f812(a0: &str, a1: &str, a2: &[s::config::Secret], a3: std::time::Duration) -> Result<s::client::operator_channel::OperatorChannel, s::client::operator_channel::ChannelError> { <s::client::operator_channel::OperatorChannel>::connect(a0, a1, a2, a3) }
fn f813<'this>(a0: &'this s::client::operator_channel::OperatorChannel) -> Option<&'this s::model::Response> { <s::client::operator_channel::OperatorChannel>::welcome(a0) }
fn f814(a0: &mut s::client::operator_channel::OperatorChannel, a1: std::time::Duration) { <s::client::operator_channel::OperatorChannel>::set_timeout(a0, a1) }
fn f815(a0: &mut s::client::operator_channel::OperatorChannel, a1: &s::model::Request) -> Result<(), s::client::operator_channel::ChannelError> { <s::client::operator_channel::OperatorChannel>::send(a0, a1) }
fn f816(a0: &mut s::client::operator_channel::OperatorChannel) -> Result<s::model::Response, s::client::operator_channel::ChannelError> { <s::client::operator_channel::OperatorChannel>::receive(a0) }
fn f817(x: &s::client::pulse::Expect) {
    if let s::client::pulse::Expect::Nothing { .. } = x { }
    if let s::client::pulse::Expect::Events { .. } = x { }
    if let s::client::pulse::Expect::Response { 0: a0, .. } = x { let _: *const s::types::Span = a0; }
}
fn f818() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::pulse::Expect>() }
fn f819(x: &s::client::pulse::Pulse) {
    if let s::client::pulse::Pulse { .. } = x { }
}
fn f820() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::pulse::Pulse>() }
fn f821(a0: s::types::Tick) -> s::client::pulse::Pulse { <s::client::pulse::Pulse>::new(a0) }
fn f822(a0: &mut s::client::pulse::Pulse, a1: s::types::Tick) { <s::client::pulse::Pulse>::on_received(a0, a1) }
fn f823(a0: &mut s::client::pulse::Pulse, a1: s::types::Tick, a2: s::client::pulse::Expect) { <s::client::pulse::Pulse>::on_request(a0, a1, a2) }
fn f824(a0: &mut s::client::pulse::Pulse, a1: s::types::Tick, a2: bool) { <s::client::pulse::Pulse>::set_paused(a0, a1, a2) }
fn f825(a0: &s::client::pulse::Pulse, a1: s::client::pulse::Expect) -> Option<s::types::Tick> { <s::client::pulse::Pulse>::deadline(a0, a1) }
fn f826(a0: &mut s::client::pulse::Pulse, a1: s::types::Tick, a2: s::client::pulse::Expect) -> s::client::pulse::Verdict { <s::client::pulse::Pulse>::check(a0, a1, a2) }
fn f827(x: &s::client::pulse::Verdict) {
    if let s::client::pulse::Verdict::Alive { .. } = x { }
    if let s::client::pulse::Verdict::Ping { .. } = x { }
    if let s::client::pulse::Verdict::Dead { .. } = x { }
}
fn f828() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::pulse::Verdict>() }
fn f829(x: &s::client::questions::Answer) {
    if let s::client::questions::Answer::Emit { 0: a0, .. } = x { let _: *const s::client::core::calls::Event = a0; }
    if let s::client::questions::Answer::Nothing { .. } = x { }
    if let s::client::questions::Answer::NotFresh { .. } = x { }
}
fn f830() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::questions::Answer>() }
fn f831(x: &s::client::questions::Questions) {
    if let s::client::questions::Questions { .. } = x { }
}
fn f832() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::questions::Questions>() }
fn f833(a0: &mut s::client::questions::Questions, a1: s::client::core::calls::Ticket, a2: s::client::core::calls::Query, a3: &mut s::util::rng::Rng) -> bool { <s::client::questions::Questions>::add(a0, a1, a2, a3) }
fn f834(a0: &s::client::questions::Questions) -> bool { <s::client::questions::Questions>::is_empty(a0) }
fn f835(a0: &mut s::client::questions::Questions) -> Option<s::client::core::calls::Ticket> { <s::client::questions::Questions>::pop_unsupported(a0) }
fn f836(a0: &s::client::questions::Questions) -> bool { <s::client::questions::Questions>::need_quorum(a0) }
fn f837(a0: &mut s::client::questions::Questions) { <s::client::questions::Questions>::rewind(a0) }
fn f838(a0: &s::client::questions::Questions) -> Option<s::types::Tick> { <s::client::questions::Questions>::deadline(a0) }
fn f839(a0: &mut s::client::questions::Questions, a1: s::types::Tick, a2: u64, a3: bool) -> Option<s::model::Request> { <s::client::questions::Questions>::next_request(a0, a1, a2, a3) }
fn f840(a0: &mut s::client::questions::Questions, a1: s::types::Tick, a2: s::model::Response, a3: bool) -> s::client::questions::Answer { <s::client::questions::Questions>::on_response(a0, a1, a2, a3) }
fn f841(a0: u64) -> String { s::client::render::date(a0) }
fn f842(a0: s::client::core::calls::Options, a1: s::cli::commands::send::SendOptions) -> u8 { s::client::send::run(a0, a1) }
fn f843(x: &s::client::servers::Servers) {
    if let s::client::servers::Servers { .. } = x { }
}
fn f844() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::servers::Servers>() }
fn f845(a0: &[String], a1: bool, a2: bool, a3: s::util::rng::Rng) -> s::client::servers::Servers { <s::client::servers::Servers>::new(a0, a1, a2, a3) }
fn f846(a0: &s::client::servers::Servers) -> usize { <s::client::servers::Servers>::len(a0) }
fn f847<'this>(a0: &'this s::client::servers::Servers) -> &'this str { <s::client::servers::Servers>::address(a0) }
fn f848(a0: &mut s::client::servers::Servers, a1: s::types::ServerId, a2: &[s::model::ServerAddress]) { <s::client::servers::Servers>::learn(a0, a1, a2) }
fn f849(a0: &mut s::client::servers::Servers, a1: &s::model::ServerAddress) -> bool { <s::client::servers::Servers>::prefer(a0, a1) }
fn f850(a0: &mut s::client::servers::Servers, a1: &s::model::ServerAddress) -> bool { <s::client::servers::Servers>::is_excluded(a0, a1) }
fn f851(a0: &mut s::client::servers::Servers) -> Option<s::types::Span> { <s::client::servers::Servers>::backoff(a0) }
fn f852<'this>(a0: &'this mut s::client::servers::Servers) -> Option<&'this str> { <s::client::servers::Servers>::choose(a0) }
fn f853(a0: &mut s::client::servers::Servers) { <s::client::servers::Servers>::reset_backoff(a0) }
fn f854(x: &s::client::session::Session) {
    if let s::client::session::Session { .. } = x { }
}
fn f855() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::client::session::Session>() }
fn f856(a0: String, a1: bool, a2: [u8; 32], a3: [u8; 16]) -> s::client::session::Session { <s::client::session::Session>::new(a0, a1, a2, a3) }
fn f857(a0: &mut s::client::session::Session) { <s::client::session::Session>::want(a0) }
fn f858(a0: &mut s::client::session::Session, a1: String) { <s::client::session::Session>::want_as(a0, a1) }
fn f859(a0: &s::client::session::Session) -> bool { <s::client::session::Session>::pending(a0) }
fn f860(a0: &s::client::session::Session) -> bool { <s::client::session::Session>::is_requested(a0) }
fn f861(a0: &s::client::session::Session) -> Option<s::types::Tick> { <s::client::session::Session>::deadline(a0) }
fn f862(a0: &s::client::session::Session) -> Option<s::types::SessionId> { <s::client::session::Session>::id(a0) }
fn f863(a0: &s::client::session::Session) -> Option<s::types::SessionId> { <s::client::session::Session>::attached(a0) }
fn f864<'this>(a0: &'this s::client::session::Session) -> &'this str { <s::client::session::Session>::name(a0) }
fn f865(a0: &mut s::client::session::Session, a1: String) { <s::client::session::Session>::renamed(a0, a1) }
fn f866(a0: &mut s::client::session::Session) { <s::client::session::Session>::rewind(a0) }
fn f867(a0: &mut s::client::session::Session, a1: s::types::Tick, a2: s::types::Lamport, a3: bool) -> Option<s::model::Request> { <s::client::session::Session>::next_request(a0, a1, a2, a3) }
fn f868(a0: &mut s::client::session::Session, a1: s::types::SessionId) -> bool { <s::client::session::Session>::opened(a0, a1) }
fn f869(a0: &mut s::client::session::Session, a1: s::types::Tick) { <s::client::session::Session>::retry_later(a0, a1) }
fn f870(a0: &mut s::client::session::Session, a1: bool) { <s::client::session::Session>::reject(a0, a1) }
fn f871(a0: &mut s::client::session::Session) { <s::client::session::Session>::forget(a0) }
fn f872(x: &s::client::settings::Environment) {
    if let s::client::settings::Environment { servers: a0, user: a1, key_file: a2, token: a3, tls: a4, config_home: a5, state_home: a6, home: a7, login: a8, .. } = x { let _: *const Option<String> = a0; let _: *const Option<String> = a1; let _: *const Option<std::path::PathBuf> = a2; let _: *const Option<s::model::SecretString> = a3; let _: *const Option<String> = a4; let _: *const Option<std::path::PathBuf> = a5; let _: *const Option<std::path::PathBuf> = a6; let _: *const Option<std::path::PathBuf> = a7; let _: *const Option<String> = a8; }
}
fn f873() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::client::settings::Environment>() }
fn f874() -> s::client::settings::Environment { <s::client::settings::Environment>::from_process() }
fn f875(x: &s::client::settings::ExplicitSettings) {
    if let s::client::settings::ExplicitSettings { servers: a0, only: a1, user: a2, json: a3, timeout: a4, tls: a5, config: a6, .. } = x { let _: *const Vec<String> = a0; let _: *const bool = a1; let _: *const Option<String> = a2; let _: *const bool = a3; let _: *const Option<s::types::Span> = a4; let _: *const Option<s::tls::trust::TlsMode> = a5; let _: *const Option<std::path::PathBuf> = a6; }
}
fn f876() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::client::settings::ExplicitSettings>() }
fn f877() { let _: &[&str; 3] = &s::client::settings::LOCAL_SERVERS; }
fn f878(x: &s::client::settings::Settings) {
    if let s::client::settings::Settings { servers: a0, explicit: a1, is_local: a2, only: a3, user: a4, is_guess: a5, token: a6, key_file: a7, tls: a8, .. } = x { let _: *const Vec<String> = a0; let _: *const bool = a1; let _: *const bool = a2; let _: *const bool = a3; let _: *const Option<String> = a4; let _: *const bool = a5; let _: *const Option<s::model::KeySecret> = a6; let _: *const Option<std::path::PathBuf> = a7; let _: *const s::tls::trust::TlsMode = a8; }
}
fn f879() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::client::settings::Settings>() }
fn f880(a0: &s::client::settings::ExplicitSettings, a1: &s::client::settings::Environment) -> Result<s::client::settings::Settings, s::client::settings::SettingsError> { <s::client::settings::Settings>::resolve(a0, a1) }
fn f881(a0: &s::client::settings::Settings) -> Result<s::tls::trust::TlsConnector, s::client::settings::SettingsError> { <s::client::settings::Settings>::trust(a0) }
fn f882(a0: &s::client::settings::ExplicitSettings, a1: &s::client::settings::Environment, a2: Option<(&std::path::Path, &str)>) -> Result<s::client::settings::Settings, s::client::settings::SettingsError> { <s::client::settings::Settings>::combine(a0, a1, a2) }
fn f883(x: &s::client::settings::SettingsError) {
    if let s::client::settings::SettingsError { 0: a0, .. } = x { let _: *const String = a0; }
}
fn f884() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display>() {} is::<s::client::settings::SettingsError>() }
fn f885(a0: &str) -> Result<(&str, u16), String> { s::client::settings::host_port(a0) }
fn f886(a0: s::client::core::calls::Options, a1: s::cli::commands::tail::TailOptions) -> u8 { s::client::tail::run(a0, a1) }
fn f887(x: &s::client::target::ChannelTarget) {
    if let s::client::target::ChannelTarget { cluster: a0, secrets: a1, addresses: a2, .. } = x { let _: *const String = a0; let _: *const Vec<s::config::Secret> = a1; let _: *const Vec<String> = a2; }
}
fn f888() { fn is<T: Clone + Send + Sync + std::fmt::Debug>() {} is::<s::client::target::ChannelTarget>() }
fn f889(a0: &s::client::target::ChannelTarget, a1: &str, a2: std::time::Duration) -> Result<s::client::operator_channel::OperatorChannel, s::client::operator_channel::ChannelError> { <s::client::target::ChannelTarget>::connect(a0, a1, a2) }
fn f890(x: &s::client::target::Operator) {
    if let s::client::target::Operator { target: a0, .. } = x { let _: *const s::client::target::Target = a0; }
}
fn f891() { fn is<T: Send + Sync>() {} is::<s::client::target::Operator>() }
fn f892(a0: &s::client::settings::ExplicitSettings, a1: &s::client::settings::Environment, a2: Option<&std::path::Path>) -> Result<s::client::target::Operator, s::client::settings::SettingsError> { <s::client::target::Operator>::resolve(a0, a1, a2) }
fn f893(a0: &s::client::target::Operator) -> Result<Option<s::client::key::Key>, s::client::settings::SettingsError> { <s::client::target::Operator>::key(a0) }
fn f894(a0: &s::client::target::Operator) -> Result<s::client::target::ChannelTarget, s::client::settings::SettingsError> { <s::client::target::Operator>::channel_target(a0) }
fn f895(a0: &s::client::target::Operator) -> Result<s::client::core::calls::Options, s::client::settings::SettingsError> { <s::client::target::Operator>::options(a0) }
fn f896(x: &s::client::target::Target) {
    if let s::client::target::Target { settings: a0, warnings: a1, .. } = x { let _: *const s::client::settings::Settings = a0; let _: *const Vec<String> = a1; }
}
fn f897() { fn is<T: Clone + Send + Sync>() {} is::<s::client::target::Target>() }
fn f898(a0: &s::client::settings::ExplicitSettings, a1: &s::client::settings::Environment) -> Result<s::client::target::Target, s::client::settings::SettingsError> { <s::client::target::Target>::resolve(a0, a1) }
fn f899(a0: &s::client::settings::ExplicitSettings, a1: &s::client::settings::Environment) -> Result<s::client::target::Target, s::client::settings::SettingsError> { <s::client::target::Target>::for_benchmark(a0, a1) }
fn f900(a0: &s::client::target::Target) -> Result<s::tls::trust::TlsConnector, s::client::settings::SettingsError> { <s::client::target::Target>::trust(a0) }
fn f901(a0: &s::client::target::Target) -> Result<Option<s::client::key::Key>, s::client::settings::SettingsError> { <s::client::target::Target>::existing_key(a0) }
fn f902(a0: &s::client::target::Target) -> Result<(s::client::key::Key, Option<String>), s::client::settings::SettingsError> { <s::client::target::Target>::key(a0) }
fn f903(a0: &s::client::target::Target, a1: s::client::key::Key, a2: &str) -> s::client::core::calls::Options { <s::client::target::Target>::options(a0, a1, a2) }
fn f904(x: &s::config::ChatConfig) {
    if let s::config::ChatConfig { auth: a0, read_without_quorum: a1, message_size_max: a2, messages_per_second: a3, session_expiry: a4, name_release: a5, touch_interval: a6, .. } = x { let _: *const s::model::AuthMode = a0; let _: *const Option<s::types::Span> = a1; let _: *const usize = a2; let _: *const u32 = a3; let _: *const s::types::Span = a4; let _: *const s::types::Span = a5; let _: *const s::types::Span = a6; }
}
fn f905() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::config::ChatConfig>() }
fn f906(x: &s::config::Config) {
    if let s::config::Config { name: a0, secrets: a1, election: a2, leader: a3, routing: a4, ordering: a5, timing: a6, multicast: a7, interface: a8, log: a9, chat: a10, files: a11, http: a12, tls: a13, local: a14, servers: a15, omitted: a16, .. } = x { let _: *const String = a0; let _: *const Vec<s::config::Secret> = a1; let _: *const s::config::Election = a2; let _: *const s::config::LeaderMode = a3; let _: *const s::config::Routing = a4; let _: *const s::model::RoomOrdering = a5; let _: *const s::config::Timing = a6; let _: *const Option<std::net::SocketAddrV4> = a7; let _: *const Option<std::net::Ipv4Addr> = a8; let _: *const s::config::LogConfig = a9; let _: *const s::config::ChatConfig = a10; let _: *const s::model::FileLimits = a11; let _: *const s::config::HttpConfig = a12; let _: *const s::config::TlsConfig = a13; let _: *const s::config::LocalConfig = a14; let _: *const Vec<s::config::ServerConfig> = a15; let _: *const s::config::OmittedKeys = a16; }
}
fn f907() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::config::Config>() }
fn f908(a0: &s::config::Config, a1: &s::config::Config) -> s::config::Config { <s::config::Config>::reloaded(a0, a1) }
fn f909(a0: &s::config::Config, a1: &str, a2: &str) -> Result<s::config::Setting, String> { <s::config::Config>::parse_setting(a0, a1, a2) }
fn f910(a0: &s::config::Config) -> Vec<String> { <s::config::Config>::warnings(a0) }
fn f911<'this>(a0: &'this s::config::Config, a1: s::types::ServerId) -> Option<&'this s::config::ServerConfig> { <s::config::Config>::server(a0, a1) }
fn f912(a0: &s::config::Config, a1: &s::config::ServerConfig) -> u16 { <s::config::Config>::heartbeat_port(a0, a1) }
fn f913(x: &s::config::ConfigError) {
    if let s::config::ConfigError { file: a0, line: a1, text: a2, .. } = x { let _: *const std::path::PathBuf = a0; let _: *const Option<usize> = a1; let _: *const String = a2; }
}
fn f914() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display>() {} is::<s::config::ConfigError>() }
fn f915(x: &s::config::Election) {
    if let s::config::Election::Highest { .. } = x { }
    if let s::config::Election::Lcr { .. } = x { }
}
fn f916() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::config::Election>() }
fn f917(x: &s::config::HttpConfig) {
    if let s::config::HttpConfig { names: a0, tokens: a1, remote_page: a2, trust: a3, public_url: a4, .. } = x { let _: *const Vec<String> = a0; let _: *const Vec<s::config::Secret> = a1; let _: *const bool = a2; let _: *const s::config::HttpTrust = a3; let _: *const Option<s::config::PublicUrl> = a4; }
}
fn f918() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::config::HttpConfig>() }
fn f919(x: &s::config::HttpTrust) {
    if let s::config::HttpTrust { .. } = x { }
}
fn f920() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::config::HttpTrust>() }
fn f921(x: &s::config::JoinOptions) {
    if let s::config::JoinOptions { addresses: a0, is_replica: a1, .. } = x { let _: *const Vec<String> = a0; let _: *const bool = a1; }
}
fn f922() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::config::JoinOptions>() }
fn f923() { let _: &&str = &s::config::LOCAL_CONFIG; }
fn f924(x: &s::config::LeaderMode) {
    if let s::config::LeaderMode::Preferred { .. } = x { }
    if let s::config::LeaderMode::Sticky { .. } = x { }
}
fn f925() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::config::LeaderMode>() }
fn f926(x: &s::config::LocalConfig) {
    if let s::config::LocalConfig { .. } = x { }
}
fn f927() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::config::LocalConfig>() }
fn f928(x: &s::config::LogConfig) {
    if let s::config::LogConfig { segment_size: a0, checkpoint_every: a1, digest_every: a2, retention: a3, .. } = x { let _: *const u64 = a0; let _: *const u64 = a1; let _: *const u64 = a2; let _: *const s::config::Retention = a3; }
}
fn f929() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::config::LogConfig>() }
fn f930(x: &s::config::OmittedKeys) {
    if let s::config::OmittedKeys { .. } = x { }
}
fn f931() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::config::OmittedKeys>() }
fn f932(x: &s::config::ParsedConfig) {
    if let s::config::ParsedConfig { config: a0, secret_file: a1, token_file: a2, .. } = x { let _: *const s::config::Config = a0; let _: *const Option<std::path::PathBuf> = a1; let _: *const Option<std::path::PathBuf> = a2; }
}
fn f933() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::config::ParsedConfig>() }
fn f934(x: &s::config::PlainFrom) {
    if let s::config::PlainFrom::Anywhere { .. } = x { }
    if let s::config::PlainFrom::Loopback { .. } = x { }
}
fn f935() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::config::PlainFrom>() }
fn f936(a0: s::config::PlainFrom, a1: std::net::IpAddr) -> bool { <s::config::PlainFrom>::allows(a0, a1) }
fn f937(x: &s::config::PublicAddresses) {
    if let s::config::PublicAddresses { .. } = x { }
}
fn f938() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::config::PublicAddresses>() }
fn f939<'this>(a0: &'this s::config::PublicAddresses) -> (impl std::iter::Iterator<Item = &'this str>) { <s::config::PublicAddresses>::hosts(a0) }
fn f940(x: &s::config::PublicUrl) {
    if let s::config::PublicUrl { .. } = x { }
}
fn f941() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::str::FromStr>() {} is::<s::config::PublicUrl>() }
fn f942<'this>(a0: &'this s::config::PublicUrl) -> &'this str { <s::config::PublicUrl>::host(a0) }
fn f943<'this>(a0: &'this s::config::PublicUrl) -> &'this str { <s::config::PublicUrl>::origin(a0) }
fn f944<'this>(a0: &'this s::config::PublicUrl) -> &'this str { <s::config::PublicUrl>::path(a0) }
fn f945(x: &s::config::Retention) {
    if let s::config::Retention::Forever { .. } = x { }
    if let s::config::Retention::Age { 0: a0, .. } = x { let _: *const s::types::Span = a0; }
    if let s::config::Retention::Size { 0: a0, .. } = x { let _: *const u64 = a0; }
}
fn f946() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::config::Retention>() }
fn f947(x: &s::config::Routing) {
    if let s::config::Routing::Forward { .. } = x { }
    if let s::config::Routing::Redirect { .. } = x { }
}
fn f948() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::config::Routing>() }
fn f949() { let _: &&str = &s::config::SYSTEM_CONFIG; }
fn f950(x: &s::config::Secret) {
    if let s::config::Secret { 0: a0, .. } = x { let _: *const Vec<u8> = a0; }
}
fn f951() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::config::Secret>() }
fn f952(x: &s::config::ServerConfig) {
    if let s::config::ServerConfig { id: a0, ring: a1, host: a2, listen: a3, client_port: a4, http_port: a5, heartbeat_port: a6, peer_port: a7, public: a8, .. } = x { let _: *const s::types::ServerId = a0; let _: *const s::types::RingPosition = a1; let _: *const String = a2; let _: *const Option<String> = a3; let _: *const u16 = a4; let _: *const Option<u16> = a5; let _: *const u16 = a6; let _: *const u16 = a7; let _: *const s::config::PublicAddresses = a8; }
}
fn f953() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::config::ServerConfig>() }
fn f954(a0: &s::config::ServerConfig) -> String { <s::config::ServerConfig>::public_client_address(a0) }
fn f955(a0: &s::config::ServerConfig) -> Option<String> { <s::config::ServerConfig>::public_http_address(a0) }
fn f956(a0: &s::config::ServerConfig) -> Option<String> { <s::config::ServerConfig>::describe_public_addresses(a0) }
fn f957(a0: &s::config::ServerConfig) -> (impl std::iter::Iterator<Item = (&'static str, u16)> + Clone) { <s::config::ServerConfig>::tcp_ports(a0) }
fn f958(a0: &s::config::ServerConfig, a1: u16) -> String { <s::config::ServerConfig>::address(a0, a1) }
fn f959(x: &s::config::Setting) {
    if let s::config::Setting::Auth { 0: a0, .. } = x { let _: *const s::model::AuthMode = a0; }
    if let s::config::Setting::MessageSizeMax { 0: a0, .. } = x { let _: *const usize = a0; }
    if let s::config::Setting::MessagesPerSecond { 0: a0, .. } = x { let _: *const u32 = a0; }
    if let s::config::Setting::SessionExpiry { 0: a0, .. } = x { let _: *const s::types::Span = a0; }
    if let s::config::Setting::ReadWithoutQuorum { 0: a0, .. } = x { let _: *const Option<s::types::Span> = a0; }
    if let s::config::Setting::Retention { 0: a0, .. } = x { let _: *const s::config::Retention = a0; }
    if let s::config::Setting::Election { 0: a0, .. } = x { let _: *const s::config::Election = a0; }
    if let s::config::Setting::Leader { 0: a0, .. } = x { let _: *const s::config::LeaderMode = a0; }
    if let s::config::Setting::Routing { 0: a0, .. } = x { let _: *const s::config::Routing = a0; }
    if let s::config::Setting::HeartbeatInterval { 0: a0, .. } = x { let _: *const s::types::Span = a0; }
    if let s::config::Setting::FailureTimeout { 0: a0, .. } = x { let _: *const s::types::Span = a0; }
    if let s::config::Setting::ElectionTimeout { 0: a0, .. } = x { let _: *const s::types::Span = a0; }
    if let s::config::Setting::FileSizeMax { 0: a0, .. } = x { let _: *const u64 = a0; }
    if let s::config::Setting::FileUserQuota { 0: a0, .. } = x { let _: *const u64 = a0; }
    if let s::config::Setting::FileTotalQuota { 0: a0, .. } = x { let _: *const u64 = a0; }
    if let s::config::Setting::FileRetention { 0: a0, .. } = x { let _: *const Option<s::types::Span> = a0; }
    if let s::config::Setting::Ordering { 0: a0, .. } = x { let _: *const s::model::RoomOrdering = a0; }
    if let s::config::Setting::ExplicitRooms { 0: a0, .. } = x { let _: *const bool = a0; }
    if let s::config::Setting::EditWindow { 0: a0, .. } = x { let _: *const Option<s::types::Span> = a0; }
    if let s::config::Setting::Capacity { 0: a0, 1: a1, .. } = x { let _: *const _ = a0; let _: *const usize = a1; }
    if let s::config::Setting::DeliveryPaused { 0: a0, .. } = x { let _: *const bool = a0; }
}
fn f960() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::config::Setting>() }
const fn f961(a0: s::config::Setting) -> &'static str { <s::config::Setting>::key(a0) }
fn f962(x: &s::config::SettingSet) {
    if let s::config::SettingSet { .. } = x { }
}
fn f963() { fn is<T: Clone + Default + Eq + From<Vec<s::config::Setting>> + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash + std::iter::FromIterator<s::config::Setting>>() {} is::<s::config::SettingSet>() }
fn f964<'this>(a0: &'this s::config::SettingSet) -> (impl std::iter::Iterator<Item = s::config::Setting> + 'this) { <s::config::SettingSet>::iter(a0) }
fn f965(a0: &s::config::SettingSet) -> bool { <s::config::SettingSet>::is_empty(a0) }
fn f966(x: &s::config::Timing) {
    if let s::config::Timing { heartbeat_interval: a0, failure_timeout: a1, election_timeout: a2, connect_timeout: a3, .. } = x { let _: *const s::types::Span = a0; let _: *const s::types::Span = a1; let _: *const s::types::Span = a2; let _: *const s::types::Span = a3; }
}
fn f967() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::config::Timing>() }
fn f968(a0: &s::config::Timing) -> Vec<String> { <s::config::Timing>::warnings(a0) }
fn f969(x: &s::config::TlsConfig) {
    if let s::config::TlsConfig { files: a0, plain: a1, .. } = x { let _: *const Option<s::config::TlsFiles> = a0; let _: *const s::config::PlainFrom = a1; }
}
fn f970() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::config::TlsConfig>() }
fn f971(a0: &s::config::TlsConfig, a1: &[s::config::ServerConfig]) -> Option<String> { <s::config::TlsConfig>::warning(a0, a1) }
fn f972(x: &s::config::TlsFiles) {
    if let s::config::TlsFiles { certificate: a0, key: a1, .. } = x { let _: *const std::path::PathBuf = a0; let _: *const std::path::PathBuf = a1; }
}
fn f973() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::config::TlsFiles>() }
fn f974(a0: &std::path::Path, a1: Option<&std::path::Path>, a2: s::types::ServerId) -> std::path::PathBuf { s::config::data_dir(a0, a1, a2) }
fn f975(a0: &str) -> Result<s::config::Secret, String> { s::config::decode_secret(a0) }
fn f976(a0: &str) -> Result<Vec<s::config::Secret>, String> { s::config::decode_secrets(a0) }
fn f977(a0: Option<&std::path::Path>) -> std::path::PathBuf { s::config::find_config(a0) }
fn f978(a0: &s::config::Config, a1: Option<&str>) -> Result<s::types::ServerId, String> { s::config::find_own_server(a0, a1) }
fn f979(a0: &[u8]) -> Option<Vec<u8>> { s::config::hex(a0) }
fn f980(a0: &std::path::Path) -> Result<s::config::Config, s::config::ConfigError> { s::config::load(a0) }
fn f981(a0: &s::config::Config, a1: Option<&str>, a2: &str) -> Result<s::types::ServerId, String> { s::config::own_server(a0, a1, a2) }
fn f982(a0: &str, a1: &std::path::Path) -> Result<s::config::ParsedConfig, s::config::ConfigError> { s::config::parse(a0, a1) }
fn f983(a0: s::types::GroupId, a1: s::types::RingPosition) -> u64 { s::config::rank(a0, a1) }
fn f984(a0: &std::path::Path) -> Result<s::config::ParsedConfig, s::config::ConfigError> { s::config::read(a0) }
fn f985(x: &s::consensus::Cluster) {
    if let s::consensus::Cluster { .. } = x { }
}
fn f986() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::consensus::Cluster>() }
fn f987(a0: &mut s::consensus::Cluster, a1: s::types::Now) { <s::consensus::Cluster>::stop(a0, a1) }
fn f988(a0: &s::consensus::Cluster, a1: s::types::Now) -> bool { <s::consensus::Cluster>::stopped(a0, a1) }
fn f989(a0: &s::consensus::Cluster) -> Vec<s::types::ServerId> { <s::consensus::Cluster>::transfer_targets(a0) }
fn f990(a0: &mut s::consensus::Cluster, a1: s::types::Now, a2: s::types::ServerId, a3: &str) -> bool { <s::consensus::Cluster>::transfer_leadership(a0, a1, a2, a3) }
fn f991(a0: &s::consensus::Cluster) -> bool { <s::consensus::Cluster>::had_recent_transfer(a0) }
fn f992(a0: &mut s::consensus::Cluster, a1: s::types::Now, a2: s::types::LogIndex, a3: &s::model::MemberChange, a4: &str) -> Result<Option<s::types::LogIndex>, s::model::ChangeError> { <s::consensus::Cluster>::change_members(a0, a1, a2, a3, a4) }
fn f993(a0: &s::consensus::Cluster) -> Option<s::model::MemberChange> { <s::consensus::Cluster>::due_change(a0) }
fn f994(a0: &s::consensus::Cluster) -> bool { <s::consensus::Cluster>::formed(a0) }
fn f995(a0: &mut s::consensus::Cluster, a1: s::types::Now, a2: s::types::ServerId, a3: s::types::DirectoryId, a4: s::types::Boot) { <s::consensus::Cluster>::link_up(a0, a1, a2, a3, a4) }
fn f996(a0: &mut s::consensus::Cluster, a1: s::types::Now, a2: s::types::ServerId) { <s::consensus::Cluster>::link_down(a0, a1, a2) }
fn f997(a0: &mut s::consensus::Cluster, a1: s::types::Now, a2: s::types::ServerId) { <s::consensus::Cluster>::link_activity(a0, a1, a2) }
fn f998(a0: &mut s::consensus::Cluster, a1: s::types::Now, a2: s::types::ServerId, a3: s::types::DirectoryId, a4: s::consensus::message::Datagram) { <s::consensus::Cluster>::datagram(a0, a1, a2, a3, a4) }
fn f999(a0: &mut s::consensus::Cluster, a1: s::types::Now, a2: s::types::ServerId, a3: s::consensus::message::Heartbeat) { <s::consensus::Cluster>::link_heartbeat(a0, a1, a2, a3) }
fn f1000(a0: &mut s::consensus::Cluster, a1: s::types::LogIndex, a2: u64) { <s::consensus::Cluster>::digest(a0, a1, a2) }
fn f1001(a0: &s::consensus::Cluster) -> s::types::LogIndex { <s::consensus::Cluster>::agreed(a0) }
fn f1002<'this>(a0: &'this s::consensus::Cluster) -> Option<(s::types::LogIndex, &'this s::model::Membership)> { <s::consensus::Cluster>::membership(a0) }
fn f1003(a0: &s::consensus::Cluster) -> bool { <s::consensus::Cluster>::is_changing_members(a0) }
fn f1004(a0: &mut s::consensus::Cluster, a1: s::types::Now, a2: s::types::ServerId, a3: Option<(s::consensus::message::CheckpointId, u64, s::types::Blob)>) { <s::consensus::Cluster>::checkpoint_read(a0, a1, a2, a3) }
fn f1005(a0: &mut s::consensus::Cluster, a1: s::types::Now, a2: s::consensus::message::CheckpointId, a3: u64) { <s::consensus::Cluster>::checkpoint_stored(a0, a1, a2, a3) }
fn f1006(a0: &mut s::consensus::Cluster, a1: s::types::Now, a2: s::consensus::message::CheckpointId, a3: s::consensus::message::Entry) -> bool { <s::consensus::Cluster>::checkpoint_installed(a0, a1, a2, a3) }
fn f1007(a0: &mut s::consensus::Cluster, a1: s::types::AppendId) { <s::consensus::Cluster>::appended(a0, a1) }
fn f1008(a0: &mut s::consensus::Cluster, a1: s::types::Now, a2: s::types::AppendId) { <s::consensus::Cluster>::persisted(a0, a1, a2) }
fn f1009(a0: &mut s::consensus::Cluster, a1: s::types::LogIndex) { <s::consensus::Cluster>::applied(a0, a1) }
fn f1010(a0: &s::consensus::Cluster) -> bool { <s::consensus::Cluster>::has_diverged(a0) }
fn f1011(a0: &s::consensus::Cluster) -> bool { <s::consensus::Cluster>::can_propose(a0) }
fn f1012(a0: &s::consensus::Cluster) -> usize { <s::consensus::Cluster>::proposal_budget(a0) }
fn f1013(a0: &mut s::consensus::Cluster, a1: s::types::Now, a2: s::consensus::message::EntryKind, a3: s::types::Blob) -> Option<s::types::LogIndex> { <s::consensus::Cluster>::propose(a0, a1, a2, a3) }
fn f1014<'this>(a0: &'this s::consensus::Cluster) -> (impl std::iter::Iterator<Item = (s::types::ServerId, s::types::LogIndex)> + 'this) { <s::consensus::Cluster>::followers(a0) }
fn f1015(a0: &mut s::consensus::Cluster, a1: s::types::Now, a2: s::types::ServerId) { <s::consensus::Cluster>::forwarded(a0, a1, a2) }
fn f1016(a0: &mut s::consensus::Cluster, a1: s::types::Now, a2: s::types::ServerId, a3: s::consensus::ReadPurpose, a4: s::types::LogIndex, a5: Vec<s::consensus::message::Entry>) { <s::consensus::Cluster>::entries_read(a0, a1, a2, a3, a4, a5) }
fn f1017(a0: &mut s::consensus::Cluster, a1: s::types::Now) -> Option<u64> { <s::consensus::Cluster>::read(a0, a1) }
fn f1018(a0: &s::consensus::Cluster) -> usize { <s::consensus::Cluster>::holes(a0) }
fn f1019(a0: &s::consensus::Cluster) -> Option<s::types::LogIndex> { <s::consensus::Cluster>::first_hole(a0) }
fn f1020(a0: &s::consensus::Cluster) -> bool { <s::consensus::Cluster>::is_repairing(a0) }
fn f1021(a0: &s::consensus::Cluster) -> s::types::LogIndex { <s::consensus::Cluster>::durable(a0) }
fn f1022(a0: &s::consensus::Cluster) -> s::types::LogIndex { <s::consensus::Cluster>::applicable(a0) }
fn f1023(a0: &mut s::consensus::Cluster, a1: s::types::Now, a2: &[s::consensus::message::Hole]) { <s::consensus::Cluster>::mark_unreadable(a0, a1, a2) }
fn f1024(a0: &mut s::consensus::Cluster, a1: s::types::Now, a2: s::types::LogIndex) { <s::consensus::Cluster>::trim_before(a0, a1, a2) }
fn f1025(a0: &s::consensus::Cluster) -> s::consensus::ReplicaRole { <s::consensus::Cluster>::role(a0) }
fn f1026(a0: &s::consensus::Cluster) -> Option<s::types::ServerId> { <s::consensus::Cluster>::leader(a0) }
fn f1027(a0: &s::consensus::Cluster) -> s::types::LogIndex { <s::consensus::Cluster>::term_start(a0) }
fn f1028(a0: std::sync::Arc<s::config::Config>, a1: s::consensus::ReplicaIdentity, a2: s::consensus::message::Recovered, a3: s::types::Now, a4: u64) -> Result<s::consensus::Cluster, String> { <s::consensus::Cluster>::new(a0, a1, a2, a3, a4) }
fn f1029(a0: std::sync::Arc<s::config::Config>, a1: s::consensus::ReplicaIdentity, a2: s::consensus::message::Recovered, a3: Option<(s::types::LogIndex, s::model::Membership)>, a4: s::types::Now, a5: u64) -> Result<s::consensus::Cluster, String> { <s::consensus::Cluster>::start(a0, a1, a2, a3, a4, a5) }
fn f1030(a0: &mut s::consensus::Cluster, a1: s::types::Now, a2: s::types::ServerId, a3: s::consensus::message::ClusterMessage) { <s::consensus::Cluster>::message(a0, a1, a2, a3) }
fn f1031(a0: &mut s::consensus::Cluster, a1: s::types::Now) { <s::consensus::Cluster>::timer(a0, a1) }
fn f1032(a0: &s::consensus::Cluster) -> Option<s::types::Tick> { <s::consensus::Cluster>::deadline(a0) }
fn f1033(a0: &mut s::consensus::Cluster) -> Option<s::consensus::ClusterOutput> { <s::consensus::Cluster>::poll(a0) }
fn f1034<'this>(a0: &'this s::consensus::Cluster, a1: s::types::LogIndex) -> Option<&'this s::consensus::message::Entry> { <s::consensus::Cluster>::entry(a0, a1) }
fn f1035(a0: &s::consensus::Cluster) -> s::types::Term { <s::consensus::Cluster>::term(a0) }
fn f1036(a0: &s::consensus::Cluster) -> s::types::LogIndex { <s::consensus::Cluster>::commit(a0) }
fn f1037(a0: &s::consensus::Cluster) -> s::consensus::message::LogPosition { <s::consensus::Cluster>::base(a0) }
fn f1038(a0: &s::consensus::Cluster) -> s::consensus::message::LogPosition { <s::consensus::Cluster>::last(a0) }
fn f1039(a0: &s::consensus::Cluster) -> s::consensus::message::SenderIdentity { <s::consensus::Cluster>::sender(a0) }
fn f1040(a0: &mut s::consensus::Cluster, a1: s::types::Now, a2: bool) { <s::consensus::Cluster>::set_fit(a0, a1, a2) }
fn f1041(a0: &mut s::consensus::Cluster, a1: s::types::Now, a2: bool) { <s::consensus::Cluster>::set_has_disk_space(a0, a1, a2) }
fn f1042<'this>(a0: &'this s::consensus::Cluster) -> (impl std::iter::Iterator<Item = s::types::ServerId> + 'this) { <s::consensus::Cluster>::links(a0) }
fn f1043<'this>(a0: &'this s::consensus::Cluster) -> (impl std::iter::Iterator<Item = s::consensus::PeerStatus> + 'this) { <s::consensus::Cluster>::peer_statuses(a0) }
fn f1044(x: &s::consensus::ClusterOutput) {
    if let s::consensus::ClusterOutput::Send { 0: a0, 1: a1, .. } = x { let _: *const s::types::ServerId = a0; let _: *const s::consensus::message::ClusterMessage = a1; }
    if let s::consensus::ClusterOutput::Datagram { 0: a0, .. } = x { let _: *const s::consensus::message::Datagram = a0; }
    if let s::consensus::ClusterOutput::Record { 0: a0, .. } = x { let _: *const s::consensus::message::Record = a0; }
    if let s::consensus::ClusterOutput::ReadEntries { follower: a0, purpose: a1, from: a2, to: a3, bytes_max: a4, .. } = x { let _: *const s::types::ServerId = a0; let _: *const s::consensus::ReadPurpose = a1; let _: *const s::types::LogIndex = a2; let _: *const s::types::LogIndex = a3; let _: *const usize = a4; }
    if let s::consensus::ClusterOutput::ReadDone { token: a0, index: a1, .. } = x { let _: *const u64 = a0; let _: *const Option<s::types::LogIndex> = a1; }
    if let s::consensus::ClusterOutput::LeaderChanged { .. } = x { }
    if let s::consensus::ClusterOutput::Event { level: a0, text: a1, .. } = x { let _: *const s::node::LogLevel = a0; let _: *const String = a1; }
    if let s::consensus::ClusterOutput::Misconfigured { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::consensus::ClusterOutput::ReadCheckpoint { follower: a0, id: a1, offset: a2, .. } = x { let _: *const s::types::ServerId = a0; let _: *const Option<s::consensus::message::CheckpointId> = a1; let _: *const u64 = a2; }
    if let s::consensus::ClusterOutput::StoreCheckpoint { id: a0, offset: a1, bytes: a2, .. } = x { let _: *const s::consensus::message::CheckpointId = a0; let _: *const u64 = a1; let _: *const s::types::Blob = a2; }
    if let s::consensus::ClusterOutput::Renounce { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::consensus::ClusterOutput::ServersChanged { .. } = x { }
    if let s::consensus::ClusterOutput::Removed { 0: a0, .. } = x { let _: *const String = a0; }
}
fn f1045() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::consensus::ClusterOutput>() }
fn f1046(x: &s::consensus::PeerStatus) {
    if let s::consensus::PeerStatus { server: a0, is_here: a1, is_stopping: a2, last: a3, .. } = x { let _: *const s::types::ServerId = a0; let _: *const bool = a1; let _: *const bool = a2; let _: *const Option<(s::types::LogIndex, s::types::Tick)> = a3; }
}
fn f1047() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::consensus::PeerStatus>() }
fn f1048(x: &s::consensus::ReadPurpose) {
    if let s::consensus::ReadPurpose::Append { .. } = x { }
    if let s::consensus::ReadPurpose::Fetch { .. } = x { }
}
fn f1049() { fn is<T: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::consensus::ReadPurpose>() }
fn f1050(x: &s::consensus::ReplicaIdentity) {
    if let s::consensus::ReplicaIdentity { server: a0, directory: a1, boot: a2, replaced: a3, .. } = x { let _: *const s::types::ServerId = a0; let _: *const s::types::DirectoryId = a1; let _: *const s::types::Boot = a2; let _: *const bool = a3; }
}
fn f1051() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::consensus::ReplicaIdentity>() }
fn f1052(x: &s::consensus::ReplicaRole) {
    if let s::consensus::ReplicaRole::Leader { .. } = x { }
    if let s::consensus::ReplicaRole::Follower { .. } = x { }
    if let s::consensus::ReplicaRole::Candidate { .. } = x { }
    if let s::consensus::ReplicaRole::Learner { .. } = x { }
}
fn f1053() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::consensus::ReplicaRole>() }
fn f1054(a0: u32, a1: s::types::Term, a2: s::types::LogIndex, a3: s::consensus::message::EntryKind, a4: &[u8]) -> u32 { s::consensus::chain::chain(a0, a1, a2, a3, a4) }
fn f1055() { let _: &u64 = &s::consensus::members::ANY_SERVERS; }
fn f1056(a0: &[u8]) -> Option<s::consensus::message::ClusterMembers> { s::consensus::members::decode_members(a0) }
fn f1057(a0: &[u8]) -> Option<s::model::Membership> { s::consensus::members::decode_membership(a0) }
fn f1058(a0: &s::consensus::message::ClusterMembers) -> Vec<u8> { s::consensus::members::encode_members(a0) }
fn f1059(a0: &s::model::Membership) -> Vec<u8> { s::consensus::members::encode_membership(a0) }
fn f1060(a0: s::types::ClusterId, a1: &s::config::ServerConfig, a2: s::types::DirectoryId) -> s::model::Membership { s::consensus::members::restored_membership(a0, a1, a2) }
fn f1061(x: &s::consensus::message::AppendResult) {
    if let s::consensus::message::AppendResult::Matched { received: a0, durable: a1, .. } = x { let _: *const s::types::LogIndex = a0; let _: *const s::types::LogIndex = a1; }
    if let s::consensus::message::AppendResult::Mismatch { refused: a0, hint: a1, .. } = x { let _: *const s::types::LogIndex = a0; let _: *const s::consensus::message::LogPosition = a1; }
    if let s::consensus::message::AppendResult::Damaged { from: a0, .. } = x { let _: *const s::types::LogIndex = a0; }
}
fn f1062() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::consensus::message::AppendResult>() }
fn f1063(x: &s::consensus::message::CheckpointId) {
    if let s::consensus::message::CheckpointId { at: a0, chain: a1, digest: a2, bytes: a3, check: a4, .. } = x { let _: *const s::consensus::message::LogPosition = a0; let _: *const u32 = a1; let _: *const u64 = a2; let _: *const u64 = a3; let _: *const u32 = a4; }
}
fn f1064() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::consensus::message::CheckpointId>() }
fn f1065(x: &s::consensus::message::ClusterMember) {
    if let s::consensus::message::ClusterMember { id: a0, ring: a1, directory: a2, .. } = x { let _: *const s::types::ServerId = a0; let _: *const s::types::RingPosition = a1; let _: *const s::types::DirectoryId = a2; }
}
fn f1066() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::consensus::message::ClusterMember>() }
fn f1067(x: &s::consensus::message::ClusterMembers) {
    if let s::consensus::message::ClusterMembers { cluster: a0, members: a1, .. } = x { let _: *const s::types::ClusterId = a0; let _: *const Vec<s::consensus::message::ClusterMember> = a1; }
}
fn f1068() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::consensus::message::ClusterMembers>() }
fn f1069(x: &s::consensus::message::ClusterMessage) {
    if let s::consensus::message::ClusterMessage::Ping { .. } = x { }
    if let s::consensus::message::ClusterMessage::PreVote { group: a0, term: a1, last: a2, ring: a3, transfer: a4, .. } = x { let _: *const s::types::GroupId = a0; let _: *const s::types::Term = a1; let _: *const s::consensus::message::LogPosition = a2; let _: *const s::types::RingPosition = a3; let _: *const bool = a4; }
    if let s::consensus::message::ClusterMessage::PreVoteAnswer { group: a0, term: a1, granted: a2, refusal: a3, .. } = x { let _: *const s::types::GroupId = a0; let _: *const s::types::Term = a1; let _: *const bool = a2; let _: *const s::consensus::message::PreVoteRejection = a3; }
    if let s::consensus::message::ClusterMessage::Vote { group: a0, term: a1, last: a2, transfer: a3, .. } = x { let _: *const s::types::GroupId = a0; let _: *const s::types::Term = a1; let _: *const s::consensus::message::LogPosition = a2; let _: *const bool = a3; }
    if let s::consensus::message::ClusterMessage::VoteAnswer { group: a0, term: a1, granted: a2, .. } = x { let _: *const s::types::GroupId = a0; let _: *const s::types::Term = a1; let _: *const bool = a2; }
    if let s::consensus::message::ClusterMessage::Append { group: a0, term: a1, prev: a2, prev_chain: a3, commit: a4, round: a5, entries: a6, .. } = x { let _: *const s::types::GroupId = a0; let _: *const s::types::Term = a1; let _: *const s::consensus::message::LogPosition = a2; let _: *const u32 = a3; let _: *const s::types::LogIndex = a4; let _: *const u64 = a5; let _: *const Vec<s::consensus::message::Entry> = a6; }
    if let s::consensus::message::ClusterMessage::AppendAnswer { group: a0, term: a1, round: a2, result: a3, .. } = x { let _: *const s::types::GroupId = a0; let _: *const s::types::Term = a1; let _: *const u64 = a2; let _: *const s::consensus::message::AppendResult = a3; }
    if let s::consensus::message::ClusterMessage::TransferNow { group: a0, term: a1, .. } = x { let _: *const s::types::GroupId = a0; let _: *const s::types::Term = a1; }
    if let s::consensus::message::ClusterMessage::ReadIndex { group: a0, id: a1, .. } = x { let _: *const s::types::GroupId = a0; let _: *const u64 = a1; }
    if let s::consensus::message::ClusterMessage::ReadIndexAnswer { group: a0, id: a1, index: a2, .. } = x { let _: *const s::types::GroupId = a0; let _: *const u64 = a1; let _: *const Option<s::types::LogIndex> = a2; }
    if let s::consensus::message::ClusterMessage::Form { members: a0, .. } = x { let _: *const s::consensus::message::ClusterMembers = a0; }
    if let s::consensus::message::ClusterMessage::Hello { cluster: a0, members: a1, replaced: a2, .. } = x { let _: *const s::types::ClusterId = a0; let _: *const u64 = a1; let _: *const bool = a2; }
    if let s::consensus::message::ClusterMessage::Fetch { group: a0, from: a1, to: a2, .. } = x { let _: *const s::types::GroupId = a0; let _: *const s::types::LogIndex = a1; let _: *const s::types::LogIndex = a2; }
    if let s::consensus::message::ClusterMessage::Fetched { group: a0, from: a1, entries: a2, .. } = x { let _: *const s::types::GroupId = a0; let _: *const s::types::LogIndex = a1; let _: *const Vec<s::consensus::message::Entry> = a2; }
    if let s::consensus::message::ClusterMessage::Checkpoint { group: a0, term: a1, id: a2, offset: a3, bytes: a4, .. } = x { let _: *const s::types::GroupId = a0; let _: *const s::types::Term = a1; let _: *const s::consensus::message::CheckpointId = a2; let _: *const u64 = a3; let _: *const s::types::Blob = a4; }
    if let s::consensus::message::ClusterMessage::CheckpointAnswer { group: a0, term: a1, id: a2, next: a3, .. } = x { let _: *const s::types::GroupId = a0; let _: *const s::types::Term = a1; let _: *const s::consensus::message::CheckpointId = a2; let _: *const u64 = a3; }
    if let s::consensus::message::ClusterMessage::Committed { group: a0, at: a1, .. } = x { let _: *const s::types::GroupId = a0; let _: *const s::consensus::message::LogPosition = a1; }
    if let s::consensus::message::ClusterMessage::LogLost { group: a0, term: a1, acknowledged: a2, .. } = x { let _: *const s::types::GroupId = a0; let _: *const s::types::Term = a1; let _: *const s::types::LogIndex = a2; }
    if let s::consensus::message::ClusterMessage::TransferChosen { group: a0, term: a1, .. } = x { let _: *const s::types::GroupId = a0; let _: *const s::types::Term = a1; }
    if let s::consensus::message::ClusterMessage::Removed { directory: a0, .. } = x { let _: *const s::types::DirectoryId = a0; }
    if let s::consensus::message::ClusterMessage::Obsolete { directory: a0, at: a1, address: a2, .. } = x { let _: *const s::types::DirectoryId = a0; let _: *const s::consensus::message::LogPosition = a1; let _: *const Option<Box<s::model::MemberAddress>> = a2; }
}
fn f1070() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::consensus::message::ClusterMessage>() }
fn f1071(x: &s::consensus::message::Datagram) {
    if let s::consensus::message::Datagram::Heartbeat { 0: a0, .. } = x { let _: *const s::consensus::message::Heartbeat = a0; }
    if let s::consensus::message::Datagram::Token { to: a0, group: a1, token: a2, .. } = x { let _: *const s::types::ServerId = a0; let _: *const s::types::GroupId = a1; let _: *const s::consensus::message::RingToken = a2; }
}
fn f1072() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::consensus::message::Datagram>() }
fn f1073(x: &s::consensus::message::Entry) {
    if let s::consensus::message::Entry { index: a0, term: a1, kind: a2, payload: a3, .. } = x { let _: *const s::types::LogIndex = a0; let _: *const s::types::Term = a1; let _: *const s::consensus::message::EntryKind = a2; let _: *const s::types::Blob = a3; }
}
fn f1074() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::consensus::message::Entry>() }
fn f1075(x: &s::consensus::message::EntryKind) {
    if let s::consensus::message::EntryKind::Noop { .. } = x { }
    if let s::consensus::message::EntryKind::Members { .. } = x { }
    if let s::consensus::message::EntryKind::Command { .. } = x { }
}
fn f1076() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::consensus::message::EntryKind>() }
fn f1077(a0: s::consensus::message::EntryKind) -> u8 { <s::consensus::message::EntryKind>::number(a0) }
fn f1078(a0: u8) -> Option<s::consensus::message::EntryKind> { <s::consensus::message::EntryKind>::from_number(a0) }
fn f1079(x: &s::consensus::message::GroupHeartbeat) {
    if let s::consensus::message::GroupHeartbeat { group: a0, term: a1, leader: a2, last: a3, commit: a4, digest: a5, .. } = x { let _: *const s::types::GroupId = a0; let _: *const s::types::Term = a1; let _: *const Option<s::types::ServerId> = a2; let _: *const s::consensus::message::LogPosition = a3; let _: *const s::types::LogIndex = a4; let _: *const (s::types::LogIndex, u64) = a5; }
}
fn f1080() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::consensus::message::GroupHeartbeat>() }
fn f1081(x: &s::consensus::message::HardState) {
    if let s::consensus::message::HardState { term: a0, vote: a1, commit: a2, .. } = x { let _: *const s::types::Term = a0; let _: *const Option<(s::types::ServerId, s::types::DirectoryId)> = a1; let _: *const s::types::LogIndex = a2; }
}
fn f1082() { fn is<T: Clone + Copy + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::consensus::message::HardState>() }
fn f1083(x: &s::consensus::message::Heartbeat) {
    if let s::consensus::message::Heartbeat { flags: a0, links: a1, groups: a2, .. } = x { let _: *const s::consensus::message::HeartbeatFlags = a0; let _: *const Vec<s::types::ServerId> = a1; let _: *const Vec<s::consensus::message::GroupHeartbeat> = a2; }
}
fn f1084() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::consensus::message::Heartbeat>() }
fn f1085(x: &s::consensus::message::HeartbeatFlags) {
    if let s::consensus::message::HeartbeatFlags { formed: a0, fit: a1, stopping: a2, .. } = x { let _: *const bool = a0; let _: *const bool = a1; let _: *const bool = a2; }
}
fn f1086() { fn is<T: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::consensus::message::HeartbeatFlags>() }
fn f1087(x: &s::consensus::message::Hole) {
    if let s::consensus::message::Hole { index: a0, term: a1, .. } = x { let _: *const s::types::LogIndex = a0; let _: *const Option<s::types::Term> = a1; }
}
fn f1088() { fn is<T: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::consensus::message::Hole>() }
fn f1089(x: &s::consensus::message::LogPosition) {
    if let s::consensus::message::LogPosition { term: a0, index: a1, .. } = x { let _: *const s::types::Term = a0; let _: *const s::types::LogIndex = a1; }
}
fn f1090() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::consensus::message::LogPosition>() }
fn f1091(x: &s::consensus::message::PreVoteRejection) {
    if let s::consensus::message::PreVoteRejection::None { .. } = x { }
    if let s::consensus::message::PreVoteRejection::HasLeader { .. } = x { }
    if let s::consensus::message::PreVoteRejection::LogBehind { .. } = x { }
    if let s::consensus::message::PreVoteRejection::Outranked { .. } = x { }
    if let s::consensus::message::PreVoteRejection::TermBehind { .. } = x { }
}
fn f1092() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::consensus::message::PreVoteRejection>() }
fn f1093(x: &s::consensus::message::Record) {
    if let s::consensus::message::Record::State { group: a0, state: a1, .. } = x { let _: *const s::types::GroupId = a0; let _: *const s::consensus::message::HardState = a1; }
    if let s::consensus::message::Record::Entry { group: a0, entry: a1, chain: a2, .. } = x { let _: *const s::types::GroupId = a0; let _: *const s::consensus::message::Entry = a1; let _: *const u32 = a2; }
    if let s::consensus::message::Record::Fill { group: a0, entry: a1, chain: a2, .. } = x { let _: *const s::types::GroupId = a0; let _: *const s::consensus::message::Entry = a1; let _: *const u32 = a2; }
    if let s::consensus::message::Record::Base { group: a0, at: a1, chain: a2, members: a3, .. } = x { let _: *const s::types::GroupId = a0; let _: *const s::consensus::message::LogPosition = a1; let _: *const u32 = a2; let _: *const s::consensus::message::Entry = a3; }
}
fn f1094() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::consensus::message::Record>() }
fn f1095(x: &s::consensus::message::Recovered) {
    if let s::consensus::message::Recovered { state: a0, base: a1, base_chain: a2, last: a3, last_chain: a4, terms: a5, members: a6, holes: a7, .. } = x { let _: *const s::consensus::message::HardState = a0; let _: *const s::consensus::message::LogPosition = a1; let _: *const u32 = a2; let _: *const s::consensus::message::LogPosition = a3; let _: *const u32 = a4; let _: *const Vec<(s::types::LogIndex, s::types::Term)> = a5; let _: *const Vec<s::consensus::message::Entry> = a6; let _: *const Vec<s::consensus::message::Hole> = a7; }
}
fn f1096() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::consensus::message::Recovered>() }
fn f1097(x: &s::consensus::message::RingToken) {
    if let s::consensus::message::RingToken { origin: a0, round: a1, last: a2, ring: a3, hops: a4, .. } = x { let _: *const s::types::ServerId = a0; let _: *const s::types::Term = a1; let _: *const s::consensus::message::LogPosition = a2; let _: *const s::types::RingPosition = a3; let _: *const u16 = a4; }
}
fn f1098() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::consensus::message::RingToken>() }
fn f1099(x: &s::consensus::message::SenderIdentity) {
    if let s::consensus::message::SenderIdentity { cluster: a0, members: a1, server: a2, directory: a3, boot: a4, .. } = x { let _: *const s::types::ClusterId = a0; let _: *const u64 = a1; let _: *const s::types::ServerId = a2; let _: *const s::types::DirectoryId = a3; let _: *const s::types::Boot = a4; }
}
fn f1100() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::consensus::message::SenderIdentity>() }
fn f1101() { let _: &usize = &s::limits::ACCEPTS_PER_ITERATION; }
fn f1102() { let _: &i32 = &s::limits::ACCEPT_QUEUE; }
fn f1103() { let _: &s::types::Span = &s::limits::ACCEPT_RETRY_DELAY; }
fn f1104() { let _: &usize = &s::limits::ACCOUNTS_MAX; }
fn f1105() { let _: &usize = &s::limits::ACCOUNTS_PER_PAGE; }
fn f1106() { let _: &usize = &s::limits::ACCOUNT_CHANGES_MAX; }
fn f1107() { let _: &s::types::Span = &s::limits::ACCOUNT_CHANGE_BURST; }
fn f1108() { let _: &s::types::Span = &s::limits::ACCOUNT_CHANGE_COST; }
fn f1109() { let _: &s::types::Span = &s::limits::AGE_STEP_MAX; }
fn f1110() { let _: &usize = &s::limits::APPEND_BYTES_MAX; }
fn f1111() { let _: &usize = &s::limits::APPEND_ENTRIES_MAX; }
fn f1112() { let _: &usize = &s::limits::APPEND_SLOTS_FOR_VOTES; }
fn f1113() { let _: &usize = &s::limits::APPLIES_PER_ITERATION; }
fn f1114() { let _: &usize = &s::limits::BANS_MAX; }
fn f1115() { let _: &usize = &s::limits::BLOCKS_BYTES_MAX; }
fn f1116() { let _: &usize = &s::limits::BLOCK_BYTES; }
fn f1117() { let _: &usize = &s::limits::CATCH_UP_ROUNDS; }
fn f1118() { let _: &u64 = &s::limits::CAUGHT_UP_ENTRIES; }
fn f1119() { let _: &u64 = &s::limits::CERTIFICATE_FILE_BYTES_MAX; }
fn f1120() { let _: &i64 = &s::limits::CERTIFICATE_WARNING_DAYS; }
fn f1121() { let _: &usize = &s::limits::CHANGE_RESULTS_MAX; }
fn f1122() { let _: &s::types::Span = &s::limits::CHANGE_RESULT_TTL; }
fn f1123() { let _: &u64 = &s::limits::CHECKPOINTS_LOG_DIVISOR; }
fn f1124() { let _: &usize = &s::limits::CHECKPOINTS_RETAINED_MAX; }
fn f1125() { let _: &usize = &s::limits::CHECKPOINTS_RETAINED_MIN; }
fn f1126() { let _: &usize = &s::limits::CHECKPOINT_BLOCK_BYTES; }
fn f1127() { let _: &usize = &s::limits::CHECKPOINT_CHUNK_BYTES_MAX; }
fn f1128() { let _: &usize = &s::limits::CHECKPOINT_HEADER_BYTES_MAX; }
fn f1129() { let _: &s::types::Span = &s::limits::CHECKPOINT_RETRY_DELAY; }
fn f1130() { let _: &s::types::Span = &s::limits::CHECKPOINT_TIMEOUT; }
fn f1131() { let _: &usize = &s::limits::CLIENTS_FLUSHED_PER_ITERATION; }
fn f1132() { let _: &usize = &s::limits::CLIENTS_INPUT_BYTES_MAX; }
fn f1133() { let _: &usize = &s::limits::CLIENTS_OUTPUT_BYTES_MAX; }
fn f1134() { let _: &s::types::Span = &s::limits::CLIENT_BACKOFF_MAX; }
fn f1135() { let _: &s::types::Span = &s::limits::CLIENT_BACKOFF_MIN; }
fn f1136() { let _: &s::types::Span = &s::limits::CLIENT_BUSY_RETRY_DELAY; }
fn f1137() { let _: &usize = &s::limits::CLIENT_CALLS_MAX; }
fn f1138() { let _: &s::types::Span = &s::limits::CLIENT_CLOSE_TIMEOUT; }
fn f1139() { let _: &s::types::Span = &s::limits::CLIENT_CONNECT_TIMEOUT; }
fn f1140() { let _: &usize = &s::limits::CLIENT_EVENTS_MAX; }
fn f1141() { let _: &usize = &s::limits::CLIENT_FRAMES_PER_ITERATION; }
fn f1142() { let _: &usize = &s::limits::CLIENT_FRAME_BYTES_MAX; }
fn f1143() { let _: &usize = &s::limits::CLIENT_HANDSHAKE_READS_PER_ITERATION; }
fn f1144() { let _: &usize = &s::limits::CLIENT_HELD_TEXTS_MAX; }
fn f1145() { let _: &s::types::Span = &s::limits::CLIENT_HELLO_TIMEOUT; }
fn f1146() { let _: &usize = &s::limits::CLIENT_HISTORY_LINES_MAX; }
fn f1147() { let _: &s::types::Span = &s::limits::CLIENT_IDLE_PING; }
fn f1148() { let _: &usize = &s::limits::CLIENT_INFLIGHT_BYTES_MAX; }
fn f1149() { let _: &usize = &s::limits::CLIENT_LARGE_BYTES; }
fn f1150() { let _: &usize = &s::limits::CLIENT_LINES_AHEAD_MAX; }
fn f1151() { let _: &u64 = &s::limits::CLIENT_LINK_BYTES_PER_S; }
fn f1152() { let _: &s::types::Span = &s::limits::CLIENT_PONG_TIMEOUT; }
fn f1153() { let _: &usize = &s::limits::CLIENT_QUERIES_MAX; }
fn f1154() { let _: &usize = &s::limits::CLIENT_QUERIES_PER_ITERATION; }
fn f1155() { let _: &s::types::Span = &s::limits::CLIENT_QUORUM_RETRY; }
fn f1156() { let _: &usize = &s::limits::CLIENT_READ_BYTES_PER_ITERATION; }
fn f1157() { let _: &s::types::Span = &s::limits::CLIENT_READ_MARKER_DELAY; }
fn f1158() { let _: &s::types::Span = &s::limits::CLIENT_RESEND_AFTER; }
fn f1159() { let _: &s::types::Span = &s::limits::CLIENT_RESEND_BACKOFF_MIN; }
fn f1160() { let _: &usize = &s::limits::CLIENT_SEND_BYTES_PER_ITERATION; }
fn f1161() { let _: &usize = &s::limits::CLIENT_SERVERS_MAX; }
fn f1162() { let _: &s::types::Span = &s::limits::CLIENT_SILENCE; }
fn f1163() { let _: &s::types::Span = &s::limits::CLIENT_SILENCE_LARGE; }
fn f1164() { let _: &usize = &s::limits::CLIENT_SOCKET_BYTES; }
fn f1165() { let _: &usize = &s::limits::CLIENT_WAITING_BYTES_MAX; }
fn f1166() { let _: &usize = &s::limits::CLIENT_WAITING_MAX; }
fn f1167() { let _: &usize = &s::limits::CLUSTER_HISTORY_CHANGES_MAX; }
fn f1168() { let _: &usize = &s::limits::CLUSTER_HISTORY_EVENTS_MAX; }
fn f1169() { let _: &s::types::Span = &s::limits::CLUSTER_HISTORY_SAMPLE_INTERVAL; }
fn f1170() { let _: &s::types::Span = &s::limits::CLUSTER_HISTORY_SPAN; }
fn f1171() { let _: &usize = &s::limits::CLUSTER_NAME_BYTES_MAX; }
fn f1172() { let _: &usize = &s::limits::COMMANDS_GUARANTEED; }
fn f1173() { let _: &s::types::Span = &s::limits::COMMIT_HOLD; }
fn f1174() { let _: &usize = &s::limits::CONNECTIONS_MAX; }
fn f1175() { let _: &usize = &s::limits::CONNECTIONS_PER_ADDRESS_MAX; }
fn f1176() { let _: &usize = &s::limits::CONNECTIONS_PER_NETWORK_MAX; }
fn f1177() { let _: &usize = &s::limits::CONNECTIONS_WARNING_THRESHOLD; }
fn f1178() { let _: &u64 = &s::limits::CONNECT_BURST; }
fn f1179() { let _: &s::types::Span = &s::limits::CONNECT_COST; }
fn f1180() { let _: &usize = &s::limits::CORRUPTION_LOOKAHEAD; }
fn f1181() { let _: &usize = &s::limits::CORRUPT_RANGES_MAX; }
fn f1182() { let _: &usize = &s::limits::DATAGRAMS_PER_ITERATION; }
fn f1183() { let _: &usize = &s::limits::DATAGRAM_BYTES_MAX; }
fn f1184() { let _: &usize = &s::limits::DELETED_MAX; }
fn f1185() { let _: &usize = &s::limits::DESCRIPTORS_FIXED; }
fn f1186() { let _: &usize = &s::limits::DESCRIPTORS_RESERVED; }
fn f1187() { let _: &s::types::Span = &s::limits::DESCRIPTORS_RETRY; }
fn f1188() { let _: &s::types::Span = &s::limits::DESCRIPTORS_TIMEOUT; }
fn f1189() { let _: &s::types::Span = &s::limits::DIAL_BACKOFF_MAX; }
fn f1190() { let _: &usize = &s::limits::DIGESTS_RETAINED; }
fn f1191() { let _: &u64 = &s::limits::DIGEST_INTERVAL; }
fn f1192() { let _: &usize = &s::limits::DIRECT_NAME_BYTES_MAX; }
fn f1193() { let _: &usize = &s::limits::DIRECT_PARTICIPANTS_MAX; }
fn f1194() { let _: &s::types::Span = &s::limits::DISK_CHECK_INTERVAL; }
fn f1195() { let _: &s::types::Span = &s::limits::DISK_FULL_RETRY_DELAY; }
fn f1196() { let _: &u64 = &s::limits::DISK_MARGIN_BYTES; }
fn f1197() { let _: &u64 = &s::limits::DISK_RESERVED_BYTES; }
fn f1198() { let _: &usize = &s::limits::EDITED_MAX; }
fn f1199() { let _: &s::types::Span = &s::limits::EDIT_WINDOW; }
fn f1200() { let _: &u32 = &s::limits::ELECTION_BACKOFF_MAX; }
fn f1201() { let _: &usize = &s::limits::ENTRY_CACHE_BYTES_MAX; }
fn f1202() { let _: &usize = &s::limits::ENTRY_CACHE_SPARE_BYTES_MAX; }
fn f1203() { let _: &usize = &s::limits::ENTRY_COMMANDS_BYTES_MAX; }
fn f1204() { let _: &usize = &s::limits::ENTRY_COMMANDS_MAX; }
fn f1205() { let _: &usize = &s::limits::ENTRY_OVERHEAD_BYTES; }
fn f1206() { let _: &usize = &s::limits::EVENTS_PER_ITERATION; }
fn f1207() { let _: &usize = &s::limits::EVENT_OVERHEAD_BYTES; }
fn f1208() { let _: &s::types::Span = &s::limits::EXPIRE_KEYS_INTERVAL; }
fn f1209() { let _: &usize = &s::limits::EXPIRE_KEYS_MAX; }
fn f1210() { let _: &usize = &s::limits::FETCH_BYTES_MAX; }
fn f1211() { let _: &usize = &s::limits::FETCH_ENTRIES_MAX; }
fn f1212() { let _: &s::types::Span = &s::limits::FETCH_RETRY_DELAY; }
fn f1213() { let _: &s::types::Span = &s::limits::FETCH_TIMEOUT; }
fn f1214() { let _: &s::types::Span = &s::limits::FORMATION_REPORT_INTERVAL; }
fn f1215() { let _: &usize = &s::limits::FRAMES_PER_ITERATION; }
fn f1216() { let _: &usize = &s::limits::HANDSHAKES_MAX; }
fn f1217() { let _: &usize = &s::limits::HANDSHAKE_BYTES_MAX; }
fn f1218() { let _: &usize = &s::limits::HASHES_MAX; }
fn f1219() { let _: &s::types::Span = &s::limits::HEARTBEAT_INTERVAL_MIN; }
fn f1220() { let _: &usize = &s::limits::HELD_BYTES_MAX; }
fn f1221() { let _: &usize = &s::limits::HELLO_BYTES_MAX; }
fn f1222() { let _: &s::types::Span = &s::limits::HELLO_TIMEOUT; }
fn f1223() { let _: &usize = &s::limits::HTTP_BODY_BYTES_MAX; }
fn f1224() { let _: &usize = &s::limits::HTTP_CHUNKS_MAX; }
fn f1225() { let _: &usize = &s::limits::HTTP_CHUNK_HEAD_BYTES_MAX; }
fn f1226() { let _: &usize = &s::limits::HTTP_HEADERS_MAX; }
fn f1227() { let _: &usize = &s::limits::HTTP_HEAD_BYTES_MAX; }
fn f1228() { let _: &usize = &s::limits::HTTP_ROOMS_MAX; }
fn f1229() { let _: &s::types::Span = &s::limits::HTTP_TIMEOUT; }
fn f1230() { let _: &usize = &s::limits::IDEMPOTENCY_KEYS_MAX; }
fn f1231() { let _: &usize = &s::limits::INDEX_BLOCKS_CACHED; }
fn f1232() { let _: &usize = &s::limits::INDEX_EVENTS_BUFFERED; }
fn f1233() { let _: &usize = &s::limits::INFLIGHT_BYTES_MAX; }
fn f1234() { let _: &usize = &s::limits::INPUT_BYTES_GUARANTEED; }
fn f1235() { let _: &usize = &s::limits::INVITATIONS_MAX; }
fn f1236() { let _: &s::types::Span = &s::limits::ITERATION_STATS_WINDOW; }
fn f1237() { let _: &s::types::Span = &s::limits::KEEPALIVE_TICK; }
fn f1238() { let _: &usize = &s::limits::KEYS_PER_ACCOUNT_MAX; }
fn f1239() { let _: &usize = &s::limits::KEY_LABEL_BYTES_MAX; }
fn f1240() { let _: &u64 = &s::limits::LAMPORT_STEP_MAX; }
fn f1241() { let _: &s::types::Span = &s::limits::LATE_WAKE; }
fn f1242() { let _: &s::types::Span = &s::limits::LINGER_TIMEOUT; }
fn f1243() { let _: &u32 = &s::limits::LINK_BYTES_RETAINED; }
fn f1244() { let _: &s::types::Span = &s::limits::LOGIN_ATTEMPT_BURST; }
fn f1245() { let _: &s::types::Span = &s::limits::LOGIN_ATTEMPT_COST; }
fn f1246() { let _: &u64 = &s::limits::LOGIN_SHARED_MULTIPLIER; }
fn f1247() { let _: &usize = &s::limits::LOG_BATCH_BYTES_MAX; }
fn f1248() { let _: &usize = &s::limits::LOG_LINES_MAX; }
fn f1249() { let _: &usize = &s::limits::LOG_RESPONSES_MAX; }
fn f1250() { let _: &usize = &s::limits::LOG_UNSYNCED_BYTES_MAX; }
fn f1251() { let _: &usize = &s::limits::MAINTENANCE_JOBS_MAX; }
fn f1252() { let _: &s::types::Span = &s::limits::MAINTENANCE_POLL_INTERVAL; }
fn f1253() { let _: &s::types::Span = &s::limits::MANUAL_LEADER_HOLD; }
fn f1254() { let _: &usize = &s::limits::MEMBERS_PER_ROOM_MAX; }
fn f1255() { let _: &usize = &s::limits::MENTIONS_MAX; }
fn f1256() { let _: &u32 = &s::limits::MESSAGES_PER_SECOND_DEFAULT; }
fn f1257() { let _: &usize = &s::limits::MESSAGE_BYTES_CEILING; }
fn f1258() { let _: &usize = &s::limits::MESSAGE_BYTES_DEFAULT; }
fn f1259() { let _: &usize = &s::limits::NAME_BYTES_MAX; }
fn f1260() { let _: &s::types::Span = &s::limits::NAME_RELEASE; }
fn f1261() { let _: &usize = &s::limits::NOTICE_KEY_BYTES_MAX; }
fn f1262() { let _: &usize = &s::limits::NOTICE_LINE_BYTES_MAX; }
fn f1263() { let _: &usize = &s::limits::NOTICE_LINK_BYTES_MAX; }
fn f1264() { let _: &s::types::Span = &s::limits::NO_QUORUM_NOTICE; }
fn f1265() { let _: &usize = &s::limits::OFFLINE_CORRUPT_RANGES_MAX; }
fn f1266() { let _: &usize = &s::limits::OUTCOMES_GUARANTEED; }
fn f1267() { let _: &usize = &s::limits::OUTCOMES_MAX; }
fn f1268() { let _: &usize = &s::limits::OUTPUT_BYTES_GUARANTEED; }
fn f1269() { let _: &usize = &s::limits::OUTPUT_BYTES_MAX; }
fn f1270() { let _: &(usize, usize) = &s::limits::PASSWORD_BYTES; }
fn f1271() { let _: &usize = &s::limits::PASSWORD_HASH_BYTES_MAX; }
fn f1272() { let _: &usize = &s::limits::PAYLOAD_BYTES_MAX; }
fn f1273() { let _: &usize = &s::limits::PEER_ACCEPTS_PER_ITERATION; }
fn f1274() { let _: &usize = &s::limits::PEER_FRAME_BYTES_MAX; }
fn f1275() { let _: &usize = &s::limits::PEER_OUTPUT_BYTES_MAX; }
fn f1276() { let _: &usize = &s::limits::PEER_READ_BYTES_PER_ITERATION; }
fn f1277() { let _: &usize = &s::limits::PIECES_RETAINED_BYTES; }
fn f1278() { let _: &s::types::Span = &s::limits::PREFERRED_AFTER; }
fn f1279() { let _: &s::types::Span = &s::limits::PRESENCE_BATCH_DELAY; }
fn f1280() { let _: &s::types::Span = &s::limits::PREWRITE_PAUSE; }
fn f1281() { let _: &s::types::Span = &s::limits::PREWRITE_RETRY; }
fn f1282() { let _: &usize = &s::limits::PREWRITE_STEP_BYTES; }
fn f1283() { let _: &usize = &s::limits::PREWRITE_SYNC_BYTES; }
fn f1284() { let _: &usize = &s::limits::PROXY_ROOMS_MAX; }
fn f1285() { let _: &usize = &s::limits::PROXY_SESSIONS_MAX; }
fn f1286() { let _: &s::types::Span = &s::limits::PROXY_TIMEOUT; }
fn f1287() { let _: &usize = &s::limits::QUERIES_PER_ITERATION; }
fn f1288() { let _: &usize = &s::limits::REACTION_BYTES_MAX; }
fn f1289() { let _: &usize = &s::limits::READER_QUERIES_MAX; }
fn f1290() { let _: &usize = &s::limits::READS_WAITING_MAX; }
fn f1291() { let _: &usize = &s::limits::READ_BYTES_CHARGED_MIN; }
fn f1292() { let _: &usize = &s::limits::READ_BYTES_MAX; }
fn f1293() { let _: &usize = &s::limits::READ_BYTES_PER_ITERATION; }
fn f1294() { let _: &usize = &s::limits::READ_ENTRIES_MAX; }
fn f1295() { let _: &usize = &s::limits::READ_FILES_MAX; }
fn f1296() { let _: &u64 = &s::limits::READ_GAP_BYTES; }
fn f1297() { let _: &usize = &s::limits::READ_INDEXES_MAX; }
fn f1298() { let _: &usize = &s::limits::READ_JOBS_MAX; }
fn f1299() { let _: &s::types::Span = &s::limits::READ_MARKERS_DISCONNECT_DELAY; }
fn f1300() { let _: &s::types::Span = &s::limits::READ_MARKERS_INTERVAL; }
fn f1301() { let _: &usize = &s::limits::READ_MARKERS_MAX; }
fn f1302() { let _: &usize = &s::limits::READ_MARKERS_PER_COMMAND; }
fn f1303() { let _: &s::types::Span = &s::limits::READ_RETRY; }
fn f1304() { let _: &usize = &s::limits::READ_SEGMENTS_MAX; }
fn f1305() { let _: &s::types::Span = &s::limits::READ_TIMEOUT; }
fn f1306() { let _: &usize = &s::limits::READ_TRIES; }
fn f1307() { let _: &u64 = &s::limits::READ_WINDOW_BYTES; }
fn f1308() { let _: &usize = &s::limits::RECENT_MAX; }
fn f1309() { let _: &usize = &s::limits::RECORD_BYTES_MAX; }
fn f1310() { let _: &usize = &s::limits::RECORD_HEADER_BYTES; }
fn f1311() { let _: &usize = &s::limits::RECORD_PAYLOAD_BYTES_MAX; }
fn f1312() { let _: &s::types::Span = &s::limits::REGISTER_COST; }
fn f1313() { let _: &usize = &s::limits::REMINDERS_MAX; }
fn f1314() { let _: &usize = &s::limits::REMINDER_BYTES_MAX; }
fn f1315() { let _: &(s::types::Span, s::types::Span) = &s::limits::REMINDER_INTERVAL_RANGE; }
fn f1316() { let _: &usize = &s::limits::REMINDER_REPEATS_MAX; }
fn f1317() { let _: &s::types::Span = &s::limits::RENAME_BURST; }
fn f1318() { let _: &s::types::Span = &s::limits::RENAME_BURST_PER_CLIENT; }
fn f1319() { let _: &s::types::Span = &s::limits::RENAME_EVENT_COST; }
fn f1320() { let _: &s::types::Span = &s::limits::RETENTION_AGE_MIN; }
fn f1321() { let _: &u64 = &s::limits::RETENTION_SEGMENTS_MIN; }
fn f1322() { let _: &usize = &s::limits::ROOMS_MAX; }
fn f1323() { let _: &usize = &s::limits::ROOMS_PER_KEY_MAX; }
fn f1324() { let _: &u32 = &s::limits::ROOMS_PER_ORIGIN_MAX; }
fn f1325() { let _: &usize = &s::limits::ROOMS_PER_SESSION_MAX; }
fn f1326() { let _: &usize = &s::limits::ROOM_NAME_BYTES_MAX; }
fn f1327() { let _: &s::types::Span = &s::limits::SCRUB_DELAY_MAX; }
fn f1328() { let _: &s::types::Span = &s::limits::SCRUB_PERIOD; }
fn f1329() { let _: &usize = &s::limits::SCRUB_STEP_BYTES; }
fn f1330() { let _: &s::types::Span = &s::limits::SEAL_AFTER; }
fn f1331() { let _: &usize = &s::limits::SEARCHES_MAX; }
fn f1332() { let _: &usize = &s::limits::SEARCH_BYTES; }
fn f1333() { let _: &usize = &s::limits::SEARCH_ENTRIES; }
fn f1334() { let _: &usize = &s::limits::SEARCH_HITS; }
fn f1335() { let _: &usize = &s::limits::SEARCH_INDEX_POSTINGS_MAX; }
fn f1336() { let _: &u64 = &s::limits::SEARCH_INDEX_RANGE_BYTES; }
fn f1337() { let _: &s::types::Span = &s::limits::SEARCH_INDEX_STEP_DELAY; }
fn f1338() { let _: &usize = &s::limits::SEARCH_RESPONSE_BYTES; }
fn f1339() { let _: &usize = &s::limits::SEARCH_SEGMENT_BYTES; }
fn f1340() { let _: &usize = &s::limits::SEARCH_WORDS_BYTES_MAX; }
fn f1341() { let _: &usize = &s::limits::SEARCH_WORDS_MAX; }
fn f1342() { let _: &usize = &s::limits::SECRETS_MAX; }
fn f1343() { let _: &usize = &s::limits::SECRET_BYTES_MIN; }
fn f1344() { let _: &u64 = &s::limits::SECRET_FILE_BYTES_MAX; }
fn f1345() { let _: &u64 = &s::limits::SEGMENT_BYTES_DEFAULT; }
fn f1346() { let _: &u64 = &s::limits::SEGMENT_BYTES_MAX; }
fn f1347() { let _: &u64 = &s::limits::SEGMENT_BYTES_MIN; }
fn f1348() { let _: &u64 = &s::limits::SEGMENT_BYTES_PER_EVENT; }
fn f1349() { let _: &usize = &s::limits::SEND_BYTES_PER_ITERATION; }
fn f1350() { let _: &usize = &s::limits::SERVERS_MAX; }
fn f1351() { let _: &usize = &s::limits::SERVER_ID_BYTES_MAX; }
fn f1352() { let _: &usize = &s::limits::SESSIONS_MAX; }
fn f1353() { let _: &u32 = &s::limits::SESSIONS_PER_ORIGIN_MAX; }
fn f1354() { let _: &s::types::Span = &s::limits::SESSION_EXPIRY_DEFAULT; }
fn f1355() { let _: &usize = &s::limits::SESSION_RESULTS_MAX; }
fn f1356() { let _: &usize = &s::limits::SNAPSHOT_CHANGES_MAX; }
fn f1357() { let _: &usize = &s::limits::SNAPSHOT_KEYS_MAX; }
fn f1358() { let _: &usize = &s::limits::SNAPSHOT_MESSAGES_MAX; }
fn f1359() { let _: &usize = &s::limits::SNAPSHOT_NAMES_MAX; }
fn f1360() { let _: &usize = &s::limits::SNAPSHOT_ORIGINS_MAX; }
fn f1361() { let _: &usize = &s::limits::SNAPSHOT_OUTCOMES_MAX; }
fn f1362() { let _: &usize = &s::limits::SNAPSHOT_ROW_BYTES_MAX; }
fn f1363() { let _: &s::types::Span = &s::limits::STOP_DRAIN_TIMEOUT; }
fn f1364() { let _: &s::types::Span = &s::limits::STOP_TIMEOUT; }
fn f1365() { let _: &usize = &s::limits::SUBSCRIPTIONS_PER_CONNECTION_MAX; }
fn f1366() { let _: &usize = &s::limits::TAIL_BYTES_MAX; }
fn f1367() { let _: &u64 = &s::limits::TIMEOUT_HEARTBEATS_MIN; }
fn f1368() { let _: &u64 = &s::limits::TIMEOUT_HEARTBEATS_RECOMMENDED; }
fn f1369() { let _: &s::types::Span = &s::limits::TIMING_MAX; }
fn f1370() { let _: &usize = &s::limits::TLS_HELD_BYTES_MAX; }
fn f1371() { let _: &usize = &s::limits::TOKEN_BYTES_MIN; }
fn f1372() { let _: &usize = &s::limits::TOPIC_BYTES_MAX; }
fn f1373() { let _: &s::types::Span = &s::limits::TOUCH_INTERVAL; }
fn f1374() { let _: &usize = &s::limits::TOUCH_SESSIONS_MAX; }
fn f1375() { let _: &(s::types::Span, s::types::Span) = &s::limits::TRANSFER_BACKOFF; }
fn f1376() { let _: &s::types::Span = &s::limits::TRANSFER_COOLDOWN; }
fn f1377() { let _: &s::types::Span = &s::limits::TRANSFER_TIMEOUT; }
fn f1378() { let _: &usize = &s::limits::UNAPPLIED_BYTES_MAX; }
fn f1379() { let _: &usize = &s::limits::UNAPPLIED_BYTES_PER_CONNECTION_MAX; }
fn f1380() { let _: &usize = &s::limits::UNCOMMITTED_BYTES_MAX; }
fn f1381() { let _: &usize = &s::limits::UNDECIDED_BYTES_MAX; }
fn f1382() { let _: &usize = &s::limits::UNPERSISTED_APPENDS_MAX; }
fn f1383() { let _: &s::types::Span = &s::limits::WARNING_INTERVAL; }
fn f1384() { let _: &usize = &s::limits::WEBSOCKET_FRAME_BYTES_MAX; }
fn f1385() { let _: &usize = &s::limits::WHO_QUERY_COST; }
fn f1386() { let _: &usize = &s::limits::WHO_USERS_MAX; }
fn f1387<D: s::storage::log::disk::Disk>(a0: &D, a1: s::types::ServerId, a2: s::types::DirectoryId, a3: &str) -> std::io::Result<String> { s::log::aside::set_aside(a0, a1, a2, a3) }
fn f1388(x: &s::metrics::DurationHistogram) {
    if let s::metrics::DurationHistogram { .. } = x { }
}
fn f1389() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::metrics::DurationHistogram>() }
fn f1390(a0: &mut s::metrics::DurationHistogram, a1: s::types::Span) { <s::metrics::DurationHistogram>::observe(a0, a1) }
fn f1391(x: &s::metrics::MetricsPage) {
    if let s::metrics::MetricsPage { .. } = x { }
}
fn f1392() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::metrics::MetricsPage>() }
fn f1393(a0: &mut s::metrics::MetricsPage, a1: &str, a2: &str, a3: (impl std::fmt::Display)) { <s::metrics::MetricsPage>::gauge(a0, a1, a2, a3) }
fn f1394(a0: &mut s::metrics::MetricsPage, a1: &str, a2: &str, a3: (impl std::fmt::Display)) { <s::metrics::MetricsPage>::counter(a0, a1, a2, a3) }
fn f1395<T: std::fmt::Display>(a0: &mut s::metrics::MetricsPage, a1: &str, a2: &str, a3: &str, a4: &str, a5: (impl std::iter::IntoIterator<Item = ((impl std::fmt::Display), T)>)) { <s::metrics::MetricsPage>::labeled(a0, a1, a2, a3, a4, a5) }
fn f1396(a0: &mut s::metrics::MetricsPage, a1: &str, a2: &str, a3: &s::metrics::DurationHistogram) { <s::metrics::MetricsPage>::histogram(a0, a1, a2, a3) }
fn f1397(a0: s::metrics::MetricsPage) -> String { <s::metrics::MetricsPage>::into_text(a0) }
fn f1398(a0: u64) -> f64 { s::metrics::seconds(a0) }
fn f1399(x: &s::model::Abort) {
    if let s::model::Abort { server: a0, cause: a1, .. } = x { let _: *const s::types::ServerId = a0; let _: *const s::model::AbortCause = a1; }
}
fn f1400() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::model::Abort>() }
fn f1401(x: &s::model::AbortCause) {
    if let s::model::AbortCause::Unreachable { .. } = x { }
    if let s::model::AbortCause::NoVote { .. } = x { }
    if let s::model::AbortCause::NoCommit { .. } = x { }
    if let s::model::AbortCause::NewLeader { .. } = x { }
    if let s::model::AbortCause::NotDrained { .. } = x { }
    if let s::model::AbortCause::Leaving { .. } = x { }
    if let s::model::AbortCause::NotReady { .. } = x { }
}
fn f1402() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::AbortCause>() }
fn f1403(x: &s::model::AccountChange) {
    if let s::model::AccountChange::Rank { 0: a0, .. } = x { let _: *const s::model::AccountRole = a0; }
    if let s::model::AccountChange::Suspended { 0: a0, .. } = x { let _: *const bool = a0; }
    if let s::model::AccountChange::Password { 0: a0, .. } = x { let _: *const s::model::SecretString = a0; }
    if let s::model::AccountChange::Deleted { .. } = x { }
    if let s::model::AccountChange::PasswordAndRevoke { 0: a0, .. } = x { let _: *const s::model::SecretString = a0; }
}
fn f1404() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::AccountChange>() }
fn f1405(x: &s::model::AccountInfo) {
    if let s::model::AccountInfo { name: a0, rank: a1, is_suspended: a2, has_password: a3, keys: a4, since_ms: a5, .. } = x { let _: *const String = a0; let _: *const s::model::AccountRole = a1; let _: *const bool = a2; let _: *const bool = a3; let _: *const u32 = a4; let _: *const u64 = a5; }
}
fn f1406() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::AccountInfo>() }
fn f1407(x: &s::model::AccountRequest) {
    if let s::model::AccountRequest::Whoami { .. } = x { }
    if let s::model::AccountRequest::Login { name: a0, password: a1, key: a2, .. } = x { let _: *const String = a0; let _: *const s::model::SecretString = a1; let _: *const s::model::KeySpec = a2; }
    if let s::model::AccountRequest::Register { name: a0, password: a1, key: a2, invitation: a3, .. } = x { let _: *const String = a0; let _: *const s::model::SecretString = a1; let _: *const s::model::KeySpec = a2; let _: *const s::model::SecretString = a3; }
    if let s::model::AccountRequest::Logout { .. } = x { }
    if let s::model::AccountRequest::Password { old: a0, new: a1, .. } = x { let _: *const s::model::SecretString = a0; let _: *const s::model::SecretString = a1; }
    if let s::model::AccountRequest::AddKey { 0: a0, .. } = x { let _: *const s::model::KeySpec = a0; }
    if let s::model::AccountRequest::Keys { name: a0, .. } = x { let _: *const String = a0; }
    if let s::model::AccountRequest::RemoveKey { name: a0, which: a1, .. } = x { let _: *const String = a0; let _: *const String = a1; }
    if let s::model::AccountRequest::Administer { 0: a0, .. } = x { let _: *const s::model::AdminRequest = a0; }
    if let s::model::AccountRequest::Rooms { 0: a0, .. } = x { let _: *const s::model::RoomRequest = a0; }
    if let s::model::AccountRequest::AddBot { 0: a0, .. } = x { let _: *const s::model::KeySpec = a0; }
    if let s::model::AccountRequest::KeyDetails { name: a0, .. } = x { let _: *const String = a0; }
    if let s::model::AccountRequest::Destinations { 0: a0, .. } = x { let _: *const _ = a0; }
    if let s::model::AccountRequest::Ownership { 0: a0, .. } = x { let _: *const _ = a0; }
    if let s::model::AccountRequest::Identity { 0: a0, .. } = x { let _: *const _ = a0; }
}
fn f1408() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::AccountRequest>() }
fn f1409(x: &s::model::AccountResponse) {
    if let s::model::AccountResponse::Done { .. } = x { }
    if let s::model::AccountResponse::Account { 0: a0, .. } = x { let _: *const s::model::AccountInfo = a0; }
    if let s::model::AccountResponse::Accounts { 0: a0, 1: a1, .. } = x { let _: *const Vec<s::model::AccountInfo> = a0; let _: *const bool = a1; }
    if let s::model::AccountResponse::Keys { 0: a0, .. } = x { let _: *const Vec<s::model::KeyInfo> = a0; }
    if let s::model::AccountResponse::Invitations { 0: a0, .. } = x { let _: *const Vec<s::model::InvitationInfo> = a0; }
    if let s::model::AccountResponse::Bans { 0: a0, .. } = x { let _: *const Vec<s::model::BanInfo> = a0; }
    if let s::model::AccountResponse::Settings { 0: a0, .. } = x { let _: *const Vec<s::model::SettingInfo> = a0; }
    if let s::model::AccountResponse::Rooms { 0: a0, 1: a1, .. } = x { let _: *const Vec<s::model::RoomHome> = a0; let _: *const bool = a1; }
    if let s::model::AccountResponse::KeyDetails { 0: a0, .. } = x { let _: *const Vec<(s::model::KeyInfo, Option<String>)> = a0; }
    if let s::model::AccountResponse::InvitationDetails { 0: a0, .. } = x { let _: *const Vec<(s::model::InvitationInfo, Option<String>)> = a0; }
    if let s::model::AccountResponse::Destinations { 0: a0, .. } = x { let _: *const Box<_> = a0; }
    if let s::model::AccountResponse::Ownership { 0: a0, .. } = x { let _: *const Box<_> = a0; }
    if let s::model::AccountResponse::Identity { 0: a0, .. } = x { let _: *const Box<_> = a0; }
}
fn f1410() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::AccountResponse>() }
fn f1411(x: &s::model::AccountRole) {
    if let s::model::AccountRole::Member { .. } = x { }
    if let s::model::AccountRole::Administrator { .. } = x { }
}
fn f1412() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::AccountRole>() }
fn f1413(a0: s::model::AccountRole) -> &'static str { <s::model::AccountRole>::name(a0) }
fn f1414(x: &s::model::Ack) {
    if let s::model::Ack { seq: a0, outcome: a1, .. } = x { let _: *const s::types::ClientSeq = a0; let _: *const s::model::Outcome = a1; }
}
fn f1415() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::Ack>() }
fn f1416(x: &s::model::ActivityChange) {
    if let s::model::ActivityChange { at_ms: a0, server: a1, does: a2, .. } = x { let _: *const u64 = a0; let _: *const s::types::ServerId = a1; let _: *const s::model::ServerActivity = a2; }
}
fn f1417() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::ActivityChange>() }
fn f1418(x: &s::model::AdminRequest) {
    if let s::model::AdminRequest::Accounts { after: a0, .. } = x { let _: *const String = a0; }
    if let s::model::AdminRequest::Add { name: a0, password: a1, rank: a2, .. } = x { let _: *const String = a0; let _: *const s::model::SecretString = a1; let _: *const s::model::AccountRole = a2; }
    if let s::model::AdminRequest::Change { name: a0, change: a1, .. } = x { let _: *const String = a0; let _: *const s::model::AccountChange = a1; }
    if let s::model::AdminRequest::Invite { code: a0, uses: a1, expires_ms: a2, .. } = x { let _: *const s::model::SecretString = a0; let _: *const u32 = a1; let _: *const u64 = a2; }
    if let s::model::AdminRequest::Invitations { .. } = x { }
    if let s::model::AdminRequest::Uninvite { which: a0, .. } = x { let _: *const String = a0; }
    if let s::model::AdminRequest::Ban { network: a0, expires_ms: a1, .. } = x { let _: *const s::types::Network = a0; let _: *const u64 = a1; }
    if let s::model::AdminRequest::Bans { .. } = x { }
    if let s::model::AdminRequest::Unban { network: a0, .. } = x { let _: *const s::types::Network = a0; }
    if let s::model::AdminRequest::Settings { key: a0, .. } = x { let _: *const String = a0; }
    if let s::model::AdminRequest::Configure { key: a0, value: a1, force: a2, .. } = x { let _: *const String = a0; let _: *const String = a1; let _: *const bool = a2; }
    if let s::model::AdminRequest::ResetTime { force: a0, .. } = x { let _: *const bool = a0; }
    if let s::model::AdminRequest::InvitationDetails { .. } = x { }
}
fn f1419() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::AdminRequest>() }
fn f1420(x: &s::model::AlertGroup) {
    if let s::model::AlertGroup { group: a0, members: a1, firing: a2, resolved: a3, truncated: a4, is_firing: a5, time_ms: a6, site: a7, .. } = x { let _: *const u64 = a0; let _: *const Vec<s::model::GroupMember> = a1; let _: *const u32 = a2; let _: *const u32 = a3; let _: *const u32 = a4; let _: *const bool = a5; let _: *const u64 = a6; let _: *const u64 = a7; }
}
fn f1421() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::AlertGroup>() }
fn f1422(x: &s::model::AlertState) {
    if let s::model::AlertState::Firing { .. } = x { }
    if let s::model::AlertState::Taken { .. } = x { }
    if let s::model::AlertState::Done { .. } = x { }
}
fn f1423() { fn is<T: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::AlertState>() }
fn f1424<'a>(x: &s::model::Amendment<'a>) {
    if let s::model::Amendment::Text { 0: a0, .. } = x { let _: *const std::borrow::Cow<'a, str> = a0; }
    if let s::model::Amendment::Deleted { .. } = x { }
    if let s::model::Amendment::Reaction { 0: a0, 1: a1, .. } = x { let _: *const std::borrow::Cow<'a, str> = a0; let _: *const bool = a1; }
    if let s::model::Amendment::Taken { .. } = x { }
    if let s::model::Amendment::Settled { .. } = x { }
    if let s::model::Amendment::Reminder { text: a0, every_ms: a1, .. } = x { let _: *const std::borrow::Cow<'a, str> = a0; let _: *const u64 = a1; }
    if let s::model::Amendment::Released { .. } = x { }
    if let s::model::Amendment::Pinned { 0: a0, .. } = x { let _: *const bool = a0; }
    if let s::model::Amendment::Reopened { .. } = x { }
}
fn f1425() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::Amendment<'static>>() }
fn f1426<'this>(a0: &'this s::model::Amendment<'_>) -> s::model::Amendment<'this> { <s::model::Amendment<'_>>::by_ref(a0) }
fn f1427(a0: s::model::Amendment<'_>) -> s::model::Amendment<'static> { <s::model::Amendment<'_>>::into_owned(a0) }
fn f1428(x: &s::model::Attachment) {
    if let s::model::Attachment { id: a0, name: a1, size: a2, media_type: a3, dimensions: a4, .. } = x { let _: *const s::types::FileId = a0; let _: *const String = a1; let _: *const u64 = a2; let _: *const String = a3; let _: *const Option<(u32, u32)> = a4; }
}
fn f1429() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::Attachment>() }
fn f1430(a0: &s::model::Attachment) -> String { <s::model::Attachment>::path(a0) }
fn f1431(x: &s::model::AuthMode) {
    if let s::model::AuthMode::Open { .. } = x { }
    if let s::model::AuthMode::Accounts { .. } = x { }
    if let s::model::AuthMode::Closed { .. } = x { }
}
fn f1432() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::AuthMode>() }
fn f1433(a0: s::model::AuthMode) -> &'static str { <s::model::AuthMode>::name(a0) }
fn f1434(x: &s::model::BackupHead) {
    if let s::model::BackupHead { cluster: a0, index: a1, chain: a2, digest: a3, time_ms: a4, messages: a5, trimmed: a6, .. } = x { let _: *const s::types::ClusterId = a0; let _: *const s::types::LogIndex = a1; let _: *const u32 = a2; let _: *const u64 = a3; let _: *const u64 = a4; let _: *const u64 = a5; let _: *const s::types::LogIndex = a6; }
}
fn f1435() { fn is<T: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::BackupHead>() }
fn f1436(x: &s::model::BackupRequest) {
    if let s::model::BackupRequest::Head { .. } = x { }
    if let s::model::BackupRequest::Entries { from: a0, to: a1, .. } = x { let _: *const s::types::LogIndex = a0; let _: *const s::types::LogIndex = a1; }
    if let s::model::BackupRequest::Checkpoint { offset: a0, .. } = x { let _: *const u64 = a0; }
    if let s::model::BackupRequest::Record { index: a0, .. } = x { let _: *const s::types::LogIndex = a0; }
    if let s::model::BackupRequest::Files { offset: a0, .. } = x { let _: *const u64 = a0; }
    if let s::model::BackupRequest::Standing { .. } = x { }
}
fn f1437() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::BackupRequest>() }
fn f1438(x: &s::model::BackupResponse) {
    if let s::model::BackupResponse::Head { head: a0, first: a1, recorded: a2, .. } = x { let _: *const s::model::BackupHead = a0; let _: *const s::types::LogIndex = a1; let _: *const s::types::LogIndex = a2; }
    if let s::model::BackupResponse::Entries { 0: a0, .. } = x { let _: *const s::types::Blob = a0; }
    if let s::model::BackupResponse::Checkpoint { chunk: a0, size: a1, .. } = x { let _: *const s::types::Blob = a0; let _: *const u64 = a1; }
    if let s::model::BackupResponse::Proposed { .. } = x { }
    if let s::model::BackupResponse::Files { head: a0, files: a1, total: a2, .. } = x { let _: *const s::model::BackupHead = a0; let _: *const Vec<(s::types::FileId, Option<s::model::FileContent>)> = a1; let _: *const u64 = a2; }
    if let s::model::BackupResponse::Standing { 0: a0, .. } = x { let _: *const _ = a0; }
}
fn f1439() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::BackupResponse>() }
fn f1440(x: &s::model::BanInfo) {
    if let s::model::BanInfo { network: a0, since_ms: a1, expires_ms: a2, .. } = x { let _: *const s::types::Network = a0; let _: *const u64 = a1; let _: *const u64 = a2; }
}
fn f1441() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::BanInfo>() }
fn f1442(x: &s::model::CertificateStatus) {
    if let s::model::CertificateStatus { validity: a0, period: a1, uncovered: a2, .. } = x { let _: *const s::model::CertificateValidity = a0; let _: *const (i64, i64) = a1; let _: *const Vec<String> = a2; }
}
fn f1443() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::CertificateStatus>() }
fn f1444(x: &s::model::CertificateValidity) {
    if let s::model::CertificateValidity::Valid { .. } = x { }
    if let s::model::CertificateValidity::Expiring { .. } = x { }
    if let s::model::CertificateValidity::Expired { .. } = x { }
    if let s::model::CertificateValidity::NotYetValid { .. } = x { }
}
fn f1445() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::CertificateValidity>() }
fn f1446(x: &s::model::ChangeError) {
    if let s::model::ChangeError::NotLeader { .. } = x { }
    if let s::model::ChangeError::Busy { .. } = x { }
    if let s::model::ChangeError::Outdated { .. } = x { }
    if let s::model::ChangeError::CatchingUp { 0: a0, .. } = x { let _: *const s::types::ServerId = a0; }
    if let s::model::ChangeError::Rejected { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::model::ChangeError::CopyingFiles { 0: a0, .. } = x { let _: *const u64 = a0; }
}
fn f1447() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::model::ChangeError>() }
fn f1448(x: &s::model::ChangeRecord) {
    if let s::model::ChangeRecord { author: a0, summary: a1, .. } = x { let _: *const String = a0; let _: *const String = a1; }
}
fn f1449() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::ChangeRecord>() }
fn f1450(x: &s::model::ClusterEvent) {
    if let s::model::ClusterEvent { at_ms: a0, server: a1, text: a2, .. } = x { let _: *const u64 = a0; let _: *const s::types::ServerId = a1; let _: *const String = a2; }
}
fn f1451() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::ClusterEvent>() }
fn f1452(x: &s::model::ClusterHistory) {
    if let s::model::ClusterHistory { now_ms: a0, since_ms: a1, changes: a2, samples: a3, events: a4, people: a5, disk: a6, heirs: a7, goes_back: a8, .. } = x { let _: *const u64 = a0; let _: *const u64 = a1; let _: *const Vec<s::model::ActivityChange> = a2; let _: *const Vec<s::model::Sample> = a3; let _: *const Vec<s::model::ClusterEvent> = a4; let _: *const u64 = a5; let _: *const (u64, u64) = a6; let _: *const Vec<s::types::ServerId> = a7; let _: *const bool = a8; }
}
fn f1453() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::ClusterHistory>() }
fn f1454(x: &s::model::ClusterInfo) {
    if let s::model::ClusterInfo { id: a0, version: a1, servers: a2, applied: a3, mark: a4, .. } = x { let _: *const s::types::ClusterId = a0; let _: *const s::types::LogIndex = a1; let _: *const Vec<s::model::ServerInfo> = a2; let _: *const s::model::EventTime = a3; let _: *const Option<s::model::EventMark> = a4; }
}
fn f1455() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::ClusterInfo>() }
fn f1456(x: &s::model::ConfigIssue) {
    if let s::model::ConfigIssue { kind: a0, key: a1, text: a2, .. } = x { let _: *const s::model::ConfigIssueKind = a0; let _: *const String = a1; let _: *const String = a2; }
}
fn f1457() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::ConfigIssue>() }
fn f1458(x: &s::model::ConfigIssueKind) {
    if let s::model::ConfigIssueKind::Difference { .. } = x { }
    if let s::model::ConfigIssueKind::Problem { .. } = x { }
    if let s::model::ConfigIssueKind::Note { .. } = x { }
}
fn f1459() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::ConfigIssueKind>() }
fn f1460(x: &s::model::ErrorCode) {
    if let s::model::ErrorCode::NoSuchRoom { .. } = x { }
    if let s::model::ErrorCode::RoomExists { .. } = x { }
    if let s::model::ErrorCode::NameTaken { .. } = x { }
    if let s::model::ErrorCode::BadName { .. } = x { }
    if let s::model::ErrorCode::BadRoomName { .. } = x { }
    if let s::model::ErrorCode::EmptyText { .. } = x { }
    if let s::model::ErrorCode::TextTooLong { .. } = x { }
    if let s::model::ErrorCode::BadText { .. } = x { }
    if let s::model::ErrorCode::NotMember { .. } = x { }
    if let s::model::ErrorCode::WrongName { .. } = x { }
    if let s::model::ErrorCode::TooManyRooms { .. } = x { }
    if let s::model::ErrorCode::RoomsFull { .. } = x { }
    if let s::model::ErrorCode::SessionsFull { .. } = x { }
    if let s::model::ErrorCode::KeysFull { .. } = x { }
    if let s::model::ErrorCode::NoSuchSession { .. } = x { }
    if let s::model::ErrorCode::WrongSecret { .. } = x { }
    if let s::model::ErrorCode::Malformed { .. } = x { }
    if let s::model::ErrorCode::NotOpen { .. } = x { }
    if let s::model::ErrorCode::Busy { .. } = x { }
    if let s::model::ErrorCode::NotYet { .. } = x { }
    if let s::model::ErrorCode::LoginNeeded { .. } = x { }
    if let s::model::ErrorCode::NotPermitted { .. } = x { }
    if let s::model::ErrorCode::Suspended { .. } = x { }
    if let s::model::ErrorCode::WrongPassword { .. } = x { }
    if let s::model::ErrorCode::BadPassword { .. } = x { }
    if let s::model::ErrorCode::BadInvitation { .. } = x { }
    if let s::model::ErrorCode::HasAccount { .. } = x { }
    if let s::model::ErrorCode::NoSuchAccount { .. } = x { }
    if let s::model::ErrorCode::NoSuchKey { .. } = x { }
    if let s::model::ErrorCode::AccountsFull { .. } = x { }
    if let s::model::ErrorCode::TooFast { .. } = x { }
    if let s::model::ErrorCode::TooManySessions { .. } = x { }
    if let s::model::ErrorCode::TooManyOwnRooms { .. } = x { }
    if let s::model::ErrorCode::NameOwned { .. } = x { }
    if let s::model::ErrorCode::Muted { .. } = x { }
    if let s::model::ErrorCode::Archived { .. } = x { }
    if let s::model::ErrorCode::NoSuchMessage { .. } = x { }
    if let s::model::ErrorCode::NotAuthor { .. } = x { }
    if let s::model::ErrorCode::TooManyKeys { .. } = x { }
    if let s::model::ErrorCode::InvitationsFull { .. } = x { }
    if let s::model::ErrorCode::BansFull { .. } = x { }
    if let s::model::ErrorCode::TooManyPeople { .. } = x { }
    if let s::model::ErrorCode::RemindersFull { .. } = x { }
    if let s::model::ErrorCode::DeletionsFull { .. } = x { }
    if let s::model::ErrorCode::TooManyTries { .. } = x { }
    if let s::model::ErrorCode::RoomMoved { .. } = x { }
    if let s::model::ErrorCode::AmbiguousRoom { .. } = x { }
    if let s::model::ErrorCode::ConfusableName { .. } = x { }
    if let s::model::ErrorCode::KeyRevoked { .. } = x { }
    if let s::model::ErrorCode::BadDelay { .. } = x { }
    if let s::model::ErrorCode::NotReader { .. } = x { }
    if let s::model::ErrorCode::LevelsFull { .. } = x { }
    if let s::model::ErrorCode::HistoryChanged { .. } = x { }
    if let s::model::ErrorCode::NoSuchFile { .. } = x { }
    if let s::model::ErrorCode::FileTooLarge { .. } = x { }
    if let s::model::ErrorCode::FileQuotaExceeded { .. } = x { }
    if let s::model::ErrorCode::FilesFull { .. } = x { }
    if let s::model::ErrorCode::TooManyUploads { .. } = x { }
    if let s::model::ErrorCode::FileNotStored { .. } = x { }
    if let s::model::ErrorCode::FileDiskFull { .. } = x { }
    if let s::model::ErrorCode::FileUnavailable { .. } = x { }
    if let s::model::ErrorCode::Aborted { .. } = x { }
    if let s::model::ErrorCode::PinsFull { .. } = x { }
    if let s::model::ErrorCode::NoSuchMonitor { .. } = x { }
    if let s::model::ErrorCode::BadMonitorName { .. } = x { }
    if let s::model::ErrorCode::BadPeriod { .. } = x { }
    if let s::model::ErrorCode::MonitorsFull { .. } = x { }
    if let s::model::ErrorCode::BadSteps { .. } = x { }
    if let s::model::ErrorCode::CannotReopen { .. } = x { }
    if let s::model::ErrorCode::AlertsFull { .. } = x { }
    if let s::model::ErrorCode::TooManyOnCall { .. } = x { }
    if let s::model::ErrorCode::NoSuchDestination { .. } = x { }
    if let s::model::ErrorCode::BadDestination { .. } = x { }
    if let s::model::ErrorCode::DestinationsFull { .. } = x { }
    if let s::model::ErrorCode::BadSchedule { .. } = x { }
    if let s::model::ErrorCode::UnknownTimeZone { .. } = x { }
    if let s::model::ErrorCode::NoSuchIntegration { .. } = x { }
    if let s::model::ErrorCode::IntegrationsFull { .. } = x { }
    if let s::model::ErrorCode::PersonalBot { .. } = x { }
    if let s::model::ErrorCode::NotForIntegrations { .. } = x { }
    if let s::model::ErrorCode::InactiveUser { .. } = x { }
    if let s::model::ErrorCode::BadResetLink { .. } = x { }
    if let s::model::ErrorCode::NotSender { .. } = x { }
    if let s::model::ErrorCode::TooManySenders { .. } = x { }
    if let s::model::ErrorCode::BadPairing { .. } = x { }
    if let s::model::ErrorCode::LinkedAccount { .. } = x { }
    if let s::model::ErrorCode::SsoFailed { .. } = x { }
    if let s::model::ErrorCode::ProviderUnavailable { .. } = x { }
    if let s::model::ErrorCode::SsoExpired { .. } = x { }
    if let s::model::ErrorCode::IdentityTaken { .. } = x { }
    if let s::model::ErrorCode::LastAdministrator { .. } = x { }
    if let s::model::ErrorCode::StaleSync { .. } = x { }
    if let s::model::ErrorCode::LinkBlocked { .. } = x { }
    if let s::model::ErrorCode::SsoMisconfigured { .. } = x { }
    if let s::model::ErrorCode::Other { 0: a0, .. } = x { let _: *const u32 = a0; }
}
fn f1461() { fn is<T: Clone + Copy + Eq + From<u32> + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::model::ErrorCode>() }
fn f1462(a0: s::model::ErrorCode) -> u32 { <s::model::ErrorCode>::number(a0) }
const fn f1463(a0: s::model::ErrorCode) -> &'static str { <s::model::ErrorCode>::name(a0) }
const fn f1464(a0: s::model::ErrorCode) -> &'static str { <s::model::ErrorCode>::message(a0) }
fn f1465(a0: s::model::ErrorCode) -> s::model::ErrorCode { <s::model::ErrorCode>::to_legacy(a0) }
fn f1466(a0: s::model::ErrorCode) -> bool { <s::model::ErrorCode>::is_name_conflict(a0) }
fn f1467(x: &s::model::Escalation) {
    if let s::model::Escalation { after_ms: a0, users: a1, .. } = x { let _: *const u64 = a0; let _: *const Vec<String> = a1; }
}
fn f1468() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::Escalation>() }
fn f1469<'a>(x: &s::model::EventKind<'a>) {
    if let s::model::EventKind::Message { 0: a0, .. } = x { let _: *const std::borrow::Cow<'a, str> = a0; }
    if let s::model::EventKind::Notice { 0: a0, .. } = x { let _: *const Box<s::model::Notice<'a>> = a0; }
    if let s::model::EventKind::Created { .. } = x { }
    if let s::model::EventKind::Joined { .. } = x { }
    if let s::model::EventKind::Left { .. } = x { }
    if let s::model::EventKind::Topic { 0: a0, .. } = x { let _: *const std::borrow::Cow<'a, str> = a0; }
    if let s::model::EventKind::Renamed { 0: a0, .. } = x { let _: *const std::borrow::Cow<'a, str> = a0; }
    if let s::model::EventKind::Placed { 0: a0, 1: a1, .. } = x { let _: *const std::borrow::Cow<'a, str> = a0; let _: *const Option<s::model::RoomRole> = a1; }
    if let s::model::EventKind::Titled { 0: a0, .. } = x { let _: *const std::borrow::Cow<'a, str> = a0; }
    if let s::model::EventKind::Archived { 0: a0, .. } = x { let _: *const bool = a0; }
    if let s::model::EventKind::Amended { 0: a0, 1: a1, .. } = x { let _: *const s::types::Seq = a0; let _: *const Box<s::model::Amendment<'a>> = a1; }
    if let s::model::EventKind::File { 0: a0, .. } = x { let _: *const Box<s::model::FileMessage<'a>> = a0; }
}
fn f1470() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::EventKind<'static>>() }
fn f1471<'this, 'a>(a0: &'this s::model::EventKind<'a>) -> Option<&'this str> { <s::model::EventKind<'a>>::text(a0) }
fn f1472<'a>(a0: &s::model::EventKind<'a>) -> bool { <s::model::EventKind<'a>>::is_message(a0) }
fn f1473(x: &s::model::EventMark) {
    if let s::model::EventMark { room: a0, position: a1, fingerprint: a2, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::types::Position = a1; let _: *const s::model::EventTime = a2; }
}
fn f1474() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::EventMark>() }
fn f1475() { let _: &s::types::RoomId = &<s::model::EventMark>::LOG; }
fn f1476(a0: s::types::RoomId, a1: s::types::Position, a2: s::types::Lamport, a3: u64) -> s::model::EventMark { <s::model::EventMark>::new(a0, a1, a2, a3) }
fn f1477(x: &s::model::EventTime) {
    if let s::model::EventTime { time_ms: a0, lamport: a1, .. } = x { let _: *const u64 = a0; let _: *const s::types::Lamport = a1; }
}
fn f1478() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::EventTime>() }
fn f1479(x: &s::model::FileContent) {
    if let s::model::FileContent { size: a0, hash: a1, media_type: a2, dimensions: a3, .. } = x { let _: *const u64 = a0; let _: *const s::model::FileHash = a1; let _: *const String = a2; let _: *const Option<(u32, u32)> = a3; }
}
fn f1480() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::FileContent>() }
fn f1481(x: &s::model::FileHash) {
    if let s::model::FileHash { 0: a0, .. } = x { let _: *const [u8; 32] = a0; }
}
fn f1482() { fn is<T: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::FileHash>() }
fn f1483(x: &s::model::FileHealth) {
    if let s::model::FileHealth { count: a0, bytes: a1, quota_bytes: a2, under_replicated: a3, lost: a4, lost_ids: a5, missing: a6, corrupt: a7, disk_error: a8, is_checking: a9, .. } = x { let _: *const u64 = a0; let _: *const u64 = a1; let _: *const u64 = a2; let _: *const u64 = a3; let _: *const u64 = a4; let _: *const Vec<s::types::FileId> = a5; let _: *const u64 = a6; let _: *const u64 = a7; let _: *const Option<String> = a8; let _: *const bool = a9; }
}
fn f1484() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::FileHealth>() }
fn f1485(x: &s::model::FileLimits) {
    if let s::model::FileLimits { size_max: a0, user_quota: a1, total_quota: a2, retention: a3, upload_timeout: a4, .. } = x { let _: *const u64 = a0; let _: *const u64 = a1; let _: *const u64 = a2; let _: *const Option<s::types::Span> = a3; let _: *const s::types::Span = a4; }
}
fn f1486() { fn is<T: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::FileLimits>() }
fn f1487<'a>(x: &s::model::FileMessage<'a>) {
    if let s::model::FileMessage { notice: a0, attachment: a1, url: a2, .. } = x { let _: *const s::model::Notice<'a> = a0; let _: *const s::model::Attachment = a1; let _: *const String = a2; }
}
fn f1488() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::FileMessage<'static>>() }
fn f1489(a0: &s::model::FileMessage<'_>) -> s::model::Notice<'static> { <s::model::FileMessage<'_>>::text_form(a0) }
fn f1490(a0: s::model::FileMessage<'_>) -> s::model::FileMessage<'static> { <s::model::FileMessage<'_>>::into_owned(a0) }
fn f1491(x: &s::model::FileRequest) {
    if let s::model::FileRequest::Write { file: a0, offset: a1, bytes: a2, .. } = x { let _: *const s::types::FileId = a0; let _: *const u64 = a1; let _: *const s::types::Blob = a2; }
    if let s::model::FileRequest::Finish { file: a0, size: a1, .. } = x { let _: *const s::types::FileId = a0; let _: *const u64 = a1; }
    if let s::model::FileRequest::Info { file: a0, .. } = x { let _: *const s::types::FileId = a0; }
    if let s::model::FileRequest::Read { file: a0, offset: a1, length: a2, .. } = x { let _: *const s::types::FileId = a0; let _: *const u64 = a1; let _: *const u32 = a2; }
}
fn f1492() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::FileRequest>() }
fn f1493(a0: &s::model::FileRequest) -> s::types::FileId { <s::model::FileRequest>::file(a0) }
fn f1494(x: &s::model::FileResponse) {
    if let s::model::FileResponse::Written { offset: a0, .. } = x { let _: *const u64 = a0; }
    if let s::model::FileResponse::Expected { offset: a0, .. } = x { let _: *const u64 = a0; }
    if let s::model::FileResponse::Replicating { copied: a0, .. } = x { let _: *const u64 = a0; }
    if let s::model::FileResponse::Stored { 0: a0, .. } = x { let _: *const s::model::Attachment = a0; }
    if let s::model::FileResponse::Info { 0: a0, .. } = x { let _: *const s::model::Attachment = a0; }
    if let s::model::FileResponse::Data { offset: a0, bytes: a1, .. } = x { let _: *const u64 = a0; let _: *const s::types::Blob = a1; }
}
fn f1495() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::FileResponse>() }
fn f1496(x: &s::model::GroupMember) {
    if let s::model::GroupMember { fingerprint: a0, is_firing: a1, time_ms: a2, .. } = x { let _: *const u64 = a0; let _: *const bool = a1; let _: *const u64 = a2; }
}
fn f1497() { fn is<T: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::GroupMember>() }
fn f1498(x: &s::model::HistoryCheck) {
    if let s::model::HistoryCheck::Unknown { .. } = x { }
    if let s::model::HistoryCheck::Intact { .. } = x { }
    if let s::model::HistoryCheck::Changed { .. } = x { }
}
fn f1499() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::HistoryCheck>() }
fn f1500(x: &s::model::Hit) {
    if let s::model::Hit { room: a0, item: a1, .. } = x { let _: *const String = a0; let _: *const s::model::RoomEvent<'static> = a1; }
}
fn f1501() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::Hit>() }
fn f1502(x: &s::model::Hits) {
    if let s::model::Hits { hits: a0, more: a1, .. } = x { let _: *const Vec<s::model::Hit> = a0; let _: *const Option<s::types::Lamport> = a1; }
}
fn f1503() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::Hits>() }
fn f1504(x: &s::model::HomeStatus) {
    if let s::model::HomeStatus { servers: a0, transactions: a1, last_abort: a2, .. } = x { let _: *const Vec<s::model::ServerRooms> = a0; let _: *const s::model::TransactionCounts = a1; let _: *const Option<s::model::Abort> = a2; }
}
fn f1505() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::HomeStatus>() }
fn f1506(x: &s::model::IdempotencyKey) {
    if let s::model::IdempotencyKey { 0: a0, .. } = x { let _: *const [u8; 16] = a0; }
}
fn f1507() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::IdempotencyKey>() }
fn f1508(x: &s::model::InboxItem) {
    if let s::model::InboxItem { id: a0, reason: a1, room: a2, room_id: a3, seq: a4, position: a5, time: a6, user: a7, title: a8, text: a9, link: a10, priority: a11, unread: a12, .. } = x { let _: *const s::types::Lamport = a0; let _: *const s::model::InboxReason = a1; let _: *const String = a2; let _: *const s::types::RoomId = a3; let _: *const s::types::Seq = a4; let _: *const s::types::Position = a5; let _: *const u64 = a6; let _: *const String = a7; let _: *const String = a8; let _: *const String = a9; let _: *const String = a10; let _: *const u8 = a11; let _: *const bool = a12; }
}
fn f1509() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::InboxItem>() }
fn f1510(x: &s::model::InboxPage) {
    if let s::model::InboxPage { items: a0, cursor: a1, more: a2, fresh: a3, .. } = x { let _: *const Vec<s::model::InboxItem> = a0; let _: *const s::types::Lamport = a1; let _: *const bool = a2; let _: *const bool = a3; }
}
fn f1511() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::InboxPage>() }
fn f1512(x: &s::model::InboxReason) {
    if let s::model::InboxReason::Message { .. } = x { }
    if let s::model::InboxReason::Mention { .. } = x { }
    if let s::model::InboxReason::Direct { .. } = x { }
    if let s::model::InboxReason::Invitation { .. } = x { }
    if let s::model::InboxReason::Alert { .. } = x { }
    if let s::model::InboxReason::Escalation { .. } = x { }
}
fn f1513() { fn is<T: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::InboxReason>() }
fn f1514(x: &s::model::InvitationInfo) {
    if let s::model::InvitationInfo { id: a0, uses: a1, expires_ms: a2, .. } = x { let _: *const String = a0; let _: *const u32 = a1; let _: *const u64 = a2; }
}
fn f1515() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::InvitationInfo>() }
fn f1516(x: &s::model::KeyInfo) {
    if let s::model::KeyInfo { id: a0, label: a1, reach: a2, since_ms: a3, used_ms: a4, expires_ms: a5, is_own: a6, .. } = x { let _: *const String = a0; let _: *const String = a1; let _: *const s::model::TokenScope = a2; let _: *const u64 = a3; let _: *const u64 = a4; let _: *const u64 = a5; let _: *const bool = a6; }
}
fn f1517() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::KeyInfo>() }
fn f1518(x: &s::model::KeySecret) {
    if let s::model::KeySecret { 0: a0, .. } = x { let _: *const [u8; 32] = a0; }
}
fn f1519() { fn is<T: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::KeySecret>() }
fn f1520(a0: &s::model::KeySecret) -> bool { <s::model::KeySecret>::is_none(a0) }
fn f1521(a0: &s::model::KeySecret) -> String { <s::model::KeySecret>::token(a0) }
fn f1522(a0: &str) -> Option<s::model::KeySecret> { <s::model::KeySecret>::from_token(a0) }
fn f1523(x: &s::model::KeySpec) {
    if let s::model::KeySpec { secret: a0, label: a1, reach: a2, expires_ms: a3, .. } = x { let _: *const s::model::KeySecret = a0; let _: *const String = a1; let _: *const s::model::TokenScope = a2; let _: *const u64 = a3; }
}
fn f1524() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::KeySpec>() }
fn f1525(x: &s::model::Member) {
    if let s::model::Member { id: a0, ring: a1, directory: a2, role: a3, address: a4, .. } = x { let _: *const s::types::ServerId = a0; let _: *const s::types::RingPosition = a1; let _: *const s::types::DirectoryId = a2; let _: *const s::model::MemberRole = a3; let _: *const Option<s::model::MemberAddress> = a4; }
}
fn f1526() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::Member>() }
fn f1527(a0: &s::model::Member) -> Option<s::config::ServerConfig> { <s::model::Member>::server_config(a0) }
fn f1528(x: &s::model::MemberAddress) {
    if let s::model::MemberAddress { host: a0, client_port: a1, http_port: a2, heartbeat_port: a3, peer_port: a4, public_client_address: a5, public_http_address: a6, .. } = x { let _: *const String = a0; let _: *const u16 = a1; let _: *const Option<u16> = a2; let _: *const u16 = a3; let _: *const u16 = a4; let _: *const Option<String> = a5; let _: *const Option<String> = a6; }
}
fn f1529() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::MemberAddress>() }
fn f1530(a0: &s::config::ServerConfig) -> s::model::MemberAddress { <s::model::MemberAddress>::of(a0) }
fn f1531(x: &s::model::MemberChange) {
    if let s::model::MemberChange::Join { id: a0, ring: a1, directory: a2, address: a3, is_replica: a4, .. } = x { let _: *const s::types::ServerId = a0; let _: *const s::types::RingPosition = a1; let _: *const s::types::DirectoryId = a2; let _: *const s::model::MemberAddress = a3; let _: *const bool = a4; }
    if let s::model::MemberChange::Promote { 0: a0, .. } = x { let _: *const Vec<s::types::ServerId> = a0; }
    if let s::model::MemberChange::Remove { 0: a0, .. } = x { let _: *const Vec<s::types::ServerId> = a0; }
    if let s::model::MemberChange::Replace { old: a0, new: a1, .. } = x { let _: *const s::types::ServerId = a0; let _: *const s::types::ServerId = a1; }
    if let s::model::MemberChange::Admit { id: a0, directory: a1, .. } = x { let _: *const s::types::ServerId = a0; let _: *const s::types::DirectoryId = a1; }
    if let s::model::MemberChange::SetAddress { id: a0, address: a1, .. } = x { let _: *const s::types::ServerId = a0; let _: *const s::model::MemberAddress = a1; }
}
fn f1532() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::MemberChange>() }
fn f1533(x: &s::model::MemberList) {
    if let s::model::MemberList { index: a0, membership: a1, states: a2, removed: a3, leader: a4, level: a5, .. } = x { let _: *const s::types::LogIndex = a0; let _: *const s::model::Membership = a1; let _: *const Vec<s::model::MemberState> = a2; let _: *const Vec<s::types::ServerId> = a3; let _: *const Option<s::types::ServerId> = a4; let _: *const s::types::FeatureLevel = a5; }
}
fn f1534() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::MemberList>() }
fn f1535<'this>(a0: &'this s::model::MemberList, a1: s::types::ServerId) -> Option<&'this s::model::MemberState> { <s::model::MemberList>::state(a0, a1) }
fn f1536(x: &s::model::MemberRole) {
    if let s::model::MemberRole::Voter { .. } = x { }
    if let s::model::MemberRole::Learner { .. } = x { }
    if let s::model::MemberRole::Replica { .. } = x { }
    if let s::model::MemberRole::Leaving { .. } = x { }
}
fn f1537() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::MemberRole>() }
fn f1538(a0: s::model::MemberRole) -> &'static str { <s::model::MemberRole>::name(a0) }
fn f1539(x: &s::model::MemberState) {
    if let s::model::MemberState { id: a0, address: a1, lag: a2, .. } = x { let _: *const s::types::ServerId = a0; let _: *const s::model::MemberAddress = a1; let _: *const Option<u64> = a2; }
}
fn f1540() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::MemberState>() }
fn f1541(x: &s::model::Membership) {
    if let s::model::Membership { cluster: a0, members: a1, retired: a2, change: a3, .. } = x { let _: *const s::types::ClusterId = a0; let _: *const Vec<s::model::Member> = a1; let _: *const Vec<s::types::DirectoryId> = a2; let _: *const Option<s::model::ChangeRecord> = a3; }
}
fn f1542() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::Membership>() }
fn f1543<'this>(a0: &'this s::model::Membership, a1: s::types::ServerId) -> Option<&'this s::model::Member> { <s::model::Membership>::member(a0, a1) }
fn f1544<'this>(a0: &'this s::model::Membership) -> (impl std::iter::Iterator<Item = &'this s::model::Member>) { <s::model::Membership>::voters(a0) }
fn f1545(a0: &s::model::Membership) -> bool { <s::model::Membership>::is_dynamic(a0) }
fn f1546(x: &s::model::MembershipStatus) {
    if let s::model::MembershipStatus { index: a0, roles: a1, last_term: a2, .. } = x { let _: *const s::types::LogIndex = a0; let _: *const Vec<(s::types::ServerId, s::model::MemberRole)> = a1; let _: *const u64 = a2; }
}
fn f1547() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::MembershipStatus>() }
fn f1548(a0: &s::model::MembershipStatus, a1: s::types::ServerId) -> Option<s::model::MemberRole> { <s::model::MembershipStatus>::role(a0, a1) }
fn f1549(x: &s::model::MessagePage) {
    if let s::model::MessagePage { events: a0, more: a1, fresh: a2, .. } = x { let _: *const Vec<s::model::RoomEvent<'static>> = a0; let _: *const Option<s::types::Seq> = a1; let _: *const bool = a2; }
}
fn f1550() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::MessagePage>() }
fn f1551<'this>(a0: &'this s::model::MessagePage) -> (impl std::iter::Iterator<Item = (s::model::RoomEvent<'static>, Option<&'this str>)>) { <s::model::MessagePage>::messages(a0) }
fn f1552(x: &s::model::MessageQuery) {
    if let s::model::MessageQuery { room: a0, selection: a1, after: a2, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::model::Selection = a1; let _: *const s::types::Seq = a2; }
}
fn f1553() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::MessageQuery>() }
fn f1554(a0: s::types::RoomId, a1: s::model::Selection) -> s::model::MessageQuery { <s::model::MessageQuery>::new(a0, a1) }
fn f1555(x: &s::model::Name) {
    if let s::model::Name { shown: a0, folded: a1, .. } = x { let _: *const std::sync::Arc<str> = a0; let _: *const std::sync::Arc<str> = a1; }
}
fn f1556() { fn is<T: Clone + Default + Eq + From<&'static str> + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::Name>() }
fn f1557(a0: &str, a1: &str) -> s::model::Name { <s::model::Name>::new(a0, a1) }
fn f1558<'a>(x: &s::model::Notice<'a>) {
    if let s::model::Notice { title: a0, text: a1, link: a2, tags: a3, key: a4, priority: a5, .. } = x { let _: *const std::borrow::Cow<'a, str> = a0; let _: *const std::borrow::Cow<'a, str> = a1; let _: *const std::borrow::Cow<'a, str> = a2; let _: *const std::borrow::Cow<'a, str> = a3; let _: *const std::borrow::Cow<'a, str> = a4; let _: *const u8 = a5; }
}
fn f1559() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::Notice<'static>>() }
fn f1560() { let _: &u8 = &<s::model::Notice<'_>>::DEFAULT_PRIORITY; }
fn f1561<'this>(a0: &'this s::model::Notice<'_>) -> s::model::Notice<'this> { <s::model::Notice<'_>>::by_ref(a0) }
fn f1562(a0: s::model::Notice<'_>) -> s::model::Notice<'static> { <s::model::Notice<'_>>::into_owned(a0) }
fn f1563<'this>(a0: &'this s::model::Notice<'_>) -> [&'this str; 4] { <s::model::Notice<'_>>::texts(a0) }
fn f1564(a0: &s::model::Notice<'_>) -> usize { <s::model::Notice<'_>>::len(a0) }
fn f1565(a0: &s::model::Notice<'_>) -> bool { <s::model::Notice<'_>>::is_empty(a0) }
fn f1566(a0: &s::model::Notice<'_>) -> String { <s::model::Notice<'_>>::plain(a0) }
fn f1567(a0: &s::model::Notice<'_>) -> Option<s::types::Seq> { <s::model::Notice<'_>>::reply_to(a0) }
fn f1568(a0: s::model::Notice<'_>, a1: Option<s::types::Seq>) -> s::model::Notice<'_> { <s::model::Notice<'_>>::replying_to(a0, a1) }
fn f1569(x: &s::model::NotificationLevel) {
    if let s::model::NotificationLevel::All { .. } = x { }
    if let s::model::NotificationLevel::Mentions { .. } = x { }
    if let s::model::NotificationLevel::Muted { .. } = x { }
    if let s::model::NotificationLevel::Left { .. } = x { }
}
fn f1570() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::NotificationLevel>() }
fn f1571(a0: s::model::NotificationLevel) -> &'static str { <s::model::NotificationLevel>::name(a0) }
fn f1572(x: &s::model::NotificationSettings) {
    if let s::model::NotificationSettings { topic: a0, levels: a1, escalation: a2, .. } = x { let _: *const Option<String> = a0; let _: *const Vec<(s::types::RoomId, s::model::NotificationLevel)> = a1; let _: *const Option<s::model::Escalation> = a2; }
}
fn f1573() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::NotificationSettings>() }
fn f1574(x: &s::model::OpenAlert) {
    if let s::model::OpenAlert { room: a0, room_id: a1, first_seq: a2, seq: a3, position: a4, user: a5, key: a6, title: a7, text: a8, link: a9, priority: a10, state: a11, assignee: a12, first_time: a13, last_time: a14, count: a15, escalated: a16, .. } = x { let _: *const String = a0; let _: *const s::types::RoomId = a1; let _: *const s::types::Seq = a2; let _: *const s::types::Seq = a3; let _: *const s::types::Position = a4; let _: *const String = a5; let _: *const String = a6; let _: *const String = a7; let _: *const String = a8; let _: *const String = a9; let _: *const u8 = a10; let _: *const s::model::AlertState = a11; let _: *const Option<String> = a12; let _: *const u64 = a13; let _: *const u64 = a14; let _: *const u32 = a15; let _: *const bool = a16; }
}
fn f1575() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::OpenAlert>() }
fn f1576<'a>(x: &s::model::Operation<'a>) {
    if let s::model::Operation::Post { room: a0, text: a1, dedup: a2, .. } = x { let _: *const s::types::RoomId = a0; let _: *const std::borrow::Cow<'a, str> = a1; let _: *const Option<s::model::IdempotencyKey> = a2; }
    if let s::model::Operation::Notify { room: a0, notice: a1, dedup: a2, .. } = x { let _: *const s::types::RoomId = a0; let _: *const Box<s::model::Notice<'a>> = a1; let _: *const Option<s::model::IdempotencyKey> = a2; }
    if let s::model::Operation::Create { room: a0, or_find: a1, .. } = x { let _: *const s::model::Name = a0; let _: *const bool = a1; }
    if let s::model::Operation::Join { room: a0, .. } = x { let _: *const s::model::Name = a0; }
    if let s::model::Operation::Leave { room: a0, .. } = x { let _: *const s::types::RoomId = a0; }
    if let s::model::Operation::Topic { room: a0, text: a1, .. } = x { let _: *const s::types::RoomId = a0; let _: *const std::borrow::Cow<'a, str> = a1; }
    if let s::model::Operation::Rename { name: a0, .. } = x { let _: *const s::model::Name = a0; }
    if let s::model::Operation::Close { .. } = x { }
    if let s::model::Operation::Gather { name: a0, people: a1, .. } = x { let _: *const Option<s::model::Name> = a0; let _: *const Vec<s::model::Name> = a1; }
    if let s::model::Operation::Place { room: a0, person: a1, standing: a2, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::model::Name = a1; let _: *const Option<s::model::RoomRole> = a2; }
    if let s::model::Operation::Change { room: a0, change: a1, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::model::RoomChange = a1; }
    if let s::model::Operation::Amend { room: a0, seq: a1, amendment: a2, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::types::Seq = a1; let _: *const s::model::Amendment<'a> = a2; }
    if let s::model::Operation::Report { room: a0, notice: a1, report: a2, dedup: a3, .. } = x { let _: *const s::types::RoomId = a0; let _: *const Box<s::model::Notice<'a>> = a1; let _: *const Box<s::model::Report> = a2; let _: *const Option<s::model::IdempotencyKey> = a3; }
    if let s::model::Operation::SetNotificationLevel { room: a0, level: a1, .. } = x { let _: *const s::types::RoomId = a0; let _: *const Option<s::model::NotificationLevel> = a1; }
    if let s::model::Operation::SetEscalation { room: a0, after_ms: a1, users: a2, .. } = x { let _: *const s::types::RoomId = a0; let _: *const u64 = a1; let _: *const Vec<s::model::Name> = a2; }
    if let s::model::Operation::ReserveFile { room: a0, size: a1, dedup: a2, .. } = x { let _: *const s::types::RoomId = a0; let _: *const Option<u64> = a1; let _: *const Option<s::model::IdempotencyKey> = a2; }
    if let s::model::Operation::PostFile { room: a0, notice: a1, attachment: a2, dedup: a3, .. } = x { let _: *const s::types::RoomId = a0; let _: *const Box<s::model::Notice<'a>> = a1; let _: *const Box<s::model::Attachment> = a2; let _: *const Option<s::model::IdempotencyKey> = a3; }
    if let s::model::Operation::CancelFile { file: a0, .. } = x { let _: *const s::types::FileId = a0; }
    if let s::model::Operation::Presented { post: a0, presentation: a1, .. } = x { let _: *const Box<s::model::Operation<'a>> = a0; let _: *const std::sync::Arc<_> = a1; }
    if let s::model::Operation::Ping { room: a0, ping: a1, .. } = x { let _: *const s::types::RoomId = a0; let _: *const Box<_> = a1; }
    if let s::model::Operation::ConfigureAlerts { room: a0, change: a1, .. } = x { let _: *const s::types::RoomId = a0; let _: *const Box<_> = a1; }
    if let s::model::Operation::Personal { change: a0, .. } = x { let _: *const Box<_> = a0; }
    if let s::model::Operation::Named { name: a0, post: a1, .. } = x { let _: *const s::model::Name = a0; let _: *const Box<s::model::Operation<'a>> = a1; }
}
fn f1577() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::Operation<'static>>() }
fn f1578(a0: &s::model::Operation<'_>) -> s::types::FeatureLevel { <s::model::Operation<'_>>::level(a0) }
fn f1579<'this>(a0: &'this s::model::Operation<'_>) -> Option<&'this str> { <s::model::Operation<'_>>::message_text(a0) }
fn f1580<'this>(a0: &'this s::model::Operation<'_>) -> s::model::EventKind<'this> { <s::model::Operation<'_>>::event_kind(a0) }
fn f1581(x: &s::model::OperationHeader) {
    if let s::model::OperationHeader { session: a0, seq: a1, unacknowledged: a2, lamport: a3, .. } = x { let _: *const s::types::SessionId = a0; let _: *const s::types::ClientSeq = a1; let _: *const s::types::ClientSeq = a2; let _: *const s::types::Lamport = a3; }
}
fn f1582() { fn is<T: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::OperationHeader>() }
fn f1583(x: &s::model::Outcome) {
    if let s::model::Outcome::Posted { room: a0, seq: a1, position: a2, lamport: a3, time_ms: a4, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::types::Seq = a1; let _: *const s::types::Position = a2; let _: *const s::types::Lamport = a3; let _: *const u64 = a4; }
    if let s::model::Outcome::Room { room: a0, name: a1, topic: a2, position: a3, created: a4, .. } = x { let _: *const s::types::RoomId = a0; let _: *const std::sync::Arc<str> = a1; let _: *const std::sync::Arc<str> = a2; let _: *const s::types::Position = a3; let _: *const bool = a4; }
    if let s::model::Outcome::Done { .. } = x { }
    if let s::model::Outcome::Refused { 0: a0, .. } = x { let _: *const s::model::ErrorCode = a0; }
    if let s::model::Outcome::Reserved { file: a0, size_max: a1, .. } = x { let _: *const s::types::FileId = a0; let _: *const u64 = a1; }
}
fn f1584() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::Outcome>() }
fn f1585(x: &s::model::Privacy) {
    if let s::model::Privacy::Everybody { .. } = x { }
    if let s::model::Privacy::Members { .. } = x { }
    if let s::model::Privacy::Direct { .. } = x { }
}
fn f1586() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::Privacy>() }
fn f1587(x: &s::model::Report) {
    if let s::model::Report::Version { 0: a0, .. } = x { let _: *const u64 = a0; }
    if let s::model::Report::Alerts { 0: a0, .. } = x { let _: *const s::model::AlertGroup = a0; }
}
fn f1588() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::Report>() }
fn f1589(x: &s::model::Request) {
    if let s::model::Request::Hello { agent: a0, .. } = x { let _: *const String = a0; }
    if let s::model::Request::Open { name: a0, key: a1, secret: a2, lamport: a3, is_guess: a4, .. } = x { let _: *const String = a0; let _: *const [u8; 32] = a1; let _: *const [u8; 16] = a2; let _: *const s::types::Lamport = a3; let _: *const bool = a4; }
    if let s::model::Request::Attach { session: a0, secret: a1, .. } = x { let _: *const s::types::SessionId = a0; let _: *const [u8; 16] = a1; }
    if let s::model::Request::Act { 0: a0, .. } = x { let _: *const s::model::SequencedOperation<'static> = a0; }
    if let s::model::Request::Lookup { id: a0, name: a1, fresh: a2, .. } = x { let _: *const u64 = a0; let _: *const String = a1; let _: *const bool = a2; }
    if let s::model::Request::Rooms { id: a0, after: a1, .. } = x { let _: *const u64 = a0; let _: *const s::types::RoomId = a1; }
    if let s::model::Request::OwnRooms { id: a0, .. } = x { let _: *const u64 = a0; }
    if let s::model::Request::Seen { room: a0, seq: a1, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::types::Seq = a1; }
    if let s::model::Request::Search { id: a0, search: a1, before: a2, .. } = x { let _: *const u64 = a0; let _: *const s::model::Search = a1; let _: *const Option<s::types::Lamport> = a2; }
    if let s::model::Request::Who { id: a0, room: a1, .. } = x { let _: *const u64 = a0; let _: *const s::types::RoomId = a1; }
    if let s::model::Request::Subscribe { id: a0, room: a1, from: a2, until: a3, .. } = x { let _: *const u64 = a0; let _: *const s::types::RoomId = a1; let _: *const s::model::StartAt = a2; let _: *const s::model::StopAt = a3; }
    if let s::model::Request::Unsubscribe { room: a0, .. } = x { let _: *const s::types::RoomId = a0; }
    if let s::model::Request::WatchCluster { .. } = x { }
    if let s::model::Request::CheckHistory { id: a0, mark: a1, .. } = x { let _: *const u64 = a0; let _: *const s::model::EventMark = a1; }
    if let s::model::Request::Status { id: a0, .. } = x { let _: *const u64 = a0; }
    if let s::model::Request::Ping { id: a0, .. } = x { let _: *const u64 = a0; }
    if let s::model::Request::Usage { id: a0, .. } = x { let _: *const u64 = a0; }
    if let s::model::Request::Past { id: a0, since_ms: a1, .. } = x { let _: *const u64 = a0; let _: *const u64 = a1; }
    if let s::model::Request::HandOver { id: a0, to: a1, .. } = x { let _: *const u64 = a0; let _: *const s::types::ServerId = a1; }
    if let s::model::Request::Members { id: a0, .. } = x { let _: *const u64 = a0; }
    if let s::model::Request::ChangeMembers { id: a0, base: a1, change: a2, .. } = x { let _: *const u64 = a0; let _: *const s::types::LogIndex = a1; let _: *const Box<s::model::MemberChange> = a2; }
    if let s::model::Request::Identify { key: a0, .. } = x { let _: *const s::model::KeySecret = a0; }
    if let s::model::Request::Account { id: a0, once: a1, ask: a2, .. } = x { let _: *const u64 = a0; let _: *const u64 = a1; let _: *const Box<s::model::AccountRequest> = a2; }
    if let s::model::Request::Alerts { id: a0, after: a1, watch: a2, .. } = x { let _: *const u64 = a0; let _: *const (s::types::RoomId, s::types::Seq) = a1; let _: *const bool = a2; }
    if let s::model::Request::Inbox { id: a0, from: a1, watch: a2, .. } = x { let _: *const u64 = a0; let _: *const s::model::StartAt = a1; let _: *const bool = a2; }
    if let s::model::Request::NotificationSettings { id: a0, room: a1, .. } = x { let _: *const u64 = a0; let _: *const Option<s::types::RoomId> = a1; }
    if let s::model::Request::Backup { id: a0, request: a1, .. } = x { let _: *const u64 = a0; let _: *const s::model::BackupRequest = a1; }
    if let s::model::Request::File { id: a0, request: a1, .. } = x { let _: *const u64 = a0; let _: *const s::model::FileRequest = a1; }
    if let s::model::Request::Messages { id: a0, query: a1, .. } = x { let _: *const u64 = a0; let _: *const s::model::MessageQuery = a1; }
    if let s::model::Request::Users { id: a0, after: a1, .. } = x { let _: *const u64 = a0; let _: *const String = a1; }
    if let s::model::Request::AlertChunks { id: a0, after: a1, known: a2, watch: a3, .. } = x { let _: *const u64 = a0; let _: *const (s::types::RoomId, s::types::Seq) = a1; let _: *const Vec<u64> = a2; let _: *const bool = a3; }
    if let s::model::Request::OwnFiles { id: a0, after: a1, .. } = x { let _: *const u64 = a0; let _: *const Option<(u64, s::types::FileId)> = a1; }
    if let s::model::Request::ChangedRooms { id: a0, after: a1, within_ms: a2, include: a3, .. } = x { let _: *const u64 = a0; let _: *const s::types::RoomId = a1; let _: *const u64 = a2; let _: *const Vec<s::types::RoomId> = a3; }
    if let s::model::Request::AlertSettings { id: a0, room: a1, after: a2, .. } = x { let _: *const u64 = a0; let _: *const Option<s::types::RoomId> = a1; let _: *const Option<(s::types::RoomId, String)> = a2; }
    if let s::model::Request::SearchFiles { id: a0, search: a1, before: a2, .. } = x { let _: *const u64 = a0; let _: *const s::model::Search = a1; let _: *const Option<s::types::Lamport> = a2; }
    if let s::model::Request::Profiles { id: a0, names: a1, .. } = x { let _: *const u64 = a0; let _: *const Vec<String> = a1; }
    if let s::model::Request::Typing { room: a0, thread: a1, .. } = x { let _: *const s::types::RoomId = a0; let _: *const Option<s::types::Seq> = a1; }
    if let s::model::Request::WatchTyping { room: a0, .. } = x { let _: *const Option<s::types::RoomId> = a0; }
    if let s::model::Request::SeenInTimeline { room: a0, seq: a1, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::types::Seq = a1; }
    if let s::model::Request::TestEndpoint { id: a0, name: a1, recipient: a2, .. } = x { let _: *const u64 = a0; let _: *const String = a1; let _: *const String = a2; }
    if let s::model::Request::Unread { id: a0, query: a1, .. } = x { let _: *const u64 = a0; let _: *const _ = a1; }
    if let s::model::Request::EarlierInbox { id: a0, filter: a1, .. } = x { let _: *const u64 = a0; let _: *const _ = a1; }
}
fn f1590() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::Request>() }
fn f1591(x: &s::model::Response) {
    if let s::model::Response::Welcome { cluster: a0, server: a1, servers: a2, leader: a3, quorum: a4, message_bytes_max: a5, auth: a6, .. } = x { let _: *const String = a0; let _: *const s::types::ServerId = a1; let _: *const Vec<s::model::ServerAddress> = a2; let _: *const Option<s::types::ServerId> = a3; let _: *const bool = a4; let _: *const u32 = a5; let _: *const Option<s::model::AuthMode> = a6; }
    if let s::model::Response::Opened { session: a0, last: a1, name: a2, .. } = x { let _: *const s::types::SessionId = a0; let _: *const s::types::ClientSeq = a1; let _: *const String = a2; }
    if let s::model::Response::OpenRefused { code: a0, text: a1, .. } = x { let _: *const s::model::ErrorCode = a0; let _: *const String = a1; }
    if let s::model::Response::Acks { 0: a0, .. } = x { let _: *const Vec<s::model::Ack> = a0; }
    if let s::model::Response::Resend { from: a0, .. } = x { let _: *const s::types::ClientSeq = a0; }
    if let s::model::Response::Redirect { leader: a0, .. } = x { let _: *const s::model::ServerAddress = a0; }
    if let s::model::Response::Quorum { available: a0, leader: a1, .. } = x { let _: *const bool = a0; let _: *const Option<s::types::ServerId> = a1; }
    if let s::model::Response::Room { id: a0, room: a1, fresh: a2, .. } = x { let _: *const u64 = a0; let _: *const Option<s::model::RoomInfo> = a1; let _: *const bool = a2; }
    if let s::model::Response::Rooms { id: a0, rooms: a1, more: a2, .. } = x { let _: *const u64 = a0; let _: *const Vec<s::model::RoomInfo> = a1; let _: *const bool = a2; }
    if let s::model::Response::Who { id: a0, users: a1, away: a2, .. } = x { let _: *const u64 = a0; let _: *const Vec<String> = a1; let _: *const Vec<String> = a2; }
    if let s::model::Response::Found { id: a0, hits: a1, .. } = x { let _: *const u64 = a0; let _: *const s::model::Hits = a1; }
    if let s::model::Response::Subscribed { id: a0, room: a1, exists: a2, fresh: a3, .. } = x { let _: *const u64 = a0; let _: *const s::types::RoomId = a1; let _: *const bool = a2; let _: *const bool = a3; }
    if let s::model::Response::Cluster { 0: a0, .. } = x { let _: *const s::model::ClusterInfo = a0; }
    if let s::model::Response::HistoryChecked { id: a0, result: a1, .. } = x { let _: *const u64 = a0; let _: *const s::model::HistoryCheck = a1; }
    if let s::model::Response::End { room: a0, .. } = x { let _: *const s::types::RoomId = a0; }
    if let s::model::Response::Item { 0: a0, .. } = x { let _: *const s::model::RoomEvent<'static> = a0; }
    if let s::model::Response::Status { id: a0, row: a1, servers: a2, cluster: a3, .. } = x { let _: *const u64 = a0; let _: *const s::model::StatusRow = a1; let _: *const Vec<s::model::ServerAddress> = a2; let _: *const String = a3; }
    if let s::model::Response::Pong { id: a0, .. } = x { let _: *const u64 = a0; }
    if let s::model::Response::Refused { id: a0, code: a1, text: a2, .. } = x { let _: *const u64 = a0; let _: *const s::model::ErrorCode = a1; let _: *const String = a2; }
    if let s::model::Response::Fatal { text: a0, .. } = x { let _: *const String = a0; }
    if let s::model::Response::Gap { room: a0, positions: a1, seqs: a2, .. } = x { let _: *const s::types::RoomId = a0; let _: *const (s::types::Position, s::types::Position) = a1; let _: *const (s::types::Seq, s::types::Seq) = a2; }
    if let s::model::Response::Usage { id: a0, usage: a1, .. } = x { let _: *const u64 = a0; let _: *const s::types::Usage = a1; }
    if let s::model::Response::Account { id: a0, told: a1, .. } = x { let _: *const u64 = a0; let _: *const s::model::AccountResponse = a1; }
    if let s::model::Response::Past { id: a0, past: a1, .. } = x { let _: *const u64 = a0; let _: *const s::model::ClusterHistory = a1; }
    if let s::model::Response::Members { id: a0, list: a1, .. } = x { let _: *const u64 = a0; let _: *const Box<s::model::MemberList> = a1; }
    if let s::model::Response::MembersChanged { id: a0, result: a1, .. } = x { let _: *const u64 = a0; let _: *const Result<Box<s::model::MemberList>, s::model::ChangeError> = a1; }
    if let s::model::Response::Done { id: a0, .. } = x { let _: *const u64 = a0; }
    if let s::model::Response::Alerts { id: a0, alerts: a1, more: a2, fresh: a3, .. } = x { let _: *const u64 = a0; let _: *const Vec<s::model::OpenAlert> = a1; let _: *const bool = a2; let _: *const bool = a3; }
    if let s::model::Response::Inbox { id: a0, page: a1, .. } = x { let _: *const u64 = a0; let _: *const s::model::InboxPage = a1; }
    if let s::model::Response::NotificationSettings { id: a0, settings: a1, .. } = x { let _: *const u64 = a0; let _: *const s::model::NotificationSettings = a1; }
    if let s::model::Response::Backup { id: a0, response: a1, .. } = x { let _: *const u64 = a0; let _: *const Box<s::model::BackupResponse> = a1; }
    if let s::model::Response::File { id: a0, response: a1, .. } = x { let _: *const u64 = a0; let _: *const Box<s::model::FileResponse> = a1; }
    if let s::model::Response::Changed { 0: a0, .. } = x { let _: *const s::model::Watched = a0; }
    if let s::model::Response::Unreached { room: a0, users: a1, .. } = x { let _: *const s::types::RoomId = a0; let _: *const Vec<String> = a1; }
    if let s::model::Response::MessageLimit { bytes: a0, .. } = x { let _: *const u32 = a0; }
    if let s::model::Response::Messages { id: a0, page: a1, .. } = x { let _: *const u64 = a0; let _: *const s::model::MessagePage = a1; }
    if let s::model::Response::Users { id: a0, users: a1, more: a2, .. } = x { let _: *const u64 = a0; let _: *const Vec<s::model::UserInfo> = a1; let _: *const bool = a2; }
    if let s::model::Response::AlertChunks { id: a0, page: a1, .. } = x { let _: *const u64 = a0; let _: *const _ = a1; }
    if let s::model::Response::WithOwnMessages { 0: a0, 1: a1, .. } = x { let _: *const Box<s::model::Response> = a0; let _: *const std::collections::BTreeMap<s::types::RoomId, u64> = a1; }
    if let s::model::Response::Typing { room: a0, thread: a1, user: a2, .. } = x { let _: *const s::types::RoomId = a0; let _: *const Option<s::types::Seq> = a1; let _: *const String = a2; }
    if let s::model::Response::Identity { room: a0, event: a1, message: a2, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::types::Lamport = a1; let _: *const _ = a2; }
    if let s::model::Response::OwnFiles { id: a0, page: a1, .. } = x { let _: *const u64 = a0; let _: *const _ = a1; }
    if let s::model::Response::AlertSettings { id: a0, settings: a1, .. } = x { let _: *const u64 = a0; let _: *const Box<_> = a1; }
    if let s::model::Response::Unmatched { room: a0, mentions: a1, .. } = x { let _: *const s::types::RoomId = a0; let _: *const Vec<String> = a1; }
    if let s::model::Response::Unread { id: a0, page: a1, .. } = x { let _: *const u64 = a0; let _: *const _ = a1; }
}
fn f1592() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::Response>() }
fn f1593(x: &s::model::Role) {
    if let s::model::Role::Leader { .. } = x { }
    if let s::model::Role::Follower { .. } = x { }
    if let s::model::Role::Candidate { .. } = x { }
    if let s::model::Role::Learner { .. } = x { }
}
fn f1594() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::Role>() }
fn f1595(a0: s::model::Role) -> &'static str { <s::model::Role>::name(a0) }
fn f1596(x: &s::model::RoomChange) {
    if let s::model::RoomChange::Name { 0: a0, .. } = x { let _: *const s::model::Name = a0; }
    if let s::model::RoomChange::Archived { 0: a0, .. } = x { let _: *const bool = a0; }
    if let s::model::RoomChange::Deleted { .. } = x { }
}
fn f1597() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::RoomChange>() }
fn f1598<'a>(x: &s::model::RoomEvent<'a>) {
    if let s::model::RoomEvent { room: a0, position: a1, seq: a2, lamport: a3, time_ms: a4, session: a5, client_seq: a6, user: a7, what: a8, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::types::Position = a1; let _: *const s::types::Seq = a2; let _: *const s::types::Lamport = a3; let _: *const u64 = a4; let _: *const s::types::SessionId = a5; let _: *const s::types::ClientSeq = a6; let _: *const std::borrow::Cow<'a, str> = a7; let _: *const s::model::EventKind<'a> = a8; }
}
fn f1599() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::RoomEvent<'static>>() }
fn f1600(a0: s::model::RoomEvent<'_>) -> s::model::RoomEvent<'static> { <s::model::RoomEvent<'_>>::into_owned(a0) }
fn f1601(a0: &s::model::RoomEvent<'_>) -> s::types::Seq { <s::model::RoomEvent<'_>>::subject(a0) }
fn f1602(a0: s::model::RoomEvent<'_>) -> s::model::RoomEvent<'_> { <s::model::RoomEvent<'_>>::redacted(a0) }
fn f1603(a0: &s::model::RoomEvent<'_>) -> String { <s::model::RoomEvent<'_>>::id(a0) }
fn f1604(a0: &s::model::RoomEvent<'_>) -> Option<s::types::Seq> { <s::model::RoomEvent<'_>>::reply_to(a0) }
fn f1605(x: &s::model::RoomHome) {
    if let s::model::RoomHome { id: a0, name: a1, privacy: a2, home: a3, ordered_by: a4, .. } = x { let _: *const s::types::RoomId = a0; let _: *const String = a1; let _: *const s::model::Privacy = a2; let _: *const Option<s::types::ServerId> = a3; let _: *const Option<s::types::ServerId> = a4; }
}
fn f1606() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::RoomHome>() }
fn f1607(x: &s::model::RoomInfo) {
    if let s::model::RoomInfo { room: a0, name: a1, topic: a2, members: a3, position: a4, seq: a5, privacy: a6, is_archived: a7, standing: a8, unread: a9, .. } = x { let _: *const s::types::RoomId = a0; let _: *const String = a1; let _: *const String = a2; let _: *const u32 = a3; let _: *const s::types::Position = a4; let _: *const s::types::Seq = a5; let _: *const s::model::Privacy = a6; let _: *const bool = a7; let _: *const Option<s::model::RoomRole> = a8; let _: *const (u64, u64) = a9; }
}
fn f1608() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::RoomInfo>() }
fn f1609(x: &s::model::RoomOrdering) {
    if let s::model::RoomOrdering::Leader { .. } = x { }
    if let s::model::RoomOrdering::Home { .. } = x { }
}
fn f1610() { fn is<T: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::RoomOrdering>() }
const fn f1611(a0: s::model::RoomOrdering) -> &'static str { <s::model::RoomOrdering>::name(a0) }
fn f1612(x: &s::model::RoomRequest) {
    if let s::model::RoomRequest::List { after: a0, .. } = x { let _: *const s::types::RoomId = a0; }
    if let s::model::RoomRequest::Move { room: a0, to: a1, .. } = x { let _: *const String = a0; let _: *const s::types::ServerId = a1; }
    if let s::model::RoomRequest::Delete { room: a0, .. } = x { let _: *const String = a0; }
}
fn f1613() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::RoomRequest>() }
fn f1614(x: &s::model::RoomRole) {
    if let s::model::RoomRole::Banned { .. } = x { }
    if let s::model::RoomRole::Muted { .. } = x { }
    if let s::model::RoomRole::Member { .. } = x { }
    if let s::model::RoomRole::Moderator { .. } = x { }
    if let s::model::RoomRole::Owner { .. } = x { }
}
fn f1615() { fn is<T: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::RoomRole>() }
fn f1616() { let _: &[s::model::RoomRole; 5] = &<s::model::RoomRole>::ALL; }
fn f1617(a0: s::model::RoomRole) -> &'static str { <s::model::RoomRole>::name(a0) }
fn f1618(a0: &str) -> Option<s::model::RoomRole> { <s::model::RoomRole>::from_name(a0) }
fn f1619(x: &s::model::Sample) {
    if let s::model::Sample { at_ms: a0, messages_a_minute: a1, write_us: a2, .. } = x { let _: *const u64 = a0; let _: *const u32 = a1; let _: *const u32 = a2; }
}
fn f1620() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::Sample>() }
fn f1621(x: &s::model::Scope) {
    if let s::model::Scope::Read { .. } = x { }
    if let s::model::Scope::Write { .. } = x { }
    if let s::model::Scope::All { .. } = x { }
}
fn f1622() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::Scope>() }
fn f1623() { let _: &[s::model::Scope; 3] = &<s::model::Scope>::ALL; }
fn f1624(a0: s::model::Scope) -> &'static str { <s::model::Scope>::name(a0) }
fn f1625(x: &s::model::Search) {
    if let s::model::Search { words: a0, user: a1, room: a2, since_ms: a3, until_ms: a4, .. } = x { let _: *const Vec<String> = a0; let _: *const Option<String> = a1; let _: *const Option<String> = a2; let _: *const u64 = a3; let _: *const Option<u64> = a4; }
}
fn f1626() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::Search>() }
fn f1627(x: &s::model::SecretString) {
    if let s::model::SecretString { 0: a0, .. } = x { let _: *const String = a0; }
}
fn f1628() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::SecretString>() }
fn f1629(x: &s::model::Selection) {
    if let s::model::Selection::Pinned { .. } = x { }
    if let s::model::Selection::Thread { 0: a0, .. } = x { let _: *const s::types::Seq = a0; }
    if let s::model::Selection::Numbers { 0: a0, .. } = x { let _: *const Vec<s::types::Seq> = a0; }
    if let s::model::Selection::History { 0: a0, .. } = x { let _: *const _ = a0; }
}
fn f1630() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::Selection>() }
fn f1631<'a>(x: &s::model::SequencedOperation<'a>) {
    if let s::model::SequencedOperation { head: a0, user: a1, act: a2, .. } = x { let _: *const s::model::OperationHeader = a0; let _: *const std::borrow::Cow<'a, str> = a1; let _: *const s::model::Operation<'a> = a2; }
}
fn f1632() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::SequencedOperation<'static>>() }
fn f1633(x: &s::model::ServerActivity) {
    if let s::model::ServerActivity::Leads { .. } = x { }
    if let s::model::ServerActivity::Follows { .. } = x { }
    if let s::model::ServerActivity::CatchesUp { .. } = x { }
    if let s::model::ServerActivity::Silent { .. } = x { }
}
fn f1634() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::ServerActivity>() }
fn f1635(x: &s::model::ServerAddress) {
    if let s::model::ServerAddress { id: a0, address: a1, ring: a2, heartbeat_port: a3, .. } = x { let _: *const s::types::ServerId = a0; let _: *const String = a1; let _: *const u16 = a2; let _: *const u16 = a3; }
}
fn f1636() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::ServerAddress>() }
fn f1637(x: &s::model::ServerHealth) {
    if let s::model::ServerHealth { running: a0, missing_links: a1, certificate: a2, has_lost_data: a3, membership: a4, config: a5, files: a6, homes: a7, .. } = x { let _: *const Vec<s::types::ServerId> = a0; let _: *const Vec<(s::types::ServerId, s::types::ServerId)> = a1; let _: *const Option<s::model::CertificateStatus> = a2; let _: *const bool = a3; let _: *const s::model::MembershipStatus = a4; let _: *const Vec<s::model::ConfigIssue> = a5; let _: *const Option<s::model::FileHealth> = a6; let _: *const Option<s::model::HomeStatus> = a7; }
}
fn f1638() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::ServerHealth>() }
fn f1639(x: &s::model::ServerInfo) {
    if let s::model::ServerInfo { id: a0, address: a1, http_address: a2, role: a3, .. } = x { let _: *const s::types::ServerId = a0; let _: *const String = a1; let _: *const Option<String> = a2; let _: *const s::model::MemberRole = a3; }
}
fn f1640() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::ServerInfo>() }
fn f1641(x: &s::model::ServerRooms) {
    if let s::model::ServerRooms { server: a0, home_rooms: a1, ordered_rooms: a2, is_active: a3, .. } = x { let _: *const s::types::ServerId = a0; let _: *const u64 = a1; let _: *const u64 = a2; let _: *const bool = a3; }
}
fn f1642() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::ServerRooms>() }
fn f1643(x: &s::model::SettingInfo) {
    if let s::model::SettingInfo { key: a0, value: a1, is_recorded: a2, exceptions: a3, warnings: a4, .. } = x { let _: *const String = a0; let _: *const String = a1; let _: *const bool = a2; let _: *const Vec<(s::types::ServerId, String)> = a3; let _: *const Vec<String> = a4; }
}
fn f1644() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::SettingInfo>() }
fn f1645(x: &s::model::StartAt) {
    if let s::model::StartAt::Position { 0: a0, .. } = x { let _: *const s::types::Position = a0; }
    if let s::model::StartAt::AfterSeq { 0: a0, .. } = x { let _: *const s::types::Seq = a0; }
    if let s::model::StartAt::Last { 0: a0, .. } = x { let _: *const u32 = a0; }
    if let s::model::StartAt::After { 0: a0, .. } = x { let _: *const s::types::Lamport = a0; }
    if let s::model::StartAt::Time { 0: a0, .. } = x { let _: *const u64 = a0; }
    if let s::model::StartAt::Ago { 0: a0, .. } = x { let _: *const u64 = a0; }
}
fn f1646() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::StartAt>() }
fn f1647(x: &s::model::StatusRow) {
    if let s::model::StatusRow { id: a0, role: a1, leader: a2, term: a3, ring_position: a4, uptime_ms: a5, clients: a6, messages: a7, commit: a8, applied: a9, last_log: a10, repairing: a11, address: a12, level: a13, supports: a14, serves: a15, configured_auth: a16, has_untracked_alerts: a17, health: a18, web_url: a19, .. } = x { let _: *const s::types::ServerId = a0; let _: *const s::model::Role = a1; let _: *const Option<s::types::ServerId> = a2; let _: *const u64 = a3; let _: *const u16 = a4; let _: *const u64 = a5; let _: *const u64 = a6; let _: *const u64 = a7; let _: *const u64 = a8; let _: *const u64 = a9; let _: *const u64 = a10; let _: *const bool = a11; let _: *const String = a12; let _: *const s::types::FeatureLevel = a13; let _: *const s::types::FeatureLevel = a14; let _: *const bool = a15; let _: *const Option<s::model::AuthMode> = a16; let _: *const bool = a17; let _: *const Box<s::model::ServerHealth> = a18; let _: *const Box<str> = a19; }
}
fn f1648() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::StatusRow>() }
fn f1649(x: &s::model::StopAt) {
    if let s::model::StopAt::Forever { .. } = x { }
    if let s::model::StopAt::Now { .. } = x { }
    if let s::model::StopAt::Here { .. } = x { }
}
fn f1650() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::StopAt>() }
fn f1651(x: &s::model::TokenScope) {
    if let s::model::TokenScope { scope: a0, rooms: a1, .. } = x { let _: *const s::model::Scope = a0; let _: *const Vec<std::sync::Arc<str>> = a1; }
}
fn f1652() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::TokenScope>() }
fn f1653(x: &s::model::TransactionCounts) {
    if let s::model::TransactionCounts { committed: a0, aborted: a1, open: a2, .. } = x { let _: *const u64 = a0; let _: *const u64 = a1; let _: *const u64 = a2; }
}
fn f1654() { fn is<T: Clone + Copy + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::TransactionCounts>() }
fn f1655(x: &s::model::UserInfo) {
    if let s::model::UserInfo { name: a0, online: a1, .. } = x { let _: *const String = a0; let _: *const bool = a1; }
}
fn f1656() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::UserInfo>() }
fn f1657(x: &s::model::Watched) {
    if let s::model::Watched::Alerts { .. } = x { }
    if let s::model::Watched::Inbox { .. } = x { }
    if let s::model::Watched::Unread { .. } = x { }
}
fn f1658() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::model::Watched>() }
fn f1659() { let _: &&str = &s::node::BANNED_MESSAGE; }
fn f1660(x: &s::node::Effect) {
    if let s::node::Effect::Append { 0: a0, .. } = x { let _: *const s::storage::log::Append = a0; }
    if let s::node::Effect::Index { 0: a0, .. } = x { let _: *const Vec<s::storage::log::EventRef> = a0; }
    if let s::node::Effect::Read { 0: a0, .. } = x { let _: *const s::storage::log::ReadRequest = a0; }
    if let s::node::Effect::Seed { 0: a0, .. } = x { let _: *const Vec<(s::types::RoomId, s::types::Position, s::types::Seq)> = a0; }
    if let s::node::Effect::Trim { 0: a0, .. } = x { let _: *const s::types::LogIndex = a0; }
    if let s::node::Effect::Keep { 0: a0, .. } = x { let _: *const s::storage::maintenance::MaintenanceJob = a0; }
    if let s::node::Effect::File { 0: a0, .. } = x { let _: *const s::storage::files::FileJob = a0; }
    if let s::node::Effect::Hash { 0: a0, 1: a1, .. } = x { let _: *const u64 = a0; let _: *const s::node::HashJob = a1; }
    if let s::node::Effect::Delivery { 0: a0, .. } = x { let _: *const _ = a0; }
    if let s::node::Effect::Provider { 0: a0, 1: a1, .. } = x { let _: *const u64 = a0; let _: *const Box<_> = a1; }
    if let s::node::Effect::Peer { 0: a0, 1: a1, .. } = x { let _: *const s::types::ServerId = a0; let _: *const s::protocol::wire::peer::PeerMessage = a1; }
    if let s::node::Effect::Datagram { 0: a0, .. } = x { let _: *const s::consensus::message::Datagram = a0; }
    if let s::node::Effect::Reply { 0: a0, 1: a1, .. } = x { let _: *const s::types::ConnId = a0; let _: *const s::model::Response = a1; }
    if let s::node::Effect::Usage { 0: a0, 1: a1, .. } = x { let _: *const s::types::ConnId = a0; let _: *const u64 = a1; }
    if let s::node::Effect::Deliver { 0: a0, .. } = x { let _: *const Vec<s::types::ConnId> = a0; }
    if let s::node::Effect::Close { 0: a0, .. } = x { let _: *const s::types::ConnId = a0; }
    if let s::node::Effect::Event { 0: a0, .. } = x { let _: *const s::node::LogEvent = a0; }
    if let s::node::Effect::Stopped { .. } = x { }
    if let s::node::Effect::Misconfigured { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::node::Effect::Renounce { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::node::Effect::Config { 0: a0, .. } = x { let _: *const std::sync::Arc<s::config::Config> = a0; }
    if let s::node::Effect::Removed { 0: a0, .. } = x { let _: *const String = a0; }
}
fn f1661() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::node::Effect>() }
fn f1662(x: &s::node::HashJob) {
    if let s::node::HashJob { check: a0, make: a1, .. } = x { let _: *const Option<(s::model::SecretString, Option<s::chat::command::PasswordHash>)> = a0; let _: *const Option<s::model::SecretString> = a1; }
}
fn f1663() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::node::HashJob>() }
fn f1664(x: &s::node::HashResult) {
    if let s::node::HashResult { is_right: a0, made: a1, .. } = x { let _: *const bool = a0; let _: *const Option<s::chat::command::PasswordHash> = a1; }
}
fn f1665() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::node::HashResult>() }
fn f1666(x: &s::node::Input) {
    if let s::node::Input::ClientCame { 0: a0, 1: a1, 2: a2, .. } = x { let _: *const s::types::ConnId = a0; let _: *const s::protocol::Codec = a1; let _: *const s::types::Origin = a2; }
    if let s::node::Input::SecretProved { 0: a0, .. } = x { let _: *const s::types::ConnId = a0; }
    if let s::node::Input::AgentCame { 0: a0, 1: a1, .. } = x { let _: *const s::types::ConnId = a0; let _: *const s::types::Origin = a1; }
    if let s::node::Input::Client { 0: a0, 1: a1, .. } = x { let _: *const s::types::ConnId = a0; let _: *const s::model::Request = a1; }
    if let s::node::Input::ClientGone { 0: a0, .. } = x { let _: *const s::types::ConnId = a0; }
    if let s::node::Input::LinkUp { server: a0, directory: a1, boot: a2, version: a3, .. } = x { let _: *const s::types::ServerId = a0; let _: *const s::types::DirectoryId = a1; let _: *const s::types::Boot = a2; let _: *const u16 = a3; }
    if let s::node::Input::LinkDown { server: a0, .. } = x { let _: *const s::types::ServerId = a0; }
    if let s::node::Input::Heard { 0: a0, .. } = x { let _: *const s::types::ServerId = a0; }
    if let s::node::Input::Peer { 0: a0, 1: a1, .. } = x { let _: *const s::types::ServerId = a0; let _: *const s::protocol::wire::peer::PeerMessage = a1; }
    if let s::node::Input::Datagram { 0: a0, 1: a1, 2: a2, .. } = x { let _: *const s::types::ServerId = a0; let _: *const s::types::DirectoryId = a1; let _: *const s::consensus::message::Datagram = a2; }
    if let s::node::Input::Persisted { 0: a0, .. } = x { let _: *const s::types::AppendId = a0; }
    if let s::node::Input::Read { 0: a0, .. } = x { let _: *const s::storage::log::ReadResponse = a0; }
    if let s::node::Input::Kept { 0: a0, .. } = x { let _: *const s::storage::maintenance::MaintenanceReport = a0; }
    if let s::node::Input::File { 0: a0, .. } = x { let _: *const s::storage::files::FileReport = a0; }
    if let s::node::Input::Secrets { 0: a0, .. } = x { let _: *const Vec<s::config::Secret> = a0; }
    if let s::node::Input::Reload { 0: a0, .. } = x { let _: *const Option<std::sync::Arc<s::config::Config>> = a0; }
    if let s::node::Input::Hashed { 0: a0, 1: a1, .. } = x { let _: *const u64 = a0; let _: *const s::node::HashResult = a1; }
    if let s::node::Input::Delivery { 0: a0, .. } = x { let _: *const _ = a0; }
    if let s::node::Input::Provider { 0: a0, 1: a1, .. } = x { let _: *const u64 = a0; let _: *const Box<_> = a1; }
    if let s::node::Input::Timer { .. } = x { }
    if let s::node::Input::Stop { .. } = x { }
}
fn f1667() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::node::Input>() }
fn f1668(x: &s::node::LogEvent) {
    if let s::node::LogEvent { level: a0, text: a1, .. } = x { let _: *const s::node::LogLevel = a0; let _: *const String = a1; }
}
fn f1669() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::node::LogEvent>() }
fn f1670(x: &s::node::LogLevel) {
    if let s::node::LogLevel::Error { .. } = x { }
    if let s::node::LogLevel::Warn { .. } = x { }
    if let s::node::LogLevel::Info { .. } = x { }
    if let s::node::LogLevel::Debug { .. } = x { }
}
fn f1671() { fn is<T: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::node::LogLevel>() }
fn f1672(x: &s::node::Node) {
    if let s::node::Node { .. } = x { }
}
fn f1673() { fn is<T: Clone + Send + Sync + s::server::clients::connection::EventSource + std::fmt::Debug>() {} is::<s::node::Node>() }
fn f1674<'this>(a0: &'this mut s::node::Node, a1: s::types::ConnId) -> Option<&'this [u8]> { <s::node::Node>::next_delivery(a0, a1) }
fn f1675<'this>(a0: &'this mut s::node::Node, a1: s::types::ConnId, a2: usize) -> &'this [u8] { <s::node::Node>::consume_delivery(a0, a1, a2) }
fn f1676(a0: &s::node::Node, a1: s::types::ConnId, a2: usize) -> bool { <s::node::Node>::accepts_commands(a0, a1, a2) }
fn f1677(a0: &mut s::node::Node, a1: bool) { <s::node::Node>::set_output_congested(a0, a1) }
fn f1678<'this>(a0: &'this s::node::Node) -> &'this s::chat::State { <s::node::Node>::state(a0) }
fn f1679<'this>(a0: &'this s::node::Node) -> &'this s::consensus::Cluster { <s::node::Node>::cluster(a0) }
fn f1680(a0: &s::node::Node) -> s::consensus::message::SenderIdentity { <s::node::Node>::sender(a0) }
fn f1681(a0: &s::node::Node) -> s::types::LogIndex { <s::node::Node>::rooms_changed(a0) }
fn f1682(a0: &s::node::Node) -> s::model::AuthMode { <s::node::Node>::auth(a0) }
fn f1683(a0: &s::node::Node, a1: s::types::Origin) -> bool { <s::node::Node>::is_banned(a0, a1) }
fn f1684(a0: &s::node::Node, a1: s::types::ConnId) -> Option<s::types::AccountId> { <s::node::Node>::account_on(a0, a1) }
fn f1685(a0: &s::node::Node, a1: s::types::ServerId) -> Vec<std::sync::Arc<str>> { <s::node::Node>::present(a0, a1) }
fn f1686(a0: &s::node::Node, a1: u64) -> s::model::ClusterHistory { <s::node::Node>::cluster_history(a0, a1) }
fn f1687(a0: &s::node::Node, a1: &mut s::metrics::MetricsPage) { <s::node::Node>::write_metrics(a0, a1) }
fn f1688(a0: &s::node::Node) -> (impl std::iter::Iterator<Item = (&'static str, f64)>) { <s::node::Node>::fill_levels(a0) }
fn f1689(a0: s::node::Setup, a1: s::types::Now) -> Result<s::node::Node, String> { <s::node::Node>::new(a0, a1) }
fn f1690(a0: s::node::Setup, a1: (s::types::LogIndex, s::model::Membership), a2: s::types::Now) -> Result<s::node::Node, String> { <s::node::Node>::joining(a0, a1, a2) }
fn f1691(a0: &mut s::node::Node, a1: s::types::Now, a2: s::node::Input) { <s::node::Node>::step(a0, a1, a2) }
fn f1692(a0: &mut s::node::Node, a1: s::types::Now, a2: s::types::ConnId, a3: s::model::SequencedOperation<'_>, a4: &[u8]) { <s::node::Node>::submit_operation(a0, a1, a2, a3, a4) }
fn f1693(a0: &mut s::node::Node) -> Option<s::node::Effect> { <s::node::Node>::poll(a0) }
fn f1694(a0: &s::node::Node) -> Option<s::types::Tick> { <s::node::Node>::deadline(a0) }
fn f1695(x: &s::node::Setup) {
    if let s::node::Setup { config: a0, me: a1, directory: a2, boot: a3, recovered: a4, state: a5, replaced: a6, seed: a7, .. } = x { let _: *const std::sync::Arc<s::config::Config> = a0; let _: *const s::types::ServerId = a1; let _: *const s::types::DirectoryId = a2; let _: *const s::types::Boot = a3; let _: *const s::consensus::message::Recovered = a4; let _: *const s::chat::State = a5; let _: *const bool = a6; let _: *const u64 = a7; }
}
fn f1696() { fn is<T: Clone + Send + Sync + std::fmt::Debug>() {} is::<s::node::Setup>() }
fn f1697(x: s::node::fanout::Channel) { let _: (s::types::RoomId, s::protocol::Codec) = x; }
fn f1698(x: &s::node::fanout::Fanout) {
    if let s::node::fanout::Fanout { .. } = x { }
}
fn f1699() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::node::fanout::Fanout>() }
fn f1700(a0: &s::node::fanout::Fanout) -> u64 { <s::node::fanout::Fanout>::delivered(a0) }
fn f1701(a0: &s::node::fanout::Fanout, a1: s::types::RoomId) -> bool { <s::node::fanout::Fanout>::has_subscribers(a0, a1) }
fn f1702(a0: &s::node::fanout::Fanout, a1: s::types::ConnId, a2: s::types::RoomId) -> usize { <s::node::fanout::Fanout>::subscriptions_except(a0, a1, a2) }
fn f1703(a0: &mut s::node::fanout::Fanout, a1: s::types::ConnId, a2: s::node::fanout::Channel, a3: s::storage::log::ReadFrom, a4: Option<s::types::Position>, a5: (std::sync::Arc<str>, s::types::Position)) { <s::node::fanout::Fanout>::subscribe(a0, a1, a2, a3, a4, a5) }
fn f1704(a0: &s::node::fanout::Fanout) -> Vec<(s::types::ConnId, s::types::RoomId)> { <s::node::fanout::Fanout>::subscriptions(a0) }
fn f1705(a0: &mut s::node::fanout::Fanout, a1: s::types::ConnId, a2: s::types::RoomId) { <s::node::fanout::Fanout>::unsubscribe(a0, a1, a2) }
fn f1706(a0: &mut s::node::fanout::Fanout, a1: s::types::ConnId) { <s::node::fanout::Fanout>::forget(a0, a1) }
fn f1707(a0: &mut s::node::fanout::Fanout, a1: &s::model::RoomEvent<'_>) { <s::node::fanout::Fanout>::publish(a0, a1) }
fn f1708(a0: &mut s::node::fanout::Fanout) { <s::node::fanout::Fanout>::trim(a0) }
fn f1709(a0: &mut s::node::fanout::Fanout, a1: (impl std::iter::IntoIterator<Item = (s::types::RoomId, s::types::Position)>)) { <s::node::fanout::Fanout>::reset(a0, a1) }
fn f1710(a0: &mut s::node::fanout::Fanout, a1: u64, a2: s::node::fanout::Channel) -> bool { <s::node::fanout::Fanout>::mark_blocked(a0, a1, a2) }
fn f1711(a0: &mut s::node::fanout::Fanout, a1: u64, a2: s::node::fanout::Channel, a3: s::types::Position, a4: s::types::Seq, a5: &[s::model::RoomEvent<'_>]) { <s::node::fanout::Fanout>::complete_read(a0, a1, a2, a3, a4, a5) }
fn f1712(a0: &mut s::node::fanout::Fanout, a1: s::types::ConnId) { <s::node::fanout::Fanout>::offer(a0, a1) }
fn f1713<'this>(a0: &'this s::node::fanout::Fanout) -> Option<&'this [u8]> { <s::node::fanout::Fanout>::offered(a0) }
fn f1714(a0: &s::node::fanout::Fanout) -> bool { <s::node::fanout::Fanout>::has_work(a0) }
fn f1715(a0: &mut s::node::fanout::Fanout, a1: s::types::ConnId, a2: usize, a3: &mut Vec<u8>) { <s::node::fanout::Fanout>::consume(a0, a1, a2, a3) }
fn f1716(a0: &mut s::node::fanout::Fanout) -> std::collections::BTreeSet<(s::types::ConnId, s::types::RoomId)> { <s::node::fanout::Fanout>::drain_done(a0) }
fn f1717(a0: &mut s::node::fanout::Fanout) -> Vec<s::types::ConnId> { <s::node::fanout::Fanout>::drain_ready(a0) }
fn f1718(a0: &mut s::node::fanout::Fanout) -> Option<s::node::fanout::FanoutRead> { <s::node::fanout::Fanout>::next_read(a0) }
fn f1719(x: &s::node::fanout::FanoutRead) {
    if let s::node::fanout::FanoutRead { token: a0, channel: a1, from: a2, .. } = x { let _: *const u64 = a0; let _: *const s::node::fanout::Channel = a1; let _: *const s::storage::log::ReadFrom = a2; }
}
fn f1720() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::node::fanout::FanoutRead>() }
fn f1721<K>(x: &s::node::rate_limiter::RateLimiter<K>) {
    if let s::node::rate_limiter::RateLimiter { .. } = x { }
}
fn f1722<K: Ord>(a0: s::types::Span) -> s::node::rate_limiter::RateLimiter<K> { <s::node::rate_limiter::RateLimiter<K>>::new(a0) }
fn f1723<K: Ord>(a0: &s::node::rate_limiter::RateLimiter<K>, a1: s::types::Tick, a2: &K) -> Option<s::types::Span> { <s::node::rate_limiter::RateLimiter<K>>::wait(a0, a1, a2) }
fn f1724<K: Ord>(a0: &mut s::node::rate_limiter::RateLimiter<K>, a1: &K) { <s::node::rate_limiter::RateLimiter<K>>::reset(a0, a1) }
fn f1725<K: Ord>(a0: &mut s::node::rate_limiter::RateLimiter<K>, a1: s::types::Tick, a2: K, a3: s::types::Span) { <s::node::rate_limiter::RateLimiter<K>>::spend(a0, a1, a2, a3) }
fn f1726<'a>(x: &s::protocol::ClientMessage<'a>) {
    if let s::protocol::ClientMessage::Hello { 0: a0, .. } = x { let _: *const s::protocol::Codec = a0; }
    if let s::protocol::ClientMessage::Act { 0: a0, 1: a1, .. } = x { let _: *const s::model::SequencedOperation<'a> = a0; let _: *const std::borrow::Cow<'a, [u8]> = a1; }
    if let s::protocol::ClientMessage::Ask { 0: a0, .. } = x { let _: *const s::model::Request = a0; }
    if let s::protocol::ClientMessage::Post { 0: a0, .. } = x { let _: *const Box<s::client::core::proxy_session::ProxyMessage> = a0; }
    if let s::protocol::ClientMessage::Metrics { .. } = x { }
    if let s::protocol::ClientMessage::Submit { 0: a0, .. } = x { let _: *const Box<_> = a0; }
}
fn f1727() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::protocol::ClientMessage<'static>>() }
fn f1728(x: &s::protocol::ClientProtocol) {
    if let s::protocol::ClientProtocol::Native { 0: a0, .. } = x { let _: *const s::protocol::native::NativeProtocol = a0; }
    if let s::protocol::ClientProtocol::Web { 0: a0, .. } = x { let _: *const Box<s::protocol::http::HttpProtocol> = a0; }
}
fn f1729() { fn is<T: Clone + Send + Sync + std::fmt::Debug>() {} is::<s::protocol::ClientProtocol>() }
fn f1730<'a>(a0: &mut s::protocol::ClientProtocol, a1: &'a [u8], a2: u64, a3: &mut Vec<u8>) -> s::protocol::DecodeResult<'a> { <s::protocol::ClientProtocol>::next(a0, a1, a2, a3) }
fn f1731(a0: &mut s::protocol::ClientProtocol, a1: &s::model::Response, a2: &mut Vec<u8>) { <s::protocol::ClientProtocol>::write_response(a0, a1, a2) }
fn f1732(a0: &mut s::protocol::ClientProtocol, a1: &mut Vec<u8>) { <s::protocol::ClientProtocol>::reject_plaintext(a0, a1) }
fn f1733(a0: &mut s::protocol::ClientProtocol, a1: &str, a2: &mut Vec<u8>) { <s::protocol::ClientProtocol>::write_metrics(a0, a1, a2) }
fn f1734(a0: &s::protocol::ClientProtocol) -> bool { <s::protocol::ClientProtocol>::has_pending(a0) }
fn f1735(a0: &s::protocol::ClientProtocol, a1: bool) -> bool { <s::protocol::ClientProtocol>::expects_output(a0, a1) }
fn f1736(a0: &s::protocol::ClientProtocol) -> Option<s::types::Span> { <s::protocol::ClientProtocol>::request_timeout(a0) }
fn f1737(a0: &mut s::protocol::ClientProtocol) -> s::protocol::TimeoutAction { <s::protocol::ClientProtocol>::on_timeout(a0) }
fn f1738(a0: &mut s::protocol::ClientProtocol, a1: u64, a2: &mut Vec<u8>) { <s::protocol::ClientProtocol>::keepalive_tick(a0, a1, a2) }
fn f1739(a0: &s::protocol::ClientProtocol) -> bool { <s::protocol::ClientProtocol>::is_finished(a0) }
fn f1740(x: &s::protocol::Codec) {
    if let s::protocol::Codec::Native { 0: a0, .. } = x { let _: *const u16 = a0; }
    if let s::protocol::Codec::Web { 0: a0, .. } = x { let _: *const s::protocol::http::StreamFormat = a0; }
    if let s::protocol::Codec::WebUi { .. } = x { }
}
fn f1741() { fn is<T: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::protocol::Codec>() }
fn f1742() { let _: &s::protocol::Codec = &<s::protocol::Codec>::FIRST; }
fn f1743() { let _: &s::protocol::Codec = &<s::protocol::Codec>::LAST; }
fn f1744(a0: s::protocol::Codec) -> bool { <s::protocol::Codec>::is_merged(a0) }
fn f1745(a0: s::protocol::Codec, a1: &s::model::Response, a2: &mut Vec<u8>) { <s::protocol::Codec>::write_response(a0, a1, a2) }
fn f1746<'a>(x: &s::protocol::DecodeResult<'a>) {
    if let s::protocol::DecodeResult::Incomplete { .. } = x { }
    if let s::protocol::DecodeResult::Complete { 0: a0, 1: a1, .. } = x { let _: *const Option<s::protocol::ClientMessage<'a>> = a0; let _: *const usize = a1; }
    if let s::protocol::DecodeResult::Busy { .. } = x { }
    if let s::protocol::DecodeResult::Invalid { 0: a0, .. } = x { let _: *const String = a0; }
}
fn f1747() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::protocol::DecodeResult<'static>>() }
fn f1748(x: &s::protocol::TimeoutAction) {
    if let s::protocol::TimeoutAction::Busy { .. } = x { }
    if let s::protocol::TimeoutAction::Wait { .. } = x { }
    if let s::protocol::TimeoutAction::End { 0: a0, .. } = x { let _: *const Option<String> = a0; }
}
fn f1749() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::protocol::TimeoutAction>() }
fn f1750(x: &s::protocol::http::AllowedHosts) {
    if let s::protocol::http::AllowedHosts { .. } = x { }
}
fn f1751() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::protocol::http::AllowedHosts>() }
fn f1752<'a>(a0: (impl std::iter::IntoIterator<Item = &'a str>), a1: (impl std::iter::IntoIterator<Item = &'a str>)) -> s::protocol::http::AllowedHosts { <s::protocol::http::AllowedHosts>::new(a0, a1) }
fn f1753(a0: &s::protocol::http::AllowedHosts) { let _: Result<(), _> = <s::protocol::http::AllowedHosts>::check(a0, None::<&_>.unwrap()); }
fn f1754(x: &s::protocol::http::FileBody) {
    if let s::protocol::http::FileBody { .. } = x { }
}
fn f1755() { fn is<T: Clone + std::fmt::Debug>() {} is::<s::protocol::http::FileBody>() }
fn f1756(a0: &str) -> s::protocol::http::FileBody { <s::protocol::http::FileBody>::chunked(a0) }
fn f1757(a0: &s::protocol::http::FileBody) -> bool { <s::protocol::http::FileBody>::is_complete(a0) }
fn f1758(a0: &mut s::protocol::http::FileBody, a1: &[u8], a2: &mut Vec<u8>) { let _: Result<usize, _> = <s::protocol::http::FileBody>::read(a0, a1, a2); }
fn f1759(x: &s::protocol::http::HttpAccess) {
    if let s::protocol::http::HttpAccess { names: a0, tokens: a1, message_bytes_max: a2, servers: a3, has_remote_page: a4, trust: a5, public_url: a6, client_addresses: a7, client_tls: a8, .. } = x { let _: *const s::protocol::http::AllowedHosts = a0; let _: *const s::protocol::http::Tokens = a1; let _: *const usize = a2; let _: *const Vec<(s::types::ServerId, String)> = a3; let _: *const bool = a4; let _: *const s::config::HttpTrust = a5; let _: *const Option<s::config::PublicUrl> = a6; let _: *const Vec<String> = a7; let _: *const s::tls::trust::TlsMode = a8; }
}
fn f1760() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::protocol::http::HttpAccess>() }
fn f1761(x: &s::protocol::http::HttpProtocol) {
    if let s::protocol::http::HttpProtocol { .. } = x { }
}
fn f1762() { fn is<T: Clone + Send + Sync + std::fmt::Debug>() {} is::<s::protocol::http::HttpProtocol>() }
fn f1763<'a>(a0: &mut s::protocol::http::HttpProtocol, a1: &'a [u8], a2: u64, a3: &mut Vec<u8>) -> s::protocol::DecodeResult<'a> { <s::protocol::http::HttpProtocol>::next(a0, a1, a2, a3) }
fn f1764(a0: &mut s::protocol::http::HttpProtocol, a1: &str, a2: &mut Vec<u8>) { <s::protocol::http::HttpProtocol>::write_metrics(a0, a1, a2) }
fn f1765(a0: &mut s::protocol::http::HttpProtocol, a1: &s::model::Response, a2: &mut Vec<u8>) { <s::protocol::http::HttpProtocol>::write_response(a0, a1, a2) }
fn f1766(a0: std::sync::Arc<s::protocol::http::HttpAccess>, a1: (std::net::IpAddr, s::types::Origin), a2: s::model::AuthMode) -> s::protocol::http::HttpProtocol { <s::protocol::http::HttpProtocol>::new(a0, a1, a2) }
fn f1767(a0: &s::protocol::http::HttpProtocol) -> s::types::Origin { <s::protocol::http::HttpProtocol>::origin(a0) }
fn f1768(a0: &mut s::protocol::http::HttpProtocol, a1: std::sync::Arc<s::protocol::http::HttpAccess>, a2: s::model::AuthMode) -> Result<(), &'static str> { <s::protocol::http::HttpProtocol>::reconfigure(a0, a1, a2) }
fn f1769(a0: &s::protocol::http::HttpProtocol) -> bool { <s::protocol::http::HttpProtocol>::has_pending(a0) }
fn f1770(a0: &s::protocol::http::HttpProtocol) -> bool { <s::protocol::http::HttpProtocol>::awaits_response(a0) }
fn f1771(a0: &s::protocol::http::HttpProtocol) -> bool { <s::protocol::http::HttpProtocol>::is_idle(a0) }
fn f1772(a0: &s::protocol::http::HttpProtocol) -> bool { <s::protocol::http::HttpProtocol>::is_finished(a0) }
fn f1773(a0: &mut s::protocol::http::HttpProtocol) -> s::protocol::TimeoutAction { <s::protocol::http::HttpProtocol>::on_timeout(a0) }
fn f1774(a0: &mut s::protocol::http::HttpProtocol, a1: u64, a2: &mut Vec<u8>) { <s::protocol::http::HttpProtocol>::keepalive_tick(a0, a1, a2) }
fn f1775(a0: &mut s::protocol::http::HttpProtocol, a1: &mut Vec<u8>) { <s::protocol::http::HttpProtocol>::reject_plaintext(a0, a1) }
fn f1776(x: &s::protocol::http::StreamFormat) {
    if let s::protocol::http::StreamFormat::Json { .. } = x { }
    if let s::protocol::http::StreamFormat::Sse { .. } = x { }
    if let s::protocol::http::StreamFormat::Raw { .. } = x { }
    if let s::protocol::http::StreamFormat::Socket { .. } = x { }
}
fn f1777() { fn is<T: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::protocol::http::StreamFormat>() }
fn f1778() { let _: &s::protocol::http::StreamFormat = &<s::protocol::http::StreamFormat>::LAST; }
fn f1779(a0: s::protocol::http::StreamFormat) -> &'static str { <s::protocol::http::StreamFormat>::content_type(a0) }
fn f1780(a0: s::protocol::http::StreamFormat, a1: &str, a2: &str, a3: u64, a4: &mut Vec<u8>) { <s::protocol::http::StreamFormat>::encode_control(a0, a1, a2, a3, a4) }
fn f1781(x: &s::protocol::http::Tokens) {
    if let s::protocol::http::Tokens { 0: a0, .. } = x { let _: *const Vec<s::config::Secret> = a0; }
}
fn f1782() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::protocol::http::Tokens>() }
fn f1783(a0: &s::protocol::http::Tokens) { let _: Result<(), _> = <s::protocol::http::Tokens>::check(a0, None::<&_>.unwrap()); }
fn f1784() { let _: &(&str, &str) = &s::protocol::http::assets::WORKER; }
fn f1785() -> (&'static str, &'static str) { s::protocol::http::assets::document() }
fn f1786(a0: &str) -> Option<(&'static str, &'static str)> { s::protocol::http::assets::file(a0) }
fn f1787(a0: &[(s::types::ServerId, String)]) -> String { s::protocol::http::assets::policy(a0) }
fn f1788() { let _: &u32 = &s::protocol::native::MAGIC; }
fn f1789(x: &s::protocol::native::NativeProtocol) {
    if let s::protocol::native::NativeProtocol { .. } = x { }
}
fn f1790() { fn is<T: Clone + Copy + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::protocol::native::NativeProtocol>() }
fn f1791(a0: &s::protocol::native::NativeProtocol) -> bool { <s::protocol::native::NativeProtocol>::has_hello(a0) }
fn f1792<'a>(a0: &mut s::protocol::native::NativeProtocol, a1: &'a [u8], a2: &mut Vec<u8>) -> s::protocol::DecodeResult<'a> { <s::protocol::native::NativeProtocol>::next(a0, a1, a2) }
fn f1793(a0: &s::protocol::native::NativeProtocol, a1: &s::model::Response, a2: &mut Vec<u8>) { <s::protocol::native::NativeProtocol>::write_response(a0, a1, a2) }
fn f1794<'a>(x: &s::protocol::native::RequestFrame<'a>) {
    if let s::protocol::native::RequestFrame::Hello { version: a0, agent: a1, .. } = x { let _: *const u16 = a0; let _: *const String = a1; }
    if let s::protocol::native::RequestFrame::Act { 0: a0, 1: a1, .. } = x { let _: *const s::model::SequencedOperation<'a> = a0; let _: *const &'a [u8] = a1; }
    if let s::protocol::native::RequestFrame::Ask { 0: a0, .. } = x { let _: *const s::model::Request = a0; }
    if let s::protocol::native::RequestFrame::Unknown { 0: a0, .. } = x { let _: *const u8 = a0; }
}
fn f1795() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::protocol::native::RequestFrame<'static>>() }
fn f1796(x: &s::protocol::native::ResponseFrame) {
    if let s::protocol::native::ResponseFrame::Welcome { 0: a0, 1: a1, .. } = x { let _: *const u16 = a0; let _: *const s::model::Response = a1; }
    if let s::protocol::native::ResponseFrame::Answer { 0: a0, .. } = x { let _: *const s::model::Response = a0; }
    if let s::protocol::native::ResponseFrame::Unknown { 0: a0, .. } = x { let _: *const u8 = a0; }
}
fn f1797() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::protocol::native::ResponseFrame>() }
fn f1798(a0: s::protocol::native::ResponseFrame) -> Option<s::model::Response> { <s::protocol::native::ResponseFrame>::into_response(a0) }
fn f1799() { let _: &(u16, u16) = &s::protocol::native::VERSIONS; }
fn f1800(a0: u16, a1: &[u8]) -> Result<s::protocol::native::RequestFrame<'_>, s::protocol::wire::Error> { s::protocol::native::decode_request(a0, a1) }
fn f1801(a0: u16, a1: &[u8]) -> Result<s::protocol::native::ResponseFrame, s::protocol::wire::Error> { s::protocol::native::decode_response(a0, a1) }
fn f1802(a0: u16, a1: &s::model::RoomEvent<'_>, a2: &mut Vec<u8>) { s::protocol::native::encode_event(a0, a1, a2) }
fn f1803(a0: &s::model::Request, a1: &mut Vec<u8>) { s::protocol::native::encode_request(a0, a1) }
fn f1804(a0: u16, a1: &s::model::Response, a2: &mut Vec<u8>) { s::protocol::native::encode_response(a0, a1, a2) }
fn f1805(x: &s::protocol::webhooks::WebhookDelivery) {
    if let s::protocol::webhooks::WebhookDelivery { notice: a0, once: a1, report: a2, .. } = x { let _: *const Option<s::model::Notice<'static>> = a0; let _: *const Option<String> = a1; let _: *const Option<Box<s::model::Report>> = a2; }
}
fn f1806() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::protocol::webhooks::WebhookDelivery>() }
fn f1807(x: &s::protocol::webhooks::WebhookSender) {
    if let s::protocol::webhooks::WebhookSender::Alertmanager { .. } = x { }
    if let s::protocol::webhooks::WebhookSender::Grafana { .. } = x { }
    if let s::protocol::webhooks::WebhookSender::Github { .. } = x { }
    if let s::protocol::webhooks::WebhookSender::Gitlab { .. } = x { }
    if let s::protocol::webhooks::WebhookSender::Slack { .. } = x { }
}
fn f1808() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::protocol::webhooks::WebhookSender>() }
fn f1809() { let _: &[s::protocol::webhooks::WebhookSender; 5] = &<s::protocol::webhooks::WebhookSender>::ALL; }
fn f1810(a0: s::protocol::webhooks::WebhookSender) -> &'static str { <s::protocol::webhooks::WebhookSender>::name(a0) }
fn f1811(a0: s::protocol::webhooks::WebhookSender, a1: &(dyn Fn(&str) -> Option<String>), a2: &[u8], a3: usize) -> Result<s::protocol::webhooks::WebhookDelivery, String> { s::protocol::webhooks::read(a0, a1, a2, a3) }
fn f1812(x: &s::protocol::websocket::WebSocketState) {
    if let s::protocol::websocket::WebSocketState { .. } = x { }
}
fn f1813() { fn is<T: Clone + Default + Send + Sync + std::fmt::Debug>() {} is::<s::protocol::websocket::WebSocketState>() }
fn f1814(a0: &mut s::protocol::websocket::WebSocketState, a1: &s::model::Response) { <s::protocol::websocket::WebSocketState>::on_response(a0, a1) }
fn f1815(a0: &mut s::protocol::websocket::WebSocketState, a1: &s::protocol::ClientMessage<'_>) { <s::protocol::websocket::WebSocketState>::on_request(a0, a1) }
fn f1816(a0: &mut s::protocol::websocket::WebSocketState) -> bool { <s::protocol::websocket::WebSocketState>::keepalive_tick(a0) }
fn f1817(a0: &[u8], a1: &s::protocol::websocket::WebSocketState) -> Result<s::protocol::ClientMessage<'static>, String> { s::protocol::websocket::requests::read(a0, a1) }
fn f1818(a0: &s::model::RoomEvent<'_>, a1: &mut Vec<u8>) { s::protocol::websocket::responses::encode_event(a0, a1) }
fn f1819(a0: &s::model::Response, a1: &[(s::types::ServerId, String)], a2: &mut Vec<u8>) { s::protocol::websocket::responses::encode_response(a0, a1, a2) }
fn f1820(x: &s::protocol::wire::Error) {
    if let s::protocol::wire::Error::Malformed { what: a0, why: a1, .. } = x { let _: *const &'static str = a0; let _: *const String = a1; }
    if let s::protocol::wire::Error::NotOurs { .. } = x { }
    if let s::protocol::wire::Error::Version { min: a0, max: a1, .. } = x { let _: *const u16 = a0; let _: *const u16 = a1; }
    if let s::protocol::wire::Error::Upgrade { what: a0, version: a1, .. } = x { let _: *const &'static str = a0; let _: *const u16 = a1; }
    if let s::protocol::wire::Error::NotAuthentic { .. } = x { }
}
fn f1821() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display>() {} is::<s::protocol::wire::Error>() }
fn f1822(x: &s::protocol::wire::auth::LinkSide) {
    if let s::protocol::wire::auth::LinkSide::Caller { .. } = x { }
    if let s::protocol::wire::auth::LinkSide::Called { .. } = x { }
}
fn f1823() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::protocol::wire::auth::LinkSide>() }
fn f1824() { let _: &usize = &s::protocol::wire::auth::PROOF_BYTES; }
fn f1825(a0: &str) -> s::chat::command::KeyId { s::protocol::wire::auth::invitation_id(a0) }
fn f1826(a0: &str, a1: &[s::config::Secret], a2: &[u8; 32]) -> bool { s::protocol::wire::auth::is_operator(a0, a1, a2) }
fn f1827(a0: &[u8; 32]) -> s::chat::command::KeyId { s::protocol::wire::auth::key_id(a0) }
fn f1828(a0: &s::config::Secret) -> [u8; 32] { s::protocol::wire::auth::link_key(a0) }
fn f1829(a0: &s::config::Secret, a1: s::protocol::wire::auth::LinkSide, a2: &[u8], a3: &[u8]) -> [u8; 32] { s::protocol::wire::auth::link_proof(a0, a1, a2, a3) }
fn f1830(a0: &str, a1: Option<&s::config::Secret>) -> [u8; 32] { s::protocol::wire::auth::operator_key(a0, a1) }
fn f1831(a0: &s::config::Secret, a1: &[&[u8]]) -> [u8; 32] { s::protocol::wire::auth::prove(a0, a1) }
fn f1832(a0: &[u8; 16]) -> s::chat::command::SecretHash { s::protocol::wire::auth::secret_hash(a0) }
fn f1833(a0: &s::config::Secret, a1: &[&[u8]], a2: &[u8]) -> bool { s::protocol::wire::auth::verify(a0, a1, a2) }
fn f1834(a0: &s::config::Secret, a1: s::protocol::wire::auth::LinkSide, a2: &[u8], a3: &[u8], a4: &[u8]) -> bool { s::protocol::wire::auth::verify_link(a0, a1, a2, a3, a4) }
fn f1835(a0: s::types::LogIndex, a1: &[u8]) -> Result<Vec<s::consensus::message::Entry>, s::protocol::wire::Error> { s::protocol::wire::backup::decode_entries(a0, a1) }
fn f1836(a0: &s::consensus::message::Entry, a1: &mut Vec<u8>) { s::protocol::wire::backup::encode_entry(a0, a1) }
fn f1837(x: &s::protocol::wire::checkpoint::CheckpointAssembler) {
    if let s::protocol::wire::checkpoint::CheckpointAssembler { .. } = x { }
}
fn f1838() { fn is<T: Clone + Default + Send + Sync + std::fmt::Debug>() {} is::<s::protocol::wire::checkpoint::CheckpointAssembler>() }
fn f1839() -> s::protocol::wire::checkpoint::CheckpointAssembler { <s::protocol::wire::checkpoint::CheckpointAssembler>::new() }
fn f1840(a0: &mut s::protocol::wire::checkpoint::CheckpointAssembler, a1: &[u8]) -> Result<usize, s::protocol::wire::Error> { <s::protocol::wire::checkpoint::CheckpointAssembler>::take(a0, a1) }
fn f1841<'this>(a0: &'this s::protocol::wire::checkpoint::CheckpointAssembler) -> Option<&'this s::protocol::wire::checkpoint::TransferHeader> { <s::protocol::wire::checkpoint::CheckpointAssembler>::head(a0) }
fn f1842(a0: s::protocol::wire::checkpoint::CheckpointAssembler) -> Result<(s::protocol::wire::checkpoint::TransferHeader, s::chat::State), s::protocol::wire::Error> { <s::protocol::wire::checkpoint::CheckpointAssembler>::finish(a0) }
fn f1843(x: &s::protocol::wire::checkpoint::CheckpointPart) {
    if let s::protocol::wire::checkpoint::CheckpointPart::Head { 0: a0, .. } = x { let _: *const s::protocol::wire::checkpoint::TransferHeader = a0; }
    if let s::protocol::wire::checkpoint::CheckpointPart::Row { 0: a0, .. } = x { let _: *const s::chat::SnapshotRow = a0; }
    if let s::protocol::wire::checkpoint::CheckpointPart::End { .. } = x { }
}
fn f1844() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::protocol::wire::checkpoint::CheckpointPart>() }
fn f1845(x: &s::protocol::wire::checkpoint::Decoder) {
    if let s::protocol::wire::checkpoint::Decoder { .. } = x { }
}
fn f1846() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::protocol::wire::checkpoint::Decoder>() }
fn f1847() -> s::protocol::wire::checkpoint::Decoder { <s::protocol::wire::checkpoint::Decoder>::new() }
fn f1848(a0: &s::protocol::wire::checkpoint::Decoder) -> bool { <s::protocol::wire::checkpoint::Decoder>::is_done(a0) }
fn f1849(a0: &mut s::protocol::wire::checkpoint::Decoder, a1: &[u8]) -> s::protocol::wire::checkpoint::Parsed { <s::protocol::wire::checkpoint::Decoder>::next(a0, a1) }
fn f1850(x: &s::protocol::wire::checkpoint::Parsed) {
    if let s::protocol::wire::checkpoint::Parsed::Complete { part: a0, consumed: a1, .. } = x { let _: *const s::protocol::wire::checkpoint::CheckpointPart = a0; let _: *const usize = a1; }
    if let s::protocol::wire::checkpoint::Parsed::Incomplete { .. } = x { }
    if let s::protocol::wire::checkpoint::Parsed::Invalid { 0: a0, .. } = x { let _: *const s::protocol::wire::Error = a0; }
}
fn f1851() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::protocol::wire::checkpoint::Parsed>() }
fn f1852(x: &s::protocol::wire::checkpoint::TransferHeader) {
    if let s::protocol::wire::checkpoint::TransferHeader { group: a0, at: a1, chain: a2, digest: a3, members: a4, .. } = x { let _: *const s::types::GroupId = a0; let _: *const s::consensus::message::LogPosition = a1; let _: *const u32 = a2; let _: *const u64 = a3; let _: *const s::consensus::message::Entry = a4; }
}
fn f1853() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::protocol::wire::checkpoint::TransferHeader>() }
fn f1854() { let _: &u16 = &s::protocol::wire::checkpoint::VERSION; }
fn f1855(a0: u64, a1: &mut Vec<u8>) { s::protocol::wire::checkpoint::encode_end(a0, a1) }
fn f1856(a0: &s::protocol::wire::checkpoint::TransferHeader, a1: &mut Vec<u8>) { s::protocol::wire::checkpoint::encode_head(a0, a1) }
fn f1857(a0: &s::chat::SnapshotRow, a1: &mut Vec<u8>) { s::protocol::wire::checkpoint::encode_row(a0, a1) }
fn f1858<E>(a0: &s::protocol::wire::checkpoint::TransferHeader, a1: &s::chat::State, a2: (impl FnMut(&[u8]) -> Result<(), E>)) -> Result<(), E> { s::protocol::wire::checkpoint::write(a0, a1, a2) }
fn f1859(a0: &[u8]) -> Result<s::chat::command::Command<'_>, s::protocol::wire::Error> { s::protocol::wire::command::decode(a0) }
fn f1860(a0: &[u8]) -> Result<s::model::SequencedOperation<'_>, s::protocol::wire::Error> { s::protocol::wire::command::decode_operation(a0) }
fn f1861(a0: &s::chat::command::Command<'_>) -> s::types::Blob { s::protocol::wire::command::encode(a0) }
fn f1862(a0: &s::chat::command::Command<'_>, a1: &mut Vec<u8>) { s::protocol::wire::command::encode_into(a0, a1) }
fn f1863(a0: &s::model::SequencedOperation<'_>, a1: &mut Vec<u8>) { s::protocol::wire::command::encode_operation(a0, a1) }
fn f1864(a0: (u16, u16), a1: (u16, u16)) -> Result<u16, s::protocol::wire::Error> { s::protocol::wire::common_version(a0, a1) }
fn f1865(x: &s::protocol::wire::datagram::DatagramEnvelope) {
    if let s::protocol::wire::datagram::DatagramEnvelope { sender: a0, sequence: a1, datagram: a2, .. } = x { let _: *const s::consensus::message::SenderIdentity = a0; let _: *const u64 = a1; let _: *const s::consensus::message::Datagram = a2; }
}
fn f1866() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug>() {} is::<s::protocol::wire::datagram::DatagramEnvelope>() }
fn f1867(a0: &[u8], a1: &[s::config::Secret]) -> Result<s::protocol::wire::datagram::DatagramEnvelope, s::protocol::wire::Error> { s::protocol::wire::datagram::decode_datagram(a0, a1) }
fn f1868(a0: &s::protocol::wire::datagram::DatagramEnvelope, a1: Option<&s::config::Secret>) -> Vec<u8> { s::protocol::wire::datagram::encode_datagram(a0, a1) }
fn f1869(x: &s::protocol::wire::encryption::LinkCipher) {
    if let s::protocol::wire::encryption::LinkCipher { .. } = x { }
}
fn f1870() { fn is<T: Send + Sync + std::fmt::Debug>() {} is::<s::protocol::wire::encryption::LinkCipher>() }
fn f1871(a0: &mut s::protocol::wire::encryption::LinkCipher, a1: &[u8], a2: &mut Vec<u8>) -> Option<usize> { <s::protocol::wire::encryption::LinkCipher>::encrypt(a0, a1, a2) }
fn f1872(a0: &mut s::protocol::wire::encryption::LinkCipher, a1: &[u8], a2: &mut Vec<u8>) -> Result<(), String> { <s::protocol::wire::encryption::LinkCipher>::decrypt(a0, a1, a2) }
fn f1873(x: &s::protocol::wire::encryption::NoiseOffers) {
    if let s::protocol::wire::encryption::NoiseOffers { .. } = x { }
}
fn f1874() { fn is<T: Send + Sync + std::fmt::Debug>() {} is::<s::protocol::wire::encryption::NoiseOffers>() }
fn f1875(a0: &[s::config::Secret], a1: &[u8]) -> (s::protocol::wire::encryption::NoiseOffers, Vec<Vec<u8>>) { <s::protocol::wire::encryption::NoiseOffers>::create(a0, a1) }
fn f1876(a0: s::protocol::wire::encryption::NoiseOffers, a1: &[u8]) -> Option<s::protocol::wire::encryption::LinkCipher> { <s::protocol::wire::encryption::NoiseOffers>::finish(a0, a1) }
fn f1877(a0: &[s::config::Secret], a1: &[u8], a2: &[Vec<u8>]) -> Option<(Vec<u8>, s::protocol::wire::encryption::LinkCipher)> { s::protocol::wire::encryption::accept(a0, a1, a2) }
fn f1878<'a>(x: &s::protocol::wire::entry::Commands<'a>) {
    if let s::protocol::wire::entry::Commands { .. } = x { }
}
fn f1879() { fn is<T: Clone + Copy + Send + Sync + std::fmt::Debug + std::iter::Iterator>() {} is::<s::protocol::wire::entry::Commands<'static>>() }
fn f1880() { let _: &usize = &s::protocol::wire::entry::STAMP_BYTES; }
fn f1881(a0: &[u8]) -> Result<s::protocol::wire::entry::Commands<'_>, s::protocol::wire::Error> { s::protocol::wire::entry::parse_commands(a0) }
fn f1882(a0: &s::chat::command::Stamp, a1: &[u8]) -> s::types::Blob { s::protocol::wire::entry::payload(a0, a1) }
fn f1883(a0: &s::chat::command::Stamp, a1: &[u8], a2: &mut Vec<u8>) { s::protocol::wire::entry::payload_into(a0, a1, a2) }
fn f1884(a0: &[u8], a1: s::types::Part) -> Option<(s::types::Lamport, u64)> { s::protocol::wire::entry::timestamps(a0, a1) }
fn f1885(x: &s::protocol::wire::files::FilePeerMessage) {
    if let s::protocol::wire::files::FilePeerMessage::Offer { file: a0, pieces: a1, .. } = x { let _: *const s::types::FileId = a0; let _: *const u64 = a1; }
    if let s::protocol::wire::files::FilePeerMessage::Declined { file: a0, .. } = x { let _: *const s::types::FileId = a0; }
    if let s::protocol::wire::files::FilePeerMessage::Fetch { token: a0, piece: a1, .. } = x { let _: *const u64 = a0; let _: *const s::protocol::wire::files::PieceRequest = a1; }
    if let s::protocol::wire::files::FilePeerMessage::Piece { token: a0, piece: a1, hash: a2, bytes: a3, .. } = x { let _: *const u64 = a0; let _: *const s::protocol::wire::files::PieceRequest = a1; let _: *const s::model::FileHash = a2; let _: *const s::types::Blob = a3; }
    if let s::protocol::wire::files::FilePeerMessage::Unavailable { token: a0, .. } = x { let _: *const u64 = a0; }
    if let s::protocol::wire::files::FilePeerMessage::Dial { .. } = x { }
}
fn f1886() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::protocol::wire::files::FilePeerMessage>() }
fn f1887(x: &s::protocol::wire::files::PieceRequest) {
    if let s::protocol::wire::files::PieceRequest { file: a0, index: a1, content: a2, is_verified: a3, .. } = x { let _: *const s::types::FileId = a0; let _: *const u64 = a1; let _: *const Option<s::model::FileHash> = a2; let _: *const bool = a3; }
}
fn f1888() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::protocol::wire::files::PieceRequest>() }
fn f1889() { let _: &usize = &s::protocol::wire::frame::LENGTH_BYTES; }
fn f1890<'a>(x: &s::protocol::wire::frame::Split<'a>) {
    if let s::protocol::wire::frame::Split::Complete { body: a0, consumed: a1, .. } = x { let _: *const &'a [u8] = a0; let _: *const usize = a1; }
    if let s::protocol::wire::frame::Split::Incomplete { .. } = x { }
    if let s::protocol::wire::frame::Split::TooLong { 0: a0, .. } = x { let _: *const u32 = a0; }
}
fn f1891() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::protocol::wire::frame::Split<'static>>() }
fn f1892(a0: &mut Vec<u8>, a1: (impl FnOnce(&mut Vec<u8>))) { s::protocol::wire::frame::frame(a0, a1) }
fn f1893(a0: &[u8], a1: usize) -> s::protocol::wire::frame::Split<'_> { s::protocol::wire::frame::split(a0, a1) }
fn f1894(x: &s::protocol::wire::homes::HomeMessage) {
    if let s::protocol::wire::homes::HomeMessage::Ready { 0: a0, .. } = x { let _: *const Option<s::chat::Incarnation> = a0; }
    if let s::protocol::wire::homes::HomeMessage::Submit { origin: a0, home: a1, commands: a2, .. } = x { let _: *const s::types::ServerId = a0; let _: *const s::types::ServerId = a1; let _: *const Vec<s::types::Blob> = a2; }
    if let s::protocol::wire::homes::HomeMessage::Batch { term: a0, epoch: a1, first: a2, origins: a3, commands: a4, .. } = x { let _: *const s::types::Term = a0; let _: *const s::types::LogIndex = a1; let _: *const u64 = a2; let _: *const Vec<s::types::ServerId> = a3; let _: *const Vec<s::types::Blob> = a4; }
    if let s::protocol::wire::homes::HomeMessage::Dropped { .. } = x { }
}
fn f1895() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::protocol::wire::homes::HomeMessage>() }
fn f1896() { let _: &[u8; 4] = &s::protocol::wire::operator::PREAMBLE; }
fn f1897(a0: &str, a1: &[s::config::Secret], a2: &[u8], a3: &mut Vec<u8>) -> Option<s::protocol::wire::encryption::LinkCipher> { s::protocol::wire::operator::accept(a0, a1, a2, a3) }
fn f1898(a0: &[u8]) -> Option<s::protocol::wire::frame::Split<'_>> { s::protocol::wire::operator::split_message(a0) }
fn f1899(x: &s::protocol::wire::peer::AnnouncedSettings) {
    if let s::protocol::wire::peer::AnnouncedSettings { file: a0, written: a1, logged_auth: a2, .. } = x { let _: *const s::config::SettingSet = a0; let _: *const s::config::SettingSet = a1; let _: *const Option<s::model::AuthMode> = a2; }
}
fn f1900() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::protocol::wire::peer::AnnouncedSettings>() }
fn f1901() { let _: &u16 = &s::protocol::wire::peer::ENCRYPTED_SINCE; }
fn f1902(x: &s::protocol::wire::peer::Handshake) {
    if let s::protocol::wire::peer::Handshake::Hello { magic: a0, versions: a1, cluster_name: a2, sender: a3, to: a4, nonce: a5, .. } = x { let _: *const u32 = a0; let _: *const (u16, u16) = a1; let _: *const String = a2; let _: *const s::consensus::message::SenderIdentity = a3; let _: *const Option<s::types::ServerId> = a4; let _: *const [u8; 16] = a5; }
    if let s::protocol::wire::peer::Handshake::Proof { mac: a0, .. } = x { let _: *const Vec<u8> = a0; }
    if let s::protocol::wire::peer::Handshake::Refused { text: a0, .. } = x { let _: *const String = a0; }
    if let s::protocol::wire::peer::Handshake::Noise { messages: a0, .. } = x { let _: *const Vec<Vec<u8>> = a0; }
}
fn f1903() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::protocol::wire::peer::Handshake>() }
fn f1904() { let _: &u32 = &s::protocol::wire::peer::MAGIC; }
fn f1905(x: &s::protocol::wire::peer::PeerMessage) {
    if let s::protocol::wire::peer::PeerMessage::Cluster { 0: a0, .. } = x { let _: *const s::consensus::message::ClusterMessage = a0; }
    if let s::protocol::wire::peer::PeerMessage::Forward { group: a0, term: a1, commands: a2, .. } = x { let _: *const s::types::GroupId = a0; let _: *const s::types::Term = a1; let _: *const Vec<s::types::Blob> = a2; }
    if let s::protocol::wire::peer::PeerMessage::ForwardRefused { group: a0, term: a1, .. } = x { let _: *const s::types::GroupId = a0; let _: *const s::types::Term = a1; }
    if let s::protocol::wire::peer::PeerMessage::Heartbeat { 0: a0, .. } = x { let _: *const s::consensus::message::Heartbeat = a0; }
    if let s::protocol::wire::peer::PeerMessage::Presence { is_all: a0, here: a1, gone: a2, .. } = x { let _: *const bool = a0; let _: *const Vec<std::sync::Arc<str>> = a1; let _: *const Vec<std::sync::Arc<str>> = a2; }
    if let s::protocol::wire::peer::PeerMessage::ConfiguredAuth { 0: a0, .. } = x { let _: *const s::model::AuthMode = a0; }
    if let s::protocol::wire::peer::PeerMessage::ChangeMembers { token: a0, base: a1, change: a2, author: a3, .. } = x { let _: *const u64 = a0; let _: *const s::types::LogIndex = a1; let _: *const Box<s::model::MemberChange> = a2; let _: *const String = a3; }
    if let s::protocol::wire::peer::PeerMessage::MembersChanged { token: a0, result: a1, .. } = x { let _: *const u64 = a0; let _: *const Result<Box<s::model::MemberList>, s::model::ChangeError> = a1; }
    if let s::protocol::wire::peer::PeerMessage::Settings { 0: a0, .. } = x { let _: *const Box<s::protocol::wire::peer::AnnouncedSettings> = a0; }
    if let s::protocol::wire::peer::PeerMessage::File { 0: a0, .. } = x { let _: *const s::protocol::wire::files::FilePeerMessage = a0; }
    if let s::protocol::wire::peer::PeerMessage::Home { 0: a0, .. } = x { let _: *const s::protocol::wire::homes::HomeMessage = a0; }
    if let s::protocol::wire::peer::PeerMessage::Health { 0: a0, .. } = x { let _: *const Box<_> = a0; }
    if let s::protocol::wire::peer::PeerMessage::Clock { 0: a0, .. } = x { let _: *const _ = a0; }
    if let s::protocol::wire::peer::PeerMessage::Typing { room: a0, thread: a1, user: a2, .. } = x { let _: *const s::types::RoomId = a0; let _: *const Option<s::types::Seq> = a1; let _: *const std::sync::Arc<str> = a2; }
    if let s::protocol::wire::peer::PeerMessage::MaxLevel { 0: a0, .. } = x { let _: *const Option<s::types::FeatureLevel> = a0; }
    if let s::protocol::wire::peer::PeerMessage::Problems { 0: a0, .. } = x { let _: *const _ = a0; }
}
fn f1906() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::protocol::wire::peer::PeerMessage>() }
fn f1907() { let _: &(u16, u16) = &s::protocol::wire::peer::VERSIONS; }
fn f1908(a0: &[u8]) -> Result<s::protocol::wire::peer::Handshake, s::protocol::wire::Error> { s::protocol::wire::peer::decode_handshake(a0) }
fn f1909(a0: &[u8]) -> Result<s::protocol::wire::peer::PeerMessage, s::protocol::wire::Error> { s::protocol::wire::peer::decode_message(a0) }
fn f1910(a0: &s::protocol::wire::peer::Handshake, a1: &mut Vec<u8>) { s::protocol::wire::peer::encode_handshake(a0, a1) }
fn f1911(a0: &s::protocol::wire::peer::PeerMessage, a1: &mut Vec<u8>) { s::protocol::wire::peer::encode_message(a0, a1) }
fn f1912(x: &s::protocol::wire::search::PreparedQuery) {
    if let s::protocol::wire::search::PreparedQuery { .. } = x { }
}
fn f1913() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::protocol::wire::search::PreparedQuery>() }
fn f1914(a0: &s::model::Search, a1: Option<s::types::RoomId>, a2: Option<s::types::Lamport>) -> s::protocol::wire::search::PreparedQuery { <s::protocol::wire::search::PreparedQuery>::new(a0, a1, a2) }
fn f1915<'this>(a0: &'this s::protocol::wire::search::PreparedQuery) -> &'this [s::protocol::wire::search::SearchTerm] { <s::protocol::wire::search::PreparedQuery>::terms(a0) }
fn f1916(a0: &s::protocol::wire::search::PreparedQuery, a1: &[u8]) -> bool { <s::protocol::wire::search::PreparedQuery>::is_too_new(a0, a1) }
fn f1917(a0: &s::protocol::wire::search::PreparedQuery, a1: &[u8]) -> bool { <s::protocol::wire::search::PreparedQuery>::is_too_old(a0, a1) }
fn f1918(a0: &s::protocol::wire::search::PreparedQuery, a1: &[u8]) -> Vec<(s::types::Part, s::types::RoomId)> { <s::protocol::wire::search::PreparedQuery>::find(a0, a1) }
fn f1919(x: s::protocol::wire::search::SearchTerm) { let _: u32 = x; }
fn f1920(a0: &[u8], a1: (impl FnMut(s::protocol::wire::search::SearchTerm))) { s::protocol::wire::search::terms(a0, a1) }
fn f1921(x: &s::server::ConnIdAllocator) {
    if let s::server::ConnIdAllocator { .. } = x { }
}
fn f1922() { fn is<T: Send + Sync + std::fmt::Debug>() {} is::<s::server::ConnIdAllocator>() }
fn f1923(a0: u64) -> s::server::ConnIdAllocator { <s::server::ConnIdAllocator>::after(a0) }
fn f1924(a0: &mut s::server::ConnIdAllocator) -> s::types::ConnId { <s::server::ConnIdAllocator>::allocate(a0) }
fn f1925(x: &s::server::ListenerKind) {
    if let s::server::ListenerKind::Client { .. } = x { }
    if let s::server::ListenerKind::Web { .. } = x { }
    if let s::server::ListenerKind::Peer { .. } = x { }
}
fn f1926() { fn is<T: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::server::ListenerKind>() }
fn f1927<'a>(x: &s::server::LoopContext<'a>) {
    if let s::server::LoopContext { now: a0, sender: a1, timers: a2, registry: a3, ids: a4, .. } = x { let _: *const s::types::Now = a0; let _: *const s::consensus::message::SenderIdentity = a1; let _: *const &'a mut s::server::timers::Timers<s::server::TimerKey> = a2; let _: *const &'a mio::Registry = a3; let _: *const &'a mut s::server::ConnIdAllocator = a4; }
}
fn f1928() { fn is<T: Send + Sync + std::fmt::Debug>() {} is::<s::server::LoopContext<'static>>() }
fn f1929(x: &s::server::ServerError) {
    if let s::server::ServerError::Misconfigured { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::server::ServerError::Taken { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::server::ServerError::Damaged { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::server::ServerError::Full { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::server::ServerError::Failed { 0: a0, .. } = x { let _: *const String = a0; }
}
fn f1930() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display>() {} is::<s::server::ServerError>() }
fn f1931(a0: &s::server::ServerError) -> u8 { <s::server::ServerError>::code(a0) }
fn f1932(x: &s::server::TimerKey) {
    if let s::server::TimerKey::Hello { 0: a0, .. } = x { let _: *const s::types::ConnId = a0; }
    if let s::server::TimerKey::Linger { 0: a0, .. } = x { let _: *const s::types::ConnId = a0; }
    if let s::server::TimerKey::Shake { 0: a0, .. } = x { let _: *const s::types::ConnId = a0; }
    if let s::server::TimerKey::Silence { 0: a0, .. } = x { let _: *const s::types::ConnId = a0; }
    if let s::server::TimerKey::Dial { 0: a0, .. } = x { let _: *const s::types::ServerId = a0; }
    if let s::server::TimerKey::Accept { 0: a0, .. } = x { let _: *const s::server::ListenerKind = a0; }
    if let s::server::TimerKey::RateLimit { .. } = x { }
    if let s::server::TimerKey::Keepalive { .. } = x { }
    if let s::server::TimerKey::AbandonClients { .. } = x { }
    if let s::server::TimerKey::Stop { .. } = x { }
    if let s::server::TimerKey::FileLink { 0: a0, .. } = x { let _: *const s::types::ServerId = a0; }
}
fn f1933() { fn is<T: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::server::TimerKey>() }
fn f1934(x: &s::server::buffer::Buffer) {
    if let s::server::buffer::Buffer { .. } = x { }
}
fn f1935() { fn is<T: Default + Send + Sync + std::fmt::Debug>() {} is::<s::server::buffer::Buffer>() }
fn f1936(a0: u32) -> s::server::buffer::Buffer { <s::server::buffer::Buffer>::retaining(a0) }
fn f1937(a0: &s::server::buffer::Buffer) -> usize { <s::server::buffer::Buffer>::len(a0) }
fn f1938(a0: &s::server::buffer::Buffer) -> bool { <s::server::buffer::Buffer>::is_empty(a0) }
fn f1939<'this>(a0: &'this s::server::buffer::Buffer) -> &'this [u8] { <s::server::buffer::Buffer>::pending(a0) }
fn f1940(a0: &mut s::server::buffer::Buffer, a1: &[u8]) { <s::server::buffer::Buffer>::extend(a0, a1) }
fn f1941<'this>(a0: &'this mut s::server::buffer::Buffer) -> &'this mut Vec<u8> { <s::server::buffer::Buffer>::append_target(a0) }
fn f1942(a0: &mut s::server::buffer::Buffer, a1: usize) { <s::server::buffer::Buffer>::consume(a0, a1) }
fn f1943(x: &s::server::clients::Clients) {
    if let s::server::clients::Clients { certificates: a0, errands: a1, .. } = x { let _: *const s::server::workers::certificates::Certificates = a0; let _: *const Vec<(s::types::ConnId, s::server::clients::LocalRequest)> = a1; }
}
fn f1944() { fn is<T: Send + Sync + std::fmt::Debug>() {} is::<s::server::clients::Clients>() }
fn f1945(a0: usize, a1: u32, a2: s::server::workers::certificates::Certificates) -> s::server::clients::Clients { <s::server::clients::Clients>::new(a0, a1, a2) }
fn f1946(a0: &s::server::clients::Clients, a1: &s::node::Node) -> bool { <s::server::clients::Clients>::has_unread(a0, a1) }
fn f1947(a0: &s::server::clients::Clients) -> bool { <s::server::clients::Clients>::has_unsent(a0) }
fn f1948(a0: &s::server::clients::Clients, a1: bool) -> bool { <s::server::clients::Clients>::is_flushed(a0, a1) }
fn f1949(a0: &mut s::server::clients::Clients, a1: mio::net::TcpStream, a2: (std::net::SocketAddr, s::types::Origin), a3: s::protocol::ClientProtocol, a4: &s::node::Node, a5: &mut s::server::LoopContext<'_>) { <s::server::clients::Clients>::accept(a0, a1, a2, a3, a4, a5) }
fn f1950(a0: &mut s::server::clients::Clients, a1: s::types::ConnId, a2: bool, a3: bool) -> bool { <s::server::clients::Clients>::ready(a0, a1, a2, a3) }
fn f1951(a0: &mut s::server::clients::Clients, a1: &mut s::node::Node, a2: &mut [u8], a3: &mut s::server::LoopContext<'_>) { <s::server::clients::Clients>::read(a0, a1, a2, a3) }
fn f1952(a0: &mut s::server::clients::Clients) { <s::server::clients::Clients>::resume_throttled(a0) }
fn f1953(a0: &mut s::server::clients::Clients, a1: s::types::ConnId, a2: &s::model::Response) { <s::server::clients::Clients>::reply(a0, a1, a2) }
fn f1954(a0: &mut s::server::clients::Clients, a1: s::types::ConnId, a2: &str) { <s::server::clients::Clients>::send_metrics(a0, a1, a2) }
fn f1955(a0: &s::server::clients::Clients) -> [(&'static str, usize); 2] { <s::server::clients::Clients>::count_by_protocol(a0) }
fn f1956(a0: &s::server::clients::Clients) -> [(&'static str, f64); 3] { <s::server::clients::Clients>::utilization(a0) }
fn f1957(a0: &mut s::server::clients::Clients, a1: s::types::Now) { <s::server::clients::Clients>::keepalive(a0, a1) }
fn f1958(a0: &mut s::server::clients::Clients, a1: s::types::ConnId) { <s::server::clients::Clients>::deliver(a0, a1) }
fn f1959(a0: &mut s::server::clients::Clients, a1: s::types::ConnId, a2: &mut s::server::LoopContext<'_>) { <s::server::clients::Clients>::close_after_flush(a0, a1, a2) }
fn f1960(a0: &mut s::server::clients::Clients, a1: s::types::ConnId, a2: &mut s::server::LoopContext<'_>) { <s::server::clients::Clients>::hello_timeout(a0, a1, a2) }
fn f1961(a0: &mut s::server::clients::Clients, a1: &mut s::node::Node, a2: &mut s::server::clients::SendBudget, a3: &mut s::server::LoopContext<'_>) { <s::server::clients::Clients>::flush(a0, a1, a2, a3) }
fn f1962(a0: &mut s::server::clients::Clients, a1: s::types::ConnId, a2: &mut s::node::Node, a3: &mut s::server::LoopContext<'_>) { <s::server::clients::Clients>::remove(a0, a1, a2, a3) }
fn f1963(x: &s::server::clients::LocalRequest) {
    if let s::server::clients::LocalRequest::Post { 0: a0, .. } = x { let _: *const Box<s::client::core::proxy_session::ProxyMessage> = a0; }
    if let s::server::clients::LocalRequest::Submit { 0: a0, .. } = x { let _: *const Box<_> = a0; }
    if let s::server::clients::LocalRequest::Metrics { .. } = x { }
}
fn f1964() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::server::clients::LocalRequest>() }
fn f1965(x: &s::server::clients::SendBudget) {
    if let s::server::clients::SendBudget { bytes: a0, connections: a1, .. } = x { let _: *const usize = a0; let _: *const usize = a1; }
}
fn f1966() { fn is<T: Clone + Copy + Default + Send + Sync + std::fmt::Debug>() {} is::<s::server::clients::SendBudget>() }
fn f1967<S>(x: &s::server::clients::connection::Connection<S>) {
    if let s::server::clients::connection::Connection { address: a0, origin: a1, stream: a2, state: a3, input: a4, readable: a5, ended: a6, delivering: a7, choked: a8, is_timed: a9, last_words: a10, conversation: a11, .. } = x { let _: *const std::net::IpAddr = a0; let _: *const s::types::Origin = a1; let _: *const s::server::clients::stream::DetectingStream<S> = a2; let _: *const s::server::clients::connection::ConnectionState = a3; let _: *const s::server::buffer::Buffer = a4; let _: *const bool = a5; let _: *const bool = a6; let _: *const bool = a7; let _: *const bool = a8; let _: *const bool = a9; let _: *const Option<Box<s::model::Response>> = a10; let _: *const s::protocol::ClientProtocol = a11; }
}
fn f1968<S: std::io::Read + std::io::Write>(a0: (std::net::IpAddr, s::types::Origin), a1: s::server::clients::stream::DetectingStream<S>, a2: s::protocol::ClientProtocol) -> s::server::clients::connection::Connection<S> { <s::server::clients::connection::Connection<S>>::new(a0, a1, a2) }
fn f1969<S: std::io::Read + std::io::Write>(a0: &mut s::server::clients::connection::Connection<S>) { <s::server::clients::connection::Connection<S>>::set_writable(a0) }
fn f1970<S: std::io::Read + std::io::Write>(a0: &mut s::server::clients::connection::Connection<S>, a1: &s::model::Response) { <s::server::clients::connection::Connection<S>>::queue_response(a0, a1) }
fn f1971<S: std::io::Read + std::io::Write>(a0: &mut s::server::clients::connection::Connection<S>, a1: &str) { <s::server::clients::connection::Connection<S>>::queue_metrics(a0, a1) }
fn f1972<S: std::io::Read + std::io::Write>(a0: &mut s::server::clients::connection::Connection<S>) { <s::server::clients::connection::Connection<S>>::queue_tls_required(a0) }
fn f1973<'this, S: std::io::Read + std::io::Write>(a0: &'this mut s::server::clients::connection::Connection<S>, a1: s::types::Now) -> s::protocol::DecodeResult<'this> { <s::server::clients::connection::Connection<S>>::parse_next(a0, a1) }
fn f1974<S: std::io::Read + std::io::Write>(a0: &mut s::server::clients::connection::Connection<S>, a1: s::types::Now) { <s::server::clients::connection::Connection<S>>::keepalive(a0, a1) }
fn f1975<S: std::io::Read + std::io::Write>(a0: &s::server::clients::connection::Connection<S>) -> usize { <s::server::clients::connection::Connection<S>>::queued_bytes(a0) }
fn f1976<S: std::io::Read + std::io::Write>(a0: &s::server::clients::connection::Connection<S>, a1: usize) -> bool { <s::server::clients::connection::Connection<S>>::is_full(a0, a1) }
fn f1977<S: std::io::Read + std::io::Write>(a0: &s::server::clients::connection::Connection<S>) -> bool { <s::server::clients::connection::Connection<S>>::can_send(a0) }
fn f1978<S: std::io::Read + std::io::Write>(a0: &mut s::server::clients::connection::Connection<S>, a1: &mut [u8]) -> Result<s::server::clients::connection::ReadStatus, s::server::clients::connection::TlsRequired> { <s::server::clients::connection::Connection<S>>::read(a0, a1) }
fn f1979<S: std::io::Read + std::io::Write>(a0: &mut s::server::clients::connection::Connection<S>, a1: s::types::ConnId, a2: &mut (impl s::server::clients::connection::EventSource), a3: &mut usize) -> s::server::clients::connection::SendStatus { <s::server::clients::connection::Connection<S>>::send(a0, a1, a2, a3) }
fn f1980<S: std::io::Read + std::io::Write>(a0: &s::server::clients::connection::Connection<S>) -> bool { <s::server::clients::connection::Connection<S>>::is_flushed(a0) }
fn f1981(x: &s::server::clients::connection::ConnectionState) {
    if let s::server::clients::connection::ConnectionState::New { .. } = x { }
    if let s::server::clients::connection::ConnectionState::Open { .. } = x { }
    if let s::server::clients::connection::ConnectionState::Closing { .. } = x { }
    if let s::server::clients::connection::ConnectionState::Lingering { .. } = x { }
}
fn f1982() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::server::clients::connection::ConnectionState>() }
fn f1983<'this, This: s::server::clients::connection::EventSource>(a0: &'this mut This, a1: s::types::ConnId) -> Option<&'this [u8]> { <This as s::server::clients::connection::EventSource>::pump(a0, a1) }
fn f1984<'this, This: s::server::clients::connection::EventSource>(a0: &'this mut This, a1: s::types::ConnId) -> Option<(&'this [u8], Option<(s::types::RoomId, &'this str)>)> { <This as s::server::clients::connection::EventSource>::pump_with_room(a0, a1) }
fn f1985<'this, This: s::server::clients::connection::EventSource>(a0: &'this mut This, a1: s::types::ConnId, a2: usize) -> &'this [u8] { <This as s::server::clients::connection::EventSource>::taken(a0, a1, a2) }
fn f1986(x: &s::server::clients::connection::ReadStatus) {
    if let s::server::clients::connection::ReadStatus::Bytes { 0: a0, .. } = x { let _: *const usize = a0; }
    if let s::server::clients::connection::ReadStatus::Drained { .. } = x { }
    if let s::server::clients::connection::ReadStatus::Closed { .. } = x { }
}
fn f1987() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::server::clients::connection::ReadStatus>() }
fn f1988(x: &s::server::clients::connection::SendStatus) {
    if let s::server::clients::connection::SendStatus::All { .. } = x { }
    if let s::server::clients::connection::SendStatus::Blocked { .. } = x { }
    if let s::server::clients::connection::SendStatus::More { .. } = x { }
    if let s::server::clients::connection::SendStatus::Broken { .. } = x { }
}
fn f1989() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::server::clients::connection::SendStatus>() }
fn f1990(x: &s::server::clients::connection::TlsRequired) {
    if let s::server::clients::connection::TlsRequired { .. } = x { }
}
fn f1991() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::server::clients::connection::TlsRequired>() }
fn f1992(a0: &mut (impl std::io::Write), a1: &[u8]) -> Result<usize, s::server::clients::connection::SendStatus> { s::server::clients::connection::write(a0, a1) }
fn f1993<S>(x: &s::server::clients::stream::DetectingStream<S>) {
    if let s::server::clients::stream::DetectingStream { .. } = x { }
}
fn f1994<S>(a0: S, a1: std::net::IpAddr, a2: &s::server::clients::stream::TlsSettings) -> s::server::clients::stream::DetectingStream<S> { <s::server::clients::stream::DetectingStream<S>>::new(a0, a1, a2) }
fn f1995<'this, S>(a0: &'this mut s::server::clients::stream::DetectingStream<S>) -> &'this mut S { <s::server::clients::stream::DetectingStream<S>>::socket(a0) }
fn f1996<S>(a0: &s::server::clients::stream::DetectingStream<S>) -> bool { <s::server::clients::stream::DetectingStream<S>>::is_handshaking(a0) }
fn f1997<S>(a0: &s::server::clients::stream::DetectingStream<S>) -> bool { <s::server::clients::stream::DetectingStream<S>>::has_buffered_output(a0) }
fn f1998<S: std::io::Read + std::io::Write>(a0: &mut s::server::clients::stream::DetectingStream<S>) { <s::server::clients::stream::DetectingStream<S>>::finish(a0) }
fn f1999(x: &s::server::clients::stream::TlsSettings) {
    if let s::server::clients::stream::TlsSettings { identity: a0, plain: a1, .. } = x { let _: *const Option<std::sync::Arc<rustls::ServerConfig>> = a0; let _: *const s::config::PlainFrom = a1; }
}
fn f2000() { fn is<T: Clone + Send + Sync + std::fmt::Debug>() {} is::<s::server::clients::stream::TlsSettings>() }
fn f2001(x: &s::server::clock::Clock) {
    if let s::server::clock::Clock { .. } = x { }
}
fn f2002() { fn is<T: Clone + Copy + Send + Sync + std::fmt::Debug>() {} is::<s::server::clock::Clock>() }
fn f2003() -> s::server::clock::Clock { <s::server::clock::Clock>::start() }
fn f2004(a0: &s::server::clock::Clock) -> s::types::Now { <s::server::clock::Clock>::now(a0) }
fn f2005() { let _: &mio::Token = &s::server::event_loop::CLIENT_LISTENER; }
fn f2006() { let _: &mio::Token = &s::server::event_loop::DATAGRAMS; }
fn f2007(x: &s::server::event_loop::ExitReason) {
    if let s::server::event_loop::ExitReason::Stopped { .. } = x { }
    if let s::server::event_loop::ExitReason::Renounced { 0: a0, .. } = x { let _: *const String = a0; }
}
fn f2008() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::server::event_loop::ExitReason>() }
fn f2009() { let _: &mio::Token = &s::server::event_loop::HTTP_LISTENER; }
fn f2010() { let _: &mio::Token = &s::server::event_loop::LAST_FIXED_TOKEN; }
fn f2011() { let _: &mio::Token = &s::server::event_loop::PEER_LISTENER; }
fn f2012() { let _: &mio::Token = &s::server::event_loop::SIGNALS; }
fn f2013(x: &s::server::event_loop::Server) {
    if let s::server::event_loop::Server { .. } = x { }
}
fn f2014() { fn is<T: Send + Sync + std::fmt::Debug>() {} is::<s::server::event_loop::Server>() }
fn f2015() { let _: &mio::Token = &s::server::event_loop::WAKER; }
fn f2016(x: &s::server::listener::Accepted) {
    if let s::server::listener::Accepted::One { 0: a0, 1: a1, .. } = x { let _: *const mio::net::TcpStream = a0; let _: *const std::net::SocketAddr = a1; }
    if let s::server::listener::Accepted::None { .. } = x { }
    if let s::server::listener::Accepted::Exhausted { 0: a0, .. } = x { let _: *const std::io::Error = a0; }
}
fn f2017() { fn is<T: Send + Sync + std::fmt::Debug>() {} is::<s::server::listener::Accepted>() }
fn f2018(x: &s::server::listener::ConnectionCounter) {
    if let s::server::listener::ConnectionCounter { .. } = x { }
}
fn f2019() { fn is<T: Send + Sync + std::fmt::Debug>() {} is::<s::server::listener::ConnectionCounter>() }
fn f2020(a0: usize) -> s::server::listener::ConnectionCounter { <s::server::listener::ConnectionCounter>::new(a0) }
fn f2021(a0: &mut s::server::listener::ConnectionCounter, a1: std::net::IpAddr) -> Result<(), String> { <s::server::listener::ConnectionCounter>::acquire(a0, a1) }
fn f2022(a0: &s::server::listener::ConnectionCounter) -> f64 { <s::server::listener::ConnectionCounter>::utilization(a0) }
fn f2023(a0: &mut s::server::listener::ConnectionCounter, a1: std::net::IpAddr) { <s::server::listener::ConnectionCounter>::release(a0, a1) }
fn f2024(x: &s::server::listener::Listener) {
    if let s::server::listener::Listener { ready: a0, resting: a1, .. } = x { let _: *const bool = a0; let _: *const bool = a1; }
}
fn f2025() { fn is<T: Send + Sync + std::fmt::Debug>() {} is::<s::server::listener::Listener>() }
fn f2026(a0: std::net::SocketAddr, a1: &mio::Registry, a2: mio::Token) -> std::io::Result<s::server::listener::Listener> { <s::server::listener::Listener>::bind(a0, a1, a2) }
fn f2027(a0: &s::server::listener::Listener) -> std::io::Result<std::net::SocketAddr> { <s::server::listener::Listener>::address(a0) }
fn f2028(a0: &s::server::listener::Listener) -> bool { <s::server::listener::Listener>::is_waiting(a0) }
fn f2029(a0: &mut s::server::listener::Listener) -> s::server::listener::Accepted { <s::server::listener::Listener>::accept(a0) }
fn f2030() -> usize { s::server::listener::connections_max() }
fn f2031(a0: &s::config::Config, a1: s::types::ServerId, a2: &std::path::Path, a3: bool) -> Vec<String> { s::server::membership::compare_with_data(a0, a1, a2, a3) }
fn f2032(x: &s::server::peers::PeerAddress) {
    if let s::server::peers::PeerAddress { id: a0, addresses: a1, dials: a2, .. } = x { let _: *const s::types::ServerId = a0; let _: *const Vec<std::net::SocketAddr> = a1; let _: *const bool = a2; }
}
fn f2033() { fn is<T: Clone + Send + Sync + std::fmt::Debug>() {} is::<s::server::peers::PeerAddress>() }
fn f2034(x: &s::server::peers::Peers) {
    if let s::server::peers::Peers { .. } = x { }
}
fn f2035() { fn is<T: Send + Sync + std::fmt::Debug>() {} is::<s::server::peers::Peers>() }
fn f2036(a0: &str, a1: Vec<s::config::Secret>, a2: s::config::Timing, a3: Vec<s::server::peers::PeerAddress>) -> s::server::peers::Peers { <s::server::peers::Peers>::new(a0, a1, a2, a3) }
fn f2037(a0: &mut s::server::peers::Peers, a1: Vec<s::config::Secret>) { <s::server::peers::Peers>::set_secrets(a0, a1) }
fn f2038(a0: &mut s::server::peers::Peers) -> Option<s::node::Input> { <s::server::peers::Peers>::take_input(a0) }
fn f2039(a0: &s::server::peers::Peers) -> bool { <s::server::peers::Peers>::is_busy(a0) }
fn f2040(a0: &s::server::peers::Peers) -> bool { <s::server::peers::Peers>::is_flushed(a0) }
fn f2041(a0: &mut s::server::peers::Peers, a1: &mut s::server::LoopContext<'_>) { <s::server::peers::Peers>::dial_all(a0, a1) }
fn f2042(a0: &mut s::server::peers::Peers, a1: s::types::ServerId, a2: &mut s::server::LoopContext<'_>) { <s::server::peers::Peers>::dial(a0, a1, a2) }
fn f2043(a0: &mut s::server::peers::Peers, a1: s::types::ServerId, a2: Vec<std::net::SocketAddr>) { <s::server::peers::Peers>::set_addresses(a0, a1, a2) }
fn f2044(a0: &mut s::server::peers::Peers, a1: s::types::ServerId, a2: &mut s::server::LoopContext<'_>) { <s::server::peers::Peers>::on_datagram(a0, a1, a2) }
fn f2045(a0: &mut s::server::peers::Peers, a1: mio::net::TcpStream, a2: std::net::SocketAddr, a3: &mut s::server::LoopContext<'_>) { <s::server::peers::Peers>::accept(a0, a1, a2, a3) }
fn f2046(a0: &mut s::server::peers::Peers, a1: s::types::ConnId, a2: bool, a3: bool) -> bool { <s::server::peers::Peers>::ready(a0, a1, a2, a3) }
fn f2047(a0: &mut s::server::peers::Peers, a1: &mut [u8], a2: &mut s::server::LoopContext<'_>) { <s::server::peers::Peers>::read(a0, a1, a2) }
fn f2048(a0: &mut s::server::peers::Peers, a1: s::types::ServerId, a2: &s::protocol::wire::peer::PeerMessage, a3: &mut s::server::LoopContext<'_>) { <s::server::peers::Peers>::send(a0, a1, a2, a3) }
fn f2049(a0: &mut s::server::peers::Peers, a1: &mut s::server::LoopContext<'_>) { <s::server::peers::Peers>::flush(a0, a1) }
fn f2050(a0: &mut s::server::peers::Peers, a1: s::types::ConnId, a2: &mut s::server::LoopContext<'_>) { <s::server::peers::Peers>::handshake_timeout(a0, a1, a2) }
fn f2051(a0: &mut s::server::peers::Peers, a1: s::types::ConnId, a2: &mut s::server::LoopContext<'_>) { <s::server::peers::Peers>::check_idle(a0, a1, a2) }
fn f2052(x: &s::server::peers::datagrams::DatagramRoute) {
    if let s::server::peers::datagrams::DatagramRoute::Multicast { 0: a0, 1: a1, .. } = x { let _: *const std::net::SocketAddrV4 = a0; let _: *const std::net::Ipv4Addr = a1; }
    if let s::server::peers::datagrams::DatagramRoute::Unicast { 0: a0, 1: a1, .. } = x { let _: *const std::net::SocketAddr = a0; let _: *const std::collections::BTreeMap<s::types::ServerId, std::net::SocketAddr> = a1; }
}
fn f2053() { fn is<T: Clone + Send + Sync + std::fmt::Debug>() {} is::<s::server::peers::datagrams::DatagramRoute>() }
fn f2054(x: &s::server::peers::datagrams::HeartbeatSocket) {
    if let s::server::peers::datagrams::HeartbeatSocket { ready: a0, .. } = x { let _: *const bool = a0; }
}
fn f2055() { fn is<T: Send + Sync + std::fmt::Debug>() {} is::<s::server::peers::datagrams::HeartbeatSocket>() }
fn f2056(a0: s::server::peers::datagrams::DatagramRoute, a1: Vec<s::config::Secret>, a2: Vec<s::types::ServerId>, a3: &mio::Registry, a4: mio::Token) -> std::io::Result<s::server::peers::datagrams::HeartbeatSocket> { <s::server::peers::datagrams::HeartbeatSocket>::open(a0, a1, a2, a3, a4) }
fn f2057(a0: &mut s::server::peers::datagrams::HeartbeatSocket, a1: s::types::ServerId, a2: &[std::net::SocketAddr]) { <s::server::peers::datagrams::HeartbeatSocket>::set_address(a0, a1, a2) }
fn f2058(a0: &mut s::server::peers::datagrams::HeartbeatSocket, a1: Vec<s::config::Secret>) { <s::server::peers::datagrams::HeartbeatSocket>::set_secrets(a0, a1) }
fn f2059(a0: &mut s::server::peers::datagrams::HeartbeatSocket, a1: s::types::ServerId, a2: s::types::DirectoryId, a3: s::types::Boot) { <s::server::peers::datagrams::HeartbeatSocket>::confirm_boot(a0, a1, a2, a3) }
fn f2060(a0: &mut s::server::peers::datagrams::HeartbeatSocket, a1: s::consensus::message::Datagram, a2: s::consensus::message::SenderIdentity, a3: s::types::Tick) { <s::server::peers::datagrams::HeartbeatSocket>::send(a0, a1, a2, a3) }
fn f2061(a0: &mut s::server::peers::datagrams::HeartbeatSocket, a1: &s::consensus::message::SenderIdentity, a2: s::types::Tick) -> Vec<s::server::peers::datagrams::ReceivedDatagram> { <s::server::peers::datagrams::HeartbeatSocket>::read(a0, a1, a2) }
fn f2062(x: &s::server::peers::datagrams::ReceivedDatagram) {
    if let s::server::peers::datagrams::ReceivedDatagram::Datagram { 0: a0, 1: a1, 2: a2, .. } = x { let _: *const s::types::ServerId = a0; let _: *const s::types::DirectoryId = a1; let _: *const s::consensus::message::Datagram = a2; }
    if let s::server::peers::datagrams::ReceivedDatagram::Unknown { 0: a0, .. } = x { let _: *const s::types::ServerId = a0; }
}
fn f2063() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::server::peers::datagrams::ReceivedDatagram>() }
fn f2064(a0: &std::net::SocketAddr, a1: &[std::net::SocketAddr]) -> Option<std::net::SocketAddr> { s::server::peers::datagrams::reachable(a0, a1) }
fn f2065(x: &s::server::peers::handshake::EstablishedLink) {
    if let s::server::peers::handshake::EstablishedLink { sender: a0, version: a1, seal: a2, .. } = x { let _: *const s::consensus::message::SenderIdentity = a0; let _: *const u16 = a1; let _: *const Option<s::protocol::wire::encryption::LinkCipher> = a2; }
}
fn f2066() { fn is<T: Send + Sync + std::fmt::Debug>() {} is::<s::server::peers::handshake::EstablishedLink>() }
fn f2067<'a>(x: &s::server::peers::handshake::HandshakeParams<'a>) {
    if let s::server::peers::handshake::HandshakeParams { versions: a0, cluster_name: a1, secrets: a2, sender: a3, servers: a4, .. } = x { let _: *const (u16, u16) = a0; let _: *const &'a str = a1; let _: *const &'a [s::config::Secret] = a2; let _: *const s::consensus::message::SenderIdentity = a3; let _: *const &'a [s::types::ServerId] = a4; }
}
fn f2068() { fn is<T: Clone + Send + Sync + std::fmt::Debug>() {} is::<s::server::peers::handshake::HandshakeParams<'static>>() }
fn f2069(x: &s::server::peers::handshake::HandshakeRejection) {
    if let s::server::peers::handshake::HandshakeRejection { text: a0, tell: a1, .. } = x { let _: *const String = a0; let _: *const bool = a1; }
}
fn f2070() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::server::peers::handshake::HandshakeRejection>() }
fn f2071(x: &s::server::peers::handshake::PeerHandshake) {
    if let s::server::peers::handshake::PeerHandshake { .. } = x { }
}
fn f2072() { fn is<T: Send + Sync + std::fmt::Debug>() {} is::<s::server::peers::handshake::PeerHandshake>() }
fn f2073(a0: &s::server::peers::handshake::HandshakeParams<'_>, a1: s::types::ServerId, a2: [u8; 16], a3: &mut Vec<u8>) -> s::server::peers::handshake::PeerHandshake { <s::server::peers::handshake::PeerHandshake>::initiate(a0, a1, a2, a3) }
fn f2074(a0: [u8; 16]) -> s::server::peers::handshake::PeerHandshake { <s::server::peers::handshake::PeerHandshake>::respond(a0) }
fn f2075(a0: &mut s::server::peers::handshake::PeerHandshake, a1: &s::server::peers::handshake::HandshakeParams<'_>, a2: &[u8], a3: &mut Vec<u8>) -> Result<Option<s::server::peers::handshake::EstablishedLink>, s::server::peers::handshake::HandshakeRejection> { <s::server::peers::handshake::PeerHandshake>::receive(a0, a1, a2, a3) }
fn f2076(a0: &s::server::peers::handshake::PeerHandshake) -> Option<s::consensus::message::SenderIdentity> { <s::server::peers::handshake::PeerHandshake>::theirs(a0) }
fn f2077(a0: &s::consensus::message::SenderIdentity, a1: &s::consensus::message::SenderIdentity) -> Result<(), String> { s::server::peers::handshake::check_same_cluster(a0, a1) }
fn f2078(x: &s::server::peers::link::LinkState) {
    if let s::server::peers::link::LinkState::Connecting { 0: a0, .. } = x { let _: *const s::types::ServerId = a0; }
    if let s::server::peers::link::LinkState::Shaking { 0: a0, 1: a1, .. } = x { let _: *const Option<s::types::ServerId> = a0; let _: *const s::server::peers::handshake::PeerHandshake = a1; }
    if let s::server::peers::link::LinkState::Up { server: a0, directory: a1, boot: a2, .. } = x { let _: *const s::types::ServerId = a0; let _: *const s::types::DirectoryId = a1; let _: *const s::types::Boot = a2; }
    if let s::server::peers::link::LinkState::Closing { .. } = x { }
}
fn f2079() { fn is<T: Send + Sync + std::fmt::Debug>() {} is::<s::server::peers::link::LinkState>() }
fn f2080(x: &s::server::peers::link::PeerLink) {
    if let s::server::peers::link::PeerLink { id: a0, stream: a1, address: a2, phase: a3, input: a4, output: a5, readable: a6, writable: a7, heard: a8, .. } = x { let _: *const s::types::ConnId = a0; let _: *const mio::net::TcpStream = a1; let _: *const std::net::SocketAddr = a2; let _: *const s::server::peers::link::LinkState = a3; let _: *const s::server::buffer::Buffer = a4; let _: *const s::server::buffer::Buffer = a5; let _: *const bool = a6; let _: *const bool = a7; let _: *const s::types::Tick = a8; }
}
fn f2081() { fn is<T: Send + Sync + std::fmt::Debug>() {} is::<s::server::peers::link::PeerLink>() }
fn f2082(a0: s::types::ConnId, a1: mio::net::TcpStream, a2: std::net::SocketAddr, a3: s::server::peers::link::LinkState, a4: s::types::Tick) -> s::server::peers::link::PeerLink { <s::server::peers::link::PeerLink>::new(a0, a1, a2, a3, a4) }
fn f2083(a0: &s::server::peers::link::PeerLink) -> Option<s::types::ServerId> { <s::server::peers::link::PeerLink>::dialed(a0) }
fn f2084(a0: &s::server::peers::link::PeerLink) -> Option<s::types::ServerId> { <s::server::peers::link::PeerLink>::server(a0) }
fn f2085(a0: &mut s::server::peers::link::PeerLink, a1: s::protocol::wire::encryption::LinkCipher) -> Result<(), String> { <s::server::peers::link::PeerLink>::enable_encryption(a0, a1) }
fn f2086(a0: &mut s::server::peers::link::PeerLink, a1: &[u8]) -> Result<(), String> { <s::server::peers::link::PeerLink>::receive(a0, a1) }
fn f2087(a0: &mut s::server::peers::link::PeerLink, a1: &mut [u8], a2: s::types::Tick) -> s::server::clients::connection::ReadStatus { <s::server::peers::link::PeerLink>::read(a0, a1, a2) }
fn f2088(a0: &mut s::server::peers::link::PeerLink) -> s::server::clients::connection::SendStatus { <s::server::peers::link::PeerLink>::send(a0) }
fn f2089(a0: &s::server::peers::link::PeerLink) -> bool { <s::server::peers::link::PeerLink>::is_flushed(a0) }
fn f2090(a0: &s::server::peers::link::PeerLink) -> std::io::Result<bool> { <s::server::peers::link::PeerLink>::connected(a0) }
fn f2091(x: &s::server::peers::replay::ReplayWindow) {
    if let s::server::peers::replay::ReplayWindow { of: a0, .. } = x { let _: *const (s::types::DirectoryId, s::types::Boot) = a0; }
}
fn f2092() { fn is<T: Clone + Copy + Send + Sync + std::fmt::Debug>() {} is::<s::server::peers::replay::ReplayWindow>() }
fn f2093(a0: s::types::DirectoryId, a1: s::types::Boot) -> s::server::peers::replay::ReplayWindow { <s::server::peers::replay::ReplayWindow>::new(a0, a1) }
fn f2094(a0: &mut s::server::peers::replay::ReplayWindow, a1: u64) -> bool { <s::server::peers::replay::ReplayWindow>::admit(a0, a1) }
fn f2095(x: &s::server::ready_list::ReadyList) {
    if let s::server::ready_list::ReadyList { .. } = x { }
}
fn f2096() { fn is<T: Default + Send + Sync + std::fmt::Debug>() {} is::<s::server::ready_list::ReadyList>() }
fn f2097(a0: &mut s::server::ready_list::ReadyList, a1: s::types::ConnId) { <s::server::ready_list::ReadyList>::push(a0, a1) }
fn f2098(a0: &mut s::server::ready_list::ReadyList) -> Option<s::types::ConnId> { <s::server::ready_list::ReadyList>::pop(a0) }
fn f2099(a0: &s::server::ready_list::ReadyList) -> (impl std::iter::Iterator<Item = s::types::ConnId>) { <s::server::ready_list::ReadyList>::iter(a0) }
fn f2100(a0: &s::server::ready_list::ReadyList) -> usize { <s::server::ready_list::ReadyList>::len(a0) }
fn f2101(a0: &s::server::ready_list::ReadyList) -> bool { <s::server::ready_list::ReadyList>::is_empty(a0) }
fn f2102(x: &s::server::signals::SignalAction) {
    if let s::server::signals::SignalAction::Stop { .. } = x { }
    if let s::server::signals::SignalAction::Reopen { .. } = x { }
}
fn f2103() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::server::signals::SignalAction>() }
fn f2104(x: &s::server::signals::Signals) {
    if let s::server::signals::Signals { .. } = x { }
}
fn f2105() { fn is<T: Send + Sync>() {} is::<s::server::signals::Signals>() }
fn f2106(a0: &mio::Registry, a1: mio::Token) -> std::io::Result<s::server::signals::Signals> { <s::server::signals::Signals>::register(a0, a1) }
fn f2107(a0: &mut s::server::signals::Signals) { <s::server::signals::Signals>::set_ready(a0) }
fn f2108(a0: &mut s::server::signals::Signals) -> Vec<s::server::signals::SignalAction> { <s::server::signals::Signals>::take(a0) }
fn f2109(a0: &s::config::Config, a1: s::types::ServerId) -> Result<(), s::server::ServerError> { s::server::startup::check(a0, a1) }
fn f2110<K>(x: &s::server::timers::Timers<K>) {
    if let s::server::timers::Timers { .. } = x { }
}
fn f2111<K: Copy + Ord + std::hash::Hash>(a0: &mut s::server::timers::Timers<K>, a1: K, a2: s::types::Tick) { <s::server::timers::Timers<K>>::set(a0, a1, a2) }
fn f2112<K: Copy + Ord + std::hash::Hash>(a0: &mut s::server::timers::Timers<K>, a1: K) { <s::server::timers::Timers<K>>::cancel(a0, a1) }
fn f2113<K: Copy + Ord + std::hash::Hash>(a0: &s::server::timers::Timers<K>, a1: K) -> bool { <s::server::timers::Timers<K>>::is_set(a0, a1) }
fn f2114<K: Copy + Ord + std::hash::Hash>(a0: &s::server::timers::Timers<K>) -> Option<s::types::Tick> { <s::server::timers::Timers<K>>::next(a0) }
fn f2115<K: Copy + Ord + std::hash::Hash>(a0: &mut s::server::timers::Timers<K>, a1: s::types::Tick) -> Option<K> { <s::server::timers::Timers<K>>::due(a0, a1) }
fn f2116(x: &s::server::warnings::WarningLimiter) {
    if let s::server::warnings::WarningLimiter { .. } = x { }
}
fn f2117() { fn is<T: Default + Send + Sync + std::fmt::Debug>() {} is::<s::server::warnings::WarningLimiter>() }
fn f2118(a0: &mut s::server::warnings::WarningLimiter, a1: s::types::Tick, a2: &str) { <s::server::warnings::WarningLimiter>::warn(a0, a1, a2) }
fn f2119(x: &s::server::workers::certificates::Certificates) {
    if let s::server::workers::certificates::Certificates { .. } = x { }
}
fn f2120() { fn is<T: Send + Sync + std::fmt::Debug>() {} is::<s::server::workers::certificates::Certificates>() }
fn f2121<'this>(a0: &'this mut s::server::workers::certificates::Certificates) -> &'this s::server::clients::stream::TlsSettings { <s::server::workers::certificates::Certificates>::encryption(a0) }
fn f2122(a0: &s::server::workers::certificates::Certificates) { <s::server::workers::certificates::Certificates>::request_reload(a0) }
fn f2123(a0: &s::config::TlsConfig) -> Result<Option<String>, s::server::ServerError> { s::server::workers::certificates::check(a0) }
fn f2124(a0: &s::config::Config, a1: Option<s::types::ServerId>) -> Result<Vec<String>, s::server::ServerError> { s::server::workers::certificates::warnings(a0, a1) }
fn f2125(x: &s::server::workers::hashing::HashWorker) {
    if let s::server::workers::hashing::HashWorker { .. } = x { }
}
fn f2126() { fn is<T: Send + Sync + std::fmt::Debug>() {} is::<s::server::workers::hashing::HashWorker>() }
fn f2127(a0: (impl Fn() + Send + 'static)) -> std::io::Result<s::server::workers::hashing::HashWorker> { <s::server::workers::hashing::HashWorker>::spawn(a0) }
fn f2128(a0: &s::server::workers::hashing::HashWorker, a1: u64, a2: s::node::HashJob) { <s::server::workers::hashing::HashWorker>::push(a0, a1, a2) }
fn f2129(a0: &s::server::workers::hashing::HashWorker) -> Option<(u64, s::node::HashResult)> { <s::server::workers::hashing::HashWorker>::next_result(a0) }
fn f2130(x: &s::server::workers::logging::Logging) {
    if let s::server::workers::logging::Logging { .. } = x { }
}
fn f2131() { fn is<T: Clone + Send + Sync + std::fmt::Debug>() {} is::<s::server::workers::logging::Logging>() }
fn f2132(a0: log::LevelFilter, a1: Option<&std::path::Path>) -> std::io::Result<s::server::workers::logging::Logging> { <s::server::workers::logging::Logging>::start(a0, a1) }
fn f2133(a0: &s::server::workers::logging::Logging) { <s::server::workers::logging::Logging>::reopen(a0) }
fn f2134(a0: &s::server::workers::logging::Logging) { <s::server::workers::logging::Logging>::flush(a0) }
fn f2135(x: &s::server::workers::resolve::HostWatcher) {
    if let s::server::workers::resolve::HostWatcher { .. } = x { }
}
fn f2136() { fn is<T: Send + Sync + std::fmt::Debug>() {} is::<s::server::workers::resolve::HostWatcher>() }
fn f2137(a0: (impl std::iter::Iterator<Item = (s::types::ServerId, String, Vec<std::net::SocketAddr>)>)) -> s::server::workers::resolve::HostWatcher { <s::server::workers::resolve::HostWatcher>::of(a0) }
fn f2138(a0: s::server::workers::resolve::HostWatcher, a1: &std::sync::Arc<mio::Waker>) -> std::io::Result<Option<crossbeam_channel::Receiver<s::server::workers::resolve::ResolvedHost>>> { <s::server::workers::resolve::HostWatcher>::watch(a0, a1) }
fn f2139(x: s::server::workers::resolve::ResolvedHost) { let _: (s::types::ServerId, Vec<std::net::SocketAddr>) = x; }
fn f2140(a0: &str, a1: u16) -> std::io::Result<Vec<std::net::SocketAddr>> { s::server::workers::resolve::resolve(a0, a1) }
fn f2141<R>(a0: (impl std::iter::Iterator<Item = (s::types::ServerId, String)>), a1: R) -> std::collections::BTreeMap<s::types::ServerId, std::io::Result<Vec<std::net::SocketAddr>>> where R: Fn(&str) -> std::io::Result<Vec<std::net::SocketAddr>> + Clone + Send + 'static { s::server::workers::resolve::resolve_all(a0, a1) }
fn f2142(x: &s::server::workers::secrets::ReloadedSecrets) {
    if let s::server::workers::secrets::ReloadedSecrets { secrets: a0, tokens: a1, .. } = x { let _: *const Vec<s::config::Secret> = a0; let _: *const Vec<s::config::Secret> = a1; }
}
fn f2143() { fn is<T: Send + Sync + std::fmt::Debug>() {} is::<s::server::workers::secrets::ReloadedSecrets>() }
fn f2144(x: &s::server::workers::secrets::SecretReloader) {
    if let s::server::workers::secrets::SecretReloader { .. } = x { }
}
fn f2145() { fn is<T: Send + Sync>() {} is::<s::server::workers::secrets::SecretReloader>() }
fn f2146(a0: &std::path::Path, a1: std::sync::Arc<(dyn Fn() + Send + Sync)>) -> s::server::workers::secrets::SecretReloader { <s::server::workers::secrets::SecretReloader>::new(a0, a1) }
fn f2147(a0: &s::server::workers::secrets::SecretReloader) { <s::server::workers::secrets::SecretReloader>::request_reload(a0) }
fn f2148(a0: &s::server::workers::secrets::SecretReloader) -> Option<s::server::workers::secrets::ReloadedSecrets> { <s::server::workers::secrets::SecretReloader>::next_result(a0) }
fn f2149(x: &s::server::workers::storage::StorageResult) {
    if let s::server::workers::storage::StorageResult::Persisted { 0: a0, .. } = x { let _: *const s::types::AppendId = a0; }
    if let s::server::workers::storage::StorageResult::Read { 0: a0, .. } = x { let _: *const s::storage::log::ReadResponse = a0; }
    if let s::server::workers::storage::StorageResult::Kept { 0: a0, .. } = x { let _: *const s::storage::maintenance::MaintenanceReport = a0; }
    if let s::server::workers::storage::StorageResult::Failed { what: a0, .. } = x { let _: *const String = a0; }
}
fn f2150() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::server::workers::storage::StorageResult>() }
fn f2151(x: &s::server::workers::storage::StorageWorkers) {
    if let s::server::workers::storage::StorageWorkers { .. } = x { }
}
fn f2152() { fn is<T: Send + Sync + std::fmt::Debug>() {} is::<s::server::workers::storage::StorageWorkers>() }
fn f2153(a0: s::storage::log::threads::LogThreads, a1: s::storage::maintenance::thread::MaintenanceHandle) -> s::server::workers::storage::StorageWorkers { <s::server::workers::storage::StorageWorkers>::new(a0, a1) }
fn f2154(a0: &mut s::server::workers::storage::StorageWorkers, a1: s::storage::log::Append, a2: s::types::Tick) { <s::server::workers::storage::StorageWorkers>::append(a0, a1, a2) }
fn f2155(a0: &mut s::server::workers::storage::StorageWorkers, a1: Vec<s::storage::log::EventRef>) { <s::server::workers::storage::StorageWorkers>::index(a0, a1) }
fn f2156(a0: &mut s::server::workers::storage::StorageWorkers, a1: Vec<(s::types::RoomId, s::types::Position, s::types::Seq)>) { <s::server::workers::storage::StorageWorkers>::seed(a0, a1) }
fn f2157(a0: &mut s::server::workers::storage::StorageWorkers, a1: s::types::LogIndex) { <s::server::workers::storage::StorageWorkers>::trim(a0, a1) }
fn f2158(a0: &mut s::server::workers::storage::StorageWorkers, a1: s::storage::maintenance::MaintenanceJob) { <s::server::workers::storage::StorageWorkers>::maintain(a0, a1) }
fn f2159(a0: &mut s::server::workers::storage::StorageWorkers, a1: s::storage::log::ReadRequest) { <s::server::workers::storage::StorageWorkers>::read(a0, a1) }
fn f2160(a0: &mut s::server::workers::storage::StorageWorkers) { <s::server::workers::storage::StorageWorkers>::submit_queued(a0) }
fn f2161(a0: &s::server::workers::storage::StorageWorkers) -> bool { <s::server::workers::storage::StorageWorkers>::is_behind(a0) }
fn f2162(a0: &s::server::workers::storage::StorageWorkers) -> s::types::AppendId { <s::server::workers::storage::StorageWorkers>::last_sync_requested(a0) }
fn f2163(a0: &s::server::workers::storage::StorageWorkers, a1: s::types::AppendId) -> bool { <s::server::workers::storage::StorageWorkers>::is_durable(a0, a1) }
fn f2164(a0: &mut s::server::workers::storage::StorageWorkers, a1: s::types::Tick) -> Option<s::server::workers::storage::StorageResult> { <s::server::workers::storage::StorageWorkers>::next_result(a0, a1) }
fn f2165(a0: &s::server::workers::storage::StorageWorkers, a1: &mut s::metrics::MetricsPage) { <s::server::workers::storage::StorageWorkers>::write_metrics(a0, a1) }
fn f2166(a0: s::server::workers::storage::StorageWorkers, a1: std::time::Duration) -> Option<String> { <s::server::workers::storage::StorageWorkers>::stop(a0, a1) }
fn f2167(x: &s::storage::backup::manifest::Manifest) {
    if let s::storage::backup::manifest::Manifest { .. } = x { }
}
fn f2168() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::storage::backup::manifest::Manifest>() }
fn f2169(a0: &s::storage::backup::manifest::Manifest) -> String { <s::storage::backup::manifest::Manifest>::encode(a0) }
fn f2170(a0: &[u8]) -> Result<s::storage::backup::manifest::Manifest, String> { <s::storage::backup::manifest::Manifest>::parse(a0) }
fn f2171(x: &s::storage::files::FileJob) {
    if let s::storage::files::FileJob::Scan { .. } = x { }
    if let s::storage::files::FileJob::Begin { file: a0, token: a1, size: a2, .. } = x { let _: *const s::types::FileId = a0; let _: *const u64 = a1; let _: *const u64 = a2; }
    if let s::storage::files::FileJob::Write { file: a0, offset: a1, bytes: a2, hash: a3, .. } = x { let _: *const s::types::FileId = a0; let _: *const u64 = a1; let _: *const s::types::Blob = a2; let _: *const Option<s::model::FileHash> = a3; }
    if let s::storage::files::FileJob::Finish { file: a0, expected: a1, .. } = x { let _: *const s::types::FileId = a0; let _: *const Option<s::model::FileHash> = a1; }
    if let s::storage::files::FileJob::Abort { file: a0, .. } = x { let _: *const s::types::FileId = a0; }
    if let s::storage::files::FileJob::Read { token: a0, piece: a1, .. } = x { let _: *const u64 = a0; let _: *const s::protocol::wire::files::PieceRequest = a1; }
    if let s::storage::files::FileJob::Remove { file: a0, .. } = x { let _: *const s::types::FileId = a0; }
}
fn f2172() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::files::FileJob>() }
fn f2173(x: &s::storage::files::FileReport) {
    if let s::storage::files::FileReport::Scanned { found: a0, missing: a1, .. } = x { let _: *const Vec<(s::types::FileId, Option<s::model::FileContent>)> = a0; let _: *const Vec<s::types::FileId> = a1; }
    if let s::storage::files::FileReport::Written { file: a0, bytes: a1, copy: a2, .. } = x { let _: *const s::types::FileId = a0; let _: *const u64 = a1; let _: *const Option<(u64, u64)> = a2; }
    if let s::storage::files::FileReport::Finished { file: a0, content: a1, .. } = x { let _: *const s::types::FileId = a0; let _: *const s::model::FileContent = a1; }
    if let s::storage::files::FileReport::Failed { file: a0, token: a1, error: a2, .. } = x { let _: *const s::types::FileId = a0; let _: *const u64 = a1; let _: *const s::storage::files::StoreError = a2; }
    if let s::storage::files::FileReport::Piece { token: a0, piece: a1, .. } = x { let _: *const u64 = a0; let _: *const Option<(s::model::FileHash, s::types::Blob)> = a1; }
    if let s::storage::files::FileReport::Corrupt { file: a0, cause: a1, .. } = x { let _: *const s::types::FileId = a0; let _: *const String = a1; }
    if let s::storage::files::FileReport::Unreadable { cause: a0, .. } = x { let _: *const String = a0; }
    if let s::storage::files::FileReport::Removed { file: a0, .. } = x { let _: *const s::types::FileId = a0; }
}
fn f2174() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::files::FileReport>() }
fn f2175<D: s::storage::log::disk::Disk>(x: &s::storage::files::FileStore<D>) {
    if let s::storage::files::FileStore { .. } = x { }
}
fn f2176<D: s::storage::log::disk::Disk>(a0: D, a1: u64) -> s::storage::files::FileStore<D> { <s::storage::files::FileStore<D>>::new(a0, a1) }
fn f2177<D: s::storage::log::disk::Disk>(a0: &mut s::storage::files::FileStore<D>, a1: s::storage::files::FileJob) -> Vec<s::storage::files::FileReport> { <s::storage::files::FileStore<D>>::run(a0, a1) }
fn f2178(x: &s::storage::files::StoreError) {
    if let s::storage::files::StoreError::Full { available: a0, .. } = x { let _: *const u64 = a0; }
    if let s::storage::files::StoreError::Mismatch { .. } = x { }
    if let s::storage::files::StoreError::Io { 0: a0, .. } = x { let _: *const String = a0; }
}
fn f2179() { fn is<T: Clone + Eq + From<std::io::Error> + PartialEq + Send + Sync + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::storage::files::StoreError>() }
fn f2180(x: &s::storage::log::Append) {
    if let s::storage::log::Append { id: a0, records: a1, commits: a2, sync: a3, items: a4, .. } = x { let _: *const s::types::AppendId = a0; let _: *const Vec<s::consensus::message::Record> = a1; let _: *const Vec<(s::types::GroupId, s::types::LogIndex)> = a2; let _: *const bool = a3; let _: *const usize = a4; }
}
fn f2181() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::Append>() }
fn f2182(x: &s::storage::log::EventRef) {
    if let s::storage::log::EventRef { room: a0, position: a1, seq: a2, group: a3, index: a4, part: a5, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::types::Position = a1; let _: *const s::types::Seq = a2; let _: *const s::types::GroupId = a3; let _: *const s::types::LogIndex = a4; let _: *const s::types::Part = a5; }
}
fn f2183() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::EventRef>() }
fn f2184(x: &s::storage::log::FoundEvent) {
    if let s::storage::log::FoundEvent { position: a0, seq: a1, entry: a2, part: a3, .. } = x { let _: *const s::types::Position = a0; let _: *const s::types::Seq = a1; let _: *const s::consensus::message::Entry = a2; let _: *const s::types::Part = a3; }
}
fn f2185() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::FoundEvent>() }
fn f2186(x: &s::storage::log::ReadFrom) {
    if let s::storage::log::ReadFrom::Position { 0: a0, .. } = x { let _: *const s::types::Position = a0; }
    if let s::storage::log::ReadFrom::AfterSeq { 0: a0, .. } = x { let _: *const s::types::Seq = a0; }
    if let s::storage::log::ReadFrom::Since { 0: a0, 1: a1, .. } = x { let _: *const s::types::Lamport = a0; let _: *const u64 = a1; }
}
fn f2187() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::ReadFrom>() }
fn f2188(x: &s::storage::log::ReadRequest) {
    if let s::storage::log::ReadRequest::Entries { token: a0, group: a1, from: a2, to: a3, bytes_max: a4, .. } = x { let _: *const u64 = a0; let _: *const s::types::GroupId = a1; let _: *const s::types::LogIndex = a2; let _: *const s::types::LogIndex = a3; let _: *const usize = a4; }
    if let s::storage::log::ReadRequest::Items { token: a0, room: a1, from: a2, bytes_max: a3, .. } = x { let _: *const u64 = a0; let _: *const s::types::RoomId = a1; let _: *const s::storage::log::ReadFrom = a2; let _: *const usize = a3; }
    if let s::storage::log::ReadRequest::Search { token: a0, sought: a1, end: a2, .. } = x { let _: *const u64 = a0; let _: *const std::sync::Arc<s::protocol::wire::search::PreparedQuery> = a1; let _: *const s::types::LogIndex = a2; }
    if let s::storage::log::ReadRequest::Links { token: a0, query: a1, .. } = x { let _: *const u64 = a0; let _: *const Box<_> = a1; }
}
fn f2189() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::ReadRequest>() }
fn f2190(x: &s::storage::log::ReadResponse) {
    if let s::storage::log::ReadResponse::Entries { token: a0, group: a1, from: a2, entries: a3, .. } = x { let _: *const u64 = a0; let _: *const s::types::GroupId = a1; let _: *const s::types::LogIndex = a2; let _: *const Vec<s::consensus::message::Entry> = a3; }
    if let s::storage::log::ReadResponse::Items { token: a0, room: a1, start: a2, before: a3, items: a4, .. } = x { let _: *const u64 = a0; let _: *const s::types::RoomId = a1; let _: *const s::types::Position = a2; let _: *const s::types::Seq = a3; let _: *const Vec<s::storage::log::FoundEvent> = a4; }
    if let s::storage::log::ReadResponse::Found { token: a0, found: a1, next: a2, .. } = x { let _: *const u64 = a0; let _: *const Vec<(s::types::RoomId, s::storage::log::FoundEvent)> = a1; let _: *const Option<s::types::LogIndex> = a2; }
    if let s::storage::log::ReadResponse::Damaged { token: a0, group: a1, holes: a2, what: a3, .. } = x { let _: *const u64 = a0; let _: *const s::types::GroupId = a1; let _: *const Vec<s::consensus::message::Hole> = a2; let _: *const String = a3; }
    if let s::storage::log::ReadResponse::Links { token: a0, result: a1, .. } = x { let _: *const u64 = a0; let _: *const Box<_> = a1; }
}
fn f2191() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::ReadResponse>() }
fn f2192(a0: &s::storage::log::ReadResponse) -> u64 { <s::storage::log::ReadResponse>::token(a0) }
fn f2193(x: &s::storage::log::checked_file::FileError) {
    if let s::storage::log::checked_file::FileError::Damaged { file: a0, offset: a1, text: a2, .. } = x { let _: *const String = a0; let _: *const u64 = a1; let _: *const String = a2; }
    if let s::storage::log::checked_file::FileError::Newer { file: a0, .. } = x { let _: *const String = a0; }
    if let s::storage::log::checked_file::FileError::Io { file: a0, error: a1, .. } = x { let _: *const String = a0; let _: *const std::io::Error = a1; }
}
fn f2194() { fn is<T: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display>() {} is::<s::storage::log::checked_file::FileError>() }
fn f2195(a0: &s::storage::log::checked_file::FileError) -> bool { <s::storage::log::checked_file::FileError>::is_missing(a0) }
fn f2196() { let _: &&str = &s::storage::log::checked_file::QUARANTINE; }
fn f2197<D: s::storage::log::disk::Disk>(a0: &D, a1: &str) -> std::io::Result<String> { s::storage::log::checked_file::quarantine_file(a0, a1) }
fn f2198(x: &s::storage::log::checkpoint::CheckpointInfo) {
    if let s::storage::log::checkpoint::CheckpointInfo { id: a0, age_ms: a1, indexed: a2, begins: a3, .. } = x { let _: *const s::consensus::message::CheckpointId = a0; let _: *const u64 = a1; let _: *const s::types::LogIndex = a2; let _: *const bool = a3; }
}
fn f2199() { fn is<T: Clone + Copy + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::checkpoint::CheckpointInfo>() }
fn f2200<F>(x: &s::storage::log::checkpoint::CheckpointStream<F>) {
    if let s::storage::log::checkpoint::CheckpointStream { .. } = x { }
}
fn f2201(x: &s::storage::log::checkpoint::CheckpointSummary) {
    if let s::storage::log::checkpoint::CheckpointSummary { at: a0, chain: a1, digest: a2, age_ms: a3, indexed: a4, begins: a5, .. } = x { let _: *const s::consensus::message::LogPosition = a0; let _: *const u32 = a1; let _: *const u64 = a2; let _: *const u64 = a3; let _: *const s::types::LogIndex = a4; let _: *const bool = a5; }
}
fn f2202() { fn is<T: Clone + Copy + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::checkpoint::CheckpointSummary>() }
fn f2203<D: s::storage::log::disk::Disk>(x: &s::storage::log::checkpoint::CheckpointWriter<D>) {
    if let s::storage::log::checkpoint::CheckpointWriter { .. } = x { }
}
fn f2204<D: s::storage::log::disk::Disk>(a0: &mut s::storage::log::checkpoint::CheckpointWriter<D>, a1: &[u8]) -> std::io::Result<()> { <s::storage::log::checkpoint::CheckpointWriter<D>>::write(a0, a1) }
fn f2205<D>(x: &s::storage::log::checkpoint::Checkpoints<D>) {
    if let s::storage::log::checkpoint::Checkpoints { .. } = x { }
}
fn f2206<D: s::storage::log::disk::Disk>(a0: &mut s::storage::log::checkpoint::Checkpoints<D>, a1: &s::consensus::message::CheckpointId, a2: u64, a3: &[u8]) -> std::io::Result<u64> { <s::storage::log::checkpoint::Checkpoints<D>>::store(a0, a1, a2, a3) }
fn f2207<D: s::storage::log::disk::Disk>(a0: &mut s::storage::log::checkpoint::Checkpoints<D>, a1: &s::consensus::message::CheckpointId) -> Result<Option<s::storage::log::checkpoint::CheckpointStream<<D as s::storage::log::disk::Disk>::File>>, s::storage::log::checked_file::FileError> { <s::storage::log::checkpoint::Checkpoints<D>>::complete(a0, a1) }
fn f2208<D: s::storage::log::disk::Disk>(a0: &mut s::storage::log::checkpoint::Checkpoints<D>) -> std::io::Result<()> { <s::storage::log::checkpoint::Checkpoints<D>>::drop_partials(a0) }
fn f2209<D: s::storage::log::disk::Disk>(a0: D, a1: s::types::DirectoryId) -> std::io::Result<s::storage::log::checkpoint::Checkpoints<D>> { <s::storage::log::checkpoint::Checkpoints<D>>::open(a0, a1) }
fn f2210<D: s::storage::log::disk::Disk>(a0: D, a1: s::types::DirectoryId) -> std::io::Result<s::storage::log::checkpoint::Checkpoints<D>> { <s::storage::log::checkpoint::Checkpoints<D>>::open_read_only(a0, a1) }
fn f2211<'this, D: s::storage::log::disk::Disk>(a0: &'this s::storage::log::checkpoint::Checkpoints<D>) -> &'this [s::storage::log::checkpoint::CheckpointInfo] { <s::storage::log::checkpoint::Checkpoints<D>>::list(a0) }
fn f2212<'this, D: s::storage::log::disk::Disk>(a0: &'this s::storage::log::checkpoint::Checkpoints<D>) -> &'this [(String, u64, String)] { <s::storage::log::checkpoint::Checkpoints<D>>::bad(a0) }
fn f2213<'this, D: s::storage::log::disk::Disk>(a0: &'this s::storage::log::checkpoint::Checkpoints<D>) -> Option<&'this str> { <s::storage::log::checkpoint::Checkpoints<D>>::newer(a0) }
fn f2214<D: s::storage::log::disk::Disk>(a0: &s::storage::log::checkpoint::Checkpoints<D>, a1: s::types::LogIndex) -> std::io::Result<s::storage::log::checkpoint::CheckpointWriter<D>> { <s::storage::log::checkpoint::Checkpoints<D>>::create(a0, a1) }
fn f2215<D: s::storage::log::disk::Disk>(a0: &mut s::storage::log::checkpoint::Checkpoints<D>, a1: s::storage::log::checkpoint::CheckpointWriter<D>, a2: &s::storage::log::checkpoint::CheckpointSummary, a3: &[s::storage::log::EventRef]) -> std::io::Result<s::consensus::message::CheckpointId> { <s::storage::log::checkpoint::Checkpoints<D>>::finish(a0, a1, a2, a3) }
fn f2216<D: s::storage::log::disk::Disk>(a0: &s::storage::log::checkpoint::Checkpoints<D>, a1: &s::consensus::message::CheckpointId, a2: u64, a3: usize) -> Result<Vec<u8>, s::storage::log::checked_file::FileError> { <s::storage::log::checkpoint::Checkpoints<D>>::read(a0, a1, a2, a3) }
fn f2217<D: s::storage::log::disk::Disk>(a0: &s::storage::log::checkpoint::Checkpoints<D>, a1: &s::consensus::message::CheckpointId) -> Result<s::storage::log::checkpoint::CheckpointStream<<D as s::storage::log::disk::Disk>::File>, s::storage::log::checked_file::FileError> { <s::storage::log::checkpoint::Checkpoints<D>>::open_stream(a0, a1) }
fn f2218<D: s::storage::log::disk::Disk>(a0: &s::storage::log::checkpoint::Checkpoints<D>, a1: &s::consensus::message::CheckpointId) -> Result<Vec<s::storage::log::EventRef>, s::storage::log::checked_file::FileError> { <s::storage::log::checkpoint::Checkpoints<D>>::pending(a0, a1) }
fn f2219<D: s::storage::log::disk::Disk>(a0: &s::storage::log::checkpoint::Checkpoints<D>, a1: &s::consensus::message::CheckpointId) -> Result<(), s::storage::log::checked_file::FileError> { <s::storage::log::checkpoint::Checkpoints<D>>::verify(a0, a1) }
fn f2220<D: s::storage::log::disk::Disk>(a0: &mut s::storage::log::checkpoint::Checkpoints<D>, a1: s::types::LogIndex) -> std::io::Result<()> { <s::storage::log::checkpoint::Checkpoints<D>>::remove(a0, a1) }
fn f2221<D: s::storage::log::disk::Disk>(a0: &mut s::storage::log::checkpoint::Checkpoints<D>, a1: &str) -> std::io::Result<String> { <s::storage::log::checkpoint::Checkpoints<D>>::quarantine(a0, a1) }
fn f2222() { let _: &&str = &s::storage::log::checkpoint::DIR_NAME; }
fn f2223() { let _: &u32 = &s::storage::log::checkpoint::VERSION; }
fn f2224(a0: s::types::LogIndex) -> String { s::storage::log::checkpoint::file_name(a0) }
fn f2225(a0: &str) -> Option<s::types::LogIndex> { s::storage::log::checkpoint::index_of(a0) }
fn f2226(x: &s::storage::log::data_directory::DataDir) {
    if let s::storage::log::data_directory::DataDir { directory: a0, boot: a1, log_end: a2, replaced: a3, .. } = x { let _: *const s::types::DirectoryId = a0; let _: *const s::types::Boot = a1; let _: *const s::types::Lsn = a2; let _: *const bool = a3; }
}
fn f2227() { fn is<T: Send + Sync + std::fmt::Debug>() {} is::<s::storage::log::data_directory::DataDir>() }
fn f2228(a0: &std::path::Path, a1: s::types::ServerId) -> Result<s::storage::log::data_directory::DataDir, s::storage::log::data_directory::DirError> { <s::storage::log::data_directory::DataDir>::open(a0, a1) }
fn f2229(a0: &mut s::storage::log::data_directory::DataDir, a1: s::types::Lsn) -> Result<(), s::storage::log::data_directory::DirError> { <s::storage::log::data_directory::DataDir>::record_log_end(a0, a1) }
fn f2230(a0: &std::path::Path, a1: s::types::ServerId, a2: &str) -> Result<std::path::PathBuf, s::storage::log::data_directory::DirError> { <s::storage::log::data_directory::DataDir>::quarantine(a0, a1, a2) }
fn f2231(a0: &s::storage::log::data_directory::DataDir) -> s::storage::log::disk::RealDisk { <s::storage::log::data_directory::DataDir>::disk(a0) }
fn f2232(x: &s::storage::log::data_directory::DirError) {
    if let s::storage::log::data_directory::DirError::Taken { path: a0, .. } = x { let _: *const std::path::PathBuf = a0; }
    if let s::storage::log::data_directory::DirError::NotPermitted { path: a0, error: a1, .. } = x { let _: *const std::path::PathBuf = a0; let _: *const std::io::Error = a1; }
    if let s::storage::log::data_directory::DirError::OtherServer { path: a0, theirs: a1, ours: a2, .. } = x { let _: *const std::path::PathBuf = a0; let _: *const s::types::ServerId = a1; let _: *const s::types::ServerId = a2; }
    if let s::storage::log::data_directory::DirError::Damaged { path: a0, text: a1, .. } = x { let _: *const std::path::PathBuf = a0; let _: *const String = a1; }
    if let s::storage::log::data_directory::DirError::Unreadable { path: a0, .. } = x { let _: *const std::path::PathBuf = a0; }
    if let s::storage::log::data_directory::DirError::Io { path: a0, error: a1, .. } = x { let _: *const std::path::PathBuf = a0; let _: *const std::io::Error = a1; }
}
fn f2233() { fn is<T: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display>() {} is::<s::storage::log::data_directory::DirError>() }
fn f2234(x: &s::storage::log::data_directory::DirectoryIdentity) {
    if let s::storage::log::data_directory::DirectoryIdentity { server: a0, directory: a1, boot: a2, log_end: a3, replaced: a4, .. } = x { let _: *const s::types::ServerId = a0; let _: *const s::types::DirectoryId = a1; let _: *const s::types::Boot = a2; let _: *const s::types::Lsn = a3; let _: *const bool = a4; }
}
fn f2235() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::data_directory::DirectoryIdentity>() }
fn f2236(a0: &std::path::Path) -> Result<bool, s::storage::log::data_directory::DirError> { s::storage::log::data_directory::is_in_use(a0) }
fn f2237<D: s::storage::log::disk::Disk>(a0: &D, a1: &std::path::Path) -> Result<Option<s::storage::log::data_directory::DirectoryIdentity>, s::storage::log::data_directory::DirError> { s::storage::log::data_directory::read_identity(a0, a1) }
fn f2238<This: s::storage::log::disk::Disk>(a0: &This, a1: &str) -> std::io::Result<Vec<String>> { <This as s::storage::log::disk::Disk>::list(a0, a1) }
fn f2239<This: s::storage::log::disk::Disk>(a0: &This, a1: &str) -> std::io::Result<()> { <This as s::storage::log::disk::Disk>::create_folder(a0, a1) }
fn f2240<This: s::storage::log::disk::Disk>(a0: &This, a1: &str) -> std::io::Result<<This as s::storage::log::disk::Disk>::File> { <This as s::storage::log::disk::Disk>::create(a0, a1) }
fn f2241<This: s::storage::log::disk::Disk>(a0: &This, a1: &str) -> std::io::Result<<This as s::storage::log::disk::Disk>::File> { <This as s::storage::log::disk::Disk>::open(a0, a1) }
fn f2242<This: s::storage::log::disk::Disk>(a0: &This, a1: &str) -> std::io::Result<()> { <This as s::storage::log::disk::Disk>::remove(a0, a1) }
fn f2243<This: s::storage::log::disk::Disk>(a0: &This, a1: &str, a2: &str) -> std::io::Result<()> { <This as s::storage::log::disk::Disk>::rename(a0, a1, a2) }
fn f2244<This: s::storage::log::disk::Disk>(a0: &This, a1: &str, a2: &str) -> std::io::Result<()> { <This as s::storage::log::disk::Disk>::rename_folder(a0, a1, a2) }
fn f2245<This: s::storage::log::disk::Disk>(a0: &This, a1: &str) -> std::io::Result<()> { <This as s::storage::log::disk::Disk>::sync_dir(a0, a1) }
fn f2246<This: s::storage::log::disk::Disk>(a0: &This) -> std::io::Result<s::storage::log::disk::Space> { <This as s::storage::log::disk::Disk>::space(a0) }
fn f2247<This: s::storage::log::disk::Disk>(a0: &This, a1: &str) -> std::io::Result<s::storage::log::disk::FileStamp> { <This as s::storage::log::disk::Disk>::stamp(a0, a1) }
fn f2248<This: s::storage::log::disk::Disk>(a0: &This, a1: &str) -> std::io::Result<s::storage::log::disk::FileStamp> { <This as s::storage::log::disk::Disk>::dir_stamp(a0, a1) }
fn f2249<This: s::storage::log::disk::DiskFile>(a0: &This, a1: &mut [u8], a2: u64) -> std::io::Result<()> { <This as s::storage::log::disk::DiskFile>::read_at(a0, a1, a2) }
fn f2250<This: s::storage::log::disk::DiskFile>(a0: &This) { <This as s::storage::log::disk::DiskFile>::rest(a0) }
fn f2251<This: s::storage::log::disk::DiskFile>(a0: &This, a1: &[u8], a2: u64) -> std::io::Result<()> { <This as s::storage::log::disk::DiskFile>::write_at(a0, a1, a2) }
fn f2252<This: s::storage::log::disk::DiskFile>(a0: &This, a1: u64, a2: u64) -> std::io::Result<()> where This: std::marker::Sized { <This as s::storage::log::disk::DiskFile>::prewrite(a0, a1, a2) }
fn f2253<This: s::storage::log::disk::DiskFile>(a0: &This) -> std::io::Result<()> { <This as s::storage::log::disk::DiskFile>::sync_data(a0) }
fn f2254<This: s::storage::log::disk::DiskFile>(a0: &This) -> std::io::Result<u64> { <This as s::storage::log::disk::DiskFile>::size(a0) }
fn f2255<This: s::storage::log::disk::DiskFile>(a0: &This, a1: u64) -> std::io::Result<()> { <This as s::storage::log::disk::DiskFile>::set_size(a0, a1) }
fn f2256<This: s::storage::log::disk::DiskFile>(a0: &This) -> std::io::Result<s::storage::log::disk::FileStamp> { <This as s::storage::log::disk::DiskFile>::stamp(a0) }
fn f2257(x: &s::storage::log::disk::FileStamp) {
    if let s::storage::log::disk::FileStamp { .. } = x { }
}
fn f2258() { fn is<T: Clone + Copy + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::disk::FileStamp>() }
fn f2259(x: &s::storage::log::disk::RealDisk) {
    if let s::storage::log::disk::RealDisk { .. } = x { }
}
fn f2260() { fn is<T: Clone + Send + Sync + s::storage::log::disk::Disk + std::fmt::Debug>() {} is::<s::storage::log::disk::RealDisk>() }
fn f2261(a0: &std::path::Path) -> s::storage::log::disk::RealDisk { <s::storage::log::disk::RealDisk>::new(a0) }
fn f2262(x: &s::storage::log::disk::Space) {
    if let s::storage::log::disk::Space { free: a0, all: a1, .. } = x { let _: *const u64 = a0; let _: *const u64 = a1; }
}
fn f2263() { fn is<T: Clone + Copy + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::disk::Space>() }
fn f2264<D: s::storage::log::disk::Disk>(a0: &D, a1: &str) -> bool { s::storage::log::disk::has_unreadable(a0, a1) }
fn f2265(a0: &std::io::Error) -> bool { s::storage::log::disk::is_full(a0) }
fn f2266(a0: &std::io::Error) -> bool { s::storage::log::disk::is_unreadable(a0) }
fn f2267(x: &s::storage::log::disk::read_only::ReadOnlyDisk) {
    if let s::storage::log::disk::read_only::ReadOnlyDisk { .. } = x { }
}
fn f2268() { fn is<T: Clone + Send + Sync + s::storage::log::disk::Disk + std::fmt::Debug>() {} is::<s::storage::log::disk::read_only::ReadOnlyDisk>() }
fn f2269(a0: &std::path::Path) -> s::storage::log::disk::read_only::ReadOnlyDisk { <s::storage::log::disk::read_only::ReadOnlyDisk>::new(a0) }
fn f2270(x: &s::storage::log::disk::read_only::ReadOnlyFile) {
    if let s::storage::log::disk::read_only::ReadOnlyFile { .. } = x { }
}
fn f2271() { fn is<T: Send + Sync + s::storage::log::disk::DiskFile + std::fmt::Debug>() {} is::<s::storage::log::disk::read_only::ReadOnlyFile>() }
fn f2272<F: s::storage::log::disk::DiskFile>(a0: &F, a1: &mut [u8], a2: u64) -> std::io::Result<()> { s::storage::log::disk::read_with_retry(a0, a1, a2) }
fn f2273(x: &s::storage::log::disk::simulated::SimDisk) {
    if let s::storage::log::disk::simulated::SimDisk { .. } = x { }
}
fn f2274() { fn is<T: Clone + Default + Send + Sync + s::storage::log::disk::Disk + std::fmt::Debug>() {} is::<s::storage::log::disk::simulated::SimDisk>() }
fn f2275(a0: &s::storage::log::disk::simulated::SimDisk, a1: &str) -> Option<u64> { <s::storage::log::disk::simulated::SimDisk>::size_of(a0, a1) }
fn f2276(a0: &s::storage::log::disk::simulated::SimDisk, a1: &str, a2: u64) -> bool { <s::storage::log::disk::simulated::SimDisk>::is_durable(a0, a1, a2) }
fn f2277(a0: &s::storage::log::disk::simulated::SimDisk, a1: &str, a2: u64) -> bool { <s::storage::log::disk::simulated::SimDisk>::has_data_from(a0, a1, a2) }
fn f2278(a0: &s::storage::log::disk::simulated::SimDisk) -> usize { <s::storage::log::disk::simulated::SimDisk>::handles_max(a0) }
fn f2279(a0: &s::storage::log::disk::simulated::SimDisk, a1: &mut s::util::rng::Rng) { <s::storage::log::disk::simulated::SimDisk>::forget_unwritten(a0, a1) }
fn f2280(a0: &s::storage::log::disk::simulated::SimDisk) { <s::storage::log::disk::simulated::SimDisk>::write_back(a0) }
fn f2281(a0: &s::storage::log::disk::simulated::SimDisk) { <s::storage::log::disk::simulated::SimDisk>::lose_unsynced(a0) }
fn f2282(a0: &s::storage::log::disk::simulated::SimDisk, a1: &str, a2: u64, a3: u32) -> bool { <s::storage::log::disk::simulated::SimDisk>::flip_bit(a0, a1, a2, a3) }
fn f2283(a0: &s::storage::log::disk::simulated::SimDisk, a1: &str, a2: u64) -> bool { <s::storage::log::disk::simulated::SimDisk>::lose_page(a0, a1, a2) }
fn f2284(a0: &s::storage::log::disk::simulated::SimDisk, a1: u32, a2: u32) { <s::storage::log::disk::simulated::SimDisk>::fail_reads(a0, a1, a2) }
fn f2285(a0: &s::storage::log::disk::simulated::SimDisk) { <s::storage::log::disk::simulated::SimDisk>::lose_first_pages(a0) }
fn f2286() -> s::storage::log::disk::simulated::SimDisk { <s::storage::log::disk::simulated::SimDisk>::new() }
fn f2287(a0: &s::storage::log::disk::simulated::SimDisk) { <s::storage::log::disk::simulated::SimDisk>::kill(a0) }
fn f2288(a0: &s::storage::log::disk::simulated::SimDisk, a1: &mut s::util::rng::Rng) { <s::storage::log::disk::simulated::SimDisk>::power_cut(a0, a1) }
fn f2289(a0: &s::storage::log::disk::simulated::SimDisk, a1: u32) { <s::storage::log::disk::simulated::SimDisk>::fail_syncs(a0, a1) }
fn f2290(a0: &s::storage::log::disk::simulated::SimDisk, a1: u64) { <s::storage::log::disk::simulated::SimDisk>::stop_after(a0, a1) }
fn f2291(a0: &s::storage::log::disk::simulated::SimDisk, a1: Option<u64>) { <s::storage::log::disk::simulated::SimDisk>::set_space(a0, a1) }
fn f2292(a0: &s::storage::log::disk::simulated::SimDisk) -> u64 { <s::storage::log::disk::simulated::SimDisk>::used(a0) }
fn f2293(a0: &s::storage::log::disk::simulated::SimDisk) -> u64 { <s::storage::log::disk::simulated::SimDisk>::syncs(a0) }
fn f2294(a0: &s::storage::log::disk::simulated::SimDisk) -> u64 { <s::storage::log::disk::simulated::SimDisk>::bytes_written(a0) }
fn f2295(a0: &s::storage::log::disk::simulated::SimDisk, a1: &str) -> Option<Vec<u8>> { <s::storage::log::disk::simulated::SimDisk>::contents(a0, a1) }
fn f2296(a0: &s::storage::log::disk::simulated::SimDisk) -> s::storage::log::disk::simulated::SimDisk { <s::storage::log::disk::simulated::SimDisk>::copy(a0) }
fn f2297(x: &s::storage::log::disk::simulated::SimFile) {
    if let s::storage::log::disk::simulated::SimFile { .. } = x { }
}
fn f2298() { fn is<T: Clone + Send + Sync + s::storage::log::disk::DiskFile + std::fmt::Debug>() {} is::<s::storage::log::disk::simulated::SimFile>() }
fn f2299<F: s::storage::log::disk::DiskFile>(a0: &F, a1: u64, a2: u64) -> std::io::Result<()> { s::storage::log::disk::write_zeros(a0, a1, a2) }
fn f2300(x: &s::storage::log::index::entries::EntryIndex) {
    if let s::storage::log::index::entries::EntryIndex { .. } = x { }
}
fn f2301() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::index::entries::EntryIndex>() }
fn f2302(a0: &mut s::storage::log::index::entries::EntryIndex, a1: s::storage::log::segment::Segment) { <s::storage::log::index::entries::EntryIndex>::put_segment(a0, a1) }
fn f2303(a0: &s::storage::log::index::entries::EntryIndex, a1: s::types::Lsn) -> Option<s::storage::log::segment::Segment> { <s::storage::log::index::entries::EntryIndex>::segment_of(a0, a1) }
fn f2304(a0: &s::storage::log::index::entries::EntryIndex) -> Vec<s::storage::log::segment::Segment> { <s::storage::log::index::entries::EntryIndex>::segments(a0) }
fn f2305(a0: &s::storage::log::index::entries::EntryIndex, a1: s::storage::log::segment::Segment) -> bool { <s::storage::log::index::entries::EntryIndex>::has_segment(a0, a1) }
fn f2306(a0: &mut s::storage::log::index::entries::EntryIndex, a1: s::types::GroupId, a2: s::types::LogIndex, a3: s::types::Lsn) { <s::storage::log::index::entries::EntryIndex>::put(a0, a1, a2, a3) }
fn f2307(a0: &mut s::storage::log::index::entries::EntryIndex, a1: s::types::GroupId, a2: s::types::LogIndex, a3: s::types::Lsn) { <s::storage::log::index::entries::EntryIndex>::fill(a0, a1, a2, a3) }
fn f2308(a0: &mut s::storage::log::index::entries::EntryIndex, a1: s::types::GroupId, a2: s::types::LogIndex) { <s::storage::log::index::entries::EntryIndex>::mark_lost(a0, a1, a2) }
fn f2309(a0: &mut s::storage::log::index::entries::EntryIndex, a1: s::types::GroupId, a2: s::types::LogIndex) { <s::storage::log::index::entries::EntryIndex>::truncate(a0, a1, a2) }
fn f2310(a0: &s::storage::log::index::entries::EntryIndex, a1: s::types::GroupId) -> Option<(s::storage::log::segment::Segment, s::types::LogIndex, s::types::LogIndex)> { <s::storage::log::index::entries::EntryIndex>::next_unindexed(a0, a1) }
fn f2311(a0: &s::storage::log::index::entries::EntryIndex, a1: s::types::GroupId, a2: s::storage::log::segment::Segment) -> s::types::LogIndex { <s::storage::log::index::entries::EntryIndex>::last_in(a0, a1, a2) }
fn f2312(a0: &mut s::storage::log::index::entries::EntryIndex, a1: s::types::GroupId, a2: s::types::LogIndex) { <s::storage::log::index::entries::EntryIndex>::restart(a0, a1, a2) }
fn f2313(a0: &mut s::storage::log::index::entries::EntryIndex, a1: s::types::Lsn) { <s::storage::log::index::entries::EntryIndex>::set_log_start(a0, a1) }
fn f2314(a0: &s::storage::log::index::entries::EntryIndex) -> Option<s::types::Lsn> { <s::storage::log::index::entries::EntryIndex>::obsolete_before(a0) }
fn f2315(a0: &s::storage::log::index::entries::EntryIndex) -> u64 { <s::storage::log::index::entries::EntryIndex>::changes(a0) }
fn f2316(a0: &s::storage::log::index::entries::EntryIndex) -> u64 { <s::storage::log::index::entries::EntryIndex>::generation(a0) }
fn f2317(a0: &mut s::storage::log::index::entries::EntryIndex, a1: s::storage::log::index::entries::IndexedSegment, a2: u64) { <s::storage::log::index::entries::EntryIndex>::put_indexed(a0, a1, a2) }
fn f2318(a0: &mut s::storage::log::index::entries::EntryIndex, a1: s::storage::log::segment::Segment) { <s::storage::log::index::entries::EntryIndex>::mark_index_lost(a0, a1) }
fn f2319(a0: &mut s::storage::log::index::entries::EntryIndex, a1: s::types::Lsn) { <s::storage::log::index::entries::EntryIndex>::remove_before(a0, a1) }
fn f2320(a0: &s::storage::log::index::entries::EntryIndex) -> (impl std::iter::Iterator<Item = s::types::GroupId>) { <s::storage::log::index::entries::EntryIndex>::groups(a0) }
fn f2321(a0: &s::storage::log::index::entries::EntryIndex, a1: s::types::GroupId) -> s::types::LogIndex { <s::storage::log::index::entries::EntryIndex>::first(a0, a1) }
fn f2322(a0: &s::storage::log::index::entries::EntryIndex, a1: s::types::GroupId) -> Option<s::types::LogIndex> { <s::storage::log::index::entries::EntryIndex>::last_indexed(a0, a1) }
fn f2323(a0: &s::storage::log::index::entries::EntryIndex, a1: s::types::GroupId, a2: s::types::LogIndex) -> Vec<s::storage::log::index::entries::IndexedSegment> { <s::storage::log::index::entries::EntryIndex>::indexed_after(a0, a1, a2) }
fn f2324(a0: &s::storage::log::index::entries::EntryIndex, a1: s::storage::log::segment::Segment) -> Option<s::storage::log::index::entries::IndexedSegment> { <s::storage::log::index::entries::EntryIndex>::indexed_segment(a0, a1) }
fn f2325(a0: &s::storage::log::index::entries::EntryIndex) -> Vec<s::storage::log::index::entries::IndexedSegment> { <s::storage::log::index::entries::EntryIndex>::stale(a0) }
fn f2326(a0: &s::storage::log::index::entries::EntryIndex, a1: s::types::GroupId, a2: s::types::LogIndex, a3: s::types::LogIndex, a4: usize) -> s::storage::log::index::entries::Lookup { <s::storage::log::index::entries::EntryIndex>::lookup(a0, a1, a2, a3, a4) }
fn f2327(a0: &s::storage::log::index::entries::EntryIndex, a1: s::types::GroupId, a2: s::types::LogIndex) -> Option<s::types::Lsn> { <s::storage::log::index::entries::EntryIndex>::find(a0, a1, a2) }
fn f2328(a0: &s::storage::log::index::entries::EntryIndex) -> usize { <s::storage::log::index::entries::EntryIndex>::memory_usage(a0) }
fn f2329(x: &s::storage::log::index::entries::IndexedSegment) {
    if let s::storage::log::index::entries::IndexedSegment { segment: a0, group: a1, first: a2, last: a3, .. } = x { let _: *const s::storage::log::segment::Segment = a0; let _: *const s::types::GroupId = a1; let _: *const s::types::LogIndex = a2; let _: *const s::types::LogIndex = a3; }
}
fn f2330() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::index::entries::IndexedSegment>() }
fn f2331(a0: &s::storage::log::index::entries::IndexedSegment) -> bool { <s::storage::log::index::entries::IndexedSegment>::has_entries(a0) }
fn f2332(x: &s::storage::log::index::entries::Lookup) {
    if let s::storage::log::index::entries::Lookup::Nothing { .. } = x { }
    if let s::storage::log::index::entries::Lookup::Places { 0: a0, .. } = x { let _: *const Vec<s::types::Lsn> = a0; }
    if let s::storage::log::index::entries::Lookup::Holes { 0: a0, 1: a1, .. } = x { let _: *const Vec<s::types::LogIndex> = a0; let _: *const s::types::Lsn = a1; }
    if let s::storage::log::index::entries::Lookup::InFile { 0: a0, 1: a1, .. } = x { let _: *const s::storage::log::index::entries::IndexedSegment = a0; let _: *const std::collections::BTreeMap<s::types::LogIndex, Option<s::types::Lsn>> = a1; }
}
fn f2333() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::index::entries::Lookup>() }
fn f2334(x: &s::storage::log::index::entries::SharedIndex) {
    if let s::storage::log::index::entries::SharedIndex { .. } = x { }
}
fn f2335() { fn is<T: Clone + Default + Send + Sync + std::fmt::Debug>() {} is::<s::storage::log::index::entries::SharedIndex>() }
fn f2336(a0: s::storage::log::index::entries::EntryIndex) -> s::storage::log::index::entries::SharedIndex { <s::storage::log::index::entries::SharedIndex>::new(a0) }
fn f2337<'this>(a0: &'this s::storage::log::index::entries::SharedIndex) -> std::sync::RwLockReadGuard<'this, s::storage::log::index::entries::EntryIndex> { <s::storage::log::index::entries::SharedIndex>::read(a0) }
fn f2338<'this>(a0: &'this s::storage::log::index::entries::SharedIndex) -> std::sync::RwLockWriteGuard<'this, s::storage::log::index::entries::EntryIndex> { <s::storage::log::index::entries::SharedIndex>::write(a0) }
fn f2339(a0: &s::storage::log::index::entries::SharedIndex, a1: s::storage::log::segment::Segment) { <s::storage::log::index::entries::SharedIndex>::mark_index_lost(a0, a1) }
fn f2340(a0: &s::storage::log::index::entries::SharedIndex) -> Vec<s::storage::log::segment::Segment> { <s::storage::log::index::entries::SharedIndex>::lost_indexes(a0) }
fn f2341(a0: &s::storage::log::index::entries::SharedIndex, a1: s::types::GroupId) -> Vec<s::types::LogIndex> { <s::storage::log::index::entries::SharedIndex>::holes(a0, a1) }
fn f2342<F>(x: &s::storage::log::index::file::IndexFile<F>) {
    if let s::storage::log::index::file::IndexFile { .. } = x { }
}
fn f2343<F: s::storage::log::disk::DiskFile, D: s::storage::log::disk::Disk<File = F>>(a0: &D, a1: s::types::DirectoryId, a2: s::storage::log::segment::Segment) -> Result<s::storage::log::index::file::IndexFile<F>, s::storage::log::checked_file::FileError> { <s::storage::log::index::file::IndexFile<F>>::open(a0, a1, a2) }
fn f2344<'this, F: s::storage::log::disk::DiskFile>(a0: &'this s::storage::log::index::file::IndexFile<F>) -> &'this s::storage::log::index::file::IndexFileHeader { <s::storage::log::index::file::IndexFile<F>>::header(a0) }
fn f2345<F: s::storage::log::disk::DiskFile>(a0: &mut s::storage::log::index::file::IndexFile<F>) -> Result<(), s::storage::log::checked_file::FileError> { <s::storage::log::index::file::IndexFile<F>>::verify(a0) }
fn f2346<F: s::storage::log::disk::DiskFile>(a0: &mut s::storage::log::index::file::IndexFile<F>, a1: s::types::LogIndex, a2: usize) -> Result<Vec<s::types::Lsn>, s::storage::log::checked_file::FileError> { <s::storage::log::index::file::IndexFile<F>>::positions(a0, a1, a2) }
fn f2347<F: s::storage::log::disk::DiskFile>(a0: &mut s::storage::log::index::file::IndexFile<F>, a1: s::types::RoomId) -> Result<Option<s::storage::log::index::file::RoomRow>, s::storage::log::checked_file::FileError> { <s::storage::log::index::file::IndexFile<F>>::room(a0, a1) }
fn f2348<F: s::storage::log::disk::DiskFile>(a0: &mut s::storage::log::index::file::IndexFile<F>) -> Result<Vec<(s::types::RoomId, s::types::Position, s::types::Seq)>, s::storage::log::checked_file::FileError> { <s::storage::log::index::file::IndexFile<F>>::rooms_after(a0) }
fn f2349<F: s::storage::log::disk::DiskFile>(a0: &mut s::storage::log::index::file::IndexFile<F>, a1: &s::storage::log::index::file::RoomRow, a2: u32, a3: usize) -> Result<Vec<s::storage::log::index::file::IndexFileEvent>, s::storage::log::checked_file::FileError> { <s::storage::log::index::file::IndexFile<F>>::events(a0, a1, a2, a3) }
fn f2350<F: s::storage::log::disk::DiskFile>(a0: &mut s::storage::log::index::file::IndexFile<F>, a1: &s::storage::log::index::file::RoomRow, a2: u32) -> Result<u32, s::storage::log::checked_file::FileError> { <s::storage::log::index::file::IndexFile<F>>::messages_before(a0, a1, a2) }
fn f2351<F: s::storage::log::disk::DiskFile>(a0: &mut s::storage::log::index::file::IndexFile<F>, a1: &s::storage::log::index::file::RoomRow, a2: u64) -> Result<Option<u32>, s::storage::log::checked_file::FileError> { <s::storage::log::index::file::IndexFile<F>>::message(a0, a1, a2) }
fn f2352<F: s::storage::log::disk::DiskFile>(a0: &mut s::storage::log::index::file::IndexFile<F>, a1: &s::storage::log::index::file::RoomRow, a2: s::types::LogIndex) -> Result<u32, s::storage::log::checked_file::FileError> { <s::storage::log::index::file::IndexFile<F>>::events_up_to(a0, a1, a2) }
fn f2353(x: &s::storage::log::index::file::IndexFileEvent) {
    if let s::storage::log::index::file::IndexFileEvent { index: a0, part: a1, message: a2, .. } = x { let _: *const s::types::LogIndex = a0; let _: *const s::types::Part = a1; let _: *const bool = a2; }
}
fn f2354() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::index::file::IndexFileEvent>() }
fn f2355(x: &s::storage::log::index::file::IndexFileHeader) {
    if let s::storage::log::index::file::IndexFileHeader { indexed: a0, digest: a1, age_ms: a2, .. } = x { let _: *const s::storage::log::index::entries::IndexedSegment = a0; let _: *const u64 = a1; let _: *const u64 = a2; }
}
fn f2356() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::index::file::IndexFileHeader>() }
fn f2357(x: &s::storage::log::index::file::IndexFileWriter) {
    if let s::storage::log::index::file::IndexFileWriter { .. } = x { }
}
fn f2358() { fn is<T: Clone + Send + Sync + std::fmt::Debug>() {} is::<s::storage::log::index::file::IndexFileWriter>() }
fn f2359(a0: s::storage::log::segment::Segment, a1: s::types::GroupId, a2: s::types::LogIndex, a3: (impl std::iter::IntoIterator<Item = (s::types::RoomId, s::types::Position, s::types::Seq)>)) -> s::storage::log::index::file::IndexFileWriter { <s::storage::log::index::file::IndexFileWriter>::new(a0, a1, a2, a3) }
fn f2360(a0: &mut s::storage::log::index::file::IndexFileWriter, a1: s::types::LogIndex, a2: s::types::Lsn) { <s::storage::log::index::file::IndexFileWriter>::entry(a0, a1, a2) }
fn f2361(a0: &mut s::storage::log::index::file::IndexFileWriter, a1: &s::storage::log::EventRef) { <s::storage::log::index::file::IndexFileWriter>::event(a0, a1) }
fn f2362(a0: &s::storage::log::index::file::IndexFileWriter) -> std::collections::BTreeMap<s::types::RoomId, (s::types::Position, s::types::Seq)> { <s::storage::log::index::file::IndexFileWriter>::ends(a0) }
fn f2363(a0: &s::storage::log::index::file::IndexFileWriter) -> usize { <s::storage::log::index::file::IndexFileWriter>::entries(a0) }
fn f2364<D: s::storage::log::disk::Disk>(a0: s::storage::log::index::file::IndexFileWriter, a1: &D, a2: s::types::DirectoryId, a3: u64, a4: u64) -> std::io::Result<s::storage::log::index::entries::IndexedSegment> { <s::storage::log::index::file::IndexFileWriter>::finish(a0, a1, a2, a3, a4) }
fn f2365(x: &s::storage::log::index::file::RoomRow) {
    if let s::storage::log::index::file::RoomRow { room: a0, position: a1, messages: a2, items: a3, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::types::Position = a1; let _: *const s::types::Seq = a2; let _: *const u32 = a3; }
}
fn f2366() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::index::file::RoomRow>() }
fn f2367() { let _: &u32 = &s::storage::log::index::file::VERSION; }
fn f2368(a0: &str) -> Option<s::types::Lsn> { s::storage::log::index::file::base_of(a0) }
fn f2369(a0: s::types::Lsn) -> String { s::storage::log::index::file::file_name(a0) }
fn f2370<D: s::storage::log::disk::Disk>(a0: &D, a1: s::types::DirectoryId, a2: &s::storage::log::index::entries::SharedIndex, a3: s::storage::log::index::entries::IndexedSegment) -> Result<(), s::storage::log::checked_file::FileError> { s::storage::log::index::file::rewrite_index_file(a0, a1, a2, a3) }
fn f2371() { let _: &usize = &s::storage::log::index::packed::CHUNK; }
fn f2372<'a, N>(x: &s::storage::log::index::packed::PackedIter<'a, N>) {
    if let s::storage::log::index::packed::PackedIter { .. } = x { }
}
fn f2373<N>(x: &s::storage::log::index::packed::PackedNumbers<N>) {
    if let s::storage::log::index::packed::PackedNumbers { .. } = x { }
}
fn f2374<N: Default>() -> s::storage::log::index::packed::PackedNumbers<N> { <s::storage::log::index::packed::PackedNumbers<N>>::new() }
fn f2375<N: Default>(a0: &s::storage::log::index::packed::PackedNumbers<N>) -> usize { <s::storage::log::index::packed::PackedNumbers<N>>::len(a0) }
fn f2376<N: Default>(a0: &s::storage::log::index::packed::PackedNumbers<N>) -> bool { <s::storage::log::index::packed::PackedNumbers<N>>::is_empty(a0) }
fn f2377<N: Default>(a0: &s::storage::log::index::packed::PackedNumbers<N>) -> Option<u64> { <s::storage::log::index::packed::PackedNumbers<N>>::last(a0) }
fn f2378<N: Default>(a0: &mut s::storage::log::index::packed::PackedNumbers<N>, a1: u64) { <s::storage::log::index::packed::PackedNumbers<N>>::push(a0, a1) }
fn f2379<N: Default>(a0: &s::storage::log::index::packed::PackedNumbers<N>, a1: usize) -> Option<u64> { <s::storage::log::index::packed::PackedNumbers<N>>::get(a0, a1) }
fn f2380<'this, N: Default>(a0: &'this s::storage::log::index::packed::PackedNumbers<N>, a1: usize) -> s::storage::log::index::packed::PackedIter<'this, N> { <s::storage::log::index::packed::PackedNumbers<N>>::iter_from(a0, a1) }
fn f2381<N: Default>(a0: &s::storage::log::index::packed::PackedNumbers<N>, a1: u64) -> usize { <s::storage::log::index::packed::PackedNumbers<N>>::lower_bound(a0, a1) }
fn f2382<N: Default>(a0: &mut s::storage::log::index::packed::PackedNumbers<N>, a1: usize) { <s::storage::log::index::packed::PackedNumbers<N>>::truncate(a0, a1) }
fn f2383<N: Default>(a0: &mut s::storage::log::index::packed::PackedNumbers<N>, a1: usize) -> usize { <s::storage::log::index::packed::PackedNumbers<N>>::drop_front(a0, a1) }
fn f2384<'this, N: Default>(a0: &'this s::storage::log::index::packed::PackedNumbers<N>, a1: usize) -> Option<&'this N> { <s::storage::log::index::packed::PackedNumbers<N>>::note(a0, a1) }
fn f2385<'this, N: Default>(a0: &'this mut s::storage::log::index::packed::PackedNumbers<N>) -> Option<&'this mut N> { <s::storage::log::index::packed::PackedNumbers<N>>::last_note(a0) }
fn f2386<N: Default>(a0: &s::storage::log::index::packed::PackedNumbers<N>, a1: (impl Fn(&N) -> bool)) -> usize { <s::storage::log::index::packed::PackedNumbers<N>>::chunks_with(a0, a1) }
fn f2387<N: Default>(a0: &s::storage::log::index::packed::PackedNumbers<N>) -> usize { <s::storage::log::index::packed::PackedNumbers<N>>::memory_usage(a0) }
fn f2388(x: &s::storage::log::index::rooms::IndexedEvent) {
    if let s::storage::log::index::rooms::IndexedEvent { position: a0, seq: a1, group: a2, index: a3, part: a4, .. } = x { let _: *const s::types::Position = a0; let _: *const s::types::Seq = a1; let _: *const s::types::GroupId = a2; let _: *const s::types::LogIndex = a3; let _: *const s::types::Part = a4; }
}
fn f2389() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::index::rooms::IndexedEvent>() }
fn f2390(x: &s::storage::log::index::rooms::RoomIndex) {
    if let s::storage::log::index::rooms::RoomIndex { .. } = x { }
}
fn f2391() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::storage::log::index::rooms::RoomIndex>() }
fn f2392(a0: &mut s::storage::log::index::rooms::RoomIndex, a1: (impl std::iter::IntoIterator<Item = (s::types::RoomId, s::types::Position, s::types::Seq)>)) { <s::storage::log::index::rooms::RoomIndex>::seed(a0, a1) }
fn f2393(a0: &mut s::storage::log::index::rooms::RoomIndex, a1: &s::storage::log::EventRef) { <s::storage::log::index::rooms::RoomIndex>::put(a0, a1) }
fn f2394(a0: &mut s::storage::log::index::rooms::RoomIndex, a1: s::types::GroupId, a2: s::types::LogIndex) { <s::storage::log::index::rooms::RoomIndex>::evict(a0, a1, a2) }
fn f2395(a0: &s::storage::log::index::rooms::RoomIndex, a1: s::types::RoomId) -> s::types::GroupId { <s::storage::log::index::rooms::RoomIndex>::group(a0, a1) }
fn f2396(a0: &s::storage::log::index::rooms::RoomIndex, a1: s::types::RoomId) -> (s::types::Position, s::types::Seq) { <s::storage::log::index::rooms::RoomIndex>::first(a0, a1) }
fn f2397(a0: &s::storage::log::index::rooms::RoomIndex, a1: s::types::RoomId) -> (s::types::Position, s::types::Seq) { <s::storage::log::index::rooms::RoomIndex>::next(a0, a1) }
fn f2398(a0: &s::storage::log::index::rooms::RoomIndex, a1: s::types::RoomId, a2: s::types::LogIndex) -> s::types::Position { <s::storage::log::index::rooms::RoomIndex>::first_after(a0, a1, a2) }
fn f2399(a0: &s::storage::log::index::rooms::RoomIndex, a1: s::types::RoomId, a2: s::types::Position) -> s::types::Seq { <s::storage::log::index::rooms::RoomIndex>::messages_before(a0, a1, a2) }
fn f2400(a0: &s::storage::log::index::rooms::RoomIndex, a1: s::types::RoomId, a2: s::types::Seq) -> Option<s::types::Position> { <s::storage::log::index::rooms::RoomIndex>::position_of(a0, a1, a2) }
fn f2401(a0: &s::storage::log::index::rooms::RoomIndex, a1: s::types::RoomId, a2: s::types::Position, a3: usize) -> Vec<s::storage::log::index::rooms::IndexedEvent> { <s::storage::log::index::rooms::RoomIndex>::range(a0, a1, a2, a3) }
fn f2402(a0: &s::storage::log::index::rooms::RoomIndex) -> usize { <s::storage::log::index::rooms::RoomIndex>::memory_usage(a0) }
fn f2403<F>(x: &s::storage::log::index::search::SearchIndexFile<F>) {
    if let s::storage::log::index::search::SearchIndexFile { .. } = x { }
}
fn f2404<F: s::storage::log::disk::DiskFile, D: s::storage::log::disk::Disk<File = F>>(a0: &D, a1: s::types::DirectoryId, a2: s::storage::log::segment::Segment) -> Result<s::storage::log::index::search::SearchIndexFile<F>, s::storage::log::checked_file::FileError> { <s::storage::log::index::search::SearchIndexFile<F>>::open(a0, a1, a2) }
fn f2405<F: s::storage::log::disk::DiskFile>(a0: &mut s::storage::log::index::search::SearchIndexFile<F>, a1: &[s::protocol::wire::search::SearchTerm]) -> Result<Vec<(s::types::LogIndex, s::types::LogIndex)>, s::storage::log::checked_file::FileError> { <s::storage::log::index::search::SearchIndexFile<F>>::buckets(a0, a1) }
fn f2406(x: &s::storage::log::index::search::SearchIndexWriter) {
    if let s::storage::log::index::search::SearchIndexWriter { .. } = x { }
}
fn f2407() { fn is<T: Clone + Send + Sync + std::fmt::Debug>() {} is::<s::storage::log::index::search::SearchIndexWriter>() }
fn f2408(a0: s::storage::log::index::entries::IndexedSegment) -> s::storage::log::index::search::SearchIndexWriter { <s::storage::log::index::search::SearchIndexWriter>::new(a0) }
fn f2409(a0: &mut s::storage::log::index::search::SearchIndexWriter, a1: s::types::LogIndex, a2: &[u8]) { <s::storage::log::index::search::SearchIndexWriter>::entry(a0, a1, a2) }
fn f2410<D: s::storage::log::disk::Disk>(a0: s::storage::log::index::search::SearchIndexWriter, a1: &D, a2: s::types::DirectoryId) -> std::io::Result<()> { <s::storage::log::index::search::SearchIndexWriter>::finish(a0, a1, a2) }
fn f2411(a0: &str) -> Option<s::types::Lsn> { s::storage::log::index::search::base_of(a0) }
fn f2412(a0: s::types::Lsn) -> String { s::storage::log::index::search::file_name(a0) }
fn f2413<D: s::storage::log::disk::Disk>(x: &s::storage::log::reader::LogReader<D>) {
    if let s::storage::log::reader::LogReader { .. } = x { }
}
fn f2414<D: s::storage::log::disk::Disk>(a0: &mut s::storage::log::reader::LogReader<D>, a1: s::types::GroupId, a2: s::types::LogIndex, a3: Option<s::types::Lsn>, a4: u32) -> std::io::Result<Option<bool>> { <s::storage::log::reader::LogReader<D>>::follows(a0, a1, a2, a3, a4) }
fn f2415<D: s::storage::log::disk::Disk>(a0: &s::storage::log::reader::LogReader<D>) -> s::storage::log::reader::LogReader<D> { <s::storage::log::reader::LogReader<D>>::fork(a0) }
fn f2416<'this, D: s::storage::log::disk::Disk>(a0: &'this s::storage::log::reader::LogReader<D>) -> &'this s::storage::log::index::entries::SharedIndex { <s::storage::log::reader::LogReader<D>>::shared(a0) }
fn f2417<D: s::storage::log::disk::Disk>(a0: &mut s::storage::log::reader::LogReader<D>, a1: s::types::GroupId, a2: s::types::LogIndex, a3: s::types::Lsn) -> std::io::Result<Option<s::consensus::message::Entry>> { <s::storage::log::reader::LogReader<D>>::entry_at(a0, a1, a2, a3) }
fn f2418<D: s::storage::log::disk::Disk>(a0: &mut s::storage::log::reader::LogReader<D>, a1: (impl std::iter::IntoIterator<Item = (s::types::RoomId, s::types::Position, s::types::Seq)>), a2: &[s::storage::log::EventRef]) { <s::storage::log::reader::LogReader<D>>::seed(a0, a1, a2) }
fn f2419<D: s::storage::log::disk::Disk>(a0: &mut s::storage::log::reader::LogReader<D>, a1: &[s::storage::log::EventRef]) { <s::storage::log::reader::LogReader<D>>::index(a0, a1) }
fn f2420<D: s::storage::log::disk::Disk>(a0: &mut s::storage::log::reader::LogReader<D>, a1: s::types::LogIndex) { <s::storage::log::reader::LogReader<D>>::trim(a0, a1) }
fn f2421<D: s::storage::log::disk::Disk>(a0: &s::storage::log::reader::LogReader<D>) -> usize { <s::storage::log::reader::LogReader<D>>::memory_usage(a0) }
fn f2422<D: s::storage::log::disk::Disk>(a0: &mut s::storage::log::reader::LogReader<D>, a1: &s::storage::log::ReadRequest) -> std::io::Result<s::storage::log::ReadResponse> { <s::storage::log::reader::LogReader<D>>::read(a0, a1) }
fn f2423(x: &s::storage::log::reader::queue::ReaderJob) {
    if let s::storage::log::reader::queue::ReaderJob::Index { 0: a0, .. } = x { let _: *const Vec<s::storage::log::EventRef> = a0; }
    if let s::storage::log::reader::queue::ReaderJob::Seed { 0: a0, .. } = x { let _: *const Vec<(s::types::RoomId, s::types::Position, s::types::Seq)> = a0; }
    if let s::storage::log::reader::queue::ReaderJob::Trim { 0: a0, .. } = x { let _: *const s::types::LogIndex = a0; }
    if let s::storage::log::reader::queue::ReaderJob::Read { 0: a0, .. } = x { let _: *const s::storage::log::ReadRequest = a0; }
}
fn f2424() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::reader::queue::ReaderJob>() }
fn f2425(x: &s::storage::log::reader::queue::ReaderQueue) {
    if let s::storage::log::reader::queue::ReaderQueue { .. } = x { }
}
fn f2426() { fn is<T: Default + Send + Sync + std::fmt::Debug>() {} is::<s::storage::log::reader::queue::ReaderQueue>() }
fn f2427(a0: &mut s::storage::log::reader::queue::ReaderQueue, a1: s::storage::log::reader::queue::ReaderJob) { <s::storage::log::reader::queue::ReaderQueue>::push(a0, a1) }
fn f2428(a0: &mut s::storage::log::reader::queue::ReaderQueue, a1: s::storage::log::reader::queue::ReaderJob) { <s::storage::log::reader::queue::ReaderQueue>::put_back(a0, a1) }
fn f2429(a0: &s::storage::log::reader::queue::ReaderQueue) -> bool { <s::storage::log::reader::queue::ReaderQueue>::is_due(a0) }
fn f2430(a0: &s::storage::log::reader::queue::ReaderQueue) -> bool { <s::storage::log::reader::queue::ReaderQueue>::is_read(a0) }
fn f2431(a0: &mut s::storage::log::reader::queue::ReaderQueue) -> Option<s::storage::log::reader::queue::ReaderJob> { <s::storage::log::reader::queue::ReaderQueue>::pop(a0) }
fn f2432(a0: &s::storage::log::reader::queue::ReaderQueue) -> usize { <s::storage::log::reader::queue::ReaderQueue>::len(a0) }
fn f2433(a0: &s::storage::log::reader::queue::ReaderQueue) -> bool { <s::storage::log::reader::queue::ReaderQueue>::is_empty(a0) }
fn f2434(x: &s::storage::log::recovery::LogOptions) {
    if let s::storage::log::recovery::LogOptions { segment_size: a0, groups: a1, reached: a2, checkpoint: a3, .. } = x { let _: *const u64 = a0; let _: *const Vec<s::types::GroupId> = a1; let _: *const s::types::Lsn = a2; let _: *const Option<s::consensus::message::LogPosition> = a3; }
}
fn f2435() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::recovery::LogOptions>() }
fn f2436(x: &s::storage::log::recovery::OpenError) {
    if let s::storage::log::recovery::OpenError::Untrusted { file: a0, offset: a1, text: a2, .. } = x { let _: *const String = a0; let _: *const u64 = a1; let _: *const String = a2; }
    if let s::storage::log::recovery::OpenError::Newer { file: a0, offset: a1, .. } = x { let _: *const String = a0; let _: *const u64 = a1; }
    if let s::storage::log::recovery::OpenError::Io { file: a0, error: a1, .. } = x { let _: *const String = a0; let _: *const std::io::Error = a1; }
}
fn f2437() { fn is<T: From<s::storage::log::checked_file::FileError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display>() {} is::<s::storage::log::recovery::OpenError>() }
fn f2438<D: s::storage::log::disk::Disk>(x: &s::storage::log::recovery::OpenedLog<D>) {
    if let s::storage::log::recovery::OpenedLog { log: a0, reader: a1, groups: a2, report: a3, behind: a4, .. } = x { let _: *const s::storage::log::writer::Log<D> = a0; let _: *const s::storage::log::reader::LogReader<D> = a1; let _: *const Vec<(s::types::GroupId, s::consensus::message::Recovered)> = a2; let _: *const s::storage::log::recovery::RecoveryReport = a3; let _: *const bool = a4; }
}
fn f2439<D: s::storage::log::disk::Disk>(a0: &mut s::storage::log::recovery::OpenedLog<D>, a1: s::types::GroupId, a2: s::consensus::message::LogPosition, a3: u32, a4: &s::consensus::message::Entry) -> std::io::Result<()> { <s::storage::log::recovery::OpenedLog<D>>::restart_after_checkpoint(a0, a1, a2, a3, a4) }
fn f2440(x: &s::storage::log::recovery::RecoveryReport) {
    if let s::storage::log::recovery::RecoveryReport { segments: a0, records: a1, entries: a2, cut_bytes: a3, cut_at: a4, rewritten_bytes: a5, damaged: a6, damages: a7, .. } = x { let _: *const usize = a0; let _: *const u64 = a1; let _: *const u64 = a2; let _: *const u64 = a3; let _: *const Option<(String, u64)> = a4; let _: *const u64 = a5; let _: *const Vec<(String, u64, String)> = a6; let _: *const u64 = a7; }
}
fn f2441() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::recovery::RecoveryReport>() }
fn f2442(x: &s::storage::log::recovery::dry_run::DryRun) {
    if let s::storage::log::recovery::dry_run::DryRun { begin: a0, end: a1, groups: a2, report: a3, behind: a4, .. } = x { let _: *const s::types::Lsn = a0; let _: *const s::types::Lsn = a1; let _: *const Vec<(s::types::GroupId, s::consensus::message::Recovered)> = a2; let _: *const s::storage::log::recovery::RecoveryReport = a3; let _: *const bool = a4; }
}
fn f2443() { fn is<T: Clone + Send + Sync + std::fmt::Debug>() {} is::<s::storage::log::recovery::dry_run::DryRun>() }
fn f2444(a0: &s::storage::log::recovery::dry_run::DryRun, a1: s::types::GroupId) -> Option<s::consensus::message::HardState> { <s::storage::log::recovery::dry_run::DryRun>::state(a0, a1) }
fn f2445<D: s::storage::log::disk::Disk>(a0: &D, a1: s::types::DirectoryId, a2: s::types::Lsn, a3: Option<s::consensus::message::LogPosition>) -> Result<s::storage::log::recovery::dry_run::DryRun, s::storage::log::recovery::OpenError> { s::storage::log::recovery::dry_run::dry_run(a0, a1, a2, a3) }
fn f2446<D: s::storage::log::disk::Disk>(a0: &D) -> Result<Vec<s::storage::log::segment::Segment>, s::storage::log::recovery::OpenError> { s::storage::log::recovery::dry_run::segments(a0) }
fn f2447<D: s::storage::log::disk::Disk>(a0: &D, a1: s::types::DirectoryId, a2: s::storage::log::segment::Segment) -> Result<Option<s::types::LogIndex>, s::storage::log::recovery::OpenError> { s::storage::log::recovery::starting_point::last_before(a0, a1, a2) }
fn f2448(x: &s::storage::log::scrubber::ScrubStep) {
    if let s::storage::log::scrubber::ScrubStep::Nothing { .. } = x { }
    if let s::storage::log::scrubber::ScrubStep::More { .. } = x { }
    if let s::storage::log::scrubber::ScrubStep::Damage { segment: a0, offset: a1, length: a2, what: a3, .. } = x { let _: *const s::storage::log::segment::Segment = a0; let _: *const u64 = a1; let _: *const u64 = a2; let _: *const String = a3; }
}
fn f2449() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::scrubber::ScrubStep>() }
fn f2450<D: s::storage::log::disk::Disk>(x: &s::storage::log::scrubber::Scrubber<D>) {
    if let s::storage::log::scrubber::Scrubber { .. } = x { }
}
fn f2451<D: s::storage::log::disk::Disk>(a0: D, a1: s::types::DirectoryId, a2: Vec<s::storage::log::segment::Segment>) -> s::storage::log::scrubber::Scrubber<D> { <s::storage::log::scrubber::Scrubber<D>>::new(a0, a1, a2) }
fn f2452<D: s::storage::log::disk::Disk>(a0: &mut s::storage::log::scrubber::Scrubber<D>, a1: usize) -> std::io::Result<s::storage::log::scrubber::ScrubStep> { <s::storage::log::scrubber::Scrubber<D>>::step(a0, a1) }
fn f2453() { let _: &&str = &s::storage::log::segment::DIR_NAME; }
fn f2454<'f, F>(x: &s::storage::log::segment::FileWindow<'f, F>) {
    if let s::storage::log::segment::FileWindow { .. } = x { }
}
fn f2455<'f, F: s::storage::log::disk::DiskFile>(a0: &'f F, a1: u64, a2: u64) -> s::storage::log::segment::FileWindow<'f, F> { <s::storage::log::segment::FileWindow<'f, F>>::new(a0, a1, a2) }
fn f2456<'this, 'f, F: s::storage::log::disk::DiskFile>(a0: &'this mut s::storage::log::segment::FileWindow<'f, F>, a1: u64, a2: usize) -> std::io::Result<&'this [u8]> { <s::storage::log::segment::FileWindow<'f, F>>::at(a0, a1, a2) }
fn f2457<'f, F: s::storage::log::disk::DiskFile>(a0: &s::storage::log::segment::FileWindow<'f, F>, a1: u64, a2: usize) -> bool { <s::storage::log::segment::FileWindow<'f, F>>::is_readable(a0, a1, a2) }
fn f2458(x: &s::storage::log::segment::Segment) {
    if let s::storage::log::segment::Segment { base: a0, size: a1, .. } = x { let _: *const s::types::Lsn = a0; let _: *const u64 = a1; }
}
fn f2459() { fn is<T: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::segment::Segment>() }
fn f2460(a0: s::storage::log::segment::Segment) -> s::types::Lsn { <s::storage::log::segment::Segment>::end(a0) }
fn f2461(a0: s::storage::log::segment::Segment) -> String { <s::storage::log::segment::Segment>::file(a0) }
fn f2462(a0: &str) -> Option<s::types::Lsn> { s::storage::log::segment::base_of(a0) }
fn f2463<D: s::storage::log::disk::Disk>(a0: &D, a1: s::storage::log::segment::Segment, a2: &[u8]) -> std::io::Result<<D as s::storage::log::disk::Disk>::File> { s::storage::log::segment::create(a0, a1, a2) }
fn f2464(a0: s::types::Lsn) -> String { s::storage::log::segment::file_name(a0) }
fn f2465(a0: &str) -> bool { s::storage::log::segment::is_temporary(a0) }
fn f2466(x: &s::storage::log::segment::payload::GroupHead) {
    if let s::storage::log::segment::payload::GroupHead { group: a0, state: a1, members: a2, last: a3, chain: a4, anew: a5, .. } = x { let _: *const s::types::GroupId = a0; let _: *const s::consensus::message::HardState = a1; let _: *const Vec<s::consensus::message::Entry> = a2; let _: *const s::consensus::message::LogPosition = a3; let _: *const u32 = a4; let _: *const bool = a5; }
}
fn f2467() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::segment::payload::GroupHead>() }
fn f2468(x: &s::storage::log::segment::payload::GroupSeal) {
    if let s::storage::log::segment::payload::GroupSeal { group: a0, state: a1, last: a2, chain: a3, .. } = x { let _: *const s::types::GroupId = a0; let _: *const s::consensus::message::HardState = a1; let _: *const s::consensus::message::LogPosition = a2; let _: *const u32 = a3; }
}
fn f2469() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::segment::payload::GroupSeal>() }
fn f2470() { let _: &u16 = &s::storage::log::segment::payload::HEAD_VERSION; }
fn f2471(x: &s::storage::log::segment::payload::SegmentHead) {
    if let s::storage::log::segment::payload::SegmentHead { segment_size: a0, previous_end: a1, groups: a2, .. } = x { let _: *const u64 = a0; let _: *const s::types::Lsn = a1; let _: *const Vec<s::storage::log::segment::payload::GroupHead> = a2; }
}
fn f2472() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::segment::payload::SegmentHead>() }
fn f2473(a0: &[u8]) -> Option<s::storage::log::segment::payload::SegmentHead> { s::storage::log::segment::payload::decode_head(a0) }
fn f2474(a0: &[u8]) -> Option<Vec<s::storage::log::segment::payload::GroupSeal>> { s::storage::log::segment::payload::decode_seal(a0) }
fn f2475(a0: &[u8]) -> Option<s::consensus::message::HardState> { s::storage::log::segment::payload::decode_state(a0) }
fn f2476(a0: &s::storage::log::segment::payload::SegmentHead) -> Vec<u8> { s::storage::log::segment::payload::encode_head(a0) }
fn f2477(a0: &[s::storage::log::segment::payload::GroupSeal]) -> Vec<u8> { s::storage::log::segment::payload::encode_seal(a0) }
fn f2478(a0: &s::consensus::message::HardState) -> Vec<u8> { s::storage::log::segment::payload::encode_state(a0) }
fn f2479<F: s::storage::log::disk::DiskFile>(a0: &F, a1: &mut [u8], a2: u64, a3: bool) -> std::io::Result<Vec<std::ops::Range<u64>>> { s::storage::log::segment::read(a0, a1, a2, a3) }
fn f2480() { let _: &u64 = &s::storage::log::segment::record::ALIGNMENT; }
fn f2481(x: &s::storage::log::segment::record::Header) {
    if let s::storage::log::segment::record::Header { kind: a0, entry_kind: a1, lsn: a2, batch: a3, synced: a4, group: a5, index: a6, term: a7, chain: a8, .. } = x { let _: *const s::storage::log::segment::record::RecordKind = a0; let _: *const s::consensus::message::EntryKind = a1; let _: *const s::types::Lsn = a2; let _: *const u64 = a3; let _: *const s::types::Lsn = a4; let _: *const s::types::GroupId = a5; let _: *const s::types::LogIndex = a6; let _: *const s::types::Term = a7; let _: *const u32 = a8; }
}
fn f2482() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::segment::record::Header>() }
fn f2483(a0: &s::storage::log::segment::record::Header) -> s::consensus::message::LogPosition { <s::storage::log::segment::record::Header>::position(a0) }
fn f2484(x: &s::storage::log::segment::record::ParsedHeader) {
    if let s::storage::log::segment::record::ParsedHeader::Good { 0: a0, 1: a1, .. } = x { let _: *const s::storage::log::segment::record::Header = a0; let _: *const usize = a1; }
    if let s::storage::log::segment::record::ParsedHeader::Nothing { .. } = x { }
    if let s::storage::log::segment::record::ParsedHeader::Bad { .. } = x { }
    if let s::storage::log::segment::record::ParsedHeader::Unknown { .. } = x { }
}
fn f2485() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::segment::record::ParsedHeader>() }
fn f2486<'a>(x: &s::storage::log::segment::record::ParsedRecord<'a>) {
    if let s::storage::log::segment::record::ParsedRecord::Record { 0: a0, 1: a1, 2: a2, .. } = x { let _: *const s::storage::log::segment::record::Header = a0; let _: *const &'a [u8] = a1; let _: *const usize = a2; }
    if let s::storage::log::segment::record::ParsedRecord::Short { 0: a0, .. } = x { let _: *const usize = a0; }
    if let s::storage::log::segment::record::ParsedRecord::Nothing { .. } = x { }
    if let s::storage::log::segment::record::ParsedRecord::BadHeader { .. } = x { }
    if let s::storage::log::segment::record::ParsedRecord::BadBody { 0: a0, 1: a1, .. } = x { let _: *const s::storage::log::segment::record::Header = a0; let _: *const usize = a1; }
    if let s::storage::log::segment::record::ParsedRecord::Unknown { .. } = x { }
}
fn f2487() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::segment::record::ParsedRecord<'static>>() }
fn f2488(x: &s::storage::log::segment::record::RecordKind) {
    if let s::storage::log::segment::record::RecordKind::Head { .. } = x { }
    if let s::storage::log::segment::record::RecordKind::State { .. } = x { }
    if let s::storage::log::segment::record::RecordKind::Entry { .. } = x { }
    if let s::storage::log::segment::record::RecordKind::Seal { .. } = x { }
    if let s::storage::log::segment::record::RecordKind::Fill { .. } = x { }
}
fn f2489() { fn is<T: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::segment::record::RecordKind>() }
fn f2490() { let _: &u8 = &s::storage::log::segment::record::VERSION; }
fn f2491(a0: &mut Vec<u8>, a1: &s::storage::log::segment::record::Header, a2: &[u8], a3: s::types::DirectoryId) { s::storage::log::segment::record::encode(a0, a1, a2, a3) }
fn f2492(a0: &[u8], a1: s::types::Lsn, a2: s::types::DirectoryId) -> s::storage::log::segment::record::ParsedRecord<'_> { s::storage::log::segment::record::parse(a0, a1, a2) }
fn f2493(a0: &[u8], a1: s::types::Lsn, a2: s::types::DirectoryId) -> s::storage::log::segment::record::ParsedHeader { s::storage::log::segment::record::parse_header(a0, a1, a2) }
const fn f2494(a0: usize) -> usize { s::storage::log::segment::record::size(a0) }
fn f2495(a0: s::types::Lsn) -> String { s::storage::log::segment::temporary_name(a0) }
fn f2496<'a>(x: &s::storage::log::segment::visit::Visited<'a>) {
    if let s::storage::log::segment::visit::Visited::Record { 0: a0, 1: a1, 2: a2, 3: a3, .. } = x { let _: *const s::storage::log::segment::Segment = a0; let _: *const u64 = a1; let _: *const s::storage::log::segment::record::Header = a2; let _: *const &'a [u8] = a3; }
    if let s::storage::log::segment::visit::Visited::Damaged { 0: a0, 1: a1, 2: a2, 3: a3, .. } = x { let _: *const s::storage::log::segment::Segment = a0; let _: *const u64 = a1; let _: *const u64 = a2; let _: *const Option<s::storage::log::segment::record::Header> = a3; }
    if let s::storage::log::segment::visit::Visited::Newer { 0: a0, 1: a1, .. } = x { let _: *const s::storage::log::segment::Segment = a0; let _: *const u64 = a1; }
}
fn f2497() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::segment::visit::Visited<'static>>() }
fn f2498<D: s::storage::log::disk::Disk>(a0: &D, a1: s::types::DirectoryId, a2: s::storage::log::segment::Segment, a3: &mut (dyn FnMut(s::storage::log::segment::visit::Visited<'_>) -> bool)) -> std::io::Result<()> { s::storage::log::segment::visit::visit_records(a0, a1, a2, a3) }
fn f2499<D: s::storage::log::disk::Disk>(a0: &D, a1: &s::storage::log::index::entries::SharedIndex, a2: s::types::Lsn) -> std::io::Result<usize> { s::storage::log::segment_removal::remove_segments(a0, a1, a2) }
fn f2500(x: &s::storage::log::threads::LogResponse) {
    if let s::storage::log::threads::LogResponse::Persisted { 0: a0, .. } = x { let _: *const s::types::AppendId = a0; }
    if let s::storage::log::threads::LogResponse::Read { 0: a0, .. } = x { let _: *const s::storage::log::ReadResponse = a0; }
    if let s::storage::log::threads::LogResponse::Full { what: a0, .. } = x { let _: *const String = a0; }
    if let s::storage::log::threads::LogResponse::FullNoMore { .. } = x { }
    if let s::storage::log::threads::LogResponse::Failed { what: a0, .. } = x { let _: *const String = a0; }
}
fn f2501() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::threads::LogResponse>() }
fn f2502(x: &s::storage::log::threads::LogThreads) {
    if let s::storage::log::threads::LogThreads { appends: a0, reads: a1, answers: a2, quit: a3, threads: a4, .. } = x { let _: *const s::util::mailbox::Sender<s::storage::log::Append> = a0; let _: *const s::util::mailbox::Sender<s::storage::log::reader::queue::ReaderJob> = a1; let _: *const crossbeam_channel::Receiver<s::storage::log::threads::LogResponse> = a2; let _: *const crossbeam_channel::Sender<()> = a3; let _: *const Vec<std::thread::JoinHandle<()>> = a4; }
}
fn f2503() { fn is<T: Send + Sync + std::fmt::Debug>() {} is::<s::storage::log::threads::LogThreads>() }
fn f2504(a0: s::storage::log::threads::LogThreads) -> Vec<s::storage::log::threads::LogResponse> { <s::storage::log::threads::LogThreads>::stop(a0) }
fn f2505(x: s::storage::log::threads::Notify) { let _: std::sync::Arc<(dyn Fn() + Send + Sync)> = x; }
fn f2506<D: s::storage::log::disk::Disk>(a0: s::storage::log::writer::Log<D>, a1: s::storage::log::reader::LogReader<D>, a2: s::storage::log::threads::Notify) -> std::io::Result<s::storage::log::threads::LogThreads> { s::storage::log::threads::spawn(a0, a1, a2) }
fn f2507<D: s::storage::log::disk::Disk>(x: &s::storage::log::writer::Log<D>) {
    if let s::storage::log::writer::Log { .. } = x { }
}
fn f2508<D: s::storage::log::disk::Disk>(a0: D, a1: s::types::DirectoryId, a2: &s::storage::log::recovery::LogOptions) -> Result<s::storage::log::recovery::OpenedLog<D>, s::storage::log::recovery::OpenError> { <s::storage::log::writer::Log<D>>::open(a0, a1, a2) }
fn f2509<D: s::storage::log::disk::Disk>(a0: &mut s::storage::log::writer::Log<D>, a1: &s::storage::log::Append) -> std::io::Result<()> { <s::storage::log::writer::Log<D>>::append(a0, a1) }
fn f2510<D: s::storage::log::disk::Disk>(a0: &mut s::storage::log::writer::Log<D>) -> std::io::Result<()> { <s::storage::log::writer::Log<D>>::flush(a0) }
fn f2511<D: s::storage::log::disk::Disk>(a0: &mut s::storage::log::writer::Log<D>) -> std::io::Result<Option<s::types::AppendId>> { <s::storage::log::writer::Log<D>>::sync(a0) }
fn f2512<D: s::storage::log::disk::Disk>(a0: &s::storage::log::writer::Log<D>) -> bool { <s::storage::log::writer::Log<D>>::wants_seal(a0) }
fn f2513<D: s::storage::log::disk::Disk>(a0: &mut s::storage::log::writer::Log<D>) -> std::io::Result<()> { <s::storage::log::writer::Log<D>>::seal(a0) }
fn f2514<D: s::storage::log::disk::Disk>(a0: &mut s::storage::log::writer::Log<D>) -> std::io::Result<()> { <s::storage::log::writer::Log<D>>::close(a0) }
fn f2515<D: s::storage::log::disk::Disk>(a0: &s::storage::log::writer::Log<D>) -> usize { <s::storage::log::writer::Log<D>>::buffered(a0) }
fn f2516<D: s::storage::log::disk::Disk>(a0: &s::storage::log::writer::Log<D>) -> s::types::Lsn { <s::storage::log::writer::Log<D>>::end(a0) }
fn f2517<D: s::storage::log::disk::Disk>(a0: &s::storage::log::writer::Log<D>) -> s::storage::log::segment::Segment { <s::storage::log::writer::Log<D>>::segment(a0) }
fn f2518<D: s::storage::log::disk::Disk>(a0: &s::storage::log::writer::Log<D>) -> s::storage::log::index::entries::SharedIndex { <s::storage::log::writer::Log<D>>::index(a0) }
fn f2519<D: s::storage::log::disk::Disk>(a0: &s::storage::log::writer::Log<D>) -> s::storage::log::writer::prewriter::Prewriter<D> { <s::storage::log::writer::Log<D>>::prewriter(a0) }
fn f2520<D: s::storage::log::disk::Disk>(a0: &mut s::storage::log::writer::Log<D>, a1: s::types::GroupId, a2: s::consensus::message::LogPosition, a3: u32, a4: &s::consensus::message::Entry) -> std::io::Result<()> { <s::storage::log::writer::Log<D>>::restart_after_checkpoint(a0, a1, a2, a3, a4) }
fn f2521(x: &s::storage::log::writer::prewriter::PrewriteStep) {
    if let s::storage::log::writer::prewriter::PrewriteStep::Idle { .. } = x { }
    if let s::storage::log::writer::prewriter::PrewriteStep::More { behind: a0, .. } = x { let _: *const bool = a0; }
}
fn f2522() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::log::writer::prewriter::PrewriteStep>() }
fn f2523<D: s::storage::log::disk::Disk>(x: &s::storage::log::writer::prewriter::Prewriter<D>) {
    if let s::storage::log::writer::prewriter::Prewriter { .. } = x { }
}
fn f2524<D: s::storage::log::disk::Disk>(a0: &s::storage::log::writer::prewriter::Prewriter<D>) -> std::io::Result<s::storage::log::writer::prewriter::PrewriteStep> { <s::storage::log::writer::prewriter::Prewriter<D>>::step(a0) }
fn f2525(x: &s::storage::maintenance::MaintenanceJob) {
    if let s::storage::maintenance::MaintenanceJob::Make { index: a0, digest: a1, .. } = x { let _: *const s::types::LogIndex = a0; let _: *const u64 = a1; }
    if let s::storage::maintenance::MaintenanceJob::Trim { index: a0, .. } = x { let _: *const s::types::LogIndex = a0; }
    if let s::storage::maintenance::MaintenanceJob::Store { id: a0, offset: a1, bytes: a2, .. } = x { let _: *const s::consensus::message::CheckpointId = a0; let _: *const u64 = a1; let _: *const s::types::Blob = a2; }
    if let s::storage::maintenance::MaintenanceJob::Begun { index: a0, taken: a1, .. } = x { let _: *const s::types::LogIndex = a0; let _: *const bool = a1; }
    if let s::storage::maintenance::MaintenanceJob::Read { token: a0, id: a1, offset: a2, .. } = x { let _: *const u64 = a0; let _: *const Option<s::consensus::message::CheckpointId> = a1; let _: *const u64 = a2; }
    if let s::storage::maintenance::MaintenanceJob::Survey { 0: a0, .. } = x { let _: *const _ = a0; }
    if let s::storage::maintenance::MaintenanceJob::Erase { index: a0, is_dry_run: a1, .. } = x { let _: *const s::types::LogIndex = a0; let _: *const bool = a1; }
}
fn f2526() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::maintenance::MaintenanceJob>() }
fn f2527(x: &s::storage::maintenance::MaintenanceReport) {
    if let s::storage::maintenance::MaintenanceReport::Made { id: a0, .. } = x { let _: *const s::consensus::message::CheckpointId = a0; }
    if let s::storage::maintenance::MaintenanceReport::Unmade { index: a0, why: a1, .. } = x { let _: *const s::types::LogIndex = a0; let _: *const String = a1; }
    if let s::storage::maintenance::MaintenanceReport::Differs { index: a0, live: a1, made: a2, .. } = x { let _: *const s::types::LogIndex = a0; let _: *const u64 = a1; let _: *const u64 = a2; }
    if let s::storage::maintenance::MaintenanceReport::Stored { id: a0, next: a1, .. } = x { let _: *const s::consensus::message::CheckpointId = a0; let _: *const u64 = a1; }
    if let s::storage::maintenance::MaintenanceReport::Installed { id: a0, members: a1, state: a2, .. } = x { let _: *const s::consensus::message::CheckpointId = a0; let _: *const s::consensus::message::Entry = a1; let _: *const Box<s::chat::State> = a2; }
    if let s::storage::maintenance::MaintenanceReport::Piece { token: a0, piece: a1, .. } = x { let _: *const u64 = a0; let _: *const Option<(s::consensus::message::CheckpointId, u64, s::types::Blob)> = a1; }
    if let s::storage::maintenance::MaintenanceReport::Holdings { 0: a0, .. } = x { let _: *const s::storage::maintenance::RetentionStatus = a0; }
    if let s::storage::maintenance::MaintenanceReport::Damaged { group: a0, holes: a1, what: a2, .. } = x { let _: *const s::types::GroupId = a0; let _: *const Vec<s::consensus::message::Hole> = a1; let _: *const String = a2; }
    if let s::storage::maintenance::MaintenanceReport::Space { 0: a0, .. } = x { let _: *const s::storage::log::disk::Space = a0; }
    if let s::storage::maintenance::MaintenanceReport::Said { level: a0, text: a1, .. } = x { let _: *const s::node::LogLevel = a0; let _: *const String = a1; }
    if let s::storage::maintenance::MaintenanceReport::Surveyed { 0: a0, .. } = x { let _: *const _ = a0; }
    if let s::storage::maintenance::MaintenanceReport::Erased { 0: a0, .. } = x { let _: *const Result<(), String> = a0; }
    if let s::storage::maintenance::MaintenanceReport::IndexFailure { 0: a0, .. } = x { let _: *const Option<String> = a0; }
}
fn f2528() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::maintenance::MaintenanceReport>() }
fn f2529(x: &s::storage::maintenance::RetainedCheckpoint) {
    if let s::storage::maintenance::RetainedCheckpoint { index: a0, age_ms: a1, bytes_after: a2, .. } = x { let _: *const s::types::LogIndex = a0; let _: *const u64 = a1; let _: *const u64 = a2; }
}
fn f2530() { fn is<T: Clone + Copy + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::maintenance::RetainedCheckpoint>() }
fn f2531(x: &s::storage::maintenance::RetentionStatus) {
    if let s::storage::maintenance::RetentionStatus { first: a0, marks: a1, .. } = x { let _: *const s::types::LogIndex = a0; let _: *const Vec<s::storage::maintenance::RetainedCheckpoint> = a1; }
}
fn f2532() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::maintenance::RetentionStatus>() }
fn f2533(x: &s::storage::maintenance::last_membership::LastMembership) {
    if let s::storage::maintenance::last_membership::LastMembership { index: a0, membership: a1, auth: a2, .. } = x { let _: *const s::types::LogIndex = a0; let _: *const s::model::Membership = a1; let _: *const s::model::AuthMode = a2; }
}
fn f2534() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::storage::maintenance::last_membership::LastMembership>() }
fn f2535(a0: &s::storage::maintenance::last_membership::LastMembership) -> Vec<u8> { <s::storage::maintenance::last_membership::LastMembership>::encode(a0) }
fn f2536(a0: &[u8]) -> Option<s::storage::maintenance::last_membership::LastMembership> { <s::storage::maintenance::last_membership::LastMembership>::decode(a0) }
fn f2537<D>(x: &s::storage::maintenance::offline::OfflineDirectory<D>) {
    if let s::storage::maintenance::offline::OfflineDirectory { disk: a0, identity: a1, .. } = x { let _: *const D = a0; let _: *const s::storage::log::data_directory::DirectoryIdentity = a1; }
}
fn f2538(x: &s::storage::maintenance::offline::OfflineError) {
    if let s::storage::maintenance::offline::OfflineError::Unreadable { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::storage::maintenance::offline::OfflineError::Damaged { 0: a0, .. } = x { let _: *const String = a0; }
}
fn f2539() { fn is<T: From<s::storage::log::data_directory::DirError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display>() {} is::<s::storage::maintenance::offline::OfflineError>() }
fn f2540(x: &s::storage::maintenance::offline::dump::DumpRange) {
    if let s::storage::maintenance::offline::dump::DumpRange { from: a0, to: a1, .. } = x { let _: *const Option<s::types::LogIndex> = a0; let _: *const Option<s::types::LogIndex> = a1; }
}
fn f2541() { fn is<T: Clone + Copy + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::maintenance::offline::dump::DumpRange>() }
fn f2542<D: s::storage::log::disk::Disk>(a0: &s::storage::maintenance::offline::OfflineDirectory<D>, a1: &s::storage::maintenance::offline::dump::DumpRange, a2: &mut (dyn FnMut(&s::storage::maintenance::offline::fields::Fields) -> bool)) -> Result<(), s::storage::log::recovery::OpenError> { s::storage::maintenance::offline::dump::dump(a0, a1, a2) }
fn f2543(x: &s::storage::maintenance::offline::fields::FieldValue) {
    if let s::storage::maintenance::offline::fields::FieldValue::Number { 0: a0, .. } = x { let _: *const u64 = a0; }
    if let s::storage::maintenance::offline::fields::FieldValue::Flag { 0: a0, .. } = x { let _: *const bool = a0; }
    if let s::storage::maintenance::offline::fields::FieldValue::Text { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::storage::maintenance::offline::fields::FieldValue::Rows { 0: a0, .. } = x { let _: *const Vec<s::storage::maintenance::offline::fields::Fields> = a0; }
}
fn f2544() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::maintenance::offline::fields::FieldValue>() }
fn f2545(x: &s::storage::maintenance::offline::fields::Fields) {
    if let s::storage::maintenance::offline::fields::Fields { .. } = x { }
}
fn f2546() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::maintenance::offline::fields::Fields>() }
fn f2547() -> s::storage::maintenance::offline::fields::Fields { <s::storage::maintenance::offline::fields::Fields>::new() }
fn f2548(a0: s::storage::maintenance::offline::fields::Fields, a1: &'static str, a2: u64) -> s::storage::maintenance::offline::fields::Fields { <s::storage::maintenance::offline::fields::Fields>::number(a0, a1, a2) }
fn f2549(a0: s::storage::maintenance::offline::fields::Fields, a1: &'static str, a2: (impl Into<String>)) -> s::storage::maintenance::offline::fields::Fields { <s::storage::maintenance::offline::fields::Fields>::text(a0, a1, a2) }
fn f2550(a0: s::storage::maintenance::offline::fields::Fields, a1: &'static str, a2: &[u8]) -> s::storage::maintenance::offline::fields::Fields { <s::storage::maintenance::offline::fields::Fields>::hex(a0, a1, a2) }
fn f2551(a0: s::storage::maintenance::offline::fields::Fields, a1: &'static str, a2: s::storage::maintenance::offline::fields::FieldValue) -> s::storage::maintenance::offline::fields::Fields { <s::storage::maintenance::offline::fields::Fields>::with(a0, a1, a2) }
fn f2552(a0: s::storage::maintenance::offline::fields::Fields, a1: s::storage::maintenance::offline::fields::Fields) -> s::storage::maintenance::offline::fields::Fields { <s::storage::maintenance::offline::fields::Fields>::and(a0, a1) }
fn f2553<'this>(a0: &'this s::storage::maintenance::offline::fields::Fields, a1: &str) -> Option<&'this s::storage::maintenance::offline::fields::FieldValue> { <s::storage::maintenance::offline::fields::Fields>::get(a0, a1) }
fn f2554(a0: &s::storage::maintenance::offline::fields::Fields) -> String { <s::storage::maintenance::offline::fields::Fields>::line(a0) }
fn f2555(a0: &s::storage::maintenance::offline::fields::Fields) -> String { <s::storage::maintenance::offline::fields::Fields>::json(a0) }
fn f2556(a0: &std::path::Path) -> Result<(s::storage::maintenance::offline::OfflineDirectory<s::storage::log::disk::read_only::ReadOnlyDisk>, bool), s::storage::maintenance::offline::OfflineError> { s::storage::maintenance::offline::open(a0) }
fn f2557(x: &s::storage::maintenance::offline::verify::Finding) {
    if let s::storage::maintenance::offline::verify::Finding { weight: a0, file: a1, offset: a2, text: a3, .. } = x { let _: *const s::storage::maintenance::offline::verify::Severity = a0; let _: *const String = a1; let _: *const u64 = a2; let _: *const String = a3; }
}
fn f2558() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::maintenance::offline::verify::Finding>() }
fn f2559(a0: &s::storage::maintenance::offline::verify::Finding) -> String { <s::storage::maintenance::offline::verify::Finding>::line(a0) }
fn f2560(a0: &s::storage::maintenance::offline::verify::Finding) -> s::storage::maintenance::offline::fields::Fields { <s::storage::maintenance::offline::verify::Finding>::fields(a0) }
fn f2561(x: &s::storage::maintenance::offline::verify::Severity) {
    if let s::storage::maintenance::offline::verify::Severity::Note { .. } = x { }
    if let s::storage::maintenance::offline::verify::Severity::Torn { .. } = x { }
    if let s::storage::maintenance::offline::verify::Severity::Unreadable { .. } = x { }
    if let s::storage::maintenance::offline::verify::Severity::Damage { .. } = x { }
}
fn f2562() { fn is<T: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::maintenance::offline::verify::Severity>() }
fn f2563(x: &s::storage::maintenance::offline::verify::VerifySummary) {
    if let s::storage::maintenance::offline::verify::VerifySummary { identity: a0, segments: a1, records: a2, entries: a3, indexes: a4, checkpoints: a5, log: a6, damaged: a7, unreadable: a8, files: a9, .. } = x { let _: *const s::storage::log::data_directory::DirectoryIdentity = a0; let _: *const usize = a1; let _: *const u64 = a2; let _: *const u64 = a3; let _: *const usize = a4; let _: *const Vec<s::types::LogIndex> = a5; let _: *const Option<s::storage::log::recovery::dry_run::DryRun> = a6; let _: *const u64 = a7; let _: *const u64 = a8; let _: *const u64 = a9; }
}
fn f2564() { fn is<T: Clone + Send + Sync + std::fmt::Debug>() {} is::<s::storage::maintenance::offline::verify::VerifySummary>() }
fn f2565(a0: &s::storage::maintenance::offline::verify::VerifySummary) -> &'static str { <s::storage::maintenance::offline::verify::VerifySummary>::verdict(a0) }
fn f2566(a0: &s::storage::maintenance::offline::verify::VerifySummary) -> u8 { <s::storage::maintenance::offline::verify::VerifySummary>::exit_code(a0) }
fn f2567(a0: &s::storage::maintenance::offline::verify::VerifySummary) -> String { <s::storage::maintenance::offline::verify::VerifySummary>::text(a0) }
fn f2568(a0: &s::storage::maintenance::offline::verify::VerifySummary) -> s::storage::maintenance::offline::fields::Fields { <s::storage::maintenance::offline::verify::VerifySummary>::fields(a0) }
fn f2569<D: s::storage::log::disk::Disk>(a0: &s::storage::maintenance::offline::OfflineDirectory<D>, a1: &mut (dyn FnMut(&s::storage::maintenance::offline::verify::Finding))) -> s::storage::maintenance::offline::verify::VerifySummary { s::storage::maintenance::offline::verify::verify(a0, a1) }
fn f2570<D: s::storage::log::disk::Disk>(x: &s::storage::maintenance::open::OpenedData<D>) {
    if let s::storage::maintenance::open::OpenedData { log: a0, reader: a1, keeper: a2, recovered: a3, state: a4, report: a5, notes: a6, .. } = x { let _: *const s::storage::log::writer::Log<D> = a0; let _: *const s::storage::log::reader::LogReader<D> = a1; let _: *const s::storage::maintenance::worker::MaintenanceWorker<D> = a2; let _: *const s::consensus::message::Recovered = a3; let _: *const s::chat::State = a4; let _: *const s::storage::log::recovery::RecoveryReport = a5; let _: *const Vec<String> = a6; }
}
fn f2571<D: s::storage::log::disk::Disk>(a0: D, a1: s::types::DirectoryId, a2: s::storage::log::recovery::LogOptions) -> Result<s::storage::maintenance::open::OpenedData<D>, s::storage::log::recovery::OpenError> { <s::storage::maintenance::open::OpenedData<D>>::open(a0, a1, a2) }
fn f2572(x: &s::storage::maintenance::thread::MaintenanceHandle) {
    if let s::storage::maintenance::thread::MaintenanceHandle { jobs: a0, answers: a1, thread: a2, .. } = x { let _: *const s::util::mailbox::Sender<s::storage::maintenance::MaintenanceJob> = a0; let _: *const crossbeam_channel::Receiver<Result<s::storage::maintenance::MaintenanceReport, String>> = a1; let _: *const std::thread::JoinHandle<()> = a2; }
}
fn f2573() { fn is<T: Send + Sync + std::fmt::Debug>() {} is::<s::storage::maintenance::thread::MaintenanceHandle>() }
fn f2574(a0: s::storage::maintenance::thread::MaintenanceHandle) { <s::storage::maintenance::thread::MaintenanceHandle>::stop(a0) }
fn f2575<D: s::storage::log::disk::Disk>(a0: s::storage::maintenance::worker::MaintenanceWorker<D>, a1: s::storage::log::threads::Notify) -> std::io::Result<s::storage::maintenance::thread::MaintenanceHandle> { s::storage::maintenance::thread::spawn(a0, a1) }
fn f2576(x: &s::storage::maintenance::worker::MaintenanceStep) {
    if let s::storage::maintenance::worker::MaintenanceStep::More { .. } = x { }
    if let s::storage::maintenance::worker::MaintenanceStep::Rest { 0: a0, .. } = x { let _: *const s::types::Span = a0; }
}
fn f2577() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::storage::maintenance::worker::MaintenanceStep>() }
fn f2578<D: s::storage::log::disk::Disk>(x: &s::storage::maintenance::worker::MaintenanceWorker<D>) {
    if let s::storage::maintenance::worker::MaintenanceWorker { .. } = x { }
}
fn f2579<D: s::storage::log::disk::Disk>(a0: &mut s::storage::maintenance::worker::MaintenanceWorker<D>, a1: s::types::Span) { <s::storage::maintenance::worker::MaintenanceWorker<D>>::set_scrub_period(a0, a1) }
fn f2580<D: s::storage::log::disk::Disk>(a0: D, a1: s::types::DirectoryId, a2: s::storage::log::index::entries::SharedIndex, a3: s::storage::log::reader::LogReader<D>, a4: s::storage::log::checkpoint::Checkpoints<D>) -> s::storage::maintenance::worker::MaintenanceWorker<D> { <s::storage::maintenance::worker::MaintenanceWorker<D>>::new(a0, a1, a2, a3, a4) }
fn f2581<D: s::storage::log::disk::Disk>(a0: &mut s::storage::maintenance::worker::MaintenanceWorker<D>, a1: s::storage::maintenance::MaintenanceJob) { <s::storage::maintenance::worker::MaintenanceWorker<D>>::submit(a0, a1) }
fn f2582<D: s::storage::log::disk::Disk>(a0: &mut s::storage::maintenance::worker::MaintenanceWorker<D>) -> Option<s::storage::maintenance::MaintenanceReport> { <s::storage::maintenance::worker::MaintenanceWorker<D>>::next_report(a0) }
fn f2583<D: s::storage::log::disk::Disk>(a0: &mut s::storage::maintenance::worker::MaintenanceWorker<D>) -> std::io::Result<()> { <s::storage::maintenance::worker::MaintenanceWorker<D>>::check_space(a0) }
fn f2584<D: s::storage::log::disk::Disk>(a0: &mut s::storage::maintenance::worker::MaintenanceWorker<D>) -> std::io::Result<s::storage::maintenance::worker::MaintenanceStep> { <s::storage::maintenance::worker::MaintenanceWorker<D>>::step(a0) }
fn f2585<D: s::storage::log::disk::Disk>(a0: &s::storage::maintenance::worker::MaintenanceWorker<D>) -> bool { <s::storage::maintenance::worker::MaintenanceWorker<D>>::has_urgent_work(a0) }
fn f2586(x: &s::tls::identity::TlsIdentity) {
    if let s::tls::identity::TlsIdentity { config: a0, pin: a1, .. } = x { let _: *const std::sync::Arc<rustls::ServerConfig> = a0; let _: *const s::tls::pin::Pin = a1; }
}
fn f2587() { fn is<T: Clone + Send + Sync + std::fmt::Debug>() {} is::<s::tls::identity::TlsIdentity>() }
fn f2588(a0: &s::config::TlsFiles) -> Result<s::tls::identity::TlsIdentity, s::config::ConfigError> { <s::tls::identity::TlsIdentity>::load(a0) }
fn f2589(a0: &s::tls::identity::TlsIdentity, a1: jiff::Timestamp) -> Option<s::tls::identity::ValidityProblem> { <s::tls::identity::TlsIdentity>::validity_problem(a0, a1) }
fn f2590(x: &s::tls::identity::ValidityProblem) {
    if let s::tls::identity::ValidityProblem::Expired { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::tls::identity::ValidityProblem::Early { 0: a0, .. } = x { let _: *const String = a0; }
    if let s::tls::identity::ValidityProblem::Soon { 0: a0, .. } = x { let _: *const String = a0; }
}
fn f2591() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::fmt::Display>() {} is::<s::tls::identity::ValidityProblem>() }
fn f2592(a0: &s::tls::identity::ValidityProblem) -> bool { <s::tls::identity::ValidityProblem>::is_invalid(a0) }
fn f2593() { let _: &&str = &s::tls::issue::AUTHORITY_CERTIFICATE; }
fn f2594() { let _: &&str = &s::tls::issue::AUTHORITY_KEY; }
fn f2595(x: &s::tls::issue::IssuedCertificate) {
    if let s::tls::issue::IssuedCertificate { folder: a0, files: a1, names: a2, until: a3, pin: a4, .. } = x { let _: *const std::path::PathBuf = a0; let _: *const Vec<&'static str> = a1; let _: *const Vec<String> = a2; let _: *const String = a3; let _: *const s::tls::pin::Pin = a4; }
}
fn f2596() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::tls::issue::IssuedCertificate>() }
fn f2597(a0: &s::tls::issue::IssuedCertificate) -> String { <s::tls::issue::IssuedCertificate>::text(a0) }
fn f2598(a0: &s::tls::issue::IssuedCertificate) -> String { <s::tls::issue::IssuedCertificate>::json(a0) }
fn f2599() { let _: &&str = &s::tls::issue::SERVER_CERTIFICATE; }
fn f2600() { let _: &&str = &s::tls::issue::SERVER_KEY; }
fn f2601(a0: &s::config::Config, a1: &std::path::Path, a2: jiff::Timestamp) -> Result<s::tls::issue::IssuedCertificate, String> { s::tls::issue::issue(a0, a1, a2) }
fn f2602(x: &s::tls::pin::Pin) {
    if let s::tls::pin::Pin { .. } = x { }
}
fn f2603() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::tls::pin::Pin>() }
fn f2604(a0: &rustls::pki_types::CertificateDer<'_>) -> Option<s::tls::pin::Pin> { <s::tls::pin::Pin>::of(a0) }
fn f2605(a0: &[u8]) -> s::tls::pin::Pin { <s::tls::pin::Pin>::of_key(a0) }
fn f2606(a0: &str) -> Option<Result<s::tls::pin::Pin, String>> { <s::tls::pin::Pin>::parse(a0) }
fn f2607<S>(x: &s::tls::stream::MaybeTlsStream<S>) {
    if let s::tls::stream::MaybeTlsStream { socket: a0, .. } = x { let _: *const S = a0; }
}
fn f2608<S>(a0: S) -> s::tls::stream::MaybeTlsStream<S> { <s::tls::stream::MaybeTlsStream<S>>::plain(a0) }
fn f2609<S>(a0: S, a1: std::sync::Arc<rustls::ClientConfig>, a2: rustls::pki_types::ServerName<'static>) -> std::io::Result<s::tls::stream::MaybeTlsStream<S>> { <s::tls::stream::MaybeTlsStream<S>>::client(a0, a1, a2) }
fn f2610<S>(a0: &mut s::tls::stream::MaybeTlsStream<S>, a1: std::sync::Arc<rustls::ServerConfig>) -> std::io::Result<()> { <s::tls::stream::MaybeTlsStream<S>>::accept_tls(a0, a1) }
fn f2611<S>(a0: &s::tls::stream::MaybeTlsStream<S>) -> bool { <s::tls::stream::MaybeTlsStream<S>>::is_tls(a0) }
fn f2612<S>(a0: &s::tls::stream::MaybeTlsStream<S>) -> bool { <s::tls::stream::MaybeTlsStream<S>>::is_handshaking(a0) }
fn f2613<S>(a0: &s::tls::stream::MaybeTlsStream<S>) -> bool { <s::tls::stream::MaybeTlsStream<S>>::has_buffered_output(a0) }
fn f2614<S: std::io::Read + std::io::Write>(a0: &mut s::tls::stream::MaybeTlsStream<S>, a1: &[u8]) -> std::io::Result<()> { <s::tls::stream::MaybeTlsStream<S>>::feed(a0, a1) }
fn f2615<S: std::io::Read + std::io::Write>(a0: &mut s::tls::stream::MaybeTlsStream<S>) { <s::tls::stream::MaybeTlsStream<S>>::finish(a0) }
fn f2616() { let _: &&str = &s::tls::trust::TLS_ERROR_PREFIX; }
fn f2617(x: &s::tls::trust::TlsConnector) {
    if let s::tls::trust::TlsConnector { .. } = x { }
}
fn f2618() { fn is<T: Clone + Default + Send + Sync + std::fmt::Debug>() {} is::<s::tls::trust::TlsConnector>() }
fn f2619() -> s::tls::trust::TlsConnector { <s::tls::trust::TlsConnector>::off() }
fn f2620(a0: &s::tls::trust::TlsMode) -> Result<s::tls::trust::TlsConnector, String> { <s::tls::trust::TlsConnector>::new(a0) }
fn f2621<S>(a0: &s::tls::trust::TlsConnector, a1: S, a2: &str) -> std::io::Result<s::tls::stream::MaybeTlsStream<S>> { <s::tls::trust::TlsConnector>::connect(a0, a1, a2) }
fn f2622(x: &s::tls::trust::TlsMode) {
    if let s::tls::trust::TlsMode::Off { .. } = x { }
    if let s::tls::trust::TlsMode::System { .. } = x { }
    if let s::tls::trust::TlsMode::Authorities { 0: a0, .. } = x { let _: *const std::path::PathBuf = a0; }
    if let s::tls::trust::TlsMode::Key { 0: a0, .. } = x { let _: *const s::tls::pin::Pin = a0; }
}
fn f2623() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::fmt::Display>() {} is::<s::tls::trust::TlsMode>() }
fn f2624(a0: &str) -> Result<s::tls::trust::TlsMode, String> { <s::tls::trust::TlsMode>::parse(a0) }
fn f2625(a0: &std::path::Path) -> Result<s::tls::trust::TlsMode, String> { <s::tls::trust::TlsMode>::from_certificate(a0) }
fn f2626(x: &s::types::AccountId) {
    if let s::types::AccountId { 0: a0, .. } = x { let _: *const u64 = a0; }
}
fn f2627() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::types::AccountId>() }
fn f2628(a0: s::types::AccountId) -> s::types::AccountId { <s::types::AccountId>::next(a0) }
fn f2629(a0: s::types::AccountId) -> s::types::AccountId { <s::types::AccountId>::previous(a0) }
fn f2630(x: &s::types::AppendId) {
    if let s::types::AppendId { 0: a0, .. } = x { let _: *const u64 = a0; }
}
fn f2631() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::types::AppendId>() }
fn f2632(a0: s::types::AppendId) -> s::types::AppendId { <s::types::AppendId>::next(a0) }
fn f2633(a0: s::types::AppendId) -> s::types::AppendId { <s::types::AppendId>::previous(a0) }
fn f2634(x: &s::types::Blob) {
    if let s::types::Blob { .. } = x { }
}
fn f2635() { fn is<T: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash + std::ops::Deref>() {} is::<s::types::Blob>() }
fn f2636(a0: &[u8]) -> s::types::Blob { <s::types::Blob>::new(a0) }
fn f2637() -> s::types::Blob { <s::types::Blob>::empty() }
fn f2638(a0: &s::types::Blob, a1: std::ops::Range<usize>) -> s::types::Blob { <s::types::Blob>::slice(a0, a1) }
fn f2639(x: &s::types::BlobBuilder) {
    if let s::types::BlobBuilder { .. } = x { }
}
fn f2640() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::types::BlobBuilder>() }
fn f2641(a0: &s::types::BlobBuilder) -> usize { <s::types::BlobBuilder>::bytes(a0) }
fn f2642(a0: &s::types::BlobBuilder) -> bool { <s::types::BlobBuilder>::is_empty(a0) }
fn f2643<T>(a0: &mut s::types::BlobBuilder, a1: (impl FnOnce(&mut Vec<u8>) -> T)) -> T { <s::types::BlobBuilder>::push_with(a0, a1) }
fn f2644(a0: &mut s::types::BlobBuilder, a1: &[u8]) { <s::types::BlobBuilder>::push(a0, a1) }
fn f2645(a0: &mut s::types::BlobBuilder, a1: &[u8]) { <s::types::BlobBuilder>::extend_last(a0, a1) }
fn f2646(a0: &mut s::types::BlobBuilder) -> (impl std::iter::Iterator<Item = s::types::Blob>) { <s::types::BlobBuilder>::take(a0) }
fn f2647(x: &s::types::Boot) {
    if let s::types::Boot { 0: a0, .. } = x { let _: *const u64 = a0; }
}
fn f2648() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::types::Boot>() }
fn f2649(a0: s::types::Boot) -> s::types::Boot { <s::types::Boot>::next(a0) }
fn f2650(a0: s::types::Boot) -> s::types::Boot { <s::types::Boot>::previous(a0) }
fn f2651(x: &s::types::ClientSeq) {
    if let s::types::ClientSeq { 0: a0, .. } = x { let _: *const u64 = a0; }
}
fn f2652() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::types::ClientSeq>() }
fn f2653(a0: s::types::ClientSeq) -> s::types::ClientSeq { <s::types::ClientSeq>::next(a0) }
fn f2654(a0: s::types::ClientSeq) -> s::types::ClientSeq { <s::types::ClientSeq>::previous(a0) }
fn f2655(x: &s::types::ClusterId) {
    if let s::types::ClusterId { 0: a0, .. } = x { let _: *const u64 = a0; }
}
fn f2656() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::types::ClusterId>() }
fn f2657(a0: s::types::ClusterId) -> s::types::ClusterId { <s::types::ClusterId>::next(a0) }
fn f2658(a0: s::types::ClusterId) -> s::types::ClusterId { <s::types::ClusterId>::previous(a0) }
fn f2659(x: &s::types::ConnId) {
    if let s::types::ConnId { 0: a0, .. } = x { let _: *const u64 = a0; }
}
fn f2660() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::types::ConnId>() }
fn f2661(a0: s::types::ConnId) -> s::types::ConnId { <s::types::ConnId>::next(a0) }
fn f2662(a0: s::types::ConnId) -> s::types::ConnId { <s::types::ConnId>::previous(a0) }
fn f2663(x: &s::types::DirectoryId) {
    if let s::types::DirectoryId { 0: a0, .. } = x { let _: *const u64 = a0; }
}
fn f2664() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::types::DirectoryId>() }
fn f2665(a0: s::types::DirectoryId) -> s::types::DirectoryId { <s::types::DirectoryId>::next(a0) }
fn f2666(a0: s::types::DirectoryId) -> s::types::DirectoryId { <s::types::DirectoryId>::previous(a0) }
fn f2667(x: &s::types::FeatureLevel) {
    if let s::types::FeatureLevel { 0: a0, .. } = x { let _: *const u16 = a0; }
}
fn f2668() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::types::FeatureLevel>() }
fn f2669(a0: s::types::FeatureLevel) -> s::types::FeatureLevel { <s::types::FeatureLevel>::next(a0) }
fn f2670(a0: s::types::FeatureLevel) -> s::types::FeatureLevel { <s::types::FeatureLevel>::previous(a0) }
fn f2671() { let _: &s::types::FeatureLevel = &<s::types::FeatureLevel>::RELEASED; }
fn f2672() { let _: &s::types::FeatureLevel = &<s::types::FeatureLevel>::HARDENED; }
fn f2673() { let _: &s::types::FeatureLevel = &<s::types::FeatureLevel>::NOTIFICATIONS; }
fn f2674(x: &s::types::FileId) {
    if let s::types::FileId { 0: a0, .. } = x { let _: *const u64 = a0; }
}
fn f2675() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::types::FileId>() }
fn f2676(a0: s::types::FileId) -> s::types::FileId { <s::types::FileId>::next(a0) }
fn f2677(a0: s::types::FileId) -> s::types::FileId { <s::types::FileId>::previous(a0) }
fn f2678(x: &s::types::GroupId) {
    if let s::types::GroupId { 0: a0, .. } = x { let _: *const u32 = a0; }
}
fn f2679() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::types::GroupId>() }
fn f2680(a0: s::types::GroupId) -> s::types::GroupId { <s::types::GroupId>::next(a0) }
fn f2681(a0: s::types::GroupId) -> s::types::GroupId { <s::types::GroupId>::previous(a0) }
fn f2682() { let _: &s::types::GroupId = &<s::types::GroupId>::ROOT; }
fn f2683(x: &s::types::Lamport) {
    if let s::types::Lamport { 0: a0, .. } = x { let _: *const u64 = a0; }
}
fn f2684() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::types::Lamport>() }
fn f2685(a0: s::types::Lamport) -> s::types::Lamport { <s::types::Lamport>::next(a0) }
fn f2686(a0: s::types::Lamport) -> s::types::Lamport { <s::types::Lamport>::previous(a0) }
fn f2687(x: &s::types::LogIndex) {
    if let s::types::LogIndex { 0: a0, .. } = x { let _: *const u64 = a0; }
}
fn f2688() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::types::LogIndex>() }
fn f2689(a0: s::types::LogIndex) -> s::types::LogIndex { <s::types::LogIndex>::next(a0) }
fn f2690(a0: s::types::LogIndex) -> s::types::LogIndex { <s::types::LogIndex>::previous(a0) }
fn f2691(x: &s::types::Lsn) {
    if let s::types::Lsn { 0: a0, .. } = x { let _: *const u64 = a0; }
}
fn f2692() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::types::Lsn>() }
fn f2693(a0: s::types::Lsn) -> s::types::Lsn { <s::types::Lsn>::next(a0) }
fn f2694(a0: s::types::Lsn) -> s::types::Lsn { <s::types::Lsn>::previous(a0) }
fn f2695(x: &s::types::Network) {
    if let s::types::Network { .. } = x { }
}
fn f2696() { fn is<T: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::str::FromStr>() {} is::<s::types::Network>() }
fn f2697(a0: &s::types::Network, a1: s::types::Origin) -> bool { <s::types::Network>::contains(a0, a1) }
fn f2698(x: &s::types::Now) {
    if let s::types::Now { tick: a0, wall_ms: a1, .. } = x { let _: *const s::types::Tick = a0; let _: *const u64 = a1; }
}
fn f2699() { fn is<T: Clone + Copy + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::types::Now>() }
fn f2700(x: &s::types::Origin) {
    if let s::types::Origin { 0: a0, .. } = x { let _: *const u64 = a0; }
}
fn f2701() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::types::Origin>() }
fn f2702(a0: s::types::Origin) -> s::types::Origin { <s::types::Origin>::next(a0) }
fn f2703(a0: s::types::Origin) -> s::types::Origin { <s::types::Origin>::previous(a0) }
fn f2704(a0: std::net::IpAddr) -> s::types::Origin { <s::types::Origin>::of(a0) }
fn f2705(x: &s::types::Part) {
    if let s::types::Part { 0: a0, .. } = x { let _: *const u8 = a0; }
}
fn f2706() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::types::Part>() }
fn f2707(a0: s::types::Part) -> s::types::Part { <s::types::Part>::next(a0) }
fn f2708(a0: s::types::Part) -> s::types::Part { <s::types::Part>::previous(a0) }
fn f2709(x: &s::types::Position) {
    if let s::types::Position { 0: a0, .. } = x { let _: *const u64 = a0; }
}
fn f2710() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::types::Position>() }
fn f2711(a0: s::types::Position) -> s::types::Position { <s::types::Position>::next(a0) }
fn f2712(a0: s::types::Position) -> s::types::Position { <s::types::Position>::previous(a0) }
fn f2713(x: &s::types::RingPosition) {
    if let s::types::RingPosition { 0: a0, .. } = x { let _: *const u16 = a0; }
}
fn f2714() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::types::RingPosition>() }
fn f2715(a0: s::types::RingPosition) -> s::types::RingPosition { <s::types::RingPosition>::next(a0) }
fn f2716(a0: s::types::RingPosition) -> s::types::RingPosition { <s::types::RingPosition>::previous(a0) }
fn f2717(x: &s::types::RoomId) {
    if let s::types::RoomId { 0: a0, .. } = x { let _: *const u64 = a0; }
}
fn f2718() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::types::RoomId>() }
fn f2719(a0: s::types::RoomId) -> s::types::RoomId { <s::types::RoomId>::next(a0) }
fn f2720(a0: s::types::RoomId) -> s::types::RoomId { <s::types::RoomId>::previous(a0) }
fn f2721() { let _: &s::types::RoomId = &<s::types::RoomId>::LOBBY; }
fn f2722(x: &s::types::Seq) {
    if let s::types::Seq { 0: a0, .. } = x { let _: *const u64 = a0; }
}
fn f2723() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::types::Seq>() }
fn f2724(a0: s::types::Seq) -> s::types::Seq { <s::types::Seq>::next(a0) }
fn f2725(a0: s::types::Seq) -> s::types::Seq { <s::types::Seq>::previous(a0) }
fn f2726(x: &s::types::ServerId) {
    if let s::types::ServerId { .. } = x { }
}
fn f2727() { fn is<T: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::types::ServerId>() }
fn f2728() { let _: &s::types::ServerId = &<s::types::ServerId>::UNNAMED; }
fn f2729(a0: &str) -> Option<s::types::ServerId> { <s::types::ServerId>::new(a0) }
fn f2730<'this>(a0: &'this s::types::ServerId) -> &'this str { <s::types::ServerId>::as_str(a0) }
fn f2731(x: &s::types::SessionId) {
    if let s::types::SessionId { 0: a0, .. } = x { let _: *const u64 = a0; }
}
fn f2732() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::types::SessionId>() }
fn f2733(a0: s::types::SessionId) -> s::types::SessionId { <s::types::SessionId>::next(a0) }
fn f2734(a0: s::types::SessionId) -> s::types::SessionId { <s::types::SessionId>::previous(a0) }
fn f2735(x: &s::types::Span) {
    if let s::types::Span { 0: a0, .. } = x { let _: *const u64 = a0; }
}
fn f2736() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::types::Span>() }
const fn f2737(a0: u64) -> s::types::Span { <s::types::Span>::from_ms(a0) }
const fn f2738(a0: s::types::Span) -> u64 { <s::types::Span>::as_ms(a0) }
const fn f2739(a0: s::types::Span, a1: u64) -> s::types::Span { <s::types::Span>::times(a0, a1) }
fn f2740(a0: &str) -> Option<s::types::Span> { <s::types::Span>::parse(a0) }
fn f2741(x: &s::types::Term) {
    if let s::types::Term { 0: a0, .. } = x { let _: *const u64 = a0; }
}
fn f2742() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::fmt::Display + std::hash::Hash>() {} is::<s::types::Term>() }
fn f2743(a0: s::types::Term) -> s::types::Term { <s::types::Term>::next(a0) }
fn f2744(a0: s::types::Term) -> s::types::Term { <s::types::Term>::previous(a0) }
fn f2745(x: &s::types::Tick) {
    if let s::types::Tick { 0: a0, .. } = x { let _: *const u64 = a0; }
}
fn f2746() { fn is<T: Clone + Copy + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::types::Tick>() }
const fn f2747(a0: u64) -> s::types::Tick { <s::types::Tick>::from_ms(a0) }
const fn f2748(a0: s::types::Tick, a1: s::types::Span) -> s::types::Tick { <s::types::Tick>::after(a0, a1) }
const fn f2749(a0: s::types::Tick, a1: s::types::Tick) -> s::types::Span { <s::types::Tick>::since(a0, a1) }
fn f2750(x: &s::types::Usage) {
    if let s::types::Usage { user_us: a0, system_us: a1, resident_bytes: a2, processors: a3, processor: a4, turn_most_us: a5, turn_longest_us: a6, is_unoptimized: a7, .. } = x { let _: *const u64 = a0; let _: *const u64 = a1; let _: *const u64 = a2; let _: *const Vec<u16> = a3; let _: *const u16 = a4; let _: *const u64 = a5; let _: *const u64 = a6; let _: *const bool = a7; }
}
fn f2751() { fn is<T: Clone + Default + Eq + PartialEq + Send + Sync + serde::Serialize + serde::de::Deserialize<'static> + std::fmt::Debug + std::hash::Hash>() {} is::<s::types::Usage>() }
fn f2752(a0: &str) { s::util::build::set_commit(a0) }
fn f2753() -> String { s::util::build::version() }
fn f2754() -> String { s::util::machine::hostname() }
fn f2755() { s::util::machine::lower_thread_priority() }
fn f2756(a0: &[u16]) -> std::io::Result<()> { s::util::machine::pin(a0) }
fn f2757() -> Vec<u16> { s::util::machine::processors() }
fn f2758(a0: u64) -> u64 { s::util::machine::raise_descriptors(a0) }
fn f2759() -> s::types::Usage { s::util::machine::usage() }
fn f2760<T>(x: &s::util::mailbox::Receiver<T>) {
    if let s::util::mailbox::Receiver { .. } = x { }
}
fn f2761<T>(a0: &s::util::mailbox::Receiver<T>) -> Result<T, crossbeam_channel::TryRecvError> { <s::util::mailbox::Receiver<T>>::try_recv(a0) }
fn f2762<T>(a0: &s::util::mailbox::Receiver<T>) -> Option<T> { <s::util::mailbox::Receiver<T>>::recv(a0) }
fn f2763<T>(a0: &s::util::mailbox::Receiver<T>, a1: std::time::Duration) -> Result<T, crossbeam_channel::RecvTimeoutError> { <s::util::mailbox::Receiver<T>>::recv_timeout(a0, a1) }
fn f2764<T>(x: &s::util::mailbox::Sender<T>) {
    if let s::util::mailbox::Sender { .. } = x { }
}
fn f2765<T>(a0: &s::util::mailbox::Sender<T>, a1: T) -> Result<(), crossbeam_channel::TrySendError<T>> { <s::util::mailbox::Sender<T>>::try_send(a0, a1) }
fn f2766<T>(a0: usize) -> (s::util::mailbox::Sender<T>, s::util::mailbox::Receiver<T>) { s::util::mailbox::bounded(a0) }
fn f2767<K, V>(x: &s::util::ordered_table::OrderedTable<K, V>) {
    if let s::util::ordered_table::OrderedTable { .. } = x { }
}
fn f2768<'this, K: Ord + Clone, V, Q: Ord + ?std::marker::Sized>(a0: &'this s::util::ordered_table::OrderedTable<K, V>, a1: &Q) -> Option<&'this V> where K: std::borrow::Borrow<Q> { <s::util::ordered_table::OrderedTable<K, V>>::get(a0, a1) }
fn f2769<'this, K: Ord + Clone, V, Q: Ord + ?std::marker::Sized>(a0: &'this mut s::util::ordered_table::OrderedTable<K, V>, a1: &Q) -> Option<&'this mut V> where K: std::borrow::Borrow<Q> { <s::util::ordered_table::OrderedTable<K, V>>::get_mut(a0, a1) }
fn f2770<'this, K: Ord + Clone, V, Q: Ord + ?std::marker::Sized>(a0: &'this s::util::ordered_table::OrderedTable<K, V>, a1: &Q) -> Option<(&'this K, &'this V)> where K: std::borrow::Borrow<Q> { <s::util::ordered_table::OrderedTable<K, V>>::get_key_value(a0, a1) }
fn f2771<K: Ord + Clone, V, Q: Ord + ?std::marker::Sized>(a0: &s::util::ordered_table::OrderedTable<K, V>, a1: &Q) -> bool where K: std::borrow::Borrow<Q> { <s::util::ordered_table::OrderedTable<K, V>>::contains_key(a0, a1) }
fn f2772<K: Ord + Clone, V>(a0: &mut s::util::ordered_table::OrderedTable<K, V>, a1: K, a2: V) -> Option<V> { <s::util::ordered_table::OrderedTable<K, V>>::insert(a0, a1, a2) }
fn f2773<K: Ord + Clone, V, Q: Ord + ?std::marker::Sized>(a0: &mut s::util::ordered_table::OrderedTable<K, V>, a1: &Q) -> Option<V> where K: std::borrow::Borrow<Q> { <s::util::ordered_table::OrderedTable<K, V>>::remove(a0, a1) }
fn f2774<'this, K: Ord + Clone, V, Q: Ord + ?std::marker::Sized>(a0: &'this s::util::ordered_table::OrderedTable<K, V>, a1: &Q) -> (impl std::iter::Iterator<Item = &'this K>) where K: std::borrow::Borrow<Q> { <s::util::ordered_table::OrderedTable<K, V>>::keys_from(a0, a1) }
fn f2775<'this, K: Ord + Clone, V>(a0: &'this s::util::ordered_table::OrderedTable<K, V>) -> Option<&'this K> { <s::util::ordered_table::OrderedTable<K, V>>::last(a0) }
fn f2776<'this, K, V>(a0: &'this s::util::ordered_table::OrderedTable<K, V>) -> (impl std::iter::Iterator<Item = (&'this K, &'this V)>) { <s::util::ordered_table::OrderedTable<K, V>>::iter(a0) }
fn f2777<'this, K, V>(a0: &'this s::util::ordered_table::OrderedTable<K, V>) -> (impl std::iter::Iterator<Item = &'this K>) { <s::util::ordered_table::OrderedTable<K, V>>::keys(a0) }
fn f2778<'this, K, V>(a0: &'this s::util::ordered_table::OrderedTable<K, V>) -> (impl std::iter::Iterator<Item = &'this V>) { <s::util::ordered_table::OrderedTable<K, V>>::values(a0) }
fn f2779<K, V>(a0: &s::util::ordered_table::OrderedTable<K, V>) -> usize { <s::util::ordered_table::OrderedTable<K, V>>::len(a0) }
fn f2780<K, V>(a0: &s::util::ordered_table::OrderedTable<K, V>) -> bool { <s::util::ordered_table::OrderedTable<K, V>>::is_empty(a0) }
fn f2781(x: &s::util::plain_text::InvalidText) {
    if let s::util::plain_text::InvalidText::TooLong { .. } = x { }
    if let s::util::plain_text::InvalidText::NotUtf8 { .. } = x { }
    if let s::util::plain_text::InvalidText::Utf16 { .. } = x { }
    if let s::util::plain_text::InvalidText::CarriageReturn { .. } = x { }
    if let s::util::plain_text::InvalidText::Control { 0: a0, .. } = x { let _: *const char = a0; }
}
fn f2782() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::fmt::Display>() {} is::<s::util::plain_text::InvalidText>() }
fn f2783(a0: s::util::plain_text::InvalidText) -> s::model::ErrorCode { <s::util::plain_text::InvalidText>::code(a0) }
fn f2784(x: &s::util::plain_text::PlainText) {
    if let s::util::plain_text::PlainText { text: a0, had_sequences: a1, .. } = x { let _: *const String = a0; let _: *const bool = a1; }
}
fn f2785() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::util::plain_text::PlainText>() }
fn f2786(a0: Vec<u8>) -> Result<s::util::plain_text::PlainText, s::util::plain_text::InvalidText> { <s::util::plain_text::PlainText>::read(a0) }
fn f2787(a0: &s::util::plain_text::PlainText) -> bool { <s::util::plain_text::PlainText>::is_blank(a0) }
fn f2788() { let _: &&str = &s::util::plain_text::SEQUENCES_REMOVED; }
fn f2789(a0: &str) -> bool { s::util::plain_text::is_blank(a0) }
fn f2790(a0: &str) -> String { s::util::plain_text::without_sequences(a0) }
fn f2791(x: &s::util::rng::Rng) {
    if let s::util::rng::Rng { .. } = x { }
}
fn f2792() { fn is<T: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash>() {} is::<s::util::rng::Rng>() }
fn f2793(a0: u64) -> s::util::rng::Rng { <s::util::rng::Rng>::new(a0) }
fn f2794(a0: &mut s::util::rng::Rng) -> u64 { <s::util::rng::Rng>::draw(a0) }
fn f2795(a0: &mut s::util::rng::Rng, a1: u64) -> u64 { <s::util::rng::Rng>::below(a0, a1) }
fn f2796(a0: &mut s::util::rng::Rng, a1: u64, a2: u64) -> u64 { <s::util::rng::Rng>::between(a0, a1, a2) }
fn f2797(a0: &mut s::util::rng::Rng, a1: u64) -> bool { <s::util::rng::Rng>::chance(a0, a1) }
fn f2798(a0: &mut s::util::rng::Rng) -> s::util::rng::Rng { <s::util::rng::Rng>::child(a0) }
fn f2799<'a, T>(a0: &mut s::util::rng::Rng, a1: &'a [T]) -> Option<&'a T> { <s::util::rng::Rng>::pick(a0, a1) }
fn f2800<T>(a0: &mut s::util::rng::Rng, a1: &mut [T]) { <s::util::rng::Rng>::shuffle(a0, a1) }
fn f2801(a0: u64) -> u64 { s::util::rng::mix(a0) }
fn f2802<T>(x: &s::util::small_list::SmallList<T>) {
    if let s::util::small_list::SmallList::One { 0: a0, .. } = x { let _: *const T = a0; }
    if let s::util::small_list::SmallList::Many { 0: a0, .. } = x { let _: *const Box<[T]> = a0; }
}
fn f2803<T, R>(a0: &mut s::util::small_list::SmallList<T>, a1: (impl FnOnce(&mut Vec<T>) -> R)) -> R { <s::util::small_list::SmallList<T>>::change(a0, a1) }
fn f2804<T>(a0: &mut s::util::small_list::SmallList<T>, a1: T) { <s::util::small_list::SmallList<T>>::push(a0, a1) }
fn f2805<T>(x: &s::util::small_list::SmallQueue<T>) {
    if let s::util::small_list::SmallQueue::Inline { 0: a0, .. } = x { let _: *const Option<T> = a0; }
    if let s::util::small_list::SmallQueue::Many { 0: a0, .. } = x { let _: *const std::collections::VecDeque<T> = a0; }
}
fn f2806<T>(a0: &s::util::small_list::SmallQueue<T>) -> usize { <s::util::small_list::SmallQueue<T>>::len(a0) }
fn f2807<T>(a0: &s::util::small_list::SmallQueue<T>) -> bool { <s::util::small_list::SmallQueue<T>>::is_empty(a0) }
fn f2808<'this, T>(a0: &'this s::util::small_list::SmallQueue<T>, a1: usize) -> Option<&'this T> { <s::util::small_list::SmallQueue<T>>::get(a0, a1) }
fn f2809<'this, T>(a0: &'this s::util::small_list::SmallQueue<T>) -> (impl std::iter::Iterator<Item = &'this T>) { <s::util::small_list::SmallQueue<T>>::iter(a0) }
fn f2810<T>(a0: &mut s::util::small_list::SmallQueue<T>, a1: T) { <s::util::small_list::SmallQueue<T>>::push(a0, a1) }
fn f2811<T>(a0: &mut s::util::small_list::SmallQueue<T>) -> Option<T> { <s::util::small_list::SmallQueue<T>>::pop(a0) }
fn f2812<T>(a0: &mut s::util::small_list::SmallQueue<T>, a1: usize) { <s::util::small_list::SmallQueue<T>>::skip(a0, a1) }
fn f2813<T>(a0: &mut s::util::small_list::SmallQueue<T>) { <s::util::small_list::SmallQueue<T>>::shrink_to_fit(a0) }
fn f2814<'a>(x: &s::wire::bulk::Delivered<'a>) {
    if let s::wire::bulk::Delivered { room: a0, position: a1, .. } = x { let _: *const s::types::RoomId = a0; let _: *const s::types::Position = a1; }
}
fn f2815() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::wire::bulk::Delivered<'static>>() }
fn f2816<'a>(a0: &'a [u8]) -> Option<s::wire::bulk::Delivered<'a>> { <s::wire::bulk::Delivered<'a>>::parse(a0) }
fn f2817<'a>(a0: &s::wire::bulk::Delivered<'a>) -> Option<(s::types::SessionId, &'a [u8])> { <s::wire::bulk::Delivered<'a>>::message(a0) }
fn f2818<'a>(x: &s::wire::bulk::Post<'a>) {
    if let s::wire::bulk::Post { session: a0, seq: a1, unacknowledged: a2, lamport: a3, room: a4, user: a5, text: a6, .. } = x { let _: *const s::types::SessionId = a0; let _: *const s::types::ClientSeq = a1; let _: *const s::types::ClientSeq = a2; let _: *const s::types::Lamport = a3; let _: *const s::types::RoomId = a4; let _: *const &'a str = a5; let _: *const &'a [u8] = a6; }
}
fn f2819() { fn is<T: Clone + Copy + Send + Sync + std::fmt::Debug>() {} is::<s::wire::bulk::Post<'static>>() }
fn f2820(x: &s::wire::bulk::Posted) {
    if let s::wire::bulk::Posted { seq: a0, room: a1, message: a2, position: a3, lamport: a4, .. } = x { let _: *const s::types::ClientSeq = a0; let _: *const s::types::RoomId = a1; let _: *const s::types::Seq = a2; let _: *const s::types::Position = a3; let _: *const s::types::Lamport = a4; }
}
fn f2821() { fn is<T: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug>() {} is::<s::wire::bulk::Posted>() }
fn f2822(a0: &[u8], a1: (impl FnMut(s::wire::bulk::Posted))) -> bool { s::wire::bulk::each_posted(a0, a1) }
fn f2823(a0: &s::wire::bulk::Post<'_>, a1: &mut Vec<u8>) { s::wire::bulk::push_post(a0, a1) }
fn f2824(a0: &[u8]) -> Option<&[u8]> { s::wire::client::command_in(a0) }
fn f2825(a0: &[u8]) -> Result<s::model::Request, s::protocol::wire::Error> { s::wire::client::decode_request(a0) }
fn f2826(a0: &[u8]) -> Result<s::model::Response, s::protocol::wire::Error> { s::wire::client::decode_response(a0) }
fn f2827(a0: &s::model::RoomEvent<'_>, a1: &mut Vec<u8>) { s::wire::client::encode_item(a0, a1) }
fn f2828(a0: &s::model::Response, a1: &mut Vec<u8>) { s::wire::client::encode_response(a0, a1) }
fn f2829() { let _: &u16 = &s::wire::peer::LINK_HEARTBEATS; }
fn f2830() { let _: &u16 = &s::wire::peer::SHARED_ENTRIES; }
