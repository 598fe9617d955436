// A moderator sets up a rotation in a room's settings, and a member swaps a shift from the composer.

import assert from "node:assert/strict";
import { add_user, audit_widths, confirm, press, with_team } from "./team.mjs";

/** @returns {Promise<void>} */
export default function rotation() {
  return with_team(async (team) => {
    const { page, shows } = team.ann;
    const bob = await add_user(team, "bob");
    await page.keyboard.press("Escape");
    await page.click("#title");
    await page.getByText("Set up a rotation").click();
    await page.fill("#rotation-users", "ann, bob");
    await page.fill("#rotation-zone", "Europe/Berlin");
    await page.fill("#rotation-schedule", "every so often");
    await press(page, "Save rotation");
    await shows("#rotation .fault", /weekly mon 09:00/);
    // It has started two days ago, so that no handover disturbs the test.
    const day = new Date(Date.now() - 2 * 86_400_000).toISOString().slice(0, 10);
    await page.fill("#rotation-schedule", `weekly ${day} 09:00`);
    await press(page, "Save rotation");
    await shows("#rotation .shifts li", /^Nowann\n.*09:00.*bob\n.*ann\n.*bob\n.*ann$/);
    await bob.sees("is on call until");

    await page.getByText("Swap a shift").click();
    await page.fill("#override-users", "bob");
    await page.fill("#override-from", "tomorrow");
    await press(page, "Add override");
    await shows("#rotation .shifts li", /^Nowann\n.*00:00.*bob \(override\)\n.*00:00.*ann\n/);
    await page.locator("#rotation .shifts").scrollIntoViewIfNeeded();
    await audit_widths(page, "rotation");
    await confirm(page.locator("#rotation .override"), "Remove");
    await shows("#rotation .override", /^$/);
    await page.keyboard.press("Escape");

    await bob.says("/override bob for 1h");
    await team.ann.sees("bob is on call until");
    await bob.says("/rotation");
    await bob.shows("#log", /bob.*override/s);
    await bob.says("/rotation off");
    await bob.presses("End the rotation");
    await bob.shows("#log", /moderators can change its rotation/);
    await bob.page.click("#title");
    await bob.shows("#rotation .shifts li", /^Nowbob \(override\)/);
    assert.equal(await bob.page.getByText("Change the rotation").count(), 0);
  });
}
