// Who is in the room, and what one can do with them.

import { avatar } from "../base/avatar.js";
import { dialog, field } from "../base/dialog.js";
import { at, button, is_busy, make } from "../base/dom.js";
import { bot_name, is_bot, is_system } from "../base/names.js";
import { short_moment } from "../base/time.js";
import { user_name } from "../commands/parse.js";
import { set_role } from "./room_endings.js";

/** @typedef {import("../client/rooms/rooms.js").Room} Room @typedef {import("../client/chat.js").Chat} Chat */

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
    /** The profile with which each listed user is shown, as JSON. @type {Map<string, string>} */
    this.shown = new Map();
    // A lost connection has no event in the room.
    setInterval(() => !at("people").hidden && this.room && this.change(this.room), REFRESH_MS);
  }

  /** Shows or hides the list. @param {boolean} is_shown */
  show(is_shown) {
    if (at("people").hidden !== is_shown) return;
    at("people").hidden = !is_shown;
    at("who").ariaExpanded = String(is_shown);
    if (is_shown && this.room) this.draw(this.room);
  }

  /** Draws the list again if a name or an owner in it has changed. */
  on_profiles() {
    if (at("people").hidden || !this.room) return;
    if ([...this.shown].some(([name, shown]) => shown !== JSON.stringify(this.chat.profiles.get(name)))) this.change(this.room);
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
    const [here, away] = [this.listed.here, this.listed.away].map((users) => users.filter((name) => !is_bot(name)));
    this.shown.clear();
    // Of a private room the servers name all people.
    const left = room.privacy === "everybody" ? [...room.left.keys()].filter((name) => name !== this.chat.me).reverse() : [];
    const absent = [...new Set([...away, ...left])].filter((name) => !here.includes(name));
    const names = (this.chat.directory.in_room = [...here, ...absent]);
    // A user's own tokens post under the user's name.
    const programs = new Set(room.items.slice(-RECENT).filter(({ event, user }) => (event === "notice" || is_bot(user)) && !names.includes(user) && !is_system(user)).map(({ user }) => user));
    for (const name of [...this.listed.here, ...this.listed.away]) if (is_bot(name)) programs.add(name);
    const part = (/** @type {string} */ title, /** @type {string[]} */ names, /** @type {string} */ dot) => (names.length ? [
      make("h3", {}, `${title} (${names.length})`),
      make("ul", {}, ...names.map((name) => make("li", {}, this.person(room, name, dot)))),
    ] : []);
    // A server that is cut off can't tell who is connected to the others.
    const members = answer.here && this.chat.is_live ? [...part("Online", here, "dot"), ...part("Away", absent, "dot away")]
      : [...part("Members", names.toSorted(), "dot none"), make("p", { class: "small" }, "Who is online is unknown for now.")];
    const add = room.privacy === "members" && this.chat.moderates(room) ? [make("p", {}, button("Add a member", () => at("title").click(), { class: "plain" }))] : [];
    const connect = add.length ? [make("p", {}, button("Add a team integration", () => this.add_integration(room), { class: "plain" }))] : [];
    // What is under the finger stays.
    if (is_busy()) return this.change(room);
    const focused = document.activeElement?.getAttribute("data-user");
    at("who-count").textContent = answer.here ? String(names.length) : "";
    at("people-list").replaceChildren(...members, ...add, ...part("Integrations", [...programs].sort(), "dot none"), ...connect);
    if (focused) /** @type {HTMLElement | null} */ (at("people").querySelector(`[data-user="${CSS.escape(focused)}"]`))?.focus();
  }

  /** @param {Room} room @param {string} name @param {string} dot */
  person(room, name, dot) {
    const is_me = name === this.chat.me;
    const [left, profile] = [room.left.get(name), this.chat.profiles.get(name)];
    this.shown.set(name, JSON.stringify(profile));
    const remark = is_me ? "you" : dot === "dot away" && left !== undefined && `left ${short_moment(left)}`;
    return make("button", { type: "button", disabled: is_me, "data-user": name, onclick: () => this.about(room, name) },
      avatar(name, { ...profile, is_small: true, online: dot === "dot none" ? undefined : dot === "dot" }),
      make("span", { class: "label" }, this.chat.profiles.label(name)), remark && make("span", { class: "small" }, remark));
  }

  /** @param {Room} room */
  add_integration(room) {
    const box = dialog("Add a team integration", make("p", {}, "It can then post here, if its token is not limited to other rooms. It can never read the room."),
      field("Name of the integration", "Add", { placeholder: "alertmanager", required: true, "data-focus": true }, async (typed) => {
        const person = user_name(is_bot(typed) ? typed : bot_name(typed));
        const { code, text } = await this.chat.operations.perform({ place: { room: room.id, person, standing: "member" } });
        return code ? text : box.close();
      }));
  }

  /** @param {Room} room @param {string} name */
  about(room, name) {
    const then = (/** @type {() => void} */ does) => () => {
      box.close();
      does();
    };
    const place = (/** @type {string | null} */ standing) => then(() => set_role(this.chat, room, name, standing));
    const [is_person, { owner, team }] = [!is_bot(name), this.chat.profiles.get(name)];
    const ownership = team ? "This integration belongs to the team. It can post, but not read."
      : owner ? `This bot belongs to @${owner}, and posts with that user’s permissions. Muting or removing @${owner} also stops it.` : "The owner of this bot is unknown.";
    const box = dialog(name, !is_person && make("p", {}, ownership), make("div", { class: "choices" },
      is_person && this.chat.account && button("Send direct message", then(() => this.chat.operations.open_direct([name]))),
      is_person && button("Mention", then(() => this.mention(name))),
      ...((is_person || team) && this.chat.moderates(room) && room.privacy !== "direct" ? [
        button(is_person ? "Mute (read-only)" : "Mute (can’t post)", place("muted")),
        button("Make member (can post)", place("member")),
        is_person && button("Make moderator", place("moderator")),
        room.privacy === "members" && button("Remove from room", place(null)),
        button("Ban from room", place("banned")),
      ] : [])));
  }
}
