// The types of the WebSocket protocol, in the form in which the web UI uses it. They build on those in `protocol/`,
// which are generated from the Rust definitions. These files contain no code, and are not bundled.

/** @import { WebSocketOperation, WebSocketRequest } from "./protocol/requests.js" */
/** @import { AccountResponseJson, ErrorName, MembersResponseJson } from "./protocol/responses.js" */
/** @import { OutcomeJson, WebSocketResponse } from "./protocol/responses.js" */

/**
 * @template U
 * @typedef {U extends unknown ? keyof U : never} KeyOfAny
 */

/**
 * A union whose members declare each other's fields as absent. Any field can then be read or destructured, and a test
 * of one narrows the others.
 * @template U
 * @template [All=U]
 * @typedef {U extends unknown ? U & {[K in Exclude<KeyOfAny<All>, keyof U>]?: undefined} : never} Exclusive
 */

/**
 * `Omit` for each member of a union.
 * @template U
 * @template {string} K
 * @typedef {U extends unknown ? Omit<U, K> : never} Without
 */

/**
 * The members of a union that have the field `K`.
 * @template U
 * @template {string} K
 * @typedef {U extends unknown ? (K extends keyof U ? U : never) : never} Having
 */

/** @typedef {WebSocketRequest} Request */
/** @typedef {WebSocketResponse | AccountResponseJson | MembersResponseJson} ServerMessage */

/**
 * @template {ServerMessage["type"]} T
 * @typedef {Extract<ServerMessage, {type: T}>} Message
 */

/**
 * A request that gets a response. The client adds its `id`.
 * @template {Request["type"]} [T=Request["type"]]
 * @typedef {Without<Having<Extract<Request, {type: T}>, "id">, "id">} Query
 */

/**
 * A request that changes an account. The client also adds its idempotency key.
 * @template {Request["type"]} [T=Request["type"]]
 * @typedef {Without<Having<Query<T>, "once">, "once">} Change
 */

/**
 * The types of the successful responses to each request, unless the response is named like the request. A change that
 * is not listed gets `account`.
 * @typedef {{
 *   alerts: "alerts" | "alert_chunks",
 *   change_members: "members" | "members_error",
 *   check_history: "history_checked",
 *   earlier_inbox: "inbox",
 *   finish_file: "file_expected" | "file_replicating" | "file_stored",
 *   hand_over: "done",
 *   identity: "identity" | "account",
 *   lookup: "room",
 *   members: "members" | "members_error",
 *   own_rooms: "rooms",
 *   ownership: "ownership" | "account",
 *   ping: "pong",
 *   profiles: "users",
 *   search: "found",
 *   subscribe: "subscribed",
 *   whoami: "account",
 * }} ResponseTypes
 */

/**
 * @template T
 * @typedef {T extends keyof ResponseTypes ? ResponseTypes[T] : T extends Change["type"] ? "account" : T} ResponseType
 */

/** The client itself refuses with `no_server`. @typedef {{type: "refused", code: ErrorName | "no_server", text: string}} Refusal */

/**
 * The response to a request of the type `T`. Its fields may be undefined until `code` or `type` has been tested.
 * @template {Request["type"]} T
 * @typedef {Exclusive<Extract<ServerMessage, {type: ResponseType<T>}> | Refusal>} ResponseTo
 */

/** @typedef {<T extends Query["type"]>(query: {type: T} & Query<T>) => Promise<ResponseTo<T>>} Ask */

/** An operation of a session. The web UI never sends `close`. @typedef {Exclude<WebSocketOperation, "close">} WireOperation */

/**
 * An operation in the outbox. The room of a direct message is `null` until its conversation has been opened.
 * @typedef {Exclusive<Exclude<WireOperation, {post: unknown}>
 *   | {post: Omit<Having<WireOperation, "post">["post"], "room"> & {room: number | null}}>} Operation
 */

/**
 * As much of a request or an operation as it takes to tell whether a server supports it.
 * @template [O=Operation]
 * @typedef {Exclusive<Partial<Request> | {[K in keyof O]: Partial<O[K]>}>} Probe
 */

/** The result of an operation. It has a `code` if the operation was rejected. @typedef {Exclusive<OutcomeJson>} Outcome */

export {};
