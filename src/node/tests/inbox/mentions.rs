//! Tests of group mentions, of mentions that reach no one, and of what edits and repeats do to mentions.

use super::*;
use crate::model::AlertChange;

const LOBBY: RoomId = RoomId::LOBBY;

impl Team {
    /// Posts as ann, and returns the mentions that she is warned about.
    fn unmatched(&mut self, room: RoomId, text: &str) -> Vec<String> {
        let warnings = self.post(ANN, room, text).into_iter();
        warnings
            .flat_map(|it| if let Response::Unmatched { mentions, .. } = it { mentions } else { Vec::new() })
            .collect()
    }

    fn notify(&mut self, title: &str, text: &str) {
        let (title, text) = (title.to_string().into(), text.to_string().into());
        let notice = Notice { title, text, key: "k".into(), priority: 5, ..Notice::default() }.into();
        self.submit(ANN, Operation::Notify { room: LOBBY, notice, dedup: None });
    }

    fn edit(&mut self, text: &'static str) {
        self.submit(ANN, Operation::Amend { room: LOBBY, seq: Seq(1), amendment: Amendment::Text(text.into()) });
    }
}

#[test]
fn here_mentions_the_connected_users_who_have_not_left_the_room() {
    let mut team = Team::new();
    let level = |level| Operation::SetNotificationLevel { room: LOBBY, level: Some(level) };
    team.submit(CY, level(NotificationLevel::Left));
    assert_eq!(team.unmatched(LOBBY, "@here"), [""; 0]);
    assert_eq!([BOB, CY].map(|conn| team.texts(conn).len()), [1, 0], "bob has not joined the room");
    team.submit(BOB, level(NotificationLevel::Left));
    team.edit("@here!");
    assert_eq!(team.texts(BOB), ["@here!"], "an edit keeps the users who were there");
    team.submit(BOB, level(NotificationLevel::Mentions));
    team.server.step(Input::ClientGone(BOB));
    assert_eq!(team.unmatched(LOBBY, "@here"), ["here"]);
}

#[test]
fn channel_and_everyone_mean_all_and_oncall_means_the_users_on_call() {
    let mut team = Team::new();
    assert_eq!(team.unmatched(LOBBY, "@Channel"), [""; 0]);
    team.post(ANN, LOBBY, "@everyone");
    assert_eq!(team.unmatched(LOBBY, "@oncall, @bbo"), ["bbo", "oncall"]);
    team.submit(CY, Operation::ConfigureAlerts { room: LOBBY, change: AlertChange::OnCall(vec!["Bob".into()]).into() });
    assert_eq!(team.unmatched(LOBBY, "@OnCall"), [""; 0]);
    assert_eq!(team.texts(BOB), ["@Channel", "@everyone", "put Bob on call", "@OnCall"]);
    assert_eq!(team.texts(CY), ["@Channel", "@everyone"]);

    team.submit(ANN, Operation::Gather { name: Some("notes".into()), people: Vec::new() });
    let alone = RoomId(team.server.node.state().applied().0);
    assert_eq!(team.unmatched(alone, "@all @oncall"), ["all", "oncall"]);
}

#[test]
fn the_repeat_of_a_long_alert_does_not_mention_again() {
    let mut team = Team::new();
    let long = format!("@bob {}", "x".repeat(limits::ALERT_EXCERPT_BYTES));
    for text in [&long, &long, &format!("{long} @cy")] {
        team.notify("disk", text);
    }
    assert_eq!([BOB, CY].map(|conn| team.texts(conn).len()), [2, 2]);
}

#[test]
fn mentions_in_japanese_and_arabic_notify_or_warn() {
    let mut team = Team::new();
    let texts = ["＠bobさん、＠bboさん", "و@bob و@bbo،"];
    for text in texts {
        assert_eq!(team.unmatched(LOBBY, text), ["bbo"]);
    }
    assert_eq!(team.texts(BOB), texts);
}

#[test]
fn an_edit_keeps_a_mention_in_the_title() {
    for title in ["@bob disk", "＠bob disk"] {
        let mut team = Team::new();
        team.notify(title, "full");
        team.edit("almost full");
        assert_eq!(team.inbox(BOB), [(InboxReason::Mention, "almost full".to_string())]);
    }
}

#[test]
fn a_mention_that_an_edit_adds_to_a_read_message_is_unread_until_the_room_is_read_again() {
    let read = |team: &mut Team, conn| {
        team.request(conn, Request::Seen { room: LOBBY, seq: Seq(1) });
        team.server.run(2 * limits::READ_MARKERS_INTERVAL.as_ms());
    };
    let unread = |team: &mut Team| {
        [ANN, BOB, CY].map(|conn| {
            let lobby = team.server.node.state().room(LOBBY).unwrap();
            let count = reads::room_info(&team.server.node.view, conn, lobby).unread.1;
            let items = team.page(conn, StartAt::Last(1)).items;
            assert_eq!(items.iter().filter(|item| item.unread).count() as u64, count);
            count
        })
    };
    for text in ["@bob @cy, can you look?", "@all, can you look?"] {
        let mut team = Team::new();
        team.post(ANN, LOBBY, "who can look?");
        read(&mut team, ANN);
        read(&mut team, BOB);
        team.edit(text);
        assert_eq!(unread(&mut team), [0, 1, 1], "{text}");
        read(&mut team, CY);
        assert_eq!(unread(&mut team), [0, 1, 0], "{text}");
        team.edit("never mind");
        assert_eq!(unread(&mut team), [0, 0, 0], "{text}");
        team.edit(text);
        assert_eq!(unread(&mut team), [0, 1, 1], "{text}");
        read(&mut team, BOB);
        assert_eq!(unread(&mut team), [0, 0, 1], "{text}");
    }
}
