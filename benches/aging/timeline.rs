//! Reduces the events of any interface to the messages that a client would show. It shares no code with the clients.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use syncnet::model::{Amendment, EventKind, RoomEvent};

/// The latest version of a message.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Shown {
    pub seq: u64,
    pub user: String,
    pub text: String,
    pub file: Option<String>,
    pub has_reaction: bool,
    pub is_pinned: bool,
}

#[derive(Default)]
struct Row {
    shown: Shown,
    versions: Vec<u64>,
    /// The keys and message ids by which a later version can refer to this message.
    keys: Vec<String>,
}

/// Converts a native event to the fields of the WebSocket API.
pub fn to_json(event: &RoomEvent<'_>) -> Value {
    let mut json = json!({"seq": event.seq, "lamport": event.lamport, "user": event.user, "text": event.what.text()});
    match &event.what {
        EventKind::Notice(notice) => json["key"] = json!(notice.key),
        EventKind::File(file) => json["attachment"] = json!({"id": file.attachment.id, "name": file.attachment.name}),
        EventKind::Amended(of, amendment) => {
            json["of"] = json!(of);
            json["event"] = json!(match **amendment {
                Amendment::Text(_) => "edited",
                Amendment::Deleted => "deleted",
                Amendment::Reaction(_, true) => "reacted",
                Amendment::Pinned(true) => "pinned",
                _ => panic!("the generator has not sent {event:?}"),
            });
        }
        _ => {}
    }
    json
}

/// Returns the first of these fields that is a string. The interfaces have different names for some.
fn string(event: &Value, names: &[&str]) -> String {
    names.iter().find_map(|name| event[name].as_str()).unwrap_or_default().into()
}

/// Returns the author's text, without the description of a file.
fn text(event: &Value) -> String {
    string(event, &["text", "message"]).split(" [file: ").next().unwrap_or_default().into()
}

/// Returns the number and the text of a search hit, which is a message or an edit.
pub fn hit(event: &Value) -> (u64, String) {
    (event["of"].as_u64().or(event["seq"].as_u64()).unwrap_or_default(), text(event))
}

/// Returns the messages that are not deleted, ordered by number.
pub fn fold(events: &[Value]) -> Vec<Shown> {
    let mut rows = Vec::<Row>::new();
    for event in events {
        if let Some(of) = event["of"].as_u64() {
            let Some(Row { shown, .. }) = rows.iter_mut().find(|row| row.versions.contains(&of)) else { continue };
            match event["event"].as_str() {
                Some("edited" | "edit") => shown.text = text(event),
                Some("reacted" | "react") => shown.has_reaction = true,
                Some("pinned" | "pin") => shown.is_pinned = true,
                // A deletion is ignored, because the server itself has to withhold the text.
                _ => {}
            }
        } else if let Some(seq @ 1..) = event["seq"].as_u64() {
            let key = string(event, &["key", "sequence_id"]);
            let replaced = rows.iter().position(|row| !key.is_empty() && row.keys.contains(&key));
            let mut row = replaced.map(|at| rows.remove(at)).unwrap_or_default();
            let id = event["lamport"].as_u64().map_or_else(|| string(event, &["id"]), |id| format!("{id:012}"));
            row.keys.extend([key, id]);
            row.versions.push(seq);
            let file = event["attachment"]["name"].as_str().map(String::from);
            row.shown = Shown { seq, user: string(event, &["user"]), text: text(event), file, ..row.shown };
            rows.push(row);
        }
    }
    let mut shown = Vec::from_iter(rows.into_iter().map(|row| row.shown).filter(|shown| shown.text != "(deleted)"));
    shown.sort();
    shown
}
