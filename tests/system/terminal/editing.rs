//! Tests the input line, the keys around it, and the first screens of help.

use super::{cluster_with_room, start_chat};
use crate::support::environment::isolated;
use crate::support::terminal::{SMALL, STANDARD, Size, Terminal};

/// Starts a shell in which `$CHAT` is a chat with no reachable server.
fn shell(size: Size) -> Terminal {
    let mut command = isolated("bash");
    command.args(["--norc", "-i"]).env("TERM", "xterm").env("PS1", "$ ").env("HISTFILE", "/dev/null");
    let shell = Terminal::with_size(command.env("PROGRAM", env!("CARGO_BIN_EXE_syncnet")), size);
    shell.expect_text("$");
    shell
}

const CHAT: &str = "\"$PROGRAM\" -s 127.0.0.1:1 -u ann\r";

#[test]
fn keys_that_follow_the_end_of_the_chat_reach_the_shell() {
    let mut shell = shell(STANDARD);
    for (n, end) in ["/quit\r", "\x04", "\x03\x03", "\x1a"].into_iter().enumerate() {
        shell.send_keys(CHAT);
        shell.wait_until("the chat has started", |shell| shell.cursor_row() == "lobby (offline)>");
        shell.send_keys(format!("{end}echo shell$((40 + {n}))\r"));
        shell.expect_text(&format!("shell4{n}"));
    }
    shell.send_keys("kill -KILL %1\r");
    assert_eq!(shell.count("pending"), 0, "a command of the shell was queued as a message: {shell:?}");
}

#[test]
fn keys_that_follow_ctrl_c_start_a_new_line() {
    let mut shell = shell(STANDARD);
    shell.send_keys(CHAT);
    shell.expect_text("the address comes from -s");
    shell.send_keys("never mind\x03keep this\x01\x04\x04\x05!");
    shell.expect_prompt("ep this!");
    shell.send_keys("\r");
    shell.enter("/quit");
    shell.expect_text("not sent yet: \"ep this!\"");
    shell.enter_last("/quit");
    shell.expect_text("unacknowledged messages: 1");
}

#[test]
fn a_resize_keeps_the_input_and_the_lines_above_it() {
    let mut shell = shell(STANDARD);
    shell.send_keys(CHAT);
    shell.expect_text("by default");
    let words = Vec::from_iter((10..50).map(|n| format!("w{n}")));
    shell.send_keys(words.join(" "));
    for size in [STANDARD, SMALL, Size { columns: 120, rows: 30 }, Size { columns: 33, rows: 20 }, STANDARD] {
        shell.resize(size);
        shell.wait_until(&format!("the input is drawn for {size:?}"), |shell| {
            let rows = shell.rows();
            let input = &rows[rows.iter().position(|row| row.starts_with("lobby (offline)>")).unwrap_or(0)..];
            let text = String::from_iter(input.iter().flat_map(|row| row.split_whitespace()));
            text == format!("lobby(offline)>{}", words.concat())
                && input[0].len() + 2 >= size.columns.into()
                && input[0].len() < size.columns.into()
        });
        assert_eq!(shell.count("by default"), 1, "{size:?}: {shell:?}");
    }
}

#[test]
fn messages_arrive_during_a_search_and_after_an_ambiguous_tab() {
    let cluster = cluster_with_room();
    let mut ann = start_chat(&cluster, "ann", &["ops"]);
    ann.enter("an earlier line");
    for (keys, shown, text) in [("\x12earl", "(reverse-i-search)", "first"), ("\x07/re\t", "/react  /remind", "second")]
    {
        ann.send_keys(keys);
        ann.expect_text(shown);
        cluster.syncnet(&["send", "-u", "bob", "ops", text], "").code(0);
        ann.expect_text(&format!("bob: {text}"));
    }
    ann.expect_prompt("/re");
}

#[test]
fn the_first_screen_of_help_fits_and_says_how_to_get_the_rest() {
    let mut shell = shell(STANDARD);
    shell.send_keys("\"$PROGRAM\" send --help\r");
    shell.expect_text("More: syncnet send --help all");
    assert!(shell.screen().iter().any(|row| row.starts_with("syncnet send: ")), "{shell:?}");
    shell.send_keys("\"$PROGRAM\" send --help all\r");
    shell.expect_text("Exit codes:");
    shell.send_keys(CHAT);
    shell.expect_text("by default");
    shell.enter("/help");
    shell.expect_text("/help all describes");
    assert!(shell.screen().iter().any(|row| row == "lobby (offline)> /help"), "{shell:?}");
    shell.enter_last("/quit");
}
