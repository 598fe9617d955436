// Repeats a change of the members until the leader confirms that it is complete. The leader decides what is safe.

import { LIMITS } from "../base/definitions.js";

const RETRY_MS = 300;
/** The errors that an election, a failover or another change causes. */
const TRANSIENT = ["no_server", "busy", "not_leader", "outdated", "catching_up"];

/** `lag` is `null` while the member is unreachable. @typedef {{id: string, role: string, address: string, lag: number | null}} Member */
/** @typedef {"promote" | "remove"} Action */

/**
 * @param {import("../client/chat.js").Chat} chat
 * @param {Action} action
 * @param {string} id
 * @param {(text: string) => boolean} on_progress Returns whether to keep trying.
 * @returns {Promise<string>} The error, or an empty string.
 */
export async function change_member(chat, action, id, on_progress) {
  /** @type {(list: {members: Member[]}) => Member | undefined} */
  const member_in = ({ members }) => members.find((it) => it.id === id);
  let progressed_at = Date.now();
  for (;;) {
    const list = chat.is_ready ? await chat.ask({ type: "members" }) : { code: "no_server", text: "not connected" };
    const request = { type: "change_members", base: list.index, change: { [action]: [id] } };
    const result = list.code ? list : await chat.ask(request);
    const { code, text = `${id} is being removed` } = result;
    if (!code && member_in(result)?.role === (action === "promote" ? "voter" : undefined)) return "";
    const is_catching_up = code === "catching_up" && member_in(list)?.lag !== null;
    if (!code || code === "copying_files" || is_catching_up) progressed_at = Date.now();
    else if (!TRANSIENT.includes(code)) return `Rejected: ${text}`;
    const reason = code === "not_leader" ? "no leader has confirmed the change, which needs a quorum" : text;
    const is_overdue = Date.now() - progressed_at > LIMITS.MEMBER_CHANGE_PATIENCE;
    await new Promise((done) => setTimeout(done, RETRY_MS));
    if (is_overdue || !on_progress(`Waiting: ${reason}`)) return `Not confirmed, so keep ${id} running: ${reason}`;
  }
}
