// Who is in the room, and what one can do with them.

import { avatar, name_label } from "../base/avatar.js";
import { dialog } from "../base/dialog.js";
import { at, button, is_busy, make } from "../base/dom.js";
import { short_moment } from "../base/time.js";
import { is_bot } from "../messages/heading.js";

/** @typedef {import("../client/rooms.js").Room} Room @typedef {import("../client/chat.js").Chat} Chat */

/** Programs that have said something in the last so many messages are named. */
const RECENT = 500;
const REFRESH_MS = 5000;

export class People {
  /** @param {Chat} chat @param {(name: string) => void} mention */
  constructor(chat, mention) {
    this.chat = chat;
    this.mention = mention;
    /** The one that is open. @type {Room | null} */
    this.room = null;
    /** The last list that a server sent, and its room. @type {{room?: Room, here: string[], away: string[]}} */
    this.listed = { here: [], away: [] };
    this.is_due = false;
    at("people-close").addEventListener("click", () => this.toggle(false));
    // A lost connection has no event in the room.
    setInterval(() => !at("people").hidden && this.room && this.change(this.room), REFRESH_MS);
  }

  /** Shows or hides the list. @param {boolean} [is_shown] */
  toggle(is_shown = at("people").hidden !== false) {
    at("people").hidden = !is_shown;
    at("who").ariaExpanded = String(is_shown);
    if (is_shown && this.room) this.draw(this.room);
  }

  /** Somebody has come or gone. @param {Room} room */
  change(room) {
    this.room = room;
    if (this.is_due) return;
    this.is_due = true;
    setTimeout(() => this.room && this.draw(this.room), 100);
  }

  /** @param {Room} room */
  async draw(room) {
    this.is_due = false;
    this.room = room;
    const answer = await this.chat.ask({ type: "who", room: room.id });
    if (this.room !== room) return;
    if (answer.here || this.listed.room !== room) this.listed = { room, here: answer.here ?? [], away: answer.away ?? [] };
    const { here, away } = this.listed;
    // Of a private room the servers name all people.
    const left = room.privacy === "everybody" ? [...room.left.keys()].filter((name) => name !== this.chat.me).reverse() : [];
    const absent = [...new Set([...away, ...left])].filter((name) => !here.includes(name));
    const names = (this.chat.directory.in_room = [...here, ...absent]);
    // A user's own tokens post under the user's name.
    const programs = new Set(room.items.slice(-RECENT).filter(({ event, user }) => event === "notice" && !names.includes(user)).map(({ user }) => user));
    const part = (/** @type {string} */ title, /** @type {string[]} */ names, /** @type {string} */ dot) => (names.length ? [
      make("h3", {}, `${title} (${names.length})`),
      make("ul", {}, ...names.map((name) => make("li", {}, this.person(room, name, dot)))),
    ] : []);
    // A server that is cut off can't tell who is connected to the others.
    const members = answer.here && this.chat.is_live ? [...part("Online", here, "dot"), ...part("Away", absent, "dot away")]
      : [...part("Members", names.toSorted(), "dot none"), make("p", { class: "small" }, "Who is online is unknown for now.")];
    const add = room.privacy === "members" && this.chat.moderates(room) ? [make("p", {}, button("Add a member", () => at("title").click(), { class: "plain" }))] : [];
    // What is under the finger stays.
    if (is_busy()) return this.change(room);
    const focused = document.activeElement?.getAttribute("data-user");
    at("who-count").textContent = answer.here ? String(names.length) : "";
    at("people-list").replaceChildren(...members, ...add, ...part("Integrations", [...programs].sort(), "dot none"));
    if (focused) /** @type {HTMLElement | null} */ (at("people").querySelector(`[data-user="${CSS.escape(focused)}"]`))?.focus();
  }

  /** @param {Room} room @param {string} name @param {string} dot */
  person(room, name, dot) {
    const is_me = name === this.chat.me;
    const [left, { full_name }] = [room.left.get(name), this.chat.profiles.get(name)];
    const remark = is_me ? "you" : dot === "dot away" && left !== undefined && `left ${short_moment(left)}`;
    return make("button", { type: "button", disabled: is_me, "data-user": name, onclick: () => this.about(room, name) },
      avatar(name, { full_name, is_small: true, is_bot: is_bot(name), online: dot === "dot none" ? undefined : dot === "dot" }),
      name_label(name, full_name), remark && make("span", { class: "small" }, remark));
  }

  /** @param {Room} room @param {string} name */
  about(room, name) {
    const then = (/** @type {() => void} */ does) => () => {
      box.close();
      does();
    };
    const place = (/** @type {string | null} */ standing) => then(() => this.chat.session.do({ place: { room: room.id, person: name, standing } }));
    const box = dialog(name, make("div", { class: "choices" },
      this.chat.account && button("Send direct message", then(() => this.chat.operations.open_direct([name]))),
      button("Mention", then(() => this.mention(name))),
      ...(this.chat.moderates(room) && room.privacy !== "direct" ? [
        button("Mute (read-only)", place("muted")),
        button("Make member (can post)", place("member")),
        button("Make moderator", place("moderator")),
        room.privacy === "members" && button("Remove from room", place(null)),
        button("Ban from room", place("banned")),
      ] : [])));
  }
}
