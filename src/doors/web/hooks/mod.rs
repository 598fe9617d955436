//! What monitoring and code hosting send by themselves, read as notices. Pure: a hook knows neither rooms nor connections.
//!
//! A file for each sender says what a team wants to read of it. They share [`payload`], which finds texts in a stranger's JSON, [`text`],
//! which makes them fit into a notice, and the two code hosts [`code_host`].

mod alertmanager;
mod code_host;
mod github;
mod gitlab;
mod grafana;
mod payload;
mod slack;
mod text;

#[cfg(test)]
mod tests;

use crate::talk::Notice;

/// Who sends: the first part of the path behind `/hooks/`, and the name under which its notices stand in the room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Sender {
    Alertmanager,
    Grafana,
    Github,
    Gitlab,
    /// Whatever sends in the form of Slack's incoming webhooks.
    Slack,
}

impl Sender {
    pub const ALL: [Sender; 5] = [Sender::Alertmanager, Sender::Grafana, Sender::Github, Sender::Gitlab, Sender::Slack];

    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Sender::Alertmanager => "alertmanager",
            Sender::Grafana => "grafana",
            Sender::Github => "github",
            Sender::Gitlab => "gitlab",
            Sender::Slack => "slack",
        }
    }
}

/// What a request came to.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Hooked {
    /// Nothing, if the sender only tries whether somebody is there.
    pub notice: Option<Notice<'static>>,
    /// What is the same whenever the sender repeats this request, and never else: it is posted once.
    pub once: Option<String>,
}

/// Reads a request. `header` gives a header by its name, whatever its case; a message may have `bytes_max`.
///
/// # Errors
/// What is wrong with it, in a sentence for whoever set up the hook.
pub fn read(
    sender: Sender,
    header: &dyn Fn(&str) -> Option<String>,
    body: &[u8],
    bytes_max: usize,
) -> Result<Hooked, String> {
    let document = payload::parse(body)?;
    let json = document.root();
    let notice = match sender {
        Sender::Alertmanager => alertmanager::read(json)?,
        Sender::Grafana => grafana::read(json)?,
        Sender::Github => github::read(&header("X-GitHub-Event").unwrap_or_default(), json)?,
        Sender::Gitlab => gitlab::read(json)?,
        Sender::Slack => Some(slack::read(json)?),
    };
    let notice = notice.map(|notice| text::fit(&notice, bytes_max));
    if notice.as_ref().is_some_and(Notice::is_empty) {
        return Err("nothing in it can be read: look at what its template writes".to_string());
    }
    Ok(Hooked { notice, once: once(sender, header, body) })
}

/// The name of a delivery.
fn once(sender: Sender, header: &dyn Fn(&str) -> Option<String>, body: &[u8]) -> Option<String> {
    let named = |name: &str| header(name).filter(|value| !value.is_empty());
    match sender {
        Sender::Github => named("X-GitHub-Delivery"),
        // Before GitLab 17.4 there is only an id that events share which one request has caused. With the same body it is the same event.
        Sender::Gitlab => named("Idempotency-Key").or_else(|| {
            let event = named("X-Gitlab-Event-UUID")?;
            Some(text::key(&[&event, &String::from_utf8_lossy(body)]))
        }),
        // They send the same bytes again to remind of an alert. That isn't a repetition, and the key keeps it to one line.
        Sender::Alertmanager | Sender::Grafana | Sender::Slack => None,
    }
}
