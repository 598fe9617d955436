// The tab's uploads. Reserving and posting are operations of the session, so each message is posted exactly once.

import { Rejection, send_file } from "./transfer.js";

/** @import { Exclusive, ServerMessage } from "../client/protocol.js" */

/** A reservation expires during a long outage. The upload then starts over, up to this many times in all. */
const RESERVATIONS_MAX = 3;
/** The server explains these rejections of a reservation in a message that precedes the acknowledgment. */
const LIMIT_CODES = ["file_too_large", "file_quota_exceeded", "files_full", "too_many_uploads", "file_disk_full"];
const UNCONFIRMED = { code: "unconfirmed", text: "This message may already have been delivered." };

/** @typedef {import("../client/connection/session.js").Sent} Sent */
/** @typedef {Partial<Pick<import("../client/protocol.js").Outcome, "text" | "file">> & {code?: string}} Outcome */
/** @typedef {{name: string, size: number, content: Promise<Blob>}} LocalFile */
/**
 * `sent` counts the bytes that the server has.
 * @typedef {{room: number, text: string, reply: import("../client/operations.js").Reply, file: LocalFile, sent: number,
 *   state: "queued" | "sending" | "posting" | "failed", failure?: Rejection, abort: AbortController}} Upload
 */

export class Uploads {
  /** Everything that is not posted yet, oldest first. @type {Upload[]} */
  all = [];
  /** The unacknowledged operations. @type {Map<Sent, {resolve: (outcome: Outcome) => void, text?: string}>} */
  #waiting = new Map();
  #chat;

  /** @param {import("../client/chat.js").Chat} chat */
  constructor(chat) {
    this.#chat = chat;
  }

  /** @returns {boolean} */
  get is_active() {
    return this.all.some(({ state }) => state !== "failed");
  }

  /**
   * @param {Sent} sent
   * @returns {boolean} Whether an operation belongs to an upload of this page.
   */
  owns(sent) {
    return this.#waiting.has(sent);
  }

  /**
   * Posts one message for each file, in order. The first one has the text.
   * @param {number} room
   * @param {string} text
   * @param {LocalFile[]} files
   * @param {import("../client/operations.js").Reply} reply
   * @returns {Promise<void>}
   */
  async send(room, text, files, reply) {
    /** @type {Upload[]} */
    const uploads = files.map((file, n) => {
      return {
        room,
        text: n === 0 ? text : "",
        reply,
        file,
        sent: 0,
        state: "queued",
        abort: new AbortController(),
      };
    });
    this.all.push(...uploads);
    for (const upload of uploads) if (!upload.abort.signal.aborted) await this.start(upload);
  }

  /**
   * Starts an upload that is queued or has failed.
   * @param {Upload} upload
   * @returns {Promise<void>}
   */
  start(upload) {
    return this.#run(upload, async () => {
      this.#update(upload, { state: "sending", sent: 0, failure: undefined });
      this.#check(upload);
      for (let attempt = 1; ; attempt += 1) {
        try {
          return await this.#reserve_and_post(upload);
        } catch (error) {
          const has_expired = error instanceof Rejection && error.code === "no_such_file";
          if (!has_expired || attempt === RESERVATIONS_MAX) throw error;
        }
      }
    });
  }

  /**
   * Cancels and forgets uploads, and returns them.
   * @param {(upload: Upload) => boolean} is_chosen
   * @returns {Upload[]}
   */
  remove(is_chosen) {
    const chosen = this.all.filter(is_chosen);
    this.all = this.all.filter((upload) => !chosen.includes(upload));
    chosen.forEach(({ abort }) => abort.abort());
    this.#chat.by.uploads();
    return chosen;
  }

  /**
   * Handles the explanation of a rejected reservation. Returns whether the message was one.
   * @param {Exclusive<ServerMessage>} message
   * @returns {boolean}
   */
  hear({ type, id, code, text }) {
    if (type !== "refused" || !LIMIT_CODES.includes(code)) return false;
    for (const [sent, waiter] of this.#waiting) if (sent.n === id) waiter.text = text;
    return true;
  }

  /**
   * Handles an acknowledgment. Returns whether it belongs to an upload.
   * @param {Sent} sent
   * @param {Outcome} outcome
   * @returns {boolean}
   */
  on_outcome(sent, outcome) {
    const waiter = this.#waiting.get(sent);
    // The reservation of a closed page expires by itself.
    if (!waiter) return Boolean(sent.act.reserve_file || sent.act.cancel_file);
    this.#waiting.delete(sent);
    this.#chat.session.drop(sent);
    waiter.resolve({ ...outcome, text: waiter.text ?? outcome.text });
    return true;
  }

  /** Ends the wait for operations that were lost with an expired or abandoned session. */
  on_session_opened() {
    for (const sent of this.#waiting.keys()) {
      if (this.#chat.session.waiting.includes(sent)) continue;
      this.on_outcome(sent, sent.act.post_file ? UNCONFIRMED : { code: "no_such_file", text: "The session expired." });
    }
  }

  /**
   * @param {Upload} upload
   * @param {Partial<Upload>} change
   */
  #update(upload, change) {
    Object.assign(upload, change);
    this.#chat.by.uploads();
  }

  /**
   * @param {Upload} upload
   * @param {() => Promise<Outcome>} post
   * @returns {Promise<void>}
   */
  async #run(upload, post) {
    try {
      accept(await post());
      this.remove((other) => other === upload);
    } catch (error) {
      if (upload.abort.signal.aborted) return;
      if (!(error instanceof Rejection)) throw error;
      this.#update(upload, { state: "failed", failure: error });
    }
  }

  /**
   * Rejects what would fail only after the whole upload, or would block the session at an old server.
   * @param {Upload} upload
   */
  #check({ text }) {
    const too_long = this.#chat.operations.check_length(text);
    if (too_long) throw new Rejection({ code: "text_too_long", text: too_long });
    if (this.#chat.continuity.is_server_outdated) {
      throw new Rejection({ code: "not_yet", text: "Files are unavailable until all servers are upgraded." });
    }
  }

  /**
   * @param {Upload} upload
   * @returns {Promise<Outcome>}
   */
  async #reserve_and_post(upload) {
    const { session, file_channel } = this.#chat;
    const { room, text, reply, abort } = upload;
    const { reply_to, thread_only } = reply;
    const content = await upload.file.content;
    const { file = 0 } = accept(await this.#outcome(session.do({ reserve_file: { room, size: content.size } })));
    /** @type {() => void} */
    const cancel = () => void session.do({ cancel_file: { file } });
    if (abort.signal.aborted) cancel();
    abort.signal.addEventListener("abort", cancel);
    try {
      for (;;) {
        this.#update(upload, { state: "sending" });
        const stored = await send_file(file_channel, file, content, {
          signal: abort.signal,
          on_progress: (sent) => this.#update(upload, { sent }),
        });
        abort.signal.throwIfAborted();
        this.#update(upload, { state: "posting", sent: content.size });
        const attachment = { ...stored, name: upload.file.name };
        const outcome = await this.#outcome(
          session.do({ post_file: { room, text, reply_to, thread_only, attachment } }, { thread: reply.thread }),
        );
        if (outcome.code !== "file_not_stored") return accept(outcome);
      }
    } catch (error) {
      if (!abort.signal.aborted) cancel();
      throw error;
    } finally {
      abort.signal.removeEventListener("abort", cancel);
    }
  }

  /**
   * @param {Sent} sent
   * @returns {Promise<Outcome>}
   */
  #outcome(sent) {
    return new Promise((resolve) => this.#waiting.set(sent, { resolve }));
  }
}

/**
 * Returns an outcome, or throws if it is a rejection.
 * @param {Outcome} outcome
 * @returns {Outcome}
 */
function accept(outcome) {
  if (outcome.code) throw new Rejection(outcome);
  return outcome;
}
