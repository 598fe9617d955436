//! Texts with placeholders such as `{{title}}`, for the URL, the headers and the body of a webhook.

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
}

const NAMES: [(&str, Placeholder); 12] = [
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
];

impl Placeholder {
    pub fn all() -> impl Iterator<Item = Placeholder> {
        NAMES.into_iter().map(|(_, placeholder)| placeholder)
    }
}

/// Literal texts, each with the placeholder that follows it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Template(Vec<(String, Option<Placeholder>)>);

impl Template {
    pub fn parse(mut text: &str) -> Result<Template, String> {
        let mut parts = Vec::new();
        while let Some((literal, rest)) = text.split_once("{{") {
            let (name, rest) = rest.split_once("}}").ok_or("has a {{ without its }}")?;
            let Some((_, placeholder)) = NAMES.iter().find(|(known, _)| known.eq_ignore_ascii_case(name.trim())) else {
                let known = NAMES.map(|(name, _)| name).join(", ");
                return Err(format!("has the unknown placeholder {name:?}; use one of {known}"));
            };
            parts.push((literal.to_string(), Some(*placeholder)));
            text = rest;
        }
        parts.push((text.to_string(), None));
        Ok(Template(parts))
    }

    pub fn uses(&self, placeholder: Placeholder) -> bool {
        self.0.iter().any(|(_, other)| *other == Some(placeholder))
    }

    /// Fills in the placeholders. `value` must escape what it returns.
    pub fn render(&self, value: impl Fn(Placeholder) -> String) -> String {
        let filled = |(literal, next): &(String, Option<_>)| literal.clone() + &next.map(&value).unwrap_or_default();
        self.0.iter().map(filled).collect()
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
            let rendered = template.render(|placeholder| format!("{{{{{}}}}}", name(placeholder)));
            assert_eq!(rendered.replace(' ', ""), text.replace(' ', ""));
            accepted += 1;
        }
        assert!(accepted > 1000, "{accepted}");
    }
}
