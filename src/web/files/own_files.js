// Lists the files that count against the user's quota, and deletes them.

import { entry } from "../admin/parts.js";
import { dialog } from "../base/dialog.js";
import { button, confirming, make } from "../base/dom.js";
import { format_bytes, printable } from "./attachment.js";

/** @import { ResponseTo } from "../client/protocol.js" */

/** @typedef {import("../client/chat.js").Chat} Chat */
/** @typedef {import("../client/protocol/responses.js").OwnFile} OwnFile */

/** @type {(count: number) => string} */
const count_files = (count) => `${count} ${count === 1 ? "file" : "files"}`;

/** @param {Chat} chat */
export function show_own_files(chat) {
  const usage = make("p", { role: "status" }, "Loading…");
  const fault = make("p", { class: "fault", role: "alert" });
  const list = make("ul", { class: "listing", tabindex: -1 });
  const more = button("Show more", () => load(), { class: "plain" });
  /** @type {[number, number] | null} */
  let after = null;
  let hidden = 0;

  /** @type {(page: ResponseTo<"own_files">) => void} */
  const show_usage = ({ code, text, bytes, quota_bytes, count, fresh }) => {
    fault.textContent = text ?? "";
    if (code) return void (usage.textContent = "");
    const sentences = [
      `You use ${format_bytes(bytes)} of ${format_bytes(quota_bytes)} for ${count_files(count)}.`,
      hidden && `Not shown: ${count_files(hidden)} in rooms that you can no longer read.`,
      !fresh && "Without a quorum, this list may be out of date.",
    ];
    usage.textContent = sentences.filter(Boolean).join(" ");
  };

  /** @type {(file: OwnFile) => HTMLElement} */
  const row_of = ({ name, size, room, room_id, seq }) => {
    const waiting = make("b", { class: "small" }, "waiting");
    /** @type {() => Promise<void>} */
    const remove = async () => {
      list.focus({ preventScroll: true });
      action.replaceWith(waiting);
      const { code, text = "" } = await chat.operations.perform({ delete: { room: room_id, seq } });
      waiting.replaceWith(action);
      if (code) return void (fault.textContent = `${printable(name)} was not deleted: ${text}`);
      row.remove();
      show_usage(await chat.ask({ type: "own_files" }));
    };
    const action = confirming("Delete", remove, { class: "plain" });
    const row = entry(printable(name), [format_bytes(size), room, `message ${seq}`], action);
    return row;
  };

  /** @type {() => Promise<void>} */
  const load = async () => {
    more.hidden = true;
    const page = await chat.ask({ type: "own_files", after });
    if (!page.code) {
      list.append(...page.files.map(row_of));
      [after, hidden] = [page.more, hidden + page.hidden];
    }
    more.hidden = !after;
    show_usage(page);
  };

  const note = make("p", { class: "small" }, "The largest files come first. Deleting a file also deletes its message.");
  dialog("Your files", usage, note, fault, list, make("p", {}, more));
  load();
}
