// The dialogs that create a room, and that list all rooms.

import { LIMITS } from "../base/definitions.js";
import { dialog, form, input, labeled, select } from "../base/dialog.js";
import { button, make } from "../base/dom.js";

const ROWS_MAX = 100;

/** @typedef {import("../client/chat.js").Chat} Chat */

/** @param {Chat} chat */
export function new_room(chat) {
  const name = input({ required: true, maxlength: LIMITS.ROOM_NAME_BYTES_MAX, "data-focus": true });
  const kinds = [["public", "Public: everyone can read it"]];
  if (chat.account) kinds.push(["private", "Private: only its members can"]);
  const kind = select(kinds);
  const content = form([labeled("Name", name), labeled("Visibility", kind)], "Create room", () => {
    const wanted = name.value.trim().replace(/^#(?=.)/, "");
    if (!/^[^\s/-]\S*$/.test(wanted)) return "A room name can’t contain spaces, or start with a slash or a dash.";
    if (chat.rooms.named(wanted)) return `There is already a room called ${wanted}.`;
    box.close();
    return chat.operations.create(wanted, { is_private: kind.value === "private" });
  });
  const box = dialog("New room", content);
}

/**
 * Lists all rooms, including those that are archived or that the user has left.
 * @param {Chat} chat
 */
export function browse_rooms(chat) {
  const { rooms, membership, by, me } = chat;
  const filter = input({ type: "search", "data-focus": true, oninput: () => draw() });
  const [list, status] = [make("ul", { class: "listing" }), make("p", { class: "small", role: "status" })];
  /** @type {(room: import("../client/rooms/rooms.js").Room) => HTMLElement} */
  const row = (room) => {
    const has_left = membership.has_left(room.id);
    const facts = [
      room.privacy === "members" && "private",
      room.archived && "archived",
      has_left && "left",
      room.topic,
    ];
    /** @type {() => void} */
    const open = () => {
      box.close();
      by.open(room);
    };
    const action = has_left ? "Join" : "Leave";
    const toggle = button(
      action,
      () => {
        if (has_left) membership.join(room);
        else membership.leave(room);
        const next = row(room);
        element.replaceWith(next);
        /** @type {HTMLElement} */ (next.lastElementChild).focus();
      },
      { class: "plain", "aria-label": `${action} ${room.name}` },
    );
    const element = make(
      "li",
      {},
      button(room.title(me), open, { class: "plain name", dir: "auto" }),
      make("span", { class: "label small", dir: "auto" }, facts.filter(Boolean).join(" · ")),
      room.privacy === "everybody" && toggle,
    );
    return element;
  };
  /** @type {() => void} */
  const draw = () => {
    const wanted = filter.value.trim().replace(/^#/, "").toLowerCase();
    const found = [...rooms.values()]
      .filter((room) => room.privacy !== "direct" && `${room.name} ${room.topic}`.toLowerCase().includes(wanted))
      .sort((a, b) => Number(a.archived) - Number(b.archived) || a.name.localeCompare(b.name));
    list.replaceChildren(...found.slice(0, ROWS_MAX).map(row));
    const count = `${found.length} ${found.length === 1 ? "room" : "rooms"}`;
    status.textContent = found.length > ROWS_MAX ? `${count}. Type a name to see others.` : count;
  };
  const box = dialog("All rooms", make("div", { class: "stack" }, labeled("Find a room", filter), status, list));
  const known = rooms.size;
  draw();
  rooms.refresh().then(() => rooms.size !== known && draw());
}
