// The dialog that suspends or deletes an account, and hands over what depends on it.

import { dialog, form, input, labeled, select } from "../base/dialog.js";
import { make } from "../base/dom.js";
import { DependentsPreview, load_dependents } from "./dependents.js";
import { adoption_warning, is_adoptable, is_working, load_integrations } from "./integrations.js";
import { checkbox, lacks_ownership, ownership, settings_link } from "./parts.js";

/** @import { ChangeJson } from "../client/protocol/requests.js" */

/** @typedef {import("../client/chat.js").Chat} Chat */
/** @typedef {import("./accounts.js").Account} Account */
/** @typedef {import("./dependents.js").Dependent} Dependent */
/** @typedef {import("./integrations.js").IntegrationToken} IntegrationToken */
/**
 * `bots` are those to adopt.
 * @typedef {{name: string, deletes: boolean, bots: string[], successor?: string, pass_rooms: boolean,
 *   revoke_keys: boolean}} Plan
 */

/**
 * @param {Chat} chat
 * @param {Account} account
 * @param {{deletes: boolean, accounts: Account[], on_change: () => void}} options
 * @returns {Promise<void>}
 */
export async function offboard(chat, { name, suspended }, { deletes, accounts, on_change }) {
  const title = deletes ? `Delete ${name}` : suspended ? `Hand over from ${name}` : `Suspend ${name}`;
  const about = deletes
    ? "The account ends, and its name becomes free. Its messages stay. This can’t be undone."
    : "A suspended account can’t log in, read or post, and gets no notifications. You can reactivate it.";
  const loading = make("p", { class: "small" }, "Loading…");
  dialog(title, make("p", {}, about), loading);
  const [listed, is_outdated] = await Promise.all([load_integrations(chat), lacks_ownership(chat)]);
  // Users who suspend themselves first could not delete their account afterwards.
  const can_hand_over = !is_outdated && !(deletes && name === chat.account);
  const tokens = typeof listed === "string" ? [] : listed;
  const bots = [...new Set(tokens.filter((it) => it.owner === name && is_adoptable(it)).map((it) => it.name))];

  const lost = bots.map((bot) => adoption_warning(tokens, bot)).join(" ");
  const keep = checkbox("Keep their bots as team integrations", `Their URLs and open alerts stay. ${lost}`, true);
  const others = accounts.filter((it) => !it.suspended && it.name !== name).map((it) => [it.name, it.name]);
  const successor = select([["", "No one"], ...others]);
  const pass = checkbox("Pass on the rooms that only they own", "A private room stays among its members.", true);
  const revoke = checkbox(
    "Revoke all their logins and tokens",
    "For an administrator, or a compromised account. Tools that they connected stop until you give them new tokens.",
  );
  const confirmation = input({ placeholder: `Type ${name} to confirm` });
  /** @type {() => Plan} */
  const plan = () => ({
    name,
    deletes,
    bots: keep.box.checked ? bots : [],
    successor: successor.value || undefined,
    pass_rooms: can_hand_over && pass.box.checked,
    revoke_keys: revoke.box.checked,
  });
  const preview = new DependentsPreview(chat, name);
  /** @type {() => void} */
  const update = () => {
    const change = deletes ? "delete" : revoke.box.checked ? "suspend_and_revoke" : "suspend";
    preview.show(change, (entry) => planned_effect(entry, plan()));
  };
  const choices = make(
    "div",
    { class: "stack", onchange: update },
    accounts.some((it) => it.name === name && it.administrator) &&
      make(
        "p",
        { class: "warn" },
        "This does not end all of an administrator’s access. See “Offboard an administrator” in the manual.",
      ),
    bots.length > 0 && keep.element,
    typeof listed === "string" && !is_outdated && make("p", { class: "warn" }, `Their bots can’t be kept: ${listed}`),
    ...(can_hand_over ? [labeled("Successor", successor), pass.element, revoke.element] : []),
  );
  const controls = [choices, preview.element, deletes && labeled("Account to delete", confirmation)];
  loading.replaceWith(
    form(controls, title, async () => {
      if (deletes && confirmation.value.trim() !== name) return `Type ${name} to delete the account.`;
      const outcome = await carry_out(chat, plan());
      on_change();
      return typeof outcome === "string" ? outcome : show_outcome(chat, name, outcome, tokens);
    }),
  );
  update();
}

/**
 * @param {Dependent} dependent
 * @param {Plan} plan
 * @returns {Partial<Dependent>} How the handover changes the effect that the server has listed.
 */
function planned_effect({ kind, id, private_rooms }, { deletes, bots, successor, pass_rooms, revoke_keys }) {
  const is_adopted = kind === "bot" && bots.includes(id);
  if (revoke_keys && (is_adopted || kind === "team_token")) {
    return { effect: "ended", consequence: "stops until the tool gets a new token" };
  }
  if (is_adopted) return { effect: "kept", consequence: "keeps posting, for the team" };
  if (successor && (kind === "on_call" || kind === "escalation")) {
    return {
      ...(private_rooms ? {} : { effect: "kept" }),
      consequence: `passes to ${successor}, in the rooms that ${successor} can read`,
    };
  }
  if (!pass_rooms || kind !== "owned_rooms") return {};
  const heir = successor
    ? `passes to ${successor}, or in a private room without ${successor} to another member`
    : "a public room needs a successor, and a private one passes to another member";
  return { consequence: `${heir}. A private room without one ${deletes ? "is deleted" : "stays theirs"}` };
}

/**
 * @param {Chat} chat
 * @param {Plan} plan
 * @returns {Promise<{state: string, failures: string[], gaps: string[]} | string>} The outcome, or why the account is unchanged.
 */
async function carry_out(chat, { name, deletes, bots, ...handover }) {
  const failures = [];
  for (const bot of bots) {
    const error = await chat.change(ownership({ adopt: { bot } }));
    if (error) failures.push(`${bot} was not adopted: ${error}`);
  }
  /** @type {(change: ChangeJson) => Promise<string | undefined>} */
  const change_account = (change) => chat.change({ type: "change_account", name, change });
  const hands_over = Object.values(handover).some(Boolean);
  // A deletion would end the bots that were to be kept.
  const may_delete = deletes && !failures.length;
  const error = hands_over
    ? await chat.change(ownership({ offboard: { name, ...handover } }))
    : await change_account(may_delete ? "deleted" : { suspended: true });
  if (error) return error;
  const gaps = hands_over ? await find_gaps(chat, name, handover.successor) : [];
  const deletion_error = hands_over && may_delete && (await change_account("deleted"));
  if (deletion_error) failures.push(deletion_error);
  return { state: !deletes ? "suspended" : failures.length ? "suspended, but not deleted" : "deleted", failures, gaps };
}

/**
 * @param {Chat} chat
 * @param {string} name
 * @param {string} [successor]
 * @returns {Promise<string[]>} Warnings about what a handover has left uncovered.
 */
async function find_gaps(chat, name, successor) {
  const lists = await Promise.all([name, successor].map((it) => (it ? load_dependents(chat, it, "none") : "")));
  const [left, taken] = lists.map((list) => (typeof list === "string" ? [] : list.entries));
  /** @type {(entry: Dependent) => boolean} */
  const is_duty = ({ kind }) => kind === "on_call" || kind === "escalation";
  const gaps = left
    .filter((it) => is_duty(it) || it.kind === "owned_rooms")
    .map((it) => `Not passed on: ${it.subject}.`);
  if (taken.some(is_duty) && !taken.some(({ kind }) => kind === "destination")) {
    gaps.push(`${successor} has no destination, and is paged only while a client is open.`);
  }
  return gaps;
}

/**
 * Says which tools need attention now.
 * @param {Chat} chat
 * @param {string} name
 * @param {{state: string, failures: string[], gaps: string[]}} outcome
 * @param {IntegrationToken[]} before
 * @returns {Promise<void>}
 */
async function show_outcome(chat, name, { state, failures, gaps }, before) {
  const known = before.filter((it) => (it.owner ?? it.recipient) === name);
  const after = known.length ? await load_integrations(chat) : [];
  const notes = known.flatMap((old) => {
    if (typeof after === "string") return `Check the token of ${old.name}, whose state is unknown: ${after}`;
    const token = after.find(({ key }) => key === old.key);
    if (token?.state === "exposed") return `Rotate the token of ${old.name}. Until then, ${name} can post with a copy.`;
    return is_working(old) && !(token && is_working(token)) ? `A token of ${old.name} has stopped working.` : [];
  });
  dialog(
    `${name} is ${state}`,
    make("p", {}, "Their logins and personal tokens no longer work."),
    ...failures.map((text) => make("p", { class: "fault" }, text)),
    ...[...gaps, ...new Set(notes)].map((text) => make("p", { class: "warn" }, text)),
    notes.length > 0 && make("p", {}, settings_link("Open all integrations", "all-integrations")),
  );
}
