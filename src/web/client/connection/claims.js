// Lets one tab at a time hold a name, until it releases the name or is closed.

import { NAMESPACE } from "../../base/store.js";

/** Without Web Locks, which need a secure context, the holder must object within this time. A frozen tab cannot. */
const OBJECTION_MS = 500;

const tabs = new BroadcastChannel(`${NAMESPACE}claims`);
/** @type {Set<string>} */
const held = new Set();
tabs.addEventListener("message", ({ data }) => held.has(data.wanted) && tabs.postMessage({ held: data.wanted }));

/**
 * Claims a name. Returns the function that releases it, or `null` if another tab holds it.
 * @param {string} name
 * @returns {Promise<(() => void) | null>}
 */
export function claim(name) {
  if (!navigator.locks) return claim_by_asking(name);
  return new Promise((done) => {
    navigator.locks
      .request(NAMESPACE + name, { ifAvailable: true }, (lock) =>
        lock ? new Promise((release) => done(() => release(null))) : done(null),
      )
      .catch(() => done(claim_by_asking(name)));
  });
}

/**
 * @param {string} name
 * @returns {Promise<(() => void) | null>}
 */
async function claim_by_asking(name) {
  let is_free = true;
  const listening = new AbortController();
  tabs.addEventListener("message", ({ data }) => (is_free &&= data.held !== name), { signal: listening.signal });
  held.add(name);
  tabs.postMessage({ wanted: name });
  await new Promise((done) => setTimeout(done, OBJECTION_MS));
  listening.abort();
  if (!is_free) held.delete(name);
  return is_free ? () => void held.delete(name) : null;
}
