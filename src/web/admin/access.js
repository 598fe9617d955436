// Lists what gives access to an account or its messages: logins, tokens, destinations and a reset link.

import { form } from "../base/dialog.js";
import { button, make } from "../base/dom.js";
import { capitalized, load_dependents, preview_of } from "./dependents.js";
import { ServerList, date, entry, ownership } from "./parts.js";

/** @typedef {import("../client/chat.js").Chat} Chat */

export const SCOPES = [
  ["post", "Post only, as a bot"],
  ["write", "Read and post"],
  ["read", "Read only"],
  ["all", "Everything that you can do"],
];

/**
 * Lists the user's logins and tokens.
 * @param {Chat} chat
 * @returns {ServerList}
 */
export function key_list(chat) {
  /** @type {ServerList} */
  const list = new ServerList(chat, () => key_rows(chat, list));
  return list;
}

/**
 * Lists an account's logins and tokens with its other ways of access.
 * @param {Chat} chat
 * @param {string} [name] Another account than the user's.
 * @returns {ServerList}
 */
export function access_list(chat, name) {
  /** @type {ServerList} */
  const list = new ServerList(chat, async () => {
    const others = name ? dependent_rows(chat, list, name) : own_destination_rows(chat, list);
    const keys = await key_rows(chat, list, name);
    if (typeof keys === "string") return keys;
    const rows = [...keys, ...(await others)];
    return rows.length ? rows : "None.";
  });
  return list;
}

/**
 * @param {Chat} chat
 * @param {ServerList} list
 * @param {string} [name]
 * @returns {Promise<HTMLElement[] | string>}
 */
async function key_rows(chat, list, name) {
  const { keys, text } = await chat.ask({ type: "keys", name });
  if (!keys) return text;
  if (!name) chat.set_keys(keys);
  return keys.map(({ id, label, scope, rooms, since, used, until, current }) => {
    const facts = [
      current && "This browser",
      SCOPES.find(([value]) => value === scope)?.[1].replace(" that you can do", "") ?? scope,
      rooms.length && `only in ${rooms.join(", ")}`,
      since && `created ${date(since)}`,
      used && `last used ${date(used)}`,
      until && `${until > Date.now() ? "expires" : "expired"} ${date(until)}`,
    ];
    return entry(label || id, facts, ...(current ? [] : revocation(chat, list, name, id)));
  });
}

/**
 * Returns a button, and the place in which it shows what ends with a key. The list may be in a dialog already.
 * @param {Chat} chat
 * @param {ServerList} list
 * @param {string | undefined} name
 * @param {string} key
 * @returns {HTMLElement[]}
 */
function revocation(chat, list, name, key) {
  const details = make("div", { class: "expansion", hidden: true });
  /** @type {() => Promise<string | void>} */
  const revoke = async () => (await chat.change({ type: "revoke_key", name, key })) ?? list.reload();
  /** @type {() => void} */
  const toggle = () => {
    details.hidden = !details.hidden;
    opener.textContent = details.hidden ? "Revoke" : "Cancel";
    if (details.hidden) return details.replaceChildren();
    details.append(form([preview_of(chat, name, { revoke_key: key })], "Confirm revoke", revoke));
    details.scrollIntoView({ block: "nearest" });
  };
  const opener = button("Revoke", toggle, { class: "plain" });
  return [opener, details];
}

/**
 * @param {Chat} chat
 * @param {ServerList} list
 * @returns {Promise<HTMLElement[]>}
 */
async function own_destination_rows(chat, list) {
  const { destinations, text } = await chat.ask({ type: "destinations" });
  if (!destinations) return [entry("Destinations are not listed", [text])];
  return destinations.map(({ id, endpoint, recipient, current }) =>
    entry(
      `Destination ${id}`,
      ["Receives your notifications", endpoint ?? "Web Push", recipient, current && "added in this browser"],
      list.action("Remove", { type: "remove_destination", destination: id }),
    ),
  );
}

/**
 * @param {Chat} chat
 * @param {ServerList} list
 * @param {string} name
 * @returns {Promise<HTMLElement[]>} The destinations and the reset link of another account.
 */
async function dependent_rows(chat, list, name) {
  const dependents = await load_dependents(chat, name, "none");
  if (typeof dependents === "string") return [entry("Destinations are not listed", [dependents])];
  return dependents.entries.flatMap(({ kind, id, subject }) => {
    if (kind === "reset_link") {
      return entry(capitalized(subject), [], list.action("End link", ownership({ reset_link: { name } })));
    }
    if (kind !== "destination") return [];
    const removal = ownership({ remove_destination: { name, destination: Number(id) } });
    return entry(capitalized(subject), [], list.action("Remove", removal));
  });
}
