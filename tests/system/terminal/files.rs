//! Tests the list of a user's files in the chat.

use super::member;
use crate::support::cluster::{Cluster, Options};

#[test]
fn a_file_is_deleted_from_the_list() {
    let cluster = Cluster::start(Options::default());
    let mut ann = member(&cluster, "ann", "server1");
    let path = cluster.path("a.log");
    std::fs::write(&path, "12345").unwrap();
    ann.enter(&format!("/upload {}", path.display()));
    ann.expect_text("[file: a.log");
    ann.enter("/files");
    let line = ann.expect_text("5 B  a.log (message 1 in lobby)");
    let id = line.split_whitespace().nth(1).unwrap();
    ann.expect_text("you use 5 B of 2 GiB for 1 file");
    ann.enter(&format!("/files delete {id} 99999"));
    ann.expect_text("no listed file has the ID 99999");
    ann.enter(&format!("/files delete {id}"));
    ann.expect_text("you deleted a.log in lobby");
    ann.enter("/files");
    ann.expect_text("you use 0 B of 2 GiB for 0 files");
}
