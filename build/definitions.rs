//! Generates the web UI's copy of the commands, limits, units and warnings. It is a part of `build.rs`, not of the library.
//!
//! It compiles the library's own files, and uses no other crate, so that `rustc` alone can build it. The crate root must
//! import `types` and `util`, because the limits refer to them.

#![allow(dead_code, unused_imports, reason = "the web UI needs only a part of the library's files")]

/// Replaces the macro that adds the aliases of earlier releases to a module.
macro_rules! released_paths {
    ($module:ident) => {};
}

#[path = "../src/limits/mod.rs"]
mod limits;
#[path = "../src/cli/commands/chat/table.rs"]
mod table;
#[path = "../src/model/warnings.rs"]
mod warnings;

#[path = "../src/util"]
pub(crate) mod util {
    pub(crate) mod quantity;
    pub(crate) mod table_size;
}

pub(crate) mod types {
    pub(crate) use tick::Span;

    pub(crate) mod tick {
        /// Microseconds. It replaces the library's type, which needs serde.
        #[derive(Clone, Copy)]
        pub(crate) struct Span(pub u64);

        impl Span {
            pub(crate) const fn from_ms(ms: u64) -> Span {
                Span(ms * 1000)
            }

            pub(crate) const fn times(self, n: u64) -> Span {
                Span(self.0 * n)
            }

            pub(crate) const fn plus(self, other: Span) -> Span {
                Span(self.0 + other.0)
            }
        }
    }
}

/// A value that can be written as a JavaScript literal.
trait Literal {
    fn literal(&self) -> String;
}

/// The debug format of numbers and strings is valid JavaScript.
macro_rules! debug_literals {
    ($($type:ty),*) => {
        $(impl Literal for $type {
            fn literal(&self) -> String {
                format!("{self:?}")
            }
        })*
    };
}
debug_literals!(u8, u32, u64, usize, &str);

impl Literal for types::Span {
    fn literal(&self) -> String {
        (self.0 / 1000).literal()
    }
}

impl<T: Literal> Literal for (T, T) {
    fn literal(&self) -> String {
        object([("min", self.0.literal()), ("max", self.1.literal())])
    }
}

fn object(fields: impl IntoIterator<Item = (&'static str, String)>) -> String {
    let fields = Vec::from_iter(fields.into_iter().map(|(name, value)| format!("{name:?}: {value}")));
    format!("{{ {} }}", fields.join(", "))
}

/// Formats constants of a module as an object. It is frozen, so that the type checker rejects unknown names.
macro_rules! constants {
    ($module:ident, $($name:ident),* $(,)?) => {
        format!("Object.freeze({})", object([$((stringify!($name), $module::$name.literal())),*]))
    };
}

fn exported_limits() -> String {
    constants!(
        limits,
        CLIENT_HISTORY_MARKS_MAX,
        CLIENT_REBALANCE_TOLERANCE,
        CLUSTER_HISTORY_SPAN,
        DIRECT_PARTICIPANTS_MAX,
        ESCALATION_DELAY_RANGE,
        ESCALATION_STEPS_MAX,
        ESCALATION_USERS_MAX,
        FILE_PIECE_BYTES,
        FILE_READS_PER_CLIENT_MAX,
        FILE_WINDOW_BYTES,
        FULL_NAME_BYTES_MAX,
        KEY_LABEL_BYTES_MAX,
        MEMBER_CHANGE_PATIENCE,
        MESSAGES_PER_PAGE,
        READ_REPLIES_MAX,
        NOTIFIED_MAX,
        MESSAGE_BYTES_DEFAULT,
        MONITOR_PERIOD_RANGE,
        NAME_BYTES_MAX,
        PASSWORD_BYTES,
        PROFILES_MAX,
        QUIET_PRIORITY_MAX,
        REACTION_BYTES_MAX,
        RECIPIENT_BYTES_MAX,
        REMINDER_INTERVAL_RANGE,
        ROOM_NAME_BYTES_MAX,
        ROTATION_USERS_MAX,
        SESSION_EXPIRY_DEFAULT,
        TAKE_DURATION_RANGE,
        TOPIC_BYTES_MAX
    )
}

/// Returns the source of the JavaScript module.
pub(crate) fn module() -> String {
    let usage = |usage: table::Usage| format!("{:?}", [usage.arguments, usage.description]);
    let commands = object(table::COMMANDS.iter().map(|command| (command.name, usage(command.web_ui))));
    let words_max = table::COMMANDS.iter().filter_map(|it| Some((it.name, it.words_max(it.web_ui)?.to_string())));
    let aliases = object(table::ALIASES.map(|(alias, name)| (alias, name.literal())));
    let groups = table::GROUPS.map(<[&str; 3]>::from);
    let units = util::quantity::DURATION_UNITS.map(|(names, ms)| format!("{{ names: {names:?}, ms: {ms} }}"));
    let exports = [
        ("COMMANDS", commands),
        ("ALIASES", format!("/** @type {{Record<string, keyof typeof COMMANDS>}} */ ({aliases})")),
        (
            "WORDS_MAX",
            format!("/** @type {{Partial<Record<keyof typeof COMMANDS, number>>}} */ ({})", object(words_max)),
        ),
        ("GROUPS", format!("/** @type {{const}} */ ({groups:?})")),
        ("ESCAPE_HELP", format!("[\"/{}\", {:?}]", table::ESCAPE.name, table::ESCAPE.web_ui.description)),
        ("HISTORY_DEFAULT", table::HISTORY_DEFAULT.literal()),
        ("DURATION_UNITS", format!("[{}]", units.join(", "))),
        ("LIMITS", exported_limits()),
        (
            "WARNINGS",
            constants!(warnings, NO_DESTINATION, NO_ONE_ON_CALL, ON_CALL_SHADOWED, UNIT_M_ADVICE, UNIT_M_MEANING),
        ),
    ];
    exports.map(|(name, value)| format!("export const {name} = {value};\n")).concat()
}
