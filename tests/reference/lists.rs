//! Formats the error codes, the main limits and the simulator's tolerances for the pages that list them.

#[allow(dead_code)]
#[path = "../simulator/sim/tolerances.rs"]
mod tolerances;

use syncnet::limits;
use syncnet::model::ErrorCode;

pub fn error_codes() -> String {
    let codes = (0..).map(ErrorCode::from).take_while(|code| !matches!(code, ErrorCode::Other(_)));
    let names = Vec::from_iter(codes.map(ErrorCode::name));
    Vec::from_iter(names.chunks(5).map(|line| line.join(", "))).join(",\n") + ".\n"
}

pub fn tolerances() -> String {
    let row = |it: &tolerances::Tolerance| format!("| `{it:?}` | {} | {} |\n", it.description(), it.limit());
    format!(
        "\n| Tolerance | What a user could see | Limit |\n|---|---|---|\n{}\n",
        String::from_iter(tolerances::Tolerance::ALL.iter().map(row))
    )
}

pub fn main_limits() -> String {
    let rows: &[(&str, &str, &[usize])] = &[
        (
            "Message",
            "{} KiB by default, up to {} KiB (`message_size_max`)",
            &[limits::MESSAGE_BYTES_DEFAULT >> 10, limits::MESSAGE_BYTES_CEILING >> 10],
        ),
        ("User name", "{} bytes", &[limits::NAME_BYTES_MAX]),
        ("Room name", "{} bytes", &[limits::ROOM_NAME_BYTES_MAX]),
        ("Rooms", "{} (`limits.rooms`), including archived rooms and direct conversations", &[limits::ROOMS_MAX]),
        (
            "Rooms that one remote user has created",
            "{} (`limits.rooms_per_user`); a quarter of that without an account",
            &[4 * limits::ROOMS_PER_ORIGIN_MAX as usize],
        ),
        ("Sessions", "{}; {} per remote user", &[limits::SESSIONS_MAX, limits::SESSIONS_PER_ORIGIN_MAX as usize]),
        ("Accounts", "{} (`limits.accounts`), including team integrations", &[limits::ACCOUNTS_MAX]),
        (
            "Login keys of an account",
            "{}; a further login logs out the device that connected least recently",
            &[limits::KEYS_PER_ACCOUNT_MAX],
        ),
        ("Rooms that a session can join", "{}", &[limits::ROOMS_PER_SESSION_MAX]),
        ("Idempotency keys", "{}", &[limits::IDEMPOTENCY_KEYS_MAX]),
        ("File descriptors", "{} are reserved; the rest serve clients", &[limits::DESCRIPTORS_RESERVED]),
        ("HTTP headers", "{} KiB, {} headers", &[limits::HTTP_HEAD_BYTES_MAX >> 10, limits::HTTP_HEADERS_MAX]),
        ("HTTP body", "{} MiB, except for files and webhooks", &[limits::HTTP_BODY_BYTES_MAX >> 20]),
    ];
    let rows = rows.iter().map(|(item, text, values)| {
        let text = values.iter().fold(text.to_string(), |text, value| text.replacen("{}", &with_commas(*value), 1));
        format!("| {item} | {text} |\n")
    });
    format!("\n| Item | Limit |\n|---|---|\n{}\n", String::from_iter(rows))
}

fn with_commas(number: usize) -> String {
    if number < 1000 { number.to_string() } else { format!("{},{:03}", with_commas(number / 1000), number % 1000) }
}
