//! The ways to send the client secret to the token endpoint. A provider lists those that it supports, but not the one for which
//! this client is registered, nor whether it decodes HTTP Basic credentials as RFC 6749 requires.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ClientAuth {
    Basic,
    Post,
    /// HTTP Basic without percent-encoding.
    UnencodedBasic,
}

#[derive(Clone, Copy)]
pub(super) struct Client<'a> {
    pub id: &'a str,
    pub secret: &'a str,
}

impl ClientAuth {
    /// Returns the methods to try, in order. `supported` is the list in the discovery document.
    pub fn candidates(supported: Option<&[String]>, client: Client<'_>) -> Vec<ClientAuth> {
        let lists = |method| supported.is_some_and(|methods| methods.iter().any(|it| it == method));
        let has_basic = supported.is_none() || lists("client_secret_basic");
        let needs_encoding = ClientAuth::Basic.header(client) != ClientAuth::UnencodedBasic.header(client);
        let methods = [
            has_basic.then_some(ClientAuth::Basic),
            (lists("client_secret_post") || !has_basic).then_some(ClientAuth::Post),
            (has_basic && needs_encoding).then_some(ClientAuth::UnencodedBasic),
        ];
        methods.into_iter().flatten().collect()
    }

    /// Returns the `Authorization` header. Without one, the credentials belong into the form.
    pub fn header(self, Client { id, secret }: Client<'_>) -> Option<String> {
        let encode = |text: &str| String::from_iter(form_urlencoded::byte_serialize(text.as_bytes()));
        let credentials = match self {
            ClientAuth::Basic => format!("{}:{}", encode(id), encode(secret)),
            ClientAuth::UnencodedBasic => format!("{id}:{secret}"),
            ClientAuth::Post => return None,
        };
        Some(format!("Basic {}", STANDARD.encode(credentials)))
    }
}
