//! Client-side encoding and decoding for the native, WebSocket and HTTP protocols.

use serde::Deserialize;
use serde_json::{Value, json};
use syncnet::internals::{AlertChange, PersonalChange};
use syncnet::model::{
    AccountRequest, AccountResponse, AccountRole, AdminRequest, Amendment, ErrorCode, EventKind, FileRequest,
    FileResponse, HistoryCheck, Name, Operation, Request, Response, RoomChange, RoomEvent, RoomRole,
};
use syncnet::protocol::native::{VERSIONS, decode_response};
use syncnet::protocol::wire::frame::{Split, split};
use syncnet::types::{ClientSeq, Lamport, RoomId, SessionId};

use super::backups::REPORT_ID;
use super::denials::is_denial;
use super::file_workload::FIRST_FILE_REQUEST;
use super::files::FileDisclosure;
use super::members::{ENDPOINT_TEST_ID, MemberResponse};
use super::notifications;
use super::reads::Disclosure;
use super::timeline::DELETED;

pub const UPGRADE_HEADERS: &str = "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n\
                                   Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";

#[derive(Clone, Debug)]
pub struct Session {
    pub id: SessionId,
    pub last: ClientSeq,
    pub name: String,
}

#[derive(Debug)]
pub enum Decoded {
    Opened(Session),
    /// The server rejected the session, or asked the client to resend operations.
    SessionFailed,
    /// A response to the request with this id. The id is 0 if the data does not belong to a request.
    Data(u64, Vec<Disclosure>),
    /// A room event. This variant and `End` (the end of a bounded subscription) occur only in the native protocol.
    Event(RoomEvent<'static>),
    End(RoomId),
}

pub fn text_of<'a>(item: &'a RoomEvent<'_>) -> Option<&'a str> {
    if let EventKind::Amended(_, amendment) = &item.what
        && let Amendment::Reminder { text, .. } = &**amendment
    {
        return Some(text);
    }
    item.what.text()
}

pub fn event_disclosure(item: &RoomEvent<'_>, is_search_hit: bool) -> Disclosure {
    match text_of(item) {
        Some(text) => Disclosure::Text { lamport: item.lamport, text: text.to_string(), is_search_hit },
        None => Disclosure::Room(item.room),
    }
}

pub fn decode_native(mut bytes: &[u8]) -> Vec<Decoded> {
    let mut responses = Vec::new();
    while let Split::Complete { body, consumed } = split(bytes, usize::MAX) {
        responses
            .extend(decode_response(VERSIONS.1, body).expect("a valid frame").into_response().map(native_response));
        bytes = &bytes[consumed..];
    }
    assert!(bytes.is_empty(), "incomplete frame");
    responses
}

fn native_response(response: Response) -> Decoded {
    let (id, disclosures) = match response {
        Response::Opened { session, last, name } => return Decoded::Opened(Session { id: session, last, name }),
        Response::OpenRefused { .. } | Response::Resend { .. } => return Decoded::SessionFailed,
        Response::Item(item) => return Decoded::Event(item),
        Response::WithOwnMessages(response, _) => return native_response(*response),
        Response::End { room } => return Decoded::End(room),
        Response::Room { id: 0, room: Some(info), .. } => (0, vec![Disclosure::Room(info.room)]),
        Response::Room { id, room: None, .. } => (id, vec![Disclosure::Denial]),
        Response::Room { id, room, .. } => {
            (id, room.iter().map(|info| Disclosure::Lookup(info.room, info.position.0 > 0)).collect())
        }
        Response::Rooms { id, rooms, .. } => (id, rooms.iter().map(|info| Disclosure::Room(info.room)).collect()),
        Response::Subscribed { id, room, exists: true, .. } => (id, vec![Disclosure::Room(room)]),
        Response::Found { id, hits } => (id, hits.hits.iter().map(|hit| event_disclosure(&hit.item, true)).collect()),
        Response::Messages { id, page } => {
            // An edited message has no text of its own.
            let texts = page.events.iter().filter(|event| text_of(event) != Some(""));
            let mut disclosures: Vec<_> = texts.map(|event| event_disclosure(event, true)).collect();
            disclosures.extend(match syncnet::internals::history_info(&page) {
                Some(_) => Some(Disclosure::HistoryPage),
                None => page.more.is_none().then_some(Disclosure::Selection(page.events)),
            });
            (id, disclosures)
        }
        Response::Identity { room, .. } => (0, vec![Disclosure::Room(room)]),
        Response::Typing { room, .. } => (0, vec![Disclosure::Typing(room)]),
        Response::Users { id, .. } => (id, vec![Disclosure::Users]),
        Response::Who { id, users, away } if users.len() + away.len() > 0 => (id, vec![Disclosure::Members]),
        Response::HistoryChecked { id, result: HistoryCheck::Unknown } => (id, Vec::new()),
        Response::HistoryChecked { id, .. } => (id, vec![Disclosure::Fingerprint]),
        Response::Account { id, told: AccountResponse::Done } => (id, vec![Disclosure::Success]),
        Response::Account { id, told: AccountResponse::Account(info) } => (
            id,
            vec![Disclosure::Identity { name: info.name, is_administrator: info.rank == AccountRole::Administrator }],
        ),
        Response::Account { id, told: AccountResponse::Keys(_) } => (id, vec![Disclosure::Keys]),
        Response::Account { id, told: AccountResponse::Rooms(rooms, _) } => {
            (id, rooms.iter().map(|room| Disclosure::Room(room.id)).collect())
        }
        Response::Account { id, told: AccountResponse::Destinations(list) } => {
            (id, vec![Disclosure::Destinations(list.destinations.iter().map(|it| it.id.0).collect())])
        }
        Response::Account { id, told: AccountResponse::Ownership(response) } => {
            (id, vec![Disclosure::Ownership(response)])
        }
        Response::Account { id, told: AccountResponse::Identity(response) } => (id, vec![Disclosure::SignOn(response)]),
        // The paging mix checks what this says.
        Response::Account { id, told: AccountResponse::Taken(_) } => (id, Vec::new()),
        Response::Account { id, .. } => (id, vec![Disclosure::Directory]),
        Response::Backup { id, response } => (id, vec![Disclosure::Backup(*response)]),
        Response::File { id, response } => (
            id,
            vec![Disclosure::File(match *response {
                FileResponse::Stored(_) => FileDisclosure::Stored,
                FileResponse::Info(_) => FileDisclosure::Info,
                FileResponse::Data { offset, bytes } => FileDisclosure::Data { offset, bytes: bytes.to_vec() },
                _ => FileDisclosure::Progress,
            })],
        ),
        Response::Refused { id: id @ ENDPOINT_TEST_ID, code: ErrorCode::BadDestination, .. } => {
            (id, vec![Disclosure::Membership(MemberResponse::Result(id))])
        }
        Response::Refused { id, code, text } if id >= FIRST_FILE_REQUEST => {
            (id, vec![Disclosure::File(FileDisclosure::Rejected { code: code.name().to_string(), text })])
        }
        Response::Done { id: REPORT_ID } => {
            (REPORT_ID, vec![Disclosure::Membership(MemberResponse::Result(REPORT_ID))])
        }
        Response::Members { id, .. } => (id, vec![Disclosure::Membership(MemberResponse::List)]),
        Response::MembersChanged { id, .. } => (id, vec![Disclosure::Membership(MemberResponse::Result(id))]),
        Response::Alerts { id, alerts, .. } => (id, notifications::alerts(alerts)),
        Response::AlertChunks { id, page } => (id, notifications::chunks(page.chunks)),
        Response::OwnFiles { id, page } => {
            (id, vec![Disclosure::OwnFiles(page.files.iter().map(|file| (file.room_id, file.seq)).collect())])
        }
        Response::Unread { id, page } => (id, notifications::unread(page)),
        Response::Threads { id, page } => (id, notifications::threads(page)),
        Response::Inbox { id, page } => (id, notifications::inbox(page)),
        Response::NotificationSettings { id, settings } => (id, notifications::settings(settings)),
        Response::AlertSettings { id, settings } => (id, notifications::alert_settings(&settings)),
        Response::Unmatched { room, .. } => (0, notifications::unmatched(room)),
        Response::Unreached { room, .. } => (0, notifications::unreached(room)),
        Response::Refused { id, code, .. } if is_denial(code.name()) => (id, vec![Disclosure::Denial]),
        Response::Subscribed { id, .. } => (id, vec![Disclosure::Denial]),
        Response::Who { id, .. } | Response::Refused { id, .. } => (id, Vec::new()),
        _ => (0, Vec::new()),
    };
    Decoded::Data(id, disclosures)
}

/// Encodes a request as a WebSocket frame. Returns `None` if the request has no JSON encoding here.
pub fn encode_websocket(request: &Request) -> Option<Vec<u8>> {
    let (opcode, payload) = match request {
        Request::File { id, request: FileRequest::Write { file, offset, bytes } } => {
            (0x82, [&[1][..], &id.to_be_bytes(), &file.0.to_be_bytes(), &offset.to_be_bytes(), &bytes[..]].concat())
        }
        _ => (0x81, request_json(request)?.to_string().into_bytes()),
    };
    let mut frame = vec![opcode];
    match payload.len() {
        length @ ..126 => frame.push(0x80 | length as u8),
        length => frame.extend([0x80 | 126, (length >> 8) as u8, length as u8]),
    }
    let mask = [1, 2, 3, 4];
    frame.extend(mask);
    frame.extend(payload.iter().zip(mask.iter().cycle()).map(|(byte, mask)| byte ^ mask));
    Some(frame)
}

fn request_json(request: &Request) -> Option<Value> {
    let hex = |bytes: &[u8]| bytes.iter().map(|byte| format!("{byte:02x}")).collect::<String>();
    Some(match request {
        Request::Open { name, key, secret, is_guess, .. } => {
            json!({"type": "open", "name": name, "key": hex(key), "secret": hex(secret), "guess": is_guess})
        }
        Request::Attach { session, secret } => json!({"type": "attach", "session": session, "secret": hex(secret)}),
        Request::Identify { key } => json!({"type": "identify", "key": hex(&key.0)}),
        Request::Act(it) => {
            json!({"type": "act", "n": it.head.seq, "oldest": it.head.unacknowledged, "act": operation_json(&it.act)?})
        }
        Request::Lookup { id, name, .. } => json!({"type": "lookup", "id": id, "name": name}),
        Request::Rooms { id, .. } => json!({"type": "rooms", "id": id}),
        Request::ChangedRooms { id, within_ms, include, .. } => {
            json!({"type": "rooms", "id": id, "changed_within_ms": within_ms, "include": include})
        }
        Request::OwnRooms { id } => json!({"type": "own_rooms", "id": id}),
        Request::Who { id, room } => json!({"type": "who", "id": id, "room": room}),
        Request::Subscribe { id, room, .. } => {
            json!({"type": "subscribe", "id": id, "room": room, "from": {"last": 20}})
        }
        Request::Search { id, search, .. } => {
            json!({"type": "search", "id": id, "words": search.words, "room": search.room})
        }
        Request::SearchFiles { id, search, .. } => {
            json!({"type": "search", "id": id, "words": search.words, "room": search.room, "has_file": true})
        }
        Request::Profiles { id, names } => json!({"type": "profiles", "id": id, "names": names}),
        Request::Typing { room, .. } => json!({"type": "typing", "room": room}),
        Request::WatchTyping { room } => json!({"type": "watch_typing", "room": room}),
        Request::Users { id, .. } => json!({"type": "users", "id": id}),
        Request::Alerts { id, after, watch } => json!({"type": "alerts", "id": id, "after": after, "watch": watch}),
        Request::AlertChunks { id, known, watch, .. } => {
            json!({"type": "alerts", "id": id, "known": known, "watch": watch})
        }
        Request::AlertSettings { id, room, .. } => json!({"type": "alert_settings", "id": id, "room": room}),
        Request::OwnFiles { id, .. } => json!({"type": "own_files", "id": id}),
        Request::Unread { id, query } => {
            json!({"type": "unread", "id": id, "room": query.room, "since": query.since, "watch": query.watch})
        }
        Request::Threads { id, before } => json!({"type": "threads", "id": id, "before": before}),
        Request::EarlierInbox { id, filter } => json!({"type": "earlier_inbox", "id": id, "before": filter.before}),
        Request::Inbox { id, watch, .. } => json!({"type": "inbox", "id": id, "from": {"last": 10}, "watch": watch}),
        Request::NotificationSettings { id, room } => json!({"type": "notification_settings", "id": id, "room": room}),
        Request::File { id, request: FileRequest::Finish { file, size } } => {
            json!({"type": "finish_file", "id": id, "file": file, "size": size})
        }
        Request::File { id, request: FileRequest::Info { file } } => {
            json!({"type": "file_info", "id": id, "file": file})
        }
        Request::File { id, request: FileRequest::Read { file, offset, length } } => {
            json!({"type": "read_file", "id": id, "file": file, "offset": offset, "length": length})
        }
        Request::Account { id, once, ask } => {
            let mut object = match &**ask {
                AccountRequest::Whoami => json!({"type": "whoami"}),
                AccountRequest::Ownership(request) => json!({"type": "ownership", "request": request}),
                AccountRequest::Identity(request) => json!({"type": "identity", "request": request}),
                AccountRequest::Logout => json!({"type": "logout"}),
                AccountRequest::Password { old, new } => json!({"type": "password", "old": old, "new": new}),
                AccountRequest::Login { name, password, key } => json!({
                    "type": "login", "name": name, "password": password, "key": hex(&key.secret.0), "label": key.label,
                }),
                AccountRequest::Register { name, password, key, invitation } => json!({
                    "type": "register", "name": name, "password": password, "key": hex(&key.secret.0),
                    "label": key.label, "invitation": invitation,
                }),
                AccountRequest::Administer(AdminRequest::Invite { code, uses, expires_ms }) => {
                    json!({"type": "invite", "code": code, "uses": uses, "until": expires_ms})
                }
                _ => return None,
            };
            (object["id"], object["once"]) = (json!(id), json!(once));
            object
        }
        _ => return None,
    })
}

fn operation_json(operation: &Operation<'_>) -> Option<Value> {
    Some(match operation {
        Operation::Post { room, text, .. } => json!({"post": {"room": room, "text": text}}),
        Operation::Create { room, or_find } => json!({"create": {"room": room.shown, "reuse_name": !or_find}}),
        Operation::Join { room } => json!({"join": {"room": room.shown}}),
        Operation::Leave { room } => json!({"leave": {"room": room}}),
        Operation::Topic { room, text } => json!({"topic": {"room": room, "text": text}}),
        Operation::ReserveFile { room, size, .. } => json!({"reserve_file": {"room": room, "size": size}}),
        Operation::PostFile { room, notice, attachment: it, .. } => {
            let attachment = json!({"id": it.id, "name": it.name, "size": it.size, "type": it.media_type});
            json!({"post_file": {"room": room, "text": notice.text, "attachment": attachment}})
        }
        Operation::CancelFile { file } => json!({"cancel_file": {"file": file}}),
        Operation::Close => json!("close"),
        Operation::Gather { name, people } => {
            let people: Vec<_> = people.iter().map(|name| &name.shown).collect();
            json!({"gather": {"name": name.as_ref().map(|name| &name.shown), "people": people}})
        }
        Operation::Place { room, person: principal, standing } => {
            json!({"place": {"room": room, "person": principal.shown, "standing": standing.map(RoomRole::name)}})
        }
        Operation::Change { room, change: RoomChange::Name(name) } => {
            json!({"title": {"room": room, "name": name.shown}})
        }
        Operation::Change { room, change: RoomChange::Archived(on) } => json!({"archive": {"room": room, "on": on}}),
        Operation::Change { room, change: RoomChange::Deleted } => json!({"remove": {"room": room}}),
        Operation::SetNotificationLevel { room, level } => {
            json!({"notification_level": {"room": room, "level": level}})
        }
        Operation::Personal { change } => match &**change {
            PersonalChange::Follow { room, thread, is_on } => {
                json!({"follow": {"room": room, "thread": thread, "on": is_on}})
            }
            PersonalChange::MarkUnread { room, seq } => json!({"mark_unread": {"room": room, "seq": seq}}),
            PersonalChange::ReadReplies { room, replies } => {
                json!({"read_replies": {"room": room, "replies": replies}})
            }
            PersonalChange::UnreadReplies { room, thread, replies } => {
                json!({"unread_replies": {"room": room, "thread": thread, "replies": replies}})
            }
            PersonalChange::Star { room, is_on } => json!({"star": {"room": room, "on": is_on}}),
            PersonalChange::FullName(name) => json!({"full_name": {"name": name}}),
            _ => return None,
        },
        Operation::SetEscalation { room, after_ms, users } => {
            let users: Vec<_> = users.iter().map(|name| &name.shown).collect();
            json!({"escalation": {"room": room, "after_ms": after_ms, "users": users}})
        }
        Operation::ConfigureAlerts { room, change } => {
            let names = |users: &[Name]| Vec::from_iter(users.iter().map(|name| name.shown.to_string()));
            match &**change {
                AlertChange::Rotation(Some(plan)) => {
                    json!({"rotation": {"room": room, "users": names(&plan.users), "schedule": plan.schedule}})
                }
                AlertChange::Rotation(None) => json!({"end_rotation": {"room": room}}),
                AlertChange::Override(plan) => {
                    json!({"override": {"room": room, "users": names(&plan.users), "to": plan.to}})
                }
                AlertChange::RemoveOverride(number) => json!({"remove_override": {"room": room, "number": number}}),
                _ => return None,
            }
        }
        Operation::Amend { room, seq, amendment } => match amendment {
            Amendment::Text(text) => json!({"edit": {"room": room, "seq": seq, "text": text}}),
            Amendment::Deleted => json!({"delete": {"room": room, "seq": seq}}),
            Amendment::Taken => json!({"take": {"room": room, "seq": seq}}),
            Amendment::Pinned(on) => json!({"pin": {"room": room, "seq": seq, "on": on}}),
            Amendment::Reopened => json!({"reopen": {"room": room, "seq": seq}}),
            Amendment::Released => json!({"release": {"room": room, "seq": seq}}),
            Amendment::Reaction(sign, on) => json!({"react": {"room": room, "seq": seq, "sign": sign, "on": on}}),
            _ => return None,
        },
        _ => return None,
    })
}

/// Parses the frames of a WebSocket. A binary frame, which has bytes of a file, becomes an object too.
fn websocket_objects(mut bytes: &[u8]) -> Vec<Value> {
    let mut objects = Vec::new();
    while let [opcode, length, rest @ ..] = bytes {
        let (extended, rest) = rest.split_at([0, 2, 8][usize::from(length.saturating_sub(125))]);
        let extended = extended.iter().map(|byte| usize::from(*byte)).reduce(|high, low| high << 8 | low);
        let (payload, rest) = rest.split_at(extended.unwrap_or(usize::from(*length)));
        if *opcode == 0x81 {
            objects.push(serde_json::from_slice(payload).expect("a JSON frame"));
        } else if *opcode == 0x82 {
            let number = |at: usize| u64::from_be_bytes(*payload[at..].first_chunk().expect("a header"));
            objects.push(json!({"type": "file_data", "id": number(1), "offset": number(9), "bytes": payload[17..]}));
        }
        bytes = rest;
    }
    objects
}

pub fn decode_websocket(bytes: &[u8]) -> Vec<Decoded> {
    if bytes.starts_with(b"HTTP/") { Vec::new() } else { websocket_objects(bytes).iter().map(json_response).collect() }
}

fn json_response(object: &Value) -> Decoded {
    let number = |value: &Value| value.as_u64().expect("a number");
    let string = |value: &Value| value.as_str().expect("a string").to_string();
    let list = |name: &str| object[name].as_array().expect("a list").iter();
    let room = |value: &Value| RoomId(number(&value["room"]));
    let event = |value: &Value, is_search_hit| match value["event"].as_str() {
        _ if value["text"] == DELETED && !value["attachment"].is_null() => panic!("a deleted file is shown: {value}"),
        Some("message" | "notice" | "edited" | "reminder") => Disclosure::Text {
            lamport: Lamport(number(&value["lamport"])),
            text: string(&value["text"]),
            is_search_hit,
        },
        _ => Disclosure::Room(room(value)),
    };
    let id = object["id"].as_u64().unwrap_or(0);
    let disclosures = match object["type"].as_str().expect("a type") {
        "opened" => {
            let (id, last) = (SessionId(number(&object["session"])), ClientSeq(number(&object["last"])));
            return Decoded::Opened(Session { id, last, name: string(&object["name"]) });
        }
        "open_refused" | "resend" => return Decoded::SessionFailed,
        "item" => vec![event(object, false)],
        "room" if object["room"].is_null() => vec![Disclosure::Denial],
        "room" if id == 0 => vec![Disclosure::Room(room(&object["room"]))],
        "room" => vec![Disclosure::Lookup(room(&object["room"]), number(&object["room"]["position"]) > 0)],
        "rooms" => list("rooms").map(room).map(Disclosure::Room).collect(),
        "subscribed" if object["exists"] == true => vec![Disclosure::Room(room(object))],
        "subscribed" => vec![Disclosure::Denial],
        "found" => list("hits").map(|hit| event(hit, true)).collect(),
        "typing" => vec![Disclosure::Typing(room(object))],
        "users" => vec![Disclosure::Users],
        "who" if list("here").len() + list("away").len() > 0 => vec![Disclosure::Members],
        "account" if object["name"].is_null() => vec![Disclosure::Success],
        "account" => {
            vec![Disclosure::Identity {
                name: string(&object["name"]),
                is_administrator: object["administrator"] == true,
            }]
        }
        kind @ ("ownership" | "identity") => {
            let mut fields = object.as_object().expect("an object").clone();
            fields.retain(|name, _| name != "type" && name != "id");
            vec![match kind {
                "ownership" => Disclosure::Ownership(serde_json::from_value(fields.into()).expect("a list")),
                _ => Disclosure::SignOn(serde_json::from_value(fields.into()).expect("a response")),
            }]
        }
        "alerts" => notifications::alerts(Deserialize::deserialize(&object["alerts"]).expect("alerts")),
        "alert_chunks" => notifications::chunks(Deserialize::deserialize(&object["chunks"]).expect("chunks")),
        "own_files" => {
            let messages = list("files").map(|file| json!([file["room_id"], file["seq"]])).collect();
            vec![Disclosure::OwnFiles(serde_json::from_value(messages).expect("files"))]
        }
        "unread" => notifications::unread(Deserialize::deserialize(object).expect("an unread page")),
        "inbox" => notifications::inbox(Deserialize::deserialize(object).expect("an inbox page")),
        "threads" => notifications::threads(Deserialize::deserialize(object).expect("a page of threads")),
        "notification_settings" => {
            let mut disclosures = notifications::settings(Deserialize::deserialize(object).expect("settings"));
            disclosures.extend(notifications::stars(Deserialize::deserialize(&object["stars"]).expect("stars")));
            disclosures
        }
        "alert_settings" => notifications::alert_settings(&Deserialize::deserialize(object).expect("settings")),
        "unmatched" => notifications::unmatched(room(object)),
        "unreached" => notifications::unreached(room(object)),
        "refused" if object["code"] == "malformed" => panic!("the server cannot parse a request: {object}"),
        "refused" if id >= FIRST_FILE_REQUEST => {
            vec![Disclosure::File(FileDisclosure::Rejected {
                code: string(&object["code"]),
                text: string(&object["text"]),
            })]
        }
        "refused" if is_denial(&string(&object["code"])) => vec![Disclosure::Denial],
        "file_written" | "file_expected" | "file_replicating" => vec![Disclosure::File(FileDisclosure::Progress)],
        "file_stored" => vec![Disclosure::File(FileDisclosure::Stored)],
        "file_info" => vec![Disclosure::File(FileDisclosure::Info)],
        "file_data" => {
            let bytes = list("bytes").map(|byte| number(byte) as u8).collect();
            vec![Disclosure::File(FileDisclosure::Data { offset: number(&object["offset"]), bytes })]
        }
        _ => Vec::new(),
    };
    Decoded::Data(id, disclosures)
}

/// Decodes the messages of an HTTP stream in the `json`, `sse` or `ws` format.
pub fn decode_http_stream(bytes: &[u8]) -> Vec<Decoded> {
    let objects = if bytes.starts_with(&[0x81]) {
        websocket_objects(bytes)
    } else {
        let text = std::str::from_utf8(bytes).expect("UTF-8");
        let lines = text.lines().map(|line| line.trim_start_matches("data: ")).filter(|line| line.starts_with('{'));
        lines.map(|line| serde_json::from_str(line).expect("a JSON line")).collect()
    };
    let message = |object: &Value| Disclosure::Text {
        lamport: Lamport(object["id"].as_str().and_then(|id| id.parse().ok()).expect("an id")),
        text: object["message"].as_str().expect("a text").to_string(),
        is_search_hit: false,
    };
    vec![Decoded::Data(0, objects.iter().map(message).collect())]
}

/// Decodes the response to the download of a file that has a single piece.
pub fn decode_download(bytes: &[u8]) -> Vec<Decoded> {
    let Some((head, body)) = std::str::from_utf8(bytes).expect("UTF-8").split_once("\r\n\r\n") else {
        return Vec::new();
    };
    let rejection = |code: ErrorCode| {
        let error: Value = serde_json::from_str(body).expect("a JSON error");
        FileDisclosure::Rejected {
            code: code.name().to_string(),
            text: error["error"].as_str().expect("a text").to_string(),
        }
    };
    let disclosure = match head.split(' ').nth(1).expect("a status") {
        "200" => FileDisclosure::Data { offset: 0, bytes: body.into() },
        "401" => rejection(ErrorCode::LoginNeeded),
        "403" if body.contains("suspended") => rejection(ErrorCode::Suspended),
        "404" => rejection(ErrorCode::NoSuchFile),
        "429" | "503" => rejection(ErrorCode::Busy),
        _ => rejection(ErrorCode::NotPermitted),
    };
    vec![Decoded::Data(0, vec![Disclosure::File(disclosure)])]
}
