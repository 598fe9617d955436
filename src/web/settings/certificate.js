// Explains how to install the cluster's CA certificate, and shows the fingerprint of the file that the user was given.

import { dialog, input, labeled } from "../base/dialog.js";
import { make } from "../base/dom.js";

const FILE_BYTES_MAX = 65_536;
const RISK =
  "A CA certificate lets the holder of its key pose as other servers to this device. browser-ca.crt is limited to this " +
  "cluster’s host names. Never install ca.crt, which has no such limit.";
const PLACES = {
  "Chrome and Edge": "Settings > Privacy and security > Security > Manage certificates",
  Firefox: "Settings > Privacy & Security > View Certificates > Authorities",
  Android: "Settings > Security > Encryption & credentials > Install a certificate > CA certificate",
  iPhone: "Open the file, install the profile, then enable it in General > About > Certificate Trust Settings",
};

/**
 * @param {File} file
 * @returns {Promise<string>}
 */
async function describe(file) {
  const pem = await file.slice(0, FILE_BYTES_MAX).text();
  const [, base64] = /-----BEGIN CERTIFICATE-----([\w+/=\s]+)-----END/.exec(pem) ?? [];
  try {
    const der = Uint8Array.from(atob(base64.replace(/\s/g, "")), (byte) => byte.charCodeAt(0));
    const digest = [...new Uint8Array(await crypto.subtle.digest("SHA-256", der))];
    return `SHA-256 ${digest.map((byte) => byte.toString(16).padStart(2, "0").toUpperCase()).join(":")}`;
  } catch {
    return "This file is not a PEM certificate.";
  }
}

/** Opens the instructions. The fingerprint cannot come from a server whose certificate is not trusted yet. */
export function show_certificate_steps() {
  const [picker, fingerprint] = [input({ type: "file" }), make("code", { id: "fingerprint", role: "status" })];
  picker.addEventListener("change", async () => {
    fingerprint.textContent = picker.files?.[0] ? await describe(picker.files[0]) : "";
  });
  const command = make("code", {}, "openssl x509 -in browser-ca.crt -noout -fingerprint -sha256");
  const places = Object.entries(PLACES).flatMap(([name, place]) => [make("dt", {}, name), make("dd", {}, place)]);
  const steps = [
    ["Ask your administrator for browser-ca.crt, and for its fingerprint. This command prints it: ", command],
    [make("div", { class: "stack" }, labeled("Choose the file, and compare the fingerprints.", picker)), fingerprint],
    ["Import the file as a certificate authority.", make("dl", { class: "subscription" }, ...places)],
    ["Restart the browser, and open this page again."],
  ];
  const list = make("ol", { class: "steps" }, ...steps.map((parts) => make("li", {}, ...parts)));
  dialog("Install the cluster’s CA certificate", make("p", {}, RISK), list);
}
