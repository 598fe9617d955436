// Runs the scenes in a real browser, one after the other; ONLY names some. Called by scripts/page.sh.

import { browser } from "./stage.mjs";

const scenes = process.env.ONLY?.split(",") ?? ["outage", "rooms", "alerts", "cleanup", "monitors", "inbox", "scale", "history", "versions", "many_rooms", "tabs", "servers", "homes", "closed", "access", "addresses", "rebalance", "restore", "survivor", "takeover", "files", "outbox", "daily", "focus", "threads", "place", "sidebar", "keyboard", "phone_alerts", "phone_threads", "unattended", "unseen_mentions", "withdrawal", "endings", "pastes", "habits", "incident", "upgrade", "admin", "checklist", "integrations", "offboarding", "passwords", "sso", "sso_glewlwyd", "held_level", "names", "languages", "departures", "escalation", "snooze", "rotation", "take_action", "ping_commands", "members", "credentials", "certificates", "destinations", "walk", "walk_release", "unread_outage", "access_unread", "firefox", "webkit", "push", "proxies"];
try {
  for (const scene of scenes) {
    const began = Date.now();
    let result;
    try {
      const skipped = await (await import(`./${scene}.mjs`)).default();
      if (skipped && process.env.CI === "true") throw new Error(`CI must not skip this scenario: ${skipped}`);
      if (skipped) console.error(`SKIPPED ${scene}: ${skipped}`);
      result = skipped ? `skipped, because ${skipped}` : `ok, ${Math.round((Date.now() - began) / 1000)} s`;
    } catch (error) {
      console.error(error);
      const { stack, message } = error.cause ?? error;
      result = `FAILED at ${String(stack).match(/\w+\.mjs:\d+/g)?.join(", ")}\n${message}`;
      process.exitCode = 1;
    }
    // Pages that look for their dead servers would slow the next scene.
    await Promise.all(browser.contexts().map((context) => context.close()));
    console.log(`${scene}: ${result}`);
  }
} finally {
  await browser.close();
}
// A failed scene may have left a socket open.
if (process.exitCode) process.exit();
