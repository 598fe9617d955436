// The Alerts and Inbox views, which span all rooms, and their links in the sidebar.

import { at, button, copy_text, make, set_children } from "../base/dom.js";
import { rich } from "../base/rich.js";
import { moment } from "../base/time.js";
import { excerpt } from "../files/attachment.js";
import { more_button } from "../messages/actions.js";
import { alert_card, handling_actions } from "../messages/alert.js";
import { heading } from "../messages/heading.js";
import { subject } from "../client/alerts.js";
import { handling_of_alert } from "../client/handling.js";
import { choose_alerts_to_close } from "./close_alerts.js";
import { show_monitors } from "./monitors.js";
import { alert_badge } from "./sidebar.js";

/** @typedef {import("../client/chat.js").Chat} Chat */
/** @typedef {import("../client/alerts.js").Alert} Alert */
/** @typedef {import("../client/inbox.js").InboxItem} InboxItem */

/** The number of alerts that get a row at first, and that "Show more" adds. */
const ROWS_STEP = 200;
const EXCERPT_LENGTH_MAX = 400;

const WARNINGS = {
  fresh: "",
  loading: "This list has not loaded yet.",
  stale: "This list may be out of date, because it could not be confirmed with a quorum of servers.",
  unsupported: "This list is unavailable until all servers are upgraded. Check the rooms instead.",
};

const REASONS = {
  message: "Message",
  mention: "Mention",
  direct: "Direct message",
  invitation: "Invitation",
  alert: "Alert",
  escalation: "Escalation",
};

export class Overview {
  /** The view that is open. @type {"" | "alerts" | "inbox"} */
  view = "";
  /** The alert whose button the user has pressed last. What the user types next is for its room. @type {Alert | null} */
  handled = null;
  #rows_max = ROWS_STEP;
  /** The rows by their content. An unchanged row stays, so it keeps the focus and stays expanded. @type {Map<string, HTMLElement>} */
  #rows = new Map();

  /**
   * @param {Chat} chat
   * @param {(room: string, position: number) => string} link_to Returns the URL of a message.
   */
  constructor(chat, link_to) {
    this.chat = chat;
    this.link_to = link_to;
    at("overview-close").addEventListener("click", () => choose_alerts_to_close(chat));
    at("overview-monitors").addEventListener("click", () => show_monitors(chat));
    at("overview-more").addEventListener("click", () => {
      this.#rows_max += ROWS_STEP;
      this.draw();
    });
  }

  /** Updates the sidebar links and the open view. */
  draw() {
    const { alerts, inbox, account } = this.chat;
    draw_link("alerts", alerts.watcher.status, this.view, alert_badge(alerts.all));
    const unread = inbox.items.filter((item) => this.chat.unread.includes(item)).length;
    draw_link(
      "inbox",
      inbox.watcher.status,
      this.view,
      unread > 0 &&
        make("span", { class: "counter you" }, String(unread), make("span", { class: "unseen" }, " unread")),
    );
    at("to-inbox").hidden = !account;
    if (!this.view) return;

    const is_alerts = this.view === "alerts";
    const { status } = (is_alerts ? alerts : inbox).watcher;
    const count = (is_alerts ? alerts.all : inbox.items).length;
    const empty = is_alerts
      ? "No open alerts."
      : "Your inbox is empty. Mentions, direct messages and alerts appear here.";
    const warning = is_alerts || account ? WARNINGS[status] : "Guests have no inbox. Create an account in Settings.";
    at("overview-title").textContent = is_alerts ? "Alerts" : "Inbox";
    at("overview-status").textContent = warning || (count ? "" : empty);
    at("overview-status").className = warning ? "burns" : "";
    at("overview-close").hidden = !is_alerts || count < 2;
    at("overview-monitors").hidden = !is_alerts;
    at("overview-more").hidden = !is_alerts || count <= this.#rows_max;
    this.#draw_rows(
      is_alerts
        ? alerts.all.slice(0, this.#rows_max).map((alert) => {
            const handling = handling_of_alert(this.chat, alert);
            const profiles = [alert.user, alert.assignee].map((user) => user && this.chat.profiles.get(user));
            return [[alert, handling, profiles, this.chat.is_live], () => this.#alert_row(alert)];
          })
        : inbox.items
            .toReversed()
            .map((item) => [
              [item, this.chat.unread.includes(item), this.chat.profiles.get(item.user)],
              () => this.#inbox_row(item),
            ]),
    );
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
    set_children(list, [...this.#rows.values()]);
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
    return button(title, () => this.chat.subscriptions.open_message(room_id, position), {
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
    const copy = { label: "Copy link", run: () => copy_text(this.link_to(alert.room, alert.position)) };
    const more = more_button(() => [...handling_actions(chat, handling), copy]);
    return make(
      "li",
      {
        class: "row first alert",
        tabindex: -1,
        "data-id": `${alert.room_id}:${alert.first_seq}`,
        onclick: () => (this.handled = alert),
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
    const open = () => this.chat.subscriptions.open_message(item.room_id, item.position);
    /** @type {(event: {target: Element}) => unknown} */
    const onclick = ({ target }) => target.closest("a, button") || String(getSelection()) || open();
    return make(
      "li",
      { class: `row first inbox${is_unread ? " unread" : ""}`, tabindex: -1, "data-id": item.id, onclick },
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
