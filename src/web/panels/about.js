// What can be done with a room: its topic, its people, its name and its end.

import { LIMITS } from "../base/definitions.js";
import { dialog, field } from "../base/dialog.js";
import { button, make } from "../base/dom.js";
import { rich } from "../base/rich.js";
import { room_notifications } from "./notification_settings.js";
import { ARCHIVE_EFFECT, DELETE_EFFECT, archive_room, delete_room, leave_room, unarchive_room } from "./room_endings.js";

/** @import { Operation } from "../client/protocol.js" */

/** @typedef {import("../client/chat.js").Chat} Chat @typedef {import("../client/rooms/rooms.js").Room} Room */

/** @param {Chat} chat @param {Room} room @param {() => void} show_pins @param {() => void} show_people */
export function about(chat, room, show_pins, show_people) {
  const then = (/** @type {() => void} */ does) => () => {
    box.close();
    does();
  };
  const act = (/** @type {Operation} */ what) => {
    box.close();
    chat.operations.submit(what);
  };
  const id = room.id;
  const owns = chat.owns(room) && room.privacy !== "direct";
  const is_private = room.privacy === "members";
  const box = dialog(room.title(chat.me),
    room.topic && make("p", { class: "text", dir: "auto" }, ...rich(room.topic, "")),
    make("p", { class: "buttons" }, button("Members", then(show_people)), button("Pinned messages", then(show_pins)), chat.membership.has_left(id) ? button("Join room", then(() => chat.membership.join(room)))
      : button(room.privacy === "direct" ? "Leave conversation" : "Leave room", then(() => leave_room(chat, room)))),
    room.privacy !== "direct" && room.may_write && field("Topic", "Save", { value: room.topic, maxlength: LIMITS.TOPIC_BYTES_MAX }, (text) => act({ topic: { room: id, text } })),
    is_private && chat.moderates(room)
      && field("Add a member", "Invite", { placeholder: "Username", required: true }, (person) => act({ place: { room: id, person: person.replace(/^@/, ""), standing: "member" } })),
    chat.account && !room.is_account_notices && room_notifications(chat, room),
    owns && make("h3", {}, "Manage the room"),
    owns && field("Room name", "Rename", { value: room.name, maxlength: LIMITS.ROOM_NAME_BYTES_MAX, required: true }, (name) => act({ title: { room: id, name } })),
    owns && make("p", {}, button(room.archived ? "Unarchive room" : "Archive room", then(() => (room.archived ? unarchive_room : archive_room)(chat, room)))),
    owns && make("p", { class: "small" }, room.archived ? "Its monitors stay paused until they are resumed or pinged." : ARCHIVE_EFFECT),
    owns && field("Delete this room and all its messages", "Delete", { placeholder: `Type ${room.name} to confirm` }, (typed) =>
      typed === room.name ? then(() => delete_room(chat, room))() : `Type ${room.name} to delete the room. This can’t be undone.`),
    owns && make("p", { class: "small" }, DELETE_EFFECT),
    room.privacy === "direct" && make("p", {}, "Only the participants can read this conversation."));
}
