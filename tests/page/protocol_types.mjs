// Checks that `tsc` rejects mistakes in the use of the protocol. A type that has become `any` would accept them. This
// file is only type-checked, and never run.

/**
 * @param {import("../../src/web/client/chat.js").Chat} chat
 * @returns {Promise<unknown[]>}
 */
export async function mistakes(chat) {
  // @ts-expect-error: There is no such request.
  chat.ask({ type: "dance" });
  // @ts-expect-error: A field is missing.
  chat.ask({ type: "who" });
  // @ts-expect-error: An optional field is misspelled.
  chat.ask({ type: "users", afer: "ann" });
  // @ts-expect-error: The field belongs to another request.
  chat.ask({ type: "users", room: 1 });
  // @ts-expect-error: A nested enum has no such variant.
  chat.ask({ type: "messages", room: 1, select: "starred" });
  // @ts-expect-error: The server does not respond to this request.
  chat.ask({ type: "watch_cluster" });
  // @ts-expect-error: A change needs an idempotency key.
  chat.ask({ type: "logout" });
  // @ts-expect-error: A query is not a change.
  chat.change({ type: "whoami" });
  // @ts-expect-error: A field has the wrong type.
  chat.request_change({ type: "revoke_key", key: 1 });
  // @ts-expect-error: The id is missing.
  chat.link.send({ type: "ping" });
  // @ts-expect-error: A field of an operation is misspelled.
  chat.operations.submit({ take: { room: 1, seq: 2, ms: 3 } });
  // @ts-expect-error: There is no such operation.
  chat.operations.perform({ dance: { room: 1 } });

  const response = await chat.ask({ type: "keys" });
  return [
    // @ts-expect-error: The response may be a refusal.
    response.keys.length,
    // @ts-expect-error: The field belongs to another response.
    response.rooms,
    // @ts-expect-error: There is no such error code.
    response.code === "bussy",
    // @ts-expect-error: A field of a nested type is misspelled.
    response.keys?.[0].lable,
    response.code ? response.text.length : response.keys[0].label,
  ];
}
