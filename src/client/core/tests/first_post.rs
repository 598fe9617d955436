//! Tests the post that accompanies the opening of a session.

use super::continuity::cluster_info;
use super::*;

const FIRST: Ticket = Ticket(1);

impl ClientFixture {
    /// Returns a client that has a first post, and no connection yet.
    fn before_first_post() -> ClientFixture {
        let mut client = ClientFixture::new(&["a:1", "b:1"]);
        client.core.always_identify = true;
        client.call(Call::Submit {
            ticket: FIRST,
            act: crate::internals::first_post("ops", "hi".into()),
            deadline: None,
        });
        client
    }

    /// Returns a client that has sent a first post to its first server.
    fn with_first_post() -> ClientFixture {
        let mut client = ClientFixture::before_first_post();
        assert_eq!(client.identify()[2..], ["first post", "open"]);
        client
    }

    /// Completes a handshake with a key, and returns what the client has sent after the first welcome.
    fn identify(&mut self) -> Vec<String> {
        let sent = self.handshake();
        self.handshake();
        self.receive(cluster_info(1, 1, &[]));
        sent
    }

    fn fail_over(&mut self) {
        self.step(Input::Lost("reset".into()));
        assert_eq!(self.identify()[2..], ["open"], "the post is offered only once");
    }

    fn opened_at(&mut self, last: u64) -> Vec<String> {
        self.receive(Response::Opened { session: SESSION, last: ClientSeq(last), name: "ann".into() })
    }

    fn is_declined(&self) -> bool {
        let declined = Outcome::Refused(ErrorCode::NotYet);
        self.events
            .iter()
            .any(|event| matches!(event, Event::Done { ticket: FIRST, outcome, .. } if *outcome == declined))
    }
}

#[test]
fn an_applied_post_is_acknowledged_without_a_resend() {
    let mut client = ClientFixture::with_first_post();
    assert!(client.opened_at(1).is_empty());
    client.acks(&[1]);
    assert_eq!((client.done(), client.is_declined()), (vec![1], false));
    assert_eq!(client.call(Call::Close), ["close 2/2"]);
}

#[test]
fn a_declined_post_frees_its_number() {
    let rejection = |id, code| Some(Response::Refused { id, code, text: String::new() });
    let own_id = ClientFixture::with_first_post().core.last_id;
    for response in [None, rejection(own_id, ErrorCode::NotYet), rejection(0, ErrorCode::Malformed)] {
        let mut client = ClientFixture::with_first_post();
        if let Some(response) = response {
            client.receive(response);
            assert!(client.is_declined());
        }
        assert!(client.opened_at(0).is_empty() && client.is_declined());
        assert!(!client.events.iter().any(|event| matches!(event, Event::Remark(_))));
        assert_eq!(client.post(2), ["post 1/1 ann"]);
        assert_eq!(client.call(Call::Close), ["close 2/1"]);
    }
}

#[test]
fn a_rejection_counts_while_the_server_looks_up_the_key() {
    let own_id = ClientFixture::with_first_post().core.last_id;
    for (id, code) in [(own_id, ErrorCode::NotYet), (0, ErrorCode::Malformed)] {
        let mut client = ClientFixture::before_first_post();
        assert_eq!(client.handshake()[2..], ["first post", "open"]);
        client.receive(Response::Refused { id, code, text: String::new() });
        assert!(client.is_declined(), "{code:?}");
    }
}

#[test]
fn the_next_server_is_asked_for_the_outcome_of_an_applied_post() {
    let mut client = ClientFixture::with_first_post();
    client.fail_over();
    assert_eq!(client.opened_at(1).len(), 1);
    client.acks(&[1]);
    assert_eq!((client.done(), client.is_declined()), (vec![1], false));
}

#[test]
fn the_session_stays_open_while_the_first_server_could_still_propose_the_post() {
    let mut client = ClientFixture::with_first_post();
    client.fail_over();
    assert!(client.opened_at(0).is_empty() && client.is_declined());
    client.post(2);
    client.acks(&[1]);
    assert_eq!(client.call(Call::Close), ["disconnect"]);
}

#[test]
fn the_outcome_is_unknown_if_the_session_may_have_expired_meanwhile() {
    for is_suspended in [false, true] {
        let mut client = ClientFixture::with_first_post();
        if is_suspended {
            client.core.on_long_suspend();
        } else {
            client.now = client.now.after(limits::FIRST_POST_RETRY_WINDOW).after(Span(1));
        }
        client.fail_over();
        client.opened_at(0);
        assert!(client.events.contains(&Event::Unknown { ticket: FIRST }) && !client.is_declined());
    }
}

#[test]
fn the_outcome_is_unknown_if_the_next_server_rejects_the_session() {
    for code in [ErrorCode::WrongSecret, ErrorCode::Suspended] {
        let mut client = ClientFixture::with_first_post();
        client.fail_over();
        let sent = client.receive(Response::OpenRefused { code, text: String::new() });
        assert!(client.events.contains(&Event::Unknown { ticket: FIRST }), "{code:?}");
        let is_reported = client.events.iter().any(|event| matches!(event, Event::OpenRefused { .. }));
        if code == ErrorCode::WrongSecret {
            assert_eq!((sent, is_reported), (vec!["open".to_string()], false));
        } else {
            assert_eq!((client.post(2), is_reported), (vec!["open".to_string()], true));
        }
        client.opened_at(0);
        assert!(!client.is_declined(), "{code:?}");
    }
}

#[test]
fn a_timeout_is_unknown_once_the_post_has_left() {
    let mut client = ClientFixture::with_first_post();
    client.core.set_deadline(FIRST, client.now);
    client.step(Input::Timer);
    assert!(client.events.contains(&Event::TimedOut { ticket: FIRST, fate: DeliveryStatus::Unknown }));
}
