// The section of the settings that installs the web UI as an app.

import { button, make } from "../base/dom.js";

/** The browser's offer to install, which only Chromium-based browsers make. @type {any} */
let offer = null;
addEventListener("beforeinstallprompt", (event) => (offer = event));
addEventListener("appinstalled", () => (offer = null));

/** @returns {HTMLElement | false} */
export function install_section() {
  if (matchMedia("(display-mode: standalone)").matches) return false;
  const instruction = isSecureContext
    ? "In your browser’s menu, select “Install” or “Add to Home Screen”."
    : "Installing the app requires HTTPS.";
  const content = offer ? button("Install SyncNet", () => offer?.prompt()) : make("p", {}, instruction);
  return make("section", {}, make("h3", {}, "App"), content);
}
