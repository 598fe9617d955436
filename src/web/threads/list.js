// The Threads view: the threads of all rooms that the user follows, by their latest reply.

import { button, make, row_click } from "../base/dom.js";
import { rich } from "../base/rich.js";
import { moment } from "../base/time.js";
import { drafts_in, has_draft, place_of } from "../client/drafts.js";
import { Watcher } from "../client/watcher.js";
import { heading } from "../messages/heading.js";
import { one_line } from "../messages/rows.js";
import { is_listed } from "../panels/badges.js";

/** The number of rows at first, and that "Show more" adds. The texts of each room take a request. */
const ROWS_STEP = 40;
const PAUSE_MS = 500;

/** @typedef {import("../client/chat.js").Chat} Chat */
/** @typedef {import("../client/rooms/rooms.js").Room} Room */
/** `replies` are the unread ones. @typedef {{room: Room, thread: number, latest: number, replies: number[]}} Entry */

/** @type {(chat: Chat, room: Room) => boolean} */
const is_wanted = (chat, room) => (room.archived || is_listed(chat, room)) && !chat.membership.is_muted(room);

/** @type {(entry: Entry) => boolean} */
const is_mention = ({ room, replies }) => replies.some((seq) => room.reading.mentioned.has(seq));

/**
 * @param {Chat} chat
 * @returns {Entry[]}
 */
export function unread_threads(chat) {
  return [...chat.rooms.values()]
    .filter((room) => room.replies > 0 && is_wanted(chat, room))
    .flatMap((room) => room.reading.threads.map((it) => ({ ...it, room, latest: it.replies.at(-1) ?? 0 })));
}

export class ThreadList {
  /** As the server lists them. @type {{room: number, thread: number, latest: number}[]} */
  #followed = [];
  #has_more = false;
  #rows_max = ROWS_STEP;
  /** The version of the unread list when this list was last requested. */
  #version = 0;
  #chat;
  #open;

  /**
   * @param {Chat} chat
   * @param {(room: Room, thread: number) => void} open
   */
  constructor(chat, open) {
    this.#chat = chat;
    this.#open = open;
    this.watcher = new Watcher(
      () => this.#load(),
      () => chat.by.counts(),
    );
  }

  /** Adds the next rows. */
  show_more() {
    this.#rows_max += ROWS_STEP;
    this.watcher.refresh();
  }

  /**
   * @param {boolean} is_unread_only
   * @returns {import("../panels/overview.js").Content}
   */
  content(is_unread_only) {
    const { status } = this.watcher;
    const entries = this.#entries().filter(({ replies }) => replies.length || !is_unread_only);
    const none = "You follow no threads. Those that you start, reply in or are mentioned in appear here.";
    const is_complete = status === "fresh" && !is_unread_only;
    return {
      title: "Threads",
      empty: is_complete ? none : status === "loading" ? "Loading…" : "No unread replies.",
      error: status === "unsupported" ? "Until all servers are upgraded, only unread threads are listed." : "",
      has_more: entries.length > this.#rows_max || (this.#has_more && !is_unread_only),
      rows: entries.slice(0, this.#rows_max).map((entry) => this.#row(entry)),
    };
  }

  /** @returns {Entry[]} A thread that is unread or has a draft, and that the server's pages lack, comes first. */
  #entries() {
    const chat = this.#chat;
    const unread = new Map(unread_threads(chat).map((it) => [`${it.room.id}:${it.thread}`, it]));
    // The server announces only that the unread list has changed.
    if (this.#version !== chat.unread.list.version) this.watcher.refresh();
    this.#version = chat.unread.list.version;
    const listed = this.#followed.flatMap(({ room: id, thread, latest }) => {
      const [room, replies] = [chat.rooms.get(id), unread.get(`${id}:${thread}`)?.replies ?? []];
      unread.delete(`${id}:${thread}`);
      return room && is_wanted(chat, room) ? [{ room, thread, latest, replies }] : [];
    });
    const known = [...unread.values(), ...listed];
    const drafted = [...chat.rooms.values()].flatMap((room) =>
      drafts_in(room)
        .filter((thread) => thread && !known.some((it) => it.room === room && it.thread === thread))
        .map((thread) => ({ room, thread, latest: thread, replies: [] })),
    );
    return [...drafted, ...known];
  }

  /** @returns {Promise<{fresh?: boolean, code?: string, pause_ms?: number}>} */
  async #load() {
    const threads = [];
    /** @type {import("../client/protocol.js").Query<"threads">} */
    const query = { type: "threads" };
    let fresh = true;
    do {
      const page = await this.#chat.ask(query);
      if (page.code) return { code: page.code };
      threads.push(...page.threads);
      [query.before, fresh] = [page.more, fresh && page.fresh];
    } while (query.before && threads.length < this.#rows_max);
    [this.#followed, this.#has_more] = [threads, Boolean(query.before)];
    return { fresh, pause_ms: PAUSE_MS };
  }

  /**
   * @param {Entry} entry
   * @returns {[object, () => HTMLElement]} The content of a row, and a function that creates it.
   */
  #row(entry) {
    const [chat, { room, thread, latest, replies }] = [this.#chat, entry];
    const shown = replies[0] ?? latest;
    const [first, reply] = [thread, shown].map((seq) => {
      const found = chat.lookup.parent(room.id, seq);
      return typeof found === "object" ? { user: found.user, time: found.time, text: one_line(found) } : undefined;
    });
    const label = room.label(chat.me);
    const remark = [is_mention(entry) && "Mention", reply && moment(reply.time)].filter(Boolean).join(" · ");
    const is_drafted = has_draft(place_of(room, thread));
    /** @type {() => HTMLElement} */
    const create = () => {
      const facts = [
        make("bdi", { class: "room-name" }, label),
        make("span", { class: "small" }, remark),
        replies.length > 0 && make("span", { class: "counter you" }, `${replies.length} new`),
        is_drafted && make("span", { class: "badge" }, "Draft reply"),
      ];
      const quoted =
        first &&
        thread !== shown &&
        make(
          "p",
          { class: "quoted" },
          make("b", {}, chat.profiles.label(first.user), " "),
          make("bdi", {}, first.text),
        );
      const buttons = [
        button("Open", () => this.#open(room, thread), { class: "button" }),
        replies.length > 0 &&
          button("Mark as read", () => chat.unread.replies.mark_read(room, replies), { class: "button" }),
      ];
      return make(
        "li",
        {
          class: `row first thread${replies.length ? " unread" : ""}`,
          tabindex: -1,
          "data-id": `${room.id}:${thread}`,
          onclick: row_click(() => this.#open(room, thread)),
        },
        ...(reply ? heading(chat, reply.user, ...facts) : [make("div", { class: "heading" }, ...facts)]),
        make(
          "div",
          { class: "said" },
          quoted,
          make("div", { class: "text", dir: "auto" }, ...rich(reply?.text ?? "", chat.me)),
          make("div", { class: "choices-row" }, ...buttons),
        ),
      );
    };
    const profiles = [first, reply].map((it) => it && chat.profiles.get(it.user));
    return [[room.id, label, thread, replies, remark, is_drafted, first, reply, profiles], create];
  }
}
