// axe-core finds nothing in the views of unread threads and of the Inbox, in either theme, on a desktop and on a phone.

import { audit_themes, audit_widths } from "./access.mjs";
import { PASSWORD } from "./attention.mjs";
import { cluster, person } from "./stage.mjs";
import { Model, USER } from "./walk/model.mjs";
import { SIZES } from "./walk/tab.mjs";
import { Team } from "./walk/team.mjs";

/** Audits each view once it has its content. */
export default async function access_unread() {
  const { http, end } = await cluster();
  const team = new Team(new Model());
  try {
    await team.connect(http[1]);
    const ops = await team.create("ops");
    const { page, shows, presses } = await person(USER, http[0], { password: PASSWORD });
    /** @type {(screen: string) => Promise<void>} */
    const check = (screen) => audit_themes(page, screen, audit_widths);
    await page.click("#to-threads");
    await shows("#overview-title", /^Threads$/);
    await check("threads-empty");
    const [{ thread }] = await team.post(ops, 1, { author: USER });
    await team.post(thread, 30, { mention_at: 29 });
    await shows("#overview-list", /30 new/);
    await check("threads");

    await page.click("#to-inbox");
    await page.locator("#overview-filters").getByRole("button", { name: "Mentions" }).click();
    await shows("#overview-list > li .text", /^m\d+ @\w+ look$/);
    await check("inbox-filtered");

    await page.click(`#rooms [data-room="${ops.id}"]`);
    await shows("#log [data-thread]", /30 new/);
    await check("unread-replies");
    await presses("Open");
    await shows("#panel-list .fresh", /^New$/);
    await page.waitForSelector("#thread-news");
    await check("thread-new-line");

    await page.setViewportSize(SIZES.phone);
    await team.post(ops, 1, { mention_at: 0 });
    await team.alert(ops);
    await shows("#panel .panel-head", /firing/);
    await check("thread-header");
  } finally {
    team.close();
    await end();
  }
}
