// The section of the settings in which users change how they log in, and review and end the access to their account.

import { access_list } from "../admin/access.js";
import { DependentsPreview, preview_of } from "../admin/dependents.js";
import { PASSWORD_FIELD, checkbox, identity, ownership } from "../admin/parts.js";
import { dialog, form, input, labeled } from "../base/dialog.js";
import { button, make } from "../base/dom.js";
import { sso_form } from "../login/sso.js";
import { pair_device } from "./pairing.js";

const ENDS = "Revokes your other logins and all your tokens, and removes the destinations that were added elsewhere.";

/** @typedef {import("../client/chat.js").Chat} Chat */

/**
 * @param {Chat} chat
 * @returns {HTMLElement[]}
 */
export function password_section(chat) {
  const list = access_list(chat);
  const [old, wanted] = [input({ type: "password", autocomplete: "current-password" }), input(PASSWORD_FIELD)];
  const also = checkbox("Also end all other access", `Choose this if someone else may know your password. ${ENDS}`);
  const preview = new DependentsPreview(chat);
  const result = make("p", { class: "well", role: "status" });
  /** @type {() => Promise<void>} */
  const update = () => preview.show(also.box.checked ? "end_other_access" : "none");
  also.box.addEventListener("change", update);
  wanted.addEventListener("focus", update);
  /** @type {() => Promise<string | undefined>} */
  const end_access = async () => {
    const error = await chat.change(ownership("end_other_access"));
    preview.element.replaceChildren();
    await list.reload();
    return error;
  };

  const controls = [labeled("Current password", old), labeled("New password", wanted), also.element, preview.element];
  const change = form(controls, "Change password", async () => {
    const ends_access = also.box.checked;
    result.textContent = "";
    const error = await chat.change({ type: "password", old: old.value, new: wanted.value });
    if (error) return error;
    old.value = wanted.value = "";
    const failure = ends_access && (await end_access());
    if (failure) return `Your password is changed, but other access has not ended: ${failure}`;
    result.textContent = `Password changed. ${ends_access ? "All other access has ended." : "The access below stays."}`;
    return undefined;
  });

  /** @type {() => void} */
  const confirm_end = () => {
    const confirmation = form([preview_of(chat, undefined, "end_other_access")], "End access", async () => {
      const error = await end_access();
      if (!error && confirmation.isConnected) box.close();
      if (!error) result.textContent = "All other access has ended.";
      return error;
    });
    const about = make("p", {}, `${ENDS} Anyone who knows your password can still log in.`);
    const box = dialog("End all other access", about, confirmation);
  };
  return [
    make(
      "p",
      {},
      button("Log in another device", () => pair_device(chat)),
    ),
    make("h3", {}, "Password"),
    change,
    result,
    sso_part(chat, change),
    make("h3", {}, "Your logins, tokens and destinations"),
    list.element,
    make("p", {}, button("End all other access", confirm_end)),
  ];
}

/**
 * Offers to link the account. If it cannot have a password, says so and removes the password form.
 * @param {Chat} chat
 * @param {HTMLElement} password_form
 * @returns {HTMLElement}
 */
function sso_part(chat, password_form) {
  const element = make("div");
  const requests = [chat.ask(identity("provider")), chat.ask(identity("passwords"))];
  Promise.all(requests).then(([{ provider: { host, linked } = {} }, { passwords }]) => {
    if (!linked && passwords?.allowed === false) password_form.replaceWith(make("p", {}, "Passwords are turned off."));
    if (linked) {
      password_form.replaceWith(make("p", {}, "This account uses single sign-on, and has no password."));
    } else if (host) {
      element.append(
        make("h3", {}, "Single sign-on"),
        make(
          "p",
          {},
          `Link this account to your login at ${host}. That removes its password. Your devices stay logged in.`,
        ),
        sso_form(chat, "Link this account", { link: chat.account ?? "", keeps_login: true }),
      );
    }
  });
  return element;
}
