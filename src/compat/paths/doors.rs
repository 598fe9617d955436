//! Backward-compatible re-exports for the paths that earlier releases had under `syncnet::doors`.

pub use crate::protocol::{
    ClientMessage as Said, ClientProtocol as Conversation, Codec, DecodeResult as Next, TimeoutAction as Late,
};

pub mod native {
    pub use crate::protocol::native::{
        MAGIC, NativeProtocol as Conversation, RequestFrame as Frame, ResponseFrame as Decoded, VERSIONS,
        decode_request as decode_ask, decode_response as decode_answer, encode_event as encode_item,
        encode_request as encode_ask, encode_response as encode_answer,
    };
}

pub mod web {
    pub use crate::protocol::http::{
        AllowedHosts as Names, HttpAccess as Access, HttpProtocol as Conversation, StreamFormat as Form, Tokens,
    };

    pub mod hooks {
        pub use crate::protocol::webhooks::{WebhookDelivery as Hooked, WebhookSender as Sender, read};
    }

    pub mod page {
        pub use crate::protocol::websocket::WebSocketState as Speaker;

        pub mod asked {
            pub use crate::protocol::websocket::requests::read;
        }

        pub mod files {
            pub use crate::protocol::http::assets::{WORKER, document, file, policy};
        }

        pub mod told {
            pub use crate::protocol::websocket::responses::{encode_event as item, encode_response as answer};
        }
    }
}
