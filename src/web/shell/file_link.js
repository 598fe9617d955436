// Opens a link to a file. Only the web UI has the browser's login, so the server sends such links here.

import { dialog } from "../base/dialog.js";
import { make } from "../base/dom.js";
import { FileCard } from "../files/card.js";
import { Rejection, check_file } from "../files/transfer.js";

/**
 * @param {import("../client/chat.js").Chat} chat
 * @param {number} id
 * @returns {Promise<void>}
 */
export async function show_file(chat, id) {
  const [content, closed] = [make("div", {}, make("p", { role: "status" }, "Loading…")), new AbortController()];
  dialog("File", content).addEventListener("close", () => content.isConnected || closed.abort());
  try {
    const card = new FileCard(await check_file(chat.file_channel, id, closed.signal), chat.file_channel, () => {});
    content.replaceChildren(card.element);
    card.set_near(true);
  } catch (error) {
    if (closed.signal.aborted) return;
    if (!(error instanceof Rejection)) throw error;
    content.replaceChildren(
      make("p", { class: "fault", role: "alert" }, `This file can’t be opened: ${error.message}`),
    );
  }
}
