// What can be done with a room: its topic, its people, its name and its end.

import { dialog, field } from "../base/dialog.js";
import { button, make } from "../base/dom.js";
import { room_notifications } from "./notification_settings.js";

/** @typedef {import("../talk/chat.js").Chat} Chat @typedef {import("../talk/rooms.js").Room} Room */

/** @param {Chat} chat @param {Room} room */
export function about(chat, room) {
  const act = (/** @type {any} */ what) => {
    box.close();
    chat.session.do(what);
  };
  const id = room.id;
  const owns = room.standing === "owner" || (chat.is_administrator && room.privacy === "everybody");
  const is_private = room.privacy === "members";
  const box = dialog(room.title(chat.me),
    room.privacy !== "direct" && field("Topic", "Save", { value: room.topic, maxlength: 1000 }, (text) => act({ topic: { room: id, text } })),
    is_private && chat.moderates(room)
      && field("Add a member", "Invite", { placeholder: "Username", required: true }, (person) => act({ place: { room: id, person, standing: "member" } })),
    owns && room.privacy !== "direct" && field("Room name", "Rename", { value: room.name, maxlength: 64, required: true }, (name) => act({ title: { room: id, name } })),
    owns && room.privacy !== "direct" && make("p", {}, button(room.archived ? "Unarchive room" : "Archive room", () => act({ archive: { room: id, on: !room.archived } }))),
    owns && room.privacy !== "direct" && field("Delete this room and all its messages", "Delete", { placeholder: `Type ${room.name} to confirm` }, (typed) =>
      typed === room.name ? act({ remove: { room: id } }) : `Type ${room.name} to delete the room. This can’t be undone.`),
    is_private && make("p", {}, button("Leave room", () => {
      box.close();
      chat.leave(room);
    })),
    room.privacy === "direct" && make("p", {}, "Only the participants can read this conversation."),
    chat.account && room_notifications(chat, room, act));
}
