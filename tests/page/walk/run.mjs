// Runs the walk of one seed on a new cluster.

import { join } from "node:path";
import { cluster, pictures } from "../stage.mjs";
import { chatter, jump } from "./actions.mjs";
import { Random } from "./random.mjs";
import * as steps from "./steps.mjs";
import { SIZES } from "./tab.mjs";
import { Walker } from "./walker.mjs";

/**
 * Plans a round: every step once, in a random order, and a third of them at each size. A thread opens at all sizes.
 * @param {number} seed
 * @param {number} round
 * @returns {[keyof SIZES, string][]}
 */
export function plan(seed, round) {
  const random = new Random(`${seed} round ${round}`);
  const names = random.shuffle([...Object.keys(steps).filter((name) => name !== "open_thread"), "switch_tabs"]);
  return random
    .shuffle(Object.keys(SIZES))
    .flatMap((size, part, { length }) =>
      random
        .shuffle(["open_thread", ...names.filter((_, index) => index % length === part)])
        .map((name) => [size, name]),
    );
}

/**
 * @param {{seed: number, rounds: number, build?: string, sought?: RegExp}} options See `Walker` for `sought`.
 * @returns {Promise<{coverage: Record<string, number>, history: string, error?: Error}>}
 */
export async function run_walk({ seed, rounds, build, sought }) {
  const servers = await cluster(undefined, undefined, undefined, build);
  const walker = new Walker(servers, sought);
  const planned = Array.from({ length: rounds }, (_, round) => plan(seed, round)).flat();
  let error;
  try {
    await walker.start();
    for (const [index, [size, name]] of planned.entries()) {
      // Timing can change how many choices a step makes, which must not shift those of later steps.
      walker.random = new Random(`${seed} step ${index}`);
      walker.step = name;
      walker.history.push(`${index + 1}. ${name} on a ${size}`);
      if (size !== walker.size) {
        walker.size = size;
        await jump(walker, () => walker.tab.set_size(size));
      }
      await walker.tab.nudge();
      await steps[name](walker);
      await walker.check();
      if (walker.random.chance(0.3)) await chatter(walker).then(() => walker.check());
    }
    await walker.check_stored();
  } catch (thrown) {
    error = thrown;
    if (pictures) await walker.tab?.page.screenshot({ path: join(pictures, `walk-${seed}.png`) });
  } finally {
    await walker.stop();
    await servers.end();
  }
  return { coverage: walker.coverage, history: walker.history.join("\n"), error };
}
