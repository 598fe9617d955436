//! Checks that every place accepts the same spellings, and keeps the values that release 0.3.0 gave them.

use super::*;
use crate::config;
use crate::model::{duration_warning, parse_duration};
use crate::types::Span;
use crate::util::rng::Rng;

type Parser = fn(&str) -> Option<Span>;

const SETTING: Parser = |text| config::parse_duration(text).ok();
const STRICT: [Parser; 3] = [Span::parse, Span::parse_timeout, SETTING];

#[test]
fn every_place_accepts_the_same_durations() {
    let (minute, day) = (60_000, 86_400_000);
    for (text, ms) in [
        ("30s", 30_000),
        ("90min", 90 * minute),
        ("1h30m", 90 * minute),
        ("1H 30 Min", 90 * minute),
        ("1.5h", 90 * minute),
        (".5h", 30 * minute),
        ("2w", 14 * day),
        ("7 days", 7 * day),
        ("a day", day),
    ] {
        for parse in STRICT.into_iter().chain([parse_duration as Parser]) {
            assert_eq!(parse(text), Some(Span::from_ms(ms)), "{text}");
        }
        assert_eq!(duration_warning(text), None);
    }
}

#[test]
fn the_unit_m_is_an_error_or_a_warning() {
    for (text, minutes) in [("6M", 6), ("6 M", 6), ("1h6M", 66)] {
        assert_eq!(STRICT.map(|parse| parse(text)), [None; 3], "{text}");
        assert_eq!(size_bytes(text), None);
        assert_eq!(parse_duration(text), Some(Span::from_ms(minutes * 60_000)));
        assert!(duration_warning(text).is_some_and(|warning| warning.contains(text)));
    }
}

#[test]
fn a_bare_number_is_only_a_timeout() {
    assert_eq!([Span::parse("6"), SETTING("6"), parse_duration("6")], [None; 3]);
    assert_eq!((Span::parse_timeout("6"), size_bytes("6")), (Some(Span::from_ms(6_000)), None));
    for text in ["0.0001", "0.1ms"] {
        assert_eq!(Span::parse_timeout(text), Some(Span::from_ms(1)), "0 would disable the timeout");
    }
    for text in ["", "nan", "inf", "-1", "-1s", "1h30", "a 5m", "1 month", "600w"] {
        assert_eq!(Span::parse_timeout(text), None, "{text}");
    }
}

#[test]
fn sizes_are_binary_or_decimal() {
    for (text, bytes) in [("1G", 1 << 30), ("1.5GiB", 3 << 29), ("500KB", 500_000), ("1 TB", 1_000_000_000_000)] {
        assert_eq!(size_bytes(text), Some(bytes), "{text}");
    }
    for text in ["", "G", "6m", "-1G", "1G1G", "1Gb", "16777216T", "16777216.5T"] {
        assert_eq!(size_bytes(text), None, "{text}");
    }
}

#[test]
fn what_a_release_accepted_keeps_its_value() {
    let numbers = "0|1|7|90|007|1.5|2.3|4.35|.5|5.|+3|-0|-1|1e3|0.0004|315360000|315360000.1|9007199254740993|\
                   18446744073709551|18446744073709551615|99999999999999999999|a |an |.||é";
    let units = "ms|s|m|h|d|min|w|M|H|days|Hour|sec|B|KiB|TiB|kB|MB|GB|G|İ|||";
    let [numbers, units] = [numbers, units].map(|list| Vec::from_iter(list.split('|')));
    let pairs: [(Parser, Parser); 5] = [
        (released::typed, parse_duration),
        (released::http, Span::parse),
        (released::timeout, Span::parse_timeout),
        (released::setting, SETTING),
        (|text| released::size(text).map(Span), |text| size_bytes(text).map(Span)),
    ];
    let (mut rng, mut accepted) = (Rng::new(81), [0; 5]);
    for _ in 0..60_000 {
        let mut text = String::new();
        for _ in 0..rng.between(1, 3) {
            for pieces in [&numbers[..], &["", "", "", " "], &units[..], &["", "", "", " "]] {
                text += rng.pick(pieces).unwrap();
            }
        }
        for ((old, new), count) in pairs.iter().zip(&mut accepted) {
            let (old, new) = (old(&text), new(&text));
            assert!(old.is_none() || old == new, "{text:?}: {old:?} became {new:?}");
            *count += u32::from(old.is_some());
        }
        assert_eq!(parse_duration(&text), released::typed(&text), "{text:?}");
        // `log.retention` takes both.
        assert!(size_bytes(&text).is_none() || SETTING(&text).is_none(), "{text:?}");
    }
    assert!(accepted.iter().all(|count| *count > 200), "{accepted:?}");
}

/// The parsers of release 0.3.0. Do not change them.
mod released {
    use crate::types::Span;

    pub fn typed(text: &str) -> Option<Span> {
        let text = text.trim().to_lowercase();
        let text =
            ["a ", "an "].iter().find_map(|one| text.strip_prefix(one)).map_or(text.clone(), |unit| format!("1{unit}"));
        let (mut rest, mut sum) = (text.as_str(), 0.0);
        while !rest.is_empty() {
            let (number, tail) = rest.split_at(rest.find(char::is_alphabetic)?);
            let (unit, tail) = tail.split_at(tail.find(|c: char| !c.is_alphabetic()).unwrap_or(tail.len()));
            let ms = match unit {
                "ms" => 1.0,
                "s" | "sec" | "secs" | "second" | "seconds" => 1e3,
                "m" | "min" | "mins" | "minute" | "minutes" => 60e3,
                "h" | "hr" | "hrs" | "hour" | "hours" => 3600e3,
                "d" | "day" | "days" => 86_400e3,
                "w" | "week" | "weeks" => 604_800e3,
                _ => return None,
            };
            sum += number.trim().parse::<f64>().ok().filter(|number| *number >= 0.0)? * ms;
            rest = tail.trim_start();
        }
        (!text.is_empty()).then_some(Span::from_ms(f64::min(sum, 1e15) as u64))
    }

    pub fn http(text: &str) -> Option<Span> {
        let (mut rest, mut sum) = (text, 0.0);
        while !rest.is_empty() {
            let (number, unit) = rest.split_at(rest.find(|c: char| !c.is_ascii_digit() && c != '.')?);
            let end = unit.find(|c: char| c.is_ascii_digit()).unwrap_or(unit.len());
            let ms = match &unit[..end] {
                "ms" => 1.0,
                "s" => 1000.0,
                "m" => 60_000.0,
                "h" => 3_600_000.0,
                "d" => 86_400_000.0,
                _ => return None,
            };
            sum += number.parse::<f64>().ok()? * ms;
            rest = &unit[end..];
        }
        (!text.is_empty()).then_some(Span::from_ms(f64::min(sum, 1e15) as u64))
    }

    pub fn timeout(text: &str) -> Option<Span> {
        let seconds = text.parse::<f64>().ok().filter(|seconds| (0.0..=315_360_000.0).contains(seconds))?;
        Some(Span::from_ms((seconds * 1000.0).ceil() as u64))
    }

    pub fn setting(text: &str) -> Option<Span> {
        let units = [("ms", 1), ("s", 1_000), ("m", 60_000), ("min", 60_000), ("h", 3_600_000), ("d", 86_400_000)];
        quantity(text, &units)?.checked_mul(1000).map(Span)
    }

    pub fn size(text: &str) -> Option<u64> {
        let binary = [("B", 1), ("KiB", 1 << 10), ("MiB", 1 << 20), ("GiB", 1 << 30), ("TiB", 1 << 40)];
        quantity(text, &binary).or(quantity(text, &[("kB", 1_000), ("MB", 1_000_000), ("GB", 1_000_000_000)]))
    }

    fn quantity(text: &str, units: &[(&str, u64)]) -> Option<u64> {
        let (number, unit) = text.split_at(text.find(|c: char| !c.is_ascii_digit())?);
        let (_, factor) = units.iter().find(|(name, _)| *name == unit.trim_start())?;
        number.parse::<u64>().ok()?.checked_mul(*factor)
    }
}
