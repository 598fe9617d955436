// The latest items of the account's inbox, as the server lists them.

import { Watcher } from "../watcher.js";

/** @import { Ask, Query, ResponseTo } from "../protocol.js" */

const ITEMS_MAX = 100;

/** @typedef {import("../protocol/responses.js").InboxItemJson} InboxItem */

export class Inbox {
  /** Oldest first. @type {InboxItem[]} */
  items = [];
  /** Whether the server may have items before those. */
  has_earlier = false;
  /** The last request. The server answers one at a time. @type {Promise<unknown>} */
  #last = Promise.resolve();
  /** Items after this are new. It is `null` until the first load. @type {number | null} */
  #cursor = null;
  #needs_reload = false;
  #ask;
  #on_item;

  /**
   * @param {Ask} ask
   * @param {() => void} on_change
   * @param {(item: InboxItem, is_new: boolean) => void} on_item `is_new` is true once for each item that was added
   *   after the first load and that the user has not read on another device meanwhile.
   */
  constructor(ask, on_change, on_item) {
    this.#ask = ask;
    this.#on_item = on_item;
    this.watcher = new Watcher(() => this.#load(), on_change);
  }

  /** Forgets the items and the cursor, because the history has changed. */
  reset() {
    [this.items, this.#cursor] = [[], null];
  }

  /**
   * Sends a request for inbox items once the earlier ones are answered.
   * @param {Query<"inbox" | "earlier_inbox">} query
   * @returns {Promise<ResponseTo<"inbox">>}
   */
  request(query) {
    const response = this.#last.then(() => this.#ask(query));
    this.#last = response;
    return response;
  }

  /** Requests the loaded items again. The server does not announce that an item was edited, withdrawn or read. */
  reload() {
    this.#needs_reload = true;
    this.watcher.refresh();
  }

  /** @returns {Promise<{fresh?: boolean, code?: string}>} */
  async #load() {
    const is_first = this.#cursor === null;
    const is_reload = this.#needs_reload && this.items.length > 0;
    // While the list is fresh, an item that is already read comes from an edit that added a mention.
    const is_live = this.watcher.status === "fresh";
    this.#needs_reload = false;
    /** @type {Query<"inbox">["from"]} */
    let from = is_first ? { last: ITEMS_MAX } : { after: is_reload ? this.items[0].id - 1 : (this.#cursor ?? 0) };
    /** @type {InboxItem[]} */
    let items = is_first || is_reload ? [] : this.items;
    for (;;) {
      const page = await this.request({ type: "inbox", from, watch: true });
      if (page.code) {
        this.#needs_reload ||= is_reload;
        return { code: page.code };
      }
      const cursor = this.#cursor ?? Infinity;
      for (const item of page.items) this.#on_item(item, item.id > cursor && (item.unread || is_live));
      items = [...items, ...page.items].slice(-ITEMS_MAX);
      // The server leaves out the items whose texts are gone, so a shorter list proves nothing.
      this.has_earlier ||= items.length > ITEMS_MAX / 2;
      if (!page.more || !(is_first || is_reload)) this.items = items;
      if (!page.more || !is_first) this.#cursor = Math.max(this.#cursor ?? 0, page.cursor);
      if (!page.more) return { fresh: page.fresh };
      from = { after: page.cursor };
    }
  }
}
