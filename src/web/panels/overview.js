// The Alerts, Inbox and Threads views, which span all rooms, and their links in the sidebar.

import { LIMITS } from "../base/definitions.js";
import { at, button, copy_text, make, row_click, set_children } from "../base/dom.js";
import { rich } from "../base/rich.js";
import { moment } from "../base/time.js";
import { alert_name } from "../commands/targets.js";
import { excerpt } from "../files/attachment.js";
import { more_button } from "../messages/actions.js";
import { alert_card, guard, handling_actions } from "../messages/alert.js";
import { heading } from "../messages/heading.js";
import { subject } from "../client/alerts.js";
import { handling_of_alert } from "../client/handling.js";
import { FILTERS, InboxPages } from "../client/unread/inbox_pages.js";
import { link_to } from "../shell/address.js";
import { ThreadList, unread_threads } from "../threads/list.js";
import { alert_badge } from "./badges.js";
import { choose_alerts_to_close } from "./close_alerts.js";
import { show_monitors } from "./monitors.js";
import { confirm_read } from "./mark_read.js";

/** @typedef {import("../client/chat.js").Chat} Chat */
/** @typedef {import("../client/alerts.js").Alert} Alert */
/** @typedef {import("../client/unread/inbox.js").InboxItem} InboxItem */
/** @typedef {{title: string, empty: string, error?: string, has_more: boolean, rows: [object, () => HTMLElement][]}} Content */

/** The number of alerts that get a row at first, and that "Show more" adds. */
const ROWS_STEP = 200;
const EXCERPT_LENGTH_MAX = 400;

const WARNINGS = {
  fresh: "",
  loading: "This list has not loaded yet.",
  stale: "This list may be out of date, because it could not be confirmed with a quorum of servers.",
  unsupported: "This list is unavailable until all servers are upgraded. Check the rooms instead.",
};

/** The labels of each view's filters. The first is the default. @type {Partial<Record<string, string[]>>} */
const FILTER_LABELS = { inbox: Object.keys(FILTERS), threads: ["All", "Unread"] };

/** @type {(label: string) => string} */
const section_of = (label) => (label === "All" ? "" : label.toLowerCase().replace(" ", "-"));

const REASONS = {
  message: "Message",
  mention: "Mention",
  direct: "Direct message",
  invitation: "Invitation",
  alert: "Alert",
  escalation: "Escalation",
};

export class Overview {
  /** The alert whose button the user has pressed last. What the user types next is for its room. @type {Alert | null} */
  handled = null;
  /** The alert that the user has marked as done last. It leaves the list, so the view offers to reopen it. @type {Alert | null} */
  #closed = null;
  #rows_max = ROWS_STEP;
  /** The rows by their content. An unchanged row stays, so it keeps the focus and stays expanded. @type {Map<string, HTMLElement>} */
  #rows = new Map();
  /** The scroll offset to return to, once the list is long enough. */
  #wanted = 0;
  /** The view and the filter that were opened last. */
  #opened = "";
  #router;

  /**
   * @param {Chat} chat
   * @param {import("../shell/router.js").Router} router
   */
  constructor(chat, router) {
    this.chat = chat;
    this.#router = router;
    this.pages = new InboxPages(chat);
    this.threads = new ThreadList(chat, (room, thread) => router.open(room, undefined, thread));
    at("overview-close").addEventListener("click", () => choose_alerts_to_close(chat));
    at("overview-monitors").addEventListener("click", () => show_monitors(chat));
    at("undo-button").addEventListener("click", () => {
      if (this.#closed) chat.operations.handle("reopen", { room: this.#closed.room_id, seq: this.#closed.seq });
      this.#closed = null;
      this.draw();
    });
    at("overview-read").addEventListener("click", () => confirm_read(chat, this.#rooms_in_inbox));
    at("overview-more").addEventListener("click", () => {
      if (this.#view === "inbox") this.pages.load_more();
      else if (this.#view === "threads") this.threads.show_more();
      else this.#rows_max += ROWS_STEP;
      this.draw();
    });
  }

  /** @returns {number} */
  get scroll() {
    return this.#wanted || at("overview-scroll").scrollTop;
  }

  /** @returns {"" | "alerts" | "inbox" | "threads"} */
  get #view() {
    const { view } = this.#router.route;
    return view === "alerts" || view === "inbox" || view === "threads" ? view : "";
  }

  /** @returns {string} */
  get #filter() {
    return FILTER_LABELS[this.#view]?.find((label) => section_of(label) === this.#router.route.section) ?? "All";
  }

  /** @returns {import("../client/rooms/rooms.js").Room[]} Those with unread items. */
  get #rooms_in_inbox() {
    return [...this.chat.rooms.values()].filter(({ reading }) => reading.notified.size > 0);
  }

  /**
   * Shows the view that the route names, if it is one of these.
   * @param {number} [scroll] Where it was scrolled to. It then also keeps its earlier pages.
   */
  open(scroll = 0) {
    const [view, filter] = [this.#view, this.#filter];
    this.handled = this.#closed = null;
    this.#wanted = view ? scroll : 0;
    if (view && !(scroll && this.#opened === view + filter)) this.pages.reset(view === "inbox" ? filter : "All");
    if (view && !this.#opened.startsWith(view)) {
      /** @type {(label: string) => HTMLElement} */
      const choice = (label) => button(label, () => this.#router.show(view, section_of(label)), { class: "button" });
      at("overview-list").replaceChildren();
      at("overview-filters").replaceChildren(...(FILTER_LABELS[view] ?? []).map(choice));
    }
    if (view) this.#opened = view + filter;
    if (view === "inbox" && this.chat.account && this.chat.is_ready) this.chat.inbox.reload();
    this.reload();
    this.draw();
    if (view) at("overview-scroll").scrollTop = scroll;
  }

  /** Requests the followed threads if they are shown. The server does not announce their changes. */
  reload() {
    if (this.#view === "threads" && this.chat.account) this.threads.watcher.refresh();
  }

  /** Updates the sidebar links and the open view. */
  draw() {
    const [view, { alerts, inbox, account, unread }] = [this.#view, this.chat];
    const watchers = { alerts: alerts.watcher, inbox: inbox.watcher, threads: unread.list.watcher };
    draw_link("alerts", watchers.alerts.status, view, alert_badge(alerts.all));
    const is_cut = [...this.chat.rooms.values()].some(({ reading }) => reading.notified.size >= LIMITS.NOTIFIED_MAX);
    draw_link("inbox", watchers.inbox.status, view, unread_counter(unread.inbox_count, is_cut ? "+" : ""));
    draw_link("threads", watchers.threads.status, view, unread_counter(unread_threads(this.chat).length));
    at("to-inbox").hidden = at("to-threads").hidden = !account;
    if (!view) return;

    const is_alerts = view === "alerts";
    const { title, empty, error, has_more, rows } = is_alerts
      ? this.#alerts()
      : view === "inbox"
        ? this.#inbox()
        : this.threads.content(this.#filter === "Unread");
    const warning =
      is_alerts || account
        ? WARNINGS[watchers[view].status] || error
        : "Guests have no inbox. Create an account in Settings.";
    at("overview-title").textContent = title;
    at("overview-status").textContent = warning || (rows.length ? "" : empty);
    at("overview-status").className = warning ? "burns" : "";
    at("overview-close").hidden = !is_alerts || rows.length < 2;
    at("overview-monitors").hidden = !is_alerts;
    at("overview-more").hidden = !has_more;
    at("overview-read").hidden = view !== "inbox" || !this.#rooms_in_inbox.length;
    at("overview-filters").hidden = is_alerts || !account;
    for (const filter of at("overview-filters").children)
      filter.ariaPressed = String(filter.textContent === this.#filter);
    const closed = this.#closed && !alerts.find(this.#closed.room_id, this.#closed) ? alert_name(this.#closed) : "";
    at("undo").hidden = !closed;
    if (closed && !at("undo-text").textContent.endsWith(closed)) at("undo-text").textContent = `Marked done: ${closed}`;
    this.#draw_rows(rows);
    if (this.#wanted) at("overview-scroll").scrollTop = this.#wanted;
    if (rows.length) this.#wanted = 0;
  }

  /** @returns {Content} */
  #alerts() {
    const { chat } = this;
    return {
      title: "Alerts",
      empty: "No open alerts.",
      has_more: chat.alerts.all.length > this.#rows_max,
      rows: chat.alerts.all.slice(0, this.#rows_max).map((alert) => {
        const profiles = [alert.user, alert.assignee].map((user) => user && chat.profiles.get(user));
        return [[alert, handling_of_alert(chat, alert), profiles, chat.is_live], () => this.#alert_row(alert)];
      }),
    };
  }

  /** @returns {Content} */
  #inbox() {
    const { chat, pages } = this;
    pages.update();
    const empty =
      pages.filter === "All"
        ? "Your inbox is empty. Mentions, direct messages and alerts appear here."
        : "No items match this filter.";
    return {
      title: "Inbox",
      empty: pages.paging.is_loading ? "Loading…" : empty,
      error: pages.paging.error,
      has_more: pages.has_more,
      rows: pages.items.map((item) => [
        [item, chat.unread.includes(item), chat.profiles.get(item.user)],
        () => this.#inbox_row(item),
      ]),
    };
  }

  /** @param {[object, () => HTMLElement][]} wanted The content of each row, and a function that creates it. */
  #draw_rows(wanted) {
    const list = at("overview-list");
    const focused = document.activeElement?.closest("#overview-list > li")?.getAttribute("data-id");
    const old = this.#rows;
    this.#rows = new Map();
    for (const [content, create] of wanted) {
      const key = JSON.stringify(content);
      this.#rows.set(key, old.get(key) ?? create());
    }
    const ids = Array.from(list.children, (row) => row.getAttribute("data-id"));
    set_children(list, [...this.#rows.values()]);
    // The second tap of a double tap must not take the alert that has moved under the finger.
    for (const [index, row] of [...list.children].slice(0, ids.length).entries()) {
      const action = ids[index] !== row.getAttribute("data-id") && row.querySelector(".card .button");
      if (action) guard(action);
    }
    if (focused && !list.contains(document.activeElement)) {
      /** @type {HTMLElement | null} */ (list.querySelector(`[data-id="${focused}"]`))?.focus({ preventScroll: true });
    }
  }

  /**
   * @param {Alert | InboxItem} target
   * @returns {HTMLElement}
   */
  #room_button({ room_id, room: name, position }) {
    const title = this.chat.rooms.get(room_id)?.label(this.chat.me) ?? name;
    return button(title, () => this.chat.open_message(room_id, position), {
      class: "room-name",
      dir: "auto",
      title,
    });
  }

  /**
   * @param {Alert} alert
   * @returns {HTMLElement}
   */
  #alert_row(alert) {
    const { chat } = this;
    const handling = handling_of_alert(chat, alert);
    const facts = [`since ${moment(alert.first_time)}`, `priority ${alert.priority}`, alert.escalated && "escalated"];
    const copy = { label: "Copy link", run: () => copy_text(link_to(alert.room, alert.position)) };
    const room = chat.rooms.get(alert.room_id);
    const thread = room ? [{ label: "Open thread", run: () => this.#router.open(room, undefined, alert.seq) }] : [];
    const more = more_button(() => [...handling_actions(chat, handling), ...thread, copy]);
    return make(
      "li",
      {
        class: "row first alert",
        tabindex: -1,
        "data-id": `${alert.room_id}:${alert.first_seq}`,
        onclick: (/** @type {{target: Element}} */ { target }) => {
          this.handled = alert;
          if (target.matches("[data-action=settle]:not([aria-disabled])")) this.#closed = alert;
        },
      },
      ...heading(
        chat,
        alert.user,
        this.#room_button(alert),
        make("span", { class: "small" }, facts.filter(Boolean).join(" · ")),
        more,
      ),
      make("div", { class: "said" }, alert_card(chat, alert, handling)),
    );
  }

  /**
   * @param {InboxItem} item
   * @returns {HTMLElement}
   */
  #inbox_row(item) {
    const is_unread = this.chat.unread.includes(item);
    const title = item.reason === "alert" ? subject(item) : item.title;
    const text = excerpt(item, EXCERPT_LENGTH_MAX);
    /** @type {() => void} */
    const open = () => this.chat.open_message(item.room_id, item.position);
    return make(
      "li",
      {
        class: `row first inbox${is_unread ? " unread" : ""}`,
        tabindex: -1,
        "data-id": item.id,
        onclick: row_click(open),
      },
      ...heading(
        this.chat,
        item.user,
        this.#room_button(item),
        make(
          "span",
          { class: "small" },
          `${(item.thread || item.in_thread) && item.reason === "message" ? "Reply" : REASONS[item.reason]} · ${moment(item.time)}`,
        ),
        is_unread && make("span", { class: "name-of-you small" }, "New"),
      ),
      make(
        "div",
        { class: "said" },
        make("div", { class: "text", dir: "auto" }, title && make("b", {}, `${title} `), ...rich(text, this.chat.me)),
        button("Open", open, { class: "button" }),
      ),
    );
  }
}

/** @type {(count: number, suffix?: string) => HTMLElement | false} */
const unread_counter = (count, suffix = "") =>
  count > 0 && make("span", { class: "counter you" }, count + suffix, make("span", { class: "unseen" }, " unread"));

/**
 * @param {string} view
 * @param {import("../client/watcher.js").Status} status
 * @param {string} open_view
 * @param {HTMLElement | false} counter
 */
function draw_link(view, status, open_view, counter) {
  const remark = { fresh: "", loading: "not loaded", stale: "may be stale", unsupported: "unavailable" }[status];
  at(`${view}-count`).replaceChildren(make("span", { class: "small" }, remark), counter || "");
  at(`to-${view}`).ariaCurrent = view === open_view ? "page" : null;
}
