//! Parses the arguments of `/take`, `/escalate`, `/oncall`, `/rotation`, `/override`, `/paging`, `/monitor` and `/destination`.
//! The web UI follows the same rules, and both pass the cases in `tests/cases/commands.json`.

use crate::chat::admission::check_alert_change;
use crate::cli::args::alerts::{override_change, paging_change, rotation_change, user};
use crate::model::{
    AlertChange, CronSchedule, DEFAULT_DESTINATION_PRIORITY, DestinationId, DestinationOptions, DestinationRequest,
    MonitorChange, Name, Target, parse_duration, split_names,
};
use crate::types::Span;

const ESCALATE_USAGE: &str = "usage: /escalate TIME NAME..., with up to five steps and a repeat, as in 5m ann, 15m bob, repeat 15m; or /escalate off";
const MONITOR_USAGE: &str = "usage: /monitor NAME EVERY [GRACE], as in /monitor backup 24h 1h; or NAME CRON [ZONE] [GRACE], as in \
     /monitor backup 0 3 * * 1-5; or NAME pause|resume|remove; or NAME senders USER...|all";

fn duration_ms(word: &str) -> Option<u64> {
    parse_duration(word).map(|span| span.as_ms())
}

/// Applies the server's checks, so that a mistake is reported even without a quorum.
fn checked(change: AlertChange) -> Result<AlertChange, String> {
    check_alert_change(&mut change.clone()).map(|()| change).map_err(|code| code.to_string())
}

/// A word that is a duration starts a step. A user with such a name, or with the name `repeat`, needs an `@`.
pub(super) fn escalation(arguments: &str) -> Result<AlertChange, String> {
    let (mut steps, mut repeat_ms) = (Vec::<(u64, Vec<Name>)>::new(), None);
    if arguments.eq_ignore_ascii_case("off") {
        return Ok(AlertChange::Escalation { steps, repeat_ms });
    }
    let words = split_names(arguments);
    let mut words = words.iter().map(String::as_str);
    while let Some(word) = words.next() {
        if word.eq_ignore_ascii_case("repeat") {
            repeat_ms =
                Some(words.next().and_then(duration_ms).filter(|_| words.next().is_none()).ok_or(ESCALATE_USAGE)?);
        } else if let Some(after_ms) = duration_ms(word) {
            steps.push((after_ms, Vec::new()));
        } else {
            steps.last_mut().ok_or(ESCALATE_USAGE)?.1.push(user(word));
        }
    }
    if steps.is_empty() || steps.iter().any(|(_, users)| users.is_empty()) {
        return Err(ESCALATE_USAGE.to_string());
    }
    checked(AlertChange::Escalation { steps, repeat_ms })
}

pub(super) fn on_call(arguments: &str) -> Result<AlertChange, String> {
    if arguments.eq_ignore_ascii_case("off") {
        return Ok(AlertChange::OnCall(Vec::new()));
    }
    let users: Vec<Name> = split_names(arguments).iter().map(|word| user(word)).collect();
    if users.is_empty() {
        Err("usage: /oncall NAME..., or /oncall off".to_string())
    } else {
        checked(AlertChange::OnCall(users))
    }
}

pub(super) fn rotation(arguments: &str) -> Result<AlertChange, String> {
    let usage = "usage: /rotation NAME... weekly DAY TIME [ZONE], as in /rotation ann bob weekly mon 09:00; or NAME... daily \
                 TIME [ZONE]; or off";
    checked(rotation_change(arguments).ok_or(usage)?)
}

pub(super) fn shift_override(arguments: &str) -> Result<AlertChange, String> {
    let usage =
        "usage: /override NAME... on DAY, as in /override bob on sat; or NAME... [from TIME] to TIME; or remove N";
    checked(override_change(arguments).ok_or(usage)?)
}

pub(super) fn paging(arguments: &str) -> Result<AlertChange, String> {
    checked(paging_change(arguments).ok_or("usage: /paging threshold 3|4|5, or /paging take TIME|off")?)
}

/// Splits the arguments of `/take` into the words that select an alert, and the duration at their end. Only after `for`
/// can the duration have several words, because a number before it would otherwise be ambiguous.
pub(super) fn split_duration(arguments: &str) -> (String, Option<Span>) {
    let words = Vec::from_iter(arguments.split_whitespace());
    let keyword = words.iter().rposition(|word| word.eq_ignore_ascii_case("for"));
    let after_keyword = keyword.and_then(|at| Some((&words[..at], parse_duration(&words[at + 1..].join(" "))?)));
    match after_keyword.or_else(|| words.split_last().and_then(|(last, rest)| Some((rest, parse_duration(last)?)))) {
        Some((selector, duration)) => (selector.join(" "), Some(duration)),
        None => (arguments.to_string(), None),
    }
}

pub(super) fn monitor(arguments: &str) -> Result<AlertChange, String> {
    let (name, rest) = arguments.split_once(char::is_whitespace).ok_or(MONITOR_USAGE)?;
    if let Some((word, list)) = rest.trim_start().split_once(char::is_whitespace)
        && word.eq_ignore_ascii_case("senders")
    {
        return checked(AlertChange::senders(name, list).ok_or(MONITOR_USAGE)?);
    }
    let words =
        Vec::from_iter(rest.split(|c: char| c.is_whitespace() || "\"'`".contains(c)).filter(|it| !it.is_empty()));
    let fields = if words.first().is_some_and(|word| word.starts_with('@')) { 1 } else { 5 };
    if let Some((expression, options)) = words.split_at_checked(fields) {
        return cron(name, &expression.join(" "), options);
    }
    let rest = rest.to_ascii_lowercase();
    let duration = |word| duration_ms(word).ok_or(MONITOR_USAGE);
    let change = match rest.split_whitespace().filter(|word| !["every", "grace"].contains(word)).collect::<Vec<_>>()[..]
    {
        ["pause"] => MonitorChange::Pause,
        ["resume"] => MonitorChange::Resume,
        ["remove"] => MonitorChange::Remove,
        // Only a period and a grace time in this order can be told apart without their keywords.
        _ if rest.trim_start().starts_with("grace") => return Err(MONITOR_USAGE.to_string()),
        [every] => MonitorChange::Schedule { every_ms: duration(every)?, grace_ms: None },
        [every, grace] => MonitorChange::Schedule { every_ms: duration(every)?, grace_ms: Some(duration(grace)?) },
        _ => return Err(MONITOR_USAGE.to_string()),
    };
    checked(AlertChange::Monitor(name.into(), change))
}

/// `options` are the zone and the grace time. Without a zone, that of the result is empty.
fn cron(name: &str, expression: &str, options: &[&str]) -> Result<AlertChange, String> {
    let is_keyword = |word: &str| word.eq_ignore_ascii_case("grace");
    let (zone, options) = match options {
        [zone, rest @ ..] if zone.starts_with(char::is_alphabetic) && !is_keyword(zone) => (*zone, rest),
        _ => ("", options),
    };
    let grace_ms = match options {
        [] => None,
        [keyword, grace] if is_keyword(keyword) => Some(duration_ms(grace).ok_or(MONITOR_USAGE)?),
        [grace] => Some(duration_ms(grace).ok_or(MONITOR_USAGE)?),
        _ => return Err(MONITOR_USAGE.to_string()),
    };
    let schedule = CronSchedule::new(expression, zone);
    schedule.checked().map_err(|error| error.text)?;
    checked(AlertChange::cron(name, schedule, grace_ms))
}

/// Parses the arguments of `/destination`.
pub(super) fn destination(arguments: &str) -> Option<DestinationRequest> {
    let words: Vec<&str> = arguments.split_whitespace().collect();
    let (action, rest) = words.split_first()?;
    Some(match (&*action.to_ascii_lowercase(), rest) {
        ("test", [id]) => DestinationRequest::Test(DestinationId(id.parse().ok()?)),
        ("test", [id, word]) if word.eq_ignore_ascii_case("emergency") => {
            DestinationRequest::test(DestinationId(id.parse().ok()?), true)
        }
        ("remove", [id]) => DestinationRequest::Remove(DestinationId(id.parse().ok()?)),
        ("add", [name, rest @ ..]) => {
            let is_flag = |word: &&str| ["duty", "resolved", "take"].iter().any(|flag| word.eq_ignore_ascii_case(flag));
            let (flags, rest): (Vec<&str>, Vec<&str>) = rest.iter().copied().partition(is_flag);
            let has = |flag| flags.iter().any(|word| word.eq_ignore_ascii_case(flag));
            let (recipient, priority) = match &rest[..] {
                [recipient @ .., word, n] if word.eq_ignore_ascii_case("priority") => (recipient, n.parse().ok()?),
                // A priority without its keyword must not become part of a phone number.
                [.., "1" | "2" | "3" | "4" | "5"] => return None,
                rest => (rest, DEFAULT_DESTINATION_PRIORITY),
            };
            DestinationRequest::add(
                Target::Endpoint { name: name.to_string(), recipient: recipient.join(" ") },
                DestinationOptions {
                    gets_resolutions: has("resolved"),
                    can_take: has("take"),
                    ..DestinationOptions::new(priority, has("duty"))
                },
            )
        }
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn request_json(request: DestinationRequest) -> Value {
        let (kind, destination) = match request {
            DestinationRequest::Add(Target::Endpoint { name, recipient }, priority) => {
                ("add_destination", json!({"endpoint": name, "recipient": recipient, "priority": priority}))
            }
            DestinationRequest::AddForDuty(Target::Endpoint { name, recipient }, priority) => (
                "add_destination",
                json!({"endpoint": name, "recipient": recipient, "priority": priority, "duty": true}),
            ),
            DestinationRequest::AddWithOptions(Target::Endpoint { name, recipient }, options) => {
                let DestinationOptions { priority, is_for_duty, gets_resolutions, can_take } = options;
                let mut destination = json!({"endpoint": name, "recipient": recipient, "priority": priority});
                for (flag, _) in
                    [("duty", is_for_duty), ("resolved", gets_resolutions), ("take", can_take)].iter().filter(|it| it.1)
                {
                    destination[flag] = json!(true);
                }
                ("add_destination", destination)
            }
            DestinationRequest::TestEmergency(id) => {
                return json!({"type": "test_destination", "destination": id, "emergency": true});
            }
            DestinationRequest::Test(id) => ("test_destination", json!(id)),
            DestinationRequest::Remove(id) => ("remove_destination", json!(id)),
            other => panic!("{other:?}"),
        };
        json!({"type": kind, "destination": destination})
    }

    #[test]
    fn passes_the_shared_cases() {
        let cases: Value = serde_json::from_str(include_str!("../../../../tests/cases/commands.json")).unwrap();
        let names = |users: &[Name]| json!(Vec::from_iter(users.iter().map(|user| &*user.shown)));
        for case in cases["alert_settings"].as_array().unwrap() {
            let (command, arguments) = case[0].as_str().unwrap().split_once(' ').unwrap();
            let parse = match command {
                "/destination" => {
                    assert_eq!(destination(arguments).map_or(Value::Null, request_json), case[1], "{case}");
                    continue;
                }
                "/escalate" => escalation,
                "/oncall" => on_call,
                "/paging" => paging,
                "/rotation" => rotation,
                "/override" => shift_override,
                _ => monitor,
            };
            let parsed = match parse(arguments) {
                Ok(AlertChange::Escalation { steps, repeat_ms }) => {
                    let steps =
                        steps.iter().map(|(after_ms, users)| json!({"after_ms": after_ms, "users": names(users)}));
                    json!({"steps": Vec::from_iter(steps), "repeat_ms": repeat_ms})
                }
                Ok(AlertChange::OnCall(users)) => json!({"users": names(&users)}),
                Ok(AlertChange::Monitor(name, change)) => json!({"name": &*name.shown, "change": change}),
                Ok(AlertChange::MonitorCron { name, schedule, grace_ms, .. }) => {
                    let tz = Some(schedule.zone).filter(|zone| !zone.is_empty());
                    let cron = json!({"schedule": schedule.expression, "tz": tz, "grace_ms": grace_ms});
                    json!({"name": &*name.shown, "change": {"cron": cron}})
                }
                Ok(AlertChange::MonitorSenders(name, users)) => {
                    json!({"name": &*name.shown, "change": {"senders": names(&users)}})
                }
                Ok(AlertChange::Threshold(priority)) => json!({"priority": priority}),
                Ok(AlertChange::TakeLimit(ms)) => json!({"limit_ms": ms}),
                Ok(AlertChange::Rotation(Some(plan))) => {
                    json!({"rotation": {"users": names(&plan.users), "schedule": plan.schedule}})
                }
                Ok(AlertChange::Rotation(None)) => json!({"end_rotation": {}}),
                Ok(AlertChange::Override(plan)) => {
                    json!({"override": {"users": names(&plan.users), "from": plan.from, "to": plan.to}})
                }
                Ok(AlertChange::RemoveOverride(number)) => json!({"remove_override": {"number": number}}),
                Ok(_) | Err(_) => Value::Null,
            };
            assert_eq!(parsed, case[1], "{case}");
        }
    }
}
