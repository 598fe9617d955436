// Passes pasted and dropped files to the message box that the user means.

import { at } from "../base/dom.js";

/** @param {(target: EventTarget | null) => import("../messages/composer.js").Composer} box_at */
export function listen_for_files(box_at) {
  /** @type {(event: Event) => import("../messages/composer.js").Composer | null} */
  const receiver = ({ target }) => {
    const box = box_at(target);
    return box.room && box.text.offsetParent && !document.querySelector("dialog[open]") ? box : null;
  };
  addEventListener("paste", (event) => {
    const [data, box] = [event.clipboardData, receiver(event)];
    if (!data?.types.includes("Files") || !box || event.target instanceof HTMLInputElement) return;
    // Office programs add a picture of the copied text.
    if (data.types.includes("text/html") && data.types.includes("text/plain")) return;
    event.preventDefault();
    box.staging.add_items(data);
  });
  /** The element that the drag has entered last. It enters the next one before it leaves that. @type {unknown} */
  let entered = null;
  // A drop is accepted anywhere, because the browser would otherwise leave the page to open the file.
  for (const type of /** @type {const} */ (["dragenter", "dragover", "dragleave", "drop"])) {
    addEventListener(type, (event) => {
      const [data, box] = [event.dataTransfer, receiver(event)];
      if (!data?.types.includes("Files")) return;
      event.preventDefault();
      data.dropEffect = box ? "copy" : "none";
      if (type === "dragenter" || type === "dragover") entered = event.target;
      else if (type === "drop" || event.target === entered) entered = null;
      if (type !== "dragleave") at("drop").textContent = `Drop files to attach them in ${box?.destination}`;
      at("drop").hidden = entered === null || !box;
      if (type === "drop") box?.staging.add_items(data);
    });
  }
  // An element that was removed during the drag reports no `dragleave`.
  addEventListener("pointermove", () => (at("drop").hidden ||= true), { passive: true });
}
