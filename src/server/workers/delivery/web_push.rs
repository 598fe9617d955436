//! Builds Web Push requests: the payload and its encryption (RFC 8291).

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::error::Unspecified;
use ring::rand::{SecureRandom, SystemRandom};

use ring::{aead, agreement, digest, hmac};
use serde_json::json;

use super::client::{Client, Post};
use crate::limits;
use crate::model::{DeliveryError, Notification, PushSubscription, Subject, VapidKey};
use crate::util::text::truncate::shorten;

/// The record size that the header announces. The only record is shorter.
const RECORD_BYTES: u32 = 4096;

/// `now` is the Unix time in seconds.
pub(super) fn request(
    Client { config, tokens, .. }: &Client,
    (subscription, key): (&PushSubscription, &VapidKey),
    notification: &Notification,
    now: u64,
) -> Result<Post, DeliveryError> {
    let (origin, rest) = config.push_url(&subscription.endpoint.0).map_err(DeliveryError::Unreachable)?;
    let (random, invalid) = (SystemRandom::new(), |text: &str| DeliveryError::Invalid(text.to_string()));
    let body = encrypt(subscription, payload(notification).as_bytes(), &random)
        .map_err(|_| invalid("the subscription's key is not valid"))?;
    let token = tokens
        .get(key, &origin, config.web_push.as_deref(), now)
        .map_err(|_| invalid("the cluster's key is not valid"))?;
    let headers = [
        ("authorization", format!("vapid t={token}, k={}", URL_SAFE_NO_PAD.encode(&key.public))),
        ("content-encoding", "aes128gcm".to_string()),
        ("content-type", "application/octet-stream".to_string()),
        ("ttl", (limits::PUSH_TTL.as_ms() / 1000).to_string()),
        // A device that was offline gets only the latest push with this topic, which may have 32 characters.
        ("topic", topic(subscription, notification)),
        ("urgency", if notification.priority() >= 4 { "high" } else { "normal" }.to_string()),
    ];
    Ok(Post { url: origin + rest, headers: headers.map(|(name, value)| (name.to_string(), value)).into(), body })
}

/// Returns what a later notification shares with those that it replaces. An open page gives its own notification the same tag,
/// so that the browser shows only one.
fn tag(notification: &Notification) -> String {
    match (&notification.incident.alerts[..], notification.item()) {
        ([(room, first)], _) => format!("{}{room}:alert:{first}", notification.base_url),
        (_, Some(item)) if notification.count() == 1 => {
            format!("{}{}:{}", notification.base_url, item.room_id, item.position)
        }
        _ => notification.id.clone(),
    }
}

/// Hashes the tag with the subscription's secret, so that the push service cannot guess the room.
fn topic(subscription: &PushSubscription, notification: &Notification) -> String {
    let hash = digest::digest(&digest::SHA256, (subscription.auth.0.clone() + &tag(notification)).as_bytes());
    URL_SAFE_NO_PAD.encode(&hash.as_ref()[..24])
}

/// Returns a declarative push message, which Safari shows by itself and the service worker shows elsewhere.
fn payload(notification: &Notification) -> String {
    let (title, text, url) = (notification.title(), notification.text(), notification.link());
    let (item, tag) = (notification.item(), tag(notification));
    let data = item.map(|item| json!({"room": item.room_id, "position": item.position, "url": url}));
    let with_limit = |bytes: usize| {
        let mut shown = json!({
            "title": shorten(&title, bytes),
            "body": notification.shorten(&text, bytes),
            "navigate": url,
            "tag": tag,
            "renotify": !notification.incident.alerts.is_empty(),
            "timestamp": notification.time_ms,
            "requireInteraction": notification.priority() == 5,
            "data": data,
        });
        if let Some(url) = notification.take_url() {
            // A browser that shows the message by itself opens the link's form.
            let actions = [("take", "Take"), ("snooze", "Snooze 1 hour")];
            shown["actions"] =
                actions.map(|(action, title)| json!({"action": action, "title": title, "navigate": url})).into();
            shown["data"]["take_url"] = url.into();
        }
        if let Subject::Resolution(_) = notification.subject {
            (shown["renotify"], shown["silent"]) = (false.into(), true.into());
        }
        json!({"web_push": 8030, "notification": shown}).to_string()
    };
    let fitting =
        [1024, 512, 256, 128].into_iter().map(with_limit).find(|it| it.len() <= limits::PUSH_PAYLOAD_BYTES_MAX);
    fitting.unwrap_or_else(|| with_limit(64))
}

/// HKDF-SHA-256 for an output of at most one block.
fn derive(salt: &[u8], secret: &[u8], info: &[u8]) -> hmac::Tag {
    let mac = |key: &[u8], data: &[u8]| hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key), data);
    mac(mac(salt, secret).as_ref(), &[info, &[1]].concat())
}

fn encrypt(to: &PushSubscription, plaintext: &[u8], random: &dyn SecureRandom) -> Result<Vec<u8>, Unspecified> {
    let decode = |text: &str| URL_SAFE_NO_PAD.decode(text).map_err(|_| Unspecified);
    let (receiver, auth) = (decode(&to.p256dh)?, decode(&to.auth.0)?);
    let private = agreement::EphemeralPrivateKey::generate(&agreement::ECDH_P256, random)?;
    let sender = private.compute_public_key()?;
    let mut salt = [0; 16];
    random.fill(&mut salt)?;

    let info = [b"WebPush: info\0", &receiver[..], sender.as_ref()].concat();
    let peer = agreement::UnparsedPublicKey::new(&agreement::ECDH_P256, &receiver);
    let secret = agreement::agree_ephemeral(private, &peer, |shared| derive(&auth, shared, &info))?;
    let key = derive(&salt, secret.as_ref(), b"Content-Encoding: aes128gcm\0");
    let nonce = derive(&salt, secret.as_ref(), b"Content-Encoding: nonce\0");
    let key = aead::LessSafeKey::new(aead::UnboundKey::new(&aead::AES_128_GCM, &key.as_ref()[..16])?);
    let nonce = aead::Nonce::try_assume_unique_for_key(&nonce.as_ref()[..aead::NONCE_LEN])?;

    // The delimiter 2 marks the last record.
    let mut record = [plaintext, &[2]].concat();
    key.seal_in_place_append_tag(nonce, aead::Aad::empty(), &mut record)?;
    Ok([&salt[..], &RECORD_BYTES.to_be_bytes(), &[sender.as_ref().len() as u8], sender.as_ref(), &record].concat())
}

#[cfg(test)]
mod tests;
