// The dialog with the single-use link and the QR code that log in another device.

import { capitalized } from "../admin/dependents.js";
import { identity } from "../admin/parts.js";
import { dialog, labeled, select } from "../base/dialog.js";
import { make, shape } from "../base/dom.js";
import { BASE, SHARED_BASE, cluster_bases } from "../base/site.js";
import { snippet } from "../base/snippet.js";
import { random } from "../base/store.js";
import { pairing_fragment, terminal_fields } from "../client/invitation.js";

const TITLE = "Log in another device";
const LIFETIME_MS = 300_000;
const PROBE_MS = 3000;

/** @type {() => Promise<boolean>} */
const is_own_address_up = () =>
  fetch(new URL("readyz", BASE), { signal: AbortSignal.timeout(PROBE_MS) }).then(
    (response) => response.ok,
    () => false,
  );

/**
 * @param {import("../client/chat.js").Chat} chat
 * @returns {Promise<void>}
 */
export async function pair_device(chat) {
  const code = random(16);
  const content = make("div", { class: "stack" }, "Creating a link…");
  dialog(TITLE, content);
  /** @type {(text: string) => void} */
  const end = (text) => content.replaceChildren(make("p", { class: "fault", role: "alert" }, text));
  const error = await chat.change(identity({ pair: { name: "", code } }));
  if (error) return end(capitalized(error));
  setTimeout(end, LIFETIME_MS, "This link has expired. Close this, and create a new one.");
  const bases = cluster_bases(BASE.protocol);
  // After a failover, the page's own address may be down.
  const connected = bases.slice(1).find((base) => chat.link.url.startsWith(base.replace("http", "ws")));
  const address = select(
    bases.map((base) => [base, base]),
    connected && !(await is_own_address_up()) ? connected : SHARED_BASE,
  );
  const result = make("div");
  /** @type {() => Promise<void>} */
  const draw = async () => {
    const text = address.value + pairing_fragment(chat.account ?? "", code);
    const link = text + terminal_fields();
    const { qr_code } = await chat.ask(identity({ qr_code: { text } }));
    result.replaceChildren(
      qr_code ? picture(qr_code) : "",
      snippet("Link", link),
      make("p", { class: "small" }, "In a terminal, run ", make("code", {}, "syncnet login --invitation 'LINK'"), "."),
    );
  };
  address.addEventListener("change", draw);
  const about =
    "Scan the code or open the link within five minutes. It logs in one device as you, so give it to no one else.";
  content.replaceChildren(make("p", {}, about), labeled("Address", address), result);
  return draw();
}

/**
 * @param {string[]} rows
 * @returns {Element}
 */
function picture(rows) {
  const modules = rows.flatMap((row, y) => [...row].map((dark, x) => (dark === "1" ? `M${x} ${y}h1v1h-1z` : "")));
  const attributes = {
    class: "qr",
    role: "img",
    "aria-label": "QR code of the link",
    viewBox: `-4 -4 ${rows.length + 8} ${rows.length + 8}`,
  };
  return shape("svg", attributes, shape("path", { d: modules.join("") }));
}
