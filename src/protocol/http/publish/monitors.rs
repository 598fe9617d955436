//! Recognizes the default messages of monitoring tools that publish JSON in ntfy's format, so that a recovery resolves
//! the alert of its failure.

use super::lenient_json::{field, parse};
use crate::model::Notice;
use crate::protocol::webhooks::{MonitorState, restrict_key};
use crate::util::text::truncate::shorten;

/// Gives a monitor's notice its key and state. `body` is the JSON that it was read from, `credential` identifies the
/// sender, and `bytes_max` is the message size limit. Returns false for the notice of any other sender.
pub(crate) fn pair(notice: &mut Notice<'_>, body: &[u8], credential: &str, bytes_max: usize) -> bool {
    let Some(state) = uptime_kuma(notice).or_else(|| gatus(notice)).or_else(|| healthchecks(notice, body)) else {
        return false;
    };
    let (has_own_key, did_fit) = (!notice.key.is_empty(), notice.len() <= bytes_max);
    state.apply(notice);
    if !has_own_key {
        restrict_key(notice, credential);
    }
    if did_fit && notice.len() > bytes_max {
        let space = bytes_max.saturating_sub(notice.len() - notice.text.len());
        notice.text = shorten(&notice.text, space).into();
    }
    true
}

/// Returns whether the first tag is `down`, or `None` if it is not `up` either.
fn is_down(notice: &Notice<'_>, down: &str, up: &str) -> Option<bool> {
    let tag = notice.tags.split(',').next()?;
    (tag == down || tag == up).then_some(tag == down)
}

fn uptime_kuma(notice: &Notice<'_>) -> Option<MonitorState> {
    let is_down = is_down(notice, "red_circle", "green_circle")?;
    let name = notice.title.strip_suffix(if is_down { " Down [Uptime-Kuma]" } else { " Up [Uptime-Kuma]" })?;
    Some(MonitorState::new(&["uptime-kuma", name], is_down))
}

fn gatus(notice: &Notice<'_>) -> Option<MonitorState> {
    let is_down = is_down(notice, "rotating_light", "white_check_mark")?;
    let name = notice.title.strip_prefix("Gatus: ")?;
    let start = if is_down { "An alert has been triggered" } else { "An alert has been resolved" };
    notice.text.starts_with(start).then(|| MonitorState::new(&["gatus", name], is_down))
}

/// The check is identified by its button. The title differs between versions.
fn healthchecks(notice: &Notice<'_>, body: &[u8]) -> Option<MonitorState> {
    let is_down = is_down(notice, "red_circle", "green_circle")?;
    let document = parse(body).ok()?;
    let button = field(document.root(), "actions").elements().next()?;
    field(button, "label").as_str().filter(|label| label.starts_with("View on "))?;
    MonitorState::of_healthchecks(field(button, "url").as_str()?, is_down)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chat::admission::check_notice;
    use crate::limits;
    use crate::util::rng::Rng;

    const BYTES_MAX: usize = 4096;

    fn paired(mut notice: Notice<'static>, credential: &str) -> Notice<'static> {
        pair(&mut notice, b"{}", credential, BYTES_MAX);
        notice
    }

    fn kuma(name: &str, is_down: bool, tags: &str) -> Notice<'static> {
        let (state, tag) = if is_down { ("Down", "red_circle") } else { ("Up", "green_circle") };
        let (title, tags) = (format!("{name} {state} [Uptime-Kuma]").into(), format!("{tag}{tags}").into());
        Notice { title, tags, priority: 5, ..Notice::default() }
    }

    #[test]
    fn the_senders_own_key_state_and_low_priority_win() {
        let keyed = paired(Notice { key: "mine".into(), ..kuma("shop", false, "") }, "token");
        assert_eq!((&*keyed.key, &*keyed.tags, keyed.priority), ("mine", "green_circle,resolved", 3));
        assert_eq!(paired(kuma("shop", false, ",firing"), "").tags, "green_circle,firing");
        assert!(!paired(kuma("shop", true, ",resolved"), "").is_firing());
        let is_firing = |priority| paired(Notice { priority, ..kuma("shop", true, "") }, "").is_firing();
        assert_eq!([2, 3].map(is_firing), [false, true]);
    }

    #[test]
    fn messages_that_only_resemble_a_monitors_are_unchanged() {
        for (title, tags) in [
            ("shop Up [Uptime-Kuma]", "test_tube"),
            ("shop Up [Uptime-Kuma]", "red_circle"),
            ("backup is UP", "green_circle"),
            ("Gatus: shop", "white_check_mark"),
        ] {
            let notice = Notice { title: title.into(), tags: tags.into(), priority: 5, ..Notice::default() };
            assert_eq!(paired(notice.clone(), "token"), notice);
        }
    }

    #[test]
    fn any_monitor_yields_a_valid_notice_with_its_own_key() {
        let pieces = ["shop", " Up", " Down", " [Uptime-Kuma]", "é"];
        for seed in 0..500 {
            let mut rng = Rng::new(seed);
            let name: String = (0..=rng.below(4)).map(|_| *rng.pick(&pieces).unwrap()).collect();
            let [down, up] = [true, false].map(|is_down| {
                let tags = ",tag".repeat(*rng.pick(&[0, limits::NOTICE_LINE_BYTES_MAX / 4 - 3]).unwrap());
                let mut notice = kuma(&name, is_down, &tags);
                notice.text = "é".repeat((BYTES_MAX - notice.len()) / 2 - rng.below(40) as usize).into();
                let notice = paired(notice, "token");
                assert_eq!((check_notice(&notice, BYTES_MAX), notice.is_firing()), (Ok(()), is_down), "seed {seed}");
                notice.key
            });
            assert_eq!(down, up, "seed {seed}");
            assert_ne!(down, paired(kuma(&name, true, ""), "other").key, "seed {seed}");
            assert_ne!(down, paired(kuma(&format!("{name} Up"), true, ""), "token").key, "seed {seed}");
        }
    }
}
