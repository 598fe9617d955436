// The drafts that this browser's tabs share. They are stored by room id, which survives a rename. A change of the
// cluster's history voids the ids, so the drafts are then stored by room name until they are edited again.

import { NAMESPACE, always } from "../base/store.js";

/** A room, or one of its threads. @typedef {{key: string, name: string, thread?: number}} Place */

/** @type {(room: {id: number, name: string}, thread?: number) => Place} */
export const place_of = ({ id, name }, thread) => ({ key: thread ? `${id}:${thread}` : String(id), name, thread });

/** @type {(name: string) => string} */
const name_key = (name) => `#${name.toLowerCase()}`;

/** The keys of the stored drafts. Each row of messages asks for them. @type {string[] | null} */
let keys = null;

/** @type {() => string[]} */
const draft_keys = () => (keys ??= Object.keys(always.get("drafts", {})));

/** @type {(place: Place) => boolean} */
export const has_draft = ({ key }) => draft_keys().includes(key);

/**
 * Returns the threads of a room that have a draft. The room's own draft counts as thread 0.
 * @type {(room: {id: number}) => number[]}
 */
export const drafts_in = ({ id }) =>
  draft_keys().flatMap((key) => (parseInt(key, 10) === id ? Number(key.split(":")[1] ?? 0) : []));

watch_drafts(() => (keys = null));

/**
 * @param {Place} place
 * @returns {string}
 */
export function load_draft({ key, name, thread }) {
  const drafts = always.get("drafts", {});
  return drafts[key] ?? (thread ? "" : (drafts[name_key(name)] ?? ""));
}

/**
 * @param {Place} place
 * @param {string} text
 */
export function save_draft({ key, name, thread }, text) {
  keys = null;
  const detached = thread ? {} : { [name_key(name)]: undefined };
  always.set("drafts", { ...always.get("drafts", {}), [key]: text || undefined, ...detached });
  always.set("draft_rooms", { ...always.get("draft_rooms", {}), [key]: text ? name : undefined });
}

/**
 * What a message box is used for: a reply, or an edit. An edit has its own text, so that it keeps the draft.
 * `prefix` is the mention that the reply started with. `missed` is another room, for which the draft was typed.
 * @typedef {{reply?: {seq: number, user: string, excerpt: string, prefix: string}, edit?: {seq: number, text: string},
 *   missed?: string}} Context
 */

/** @type {(place: Place) => Context} */
export const load_context = ({ key }) => always.get("draft_contexts", {})[key] ?? {};

/**
 * @param {Place} place
 * @param {Context} context
 */
export function save_context({ key }, context) {
  always.set("draft_contexts", {
    ...always.get("draft_contexts", {}),
    [key]: context.reply || context.edit || context.missed ? context : undefined,
  });
}

/** @param {() => void} on_change Called when another tab may have changed a draft or its context. */
export function watch_drafts(on_change) {
  addEventListener("storage", ({ key }) => key?.startsWith(`${NAMESPACE}draft`) && on_change());
  // A suspended tab can miss that event.
  addEventListener("focus", on_change);
  document.addEventListener("visibilitychange", on_change);
}

/**
 * Returns a value that changes whenever a stored draft or its context does.
 * @type {(place: Place) => string}
 */
export const draft_version = (place) => JSON.stringify([load_draft(place), load_context(place)]);

/**
 * Stores all drafts by room name, and puts unsent messages in front of them.
 * @param {{name: string, text: string}[]} unsent
 */
export function detach_drafts(unsent) {
  const names = always.get("draft_rooms", {});
  const drafts = Object.entries(always.get("drafts", {})).map(([key, text]) => ({
    name: key.startsWith("#") ? key.slice(1) : names[key],
    text,
  }));
  /** @type {Record<string, string>} */
  const by_name = {};
  for (const { name, text } of [...unsent, ...drafts].filter((draft) => draft.name)) {
    by_name[name_key(name)] = [by_name[name_key(name)], text].filter(Boolean).join("\n");
  }
  keys = null;
  always.set("drafts", by_name);
  always.set("draft_rooms", null);
  always.set("draft_contexts", null);
}
