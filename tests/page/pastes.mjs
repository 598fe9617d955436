// Long pastes are offered as code or as a file, long messages are folded, and Markdown tables are rendered.

import assert from "node:assert/strict";
import { audit_themes, audit_widths } from "./access.mjs";
import { PASSWORD } from "./attention.mjs";
import { cluster, person, text_of } from "./stage.mjs";

/** @type {(lines: number) => string} */
const log = (lines) => Array.from({ length: lines }, (_, n) => `worker ${n} lost its connection to db1`).join("\n");

const TABLE = `Status:
| Host | State | Lag | Owner | Command |
|:-----|:-----:|----:|-------|---------|
| db1.eu-central.example.org | **down** | 1200 | @mara | \`ps \\| wc\` |
| db2 | <b>up</b> | 3 | [runbook](https://example.org/db) | a \\| b |
That is all.`;

/** @returns {Promise<void>} */
export default async function pastes() {
  const { http, post, end } = await cluster();
  try {
    const mara = await person("mara", http[0], { password: PASSWORD, permissions: ["clipboard-write"] });
    const { page } = mara;
    /** @type {(typed: string, pasted: string) => Promise<void>} */
    const paste = async (typed, pasted) => {
      await page.fill("#text", typed);
      await page.evaluate((text) => navigator.clipboard.writeText(text), pasted);
      await page.press("#text", "Control+v");
    };

    await paste("", log(200));
    await mara.shows("#advice", /Format as codeAttach as a file$/);
    await audit_themes(page, "paste", audit_widths);
    await mara.presses("Format as code");
    assert.equal(await page.inputValue("#text"), `\`\`\`\n${log(200)}\n\`\`\``);

    await paste("the log: ", log(3000));
    await mara.shows("#advice", /^Message exceeds the 64 KiB limit. Attach as a file$/);
    await mara.presses("Attach as a file");
    assert.equal(await page.inputValue("#text"), "the log: ");
    // A reload would lose the file, so the browser asks first.
    const question = page.waitForEvent("dialog");
    await page.evaluate(() => void setTimeout(() => location.reload()));
    await (await question).dismiss();
    await page.keyboard.press("Enter");
    await mara.shows("#log > li:last-child", /the log:.*worker 0 lost.*pasted\.txt113/s);

    // The file of a direct message would go to this room.
    await paste("/msg jonas ", log(3000));
    await mara.shows("#advice", /^Message exceeds the 64 KiB limit. $/);
    await page.keyboard.press("Enter");
    await mara.shows("#advice", /^Not sent/);
    for (const text of [log(1000), "word ".repeat(10_000)]) {
      await paste("/msg nobody ", text);
      await page.keyboard.press("Enter");
      await mara.shows("#pending", /Not sent.*Show all/s);
      assert.ok((await page.locator("#pending").boundingBox()).height < 860);
      await mara.presses("Discard");
    }

    await paste("", TABLE);
    assert.equal(await text_of(page, "#advice"), "");
    await page.fill("#text", "");
    await post("ops", TABLE);
    await mara.shows("#log th[scope=col]", /^Host\nState\nLag\nOwner\nCommand$/);
    await mara.shows("#log td :is(strong, .name-of-you, code, a)", /^down\n@mara\nps \| wc\nrunbook$/);
    await mara.shows("#log tr:last-child td", /^db2\n<b>up<\/b>\n3\n.*\na \| b$/);
    const alignments = await page.$$eval("#log th", (cells) => cells.map((it) => getComputedStyle(it).textAlign));
    assert.deepEqual(alignments, ["start", "center", "end", "start", "start"]);
    await audit_themes(page, "table", audit_widths);
    await page.setViewportSize({ width: 390, height: 844 });
    /** @type {(selector: string) => Promise<boolean>} */
    const scrolls = (selector) => page.$eval(selector, (it) => it.scrollWidth > it.clientWidth);
    assert.deepEqual([await scrolls(".text-table"), await scrolls("#scroll")], [true, false]);
  } finally {
    await end();
  }
}
