//! Answers requests from this server's state and log: rooms, history, search, alerts, inboxes and who is online. Nothing
//! here proposes a command, and it calls no other group. Start at `rooms`. `fresh_query` lists what needs a quorum read.

mod alerts;
mod app_streams;
mod departures;
mod events;
mod fairness;
mod followed_threads;
mod fresh_query;
mod inbox;
mod item_texts;
mod presence;
mod room_changes;
mod rooms;
mod search;
mod selections;
mod unread;
mod watchers;

pub(super) use alerts::{
    describe_step, displacement_note, has_untracked_alerts, list_alerts, reject_notification_query,
    send_notification_settings,
};
pub(super) use app_streams::{StreamReceipt, take_token};
pub(super) use departures::{departure_from, list_departures};
pub(super) use events::{command_of, event_of, visible_event};
pub(super) use fairness::{ReadSlots, command_cost, extra_weight, has_share, query_cost, user_of};
pub(super) use followed_threads::list_threads;
pub(super) use fresh_query::{AccountCaller, DeferredRequest, FreshQuery, QUERY_RETRY_INTERVAL};
pub(super) use inbox::{InboxStart, Inboxes, ItemText};
pub(super) use item_texts::item_without_text;
pub(super) use presence::Presence;
pub(super) use room_changes::RoomChanges;
pub(super) use rooms::{ROOMS_PER_PAGE, list_own_rooms, list_rooms, look_up as look_up_room, room_info};
pub(super) use search::{Searches, is_too_long as is_search_too_long};
pub(super) use selections::Selections;
pub(super) use watchers::Watchers;
