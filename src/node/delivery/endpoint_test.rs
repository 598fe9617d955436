//! Sends a test to an endpoint for the operator or an administrator. It uses no log, so it also works without a quorum.

use super::address::notification;
use super::workers::Workers;
use crate::chat::authorization::Permission;
use crate::config::{DeliveryConfig, Placeholder};
use crate::limits;
use crate::model::{Address, DeliveryError, DeliveryJob, DestinationKind, ErrorCode, Response, Subject};
use crate::node::{Context, Effect};
use crate::types::ConnId;
use crate::util::text::truncate::shorten;

#[derive(Clone, Debug, Default)]
pub(super) struct EndpointTest(Option<InFlight>);

#[derive(Clone, Debug)]
struct InFlight {
    ticket: u64,
    conn: ConnId,
    /// The id of the client's request.
    id: u64,
    address: Address,
}

impl EndpointTest {
    pub fn start(&mut self, cx: &mut Context<'_>, workers: &mut Workers, (conn, id): (ConnId, u64), to: (&str, &str)) {
        if let Err(code) = cx.authorize(conn, Permission::Administer) {
            return cx.reject(conn, id, code);
        }
        match address(cx.config.delivery(), to) {
            Ok(_) if self.0.is_some() => cx.reject(conn, id, ErrorCode::Busy),
            Ok(address) => {
                let (ticket, now_ms) = (workers.next_ticket(), cx.now.wall_ms);
                let local_id = format!("test-{}-{now_ms}", cx.me).replace('.', "_");
                let test = notification(cx, None, (local_id, now_ms), Subject::ServerTest(cx.me));
                self.0 = Some(InFlight { ticket, conn, id, address: address.clone() });
                cx.output.emit(Effect::Delivery(DeliveryJob::Send(ticket, (address, test).into())));
            }
            Err(text) => cx.reply(conn, Response::Refused { id, code: ErrorCode::BadDestination, text }),
        }
    }

    /// Tells the client that the service has only queued the test. The result follows.
    pub fn on_queued(&self, cx: &mut Context<'_>, ticket: u64) {
        if let Some(test) = self.0.as_ref().filter(|test| test.ticket == ticket) {
            cx.reply(test.conn, Response::TestQueued { id: test.id });
        }
    }

    /// Responds to the client if this is the test's result. Returns the address of a test that was accepted.
    pub fn on_result(
        &mut self,
        cx: &mut Context<'_>,
        ticket: u64,
        result: &Result<(), DeliveryError>,
    ) -> Option<Address> {
        let InFlight { conn, id, address, .. } = self.0.take_if(|test| test.ticket == ticket)?;
        let failed =
            |error: &DeliveryError| Response::Refused { id, code: ErrorCode::BadDestination, text: error.to_string() };
        cx.reply(conn, result.as_ref().err().map_or(Response::Done { id }, failed));
        result.is_ok().then_some(address)
    }
}

/// An empty name stands for the outage endpoint, and an empty recipient for its recipient.
fn address(config: &DeliveryConfig, (name, recipient): (&str, &str)) -> Result<Address, String> {
    let name = match shorten(name.trim(), limits::DESTINATION_NAME_BYTES_MAX).to_ascii_lowercase() {
        name if name.is_empty() => {
            config.outage_endpoint.clone().ok_or("it has no outage_endpoint; name an endpoint")?
        }
        name => name,
    };
    let missing =
        || format!("it has no endpoint {name:?}; add it to its file and reload, or see its log for a rejected reload");
    let endpoint = config.endpoint(&name).ok_or_else(missing)?;
    let recipient = match recipient.trim() {
        "" if config.outage_endpoint.as_ref() == Some(&name) => config.outage_recipient.clone(),
        "" if endpoint.uses(Placeholder::Recipient) => return Err(format!("the endpoint {name} needs a recipient")),
        long if long.len() > limits::RECIPIENT_BYTES_MAX => {
            return Err(format!("the recipient is longer than {} bytes", limits::RECIPIENT_BYTES_MAX));
        }
        recipient => endpoint.normalize_recipient(recipient),
    };
    Ok(match endpoint.kind {
        DestinationKind::NtfyRelay => Address::NtfyRelay { endpoint: name, topic_url: recipient },
        _ => Address::Webhook { endpoint: name, recipient },
    })
}
