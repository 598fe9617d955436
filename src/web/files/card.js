// A posted file: its preview, name and size, and its download. Nothing that happens to it changes its height.

import { button, make } from "../base/dom.js";
import { format_bytes, format_progress, printable } from "./attachment.js";
import { ImagePreview } from "./image_preview.js";
import { file_name, progress_bar } from "./parts.js";
import { TextPreview } from "./text_preview.js";
import { Rejection, check_file, receive_file } from "./transfer.js";

/** The browser needs a download's URL until it has started to save the file. */
const REVOKE_DELAY_MS = 60_000;
/** An unavailable file's preview is requested again after this long. */
const RETRY_MS = 10_000;

/** Short forms of the server's texts. @type {Record<string, string>} */
const FAILURES = {
  no_such_file: "Deleted or expired",
  file_unavailable: "Unavailable for now",
  no_preview: "No preview",
};

export class FileCard {
  /** The bytes that the preview holds. */
  cached_bytes = 0;
  /** @type {AbortController | null} */
  #download = null;
  /** The request for the preview. It stays after it has ended, so that it is not repeated. @type {AbortController | null} */
  #load = null;
  #is_loading = false;
  /** @type {Rejection | null} */
  #failure = null;
  #status = make("span", { class: "small" });
  #button = button("Download", () => (this.#download ? this.cancel_download() : this.download()));
  /** @type {ImagePreview | TextPreview | null} */
  #preview = null;
  #bar;
  #attachment;
  #channel;
  #on_loaded;

  /**
   * @param {import("./attachment.js").Attachment} attachment
   * @param {import("./channel.js").FileChannel} channel
   * @param {() => void} on_loaded
   */
  constructor(attachment, channel, on_loaded) {
    this.#attachment = attachment;
    this.#channel = channel;
    this.#on_loaded = on_loaded;
    if (ImagePreview.accepts(attachment)) this.#preview = new ImagePreview(attachment);
    if (TextPreview.accepts(attachment)) this.#preview = new TextPreview(attachment, () => this.#load_preview());
    const name = printable(attachment.name);
    this.#bar = progress_bar(`Download of ${name}`, attachment.size);
    const parts = [file_name(name), this.#status, this.#preview?.action, this.#button, this.#bar];
    this.element = make(
      "div",
      { class: this.#preview instanceof TextPreview ? "file wide" : "file", role: "group", "aria-label": name },
      this.#preview?.element,
      make("div", { class: "file-card" }, ...parts),
    );
    /** Whether the card is in or near the viewport. */
    this.is_near = false;
    this.#draw();
  }

  /** @returns {boolean} */
  get is_downloading() {
    return this.#download !== null;
  }

  /**
   * Loads the preview when the card comes near, and stops loading it when the card leaves.
   * @param {boolean} is_near
   */
  set_near(is_near) {
    this.is_near = is_near;
    if (is_near && !this.#load) this.#load_preview();
    if (!is_near && this.#is_loading) this.unload();
  }

  /** Ends the download, if one is running. */
  cancel_download() {
    this.#download?.abort();
  }

  /** Frees the preview's content. */
  unload() {
    this.#load?.abort();
    this.#preview?.clear();
    [this.#load, this.#is_loading, this.cached_bytes] = [null, false, 0];
  }

  /** Ends all transfers, and frees the preview. */
  dispose() {
    this.cancel_download();
    this.is_near = false;
    this.unload();
  }

  /**
   * Loads the preview. Without one, only checks that the file still exists.
   * @returns {Promise<void>}
   */
  async #load_preview() {
    this.#load?.abort();
    const { signal } = (this.#load = new AbortController());
    const [preview, { id }] = [this.#preview, this.#attachment];
    this.#is_loading = true;
    await this.#attempt(signal, async () => {
      if (!preview) return void (await check_file(this.#channel, id, signal));
      await preview.show(await receive_file(this.#channel, id, preview.length, { signal }), signal);
    });
    if (signal.aborted) return;
    if (this.#failure) preview?.clear();
    [this.#is_loading, this.cached_bytes] = [false, preview && !this.#failure ? preview.length : 0];
    this.#on_loaded();
    if (this.#failure?.code !== "file_unavailable") return;
    await new Promise((done) => setTimeout(done, RETRY_MS));
    if (signal.aborted) return;
    this.#load = null;
    this.set_near(this.is_near);
  }

  /** @returns {Promise<void>} */
  async download() {
    if (this.#download) return;
    const { id, name, size } = this.#attachment;
    const { signal } = (this.#download = new AbortController());
    /** @type {() => void} */
    const end = () => {
      this.#download = null;
      this.#draw();
    };
    signal.addEventListener("abort", end);
    this.#draw();
    await this.#attempt(signal, async () => {
      const content = await receive_file(this.#channel, id, size, { signal, on_progress: (done) => this.#draw(done) });
      const href = URL.createObjectURL(content);
      make("a", { href, download: printable(name) }).click();
      setTimeout(() => URL.revokeObjectURL(href), REVOKE_DELAY_MS);
    });
    if (!signal.aborted) end();
  }

  /**
   * Runs a transfer, and shows whether it has failed.
   * @param {AbortSignal} signal
   * @param {() => Promise<void>} transfer
   * @returns {Promise<void>}
   */
  async #attempt(signal, transfer) {
    try {
      await transfer();
      this.#failure = null;
    } catch (error) {
      if (signal.aborted) return;
      if (!(error instanceof Rejection)) throw error;
      this.#failure = error;
    }
    this.#draw(this.#bar.value);
  }

  /** @param {number} [done] The bytes that have been downloaded. */
  #draw(done = 0) {
    const [{ size }, failure] = [this.#attachment, this.#failure];
    const remark = failure && (FAILURES[failure.code] ?? failure.message);
    const at_rest = [format_bytes(size), remark].filter(Boolean).join(" · ");
    this.#status.textContent = this.#download ? format_progress(done, size) : at_rest;
    this.#status.title = failure?.message ?? "";
    this.#button.textContent = this.#download ? "Cancel" : "Download";
    this.#button.hidden = failure?.code === "no_such_file";
    this.#bar.hidden = !this.#download;
    this.#bar.value = done;
    if (this.#preview) this.#preview.element.dataset.remark = remark ?? "";
  }
}
