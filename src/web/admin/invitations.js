// The section of the settings in which administrators create and revoke invitations.

import { form, input, labeled } from "../base/dialog.js";
import { make } from "../base/dom.js";
import { random } from "../base/store.js";
import { invitation_link } from "../client/invitation.js";
import { DAY_MS, ServerList, copyable, date, entry } from "./parts.js";

/**
 * @param {import("../client/chat.js").Chat} chat
 * @returns {HTMLElement}
 */
export function invitations_section(chat) {
  /** @type {ServerList} */
  const list = new ServerList(chat, async () => {
    const { invitations, text } = await chat.ask({ type: "invitations" });
    if (!invitations?.length) return text ?? "No open invitations.";
    return invitations.map(({ id, uses, until, issuer }) => {
      const facts = [
        `${uses} ${uses === 1 ? "use" : "uses"} left`,
        `expires ${date(until)}`,
        issuer && `created by ${issuer}`,
      ];
      return entry(id, facts, list.action("Revoke", { type: "revoke_invitation", invitation: id }));
    });
  });
  const uses = input({ type: "number", value: 1, min: 1, max: 1000, required: true });
  const days = input({ type: "number", value: 7, min: 1, max: 365, required: true });
  const result = make("div", { role: "status" });
  const create = form(
    [labeled("Accounts", uses), labeled("Days until it expires", days)],
    "Create invite link",
    async () => {
      const [code, until] = [random(16), Date.now() + days.valueAsNumber * DAY_MS];
      const error = await chat.change({ type: "invite", code, uses: uses.valueAsNumber, until });
      if (error) return error;
      const remark = "The link is shown only once. It works in a browser, and with syncnet login --invitation.";
      result.replaceChildren(
        make("p", { class: "invitation" }, ...copyable(invitation_link(code))),
        make("p", { class: "small" }, remark),
      );
      result.scrollIntoView({ block: "nearest" });
      return list.reload();
    },
  );
  return make("section", { id: "invitations" }, create, result, list.element);
}
