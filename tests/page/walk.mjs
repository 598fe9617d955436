// A user walks at random through the web UI while others post. Nothing is read until the user has seen it, what has been
// seen is read, every count equals a reference model's, and a reload, Back or Forward shows what was there before.

import assert from "node:assert/strict";
import { run_walk } from "./walk/run.mjs";

const SHORT = { seeds: [1], rounds: 1 };
const LONG = { seeds: [3, 4, 5], rounds: 2 };

/** How often the short run and the long run must reach each situation. */
const MINIMUMS = {
  "room read fully": [5, 40],
  "room read in part": [2, 15],
  "thread read fully": [1, 8],
  "thread read in part": [1, 8],
  "New line in a room": [1, 10],
  "New line in a thread": [1, 10],
  "Mark as unread in a room": [1, 3],
  "Mark as unread in a thread": [1, 3],
  "posts behind the panel": [1, 6],
  "posts behind the search": [0, 1],
  "posts behind a dialog": [1, 6],
  "posts behind another view": [1, 6],
  "posts behind another window": [1, 6],
  "posts behind an unattended window": [1, 6],
  "room message read in the panel": [1, 6],
  "reload to a thread": [1, 6],
  "reload to a scrolled room": [1, 6],
  "Back or Forward to a thread": [1, 6],
  "Back or Forward to a scrolled room": [1, 6],
  "Open in the replies bar": [0, 1],
  "Dismiss in the replies bar": [0, 1],
  Follow: [0, 1],
  Unfollow: [0, 1],
  "jump to new messages": [0, 2],
  "older page of the Inbox": [0, 1],
  "unread message deleted": [1, 6],
  "the tab's server killed": [1, 2],
  "the leader killed": [0, 1],
};

/** Runs the fixed seeds, or those in `SYNCNET_SEED`. */
export default async function walk() {
  const is_long = process.env.SYNCNET_FULL === "1";
  const { seeds, rounds } = is_long ? LONG : SHORT;
  const chosen = process.env.SYNCNET_SEED?.split(",").map(Number);
  const reached = {};
  for (const seed of chosen ?? seeds) {
    const { coverage, history, error } = await run_walk({ seed, rounds });
    if (error || chosen) console.log(history);
    const replay = `${is_long ? "SYNCNET_FULL=1 " : ""}SYNCNET_SEED=${seed} ONLY=walk scripts/page.sh`;
    if (error) throw new Error(`the walk failed; replay it with: ${replay}`, { cause: error });
    for (const [situation, count] of Object.entries(coverage)) reached[situation] = (reached[situation] ?? 0) + count;
  }
  if (chosen || is_long) console.log(reached);
  if (chosen) return;
  for (const [situation, minimums] of Object.entries(MINIMUMS)) {
    const [count, minimum] = [reached[situation] ?? 0, minimums[Number(is_long)]];
    assert.ok(count >= minimum, `the walks reached "${situation}" ${count} times, but the minimum is ${minimum}`);
  }
}
