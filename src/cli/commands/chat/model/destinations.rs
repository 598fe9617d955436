//! The chat's commands for destinations.

use super::{ChatModel, PendingRequest};
use crate::cli::commands::render::sanitize;
use crate::client::core::calls::{Query, Ticket};
use crate::model::{AccountRequest, AccountResponse, DestinationInfo, DestinationList, DestinationRequest};

impl ChatModel {
    pub(super) fn request_destinations(&mut self, request: DestinationRequest) {
        let query = Query::Account(AccountRequest::Destinations(request.clone()));
        self.query(PendingRequest::Destinations(request), query);
    }

    pub(super) fn on_destinations(&mut self, ticket: Ticket, response: &AccountResponse) {
        let Some(PendingRequest::Destinations(request)) = self.requests.remove(ticket) else { return };
        match (request, response) {
            (_, AccountResponse::Destinations(list)) => self.show_destinations(list),
            (DestinationRequest::Test(_), _) => self.note("the test is being sent; /destinations shows its result"),
            (DestinationRequest::TestEmergency(_), _) => {
                self.note("the test rings like a real emergency until you acknowledge it at the service");
                self.note("/destinations shows whether the service has accepted it");
            }
            _ => self.request_destinations(DestinationRequest::List),
        }
    }

    fn show_destinations(&mut self, list: &DestinationList) {
        if list.destinations.is_empty() {
            self.note("you have no destinations");
        }
        for info in &list.destinations {
            let duty = if info.duty { "duty only, " } else { "" };
            let take = if info.take { "with take links, " } else { "" };
            let resolved = if info.resolved { "with resolutions, " } else { "" };
            let line = format!(
                "  {}  {}, {duty}{take}{resolved}priority {} and up: {}",
                info.id,
                info.name(),
                info.priority,
                self.status_of(info)
            );
            self.print(sanitize(&line));
        }
        let names: Vec<_> = list.endpoints.iter().map(|endpoint| &*endpoint.name).collect();
        if names.is_empty() {
            self.note("no endpoint is open to your account");
        } else {
            self.note(&format!("endpoints for /destination add: {}", sanitize(&names.join(", "))));
        }
    }

    fn status_of(&self, info: &DestinationInfo) -> String {
        let last = info.last.as_ref().map(|attempt| self.clock.format_full(attempt.time));
        let status = match (&info.problem, last) {
            (Some(problem), _) => format!("NOT WORKING: {problem}"),
            _ if info.testing => "sending a test".to_string(),
            (None, Some(time)) => format!("last accepted {time}"),
            (None, None) => "nothing sent yet".to_string(),
        };
        if info.missed == 0 { status } else { format!("{status}; {} missed", info.missed) }
    }
}
