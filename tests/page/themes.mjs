// Audits what a page shows in both themes.

import { audit_widths } from "./access.mjs";

/**
 * @param {any} page
 * @param {string} screen
 */
export async function audit_themes(page, screen) {
  for (const colorScheme of ["dark", "light"]) {
    await page.emulateMedia({ colorScheme });
    await page.evaluate(() => document.getAnimations().forEach((animation) => animation.finish()));
    await audit_widths(page, `${screen}-${colorScheme}`);
  }
}
