// The section of the settings, and the dialog, in which administrators add and change accounts.

import { LIMITS } from "../base/definitions.js";
import { dialog, form, input, labeled, select } from "../base/dialog.js";
import { button, confirming, make } from "../base/dom.js";
import { access_list } from "./access.js";
import { offboard } from "./offboarding.js";
import { PASSWORD_FIELD, ServerList, date, entry, identity } from "./parts.js";
import { reset_password } from "./password_reset.js";

/** @import { ChangeJson } from "../client/protocol/requests.js" */
/** @import { AccountJson } from "../client/protocol/responses.js" */

const ROWS_MAX = 100;

/** @typedef {import("../client/chat.js").Chat} Chat */
/** @typedef {AccountJson & {linked?: boolean}} Account */

/**
 * @param {Chat} chat
 * @returns {Promise<Account[] | string>} All accounts, or an error message.
 */
export async function load_accounts(chat) {
  /** @type {Account[]} */
  const accounts = [];
  for (let more = true; more;) {
    const page = await chat.ask({ type: "accounts", after: accounts.at(-1)?.name });
    if (page.code) return page.text;
    accounts.push(...page.accounts);
    more = page.more;
  }
  /** @type {string[]} */
  const linked = [];
  for (let more = chat.has_quorum && accounts.some((account) => !account.has_password); more;) {
    const { links } = await chat.ask(identity({ links: { after: linked.at(-1) ?? "" } }));
    for (const { name } of links?.accounts ?? []) linked.push(name);
    more = links?.more ?? false;
  }
  const names = new Set(linked);
  return accounts.map((account) => ({ ...account, linked: names.has(account.name) }));
}

/** @type {(account: Account) => unknown[]} */
const facts = ({ administrator, suspended, has_password, linked, since }) => [
  administrator ? "Administrator" : "Member",
  suspended && "suspended",
  linked ? "single sign-on" : !has_password && "no password",
  since && `since ${date(since)}`,
];

/**
 * @param {Chat} chat
 * @returns {HTMLElement[]}
 */
export function users_section(chat) {
  // The directory has the full names.
  const full_names = chat.directory.refresh();
  let loaded = load_accounts(chat);
  /** @type {() => Promise<void>} */
  const reload = () => {
    loaded = load_accounts(chat);
    return list.reload();
  };
  const filter = input({ type: "search", oninput: () => list.reload() });
  const list = new ServerList(chat, async () => {
    const [accounts] = await Promise.all([loaded, full_names]);
    if (typeof accounts === "string") return accounts;
    const by_name = new Map(accounts.map((account) => [account.name, account]));
    const names = chat.directory.matching([...by_name.keys()], filter.value);
    const rows = names.slice(0, ROWS_MAX).map((name) => {
      const account = /** @type {Account} */ (by_name.get(name));
      const attributes = { class: "plain", "aria-label": `Manage ${name}` };
      return entry(
        name,
        [chat.directory.users.find((user) => user.name === name)?.full_name, ...facts(account)],
        button("Manage", () => manage_account(chat, account, accounts, reload), attributes),
      );
    });
    if (names.length > ROWS_MAX) rows.push(entry(`${names.length - ROWS_MAX} more`, ["Type a name to see others."]));
    return rows.length ? rows : "No account has this name.";
  });
  const [name, password] = [input({ required: true, maxlength: LIMITS.NAME_BYTES_MAX }), input(PASSWORD_FIELD)];
  const role = select([
    ["", "Member"],
    ["administrator", "Administrator"],
  ]);
  const add = form(
    [labeled("Username", name), labeled("Password", password), labeled("Role", role)],
    "Add user",
    async () => {
      const account = { name: name.value.trim(), password: password.value, administrator: role.value !== "" };
      const error = await chat.change({ type: "add_account", ...account });
      if (error) return error;
      name.value = password.value = "";
      return reload();
    },
  );
  const existing = make("div", { class: "stack" }, labeled("Find a user", filter), list.element);
  return [make("h3", {}, "Add a user"), add, make("h3", {}, "Accounts"), existing];
}

/**
 * @param {Chat} chat
 * @param {Account} account
 * @param {Account[]} accounts
 * @param {() => void} on_change
 */
function manage_account(chat, account, accounts, on_change) {
  const { name, administrator, suspended } = account;
  const status = make("p", { class: "fault", role: "alert" });
  /** @type {(label: string, change: ChangeJson) => HTMLElement} */
  const action = (label, change) =>
    confirming(label, async () => {
      const error = await chat.change({ type: "change_account", name, change });
      status.textContent = error ?? "";
      if (!error && status.isConnected) box.close();
      if (!error) on_change();
    });
  const box = dialog(
    name,
    make("p", { class: "small" }, facts(account).filter(Boolean).join(" · ")),
    make(
      "p",
      { class: "buttons" },
      action(administrator ? "Demote to member" : "Promote to administrator", { administrator: !administrator }),
      button(account.linked ? "Revoke all logins" : "Reset password", () => reset_password(chat, account, on_change)),
    ),
    account.linked &&
      make("p", { class: "small" }, "If the provider decides roles, the next sign-on replaces this one."),
    make(
      "p",
      { class: "buttons" },
      suspended && action("Reactivate", { suspended: false }),
      button(suspended ? "Hand over" : "Suspend", () =>
        offboard(chat, account, { deletes: false, accounts, on_change }),
      ),
      button("Delete", () => offboard(chat, account, { deletes: true, accounts, on_change })),
    ),
    status,
    make("h3", {}, "Logins, tokens and destinations"),
    access_list(chat, name).element,
  );
}
