//! Completes an `[[endpoint]]` table with the defaults of its preset.

use serde::Deserialize;
use toml::Spanned;

use super::super::Invalid;
use super::raw_endpoint::RawEndpoint;
use super::split_url;

#[derive(Deserialize)]
struct Presets {
    preset: Vec<RawEndpoint>,
}

impl RawEndpoint {
    pub(super) fn with_preset(&self) -> Result<RawEndpoint, Invalid> {
        let (own, Some(name)) = (self.clone(), &self.preset) else { return Ok(self.clone()) };
        let at = name.span();
        let Presets { preset: presets } =
            toml::from_str(include_str!("presets.toml")).map_err(|error| (at.clone(), error.to_string()))?;
        let Some(mut preset) =
            presets.iter().find(|it| it.name.get_ref().eq_ignore_ascii_case(name.get_ref().trim())).cloned()
        else {
            let known = Vec::from_iter(presets.into_iter().map(|it| it.name.into_inner())).join(", ");
            return Err((at, format!("unknown preset {:?}; use one of {known}", name.get_ref())));
        };
        // Errors must point into the operator's file.
        let located = |text: Spanned<String>| Spanned::new(at.clone(), text.into_inner());
        let url = match (own.url, preset.url) {
            (Some(own), Some(default)) => Some(Spanned::new(own.span(), with_path(own.get_ref(), default.get_ref()))),
            (own, default) => own.or(default.map(located)),
        };
        preset.headers.retain(|name, _| own.headers.keys().all(|other| !other.eq_ignore_ascii_case(name)));
        Ok(RawEndpoint {
            url,
            headers: preset
                .headers
                .into_iter()
                .map(|(name, value)| (name, located(value)))
                .chain(own.headers)
                .collect(),
            // The preset's would replace the operator's own body.
            take_body: own.take_body.or(preset.take_body.filter(|_| own.body.is_none()).map(located)),
            body: own.body.or(preset.body.map(located)),
            format: own.format.or(preset.format),
            summarize: own.summarize.or(preset.summarize),
            levels: own.levels.or(preset.levels),
            emergency_level: own.emergency_level.or(preset.emergency_level),
            on_taken: own.on_taken.or(preset.on_taken),
            on_resolved: own.on_resolved.or(preset.on_resolved),
            on_withdrawn: own.on_withdrawn.or(preset.on_withdrawn),
            replies: own.replies.or(preset.replies),
            error_fields: own.error_fields.or(preset.error_fields),
            retry_min: own.retry_min.or(preset.retry_min),
            concurrency: own.concurrency.or(preset.concurrency),
            ..own
        })
    }
}

/// Gives a URL that has no path that of the preset.
fn with_path(own: &str, default: &str) -> String {
    match (split_url(own.trim()), split_url(default)) {
        (Ok((origin, "" | "/")), Ok((_, path))) => origin + path,
        _ => own.to_string(),
    }
}
