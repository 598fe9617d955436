//! Checks that the generated parts of the man pages and the manual are current, or rewrites them if `SYNCNET_UPDATE_DOCS`
//! is set.

use crate::support::generated::{check_file, check_list};
use crate::{commands, lists, man_pages, pages};

#[test]
fn generated_text_is_current() {
    for (path, tables) in man_pages() {
        for (name, list) in commands::lists(tables) {
            check_list(path, name, &list);
        }
    }
    check_list("man/syncnet.1", "chat-commands", &commands::chat_commands());
    check_list("man/syncnet-protocol.7", "error-codes", &lists::error_codes());
    check_list("docs/reference/limits.md", "limits", &lists::main_limits());
    check_list("docs/internals/test-models.md", "tolerances", &lists::tolerances());
    // These are converted from the man pages, so they come after the man pages' lists.
    for (file, text) in pages::all() {
        check_file(&format!("docs/reference/{file}"), &text);
    }
}
