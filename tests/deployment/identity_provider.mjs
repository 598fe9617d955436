// Runs the OpenID provider of docs/install/single-sign-on.md.
//
//   node identity_provider.mjs NODE_MODULES KEY_FILE CERTIFICATE_FILE SECRET_FILE

import { readFileSync } from "node:fs";
import { create_provider } from "../page/oidc_provider.mjs";

const [modules, ...files] = process.argv.slice(2);
const [key, cert, secret] = files.map((file) => readFileSync(file));
const redirect_uris = ["chat", "chat1", "chat2", "chat3"].map((name) => `https://${name}.example.org/`);
const settings = { issuer: "https://id.example.org:9443", key, cert, secret: secret.toString().trim(), redirect_uris };
(await create_provider(modules, settings)).listen(9443);
