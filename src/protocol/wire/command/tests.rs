//! Pins the encoding of every command.

use std::borrow::Cow;

use super::*;
use crate::chat::Mentions;
use crate::chat::authors::Authorship;
use crate::chat::command::{
    Actor, Change, KeyId, LeaderCommand, NewKey, OpenCommand, PasswordHash, SecretHash, ServerCommand, Settings,
};
use crate::chat::operation::{Identity, RecallDetails};
use crate::model::{
    AccountRole, AlertGroup, Amendment, AuthMode, ErrorCode, GroupMember, IdempotencyKey, Name, NotificationLevel,
    Operation, OperationHeader, Report, RoomChange, RoomRole, Scope, SequencedOperation, TokenScope,
};
use crate::types::{AccountId, ClientSeq, FeatureLevel, LogIndex, RoomId, Seq, ServerId, SessionId};

fn head() -> OperationHeader {
    OperationHeader {
        session: SessionId(300),
        seq: ClientSeq(7),
        unacknowledged: ClientSeq(5),
        lamport: Lamport(70_000),
    }
}

fn name(text: &str) -> Name {
    Name::new(text, &text.to_lowercase())
}

fn account_command(change: Change) -> Command<'static> {
    let (author, name) = ("root".into(), "Ann".into());
    Command::Account(AccountCommand { ticket: 7, by: Actor::Key(KeyId([3; 16])), author, name, change }.into())
}

fn operation_command(operation: Operation<'static>) -> Command<'static> {
    Command::Act(SequencedOperation { head: head(), user: "Ann".into(), act: operation })
}

fn report(report: Report) -> Command<'static> {
    let notice = Notice { text: "t".into(), key: "k".into(), ..Notice::default() }.into();
    operation_command(Operation::Report { room: RoomId(1), notice, report: report.into(), dedup: None })
}

fn samples() -> Vec<Command<'static>> {
    let user = Cow::Borrowed("Ann");
    vec![
        Command::Act(SequencedOperation {
            head: head(),
            user: user.clone(),
            act: Operation::Post { room: RoomId(1), text: "hi".into(), dedup: Some(IdempotencyKey([9; 16])) },
        }),
        Command::Act(SequencedOperation {
            head: head(),
            user: user.clone(),
            act: Operation::Create { room: name("Ops"), or_find: true },
        }),
        Command::Act(SequencedOperation {
            head: head(),
            user: user.clone(),
            act: Operation::Join { room: name("Ops") },
        }),
        Command::Act(SequencedOperation {
            head: head(),
            user: user.clone(),
            act: Operation::Leave { room: RoomId(1) },
        }),
        Command::Act(SequencedOperation {
            head: head(),
            user: user.clone(),
            act: Operation::Topic { room: RoomId(1), text: "t".into() },
        }),
        Command::Act(SequencedOperation {
            head: head(),
            user: user.clone(),
            act: Operation::Rename { name: name("Bob") },
        }),
        Command::Server(ServerCommand::Skip { head: head(), code: ErrorCode::EmptyText }),
        Command::Act(SequencedOperation { head: head(), user: user.clone(), act: Operation::Close }),
        Command::Open(OpenCommand {
            name: name("Ann"),
            key: KeyId([1; 16]),
            secret: SecretHash([2; 16]),
            lamport: Lamport(3),
            ..OpenCommand::default()
        }),
        Command::Server(ServerCommand::Touch {
            server: ServerId::new("server1").unwrap(),
            sessions: vec![SessionId(300)],
        }),
        Command::Leader(LeaderCommand::Release { session: SessionId(300), user }),
        Command::Leader(LeaderCommand::Expire { session: SessionId(300) }),
        Command::Leader(LeaderCommand::ForgetKeys),
        Command::Leader(LeaderCommand::Settings(Settings { session_expiry_ms: 86_400_000, name_release_ms: 60_000 })),
        Command::Leader(LeaderCommand::Trim { index: LogIndex(300) }),
        Command::Leader(LeaderCommand::Restored {
            first_id: 300,
            revokes_credentials: true,
            user: "Ann".into(),
            text: "t".into(),
        }),
        Command::Leader(LeaderCommand::Raise { level: FeatureLevel(4) }),
        Command::Act(SequencedOperation {
            head: head(),
            user: "Ann".into(),
            act: Operation::Notify {
                room: RoomId(1),
                notice: Notice {
                    title: "T".into(),
                    text: "t".into(),
                    link: "l".into(),
                    tags: "a,b".into(),
                    key: "k".into(),
                    priority: 5,
                }
                .into(),
                dedup: None,
            },
        }),
        Command::Open(OpenCommand {
            name: name("Ann"),
            key: KeyId([1; 16]),
            secret: SecretHash([2; 16]),
            lamport: Lamport(3),
            is_guess: true,
            origin: Origin(5),
        }),
        Command::Leader(LeaderCommand::Admit { auth: AuthMode::Closed }),
        account_command(Change::Register {
            name: name("Ann"),
            password: Some(PasswordHash("h".into())),
            rank: AccountRole::Administrator,
            key: Some(NewKey {
                id: KeyId([1; 16]),
                label: "l".into(),
                reach: TokenScope { scope: Scope::Write, rooms: vec!["ops".into()] },
                expires_ms: 9,
            }),
            invitation: Some(KeyId([2; 16])),
        }),
        account_command(Change::RemoveKeys { account: AccountId(300), keys: vec![KeyId([1; 16])] }),
        account_command(Change::Password { account: AccountId(300), generation: 2, hash: None }),
        account_command(Change::Rank { account: AccountId(300), rank: AccountRole::Member }),
        account_command(Change::Suspend { account: AccountId(300), is_suspended: true }),
        account_command(Change::Delete { account: AccountId(300) }),
        account_command(Change::Invite { code: KeyId([2; 16]), uses: 3, expires_ms: 9 }),
        account_command(Change::Uninvite { code: KeyId([2; 16]) }),
        account_command(Change::Ban { network: "192.0.2.0/24".parse().unwrap(), expires_ms: 9 }),
        account_command(Change::Unban { network: "2001:db8::/48".parse().unwrap() }),
        operation_command(Operation::Gather { name: Some(name("Ops")), people: vec![name("Bob")] }),
        operation_command(Operation::Place {
            room: RoomId(300),
            person: name("Bob"),
            standing: Some(RoomRole::Moderator),
        }),
        operation_command(Operation::Change { room: RoomId(300), change: RoomChange::Archived(true) }),
        operation_command(Operation::Amend { room: RoomId(300), seq: Seq(7), amendment: Amendment::Text("t".into()) }),
        operation_command(Operation::Amend {
            room: RoomId(300),
            seq: Seq(7),
            amendment: Amendment::Reaction("+".into(), true),
        }),
        Command::Server(ServerCommand::Seen { marks: vec![(AccountId(5), RoomId(300), Seq(7))] }),
        Command::Server(ServerCommand::BackedUp { index: LogIndex(300) }),
        Command::Leader(LeaderCommand::Remind { room: RoomId(300), seq: Seq(7), user: "Ann".into(), text: "t".into() }),
        operation_command(Operation::Amend { room: RoomId(1), seq: Seq(7), amendment: Amendment::Released }),
        operation_command(Operation::SetNotificationLevel { room: RoomId(1), level: Some(NotificationLevel::Muted) }),
        operation_command(Operation::SetEscalation { room: RoomId(1), after_ms: 9, users: vec![name("Bob")] }),
        report(Report::Version(9)),
        report(Report::Alerts(AlertGroup {
            group: 1,
            members: vec![GroupMember { fingerprint: 2, is_firing: true, time_ms: 3 }],
            firing: 4,
            resolved: 5,
            truncated: 6,
            is_firing: true,
            time_ms: 7,
            site: 8,
            subjects: Vec::new(),
        })),
        Command::Leader(LeaderCommand::Escalate {
            room: RoomId(1),
            alert: Seq(2),
            seq: Seq(3),
            user: "Ann".into(),
            text: "t".into(),
        }),
        Command::Leader(LeaderCommand::AuditMembers {
            entry: LogIndex(9),
            members: vec![ServerId::new("a").unwrap()],
            author: "Ann".into(),
            text: "t".into(),
        }),
        Command::Mentioning(
            (
                SequencedOperation { head: head(), user: "Ann".into(), act: Operation::Close },
                Mentions { accounts: vec![AccountId(5)], everyone: true },
            )
                .into(),
        ),
    ]
}

#[test]
fn golden_bytes_of_settings() {
    use crate::config::{Election, LeaderMode, Retention, Routing, Setting};
    use crate::types::Span;
    let settings = [
        Setting::Auth(AuthMode::Closed),
        Setting::MessageSizeMax(9),
        Setting::MessagesPerSecond(9),
        Setting::SessionExpiry(Span(9)),
        Setting::ReadWithoutQuorum(Some(Span(9))),
        Setting::Retention(Retention::Size(9)),
        Setting::Election(Election::Lcr),
        Setting::Leader(LeaderMode::Sticky),
        Setting::Routing(Routing::Redirect),
        Setting::HeartbeatInterval(Span(9)),
        Setting::FailureTimeout(Span(9)),
        Setting::ElectionTimeout(Span(9)),
        Setting::FileSizeMax(9),
        Setting::FileUserQuota(9),
        Setting::FileTotalQuota(9),
        Setting::FileRetention(Some(Span(9))),
    ];
    let record = Command::Leader(LeaderCommand::RecordSettings(settings.into_iter().collect()));
    let golden =
        "2500010024000000 10 0002 0109 0209 0309 040109 050209 0601 0701 0801 0909 0a09 0b09 0c09 0d09 0e09 0f0109";
    for (command, end) in [(record, golden), (account_command(Change::Configure(settings[0])), "0d 0002")] {
        assert!(hex::encode(&*encode(&command)).ends_with(&end.replace(' ', "")), "{command:?}");
        assert_eq!(decode(&encode(&command)), Ok(command));
    }
}

#[test]
fn golden_bytes_of_changes_from_level_8() {
    let revoke = Change::RevokeKeys { account: AccountId(9), keys: Vec::new() };
    let key = crate::chat::command::NewKey {
        id: KeyId([1; 16]),
        label: "a".into(),
        reach: Default::default(),
        expires_ms: 0,
    };
    let bot = Change::AddBot { account: AccountId(9), key, name: name("B") };
    let setting = Change::Configure(crate::config::Setting::ExplicitRooms(true));
    for (change, end) in [
        (Change::ResetTime { to_ms: 9 }, "0f09"),
        (revoke, "100900"),
        (bot, "110901010101010101010101010101010101016102000001420162"),
        (Change::Ownership(crate::chat::OwnershipChange::ResetLink { account: AccountId(9), code: None }), "14070900"),
        (
            Change::Identity(crate::chat::accounts::identity_change::IdentityChange::Link {
                account: AccountId(9),
                id: None,
            }),
            "15020900",
        ),
        (setting, "0d1101"),
        (Change::ResetPassword { account: AccountId(9), generation: 2, hash: None }, "13090200"),
    ] {
        let command = account_command(change);
        assert!(hex::encode(&*encode(&command)).ends_with(end));
        assert_eq!(decode(&encode(&command)), Ok(command));
    }
}

#[test]
fn golden_bytes_of_sign_on_changes() {
    use crate::chat::accounts::identity_change::IdentityChange::{Emergency, LinkKeepingAccess, Refuse, SignOn};
    let account = AccountId(9);
    let key = NewKey { id: KeyId([1; 16]), label: "a".into(), reach: Default::default(), expires_ms: 0 };
    let sign_on = SignOn { account, generation: 2, link: None, rank: None, key, full_name: "b".into() };
    for (change, end) in [
        (Change::Identity(sign_on), &*format!("15 06 09 02 00 00 {} 0161 0200 00 0162", "01".repeat(16))),
        (Change::Identity(Refuse { account, generation: 2, cause: "c".into() }), "15 07 09 02 0163"),
        (Change::Identity(LinkKeepingAccess { account, id: None }), "15 08 09 00"),
        (Change::Identity(Emergency { account, is_emergency: true }), "15 09 09 01"),
        (Change::Configure(crate::config::Setting::Passwords(false)), "0d 15 00"),
    ] {
        let command = account_command(change);
        let bytes = hex::encode(&*encode(&command));
        assert!(bytes.ends_with(&end.replace(' ', "")), "{bytes}");
        assert!(matches!(&command, Command::Account(it) if it.level() == crate::types::FeatureLevel(10)));
        assert_eq!(decode(&encode(&command)), Ok(command));
    }
}

#[test]
fn golden_bytes_of_files() {
    use crate::chat::{LeaderFileCommand, ServerFileCommand};
    use crate::model::{FileContent, FileHash, FileLimits};
    use crate::types::{DirectoryId, FileId, Span};
    let (room, file, directory, files) = (RoomId(1), FileId(2), DirectoryId(3), || vec![FileId(2)]);
    let content = FileContent { size: 4, hash: FileHash([9; 32]), media_type: "m".into(), dimensions: Some((5, 6)) };
    let notice = Notice { text: "t".into(), key: "k".into(), ..Notice::default() }.into();
    let post = Operation::PostFile { room, notice, attachment: content.attachment(file, "n").into(), dedup: None };
    let (retention, upload_timeout) = (Some(Span(4)), Span(5));
    let limits = FileLimits { size_max: 1, user_quota: 2, total_quota: 3, retention, upload_timeout };
    let receiver = (crate::types::ServerId::new("s").unwrap(), directory, crate::types::Boot(6));
    let report = |command| Command::Server(ServerCommand::Files(command));
    let decide = |command| Command::Leader(LeaderCommand::Files(command));
    for (command, kind, body) in [
        (
            operation_command(Operation::ReserveFile { room, size: Some(4), dedup: None }),
            23,
            "HEAD 03416e6e 01 0104 00",
        ),
        (operation_command(post), 24, "HEAD 01 03416e6e 0174 00 00 00 00 016b 03 02 016e 04 016d 010506"),
        (operation_command(Operation::CancelFile { file }), 25, "HEAD 03416e6e 02"),
        (
            report(ServerFileCommand::Stored { directory, copies: vec![(file, content)] }),
            51,
            "00 03 01 02 04 HASH 016d 010506",
        ),
        (report(ServerFileCommand::Lost { directory, files: files() }), 51, "01 03 0102"),
        (report(ServerFileCommand::Touch { files: files() }), 51, "02 0102"),
        (decide(LeaderFileCommand::Limits(limits)), 52, "00 01 02 03 0104 05"),
        (decide(LeaderFileCommand::Durable { as_of: LogIndex(7), files: files() }), 52, "01 07 0102"),
        (decide(LeaderFileCommand::Remove { files: files() }), 52, "02 0102"),
        (decide(LeaderFileCommand::Expire), 52, "03"),
        (decide(LeaderFileCommand::ForgetHolder { directory }), 52, "04 03"),
        (report(ServerFileCommand::Bind { session: SessionId(7), receiver }), 51, "03 07 0173 03 06"),
        (decide(LeaderFileCommand::Abandon { receiver }), 52, "05 0173 03 06"),
    ] {
        let body = body.replace("HEAD", "fb2c010705fc70110100").replace("HASH", &"09".repeat(32)).replace(' ', "");
        let golden = format!("{kind:02x}000100{:02x}000000{body}", body.len() / 2);
        assert_eq!(hex::encode(&*encode(&command)), golden);
        assert_eq!(decode(&encode(&command)), Ok(command));
    }
}

#[test]
fn golden_bytes_of_a_presented_post() {
    use crate::model::{Button, ButtonKind, ExternalFile, Presentation};
    let [label, url, method, body, intent, value] = ["l", "u", "m", "b", "i", "v"].map(String::from);
    let [headers, extras] = ["h", "e"].map(|name| vec![(name.to_string(), String::new())]);
    let button =
        Button { kind: ButtonKind::Http, label, clear: true, url, method, headers, body, intent, extras, value };
    let presentation = std::sync::Arc::new(Presentation {
        buttons: vec![button],
        attachment: Some(ExternalFile { name: "n".into(), url: "u".into() }),
        icon: "i".into(),
        is_markdown: true,
        text_bytes: Some(2),
        replaces_link: false,
        thread: Some(crate::model::ThreadPlace { root: Seq(5), is_thread_only: true }),
    });
    let presented =
        |post: Operation<'static>| Operation::Presented { post: post.into(), presentation: presentation.clone() };
    let post = Operation::Post { room: RoomId(1), text: "t".into(), dedup: None };
    let command = operation_command(presented(post.clone()));
    let golden = "1a000100 40000000 01 01 016c 01 0175 016d 01016800 0162 0169 01016500 0176 01016e0175 0169 01 0102 00 010501 \
                  1a 01000100 12000000 fb2c010705fc70110100 01 03416e6e 0174 00";
    assert_eq!(hex::encode(&*encode(&command)), golden.replace(' ', ""));
    assert_eq!(decode(&encode(&command)), Ok(command));
    for inner in [Operation::Close, presented(post)] {
        assert!(matches!(decode(&encode(&operation_command(presented(inner)))), Err(Error::Malformed { .. })));
    }
}

#[test]
fn golden_bytes_of_a_named_post() {
    let named = |post: Operation<'static>| Operation::Named { name: name("J"), post: post.into() };
    let presented =
        |post: Operation<'static>| Operation::Presented { post: post.into(), presentation: Default::default() };
    let post = Operation::Post { room: RoomId(1), text: "t".into(), dedup: None };
    let golden = "1b000100 1f000000 014a016a 1a 01000100 12000000 fb2c010705fc70110100 01 03416e6e 0174 00";
    assert_eq!(hex::encode(&*encode(&operation_command(named(post.clone())))), golden.replace(' ', ""));
    for command in [post.clone(), presented(post.clone())].map(named).map(operation_command) {
        assert_eq!(decode(&encode(&command)), Ok(command));
    }
    for invalid in [named(Operation::Close), named(named(post.clone())), presented(named(post))] {
        assert!(matches!(decode(&encode(&operation_command(invalid))), Err(Error::Malformed { .. })));
    }
}

#[test]
fn extensions_have_one_encoding_and_do_not_nest() {
    let inner = encode(&operation_command(Operation::Close));
    let extended = |fields: &str, inner: &[u8]| {
        let body = [&hex::decode(fields.replace(' ', "")).unwrap()[..], &[inner.len() as u8], inner].concat();
        [&[28, 0, 1, 0][..], &(body.len() as u32).to_le_bytes(), &body].concat()
    };
    let valid = extended("02 0009 01", &inner);
    assert_eq!(*encode(&decode(&valid).unwrap()), valid);
    // None, a repeated one, the wrong order, and an unknown one.
    let invalid = ["00", "02 01 01", "02 01 0009", "01 02"].map(|fields| extended(fields, &inner));
    for bytes in invalid.into_iter().chain([extended("01 01", &valid)]) {
        assert!(matches!(decode(&bytes), Err(Error::Malformed { .. })), "{bytes:?}");
    }
}

#[test]
fn golden_bytes_of_identities() {
    let author = Authorship { id: KeyId([2; 16]), account: Some(AccountId(3)) };
    let identity = Identity { slot: Default::default(), author };
    let quote = |command| Command::Leader(LeaderCommand::Quote((command, identity).into()));
    let remind = quote(Command::Leader(LeaderCommand::Remind {
        room: RoomId(4),
        seq: Seq(5),
        user: "a".into(),
        text: "t".into(),
    }));
    let (first, latest) = (LogIndex(7), (Seq(8), LogIndex(9)));
    let span = Some(crate::protocol::wire::links::ThreadSpan {
        identity: identity.slot,
        first,
        latest,
        is_alert: true,
        is_open: false,
        renewed: LogIndex(10),
    });
    let details = Some(RecallDetails { identity: Some(identity), trimmed: LogIndex(6), span, resolves: true });
    let recall = Recall { sender: KeyId([1; 16]), read_at: None, target: None, thread: None, details };
    let operation = SequencedOperation { head: Default::default(), user: "".into(), act: Operation::Close };
    let [slot, sender, author] = ["00", "01", "02"].map(|byte| byte.repeat(16));
    for (command, golden) in [
        (remind.clone(), format!("43000100 31000000 {slot} {author} 0103 0e 2c000100 06000000 0405 0161 0174")),
        (
            Command::Recalled((operation, None, recall).into()),
            format!(
                "42000100 5e000000 01 {slot} {author} 0103 06 01 {slot} 07080901000a 01 00 {sender} 000000 0d 0800010005000000 0000000000"
            ),
        ),
    ] {
        assert_eq!(hex::encode(&*encode(&command)), golden.replace(' ', ""));
        assert_eq!(decode(&encode(&command)), Ok(command));
    }
    for invalid in [remind, operation_command(Operation::Close)].map(quote) {
        assert!(matches!(decode(&encode(&invalid)), Err(Error::Malformed { .. })));
    }
}

#[test]
fn golden_bytes_of_alerting() {
    use crate::chat::alerts::cluster_notice::{ClusterNotice, NoticeCause};
    use crate::model::{AlertChange, MonitorChange, Ping, PingSignal};
    let room = RoomId(1);
    let ping = |signal| {
        let ping = Ping { monitor: name("J"), signal, every_ms: Some(9), ..Ping::default() }.into();
        operation_command(Operation::Ping { room, ping })
    };
    let configure = |change: AlertChange| operation_command(Operation::ConfigureAlerts { room, change: change.into() });
    let notice = |cause| {
        let [user, key, title, text] = ["u", "k", "T", "t"].map(String::from);
        let notice = ClusterNotice { room, cause, user, key, title, text, is_firing: true };
        Command::Leader(LeaderCommand::Notice(notice.into()))
    };
    let (steps, schedule) = (vec![(7, vec![name("J")])], MonitorChange::Schedule { every_ms: 9, grace_ms: Some(2) });
    for (command, kind, body) in [
        (ping(PingSignal::Success), 29, "START 014a016a 00 0109 00"),
        (ping(PingSignal::Start), 29, "START 014a016a 01 0109 00"),
        (
            ping(PingSignal::Failure { exit_code: Some(3), output: "o".into() }),
            29,
            "START 014a016a 02 0103 016f 0109 00",
        ),
        (configure(AlertChange::Escalation { steps, repeat_ms: Some(8) }), 30, "START 00 01 07 01014a016a 0108"),
        (configure(AlertChange::OnCall(vec![name("J")])), 30, "START 01 01014a016a"),
        (configure(AlertChange::Monitor(name("J"), schedule)), 30, "START 02 014a016a 00 09 0102"),
        (configure(AlertChange::Monitor(name("J"), MonitorChange::Remove)), 30, "START 02 014a016a 03"),
        (operation_command(Operation::Amend { room, seq: Seq(7), amendment: Amendment::Reopened }), 13, "START 07 08"),
        (notice(NoticeCause::Monitor("j".into(), Lamport(5))), 60, "01 00 016a 05 0175 016b 0154 0174 01"),
        (
            notice(NoticeCause::PingedMonitor("j".into(), Lamport(5), AccountId(9))),
            60,
            "01 05 016a 05 09 0175 016b 0154 0174 01",
        ),
        (notice(NoticeCause::Schedule("j".into(), Lamport(5))), 60, "01 06 016a 05 0175 016b 0154 0174 01"),
        (notice(NoticeCause::Announcement(Lamport(5), Default::default())), 60, "01 07 05 0000 0175 016b 0154 0174 01"),
        (configure(AlertChange::MonitorSenders(name("J"), vec![name("J")])), 30, "START 05 014a016a 01014a016a"),
        (Command::Server(ServerCommand::TokenRejected(KeyId([1; 16]))), 68, "01010101010101010101010101010101"),
        (Command::Leader(LeaderCommand::ReleaseAlert { room, alert: Seq(5), seq: Seq(7) }), 69, "01 05 07"),
        (
            Command::Server(ServerCommand::BackupResult(Box::new(crate::model::BackupResult {
                job: crate::model::BackupJob { kind: crate::model::BackupJobKind::Verify, host: "h".into() },
                failure: Some("f".into()),
            }))),
            71,
            "01 0168 01 0166",
        ),
        (Command::Leader(LeaderCommand::EndTake { room, alert: Seq(5), end_ms: 7 }), 72, "01 05 07"),
        (configure(AlertChange::Threshold(4)), 30, "START 06 04"),
        (configure(AlertChange::TakeLimit(Some(9))), 30, "START 07 0109"),
        (notice(NoticeCause::ThresholdHint), 60, "01 08 0175 016b 0154 0174 01"),
        (operation_command(Operation::take(room, Seq(7), Some(9))), 28, "01 0009 19 0d000100 11000000 START 07 03"),
        (notice(NoticeCause::Superseded(Seq(5))), 60, "01 01 05 0175 016b 0154 0174 01"),
        (
            notice(NoticeCause::PossibleRefire { first: Seq(5), notifies: true }),
            60,
            "01 02 05 01 0175 016b 0154 0174 01",
        ),
    ] {
        let body = body.replace("START", "fb2c010705fc70110100 03416e6e 01").replace(' ', "");
        let golden = format!("{kind:02x}000100{:02x}000000{body}", body.len() / 2);
        assert_eq!(hex::encode(&*encode(&command)), golden);
        assert_eq!(decode(&encode(&command)), Ok(command));
    }
    let command = report(Report::Alerts(AlertGroup { group: 1, subjects: vec![9], ..AlertGroup::default() }));
    assert!(hex::encode(&*encode(&command)).ends_with(&"02 01 00 000000 00 00 00 0109".replace(' ', "")));
    assert_eq!(decode(&encode(&command)), Ok(command));
}

#[test]
fn golden_bytes_of_schedules() {
    use crate::model::{AlertChange, CronSchedule, Ping, PingDetails, RunId};
    let (room, schedule) = (RoomId(1), CronSchedule { period_ms: 9, ..CronSchedule::new("s", "z") });
    let next = schedule.next_run(1);
    let ping = |details| Operation::Ping { room, ping: Ping { monitor: name("J"), details, ..Ping::default() }.into() };
    let configure = |change: AlertChange| Operation::ConfigureAlerts { room, change: change.into() };
    let all = PingDetails { schedule: Some(schedule.clone()), run: Some(RunId(7)), next: Some(next), host: None };
    let cron = AlertChange::MonitorCron { name: name("J"), schedule, grace_ms: Some(2), next: Some(next) };
    let encoded = |kind: u8, body: &str| {
        let body =
            format!("fb2c010705fc70110100 03416e6e 01 {body}").replace("NEXT", "fcf977a560 0a 09").replace(' ', "");
        hex::decode(format!("{kind:02x}000100{:02x}000000{body}", body.len() / 2)).unwrap()
    };
    for (operation, kind, body) in [
        (ping(all), 65, "014a016a 00 00 00 01 0173 017a 09 0107 01 NEXT"),
        (configure(cron), 30, "03 014a016a 0173 017a 09 0102 01 NEXT"),
        (configure(AlertChange::ResumeMonitor(name("J"), next)), 30, "04 014a016a NEXT"),
    ] {
        assert_eq!(operation.level(), FeatureLevel(9));
        let command = operation_command(operation);
        assert_eq!(hex::encode(&*encode(&command)), hex::encode(encoded(kind, body)));
        assert_eq!(decode(&encode(&command)), Ok(command));
    }
    let with_host = ping(PingDetails { host: Some("h".into()), ..PingDetails::default() });
    assert_eq!(with_host.level(), FeatureLevel(10));
    let (command, bytes) = (operation_command(with_host), encoded(70, "014a016a 00 00 00 00 00 00 0168"));
    assert_eq!((hex::encode(&*encode(&command)), decode(&bytes)), (hex::encode(&bytes), Ok(command)));
    let without_details = encoded(65, "014a016a 00 00 00 00 00 00");
    assert!(matches!(decode(&without_details), Err(Error::Malformed { .. })), "it would be admitted at level 8");
}

#[test]
fn golden_bytes_of_personal_changes() {
    use crate::model::PersonalChange;
    for (change, body) in [
        (PersonalChange::Follow { room: RoomId(1), thread: Seq(7), is_on: true }, "00 01 07 01"),
        (PersonalChange::MarkUnread { room: RoomId(1), seq: Seq(7) }, "01 01 07"),
        (PersonalChange::FullName("A".into()), "02 0141"),
        (PersonalChange::ReadReplies { room: RoomId(1), replies: vec![Seq(7), Seq(9)] }, "03 01 02 07 09"),
        (PersonalChange::UnreadReplies { room: RoomId(1), thread: Seq(5), replies: vec![Seq(7)] }, "04 01 05 01 07"),
        (PersonalChange::Star { room: RoomId(1), is_on: true }, "05 01 01"),
    ] {
        let command = operation_command(Operation::Personal { change: change.into() });
        let body = format!("fb2c010705fc70110100 03416e6e {body}").replace(' ', "");
        assert_eq!(hex::encode(&*encode(&command)), format!("1f000100{:02x}000000{body}", body.len() / 2));
        assert_eq!(decode(&encode(&command)), Ok(command));
    }
}

#[test]
fn golden_bytes_of_markers_that_skip_replies() {
    let command = Command::Server(ServerCommand::SeenInTimeline { marks: vec![(AccountId(5), RoomId(1), Seq(7))] });
    assert_eq!(hex::encode(&*encode(&command)), "3e0001000400000001050107");
    assert_eq!(decode(&encode(&command)), Ok(command));
}

#[test]
fn golden_bytes_of_delivery() {
    use crate::chat::delivery::take_links::{LinkedTake, TakeLink};
    use crate::chat::delivery::{DeliveryCommand, DestinationChange, Progress, Status};
    use crate::model::{Attempt, DestinationId, PushSubscription, SecretString, TakeLinkKey, Target, VapidKey};
    let (id, server) = (DestinationId(9), ServerId::new("s").unwrap());
    let delivery = |command| Command::Server(ServerCommand::Delivery(command));
    let change = |change| account_command(Change::Destination(change));
    let last = Some(Attempt { time: 5, error: Some("e".into()) });
    let status = Status { is_expired: true, attempts: 4, last };
    let progress = Progress { cursor: Lamport(1), tested: Lamport(2), missed: 3, dropped: Lamport(6), status };
    let [endpoint, auth] = ["u", "a"].map(|it| SecretString(it.into()));
    let push = PushSubscription { endpoint, p256dh: "p".into(), auth, base_url: "b".into(), label: "l".into() };
    let target = Target::Endpoint { name: "n".into(), recipient: "r".into() };
    let empty = Target::Endpoint { name: String::new(), recipient: String::new() };
    let options =
        crate::model::DestinationOptions { priority: 3, is_for_duty: false, gets_resolutions: true, can_take: true };
    let link = TakeLink { destination: id, page: ((RoomId(1), Seq(2)), Lamport(3)) };
    let take = LinkedTake { link, seq: Seq(4), snooze_ms: Some(5) };
    let key = VapidKey { public: vec![1], private: vec![2] };
    for (command, end) in [
        (
            delivery(DeliveryCommand::Progress(server, vec![(id, progress)])),
            "00 0173 01 09 01020306 01 04 01 05 010165",
        ),
        (delivery(DeliveryCommand::HandOver(server, vec![id])), "01 0173 0109"),
        (delivery(DeliveryCommand::Key(key.into())), "3d000100 05000000 02 0101 0102"),
        (change(DestinationChange::Add(target, 4)), "12 00 00 016e 0172 04"),
        (change(DestinationChange::Add(Target::Push(push.into()), 3)), "12 00 01 0175 0170 0161 0162 016c 03"),
        (change(DestinationChange::Remove(id)), "12 01 09"),
        (change(DestinationChange::Test(id)), "12 02 09"),
        (change(DestinationChange::AddWithOptions(empty, options)), "12 04 00 00 00 03 00 01 01"),
        (change(DestinationChange::TestEmergency(id)), "12 05 09"),
        (delivery(DeliveryCommand::PagesWithdrawn(id)), "08 09"),
        (delivery(DeliveryCommand::TakeLinkKey(TakeLinkKey([1; 32]))), &format!("09 {}", "01".repeat(32))),
        (change(DestinationChange::Add(Target::NtfyApp([2; 16]), 3)), &format!("12 00 02 {} 03", "02".repeat(16))),
        (account_command(Change::TakeAlert(take)), "16 09 010203 04 0105"),
        (account_command(Change::Configure(crate::config::Setting::DeliveryPaused(true))), "0d 14 01"),
    ] {
        let bytes = hex::encode(&*encode(&command));
        assert!(bytes.ends_with(&end.replace(' ', "")), "{bytes}");
        assert_eq!(decode(&encode(&command)), Ok(command));
    }
}

#[test]
fn golden_bytes_of_rotations() {
    use crate::model::{AlertChange, OverridePlan, RotationPlan};
    // Tuesday, 2027-01-05, 12:00 UTC
    const NOW_MS: u64 = 1_799_150_400_000;
    let mut rotation = RotationPlan::new(vec!["a".into()], "daily 9:00", "");
    rotation.resolve(None, NOW_MS).unwrap();
    let mut swap = OverridePlan::new(vec!["a".into()], "", "1s");
    swap.resolve("UTC", NOW_MS);
    (swap.from, swap.to) = ("f".into(), "t".into());
    for (change, golden) in [
        (
            AlertChange::Rotation(Some(rotation.into())),
            "08 01 01 01610161 0a6461696c7920393a3030 00 01 03555443 00 fb5751 fb1c02 00 00",
        ),
        (
            AlertChange::Override(swap.into()),
            "09 01 01610161 0166 0174 03555443 01 fd0072b8e5a2010000 fde875b8e5a2010000",
        ),
        (AlertChange::RemoveOverride(3), "0a 03"),
    ] {
        let mut bytes = Vec::new();
        crate::protocol::wire::encode(&change, &mut bytes);
        assert_eq!(hex::encode(bytes), golden.replace(' ', ""));
    }
}

#[test]
fn golden_bytes_of_retention_steps() {
    use crate::chat::cluster::retention::RetentionCommand::{Checkpoint, Confirm, Roll, Tick};
    for (step, body) in [(Roll, "00"), (Checkpoint, "01"), (Tick, "02"), (Confirm, "03")] {
        let command = Command::Leader(LeaderCommand::Retention(step));
        assert_eq!(hex::encode(&*encode(&command)), format!("3500010001000000{body}"));
        assert_eq!(decode(&encode(&command)), Ok(command));
    }
}

#[test]
fn every_command_round_trips() {
    for command in samples() {
        assert_eq!(decode(&encode(&command)), Ok(command));
    }
}

#[test]
fn golden_bytes() {
    // Changing these bytes breaks all existing logs.
    let golden = [
        "0100010023000000fb2c010705fc701101000103416e6e0268690109090909090909090909090909090909",
        "0200010017000000fb2c010705fc7011010003416e6e034f7073036f707301",
        "0300010016000000fb2c010705fc7011010003416e6e034f7073036f7073",
        "040001000f000000fb2c010705fc7011010003416e6e01",
        "0500010011000000fb2c010705fc7011010003416e6e010174",
        "0600010016000000fb2c010705fc7011010003416e6e03426f6203626f62",
        "070001000b000000fb2c010705fc7011010005",
        "080001000e000000fb2c010705fc7011010003416e6e",
        "100001002900000003416e6e03616e6e010101010101010101010101010101010202020202020202020202020202020203",
        "200001000c000000077365727665723101fb2c01",
        "2100010007000000fb2c0103416e6e",
        "2200010003000000fb2c01",
        "2300010000000000",
        "2400010008000000fc005c2605fb60ea",
        "2800010003000000fb2c01",
        "260001000a000000fb2c010103416e6e0174",
        "290001000100000004",
        "090001001d000000fb2c010705fc701101000103416e6e0174000154016c03612c62016b05",
        "110001002b00000003416e6e03616e6e0101010101010101010101010101010102020202020202020202020202020202030105",
        "2a0001000100000002",
        "400001005300000007010303030303030303030303030303030304726f6f7403416e6e0003416e6e03616e6e010168010101010101010101010101010101010101016c0101036f7073090102020202020202020202020202020202",
        "400001003000000007010303030303030303030303030303030304726f6f7403416e6e02fb2c010101010101010101010101010101010101",
        "400001002100000007010303030303030303030303030303030304726f6f7403416e6e03fb2c010200",
        "400001002000000007010303030303030303030303030303030304726f6f7403416e6e04fb2c0100",
        "400001002000000007010303030303030303030303030303030304726f6f7403416e6e05fb2c0101",
        "400001001f00000007010303030303030303030303030303030304726f6f7403416e6e06fb2c01",
        "400001002e00000007010303030303030303030303030303030304726f6f7403416e6e07020202020202020202020202020202020309",
        "400001002c00000007010303030303030303030303030303030304726f6f7403416e6e0802020202020202020202020202020202",
        "400001002700000007010303030303030303030303030303030304726f6f7403416e6e09fc000200c0fcff0200c009",
        "400001002e00000007010303030303030303030303030303030304726f6f7403416e6e0afd00000000b80d0120fdffff0000b80d0120",
        "0a00010020000000fb2c010705fc7011010003416e6e01034f7073036f70730103426f6203626f62",
        "0b0001001b000000fb2c010705fc7011010003416e6efb2c0103426f6203626f620103",
        "0c00010013000000fb2c010705fc7011010003416e6efb2c010101",
        "0d00010015000000fb2c010705fc7011010003416e6efb2c0107000174",
        "0d00010016000000fb2c010705fc7011010003416e6efb2c010702012b01",
        "2b000100060000000105fb2c0107",
        "2f00010003000000fb2c01",
        "2c0001000a000000fb2c010703416e6e0174",
        "0d00010011000000fb2c010705fc7011010003416e6e010706",
        "1500010011000000fb2c010705fc7011010003416e6e010102",
        "1600010019000000fb2c010705fc7011010003416e6e01090103426f6203626f62",
        "140001001a000000fb2c010705fc701101000103416e6e017400000000016b030009",
        "1400010024000000fb2c010705fc701101000103416e6e017400000000016b03010101020103040506010708",
        "2d0001000900000001020303416e6e0174",
        "270001000a0000000901016103416e6e0174",
        "2e0001001a00000001050116080001000e000000fb2c010705fc7011010003416e6e",
    ];
    assert_eq!(golden.len(), samples().len());
    for (command, golden) in samples().iter().zip(golden) {
        assert_eq!(hex::encode(&*encode(command)), golden, "{command:?}");
    }
}

#[test]
fn post_fast_path_matches_bincode() {
    const LIMIT: usize = 2 * limits::PAYLOAD_BYTES_MAX;
    let decode_with_bincode = |body: &[u8]| {
        let decoded = decode_body::<(OperationHeader, RoomId, &str, &str, Option<IdempotencyKey>), LIMIT>(body, "post");
        decoded.map(|(head, room, user, text, dedup)| (head, room, user.to_owned(), text.to_owned(), dedup))
    };
    let mut rng = crate::util::rng::Rng::new(3);
    let (mut accepted, mut rejected) = (0, 0);
    for round in 0..30_000 {
        let mut number = || rng.draw() >> rng.below(64);
        let head = OperationHeader {
            session: SessionId(number()),
            seq: ClientSeq(number()),
            unacknowledged: ClientSeq(number()),
            lamport: Lamport(number()),
        };
        let room = RoomId(number());
        let post = Command::Act(SequencedOperation {
            head,
            user: "Zoë".into(),
            act: Operation::Post {
                room,
                text: "é".repeat(rng.below(200) as usize).into(),
                dedup: rng.chance(30).then_some(IdempotencyKey([round as u8; 16])),
            },
        });
        let mut bytes = encode(&post)[ENVELOPE_BYTES..].to_vec();
        // Randomly leave the input intact, change one byte, or truncate it.
        match rng.below(3) {
            0 => {}
            1 => {
                let at = rng.below(bytes.len() as u64) as usize;
                bytes[at] = if rng.chance(50) { 248 + rng.below(8) as u8 } else { rng.draw() as u8 };
            }
            _ => bytes.truncate(rng.below(bytes.len() as u64) as usize),
        }
        match (decode_post_fast(&bytes), decode_with_bincode(&bytes)) {
            (Some(SequencedOperation { head, user, act: Operation::Post { room, text, dedup } }), decoded) => {
                accepted += 1;
                assert_eq!(Ok((head, room, user.into_owned(), text.into_owned(), dedup)), decoded, "{bytes:?}");
            }
            (Some(other), _) => panic!("not a post: {other:?}"),
            (None, decoded) => {
                rejected += 1;
                assert!(decoded.is_err(), "{bytes:?}");
            }
        }
    }
    assert!(accepted > 10_000 && rejected > 5_000, "{accepted} {rejected}");
}

#[test]
fn rejects_truncated_or_trailing_bytes() {
    for command in samples() {
        let bytes = encode(&command);
        for end in 0..bytes.len() {
            assert!(decode(&bytes[..end]).is_err(), "{command:?} truncated to {end} bytes");
        }
        let mut longer = bytes.to_vec();
        longer.push(0);
        assert!(decode(&longer).is_err());
    }
}
