// A paging service that accepts every request over HTTPS, and prints its JSON body as one line with the time of arrival.
//
//   node pager.mjs KEY CERTIFICATE

import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import { json } from "node:stream/consumers";

const [key, cert] = process.argv.slice(2).map((path) => readFileSync(path));

createServer({ key, cert }, async (request, response) => {
  try {
    const page = await json(request);
    console.log(JSON.stringify({ received: Date.now(), ...page }));
  } catch {
    response.statusCode = 400;
  }
  // An open connection would hide a failing DNS lookup.
  response.setHeader("Connection", "close").end();
}).listen(443);
