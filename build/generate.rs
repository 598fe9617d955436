//! Generates the web UI's script, style sheet and emoji names. It is a part of `build.rs`, not of the library.

use std::io::Write;
use std::path::Path;

#[path = "bundle.rs"]
mod bundle;
#[path = "definitions.rs"]
mod definitions;

pub(crate) use definitions::{types, util};

/// The module of `src/web` whose source is generated.
const DEFINITIONS: &str = "base/definitions.js";

/// The style sheets in `src/web/styles`, in the order of the cascade.
const STYLES: [&str; 10] =
    ["base", "sidebar", "room", "messages", "composer", "files", "panels", "dialogs", "settings", "cluster"];

/// Returns each file, its compressed form, and the name under which it is served. `read` returns a file of `src/web`.
pub fn files(read: &dyn Fn(&Path) -> Result<String, String>) -> Result<Vec<(String, Vec<u8>)>, String> {
    let style: Result<String, _> = STYLES.iter().map(|name| read(format!("styles/{name}.css").as_ref())).collect();
    let style = style.map(|text| bundle::without_comment_lines(&text));
    let module = |path: &Path| if path == Path::new(DEFINITIONS) { Ok(definitions::module()) } else { read(path) };
    let sources =
        [("main", "js", bundle::bundle("main.js", &module)?), ("style", "css", style?), ("emoji", "json", emoji())];
    let mut files = Vec::new();
    for (stem, extension, text) in sources {
        let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::best());
        let compressed = gzip.write_all(text.as_bytes()).and_then(|()| gzip.finish()).map_err(|it| it.to_string())?;
        let mut checksum = flate2::Crc::new();
        checksum.update(text.as_bytes());
        let name = format!("{stem}.{:08x}.{extension}", checksum.sum());
        let forms = [("", text.into_bytes()), (".gz", compressed), (".name", name.into_bytes())];
        files.extend(forms.map(|(suffix, bytes)| (format!("{stem}.{extension}{suffix}"), bytes)));
    }
    Ok(files)
}

/// Lists each emoji with its description and its shortcodes. None of them has a character that JSON must escape.
fn emoji() -> String {
    let row = |emoji: &emojis::Emoji| {
        let fields = [emoji.as_str(), emoji.name()].into_iter().chain(emoji.shortcodes());
        format!("[\"{}\"]", Vec::from_iter(fields).join("\",\""))
    };
    format!("[{}]", Vec::from_iter(emojis::iter().map(row)).join(","))
}
