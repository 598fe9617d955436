// The settings: one page, with an address for each section.

import { users_section } from "../admin/accounts.js";
import { checklist_section } from "../admin/checklist.js";
import { all_integrations_section } from "../admin/integrations.js";
import { invitations_section } from "../admin/invitations.js";
import { integrations_section } from "../admin/tokens.js";
import { at, make } from "../base/dom.js";
import { BASE } from "../base/site.js";
import { appearance_section, profile_section } from "./account.js";
import { NotificationChecks } from "./notifications.js";
import { password_section } from "./password.js";

/** @typedef {import("../client/chat.js").Chat} Chat */
/** @typedef {{title: string, needs?: "account" | "is_administrator", content: (chat: Chat) => import("../base/dom.js").Part[]}} Section */

export class SettingsPage {
  /** What was last drawn. A section is not drawn again without need, because the user may be filling in a form. */
  #drawn = "";
  /** @type {Record<string, Section>} */
  #sections;
  #checks;
  #chat;

  /**
   * @param {Chat} chat
   * @param {import("../cluster/servers.js").Servers} servers
   */
  constructor(chat, servers) {
    this.#chat = chat;
    this.#checks = new NotificationChecks(chat, servers);
    this.#sections = {
      profile: { title: "Profile", content: profile_section },
      notifications: { title: "Notifications", content: () => this.#checks.section() },
      appearance: { title: "Appearance", content: appearance_section },
      password: { title: "Password and logins", needs: "account", content: password_section },
      integrations: { title: "Integrations and tokens", needs: "account", content: integrations_section },
      setup: { title: "Setup checklist", needs: "is_administrator", content: checklist_section },
      invitations: { title: "Invitations", needs: "is_administrator", content: () => [invitations_section(chat)] },
      users: { title: "Users", needs: "is_administrator", content: users_section },
      "all-integrations": { title: "All integrations", needs: "is_administrator", content: all_integrations_section },
    };
  }

  /** Empties the page, which may show a secret. */
  close() {
    this.#drawn = "";
    at("settings-content").replaceChildren();
  }

  /** @param {string} wanted */
  draw(wanted) {
    const chat = this.#chat;
    const offered = Object.entries(this.#sections).filter(([, { needs }]) => !needs || chat[needs]);
    const [id, { title, content }] = offered.find(([other]) => other === wanted) ?? offered[0];
    const drawn = JSON.stringify([id, offered.length, chat.me, chat.rooms.is_loaded]);
    if (drawn !== this.#drawn) {
      const had_focus = at("settings-nav").contains(document.activeElement);
      const links = offered.flatMap(([other, section], n) => {
        const href = `${BASE}?view=settings&section=${other}`;
        const count = other === "notifications" && this.#checks.badge;
        const link = make(
          "a",
          { href, "data-route": true, "aria-current": other === id && "page" },
          section.title,
          count,
        );
        const starts_group = section.needs === "is_administrator" && offered[n - 1][1].needs !== section.needs;
        return starts_group ? [make("p", {}, "Administration"), link] : [link];
      });
      at("settings-nav").replaceChildren(...links);
      at("settings-content").replaceChildren(make("div", {}, make("h2", {}, title), ...content(chat)));
      if (had_focus) links.find((link) => link.ariaCurrent)?.focus();
      this.#checks.load();
    }
    this.#drawn = drawn;
    this.#checks.draw();
  }
}
