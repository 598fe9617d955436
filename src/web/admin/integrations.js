// The section of the settings, and the dialogs, in which administrators manage the team's integrations and personal bots.

import { dialog, field, form, labeled, select } from "../base/dialog.js";
import { button, confirming, is_busy, make } from "../base/dom.js";
import { bot_label, is_bot } from "../base/names.js";
import { random } from "../base/store.js";
import { moment } from "../base/time.js";
import { DAY_MS, ServerList, copyable, counted, date, encode_token, entry, ownership, settings_link } from "./parts.js";

/** @import { Change, ResponseTo } from "../client/protocol.js" */
/** @import { ChangeJson } from "../client/protocol/requests.js" */

/** @typedef {import("../client/chat.js").Chat} Chat */
/**
 * `owner` is null for a team integration, and `key` is empty if that has no token.
 * @typedef {import("../client/protocol/responses.js").IntegrationToken} IntegrationToken
 */

const REFRESH_MS = 5000;
const STATES = {
  active: "Active",
  exposed: "Exposed",
  rotated: "Replaced",
  suspended: "Suspended",
  expired: "Expired",
  revoked: "Revoked",
};
const OVERLAPS = [
  [0, "Now"],
  [DAY_MS / 24, "In an hour"],
  [DAY_MS, "In a day"],
  [7 * DAY_MS, "In 7 days"],
  [30 * DAY_MS, "In 30 days"],
];

/** @type {(token: IntegrationToken) => boolean} */
const has_ended = ({ key, state }) => !key || state === "revoked" || state === "expired";

/** @type {(token: IntegrationToken) => boolean} */
export const is_working = (token) => !has_ended(token) && token.state !== "suspended";

/** @type {(token: IntegrationToken) => boolean} */
export const is_adoptable = (token) => Boolean(token.owner) && is_bot(token.name) && !has_ended(token);

/**
 * @param {Chat} chat
 * @returns {Promise<IntegrationToken[] | string>} The tokens of all integrations, or an error message.
 */
export async function load_integrations(chat) {
  /** @type {IntegrationToken[]} */
  const tokens = [];
  /** @type {string | null} */
  let after = null;
  do {
    /** @type {ResponseTo<"ownership">} */
    const { integrations, text = "" } = await chat.ask(ownership({ integrations: { after } }));
    if (!integrations) return text;
    tokens.push(...integrations.tokens);
    after = integrations.more;
  } while (after);
  return tokens;
}

/**
 * @param {IntegrationToken[]} tokens
 * @param {string} bot
 * @returns {string} What the bot loses by an adoption, or an empty string.
 */
export function adoption_warning(tokens, bot) {
  const lost = Math.max(0, ...tokens.filter(({ name }) => name === bot).map(({ lost_rooms }) => lost_rooms));
  if (!lost) return "";
  return `${bot} will be rejected in ${counted(lost, "private room")} of its owner, until a moderator there adds it.`;
}

/**
 * @param {IntegrationToken} token
 * @returns {unknown[]}
 */
function facts({ key, owner, state, rooms, private_rooms, used, expires, recipient }) {
  if (!key) return [state === "suspended" && STATES.suspended, "No token", "owned by the team"];
  const places = [...rooms, ...(private_rooms ? [counted(private_rooms, "private room")] : [])];
  return [
    STATES[state] ?? state,
    `owned by ${owner ?? "the team"}`,
    places.length && `only in ${places.join(", ")}`,
    used ? `last used ${date(used)}` : state !== "revoked" && "no recorded use",
    expires && `${expires > Date.now() ? "expires" : "expired"} ${moment(expires)}`,
    `token ${key}${recipient ? `, given to ${recipient}` : ""}`,
  ];
}

/**
 * @param {IntegrationToken} token
 * @returns {string} Why the token needs attention, or an empty string.
 */
function problem_of({ rejected, state, recipient }) {
  if (rejected && (state === "active" || state === "exposed")) {
    return `A post was rejected ${moment(rejected)}: its room is missing, archived or does not admit it.`;
  }
  if (rejected) return `Its requests have been rejected since ${moment(rejected)}, so alerts may be missing.`;
  return state === "exposed" ? `Rotate this token: ${recipient ?? "a former user"} may have a copy.` : "";
}

/**
 * @param {Chat} chat
 * @returns {HTMLElement[]}
 */
export function all_integrations_section(chat) {
  /** @type {ServerList} */
  const list = new ServerList(chat, async () => {
    const tokens = await load_integrations(chat);
    if (typeof tokens === "string") return tokens;
    tokens.sort((a, b) => Number(!problem_of(a)) - Number(!problem_of(b)) || a.name.localeCompare(b.name));
    const rows = tokens.map((token) => {
      const manage = button("Manage", () => manage_integration(chat, token, tokens, () => list.reload()), {
        class: "plain",
        "aria-label": `Manage ${token.name}`,
      });
      const row = entry(token.name, facts(token), manage);
      if (problem_of(token)) row.firstElementChild?.append(make("div", { class: "warn" }, problem_of(token)));
      return row;
    });
    return rows.length ? rows : "No tool is connected yet.";
  });
  const timer = setInterval(() => {
    if (!list.element.isConnected) return clearInterval(timer);
    // Replacing the rows would remove a button that has the focus, or gets it back from a dialog.
    const is_in_use = is_busy() || document.querySelector("dialog[open]") || list.element.querySelector("button:focus");
    if (!is_in_use && !document.hidden) list.reload();
  }, REFRESH_MS);
  const about = "A team integration keeps posting when people leave. A personal bot stops with its owner’s account. ";
  return [make("p", {}, about, settings_link("Connect a tool", "integrations")), list.element];
}

/**
 * @param {Chat} chat
 * @param {IntegrationToken} token
 * @param {IntegrationToken[]} all
 * @param {() => void} on_change
 */
function manage_integration(chat, token, all, on_change) {
  const { name, key, owner, rejected } = token;
  const is_suspended = all.some((other) => other.name === name && other.state === "suspended");
  const status = make("p", { class: "fault", role: "alert" });
  /** @type {(request: Change) => Promise<string | undefined>} */
  const apply = async (request) => {
    const error = await chat.change(request);
    if (!error && status.isConnected) box.close();
    if (!error) on_change();
    return error;
  };
  /** @type {(label: string, request: Change, ...effects: string[]) => HTMLElement} */
  const action = (label, request, ...effects) => {
    const press = confirming(label, async () => void (status.textContent = (await apply(request)) ?? ""));
    return make("p", { class: "action" }, make("span", {}, effects.join(" ")), press);
  };
  /** @type {(change: ChangeJson) => Change} */
  const account_change = (change) => ({ type: "change_account", name, change });
  const adoption = "Make it a team integration, with the same URL and open alerts.";
  const renewal = `For a new token, connect the tool again with the bot name ${bot_label(name)}.`;
  const team_actions = [
    is_suspended
      ? action("Restore", account_change({ suspended: false }), "Accept its posts again.")
      : action("Suspend", account_change({ suspended: true }), "Reject all of its tokens until it is restored."),
    field(
      "Delete this integration and all of its tokens",
      "Delete",
      { placeholder: `Type ${name} to confirm` },
      (typed) =>
        typed === name ? apply(account_change("deleted")) : `Type ${name} to delete it. This can’t be undone.`,
    ),
  ];
  const box = dialog(
    name,
    make("p", { class: "small" }, facts(token).filter(Boolean).join(" · ")),
    problem_of(token) && make("p", { class: "warn" }, problem_of(token)),
    !owner &&
      (has_ended(token) ? make("p", {}, renewal) : token.state !== "rotated" && rotation_form(chat, token, on_change)),
    is_adoptable(token) && action("Adopt", ownership({ adopt: { bot: name } }), adoption, adoption_warning(all, name)),
    Boolean(rejected) && action("Dismiss", ownership({ dismiss: { key } }), "Stop reporting this token’s rejections."),
    !has_ended(token) &&
      action("Revoke", { type: "revoke_key", name: owner ?? name, key }, "Reject this token for good."),
    ...(owner ? [] : team_actions),
    status,
  );
}

/**
 * @param {Chat} chat
 * @param {IntegrationToken} old
 * @param {() => void} on_change
 * @returns {HTMLElement}
 */
function rotation_form(chat, { name, key }, on_change) {
  const overlap = select(OVERLAPS, DAY_MS);
  return form([labeled("After a rotation, the old token stops", overlap)], "Rotate token", async () => {
    const [token, overlap_ms] = [encode_token(random(32)), Number(overlap.value)];
    const error = await chat.change(ownership({ rotate: { bot: name, key, token, overlap_ms } }));
    if (error) return error;
    const end = overlap_ms ? `works until ${moment(Date.now() + overlap_ms)}` : "no longer works";
    dialog(
      `New token for ${name}`,
      make("p", { class: "invitation" }, ...copyable(token)),
      make("p", {}, `The token is shown only once. Put it in the tool’s settings or URL. The old one ${end}.`),
    );
    return on_change();
  });
}
