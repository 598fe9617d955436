// The dialog in which an administrator creates a reset link for an account, or sets its password. Of a linked
// account, only the logins can be revoked.

import { dialog, field, form } from "../base/dialog.js";
import { make } from "../base/dom.js";
import { random } from "../base/store.js";
import { reset_link } from "../client/reset_link.js";
import { DependentsPreview } from "./dependents.js";
import { PASSWORD_FIELD, checkbox, copyable, lacks_ownership, ownership } from "./parts.js";

/** @import { ChangeJson } from "../client/protocol/requests.js" */

/**
 * @param {import("../client/chat.js").Chat} chat
 * @param {import("./accounts.js").Account} account
 * @param {() => void} on_change
 */
export function reset_password(chat, { name, suspended, linked }, on_change) {
  const revoke = checkbox(
    "Revoke all logins and tokens",
    "Choose this if someone else may know the password. The old password then stops working at once.",
  );
  const preview = new DependentsPreview(chat, name);
  /** @type {() => Promise<void>} */
  const update = () => preview.show(revoke.box.checked ? "revoke_all" : "none");
  revoke.box.addEventListener("change", update);
  /** @type {(change: ChangeJson) => Promise<string | undefined>} */
  const change_account = (change) => chat.change({ type: "change_account", name, change });

  if (linked) {
    const confirmation = form([preview.element], "Revoke", async () => {
      const error = await change_account({ password: "" });
      if (!error) confirmation.closest("dialog")?.close();
      on_change();
      return error;
    });
    const note = make("p", {}, "To end single sign-on too, suspend the account.");
    dialog(`Revoke the logins and tokens of ${name}`, note, confirmation);
    preview.show("revoke_all");
    return;
  }
  const link_form = form([], "Create reset link", async () => {
    const [code, revokes] = [random(16), revoke.box.checked];
    // The password must stay if the cluster cannot issue links.
    if (revokes && (await lacks_ownership(chat))) return "Reset links are unavailable until all servers are upgraded.";
    const failure = revokes && (await change_account({ password: "" }));
    if (failure) return failure;
    const error = await chat.change(ownership({ reset_link: { name, code } }));
    on_change();
    if (error) return revokes ? `The password, logins and tokens have ended, but there is no link: ${error}` : error;
    return void dialog(
      `Reset link for ${name}`,
      make("p", { class: "invitation" }, ...copyable(reset_link(name, code))),
      make("p", {}, `Send it only to ${name}. It works once, for a day, and is not shown again.`),
    );
  });
  const password_form = field("New password", "Set password", PASSWORD_FIELD, async (password) => {
    if (!revoke.box.checked && !chat.supports(ownership("departures"))) {
      return "Until this server is upgraded, a reset must revoke all logins and tokens.";
    }
    const error = await change_account(revoke.box.checked ? { password } : { password_only: password });
    if (error) return error;
    if (password_form.isConnected) box.close();
    return on_change();
  });
  // A suspended account cannot use a link, and revoking the user's own login would prevent its creation.
  const offers_link = !suspended && name !== chat.account;
  const box = dialog(
    `Reset the password of ${name}`,
    revoke.element,
    preview.element,
    ...(offers_link ? [link_form, make("h3", {}, "Or choose the password yourself")] : []),
    password_form,
  );
  update();
}
