// Password reset links: `BASE#reset=CODE&user=NAME`.

import { decoded } from "../base/dom.js";
import { SHARED_BASE } from "../base/site.js";

/** @typedef {{name: string, code: string}} ResetLink */

/** @type {(name: string, code: string) => string} */
export const reset_link = (name, code) => `${SHARED_BASE}#reset=${code}&user=${encodeURIComponent(name)}`;

/**
 * @param {string} fragment
 * @returns {ResetLink | null} The name is empty if the link was cut off.
 */
export function parse_reset_link(fragment) {
  const [, code, name = ""] = /^#reset=([^&]*)(?:&user=([^&]*))?/.exec(fragment) ?? [];
  return code === undefined ? null : { name: decoded(name), code: decoded(code) };
}
