//! Describes the commands about files for a dump of the log.

use super::fields::{FieldValue, Fields};
use crate::chat::{LeaderFileCommand, ServerFileCommand};
use crate::model::Attachment;
use crate::types::FileId;

fn entry(name: &str) -> Fields {
    Fields::new().text("entry", name)
}

fn ids(files: &[FileId]) -> FieldValue {
    FieldValue::Rows(files.iter().map(|file| Fields::new().number("file_id", file.0)).collect())
}

/// Describes an attachment. The names `file` and `bytes` are taken by the record.
pub(super) fn attachment(attachment: &Attachment) -> Fields {
    Fields::new()
        .number("file_id", attachment.id.0)
        .text("file_name", &attachment.name)
        .number("size", attachment.size)
        .text("media_type", &attachment.media_type)
}

pub(super) fn server_command(command: &ServerFileCommand) -> Fields {
    match command {
        ServerFileCommand::Stored { directory, copies } => {
            let copies = copies.iter().map(|(file, content)| {
                Fields::new().number("file_id", file.0).number("size", content.size).hex("hash", &content.hash.0)
            });
            let fields = entry("files-stored").hex("directory", &directory.0.to_be_bytes());
            fields.with("files", FieldValue::Rows(copies.collect()))
        }
        ServerFileCommand::Lost { directory, files } => {
            entry("files-lost").hex("directory", &directory.0.to_be_bytes()).with("files", ids(files))
        }
        ServerFileCommand::Touch { files } => entry("touch-files").with("files", ids(files)),
        ServerFileCommand::Bind { session, receiver: (server, _, boot) } => {
            entry("bind-uploads").number("session", session.0).text("server", server.as_str()).number("boot", boot.0)
        }
    }
}

pub(super) fn leader_command(command: &LeaderFileCommand) -> Fields {
    match command {
        LeaderFileCommand::Limits(limits) => {
            let fields = entry("file-limits")
                .number("size_max", limits.size_max)
                .number("user_quota", limits.user_quota)
                .number("total_quota", limits.total_quota)
                .number("upload_timeout_ms", limits.upload_timeout.as_ms());
            limits.retention.iter().fold(fields, |fields, retention| fields.number("retention_ms", retention.as_ms()))
        }
        LeaderFileCommand::Durable { as_of, files } => {
            entry("files-durable").number("as_of", as_of.0).with("files", ids(files))
        }
        LeaderFileCommand::Remove { files } => entry("remove-files").with("files", ids(files)),
        LeaderFileCommand::Expire => entry("expire-files"),
        LeaderFileCommand::Abandon { receiver: (server, _, boot) } => {
            entry("abandon-uploads").text("server", server.as_str()).number("boot", boot.0)
        }
        LeaderFileCommand::ForgetHolder { directory } => {
            entry("forget-holder").hex("directory", &directory.0.to_be_bytes())
        }
    }
}
