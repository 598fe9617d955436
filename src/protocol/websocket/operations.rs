//! Decodes the operations that a WebSocket client performs in a session.

use serde::Deserialize;

use super::files::AttachmentJson;
use crate::model::{
    AlertChange, Amendment, CronSchedule, Escalation, MonitorChange, Name, Notice, NotificationLevel, Operation,
    OverridePlan, PersonalChange, RoomChange, RoomRole, RotationPlan,
};
use crate::types::{FileId, RoomId, Seq};

/// An operation within a session.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum WebSocketOperation {
    Post {
        room: RoomId,
        text: String,
        reply_to: Option<Seq>,
        thread_only: Option<bool>,
    },
    Create {
        room: String,
        reuse_name: Option<bool>,
    },
    Join {
        room: String,
    },
    Leave {
        room: RoomId,
    },
    Topic {
        room: RoomId,
        text: String,
    },
    Rename {
        name: String,
    },
    Gather {
        name: Option<String>,
        people: Vec<String>,
    },
    Place {
        room: RoomId,
        person: String,
        standing: Option<String>,
    },
    Title {
        room: RoomId,
        name: String,
    },
    Archive {
        room: RoomId,
        on: bool,
    },
    Remove {
        room: RoomId,
    },
    Edit {
        room: RoomId,
        seq: Seq,
        text: String,
    },
    Delete {
        room: RoomId,
        seq: Seq,
    },
    React {
        room: RoomId,
        seq: Seq,
        sign: String,
        on: bool,
    },
    Take {
        room: RoomId,
        seq: Seq,
        for_ms: Option<u64>,
    },
    Settle {
        room: RoomId,
        seq: Seq,
    },
    Release {
        room: RoomId,
        seq: Seq,
    },
    Reopen {
        room: RoomId,
        seq: Seq,
    },
    Pin {
        room: RoomId,
        seq: Seq,
        on: bool,
    },
    Remind {
        room: RoomId,
        seq: Seq,
        text: String,
        every_ms: u64,
    },
    NotificationLevel {
        room: RoomId,
        level: Option<NotificationLevel>,
    },
    Escalation {
        room: RoomId,
        after_ms: u64,
        users: Vec<String>,
    },
    EscalationSteps {
        room: RoomId,
        steps: Vec<Escalation>,
        repeat_ms: Option<u64>,
    },
    OnCall {
        room: RoomId,
        users: Vec<String>,
    },
    PagingThreshold {
        room: RoomId,
        priority: u8,
    },
    TakeLimit {
        room: RoomId,
        /// Required, so that a misspelled field does not remove the limit.
        #[serde(deserialize_with = "Option::deserialize")]
        limit_ms: Option<u64>,
    },
    Rotation {
        room: RoomId,
        users: Vec<String>,
        schedule: String,
        tz: Option<String>,
        default_tz: Option<String>,
    },
    EndRotation {
        room: RoomId,
    },
    Override {
        room: RoomId,
        users: Vec<String>,
        from: Option<String>,
        to: Option<String>,
    },
    RemoveOverride {
        room: RoomId,
        number: u32,
    },
    Monitor {
        room: RoomId,
        name: String,
        change: MonitorChangeJson,
    },
    ReserveFile {
        room: RoomId,
        size: Option<u64>,
    },
    PostFile {
        room: RoomId,
        text: Option<String>,
        attachment: AttachmentJson,
        reply_to: Option<Seq>,
        thread_only: Option<bool>,
    },
    CancelFile {
        file: FileId,
    },
    Follow {
        room: RoomId,
        thread: Seq,
        on: bool,
    },
    MarkUnread {
        room: RoomId,
        seq: Seq,
    },
    UnreadReplies {
        room: RoomId,
        thread: Seq,
        replies: Vec<Seq>,
    },
    ReadReplies {
        room: RoomId,
        replies: Vec<Seq>,
    },
    Star {
        room: RoomId,
        on: bool,
    },
    FullName {
        name: String,
    },
    Close,
}

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum MonitorChangeJson {
    Schedule { every_ms: u64, grace_ms: Option<u64> },
    Cron { schedule: String, tz: Option<String>, grace_ms: Option<u64> },
    Senders(Vec<String>),
    Pause,
    Resume,
    Remove,
}

impl MonitorChangeJson {
    fn into_change(self, monitor: &str) -> AlertChange {
        let change = match self {
            MonitorChangeJson::Cron { schedule, tz, grace_ms } => {
                return AlertChange::cron(monitor, CronSchedule::new(&schedule, &tz.unwrap_or_default()), grace_ms);
            }
            MonitorChangeJson::Schedule { every_ms, grace_ms } => MonitorChange::Schedule { every_ms, grace_ms },
            MonitorChangeJson::Senders(users) => {
                return AlertChange::MonitorSenders(
                    monitor.into(),
                    users.iter().map(|it| it.as_str().into()).collect(),
                );
            }
            MonitorChangeJson::Pause => MonitorChange::Pause,
            MonitorChangeJson::Resume => MonitorChange::Resume,
            MonitorChangeJson::Remove => MonitorChange::Remove,
        };
        AlertChange::Monitor(monitor.into(), change)
    }
}

impl WebSocketOperation {
    pub fn into_operation(self) -> Result<Operation<'static>, String> {
        let name = |text: String| Name::from(text.as_str());
        let amend = |room, seq, amendment| Operation::Amend { room, seq, amendment };
        let names = |users: Vec<String>| users.into_iter().map(name).collect();
        let configure = |room, change| Operation::ConfigureAlerts { room, change: Box::new(change) };
        let personal = |change| Operation::Personal { change: Box::new(change) };
        let placed = |post: Operation<'static>, thread_only| post.with_thread_only(thread_only == Some(true));
        Ok(match self {
            WebSocketOperation::Post { room, text, reply_to, thread_only } => {
                placed(Operation::post_or_reply(room, text.into(), reply_to), thread_only)
            }
            WebSocketOperation::Create { room, reuse_name } => {
                Operation::Create { room: name(room), or_find: reuse_name != Some(true) }
            }
            WebSocketOperation::Join { room } => Operation::Join { room: name(room) },
            WebSocketOperation::Leave { room } => Operation::Leave { room },
            WebSocketOperation::Topic { room, text } => Operation::Topic { room, text: text.into() },
            WebSocketOperation::Rename { name: new } => Operation::Rename { name: name(new) },
            WebSocketOperation::Gather { name: room_name, people } => {
                Operation::Gather { name: room_name.map(name), people: people.into_iter().map(name).collect() }
            }
            WebSocketOperation::Place { room, person: principal, standing } => {
                let named =
                    |text: String| RoomRole::from_name(&text).ok_or_else(|| format!("unknown room role {text:?}"));
                Operation::Place { room, person: name(principal), standing: standing.map(named).transpose()? }
            }
            WebSocketOperation::Title { room, name: title } => {
                Operation::Change { room, change: RoomChange::Name(name(title)) }
            }
            WebSocketOperation::Archive { room, on } => Operation::Change { room, change: RoomChange::Archived(on) },
            WebSocketOperation::Remove { room } => Operation::Change { room, change: RoomChange::Deleted },
            WebSocketOperation::Edit { room, seq, text } => amend(room, seq, Amendment::Text(text.into())),
            WebSocketOperation::Delete { room, seq } => amend(room, seq, Amendment::Deleted),
            WebSocketOperation::React { room, seq, sign, on } => amend(room, seq, Amendment::Reaction(sign.into(), on)),
            WebSocketOperation::Take { room, seq, for_ms } => Operation::take(room, seq, for_ms),
            WebSocketOperation::Settle { room, seq } => amend(room, seq, Amendment::Settled),
            WebSocketOperation::Release { room, seq } => amend(room, seq, Amendment::Released),
            WebSocketOperation::Reopen { room, seq } => amend(room, seq, Amendment::Reopened),
            WebSocketOperation::Pin { room, seq, on } => amend(room, seq, Amendment::Pinned(on)),
            WebSocketOperation::Remind { room, seq, text, every_ms } => {
                amend(room, seq, Amendment::Reminder { text: text.into(), every_ms })
            }
            WebSocketOperation::NotificationLevel { room, level } => Operation::SetNotificationLevel { room, level },
            WebSocketOperation::Escalation { room, after_ms, users } => {
                Operation::SetEscalation { room, after_ms, users: names(users) }
            }
            WebSocketOperation::EscalationSteps { room, steps, repeat_ms } => {
                let steps = steps.into_iter().map(|step| (step.after_ms, names(step.users))).collect();
                configure(room, AlertChange::Escalation { steps, repeat_ms })
            }
            WebSocketOperation::OnCall { room, users } => configure(room, AlertChange::OnCall(names(users))),
            WebSocketOperation::PagingThreshold { room, priority } => configure(room, AlertChange::Threshold(priority)),
            WebSocketOperation::TakeLimit { room, limit_ms } => configure(room, AlertChange::TakeLimit(limit_ms)),
            WebSocketOperation::Rotation { room, users, schedule, tz, default_tz } => {
                let plan = RotationPlan::new(names(users), &schedule, &default_tz.unwrap_or_default())
                    .in_zone(&tz.unwrap_or_default());
                configure(room, AlertChange::Rotation(Some(plan.into())))
            }
            WebSocketOperation::EndRotation { room } => configure(room, AlertChange::Rotation(None)),
            WebSocketOperation::Override { room, users, from, to } => {
                let plan = OverridePlan::new(names(users), &from.unwrap_or_default(), &to.unwrap_or_default());
                configure(room, AlertChange::Override(plan.into()))
            }
            WebSocketOperation::RemoveOverride { room, number } => configure(room, AlertChange::RemoveOverride(number)),
            WebSocketOperation::Monitor { room, name: monitor, change } => {
                configure(room, change.into_change(&monitor))
            }
            WebSocketOperation::ReserveFile { room, size } => Operation::ReserveFile { room, size, dedup: None },
            WebSocketOperation::PostFile { room, text, attachment, reply_to, thread_only } => {
                let notice = Notice { text: text.unwrap_or_default().into(), ..Notice::default() };
                let notice = notice.replying_to(reply_to).into();
                let attachment = Box::new(attachment.into());
                placed(Operation::PostFile { room, notice, attachment, dedup: None }, thread_only)
            }
            WebSocketOperation::Follow { room, thread, on } => {
                personal(PersonalChange::Follow { room, thread, is_on: on })
            }
            WebSocketOperation::MarkUnread { room, seq } => personal(PersonalChange::MarkUnread { room, seq }),
            WebSocketOperation::ReadReplies { room, replies } => {
                personal(PersonalChange::ReadReplies { room, replies })
            }
            WebSocketOperation::UnreadReplies { room, thread, replies } => {
                personal(PersonalChange::UnreadReplies { room, thread, replies })
            }
            WebSocketOperation::Star { room, on } => personal(PersonalChange::Star { room, is_on: on }),
            WebSocketOperation::FullName { name } => personal(PersonalChange::FullName(name)),
            WebSocketOperation::CancelFile { file } => Operation::CancelFile { file },
            WebSocketOperation::Close => Operation::Close,
        })
    }
}
