// Starts connecting while the modules load, and handles the cases in which they cannot be loaded. The server inlines
// this script into the document.

{
  // Without the final slash, relative URLs would point outside the proxy's path.
  const public_url = document.querySelector('meta[name="public-url"]')?.getAttribute("content");
  const with_slash = `${location.origin}${location.pathname}/`;
  const is_redirected = public_url && new URL(public_url).href === with_slash;
  if (is_redirected) location.replace(with_slash + location.search + location.hash);

  // On a slow network, this saves the round trips of the handshake. client/connection/link.js takes the socket over.
  if (!is_redirected) {
    const asset = /** @type {HTMLLinkElement} */ (document.querySelector("link[rel=icon]")).href;
    const socket = new WebSocket(new URL("../api/v1/chat", asset).href.replace(/^http/, "ws"));
    /** @type {MessageEvent[]} */
    const received = [];
    socket.onmessage = (event) => received.push(event);
    Object.assign(window, { early_connection: { socket, received, began: performance.now() } });
  }

  addEventListener(
    "error",
    async ({ target }) => {
      if (is_redirected || !(target instanceof HTMLScriptElement)) return;
      const notice = /** @type {HTMLElement} */ (document.getElementById("not-loaded"));
      notice.querySelector("code")?.append(target.src);
      // Like the request for a module, an OPTIONS request has an Origin header, so it is rejected for the same reason.
      const response = await fetch(target.src, { method: "OPTIONS" }).catch(() => null);
      const error = (await response?.json().catch(() => null))?.error;
      if (typeof error === "string") notice.lastElementChild?.replaceChildren(`The server says: ${error}.`);
      notice.hidden = false;
      document.body.className = "";
      document.body.replaceChildren(notice);
    },
    true,
  );
}
