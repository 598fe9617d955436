// The random walk detects the ways in which release 0.3.0 hides unseen messages.

import assert from "node:assert/strict";
import { released_build } from "./stage.mjs";
import { plan, run_walk } from "./walk/run.mjs";
import { Violation } from "./walk/walker.mjs";

const ATTEMPTS = 3;

/** Each bug has the violation that shows it, and the step that can cause it. */
const BUGS = [
  {
    name: "a phone reads the room behind a thread",
    sought: /thread on a phone: \S+ was read up to \w+, which was covered by the panel$/,
    step: "phone open_thread",
  },
  {
    name: "unread replies vanish after 100 newer inbox items",
    sought: /^flood_inbox .*: unread replies of \w\S*: 0, expected (\d+), previously \1$/,
    step: "flood_inbox",
  },
  {
    name: "a room that was created while the user was away looks read",
    sought: /^stay_away .*: unread messages of inc-\d+: 0, expected \d+$/,
    step: "stay_away",
  },
];

/**
 * Returns seeds whose walks start with a step, which saves time.
 * @param {string} step
 * @returns {number[]}
 */
function seeds_for(step) {
  const seeds = Array.from({ length: 1000 }, (_, index) => index + 1);
  return seeds.filter((seed) => plan(seed, 0)[0].join(" ").endsWith(step)).slice(0, ATTEMPTS);
}

/** @returns {Promise<string | void>} Why the scenario was skipped, if it was. */
export default async function walk_release() {
  const build = released_build("e88bea6");
  if (!build) return "release 0.3.0 cannot be built without the git history";
  for (const { name, sought, step } of BUGS) {
    let result;
    for (const seed of seeds_for(step)) {
      result = { seed, ...(await run_walk({ seed, rounds: 1, build, sought })) };
      if (result.error instanceof Violation) break;
    }
    const { seed, error, history } = result;
    assert.ok(error instanceof Violation, `no walk found that ${name}:\n${history}\n${error?.stack ?? ""}`);
    console.log(`seed ${seed} finds that ${name}:\n${error.message.replace(/^/gm, "  ")}`);
  }
}
