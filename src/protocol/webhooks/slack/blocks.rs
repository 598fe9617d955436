//! Converts the blocks of Slack's Block Kit to text.

use super::builder::NoticeBuilder;
use super::markup;
use crate::protocol::json::Json;
use crate::protocol::webhooks::payload::{first, scalar, text};

/// Appends a block or one of its elements. The JSON parser's depth limit bounds the recursion.
pub fn block(builder: &mut NoticeBuilder, json: Json<'_>) {
    match text(json, "type") {
        "header" => {
            let title = text_of(json.get("text"));
            if !builder.set_title(&title) {
                builder.add_text(&title);
            }
        }
        "section" => {
            for part in std::iter::once(json.get("text")).chain(builder.parts.of(json.get("fields"))) {
                section(builder, &text_of(part));
            }
            block(builder, json.get("accessory"));
        }
        // The images of a context are icons.
        "context" => {
            for element in builder.parts.of(json.get("elements")) {
                builder.add_text(&text_of(element));
                builder.add_text(text(element, "alt_text"));
            }
        }
        "rich_text" => builder.add_collected(&rich(builder, json)),
        "table" => {
            for row in builder.parts.of(json.get("rows")) {
                let cells: Vec<String> =
                    builder.parts.of(row).map(|cell| rich(builder, cell).trim().replace('\n', " ")).collect();
                builder.add_collected(&cells.join(" | "));
            }
        }
        "image" => {
            builder.add_image(first(json, &["title.text", "alt_text"]), first(json, &["image_url", "slack_file.url"]))
        }
        "video" => {
            builder.add_image(first(json, &["title.text", "alt_text"]), first(json, &["title_url", "video_url"]));
            builder.add_text(text(json, "description.text"));
        }
        "button" => builder.add_button(&text_of(json.get("text")), text(json, "url")),
        "overflow" => {
            builder
                .parts
                .of(json.get("options"))
                .for_each(|option| builder.add_button(text(option, "text.text"), text(option, "url")));
        }
        "" if !json.is_object() => {}
        // `markdown`, `actions`, and kinds of blocks that Slack adds later.
        _ => {
            for name in ["title", "label", "subtitle", "text", "body"] {
                builder.add_text(&text_of(json.get(name)));
            }
            builder
                .parts
                .of(json.get("elements"))
                .chain(builder.parts.of(json.get("actions")))
                .for_each(|element| block(builder, element));
        }
    }
}

/// Returns the markup of a text object, for which scripts also send a bare value.
fn text_of(json: Json<'_>) -> String {
    if json.is_object() { scalar(json, "text") } else { json.to_text().into_owned() }
}

fn rich(builder: &NoticeBuilder, json: Json<'_>) -> String {
    let mut markup = json.to_text().into_owned();
    markup::rich(json, &builder.parts, &mut markup);
    markup
}

/// Appends a section. If its first line is bold, as in `*Status*` followed by `down`, it is a name-value field.
fn section(builder: &mut NoticeBuilder, markup: &str) {
    match markup.split_once('\n') {
        Some((name, value)) if name.len() > 2 && name.starts_with('*') && name.trim_end().ends_with('*') => {
            builder.add_field(name, value);
        }
        _ => builder.add_text(markup),
    }
}
