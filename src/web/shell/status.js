// Shows the state of the connection and the cluster: in the sidebar, in the status line, and as a band if it needs attention.

import { announce, at, button, make } from "../base/dom.js";
import { icon } from "../base/icons.js";

/** @typedef {import("../cluster/servers.js").Band} Band */

/**
 * @param {string} id
 * @param {string} text
 */
function set_text(id, text) {
  if (at(id).textContent !== text) at(id).textContent = text;
}

export class Status {
  /** The band that is shown. @type {Band | undefined} */
  #band;
  #chat;
  #servers;
  #views;

  /**
   * @param {import("../client/chat.js").Chat} chat
   * @param {import("../cluster/servers.js").Servers} servers
   * @param {{show_cluster: () => void, show_notifications: () => void, open_thread: () => number}} views
   */
  constructor(chat, servers, views) {
    this.#chat = chat;
    this.#servers = servers;
    this.#views = views;
  }

  /** Updates all parts. */
  draw() {
    const { line, summary, band } = this.#servers.state();
    at("dots").replaceChildren(...this.#servers.dots());
    set_text("health", summary);
    at("health").className = band?.level ?? "";
    set_text("sentence", line);
    this.#draw_band(band);
    this.draw_typing();
  }

  /** Shows who is typing, in place of the status line. */
  draw_typing() {
    const { typing, profiles } = this.#chat;
    const thread = this.#views.open_thread();
    for (const [id, users] of Object.entries({
      typing: typing.users_in(null),
      "thread-typing": thread ? typing.users_in(thread) : [],
    })) {
      const several = users.length > 2 ? "Several people" : users.join(" and ");
      const names = users.length === 1 ? profiles.label(users[0]) : make("bdi", {}, several);
      const text = users.length ? [make("b", {}, names), users.length > 1 ? " are typing…" : " is typing…"] : [];
      at(id).replaceChildren(...text);
    }
  }

  /** @param {Band | undefined} band */
  #draw_band(band) {
    if (JSON.stringify(band) === JSON.stringify(this.#band)) return;
    if (band && band.title.split(":")[0] !== this.#band?.title.split(":")[0]) announce(`${band.title}. ${band.text}`);
    else if (!band)
      announce(this.#band?.level === "urgent" && this.#chat.is_live ? "Connected to a quorum again." : "");
    this.#band = band;
    // Other views replace the room, and on a phone the panel covers it.
    for (const element of [at("band"), at("thread-band"), at("overview-band")]) {
      element.hidden = !band;
      element.className = `band ${band?.level ?? ""}`;
      const is_urgent = band?.level === "urgent";
      const { show_cluster, show_notifications } = this.#views;
      const parts = band && [
        icon(is_urgent ? "server" : "attention"),
        make("p", {}, make("b", {}, band.title), " ", band.text),
        button(is_urgent ? "View cluster" : "Check notifications", is_urgent ? show_cluster : show_notifications, {
          class: "button",
        }),
      ];
      element.replaceChildren(...(parts ?? []));
    }
  }
}
