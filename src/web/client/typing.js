// Tells the open room that the user is typing, and tracks who else is.

/** @import { Message, Request } from "./protocol.js" */

const SIGNAL_EVERY_MS = 3000;
/** A user who has sent no signal for this long has stopped. */
const EXPIRY_MS = 5000;

export class Typing {
  /** @type {number | null} */
  #room = null;
  /** @type {Map<string, {thread: number | null, timer: number}>} */
  #users = new Map();
  #signaled_at = -Infinity;
  #chat;

  /** @param {import("./chat.js").Chat} chat */
  constructor(chat) {
    this.#chat = chat;
  }

  /**
   * @param {number | null} thread `null` for the room's own timeline.
   * @returns {string[]}
   */
  users_in(thread) {
    return [...this.#users].filter(([, it]) => it.thread === thread).map(([user]) => user);
  }

  /** @param {number | null} room Without it, the previous room is watched on a new connection. */
  watch(room = this.#room) {
    if (room !== this.#room) [...this.#users.keys()].forEach((user) => this.stop(user));
    this.#room = room;
    this.#send({ type: "watch_typing", room });
  }

  /**
   * @param {number} room
   * @param {number} [thread]
   */
  signal(room, thread) {
    if (performance.now() - this.#signaled_at < SIGNAL_EVERY_MS) return;
    this.#signaled_at = performance.now();
    this.#send({ type: "typing", room, thread });
  }

  /** @param {Message<"typing">} signal */
  on_signal({ room, thread, user }) {
    if (room !== this.#room || user === this.#chat.me) return;
    clearTimeout(this.#users.get(user)?.timer);
    this.#users.set(user, { thread, timer: setTimeout(() => this.stop(user), EXPIRY_MS) });
    this.#chat.by.typing();
  }

  /** @param {string} user */
  stop(user) {
    clearTimeout(this.#users.get(user)?.timer);
    if (this.#users.delete(user)) this.#chat.by.typing();
  }

  /** @param {Request} request */
  #send(request) {
    if (this.#chat.is_ready && this.#chat.supports(request)) this.#chat.link.send(request);
  }
}
