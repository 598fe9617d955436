//! Compares the acknowledged messages with what every server and reader has.

use std::collections::BTreeMap;

use serde_json::Value;

use super::load::{Load, number};

fn parse(line: &str) -> Result<Value, String> {
    serde_json::from_str(line).map_err(|error| format!("{error}: {line}"))
}

/// Describes the first difference between two lists.
fn difference(expected: &[String], found: &[String]) -> Option<String> {
    if expected == found {
        return None;
    }
    let at = expected.iter().zip(found).take_while(|(a, b)| a == b).count();
    let show = |list: &[String]| list.get(at).cloned().unwrap_or_else(|| "nothing".to_string());
    Some(format!(
        "{} and {} lines, which differ from line {}: {} and {}",
        expected.len(),
        found.len(),
        at + 1,
        show(expected),
        show(found)
    ))
}

/// Returns the violations in a room's history. `histories` returns each server's output of `syncnet tail --json`.
pub fn check(load: &mut Load, histories: impl FnOnce() -> Vec<(String, Vec<String>)>) -> Vec<String> {
    let sent = load.finish();
    let histories = histories();
    let mut violations = Vec::new();
    let Some((_, history)) = histories.first() else {
        return vec!["no server has a history".to_string()];
    };
    for (server, other) in &histories {
        if let Some(difference) = difference(history, other) {
            violations.push(format!("{} and {server} have {difference}", histories[0].0));
        }
    }
    for (reader, lines) in load.read(history.len()).iter().enumerate() {
        if let Some(difference) = difference(history, lines) {
            violations.push(format!("{} and reader {} have {difference}", histories[0].0, reader + 1));
        }
    }
    let writers: Vec<(&[String], &[String])> = sent
        .iter()
        .map(|sent| (sent.texts.as_slice(), sent.acknowledged.as_slice()))
        .chain(load.one_off_writers().iter().map(|texts| (texts.as_slice(), [].as_slice())))
        .collect();
    match check_history(history, &writers) {
        Ok(more) => violations.extend(more),
        Err(unreadable) => violations.push(unreadable),
    }
    violations
}

/// Checks one history against the lines that the writers sent and the acknowledgments that they received.
fn check_history(history: &[String], writers: &[(&[String], &[String])]) -> Result<Vec<String>, String> {
    let mut violations = Vec::new();
    // Each writer's messages in room order, with their sequence numbers.
    let mut found: BTreeMap<String, Vec<(u64, String)>> = BTreeMap::new();
    for (at, line) in history.iter().enumerate() {
        let message = parse(line)?;
        let seq = number(&message, "seq");
        if seq != at as u64 + 1 {
            violations.push(format!("message {} of the room has number {seq}", at + 1));
        }
        let text = message["text"].as_str().unwrap_or_default().to_string();
        let writer = text.split(' ').next().unwrap_or_default().to_string();
        found.entry(writer).or_default().push((seq, text));
    }
    for (texts, acknowledged) in writers {
        let writer = texts.first().and_then(|text| text.split(' ').next()).unwrap_or_default();
        let stored = found.remove(writer).unwrap_or_default();
        let in_room: Vec<String> = stored.iter().map(|(_, text)| text.clone()).collect();
        if let Some(difference) = difference(texts, &in_room) {
            violations.push(format!("the input of {writer} and the room have {difference}"));
        }
        for (at, line) in acknowledged.iter().enumerate() {
            let response = parse(line)?;
            let (sent, seq) = (number(&response, "line"), number(&response, "seq"));
            if sent != at as u64 + 1 {
                violations.push(format!("acknowledgment {} of {writer} is for line {sent}", at + 1));
            }
            let expected = stored.get(at).map(|(seq, _)| *seq);
            if expected != Some(seq) {
                violations.push(format!(
                    "line {sent} of {writer} was acknowledged as {seq}, the room has it as {expected:?}"
                ));
            }
        }
        if !acknowledged.is_empty() && acknowledged.len() != texts.len() {
            violations.push(format!(
                "{writer} sent {} lines, but {} were acknowledged",
                texts.len(),
                acknowledged.len()
            ));
        }
    }
    for (writer, sent) in found {
        violations.push(format!("unknown writer {writer:?} posted {:?}", sent[0].1));
    }
    violations.truncate(10);
    Ok(violations)
}

#[test]
fn the_checker_detects_lost_duplicated_reordered_and_misnumbered_messages() {
    let lines = |texts: &[&str]| -> Vec<String> {
        let line = |(at, text): (usize, &&str)| format!("{{\"seq\":{},\"text\":\"{text}\"}}", at + 1);
        texts.iter().enumerate().map(line).collect()
    };
    let sent = ["a 1".to_string(), "a 2".to_string()];
    let acks = |seqs: [u64; 2]| {
        let ack = |(at, seq): (usize, u64)| format!("{{\"line\":{},\"seq\":{seq}}}", at + 1);
        seqs.into_iter().enumerate().map(ack).collect::<Vec<_>>()
    };
    let violations = |history: &[&str], seqs: [u64; 2]| {
        check_history(&lines(history), &[(&sent, &acks(seqs))]).expect("valid JSON").len()
    };
    assert_eq!(violations(&["a 1", "a 2"], [1, 2]), 0);
    assert!(violations(&["a 1"], [1, 2]) > 0, "a lost message");
    assert!(violations(&["a 1", "a 2", "a 2"], [1, 2]) > 0, "a duplicate message");
    assert!(violations(&["a 2", "a 1"], [1, 2]) > 0, "wrong order");
    assert!(violations(&["a 1", "a 2"], [1, 3]) > 0, "wrong sequence number");
    assert!(violations(&["a 1", "a 2", "b 1"], [1, 2]) > 0, "an unknown writer");
    let short = acks([1, 2])[..1].to_vec();
    let found_violations = check_history(&lines(&["a 1", "a 2"]), &[(&sent, &short)]).expect("valid JSON");
    assert_eq!(found_violations.len(), 1, "a missing acknowledgment: {found_violations:?}");
    assert!(difference(&sent, &sent[..1]).is_some());
}
