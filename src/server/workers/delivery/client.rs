//! Sends one POST request. It follows no redirect and uses no proxy, so it contacts only the host of its URL.

use std::io::{self, Read};
use std::sync::OnceLock;
use std::time::Duration;

use ureq::tls::{Certificate, RootCerts, TlsConfig};
use ureq::{Agent, Error, Timeout};

use crate::config::DeliveryConfig;
use crate::limits;
use crate::model::DeliveryError;
use crate::types::Span;

#[derive(Debug)]
pub(super) struct Post {
    pub url: String,
    /// With lowercase names.
    pub headers: Vec<(String, String)>,
    pub body: Vec<u8>,
}

pub(super) struct Client {
    pub config: DeliveryConfig,
    /// Created by a worker, because that reads the system's certificates.
    agent: OnceLock<Agent>,
}

impl Client {
    pub fn new(config: DeliveryConfig) -> Client {
        Client { config, agent: OnceLock::new() }
    }

    fn create_agent(&self) -> Agent {
        let system = rustls_native_certs::load_native_certs().certs;
        let roots = system.iter().map(|it| &**it).chain(self.config.ca_certificates.iter().map(|it| &**it));
        let roots: Vec<_> = roots.map(|der| Certificate::from_der(der).to_owned()).collect();
        let tls = TlsConfig::builder()
            .root_certs(RootCerts::Specific(roots.into()))
            .unversioned_rustls_crypto_provider(crate::tls::outgoing_provider());
        let timeout = |span: Span| Some(Duration::from_micros(span.0));
        Agent::config_builder()
            .tls_config(tls.build())
            .proxy(None)
            .max_redirects(0)
            .http_status_as_error(false)
            .user_agent(concat!("SyncNet/", env!("CARGO_PKG_VERSION")))
            .timeout_global(timeout(limits::DELIVERY_TIMEOUT))
            .timeout_resolve(timeout(limits::DELIVERY_CONNECT_TIMEOUT))
            .timeout_connect(timeout(limits::DELIVERY_CONNECT_TIMEOUT))
            .max_idle_connections(limits::DELIVERY_WORKERS_MAX)
            .max_idle_connections_per_host(limits::DELIVERY_WORKERS_MAX / 2)
            .build()
            .new_agent()
    }

    pub fn send(&self, post: Post) -> Result<(), DeliveryError> {
        let request = self.agent.get_or_init(|| self.create_agent()).post(&post.url);
        let request = post.headers.iter().fold(request, |request, (name, value)| request.header(name, value));
        let response = request.send(&post.body).map_err(describe)?;
        let status = response.status();
        let mut body = response.into_body().into_reader().take(limits::DELIVERY_RESPONSE_BYTES_MAX);
        let _ = io::copy(&mut body, &mut io::sink());
        if status.is_success() { Ok(()) } else { Err(DeliveryError::Status(status.as_u16())) }
    }
}

/// Describes an error without the URL and the headers, which may contain credentials.
fn describe(error: Error) -> DeliveryError {
    DeliveryError::Unreachable(match error {
        Error::Http(_) | Error::BadUri(_) => return DeliveryError::Invalid("the URL or a header is not valid".into()),
        Error::HostNotFound | Error::Timeout(Timeout::Resolve) => "the host name cannot be resolved".into(),
        Error::ConnectionFailed | Error::Timeout(Timeout::Connect) => "no connection could be established".into(),
        Error::Timeout(_) => format!("no response within {} seconds", limits::DELIVERY_TIMEOUT.as_ms() / 1000),
        Error::Io(error) => error.to_string(),
        Error::Rustls(error) => error.to_string(),
        Error::Tls(cause) => cause.into(),
        _ => "the response is not valid HTTP".into(),
    })
}
