// The checks that answer "will I be reached?". Each states what is known, its consequence, and a remedy.

import { choose_notifications, is_possible, is_wanted } from "../panels/notify.js";
import { BASE } from "../base/site.js";
import { push_problem, supports_push } from "../client/push.js";
import { show_certificate_steps } from "./certificate.js";
import { is_this_browser } from "./destinations.js";

/** @typedef {import("../client/chat.js").Chat} Chat */
/** @typedef {import("./destinations.js").Listing} Listing */
/**
 * `is_passed` is undefined while the result is unknown. `lines` are configuration to copy. `actions` are by label.
 * @typedef {{is_passed?: boolean, title: string, text: string, remedy?: string, lines?: string,
 *   actions?: Record<string, () => unknown>}} Check
 */

/**
 * @param {Chat} chat
 * @param {import("../cluster/servers.js").Servers} servers
 * @returns {Check}
 */
export function check_servers(chat, servers) {
  const { failover } = servers;
  const states = [...failover.servers.values()];
  const reached = states.filter((state) => state === "connected" || state === "reachable").length;
  const title = `This browser reaches ${reached} of ${states.length} ${states.length === 1 ? "server" : "servers"}`;
  /** @type {() => Promise<void>} */
  const again = () => {
    failover.forget();
    return servers.look();
  };
  if (!chat.is_live) {
    const problem = chat.link.is_up ? "The cluster has no quorum" : "This browser is not connected";
    return { is_passed: false, title: problem, text: "You receive no messages or alerts until that ends." };
  }
  if (failover.unreachable.length || failover.is_untrusted) {
    const is_tls = BASE.protocol === "https:";
    const switches = failover.is_impossible ? `If ${chat.server} fails, this browser can’t switch to another. ` : "";
    const cause = is_tls ? "a certificate that this browser doesn’t trust" : "a firewall or a wrong address";
    const reloads = "This browser doesn’t trust the certificate, so it can’t reload the page while its server is down.";
    const network = "to check the firewall and the servers’ public addresses";
    const certificate = "Ask your administrator for a public certificate, or install the cluster’s CA certificate.";
    return {
      is_passed: false,
      title,
      text: failover.unreachable.length
        ? `${switches}The other servers are online, so the likely cause is ${cause}.`
        : reloads,
      remedy: !is_tls
        ? `Ask your administrator ${network}.`
        : certificate + (failover.is_untrusted ? "" : ` If you saw no warning, ask them ${network}.`),
      actions: { ...(is_tls && { "Show installation steps": show_certificate_steps }), "Check again": again },
    };
  }
  if (!states.length || states.includes("not tested yet")) return { title: "Testing the servers…", text: "" };
  if (reached > 1)
    return { is_passed: true, title, text: `If ${chat.server} fails, this browser switches to another.` };
  return { is_passed: false, title, text: `If ${chat.server} fails, there is no other server to switch to.` };
}

/**
 * @param {Chat} chat
 * @returns {Check}
 */
export function check_permission(chat) {
  const off = { is_passed: false, title: "Browser notifications are off" };
  const consequence = "You see mentions and alerts only while you look at SyncNet.";
  if (!is_possible()) {
    const remedy = isSecureContext
      ? "On an iPhone, add this page to the Home Screen, and open it from there."
      : "Notifications require HTTPS, or http://localhost on the server itself.";
    return { ...off, text: consequence, remedy };
  }
  if (Notification.permission === "denied") {
    const remedy = "Allow them in your browser’s site settings, and reload.";
    return { ...off, title: "Browser notifications are blocked", text: consequence, remedy };
  }
  if (!is_wanted())
    return { ...off, text: consequence, actions: { "Turn on": () => choose_notifications(chat, true) } };
  return {
    is_passed: true,
    title: "Browser notifications are allowed",
    text: "You are notified while a SyncNet tab is open.",
    actions: { "Turn off": () => choose_notifications(chat, false) },
  };
}

/**
 * @param {Chat} chat
 * @param {Listing | string} listing The user's destinations, or why they are unknown.
 * @param {boolean} is_untrusted
 * @returns {Check}
 */
export function check_push(chat, listing, is_untrusted) {
  /** @type {(reason: string, actions?: Check["actions"]) => Check} */
  const off = (reason, actions) => ({
    is_passed: false,
    title: "Push is off on this device",
    text: `Push reaches you when SyncNet is closed. ${reason}`,
    actions,
  });
  if (!chat.account) return off("It needs an account, which you can create under Profile.");
  if (typeof listing === "string") return { title: "Push on this device", text: listing };
  const own = listing.destinations.find(is_this_browser);
  if (!listing.push_key && chat.is_administrator) {
    const remedy =
      "Add these lines to /etc/syncnet/cluster.toml on every server, with a contact address for the push services. " +
      "If it has a [delivery] table, add only the key. Then run “sudo systemctl reload syncnetd”.";
    return { ...off("Web Push is off on this cluster."), remedy, lines: '[delivery]\nweb_push = "ops@example.org"' };
  }
  if (!listing.push_key) return off("Web Push is off on this cluster. Ask your administrator.");
  if (is_untrusted) return off("It needs a trusted certificate first.");
  if (!supports_push())
    return off("This browser has no Web Push. On an iPhone, add this page to the Home Screen, and open it from there.");
  if (!is_wanted()) return off("", is_possible() ? { "Turn on push": () => choose_notifications(chat, true) } : {});
  const problem = push_problem() || own?.problem;
  if (problem || !own)
    return off(problem ? `It fails, because ${problem}.` : "", {
      "Turn on push": () => choose_notifications(chat, true),
    });
  return { is_passed: true, title: "Push is on on this device", text: "You are also notified when SyncNet is closed." };
}

/**
 * @param {Listing | string} listing
 * @param {boolean} is_administrator
 * @returns {Check}
 */
export function check_devices(listing, is_administrator) {
  if (typeof listing === "string") return { title: "Other devices", text: listing };
  const others = listing.destinations.filter((it) => !is_this_browser(it));
  const working = others.filter(({ problem }) => !problem).length;
  if (!others.length) {
    return {
      is_passed: false,
      title: "No other device receives push",
      text: "While this device is off, only a connected client or ntfy app notifies you.",
      remedy: listing.push_key
        ? "Open SyncNet on your phone, and turn on push there."
        : listing.endpoints.length
          ? "Add a destination below."
          : `${is_administrator ? "Enable" : "Ask your administrator to enable"} Web Push, or set up the ntfy app below.`,
    };
  }
  const devices = `your ${others.length === 1 ? "other device" : `${others.length} other devices`}`;
  // An endpoint is no device, and its recipient may be wrong until something was sent.
  const title = others.some(({ endpoint }) => endpoint)
    ? `Other destinations: ${others.length}, of which ${others.length - working || "none"} failed`
    : `${working} of ${others.length === 1 ? "1 other device" : devices} ${working === 1 ? "receives" : "receive"} push`;
  const remedy = others.some(({ endpoint, problem }) => endpoint && problem)
    ? "Check the recipient of the failing destination, or ask your administrator to test its endpoint."
    : "Open SyncNet on the failing device and turn on push again, or remove it.";
  return { is_passed: working === others.length, title, text: working < others.length ? remedy : "" };
}
