// Two tabs of one person: what one changes, the other finds, and no text gets lost on the way.

import { shared_drafts } from "./drafts.mjs";
import { cluster, person, until } from "./stage.mjs";

export default async function tabs() {
  const { http, end } = await cluster();
  try {
    const mara = await person("mara", http[0], { password: "correct horse battery" });
    const other = await mara.context.newPage();
    await other.goto(`http://127.0.0.1:${http[0]}/#ops`);
    const shows = (title) => until(`the other tab shows ${title}`, async () => (await other.textContent("#title")) === title);
    await shows("ops");

    // A change that is called off changes nothing.
    await mara.says("the disk is full");
    await mara.sees("the disk is full");
    await mara.page.keyboard.press("ArrowUp");
    await mara.page.fill("#text", "the disk is empty");
    await mara.page.click("#cancel");
    await until("the field is free again", () => mara.page.evaluate(() => {
      const text = document.querySelector("#text");
      return text.value === "" && text === document.activeElement && document.querySelector("#cancel").hidden;
    }));

    await shared_drafts(mara, other);

    // The way back leads to a room that has another name by now.
    await mara.goes("plans", "Create room plans");
    await mara.goes("ops");
    await other.locator("#rooms button", { hasText: "plans" }).click();
    await shows("plans");
    await other.click("#title");
    await other.fill(".box input[maxlength='64']", "budget");
    await other.click(".box button:has-text('Rename')");
    await shows("budget");
    await mara.page.goBack();
    await until("the first tab is there", async () => (await mara.title()) === "budget");

    // What was being written in a room that is deleted is given back.
    await mara.page.fill("#text", "half a thought");
    await other.click("#title");
    await other.fill(".box [placeholder='Type budget to confirm']", "budget");
    await other.click(".box button:has-text('Delete')");
    await other.click(".question button:has-text('Delete room')");
    await mara.sees("budget was deleted, or you no longer have access. Unsent messages: “half a thought”");

    // Whoever logs out has left in both.
    await other.click("#settings");
    await other.click("text=Log out");
    for (const tab of [mara.page, other]) await tab.waitForSelector("dialog.welcome[open]");
  } finally {
    await end();
  }
}
