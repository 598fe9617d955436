// What the Inbox view lists: the latest items and the earlier pages that the user has asked for, under one filter.

/** @typedef {import("./inbox.js").InboxItem} InboxItem */

/** Loading goes on until it has added this many items. A page can be empty although there are more. */
const STEP = 40;

/** @type {Record<string, Pick<import("../protocol.js").Query<"earlier_inbox">, "reason" | "unread">>} */
export const FILTERS = {
  All: {},
  Unread: { unread: true },
  Mentions: { reason: "mention" },
  Replies: { reason: "message" },
  "Direct messages": { reason: "direct" },
  Alerts: { reason: "alert" },
};

/** @typedef {{items: Map<number, InboxItem>, before?: number, is_complete: boolean, is_loading: boolean, error: string}} Paging */

/** @type {() => Paging} */
const no_pages = () => ({ items: new Map(), is_complete: false, is_loading: false, error: "" });

export class InboxPages {
  filter = "All";
  paging = no_pages();
  #chat;

  /** @param {import("../chat.js").Chat} chat */
  constructor(chat) {
    this.#chat = chat;
  }

  /** @returns {InboxItem[]} Newest first. */
  get items() {
    const { inbox, rooms } = this.#chat;
    const oldest = inbox.items[0]?.id ?? Infinity;
    const earlier = [...this.paging.items.values()].filter((item) => item.id < oldest && rooms.has(item.room_id));
    return [...earlier, ...inbox.items].filter((item) => this.#matches(item)).sort((a, b) => b.id - a.id);
  }

  /** @returns {boolean} */
  get has_more() {
    return this.#chat.inbox.has_earlier && !this.paging.is_complete;
  }

  /** @param {string} [filter] Forgets the earlier pages, and selects a filter. */
  reset(filter = this.filter) {
    [this.filter, this.paging] = [filter, no_pages()];
  }

  /** Loads the first earlier page of a short list, and keeps the items that newer ones are going to displace. */
  update() {
    const { paging } = this;
    if (paging.before !== undefined) for (const item of this.#chat.inbox.items) paging.items.set(item.id, item);
    else if (this.has_more && this.items.length < STEP) this.load_more();
  }

  /** @returns {Promise<void>} */
  async load_more() {
    const [{ paging }, { inbox, by }, wanted] = [this, this.#chat, this.items.length + STEP];
    if (paging.is_loading) return;
    paging.before ??= inbox.items[0]?.id ?? Number.MAX_SAFE_INTEGER;
    [paging.is_loading, paging.error] = [true, ""];
    this.update();
    while (paging === this.paging && !paging.is_complete && !paging.error && this.items.length < wanted) {
      const page = await inbox.request({ type: "earlier_inbox", before: paging.before, ...FILTERS[this.filter] });
      if (page.code) paging.error = `Cannot load earlier items. ${page.text}`;
      else Object.assign(paging, { before: page.cursor, is_complete: !page.more });
      for (const item of page.items ?? []) paging.items.set(item.id, item);
    }
    paging.is_loading = false;
    by.counts();
  }

  /**
   * @param {InboxItem} item
   * @returns {boolean}
   */
  #matches(item) {
    const { reason, unread } = FILTERS[this.filter];
    if (unread) return this.#chat.unread.includes(item);
    if (reason === "message" && !item.thread && !item.in_thread) return false;
    return !reason || reason === (item.reason === "escalation" ? "alert" : item.reason);
  }
}
