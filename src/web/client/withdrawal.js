// Takes back messages that are not stored yet. If a server turns out to have stored one, it is undone.

import { message_of } from "./connection/session.js";

/** A message that waits for less than this is about to be stored. */
const SLOW_AFTER_MS = 1000;

/** @typedef {import("./chat.js").Chat} Chat */
/** @typedef {import("./connection/session.js").Sent} Sent */

/**
 * Returns whether a message waits for long enough that the user can take it back.
 * @type {(chat: Chat, sent: Sent) => boolean}
 */
export const is_delayed = (chat, { state, at }) =>
  state === "new" && (!chat.is_live || Date.now() - at > SLOW_AFTER_MS);

/**
 * Returns the messages that are shown as not stored below a room or its threads, oldest first.
 * @type {(chat: Chat, room: number | undefined) => Sent[]}
 */
export const unsent_in = ({ outbox, uploads }, room) =>
  outbox.all.filter((sent) => message_of(sent) && (sent.to || message_of(sent)?.room === room) && !uploads.owns(sent));

/**
 * Removes a message that waits or has failed.
 * @param {Chat} chat
 * @param {Sent} sent
 */
export function discard(chat, sent) {
  if (sent.state !== "new") chat.session.drop(sent);
  else if (chat.outbox.withdraw(sent) && sent.is_put) {
    const remedy = chat.account ? "If so, it will be undone, but others may see it first." : "Guests can’t delete it.";
    chat.by.note(`A server may already have that message. ${remedy}`, true);
  }
  chat.by.sent();
}

/**
 * Deletes a message that was stored although the user has withdrawn it. For an edit, restores the former text.
 * @param {Chat} chat
 * @param {Sent["act"]} withdrawn
 * @param {string | undefined} former_text
 * @param {{room?: number, seq?: number}} posted Its acknowledgment.
 * @returns {Promise<void>}
 */
export async function undo_withdrawn(chat, { edit }, former_text = "", { room = 0, seq = 0 }) {
  const title = chat.rooms.get(edit?.room ?? room)?.title(chat.me) ?? "another room";
  const kind = edit ? "edit" : "message";
  /** @type {(result: string) => void} */
  const report = (result) =>
    chat.by.note(`The ${kind} that you withdrew had already reached ${title}, and may have been seen. ${result}`, true);
  // The former text would be stored after the user's next edit, and replace it.
  if (edit && chat.outbox.waiting.some(({ act }) => act.edit?.room === edit.room && act.edit?.seq === edit.seq)) {
    return report("Your later edit replaces it.");
  }
  if (edit && !former_text) return report("Edit the message again to change it back.");
  const act = edit ? { edit: { ...edit, text: former_text } } : { delete: { room, seq } };
  const { code, text } = await chat.operations.perform(act);
  return report(code ? `It could not be undone: ${text}` : `It is now ${edit ? "undone" : "deleted"}.`);
}
