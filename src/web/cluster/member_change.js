// Repeats a change of the members until the leader confirms that it is complete. The leader decides what is safe.

import { LIMITS } from "../base/definitions.js";

/** @import { Message, ResponseTo } from "../client/protocol.js" */

const RETRY_MS = 300;
/** The errors that an election, a failover or another change causes. */
const TRANSIENT = ["no_server", "busy", "not_leader", "outdated", "catching_up"];
/** @type {ResponseTo<"members">} */
const NOT_CONNECTED = { type: "refused", code: "no_server", text: "not connected" };

/** `lag` is `null` while the member is unreachable. @typedef {Message<"members">["members"][number]} Member */
/** @typedef {"promote" | "remove"} Action */

/**
 * @param {import("../client/chat.js").Chat} chat
 * @param {Action} action
 * @param {string} id
 * @param {(text: string) => boolean} on_progress Returns whether to keep trying.
 * @returns {Promise<string>} The error, or an empty string.
 */
export async function change_member(chat, action, id, on_progress) {
  /** @type {(list: {members?: Member[]}) => Member | undefined} */
  const member_in = ({ members }) => members?.find((it) => it.id === id);
  const change = action === "promote" ? { promote: [id] } : { remove: [id] };
  let progressed_at = Date.now();
  for (;;) {
    const list = chat.is_ready ? await chat.ask({ type: "members" }) : NOT_CONNECTED;
    const result = list.members ? await chat.ask({ type: "change_members", base: list.index, change }) : list;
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
