//! Texts with placeholders such as `{{title}}`, for the URL, the headers and the body of a webhook. `{{title:80}}` is cut to
//! 80 bytes.

use crate::util::text::truncate::shorten;

/// The lowest limit, which leaves space for a character and an ellipsis.
const LIMIT_MIN: usize = 8;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Placeholder {
    Id,
    Type,
    Title,
    Text,
    Url,
    Priority,
    Room,
    User,
    Account,
    Recipient,
    Cluster,
    Credential,
    // Release 0.3.0 has none of the following.
    CredentialUser,
    CredentialBase64,
    Summary,
    Key,
    Event,
    Level,
    Sender,
    // Release 0.4.0 has none of the following.
    Sms,
    Destination,
    TakeUrl,
}

const NAMES: [(&str, Placeholder); 22] = [
    ("id", Placeholder::Id),
    ("type", Placeholder::Type),
    ("title", Placeholder::Title),
    ("text", Placeholder::Text),
    ("url", Placeholder::Url),
    ("priority", Placeholder::Priority),
    ("room", Placeholder::Room),
    ("user", Placeholder::User),
    ("account", Placeholder::Account),
    ("recipient", Placeholder::Recipient),
    ("cluster", Placeholder::Cluster),
    ("credential", Placeholder::Credential),
    ("credential_user", Placeholder::CredentialUser),
    ("credential_base64", Placeholder::CredentialBase64),
    ("summary", Placeholder::Summary),
    ("key", Placeholder::Key),
    ("event", Placeholder::Event),
    ("level", Placeholder::Level),
    ("sender", Placeholder::Sender),
    ("sms", Placeholder::Sms),
    ("destination", Placeholder::Destination),
    ("take_url", Placeholder::TakeUrl),
];

impl Placeholder {
    pub fn is_credential(self) -> bool {
        matches!(self, Placeholder::Credential | Placeholder::CredentialUser | Placeholder::CredentialBase64)
    }

    pub fn all() -> impl Iterator<Item = Placeholder> {
        NAMES.into_iter().map(|(_, placeholder)| placeholder)
    }
}

/// Literal texts, each with the placeholder that follows it and its limit in bytes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Template(Vec<(String, Option<Placeholder>, Option<usize>)>);

impl Template {
    pub fn parse(mut text: &str) -> Result<Template, String> {
        let mut parts = Vec::new();
        while let Some((literal, rest)) = text.split_once("{{") {
            let (name, rest) = rest.split_once("}}").ok_or("has a {{ without its }}")?;
            let (name, limit) = name.split_once(':').map_or((name, None), |(name, limit)| (name, Some(limit)));
            let limit = limit.map(|text| {
                let bytes = text.trim().parse().ok().filter(|bytes| *bytes >= LIMIT_MIN);
                bytes.ok_or_else(|| format!("has the limit {text:?}, which must be {LIMIT_MIN} or more bytes"))
            });
            let Some((_, placeholder)) = NAMES.iter().find(|(known, _)| known.eq_ignore_ascii_case(name.trim())) else {
                let known = NAMES.map(|(name, _)| name).join(", ");
                return Err(format!("has the unknown placeholder {name:?}; use one of {known}"));
            };
            parts.push((literal.to_string(), Some(*placeholder), limit.transpose()?));
            text = rest;
        }
        parts.push((text.to_string(), None, None));
        Ok(Template(parts))
    }

    pub fn uses(&self, placeholder: Placeholder) -> bool {
        self.0.iter().any(|(_, other, _)| *other == Some(placeholder))
    }

    /// Fills in the placeholders. A value is cut before it is escaped. `value` gets the limit, and may shorten the text
    /// in its own way.
    pub fn render(
        &self,
        value: impl Fn(Placeholder, usize) -> String,
        escape: impl Fn(Placeholder, &str) -> String,
    ) -> String {
        let fill = |placeholder, limit: usize| match value(placeholder, limit) {
            // Part of a link leads nowhere.
            url if matches!(placeholder, Placeholder::Url | Placeholder::TakeUrl) && url.len() > limit => String::new(),
            // Its limit counts characters, and `value` has applied it.
            sms if placeholder == Placeholder::Sms => escape(placeholder, &sms),
            text => escape(placeholder, &shorten(&text, limit)),
        };
        let parts = self.0.iter().map(|(literal, next, limit)| {
            literal.clone() + &next.map(|it| fill(it, limit.unwrap_or(usize::MAX))).unwrap_or_default()
        });
        parts.collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::util::rng::Rng;

    #[test]
    fn a_template_renders_to_its_own_text_and_values_are_not_expanded_again() {
        let pieces = ["{{title}}", "{{text}}", "{", "}", "{{", "}}", "\"", "é", " ", "title"];
        let mut rng = Rng::new(1);
        let mut accepted = 0;
        for _ in 0..5000 {
            let text: String = (0..rng.below(8)).map(|_| *rng.pick(&pieces).unwrap()).collect();
            let Ok(template) = Template::parse(&text) else { continue };
            let name = |wanted| NAMES.iter().find(|(_, other)| *other == wanted).unwrap().0;
            let rendered =
                template.render(|placeholder, _| format!("{{{{{}}}}}", name(placeholder)), |_, text| text.into());
            assert_eq!(rendered.replace(' ', ""), text.replace(' ', ""));
            accepted += 1;
        }
        assert!(accepted > 1000, "{accepted}");
    }

    #[test]
    fn a_value_is_cut_to_its_limit_before_it_is_escaped_and_a_link_is_never_cut() {
        let mut rng = Rng::new(2);
        for _ in 0..1000 {
            let text: String = (0..rng.below(30)).map(|_| *rng.pick(&['a', 'é', '😀']).unwrap()).collect();
            let limit = rng.between(8, 60) as usize;
            let render = |name| {
                Template::parse(&format!("{{{{ {name} : {limit} }}}}"))
                    .unwrap()
                    .render(|_, _| text.clone(), |_, it| hex::encode(it))
            };
            let cut = String::from_utf8(hex::decode(render("text")).unwrap()).unwrap();
            assert!(cut.len() <= limit && text.starts_with(cut.trim_end_matches('…')), "{cut}");
            assert_eq!((cut == text, render("url") == hex::encode(&text)), (text.len() <= limit, text.len() <= limit));
        }
    }
}
