//! Answers requests for a room's escalation steps, its users on call, its rotation, and the job monitors.

use super::users_without_destination;
use crate::chat::operation::GroupMention;
use crate::limits;
use crate::model::{AlertSettings, CronInfo, ErrorCode, MonitorCursor, MonitorInfo, ON_CALL_NAME, Response};
use crate::node::reads::{describe_step, reject_notification_query};
use crate::node::{Context, View};
use crate::types::{ConnId, RoomId};

pub(in crate::node) fn send_alert_settings(
    cx: &mut Context<'_>,
    conn: ConnId,
    id: u64,
    (room, after): (Option<RoomId>, Option<MonitorCursor>),
    fresh: bool,
) {
    if reject_notification_query(cx, conn, id) {
        return;
    }
    if room.is_some_and(|room| !cx.state.room(room).is_some_and(cx.read_filter(conn))) {
        return cx.reject(conn, id, ErrorCode::NoSuchRoom);
    }
    let (monitors, more) = monitors_after(cx, conn, room, after);
    let table = cx.state.alerts();
    let policy = room.and_then(|room| table.escalation(room));
    let on_call = room.map_or(Vec::new(), |room| table.readers_among(cx.state.access(), room, table.on_call(room)));
    let escalated = policy.iter().flat_map(|policy| &policy.steps).flat_map(|(_, accounts)| accounts);
    let scheduled = room.and_then(|room| table.rotation(room)).into_iter().flat_map(|it| it.members());
    let scheduled =
        room.map_or(Vec::new(), |room| table.readers_among(cx.state.access(), room, &Vec::from_iter(scheduled)));
    let now_ms = cx.now.wall_ms.max(cx.state.clock().time_ms);
    let settings = AlertSettings {
        steps: policy.iter().flat_map(|policy| &policy.steps).map(|step| describe_step(cx, step)).collect(),
        repeat_ms: policy.and_then(|policy| policy.repeat_ms),
        on_call: on_call
            .iter()
            .filter_map(|id| cx.state.accounts().get(*id))
            .map(|it| it.name.shown.to_string())
            .collect(),
        no_destination: users_without_destination(cx, escalated.chain(&on_call).chain(&scheduled).copied()),
        monitors,
        more,
        fresh,
        paging: room.filter(|_| cx.state.env().has_paging_policies()).map(|room| table.policy(room)),
        rotation: room.and_then(|room| table.rotation_info(cx.state.access(), room, now_ms)),
        shadowed: room.is_some() && GroupMention::in_effect(cx.state.accounts(), ON_CALL_NAME).is_none(),
    };
    cx.reply(conn, Response::AlertSettings { id, settings: settings.into() });
}

/// Returns one page of the monitors that a client may read, and the cursor of the next one.
fn monitors_after(
    view: &View,
    conn: ConnId,
    room: Option<RoomId>,
    after: Option<MonitorCursor>,
) -> (Vec<MonitorInfo>, Option<MonitorCursor>) {
    let (account, is_readable, clock) = (view.account_on(conn), view.read_filter(conn), view.state.clock());
    let (first, name) = after.unwrap_or_default().max((room.unwrap_or_default(), String::new()));
    let all = view.state.alerts().monitors().after((first, name.into()));
    let mut listed = all
        .take_while(|((other, _), _)| room.is_none_or(|room| room == *other))
        .filter_map(|(id, monitor)| Some((id, monitor, view.state.room(id.0).filter(|room| is_readable(room))?)));
    let (mut page, mut last) = (Vec::new(), None);
    for (id, monitor, room) in listed.by_ref().take(limits::MONITORS_PER_PAGE) {
        last = Some(id);
        page.push(MonitorInfo {
            room: view.state.room_name(account, room).to_string(),
            room_id: room.id,
            name: monitor.name.to_string(),
            state: monitor.state,
            every_ms: monitor.every_ms,
            grace_ms: monitor.grace_ms,
            last_ping: monitor.last_ping_ms,
            last_sender: monitor.senders().last().map(ToString::to_string),
            senders: monitor
                .senders()
                .allowed
                .iter()
                .map(|sender| sender.current_name(view.state.accounts()))
                .collect(),
            deadline: monitor.deadline().map(|at| clock.time_ms.saturating_add(at.saturating_sub(clock.age_ms))),
            cron: monitor.cron().map(|cron| CronInfo {
                schedule: cron.schedule.expression.clone(),
                tz: cron.schedule.zone.clone(),
                next_run: monitor.deadline().and(Some(cron.next_run_ms)),
            }),
        });
    }
    (page, listed.next().and(last).map(|(room, name)| (*room, name.to_string())))
}
