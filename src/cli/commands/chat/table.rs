//! The slash commands of the terminal client and the web UI. `build.rs` compiles this file too, so it imports nothing.

pub(crate) struct SlashCommand {
    pub name: &'static str,
    pub terminal: Usage,
    #[allow(dead_code, reason = "only build.rs reads it")]
    pub web_ui: Usage,
}

#[derive(Clone, Copy)]
pub(crate) struct Usage {
    /// Optional arguments are in brackets. Each is one word, unless it is among [`OPEN_ENDED`].
    pub arguments: &'static str,
    pub description: &'static str,
}

/// The arguments that can have any number of words. The command's own parser checks those.
const OPEN_ENDED: [&str; 7] = ["TEXT", "WORDS", "...", "ACTION", "TIME", "DIR", "RECIPIENT"];

/// The commands that reject unexpected words themselves, with advice for the likely mistake.
const SELF_CHECKING: [&str; 2] = ["delete", "upload"];

const fn command(name: &'static str, arguments: &'static str, description: &'static str) -> SlashCommand {
    let usage = Usage { arguments, description };
    SlashCommand { name, terminal: usage, web_ui: usage }
}

impl SlashCommand {
    /// Returns how many words may follow the command in one of its usages, or `None` for any number.
    pub fn words_max(&self, usage: Usage) -> Option<usize> {
        let is_open = SELF_CHECKING.contains(&self.name) || OPEN_ENDED.iter().any(|it| usage.arguments.contains(it));
        (!is_open).then(|| usage.arguments.split_whitespace().count())
    }

    /// Sets another usage for the web UI, where the command works differently or its help has more space.
    const fn in_web_ui(self, arguments: &'static str, description: &'static str) -> SlashCommand {
        SlashCommand { web_ui: Usage { arguments, description }, ..self }
    }
}

/// In the order of `/help`. Both clients must handle every command.
pub(crate) const COMMANDS: &[SlashCommand] = &[
    command("create", "ROOM", "Create a room and join it").in_web_ui("ROOM", "Create a public room and open it"),
    command("join", "ROOM", "Join a room, or switch to one you have joined")
        .in_web_ui("ROOM", "Open a room, and join it if you have left it"),
    command("private", "ROOM", "Create a private room, visible only to its members")
        .in_web_ui("ROOM", "Create a private room and open it"),
    command("leave", "[ROOM]", "Leave a room"),
    command("rooms", "", "List rooms"),
    command("users", "", "List the users who have an account").in_web_ui("", "List all users"),
    command("who", "[ROOM]", "List the users in a room"),
    command("whereami", "", "Show your name, room and server"),
    command("history", "[N|#N]", "Show N messages, or those near #N; /history more goes back")
        .in_web_ui("[N|#N]", "Go back N messages (default: 20), or with #N to message number N"),
    command("since", "[TIME]", "Show unread messages, or all since TIME (10m, 4:00)")
        .in_web_ui("[TIME]", "Go to the first unread message, or to a time such as 10m or 4:00"),
    command("search", "WORDS", "Search messages, as in /search disk in:ops after:2h")
        .in_web_ui("WORDS", "Search all rooms"),
    command("msg", "NAME [TEXT]", "Send a direct message; without TEXT, open the conversation")
        .in_web_ui("NAME[,NAME] [TEXT]", "Send a direct message; without TEXT, open the conversation"),
    command("me", "TEXT", "Say what you are doing, as in /me restarts db1"),
    command("edit", "TEXT", "Edit your last message"),
    command("undo", "[WORDS|#N]", "Delete your last message, the one with WORDS, or number N")
        .in_web_ui("[WORDS]", "Delete your last message, or the one that contains WORDS"),
    command("reply", "TEXT", "Reply to the last message from another user"),
    command("reply-to", "WORDS TEXT", "Reply to the message matching a word or \"quoted words\""),
    command("thread", "[WORDS]", "Show a message and its replies"),
    command("pin", "[WORDS]", "Pin the last message, or the one matching WORDS"),
    command("unpin", "[WORDS]", "Unpin a message"),
    command("pins", "", "List the room's pinned messages"),
    command("react", "EMOJI [WORDS]", "Add or remove a reaction"),
    command("remind", "TIME [WORDS]", "Repeat a message every TIME until someone acknowledges it").in_web_ui(
        "TIME [WORDS]",
        "Repeat the message that contains WORDS every TIME (1m to 24h) until it is acknowledged",
    ),
    command("upload", "PATH [TEXT]", "Post a file; quote a PATH that has spaces")
        .in_web_ui("", "Choose files to attach"),
    command("download", "[N] [DIR]", "Save file number N, or the last one shown")
        .in_web_ui("[WORDS]", "Save the last file, or the one whose name contains WORDS"),
    command("cancel", "", "Cancel your uploads and downloads"),
    command("files", "[ACTION]", "List your uploads, or delete one with /files delete ID")
        .in_web_ui("", "List and delete your files"),
    command("alerts", "", "List the open alerts of all rooms")
        .in_web_ui("", "List the open alerts of all rooms, numbered for use in other commands"),
    command("take", "[N|WORDS]", "Acknowledge an alert or a message; /take 1 8h snoozes one").in_web_ui(
        "[N|WORDS] [TIME]",
        "Acknowledge alert N, or the alert or message with WORDS; a TIME such as 8h snoozes it",
    ),
    command("ack", "[N|WORDS]", "Acknowledge an alert or a message; same as /take")
        .in_web_ui("[N|WORDS] [TIME]", "Acknowledge an alert or a message, as /take does"),
    command("release", "[N|WORDS]", "Undo your acknowledgment, so that an alert pages again"),
    command("done", "[N|WORDS]", "Mark alert N, or the alert or message with WORDS, as done"),
    command("settle", "[N|WORDS]", "Same as /done"),
    command("done-all", "ROOM", "Mark all open alerts of a room as done"),
    command("inbox", "", "Show your latest mentions, direct messages and alerts").in_web_ui("", "Open your inbox"),
    command("notify", "[LEVEL]", "Set what notifies you: all, mentions, left, muted, default").in_web_ui(
        "[all|mentions|muted|left|default]",
        "Choose which of the room’s messages notify you; left means only mentions of your name",
    ),
    command("mute", "", "Silence the room, and hide it while you are in another")
        .in_web_ui("", "Silence the room, as /notify muted does"),
    command("unmute", "", "Undo /mute; same as /notify default").in_web_ui("", "Undo /mute, as /notify default does"),
    command("escalate", "TIME NAME", "Page more users over time, as in /escalate 5m ann, 15m bob").in_web_ui(
        "[TIME NAME...|off]",
        "Show or set who is paged if no one acknowledges an alert, as in /escalate 5m ann, 15m bob",
    ),
    command("oncall", "[NAME...]", "Show or replace the users on call; /oncall off clears it")
        .in_web_ui("[NAME...|off]", "Show or set whom @oncall notifies in the room"),
    command("rotation", "[NAME...]", "Show or set shifts, as in /rotation ann bob daily 09:00").in_web_ui(
        "[NAME... weekly DAY TIME [ZONE]|NAME... daily TIME [ZONE]|off]",
        "Show or set who is on call in turn, as in /rotation ann bob weekly mon 09:00",
    ),
    command("override", "NAME TIMES", "Put NAME on call for a while, as in /override bob on sat").in_web_ui(
        "NAME... on DAY|NAME... [from TIME] to TIME|remove N",
        "Put users on call in place of the scheduled user, as in /override bob on sat",
    ),
    command("paging", "[ACTION]", "Show or set which alerts ring, as in /paging threshold 4").in_web_ui(
        "[threshold N|take TIME|take off]",
        "Show or set which alerts ring, and when acknowledgments expire",
    ),
    command("destinations", "", "List where your inbox is sent, with the last results"),
    command("destination", "ACTION", "Add, test or remove a phone or service that notifies you").in_web_ui(
        "add ENDPOINT [RECIPIENT] [duty] [take] [resolved] [priority N]|test N [emergency]|remove N",
        "Add, test or remove a phone or service that gets your notifications",
    ),
    command("monitors", "", "List the job monitors of all rooms"),
    command("monitor", "NAME ACTION", "Alert if job NAME is late, as in /monitor backup 24h").in_web_ui(
        "NAME EVERY [GRACE]|CRON [ZONE] [GRACE]|pause|resume|remove|senders USER...",
        "Get an alert if a job is late, as in /monitor backup 24h or /monitor backup 0 3 * * 1-5",
    ),
    command("topic", "[TEXT]", "Show or set the room's topic"),
    command("invite", "NAME", "Add a user to the room"),
    command("set", "NAME ROLE", "Set a role: owner, moderator, member, muted or banned")
        .in_web_ui("NAME owner|moderator|member|muted|banned", "Set a user’s role"),
    command("remove", "NAME", "Remove a user from the room"),
    command("rename", "ROOM", "Rename the room"),
    command("archive", "", "Make the current room read-only"),
    command("reopen", "[WORDS]", "Unarchive the room, or reopen the alert containing WORDS")
        .in_web_ui("[WORDS]", "Reopen the closed alert that contains WORDS, or without WORDS, unarchive the room"),
    command("delete", "ROOM", "Delete the room and all its messages")
        .in_web_ui("ROOM", "Delete the open room and all its messages"),
    command("name", "NAME", "Change your name"),
    command("ping", "", "Measure the round-trip time to the server")
        .in_web_ui("", "Show the round-trip time to the server"),
    command("status", "", "Show server status").in_web_ui("", "Open the cluster view"),
    command("help", "[COMMAND|all]", "Show an overview, one command, or all commands")
        .in_web_ui("[COMMAND]", "List the commands, or describe one"),
    command("quit", "", "Exit (or press Ctrl-D, or Ctrl-C twice)").in_web_ui("", "See how to leave the web UI"),
];

/// The last entry of `/help`.
pub(crate) const ESCAPE: SlashCommand = command("/TEXT", "", "Send a message that starts with a slash");

/// Names that the help does not list, each with its command.
pub(crate) const ALIASES: [(&str, &str); 14] = [
    ("j", "join"),
    ("part", "leave"),
    ("list", "rooms"),
    ("names", "who"),
    ("m", "msg"),
    ("q", "msg"),
    ("query", "msg"),
    ("tell", "msg"),
    ("dm", "msg"),
    ("t", "topic"),
    ("nick", "name"),
    ("h", "help"),
    ("?", "help"),
    ("exit", "quit"),
];

/// The first command of each group in [`COMMANDS`], the group's title, and an example.
pub(crate) const GROUPS: [(&str, &str, &str); 9] = [
    ("create", "Rooms", "/join ops"),
    ("history", "History", "/search disk in:ops after:2h"),
    ("msg", "Messages", "/reply-to deploy it is done"),
    ("upload", "Files", "/download"),
    ("alerts", "Alerts", "/take disk"),
    ("inbox", "Notifications", "/oncall ann bob"),
    ("monitors", "Job monitors", "/monitor backup 24h 1h"),
    ("topic", "Room settings", "/set bob moderator"),
    ("name", "Other", "/help remind"),
];

/// Default number of messages for `/history`.
pub(crate) const HISTORY_DEFAULT: u32 = 20;
