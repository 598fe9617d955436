//! Prints every record of a log in readable form, in file order.

use super::OfflineDirectory;
use super::fields::{FieldValue, Fields};
use super::{file_commands, home_commands};
use crate::chat::cluster::retention::RetentionCommand;
use crate::chat::command::{Command, LeaderCommand, ServerCommand, Stamp};
use crate::chat::delivery::DeliveryCommand;
use crate::chat::operation::OperationView;
use crate::consensus::members::decode_membership;
use crate::consensus::message::{EntryKind, LogPosition};
use crate::model::{
    Amendment, Notice, Operation, OperationHeader, PersonalChange, PingSignal, RoomChange, RoomRole, wrapper,
};
use crate::protocol::wire::{Error, entry as wire_entry};
use crate::storage::log::HardState;
use crate::storage::log::disk::Disk;
use crate::storage::log::recovery::OpenError;
use crate::storage::log::segment::payload;
use crate::storage::log::segment::record::{Header, RecordKind};
use crate::storage::log::segment::visit::{Visited, visit_records};
use crate::storage::log::segment::{Segment, file_name};
use crate::types::{AccountId, LogIndex, Lsn, RoomId, Seq};

/// The range of entries to dump. If neither bound is set, all records are dumped.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct DumpRange {
    /// The first index, inclusive.
    pub from: Option<LogIndex>,
    /// The last index, inclusive.
    pub to: Option<LogIndex>,
}

impl DumpRange {
    /// Returns whether to dump a record. A range selects only entries, since other records have no index of their own.
    fn includes(&self, header: &Header) -> bool {
        let all = self.from.is_none() && self.to.is_none();
        let after = self.from.is_none_or(|from| header.index >= from);
        let before = self.to.is_none_or(|to| header.index <= to);
        all || (matches!(header.kind, RecordKind::Entry | RecordKind::Fill) && after && before)
    }
}

/// Calls `show` for each record in order, until it returns false. Byte ranges that hold no valid record are always
/// included, because they may have held entries in `range`.
///
/// # Errors
/// Fails if the log directory is unreadable. An unreadable file is reported as a row instead.
pub fn dump<D: Disk>(
    offline: &OfflineDirectory<D>,
    range: &DumpRange,
    show: &mut dyn FnMut(&Fields) -> bool,
) -> Result<(), OpenError> {
    let mut end = None;
    for segment in offline.segments()? {
        if let Some(end) = end.filter(|&end| end != segment.base)
            && !show(&missing(end, segment.base))
        {
            return Ok(());
        }
        end = Some(segment.end());
        let (mut more, mut at) = (true, 0);
        let visited = visit_records(&offline.disk, offline.identity.directory, segment, &mut |visited_record| {
            let row = match visited_record {
                Visited::Record(_, offset, header, payload) => {
                    at = offset;
                    range.includes(&header).then(|| record(segment, offset, &header, payload))
                }
                Visited::Damaged(_, offset, bytes, header) => {
                    at = offset;
                    Some(damaged(segment, offset, bytes, header.as_ref()))
                }
                Visited::Newer(_, offset) => Some(location_fields(segment, offset, "newer")),
            };
            more = row.is_none_or(|row| show(&row));
            more
        });
        if let Err(error) = visited {
            more = show(&location_fields(segment, at, "unreadable").text("error", error.to_string()));
        }
        if !more {
            return Ok(());
        }
    }
    Ok(())
}

fn location_fields(segment: Segment, offset: u64, kind: &str) -> Fields {
    Fields::new()
        .number("lsn", segment.base.0 + offset)
        .text("file", segment.file())
        .number("offset", offset)
        .text("kind", kind)
}

fn missing(from: Lsn, to: Lsn) -> Fields {
    Fields::new()
        .number("lsn", from.0)
        .text("file", file_name(from))
        .number("offset", 0)
        .text("kind", "missing")
        .number("bytes", to.0.saturating_sub(from.0))
}

fn damaged(segment: Segment, offset: u64, bytes: u64, header: Option<&Header>) -> Fields {
    let fields = location_fields(segment, offset, "damaged").number("bytes", bytes);
    match header {
        // The header has its own checksum, so it can be trusted.
        Some(header) => fields.text("was", kind_name(header.kind)).and(header_fields(header)),
        None => fields,
    }
}

fn kind_name(kind: RecordKind) -> &'static str {
    match kind {
        RecordKind::Head => "head",
        RecordKind::State => "state",
        RecordKind::Entry => "entry",
        RecordKind::Seal => "seal",
        RecordKind::Fill => "fill",
    }
}

/// Returns the header's fields, except for the kind.
fn header_fields(header: &Header) -> Fields {
    let fields = match header.kind {
        RecordKind::Head | RecordKind::Seal => Fields::new(),
        RecordKind::State | RecordKind::Entry | RecordKind::Fill => Fields::new()
            .number("group", u64::from(header.group.0))
            .number("index", header.index.0)
            .number("term", header.term.0)
            .hex("chain", &header.chain.to_be_bytes()),
    };
    fields.number("batch", header.batch).number("synced", header.synced.0)
}

fn record(segment: Segment, offset: u64, header: &Header, payload: &[u8]) -> Fields {
    let fields = location_fields(segment, offset, kind_name(header.kind))
        .and(header_fields(header))
        .number("bytes", payload.len() as u64);
    let decoded = match header.kind {
        RecordKind::Head => payload::decode_head(payload).map(|head| {
            let groups = head.groups.iter().map(|group| {
                group_fields(u64::from(group.group.0), &group.state, group.last, group.chain)
                    .number("members_entries", group.members.len() as u64)
                    .with("anew", FieldValue::Flag(group.anew))
            });
            Fields::new()
                .number("segment_size", head.segment_size)
                .number("previous_end", head.previous_end.0)
                .with("groups", FieldValue::Rows(groups.collect()))
        }),
        RecordKind::Seal => payload::decode_seal(payload).map(|groups| {
            let groups = groups
                .iter()
                .map(|group| group_fields(u64::from(group.group.0), &group.state, group.last, group.chain));
            Fields::new().with("groups", FieldValue::Rows(groups.collect()))
        }),
        RecordKind::State => payload::decode_state(payload).map(|state| hard_state(Fields::new(), &state)),
        RecordKind::Entry | RecordKind::Fill => Some(entry(header.entry_kind, payload)),
    };
    let unknown = || Fields::new().text("error", "cannot decode the payload, although its checksum is valid");
    fields.and(decoded.unwrap_or_else(unknown))
}

fn group_fields(group: u64, state: &HardState, last: LogPosition, chain: u32) -> Fields {
    let fields = Fields::new()
        .number("group", group)
        .number("last_index", last.index.0)
        .number("last_term", last.term.0)
        .hex("chain", &chain.to_be_bytes());
    hard_state(fields, state)
}

/// Adds the hard state. Its term is output as `state_term`, because a state record already has a `term` field for the
/// term of the last entry.
pub(super) fn hard_state(fields: Fields, state: &HardState) -> Fields {
    let fields = fields.number("state_term", state.term.0);
    let fields = match &state.vote {
        Some((server, directory)) => {
            fields.text("vote", server.as_str()).hex("vote_directory", &directory.0.to_be_bytes())
        }
        None => fields.text("vote", "-"),
    };
    fields.number("commit", state.commit.0)
}

fn entry(kind: EntryKind, payload: &[u8]) -> Fields {
    match kind {
        EntryKind::Noop => Fields::new().text("entry", "noop"),
        EntryKind::Members => {
            let fields = Fields::new().text("entry", "members");
            match decode_membership(payload) {
                Some(members) => {
                    let rows = members.members.iter().map(|member| {
                        let row = Fields::new()
                            .text("id", member.id.as_str())
                            .number("ring_position", u64::from(member.ring.0))
                            .hex("directory", &member.directory.0.to_be_bytes());
                        match &member.address {
                            Some(address) => row.text("role", member.role.name()).text("host", &address.host),
                            None => row,
                        }
                    });
                    fields
                        .hex("cluster", &members.cluster.0.to_be_bytes())
                        .with("members", FieldValue::Rows(rows.collect()))
                }
                None => fields.text("error", "cannot decode the membership"),
            }
        }
        EntryKind::Command => {
            let unreadable = |error: Error| Fields::new().text("entry", "command").text("error", error.to_string());
            let decoded = |opened: Result<(Stamp, Command), Error>| match opened {
                Ok((stamp, decoded)) => command(&decoded)
                    .number("lamport", stamp.lamport.0)
                    .number("time_ms", stamp.time_ms)
                    .number("age_ms", stamp.age_ms),
                Err(error) => unreadable(error),
            };
            match wire_entry::parse_commands(payload).map(|commands| commands.map(decoded).collect::<Vec<_>>()) {
                Ok(mut rows) if rows.len() == 1 => rows.remove(0),
                Ok(rows) => Fields::new().text("entry", "several").with("commands", FieldValue::Rows(rows)),
                Err(error) => unreadable(error),
            }
        }
    }
}

fn notice_fields(Notice { title, text, link, tags, key, priority }: &Notice<'_>) -> Fields {
    let texts = [("title", title), ("text", text), ("link", link), ("tags", tags), ("key", key)];
    let present = texts.into_iter().filter(|(_, text)| !text.is_empty());
    present
        .fold(Fields::new().number("priority", u64::from(*priority)), |fields, (name, text)| fields.text(name, &**text))
}

fn from(name: &str, head: &OperationHeader) -> Fields {
    Fields::new().text("entry", name).number("session", head.session.0).number("seq", head.seq.0)
}

/// Describes an operation with its facts. The content of a presentation is omitted, because a button can hold credentials.
fn operation(view: OperationView<'_>) -> Fields {
    let fields =
        view.presentation.iter().fold(act(view), |fields, it| fields.number("extra_bytes", it.size_bound() as u64));
    let mut fields = view.room_name.iter().fold(fields, |fields, name| fields.text("room_name", &*name.shown));
    fields = view.extensions.snooze_ms.iter().fold(fields, |fields, ms| fields.number("snooze_ms", *ms));
    if view.extensions.is_unrated {
        fields = fields.with("unrated", FieldValue::Flag(true));
    }
    if let Some(mentions) = view.mentions {
        let accounts = mentions.accounts.iter().map(|account| Fields::new().number("account", account.0));
        fields = fields
            .with("mentions", FieldValue::Rows(accounts.collect()))
            .with("mentions_everyone", FieldValue::Flag(mentions.everyone));
    }
    let Some(recall) = view.recall else { return fields };
    let related = recall.target.iter().flat_map(|target| &target.related);
    fields.with("related", FieldValue::Rows(related.map(|seq| Fields::new().number("seq", seq.0)).collect()))
}

fn act(view: OperationView<'_>) -> Fields {
    let by = |name: &str| from(name, view.head).text("user", view.user);
    match view.act {
        Operation::ReserveFile { room, size, dedup } => {
            let fields = by("reserve-file").number("room", room.0);
            let fields = size.iter().fold(fields, |fields, size| fields.number("size", *size));
            dedup.iter().fold(fields, |fields, dedup| fields.hex("dedup", &dedup.0))
        }
        Operation::PostFile { room, notice, attachment, dedup } => {
            let fields = by("post-file").number("room", room.0).and(file_commands::attachment(attachment));
            dedup.iter().fold(fields.and(notice_fields(notice)), |fields, dedup| fields.hex("dedup", &dedup.0))
        }
        wrapper!() => by("malformed"),
        Operation::CancelFile { file } => by("cancel-file").number("file_id", file.0),
        Operation::Post { room, text, dedup } => {
            let fields = by("post").number("room", room.0).text("text", &**text);
            dedup.iter().fold(fields, |fields, dedup| fields.hex("dedup", &dedup.0))
        }
        Operation::Notify { room, notice, dedup } | Operation::Report { room, notice, dedup, .. } => {
            let fields = by("notice").number("room", room.0).and(notice_fields(notice));
            dedup.iter().fold(fields, |fields, dedup| fields.hex("dedup", &dedup.0))
        }
        Operation::Create { room, or_find } => {
            by("create").text("room_name", &*room.shown).with("or_find", FieldValue::Flag(*or_find))
        }
        Operation::Join { room } => by("join").text("room_name", &*room.shown),
        Operation::Leave { room } => by("leave").number("room", room.0),
        Operation::Topic { room, text } => by("topic").number("room", room.0).text("text", &**text),
        Operation::Rename { name } => by("rename").text("name", &*name.shown),
        Operation::SetNotificationLevel { room, level } => {
            by("notification-level").number("room", room.0).text("level", level.map_or("default", |level| level.name()))
        }
        Operation::SetEscalation { room, after_ms, users } => {
            let users = users.iter().map(|user| Fields::new().text("name", &*user.shown));
            by("escalation")
                .number("room", room.0)
                .number("after_ms", *after_ms)
                .with("users", FieldValue::Rows(users.collect()))
        }
        Operation::Personal { change } => match &**change {
            PersonalChange::Follow { room, thread, is_on } => {
                by(if *is_on { "follow" } else { "unfollow" }).number("room", room.0).number("seq", thread.0)
            }
            PersonalChange::MarkUnread { room, seq } => by("mark-unread").number("room", room.0).number("seq", seq.0),
            PersonalChange::ReadReplies { room, replies } | PersonalChange::UnreadReplies { room, replies, .. } => {
                let replies = replies.iter().map(|seq| Fields::new().number("seq", seq.0));
                let is_read = matches!(**change, PersonalChange::ReadReplies { .. });
                by(if is_read { "read-replies" } else { "unread-replies" })
                    .number("room", room.0)
                    .with("replies", FieldValue::Rows(replies.collect()))
            }
            PersonalChange::Star { room, is_on } => by(if *is_on { "star" } else { "unstar" }).number("room", room.0),
            PersonalChange::FullName(name) => by("full-name").text("text", &**name),
        },
        Operation::Ping { room, ping } => {
            let signal = match ping.signal {
                PingSignal::Success => "success",
                PingSignal::Start => "start",
                PingSignal::Failure { .. } => "failure",
            };
            let details = &ping.details;
            let mut fields =
                by("ping").number("room", room.0).text("name", &*ping.monitor.shown).text("signal", signal);
            if let Some(schedule) = &details.schedule {
                fields = fields.text("schedule", &*schedule.expression).text("tz", &*schedule.zone);
            }
            let fields = details.run.iter().fold(fields, |it, run| it.text("run", &*format!("{:016x}", run.0)));
            details.next.iter().fold(fields, |fields, next| fields.number("next_run", next.time_ms))
        }
        Operation::ConfigureAlerts { room, change } => {
            by("alert-settings").number("room", room.0).text("text", &*change.text())
        }
        Operation::Close => by("close"),
        Operation::Gather { name, people: members } => {
            let members = members.iter().map(|member| Fields::new().text("name", &*member.shown));
            let fields = by("gather").with("people", FieldValue::Rows(members.collect()));
            name.iter().fold(fields, |fields, name| fields.text("room_name", &*name.shown))
        }
        Operation::Place { room, person: member, standing } => by("place")
            .number("room", room.0)
            .text("name", &*member.shown)
            .text("standing", standing.map_or("none", RoomRole::name)),
        Operation::Change { room, change } => {
            let fields = by("change").number("room", room.0);
            match change {
                RoomChange::Name(name) => fields.text("room_name", &*name.shown),
                RoomChange::Archived(is_archived) => fields.with("archived", FieldValue::Flag(*is_archived)),
                RoomChange::Deleted => fields.with("deleted", FieldValue::Flag(true)),
            }
        }
        Operation::Amend { room, seq, amendment } => {
            let fields = by("amend").number("room", room.0).number("of", seq.0);
            match amendment {
                Amendment::Text(text) => fields.text("text", &**text),
                Amendment::Deleted => fields.with("deleted", FieldValue::Flag(true)),
                Amendment::Reaction(reaction, is_on) => {
                    fields.text("sign", &**reaction).with("on", FieldValue::Flag(*is_on))
                }
                Amendment::Taken => fields.with("taken", FieldValue::Flag(true)),
                Amendment::Pinned(is_on) => fields.with("pinned", FieldValue::Flag(*is_on)),
                Amendment::Released => fields.with("released", FieldValue::Flag(true)),
                Amendment::Reopened => fields.with("reopened", FieldValue::Flag(true)),
                Amendment::Settled => fields.with("settled", FieldValue::Flag(true)),
                Amendment::Reminder { text, every_ms } => {
                    fields.text("reminder", &**text).number("every_ms", *every_ms)
                }
            }
        }
    }
}

/// Describes a command. The hash of a session's secret is deliberately omitted.
fn command(command: &Command) -> Fields {
    let of = |name: &str| Fields::new().text("entry", name);
    match command {
        Command::Server(ServerCommand::Files(command)) => file_commands::server_command(command),
        Command::Server(ServerCommand::Homes(command)) => home_commands::server_command(command),
        Command::Act(_) | Command::Mentioning(_) | Command::Recalled(_) => {
            command.view().map_or(Fields::new(), operation)
        }
        Command::Open(open) => of("open").text("name", &*open.name.shown).hex("key", &open.key.0),
        // Show only a summary, to avoid exposing hashes.
        Command::Account(command) => {
            of("account").text("by", &*command.author).text("name", &*command.name).text("what", command.audit_text())
        }
        Command::Server(ServerCommand::Skip { head, code }) => from("skip", head).text("code", code.name()),
        Command::Server(ServerCommand::Touch { server, sessions }) => {
            let sessions = sessions.iter().map(|session| Fields::new().number("session", session.0));
            of("touch").text("server", server.as_str()).with("sessions", FieldValue::Rows(sessions.collect()))
        }
        // The key stays out of the dump.
        Command::Server(ServerCommand::Delivery(command)) => match command {
            DeliveryCommand::Progress(server, results) => {
                of("delivered").text("server", server.as_str()).number("destinations", results.len() as u64)
            }
            DeliveryCommand::HandOver(server, ids) => {
                of("delivery_handover").text("server", server.as_str()).number("destinations", ids.len() as u64)
            }
            DeliveryCommand::PageProgress(results) => of("page_progress").number("destinations", results.len() as u64),
            DeliveryCommand::Receipts(receipts) => of("page_receipts").number("receipts", receipts.len() as u64),
            DeliveryCommand::WarningStorms(storms) => of("warning_storms").number("destinations", storms.len() as u64),
            DeliveryCommand::PagesWithdrawn(id) => of("pages_withdrawn").number("destination", id.0),
            DeliveryCommand::Key(_) => of("push_key"),
            DeliveryCommand::TakeLinkKey(_) => of("take_link_key"),
            DeliveryCommand::Rewind(cursors) => of("delivery_rewind").number("destinations", cursors.len() as u64),
            DeliveryCommand::ProblemsReported(until) => of("problems_reported").number("until", until.0),
        },
        Command::Server(ServerCommand::TokenRejected(key)) => of("token_rejected").text("key", key.short()),
        Command::Server(ServerCommand::BackupResult(result)) => {
            of(if result.failure.is_some() { "backup_failed" } else { "backup_recovered" })
        }
        Command::Server(ServerCommand::BackedUp { index }) => of("backed_up").number("until", index.0),
        Command::Server(seen @ (ServerCommand::Seen { marks } | ServerCommand::SeenInTimeline { marks })) => {
            let mark = |(member, room, seq): &(AccountId, RoomId, Seq)| {
                Fields::new().number("account", member.0).number("room", room.0).number("seq", seq.0)
            };
            let kind = if let ServerCommand::Seen { .. } = seen { "seen" } else { "seen_in_timeline" };
            of(kind).with("marks", FieldValue::Rows(marks.iter().map(mark).collect()))
        }
        Command::Leader(command) => match command {
            LeaderCommand::Homes(command) => home_commands::leader_command(*command),
            LeaderCommand::Files(command) => file_commands::leader_command(command),
            LeaderCommand::Release { session, user } => {
                of("release").number("session", session.0).text("user", &**user)
            }
            LeaderCommand::Expire { session } => of("expire").number("session", session.0),
            LeaderCommand::ForgetKeys => of("forget-keys"),
            LeaderCommand::Retention(RetentionCommand::Roll) => of("retention-roll"),
            LeaderCommand::Retention(RetentionCommand::Checkpoint) => of("retention-checkpoint"),
            LeaderCommand::Retention(RetentionCommand::Tick) => of("retention-tick"),
            LeaderCommand::Retention(RetentionCommand::Confirm) => of("retention-confirm"),
            LeaderCommand::Settings(settings) => of("settings")
                .number("session_expiry_ms", settings.session_expiry_ms)
                .number("name_release_ms", settings.name_release_ms),
            LeaderCommand::Restored { first_id, revokes_credentials, user, text } => of("restored")
                .number("first_id", *first_id)
                .with("revokes_credentials", FieldValue::Flag(*revokes_credentials))
                .text("user", &**user)
                .text("text", &**text),
            LeaderCommand::RecordSettings(settings) => {
                settings.iter().fold(of("record-settings"), |fields, it| fields.text(it.key(), it.to_string()))
            }
            LeaderCommand::Trim { index } => of("trim").number("trimmed", index.0),
            LeaderCommand::Raise { level } => of("raise").number("level", level.0.into()),
            LeaderCommand::AuditMembers { entry, author, text, .. } => {
                of("audit-members").number("of", entry.0).text("user", &**author).text("text", &**text)
            }
            LeaderCommand::Quote(quote) => self::command(&quote.0),
            LeaderCommand::Remind { room, seq, user, text } => {
                of("remind").number("room", room.0).number("of", seq.0).text("user", &**user).text("text", &**text)
            }
            LeaderCommand::Escalate { room, seq, user, text, .. } => {
                of("escalate").number("room", room.0).number("of", seq.0).text("user", &**user).text("text", &**text)
            }
            LeaderCommand::ReleaseAlert { room, seq, .. } => {
                of("release-alert").number("room", room.0).number("of", seq.0)
            }
            LeaderCommand::EndTake { room, alert, .. } => of("end-take").number("room", room.0).number("of", alert.0),
            LeaderCommand::Notice(notice) => of("cluster-notice")
                .number("room", notice.room.0)
                .text("user", &*notice.user)
                .text("title", &*notice.title)
                .text("text", &*notice.text),
            LeaderCommand::Admit { auth } => of("admit").text("auth", auth.name()),
        },
    }
}
