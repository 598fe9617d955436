// Invitation links: `BASE#join=CODE`, optionally followed by `&server=…&pin=…`, which only the terminal client needs.

import { decoded } from "../base/dom.js";
import { SHARED_BASE, setting } from "../base/site.js";

/**
 * Returns the code in an invitation link or its fragment, or an empty string if it is not one.
 * @param {string} link
 * @returns {string}
 */
export function invitation_code(link) {
  return decoded(/#join=([^&]*)/.exec(link)?.[1] ?? "");
}

/**
 * Returns the link for an invitation code, which `syncnet login` accepts too.
 * @param {string} code
 * @returns {string}
 */
export function invitation_link(code) {
  const servers = encodeURI(setting("client-addresses"));
  const tls = setting("client-tls");
  const trust = tls.startsWith("sha256:") ? tls.replace("sha256:", "pin=") : `tls=${tls}`;
  return `${SHARED_BASE}#join=${code}&server=${servers}&${trust}`;
}
